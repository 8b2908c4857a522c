/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * BPF programs that tc runs without a qdisc (tcx, Linux 6.6 and later). They stay on a link that
 * moves to another namespace.
 */

#include "common/base/err.h"
#include "common/base/util.h"

/* Detaches all these programs from a link in our own namespace, in both directions. Needs
 * CAP_NET_ADMIN. EBUSY in err->sys: a BPF link holds a program, and only its owner can detach it. */
[[nodiscard]] int tcx_detach_all(int ifindex, struct err *err);
/* Appends the IDs of these programs. More than that, whether they are pinned included, only CAP_SYS_ADMIN can find out. */
void tcx_list(int ifindex, struct strlist *ret);
