#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# build-netdevsim.sh DIR SUITE: builds netdevsim, the kernel's simulated network device, for the kernel
# in DIR, and adds it to DIR/modules. fetch-kernel.sh has fetched that kernel from SUITE. Debian does not
# build netdevsim, but packages its source. A module is built with the compiler of its kernel, so that and
# what it needs are unpacked into a directory and run there. netdevsim_split.c adds zero-copy receive.
set -euo pipefail
# shellcheck source=../debian.sh
. "$(dirname "$(realpath "$0")")/../debian.sh"

dir=$(realpath -m "$1") suite=$2
version=$(cat "$dir/version")
module=$dir/modules/drivers/net/netdevsim/netdevsim.ko
addition=$(dirname "$(realpath "$0")")/netdevsim_split.c
built_with=${module%/*}/addition.c
[ ! -e "$module" ] || ! cmp -s "$addition" "$built_with" || exit 0
[ "$(id -u)" = 0 ] || cannot "no netdevsim: building it needs root"

say "building netdevsim for kernel $version (300 MB to fetch, about a minute) ..."
suites=("$suite")
[[ $suite != *-backports ]] || suites+=("${suite%-backports}")
apt_open "modules-$suite" "${suites[@]}" ||
	cannot "no netdevsim: the package lists of $suite cannot be had"
source=linux-source-$(cut -d. -f1,2 <<<"$version")
headers=linux-headers-$version
# from Debian 13 on they depend on gcc-N-for-host, with which alone the build does not find the options of the compiler
mapfile -t compiler < <("${apt_cache[@]}" depends "$headers" | sed -En 's/^ *Depends: (gcc-[0-9]+).*/\1/p')
tree=$dir/building
rm -rf "$tree"
unpack_with_dependencies "$tree" "$headers" ${compiler[@]+"${compiler[@]}"} make bash dash coreutils sed grep mawk findutils \
	perl-base diffutils || cannot "no netdevsim: $headers and its compiler cannot be fetched"
unpack_packages "$tree" "$source" || cannot "no netdevsim: $source cannot be fetched"
tar -x -I 'xz -T0' -f "$tree/usr/src/$source.tar.xz" -C "$tree" --strip-components=3 \
	"$source/drivers/net/netdevsim"
mv "$tree/netdevsim/netdev.c" "$tree/netdevsim/kernel_netdev.c"
cp "$addition" "$tree/netdevsim/netdev.c"
rm -f "$tree/usr/src/$headers/vmlinux" # with it the module gets type information, which needs pahole
ln -sf mawk "$tree/usr/bin/awk"
mkdir -p "$tree"/{dev,proc}
[ -e "$tree/dev/null" ] || mknod -m 666 "$tree/dev/null" c 1 3
# objtool reads its own limits in /proc
# shellcheck disable=SC2016 # the inner shell has arguments of its own
unshare -m bash -ec 'mount -t proc proc "$1/proc"
	exec chroot "$1" env -i PATH=/usr/bin:/bin make -s -j"$2" -C "$3" M=/netdevsim CONFIG_NETDEVSIM=m modules' \
	- "$tree" "$(nproc)" "/usr/src/$headers" >&2 ||
	cannot "no netdevsim: the source in $source does not compile with netdevsim_split.c"
strip --strip-debug "$tree/netdevsim/netdevsim.ko"
mkdir -p "${module%/*}"
mv "$tree/netdevsim/netdevsim.ko" "$module"
cp "$addition" "$built_with"
rm -rf "$tree"
