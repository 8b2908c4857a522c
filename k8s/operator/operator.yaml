# SPDX-License-Identifier: Apache-2.0
# operatord, which makes the CiliumNetworkDriverNodeConfigs of all nodes and the DeviceClasses of networks: its account, with permissions for exactly the
# calls that it makes, and two replicas, one of which writes. It deletes each NodeConfig that no ClusterConfig or Network selects, also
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
  # the Nodes with their labels and state, and the further labels of CiliumNodes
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
  # it patches the finalizer
  - apiGroups:
      - netclaim.io
    resources:
      - networks
    verbs:
      - list
      - watch
      - patch
  - apiGroups:
      - netclaim.io
    resources:
      - networks/status
    verbs:
      - patch
  # the policy below confines it to the classes of the driver
  - apiGroups:
      - resource.k8s.io
    resources:
      - deviceclasses
    verbs:
      - list
      - watch
      - create
      - patch
      - delete
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-operator-classes
  labels:
    app.kubernetes.io/name: netclaim-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [resource.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [deviceclasses]
  matchConditions:
    - name: is-operator
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim-operator"
  variables:
    - name: network
      expression: object.metadata.?labels[?"netclaim-network"].orValue("")
  validations:
    - expression: >-
        oldObject == null || oldObject.metadata.?labels[?"app.kubernetes.io/name"].orValue("") == "netclaim-operator"
      message: netclaim's operator may change only its own DeviceClasses
    - expression: |-
        object == null || (oldObject != null && object.spec == oldObject.spec) || (
          object.metadata.name == variables.network + ".networkdriver.cilium.io" &&
          object.spec.?extendedResourceName.orValue("networkdriver.cilium.io/" + variables.network) == "networkdriver.cilium.io/" + variables.network &&
          object.spec.config.all(entry, entry.opaque.driver == "networkdriver.cilium.io") && object.spec.selectors.size() == 1 &&
          object.spec.selectors[0].cel.expression.matches(
            r'^device\.driver == "networkdriver.cilium.io" && device\.attributes\["networkdriver.cilium.io"\]\.pool (== "[^"\\]*"|in \[("[^"\\]*",?)+\])$'))
      message: netclaim's operator may make only the DeviceClasses of networks of the driver networkdriver.cilium.io
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-operator-classes
  labels:
    app.kubernetes.io/name: netclaim-operator
spec:
  policyName: netclaim-operator-classes
  validationActions: [Deny]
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
  # Further ConfigMaps for the addresses of a large cluster. A Role has no patterns, so it names each.
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      [
        netclaim-addresses-0, netclaim-addresses-1, netclaim-addresses-2, netclaim-addresses-3, netclaim-addresses-4, netclaim-addresses-5,
        netclaim-addresses-6, netclaim-addresses-7, netclaim-addresses-8, netclaim-addresses-9, netclaim-addresses-10, netclaim-addresses-11,
        netclaim-addresses-12, netclaim-addresses-13, netclaim-addresses-14, netclaim-addresses-15, netclaim-addresses-16, netclaim-addresses-17,
        netclaim-addresses-18, netclaim-addresses-19, netclaim-addresses-20, netclaim-addresses-21, netclaim-addresses-22, netclaim-addresses-23,
        netclaim-addresses-24, netclaim-addresses-25, netclaim-addresses-26, netclaim-addresses-27, netclaim-addresses-28, netclaim-addresses-29,
        netclaim-addresses-30, netclaim-addresses-31, netclaim-addresses-32, netclaim-addresses-33, netclaim-addresses-34, netclaim-addresses-35,
        netclaim-addresses-36, netclaim-addresses-37, netclaim-addresses-38, netclaim-addresses-39, netclaim-addresses-40, netclaim-addresses-41,
        netclaim-addresses-42, netclaim-addresses-43, netclaim-addresses-44, netclaim-addresses-45, netclaim-addresses-46, netclaim-addresses-47,
        netclaim-addresses-48, netclaim-addresses-49, netclaim-addresses-50, netclaim-addresses-51, netclaim-addresses-52, netclaim-addresses-53,
        netclaim-addresses-54, netclaim-addresses-55, netclaim-addresses-56, netclaim-addresses-57, netclaim-addresses-58, netclaim-addresses-59,
        netclaim-addresses-60, netclaim-addresses-61, netclaim-addresses-62, netclaim-addresses-63, netclaim-addresses-64, netclaim-addresses-65,
        netclaim-addresses-66, netclaim-addresses-67, netclaim-addresses-68, netclaim-addresses-69, netclaim-addresses-70, netclaim-addresses-71,
        netclaim-addresses-72, netclaim-addresses-73, netclaim-addresses-74, netclaim-addresses-75, netclaim-addresses-76, netclaim-addresses-77,
        netclaim-addresses-78, netclaim-addresses-79, netclaim-addresses-80, netclaim-addresses-81, netclaim-addresses-82, netclaim-addresses-83,
        netclaim-addresses-84, netclaim-addresses-85, netclaim-addresses-86, netclaim-addresses-87, netclaim-addresses-88, netclaim-addresses-89,
        netclaim-addresses-90, netclaim-addresses-91, netclaim-addresses-92, netclaim-addresses-93, netclaim-addresses-94, netclaim-addresses-95,
        netclaim-addresses-96, netclaim-addresses-97, netclaim-addresses-98, netclaim-addresses-99, netclaim-addresses-100, netclaim-addresses-101,
        netclaim-addresses-102, netclaim-addresses-103, netclaim-addresses-104, netclaim-addresses-105, netclaim-addresses-106, netclaim-addresses-107,
        netclaim-addresses-108, netclaim-addresses-109, netclaim-addresses-110, netclaim-addresses-111, netclaim-addresses-112, netclaim-addresses-113,
        netclaim-addresses-114, netclaim-addresses-115, netclaim-addresses-116, netclaim-addresses-117, netclaim-addresses-118, netclaim-addresses-119,
        netclaim-addresses-120, netclaim-addresses-121, netclaim-addresses-122, netclaim-addresses-123, netclaim-addresses-124, netclaim-addresses-125,
        netclaim-addresses-126, netclaim-addresses-127
      ]
    verbs:
      - get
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
# for nodesViaEth0: the addresses of the API server
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-operator-endpoints
  namespace: default
  labels:
    app.kubernetes.io/name: netclaim-operator
rules:
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    resourceNames:
      - kubernetes
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-operator-endpoints
  namespace: default
  labels:
    app.kubernetes.io/name: netclaim-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-operator-endpoints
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
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - operatord
          args:
            - --driver=networkdriver.cilium.io
            - --lease-namespace=$(NAMESPACE)
            - --metrics-address=[::]:9109 # IPv4 and IPv6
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
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          terminationMessagePolicy: FallbackToLogsOnError
