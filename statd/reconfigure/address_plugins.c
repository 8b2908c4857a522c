/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/reconfigure/address_plugins.h"

static void on_plugins_due(struct retry *retry)
{
	addresses_check_plugins(container_of(retry, struct statd, plugins_retry));
}

static void on_plugins_checked(
	void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct address_plugins_result *r = result;
	cleanup_strlist struct strlist notes = {};
	struct statd *s = ctx;

	if (err || s->stopping) /* it is asked again when it connects */
		return;
	lacks_add_messages(&r->lacks, &notes);
	peer_set_notes(&s->peers, PEER_IPAM_CNI, &notes, &r->lacks);
	config_status_changed(&s->cluster.status);
	s->plugins_retry.run = on_plugins_due;
	if (r->lacks.n > 0)
		retry_later(
			&s->goals.retries, &s->plugins_retry, PEER_IPAM_CNI, RETRY_NO_LIMIT);
}

void addresses_check_plugins(struct statd *s)
{
	const struct address_pool_list *pools = &s->config.spec.address_pools;
	struct rpc_conn *conn = peer_conn(&s->peers, PEER_IPAM_CNI);
	struct address_plugins request = {};

	if (!conn)
		return;
	for (size_t i = 0; i < pools->pools.n; i++) {
		cleanup_free char *type = address_pool_plugin(&pools->pools.v[i]);

		if (type)
			strlist_add_once(&request.types, type);
	}
	(void)rpc_start(
		s->loop, conn, API_ADDRESS_PLUGINS, &request, NULL, 0, on_plugins_checked, s);
	strlist_fini(&request.types);
}
