# SPDX-License-Identifier: Apache-2.0
# The command "release".

# Prints a field of the operator's ConfigMap of addresses.
ledger() {
	kube get --namespace="$namespace" configmap netclaim-addresses -o "jsonpath={$1}"
}

# In a large cluster that ConfigMap has only the latest changes, and lists further ones with the rest.
holds_addresses() {
	parts=$(ledger '.data.parts\.json') || exit
	case $parts in
	*"\"$1\":{}"*) return 1 ;;
	*"\"$1\":{"*) return 0 ;;
	*'},"pages":{'*) ;;
	*) return 1 ;;
	esac
	pages=$(printf '%s\n' "${parts##*'"pages":'}" | tr , '\n' | sed -n 's/^[^"]*"\([0-9]*\)".*/netclaim-addresses-\1/p')
	# shellcheck disable=SC2086 # a list of names
	parts=$(kube get --namespace="$namespace" configmap $pages --ignore-not-found -o 'jsonpath={..parts\.json}') || exit
	case $parts in *"\"$1\":{"*) ;; *) return 1 ;; esac
}

# shellcheck disable=SC2317 # wait_for_operator calls it
is_release_pending() {
	pending=$(ledger .metadata.annotations.netclaim-release-node) || exit
	[ -n "$pending" ]
}

# Waits as long as a command succeeds.
wait_for_operator() {
	seconds=0
	while "$@"; do
		[ $((seconds += 1)) -le 60 ] || fail "the operator has not acted yet, but will when it runs: check the pods of netclaim-operator"
		[ $seconds -ne 3 ] || echo "waiting for the operator" >&2
		sleep 1
	done
}

# check_removed_from NODE. The addresses of a running node can be freed only after netclaim and all claims have left it.
# shellcheck disable=SC2016 # variables of the template
check_removed_from() {
	withdrawn_driver=$(kube get ciliumnetworkdrivernodeconfigs.cilium.io "$1" -o 'go-template={{if not (or .spec.pools .spec.addressPools
		.spec.networks (eq .metadata.generation .status.observedGeneration))}}{{or .spec.driverName "'"$driver"'"}}{{end}}')
	find_installation
	daemons=$(kube get pods --namespace="$home" --selector="$DAEMONS" "--field-selector=spec.nodeName=$1" -o name)
	[ -n "$withdrawn_driver$daemons" ] ||
		fail "node $1 is Ready, so its pods may still have their addresses. Run netclaim there again, so that it reports which are in use. Or switch the node off, and wait until it is NotReady."
	[ -n "$withdrawn_driver" ] ||
		fail "node $1 is Ready, so its pods may still have their addresses: switch it off, and wait until it is NotReady"
	[ -z "$daemons" ] || fail "a pod of netclaim is still on node $1: wait until it has ended, and try again"
	claims=$(kube get resourceclaims.resource.k8s.io --all-namespaces -o 'go-template={{range $claim := .items}}
		{{- range .status.allocation.devices.results}}{{if and (eq .driver "'"$withdrawn_driver"'") (eq .pool "'"$1"'")}}
		{{- $claim.metadata.namespace}}/{{$claim.metadata.name}}{{"\n"}}{{end}}{{end}}{{end}}')
	[ -z "$claims" ] || fail "the claim $(printf '%s\n' "$claims" | sed -n 1p) still has a device of node $1. Run netclaim there again, and delete the node's pods that have devices."
}

release_node() {
	if [ -z "$namespace" ]; then
		find_installation
		namespace=$(kube get configmaps --namespace="$operator_home" --field-selector=metadata.name=netclaim-addresses \
			-o 'jsonpath={.items[*].metadata.namespace}')
	fi
	ready=$(kube get node "$1" --ignore-not-found -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')
	if [ "${ready:-True}" != True ]; then
		kube taint --overwrite node "$1" node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
		[ -z "$namespace" ] || wait_for_operator holds_addresses "$1"
		echo "The addresses of $1 are free, if it had any. The status follows within five seconds."
		echo "When the node runs again: kubectl taint node $1 node.kubernetes.io/out-of-service-"
		return
	fi
	[ -n "$namespace" ] || fail "the operator has not assigned addresses to any node: there is no ConfigMap netclaim-addresses in the namespace $operator_home. If the operator runs in another one, name that with -n."
	holds_addresses "$1" || fail "no node named $1 holds addresses: they are already free, or the name is wrong"
	reported=$(kube get ciliumnetworkdrivernodeconfigs.cilium.io "$1" --ignore-not-found -o 'jsonpath={.status.observedGeneration}')
	[ -z "$reported" ] || [ -z "$(kube get node "$1" --ignore-not-found -o name)" ] || check_removed_from "$1"
	kube annotate --overwrite --namespace="$namespace" configmap netclaim-addresses "netclaim-release-node=$1" >/dev/null
	wait_for_operator is_release_pending
	echo "The addresses of $1 are free. The status follows within five seconds."
}
