# SPDX-License-Identifier: Apache-2.0
# Gives a pod the bond net1, which consists of two VFs of different NICs. See docs/bonds.md.
# The pod's traffic continues if either port fails. The configuration is in the long form.
# Replace worker-7 with your node, ens1f0 and ens2f0 with your PFs, and the subnet with yours.
# The namespace must allow the Pod Security Standard "baseline".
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
      ranges: # each node needs a different range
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
