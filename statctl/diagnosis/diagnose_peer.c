/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/diagnosis/diagnose_peer.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "common/record/check.h"

static bool parse_port(char *text, struct diagnosed_peer *to)
{
	char *protocol = strchr(text, '/');

	if (protocol)
		*protocol++ = '\0';
	for (; protocol && to->transport < TRANSPORTS_WITH_PORTS; to->transport++)
		if (strcasecmp(protocol, transport_names[to->transport]) == 0)
			break;
	return to->transport < TRANSPORTS_WITH_PORTS &&
	       parse_i64(text, 1, UINT16_MAX, &to->port) == 0;
}

static bool parse_endpoint(const char *word, struct diagnosed_peer *to)
{
	cleanup_free char *text = xstrdup(word + (*word == '['));
	char *port = *word == '[' ? strstr(text, "]:") : strchr(text, ':');
	struct err ignored;

	if (*word == '[' && port)
		*port++ = '\0';
	else if (*word == '[')
		text[strcspn(text, "]")] = '\0';
	else if (port != strrchr(text, ':')) /* an IPv6 address without brackets */
		port = NULL;
	if (port)
		*port++ = '\0';
	to->address = ip_prefix_from(text);
	return check_ip_address(text, &ignored) == 0 && (!port || parse_port(port, to));
}

int diagnosed_peer_parse(char *const *words, struct diagnosed_peer *ret, struct err *err)
{
	const bool has_direction = str_equal(*words, "to") || str_equal(*words, "from");
	const char *endpoint = words[has_direction];

	*ret = (struct diagnosed_peer){.is_client = str_equal(*words, "from")};
	if (!*words)
		return 0;
	if (!endpoint || words[has_direction + 1])
		return err_set(err, ERR_INVALID,
			"diagnose takes one pod and one address, as in 'diagnose default/web to 192.168.1.20:445'");
	if (!parse_endpoint(endpoint, ret))
		return err_set(err, ERR_INVALID,
			"%.80s: must be an IP address, with a port if you like: 192.168.1.20, 192.168.1.20:53/udp or [fd00::20]:443",
			endpoint);
	return 0;
}

char *diagnosed_peer_describe(const struct diagnosed_peer *peer)
{
	const struct ip_text address = ip_address_text(&peer->address);

	if (!peer->port)
		return xasprintf("%s %s", peer->is_client ? "from" : "to", address.s);
	if (peer->is_client)
		return xasprintf("from %s to %s port %" PRId64, address.s,
			transport_names[peer->transport], peer->port);
	return xasprintf("to %s port %" PRId64 " of %s", transport_names[peer->transport],
		peer->port, address.s);
}
