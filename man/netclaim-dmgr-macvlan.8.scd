netclaim-dmgr-macvlan(8)

# NAME

netclaim-dmgr-macvlan - device manager of netclaim for macvlan, ipvlan and VLAN interfaces, and
veths on a bridge

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-macvlan* [_OPTION_]...

# DESCRIPTION

*dmgr-macvlan* gives pods macvlan, ipvlan and VLAN interfaces on top of an interface of the node,
and veths on a bridge of the node. The interface of the node is the _parent_. This page and the
daemon's messages use the word _child_ for a pod's interface of any of these types.
_docs/networks.md_ has examples.

For the parent _eth0_ the devices are named _eth0-0_, _eth0-1_ and so on. Their interfaces are named
_eth0.0_, _eth0.1_ and so on, unless the claim chooses a name. If the entry of the configuration has the
group _lan_, the first device is _lan-0_ and its interface is _lan.0_, whatever the parent is.

dmgr-macvlan creates a child inside its pod when the pod's sandbox starts, and deletes the child
there when the sandbox ends. The container runtime does not wait for the deletion. A child keeps its
MAC address as long as its claim is prepared. dmgr-macvlan does not change the parent, except as
described under *BRIDGES*.

If the parent has a fault, all its devices have that fault. The faults are an error of the parent's
adapter, and a missing carrier. A parent that is down also has no carrier.

In the following cases a parent has no devices of any type, and *statctl status* shows the reason:

- The parent does not exist.
- The parent is a port of a bridge, a bond, a team or Open vSwitch.
- The parent is not an Ethernet interface.

If the parent becomes a port of a bridge or bond, a pod keeps its VLAN interface. The bridge or bond
then receives no frames of that VLAN, so a note in *statctl status* names the pod's claim.

No other device manager offers a parent as a whole device. If the parent is a VF, no manager offers
its PF either. If an older claim already has the parent or that PF, dmgr-macvlan offers no children
until that claim ends.

*netclaim-statd*(8) provides the configuration, which must enable the manager.

# OPTIONS

; begin list: options dmgr-macvlan
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _manager.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	The manager does not accept a statd that runs as another user.

*--sysfs-root*=_DIR_
	Where the host's sysfs is. The default is _/sys_.

	In a container that has the host's sysfs at _/host/sys_, the default is _/host/sys_.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# CONFIGURATION

These fields are in _deviceManagerConfigs.macvlan_ of *netclaim*(5). The entries of _ifaces_ together can have
at most 4096 children. A network of the type _macvlan_, _ipvlan_ or _bridge_ is expanded to one such entry,
whose _group_ is the network's name.

; begin list: fields spec.deviceManagerConfigs.macvlan
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_enabled_ (boolean)
	Whether the manager is used. The default is _false_.

_ifaces_ (list of up to 256)
	The parent interfaces, and the children that are offered on each.

_ifaces[].parentIfName_ (text, required)
	The name or an alternative name of the parent. If the entry has a _group_, the value can also be a
	pattern, a MAC address, or _@default_ for the interface of the default route.

	See *CHOOSING THE PARENT*.

_ifaces[].group_ (text)
	A DNS label of at most 40 characters. The entry's devices are named _GROUP-N_, and a pool's filter
	selects them with its list _groups_. By default the entry has no group.

	Two entries cannot have the same group. Several entries can have the same parent, but at most one of
	these entries can be without a group.

_ifaces[].vlan_ (integer, 1 to 4094)
	The VLAN of the children, by default none. With the type _vlan_ there is only one child.

	See *VLANS*.

_ifaces[].count_ (integer, 0 to 4096)
	How many children pods can have at the same time. The default is 0.

_ifaces[].type_ (_macvlan_, _ipvlan_, _vlan_ or _bridge_)
	The kind of the children, where _bridge_ is a veth on a parent that is a bridge. If the entry has
	neither _type_ nor _mode_, each claim chooses _macvlan_, _ipvlan_ or _vlan_, and the default is
	_macvlan_.

	See also *BRIDGES*.

_ifaces[].mode_ (_private_, _vepa_, _bridge_, _passthru_, _source_, _l2_, _l3_ or _l3s_)
	For macvlan: _bridge_, the default, _private_, _vepa_, _source_ or _passthru_. For ipvlan: _l2_, the
	default, _l3_ or _l3s_. See *ip-link*(8).

	In the mode _passthru_ the entry has only one device, which gets all traffic of the parent. That device
	is not offered while the node uses the parent.

