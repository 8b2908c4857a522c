# SPDX-License-Identifier: Apache-2.0
# Pods for the networks of values.yaml. Each replica gets all GPUs of one node, and for each GPU a nearby VF with its RDMA device.
# Put in the DeviceClass of your GPUs.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: rails
spec:
  spec:
    devices:
      requests:
        - {name: rail1, exactly: {deviceClassName: rail1.networkdriver.cilium.io}}
        - {name: gpu1, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail2, exactly: {deviceClassName: rail2.networkdriver.cilium.io}}
        - {name: gpu2, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail3, exactly: {deviceClassName: rail3.networkdriver.cilium.io}}
        - {name: gpu3, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail4, exactly: {deviceClassName: rail4.networkdriver.cilium.io}}
        - {name: gpu4, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail5, exactly: {deviceClassName: rail5.networkdriver.cilium.io}}
        - {name: gpu5, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail6, exactly: {deviceClassName: rail6.networkdriver.cilium.io}}
        - {name: gpu6, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail7, exactly: {deviceClassName: rail7.networkdriver.cilium.io}}
        - {name: gpu7, exactly: {deviceClassName: gpu.nvidia.com}}
        - {name: rail8, exactly: {deviceClassName: rail8.networkdriver.cilium.io}}
        - {name: gpu8, exactly: {deviceClassName: gpu.nvidia.com}}
      constraints:
        - {requests: [rail1, gpu1], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail2, gpu2], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail3, gpu3], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail4, gpu4], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail5, gpu5], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail6, gpu6], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail7, gpu7], matchAttribute: resource.kubernetes.io/pcieRoot}
        - {requests: [rail8, gpu8], matchAttribute: resource.kubernetes.io/pcieRoot}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trainer
spec:
  replicas: 2
  selector:
    matchLabels:
      app: trainer
  template:
    metadata:
      labels:
        app: trainer
    spec:
      terminationGracePeriodSeconds: 1
      resourceClaims:
        - name: rails
          resourceClaimTemplateName: rails
      containers:
        - name: show
          image: busybox
          command: [sh, -c, "ip address; ls /dev/infiniband; sleep 3600"]
          securityContext:
            runAsUser: 1000
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          resources:
            claims:
              - name: rails
