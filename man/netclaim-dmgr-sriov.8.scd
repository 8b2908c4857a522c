netclaim-dmgr-sriov(8)

# NAME

netclaim-dmgr-sriov - device manager of netclaim for SR-IOV functions and whole NICs

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-sriov* [_OPTION_]...

*/usr/libexec/netclaim/dmgr-sriov selftest* [*--sysfs-root*=_DIR_] _INTERFACE_

# DESCRIPTION

*dmgr-sriov* offers the SR-IOV virtual functions (VFs) of the node's network adapters: those
that exist, and those that the configuration has it create. A device is named after its PCI
address, with dashes: _0000-03-00-1_. On request it offers physical functions and whole NICs, too.

When a claim for a virtual function is prepared, dmgr-sriov writes the claim's UID into the
alias of its interface, has the adapter put the function into the claim's VLAN, and sets what
else the claim asks of the function's port and of the interface's driver. When the
pod's sandbox starts, it moves the interface into the pod, names it as the claim specifies,
or else as on the host, and brings it up. While its port has settings of the claim, the
interface is down on the host. When the
sandbox ends the interface returns to the host, and when the claim is unprepared the
previous port settings and alias are restored.

dmgr-sriov reads the inventory from sysfs. It reads it again when the kernel reports that a
PCI device or its interface was added, removed or renamed, or that the interface of a
physical function has gained or lost its link, or has another MTU or alternative name (the
kernel does not report the latter for an interface that is down). A function that is prepared for a claim stays in the
inventory as it was prepared while its interface is in a pod, its driver is unbound, or the
interface of its physical function is missing. A claim's function that is removed, loses its
driver or has its interface on the host again is reported to *netclaim-statd*(8), which gives it back
to a running pod.

*netclaim-statd*(8) provides the configuration, which must enable the manager
(_enabled: true_). Until then, and while statd is down, dmgr-sriov retries.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _manager.sock_. The default is _/run/netclaim_.

*--statd-user*=_USER_[:_GROUP_]
	The user that *netclaim-statd*(8) runs as, by name or number; a statd of another user
	is not accepted. The default is _netclaim_.

*--sysfs-root*=_DIR_
	The host's sysfs; it is opened once, at startup. In a container with the host's
	sysfs mounted at _/host/sys_ the default is _/host/sys_. Otherwise the default is
	_/sys_.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

# CONFIGURATION

In _deviceManagerConfigs.sriov_ of *netclaim*(5):

_enabled_
	Whether the manager is used. The default is false.

_sysBusPCIDevPath_
	The path of sysfs; may be omitted. A process with a capability opens no path that
	another process names, so it must be the directory of *--sysfs-root*. Otherwise the
	configuration is refused, and the message has the option to use.

_ifaces_
	Physical functions for which virtual functions are created: _ifName_, the name or an
	alternative name of the interface, and _vfCount_, the number, by default 0. With
	_bringUp: true_ the interface is brought up whenever it is down, unless a claim has it.
	With _anyCount: true_ another number of existing VFs is not reported, and an adapter that
	supports fewer than _vfCount_ gets as many as it supports.

	_ifName_ can also be a MAC address, or a pattern as in _nics_. The entry then applies to each
	physical function with SR-IOV that matches, also to one that is plugged in later. An entry that matches
	none has a note. So have two entries with different numbers for one function, of which the first
	applies. In both cases the configuration does not count as applied.

_onlyIfaces_
	Whether only the functions of the adapters in _ifaces_ and _nics_ are offered. Set it if
	another program owns the virtual functions of other adapters. The default is false.
	A claim keeps a function that it has.

_resetFunctions_
	Whether a virtual function is unbound from its driver and bound again when its claim
	is unprepared. The default is false. See *RESTORED SETTINGS*.

_nics_
	Adapters to offer whole. See *WHOLE NICS*.

dmgr-sriov creates virtual functions once, when it has received its configuration:

- For an interface without virtual functions it creates _vfCount_. It offers all virtual
  functions of all interfaces, also of those that are not in the list, unless _onlyIfaces_ is set.
- An interface that has virtual functions is not changed, whatever their number, because
  pods may be using them. To change the number, remove them when no pod uses one, with _echo
  0 > /sys/bus/pci/devices/ADDRESS/sriov\_numvfs_, and restart dmgr-sriov.
- An interface that does not exist, has no SR-IOV or does not support the number is reported
  and retried later; the other interfaces are served.
- When all of them exist, dmgr-sriov creates no more before its next start. If an interface
  loses its functions, a note says to restart. If a changed configuration has functions to
  create, dmgr-sriov exits, to be started anew.
