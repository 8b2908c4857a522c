/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/second_look.h"

#include "common/record/check.h"
#include "statd/goals/settle.h"

#define DELAY_MS                                                                               \
	5000 /* the kernel repeats its router solicitation after 4 s: RFC 4861, section 10 */

struct second_look {
	struct retry alarm;
	struct statd *s;
	char *claim_uid;
};

static bool lacks_ipv6_router(const struct alloc_row *row)
{
	const struct device_config *config = row->config;
	bool has_ipv6 = false;

	LIST_FOR_EACH (const struct address_option, own, &config_interface(config)->addresses)
		has_ipv6 |= is_ipv6(own->address);
	return has_ipv6 && row_was_attached(row) && !config_router(config, true) &&
	       !config_refuses_routes(config);
}

static void second_look_free(struct retry *alarm)
{
	struct second_look *look = container_of(alarm, struct second_look, alarm);

	free(look->claim_uid);
	free(look);
}

static void on_second_look(struct retry *alarm)
{
	const struct second_look *look = container_of(alarm, struct second_look, alarm);

	FOR_EACH_ROW (at, look->s, ALLOC_BY_CLAIM, look->claim_uid)
		if (lacks_ipv6_router(alloc_row_of(at)))
			strlist_add_once(
				&settle_soon(look->s, look->claim_uid)->looks, at->key);
	second_look_free(alarm);
}

void second_look_schedule(struct statd *s, const struct alloc_row *row)
{
	struct second_look *look;

	if (s->stopping || !lacks_ipv6_router(row) ||
		!peer_can(&s->peers, peer_role_of_manager(row->manager), ABILITY_ANSWERS))
		return;
	look = NEW(struct second_look,
		.alarm = {.run = on_second_look, .drop = second_look_free}, .s = s,
		.claim_uid = xstrdup(row->claim_uid));
	retry_in(&s->goals.retries, &look->alarm, DELAY_MS);
}
