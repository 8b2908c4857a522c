/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the child of files.h does: a request of draplugind's is carried out, or refused.
 *
 * A request is a letter and what belongs to it: a name, a number, or records in MessagePack. Its sender
 * parses what the kubelet sends and may have been taken over: names in it become parts of paths only after
 * their checks, and what a file says is this module's alone.
 */

#include "draplugind/bind.h"
#include "draplugind/cdi.h"
#include "draplugind/devinfo.h"
#include "draplugind/metadata.h"

enum writer_request {
	SET_DRIVER = 'd',  /* and its name */
	LISTEN = 'l',      /* and which socket, a byte: the answer has its descriptor */
	UNLINK = 'u',      /* likewise, without one */
	LOOK = 's',        /* likewise: fails if the socket is not there any more */
	WRITE = 'w',       /* and the records rec_claim_ref and rec_claim_prepare_result */
	WRITE_FIRST = 'f', /* likewise, and refused when the claim has files */
	REMOVE = 'r',      /* and the first of them */
	EXPECT = 'e', /* likewise: the claim's files will be written soon. It has no answer */
	CANCEL = 'c', /* likewise: they will not */
};

/* 32 devices of 32 attributes with 64 bytes a value are a fifth of it */
#define WRITER_MAX_REQUEST (1u << 20)

enum files_socket { FILES_REGISTRY, FILES_DRA, FILES_SOCKETS };

/* Where the kubelet finds a socket. The caller's. */
char *files_socket_path(const char *kubelet_dir, const char *driver, enum files_socket which);

/* What is made of a claim's files before its devices are known. One claim has it at a time. */
struct draft {
	struct claim_ref claim; /* its uid is NULL: there is no draft */
	struct metadata_draft metadata;
	struct cdi_draft cdi;
};

struct writer {
	const char *kubelet_dir;
	char *plugins_dir;
	const char *devinfo_dir;
	const char *sysfs_root;
	bool omits_gates; /* a container may start without its device */
	struct metadata metadata;
	struct cdi cdi; /* its driver is NULL until it is set, and stays then */
	struct bound_socket sockets[FILES_SOCKETS];
	struct draft draft;
};

/* Whether the request has an answer. */
bool writer_answers(const char *request);
/* len is at least 1. *ret_fd is the caller's, if a socket was asked for. */
[[nodiscard]] int writer_carry_out(
	struct writer *w, char *request, size_t len, int *ret_fd, struct err *err);
/* There are no more requests: removes the draft. */
void writer_end(struct writer *w);
