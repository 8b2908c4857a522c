/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What statd calls: each is carried out as it comes, to its end, and answered. Each method is an operation in
 * the table at the end, which serve() runs.
 */
#include "common/manager/link_view.h"
#include "common/manager/link_made.h"
#include "common/manager/link_stand_in.h"
#include "common/manager/manager_internal.h"

#include <linux/netlink.h>
#include <string.h>

#include "common/base/log.h"
#include "common/manager/inventory/device_list.h"
#include "common/manager/checks/device_files.h"
#include "common/manager/checks/link_ask.h"
#include "common/manager/link_bond.h"
#include "common/manager/checks/link_count.h"
#include "common/manager/link_ethtool.h"
#include "common/manager/checks/link_gids.h"
#include "common/manager/checks/link_inspect.h"
#include "common/manager/checks/link_probe.h"
#include "common/manager/link/link_setup.h"
#include "common/manager/node_survey.h"
#include "common/netdev/netlink/netns.h"
#include "common/netdev/adapter/rdma.h"

#define TIDY_MS                                                                                \
	20 /* after an answer others work for the same caller; devices are freed by the dozen, too */

#define LAN_PROBE_MS 10000 /* longer than statd uses that link */

/* result is of the method's type, zeroed. All but -1 are answered with it; what 0 and 1 mean is the method's. */
typedef int operation(
	struct manager *m, const void *request, int *fds, void *result, struct err *err);

/* An operation that may have moved the device's link has ended. */
static void settle(struct manager *m, const struct manager_device *d)
{
	if (m->ops->settle)
		m->ops->settle(m->ctx, d->name);
}

/* err has what an unfinished operation waits for. */
static int take_unfinished(int rc, char **ret, const struct err *err)
{
	if (rc == MANAGER_UNFINISHED)
		*ret = xstrdup(err->message);
	return rc;
}

/* The devices of a manager without uplinks are in no network. */
static bool lacks_router_watch(const struct manager *m, const struct device_alloc *a)
{
	return m->ops->uplink && router_watch_is_missing(&m->host->router_watches, a);
}

/* The sockets of watches keep the pod's namespace alive. */
static void stop_watches(struct manager *m, const struct device_alloc *a)
{
	link_watch_stop(&m->host->watches, a->device->name);
	router_watch_stop(&m->host->router_watches, a);
}

void manager_read_files(const struct manager *m, const struct device_alloc *a,
	const struct device *device, struct file_numbers *ret)
{
	if (m->ops->sysfs)
		device_files_read(m->ops->sysfs(m->ctx), a, device, ret);
}

/* --- free --------------------------------------------------------------------------------- */

void manager_on_tidy(uv_timer_t *timer)
{
	struct manager *m = timer->data;
	struct err err = ERR_INIT;

	if (m->ops->tidy(m->ctx, &err) == 0)
		return;
	LOG(ERROR, FIELDS(F("err", err.message)),
		"links of freed devices could not be deleted; retrying");
	(void)uv_timer_start(&m->tidy, manager_on_tidy, RETRY_MS, 0);
}

[[nodiscard]] static int free_device(
	struct manager *m, const struct device_alloc *a, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	int rc = manager_device_open(m->ops, m->host, a, &d, err);

	stop_watches(m, a);
	if (!a->share_id)
		strlist_remove(&m->routed, a->device->name);
	if (rc == 0)
		rc = m->ops->free(m->ctx, &d, err);
	settle(m, &d);
	if (rc != 1)
		return rc;
	(void)uv_timer_start(&m->tidy, manager_on_tidy, TIDY_MS, 0);
	return 0;
}

[[nodiscard]] static int serve_free(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	struct device_free_result *r = result;
	const int rc = take_unfinished(free_device(m, request, err), &r->unfinished, err);

	if (rc == 0 && m->host->prepared)
		prepared_drop(m->host->prepared, request);
	return rc;
}

/* --- setup -------------------------------------------------------------------------------- */

