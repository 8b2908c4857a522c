/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The commands: one table for dispatch, --help and suggestions, and one function per command.
 */

#include "common/base/err.h"
#include "common/base/util.h"
#include "statctl/connection/statctl.h"
#include "statctl/output/table.h"

#define EXIT_USAGE     2
#define EXIT_NOT_READY 3
#define EXIT_DEGRADED  4

/* Where `multus` finds its objects. */
struct multus_options {
	struct strlist definitions, claims, slices; /* files */
	const char *pod_resources, *checkpoint;     /* files of the kubelet; NULL: none */
	const char *kubeconfig, *namespace, *kubelet_dir;
	const char *release;
};

/* What the command line asks for. */
struct request {
	enum output_format format;
	char *const *operands; /* those after the command, and a NULL */
	int64_t wait_s;        /* 0: do not wait */
	bool or_unconfigured;  /* status also waits no longer for a node without a configuration */
	const char *sort;      /* heading of a column; NULL: by name */
	/* filters, patterns as in a shell; NULL: all */
	const char *pod, *claim, *pool, *manager;
	const char *driver; /* whose parameters are meant */
	bool is_driver_given; /* by --driver; otherwise driver is the default */
	bool watch, reconnect;
	bool policy; /* check prints the limits as a policy */
	bool expand; /* check prints configurations without their shorthand */
	bool from_stdin; /* the operands only name the files that standard input has */
	bool strict; /* check fails for a warning, too */
	bool cluster; /* `kubectl netclaim` runs statctl, and serves its requests: relay.h */
	const char *node, *sysfs_root; /* NULL: not specified */
	int64_t sample;                /* nodes on which a network is tested */
	bool takes_last_device;        /* test may take a node's last free device */
	const struct multus_options *multus;
	bool prints_network_objects; /* convert */
	bool isolates_namespaces; /* convert limits a network to the namespaces of its definitions */
};

/* Queries statd and prints the answer. Returns an exit status, or -1 with err; RUN_USAGE with err if
 * the command line is wrong. */
#define RUN_USAGE (-2)
typedef int command_run(struct statctl *s, const struct request *request, struct err *err);
/* Fills err, and returns RUN_USAGE. */
static inline int wrong_usage(struct err *err, const char *text)
{
	(void)err_set(err, ERR_INVALID, "%s", text);
	return RUN_USAGE;
}

/* Options that only some commands have. */
enum command_option {
	OPTION_WAIT = 1 << 0,
	OPTION_SORT = 1 << 1,
	OPTION_FILTER = 1 << 2,
	OPTION_WATCH = 1 << 3,
	OPTION_RECONNECT = 1 << 4,
	OPTION_DRIVER = 1 << 5,
	OPTION_MULTUS = 1 << 6,
	OPTION_CHECK = 1 << 7,
	OPTION_STATUS = 1 << 8,
	OPTION_CONVERT = 1 << 9,
	OPTION_CLUSTER = 1 << 10,
	OPTION_PLAN = 1 << 11,
	OPTION_TEST = 1 << 12,
};

/* Bits of enum output_format for what prints a line for each change. */
#define WATCH_FORMATS (1u << OUTPUT_TABLE | 1u << OUTPUT_JSON)

struct command {
	const char *name;
	const char *operands; /* for --help; NULL: takes none */
	bool takes_many;      /* else one at most */
	unsigned options;     /* of enum command_option */
	unsigned formats;     /* bits of enum output_format */
	const char *help;
	command_run *run; /* NULL: main() runs it */
};

/* Returns NULL and err, with the most similar name, if the command does not exist. */
const struct command *command_find(const char *name, struct err *err);
/* The names of the commands that have one of these options, such as "devices and allocations". */
void commands_with(unsigned options, struct buf *out);
/* Appends the part of --help that lists the commands. */
void commands_help(struct buf *out);

command_run run_traffic, run_convert, run_diagnose;
command_run run_plan, run_test, run_summary, run_report, run_agent;
command_run run_status, run_devices, run_allocations, run_monitors, run_pools, run_watch, run_statedb,
	run_settle, run_explain, run_topology, run_multus, run_check, run_schema, run_version;

/* Checks the file of the request as `check` does, and prints only its mistakes and warnings. Returns an exit status. After
 * EXIT_SUCCESS *ret has the file's one configuration. The caller releases its members in any case. */
struct planned_config;
int check_planned_config(const struct request *request, struct planned_config *ret);

/* Prints the rows of a table that the request names, and then their changes; NULL: of both tables. */
[[nodiscard]] int watch_table(
	struct statctl *s, const struct request *request, const char *table, struct err *err);

/* The full name of a table, from a short or full one; NULL for NULL. RUN_USAGE with err if there is no
 * such table. */
[[nodiscard]] int table_name_of(const char *operand, const char **ret, struct err *err);

/* --- filters ---------------------------------------------------------------------------------- */

/* Whether an operand names it, or there is none. */
bool filter_name(const struct request *request, const char *name);
/* Whether pattern is the name, namespace/name, UID or beginning of the UID of this claim or pod. */
bool filter_object(
	const char *pattern, const char *namespace, const char *name, const char *uid);
/* Whether the row is of a device that the operands and options name. A device's row says nothing of
 * claims and pods: rows has the allocations. */
bool filter_device(const struct request *request, const struct device_row *device,
	const struct table_list_result *rows);
bool filter_allocation(const struct request *request, const struct alloc_row *allocation);
bool filter_is_set(const struct request *request);
/* Removes the rows that the request does not name. */
void filter_rows(const struct request *request, struct table_list_result *rows);
/* ERR_NOT_FOUND if an operand matches the name of no row. what: "device", for the message. */
[[nodiscard]] int filter_check(const struct request *request, const char *what, const struct output_table *table,
	const void *rows, size_t n, struct err *err);

/* --- presentation of rows, in the table and for watchers -------------------------------------- */

/* The stored states, and two kinds of STATE_PREPARED. */
enum alloc_state {
	ALLOC_HELD,
	ALLOC_PREPARING,
	ALLOC_RELEASING,
	ALLOC_PREPARED,
	ALLOC_DETACHED, /* still prepared, but its sandbox has ended */
	ALLOC_MULTUS, /* prepared; a CNI plugin moves its link, and statd does not know when */
	ALLOC_DETACHING,
	ALLOC_ATTACHING,
	ALLOC_ATTACHED,
	ALLOC_STATE_MAX
};
enum alloc_state alloc_state(const struct alloc_row *a);
const char *alloc_state_name(enum alloc_state state);
/* What is wrong with it, which the caller frees; NULL: nothing. */
char *alloc_problems(const struct alloc_row *a);
enum tint alloc_tint(const struct alloc_row *a);
/* Append "device", or "device/share" as in the row's key; "namespace/name" of claim and pod, or the UID
 * if the name is unknown. */
void alloc_device(const struct alloc_row *a, struct buf *out);
void alloc_claim(const struct alloc_row *a, struct buf *out);
void alloc_pod(const struct alloc_row *a, struct buf *out);
/* Adds the addresses of its interface in the pod, or before the attach those that it will get. */
void alloc_addresses(const struct alloc_row *a, struct strlist *ret);
/* Appends the value of an attribute that is a text or number, if the device has it. */
void device_attribute(const struct device_row *d, const char *name, struct buf *out);
