/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <stddef.h>

/* Decodes base64 (RFC 4648, 4), which may have line breaks. The caller owns the result, which has a
 * NUL after its *ret_len bytes. NULL if the text is invalid. */
char *kube_base64_decode(const char *text, size_t *ret_len);