/* What the manager has observed of a device may hide its kind, so only one of the inventory is judged in full. */
[[nodiscard]] static int check_offered(
	struct manager *m, const struct device_alloc *a, bool is_observed, struct err *err)
{
	cleanup_free char *subject = xasprintf("device %s", a->device->name);
	struct candidate candidate = {.device = a->device, .subject = subject};

	if (!manager_has_name(m, a->device->name))
		return err_set(err, ERR_NOT_FOUND, "is not in the inventory of manager '%s'",
			m->ops->type->name);
	if (!a->config)
		return 0;
	if (is_observed)
		return parameters_fit(a->config, m->ops->type->kinds, subject, err);
	return manager_fit(m->ops->type, &candidate, a->config, err) == 0 ? 0 : -1;
}

[[nodiscard]] static int run(struct manager *m, const struct device_alloc *a,
	manager_device_op *op, struct device_result *ret, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	int rc;

	if (manager_device_open(m->ops, m->host, a, &d, err) < 0)
		return -1;
	ret->device = xcalloc(1, sizeof(*ret->device));
	rc = op(m->ctx, &d, ret->device, err);
	ret->note = take_ptr(d.note);
	return take_unfinished(rc, &ret->unfinished, err);
}

[[nodiscard]] static int serve_observe(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	struct device_result *r = result;

	if (check_offered(m, request, false, err) < 0)
		return -1;
	if (!m->ops->observe)
		return err_set(err, ERR_INVALID, "manager '%s' does not support device.observe",
			m->ops->type->name);
	if (run(m, request, m->ops->observe, r, err) < 0)
		return -1;
	return device_check(r->device, err);
}

/* An answer that statd does not take would end the connection, and what was done with it stay.
 * It is undone as a leftover is: a state that no message can hold is no help. */
[[nodiscard]] static int prepare(struct manager *m, const struct device_alloc *a,
	manager_device_op *op, struct device_result *ret, struct err *err)
{
	struct err later;

	if (run(m, a, op, ret, err) < 0)
		return -1;
	/* ethtool: only for a link that was created for the claim; managers of others set it themselves */
	if (device_check(ret->device, err) < 0 ||
		(m->ops->made_link && link_set_ethtool(m->host, a, a->device->name, err) < 0)) {
		if (free_device(m, a, &later) < 0)
			LOG(ERROR,
				FIELDS(F("device", a->device->name), F("err", later.message)),
				"what was set up stays");
		return -1;
	}
	manager_keep_prepared(m, a, ret->device);
	if (!ret->unfinished)
		manager_read_files(m, a, ret->device, &ret->files);
	return ret->unfinished ? MANAGER_UNFINISHED : 0;
}

[[nodiscard]] static int serve_setup(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	if (check_offered(m, request, m->ops->observe != NULL, err) < 0)
		return -1;
	return prepare(m, request, m->ops->setup, result, err);
}

[[nodiscard]] static int serve_recover(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	return prepare(m, request, m->ops->recover, result, err);
}

/* --- in the pod --------------------------------------------------------------------------- */

[[nodiscard]] static int open_pod(
	const struct manager *m, int socket_fd, struct nl *ret, struct err *err)
{
	if (netns_check_socket(socket_fd, NETLINK_ROUTE, -1, m->host->netns_fd, err) < 0)
		return -1;
	return nl_init(ret, socket_fd, err);
}

[[nodiscard]] static int serve_check(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	struct name_list_result *r = result;
	cleanup_nl struct nl pod = {};

	return open_pod(m, fds[0], &pod, err) < 0
		       ? -1
		       : link_check_names(&pod, request, &r->taken, err);
}

/* --- addresses that others have ----------------------------------------------------------- */

[[nodiscard]] static int update_node_net(const struct manager *m, struct err *err)
{
	if (!m->ops->type->moves_link)
		return err_set(err, ERR_INVALID,
			"devices of manager '%s' have no link of their own",
			m->ops->type->name);
	return node_net_update(&m->host->net, &m->host->nl, err);
}

/* To statd, ERR_NOT_FOUND means that the device's own link is missing, and not another one. */
[[nodiscard]] static int without_not_found(int rc, struct err *err)
{
	if (rc < 0 && err->kind == ERR_NOT_FOUND)
		err->kind = ERR_BUSY;
	return rc;
}