- dmgr-sriov waits up to 15 seconds for a slow driver, or one second if the node has other
  virtual functions, and then continues in the background. It offers the virtual functions as
  soon as they exist.
- The number is read back. A driver that has created none is asked again; one that has created
  fewer is reported.

A virtual function is not offered, and *statctl status* shows the reason,

- if the node uses its interface: as a port of a bridge, bond or VRF, below another interface
  such as a VLAN, or for a default route, unless that is in a table which no rule selects for
  more than the interface's own addresses,
- if it has no physical function on this node, as in a virtual machine, unless _nics_ names it,
- if it has no driver,
- if its physical function has no interface on the host,
- if its driver has not created an interface, or the interface is in a network namespace
  without a claim that put it there (a function with a driver for user space needs no
  interface),
- if the name of its interface cannot be published: it is not valid UTF-8 or has control
  characters.

It is offered as soon as the reason no longer applies. At most 4096 functions are offered:
first those that are prepared, then by address.

# ATTRIBUTES

An attribute is present if the kernel reports its value. They select functions in the
expressions of DeviceClasses and claims, and in the constraints _matchAttribute_ and
_distinctAttribute_ of claims: see *SELECTING FUNCTIONS*.

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _kernelIfName_
:  string
:  its interface on the host; absent if it has none
|  _pfName_
:  string
:  interface of its physical function
|  _pfPCIAddr_
:  string
:  PCI address of its physical function
|  _adapter_
:  string
:  PCI device of the adapter, like 0000:03:00; the ports of most adapters have it in common
|  _vfID_
:  int
:  its index in the physical function, from 0
|  _vendor_
:  string
:  PCI vendor, like 0x15b3
|  _deviceID_
:  string
:  PCI device, like 0x1018
|  _driver_
:  string
:  kernel driver that is bound to it, like mlx5\_core or vfio-pci
|  _resource.kubernetes.io/pciBusID_
:  string
:  PCI address, like 0000:03:00.1
|  _resource.kubernetes.io/pcieRoot_
:  string
:  PCIe root complex, like pci0000:00
|  _numaNode_, _resource.kubernetes.io/numaNode_
:  int
:  the nearest NUMA node, the same for all virtual functions of a port
|  _linkSpeed_
:  int
:  speed of the physical function's link in Mb/s, if the link is up
|  _maxMTU_
:  int
:  largest usable MTU: the limit of its driver; of a virtual function at most the MTU of its physical function now
|  _rxQueues_, _txQueues_
:  int
:  queues that its interface can have at most
|  _rdma_
:  bool
:  whether it has an RDMA device
|  _rdmaDevice_
:  string
:  name of that device, like mlx5\_2
|  _ptpClock_
:  string
:  its own hardware clock, like ptp1
|  _driverVersion_
:  string
:  version of its driver; of a driver without one that of the kernel
|  _carrier_
:  bool
:  whether the physical function's interface is up and has a link
|  _firmwareVersion_
:  string
:  version of the adapter's firmware
|  _portName_, _portFlavour_
:  string
:  the physical function's port as *devlink*(8) shows it, like p0 and physical
|  _switchID_
:  string
:  the switch in the adapter, if it has one
|  _eswitchMode_
:  string
:  the mode of that switch, legacy or switchdev
|  _representor_
:  string
:  in switchdev mode, the interface that represents the function on the host

A ResourceSlice has room for 32 attributes and capacities of a device, which is enough for all
of these. Of a device with more, the last ones without a domain are only in the claim's metadata file.

The capacity _bandwidth_ is the speed of the physical function's link in bits per second, like 25G.
All functions of the port share it. From Kubernetes 1.36 on, a claim that requests 10G gets a function
of a port with at least that; it can limit the function with _vf.maxTxRate_.

When the kernel reports that an interface of a physical function has gained or lost its link,
or has another MTU, the attributes are updated, at most once a second.

# SELECTING FUNCTIONS

A request of a ResourceClaim for a function of a port with at least 25 Gb/s:

```
selectors:
- cel:
    expression: >-
      device.attributes["networkdriver.cilium.io"].?linkSpeed.orValue(0) >= 25000
```

_.?_ and _orValue_ are needed for an attribute that a device may not have: otherwise the
scheduler reports an error, and the pod is not scheduled. In the claim's _constraints_, two functions of different adapters near the same
processor:

```
constraints:
- distinctAttribute: networkdriver.cilium.io/adapter
- matchAttribute: resource.kubernetes.io/numaNode
```

