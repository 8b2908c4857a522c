/* SPDX-License-Identifier: Apache-2.0 */
/*
 * PCI sysfs.
 *
 * What a virtual function is called and which one it is of its physical function, only links
 * tell: net/<name>, and virtfnN in the physical function's directory. The function number is
 * not the index. A physical function's links are read once for all of its virtual functions.
 *
 * Anything may vanish between two reads; a device that does is no device.
 */
#include "dmgr-sriov/pci/pci.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/util.h"
#include "common/netdev/sysfs/pci_link.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/record/rec.h"

#define CLASS_ETHERNET 0x0200 /* base class and subclass: linux/pci_ids.h */
#define CLASS_INFINIBAND 0x0207

/* --- physical functions ------------------------------------------------------------------- */

struct virtfn {
	unsigned id;
	char addr[PCI_ADDR_SIZE];
};

/* What all virtual functions of a physical function share: the kernel has it from the one SR-IOV
 * capability (pci_read_vf_config_common(), pci_iov_add_virtfn(), drivers/pci/iov.c), or from their bus
 * (pci_device_add(), drivers/pci/probe.c). It is read from the first of them that can be read. */
struct shared {
	bool has_class, has_ids, has_place;
	int64_t class;
	char vendor[PCI_TEXT_SIZE], device_id[PCI_TEXT_SIZE];
	struct pci_surroundings place; /* without RDMA device and clock */
};

struct pf {
	char addr[PCI_ADDR_SIZE];
	struct pci_link link; /* its name is "": it is not on the host */
	char driver[PCI_TEXT_SIZE];
	struct shared vfs;
	bool has_virtfns; /* they are read when the first one is needed */
	struct REC_LIST(struct virtfn) virtfns;
	struct err why; /* why it cannot be read; ERR_NONE: it could */
};

struct pf_list {
	struct pf *v;
	size_t n;
	/* where one function is read: what was true of it earlier, and is tried first */
	const char *likely_name; /* of its physical function's link; NULL: nothing is known */
	unsigned likely_id;
	enum pci_detail detail;
};

static void pf_list_fini(struct pf_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		free(list->v[i].virtfns.v);
	free(list->v);
}
#define cleanup_pf_list __attribute__((cleanup(pf_list_fini)))

static bool keep_virtfn(void *ctx, int dir, const char *name)
{
	struct pf *pf = ctx;
	struct virtfn v;
	int64_t id;
	struct err none;

	if (!str_has_prefix(name, "virtfn") ||
		parse_i64(name + strlen("virtfn"), 0, PCI_MAX_VFS, &id) < 0 ||
		sysfs_read_link(dir, name, v.addr, sizeof(v.addr), &none) < 0)
		return true;
	v.id = (unsigned)id;
	LIST_ADD(&pf->virtfns, v);
	return true;
}

static void read_virtfns(int devices, struct pf *pf)
{
	if (!pf->has_virtfns && pf->why.kind == ERR_NONE)
		(void)sysfs_for_each_in(devices, pf->addr, DT_UNKNOWN, keep_virtfn, pf, &pf->why);
	pf->has_virtfns = true;
}

static struct pf *get_pf(int devices, struct pf_list *list, const char *addr)
{
	cleanup_close int device = -1;
	struct err unbound;
	struct pf *pf = LIST_FIND(list, addr, addr);

	if (pf)
		return pf;
	LIST_ADD(list, (struct pf){.link = {.speed = -1, .mtu = -1}});
	pf = &list->v[list->n - 1];
	(void)snprintf(pf->addr, sizeof(pf->addr), "%s", addr);
	device = sysfs_open_dir(devices, addr, &pf->why);
	if (device < 0)
		return pf;
	if (list->likely_name && list->detail == PCI_NAMES && pci_link_has(device, list->likely_name))
		(void)snprintf(pf->link.name, sizeof(pf->link.name), "%s", list->likely_name);
	else if (!(list->likely_name && pci_link_find(device, list->likely_name, &pf->link)))
		pci_link_read(device, &pf->link);
	(void)pci_driver_read(device, pf->driver, &unbound);
	return pf;
}

