#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# node.sh DIRECTORY CGROUP...: a node of local_cluster.py. It becomes the first process of network, mount, PID, UTS and IPC
# namespaces of its own, enters these cgroups and a cgroup namespace, and keeps the container runtime, the kubelet and kube-proxy running.
# DIRECTORY/disk outlives a power failure; /run and the links do not.
# shellcheck disable=SC1091,SC2154 # local_cluster.py writes the settings
set -eu
directory=$1 disk=$1/disk
if [ $$ != 1 ]; then
	exec unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc --propagation private env -i "$0" "$@"
elif [ $# -gt 1 ]; then # without the unshare that waits: with version 2 a cgroup that delegates has no processes
	for cgroup in "${@:2}"; do echo $$ >"$cgroup/cgroup.procs"; done
	exec unshare --cgroup "$0" "$directory"
fi
. "$directory/settings"
export GOGC=400 # less processor time for more memory
export PATH=$directory/containerd/usr/bin:$directory/containerd/usr/sbin:$PATH

# keep NAME COMMAND...: starts it again when it ends. Its pid is in /run/node/NAME.pid.
keep() {
	local what=$1
	shift
	while :; do
		"$@" </dev/null >>"$directory/../$name-$what.log" 2>&1 &
		echo $! >"/run/node/$what.pid"
		wait $! || sleep 1
	done &
}

# pretend FILE VALUE: in this namespace a plain file is in the place of a file of /proc/sys
pretend() {
	local file=/run/node/sysctl/${1//\//.}
	echo "$2" >"$file"
	mount --bind "$file" "/proc/sys/$1"
}

# --- files: the machine's root file system is read-only
mount --bind "$directory" "$directory"
mount -o remount,bind,exec,dev,suid "$directory"
mkdir -p "$disk"/{lib,log,etc,etc.work} "$directory/containerd"
# the mounts below may hide the cache
touch "$directory"/{kubelet,kube-proxy}
mount --bind "${proxy[0]}" "$directory/kube-proxy"
mount --bind "${kubelet[0]}" "$directory/kubelet"
mount --bind "$containerd" "$directory/containerd"
mount -t overlay -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/etc.work" overlay /etc
mount --bind "$disk/lib" /var/lib
mount --bind "$disk/log" /var/log
for path in /run /opt; do mount -t tmpfs -o mode=755 tmpfs $path; done
mkdir -p /run/node/sysctl /run/tmp
export TMPDIR=/run/tmp HOME=/run/tmp
mount -o remount,bind,ro /
mount --bind /dev/null /dev/kmsg # the kubelet would take the OOM kills of the machine for its own

# --- sysctls: only those of the network namespace can be written; the kubelet finds the six that it insists on
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
pretend vm/overcommit_memory 1
pretend vm/panic_on_oom 0
pretend kernel/panic 10
pretend kernel/panic_on_oops 1
pretend kernel/keys/root_maxkeys 1000000
pretend kernel/keys/root_maxbytes 25000000
pretend kernel/random/boot_id "$(cat /proc/sys/kernel/random/uuid)"

# --- /sys with the node's links, read-only. A cgroup file system that is mounted here has the node's cgroup as its root.
hierarchies=$(findmnt -rn -t cgroup,cgroup2 -o TARGET,FSTYPE,FS-OPTIONS | grep '^/sys/fs/cgroup')
umount --recursive /sys
mount -t sysfs -o ro sysfs /sys
[[ $hierarchies = "/sys/fs/cgroup "* ]] || mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
while read -r path type options; do
	mkdir -p "$path"
	mount -t "$type" -o "$options" "$type" "$path"
done <<<"$hierarchies"
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # version 2
	mkdir /sys/fs/cgroup/init
	echo 1 >/sys/fs/cgroup/init/cgroup.procs
	sed 's/[^ ]\+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
fi
mount --make-rshared / # as systemd does; unshare has cut the propagation to the machine

hostname "$name"
[ -e "$disk/etc/machine-id" ] || tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

# --- links: local_cluster.py plugs in the uplink
until [ -e /sys/class/net/eth0 ]; do sleep 0.05; done
for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >"$file"; done # not the machine's
for link in lo eth0; do ip link set $link up; done
ip -batch - <<<"$ip_commands"
echo 1 >/proc/sys/net/ipv4/ip_forward
[[ $addresses != *:* ]] || echo 1 >/proc/sys/net/ipv6/conf/all/forwarding

# --- Services, and masquerading of what leaves the pods' network
run_proxy() {
	# the size of the conntrack table is a setting of the whole machine
	exec "$directory/kube-proxy" "${proxy[@]:1}" --kubeconfig "$directory/proxy.kubeconfig" --cluster-cidr "$all_pods" \
		--proxy-mode "$(cat "$directory/../proxy-mode")" --conntrack-max-per-core 0 --oom-score-adj 0
}
if [ -e "$directory/../proxy-mode" ]; then
	for subnet in ${all_pods//,/ }; do
		[[ $subnet = *:* ]] && iptables=ip6tables || iptables=iptables
		$iptables -t nat -A POSTROUTING -s "$subnet" ! -d "$subnet" -j MASQUERADE
		# Without br_netfilter, a Service's answer to a pod on the same bridge would not be translated. Loading that
		# module would change the machine's own bridges.
		[ -e /proc/sys/net/bridge ] ||
			$iptables -t nat -A POSTROUTING -s "$subnet" -o cni0 -m conntrack --ctstate DNAT -j MASQUERADE
	done
	keep kube-proxy run_proxy
fi

# --- the container runtime; what the machine has configured for its own is left out
for path in /etc/{cni,containerd,containers,crio,nri,cdi}; do
	mkdir -p "$path"
	mount -t tmpfs -o mode=755 tmpfs "$path"
done
mkdir -p /etc/cni/net.d /etc/containerd/certs.d/_default
cat >/etc/cni/net.d/10-bridge.conflist <<-END
	{ "cniVersion": "0.4.0", "name": "pods", "plugins": [
	  { "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
	    "ipam": { "type": "host-local", "dataDir": "/run/cni-ipam", "ranges": $pod_ranges } },
	  { "type": "portmap", "capabilities": { "portMappings": true } } ] }
END
# every image comes from there, whatever registry its name has
echo "server = \"http://$registry\"" >/etc/containerd/certs.d/_default/hosts.toml
# restrict_oom_score_adj, oomScoreAdj: nothing of the node is safer from the OOM killer than the rest of the machine
cat >/etc/containerd/config.toml <<-END
	version = 3
	[plugins."io.containerd.cri.v1.images".pinned_images]
	  sandbox = "localhost/pause"
	[plugins."io.containerd.cri.v1.images".registry]
	  config_path = "/etc/containerd/certs.d"
	[plugins."io.containerd.cri.v1.runtime"]
	  restrict_oom_score_adj = true
	[plugins."io.containerd.cri.v1.runtime".cni]
	  bin_dirs = ["$directory/containerd/usr/lib/cni", "/opt/cni/bin"]
END
socket=/run/$runtime/$runtime.sock
[ "$runtime" != crio ] || . "$directory/crio.sh"

cat >/etc/kubelet.yaml <<-END
	apiVersion: kubelet.config.k8s.io/v1beta1
	kind: KubeletConfiguration
	authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
	authorization: {mode: AlwaysAllow}
	cgroupDriver: cgroupfs
	containerRuntimeEndpoint: unix://$socket
	featureGates: {DRAExtendedResource: true, ResourceHealthStatus: true}
	failCgroupV1: false
	failSwapOn: false
	oomScoreAdj: 0
	maxOpenFiles: $(ulimit -Hn)
	makeIPTablesUtilChains: false
	volumePluginDir: /var/lib/kubelet/volumeplugins
	allowedUnsafeSysctls: [net.ipv4.conf.*]
	clusterDNS: [$dns]
	clusterDomain: cluster.local
	resolvConf: ""
	localStorageCapacityIsolation: false
	evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%", nodefs.inodesFree: "0%"}
	imageGCHighThresholdPercent: 100
	imageGCLowThresholdPercent: 99
END
keep "$runtime" "$runtime"
until [ -S "$socket" ]; do sleep 0.1; done
keep kubelet "$directory/kubelet" "${kubelet[@]:1}" --config /etc/kubelet.yaml --kubeconfig "$directory/kubeconfig" \
	--node-ip "$addresses" --housekeeping-interval 1m -v 2
while :; do sleep 3600; done # a shell reaps the orphans
