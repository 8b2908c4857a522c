/* SPDX-License-Identifier: Apache-2.0 */
/* Some settings have two fields in a claim. This moves each to its main field, the only one that later steps read. */
#include <inttypes.h>
#include <string.h>

#include "common/parameters/parameter.h"

/* The member of a parameter with one name. */
static void *member_of_row(struct device_config *c, const struct parameter *row)
{
	return (char *)c + row->field.offset;
}

/* Of a text, a number or a boolean. The caller's. */
static char *format_value(enum rec_type type, const void *value)
{
	if (type == REC_TYPE_STR)
		return xstrdup(*(char *const *)value);
	return xasprintf("%" PRId64, type == REC_TYPE_INT
					     ? ((const struct rec_int *)value)->v
					     : ((const struct rec_bool *)value)->v);
}

/* The parameter at `path` is short for the sysctl at the path `main`. */
[[nodiscard]] static int add_sysctl(struct device_config *c, const char *main,
	const char *value, const char *path, struct err *err)
{
	const char *key = main + strcspn(main, ".") + 1, *other;
	const struct parameter *map;

	(void)parameter_find(main, &map);
	other = strmap_get(member_of_row(c, map), key);
	if (!other)
		strmap_put(member_of_row(c, map), key, value);
	else if (strcmp(other, value) != 0)
		return err_field(err,
			"parameters.%s: means %s, but %s is \"%.64s\": remove one of them",
			path, value, main, other);
	return 0;
}

/* The main path is of a sysctl, or of a text or number with one name. */
[[nodiscard]] static int copy_to_main(struct device_config *c, const struct parameter_at *at,
	const char *main, struct err *err)
{
	const enum rec_type type = at->row->field.type;
	cleanup_free char *value = format_value(type, at->value), *other = NULL;
	const struct parameter *row;

	(void)parameter_find(main, &row);
	if (row->field.type == REC_TYPE_STRMAP)
		return add_sysctl(c, main, value, at->path, err);
	other = rec_is_given(&row->field, c) ? format_value(type, member_of_row(c, row)) : NULL;
	if (other && strcmp(other, value) != 0)
		return err_field(err, "parameters.%s: is %s, but %s is %s: remove one of them",
			at->path, value, main, other);
	if (!other && type == REC_TYPE_STR)
		*(char **)member_of_row(c, row) = take_ptr(value);
	else if (!other)
		*(struct rec_int *)member_of_row(c, row) = *(const struct rec_int *)at->value;
	return 0;
}

/* The one spelling whose value has another form. */
[[nodiscard]] static int move_dhcp(struct interface_options *i, struct err *err)
{
	if (i->dhcp.set && i->addressing.set &&
		i->dhcp.v != (i->addressing.v == ADDRESSING_DHCP))
		return err_field(err,
			"parameters.interface.dhcp: is %s, but addressing is %s: remove one of them",
			i->dhcp.v ? "true" : "false", addressing_names[i->addressing.v]);
	if (i->dhcp.set && !i->addressing.set) {
		i->addressing.v = i->dhcp.v ? ADDRESSING_DHCP : ADDRESSING_STATIC;
		i->addressing.set = true;
	}
	i->dhcp = (struct rec_bool){};
	return 0;
}

static bool is_empty(const struct rec_desc *desc, const void *rec)
{
	cleanup_free void *none = xcalloc(1, desc->size);

	return rec_equal(desc, rec, none);
}

/* A record without a set field is none: a device without options takes fewer steps. But an empty list of addresses is
 * still to replace that of the DeviceClass. */
static void drop_empty(struct device_config *c)
{
	if (c->interface && !c->interface->addresses.v &&
		is_empty(&rec_interface_options, c->interface))
		free(take_ptr(c->interface));
	if (c->vf && is_empty(&rec_vf_options, c->vf))
		free(take_ptr(c->vf));
}

int device_config_normalize(struct device_config *c, struct err *err)
{
	if (c->interface && move_dhcp(c->interface, err) < 0)
		return -1;
	FOR_EACH_PARAMETER (at, c) {
		if (!at.row->is_moved)
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(at.row->main) && at.row->main[i]; i++)
			if (copy_to_main(c, &at, at.row->main[i], err) < 0)
				return -1;
		if (at.row->field.type == REC_TYPE_STR)
			free(*(char *const *)at.value);
		rec_forget(&at.row->field,
			at.row == at.outer ? c : *(void **)member_of_row(c, at.outer));
	}
	drop_empty(c);
	return 0;
}

static bool names_addresses(const struct device_config *c)
{
	const struct interface_options *i = config_interface(c);

	return i->addresses.v || i->address_pool || i->addressing.v != ADDRESSING_STATIC ||
	       (c->ipv4_address && *c->ipv4_address) || (c->ipv6_address && *c->ipv6_address);
}

static void drop_addresses(struct device_config *c)
{
	struct interface_options *i = c->interface, dropped = {};

	free(take_ptr(c->ipv4_address));
	free(take_ptr(c->ipv6_address));
	if (!i)
		return;
	dropped.address_pool = take_ptr(i->address_pool);
	dropped.addresses = i->addresses;
	rec_fini(&rec_interface_options, &dropped);
	i->addresses = dropped.addresses;
	i->addressing = dropped.addressing;
}

int parameters_add_defaults(
	struct device_config *c, const struct device_config *defaults, struct err *err)
{
	struct device_config merged = {};

	if (!defaults)
		return 0;
	rec_merge(&rec_parameters, &merged, defaults);
	if (device_config_normalize(&merged, err) < 0) {
		rec_fini(&rec_device_config, &merged);
		return -1;
	}
	if (names_addresses(c))
		drop_addresses(&merged);
	rec_merge(&rec_device_config, &merged, c);
	rec_fini(&rec_device_config, c);
	*c = merged;
	return 0;
}

static void move_address(struct device_config *c, char **from)
{
	cleanup_free char *address = take_ptr(*from);
	struct interface_options *i;

	if (!address || !*address)
		return;
	if (!c->interface)
		c->interface = xcalloc(1, sizeof(*c->interface));
	i = c->interface;
	LIST_ADD(&i->addresses, (struct address_option){.address = rec_ip_new(address)});
}

int parameters_settle(struct device_config *c, struct err *err)
{
	struct interface_options *i;

	move_address(c, &c->ipv4_address);
	move_address(c, &c->ipv6_address);
	if (c->bond && !c->pod_if_name)
		c->pod_if_name = xstrdup(BOND_DEFAULT_NAME);
	if (config_queue(c)->netkit.v && !c->pod_if_name)
		c->pod_if_name = xstrdup(NETKIT_DEFAULT_NAME);
	i = c->interface;
	if (!i)
		return 0;
	if (!i->stable_mac.v || config_mac(c))
		i->stable_mac = (struct rec_bool){};
	if (c->routes.v && c->routes.n == 0 && config_has_addresses(c))
		config_learnt(c)->routes = (struct rec_bool){.v = false, .set = true};
	if (i->addr_gen_mode.set && strmap_get(&c->sysctl_ipv6, "stable_secret")) {
		const char mode[] = {(char)('0' + i->addr_gen_mode.v), '\0'};

		if (add_sysctl(c, "interfaceSysctlIPv6.addr_gen_mode", mode,
			    "interface.addrGenMode", err) < 0)
			return -1;
		i->addr_gen_mode.set = false;
	}
	if (i->addresses.n == 0)
		free(take_ptr(i->addresses.v));
	drop_empty(c);
	return 0;
}
