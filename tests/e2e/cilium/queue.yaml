# SPDX-License-Identifier: Apache-2.0
# A receive queue for one pod, as the documentation of the Cilium Network Driver has it.
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: cilium-rx-queue
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].deviceManager == "rxQueue" &&
          device.attributes["networkdriver.cilium.io"].pool == "rx-queue-pool"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: rx-queue-claim
spec:
  spec:
    devices:
      requests:
        - name: rx-queue
          exactly:
            deviceClassName: cilium-rx-queue
            allocationMode: ExactCount
            count: 1
            capacity:
              requests:
                rxQueues: "1"
---
apiVersion: v1
kind: Pod
metadata:
  name: rx-queue-app
spec:
  resourceClaims:
    - name: rx-queue
      resourceClaimTemplateName: rx-queue-claim
  containers:
    - name: app
      image: my-rx-queue-app:latest
      resources:
        claims:
          - name: rx-queue
