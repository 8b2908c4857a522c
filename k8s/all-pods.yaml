# SPDX-License-Identifier: Apache-2.0
# Lets statd list pods in its own name. That shows it the pods of all nodes, with their environment variables.
#
# Apply it only where statd cannot list them as its node (rbac.yaml): before Kubernetes 1.36, without the feature gate
# ConstrainedImpersonation, with credentials that are not bound to the node, and while nodes run netclaim 0.7.0 or earlier.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-all-pods
  labels:
    app.kubernetes.io/name: netclaim
rules:
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-all-pods
  labels:
    app.kubernetes.io/name: netclaim
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-all-pods
subjects:
  - kind: ServiceAccount
    name: netclaim
    namespace: kube-system
