/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/trial.h"

#include <strings.h>

#include "common/base/ip.h"
#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statctl/output/results.h"
#include "statctl/planning/network_change.h"

/* --- whether a pod may be started --------------------------------------------------------- */

static char *why_skipped(const json_t *pool, int64_t n_free_addresses, const char *namespace)
{
	const json_t *settings = json_object_get(pool, "settings"),
		     *parameters = json_object_get(settings, "parameters");
	const json_t *interface = json_object_get(parameters, "interface"),
		     *vf = json_object_get(parameters, "vf");

	if (!settings)
		return xstrdup(
			"the node does not have this network yet, or runs a netclaim older than 0.6.0");
	if (*text_at(pool, "whyUnavailable"))
		return xstrdup(text_at(pool, "whyUnavailable"));
	if (json_object_get(settings, "address") || json_object_get(interface, "addresses") ||
		json_object_get(interface, "hardwareAddr") || json_object_get(vf, "mac") ||
		json_object_get(vf, "guid") || json_object_get(parameters, "ipv4Addr") ||
		json_object_get(parameters, "ipv6Addr"))
		return xstrdup(SKIPPED_FIXED);
	if (n_free_addresses < 2)
		return xstrdup(
			"the network has fewer than two free addresses, and a test never takes the last one");
	if (json_integer_value(json_object_get(pool, "freeDevices")) < 2)
		return xstrdup(
			"the node has fewer than two free devices of the network, and a test never takes the last one");
	if (!network_allows_namespace(settings, namespace))
		return xasprintf("its limits do not allow the namespace %s%s", namespace,
			str_equal(namespace, RUN_NAMESPACE)
				? ""
				: ": name one that they allow with -n");
	return NULL;
}

void trial_init(struct trial *ret, const char *node, const json_t *pool,
	int64_t n_free_addresses, const char *namespace)
{
	*ret = (struct trial){
		.network = xstrdup(text_at(pool, "name")),
		.settings = json_shared(json_object_get(pool, "settings")),
		.skipped = why_skipped(pool, n_free_addresses, namespace),
		.pod.node = node,
		.why_no_peer = "the test has no other pod of this network",
	};
}

void trial_fini(struct trial *trial)
{
	free(trial->network);
	free(trial->skipped);
	json_decref(trial->settings);
	json_decref(trial->routers);
	own_pod_fini(&trial->pod);
}

/* --- the peer ----------------------------------------------------------------------------- */

/* Adds the first address of the other pod in each of this pod's subnets. Without addresses the link-local one serves. */
static json_t *addresses_in_reach(const json_t *own, const json_t *other)
{
	const json_t *own_addresses = json_object_get(own, "addresses");
	json_t *found = json_array();
	struct ip_prefix subnet, address;

	JSON_FOR_EACH (mine, own_addresses)
		JSON_FOR_EACH (theirs, json_object_get(other, "addresses"))
			if (ip_prefix_parse(json_string_value(mine), &subnet) &&
				ip_prefix_parse(json_string_value(theirs), &address) &&
				ip_prefix_has(&subnet, &address)) {
				(void)json_array_append_new(
					found, json_string(ip_address_text(&address).s));
				break;
			}
	if (json_array_size(own_addresses) == 0 && *text_at(own, "linkLocal") &&
		ip_prefix_parse(text_at(other, "linkLocal"), &address))
		(void)json_array_append_new(found, json_string(ip_address_text(&address).s));
	return found;
}

static bool routes_for_pods(const json_t *settings)
{
	return strncasecmp(text_at(settings, "mode"), "l3", strlen("l3")) == 0;
}

json_t *trial_choose_peer(struct trial *all, size_t n, size_t at)
{
	struct trial *own = &all[at];

	if (json_is_true(json_object_get(own->settings, "nodeLocal")) ||
		routes_for_pods(own->settings)) {
		own->why_no_peer =
			"with nodeLocal, or with ipvlan in the mode l3, pods of two nodes are not neighbors";
		return NULL;
	}
	for (size_t i = 1; own->routers && i < n; i++) {
		const struct trial *other = &all[(at + i) % n];
		json_auto_t *addresses = addresses_in_reach(own->routers, other->routers);

		if (!str_equal(other->network, own->network) || !other->routers)
			continue;
		own->why_no_peer = "the test has no two pods with addresses in one subnet";
		if (json_array_size(addresses) > 0) {
			own->peer = other;
			return json_pack("{sO}", "peers", addresses);
		}
	}
	return NULL;
}

