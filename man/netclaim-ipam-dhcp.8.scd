netclaim-ipam-dhcp(8)

# NAME

netclaim-ipam-dhcp - get IP addresses for netclaim from DHCP servers

# SYNOPSIS

*/usr/libexec/netclaim/ipam-dhcp* [_OPTION_]...

# DESCRIPTION

*ipam-dhcp* gets addresses for claims with _addressing: DHCP_ or with an address pool that has
_dhcp_, see *netclaim*(5). It asks the servers in the network of a claim's device
when the claim is prepared, renews the lease while the pod runs, and gives the address back when
the claim is unprepared. Nodes without such claims do not need it. On the others a second
*netclaim-netnsd*(8), which _netclaim-ipam-dhcp.service_ starts, opens its sockets.

If ipam-dhcp is not running, claims that need it wait, and pods end as usual: their leases end
by themselves. A renewal without an answer is reported after 8 seconds, and repeated each minute.
If a server refuses the address of a running pod or offers another one, or if the lease
ends, the address is removed from the pod until a server leases it again. A new link gets an earlier
address only when a server has confirmed it, or has been silent for 8 seconds while the lease still
runs. No lease is renewed while statd is down: the sockets in the pods are closed then, because an open
one could keep a device from returning to the host. A lease also ends by itself if no server answers
within 2.4 seconds when it is released, or if statd was killed during the request and the claim is deleted
before the next one.

ipam-dhcp stores nothing. After a restart statd names the addresses of running pods, and the servers are
asked to confirm them. Only IPv4 on Ethernet is supported.

A server sees the MAC address of the device, the vendor class _netclaim_, and a client
identifier as in RFC 4361: its IAID is the VLAN, its DUID the MAC address. A lease from release
0.2.0 keeps its identifier, which has the claim's UID and the device. An ipvlan interface shares
its MAC address, so it has that identifier too, and asks for answers by broadcast. With
_interface.stableMAC_ it has the derived address as a substitute instead, see below. With
_dhcp.clientID: mac_ the identifier is the type 1 and the MAC address, as in RFC 2132.

If the pool has _dhcp.sendHostName_ or _dhcp.hostName_, each request for a lease or its renewal has
the chosen name as option 12, with hyphens for dots and cut to 63 characters. A command has the name that
*netclaim-run*(1) describes. In such a pool a lease is not released if the interface has its MAC
address by _stableMAC_, _hardwareAddr_ or _vf.mac_, and belongs to a command or to a pod that a
StatefulSet owns. The next pod of that name then gets the same lease. With a claims directory, statd reads
the pod's owner from a Pod in that directory.

An offer of one of the node's addresses, or of a next hop for which a host has answered, is neither requested nor declined, so the
node's own lease or reservation stays as it is. An ipvlan interface gets such an offer if the
server knows the node by its MAC address. ipam-dhcp then asks again with a substitute MAC address,
which it derives from the claim's UID and the device, and renews and releases the lease with it.
The substitute is only in the DHCP messages, including the client identifier; the interface keeps
its MAC address. Further substitutes ask for the addresses after the offered one. If eight substitutes get such offers too, the request fails within two more
seconds, and the message names the server and the address. A server that serves only known MAC
addresses does not answer a substitute, and a switch whose DHCP snooping verifies MAC addresses
drops its messages; the request then fails with the same message after 38 seconds.

Servers are asked for up to 38 seconds, at most 5 seconds apart, so a switch port with spanning
tree gets its lease. An address that another device of the node has in the same VLAN is declined.
Of an answer, the address, the subnet mask, the lease times, the routes or the router, and the
MTU are used.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _front.sock_. The default is _/run/netclaim_.

*--statd-user*=_USER_[:_GROUP_]
	The user that *netclaim-statd*(8) runs as, by name or number; a statd of another user
	is not accepted. The default is _netclaim_.

*--user*=_USER_[:_GROUP_]
	The user to change to at startup, by name or number. Has no effect unless ipam-dhcp is
	started as root. statd must know another user than the default, see its
	*--ipam-dhcp-user*. The default is _netclaim-dhcp_.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Leases are kept.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed.

*2*
	The command line is invalid.

# SECURITY

ipam-dhcp parses what any host in a device's network sends. It has no capability, no files and a
system call filter. It has no socket on the host. While a lease is requested or released, the
device is in a new namespace that has nothing else; the lease is renewed in the pod's namespace.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-netnsd*(8)
