/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each check is one claim: observe and setup, attach to a network namespace of this process, detach, free. It passes if the
 * link is up in that namespace, and port and link are as before afterwards. A parameter that the adapter does not have must be
 * refused by the setup, and change nothing.
 *
 * With rdma, the pod must also see the function's RDMA device, with a GUID, and a GID for its address. Each check has a
 * namespace of its own, because in the kernel's exclusive mode that device returns only when the namespace ends.
 *
 * Signals are blocked during a check. After SIGKILL the link has the mark of an unknown claim, and a dmgr-sriov frees it at its
 * next start.
 */
#include "dmgr-sriov/selftest.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/cli.h"
#include "common/manager/node/node_use.h"
#include "common/netdev/adapter/rdma.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/netdev/sysfs/vfio.h"
#include "common/wire/api.h"
#include "dmgr-sriov/handover/handover.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/vf_device.h"
#include "dmgr-sriov/pci/pci_pf.h"
#include "dmgr-sriov/port/port_access.h"
#include "dmgr-sriov/sandbox.h"
#include "dmgr-sriov/selftest_queues.h"
#include "dmgr-sriov/sriov.h"

#define POD_IF_NAME "net1"
#define POD_ADDRESS "192.0.2.42/32" /* for documentation (RFC 5737) */
#define STEP_MS     30000           /* for a step that waits for a driver */
#define PAUSE_MS    20
#define TEST_MAC                                                                               \
	"\"02:00:5e:00:53:42\"" /* of the block for documentation (RFC 7042), locally administered */

static const struct check {
	const char *name, *parameters;
} checks[] = {
	{"no parameters", "{}"},
	{"vlan", "{\"vlan\": 1001}"},
	{"vf.qos", "{\"vlan\": 1001, \"vf\": {\"qos\": 3}}"},
	{"vf.vlanProto 802.1ad", "{\"vlan\": 1001, \"vf\": {\"vlanProto\": \"802.1ad\"}}"},
	{"vf.mac", "{\"vf\": {\"mac\": " TEST_MAC "}}"},
	{"interface.hardwareAddr", "{\"interface\": {\"hardwareAddr\": " TEST_MAC "}}"},
	{"vf.spoofChk true", "{\"vf\": {\"spoofChk\": true}}"},
	{"vf.spoofChk false", "{\"vf\": {\"spoofChk\": false}}"},
	{"vf.trust", "{\"vf\": {\"trust\": true}}"},
	{"vf.linkState enable", "{\"vf\": {\"linkState\": \"enable\"}}"},
	{"vf.linkState disable", "{\"vf\": {\"linkState\": \"disable\"}}"},
	{"vf.minTxRate", "{\"vf\": {\"minTxRate\": 100}}"},
	{"vf.maxTxRate", "{\"vf\": {\"maxTxRate\": 500}}"},
	{"ethtool after vlan",
		"{\"vlan\": 1001, \"ethtool\": {\"features\": {\"tso\": false}}}"},
	{"several at once", "{\"vlan\": 1001, \"vf\": {\"mac\": " TEST_MAC
			    ", \"trust\": true, \"spoofChk\": true}}"},
	{"rdma", "{\"rdma\": true}"},
};

struct selftest {
	struct sriov s;
	struct pci_vf vf; /* the one that is tested */
	struct nl pod, pod_rdma;
	struct link_ends ends;
};

/* --- the function ------------------------------------------------------------------------- */

/* Chooses the last function that has a link and that the node does not use. */
[[nodiscard]] static int choose_function(
	struct selftest *t, const struct pci_pf *pf, struct err *err)
{
	cleanup_uppers struct uppers uppers = {};
	struct nl *host = &t->s.host.nl;
	struct err unfit;

	if (uppers_read(host, &uppers, err) < 0)
		return -1;
	ARRAY_FOR_EACH (const struct pci_vf, vf, t->s.scan.vfs, t->s.scan.n_vfs) {
		cleanup_link_info struct link_info link = {};

		if (vf->why || strcmp(vf->pf_addr, pf->addr) != 0 ||
			(pci_driver_has_no_link(vf->driver) &&
				!vfio_is_open(t->s.sys_fd, vf->addr)))
			continue;
		if (!*vf->if_name || nl_link_get(host, vf->if_name, &link, &unfit) < 0 ||
			link_is_marked(&link))
			return err_set(err, ERR_BUSY,
				"its virtual function %s is in use; the checks may reset the adapter, so drain the node first",
				vf->addr);
		if (node_use_check(host, &uppers, &link, "it", &unfit) == 0)
			t->vf = *vf;
	}
	if (*t->vf.addr)
		return 0;
	return err_set(err, ERR_NOT_FOUND,
		"it has no virtual function with a link that the node does without; if it has none, create one: echo 1 > /sys/bus/pci/devices/%s/sriov_numvfs",
		pf->addr);
}

