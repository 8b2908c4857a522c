/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Divides the VFs of a port among the networks that have it as their parent. Networks with one vfPool
 * count as one. A parent with a range, such as "ens1f0#4-7", gets those VFs. The other networks get
 * the VFs after the last range, in the order of the list.
 */

#include "statd/config/networks.h"

#define MAX_VF_NUMBER 4095

struct vf_range {
	int64_t first, last;
};

/* The VFs of one network. */
struct vf_share {
	char *port; /* the parent without its range; the caller frees it */
	struct vf_range range;
	bool has_all; /* the network gets every VF that the port has, whatever the range is */
	int64_t port_count; /* the number of VFs to create on the port */
	bool any_count;     /* no network of the port states that number */
};

/* Reads the range at the end of a parent. Returns 1 if it has one, 0 if it has none, and -1 if that is malformed. */
int vf_range_parse(const char *parent, struct vf_range *ret);
/* The parent without its range, and with a PCI address as the kernel writes it. The caller frees the result. */
char *vf_port_of(const char *parent);

/* Returns a message about the number of VFs on the network's port, with an explanation if the default count of a network is
 * part of that number. The caller frees the result. */
char *vf_division_explain(const struct network_list *networks, const struct network *network,
	const char *message);

/* network is an element of networks that has VFs. After a failure, *ret_field is its field that err is about. */
[[nodiscard]] int vf_division_find(const struct network_list *networks,
	const struct network *network, struct vf_share *ret, const char **ret_field,
	struct err *err);