static void copy_pf_link(const struct pf *pf, struct pci_vf *to)
{
	memcpy(to->pf_name, pf->link.name, sizeof(to->pf_name));
	memcpy(to->pf_driver, pf->driver, sizeof(to->pf_driver));
	to->link_speed = pf->link.speed;
	to->pf_mtu = pf->link.mtu;
}

/* --- one virtual function ----------------------------------------------------------------- */

#define PCI_VF_INIT ((struct pci_vf){.around = PCI_SURROUNDINGS_INIT, .link_speed = -1, .pf_mtu = -1})

static bool has_index(int devices, const struct pci_vf *vf, unsigned id)
{
	char path[PCI_ADDR_SIZE + sizeof("/virtfn4294967295")], addr[PCI_ADDR_SIZE];
	struct err none;

	(void)snprintf(path, sizeof(path), "%s/virtfn%u", vf->pf_addr, id);
	return sysfs_read_link(devices, path, addr, sizeof(addr), &none) == 0 && strcmp(addr, vf->addr) == 0;
}

[[nodiscard]] static int find_in_pf(int devices, struct pf_list *pfs, struct pci_vf *vf, struct err *err)
{
	struct pf *pf = get_pf(devices, pfs, vf->pf_addr);
	const struct virtfn *virtfn;

	if (pfs->likely_name && has_index(devices, vf, pfs->likely_id)) {
		copy_pf_link(pf, vf);
		vf->id = pfs->likely_id;
		return 0;
	}
	read_virtfns(devices, pf);
	if (pf->why.kind != ERR_NONE) {
		*err = pf->why;
		return err_wrap(err, "physical function %s", vf->pf_addr);
	}
	copy_pf_link(pf, vf);
	virtfn = LIST_FIND(&pf->virtfns, addr, vf->addr);
	if (!virtfn)
		return err_set(err, ERR_UNAVAILABLE,
			"physical function %s has no virtfn link to it, so its index is not known",
			vf->pf_addr);
	vf->id = virtfn->id;
	return 0;
}

[[nodiscard]] static int read_class(int device, struct shared *shared, struct err *err)
{
	if (!shared->has_class &&
		sysfs_read_number(device, "class", 0, UINT32_MAX, &shared->class, err) < 0)
		return -1;
	shared->has_class = true;
	return 0;
}

/* 1: it is no virtual function, or none of an Ethernet or InfiniBand adapter. */
[[nodiscard]] static int identify(
	int devices, int device, struct pf_list *pfs, struct pci_vf *vf, struct err *err)
{
	struct err link = ERR_INIT;
	struct shared own = {}, *shared = &own;
	const int rc =
		sysfs_read_link(device, "physfn", vf->pf_addr, sizeof(vf->pf_addr), &link);
	const bool is_addr = rc == 0 && pci_addr_ok(vf->pf_addr);

	if (rc < 0 && link.sys == ENOENT)
		return 1;
	if (is_addr)
		shared = &get_pf(devices, pfs, vf->pf_addr)->vfs;
	if (read_class(device, shared, err) < 0)
		return -1;
	vf->is_infiniband = shared->class >> 8 == CLASS_INFINIBAND;
	if (shared->class >> 8 != CLASS_ETHERNET && !vf->is_infiniband)
		return 1;
	if (rc < 0) {
		*err = link;
		return -1;
	}
	if (!is_addr)
		return err_set(err, ERR_INVALID,
			"physfn: points to \"%s\", which is no PCI address", vf->pf_addr);
	return 0;
}

/* err is the first failure, and what can be read is in *vf. */
[[nodiscard]] static int read_ids(int device, struct shared *shared, struct pci_vf *vf, struct err *err)
{
	struct err later;
	int rc;

	if (!shared->has_ids) {
		rc = pci_id_read(device, "vendor", vf->vendor, err);
		if (pci_id_read(device, "device", vf->device_id, rc < 0 ? &later : err) < 0 ||
			rc < 0)
			return -1;
		memcpy(shared->vendor, vf->vendor, sizeof(shared->vendor));
		memcpy(shared->device_id, vf->device_id, sizeof(shared->device_id));
		shared->has_ids = true;
	}
	memcpy(vf->vendor, shared->vendor, sizeof(vf->vendor));
	memcpy(vf->device_id, shared->device_id, sizeof(vf->device_id));
	return 0;
}

