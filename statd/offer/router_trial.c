/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/offer/router_trial.h"

#include "common/base/log.h"
#include "common/base/siphash.h"
#include "statd/probes/ports.h"

#define IF_NAME "trial"

static constexpr uint64_t TRY_MS = 1000; /* from one probe to the next */
static constexpr int64_t LISTEN_MS = 500;

enum trial_step { STEP_NAMESPACE, STEP_SOCKET, STEP_CHILD, STEP_PROBE };

struct router_trial {
	struct statd *s;
	struct alloc_row row; /* only the device, its pool and its manager */
	char *mac;            /* of the temporary child; NULL for an ipvlan */
	bool has_child;
	struct strlist routers;
	unsigned n_tries;
	enum trial_step step;
	int fds[2]; /* the child's namespace, and a rtnetlink socket in it */
	struct rpc_pending *call;
	struct retry pause;
	trial_done *done;
	void *ctx;
};

static bool needs_child(const struct network *network)
{
	return network->vlan.v != 0;
}

/* A child in the mode passthru would take the VLAN from a pod that starts meanwhile. The other excluded modes get no ARP reply. */
bool router_trial_is_possible(const struct network *network)
{
	static const char *const deaf_modes[] = {"passthru", "source", "l3", "l3s"};

	if (!needs_child(network))
		return network->type.v != NETWORK_NIC && network->type.v != NETWORK_INFINIBAND;
	for (size_t i = 0; i < ARRAY_SIZE(deaf_modes); i++)
		if (str_equal(network->mode, deaf_modes[i]))
			return false;
	return network->type.v == NETWORK_MACVLAN || network->type.v == NETWORK_IPVLAN;
}

void router_trial_cancel(struct router_trial *t)
{
	if (!t)
		return;
	if (t->call)
		rpc_cancel(t->call);
	(void)retry_cancel(&t->s->goals.retries, &t->pause);
	close_fd(&t->fds[0]);
	close_fd(&t->fds[1]);
	rec_fini(&rec_alloc_row, &t->row);
	strlist_fini(&t->routers);
	free(t->mac);
	free(t);
}

static void end_trial(struct router_trial *t, enum trial_result result)
{
	trial_done *done = t->done;
	void *ctx = t->ctx;

	router_trial_cancel(t);
	done(ctx, result);
}

/* --- the calls ---------------------------------------------------------------------------- */

static void await_budget(struct router_trial *t, uint64_t least_ms)
{
	const uint64_t granted_ms =
		port_reserve(t->s, &t->row, BUDGET_UNASKED, (unsigned)t->routers.n);

	retry_in(&t->s->goals.retries, &t->pause,
		MAX(granted_ms, now_ms() + least_ms) - now_ms());
}

static void take_answers(struct router_trial *t, const struct netns_answers *found)
{
	if (found->answers.n > 0)
		end_trial(t, TRIAL_HEARD);
	else if (found->n_sent.v == 0)
		end_trial(t, TRIAL_NONE);
	else if (--t->n_tries == 0)
		end_trial(t, TRIAL_SILENT);
	else
		await_budget(t, TRY_MS - (uint64_t)LISTEN_MS);
}

static void on_answer(void *ctx, const struct err *err, const void *result, int *fds)
{
	struct router_trial *t = ctx;

	t->call = nullptr;
	if (err) {
		LOG(DEBUG, FIELDS(F("network", t->row.logical_pool), F("err", err->message)),
			"its routers cannot be asked now");
		end_trial(t, TRIAL_NONE);
	} else if (t->step == STEP_PROBE) {
		take_answers(t, result);
	} else if (t->step == STEP_CHILD) {
		t->step = STEP_PROBE;
		await_budget(t, 0);
	} else {
		t->fds[t->step++] = take_fd(&fds[0]);
		retry_in(&t->s->goals.retries, &t->pause, 0);
	}
}

static void call_peer(struct router_trial *t, enum peer_role role, enum api_method method,
	const void *request)
{
	t->call = rpc_start(t->s->loop, peer_conn(&t->s->peers, role), method, request, t->fds,
		0, on_answer, t);
}

