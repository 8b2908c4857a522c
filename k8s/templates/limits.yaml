{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Lists the containers that ask for a network under resources.limits in an annotation of their pod. nrihookd refuses such a
container if it has no claim: after a Binding by hand or by another scheduler, or under an older kubelet. This kind of policy
exists from Kubernetes 1.36, as extended resources of DRA do by default.
*/}}
{{- include "netclaim.defaults" . }}
{{- if and .Values.networks (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy") }}
{{- $annotation := printf "%s/containers-with-limits" .Values.driverName }}
{{- $asking := printf `(object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).filter(c, c.?resources.?limits.orValue({}).exists(name, name.startsWith("%s/") && string(c.resources.limits[name]) != "0"))` .Values.driverName }}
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
        {{ $asking }}.size() > 0 || "{{ $annotation }}" in object.metadata.?annotations.orValue({})
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]) +
          [JSONPatch{op: "add", path: "/metadata/annotations/{{ replace "/" "~1" $annotation }}",
          value: {{ $asking }}.map(c, string(c.name)).join(",")}]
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
