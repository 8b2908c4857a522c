/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/port/port.h"

#include <string.h>
#include <strings.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/netdev/netlink/patience.h"
#include "common/manager/origin/link_mark.h"
#include "common/manager/origin/link_restore.h"
#include "dmgr-sriov/port/port_access.h"

static const struct vf_vlan no_vlan = {.proto = ETH_P_8021Q};

struct port_wish port_wish_of(const struct device_alloc *a)
{
	static const struct vf_options none;
	const struct vf_options *vf = a->config && a->config->vf ? a->config->vf : &none;
	struct port_wish w = {
		.has_mac = vf->mac,
		.by_cni = a->by_cni.v,
		.vlan = {.qos = (uint8_t)vf->qos.v,
			.proto = vf->vlan_proto.v == VLAN_8021AD ? ETH_P_8021AD : ETH_P_8021Q},
		.numbers = {
			[VF_MIN_TX_RATE] = vf->min_tx_rate,
			[VF_MAX_TX_RATE] = vf->max_tx_rate,
			[VF_SPOOF_CHECK] = {.v = vf->spoof_check.v, .set = vf->spoof_check.set},
			[VF_LINK_STATE] = {.v = (int64_t)vf->link_state.v, .set = vf->link_state.set},
			[VF_TRUST] = {.v = vf->trust.v, .set = vf->trust.set},
		},
	};

	if (a->config && a->config->vlan.set) {
		w.has_vlan = true;
		w.vlan.id = (uint16_t)a->config->vlan.v;
	}
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		w.has_numbers |= w.numbers[i].set;
	return w;
}

/* Adapters ignore both, and report no error. */
[[nodiscard]] static int check_vlan(const struct port_wish *w, struct err *err)
{
	if (w->vlan.id == 0 && w->vlan.qos != 0)
		return err_set(err, ERR_INVALID, "vf.qos: only frames in a VLAN have a priority, and vlan is not set");
	if (w->vlan.id == 0 && w->vlan.proto != ETH_P_8021Q)
		return err_set(err, ERR_INVALID, "vf.vlanProto: vlan is not set");
	return 0;
}

bool port_is_claimed(const struct device_alloc *a)
{
	const struct port_wish w = port_wish_of(a);

	return w.has_vlan || w.has_numbers || w.has_mac;
}

static bool is_same_vlan(const struct vf_vlan *a, const struct vf_vlan *b)
{
	return a->id == b->id && a->qos == b->qos && (a->id == 0 || a->proto == b->proto);
}

/* bnxt sets 802.1ad and reports 802.1Q (bnxt_get_vf_config()). A driver that does not have it refuses it. */
static bool reads_as(const struct vf_vlan *read, const struct vf_vlan *written)
{
	return is_same_vlan(read, written) ||
	       (read->id == written->id && read->qos == written->qos && read->proto == ETH_P_8021Q);
}

/* What adapters begin with. A spoof check that is on stays on. One that is off is switched on, unless the driver begins
 * without it, or the port has no MAC address: it would drop all that the function sends. */
static uint32_t usual(const struct pci_vf *vf, const struct vf_port *now, enum vf_number which)
{
	const bool begins_off = str_has_prefix(vf->driver, "mlx5") || str_has_prefix(vf->driver, "bnxt");

	return which == VF_SPOOF_CHECK && (now->numbers[which] || (now->has_mac && !begins_off));
}

[[nodiscard]] static int write_vlan(struct nl *host, const struct pci_vf *vf, const struct vf_vlan *vlan, struct err *err)
{
	return port_write(host, vf, PORT_VLAN, &(const struct vf_port){.vlan = *vlan}, err);
}

/* --- before the claim --------------------------------------------------------------------- */

/* Also one that a pod has spoilt. */
static bool has_mark(const struct link_info *link)
{
	return str_has_prefix(link->alias, LINK_MARK_PREFIX);
}

static void record_vlan(const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_port *now, const struct err *unreadable, const struct link_info *link,
	struct vf_state *state)
{
	const bool is_unmarked = *link->name && !has_mark(link);
	const int64_t claimed = a->config ? a->config->vlan.v : 0;
	struct vf_vlan before = now->vlan;

