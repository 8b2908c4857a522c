#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# lab.sh: a real containerd with NRI, in a mount, network and pid namespace of its own.
#
#   lab.sh fetch [VERSION]   fetch containerd 1.7 and 2.1, or this one; runc and CNI plugins; make an image
#   lab.sh up VERSION        make the namespaces, start that containerd in them
#   lab.sh in VERSION CMD... run a command inside
#   lab.sh cri VERSION ...   talk to it as a kubelet, see cri.py --help
#   lab.sh ctr VERSION ...   containerd's own client
#   lab.sh ctd-stop|ctd-kill|ctd-start VERSION [NEWER]
#                            end containerd alone, by SIGTERM or SIGKILL; start it again, or a newer one
#   lab.sh down VERSION      end everything inside
#
# VERSION is 17, or one of 20 to 24. Debian has 1.7 and 2.1; the others are built from their Go modules.
# Nothing is installed. Inside, /run is the lab's own: from outside it is $NETCLAIM_LAB/VERSION/run
# (default of NETCLAIM_LAB: /tmp/netclaim-lab). Ends with 77 if the programs cannot be had.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../debian.sh
. "$here/../debian.sh"

programs=$cache/containerd
image=localhost/netclaim/pause:1
cgroup=netclaim-lab
socket=/run/containerd/containerd.sock
declare -A built=([20]=v2.0.14 [22]=v2.2.10 [23]=v2.3.8 [24]=v2.4.3)

# --- programs ------------------------------------------------------------------------------------

fetched() { [ -e "$programs/$1/fetched" ]; }

# unpack_from DIR SUITE PACKAGE...
unpack_from() {
	local dir=$1 suite=$2
	shift 2
	apt_open "$suite" "$suite" || cannot "the package lists of $suite cannot be had"
	unpack_packages "$dir" "$@" || cannot "$suite: $* cannot be fetched"
}

# fetch_version VERSION SUITE: containerd and the CNI plugins of SUITE, runc of this machine's own
# Debian, since a newer one wants a newer libc
fetch_version() {
	local dir=$programs/$1
	fetched "$1" && return
	say "fetching containerd of $2 (60 MB) ..."
	rm -rf "$dir"
	unpack_from "$dir" "$2" containerd containernetworking-plugins
	unpack_from "$dir" "$codename" runc
	say "$("$dir/usr/bin/containerd" --version)"
	touch "$dir/fetched"
}

# build_version VERSION GO-VERSION
build_version() {
	local dir=$programs/$1 module=github.com/containerd/containerd/v2 go
	fetched "$1" && return
	go=$(PATH=$cache/tools/bin:$PATH:/usr/local/go/bin type -P go) || cannot "there is no Go toolchain here: containerd $2 cannot be built"
	say "building containerd $2 (some minutes) ..."
	rm -rf "$dir"
	unpack_from "$dir" forky containernetworking-plugins
	unpack_from "$dir" "$codename" runc
	# in its own directory: `go install NAME@VERSION` refuses a module that excludes others, as 2.0 does
	"$go" mod download "$module@$2" || cannot "containerd $2 cannot be fetched"
	CGO_ENABLED=0 GOBIN=$dir/usr/bin "$go" install -C "$("$go" env GOMODCACHE)/$module@$2" -mod=readonly \
		-ldflags "-s -w -X $module/version.Version=$2" -tags 'no_btrfs no_devmapper no_zfs no_aufs' \
		./cmd/{containerd,containerd-shim-runc-v2,ctr} || cannot "containerd $2 cannot be built"
	touch "$dir/fetched"
}

make_image() {
	local binary
	binary=$(mktemp)
	gcc -D_GNU_SOURCE -Wall -Werror -static -Os -s -o "$binary" "$here/pause.c"
	"$here/mkimage.py" "$binary" "$programs/pause.tar.new" "$image"
	mv "$programs/pause.tar.new" "$programs/pause.tar"
	rm "$binary"
}

fetch() {
	local lock
	mkdir -p "$programs"
	exec {lock}>"$programs/lock"
	flock "$lock"
	[ "${1:-17}" != 17 ] || fetch_version 17 trixie
	[ "${1:-21}" != 21 ] || fetch_version 21 forky
	[ -z "${built[${1:-17}]:-}" ] || build_version "$1" "${built[$1]}"
	if [ ! "$programs/pause.tar" -nt "$here/pause.c" ] || [ ! "$programs/pause.tar" -nt "$here/mkimage.py" ]; then
		make_image
	fi
	exec {lock}>&-
}

# --- one lab -------------------------------------------------------------------------------------

# wait_for SECONDS COMMAND...: until the command succeeds
wait_for() {
	local deadline=$((SECONDS + $1))
	shift
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || return 1
		sleep 0.1
	done
}

gone() { [ ! -e "/proc/$1" ]; }
inside() { nsenter -t "$(cat "$state/init.pid")" -m -n -p -- "$@"; }
ctr() { inside "$root/usr/bin/ctr" -a $socket "$@"; }

