/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * netclaim shares its CRDs with Cilium, whose operator may replace them. The API server then hides the fields
 * that only netclaim has, and the next write of an object erases them. That must not pass for a change by the user.
 *
 * So statd and the operator list these fields of the spec in a condition of the status. Cilium's CRD hides that
 * list, too, but its keys stay readable in metadata.managedFields, which belongs to no CRD.
 *
 * A list of fields is an object whose keys are paths without indexes: {"networks": true, "pools.ingress": true}.
 */

#include <jansson.h>

#define CONDITION_FIELDS     "fields" /* the member of the condition */
#define REASON_FIELDS_HIDDEN "FieldsHidden"
#define ADVICE_APPLY_CRDS    "run kubectl apply --server-side --force-conflicts -f k8s/crds"

/* Lists the fields of a node's spec that Cilium's CRDs lack. NULL if there are none. */
json_t *own_fields_of(const json_t *spec);
/* Whether the spec lacks a field of this list. */
bool own_fields_are_missing(const json_t *spec, const json_t *fields);

/* Returns the names of the object's hidden or erased fields as a text, or NULL. The caller frees it.
 * spec is the node's spec in the object, and type that of the condition with the list. known lists the
 * fields that the caller has seen in this generation of the object, or is NULL. */
char *own_fields_hidden(
	const json_t *object, const json_t *spec, const char *type, const json_t *known);
/* The cause and the cure, for users. The caller frees it. */
char *own_fields_explain(const char *kind, const char *name, const char *hidden);

/* Returns operations for a JSON patch that change nothing, but fail if the server hides one of the fields.
 * pointer is the place of the spec in its object. */
json_t *own_fields_guard(const json_t *spec, const char *pointer);
