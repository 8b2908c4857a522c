#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# debian-13.sh make DIR: creates a minimal Debian 13 with systemd, which uses this machine's package mirror.
# debian-13.sh run DIR SCRIPT: runs the script in DIR/usr/src/netclaim with DIR as its root, and with this machine's network,
#	cgroups and built servers of Kubernetes.
set -euo pipefail
# shellcheck source=../debian.sh
. "$(dirname "$(realpath "$0")")/../debian.sh"
root=$2

case $1 in
make)
	base=$cache/debian-13
	if [ ! -d "$base" ]; then
		apt_open trixie trixie || cannot "the package lists of Debian 13 cannot be had"
		rm -rf "$base.new"
		unshare --mount debootstrap --variant=minbase --include=systemd trixie "$base.new" "$(repository "$codename")"
		rm "$base.new"/var/cache/apt/archives/*.deb
		mv "$base.new" "$base"
	fi
	cp -a "$base" "$root"
	cp /etc/{hosts,resolv.conf} "$root/etc"
	[ ! -d /usr/local/share/ca-certificates ] || cp -rL /usr/local/share/ca-certificates "$root/usr/local/share" # of a mirror
	apt-config dump | sed -n '/^Acquire::\(http\|Check-\)/p' >"$root/etc/apt/apt.conf.d/mirror"
	;;
run) exec unshare --mount "$0" enter "${@:2}" ;;
enter) # not chroot(1): the nodes of the cluster need a root that is a mount point
	mount --bind "$root" "$root"
	mkdir -p "$cache/cluster"
	for path in /dev /proc /sys "$cache/cluster"; do
		mount --mkdir --rbind "$path" "$root$path"
	done
	cd "$root"
	pivot_root . mnt
	umount --lazy /mnt
	cd /usr/src/netclaim
	exec env -i PATH=/usr/sbin:/usr/bin HOME=/root NETCLAIM_CACHE="$cache" bash -ec "$3"
	;;
esac