With _matchAttribute: networkdriver.cilium.io/pfPCIAddr_ both are of the same port.
_distinctAttribute_ needs Kubernetes 1.36 or later.

# CLAIM PARAMETERS

*netclaim*(5) describes all parameters. Of these dmgr-sriov sets on the host, when the claim
is prepared:

_vlan_
	0 to 4094. Puts the virtual function's traffic into this 802.1Q VLAN: the adapter
	adds and removes the tag, and the pod does not see it. 0 means no VLAN. Without this
	parameter the VLAN is not changed.

_vf_
	The other settings of the function's port: _qos_ and _vlanProto_ of the VLAN,
	_mac_, _spoofChk_, _trust_, _linkState_, _minTxRate_ and _maxTxRate_, as *ip-link*(8) sets
	them with _vf_. With _spoofChk: true_ port and interface get the same MAC address.

_interface.hardwareAddr_
	As _vf.mac_. Where the adapter has no address at the port, only the interface gets it.

_ethtool_
	Settings of the interface's driver: _channels_, _rss_, _rings_, _coalesce_,
	_features_, _privateFlags_, _pause_ and _fec_, as *ethtool*(8) sets them. A feature
	can also be a group as _ethtool -k_ shows it, by its long or short name
	(_tcp-segmentation-offload_, _tso_).

If the adapter or its driver does not have a setting, or refuses the value, the preparation
fails and the pod does not start; the message names the parameter and has the kernel's
reason. Pause and FEC belong to the physical port, and most drivers refuse them for a virtual
function. A feature that the driver does not let be changed is refused, too, if it is not as
the claim asks. If a driver rounds a number, such as the size of a ring, a warning in the log
shows the result.

Each setting of the port is read back. A request that an adapter refuses because it is being
reset is repeated for 2.5 seconds, during which other pods wait; after that the call fails as busy, and is retried. A function
whose port cannot be read is neither prepared nor freed.

dmgr-sriov sets the VLAN through the physical function, before the interface moves into the
pod, so that not even root in the pod can leave the VLAN; the same is true for the settings
of _vf_. When the claim is unprepared, what the claim has changed of the port is restored, the
VLAN with its priority and protocol; a setting that another program has changed meanwhile is
left unchanged, with a warning. Some adapters refuse a rate while their physical function has
no link: a warning says so, and the rate stays. The same holds for a link state, but
_trust_ and _spoofChk_ are retried until they are restored.

The port's MAC address is restored whatever the pod has set. On most adapters an address that an
administrator has set at the port keeps the function from choosing another. That is restored,
too. For a function without an interface it cannot be found out, so after a claim that has
changed the address, the restored one counts as set by the administrator.
_ip link set PF vf N mac 00:00:00:00:00:00_ lets the function choose its address again.

