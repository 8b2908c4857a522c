/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/requirements.h"

#include "common/record/json_member.h"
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

static void require_version(struct plan_findings *to, const char *node, const char *what,
	const char *found, long least)
{
	const long version = read_version(found);
	cleanup_free char *reason =
		xasprintf("netclaim needs %s %ld.%ld or later, and this is %.40s", what,
			least / 1000, least % 1000, *found ? found : "of an unknown version");

	if (version < least)
		plan_findings_add(to, version ? CHECK_BAD : CHECK_NOT_MADE, reason, node);
}

void require_of_server(struct plan_findings *to, const json_t *version, const json_t *values)
{
	const char *text = text_at(version, "gitVersion");

	require_version(to, NULL, "Kubernetes", text, VERSION(1, 34));
	if (values && read_version(text) >= VERSION(1, 34) &&
		read_version(text) < VERSION(1, 36) &&
		json_array_size(json_object_get(values, "templateNamespaces")) == 0)
		plan_findings_add(to, CHECK_NOT_MADE,
			"before Kubernetes 1.36, a pod can ask for a network under resources.limits only with the feature gate DRAExtendedResource; without it, set templateNamespaces",
			NULL);
}

bool node_fits_image(const json_t *node, const json_t *values)
{
	const json_t *info = json_at(node, "status", "nodeInfo"),
		     *listed = json_at(values, "image", "architectures");
	const char *architecture = text_at(info, "architecture");

	if (!str_equal(text_at(info, "operatingSystem"), "linux"))
		return false;
	if (listed)
		return json_array_size(listed) == 0 || json_has_text(listed, architecture);
	return str_equal(architecture, "amd64") || str_equal(architecture, "arm64");
}

void require_of_node(struct plan_findings *to, const json_t *node, const struct node_plan *plan)
{
	const json_t *info = json_at(node, "status", "nodeInfo");
	const char *name = object_name(node),
		   *runtime = text_at(info, "containerRuntimeVersion");
	const bool is_containerd = str_has_prefix(runtime, "containerd://"),
		   is_crio = str_has_prefix(runtime, "cri-o://");
	cleanup_free char *other = xasprintf(
		"netclaim needs containerd or CRI-O, and the runtime is %.40s", runtime);

	require_version(
		to, name, "a kubelet of", text_at(info, "kubeletVersion"), VERSION(1, 34));
	require_version(to, name, "Linux", text_at(info, "kernelVersion"), VERSION(5, 9));
	if (is_containerd || is_crio)
		require_version(to, name, is_crio ? "CRI-O" : "containerd",
			runtime + strcspn(runtime, "/") + strlen("//"),
			is_crio ? VERSION(1, 30) : VERSION(1, 7));
	else
		plan_findings_add(to, CHECK_BAD, other, name);
	if (plan && !plan->has_nri_socket.v)
		plan_findings_add(to, CHECK_BAD,
			"the container runtime has no socket /run/nri/nri.sock: enable NRI in its configuration, as docs/cluster.md shows",
			name);
	else if (plan && plan->is_nri_connected.set && !plan->is_nri_connected.v)
		plan_findings_add(to, CHECK_BAD,
			"netclaim is not connected to the container runtime, although the file /run/nri/nri.sock exists: enable NRI in the runtime's configuration, as docs/cluster.md shows, and restart the runtime",
			name);
	if (is_containerd && read_version(runtime) == VERSION(1, 7))
		plan_findings_add(to, CHECK_NOT_MADE,
			"containerd 1.7 has CDI only with enable_cdi = true in its configuration",
			name);
}
