/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Examines claims, claim templates and device classes as they are written, without a node: finds all mistakes in the
 * parameters for a driver, each with its place, and what the device of each request would get.
 */

#include "common/kube/documents/doc.h"
#include "statd/plan/claim_fit.h"

/* What the device of one request would get. */
struct examined_request {
	char *name; /* "nic", or "nic/fast" of an alternative; NULL: each request for the class */
	struct device_config config;
	/* The DeviceClass, if it is not known: its parameters are missing in config. */
	char *unknown_class;
	enum device_kind kind; /* that its device may be; 0: its pool is unknown */
	bool is_by_multus;
	bool may_have_gateway; /* from its pool, which is known */
	bool has_several; /* devices, or may have */
	json_t *written; /* a list of the document's own parameters that apply to the request, for their lines */
};

struct examined {
	struct examined_request *v; /* those for which there are parameters */
	size_t n;
	struct strlist others; /* drivers whose parameters were found, and not examined */
	struct strlist warnings; /* in the form of mistakes */
};

/* A pool that one configuration has, or several alike, and the DeviceClasses whose devices are of it. */
struct known_pool {
	struct pool pool;
	struct strlist classes;
	struct examples examples; /* of its devices on any of these nodes */
	json_t *address_pools;    /* of these nodes: name -> address_pool_is_foreign() */
};

/* What is known beside the object. */
struct examine_context {
	const json_t *classes; /* the DeviceClasses, by their names */
	const struct known_pool *pools;
	const json_t *pools_of_class; /* name -> [index of a pool, ...] */
	const char *namespace; /* of an object that names none */
};

/* path: of the object in its file, "" or "items[0].". Adds its mistakes to those of doc, see doc_collect(), but not
 * those of its structure (claim_form.h). context: NULL if nothing is known, and classes do not
 * matter. rules->node_name may be NULL. *ret must be zeroed. */
void examine(const struct doc *doc, const char *path, const struct examine_context *context,
	const struct plan_rules *rules, struct examined *ret);
/* Merges the parameters of a class into *ret, as far as they can be read. class may be NULL. */
void examine_class(const json_t *class, const char *driver_name, struct device_config *ret);
void examined_fini(struct examined *e);
