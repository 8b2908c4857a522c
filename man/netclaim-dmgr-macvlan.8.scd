netclaim-dmgr-macvlan(8)

# NAME

netclaim-dmgr-macvlan - device manager of netclaim for macvlan, ipvlan and VLAN interfaces, and veths on a bridge

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-macvlan* [_OPTION_]...

# DESCRIPTION

*dmgr-macvlan* offers children of interfaces of the host. For the parent _eth0_ the devices are
_eth0-0_, _eth0-1_ and so on, and their interfaces _eth0.0_, _eth0.1_, unless a claim names them. Those of an
entry with the group _lan_ are _lan-0_ and _lan.0_, whatever the parent is.

A child is created inside its pod when the sandbox starts, and deleted there when it ends; the
container runtime does not wait for that. It keeps its MAC address as long as its claim is
prepared. The parent is not changed, except as *BRIDGES* says.

The children of a parent have its faults: no carrier, also while it is down, and an error of its
adapter. A parent that is missing, is a port of a bridge, bond, team or Open vSwitch, or is not of
Ethernet has no devices of any type, and *statctl status* shows why. The kernel deletes the children of
a parent that is deleted; running pods get them again when the parent is back and up. A pod
keeps its VLAN interface if the parent becomes a port; a note names the claim, because the master
gets no frames of that VLAN meanwhile.

No other manager offers a parent whole, nor the physical function of a parent that is a virtual one.
While an older claim has one of these, the children are not offered.

*netclaim-statd*(8) provides the configuration, which must enable the manager.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _manager.sock_. The default is _/run/netclaim_.

*--statd-user*=_USER_[:_GROUP_]
	The user that *netclaim-statd*(8) runs as, by name or number; a statd of another user
	is not accepted. The default is _netclaim_.

*--sysfs-root*=_DIR_
	The host's sysfs. In a container that has it at _/host/sys_ the default is _/host/sys_.
	Otherwise the default is _/sys_.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

# CONFIGURATION

_deviceManagerConfigs.macvlan_ of *netclaim*(5) has _enabled_ and _ifaces_, a list of up to 256
entries with at most 4096 children together. Each has

_parentIfName_
	The name or an alternative name of the interface. With _group_ it can also be a pattern, a MAC
	address or _@default_; see *CHOOSING THE PARENT*. Required.

_group_
	A DNS label of at most 40 characters, after which the devices are named, and by which the list
	_groups_ of a pool's filter selects them. No two entries have the same group. Several entries can
	have one parent if at most one of them has no group.

_vlan_
	The VLAN of the parent that the children are in, 1 to 4094; see *VLANS*.

_count_
	How many children pods can have at a time. The default is 0.

_type_
	_macvlan_, _ipvlan_, _vlan_, or _bridge_; see *BRIDGES*. Without _type_ and _mode_ each claim
	chooses one of the first three, and the default is _macvlan_.

_mode_
	Of macvlan: _bridge_, the default, _private_, _vepa_, _source_ or _passthru_. Of ipvlan: _l2_,
	the default, _l3_ or _l3s_. See *ip-link*(8). In mode _passthru_ there is one child, which gets
	all traffic of the parent; it is not offered while the node uses the parent.

_sourceMACs_
	For the mode _source_: up to 64 addresses of the senders that a child receives from.

_shared_
	Whether the parent is one device, _eth0-shared_, of which up to _count_ claims have a child.
	It has the capacities _interfaces_, of which each takes one, and _bandwidth_.
	With _group_ the setting can change while claims have devices: the manager reports both forms, and
	marks those that are not offered as _spare_. *statctl* lists a spare device while a claim has it.

_bandwidth_
	Of a shared parent: the bits per second that claims can book, like _10G_. The default is the
	speed of its adapter's link, or of the fastest one below a bond. If that is unknown, nothing
	can be booked.

_hostAccess_
	Whether the node reaches the macvlan children by their addresses; see *HOST ACCESS*. The default
	is _false_. It is refused with another type than _macvlan_ or another mode than _bridge_, and
	with _vlan_.

Entries with one parent and one VLAN exclude each other if one is of macvlan and one of ipvlan, if they have
two modes of ipvlan, or if one has the mode _passthru_ or the type _vlan_. An entry without a type counts
as macvlan. The entry with prepared children has devices, or else the first. The other has a note, and the
configuration does not count as applied.

# CHOOSING THE PARENT

A pattern is one of *glob*(7), for names and alternative names, or with a colon for MAC addresses. A
pattern or address must match exactly one Ethernet interface. Otherwise the entry has no devices, a note names
the candidates, and the configuration does not count as applied. Of several matches these do not count:

- a port of another match: the address that a bond or bridge has from its port means the bond or bridge;
- an interface on top of another match, such as a VLAN interface, and a bridge over that;
- a veth or netkit to another namespace, if another kind of interface matches.

