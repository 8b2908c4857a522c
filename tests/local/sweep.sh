#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sweep.sh DIRECTORY CGROUP...: removes them when its standard input ends, and so also when the process that has the other end
# is killed. A cgroup can be removed when the kernel has ended its processes; this waits a minute for that.
set -u
read -r _
SECONDS=0
for cgroup in "${@:2}"; do
	while [ -d "$cgroup" ] && ! said=$(find "$cgroup" -depth -type d -exec rmdir {} + 2>&1); do
		[ $SECONDS -lt 60 ] || { echo "sweep.sh: $said" >&2; exit 1; }
		sleep 0.1
	done
done
rm -rf "$1"
