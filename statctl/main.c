/* SPDX-License-Identifier: Apache-2.0 */
/* statctl: queries statd and prints the answer. Read only. */
#include <string.h>
#include <sys/prctl.h>

#include "common/base/cli.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "statctl/commands/commands.h"
#include "statctl/commands/methods.h"
#include "statctl/relay/own_limits.h"
#include "statctl/relay/own_pods.h"
#include "statd/config/config.h"

#define DEFAULT_SAMPLE 4

struct statctl_options {
	const char *runtime_dir;
	const char *output; /* NULL: not specified */
	bool methods;
	struct request request;       /* run() completes it; here driver is NULL if not specified */
	struct multus_options multus; /* its claims are those of --claim */
	struct output_settings settings;
};

#define DEFAULTS                                                                               \
	{                                                                                      \
		.runtime_dir = "/run/netclaim", .request.sample = DEFAULT_SAMPLE,              \
		.settings = {.color = "auto"},                                                 \
		.multus = {.kubelet_dir = "/var/lib/kubelet"}                                  \
	}

#define OPTION(letter_, name_, member_, type_, arg_, doc_)                                     \
	.name = name_, .letter = letter_, .type = type_,                                       \
	.offset = offsetof(struct statctl_options, member_), .arg = arg_, .doc = doc_

static const struct cli_option options_table[] = {
	{OPTION('o', "output", output, CLI_TEXT, "FORMAT", "the output format, by default a table"),
		.choices = "table|wide|json|yaml|name|svg"},
	{OPTION(0, "sort", request.sort, CLI_TEXT, "COLUMN", "sort the rows by this column")},
	{OPTION(0, "pod", request.pod, CLI_TEXT, "POD", "show only the rows of this pod; for multus, the file with the pod")},
	{OPTION(0, "claim", multus.claims, CLI_PATHS, "CLAIM",
		"show only the rows of this claim; for multus, a file with claims")},
	{OPTION(0, "pool", request.pool, CLI_TEXT, "POOL", "show only the rows of this pool")},
	{OPTION(0, "manager", request.manager, CLI_TEXT, "TYPE", "show only the rows of this type of device manager")},
	{OPTION(0, "driver", request.driver, CLI_TEXT, "NAME",
		"the driver whose parameters are meant, by default " CONFIG_DEFAULT_DRIVER)},
	{OPTION(0, "policy", request.policy, CLI_FLAG, NULL, "print the limits of the pools as a ValidatingAdmissionPolicy")},
	{OPTION(0, "expand", request.expand, CLI_FLAG, NULL, "print the long form of networks, and their classes")},
	{OPTION(0, "strict", request.strict, CLI_FLAG, NULL, "make check fail for a warning, too")},
	{OPTION(0, "from-stdin", request.from_stdin, CLI_FLAG, NULL, "read each FILE from standard input, after a line with its size")},
	{OPTION('w', "watch", request.watch, CLI_FLAG, NULL, "show the rows and then each change; for traffic, show rates")},
	{OPTION(0, "reconnect", request.reconnect, CLI_FLAG, NULL,
		"keep watching when statd restarts, and show the rows again")},
	{OPTION(0, "wait", request.wait_s, CLI_UINT, "SECONDS",
		 "wait at most this long until the node is serving, or has settled"),
		.max = 86400},
	{OPTION(0, "or-unconfigured", request.or_unconfigured, CLI_FLAG, NULL,
		"a node without a configuration ends the wait, too")},
	{OPTION(0, "cluster", request.cluster, CLI_FLAG, NULL, "work on a cluster, through the kubectl plugin that has started statctl")},
	{OPTION(0, "node", request.node, CLI_TEXT, "NODE", "with --cluster: the node to plan for, to test on, or to report on")},
	{OPTION(0, "sample", request.sample, CLI_UINT, "NODES", "on how many nodes test tries each network"), .min = 1, .max = MAX_OWN_PODS},
	{OPTION(0, "last-device", request.takes_last_device, CLI_FLAG, NULL, "let test take a node's last free device of a network")},
	{OPTION(0, "sysfs-root", request.sysfs_root, CLI_PATH, "DIR", "where plan finds the host's sysfs")},
	{OPTION(0, "nad", multus.definitions, CLI_PATHS, "FILE", "a file with NetworkAttachmentDefinitions")},
	{OPTION(0, "slice", multus.slices, CLI_PATHS, "FILE", "a file with ResourceSlices")},
	{OPTION(0, "pod-resources", multus.pod_resources, CLI_PATH, "FILE",
		"the answer of the kubelet's pod-resources API, or its socket")},
	{OPTION(0, "checkpoint", multus.checkpoint, CLI_PATH, "FILE", "the checkpoint of the kubelet's device manager")},
	{OPTION('n', "namespace", multus.namespace, CLI_TEXT, "NAME", "the namespace of the pod, or of objects that name none; without the option it is default")},
	{OPTION(0, "namespace-isolation", request.isolates_namespaces, CLI_FLAG, NULL,
		"make convert limit each network to its definition's namespace")},
	{OPTION(0, "network-objects", request.prints_network_objects, CLI_FLAG, NULL,
		"make convert print Network objects instead of the chart's values")},
	{OPTION(0, "kubeconfig", multus.kubeconfig, CLI_PATH, "FILE", "how to reach the API server, by default as kubectl")},
	{OPTION(0, "kubelet-dir", multus.kubelet_dir, CLI_PATH, "DIR", "the kubelet's directory")},
	{OPTION(0, "generation", multus.release, CLI_TEXT, "VERSION", "which releases of Multus are meant, by default now"),
		.choices = "4.1|4.2|4.3|now"},
	{OPTION(0, "no-headers", settings.no_headers, CLI_FLAG, NULL, "print tables without headings")},
	{OPTION(0, "no-trunc", settings.no_trunc, CLI_FLAG, NULL,
		"do not shorten names for a narrow terminal")},
	{OPTION(0, "color", settings.color, CLI_TEXT, "WHEN", "when to use colours"),
		.choices = "auto|always|never"},
	{OPTION(0, "runtime-dir", runtime_dir, CLI_PATH, "DIR", "the directory of statd's sockets")},
	{OPTION(0, "methods", methods, CLI_FLAG, NULL,
		"show the methods by which the daemons call each other and exit")},
};

