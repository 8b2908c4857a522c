# SPDX-License-Identifier: Apache-2.0
# Gives a pod a VF that is bound to vfio-pci, in VLAN 42. See docs/dpdk.md.
# Replace worker-4 with your node, and ens2f0 with the interface of the PF.
# The command "kubectl logs with-vfio" shows the device files, the PCI address and the limit for
# locked memory that a DPDK application gets.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-4 # the name of the node
spec:
  networks:
    - name: dpdk
      type: sriov
      parent: ens2f0
      count: 8
      vlan: 42
      resourceName: example.com/dpdk # names the variable PCIDEVICE_EXAMPLE_COM_DPDK
      memlockLimit: 2Gi
      parameters:
        driver: vfio-pci
---
# The chart creates the DeviceClass of a network. Without the chart, you create it yourself.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: dpdk.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "dpdk"
  config:
    - opaque:
        driver: networkdriver.cilium.io
        parameters:
          pool: dpdk
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: vf-for-dpdk
spec:
  spec:
    devices:
      requests:
        - name: vf
          exactly:
            deviceClassName: dpdk.networkdriver.cilium.io
---
apiVersion: v1
kind: Pod
metadata:
  name: with-vfio
spec:
  restartPolicy: Never
  resourceClaims:
    - name: vf
      resourceClaimTemplateName: vf-for-dpdk
  containers:
    - name: show
      image: busybox
      command:
        - sh
        - -c
        - ls -l /dev/vfio; echo "$PCIDEVICE_EXAMPLE_COM_DPDK"; ulimit -l
      securityContext:
        runAsUser: 1000
        allowPrivilegeEscalation: false
        capabilities:
          drop:
            - ALL
      resources:
        claims:
          - name: vf