[[nodiscard]] static int serve_survey(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	const struct device_survey *survey = request;

	if (update_node_net(m, err) < 0 ||
		manager_device_open(m->ops, m->host, survey->allocation, &d, err) < 0)
		return without_not_found(-1, err);
	return without_not_found(node_survey(m->ctx, &d, survey, result, err), err);
}

/* Returns out, or NULL if no link of the node is in the device's network. The uplink is not in the device's VLAN. */
static const char *find_uplink(
	const struct manager *m, const struct manager_device *d, char out[static IFNAMSIZ])
{
	return !(d->alloc->config && d->alloc->config->vlan.v) && m->ops->uplink &&
			       m->ops->uplink(m->ctx, d, out)
		       ? out
		       : NULL;
}

[[nodiscard]] static int serve_ask(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	const struct device_ask *ask = request;
	char uplink[IFNAMSIZ];

	if (update_node_net(m, err) < 0 ||
		(ask->allocation &&
			manager_device_open(m->ops, m->host, ask->allocation, &d, err) < 0))
		return -1;
	return link_ask_on_host(&m->host->nl, m->host->netns_fd, &m->host->net,
		m->host->far_addresses, ask->allocation ? find_uplink(m, &d, uplink) : NULL,
		ask, result, err);
}

static void inspect_gids(
	struct manager *m, const struct link_inspection *k, struct link_findings *to)
{
	const struct device_alloc *a = k->request->allocation;
	cleanup_manager_device struct manager_device d = {};
	cleanup_close int dir = -1;
	struct err none;

	if (!m->ops->open_rdma || !a->device->needs || !a->device->needs->rdma)
		return;
	if (manager_device_open(m->ops, m->host, a, &d, &none) == 0)
		dir = m->ops->open_rdma(m->ctx, &d, &none);
	link_gids_find(k, dir, to);
}

/* A port that differs explains a silent router. statd is notified, so that it has the port mended. */
static void inspect_port(
	struct manager *m, const struct device_alloc *a, struct link_findings *to)
{
	cleanup_manager_device struct manager_device d = {};
	struct device_verdict verdict = {};
	struct err none;

	if (!m->ops->mend || manager_device_open(m->ops, m->host, a, &d, &none) < 0)
		return;
	d.reads_anew = true;
	if (m->ops->verify(m->ctx, &d, &verdict, &none) == 0 && verdict.port &&
		verdict.port->difference) {
		difference_add(&to->differences, PART_LINK,
			"a program on the node has changed the VF's port to %s",
			verdict.port->difference);
		to->has_altered_port = (struct rec_bool){true, true};
		suspects_add(&m->host->suspects, d.name);
	}
	rec_fini(api_method_info(API_DEVICE_VERIFY)->result, &verdict);
}

/* A link that can do without advertised routers gets its watch only now, so that no attach pays for it. */
[[nodiscard]] static int serve_read(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	const struct device_read *r = request;
	struct link_findings *found = result;
	cleanup_nl struct nl pod = {};
	const struct link_inspection k = {
		&pod, &m->host->nl, m->host->netns_fd, &m->host->net, r};

	if (update_node_net(m, err) < 0 || open_pod(m, fds[0], &pod, err) < 0)
		return -1;
	if (link_inspect(&k, found, err) < 0)
		return -1;
	if (found->is_up.set && lacks_router_watch(m, r->allocation))
		suspects_add(&m->host->suspects, r->allocation->device->name);
	if (r->description || r->has_silence.v)
		inspect_port(m, r->allocation, found);
	if (r->description && found->addresses.n > 0)
		inspect_gids(m, &k, found);
	return 0;
}

[[nodiscard]] static int serve_ask_alone(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	cleanup_nl struct nl alone = {};

	return open_pod(m, fds[0], &alone, err) < 0
		       ? -1
		       : link_ask_alone(
				 &alone, &m->host->nl, m->host->netns_fd, request, result, err);
}

/* --- moving ------------------------------------------------------------------------------- */

/* A device and the two ends between which its link moves. */
struct moving {
	struct manager_device device;
	struct nl pod;
	struct link_ends ends;
};

