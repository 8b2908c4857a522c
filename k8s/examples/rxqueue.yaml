# SPDX-License-Identifier: Apache-2.0
# Reserves a receive queue for a pod's eth0. See docs/receive-queues.md.
# Replace worker-3 with your node, and ens3f0 with your NIC. The node offers three queues, so the
# NIC must be up and have at least four active queues.
# The cluster needs the feature gate DRAConsumableCapacity, which is on by default from Kubernetes
# 1.36 on. Receive queues can be configured only in the long form.
# The namespace must allow the Pod Security Standard "baseline".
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
