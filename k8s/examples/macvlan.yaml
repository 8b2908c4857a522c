# SPDX-License-Identifier: Apache-2.0
# Gives two pods a macvlan interface each, named net1, with an address of the LAN. It needs no
# special hardware, and the parent interface can be the node's uplink.
# The configuration is in the long form, which is the form of the Cilium Network Driver.
# Put in your node, and your LAN's subnet and router. Choose a range that neither your DHCP server
# nor another node uses.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: my-node # the name of the node
spec:
  deviceManagerConfigs:
    macvlan:
      enabled: true
      ifaces:
        - parentIfName: eth0
          count: 8
  pools:
    - name: lan
      filter:
        deviceManagers:
          - macvlan
  addressPools:
    - name: lan
      ranges:
        - subnet: 192.168.1.0/24
          rangeStart: 192.168.1.200
          rangeEnd: 192.168.1.239
          gateway: 192.168.1.1
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: lan.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "lan"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: lan
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: lan.networkdriver.cilium.io
      config:
        - requests:
            - link
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              interface:
                addressPool: lan
---
apiVersion: v1
kind: Pod
metadata:
  name: left
spec:
  terminationGracePeriodSeconds: 1
  resourceClaims:
    - name: link
      resourceClaimTemplateName: lan
  securityContext: # for the Pod Security Standard "restricted"
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    seccompProfile:
      type: RuntimeDefault
    sysctls:
      - name: net.ipv4.ping_group_range # lets this group use ping
        value: 65534 65534
  containers:
    - name: wait
      image: alpine # its ping needs no capability, unlike that of busybox
      command:
        - sleep
        - "3600"
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
            - ALL
      resources:
        claims:
          - name: link
---
apiVersion: v1
kind: Pod
metadata:
  name: right
spec:
  terminationGracePeriodSeconds: 1
  resourceClaims:
    - name: link
      resourceClaimTemplateName: lan
  securityContext: # for the Pod Security Standard "restricted"
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    seccompProfile:
      type: RuntimeDefault
    sysctls:
      - name: net.ipv4.ping_group_range # lets this group use ping
        value: 65534 65534
  containers:
    - name: wait
      image: alpine # its ping needs no capability, unlike that of busybox
      command:
        - sleep
        - "3600"
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
            - ALL
      resources:
        claims:
          - name: link
