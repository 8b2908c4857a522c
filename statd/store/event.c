/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Events are not essential: the kubelet, the runtime and the log have the same texts. So
 * nothing waits for them. A table of recently sent events and a token bucket,
 * which is computed from the clock without a timer, limit their number.
 */
#include "statd/store/event.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/siphash.h"
#include "common/kube/kube_event.h"
#include "common/wire/api_front.h"

/* events.k8s.io/v1: note may have 1024 bytes, reportingInstance 128. */
#define NOTE_MAX     1024
#define INSTANCE_MAX 128
/* Repeated recoveries leave this many tokens in the bucket, so that a flapping link does not suppress other Events. */
#define RESERVED_EVENTS 5

static const struct {
	const char *reason, *type, *action;
} reasons[EVENT_REASON_MAX] = {
	[EVENT_PREPARE_FAILED] = {"PrepareFailed", "Warning", "Prepare"},
	[EVENT_PARAMETER_IGNORED] = {"ParameterIgnored", "Warning", "Prepare"},
	[EVENT_ATTACH_FAILED] = {"AttachFailed", "Warning", "Attach"},
	[EVENT_ATTACHED_LATE] = {"AttachedLate", "Warning", "Attach"},
	[EVENT_ATTACH_INCOMPLETE] = {"AttachIncomplete", "Warning", "Attach"},
	[EVENT_LEASE_LOST] = {"LeaseLost", "Warning", "Renew"},
	[EVENT_ADDRESS_CHANGED] = {"AddressChanged", "Warning", "Renew"},
	[EVENT_LEFTOVER_FREED] = {"LeftoverFreed", "Warning", "Free"},
	[EVENT_PREPARE_WAITS] = {"PrepareWaiting", "Normal", "Prepare"},
	[EVENT_ATTACH_WAITS] = {"AttachWaiting", "Normal", "Attach"},
	[EVENT_OUTSIDE_LIMITS] = {"OutsideLimits", "Warning", "Configure"},
	[EVENT_ADDRESS_SKIPPED] = {"AddressSkipped", "Warning", "Prepare"},
	[EVENT_ADDRESS_CONFLICT] = {"AddressConflict", "Warning", "Prepare"},
	[EVENT_DEVICE_LOST] = {"DeviceLost", "Warning", "Verify"},
	[EVENT_DEVICE_REPAIRED] = {"DeviceRepaired", "Normal", "Attach"},
	[EVENT_RESTART_NEEDED] = {"RestartNeeded", "Warning", "Attach"},
	[EVENT_DEVICE_IMPAIRED] = {"DeviceImpaired", "Warning", "Verify"},
	[EVENT_FILTER_FAILED] = {"FilterOutdated", "Warning", "Configure"},
	[EVENT_DEVICE_UPDATED] = {"DeviceUpdated", "Normal", "Configure"},
	[EVENT_DEVICE_OUTDATED] = {"DeviceOutdated", "Warning", "Configure"},
	[EVENT_NO_CARRIER] = {"NoCarrier", "Warning", "Verify"},
	[EVENT_ROUTER_SILENT] = {"RouterSilent", "Warning", "Verify"},
	[EVENT_NETWORK_RECOVERED] = {"NetworkRecovered", "Normal", "Verify"},
	[EVENT_PLANNED_ANEW] = {"PlannedAnew", "Warning", "Prepare"},
	[EVENT_REMOTE_CPUS] = {"RemoteCPUs", "Warning", "CreateContainer"},
	[EVENT_ROUTER_LOST] = {"RouterLost", "Warning", "Verify"},
	[EVENT_DEVICE_ALTERED] = {"DeviceAltered", "Warning", "Verify"},
};

/* --- how many ----------------------------------------------------------------------------- */

/* One that was sent lately, or else the place for it: an unused one or the oldest. */
static size_t find_sent(const struct events *e, const char *uid, enum event_reason reason)
{
	size_t oldest = 0;

	for (size_t i = 0; i < EVENT_REMEMBERED; i++) {
		if (e->sent[i].sent_ms && e->sent[i].reason == reason &&
			strcmp(e->sent[i].uid, uid) == 0)
			return i;
		if (e->sent[i].sent_ms < e->sent[oldest].sent_ms)
			oldest = i;
	}
	return oldest;
}

bool event_is_recovery(enum event_reason reason)
{
	return reason == EVENT_DEVICE_REPAIRED || reason == EVENT_NETWORK_RECOVERED;
}

