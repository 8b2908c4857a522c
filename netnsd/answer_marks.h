/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A part of answer_table.c's table: the rules that tell a pod's answers from its own traffic. */

#include <netinet/in.h> /* before the headers of the kernel */

#include "netnsd/nft.h"

/* Adds the rules for those of the addresses that a claimed link has. input names a base chain of the hook input. The
 * rules for output run just after the priority of the chain that corrects sources. */
int answer_marks_add(struct nft *nft, const struct strlist *addresses, const char *input,
	int after_priority, struct err *err);
