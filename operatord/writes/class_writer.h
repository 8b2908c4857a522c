/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Carries out the steps of classes.h. */

#include "operatord/writes/write.h"

/* Returns when there is more to do, or UINT64_MAX. */
uint64_t classes_write(struct writer *w, uint64_t now);
