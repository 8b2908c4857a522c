{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Lists the containers that ask for a network under resources.limits in an annotation of their pod. nrihookd refuses such a
container if it has no claim: after a Binding by hand or by another scheduler, or under an older kubelet. This kind of policy
exists from Kubernetes 1.36, as extended resources of DRA do by default. The limits of Multus's annotation are left out,
because they are added before or after this policy by chance, and the node checks that annotation itself.
*/}}
{{- include "netclaim.defaults" . }}
{{- if and (or .Values.networks .Values.live.networks .Values.operator.enabled) (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") }}
{{- $annotation := printf "%s/containers-with-limits" .Values.driverName }}
{{- $asking := printf `(object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).filter(c, c.?resources.?limits.orValue({}).exists(name, name.startsWith("%s/") && !name.endsWith(".multus") && string(c.resources.limits[name]) != "0"))` .Values.driverName }}
{{- $names := list }}
{{- range .Values.networks }}{{ $names = append $names .name }}{{ end }}
{{- $hasTemplate := printf `object.spec.?resourceClaims.orValue([]).exists(claim, claim.?resourceClaimTemplateName.orValue("") in %s) && request.namespace in %s` (toJson $names) (toJson .Values.templateNamespaces) }}
{{- $isListed := printf `"%s" in object.metadata.?annotations.orValue({})` $annotation }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: netclaim-limits
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Ignore # an error here must not stop the cluster's other pods
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    # A copy of a pod may have the annotation, and no limit any more.
    - name: has-limit-or-annotation
      expression: >-
        {{ $asking }}.size() > 0 || {{ $isListed }}{{ if .Values.templateNamespaces }} || ({{ $hasTemplate }}){{ end }}
  variables:
    - name: containers
      expression: >-
        {{ $asking }}.map(c, string(c.name))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]) +
          (variables.containers.size() == 0 && !({{ $isListed }}) ? [] :
            [JSONPatch{op: "add", path: "/metadata/annotations/{{ replace "/" "~1" $annotation }}", value: variables.containers.join(",")}]) +
          (variables.containers.size() == 0{{ if .Values.templateNamespaces }} && !({{ $hasTemplate }}){{ end }} ? [] :
            {{ include "netclaim.requirePlugin" .Values.driverName | indent 12 | trim }})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: netclaim-limits
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-limits
{{- end }}
