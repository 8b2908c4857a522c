/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The objects of a claim's life. docs/architecture.md explains how they work together.
 *
 * What lasts is in the allocations table and the claim's record: each allocation has a state.
 * The objects here exist only while there is something to do.
 */

#include "common/base/hash.h"
#include "common/wire/api_netns.h"
#include "statd/state_machine/next_step.h"
#include "statd/node/node.h"

struct address_doubt;
struct audit;

/* A claim that has a goal. It works on one goal at a time, in the order of their arrival. */
struct node_claim {
	UT_hash_handle hh;
	unsigned n_goals; /* that refer to it, also those that wait for a retry */
	struct turn *queue;
	struct goal *request; /* the kubelet's last call, until it has ended */
	bool is_record_due;   /* its rows differ from its record */
	bool is_status_due;   /* its rows differ from its status, queued or written */
	unsigned status_delay_ms;
	/* for settle.c */
	struct goal *settle;     /* that has not begun */
	uint64_t chores;         /* steps for each allocation that needs them */
	struct strlist appeared; /* keys of rows whose link has appeared on the host */
	struct strlist suspects; /* keys of rows that are to be verified */
	struct strlist orphans;  /* keys of rows that the claim's object no longer has */
	bool is_gone;            /* its object is deleted, or no longer of this node */
	struct REC_LIST(
		struct address_lost) leases; /* the last report of ipam-dhcp for each ID */
	struct strmap
		absences; /* key -> "yes" if the runtime has no sandbox of its pod, or "" */
	/* for repair.c */
	struct goal *repair;
	struct strlist returned; /* keys of lost rows whose device is back */
	bool is_repair_due;      /* there is a new one among them */
	char uid[];
};

/* A goal's place in the queue of one claim. */
struct turn {
	struct goal *goal;
	struct node_claim *claim;
	struct turn *prev, *next; /* in the queue */
	struct turn *sibling;     /* of the same goal */
};

/* How long other hosts are listened to: step_ask.c. */
enum search_pace { PACE_USUAL, PACE_SLOW, PACE_DOUBT };

/* The search for addresses that neither the node nor another host has. */
struct address_search {
	uint64_t since_ms;
	struct rec_int hash; /* of the survey that is under way */
	uint32_t asked;      /* a bit for each address that other hosts are asked for */
	unsigned round, n_skipped;
	enum search_pace pace;
	bool asks_netnsd;            /* the manager has done its part of this round */
	bool is_unsent;              /* a round had no carrier */
	struct address_doubt *doubt; /* NULL: no answer is being checked */
};

/* The call of STEP_APPLY that is under way. */
struct applying {
	unsigned kinds, outdated; /* of tables, as in struct table_states */
	uint64_t digests[POD_TABLE_MAX];
	bool has_sysctls;
	bool is_unfit; /* the link cannot have its filter */
};

/* What a goal wants of one row of the allocations table, and how far it is. */
struct allocation {
	char *key;
	struct node_claim *claim;
	enum aim aim;
	uint64_t due;
	enum link_stage stage;
	enum allocation_state before; /* to which it returns if nothing was changed */
	uint64_t wait_ms;         /* since when it waits: for its link, or an unfinished call */
	enum link_wait waits_for; /* by the last probe */
	struct address_search search;
	/* of the rounds for its present addresses */
	struct strlist cached; /* as in struct device_ask_result */
	struct rec_int cached_ifindex;
	struct strmap heard; /* the answers so far */
	/* packets that its port's budget has granted it, and from when on */
	int budget; /* enum port_budget */
	unsigned n_granted;
	uint64_t granted_ms;
	char *declined; /* a new lease's address that is in use, for the next STEP_RENEW */
	struct applying applying;
	struct strlist lost; /* addresses that its next STEP_UPDATE restores */
	bool has_new_filter; /* this goal has described it */
	bool has_failed;
	bool has_chosen_mac; /* by its claim, so it must not be another's */
	bool is_new;         /* this goal has inserted the row */
	bool is_from_boot;   /* its prepare began with row_is_from_boot() */
	bool is_touched;     /* a manager may have changed the device */
	bool can_stay;  /* its manager has refused to free it, and a recover would undo that */
	bool was_there; /* it may have been in the goal's sandbox before */
	bool is_there;  /* its manager has attached it, or may still do so */
	bool is_moved;  /* by this goal, so an undo detaches it */
	bool is_kept_down; /* by its attach, until STEP_UP */
	bool is_recovered; /* that is tried once */
	bool is_seeking;   /* its STEP_RENEW has asked for any address */
	bool is_unrecorded; /* its last call had only that part of the change which needs no record */
	bool is_repeating;  /* the last answer was unfinished */
	bool has_rdma;      /* this goal may have moved its RDMA device into the sandbox */
	bool is_rdma_back;  /* from the sandbox that it is leaving */
	bool is_incomplete; /* its manager has a new note for the pod's user */
};

