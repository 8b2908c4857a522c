netclaim-dmgr-rxqueue(8)

# NAME

netclaim-dmgr-rxqueue - device manager of netclaim for receive queues

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-rxqueue* [_OPTION_]...

*/usr/libexec/netclaim/dmgr-rxqueue selftest* _INTERFACE_

# DESCRIPTION

*dmgr-rxqueue* offers receive queues of NICs, so that several pods can share a NIC.
_deviceManagerConfigs.rxQueue.ifaces_ in the configuration lists the interfaces, each with the
number of queues to reserve (_count_, by default 1). dmgr-rxqueue reserves the last queues of
the NIC. At least one queue must stay with the host.

*netclaim-statd*(8) provides the configuration, which must enable the manager (_enabled:
true_). dmgr-rxqueue retries until it has such a configuration, and while statd is down.

## Devices

Each interface is one device, which several ResourceClaims can use at a time. The device has
the name of the interface. If that name is not a DNS label, dmgr-rxqueue replaces the invalid
characters and appends a hash. The device's capacity _rxQueues_ is the number of reserved
queues, and each claim gets one queue.

The cluster needs the feature gate _DRAConsumableCapacity_, which is on by default from
Kubernetes 1.36 on. Because of a defect, the scheduler of Kubernetes 1.34 finds the queues
reliably only on a node that offers no other device.

An interface is not offered if it is missing, is down or has too few active queues. *statctl
status* shows the reason. dmgr-rxqueue counts the queues with the netlink family _netdev_,
which needs Linux 6.8 or later.

No claim can get a whole interface while its queues are offered or claimed.
*netclaim-dmgr-sriov*(8) then does not offer the interface as a NIC, PF or VF. If the interface
is a VF, its PF is not offered either. In the other direction, the queues are not offered while
an older claim has the interface or that PF. *statctl devices -o wide* shows both cases. The
other VFs of the NIC, and macvlan or ipvlan interfaces on top of the interface, are still
offered.

## RSS and header split

dmgr-rxqueue removes the offered and the claimed queues from the NIC's RSS table. It removes
them again when another program changes the table or the number of queues. It keeps the rest of
that program's table.

To reduce the NIC's number of queues to N, run _ethtool -X INTERFACE equal N_ before _ethtool -L
INTERFACE combined N_, because the kernel refuses to remove a queue that is in the RSS table. Some
drivers, such as igb, need that even after dmgr-rxqueue has restored the table.

Some drivers do not show their RSS table, so a pod may see the node's packets in its queue. The
queues are still offered, with the attribute _dedicatedQueues: false_ and a note in *statctl
status*.

A queue is not offered while the RSS table, an n-tuple rule or the RSS context of a rule still
sends packets to it. While reading the table or the rules fails, no queue of the NIC is
offered.

_headerSplit: true_ on an interface turns on the ethtool setting _tcp-data-split_, and sets
_hds-thresh_ to _headerSplitThreshold_, by default 0. This change may reset the NIC. Some
drivers, such as mlx5, refuse header split while the feature _rx-gro-hw_ is off. dmgr-rxqueue
then turns that feature on too.

statd records the RSS table and these settings before dmgr-rxqueue changes them. dmgr-rxqueue
restores them when the interface is no longer configured and no claim has one of its queues. It
restores header split to _auto_ if _auto_ has the same effect as the recorded setting.

## Leases

dmgr-rxqueue reserves a queue for a claim when the kubelet prepares the claim. When the pod
starts, the kernel leases the queue to an interface of the pod, so that programs in the pod can
open the queue. That interface is _eth0_, or the claim's _podIfName_. With _rxQueue.netkit_,
dmgr-rxqueue creates the interface; see *CLAIM PARAMETERS*.

The claim's status and the container's metadata file give the name of that interface, and the
queue's number on it (_rxQueueID_). The lease ends when the interface is deleted, and the queue
is not free before that. As a side effect of the lease, the pod's network namespace gets an ID
on the host (*ip netns list-id*).

A lease needs Linux 7.1 or later, and a NIC driver that supports queue management. The pod's
interface must be a netkit device that can have more receive queues. If one of these is
missing, the queue is only reserved, and the pod network has to deliver its packets. An Event
of the pod and the condition _Ready_ in the claim's status give the reason.

The state in a claim's status has the fields of the Cilium Network Driver: _physicalIfName_,
_reservedQueueIDs_, _shareID_, _podIfName_, _physicalQueueID_ and _virtualQueueID_.
_virtualQueueID_ is 1 until a lease gives the queue another number.

