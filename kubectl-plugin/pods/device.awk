# SPDX-License-Identifier: Apache-2.0
# Judges a device that the scheduler has allocated to the current pod.

# Whether a time of the API, such as 2027-01-03T17:30:20Z, is less than a minute ago.
function is_recent(time,    t, year, days) {
	split(time, t, /[-T:Z]/)
	year = t[1] - (t[2] + 0 < 3) # counted from March, so that a leap day is its last
	days = 365 * year + int(year / 4) - int(year / 100) + int(year / 400) + int((153 * ((t[2] + 9) % 12) + 2) / 5) + t[3] - 719469
	return ENVIRON["NOW"] - (((days * 24 + t[4]) * 60 + t[5]) * 60 + t[6]) < 60
}
# Another pod that has the MAC address of this interface in the same network and VLAN, or "".
function find_twin(key,    i, place) {
	place = mac_place[key]
	for (i = 1; i <= n_holders[place]; i++)
		if (holders[place, i] != namespace "/" pod)
			return holders[place, i]
	return ""
}
# Returns what the node has reported about a device, in the status of the claim or in an Event. Sets in_progress if the pod is only
# starting or ending.
function report_of_node(claim, key) {
	if (reason_of[key] ~ /^Not(Attached|Prepared)$/) {
		if (is_pending && (pod_uid in attach_failure))
			return attach_failure[pod_uid]
		in_progress = is_recent(problem_since[key])
	}
	if (key in prepared)
		return problems[key] != "" ? problems[key] : lacks[key]
	if (node == "")
		return waits
	if (claim_uid[claim] in failure)
		return failure[claim_uid[claim]]
	if (pod_uid in attach_failure)
		return attach_failure[pod_uid]
	if (pod_uid in failure)
		return failure[pod_uid]
	in_progress = is_recent(pod_since)
	return "not prepared yet"
}
# Whether this is one of the chart's classes for the network. A pod of a pool in the long form can outlast its pool.
function asks_for_network(class, network) {
	return class == network "." driver || class == network ".multus." driver
}
function add_device(claim, device,    key, network, problem, kind, twin, reason) {
	key = claim SUBSEP device
	split(device, parts, SUBSEP)
	network = pool[key] != "" ? pool[key] : offered[parts[1], parts[2]]
	if ((key in prepared) && (claim in first_user) && first_user[claim] != pod) {
		add_cause(network, "the pod " first_user[claim] " uses its claim too, and a device can be in one pod at a time: end that pod, or give each pod its own claim with resourceClaimTemplateName")
		return
	}
	has_device += node != ""
	in_progress = 0
	if (node in is_down)
		problem = "its node is not Ready: start the node, or if it stays off, run \"kubectl netclaim release " node "\""
	else if (problems[key] == "" && (key in prepared) && knows_classes && (claim, 1) in requests && index(requests[claim, 1], "." driver) && !(requests[claim, 1] in classes))
		problem = requests[claim, 1] ~ /\.multus\./ ? "netclaim no longer serves its annotation: create the pod again" : "its network was removed: the pod keeps this interface, but cannot start again after a reboot"
	else if (is_on_host && interface_of[key] problems[key] != "") {
		kind = "final"
		problem = "a pod with hostNetwork: true cannot have a network interface of its own: remove hostNetwork, or the network"
	} else if ((key in prepared) && problems[key] == "" && knows_slices && !(parts[1] in has_devices))
		problem = "unknown: its node offers no devices, so netclaim may not run there, or no network selects the node any more"
	else if ((key in prepared) && problems[key] lacks[key] == "" && knows_devices && !((parts[1], parts[2]) in offered) && !n_devices[parts[1], network] && (claim, 1) in requests && asks_for_network(requests[claim, 1], network))
		problem = "its node does not offer the network now: the pod keeps this interface, but would not start there after a reboot; \"kubectl netclaim networks\" shows the network's nodes"
	else {
		problem = report_of_node(claim, key)
		reason = reason_of[key]
		if (key in is_failing)
			add_health(network)
	}
	if (kind == "final" || node == "")
		kind = "final"
	else if (is_pending && (!(key in prepared) || reason ~ /^Not(Attached|Prepared)$/))
		kind = "starting"
	else if (is_named && reason == "NotAttached")
		problem = problem ". If the pod runs, another pod may have had its claim when it started: create it again."
	else if ((twin = find_twin(key)) != "") {
		kind = "shared-mac"
		problem = (problem == "" ? "" : problem "; ") "the pod " twin " has the same MAC address, " mac_of[key] ". Give one of the two another \"mac\" in its annotation or hardwareAddr in its claim, and create that pod again."
	}
	add_row(network, interface_of[key], addresses[key], problem, kind, in_progress ? "in-progress" : "")
}
