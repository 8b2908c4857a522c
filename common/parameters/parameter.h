/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A parameter of a claim is one row, which has all that is known of it: its form and bounds (a field of a
 * record), the kinds of devices that take it, its scope, how a tenant's limit applies, its phrase, and
 * its other spellings. Decoder, schema, admission policies, `statctl check`, statd and the managers all
 * read these rows, and name no parameter themselves unless they apply it.
 *
 * The rows of rec_parameters, and of the records directly below it, are parameters. They have a path of
 * one name or two: "vlan", "vf.trust", "interfaceSysctlIPv4.proxy_arp". What is further below, or in a
 * list, is a part of its parameter and has only a phrase.
 */

#include "common/parameters/link_options.h"

enum device_kind {
	KIND_LINK = 1 << 0,     /* a link of the host that is no PCI function */
	KIND_NIC = 1 << 1,      /* an adapter that is offered whole */
	KIND_PF = 1 << 2,       /* a physical function with SR-IOV */
	KIND_VF = 1 << 3,       /* of Ethernet */
	KIND_IB_VF = 1 << 4,    /* of InfiniBand */
	KIND_VFIO_NIC = 1 << 5, /* a NIC or PF whose driver is for user space: it has no link */
	KIND_VFIO_VF = 1 << 6,
	KIND_CHILD = 1 << 7, /* created in the pod, on top of a link of the host */
	KIND_QUEUE = 1 << 8,
};
#define KINDS_ANY          (2u * KIND_QUEUE - 1)
#define KINDS_VFIO         (KIND_VFIO_NIC | KIND_VFIO_VF)
#define KINDS_WITH_LINK    (KINDS_ANY & ~(unsigned)(KINDS_VFIO | KIND_QUEUE))
/* A program that has a device on vfio-pci reads its addresses from the claim's status or the metadata file. */
#define KINDS_WITH_ADDRESS (KINDS_WITH_LINK | KINDS_VFIO)
#define KINDS_VF           (KIND_VF | KIND_IB_VF | KIND_VFIO_VF)
#define KINDS_MEMBER       (KIND_LINK | KIND_NIC | KIND_PF | KIND_VF) /* of a bond */
#define KINDS_PCI          (KINDS_VF | KIND_NIC | KIND_PF | KIND_VFIO_NIC)

enum parameter_scope {
	SCOPE_PORT = 1 << 0,   /* each device for itself, on the host; all that Multus leaves */
	SCOPE_MEMBER = 1 << 1, /* the interface in the pod, and each member if it is a bond */
	SCOPE_BOND = 1 << 2,   /* how members make a bond */
	SCOPE_LINK = 1 << 3,   /* the interface in the pod */
	SCOPE_NETWORK =
		1 << 4, /* its addresses and routes, which a DHCP exchange goes without */
};
#define SCOPES_IN_POD (SCOPE_MEMBER | SCOPE_BOND | SCOPE_LINK | SCOPE_NETWORK)

/* The lists `parameters` and `final` of a limit apply to each row. The others, by the form of its value: */
enum parameter_limit {
	LIMIT_NAME_ONLY,
	LIMIT_VLAN,
	LIMIT_ADDRESS_POOL,
	LIMIT_ADDRESS,
	LIMIT_ADDRESSES,
	LIMIT_ADDRESSING,
	LIMIT_NEIGHBORS,
	LIMIT_ZERO, /* a sysctl by which an interface takes or answers for addresses */
	LIMIT_HARDWARE_ADDRESS,
	LIMIT_MAX
};

struct parameter {
	struct rec_field field;
	/* For `statctl check`; NULL: none. $ stands for the value, and @ for the name of each member
	 * of a map. A space at the beginning continues the phrase before it. Without $ it is for true. */
	const char *phrase;
	unsigned kinds;  /* enum device_kind */
	unsigned scopes; /* enum parameter_scope: one, or those of the rows below it */
	enum parameter_limit limit;
	bool is_moved; /* to its main paths when it is read; otherwise only limits count it as those */
	const char *main[2];         /* of which it is another spelling */
	const struct rec_desc *keys; /* of a map: rows for those keys of which more is known */
	bool (*has_effect)(const struct device_config *config); /* NULL: whenever it is set */
};

struct parameter_part {
	struct rec_field part;
	const char *phrase;
};

/* A table of rows takes nothing but these. The field may be followed by further members. */
#define PARAMETERS_OF(name) static const struct parameter name[] =
#define PARAMETER(kinds_, scopes_, limit_, phrase_, ...)                                       \
	{.kinds = kinds_,                                                                      \
		.scopes = scopes_,                                                             \
		.limit = limit_,                                                               \
		.phrase = phrase_,                                                             \
		.field = __VA_ARGS__}
