{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
`helm test` runs two pods. The first succeeds if netclaim on one of its nodes can serve claims, or has no configuration there.
The second asks the API server whether all nodes have applied their configurations.
*/}}
{{- include "netclaim.defaults" . }}
{{- range $asksServer := list false true }}
{{- with $ }}
---
apiVersion: v1
kind: Pod
metadata:
  name: netclaim-test{{ if $asksServer }}-config{{ end }}
  namespace: {{ .Values.namespace.name | default .Release.Namespace }}
  labels:
    app.kubernetes.io/name: netclaim-test
  annotations:
    helm.sh/hook: test
spec:
  restartPolicy: Never
  automountServiceAccountToken: {{ $asksServer }}
  {{- if $asksServer }}
  serviceAccountName: netclaim{{ if .Values.networks }}-operator{{ end }}
  {{- end }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  hostNetwork: true # as netclaim, it does not wait for the cluster's network plugin
  tolerations:
    - operator: Exists
      effect: NoSchedule # not those of a node that is unreachable
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: netclaim
  containers:
    - name: {{ ternary "operatord" "statctl" $asksServer }}
      image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.Version) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        {{- if $asksServer }}
        - operatord
        - --log-level=warn
        - --wait-applied=90 # longer than the operator waits for a node that never reports
        {{- if .Values.networks }}
        - --cluster-config=netclaim
        {{- end }}
        {{- else }}
        - statctl
        - status
        - --wait=60
        - --or-unconfigured
        {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        seccompProfile:
          type: RuntimeDefault
        capabilities:
          drop:
            - ALL
        {{- if $asksServer }}
        runAsNonRoot: true
        runAsUser: 807
        runAsGroup: 807
        {{- else }}
        seLinuxOptions:
          type: spc_t
      volumeMounts:
        - name: query
          mountPath: /run/netclaim/query.sock
          readOnly: true
  volumes:
    - name: query
      hostPath:
        path: /run/netclaim/query.sock
        type: Socket
        {{- end }}
{{- end }}
{{- end }}
