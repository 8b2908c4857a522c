/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Works off the queue of world.h: gives each pod the network-status that it should have. */

#include "operatord/annotation/world.h"
#include "operatord/leader/controller.h"

struct annotation_call;

struct annotation_writer {
	struct controller *controller;
	struct annotation_world *world;

	struct annotation_call *calls; /* under way */
	uint64_t n_succeeded, n_conflicts, n_failed;
};

/* As run and cancel of struct controller_ops. */
uint64_t annotation_writer_run(struct annotation_writer *w);
void annotation_writer_cancel(struct annotation_writer *w);
