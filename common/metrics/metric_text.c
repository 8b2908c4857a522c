/* SPDX-License-Identifier: Apache-2.0 */
#include "common/metrics/metric_text.h"

/* All integers up to 10^15 are exact: some years in ns, and a thousand terabytes. */
#define NUMBER     "%.15g"
#define NUMBER_MAX 32

static size_t count_plain(const char *text)
{
	size_t n = 0;

	while (text[n] >= ' ' && text[n] <= '~' && text[n] != '\\' && text[n] != '"')
		n++;
	return n;
}

static void put_escaped(struct buf *out, const char *text, bool is_label)
{
	while (*text) {
		const size_t plain = count_plain(text);
		unsigned code;
		const size_t control = utf8_control(text, &code);

		if (plain > 0) {
			buf_put(out, text, plain);
			text += plain;
			continue;
		}
		if (*text == '\n')
			buf_puts(out, "\\n");
		else if (control > 0) /* the format has no escape for it, and values must stay distinct */
			buf_printf(out, "\\\\u%04x", code);
		else if (*text == '\\' || (is_label && *text == '"'))
			buf_put(out, (const char[]){'\\', *text}, 2);
		else
			buf_put(out, text, 1);
		text += MAX(control, 1u);
	}
}

void metric_put_head(struct buf *out, const struct metric *metric)
{
	static const char *const types[] = {
		[METRIC_COUNTER] = "counter",
		[METRIC_GAUGE] = "gauge",
		[METRIC_HISTOGRAM] = "histogram",
	};

	buf_printf(out, "# HELP %s ", metric->name);
	put_escaped(out, metric->help, false);
	buf_printf(out, "\n# TYPE %s %s\n", metric->name, types[metric->type]);
}

static void put_label(struct buf *out, bool is_first, const char *name, const char *value)
{
	buf_puts(out, is_first ? "{" : ",");
	buf_puts(out, name);
	buf_puts(out, "=\"");
	put_escaped(out, value, true);
	buf_puts(out, "\"");
}

/* bound: the value of the label "le" of a histogram's bucket, or NULL. */
static void put_labels(struct buf *out, const struct metric *metric, const char *const *values, const char *bound)
{
	size_t n = 0;

	for (; metric->labels[n]; n++)
		put_label(out, n == 0, metric->labels[n], values[n]);
	if (bound)
		put_label(out, n == 0, "le", bound);
	if (n > 0 || bound)
		buf_puts(out, "}");
}

static void put_sample(struct buf *out, const struct metric *metric, const char *suffix,
	const char *const *values, const char *bound, double value)
{
	buf_printf(out, "%s%s", metric->name, suffix);
	put_labels(out, metric, values, bound);
	buf_printf(out, " " NUMBER "\n", value);
}

void metric_put_labels(struct buf *out, const struct metric *metric, const char *const *values)
{
	put_labels(out, metric, values, NULL);
}

/* Without printf(), which would be most of the time for the traffic of a full node. */
void metric_put_count(struct buf *out, const struct metric *metric, const char *labels, uint64_t count)
{
	char text[NUMBER_MAX], *at = text + sizeof(text);

	*--at = '\n';
	do
		*--at = (char)('0' + count % 10);
	while ((count /= 10) > 0);
	*--at = ' ';
	buf_puts(out, metric->name);
	buf_puts(out, labels);
	buf_put(out, at, (size_t)(text + sizeof(text) - at));
}

void metric_put(
	struct buf *out, const struct metric *metric, const char *const *values, double value)
{
	put_sample(out, metric, "", values, NULL, value);
}

void metric_put_histogram(struct buf *out, const struct metric *metric,
	const char *const *values, const double *bounds, const uint64_t *counts, size_t n,
	double sum)
{
	uint64_t total = 0;

	for (size_t i = 0; i < n; i++) {
		char bound[NUMBER_MAX];

		(void)snprintf(bound, sizeof(bound), NUMBER, bounds[i]);
		total += counts[i];
		put_sample(out, metric, "_bucket", values, bound, (double)total);
	}
	total += counts[n];
	put_sample(out, metric, "_bucket", values, "+Inf", (double)total);
	put_sample(out, metric, "_sum", values, NULL, sum);
	put_sample(out, metric, "_count", values, NULL, (double)total);
}

void metric_put_single(struct buf *out, const char *name, enum metric_type type,
	const char *help, double value)
{
	const struct metric metric = {.name = name, .type = type, .help = help};

	metric_put_head(out, &metric);
	metric_put(out, &metric, NULL, value);
}
