/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/summary/pod_problems.h"

#include <time.h>

#include "common/kube/objects/node_config.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/record/multus_keys.h"
#include "statctl/relay/relay.h"

#define MAX_LISTED  100
#define MAX_REFUSED 16 /* each costs a request */
#define SLOW_S      60 /* a pod that has been Pending for so long has a problem */

JSON_MASK(owner_mask, {"namespace", NULL}, {"name", NULL}, {"uid", NULL},
	{"creationTimestamp", NULL});
JSON_MASK(requests_mask, {"requests", NULL});
JSON_MASK(claim_spec_mask, {"devices", &requests_mask});
JSON_MASK(result_mask, {"driver", NULL}, {"pool", NULL}, {"adminAccess", NULL});
JSON_MASK(results_mask, {"results", &result_mask});
JSON_MASK(allocation_mask, {"devices", &results_mask});
JSON_MASK(device_status_mask, {"driver", NULL}, {"conditions", NULL});
JSON_MASK(claim_status_mask, {"allocation", &allocation_mask}, {"reservedFor", &owner_mask},
	{"devices", &device_status_mask});
JSON_MASK(claim_mask, {"metadata", &owner_mask}, {"spec", &claim_spec_mask},
	{"status", &claim_status_mask});
JSON_MASK(container_mask, {"resources", NULL});
JSON_MASK(pod_spec_mask, {"containers", &container_mask}, {"initContainers", &container_mask},
	{"resourceClaims", NULL});
JSON_MASK(pending_status_mask, {"conditions", NULL}, {"resourceClaimStatuses", NULL},
	{"extendedResourceClaimStatus", NULL});
JSON_MASK(pending_mask, {"metadata", &owner_mask}, {"spec", &pod_spec_mask},
	{"status", &pending_status_mask});
JSON_MASK(warning_mask, {"involvedObject", &owner_mask}, {"reason", NULL}, {"message", NULL});

const struct json_mask *const pod_problems_claim_mask = &claim_mask,
			      *const pod_problems_pod_mask = &pending_mask,
			      *const pod_problems_event_mask = &warning_mask;

void pod_problems_init(struct pod_problems *p, const char *driver_name)
{
	*p = (struct pod_problems){driver_name, json_object(), json_object(), json_object(),
		json_object(), json_array(), json_object(), json_object()};
}

/* The caller frees the result. */
static char *full_name(const json_t *object, const char *name)
{
	return xasprintf(
		"%s/%s", text_at(json_object_get(object, "metadata"), "namespace"), name);
}

static void add_problem(
	struct pod_problems *p, const char *pod, const char *reason, const char *message)
{
	cleanup_free char *text = xasprintf("%s%s%s", reason, *message ? ": " : "", message);

	str_sanitize(text);
	if (!json_object_get(p->problems, pod))
		(void)json_object_set_new(p->problems, pod, json_string(text));
}

/* --- claims ------------------------------------------------------------------------------- */

/* Some conditions are True with a reason that names a flaw. A pod that only starts counts when it has been Pending for long. */
static bool is_problem(const json_t *condition)
{
	static const char *const flaws[] = {"Impaired", "AddressConflict", "LeaseLost"},
				 *const of_start[] = {"NotAttached", "NotPrepared"};
	const char *reason = text_at(condition, "reason");

	if (str_is_one_of(reason, of_start, ARRAY_SIZE(of_start)))
		return false;
	return str_equal(text_at(condition, "status"), "False") ||
	       str_is_one_of(reason, flaws, ARRAY_SIZE(flaws)) ||
	       str_has_suffix(reason, "Outdated");
}

/* Some problems leave the reason at Ready and show only in the message. k8s/kubectl-netclaim has the same list. */
static bool is_minor_problem(const json_t *condition)
{
	static const char *const harmless[] = {
		"Device is ready",
		/* The queue is reserved, but not leased. A claim that needs the lease is refused instead. */
		"leasing RX queue ",
		/* Release 0.5.0 and older ones write these two only to say what they have done. */
		"its ipvlan mode is ",
		"BPF programs of the host were detached:",
	};
	const char *message = text_at(condition, "message");

	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		if (str_has_prefix(message, harmless[i]))
			return false;
	return *message && str_equal(text_at(condition, "reason"), "Ready");
}

static bool is_long_ago(const char *timestamp)
{
	struct tm then = {0};

	return strptime(timestamp, "%Y-%m-%dT%H:%M:%SZ", &then) &&
	       wall_ms() / 1000 - timegm(&then) >= SLOW_S;
}

/* Such a pod may be Running: the second pod of a claim can start without the device. */
static bool stays_unattached(const json_t *condition)
{
	return str_equal(text_at(condition, "reason"), "NotAttached") &&
	       is_long_ago(text_at(condition, "lastTransitionTime"));
}

