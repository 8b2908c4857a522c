/* SPDX-License-Identifier: Apache-2.0 */
/* The table of commands. */
#include "statctl/commands/commands.h"

#include <string.h>

#include "common/base/cli.h"

#define TABLES  (1u << OUTPUT_TABLE | 1u << OUTPUT_WIDE | 1u << OUTPUT_NAME)
#define TREES   (1u << OUTPUT_JSON | 1u << OUTPUT_YAML)

#define HELP_WIDTH  80
#define HELP_INDENT 28

static const struct command commands[] = {
	{"status", NULL, false, OPTION_WAIT | OPTION_STATUS, 1u << OUTPUT_TABLE | TREES,
		"whether pods can start, and what is missing", run_status},
	{"devices", "[NAME]...", true, OPTION_SORT | OPTION_FILTER | OPTION_WATCH | OPTION_RECONNECT,
		TABLES | TREES, "the devices that the managers offer, and their state", run_devices},
	{"allocations", "[DEVICE]...", true,
		OPTION_SORT | OPTION_FILTER | OPTION_WATCH | OPTION_RECONNECT, TABLES | TREES,
		"the devices that claims hold, with claim and pod", run_allocations},
	{"traffic", "[DEVICE]...", true, OPTION_SORT | OPTION_FILTER | OPTION_WATCH | OPTION_RECONNECT,
		TABLES | TREES, "bytes, packets, drops and errors of each allocation", run_traffic},
	{"monitors", "[DEVICE]...", true, OPTION_SORT, TABLES | TREES,
		"the devices that claims with adminAccess see without holding them", run_monitors},
	{"pools", "[NAME]...", true, OPTION_SORT, TABLES | TREES,
		"the configured pools and their usage", run_pools},
	{"topology", "[DEVICE]...", true, OPTION_FILTER, 1u << OUTPUT_TABLE | 1u << OUTPUT_SVG,
		"the devices by NUMA node and physical function, as a tree", run_topology},
	{"explain", "[NAME]", false, 0, 1u << OUTPUT_TABLE,
		"where a device, claim or pod stands, and what it waits for", run_explain},
	{"diagnose", "POD [PEER]", true, 0, 1u << OUTPUT_TABLE | TREES,
		"why a pod has no traffic; PEER is 'to' or 'from' ADDRESS[:PORT]", run_diagnose},
	{"watch", "[TABLE]", false, OPTION_RECONNECT, WATCH_FORMATS,
		"the present rows, then each change as it happens", run_watch},
	{"settle", NULL, false, OPTION_WAIT, 1u << OUTPUT_TABLE,
		"whether the daemons can stop without a pod missing its devices", run_settle},
	{"statedb", "[TABLE]", false, 0, 1u << OUTPUT_JSON,
		"the tables as JSON, as 'cilium-dbg statedb' has them", run_statedb},
	{"multus", "[POD]", false, OPTION_MULTUS, TABLES | TREES,
		"which network of a pod gets which device from Multus, and what goes wrong", run_multus},
	{"check", "[FILE]...", true, OPTION_DRIVER | OPTION_CHECK, 1u << OUTPUT_TABLE | TREES,
		"whether claims and configurations are accepted, and what they do; offline", run_check},
	{"plan", "FILE", false, OPTION_PLAN | OPTION_CLUSTER, 1u << OUTPUT_TABLE | TREES,
		"what a configuration would do to networks and running pods; changes nothing", run_plan},
	{"test", "[NETWORK]...", true, OPTION_TEST | OPTION_CLUSTER, 1u << OUTPUT_TABLE | TREES,
		"whether networks carry packets, with short-lived pods or commands", run_test},
	{"summary", NULL, false, OPTION_DRIVER | OPTION_CLUSTER, 1u << OUTPUT_TABLE | TREES,
		"daemons, rollout, networks and pods of a cluster; only with kubectl netclaim", run_summary},
	{"report", NULL, false, OPTION_DRIVER | OPTION_CLUSTER, 1u << OUTPUT_TABLE,
		"a tar archive for a bug report, without secrets", run_report},
	{"agent", NULL, false, OPTION_WAIT | OPTION_PLAN, 1u << OUTPUT_JSON,
		"the part of plan and test that runs in their pods", run_agent},
	{"convert", "[FILE]...", true, OPTION_CONVERT, TREES,
		"NetworkAttachmentDefinitions, SR-IOV and policies as networks; offline", run_convert},
	{"schema", "[config]", false, OPTION_DRIVER, 1u << OUTPUT_JSON,
		"a claim's parameters, or a configuration, as JSON Schema for editors", run_schema},
	{"version", NULL, false, 0, 1u << OUTPUT_TABLE, "the versions of statctl and statd", run_version},
	{"help", NULL, false, 0, 1u << OUTPUT_TABLE, "the options and commands", NULL},
};

/* The command with the most similar name, or NULL. */
static const struct command *nearest(const char *typed)
{
	const struct command *best = NULL;
	size_t best_distance = SIZE_MAX, d;

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (cli_is_near(typed, strlen(typed), commands[i].name, &d) && d < best_distance) {
			best = &commands[i];
			best_distance = d;
		}
	return best;
}

const struct command *command_find(const char *name, struct err *err)
{
	const struct command *near;

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	near = nearest(name);
	if (near)
		(void)err_set(err, ERR_INVALID, "unknown command \"%.64s\"; did you mean %s?",
			name, near->name);
	else
		(void)err_set(err, ERR_INVALID, "unknown command \"%.64s\"", name);
	return NULL;
}

/* Appends the text at HELP_INDENT, in lines of at most HELP_WIDTH. */
static void put_help(const char *text, struct buf *out)
{
	while (strlen(text) > HELP_WIDTH - HELP_INDENT) {
		const char *space = memrchr(text, ' ', HELP_WIDTH - HELP_INDENT + 1);

		if (!space)
			break;
		buf_printf(out, "%.*s\n%*s", (int)(space - text), text, HELP_INDENT, "");
		text = space + 1;
	}
	buf_puts(out, text);
}

void commands_help(struct buf *out)
{
	buf_puts(out, "Commands:");
	ARRAY_FOR_EACH (const struct command, c, commands, ARRAY_SIZE(commands)) {
		cleanup_free char *usage = xasprintf(
			"%s%s%s", c->name, c->operands ? " " : "", c->operands ? c->operands : "");

		buf_printf(out, "\n  %-*s  ", HELP_INDENT - 4, usage);
		put_help(c->help, out);
	}
}

void commands_with(unsigned options, struct buf *out)
{
	const char *last = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		if (!(commands[i].options & options))
			continue;
		if (last)
			buf_printf(out, "%s%s", out->len ? ", " : "", last);
		last = commands[i].name;
	}
	buf_printf(out, "%s%s", out->len ? " and " : "", last);
}

/* A statd that cannot be reached is no failure: an administrator compares versions when something does
 * not work. */
int run_version(struct statctl *s, const struct request *request UNUSED, struct err *err)
{
	const struct rec_desc *desc = api_method_info(API_STATUS)->result;
	struct status_result status = {};

	output_line(TINT_NONE, "statctl %s", NETCLAIM_VERSION);
	if (statctl_call(s, API_STATUS, NULL, &status, err) < 0)
		output_line(TINT_NONE, "statd   unknown: %s", err->message);
	else
		output_line(TINT_NONE, "statd   %s", status.version);
	rec_fini(desc, &status);
	return EXIT_SUCCESS;
}
