/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/multus/findings.h"

#include <stdarg.h>

#include "common/base/util.h"

struct finding *findings_add(struct findings *f, enum finding_level level, const char *about, const char *remedy,
	const char *fmt, ...)
{
	struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	str_sanitize(text.data); /* a quotation may end inside a character, which JSON cannot hold */
	LIST_ADD(f, (struct finding){
		.level = level,
		.about = xstrdup_opt(about),
		.text = buf_take(&text),
		.remedy = remedy,
	});
	return &f->v[f->n - 1];
}

void findings_move(struct findings *to, struct finding *from)
{
	LIST_ADD(to, *from);
	*from = (struct finding){};
}

void findings_fini(struct findings *f)
{
	for (size_t i = 0; i < f->n; i++) {
		free(f->v[i].about);
		free(f->v[i].resource);
		free(f->v[i].text);
	}
	free(f->v);
	*f = (struct findings){};
}

enum finding_level findings_worst(const struct findings *f)
{
	enum finding_level worst = FINDING_NOTE;

	for (size_t i = 0; i < f->n; i++)
		if (f->v[i].level > worst)
			worst = f->v[i].level;
	return worst;
}