_ifaces[].sourceMACs_ (list of up to 64)
	For the mode _source_: the MAC addresses of the only senders from which a child receives frames.

_ifaces[].shared_ (boolean)
	With _true_, the entry offers a single device, such as _eth0-shared_, that up to _count_ claims can use
	at the same time. The default is _false_.

	Each claim gets its own child. The device has the capacities _interfaces_ and _bandwidth_, and each
	claim consumes 1 of _interfaces_.

	If the entry has a _group_, you can change _shared_ while claims have devices. The manager reports both
	the numbered devices and the shared device to statd, and marks the form that it does not offer as
	_spare_. *statctl* lists a spare device only while a claim has that device.

_ifaces[].bandwidth_ (text)
	For a shared entry: the bits per second that claims can book in total, such as _10G_. The default is the
	link speed of the parent's adapter.

	For a bond, the default is the speed of its fastest adapter. If the speed is unknown, claims cannot book
	bandwidth.

_ifaces[].hostAccess_ (boolean)
	With _true_, the node can reach the macvlan children at their IP addresses. The default is _false_.

	See *HOST ACCESS*. The field needs the type _macvlan_ and the mode _bridge_, and is refused together
	with _vlan_.

; end list

Two entries with the same parent and the same VLAN conflict in these cases:

- One entry has the type _macvlan_ and the other has the type _ipvlan_. An entry without a type counts
  as macvlan.
- Both entries have the type _ipvlan_, with different modes.
- One entry has the mode _passthru_ or the type _vlan_.

Only one of two conflicting entries has devices. That is the entry that has prepared children, or
else the first entry. *statctl status* has a note about the other entry, and the configuration does
not count as applied.

If your users do not trust each other, set _type_ in each entry. Otherwise one user's ipvlan can block
the macvlans of all other users of the parent, or the reverse.

With ipvlan in the mode _l3_, other hosts need a route to the pod's address through the pod's node.

# CHOOSING THE PARENT

A pattern has the syntax of *glob*(7), and is compared with the names and alternative names of the node's
interfaces. A pattern that contains a colon is compared with their MAC addresses.

A pattern or a MAC address must match exactly one Ethernet interface. Otherwise the entry has no
devices, a note in *statctl status* names the candidates, and the configuration does not count as
applied. If several interfaces match, dmgr-macvlan first ignores these matches:

- An interface that is a port of another match. For example, if a bond has the MAC address of its
  port, that address selects the bond.
- An interface on top of another match, such as a VLAN interface, and a bridge on top of such an
  interface.
- A veth or netkit interface that leads to another network namespace, if an interface of another
  kind also matches.

_@default_ selects the interface of the default route in the main routing table. dmgr-macvlan takes
the IPv4 default route with the lowest metric. If there is no IPv4 default route, it takes the IPv6
default route with the lowest metric.

When the default route changes, the previous interface stays the parent in these cases, and a note says so:

- The node has no default route, or only a default route through a tunnel.
- The previous interface still has IP addresses, and is not a port of a bridge or bond. This happens
  after a failover to a backup uplink.

In all other cases, new children get the new interface as their parent when the default route has
used that Ethernet interface for three seconds. If no children exist when dmgr-macvlan starts, it
takes the current default route. So it does if you change an entry's parent to _@default_.

A child in a running pod stays on its parent, even if the parent is renamed. Whenever dmgr-macvlan
creates a child for an entry with a _group_, it uses the parent that the entry matches at that time.
This also applies when dmgr-macvlan creates a child again, after the child was lost or the node has
booted.

# VLANS

If an entry has _vlan_, dmgr-macvlan creates its macvlan or ipvlan children on top of a VLAN
interface of the parent. If the node already has an interface for that VLAN, dmgr-macvlan uses the
interface and does not change it. If that interface is deleted, running pods wait until the node
creates it again.

If the node has no such interface, dmgr-macvlan creates its own VLAN interface. The name contains
the parent's interface index in hexadecimal and the VLAN ID, as in _ncv2.42_. This interface exists
while a child in the VLAN is prepared, and the node cannot create another interface for the VLAN
during that time. If the interface or its parent is deleted, dmgr-macvlan creates the interface
again.

If you uninstall netclaim while pods have children in such a VLAN, the VLAN interface stays until
the next boot. To remove it earlier, run *ip link delete group 1852009590*.

