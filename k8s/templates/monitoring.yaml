{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* The files of monitoring/ with the values put in. netclaim.yaml gives statd the option for its metrics. */}}
{{- include "netclaim.defaults" . }}
{{- $namespace := .Values.namespace.name | default .Release.Namespace }}
{{- $monitoring := .Values.monitoring }}

{{- /* Helm knows kinds only from a cluster. Without one, as in helm template, the CRDs cannot be checked. */}}
{{- $apis := .Capabilities.APIVersions }}
{{- range $name, $kind := dict "podMonitor" "PodMonitor" "alerts" "PrometheusRule" }}
{{- if and (get $monitoring $name).enabled ($apis.Has "apps/v1/DaemonSet") (not ($apis.Has (print "monitoring.coreos.com/v1/" $kind))) }}
{{- fail (printf "monitoring.%s: the cluster has no CRD for the kind %s. Install the Prometheus Operator first, or set monitoring.%s.enabled=false" $name $kind $name) }}
{{- end }}
{{- end }}

{{- if $monitoring.podMonitor.enabled }}
{{- $given := $monitoring.podMonitor }}
{{- $address := include "netclaim.metricsAddress" $ }}
{{- $port := $given.proxyPort | default 9110 | int }}
{{- if hasPrefix "unix:" $address }}
{{- fail (printf "monitoring.podMonitor: the proxy cannot read statd's metrics at %s. Remove --metrics-address from extraArgs.statd" $address) }}
{{- else if hasSuffix (printf ":%d" $port) $address }}
{{- fail (printf "monitoring.podMonitor: statd and the proxy would both use the port %d. Set monitoring.podMonitor.proxyPort to another port" $port) }}
{{- end }}
{{- $upstream := regexReplaceAll "^(0[.]0[.]0[.]0|\\[::\\]):" $address "127.0.0.1:" }}
{{- $text := $.Files.Get "monitoring/podmonitor.yaml" | replace "kube-system" $namespace | replace "9110" (toString $port) }}
{{- range $text | replace "http://127.0.0.1:9109" (print "http://" $upstream) | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if eq $object.kind "DaemonSet" }}
{{- $pod := $object.spec.template.spec }}
{{- include "netclaim.nodePod" (dict "pod" $pod "values" $.Values) }}
{{- with $given.proxyImage }}{{ $_ := set (first $pod.containers) "image" . }}{{ end }}
{{- else if eq $object.kind "PodMonitor" }}
{{- $_ := mergeOverwrite $object.metadata.labels ($given.labels | default dict) }}
{{- with $given.interval }}{{ $_ := set (first $object.spec.podMetricsEndpoints) "interval" . }}{{ end }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}

{{- if $monitoring.alerts.enabled }}
{{- $object := .Files.Get "monitoring/alerts.yaml" | replace "kube-system" $namespace | fromYaml }}
{{- $_ := mergeOverwrite $object.metadata.labels ($monitoring.alerts.labels | default dict) }}
---
{{ toYaml $object }}
{{- end }}

{{- if $monitoring.dashboard.enabled }}
{{- $labels := dict "app.kubernetes.io/name" "netclaim" "grafana_dashboard" "1" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: netclaim-dashboard
  namespace: {{ $monitoring.dashboard.namespace | default $namespace | quote }}
  labels: {{ mergeOverwrite $labels ($monitoring.dashboard.labels | default dict) | toJson }}
  {{- with $monitoring.dashboard.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
data:
  netclaim.json: |
    {{- .Files.Get "monitoring/dashboard.json" | trim | nindent 4 }}
{{- end }}
