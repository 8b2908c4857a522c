/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Sets up a link in a pod as its claim asks: `interface`, `routes`, `rules` and `neighbors` of struct
 * device_config. Errors name the option.
 */

#include "common/manager/routing/link_cluster.h"
#include "common/manager/origin/link_mark.h"
#include "common/manager/origin/link_origin.h"
#include "common/parameters/link_options.h"

struct link_setup {
	struct nl *pod;
	const struct device_config *config; /* NULL: no options */
	const struct link_origin
		*origin; /* has the addresses and routes that the link inherits */
	const char *mark;
	const struct device_attach *a;       /* has its name in the pod, and what has changed */
	const struct neighbor_list *of_node; /* as in struct link_ends */
	uint32_t max_mtu;                    /* as in struct link_ends */
	struct link_cluster cluster;
	struct udp_answers *
		*answers; /* receives the addresses for the pod's table of answers */
	struct rec_bool *has_restored; /* receives the answer to a->restore */
};

/* Whether there is anything to do but to bring the link up. */
bool link_setup_has_options(const struct device_config *config);

/* The value that the parameters give one of a link's numeric settings; unset: none. */
struct rec_int link_setup_number(const struct device_config *config, enum link_number which);

/* Detaches the BPF programs of a link that is on the host, if its claim asks for that: they would see and change the pod's
 * packets. They are not attached again, because only a program's owner can do that. Logs their IDs. */
[[nodiscard]] int link_setup_detach_programs(struct nl *host, const struct link_info *link,
	const struct device_config *config, struct err *err);

/* Whether a link that is in the pod, under its name, has all that its claim asks for. */
bool link_setup_is_complete(const struct link_info *link);

/* Sets up a link that is in the pod, under its name. With keep_down only what does not depend on sysctls is set, and the
 * link stays down; the next call completes it. A call can be repeated, and completes what an earlier one has left
 * incomplete. */
[[nodiscard]] int link_setup(const struct link_setup *s, const struct link_info *link,
	bool keep_down, struct err *err);

/* Gives a link that its pod uses what s->a->change names, and restores netclaim's tables and rules. After a failure the
 * other changes are still made. */
[[nodiscard]] int link_update(
	const struct link_setup *s, const struct link_info *link, struct err *err);

/* Adds the addresses that the link seems to have lost by accident. mac: that it is known to have; may be NULL. An update that
 * restores them also knows the link's origin, and decides again. */
void link_setup_list_lost(struct nl *pod, const struct device_alloc *alloc,
	const struct link_info *link, const char *if_name, const char *mac, struct strlist *to);

/* Whether the pod has made the link a port of a bridge. That bridge receives its frames, and a guest may have its addresses. */
bool link_is_bridged(struct nl *pod, const struct link_info *link);

/* Reads the addresses that the link has in the pod, without those that the pod has added. With config NULL it reads all.
 * A bridged link counts as having its configured addresses and MAC address.
 * link: as it was before it was set up with config. *mac is NULL if it has none. */
void link_setup_read(struct nl *pod, const struct link_info *link,
	const struct device_config *config, const struct link_origin *origin, char **mac,
	struct strlist *addresses);

/* Whether link_setup_note() can ever have something to say for these parameters. */
bool link_setup_may_have_note(const struct device_config *config);
/* Returns what a link that is up lacks although its setup has succeeded, which the caller frees; NULL: nothing. addresses:
 * those of link_setup_read(). */
char *link_setup_note(const struct device_config *config, const struct link_info *link,
	const struct strlist *addresses);

/* Adds the addresses as a claim's status has them: without the link-local ones, which every interface has, and
 * without advertised ones that may still turn out to be duplicates. */
void link_address_texts(const struct address_list *list, struct strlist *to);

/* Removes what the claim's options have left in the pod's namespace beside the link, which is not there any more: rules,
 * routes for the cluster, and the VRF if nothing else uses it. A failure is logged: the namespace may end at any moment. */
void link_setup_clean(struct nl *pod, const struct device_config *config, const char *if_name);