__attribute__((format(printf, 1, 2))) static int usage_error(const char *fmt, ...)
{
	va_list ap;

	fputs("statctl: ", stderr);
	va_start(ap, fmt);
	(void)vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputs("\nTry 'statctl --help'.\n", stderr);
	return EXIT_USAGE;
}

static int failure(const struct err *err)
{
	cli_print_error("statctl: %s", err->message);
	return EXIT_FAILURE;
}

static enum output_format format_of(const struct statctl_options *o, const struct command *command)
{
	static const char *const names[] = {
		[OUTPUT_TABLE] = "table",
		[OUTPUT_WIDE] = "wide",
		[OUTPUT_JSON] = "json",
		[OUTPUT_YAML] = "yaml",
		[OUTPUT_NAME] = "name",
		[OUTPUT_SVG] = "svg",
	};

	for (size_t i = 0; o->output && i < ARRAY_SIZE(names); i++)
		if (strcmp(names[i], o->output) == 0)
			return (enum output_format)i;
	if (command && command->formats == (1u << OUTPUT_JSON | 1u << OUTPUT_YAML))
		return OUTPUT_YAML;
	return command && command->formats == 1u << OUTPUT_JSON ? OUTPUT_JSON : OUTPUT_TABLE;
}

static int run(const struct command *command, const struct statctl_options *o, char *const *operands)
{
	const struct strlist *claims = &o->multus.claims;
	struct request request = o->request;
	struct err err = ERR_INIT;
	struct statctl s;
	int status;

	request.format = format_of(o, command);
	request.operands = operands;
	request.claim = claims->n ? claims->v[claims->n - 1] : NULL;
	request.is_driver_given = request.driver != NULL;
	if (!request.driver)
		request.driver = CONFIG_DEFAULT_DRIVER;
	request.multus = &o->multus;

	if (request.cluster || request.from_stdin)
		own_limits_set();
	statctl_init(&s, o->runtime_dir);
	status = command->run(&s, &request, &err);
	statctl_fini(&s);
	if (status == RUN_USAGE)
		return usage_error("%s", err.message);
	return status < 0 ? failure(&err) : status;
}

