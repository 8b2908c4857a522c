/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Why a pod's packets get no answer: the one list of causes and cures, for `diagnose` and `test`. Pure functions. */

#include <stdint.h>

/* In the order in which they are printed. tests/integration/networks/test_cures_of_a_silent_wire.py applies each cure. */
enum silence_cause {
	SILENCE_CABLE,
	SILENCE_STP,
	SILENCE_UPLINK,
	SILENCE_FORWARD_CHAIN,
	SILENCE_SUBNET,
	SILENCE_VLAN,
	SILENCE_VLAN_BYPASS,
	SILENCE_GATEWAY,
	SILENCE_MAC_FILTER,
	SILENCE_ADDRESS_FILTER,
	SILENCE_PARENT,
	/* of large packets only */
	SILENCE_PATH_MTU,
	SILENCE_NETWORK_MTU,
	N_SILENCE_CAUSES
};
/* A set of causes is the sum of these. */
#define SILENCE_BIT(cause) (1u << (cause))

/* What is known of a pod that gets no answer from a host. A zero is "no", or "unknown". */
struct silence_facts {
	/* of the host */
	bool is_router;
	bool answers_arp;  /* but no IP packet */
	bool answers_node; /* the pod's node has asked it */
	bool ignores_node; /* likewise */
	/* of the pod's link */
	bool reaches_other_node;
	bool is_on_bridge, is_stp_blocked, lacks_uplink;
	bool shares_mac; /* its frames have the MAC address that the switch port expects */
	bool has_vlan;
	bool is_vlan_of_node;   /* the node's kernel receives the tagged frames */
	bool is_outside_subnet; /* the parent has a subnet, and the network names another one */
};

/* The set of causes that fit the facts. It is never empty. */
unsigned silence_find_causes(const struct silence_facts *facts);
/* As in JSON. */
const char *silence_cause_name(enum silence_cause cause);
/* The cures as sentences, without the first capital and the last period. The caller frees the result, which may be "". */
char *silence_format_cures(unsigned causes);
