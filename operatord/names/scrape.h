/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "operatord/names/writer.h"

/* Appends the metrics of the names. */
void names_scrape(const struct names_writer *w, struct buf *out);