static void add_child(struct router_trial *t)
{
	char name[] = IF_NAME;
	const struct device_attach request = {
		.allocation =
			&(struct device_alloc){.device = t->row.prepared, .claim_uid = name},
		.if_name = name,
		.sandbox_id = name,
		.is_trial = {true, true},
		.lan_probe = &(struct lan_probe){t->mac}};

	call_peer(t, peer_role_of_manager(t->row.manager), API_DEVICE_ATTACH, &request);
}

static void send_probes(struct router_trial *t)
{
	cleanup_free char *parent = device_parent_name(t->row.prepared);
	struct netns_ask request = {.if_name = t->has_child ? IF_NAME : parent,
		.listen_ms = {LISTEN_MS, true},
		.shares_mac = {t->has_child && !t->mac, true}};

	for (size_t i = 0; i < t->routers.n; i++)
		LIST_ADD(&request.packets, (struct probe_packet){.kind = {PROBE_ADDRESS, true},
						   .address = t->routers.v[i]});
	call_peer(t, PEER_NETNSD, t->has_child ? API_NETNS_ASK : API_NETNS_ASK_NODE, &request);
	free(request.packets.v);
}

static void take_step(struct retry *pause)
{
	struct router_trial *t = container_of(pause, struct router_trial, pause);

	switch (t->step) {
	case STEP_NAMESPACE:
		call_peer(t, PEER_NETNSD, API_NETNS_CREATE, &(struct empty){});
		break;
	case STEP_SOCKET:
		call_peer(t, PEER_NETNSD, API_NETNS_SOCKET,
			&(struct netns_socket){.protocol = {NETNS_ROUTE, true}});
		break;
	case STEP_CHILD: add_child(t); break;
	case STEP_PROBE: send_probes(t); break;
	}
}

/* --- the start ---------------------------------------------------------------------------- */

/* The network's devices may be withdrawn, so their column "pool" does not help. */
static const struct device_row *find_device(
	const struct statd *s, const struct network *network)
{
	FOR_EACH_DEVICE_ROW (row, &s->tables) {
		const struct pool *pool = pool_resolve(&s->config.spec.pools,
			manager_type_parse(row->manager), row->device, nullptr);

		if (pool && row->device->form.v != FORM_SPARE &&
			str_equal(pool_published_name(pool), network_published_name(network)))
			return row;
	}
	return nullptr;
}

/* It is the same in each trial, because a switch may limit the number of addresses at a port. */
static char *mac_of_child(const struct statd *s, const struct network *network)
{
	cleanup_free char *text =
		xasprintf("%s/%s", s->cluster.object.node_name, network->name);
	const uint64_t hash = siphash_stable(text, strlen(text));
	const uint8_t *b = (const uint8_t *)&hash;

	return xasprintf("%02x:%02x:%02x:%02x:%02x:%02x", (b[0] & 0xfcu) | 0x02u, b[1], b[2],
		b[3], b[4], b[5]);
}

struct router_trial *router_trial_start(struct statd *s, const struct network *network,
	const struct strlist *routers, unsigned n_tries, trial_done *done, void *ctx)
{
	const struct device_row *device = find_device(s, network);
	struct router_trial *t;

	if (!device)
		return nullptr;
	t = NEW(struct router_trial, .s = s, .has_child = needs_child(network),
		.n_tries = n_tries, .fds = {-1, -1}, .pause.run = take_step, .done = done,
		.ctx = ctx);
	t->row = (struct alloc_row){.device_name = xstrdup(device->name),
		.logical_pool = xstrdup(network->name),
		.manager = xstrdup(device->manager),
		.prepared = xcalloc(1, sizeof(*t->row.prepared))};
	rec_copy(&rec_device, t->row.prepared, device->device);
	strlist_add_all(&t->routers, routers);
	if (t->has_child) {
		t->mac =
			network->type.v == NETWORK_MACVLAN ? mac_of_child(s, network) : nullptr;
		retry_in(&s->goals.retries, &t->pause, 0);
	} else {
		t->step = STEP_PROBE;
		await_budget(t, 0);
	}
	return t;
}
