/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A plugin is called while the device is still on the host, so there is no network namespace to name. As for
 * other addresses that are no container's, it gets the host's, and CNI_NETNS_OVERRIDE, without which newer plugins
 * refuse that. An IPAM plugin enters no namespace, except that named dhcp.
 *
 * CNI_CONTAINERID and CNI_IFNAME identify what was taken. They never change for a device of a claim, so that DEL
 * finds it whatever happened in between. CNI_IFNAME is the device's name in the pod, because some plugins know an
 * address by the pod's name and that one.
 */
#include "ipam-cni/cni.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/mp.h"

#define CNI_VERSION "1.0.0"
#define MAX_IPS     MAX_LINK_ADDRESSES

/* --- to the plugin ------------------------------------------------------------------------ */

char *cni_type(const struct address_take *take)
{
	cleanup_mp_doc struct mp_doc doc = {};
	char *type = mp_strdup(mp_find(packed_unpack(&doc, take->ipam), "type"));

	return type ? type : xstrdup("");
}

void cni_put_config(const struct address_take *take, struct buf *to)
{
	json_auto_t *config = json_pack("{ss ss ss so}", "cniVersion", CNI_VERSION, "name", take->pool,
		"type", "netclaim", "ipam", packed_open(take->ipam));
	cleanup_free char *text = json_dumps(config, JSON_COMPACT);

	buf_printf(to, "%s\n", text ? text : "");
}

static void put_arg(struct buf *to, const char *name, const char *value)
{
	if (value)
		buf_printf(to, ";%s=%s", name, value);
}

void cni_add_environment(const char *command, const struct address_take *take, const char *path, struct strlist *to)
{
	cleanup_buf struct buf args = BUF_INIT;

	/* the names that the kubelet's runtimes use */
	buf_puts(&args, "IgnoreUnknown=1");
	put_arg(&args, "K8S_POD_NAMESPACE", take->pod_namespace);
	put_arg(&args, "K8S_POD_NAME", take->pod_name);
	put_arg(&args, "K8S_POD_UID", take->pod_uid);
	put_arg(&args, "K8S_POD_INFRA_CONTAINER_ID", take->id);
	strlist_printf(to, "CNI_COMMAND=%s", command);
	strlist_printf(to, "CNI_CONTAINERID=%s", take->id);
	strlist_printf(to, "CNI_IFNAME=%s", take->if_name ? take->if_name : "net1");
	strlist_add(to, "CNI_NETNS=/proc/1/ns/net");
	strlist_add(to, "CNI_NETNS_OVERRIDE=1");
	strlist_printf(to, "CNI_ARGS=%s", args.data);
	strlist_printf(to, "CNI_PATH=%s", path);
	strlist_add(to, "PATH=/usr/sbin:/usr/bin:/sbin:/bin");
}

/* --- its answer --------------------------------------------------------------------------- */

struct cni_ip {
	char *address, *gateway;
};
struct cni_route {
	char *destination, *gateway;
	struct rec_int mtu, adv_mss, priority, table, scope;
};
struct cni_answer {
	struct rec_int code; /* of an error */
	char *message, *details;
	struct REC_LIST(struct cni_ip) ips;
	struct REC_LIST(struct cni_route) routes;
};

static RECORD(rec_ip, struct cni_ip, "an address", NULL, "IP address",
	REC_STR(struct cni_ip, address, "address", REC_REQUIRED, 0, check_ip_prefix, "10.0.0.2/24"),
	REC_STR(struct cni_ip, gateway, "gateway", REC_OPTIONAL, 0, check_ip_address, "of its subnet"));

static RECORD(rec_route, struct cni_route, "a route", NULL, "route",
	REC_STR(struct cni_route, destination, "dst", REC_REQUIRED, 0, check_ip_subnet, "subnet"),
	REC_STR(struct cni_route, gateway, "gw", REC_OPTIONAL, 0, check_ip_address, "next hop"),
	REC_INT(struct cni_route, mtu, "mtu", REC_OPTIONAL, 0, INT64_MAX, "of the path"),
	REC_INT(struct cni_route, adv_mss, "advmss", REC_OPTIONAL, 0, INT64_MAX, "TCP segment size to announce"),
	REC_INT(struct cni_route, priority, "priority", REC_OPTIONAL, 0, INT64_MAX, "metric"),
	REC_INT(struct cni_route, table, "table", REC_OPTIONAL, 0, INT64_MAX, "routing table"),
	REC_INT(struct cni_route, scope, "scope", REC_OPTIONAL, 0, INT64_MAX, "253: the destination is on the link"));

static RECORD(rec_answer, struct cni_answer, "answer", NULL, "result or error of a plugin",
	REC_INT(struct cni_answer, code, "code", REC_OPTIONAL, 0, INT64_MAX, "of an error"),
	REC_STR(struct cni_answer, message, "msg", REC_OPTIONAL, CNI_MAX_OUTPUT, NULL, "of an error"),
	REC_STR(struct cni_answer, details, "details", REC_OPTIONAL, CNI_MAX_OUTPUT, NULL, "of an error"),
	REC_RECS(struct cni_answer, ips, "ips", REC_OPTIONAL, MAX_IPS, struct cni_ip, &rec_ip, "addresses"),
	REC_RECS(struct cni_answer, routes, "routes", REC_OPTIONAL, MAX_LINK_ROUTES, struct cni_route, &rec_route, "routes"));