/* Netlink sockets in one sandbox's namespace, and a packet socket of one link there. */
struct pod_sockets {
	char *sandbox_id; /* NULL: none is open */
	int fds[POD_SOCKET_MAX];
	int packet_fd;
};

typedef void step_fn(struct goal *g, struct allocation *a); /* a: NULL for a step of the goal */
/* As rpc_done_cb. */
typedef void step_answer_fn(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds);

/* What differs between the kinds of goals. A function that a kind does not need is NULL. */
struct goal_type {
	bool is_urgent; /* its calls to a manager overtake those of other kinds */
	/* STEP_READ, STEP_CHOOSE, STEP_COMMIT, STEP_STATUS, STEP_HOLDER and STEP_UNDO */
	void (*read)(struct goal *g);
	void (*choose)(struct goal *g);
	void (*commit)(struct goal *g);
	void (*status)(struct goal *g);
	void (*holder)(struct goal *g);
	void (*undo)(struct goal *g);
	/* Work beside a call, right after that was sent. */
	void (*meanwhile)(struct goal *g);
	/* Queues the claim's status after STEP_DELETE, instead of one from the remaining rows. */
	void (*deleted)(struct goal *g);
	/* No step is left and the records are written. Answers the caller, and frees the goal or
	 * lets it wait for a retry. The goal has left its queues. */
	void (*end)(struct goal *g);
};

/* Embedded in the struct of its kind. */
struct goal {
	const struct goal_type *type;
	struct statd *s;
	struct rpc_call *call; /* that waits for it; NULL: none, or it is answered */
	struct turn *turns;
	size_t n_behind; /* turns that are not the first of their queue */
	struct {
		struct allocation *v;
		size_t n, max;
	} allocations;
	uint64_t due;                  /* steps of the goal as a whole */
	struct sandbox *sandbox;       /* of AIM_ATTACHED */
	const struct strlist *pod_ips; /* of that sandbox */
	struct audit *audit;           /* of STEP_AUDIT and STEP_LEFTOVER */
	struct pod_sockets sockets;
	struct err err;   /* all failures */
	struct err cause; /* of an undo; err then has the failures of the undo */
	bool has_changed_row;
	bool gets_other_address; /* another try gets further, since a plugin is asked again */
	/* the step that runs */
	struct next now;
	bool is_waiting;
	enum peer_role peer; /* that it calls or waits for; PEER_NONE: none */
	bool is_unsure;      /* the call was sent and has no answer: it may have been done */
	step_answer_fn *on_answer;
	enum peer_role silent;    /* the last peer that did not answer; PEER_NONE: none */
	enum peer_role lane;      /* the manager whose lane it has; PEER_NONE: none */
	struct retry retry;       /* its own next try */
	struct retry pause;       /* of STEP_PAUSE */
	struct goal *prev, *next; /* while it is ready, or waits for a lane */
	struct goal *next_of_sandbox;
};
