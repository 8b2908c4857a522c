# SPDX-License-Identifier: Apache-2.0
# Lets Prometheus, with its operator, read the metrics of each node, and nobody else. statd runs with
# --metrics-address=127.0.0.1:9109. On the same node a proxy accepts TLS, checks with the API server that the client may
# read /metrics, and forwards the request. The token of Prometheus permits nothing else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim-metrics
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-metrics
  labels:
    app.kubernetes.io/name: netclaim
rules:
  # who is the client?
  - apiGroups:
      - authentication.k8s.io
    resources:
      - tokenreviews
    verbs:
      - create
  # may it read /metrics?
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-metrics
  labels:
    app.kubernetes.io/name: netclaim
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-metrics
subjects:
  - kind: ServiceAccount
    name: netclaim-metrics
    namespace: kube-system
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: netclaim-metrics
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-metrics
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-metrics
  template:
    metadata:
      labels:
        app.kubernetes.io/name: netclaim-metrics
        app.kubernetes.io/part-of: netclaim
    spec:
      # the same nodes as in daemonset.yaml: a proxy without statd raises the alert NetclaimDown
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values:
                      - amd64
                      - arm64
      tolerations:
        - operator: Exists
      serviceAccountName: netclaim-metrics
      hostNetwork: true # to reach the loopback address of statd
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: kube-rbac-proxy
          image: quay.io/brancz/kube-rbac-proxy:v0.22.1
          args:
            - --secure-listen-address=:9110
            - --upstream=http://127.0.0.1:9109/
            - --allow-paths=/metrics
          ports:
            - name: metrics
              containerPort: 9110
          resources:
            requests:
              cpu: 10m
              memory: 20Mi
            limits:
              memory: 60Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
---
# the account of Prometheus at the proxy
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim-metrics-reader
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  name: netclaim-metrics-reader
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
  annotations:
    kubernetes.io/service-account.name: netclaim-metrics-reader
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-metrics-reader
  labels:
    app.kubernetes.io/name: netclaim
rules:
  - nonResourceURLs:
      - /metrics
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-metrics-reader
  labels:
    app.kubernetes.io/name: netclaim
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-metrics-reader
subjects:
  - kind: ServiceAccount
    name: netclaim-metrics-reader
    namespace: kube-system
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: netclaim
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
spec:
  jobLabel: app.kubernetes.io/part-of # job="netclaim", which the alerts use
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-metrics
  podMetricsEndpoints:
    - port: metrics
      scheme: https
      honorLabels: true # with --metrics-traffic, namespace and pod are those of the device, not of the proxy
      tlsConfig:
        insecureSkipVerify: true # the proxy creates its certificate at each start
      authorization:
        credentials:
          name: netclaim-metrics-reader
          key: token
      relabelings:
        # the alerts and the dashboard name a node by it
        - sourceLabels:
            - __meta_kubernetes_pod_node_name
          targetLabel: instance
---
# The operator's metrics name no pod or claim, so they need no proxy.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-operator
  podMetricsEndpoints:
    - port: metrics
