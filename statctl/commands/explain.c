/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command "explain": where a device, claim or pod stands on its way from the scheduler into the pod
 * and back, what it waits for, and which command shows more.
 */
#include <string.h>
#include <strings.h>

#include "common/record/ip_set.h"
#include "common/wire/api_front.h"
#include "statctl/commands/commands.h"
#include "statctl/commands/explain_filter.h"
#include "statctl/output/results.h"
#include "statctl/output/titles.h"
#include "statd/config/pool.h"

struct facts {
	struct table_list_result rows;
	struct status_result status;
	struct history_result history;
	struct monitors_result monitors;
	struct pools_result pools;
	int64_t now;
};

/* --- steps ------------------------------------------------------------------------------------ */

/* What happens in each state of an allocation. */
static const struct {
	const char *step, *waits;
} steps[ALLOC_STATE_MAX] = {
	[ALLOC_HELD] = {"held for the claim, and not set up since the node's records were made", "the kubelet to prepare the claim again"},
	[ALLOC_PREPARING] = {"being prepared for the claim", "the device manager to set up the device"},
	[ALLOC_RELEASING] = {"being given back", "the device manager to restore the device"},
	[ALLOC_PREPARED] = {"prepared", "the container runtime to start the pod's sandbox"},
	[ALLOC_DETACHED] = {"back from the pod, whose sandbox has ended", "the kubelet to unprepare the claim, or to start the pod again"},
	[ALLOC_MULTUS] = {"prepared; Multus attaches it to the pod", NULL},
	[ALLOC_DETACHING] = {"being detached from the pod", "the device manager and netnsd"},
	[ALLOC_ATTACHING] = {"being attached to the pod", "the device manager and netnsd"},
	[ALLOC_ATTACHED] = {"attached to the pod", NULL},
};

static void show_time(const char *label, int64_t then, const struct facts *f)
{
	char ago[AGO_SIZE], time[RFC3339_SIZE];

	output_field(label, TINT_NONE, "%s (%s)", output_ago(then, f->now, ago),
		rfc3339_format(then, false, time));
}

static const struct history_entry *find_history(const struct facts *f, const char *uid)
{
	LIST_FOR_EACH (const struct history_entry, e, &f->history.entries)
		if (uid && str_equal(e->claim_uid ? e->claim_uid : e->pod_uid, uid))
			return e;
	return NULL;
}

static void show_error(const struct history_entry *e, const struct facts *f)
{
	char ago[AGO_SIZE];

	if (e && e->error)
		output_field("last error", TINT_BAD, "%s%s: %s", output_ago(e->error_ms.v, f->now, ago),
			e->error_ms.v < e->changed_ms.v ? ", at an earlier step" : "", e->error);
}

