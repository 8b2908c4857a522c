# SPDX-License-Identifier: Apache-2.0
# Offers three receive queues of the adapter ens3f0 on node worker-3, which must be up and have at least four active
# queues. The queues are the capacity of one device, named ens3f0, which several pods share: each gets one queue for
# its eth0. Needs the feature gate DRAConsumableCapacity of Kubernetes, which is on by default from 1.36 on.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-3 # the name of the node
spec:
  deviceManagerConfigs:
    rxQueue:
      enabled: true
      ifaces:
        - ifName: ens3f0
          count: 3
  pools:
    - name: queues
      filter:
        deviceManagers:
          - rxQueue
        ifNames:
          - ens3f0
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: queues.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].deviceManager == "rxQueue" &&
          device.attributes["networkdriver.cilium.io"].pool == "queues"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: one-queue
spec:
  spec:
    devices:
      requests:
        - name: queue
          exactly:
            deviceClassName: queues.networkdriver.cilium.io
            allocationMode: ExactCount
            count: 1
            capacity:
              requests:
                rxQueues: "1"
---
apiVersion: v1
kind: Pod
metadata:
  name: with-queue
spec:
  restartPolicy: Never
  resourceClaims:
    - name: queue
      resourceClaimTemplateName: one-queue
  containers:
    - name: show
      image: busybox
      command: # the metadata file describes the queue
        - sh
        - -c
        - find /var/run/kubernetes.io/dra-device-attributes -type f | xargs cat
      resources:
        claims:
          - name: queue
