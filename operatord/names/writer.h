/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Works off the queue of world.h: writes the slices of each Service, and reports in Events why
 * a Service has none.
 */

#include "operatord/leader/controller.h"
#include "operatord/names/world.h"

enum names_target { NAMES_TARGET_SLICE, NAMES_TARGET_EVENT, NAMES_TARGETS };

struct names_call;

struct names_writer {
	struct controller *controller;
	struct names_world *world;

	struct names_call *calls; /* under way */
	struct {
		uint64_t succeeded, failed;
	} counts[NAMES_TARGETS];
};

/* Starts what is to be written now. Returns when there is more to do; UINT64_MAX: after the next
 * event. */
uint64_t names_writer_run(struct names_writer *w);
/* Ends all calls under way. The server may have done them all the same. */
void names_writer_cancel(struct names_writer *w);
