/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/probes/ports.h"

#include <utlist.h>

#include "statd/allocations/addresses.h"

static const unsigned slots[BUDGET_MAX] = {
	[BUDGET_UNASKED] = 5, [BUDGET_ASKED] = 5, [BUDGET_ANNOUNCE] = 2, [BUDGET_LEASE] = 2};

/* A VLAN interface such as eth0.10 sends by the port eth0. The caller frees the result. */
static char *port_name_of(const struct device *device)
{
	char *name = device_parent_name(device);

	if (!name)
		return xstrdup(device->name);
	name[strcspn(name, ".")] = '\0';
	return name;
}

/* A row lacks its attributes until its manager has restored it. */
struct probe_port *port_of_row(struct statd *s, const struct alloc_row *row)
{
	const struct device_row *offered = device_row_get(&s->tables, row->device_name);
	cleanup_free char *name = port_name_of(
		row->prepared->attributes || !offered ? row->prepared : offered->device);
	struct probe_port *port = s->probe_ports;

	while (port && strcmp(port->name, name) != 0)
		port = port->next;
	if (port)
		return port;
	port = NEW(struct probe_port, .s = s, .name = take_ptr(name));
	for (int i = 0; i < BUDGET_MAX; i++)
		port->budgets[i].n_slots = slots[i];
	LL_PREPEND(s->probe_ports, port);
	return port;
}

static bool has_dhcp_device(const struct probe_port *port)
{
	const struct node_config_spec *spec = &port->s->config.spec;

	FOR_EACH_DEVICE_ROW (row, &port->s->tables) {
		const struct pool *pool = pool_find(&spec->pools, row->pool);
		const struct address_pool *addresses = address_pool_named_in(
			&spec->address_pools, pool ? pool->parameters : NULL);
		cleanup_free char *name =
			addresses && addresses->dhcp ? port_name_of(row->device) : NULL;

		if (str_equal(name, port->name))
			return true;
	}
	return false;
}

/* A claim can choose DHCP, too, so a port stays limited until statd ends. */
bool port_limits_starts(struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);
	const uint64_t revision = table_revision(s->tables.devices);
	struct probe_port *port = port_of_row(s, row);

	port->has_dhcp = port->has_dhcp || (pool && pool->dhcp) ||
			 (port->devices_revision != revision && has_dhcp_device(port));
	port->devices_revision = revision;
	return port->has_dhcp;
}

uint64_t port_reserve(
	struct statd *s, const struct alloc_row *row, enum port_budget which, unsigned n)
{
	if (n == 0 || (which != BUDGET_UNASKED && !port_limits_starts(s, row)))
		return now_ms();
	return budget_reserve(&port_of_row(s, row)->budgets[which], n, now_ms());
}

void ports_close(struct statd *s)
{
	while (s->probe_ports) {
		struct probe_port *port = s->probe_ports;

		s->probe_ports = port->next;
		free(port->name);
		free(port);
	}
}
