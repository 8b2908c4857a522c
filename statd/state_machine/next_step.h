/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The rules of a claim's life, as pure functions: which state may follow which, and which step
 * brings a goal's allocations nearer to it. docs/architecture.md has both as pictures.
 */

#include <stddef.h>
#include <stdint.h>

#include "common/wire/allocation_state.h"

/* Where a goal wants an allocation to be. */
enum aim {
	AIM_NONE,     /* the goal has finished with it, or has given it up */
	AIM_KEEP,     /* where it is; only the steps that are due */
	AIM_PREPARED, /* set up, with its addresses */
	AIM_ATTACHED, /* in the goal's sandbox */
	AIM_HOST,     /* in no sandbox */
	AIM_FREE,     /* restored, and its row deleted */
};

/* Where a device may be. */
enum place {
	PLACE_HOST,
	PLACE_SANDBOX, /* the goal's own */
	PLACE_OTHER,   /* another sandbox */
	PLACE_VISIT,   /* an empty namespace, from which it asks a DHCP server or other hosts */
};

/* A step is one call to a peer, or one change of the tables. */
enum goal_step {
	/* of an allocation */
	STEP_SOCKET,    /* open a netlink socket in the sandbox */
	STEP_RDMA_BACK, /* return its RDMA device to the host */
	STEP_DETACH,    /* return the device to the host */
	STEP_RECLAIM, /* the same if the namespace is unknown: the kernel must have returned it */
	STEP_BEGIN_FREE,
	STEP_ADDRESS, /* from a plugin */
	STEP_SURVEY,  /* what the node has of its addresses */
	STEP_ASK,     /* whether other hosts have them */
	STEP_LISTEN,  /* between two rounds of that, also in a visit */
	STEP_OBSERVE,
	STEP_SETUP,
	STEP_RECOVER, /* set up again what was prepared and is lost */
	STEP_VISIT,   /* create the namespace of a DHCP exchange, or of ASK_ALONE */
	STEP_VISIT_ATTACH,
	STEP_ASK_ALONE, /* as ASK, by the device's own link */
	STEP_PACKET_SOCKET,
	STEP_LEASE,
	STEP_RELEASE,
	STEP_RENEW,
	STEP_FREE,
	STEP_DELETE,
	STEP_CHECK, /* whether the pod has an interface of the same name */
	STEP_BEGIN_ATTACH,
	STEP_APPLY, /* write its sysctls, and the nftables tables of its pod that differ */
	STEP_ATTACH,
	STEP_UPDATE, /* give the link of a running pod what has changed */
	STEP_UP,
	STEP_PAUSE, /* before a probe, and before an unfinished call is repeated */
	STEP_PROBE, /* whether the link can be used; also in a visit */
	STEP_RDMA_SOCKET,
	STEP_RDMA,     /* give the sandbox its RDMA device */
	STEP_VERIFY,   /* whether it still is as it was set up */
	STEP_LOOK_FOR, /* whether the link that has appeared on the host is its own */
	STEP_MEND,     /* give its port the claim's settings again */
	STEP_WATCH,  /* give its manager a socket in the sandbox, for its carrier or routers */
	STEP_RESUME, /* it is prepared again, after RECOVER */
	STEP_FILES,
	/* of the goal as a whole, in their order */
	STEP_READ,   /* what it needs of the API server */
	STEP_CHOOSE, /* the allocations and their aims */
	STEP_LEFTOVER,
	STEP_AUDIT,
	STEP_COMMIT,
	STEP_STATUS, /* wait until the claim's status is written */
	STEP_HOLDER, /* read the object of a claim that holds a wanted device */
	STEP_UNDO,
	STEP_END,
};
#define FIRST_STEP_OF_GOAL STEP_READ

/* A set of steps. */
#define DUE(step)               (UINT64_C(1) << (step))
#define DUE_IF(condition, step) ((condition) ? DUE(step) : 0)

struct allocation_view {
	enum allocation_state state;
	enum aim aim;
	enum place place;
	uint64_t due;
	/* Of the sandbox in which the device may be, or else of the goal's. */
	bool has_namespace, has_socket, has_rdma_socket;
	bool is_rdma_first; /* struct device_needs */
	bool is_rdma_away;  /* its RDMA device may be where the device is */
	bool is_member;     /* of a bond */
};

struct goal_view {
	const struct allocation_view *allocations;
	size_t n_allocations;
	uint64_t due;
	bool has_failed;
	bool has_packet_socket;
};

struct next {
	enum goal_step step;
	size_t at; /* index of the allocation, for a step of one */
};

struct next next_step(const struct goal_view *goal);

/* What a goal knows of an allocation's link. */
enum link_stage {
	LINK_UNSEEN, /* the link may be anywhere, or missing */
	LINK_DOWN, /* it is new in its pod, and waits for the settings that must precede traffic */
	LINK_UP,     /* it is new in its pod, and up */
	LINK_IN_USE, /* its pod may be using it */
};

/* What the link's description asks for, and where its row says that the pod lacks that. */
struct link_facts {
	bool enters; /* the link needs a free name in a sandbox that has not had it */
	bool has_rdma;
	bool needs_lease;      /* its pod would start without its address from DHCP */
	bool has_filter_first; /* its filter must precede the attach */
	bool lacks_settings, lacks_sysctls, lacks_tables;
};

/* The steps that bring a link from this stage nearer to its description. */
uint64_t steps_of_link(enum link_stage stage, const struct link_facts *facts);

/* Whether an allocation may change from one state to another one. */
bool state_may_follow(enum allocation_state from, enum allocation_state to);
