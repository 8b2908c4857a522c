/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter `vf`: the port of a virtual function. */
#include <string.h>

#include "common/parameters/parameter.h"
#include "common/record/check.h"

const char *const vlan_proto_names[] = {
	[VLAN_8021Q] = "802.1q", [VLAN_8021AD] = "802.1ad", NULL};
const char *const vf_link_state_names[] = {[VF_LINK_AUTO] = "auto",
	[VF_LINK_ENABLE] = "enable",
	[VF_LINK_DISABLE] = "disable",
	NULL};

[[nodiscard]] static int check_guid(const char *text, struct err *err)
{
	uint8_t bytes[8];

	if (parse_hex_pairs(text, bytes, sizeof(bytes)) != sizeof(bytes))
		return err_set(
			err, ERR_INVALID, "is no GUID of 8 bytes: 02:00:00:00:00:00:00:01");
	if (!text[strspn(text, "0:")] || !text[strspn(text, "fF:")])
		return err_set(err, ERR_INVALID, "%s cannot be the GUID of one function", text);
	return 0;
}

#define KINDS_ETHERNET_VF (KIND_VF | KIND_VFIO_VF)
#define OF_PORT(...)      PARAMETER(KINDS_VF, SCOPE_PORT, LIMIT_NAME_ONLY, __VA_ARGS__)

PARAMETERS_OF(vf_fields){
	OF_PORT(" by $", REC_ENUM(struct vf_options, vlan_proto, "vlanProto", REC_OPTIONAL,
				 enum vlan_proto, vlan_proto_names,
				 "The protocol of the VLAN's tag. The default is `802.1q`.")),
	OF_PORT(" priority $",
		REC_INT(struct vf_options, qos, "qos", REC_OPTIONAL, 0, 7,
			"The priority of the VF's frames in the VLAN. The default is 0.")),
	PARAMETER(KINDS_ETHERNET_VF, SCOPE_PORT, LIMIT_HARDWARE_ADDRESS,
		"MAC address $ at the port",
		REC_STR(struct vf_options, mac, "mac", REC_MAC, 0, check_mac,
			"The MAC address of the VF, at its port and on its interface. By default it is not "
			"changed."),
		COUNTS_AS("interface.hardwareAddr")),
	PARAMETER(KIND_IB_VF | KIND_VFIO_VF, SCOPE_PORT, LIMIT_HARDWARE_ADDRESS, "GUID $",
		REC_STR(struct vf_options, guid, "guid", REC_OPTIONAL, 0, check_guid,
			"The node and port GUID of an InfiniBand VF, like `02:00:00:00:00:00:00:01`. By "
			"default the VF keeps its own GUID; if that is 0, netclaim gives it a GUID.")),
	OF_PORT("spoof check $",
		REC_BOOL(struct vf_options, spoof_check, "spoofChk", REC_OPTIONAL,
			"Whether the adapter drops frames whose source is not the VF's own MAC address. By "
			"default that is not changed.")),
	OF_PORT("trust $",
		REC_BOOL(struct vf_options, trust, "trust", REC_OPTIONAL,
			"Whether the VF may change its MAC address and receive all frames. By default that is not "
			"changed.")),
	OF_PORT("link state $",
		REC_ENUM(struct vf_options, link_state, "linkState", REC_OPTIONAL,
			enum vf_link_state, vf_link_state_names,
			"With `auto` the VF has the link state of its PF. With `enable` its link is always up, and "
			"with `disable` always down. By default the setting is not changed.")),
	OF_PORT("at least $ Mbit/s",
		REC_INT(struct vf_options, min_tx_rate, "minTxRate", REC_OPTIONAL, 0,
			UINT32_MAX,
			"The rate in Mbit/s that the VF is guaranteed; 0 means none. By default it is not changed.")),
	OF_PORT("at most $ Mbit/s",
		REC_INT(struct vf_options, max_tx_rate, "maxTxRate", REC_OPTIONAL, 0,
			UINT32_MAX,
			"The rate in Mbit/s that the VF cannot exceed; 0 means no limit. By default it is not "
			"changed.")),
	PARAMETER(KINDS_ETHERNET_VF, SCOPE_PORT, LIMIT_VLAN, NULL,
		REC_INT(struct vf_options, vlan, "vlan", REC_OPTIONAL, 0, 4094,
			"Another spelling of the parameter `vlan` outside `vf`, with the same default. Use "
			"one of them."),
		MOVED_TO("vlan")),
};

[[nodiscard]] static int check_vf(const void *rec, struct err *err)
{
	const struct vf_options *vf = rec;

	if (vf->max_tx_rate.v && vf->min_tx_rate.v > vf->max_tx_rate.v)
		return err_set(err, ERR_INVALID, "minTxRate: %lld is more than maxTxRate, %lld",
			(long long)vf->min_tx_rate.v, (long long)vf->max_tx_rate.v);
	return 0;
}
REC_DESC(rec_vf_options, struct vf_options, "vf", vf_fields, check_vf,
	"the port of a virtual function, as ip(8) sets it by the physical function");
