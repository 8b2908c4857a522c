/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/links/route_text.h"

#include <inttypes.h>

/* ip(8) shows a single address without its length. */
static struct ip_text subnet_text(const struct ip_prefix *subnet)
{
	return subnet->length == subnet->bits ? ip_address_text(subnet)
					      : ip_prefix_text(subnet);
}

char *link_route_text(const struct link_route *route, const char *link)
{
	struct buf text = BUF_INIT;

	buf_puts(&text,
		route->destination.length ? subnet_text(&route->destination).s : "default");
	if (route->gateway.bits)
		buf_printf(&text, " via %s", ip_address_text(&route->gateway).s);
	buf_printf(&text, " dev %s", link);
	if (route->table != RT_TABLE_MAIN)
		buf_printf(&text, " table %" PRIu32, route->table);
	return buf_take(&text);
}

static void put_ports(struct buf *text, const char *name, struct fib_rule_port_range ports)
{
	if (ports.end)
		buf_printf(text, " %s %d-%d", name, ports.start, ports.end);
}

char *link_rule_text(const struct link_rule *rule)
{
	struct buf text = BUF_INIT;

	buf_printf(
		&text, "from %s", rule->source.length ? subnet_text(&rule->source).s : "all");
	if (rule->destination.length)
		buf_printf(&text, " to %s", subnet_text(&rule->destination).s);
	if (rule->mask)
		buf_printf(&text, " fwmark %#" PRIx32 "/%#" PRIx32, rule->mark, rule->mask);
	if (*rule->incoming)
		buf_printf(&text, " iif %s", rule->incoming);
	if (*rule->outgoing)
		buf_printf(&text, " oif %s", rule->outgoing);
	if (rule->ip_proto)
		buf_printf(&text, " ipproto %d", rule->ip_proto);
	put_ports(&text, "sport", rule->source_ports);
	put_ports(&text, "dport", rule->ports);
	if (rule->table == RT_TABLE_MAIN)
		buf_puts(&text, " lookup main");
	else
		buf_printf(&text, " lookup %" PRIu32, rule->table);
	if (rule->least_length)
		buf_printf(&text, " suppress_prefixlength %" PRIu32, rule->least_length - 1);
	if (rule->suppressed_group)
		buf_printf(&text, " suppress_ifgroup %" PRIu32, rule->suppressed_group);
	return buf_take(&text);
}
