/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The kubectl plugin runs statctl in statd's container. If that container exceeds its memory limit, the kernel ends all its
 * processes. So statctl limits itself, and fails alone.
 */

/* From now on, the process exits with an error instead of using too much memory. Also starts the time limit. */
void own_limits_set(void);
/* Starts the time limit again. It ends the process if the user's machine disappears without closing the connection. */
void own_limits_renew(void);
