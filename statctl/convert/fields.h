/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The conversion of one NetworkAttachmentDefinition or policy, and the reader of its fields.
 *
 * Reading a field removes it from its section, and section_close() reports the fields that are
 * left. So no field can be dropped without a remark. As in the plugins, which are written in Go,
 * names match without regard to case, and null is the same as an absent field.
 */

#include "common/kube/documents/doc.h"

#define GLOBAL_NAMESPACE "default" /* Multus does not isolate its definitions */

enum remark_level {
	REMARK_NOTE,       /* a field that does nothing for the pod, or a difference to know */
	REMARK_INCOMPLETE, /* the network lacks something that the definition has */
	REMARK_ERROR,      /* the definition gives no network */
};

struct vf_resources;

struct conversion {
	const struct doc *doc; /* borrowed, for lines; may be NULL */
	char *file, *object;   /* for remarks; object is "namespace/name" */
	unsigned line;         /* of what has no line of its own in doc */
	const char *resource;  /* borrowed: the annotation resourceName; NULL: none */
	const struct vf_resources *vf_resources; /* borrowed: those of the input; may be NULL */
	json_t *network; /* an element of `networks`, without name and parameters */
	json_t *parameters;
	char *gateways[2]; /* of IPv4 and IPv6, if all pods have the same one; else NULL */
	bool has_default_route[2]; /* in the main table, and without a metric */
	bool has_static_ipam, has_ranges;
	bool annotation_has_ips, annotation_has_mac; /* a pod's annotation can bring these */
	bool has_sbr;
	bool has_exact_names;   /* case matters, as for the API server */
	struct strlist remarks; /* lines for standard error */
	enum remark_level worst;
};

void conversion_init(struct conversion *c, const char *file, unsigned line);
void conversion_fini(struct conversion *c);
#define cleanup_conversion __attribute__((cleanup(conversion_fini)))

bool conversion_has_type(const struct conversion *c, const char *type);
/* Both take the value. A parameter is in the object `group`, or at the top if that is NULL. */
void conversion_set(struct conversion *c, const char *name, json_t *value);
void conversion_set_parameter(
	struct conversion *c, const char *group, const char *name, json_t *value);
/* Borrowed; NULL: it is not set. */
json_t *conversion_parameter(const struct conversion *c, const char *group, const char *name);

/* An object or a list whose fields are being read. It is empty if the value is absent. */
struct section {
	struct conversion *c;
	const json_t *value; /* borrowed; NULL: absent, or of the wrong type */
	json_t *unread;      /* of an object */
	char path[160];
};

/* The sections of objects must be closed. value must outlive the section. */
struct section section_open(struct conversion *c, const json_t *value, const char *path);
struct section section_object(struct section *s, const char *name);
struct section section_list(struct section *s, const char *name);
/* An element of a list, which must have this type: JSON_OBJECT or JSON_ARRAY. */
struct section section_element(const struct section *list, size_t index, json_type type);
/* Reports each field that was not read as unknown. */
void section_close(struct section *s);
#define cleanup_section __attribute__((cleanup(section_close)))
/* Reports each field that was not read with this text instead. */
void section_report_rest(struct section *s, enum remark_level level, const char *text);
/* These close the parts of an object's metadata. result is what the object becomes: "a network". */
void section_close_annotations(struct section *s, const char *result);
void section_close_metadata(struct section *s, const char *result);
/* Marks all fields as read, after a remark about the whole section. */
void section_skip_rest(struct section *s);

/* These read a field, and add an error if it has another type or is out of range. The results are
 * borrowed; NULL if the field is absent or wrong. An empty text counts as absent. */
const json_t *section_any(struct section *s, const char *name);
const char *section_text(struct section *s, const char *name);
const char *section_checked(
	struct section *s, const char *name, int (*check)(const char *, struct err *));
/* The text in its usual spelling. The caller frees it. */
char *section_spelled(struct section *s, const char *name, char *(*spelling)(const char *),
	int (*check)(const char *, struct err *));
/* choices is like "on|off". */
const char *section_choice(struct section *s, const char *name, const char *choices);
struct rec_int section_int(struct section *s, const char *name, int64_t min, int64_t max);
struct rec_bool section_bool(struct section *s, const char *name);
/* Reads fields that are not carried over, and reports those that are not empty, false or 0. names
 * is like "logFile|logLevel". */
void section_drop(
	struct section *s, const char *names, enum remark_level level, const char *text);

/* The line of a field, or of the section if the field is absent. */
unsigned section_line(const struct section *s, const char *name);
/* Adds a remark about a field of the section, or about the section if name is NULL. */
void section_remark(const struct section *s, const char *name, enum remark_level level,
	const char *fmt, ...) __attribute__((format(printf, 4, 5)));