[[nodiscard]] static int check_port_is_up(
	struct selftest *t, const char *if_name, struct pci_pf *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (strlen(if_name) >= LINK_ALTNAME_SIZE)
		return err_set(err, ERR_INVALID, "no interface has so long a name");
	if (nl_link_get(&t->s.host.nl, if_name, &link, err) < 0 ||
		pci_pf_by_name(t->s.sys_fd, link.name, ret, err) < 0)
		return -1;
	if (!link.up)
		return err_set(err, ERR_UNAVAILABLE,
			"it is down; bring it up first: ip link set %s up", link.name);
	return 0;
}

#define OWN_NAMESPACE "/proc/thread-self/ns/net"

static void close_pod(struct selftest *t)
{
	nl_fini(&t->pod);
	nl_fini(&t->pod_rdma);
	close_fd(&t->ends.pod_netns_fd);
}

/* Creates the namespace that stands for the pod's. It ends with close_pod(). */
[[nodiscard]] static int open_pod(struct selftest *t, bool has_rdma, struct err *err)
{
	int rc;

	if (unshare(CLONE_NEWNET) < 0)
		return err_errno(err, errno, "creating a network namespace, which needs root");
	t->ends.pod_netns_fd = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	rc = t->ends.pod_netns_fd < 0 ? err_errno(err, errno, OWN_NAMESPACE)
				      : nl_init(&t->pod, -1, err);
	if (rc == 0 && has_rdma)
		rc = nl_init_rdma(&t->pod_rdma, -1, err);
	if (setns(t->ends.host_netns_fd, CLONE_NEWNET) < 0)
		return err_errno(err, errno, "returning to the host's network namespace");
	return rc;
}

[[nodiscard]] static int open_host(struct selftest *t, struct err *err)
{
	struct manager_host *host = &t->s.host;

	host->prepared = prepared_new();
	host->netns_fd = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	if (host->netns_fd < 0)
		return err_errno(err, errno, OWN_NAMESPACE);
	t->ends = (struct link_ends){.host = &host->nl,
		.pod = &t->pod,
		.host_netns_fd = host->netns_fd,
		.pod_netns_fd = -1};
	if (open_pod(t, false, err) < 0) /* so that a lack of privileges is reported first */
		return -1;
	close_pod(t);
	t->s.provisioner = provisioner_start(t->s.sys_fd, &sriov_provision_privileges, err);
	if (!t->s.provisioner)
		return err_wrap(err, "starting the child that binds drivers");
	return nl_init(&host->nl, -1, err) < 0 ? -1 : nl_init_generic(&host->generic, -1, err);
}

[[nodiscard]] static int selftest_open(struct selftest *t, const char *if_name, struct err *err)
{
	struct pci_pf pf;
	int rc;

	t->s.sys_fd = pci_open(t->s.sysfs_root, err);
	if (t->s.sys_fd < 0 || open_host(t, err) < 0)
		return -1;
	if (check_port_is_up(t, if_name, &pf, err) < 0 || scan_begin(&t->s, err) < 0)
		return err_wrap(err, "interface %.128s", if_name);
	scan_save(&t->s);
	rc = choose_function(t, &pf, err);
	scan_complete(&t->s, NULL, &t->vf);
	scan_end(&t->s);
	return rc < 0 ? err_wrap(err, "interface %s", pf.name) : 0;
}

static void selftest_close(struct selftest *t)
{
	close_pod(t);
	nl_fini(&t->s.host.generic);
	nl_fini(&t->s.host.nl);
	close_fd(&t->s.host.netns_fd);
	prepared_free(t->s.host.prepared);
	sriov_close(&t->s);
}

/* --- before and after --------------------------------------------------------------------- */