/* A process that is missing is often the reason, whatever the step is. */
static void show_node(const struct facts *f)
{
	for (size_t i = 0; i < f->status.missing.n; i++)
		output_field(i ? "" : "node", TINT_BAD, "%s: %s",
			node_state_names[f->status.state.v], f->status.missing.v[i]);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void show_allocation(const struct alloc_row *a, const struct facts *f)
{
	const bool needs_no_sandbox = alloc_state(a) == ALLOC_PREPARED && config_driver(a->config);
	const char *waits = problem_find(a, PROBLEM_NAME_TAKEN) || problem_find(a, PROBLEM_RESTART_NEEDED) ? "you to create the pod again" : problem_find(a, PROBLEM_LOST) ? "its device, which is lost, to come back" : needs_no_sandbox ? NULL : steps[alloc_state(a)].waits;
	const char *note = problem_text(a, PROBLEM_INCOMPLETE);
	cleanup_free char *problems = alloc_problems(a);
	const struct history_entry *e = find_history(f, a->claim_uid);
	const char *client_mac = learnt_of(a->config)->client_mac;
	cleanup_buf struct buf device = BUF_INIT;
	cleanup_strlist struct strlist addresses = {};

	alloc_device(a, &device);
	output_field("device", TINT_NONE, "%s%s%s", device.data, a->pod_if_name ? ", in the pod as " : "",
		a->pod_if_name ? a->pod_if_name : "");
	alloc_addresses(a, &addresses);
	for (size_t i = 0; i < addresses.n; i++)
		output_field(i ? "" : "address", TINT_NONE, "%s", addresses.v[i]);
	if (a->mac)
		output_field("MAC address", TINT_NONE, "%s", a->mac);
	if (client_mac && (!a->mac || strcasecmp(client_mac, a->mac) != 0))
		output_field("DHCP client", TINT_NONE, "%s, by which the DHCP server knows this interface", client_mac);
	explain_filter_of_row(a, &f->pools);
	output_field("step", alloc_tint(a), "%s", steps[alloc_state(a)].step);
	if (a->state_ms.set || (e && e->changed_ms.set))
		show_time("since", a->state_ms.set ? a->state_ms.v : e->changed_ms.v, f);
	if (waits)
		output_field("waits for", TINT_NONE, "%s", waits);
	if (problems)
		output_field("problem", TINT_BAD, "%s", problems);
	if (note)
		output_field("note", TINT_NONE, "%s", note);
}

static bool is_of_command(const char *namespace)
{
	return str_equal(namespace, RUN_NAMESPACE);
}

static void show_pod_hint(const char *namespace, const char *pod)
{
	if (namespace && pod && !is_of_command(namespace))
		output_field("see also", TINT_NONE, "kubectl -n %s describe pod %s", namespace, pod);
}

static bool is_claim(const struct request *r, const char *namespace, const char *name, const char *uid)
{
	return filter_object(r->operands[0], namespace, name, uid);
}

/* All devices of the claim whose first row this is. */
static void explain_claim(const struct alloc_row *first, const struct facts *f)
{
	cleanup_buf struct buf claim = BUF_INIT, pod = BUF_INIT;

	alloc_claim(first, &claim);
	alloc_pod(first, &pod);
	output_line(TINT_HEAD, "claim %s", claim.data);
	output_field("UID", TINT_NONE, "%s", first->claim_uid);
	output_field(is_of_command(first->claim_namespace) ? "command" : "pod", TINT_NONE, "%s", pod.len ? pod.data : "-");
	for (size_t i = 0; i < f->rows.allocations.n; i++)
		if (str_equal(f->rows.allocations.v[i].claim_uid, first->claim_uid))
			show_allocation(&f->rows.allocations.v[i], f);
	show_error(find_history(f, first->claim_uid), f);
	if (steps[alloc_state(first)].waits)
		show_node(f);
	show_pod_hint(first->claim_namespace, first->pod_name);
}

/* A claim that holds no device: its preparation has failed, or it has ended. */
static void explain_past_claim(const struct history_entry *e, const struct facts *f)
{
	/* an error from before the last step is history: the claim was prepared since */
	const bool has_failed =
		e->error && (!e->changed_ms.set || e->error_ms.v >= e->changed_ms.v);

	output_line(TINT_HEAD, "claim %s/%s", e->namespace, e->claim_name);
	output_field("UID", TINT_NONE, "%s", e->claim_uid);
	output_field("step", has_failed ? TINT_BAD : TINT_NONE, "%s",
		has_failed ? "not prepared" : "given back: it holds no device");
	if (e->changed_ms.set)
		show_time("since", e->changed_ms.v, f);
	if (has_failed && !is_of_command(e->namespace))
		output_field("waits for", TINT_NONE, "the kubelet to try again");
	show_error(e, f);
	show_node(f);
	if (!is_of_command(e->namespace))
		output_field("see also", TINT_NONE, "kubectl -n %s describe resourceclaim %s", e->namespace,
		e->claim_name);
}

/* Whether the claim has a device, or sees one. */
static bool has_row(const struct facts *f, const char *claim_uid)
{
	for (size_t i = 0; i < f->monitors.monitors.n; i++)
		if (str_equal(f->monitors.monitors.v[i].claim_uid, claim_uid))
			return true;
	for (size_t i = 0; i < f->rows.allocations.n; i++)
		if (str_equal(f->rows.allocations.v[i].claim_uid, claim_uid))
			return true;
	return false;
}

static bool is_first_row(const struct facts *f, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (str_equal(f->rows.allocations.v[i].claim_uid, f->rows.allocations.v[at].claim_uid))
			return false;
	return true;
}

static bool has_address(const struct alloc_row *a, struct ip wanted)
{
	LIST_FOR_EACH (const struct address_option, option, &config_interface(a->config)->addresses)
		if (ip_compare(ip_of(&option->address->prefix), wanted) == 0)
			return true;
	return false;
}

/* The claims whose devices have this IP address. Returns their number. */
static size_t explain_address(struct ip ip, const struct facts *f)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct alloc_row, a, &f->rows.allocations)
		if (has_address(a, ip)) {
			explain_claim(a, f);
			n++;
		}
	return n;
}

