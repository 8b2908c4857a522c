/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One NetworkAttachmentDefinition, converted without regard to the others. */

#include "statctl/convert/fields.h"

struct convert_options {
	const char *namespace; /* of objects that name none; may be NULL */
	bool isolates_namespaces;
};

struct definition {
	struct conversion conversion;
	char *name, *namespace;
	bool has_namespace; /* false: namespace is GLOBAL_NAMESPACE, for lack of one */
};

/* d->conversion must be initialized, and the rest zeroed. Nothing stays borrowed. */
void definition_read(
	const struct convert_options *options, const struct doc *doc, struct definition *d);
void definition_fini(struct definition *d);
