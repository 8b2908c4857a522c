/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The text format of Prometheus, version 0.0.4
 * (https://prometheus.io/docs/instrumenting/exposition_formats/).
 */

#include <stdint.h>

#include "common/base/util.h"

#define METRIC_TEXT_TYPE  "text/plain; version=0.0.4; charset=utf-8"
#define METRIC_MAX_LABELS 5

enum metric_type { METRIC_COUNTER, METRIC_GAUGE, METRIC_HISTOGRAM };

struct metric {
	const char *name; /* without the suffixes of a histogram */
	enum metric_type type;
	const char *labels[METRIC_MAX_LABELS + 1]; /* ends with NULL */
	const char *help;                          /* one sentence */
};

/* Usage: VALUES("prepare", "ok"), one for each label of the metric; the texts are UTF-8. */
#define VALUES(...) ((const char *const[]){__VA_ARGS__})

/* Begins a metric. Its samples follow, before the next one begins. */
void metric_put_head(struct buf *out, const struct metric *metric);
/* values NULL: the metric has no labels. */
void metric_put(
	struct buf *out, const struct metric *metric, const char *const *values, double value);
/* A whole metric without labels. */
void metric_put_single(struct buf *out, const char *name, enum metric_type type,
	const char *help, double value);
/* For many samples with the same labels: the first writes the text that the second takes. */
void metric_put_labels(struct buf *out, const struct metric *metric, const char *const *values);
void metric_put_count(struct buf *out, const struct metric *metric, const char *labels, uint64_t count);
/* counts: of each bucket alone, and at the end of what is above the last of the n bounds. */
void metric_put_histogram(struct buf *out, const struct metric *metric,
	const char *const *values, const double *bounds, const uint64_t *counts, size_t n,
	double sum);
