/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which share has which queue. It is a copy of what the prepared devices say, made anew after each connection to statd. */

#include "dmgr-rxqueue/rxqueue.h"

/* Both return NULL if there is none. */
struct reservation *reservation_of_share(struct rxqueue *r, const struct manager_device *d);
const struct reservation *reservation_of_queue(
	const struct rxqueue *r, const struct link_info *link, unsigned queue);
/* Adds the queues that shares have. */
void reservations_of_link(
	const struct rxqueue *r, const struct link_info *link, struct queue_set *ret);
/* Returns the share's reservation, which it may have had before. NULL with ERR_CONFLICT: another share has the queue. */
struct reservation *reservation_add(
	struct rxqueue *r, const struct manager_device *d, unsigned queue, struct err *err);
void reservation_drop(struct rxqueue *r, struct reservation *v);

/* Reads the interface of a share, which may have been renamed or created again. *ret is zeroed. ERR_NOT_FOUND: it is missing. */
[[nodiscard]] int share_find_link(struct rxqueue *r, const struct manager_device *d,
	struct link_info *ret, struct err *err);
/* The same for a reservation; it sets v->ifindex. */
[[nodiscard]] int reservation_find_link(
	struct rxqueue *r, struct reservation *v, struct link_info *ret, struct err *err);
/* Sets ifindex of all. Returns false if one could not be read; it keeps its index. */
bool reservations_locate(struct rxqueue *r);
