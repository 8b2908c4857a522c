/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The tables, chains, sets and rules of nftables, as the messages of the kernel have them. A pod chooses their content, so
 * each attribute may be missing. libnftnl is not used, because it refuses a rule with an expression that it does not know.
 */

#include <netinet/in.h> /* before the headers of the kernel */

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <netlink/attr.h>

#include "common/base/err.h"
#include "common/base/util.h"

#define RULESET_MAX_BYTES   (16u << 20) /* netclaim's largest filter fits */
#define RULESET_MAX_OBJECTS 8192        /* chains; and as many tables, and sets */

/* For a table, both texts are its name. */
struct object_name {
	uint8_t family; /* NFPROTO_* */
	const char *table, *name;
};

struct rule {
	const struct nlattr *expressions; /* may be NULL */
	uint64_t handle;
};

struct chain {
	struct object_name id;
	const struct nlattr *hook; /* NULL: it is no base chain */
	bool is_nat, drops_by_default;
	struct {
		struct rule *v;
		size_t n;
	} rules;
};

struct ruleset {
	struct buf messages; /* all else points into these */
	struct {
		struct ruleset_table {
			struct object_name id;
			bool is_dormant;
		} *v;
		size_t n;
	} tables;
	struct {
		struct chain *v;
		size_t n;
	} chains;
	struct {
		struct ruleset_set {
			struct object_name id;
			uint32_t key_size;
			uint32_t n_keys; /* 0: it is empty, or the kernel reports no count */
		} *v;
		size_t n;
	} sets;
};

/* Fills the lists from r->messages. Messages of other types are ignored. ERR_BUSY: there are too many objects. */
[[nodiscard]] int ruleset_index(struct ruleset *r, struct err *err);
void ruleset_fini(struct ruleset *r);
#define cleanup_ruleset __attribute__((cleanup(ruleset_fini)))

/* These return NULL if there is no such object. `in` is any object of the table. */
const struct ruleset_table *ruleset_table(
	const struct ruleset *r, const struct object_name *in);
const struct chain *ruleset_chain(
	const struct ruleset *r, const struct object_name *in, const char *name);
const struct ruleset_set *ruleset_set(
	const struct ruleset *r, const struct object_name *in, const char *name);
/* As nft(8) names it: "inet". */
const char *ruleset_family_name(uint8_t family);

/* --- attributes. A nest or an attribute may be NULL. -------------------------------------- */

const struct nlattr *attr_in(const struct nlattr *nest, int type);
/* The attribute after `previous`, or the first one. NULL: there is none. */
const struct nlattr *attr_next(const struct nlattr *nest, const struct nlattr *previous);
#define ATTR_FOR_EACH(each, nest)                                                              \
	for (const struct nlattr *each = attr_next(nest, NULL); each;                          \
		each = attr_next(nest, each))
/* A number of 32 bits in network order; 0 if it is missing. */
uint32_t attr_number(const struct nlattr *nest, int type);
/* "" if it is missing, or is no text. */
const char *attr_text(const struct nlattr *attr);

enum truth { TRUTH_NO, TRUTH_MAYBE, TRUTH_YES };

static inline enum truth negated(enum truth truth, bool is_negated)
{
	return is_negated ? TRUTH_YES - truth : truth;
}

/* Whether the set has the key; with key NULL, whether it has an unknown key. Appends the attribute with a map's value. */
typedef enum truth set_lookup_fn(
	void *ctx, const struct ruleset_set *set, const uint8_t *key, struct buf *ret_data);
