/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/requirements.h"

#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/planning/plan_report.h"
#include "statctl/relay/relay.h"

#define VERSION(major, minor) ((major) * 1000 + (minor))

/* Reads the first two numbers of "v1.34.2", "containerd://2.1.0" or "6.1.0-18-amd64". Returns 0 if there are none. */
static long read_version(const char *text)
{
	char *rest;
	const long major = strtol(text + strcspn(text, "0123456789"), &rest, 10);

	return *rest == '.' && major < 1000
		       ? VERSION(major, MIN(strtol(rest + 1, NULL, 10), 999))
		       : 0;
}

static void require_version(
	json_t *report, const char *node, const char *what, const char *found, long least)
{
	const long version = read_version(found);
	cleanup_free char *reason =
		xasprintf("netclaim needs %s %ld.%ld or later, and this is %.40s", what,
			least / 1000, least % 1000, *found ? found : "of an unknown version");

	if (version < least)
		plan_report_add_requirement(
			report, version ? RESULT_BAD : RESULT_NOT_CHECKED, reason, node);
}

void require_of_server(json_t *report, const json_t *version, const json_t *values)
{
	const char *text = text_at(version, "gitVersion");

	require_version(report, "", "Kubernetes", text, VERSION(1, 34));
	if (values && read_version(text) >= VERSION(1, 34) &&
		read_version(text) < VERSION(1, 36) &&
		json_array_size(json_object_get(values, "templateNamespaces")) == 0)
		plan_report_add_requirement(report, RESULT_NOT_CHECKED,
			"before Kubernetes 1.36, a pod can ask for a network under resources.limits only with the feature gate DRAExtendedResource; without it, set templateNamespaces",
			"");
}

bool node_fits_image(const json_t *node, const json_t *values)
{
	const json_t *info = json_at(node, "status", "nodeInfo"),
		     *listed = json_at(values, "image", "architectures");
	const char *architecture = text_at(info, "architecture");

	if (!str_equal(text_at(info, "operatingSystem"), "linux"))
		return false;
	JSON_FOR_EACH (each, listed)
		if (str_equal(json_string_value(each), architecture))
			return true;
	if (listed)
		return json_array_size(listed) == 0;
	return str_equal(architecture, "amd64") || str_equal(architecture, "arm64");
}

void require_of_node(json_t *report, const json_t *node, const json_t *plan)
{
	const json_t *info = json_at(node, "status", "nodeInfo");
	const char *name = object_name(node),
		   *runtime = text_at(info, "containerRuntimeVersion");
	const bool is_containerd = str_has_prefix(runtime, "containerd://"),
		   is_crio = str_has_prefix(runtime, "cri-o://");
	cleanup_free char *other = xasprintf(
		"netclaim needs containerd or CRI-O, and the runtime is %.40s", runtime);

	require_version(
		report, name, "a kubelet of", text_at(info, "kubeletVersion"), VERSION(1, 34));
	require_version(report, name, "Linux", text_at(info, "kernelVersion"), VERSION(5, 9));
	if (is_containerd || is_crio)
		require_version(report, name, is_crio ? "CRI-O" : "containerd",
			runtime + strcspn(runtime, "/") + strlen("//"),
			is_crio ? VERSION(1, 30) : VERSION(1, 7));
	else
		plan_report_add_requirement(report, RESULT_BAD, other, name);
	if (plan && !json_is_true(json_object_get(plan, "hasNRI")))
		plan_report_add_requirement(report, RESULT_BAD,
			"the container runtime has no socket /run/nri/nri.sock: enable NRI in its configuration, as docs/cluster.md shows",
			name);
	if (is_containerd && read_version(runtime) == VERSION(1, 7))
		plan_report_add_requirement(report, RESULT_NOT_CHECKED,
			"containerd 1.7 has CDI only with enable_cdi = true in its configuration",
			name);
}

/* The key has numbers with spaces or commas between them. Only 0 helps, because Cilium allows a listed VLAN only if its
 * interface exists when Cilium starts. */
static bool passes_all_vlans(const json_t *cilium)
{
	cleanup_free char *copy = xstrdup(text_at(cilium, "vlan-bpf-bypass"));
	char *rest = copy;

	for (const char *number; (number = strsep(&rest, " ,[]"));)
		if (str_equal(number, "0"))
			return true;
	return false;
}

void warn_of_cilium(json_t *report, const char *node, const json_t *networks,
	const json_t *plan, const json_t *cilium)
{
	if (!json_is_true(json_object_get(plan, "hasCilium")) || passes_all_vlans(cilium))
		return;
	JSON_FOR_EACH_MEMBER (name, settings, networks) {
		const char *type = text_at(settings, "type");

		if (json_object_get(settings, "vlan") &&
			(!*type || str_equal(type, "macvlan") || str_equal(type, "ipvlan")))
			plan_report_warn(report, name,
				"Cilium drops the frames of this VLAN if it manages the parent, as it does the uplink: set bpf.vlanBypass to [0] in Cilium's values",
				node);
	}
}
