/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/metrics/endpoint.h"

/* Writes the metrics of `operatord --names`; ctx is the struct names_writer. */
metrics_write names_scrape;
