# SPDX-License-Identifier: Apache-2.0
# Gives a pod an SR-IOV VF in VLAN 42, under the name data0. The node offers eight VFs.
# Replace worker-2 with your node, and ens2f0 with the interface of the PF.
# The command "kubectl logs with-vf" shows the pod's interface.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-2 # the name of the node
spec:
  networks:
    - name: data-plane
      type: sriov
      parent: ens2f0
      count: 8
      vlan: 42
---
# The chart creates the DeviceClass of a network. Without the chart, you create it yourself.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: data-plane.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "data-plane"
  config:
    - opaque:
        driver: networkdriver.cilium.io
        parameters:
          pool: data-plane
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: vf-in-vlan-42
spec:
  spec:
    devices:
      requests:
        - name: vf
          exactly:
            deviceClassName: data-plane.networkdriver.cilium.io
      config:
        - requests:
            - vf
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: data0
              interfaceSysctlIPv4:
                rp_filter: "2"
---
apiVersion: v1
kind: Pod
metadata:
  name: with-vf
spec:
  restartPolicy: Never
  resourceClaims:
    - name: vf
      resourceClaimTemplateName: vf-in-vlan-42
  containers:
    - name: show
      image: busybox
      command:
        - ip
        - link
        - show
        - data0
      resources:
        claims:
          - name: vf
