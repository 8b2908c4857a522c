/* SPDX-License-Identifier: Apache-2.0 */
#include "nrihookd/adjust.h"

#include <string.h>

#include "common/container/variables.h"
#include "common/wire/claim_files.h"
#include "nrihookd/ttrpc.h"
#include "proto/nri.pb.h"

#define MAX_DEVICES 256 /* of a pod: common/wire/api_internal.h */

static char memlock_type[] = "RLIMIT_MEMLOCK";

void adjust_fini(struct adjust *a)
{
	strlist_fini(&a->devices);
	strlist_fini(&a->gates);
}

void adjust_see_variable(struct adjust *a, const char *variable)
{
	if (str_has_prefix(variable, DEVICE_VARIABLE_PREFIX) && a->devices.n < MAX_DEVICES)
		strlist_add(&a->devices, variable);
}

void adjust_see_mount(struct adjust *a, const char *source, const char *destination)
{
	if (str_has_prefix(source, CLAIM_FILES_GATE_DIR) &&
		strstr(destination, CLAIM_FILES_GATE) && a->gates.n < MAX_DEVICES)
		strlist_add_once(&a->gates, destination);
}

void adjust_see_limit(struct adjust *a, const char *type, uint64_t soft)
{
	if (str_equal(type, memlock_type))
		a->has_memlock = soft;
}

uint64_t adjust_memlock_of_mount(const char *destination)
{
	const char *name = strrchr(destination, '/');
	const char *suffix = name ? strstr(name, CLAIM_FILES_MEMLOCK) : NULL;
	int64_t bytes;

	if (!suffix || parse_i64(suffix + strlen(CLAIM_FILES_MEMLOCK), 1, MEMLOCK_UNLIMITED,
			       &bytes) < 0)
		return 0;
	return bytes == MEMLOCK_UNLIMITED ? UINT64_MAX : (uint64_t)bytes; /* RLIM_INFINITY */
}

/* The mount that takes the place of a gate. NRI before 0.7 cannot remove one. */
static nri_pb_mount_t open_gate(char *destination)
{
	static char bind[] = "bind", read_only[] = "ro", null[] = "/dev/null";
	static char *options[] = {read_only, bind};

	return (nri_pb_mount_t){.destination = destination,
		.type = bind,
		.source = null,
		.options = options,
		.options_count = ARRAY_SIZE(options)};
}

void adjust_put(const struct adjust *a, struct buf *to)
{
	nri_pb_posix_rlimit_t limit = {
		.type = memlock_type, .hard = a->memlock, .soft = a->memlock};
	nri_pb_create_container_response_t response = {
		.has_adjust = true,
		.adjust = {.rlimits = &limit, .rlimits_count = a->memlock > a->has_memlock},
	};
	cleanup_free nri_pb_key_value_t *pairs = NULL;
	cleanup_free nri_pb_mount_t *mounts = xcalloc(a->gates.n + 1, sizeof(*mounts));
	cleanup_strlist struct strlist variables = {};

	for (size_t i = 0; i < a->gates.n; i++)
		mounts[i] = open_gate(a->gates.v[i]);
	response.adjust.mounts = mounts;
	response.adjust.mounts_count = (pb_size_t)a->gates.n;
	if (a->devices.n > 1)
		variables_of_resources(&a->devices, &variables);
	pairs = xcalloc(variables.n + 1, sizeof(*pairs));
	for (size_t i = 0; i < variables.n; i++) {
		pairs[i].key = variables.v[i];
		pairs[i].value = strchrnul(variables.v[i], '=');
		*pairs[i].value++ = '\0';
	}
	response.adjust.env = pairs;
	response.adjust.env_count = (pb_size_t)variables.n;
	if (response.adjust.rlimits_count || variables.n || a->gates.n)
		ttrpc_put_pb(to, NRI_PB_CREATE_CONTAINER_RESPONSE_FIELDS, &response);
}
