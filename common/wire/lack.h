/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A part of the configuration that is not in effect. Programs decide by its code and its names. */

#include "common/record/rec.h"

/* The codes of lacks that a manager reports only while it plans. */
#define LACK_PLANNED "planned" /* with this configuration it would supply what is missing */
#define LACK_AFTER_REBOOT "after-reboot" /* the entry takes effect only then */
#define LACK_IMPOSSIBLE                                                                        \
	"impossible" /* the hardware cannot do it, even if the entry has devices */

#define LACK_TOO_FEW_VFS    "too-few-vfs" /* the port cannot have as many as are configured */
#define LACK_OTHER_VF_COUNT "other-vf-count" /* it has another number of them */

struct lack {
	char *code; /* what is wrong, such as "no-parent" */
	char *entry; /* of the manager's section, by its group, interface name or pattern; NULL: none */
	char *subject; /* the link, device or daemon that it is about; NULL: the entry says that */
	char *message; /* for people */
	char *cause;   /* the message without the entry's name; NULL: it is the same */
};
extern const struct rec_desc rec_lack;

/* What identifies a lack. It does not own the texts. */
struct lack_key {
	const char *code, *entry, *subject;
};

struct lacks {
	struct lack *v;
	size_t n;
};
void lacks_fini(struct lacks *lacks);
#define cleanup_lacks __attribute__((cleanup(lacks_fini)))

/* Appends a lack, and returns it. entry and subject may be NULL. All texts are made to fit the record. */
struct lack *lacks_add(struct lacks *to, const char *code, const char *entry,
	const char *subject, const char *fmt, ...) __attribute__((format(printf, 5, 6)));
void lacks_add_messages(const struct lacks *lacks, struct strlist *to);