The VLAN interface of dmgr-macvlan has no IP address, answers no ARP request, and accepts no router
advertisement. tc filters keep the frames of the VLAN away from the node, and drop the node's own
DHCP requests, so a network manager gets no lease on this interface. For these filters the
kernel needs the modules _sch_ingress_, _cls_bpf_ and _act_skbedit_. With ipvlan one gap remains: a
host in the VLAN can reach the node's IPv6 addresses, by sending unicast packets to the MAC address
of the children.

The modes _source_, _passthru_, _l3_ and _l3s_ work in a VLAN only if the node has its own interface
for that VLAN.

An entry with _type: vlan_ and _vlan_ has one device, whatever its _count_ is. That device is the
VLAN interface itself, so the scheduler places no second pod for the entry on the node. The device
is not offered while the node uses that VLAN. Prefer such an entry to the parameter _vlan_ of a claim.
The scheduler does not read parameters, so it may choose a node where the VLAN is in use, and the pod
then does not start.

The list _vlans_ in a pool's limits also applies to the VLAN of an entry.

# BRIDGES

With _type: bridge_ the parent is a Linux bridge of the node, and a child is one end of a veth pair.
The other end stays on the node as a _port_ of the bridge. The port's name is _ncb_ followed by
twelve hexadecimal digits, and its alias names the device and the claim.

dmgr-macvlan creates no bridge and changes no firewall rule. If the module _br_netfilter_ is loaded,
the node's _FORWARD_ chain must accept the packets of the bridge.

A bridge with STP forwards nothing on a new port for twice its _forward_delay_. The pod starts
without waiting for that. Until the port forwards, the claim's condition _NetworkReady_ is _False_
with the reason _RouterSilent_, and its message names STP.

If the entry has _vlan_, the port is an untagged member of that VLAN and has that VLAN as its PVID.
The port is not a member of the bridge's default VLAN. Such an entry has devices only if the bridge
has _vlan_filtering_. dmgr-macvlan does not change the VLANs of the bridge itself or of its other
ports.

If the entry has no _vlan_, the port is in the bridge's default VLAN. A pod does not start if the
bridge filters VLANs and has no default VLAN. A bridge that does not filter VLANs forwards any VLAN
tag that a pod sends.

The kernel derives the MAC address and the MTU of a bridge from its ports, unless they were set
explicitly. These rules prevent a pod's port from changing either value:

- Each port has the highest MAC address, _fe:ff:ff:ff:ff:ff_, so the bridge prefers the address of
  any other port.
- Each port has the MTU of the bridge, whatever the MTU in the pod is.
- Before dmgr-macvlan adds the first port to an empty bridge, it sets the bridge's current MAC
  address and MTU explicitly. These values then no longer follow any port. To pin an MTU other than
  1500, dmgr-macvlan raises the MTU by one and restores it immediately.
- A bridge whose MAC address is all zeros has no devices until it gets an address. A bridge can have
  that address after it has lost its last port.

To raise the MTU while pods are running, set the MTU on the bridge as well as on its uplink. The
ports and the pods then get the new MTU.

A missing carrier is not a fault of a bridge, because the first port gives the bridge a carrier. For
a bridge, the attribute _carrier_ says whether the bridge is up.

dmgr-macvlan repairs a port that is removed from its bridge, moved to another bridge, set down,
deleted or given another PVID. While the bridge is missing or does not filter the port's VLAN, the
port stays down, and the claim's status has the reason _DeviceLost_. The pod keeps its interface
unchanged, unless the port was deleted.

A pod may rename its interface and add the interface to a bridge inside the pod, to connect guests
that have other MAC addresses. If the device has a packet filter, netclaim drops the frames of the
bridge inside the pod. If the port is deleted, the pod gets a new interface, and must add it to its
bridge. If the pod has given the old name to another interface, as KubeVirt does, the repair fails.
Create such a pod again.

With _type: bridge_, the fields _mode_ and _hostAccess_ and the parameters _rdma_ and _bond_ are
refused. The node needs no _hostAccess_, because it reaches the pods through the bridge.

# CLAIM PARAMETERS

The parameters _interface.type_ and _interface.ipvlan_ choose the type and the ipvlan settings, if
the entry does not set them. The parameter _vlan_ makes the child a VLAN interface. If the entry has
a _vlan_, a claim can only name the same VLAN, and then must not set _interface.type_.

