# SPDX-License-Identifier: Apache-2.0
# The networks and pods of a cluster, and statctl on its nodes. kubectl runs it as `kubectl netclaim` if it is in a directory of PATH.
# It uses only POSIX tools. On macOS the shell is bash 3.2, which cannot parse a "case" inside "$( )".

set -eu

# include usage.sh
# include options.sh
# include kubectl.sh
# include pod_operand.sh
# include installation.sh
# include permissions.sh
# include pods/pods.sh
# include networks/networks.sh
# include release.sh
# include uninstall.sh
# include nodes.sh
# include explain/explain.sh
# include relay/own_pods.sh
# include relay/requests.sh
# include relay/relay.sh
# include relay/commands.sh
# --- choosing the command -------------------------------------------------------------------------

case $command in
explain | diagnose | multus)
	read_pod_operand "${1:-}"
	eval "set -- $operands"
	;;
esac

case $command in
pods | networks)
	[ -z "$foreign$operands" ] || refuse "$command does not take ${foreign:-$1}"
	case $output in '' | wide | json) ;; *) refuse "$command prints a table, or JSON with -o json" ;; esac
	if [ "$command" = pods ]; then show_pods; else show_networks; fi
	exit
	;;
release)
	if [ $# -ne 1 ] || [ -n "$foreign" ]; then refuse "release needs the name of one node, which is switched off or no longer runs netclaim"; fi
	! is_denied get nodes || fail_without_permission "read the Nodes"
	release_node "$1"
	exit
	;;
uninstall)
	[ -z "$foreign$operands$node$namespace" ] || refuse "uninstall takes only --crds, --force and --driver: it removes netclaim from the whole cluster"
	! is_denied delete clusterrolebindings || fail_without_permission "delete ClusterRoleBindings"
	uninstall "$with_crds" "$is_forced"
	exit
	;;
plan | test | summary | report)
	run_in_cluster "$@"
	exit
	;;
status)
	if [ -z "$node$foreign$output$operands" ]; then
		show_status
		exit
	fi
	;;
explain) if [ $# -eq 1 ] && [ -z "$node" ]; then explain "$1"; fi ;;
diagnose)
	[ $# -gt 0 ] || [ -n "$node" ] || refuse "diagnose needs the name of a pod"
	if [ -z "$node$foreign" ]; then
		diagnose "$@"
		exit
	fi
	;;
multus | check | convert) for_statctl=${namespace:+$(quoted -n "$namespace")}$for_statctl ;;
esac

# An absolute path that does not exist here is one in the driver's pod.
case $command in
check | convert)
	if [ $# -gt 0 ] && { [ -e "$1" ] || [ "${1#/}" = "$1" ]; }; then
		run_with_files "$@"
		exit
	fi
	;;
esac
eval "set -- $for_statctl"
run_statctl "$@"
