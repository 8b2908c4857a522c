/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter `ethtool`. */
#include "common/parameters/parameter.h"

#define MAX_SWITCHES 64 /* of a driver's features, or private flags */
#define MAX_FEC      5
#define MAX_RSS_KEY  (52 * 3) /* the longest key of a driver in Linux 7: 52 bytes */

#define COUNT(s, m, name, doc) REC_INT(s, m, name, REC_OPTIONAL, 0, UINT32_MAX, doc)

static RECORD(rec_rings, struct ring_options, "rings", NULL, "sizes of the adapter's rings",
	COUNT(struct ring_options, rx, "rx",
		"The entries of the receive ring, by default unchanged."),
	COUNT(struct ring_options, rx_mini, "rxMini",
		"The entries of the receive ring for small frames, by default unchanged."),
	COUNT(struct ring_options, rx_jumbo, "rxJumbo",
		"The entries of the receive ring for jumbo frames, by default unchanged."),
	COUNT(struct ring_options, tx, "tx",
		"The entries of the transmit ring, by default unchanged."));

static RECORD(rec_channels, struct channel_options, "channels", NULL, "numbers of queues",
	COUNT(struct channel_options, rx, "rx",
		"The queues that only receive, by default unchanged."),
	COUNT(struct channel_options, tx, "tx",
		"The queues that only send, by default unchanged."),
	COUNT(struct channel_options, other, "other",
		"The queues for other purposes, by default unchanged."),
	COUNT(struct channel_options, combined, "combined",
		"The queues that receive and send, by default unchanged."));

[[nodiscard]] static int check_coalesce(const void *rec, struct err *err)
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
	COUNT(struct coalesce_options, rx_usecs, "rxUsecs",
		"The microseconds from a received packet to the interrupt, by default unchanged."),
	COUNT(struct coalesce_options, rx_frames, "rxFrames",
		"The received packets that cause an interrupt, by default unchanged."),
	COUNT(struct coalesce_options, tx_usecs, "txUsecs",
		"The microseconds from a sent packet to the interrupt, by default unchanged."),
	COUNT(struct coalesce_options, tx_frames, "txFrames",
		"The sent packets that cause an interrupt, by default unchanged."),
	REC_BOOL(struct coalesce_options, adaptive_rx, "adaptiveRx", REC_OPTIONAL,
		"Whether the driver chooses `rxUsecs` and `rxFrames`, by default unchanged. `true` excludes "
		"those fields."),
	REC_BOOL(struct coalesce_options, adaptive_tx, "adaptiveTx", REC_OPTIONAL,
		"Whether the driver chooses `txUsecs` and `txFrames`, by default unchanged. `true` excludes "
		"those fields."));

static RECORD(rec_pause, struct pause_options, "pause", NULL, "Ethernet flow control",
	REC_BOOL(struct pause_options, autoneg, "autoneg", REC_OPTIONAL,
		"Whether flow control is negotiated with the other end, by default unchanged."),
	REC_BOOL(struct pause_options, rx, "rx", REC_OPTIONAL,
		"Whether the adapter obeys pause frames, by default unchanged."),
	REC_BOOL(struct pause_options, tx, "tx", REC_OPTIONAL,
		"Whether the adapter sends pause frames, by default unchanged."));

PARTS_OF(rss_fields){
	PARAMETER_PART("load shared by $ queues",
		REC_INT(struct rss_options, equal, "equal", REC_OPTIONAL, 1, 65536,
			"The number of queues, counted from the first, that share the packets evenly. By "
			"default the spreading is not changed.")),
	PARAMETER_PART("RSS key $",
		REC_STR(struct rss_options, key, "key", REC_OPTIONAL, MAX_RSS_KEY, NULL,
			"The key of the hash in hexadecimal bytes, like `6d:5a:…`, by default unchanged.")),
};
static REC_DESC(rec_rss, struct rss_options, "rss", rss_fields, NULL,
	"how received packets are spread over the queues");

#define OF_ADAPTER(...) PARAMETER(KINDS_WITH_LINK, SCOPE_PORT, LIMIT_NAME_ONLY, __VA_ARGS__)

PARAMETERS_OF(ethtool_fields){
	OF_ADAPTER("feature @ $",
		REC_SWITCHES(struct ethtool_options, features, "features", REC_OPTIONAL,
			MAX_SWITCHES, NULL,
			"A map from features to `true` or `false`, with the names of `ethtool -k`.")),
	OF_ADAPTER("private flag @ $",
		REC_SWITCHES(struct ethtool_options, private_flags, "privateFlags",
			REC_OPTIONAL, MAX_SWITCHES, NULL,
			"A map from flags of the driver to `true` or `false`, with the names of `ethtool "
			"--show-priv-flags`.")),
	OF_ADAPTER("ring @ of $",
		REC_SUB(struct ethtool_options, rings, "rings", REC_OPTIONAL,
			struct ring_options, &rec_rings,
			"The sizes of the adapter's rings, as in `ethtool -G`.")),
	OF_ADAPTER("$ channels @", REC_SUB(struct ethtool_options, channels, "channels",
					   REC_OPTIONAL, struct channel_options, &rec_channels,
					   "The numbers of queues, as in `ethtool -L`.")),
	OF_ADAPTER("coalesce @ $", REC_SUB(struct ethtool_options, coalesce, "coalesce",
					   REC_OPTIONAL, struct coalesce_options, &rec_coalesce,
					   "When the adapter interrupts, as in `ethtool -C`.")),
	OF_ADAPTER("pause @ $", REC_SUB(struct ethtool_options, pause, "pause", REC_OPTIONAL,
					struct pause_options, &rec_pause,
					"The flow control of Ethernet, as in `ethtool -A`.")),
	OF_ADAPTER("FEC $",
		REC_STRLIST(struct ethtool_options, fec, "fec", REC_CLEARS, MAX_FEC, NULL,
			"Modes of forward error correction, as in `ethtool --set-fec`: `auto`, `off`, `rs`, `baser` "
			"or `llrs`.")),
	OF_ADAPTER(NULL,
		REC_SUB(struct ethtool_options, rss, "rss", REC_OPTIONAL, struct rss_options,
			&rec_rss,
			"How received packets are spread over the queues, as in `ethtool -X`.")),
};
REC_DESC(rec_ethtool_options, struct ethtool_options, "ethtool", ethtool_fields, NULL,
	"settings of the adapter, as ethtool(8) makes them");
