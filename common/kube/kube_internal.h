/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the modules of the client share: a transfer is one exchange with the server, of which
 * calls, the pages of a list and watches are made.
 */

#include <stdint.h>

#include "common/base/util.h"
#include "common/kube/curl_uv.h"
#include "common/kube/documents/json_text.h"
#include "common/kube/kube.h"
#include "common/kube/kube_files.h"
#include "common/kube/kube_lines.h"
#include "common/kube/kube_name.h"
#include "common/kube/kube_token.h"

struct kube_transfer;
struct kube_link;

struct kube_transfer_ops {
	/* More lines have come, of an answer that is a stream of them. May fini the transfer.
	 */
	void (*lines)(struct kube_transfer *t);
	/* It is over, and forgotten here: all that is left to do is to fini it. error NULL: the
	 * status was 2xx. */
	void (*done)(struct kube_transfer *t, const struct kube_error *error);
};

enum kube_transfer_state {
	TRANSFER_NEW,
	TRANSFER_WAITING, /* for its turn, or the server's address */
	TRANSFER_ON_WIRE,
	TRANSFER_REFUSED, /* refusal says why; done() is to be called */
	TRANSFER_OVER,
};

struct kube_transfer {
	struct kube *kube;
	const struct kube_transfer_ops *ops;
	enum kube_transfer_state state;
	uint64_t deadline_ms;              /* now_ms(); done() comes with ERR_DEADLINE then */
	struct kube_transfer *prev, *next; /* of the kube */

	/* what is asked */
	char *method, *path, *query, *content_type, *accept;
	char *body;
	size_t body_len, body_at;
	uint64_t begun_ms;

	/* on the wire */
	struct kube_link *link;
	struct kube_count *count;
	CURL *easy;
	struct curl_slist *headers;
	uint64_t heard_before; /* of the link, when this was sent */
	bool is_sent_in_outage; /* only its answer shows that the outage is over */
	unsigned token_generation;
	bool repeated;   /* after a 401 */
	bool is_as_node; /* see kube_list_pods_as_node() */
	bool has_changed_user; /* after a 403 */
	char *curl_says; /* CURL_ERROR_SIZE */

	/* what is answered */
	int status;
	unsigned retry_after_ms;
	struct buf answer;
	size_t max_bytes;
	const struct json_mask *mask;
	bool too_long;
	/* NULL: the answer is collected; else it goes here, if it is 200 */
	struct kube_lines *lines;
	bool has_lines;

	struct kube_error *refusal; /* of one that is TRANSFER_REFUSED */
};

/* request is copied. lines NULL: a call. */
void kube_transfer_init(struct kube_transfer *t, struct kube *kube,
	const struct kube_transfer_ops *ops, const struct kube_request *request,
	struct kube_lines *lines);
/* done() will come, later. */
void kube_transfer_start(struct kube_transfer *t);
void kube_transfer_set_deadline(struct kube_transfer *t, uint64_t deadline_ms);
/* Nothing is called any more. Of one that was never initialised, or is zeroed: nothing. */
void kube_transfer_fini(struct kube_transfer *t);
/* What a mask (NULL: none) lets stay of a text, as a tree, the caller's. NULL: it is no JSON. */
json_t *kube_decode(struct json_text text, const struct json_mask *mask, struct err *err);
/* The answer as a tree, the caller's; NULL and *ret is filled when it is none. */
json_t *kube_transfer_json(const struct kube_transfer *t, struct kube_error *ret);

/* --- kube_wire.c: a transfer and its easy handle ------------------------------------------ */

/* Puts it on the link's multi handle. ERR_UNAVAILABLE when there is no token. */
[[nodiscard]] int kube_wire_attach(struct kube_transfer *t, struct kube_link *link, struct err *err);
void kube_wire_detach(struct kube_transfer *t);
/* Before the link's multi handle goes. */
void kube_wire_end(struct kube_link *link);

/* --- kube_status.c: what went wrong ------------------------------------------------------- */

/* "GET /api/v1/…: " in front of the message. */
void kube_error_wrap(const struct kube_transfer *t, struct kube_error *error);
/* Of an answer that is not 2xx, or of a Status object of a watch: text is the body. */
void kube_error_from_status(int status, unsigned retry_after_ms, const char *text, size_t len,
	struct kube_error *ret);
