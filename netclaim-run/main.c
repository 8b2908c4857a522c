/* SPDX-License-Identifier: Apache-2.0 */
/* netclaim-run: runs a command with network devices of its own, on a host without Kubernetes. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/cli.h"
#include "common/base/daemon.h"
#include "common/base/log.h"
#include "common/base/text_file.h"
#include "common/record/check.h"
#include "netclaim-run/child.h"
#include "netclaim-run/networks.h"
#include "netclaim-run/run.h"

#define MAX_CLAIM_BYTES (64u << 10) /* of run.start, as UTF-8; UTF-16 takes twice as many */

static const struct cli_option options_table[] = {
	{CLI_OPTION(struct run_options, networks, "network", CLI_PATHS, "NETWORK",
		"get a device of this network or pool; may be given several times")},
	{CLI_OPTION(struct run_options, claims, "claim", CLI_PATHS, "FILE",
		 "a ResourceClaim or ResourceClaimTemplate; may be given several times"),
		.letter = 'c'},
	{CLI_OPTION(struct run_options, netns, "netns", CLI_PATH, "NAME",
		 "attach the devices to this network namespace, a name of ip-netns(8) or a path, "
		 "instead of a new one"),
		.letter = 'n'},
	{CLI_OPTION(struct run_options, name, "name", CLI_TEXT, "NAME",
		"the name for statctl and for the identity in a network, by default the command's")},
	{CLI_OPTION(struct run_options, quiet, "quiet", CLI_FLAG, NULL,
		 "do not print the devices"),
		.letter = 'q'},
	{CLI_OPTION(struct run_options, wait_s, "wait", CLI_UINT, "SECONDS",
		 "how long to wait for statd and its managers"),
		.max = 3600},
	{CLI_OPTION(struct run_options, keeps_waiting, "keep-waiting", CLI_FLAG, NULL,
		"wait without a limit for statd, a parent, a carrier, a free device or an address")},
	STATD_CLIENT_OPTIONS(struct run_options, statd),
};

static const struct cli cli = {
	.program = "netclaim-run",
	.summary = "Run a command with network devices of its own, without Kubernetes.",
	.operands = "-- COMMAND [ARGUMENT]...",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
	.help_tail = "Without a command it holds the devices in the namespace of --netns until it gets\n"
		     "SIGTERM. Example:\n"
		     "  netclaim-run --network lan -- ip address",
};

[[nodiscard]] static int read_claim(const char *path, struct run_claim *ret, struct err *err)
{
	cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
	cleanup_buf struct buf text = BUF_INIT;

	if (fd < 0)
		return err_errno(err, errno, "%s", path);
	if (text_read(fd, path, 2 * MAX_CLAIM_BYTES, &text, err) < 0 || text_to_utf8(path, &text, err) < 0)
		return -1;
	if (text.len == 0)
		return err_set(err, ERR_INVALID, "%s is empty", path);
	if (text.len > MAX_CLAIM_BYTES)
		return err_set(err, ERR_INVALID, "%s is no claim: it has more than 64 KiB", path);
	*ret = (struct run_claim){xstrdup(path), buf_take(&text)};
	return 0;
}

/* A name is a DNS label: what else a command's name has becomes a dash. */
static char *default_name(const struct run_options *options, const char *command)
{
	const char *base = command && strrchr(command, '/') ? strrchr(command, '/') + 1 : command;
	char *name;

	if (options->networks.n > 0)
		return networks_label(command ? command : options->netns);
	name = xasprintf("run-%.50s", base ? base : "netns");
	for (char *c = name; *c; c++)
		if (!(*c >= 'a' && *c <= 'z') && !(*c >= '0' && *c <= '9'))
			*c = '-';
	for (size_t len = strlen(name); name[len - 1] == '-'; len--)
		name[len - 1] = '\0';
	return name;
}

/* A service holds a namespace, or is the main process of a unit: systemd.exec(5). */
static bool is_service(const char *command)
{
	const char *text = getenv("SYSTEMD_EXEC_PID");
	int64_t pid;

	return !command || (text && parse_i64(text, 1, INT32_MAX, &pid) == 0 && pid == getpid());
}

[[nodiscard]] static int make_request(
	const struct run_options *options, const char *command, struct run_start *ret, struct err *err)
{
	const struct strlist *paths = &options->claims;
	const size_t n = paths->n + (options->networks.n > 0);

	ret->name = options->name ? xstrdup(options->name) : default_name(options, command);
	ret->is_transient = (struct rec_bool){.v = !is_service(command), .set = true};
	if (check_dns_label(ret->name, err) < 0)
		return err_wrap(err, "--name %.64s", ret->name);
	if (n > RUN_MAX_CLAIMS)
		return err_set(err, ERR_INVALID, "%zu claims, at most %d are possible", n, RUN_MAX_CLAIMS);
	ret->claims.v = xcalloc(n, sizeof(*ret->claims.v));
	for (size_t i = 0; i < paths->n; i++) {
		ret->claims.n++;
		if (read_claim(paths->v[i], &ret->claims.v[i], err) < 0)
			return -1;
	}
	if (options->networks.n > 0)
		ret->claims.v[ret->claims.n++] = networks_claim(ret->name, &options->networks);
	return 0;
}

/* What is wrong with the command line, or NULL. */
static const char *mistake(const struct run_options *options, char *const *command)
{
	if (options->claims.n == 0 && options->networks.n == 0)
		return "no claim is given: --network NETWORK or --claim FILE says which devices are wanted";
	if (!*command && !options->netns)
		return "no command is given, nor a namespace to hold devices in (--netns)";
	if (geteuid() != 0)
		return "only root can move devices: run it as root";
	return NULL;
}

int main(int argc, char **argv)
{
	struct run_options options = {.statd = STATD_CLIENT_DEFAULTS, .wait_s = 30};
	struct run_start request = {};
	struct err err = ERR_INIT;
	int first, status;

	log_init("netclaim-run", LOG_ERROR);
	cli_parse(&cli, argc, argv, &options, &first);
	if (mistake(&options, argv + first)) {
		fprintf(stderr, "netclaim-run: %s\nTry 'netclaim-run --help'.\n", mistake(&options, argv + first));
		status = 2;
	} else if (make_request(&options, argv[first], &request, &err) < 0) {
		cli_print_error("netclaim-run: %s", err.message);
		status = run_mistake_status(&options);
	} else {
		daemon_find_systemd();
		status = run(&options, &request, argv + first);
	}
	rec_fini(api_method_info(API_RUN_START)->request, &request);
	cli_free(&cli, &options);
	return status;
}
