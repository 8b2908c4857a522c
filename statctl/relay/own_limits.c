/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/relay/own_limits.h"

#include <jansson.h>
#include <sys/resource.h>

#include "common/base/util.h"

#define MAX_DATA_BYTES (96u << 20) /* the container has 128 MiB */
#define MAX_SILENCE_S  600         /* the plugin gives up earlier */

/* Most callers of Jansson ignore a failed allocation, and would print an incomplete result. */
static void *allocate_for_json(size_t size)
{
	return allocated(malloc(size));
}

void own_limits_set(void)
{
	memory_limit_message =
		"statctl: stopped at 96 MiB of memory, to protect statd in the same container. Ask for less at a time, with --node or with fewer files.\n";
	json_set_alloc_funcs(allocate_for_json, free);
#ifndef NETCLAIM_SANITIZED /* the sanitizer maps terabytes */
	(void)setrlimit(RLIMIT_DATA, &(struct rlimit){MAX_DATA_BYTES, MAX_DATA_BYTES});
#endif
	own_limits_renew();
}

void own_limits_renew(void)
{
	(void)alarm(MAX_SILENCE_S);
}
