/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/probes/probes.h"

#include <utlist.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/allocations/rows.h"
#include "statd/probes/hop_dialog.h"

#define HOP_LISTEN_MS 350
#define SILENT_LINKS  3      /* whose silence counts for all pods of a network */
#define LATELY_MS     60000  /* an answer within this time shows that a host exists */
#define FORGET_MS     600000 /* after the last question for a host */
#define STARVED_MS    1000   /* then the next free slot is for the less urgent orders */
#define KEY_OF_NODE   ""

/* The slots that an order leaves to more urgent ones. */
static const unsigned spared_slots[URGENCY_MAX] = {[URGENCY_POD] = 1, [URGENCY_ROUTINE] = 2};

/* A router or gateway in one network. */
struct shared_hop {
	UT_hash_handle hh;
	struct hop_news news;
	unsigned n_users;
	uint64_t used_ms;
	bool is_taken; /* an order asks it, and later ones wait for that answer */
	char key[];
};

/* In the order in which they are sent. */
enum role { ROLE_PROBE, ROLE_HOP, ROLE_HOP_OF_NODE, ROLE_ANNOUNCE };

struct question {
	enum role role;
	char *address;
	enum hop_result result;
	struct hop_dialog dialog;
	struct shared_hop *shared; /* of a hop */
	bool is_suspect, is_router;
	bool is_sent;      /* in the call that is under way */
	bool is_anonymous; /* likewise, and from no address */
};

struct probe_order {
	struct probe_order *prev, *next;
	struct probe_port *port;
	char *key;
	struct probe_request request; /* without its lists */
	char *proxy_mac;
	struct REC_LIST(struct question) questions;
	struct probe_result result;
	probe_done_fn *done; /* NULL: nobody waits */
	void *ctx;
	bool is_over;
	struct budget_loan loan;
	struct rpc_pending *call;
};

static void serve_soon(struct probe_port *port);

#define FOR_EACH_QUESTION(q, order) LIST_FOR_EACH (struct question, q, &(order)->questions)

void probe_result_fini(struct probe_result *result)
{
	strmap_fini(&result->rivals);
	LIST_FOR_EACH (struct next_hop, hop, &result->hops)
		rec_fini(&rec_next_hop, hop);
	free(result->hops.v);
	strlist_fini(&result->heard_by_others);
	free(result->why_unprobed);
	free(result->why_unasked);
	*result = (struct probe_result){};
}

static const struct alloc_row *row_of(const struct probe_order *order)
{
	return table_get(order->port->s->tables.allocations, order->key);
}

/* --- what the pods of a network share ----------------------------------------------------- */

static void forget_hops(struct probe_port *port, uint64_t unused_since_ms)
{
	HASH_FOR_EACH (struct shared_hop, hop, port->hops) {
		if (hop->n_users > 0 || hop->used_ms > unused_since_ms)
			continue;
		HASH_DEL(port->hops, hop);
		hop_news_fini(&hop->news);
		free(hop);
	}
}

static struct shared_hop *use_hop(
	struct probe_port *port, const char *network, const char *address)
{
	cleanup_free char *key = xasprintf("%s %s", network, address);
	struct shared_hop *hop = HASH_GET(port->hops, key);

	if (!hop) {
		forget_hops(port, MAX(now_ms(), FORGET_MS) - FORGET_MS);
		hop = xcalloc(1, sizeof(*hop) + strlen(key) + 1);
		memcpy(hop->key, key, strlen(key) + 1);
		HASH_ADD_STR(port->hops, key, hop);
	}
	hop->n_users++;
	hop->used_ms = now_ms();
	return hop;
}

static const char *asker_of(const struct probe_order *order, const struct question *q)
{
	return q->role == ROLE_HOP_OF_NODE ? KEY_OF_NODE : order->key;
}

/* The list would grow with each pod of a network whose router never answers. */
static void drop_ended_links(const struct statd *s, struct strlist *keys)
{
	for (size_t i = keys->n; i-- > 0;) {
		cleanup_free char *key = xstrdup(keys->v[i]);

		if (*key && !table_get(s->tables.allocations, key))
			strlist_remove(keys, key);
	}
}

static void share_result(struct probe_order *order, const struct question *q)
{
	struct hop_news *news = &q->shared->news;
	const bool answers = q->result == HOP_RESULT_ANSWERS;

	if (!answers && order->request.is_deaf && q->role == ROLE_HOP)
		return;
	drop_ended_links(order->port->s, &news->silent);
	hop_news_add(news, asker_of(order, q), answers ? q->dialog.mac : NULL, now_ms());
	order->result.has_asked_in_vain |= !answers && q->role == ROLE_HOP;
}