static void moving_fini(struct moving *mv)
{
	manager_device_close(&mv->device);
	nl_fini(&mv->pod);
}
#define cleanup_moving __attribute__((cleanup(moving_fini)))

/* fds: the pod's namespace, and a socket inside it. */
[[nodiscard]] static int moving_init(const struct manager *m, const struct device_attach *a,
	const int *fds, struct moving *ret, struct err *err)
{
	const bool is_route = m->ops->type->socket == POD_SOCKET_ROUTE;
	const int protocol = is_route ? NETLINK_ROUTE : NETLINK_GENERIC;
	struct manager_host *host = m->host;

	if (netns_check(fds[0], host->netns_fd, err) < 0 ||
		netns_check_socket(fds[1], protocol, fds[0], host->netns_fd, err) < 0 ||
		(is_route && nl_init(&ret->pod, fds[1], err) < 0) ||
		manager_device_open(m->ops, host, a->allocation, &ret->device, err) < 0)
		return -1;
	ret->device.pod_socket = fds[1];
	ret->ends = (struct link_ends){.host = &host->nl,
		.host_netns_fd = host->netns_fd,
		.pod = &ret->pod,
		.pod_netns_fd = fds[0]};
	return 0;
}

static bool is_member(const struct moving *mv, const struct device_attach *a)
{
	return mv->pod.sock && config_is_member(a->allocation->config);
}

[[nodiscard]] static int probe_link(struct moving *mv, const struct device_attach *a,
	struct device_attach_result *r, struct err *err)
{
	if (!a->probe || !mv->pod.sock)
		return 0;
	r->probed = xcalloc(1, sizeof(*r->probed));
	return link_probe(&mv->pod, a->probe, r->probed, err);
}

/* What follows the attach of a link that is up, or that its pod has set down. */
[[nodiscard]] static int describe_attached(struct manager *m, struct moving *mv,
	const struct device_attach *a, struct device_attach_result *r, struct err *err)
{
	const struct link_view view = link_view_of_attach(m, &mv->device);

	if (view.hash.set)
		r->view = xmemdup(&view, sizeof(view));
	if (a->stage.v != ATTACH_UPDATE &&
		config_needs_advertised_router(a->allocation->config) &&
		lacks_router_watch(m, a->allocation))
		suspects_add(&m->host->suspects, mv->device.name);
	return probe_link(mv, a, r, err);
}

static void fit_message(char *text)
{
	if (!text)
		return;
	if (strlen(text) > ERR_MESSAGE_MAX)
		text[ERR_MESSAGE_MAX] = '\0';
	str_sanitize(text);
}

/* Adds to the manager's note what the link's setup has left undone. statd replaces its note if an answer has a note or the
 * device, and sends an Event for a new one only if the answer has the device. */
static void add_link_note(
	struct nl *pod, const struct device_attach *a, struct device_attach_result *r)
{
	const struct device_config *config = a->allocation->config;
	const bool had_note = a->allocation->has_note.v, replaces_note = r->note || r->device;
	const bool is_set_anew =
		!r->was_there.v || strlist_has(&a->change->paths, "interface.mtu");
	cleanup_link_info struct link_info link = {};
	cleanup_free char *note = NULL;
	struct err gone;

	if (!link_setup_may_have_note(config) ||
		(config_is_member(config) && !config_is_first_member(config)))
		return;
	/* A link in use is the pod's to change, so it is only read to find out whether an earlier note still applies. */
	if (!is_set_anew && !(had_note && replaces_note))
		return;
	/* The earlier note may be that a VF's RDMA device has no GUID, which no attach repeats. */
	if (had_note && !replaces_note && config->rdma.v)
		return;
	if (nl_link_get(pod, r->if_name, &link, &gone) < 0 || (!link.up && r->was_there.v))
		return;
	note = link.up ? link_setup_note(config, &link, &r->addresses) : NULL;
	/* A note from before the link is brought up is statd's own, and stays. */
	if (!note && (!had_note || a->stage.v == ATTACH_BRING_UP))
		return;
	if (note) {
		cleanup_free char *of_manager = r->note;

		r->note = of_manager ? xasprintf("%s; %s", of_manager, note) : take_ptr(note);
		fit_message(r->note);
	}
	if (!r->device) {
		r->device = xcalloc(1, sizeof(*r->device));
		rec_copy(&rec_device, r->device, a->allocation->device);
	}
}

