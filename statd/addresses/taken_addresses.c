/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/taken_addresses.h"

#include <string.h>

#define GIVEN_AGAIN_MS 5000
#define MAX_NAMED      3 /* hosts in one description */
#define MIN_PROXIED    8 /* addresses of one host that suggest a proxy */

void taken_addresses_fini(struct taken_addresses *t)
{
	ip_set_fini(&t->of_node);
	ip_set_fini(&t->next_hops);
	ip_set_fini(&t->gateways);
	free(t->answers.v);
	*t = (struct taken_addresses){};
}

/* --- the node ----------------------------------------------------------------------------- */

void taken_set_node(struct taken_addresses *t, const struct device_survey_result *survey)
{
	ip_set_fini(&t->of_node);
	ip_set_fini(&t->next_hops);
	t->of_node = ip_set_parse(&survey->addresses);
	t->next_hops = ip_set_parse(&survey->next_hops);
	t->hash = survey->hash;
}

const char *taken_node_use(const struct taken_addresses *t, const char *address)
{
	struct ip ip;

	if (!ip_parse(address, &ip))
		return NULL;
	if (ip_set_has(&t->of_node, ip))
		return "the node has it";
	return ip_set_has(&t->next_hops, ip) ? "the node uses it as a next hop" : NULL;
}

bool taken_is_next_hop(const struct taken_addresses *t, const char *address)
{
	struct ip ip;

	return ip_parse(address, &ip) && ip_set_has(&t->next_hops, ip) &&
	       !ip_set_has(&t->of_node, ip);
}

bool taken_is_given_again(struct taken_addresses *t, const char *address)
{
	const struct taken_answer before = t->last_given;

	(void)ip_parse(address, &t->last_given.ip);
	t->last_given.at_ms = now_ms();
	return before.at_ms && ip_compare(before.ip, t->last_given.ip) == 0 &&
	       t->last_given.at_ms - before.at_ms < GIVEN_AGAIN_MS;
}

/* The index in the ring, or TAKEN_MAX_AWAITED. */
static size_t find_awaited(const struct taken_addresses *t, const char *address)
{
	struct ip ip = {};
	size_t i = 0;

	(void)ip_parse(address, &ip);
	while (i < TAKEN_MAX_AWAITED &&
		(!t->awaited[i].at_ms || ip_compare(t->awaited[i].ip, ip) != 0))
		i++;
	return i;
}

void taken_set_awaited(struct taken_addresses *t, const char *address)
{
	size_t i = find_awaited(t, address);

	if (i == TAKEN_MAX_AWAITED)
		i = t->n_awaited++ % TAKEN_MAX_AWAITED;
	(void)ip_parse(address, &t->awaited[i].ip);
	t->awaited[i].at_ms = now_ms();
}

bool taken_is_awaited(const struct taken_addresses *t, const char *address)
{
	const size_t i = find_awaited(t, address);

	return i < TAKEN_MAX_AWAITED && now_ms() - t->awaited[i].at_ms < TAKEN_SKIP_MS;
}

void taken_add_living_node(
	const struct taken_addresses *t, const char *space, struct ip_set *to)
{
	cleanup_ip_set struct ip_set answered = {}, living = {};

	taken_add_answers(t, space, TAKEN_SKIP_MS, &answered);
	living = ip_set_common(&answered, &t->next_hops);
	ip_set_add(to, &living);
	ip_set_add(to, &t->of_node);
}

void taken_add_node(const struct taken_addresses *t, struct ip_set *to)
{
	ip_set_add(to, &t->of_node);
	ip_set_add(to, &t->next_hops);
}

/* --- other hosts -------------------------------------------------------------------------- */

static void drop_answer(struct taken_addresses *t, size_t at)
{
	struct taken_answer *v = t->answers.v;

	memmove(&v[at], &v[at + 1], (--t->answers.n - at) * sizeof(*v));
}

