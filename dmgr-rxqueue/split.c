/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The setting is on, off or automatic, and io_uring needs "on" (__netif_mp_open_rxq(), net/core/netdev_rx_queue.c). A driver
 * does not report the setting, but whether it splits now, or nothing (rings_prepare_data(), net/ethtool/rings.c). So "on" is
 * always written, and what is restored is "automatic" wherever that has the earlier effect.
 *
 * mlx5 splits only with GRO in hardware, which is off at first (mlx5e_ethtool_set_tcp_data_split()). That feature is turned on
 * only after a driver has refused, because the others do without it.
 */
#include "dmgr-rxqueue/split.h"

#include <errno.h>
#include <linux/ethtool_netlink.h>

#define RINGS_HDS_THRESH 17 /* ETHTOOL_A_RINGS_HDS_THRESH, of Linux 6.14 */
#define HARDWARE_GRO     "rx-gro-hw"
#define NOT_REPORTED     UINT32_MAX

enum { STATE, THRESHOLD, N_NUMBERS };

static void fill(struct ethtool_number v[static N_NUMBERS], uint32_t state, uint32_t threshold,
	bool has_threshold)
{
	v[STATE] = (struct ethtool_number){
		"tcp-data-split", ETHTOOL_A_RINGS_TCP_DATA_SPLIT, true, true, state};
	v[THRESHOLD] = (struct ethtool_number){
		"hds-thresh", RINGS_HDS_THRESH, false, has_threshold, threshold};
}

/* The kernel first checks that the driver has the setting, and then refuses the size of the ring. */
int split_is_supported(const struct ethtool_link *link, struct err *err)
{
	struct ethtool_number v[N_NUMBERS];

	fill(v, ETHTOOL_TCP_DATA_SPLIT_UNKNOWN, 0, false);
	v[THRESHOLD] =
		(struct ethtool_number){"rx", ETHTOOL_A_RINGS_RX, false, true, UINT32_MAX};
	if (ethtool_set_numbers(link, ETHTOOL_RINGS, v, N_NUMBERS, err) == 0 ||
		err->sys == EOPNOTSUPP)
		return 0;
	return err->sys == EINVAL ? 1 : -1;
}

int split_read(const struct ethtool_link *link, struct split_record *ret, struct err *err)
{
	struct ethtool_number v[N_NUMBERS];

	fill(v, ETHTOOL_TCP_DATA_SPLIT_UNKNOWN, NOT_REPORTED, true);
	if (ethtool_read_numbers(link, ETHTOOL_RINGS, v, N_NUMBERS, err) < 0)
		return -1;
	*ret = (struct split_record){.state = {v[STATE].value, true}};
	if (v[THRESHOLD].value != NOT_REPORTED)
		ret->threshold = (struct rec_int){v[THRESHOLD].value, true};
	return 0;
}

[[nodiscard]] static int can_turn_gro_on(const struct ethtool_link *link, struct err *err)
{
	struct ethtool_bits features;
	const struct ethtool_bit *gro;

	if (ethtool_read_bits(link, true, &features, err) < 0)
		return -1;
	gro = LIST_FIND(&features, name, HARDWARE_GRO);
	return gro && gro->can_change && !gro->is_on;
}

[[nodiscard]] static int set_gro(const struct ethtool_link *link, bool on, struct err *err)
{
	struct ethtool_bits features;

	if (ethtool_read_bits(link, true, &features, err) < 0 ||
		ethtool_want(&features, HARDWARE_GRO, on, err) < 0)
		return -1;
	return ethtool_set_bits(link, &features, err);
}

[[nodiscard]] static int set_on(const struct ethtool_link *link, const struct split_record *was,
	uint32_t threshold, struct err *err)
{
	struct ethtool_number v[N_NUMBERS];

	fill(v, ETHTOOL_TCP_DATA_SPLIT_ENABLED, threshold, was->threshold.set || threshold > 0);
	return ethtool_set_numbers(link, ETHTOOL_RINGS, v, N_NUMBERS, err);
}

int split_turn_on(const struct ethtool_link *link, struct split_record *was, uint32_t threshold,
	struct err *err)
{
	struct err of_gro;

	if (set_on(link, was, threshold, err) == 0)
		return 0;
	/* the kernel's own refusals, of a threshold or because of XDP, name their setting */
	if (err->sys != EINVAL || str_has_prefix(err->message, "hds-thresh:") ||
		str_has_prefix(err->message, "tcp-data-split:") ||
		can_turn_gro_on(link, &of_gro) <= 0)
		return -1;
	if (!was->needs_gro.v) {
		was->needs_gro = (struct rec_bool){true, true};
		return 1;
	}
	if (set_gro(link, true, &of_gro) < 0)
		return err_wrap(err, "%s", of_gro.message);
	return set_on(link, was, threshold, err);
}

/* GRO is last, because mlx5e_fix_features() keeps it on while headers are split. */
int split_restore(
	const struct ethtool_link *link, const struct split_record *was, struct err *err)
{
	struct ethtool_number v[N_NUMBERS];

	fill(v, ETHTOOL_TCP_DATA_SPLIT_UNKNOWN, (uint32_t)was->threshold.v, was->threshold.set);
	if (ethtool_set_numbers(link, ETHTOOL_RINGS, v, N_NUMBERS, err) < 0)
		return -1;
	if (v[STATE].value != was->state.v) {
		fill(v, (uint32_t)was->state.v, 0, false);
		if (ethtool_set_numbers(link, ETHTOOL_RINGS, v, N_NUMBERS, err) < 0)
			return -1;
	}
	return was->needs_gro.v ? set_gro(link, false, err) : 0;
}
