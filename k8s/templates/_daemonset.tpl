{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "netclaim.daemonset" }}
{{- $values := .values }}
{{- $object := fromYaml .text }}
{{- $pod := $object.spec.template.spec }}
{{- range .more }}
{{- $more := (fromYaml .).spec.template.spec }}
{{- $_ := set $pod "containers" (concat $pod.containers $more.containers) }}
{{- $_ := set $pod "volumes" (concat $pod.volumes ($more.volumes | default list)) }}
{{- end }}
{{- $containers := list }}
{{- range $container := $pod.containers }}
{{- if or (not (hasPrefix "dmgr-" $container.name)) (get $values.managers (trimPrefix "dmgr-" $container.name)) }}
{{- $_ := set $container "image" (printf "%s:%s" $values.image.repository ($values.image.tag | default $.version)) }}
{{- $_ := set $container "imagePullPolicy" $values.image.pullPolicy }}
{{- if and (eq $container.name "netnsd") (not $values.probesFromPods) }}
{{- $capabilities := $container.securityContext.capabilities }}
{{- $_ := set $capabilities "add" (without $capabilities.add "NET_RAW") }}
{{- end }}
{{- include "netclaim.container" (dict "container" $container "values" $values) }}
{{- $containers = append $containers $container }}
{{- end }}
{{- end }}
{{- $_ := set $pod "containers" $containers }}
{{- include "netclaim.nodePod" (dict "pod" $pod "values" $values) }}
{{- if or $values.image.tag (ne $values.image.repository "localhost/netclaim") }}
{{- $image := merge (dict "version" .version "pullSecrets" $values.imagePullSecrets) (pick $values.image "repository" "tag" "architectures") }}
{{- $_ := merge $object.metadata (dict "annotations" (dict "netclaim-image" (toJson $image))) }}
{{- end }}
{{- toYaml $object }}
{{- end }}
