/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The node's configuration: a CiliumNetworkDriverNodeConfig (cilium.io/v2alpha1), from a file
 * or from the API server, decoded, completed with the defaults, and checked. Everything that
 * can be known to be wrong without looking at the kernel is refused here, by file, line and
 * field:
 *
 *	netclaim.yaml:14: spec.pools[1].name: duplicated pool name: fast-net (first at line 9)
 */

#include "common/kube/documents/manifest.h"
#include "common/record/rec.h"
#include "statd/config/address_pool.h"
#include "statd/config/networks.h"
#include "statd/config/pool.h"
#include "statd/config/taints.h"

#define CONFIG_API_VERSION    "cilium.io/v2alpha1"
#define CONFIG_KIND           "CiliumNetworkDriverNodeConfig"

/* deviceManagerConfigs: each manager's section, a record of its type's, in the order of the list; NULL: absent. */
struct manager_configs {
	void *sections[MANAGERS_MAX];
};

/* A value of the chart, which a spec may have so that the output of `statctl convert` is valid as both. */
struct multus_annotation_value {
	struct rec_bool enabled, beside_multus;
};

/* spec */
struct node_config_spec {
	char *driver_name;
	struct rec_int retry_interval_s; /* between attempts to register with the kubelet */
	struct rec_int registration_timeout_s; /* of each */
	struct rec_int max_attempts;
	struct rec_bool shared_networks; /* unset once the networks are expanded */
	struct rec_bool multus_attributes; /* the same */
	struct network_list networks; /* once it is loaded, the other members have their long form too */
	struct multus_annotation_value *multus_annotation;
	struct manager_configs *managers;
	struct pool_list pools;
	struct address_pool_list address_pools;
	struct strlist cluster_subnets;
	struct rec_bool nodes_via_eth0; /* the operator applies it, by ANNOTATION_SERVICES */
	char *cluster_id; /* NULL: see cluster/cluster_id.h */
	struct device_taints *taints;
};
/* Its table, with a section for each manager. */
const struct rec_desc *config_spec_table(void);

/* The whole object. Once loaded every field of spec that has a default is set. */
struct node_config {
	char *node_name; /* metadata.name */
	struct node_config_spec spec;
	struct strlist service_addresses; /* the spans in ANNOTATION_SERVICES */
	struct strlist node_addresses;    /* those in ANNOTATION_NODES */
	json_t *whole_ranges;             /* ANNOTATION_RANGES, or NULL */
	/* By type, each manager's section with its defaults filled in, as the manager gets it in
	 * manager.hello. */
	json_t *sections;
	/* What is valid but cannot be meant, each with its place. A node reports it and runs, because
	 * earlier releases did; `statctl check` warns of it. */
	struct strlist doubts;
};

/* ERR_INVALID for whatever is wrong in it. doc is where root stood in a text, for lines in
 * errors, or NULL; then an error has a network's name in place of its path. node_name: what metadata.name must be; NULL: anything valid. *ret is zeroed
 * before, and after a failure. */
[[nodiscard]] int config_decode(const json_t *root, const struct doc *doc, const char *node_name,
	struct node_config *ret, struct err *err);
/* Returns why a node would refuse this spec, or NULL. *ret_network then gets the name of the network that this is about,
 * or NULL. The caller frees both. */
char *config_find_mistake(const json_t *spec, char **ret_network);
/* The same object without the shorthand spec.networks, the caller's; NULL: it is invalid. */
json_t *config_long_form(const json_t *root);
/* Parses the configuration in a file, which may have other objects, too. Of several configurations
 * it takes that of node_name, which may be NULL. ERR_NOT_FOUND when there is no such file. */
[[nodiscard]] int config_read(const char *path, const char *node_name, struct doc **ret, struct err *err);
/* Decodes the text of such a file. name is for errors. */
[[nodiscard]] int config_parse(const char *name, const struct buf *text, const char *node_name,
	struct node_config *ret, struct err *err);
void config_fini(struct node_config *config);

/* The spec with its defaults, and with its networks in both forms, for comparing. As in network_settings(), a hash replaces
 * the settings of an IPAM plugin. The caller owns the result. */
json_t *config_settings(const struct node_config *config);

/* Borrowed; NULL: the manager is not enabled. */
json_t *config_section(const struct node_config *config, const struct manager_type *manager);
/* The same, enabled or not; NULL: there is none. */
json_t *config_given(const struct node_config *config, const struct manager_type *manager);
