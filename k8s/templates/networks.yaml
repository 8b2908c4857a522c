{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* One configuration for all nodes, and what pods name. statctl/expansion.c makes the same classes. */}}
{{- include "netclaim.defaults" . }}
{{- include "netclaim.dropEmptyKeys" (list .Values.networks .Values.nodeConfig) }}
{{- $driver := .Values.driverName }}
{{- if .Values.networks }}
{{- $definition := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "ciliumnetworkdriverclusterconfigs.cilium.io" }}
{{- if and $definition (not (contains "\"networks\":" (toJson $definition.spec))) }}
{{- fail "the cluster's definition of CiliumNetworkDriverClusterConfig has no networks, and Helm updates no definition: run kubectl apply --server-side --force-conflicts -f k8s/crds" }}
{{- end }}
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverClusterConfig
metadata:
  name: netclaim
spec:
  {{- with .Values.nodeSelector }}
  nodeSelector:
    matchLabels: {{ toJson . }}
  {{- end }}
  spec:
    {{- merge (dict "driverName" $driver "networks" .Values.networks) (deepCopy .Values.nodeConfig) | toYaml | nindent 4 }}
{{- else if .Values.nodeConfig }}
{{- fail "nodeConfig has no effect without networks" }}
{{- end }}
{{- range $network := .Values.networks }}
{{- include "netclaim.checkSubnets" $network }}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: {{ $network.name }}.{{ $driver }}
spec:
  extendedResourceName: {{ $driver }}/{{ $network.name }}
  selectors:
    - cel:
        expression: device.driver == "{{ $driver }}" && device.attributes["{{ $driver }}"].pool == "{{ $network.name }}"
  config:
    - opaque:
        driver: {{ $driver }}
        parameters:
          pool: {{ quote $network.name }}
{{- range $.Values.templateNamespaces }}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: {{ quote $network.name }}
  namespace: {{ quote . }}
spec:
  spec:
    devices:
      requests:
        - name: {{ quote $network.name }}
          exactly:
            deviceClassName: {{ $network.name }}.{{ $driver }}
{{- end }}
{{- end }}
