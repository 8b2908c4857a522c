#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# packages.sh WHAT: install what a task needs on Debian 12 or 13. Nothing is touched when everything is there already. Run as root.
#
#	build, deb, demo, site   building netclaim, packaging it, showing it, making the web site
#	demo-cluster             showing it in a cluster on this machine
#	cross ARCH               building it for amd64 or arm64 on the other; sysroot.sh has the libraries
#	deploy                   building its image and pushing it to a registry
#	vm, test, test-all       the test VM, `make check`, `make check-all`
#	libraries                installs nothing: prints the libraries for sysroot.sh, without msgpack
set -euo pipefail

libraries=(libc6-dev libuv1-dev libnghttp2-dev libnanopb-dev libjansson-dev libyaml-dev libcurl4-openssl-dev libc-ares-dev
	libnl-3-dev libnl-genl-3-dev libnl-route-3-dev libnftnl-dev libmnl-dev libcap-ng-dev libseccomp-dev uthash-dev)
test_libraries=(check libsubunit-dev)
build=(gcc make pkg-config nanopb protobuf-compiler python3-protobuf scdoc "${libraries[@]}")
deb=(debhelper)
demo=(iproute2 iputils-ping util-linux python3-grpcio python3-msgpack)
cluster=(iproute2 util-linux busybox-static openssl ca-certificates git python3-yaml)
vm=(busybox-static kmod xz-utils cpio)
site=(mandoc python3-markdown scdoc)
tests=(ccache clang clang-tidy cppcheck "${test_libraries[@]}" jq procps strace shellcheck codespell mandoc
	python3-pytest python3-pytest-xdist python3-yaml python3-jsonschema git curl openssl python3-h2 nghttp2-server
	systemd python3-prometheus-client zsh fish e2fsprogs skopeo ethtool nftables containernetworking-plugins dnsmasq-base apparmor
	lintian clang-format-19 python3-mypy python3-venv)
# what release 0.1.0 needs besides, which tests/compat builds
tests+=(libsmartcols-dev)
# the web site, and the peak memory of a command in `make bench`
tests+=(python3-markdown time)
ruff_version=0.17.8

# install_program PACKAGE PROGRAM: takes only the program from a package that would start a server
install_program() {
	local dir
	dir=$(mktemp -d)
	chmod 755 "$dir"
	(cd "$dir" && apt-get -qq download "$1" >/dev/null 2>&1 && dpkg-deb -x "$1"_*.deb .)
	install -m 755 "$dir/usr/bin/$2" "/usr/local/bin/$2"
	rm -rf "$dir"
}

# Debian 12 has no ruff: the program is taken from its package at PyPI
install_ruff() {
	local dir
	dir=$(mktemp -d)
	/usr/bin/python3 -m venv "$dir"
	"$dir/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "ruff==$ruff_version"
	install -m 755 "$dir/bin/ruff" /usr/local/bin/ruff
	rm -rf "$dir"
}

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
	echo "packages.sh: this is not Debian; docs/building.md names the packages to install" >&2
	exit 1
fi
case $what in
libraries) printf '%s\n' "${libraries[@]}" "${test_libraries[@]}"; exit ;;
cross) want=("${build[@]}" "$(compiler_for "${2:-}")") ;;
deploy) want=("${build[@]}" git skopeo ca-certificates) ;;
build) want=("${build[@]}") ;;
deb) want=("${build[@]}" "${deb[@]}") ;;
demo) want=("${build[@]}" "${demo[@]}") ;;
demo-cluster) want=("${build[@]}" "${cluster[@]}") ;;
vm) want=("${vm[@]}") ;;
site) want=("${site[@]}") ;;
test | test-all) want=("${build[@]}" "${deb[@]}" "${demo[@]}" "${cluster[@]}" "${vm[@]}" "${tests[@]}") ;;
*) echo "packages.sh: build, deb, demo, demo-cluster, site, cross, deploy, vm, test, test-all or libraries?" >&2; exit 2 ;;
esac
[ "$what" != test-all ] || want+=("$(compiler_for arm64)" qemu-user chromium)
# msgpack-c is libmsgpack-dev on Debian 12 and libmsgpack-c-dev from 13 on
mapfile -t need < <(missing "${want[@]}")
if [[ " ${want[*]} " = *" gcc "* ]] && ! pkg-config --exists msgpack 2>/dev/null && ! pkg-config --exists msgpack-c 2>/dev/null; then
	need+=(msgpack)
fi
# libclang_rt holds the sanitizers; its package carries clang's version
if [[ $what = test* ]] && ! compgen -G '/usr/lib/llvm-*/lib/clang/*/lib/linux/libclang_rt.fuzzer-*.a' >/dev/null; then
	need+=(libclang-rt)
fi
if [[ $what = test* ]] && ! command -v promtool >/dev/null; then
	need+=(promtool)
fi
if [ "$what" = test-all ] && ! command -v docker-registry >/dev/null; then
	need+=(docker-registry)
fi
if [[ $what = test* ]] && [ "$(/usr/local/bin/ruff --version 2>/dev/null)" != "ruff $ruff_version" ]; then
	need+=(ruff)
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
	promtool)
		install_program prometheus promtool
		unset "need[i]" ;;
	docker-registry)
		install_program docker-registry docker-registry
		unset "need[i]" ;;
	ruff)
		needs_ruff=yes
		unset "need[i]" ;;
	esac
done
[ ${#need[@]} -eq 0 ] || apt-get -qq -y --no-install-recommends install "${need[@]}" >/dev/null
[ -z "${needs_ruff:-}" ] || install_ruff
