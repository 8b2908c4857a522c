/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The opaque parameters that a claim has for this driver. Everything here is a pure function of records.
 *
 * They are an object of ours, whose fields are those of struct device_config, or one that another driver defines.
 * Its canonical form is the same record, in which everything has one place: the name of the interface is
 * pod_if_name, the VLAN is vlan, and forwarding, ARP and the like are sysctls.
 */

#include "common/parameters/link_options.h"

#define PARAMETERS_API_VERSION "netclaim/v1"
#define PARAMETERS_KIND	       "LinkConfig"

/* A member whose name, of this length, may have any case; NULL: there is none. */
const json_t *member_of(const json_t *object, const char *name, size_t len);

/* Fills *ret with the canonical form of the object. Returns 1 if it has unknown fields: err names the first, and
 * *ret has all others. err's path begins with "parameters". */
int parameters_read(const json_t *object, struct device_config *ret, struct err *err);

/* Adds what is wrong with each field, and not only with the first one, to the mistakes of source. path is that of the
 * object. It may find nothing where parameters_read() fails, because that checks more. */
void parameters_mistakes(const json_t *object, const char *path, const struct rec_source *source);

/* Moves each setting to its main field, for example interface.name to podIfName. Fails if both fields are set and differ. */
int device_config_normalize(struct device_config *c, struct err *err);

/* The last step for the merged parameters of a device: an empty list has replaced another and is none from here on; of
 * routes it also keeps out those that would be learnt. ipv4Addr and ipv6Addr join the addresses only now, so that a class
 * can have one and the claim the other.
 * The mode stable-privacy needs the sysctl stable_secret, and to write that sets the mode
 * (addrconf_sysctl_stable_secret(), net/ipv6/addrconf.c): with a secret, the mode is a sysctl, too, which is written
 * after it. */
int parameters_settle(struct device_config *c, struct err *err);

/* Finds what is wrong whatever the device is: fields that are valid, but not together. The canonical form of all
 * parameters for a device, after they were merged. */
int parameters_check(const struct device_config *c, struct err *err);

/* The same of two devices that are in one pod; other_name: the device that has other. */
int parameters_check_pair(const struct device_config *c, const struct device_config *other,
	const char *other_name, struct err *err);