/* change: a copy of the request's, to which the node's changes are added. */
[[nodiscard]] static int attach_moving(struct manager *m, struct moving *mv,
	struct device_attach a, struct link_change *change, struct device_attach_result *r,
	struct err *err)
{
	const bool brings_up = a.stage.v == ATTACH_BRING_UP;

	if (a.check && link_check_names(&mv->pod, a.check, NULL, err) < 0)
		return without_not_found(-1, err);
	if (config_has_routing(a.allocation->config) || strlist_has(&change->paths, "routes")) {
		if (update_node_net(m, err) < 0)
			return without_not_found(-1, err);
		mv->ends.node = &m->host->net;
	}
	if (a.may_be_there.v && !brings_up)
		link_view_compare(m, &mv->device, &change->paths);
	a.change = change;
	if ((is_member(mv, &a) ? bond_member_attach : m->ops->attach)(
		    m->ctx, &mv->device, &a, &mv->ends, r, err) < 0)
		return -1;
	add_link_note(&mv->pod, &a, r);
	if (!brings_up)
		r->link = link_place_of(&mv->ends, r->member ? r->member : r->if_name);
	return attach_keeps_down(&a) && !r->was_there.v
		       ? 0
		       : without_not_found(describe_attached(m, mv, &a, r, err), err);
}

[[nodiscard]] static int add_lan_probe(struct manager *m, struct moving *mv, const struct device_attach *a, struct err *err)
{
	if (!m->ops->lan_probe)
		return err_set(err, ERR_INVALID, "manager '%s' does not support lanProbe", m->ops->type->name);
	(void)uv_timer_start(&m->tidy, manager_on_tidy, LAN_PROBE_MS, 0);
	return check_offered(m, a->allocation, false, err) < 0 ? -1 : m->ops->lan_probe(m->ctx, &mv->device, a, &mv->ends, err);
}

[[nodiscard]] static int try_stand_in(struct manager *m, struct moving *mv,
	const struct device_attach *a, struct device_try_result *r, struct err *err)
{
	int rc = 0;

	if (a->lan_probe)
		return add_lan_probe(m, mv, a, err);
	if (attach_enters(a))
		rc = check_offered(m, a->allocation, false, err) < 0
			     ? -1
			     : m->ops->stand_in(
				       m->ctx, &mv->device, a->if_name, &mv->ends, err);
	r->has_link = (struct rec_bool){rc == 0, true};
	r->untried = take_ptr(mv->device.note);
	if (r->untried)
		str_sanitize(r->untried);
	return rc != 0 ? MIN(rc, 0) : link_stand_in_set_up(&mv->ends, mv->device.mark, a, err);
}

/* Returns 1 for a call that is not logged: a trial, a probe, or an update without a change. */
[[nodiscard]] static int serve_attach(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	const struct device_attach *a = request;
	struct device_attach_result *r = result;
	cleanup_moving struct moving mv = {};
	struct link_change change = {};
	int rc;

	if (a->is_trial.v)
		r->tried = xcalloc(1, sizeof(*r->tried));
	if (a->is_trial.v || a->stage.v == ATTACH_PROBE)
		r->if_name = xstrdup(a->if_name);
	if (a->is_trial.v && !m->ops->stand_in)
		return 1;
	if (moving_init(m, a, fds, &mv, err) < 0)
		return -1;
	if (r->if_name)
		return (r->tried ? try_stand_in(m, &mv, a, r->tried, err)
				 : probe_link(&mv, a, r, err)) < 0
			       ? -1
			       : 1;
	if (a->change)
		rec_copy(&rec_link_change, &change, a->change);
	rc = mv.pod.sock ? attach_moving(m, &mv, *a, &change, r, err)
			 : m->ops->attach(m->ctx, &mv.device, a, &mv.ends, r, err);
	rec_fini(&rec_link_change, &change);
	settle(m, &mv.device);
	return rc == 0 && a->stage.v == ATTACH_UPDATE && !a->change ? 1 : rc;
}