static void take_shared_result(const struct probe_order *order, struct question *q)
{
	const struct hop_news *news = &q->shared->news;
	const struct hop_listener listener = {asker_of(order, q), order->request.since_ms,
		q->is_suspect, q->role == ROLE_HOP ? SILENT_LINKS : 1};

	if (!order->request.asks_itself)
		q->result = hop_news_for(news, &listener);
	if (news->mac && !str_equal(q->dialog.mac, news->mac))
		str_replace(&q->dialog.mac, news->mac);
	q->dialog.is_greeting &= news->silent.n == 0;
}

/* --- what an order sends next ------------------------------------------------------------- */

static bool has_open(const struct probe_order *order, enum role role)
{
	FOR_EACH_QUESTION(q, order)
	if (q->role == role && q->result == HOP_RESULT_OPEN)
		return true;
	return false;
}

/* Marks the hops of this role that the order may ask now, and returns whether there is one. */
static bool choose_hops(struct probe_order *order, enum role role)
{
	bool has_one = false;

	FOR_EACH_QUESTION(q, order)
	{
		if (q->role != role || q->result != HOP_RESULT_OPEN)
			continue;
		if (q->dialog.n_sent == 0)
			take_shared_result(order, q);
		if (q->result != HOP_RESULT_OPEN)
			continue;
		q->is_sent = !q->shared->is_taken || q->dialog.n_sent > 0 ||
			     order->request.asks_itself ||
			     hop_news_awaits(&q->shared->news, order->key);
		q->shared->is_taken = true;
		has_one |= q->is_sent;
	}
	return has_one;
}

static void choose_role(struct probe_order *order, enum role role)
{
	FOR_EACH_QUESTION(q, order)
	q->is_sent = q->role == role && q->result == HOP_RESULT_OPEN;
}

static bool needs_node(const struct probe_order *order)
{
	FOR_EACH_QUESTION(q, order)
	if (q->role == ROLE_HOP && q->is_router)
		return q->result == HOP_RESULT_SILENT;
	return false;
}

/* Sets is_sent of the questions for the next call. Returns false if the order is complete. */
static bool choose_questions(struct probe_order *order)
{
	bool asks_hop;

	FOR_EACH_QUESTION(q, order)
	q->is_sent = false;
	asks_hop = choose_hops(order, ROLE_HOP);
	if ((order->request.probes || order->result.has_probed || asks_hop) &&
		has_open(order, ROLE_PROBE)) {
		choose_role(order, ROLE_PROBE);
		return true;
	}
	if (has_open(order, ROLE_HOP))
		return true;
	if (needs_node(order)) {
		(void)choose_hops(order, ROLE_HOP_OF_NODE);
		return has_open(order, ROLE_HOP_OF_NODE);
	}
	choose_role(order, ROLE_ANNOUNCE);
	return has_open(order, ROLE_ANNOUNCE);
}

/* A router that has answered for the link's address may be a proxy, so it alone is asked from that address. */
static bool must_hide_address(const struct probe_order *order, const struct question *q)
{
	LIST_FOR_EACH (const struct strmap_entry, rival, &order->result.rivals)
		if (is_ipv6(rival->key) == is_ipv6(q->address) &&
			!str_equal(rival->value, order->proxy_mac) &&
			(hop_dialog_broadcasts(&q->dialog) ||
				!str_equal(rival->value, q->dialog.mac)))
			return true;
	return false;
}

static struct probe_packet packet_of(const struct probe_order *order, struct question *q)
{
	struct probe_packet packet = {.kind = {PROBE_ADDRESS, true}, .address = q->address};

	q->is_anonymous = q->role == ROLE_HOP && must_hide_address(order, q);
	if (q->role == ROLE_ANNOUNCE)
		packet.kind.v = PROBE_ANNOUNCEMENT;
	else if (q->role != ROLE_PROBE && !q->is_anonymous)
		packet.kind.v = PROBE_QUESTION;
	if (q->shared && !hop_dialog_broadcasts(&q->dialog))
		packet.mac = q->dialog.mac;
	return packet;
}

/* --- the answers -------------------------------------------------------------------------- */

static void take_probe_answer(
	struct probe_order *order, struct question *q, const struct netns_answers *found)
{
	const char *mac = strmap_get(&found->answers, q->address);

	order->result.has_probed = true;
	order->result.has_stack |= found->has_stack.v;
	if (mac)
		strmap_set(&order->result.rivals, q->address, mac);
	if (strlist_has(&found->unasked, q->address))
		str_replace(&order->result.why_unprobed, found->why_unasked);
	if (mac || order->result.why_unprobed || found->has_stack.v ||
		++q->dialog.n_sent >= order->request.n_tries)
		q->result = mac ? HOP_RESULT_ANSWERS : HOP_RESULT_SILENT;
}

