/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a manager has changed on the node for its configuration, and not for a claim: <state>/PROGRAM.json. The
 * manager has it recorded before it changes the kernel. statd does not read the content. It ends with the boot.
 */

#include "common/wire/manager_type.h"
#include "statd/store/record.h"

/* The caller frees it. NULL: there is none of this boot, or it cannot be read, which is logged. */
struct packed *manager_record_read(const struct records *r, const struct manager_type *manager);
/* NULL removes it. */
[[nodiscard]] int manager_record_write(const struct records *r,
	const struct manager_type *manager, const struct packed *record, struct err *err);
