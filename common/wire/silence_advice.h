/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Cures for a wire on which a pod gets no answer. statd's problems share them with statctl/diagnosis/silence.c. */

#define ADVICE_MAC_FILTER                                                                      \
	"have the hypervisor or switch allow further MAC addresses on the node's port, or use the type ipvlan"
#define ADVICE_ADDRESS_FILTER                                                                  \
	"have the cloud, switch or firewall allow the pods' IP addresses on the node's port"