/* fds: the pod's namespace, and an RDMA socket inside it. */
[[nodiscard]] static int serve_rdma(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	const struct device_rdma *rdma = request;
	struct device_result *r = result;
	cleanup_nl struct nl pod = {};
	int rc;

	if (!m->ops->rdma)
		return err_set(err, ERR_INVALID, "manager '%s' does not support device.rdma",
			m->ops->type->name);
	if (netns_check(fds[0], m->host->netns_fd, err) < 0 ||
		netns_check_socket(fds[1], NETLINK_RDMA, fds[0], m->host->netns_fd, err) < 0 ||
		nl_init_rdma(&pod, fds[1], err) < 0 ||
		manager_device_open(m->ops, m->host, rdma->allocation, &d, err) < 0)
		return -1;
	r->device = xcalloc(1, sizeof(*r->device));
	rc = m->ops->rdma(m->ctx, &d, rdma, &pod, fds[0], r->device, err);
	settle(m, &d);
	if (rc == 0)
		manager_read_files(m, rdma->allocation, r->device, &r->files);
	return take_unfinished(rc, &r->unfinished, err);
}

[[nodiscard]] static int serve_detach(
	struct manager *m, const void *request, int *fds, void *result, struct err *err)
{
	const struct device_attach *a = request;
	struct device_free_result *r = result;
	cleanup_moving struct moving mv = {};
	int rc;

	if (moving_init(m, request, fds, &mv, err) < 0)
		return -1;
	stop_watches(m, a->allocation);
	rc = (is_member(&mv, a) ? bond_member_detach : m->ops->detach)(
		m->ctx, &mv.device, a, &mv.ends, err);
	if (rc >= 0 && rc != MANAGER_UNFINISHED && mv.pod.sock)
		link_setup_clean(&mv.pod, a->allocation->config, a->if_name);
	settle(m, &mv.device);
	return take_unfinished(rc, &r->unfinished, err);
}

[[nodiscard]] static int serve_reclaim(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	struct device_reclaim_result *r = result;
	int rc;

	if (manager_device_open(m->ops, m->host, request, &d, err) < 0)
		return -1;
	rc = m->ops->reclaim(m->ctx, &d, err);
	/* A container can keep the namespace of an ended sandbox alive, and with it the link and its addresses. */
	if (rc > 0 && d.alloc->link &&
		link_delete_at_place(&m->host->nl, d.alloc->link, d.mark, err) < 0)
		rc = -1;
	settle(m, &d);
	r->not_found = (struct rec_bool){rc > 0, rc > 0};
	return rc;
}

/* --- what has become of a device ---------------------------------------------------------- */

/* A device that was created again at once may differ in nothing else. */
static void verify_files(
	const struct manager *m, const struct device_alloc *a, struct device_verdict *ret)
{
	cleanup_file_numbers struct file_numbers present = {};

	if (ret->lost || a->files.n == 0)
		return;
	manager_read_files(m, a, a->device, &present);
	if (file_numbers_have_all(&a->files, &present))
		return;
	ret->lost = xstrdup("its device files were created again");
	ret->is_back = (struct rec_bool){true, true};
}

int manager_verify(struct manager *m, const struct device_alloc *a, struct device_verdict *ret,
	struct err *err)
{
	cleanup_manager_device struct manager_device d = {};
	cleanup_strlist struct strlist changes = {};

