/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One NetworkAttachmentDefinition or SriovNetwork, converted without regard to the others. */

#include "statctl/convert/sriov_network.h"

struct convert_options {
	const char *namespace; /* of objects that name none; may be NULL */
	bool isolates_namespaces;
	const struct vf_resources *vf_resources; /* of the whole input */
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
