/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The processes that connect to statd: which are expected, which are connected, and their
 * state.
 */

#include "common/wire/lack.h"
#include "common/wire/rpc.h"
#include "statd/config/manager_types.h"

enum peer_role {
	/* up to here the managers, each by its index in manager_types */
	PEER_NETNSD = MANAGERS_MAX,
	PEER_IPAM_CNI,
	PEER_NETNSD_DHCP, /* netnsd --dhcp */
	PEER_DRAPLUGIND,
	PEER_NRIHOOKD,
	PEER_IPAM_DHCP,
	PEER_ROLE_MAX,
	PEER_NONE = -1,
};

struct peer {
	bool expected; /* statd is not complete without it */
	struct rpc_conn *conn;
	char state[32];       /* one word */
	char *detail;         /* more about the state, or NULL */
	char *failure; /* why the last registration failed; NULL: it did not, or has succeeded since */
	int64_t since_ms;     /* wall clock of the last change of state */
	struct strlist notes; /* from a manager's last inventory */
	struct lacks lacks; /* those of them that name a part of the configuration which is not in effect */
	char *left_open;      /* what the kernel cannot restrict for this process, or NULL */
	gid_t group;          /* a process of root must have this group for the role */
	uint64_t n_connections; /* since the start of statd */
	bool has_user;        /* the user uid can have the role, too */
	uid_t uid;
};

struct peers {
	struct peer peer[PEER_ROLE_MAX];
};

/* Of the program; NULL: there is no such manager. */
const char *peer_role_name(enum peer_role role);
/* What an administrator does if the role's daemon is not connected. Valid until the next call. */
const char *peer_advice(enum peer_role role);
/* The role for the type in manager.hello. */
enum peer_role peer_role_of_manager(const char *type);
/* The role for the role in front.hello. */
enum peer_role peer_role_of_front(const char *role);

void peers_init(struct peers *peers);
void peers_fini(struct peers *peers);
/* Checks that the peer's user and group permit the role and its calls; ERR_CONFLICT if not. So
 * a compromised process cannot take another's role. */
[[nodiscard]] int peer_check_user(const struct peers *peers, enum peer_role role, const struct rpc_conn *conn,
	struct err *err);
/* Assigns a role after a peer's hello. ERR_CONFLICT if its user or group does not permit the
 * role, or if a running process has it. A restarted peer may connect before the end of its old
 * connection is read: then the old connection is closed. */
[[nodiscard]] int peer_connected(
	struct peers *peers, enum peer_role role, struct rpc_conn *conn, const char *version, struct err *err);
/* detail may be NULL. Keeps the detail of "failed" until the peer is registered, because a process
 * that is started anew does not know the reason. */
void peer_set_state(
	struct peers *peers, enum peer_role role, const char *state, const char *detail);
/* The detail and the last failure as one text, the caller's; NULL: there is neither. */
char *peer_describe(const struct peer *peer);
bool peer_has_published(const struct peer *peer); /* a manager has reported its devices */
bool peer_is_registered(const struct peer *peer);
/* Whether a front is registered, but about to stop. */
bool peer_is_draining(const struct peer *peer);
/* Replaces the peer's notes. They are deleted when it disconnects. */
void peer_set_notes(struct peers *peers, enum peer_role role, const struct strlist *notes,
	const struct lacks *lacks);
/* Returns the role that the connection had, or PEER_NONE. */
enum peer_role peer_disconnected(
	struct peers *peers, const struct rpc_conn *conn, const char *reason);
/* The connection of a role; NULL: not connected. */
struct rpc_conn *peer_conn(const struct peers *peers, enum peer_role role);
/* The role of a connection; PEER_NONE before its hello, or if another connection has replaced
 * it. */
enum peer_role peer_role_of_conn(const struct peers *peers, const struct rpc_conn *conn);