[[nodiscard]] static int report(struct cni_answer *answer, struct err *err)
{
	const char *details = answer->details && *answer->details ? answer->details : NULL;

	if (!answer->message)
		return err_set(err, ERR_BUSY, "error %lld", (long long)answer->code.v);
	str_sanitize(answer->message);
	if (details)
		str_sanitize(answer->details);
	return err_set(err, ERR_BUSY, "%s%s%s", answer->message, details ? ": " : "", details ? details : "");
}

[[nodiscard]] static int parse(const struct buf *output, struct cni_answer *ret, struct err *err)
{
	json_error_t where;
	json_auto_t *tree = json_loadb(output->data, output->len, JSON_REJECT_DUPLICATES, &where);

	if (!tree)
		return err_set(err, ERR_INTERNAL, "its answer is no JSON: %s", where.text);
	if (rec_decode(&rec_answer, tree, REC_LENIENT, "", NULL, ret, err) < 0) {
		err->kind = ERR_INTERNAL;
		return err_wrap(err, "its answer");
	}
	if (!ret->code.v && !ret->message)
		return 0;
	(void)report(ret, err);
	rec_fini(&rec_answer, ret);
	return -1;
}

/* A route without a gateway has that of the addresses of its family, as the plugins of CNI's own project make it. */
static const char *gateway_of(const struct cni_answer *answer, const struct cni_route *route)
{
	if (route->gateway || route->scope.v != 0)
		return route->gateway;
	LIST_FOR_EACH (const struct cni_ip, ip, &answer->ips)
		if (ip->gateway && is_ipv6(ip->gateway) == is_ipv6(route->destination))
			return ip->gateway;
	return NULL;
}

static void convert(const struct cni_answer *answer, struct address_result *ret)
{
	for (size_t i = 0; i < answer->ips.n; i++) {
		strlist_add(&ret->addresses, answer->ips.v[i].address);
		if (answer->ips.v[i].gateway)
			strlist_add(&ret->gateways, answer->ips.v[i].gateway);
	}
	ret->routes.v = xcalloc(answer->routes.n, sizeof(*ret->routes.v));
	LIST_FOR_EACH (const struct cni_route, route, &answer->routes) {
		ret->routes.v[ret->routes.n++] = (struct route_option){
			.destination = rec_ip_new(route->destination),
			.gateway = rec_ip_new(gateway_of(answer, route)),
			.mtu = {route->mtu.v, route->mtu.v != 0},
			.adv_mss = {route->adv_mss.v, route->adv_mss.v != 0},
			.metric = {route->priority.v, route->priority.v != 0},
			.table = {route->table.v, route->table.v != 0},
			.scope = {route->scope.v, route->scope.v != 0},
		};
	}
}

/* What the parts of an answer have in common with a claim's parameters is checked as those are. */
[[nodiscard]] static int check(const struct address_result *result, struct err *err)
{
	json_auto_t *tree = rec_encode(&rec_address_result, result);
	struct address_result again = {};
	int rc = rec_decode(&rec_address_result, tree, REC_LENIENT, "", NULL, &again, err);

	rec_fini(&rec_address_result, &again);
	return rc;
}

int cni_parse_result(const struct buf *output, struct address_result *ret, struct err *err)
{
	struct cni_answer answer = {};

	if (output->len == 0)
		return err_set(err, ERR_INTERNAL, "it has printed nothing");
	if (parse(output, &answer, err) < 0)
		return -1;
	convert(&answer, ret);
	rec_fini(&rec_answer, &answer);
	if (ret->addresses.n == 0)
		(void)err_set(err, ERR_INTERNAL, "its answer has no address");
	else if (check(ret, err) == 0)
		return 0;
	else
		(void)err_wrap(err, "its answer");
	err->kind = ERR_INTERNAL;
	rec_fini(&rec_address_result, ret);
	return -1;
}

int cni_check_deleted(const struct buf *output, struct err *err)
{
	struct cni_answer answer = {};

	if (strspn(output->data ? output->data : "", " \t\r\n") == output->len)
		return 0;
	if (parse(output, &answer, err) < 0)
		return -1;
	rec_fini(&rec_answer, &answer);
	return 0;
}

int cni_read_failure(const struct buf *output, int status, struct err *err)
{
	struct cni_answer answer = {};

	if (output->len == 0)
		return err_set(err, ERR_INTERNAL, "it has ended with status %d and no reason", status);
	if (parse(output, &answer, err) < 0)
		return err->kind == ERR_BUSY ? -1 : err_wrap(err, "it has ended with status %d", status);
	rec_fini(&rec_answer, &answer);
	return err_set(err, ERR_INTERNAL, "it has ended with status %d, although it has printed a result", status);
}