/* Describes port and link, one setting a line. A port that shows no address may learn that of its link at any time. */
[[nodiscard]] static int describe(struct selftest *t, struct strlist *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct link_origin origin = {};
	struct nl *host = &t->s.host.nl;
	struct vf_port port = {};
	cleanup_buf struct buf text = BUF_INIT;
	char *saved;
	int rc;

	if (port_read(host, &t->vf, &port, err) < 0 && !port_is_not_shown(err))
		return -1;
	rc = nl_link_get(host, t->vf.if_name, &link, err) < 0
		     ? -1
		     : link_origin_of(host, &link, &origin, err);
	if (t->vf.is_infiniband) /* a new GUID, which stays, is a part of the link's address */
		*link.mac = *port.mac = '\0';
	buf_printf(&text, "port VLAN %u, priority %u\nport MAC address %s\n", port.vlan.id,
		port.vlan.qos, port.has_mac ? port.mac : link.mac);
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		buf_printf(&text, "%s %u\n", port_parameters[i], port.numbers[i]);
	buf_printf(&text,
		"link MAC address %s\nlink %s\nalias \"%s\"\nMTU %u\n%zu address%s\n%zu route%s\n",
		link.mac, link.up ? "up" : "down", link.alias, link.numbers[LINK_MTU],
		origin.addresses.n, origin.addresses.n == 1 ? "" : "es", origin.routes.n,
		plural(origin.routes.n));
	for (const char *line = strtok_r(text.data, "\n", &saved); line;
		line = strtok_r(NULL, "\n", &saved))
		strlist_add(ret, line);
	strlist_add_all(ret, &origin.ethtool);
	rec_fini(&rec_link_origin, &origin);
	return rc;
}

[[nodiscard]] static int check_as_before(
	struct selftest *t, const struct strlist *before, struct err *err)
{
	cleanup_strlist struct strlist after = {};
	int rc = describe(t, &after, err);

	for (size_t i = 0; rc == 0 && i < MAX(before->n, after.n); i++) {
		const char *was = i < before->n ? before->v[i] : "nothing",
			   *is = i < after.n ? after.v[i] : "nothing";

		if (strcmp(was, is) != 0)
			rc = err_set(
				err, ERR_INTERNAL, "afterwards it has %s, and had %s", is, was);
	}
	return rc;
}

/* --- one claim ---------------------------------------------------------------------------- */

enum step { STEP_PREPARE, STEP_ATTACH, STEP_RDMA, STEP_DETACH, STEP_UNPREPARE, STEP_MAX };
static const char *const step_names[STEP_MAX] = {
	"prepare", "attach", "RDMA device", "detach", "unprepare"};

/* Keeps the device that an operation has returned, as statd does. */
static void keep_device(struct device_alloc *a, struct device *next)
{
	if (!next->name)
		return;
	rec_fini(&rec_device, a->device);
	*a->device = *next;
}

[[nodiscard]] static int advance(
	struct selftest *t, struct device_alloc *a, manager_device_op *op, struct err *err)
{
	struct device next = {};
	const int rc = manager_device_run(&sriov_ops, &t->s, &t->s.host, a, op, &next, err);

	if (rc >= 0)
		keep_device(a, &next);
	return rc;
}

/* librdmacm uses no device whose GUID is 0. */
[[nodiscard]] static int check_guid(struct selftest *t, struct err *err)
{
	cleanup_free char *path = NULL;
	char guid[VF_GUID_SIZE];
	struct pci_vf now;

	if (pci_vf_read(t->s.sys_fd, t->vf.addr, &now, err) < 0)
		return -1;
	path = xasprintf(PCI_DEVICES "/%s/infiniband/%s/node_guid", now.addr, now.around.rdma);
	if (sysfs_read_text(t->s.sys_fd, path, guid, sizeof(guid), err) < 0)
		return -1;
	if (guid[strspn(guid, "0:")] == '\0')
		return err_set(err, ERR_INTERNAL,
			"RDMA device %s has the GUID 0, so rdma_cm does not work",
			now.around.rdma);
	return 0;
}

[[nodiscard]] static int give_rdma(
	struct selftest *t, struct device_alloc *a, struct manager_device *d, struct err *err)
{
	const struct link_address address = {.local = ip_prefix_from(POD_ADDRESS)};
	char *addresses[] = {(char[]){POD_ADDRESS}};
	const struct device_rdma request = {a, POD_IF_NAME, {.v = addresses, .n = 1}};
	const struct rdma_state *rdma = ((const struct vf_state *)d->state)->rdma;
	cleanup_link_info struct link_info link = {};
	struct device next = {};
	struct rdma_device device;
	int rc;

	if (!t->vf.is_infiniband &&
		(nl_link_get(&t->pod, POD_IF_NAME, &link, err) < 0 ||
			(nl_address_add(&t->pod, link.ifindex, &address, err) < 0 &&
				err->kind != ERR_CONFLICT)))
		return -1;
	rc = sriov_rdma(&t->s, d, &request, &t->pod_rdma, t->ends.pod_netns_fd, &next, err);
	if (rc == 0) {
		rc = rdma->index.set
			     ? rdma_find_by_index(
				       &t->pod_rdma, (uint32_t)rdma->index.v, &device, err)
			     : rdma_find_by_name(&t->pod_rdma, rdma->name, &device, err);
		if (rc > 0)
			rc = err_set(err, ERR_INTERNAL, "the pod does not see %s", rdma->name);
	}
	if (rc == 0 && str_equal(device.protocol, "roce") && !rdma->gid_index.set)
		rc = err_set(
			err, ERR_INTERNAL, "%s has no GID for the pod's address", rdma->name);
	keep_device(a, &next);
	return rc;
}

