netclaim(7)

# NAME

netclaim - network devices for Kubernetes pods, by claim

# DESCRIPTION

netclaim gives network devices of a node to the pods that claim them, through the dynamic
resource allocation (DRA) of Kubernetes. It does the job of the Cilium Network Driver and
accepts the same configuration and claims, but consists of a handful of small daemons, each
with only the privileges that it needs.

It supports SR-IOV virtual functions, whole NICs, macvlan, ipvlan and VLAN interfaces, receive
queues and dummy interfaces, with configuration and claims from the API server of a cluster or from files.

# PROCESSES

```
                     API server (HTTPS)                 statctl
                              ▲ configuration,             │ query.sock
                              │ claims, slices             ▼
 kubelet ──gRPC──▶ draplugind ──front.sock──▶ ┌─────────────────────────┐
                                              │ statd                   │
 containerd ─ttrpc─ nrihookd ──front.sock──▶  │  devices, allocations,  │
 or CRI-O          (opens the pod's network   │  pools, claims          │
                    namespace)                └────────────▲────────────┘
                                                           │ manager.sock
                                        netnsd, ipam-cni   │  dmgr-macvlan, -sriov, -rxqueue, -dummy
                                                      └────┴────┘
                                                        kernel
```

[[ *Process*
:[ *What it does*
:[ *Runs as*
:[ *Capabilities*
|  *netclaim-statd*(8)
:  keeps the tables, decides, publishes
:  a user of its own
:  none
|  *netclaim-draplugind*(8)
:  endpoint of the kubelet: claims, metadata, CDI
:  a user of its own
:  none
|  *netclaim-nrihookd*(8)
:  endpoint of the container runtime: sandboxes
:  a user of its own
:  none
|  *netclaim-netnsd*(8)
:  opens sockets and writes sysctls in pods' namespaces
:  root
:  CAP_SYS_ADMIN, CAP_NET_ADMIN
|  *netnsd --dhcp*
:  with ipam-dhcp: opens its packet sockets
:  root
:  CAP_SYS_ADMIN, CAP_NET_ADMIN, CAP_NET_RAW
|  *netclaim-dmgr-dummy*(8)
:  creates, moves and deletes dummy interfaces
:  root
:  CAP_NET_ADMIN
|  *netclaim-dmgr-sriov*(8)
:  sets up, moves and binds functions and whole NICs
:  root
:  CAP_NET_ADMIN
|  *netclaim-dmgr-rxqueue*(8)
:  reserves receive queues, leases them to pods
:  root
:  CAP_NET_ADMIN
|  *netclaim-dmgr-macvlan*(8)
:  creates macvlan, ipvlan and VLAN interfaces
:  root
:  CAP_NET_ADMIN
|  *netclaim-ipam-cni*(8)
:  optional: addresses from IPAM plugins of CNI
:  root
:  none
|  *netclaim-ipam-dhcp*(8)
:  optional: addresses from DHCP servers
:  a user of its own
:  none
|  *netclaim-operatord*(8)
:  once for a cluster: makes the configurations of nodes, or names for claimed addresses
:  a user of its own
:  none
|  *statctl*(1)
:  shows the state of the node
:  the user that runs it
:  none

*netclaim-run*(1) is no daemon: it is a command for root, and keeps root's privileges. Three rules
hold for the daemons:

- A process that parses untrusted input (gRPC, ttrpc, YAML, JSON) has no capability. A
  process with a capability receives validated messages and checks them again.
- A process with a capability opens no path that another process names. A pod's network
  namespace is passed as a file descriptor, and the receiver verifies its type first.
- Any process can be killed at any time. The others notice it, wait for its restart and
  continue. No allocation is lost, and no device is given out twice.

# IMPACT OF A COMPROMISED PROCESS

These processes run as root:

- with capabilities: *netnsd*, the four device managers, and with DHCP *netnsd --dhcp*;
- without a capability: *ipam-cni*, its child and the plugins; one child each of *draplugind*
  and *nrihookd*; the child of *dmgr-sriov*, while it has functions to create or bind; and a
  child of *statd* or *operatord* that was started as root with a kubeconfig that names
  certificates or keys by file.

Even without capabilities root owns root's files. Each process may therefore open only the
directories in the privilege table of its README, and make only the system calls that it
needs: it cannot change system files, read keys and passwords, access other processes and
their state, mount file systems, or execute a program.

The exception is the child of *ipam-cni*, which executes IPAM plugins. It and the plugins have
no system call filter, can read and execute all files of root, and can connect to other
hosts. They can write only in the plugins' data directories. ipam-cni is off by default.

Two parts are equivalent to root, and no sandbox changes that:

*nrihookd* is an NRI plugin, and a plugin may change any container while the runtime creates
it. It subscribes to four kinds of events, and changes only the variables _PCIDEVICE\_\*_ and the
limit for locked memory; _adjust.c_ shows this.

CDI specifications tell the container runtime what to mount, and what to execute as root,
for a container. *draplugind*, which parses the kubelet's requests, cannot write them. Its
child writes them in one fixed form: read-only mounts of a metadata file that the child has
written itself, device files of VFIO, vhost and RDMA that it has looked up itself, and variables
that name them; _cdi.c_ shows this.

Landlock enforces the rules for files; it needs Linux 5.13. If Landlock is missing, disabled
or forbidden by a container, a warning at startup and *statctl status* report it, and the
process can open whatever its user can. Landlock blocks signals to other processes and
abstract sockets from Linux 6.12 on, and other programs' sockets in the file system from 7.1
on. On an older kernel a compromised netclaim process that runs as root can connect to the
socket of the container runtime, which is equivalent to root. The systemd units of *netnsd*,
*ipam-cni* and the device managers hide that socket; do not mount it into a container of theirs.
*statd*, *draplugind*, *nrihookd* and *ipam-dhcp*, which parse untrusted input, are not root
and cannot connect to it.

# SOCKETS

The sockets are in _/run/netclaim_, or in the directory of *--runtime-dir*, which must be
the same for all processes. The protocol is MessagePack-RPC; *statctl --methods* lists the
methods and their callers.

_manager.sock_
	For the device managers, both netnsd processes and ipam-cni.

_front.sock_
	For draplugind, nrihookd, ipam-dhcp and netclaim-run.

_query.sock_
	For statctl and other readers.

# HOW A CLAIM BECOMES AN INTERFACE IN A POD

*Start.* statd reads the configuration, then its records of what was prepared before (on the
first start after a boot it reads the claims' status instead), and listens. The other
daemons connect in any order. When every enabled manager has sent its inventory statd is
ready: it publishes the devices, and draplugind and nrihookd register with the kubelet and
the container runtime.

*Prepare.* The kubelet asks draplugind to prepare a claim, and draplugind calls statd. statd
reads the claim and checks all of it before it touches a device. If the claim was
reallocated, statd releases the devices that it held before. Then statd records what it is
about to do, the manager sets up each device, and draplugind writes the metadata file and
the CDI specification. If a step fails, the previous steps are undone and the kubelet
retries. statd writes the claim's status after the kubelet has its answer.

*Attach.* The runtime starts the pod's sandbox and notifies nrihookd, which opens the
network namespace and passes it to statd. netnsd opens a netlink socket in it. The manager
checks that the interface names are free, moves each interface into the namespace and
renames it. netnsd writes the sysctls, and the manager adds the addresses, brings the interface
up and adds the routes. The pod's containers wait until the addresses can be used. Either all
devices of the pod are attached, or none is and the pod does not start. Pods without a claim
are not affected and start while statd is down.

*Detach.* When the sandbox ends the devices return to the host and their settings are
restored. If the runtime does not report the end of a sandbox, this happens when the claim
is unprepared.

*Unprepare.* The kubelet asks draplugind to unprepare the claim. statd has the manager free
each device and deletes the allocation. A device that cannot be freed stays allocated, with
the reason, and the kubelet retries. This does not need the API server: the claim's status
is removed afterwards.

Three places record what is prepared. The record on the node (*netclaim-statd*(8), *FILES*)
is authoritative, whatever happens to the claim object. The claim's status informs users,
and serves the first start after a boot, for the pods of the node that have not ended. The
mark in an interface's alias only finds leftovers on the host.

# FAULTS OF DEVICES

The device managers follow the events of the kernel, and report what is wrong with a device.
*statctl devices -o wide* shows it, and *statctl explain* _DEVICE_ with details.

[[ *Fault*
:[ *Meaning*
|  _no-carrier_
:  the port is up, and has no link: that of the physical function, a whole NIC also in its pod, or the interface of the receive queues. Also the virtual functions of a port that is down
|  _no-driver_
:  a virtual function has lost its driver since it was prepared for a claim
|  _pci-error_
:  the kernel has reported a PCI error of the function or its physical function, and has not recovered it within seconds
|  _not-clean_
:  the device could not be restored after its last use. It stays held, and no claim gets it

A carrier that an adapter loses for some seconds, as when it is reset, is no fault. One that
comes and goes is one fault, which lasts until the carrier has been there for up to a minute.
A carrier that is missing when a device manager starts is a fault at once, except in the first
five minutes after a boot.
PCI errors from which the kernel recovers the function are a fault only if they come
again and again. An error that the hardware corrects is no fault.

If the recovery has failed, remove the physical function that *statctl explain* _DEVICE_ names,
and have the kernel find it again. This also removes its virtual functions, even from pods. A
restart of dmgr-sriov makes new ones, and the pods get them:

```
echo 1 > /sys/bus/pci/devices/ADDRESS/remove
echo 1 > /sys/bus/pci/rescan
systemctl restart netclaim-dmgr-sriov
```

The kernel recovers no function of a port while one of them has no driver.

# UNITS

_netclaim.target_ starts the daemons, each as a unit of its own: _netclaim-statd.service_,
_netclaim-netnsd.service_ and so on. _/etc/default/netclaim_ has their options. statd starts
only if there is a file in _/etc/netclaim_: _kubeconfig_ in a cluster, or the configuration of
a host without one.

A host is standalone if _/etc/netclaim_ has _config.yaml_ and no _kubeconfig_, and _STATD\_OPTIONS_
is not set. statd then runs with *--config*, *--claims-dir* and *--standalone*; draplugind and
nrihookd do not start, and ipam-dhcp and ipam-cni start if the configuration uses them. With both
files the node takes its configuration from the cluster. For a node whose configuration is a file
and whose claims are those of a cluster, set *--config* and *--kubeconfig* in _STATD\_OPTIONS_.

[[ *To*
:[ *Run*
|  set up after make install, without the package
:  systemd-sysusers; systemd-tmpfiles --create; systemctl daemon-reload
|  start now and at each boot
:  systemctl enable --now netclaim.target
|  apply a changed file or option
:  systemctl restart netclaim.target
|  use IPAM plugins, if not standalone
:  systemctl enable --now netclaim-ipam-cni
|  use DHCP, if not standalone or only in claims; starts the second netnsd, too
:  systemctl enable --now netclaim-ipam-dhcp
|  do without a daemon
:  systemctl mask --now netclaim-dmgr-sriov

A daemon that ends is restarted after a second, and one that does not answer after a minute; the
others keep running. Stopping draplugind waits until the pods whose claims are prepared have their
devices (*statctl settle*), at most 20 seconds.

The daemons start before the kubelet, but the kubelet does not wait for them: where the API server
runs as a pod, the configuration is available only after the kubelet has started.

Each unit can write only to its daemon's default directories. If an option names another one, a
drop-in must permit it. For *--kubelet-dir*=_/data/kubelet_, enter in *systemctl edit netclaim-draplugind*:

```
[Service]
ReadWritePaths=/data/kubelet
```

statd sees only _/usr_, _/etc_, _/run_, _/var/lib/kubelet_, the directory of its configuration and its own directories. Other directories
need _BindPaths=_ as well, and files that it only reads _BindReadOnlyPaths=_. The kubeconfig and the
files that it names must belong to root, and must not be in a home directory.

_netclaim@NAME.service_ holds the devices of the claim _/etc/netclaim/run/NAME.yaml_ in the network
namespace _NAME_, for a service with _NetworkNamespacePath=/run/netns/NAME_. Root must own that file,
or all users must be able to read it. Without that file _netclaim@NETWORK_ holds a device of this
network, and _netclaim@NAME:NETWORK_ does so under the name _NAME_, see *--name* in
*netclaim-run*(1). Further networks follow after colons. The namespace is named by all that follows
the _@_. An instance without a colon that names neither a file nor a network is skipped.

# LOGS

Under systemd the daemons log to the journal with fields, elsewhere to standard error, one
line per record. All use the same fields: _claim_ and _pod_ are UIDs, _sandbox_, _device_,
_pool_, _manager_, _peer_, _method_ and _err_. In the journal they are named
_NETCLAIM\_CLAIM_ and so on. This follows one claim through all processes:

```
journalctl NETCLAIM_CLAIM=5f1c1f6e-7d0c-4c5f-9c5b-3f1f0a5b8a11
```

For more detail start a process with *--log-level* *debug*.

A daemon that statd refuses, such as a manager that the configuration does not enable, logs the
reason once and keeps running. It tries again after pauses that grow from 1 to 8 seconds.

# TROUBLESHOOTING

Start with *statctl status*: it shows whether pods can start, what is missing, and the
state of each process.

*statctl: cannot reach statd*
	statd does not run, listens in another directory (*--runtime-dir*), or does not
	accept you: only root and the group of *--query-group* may connect.

*not ready: a manager has not published its devices*
	The manager does not run, cannot reach manager.sock, or refuses its section of the
	configuration; its log has the reason. A manager that is enabled but does not exist
	prevents the driver from ever being ready.

*Not restricted by this kernel*
	*statctl status* lists here what an older kernel, or a container that forbids
	Landlock, cannot block for each process. See *IMPACT OF A COMPROMISED PROCESS*
	above.

*draplugind is not registered*
	_registering_: the kubelet has not answered yet. Its DRA feature must be enabled,
	and *--kubelet-dir* must be its directory. _failed_: the detail is the kubelet's
	message.

*nrihookd is connecting*
	The runtime does not listen on *--nri-socket*, or NRI is disabled; see
	*netclaim-nrihookd*(8).

*a device is in no pool*
	No filter matches it: *statctl pools* shows the filters, *statctl devices* the
	devices.

*a pod does not start*
	Its events have the reason, and so has *statctl explain* _POD_. The usual reasons are
	an interface name that is already used in the pod, a sysctl that does not exist, and
	a namespace that cannot be opened.

*a plain file and no network namespace: mount propagation missing*
	nrihookd runs in a container that does not see mounts made after its start. Mount
	the directory of namespaces with HostToContainer propagation.

*a device is still held*
	A claim was not unprepared, or its device could not be freed: *statctl allocations*
	shows the claim and the reason. A device that an unfinished preparation left (state
	_releasing_) is freed as soon as its manager can do it. If the claim no longer has the
	device and no pod uses it, it is freed when another claim needs it.

*a claim is held by a pod that has ended*
	The kubelet unprepares a claim when the pod has left the node, which can take as
	long as the pod needs to terminate. If the pod no longer exists, search the
	kubelet's log for the claim: the kubelet repeats a failed unprepare, and the reason
	is there and in *statctl allocations*. A claim that several pods use is unprepared
	after the last of them.

*a device is in a pod (or is prepared for one), and can be in one pod at a time*
	Two pods use the same claim, and the other pod has the device. Use
	_resourceClaimTemplateName_ to give each pod its own claim. When the first pod's
	sandbox has ended, the kubelet's next attempt attaches the device to the other pod.
	The other pod is recognised by its containers that use the claim (_resources.claims_).
	If none does, it starts without the device: _k8s/one-pod.yaml_ prevents that.

*a container was given a claim of which nothing is prepared on this node*
	The kubelet considers the claim prepared, but statd has released it. Delete the pod,
	so that the claim is prepared again.

*status to be written*
	*statctl status* counts the claims whose status is not written yet, and its notes
	have the reason: the API server is unreachable or refuses the request. The pods have
	their devices all the same. statd retries until it succeeds or the claim is deleted.

*the record of a claim cannot be read*
	statd reads the claim's status instead, and keeps every device that has the claim's
	mark in the kernel: no other claim gets such a device. *netclaim-statd*(8) describes under
	*FILES* what to do.

*an interface is left on the host*
	*ip -d link* shows its alias: _netclaim:_ and the UID of the claim that it was
	prepared for. You can delete a dummy interface whose claim is not in *statctl -o
	json allocations*. A virtual function named _nc_ and 13 digits was on its way out of
	a pod; it gets its name back when its claim is unprepared. (Root in a pod can write
	any alias: an alias is ignored if another claim has the device.)

*virtual functions are missing*
	The notes of *statctl status* explain why they could not be created or are not
	offered; see *netclaim-dmgr-sriov*(8).

# GLOSSARY

*claim*
	A ResourceClaim: a request for devices, with their settings.

*pool*
	A named group of a node's devices, selected by a _filter_ in the configuration. A
	DeviceClass refers to it by the attribute _pool_. The *DRA pool* in ResourceSlices and in
	a claim's status is something else: all devices of a node, named after the node. An
	*address pool* has IP addresses.

*device name*, *interface name*
	The device name identifies a device in ResourceSlices, claims and *statctl*(1), like
	_0000-03-01-0_. Its interface has one name on the host, the attribute _kernelIfName_, and
	can have another in the pod, _podIfName_ of the claim. _ifName_ in a manager's
	section of the configuration is the interface of the adapter.

*allocated*, *prepared*, *attached*
	The scheduler has chosen the device for a claim; the node has reserved it and set it up;
	it is in the pod's network namespace.

*held*
	Reserved on the node for a claim, so that no other claim gets it.

*device manager*
	The daemon for one kind of device. Its program, its section of the configuration and its
	type in filters and attributes are: dmgr-sriov, _sriov_, _sr-iov_; dmgr-rxqueue,
	_rxQueue_, _rxQueue_; dmgr-macvlan, _macvlan_, _macvlan_; dmgr-dummy, _dummy_, _dummy_.

*physical function* (PF), *virtual function* (VF)
	A port of an SR-IOV adapter, and one of the PCI devices that share this port.

*sandbox*
	Of a pod: the namespaces that its containers share. Of a daemon: the limits on its
	capabilities, system calls and files.

*DRA*, *NRI*, *CDI*
	Dynamic Resource Allocation, by which Kubernetes gives devices to pods; the Node Resource
	Interface, by which the container runtime reports pods; the Container Device Interface,
	whose files name what the runtime adds to a container.

# SEE ALSO

*netclaim*(5), *netclaim-metrics*(7), *statctl*(1), *netclaim-run*(1),
*netclaim-statd*(8), *netclaim-draplugind*(8), *netclaim-nrihookd*(8),
*netclaim-netnsd*(8), *netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8),
*netclaim-dmgr-rxqueue*(8), *netclaim-dmgr-macvlan*(8), *netclaim-ipam-cni*(8), *netclaim-ipam-dhcp*(8),
*netclaim-operatord*(8)
