# SPDX-License-Identifier: Apache-2.0
# The command "uninstall". statctl cannot do this, because this deletes the pod in which it runs. Each step may be repeated after an
# interruption.

# The component "limits" stays: the user has made those policies with "statctl check --policy".
OWN_OBJECTS="app.kubernetes.io/name in ($WITH_ACCOUNT,netclaim-metrics,netclaim-readers),app.kubernetes.io/component!=limits"

# check_unused DRIVER. Only netclaim can give a device back, and the kubelet cannot finish deleting a pod until it has.
# shellcheck disable=SC2016 # variables of the templates
check_unused() {
	users=$(kube get resourceclaims.resource.k8s.io --all-namespaces -o 'go-template={{range $claim := .items}}
		{{- range .status.allocation.devices.results}}{{if eq .driver "'"$1"'"}}{{range $claim.status.reservedFor}}
		{{- $claim.metadata.namespace}}/{{.name}}{{"\n"}}{{end}}{{end}}{{end}}{{end}}')
	[ -z "$users" ] || fail "pods still have devices of netclaim, such as $(printf '%s\n' "$users" | sed 1q). Delete the workloads that 'kubectl netclaim pods -A' and 'kubectl netclaim monitors' list, and try again. With --force, such pods stay Terminating when you delete them."
	users=$(kube get resourceslices.resource.k8s.io "--field-selector=spec.driver=$1" -o 'go-template={{range $slice := .items}}
		{{- range .spec.devices}}{{with .attributes.deviceManager}}{{if eq .string "rxQueue"}}
		{{- $slice.spec.nodeName}}{{"\n"}}{{end}}{{end}}{{end}}{{end}}')
	[ -z "$users" ] || fail "node $(printf '%s\n' "$users" | sed 1q) still offers receive queues. Set deviceManagerConfigs.rxQueue.enabled to false, so that netclaim restores the adapters' RSS tables, and try again. With --force, restore each table yourself: ethtool -X INTERFACE default"
}

uninstall_release() {
	release=$(kube get daemonsets,clusterroles --namespace="$home" --selector="$DAEMONS" -o \
		'jsonpath={range .items[*]}{.metadata.annotations.meta\.helm\.sh/release-name}{" "}{.metadata.annotations.meta\.helm\.sh/release-namespace}{"\n"}{end}')
	release=$(printf '%s\n' "$release" | grep '. .' | sed 1q)
	[ -n "$release" ] || return 0
	set -- uninstall "${release%% *}" --namespace "${release##* }"
	# Helm has other names for kubectl's options, and without them it might reach another cluster.
	if [ -n "$for_kubectl${HELM_KUBECONTEXT:-}${HELM_KUBEAPISERVER:-}" ] || ! command -v helm >/dev/null; then
		fail "Helm has installed netclaim. Run 'helm $*' for this cluster, and then this command again with --netclaim-namespace=$home."
	fi
	helm list --filter "^$2\$" --namespace "$4" --output yaml | grep -q ' chart: netclaim-[0-9]' ||
		fail "netclaim is a part of the Helm release $2, or that release is being changed. Remove netclaim from it, and run this command again with --netclaim-namespace=$home."
	helm "$@"
}

# with_known KINDS KIND... Prints KINDS, and those of the others that the cluster has.
with_known() {
	kinds=$1
	shift
	for kind; do
		case $known in *"$kind"*) kinds=$kinds,$kind ;; esac
	done
	echo "$kinds"
}

# delete_in_namespace NAMESPACE
delete_in_namespace() {
	set -- --namespace="$1"
	kube_delete daemonsets,deployments,replicasets "$1" --selector="$OWN_OBJECTS"
	echo "... waiting until netclaim's pods have ended" >&2
	kube_delete pods "$1" --selector="$OWN_OBJECTS"
	kube_delete pods "$1" --selector='netclaim-run,app.kubernetes.io/name in (netclaim-test,netclaim-plan)'
	kube_delete pods,rolebindings,roles "$1" --selector=app.kubernetes.io/name=netclaim-test --field-selector=metadata.name=netclaim-test
	kube_delete "$(with_known rolebindings,roles,serviceaccounts,secrets,configmaps,poddisruptionbudgets,resourcequotas \
		podmonitors.monitoring.coreos.com prometheusrules.monitoring.coreos.com)" "$1" --selector="$OWN_OBJECTS"
	for name in operator names network-status; do kube_delete leases "$1" --field-selector="metadata.name=netclaim-$name"; done
}

# Without the operator, nothing else would remove its finalizer, and a Network could not be deleted.
release_networks() {
	case $known in *networks.netclaim.io*) ;; *) return 0 ;; esac
	# shellcheck disable=SC2016 # variables of the template
	held=$(kube get networks.netclaim.io -o 'go-template={{range $network := .items}}{{range $i, $name := .metadata.finalizers}}
		{{- if eq $name "netclaim.io/pods"}}{{$network.metadata.name}}:{{$i}} {{end}}{{end}}{{end}}')
	for each in $held; do
		kube patch networks.netclaim.io "${each%:*}" --type=json --patch="[{\"op\": \"remove\", \"path\": \"/metadata/finalizers/${each#*:}\"}]"
	done
}

