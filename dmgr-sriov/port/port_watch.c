/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel shows the ports of an adapter only all at once, which costs a firmware call for each on mlx5 and bnxt. So one
 * reading serves each function of the adapter once, for some seconds. A difference counts only after a new reading.
 *
 * A port's MAC address is not the claim's alone. Most adapters show there the address that the function has chosen, and a
 * trusted function may choose any.
 */
#include "dmgr-sriov/port/port_watch.h"

#include <string.h>
#include <strings.h>

#include "common/base/hash.h"
#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_mac.h"
#include "dmgr-sriov/state/held.h"

#define MAX_AGE_MS                                                                             \
	15000 /* with the default interval, a silent change is found within two minutes */

struct port_watch {
	UT_hash_handle hh;
	char addr[PCI_ADDR_SIZE], pf_addr[PCI_ADDR_SIZE], pf_driver[PCI_TEXT_SIZE];
	unsigned id;
	/* the claim */
	struct port_wish wish;
	char mac[VF_MAC_SIZE]; /* "": any */
	bool is_mac_claimed; /* by a parameter, and not only for the spoof check or vfio-pci */
	bool is_locked;      /* the setup has written it to the port */
	bool is_member;      /* of a bond, which sets the addresses of its members */
	/* the last reading */
	struct vf_port port;
	bool is_listed, is_resetting;
	uint64_t read_ms; /* 0: it has been used */
	char *difference; /* from the claim, also if the pod has caused it; NULL: none */
};

static bool claims_port(const struct manager_device *d)
{
	const struct port_wish wish = port_wish_of(d->alloc);

	return !wish.by_cni && !vf_state_is_physical(d->state) &&
	       (wish.has_vlan || wish.has_numbers || port_mac_wanted(d->alloc, d->state));
}

bool port_watch_is_missing(const struct sriov *s, const struct manager_device *d)
{
	const struct vf_state *state = d->state;

	return claims_port(d) && !HASH_GET(s->port_watches, state->addr);
}

void port_watch_stop(struct sriov *s, const char *addr)
{
	struct port_watch *w = HASH_GET(s->port_watches, addr);

	if (!w)
		return;
	HASH_DEL(s->port_watches, w);
	free(w->difference);
	free(w);
}

void port_watch_fini(struct sriov *s)
{
	while (s->port_watches)
		port_watch_stop(s, s->port_watches->addr);
}

void port_watch_start(struct sriov *s, const struct manager_device *d, const struct pci_vf *vf)
{
	const struct vf_state *state = d->state;
	const char *mac = port_mac_wanted(d->alloc, state);
	struct port_watch *w;

	port_watch_stop(s, state->addr);
	if (!claims_port(d))
		return;
	w = NEW(struct port_watch, .id = vf->id, .wish = port_wish_of(d->alloc),
		.is_mac_claimed = config_mac(d->alloc->config) != NULL,
		.is_member = config_is_member(d->alloc->config));
	memcpy(w->addr, vf->addr, sizeof(w->addr));
	memcpy(w->pf_addr, vf->pf_addr, sizeof(w->pf_addr));
	memcpy(w->pf_driver, vf->pf_driver, sizeof(w->pf_driver));
	(void)snprintf(w->mac, sizeof(w->mac), "%s", mac ? mac : "");
	w->is_locked = mac && (state->bound || !state->link || !state->link->mac ||
				      strcasecmp(mac, state->link->mac) != 0);
	HASH_ADD_STR(s->port_watches, addr, w);
}

/* --- comparing ---------------------------------------------------------------------------- */

static bool has_other_mac(const struct port_watch *w)
{
	return *w->mac && *w->port.mac && strcasecmp(w->mac, w->port.mac) != 0;
}

/* Whether the port's address is wrong, and the pod cannot be the reason. port_mac.c describes the drivers. */
static bool has_lost_mac(const struct port_watch *w, const char *link_mac)
{
	static const char *const locking[] = {"ice", "i40e", "ixgbe", "igb", "bnxt_en"};
	const bool link_has_it = link_mac && strcasecmp(link_mac, w->mac) == 0;

	if (!has_other_mac(w))
		return false;
	if (str_has_prefix(w->pf_driver, "mlx5"))
		return true;
	if (!w->is_mac_claimed)
		return false;
	if (!w->port.has_mac)
		return w->is_locked && (!link_mac || link_has_it);
	return link_has_it ||
	       (w->is_locked && !w->is_member && !w->port.numbers[VF_TRUST] &&
		       str_is_one_of(w->pf_driver, locking, ARRAY_SIZE(locking)));
}