static void read_surroundings(int devices, int device, struct shared *shared, struct pci_vf *vf)
{
	if (!shared->has_place) {
		pci_place_read(devices, device, vf->addr, &vf->around);
		shared->place = vf->around;
		/* the root is read last: a function that vanished meanwhile has none */
		shared->has_place = *vf->around.pcie_root;
	}
	vf->around = shared->place;
	pci_children_read(device, &vf->around);
}

/* Reads on past what cannot be read; err is the first failure. */
[[nodiscard]] static int read_properties(
	int devices, int device, struct pf_list *pfs, struct pci_vf *vf, struct err *err)
{
	struct shared *shared = &get_pf(devices, pfs, vf->pf_addr)->vfs;
	struct err later;
	int rc = pci_driver_read(device, vf->driver, err);

	if (pfs->detail == PCI_ALL && read_ids(device, shared, vf, rc < 0 ? &later : err) < 0)
		rc = -1;
	pci_link_name_of_vf(device, vf->if_name);
	if (pfs->detail == PCI_NAMES) {
		shared->place = vf->around;
		shared->has_place = true;
	}
	read_surroundings(devices, device, shared, vf);
	if (find_in_pf(devices, pfs, vf, rc < 0 ? &later : err) < 0)
		rc = -1;
	return rc;
}

/* 1: it is no virtual function, or it is no more. */
[[nodiscard]] static int read_vf(
	int devices, struct pf_list *pfs, const char *addr, struct pci_vf *vf, struct err *err)
{
	cleanup_close int device = openat(devices, addr, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int rc;

	if (device < 0)
		return errno == ENOENT ? 1 : err_errno(err, errno, "open");
	*vf = PCI_VF_INIT;
	(void)snprintf(vf->addr, sizeof(vf->addr), "%s", addr);
	rc = identify(devices, device, pfs, vf, err);
	if (rc == 0)
		rc = read_properties(devices, device, pfs, vf, err);
	if (rc >= 0)
		return rc;
	/* its directory stays ours, and empty, while another device may take its address */
	if (!sysfs_has(device, "physfn"))
		return 1;
	if (err->kind == ERR_NOT_FOUND) /* of something that it should have */
		err->kind = ERR_UNAVAILABLE;
	return -1;
}

bool pci_is_physical(const struct pci_vf *vf)
{
	return strcmp(vf->addr, vf->pf_addr) == 0;
}

bool pci_is_port(const struct pci_vf *vf)
{
	return vf->has_sriov && !vf->is_infiniband;
}

static bool is_of_network(int device, struct shared *own)
{
	struct err none;

	return read_class(device, own, &none) == 0 && (own->class >> 8 == CLASS_ETHERNET || own->class >> 8 == CLASS_INFINIBAND);
}

/* 1: it is none of this scope, or it is no more. Reads on without a driver. sysfs numbers its directories as they are made. */
[[nodiscard]] static int read_physical(
	int devices, struct pf_list *pfs, const char *addr, enum pci_scope scope, struct pci_vf *vf, struct err *err)
{
	struct err none;
	cleanup_close int device = sysfs_open_dir(devices, addr, &none);
	struct shared own = {};
	const struct pf *pf;
	int64_t total = 0;
	struct stat st;

	*vf = PCI_VF_INIT;
	(void)snprintf(vf->addr, sizeof(vf->addr), "%s", addr);
	if (device < 0 || !is_of_network(device, &own) || sysfs_has(device, "physfn") || fstatat(device, ".", &st, 0) < 0)
		return 1;
	vf->has_sriov = sysfs_has(device, "sriov_totalvfs");
	vf->is_infiniband = own.class >> 8 == CLASS_INFINIBAND;
	if (scope != SCOPE_ALL && !pci_is_port(vf))
		return 1;
	(void)snprintf(vf->pf_addr, sizeof(vf->pf_addr), "%s", addr);
	vf->is_nic = !sysfs_has(device, "virtfn0");
	vf->plug = st.st_ino;
	if (read_ids(device, &own, vf, err) < 0 ||
		(vf->has_sriov && sysfs_read_number(device, "sriov_totalvfs", 0, PCI_MAX_VFS, &total, err) < 0))
		return -1;
	vf->total_vfs = (unsigned)total;
	read_surroundings(devices, device, &own, vf);
	pf = get_pf(devices, pfs, addr);
	memcpy(vf->if_name, pf->link.name, sizeof(vf->if_name));
	copy_pf_link(pf, vf);
	return pci_driver_read(device, vf->driver, err);
}

int pci_physical_read(int sys_fd, const char *addr, struct pci_vf *ret, struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);
	cleanup_pf_list struct pf_list pfs = {};
	int rc;

	*ret = PCI_VF_INIT;
	if (devices < 0)
		return -1;
	rc = pci_addr_ok(addr) ? read_physical(devices, &pfs, addr, SCOPE_ALL, ret, err) : 1;
	if (rc > 0)
		return err_set(err, ERR_NOT_FOUND, "there is no physical function %s", addr);
	return rc < 0 ? err_wrap(err, "physical function %s", addr) : 0;
}

