# SPDX-License-Identifier: Apache-2.0
# Two pods on the network of values.yaml, spread over the nodes.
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
      containers:
        - name: wait
          image: busybox
          command: [sleep, "3600"]
          securityContext:
            capabilities:
              drop: [ALL]
              add: [NET_RAW] # for ping
          resources:
            limits:
              networkdriver.cilium.io/lan: 1
