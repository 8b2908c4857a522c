# SPDX-License-Identifier: Apache-2.0
# The command "networks".

CLUSTER_CONFIGS=ciliumnetworkdriverclusterconfigs.cilium.io

# Says nothing to a user who may not list Leases and Deployments.
warn_without_operator() {
	states=$(find_installation 2>/dev/null && kube get leases,deployments --namespace="$operator_home" --field-selector=metadata.name=netclaim-operator \
		-o 'go-template={{range .items}}{{if not (or .spec.holderIdentity .status.availableReplicas)}}down{{end}}{{end}}' 2>/dev/null) || true
	[ -z "$states" ] || echo "warning: netclaim-operator does not run, so nodes get no addresses and this status may be out of date" >&2
}

# of_both_kinds COMMAND... The CRD of Network is optional, and so is the permission to read it.
of_both_kinds() {
	{ both=$("$@" $CLUSTER_CONFIGS,networks.netclaim.io 2>/dev/null) && printf '%s\n' "$both"; } || "$@" $CLUSTER_CONFIGS
}

list_configs() {
	of_both_kinds records '@networks/configs.tmpl'
}

# For a user who may not read the ClusterConfigs.
show_names() {
	list_classes 2>/dev/null | DRIVER=$driver OUTPUT=$output awk "$AWK_TABLE"'@pods/classes.awk networks/names.awk' ||
		fail "you may read no network of $driver: ask an administrator for the names, or to add your group to the chart's value networkReaders"
	echo "The nodes, addresses and health of the networks need an administrator." >&2
}

show_networks() {
	warn_without_operator
	set -- list_configs
	[ "$output" != json ] || set -- of_both_kinds kube get -o 'jsonpath-as-json={.items[*].status.networks[*]}{.items[?(@.status.name)].status}'
	found=$(if_permitted "$@") || case $? in
	"$FORBIDDEN") show_names && return ;;
	*) return 1 ;;
	esac
	if [ "$output" = json ]; then
		printf '%s\n' "$found" | awk '@networks/join_arrays.awk'
		return
	fi
	# The operator writes no status while the server hides fields, so only its Event can say that.
	hidden=$(records 'hidden {{- template "f" .involvedObject.uid}}{{template "f" .message}}{{template "f" .eventTime}}' \
		events --namespace=default --field-selector=reason=FieldsHidden 2>/dev/null) || true
	printf '%s\n' "$hidden" "$found" | awk "$AWK_TABLE"'@networks/networks.awk'
}