/* Not every host answers a question from no address. Without packet sockets there is no unicast. */
static void take_hop_answer(
	struct probe_order *order, struct question *q, const struct netns_answers *found)
{
	const char *mac = strmap_get(&found->answers, q->address);
	const bool was_broadcast = hop_dialog_broadcasts(&q->dialog);

	if (strlist_has(&found->unasked, q->address)) {
		q->result = HOP_RESULT_UNASKED;
		str_replace(&order->result.why_unasked,
			found->why_unasked ? found->why_unasked
					   : "the interface has no usable address for that");
		return;
	}
	order->result.has_broadcast |= q->role == ROLE_HOP && was_broadcast &&
				       !q->is_anonymous && !is_ipv6(q->address);
	q->result = hop_dialog_take(&q->dialog, mac);
	if (mac && found->why_unasked)
		q->result = HOP_RESULT_ANSWERS;
	if (q->result == HOP_RESULT_SILENT && q->is_anonymous) {
		q->result = HOP_RESULT_UNASKED;
		str_replace(&order->result.why_unasked, "another host has the pod's address");
	} else if (mac && was_broadcast && !found->why_unasked) {
		str_replace(&q->shared->news.mac, mac);
	} else if (q->result != HOP_RESULT_OPEN) {
		share_result(order, q);
	}
}

/* A probe that the link refuses to send is a finding. Any other failure is netnsd's, or the link has gone. */
static void take_failure(struct probe_order *order, const struct err *err)
{
	LOG(DEBUG, FIELDS(F("err", err->message)), "a link cannot ask other hosts");
	FOR_EACH_QUESTION(q, order)
	{
		if (!q->is_sent)
			continue;
		q->result = HOP_RESULT_UNASKED;
		str_replace(q->role == ROLE_PROBE ? &order->result.why_unprobed
						  : &order->result.why_unasked,
			err->message);
	}
	order->result.has_failed |=
		err->kind != ERR_UNAVAILABLE || !peer_conn(&order->port->s->peers, PEER_NETNSD);
	order->is_over |= order->result.has_failed;
}

static void on_answers(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct netns_answers *found = result;
	struct probe_order *order = ctx;

	order->call = NULL;
	serve_soon(order->port);
	if (err) {
		budget_settle(&order->loan, BUDGET_MAX_SLOTS, now_ms());
		take_failure(order, err);
		return;
	}
	budget_settle(&order->loan, (unsigned)found->n_sent.v,
		now_ms() - (uint64_t)MIN(found->listened_ms.v, HOP_LISTEN_MS));
	order->port->s->watch.n_probes += (uint64_t)found->n_sent.v;
	FOR_EACH_QUESTION(q, order)
	{
		if (q->is_sent && q->role == ROLE_PROBE)
			take_probe_answer(order, q, found);
		else if (q->is_sent && q->shared)
			take_hop_answer(order, q, found);
		else if (q->is_sent)
			q->result = HOP_RESULT_ANSWERS;
	}
}

/* --- sending ------------------------------------------------------------------------------ */

/* A diagnosis is asked for, so it also has the budget of a pod's start. */
static struct budget *budget_of(const struct probe_order *order, uint64_t now)
{
	struct budget *unasked = &order->port->budgets[BUDGET_UNASKED],
		      *asked = &order->port->budgets[BUDGET_ASKED];

	return order->request.urgency == URGENCY_DIAGNOSIS && budget_count_free(asked, now) > 0
		       ? asked
		       : unasked;
}

static bool is_starved(const struct probe_port *port, enum probe_urgency urgency, uint64_t now)
{
	return spared_slots[urgency] > 0 && now >= port->served_ms[urgency] + STARVED_MS;
}

static unsigned count_usable_slots(
	const struct probe_order *order, const struct budget *budget, uint64_t now)
{
	const unsigned n_free = budget_count_free(budget, now),
		       n_spared = spared_slots[order->request.urgency];

	if (n_free > n_spared)
		return n_free - n_spared;
	return n_free > 0 && is_starved(order->port, order->request.urgency, now);
}