int pci_vf_read(int sys_fd, const char *addr, struct pci_vf *ret, struct err *err)
{
	return pci_vf_read_again(sys_fd, addr, 0, NULL, PCI_ALL, ret, err);
}

int pci_vf_read_again(int sys_fd, const char *addr, unsigned id, const char *pf_name, enum pci_detail detail, struct pci_vf *ret,
	struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);
	cleanup_pf_list struct pf_list pfs = {.likely_name = pf_name, .likely_id = id, .detail = detail};
	int rc;

	*ret = PCI_VF_INIT;
	if (devices < 0)
		return -1;
	rc = pci_addr_ok(addr) ? read_vf(devices, &pfs, addr, ret, err) : 1;
	if (rc > 0)
		return err_set(err, ERR_NOT_FOUND, "there is no virtual function %s", addr);
	if (rc < 0)
		return err_wrap(err, "virtual function %s", addr);
	return 0;
}

enum pci_kind pci_look(int sys_fd, const char *addr, char if_name[static IFNAMSIZ])
{
	struct err none;
	cleanup_close int devices = pci_open_devices(sys_fd, &none);
	cleanup_close int device = -1;

	*if_name = '\0';
	if (devices < 0 || !pci_addr_ok(addr) || (device = sysfs_open_dir(devices, addr, &none)) < 0)
		return PCI_OTHER;
	if (sysfs_has(device, "physfn")) {
		pci_link_name_of_vf(device, if_name);
		return PCI_VF;
	}
	if (!sysfs_has(device, "sriov_totalvfs") && !is_of_network(device, &(struct shared){}))
		return PCI_OTHER;
	pci_link_name(device, if_name);
	return PCI_PF;
}

bool pci_has_upper(int sys_fd, const char *addr)
{
	struct err none;
	cleanup_close int devices = pci_open_devices(sys_fd, &none);
	cleanup_close int device = devices < 0 ? -1 : sysfs_open_dir(devices, addr, &none);

	return device >= 0 && pci_link_has_upper(device);
}

/* Drivers that give a function to user space: it has no link at all. */
bool pci_driver_has_no_link(const char *driver)
{
	return strstr(driver, "vfio") || strcmp(driver, "uio_pci_generic") == 0 ||
	       strcmp(driver, "igb_uio") == 0 || strcmp(driver, "pci-stub") == 0;
}

/* --- all of them -------------------------------------------------------------------------- */

struct scanning {
	enum pci_scope scope;
	const struct pci_scan *earlier;
	struct pf_list pfs;
	struct pci_scan *to;
	size_t max_vfs; /* allocated in it */
};

static bool has_same_driver(int devices, const struct pci_vf *vf)
{
	char path[PCI_ADDR_SIZE + sizeof("/driver")], driver[PCI_TEXT_SIZE];
	struct err none;

	(void)snprintf(path, sizeof(path), "%s/driver", vf->addr);
	return sysfs_read_link(devices, path, driver, sizeof(driver), &none) == 0 && strcmp(driver, vf->driver) == 0;
}

/* Takes a virtual function from the earlier scan, if that has all of it. A driver whose probe fails before it has
 * made a link leaves without a uevent. Speed and MTU of the physical function change without one, too. */
static bool reuse_vf(int devices, struct scanning *s, const char *addr, struct pci_vf *ret)
{
	const struct pci_vf *known = pci_scan_find(s->earlier, addr);
	const struct pf *pf;

	if (!known || known->why || pci_is_physical(known) || (!*known->if_name && !has_same_driver(devices, known)))
		return false;
	pf = get_pf(devices, &s->pfs, known->pf_addr);
	if (pf->why.kind != ERR_NONE)
		return false;
	*ret = *known;
	copy_pf_link(pf, ret);
	return true;
}

