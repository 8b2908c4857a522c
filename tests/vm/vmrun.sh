#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# vmrun.sh -k VMLINUZ -i INITRD [-a ROOT] [-t SECONDS] [-j JOBDIR] [-q QEMU_ARGS] CMDFILE
# Boots a VM whose root is this machine's / (read-only, with a tmpfs on top), runs CMDFILE in it with
# bash, prints its output as it comes and ends with its status: 124 if it took longer than SECONDS,
# 125 if the VM ended without telling one, 123 if the emulator failed, where another try helps: now and then a
# processor stands still or runs outdated code, or QEMU ends by an assertion of its own. JOBDIR is /mnt/job there, writable;
# serial.log, output.log and qemu.log are left in it. CMDFILE finds NETCLAIM_VM=1 and NETCLAIM_CACHE in its environment.
# /tmp, /run and /dev are the VM's own, but the project, the cache and NETCLAIM_BUILD are seen in it
# wherever they are. NETCLAIM_VM_PARAMETERS are more parameters of the kernel.
# NETCLAIM_VM_ACCEL is QEMU's accelerator, such as kvm; by default QEMU emulates the processor.
# With -a the VM is an arm64 machine, always emulated, and its root is the directory ROOT.
set -euo pipefail
# shellcheck source=../debian.sh
. "$(dirname "$(realpath "$0")")/../debian.sh"

kernel='' initrd='' seconds=300 job='' arm64_root='' extra=()
while getopts k:i:a:t:j:q: option; do
	case $option in
	k) kernel=$OPTARG ;;
	i) initrd=$OPTARG ;;
	a) arm64_root=$(realpath "$OPTARG") ;;
	t) seconds=$OPTARG ;;
	j) job=$OPTARG ;;
	q) read -ra more <<<"$OPTARG" && extra+=("${more[@]}") ;;
	*) exit 2 ;;
	esac
done
shift $((OPTIND - 1))
if [ -z "$job" ]; then
	job=$(mktemp -d)
	trap 'rm -rf "$job"' EXIT
fi
mkdir -p "$job"
rm -f "$job/rc"
cp "$1" "$job/cmd"
# KVM must be asked for: inside another VM /dev/kvm may be there and not work
accel=${NETCLAIM_VM_ACCEL:-tcg,thread=multi}
machine=(qemu-system-x86_64 -M "q35,kernel-irqchip=split" -cpu max) console=ttyS0
if [ -n "$arm64_root" ]; then
	# the processor of a Raspberry Pi 5
	machine=(qemu-system-aarch64 -M "virt,gic-version=3" -cpu cortex-a76) console=ttyAMA0 accel=tcg,thread=multi
fi

