/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/unserved.h"

#include "common/wire/api_diagnosis.h"
#include "common/base/log.h"
#include "statd/config/networks.h"
#include "statd/goals/requests.h"
#include "statd/plan/claim_annotation.h"

struct counting {
	struct statd *s;
	struct rpc_call *call;
	struct pod_attach pod; /* a copy */
	int netns_fd;
	struct strlist unserved; /* the entries, as NAMESPACE/NAME */
};

/* A device of the annotation has its name from the entry. A device whose name comes from a pattern, as net1 from net%d,
 * belongs to another request of the pod, and does not count. */
static bool has_link_for(const struct statd *s, const char *pod_uid, const char *if_name)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod_uid)
		if (row->config && str_equal(row->config->pod_if_name, if_name) &&
			!learnt_of(row->config)->name_pattern)
			return true;
	return false;
}

static size_t count_devices_without_link(const struct statd *s, const char *pod_uid)
{
	size_t n = 0;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod_uid)
		n += config_driver(row->config) != NULL;
	return n;
}

/* A device for DPDK has no interface, also when Multus has served the pod, so none is expected for it. */
static bool is_for_user_space(const struct statd *s, const char *full_name, const char *name)
{
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks)
		if (config_driver(network->pool.parameters) &&
			(strlist_has(&network->definitions, full_name) ||
				strlist_has(&network->definitions, name)))
			return true;
	return false;
}

static void list_unserved(const struct statd *s, const struct pod_attach *pod,
	const struct selections *entries, struct strlist *ret)
{
	size_t n_without_link = count_devices_without_link(s, pod->pod_uid);

	for (size_t i = 0; i < entries->n; i++) {
		const struct selection *entry = &entries->v[i];
		cleanup_free char *if_name = selection_if_name(entries, i),
				  *name = xasprintf("%s/%s", entry->namespace, entry->name);

		if (has_link_for(s, pod->pod_uid, if_name))
			continue;
		if (n_without_link > 0)
			n_without_link--;
		else if (!pod->is_older.v || !is_for_user_space(s, name, entry->name))
			strlist_add(ret, name);
	}
}

static void refuse_sandbox(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, struct err *err)
{
	str_sanitize(err->message);
	LOG(ERROR,
		FIELDS(F("pod", pod->pod_uid), F("sandbox", pod->sandbox_id),
			F("err", err->message)),
		"the pod lacks networks of its annotation");
	event_pod(&s->events, pod->pod_namespace, pod->pod_name, pod->pod_uid,
		EVENT_ATTACH_FAILED, err->message);
	history_pod_error(&s->history, pod, err->message);
	rpc_reply_err(call, err);
}

static void on_counted(
	void *ctx, const struct err *failure, const void *result, int *fds UNUSED)
{
	const struct netns_findings *count = result;
	struct counting *c = ctx;
	cleanup_free char *names = strlist_join(&c->unserved, ", ");
	struct err err;

	if (failure || c->s->stopping) {
		rpc_refuse(c->call, ERR_UNAVAILABLE, "counting the pod's interfaces: %s",
			failure ? failure->message : "statd stops");
	} else if (count->n_links.v > (int64_t)c->unserved.n) { /* one is the cluster's */
		attach_start(c->s, c->call, &c->pod, &c->netns_fd);
	} else {
		(void)err_set(&err, ERR_INVALID,
			"the annotation " MULTUS_NETWORKS
			" names %.130s, but the pod has no claim for that, and lacks the interface. "
			"Check that a network lists each of these in its definitions, and delete the pod: a new pod gets the claim. A static pod, or a pod of another scheduler, cannot use this annotation.",
			names);
		refuse_sandbox(c->s, c->call, &c->pod, &err);
	}
	close_fd(&c->netns_fd);
	strlist_fini(&c->unserved);
	rec_fini(api_method_info(API_POD_ATTACH)->request, &c->pod);
	free(c);
}

/* Returns whether it has an entry without a device of netclaim. */
[[nodiscard]] static int read_entries(const struct statd *s, const struct pod_attach *pod,
	struct strlist *ret, struct err *err)
{
	struct selections entries = {};
	const int rc = annotation_parse(
		pod->networks, pod->pod_namespace ? pod->pod_namespace : "", &entries, err);

	if (rc == 0)
		list_unserved(s, pod, &entries, ret);
	selections_fini(&entries);
	return rc < 0 ? err_wrap(err, "the pod's annotation " MULTUS_NETWORKS) : ret->n > 0;
}

void unserved_check(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd)
{
	struct strlist unserved = {};
	struct rpc_conn *netnsd = peer_conn(&s->peers, PEER_NETNSD);
	struct counting *c;
	struct err err;
	const int rc = pod->networks ? read_entries(s, pod, &unserved, &err) : 0;

	if (rc == 0) {
		attach_start(s, call, pod, netns_fd);
		return;
	}
	if (rc < 0) {
		refuse_sandbox(s, call, pod, &err);
		return;
	}
	c = NEW(struct counting, .s = s, .call = call, .netns_fd = take_fd(netns_fd),
		.unserved = unserved);
	rec_copy(api_method_info(API_POD_ATTACH)->request, &c->pod, pod);
	(void)rpc_start(s->loop, netnsd, API_NETNS_READ,
		&(struct netns_read){.counts_links = {true, true}}, &c->netns_fd, 0, on_counted,
		c);
}
