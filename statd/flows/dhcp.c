/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Addresses from DHCP servers, by ipam-dhcp.
 *
 * A server sees a device's link, so the link must be up before the pod exists. On the host that would connect the host to
 * the pod's network. So the link visits a new namespace that has nothing else, in the same way as it is attached to a pod:
 *
 *	for each device:  NAMESPACE ─▶ RECORD ─▶ ATTACH ─▶ SOCKET ─▶ ASK ─▶ DETACH
 *	                                           └─────────┴─ failed ─┘
 *
 * ASK is address.lease when the claim is prepared, after the setup, which decides the link's MAC address and VLAN. It is
 * address.release before the device is freed. While the pod runs, ipam-dhcp has a socket in its namespace (dhcp_keep()).
 * Only the first depends on the pool: the row has the address (leased), whatever the configuration says later.
 *
 * In its row the device is in a sandbox meanwhile. If this process ends, the namespace does too, and the device is freed
 * as if a pod had ended with it.
 */
#include <arpa/inet.h>
#include <string.h>

#include "common/base/log.h"
#include "statd/claims/claim.h"
#include "statd/flows/attach_device.h"
#include "statd/flows/pod_sockets.h"

/* What the sandbox ID of a visited namespace begins with. */
#define VISITED "dhcp."

/* --- a visit ------------------------------------------------------------------------------ */

struct visit {
	struct statd *s;
	struct strlist keys;
	size_t at;
	enum api_method method; /* of ASK */
	char *sandbox_id;
	struct strlist socket_key; /* for pod_sockets_open() */
	struct pod_sockets sockets;
	struct err failure; /* of this device */
	void (*done)(void *ctx, const struct err *err);
	void *ctx;
};

static void visit_next(struct visit *v);
static void on_namespace(void *ctx, const struct err *err, const void *result, int *fds);
static void on_sockets(void *ctx, const struct err *err);
static void on_attached(void *ctx, const struct err *err, const void *result, int *fds);
static void on_socket(void *ctx, const struct err *err, const void *result, int *fds);
static void on_asked(void *ctx, const struct err *err, const void *result, int *fds);
static void on_detached(void *ctx, const struct err *err, const void *result, int *fds);

/* The row, which cannot be deleted while the claim is locked. */
static const struct alloc_row *row_of(const struct visit *v)
{
	return table_get(v->s->tables.allocations, v->keys.v[v->at]);
}

static void visits_end(struct visit *v, const struct err *err)
{
	void (*done)(void *ctx, const struct err *err) = v->done;
	void *ctx = v->ctx;

	strlist_fini(&v->keys);
	free(v);
	done(ctx, err);
}

bool dhcp_is_visited(const char *sandbox_id)
{
	return str_has_prefix(sandbox_id, VISITED);
}

int dhcp_check(const struct statd *s, const struct alloc_row *row, struct err *err)
{
	static const enum peer_role needed[] = {PEER_IPAM_DHCP, PEER_NETNSD_DHCP};
	const char *pool = row->config->interface->address_pool;

	if (!manager_type_parse(row->manager)->moves_link || !row_needs_attach(row))
		return err_set(err, ERR_INVALID, "address pool %s has DHCP, for which device %s has no link of its own", pool,
			row->device_name);
	for (size_t i = 0; i < ARRAY_SIZE(needed); i++)
		if (!peer_conn(&s->peers, needed[i]))
			return err_set(err, ERR_UNAVAILABLE, "address pool %s needs %s, which is not connected", pool,
				peer_role_name(needed[i]));
	return 0;
}

static int set_leased(const struct visit *v, const struct address_result *result, struct err *err)
{
	struct alloc_row row;
	int rc = 0;

	if (!row_take(v->s, v->keys.v[v->at], &row))
		return 0;
	free(take_ptr(row.leased));
	if (result)
		rc = config_add_addresses(row.config, result, err);
	if (result && rc == 0)
		row.leased = xstrdup(result->addresses.v[0]);
	row_put(v->s, &row);
	return rc;
}

