/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ETHTOOL_GRSSH and ETHTOOL_SRSSH (struct ethtool_rxfh, linux/ethtool.h): a table that assigns a queue to each
 * value of a hash, and the key of the hash. Generic netlink can set them only from Linux 6.17 on.
 */
#include "common/netdev/ethtool/ethtool.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <netlink/socket.h>
#include <string.h>

#define MAX_TABLE 8192 /* entries; adapters have up to 4096 */
#define MAX_KEY   256  /* bytes; adapters have up to 52 */

/* What the kernel reads and writes: the table is followed by the key. */
union rss {
	struct ethtool_rxfh head;
	uint32_t words[sizeof(struct ethtool_rxfh) / 4 + MAX_TABLE + MAX_KEY / 4];
};

static uint32_t *table_of(union rss *r)
{
	return r->words + sizeof(r->head) / sizeof(*r->words);
}

/* The first call returns the sizes. */
static int read_context(struct nl *nl, const char *name, uint32_t context, union rss *ret)
{
	ret->head = (struct ethtool_rxfh){.cmd = ETHTOOL_GRSSH, .rss_context = context};
	if (ethtool_call(nl, name, ret) < 0)
		return -1;
	if (ret->head.indir_size > MAX_TABLE || ret->head.key_size > MAX_KEY) {
		errno = EOVERFLOW;
		return -1;
	}
	ret->head = (struct ethtool_rxfh){.cmd = ETHTOOL_GRSSH, .rss_context = context,
		.indir_size = ret->head.indir_size, .key_size = ret->head.key_size};
	return ethtool_call(nl, name, ret);
}

/* After how many entries the table repeats itself. */
static uint32_t period_of(const uint32_t *table, uint32_t size)
{
	uint32_t period = 1;

	for (uint32_t i = 1; i < size; i++)
		if (table[i] != table[i % period])
			period = i + 1;
	return period;
}

/* Adds numbers behind a text that begins with a name; too long a one is left out. */
static void add_text(
	struct strlist *to, struct buf *text, const uint32_t *numbers, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		buf_printf(text, " %x", numbers[i]);
	if (text->len < ETHTOOL_TEXT_SIZE)
		strlist_add(to, text->data);
}

int ethtool_rss_read(struct nl *nl, const char *name, struct strlist *ret, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));
	cleanup_buf struct buf table = {}, key = {};
	uint32_t size, key_size;

	if (read_context(nl, name, 0, r) < 0)
		return ethtool_read_failed("RSS", err);
	size = r->head.indir_size;
	key_size = r->head.key_size;
	if (size) {
		buf_printf(&table, "rss=%x", size);
		add_text(ret, &table, table_of(r), period_of(table_of(r), size));
	}
	if (key_size) {
		buf_printf(&key, "rsskey=%x", key_size);
		add_text(ret, &key, table_of(r) + size, (key_size + 3) / 4);
	}
	return 0;
}

/* Returns how many numbers the text has, at most max. */
static uint32_t parse(const char *text, uint32_t *ret, uint32_t max)
{
	uint32_t n = 0;
	char *end;

	for (; n < max && *text; n++, text = end) {
		ret[n] = (uint32_t)strtoul(text, &end, 16);
		if (end == text)
			break;
	}
	return n;
}

/* Makes a request of what was read. The byte after hfunc is input_xfrm from Linux 6.8 on; it is sent back as it is, because
 * 0 would turn symmetric hashing off (mlx5e_set_rxfh()). */
[[nodiscard]] static int set(struct nl *nl, const char *name, union rss *r, uint32_t table_size, uint32_t key_size, const char *what,
	struct err *err)
{
	r->head.cmd = ETHTOOL_SRSSH;
	r->head.indir_size = table_size;
	r->head.key_size = key_size;
	r->head.hfunc = 0; /* no change */
	if (ethtool_call(nl, name, r) < 0)
		return err_errno(err, errno, "%s", what);
	return 0;
}

int ethtool_rss_reset(struct nl *nl, const char *name, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));

	if (read_context(nl, name, 0, r) < 0)
		return err_errno(err, errno, "reading RSS");
	return set(nl, name, r, 0, 0, "setting the driver's own RSS table", err);
}

/* queues NULL: the first n */
[[nodiscard]] static int set_table(struct nl *nl, const char *name, union rss *r, const uint32_t *queues,
	uint32_t n, struct err *err)
{
	const uint32_t size = r->head.indir_size;

	for (uint32_t i = 0; i < size; i++)
		table_of(r)[i] = queues ? queues[i % n] : i % n;
	return set(nl, name, r, size, 0, "setting the RSS table", err);
}

int ethtool_rss_read_table(
	struct nl *nl, const char *name, uint32_t context, uint32_t **ret, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));

	if (read_context(nl, name, context, r) < 0) {
		/* ethtool_get_rxfh(), net/ethtool/ioctl.c: the driver has no table, or there is no such context */
		if (errno == EOPNOTSUPP || (context && errno == ENOENT) || errno == EOVERFLOW)
			return 0;
		return err_errno(err, errno, "reading RSS");
	}
	*ret = xcalloc(r->head.indir_size + 1, sizeof(**ret));
	memcpy(*ret, table_of(r), r->head.indir_size * sizeof(**ret));
	return (int)r->head.indir_size;
}

int ethtool_rss_write_table(struct nl *nl, const char *name, const uint32_t *table, uint32_t size, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));

	if (read_context(nl, name, 0, r) < 0)
		return err_errno(err, errno, "reading RSS");
	return set_table(nl, name, r, table, size, err);
}

[[nodiscard]] static int set_key(struct nl *nl, const char *name, union rss *r, const void *key, size_t len,
	struct err *err)
{
	memcpy(table_of(r), key, len);
	return set(nl, name, r, ETH_RXFH_INDIR_NO_CHANGE, (uint32_t)len, "setting the RSS key", err);
}

int ethtool_rss_restore(
	struct nl *nl, const char *name, const char *table, const char *key, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));
	uint32_t numbers[ETHTOOL_TEXT_SIZE / 2], n, key_size;

	if (read_context(nl, name, 0, r) < 0)
		return err_errno(err, errno, "reading RSS");
	key_size = r->head.key_size;
	n = parse(table, numbers, ARRAY_SIZE(numbers));
	if (n > 1 && numbers[0] == r->head.indir_size &&
		set_table(nl, name, r, numbers + 1, n - 1, err) < 0)
		return -1;
	n = parse(key, numbers, ARRAY_SIZE(numbers));
	if (n > 1 && numbers[0] == key_size && n - 1 == (key_size + 3) / 4)
		return set_key(nl, name, r, numbers + 1, key_size, err);
	return 0;
}

int ethtool_rss_set(struct nl *nl, const char *name, uint32_t queues, const uint8_t *key,
	size_t key_len, struct err *err)
{
	cleanup_free union rss *r = xcalloc(1, sizeof(*r));

	if (read_context(nl, name, 0, r) < 0)
		return err_errno(err, errno, "reading RSS");
	if (queues > r->head.indir_size)
		return err_set(err, ERR_INVALID,
			"equal: the adapter's table has %u entries, for no more queues",
			r->head.indir_size);
	if (key && key_len != r->head.key_size)
		return err_set(err, ERR_INVALID, "key: the adapter's has %u bytes, not %zu",
			r->head.key_size, key_len);
	if (queues && set_table(nl, name, r, NULL, queues, err) < 0)
		return err_wrap(err, "equal");
	return key ? set_key(nl, name, r, key, key_len, err) : 0;
}