# Without the ClusterRoleBindings, as after "helm uninstall", netclaim's objects cannot be told from those of a tenant.
report_other_namespaces() {
	others=$(kube get daemonsets,deployments,configmaps --all-namespaces --selector="$OWN_OBJECTS" -o \
		'jsonpath={range .items[*]}{.metadata.namespace}{"\n"}{end}' | comma_separated)
	[ -z "$others" ] ||
		echo "warning: objects with netclaim's labels stay in these namespaces: $others. If you had installed netclaim there, run this command again and $ASK_FOR_HOME" >&2
}

# With a mistyped namespace the daemons would lose their permissions, and go on running.
check_given_home() {
	bindings=$(list_bindings)
	bound=$(namespaces_of netclaim)
	[ -z "$bound" ] || printf '%s\n' "$bound" | grep -qx "$home" ||
		fail "netclaim is installed in the namespace $(printf '%s\n' "$bound" | comma_separated), not in $home"
}

# uninstall WITH-CRDS FORCE
uninstall() {
	find_installation
	[ -z "$given_home" ] || check_given_home
	known=$(kube api-resources -o name 2>/dev/null) || true # an aggregated API that is down makes it fail
	drivers=$driver
	case $known in *ciliumnetworkdrivernodeconfigs*)
		drivers="$driver $(kube get ciliumnetworkdrivernodeconfigs.cilium.io -o 'jsonpath={.items[*].spec.driverName}')"
		;;
	esac
	drivers=$(printf '%s\n' "$drivers" | tr ' ' '\n' | grep '^[a-z0-9][a-z0-9.-]*$' | sort -u)
	for name in $drivers; do [ -n "$2" ] || check_unused "$name"; done
	cilium=$(kube get daemonsets --all-namespaces --selector=k8s-app=cilium -o name)
	[ -z "$1" ] || [ -z "$cilium" ] || fail "this cluster runs Cilium, which uses the same CRDs: leave out --crds"
	uninstall_release
	for each_home in $homes; do delete_in_namespace "$each_home"; done
	for name in events endpoints; do
		kube_delete rolebindings,roles --namespace=default --selector="$OWN_OBJECTS" --field-selector="metadata.name=netclaim-operator-$name"
	done
	kube_delete "$(with_known clusterrolebindings,clusterroles,deviceclasses.resource.k8s.io,validatingadmissionpolicybindings,validatingadmissionpolicies \
		mutatingadmissionpolicybindings mutatingadmissionpolicies securitycontextconstraints.security.openshift.io)" --selector="$OWN_OBJECTS"
	release_networks
	kube_delete endpointslices --all-namespaces --selector=endpointslice.kubernetes.io/managed-by=netclaim-names
	# Cilium's driver has the same name, so the slices may be Cilium's. If not, the kubelets delete them soon.
	[ -z "$cilium" ] || drivers=''
	for name in $drivers; do kube_delete resourceslices.resource.k8s.io --field-selector="spec.driver=$name"; done
	[ -z "$is_home_assumed" ] || report_other_namespaces
	if [ -n "$1" ]; then
		kube_delete customresourcedefinitions ciliumnetworkdriverclusterconfigs.cilium.io ciliumnetworkdrivernodeconfigs.cilium.io networks.netclaim.io
		echo "netclaim is removed."
	else
		echo "netclaim is removed. Its CRDs stay, with the remaining Networks, NodeConfigs and ClusterConfigs; --crds deletes them."
	fi
}
