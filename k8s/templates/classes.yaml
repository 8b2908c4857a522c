{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
The chart of 0.7.0 has made the DeviceClasses of its networks, and Helm would delete them in the update. So they stay in the release as
they are, with the label by which the operator takes them over, until the operator deletes them.
*/}}
{{- include "netclaim.defaults" . }}
{{- $names := list }}
{{- range dig "spec" "spec" "networks" list .Values.live.config }}{{ $names = append $names .name }}{{ end }}
{{- if and .Values.live.config (include "netclaim.hasOperator" .) }}
{{- range (lookup "resource.k8s.io/v1" "DeviceClass" "" "").items }}
{{- $network := trimSuffix (print "." $.Values.driverName) .metadata.name }}
{{- $isOurs := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "netclaim-operator" }}
{{- if and (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) (or $isOurs (has $network $names)) }}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: {{ .metadata.name }}
  labels:
    app.kubernetes.io/name: netclaim-operator
spec: {{ toJson .spec }}
{{- end }}
{{- end }}
{{- end }}
