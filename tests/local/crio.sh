# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # node.sh reads this file
# Configures the machine's crio, pinns and conmon for a node. Everything that is not set here is CRI-O's default.
mkdir -p /etc/crio/crio.conf.d /etc/crio/keys
mount -t tmpfs tmpfs /var/cache
# CRI-O sets limits for huge pages, also where cgroups of version 1 lack the controller
[ ! -e /sys/kernel/mm/hugepages ] || mount -t tmpfs tmpfs /sys/kernel/mm/hugepages
# runc, without lowering OOM scores: CRI-O has no restrict_oom_score_adj
cat >/run/node/runc <<-'END'
	#!/bin/bash
	for ((i = 1; i < $#; i++)); do
		[ "${!i}" != --bundle ] || { j=$((i + 1)) && sed -i -E 's/("oomScoreAdj": *)-[0-9]+/\10/' "${!j}/config.json"; }
	done
	exec runc "$@"
END
sed -i "s|exec runc|exec $(type -P runc)|" /run/node/runc
chmod +x /run/node/runc
cat >/etc/crio/crio.conf.d/10-node.conf <<-END
	[crio]
	storage_driver = "overlay"
	[crio.runtime]
	cgroup_manager = "cgroupfs"
	default_runtime = "runc"
	pinns_path = "$(type -P pinns)"
	[crio.runtime.runtimes.runc]
	runtime_path = "/run/node/runc"
	monitor_path = "$(type -P conmon)"
	monitor_cgroup = "pod"
	[crio.image]
	pause_image = "$registry/pause:1"
	pause_command = "/bin/start"
	big_files_temporary_dir = "$TMPDIR"
	[crio.network]
	plugin_dirs = ["$directory/containerd/usr/lib/cni"]
END
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >/etc/containers/policy.json
cat >/etc/containers/registries.conf <<-END
	unqualified-search-registries = ["$registry"]
	[[registry]]
	location = "$registry"
	insecure = true
END
