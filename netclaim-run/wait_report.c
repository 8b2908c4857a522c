/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/wait_report.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/cli.h"
#include "common/base/daemon.h"
#include "common/base/util.h"

#define WAITING "waiting for the network: "

/* `systemctl status UNIT` includes the records of root that have OBJECT_SYSTEMD_UNIT=UNIT. */
static bool send_to_journal(const struct wait_report *report)
{
	static const struct sockaddr_un journal = {
		.sun_family = AF_UNIX, .sun_path = "/run/systemd/journal/socket"};
	cleanup_close int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	cleanup_free char *record = xasprintf("PRIORITY=5\nSYSLOG_IDENTIFIER=netclaim-run\n"
					      "OBJECT_SYSTEMD_UNIT=%s.service\n"
					      "MESSAGE=" WAITING "%s\n",
		report->name, report->cause);

	return fd >= 0 && sendto(fd, record, strlen(record), MSG_DONTWAIT,
				  (const struct sockaddr *)&journal, sizeof(journal)) >= 0;
}

void wait_report(struct wait_report *report, const char *cause)
{
	char line[sizeof(report->cause)];

	(void)snprintf(line, sizeof(line), "%s", cause);
	str_sanitize(line);
	if (strcmp(line, report->cause) == 0)
		return;
	memcpy(report->cause, line, sizeof(line));
	daemon_status(WAITING "%s", line);
	if (!getenv("JOURNAL_STREAM") || isatty(STDERR_FILENO) || !send_to_journal(report))
		cli_print_error("netclaim-run: " WAITING "%s", line);
}
