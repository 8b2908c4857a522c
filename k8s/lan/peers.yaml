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
      securityContext: # for the Pod Security Standard "restricted"
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
        sysctls:
          - name: net.ipv4.ping_group_range # lets this group use ping
            value: 65534 65534
      containers:
        - name: wait
          image: alpine # its ping needs no capability, unlike that of busybox
          command: [sleep, "3600"]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          resources:
            limits:
              networkdriver.cilium.io/lan: 1
