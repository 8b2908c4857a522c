/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/remembered.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/hash.h"
#include "common/base/text_file.h"
#include "common/record/check.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/config/address_pool.h"

#define FILE_MODE 0644
#define MAX_LABEL 63
#define MAX_TEXT  253

[[nodiscard]] static int check_entry(const void *rec, struct err *err)
{
	const struct remembered_entry *entry = rec;

	if (!entry->address == !entry->device)
		return err_set(err, ERR_INVALID, "needs either an address or a device");
	return 0;
}

static RECORD(rec_entry, struct remembered_entry, "entry", check_entry, "what a name had last",
	REC_STR(struct remembered_entry, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the command"),
	REC_STR(struct remembered_entry, request, "request", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "in the command's claim"),
	REC_IP(struct remembered_entry, address, "address", REC_OPTIONAL, MAX_TEXT,
		check_ip_prefix, "from a range or a DHCP server"),
	REC_STR(struct remembered_entry, address_space, "addressSpace", REC_OPTIONAL, MAX_TEXT,
		NULL, "of the address"),
	REC_STR(struct remembered_entry, device, "device", REC_OPTIONAL, MAX_LABEL,
		check_dns_label, "whose own MAC address the command had"),
	REC_BOOL(struct remembered_entry, is_transient, "transient", REC_OPTIONAL,
		"the command was no service"));

static RECORD(rec_remembered, struct remembered, "names", NULL, "the file",
	REC_RECS(struct remembered, entries, "entries", REC_OPTIONAL, REMEMBERED_MAX,
		struct remembered_entry, &rec_entry, "the longest unused first"));

void remembered_fini(struct remembered *m)
{
	rec_fini(&rec_remembered, m);
}

/* --- the file ----------------------------------------------------------------------------- */

int remembered_parse(struct remembered *m, const char *text, size_t len, struct err *err)
{
	json_error_t where;
	json_auto_t *tree = json_loadb(len ? text : "", len, JSON_REJECT_DUPLICATES, &where);

	if (!tree)
		return err_set(
			err, ERR_INVALID, REMEMBERED_FILE ":%d: %s", where.line, where.text);
	if (rec_decode(&rec_remembered, tree, REC_LENIENT, "", NULL, m, err) < 0) {
		remembered_fini(m);
		return err_wrap(err, REMEMBERED_FILE);
	}
	m->saved = hash_bytes_64(text, len);
	return 0;
}

int remembered_load(struct remembered *m, int dir_fd, struct err *err)
{
	cleanup_close int fd =
		openat(dir_fd, REMEMBERED_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	cleanup_buf struct buf text = BUF_INIT;

	if (fd < 0)
		return errno == ENOENT ? 0 : err_errno(err, errno, REMEMBERED_FILE);
	if (text_read(fd, REMEMBERED_FILE, REMEMBERED_MAX_BYTES, &text, err) < 0)
		return -1;
	return remembered_parse(m, text.data, text.len, err);
}

char *remembered_format(const struct remembered *m)
{
	json_auto_t *tree = rec_encode(&rec_remembered, m);
	cleanup_free char *text = allocated(json_dumps(tree, JSON_INDENT(1)));

	return xasprintf("%s\n", text);
}

int remembered_save(struct remembered *m, int dir_fd, struct err *err)
{
	cleanup_free char *text = remembered_format(m);
	const uint64_t hash = hash_bytes_64(text, strlen(text));

	if (hash == m->saved || (!m->saved && m->entries.n == 0))
		return 0;
	if (file_write_atomic(dir_fd, REMEMBERED_FILE, text, strlen(text), FILE_MODE, err) < 0)
		return -1;
	m->saved = hash;
	return 0;
}

/* --- changes ------------------------------------------------------------------------------ */

static void add_entry(struct remembered *to, const struct remembered_entry *entry)
{
	struct remembered_entry copy;

	rec_copy(&rec_entry, &copy, entry);
	LIST_ADD(&to->entries, copy);
}

void remembered_add_row(struct remembered *to, const struct alloc_row *row, bool is_transient)
{
	const struct remembered_entry owner = {.name = row->pod_claim_name,
		.request = row->request,
		.is_transient = {is_transient, is_transient}};
	struct remembered_entry entry = owner;

	if (!owner.name || !owner.request)
		return;
	entry.device = row->device_name;
	if (!config_mac(row->config) && !row->share_id)
		add_entry(to, &entry);
	entry = owner;
	entry.address_space = learnt_of(row->config)->address_space;
	FOR_EACH_ADDRESS (option, row->config) {
		const enum address_origin origin = config_origin(row->config, option->address);

		entry.address = option->address;
		if (origin == ORIGIN_RANGE || origin == ORIGIN_DHCP)
			add_entry(to, &entry);
	}
}

static bool is_of(const struct remembered_entry *entry, const char *name, const char *request)
{
	return str_equal(entry->name, name) && str_equal(entry->request, request);
}

static bool is_in_space(const struct remembered_entry *entry, const char *space)
{
	return entry->address && str_equal(entry->address_space, space);
}

static bool has_same_value(const struct remembered_entry *a, const struct remembered_entry *b)
{
	if (!a->address)
		return str_equal(a->device, b->device);
	return is_in_space(b, a->address_space) &&
	       ip_compare(ip_of(&a->address->prefix), ip_of(&b->address->prefix)) == 0;
}

/* A name has one place for each request and kind: its devices, its IPv4 and its IPv6 addresses. */
static bool has_same_place(const struct remembered_entry *a, const struct remembered_entry *b)
{
	if (!is_of(a, b->name, b->request) || !a->address != !b->address)
		return false;
	return !a->address || rec_ip_is_v6(a->address) == rec_ip_is_v6(b->address);
}

static bool conflicts(const struct remembered_entry *a, const struct remembered_entry *b)
{
	return has_same_place(a, b) || has_same_value(a, b);
}

static bool conflicts_with_service(
	const struct remembered *m, const struct remembered_entry *entry)
{
	LIST_FOR_EACH (const struct remembered_entry, other, &m->entries)
		if (!other->is_transient.v && conflicts(entry, other))
			return true;
	return false;
}

static void remove_entry(struct remembered *m, size_t at)
{
	struct remembered_entry *v = m->entries.v;

	rec_fini(&rec_entry, &v[at]);
	memmove(v + at, v + at + 1, (--m->entries.n - at) * sizeof(*v));
}

static void trim(struct remembered *m)
{
	size_t n_transient = 0;

	LIST_FOR_EACH (const struct remembered_entry, entry, &m->entries)
		n_transient += entry->is_transient.v;
	for (size_t i = 0; i < m->entries.n;) {
		if (m->entries.v[i].is_transient.v && (n_transient > REMEMBERED_MAX_TRANSIENT ||
							      m->entries.n > REMEMBERED_MAX)) {
			remove_entry(m, i);
			n_transient--;
		} else {
			i++;
		}
	}
	while (m->entries.n > REMEMBERED_MAX)
		remove_entry(m, 0);
}

void remembered_update(struct remembered *m, struct remembered *present)
{
	for (size_t i = present->entries.n; i-- > 0;)
		if (present->entries.v[i].is_transient.v &&
			conflicts_with_service(m, &present->entries.v[i]))
			remove_entry(present, i);
	LIST_FOR_EACH (const struct remembered_entry, entry, &present->entries)
		for (size_t i = m->entries.n; i-- > 0;)
			if (conflicts(entry, &m->entries.v[i]))
				remove_entry(m, i);
	LIST_FOR_EACH (const struct remembered_entry, entry, &present->entries)
		LIST_ADD(&m->entries, *entry);
	present->entries.n = 0;
	trim(m);
}

void remembered_set_in_use(struct remembered *m, const struct strlist *names)
{
	cleanup_free struct remembered_entry *in_use =
		xcalloc(m->entries.n + 1, sizeof(*in_use));
	size_t n_unused = 0, n_in_use = 0;

	for (size_t i = 0; i < m->entries.n; i++) {
		if (strlist_has(names, m->entries.v[i].name))
			in_use[n_in_use++] = m->entries.v[i];
		else
			m->entries.v[n_unused++] = m->entries.v[i];
	}
	for (size_t i = 0; i < n_in_use; i++)
		m->entries.v[n_unused + i] = in_use[i];
}

/* --- lookup ------------------------------------------------------------------------------- */

void remembered_list(const struct remembered *m, const char *space, struct ip_set *to)
{
	LIST_FOR_EACH (const struct remembered_entry, entry, &m->entries)
		if (is_in_space(entry, space))
			ip_set_append(to, (struct ip_span){ip_of(&entry->address->prefix),
						  ip_of(&entry->address->prefix)});
	ip_set_sort(to);
}

static bool is_among(
	const struct remembered_entry *entry, const char *space, const struct ip_set *among)
{
	return is_in_space(entry, space) && ip_set_has(among, ip_of(&entry->address->prefix));
}

bool remembered_find_own(const struct remembered *m, const char *name, const char *request,
	const char *space, const struct ip_set *among, struct ip *ret)
{
	LIST_FOR_EACH (const struct remembered_entry, entry, &m->entries)
		if (is_of(entry, name, request) && is_among(entry, space, among)) {
			*ret = ip_of(&entry->address->prefix);
			return true;
		}
	return false;
}

bool remembered_find_oldest(const struct remembered *m, const char *space,
	const struct ip_set *among, struct ip *ret)
{
	const struct remembered_entry *found = NULL;

	LIST_FOR_EACH (const struct remembered_entry, entry, &m->entries)
		if (is_among(entry, space, among) &&
			(!found || (entry->is_transient.v && !found->is_transient.v)))
			found = entry;
	if (found)
		*ret = ip_of(&found->address->prefix);
	return found != NULL;
}

char *remembered_find_lease(const struct remembered *m, const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct remembered_entry, entry, &m->entries)
		if (is_of(entry, row->pod_claim_name, row->request) &&
			is_in_space(entry, learnt_of(row->config)->address_space) &&
			!rec_ip_is_v6(entry->address))
			return entry->address->text;
	return NULL;
}

size_t remembered_rank_device(
	const struct remembered *m, const char *name, const char *request, const char *device)
{
	const size_t n = m->entries.n;

	for (size_t i = 0; i < n; i++) {
		const struct remembered_entry *entry = &m->entries.v[i];

		if (!str_equal(entry->device, device))
			continue;
		if (is_of(entry, name, request))
			return i;
		return entry->is_transient.v ? n : n + 1 + i;
	}
	return n;
}
