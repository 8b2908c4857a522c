/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What is to be written of an object, and what has become of the last write. */

#include <stdint.h>

enum step {
	STEP_NONE,
	STEP_CREATE,
	STEP_REPLACE,
	STEP_DELETE,
	STEP_WITHDRAW, /* removes the pools of a NodeConfig, which stays for its node's reports */
	STEP_ADDRESSES, /* updates the part and the annotations, and changes no unit */
};

/* The writes of one object; writer.c. */
struct write {
	struct writer *writer;
	struct kube_call *call; /* NULL: none is under way */
	unsigned attempts;      /* failures in a row */
	uint64_t not_before_ms;
	uint64_t
		expected; /* version of our last write, which the watch has not reported yet; 0: none */
	/* Hashes of what we sent, and of what the server made of it if that is not the same: it
	 * may have another definition of the kind. Then we do not write it again and again. */
	uint64_t sent, stored;
	/* of the call: */
	uint64_t sending; /* hash */
	enum step step;
	bool is_foreign, is_repair;
	bool is_only_part; /* the node's last report stays valid */
};
