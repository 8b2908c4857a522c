/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/node/peers.h"

#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"

static const char *const role_names[PEER_ROLE_MAX] = {
	[PEER_NETNSD] = "netnsd",
	[PEER_IPAM_CNI] = "ipam-cni",
	[PEER_NETNSD_DHCP] = "netnsd-dhcp",
	[PEER_DRAPLUGIND] = "draplugind",
	[PEER_NRIHOOKD] = "nrihookd",
	[PEER_IPAM_DHCP] = "ipam-dhcp",
};

const char *peer_role_name(enum peer_role role)
{
	if (role < PEER_NETNSD)
		return manager_types[role] ? manager_types[role]->program : NULL;
	return role < PEER_ROLE_MAX ? role_names[role] : "unknown";
}

const char *peer_advice(enum peer_role role)
{
	static char text[192];
	const char *name = peer_role_name(role), *section = "", *value = NULL;

	if (role < PEER_NETNSD) {
		section = "managers.";
		value = name + strlen("dmgr-");
	} else if (role == PEER_IPAM_CNI || role == PEER_IPAM_DHCP || role == PEER_NETNSD_DHCP) {
		value = role == PEER_IPAM_CNI ? "ipamCni.enabled" : "ipamDhcp.enabled";
	}
	/* statd cannot know whether the container is missing, has failed or is only starting. */
	(void)snprintf(text, sizeof(text), "start netclaim-%s.service, or in a cluster see the container %s%s%s%s", name, name,
		value ? "; if there is none, set the chart value " : "", section, value ? value : "");
	return text;
}

enum peer_role peer_role_of_manager(const char *type)
{
	for (int r = 0; manager_types[r]; r++)
		if (strcasecmp(manager_types[r]->name, type) == 0)
			return (enum peer_role)r;
	if (strcmp(type, "ipam") == 0)
		return PEER_IPAM_CNI;
	if (strcmp(type, "netns-dhcp") == 0)
		return PEER_NETNSD_DHCP;
	return strcmp(type, "netns") == 0 ? PEER_NETNSD : PEER_NONE;
}

enum peer_role peer_role_of_front(const char *role)
{
	for (int r = PEER_DRAPLUGIND; r < PEER_ROLE_MAX; r++)
		if (strcmp(role_names[r], role) == 0)
			return (enum peer_role)r;
	return PEER_NONE;
}

bool peer_is_draining(const struct peer *peer)
{
	return strcmp(peer->state, "draining") == 0;
}

bool peer_has_published(const struct peer *peer)
{
	return str_equal(peer->state, "published");
}

bool peer_is_registered(const struct peer *peer)
{
	return strcmp(peer->state, "registered") == 0 || peer_is_draining(peer);
}

static void keep_failure(struct peer *p, const char *state, const char *detail)
{
	if (strcmp(state, "failed") == 0)
		str_replace(&p->failure, detail);
	else if (strcmp(state, "registered") == 0)
		free(take_ptr(p->failure));
}

char *peer_describe(const struct peer *peer)
{
	if (!peer->failure || str_equal(peer->detail, peer->failure))
		return xstrdup_opt(peer->detail);
	return xasprintf("%s%slast failure: %s", peer->detail ? peer->detail : "",
		peer->detail ? "; " : "", peer->failure);
}

void peer_set_state(
	struct peers *peers, enum peer_role role, const char *state, const char *detail)
{
	struct peer *p = &peers->peer[role];

	keep_failure(p, state, detail);
	if (strcmp(p->state, state) != 0)
		p->since_ms = wall_ms();
	(void)snprintf(p->state, sizeof(p->state), "%s", state);
	str_replace(&p->detail, detail);
}

void peers_init(struct peers *peers)
{
	*peers = (struct peers){};
	for (int r = 0; r < PEER_ROLE_MAX; r++)
		peer_set_state(peers, (enum peer_role)r, "missing", "it has not connected yet");
}

void peers_fini(struct peers *peers)
{
	for (struct peer *p = peers->peer; p < peers->peer + PEER_ROLE_MAX; p++) {
		free(p->detail);
		free(p->failure);
		free(p->left_open);
		strlist_fini(&p->notes);
		lacks_fini(&p->lacks);
	}
	*peers = (struct peers){};
}

