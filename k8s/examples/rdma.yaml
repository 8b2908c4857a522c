# SPDX-License-Identifier: Apache-2.0
# Gives a pod a VF and the VF's RDMA device. See docs/rdma.md.
# Replace worker-6 with your node, ens2f0 with the interface of the PF, and the subnet with yours.
# The command "kubectl logs with-rdma" shows the pod's device files and its GID index.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-6 # the name of the node
spec:
  networks:
    - name: rdma
      type: sriov
      parent: ens2f0
      count: 8
      subnet: 10.30.0.0/24
      range: 10.30.0.10-10.30.0.29 # each node needs a different range
      memlockLimit: unlimited
      parameters:
        rdma: true
---
# The chart creates the DeviceClass of a network. Without the chart, you create it yourself.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: rdma.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "rdma"
  config:
    - opaque:
        driver: networkdriver.cilium.io
        parameters:
          pool: rdma
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: vf-with-rdma
spec:
  spec:
    devices:
      requests:
        - name: vf
          exactly:
            deviceClassName: rdma.networkdriver.cilium.io
      config:
        - requests:
            - vf
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: rdma0
---
apiVersion: v1
kind: Pod
metadata:
  name: with-rdma
spec:
  restartPolicy: Never
  resourceClaims:
    - name: vf
      resourceClaimTemplateName: vf-with-rdma
  containers:
    - name: show
      image: busybox
      command:
        - sh
        - -c
        - ls -l /dev/infiniband; cat /var/run/kubernetes.io/dra-device-attributes/*/*/*/*.json
      securityContext:
        runAsUser: 1000
        allowPrivilegeEscalation: false
        capabilities:
          drop:
            - ALL
      resources:
        claims:
          - name: vf
