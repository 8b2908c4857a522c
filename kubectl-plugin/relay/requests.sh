# SPDX-License-Identifier: Apache-2.0
# Serves the requests of statctl: see statctl/relay/relay.h. A request comes from a node, so it can choose only among the lists and
# the pods below.

# get_in NAMESPACE PATH. Reads a list in one namespace, although PATH is that of all namespaces.
get_in() {
	kube get --raw "${2%%/v1/*}/v1/namespaces/$1/${2#*/v1/}"
}

# serve_list PATH
serve_list() {
	case $command:${1%%&*} in
	"$command:/api/v1/pods?labelSelector=$DAEMONS" | "$command:/apis/apps/v1/daemonsets?labelSelector=$DAEMONS") get_in "$home" "$1" ;;
	"report:/api/v1/pods?labelSelector=$DAEMONS-operator" | "$command:/apis/apps/v1/deployments?fieldSelector=metadata.name=netclaim-operator")
		get_in "$operator_home" "$1"
		;;
	"$command":/version | "$command":/api/v1/nodes\?* | "$command":/api/v1/events\?* | \
		"plan:/api/v1/configmaps?fieldSelector=metadata.name=cilium-config" | \
		"$command":/apis/resource.k8s.io/v1/resourceclaims\?* | \
		"$command":/apis/netclaim.io/v1alpha1/networks\?* | \
		"$command":/apis/cilium.io/v2alpha1/ciliumnetworkdriverclusterconfigs\?* | \
		"$command":/apis/cilium.io/v2alpha1/ciliumnetworkdrivernodeconfigs\?*)
		kube get --raw "$1"
		;;
	"$command":/api/v1/pods\?fieldSelector=status.phase=*) kube get --raw "$1" ;;
	report:/apis/resource.k8s.io/v1/resourceslices\?*) kube get --raw "$1" ;;
	*) refuse_request ;;
	esac
}

refuse_request() {
	fail "statctl has asked for something that this plugin does not do: use the plugin of netclaim's version"
}

# serve_request VERB [ARGUMENT]...
serve_request() {
	case $1 in
	get) ;;
	ask) case ${2:-} in *[!0-9]*) fail "a request of statctl has an invalid number" ;; esac ;;
	*) case ${2:-}${3:-}${4:-} in *[!a-zA-Z0-9.-]*) fail "a request of statctl has an invalid name" ;; esac ;;
	esac
	case $command:$1:${2:-} in
	"$command":get:*) serve_list "${2:-}" ;;
	summary:judge-pods: | status:judge-pods: | report:judge-pods:) node='' scope=--all-namespaces output=summary show_pods ;;
	test:node:netclaim-* | report:node:netclaim-*)
		case $3 in status | pools | devices | allocations) ;; *) fail "statctl has asked for the command $3" ;; esac
		kube_in_time exec --request-timeout=20s --namespace="$home" "$2" -c statd -- statctl "$3" -o json || [ $? -gt 2 ] # such a status is a result
		;;
	report:log:netclaim-*)
		[ "$3" != operatord ] || home=$operator_home
		kube_in_time logs --request-timeout=20s --namespace="$home" "$2" --container="$3" --tail=2000
		;;
	test:test-pod:[1-9]*) create_test_pod "$run-$2" "$3" "$4" ;;
	plan:plan-pod:[1-9]*) create_plan_pod "$run-$2" "$3" ;;
	test:pods: | plan:pods:) kube get --raw "/api/v1/namespaces/$own_namespace/pods?labelSelector=netclaim-run=$run" ;;
	test:events: | plan:events:) kube get --raw "/api/v1/namespaces/$own_namespace/events?fieldSelector=type=Warning" ;;
	test:ask:[1-9]* | plan:ask:[1-9]*)
		printf '%s\n' "$3${4:+ $4}" |
			kube_in_time exec -i --namespace="$own_namespace" "$run-$2" -c statctl -- statctl agent --runtime-dir=/host/run/netclaim
		;;
	test:touch:[1-9]*) kube annotate --overwrite --namespace="$own_namespace" pod "$run-$2" "netclaim-retry=${3:-1}" ;;
	test:view:netclaim-*)
		printf '{"viewOfPods": "%s-"}\n' "$run" | kube_in_time exec -i --namespace="$home" "$2" -c statd -- statctl agent
		;;
	test:clean: | plan:clean:) delete_own_pods "$run" ;;
	*) refuse_request ;;
	esac
}
