netclaim-dmgr-rxqueue(8)

# NAME

netclaim-dmgr-rxqueue - device manager of netclaim for receive queues

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-rxqueue* [_OPTION_]...

*/usr/libexec/netclaim/dmgr-rxqueue selftest* _INTERFACE_

# DESCRIPTION

*dmgr-rxqueue* offers receive queues of network adapters, so that several pods share an
adapter. _deviceManagerConfigs.rxQueue.ifaces_ of the configuration names the interfaces,
each with the number of queues to reserve (_count_, by default 1). The last queues are
reserved, and at least one stays with the host.

Each interface is one device that several claims can use at a time. It has the interface's name; if
that is no DNS label, characters are replaced and a hash is appended. Its capacity _rxQueues_
is the number of reserved queues, and each claim gets one. The cluster needs the feature
gate _DRAConsumableCapacity_, which Kubernetes enables by default from 1.36 on. The scheduler
of 1.34 has a defect, and finds the queues reliably only on a node that offers no other device.

Queues that are offered, or that a claim has, are taken out of the adapter's RSS table, and kept out
when another program changes the table or the number of queues. A queue that the table, an n-tuple
rule or the RSS context of a rule still names is not offered. While the adapter fails to show these, none is.
_headerSplit: true_ of an interface turns on _tcp-data-split_ and sets
_hds-thresh_ to _headerSplitThreshold_, by default 0; that may reset the adapter. If the driver
refuses that while _rx-gro-hw_ is off, as mlx5 does, that feature is turned on, too. statd records table and
settings before they are changed. They are restored when the interface is no longer configured and no
claim has a queue of it. Header split is restored as _auto_ if that has the earlier effect.

A queue is reserved for a claim when the claim is prepared. When the pod starts, the kernel
leases the queue to an interface of the pod: _eth0_, or _podIfName_ of the claim. With
_rxQueue.netkit_ dmgr-rxqueue creates that interface: see *CLAIM PARAMETERS*. The claim's
status and the metadata file in the container name that interface, and the queue's number
there (_rxQueueID_). The lease ends with the interface, and the queue is not free before that. The pod's network namespace
gets a number on the host (*ip netns list-id*).

Leases need Linux 7.1 or later, an adapter whose driver manages queues, and a netkit device
with room for more receive queues as the pod's interface. Where one of these is missing, the
queue is reserved only, and the pod's network has to pass the traffic on. An Event of the pod
and the condition _Ready_ in the claim's status say why.

An interface must be up. If it is missing, down or has too few active queues, it is not
offered, and *statctl status* shows the reason. Its queues are counted by the netlink family _netdev_,
which Linux has from 6.7 on.

No claim gets an interface whole while its queues are offered or a claim has one: *netclaim-dmgr-sriov*(8)
does not offer it as a NIC, a physical or a virtual function, nor the physical function of a virtual
one. While an older claim has one of these, the queues are not offered. *statctl devices -o wide* shows both.
The other virtual functions of the adapter, and children of the interface, are offered beside the queues.

The state in a claim's status has the fields of the Cilium Network Driver: _physicalIfName_,
_reservedQueueIDs_, _shareID_, _podIfName_, _physicalQueueID_, and _virtualQueueID_, which is 1 until a
lease gives the queue another number.

*netclaim-statd*(8) provides the configuration, which must enable the manager
(_enabled: true_). Until then, and while statd is down, dmgr-rxqueue retries.

# LOST AND IMPAIRED QUEUES

dmgr-rxqueue compares the queues of claims with their adapters when it or statd starts, and within about a second
after a pod with a queue has started, a claim was freed, or the kernel has reported a change of an adapter: of
its link, carrier, features or queues, and from Linux 6.17 on of an RSS table. It repeats that every
5 seconds only while a read fails, a queue gets other traffic, or an older kernel has a changed table.

A queue is _lost_ while its adapter is missing or down, no longer has that queue, or lacks a rule
of the claim. When the adapter is back, the queue is taken out of the RSS table and the rules are added
again. A lease ends with the pod's interface, which the kernel deletes with the adapter. With
_rxQueue.netkit_ the interface is created again, and the queue is leased again; otherwise the queue
stays lost until the pod is deleted.

A queue is _impaired_ while the RSS table, a rule that is not the claim's, or the RSS context of a rule
names it. That does not keep its pod from starting, and the rule is not deleted.

A renamed adapter keeps its claims. After a restart of dmgr-rxqueue or statd
it is found by its MAC address, unless another link has its name or, as in a bond, its address.

