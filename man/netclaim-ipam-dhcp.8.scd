netclaim-ipam-dhcp(8)

# NAME

netclaim-ipam-dhcp - get IP addresses for netclaim from DHCP servers

# SYNOPSIS

*/usr/libexec/netclaim/ipam-dhcp* [_OPTION_]...

# DESCRIPTION

*ipam-dhcp* is netclaim's DHCP client. It gets addresses for networks with _dhcp: true_, for address pools that have
_dhcp_, and for claims with _addressing: DHCP_; see *netclaim*(5). It requests a lease in the network and VLAN of a claim's
device when the claim is prepared, renews the lease while the pod runs, and releases the lease when
the claim is unprepared. Only IPv4 on Ethernet is supported.

Nodes without such claims do not need ipam-dhcp. Where ipam-dhcp runs, a second *netclaim-netnsd*(8) opens its
sockets; _netclaim-ipam-dhcp.service_ starts that netnsd.

ipam-dhcp stores nothing. statd records each lease with its server and its times, and passes it back after a restart of
either daemon. A restart therefore sends nothing: the lease is renewed with its server at the usual time, also if the
node's clock has been set meanwhile.

# LEASES

## Getting a lease

ipam-dhcp repeats its request for up to 38 seconds, at most 5 seconds apart. That is enough for a switch port with
spanning tree, which forwards nothing for 30 seconds after its link comes up. The link goes down and up once more when the
device moves into the pod, so make the port an edge port if the pod's first packets must arrive.

From the answer, ipam-dhcp uses the address, the subnet mask, the lease times, the routes or the router, and the
MTU. A running pod follows changes of the routes, the router and the MTU when its lease is renewed.

ipam-dhcp declines an address that another device of the node has in the same VLAN, or for which another host answers a
probe; see *Address conflicts* in *netclaim*(5). It asks again after ten seconds. After three declined addresses the
attempt fails, and the kubelet repeats it.

## Confirming a lease

After a boot of the node, or when a pod gets a new sandbox, ipam-dhcp asks the server to confirm the pod's address before
the containers start. The pod gets its earlier address if the server agrees, and otherwise a new address. After the
repair of a lost device, the address is set again when the server confirms it.

If the lease's server does not answer within 8 seconds, the earlier address is used, provided that its lease has not expired. After a boot,
netclaim knows only the expiry time that was last written to the claim's status. That is usually the expiry time of the first lease.
If that time has passed, the lease's server has two seconds to answer before the pod takes another server's offer.

## Several servers

While a lease runs, only the server that granted it can end it. ipam-dhcp ignores the refusals of other servers, and their offers
of other addresses. If the lease's server is down, ipam-dhcp asks all servers from the rebinding time on. A server that then
acknowledges the same address becomes the lease's server. So after you replace a server by one with another address and another
range, pods move when their leases end.

A lease that release 0.7.0 or an earlier one has stored names no server. ipam-dhcp asks all servers to confirm it, and keeps the
server that acknowledges it. Until then, an offer of another address ends nothing. A refusal ends the lease if no acknowledgement
comes within about 30 seconds, or within 2 seconds while the interface waits for its address.

## Losing a lease

If no server answers a renewal within 8 seconds, the pod gets the problem _not-renewed_ and the Event _LeaseLost_. The pod
keeps its address, and ipam-dhcp repeats the renewal each minute.

If the lease ends, or its server refuses the address of a running pod or offers another address, the address and its routes are
removed from the pod. The pod gets the problem _no-lease_ and the Event _LeaseLost_, and the condition _NetworkReady_ is
_False_, until the pod has a new lease.

While ipam-dhcp is not running, claims that need it wait. After 10 seconds, running pods with a lease get the problem
_not-renewed_ and the Event _LeaseLost_. Pods end as usual, and their leases expire on the server.

No lease is renewed while statd is down. The sockets in the pods are closed then, because an open
socket could keep a device from returning to the host.

## Getting another address

A running pod that has lost its lease asks for its earlier address, and takes any address that a server grants. It asks
without a time limit, at most 65 seconds apart. The address is checked before the interface gets it:

- An address or a next hop of the node is not requested; see *Substitute MAC addresses*. The exception is a next hop that the pod had.
- An address that another device of the node has is declined.
- An address for which another host answers a probe is declined, unless _conflictDetection_ is _false_. The node probes in
  its own subnets, and the interface in any subnet. For a bond only the node's probe counts.
