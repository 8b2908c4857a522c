#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch.sh: unpacks the programs of these tests, with all that they depend on, into a root file system in the cache, and prints its
# path. Installs nothing and runs no script of a package, so no service starts or is enabled. Ends with 77 if they cannot be had.
# shellcheck disable=SC2154 # debian.sh sets cache
set -euo pipefail
# shellcheck source=../../debian.sh
. "$(dirname "$(realpath "$0")")/../../debian.sh"

# The same on every machine: the tests depend on how these versions read routes and events of links.
suite=bookworm
packages=(avahi-daemon bird2 dnsmasq-base frr iperf3 keepalived minidlna openvpn python3-netifaces wireguard-go wireguard-tools
	bash busybox coreutils dash grep iproute2 nftables procps sed)

# The cache may serve several checkouts, each with its own version of this script.
tree=$cache/programs/$(cksum <"$0" | cut -d' ' -f1)
mkdir -p "$cache/programs"
exec {lock}>"$cache/programs/lock"
flock "$lock"
if [ ! -e "$tree" ]; then
	say "fetching the programs for pods ..."
	apt_open programs "$suite" || cannot "the package lists of $suite cannot be had"
	rm -rf "$tree.new"
	unpack_with_dependencies "$tree.new" "${packages[@]}" || cannot "the programs for pods cannot be had"
	# What the packages' scripts would create. avahi and FRR look up their accounts even if they run as root.
	printf '%s\n' root:x:0:0::/root:/bin/sh avahi:x:100:100::/:/bin/false >"$tree.new/etc/passwd"
	printf '%s\n' root:x:0: avahi:x:100: frrvty:x:101:root >"$tree.new/etc/group"
	rm -rf "$tree.new"/var/{run,tmp} "$tree.new"/usr/share/{doc,locale,man}
	ln -s /run "$tree.new/var/run"
	ln -s /run "$tree.new/var/tmp"
	mv "$tree.new" "$tree"
fi
echo "$tree"