/* --- the checks --------------------------------------------------------------------------- */

static json_t *make_check(const char *result, const char *word, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* word is for the table. */
static json_t *make_check(const char *result, const char *word, const char *fmt, ...)
{
	cleanup_buf struct buf reason = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&reason, fmt, ap);
	va_end(ap);
	if (reason.len)
		str_sanitize(reason.data);
	return json_pack("{ss ss ss*}", "result", result, "summary", word, "reason",
		reason.len ? reason.data : NULL);
}

#define GOOD_CHECK(word) make_check(RESULT_GOOD, word, "%s", "")

static bool is_set(const json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

/* The first host that has answered neither ARP nor a ping, or NULL. */
static const json_t *find_silent(const json_t *probed)
{
	JSON_FOR_EACH (host, json_object_get(probed, "hosts"))
		if (!is_set(host, "answers") && !is_set(host, "isNeighbor"))
			return host;
	return NULL;
}

static bool reaches_peer(const struct trial *t)
{
	return t->peer && !t->pod.failure && !find_silent(t->pod.answer);
}

/* Says that the node is in another subnet than the pod. The caller frees the result, which is "" if that is not known. */
static char *compare_subnets(const struct trial *t)
{
	const struct ip_prefix own = ip_prefix_from(json_string_value(json_array_get(
				       json_object_get(t->routers, "addresses"), 0))),
			       subnet = ip_prefix_subnet(&own);
	const char *other = NULL;
	struct ip_prefix address;

	JSON_FOR_EACH (each, t->node_addresses) {
		if (!ip_prefix_parse(text_at(each, "address"), &address) ||
			address.bits != own.bits)
			continue;
		if (ip_prefix_has(&own, &address))
			return xstrdup("");
		other = other ? other : text_at(each, "address");
	}
	return other ? xasprintf(" The node's own address, %s, is outside the subnet %s.",
			       other, ip_prefix_text(&subnet).s)
		     : xstrdup("");
}

/* The causes of a wire on which nothing answers. The caller frees the result. */
static char *explain_silence(const struct trial *t)
{
	const json_int_t vlan = json_integer_value(json_object_get(t->settings, "vlan"));
	const char *type = text_at(t->settings, "type");
	const bool has_own_mac = !str_equal(type, "ipvlan") && !str_equal(type, "nic");
	struct buf text = BUF_INIT;

	if (vlan)
		buf_printf(&text, "Check that the switch passes VLAN %d to this node. ",
			(int)vlan);
	if (has_own_mac)
		buf_puts(&text,
			"A switch or hypervisor may drop frames with other MAC addresses than the node's: allow them there, or use type: ipvlan. ");
	buf_puts(&text, "The parent may also be connected to another network.");
	return buf_take(&text);
}

static json_t *check_address(const struct trial *t)
{
	const json_t *addresses = json_object_get(t->routers, "addresses");

	if (t->skipped)
		return make_check(t->is_unavailable ? RESULT_BAD : RESULT_NOT_CHECKED,
			t->is_unavailable ? "no pod" : "not tested", "%s", t->skipped);
	if (!t->routers)
		return make_check(RESULT_BAD, "no pod", "%s",
			t->pod.failure ? t->pod.failure : "the pod has not answered");
	if (!addresses)
		return make_check(RESULT_NOT_CHECKED, "no interface",
			"the pod has started, but its device has no interface in the kernel that could send packets");
	return GOOD_CHECK(json_is_string(json_array_get(addresses, 0))
				  ? json_string_value(json_array_get(addresses, 0))
				  : "none");
}

static json_t *check_router(const struct trial *t)
{
	const json_t *silent = find_silent(t->routers);
	cleanup_free char *subnets = compare_subnets(t), *causes = explain_silence(t);

	if (json_array_size(json_object_get(t->routers, "hosts")) == 0)
		return make_check(RESULT_GOOD, "none", "%s%s",
			*subnets
				? "the network has no router, so only hosts in its own subnet reach its pods."
				: "",
			subnets);
	if (!silent)
		return GOOD_CHECK("ok");
	if (is_set(silent, "isFiltered"))
		return make_check(RESULT_NOT_CHECKED, "not tested",
			"the network's egress filter allows no ping");
	if (reaches_peer(t))
		return make_check(RESULT_BAD, "silent",
			"the router %s does not answer, although pods on two nodes reach each other.%s Check the network's gateway, subnet and vlan.",
			text_at(silent, "address"), subnets);
	return make_check(RESULT_BAD, "silent", "the router %s does not answer.%s %s%s",
		text_at(silent, "address"), subnets,
		t->peer ? "" : "Check the network's gateway and subnet. ", causes);
}

static json_t *check_peer(const struct trial *t)
{
	const json_t *silent = find_silent(t->pod.answer);
	cleanup_free char *causes = explain_silence(t);

	if (!t->peer || t->pod.failure)
		return make_check(RESULT_NOT_CHECKED, "not tested", "%s",
			t->peer ? t->pod.failure : t->why_no_peer);
	if (!silent)
		return GOOD_CHECK("ok");
	if (is_set(silent, "isFiltered"))
		return make_check(RESULT_NOT_CHECKED, "not tested",
			"the network's egress filter allows no ping");
	if (find_silent(t->routers))
		return make_check(
			RESULT_BAD, "silent", "%s", ""); /* the router's check has the causes */
	if (json_array_size(json_object_get(t->routers, "hosts")) > 0 &&
		find_silent(t->peer->routers))
		return make_check(RESULT_BAD, "silent",
			"the pod on %s does not answer. It does not reach the router either, so the fault is on that node's side.",
			t->peer->pod.node);
	return make_check(RESULT_BAD, "silent", "the pod on %s does not answer. %s",
		t->peer->pod.node, causes);
}

/* Without another pod, the router answers the large packets. */
static json_t *check_mtu(const struct trial *t)
{
	const json_t *probed = t->peer ? t->pod.answer : t->routers;
	const int mtu = (int)json_integer_value(json_object_get(t->routers, "mtu"));
	const int peer_mtu =
		t->peer ? (int)json_integer_value(json_object_get(t->peer->routers, "mtu"))
			: mtu;
	const bool has_filter = json_object_get(t->settings, "ingress") ||
				json_object_get(t->settings, "egress");
	cleanup_free char *word = xasprintf("%d", mtu);
	bool is_tried = false;

	if (t->pod.failure)
		return make_check(RESULT_NOT_CHECKED, "not tested", "%s", t->pod.failure);
	if (find_silent(probed))
		return make_check(RESULT_NOT_CHECKED, "-", "%s", "");
	JSON_FOR_EACH (host, json_object_get(probed, "hosts")) {
		const int largest = (int)json_integer_value(json_object_get(host, "largest"));

		is_tried |= largest > 0;
		if (largest > 0 && largest < mtu && peer_mtu < mtu)
			return make_check(RESULT_BAD, "lost",
				"the pod has the MTU %d, and the pod on %s has %d: give the parents the same MTU, or set the network's mtu",
				mtu, t->peer->pod.node, peer_mtu);
		if (largest > 0 && largest < mtu)
			return make_check(RESULT_BAD, "lost",
				"packets of more than %d bytes are lost, and the pod's MTU is %d: raise the MTU of the %s, or set the network's mtu to %d",
				largest, mtu,
				t->peer ? "switches between the nodes"
					: "switch and the router",
				largest);
	}
	if (is_tried)
		return GOOD_CHECK(word);
	return make_check(RESULT_NOT_CHECKED, "not tested",
		"large packets were not sent, because %s",
		has_filter ? "the network's filter allows no ping"
			   : "no other host answers pings");
}

json_t *trial_judge(const struct trial *t)
{
	json_t *row = json_pack("{ss ss so}", "network", t->network, "node", t->pod.node,
		"address", check_address(t));

	if (json_object_get(t->routers, "addresses"))
		(void)json_object_update_new(
			row, json_pack("{so so so}", "router", check_router(t), "otherNode",
				     check_peer(t), "mtu", check_mtu(t)));
	return row;
}
