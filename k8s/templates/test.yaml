{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
`helm test`: succeeds if all nodes have applied their configurations, and netclaim on the pod's own node can serve claims or has
no configuration. Both checks share one container, because Helm cannot show the logs of a check that has not run.
*/}}
{{- include "netclaim.defaults" . }}
apiVersion: v1
kind: Pod
metadata:
  name: netclaim-test
  namespace: {{ .Values.namespace.name | default .Release.Namespace }}
  labels:
    app.kubernetes.io/name: netclaim-test
  annotations:
    helm.sh/hook: test
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  serviceAccountName: netclaim{{ if include "netclaim.configuresNodes" . }}-operator{{ end }}
  automountServiceAccountToken: true
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  hostNetwork: true # as netclaim, it does not wait for the cluster's network plugin
  {{- with .Values.nodeSelector }}
  nodeSelector: {{ toJson . }} # avoids nodes from which an upgrade is removing netclaim
  {{- end }}
  tolerations:
    - operator: Exists
      effect: NoSchedule
    # The API server lets a pod tolerate unreachable nodes, unless the pod has its own toleration with this key and effect.
    # This one matches no taint, so the pod is not scheduled on a dead node.
    - key: node.kubernetes.io/unreachable
      value: never
      effect: NoExecute
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: netclaim
  containers:
    - name: statctl
      image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default (include "netclaim.version" .)) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        - operatord
        - --user=netclaim-operator
        - --log-level=warn
        - --wait-applied=90 # longer than the operator waits for a node that never reports
        {{- if include "netclaim.configuresNodes" . }}
        - --cluster-config=netclaim
        {{- end }}
        - --lease-namespace={{ .Values.namespace.name | default .Release.Namespace }} # where the DaemonSet is
        - --then-status
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        seccompProfile:
          type: RuntimeDefault
        seLinuxOptions:
          type: spc_t
        capabilities:
          drop:
            - ALL
          add: [SETGID, SETPCAP, SETUID] # operatord changes its user before it reads from the API server
      volumeMounts:
        - name: query
          mountPath: /run/netclaim # the directory, because each new statd makes a new socket
          readOnly: true
  volumes:
    - name: query
      hostPath:
        path: /run/netclaim
        type: Directory
