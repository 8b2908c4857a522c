/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The command "dmgr-sriov selftest INTERFACE": takes one virtual function of an adapter through a claim's life for each
 * parameter, with the manager's own operations and without statd, and prints a report, with the port's receive queues. */

/* argv begins with "selftest". Returns the exit status. */
int selftest_main(int argc, char **argv);