	if (manager_device_open(m->ops, m->host, a, &d, err) < 0 ||
		(m->ops->verify && m->ops->verify(m->ctx, &d, ret, err) < 0))
		return -1;
	verify_files(m, a, ret);
	if (a->in_sandbox.v && !ret->lost) {
		if (m->ops->type->moves_link && config_has_routing(a->config) &&
			update_node_net(m, err) < 0)
			return -1;
		link_view_compare(m, &d, &changes);
	}
	ret->is_outdated = (struct rec_bool){changes.n > 0, changes.n > 0};
	fit_message(ret->lost);
	fit_message(ret->impaired);
	if (ret->lost)
		stop_watches(m, a);
	else if (a->in_sandbox.v && lacks_router_watch(m, a))
		ret->wants_watch = (struct rec_bool){true, true};
	else if (router_watch_take_update(&m->host->router_watches, a))
		ret->is_outdated = (struct rec_bool){true, true};
	if (!ret->lost && a->link && !config_is_member(a->config) &&
		router_watch_runs(&m->host->router_watches, a)) {
		ret->link = xcalloc(1, sizeof(*ret->link));
		if (link_addresses_at_place(&m->host->nl, a->link, &ret->link->addresses, err) <
			0)
			return -1;
	}
	suspects_judged(&m->host->suspects, d.name, ret);
	return 0;
}

[[nodiscard]] static int serve_verify(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	return manager_verify(m, request, result, err);
}

[[nodiscard]] static int serve_mend(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	cleanup_manager_device struct manager_device d = {};

	if (!m->ops->mend)
		return err_set(err, ERR_INVALID, "manager '%s' does not support device.mend",
			m->ops->type->name);
	return manager_device_open(m->ops, m->host, request, &d, err) < 0
		       ? -1
		       : m->ops->mend(m->ctx, &d, result, err);
}

[[nodiscard]] static int serve_watch(
	struct manager *m, const void *request, int *fds, void *result UNUSED, struct err *err)
{
	const struct device_alloc *a = request;

	if (netns_check_socket(fds[0], NETLINK_ROUTE, -1, m->host->netns_fd, err) < 0)
		return -1;
	if (!lacks_router_watch(m, a))
		return link_watch_start(
			&m->host->watches, &m->loop, &m->host->nl, a, take_fd(&fds[0]), err);
	if (router_watch_start(&m->host->router_watches, &m->loop, a, take_fd(&fds[0]), err) <
		0)
		return -1;
	/* the next verdict may ask for an update, or for another socket for the carrier */
	suspects_add(&m->host->suspects, a->device->name);
	return 0;
}

[[nodiscard]] static int serve_audit(
	struct manager *m, const void *request, int *fds UNUSED, void *result, struct err *err)
{
	const struct device_audit *audit = request;

	return manager_find_leftovers(m->ops, m->ctx, m->host, &audit->claim_uids, result, err);
}

[[nodiscard]] static int serve_count(struct manager *m, const void *request, int *fds UNUSED,
	void *result, struct err *err UNUSED)
{
	const struct device_count *count = request;
	struct device_count_result *r = result;

	r->devices.v = xcalloc(count->devices.n, sizeof(*r->devices.v));
	r->devices.n = count->devices.n;
	for (size_t i = 0; i < count->devices.n; i++)
		if (count->devices.v[i].link)
			link_count(&m->host->nl, count->devices.v[i].link, &r->devices.v[i]);
	if (m->ops->count_ports)
		m->ops->count_ports(m->ctx, count, r->devices.v);
	return 0;
}

/* --- serving ------------------------------------------------------------------------------ */

static const struct {
	operation *run;
	const char *done[MANAGER_UNFINISHED +
			 1]; /* what the log says, by what it has returned; NULL: nothing */
} operations[API_METHOD_MAX] = {
	[API_DEVICE_OBSERVE] = {serve_observe, {NULL}},
	[API_DEVICE_SETUP] = {serve_setup, {"device set up"}},
	[API_DEVICE_RECOVER] = {serve_recover, {"device recovered"}},
	[API_DEVICE_FREE] = {serve_free, {"device freed"}},
	[API_DEVICE_CHECK] = {serve_check, {NULL}},
	[API_DEVICE_ATTACH] = {serve_attach, {"device attached"}},
	[API_DEVICE_SURVEY] = {serve_survey, {NULL}},
	[API_DEVICE_ASK] = {serve_ask, {NULL}},
	[API_DEVICE_ASK_ALONE] = {serve_ask_alone, {NULL}},
	[API_DEVICE_RDMA] = {serve_rdma, {NULL}},
	[API_DEVICE_DETACH] = {serve_detach,
		{"device detached",
			"device is not in the sandbox any more: nothing to detach"}},
	[API_DEVICE_RECLAIM] = {serve_reclaim,
		{"device reclaimed", "nothing of the device is on the host"}},
	[API_DEVICE_VERIFY] = {serve_verify, {NULL}},
	[API_DEVICE_MEND] = {serve_mend, {NULL}},
	[API_DEVICE_WATCH] = {serve_watch, {NULL}},
	[API_DEVICE_READ] = {serve_read, {NULL}},
	[API_DEVICE_AUDIT] = {serve_audit, {NULL}},
	[API_DEVICE_COUNT] = {serve_count, {NULL}},
};