## Zero-copy receive and the pod network

With io\_uring, the program uses the netkit device only to register its buffers. The packets of
its TCP connection still reach the pod through _eth0_. The kernel cannot read a payload that is
in these buffers, so it drops the packet if the path goes through a veth or a bridge.
Zero-copy receive:

- works from Linux 7.2 on if the node routes packets to a netkit device;
- fails if the node routes packets to a veth or a bridge;
- works according to the kernel's source if a tc program on the NIC calls
  _bpf\_redirect\_peer()_. For a veth, the claim then needs _rxQueue.netkit_. netclaim provides no
  such program.

With _rxQueue.requireZeroCopy_, the claim's condition _Ready_ and the Event _AttachIncomplete_
report a pod network with a veth or a bridge. They also report a kernel without io\_uring, and the
value 2 of the sysctl _kernel.io\_uring\_disabled_. The pod starts in these cases. netclaim does
not check tc programs, the kernel's version and its option _CONFIG\_IO\_URING\_ZCRX_, or the
container's capabilities and seccomp profile.

# LOST AND IMPAIRED QUEUES

A queue is _lost_ while its NIC is missing or down, no longer has that queue, or lacks an
n-tuple rule of the claim. A reset of the NIC and _ethtool -K INTERFACE ntuple off_ both delete
the rules. When the NIC works again, dmgr-rxqueue removes the queue from the RSS table and adds
the rules again.

When a NIC is removed or its driver is unbound, the kernel deletes the pod's netkit device,
which ends the lease. With _rxQueue.netkit_, dmgr-rxqueue creates the device again and leases
the queue again. Without _rxQueue.netkit_, the queue stays lost until the pod is deleted.

A queue is _impaired_ while it may get packets that are not the pod's. That is the case if the
RSS table, another n-tuple rule or the RSS context of a rule sends packets to the queue. The
attribute _dedicatedQueues_ is then false. The pod still starts, and dmgr-rxqueue does not
delete the other rule.

A renamed NIC keeps its claims. After a restart of dmgr-rxqueue or statd, dmgr-rxqueue finds
the renamed NIC by its MAC address. That fails if another interface has the NIC's old name, or
has the same MAC address, as in a bond.

dmgr-rxqueue checks the queues of all claims when it or statd starts. It also checks them
within about a second after each of these events:

- A pod with a queue has started, or a claim was freed.
- The kernel has reported a change of a NIC's link, carrier, features or queues.
- From Linux 6.17 on, the kernel has reported a change of an RSS table.

It repeats the check every 5 seconds only while a read fails, while a queue is impaired, or
while it has changed an RSS table on a kernel before 6.17.

The kernel does not report the following changes, so dmgr-rxqueue notices them only at its next
check:

- A single n-tuple rule is added or deleted.
- The NIC is reset without losing its carrier.
- The pod deletes the interface that has the lease.

dmgr-rxqueue never notices these changes:

- Another rule matches before the claim's rule, and sends the pod's packets to another queue.
- *tc*(8) or accelerated RFS steers packets in a way that *ethtool -n* does not show.
- An XDP program is attached after the pod has started.
- The pod sets the interface that has the lease down.

# OPTIONS

; begin list: options dmgr-rxqueue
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

# ATTRIBUTES

DeviceClasses and claims select an interface by these attributes:

