/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/handover/planned_settings.h"

#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_access.h"

/* Adds "ADAPTER PARAMETER VALUE". */
static void add_setting(
	struct strlist *to, const struct vf_state *state, const char *parameter, int64_t value)
{
	strlist_printf(to, "%s %s %lld", state->pf_addr, parameter, (long long)value);
}

/* In legacy mode, all drivers have VLANs of 802.1Q, the spoof check and trust. */
static void list_port_settings(
	const struct manager_device *d, bool is_switchdev, struct strlist *to)
{
	const struct port_wish w = port_wish_of(d->alloc);

	if (w.vlan.id != 0 && is_switchdev)
		add_setting(to, d->state, port_parameters[PORT_VLAN], true);
	if (w.vlan.proto != ETH_P_8021Q)
		add_setting(to, d->state, "vf.vlanProto", w.vlan.proto);
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		if (w.numbers[i].v != 0 &&
			(is_switchdev || (i != VF_SPOOF_CHECK && i != VF_TRUST)))
			add_setting(to, d->state, port_parameters[i], w.numbers[i].v);
}

static void list_settings(const struct manager_device *d, bool is_switchdev, struct strlist *to)
{
	const struct device_config *config = d->alloc->config;
	const struct vf_state *state = d->state;

	if (state->pf_addr)
		list_port_settings(d, is_switchdev, to);
	if (config && config->ethtool) {
		json_auto_t *options = rec_encode(&rec_ethtool_options, config->ethtool);
		cleanup_free char *text = json_dumps(options, JSON_COMPACT | JSON_SORT_KEYS);

		strlist_printf(to, "%s ethtool %s",
			state->pf_addr ? state->pf_addr : state->addr, text);
	}
}

void planned_settings_add_proven(struct sriov *s, const struct manager_device *d)
{
	if (d->alloc->in_sandbox.v)
		list_settings(d, true, &s->proven_settings);
}

/* mlx5_eswitch_set_vport_vlan() and mlx5e_set_vf_vlan() in Linux. */
[[nodiscard]] static int check_mlx5(
	const struct vf_state *state, const char *parameter, struct err *err)
{
	if (!state->driver || !str_has_prefix(state->driver, "mlx5"))
		return 0;
	if (str_equal(parameter, port_parameters[PORT_VLAN]))
		return err_set(err, ERR_INVALID,
			"vlan: %s is in switchdev mode, in which mlx5 refuses a VLAN for a VF: set the VLAN on the VF's representor, or use legacy mode",
			state->pf_name);
	if (str_equal(parameter, "vf.vlanProto"))
		return err_set(err, ERR_INVALID, "vf.vlanProto: mlx5 supports only 802.1Q");
	return 0;
}

/* INT64_MAX if the device is no VF, or its PF is not on the host. */
static int64_t read_mtu_of_pf(const struct manager_device *d)
{
	cleanup_link_info struct link_info pf = {};
	const struct vf_state *state = d->state;
	struct err none;

	if (vf_state_is_physical(state) || !state->pf_name || !*state->pf_name ||
		nl_link_get(&d->host->nl, state->pf_name, &pf, &none) < 0)
		return INT64_MAX;
	return pf.numbers[LINK_MTU];
}

int planned_settings_check(const struct sriov *s, struct manager_device *d, struct err *err)
{
	const struct rec_int mtu = config_interface(d->alloc->config)->mtu;
	const int64_t pf_mtu = read_mtu_of_pf(d);
	const struct vf_state *state = d->state;
	const struct seen_pf *pf = state->pf_addr ? uplinks_find(s, state->pf_addr) : NULL;
	cleanup_strlist struct strlist settings = {}, untried = {};
	cleanup_free char *names = NULL;

	list_settings(d, pf && pf->uplink.devlink.eswitch == ESWITCH_SWITCHDEV, &settings);
	for (size_t i = 0; i < settings.n; i++) {
		const char *name = settings.v[i] + strcspn(settings.v[i], " ") + 1;
		cleanup_free char *parameter = xmemdup0(name, strcspn(name, " "));

		if (strlist_has(&s->proven_settings, settings.v[i]))
			continue;
		if (check_mlx5(state, parameter, err) < 0)
			return -1;
		strlist_add(&untried, parameter);
	}
	names = strlist_join(&untried, ", ");
	if (mtu.v > pf_mtu)
		d->note = xasprintf(
			"the MTU %lld is more than the %lld of the PF %s, so the driver may refuse it or lose long frames: raise the MTU of the PF",
			(long long)mtu.v, (long long)pf_mtu, state->pf_name);
	else if (untried.n > 0)
		d->note = xasprintf(
			"only the adapter can tell whether it supports %s, and no running pod has the same setting",
			names);
	return 0;
}
