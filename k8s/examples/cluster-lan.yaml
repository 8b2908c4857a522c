# SPDX-License-Identifier: Apache-2.0
# Offers 40 macvlan interfaces on eth0 of every node. The configuration is in the long form, and
# needs netclaim's operator, which divides the address range among the nodes.
# The Deployment runs two pods on different nodes. Each pod gets an interface named net1.
# Put in your LAN's subnet and router, and a range that your DHCP server does not use.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverClusterConfig
metadata:
  name: cluster-lan
spec:
  spec:
    deviceManagerConfigs:
      macvlan:
        enabled: true
        ifaces:
          - parentIfName: eth0
            count: 40
    pools:
      - name: cluster-lan
        filter:
          deviceManagers:
            - macvlan
    addressPools:
      - name: cluster-lan
        ranges:
          - subnet: 192.168.1.0/24
            rangeStart: 192.168.1.100
            rangeEnd: 192.168.1.199
            gateway: 192.168.1.1
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: cluster-lan.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "cluster-lan"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: cluster-lan
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: cluster-lan.networkdriver.cilium.io
      config:
        - opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              interface:
                addressPool: cluster-lan
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: peer
spec:
  replicas: 2
  selector:
    matchLabels:
      app: peer
  template:
    metadata:
      labels:
        app: peer
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: peer
      resourceClaims:
        - name: link
          resourceClaimTemplateName: cluster-lan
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
