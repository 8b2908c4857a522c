# SPDX-License-Identifier: Apache-2.0
# The commands "plan", "test", "summary", "status" and "report". statctl does their work in a pod.

# With --image, statctl gets a pod of its own. So it needs no installed netclaim, and may be newer than the installed one.
start_main_pod() {
	pod_namespace=$own_namespace pod=$run-0 image=$given_image pull_policy=IfNotPresent has_main_pod=yes container=statctl
	node_in_words="The node of the pod $pod_namespace/$pod"
	echo "... starting statctl from $image" >&2
	create_main_pod "$pod" >/dev/null
	kube wait --namespace="$pod_namespace" "pod/$pod" --for=condition=Ready --timeout=90s >/dev/null 2>&1 ||
		fail "the pod with $image has not started: $(kube get --namespace="$pod_namespace" "pod/$pod" -o 'jsonpath={..state.*.reason} {..message}')"
}

# The other commands read the file that they are given, so "report values.yaml" is an easy mistake. A tar archive begins with the
# name of its first file.
check_archive() {
	[ ! -d "$archive" ] || refuse "$archive is a directory: name the file that report should write"
	if [ ! -f "$archive" ] || [ ! -s "$archive" ]; then return 0; fi
	[ "$(gzip -dc <"$archive" 2>/dev/null | dd bs=1 count=16 2>/dev/null)" = netclaim-report/ ] ||
		refuse "$archive exists, and is not an earlier report: name another file for the archive"
}

run_in_cluster() {
	begin_relay
	own_namespace=${namespace:-$home} container=statd
	[ -z "$given_secret" ] || pull_secrets="[{name: \"$given_secret\"}]"
	case $command in
	plan)
		[ $# -eq 1 ] || refuse "plan needs one file: the values of the chart, Networks, a ClusterConfig or a NodeConfig"
		frame_files "$1" >"$work/files"
		for_statctl=$for_statctl$(quoted --from-stdin)
		[ -z "$given_image" ] || start_main_pod
		[ -n "$pod" ] || node='' fail_without_pod "Before the installation, name the image that you will install: --image=REGISTRY/netclaim:VERSION"
		;;
	test) for_statctl=$for_statctl$(quoted -n "$own_namespace") ;;
	report)
		archive=${1:-netclaim-report.tar.gz} for_statctl=$(quoted report "--driver=$driver")
		check_archive
		;;
	esac
	[ -n "$pod" ] || node='' fail_without_pod
	eval "set -- $for_statctl"
	status=0
	if [ "$command" = report ]; then
		relay "$pod" statd "$@" ${node:+"--node=$node"} >"$work/report.tar" && gzip <"$work/report.tar" >"$archive" || status=$?
		[ $status -ne 0 ] || echo "Wrote $archive. It has the names, labels and addresses of nodes and pods, but no secrets."
	elif [ "$command" = summary ]; then
		relay_summary "$@" ${node:+"--node=$node"} || status=$?
	else
		relay "$pod" $container "$@" ${node:+"--node=$node"} || status=$?
	fi
	if [ -z "$has_relay" ] && grep -q "unknown option.*--cluster" "$work/errors"; then
		[ "$command" = plan ] || fail "the image $image is too old for the command $command: update netclaim"
		fail "the image $image is too old for plan. Name the one that you will install: --image=${image%:*}:VERSION"
	fi
	[ -n "$has_relay" ] || report_errors <"$work/errors"
	return $status
}

# The summary is left out if no statctl can make it. Then the nodes say why.
show_status() {
	begin_relay
	of_cluster=0 of_nodes=0
	[ -z "$pod" ] || relay_summary summary "--driver=$driver" || of_cluster=$?
	[ -n "$has_relay" ] || of_cluster=0
	if [ -z "$has_relay" ] || [ -n "$all_nodes" ] || [ "$n_pods" -le 10 ]; then
		[ -z "$has_relay" ] || echo
		run_statctl status || of_nodes=$?
	fi
	return $((of_nodes > 0 ? of_nodes : of_cluster))
}