/* Claims by their own name, and those of a pod. Returns their number. */
static size_t explain_claims(const struct request *r, const struct facts *f)
{
	size_t n = 0;

	for (size_t i = 0; i < f->rows.allocations.n; i++) {
		const struct alloc_row *a = &f->rows.allocations.v[i];

		if (!is_first_row(f, i) ||
			(!is_claim(r, a->claim_namespace, a->claim_name, a->claim_uid) &&
				!is_claim(r, a->claim_namespace, a->pod_name, a->pod_uid)))
			continue;
		explain_claim(a, f);
		n++;
	}
	LIST_FOR_EACH (const struct history_entry, e, &f->history.entries) {
		if (!e->claim_uid || has_row(f, e->claim_uid) ||
			(!is_claim(r, e->namespace, e->claim_name, e->claim_uid) &&
				!is_claim(r, e->namespace, e->pod_name, e->pod_uid)))
			continue;
		explain_past_claim(e, f);
		n++;
	}
	return n;
}

/* --- monitors --------------------------------------------------------------------------------- */

/* A claim that only sees devices holds none, so its history says nothing of them. */
static size_t explain_monitors(const struct request *r, const struct facts *f)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct monitor_row, m, &f->monitors.monitors) {
		if (strcmp(m->device_name, r->operands[0]) != 0 &&
			!is_claim(r, m->claim_namespace, m->claim_name, m->claim_uid) &&
			!is_claim(r, m->claim_namespace, m->pod_name, m->pod_uid))
			continue;
		output_line(TINT_HEAD, "monitor %s/%s", m->claim_namespace, m->claim_name);
		output_field("device", TINT_NONE, "%s, which the claim sees and does not hold", m->device_name);
		show_time("since", m->since_ms.v, f);
		show_pod_hint(m->claim_namespace, m->pod_name);
		n++;
	}
	return n;
}

/* --- pods ------------------------------------------------------------------------------------- */

/* Its claims are explained besides. */
static size_t explain_pod(const struct request *r, const struct facts *f)
{
	LIST_FOR_EACH (const struct history_entry, e, &f->history.entries) {
		if (e->claim_uid || !is_claim(r, e->namespace, e->pod_name, e->pod_uid))
			continue;
		output_line(TINT_HEAD, "pod %s/%s", e->namespace ? e->namespace : "",
			e->pod_name ? e->pod_name : e->pod_uid);
		show_error(e, f);
		show_pod_hint(e->namespace, e->pod_name);
		return 1;
	}
	return 0;
}

/* --- pools ------------------------------------------------------------------------------------ */

static size_t explain_vf_pool(const char *name, const struct facts *f)
{
	const struct pool_status *first = vf_pool_find(&f->pools, name);
	cleanup_free char *use = first ? vf_pool_describe(&f->pools, first) : NULL;

	if (!first)
		return 0;
	output_line(TINT_HEAD, "VF pool %s", name);
	output_field("devices", TINT_NONE, "%s", use);
	return 1;
}

