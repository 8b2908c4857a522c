# SPDX-License-Identifier: Apache-2.0
# Offers eight virtual functions of the adapter ens2f0 on node worker-2. The pod gets one, named data0, in VLAN 42.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-2 # the name of the node
spec:
  deviceManagerConfigs:
    sriov:
      enabled: true
      ifaces:
        - ifName: ens2f0
          vfCount: 8
  pools:
    - name: data-plane
      filter:
        deviceManagers:
          - sr-iov
        pfNames:
          - ens2f0
---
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
              vlan: 42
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
