/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/pool_attributes.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"

/* of resource.k8s.io/v1 */
#define MAX_DOMAIN     63
#define MAX_IDENTIFIER 32

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

[[nodiscard]] static int check_attribute_name(const char *name, struct err *err)
{
	const char *slash = strchr(name, '/'), *identifier = slash ? slash + 1 : name;
	cleanup_free char *domain = xmemdup0(name, slash ? (size_t)(slash - name) : 0);

	if (strspn(identifier, LETTERS) == 0 ||
		identifier[strspn(identifier, LETTERS "0123456789")] ||
		strlen(identifier) > MAX_IDENTIFIER ||
		(slash &&
			(strlen(domain) > MAX_DOMAIN || check_dns_subdomain(domain, err) < 0)))
		return err_set(err, ERR_INVALID,
			"a name has up to %d letters, digits and '_', begins with no digit, and may have a domain: rail, example.com/rail",
			MAX_IDENTIFIER);
	if (strcmp(name, "pool") == 0 || strcmp(name, "deviceManager") == 0 ||
		strcmp(domain, "k8s.cni.cncf.io") == 0)
		return err_set(err, ERR_INVALID,
			"netclaim sets this attribute itself: choose another name");
	return 0;
}

[[nodiscard]] static int check_value(const json_t *value, struct err *err)
{
	if (json_is_integer(value) || json_is_boolean(value) ||
		(json_is_string(value) && json_string_length(value) <= ATTRIBUTE_MAX_BYTES))
		return 0;
	return err_set(err, ERR_INVALID,
		"must be a text of at most %d bytes, a whole number, true or false",
		ATTRIBUTE_MAX_BYTES);
}

int attributes_check(const struct packed *given, struct err *err)
{
	json_auto_t *tree = packed_open(given);

	if (json_object_size(tree) > CONFIG_MAX_ATTRIBUTES)
		return err_set(err, ERR_INVALID, "attributes: has %zu, at most %d are allowed",
			json_object_size(tree), CONFIG_MAX_ATTRIBUTES);
	JSON_FOR_EACH_MEMBER (name, value, tree)
		if (check_attribute_name(name, err) < 0 || check_value(value, err) < 0)
			return err_wrap(err, "attributes.%.100s", name);
	return 0;
}

void attributes_put(json_t *to, const struct packed *given)
{
	json_auto_t *tree = packed_open(given);

	JSON_FOR_EACH_MEMBER (name, value, tree) {
		const char *type = json_is_string(value)    ? "string"
				   : json_is_integer(value) ? "int"
							    : "bool";

		(void)json_object_set_new(to, name, json_pack("{sO}", type, value));
	}
}
