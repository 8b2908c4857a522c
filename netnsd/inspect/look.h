/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One look of statd's watch at a link in a running pod: reads the link, netclaim's tables and the neighbor entries of the next
 * hops. It sends nothing. */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/inquiry.h"

/* The context is a struct netns_look, and the result a struct look_findings. */
inquiry_job look;
