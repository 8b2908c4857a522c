/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Grammars: checks of one text each, as record fields name them. All return 0, or -1 with
 * ERR_INVALID and a message that says what is wrong with the text, quoting it.
 */

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/ip.h"

/* A Linux interface name that a user may choose: 1 to 15 bytes of [a-zA-Z0-9._-]; not "lo",
 * ".", "..", "all" or "default" (the kernel or its sysctl tree own these), nothing that
 * starts with "cilium_", which Cilium uses. "" is refused: a name that is not set is NULL. */
[[nodiscard]] int check_if_name(const char *text, struct err *err);
/* The name of an interface that exists: whatever the kernel allows (dev_valid_name(),
 * net/core/dev.c): 1 to 15 bytes, no '/', ':' or white space, not "." or "..", and not "all" or
 * "default", which would name the settings of others (sysctl_dev_name_is_allowed(),
 * net/ipv4/devinet.c). */
[[nodiscard]] int check_kernel_if_name(const char *text, struct err *err);
/* A name by which an interface can be found, its own or an alternative one, which may have up to
 * 127 bytes. */
[[nodiscard]] int check_any_if_name(const char *text, struct err *err);
/* A leaf below net.ipv4.conf.<if>: elements of [-0-9_a-zA-Z]+ joined by dots. */
[[nodiscard]] int check_sysctl_leaf(const char *text, struct err *err);
/* The same as a user writes it, who may have written the sysctl's whole name: refused are a name
 * that begins with "net.", "ipv4.", "ipv6.", "conf." or with the interface's own, whose rest is
 * named then, and one of over 255 bytes. interface: NULL if it is not known. */
[[nodiscard]] int check_sysctl_short(const char *text, const char *interface, struct err *err);
/* An IP address: "10.0.0.2". */
[[nodiscard]] int check_ip_address(const char *text, struct err *err);
/* An IP address with the length of its subnet: "10.0.0.2/24". */
[[nodiscard]] int check_ip_prefix(const char *text, struct err *err);
/* A subnet, which has no bits behind its length: "10.0.0.0/24". */
[[nodiscard]] int check_ip_subnet(const char *text, struct err *err);
/* A subnet, or "default". */
[[nodiscard]] int check_ip_destination(const char *text, struct err *err);

/* Of a text that passed one of these checks, or NULL. */
bool is_ipv6(const char *text);

/* The MAC address of one Ethernet interface: "02:00:00:00:00:01". */
[[nodiscard]] int check_mac(const char *text, struct err *err);
/* RFC 1123 label of at most 63 bytes, lower case: the name of a DRA device. */
[[nodiscard]] int check_dns_label(const char *text, struct err *err);
/* RFC 1123 subdomain of at most 253 bytes: Kubernetes object names. */
[[nodiscard]] int check_dns_subdomain(const char *text, struct err *err);
/* A NetworkAttachmentDefinition: "namespace/name" or "name". */
#define MAX_DEFINITIONS 64 /* of one network */
[[nodiscard]] int check_definition(const char *text, struct err *err);
/* A driver name: a subdomain of at most 63 bytes that starts with a letter, since it also is
 * a CDI vendor. */
[[nodiscard]] int check_driver_name(const char *text, struct err *err);
/* A UID as an opaque word that is safe in file names: 1 to 63 bytes of [A-Za-z0-9-]. */
[[nodiscard]] int check_uid(const char *text, struct err *err);
/* The directory of a claim's metadata files (claim_files.h): "<namespace>_<name>", or a UID. */
[[nodiscard]] int check_claim_dir(const char *text, struct err *err);
/* A request reference: label, or label/label. */
[[nodiscard]] int check_request_ref(const char *text, struct err *err);
/* A runtime's sandbox id: 1 to 128 bytes of [A-Za-z0-9_.-]. */
[[nodiscard]] int check_sandbox_id(const char *text, struct err *err);
/* A PCI address as sysfs names it: domain, bus, device, function. "0000:03:00.1" */
[[nodiscard]] int check_pci_addr(const char *text, struct err *err);
/* An extended resource: "vendor.com/name", at most 64 bytes (it becomes an attribute's value). */
[[nodiscard]] int check_resource_name(const char *text, struct err *err);
/* The ID by which Multus knows a device: 1 to 64 bytes of [A-Za-z0-9._:-], which are also the name of
 * a CDI device. */
[[nodiscard]] int check_multus_id(const char *text, struct err *err);
/* A logical pool's name: 1 to 64 bytes (it becomes an attribute's value), no slash. */
[[nodiscard]] int check_pool_name(const char *text, struct err *err);

/* Makes a DNS label of at most max_len characters from a DNS subdomain: dots become hyphens, and the end
 * is cut. The caller frees it. NULL if the result is no label. */
char *dns_label_of(const char *name, size_t max_len);