/* A lease that cannot be given back ends by itself. */
static void visit_failed(struct visit *v, const struct err *err)
{
	struct err wrapped = *err;

	if (v->method == API_ADDRESS_LEASE) {
		visits_end(v, &wrapped);
		return;
	}
	LOG(INFO, FIELDS(F("device", row_of(v)->device_name), F("err", err->message)),
		"the address is not given back to its DHCP server; its lease ends later");
	(void)set_leased(v, NULL, NULL);
	v->at++;
	visit_next(v);
}

static void visit_next(struct visit *v)
{
	struct empty nothing = {0};
	struct err err;

	if (v->at == v->keys.n) {
		visits_end(v, NULL);
		return;
	}
	if (dhcp_check(v->s, row_of(v), &err) < 0) {
		visit_failed(v, &err);
		return;
	}
	err_clear(&v->failure);
	(void)rpc_start(v->s->loop, peer_conn(&v->s->peers, PEER_NETNSD_DHCP), API_NETNS_CREATE, &nothing, NULL, 0,
		on_namespace, v);
}

/* --- NAMESPACE, RECORD -------------------------------------------------------------------- */

static int enter(struct visit *v, int netns_fd, struct err *err)
{
	struct alloc_row row;

	if (sandbox_put(&v->s->sandboxes, v->sandbox_id, netns_fd, err) < 0)
		return -1;
	if (row_take(v->s, v->keys.v[v->at], &row)) {
		row_enter_sandbox(&row, v->sandbox_id, plan_if_name(row.config, row.prepared), ALLOC_BEING_ATTACHED);
		row_put(v->s, &row);
	}
	return record_save(v->s, row_of(v)->claim_uid, err);
}

static void leave(struct visit *v)
{
	struct alloc_row row;

	if (row_take(v->s, v->keys.v[v->at], &row)) {
		free(take_ptr(row.sandbox_id));
		free(take_ptr(row.pod_if_name));
		free(take_ptr(row.problem));
		row_put(v->s, &row);
	}
	sandbox_drop_unused(v->s, v->sandbox_id);
	free(take_ptr(v->sandbox_id));
	record_save_or_log(v->s, row_of(v)->claim_uid);
}

static void on_namespace(void *ctx, const struct err *err, const void *result UNUSED, int *fds)
{
	struct visit *v = ctx;
	struct err mine;

	if (err) {
		visit_failed(v, err);
		return;
	}
	v->sandbox_id = xasprintf(VISITED "%s", row_of(v)->claim_uid);
	if (enter(v, fds[0], &mine) < 0) {
		leave(v);
		visit_failed(v, &mine);
		return;
	}
	pod_sockets_init(&v->sockets, v->s);
	strlist_add(&v->socket_key, v->keys.v[v->at]);
	pod_sockets_open(&v->sockets, sandbox_netns(&v->s->sandboxes, v->sandbox_id), &v->socket_key, on_sockets, v);
}

/* --- ATTACH ------------------------------------------------------------------------------- */

static void call_manager(struct visit *v, enum api_method method, rpc_done_cb *cb)
{
	const struct alloc_row *row = row_of(v);
	struct device_alloc alloc = row_alloc(row);
	struct interface_options interface = *row->config->interface;
	struct device_config config = *row->config;
	const struct device_attach request = {
		.allocation = &alloc, .if_name = row->pod_if_name, .sandbox_id = v->sandbox_id};
	int fds[2];

	/* the link as the pod will have it, without what needs an address */
	interface.addresses.n = 0;
	interface.addressing.v = ADDRESSING_STATIC;
	interface.vrf = NULL;
	config.interface = &interface;
	config.routes.n = config.rules.n = config.neighbors.n = 0;
	alloc.config = &config;
	pod_sockets_get(&v->sockets, row, fds);
	(void)rpc_start(v->s->loop, statd_manager(v->s, manager_type_parse(row->manager)), method, &request, fds, 0, cb, v);
}

/* Also after a failure: the link may be there. */
static void detach(struct visit *v, const struct err *failure)
{
	if (failure)
		v->failure = *failure;
	call_manager(v, API_DEVICE_DETACH, on_detached);
}

