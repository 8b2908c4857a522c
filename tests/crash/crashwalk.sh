#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# crashwalk.sh [ARGS of crash_walk.py]: the crash walk on this machine, with ifb links if its kernel has no dummy ones.
# With --manager bond it runs in the test VM; with sriov, leases or netkit in several VMs, whose
# adapters have virtual functions or queues to lease: a VM has one set of them and much to wait for, so several share
# the walks (NETCLAIM_VMS=4). NETCLAIM_BUILD says which build. All of it takes
# hours in a VM without KVM; --every and --offset take a part, --containerd another runtime.
set -euo pipefail
tests=$(dirname "$(dirname "$(realpath "$0")")")
# an absolute path stays one
build=$(cd "$tests/.." && realpath "${NETCLAIM_BUILD:-build/release}")
interpreter=$("$tests/python" -c 'import sys; print(sys.executable)') # the VM cannot install its libraries
jobs=3
needs_adapter=false
if [[ " $*" = *" --manager"[=\ ]@(sriov|nics|rdma|leases|netkit)* ]]; then
	needs_adapter=true
	jobs=1 # there is one set of functions
fi
if [[ " $*" = *" --containerd"* ]]; then
	jobs=2                           # a runtime gives up plugins that get no time to answer
	"$tests/containerd/lab.sh" fetch # there is no network in the VM
fi
[[ " $*" != *" --manager"[=\ ]rdma* ]] || "$tests/vm/fetch-workloads.sh"
walk=(env PYTHONDONTWRITEBYTECODE=1 "NETCLAIM_BUILD=$build" "$interpreter" "$tests/crash/crash_walk.py" --jobs "$jobs" "$@")

if ! $needs_adapter && [[ " $*" != *" --manager"[=\ ]bond* ]]; then
	exec "${walk[@]}"
fi
# in_vm COMMAND...: with one processor for one job. Two would spin for each other whenever one waits for a real one.
in_vm() {
	local command status=0
	command=$(mktemp)
	printf 'exec %s\n' "${*@Q}" >"$command"
	"$tests/vm/vmtest.sh" "$command" -t 21600 -q "-smp $((jobs > 1 ? 2 : 1))" || status=$?
	rm -f "$command"
	return $status
}

if ! $needs_adapter || [[ " $*" = *" --every"* ]]; then
	in_vm "${walk[@]}"
	exit
fi
vms=${NETCLAIM_VMS:-4}
started=()
for ((n = 0; n < vms; n++)); do
	in_vm "${walk[@]}" --every "$vms" --offset "$n" > >(sed -u "s/^/vm $n: /") 2>&1 &
	started+=($!)
done
trap 'kill "${started[@]}" 2>/dev/null || true' EXIT
status=0
for pid in "${started[@]}"; do
	wait "$pid" || status=$?
done
exit $status
