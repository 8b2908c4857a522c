/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each check changes the adapter with the manager's own functions, reads the change back and undoes it. The rules are for
 * addresses of the blocks for documentation (RFC 5737, RFC 3849), so they take no traffic from the node.
 *
 * What is to be restored is only in memory, so signals are blocked during a check.
 */
#include "dmgr-rxqueue/selftest.h"

#include <errno.h>
#include <linux/ethtool_netlink.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/cli.h"
#include "common/base/log.h"
#include "common/manager/selftest_report.h"
#include "common/netdev/ethtool/ethtool.h"
#include "common/netdev/ethtool/ethtool_driver.h"
#include "dmgr-rxqueue/rss.h"
#include "dmgr-rxqueue/rules.h"
#include "dmgr-rxqueue/split.h"

#define IPV4      "192.0.2.42"
#define IPV6      "2001:db8::42"
#define PORT      9 /* discard */
#define RSS_STEPS 2 /* of rss_converge(): it records, then writes */

struct selftest {
	struct nl nl;
	struct queues queues;
	struct ethtool_link ethtool;
	struct link_info link;
	unsigned n_queues; /* the last one is tested */
	bool has_table;    /* the driver shows its RSS table */
	bool is_reserved;  /* the RSS table does not name it */
};

struct check {
	const char *name;
	/* Unless it is VERDICT_OK, err has the reason. */
	enum verdict (*run)(struct selftest *t, const struct check *check, struct err *err);
	const char *address;
	uint8_t protocol;
};

static enum verdict verdict_of(enum verdict verdict, const char *reason, struct err *err)
{
	(void)err_set(err, ERR_INVALID, "%s", reason);
	return verdict;
}

static enum verdict refused_or_failed(const struct err *err)
{
	return err->sys == EOPNOTSUPP || err->sys == EINVAL ? VERDICT_REFUSED : VERDICT_FAILED;
}

/* A running manager would record the test's settings as the administrator's. */
static enum verdict leave_to_manager(struct err *err)
{
	return verdict_of(VERDICT_SKIPPED,
		"the RSS table leaves the last queue out, so queues may be offered", err);
}

/* --- RSS ---------------------------------------------------------------------------------- */

static void rss_record_free(struct rss_record *record)
{
	if (record)
		free(record->table);
	free(record);
}

[[nodiscard]] static int converge(struct selftest *t, const struct queue_set *apart,
	struct rss_record **record, struct err *err)
{
	int rc = 0;

	for (int i = 0; i < RSS_STEPS && rc == 0; i++) {
		const struct rss_task task = {
			&t->nl, t->link.name, t->n_queues, apart, *record};
		struct rss_record *next;

		rc = rss_converge(&task, &next, err);
		rss_record_free(*record);
		*record = next;
	}
	return rc;
}

static enum verdict take_queue_out(
	struct selftest *t, struct rss_record **record, struct err *err)
{
	struct queue_set apart = {}, named = {};

	queue_set_add(&apart, t->n_queues - 1);
	if (converge(t, &apart, record, err) < 0)
		return refused_or_failed(err);
	if (rss_named(&t->nl, t->link.name, 0, &named, err) < 0)
		return VERDICT_FAILED;
	if (queue_set_has(&named, t->n_queues - 1))
		return verdict_of(VERDICT_FAILED, "the RSS table still names the queue", err);
	return VERDICT_OK;
}

static enum verdict check_rss(
	struct selftest *t, const struct check *check UNUSED, struct err *err)
{
	static const struct queue_set none;
	cleanup_free uint32_t *before = NULL, *after = NULL;
	const int size = ethtool_rss_read_table(&t->nl, t->link.name, 0, &before, err);
	struct rss_record *record = NULL;
	enum verdict verdict;
	struct err of_undo;
	int rc;

	if (size < 0)
		return VERDICT_FAILED;
	if (size == 0)
		return verdict_of(VERDICT_REFUSED, "its driver shows no RSS table", err);
	if (t->is_reserved)
		return leave_to_manager(err);
	verdict = take_queue_out(t, &record, err);
	(void)converge(t, &none, &record, &of_undo); /* the table shows whether it has worked */
	rss_record_free(record);
	rc = ethtool_rss_read_table(&t->nl, t->link.name, 0, &after, &of_undo);
	if (rc < 0)
		return verdict_of(VERDICT_FAILED, of_undo.message, err);
	if (rc != size || memcmp(before, after, (size_t)size * sizeof(*before)) != 0)
		return verdict_of(VERDICT_FAILED, "afterwards it has another RSS table", err);
	return verdict;
}