static void add_conditions(struct pod_problems *p, const char *pod, const json_t *conditions)
{
	JSON_FOR_EACH (condition, conditions) {
		const char *message = text_at(condition, "message");

		if (is_problem(condition))
			add_problem(p, pod, text_at(condition, "reason"), message);
		else if (stays_unattached(condition))
			(void)json_object_set_new(p->minor, pod,
				json_string(
					"it has lacked an interface for more than a minute"));
		else if (is_minor_problem(condition) && !json_object_get(p->minor, pod))
			(void)json_object_set_new(p->minor, pod, json_string(message));
	}
}

/* The kubelet prepares a claim for the first of its pods only. */
static void add_further_users(struct pod_problems *p, const json_t *claim, const json_t *users)
{
	for (size_t i = 1; i < json_array_size(users); i++) {
		cleanup_free char *pod =
			full_name(claim, text_at(json_array_get(users, i), "name"));
		cleanup_free char *problem = xasprintf("the pod %s uses its claim too",
			text_at(json_array_get(users, 0), "name"));

		add_problem(p, pod, problem, "a device can be in one pod at a time");
	}
}

void pod_problems_add_claim(void *ctx, const json_t *claim)
{
	struct pod_problems *p = ctx;
	const json_t *status = json_object_get(claim, "status");
	cleanup_free char *name = full_name(claim, object_name(claim));
	cleanup_free char *pod = full_name(claim,
		text_at(json_array_get(json_object_get(status, "reservedFor"), 0), "name"));
	const char *node = NULL; /* a DRA pool has the name of its node */
	bool is_ours = false;

	JSON_FOR_EACH (request, json_object_get(json_at(claim, "spec", "devices"), "requests"))
		is_ours |= str_has_suffix(
			text_at(json_object_get(request, "exactly"), "deviceClassName"),
			p->driver_name);
	JSON_FOR_EACH (
		result, json_object_get(json_at(status, "allocation", "devices"), "results"))
		if (str_equal(text_at(result, "driver"), p->driver_name) &&
			!json_is_true(json_object_get(result, "adminAccess")))
			node = text_at(result, "pool");
	if (is_ours || node)
		(void)json_object_set_new(p->wanted, name,
			json_string(text_at(json_object_get(claim, "metadata"), "uid")));
	if (!node || json_array_size(json_object_get(status, "reservedFor")) == 0)
		return;
	(void)json_object_set_new(p->served, pod, json_string(node));
	add_further_users(p, claim, json_object_get(status, "reservedFor"));
	JSON_FOR_EACH (device, json_object_get(status, "devices"))
		if (str_equal(text_at(device, "driver"), p->driver_name))
			add_conditions(p, pod, json_object_get(device, "conditions"));
}

/* --- nodes -------------------------------------------------------------------------------- */

void pod_problems_add_node(void *ctx, const json_t *node)
{
	struct pod_problems *p = ctx;

	if (!object_is_ready(node))
		(void)json_object_set_new(p->down, object_name(node), json_true());
}

/* A node that is not Ready cannot update its claims, so the problems that they report are replaced. */
static void add_pods_of_down_nodes(struct pod_problems *p)
{
	JSON_FOR_EACH_MEMBER (pod, node, p->served)
		if (json_object_get(p->down, json_string_value(node))) {
			cleanup_free char *problem =
				xasprintf("its node %s is not Ready", json_string_value(node));

			(void)json_object_del(p->problems, pod);
			add_problem(p, pod, problem, "");
		}
}

/* --- Pending pods ------------------------------------------------------------------------- */

void pod_problems_add_pending(void *ctx, const json_t *pod)
{
	struct pod_problems *p = ctx;

	(void)json_array_append_new(p->pending, json_shared(pod));
}

void pod_problems_add_event(void *ctx, const json_t *event)
{
	static const char *const reasons[] = {
		"PrepareFailed", "PrepareWaiting", "AttachFailed", "AttachWaiting"};
	struct pod_problems *p = ctx;

	if (str_is_one_of(text_at(event, "reason"), reasons, ARRAY_SIZE(reasons)))
		(void)json_object_set_new(p->events,
			text_at(json_object_get(event, "involvedObject"), "uid"),
			json_shared(event));
}

static bool is_about_annotation(const json_t *event)
{
	return str_equal(text_at(event, "reason"), "AttachFailed") &&
	       strstr(text_at(event, "message"), MULTUS_NETWORKS);
}

/* An Event outlives its pod, so only the pod shows whether it still counts. */
void pod_problems_read_refused(struct pod_problems *p)
{
	struct relay_list lists[MAX_REFUSED];
	cleanup_strlist struct strlist paths = {0};

	JSON_FOR_EACH_MEMBER (uid, event, p->events) {
		const json_t *pod = json_object_get(event, "involvedObject");
		struct err err;

		if (!is_about_annotation(event) || paths.n == MAX_REFUSED ||
			check_dns_label(text_at(pod, "namespace"), &err) < 0 ||
			check_dns_subdomain(text_at(pod, "name"), &err) < 0)
			continue;
		strlist_printf(&paths,
			"/api/v1/pods?fieldSelector=status.phase=Running,metadata.namespace=%s,metadata.name=%s",
			text_at(pod, "namespace"), text_at(pod, "name"));
		lists[paths.n - 1] = (struct relay_list){.path = paths.v[paths.n - 1],
			.mask = &pending_mask,
			.each = pod_problems_add_pending,
			.ctx = p};
	}
	if (paths.n > 0)
		relay_read_lists(lists, paths.n);
	for (size_t i = 0; i < paths.n; i++)
		json_decref(lists[i].items);
}