write_configuration() {
	local runc
	runc=$(PATH=$root/usr/sbin:$root/usr/bin type -P runc)
	mkdir -p "$state/cni" "$state/nri-plugins" "$state/nri-conf"
	# no masquerading: neither iptables nor nft is needed
	cat >"$state/cni/10-lab.conflist" <<-END
		{ "cniVersion": "0.4.0", "name": "lab", "plugins": [
		  { "type": "bridge", "bridge": "labbr0", "isDefaultGateway": true, "ipMasq": false,
		    "ipam": { "type": "host-local", "dataDir": "/run/cni-ipam",
		      "ranges": [ [ { "subnet": "10.213.7.0/24" } ], [ { "subnet": "fd00:213:7::/64" } ] ] } } ] }
	END
	# restrict_oom_score_adj: root without CAP_SYS_RESOURCE may not lower it
	if [ "$version" -lt 21 ]; then
		cat <<-END
			version = 2
			[plugins."io.containerd.grpc.v1.cri"]
			  sandbox_image = "$image"
			  restrict_oom_score_adj = true
			  enable_cdi = true
			  cdi_spec_dirs = ["/run/cdi"]
			  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
			    runtime_type = "io.containerd.runc.v2"
			    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
			      BinaryName = "$runc"
			  [plugins."io.containerd.grpc.v1.cri".cni]
			    bin_dir = "$root/usr/lib/cni"
			    conf_dir = "$state/cni"
		END
	else
		cat <<-END
			version = 3
			[plugins."io.containerd.cri.v1.images".pinned_images]
			  sandbox = "$image"
			[plugins."io.containerd.cri.v1.runtime"]
			  restrict_oom_score_adj = true
			  cdi_spec_dirs = ["/run/cdi"]
			  [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
			    runtime_type = "io.containerd.runc.v2"
			    [plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
			      BinaryName = "$runc"
			  [plugins."io.containerd.cri.v1.runtime".cni]
			    bin_dirs = ["$root/usr/lib/cni"]
			    conf_dir = "$state/cni"
		END
	fi >"$state/config.toml"
	cat >>"$state/config.toml" <<-END
		[plugins."io.containerd.nri.v1.nri"]
		  disable = false
		  socket_path = "/run/nri/nri.sock"
		  plugin_path = "$state/nri-plugins"
		  plugin_config_path = "$state/nri-conf"
	END
	[ "$version" -lt 22 ] || printf '%s\n' '[plugins."io.containerd.nri.v1.nri".default_validator]' '  enable = true' >>"$state/config.toml"
	sed -i "1a root = \"$state/root\"\nstate = \"/run/containerd\"" "$state/config.toml"
}

start_containerd() {
	# shellcheck disable=SC2016 # the inner shell's own pid
	inside env PATH="$root/usr/bin:$root/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin" setsid sh -c \
		'echo $$ >"$0/containerd.pid"; exec containerd -c "$0/config.toml" --log-level debug' \
		"$state" </dev/null >>"$state/containerd.log" 2>&1 &
	echo $! >"$state/nsenter.pid"
	wait_for 60 ctr version && return
	say "containerd does not answer; the end of $state/containerd.log:"
	tail -5 "$state/containerd.log" >&2
	return 1
}

# end_containerd SIGNAL; nsenter ends with it
end_containerd() {
	inside kill "-$1" "$(cat "$state/containerd.pid")"
	wait_for 30 gone "$(cat "$state/nsenter.pid")"
}

up() {
	if ! fetched "$version" || [ ! -e "$programs/pause.tar" ]; then fetch "$version"; fi
	[ ! -e "$state" ] || { say "$state is there already: lab.sh down $version"; exit 1; }
	mkdir -p "$state/run" "$state/root"
	write_configuration
	mkfifo "$state/ready"
	# containerd's root is a tmpfs: its overlays cannot stand on another overlay. The first process
	# stays a shell, which reaps.
	# shellcheck disable=SC2016 # expanded by the inner shell
	unshare -m -n -p -f --mount-proc --propagation private --kill-child sh -ec '
		mount -t tmpfs -o mode=711 tmpfs "$0/root"
		mount --bind "$0/run" /run
		mkdir -p /run/netns /run/cdi /run/nri
		mount --make-rshared / # as systemd does on a node
		ip link set lo up
		echo ready >"$0/ready"
		while :; do sleep 3600; done' "$state" </dev/null >"$state/init.log" 2>&1 &
	echo $! >"$state/unshare.pid"
	timeout 10 cat "$state/ready" >/dev/null || { cat "$state/init.log" >&2; exit 1; }
	tr -d ' ' <"/proc/$!/task/$!/children" >"$state/init.pid"
	start_containerd
	ctr -n k8s.io images import "$programs/pause.tar" >/dev/null
}

down() {
	local dir pid
	pid=$(cat "$state/unshare.pid")
	kill -KILL "$pid" 2>/dev/null || true
	wait_for 10 gone "$pid"
	wait_for 10 gone "$(cat "$state/nsenter.pid")"
	for dir in "/sys/fs/cgroup/$cgroup" /sys/fs/cgroup/*/"$cgroup"; do
		[ ! -d "$dir" ] || find "$dir" -depth -type d -exec rmdir {} + 2>/dev/null || true
	done
	rm -r "$state"
}

usage() {
	sed -n '5,16s/^# *//p' "$0" >&2
	exit 2
}

command=${1:-}
[ "$command" != fetch ] || { fetch "${2:-}"; exit; }
version=${2:-}
[[ $version = 17 || $version = 2[0-4] ]] || usage
shift 2
root=$programs/$version
state=${NETCLAIM_LAB:-/tmp/netclaim-lab}/$version

case $command in
up) up ;;
down) down ;;
in) inside "$@" ;;
cri) inside "$here/cri.py" "$@" ;;
ctr) ctr "$@" ;;
ctd-stop) end_containerd TERM ;;
ctd-kill) end_containerd KILL ;;
ctd-start) root=$programs/${1:-$version} && start_containerd ;;
*) usage ;;
esac
