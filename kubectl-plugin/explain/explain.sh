# SPDX-License-Identifier: Apache-2.0
# The commands "explain" and "diagnose".

# usual_form ADDRESS
usual_form() {
	ADDRESS=$1 awk '@explain/usual_form.awk'
}

# look_up POD NODE. Lists what the cluster knows of the pod into $found, and sets $kinds. Without the permission for these lists,
# the pod's node can still answer.
look_up() {
	set -- "$1" "$2" "${namespace:+--namespace=$namespace}"
	if [ -n "$2" ] && [ -z "$no_node" ] && [ "$command:$output" != explain:json ]; then
		found=$(only_pod=$1 node='' scope=$3 list_records 2>/dev/null) || found=''
	else
		found=$(only_pod=$1 node='' scope=$3 list_records)
	fi
	found_pod=$1
	kinds=$(show_found kinds)
}

# show_found [OUTPUT]
show_found() {
	printf '%s\n' "$found" | (only_pod=$found_pod scope='' output=${1:-} print_pods)
}

# Fails if this node is off, because "kubectl exec" would wait for minutes.
check_node() {
	[ -n "$1" ] || return 0
	case $(kube get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}' 2>/dev/null) in
	Unknown) fail "the pod's node $1 does not report to the cluster: check that the node runs, and that its own adapter is up. If it stays off, 'kubectl netclaim release $1' frees its pods and their addresses." ;;
	esac
}

# get_pod NAME OPTION...
get_pod() {
	if_permitted kube ${namespace:+"--namespace=$namespace"} get pod "$@" || case $? in
	"$FORBIDDEN") fail_outside_namespace pods "${namespace:+--namespace=$namespace}" ;;
	*) return 1 ;;
	esac
}

# look_up_without_node [NAMESPACE/]POD. For a user who may not ask the pod's node.
look_up_without_node() {
	no_node=yes
	case $1 in */*) namespace=${1%%/*} ;; esac
	phase=$(get_pod "${1#*/}" --ignore-not-found -o 'jsonpath={.status.phase}')
	case $phase in
	'') fail "there is no pod ${namespace:+$namespace/}${1#*/}. Only an administrator can ask the nodes for a claim, a device or an earlier pod." ;;
	Succeeded | Failed) fail "pod ${namespace:+$namespace/}${1#*/} has ended, so it has no network any more" ;;
	esac
	look_up "${1#*/}" ''
}

explain_without_node() {
	look_up_without_node "$1"
	if [ "$output" = json ]; then show_found json; else show_found details; fi
	exit
}

# Passes on what the node has reported by itself. Without a fault, the result is "not checked".
diagnose_without_node() {
	look_up_without_node "$1"
	[ "$output" = json ] || { show_found details && echo; }
	case $kinds in *[a-z]*) report_causes '' ;; esac
	if [ "$output" = json ]; then
		echo '{"problemsInCluster": [], "result": "not-checked"}'
	else
		echo "The node has reported no fault. The pod's routes, filters and connections were not checked, because that needs an administrator."
	fi
	exit
}

fail_without_address() {
	[ "$scope" = --all-namespaces ] || fail "no pod has the address $1 from netclaim in ${namespace:-the current namespace}"
	fail "no pod has the address $1 from netclaim"
}

