# SPDX-License-Identifier: Apache-2.0
# Virtual functions of ens2f0 with their RDMA devices (docs/rdma.md). The pod shows its files and its GID index.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-6 # the name of the node
spec:
  deviceManagerConfigs:
    sriov:
      enabled: true
      ifaces:
        - ifName: ens2f0
          vfCount: 8
  pools:
    - name: rdma
      rdma: true
      memlockLimit: unlimited
      filter:
        deviceManagers:
          - sr-iov
        pfNames:
          - ens2f0
  addressPools:
    - name: rdma
      ranges: # of the adapter's network; each node needs a range of its own
        - subnet: 10.30.0.0/24
          rangeStart: 10.30.0.10
          rangeEnd: 10.30.0.29
---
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
              interface:
                addressPool: rdma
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
