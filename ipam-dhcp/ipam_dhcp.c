/* SPDX-License-Identifier: Apache-2.0 */
#include "ipam-dhcp/ipam_dhcp.h"

/* --- serving ------------------------------------------------------------------------------ */

static void on_lease(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	struct ipam_dhcp *d = ctx;

	leases_take(&d->leases, request, &fds[0], call);
}

static void on_renew(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	struct ipam_dhcp *d = ctx;

	leases_renew(&d->leases, request, &fds[0], call);
}

static void on_release(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	struct ipam_dhcp *d = ctx;

	leases_release(&d->leases, request, &fds[0], call);
}

static void on_keep(void *ctx, struct rpc_call *call UNUSED, const void *request, int *fds UNUSED)
{
	struct ipam_dhcp *d = ctx;

	leases_keep(&d->leases, request);
}

static const struct rpc_service services[] = {
	{API_FRONT_READY, statd_client_on_ready},
	{API_ADDRESS_LEASE, on_lease},
	{API_ADDRESS_RENEW, on_renew},
	{API_ADDRESS_RELEASE, on_release},
	{API_ADDRESS_KEEP, on_keep},
};

/* --- client of statd ---------------------------------------------------------------------- */

[[nodiscard]] static int on_hello(void *ctx, const void *result UNUSED, struct err *err UNUSED)
{
	statd_client_tell(ctx, "registered", NULL);
	return 0;
}

static void on_ready(void *ctx UNUSED)
{
}

static void on_statd_lost(void *ctx)
{
	struct ipam_dhcp *d = ctx;

	leases_pause(&d->leases);
	statd_client_tell(&d->statd, "waiting", "for statd");
}

static char own_name[] = "ipam-dhcp";

static const struct statd_client_role role = {
	.name = own_name,
	.program = own_name,
	.is_front = true, /* it has a user of its own */
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.on_hello = on_hello,
	.on_ready = on_ready,
	.on_lost = on_statd_lost,
};

/* While statd is away it cannot hear it. The next one gets it when the client finds out anew. */
static void on_changed(void *ctx, const struct address_lost *news)
{
	const struct ipam_dhcp *d = ctx;
	struct rpc_conn *conn = statd_client_conn(&d->statd);

	if (conn)
		rpc_notify(conn, API_ADDRESS_LOST, news);
}

/* --- startup and shutdown ----------------------------------------------------------------- */

int ipam_dhcp_open(struct ipam_dhcp *d, const struct ipam_dhcp_options *options, struct err *err)
{
	*d = (struct ipam_dhcp){};
	if (statd_client_open(&d->statd, &role, &options->statd, err) < 0)
		return -1;
	if (geteuid() == 0 && identity_parse(options->user, &d->user, err) < 0)
		return err_wrap(err, "--user");
	d->user.joined = d->statd.statd.gid; /* front.sock is open to it */
	return 0;
}

static void stop(void *ctx)
{
	struct ipam_dhcp *d = ctx;

	leases_close(&d->leases);
	statd_client_close(&d->statd);
}

int ipam_dhcp_run(struct ipam_dhcp *d)
{
	int status;

	(void)uv_loop_init(&d->loop);
	daemon_init(&d->daemon, &d->loop, stop, d);
	d->leases = (struct leases){.loop = &d->loop, .changed = on_changed, .ctx = d};
	statd_client_start(&d->statd, &d->loop);
	daemon_status("waiting for statd");
	daemon_ready(&d->daemon);
	status = daemon_run(&d->daemon);
	(void)uv_loop_close(&d->loop);
	return status;
}
