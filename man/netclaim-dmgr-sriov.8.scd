netclaim-dmgr-sriov(8)

# NAME

netclaim-dmgr-sriov - device manager of netclaim for SR-IOV VFs and whole NICs

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-sriov* [_OPTION_]...

*/usr/libexec/netclaim/dmgr-sriov selftest* [*--sysfs-root*=_DIR_] _INTERFACE_

# DESCRIPTION

*dmgr-sriov* offers the SR-IOV virtual functions (VFs) of the node's NICs to pods. It offers
the VFs that exist, and creates VFs if the configuration asks for them. It can also offer
physical functions (PFs) and whole NICs. Each device is named after its PCI address, with
dashes: _0000-03-00-1_.

A VF goes through four steps:

_prepare_
	The kubelet prepares the pod's ResourceClaim. dmgr-sriov marks the VF by writing the
	claim's UID into the alias of the VF's interface. It then applies the claim's port
	settings and ethtool settings.

_attach_
	The pod's sandbox starts. dmgr-sriov moves the interface into the pod and brings it up.
	The interface gets the name that the claim specifies, or else keeps its name.

_detach_
	The sandbox ends, and the interface returns to the host.

_unprepare_
	The kubelet releases the claim. dmgr-sriov restores the previous port settings and the alias.

The _port settings_ of a VF are the settings that its PF stores for it, such as the VLAN and
the MAC address; *ip link set* _PF_ *vf* _N_ changes them. While a VF is on the host with the
port settings of a claim, dmgr-sriov keeps its interface down.

dmgr-sriov reads the devices from sysfs. It reads them again when the kernel reports one of
these changes:

- A PCI device or its interface was added, removed or renamed.
- A PF has gained or lost its carrier, or has another MTU or alternative name. The kernel does
  not report a new alternative name while the interface is down.

A prepared VF stays in the inventory, with the values that it had at the prepare. That also
holds while its interface is in a pod, its driver is unbound, or the interface of its PF is
missing. dmgr-sriov notifies *netclaim-statd*(8) if a claim's VF is removed, loses its driver,
or appears on the host again. statd then returns the VF to the running pod.

statd provides the configuration, which must enable the manager (_enabled: true_). dmgr-sriov
retries until it has such a configuration, and while statd is down.

# OPTIONS

; begin list: options dmgr-sriov
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _manager.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	The daemon refuses a statd that runs as another user.

*--sysfs-root*=_DIR_
	Where the host's sysfs is. The default is _/sys_.

	The daemon opens it once, at startup. In a container that has the host's sysfs at _/host/sys_, the
	default is _/host/sys_.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# CONFIGURATION

These fields are in _deviceManagerConfigs.sriov_ of *netclaim*(5):

; begin list: fields spec.deviceManagerConfigs.sriov
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_enabled_ (boolean)
	Whether the manager is used. The default is _false_.

_sysBusPCIDevPath_ (text)
	The mount point of the host's sysfs, despite the name. The default is the directory with which the
	manager was started.

	If it is set, it must equal the directory of *--sysfs-root*, because a process with a capability opens
	no path that another process chooses. Otherwise dmgr-sriov refuses the configuration, and its message
	names the option to use.

_ifaces_ (list of up to 1024)
	The PFs on which the manager creates VFs. The existing VFs of other PFs are offered too, unless
	_onlyIfaces_ is set.

_ifaces[].ifName_ (text, required)
	The name, an alternative name or the MAC address of the PF's interface, the PF's PCI address, or a
	pattern.

	A pattern is written as in _nics_. With a pattern or a MAC address, the entry applies to each matching
	PF that supports SR-IOV, including PFs that are plugged in later. If two entries give one PF different
	numbers, the first entry applies. *statctl status* reports such a conflict, and also an entry that
	matches no PF. In both cases the configuration does not count as applied.

_ifaces[].vfCount_ (integer, 0 to 65535)
	The number of VFs to create if the PF has none. Existing VFs are kept. The default is 0. In a cluster
	the field cannot be changed.

