{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Serves the annotation of Multus. One policy turns its entries into limits for the DeviceClasses below, and the other refuses
what the first cannot serve. CEL has no JSON parser, so they find the names with regular expressions. statd parses the text
again, and refuses the pod if it reads other networks (statd/plan/claim_annotation.h), or if the pod has got past the
policies (statd/goals/unserved.h).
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
  labels:
    {{- include "netclaim.classLabels" (list $ (toString $name)) | nindent 4 }}
    netclaim-beside-multus: {{ $beside | default false | quote }} # for "kubectl netclaim pods"
spec:
  extendedResourceName: {{ $driver }}/{{ $name }}.multus
  selectors:
    - cel:
        expression: {{ include "netclaim.selector" (list $ (toString $name)) }}
  config:
    - opaque:
        driver: {{ $driver }}
        parameters:
          pool: {{ quote $name }}
          multusDefinitions: {{ toJson $definitions }}
{{- end }}
{{- $isLimit := printf `name.startsWith("%s/") && name.endsWith(".multus")` $driver }}
{{- $hasLimit := printf `c.?resources.?limits.orValue({}).exists(name, %s)` $isLimit }}
{{- $reading := include "netclaim.readAnnotation" (dict "key" $key "taken" $taken "networkOf" $networkOf "maxBytes" $maxBytes "maxEntries" $maxEntries) }}
{{- $hasSandbox := `!object.spec.?hostNetwork.orValue(false) && !("kubernetes.io/config.mirror" in object.metadata.annotations)` }}
{{- $isAnnotated := printf `object.metadata.?annotations[?"%s"].orValue("").trim() != "" && %s` $key $hasSandbox }}
{{- $schedulers := ternary .Values.multusAnnotation.schedulers nil (not (empty $beside)) }}
{{- $names := dict "key" $key "taken" $taken "beside" $beside "isLimit" $isLimit }}
{{- $resourceOf := dict }}
{{- range .Values.networks }}{{ if .replacesResource }}{{ $_ := set $resourceOf .name .replacesResource }}{{ end }}{{ end }}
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
  {{- /*
  A webhook may add the annotation, and webhooks run after all policies. The server then runs a policy again, but only if
  its matchConditions held the first time. So this policy has none, and its result must be right for a pod that it has changed already. It has one mutation, because each
  further one would compute the variables again, from a pod that is half changed.
  */}}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
    {{- $reading | nindent 4 }}
    - name: hasOurNetworks
      expression: >-
        variables.given != "" && {{ $hasSandbox }} &&
        variables.networks.size() > 0 && variables.networks.size() <= {{ $maxEntries }} && !("" in variables.networks)
    - name: isOurs
      expression: variables.hasOurNetworks{{ with $schedulers }} && object.spec.schedulerName in {{ toJson . }}{{ end }}
    - name: limits
      expression: variables.networks.map(network, "{{ $driver }}/" + network + ".multus")
    {{- /* A request for more devices than the pod has entries stays, so that the pod does not start without them. */}}
    - name: replaced
      {{- if $resourceOf }}
      expression: >-
        [variables.networks.map(network, {{ toJson $resourceOf }}[?network].orValue(""))].map(all, all.filter(name, name != "" &&
          object.spec.containers.map(c, int(quantity(string(c.?resources.?limits[?name].orValue("0"))).asApproximateFloat())).sum()
            <= all.filter(other, other == name).size()))[0]
      {{- else }}
      expression: '[""]'
      {{- end }}
    {{- /* The container with the limits gets the device files. A sidecar may have been put first since the last run. */}}
    - name: place
      expression: >-
        (object.spec.containers.transformList(i, c, {{ $hasLimit }}, i) +
          object.spec.containers.transformList(i, c, c.?resources.?limits.orValue({}).exists(name, name in variables.replaced), i) + [0])[0]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.isOurs ?
          {{- range list "addLimits" "removeLimits" "moveAnnotation" "replaceNodeName" }}
            ({{ include (print "netclaim." .) $names | indent 12 | trim }}) +
          {{- end }}
            {{ include "netclaim.requirePlugin" $driver | indent 12 | trim }} :
          {{- if $schedulers }}
          {{- /* A webhook has named another scheduler since the last run, so Multus gets the pod back. */}}
          variables.hasOurNetworks && !("{{ $key }}" in object.metadata.annotations) ?
            {{ include "netclaim.removeLimits" $names | indent 12 | trim }} + [
            JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey("{{ $key }}"), value: string(variables.given)},
            JSONPatch{op: "remove", path: "/metadata/annotations/{{ $taken }}"}] :
          {{- end }}
          []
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
    - expression: >-
        "" in variables.networks || variables.networks.all(network,
          object.spec.containers.exists(c, "{{ $driver }}/" + network + ".multus" in c.?resources.?limits.orValue({})))
      message: >-
        a webhook has changed the annotation {{ $key }} or the limits after netclaim's last turn, so the pod would lack a network:
        set reinvocationPolicy to Never in that webhook, or write the annotation into the pod's template
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-default-network
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  validations:
    - expression: object.metadata.?annotations[?"v1.multus-cni.io/default-network"].orValue("") == ""
      message: >-
        only Multus serves the annotation v1.multus-cni.io/default-network; without it, eth0 of this pod is in the cluster's network:
        remove the annotation, and name the network in {{ $key }} to get it as a second interface
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-default-network
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-default-network
  validationActions: [{{ ternary "Deny" "Warn" (not (empty .Values.multusAnnotation.refuseDefaultNetwork)) }}]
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
