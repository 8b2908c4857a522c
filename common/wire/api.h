/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The contract between the daemons: every method, declared once. The records of the methods are in
 * one api_*.h for each socket or peer.
 *
 * Both ends of every socket compile this table. From it come encoders, decoders, bounds,
 * deadlines and the list of methods in the documentation (`statctl --methods`).
 */

#include "common/record/rec.h"

struct empty {
	char unused;
};
extern const struct rec_desc rec_empty;

enum api_method {
	/* manager or netnsd -> statd, manager.sock */
	API_MANAGER_HELLO,
	API_MANAGER_DEVICES,
	API_MANAGER_APPEARED,
	API_MANAGER_SUSPECTS,
	API_MANAGER_RECORD,
	/* statd -> manager */
	API_MANAGER_CONFIGURE,
	API_DEVICE_RESTORE,
	API_DEVICE_OBSERVE,
	API_DEVICE_SETUP,
	API_DEVICE_RECOVER,
	API_DEVICE_FREE,
	API_DEVICE_CHECK,
	API_DEVICE_ATTACH,
	API_DEVICE_SURVEY,
	API_DEVICE_ASK,
	API_DEVICE_ASK_ALONE,
	API_DEVICE_RDMA,
	API_DEVICE_DETACH,
	API_DEVICE_RECLAIM,
	API_DEVICE_VERIFY,
	API_DEVICE_MEND,
	API_DEVICE_WATCH,
	API_DEVICE_READ,
	API_DEVICE_AUDIT,
	API_DEVICE_COUNT,
	/* statd -> netnsd */
	API_NETNS_SOCKET,
	API_NETNS_CREATE,
	API_NETNS_RDMA,
	API_NETNS_APPLY,
	API_NETNS_READ,
	API_NETNS_ASK,
	API_NETNS_ASK_NODE,
	/* statd -> ipam-cni */
	API_ADDRESS_TAKE,
	API_ADDRESS_PLUGINS,
	API_ADDRESS_KEEP, /* and ipam-dhcp */
	/* statd -> ipam-dhcp */
	API_ADDRESS_LEASE,
	API_ADDRESS_RENEW,
	API_ADDRESS_RELEASE,
	/* ipam-dhcp -> statd, front.sock */
	API_ADDRESS_LOST,
	/* draplugind, nrihookd -> statd, front.sock */
	API_FRONT_HELLO,
	API_FRONT_STATE,
	API_CLAIM_PREPARE,
	API_CLAIM_UNPREPARE,
	API_POD_ATTACH,
	API_POD_DETACH,
	API_POD_SYNC,
	API_POD_CHECK,
	API_CONTAINER_NUMA,
	/* netclaim-run -> statd, front.sock */
	API_RUN_START,
	API_RUN_END,
	/* statd --reload -> statd, front.sock */
	API_CONFIG_RELOAD,
	/* statd -> draplugind, nrihookd */
	API_FRONT_READY,
	API_CLAIM_EXPECTED,
	API_CLAIM_CHANGED,
	API_DEVICES_HEALTH,
	/* anyone in the group -> statd, query.sock */
	API_TABLE_LIST,
	API_TABLE_WATCH,
	API_STATUS,
	API_POOLS,
	API_HISTORY,
	API_MONITORS,
	API_TRAFFIC,
	API_DIAGNOSE,
	API_CONFIG,
	/* statd -> a watcher */
	API_TABLE_EVENT,
	API_METHOD_MAX
};

struct api_method_info {
	const char *name, *from, *to;
	const struct rec_desc *request, *result; /* result NULL: a notification */
	unsigned deadline_ms;
	unsigned request_fds, result_fds;
	bool repeatable; /* the same call again does no harm */
	const char *doc;
};

const struct api_method_info *api_method_info(enum api_method method);
/* API_METHOD_MAX if there is none of this name. */
enum api_method api_method_parse(const char *name, size_t len);