_ifaces[].anyCount_ (boolean)
	With _true_, a PF that already has another number of VFs is accepted and not reported. A PF that
	supports fewer than _vfCount_ VFs gets as many as it supports. The default is _false_.

_ifaces[].bringUp_ (boolean)
	With _true_, the manager brings the PF up whenever it is down, unless a claim has the PF. With _false_,
	the default, the VFs of a PF that is down have the fault _no-carrier_.

_onlyIfaces_ (boolean)
	With _true_, the manager offers only the devices of the NICs in _ifaces_ and _nics_. The default is
	_false_.

	Set it if another program manages the VFs of the other NICs. A claim keeps a VF that it already has.

_resetFunctions_ (boolean)
	With _true_, the manager unbinds a VF from its driver and binds it again after each claim, so that no
	setting of a pod remains. The default is _false_.

	See *RESTORED SETTINGS*.

_nics_ (list of up to 1024)
	The NICs to offer whole, given by names, MAC addresses, PCI addresses or patterns.

	See *WHOLE NICS*.

; end list

dmgr-sriov creates VFs by these rules:

- At its start it creates _vfCount_ VFs on each listed PF that has none. Unless _onlyIfaces_ is set, it also
  offers the VFs of PFs that are not listed.
- It does not change a PF that has VFs, whatever their number, because pods may be using them.
  To change the number, wait until no pod uses one of the VFs. Then write 0 to
  _/sys/bus/pci/devices/ADDRESS/sriov\_numvfs_. If the PF has not had the configured number yet,
  dmgr-sriov then creates that number.
- If a listed interface does not exist or has no SR-IOV, dmgr-sriov reports that and retries later.
  It serves the other PFs meanwhile.
- If the PF supports fewer than _vfCount_ VFs, dmgr-sriov creates as many as it supports. It reports
  that, unless _anyCount_ is set.
- If a PF loses its VFs and keeps its driver, somebody has removed them. dmgr-sriov reports that,
  with the command that creates them again. It creates them itself only when it starts, when
  its section of the configuration changes, or after the PF's driver was bound anew.
- With _anyCount_, a PF gets _vfCount_ VFs again or the number that it had, whichever is more.
  dmgr-sriov forgets that number when it ends.
- If the configuration asked for no VFs and now does, dmgr-sriov exits, so that it is restarted.
- It waits up to 15 seconds for a slow driver, or one second if the node has other VFs. Then it
  continues in the background, and offers the VFs as soon as they exist.
- It reads the number of VFs back. If the driver has created none, dmgr-sriov asks again. If
  the driver has created too few, dmgr-sriov reports that.

# VFS THAT ARE NOT OFFERED

dmgr-sriov does not offer a VF in the following cases. *statctl status* shows the reason, and
the VF is offered as soon as the reason no longer applies.

- The node uses the VF's interface, as described below.
- The VF has no PF on this node, as in a virtual machine, and _nics_ does not name the VF.
- The VF has no driver.
- The VF's PF has no interface on the host.
- The driver has not created an interface for the VF. A VF with a user-space driver needs no
  interface.
- The interface is in another network namespace, and no claim has put it there.
- The name of the interface is not valid UTF-8 or has control characters, so it cannot be
  published.

The node uses an interface in these cases:

- The interface is a port of a bridge, a bond or a VRF.
- Another interface is on top of it, such as a VLAN, a macvlan or a VXLAN. dmgr-sriov cannot
  see an upper interface that is in another network namespace; exclude such a VF with the
  pool's filter.
- A default route uses the interface. That includes a route with several next hops, a route
  with a nexthop object, and a default route in parts, like _0.0.0.0/1_.

A default route outside the main routing table does not count if no rule selects its table. It
also does not count if all rules that select the table match _from_ or _to_ a single address of
the interface. Clouds configure additional interfaces in this way. Any other rule makes the
route count, including the _l3mdev_ rule of a node with VRFs.

The node also uses a whole NIC or PF that is up and has a global IP address, unless an entry of _nics_
without wildcards names it, or a pool has _addressing: Inherit_. The addresses of a VF, and other
routes, do not count as use; dmgr-sriov restores them after the claim. It
checks the use whenever links, addresses, default routes or rules change, and again at the prepare and the
attach.

