/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a node reports in the status of its NodeConfig. Nodes are not trusted, so all sizes are bounded. */

#include "common/kube/objects/cut_off.h"
#include "common/kube/objects/node_config.h"
#include "common/record/ip_set.h"

enum report {
	REPORT_NONE,    /* the node has never reported */
	REPORT_PENDING, /* it does not run all of it yet */
	REPORT_APPLIED,
	REPORT_NO_ADDRESSES,  /* applied, but a pool has no addresses left for this node */
	REPORT_LACKS_NETWORK, /* some networks are unavailable, but not because of a change */
	REPORT_CUT_OFF, /* applied, but running pods are cut off; fallback.h finds out whether by this change */
	REPORT_LACKS_AS_BEFORE, /* it lacks something else, which it also lacked before the last change */
	REPORT_LOST_NETWORK, /* a change has taken a network from it */
	REPORT_REFUSED,
};

/* In ANNOTATION_LACKED: the node had stopped reporting before the change. */
#define LACK_OF_REPORTS "no status from the node"

/* Judges a NodeConfig. If ret_cause is not NULL it gets an explanation, which the caller frees, or NULL. */
enum report read_report(const json_t *object, char **ret_cause);
/* For REPORT_LOST_NETWORK: what the report would be without that loss, and a new set of the lost networks' names. */
enum report read_report_beside_loss(const json_t *object);
json_t *read_lost(const json_t *object);
/* Whether the configuration is applied, apart from missing adapters, addresses or routers. */
bool report_is_success(enum report report);
/* The networks that are cut off by the report on the present spec, each with its number of pods; NULL if there are none.
 * The name is "" if the report has none. The caller owns the result. */
json_t *read_cut_off(const json_t *object);

/* The details. A zeroed struct is that of a node that has never reported. */
struct node_status {
	bool is_stale;             /* it is about an earlier generation */
	bool reports_in_use;       /* there was a report with in_use */
	bool is_in_use_current;    /* in_use is that of this generation */
	bool reports_wants;        /* it says whether pods wait for addresses */
	bool has_lost_router;      /* routers has a false */
	bool lacks_networks;       /* networks has one that is not offered */
	struct ip_set in_use;      /* from the last report that listed addresses */
	struct ip_set other_hosts; /* those of in_use that no pod of the node has */
	struct ip_set wants;       /* the subnets in which pods wait for an address */
	json_t *waiting;  /* address pool -> number of waiting claims; NULL if not reported */
	json_t *networks; /* network -> true, or why it is not offered; NULL if not reported */
	json_t *pods; /* network -> its number of pods, if it has any; NULL if not reported */
	json_t *routers; /* network -> true if a router has answered its pods, false if the node has lost it */
	json_t *failures; /* node_failures_read() */
	char *lacks;      /* the message of the condition Applied if that is False, or NULL */
	char *lack_codes; /* its CONDITION_LACKS as JSON, or NULL */
};

/* Updates *s from a NodeConfig. */
void node_status_read(struct node_status *s, const json_t *object);
void node_status_fini(struct node_status *s);
