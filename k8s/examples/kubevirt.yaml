# SPDX-License-Identifier: Apache-2.0
# Prepares a VF for one virtual machine of KubeVirt. See docs/dpdk.md.
# Replace worker-5 with your node, and ens2f0 with the interface of the PF.
# The command "kubectl logs like-a-launcher" shows the files that KubeVirt's launcher pod gets.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-5 # the name of the node
spec:
  networks:
    - name: machines
      type: sriov
      parent: ens2f0
      count: 8
      vlan: 42
      parameters:
        driver: vfio-pci
---
# The chart creates the DeviceClass of a network. Without the chart, you create it yourself.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: machines.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "machines"
  config:
    - opaque:
        driver: networkdriver.cilium.io
        parameters:
          pool: machines
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: vf-for-a-machine
spec:
  spec:
    devices:
      requests:
        - name: vf
          exactly:
            deviceClassName: machines.networkdriver.cilium.io
      config:
        - requests:
            - vf
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              vf:
                spoofChk: true
                mac: "02:00:00:00:00:01" # so only one machine at a time may use this template
---
apiVersion: v1
kind: Pod
metadata:
  name: like-a-launcher
spec:
  restartPolicy: Never
  resourceClaims:
    - name: vf
      resourceClaimTemplateName: vf-for-a-machine
  containers:
    - name: show
      image: busybox
      command:
        - sh
        - -c
        - ls -l /dev/vfio; cat /var/run/kubernetes.io/dra-device-attributes/*/*/*/*.json
      securityContext:
        runAsUser: 1000
        allowPrivilegeEscalation: false
        capabilities:
          drop:
            - ALL
      resources:
        claims:
          - name: vf
