/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The addresses and routes of a link as short texts, for the tables of tests. */

#include "common/parameters/link_options.h"
#include "tests/unit/records.h"

/* Adds addresses from a text like "range=10.0.0.2/24 static=10.1.0.2/24". text may be NULL. */
static inline void add_addresses(struct device_config *config, const char *text)
{
	static const char *const origins[] = {"static=", "ips=", "range=", "plugin=", "dhcp="};
	cleanup_free char *copy = xstrdup(text ? text : "");
	char *rest = NULL;

	if (!config->interface)
		config->interface = xcalloc(1, sizeof(*config->interface));
	for (const char *word = strtok_r(copy, " ", &rest); word;
		word = strtok_r(NULL, " ", &rest)) {
		struct rec_ip *address = rec_ip_new(strchr(word, '=') + 1);
		enum address_origin origin = ORIGIN_STATIC;

		while (!str_has_prefix(word, origins[origin]))
			origin++;
		LIST_ADD(&config->interface->addresses,
			(struct address_option){.address = address});
		config_set_origin(config, address, origin);
	}
}

/* The reverse. The caller frees the result. */
static inline char *addresses_text(const struct device_config *config)
{
	static const char *const origins[] = {"static", "ips", "range", "plugin", "dhcp"};
	struct buf text = BUF_INIT;

	buf_puts(&text, "");
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses)
		buf_printf(&text, "%s%s=%s", text.len ? " " : "",
			origins[config_origin(config, option->address)], option->address->text);
	return buf_take(&text);
}

/* As in "10.9.0.0/16>10.0.0.1 10.8.0.0/16 default>10.7.0.1! routers 10.0.0.1". "!" stands for onLink. The caller frees it. */
static inline char *routes_text(const struct device_config *config)
{
	struct buf text = BUF_INIT;

	buf_puts(&text, "");
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		buf_printf(&text, "%s%s%s%s%s", text.len ? " " : "", route->destination->text,
			route->gateway ? ">" : "", route->gateway ? route->gateway->text : "",
			route->on_link.v ? "!" : "");
	for (size_t i = 0; config->learnt && i < config->learnt->routers.n; i++)
		buf_printf(&text, "%s%s%s", text.len ? " " : "", i ? "" : "routers ",
			config->learnt->routers.v[i]);
	return buf_take(&text);
}

#define assert_text(name, got, wanted)                                                         \
	ck_assert_msg(strcmp(got, wanted) == 0, "%s:\n  is        %s\n  should be %s", name,   \
		got, wanted)