[[nodiscard]] static int attach(struct selftest *t, struct manager_device *d,
	const struct device_attach *request, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct device_attach_result result = {};
	const char *mac = config_mac(d->alloc->config);
	const int rc = sriov_attach(&t->s, d, request, &t->ends, &result, err);

	rec_fini(api_method_info(API_DEVICE_ATTACH)->result, &result);
	if (rc < 0 || nl_link_get(&t->pod, POD_IF_NAME, &link, err) < 0)
		return -1;
	if (!link.up || (mac && strcmp(mac, link.mac) != 0))
		return err_set(err, ERR_INTERNAL,
			"in the pod the link is %s, with the address %s",
			link.up ? "up" : "down", link.mac);
	return 0;
}

/* Returns MANAGER_UNFINISHED if it must be called again. */
[[nodiscard]] static int try_step(
	struct selftest *t, struct device_alloc *a, enum step step, struct err *err)
{
	const struct device_attach request = {
		.allocation = a, .if_name = (char[]){POD_IF_NAME}, .is_repeated = {true, true}};
	cleanup_manager_device struct manager_device d = {};
	int rc;

	if (step == STEP_PREPARE) {
		if ((rc = advance(t, a, sriov_setup, err)) >= 0)
			prepared_put(t->s.host.prepared, a, a->device);
		return rc;
	}
	if (manager_device_open(&sriov_ops, &t->s.host, a, &d, err) < 0)
		return -1;
	if (step == STEP_ATTACH)
		return attach(t, &d, &request, err);
	if (step == STEP_RDMA)
		return give_rdma(t, a, &d, err);
	if (step == STEP_DETACH)
		return sriov_detach(&t->s, &d, &request, &t->ends, err);
	close_pod(t);
	rc = sriov_free(&t->s, &d, err);
	/* the kernel ends the namespace in the background */
	return rc < 0 && a->config->rdma.v && err->kind == ERR_BUSY ? MANAGER_UNFINISHED : rc;
}

[[nodiscard]] static int run_step(
	struct selftest *t, struct device_alloc *a, enum step step, struct err *err)
{
	const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000L * 1000};
	const uint64_t end_ms = now_ms() + STEP_MS;
	int rc;

	while ((rc = try_step(t, a, step, err)) == MANAGER_UNFINISHED) {
		if (now_ms() >= end_ms)
			return err_wrap(err, "still waiting after %d seconds", STEP_MS / 1000);
		(void)nanosleep(&pause, NULL);
	}
	return rc == 0 && step == STEP_PREPARE && a->config->rdma.v ? check_guid(t, err) : rc;
}

/* After a failure the later steps still run, because they return the function. Returns 1 if the prepare has refused the
 * parameters; err has the reason, or the first failure. */
[[nodiscard]] static int run_claim(
	struct selftest *t, struct device_alloc *a, struct buf *times, struct err *err)
{
	int rc = 0;

	if (advance(t, a, sriov_observe, err) < 0)
		return err->kind == ERR_INVALID ? 1
						: err_wrap(err, "%s", step_names[STEP_PREPARE]);
	for (enum step step = STEP_PREPARE; step < STEP_MAX; step++) {
		const uint64_t began_ms = now_ms();
		struct err failure;

		if (step == STEP_RDMA && (rc != 0 || !a->config->rdma.v))
			continue;
		if (run_step(t, a, step, &failure) < 0 && rc == 0) {
			*err = failure;
			rc = step == STEP_PREPARE && failure.kind == ERR_INVALID
				     ? 1
				     : err_wrap(err, "%s", step_names[step]);
		}
		if (rc != 0 && step == STEP_PREPARE) {
			(void)run_step(t, a, STEP_UNPREPARE, &failure);
			return rc;
		}
		buf_printf(times, "%s%s %llu ms", times->len ? ", " : "", step_names[step],
			(unsigned long long)(now_ms() - began_ms));
	}
	return rc;
}