dmgr-sriov offers at most 4096 devices. It takes the prepared devices first, and then the
others in the order of their PCI addresses.

# ATTRIBUTES

DeviceClasses and claims select devices by these attributes, in CEL expressions and in the
constraints _matchAttribute_ and _distinctAttribute_; see *SELECTING FUNCTIONS*. A device has
an attribute only if the kernel reports its value.

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _kernelIfName_
:  string
:  the device's interface on the host; absent if the device has no interface
|  _pfName_
:  string
:  interface of the PF
|  _pfPCIAddr_
:  string
:  PCI address of the PF
|  _adapter_
:  string
:  PCI device of the NIC, like 0000:03:00; on most NICs it is the same for all PFs
|  _vfID_
:  int
:  the VF's index on its PF, from 0
|  _vendor_
:  string
:  PCI vendor, like 0x15b3
|  _deviceID_
:  string
:  PCI device, like 0x1018
|  _driver_
:  string
:  kernel driver that is bound to the device, like mlx5\_core or vfio-pci
|  _resource.kubernetes.io/pciBusID_
:  string
:  PCI address, like 0000:03:00.1
|  _resource.kubernetes.io/pcieRoot_
:  string
:  PCIe root complex, like pci0000:00
|  _numaNode_, _resource.kubernetes.io/numaNode_
:  int
:  the nearest NUMA node, the same for all VFs of a PF
|  _linkSpeed_
:  int
:  speed of the PF's link in Mb/s, if the link is up
|  _maxMTU_
:  int
:  largest usable MTU: the driver's limit, and for a VF at most the current MTU of the PF
|  _rxQueues_, _txQueues_
:  int
:  the largest number of queues that the interface can have
|  _rdma_
:  bool
:  whether the device has an RDMA device
|  _rdmaDevice_
:  string
:  name of the RDMA device, like mlx5\_2
|  _ptpClock_
:  string
:  the device's own hardware clock, like ptp1
|  _driverVersion_
:  string
:  version of the driver, or of the kernel if the driver has no version
|  _carrier_
:  bool
:  whether the PF is up and has a carrier
|  _firmwareVersion_
:  string
:  version of the NIC's firmware
|  _portName_, _portFlavour_
:  string
:  the PF's port as *devlink*(8) shows it, like p0 and physical
|  _switchID_
:  string
:  ID of the NIC's embedded switch, if the NIC has such a switch
|  _eswitchMode_
:  string
:  mode of the embedded switch, legacy or switchdev
|  _representor_
:  string
:  in switchdev mode, the interface that represents the VF on the host

A ResourceSlice can hold 32 attributes and capacities for each device, which is enough for the
whole table. If a device has more, the last attributes without a domain appear only in the
claim's metadata file.

For a VF that Multus attaches, netclaim also writes the name of the representor into the field
_representor-device_ of the DeviceInfo file.

The capacity _bandwidth_ is the speed of the PF's link in bits per second, like 25G. All VFs of
the PF share this speed. From Kubernetes 1.36 on, a claim that requests 10G gets a VF of a PF
with at least that speed. To limit the VF's rate, set _vf.maxTxRate_.

dmgr-sriov updates the attributes when a PF gains or loses its carrier or gets another MTU, at
most once a second.

# SELECTING FUNCTIONS

This request of a ResourceClaim selects a VF whose PF has at least 25 Gb/s:

```
selectors:
- cel:
    expression: >-
      device.attributes["networkdriver.cilium.io"].?linkSpeed.orValue(0) >= 25000
```

Use _.?_ and _orValue_ for an attribute that some devices lack. Otherwise the scheduler reports
an error, and does not schedule the pod.

These _constraints_ of a claim select two VFs of different NICs on the same NUMA node:

```
constraints:
- distinctAttribute: networkdriver.cilium.io/adapter
- matchAttribute: resource.kubernetes.io/numaNode
```

_distinctAttribute_ needs Kubernetes 1.36 or later. To get two VFs of the same PF, use
_matchAttribute: networkdriver.cilium.io/pfPCIAddr_.

# CLAIM PARAMETERS

