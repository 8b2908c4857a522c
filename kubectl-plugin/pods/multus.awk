# SPDX-License-Identifier: Apache-2.0
# Judges a pod by its annotation k8s.v1.cni.cncf.io/networks.

BEGIN { cure_static = "a static pod cannot have a claim, so replace it with a DaemonSet" }
# The names of the definitions in the annotation, in either of its forms.
function names_in(text,    list) {
	gsub(/\\[nrt]| /, "", text)
	if (text !~ /[[{]/) {
		gsub(/@[^,]*/, "", text)
		return text
	}
	while (match(text, /"name":"[^"]*/)) {
		list = list (list == "" ? "" : ",") substr(text, RSTART + 8, RLENGTH - 8)
		text = substr(text, RSTART + RLENGTH)
	}
	return list
}
# A pod whose annotation netclaim has not taken, in a cluster that moves from Multus. Its records have ended.
function add_pod_of_multus(    names, cure) {
	if (beside == "" || !is_annotated || has_annotation_limit || is_on_host || (names = names_in(annotation)) == "")
		return
	names = substr(names, 1, 60)
	cure = is_static ? cure_static : "delete the pod"
	if (beside == "true" && !is_renamed)
		add_row(names, "", "", "served by Multus: " (is_static ? cure : scheduler != "" ? "its scheduler " scheduler " may be unable to give it a claim, so remove schedulerName to move it" : "delete the pod to move it, once each definition of its annotation is in a network of netclaim"), asks ? "" : "final", "not-checked")
	else if (pod_uid in refused)
		add_row(names, "", "", "it lacks an interface of its annotation, and a container that ends will not be restarted: " cure, "final")
	else
		add_row(names, "", "", "left by Multus: it has no claim for its annotation, so a new sandbox would lack these networks: " cure, "final")
}
# The node has refused a pod, although none of its devices shows why. An Event outlives its cause, so a pod that runs with a
# device for its annotation is not blamed.
function add_refused_pod() {
	if (is_annotated && (pod_uid in refused) && !has_problem && (is_pending || !has_annotation_limit && !has_device))
		add_row(substr(names_in(annotation), 1, 60), "", "", attach_failure[pod_uid])
}
