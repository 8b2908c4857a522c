# SPDX-License-Identifier: Apache-2.0
# Finds the namespaces in which netclaim is installed.
#
# Any tenant can give an object netclaim's name or label, and the plugin has an administrator's rights. So it executes in pods, takes
# images and deletes objects only in these namespaces. They come from the ClusterRoleBindings of netclaim's accounts, which no
# tenant can write.

DAEMONS=app.kubernetes.io/name=netclaim
WITH_ACCOUNT=netclaim,netclaim-operator,netclaim-names,netclaim-network-status
ASK_FOR_HOME="name its namespace with --netclaim-namespace=NAMESPACE"
home=''

# Prints "BINDING NAMESPACE..." for each binding. Its first account is netclaim's; an administrator may have added others.
list_bindings() {
	kube get clusterrolebindings "--selector=app.kubernetes.io/name in ($WITH_ACCOUNT)" -o \
		'jsonpath={range .items[*]}{.metadata.name} {.subjects[*].namespace}{"\n"}{end}'
}

# namespaces_of PATTERN [EXCEPT]. Prints the namespaces of the bindings with such names, to which kustomize may have added a prefix or
# a suffix. A reader of the metrics can be in any namespace.
namespaces_of() {
	printf '%s\n' "$bindings" | awk -v wanted="$1" -v except="${2:-metrics-reader}" '$1 ~ wanted && $1 !~ except && NF > 1 && !seen[$2]++ { print $2 }'
}

# For a user who may not list ClusterRoleBindings. No tenant can write to kube-system. Elsewhere a pod counts only if it mounts the
# node's /run/netclaim, because a user who can create such a pod controls the nodes anyway.
namespaces_of_pods() {
	found=$(kube get pods --all-namespaces --selector="$DAEMONS" -o \
		'jsonpath={range .items[*]}{.metadata.namespace} {.spec.volumes[?(@.hostPath.path=="/run/netclaim")].name}{"\n"}{end}') || return
	printf '%s\n' "$found" | awk '$1 == "kube-system" { print $1; is_found = 1; exit } NF > 1 { others[$1] }
		END { if (!is_found) for (name in others) print name }'
}

# Sets $home to the namespace of the daemons, $operator_home to that of the operator, and $homes to those of all parts. Without a trace
# of netclaim they are kube-system, and $is_home_assumed is set.
find_installation() {
	[ -z "$home" ] || return 0
	bindings='' is_home_assumed=''
	if [ -n "$given_home" ]; then
		home=$given_home
	elif bindings=$(list_bindings 2>/dev/null); then
		home=$(namespaces_of netclaim 'netclaim-(metrics|operator|names|network-status)')
	else
		home=$(namespaces_of_pods 2>/dev/null) || true # the command's own requests will show the error
	fi
	operator_home=$(namespaces_of netclaim-operator)
	case $home$operator_home in
	*[!a-z0-9-]*) fail "several namespaces seem to have netclaim ($(printf '%s\n' "$home" "$operator_home" | comma_separated)): $ASK_FOR_HOME" ;;
	esac
	[ -n "$home" ] || home=kube-system is_home_assumed=yes
	operator_home=${operator_home:-$home}
	homes=$({ echo "$home" && namespaces_of netclaim; } | sort -u)
}

comma_separated() {
	sort -u | awk 'NF { printf "%s%s", (n++ ? ", " : ""), $0 }'
}

# fail_without_pod [ADVICE]
fail_without_pod() {
	[ -n "$is_home_assumed$given_home" ] || fail "no pod of netclaim runs${node:+ on node $node}${1:+. $1}"
	fail "no pod of netclaim runs${node:+ on node $node} in the namespace $home. If netclaim is installed elsewhere, $ASK_FOR_HOME${1:+. $1}"
}
