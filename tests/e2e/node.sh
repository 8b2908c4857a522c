#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Makes a node of the test VM, whose command this is: containerd, kubelet, and agent.py for the tests. Each is started
# again when it ends. The disk keeps the directories of both, so the node's pods outlive a power failure.
# shellcheck disable=SC1091,SC2154 # real_cluster.py writes the settings
set -eu
. /mnt/job/settings
containerd=$NETCLAIM_CACHE/containerd/21
export PATH=$containerd/usr/bin:$containerd/usr/sbin:$PATH

# keep NAME COMMAND...: its pid is in /run/node/NAME.pid
keep() {
	local name=$1
	shift
	while :; do
		"$@" </dev/null >>"/mnt/job/$name.log" 2>&1 &
		echo $! >"/run/node/$name.pid"
		wait $! || true
	done &
}

mkdir -p /run/node /disk /etc/cni/net.d /etc/containerd/certs.d/_default
mount /dev/vda /disk
for directory in kubelet containerd cni; do
	mkdir -p /disk/$directory /var/lib/$directory
	mount --bind /disk/$directory /var/lib/$directory
done
mount --make-rshared / # as systemd does
mount -t securityfs securityfs /sys/kernel/security # where it is, containerd confines containers by AppArmor
hostname "$name"
: >/etc/resolv.conf
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

ip address add "$address" dev eth0
ip link set eth0 up
ip route add default via "$host"
echo 1 >/proc/sys/net/ipv4/ip_forward # for pods
# the adapters, as a node names them
ip link set eth1 name ens1f0
ip link set eth2 name ens2f0
ip link set ens1f0 up
ip link set ens2f0 up
# one whose receive queues can be leased
if [ -e /sys/bus/netdevsim ]; then
	echo "7 1 8" >/sys/bus/netdevsim/new_device
	ip link set "$(ls /sys/bus/netdevsim/devices/netdevsim7/net)" name ens3f0
	ip link set ens3f0 up
fi
keep agent /usr/bin/python3 "$tests/agent.py" "${address%/*}"

cat >/etc/cni/net.d/10-bridge.conflist <<-END
	{ "cniVersion": "0.4.0", "name": "pods", "plugins": [
	  { "type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
	    "ipam": { "type": "host-local", "dataDir": "/run/cni-ipam",
	      "ranges": [ [ { "subnet": "10.213.7.0/24" } ], [ { "subnet": "fd00:213:7::/64" } ] ] } } ] }
END
# every image comes from there, whatever registry its name has
echo "[host.\"http://$registry\"]" >/etc/containerd/certs.d/_default/hosts.toml
cat >/etc/containerd/config.toml <<-END
	version = 3
	[plugins."io.containerd.cri.v1.images".pinned_images]
	  sandbox = "localhost/pause"
	[plugins."io.containerd.cri.v1.images".registry]
	  config_path = "/etc/containerd/certs.d"
	[plugins."io.containerd.cri.v1.runtime".cni]
	  bin_dirs = ["$containerd/usr/lib/cni"]
	[plugins."io.containerd.nri.v1.nri"]
	  disable = false
END
# the VM has no systemd; disk and memory are small
cat >/etc/kubelet.yaml <<-END
	apiVersion: kubelet.config.k8s.io/v1beta1
	kind: KubeletConfiguration
	authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
	authorization: {mode: AlwaysAllow}
	cgroupDriver: cgroupfs
	containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
	failSwapOn: false
	resolvConf: ""
	localStorageCapacityIsolation: false
	evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%", nodefs.inodesFree: "0%"}
	imageGCHighThresholdPercent: 100
	imageGCLowThresholdPercent: 99
END
keep containerd containerd
until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done
keep kubelet "${kubelet[@]}" --config /etc/kubelet.yaml --kubeconfig /mnt/job/kubeconfig \
	--hostname-override "$name" --node-ip "${address%/*}" --housekeeping-interval 1m
while sleep 60; do uptime; done # vmrun.sh takes a long silence for a processor that stands still
