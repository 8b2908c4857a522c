/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Moves a link into a pod's network namespace, and back with its earlier settings.
 *
 * A link is identified by its mark, never by its name alone. Each call can be repeated, and
 * completes what an earlier call with the same mark has left incomplete.
 */

#include "common/manager/origin/link_mark.h"
#include "common/manager/origin/link_origin.h"

struct neighbor_list;
struct node_net;

/* The two network namespaces of a move. All borrowed. */
struct link_ends {
	struct nl *host, *pod;
	int host_netns_fd, pod_netns_fd;
	const struct node_net *node; /* up to date, for an attach with addresses or routes; else NULL */
	const struct neighbor_list *of_node; /* by which a child reaches its node; NULL: it is no child */
	uint32_t max_mtu; /* a limit that the kernel does not enforce, as for a bridge's port; 0: none */
};

/* Finds the link in the pod that has this mark and is the device that origin describes. A device on
 * a bus is found even without its mark. if_name is its name when it was attached. ERR_NOT_FOUND. */
[[nodiscard]] int link_find(struct nl *pod, const char *mark, const struct link_origin *origin,
	const char *if_name, struct link_info *ret, struct err *err);

/* The same for a virtual link that was created for the claim. If the pod has overwritten its mark
 * it is found by its interface index, which cannot be changed, or, if it has another index there,
 * by if_name. */
[[nodiscard]] int link_find_made(struct nl *pod, const char *mark, const struct link_origin *origin,
	const char *if_name, struct link_info *ret, struct err *err);

/* Moves the marked link from the host into the pod, renames it to a->if_name and, unless
 * it is kept down, brings it up. If it is already in the pod only the missing steps are done;
 * ret->was_there means that it was up, and has got only a->change. ret->if_name is its name. Call
 * rec_fini() for *ret. ERR_NOT_FOUND: neither namespace has the link. After any failure the link is
 * on the host, with the settings in origin. */
[[nodiscard]] int link_give(const struct link_ends *ends, const char *mark, const struct link_origin *origin,
	const struct device_attach *a, struct device_attach_result *ret, struct err *err);

/* Does the missing steps for a marked link that was created in the pod, and answers as link_give(). After a failure the link
 * stays there. */
[[nodiscard]] int link_complete(const struct link_ends *ends, const char *mark, const struct link_origin *origin,
	const struct device_attach *a, struct link_info *link, struct device_attach_result *ret, struct err *err);

/* Moves the marked link, which was attached as if_name, back to the host and restores the settings
 * in origin. Returns 1 if neither namespace has the link. A value that the kernel refuses is not a
 * failure: each setting that differs is logged with both values. If another link has its name it is
 * renamed to "nc" and 13 digits. After a failure the link keeps its mark, so that the call can be
 * repeated. */
[[nodiscard]] int link_take(const struct link_ends *ends, const char *mark, const struct link_origin *origin,
	const char *if_name, struct err *err);

/* Restores a link that the kernel has returned to the host because its namespace ended, and marks
 * it again. The caller knows that the link belongs to the claim; its alias is ignored.
 * ERR_CONFLICT: the link is not the device that origin describes. Settings that still differ are
 * logged, as by link_take(). */
[[nodiscard]] int link_reclaim(struct nl *host, struct link_info *link, const char *mark,
	const struct link_origin *origin, struct err *err);

/* Restores a link on the host and removes its mark. Returns 1 if there is no such link. */
[[nodiscard]] int link_release(
	struct nl *host, const char *mark, const struct link_origin *origin, struct err *err);