static void on_sockets(void *ctx, const struct err *err)
{
	struct visit *v = ctx;

	strlist_fini(&v->socket_key);
	if (err) {
		pod_sockets_close(&v->sockets);
		leave(v);
		visit_failed(v, err);
		return;
	}
	call_manager(v, API_DEVICE_ATTACH, on_attached);
}

/* --- SOCKET, ASK -------------------------------------------------------------------------- */

static void on_attached(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct device_attach_result *r = result;
	struct visit *v = ctx;
	struct netns_socket request = {.protocol = {NETNS_DHCP, true}};

	if (err) {
		detach(v, err);
		return;
	}
	request.if_name = r->if_name;
	(void)rpc_start(v->s->loop, peer_conn(&v->s->peers, PEER_NETNSD_DHCP), API_NETNS_SOCKET, &request,
		&v->sockets.netns_fd, 0, on_socket, v);
}

static void on_socket(void *ctx, const struct err *err, const void *result UNUSED, int *fds)
{
	struct visit *v = ctx;
	cleanup_free char *id = row_address_id(row_of(v));
	const struct address_device device = {.id = id};
	const struct address_leased leased = {.id = id, .address = row_of(v)->leased};
	const void *request = v->method == API_ADDRESS_LEASE ? (const void *)&device : &leased;

	if (err)
		detach(v, err);
	else
		(void)rpc_start(v->s->loop, peer_conn(&v->s->peers, PEER_IPAM_DHCP), v->method, request, fds, 0, on_asked, v);
}

static void on_asked(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct visit *v = ctx;
	struct err failure;

	if (err) {
		failure = *err;
		(void)err_wrap(&failure, "address pool %s", row_of(v)->config->interface->address_pool);
		detach(v, &failure);
		return;
	}
	if (set_leased(v, v->method == API_ADDRESS_LEASE ? result : NULL, &failure) < 0)
		detach(v, &failure);
	else
		detach(v, NULL);
}

/* --- DETACH ------------------------------------------------------------------------------- */

/* A device that stays in the namespace is detached again when it is freed. */
static void on_detached(void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct visit *v = ctx;
	struct err wrapped;

	pod_sockets_close(&v->sockets);
	if (err) {
		wrapped = *err;
		(void)err_wrap(&wrapped, "device %s does not return from the namespace for DHCP", row_of(v)->device_name);
		row_set_problem(v->s, v->keys.v[v->at], &wrapped);
		free(take_ptr(v->sandbox_id));
		err_join(&v->failure, &wrapped);
		wrapped = v->failure;
		visits_end(v, &wrapped);
		return;
	}
	leave(v);
	if (v->failure.kind != ERR_NONE) {
		visit_failed(v, &v->failure);
		return;
	}
	v->at++;
	visit_next(v);
}

/* Takes the keys. */
static void visits_start(struct statd *s, enum api_method method, struct strlist keys,
	void (*done)(void *ctx, const struct err *err), void *ctx)
{
	struct visit *v = xcalloc(1, sizeof(*v));

	*v = (struct visit){.s = s, .keys = keys, .method = method, .done = done, .ctx = ctx};
	visit_next(v);
}

void dhcp_take(struct statd *s, const struct strlist *keys, void (*done)(void *ctx, const struct err *err), void *ctx)
{
	struct strlist with_dhcp = {0};

	for (size_t i = 0; i < keys->n; i++) {
		const struct alloc_row *row = table_get(s->tables.allocations, keys->v[i]);
		const struct address_pool *pool = row ? row_address_pool(s, row) : NULL;

		if (pool && pool->dhcp)
			strlist_add(&with_dhcp, keys->v[i]);
	}
	visits_start(s, API_ADDRESS_LEASE, with_dhcp, done, ctx);
}

void dhcp_release(struct statd *s, const struct strlist *keys, void (*done)(void *ctx, const struct err *err), void *ctx)
{
	struct strlist leased = {0};

	for (size_t i = 0; i < keys->n; i++) {
		const struct alloc_row *row = table_get(s->tables.allocations, keys->v[i]);

		if (row && row->leased && !row_is_in_a_sandbox(row))
			strlist_add(&leased, keys->v[i]);
	}
	visits_start(s, API_ADDRESS_RELEASE, leased, done, ctx);
}

