/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What will go wrong, and what to do about it. */

#include <stddef.h>

enum finding_level {
	FINDING_NOTE,    /* worth knowing */
	FINDING_PROBLEM, /* a network has no device, or the wrong one */
	FINDING_FATAL,   /* the pod does not start */
};

struct finding {
	enum finding_level level;
	char *about;        /* such as "claim c1"; NULL: the pod */
	char *resource;     /* it matters only to networks with this resource; NULL: to all */
	char *text;
	const char *remedy; /* NULL: nothing needs to be done */
};

struct findings {
	struct finding *v;
	size_t n;
};

/* Copies all but the remedy. Returns the new finding. */
struct finding *findings_add(struct findings *f, enum finding_level level, const char *about, const char *remedy,
	const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Moves one finding to the end of another list. */
void findings_move(struct findings *to, struct finding *from);
void findings_fini(struct findings *f);
enum finding_level findings_worst(const struct findings *f);
