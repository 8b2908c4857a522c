/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/file_numbers.h"

#include "common/record/check.h"
#include "common/wire/api_internal.h"

static const char *const series_names[] = {[SERIES_VFIO_GROUP] = "vfio-group",
	[SERIES_VFIO_DEVICE] = "vfio-device",
	[SERIES_UVERBS] = "uverbs",
	[SERIES_UMAD] = "umad",
	NULL};

RECORD(rec_file_number, struct file_number, "file number", NULL,
	"the kernel's number of a container's device file",
	REC_ENUM(struct file_number, series, "series", REC_REQUIRED, enum file_series,
		series_names, "the kind of file"),
	REC_INT(struct file_number, number, "number", REC_REQUIRED, 0, UINT32_MAX,
		"in that series"),
	REC_INT(struct file_number, group, "group", REC_OPTIONAL, 0, UINT32_MAX,
		"the IOMMU group after which the file is named"),
	REC_STR(struct file_number, device, "device", REC_OPTIONAL, MAX_LABEL, NULL,
		"for which another claim got the file"),
	REC_STR(struct file_number, function, "function", REC_OPTIONAL, 0, check_pci_addr,
		"of that device"),
	REC_STR(struct file_number, holder, "holder", REC_OPTIONAL, MAX_ERROR, NULL,
		"that claim or its pod, for people"));

void file_numbers_fini(struct file_numbers *numbers)
{
	LIST_FOR_EACH (struct file_number, each, numbers)
		rec_fini(&rec_file_number, each);
	free(numbers->v);
	*numbers = (struct file_numbers){};
}

struct file_number file_number_of(enum file_series series, unsigned number)
{
	return (struct file_number){.series = {series, true}, .number = {number, true}};
}

bool file_number_is_same(const struct file_number *a, const struct file_number *b)
{
	return a->series.v == b->series.v && a->number.v == b->number.v;
}

bool file_numbers_have(const struct file_numbers *numbers, const struct file_number *wanted)
{
	LIST_FOR_EACH (const struct file_number, each, numbers)
		if (file_number_is_same(each, wanted))
			return true;
	return false;
}

static bool has_file(const struct file_numbers *numbers, const struct file_number *file)
{
	LIST_FOR_EACH (const struct file_number, each, numbers)
		if (file_number_is_same(each, file) && each->group.v == file->group.v)
			return true;
	return false;
}

bool file_numbers_have_all(const struct file_numbers *numbers, const struct file_numbers *files)
{
	LIST_FOR_EACH (const struct file_number, file, files)
		if (!has_file(numbers, file))
			return false;
	return true;
}

void file_numbers_merge(struct file_numbers *to, const struct file_numbers *files)
{
	LIST_FOR_EACH (const struct file_number, file, files) {
		const struct file_number copy = {
			.series = file->series, .number = file->number, .group = file->group};

		if (!has_file(to, file))
			LIST_ADD(to, copy);
	}
}

bool file_numbers_have_changed(const struct file_numbers *numbers)
{
	for (size_t i = 0; i < numbers->n; i++)
		for (size_t j = 0; j < i; j++)
			if (numbers->v[i].series.v == numbers->v[j].series.v)
				return true;
	return false;
}
