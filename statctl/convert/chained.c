/* SPDX-License-Identifier: Apache-2.0 */
/* The fields are those of containernetworking/plugins 1.1 to 1.9. */
#include "statctl/convert/chained.h"

#include "common/record/json_member.h"
#include "statctl/convert/link.h"
#include "statctl/convert/routes.h"

/* Returns false if the sysctl is not one of the interface. tuning takes slashes for dots. */
static bool set_sysctl(struct conversion *c, const char *key, const char *value)
{
	static const struct {
		const char *prefix, *parameter;
	} maps[] = {
		{"net.ipv4.conf.IFNAME.", "interfaceSysctlIPv4"},
		{"net.ipv6.conf.IFNAME.", "interfaceSysctlIPv6"},
		{"net.ipv4.neigh.IFNAME.", "neighborSysctlIPv4"},
		{"net.ipv6.neigh.IFNAME.", "neighborSysctlIPv6"},
	};
	cleanup_free char *dotted = xstrdup(key);

	for (char *slash = dotted; (slash = strchr(slash, '/'));)
		*slash = '.';
	for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
		if (!str_has_prefix(dotted, maps[i].prefix))
			continue;
		conversion_set_parameter(c, maps[i].parameter, dotted + strlen(maps[i].prefix),
			json_string(value));
		return true;
	}
	return false;
}

static void read_sysctls(struct section *tuning)
{
	struct section s = section_object(tuning, "sysctl");

	JSON_FOR_EACH_MEMBER (key, value, s.value) {
		if (!json_is_string(value))
			section_remark(&s, key, REMARK_ERROR, "must be a text in quotes");
		else if (!set_sysctl(s.c, key, json_string_value(value)))
			section_remark(&s, key, REMARK_INCOMPLETE,
				"is left out: write IFNAME for the network's interface, or set it in the pod's securityContext.sysctls");
	}
	section_skip_rest(&s);
}

static void read_tuning_settings(struct section *s)
{
	const struct rec_bool promiscuous = section_bool(s, "promisc");
	const struct rec_bool multicast = section_bool(s, "allmulti");

	read_sysctls(s);
	convert_mtu(s);
	convert_mac(s);
	convert_number(s, "txQLen", INT32_MAX, "interface", "txQueueLen");
	if (promiscuous.v ||
		(promiscuous.set && conversion_parameter(s->c, "interface", "promiscuous")))
		conversion_set_parameter(
			s->c, "interface", "promiscuous", json_boolean(promiscuous.v));
	if (multicast.set)
		conversion_set_parameter(
			s->c, "interface", "allMulticast", json_boolean(multicast.v));
}

void convert_tuning(struct section *s)
{
	cleanup_section struct section args = section_object(s, "args");
	cleanup_section struct section overrides = section_object(&args, "cni");

	read_tuning_settings(s);
	convert_runtime_mac(s);
	read_tuning_settings(&overrides);
	section_drop(s, "dataDir", REMARK_NOTE,
		"is not needed: netclaim keeps its own record of what to restore");
}

void convert_sbr(struct section *s)
{
	if (section_int(s, "table", 0, UINT32_MAX).set)
		section_remark(s, "table", REMARK_INCOMPLETE,
			"is left out: add the parameter rules, with the subnet as source and this table");
	else
		convert_source_routing(s);
	section_drop(s, "gateways", REMARK_INCOMPLETE,
		"is left out: add a default route by each of them to routes");
	section_drop(s, "addSourceHints", REMARK_NOTE,
		"is not needed: the main table keeps the route to the subnet");
}
