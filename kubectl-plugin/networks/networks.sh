# SPDX-License-Identifier: Apache-2.0
# The command "networks".

CLUSTER_CONFIGS=ciliumnetworkdriverclusterconfigs.cilium.io

# Says nothing to a user who may not list Leases and Deployments.
warn_without_operator() {
	states=$(find_installation 2>/dev/null && kube get leases,deployments --namespace="$operator_home" --field-selector=metadata.name=netclaim-operator \
		-o 'go-template={{range .items}}{{if not (or .spec.holderIdentity .status.availableReplicas)}}down{{end}}{{end}}' 2>/dev/null) || true
	[ -z "$states" ] || echo "warning: netclaim-operator does not run, so nodes get no addresses and this status may be out of date" >&2
}

show_networks() {
	warn_without_operator
	if [ "$output" = json ]; then
		kube get $CLUSTER_CONFIGS -o 'jsonpath-as-json={.items[*].status.networks[*]}'
		return
	fi
	# The operator writes no status while the server hides fields, so only its Event can say that.
	hidden=$(records 'hidden {{- template "f" .involvedObject.uid}}{{template "f" .message}}{{template "f" .eventTime}}' \
		events --namespace=default --field-selector=reason=FieldsHidden 2>/dev/null) || true
	found=$(records '@networks/configs.tmpl' $CLUSTER_CONFIGS)
	printf '%s\n' "$hidden" "$found" | awk "$AWK_TABLE"'@networks/networks.awk'
}