/* --- in the pod --------------------------------------------------------------------------- */

struct keeping {
	struct statd *s;
	char *key, *id, *address;
};

static void keeping_end(struct keeping *k, enum peer_role peer, const struct err *err)
{
	if (err)
		LOG(WARN, FIELDS(F("err", err->message)), "the DHCP lease of %s, %s, is not renewed", k->id, k->address);
	if (err && (err->kind == ERR_DEADLINE || err->kind == ERR_BUSY))
		repeat_later(k->s, peer, dhcp_keep, k->key);
	free(k->key);
	free(k->id);
	free(k->address);
	free(k);
}

static void on_kept(void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	keeping_end(ctx, PEER_IPAM_DHCP, err);
}

static void on_pod_socket(void *ctx, const struct err *err, const void *result UNUSED, int *fds)
{
	struct keeping *k = ctx;
	const struct address_leased request = {.id = k->id, .address = k->address};

	if (err)
		keeping_end(k, PEER_NETNSD_DHCP, err);
	else
		(void)rpc_start(k->s->loop, peer_conn(&k->s->peers, PEER_IPAM_DHCP), API_ADDRESS_RENEW, &request, fds, 0, on_kept, k);
}

void dhcp_keep(struct statd *s, const char *key)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	const int netns_fd = row && row_is_in_a_sandbox(row) ? sandbox_netns(&s->sandboxes, row->sandbox_id) : -1;
	struct netns_socket request = {.protocol = {NETNS_DHCP, true}};
	struct rpc_conn *netnsd = peer_conn(&s->peers, PEER_NETNSD_DHCP);
	struct keeping *k;

	if (netns_fd < 0 || row->problem || !row->leased || !netnsd || !peer_conn(&s->peers, PEER_IPAM_DHCP))
		return;
	request.if_name = row->pod_if_name;
	k = xcalloc(1, sizeof(*k));
	*k = (struct keeping){.s = s, .key = xstrdup(key), .id = row_address_id(row), .address = xstrdup(row->leased)};
	(void)rpc_start(s->loop, netnsd, API_NETNS_SOCKET, &request, &netns_fd, 0, on_pod_socket, k);
}

void dhcp_keep_all(struct statd *s)
{
	const struct table_row *at = table_first(s->tables.allocations);

	for (; at; at = table_next(at))
		dhcp_keep(s, at->key);
}

/* --- lost --------------------------------------------------------------------------------- */

#define NO_LEASE "its address has no DHCP lease: "

/* The key of the row, which the caller frees, or NULL. */
static char *find_by_id(const struct statd *s, const char *id)
{
	cleanup_free char *claim_uid = xmemdup0(id, strcspn(id, "."));
	const struct table_row *at = table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim_uid);

	for (; at; at = table_index_next(at, ALLOC_BY_CLAIM)) {
		cleanup_free char *its = row_address_id(alloc_row_of(at));

		if (strcmp(its, id) == 0)
			return xstrdup(at->key);
	}
	return NULL;
}

/* The pod keeps the address: to take it away would break what may still work. */
void dhcp_lost(struct statd *s, const struct address_lost *lost)
{
	cleanup_free char *key = find_by_id(s, lost->id);
	const struct alloc_row *now;
	struct alloc_row row;

	if (!key || !row_take(s, key, &row))
		return;
	if (lost->reason || (row.note && str_has_prefix(row.note, NO_LEASE))) {
		free(row.note);
		row.note = lost->reason ? xasprintf(NO_LEASE "%s", lost->reason) : NULL;
	}
	if (lost->reason) {
		str_sanitize(row.note);
		event_pod(&s->events, row.claim_namespace, row.pod_name, row.pod_uid, EVENT_LEASE_LOST, row.note);
	}
	row_put(s, &row);
	now = table_get(s->tables.allocations, key);
	status_follow_rows(
		s, &(struct claim_ref){now->claim_namespace, now->claim_name, now->claim_uid}, STATUS_DELAY_MS);
}
