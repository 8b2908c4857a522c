/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/taints.h"

RECORD(rec_device_taints, struct device_taints, "deviceTaints", NULL,
	"the effects of the taints of devices: None, NoSchedule (the default) or NoExecute",
	REC_ENUM(struct device_taints, effects[FAULT_NO_CARRIER], "noCarrier", REC_OPTIONAL,
		enum taint_effect, taint_effect_names,
		"The effect for a device whose port has no carrier. The default is `NoSchedule`."),
	REC_ENUM(struct device_taints, effects[FAULT_NO_DRIVER], "noDriver", REC_OPTIONAL,
		enum taint_effect, taint_effect_names,
		"The effect for a device that has lost its driver. The default is `NoSchedule`."),
	REC_ENUM(struct device_taints, effects[FAULT_PCI_ERROR], "pciError", REC_OPTIONAL,
		enum taint_effect, taint_effect_names,
		"The effect for a device that has had a PCI error. The default is `NoSchedule`."),
	REC_ENUM(struct device_taints, effects[FAULT_NOT_CLEAN], "notClean", REC_OPTIONAL,
		enum taint_effect, taint_effect_names,
		"The effect for a device that could not be restored after its last use. The default is "
		"`NoSchedule`."));

/* No pod is evicted unless an administrator has asked for it. */
void device_taints_set_defaults(struct device_taints *taints)
{
	for (int fault = 0; fault < FAULT_MAX; fault++)
		if (!taints->effects[fault].set) {
			taints->effects[fault].v = TAINT_NO_SCHEDULE;
			taints->effects[fault].set = true;
		}
}