/* --- rules -------------------------------------------------------------------------------- */

/* Whether the adapter lists the rule in this location. */
[[nodiscard]] static int is_listed(
	struct selftest *t, const struct flow *flow, uint32_t location, struct err *err)
{
	cleanup_rules struct rules rules = {};

	if (rules_read(&t->nl, t->link.name, &rules, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct rule, rule, &rules)
		if (rule->location == location && rule_matches(rule, flow))
			return 1;
	return 0;
}

static enum verdict check_rule(struct selftest *t, const struct check *check, struct err *err)
{
	struct flow flow = {.protocol = check->protocol, .port = check->protocol ? PORT : 0};
	cleanup_rules struct rules rules = {};
	int rc = rules_are_on(&t->nl, t->link.name, err);
	const struct rule *added;

	if (rc <= 0)
		return rc < 0 ? VERDICT_FAILED : VERDICT_REFUSED;
	(void)ip_prefix_parse(check->address, &flow.address);
	if (rules_read(&t->nl, t->link.name, &rules, err) < 0)
		return VERDICT_FAILED;
	if (rules_add(&rules, &flow, t->n_queues - 1, err) < 0)
		return refused_or_failed(err);
	added = &rules.v[rules.n - 1];
	rc = is_listed(t, &flow, added->location, err);
	if (rules_delete(&rules, added, err) < 0 || rc < 0)
		return VERDICT_FAILED;
	if (rc == 0)
		return verdict_of(VERDICT_FAILED, "the driver does not list the new rule", err);
	rc = is_listed(t, &flow, added->location, err);
	if (rc > 0)
		return verdict_of(VERDICT_FAILED, "the driver lists the deleted rule", err);
	return rc < 0 ? VERDICT_FAILED : VERDICT_OK;
}

/* --- header split ------------------------------------------------------------------------- */

static enum verdict turn_split_on(struct selftest *t, struct split_record *was, struct err *err)
{
	struct split_record now;
	int rc = split_turn_on(&t->ethtool, was, 0, err);

	if (rc > 0)
		rc = split_turn_on(&t->ethtool, was, 0, err);
	if (rc < 0)
		return refused_or_failed(err);
	if (split_read(&t->ethtool, &now, err) < 0)
		return VERDICT_FAILED;
	if (now.state.v != ETHTOOL_TCP_DATA_SPLIT_ENABLED)
		return verdict_of(
			VERDICT_FAILED, "the driver accepts it, and does not split", err);
	return VERDICT_OK;
}

static enum verdict check_split(
	struct selftest *t, const struct check *check UNUSED, struct err *err)
{
	const int rc = split_is_supported(&t->ethtool, err);
	struct split_record was, now;
	enum verdict verdict;
	struct err of_undo;

	if (rc == 0)
		return verdict_of(VERDICT_REFUSED,
			"its driver does not have the setting tcp-data-split", err);
	if (t->is_reserved)
		return leave_to_manager(err);
	if (rc > 0 && !t->has_table)
		return verdict_of(VERDICT_SKIPPED,
			"without an RSS table the test cannot tell whether pods use its queues",
			err);
	if (rc < 0 || split_read(&t->ethtool, &was, err) < 0)
		return VERDICT_FAILED;
	verdict = turn_split_on(t, &was, err);
	if (split_restore(&t->ethtool, &was, &of_undo) < 0 ||
		split_read(&t->ethtool, &now, &of_undo) < 0)
		return verdict_of(VERDICT_FAILED, of_undo.message, err);
	if (now.state.v != was.state.v || now.threshold.v != was.threshold.v)
		return verdict_of(
			VERDICT_FAILED, "afterwards it splits otherwise than before", err);
	return verdict;
}

/* --- the command -------------------------------------------------------------------------- */

static const struct check checks[] = {
	{"rxQueue RSS", check_rss, NULL, 0},
	{"rxQueue TCP, IPv4", check_rule, IPV4, IPPROTO_TCP},
	{"rxQueue UDP, IPv4", check_rule, IPV4, IPPROTO_UDP},
	{"rxQueue all of IPv4", check_rule, IPV4, 0},
	{"rxQueue TCP, IPv6", check_rule, IPV6, IPPROTO_TCP},
	{"rxQueue UDP, IPv6", check_rule, IPV6, IPPROTO_UDP},
	{"rxQueue all of IPv6", check_rule, IPV6, 0},
	{"rxQueue headerSplit", check_split, NULL, 0},
};

static enum verdict find_queue(struct selftest *t, struct err *err)
{
	cleanup_queue_list struct queue_list queues = {};
	struct queue_set named = {};

