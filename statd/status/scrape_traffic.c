/* SPDX-License-Identifier: Apache-2.0 */
/* No label has a text that a running pod can write. An allocation without counters has no samples. */
#include "statd/status/scrape_traffic.h"

#include <string.h>

#include "common/metrics/metric_text.h"

#define LABELS       {"namespace", "pod", "claim", "device", "interface"}
#define SAMPLE_BYTES 64 /* without its labels */

static const struct metric counters[COUNTER_MAX] = {
	[COUNTER_RX_BYTES] = {"netclaim_pod_receive_bytes_total", METRIC_COUNTER, LABELS,
		"Bytes that the device has received."},
	[COUNTER_RX_PACKETS] = {"netclaim_pod_receive_packets_total", METRIC_COUNTER, LABELS,
		"Packets that the device has received."},
	[COUNTER_RX_DROPS] = {"netclaim_pod_receive_drops_total", METRIC_COUNTER, LABELS,
		"Packets that the device has received and dropped."},
	[COUNTER_RX_ERRORS] = {"netclaim_pod_receive_errors_total", METRIC_COUNTER, LABELS,
		"Bad packets that the device has received."},
	[COUNTER_TX_BYTES] = {"netclaim_pod_transmit_bytes_total", METRIC_COUNTER, LABELS,
		"Bytes that the device has sent."},
	[COUNTER_TX_PACKETS] = {"netclaim_pod_transmit_packets_total", METRIC_COUNTER, LABELS,
		"Packets that the device has sent."},
	[COUNTER_TX_DROPS] = {"netclaim_pod_transmit_drops_total", METRIC_COUNTER, LABELS,
		"Packets that the device has dropped instead of sending them."},
	[COUNTER_TX_ERRORS] = {"netclaim_pod_transmit_errors_total", METRIC_COUNTER, LABELS,
		"Packets that the device could not send."},
};
static const struct metric carrier = {"netclaim_pod_carrier", METRIC_GAUGE, LABELS,
	"Whether the link of the device is up and has a carrier."};

static const struct metric filter_drops[DROP_MAX] = {
	[DROP_INGRESS] = {"netclaim_pod_ingress_drops_total", METRIC_COUNTER, LABELS,
		"Received packets that the rules of ingress have dropped."},
	[DROP_EGRESS] = {"netclaim_pod_egress_drops_total", METRIC_COUNTER, LABELS,
		"Packets to send that the rules of egress have dropped."},
	[DROP_SPOOFING] = {"netclaim_pod_spoofing_drops_total", METRIC_COUNTER, LABELS,
		"Packets to send that antiSpoofing has dropped."},
	[DROP_BANDWIDTH] = {"netclaim_pod_bandwidth_drops_total", METRIC_COUNTER, LABELS,
		"Packets to send that were dropped beyond the booked bandwidth, before the qdisc."},
	[DROP_BRIDGED] = {"netclaim_pod_bridged_drops_total", METRIC_COUNTER, LABELS,
		"Frames from or to a bridge in the pod that were dropped because the device has a filter."},
};

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

/* Device and share identify the allocation, also while two claims or pods have the same name. */
static void add_labels(const struct traffic_row *row, struct strlist *to)
{
	cleanup_free char *share =
		row->share_id ? xasprintf("%s/%s", row->device, row->share_id) : NULL;
	cleanup_buf struct buf text = BUF_INIT;

	metric_put_labels(&text, &carrier,
		VALUES(or_empty(row->namespace), or_empty(row->pod_name),
			or_empty(row->claim_name), share ? share : row->device,
			or_empty(row->if_name)));
	strlist_add(to, text.data);
}

void scrape_traffic(const struct traffic_result *traffic, struct buf *out)
{
	const struct traffic_row *rows = traffic->allocations.v;
	cleanup_strlist struct strlist labels = {};
	size_t bytes = 0;

	for (size_t i = 0; i < traffic->allocations.n; i++) {
		add_labels(&rows[i], &labels);
		bytes += (COUNTER_MAX + 1) * (strlen(labels.v[i]) + SAMPLE_BYTES);
	}
	buf_reserve(out, bytes);
	for (int c = 0; c < COUNTER_MAX; c++) {
		metric_put_head(out, &counters[c]);
		for (size_t i = 0; i < labels.n; i++)
			if (rows[i].counters && rows[i].counters->v[c].set)
				metric_put_count(out, &counters[c], labels.v[i],
					(uint64_t)rows[i].counters->v[c].v);
	}
	for (int d = 0; d < DROP_MAX; d++) {
		metric_put_head(out, &filter_drops[d]);
		for (size_t i = 0; i < labels.n; i++)
			if (rows[i].drops && rows[i].drops->v[d].set)
				metric_put_count(out, &filter_drops[d], labels.v[i],
					(uint64_t)rows[i].drops->v[d].v);
	}
	metric_put_head(out, &carrier);
	for (size_t i = 0; i < labels.n; i++)
		if (rows[i].carrier.set)
			metric_put_count(out, &carrier, labels.v[i], rows[i].carrier.v);
}
