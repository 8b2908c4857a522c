/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "netnsd/kernel/inquiry.h"

/* netns.read without a diagnosis. The context is the request. */
inquiry_job pod_read;
