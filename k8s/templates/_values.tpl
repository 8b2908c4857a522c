{{- /* SPDX-License-Identifier: Apache-2.0 */}}
{{- /*
Gives absent values their defaults, and prints nothing. Helm removes the default of a key that is left empty, and with
--reuse-values it knows only the keys of the older chart. A template cannot read values.yaml, so the defaults are repeated here.
Two empty keys have a meaning instead: a manager without a value is off, and image.architectures then selects all nodes.
*/}}
{{- define "netclaim.defaults" }}
{{- $defaults := dict "driverName" "networkdriver.cilium.io" "kubeletDir" "/var/lib/kubelet" "onePodPolicy" true "parametersPolicy" false
  "image" (dict "architectures" (list "amd64" "arm64")) "managers" (dict "dummy" true "sriov" true "rxqueue" true "macvlan" true) }}
{{- $_ := set $defaults "probesFromPods" (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $_ := set $defaults "listAllPods" (semverCompare "<1.36.0-0" .Capabilities.KubeVersion.Version) }}
{{- range (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "netclaim").rules }}
{{- if and (has "pods" .resources) (has "list" .verbs) }}{{ $_ := set $defaults "listAllPods" true }}{{ end }}
{{- end }}
{{- $_ := set $defaults "networkReaders" (ternary (list) (list "system:authenticated") (contains "-gke." .Capabilities.KubeVersion.Version)) }}
{{- range list "nodeConfig" "namespace" "ipamCni" "ipamDhcp" "operator" "names" "multusAnnotation" "monitoring" "resources" "extraArgs" }}
{{- $_ := set $defaults . dict }}
{{- end }}
{{- range $name, $default := $defaults }}
{{- if kindIs "invalid" (index $.Values $name) }}
{{- $_ := set $.Values $name $default }}
{{- end }}
{{- end }}
{{- if not .Values.image.repository }}{{ include "netclaim.keepImage" . }}{{ end }}
{{- $_ := merge .Values.image (dict "repository" "localhost/netclaim" "pullPolicy" "IfNotPresent") }}
{{- range list .Values.ipamCni .Values.ipamDhcp .Values.operator .Values.names .Values.multusAnnotation }}
{{- $_ := set . "enabled" (.enabled | default false) }}
{{- end }}
{{- range list "podMonitor" "alerts" "dashboard" }}
{{- $_ := set $.Values.monitoring . (get $.Values.monitoring . | default dict) }}
{{- end }}
{{- if kindIs "invalid" .Values.multusAnnotation.networkStatus }}
{{- $_ := set .Values.multusAnnotation "networkStatus" true }}
{{- end }}
{{- if not .Values.live }}{{ include "netclaim.readCluster" . }}{{ end }}
{{- end }}

{{- /* Takes the image from the annotation that netclaim.daemonset has written, and prints nothing. A tag fits only its version of the chart. */}}
{{- define "netclaim.keepImage" }}
{{- $installed := lookup "apps/v1" "DaemonSet" (.Values.namespace.name | default .Release.Namespace) "netclaim" }}
{{- with dig "metadata" "annotations" "netclaim-image" "{}" $installed | fromJson }}
{{- $_ := set $.Values.image "repository" .repository }}
{{- $_ := set $.Values "imagePullSecrets" ($.Values.imagePullSecrets | default .pullSecrets) }}
{{- if and (not $.Values.image.tag) (eq .version (include "netclaim.version" $)) }}
{{- $_ := set (set $.Values.image "tag" .tag) "architectures" .architectures }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
Sets .Values.live from the cluster, and prints nothing. Its member networks has the entries that are served beside those of the values: of
Networks, and of networks that the values leave out while pods still have them. Their daemons must stay.
*/}}
{{- define "netclaim.readCluster" }}
{{- $live := dict "networks" list "config" dict "hasLeftOut" false }}
{{- $_ := set $live "definition" (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "ciliumnetworkdriverclusterconfigs.cilium.io") }}
{{- /* The lookup of a kind fails for a moment after its CRD was created, as in a first installation. */}}
{{- if and .Release.IsUpgrade $live.definition }}
{{- $_ := set $live "config" (lookup "cilium.io/v2alpha1" "CiliumNetworkDriverClusterConfig" "" "netclaim") }}
{{- end }}
{{- $names := list }}
{{- range .Values.networks }}{{ $names = append $names .name }}{{ end }}
{{- $entries := concat (dig "spec" "spec" "networks" list $live.config) (dig "status" "lastGood" "specJSON" "{}" $live.config | fromJson | dig "networks" list) }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live.config) .Release.Name }}
{{- range $status := dig "status" "networks" list $live.config }}
{{- range $entries }}
{{- if and (eq .name $status.name) (not (has .name $names)) (dig "pods" 1 $status) }}
{{- $_ := merge (set $live "networks" (append $live.networks .)) (dict "hasLeftOut" true) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .Release.IsUpgrade (.Capabilities.APIVersions.Has "netclaim.io/v1alpha1/Network") }}
{{- range (lookup "netclaim.io/v1alpha1" "Network" "" "").items }}
{{- if has "netclaim.io/pods" (.metadata.finalizers | default list) }}
{{- $_ := set $live "networks" (concat $live.networks (list .spec) (.spec.nodeGroups | default list)) }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set .Values "live" $live }}
{{- end }}

