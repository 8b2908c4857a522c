/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter `ethtool`. */
#include "common/parameters/parameter.h"

#define MAX_SWITCHES 64 /* of a driver's features, or private flags */
#define MAX_FEC      5
#define MAX_RSS_KEY  (52 * 3) /* the longest key of a driver in Linux 7: 52 bytes */

#define COUNT(s, m, name, doc) REC_INT(s, m, name, REC_OPTIONAL, 0, UINT32_MAX, doc)

static RECORD(rec_rings, struct ring_options, "rings", NULL, "sizes of the adapter's rings",
	COUNT(struct ring_options, rx, "rx", "entries"),
	COUNT(struct ring_options, rx_mini, "rxMini", "entries"),
	COUNT(struct ring_options, rx_jumbo, "rxJumbo", "entries"),
	COUNT(struct ring_options, tx, "tx", "entries"));

static RECORD(rec_channels, struct channel_options, "channels", NULL, "numbers of queues",
	COUNT(struct channel_options, rx, "rx", "queues"),
	COUNT(struct channel_options, tx, "tx", "queues"),
	COUNT(struct channel_options, other, "other", "queues"),
	COUNT(struct channel_options, combined, "combined", "queues"));

static int check_coalesce(const void *rec, struct err *err)
{
	const struct coalesce_options *c = rec;

	if ((c->adaptive_rx.v && (c->rx_usecs.set || c->rx_frames.set)) ||
		(c->adaptive_tx.v && (c->tx_usecs.set || c->tx_frames.set)))
		return err_set(err, ERR_INVALID,
			"what is adaptive has no fixed value: set one of them");
	return 0;
}

static RECORD(rec_coalesce, struct coalesce_options, "coalesce", check_coalesce,
	"after how long, or how many packets, the adapter interrupts",
	COUNT(struct coalesce_options, rx_usecs, "rxUsecs", "microseconds"),
	COUNT(struct coalesce_options, rx_frames, "rxFrames", "packets"),
	COUNT(struct coalesce_options, tx_usecs, "txUsecs", "microseconds"),
	COUNT(struct coalesce_options, tx_frames, "txFrames", "packets"),
	REC_BOOL(struct coalesce_options, adaptive_rx, "adaptiveRx", REC_OPTIONAL,
		"the driver chooses"),
	REC_BOOL(struct coalesce_options, adaptive_tx, "adaptiveTx", REC_OPTIONAL,
		"the driver chooses"));

static RECORD(rec_pause, struct pause_options, "pause", NULL, "Ethernet flow control",
	REC_BOOL(struct pause_options, autoneg, "autoneg", REC_OPTIONAL,
		"negotiate with the other end"),
	REC_BOOL(struct pause_options, rx, "rx", REC_OPTIONAL, "obey pause frames"),
	REC_BOOL(struct pause_options, tx, "tx", REC_OPTIONAL, "send pause frames"));

PARTS_OF(rss_fields){
	PARAMETER_PART("load shared by $ queues",
		REC_INT(struct rss_options, equal, "equal", REC_OPTIONAL, 1, 65536,
			"the first so many queues share the load")),
	PARAMETER_PART(
		"RSS key $", REC_STR(struct rss_options, key, "key", REC_OPTIONAL, MAX_RSS_KEY,
				     NULL, "of the hash, in hexadecimal bytes: 6d:5a:…")),
};
static REC_DESC(rec_rss, struct rss_options, "rss", rss_fields, NULL,
	"how received packets are spread over the queues");

#define OF_ADAPTER(...) PARAMETER(KINDS_WITH_LINK, SCOPE_PORT, LIMIT_NAME_ONLY, __VA_ARGS__)

PARAMETERS_OF(ethtool_fields){
	OF_ADAPTER("feature @ $",
		REC_SWITCHES(struct ethtool_options, features, "features", REC_OPTIONAL,
			MAX_SWITCHES, NULL, "name -> true or false: those of ethtool -k")),
	OF_ADAPTER("private flag @ $",
		REC_SWITCHES(struct ethtool_options, private_flags, "privateFlags",
			REC_OPTIONAL, MAX_SWITCHES, NULL,
			"name -> true or false: those of ethtool --show-priv-flags")),
	OF_ADAPTER("ring @ of $", REC_SUB(struct ethtool_options, rings, "rings", REC_OPTIONAL,
					  struct ring_options, &rec_rings, "ethtool -G")),
	OF_ADAPTER("$ channels @",
		REC_SUB(struct ethtool_options, channels, "channels", REC_OPTIONAL,
			struct channel_options, &rec_channels, "ethtool -L")),
	OF_ADAPTER("coalesce @ $",
		REC_SUB(struct ethtool_options, coalesce, "coalesce", REC_OPTIONAL,
			struct coalesce_options, &rec_coalesce, "ethtool -C")),
	OF_ADAPTER("pause @ $", REC_SUB(struct ethtool_options, pause, "pause", REC_OPTIONAL,
					struct pause_options, &rec_pause, "ethtool -A")),
	OF_ADAPTER("FEC $", REC_STRLIST(struct ethtool_options, fec, "fec", REC_CLEARS, MAX_FEC,
				    NULL, "ethtool --set-fec: auto, off, rs, baser, llrs")),
	OF_ADAPTER(NULL, REC_SUB(struct ethtool_options, rss, "rss", REC_OPTIONAL,
				 struct rss_options, &rec_rss, "ethtool -X")),
};
REC_DESC(rec_ethtool_options, struct ethtool_options, "ethtool", ethtool_fields, NULL,
	"settings of the adapter, as ethtool(8) makes them");
