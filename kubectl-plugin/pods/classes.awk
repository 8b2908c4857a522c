# SPDX-License-Identifier: Apache-2.0
# Stores the DeviceClasses, and finds the network of each.

BEGIN { driver = ENVIRON["DRIVER"] }
$1 == "class" {
	classes[$2]
	class_of[$3] = class_of["deviceclass.resource.kubernetes.io/" $2] = $2
}
$1 == "class" && index($0, driver) {
	network_of[$2] = $2
	if ($3 == "")
		lacks_resource[$2]
	if (match($0, /\.pool *== *"[^"]*"/) && split(substr($0, RSTART, RLENGTH), parts, "\"")) {
		network_of[$2] = parts[2]
		if (!index($0, "||"))
			is_by_pool[$2]
	}
	# The chart's class of a network with a vfPool lists the network, and then its VF pools.
	if (match($0, /\.pool in \["[^]]*"\]/) && split(substr($0, RSTART, RLENGTH), parts, "\"") && index($2, parts[2] ".") == 1) {
		network_of[$2] = parts[2]
		is_by_pool[$2]
		for (i = 4; i in parts; i += 2)
			if (!is_vf_pool_of[parts[2], parts[i]]++)
				vf_pools[parts[2]] = vf_pools[parts[2]] SUBSEP parts[i]
	}
	if ($3 !~ /\.multus$/) {
		names[++n_names] = $2
		names[++n_names] = $3
	}
	if (!is_known[network_of[$2]]++)
		known_networks = known_networks (known_networks == "" ? "" : ", ") network_of[$2]
}
