/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Labels and label selectors of Kubernetes
 * (https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/).
 *
 * Neither keeps a text: a label is the hash of its key and the hash of key and value
 * (hash_bytes_64()). So thousands of nodes take little memory, and a comparison is that of two
 * numbers.
 */

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

struct label {
	uint64_t key, pair;
};

struct labels {
	struct label *v; /* sorted by key */
	size_t n;
};

/* object: metadata.labels, or NULL. */
void labels_init(struct labels *labels, const json_t *object);
void labels_fini(struct labels *labels);
/* Sets *ret to the labels of first, and those of second with other keys. */
void labels_merge(const struct labels *first, const struct labels *second, struct labels *ret);
bool labels_equal(const struct labels *a, const struct labels *b);

enum selector_operator { SELECTOR_IN, SELECTOR_NOT_IN, SELECTOR_EXISTS, SELECTOR_DOES_NOT_EXIST };

struct requirement {
	enum selector_operator operator;
	uint64_t key;
	uint64_t *pairs; /* key with each value; sorted, each once */
	size_t n_pairs;
};

/* All requirements must apply; without any it matches all labels. */
struct selector {
	struct requirement *v;
	size_t n;
};

/* object: a LabelSelector, or NULL, which is the same as an empty one. ERR_INVALID names the
 * field; then *ret is empty. */
[[nodiscard]] int selector_init(struct selector *ret, const json_t *object, struct err *err);
/* Adds a requirement. values: an array of texts, or NULL. After ERR_INVALID the selector can only be freed. */
[[nodiscard]] int selector_add(struct selector *s, const char *key, enum selector_operator operator,
	const json_t *values, struct err *err);
void selector_fini(struct selector *selector);
bool selector_matches(const struct selector *selector, const struct labels *labels);
