# SPDX-License-Identifier: Apache-2.0
# Reads the command line into variables, and leaves the operands in "$@".

# Prints its arguments quoted for eval, each after a space. This shell has no arrays.
quoted() {
	for text; do
		printf " '%s'" "$(printf '%s\n' "$text" | sed "s/'/'\\\\''/g")"
	done
}

is_option_of_kubectl() {
	case $1 in
	--context | --cluster | --user | -s | --server | --token | --as | --as-group | --as-uid | --request-timeout | -v | --v) ;;
	--cache-dir | --certificate-authority | --client-certificate | --client-key | --tls-server-name) ;;
	--kuberc | --as-user-extra | --username | --password) ;;
	*) return 1 ;;
	esac
}

takes_value() {
	case $1 in
	--node | --kubeconfig | -n | --namespace | -o | --output | --driver | --sort | --pod | --claim | --pool | --manager | --wait) ;;
	--nad | --slice | --pod-resources | --checkpoint | --kubelet-dir | --generation | --color | --runtime-dir) ;;
	--image | --image-pull-secret | --sample | --sysfs-root | --netclaim-namespace) ;;
	*) is_option_of_kubectl "$1" ;;
	esac
}

# for_kubectl, for_statctl and operands are quoted lists. foreign is an option that only statctl has.
node='' command='' namespace='' scope='' output='' driver=networkdriver.cilium.io terminal='' only_pod='' only_address=''
for_kubectl='' for_statctl='' operands='' foreign='' given_image='' given_secret='' all_nodes='' with_crds='' is_forced='' driver_option=''
given_home=${NETCLAIM_NAMESPACE:-} wants_help=''
while [ $# -gt 0 ]; do
	word=$1
	shift
	case $word in
	-A?*) scope=--all-namespaces word=-${word#-A} ;;
	esac
	case $word in
	-[no][!=]*) value=${word#-?} word=${word%"$value"}=$value ;;
	esac
	if takes_value "$word"; then
		[ $# -gt 0 ] || refuse "$word needs a value"
		word=$word=$1
		shift
	fi
	value=${word#*=}
	case $word in
	--node=*) node=$value ;;
	--netclaim-namespace=*) given_home=$value ;;
	--image=*) given_image=$value ;;
	--image-pull-secret=*) given_secret=$value ;;
	--all-nodes) all_nodes=yes ;;
	--crds) with_crds=yes ;;
	--force) is_forced=yes ;;
	--kubeconfig=*)
		# after "multus" it is statctl's own option
		if [ "$command" = multus ]; then for_statctl=$for_statctl$(quoted "$word"); else export KUBECONFIG="$value"; fi
		;;
	--insecure-skip-tls-verify* | --disable-compression* | --match-server-version* | --warnings-as-errors*)
		for_kubectl=$for_kubectl$(quoted "$word")
		;;
	-h | --help) wants_help=yes ;;
	-A | --all-namespaces) scope=--all-namespaces ;;
	-n=* | --namespace=*) namespace=$value ;;
	-o=* | --output=*) output=$value for_statctl=$for_statctl$(quoted -o "$value") ;;
	--driver=*) driver=$value driver_option=$word ;;
	-?*)
		if is_option_of_kubectl "${word%%=*}"; then
			for_kubectl=$for_kubectl$(quoted "$word")
		else
			foreign=$word for_statctl=$for_statctl$(quoted "$word")
		fi
		;;
	*)
		if [ -z "$command" ]; then command=$word; else operands=$operands$(quoted "$word"); fi
		for_statctl=$for_statctl$(quoted "$word")
		;;
	esac
done
eval "set -- $operands"
# With --node and without an operand, "help" is that of the node's statctl.
if [ "$command" = help ] && { [ $# -gt 0 ] || [ -z "$node" ]; }; then command=${1:-} wants_help=yes; fi
if [ -n "$wants_help" ]; then
	usage "$command"
	exit
fi
if [ -z "$for_statctl" ]; then
	usage >&2
	exit 2
fi
# Most commands of statctl need no driver name, and refuse the option. So does convert, but there the refusal is useful: it can only
# write the default name.
case $command in
check | convert | schema | summary) for_statctl=${driver_option:+$(quoted "$driver_option")}$for_statctl ;;
esac
[ -z "$with_crds$is_forced" ] || [ "$command" = uninstall ] || refuse "only uninstall takes --crds and --force"
case $given_home in *[!a-z0-9-]*) refuse "'$given_home' is not the name of a namespace: correct --netclaim-namespace or NETCLAIM_NAMESPACE" ;; esac
scope=${scope:-${namespace:+--namespace=$namespace}}
