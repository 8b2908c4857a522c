/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The root struct: all state of statd. The goals receive a pointer to it. statd.h has the
 * functions that start and stop it.
 */

#include <uv.h>

#include "common/base/daemon.h"
#include "common/wire/rpc.h"
#include "statd/addresses/claim_addresses.h"
#include "statd/addresses/known_routers.h"
#include "statd/cluster/cluster.h"
#include "statd/cluster/service_subnets.h"
#include "statd/config/config.h"
#include "statd/config/options.h"
#include "statd/example/example_pod.h"
#include "statd/metrics/metrics.h"
#include "statd/node/history.h"
#include "statd/node/peers.h"
#include "statd/node/retry.h"
#include "statd/slices/publisher.h"
#include "statd/slices/slice_sink.h"
#include "statd/store/event.h"
#include "statd/store/record.h"
#include "statd/store/status_queue.h"
#include "statd/store/store.h"
#include "statd/tables/sandbox_table.h"
#include "statd/tables/schema.h"

struct statd;

/* Callbacks from the goals to statd.c. */
struct statd_life {
	/* The allocations are restored: start serving. */
	void (*restored)(struct statd *s);
	/* A manager has completed its start: statd may be ready now. */
	void (*check_ready)(struct statd *s);
	/* The last job has ended while statd is stopping. */
	void (*idle)(struct statd *s);
};

enum statd_socket { SOCKET_MANAGER, SOCKET_FRONT, SOCKET_QUERY, SOCKET_MAX };

struct allocation;
struct goal;
struct node_claim;
struct run;
struct metrics_endpoint;
struct traffic;

/* The calls to one manager, which serves one call at a time. */
struct lane {
	struct goal *owner;
	struct goal *urgent, *late, *others; /* that wait for it */
	bool was_late;                       /* the last of those that are not urgent */
	bool has_called;                     /* the owner has had its turn */
	bool is_stalled;                     /* the manager's last call passed its deadline */
};

struct goals {
	void (*run)(struct goal *g); /* the runner */
	void (*observe)(
		struct goal *g, struct allocation *a); /* for a settle: observer/observer.c */
	size_t n_attaches;                             /* that have not ended */
	struct node_claim *claims;
	struct goal *ready;
	uv_timer_t timer; /* runs the ready goals */
	struct lane lanes[MANAGERS_MAX];
	struct goal *audits[MANAGERS_MAX]; /* that have not asked their manager yet */
	struct retries retries;
	/* Pools with a change whose pods have ended before its verdict, and the end of that wait: observer/inspection.c. */
	struct strlist unjudged;
	struct retry unjudged_alarm;
	struct retry lease_alarm;     /* runs while nothing renews a lease: renewals.c */
	struct retry lease_end_alarm; /* at the end of the first lease */
};

/* See observer/observer.h. */
struct watch {
	struct observed_pod *pods;
	struct observed_pod *waiting; /* for one of the observations under way to end */
	void (*on_alarm)(struct retry *alarm); /* of a pod */
	struct observed_link *links;  /* by the key of their rows */
	uint64_t resumed_ms;     /* when the last link from before a restart has its turn */
	struct retry turn_alarm; /* once in the interval, for the routers */
	unsigned n_turns;
	struct table_watch *rows;
	struct known_routers known;
	bool has_read_status;       /* known has the routers of the NodeConfig's status */
	unsigned n_added;           /* pods, since the start */
	size_t n_running;           /* observations */
	uint64_t n_looks, n_probes; /* since the start */
};

struct offer {
	uv_timer_t timer;
	/* now_ms() from which draplugind, or nrihookd, counts as away; 0: it is registered */
	uint64_t kubelet_away_ms, runtime_away_ms;
	uint64_t unready_ms; /* the same for a statd that is not ready yet */
	bool is_open;        /* slices are published */
};

/* See offer/examples.h. */
struct network_example {
	char *name;
	uint64_t inputs; /* example_pod_inputs() at the last try */
	enum example_result result;
	char *problem; /* of the last try that had a result */
};
struct examples_of_node {
	struct REC_LIST(struct network_example) results;
	size_t at; /* the one that is being tried */
	struct example_pod *running;
	struct retry retry; /* begins a round over all networks */
	uint64_t pause_ms;
	bool is_due; /* an input may have changed, and the round has not ended */
};

