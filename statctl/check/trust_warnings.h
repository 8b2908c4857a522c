/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The warning of `check` about a VF that asks for frames which its PF gives only to a trusted VF. The
 * drivers ice, i40e and mlx5 ignore such a request, and the kernel reports no error. */

#include "statd/plan/examine.h"

/* Checks the parameters of a pool that may have VFs. The caller frees the warning; NULL: there is none. */
char *pool_why_untrusted(const struct examples *examples, const struct pool *pool);
/* Adds a warning for each request of a claim, template or class that has the parameter in this document. */
void trust_warnings_find(
	const struct doc *doc, const struct examined *examined, struct strlist *to);