	if (unreadable) {
		LOG(WARN,
			FIELDS(F("device", vf->addr), F("claim", a->claim_uid),
				F("err", unreadable->message)),
			"the VLAN of the port before the claim cannot be read; after the claim the port will be in none");
		before = no_vlan;
	} else if (before.id == claimed && !is_unmarked) {
		/* it may be that we did it, in an earlier try of which nothing else is left: it
		 * must not be left behind for the next claim */
		before = no_vlan;
	}
	state->port_vlan = port_vlan_of(&before);
}

[[nodiscard]] static int record_numbers(const struct port_wish *w, const struct pci_vf *vf,
	const struct vf_port *now, const struct link_info *link, struct vf_state *state,
	struct err *err)
{
	const bool is_marked = has_mark(link);
	struct port_numbers before = {};

	for (int i = 0; i < VF_NUMBER_MAX; i++) {
		uint32_t value = now->numbers[i];

		const bool is_known = now->known >> i & 1;

		if (!w->numbers[i].set && !(w->by_cni && is_known))
			continue;
		if (!is_known)
			return err_set(err, ERR_INVALID,
				"%s: the adapter of link '%s' does not have this setting", port_parameters[i],
				vf->pf_name);
		/* as of a VLAN */
		if (is_marked && w->numbers[i].set && value == w->numbers[i].v)
			value = usual(vf, now, (enum vf_number)i);
		before.v[i] = (struct rec_int){.v = value, .set = true};
	}
	state->port = xmemdup(&before, sizeof(before));
	return 0;
}

static void record_mac(
	const struct device_alloc *a, const struct vf_port *now, const struct link_info *link, struct vf_state *state)
{
	const char *claimed = config_mac(a->config);

	/* as of a VLAN */
	if (claimed && strcasecmp(claimed, now->mac) == 0 && has_mark(link))
		state->port_mac = xstrdup(VF_NO_MAC);
	else if (*now->mac)
		state->port_mac = xstrdup(now->mac);
	if (state->port_mac && !state->port_boot && *link_boot())
		state->port_boot = xstrdup(link_boot());
}

int port_record(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct link_info *link, struct vf_state *state, struct err *err)
{
	const struct port_wish w = port_wish_of(a);
	const bool vlan = w.has_vlan || w.by_cni, numbers = w.has_numbers || w.by_cni;
	/* without a link the port is the only way to set an address, and to restore one that the pod has set */
	const bool needs_mac = w.has_mac || (config_mac(a->config) && !*link->name);
	/* other pods can change the port's address only with that of their link, and it is restored with that */
	const bool mac = !vf->is_infiniband &&
			 (config_mac(a->config) || w.by_cni || !*link->name || state->bound ||
				 w.numbers[VF_TRUST].v || w.numbers[VF_SPOOF_CHECK].v);
	struct vf_port now = {};
	int rc;

	if (check_vlan(&w, err) < 0)
		return -1;
	if (!vlan)
		free(take_ptr(state->port_vlan));
	if (!numbers)
		free(take_ptr(state->port));
	if (vlan == !!state->port_vlan && numbers == !!state->port && (!mac || state->port_mac))
		return 0;
	rc = port_read(host, vf, &now, err);
	/* there is no port that a pod or a CNI plugin could change */
	if (rc < 0 && !port_is_claimed(a) && !needs_mac && (w.by_cni ? port_is_not_shown(err) : err->kind == ERR_NOT_FOUND))
		return 0;
	if (rc < 0 || (rc > 0 && (w.has_numbers || needs_mac)))
		return -1;
	if (mac && !state->port_mac)
		record_mac(a, &now, link, state);
	if (needs_mac && !state->port_mac)
		return err_set(err, ERR_INVALID, "vf.mac: the adapter of link '%s' does not have this setting", vf->pf_name);
	if (vlan && !state->port_vlan)
		record_vlan(a, vf, &now, rc > 0 ? err : NULL, link, state);
	if (rc == 0 && numbers && !state->port)
		return record_numbers(&w, vf, &now, link, state, err);
	return 0;
}