[[ *Attribute*
:[ *Type*
:[ *What it is*
|  _ifName_, _kernelIfName_
:  string
:  name of the interface
|  _macAddress_
:  string
:  MAC address of the interface
|  _maxMTU_
:  int
:  current MTU of the interface
|  _carrier_
:  bool
:  whether the interface has a carrier
|  _dedicatedQueues_
:  bool
:  true if the driver shows its RSS tables, and no RSS table or rule of another program sends packets to a claim's queue
|  _canLeaseQueues_
:  bool
:  true if the kernel supports leases and the driver is bnxt_en, fbnic, gve or mlx5_core; dmgr-rxqueue also tries a lease with other drivers
|  _canSteerFlows_
:  bool
:  whether n-tuple rules are turned on
|  _canSplitHeaders_
:  bool
:  whether the driver has the setting _tcp-data-split_
|  _headerSplit_
:  bool
:  whether the configuration turns header split on
|  _rxQueueID_
:  int
:  only in the metadata file of a container: the queue's number in the pod

The device also has these attributes of its NIC, which *netclaim-dmgr-sriov*(8) describes:
_linkSpeed_, _numaNode_, _resource.kubernetes.io/numaNode_, _resource.kubernetes.io/pcieRoot_,
_resource.kubernetes.io/pciBusID_, _pfPCIAddr_, _adapter_, _vendor_, _deviceID_, _driver_,
_driverVersion_, _firmwareVersion_, _rdma_, _rdmaDevice_, _ptpClock_, _portName_, _portFlavour_
and _switchID_.

A device has an attribute only if the kernel reports its value, so an interface without a PCI
device has few attributes. dmgr-rxqueue updates the attributes when the interface changes, at
most once a second.

This request of a ResourceClaim selects a queue of an interface with at least 25 Gb/s:

```
selectors:
- cel:
    expression: >-
      device.attributes["networkdriver.cilium.io"].?linkSpeed.orValue(0) >= 25000
```

To get a queue and a VF of the same NIC, add _matchAttribute: networkdriver.cilium.io/adapter_
to the claim's _constraints_.

# CLAIM PARAMETERS

_podIfName_
	The interface in the pod that gets the queue. dmgr-rxqueue does not rename any interface.

_requireQueueLease_
	If _true_, the pod starts only if the kernel leases the queue.

_interfaceSysctlIPv4_, _interfaceSysctlIPv6_
	Sysctls of the interface that gets the queue.

_rxQueue.netkit_
	If _true_, dmgr-rxqueue creates the interface in the pod, as a netkit device without a
	peer (single mode). The device is named _rxq0_ by default, is up, and gets no address
	from netclaim. dmgr-rxqueue deletes the device when the pod ends, which frees the queue
	at once.

	Queues of the same NIC share one device if the pod's claims give it the same name. A
	queue of another NIC needs another _podIfName_. If the pod already has a netkit device
	in single mode with that name, dmgr-rxqueue uses it. Any other interface with that name
	is an error, even if _podIfName_ contains _%d_.

	A program can use the device only to open the queue; the kernel drops packets that ordinary
	sockets send on it. A packet that no AF\_XDP socket takes reaches the pod through _eth0_.
	AF\_XDP uses zero-copy mode on this device if the driver supports it. On _eth0_, which is
	one end of a netkit pair, AF\_XDP always uses copy mode.

	The lease is required. If the kernel does not support leases, dmgr-rxqueue refuses the
	claim. If the kernel has no netkit, or the driver does not support leases, the pod does
	not start.

_rxQueue.podEndpoint_, _rxQueue.allTraffic_
	dmgr-rxqueue adds an n-tuple rule for each address that the container runtime reports
	for the pod. Each rule takes the last free location in the NIC's table. The rules are
	deleted when the pod ends. The pod does not start if the NIC accepts no rules, if its
	table is full, or if another rule matches the same traffic.

	On ixgbe, all rules of the NIC must match on the same header fields. On i40e and ice, that
	applies to all rules for the same protocol.

	On ice, _allTraffic_ misses TCP and UDP. The pod starts, and the claim's condition _Ready_
	and the Event _AttachIncomplete_ say so.

	If _podEndpoint_ gives the port by its name, statd reads the Pod object to find the
	number. If statd runs with *--claims-dir*, the Pod object must be in a file in that
	directory.

_rxQueue.requireZeroCopy_
	If _true_, the pod starts only if the queue is leased, header split is on with a
	threshold of 0, and the NIC has no XDP program. Without this parameter the pod starts
	anyway. If the interface has _headerSplit_, the claim's condition _Ready_ then lists
	what was missing when the pod started.

_vlan_ is refused for a receive queue.

# SELF-TEST

*dmgr-rxqueue selftest* _INTERFACE_ checks a NIC. It must run as root, and the interface must
be up. The test does not need statd.

The test removes the last queue from the RSS table. It adds n-tuple rules for TCP, UDP and all
traffic to the documentation addresses 192.0.2.42 and 2001:db8::42. It also turns header split
on. It reads each change back and then undoes it. Each change may interrupt the NIC's traffic.
The test does not lease a queue.

If the last queue is already missing from the RSS table, as it is while queues are offered, the
test checks only the rules. It does the same if the driver shows no RSS table, because it then
cannot tell whether queues are offered.

The result of each check is _ok_, _refused_ with the NIC's reason, _skipped_, or _FAILED_. A
summary for a bug report follows. The exit status is 1 if a check has failed.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Reservations and
	NICs are not changed.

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

dmgr-rxqueue runs as root with only the capability CAP_NET_ADMIN. It cannot gain privileges,
and has a system call filter.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *ethtool*(8)
