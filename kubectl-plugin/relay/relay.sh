# SPDX-License-Identifier: Apache-2.0
# Runs statctl in one pod, and passes on its requests and their replies.

SILENCE_SECONDS=300 # longer than the reply to any request takes

# find_netclaim [POD-TO-AVOID]. That pod is chosen only if there is no other. $n_pods and $n_ready count the running and the ready pods.
# Sets $pod, $pod_namespace, $node_in_words, $image, $pull_policy and $pull_secrets from one of netclaim's pods. It prefers
# the newest ready pod that is not being deleted, because an update leaves that one alone. It stops counting at 11, because a list
# of all pods takes seconds in a large cluster.
find_netclaim() {
	kube get --raw "/api/v1/namespaces/$home/pods?labelSelector=$DAEMONS&fieldSelector=status.phase=Running&limit=11" >"$work/pods"
	found=$(kube label --local -f "$work/pods" seen=yes -o 'jsonpath={.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}-{.metadata.creationTimestamp}@{.spec.nodeName} {.metadata.namespace} {.metadata.name} {.spec.containers[?(@.name=="statd")].image} {.spec.containers[?(@.name=="statd")].imagePullPolicy} {.spec.imagePullSecrets}{"\n"}' 2>/dev/null) || true
	n_pods=$(printf '%s\n' "$found" | grep -c .) || true
	n_ready=$(printf '%s\n' "$found" | grep -c ^True) || true
	others=$(printf '%s\n' "$found" | grep -v "^[^ ]* [^ ]* ${1:-} ") || true
	read -r sort_key pod_namespace pod image pull_policy pull_secrets <<EOF
$(printf '%s\n' "${others:-$found}" | LC_ALL=C sort -r)
EOF
	node_in_words="Node ${sort_key#*@}"
}

# Waits for the requests of a batch, which run side by side, and writes their replies in order.
send_replies() {
	for job in $batch; do
		wait "$job" && result=0 || result=$?
		n_replies=$((n_replies + 1))
		if [ "$result" -eq 0 ]; then reply=$work/$n_replies.out; else reply=$work/$n_replies.err; fi
		echo "$result $(($(wc -c <"$reply")))" | cat - "$reply" >&5 || true
		: >"$reply"
		: >"$work/alive"
	done
	batch=''
	[ "$verb:$result" != clean:0 ] || has_pods=''
}

# relay POD CONTAINER ARGUMENT... Runs statctl, and returns its exit status. Sets $has_relay unless that statctl did not start, or is too old.
relay() {
	mkfifo "$work/requests" "$work/replies"
	if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then set -- "$@" --color=always; fi
	target=$(quoted "--namespace=$pod_namespace" "$1" -c "$2")
	shift 2
	eval "exec sh -c \"\$WATCHDOG\" watchdog $SILENCE_SECONDS \"\$work/alive\" $kubectl exec -i $target -- statctl --cluster \"\$@\"" \
		<"$work/replies" 2>"$work/requests" &
	relay_job=$! n_requests=0 n_replies=0
	start_silence_timer "$node_in_words" ${can_retry:+"$relay_job"}
	exec 5>"$work/replies"
	{
		cat "$work/files" >&5 || true
		while IFS= read -r line; do
			case $has_relay:$line in
			:'@netclaim hello') has_relay=yes && stop_silence_timer ;;
			:*) printf '%s\n' "$line" >>"$work/errors" ;;
			yes:'@netclaim go') send_replies ;;
			yes:'@netclaim '*)
				IFS=' ' read -r _ verb first second rest <<EOF
$line
EOF
				case $verb in *-pod) has_pods=yes ;; esac
				n_requests=$((n_requests + 1))
				serve_request "$verb" ${first:+"$first"} ${second:+"$second"} ${rest:+"$rest"} >"$work/$n_requests.out" 2>"$work/$n_requests.err" </dev/null 5>&- &
				batch="$batch $!"
				;;
			*) printf '%s\n' "$line" | report_errors ;;
			esac
		done
	} <"$work/requests"
	stop_silence_timer
	exec 5>&-
	wait "$relay_job" 2>/dev/null && result=0 || result=$?
	relay_job=''
	if [ "$result" -eq "$TERMINATED" ]; then
		[ -n "$can_retry" ] || echo "$node_in_words has not answered for $SILENCE_SECONDS s, so the command has failed." >&2
		result=1
	fi
	return "$result"
}

# relay_summary ARGUMENT... Begins again in another pod if an update has ended this one, or if its node is silent.
relay_summary() {
	[ "$n_ready" -lt 2 ] || can_retry=yes
	relay "$pod" statd "$@" || case $? in
	[24]) return "$result" ;;
	*)
		failed_pod=$pod
		find_netclaim "$failed_pod"
		[ "${pod:-$failed_pod}" != "$failed_pod" ] || return "$result"
		rm "$work/requests" "$work/replies"
		has_relay='' can_retry=''
		relay "$pod" statd "$@"
		;;
	esac
}

# Also runs after Ctrl-C. A pod that is being created is waited for, so that the deletion finds it.
end_relay() {
	trap '' INT TERM HUP
	stop_silence_timer
	[ -z "$relay_job" ] || kill "$relay_job" 2>/dev/null || true
	for job in $batch; do wait "$job" || true; done
	if [ -n "$has_pods$has_main_pod" ]; then
		[ -z "$has_pods" ] || echo "... deleting the pods" >&2 || true
		(delete_own_pods "$run,$run.main" >/dev/null) || { rm -rf "$work"; exit 1; }
	fi
	rm -rf "$work"
}

begin_relay() {
	work=$(mktemp -d) run=netclaim-$command-$(date +%s)-$$ relay_job='' batch='' has_relay='' has_pods='' has_main_pod='' timer='' can_retry='' verb='' result=0
	trap end_relay EXIT
	trap 'exit 130' INT TERM HUP PIPE
	: >"$work/files"
	: >"$work/errors"
	if [ "$command" = plan ] && [ -n "$given_image" ]; then # runs in its own pod, which can be in another namespace
		find_installation
		! is_denied list pods --namespace="$home" || fail_without_permission "list the pods in the namespace $home"
	else
		require_nodes
	fi
	find_netclaim
}