All other parameters of an interface apply as *netclaim*(5) describes them. If a claim has
_ethtool_, dmgr-macvlan creates the child on the node and then moves it into the pod, which makes
the attach slower.

With _rdma_, containers get the RDMA device of the parent's adapter. That device stays on the node,
and the node shares it with all pods that have such a child. The kernel adds a GID for each IP
address of the child. The metadata of the prepared child contains _rdmaDevice_, _rdmaGIDIndex_, and
the adapter's PCI address as _rdmaPCIAddr_.

dmgr-macvlan refuses a claim that asks for any of the following:

- an MTU that is larger than the MTU of the parent;
- _addressing: Inherit_, _vf_, _driver_ or _rdmaUmad_;
- _rdma_, if the kernel's RDMA mode is exclusive, or if the adapters below the parent do not have
  exactly one RDMA device;
- a VLAN interface for a VLAN that already has an interface on the parent;
- a VLAN interface for a VLAN that the node uses on top of a macvlan or ipvlan of the parent;
- the MAC address of another child of the parent;
- the MAC address of the parent itself, for a macvlan or a veth;
- a macvlan on a parent that has ipvlan interfaces, or an ipvlan on a parent that has macvlans;
- an ipvlan with another mode or flag than the parent's other ipvlan interfaces, because the kernel
  has one setting for all of them;
- an ipvlan on a parent with _hostAccess_;
- an ipvlan with _hardwareAddr_, or with _stableMAC_ and an address pool that has no DHCP;
- an ipvlan with DHCP or SLAAC, unless its mode is _l2_.

dmgr-macvlan reports a conflict with another claim when it prepares the claim. It checks the node's
own VLAN and ipvlan interfaces at that time, and again when the pod starts. It reports any other
conflict with an interface of another program when the pod starts. Multus cannot attach children.

The parent may already have an ipvlan interface that does not belong to a claim. A new ipvlan child
then gets the mode and flag of that interface. If the entry or the claim asks for another mode or
flag, the claim is refused. dmgr-macvlan looks for such interfaces on the node, and in the network
namespaces that *ip netns list-id* shows. These include the namespaces of all pods that have a veth
or netkit pair.

# BANDWIDTH

Each shared entry has its own capacity _bandwidth_. If several such entries have the same parent, divide
the link speed among them with their field _bandwidth_, or their claims can book more than the link has.

If a claim books _bandwidth_, a *tc-tbf*(8) qdisc in the pod limits what the child sends. Some packet
sockets bypass the qdisc, such as that of DPDK's driver af\_packet. On Linux 5.16 or later, nftables
rules limit these sockets too, but allow a burst of about one second's data.

If the kernel refuses the qdisc or the rules, the pod still starts, and the claim's status says that
the limit is not enforced.

# REPAIRS

When a parent is deleted, the kernel deletes its children. Running pods get their children back when
the parent exists again and is up. If the entry chooses its parent by a MAC address, a pattern or the
default route, the parent may return under another name. The new child has the parent's present MTU.
If _interface.mtu_ is set, the repair waits until the parent allows that MTU. A child that was on the
node's own interface for its _vlan_ also waits until that interface is back and up.

When the parent of a VLAN child goes down, the kernel deletes the child's routes. The pod gets them
back when the parent is up again.

When the parent's MTU falls below 1280, the kernel deletes the child's IPv6 addresses, routes and
sysctls. An ipvlan loses them only if its link goes from down to up while the MTU is that small.
IPv4 keeps working. A child whose parameters give it IPv6 addresses, routes, neighbors or
_addrGenMode_ has the problem _impaired_ until the MTU is large enough again. netclaim then repairs it like a lost child,
which interrupts IPv4 briefly. Any other child stays up. It has the kernel's default IPv6 sysctls for
a moment, until netclaim has set its own again.

If the parent's MTU falls and rises again while dmgr-macvlan is not running, the child's lower MTU
cannot be told from one that the pod has set. dmgr-macvlan restores the MTU only if it is below 1280.
The same applies if so many links change at once that the kernel drops some of its reports.

dmgr-macvlan does not notice if the parent is moved to another network namespace and deleted there.

# HOST ACCESS

The kernel passes no frames between a macvlan and its parent. With _hostAccess_, dmgr-macvlan gives
the node its own macvlan on the parent. The name of this _host macvlan_ is _nchost_ followed by the
parent's interface index in hexadecimal. Its MTU follows the MTU of the parent.