void kube_error_from_curl(const struct kube_transfer *t, CURLcode code, struct kube_error *ret);
/* What an operator does about a 401. */
void kube_error_explain_401(const struct kube_access *access, struct kube_error *error);
/* As the server itself would have it. */
void kube_error_set(struct kube_error *ret, enum err_kind kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* A header field "Warning" (RFC 7234, 5.5) as the server sends them: logged, each text once. */
void kube_warning(const char *value);

/* --- kube.c ------------------------------------------------------------------------------- */

/* One multi handle, and on it normally one connection. */
struct kube_link {
	struct kube *kube;
	struct curl_uv *curl;
	struct kube_name *name;     /* while the server's address is asked for */
	struct curl_slist *resolve; /* what it is, for curl; NULL: it is in the URL */
	struct kube_credentials credentials; /* of its connection */
	CURL *spare; /* of a transfer that is over, for the next one; NULL: none */
	size_t n_transfers;
	uint64_t heard; /* how often something came from the server */
	bool has_lines; /* some transfer has */
	unsigned holds;
	struct kube_link *prev, *next;
};

/* The Events that kube_event.c has not sent yet. */
struct event_queue {
	struct kube *kube;
	json_t *objects; /* an array; only the oldest Event is being sent */
	bool is_sending;
	unsigned n_failures; /* failed attempts to send the oldest Event */
	uv_timer_t retry;
};

struct kube {
	uv_loop_t *loop;
	const struct kube_access *access;
	struct kube_token token;
	struct kube_files files;
	char *denied; /* the last 401's message, until something is answered; NULL: none */
	char *node_user; /* see kube_list_pods_as_node(); NULL: none */
	bool is_node_user_refused; /* the last list of pods has succeeded without it */
	bool is_outage_logged; /* until the server answers a new request with a success */
	void (*on_trouble)(void *ctx); /* may be NULL */
	void *trouble_ctx;
	struct kube_link *link; /* NULL: the next transfer makes one */
	struct kube_link *links;
	struct kube_transfer *transfers; /* in the order of their starts */
	struct kube_watch *watches;
	struct event_queue *events;  /* NULL until the first Event is queued */
	struct kube_list *reporting; /* the list that calls back with its objects; NULL: none does */
	size_t n_calls, n_on_wire;
	struct kube_counts counts;
	uint64_t answer_ms; /* that the last answer took to begin */
	uv_timer_t timer;  /* the next deadline */
	uint64_t timer_ms; /* that it is set to, 0: none */
	bool is_http1;      /* the last answer used HTTP/1.1, as that of a proxy may */
	bool closing;

	/* how the server is reached; see kube_wire.c */
	char *base; /* what paths are put behind */
	char *host; /* the field "Host", NULL: as in base */
	struct curl_slist *connect_to;
	/* of the server, to be resolved; NULL: it has an address */
	char *host_name, *port;
};

[[nodiscard]] int kube_wire_init(struct kube *kube, struct err *err);
void kube_wire_fini(struct kube *kube);

void kube_watch_abandon(struct kube_watch *watch);

/* Evenly from 0 to n - 1. */
uint64_t kube_random_below(uint64_t n);

/* Called when the list's first page is there, before `each`. */
void kube_list_on_begin(struct kube_list *list, void (*begin)(void *ctx));
/* Ends the one that is reporting its objects: done is called, and no other object is reported. */
void kube_list_close(struct kube_list *list);

/* --- kube_link.c -------------------------------------------------------------------------- */

/* The current one, or a new one that becomes it. Both are called with the link: on_progress each time
 * after curl has worked, on_address once if the server has a name. */
struct kube_link *kube_link_get(
	struct kube *kube, void (*on_progress)(void *ctx), kube_name_cb *on_address);
/* New transfers get a new one. */
void kube_link_retire(struct kube_link *link);
/* Closes it when no transfer will use it any more and nothing holds it. */
void kube_link_settle(struct kube_link *link);
/* Between these it stays, whatever is called. */
void kube_link_hold(struct kube_link *link);
void kube_link_release(struct kube_link *link);
/* A transfer on it whose answer is a stream; one that has lines to be looked at; one that is over. NULL:
 * none. */
struct kube_transfer *kube_link_stream(const struct kube_link *link);
struct kube_transfer *kube_link_next_lines(struct kube_link *link);
struct kube_transfer *kube_link_next_finished(struct kube_link *link, CURLcode *ret_code);
