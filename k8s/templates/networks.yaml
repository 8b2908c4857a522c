{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* One configuration for all nodes, and what pods name. statctl/check/expansion.c makes the same classes. */}}
{{- include "netclaim.defaults" . }}
{{- include "netclaim.checkSelectors" .Values.networks }}
{{- include "netclaim.dropEmptyKeys" (list .Values.networks .Values.nodeConfig) }}
{{- $driver := .Values.driverName }}
{{- if include "netclaim.configuresNodes" . }}
{{- $definition := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "ciliumnetworkdriverclusterconfigs.cilium.io" }}
{{- if and $definition .Values.networks (not (contains "\"networks\":" (toJson $definition.spec))) }}
{{- fail "the cluster's definition of CiliumNetworkDriverClusterConfig has no networks, and Helm updates no definition: run kubectl apply --server-side --force-conflicts -f k8s/crds" }}
{{- end }}
{{- if and $definition (hasKey (.Values.nodeConfig | default dict) "nodesViaEth0") (not (contains "\"nodesViaEth0\":" (toJson $definition.spec))) }}
{{- fail "the cluster's CRDs would drop nodesViaEth0: run kubectl apply --server-side --force-conflicts -f k8s/crds" }}
{{- end }}
{{- /* Routes have had an mtu for longer, so a search for the name would not do. */}}
{{- $hasMTU := false }}
{{- range dig "spec" "versions" list $definition }}
{{- $hasMTU = or $hasMTU (dig "schema" "openAPIV3Schema" "properties" "spec" "properties" "spec" "properties" "networks" "items" "properties" "mtu" false .) }}
{{- end }}
{{- range .Values.networks }}
{{- if and $definition .mtu (not $hasMTU) }}
{{- fail (printf "network %s: the cluster's CRDs would drop mtu: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (or .nodeSelector .exclude .address) (not (contains "\"exclude\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop nodeSelector, exclude and address: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (or .shared $.Values.sharedNetworks) (not (contains "\"sharedNetworks\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop shared and sharedNetworks: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (or .definitions (eq (toString .type) "bridge")) (not (contains "\"definitions\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs lack definitions and the type bridge: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (eq (toString .type) "infiniband") (not (contains "\"infiniband\"" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs lack the type infiniband: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (or .discovery .advertisedRoutes) (not (contains "\"advertisedRoutes\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop discovery and advertisedRoutes: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition (or .macSpoofCheck .replacesResource (contains "staysDown" (toJson .parameters))) (not (contains "\"macSpoofCheck\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop macSpoofCheck, replacesResource and staysDown: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition .vfPool (not (contains "\"vfPool\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop vfPool: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
{{- if and $definition .gateways (not (contains "\"gateways\":" (toJson $definition.spec))) }}
{{- fail (printf "network %s: the cluster's CRDs would drop gateways: run kubectl apply --server-side --force-conflicts -f k8s/crds" .name) }}
{{- end }}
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
{{- fail "nodeConfig offers no devices: set the value networks, or write pools into nodeConfig" }}
{{- end }}
{{- $names := list }}
{{- range .Values.networks }}
{{- include "netclaim.checkSubnets" . }}
{{- $names = append $names .name }}
{{- end }}
{{- range $name := uniq $names }}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: {{ $name }}.{{ $driver }}
spec:
  extendedResourceName: {{ $driver }}/{{ $name }}
  selectors:
    - cel:
        expression: {{ include "netclaim.selector" (list $ (toString $name)) }}
  config:
    - opaque:
        driver: {{ $driver }}
        parameters:
          pool: {{ quote $name }}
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
