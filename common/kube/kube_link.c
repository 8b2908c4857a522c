/* SPDX-License-Identifier: Apache-2.0 */
/* Links: a multi handle of curl's each, what has come by it, and how long it lives. */
#include "common/kube/kube_internal.h"

#include <assert.h>
#include <utlist.h>

/* When the server speaks only HTTP/1.1 each transfer under way has a connection of its own. */
#define MAX_CONNECTIONS 16L

struct kube_link *kube_link_get(
	struct kube *kube, void (*on_progress)(void *ctx), kube_name_cb *on_address)
{
	struct kube_link *link = kube->link;
	CURLMcode code;

	if (link)
		return link;
	link = NEW(struct kube_link, .kube = kube);
	link->curl = curl_uv_new(kube->loop, on_progress, link);
	code = curl_multi_setopt(
		curl_uv_multi(link->curl), CURLMOPT_MAX_HOST_CONNECTIONS, MAX_CONNECTIONS);
	assert(code == CURLM_OK);
	(void)code;
	if (kube->host_name)
		link->name = kube_name_new(kube->loop, kube->host_name, on_address, link);
	DL_APPEND(kube->links, link);
	kube->link = link;
	kube_files_refresh(&kube->files);
	kube_credentials_copy(&link->credentials, &kube->files.now);
	return link;
}

void kube_link_settle(struct kube_link *link)
{
	if (link->holds > 0 || link->n_transfers > 0 || link->kube->link == link)
		return;
	DL_DELETE(link->kube->links, link);
	kube_name_free(link->name);
	kube_wire_end(link);
	curl_uv_free(link->curl);
	curl_slist_free_all(link->resolve);
	kube_credentials_fini(&link->credentials);
	free(link);
}

void kube_link_retire(struct kube_link *link)
{
	if (link->kube->link == link)
		link->kube->link = NULL;
}

void kube_link_hold(struct kube_link *link)
{
	link->holds++;
}

void kube_link_release(struct kube_link *link)
{
	link->holds--;
	kube_link_settle(link);
}

struct kube_transfer *kube_link_stream(const struct kube_link *link)
{
	struct kube_transfer *t;

	for (t = link->kube->transfers; t; t = t->next)
		if (t->link == link && t->lines)
			return t;
	return NULL;
}

struct kube_transfer *kube_link_next_lines(struct kube_link *link)
{
	struct kube_transfer *t;

	if (!link->has_lines)
		return NULL;
	for (t = link->kube->transfers; t; t = t->next)
		if (t->link == link && t->has_lines)
			return t;
	link->has_lines = false;
	return NULL;
}

struct kube_transfer *kube_link_next_finished(struct kube_link *link, CURLcode *ret_code)
{
	CURLMsg *message;
	int n_left;

	while ((message = curl_multi_info_read(curl_uv_multi(link->curl), &n_left))) {
		char *t = NULL;

		if (message->msg != CURLMSG_DONE)
			continue;
		*ret_code = message->data.result;
		(void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &t);
		return (struct kube_transfer *)(void *)t;
	}
	return NULL;
}