_@default_ is the interface of the main table's default route with the lowest metric, of IPv4 or else of
IPv6. It stays the parent while there is no default route, or only one by a tunnel, and while it has addresses
and no master, as after a failover to a backup uplink; a note says so. Otherwise, when the route has been on another
Ethernet interface for three seconds, that is the parent of new children. A manager that starts without children
takes the present route.

A child in a pod stays on its parent, also if that is renamed. When a child of a _group_ is created, also
again after a loss or a boot, it gets the parent that its entry matches then.

# VLANS

With _vlan_ the macvlan or ipvlan children are made on an interface for that VLAN on the parent. If
the node has one, it is used and not changed; if it is deleted, running pods wait until the node creates it again.

Otherwise dmgr-macvlan creates one, named like _ncv2.42_ after the parent's index in hexadecimal and the VLAN. It
exists while a child in the VLAN is prepared, and is created again if it or the parent was deleted.
Meanwhile the node cannot create its own. If netclaim is uninstalled while pods have such children, it
stays until the next boot, or until *ip link delete group 1852009590*.

That interface has no address, answers no ARP request and takes no router advertisement from the VLAN. A
filter, for which the kernel needs _sch_ingress_, _cls_bpf_ and _act_skbedit_, keeps its frames from the node.
With ipvlan a host of the VLAN can still send IPv6 unicast to the node's addresses, by the children's MAC address.
The modes _source_, _passthru_, _l3_ and _l3s_ need an interface of the node.

With _type: vlan_ and _vlan_ the entry has one device, whatever its _count_ is: the VLAN interface itself. So
the scheduler sends no second pod. It is not offered while the node uses that VLAN.

The _vlans_ of a pool's limits apply to the configured VLAN. Before an ipvlan child in a VLAN gets an address,
other hosts are asked for it only if the node has an address in that subnet.

# BRIDGES

With _type: bridge_ the parent is a Linux bridge of the node, and a child is a veth. Its other end, the port,
is on the host, and has the name _ncb_ and twelve hexadecimal digits. The port's alias names the device and the
claim. dmgr-macvlan creates no bridge, and changes no firewall rule: with _br_netfilter_ the node's _FORWARD_
chain must accept the bridge's packets. A bridge with STP delays each new port; nothing waits for that.

With _vlan_ the port is an untagged member of that VLAN, has it as its PVID, and leaves the bridge's default VLAN.
The entry has no devices unless the bridge has _vlan_filtering_. The VLANs of the bridge and of its other ports
are not changed. Without _vlan_ the port is in the default VLAN, and a pod does not start if a filtering bridge
has none. A bridge that does not filter passes the tags that a pod sends.

The bridge keeps its MAC address and MTU. The kernel derives both from the ports unless they were set, so:

- A port has the address _fe:ff:ff:ff:ff:ff_, the highest, so the bridge prefers that of any other port. It has the
  bridge's MTU, whatever the pod's is.
- Before a bridge without ports gets one, its present address and MTU are set, and no longer follow any port. To pin
  an MTU other than 1500, netclaim raises it by one and restores it at once.
- A bridge whose address is all zeros, as after the loss of its last port, has no devices until it has an address.
- To raise the MTU under running pods, set it on the bridge too, not only on its uplink. Ports and pods follow.

A bridge without a carrier is no fault, because the first port gives it one. The attribute _carrier_ says
whether the bridge is up.

A port that is released, moved to another bridge, set down, deleted or given another PVID is repaired. While its
bridge is missing or does not filter its VLAN, the port is down, and the claim's status says _DeviceLost_. Unless the
port was deleted, the pod keeps its interface as it is. The pod may rename that and make it a port of a bridge
of its own, for guests with other MAC addresses. If the device has a filter, the frames of that bridge are dropped.

_mode_, _hostAccess_, and the parameters _rdma_ and _bond_ are refused. The node reaches the pods by the bridge.

# CLAIM PARAMETERS

_interface.type_ and _interface.ipvlan_ choose what the configuration leaves open. _vlan_ makes the
child a VLAN interface; if the entry has a _vlan_, a claim can only repeat that, without _interface.type_. All other parameters of an interface apply as *netclaim*(5) describes
them. With _ethtool_ the child is created on the host and moved, which takes some 20 ms longer.

With _rdma_ containers get the RDMA device of the parent's adapter, which stays on the host and is
shared with the node and all such children. The kernel adds a GID for each address of the child. The
metadata of the prepared child has _rdmaDevice_, _rdmaGIDIndex_, and the adapter's PCI address as _rdmaPCIAddr_.

Refused are

