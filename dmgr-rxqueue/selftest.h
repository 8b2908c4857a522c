/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The command "dmgr-rxqueue selftest INTERFACE": makes and undoes each change that the manager makes to an adapter, without
 * statd, and prints a report. "dmgr-sriov selftest" runs it, too. */

/* argv begins with "selftest". Returns the exit status. */
int selftest_main(int argc, char **argv);
