# SPDX-License-Identifier: Apache-2.0
# The command "pods". "summary", "explain" and "diagnose" use the same code to judge a pod.

MANY_SLICES=100
no_node='' # set if the user may not ask the pod's node

list_claims() {
	records '@pods/claims.tmpl' resourceclaims.resource.k8s.io "$@"
}

# kubectl needs many seconds for the devices of a large cluster. They mainly explain a problem in more detail, so a summary of such a
# cluster only asks which nodes have a slice.
list_devices() {
	set -- resourceslices.resource.k8s.io "--field-selector=spec.driver=$driver"
	if [ "$output" = summary ]; then
		slices=$(kube get "$@" --chunk-size=0 --no-headers -o wide) || return
		if [ "$(printf '%s\n' "$slices" | wc -l)" -gt $MANY_SLICES ]; then
			printf '%s\n' "$slices" | awk '{ print "slice\t" $2 }'
			return
		fi
	fi
	records '@pods/devices.tmpl' "$@"
}

# list_detail KIND COMMAND... For a list without which most pods can still be judged. A user of one namespace may not read it.
list_detail() {
	kind=$1
	shift
	if_permitted "$@" 2>/dev/null || case $? in
	"$FORBIDDEN") printf 'unread\t%s\tforbidden\n' "$kind" ;;
	*) printf 'unread\t%s\n' "$kind" ;;
	esac
}

# Without the permission to list all classes, it prints those that the user may read, and still fails.
list_classes() {
	set -- '@pods/classes.tmpl' deviceclasses.resource.k8s.io
	records "$@" && return
	names=$(readable_classes)
	# shellcheck disable=SC2086 # a list of names
	[ -z "$names" ] || records "$@" $names --ignore-not-found
	return 1
}

# list_own KINDS COMMAND... For a list without which no pod can be judged.
list_own() {
	kind=$1
	shift
	if_permitted "$@" || case $? in
	"$FORBIDDEN") fail_outside_namespace "$kind" "$scope" ;;
	*) return 1 ;;
	esac
}

list_records() {
	list_detail DeviceClasses list_classes
	list_detail ResourceSlices list_devices
	list_detail Nodes records '@pods/nodes.tmpl' nodes
	for selector in "reportingComponent=$driver" reason=FailedPrepareDynamicResources; do
		list_detail Events records '@pods/events.tmpl' events ${scope:+"$scope"} "--field-selector=$selector"
	done

	# The claims of other namespaces show which interfaces are taken, and which MAC addresses.
	claims=$({ list_claims --all-namespaces 2>/dev/null && echo 'all claims'; } || list_own ResourceClaims list_claims ${scope:+"$scope"}) || return
	pods=$(list_own pods records '@pods/pods.tmpl' \
		pods ${scope:+"$scope"} ${node:+"--field-selector=spec.nodeName=$node"} ${only_pod:+"--field-selector=metadata.name=$only_pod"}) || return
	# The operator's verdict is needed only for a pod that finds no device, or whose network fails. A cluster may have no operator.
	if printf '%s\n' "$claims" "$pods" | grep -e '"NetworkHealthy"' -e 'cannot allocate all claims' >/dev/null; then
		list_configs 2>/dev/null || true
	fi
	printf '%s\n' "$claims" "$pods"
}

# Reads the records. rows.awk has the values of $output.
print_pods() {
	DRIVER=$driver SCOPE=$scope OUTPUT=$output ONLY_POD=$only_pod ONLY_ADDRESS=$only_address NO_NODE=$no_node NOW=$(date +%s) \
		awk "$AWK_TABLE"'@pods/classes.awk pods/cluster.awk pods/health.awk pods/spelling.awk pods/waiting.awk pods/multus.awk pods/device.awk pods/pod.awk pods/details.awk pods/rows.awk'
}

show_pods() {
	found=$(list_records) || exit
	printf '%s\n' "$found" | print_pods
}
