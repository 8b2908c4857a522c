/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order is that of dependencies: the RSS table names queues, and how long a ring may be depends on their
 * number with some adapters. Features are set before private flags, which may switch them off.
 */
#include "common/manager/link_ethtool.h"

#include <errno.h>
#include <linux/ethtool_netlink.h>
#include <string.h>

#include "common/base/log.h"
#include "common/netdev/ethtool/ethtool.h"
#include "common/netdev/ethtool/ethtool_set.h"

#define MAX_NUMBERS 8
#define MAX_RSS_KEY 256

struct setting {
	struct manager_host *host;
	const struct device_alloc *a;
	struct ethtool_link link;
};

/* --- numbers ------------------------------------------------------------------------------ */

static struct ethtool_number number(const char *name, int attr, struct rec_int v)
{
	return (struct ethtool_number){
		.name = name, .attr = attr, .is_wanted = v.set, .value = (uint32_t)v.v};
}

static struct ethtool_number truth(const char *name, int attr, struct rec_bool v)
{
	return (struct ethtool_number){
		.name = name, .attr = attr, .is_byte = true, .is_wanted = v.set, .value = v.v};
}

[[nodiscard]] static int set_numbers(const struct setting *s, enum ethtool_group group, const char *option,
	struct ethtool_number *v, size_t n, struct err *err)
{
	struct ethtool_number asked[MAX_NUMBERS];

	memcpy(asked, v, n * sizeof(*v));
	if (ethtool_set_numbers(&s->link, group, v, n, err) < 0)
		return err_wrap(err, "ethtool.%s", option);
	for (size_t i = 0; i < n; i++)
		if (asked[i].value != v[i].value)
			LOG(WARN, FIELDS(F("device", s->a->device->name), F("claim", s->a->claim_uid)),
				"ethtool.%s.%s: the driver has made %u of %u", option, v[i].name,
				v[i].value, asked[i].value);
	return 0;
}

[[nodiscard]] static int set_channels(
	const struct setting *s, const struct channel_options *o, struct err *err)
{
	struct ethtool_number v[] = {
		number("rx", ETHTOOL_A_CHANNELS_RX_COUNT, o->rx),
		number("tx", ETHTOOL_A_CHANNELS_TX_COUNT, o->tx),
		number("other", ETHTOOL_A_CHANNELS_OTHER_COUNT, o->other),
		number("combined", ETHTOOL_A_CHANNELS_COMBINED_COUNT, o->combined),
	};

	return set_numbers(s, ETHTOOL_CHANNELS, "channels", v, ARRAY_SIZE(v), err);
}

[[nodiscard]] static int set_rings(const struct setting *s, const struct ring_options *o, struct err *err)
{
	struct ethtool_number v[] = {
		number("rx", ETHTOOL_A_RINGS_RX, o->rx),
		number("rxMini", ETHTOOL_A_RINGS_RX_MINI, o->rx_mini),
		number("rxJumbo", ETHTOOL_A_RINGS_RX_JUMBO, o->rx_jumbo),
		number("tx", ETHTOOL_A_RINGS_TX, o->tx),
	};

	return set_numbers(s, ETHTOOL_RINGS, "rings", v, ARRAY_SIZE(v), err);
}

[[nodiscard]] static int set_coalesce(
	const struct setting *s, const struct coalesce_options *o, struct err *err)
{
	struct ethtool_number v[] = {
		number("rxUsecs", ETHTOOL_A_COALESCE_RX_USECS, o->rx_usecs),
		number("rxFrames", ETHTOOL_A_COALESCE_RX_MAX_FRAMES, o->rx_frames),
		number("txUsecs", ETHTOOL_A_COALESCE_TX_USECS, o->tx_usecs),
		number("txFrames", ETHTOOL_A_COALESCE_TX_MAX_FRAMES, o->tx_frames),
		truth("adaptiveRx", ETHTOOL_A_COALESCE_USE_ADAPTIVE_RX, o->adaptive_rx),
		truth("adaptiveTx", ETHTOOL_A_COALESCE_USE_ADAPTIVE_TX, o->adaptive_tx),
	};

	return set_numbers(s, ETHTOOL_COALESCE, "coalesce", v, ARRAY_SIZE(v), err);
}

