/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reports a container whose exclusive CPUs are all on other NUMA nodes than one of its devices. */

#include "common/wire/api_front.h"

struct statd;

/* Logs that, and sends an Event to the pod. A device with an unknown NUMA node is never remote. */
void remote_cpus_check(struct statd *s, const struct container_numa *container);
