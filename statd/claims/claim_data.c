/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a row that is saved in the claim's status, and whether it fits. */
#include "statd/claims/claim.h"

#include "statd/claims/claim_internal.h"

#define MAX_NAME 253

RECORD(rec_claim_data, struct claim_data, "device data", NULL, "status.devices[].data",
	REC_STR(struct claim_data, manager, "Manager", REC_REQUIRED, MAX_NAME, NULL,
		"type of the device's manager"),
	REC_PACKED(struct claim_data, dev, "Dev", REC_REQUIRED, "the device's state, in the form of its manager"),
	REC_SUB(struct claim_data, config, "Config", REC_ALWAYS, struct device_config,
		&rec_device_config, "the parameters of the claim"),
	REC_STRMAP(struct claim_data, consumed_capacity, "ConsumedCapacity", REC_OPTIONAL,
		CLAIM_MAX_RESULTS, NULL, "for a shared device"),
	REC_STR(struct claim_data, logical_pool, "LogicalPool", REC_OPTIONAL, MAX_NAME, NULL,
		"logical pool when it was prepared"),
	REC_SUB(struct claim_data, multus, "Multus", REC_OPTIONAL, struct multus_device, &rec_multus_device,
		"how Multus finds it, if that attaches it"));

static struct claim_data data_of(const struct alloc_row *row)
{
	static struct device_config none;

	return (struct claim_data){
		.manager = row->manager,
		.dev = row->prepared->state,
		.config = row->config ? row->config : &none,
		.consumed_capacity = row->consumed_capacity,
		.logical_pool = row->logical_pool,
		.multus = row->multus,
	};
}

/* A byte of MessagePack is at most so many of JSON: false and a comma, or a control character. */
#define JSON_OF_A_BYTE 6

int claim_data_check(const struct alloc_row *row, struct err *err)
{
	const struct claim_data data = data_of(row);
	cleanup_buf struct buf packed = BUF_INIT;
	json_auto_t *tree = NULL;

	rec_pack(&rec_claim_data, &data, &packed);
	if (packed.len <= CLAIM_DATA_MAX / JSON_OF_A_BYTE)
		return 0;
	return claim_data_encode(row, &tree, err);
}

int claim_data_encode(const struct alloc_row *row, json_t **ret, struct err *err)
{
	const struct claim_data data = data_of(row);
	json_auto_t *tree = rec_encode(&rec_claim_data, &data);
	size_t bytes = json_dumpb(tree, NULL, 0, JSON_COMPACT);

	if (bytes > CLAIM_DATA_MAX)
		return err_set(err, ERR_INVALID,
			"device %s: its state and parameters take %zu bytes of the claim's status, at most %d are allowed",
			row->device_name, bytes, CLAIM_DATA_MAX);
	*ret = take_ptr(tree);
	return 0;
}
