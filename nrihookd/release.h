/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What is known of releases of container runtimes.
 */

/* Whether this runtime, by the name and version that it reports, leaves the sandbox's
 * process and record behind when a plugin refuses a sandbox. */
bool release_leaks_refused(const char *runtime, const char *version);
/* Whether it calls plugins before it starts the sandbox's process. gVisor and Kata copy the interfaces of the namespace
 * when that starts. */
bool release_asks_before_start(const char *runtime, const char *version);
