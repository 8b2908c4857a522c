# SPDX-License-Identifier: Apache-2.0
# Offers virtual functions of two adapters on node worker-7. The pod gets one of each as the bond net1, which has an
# address of the pool. Its traffic goes on if either port fails.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-7 # the name of the node
spec:
  deviceManagerConfigs:
    sriov:
      enabled: true
      ifaces:
        - ifName: ens1f0
          vfCount: 4
        - ifName: ens2f0
          vfCount: 4
  pools:
    - name: redundant
      filter:
        deviceManagers:
          - sr-iov
  addressPools:
    - name: redundant
      ranges: # of the adapters' network; each node needs a range of its own
        - subnet: 10.9.0.0/24
          rangeStart: 10.9.0.10
          rangeEnd: 10.9.0.29
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: redundant.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "redundant"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: bond
spec:
  spec:
    devices:
      requests:
        - name: members
          exactly:
            deviceClassName: redundant.networkdriver.cilium.io
            count: 2
      constraints:
        - distinctAttribute: networkdriver.cilium.io/adapter
      config:
        - requests:
            - members
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              bond:
                mode: active-backup
              interface:
                addressPool: redundant
---
apiVersion: v1
kind: Pod
metadata:
  name: with-bond
spec:
  restartPolicy: Never
  resourceClaims:
    - name: net
      resourceClaimTemplateName: bond
  containers:
    - name: show
      image: busybox
      command:
        - cat
        - /proc/net/bonding/net1
      resources:
        claims:
          - name: net
