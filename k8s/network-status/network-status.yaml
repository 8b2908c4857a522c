# SPDX-License-Identifier: Apache-2.0
# operatord --network-status, which writes the annotation k8s.v1.cni.cncf.io/network-status of pods: its account, with permissions
# for exactly the calls that it makes, the policy that restricts them, and two replicas, one of which writes. It needs neither
# operator/operator.yaml nor names/names.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim-network-status
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-network-status
automountServiceAccountToken: false
---
# The right to patch pods/status also covers a pod's labels, annotations and status. This account may change network-status, and
# only on pods whose networks netclaim attaches. On a pod with Multus's annotation, it may instead put the driver in front of the
# required NRI plugins. The API server changes managedFields with each write.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-network-status
  labels:
    app.kubernetes.io/name: netclaim-network-status
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - UPDATE
        resources:
          - pods/status
  matchConditions:
    - name: by-netclaim-network-status
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim-network-status"
  variables:
    - name: before
      expression: oldObject.metadata.?annotations.orValue({})
    - name: after
      expression: object.metadata.?annotations.orValue({})
    - name: plugins
      expression: '"required-plugins.noderesource.dev"'
    - name: requiresDriver
      expression: >-
        "k8s.v1.cni.cncf.io/networks" in variables.before && variables.after[?variables.plugins] == optional.of('["networkdriver.cilium.io"' +
        (variables.plugins in variables.before ? ", " + variables.before[variables.plugins].substring(1) : "]"))
    - name: changed
      expression: 'variables.requiresDriver ? variables.plugins : "k8s.v1.cni.cncf.io/network-status"'
  validations:
    - expression: >-
        variables.requiresDriver || oldObject.spec.containers.exists(c, dyn(c).?resources.?limits.orValue({}).exists(name,
        name.startsWith("networkdriver.cilium.io/") && name.endsWith(".multus")))
      message: netclaim may write network-status only on a pod with a limit networkdriver.cilium.io/NETWORK.multus
      reason: Forbidden
    - expression: >-
        [variables.before, variables.after].all(annotations, annotations.all(key, key == variables.changed ||
        variables.before[?key] == variables.after[?key]))
      message: netclaim may change no annotation of a pod but k8s.v1.cni.cncf.io/network-status
      reason: Forbidden
    - expression: >-
        [dyn(oldObject.metadata), dyn(object.metadata)].all(metadata, metadata.all(field, field in ["annotations", "managedFields"] ||
        dyn(oldObject.metadata)[?field] == dyn(object.metadata)[?field]))
      message: netclaim may not change the labels or other metadata of a pod
      reason: Forbidden
    - expression: object.spec == oldObject.spec && object.status == oldObject.status
      message: netclaim may not change the spec or status of a pod
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-network-status
  labels:
    app.kubernetes.io/name: netclaim-network-status
spec:
  policyName: netclaim-network-status
  validationActions:
    - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-network-status
  labels:
    app.kubernetes.io/name: netclaim-network-status
rules:
  - apiGroups:
      - ""
    resources:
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
  # restricted by the policy above
  - apiGroups:
      - ""
    resources:
      - pods/status
    verbs:
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-network-status
  labels:
    app.kubernetes.io/name: netclaim-network-status
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-network-status
subjects:
  - kind: ServiceAccount
    name: netclaim-network-status
    namespace: kube-system
---
# the Lease that elects the leader
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-network-status
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-network-status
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
      - netclaim-network-status
    verbs:
      - get
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-network-status
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-network-status
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-network-status
subjects:
  - kind: ServiceAccount
    name: netclaim-network-status
    namespace: kube-system
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: netclaim-network-status
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-network-status
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-network-status
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: netclaim-network-status
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim-network-status
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim-network-status
  template:
    metadata:
      labels:
        app.kubernetes.io/name: netclaim-network-status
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
                    app.kubernetes.io/name: netclaim-network-status
      serviceAccountName: netclaim-network-status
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
            - --network-status
            - --network-status-driver=networkdriver.cilium.io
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
              memory: 256Mi # it keeps a record of each pod that has the annotation, and of its claim
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          terminationMessagePolicy: FallbackToLogsOnError
