/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The state of an allocation. statd/state_machine/next_step.h says which state may follow which. */

enum allocation_state {
	STATE_HELD,      /* known only from its claim's status; its setup may be lost */
	STATE_PREPARING, /* its setup may have begun */
	STATE_PREPARED,  /* set up, and in no sandbox that netclaim has moved it to */
	STATE_ATTACHING, /* it may be in its sandbox, and may lack settings there */
	STATE_ATTACHED,
	STATE_DETACHING, /* it may still be in its sandbox */
	STATE_RELEASING, /* its setup may be undone already */
};
extern const char *const allocation_state_names[];

/* Whether the device is held but must not be used. Such a device is in no sandbox of a pod; it
 * can be in the namespace of a DHCP exchange. */
bool state_is_unfinished(enum allocation_state state);
