/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* libcurl's multi interface on the loop. */

#include <curl/curl.h>
#include <uv.h>

struct curl_uv;

/* progress is called each time after curl has worked, and never from within it: so everything
 * may be done there, with this multi handle too. */
struct curl_uv *curl_uv_new(uv_loop_t *loop, void (*progress)(void *ctx), void *ctx);
/* Its easy handles have been removed. Connections are closed now; the handles on the loop close
 * later by themselves. */
void curl_uv_free(struct curl_uv *c);

/* Call it when a transfer has got data. Before 8.1, libcurl can keep the rest of an HTTP/2 frame that
 * has not fitted the transfer's buffer, and with it all other streams, until the server sends more. */
void curl_uv_drain_soon(struct curl_uv *c);

CURLM *curl_uv_multi(const struct curl_uv *c);
