/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/json_member.h"
#include "statd/slices/slice_features.h"

const struct slice_feature_info slice_features[SLICE_FEATURE_MAX] = {
	[SLICE_SHARES] = {"DRAConsumableCapacity", "devices that several claims share",
		"the API server dropped allowMultipleAllocations or requestPolicy of devices that can be shared, "
		"probably because its feature gate DRAConsumableCapacity is off: each of them can be allocated "
		"only once, and not as a share"},
	[SLICE_TAINTS] = {"DRADeviceTaints", "taints of devices with faults",
		"the API server dropped the taints of devices, probably because its feature gate DRADeviceTaints "
		"is off: the scheduler chooses devices with faults, too"},
	[SLICE_COUNTERS] = {"DRAPartitionableDevices", "physical functions beside their virtual functions",
		"the API server dropped the counters of physical functions, probably because its feature gate "
		"DRAPartitionableDevices is off"},
};

json_t *slice_features_sample(const char *driver_name, const char *node_name)
{
	cleanup_free char *taint = xasprintf("%s/sample", driver_name);
	json_t *shared = json_pack("{s:{s:s, s:{s:s, s:[s]}}}", "sample", "value", "1", "requestPolicy",
		"default", "1", "validValues", "1");
	json_t *device = json_pack("{s:s, s:b, s:o, s:[{s:s, s:s}]}", "name", "sample",
		"allowMultipleAllocations", 1, "capacity", shared, "taints", "key", taint, "effect",
		taint_effect_names[TAINT_NO_SCHEDULE]);

	return json_pack("{s:s, s:s, s:{s:s}, s:{s:s, s:s, s:{s:s, s:i, s:i}, s:[o]}}", "apiVersion",
		"resource.k8s.io/v1", "kind", "ResourceSlice", "metadata", "generateName", "sample-",
		"spec", "driver", driver_name, "nodeName", node_name, "pool", "name", node_name,
		"generation", 1, "resourceSliceCount", 1, "devices", device);
}

static size_t count_shares(const json_t *device)
{
	size_t n = json_is_true(json_object_get(device, "allowMultipleAllocations"));

	JSON_FOR_EACH_MEMBER (name, entry, json_object_get(device, "capacity"))
		n += json_object_get(entry, "requestPolicy") != NULL;
	return n;
}

void slice_features_count(const json_t *slice, size_t ret[static SLICE_FEATURE_MAX])
{
	const json_t *spec = json_object_get(slice, "spec");

	memset(ret, 0, SLICE_FEATURE_MAX * sizeof(*ret));
	JSON_FOR_EACH (device, json_object_get(spec, "devices")) {
		ret[SLICE_SHARES] += count_shares(device);
		ret[SLICE_TAINTS] += json_array_size(json_object_get(device, "taints"));
		ret[SLICE_COUNTERS] += json_array_size(json_object_get(device, "consumesCounters"));
	}
	ret[SLICE_COUNTERS] += json_array_size(json_object_get(spec, "sharedCounters"));
}

const char *slice_features_note(enum feature_state states[static SLICE_FEATURE_MAX],
	const size_t sent[static SLICE_FEATURE_MAX], const json_t *kept)
{
	size_t parts[SLICE_FEATURE_MAX];
	const char *lost = NULL;

	slice_features_count(kept, parts);
	for (size_t i = 0; i < SLICE_FEATURE_MAX; i++) {
		if (sent[i] == 0)
			continue;
		states[i] = parts[i] < sent[i] ? FEATURE_OFF : FEATURE_ON;
		if (states[i] == FEATURE_OFF)
			lost = slice_features[i].lost;
	}
	return lost;
}
