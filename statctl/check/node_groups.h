/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The nodes' configurations that `check` makes of a ClusterConfig or of the chart's values.
 *
 * It does not know the labels of real nodes. So it takes one node for each distinct nodeSelector of
 * the networks, which has the entries with that selector and those without any.
 */

#include "common/kube/documents/doc.h"

struct node_group {
	json_t *config;        /* a NodeConfig */
	bool *has_entry;       /* by the index in the whole spec.networks */
	const json_t *entries; /* that list; borrowed */
};

struct node_groups {
	struct node_group *v;
	size_t n;
};

/* Whether any network of this NodeConfig has a nodeSelector. */
bool config_has_selectors(const json_t *config);
/* Reports invalid selectors as mistakes of doc, and warns of entries that select the same nodes. */
void config_check_selectors(
	const struct doc *doc, const json_t *config, struct strlist *warnings);

/* config must have selectors, and outlive the groups. */
struct node_groups node_groups_split(json_t *config);
void node_groups_fini(struct node_groups *groups);
/* In the messages from index first on, turns the group's own indexes of spec.networks into those of
 * the file. Drops the messages that an earlier group has made. */
void node_group_fix_messages(const struct node_group *group, const struct doc *doc,
	struct strlist *messages, size_t first);