For an adapter with more than 256 virtual functions (Linux 7.3 and later) or about 335
(before), the kernel may be unable to report all VLANs (_the kernel's answer is cut_). The
claim's VLAN is set all the same, but the previous one is unknown: after the unprepare the
function is in no VLAN. A warning says so when the claim is prepared. Such a function cannot
have settings of _vf_.

A CNI plugin that Multus calls (_attach: multus_ of a pool, *netclaim*(5)) may set anything of
the port, and may not be called when the pod ends. So all of the port and its MAC address are
restored, whatever the claim asked for, and the interface as described below. A claim whose
function is still in another network namespace cannot be unprepared.

# PHYSICAL FUNCTIONS

A pool whose _offer_ contains _physicalFunctions_ offers whole ports, see *netclaim*(5):

```
pools:
- name: ports
  filter:
    pfNames: [ens1f0]
  offer: [physicalFunctions, virtualFunctions]
```

A claim gets a physical function or virtual functions of it, never both. The scheduler knows that
from counters in the ResourceSlices, and statd checks it again when a claim is prepared. If the
API server does not keep the counters, physical functions are not offered; the configuration's
condition _Applied_ and the log say so. Kubernetes 1.35 or later keeps them, unless its feature gate
DRAPartitionableDevices is off. After a change of the server restart statd, or change the
configuration.

The interface moves into the pod with the settings of the claim, and returns with those that it had
on the host. It is down from the preparation of the claim until that is unprepared, except in the pod.
Its virtual functions stay on the host. _vlan_ and _vf_ are refused, and
_resetFunctions_ does not apply.

Root in the pod can set the ports of the virtual functions. Therefore they have no VLAN, no trust and
no limits when the claim has ended, also if the administrator had set some before. Their MAC addresses
are those from before the claim.

A physical function has the attributes of the table, but no _vfID_; with this expression, a
DeviceClass selects only physical functions of a pool that offers both:

```
!has(device.attributes["networkdriver.cilium.io"].vfID)
```

It is not offered while the node uses its interface, or that of one of its virtual functions, or in
switchdev mode.
Nor is it while a claim has one of its virtual functions that no pool offers any more, or that no
longer exists. If the offer changes after the scheduler has allocated a device and before the kubelet
prepares it, the device may be allocated a second time as a part of the other; statd refuses the claim
that is prepared last.

# WHOLE NICS

An entry of _nics_ is a name or alternative name of an interface, a MAC address, a PCI address, or
a pattern of one of these as in *glob*(7); a pattern of addresses must contain a colon. Each PCI function of Ethernet or
InfiniBand that an entry matches is offered, if it has no virtual functions: an adapter without
SR-IOV, virtio, a function that was passed into a virtual machine. One that has virtual functions is
a physical function, and needs a pool that offers those.

A whole NIC is treated as a physical function is, but needs neither _offer_ nor counters, and can be
bound to vfio-pci for a claim. A pool with _offer: [nics]_ takes whole NICs and no virtual functions. It is not offered while the node uses it, while it is a parent for
*netclaim-dmgr-macvlan*(8), or while *netclaim-dmgr-rxqueue*(8) offers its queues. An entry that matches nothing has a note; unless it is a pattern, the
configuration does not count as applied.

An adapter is offered when it is plugged in. If it is unplugged while a claim has it, the claim gets
the adapter that is plugged in at its address afterwards only if that has the same MAC address. Any
other is neither attached to that claim's pod nor changed when the claim ends.

# FUNCTIONS FOR USER SPACE

A virtual function that is bound to _vfio-pci_, or to another driver for user-space programs
(_uio\_pci\_generic_, _igb\_uio_), has no interface. It is offered without _kernelIfName_.
Its VLAN, its MAC address and the settings of _vf_ are set and restored as for any other function, _ethtool_ is
refused, and nothing is moved into the pod. Containers get the files of VFIO, see *netclaim*(5), and
none of uio. If a function on vfio-pci cannot have files, because no IOMMU confines it to itself, it is
prepared without them, and the claim's status has the reason.

With _driver: vfio-pci_ in the claim or its pool, dmgr-sriov binds a virtual function when the claim
is prepared, after it has set the port. The claim is refused if the module is not loaded, if the
function has no IOMMU group, or if another member of the group has a driver. When the claim is
unprepared the port is restored, the kernel's driver is bound again, and the new interface gets the
settings of the old one, except its index. A physical function is bound only as a whole NIC.

While a process has a function with files open, its claim is not unprepared: the call fails as busy,
and is retried. Claims for other functions are served while a driver binds, unbinds or hangs.

*statctl traffic* shows for such a virtual function, and for one that Multus attaches, the counters
of its port, as *ip -s link* shows them for the physical function. They have no errors, and are
not reset for a claim. A port whose counters are all 0 has none: some drivers, such as igb, do not
count.

# BONDS

With the parameter _bond_ functions and whole NICs become the members of a bond in the pod, see
*netclaim*(5). The kernel needs the module _bonding_. dmgr-sriov creates the bond in the pod's
namespace, never on the host. If a member cannot be attached the pod does not start. At the detach
the bond is deleted, and each member is restored like any other device.

# RDMA

With the parameter _rdma_ the pod gets the RDMA device of the function, or the Soft-RoCE or
Soft-iWARP device on its interface. If the kernel's mode is exclusive, see *rdma-system*(8), the device
moves into the pod and back, and gets its name again. A claim whose device is still in another
network namespace cannot be unprepared.

InfiniBand functions are offered by pools with _offer: [infiniBandFunctions]_. _vf.guid_ sets node and
port GUID at the port; the driver is then bound anew, because it reads them only when it starts.

A virtual function without a valid GUID gets one and is bound anew: for InfiniBand with any claim, for
RoCE with a claim that has _rdma_. The GUID follows from the address of the physical function and the
function's PCI address, and stays after the claim; an invalid one is never written back. For RoCE the port has
a MAC address during the bind, from which the adapter makes the GUID.

InfiniBand, RDMA devices of adapters, _vfioInterface: cdev_ and _allowNoIOMMU_ are tested only on a
made-up sysfs and simulated adapters.

# RESTORED SETTINGS

Before an interface moves into a pod, its settings are recorded on the node and in the
claim's status. When it returns to the host these are restored:

- its name, alternative names and alias
- MAC and broadcast address, MTU, group, length of the transmit queue, the limits of GSO and GRO,
  link mode, protodown, and the flags that can be set (ARP, multicast, all multicast, promiscuous and so on)
- the settings of *ethtool*(8): features, rings, channels, coalescing, pause, EEE, FEC,
  private flags, wake on LAN and message level, and the table and key that spread received
  packets over queues (RSS); of a physical function also speed, duplex and autonegotiation
- permanent addresses, and how IPv6 generates addresses
- up to 32 routes with one next hop, and up to 32 permanent neighbours
- its master, and whether it was up
- its ifindex, if it is still free and the kernel is 5.13 or later

XDP programs that the interface did not have before, and BPF programs of tc, are detached.

Routes with several next hops, rules of policy routing, sysctls of the interface, addresses with a lifetime, and the
settings of *tc*(8) are not restored: daemons on the host that configure interfaces set them again.
Afterwards the settings are compared, and each difference is logged with its name, the
present and the previous value. After a reboot the MAC address and the ifindex of the
previous boot are neither restored nor compared, because drivers choose them anew.

Queue settings in sysfs (_threaded_, _gro\_flush\_timeout_, _napi\_defer\_hard\_irqs_, RPS
and XPS), time stamping and the filters that steer packets to queues (ntuple) stay as the pod left them. With _resetFunctions_ nothing stays: when the claim is unprepared the function is
unbound from its driver and bound again, and the new interface gets the recorded settings,
except the ifindex. Its RDMA device is new, too. This takes as long as the driver needs, and other pods wait meanwhile.
A reset also returns an interface from a namespace that can no longer be reached.

An interface always returns. A value that the kernel or the adapter refuses is logged as a
difference and blocks neither the pod nor the claim, for example an MTU above that of the
physical function, or an address that its administrator has fixed. If another interface has
taken the name, the interface is named _nc_ and 13 digits; an alternative name that is taken
is missing. Both are retried when the claim is unprepared. Only an operation that could not
be done at all, such as when the adapter does not answer, is a failure and is retried.

If a sandbox ends without notification the kernel returns the interface of a PCI device to
the host. The pod may have removed or changed the alias, so dmgr-sriov identifies the
interface by its PCI address and never by its alias. It then restores the interface, marks
it again, and sets the claim's settings of the port. Until the interface is back the unprepare
fails and the kubelet retries.

If an interface has the mark of an unknown claim, both the record and the status were lost. dmgr-sriov
then takes the function out of its VLAN, ends its trust and its limits, with a warning for each, and removes
the mark. The MAC address stays, because it may be the administrator's. A function without an interface
has no mark, and keeps its VLAN until another claim sets one.

# SELF-TEST

*dmgr-sriov selftest* _INTERFACE_ checks the adapter whose physical function has this interface,
without statd. It needs root, an interface that is up, and a virtual function with an interface.
It refuses an adapter of which a claim or another network namespace has a function.

For each of several claims it prepares the adapter's last function that the node does not use,
attaches it to a new network namespace, detaches and unprepares it, and compares port and
interface with their state before. If the function has an RDMA device, one claim has _rdma_: the
namespace must see the device, with a GUID and, for RoCE, a GID for its address. At last it runs
*dmgr-rxqueue selftest* on the interface, if that program is in the same directory; see
*netclaim-dmgr-rxqueue*(8).

It prints the versions of kernel, driver and firmware, and a line for each check: _ok_ with the
time of each step, _refused_ with the adapter's reason, _skipped_, or _FAILED_. A summary for a
report follows. The exit status is 1 if a check has failed.

# NOTES

An interface whose MTU is above that of its physical function is attached, but long frames
may be lost. A warning shows both values when the claim is prepared.

An interface whose name is not valid UTF-8 cannot be recorded, and no claim gets it until it
is renamed.

A reason why an interface has no virtual functions, or why a function is not offered, is
logged once and shown among the notes of *statctl status* until it no longer applies:

```
Notes
  dmgr-sriov: interface ens1f0: can have at most 8 virtual functions, not 16
```

The manager offers the other functions meanwhile, and *statctl status* shows it as _published_.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Interfaces and virtual
	functions are not changed.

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

dmgr-sriov runs as root with CAP_NET_ADMIN only, no new privileges and a system call filter.
It reads sysfs and opens no file for writing. A child without any capability writes the
number of virtual functions and exits when all of them exist. With _resetFunctions_, a pool
that allows a driver or offers InfiniBand, or on a node with RDMA, it stays, to unbind functions and bind them. dmgr-sriov receives the pod's network
namespace, and a socket inside it, as descriptors.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *statctl*(1), *netclaim-netnsd*(8),
*ip-link*(8)