/* Whether e->sent[i] is a problem of this object that a recovery can end. */
static bool is_problem_of(const struct events *e, size_t i, const char *uid)
{
	const enum event_reason reason = e->sent[i].reason;

	return e->sent[i].sent_ms && strcmp(e->sent[i].uid, uid) == 0 && !event_is_recovery(reason) &&
	       (str_equal(reasons[reason].action, "Verify") || reason == EVENT_LEASE_LOST ||
		       reason == EVENT_ADDRESS_CONFLICT);
}

/* Whether a problem's Event was sent since the object's last recovery. */
static bool has_sent_problem(const struct events *e, const char *uid)
{
	for (size_t i = 0; i < EVENT_REMEMBERED; i++)
		if (is_problem_of(e, i, uid))
			return true;
	return false;
}

/* A problem that returns gets its Event again. Otherwise the last Event would say that all is well. */
static void forget_problems(struct events *e, const char *uid)
{
	for (size_t i = 0; i < EVENT_REMEMBERED; i++)
		if (is_problem_of(e, i, uid))
			e->sent[i].sent_ms = 0;
}

bool event_admit(struct events *e, const char *uid, enum event_reason reason, uint64_t now)
{
	const size_t at = find_sent(e, uid, reason);
	const bool is_repeated = e->sent[at].sent_ms && e->sent[at].reason == reason &&
				 strcmp(e->sent[at].uid, uid) == 0 && now - e->sent[at].sent_ms < EVENT_REPEAT_MS;
	const uint64_t burst = is_repeated ? EVENT_BURST - RESERVED_EVENTS : EVENT_BURST;
	const uint64_t full_ms = MAX(e->full_ms, now) + EVENT_REFILL_MS;

	if (is_repeated && !(event_is_recovery(reason) && has_sent_problem(e, uid)))
		return false;
	if (full_ms - now > burst * EVENT_REFILL_MS)
		return false;
	if (event_is_recovery(reason))
		forget_problems(e, uid);
	e->full_ms = full_ms;
	(void)snprintf(e->sent[at].uid, sizeof(e->sent[at].uid), "%s", uid);
	e->sent[at].reason = reason;
	e->sent[at].sent_ms = now;
	return true;
}

/* --- sending ------------------------------------------------------------------------------ */

/* Events with the same reason are repetitions only if this number is the same, too. Each update is a new one, and
 * so is a problem with another text after a change of the configuration, or of another container. */
static uint64_t occasion_of(enum event_reason reason, const char *text)
{
	if (reason == EVENT_DEVICE_UPDATED || reason == EVENT_ADDRESS_CHANGED)
		return now_ms();
	if (reason == EVENT_REMOTE_CPUS || str_equal(reasons[reason].action, "Configure"))
		return siphash_stable(text, strlen(text));
	return 0;
}

/* event has only the members that name its object. */
static void send_event(struct events *e, struct event event, enum event_reason reason, const char *text)
{
	char note[NOTE_MAX + 1], instance[INSTANCE_MAX + 1];

	if (!e->kube || !event.namespace || !event.name)
		return;
	(void)snprintf(note, sizeof(note), "%016" PRIx64 "%s", occasion_of(reason, text), event.uid);
	if (!event_admit(e, note, reason, now_ms()))
		return;
	(void)snprintf(note, sizeof(note), "%s", text);
	str_sanitize(note); /* a character may have been cut in two */
	(void)snprintf(instance, sizeof(instance), "%s", e->node_name);
	event.controller = e->driver_name;
	event.instance = instance;
	event.is_warning = str_equal(reasons[reason].type, "Warning");
	event.reason = reasons[reason].reason;
	event.action = reasons[reason].action;
	event.note = note;
	event_enqueue(e->kube, &event);
}

void event_claim(struct events *e, const struct claim_ref *claim, enum event_reason reason,
	const char *note)
{
	const struct event event = {.api_version = "resource.k8s.io/v1", .kind = "ResourceClaim",
		.namespace = claim->namespace, .name = claim->name, .uid = claim->uid};

	send_event(e, event, reason, note);
}

void event_pod(struct events *e, const char *namespace, const char *name, const char *uid,
	enum event_reason reason, const char *note)
{
	const struct event event = {.api_version = "v1", .kind = "Pod", .namespace = namespace, .name = name, .uid = uid};

	send_event(e, event, reason, note);
}
