{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /* The parts of the policies in multus.yaml. All but the first are expressions for a list of patches. */}}

{{- /*
The variables of both policies. entries has [namespace, name] for each entry, and networks its network or "". The search
ends with one entry more than is allowed, so a long annotation costs no more than that.
*/}}
{{- define "netclaim.readAnnotation" -}}
- name: given
  expression: >-
    object.metadata.?annotations[?"{{ .key }}"].orValue("").trim() != ""
    ? object.metadata.annotations["{{ .key }}"] : object.metadata.?annotations[?"{{ .taken }}"].orValue("")
- name: fits
  expression: bytes(variables.given).size() <= {{ .maxBytes }}
- name: text
  expression: 'variables.fits ? variables.given.trim() : ""'
- name: written
  expression: >-
    variables.text.matches(r'[\[{"]')
    ? variables.text.findAll(r'\{([^{}]|\{[^{}]*\})*\}', {{ add1 .maxEntries }}).map(entry, ["namespace", "name"].map(key,
        entry.find(r'(?i)"' + key + r'"\s*:\s*"[^"]*').find(r'[^"]*$')))
    : variables.text.split(",", {{ add1 .maxEntries }}).map(entry,
        [entry.find("^[^/]*/").find("[^/]*").trim(), entry.find("^[^@]*").find("[^/]*$").trim()])
- name: entries
  expression: 'variables.written.map(entry, [entry[0] == "" ? string(request.namespace) : entry[0], entry[1]])'
- name: networkOf
  expression: {{ toJson .networkOf | quote }}
- name: networks
  expression: >-
    variables.entries.map(entry, entry[1].contains("/") ? "" :
      variables.networkOf[?entry.join("/")].or(variables.networkOf[?entry[1]]).orValue(""))
{{- end }}

{{- define "netclaim.addLimits" -}}
["limits", "requests"].map(kind, ["/spec/containers/" + string(variables.place) + "/resources/" + kind].map(path,
  (dyn(object.spec.containers[variables.place]).?resources[?kind].hasValue() ? [] : [JSONPatch{op: "add", path: path, value: {}}]) +
  variables.limits.distinct().map(name, JSONPatch{op: "add", path: path + "/" + jsonpatch.escapeKey(name),
    value: string(variables.limits.filter(other, other == name).size())}))[0]).flatten()
{{- end }}

{{- /*
Removes the resources that networks replace. Without Multus, it also removes the limits that a webhook has made stale by
replacing the annotation. Beside Multus the annotation has been renamed before the webhook runs. A webhook that appends an
entry then seems to replace all entries, and removing their limits would silently drop networks. So those limits stay,
and the node refuses the pod.
*/}}
{{- define "netclaim.removeLimits" -}}
["containers", "initContainers"].map(list, dyn(object.spec)[?list].orValue([]).transformList(i, c,
  ["limits", "requests"].map(kind, dyn(c).?resources[?kind].orValue({}).filter(name,
    {{- if .beside }}
    variables.isOurs ? name in variables.replaced : {{ .isLimit }}
    {{- else }}
    name in variables.replaced || ({{ .isLimit }} && !(name in variables.limits))
    {{- end }}
  ).map(name, JSONPatch{op: "remove",
    path: "/spec/" + list + "/" + string(i) + "/resources/" + kind + "/" + jsonpatch.escapeKey(name)})).flatten()).flatten()).flatten()
{{- end }}

{{- /* Beside Multus, renames the annotation so that Multus ignores the pod. Without Multus, undoes that for a pod that is
created from the manifest of an older one. */}}
{{- define "netclaim.moveAnnotation" -}}
{{- $from := ternary .key .taken (not (empty .beside)) -}}
{{- $to := ternary .taken .key (not (empty .beside)) -}}
!("{{ $from }}" in object.metadata.annotations) ? [] : [
  JSONPatch{op: "add", path: "/metadata/annotations/{{ replace "/" "~1" $to }}", value: string(variables.given)},
  JSONPatch{op: "remove", path: "/metadata/annotations/{{ replace "/" "~1" $from }}"}]
{{- end }}

{{- /* Only the scheduler makes a claim of a limit. So nodeName becomes an affinity, and the pod still ignores NoSchedule. */}}
{{- define "netclaim.replaceNodeName" -}}
{{- $required := "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $selector := "object.spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution" -}}
object.spec.?nodeName.orValue("") == "" ? [] :
(has(object.spec.affinity) ? [] : [JSONPatch{op: "add", path: "/spec/affinity", value: {}}]) +
(object.spec.?affinity.?nodeAffinity.hasValue() ? [] : [JSONPatch{op: "add", path: "/spec/affinity/nodeAffinity", value: {}}]) +
({{ $selector }}.hasValue() ? [] : [JSONPatch{op: "add", path: "{{ $required }}", value: {"nodeSelectorTerms": [{}]}}]) +
{{ $selector }}.?nodeSelectorTerms.orValue(dyn([{}])).transformList(i, term,
  (has(term.matchFields) ? [] : [JSONPatch{op: "add", path: "{{ $required }}/nodeSelectorTerms/" + string(i) + "/matchFields", value: []}]) +
  [JSONPatch{op: "add", path: "{{ $required }}/nodeSelectorTerms/" + string(i) + "/matchFields/-",
    value: {"key": dyn("metadata.name"), "operator": dyn("In"), "values": dyn([object.spec.nodeName])}}]).flatten() +
(has(object.spec.tolerations) ? [] : [JSONPatch{op: "add", path: "/spec/tolerations", value: []}]) +
[JSONPatch{op: "add", path: "/spec/tolerations/-", value: {"operator": "Exists", "effect": "NoSchedule"}},
  JSONPatch{op: "remove", path: "/spec/nodeName"}]
{{- end }}
