/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/convert/link.h"

#include "common/record/check.h"
#include "common/record/spelling.h"

int check_parent_name(const char *text, struct err *err)
{
	if (strstr(text, "${") || strstr(text, "{{"))
		return err_set(err, ERR_INVALID,
			"\"%.64s\" has a variable that is not resolved: convert the definition as the cluster has it",
			text);
	if (strpbrk(text, "*?[\\:"))
		return err_set(err, ERR_INVALID,
			"\"%.64s\" would be read as a pattern or an address: use the interface's name",
			text);
	return check_any_if_name(text, err);
}

void convert_mac(struct section *s)
{
	cleanup_free char *mac = section_spelled(s, "mac", spelling_of_mac, check_mac);

	if (!mac)
		return;
	if (conversion_has_type(s->c, "ipvlan")) {
		section_remark(s, "mac", REMARK_ERROR,
			"an ipvlan has the MAC address of its parent: remove the field");
		return;
	}
	conversion_set_parameter(s->c, "interface", "hardwareAddr", json_string(mac));
	section_remark(s, "mac", REMARK_NOTE,
		"every pod of the network gets this address: use it for one pod, or remove hardwareAddr for a lasting address of each pod");
}

void convert_mtu(struct section *s)
{
	const struct rec_int mtu = section_int(s, "mtu", 0, UINT16_MAX);

	if (mtu.v)
		conversion_set_parameter(s->c, "interface", "mtu", json_integer(mtu.v));
}

void convert_number(
	struct section *s, const char *from, int64_t max, const char *group, const char *to)
{
	const struct rec_int number = section_int(s, from, 0, max);

	if (number.set)
		conversion_set_parameter(s->c, group, to, json_integer(number.v));
}

void convert_runtime_mac(struct section *plugin)
{
	cleanup_section struct section runtime = section_object(plugin, "runtimeConfig");

	convert_mac(&runtime);
	section_report_rest(&runtime, REMARK_INCOMPLETE,
		"is a setting for one pod, and left out: put it into the parameters of that pod's claim");
}
