/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which devices the node offers, and in which pool, from both tables and the configured
 * pools, by the rules of the Cilium Network Driver ("State management" and "Filter conflict
 * rules"). A sink distributes the devices to ResourceSlices and writes these (slice_sink.h).
 */

#include "common/base/log.h"
#include "statd/config/config.h"
#include "statd/tables/schema.h"

/* The parts of devices that cannot be published in any pool. They are saved, because finding them
 * requires decoding the device. Zero it before use. */
struct flaw;
struct flaws {
	struct flaw *flaws;
	uint64_t checked; /* devices that changed after this revision must be checked */
	/* The API server does not keep counters, so that the scheduler might give away a device and parts of it. */
	bool no_counters;
	/* The API server does not support shared devices, so their spare ones are offered instead. */
	bool no_shares;
	/* Pods could not get any device, or none that must be attached (statd/offer/offer.c). */
	const char *no_kubelet; /* why no claim could be prepared, or NULL */
	bool no_runtime;
	struct strlist without_router; /* networks that other nodes serve better (statd/offer/reach.h) */
};
#define PUBLISH_NO_ROUTER                                                                      \
	"its router answers other nodes but not this one, so it gets no new pods here: check the node's cable, and the VLANs of its port on the switch"
#define PUBLISH_NO_COUNTERS                                                                    \
	"the API server does not keep counters: it needs Kubernetes 1.35 or later, with the feature gate DRAPartitionableDevices"
#define PUBLISH_NO_SHARES                                                                      \
	"the API server does not support shared devices: it needs Kubernetes 1.36 or later, or the feature gate DRAConsumableCapacity"
#define PUBLISH_NOT_READY "statd is not ready, so no pod could get the device"
#define PUBLISH_NO_KUBELET "draplugind is not registered with the kubelet, so no pod could get the device"
#define PUBLISH_NO_RUNTIME "nrihookd is not registered with the container runtime, so no pod could get the device"
void flaws_fini(struct flaws *flaws);
/* Hides a device that the API server refuses, until the device changes. */
void flaws_refuse(struct flaws *flaws, const struct device_row *row, const char *why);

/* The pool in which a device is offered. */
struct placement {
	const char *pool; /* logical pool, borrowed from config or row; NULL: not offered */
	/* Why the device is not offered, which parts of it are omitted, or which other pools match;
	 * NULL: none of these. */
	char *note;
	enum log_level level; /* of the note */
	struct multus_device *multus; /* owned; NULL: Multus does not attach it */
	struct packed *attributes;    /* owned: pool_attributes() */
	const char *counter_set; /* of struct device_row, borrowed from row */
};

/* Decides where to offer a device. A device with allocations stays in the pool that they name,
 * whatever the filters match now; if they name no pool, several, or one that is no longer
 * configured, it is not offered. Any other device is in the first pool that matches it
 * (pool_resolve()). Whether a device with parts is offered is read from its row. *ret is overwritten; placement_fini() frees it. */
void publish_place(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *row, struct placement *ret);
void placement_fini(struct placement *placement);

/* Updates the columns pool and note of the devices table in one transaction, and logs each new
 * note, as an error where the Cilium Network Driver does. Rows that are correct are not changed, so
 * a watcher of the table can call this without causing an endless loop. */
void publish_annotate(
	struct tables *tables, const struct pool_list *pools, struct flaws *flaws);
/* The same for one device whose allocations were inserted or deleted. The device may not exist. */
void publish_annotate_device(struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const char *name);

/* Iterate over the offered devices, according to the columns, in the order of their names. */
const struct table_row *publish_first(const struct tables *tables);
const struct table_row *publish_next(const struct table_row *row);
/* Whether a pod needs nrihookd for any offered device. */
bool publish_needs_runtime(const struct tables *tables);
/* Whether slices declare counters for the device: it is offered, and so are its parts. */
bool publish_has_counters(const struct device_row *row);
/* These counters, an object of spec.sharedCounters; the caller frees it. */
json_t *publish_counters(const struct device_row *row);
/* The device as an object of spec.devices, without the parts that the API would refuse. The caller
 * frees it. NULL if it cannot be published at all. */
json_t *publish_device(const struct device_row *row);

/* The attributes of one device as published, for its containers: its own, the pool's name, its manager's, and those by
 * which Multus finds it, unless multus is NULL; and those of the configuration, or NULL. The caller frees them. */
struct packed *publish_metadata(const struct device *device, const char *pool, const char *manager,
	const struct multus_device *multus, const struct packed *configured);
