/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Values as people copy them from lspci, from switches and from other programs' configurations.
 * Each function returns the spelling that the kernel has, which the caller frees, or NULL if the
 * text is no other spelling of such a value.
 */

/* "02-00-00-00-00-01", "0200.0000.0001", "020000000001", "2:0:0:0:0:1" */
char *spelling_of_mac(const char *text);
/* "3b:00.2", "0000:3B:00.2" */
char *spelling_of_pci_addr(const char *text);
/* "15b3", "0x15B3", "0xe11". Also returns the kernel's own spelling. */
char *spelling_of_pci_id(const char *text);
/* "vfio_pci", which is the name of the module of vfio-pci. */
char *spelling_of_driver(const char *text);

/* Whether two names of a driver differ only in case, '-' and '_'. */
bool spelling_is_same_driver(const char *a, const char *b);
