/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The texts that a container runtime and an IPAM plugin exchange: CNI specification 1.0.0, "Section 4: Plugin
 * Delegation" for what the plugin gets, and "Section 5: Result Types" for its answer.
 */

#include "common/wire/api_address.h"

#define CNI_MAX_OUTPUT (64u << 10) /* bytes that a plugin may print */

/* The plugin's name, the caller's. */
char *cni_type(const struct address_take *take);
/* Of the pool and the device, for the plugin's standard input. */
void cni_put_config(const struct address_take *take, struct buf *to);
/* command: "ADD" or "DEL". path: directories of plugins, separated by colons. */
void cni_add_environment(const char *command, const struct address_take *take, const char *path, struct strlist *to);

/* The answer to ADD. *ret must be zeroed. ERR_BUSY: the plugin reports an error, which may pass; ERR_INTERNAL: it is no
 * answer. */
[[nodiscard]] int cni_parse_result(const struct buf *output, struct address_result *ret, struct err *err);
/* The answer to DEL, which is empty, or an error. */
[[nodiscard]] int cni_check_deleted(const struct buf *output, struct err *err);
/* Why a plugin has failed that has ended with a status other than 0. Returns -1, with the same kinds. */
[[nodiscard]] int cni_read_failure(const struct buf *output, int status, struct err *err);
