# SPDX-License-Identifier: Apache-2.0
# Explains why a request has no device yet.

# Says which nodes could give a Pending pod an interface of this network, and why the others cannot. The message of the scheduler
# names no network. A higher count is proposed only if no node has a fault, and one has fewer free interfaces than the pod asks for.
function why_waiting(network, count,    pools, n_pools, k, published, i, at, n, list, offering, taint, n_full, n_short, faults) {
	if (node != "" || waits !~ /cannot allocate all claims/)
		return waits (waits ~ /untolerated taint/ && down_nodes != "" ? " These nodes are not Ready:" down_nodes ". Start them, or let the pod run on another node." : "")
	if ((faults = describe_lacks(network)) != "")
		faults = " Not offered by" faults
	if (!knows_devices)
		return waits (faults != "" || has_failed_list ? faults : (knows_slices ? " For the cause, run" : " An administrator sees the cause with") " \"kubectl netclaim explain\".")
	n_pools = split(network vf_pools[network], pools, SUBSEP)
	for (k = 1; k <= n_pools; k++) {
		if (!((published = pools[k]) in n_nodes))
			continue
		offering = published
		for (i = 1; i <= n_nodes[published]; i++) {
			at = nodes[published, i]
			if (((network, at) in is_lacking) && ((at, published) in taint_of) && room[at, published] <= 0)
				continue
			n_short += room[at, published] < count + 0
			if (room[at, published] <= 0 && ((at, published) in taint_of))
				taint = taint_of[at, published]
			else if (room[at, published] <= 0)
				n_full++
			else if (++n <= 5)
				list = list (n > 1 ? ", " : "") at ((at in is_down) ? " (not Ready: start it)" : "")
		}
	}
	if (taint != "")
		faults = faults " Some devices of this network have a taint; for the cause run \"kubectl netclaim " taint "\"."
	if (offering == "" || (faults != "" && n + n_full == 0))
		return "not scheduled: no node offers this network" (faults != "" ? "." faults : ": see \"kubectl netclaim networks\", or for a pool of the long form \"kubectl netclaim pools\"")
	if (!knows_taken)
		return waits faults
	if (n > 0)
		return "not scheduled:" faults (faults == "" ? " only" : " Only") " these nodes have a free interface of this network: " list (n > 5 ? " and " n - 5 " more" : "") ". Let the pod run there" (faults == "" && n_full + n_short > 0 ? ", or raise the count of the network" : "") ". The scheduler reports" substr(waits, length("not scheduled:"))
	if (offering != network)
		return "not scheduled: every VF of the VF pool " offering ", which this network shares with others, is in use: end a pod of one of these networks, or give the ports more VFs" (faults == "" ? "" : "." faults)
	if (faults != "")
		return "not scheduled:" faults " Every interface that the nodes offer is in use."
	return "not scheduled: every interface of this network is in use: raise its count, which applies to each node, or end another pod"
}
function is_insufficient(resource) {
	return index(waits, "Insufficient " resource ",") || index(waits " ", "Insufficient " resource ". ")
}
# Whether no DeviceClass has this name or resource. For a user who may read only some classes, the scheduler must have said so too.
function is_missing(class) {
	return !(class in classes) && (knows_classes || knows_names && (is_insufficient(class) || index(waits, "device class " class " does not exist")))
}
# The class of a resource that Kubernetes does not turn into a claim, or "". Without the feature DRAExtendedResource, the API
# server drops the resource from its class, and the scheduler looks for it in the capacity of the nodes.
function class_without_feature(resource,    class) {
	class = substr(resource, length(driver) + 2) "." driver
	if (resource in served)
		return ""
	if (!(resource in class_of))
		return index(resource, driver "/") == 1 && (class in lacks_resource) ? class : ""
	if (!knows_nodes && !index(resource, driver))
		return ""
	return is_insufficient(resource) ? class_of[resource] : ""
}
function add_waiting(class, count) {
	if ((class in network_of) && count + 0 > most_devices[network_of[class]] && (network_of[class] in is_shared))
		add_cause(network_of[class], "not scheduled: the network is shared, so a limit or request gets one interface, not " count ": use a claim with a request for each, or set \"shared: false\"")
	else if (class in network_of)
		add_cause(network_of[class], class in is_by_pool ? why_waiting(network_of[class], count) : waits)
	else if (is_missing(class) && class ~ /\.multus$/)
		add_cause(class, "there is no such network for the annotation any more: create the pod again")
	else if (is_missing(class) && index(class, driver))
		add_cause(class, "there is no such network" cure_name(class))
	else if (is_missing(class) && nearest(class "." driver) != "")
		add_cause(class, "there is no such DeviceClass" cure_name(class "." driver))
	else if (index(class, driver) || is_missing(class))
		add_cause(class, waits)
}
# A resource that no node has, and that looks like a network under another prefix.
function has_wrong_prefix(resource, meant) {
	return !(resource in served) && (node == "" || knows_nodes) && resource ~ /\// && (knows_nodes && (meant in class_of) || resource ~ /netclaim|networkdriver|cilium/)
}
