/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/metrics/endpoint.h"

/* Writes all metrics of statd, which scrape.c lists in one table. ctx is the struct statd. */
metrics_write scrape;
