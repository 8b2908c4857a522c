# SPDX-License-Identifier: Apache-2.0
# For nodes with eight GPUs and eight RoCE NICs, one NIC for each rail. See docs/rdma.md.
# Each replica gets all GPUs of one node. For each GPU it gets a nearby VF with its RDMA device.
# The VFs are named rail1 to rail8. netclaim's operator divides each range among the nodes.
# Put in the names of your NICs, your subnets, and the DeviceClass of your GPUs.
# Give the nodes the label example.com/rails=8.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverClusterConfig
metadata:
  name: rails
spec:
  nodeSelector:
    matchLabels:
      example.com/rails: "8"
  spec:
    networks:
      - {name: rail1, type: sriov, parent: ens1np0, count: 1, subnet: 10.101.0.0/16, range: 10.101.1.1-10.101.1.250, memlockLimit: unlimited}
      - {name: rail2, type: sriov, parent: ens2np0, count: 1, subnet: 10.102.0.0/16, range: 10.102.1.1-10.102.1.250, memlockLimit: unlimited}
      - {name: rail3, type: sriov, parent: ens3np0, count: 1, subnet: 10.103.0.0/16, range: 10.103.1.1-10.103.1.250, memlockLimit: unlimited}
      - {name: rail4, type: sriov, parent: ens4np0, count: 1, subnet: 10.104.0.0/16, range: 10.104.1.1-10.104.1.250, memlockLimit: unlimited}
      - {name: rail5, type: sriov, parent: ens5np0, count: 1, subnet: 10.105.0.0/16, range: 10.105.1.1-10.105.1.250, memlockLimit: unlimited}
      - {name: rail6, type: sriov, parent: ens6np0, count: 1, subnet: 10.106.0.0/16, range: 10.106.1.1-10.106.1.250, memlockLimit: unlimited}
      - {name: rail7, type: sriov, parent: ens7np0, count: 1, subnet: 10.107.0.0/16, range: 10.107.1.1-10.107.1.250, memlockLimit: unlimited}
      - {name: rail8, type: sriov, parent: ens8np0, count: 1, subnet: 10.108.0.0/16, range: 10.108.1.1-10.108.1.250, memlockLimit: unlimited}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: rails.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool.startsWith("rail")
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: rails
spec:
  spec:
    devices:
      requests: # the interfaces are numbered in this order
        - name: rail1
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail1"'}}]
        - {name: gpu1, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail2
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail2"'}}]
        - {name: gpu2, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail3
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail3"'}}]
        - {name: gpu3, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail4
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail4"'}}]
        - {name: gpu4, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail5
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail5"'}}]
        - {name: gpu5, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail6
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail6"'}}]
        - {name: gpu6, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail7
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail7"'}}]
        - {name: gpu7, exactly: {deviceClassName: gpu.nvidia.com}}
        - name: rail8
          exactly:
            deviceClassName: rails.networkdriver.cilium.io
            selectors: [{cel: {expression: 'device.attributes["networkdriver.cilium.io"].pool == "rail8"'}}]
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
      config:
        - requests: [rail1, rail2, rail3, rail4, rail5, rail6, rail7, rail8]
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              rdma: true
              podIfName: rail%d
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
