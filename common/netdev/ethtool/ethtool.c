/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ioctl(SIOCETHTOOL) on a netlink socket acts in that socket's namespace. A setting is read into the
 * same structure that sets it (linux/ethtool.h), all of whose members are numbers of 32 bits or
 * shorter ones side by side: so they are kept as they come. Only the features are set in another form
 * than they are read in.
 */
#include "common/netdev/ethtool/ethtool.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <netlink/socket.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/netdev/netlink/patience.h"

#define WORDS          32 /* the longest structure, of coalescing, has 23 */
#define FEATURE_BLOCKS 4  /* of 32 features each; Linux 7 has 2 */
#define UNREAD         "unread=1" /* behind a name; to earlier releases it is a setting that they do not know */

static const struct setting {
	const char *name;
	uint32_t get, set;
} settings[] = {
	{"features", ETHTOOL_GFEATURES, ETHTOOL_SFEATURES},
	{"channels", ETHTOOL_GCHANNELS, ETHTOOL_SCHANNELS},
	{"ring", ETHTOOL_GRINGPARAM, ETHTOOL_SRINGPARAM},
	{"coalesce", ETHTOOL_GCOALESCE, ETHTOOL_SCOALESCE},
	{"pause", ETHTOOL_GPAUSEPARAM, ETHTOOL_SPAUSEPARAM},
	{"flags", ETHTOOL_GPFLAGS, ETHTOOL_SPFLAGS},
	{"eee", ETHTOOL_GEEE, ETHTOOL_SEEE},
	{"fec", ETHTOOL_GFECPARAM, ETHTOOL_SFECPARAM},
	{"wol", ETHTOOL_GWOL, ETHTOOL_SWOL},
	{"msglvl", ETHTOOL_GMSGLVL, ETHTOOL_SMSGLVL},
};
static_assert(ARRAY_SIZE(settings) + 2 <= ETHTOOL_SETTINGS, "a record has room for all and RSS");
static_assert(sizeof(struct ethtool_coalesce) <= WORDS * sizeof(uint32_t), "there is room");

int ethtool_call(struct nl *nl, const char *name, void *request)
{
	struct ifreq ifr = {.ifr_data = request};

	(void)snprintf(ifr.ifr_name, sizeof(ifr.ifr_name), "%s", name);
	return ioctl(nl_socket_get_fd(nl->sock), SIOCETHTOOL, &ifr);
}

/* struct ethtool_gfeatures -> struct ethtool_sfeatures: of those that can be changed, which are
 * wanted. */
static void make_request_of_features(uint32_t words[static WORDS])
{
	const struct ethtool_gfeatures *from = (const void *)words;
	const uint32_t n = MIN(from->size, (uint32_t)FEATURE_BLOCKS);
	uint32_t to[WORDS] = {[1] = n};

	for (uint32_t i = 0; i < n; i++) {
		to[2 + 2 * i] = from->features[i].available;
		to[3 + 2 * i] = from->features[i].available & from->features[i].requested;
	}
	memcpy(words, to, sizeof(to));
}

static void add_text(struct strlist *to, const char *name, const uint32_t words[static WORDS])
{
	cleanup_buf struct buf text = {};
	size_t n = WORDS;

	while (n > 1 && words[n - 1] == 0)
		n--;
	if (n == 1)
		return;
	buf_printf(&text, "%s=%x", name, words[1]);
	for (size_t i = 2; i < n; i++)
		buf_printf(&text, " %x", words[i]);
	strlist_add(to, text.data);
}

int ethtool_read_failed(const char *what, struct err *err)
{
	return errno_is_transient(errno) ? err_errno(err, errno, "reading %s", what) : 0;
}

/* Only EOPNOTSUPP means that a driver lacks a setting. Other errors may last, too, as the firmware's about a port without a
 * module (ice_get_fecparam()), so they refuse no claim. The value is unknown then, and must not be restored as zero. */