/* See reconfigure/config_file.h. */
struct config_file {
	struct buf text; /* of the start, until it is saved */
	char *refusal;   /* why the file is not in use; NULL: it is */
};

struct statd {
	uv_loop_t *loop;
	struct daemon daemon;
	const struct statd_options *options;
	struct node_config config;
	struct config_file config_file;
	bool configured; /* config is valid, and store exists */
	/* what of a changed configuration is not applied, see reconfigure.c */
	char *wanted_driver;          /* another driverName; NULL: none */
	struct strlist empty_pools;   /* as they were last logged */
	char *refusals[MANAGERS_MAX]; /* by role: why a manager refuses its section, or NULL */
	unsigned n_configuring;       /* calls of manager.configure that are under way */
	struct rpc_call *reload_call; /* waits for these calls; NULL: none does */
	char *waiting;                /* what the start waits for, for people; NULL: nothing */
	struct cluster cluster;
	struct events events;
	struct history history;
	struct tables tables;
	struct table_watch *watches[2];
	struct store *store;
	struct slice_sink *sink; /* NULL: the API server has not answered yet */
	struct goals goals;
	struct watch watch;
	struct probe_port *probe_ports; /* probes/ports.h */
	struct records records;
	struct strlist broken; /* UIDs of claims whose records cannot be read */
	struct address_turns address_turns;
	struct service_subnets service_subnets;
	struct retry plugins_retry;   /* while a plugin of an address pool is not installed */
	struct strmap broken_devices; /* devices in those records -> UID of the claim */
	struct status_queue status;
	struct run *runs;
	struct waiting_command *waiting_commands;
	struct sandboxes sandboxes;
	struct peers peers;
	struct rpc_conn *
		sleepers[MANAGERS_MAX]; /* by role: of a manager that is not enabled, or NULL */
	int socket_fds[SOCKET_MAX];     /* until the sockets are served */
	struct rpc_server *servers[SOCKET_MAX];
	struct query_watch *query_watches;
	int64_t started_ms; /* wall clock */
	size_t n_jobs; /* goals that are queued or run, and other work; a stop waits for them */
	bool ready;    /* both tables are initialised, and the fronts are notified */
	bool stopping;
	bool is_restart; /* an earlier statd has left its sockets, which a boot removes */
	const struct statd_life *life;

	/* restoring */
	struct retry restore_retry;
	struct strlist from_status; /* claims that are not recorded yet */
	struct strmap unprepared; /* UID -> namespace/name: allocated to a pod, not prepared */
	/* The store has an unreadable claim. A mark in the kernel may belong to it, so
	 * leftovers are not freed. */
	bool has_unreadable;
	bool audited[MANAGERS_MAX]; /* by role */

	struct publisher publisher;
	struct offer offer;
	struct examples_of_node examples;
	struct reach *reaches; /* offer/reach.h */
	struct strlist untried_networks; /* their new pods wait, because no router has answered by the new parent or VLAN */
	uint64_t health_told; /* hash of the last report of health.c; 0: none */
	struct retry
		space_retry; /* runs while the state directory is full, or a record is out of date */
	struct strlist unrecorded; /* UIDs of the claims whose record could not be written */
	struct retry health_retry;
	uint64_t
		failures_due_ms; /* now_ms() until which status/failing_pods.c withholds a change; 0: none */
	struct metrics metrics;
	struct metrics_endpoint *metrics_endpoint; /* NULL: metrics are not served */
	struct diagnosis
		*diagnoses; /* netnsd reads the pod of the first one, and the others wait */
	struct traffic *traffic; /* the reading of counters that is under way; NULL: none */
};

/* Call these at the beginning and the end of each job, so that a stop can wait for it. */
void statd_job_begin(struct statd *s);
void statd_job_end(struct statd *s);

/* Sets the description of what the start waits for. */
void statd_wait_for(void *statd, const char *what);
