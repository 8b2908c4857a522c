# SPDX-License-Identifier: Apache-2.0
# Runs a command of statctl in netclaim's pods.

# Says why the container in $pod waits. Points to its log only if it has already run.
report_absent_statd() {
	cause=$(records '{{range .status.containerStatuses}}{{if eq .name "statd"}}{{with .state.waiting}}
		waiting {{- template "f" .reason}}{{template "f" .message}}{{end}}{{end}}{{end}}' \
		pods --namespace="$home" "--field-selector=metadata.name=$pod" </dev/null 2>/dev/null |
		awk "$AWK_TABLE"'
		$1 == "waiting" && $2 != "CrashLoopBackOff" { print $2 ($3 == "" ? "" : ": " $3) }')
	if [ -n "$cause" ]; then
		printf '%s\n' "statd does not run${node:+ on node $node}: $cause" "Try again in a minute. For more: kubectl describe pod --namespace=$home $pod"
	else
		echo "statd does not run${node:+ on node $node}. Try again in a minute. If it stays down, read the log of the container statd in netclaim's pod there."
	fi
}

# Copies the errors of "kubectl exec" in $pod. The exit status of statctl is a result, so kubectl's remark
# about it is left out.
report_errors() {
	while IFS= read -r line || [ -n "$line" ]; do
		case $line in
		'command terminated with exit code '[1-9]) ;;
		*Terminated*WATCHDOG* | Terminated*) ;; # from the shell; kube_in_time gives the reason
		*'container not found ("statd")'*) report_absent_statd ;;
		'Error from server (NotFound): pods "'*) echo "netclaim's pod $pod has just ended, as it does in an update. Try again in a minute." ;;
		*) printf '%s\n' "$line" ;;
		esac
	done >&2
}

# Whether the user has asked statctl to wait or to watch.
takes_long() {
	case $command:$for_statctl in
	watch:* | settle:* | *" '-w"* | *" '--wa"*) ;;
	*) return 1 ;;
	esac
}

# Runs "kubectl exec", and returns its exit status.
in_pod() {
	if takes_long; then set -- kube exec "$@"; else set -- kube_in_time exec "$@"; fi
	{ status=$({ { "$@" 2>&1 >&3 && echo 0 >&4 || echo $? >&4; } | report_errors; } 4>&1); } 3>&1
	return "$status"
}

# Prints local files, and standard input for "-", as "statctl --from-stdin" reads them.
frame_files() {
	for file; do
		cat -- "$file" >"$work/file" || exit 2
		echo $(($(wc -c <"$work/file")))
		cat "$work/file"
	done
}

# Sends these files to statctl in one pod that is ready.
run_with_files() {
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	frame_files "$@" >"$work/all"
	require_nodes
	found=$(kube get pods --namespace="$home" --selector="$DAEMONS" \
		"--field-selector=status.phase=Running${node:+,spec.nodeName=$node}" \
		-o 'jsonpath={range .items[*]}{.metadata.name}{" "}{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}')
	read -r pod _ <<EOF
$(echo "$found" | sort -r -k 2)
EOF
	[ -n "$pod" ] || fail_without_pod
	eval "set -- $for_statctl"
	in_pod -i -n "$home" "$pod" -c statd -- statctl --from-stdin "$@" <"$work/all"
}

# start_silence_timer NODE-IN-WORDS [JOB]. If a node has lost its network, "kubectl exec" is silent for a minute or longer.
# After 10 s the timer prints a warning, and kills JOB if it is given, so that the caller can ask another node.
start_silence_timer() {
	(
		sleep 10 2>/dev/null &
		trap 'kill $! 2>/dev/null; exit' TERM
		wait $! && kill -0 $$ 2>/dev/null &&
			echo "$1 has not answered for 10 s. It may have lost its connection to the cluster: check that the node runs, and that its own adapter is up.${2:+ Asking another node.}" >&2 &&
			[ -n "${2:-}" ] && kill "$2" 2>/dev/null
	) </dev/null >/dev/null &
	timer=$!
}

stop_silence_timer() {
	[ -z "$timer" ] || kill "$timer" 2>/dev/null || true
	timer=''
}

# Runs in_pod on $node.
on_node() {
	timer=''
	takes_long || start_silence_timer "Node $node"
	status=0
	in_pod "$@" || status=$?
	stop_silence_timer
	return "$status"
}

# Runs statctl with these arguments on $node, or on all nodes.
run_statctl() {
	require_nodes
	# the node is last, because it is empty until the pod is scheduled
	pods=$(kube get pods --namespace="$home" --selector="$DAEMONS" \
		"--field-selector=status.phase!=Succeeded${node:+,spec.nodeName=$node}" \
		-o 'jsonpath={range .items[*]}{.metadata.name}{" "}{.spec.nodeName}{"\n"}{end}')
	[ -n "$pods" ] || fail_without_pod

	# the terminal is for one node, as for --watch
	if [ "$(echo "$pods" | wc -l)" -eq 1 ]; then
		read -r pod node <<EOF
$pods
EOF
		[ -t 0 ] && [ -t 1 ] && terminal=-it
		on_node ${terminal:+"$terminal"} -n "$home" "$pod" -c statd -- statctl "$@"
		return
	fi
	highest=0
	while read -r pod node; do
		echo "--- ${node:-$pod, not scheduled}" >&2
		status=0
		on_node -n "$home" "$pod" -c statd -- statctl "$@" </dev/null || status=$?
		[ "$status" -le "$highest" ] || highest=$status
	done <<EOF
$pods
EOF
	return "$highest"
}