	if (queues_list(&t->queues, t->link.ifindex, &queues, err) < 0)
		return t->queues.family ? VERDICT_FAILED : VERDICT_SKIPPED;
	t->n_queues = queues.n;
	if (queues.n < 2)
		return verdict_of(
			VERDICT_SKIPPED, "it has fewer than two active receive queues", err);
	t->has_table = rss_named(&t->nl, t->link.name, 0, &named, err) > 0;
	t->is_reserved = t->has_table && !queue_set_has(&named, queues.n - 1);
	return VERDICT_OK;
}

static void run_check(
	struct selftest *t, const struct check *check, struct selftest_report *report)
{
	const uint64_t began_ms = now_ms();
	cleanup_free char *time = NULL;
	struct err err = ERR_INIT;
	enum verdict verdict;
	sigset_t all, before;

	(void)sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, &before);
	verdict = check->run(t, check, &err);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	time = xasprintf("%llu ms", (unsigned long long)(now_ms() - began_ms));
	selftest_report_add(
		report, verdict, check->name, verdict == VERDICT_OK ? time : err.message);
}

static int run_checks(struct selftest *t)
{
	struct selftest_report report = {};
	struct ethtool_driver driver;
	struct err err = ERR_INIT;
	const enum verdict verdict = find_queue(t, &err);

	ethtool_driver_read(&t->nl, t->link.name, &driver);
	selftest_report_head(&report,
		"interface %s, driver %s, firmware %s, %u receive queue%s", t->link.name,
		*driver.name ? driver.name : "unknown",
		*driver.firmware ? driver.firmware : "unknown", t->n_queues,
		plural(t->n_queues));
	if (verdict != VERDICT_OK)
		selftest_report_add(&report, verdict, "rxQueue", err.message);
	for (size_t i = 0; verdict == VERDICT_OK && i < ARRAY_SIZE(checks); i++)
		run_check(t, &checks[i], &report);
	return selftest_report_end(&report);
}

[[nodiscard]] static int selftest_open(struct selftest *t, const char *if_name, struct err *err)
{
	if (geteuid() != 0)
		return err_set(err, ERR_INVALID, "it changes the adapter, which needs root");
	if (strlen(if_name) >= LINK_ALTNAME_SIZE)
		return err_set(err, ERR_INVALID, "no interface has so long a name");
	if (nl_init(&t->nl, -1, err) < 0 || queues_open(&t->queues, err) < 0 ||
		nl_link_get(&t->nl, if_name, &t->link, err) < 0)
		return -1;
	if (!t->link.up)
		return err_set(err, ERR_UNAVAILABLE,
			"interface %s is down; bring it up first: ip link set %s up", if_name,
			t->link.name);
	return ethtool_open(&t->queues.nl, t->link.name, &t->ethtool, err);
}

static const struct cli cli = {
	.program = "dmgr-rxqueue selftest",
	.summary =
		"Check whether an adapter can reserve a receive queue, steer traffic to it and split headers, and print a report.",
	.operands = "INTERFACE",
};

int selftest_main(int argc, char **argv)
{
	struct selftest t = {};
	struct err err = ERR_INIT;
	int first, status = EXIT_FAILURE;

	log_init("dmgr-rxqueue", LOG_WARN);
	cli_parse(&cli, argc, argv, &t, &first);
	if (first != argc - 1) {
		fputs("dmgr-rxqueue selftest: name one interface\nTry 'dmgr-rxqueue selftest --help'.\n",
			stderr);
		return 2;
	}
	if (selftest_open(&t, argv[first], &err) < 0)
		fprintf(stderr, "dmgr-rxqueue selftest: %s\n", err.message);
	else
		status = run_checks(&t);
	link_info_fini(&t.link);
	nl_fini(&t.queues.nl);
	nl_fini(&t.nl);
	return status;
}