/* What a line of the log says of a call. The line is written after the answer, which lets go of the
 * request, so that nobody waits for it. */
struct log_line {
	char *device, *claim, *share, *sandbox;
};

static void log_line_init(enum api_method method, const void *request, struct log_line *ret)
{
	const bool moves = method == API_DEVICE_ATTACH || method == API_DEVICE_DETACH;
	const struct device_attach *attach = moves ? request : NULL;
	const struct device_alloc *a = moves ? attach->allocation : request;

	*ret = (struct log_line){};
	if (!operations[method].done[0])
		return;
	ret->device = xstrdup(a->device->name);
	ret->claim = xstrdup(a->claim_uid);
	ret->share = xstrdup_opt(a->share_id);
	ret->sandbox = moves ? xstrdup(attach->sandbox_id) : NULL;
}

static void log_line_fini(struct log_line *line)
{
	free(line->device);
	free(line->claim);
	free(line->share);
	free(line->sandbox);
}
#define cleanup_log_line __attribute__((cleanup(log_line_fini)))

[[nodiscard]] static int check_can_serve(
	const struct manager *m, const struct rpc_call *call, struct err *err)
{
	if (m->statd.state != STATD_READY)
		return manager_not_ready(m, err);
	if (rpc_call_left_ms(call) == 0)
		return err_set(err, ERR_DEADLINE, "waited behind other calls for too long");
	return 0;
}

static void serve(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const enum api_method method = rpc_call_method(call);
	const struct rec_desc *desc = api_method_info(method)->result;
	cleanup_log_line struct log_line line = {};
	void *result = xcalloc(1, desc->size);
	struct manager *m = ctx;
	struct err err = ERR_INIT;
	int rc = check_can_serve(m, call, &err);

	log_line_init(method, request, &line);
	if (rc == 0)
		rc = operations[method].run(m, request, fds, result, &err);
	if (rc < 0)
		rpc_reply_err(call, &err);
	else
		rpc_reply(call, result, NULL);
	rec_fini(desc, result);
	free(result);
	if (m->host->is_changed)
		manager_look_soon(m);
	if (m->host->suspects.due.n > 0)
		manager_report_news(m);
	if (rc >= 0 && operations[method].done[rc])
		LOG(INFO,
			FIELDS(F("device", line.device), F("claim", line.claim),
				F("share", line.share), F("sandbox", line.sandbox)),
			"%s", operations[method].done[rc]);
}

const struct rpc_service manager_calls[N_MANAGER_CALLS] = {
	{API_MANAGER_CONFIGURE, manager_on_configure},
	{API_DEVICE_RESTORE, manager_on_restore},
	{API_DEVICE_OBSERVE, serve},
	{API_DEVICE_SETUP, serve},
	{API_DEVICE_RECOVER, serve},
	{API_DEVICE_FREE, serve},
	{API_DEVICE_CHECK, serve},
	{API_DEVICE_ATTACH, serve},
	{API_DEVICE_SURVEY, serve},
	{API_DEVICE_ASK, serve},
	{API_DEVICE_ASK_ALONE, serve},
	{API_DEVICE_RDMA, serve},
	{API_DEVICE_DETACH, serve},
	{API_DEVICE_RECLAIM, serve},
	{API_DEVICE_VERIFY, serve},
	{API_DEVICE_MEND, serve},
	{API_DEVICE_WATCH, serve},
	{API_DEVICE_READ, serve},
	{API_DEVICE_AUDIT, serve},
	{API_DEVICE_COUNT, serve},
};
