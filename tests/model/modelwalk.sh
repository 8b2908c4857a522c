#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# modelwalk.sh [ARGS of model_walk.py]: the model walk, ten minutes unless --seconds says otherwise. With dummy
# links, and with --manager rxqueue, it runs on this machine, a node a processor; with --manager sriov or leases in the
# test VM, whose adapters have virtual functions or queues to lease. NETCLAIM_BUILD says which build; it has tests/bench/dmgr-standin for kernels without
# dummy links.
# With --pods, or --replay of a .twin file, the arguments are those of twin_walk.py. Without any, five minutes of
# that walk follow for each kind of pod.
set -euo pipefail
tests=$(dirname "$(dirname "$(realpath "$0")")")
# an absolute path stays one
build=$(cd "$tests/.." && realpath "${NETCLAIM_BUILD:-build/release}")
interpreter=$("$tests/python" -c 'import sys; print(sys.executable)') # the VM cannot install its libraries
[[ " $*" != *" --manager"[=\ ]rdma* ]] || "$tests/vm/fetch-workloads.sh"
python=(env PYTHONDONTWRITEBYTECODE=1 "NETCLAIM_BUILD=$build" "$interpreter")
walk=("${python[@]}" "$tests/model/model_walk.py")
twins=("${python[@]}" "$tests/model/twin_walk.py")

if [[ " $* " == *@(" --pods"[=\ ]|".twin ")* ]]; then
	exec "${twins[@]}" "$@"
fi
if (($# == 0)); then
	"${walk[@]}" --jobs "$(nproc)"
	"${twins[@]}" --pods macvlan --seconds 300
	exec "${twins[@]}" --pods vf --seconds 300
fi
if [[ " $*" != *" --manager"[=\ ]@(sriov|nics|rdma|leases|bond)* ]]; then
	exec "${walk[@]}" --jobs "$(nproc)" "$@"
fi
command=$(mktemp)
trap 'rm -f "$command"' EXIT
walk+=("$@")
printf 'exec %s\n' "${walk[*]@Q}" >"$command"
"$tests/vm/vmtest.sh" "$command" -t 3600
