/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Most of a look is the reading of each function in sysfs. For the first inventory that is done
 * while statd starts, and a restore shares it with the inventory that follows. A scan is valid until
 * the next uevent, and only for a moment: a script may write numa_node, of which there is no event.
 */
#include "dmgr-sriov/inventory/scan.h"

#include <string.h>

#include "common/netdev/netlink/reports.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/inventory/pci_errors.h"
#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/inventory/uplinks.h"

#define SCAN_VALID_MS 1000 /* longer than statd takes to start */

void scan_end(struct sriov *s)
{
	pci_scan_fini(&s->scan);
	s->has_scan = false;
}

void sriov_read_ahead(void *ctx)
{
	struct sriov *s = ctx;
	struct err later; /* the first look fails in the same way, and reports it */

	s->scan_ms = now_ms();
	if (pci_scan(s->sys_fd, SCOPE_VIRTUAL, &s->scan, &later) < 0)
		scan_end(s);
}

int scan_begin(struct sriov *s, struct err *err)
{
	struct pci_scan scan;
	int rc;

	if (reports_are_waiting(s->uevent_fd) || now_ms() - s->scan_ms > SCAN_VALID_MS)
		scan_end(s);
	if (s->scan.n_vfs == 0)
		s->scan_ms = now_ms();
	rc = pci_scan_again(s->sys_fd, nics_scope(s), &s->scan, &scan, err);
	scan_end(s);
	strlist_fini(&s->asked_drivers);
	if (rc < 0) {
		pci_scan_fini(&scan);
		return err_wrap(err, "%s", s->sysfs_root);
	}
	nics_select(s, &scan);
	s->scan = scan;
	s->has_scan = true;
	return 0;
}

void scan_fini(struct sriov *s)
{
	scan_end(s);
	uplinks_fini(s);
	free(s->vfs);
	strlist_fini(&s->host.appeared);
	strmap_fini(&s->driver_versions);
	strlist_fini(&s->asked_drivers);
	free(s->pci_errors.v);
}

void scan_save(struct sriov *s)
{
	s->must_look_again = false;
	pci_errors_expire(s);
	uplinks_update(s);
	seen_watch(s);
	seen_update(s);
}

static void ask_driver(struct sriov *s, const char *driver)
{
	struct ethtool_driver answer = {};

	for (size_t i = 0; i < s->scan.n_vfs && !*answer.version; i++)
		if (*s->scan.vfs[i].if_name && strcmp(s->scan.vfs[i].driver, driver) == 0)
			ethtool_driver_read(&s->host.nl, s->scan.vfs[i].if_name, &answer);
	if (*answer.version)
		strmap_set(&s->driver_versions, driver, answer.version);
}

/* A driver is asked once in each look, by any of its links. */
static const char *driver_version(struct sriov *s, const char *driver)
{
	if (s->has_scan && !strlist_has(&s->asked_drivers, driver)) {
		strlist_add(&s->asked_drivers, driver);
		ask_driver(s, driver);
	}
	return strmap_get(&s->driver_versions, driver);
}

void scan_complete(struct sriov *s, const struct link_info *link, struct pci_vf *vf)
{
	const struct seen_pf *pf = uplinks_find(s, vf->pf_addr);

	vf->uplink = pf && pf->uplink.is_known ? &pf->uplink : NULL;
	vf->representor = pf && !pci_is_physical(vf) ? representors_get(&pf->representors, vf->id) : NULL;
	vf->driver_version = driver_version(s, vf->driver);
	if (link) {
		vf->rx_queues = link->rx_queues;
		vf->tx_queues = link->tx_queues;
	}
}