void taken_set_answer(
	struct taken_addresses *t, const char *space, const char *address, const char *mac)
{
	struct taken_answer answer = {.space = ip_space_of(space), .at_ms = now_ms()};

	if (!ip_parse(address, &answer.ip))
		return;
	for (size_t i = t->answers.n; i-- > 0;)
		if (ip_compare(t->answers.v[i].ip, answer.ip) == 0 &&
			t->answers.v[i].space == answer.space)
			drop_answer(t, i);
	if (!mac)
		return;
	if (t->answers.n == TAKEN_MAX_ANSWERS)
		drop_answer(t, 0);
	(void)snprintf(answer.mac, sizeof(answer.mac), "%s", mac);
	str_sanitize(answer.mac);
	t->answers.v = array_grown(t->answers.v, t->answers.n, &t->answers.max, sizeof(answer));
	t->answers.v[t->answers.n++] = answer;
}

size_t taken_count_answers(const struct taken_addresses *t, const char *mac)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct taken_answer, answer, &t->answers)
		n += strcmp(answer->mac, mac) == 0;
	return n;
}

void taken_set_proxy(struct taken_addresses *t, const char *mac)
{
	for (size_t i = t->answers.n; i-- > 0;)
		if (strcmp(t->answers.v[i].mac, mac) == 0)
			drop_answer(t, i);
	(void)snprintf(t->proxy.mac, sizeof(t->proxy.mac), "%s", mac);
	t->proxy.at_ms = now_ms();
}

const char *taken_proxy(const struct taken_addresses *t)
{
	return *t->proxy.mac && now_ms() - t->proxy.at_ms <= TAKEN_SKIP_MS ? t->proxy.mac
									   : NULL;
}

bool taken_is_by_proxy(const struct taken_addresses *t, const char *address, const char *mac)
{
	return str_equal(taken_proxy(t), mac) && !taken_node_use(t, address);
}

static size_t first_recent(const struct taken_addresses *t, uint64_t max_age_ms)
{
	const uint64_t now = now_ms();
	size_t i = 0;

	while (i < t->answers.n && now - t->answers.v[i].at_ms > max_age_ms)
		i++;
	return i;
}

void taken_add_answers(const struct taken_addresses *t, const char *space, uint64_t max_age_ms,
	struct ip_set *to)
{
	const uint32_t wanted = ip_space_of(space);

	for (size_t i = first_recent(t, max_age_ms); i < t->answers.n; i++)
		if (t->answers.v[i].space == wanted)
			ip_set_append(
				to, (struct ip_span){t->answers.v[i].ip, t->answers.v[i].ip});
	ip_set_sort(to);
}

char *taken_describe_answers(const struct taken_addresses *t, const char *space,
	const struct ip_set *of, uint64_t max_age_ms)
{
	const uint32_t wanted = ip_space_of(space);
	const struct taken_answer *last = NULL;
	struct buf text = BUF_INIT;
	char address[IP_TEXT_SIZE];
	size_t n = 0, n_of_last = 0;

	for (size_t i = first_recent(t, max_age_ms); i < t->answers.n; i++) {
		const struct taken_answer *a = &t->answers.v[i];

		if (a->space != wanted || !ip_set_has(of, a->ip))
			continue;
		n_of_last = last && strcmp(last->mac, a->mac) == 0 ? n_of_last + 1 : 1;
		last = a;
		if (n++ < MAX_NAMED)
			buf_printf(&text, "%s%s answers for %s", n > 1 ? ", " : "", a->mac,
				ip_format(a->ip, address));
	}
	if (n > MAX_NAMED)
		buf_printf(&text, ", and %zu more %s taken", n - MAX_NAMED,
			n - MAX_NAMED == 1 ? "address is" : "addresses are");
	if (n_of_last >= MIN_PROXIED)
		buf_printf(&text,
			"; if %s is a proxy that answers for every address, set conflictDetection: false",
			last->mac);
	return last ? buf_take(&text) : NULL;
}