*netclaim*(5) describes all parameters. dmgr-sriov applies the following parameters on the
host, at the prepare:

_vlan_
	0 to 4094. Puts the VF's traffic into this 802.1Q VLAN. The NIC adds and removes the
	tag, and the pod does not see the tag. 0 means no VLAN. Without this parameter the VLAN
	is not changed.

_vf_
	The other port settings: _qos_ and _vlanProto_ of the VLAN, _mac_, _spoofChk_, _trust_,
	_linkState_, _minTxRate_ and _maxTxRate_. They work as in *ip-link*(8). With _spoofChk:
	true_, dmgr-sriov gives the port and the interface the same MAC address.

_interface.hardwareAddr_
	The same as _vf.mac_. If the NIC stores no MAC address in the port settings, only the
	interface gets the address.

_ethtool_
	Settings of the interface's driver: _channels_, _rss_, _rings_, _coalesce_, _features_,
	_privateFlags_, _pause_ and _fec_. They work as in *ethtool*(8). A feature can also be
	a group that _ethtool -k_ shows, by its long or short name (_tcp-segmentation-offload_,
	_tso_).

If the NIC or its driver lacks a setting or refuses the value, the prepare fails, and the pod
does not start. The message names the parameter and gives the kernel's reason. Most drivers
refuse _pause_ and _fec_ for a VF, because these belong to the physical port. A feature that
the driver does not allow to change is refused, unless it already has the requested value. If a
driver rounds a number, such as the size of a ring, dmgr-sriov logs a warning with the result.

dmgr-sriov reads each port setting back. If the NIC refuses a request during a reset,
dmgr-sriov repeats the request for 2.5 seconds, and other pods wait meanwhile. After that time
the call fails as busy, and is retried. While the port settings of a VF cannot be read,
dmgr-sriov neither prepares nor frees the VF.

dmgr-sriov sets _vlan_ and _vf_ through the PF, before the interface moves into the pod. Not
even root in the pod can leave the VLAN or change these settings.

At the unprepare, dmgr-sriov restores the port settings that the claim has changed, including
the priority and protocol of the VLAN. There are two exceptions, and dmgr-sriov logs a warning
for each:

- If another program has changed a setting meanwhile, that setting stays.
- If the NIC refuses a rate or a link state, the claim's value stays. Some NICs refuse a rate
  while the PF has no carrier. In contrast, dmgr-sriov retries _trust_ and _spoofChk_ until
  they are restored.

dmgr-sriov always restores the MAC address in the port settings, whatever the pod has set. On
most NICs, a MAC address that an administrator has set through the PF is locked: the VF cannot
choose another address. dmgr-sriov restores this lock too. For a VF without an interface, it
cannot find out whether the address was locked. If a claim changes the address of such a VF,
the restored address is therefore locked. _ip link set PF vf N mac 00:00:00:00:00:00_ removes
the lock.

The kernel may be unable to report the VLANs of all VFs of a large PF (_the kernel's answer is
cut_). That happens with more than 256 VFs from Linux 7.3 on, and with more than about 335 VFs
on older kernels. dmgr-sriov still sets the claim's VLAN, but it does not know the previous
VLAN, so the VF is in no VLAN after the unprepare. It logs a warning at the prepare. A claim
cannot set _vf_ on such a VF.

In a pool with _attach: multus_ (see *netclaim*(5)), a CNI plugin may change any port setting,
and Multus may fail to call the plugin when the pod ends. dmgr-sriov therefore restores all
port settings and the MAC address, whatever the claim asked for. It also restores the
interface, see *RESTORED SETTINGS*. The unprepare fails while the VF is still in another
network namespace.

# CHANGES OF A PORT

Another program on the node may change the port of a VF that a pod has, as with *ip link set* _PF_ *vf* _N_ *vlan 0*. dmgr-sriov
compares the port with the claim when the kernel reports the PF's link, at its start, and at each look of statd's watch. It sets what
differs again, and the pod keeps its interface. Some adapters reset the VF for that. *Restoring* in *netclaim*(5) has the limit.

