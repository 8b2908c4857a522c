# SPDX-License-Identifier: Apache-2.0
# More than k8s/examples/dummy.yaml: all managers.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-node-1
spec:
  deviceManagerConfigs:
    dummy:
      enabled: true
      count: 3
    sriov:
      enabled: true
      ifaces:
        - ifName: ens1f0
          vfCount: 4 # as in cilium/sriov.yaml: functions that exist stay
    rxQueue:
      enabled: true
      ifaces:
        - ifName: ens3f0
          count: 4
  pools:
    - name: try-out
      filter:
        deviceManagers:
          - dummy
    - name: vf
      filter:
        deviceManagers:
          - sr-iov
    - name: rx-queue-pool
      filter:
        deviceManagers:
          - rxQueue
        ifNames:
          - ens3f0
