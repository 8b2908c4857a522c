# SPDX-License-Identifier: Apache-2.0
# operatord --names, which writes the EndpointSlices of Services on claimed devices: its account, with permissions for exactly
# the calls that it makes, the policies that restrict them, and two replicas, one of which writes. It does not need the
# operator of operator/operator.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim-names
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-names
automountServiceAccountToken: false
---
# An account that may write any EndpointSlice can redirect any Service. This one may touch only slices with its own label, and
# marks each as headless, so that kube-proxy ignores it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-names-slices
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - discovery.k8s.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - endpointslices
  matchConditions:
    - name: by-netclaim-names
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim-names"
  variables:
    - name: labels
      expression: >-
        request.operation == "DELETE" ? {} : object.metadata.?labels.orValue({})
  validations:
    - expression: >-
        request.operation == "CREATE" ||
        oldObject.metadata.?labels[?"endpointslice.kubernetes.io/managed-by"].orValue("") == "netclaim-names"
      message: netclaim may not change or delete an EndpointSlice of another controller
      reason: Forbidden
    - expression: >-
        request.operation == "DELETE" ||
        variables.labels[?"endpointslice.kubernetes.io/managed-by"].orValue("") == "netclaim-names"
      message: an EndpointSlice of netclaim needs the label endpointslice.kubernetes.io/managed-by=netclaim-names
      reason: Forbidden
    - expression: >-
        request.operation == "DELETE" || "service.kubernetes.io/headless" in variables.labels
      message: an EndpointSlice of netclaim needs the label service.kubernetes.io/headless
      reason: Forbidden
    - expression: >-
        request.operation == "DELETE" || object.addressType in ["IPv4", "IPv6"]
      message: an EndpointSlice of netclaim has IP addresses
      reason: Forbidden
    - expression: >-
        request.operation == "DELETE" || (object.metadata.?ownerReferences.orValue([]).size() == 1 &&
        object.metadata.ownerReferences.all(owner, owner.apiVersion == "v1" && owner.kind == "Service" &&
        owner.name == variables.labels[?"kubernetes.io/service-name"].orValue("")))
      message: the owner of an EndpointSlice of netclaim is the Service of its label kubernetes.io/service-name
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-names-slices
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  policyName: netclaim-names-slices
  validationActions:
    - Deny
---
# The Service of a slice must have asked for it. The API server evaluates this policy once with each Service of the slice's
# namespace as params, so it cannot refuse a slice whose Service does not exist. The objectSelector spares the slices of
# other controllers that work.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-names-services
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: Service
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector:
      matchLabels:
        endpointslice.kubernetes.io/managed-by: netclaim-names
    resourceRules:
      - apiGroups:
          - discovery.k8s.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - endpointslices
  matchConditions:
    - name: by-netclaim-names
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim-names"
    - name: of-this-service
      expression: params.metadata.name == object.metadata.?labels[?"kubernetes.io/service-name"].orValue("")
  validations:
    - expression: >-
        params.spec.?clusterIP.orValue("") == "None" && params.spec.?selector.orValue({}).size() == 0 &&
        "networkdriver.cilium.io/network" in params.metadata.?annotations.orValue({})
      message: >-
        netclaim may write EndpointSlices only for a headless Service without a selector that has the annotation
        networkdriver.cilium.io/network
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-names-services
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  policyName: netclaim-names-services
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-names-events
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - events.k8s.io
        apiVersions:
          - v1
        operations:
          - CREATE
        resources:
          - events
  matchConditions:
    - name: by-netclaim-names
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim-names"
  validations:
    - expression: object.?regarding.?kind.orValue("") == "Service"
      message: netclaim may report Events only about Services
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-names-events
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  policyName: netclaim-names-events
  validationActions:
    - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-names
  labels:
    app.kubernetes.io/name: netclaim-names
rules:
  - apiGroups:
      - ""
    resources:
      - services
      - pods
    verbs:
      - list
      - watch
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims
    verbs:
      - list
      - watch
  # restricted by the policies below
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - list
      - watch
      - create
      - patch
      - delete
  # why a Service has no endpoints
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-names
  labels:
    app.kubernetes.io/name: netclaim-names
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-names
subjects:
  - kind: ServiceAccount
    name: netclaim-names
    namespace: kube-system
---
# the Lease that elects the leader
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-names
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-names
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
      - netclaim-names
    verbs:
      - get
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-names
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-names
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-names
subjects:
  - kind: ServiceAccount
    name: netclaim-names
    namespace: kube-system
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: netclaim-names
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-names
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: netclaim-names
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-names
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-names
  template:
    metadata:
      labels:
        app.kubernetes.io/name: netclaim-names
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
                    app.kubernetes.io/name: netclaim-names
      serviceAccountName: netclaim-names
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
            - --names
            - --names-driver=networkdriver.cilium.io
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
              memory: 256Mi # it keeps a record of each pod and claim of the cluster
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          terminationMessagePolicy: FallbackToLogsOnError