Only the settings that the claim has made and the adapter reports are compared. A VF that Multus has attached is not compared. A MAC address
that the pod may have chosen stays: that of a trusted VF or of a bond's member, unless the port and the interface disagree.

One request reads all ports of a PF. A look uses a reading that is up to 15 seconds old.

# DRIVERS

mlx5
	With the spoof check, a VF can send only from the MAC address in its port settings.
	dmgr-sriov cannot read the MAC address of a VF that is bound to vfio-pci. To use the spoof
	check with such a VF, also set _vf.mac_.

ice, i40e
	These drivers reset a VF when it gets a new VLAN or MAC address. The VF's driver, iavf,
	refuses requests during the reset. Only the PF has an RDMA device.

	_vf.mac_ locks the VF's MAC address. If the VF already has that address, ice ignores the
	request and sets no lock. dmgr-sriov then sets a temporary address first, and the requested
	address afterwards. This resets the VF twice.

ixgbe, igb
	The VFs pass no traffic while their PF is down.

	In about Linux 5.18 to 6.7, ixgbe does not report a VF's link state, so
	_vf.linkState: disable_ is refused.

idpf
	The driver has no port settings, so _vlan_ and _vf_ are refused.

bnxt
	While the PF is down, bnxt creates no VFs, although it reports success.

	bnxt ignores a change of _vf.vlanProto_ unless the VLAN ID changes too. It also does not
	report a VLAN's protocol. If you have put a VF into an 802.1ad VLAN yourself, a claim with
	_vlan_ therefore leaves the VF with your VLAN ID, but with the protocol 802.1Q.

ena, gve, mana
	These drivers cannot change a MAC address, so _interface.hardwareAddr_ is refused.

# PHYSICAL FUNCTIONS

A pool offers whole PFs if its _offer_ contains _physicalFunctions_, see *netclaim*(5):

```
pools:
- name: ports
  filter:
    pfNames: [ens1f0]
  offer: [physicalFunctions, virtualFunctions]
```

A PF and its VFs are never allocated at the same time. The scheduler enforces that with
counters in the ResourceSlices, and statd checks it again at the prepare.

The API server must store these counters. Kubernetes 1.35 and later stores them, unless the
feature gate DRAPartitionableDevices is off. If the server drops the counters, statd offers no
PFs, and reports that in the log and in the configuration's condition _Applied_. After you have
changed the API server, restart statd or change the configuration.

The PF's interface moves into the pod with the settings of the claim, and returns with the
settings that it had on the host. Between the prepare and the unprepare, the interface is down
whenever it is on the host. The VFs of the PF stay on the host. _vlan_ and _vf_ are refused for
a PF, and _resetFunctions_ does not apply.

Root in the pod can change the port settings of the PF's VFs. When the claim ends, dmgr-sriov
therefore clears the VLAN, the trust and the rate limits of all these VFs, even if an
administrator had set them before. The VFs get back the MAC addresses and the spoof checks that
they had before the claim.

A PF has the attributes of the table, except _vfID_. If a pool offers both PFs and VFs, a
DeviceClass selects only the PFs with this expression:

```
!has(device.attributes["networkdriver.cilium.io"].vfID)
```

A PF is not offered in these cases:

- The node uses the interface of the PF or of one of its VFs.
- The NIC is in switchdev mode.
- A claim has a VF of the PF that no pool offers any more, or that no longer exists.

If _offer_ changes after the scheduler has allocated a VF and before the prepare, the scheduler
may also allocate the VF's PF, or the other way round. statd then refuses the claim that is
prepared last.

# WHOLE NICS

An entry of _nics_ is the name or an alternative name of an interface, a MAC address or a PCI
address. It can also be a pattern of one of these, as in *glob*(7). A pattern of addresses must
contain a colon.

dmgr-sriov offers each matching Ethernet or InfiniBand PCI device that has no VFs. Examples are
a NIC without SR-IOV, a virtio NIC, and a VF that was passed into a virtual machine. A device
that has VFs is a PF; see *PHYSICAL FUNCTIONS*. *statctl status* reports an entry that matches
nothing. Unless that entry is a pattern, the configuration does not count as applied.

