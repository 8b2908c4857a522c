/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Substitute MAC addresses: a device asks with one of them if a server offers it an address of the
 * node. They are only in DHCP messages ("chaddr" and the client identifier), never in a frame's
 * header. They follow from the device's ID, so the clientMAC that statd stores shows whether a
 * lease was taken with one.
 */

#include "ipam-dhcp/message.h"

#define MAX_SUBSTITUTES 8

/* Makes *id the client of a substitute address. index: below MAX_SUBSTITUTES. */
void substitute_use(struct client_id *id, unsigned index);
/* The same for an address that statd has chosen for a link that shares its own. */
void substitute_set(struct client_id *id, const uint8_t mac[static MAC_SIZE]);
/* Does the same if mac is a substitute address of the device. */
void substitute_restore(struct client_id *id, const uint8_t mac[static MAC_SIZE]);
