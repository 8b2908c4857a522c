/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/netlink/patience.h"

#include <errno.h>
#include <time.h>

#include "common/base/util.h"

#define PATIENCE_MS 2500 /* iavf_set_mac() waits as long for its physical function */
#define PAUSE_MS    20

bool errno_is_transient(int sys)
{
	return sys == EAGAIN || sys == EBUSY || sys == ENODEV;
}

bool patience_waits(struct patience *patience, const struct err *err)
{
	const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000L * 1000};

	if (!errno_is_transient(err->sys))
		return false;
	if (!patience->end_ms)
		patience->end_ms = now_ms() + PATIENCE_MS;
	if (now_ms() >= patience->end_ms)
		return false;
	(void)nanosleep(&pause, NULL);
	return true;
}
