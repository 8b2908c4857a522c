/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a Service asks for with the annotations DRIVER/pods and DRIVER/network. */

#include "common/kube/documents/json_mask.h"
#include "common/kube/objects/selector.h"

struct names_service {
	char *namespace, *name, *uid;
	/* It gets slices. Otherwise `mistake` says why not, and the members after that are unset. */
	bool is_valid;
	char *mistake; /* for the user; NULL: none. In a valid Service: an unknown annotation */
	struct selector selector;
	char *network;
	json_t *labels, *ports; /* as the Service has them; NULL: none */
	bool has_ipv4, has_ipv6;
	bool publishes_not_ready;
};

extern const struct json_mask names_service_mask;

/* NULL for a Service that has no annotation of the driver, or is being deleted. */
struct names_service *names_service_new(const json_t *object, const char *driver);
void names_service_free(struct names_service *service); /* NULL is fine */