/* A member's index is not its bond's, so a bond is found by name. */
static void send_questions(struct probe_order *order, const struct alloc_row *row, uint64_t now)
{
	struct statd *s = order->port->s;
	struct budget *budget = budget_of(order, now);
	const unsigned n_usable = count_usable_slots(order, budget, now);
	const int netns_fd = sandbox_netns(&s->sandboxes, row->sandbox_id);
	struct netns_ask request = {.if_name = row->pod_if_name,
		.shares_mac = row->prepared->shares_mac,
		.spares_siblings = {order->request.spares_siblings, true},
		.spares_stack = {order->request.spares_stack, order->request.spares_stack}};
	enum api_method method = API_NETNS_ASK;

	if (row->link && !config_is_member(row->config))
		request.ifindex = row->link->ifindex;
	FOR_EACH_QUESTION(q, order)
	{
		q->is_sent &= request.packets.n < n_usable;
		if (!q->is_sent)
			continue;
		LIST_ADD(&request.packets, packet_of(order, q));
		request.listen_ms = (struct rec_int){
			q->role == ROLE_PROBE ? PROBE_LISTEN_MS : HOP_LISTEN_MS, true};
		if (q->role != ROLE_HOP_OF_NODE)
			continue;
		method = API_NETNS_ASK_NODE;
		request.ifindex = (struct rec_int){order->request.node_ifindex, true};
	}
	if (request.packets.n == 0)
		return;
	order->port->served_ms[order->request.urgency] = now;
	order->loan = budget_take(budget, (unsigned)request.packets.n,
		now + api_method_info(method)->deadline_ms);
	if (order->request.spares_stack && order->request.n_tries == 0)
		request.packets.n = 0;
	order->call = rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD), method, &request,
		method == API_NETNS_ASK ? &netns_fd : NULL, 0, on_answers, order);
	free(request.packets.v);
}

/* --- the queue ---------------------------------------------------------------------------- */

static void order_free(struct probe_order *order)
{
	if (order->call)
		rpc_cancel(order->call);
	DL_DELETE(order->port->orders, order);
	FOR_EACH_QUESTION(q, order)
	{
		if (q->shared)
			q->shared->n_users--;
		free(q->address);
		free(q->dialog.mac);
	}
	free(order->questions.v);
	probe_result_fini(&order->result);
	free(order->proxy_mac);
	free(order->key);
	free(order);
}

static void add_hop_result(const struct question *q, struct probe_result *to)
{
	const struct hop_news *news = &q->shared->news;
	const struct rec_bool answers = {q->result == HOP_RESULT_ANSWERS,
		q->result == HOP_RESULT_ANSWERS || q->result == HOP_RESULT_SILENT};

	if (q->role == ROLE_HOP_OF_NODE) {
		to->answers_node = answers;
		return;
	}
	LIST_ADD(&to->hops, (struct next_hop){.address = xstrdup(q->address),
				    .answers = answers,
				    .mac = answers.v ? xstrdup_opt(q->dialog.mac) : NULL});
	if (!answers.v && news->answered_ms > 0 && now_ms() - news->answered_ms < LATELY_MS)
		strlist_add(&to->heard_by_others, q->address);
}

static void end_order(struct probe_order *order)
{
	probe_done_fn *done = order->done;
	void *ctx = order->ctx;
	struct probe_result result = order->result;

	order->result = (struct probe_result){};
	FOR_EACH_QUESTION(q, order)
	if (q->shared)
		add_hop_result(q, &result);
	order_free(order);
	if (done)
		done(ctx, &result);
	else
		probe_result_fini(&result);
}

static void mark_asked_hops(struct probe_port *port)
{
	HASH_FOR_EACH (struct shared_hop, hop, port->hops)
		hop->is_taken = false;
	for (const struct probe_order *order = port->orders; order; order = order->next)
		FOR_EACH_QUESTION(q, order)
	if (order->call && q->shared && q->result == HOP_RESULT_OPEN &&
		(q->is_sent || q->role == ROLE_HOP))
		q->shared->is_taken = true;
}

static void advance_order(struct probe_order *order, uint64_t now)
{
	const struct alloc_row *row = row_of(order);

	if (order->call || order->is_over)
		return;
	if (!row || !row_is_attached(order->port->s, row, row->sandbox_id) ||
		(!order->done && problem_find(row, PROBLEM_CONFLICT))) {
		order->is_over = order->result.has_failed = true;
	} else if (choose_questions(order)) {
		send_questions(order, row, now);
	} else {
		order->is_over = true;
	}
}

static struct probe_order *find_ended(const struct probe_port *port)
{
	struct probe_order *order = port->orders;

	while (order && !order->is_over)
		order = order->next;
	return order;
}

