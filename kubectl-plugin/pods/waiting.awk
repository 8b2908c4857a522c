# SPDX-License-Identifier: Apache-2.0
# Explains why a request has no device yet.

# Says which nodes could give a Pending pod an interface of this network. The message of the scheduler names no network.
function why_waiting(network,    pools, n_pools, k, published, i, n, list, offering, taint) {
	if (node != "" || !knows_devices || waits !~ /cannot allocate all claims/)
		return waits (waits ~ /untolerated taint/ && down_nodes != "" ? " These nodes are not Ready:" down_nodes ". Start them, or let the pod run on another node." : "")
	n_pools = split(network vf_pools[network], pools, SUBSEP)
	for (k = 1; k <= n_pools; k++) {
		if (!((published = pools[k]) in n_nodes))
			continue
		offering = published
		taint = published in tainted ? tainted[published] : taint
		for (i = 1; i <= n_nodes[published]; i++)
			if (room[nodes[published, i], published] > 0 && ++n <= 5)
				list = list (n > 1 ? ", " : "") nodes[published, i] ((nodes[published, i] in is_down) ? " (not Ready: start it)" : "")
	}
	if (offering == "")
		return "not scheduled: no node offers this network: see \"kubectl netclaim networks\", or for a pool of the long form \"kubectl netclaim pools\""
	if (!knows_taken)
		return waits
	if (n > 0)
		return "not scheduled: only these nodes have a free interface of this network: " list (n > 5 ? " and " n - 5 " more" : "") ". Let the pod run there, or raise the count of the network. The scheduler reports" substr(waits, length("not scheduled:"))
	if (taint != "")
		return "not scheduled: the free devices of this network have a taint; for the cause run \"kubectl netclaim " taint "\""
	if (offering != network)
		return "not scheduled: every VF of the VF pool " offering ", which this network shares with others, is in use: end a pod of one of these networks, or give the ports more VFs"
	return "not scheduled: every interface of this network is in use: raise its count, which applies to each node, or end another pod"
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
	return index(waits, "Insufficient " resource ",") || index(waits " ", "Insufficient " resource ". ") ? class_of[resource] : ""
}
function add_waiting(class, count) {
	if ((class in network_of) && count + 0 > most_devices[network_of[class]] && (network_of[class] in is_shared))
		add_cause(network_of[class], "not scheduled: the network is shared, so a limit or request gets one interface, not " count ": use a claim with a request for each, or set \"shared: false\"")
	else if (class in network_of)
		add_cause(network_of[class], class in is_by_pool ? why_waiting(network_of[class]) : waits)
	else if (knows_classes && !(class in classes) && class ~ /\.multus$/)
		add_cause(class, "there is no such network for the annotation any more: create the pod again")
	else if (knows_classes && !(class in classes) && index(class, driver))
		add_cause(class, "there is no such network" cure_name(class))
	else if (knows_classes && !(class in classes) && nearest(class "." driver) != "")
		add_cause(class, "there is no such DeviceClass" cure_name(class "." driver))
	else if (index(class, driver) || (knows_classes && !(class in classes)))
		add_cause(class, waits)
}
# A resource that no node has, and that looks like a network under another prefix.
function has_wrong_prefix(resource, meant) {
	return !(resource in served) && (node == "" || knows_nodes) && resource ~ /\// && (meant in class_of || resource ~ /netclaim|networkdriver|cilium/)
}
