/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Structured logging with levels: a record is a level, a message and fields.
 *
 * Under systemd (JOURNAL_STREAM identifies our stderr) records go to the journal in its
 * datagram protocol, each field as NETCLAIM_<FIELD>. MESSAGE repeats the fields, with err last:
 *
 *	claim not prepared (claim=1f0c…): the parent eth0 has no carrier
 *
 * Elsewhere each record is one line on stderr:
 *
 *	2026-01-02T03:04:05.678Z info  statd: claim prepared claim=1f0c… pod=… devices=1
 *
 * All daemons use the same field names: claim, pod, sandbox, device, pool, manager, peer,
 * method, err. Logging never blocks and never fails. Records that cannot be written are
 * counted, and the next record reports their number.
 */

#include "common/base/err.h"

#include <stddef.h>

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG, LOG_LEVEL_MAX };

struct log_field {
	const char *name;
	const char *value; /* a field with NULL or "" is omitted */
};

/* Connects to the journal if stderr is the journal. program must stay valid. Call it before the
 * process is confined. */
void log_init(const char *program, enum log_level max_level);
/* 0 and *ret_level, or -1 for an unknown name. */
int log_level_parse(const char *name, enum log_level *ret_level);
bool log_enabled(enum log_level level);
/* Of a failure that is tried again: LOG_WARN for one that may pass by itself, because something is busy, slow
 * or restarts; LOG_ERROR for any other. */
enum log_level log_level_of(const struct err *err);

void log_record(enum log_level level, const struct log_field *fields, size_t n_fields,
	const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* Usage:
 *	LOG(INFO, FIELDS(F("claim", uid), F("pod", pod)), "prepared %zu devices", n);
 *	LOG(INFO, NO_FIELDS, "ready"); */
#define F(name_, value_)                                                                       \
	{                                                                                      \
		.name = (name_), .value = (value_)                                             \
	}
#define FIELDS(...)                                                                            \
	(const struct log_field[]){__VA_ARGS__},                                               \
		sizeof((const struct log_field[]){__VA_ARGS__}) / sizeof(struct log_field)
#define NO_FIELDS NULL, 0
#define LOG(level_, ...)                                                                       \
	do {                                                                                   \
		if (log_enabled(LOG_##level_))                                                 \
			log_record(LOG_##level_, __VA_ARGS__);                                 \
	} while (0)
