#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# packages.sh WHAT: install what a task needs on Debian 12 or 13. Nothing is touched when everything is there already. Run as root.
#
#	build, deb, demo, site   building netclaim, packaging it, showing it, making the web site
#	demo-cluster             showing it in a cluster on this machine
#	cross                    building it for amd64 or arm64 on the other; sysroot.sh has the libraries
#	deploy                   building its image and pushing it to a registry
#	github                   making a release on GitHub
#	unit, format             `make unit` and `make format`; on other systems these two install nothing, and succeed
#	integration              `make test`
#	vm, test, test-all       the test VM, `make check`, `make check-all`
#	libraries                installs nothing: prints the libraries for sysroot.sh, without msgpack
set -euo pipefail

libraries=(libc6-dev libuv1-dev libnghttp2-dev libnanopb-dev libjansson-dev libyaml-dev libcurl4-openssl-dev libc-ares-dev
	libnl-3-dev libnl-genl-3-dev libnl-route-3-dev libnftnl-dev libmnl-dev libcap-ng-dev libseccomp-dev uthash-dev
	libsodium-dev libssl-dev libunistring-dev)
test_libraries=(check libsubunit-dev)
build=(make binutils pkg-config nanopb protobuf-compiler python3 python3-protobuf scdoc "${libraries[@]}")
[ "$("$(dirname "$0")/compiler.sh")" = gcc ] || build+=(clang-22)
cross=(clang-22 lld-22 llvm-22)
python=(python3-venv ca-certificates) # with which tests/python gets its own
deb=(debhelper gcc) # dpkg asks gcc for the architecture
demo=(iproute2 iputils-ping util-linux "${python[@]}")
cluster=(gcc procps iproute2 iptables nftables util-linux busybox-static openssl git "${python[@]}")
vm=(busybox-static kmod xz-utils cpio)
site=(furo python3-myst-parser)
# gcc builds the last release, and small helpers
integration=(gcc ccache "${test_libraries[@]}" jq strace mandoc curl nghttp2-server systemd zsh fish e2fsprogs skopeo ethtool
	containernetworking-plugins dnsmasq-base apparmor "${site[@]}" original-awk time)
tests=("${integration[@]}" clang-22 clang-tidy-22 clang-format-22 libclang-rt-22-dev shellcheck codespell lintian lua5.1)

missing() {
	local p
	for p in "$@"; do
		[ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || echo "$p"
	done
}

what=${1:-build}
if [ "$what" != libraries ] && ! command -v dpkg-query >/dev/null; then
	echo "packages.sh: this is not Debian, so no package is installed; docs/building.md names those that are needed" >&2
	[[ $what = unit || $what = format ]] # their tools exist on other systems, too
	exit
fi
case $what in
libraries) printf '%s\n' "${libraries[@]}" "${test_libraries[@]}"; exit ;;
cross) want=("${build[@]}" "${cross[@]}") ;;
deploy) want=("${build[@]}" git skopeo ca-certificates) ;;
build) want=("${build[@]}") ;;
deb) want=("${build[@]}" "${deb[@]}") ;;
demo) want=("${build[@]}" "${demo[@]}") ;;
demo-cluster) want=("${build[@]}" "${cluster[@]}") ;;
unit) want=("${build[@]}" "${test_libraries[@]}") ;;
format) want=(git clang-format-22 "${python[@]}") ;;
github) want=(gh) ;;
vm) want=("${vm[@]}") ;;
site) want=("${site[@]}") ;;
integration) want=("${build[@]}" "${deb[@]}" "${demo[@]}" "${cluster[@]}" "${integration[@]}") ;;
test | test-all) want=("${build[@]}" "${deb[@]}" "${demo[@]}" "${cluster[@]}" "${vm[@]}" "${tests[@]}") ;;
*) echo "packages.sh: build, deb, demo, demo-cluster, site, cross, deploy, github, unit, format, integration, vm, test, test-all or libraries?" >&2; exit 2 ;;
esac
[ "$what" != test-all ] || want+=("${cross[@]}" qemu-user chromium debootstrap buildah apache2-utils)
mapfile -t need < <(missing "${want[@]}")
needs_msgpack=
[[ " ${want[*]} " != *" libc6-dev "* ]] || pkg-config --exists msgpack 2>/dev/null || pkg-config --exists msgpack-c 2>/dev/null || needs_msgpack=yes
[ ${#need[@]} -gt 0 ] || [ -n "$needs_msgpack" ] || exit 0

[ "$(id -u)" = 0 ] || { echo "packages.sh: these are missing and need root to install: ${need[*]}${needs_msgpack:+ msgpack}" >&2; exit 1; }
echo "installing ${#need[@]} packages from this machine's own sources ..." >&2
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update
if [ -n "$needs_msgpack" ]; then # its package has another name from Debian 13 on
	if apt-cache show libmsgpack-c-dev >/dev/null 2>&1; then need+=(libmsgpack-c-dev); else need+=(libmsgpack-dev); fi
fi
apt-get -qq -y --no-install-recommends install "${need[@]}" >/dev/null
