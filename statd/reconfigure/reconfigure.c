/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A restart of statd would apply everything as well, but each one interrupts the node's pods that start
 * or end, and the kubelet delays a container more with each restart. So the parts take the changes
 * themselves:
 *
 *	pools		the columns of the devices table are computed anew, and the slices from them
 *	managers	get their section with manager.configure, between two of their calls, and report
 *			their inventory. One that refuses it continues with the earlier one
 *	draplugind	reads its settings when it connects, so its connection is closed
 *	driverName	is part of names that the kubelet and the claims have. It stays until statd is
 *			restarted while nothing is prepared
 *
 * A manager that is no longer enabled offers nothing, but remains until its prepared devices are free and it has
 * undone what is in its record.
 */
#include "statd/reconfigure/reconfigure.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/offer/examples.h"
#include "statd/offer/reach.h"
#include "statd/upkeep/settle.h"
#include "statd/reconfigure/address_plugins.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/outside_limits.h"
#include "statd/store/manager_record.h"
#include "statd/tables/inventory.h"

#define DRIVER_FILE "driver" /* in the state directory: the driver's name */
#define DRIVER_MODE 0644

/* --- the driver's name -------------------------------------------------------------------- */

/* NULL: unknown. */
static char *read_driver(int state_fd)
{
	cleanup_close int fd =
		openat(state_fd, DRIVER_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	char text[256];
	ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
	struct err err;

	if (n <= 0)
		return NULL;
	text[n] = '\0';
	return check_driver_name(text, &err) == 0 ? xstrdup(text) : NULL;
}

static void write_driver(int state_fd, const char *name)
{
	struct err err;

	if (file_write_unsynced(state_fd, DRIVER_FILE, name, strlen(name), DRIVER_MODE, &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"the driver's name cannot be saved for a restart");
}

static bool has_records(const struct records *r)
{
	cleanup_strlist struct strlist entries = {};
	struct err err;

	return file_list(r->claims_fd, &entries, &err) < 0 || entries.n > 0;
}

static void log_doubts(const struct node_config *config)
{
	for (size_t i = 0; i < config->doubts.n; i++)
		LOG(WARN, FIELDS(F("err", config->doubts.v[i])), "the configuration probably has a mistake");
}

void reconfigure_begin(struct statd *s)
{
	char **name = &s->config.spec.driver_name, *before = read_driver(s->records.dir_fd);

	log_doubts(&s->config);
	if (before && strcmp(before, *name) != 0 && has_records(&s->records)) {
		LOG(WARN, FIELDS(F("driver", before)),
			"the driver keeps its name, because devices are prepared under it: drain the node and restart netclaim to change it to %s",
			*name);
		s->wanted_driver = *name;
		*name = before;
		return;
	}
	if (!str_equal(before, *name))
		write_driver(s->records.dir_fd, *name);
	free(before);
}

/* --- managers ----------------------------------------------------------------------------- */

bool manager_is_wanted(const struct statd *s, enum peer_role manager)
{
	cleanup_free struct packed *record = manager_record_read(&s->records, manager_types[manager]);

	if (record || config_section(&s->config, manager_types[manager]))
		return true;
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		if (manager_type_parse(row->manager) == manager_types[manager])
			return true;
	return false;
}

void reconfigure_done(struct statd *s, enum peer_role manager)
{
	free(take_ptr(s->refusals[manager]));
	config_status_changed(&s->cluster.status);
}

struct change {
	struct statd *s;
	enum peer_role manager;
};

static void on_configured(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct change *change = ctx;
	struct statd *s = change->s;
	const enum peer_role manager = change->manager;
	struct rpc_conn *conn = peer_conn(&s->peers, manager);

	free(change);
	s->n_configuring--;
	if (!err) {
		reconfigure_done(s, manager);
	} else if (err->kind == ERR_INVALID) {
		LOG(ERROR, FIELDS(F("manager", peer_role_name(manager)), F("err", err->message)),
			"the manager refuses its changed configuration and continues with the earlier one");
		str_replace(&s->refusals[manager], err->message);
		config_status_changed(&s->cluster.status);
	} else if (conn) {
		/* it gets its configuration when it connects again */
		rpc_conn_close(conn, "the changed configuration did not reach it");
	}
	if (conn)
		empty_pools_update(s);
	if (s->reload_call)
		reconfigure_answer(s, take_ptr(s->reload_call));
}

static void configure_manager(struct statd *s, enum peer_role manager)
{
	struct manager_hello_result request = pools_for_managers(&s->config.spec.pools);
	json_t *section = config_section(&s->config, manager_types[manager]);
	json_auto_t *none = json_object();

	request.config = section ? section : none;
	s->n_configuring++;
	(void)rpc_start(s->loop, peer_conn(&s->peers, manager), API_MANAGER_CONFIGURE, &request,
		NULL, 0, on_configured, NEW(struct change, s, manager));
}

static void enable_manager(struct statd *s, enum peer_role manager)
{
	s->peers.peer[manager].expected = true;
	if (s->sleepers[manager])
		rpc_conn_close(take_ptr(s->sleepers[manager]), "the manager is enabled now");
	if (!peer_conn(&s->peers, manager))
		peer_set_state(&s->peers, manager, "missing", "it has not connected since it was enabled");
}

static void disable_manager(struct statd *s, enum peer_role manager)
{
	const struct device_list none = {};

	s->peers.peer[manager].expected = false;
	free(take_ptr(s->refusals[manager]));
	peer_set_notes(&s->peers, manager, &none.notes, &none.lacks);
	inventory_report(&s->tables, manager_types[manager], &none);
	if (manager_types[manager]->keeps_record && peer_conn(&s->peers, manager))
		configure_manager(s, manager);
	s->life->check_ready(s);
}

static void change_manager(
	struct statd *s, enum peer_role manager, const struct node_config *earlier)
{
	const json_t *now = config_section(&s->config, manager_types[manager]),
		     *before = config_section(earlier, manager_types[manager]);
	const bool is_same = json_equal(now, before) &&
			     pools_are_same_for_managers(&s->config.spec.pools, &earlier->spec.pools);

	if (now && !before)
		enable_manager(s, manager);
	if (!now && before)
		disable_manager(s, manager);
	else if (now && !is_same && peer_conn(&s->peers, manager))
		configure_manager(s, manager);
}

/* --- all of it ---------------------------------------------------------------------------- */

/* Other parts have pointers to the present names. */
static void exchange_names(struct node_config *a, struct node_config *b)
{
	char *node = a->node_name, *driver = a->spec.driver_name;

	a->node_name = b->node_name;
	a->spec.driver_name = b->spec.driver_name;
	b->node_name = node;
	b->spec.driver_name = driver;
}

static bool same_registration(const struct node_config_spec *a, const struct node_config_spec *b)
{
	return a->retry_interval_s.v == b->retry_interval_s.v &&
	       a->registration_timeout_s.v == b->registration_timeout_s.v &&
	       a->max_attempts.v == b->max_attempts.v;
}

void expect_address_peers(struct statd *s)
{
	bool plugin = false, dhcp = false;

	LIST_FOR_EACH (const struct address_pool, pool, &s->config.spec.address_pools.pools) {
		plugin |= pool->ipam != NULL;
		dhcp |= pool->dhcp != NULL;
	}
	s->peers.peer[PEER_IPAM_CNI].expected = plugin;
	s->peers.peer[PEER_IPAM_DHCP].expected = dhcp;
	s->peers.peer[PEER_NETNSD_DHCP].expected = dhcp;
}

void reconfigure_apply(void *ctx, struct node_config *next)
{
	struct statd *s = ctx;
	struct rpc_conn *draplugind = peer_conn(&s->peers, PEER_DRAPLUGIND);
	struct node_config before;

	exchange_names(&s->config, next);
	before = s->config; /* but for the names, which are the new ones */
	s->config = *next;
	*next = (struct node_config){};
	free(take_ptr(s->wanted_driver));
	if (strcmp(before.spec.driver_name, s->config.spec.driver_name) != 0)
		s->wanted_driver = take_ptr(before.spec.driver_name);
	log_doubts(&s->config);
	publisher_spec_changed(&s->publisher);
	examples_update(s);
	outside_limits_report(s);
	settle_descriptions(s);
	for (int m = 0; manager_types[m]; m++)
		change_manager(s, (enum peer_role)m, &before);
	reach_review(s);
	empty_pools_update(s);
	expect_address_peers(s);
	addresses_check_plugins(s);
	if (draplugind && !same_registration(&before.spec, &s->config.spec))
		rpc_conn_close(draplugind, "its settings have changed");
	config_fini(&before);
	config_status_changed(&s->cluster.status);
	retries_wake(&s->goals.retries, WAKE_DEVICE); /* a claim may wait for an address */
}

void reconfigure_fini(struct statd *s)
{
	strlist_fini(&s->empty_pools);
	free(take_ptr(s->wanted_driver));
	for (size_t m = 0; m < MANAGERS_MAX; m++)
		free(take_ptr(s->refusals[m]));
}

/* --- what is not applied ------------------------------------------------------------------ */

static void add_driver(const struct statd *s, struct lacks *to)
{
	if (table_count(s->tables.allocations) > 0)
		(void)lacks_add(to, "driver-name", NULL, NULL, "spec.driverName: %s needs a restart of netclaim on this node, but devices are prepared under the name %s: drain the node first",
			s->wanted_driver, s->config.spec.driver_name);
	else
		(void)lacks_add(to, "driver-name", NULL, NULL, "spec.driverName: %s needs a restart of netclaim on this node; it still has the name %s",
			s->wanted_driver, s->config.spec.driver_name);
}

static void add_refusals(const struct statd *s, struct lacks *to)
{
	for (int m = 0; manager_types[m]; m++)
		if (s->refusals[m])
			(void)lacks_add(to, "refused", NULL, peer_role_name((enum peer_role)m),
				"%s continues with its earlier configuration, because it refuses the new one: %s",
				peer_role_name((enum peer_role)m), s->refusals[m]);
}

void reconfigure_answer(struct statd *s, struct rpc_call *call)
{
	cleanup_lacks struct lacks lacks = {};
	const struct empty none = {};

	if (s->n_configuring > 0) {
		s->reload_call = call;
		return;
	}
	if (s->wanted_driver)
		add_driver(s, &lacks);
	add_refusals(s, &lacks);
	if (lacks.n == 0) {
		rpc_reply(call, &none, NULL);
		return;
	}
	rpc_refuse(call, ERR_CONFLICT, "%s is applied only in part: %s", s->options->config,
		lacks.v[0].message);
}

static void add_unsafe_pools(const struct statd *s, struct lacks *to)
{
	struct err err;

	for (size_t i = 0; i < s->config.spec.address_pools.pools.n; i++)
		if (address_pool_check_safe(&s->config.spec.address_pools.pools.v[i], &err) < 0)
			(void)lacks_add(to, "unsafe-plugin", s->config.spec.address_pools.pools.v[i].name, NULL, "%s", err.message);
}

/* NoSchedule is the default, so it says nothing of what a user wants. */
static bool lacks_eviction(const struct statd *s)
{
	if (!s->sink || s->sink->status.features[SLICE_TAINTS] != FEATURE_OFF)
		return false;
	for (int fault = 0; fault < FAULT_MAX; fault++)
		if (s->config.spec.taints->effects[fault].v == TAINT_NO_EXECUTE)
			return true;
	return false;
}

char *reconfigure_file_note(const struct statd *s)
{
	if (!s->config_file.refusal)
		return NULL;
	return xasprintf("the last accepted configuration is in use, because the file was refused: %s", s->config_file.refusal);
}

void reconfigure_notes(const struct statd *s, struct lacks *to)
{
	cleanup_free char *of_file = reconfigure_file_note(s);

	if (of_file)
		(void)lacks_add(to, "refused", NULL, NULL, "%s", of_file);
	if (s->wanted_driver)
		add_driver(s, to);
	add_refusals(s, to);
	if (s->publisher.flaws.no_counters)
		(void)lacks_add(to, "no-counters", NULL, NULL, "spec.pools: physical functions are not offered: " PUBLISH_NO_COUNTERS);
	if (lacks_eviction(s))
		(void)lacks_add(to, "no-eviction", NULL, NULL, "spec.deviceTaints: NoExecute evicts no pod: the API server needs the feature gate DRADeviceTaints");
	add_unsafe_pools(s, to);
}