dmgr-sriov treats a whole NIC like a PF, with two differences: a NIC needs neither _offer_ nor
counters, and a claim can bind it to vfio-pci. A pool with _offer: [nics]_ takes whole NICs and
no VFs.

A NIC is not offered while the node uses it, while it is a parent for
*netclaim-dmgr-macvlan*(8), or while *netclaim-dmgr-rxqueue*(8) offers its queues.

A NIC that is plugged in later is offered too. A claim's NIC may be unplugged, and a NIC may
then appear at the same PCI address. The claim gets the new NIC only if it has the same MAC
address. dmgr-sriov does not attach any other NIC to that claim's pod, and does not change such
a NIC when the claim ends.

On Hyper-V and Azure with accelerated networking, Linux makes a VF a port of the synthetic adapter. That VF is therefore
not offered.

# FUNCTIONS FOR USER SPACE

A VF has no interface if it is bound to _vfio-pci_ or to another user-space driver
(_uio\_pci\_generic_, _igb\_uio_). dmgr-sriov offers such a VF without the attribute
_kernelIfName_. It sets and restores the VLAN, the MAC address and the settings of _vf_ as for
any other VF. It refuses _ethtool_, and moves nothing into the pod.

Containers get the device files of VFIO, see *netclaim*(5), but no files of uio. If no IOMMU
isolates a VF that is already on vfio-pci, dmgr-sriov prepares the VF without device files. The
claim's status gives the reason.

A VF that you have bound to vfio-pci yourself stays on vfio-pci after the claim.

With _driver: vfio-pci_ in the claim or its pool, dmgr-sriov binds the VF to vfio-pci at the
prepare, after it has applied the port settings. It refuses the claim if the module is not
loaded, if the VF has no IOMMU group, or if another device in the group has a driver. At the
unprepare it restores the port settings and binds the kernel's driver again. The new interface
gets the settings of the old interface, except the ifindex. dmgr-sriov binds a PF only if the
PF is offered as a whole NIC.

While a process has the VF's device files open, the unprepare fails as busy, and is retried.
dmgr-sriov serves the claims for other VFs while a driver binds, unbinds or hangs.

The kernel gives each VFIO file the lowest free device number. While a claim's containers have a
file whose device is gone, dmgr-sriov binds one VF at a time, and none that would get this number
for another claim. If a number is free that no claim has, the lost VF with the highest number
takes it, so that only one pod needs a restart for each such gap. If a bind results in another
claim's number all the same, dmgr-sriov binds the kernel's driver again, and retries. That happens
while a process keeps the file of a removed VF open.

For a VF with a user-space driver, and for a VF that Multus attaches, *statctl traffic* shows
the counters that the PF keeps for the VF. *ip -s link* shows the same counters for the PF's
VFs. They include no error counts, and are not reset for a claim. Some drivers, such as igb, do
not count; if all counters are 0, statctl shows none.

# BONDS

With the parameter _bond_, VFs and whole NICs become the members of a bond in the pod; see
*netclaim*(5). The kernel needs the module _bonding_. dmgr-sriov creates the bond in the pod's
network namespace, never on the host. If a member cannot be attached, the pod does not start.
At the detach, dmgr-sriov deletes the bond and restores each member like any other device.

The members can come from several requests of one claim. These devices cannot be members:

- devices that are bound to vfio-pci
- InfiniBand devices, and devices with the parameter _rdma_
- macvlan, ipvlan and VLAN interfaces, and the interfaces of a network of the type _bridge_
- devices that Multus attaches

If the bond has a fixed MAC address, dmgr-sriov gives it to every VF through its PF. Otherwise an
_active-backup_ bond of VFs by default takes the address of its active member, and announces the
new address after each failover. See _failOverMac_ in *netclaim*(5).

The options _mode_, _miimon_, _failOverMac_, _xmitHashPolicy_, _allSlavesActive_ and
_tlbDynamicLb_ have the same names as in bond-cni. Its options _links_ and _linksInContainer_ are
not needed.

# RDMA

