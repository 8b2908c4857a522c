/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The kernel's numbers of the device files that a claim's containers have.
 *
 * A container keeps its device files until it ends. When their device is removed, the kernel gives their numbers to the
 * next device, and the files then open that one. So statd records each number that a claim was given, and sends the numbers
 * of all other claims with each call that sets a device up. No file is created from these records.
 */

#include "common/record/rec.h"

#define MAX_FILE_NUMBERS 65536

/* In each series a new device gets the lowest number that is free. */
enum file_series {
	SERIES_VFIO_GROUP,  /* the minor number of /dev/vfio/N, which is not N */
	SERIES_VFIO_DEVICE, /* /dev/vfio/devices/vfioN */
	SERIES_UVERBS,      /* /dev/infiniband/uverbsN */
	SERIES_UMAD,        /* /dev/infiniband/umadN */
};

struct file_number {
	struct REC_ENUM_OF(enum file_series) series;
	struct rec_int number;
	struct rec_int group; /* of SERIES_VFIO_GROUP: the N by which programs find the file */
	/* only in the list of other claims' numbers */
	char *device;   /* for which the file was given */
	char *function; /* its PCI address; the children of one parent share their RDMA device */
	char *holder;   /* for messages: "pod default/web" */
};
extern const struct rec_desc rec_file_number;

struct file_numbers {
	struct file_number *v;
	size_t n;
};
void file_numbers_fini(struct file_numbers *numbers);
#define cleanup_file_numbers __attribute__((cleanup(file_numbers_fini)))

struct file_number file_number_of(enum file_series series, unsigned number);
bool file_number_is_same(const struct file_number *a, const struct file_number *b);
/* Whether the list has this number of this series. */
bool file_numbers_have(const struct file_numbers *numbers, const struct file_number *wanted);
/* Whether the list has each of these files, also by the same name. */
bool file_numbers_have_all(
	const struct file_numbers *numbers, const struct file_numbers *files);
/* Adds the files that the list lacks. */
void file_numbers_merge(struct file_numbers *to, const struct file_numbers *files);
/* Whether the device has had two files of one series, so that a container may have the earlier one. */
bool file_numbers_have_changed(const struct file_numbers *numbers);
