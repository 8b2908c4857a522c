/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The resources that sriov definitions name, as SriovNetworkNodePolicies and the configuration of the
 * SR-IOV device plugin describe them. These have what a definition lacks: PF, count, driver and nodes.
 */

#include "statctl/convert/fields.h"

#define NODE_POLICY_KIND  "SriovNetworkNodePolicy"
#define SRIOV_API_VERSION "sriovnetwork.openshift.io/v1"
#define OPERATOR_PREFIX   "openshift.io" /* the default of the SR-IOV Network Operator */
#define ALL_VFS           (-1)

struct vf_settings {
	int64_t count, mtu; /* 0: not given */
	bool has_vfio, has_rdma, has_vhost;
};

/* Some VFs of one PF. */
struct vf_range {
	char *pf;            /* its name or PCI address; NULL: unknown */
	const char *why;     /* it is unknown; a static text */
	int64_t first, last; /* or both ALL_VFS */
	struct vf_settings settings;
};

/* A policy, or an element of resourceList. */
struct vf_resource {
	struct conversion conversion; /* holds its remarks */
	char *path;                   /* in its object */
	char *prefix;                 /* NULL: an option of the operator or plugin sets it */
	char *name;                   /* NULL: it has only remarks */
	json_t *nodes;                /* the labels of its nodes */
	json_t *element;              /* of resourceList; NULL: it is a policy */
	int64_t priority;             /* the lowest number wins */
	struct REC_LIST(struct vf_range) ranges; /* at least one if it has a name */
	bool is_used;
};

struct vf_resources {
	struct vf_resource *v;
	size_t n, max;
};

/* Nothing stays borrowed. */
void vf_resources_read_policy(struct vf_resources *all, const struct doc *doc, unsigned line);
/* Returns false if the ConfigMap is not that of the device plugin. */
bool vf_resources_read_config_map(
	struct vf_resources *all, const struct doc *doc, unsigned line);
void vf_resources_fini(struct vf_resources *all);
/* Reads the required field resourceName, which has no prefix. The caller frees it; NULL after an error. */
char *vf_resource_read_name(struct section *s);

/* The first resource that "prefix/name" stands for, or NULL. One with that very prefix is preferred,
 * and then a policy. */
const struct vf_resource *vf_resources_find(
	const struct vf_resources *all, const char *resource);
/* Whether an object of labels has all those of another one, so that it selects only nodes of the other. */
bool labels_include(const json_t *labels, const json_t *others);
/* Whether both are parts of one resource of Kubernetes, such as two policies with one name. */
bool vf_resource_is_same(const struct vf_resource *a, const struct vf_resource *b);