/* Returns EXIT_USAGE if the command does not have an option that was given. */
static int check_options(const struct command *command, const struct statctl_options *o)
{
	const struct request *r = &o->request;
	const struct {
		const char *name;
		bool is_given;
		unsigned options; /* the command must have one of them */
	} given[] = {
		{"wait", r->wait_s > 0, OPTION_WAIT},
		{"or-unconfigured", r->or_unconfigured, OPTION_STATUS},
		{"sort", r->sort != NULL, OPTION_SORT},
		{"pod", r->pod != NULL, OPTION_FILTER | OPTION_MULTUS},
		{"claim", o->multus.claims.n > 0, OPTION_FILTER | OPTION_MULTUS},
		{"pool", r->pool != NULL, OPTION_FILTER},
		{"manager", r->manager != NULL, OPTION_FILTER},
		{"driver", r->driver != NULL, OPTION_DRIVER},
		{"policy", r->policy, OPTION_CHECK},
		{"expand", r->expand, OPTION_CHECK},
		{"strict", r->strict, OPTION_CHECK},
		{"from-stdin", r->from_stdin, OPTION_CHECK | OPTION_CONVERT | OPTION_PLAN},
		{"cluster", r->cluster, OPTION_CLUSTER},
		{"node", r->node != NULL, OPTION_CLUSTER},
		{"sample", r->sample != DEFAULT_SAMPLE, OPTION_TEST},
		{"last-device", r->takes_last_device, OPTION_TEST},
		{"sysfs-root", r->sysfs_root != NULL, OPTION_PLAN},
		{"watch", r->watch, OPTION_WATCH},
		{"reconnect", r->reconnect, OPTION_RECONNECT},
		{"nad", o->multus.definitions.n > 0, OPTION_MULTUS},
		{"slice", o->multus.slices.n > 0, OPTION_MULTUS},
		{"pod-resources", o->multus.pod_resources != NULL, OPTION_MULTUS},
		{"checkpoint", o->multus.checkpoint != NULL, OPTION_MULTUS},
		{"namespace", o->multus.namespace != NULL, OPTION_MULTUS | OPTION_CHECK | OPTION_CONVERT | OPTION_TEST},
		{"namespace-isolation", r->isolates_namespaces, OPTION_CONVERT},
		{"network-objects", r->prints_network_objects, OPTION_CONVERT},
		{"kubeconfig", o->multus.kubeconfig != NULL, OPTION_MULTUS},
		{"generation", o->multus.release != NULL, OPTION_MULTUS},
	};

	for (size_t i = 0; i < ARRAY_SIZE(given); i++) {
		cleanup_buf struct buf others = BUF_INIT;

		if (!given[i].is_given || command->options & given[i].options)
			continue;
		commands_with(given[i].options, &others);
		return usage_error("%s has no option --%s; it is for %s", command->name,
			given[i].name, others.data);
	}
	return 0;
}

static int check_command(
	const struct command *command, const struct statctl_options *o, char *const *operands)
{
	const enum output_format format = format_of(o, command);

	if (operands[0] && !command->operands)
		return usage_error("%s takes no operand", command->name);
	if (operands[0] && operands[1] && !command->takes_many)
		return usage_error("%s takes one operand only", command->name);
	if (command->formats == 1u << OUTPUT_JSON && format != OUTPUT_JSON)
		return usage_error("%s prints JSON only", command->name);
	if (!((o->request.watch ? WATCH_FORMATS : command->formats) & 1u << format))
		return usage_error("%s%s cannot print the format %s", command->name,
			o->request.watch ? " --watch" : "", o->output);
	return check_options(command, o);
}

static int find_and_run(
	const struct cli *cli, const struct statctl_options *o, char *const *operands)
{
	const struct statctl_options defaults = DEFAULTS;
	const struct command *command;
	struct err err;
	int status;

	if (!operands[0])
		return usage_error("no command");
	command = command_find(operands[0], &err);
	if (!command)
		return usage_error("%s", err.message);
	status = check_command(command, o, operands + 1);
	if (status)
		return status;
	if (command->run)
		return run(command, o, operands + 1);
	cli_help(cli, &defaults, stdout);
	return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	struct statctl_options options = DEFAULTS;
	cleanup_buf struct buf help = BUF_INIT;
	struct cli cli = {
		.program = "statctl",
		.summary = "Show the devices, allocations and state of a netclaim node.",
		.operands = "COMMAND [NAME]...",
		.options = options_table,
		.n_options = ARRAY_SIZE(options_table),
	};
	int first, status;

	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	log_init("statctl", LOG_ERROR);
	commands_help(&help);
	cli.help_tail = help.data;
	cli_parse(&cli, argc, argv, &options, &first);
	output_init(&options.settings);
	if (options.methods && first < argc)
		status = usage_error("--methods takes no command");
	else if (options.methods)
		status = methods_show(format_of(&options, NULL));
	else
		status = find_and_run(&cli, &options, argv + first);
	output_flush();
	cli_free(&cli, &options);
	return status;
}
