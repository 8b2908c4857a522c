{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
network-readers.yaml, with the classes of the networks and the groups of networkReaders. The classes for Multus's annotation are left
out, because their definitions name other namespaces. Without a network there is no role: an empty resourceNames permits all.
*/}}
{{- include "netclaim.defaults" . }}
{{- if and .Values.networks .Values.networkReaders }}
{{- $documents := .Files.Get "network-readers.yaml" | splitList "\n---\n" }}
{{- $role := first $documents | fromYaml }}
{{- $binding := last $documents | fromYaml }}
{{- $classes := list }}
{{- range .Values.networks }}{{ $classes = append $classes (print .name "." $.Values.driverName) }}{{ end }}
{{- $_ := set (first $role.rules) "resourceNames" (uniq $classes) }}
{{- $subjects := list }}
{{- range .Values.networkReaders }}{{ $subjects = append $subjects (merge (dict "name" .) (first $binding.subjects)) }}{{ end }}
{{- $_ := set $binding "subjects" $subjects }}
{{ toYaml $role }}
---
{{ toYaml $binding }}
{{- end }}
