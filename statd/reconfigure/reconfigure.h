/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Applies a changed configuration while statd works. What is prepared stays as it is until it is freed,
 * whatever the new configuration says.
 */

#include "statd/node/node.h"

/* For the start, before the names are used: the driver keeps its name while devices are prepared under
 * it. */
void reconfigure_begin(struct statd *s);

/* Replaces the node's configuration, and takes the members of next. ctx is the struct statd. */
void reconfigure_apply(void *ctx, struct node_config *next);

/* Answers the call once no manager is being configured: with an error if a part of the configuration
 * is not applied. */
void reconfigure_answer(struct statd *s, struct rpc_call *call);

/* Which of the processes for addresses are needed, by the configured pools. */
void expect_address_peers(struct statd *s);

/* Whether the manager may serve: it is enabled, or it is needed to free devices that were prepared while
 * it was. */
bool manager_is_wanted(const struct statd *s, enum peer_role manager);

/* A sentence for users if the file of --config is not in use, which the caller frees; otherwise NULL. */
char *reconfigure_file_note(const struct statd *s);
/* Adds what is not applied and does not resolve by itself, a sentence each. */
void reconfigure_notes(const struct statd *s, struct lacks *to);
/* The manager has the present configuration. */
void reconfigure_done(struct statd *s, enum peer_role manager);
void reconfigure_fini(struct statd *s);
