#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch-root.sh DIR ARCH: the root file system for a VM that cannot run this machine's programs, unpacked into DIR. It has
# this machine's Debian release, for whose libraries netclaim is cross-built.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../debian.sh
. "$here/../debian.sh"

root=$(realpath -m "$1") apt_architecture=$2

packages=(bash dash coreutils sed grep mawk findutils libc-bin base-passwd netbase mount util-linux procps busybox-static
	iproute2 iputils-ping ethtool nftables dnsmasq-base containernetworking-plugins openssl curl strace python3)
mapfile -t -O ${#packages[@]} packages < <("$here/../../scripts/packages.sh" libraries)
if [ "$codename" = bookworm ]; then packages+=(libmsgpack-dev); else packages+=(libmsgpack-c-dev); fi

wanted="$codename ${packages[*]} $(cksum <"$0")"
[ "$(cat "$root/.packages" 2>/dev/null)" != "$wanted" ] || exit 0

say "fetching Debian's programs for $apt_architecture ..."
apt_open "root-$apt_architecture" "$codename" "$codename-updates" "$codename-security" ||
	cannot "the package lists of $codename for $apt_architecture cannot be had"
rm -rf "$root.new"
unpack_with_dependencies "$root.new" "${packages[@]}" || cannot "the programs for $apt_architecture cannot be had"
# what an installer and the packages' scripts would do
for name in bin sbin lib; do
	[ ! -L "$root.new/$name" ] || continue
	cp -a --no-clobber "$root.new/$name" "$root.new/usr"
	rm -r "${root:?}.new/$name"
	ln -s "usr/$name" "$root.new/$name"
done
install -m 600 /dev/null "$root.new/etc/shadow"
touch "$root.new/etc/resolv.conf"
cp "$root.new/usr/share/base-passwd/passwd.master" "$root.new/etc/passwd"
cp "$root.new/usr/share/base-passwd/group.master" "$root.new/etc/group"
echo "127.0.0.1 localhost" >"$root.new/etc/hosts"
ln -s mawk "$root.new/usr/bin/awk"
rm -rf "$root.new/var/run"
ln -s ../run "$root.new/var/run"
echo "$wanted" >"$root.new/.packages"
rm -rf "$root"
mv "$root.new" "$root"