{{- /* Prints "true" if the values make a ClusterConfig, which then needs the operator. */}}
{{- define "netclaim.configuresNodes" }}
{{- if or .Values.networks .Values.nodeConfig.pools .Values.live.hasLeftOut (and .Values.operator.enabled .Values.nodeConfig) }}true{{ end }}
{{- end }}

{{- /* Prints "true" if the operator runs. */}}
{{- define "netclaim.hasOperator" }}
{{- if or .Values.operator.enabled .Values.live.networks (include "netclaim.configuresNodes" .) }}true{{ end }}
{{- end }}

{{- /* Removes the keys without a value from a tree, which server-side apply would refuse. Prints nothing. */}}
{{- define "netclaim.dropEmptyKeys" }}
{{- if kindIs "slice" . }}
{{- range . }}{{ include "netclaim.dropEmptyKeys" . }}{{ end }}
{{- else if kindIs "map" . }}
{{- range $name, $value := omit . "ipam" "parameters" }}
{{- include "netclaim.dropEmptyKeys" $value }}
{{- end }}
{{- range $name, $value := . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $name }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Fails if a subnet of a network has host bits or too long a prefix. The schema cannot compute that. */}}
{{- define "netclaim.checkSubnets" }}
{{- range regexFindAll "\"([0-9]+([.][0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:]+)/[0-9]+\"" (omit . "ipam" "parameters" "address" "nodeSelector" | toJson) -1 }}
{{- $parts := trimAll "\"" . | splitList "/" }}
{{- $length := last $parts | atoi }}
{{- $bits := "" }}
{{- if contains ":" . }}
{{- $omitted := regexFindAll "[^:]+" (first $parts) 8 | len | sub 8 | int }}
{{- range first $parts | replace "::" (print ":" (repeat $omitted "0:")) | splitList ":" | compact }}
{{- $bits = printf "%s%016b" $bits (print "0x" . | int) }}
{{- end }}
{{- else }}
{{- range first $parts | splitList "." }}{{ $bits = printf "%s%08b" $bits (atoi .) }}{{ end }}
{{- end }}
{{- if or (ne (len $bits) (ternary 128 32 (contains ":" .))) (gt $length (len $bits)) }}
{{- fail (printf "network %s: %s is not a valid subnet" $.name .) }}
{{- else if contains "1" (substr $length -1 $bits) }}
{{- fail (printf "network %s: %s is the address of a host; write the subnet's own address, as in 192.168.1.0/24" $.name .) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Fails if two entries of networks have the same name and the same nodes, or if a label in a nodeSelector has no text as its value. */}}
{{- define "netclaim.checkSelectors" }}
{{- $seen := dict }}
{{- range $network := . }}
{{- $key := list .name (.nodeSelector | default dict) | toJson }}
{{- if hasKey $seen $key }}
{{- fail (printf "network %s: two entries have this name: rename one, or give each its own nodeSelector" .name) }}
{{- end }}
{{- $_ := set $seen $key true }}
{{- $selector := .nodeSelector | default dict }}
{{- range list (omit $selector "matchLabels" "matchExpressions") $selector.matchLabels }}
{{- range $label, $value := . }}
{{- if not (kindIs "string" $value) }}
{{- fail (printf "network %s: nodeSelector: %s: write the label's value in quotes, like \"true\" or \"\"" $network.name $label) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
Prints the selector of a network's class for Multus's annotation, from the root context and the network's name. A network with a vfPool also
selects its own name, under which a node publishes the VFs until it has applied the vfPool.
*/}}
{{- define "netclaim.selector" }}
{{- $driver := (first .).Values.driverName }}
{{- $pools := rest . }}
{{- range (first .).Values.networks }}
{{- if and (eq (toString .name) (first $pools)) .vfPool }}{{ $pools = append $pools (toString .vfPool) | uniq }}{{ end }}
{{- end -}}
device.driver == "{{ $driver }}" && device.attributes["{{ $driver }}"].pool {{ if rest $pools }}in {{ toJson $pools }}{{ else }}== "{{ first $pools }}"{{ end }}
{{- end }}

{{- /* The labels of a network's class, by which "kubectl netclaim pods" knows it. The argument is as for netclaim.selector. */}}
{{- define "netclaim.classLabels" }}
{{- $labels := dict "netclaim-network" (last .) }}
{{- range (first .).Values.networks }}
{{- if and (eq (toString .name) (last $)) .vfPool }}{{ $_ := set $labels (print "netclaim-vf-pool/" .vfPool) "true" }}{{ end }}
{{- end }}
{{- toYaml $labels }}
{{- end }}

{{- /* Prints the address of statd's metrics: that of extraArgs, or else the one that monitoring/podmonitor.yaml expects. */}}
{{- define "netclaim.metricsAddress" }}
{{- $address := "127.0.0.1:9109" }}
{{- range .Values.extraArgs.statd }}
{{- if regexMatch "^--metrics-a[a-z]*=" . }}{{ $address = splitList "=" . | last }}{{ end }}
{{- end }}
{{- $address }}
{{- end }}

{{- /* The default tag of the image. Flux appends "+" and a digest or a commit to the chart's version, and a tag cannot have a "+". */}}
{{- define "netclaim.version" -}}
{{- .Chart.Version | splitList "+" | first }}
{{- end }}