/* As run_claim(). */
[[nodiscard]] static int run_check(
	struct selftest *t, const struct check *check, struct buf *times, struct err *err)
{
	json_auto_t *parameters = json_loads(check->parameters, 0, NULL);
	struct device_config config = {};
	struct device device = {};
	struct device_alloc a = {
		.device = &device, .claim_uid = (char[]){"selftest"}, .config = &config};
	cleanup_strlist struct strlist before = {};
	struct vf_state state;
	struct err differs;
	int rc = rec_decode(
		&rec_device_config, parameters, REC_STRICT, "parameters", NULL, &config, err);

	vf_state_of(&t->vf, &state);
	vf_make_device(&state, &t->vf, 0, &device);
	if (rc == 0)
		rc = describe(t, &before, err);
	if (rc == 0)
		rc = open_pod(t, config.rdma.v, err);
	if (rc == 0)
		rc = run_claim(t, &a, times, err);
	close_pod(t);
	prepared_clear(t->s.host.prepared);
	if (rc >= 0 && check_as_before(t, &before, &differs) < 0) {
		*err = differs;
		rc = -1;
	}
	rec_fini(&rec_vf_state, &state);
	rec_fini(&rec_device, &device);
	rec_fini(&rec_device_config, &config);
	return rc;
}

/* --- the report --------------------------------------------------------------------------- */

static const char *or_unknown(const char *text)
{
	return text && *text ? text : "unknown";
}

static void print_head(const struct selftest *t, struct selftest_report *report)
{
	static const struct uplink none;
	const struct uplink *uplink = t->vf.uplink ? t->vf.uplink : &none;
	struct pci_pf pf;
	struct err unknown;

	(void)pci_pf_read(t->s.sys_fd, t->vf.pf_addr, &pf, &unknown);
	selftest_report_head(report,
		"port      %s at %s, driver %s, firmware %s, mode %s, %s, %u of %u function%s",
		pf.name, pf.addr, or_unknown(pf.driver), or_unknown(uplink->driver.firmware),
		or_unknown(eswitch_mode_names[uplink->devlink.eswitch]),
		uplink->has_carrier ? "carrier" : "no carrier", pf.num_vfs, pf.total_vfs,
		plural(pf.total_vfs));
	selftest_report_head(report, "function  %s at %s, driver %s %s, PCI ID %s:%s",
		t->vf.if_name, t->vf.addr, t->vf.driver, or_unknown(t->vf.driver_version),
		t->vf.vendor, t->vf.device_id);
}

static void report_check(
	struct selftest *t, const struct check *check, struct selftest_report *report)
{
	cleanup_buf struct buf times = BUF_INIT;
	struct err err = ERR_INIT;
	sigset_t all, before;
	int rc;

	if (str_equal(check->name, "rdma") && !*t->vf.around.rdma) {
		selftest_report_add(report, VERDICT_SKIPPED, check->name,
			"the function has no RDMA device");
		return;
	}
	(void)sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, &before);
	rc = run_check(t, check, &times, &err);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	if (rc == 0)
		selftest_report_add(report, VERDICT_OK, check->name, times.data);
	else
		selftest_report_add(report, rc > 0 ? VERDICT_REFUSED : VERDICT_FAILED,
			check->name, err.message);
}

/* Returns the exit status. */
static int run_checks(struct selftest *t)
{
	struct selftest_report report = {};

	print_head(t, &report);
	for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
		report_check(t, &checks[i], &report);
	selftest_queues(t->vf.pf_name, &report);
	return selftest_report_end(&report);
}

static const struct cli_option options_table[] = {
	{.name = "sysfs-root",
		.type = CLI_PATH,
		.offset = 0,
		.arg = "DIR",
		.doc = "where the host's sysfs is"},
};

static const struct cli cli = {
	.program = "dmgr-sriov selftest",
	.summary =
		"Check which parameters of a claim work on an adapter that is not in use, and print a report.",
	.operands = "INTERFACE",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

int selftest_main(int argc, char **argv)
{
	struct selftest t = {.s = SRIOV_INIT, .ends.pod_netns_fd = -1};
	struct err err = ERR_INIT;
	int first, status = EXIT_FAILURE;

	log_init("dmgr-sriov", LOG_WARN);
	t.s.host.netns_fd = -1;
	t.s.sysfs_root = manager_default_sysfs_root();
	cli_parse(&cli, argc, argv, &t.s.sysfs_root, &first);
	if (first != argc - 1) {
		fputs("dmgr-sriov selftest: name one physical function's interface\nTry 'dmgr-sriov selftest --help'.\n",
			stderr);
		return 2;
	}
	if (selftest_open(&t, argv[first], &err) < 0)
		fprintf(stderr, "dmgr-sriov selftest: %s\n", err.message);
	else
		status = run_checks(&t);
	selftest_close(&t);
	return status;
}