- an MTU above the parent's, _addressing: Inherit_, _vf_, _driver_ and _rdmaUmad_;
- _rdma_ if the kernel's mode of RDMA is exclusive, or unless the adapters below the parent have exactly one RDMA device;
- a VLAN that the parent has already, or that the node uses on top of a macvlan or ipvlan of the parent;
- a MAC address that another child of the parent has, or for macvlan and veth the parent itself;
- macvlan beside ipvlan on one parent, and ipvlan in two modes or with two flags, because the kernel
  has one setting for all children;
- ipvlan on a parent with _hostAccess_;
- for ipvlan _hardwareAddr_, _stableMAC_ without DHCP, and except in mode _l2_ DHCP and SLAAC.

A conflict with another claim is reported when the claim is prepared. The node's VLANs and ipvlan
interfaces are checked then, and again when the pod starts. Other conflicts with an interface of
another program are reported when the pod starts. Multus cannot attach children.

If the parent has an ipvlan interface that no claim has made, an ipvlan child gets its mode and flag,
unless the configuration or the claim chooses others: then it is refused. Such an interface is found
on the host, and in the namespaces that *ip netns list-id* shows, which include those of all pods with
a veth or netkit pair.

A booked _bandwidth_ limits what the child sends, by *tc-tbf*(8) in the pod. If the kernel
refuses that, the pod starts, and the claim's status says that it is not enforced.

# HOST ACCESS

The kernel passes no frames between a macvlan and its parent. With _hostAccess_ the host has a macvlan
of its own on the parent, named _nchost_ and the parent's index in hexadecimal, and a route by it to
each address of a child that is in a pod. *ip route show proto 110* lists these routes. Their source
is the parent's oldest address in the child's subnet. The pod gets a permanent neighbor for that
address, and reaches the node at it, too.

The host's macvlan has no address. A filter, for which the kernel needs _sch_ingress_ and _cls_bpf_,
lets only unicast IP without a link-local IPv6 source pass. So it answers no ARP request or neighbor
solicitation, and gets nothing from a router or a DHCP server. Reverse path filters may be strict.

Routed are the addresses of the allocation: static ones, and those of a range, a DHCP server or a
plugin. With _addressing: SLAAC_ it is the address that the child's MAC address gives in each /64 subnet of
the parent, but no temporary or stable-privacy address. An address that the pod adds is never routed. Of
two children with one address, the one that was attached later has the route.

An address gets no route if

- it is in no subnet of an address of the parent;
- the node has it, or reaches it by a gateway or by another interface;
- it is the gateway of a route by the parent, in any table.

The pod then starts, and the condition _Ready_ of its claim has the reason, as after any other failure.
A static address of any other host in the subnet does get the node's traffic for that host: limit the
_subnets_ of the pool if users are not trusted. A VLAN child, a member of a bond and the children of a
parent in a VRF get no routes.

Routes and the host's macvlan follow the parent's addresses and routes, and are restored if they are
deleted. Running pods follow when _hostAccess_ is turned on or off, or the node's addresses change.
A child that loses its route is _impaired_: the condition _Ready_ of its claim says why.

The host's macvlan exists while a macvlan child of the parent is prepared, also while dmgr-macvlan does
not run. If netclaim is uninstalled while pods have children, it stays until the next boot, or until
*ip link delete group 1852009576*.

# ATTRIBUTES

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _parentIfName_
:  string
:  the parent, as it is configured or was chosen
|  _group_
:  string
:  that of the entry, if it has one
|  _vlan_
:  int
:  that of the entry, if it has one; of a prepared VLAN interface its ID
|  _kernelIfName_
:  string
:  the default name of the interface
|  _interfaceType_
:  string
:  macvlan, ipvlan, vlan or bridge; in a ResourceSlice the default type
|  _macvlanMode_, _ipvlanMode_
:  string
:  the mode, likewise
|  _maxMTU_
:  int
:  the parent's MTU

A child also has the attributes of its parent's adapter, as *netclaim-dmgr-sriov*(8) describes
them: NUMA node, PCIe root, _adapter_, _pfPCIAddr_, _linkSpeed_, _carrier_ and others. Of a bond,
a bridge or a VLAN interface it has those that all adapters below have in common.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Pods keep their interfaces.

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

dmgr-macvlan runs as root with CAP_NET_ADMIN only, no new privileges and a system call filter. It
reads sysfs and opens no file for writing.

A child separates pods less than a virtual function does. A pod with CAP_NET_RAW can send with any
address and VLAN tag, except from a VLAN interface. A pod with CAP_NET_ADMIN can change the mode of
its child, for ipvlan that of all children, remove its limit, and create further children of the parent.

On a bridge, a pod with CAP_NET_RAW can draw the frames of another host to its port by sending with that host's
MAC address, unless its pool has _antiSpoofing_.

With _hostAccess_ the children can send to the node as other hosts of their network can, but by the host's
macvlan. Firewall rules that name the parent as the incoming interface do not apply to them.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-dmgr-sriov*(8), *ip-link*(8)