static bool names_network(const struct pod_problems *p, const json_t *containers)
{
	JSON_FOR_EACH (container, containers)
		JSON_FOR_EACH_MEMBER (
			resource, amount, json_at(container, "resources", "limits"))
			if (strstr(resource, p->driver_name))
				return true;
	return false;
}

static bool names_claim(const struct pod_problems *p, const json_t *pod, const json_t *claims)
{
	JSON_FOR_EACH (claim, claims) {
		cleanup_free char *name = full_name(pod, text_at(claim, "resourceClaimName"));

		if (json_object_get(p->wanted, name))
			return true;
	}
	return false;
}

/* An Event of an attach is about the pod, and one of a prepare about its claim. Returns NULL if there is none. */
static const json_t *find_event(const struct pod_problems *p, const json_t *pod)
{
	const json_t *status = json_object_get(pod, "status");
	const json_t *const lists[] = {json_at(pod, "spec", "resourceClaims"),
		json_object_get(status, "resourceClaimStatuses")};
	const json_t *event =
		json_object_get(p->events, text_at(json_object_get(pod, "metadata"), "uid"));
	cleanup_free char *extended =
		full_name(pod, text_at(json_object_get(status, "extendedResourceClaimStatus"),
				       "resourceClaimName"));

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		JSON_FOR_EACH (claim, lists[i]) {
			cleanup_free char *name =
				full_name(pod, text_at(claim, "resourceClaimName"));

			if (!event)
				event = json_object_get(p->events, text_at(p->wanted, name));
		}
	return event ? event : json_object_get(p->events, text_at(p->wanted, extended));
}

static bool is_slow(const json_t *pod)
{
	return is_long_ago(text_at(json_object_get(pod, "metadata"), "creationTimestamp"));
}

/* A pod whose sandbox is ready waits for something else, such as its image, unless its containers are refused. */
static void judge_pending(struct pod_problems *p, const json_t *pod)
{
	const json_t *spec = json_object_get(pod, "spec"),
		     *status = json_object_get(pod, "status"),
		     *scheduled = find_condition(status, "PodScheduled");
	const json_t *event = find_event(p, pod);
	const bool has_sandbox = str_equal(
		text_at(find_condition(status, "PodReadyToStartContainers"), "status"), "True");
	cleanup_free char *name = full_name(pod, object_name(pod));

	if (is_about_annotation(event))
		add_problem(p, name, text_at(event, "reason"), text_at(event, "message"));
	if (!names_network(p, json_object_get(spec, "containers")) &&
		!names_network(p, json_object_get(spec, "initContainers")) &&
		!names_claim(p, pod, json_object_get(spec, "resourceClaims")) &&
		!names_claim(p, pod, json_object_get(status, "resourceClaimStatuses")))
		return;
	if (str_equal(text_at(scheduled, "status"), "False"))
		add_problem(p, name, "not scheduled", text_at(scheduled, "message"));
	else if (event && !has_sandbox)
		add_problem(p, name, text_at(event, "reason"), text_at(event, "message"));
	else if (is_slow(pod) && !has_sandbox)
		add_problem(p, name, "it has waited for its node for more than a minute", "");
}

json_t *pod_problems_end(struct pod_problems *p, const json_t *left)
{
	const json_t *names = json_object_get(left, "names");
	const json_int_t n_unnamed = MAX(json_integer_value(json_object_get(left, "count")) -
						 (json_int_t)json_array_size(names),
		0);
	json_t *listed = json_array(), *result;

	add_pods_of_down_nodes(p);
	JSON_FOR_EACH (pod, p->pending)
		judge_pending(p, pod);
	JSON_FOR_EACH (name, names)
		if (json_is_string(name))
			add_problem(p, json_string_value(name), "left by Multus",
				"its networks are at risk: delete the pod, or replace a static pod with a DaemonSet");
	/* last, so that they hide no graver problem */
	JSON_FOR_EACH_MEMBER (pod, message, p->minor)
		add_problem(p, pod, json_string_value(message), "");
	JSON_FOR_EACH_MEMBER (pod, problem, p->problems)
		if (json_array_size(listed) < MAX_LISTED)
			(void)json_array_append_new(
				listed, json_pack("{ss so}", "pod", pod, "problem",
						json_shared(problem)));
	result = json_pack("{sI sI so}", "withDevices", (json_int_t)json_object_size(p->served),
		"withProblems", (json_int_t)json_object_size(p->problems) + n_unnamed,
		"problems", listed);
	json_decref(p->served);
	json_decref(p->wanted);
	json_decref(p->problems);
	json_decref(p->minor);
	json_decref(p->pending);
	json_decref(p->events);
	json_decref(p->down);
	return result;
}
