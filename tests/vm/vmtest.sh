#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# vmtest.sh [--netdevsim | --kernel SUITE | --arm64] [CMDFILE [-t SECONDS] [-j JOBDIR] [-q QEMU_ARGS]]
# Runs CMDFILE in a VM with a current Debian kernel, see vmrun.sh. QEMU and the kernel are fetched
# when they are not there yet, which is all it does without CMDFILE. Ends with CMDFILE's status; with 77 if the VM cannot be had.
# With --netdevsim the kernel is that of this machine's Debian release and has netdevsim, which simulates
# adapters with hundreds of virtual functions; from Linux 7.3 on it has no more than 4. The current kernel has it, too, if
# it can be built here: only from Linux 7.1 on are there receive queues to lease.
# With --kernel it is that of another suite of Debian.
# With --arm64 it is Debian 13's for arm64 with pages of 16 KiB. That VM has no adapters, and the programs of fetch-root.sh.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../debian.sh
. "$here/../debian.sh"

modules=(9p 9pnet_virtio overlay virtio_net virtio_blk ext4 dummy veth bridge vrf 8021q macvlan ipvlan ifb igb igbvf
	sch_tbf sch_ingress cls_bpf act_skbedit vfio-pci vfio_iommu_type1 aer_inject nf_tables nft_ct nft_limit
	nft_socket nft_fib_inet nft_meta_bridge)

dir=$cache/vm suite=trixie-backports must_simulate='' flavour=amd64 root=
of_older=(virtio_pci virtio_console crc32c_generic) # which newer kernels have without a module
if [ "${1:-}" = --netdevsim ]; then
	dir=$cache/vm/netdevsim suite=$codename must_simulate=yes
	modules=("${of_older[@]}" "${modules[@]}")
	shift
elif [ "${1:-}" = --kernel ]; then
	dir=$cache/vm/$2 suite=$2
	modules=("${of_older[@]}" "${modules[@]}")
	shift 2
elif [ "${1:-}" = --arm64 ]; then
	dir=$cache/vm/arm64 suite=trixie flavour=arm64-16k root=$cache/vm/arm64/root
	modules=("${of_older[@]}" "${modules[@]}")
	shift
fi

for tool in cpio modinfo xz; do
	command -v "$tool" >/dev/null || cannot "$tool is missing: make test-deps"
done
[ -x /bin/busybox ] || cannot "busybox is missing: make test-deps"

mkdir -p "$dir"
# two runs at once must not both fill the cache
exec {lock}>"$cache/vm/lock"
flock "$lock"
"$here/get-qemu.sh" "${flavour%%-*}"
# a look a day for a newer kernel is enough, and a cached one does without a network
if [ ! -s "$dir/version" ] || [ -n "$(find "$dir/version" -mtime +0)" ]; then
	status=0
	"$here/fetch-kernel.sh" "$dir" "$suite" "$flavour" || status=$?
	[ -s "$dir/version" ] || exit "$status"
	touch "$dir/version"
fi
if [ -n "$root" ]; then
	"$here/fetch-root.sh" "$root" arm64
elif "$here/build-netdevsim.sh" "$dir" "$suite"; then
	modules+=(netdevsim)
else
	status=$?
	[ -z "$must_simulate" ] || exit $status
fi
# the cache may serve several checkouts, each with an init of its own
sum=$( (cat "$here"/{init,mkinitramfs.sh,netdevsim_split.c,vmtest.sh} "$root/bin/busybox" && echo "${modules[@]}") | cksum | cut -d' ' -f1)
initrd=$dir/initrd.$sum-$(cat "$dir/version").cpio
if [ ! -s "$initrd" ]; then
	say "making the initramfs ..."
	find "$dir" -maxdepth 1 -name 'initrd*' -mtime +0 -delete
	"$here/mkinitramfs.sh" "$dir/modules" "$initrd.new" "$root/bin/busybox" "$here/init" "${modules[@]}"
	mv "$initrd.new" "$initrd"
fi
flock -u "$lock"
[ $# -ge 1 ] || exit 0
command=$(realpath "$1")
shift
[ -z "$root" ] || exec "$here/vmrun.sh" -k "$dir/vmlinuz" -i "$initrd" -a "$root" "$@" "$command"
# two adapters with 7 virtual functions each, on one wire; an IOMMU for vfio-pci, before all that is
# behind it
devices="-device intel-iommu,intremap=on,device-iotlb=on"
for n in 1 2; do
	devices+=" -device pcie-root-port,id=rp$n,chassis=$n,slot=$n -netdev hubport,id=wire$n,hubid=0"
	devices+=" -device igb,bus=rp$n,netdev=wire$n,mac=52:54:00:00:00:0$n"
done
exec "$here/vmrun.sh" -k "$dir/vmlinuz" -i "$initrd" -q "$devices" "$@" "$command"
