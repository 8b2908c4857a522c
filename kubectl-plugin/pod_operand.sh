# SPDX-License-Identifier: Apache-2.0
# Accepts kubectl's form pod/NAME beside NAMESPACE/POD.

names_pod='' # set if the operand had that form

# has_pod NAMESPACE POD
has_pod() {
	[ -n "$(kube get pod "$2" --namespace="$1" --ignore-not-found -o name 2>/dev/null </dev/null)" ]
}

# replace_operand OLD NEW. Replaces the first operand in the arguments for statctl.
replace_operand() {
	for_statctl=${for_statctl%%"$(quoted "$1")"*}$(quoted "$2")${for_statctl#*"$(quoted "$1")"}
	operands=$(quoted "$2")${operands#"$(quoted "$1")"}
}

# read_pod_operand OPERAND. A namespace can be called "pod" too. Its pod is meant if it exists, unless -n names a namespace that has one.
read_pod_operand() {
	case ${1#*/} in '' | -* | *[!a-z0-9.-]*) return 0 ;; esac
	case $command:$1 in
	multus:[Pp]o/* | multus:[Pp]od/* | multus:[Pp]ods/*)
		replace_operand "$1" "${1#*/}"
		return
		;;
	*:[Pp]o/* | *:[Pp]od/* | *:[Pp]ods/*) ;;
	*) return 0 ;;
	esac
	if [ "$namespace" != "${1%%/*}" ] && has_pod "${1%%/*}" "${1#*/}" && { [ -z "$namespace" ] || ! has_pod "$namespace" "${1#*/}"; }; then
		echo "Using the pod ${1#*/} of the namespace '${1%%/*}'. For another one, write NAMESPACE/${1#*/}." >&2
	else
		names_pod=yes
		replace_operand "$1" "${namespace:+$namespace/}${1#*/}"
	fi
}