static size_t explain_pool(const struct request *r, const struct facts *f)
{
	const struct pool_status *p = LIST_FIND(&f->pools.pools, name, r->operands[0]);
	cleanup_free char *shared = p && p->vf_pool ? vf_pool_describe(&f->pools, p) : NULL;

	if (!p)
		return explain_vf_pool(r->operands[0], f);
	output_line(TINT_HEAD, "%s", pool_status_title(p).s);
	output_field("devices", TINT_NONE, "%zu, of which %zu %s taken", p->devices.n, p->allocated.n,
		p->allocated.n == 1 ? "is" : "are");
	if (p->free_devices.v > 0)
		output_field("free", TINT_NONE, "%s for %zu more pod%s", p->is_network.v ? "interfaces" : "shares",
			(size_t)p->free_devices.v, plural((size_t)p->free_devices.v));
	else if (p->free_devices.set && p->devices.n > 0)
		output_field("free", TINT_NONE, "none");
	if (shared)
		output_field("VF pool", TINT_NONE, "%s has %s", p->vf_pool, shared);
	if (p->why_empty)
		output_field("empty", TINT_BAD, "%s", p->why_empty);
	explain_filter_of_pool(p);
	output_field("see also", TINT_NONE, "%s devices", f->status.standalone.v ? "statctl" : "kubectl netclaim");
	return 1;
}

static void show_refusal(const struct pool_status *status, const struct device_row *d)
{
	const struct manager_type *manager = manager_type_parse(d->manager);
	json_auto_t *tree = packed_open(status->filter);
	struct pool_filter filter = {};
	const struct pool pool = {.filter = tree ? &filter : NULL, .offer = status->offer};
	cleanup_free char *why = NULL;
	struct err newer; /* statd has a manager that this program does not know */

	if (manager && (!tree || rec_decode(&rec_pool_filter, tree, REC_STRICT, "", NULL, &filter, &newer) == 0))
		why = pool_refusal(&pool, manager, d->device);
	if (why)
		output_field("not in", TINT_NONE, "%s: %s", pool_status_title(status).s, why);
	rec_fini(&rec_pool_filter, &filter);
}

/* --- devices ---------------------------------------------------------------------------------- */

static void show_fault(const struct device_fault *fault, const struct facts *f)
{
	char ago[AGO_SIZE];

	output_field("fault", TINT_BAD, "%s (%s, taint %s): %s", fault_names[fault->fault.v],
		output_ago(fault->since_ms.v, f->now, ago), taint_effect_names[fault->effect.v],
		fault->message);
}

/* statd frees a device again as soon as its manager connects; after a failed unprepare the kubelet asks for it. */
static void show_rescue(const struct device_row *d, const struct facts *f)
{
	const struct manager_type *manager = manager_type_parse(d->manager);
	bool is_unfinished = false;

	LIST_FOR_EACH (const struct alloc_row, a, &f->rows.allocations)
		is_unfinished |= strcmp(a->device_name, d->name) == 0 && row_is_unfinished(a);
	if (is_unfinished && manager)
		output_field("rescue", TINT_NONE,
			"correct the cause, then 'systemctl restart netclaim-%s': the device is restored at once, and pods keep theirs",
			manager->program);
	else
		output_field("rescue", TINT_NONE,
			"correct the cause: the kubelet has the device restored within two minutes");
}