[[nodiscard]] static int wrong_user(const struct peer *p, const struct rpc_peer *who, const char *role, struct err *err)
{
	if (who->uid != 0)
		return err_set(err, ERR_CONFLICT,
			"%s has another user than %u: set it with --%s-user of statd", role,
			who->uid, role);
	return err_set(err, ERR_CONFLICT,
		"%s must run in group %u, but this process runs in group %u: restart it", role, p->group,
		who->gid);
}

static int log_refusal(enum peer_role role, const struct rpc_conn *conn, const struct err *err)
{
	LOG(WARN, FIELDS(F("peer", peer_role_name(role)), F("err", err->message)),
		"process %d is refused", (int)rpc_conn_peer(conn)->pid);
	return -1;
}

int peer_check_user(const struct peers *peers, enum peer_role role, const struct rpc_conn *conn,
	struct err *err)
{
	const struct peer *p = &peers->peer[role];
	const struct rpc_peer *who = rpc_conn_peer(conn);

	if (who->uid == geteuid() || (who->uid == 0 && who->gid == p->group) ||
		(p->has_user && who->uid == p->uid))
		return 0;
	(void)wrong_user(p, who, peer_role_name(role), err);
	return log_refusal(role, conn, err);
}

/* Whether a process has a new connection while the end of its old one is not read yet. */
static bool is_same_process(const struct rpc_conn *a, const struct rpc_conn *b)
{
	return rpc_conn_peer(a)->pid > 0 && rpc_conn_peer(a)->pid == rpc_conn_peer(b)->pid;
}

int peer_connected(
	struct peers *peers, enum peer_role role, struct rpc_conn *conn, const char *version, struct err *err)
{
	struct peer *p = &peers->peer[role];
	struct rpc_conn *old = p->conn;

	if (peer_check_user(peers, role, conn, err) < 0)
		return -1;
	if (!str_equal(version, NETCLAIM_VERSION)) {
		(void)err_set(err, ERR_INVALID, "%s has the version %.20s, and statd has " NETCLAIM_VERSION ": restart all daemons of netclaim",
			peer_role_name(role), version);
		return log_refusal(role, conn, err);
	}
	if (old && old != conn && !is_same_process(old, conn) && rpc_conn_is_alive(old)) {
		(void)err_set(err, ERR_CONFLICT, "process %d already is this node's %s: stop one of them",
			(int)rpc_conn_peer(old)->pid, peer_role_name(role));
		return log_refusal(role, conn, err);
	}
	rpc_conn_set_name(conn, peer_role_name(role));
	p->n_connections += old != conn;
	p->conn = conn;
	strlist_fini(&p->notes);
	lacks_fini(&p->lacks);
	peer_set_state(peers, role, "connected", NULL);
	LOG(INFO, FIELDS(F("peer", peer_role_name(role))), "connected");
	if (old && old != conn)
		rpc_conn_close(old, "the process has a new connection");
	return 0;
}

void peer_set_notes(struct peers *peers, enum peer_role role, const struct strlist *notes,
	const struct lacks *lacks)
{
	struct peer *p = &peers->peer[role];

	strlist_fini(&p->notes);
	strlist_add_all(&p->notes, notes);
	lacks_fini(&p->lacks);
	LIST_FOR_EACH (const struct lack, lack, lacks) {
		LIST_ADD(&p->lacks, *lack);
		rec_copy(&rec_lack, &p->lacks.v[p->lacks.n - 1], lack);
	}
}

enum peer_role peer_role_of_conn(const struct peers *peers, const struct rpc_conn *conn)
{
	for (int r = 0; conn && r < PEER_ROLE_MAX; r++)
		if (peers->peer[r].conn == conn)
			return (enum peer_role)r;
	return PEER_NONE;
}

enum peer_role peer_disconnected(
	struct peers *peers, const struct rpc_conn *conn, const char *reason)
{
	enum peer_role role = peer_role_of_conn(peers, conn);

	if (role == PEER_NONE)
		return PEER_NONE;
	peers->peer[role].conn = NULL;
	strlist_fini(&peers->peer[role].notes);
	lacks_fini(&peers->peer[role].lacks);
	peer_set_state(peers, role, "missing", reason);
	LOG(WARN, FIELDS(F("peer", peer_role_name(role)), F("err", reason)), "disconnected");
	return role;
}

struct rpc_conn *peer_conn(const struct peers *peers, enum peer_role role)
{
	return peers->peer[role].conn;
}
