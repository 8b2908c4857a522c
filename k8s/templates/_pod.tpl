{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* Changes the pod of the DaemonSet or of the operator for the image: its secrets and its architectures. Prints nothing. */}}
{{- define "netclaim.pod" }}
{{- with .values.imagePullSecrets }}
{{- $_ := set $.pod "imagePullSecrets" . }}
{{- end }}
{{- $architectures := .values.image.architectures }}
{{- if $architectures }}
{{- /* Values from before image.architectures may select the nodes of an image that was built on a third architecture. */}}
{{- $selected := get (.values.nodeSelector | default dict) "kubernetes.io/arch" }}
{{- if not (has $selected (list "" "amd64" "arm64")) }}
{{- $architectures = list $selected }}
{{- end }}
{{- $term := first .pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms }}
{{- $_ := set (first $term.matchExpressions) "values" $architectures }}
{{- else }}
{{- $_ := unset .pod.affinity "nodeAffinity" }}
{{- end }}
{{- if not .pod.affinity }}
{{- $_ := unset .pod "affinity" }}
{{- end }}
{{- end }}

{{- /* The same for the pod of a DaemonSet, which also gets the values nodeSelector and tolerations. Prints nothing. */}}
{{- define "netclaim.nodePod" }}
{{- range $name := list "nodeSelector" "tolerations" }}
{{- if not (kindIs "invalid" (index $.values $name)) }}
{{- $_ := set $.pod $name (get $.values $name) }}
{{- end }}
{{- end }}
{{- include "netclaim.pod" . }}
{{- end }}

{{- /* Applies the values resources and extraArgs to a container. Prints nothing. */}}
{{- define "netclaim.container" }}
{{- with get $.values.resources $.container.name }}
{{- $_ := set $.container "resources" . }}
{{- end }}
{{- with get $.values.extraArgs $.container.name }}
{{- $_ := set $.container "args" (concat ($.container.args | default list) .) }}
{{- end }}
{{- end }}

{{- /*
The patches of an admission policy that add the driver to a pod's required NRI plugins. A runtime whose default validator is
on then creates none of the pod's containers while nrihookd is away. A list that the pod has in YAML's block style stays as it is.
NRI prefers the keys that end in /pod or /container.NAME, so the driver is added to those too.
*/}}
{{- define "netclaim.requirePlugin" -}}
{{- $key := "required-plugins.noderesource.dev" -}}
(["{{ $key }}"] + object.metadata.?annotations.orValue({}).filter(key, key.startsWith("{{ $key }}/")).map(key, string(key))).map(key,
  {"key": key, "text": string(object.metadata.?annotations[?key].orValue("[]")).trim()}).filter(old, old.text.startsWith("[") && !old.text.contains("{{ . }}")).map(old,
  JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey(old.key), value: '["{{ . }}"' + (old.text.matches(r"^\[\s*\]") ? "" : ", ") + old.text.substring(1)})
{{- end }}
