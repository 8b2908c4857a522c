/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "netnsd/kernel/inquiry.h"

/* Counts the interfaces that other programs have given a pod. ctx is unused, and the result is a struct netns_count. */
inquiry_job link_count;
