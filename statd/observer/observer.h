/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Observes the links of running pods. Each sandbox has one timer. A look of the watch (watch.c), a round of questions
 * (inspection.h), a repair that is due and `statctl diagnose` only move it.
 *
 *	timer ─▶ netns.read ─▶ device.read for each link ─▶ the claim's settle ─▶ judge.h ─▶ problems and repairs
 *
 * These calls write nothing and send nothing. They are no steps of a goal, so no pod waits for them. The observer follows the
 * table of allocations, and has no timer while no device is in a pod.
 */

#include "statd/observer/judge.h"
#include "statd/state_machine/goal.h"

void observer_start(struct statd *s);
void observer_close(struct statd *s);

/* For a step that has checked or repaired one subject. Takes the texts of the check. */
void observer_report(
	struct goal *g, struct allocation *a, enum subject subject, struct link_check check);
/* After an update of a link in use, which a program in the pod may have caused. Such a program often flushes all tables, too, or
 * the link's addresses. */
void observer_see_update(struct goal *g, struct allocation *a);
/* After netnsd has confirmed all tables that a link in use was known to lack. */
void observer_see_tables_set(struct goal *g, struct allocation *a);
/* For a link in use that statd or its manager has not seen since a restart. It gets what it may have lost meanwhile, after the
 * pods that start now. */
void observer_resume(struct statd *s, const char *key);
