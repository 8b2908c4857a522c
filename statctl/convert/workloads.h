/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Pods, and the templates of their controllers, that use an annotation of Multus. Each gets a remark for whatever would
 * keep it from starting with the converted networks (incomplete), or would differ (note).
 */

#include "statctl/convert/networks.h"

struct workload {
	struct conversion conversion; /* holds its remarks */
	char *namespace;
	char *owner; /* the key of its controller in `seen`; NULL: none */
	const struct workload_kind *kind;
	json_t *pod;   /* its metadata and spec */
	bool overlaps; /* an old and a new pod run at the same time during an update */
};

struct workloads {
	struct workload *v;
	size_t n, max;
	json_t *seen; /* "KIND NAMESPACE/NAME" of each object, and a key for each group of equal pods */
};

bool is_workload_kind(const char *kind);
/* Keeps the object if it has an annotation of Multus. namespace is for an object without one. */
void workloads_read(struct workloads *all, const char *file, unsigned line, const char *kind,
	const json_t *object, const char *namespace);
/* Whether its controller is in the input too, and so has the same remarks. */
bool workload_is_repeated(const struct workloads *all, const struct workload *w);
/* networks is from vf_networks_complete(). Of a network's entries only the first is judged. */
void workload_judge(struct workload *w, const json_t *networks);
void workloads_fini(struct workloads *all);
