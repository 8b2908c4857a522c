/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What each name of netclaim-run had last: its addresses from ranges and DHCP servers, and its
 * devices if their MAC addresses are their own. The list is a file in the claims directory, so it
 * outlasts a boot.
 *
 * An entry is a preference. It says nothing about whether its address is free, or still in a
 * range. Other names get a remembered address only if there is no other, first those of transient
 * commands, then the one that has been unused the longest. A transient command never removes the
 * entry of a service.
 */

#include "common/record/ip_set.h"
#include "common/wire/api_device.h"

#define REMEMBERED_FILE          ".names.json" /* no release takes a hidden file for a claim */
#define REMEMBERED_MAX           2048
#define REMEMBERED_MAX_TRANSIENT 256
#define REMEMBERED_MAX_BYTES     (2u << 20)

struct remembered_entry {
	char *name, *request;
	struct rec_ip *address; /* either this or device */
	char *address_space;    /* NULL: the default one */
	char *device;
	struct rec_bool is_transient; /* of a command that is no service */
};

struct remembered {
	struct REC_LIST(struct remembered_entry) entries; /* the longest unused first */
	uint64_t saved; /* hash of the file's text; 0: there is no valid file */
};

void remembered_fini(struct remembered *m);
#define cleanup_remembered __attribute__((cleanup(remembered_fini)))

/* Both fill an empty list, and leave it empty if they fail. A missing file is no failure. */
[[nodiscard]] int remembered_parse(
	struct remembered *m, const char *text, size_t len, struct err *err);
[[nodiscard]] int remembered_load(struct remembered *m, int dir_fd, struct err *err);
/* The caller frees the text. */
char *remembered_format(const struct remembered *m);
/* Replaces the file if the list has changed, and returns when it is on the disk. */
[[nodiscard]] int remembered_save(struct remembered *m, int dir_fd, struct err *err);

/* Appends the entries for a command's row. */
void remembered_add_row(struct remembered *to, const struct alloc_row *row, bool is_transient);
/* Moves the entries of `present`, which are all that one command has now, into the list. */
void remembered_update(struct remembered *m, struct remembered *present);
/* Makes the entries of these names the newest ones. */
void remembered_set_in_use(struct remembered *m, const struct strlist *names);

/* These three look at one address space, and the last two only among the given addresses. */
void remembered_list(const struct remembered *m, const char *space, struct ip_set *to);
bool remembered_find_own(const struct remembered *m, const char *name, const char *request,
	const char *space, const struct ip_set *among, struct ip *ret);
bool remembered_find_oldest(const struct remembered *m, const char *space,
	const struct ip_set *among, struct ip *ret);

/* The IPv4 address that a command's row asks a DHCP server for, borrowed; NULL: none. */
char *remembered_find_lease(const struct remembered *m, const struct alloc_row *row);

/* A request takes devices in ascending order of this number: its own, then those that no service
 * had, then those of other services. */
size_t remembered_rank_device(
	const struct remembered *m, const char *name, const char *request, const char *device);
