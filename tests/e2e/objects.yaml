# SPDX-License-Identifier: Apache-2.0
# A class and a claim for each pool of configuration.yaml and of cilium/dummy.yaml.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: dummy
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" && device.attributes["networkdriver.cilium.io"].pool in ["try-out", "fast-net"]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: vf
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" && device.attributes["networkdriver.cilium.io"].pool == "vf"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: dummy
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: dummy
      config:
        - opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              interfaceSysctlIPv4:
                arp_filter: "1"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: vf
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: vf
      config:
        - opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: data0
              vlan: 42
              interfaceSysctlIPv4:
                rp_filter: "2"
---
# a function in another VLAN
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: other
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: vf
      config:
        - opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: data0
              vlan: 43
              interfaceSysctlIPv4:
                rp_filter: "2"
