# SPDX-License-Identifier: Apache-2.0
# The account of statd at the API server, and permissions for exactly the calls that it makes. admission.yaml
# repeats the account's namespace and name and the driver's name; docs/installation.md explains how to change them.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: netclaim
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim
  labels:
    app.kubernetes.io/name: netclaim
rules:
  # configuration: statd waits for the object with the node's name, and then watches it
  # (list and watch, both with fieldSelector=metadata.name=NODE). If it was made by hand and has address
  # ranges, statd also lists those of the other nodes, to report an overlap
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnetworkdrivernodeconfigs
    verbs:
      - list
      - watch
  # configuration: the result, in the object's status; admission.yaml restricts this to the object of the node
  - apiGroups:
      - cilium.io
    resources:
      - ciliumnetworkdrivernodeconfigs/status
    verbs:
      - patch
  # prepare and restore: the claim that the kubelet or a pod names
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims
    verbs:
      - get
  # prepare: the driver's entries in status.devices; a PUT in the few cases that a patch cannot express
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims/status
    verbs:
      - patch
      - update
  # the same calls on Kubernetes 1.36 and later, which checks the permission per driver: only entries of this
  # driver, only in claims that are allocated on the node of the token
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims/driver
    resourceNames:
      - networkdriver.cilium.io
    verbs:
      - associated-node:patch
      - associated-node:update
  # attach: the subnets of Services, which the routes of a claim must not take from a pod
  - apiGroups:
      - networking.k8s.io
    resources:
      - servicecidrs
    verbs:
      - list
      - watch
  # publish: a list and a watch of the node's slices, POST of a new one, PUT of a changed one, DELETE
  # of a superfluous one; admission.yaml restricts this to slices of the node
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceslices
    verbs:
      - list
      - watch
      - create
      - update
      - delete
  # publish: the UID of the node, which owns its slices
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
  # prepare: the UID of the system namespace, from which interface.stableMAC derives addresses. Its name has an
  # escape, because the chart and docs/installation.md replace the plain text by the namespace of netclaim
  - apiGroups:
      - ""
    resources:
      - namespaces
    resourceNames:
      - "kube\x2dsystem"
    verbs:
      - get
  # restore: the pods of the node (fieldSelector=spec.nodeName=NODE) and their claims; a pod's capabilities and named ports.
  # statd lists them as the node of its token, which sees no others. Before Kubernetes 1.36, also apply all-pods.yaml
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - impersonate-on:associated-node:list
  # the same calls: the permission to act as that node, only for the verb above
  - apiGroups:
      - authentication.k8s.io
    resources:
      - nodes
    verbs:
      - impersonate:associated-node
  # events of pods and claims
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
  name: netclaim
  labels:
    app.kubernetes.io/name: netclaim
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim
subjects:
  - kind: ServiceAccount
    name: netclaim
    namespace: kube-system
