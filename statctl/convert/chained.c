/* SPDX-License-Identifier: Apache-2.0 */
/* The fields are those of containernetworking/plugins 1.1 to 1.9 and of rdma-cni. */
#include "statctl/convert/chained.h"

#include <net/if.h>

#include "common/record/json_member.h"
#include "statctl/convert/link.h"
#include "statctl/convert/routes.h"

#define POD_SYSCTLS                                                                            \
	"the pod's securityContext.sysctls, for which most sysctls must be in the kubelet's allowedUnsafeSysctls"

/* A sysctl of the form net.FAMILY.TABLE.INTERFACE.LEAF. */
struct link_sysctl {
	const char *parameter; /* NULL: it has another form */
	char interface[IF_NAMESIZE];
	char leaf[64];
};

/* tuning takes slashes for dots. */
static struct link_sysctl parse_sysctl(const char *key)
{
	static const struct {
		const char *prefix, *parameter;
	} maps[] = {
		{"net.ipv4.conf.", "interfaceSysctlIPv4"},
		{"net.ipv6.conf.", "interfaceSysctlIPv6"},
		{"net.ipv4.neigh.", "neighborSysctlIPv4"},
		{"net.ipv6.neigh.", "neighborSysctlIPv6"},
	};
	cleanup_free char *dotted = xstrdup(key);
	struct link_sysctl sysctl = {};

	for (char *slash = dotted; (slash = strchr(slash, '/'));)
		*slash = '.';
	for (size_t i = 0; i < ARRAY_SIZE(maps); i++)
		if (str_has_prefix(dotted, maps[i].prefix) &&
			sscanf(dotted + strlen(maps[i].prefix), "%15[^.].%63[^\n]",
				sysctl.interface, sysctl.leaf) == 2)
			sysctl.parameter = maps[i].parameter;
	return sysctl;
}

/* Whether Multus gives such a name to an interface that the annotation does not name. */
static bool is_numbered(const char *interface)
{
	const char *digits = str_has_prefix(interface, "net") ? interface + strlen("net") : "";

	return *digits && !digits[strspn(digits, "0123456789")];
}

/* Whether the kernel takes the greater of the values of "all" and of an interface: IN_DEV_MAXCONF
 * and IN_DEV_ORCONF in linux/inetdevice.h. */
static bool is_raised_by_all(const struct link_sysctl *sysctl)
{
	static const char *const leaves[] = {"accept_local", "arp_accept", "arp_announce",
		"arp_filter", "arp_ignore", "arp_notify", "log_martians", "proxy_arp",
		"route_localnet", "rp_filter"};

	return str_equal(sysctl->parameter, "interfaceSysctlIPv4") &&
	       str_equal(sysctl->interface, "all") &&
	       str_is_one_of(sysctl->leaf, leaves, ARRAY_SIZE(leaves));
}

static void read_sysctl(const struct section *s, const char *key, const char *value)
{
	const struct link_sysctl sysctl = parse_sysctl(key);

	if (is_raised_by_all(&sysctl))
		return;
	if (!sysctl.parameter ||
		(!str_equal(sysctl.interface, "IFNAME") && !is_numbered(sysctl.interface))) {
		section_remark(s, key, REMARK_INCOMPLETE,
			"is left out: write IFNAME if it is for the network's interface; otherwise use " POD_SYSCTLS);
		return;
	}
	conversion_set_parameter(s->c, sysctl.parameter, sysctl.leaf, json_string(value));
	if (is_numbered(sysctl.interface))
		section_remark(s, key, REMARK_NOTE,
			"is set for the network's interface, whatever its name: move it if %s is of another network",
			sysctl.interface);
}

static void read_sysctl_of_all(const struct section *s, const char *key, const char *value)
{
	const struct link_sysctl sysctl = parse_sysctl(key);
	const char *own;

	if (!value || !is_raised_by_all(&sysctl))
		return;
	own = json_string_value(conversion_parameter(s->c, sysctl.parameter, sysctl.leaf));
	if (!own || strtol(own, NULL, 10) < strtol(value, NULL, 10))
		conversion_set_parameter(
			s->c, sysctl.parameter, sysctl.leaf, json_string(value));
	section_remark(s, key, REMARK_INCOMPLETE,
		"is set for the network's interface only: if eth0 needs it too, use " POD_SYSCTLS);
}

static void read_sysctls(struct section *tuning)
{
	struct section s = section_object(tuning, "sysctl");

	JSON_FOR_EACH_MEMBER (key, value, s.value) {
		if (json_is_string(value))
			read_sysctl(&s, key, json_string_value(value));
		else
			section_remark(&s, key, REMARK_ERROR, "must be a text in quotes");
	}
	JSON_FOR_EACH_MEMBER (key, value, s.value)
		read_sysctl_of_all(&s, key, json_string_value(value));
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
			"is left out, so netclaim chooses the table and fills it: if the pod needs this one, replace sourceRoutingOnly by the parameter rules");
	convert_source_routing(s);
	section_drop(s, "gateways", REMARK_INCOMPLETE,
		"is left out: add a default route by each of them to routes");
	section_drop(s, "addSourceHints", REMARK_INCOMPLETE,
		"is left out, so unbound sockets reach the subnet by eth0: write sourceRouting for sourceRoutingOnly to keep all routes in the main table too");
}

void convert_rdma(struct section *s)
{
	if (conversion_has_type(s->c, "sriov") || conversion_has_type(s->c, "nic"))
		conversion_set_parameter(s->c, NULL, "rdma", json_true());
	else
		section_remark(s, NULL, REMARK_INCOMPLETE,
			"is left out, since the interface is no PCI function: set the parameter rdma to share the RDMA device of its parent");
}