/* --- for the claim ------------------------------------------------------------------------ */

static bool is_rate(enum vf_number which)
{
	return which == VF_MIN_TX_RATE || which == VF_MAX_TX_RATE;
}

/* Sets one number, if it differs, and has it in *now. The other rate is set with a rate: the kernel does so,
 * and refuses a minimum above the maximum. */
[[nodiscard]] static int set_number(struct nl *host, const struct pci_vf *vf, enum vf_number which,
	const struct rec_int wanted[static VF_NUMBER_MAX], struct vf_port *now, struct err *err)
{
	struct vf_port next = *now;

	if (!wanted[which].set || now->numbers[which] == wanted[which].v)
		return 0;
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		if (wanted[i].set &&
			((int)which == i || (is_rate(which) && is_rate((enum vf_number)i))))
			next.numbers[i] = (uint32_t)wanted[i].v;
	if (port_write(host, vf, (int)which, &next, err) < 0)
		return -1;
	*now = next;
	return 0;
}

/* Some adapters accept what they do not do, and say so only when they are asked. */
[[nodiscard]] static int check_result(
	struct nl *host, const struct pci_vf *vf, const struct port_wish *w, struct err *err)
{
	struct vf_port now;
	const int rc = port_read(host, vf, &now, err);

	if (rc != 0)
		return rc < 0 ? -1 : 0;
	if (w->has_vlan && !reads_as(&now.vlan, &w->vlan))
		return err_set(err, ERR_INVALID,
			"%s: the adapter has accepted it, and does not have it: it is in VLAN %u with priority %u and protocol 0x%04x",
			now.vlan.id != w->vlan.id ? "vlan" : now.vlan.qos != w->vlan.qos ? "vf.qos" : "vf.vlanProto", now.vlan.id,
			now.vlan.qos, now.vlan.proto);
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		if (w->numbers[i].set && w->numbers[i].v != now.numbers[i])
			return err_set(err, ERR_INVALID,
				"%s: the adapter has accepted %lld, and has %u", port_parameters[i],
				(long long)w->numbers[i].v, now.numbers[i]);
	return 0;
}

static const char *number_text(enum vf_number which, int64_t value, char out[static 24])
{
	static const char *const link_states[] = {"auto", "enable", "disable"};

	if (which == VF_LINK_STATE && value >= 0 && value < (int64_t)ARRAY_SIZE(link_states))
		return link_states[value];
	if (which == VF_SPOOF_CHECK || which == VF_TRUST)
		return value ? "true" : "false";
	(void)snprintf(out, 24, "%lld", (long long)value);
	return out;
}

bool port_list_differences(const struct port_wish *w, const struct vf_port *now, struct strlist *to)
{
	const bool is_elsewhere = w->has_vlan && now->vlan.id != w->vlan.id;
	const bool is_disabled = w->numbers[VF_LINK_STATE].set && w->numbers[VF_LINK_STATE].v != VF_LINK_DISABLE &&
				 now->numbers[VF_LINK_STATE] == VF_LINK_DISABLE;
	char present[24], wanted[24];

	if (is_elsewhere)
		strlist_printf(to, "VLAN %u instead of %u", now->vlan.id, w->vlan.id);
	else if (w->has_vlan && now->vlan.qos != w->vlan.qos)
		strlist_printf(to, "vf.qos %u instead of %u", now->vlan.qos, w->vlan.qos);
	else if (w->has_vlan && !reads_as(&now->vlan, &w->vlan))
		strlist_add(to, "another vf.vlanProto");
	for (enum vf_number i = 0; i < VF_NUMBER_MAX; i++)
		if (w->numbers[i].set && now->known >> i & 1 && w->numbers[i].v != now->numbers[i])
			strlist_printf(to, "%s %s instead of %s", port_parameters[i], number_text(i, now->numbers[i], present),
				number_text(i, w->numbers[i].v, wanted));
	return is_elsewhere || is_disabled;
}

int port_is_as_claimed(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err)
{
	const struct port_wish w = port_wish_of(a);
	cleanup_strlist struct strlist differences = {};
	struct vf_port now;
	const int rc = w.has_vlan || w.has_numbers ? port_read(host, vf, &now, err) : 1;

	if (rc != 0)
		return rc;
	(void)port_list_differences(&w, &now, &differences);
	return differences.n == 0;
}

