/* SPDX-License-Identifier: Apache-2.0 */
/*
 * If the kernel's mode of RDMA is exclusive, a file opens only a device of the process's own network namespace
 * (ib_uverbs_open(), ib_umad_open()). An old file is harmless then, and each move gives a device another number.
 */
#include "common/manager/checks/device_files.h"

#include "common/netdev/adapter/rdma_files.h"
#include "common/netdev/sysfs/vfio.h"

static bool is_rdma_exclusive(void)
{
	cleanup_nl struct nl host = {};
	bool is_exclusive;
	struct err none;

	return nl_init_rdma(&host, -1, &none) == 0 &&
	       rdma_is_exclusive(&host, &is_exclusive, &none) == 0 && is_exclusive;
}

static void add_rdma(
	int sys_fd, const char *addr, const char *rdma, bool with_umad, struct file_numbers *to)
{
	unsigned number;

	if (rdma_files_uverbs(sys_fd, addr, rdma, &number))
		LIST_ADD(to, file_number_of(SERIES_UVERBS, number));
	if (with_umad && rdma_files_umad(sys_fd, addr, rdma, &number))
		LIST_ADD(to, file_number_of(SERIES_UMAD, number));
}

static void add_vfio(int sys_fd, const char *addr, bool is_cdev, struct file_numbers *to)
{
	unsigned number, group;

	if (is_cdev && vfio_device_number(sys_fd, addr, &number)) {
		LIST_ADD(to, file_number_of(SERIES_VFIO_DEVICE, number));
	} else if (!is_cdev && vfio_group_number(sys_fd, addr, &group, &number)) {
		LIST_ADD(to, file_number_of(SERIES_VFIO_GROUP, number));
		to->v[to->n - 1].group = (struct rec_int){group, true};
	}
}

/* A CNI plugin moves the RDMA device after the setup, so its number in the pod is unknown. */
void device_files_read(int sys_fd, const struct device_alloc *a, const struct device *device,
	struct file_numbers *ret)
{
	const struct device_config *config = a->config;
	cleanup_free char *addr = device_has_files(device) ? device_function(device) : NULL;

	if (!addr)
		return;
	if (device->needs->vfio.v)
		add_vfio(sys_fd, addr, config && config->learnt && config->learnt->vfio_cdev.v,
			ret);
	if (device->needs->rdma && !(a->by_cni.v && is_rdma_exclusive()))
		add_rdma(sys_fd, addr, device->needs->rdma, config && config->umad.v, ret);
}

static const struct file_number *find_taken(
	const struct device_alloc *a, const char *addr, const struct file_number *number)
{
	LIST_FOR_EACH (const struct file_number, each, &a->taken_files)
		if (file_number_is_same(each, number) && !str_equal(each->function, addr))
			return each;
	return NULL;
}

int device_files_check_number(const struct device_alloc *a, const char *addr,
	const struct file_number *number, struct err *err)
{
	const struct file_number *taken = find_taken(a, addr, number);

	if (!taken)
		return 0;
	return err_set(err, ERR_BUSY,
		"%s could open function %s with the old file of its device %s: if that is not repaired soon, create that pod again",
		taken->holder ? taken->holder : "another pod", addr,
		taken->device ? taken->device : "");
}

int device_files_check_rdma(int sys_fd, const struct device_alloc *a, const char *addr,
	const char *rdma, struct err *err)
{
	cleanup_file_numbers struct file_numbers present = {};

	if (a->taken_files.n == 0)
		return 0;
	add_rdma(sys_fd, addr, rdma ? rdma : "", true, &present);
	LIST_FOR_EACH (const struct file_number, number, &present) {
		const struct file_number *taken = find_taken(a, addr, number);

		if (taken && !is_rdma_exclusive())
			return err_set(err, ERR_BUSY,
				"%s can open the RDMA device of function %s with an old device file: create that pod again%s",
				taken->holder ? taken->holder : "another pod", addr,
				a->files.n ? ". This pod needs a restart, too" : "");
	}
	return 0;
}
