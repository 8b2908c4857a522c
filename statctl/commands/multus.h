/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The command `multus`: where its objects come from. What follows from them is in statctl/multus/. */

#include "statctl/commands/commands.h"
#include "statctl/multus/findings.h"
#include "statctl/multus/grants.h"

struct multus_sources {
	enum multus_release release;
	json_t *pod;
	json_t *definitions, *claims, *slices; /* lists */
	struct grants kubelet;
	struct findings findings; /* about the kubelet */
	bool has_no_kubelet;      /* nothing says what it has assigned */
};

/* From the files that the request names. */
[[nodiscard]] int multus_read_files(const struct request *request, struct multus_sources *ret, struct err *err);
/* From the API server, and from the kubelet of this node. */
[[nodiscard]] int multus_read_node(struct statctl *s, const struct request *request, struct multus_sources *ret, struct err *err);

/* The devices that the kubelet has assigned to the containers of ret->pod. */
[[nodiscard]] int multus_ask_kubelet(const char *socket, struct multus_sources *ret, struct err *err);
[[nodiscard]] int multus_read_checkpoint(const char *path, struct multus_sources *ret, struct err *err);
[[nodiscard]] int multus_use_answer(const void *bytes, size_t len, struct multus_sources *ret, struct err *err);
/* The same from the file or socket of --pod-resources or --checkpoint, if one of them was given. */
[[nodiscard]] int multus_read_kubelet(const struct multus_options *o, struct multus_sources *ret, struct err *err);

/* From now on this process has no capability. Call it before the kubelet or the API server is asked. */
[[nodiscard]] int multus_drop_privileges(struct err *err);
