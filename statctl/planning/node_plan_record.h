/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What one node would make of a configuration. The node's agent sends it to the plugin. */

#include "statctl/output/verdict.h"

/* A new or changed field that no code has tried. */
struct unchecked_field {
	char *field; /* as the user writes it: "parameters.ethtool.features" */
	char *reason;
};
struct unchecked_fields {
	struct unchecked_field *v;
	size_t n;
};

/* An interface of the node on which a network's devices are, or would be. */
struct planned_parent {
	char *name;
	struct rec_int mtu;        /* unset: the interface could not be read */
	struct strlist addresses;  /* the node's own on it, like "192.168.1.5/24" */
	struct rec_bool is_uplink; /* it has the node's default route */
};

/* A network, or a pool of the long form, that the node has now or would have. */
struct planned_pool {
	char *name;
	struct rec_bool is_network;
	/* Now. All are unset if the node lacks it, or if no statd runs. */
	struct rec_bool is_present, is_offered;
	struct packed *settings; /* of a network: network_settings() */
	/* Afterwards. All are unset if is_planned is not true. */
	struct rec_bool is_planned;
	struct check_verdict
		*verdict;       /* whether a new pod could start, apart from `unchecked` */
	struct strlist changed; /* of a present pool of the long form: its changed fields */
	struct unchecked_fields unchecked;
	struct strlist warnings;
	struct rec_int
		devices; /* after a reboot, or shares of a shared one; unset: not known */
	struct REC_LIST(struct planned_parent) parents;
};

/* A running pod or command, once for each network or pool of which it has devices. */
struct planned_pod {
	char *namespace, *name;
	char *pool;
	struct check_verdict
		*verdict;         /* whether it would start again after a reboot of the node */
	struct strlist addresses; /* now, like "192.168.1.200/24" */
	char *harm; /* what the change would do to other pods while this one runs; NULL: nothing */
	struct strlist new_defaults; /* of new_defaults_describe() */
	/* Afterwards, if it would start. The node plans as if it had all of each range. */
	char *address_pool;            /* whose ranges give it addresses; NULL: none */
	char *address_space;           /* of its addresses; NULL: the default one */
	struct strlist kept_addresses; /* from ranges: those that it has now */
	struct strlist due_addresses;  /* others, which its ordinal in a StatefulSet gives it */
	struct strlist new_addresses;  /* others, for which any free one would do */
};

struct node_plan {
	struct REC_LIST(struct planned_pool) pools;
	struct REC_LIST(struct planned_pod) pods;
	struct unchecked_fields unchecked; /* of the spec, outside its networks and pools */
	struct rec_bool has_statd;         /* false: nothing is known about the present */
	struct rec_bool has_nri_socket;
	struct rec_bool is_nri_connected; /* unset: no statd runs, or it serves no pods */
	struct rec_bool has_cilium;
	struct strlist addresses; /* all of the node's own, like "192.168.1.5/24" */
	struct strlist
		next_hops; /* of the node's routes, in spans; statd gives no pod one of them */
};
extern const struct rec_desc rec_node_plan;

void node_plan_fini(struct node_plan *plan);
/* The verdict, which is "not checked" for NULL. */
enum check_result planned_result(const struct check_verdict *verdict);

/* The agent's answer, which the caller owns. */
json_t *node_plan_encode(const struct node_plan *plan);
/* *ret must be zeroed. */
[[nodiscard]] int node_plan_decode(
	const json_t *answer, struct node_plan *ret, struct err *err);