These are noticed only at the next comparison: a single rule that is added or deleted, a reset that changes no
carrier, and a pod that deletes the interface with the lease. These are not noticed: a rule that
takes the pod's packets to another queue before the claim's rule matches, steering by *tc*(8) or accelerated RFS
that *ethtool -n* does not show, and an XDP program that is attached after the pod has started.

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

# ATTRIBUTES

The device of an interface has these attributes, by which DeviceClasses and claims select it:

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _ifName_, _kernelIfName_
:  string
:  the interface
|  _macAddress_
:  string
:  its MAC address
|  _maxMTU_
:  int
:  its MTU now
|  _carrier_
:  bool
:  whether it has a link
|  _dedicatedQueues_
:  bool
:  the driver shows its RSS tables, and neither they nor another program's rules name the queue of a claim
|  _canLeaseQueues_
:  bool
:  the kernel has leases, and the driver is bnxt_en, fbnic, gve or mlx5_core; with others a lease is tried too
|  _canSteerFlows_
:  bool
:  n-tuple rules are turned on
|  _canSplitHeaders_
:  bool
:  the driver has the setting _tcp-data-split_
|  _headerSplit_
:  bool
:  the configuration has it turned on
|  _rxQueueID_
:  int
:  only in the metadata file of a container: the queue's number in the pod

Those of its adapter and port are the same as a virtual function has, and
*netclaim-dmgr-sriov*(8) describes them: _linkSpeed_, _numaNode_,
_resource.kubernetes.io/numaNode_, _resource.kubernetes.io/pcieRoot_,
_resource.kubernetes.io/pciBusID_, _pfPCIAddr_, _adapter_, _vendor_, _deviceID_, _driver_,
_driverVersion_, _firmwareVersion_, _rdma_, _rdmaDevice_, _ptpClock_, _portName_,
_portFlavour_ and _switchID_. An attribute is present if the kernel reports its value; an
interface that belongs to no PCI device has few of them. When the interface changes, the
attributes are updated, at most once a second.

A request of a ResourceClaim for a queue of an interface with at least 25 Gb/s:

```
selectors:
- cel:
    expression: >-
      device.attributes["networkdriver.cilium.io"].?linkSpeed.orValue(0) >= 25000
```

With _matchAttribute: networkdriver.cilium.io/adapter_ in its _constraints_, a claim gets a
queue and a virtual function of one adapter.

# CLAIM PARAMETERS

_podIfName_: the interface in the pod that gets the queue; it is not renamed. _requireQueueLease_:
if _true_, the pod does not start unless the queue is leased. _interfaceSysctlIPv4_ and
_interfaceSysctlIPv6_ are set on that interface. _vlan_ is refused.

With _rxQueue.netkit: true_ the interface is a netkit device without a peer (single mode), by default _rxq0_. It is
created in the pod, up and without an address, and deleted when the pod ends, which frees the queue at
once. Claims of the pod for one adapter share a device if they give it the same name; another adapter
needs another _podIfName_. A netkit device in single mode that already has the name is used, and any
other interface of that name is an error, also if the name has _%d_. The lease is required: a kernel
without leases refuses the claim, and with a kernel without netkit or a driver without leases the pod
does not start.

_rxQueue.podEndpoint_ and _rxQueue.allTraffic_ add an n-tuple rule for each address that the container
runtime reports for the pod, in the last free location of the table. The rules are deleted when the pod
ends. The pod does not start if the adapter takes no rules, its table is full, or another rule has the
same traffic. For a port with a name statd reads the pod; with *--claims-dir* it must be in a file there.

_rxQueue.requireZeroCopy_ refuses the claim unless the queue is leased, header split is on with a
threshold of 0, and the adapter has no XDP program. Without it, on an interface with _headerSplit_, the
condition _Ready_ says what is missing when the pod starts.

# SELF-TEST

*dmgr-rxqueue selftest* _INTERFACE_ checks an adapter without statd. It needs root, and an
interface that is up. It takes the last queue out of the RSS table, adds rules for TCP, UDP and all
traffic to 192.0.2.42 and 2001:db8::42, and turns header split on. Each change is read back and
undone, and may interrupt the adapter's traffic. If the table already leaves the last queue out, as
while queues are offered, only the rules are tested. No queue is leased.

Each check is _ok_, _refused_ with the adapter's reason, _skipped_, or _FAILED_. A summary for a
report follows. The exit status is 1 if a check has failed.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Reservations and
	adapters are not changed.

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

dmgr-rxqueue runs as root with the capability CAP_NET_ADMIN alone, with no new privileges and
a system call filter.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *ethtool*(8)
