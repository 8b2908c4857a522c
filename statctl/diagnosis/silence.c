/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/diagnosis/silence.h"

#include <ctype.h>

#include "common/wire/api_device.h"
#include "common/wire/silence_advice.h"

/* A message joins its cures with "Or". A cure that begins with a capital letter follows without it, as an addition. */
static const struct {
	const char *name, *cure;
} silence_causes[N_SILENCE_CAUSES] = {
	[SILENCE_CABLE] = {"cable",
		"check that the node's interface is up, its cable, and its port on the switch"},
	[SILENCE_STP] = {"stp", ADVICE_STP},
	[SILENCE_UPLINK] = {"uplink", ADVICE_UPLINK},
	[SILENCE_FORWARD_CHAIN] = {"forward-chain",
		"accept the bridge's packets in the node's FORWARD chain, which filters them if br_netfilter is loaded"},
	[SILENCE_SUBNET] = {"subnet",
		"correct the network's subnet and gateway, if its pods should be hosts of the parent's LAN"},
	[SILENCE_VLAN] = {"vlan",
		"check the network's vlan, and that the node's port on the switch carries that VLAN with tags"},
	[SILENCE_VLAN_BYPASS] = {"vlan-bypass", ADVICE_VLAN_BYPASS},
	[SILENCE_GATEWAY] = {"gateway",
		"check the network's gateway or the router that its DHCP server names, and the router itself"},
	[SILENCE_MAC_FILTER] = {"mac-filter", ADVICE_MAC_FILTER},
	[SILENCE_ADDRESS_FILTER] = {"address-filter", ADVICE_ADDRESS_FILTER},
	[SILENCE_PARENT] = {"parent",
		"check that the network's parent is the adapter that is connected to this LAN"},
	[SILENCE_PATH_MTU] = {"path-mtu",
		"give the parents on all nodes, the switches and the router the same MTU"},
	[SILENCE_NETWORK_MTU] = {"network-mtu", "set the network's mtu to the smaller size"},
};

static unsigned cause_if(bool fits, enum silence_cause cause)
{
	return fits ? SILENCE_BIT(cause) : 0;
}

unsigned silence_find_causes(const struct silence_facts *f)
{
	/* The node asks outside of the pod's VLAN, so its result says nothing about that VLAN. */
	const bool is_router_right = f->answers_node && !f->has_vlan;
	const bool may_be_filtered =
		!f->reaches_other_node && (!f->ignores_node || f->has_vlan);

	if (f->is_stp_blocked)
		return SILENCE_BIT(SILENCE_STP);
	if (f->lacks_uplink)
		return SILENCE_BIT(SILENCE_UPLINK);
	if (f->answers_arp)
		return cause_if(f->is_on_bridge, SILENCE_FORWARD_CHAIN) |
		       SILENCE_BIT(SILENCE_ADDRESS_FILTER);
	return cause_if(f->is_router && f->is_outside_subnet && !f->answers_node,
		       SILENCE_SUBNET) |
	       cause_if(f->has_vlan, SILENCE_VLAN) |
	       cause_if(f->is_vlan_of_node && may_be_filtered, SILENCE_VLAN_BYPASS) |
	       cause_if(f->is_router && !is_router_right, SILENCE_GATEWAY) |
	       cause_if(may_be_filtered,
		       f->shares_mac ? SILENCE_ADDRESS_FILTER : SILENCE_MAC_FILTER) |
	       SILENCE_BIT(SILENCE_PARENT);
}

const char *silence_cause_name(enum silence_cause cause)
{
	return silence_causes[cause].name;
}

char *silence_format_cures(unsigned causes)
{
	struct buf text = BUF_INIT;

	buf_puts(&text, "");
	for (unsigned i = 0; i < N_SILENCE_CAUSES; i++) {
		const char *cure = silence_causes[i].cure;

		if (!(causes & SILENCE_BIT(i)))
			continue;
		if (text.len > 0)
			buf_puts(&text, isupper((unsigned char)*cure) ? ". " : ". Or ");
		buf_puts(&text, cure);
	}
	return buf_take(&text);
}