/* Undoes the numbers that were written, whatever the adapter reports. port_restore() skips a number that reads as before,
 * but ixgbe of about Linux 5.18 to 6.7 disables a function's link and still reports "auto". */
static void take_back_numbers(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_port *before, const struct vf_port *written)
{
	struct err err;

	for (int i = 0; i < VF_NUMBER_MAX; i++)
		if (written->numbers[i] != before->numbers[i] &&
			port_write(host, vf, i, before, &err) < 0)
			LOG(WARN,
				FIELDS(F("device", vf->addr), F("claim", a->claim_uid),
					F("err", err.message)),
				"a setting of the port could not be undone after a failure");
}

int port_set(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err)
{
	const struct port_wish w = port_wish_of(a);
	struct vf_port now = {}, before;
	bool sets_vlan;
	int rc;

	if (!w.has_vlan && !w.has_numbers)
		return 0;
	rc = port_read(host, vf, &now, err);
	if (rc < 0 || (rc > 0 && w.has_numbers))
		return -1;
	before = now;
	sets_vlan = w.has_vlan && (rc > 0 || !is_same_vlan(&now.vlan, &w.vlan));
	if (sets_vlan && write_vlan(host, vf, &w.vlan, err) < 0)
		return -1;
	rc = 0;
	for (int i = 0; rc == 0 && i < VF_NUMBER_MAX; i++)
		rc = set_number(host, vf, (enum vf_number)i, w.numbers, &now, err);
	if (rc == 0 &&
		(sets_vlan || memcmp(before.numbers, now.numbers, sizeof(now.numbers)) != 0))
		rc = check_result(host, vf, &w, err);
	if (rc < 0 && !errno_is_transient(err->sys))
		take_back_numbers(host, a, vf, &before, &now);
	return rc;
}

/* --- after the claim ---------------------------------------------------------------------- */

/* The VLAN that the port is to return to. Returns false if it stays in its present one. Of a port whose VLAN cannot be read
 * (now is NULL) all that is known is that the claim set it. */
static bool choose_vlan(const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_state *state, const struct vf_vlan *now, struct vf_vlan *ret)
{
	*ret = state->port_vlan ? vf_vlan_of(state->port_vlan) : no_vlan;
	if (!now)
		return true;
	if (is_same_vlan(now, ret))
		return false;
	if (a->by_cni.v || now->id == a->config->vlan.v)
		return true;
	LOG(WARN, FIELDS(F("device", a->device->name), F("claim", a->claim_uid)),
		"left alone: virtual function %u of %s is in VLAN %u, not in the claim's %lld",
		vf->id, vf->pf_name, now->id, (long long)a->config->vlan.v);
	return false;
}

/* The numbers that are to be as before: what the claim asked for, where the port still has that. */
static void choose_numbers(const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_state *state, const struct vf_port *now,
	struct rec_int ret[static VF_NUMBER_MAX])
{
	const struct port_wish w = port_wish_of(a);

	for (int i = 0; i < VF_NUMBER_MAX; i++) {
		const struct rec_int *before = state->port ? &state->port->v[i] : NULL;

		ret[i] = (struct rec_int){};
		if (!before || !before->set || before->v == now->numbers[i])
			continue;
		if (w.by_cni || now->numbers[i] == w.numbers[i].v)
			ret[i] = *before;
		else
			LOG(WARN, FIELDS(F("device", a->device->name), F("claim", a->claim_uid)),
				"left alone: %s of virtual function %u of %s is %u, not the claim's %lld",
				port_parameters[i], vf->id, vf->pf_name, now->numbers[i],
				(long long)w.numbers[i].v);
	}
}

/* Gives the port these numbers and reads it back, with the VLAN that was written before, if one was. A limit that an adapter
 * does not take back is reported, and the restore goes on: some refuse every rate while their wire has no link. For those in
 * `must`, 1 << VF_*, a refusal is a failure. */