[[nodiscard]] static int set_pause(const struct setting *s, const struct pause_options *o, struct err *err)
{
	struct ethtool_number v[] = {
		truth("autoneg", ETHTOOL_A_PAUSE_AUTONEG, o->autoneg),
		truth("rx", ETHTOOL_A_PAUSE_RX, o->rx),
		truth("tx", ETHTOOL_A_PAUSE_TX, o->tx),
	};

	return set_numbers(s, ETHTOOL_PAUSE, "pause", v, ARRAY_SIZE(v), err);
}

/* --- the rest ----------------------------------------------------------------------------- */

/* What no record can have could not be restored. text: how it begins in ethtool_rss_read(). */
[[nodiscard]] static int check_rss(
	const struct setting *s, const char *option, const char *text, struct err *err)
{
	cleanup_strlist struct strlist now = {};

	if (ethtool_rss_read(&s->host->nl, s->link.name, &now, err) < 0)
		return -1;
	for (size_t i = 0; i < now.n; i++)
		if (str_has_prefix(now.v[i], text))
			return 0;
	return err_set(err, ERR_INVALID,
		"%s: the link has none, or one that is too long to be restored after the claim", option);
}

/* The kernel keeps the queues that an RSS table names, if that table was ever written (IFF_RXFH_CONFIGURED,
 * net/ethtool/channels.c). Restoring the table after an earlier claim has written it, which must not decide about this one. */
[[nodiscard]] static int set_channels_despite_rss(const struct setting *s, const struct channel_options *o, struct err *err)
{
	struct err ignored;

	if (set_channels(s, o, err) == 0)
		return 0;
	if (err->sys != EINVAL || check_rss(s, "equal", "rss=", &ignored) < 0 ||
		ethtool_rss_reset(&s->host->nl, s->link.name, &ignored) < 0)
		return -1;
	return set_channels(s, o, err);
}

[[nodiscard]] static int set_rss(const struct setting *s, const struct rss_options *o, struct err *err)
{
	uint8_t key[MAX_RSS_KEY];
	const size_t key_len = o->key ? parse_hex_pairs(o->key, key, MAX_RSS_KEY) : 0;

	if (o->key && key_len == 0)
		return err_set(err, ERR_INVALID,
			"ethtool.rss.key: must be pairs of hexadecimal digits, joined by colons");
	if ((o->equal.set && check_rss(s, "equal", "rss=", err) < 0) ||
		(o->key && check_rss(s, "key", "rsskey=", err) < 0) ||
		ethtool_rss_set(&s->host->nl, s->link.name, (uint32_t)o->equal.v,
			o->key ? key : NULL, key_len, err) < 0)
		return err_wrap(err, "ethtool.rss");
	return 0;
}

[[nodiscard]] static int set_switches(const struct setting *s, const struct strmap *wanted, bool features,
	struct err *err)
{
	const char *option = features ? "features" : "privateFlags";
	struct ethtool_bits bits;
	int rc;

	if (wanted->n == 0)
		return 0;
	rc = ethtool_read_bits(&s->link, features, &bits, err);
	for (size_t i = 0; rc == 0 && i < wanted->n; i++)
		rc = ethtool_want(
			&bits, wanted->v[i].key, strcmp(wanted->v[i].value, REC_ON) == 0, err);
	if (rc == 0)
		rc = ethtool_set_bits(&s->link, &bits, err);
	return rc < 0 ? err_wrap(err, "ethtool.%s", option) : 0;
}

int link_set_ethtool(
	struct manager_host *host, const struct device_alloc *a, const char *if_name, struct err *err)
{
	const struct ethtool_options *o = a->config ? a->config->ethtool : NULL;
	struct setting s = {.host = host, .a = a};

	if (!o)
		return 0;
	if (ethtool_open(&host->generic, if_name, &s.link, err) < 0 ||
		(o->channels && set_channels_despite_rss(&s, o->channels, err) < 0) ||
		(o->rss && set_rss(&s, o->rss, err) < 0) ||
		(o->rings && set_rings(&s, o->rings, err) < 0) ||
		(o->coalesce && set_coalesce(&s, o->coalesce, err) < 0) ||
		set_switches(&s, &o->features, true, err) < 0 ||
		set_switches(&s, &o->private_flags, false, err) < 0 ||
		(o->pause && set_pause(&s, o->pause, err) < 0))
		return -1;
	if (o->fec.n && ethtool_set_fec(&s.link, &o->fec, err) < 0)
		return err_wrap(err, "ethtool.fec");
	return 0;
}
