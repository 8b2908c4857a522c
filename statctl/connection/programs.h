/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The path of another program of netclaim, which the caller frees: beside this one, in ../libexec/netclaim, or else only its
 * name, for a search in PATH. */
char *program_path(const char *name);
