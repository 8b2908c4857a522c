/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The spec.config of a NetworkAttachmentDefinition, for `statctl convert`. A failure has a remark,
 * and a network has a type, a valid name, and ranges that a node accepts.
 */
#include <assert.h>

#include "common/record/address_range.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/convert/names.h"
#include "statctl/convert/plugins.h"
#include "tests/fuzz/fuzz.h"

static void check_range(const json_t *object)
{
	struct address_range range = {};
	struct err err;

	assert(rec_decode(&rec_address_range, object, REC_LENIENT, "", NULL, &range, &err) ==
		0);
	rec_fini(&rec_address_range, &range);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size), *name = convert_name(text);
	cleanup_conversion struct conversion c = {};
	struct err err;

	assert(check_dns_label(name, &err) == 0 && strlen(name) <= 40);
	conversion_init(&c, "file", 1);
	c.resource = size % 2 ? "example.com/vf" : NULL;
	convert_plugins(&c, "net", text);
	assert(c.worst == REMARK_NOTE || c.remarks.n > 0);
	if (c.worst == REMARK_ERROR)
		return 0;
	assert(*text_at(c.network, "type"));
	assert(!json_is_object(json_object_get(c.network, "parent")) || c.worst != REMARK_NOTE);
	if (json_object_get(c.network, "subnet"))
		check_range(c.network);
	JSON_FOR_EACH (range, json_object_get(c.network, "ranges"))
		check_range(range);
	return 0;
}