static size_t explain_device(const struct request *r, const struct facts *f)
{
	static char note[] = "its manager does not report the device any more: no other claim can get it";
	const struct device_row *d = LIST_FIND(&f->rows.devices, name, r->operands[0]);
	const struct alloc_row *user = LIST_FIND(&f->rows.allocations, device_name, r->operands[0]);
	const bool not_clean = !d && user && problem_find(user, PROBLEM_NOT_CLEAN);
	struct device_row missing;

	/* a device that a claim has, and its manager does not report any more */
	if (!d && user) {
		missing = (struct device_row){.name = user->device_name, .manager = user->manager, .note = note};
		d = &missing;
	}
	if (!d)
		return 0;
	output_line(TINT_HEAD, "device %s", d->name);
	output_field("manager", TINT_NONE, "%s", d->manager);
	output_field(pool_status_title_by_name(&f->pools, d->pool).noun, TINT_NONE, "%s", d->pool ? d->pool : "none: it is not published");
	if (d->note)
		output_field("note", TINT_BAD, "%s", d->note);
	for (size_t i = 0; !d->pool && d->device && i < f->pools.pools.n; i++)
		show_refusal(&f->pools.pools.v[i], d);
	for (size_t i = 0; i < d->faults.n; i++)
		show_fault(&d->faults.v[i], f);
	if (not_clean || (d->faults.n > 0 && d->faults.v[d->faults.n - 1].fault.v == FAULT_NOT_CLEAN))
		show_rescue(d, f);
	LIST_FOR_EACH (const struct alloc_row, a, &f->rows.allocations)
		if (strcmp(a->device_name, d->name) == 0)
			explain_claim(a, f);
	if (user)
		return 1;
	output_field("step", TINT_NONE, "free");
	if (d->pool)
		output_field("waits for", TINT_NONE, f->status.standalone.v ? "a command: netclaim-run --network NAME" : "the scheduler to allocate it to a claim");
	show_node(f);
	output_field("see also", TINT_NONE, d->pool && !f->status.standalone.v ? "kubectl get resourceslices" : "statctl pools");
	return 1;
}

/* --- the command ------------------------------------------------------------------------------ */

[[nodiscard]] static int explain(const struct request *request, const struct facts *f, struct err *err)
{
	struct ip ip;

	if (explain_device(request, f) + explain_pod(request, f) + explain_claims(request, f) +
			explain_monitors(request, f) > 0 ||
		explain_pool(request, f) > 0)
		return 0;
	if (ip_parse(request->operands[0], &ip))
		return explain_address(ip, f) > 0
			       ? 0
			       : err_set(err, ERR_NOT_FOUND, "no claim on this node has the address %.64s", request->operands[0]);
	show_node(f);
	if (f->status.standalone.v)
		return err_set(err, ERR_NOT_FOUND, "this host has no device, and knows no recent command %.64s: see 'statctl devices'",
			request->operands[0]);
	return err_set(err, ERR_NOT_FOUND,
		"this node knows no device, and no recent claim or pod, named %.64s. The kubelet asks for a claim when its pod is scheduled here: see 'kubectl describe pod'. If the pod asks for no network, add one under resources.limits.",
		request->operands[0]);
}

int run_explain(struct statctl *s, const struct request *request, struct err *err)
{
	const struct table_list both = {};
	struct facts f = {.now = wall_ms()};
	struct err ignored;
	int status = -1;

	if (!request->operands[0])
		return wrong_usage(err,
			"explain needs the name of a device, network, pool, claim or pod, or an IP address");
	if (statctl_call(s, API_TABLE_LIST, &both, &f.rows, err) == 0 &&
		statctl_call(s, API_STATUS, NULL, &f.status, err) == 0 &&
		statctl_call(s, API_HISTORY, NULL, &f.history, err) == 0) {
		(void)statctl_call(s, API_POOLS, NULL, &f.pools, &ignored);
		(void)statctl_call(s, API_MONITORS, NULL, &f.monitors, &ignored);
		status = explain(request, &f, err);
	}
	rec_fini(api_method_info(API_TABLE_LIST)->result, &f.rows);
	rec_fini(api_method_info(API_STATUS)->result, &f.status);
	rec_fini(api_method_info(API_HISTORY)->result, &f.history);
	rec_fini(api_method_info(API_POOLS)->result, &f.pools);
	rec_fini(api_method_info(API_MONITORS)->result, &f.monitors);
	return status;
}
