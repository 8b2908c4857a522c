/* SPDX-License-Identifier: Apache-2.0 */
/* The parameters of a receive queue. */
#include <string.h>

#include "common/parameters/parameter.h"
#include "common/record/check.h"

#define OF_QUEUE(...) PARAMETER(KIND_QUEUE, SCOPE_PORT, LIMIT_NAME_ONLY, __VA_ARGS__)

#define MAX_PORT_NAME 15 /* IsValidPortName(), k8s.io/apimachinery */

const char *const port_protocol_names[] = {[PORT_TCP] = "TCP", [PORT_UDP] = "UDP", NULL};

static bool is_digits(const char *text)
{
	return text[strspn(text, "0123456789")] == '\0';
}

unsigned port_number(const char *text)
{
	const unsigned long number = is_digits(text) ? strtoul(text, NULL, 10) : 0;

	return number <= UINT16_MAX ? (unsigned)number : 0;
}

[[nodiscard]] static int check_port(const char *text, struct err *err)
{
	if (port_number(text) || (!is_digits(text) && strlen(text) <= MAX_PORT_NAME &&
					 check_dns_label(text, err) == 0))
		return 0;
	return err_set(err, ERR_INVALID,
		"must be a number from 1 to 65535, or the name of a container's port");
}

PARTS_OF(endpoint_fields){
	PARAMETER_PART("steering of port $",
		REC_STR(struct pod_endpoint, port, "port", REC_REQUIRED | REC_NUMERIC, 0,
			check_port, "A number, or the name of a container's port.")),
	PARAMETER_PART(" of $",
		REC_ENUM(struct pod_endpoint, protocol, "protocol", REC_OPTIONAL,
			enum port_protocol, port_protocol_names,
			"The protocol of the port. The default is that of the container's port, or `TCP`.")),
};
static REC_DESC(rec_endpoint, struct pod_endpoint, "podEndpoint", endpoint_fields, NULL,
	"a port of the pod");

PARAMETERS_OF(queue_fields){
	OF_QUEUE("a netkit device that leases the queue",
		REC_BOOL(struct queue_options, netkit, "netkit", REC_OPTIONAL,
			"With `true`, the pod gets a netkit device that leases the queue, named `rxq0` or "
			"`podIfName`, and does not start without the lease. The default is `false`.")),
	OF_QUEUE(NULL,
		REC_SUB(struct queue_options, endpoint, "podEndpoint", REC_OPTIONAL,
			struct pod_endpoint, &rec_endpoint,
			"Steers the packets for one port of the pod's addresses to the queue.")),
	OF_QUEUE("steering of all the pod's traffic",
		REC_BOOL(struct queue_options, all_traffic, "allTraffic", REC_OPTIONAL,
			"With `true`, all packets to the pod's addresses are steered to the queue, instead of "
			"those for `podEndpoint`. The driver ice steers no TCP and UDP packets that way. The default is `false`.")),
	OF_QUEUE("only with zero-copy receive",
		REC_BOOL(struct queue_options, require_zero_copy, "requireZeroCopy",
			REC_OPTIONAL,
			"With `true`, the pod starts only if the NIC is ready for zero-copy receive with "
			"io_uring: the queue is leased, headers are split, and there is no XDP program. The "
			"claim's status reports a pod network or a kernel that prevents it. The default is `false`.")),
};
REC_DESC(rec_queue_options, struct queue_options, "rxQueue", queue_fields, NULL,
	"what a receive queue gets");

const struct queue_options *config_queue(const struct device_config *config)
{
	static const struct queue_options unset;

	return config && config->queue ? config->queue : &unset;
}

bool config_steers(const struct device_config *config)
{
	return config_queue(config)->endpoint || config_queue(config)->all_traffic.v;
}