- A pod that the present _limits_ of its network would refuse gets only its earlier address.
- The lease must have the routers that _viaRouter_ and the pod's annotation need.

The problem _no-lease_ names a check that has failed. After a declined address, ipam-dhcp pauses for 10 seconds, and each
further time twice as long, up to 80 seconds.

The routes, routing rules, filters, _hostAccess_, the claim's status and the files of the containers follow the new address. The pod gets
the Event _AddressChanged_ with both addresses, and statd logs the same text.

A pod whose network no longer has DHCP gets only its earlier address. A command of *netclaim-run*(1) keeps the DNS servers of its
first lease until it starts again.

## Guests

A pod may make its interface a port of a bridge, and pass the interface's MAC and IP address on to a guest, as KubeVirt's
bridge binding does. ipam-dhcp then renews the lease from the MAC address that the interface had at first, whichever address the
pod has given it since. In a network of the type _bridge_ it always uses that address. Any other interface whose MAC address the
pod changes renews from the new address.

netclaim cannot change the address of a guest. If the lease ends, the pod has the problem _no-lease_ while the guest goes on
using the address. ipam-dhcp accepts only the same address again. To get another one, restart the virtual machine.

## Releasing a lease

A lease is not released when its pod ends if all of the following is true. The next pod of the same name then gets the same lease.

- The address is from a network with _dhcp: true_, or from an address pool with _dhcp.sendHostName_ or _dhcp.hostName_.
- The interface has its MAC address from _stableMAC_, _hardwareAddr_ or _vf.mac_.
- A StatefulSet owns the pod, or the interface belongs to a command of *netclaim-run*(1). With a claims directory, statd reads
  the pod's owner from a Pod in that directory.

All other leases are released. In two cases the release does not happen, and the lease expires on the server instead: its
server does not answer within 2.4 seconds, or statd was killed during the request and the claim is deleted
before the next request.

# WHAT THE SERVER SEES

A server sees the MAC address of the device, the vendor class _netclaim_, and a client
identifier as in RFC 4361. The identifier's IAID is the VLAN, and its DUID is the MAC address. With
_dhcp.clientID: mac_ the identifier is the type 1 and the MAC address, as in RFC 2132. An existing lease always keeps the
identifier with which it was obtained. A reservation by MAC address needs a MAC address that does not change, so in the long
form give a macvlan _stableMAC_ or _hardwareAddr_.

An ipvlan interface shares the MAC address of its parent. Its identifier therefore consists of the claim's UID and the device,
and it asks for answers by broadcast. With _interface.stableMAC_, an ipvlan uses the derived MAC address as a substitute
instead, as described below.

If the address pool has _dhcp.sendHostName_ or _dhcp.hostName_, each request for a lease or its renewal has
the chosen name as option 12. Dots in the name become hyphens, and the name is cut to 63 characters. A command sends the name that
*netclaim-run*(1) describes.

## Substitute MAC addresses

A server may offer an address of the node itself, or a next hop of the node for which a host has answered. An ipvlan interface
gets such an offer if the server knows the node by its MAC address. ipam-dhcp neither requests nor declines the offer, so the
node's own lease or reservation stays as it is.

ipam-dhcp then asks again with a substitute MAC address,
which it derives from the claim's UID and the device. It also renews and releases the lease with the substitute.
The substitute is only in the DHCP messages, including the client identifier; the interface keeps
its MAC address. Further substitutes ask for the addresses that follow the offered address. If eight substitutes get such offers too,
the request fails within two more seconds, and the message names the server and the address.

A server that serves only known MAC
addresses does not answer a substitute. A switch whose DHCP snooping verifies MAC addresses
drops the substitute's messages. In both cases the request fails with the same message after 38 seconds.
A running pod instead asks with its own MAC address again after a minute.

# OPTIONS

; begin list: options ipam-dhcp
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _front.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	A statd of another user is not accepted.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim-dhcp_.

	The option has no effect unless ipam-dhcp is started as root. If you choose another user, also name it in statd's
	option *--ipam-dhcp-user*.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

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

DHCP has no authentication. A host of the network, or a container with CAP_NET_ADMIN, can pose as the server, and so
choose a pod's address among those that pass the checks of *Getting another address*. Use a range for pods that
must not choose their address.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-netnsd*(8)