# Answers what no node can: who has an address, and why a pod has not reached statd. Otherwise it finds the pod's node.
explain() {
	if printf '%s\n' "$1" | grep -Eqx '([0-9]+(\.[0-9]+){3}|[0-9a-fA-F]*(:[0-9a-fA-F]*){2,})(/[0-9]+)?'; then
		if [ -z "$scope" ] && ! is_denied list pods --all-namespaces; then scope=--all-namespaces; fi
		rows=$(only_address=$(usual_form "${1%/*}") show_pods)
		case $rows:$output:$1 in
		*/*:"$output":"$1") ;;
		::*:*) if may_ask_nodes; then return 0; else fail_without_address "$1"; fi ;; # a node may know an IPv6 address that is not in the status yet
		*) fail_without_address "$1" ;;
		esac
		printf '%s\n' "$rows"
		exit
	fi
	case $1 in
	*[!a-z0-9./-]*) return 0 ;;
	*/*) namespace=${1%%/*} ;;
	esac
	may_ask_nodes || explain_without_node "$1"
	place=$(kube ${namespace:+"--namespace=$namespace"} get pod "${1#*/}" --ignore-not-found -o 'go-template={{or .spec.nodeName ""}} .') ||
		[ -z "$namespace" ]
	if [ -n "$place" ] || [ "$output" = json ]; then
		look_up "${1#*/}" "${place% .}"
		case $output:$kinds in
		json:*) show_found json && exit ;;
		*final* | *shared-mac*) show_found ;;
		*) show_found health ;;
		esac
		check_node "${place% .}"
		case $kinds in *final*) exit 0 ;; esac
	fi
	if [ -n "$place" ]; then
		node=${place% .} for_statctl=$(quoted explain "${namespace:+$namespace/}${1#*/}" ${foreign:+"$foreign"})
	elif [ -n "$namespace" ]; then
		echo "There is no pod $namespace/${1#*/}. Asking the nodes for a claim or an earlier pod of that name." >&2
	elif [ -n "$names_pod" ]; then
		echo "There is no pod $1 in the current namespace; -n chooses another. Asking the nodes for a pod of that name." >&2
	fi
}

# Prints the causes that the cluster shows, after the answer of the pod's node, if any. Exits like statctl after a fault.
report_causes() {
	if [ "$output" = json ]; then
		rest=$(printf '%s\n' "${1#*\{}" | sed 's/^  "result": "[a-z-]*"/  "result": "bad"/')
		printf '{"problemsInCluster": %s,' "$(show_found json-causes)"
		if [ -n "$rest" ]; then printf '%s\n' "$rest"; else echo ' "result": "bad"}'; fi
	else
		[ -z "$1" ] || printf '%s\n' "$1" | sed '/^No fault was found/d'
		show_found causes
	fi
	exit 4
}

# Checks one pod. The other operands name the peer. Sets $place to the pod's full name and its node.
diagnose_pod() {
	case $1 in */*) namespace=${1%%/*} ;; esac
	place=$(kube ${namespace:+"--namespace=$namespace"} get pod "${1#*/}" -o 'jsonpath={.metadata.namespace}/{.metadata.name} {.spec.nodeName}')
	node=${place#* }
	look_up "${1#*/}" "$node"
	case $kinds in *final*) (check_node "$node") || true; report_causes '' ;; esac
	[ -n "$node" ] || fail "pod ${place% *} has ended without a node: create it again"
	check_node "$node"
	shift
	set -- diagnose "${place% *}" "$@" ${output:+-o "$output"}
	case $output:$kinds in
	json:*starting*) report_causes '' ;;
	*starting*) report_causes "$(run_statctl explain "${place% *}" 2>/dev/null)" ;;
	*shared-mac*) report_causes "$(run_statctl "$@")" ;;
	esac
	run_statctl "$@"
}

# other_end POD ADDRESS
other_end() {
	node='' output='' scope=--all-namespaces show_pods 2>/dev/null | POD=$1 ADDRESS=$2 awk '@explain/other_end.awk'
}

# Checks the pod. If it has no fault and the peer is another pod, checks that pod too, because its filter may drop the connection.
diagnose() {
	may_ask_nodes || diagnose_without_node "$1"
	diagnose_pod "$@"
	if [ $# -eq 1 ] || [ "$output" = json ]; then return 0; fi
	if [ "$2" = from ]; then direction=to; else direction=from; fi
	shift $(($# - 1))
	case $1 in
	'['*) address=${1%%]*} address=${address#?} port=${1#*]} ;;
	*:*:*) address=$1 port='' ;;
	*) address=${1%%:*} port=${1#"$address"} ;;
	esac
	other=$(other_end "${place% *}" "$(usual_form "$address")")
	case $other in
	'') return 0 ;;
	*:*) endpoint="[${other#* }]$port" ;;
	*) endpoint=${other#* }$port ;;
	esac
	printf '\n--- %s is the pod %s. The fault may be at its end, so that pod is checked too:\n' "$address" "${other% *}"
	diagnose_pod "${other% *}" $direction "$endpoint"
}
