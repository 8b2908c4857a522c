/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The numbers of the device files that the containers of each claim were given (common/wire/file_numbers.h).
 *
 * statd does not know which containers run. So a row keeps each number until its sandbox has ended or, if it has no
 * interface to attach, until its claim is unprepared.
 */

#include "statd/node/node.h"

/* Containers may get these files from now on. Returns whether the pod needs a restart, and did not before. */
bool row_give_files(
	const struct statd *s, struct alloc_row *row, const struct file_numbers *files);
/* The containers that had them have ended. */
void row_forget_files(struct alloc_row *row);

/* The numbers that containers of other rows may have. *ret is zeroed. */
void given_files_of_others(
	const struct statd *s, const struct alloc_row *row, struct file_numbers *ret);
