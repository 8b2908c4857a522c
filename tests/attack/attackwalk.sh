#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# attackwalk.sh [client|process|pod] [ARGS]: walks of one adversary, or of all, one after the other. ARGS are those
# of client_walk.py, process_walk.py or pod_walk.py. The pod's is in the test VM, whose adapters have virtual functions.
# NETCLAIM_BUILD says which build.
set -euo pipefail
tests=$(dirname "$(dirname "$(realpath "$0")")")
build=$(cd "$tests/.." && realpath "${NETCLAIM_BUILD:-build/release}")
interpreter=$("$tests/python" -c 'import sys; print(sys.executable)') # the VM cannot install its libraries

walk() {
	local argv=(env PYTHONDONTWRITEBYTECODE=1 "NETCLAIM_BUILD=$build" "$interpreter"
		"$tests/attack/$1_walk.py" "${@:2}") status=0 command
	if [ "$1" != pod ]; then
		"${argv[@]}" || status=$?
	else
		command=$(mktemp)
		printf 'exec %s\n' "${argv[*]@Q}" >"$command"
		"$tests/vm/vmtest.sh" "$command" -t 7200 || status=$?
		rm -f "$command"
	fi
	return "$status"
}

case ${1:-} in
client | process | files | pod)
	walk "$@"
	;;
*)
	status=0
	for adversary in client process files pod; do
		walk "$adversary" "$@" || status=$?
	done
	exit "$status"
	;;
esac
