{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Lets the pod of `helm test` watch the DaemonSet, to wait for a restart. These objects are not hooks, because
`helm test --logs` treats every hook as a pod.
*/}}
{{- include "netclaim.defaults" . }}
{{- $namespace := .Values.namespace.name | default .Release.Namespace }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-test
  namespace: {{ $namespace }}
  labels:
    app.kubernetes.io/name: netclaim-test
rules:
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [netclaim]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-test
  namespace: {{ $namespace }}
  labels:
    app.kubernetes.io/name: netclaim-test
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-test
subjects:
  - kind: ServiceAccount
    name: netclaim{{ if include "netclaim.configuresNodes" . }}-operator{{ end }}
    namespace: {{ $namespace }}
