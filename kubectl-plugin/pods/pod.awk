# SPDX-License-Identifier: Apache-2.0
# Follows the records of each pod, and adds a row for each device that the pod has or asks for.

# Only "explain" and "diagnose", which list one pod, show a pod that asks for nothing.
function add_pod_without_rows() {
	if (ENVIRON["ONLY_POD"] == "" || pod_uid == "" || n_pod_rows > 0 || (asks && node != ""))
		return
	if (asks)
		add_cause("", waits)
	else if (is_static)
		add_cause("", "The pod asks for no network of netclaim, and " cure_static ".")
	else if (!is_annotated)
		add_cause("", "The pod asks for no network" (known_networks == "" ? "" : "; the cluster has: " known_networks) ". Add \"" driver "/NAME: 1\" under resources.limits of a container, and create the pod again.")
	else
		add_cause("", "The pod asks for no network of netclaim, which did not serve its annotation k8s.v1.cni.cncf.io/networks when the pod was created. Set multusAnnotation.enabled in the chart, list the definition in a network, and create the pod again.")
}
function end_pod() {
	add_pod_of_multus()
	add_refused_pod()
	n_with_devices += has_device > 0
}
$1 == "pod" {
	end_pod()
	asks = is_pending = is_static = is_annotated = has_annotation_limit = has_device = has_problem = 0
	scheduler = pod_since = ""
	namespace = $2; pod = $3; pod_uid = $4; node = $5; is_on_host = $6 != ""
	is_queued = $5 $7 == "" # the scheduler has not tried yet
	waits = "not scheduled" ($7 != "" ? ": " $7 : " yet")
	if (node != "")
		waits = "the claim is not allocated, because the pod has bypassed the scheduler: use nodeSelector instead of nodeName or a static pod"
}
$1 == "since" { pod_since = $3 != "" ? $3 : $2 }
$1 == "pending" { is_pending = 1 }
$1 == "static" { is_static = 1 }
$1 == "scheduler" {
	scheduler = $2
	if (node != "")
		waits = "the claim is not allocated, because the pod has bypassed the scheduler of Kubernetes, by schedulerName: " scheduler ". Remove schedulerName, and create the pod again"
}
$1 == "annotated" { is_annotated = 1; annotation = $2; is_renamed = $3 == "netclaim-networks" }
$1 == "resource" && index($2, driver "/") == 1 && $2 ~ /\.multus$/ { has_annotation_limit = 1 }
$1 == "uses" {
	claim = namespace "/" $3 $4
	is_named = $3 != ""
	asks += !(claim in is_foreign) || n_results[claim] > 0
	if (!(claim in claim_uid))
		add_cause("", $3 $4 != "" ? "there is no claim " $3 $4 : "no claim is made from the template " $2 " yet; \"kubectl describe pod\" shows a missing template or an exceeded quota")
	for (i = 1; i <= n_results[claim]; i++)
		add_device(claim, results[claim, i])
	for (i = 1; i <= n_requests[claim] && !(claim in allocated); i++)
		add_waiting(requests[claim, i], counts[claim, i])
}
# On its node, a device plugin may serve a resource that is not named after the driver.
$1 == "limit" && $3 != "0" && !seen[pod_uid, $2]++ && ((node == "" && ($2 in class_of)) || index($2, driver)) {
	if ((limit_class = class_without_feature($2)) in network_of)
		add_cause(network_of[limit_class], "Kubernetes makes no claim for the limit " $2 ". That needs the feature DRAExtendedResource, which is off by default before version 1.36, and extendedResourceName in the DeviceClass. Use a ResourceClaimTemplate instead of the limit: the chart value templateNamespaces creates one.")
	else
		add_waiting(($2 in class_of) ? class_of[$2] : $2, $3)
}
$1 == "limit" && $3 != "0" && seen[pod_uid, $2] == 1 && !index($2, driver) {
	meant = driver substr($2, index($2, "/"))
	if (!($2 in class_of) && has_wrong_prefix($2, meant))
		add_cause($2, "the prefix of a network is " driver "/" cure_name(meant))
	else # a device plugin or an unknown class may serve it
		asks += $2 ~ /\// && (node != "" ? ($2 in class_of) : !knows_classes)
}
END {
	end_pod()
	add_pod_without_rows()
}
