# SPDX-License-Identifier: Apache-2.0
# Lets users of one namespace see the networks' names in `kubectl netclaim`, by reading their DeviceClasses. A RoleBinding cannot
# grant that, because a DeviceClass has no namespace. The chart lists its own classes here; see docs/installation.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: netclaim-network-readers
  labels:
    app.kubernetes.io/name: netclaim-readers
rules:
  - apiGroups:
      - resource.k8s.io
    resources:
      - deviceclasses
    # List your classes. Without any name, this rule would permit the classes of all drivers.
    resourceNames:
      - lan.networkdriver.cilium.io
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: netclaim-network-readers
  labels:
    app.kubernetes.io/name: netclaim-readers
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: netclaim-network-readers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
