# SPDX-License-Identifier: Apache-2.0
# What the user may do. A user of one namespace gets the answers that need no more, and one line instead of the server's refusals.

FORBIDDEN=77 # EX_NOPERM of sysexits.h
OWN_COMMANDS="Without an administrator you can use 'networks', 'pods', 'explain POD' and 'diagnose POD'."

# if_permitted COMMAND... Returns $FORBIDDEN, and prints no error, if the API server refuses a request of the command.
if_permitted() {
	{ if errors=$("$@" 2>&1 >&3); then set -- 0; else set -- $?; fi; } 3>&1
	case $1:$errors in [!0]*'Error from server (Forbidden)'*) return $FORBIDDEN ;; esac
	[ -z "$errors" ] || printf '%s\n' "$errors" >&2
	return "$1"
}

# is_denied VERB RESOURCE [OPTION]... After an error it is false, so that the command's own request shows that error.
is_denied() {
	case $(kube auth can-i "$@" </dev/null 2>/dev/null) in no | 'no '*) ;; *) return 1 ;; esac
}

# "kubectl exec" needs the verb "create", or with WebSockets before Kubernetes 1.35 "get".
may_exec=''
may_ask_nodes() {
	[ -z "$may_exec" ] || return 0
	find_installation
	if is_denied create pods --subresource=exec --namespace="$home" && is_denied get pods --subresource=exec --namespace="$home"; then return 1; fi
	may_exec=yes
}

# fail_without_permission TO-DO-WHAT
fail_without_permission() {
	fail "'$command' needs an administrator, because you may not $1. $OWN_COMMANDS"
}

require_nodes() {
	may_ask_nodes || fail_without_permission "run commands in netclaim's pods in the namespace $home${is_home_assumed:+ (for another one, add --netclaim-namespace)}"
}

# fail_outside_namespace KINDS SCOPE. SCOPE is kubectl's option, or empty.
fail_outside_namespace() {
	case $2 in
	--all-namespaces) set -- "$1" "all namespaces" ;;
	--namespace=*) set -- "$1" "the namespace ${2#*=}" ;;
	*) set -- "$1" "the current namespace" ;;
	esac
	fail "you may not read the $1 of $2: with -n, name a namespace in which you have the role view"
}

# Prints the names of the DeviceClasses that a role lets the user read one by one, as k8s/network-readers.yaml does. A tenant can
# write such a role too, so only valid names pass, and none can become an option.
readable_classes() {
	kube auth can-i --list ${namespace:+"--namespace=$namespace"} </dev/null 2>/dev/null | awk -F '[][]' '
		$1 ~ /^deviceclasses\.resource\.k8s\.io / && $6 ~ /get/ {
			for (i = split($4, names, " "); i > 0; i--)
				if (names[i] ~ /^[a-z0-9][a-z0-9.-]*$/)
					print names[i]
		}' | sort -u
}