#define MOVED_TO(...)                .is_moved = true, .main = {__VA_ARGS__}
#define COUNTS_AS(...)               .main = {__VA_ARGS__}
#define PARTS_OF(name)               static const struct parameter_part name[] =
#define PARAMETER_PART(phrase_, ...) {.phrase = phrase_, .part = __VA_ARGS__}

/* A name in the pod, in which one %d may stand for a number. */
[[nodiscard]] int check_pod_if_name(const char *text, struct err *err);
bool config_is_numbered(const struct device_config *config);

/* Of a field in a table of parameters or parts. */
const char *parameter_phrase(const struct rec_field *field);

/* A place in a walk over parameters. It must be zeroed at first. */
struct parameter_at {
	const struct parameter *row;   /* of a key that has none: that of its map */
	const struct parameter *outer; /* that of the first name of the path */
	const void *value;             /* the member, or the text of a key */
	bool is_leaf;                  /* no path is below it */
	bool is_empty;                 /* a list that only replaces another */
	char path[320];                /* cut only if no sysctl can have it */
	size_t i, k;
};
/* Goes to the next parameter that config sets, or to the next row if config is NULL. */
bool parameter_next(const struct device_config *config, struct parameter_at *at);
#define FOR_EACH_PARAMETER(at, config)                                                         \
	for (struct parameter_at at = {}; parameter_next(config, &at);)

/* The row of a path in any case, or NULL. *ret_outer: that of its first name, or NULL. */
const struct parameter *parameter_find(const char *path, const struct parameter **ret_outer);

/* Adds the main paths of what this path sets, unless the list has them. */
void parameter_add_main(struct strlist *to, const char *path);
/* The same of all that config sets. An empty list counts: it replaces that of the class. */
void parameters_list(const struct device_config *config, struct strlist *to);

bool parameter_is_equal(
	const struct device_config *a, const struct device_config *b, const char *path);
/* Frees and unsets a parameter with one name, or below `interface` or a map. Other paths are ignored. */
void parameter_drop(struct device_config *config, const char *path);

/* Parameters that borrow from others. */
struct bare_config {
	struct device_config config;
	struct interface_options interface;
};
/* Those of these scopes, and what was learnt. The result is in ret. */
struct device_config *parameters_select(
	const struct device_config *config, unsigned scopes, struct bare_config *ret);
/* Those that a member of a bond gets itself. */
struct device_config *config_of_member(
	const struct device_config *config, struct bare_config *ret);
/* Those with which a link is attached to ask a DHCP server. */
struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret);

/* Refuses parameters that none of these kinds of devices takes. subject: "device eth1"; it is named
 * if there is one kind. */
[[nodiscard]] int parameters_fit(const struct device_config *config, unsigned kinds,
	const char *subject, struct err *err);

/* --- spellings.c -------------------------------------------------------------------------- */

/* Moves each setting to its main field, for example interface.name to podIfName. Fails if both fields are set and differ. */
[[nodiscard]] int device_config_normalize(struct device_config *c, struct err *err);

/* Puts normalized parameters over defaults, which are as written and may be NULL. Parameters that say anything of their
 * addresses take none of the defaults' addresses. */
[[nodiscard]] int parameters_add_defaults(
	struct device_config *c, const struct device_config *defaults, struct err *err);

/* The last step for the merged parameters of a device: an empty list has replaced another and is none from here on; of
 * routes it also keeps out those that would be learnt. ipv4Addr and ipv6Addr join the addresses only now, so that a class
 * can have one and the claim the other. stableMAC remains only if it is true and no MAC address is given.
 * The mode stable-privacy needs the sysctl stable_secret, and to write that sets the mode
 * (addrconf_sysctl_stable_secret(), net/ipv6/addrconf.c): with a secret, the mode is a sysctl, too, which is written
 * after it. */
[[nodiscard]] int parameters_settle(struct device_config *c, struct err *err);

/* --- consistency.c ------------------------------------------------------------------------ */

/* Finds what is wrong whatever the device is: fields that are valid, but not together. The canonical form of all
 * parameters for a device, after they were merged. */
[[nodiscard]] int parameters_check(const struct device_config *c, struct err *err);

/* The same of two devices that are in one pod; other_name: the device that has other. */
[[nodiscard]] int parameters_check_pair(const struct device_config *c,
	const struct device_config *other, const char *other_name, struct err *err);
