/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The opaque parameters that a claim has for this driver. Everything here is a pure function of records.
 *
 * They are an object of ours, whose fields are those of struct device_config, or one that another driver defines.
 * Its canonical form is the same record, in which everything has one place: the name of the interface is
 * pod_if_name, the VLAN is vlan, and forwarding, ARP and the like are sysctls.
 */

#include "common/parameters/parameter.h"

#define PARAMETERS_API_VERSION "netclaim/v1"
#define PARAMETERS_KIND	       "LinkConfig"

/* A member whose name, of this length, may have any case; NULL: there is none. */
const json_t *member_of(const json_t *object, const char *name, size_t len);

/* Fills *ret with the canonical form of the object. Returns 1 if it has unknown fields: err names the first, and
 * *ret has all others. err's path begins with "parameters". */
[[nodiscard]] int parameters_read(const json_t *object, struct device_config *ret, struct err *err);

/* Adds what is wrong with each field, and not only with the first one, to the mistakes of source. path is that of the
 * object. It may find nothing where parameters_read() fails, because that checks more. */
void parameters_mistakes(const json_t *object, const char *path, const struct rec_source *source);
