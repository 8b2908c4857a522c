{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Serves the annotation of Multus. One policy turns its entries into limits for the DeviceClasses below, and the other refuses
what the first cannot serve. CEL has no JSON parser, so they find the names with regular expressions. statd parses the text
again, and refuses the pod if it reads other networks: statd/plan/claim_annotation.h.
*/}}
{{- include "netclaim.defaults" . }}
{{- if .Values.multusAnnotation.enabled }}
{{- $driver := .Values.driverName }}
{{- $beside := .Values.multusAnnotation.besideMultus }}
{{- $key := "k8s.v1.cni.cncf.io/networks" }}
{{- $taken := "netclaim-networks" }}
{{- $maxBytes := 8192 }}
{{- $maxEntries := 32 }}
{{- if and (not (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy")) (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail (printf "multusAnnotation needs Kubernetes 1.36 or later, and this cluster has %s" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- $networkOf := dict }}
{{- $definitionsOf := dict }}
{{- range $network := .Values.networks }}
{{- range .definitions }}
{{- if not (regexMatch "^([a-z0-9.-]+/)?[a-z0-9.-]+$" .) }}
{{- fail (printf "network %s: definitions: %q must be NAMESPACE/NAME of a NetworkAttachmentDefinition, or NAME for all namespaces" $network.name .) }}
{{- end }}
{{- if ne (get $networkOf . | default $network.name) $network.name }}
{{- fail (printf "networks %s and %s both list the definition %s: remove it from one of them" (get $networkOf .) $network.name .) }}
{{- end }}
{{- $_ := set $networkOf . $network.name }}
{{- $_ := set $definitionsOf $network.name (append (get $definitionsOf $network.name | default list) . | uniq) }}
{{- end }}
{{- end }}
{{- /* A node knows only the definitions of the pod's devices, so it could not tell which of the two the pod means. */}}
{{- range $definition, $name := $networkOf }}
{{- if ne (get $networkOf (base $definition) | default $name) $name }}
{{- fail (printf "network %s lists the definition %s, and network %s lists %s for all namespaces: give the second one its namespace" $name $definition (get $networkOf (base $definition)) (base $definition)) }}
{{- end }}
{{- end }}
{{- if not $networkOf }}
{{- fail "multusAnnotation is enabled, but no network has definitions: list there the names that pods have in their annotation, or set multusAnnotation.enabled to false" }}
{{- end }}
{{- range $name, $definitions := $definitionsOf }}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: {{ $name }}.multus.{{ $driver }}
spec:
  extendedResourceName: {{ $driver }}/{{ $name }}.multus
  selectors:
    - cel:
        expression: device.driver == "{{ $driver }}" && device.attributes["{{ $driver }}"].pool == "{{ $name }}"
  config:
    - opaque:
        driver: {{ $driver }}
        parameters:
          pool: {{ quote $name }}
          multusDefinitions: {{ toJson $definitions }}
{{- end }}
{{- $hasLimit := printf `c.?resources.?limits.orValue({}).exists(name, name.startsWith("%s/") && name.endsWith(".multus"))` $driver }}
{{- $reading := include "netclaim.readAnnotation" (dict "key" $key "networkOf" $networkOf "maxBytes" $maxBytes) }}
{{- $isAnnotated := printf `object.metadata.?annotations[?"%s"].orValue("").trim() != "" && !object.spec.?hostNetwork.orValue(false) && !("kubernetes.io/config.mirror" in object.metadata.annotations)` $key }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: netclaim-annotation
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: is-annotated
      expression: {{ quote $isAnnotated }}
  variables:
    {{- $reading | nindent 4 }}
    - name: isOurs
      expression: variables.networks.size() > 0 && variables.networks.size() <= {{ $maxEntries }} && !("" in variables.networks)
    {{- /* The policy runs again after another one has changed the pod, which may have put a sidecar first. */}}
    - name: place
      expression: object.spec.containers.transformList(i, c, {{ $hasLimit }}, i).first().orValue(0)
    - name: resources
      expression: '"/spec/containers/" + string(variables.place) + "/resources/"'
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isOurs ? [] : ["limits", "requests"].map(kind,
            ((kind == "limits" ? object.spec.containers[variables.place].?resources.?limits : object.spec.containers[variables.place].?resources.?requests).hasValue()
              ? [] : [JSONPatch{op: "add", path: variables.resources + kind, value: {}}]) +
            variables.networks.distinct().map(network, JSONPatch{op: "add",
              path: variables.resources + kind + "/" + jsonpatch.escapeKey("{{ $driver }}/" + network + ".multus"),
              value: string(variables.networks.filter(other, other == network).size())})).flatten()
    - patchType: JSONPatch
      jsonPatch:
        {{- if $beside }}
        {{- /* Multus attaches nothing to a pod without its annotation. */}}
        expression: >-
          !variables.isOurs ? [] : [
            JSONPatch{op: "add", path: "/metadata/annotations/{{ $taken }}", value: object.metadata.annotations["{{ $key }}"]},
            JSONPatch{op: "remove", path: "/metadata/annotations/" + jsonpatch.escapeKey("{{ $key }}")}]
        {{- else }}
        expression: >-
          "{{ $taken }}" in object.metadata.annotations ? [JSONPatch{op: "remove", path: "/metadata/annotations/{{ $taken }}"}] : []
        {{- end }}
    {{- /* Only the scheduler makes a claim of a limit. So nodeName becomes an affinity, and the pod still ignores NoSchedule. */}}
    {{- $required := "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution" }}
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isOurs || object.spec.?nodeName.orValue("") == "" ? [] :
          (has(object.spec.affinity) ? [] : [JSONPatch{op: "add", path: "/spec/affinity", value: {}}]) +
          (object.spec.?affinity.?nodeAffinity.hasValue() ? [] : [JSONPatch{op: "add", path: "/spec/affinity/nodeAffinity", value: {}}]) +
          (object.spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.hasValue() ? [] :
            [JSONPatch{op: "add", path: "{{ $required }}", value: {"nodeSelectorTerms": [{}]}}])
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isOurs || object.spec.?nodeName.orValue("") == "" ? [] :
          object.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms.transformList(i, term,
            (has(term.matchFields) ? [] : [JSONPatch{op: "add", path: "{{ $required }}/nodeSelectorTerms/" + string(i) + "/matchFields", value: []}]) +
            [JSONPatch{op: "add", path: "{{ $required }}/nodeSelectorTerms/" + string(i) + "/matchFields/-",
              value: {"key": dyn("metadata.name"), "operator": dyn("In"), "values": dyn([object.spec.nodeName])}}]).flatten() +
          (has(object.spec.tolerations) ? [] : [JSONPatch{op: "add", path: "/spec/tolerations", value: []}]) +
          [JSONPatch{op: "add", path: "/spec/tolerations/-", value: {"operator": "Exists", "effect": "NoSchedule"}},
            JSONPatch{op: "remove", path: "/spec/nodeName"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: netclaim-annotation
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-annotation
{{- $bindings := list "netclaim-annotation-stays" }}
{{- if $beside }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: netclaim-annotation-stays
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}
  matchConditions:
    {{- /* Multus would attach the networks too when the pod gets a new sandbox. */}}
    - name: is-applied-again
      expression: >-
        "{{ $taken }}" in object.metadata.?annotations.orValue({}) &&
        object.metadata.annotations[?"{{ $key }}"] == object.metadata.annotations[?"{{ $taken }}"]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: '[JSONPatch{op: "remove", path: "/metadata/annotations/" + jsonpatch.escapeKey("{{ $key }}")}]'
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: netclaim-annotation-stays
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-annotation-stays
{{- else }}
{{- $bindings = append $bindings "netclaim-annotation" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-annotation
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: is-annotated
      expression: {{ quote $isAnnotated }}
  variables:
    {{- $reading | nindent 4 }}
  validations:
    - expression: variables.fits
      message: the annotation {{ $key }} is longer than {{ $maxBytes }} bytes
    - expression: variables.networks.size() > 0 || variables.text.matches(r"^\[\s*\]$")
      message: the annotation {{ $key }} names no network, or is not valid JSON; write "name, namespace/name@interface" or a JSON list of objects with a name
    - expression: variables.networks.size() <= {{ $maxEntries }}
      message: the annotation {{ $key }} has more than {{ $maxEntries }} networks
    - expression: variables.entries.all(entry, entry[1] != "")
      message: an entry of the annotation {{ $key }} has no name
    - expression: '!("" in variables.networks)'
      messageExpression: >-
        "the annotation {{ $key }} names " + strings.quote(variables.entries[variables.networks.indexOf("")].join("/").find("^(?s).{0,320}")) +
        ", which no network of netclaim has in its definitions: correct the name, or add it there in the chart's values"
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-annotation-stays
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}
  matchConditions:
    - name: is-changed
      expression: >-
        ["{{ $key }}", "{{ $taken }}"].exists(key,
          object.metadata.?annotations[?key].orValue("") != oldObject.metadata.?annotations[?key].orValue(""))
  validations:
    {{- /* Applying a pod's manifest again restores the annotation that was moved. A pod that Multus has started may lose it. */}}
    - expression: >-
        object.spec.containers.exists(c, {{ $hasLimit }})
        ? "{{ $taken }}" in oldObject.metadata.?annotations.orValue({}) &&
          object.metadata.?annotations[?"{{ $taken }}"] == oldObject.metadata.annotations[?"{{ $taken }}"] &&
          object.metadata.annotations[?"{{ $key }}"].orValue("") in ["", string(object.metadata.annotations["{{ $taken }}"])]
        : {{ $beside | default false }} || object.metadata.?annotations[?"{{ $key }}"].orValue("") == ""
      message: netclaim does not add or remove the networks of an existing pod; change the annotation {{ $key }} in its template, or create the pod again
{{- range $bindings }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ . }}
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: {{ . }}
  validationActions: [Deny]
{{- end }}
{{- end }}

{{- /* The variables of both policies. entries has [namespace, name] for each entry, and networks its network or "". */}}
{{- define "netclaim.readAnnotation" -}}
- name: fits
  expression: bytes(object.metadata.annotations["{{ .key }}"]).size() <= {{ .maxBytes }}
- name: text
  expression: 'variables.fits ? object.metadata.annotations["{{ .key }}"].trim() : ""'
- name: written
  expression: >-
    variables.text.matches(r'[\[{"]')
    ? variables.text.findAll(r'\{([^{}]|\{[^{}]*\})*\}').map(entry, ["namespace", "name"].map(key,
        entry.find(r'(?i)"' + key + r'"\s*:\s*"[^"]*').find(r'[^"]*$')))
    : variables.text.split(",").map(entry,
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