With the parameter _rdma_, the pod gets the RDMA device of its VF or NIC, or the Soft-RoCE or
Soft-iWARP device of its interface. If the kernel is in exclusive mode (see *rdma-system*(8)),
the RDMA device moves into the pod. It returns to the host afterwards, under its previous name.
With _attach: multus_, netclaim does not move it; that needs the CNI plugin _rdma_.
The unprepare fails while the RDMA device is still in another network namespace.

In shared mode, no claim gets a VF while the containers of another claim have the number of its
_uverbs_ or _umad_ file. That also applies to claims without _rdma_, unless they bind the VF to vfio-pci.

The kernel deletes a Soft-RoCE device when its interface moves to another network namespace.
netclaim therefore creates the device again under the same name, first in the pod and
afterwards on the host. That is not possible for a VF that Multus attaches.

A pool offers InfiniBand VFs if it has _offer: [infiniBandFunctions]_. The parameter _vf.guid_
sets the node GUID and the port GUID for one claim. The driver reads the GUIDs only when it
starts, so dmgr-sriov rebinds the driver before and after such a claim.

A new mlx5 VF has the invalid GUID 0. On InfiniBand such a VF has no address, and on RoCE it
cannot connect through _rdma\_cm_.

If a VF has no valid GUID, dmgr-sriov gives it a GUID and rebinds its driver. The GUID is
derived from the address of the PF and the PCI address of the VF, so it is the same after a
reboot.

InfiniBand
	dmgr-sriov does this for every claim. It sets the node GUID and the port GUID in the
	port settings. They last until the VF is removed.

RoCE
	dmgr-sriov does this for a claim with _rdma_. The NIC derives the GUID from the MAC
	address in the port settings. dmgr-sriov sets a MAC address there for the rebind, and
	clears it afterwards. If an administrator has set a MAC address there, dmgr-sriov uses
	that address. The GUID lasts until the VF's driver starts again.

The GUID stays after the claim, and dmgr-sriov never restores an invalid GUID. Later claims
therefore need no rebind, except that with _resetFunctions_ each RoCE claim needs a rebind. A
VF that has a valid GUID keeps it, unless that GUID was derived from the MAC address of an
earlier claim. After a rebind, the new interface gets the name and the settings of the old
interface, but not its sysctls.

If the rebind fails or takes more than 30 seconds, the prepare fails, and its error names the
step. No other claim gets the VF until its driver is back and its settings are restored. An
InfiniBand VF keeps the valid GUID in that case. If a RoCE device cannot get a GUID, the pod
starts, and *statctl explain* says why _rdma\_cm_ will not work.

InfiniBand, the RDMA devices of real NICs, _vfioInterface: cdev_ and _allowNoIOMMU_ are tested
only with a simulated sysfs and simulated NICs.

# RESTORED SETTINGS

Before an interface moves into a pod, netclaim records its settings on the node and in the
claim's status. When the interface returns to the host, dmgr-sriov restores:

- its name, alternative names and alias
- MAC and broadcast address, MTU, group, length of the transmit queue, the limits of GSO and
  GRO,
  link mode, protodown, and the flags that can be set (ARP, multicast, all multicast,
promiscuous and so on)
- the settings of *ethtool*(8): features, rings, channels, coalescing, pause, EEE, FEC,
  private flags, wake on LAN and message level, and the table and key that spread received
  packets over queues (RSS); for a PF also speed, duplex and autonegotiation
- permanent addresses, and how IPv6 generates addresses
- up to 32 routes with one next hop, and up to 32 permanent neighbours
- its master, and whether it was up
- its ifindex, if it is still free and the kernel is 5.13 or later

dmgr-sriov detaches XDP programs that the interface did not have before, and BPF programs of
tc.

dmgr-sriov does not restore routes with several next hops, policy routing rules, the
interface's sysctls, addresses with a lifetime, or the settings of *tc*(8). The host's network
daemons set these again.

After the restore, dmgr-sriov compares the settings with the record. It logs each difference
with the setting's name, its present value and its previous value. After a reboot it neither
restores nor compares the MAC address and the ifindex, because drivers choose new values at
each boot.

