#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# packages.sh WHAT: install what a task needs on Debian 12 or 13. Nothing is touched when everything is there already. Run as root.
#
#	build, deb, demo, site   building netclaim, packaging it, showing it, making the web site
#	demo-cluster             showing it in a cluster on this machine
#	cross ARCH               building it for amd64 or arm64 on the other; sysroot.sh has the libraries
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
build=(gcc make pkg-config nanopb protobuf-compiler python3 python3-protobuf scdoc "${libraries[@]}")
deb=(debhelper)
demo=(iproute2 iputils-ping util-linux python3-grpcio python3-msgpack)
cluster=(procps iproute2 iptables nftables util-linux busybox-static openssl ca-certificates git python3-yaml)
vm=(busybox-static kmod xz-utils cpio)
site=(furo python3-myst-parser)
integration=(ccache "${test_libraries[@]}" jq strace mandoc python3-pytest python3-pytest-xdist python3-jsonschema curl python3-h2
	nghttp2-server systemd python3-prometheus-client zsh fish e2fsprogs skopeo ethtool containernetworking-plugins dnsmasq-base
	apparmor python3-markdown "${site[@]}" original-awk time)
tests=("${integration[@]}" clang clang-tidy cppcheck shellcheck codespell lintian clang-format-19 python3-mypy python3-venv lua5.1)

missing() {
	local p
	for p in "$@"; do
		[ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || echo "$p"
	done
}

# compiler_for ARCH: the package of its compiler
compiler_for() {
	case $1 in
	"$(dpkg --print-architecture)") echo gcc ;;
	amd64) echo gcc-x86-64-linux-gnu ;;
	arm64) echo gcc-aarch64-linux-gnu ;;
	*) echo "packages.sh: cross amd64 or cross arm64?" >&2; return 2 ;;
	esac
}

what=${1:-build}
if [ "$what" != libraries ] && ! command -v dpkg-query >/dev/null; then
	echo "packages.sh: this is not Debian, so no package is installed; docs/building.md names those that are needed" >&2
	[[ $what = unit || $what = format ]] # their tools exist on other systems, too
	exit
fi
case $what in
libraries) printf '%s\n' "${libraries[@]}" "${test_libraries[@]}"; exit ;;
cross) want=("${build[@]}" "$(compiler_for "${2:-}")") ;;
deploy) want=("${build[@]}" git skopeo ca-certificates) ;;
build) want=("${build[@]}") ;;
deb) want=("${build[@]}" "${deb[@]}") ;;
demo) want=("${build[@]}" "${demo[@]}") ;;
demo-cluster) want=("${build[@]}" "${cluster[@]}") ;;
unit) want=("${build[@]}" "${test_libraries[@]}") ;;
format) want=(git clang-format-19 python3-venv) ;;
github) want=(gh) ;;
vm) want=("${vm[@]}") ;;
site) want=("${site[@]}") ;;
integration) want=("${build[@]}" "${deb[@]}" "${demo[@]}" "${cluster[@]}" "${integration[@]}") ;;
test | test-all) want=("${build[@]}" "${deb[@]}" "${demo[@]}" "${cluster[@]}" "${vm[@]}" "${tests[@]}") ;;
*) echo "packages.sh: build, deb, demo, demo-cluster, site, cross, deploy, github, unit, format, integration, vm, test, test-all or libraries?" >&2; exit 2 ;;
esac
[ "$what" != test-all ] || want+=("$(compiler_for arm64)" qemu-user chromium debootstrap buildah apache2-utils)
# msgpack-c is libmsgpack-dev on Debian 12 and libmsgpack-c-dev from 13 on
mapfile -t need < <(missing "${want[@]}")
if [[ " ${want[*]} " = *" gcc "* ]] && ! pkg-config --exists msgpack 2>/dev/null && ! pkg-config --exists msgpack-c 2>/dev/null; then
	need+=(msgpack)
fi
# libclang_rt holds the sanitizers; its package carries clang's version
if [[ $what = test* ]] && ! compgen -G '/usr/lib/llvm-*/lib/clang/*/lib/linux/libclang_rt.fuzzer-*.a' >/dev/null; then
	need+=(libclang-rt)
fi
[ ${#need[@]} -eq 0 ] && exit 0

[ "$(id -u)" = 0 ] || { echo "packages.sh: these are missing and need root to install: ${need[*]}" >&2; exit 1; }
echo "installing ${#need[@]} packages from this machine's own sources ..." >&2
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update
for i in "${!need[@]}"; do
	case ${need[i]} in
	msgpack)
		if apt-cache show libmsgpack-c-dev >/dev/null 2>&1; then need[i]=libmsgpack-c-dev; else need[i]=libmsgpack-dev; fi ;;
	libclang-rt)
		v=$(apt-cache depends clang | sed -n 's/^ *Depends: clang-\([0-9]*\)$/\1/p')
		need[i]=libclang-rt-$v-dev ;;
	esac
done
apt-get -qq -y --no-install-recommends install "${need[@]}" >/dev/null
