# SPDX-License-Identifier: Apache-2.0
# For operatord --multus-pods, which reads the addresses of Multus's pods from their annotation network-status. The chart
# adds both while a network has definitions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-operator-multus-pods
  labels:
    app.kubernetes.io/name: netclaim-operator
rules:
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-operator-multus-pods
  labels:
    app.kubernetes.io/name: netclaim-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-operator-multus-pods
subjects:
  - kind: ServiceAccount
    name: netclaim-operator
    namespace: kube-system