Some settings stay as the pod left them: the queue settings in sysfs (_threaded_,
_gro\_flush\_timeout_, _napi\_defer\_hard\_irqs_, RPS and XPS), time stamping, and n-tuple
rules.

With _resetFunctions_, none of the pod's settings stay. At the unprepare, dmgr-sriov unbinds
the VF from its driver and binds it again. The new interface gets the recorded settings, except
the ifindex. The VF also gets a new RDMA device. The reset takes as long as the driver needs,
and other pods wait meanwhile. A reset also recovers an interface from a network namespace that
can no longer be reached.

An interface always returns to the host, even if the kernel or the NIC refuses a recorded
value. Examples are an MTU above the PF's MTU, and a MAC address other than the address that an
administrator has locked. dmgr-sriov logs the refused value as a difference, and blocks neither
the pod nor the claim. It fails and retries only if it cannot do an operation at all, for
example because the NIC does not answer.

If another interface has taken the name, the returning interface is named _nc_ followed by 13
digits. An alternative name that is taken is left out. dmgr-sriov tries both names again at the
unprepare.

If a sandbox ends and netclaim is not notified, the kernel returns the interface to the host.
The pod may have removed or changed the alias, so dmgr-sriov identifies the interface by its
PCI address. It then restores the interface, marks it again, and applies the claim's port
settings. Until the interface is back, the unprepare fails and the kubelet retries.

If an interface has the mark of an unknown claim, both the record on the node and the claim's
status were lost. dmgr-sriov then clears the VF's VLAN, trust and rate limits, with a warning
for each, and removes the mark. It leaves the MAC address, which an administrator may have set.
A VF without an interface has no mark, so it keeps its VLAN until another claim sets a VLAN.

# SELF-TEST

*dmgr-sriov selftest* _INTERFACE_ checks the NIC whose PF has this interface. It must run as
root. The PF must be up, and must have a VF with an interface. The test does not need statd,
and sends no packets of its own.

The test refuses to run if a claim or another network namespace has a VF of the NIC. A VF
on vfio-pci counts only while a process has it open. A running
statd does not know about the test, however, and could give the VF to a new pod. The PF's
traffic may also stop for a moment. Drain the node first.

The test uses the last VF that the node does not use. For each parameter, it prepares the VF,
attaches it to a new network namespace, detaches it and unprepares it. It then compares the
port settings and the interface with their previous state.

If the VF has an RDMA device, the test also checks _rdma_. The namespace must see the RDMA
device with a GUID, and for RoCE with a GID for the interface's address. Finally the test runs
*dmgr-rxqueue selftest* on the PF, if that program is in the same directory; see
*netclaim-dmgr-rxqueue*(8).

The output has the versions of the kernel, the driver and the firmware, and a line for each
check. A line says _ok_ with the time of each step, _refused_ with the NIC's reason, _skipped_,
or _FAILED_. A summary for a bug report follows. The exit status is 1 if a check has failed.

# NOTES

If an interface has a larger MTU than its PF, dmgr-sriov attaches the interface, but long
frames may be lost. At the prepare it logs a warning with both values.

If the name of an interface is not valid UTF-8, netclaim cannot record its settings. No claim
gets that interface until you rename it.

If a PF has no VFs, or a VF is not offered, dmgr-sriov logs the reason once. *statctl status*
shows the reason among its notes for as long as it applies:

```
Notes
  dmgr-sriov: interface ens1f0: can have at most 8 virtual functions, not 16, so netclaim creates no more than that
```

The manager offers the other devices meanwhile, and *statctl status* shows the manager as
_published_.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Interfaces and VFs
	are not changed.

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

dmgr-sriov runs as root with only the capability CAP_NET_ADMIN. It cannot gain privileges, and
has a system call filter. It reads sysfs, and opens no file for writing. It receives the pod's
network namespace, and a socket inside that namespace, as file descriptors.

A child process without capabilities writes the number of VFs to sysfs, and binds drivers. It
runs only while it may be needed: with a _vfCount_ above 0, with
_resetFunctions_, with a pool that allows a driver or offers InfiniBand, and on a node with
RDMA.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *statctl*(1), *netclaim-netnsd*(8),
*ip-link*(8)