[[nodiscard]] static int note_unread(struct strlist *to, const char *name, struct err *err)
{
	if (errno == EOPNOTSUPP)
		return 0;
	if (ethtool_read_failed(name, err) < 0)
		return -1;
	strlist_printf(to, "%s" UNREAD, name);
	return 0;
}

static bool is_unread(const struct strlist *list, const char *name)
{
	char text[ETHTOOL_TEXT_SIZE];

	(void)snprintf(text, sizeof(text), "%s" UNREAD, name);
	return strlist_has(list, text);
}

int ethtool_read(struct nl *nl, const char *name, struct strlist *ret, struct err *err)
{
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
		uint32_t words[WORDS] = {settings[i].get};

		if (settings[i].get == ETHTOOL_GFEATURES)
			words[1] = FEATURE_BLOCKS;
		if (ethtool_call(nl, name, words) < 0) {
			if (note_unread(ret, settings[i].name, err) < 0)
				return -1;
			continue;
		}
		if (settings[i].get == ETHTOOL_GFEATURES)
			make_request_of_features(words);
		if (settings[i].get == ETHTOOL_GFECPARAM)
			words[1] = 0; /* active_fec is no setting: it changes with the carrier */
		add_text(ret, settings[i].name, words);
	}
	return ethtool_rss_read(nl, name, ret, err);
}

/* The numbers of a setting; "" if the list has it not. */
static const char *find(const struct strlist *list, const char *name)
{
	const size_t len = strlen(name);

	for (size_t i = 0; i < list->n; i++)
		if (strncmp(list->v[i], name, len) == 0 && list->v[i][len] == '=')
			return list->v[i] + len + 1;
	return "";
}

[[nodiscard]] static int set(struct nl *nl, const char *name, const struct setting *setting,
	const char *numbers, struct err *err)
{
	uint32_t words[WORDS] = {setting->set};
	char *end;

	for (size_t i = 1; i < WORDS && *numbers; i++, numbers = end) {
		words[i] = (uint32_t)strtoul(numbers, &end, 16);
		if (end == numbers)
			return err_set(err, ERR_INVALID, "'%s' is no number", numbers);
	}
	if (ethtool_call(nl, name, words) < 0)
		return err_errno(err, errno, "setting %s as before", setting->name);
	return 0;
}

/* Whether a list has RSS otherwise than the other one. */
static bool has_other_rss(const struct strlist *was, const struct strlist *is)
{
	return strcmp(find(was, "rss"), find(is, "rss")) != 0 ||
	       strcmp(find(was, "rsskey"), find(is, "rsskey")) != 0;
}

/* Once the queues are as before, the driver's own table may be the one of before; it is preferred, because a
 * driver adjusts only that to later changes of queues. */
[[nodiscard]] static int restore_rss(
	struct nl *nl, const char *name, const struct strlist *was, struct err *err)
{
	cleanup_strlist struct strlist is = {};

	if (ethtool_rss_read(nl, name, &is, err) < 0)
		return -1;
	return has_other_rss(was, &is) ? ethtool_rss_restore(nl, name, find(was, "rss"), find(was, "rsskey"), err) : 0;
}

int ethtool_restore(struct nl *nl, const char *name, const struct strlist *was,
	const struct strlist *is, struct err *err)
{
	const bool has_rss = *find(was, "rss") && has_other_rss(was, is);
	struct err later; /* err keeps the first failure */
	int rc = 0;

	/* no queue can be removed that a table has */
	if (has_rss)
		(void)ethtool_rss_reset(nl, name, &later);
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
		const char *numbers = find(was, settings[i].name);

		if (strcmp(numbers, find(is, settings[i].name)) != 0 &&
			!is_unread(was, settings[i].name) &&
			set(nl, name, &settings[i], numbers, rc < 0 ? &later : err) < 0)
			rc = -1;
	}
	if (has_rss && restore_rss(nl, name, was, rc < 0 ? &later : err) < 0)
		rc = -1;
	return rc;
}
