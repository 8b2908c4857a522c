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
	if ((pool_of_class = labelled_network($4)) != "" || (NF == 5 && (pool_of_class = selected_pool($5)) != "")) {
		network_of[$2] = pool_of_class
		is_by_pool[$2]
		add_vf_pools(pool_of_class, $4)
	}
	if ($3 !~ /\.multus$/) {
		names[++n_names] = $2
		names[++n_names] = $3
	}
	if (!is_known[network_of[$2]]++)
		known_networks = known_networks (known_networks == "" ? "" : ", ") network_of[$2]
}

# labels: "KEY=VALUE," for each
function labelled_network(labels) {
	return match("," labels, /,netclaim-network=[^,]*/) ? substr("," labels, RSTART + 18, RLENGTH - 18) : ""
}

function add_vf_pools(network, labels,    list, i, name) {
	for (i = split(labels, list, ","); i > 0; i--) {
		name = list[i]
		if (sub(/^netclaim-vf-pool\//, "", name) && sub(/=.*/, "", name) && !is_vf_pool_of[network, name]++)
			vf_pools[network] = SUBSEP name vf_pools[network]
	}
}

# Only the selector of the examples counts. Any other may mean something else.
function selected_pool(selector,    parts) {
	gsub(/[ \t\n]/, "", selector)
	split(selector, parts, "\"")
	return selector == "device.driver==\"" driver "\"&&device.attributes[\"" driver "\"].pool==\"" parts[6] "\"" ? parts[6] : ""
}