[[nodiscard]] static int restore_numbers(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_vlan *vlan, const struct rec_int before[static VF_NUMBER_MAX], unsigned must,
	struct vf_port *now, struct err *err)
{
	struct port_wish expected = {.has_vlan = vlan, .vlan = vlan ? *vlan : no_vlan};

	for (int i = 0; i < VF_NUMBER_MAX; i++) {
		if (must >> i & 1 && before[i].set && before[i].v != now->numbers[i]) {
			expected.numbers[i] = before[i];
			expected.has_numbers = true;
		}
		if (set_number(host, vf, (enum vf_number)i, before, now, err) == 0)
			continue;
		if ((must >> i & 1) || !link_is_refusal(err))
			return -1;
		LOG(WARN,
			FIELDS(F("device", vf->addr), F("claim", a->claim_uid),
				F("err", err->message)),
			"a setting of the port is not as before the claim");
	}
	return expected.has_vlan || expected.has_numbers ? check_result(host, vf, &expected, err) : 0;
}

int port_restore(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_state *state, struct err *err)
{
	const struct port_wish w = port_wish_of(a);
	const bool all = w.by_cni && state->port_vlan;
	struct rec_int before[VF_NUMBER_MAX];
	struct vf_port now = {};
	struct vf_vlan vlan;
	bool sets_vlan;
	int rc;

	if (!w.has_vlan && !w.has_numbers && !all)
		return 0;
	rc = port_read(host, vf, &now, err);
	if (rc < 0)
		return -1;
	sets_vlan = (w.has_vlan || all) && choose_vlan(a, vf, state, rc == 0 ? &now.vlan : NULL, &vlan);
	if (sets_vlan && write_vlan(host, vf, &vlan, err) < 0)
		return -1;
	if (rc > 0)
		return 0;
	choose_numbers(a, vf, state, &now, before);
	return restore_numbers(host, a, vf, sets_vlan ? &vlan : NULL, before, 1 << VF_TRUST | 1 << VF_SPOOF_CHECK, &now, err);
}

int port_leave(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err)
{
	struct rec_int before[VF_NUMBER_MAX];
	struct vf_port now = {};
	const int rc = port_read(host, vf, &now, err);
	const bool is_in_vlan = !is_same_vlan(&now.vlan, &no_vlan);

	if (rc < 0)
		return port_is_not_shown(err) ? 0 : -1;
	if (rc > 0)
		return write_vlan(host, vf, &no_vlan, err);
	if (is_in_vlan) {
		LOG(WARN, FIELDS(F("device", vf->addr), F("claim", a->claim_uid)),
			"virtual function %u of %s is removed from VLAN %u; the VLAN of its port before the claim is unknown",
			vf->id, vf->pf_name, now.vlan.id);
		if (write_vlan(host, vf, &no_vlan, err) < 0)
			return -1;
	}
	for (int i = 0; i < VF_NUMBER_MAX; i++) {
		const uint32_t value = usual(vf, &now, (enum vf_number)i);

		before[i] = (struct rec_int){.v = value, .set = now.known >> i & 1};
		if (before[i].set && now.numbers[i] != value)
			LOG(WARN, FIELDS(F("device", vf->addr), F("claim", a->claim_uid)),
				"%s of virtual function %u of %s becomes %u from %u; what it was before the claim is unknown",
				port_parameters[i], vf->id, vf->pf_name, value, now.numbers[i]);
	}
	/* some adapters begin without the spoof check, and have none to switch on */
	return restore_numbers(host, a, vf, is_in_vlan ? &no_vlan : NULL, before, 1 << VF_TRUST, &now, err);
}

int port_restore_spoof_check(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, bool is_on, struct err *err)
{
	struct rec_int before[VF_NUMBER_MAX] = {};
	struct vf_port now = {};
	const int rc = port_read(host, vf, &now, err);

	if (rc != 0)
		return rc > 0 || port_is_not_shown(err) ? 0 : -1;
	before[VF_SPOOF_CHECK] = (struct rec_int){.v = is_on, .set = now.known >> VF_SPOOF_CHECK & 1};
	return restore_numbers(host, a, vf, NULL, before, 1 << VF_SPOOF_CHECK, &now, err);
}