For each IP address of a child in a pod, the node gets a route through the host macvlan.
*ip route show proto 110* lists these routes. The source address of a route is the oldest address
that the parent has in the child's subnet. The pod gets a permanent neighbor entry for that address,
so the pod can also reach the node at that address.

The host macvlan has no IP address. A tc filter lets only unicast IP packets pass, and drops packets
with a link-local IPv6 source. The host macvlan therefore answers no ARP request or neighbor
solicitation, and takes no configuration from a router or a DHCP server. For this filter the kernel
needs the modules _sch_ingress_ and _cls_bpf_. Host access also works with strict reverse path
filtering.

If NetworkManager or systemd-networkd configures every interface of the node, it may give the host
macvlan an address. Make it ignore that interface. For systemd-networkd, create the file
_/etc/systemd/network/05-netclaim-host.network_:

```
[Match]
Name=nchost*

[Link]
Unmanaged=yes
```

The node gets routes to the addresses that netclaim has given the pod. These are static addresses,
and addresses from a range, a DHCP server or an IPAM plugin. The node never gets a route to an
address that the pod adds itself. If two children have the same address, the route leads to the
child that was attached later.

With _addressing: SLAAC_, the node gets one route for each /64 subnet of the parent. The route leads
to the address that is derived from the child's MAC address. Temporary and stable-privacy addresses
get no route.

An address gets no route in these cases:

- The parent has no address whose subnet contains the address.
- The node itself has the address.
- The node reaches the address through a gateway or through another interface.
- The address is the gateway of a route through the parent, in any routing table.

The pod still starts, and the condition _Ready_ of its claim gives the reason. The same applies
after any other failure of host access. A VLAN child, a member of a bond, and the children of a
parent in a VRF never get routes.

If a pod has the static address of any other host in the subnet, the node sends its traffic for that
host to the pod. If you do not trust your users, restrict _subnets_ in the limits of the pool.

dmgr-macvlan updates the routes and the host macvlan when the addresses or routes of the parent
change, and restores them if they are deleted. Running pods are updated when you turn _hostAccess_
on or off, and when the node's addresses change. If the node loses its route to a child, the child
has the problem _impaired_, and the condition _Ready_ of its claim gives the reason.

The host macvlan exists as long as a macvlan child of the parent is prepared, even while
dmgr-macvlan is not running. If you uninstall netclaim while pods have children, the host macvlan
stays until the next boot. To remove it earlier, run *ip link delete group 1852009576*.

# ATTRIBUTES

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _parentIfName_
:  string
:  the configured parent, or the parent that dmgr-macvlan has chosen
|  _group_
:  string
:  the group of the entry, if the entry has a group
|  _vlan_
:  int
:  the VLAN of the entry, if the entry has a VLAN; for a prepared VLAN interface, its VLAN ID
|  _kernelIfName_
:  string
:  the default name of the interface
|  _interfaceType_
:  string
:  macvlan, ipvlan, vlan or bridge; a ResourceSlice shows the default type
|  _macvlanMode_, _ipvlanMode_
:  string
:  the mode; a ResourceSlice shows the default mode
|  _maxMTU_
:  int
:  the MTU of the parent

A child also has the attributes of its parent's adapter, which *netclaim-dmgr-sriov*(8) describes.
These include the NUMA node, the PCIe root, _adapter_, _pfPCIAddr_, _linkSpeed_ and _carrier_. If
the parent is a bond, a bridge or a VLAN interface, the child has only the attributes that are the
same for all adapters below the parent.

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

A child isolates pods less well than a VF does. Without _antiSpoofing_, see *netclaim*(5), a pod with
CAP_NET_RAW can send frames with any source address. It can also send any VLAN tag, unless its child
is a VLAN interface.

A pod with CAP_NET_ADMIN can change the mode of its child. With ipvlan, that changes the mode of all
children of the parent. Such a pod can also remove its bandwidth limit, and create more children of
the parent.

On a bridge, a pod with CAP_NET_RAW can receive the frames of another host, by sending frames with
the MAC address of that host. _antiSpoofing_ prevents this by default, unless the
pod bypasses the filter with an AF_XDP socket or CAP_NET_ADMIN.

With _hostAccess_, pods can send packets to the node, as other hosts in their network can. These
packets arrive on the host macvlan. Firewall rules that name the parent as the incoming interface
therefore do not apply to them.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-dmgr-sriov*(8), *ip-link*(8)
