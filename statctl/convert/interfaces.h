/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The main plugins, which make the interface. Each reads its own fields, and sets the network's type
 * and parent. */

#include "statctl/convert/fields.h"

void convert_macvlan(struct section *s);
void convert_ipvlan(struct section *s);
void convert_vlan(struct section *s);
void convert_bridge(struct section *s);
void convert_host_device(struct section *s);
void convert_sriov(struct section *s);
