/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From containerd 2.0 on the sandbox's process runs already when plugins are asked, and the first releases
 * of each line do not stop it when one of them refuses. What stays is a process and a record of
 * the sandbox. After the kubelet's next try, which makes a second record of that name, containerd
 * cannot start any more: "failed to reserve sandbox name" (containerd issues 13355 and 13609,
 * corrected by pull request 13399).
 *
 * A version is read as far as it can be: distributions and builders add what they like
 * (1.7.24~ds1, 2.1.9+unknown, v2.1.5-k3s1). A containerd without a readable version may be
 * any. A release counts as corrected only if that is known: a mistake in this direction
 * only leaves the refusal to the pod's containers. No release of 2.0 or 2.1 has the correction (2.0.14, 2.1.9).
 */
#include "nrihookd/release.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/util.h"

/* Lines of containerd, and how many patch releases of each leak. */
static const struct {
	unsigned long major, minor, n_leaking;
} lines[] = {
	{2, 0, ULONG_MAX},
	{2, 1, ULONG_MAX},
	{2, 2, 6},
	{2, 3, 3},
};

/* Reads major, minor and patch. Returns whether it is a version. */
static bool parse_version(const char *version, unsigned long numbers[static 3])
{
	size_t n = 0;
	char *end;

	version += *version == 'v';
	for (; n < 3 && isdigit((unsigned char)*version); n++) {
		numbers[n] = strtoul(version, &end, 10);
		version = end + (*end == '.');
	}
	return n >= 2 && numbers[0] != 0;
}

bool release_asks_before_start(const char *runtime, const char *version)
{
	unsigned long numbers[3] = {};

	return strcasecmp(runtime, "containerd") == 0 && parse_version(version, numbers) && numbers[0] == 1;
}

bool release_leaks_refused(const char *runtime, const char *version)
{
	unsigned long numbers[3] = {};

	if (strcasecmp(runtime, "containerd") != 0)
		return false;
	if (!parse_version(version, numbers))
		return true;
	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		if (numbers[0] == lines[i].major && numbers[1] == lines[i].minor)
			return numbers[2] < lines[i].n_leaking;
	return false;
}
