#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# demo.sh BUILD: shows the main job once with the programs in BUILD, in a network namespace of its own.
set -euo pipefail
root=$(dirname "$(dirname "$(realpath "$0")")")
build=$(realpath "${1:-$root/build/release}")

[ "$(id -u)" = 0 ] || { echo "demo.sh: the daemons start as root to drop what they do not need: run it as root" >&2; exit 1; }

PATH=$PATH:/usr/sbin:/sbin
if ! said=$(unshare --net sh -ec 'ip link add type veth; ip link add link veth0 type macvlan' 2>&1); then
	echo "demo.sh: it needs network namespaces, veth and macvlan ('modprobe veth macvlan'), and this machine says: $said" >&2
	exit 1
fi
"$root/tests/python" -c "" # its first call needs the network
exec unshare --net "$root/tests/python" "$root/scripts/demo.py" "$build"
