# SPDX-License-Identifier: Apache-2.0
# operatord, which makes the CiliumNetworkDriverNodeConfigs of all nodes: its account, with permissions for exactly the
# calls that it makes, and two replicas, one of which writes. It deletes each NodeConfig that no ClusterConfig selects, also
# those that were made by hand. Do not run it beside an operator of Cilium whose network driver is enabled.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-operator
  labels:
    app.kubernetes.io/name: netclaim-operator
rules:
  # nodes and their labels: CiliumNodes, or without Cilium the Nodes of Kubernetes, which also say whether a node is Ready
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnodes
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - list
      - watch
  # their load balancer and external addresses, which no pod gets
  - apiGroups:
      - ""
    resources:
      - services
    verbs:
      - list
      - watch
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnetworkdriverclusterconfigs
    verbs:
      - list
      - watch
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnetworkdriverclusterconfigs/status
    verbs:
      - patch
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnetworkdrivernodeconfigs
    verbs:
      - list
      - watch
      - create
      - patch
      - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-operator
  labels:
    app.kubernetes.io/name: netclaim-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-operator
subjects:
  - kind: ServiceAccount
    name: netclaim-operator
    namespace: kube-system
---
# the Lease that elects the leader, and the ConfigMap that has the addresses of each node
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - netclaim-operator
    verbs:
      - get
      - update
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - netclaim-addresses
    verbs:
      - list
      - watch
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-operator
subjects:
  - kind: ServiceAccount
    name: netclaim-operator
    namespace: kube-system
---
# Events about NodeConfigs, which have no namespace
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-operator-events
  namespace: default
  labels:
    app.kubernetes.io/name: netclaim-operator
rules:
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-operator-events
  namespace: default
  labels:
    app.kubernetes.io/name: netclaim-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-operator-events
subjects:
  - kind: ServiceAccount
    name: netclaim-operator
    namespace: kube-system
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-operator
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: netclaim-operator
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-operator
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: netclaim-operator
    spec:
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values: # those of the image: remove one that yours lacks
                      - amd64
                      - arm64
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: netclaim-operator
      serviceAccountName: netclaim-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 807
        runAsGroup: 807
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operatord
          image: localhost/netclaim:0.5.0
          imagePullPolicy: IfNotPresent
          command:
            - operatord
          args:
            - --lease-namespace=$(NAMESPACE)
            - --metrics-address=0.0.0.0:9109
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: metrics
              containerPort: 9109
          readinessProbe:
            httpGet:
              path: /healthz
              port: metrics
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 5
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          terminationMessagePolicy: FallbackToLogsOnError
