/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/lack.h"

#include <string.h>

#include "common/wire/api_manager.h"

#define MAX_NAME 253
#define MAX_TEXT (DEVICE_LIST_NOTE_SIZE - 1)

RECORD(rec_lack, struct lack, "a lack", NULL,
	"a part of the configuration that is not in effect",
	REC_STR(struct lack, code, "code", REC_REQUIRED, MAX_NAME, NULL, "what is wrong"),
	REC_STR(struct lack, entry, "entry", REC_OPTIONAL, MAX_NAME, NULL,
		"of the manager's section: its group, interface name or pattern"),
	REC_STR(struct lack, subject, "subject", REC_OPTIONAL, MAX_NAME, NULL,
		"the link or device that it is about"),
	REC_STR(struct lack, message, "message", REC_REQUIRED, MAX_TEXT, NULL, "for people"),
	REC_STR(struct lack, cause, "cause", REC_OPTIONAL, MAX_TEXT, NULL,
		"the message without the entry's name"));

void lacks_fini(struct lacks *lacks)
{
	LIST_FOR_EACH (struct lack, lack, lacks)
		rec_fini(&rec_lack, lack);
	free(lacks->v);
	*lacks = (struct lacks){};
}

static char *fit_text(const char *text, size_t max_bytes)
{
	char *copy = text ? xmemdup0(text, strnlen(text, max_bytes)) : NULL;

	if (copy)
		str_sanitize(copy);
	return copy;
}

struct lack *lacks_add(struct lacks *to, const char *code, const char *entry,
	const char *subject, const char *fmt, ...)
{
	cleanup_buf struct buf message = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&message, fmt, ap);
	va_end(ap);
	LIST_ADD(to, (struct lack){.code = xstrdup_opt(code),
			     .entry = fit_text(entry, MAX_NAME),
			     .subject = fit_text(subject, MAX_NAME),
			     .message = fit_text(message.data, MAX_TEXT)});
	return &to->v[to->n - 1];
}

void lacks_add_messages(const struct lacks *lacks, struct strlist *to)
{
	LIST_FOR_EACH (const struct lack, lack, lacks)
		strlist_add(to, lack->message);
}
