/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The configuration with which Multus calls a CNI plugin: that of the NetworkAttachmentDefinition, and the device in it.
 */

#include "common/base/err.h"
#include "common/base/util.h"

/* Appends config to *ret with deviceID and pciBusID set to device_id (NULL: neither is touched): in the configuration
 * itself, or in each plugin of a list. All other bytes of the object stay as they are, but a name that is missing
 * is added, as Multus does. ERR_INVALID: it is no CNI configuration. */
[[nodiscard]] int delegate_config(const char *config, const char *name, const char *device_id, struct buf *ret, struct err *err);

/* The type of the plugin, or of the first one of a list; NULL: there is none. The caller's. *ret_has_device: whether it
 * names a device itself. */
char *delegate_type(const char *config, bool *ret_has_device);

/* Whether Multus can add the annotation's cni-args to args.cni of each plugin. config is a result of delegate_config(). */
bool delegate_accepts_args(const char *config);
