#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch-workloads.sh: unpacks the applications of Debian 13 that the tests run in pods into $cache/workloads: dpdk-testpmd, the
# examples of libibverbs and librdmacm, and rdma(8). udev, for the node, goes into a tree of its own below it.
# Installs nothing. Ends with 77 if they cannot be had.
# shellcheck disable=SC2154 # debian.sh sets cache
set -euo pipefail
# shellcheck source=../debian.sh
. "$(dirname "$(realpath "$0")")/../debian.sh"

tree=$cache/workloads
mkdir -p "$cache"
exec {lock}>"$tree.lock"
flock "$lock"
[ ! -e "$tree/udev" ] || exit 0
say "fetching DPDK, rdma-core and udev ..."
apt_open trixie trixie || cannot "the package lists of Debian 13 cannot be had"
rm -rf "$tree.udev"
unpack_with_dependencies "$tree.udev" udev || cannot "udev cannot be had"
if [ -e "$tree" ]; then # of an older version of this script; tests may be using it
	[ -e "$tree/usr/bin/rping" ] ||
		unpack_packages "$tree" librdmacm1t64 rdmacm-utils || cannot "rping cannot be had"
	mv "$tree.udev" "$tree/udev"
	exit 0
fi
rm -rf "$tree.new"
# dpdk-dev has the program, and depends on every driver. These are the libraries that it links, and the driver of igb.
libraries=(bitratestats bpf cmdline crypto-scheduler gro gso latencystats mempool-ring metrics pdump
	net-{bnxt,bond,dpaa,e1000-,i40e,iavf,ice,ixgbe,mlx5-})
libraries=("${libraries[@]/#/librte-}")
unpack_with_dependencies "$tree.new" busybox ibverbs-providers ibverbs-utils rdmacm-utils iproute2 "${libraries[@]/%/25}" ||
	cannot "the packages of DPDK and rdma-core cannot be had"
unpack_packages "$tree.new/dev" dpdk-dev || cannot "dpdk-dev cannot be had"
mv "$tree.new/dev/usr/bin/dpdk-testpmd" "$tree.new/usr/bin"
rm -r "$tree.new/dev"
sed -i '/^driver rxe$/!d' "$tree.new"/etc/libibverbs.d/*.driver
find "$tree.new/etc/libibverbs.d" -empty -delete
mv "$tree.udev" "$tree.new/udev"
mv "$tree.new" "$tree"
