{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* One configuration for all nodes, and the templates that pods name. The operator makes the DeviceClasses. */}}
{{- include "netclaim.defaults" . }}
{{- include "netclaim.checkSelectors" .Values.networks }}
{{- include "netclaim.dropEmptyKeys" (list .Values.networks .Values.nodeConfig) }}
{{- $driver := .Values.driverName }}
{{- if include "netclaim.configuresNodes" . }}
{{- $definition := .Values.live.definition }}
{{- /* Cilium's definition has no label, and serves the long form. */}}
{{- $installed := dig "metadata" "labels" "app.kubernetes.io/version" "0.0.0" $definition }}
{{- if and $definition (or .Values.networks (hasKey (.Values.nodeConfig | default dict) "nodesViaEth0")) (semverCompare (print "<" .Chart.AppVersion) $installed) }}
{{- fail "the cluster's CRDs are not those of this release and could drop fields, and Helm updates no CRD: run kubectl apply --server-side --force-conflicts -f k8s/crds" }}
{{- end }}
{{- range .Values.networks }}
{{- if and .shared (or (has .type (list "sriov" "nic" "infiniband")) (eq (toString .mode) "passthru")) }}
{{- fail (printf "network %s: shared is not supported with the types sriov, nic and infiniband or with mode passthru, where each pod needs a device of its own" .name) }}
{{- end }}
{{- end }}
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverClusterConfig
metadata:
  name: netclaim
  {{- with .Values.acceptChange }}
  annotations:
    netclaim-accept-change: {{ quote . }}
  {{- end }}
spec:
  {{- with .Values.nodeSelector }}
  nodeSelector:
    matchLabels: {{ toJson . }}
  {{- end }}
  spec:
    {{- merge (dict "driverName" $driver) (.Values.networks | empty | ternary (dict) (dict "networks" .Values.networks)) (.Values.sharedNetworks | empty | ternary (dict) (dict "sharedNetworks" true)) (deepCopy .Values.nodeConfig) | toYaml | nindent 4 }}
{{- else if .Values.nodeConfig }}
{{- fail "nodeConfig offers no devices: set the value networks, write pools into nodeConfig, or for Network objects set operator.enabled" }}
{{- end }}
{{- $names := list }}
{{- range .Values.networks }}
{{- include "netclaim.checkSubnets" . }}
{{- $names = append $names .name }}
{{- end }}
{{- range $name := uniq $names }}
{{- range $.Values.templateNamespaces }}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: {{ quote $name }}
  namespace: {{ quote . }}
spec:
  spec:
    devices:
      requests:
        - name: {{ quote $name }}
          exactly:
            deviceClassName: {{ $name }}.{{ $driver }}
{{- end }}
{{- end }}