/* Drivers whose functions a hypervisor or a cloud passes into a virtual machine. */
static bool is_driver_of_guests(const char *driver)
{
	static const char *const drivers[] = {"bnxt_en", "ena", "gve", "i40evf", "iavf", "idpf", "igbvf", "ixgbevf",
		"mana", "mlx4_core", "mlx5_core"};

	return str_is_one_of(driver, drivers, ARRAY_SIZE(drivers));
}

/* vf is what was read of a function that is no device. A user may expect some of these in a pool. */
static void note_skipped(int devices, struct scanning *s, const struct pci_vf *vf)
{
	cleanup_close int device = -1;
	char driver[PCI_TEXT_SIZE];
	struct err none;

	if (!*vf->pf_addr && (device = sysfs_open_dir(devices, vf->addr, &none)) >= 0 && pci_driver_read(device, driver, &none) == 0 &&
		is_driver_of_guests(driver) && !sysfs_has(device, "sriov_totalvfs"))
		strlist_printf(&s->to->skipped,
			"function %s (driver %s) is not offered: it has no SR-IOV, and no physical function on this node, as in a virtual machine: name it in nics to offer it whole; on Hyper-V, where it serves a synthetic interface, offer a child of that",
			vf->addr, driver);
}

static bool scan_one(void *ctx, int devices, const char *name)
{
	struct scanning *s = ctx;
	struct pci_vf vf = PCI_VF_INIT;
	struct err err = ERR_INIT;
	int rc;

	if (!pci_addr_ok(name))
		return true;
	(void)snprintf(vf.addr, sizeof(vf.addr), "%s", name);
	rc = reuse_vf(devices, s, name, &vf) ? 0 : read_vf(devices, &s->pfs, name, &vf, &err);
	if (rc > 0 && s->scope != SCOPE_ALL)
		note_skipped(devices, s, &vf);
	if (rc > 0 && s->scope != SCOPE_VIRTUAL)
		rc = read_physical(devices, &s->pfs, name, s->scope, &vf, &err);
	if (rc > 0)
		return true;
	if (rc < 0)
		vf.why = xmemdup(&err, sizeof(err));
	s->to->vfs = array_grown(s->to->vfs, s->to->n_vfs, &s->max_vfs, sizeof(vf));
	s->to->vfs[s->to->n_vfs++] = vf;
	return true;
}

static int compare_vfs(const void *a, const void *b)
{
	const struct pci_vf *va = a, *vb = b;

	return strcmp(va->addr, vb->addr);
}

int pci_scan(int sys_fd, enum pci_scope scope, struct pci_scan *ret, struct err *err)
{
	return pci_scan_again(sys_fd, scope, &(const struct pci_scan){}, ret, err);
}

int pci_scan_again(int sys_fd, enum pci_scope scope, const struct pci_scan *earlier,
	struct pci_scan *ret, struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);
	struct scanning s = {.scope = scope, .earlier = earlier, .to = ret};
	int rc;

	*ret = (struct pci_scan){};
	if (devices < 0)
		return -1;
	rc = sysfs_for_each(devices, PCI_DEVICES, DT_UNKNOWN, scan_one, &s, err);
	pf_list_fini(&s.pfs);
	if (ret->n_vfs)
		qsort(ret->vfs, ret->n_vfs, sizeof(*ret->vfs), compare_vfs);
	return rc;
}

static int compare_addr(const void *addr, const void *vf)
{
	const struct pci_vf *v = vf;

	return strcmp(addr, v->addr);
}

const struct pci_vf *pci_scan_find(const struct pci_scan *scan, const char *addr)
{
	if (!scan->n_vfs)
		return NULL;
	return bsearch(addr, scan->vfs, scan->n_vfs, sizeof(*scan->vfs), compare_addr);
}

void pci_scan_fini(struct pci_scan *scan)
{
	for (size_t i = 0; i < scan->n_vfs; i++)
		free(scan->vfs[i].why);
	free(scan->vfs);
	strlist_fini(&scan->skipped);
	*scan = (struct pci_scan){};
}