# Directories that the VM's own mounts would hide, or that its own root lacks; its init makes them appear.
root=$(realpath "$(dirname "$(realpath "$0")")/../..")
hidden=()
show() {
	local path known
	path=$(realpath -m "$1")
	[[ -n $arm64_root || $path =~ ^/(tmp|run|dev)/ ]] || return 0
	for known in ${hidden[@]+"${hidden[@]}"}; do
		[[ $path/ != "$known"/* ]] || return 0
	done
	if [[ $path =~ [^A-Za-z0-9/._+@%=~-] ]]; then
		say "the VM cannot be shown $path: put it elsewhere, or under a name without such characters"
		exit 125
	fi
	hidden+=("$path")
}
show "$root"
show "$cache"
[ -z "${NETCLAIM_BUILD:-}" ] || show "$(cd "$root" && realpath -m "$NETCLAIM_BUILD")"

# what the kernel does not know it hands to its init as environment
environment="NETCLAIM_VM=1 NETCLAIM_CACHE=$cache"
[ -z "$arm64_root" ] || environment+=" NETCLAIM_ROOT=$arm64_root"
[ ${#hidden[@]} = 0 ] || environment+=" NETCLAIM_SHOWN=$(IFS=:; echo "${hidden[*]}")"
say "booting kernel $(basename "$initrd" .cpio | cut -d- -f2-), ${accel%%,*}, at most $seconds s ..."
# Says every half minute that nothing was printed yet, and ends the VM when nothing is printed for minutes and its kernel has not
# booted, or reports a processor that does nothing. Runs until its standard input is closed, whose other end this script alone has: however the
# script ends, nothing is left, nor the VM.
watch() {
	local size=0 last=-1 silent=0 looks=0 most=${NETCLAIM_VM_SILENCE:-300}
	while read -rt 10 || [ $? -gt 128 ]; do
		size=$(stat -c %s "$job/output.log" 2>/dev/null || echo 0)
		silent=$((size == last ? silent + 10 : 0)) last=$size looks=$((looks + 1))
		[ "$size" != 0 ] || [ $((looks % 3)) != 0 ] || say "still booting ..."
		if { [ $silent -ge $((most / 2)) ] && [ "$size" = 0 ] && [ ! -s "$job/serial.log" ]; } ||
			{ [ $silent -ge "$most" ] && grep -aq 'rcu.* detected stalls' "$job/serial.log"; }; then
			touch "$job/still"
			break
		fi
	done
	[ ! -s "$job/qemu.pid" ] || kill -KILL "$(cat "$job/qemu.pid")"
}
rm -f "$job/still" "$job/qemu.pid"
exec {watched}> >(watch)
watcher=$!
status=0
# Without huge pages: khugepaged has the lowest priority, and while other tasks keep it from running in the middle of its work, mounts
# and control groups wait for it, half a minute each.
parameters="console=$console panic=-1 quiet mitigations=off no_timer_check intel_iommu=on random.trust_cpu=on transparent_hugepage=never"
parameters+=" init_on_alloc=0" # clearing each page is slow under emulation
# Before other work on this machine: an emulated processor that waits for a real one loses time. The scheduler first divides the
# processors among sessions (sched_autogroup_enabled), so nice alone has no effect on other sessions.
[ "$(ps -o sid= $$ | tr -d ' ')" != $$ ] || echo -10 2>/dev/null >"/proc/$$/autogroup" || true
timeout --foreground "$seconds" nice -n -10 "${machine[@]}" -nodefaults -no-user-config -display none -no-reboot \
	-monitor none -accel "$accel" -smp 2 -m 2G \
	-kernel "$kernel" -initrd "$initrd" \
	-append "$parameters ${NETCLAIM_VM_PARAMETERS:-} $environment" \
	-serial file:"$job/serial.log" \
	"${extra[@]}" \
	-device virtio-serial-pci -device virtconsole,chardev=out \
	-chardev stdio,id=out,signal=off,logfile="$job/output.log" \
	-virtfs local,path=/,mount_tag=root,security_model=none,readonly=on,multidevs=remap \
	-virtfs local,path="$job",mount_tag=job,security_model=none \
	-pidfile "$job/qemu.pid" \
	</dev/null 2>"$job/qemu.log" {watched}>&- || status=$?
rm -f "$job/qemu.pid"
exec {watched}>&-
wait $watcher || true

if [ -e "$job/still" ]; then
	say "the VM stands still; the end of its kernel's log:"
	tail -20 "$job/serial.log" >&2 || true
	exit 123
fi
say "$(grep -ao 'vm: .*' "$job/serial.log" | tr -d '\r' | paste -sd';')"
if [ $status = 124 ]; then
	say "the VM did not end within $seconds s; the end of its kernel's log:"
	tail -20 "$job/serial.log" >&2
	exit 124
fi
[ -s "$job/rc" ] && exit "$(cat "$job/rc")"
say "the VM ended without a status (QEMU: $status)"
cat "$job/qemu.log" >&2
tail -20 "$job/serial.log" >&2
[ $status != 134 ] || exit 123 # an assertion of QEMU's
# The kernel patches its own code behind a breakpoint. QEMU can still run that breakpoint after the kernel has removed it.
! grep -aq 'Oops: int3' "$job/serial.log" || exit 123
exit 125
