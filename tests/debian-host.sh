#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# debian-host.sh root SUITE DEB: prints the root directory of a small Debian server that has the dependencies of the package DEB.
# debian-host.sh build SUITE SOURCE: runs `make deb` for the directory SOURCE in that Debian.
# Both systems come from this machine's package mirror, and are kept in the cache.
set -euo pipefail
# shellcheck source=debian.sh
. "$(dirname "$(realpath "$0")")/debian.sh"

suite=$2 dir=$cache/debian-hosts/$2
server=systemd,systemd-sysv,udev,dbus,kmod,ifupdown,iproute2,iputils-ping,procps,busybox

# inside ROOT SCRIPT [SOURCE]: runs the script there, with SOURCE at /usr/src
inside() {
	cp /etc/{hosts,resolv.conf} "$1/etc"
	# shellcheck disable=SC2016 # for the inner shell
	unshare --mount --pid --fork --kill-child sh -ec '
		mount -t proc proc "$0/proc"
		[ -z "$2" ] || mount --bind "$2" "$0/usr/src"
		exec chroot "$0" env -i PATH=/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive sh -ec "$1"' \
		"$1" "$2" "${3:-}" >&2
}

mkdir -p "$dir"
exec {lock}>"$dir/lock"
flock "$lock"
if [ ! -d "$dir/root" ]; then
	command -v debootstrap >/dev/null || cannot "debootstrap is missing: make test-all-deps"
	apt_open "$suite" "$suite" || cannot "the package lists of $suite cannot be had"
	say "making a Debian $suite, once ..."
	rm -rf "$dir/new"
	unshare --mount debootstrap --variant=minbase --include=$server "$suite" "$dir/new" "$(repository "$codename")" >&2
	rm "$dir"/new/var/cache/apt/archives/*.deb
	apt-config dump | sed -n '/^Acquire::\(http\|Check-\)/p' >"$dir/new/etc/apt/apt.conf.d/mirror"
	mv "$dir/new" "$dir/root"
fi

case $1 in
root)
	depends=$(dpkg-deb --field "$3" Depends)
	if ! grep -qsxF "$depends" "$dir/satisfied"; then
		inside "$dir/root" "apt-get -qq update; apt-get -qq --no-install-recommends satisfy '$depends'; apt-get clean"
		echo "$depends" >>"$dir/satisfied"
	fi
	echo "$dir/root"
	;;
build)
	if [ ! -d "$dir/builder" ]; then
		rm -rf "$dir/new"
		cp -a "$dir/root" "$dir/new"
		inside "$dir/new" 'apt-get -qq update; apt-get -qq --no-install-recommends install make ccache'
		mv "$dir/new" "$dir/builder"
	fi
	inside "$dir/builder" 'CCACHE_MAXSIZE=500M make -C /usr/src COMPILER_CACHE=ccache deb' "$3"
	;;
esac
