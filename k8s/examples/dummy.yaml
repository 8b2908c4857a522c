# SPDX-License-Identifier: Apache-2.0
# Gives a pod a dummy interface named net1, which carries no packets. The node offers two.
# Replace worker-1 with your node. Dummy interfaces can be configured only in the long form.
# The namespace must allow the Pod Security Standard "baseline".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-1 # the name of the node
spec:
  deviceManagerConfigs:
    dummy:
      enabled: true
      count: 2
  pools:
    - name: try-out
      filter:
        deviceManagers:
          - dummy
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: try-out.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "try-out"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: one-dummy
spec:
  spec:
    devices:
      requests:
        - name: link
          exactly:
            deviceClassName: try-out.networkdriver.cilium.io
      config:
        - requests:
            - link
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              interfaceSysctlIPv6:
                accept_ra: "0"
---
apiVersion: v1
kind: Pod
metadata:
  name: with-dummy
spec:
  restartPolicy: Never
  resourceClaims:
    - name: link
      resourceClaimTemplateName: one-dummy
  containers:
    - name: show
      image: busybox
      command:
        - ip
        - link
        - show
        - net1
      resources:
        claims:
          - name: link
