{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
The manifests beside this directory with the values put in, so nothing is written twice. A value that occurs in several
places, such as the namespace, replaces its text in all of them. The DaemonSet and the Deployments are changed as objects.
*/}}
{{- include "netclaim.defaults" . }}
{{- $namespace := .Values.namespace.name | default .Release.Namespace }}
{{- $needs := dict "operator" (not (empty (include "netclaim.hasOperator" .))) "cni" .Values.ipamCni.enabled "dhcp" .Values.ipamDhcp.enabled }}
{{- $values := deepCopy .Values }}
{{- $served := concat (.Values.networks | default list) .Values.live.networks }}
{{- range $served }}
{{- $_ := set $needs "cni" (or $needs.cni (not (empty .ipam))) }}
{{- $_ := set $needs "dhcp" (or $needs.dhcp (not (empty .dhcp))) }}
{{- $_ := set $needs "multusPods" (or $needs.multusPods (not (empty .definitions))) }}
{{- $_ := set $values.managers (ternary "sriov" "macvlan" (has .type (list "sriov" "nic" "infiniband"))) true }}
{{- end }}
{{- range concat $served (.Values.nodeConfig.pools | default list) }}
{{- $interface := (.parameters | default dict).interface | default dict }}
{{- $_ := set $needs "dhcp" (or $needs.dhcp (not (empty $interface.dhcp)) (eq (toString $interface.addressing) "DHCP")) }}
{{- end }}
{{- range .Values.nodeConfig.addressPools }}
{{- $_ := set $needs "cni" (or $needs.cni (kindIs "map" .ipam)) }}
{{- $_ := set $needs "dhcp" (or $needs.dhcp (kindIs "map" .dhcp)) }}
{{- end }}
{{- if and .Values.multusAnnotation.enabled (not .Values.multusAnnotation.besideMultus) }}
{{- $_ := set $values.extraArgs "nrihookd" (append (.Values.extraArgs.nrihookd | default list) "--without-multus") }}
{{- end }}
{{- if has "--on-attach-failure=log" ($values.extraArgs.nrihookd | default list) }}
{{- $_ := set $values.extraArgs "draplugind" (prepend ($values.extraArgs.draplugind | default list) "--on-attach-failure=log") }}
{{- end }}
{{- if $needs.multusPods }}
{{- $_ := set $values.extraArgs "operatord" (append (.Values.extraArgs.operatord | default list) "--multus-pods") }}
{{- if and .Values.multusAnnotation.enabled (not .Values.multusAnnotation.besideMultus) }}
{{- $_ := set $values.extraArgs "operatord" (append $values.extraArgs.operatord "--without-multus") }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.podMonitor.enabled }}
{{- $option := print "--metrics-address=" (include "netclaim.metricsAddress" .) }}
{{- $options := .Values.extraArgs.statd | default list }}
{{- $_ := set $values.extraArgs "statd" (ternary $options (append $options $option) (has $option $options)) }}
{{- end }}
{{- if not (kindIs "invalid" .Values.watchInterval) }}
{{- $_ := set $values.extraArgs "statd" (prepend ($values.extraArgs.statd | default list) (print "--watch-interval=" (toJson .Values.watchInterval))) }}
{{- end }}
{{- $cni := .Files.Get "ipam-cni.yaml" }}
{{- range $default, $given := dict "/opt/cni/bin" .Values.ipamCni.binDir "/etc/cni/net.d" .Values.ipamCni.confDir }}
{{- $cni = replace (print " path: " $default) (print " path: " ($given | default $default | quote)) $cni }}
{{- end }}
{{- if .Values.namespace.create }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ required "namespace.create needs namespace.name: helm makes the release's own namespace with --create-namespace" .Values.namespace.name }}
  labels:
    pod-security.kubernetes.io/enforce: privileged # the daemons use the network and directories of the node
---
{{- end }}
{{- range $name := list "rbac" (ternary "all-pods" "" .Values.listAllPods) "admission" (ternary "" "priority-quota" (eq $namespace "kube-system")) (ternary "one-pod" "" .Values.onePodPolicy) (ternary "parameters" "" .Values.parametersPolicy) (ternary "operator/operator" "" $needs.operator) (ternary "operator/multus-pods" "" (not (empty $needs.multusPods))) (ternary "names/names" "" .Values.names.enabled) (ternary "network-status/network-status" "" (and .Values.multusAnnotation.enabled .Values.multusAnnotation.networkStatus)) "daemonset" | compact }}
{{- $text := $.Files.Get (printf "%s.yaml" $name) }}
{{- $image := printf "%s:%s" $.Values.image.repository ($.Values.image.tag | default (include "netclaim.version" $)) }}
{{- $text = $text | replace "kube-system" $namespace | replace "networkdriver.cilium.io" $.Values.driverName }}
---
{{- if has $name (list "operator/operator" "names/names" "network-status/network-status") }}
{{- range splitList "\n---\n" $text }}
{{- $object := fromYaml . }}
{{- if eq $object.kind "Deployment" }}
{{- range $container := $object.spec.template.spec.containers }}
{{- $_ := set $container "image" $image }}
{{- $_ := set $container "imagePullPolicy" $.Values.image.pullPolicy }}
{{- end }}
{{- include "netclaim.pod" (dict "pod" $object.spec.template.spec "values" $.Values) }}
{{- if eq $name "operator/operator" }}
{{- include "netclaim.container" (dict "container" (first $object.spec.template.spec.containers) "values" $values) }}
{{- else if and (eq $name "network-status/network-status") (not $.Values.multusAnnotation.besideMultus) }}
{{- $container := first $object.spec.template.spec.containers }}
{{- $_ := set $container "args" (append $container.args "--without-multus") }}
{{- end }}
{{ toYaml $object }}
{{- else }}
{{ . }}
{{- end }}
---
{{- end }}
{{- else if ne $name "daemonset" }}
{{ $text }}
{{- else }}
{{ include "netclaim.daemonset" (dict "text" (replace "/var/lib/kubelet" $.Values.kubeletDir $text) "values" $values "version" (include "netclaim.version" $) "more" (list (ternary $cni "" $needs.cni) (ternary ($.Files.Get "ipam-dhcp.yaml") "" $needs.dhcp) | compact)) }}
{{- end }}
{{- end }}