/* A callback may add or cancel any order, so the ended ones are searched anew each time. */
static void on_alarm(struct retry *alarm)
{
	struct probe_port *port = container_of(alarm, struct probe_port, alarm);
	const uint64_t now = now_ms();
	uint64_t next_ms;

	mark_asked_hops(port);
	for (struct probe_order *order = port->orders; order; order = order->next)
		if (is_starved(port, order->request.urgency, now))
			advance_order(order, now);
	mark_asked_hops(port);
	for (struct probe_order *order = port->orders; order; order = order->next)
		advance_order(order, now);
	next_ms = MIN(budget_next_change(&port->budgets[BUDGET_UNASKED], now),
		budget_next_change(&port->budgets[BUDGET_ASKED], now));
	for (struct probe_order *order; (order = find_ended(port));)
		end_order(order);
	if (port->orders && next_ms != UINT64_MAX && !alarm->is_waiting)
		retry_in(&port->s->goals.retries, alarm, next_ms - now);
}

static void serve_soon(struct probe_port *port)
{
	port->alarm.run = on_alarm;
	retry_in(&port->s->goals.retries, &port->alarm, 0);
}

static struct probe_order *order_new(
	struct statd *s, const char *key, const struct probe_request *request)
{
	struct probe_port *port = port_of_row(s, table_get(s->tables.allocations, key));
	struct probe_order *order = NEW(struct probe_order, .port = port, .key = xstrdup(key),
		.request = *request, .proxy_mac = xstrdup_opt(request->proxy_mac));
	struct probe_order *after = port->orders;

	while (after && after->request.urgency <= request->urgency)
		after = after->next;
	DL_PREPEND_ELEM(port->orders, after, order);
	serve_soon(port);
	return order;
}

static void add_hop(struct probe_order *order, const char *network, const struct next_hop *hop)
{
	const struct probe_request *r = &order->request;

	LIST_ADD(&order->questions,
		(struct question){.role = ROLE_HOP,
			.address = xstrdup(hop->address),
			.result = hop->answers.v ? HOP_RESULT_ANSWERS : HOP_RESULT_OPEN,
			.dialog = {xstrdup_opt(hop->mac),
				.is_greeting = r->is_new && hop->is_router.v},
			.shared = use_hop(order->port, network, hop->address),
			.is_suspect = hop->answers.set || (r->is_new && hop->is_router.v),
			.is_router = str_equal(hop->address, r->router)});
}

struct probe_order *probes_order(struct statd *s, const char *key,
	const struct probe_request *request, probe_done_fn *done, void *ctx)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	struct probe_order *order = order_new(s, key, request);
	cleanup_free char *network = request->hops.n > 0 ? row_network_key(row) : NULL;

	order->done = done;
	order->ctx = ctx;
	for (size_t i = 0; i < request->addresses.n; i++)
		LIST_ADD(&order->questions,
			(struct question){.role = ROLE_PROBE,
				.address = xstrdup(request->addresses.v[i])});
	LIST_FOR_EACH (const struct next_hop, hop, &request->hops)
		add_hop(order, network, hop);
	if (request->node_ifindex && request->router)
		LIST_ADD(&order->questions,
			(struct question){.role = ROLE_HOP_OF_NODE,
				.address = xstrdup(request->router),
				.shared = use_hop(order->port, KEY_OF_NODE, request->router)});
	return order;
}

void probes_cancel(struct probe_order *order)
{
	if (!order)
		return;
	serve_soon(order->port);
	order_free(order);
}

void probes_announce(
	struct statd *s, const char *key, enum probe_urgency urgency, bool with_ipv6)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);
	struct probe_order *order = port_of_row(s, row)->orders;

	while (order && (order->done || order->call || order->request.urgency != urgency ||
				strcmp(order->key, key) != 0))
		order = order->next;
	if (order) /* the new one replaces it, with the present addresses */
		order_free(order);
	order = order_new(s, key, &(struct probe_request){.urgency = urgency});
	for (size_t i = 0; i < row->addresses.n; i++)
		if (with_ipv6 || !is_ipv6(row->addresses.v[i]))
			LIST_ADD(&order->questions,
				(struct question){.role = ROLE_ANNOUNCE,
					.address = xstrdup(row->addresses.v[i])});
}

void probes_close(struct statd *s)
{
	for (struct probe_port *port = s->probe_ports; port; port = port->next) {
		while (port->orders)
			order_free(port->orders);
		forget_hops(port, UINT64_MAX);
		(void)retry_cancel(&s->goals.retries, &port->alarm);
	}
	ports_close(s);
}

char *row_network_key(const struct alloc_row *row)
{
	cleanup_free char *parent = device_parent_name(row->prepared);

	return xasprintf("%s %s %lld %lld", row->logical_pool ? row->logical_pool : "",
		parent ? parent : row->device_name, (long long)row->config->vlan.v,
		(long long)alloc_row_host_vlan(row));
}