static struct port_state describe_port(const struct port_watch *w, bool with_mac)
{
	cleanup_strlist struct strlist parts = {};
	const bool is_cut_off = port_list_differences(&w->wish, &w->port, &parts) || with_mac;

	if (with_mac)
		strlist_printf(&parts, "the MAC address %s instead of %s", w->port.mac, w->mac);
	return (struct port_state){
		.difference = parts.n > 0 ? strlist_join(&parts, ", ") : NULL,
		.is_cut_off = {is_cut_off, true}};
}

/* --- reading ------------------------------------------------------------------------------ */

/* Returns whether the port differs from its claim in another way than before. */
static bool take_reading(struct port_watch *w, const struct vf_port_list *ports)
{
	cleanup_free char *before = NULL;

	w->is_listed = false;
	w->is_resetting = ports->is_resetting;
	w->read_ms = now_ms();
	LIST_FOR_EACH (const struct listed_port, listed, ports)
		if (listed->vf == w->id) {
			w->port = listed->port;
			w->is_listed = true;
		}
	if (!w->is_listed)
		return false;
	before = w->difference;
	w->difference = describe_port(w, has_other_mac(w)).difference;
	return !str_equal(before, w->difference);
}

/* asking: the address of a function that is being verified already, or "". */
[[nodiscard]] static int read_ports(struct sriov *s, const char *pf_addr, const char *pf_name,
	const char *asking, struct err *err)
{
	struct vf_port_list ports;
	const int rc = nl_vf_list(&s->host.nl, pf_name, &ports, err);
	char name[PCI_ADDR_SIZE];

	for (struct port_watch *w = s->port_watches; rc == 0 && w; w = w->hh.next) {
		if (strcmp(w->pf_addr, pf_addr) != 0 || !take_reading(w, &ports) ||
			strcmp(w->addr, asking) == 0)
			continue;
		pci_device_name(w->addr, name);
		suspects_add(&s->host.suspects, name);
	}
	free(ports.v);
	return rc;
}

void port_watch_see_pf(struct sriov *s, const struct seen_pf *pf)
{
	char name[IFNAMSIZ];
	struct err ignored;

	for (const struct port_watch *w = s->port_watches; w; w = w->hh.next)
		if (strcmp(w->pf_addr, pf->addr) == 0 && held_by_claim(s, w->addr)) {
			if (pci_look(s->sys_fd, pf->addr, name) == PCI_PF && *name)
				(void)read_ports(s, pf->addr, name, "", &ignored);
			return;
		}
}

/* Returns 1 if the physical function's link is not on the host. */
[[nodiscard]] static int read_port_anew(
	struct sriov *s, const struct port_watch *w, struct err *err)
{
	char name[IFNAMSIZ];

	if (pci_look(s->sys_fd, w->pf_addr, name) != PCI_PF || !*name)
		return 1;
	return read_ports(s, w->pf_addr, name, w->addr, err);
}

static bool is_seen_well(const struct port_watch *w, const char *link_mac)
{
	cleanup_free char *difference = describe_port(w, has_lost_mac(w, link_mac)).difference;

	return w->read_ms && now_ms() - w->read_ms < MAX_AGE_MS && w->is_listed && !difference;
}

int port_watch_compare(struct sriov *s, const char *addr, const char *link_mac, bool reads_anew,
	struct port_state *ret, struct err *err)
{
	struct port_watch *w = HASH_GET(s->port_watches, addr);
	int rc = 0;

	if (!w)
		return 1;
	if (reads_anew || !is_seen_well(w, link_mac))
		rc = read_port_anew(s, w, err);
	w->read_ms = 0;
	if (rc != 0)
		return rc;
	if (!w->is_listed)
		return w->is_resetting
			       ? err_set(err, ERR_BUSY,
					 "its adapter does not report the port now, as during a reset")
			       : 1;
	*ret = describe_port(w, has_lost_mac(w, link_mac));
	return 0;
}

/* --- mending ------------------------------------------------------------------------------ */

/* The VLAN comes first, because the pod is in another network without it. */
int port_watch_mend(struct sriov *s, const struct manager_device *d, const struct pci_vf *vf,
	const char *link_mac, struct port_state *ret, struct err *err)
{
	struct port_watch *w = HASH_GET(s->port_watches, vf->addr);
	const int rc = port_watch_compare(s, vf->addr, link_mac, true, ret, err);

	if (rc != 0 || !w || !ret->difference)
		return rc;
	free(take_ptr(w->difference)); /* so that the same change is reported again */
	if (port_set(&s->host.nl, d->alloc, vf, err) < 0)
		return -1;
	return has_lost_mac(w, link_mac) ? port_mac_lock(&s->host.nl, vf, w->mac, err) : 0;
}
