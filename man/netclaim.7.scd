netclaim(7)

# NAME

netclaim - network devices for Kubernetes pods, by claim

# DESCRIPTION

netclaim gives the network devices of a node to the pods that claim them. It is a driver for the
dynamic resource allocation (DRA) of Kubernetes. netclaim does the job of the Cilium Network
Driver, and accepts the same configuration and claims. It consists of several small daemons, and
each daemon has only the privileges that it needs.

netclaim supports SR-IOV virtual functions (VFs), whole NICs, macvlan, ipvlan and VLAN
interfaces, ports of a bridge, receive queues and dummy interfaces. It reads its configuration
and the claims from the API server of a cluster, or from files. The *GLOSSARY* at the end of
this page explains the terms that the manual uses.

# PROCESSES

statd decides what happens to each device, and the other daemons carry the decisions out.
_docs/architecture.md_ has a picture of how they are connected.

[[ *Process*
:[ *What it does*
:[ *Runs as*
:[ *Capabilities*
|  *netclaim-statd*(8)
:  decides what happens to each device, and publishes the devices
:  a user of its own
:  none
|  *netclaim-draplugind*(8)
:  serves the kubelet, and writes metadata and CDI files
:  a user of its own
:  none
|  *netclaim-nrihookd*(8)
:  serves the container runtime when pods start and stop
:  a user of its own
:  none
|  *netclaim-netnsd*(8)
:  opens sockets and writes sysctls in pods' namespaces
:  root
:  CAP_SYS_ADMIN, CAP_NET_ADMIN, CAP_NET_RAW
|  *netnsd --dhcp*
:  opens packet sockets for ipam-dhcp
:  root
:  CAP_SYS_ADMIN, CAP_NET_ADMIN, CAP_NET_RAW
|  *netclaim-dmgr-dummy*(8)
:  creates, moves and deletes dummy interfaces
:  root
:  CAP_NET_ADMIN
|  *netclaim-dmgr-sriov*(8)
:  sets up, moves and binds VFs and whole NICs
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
:  optional: gets addresses from CNI's IPAM plugins
:  root
:  none
|  *netclaim-ipam-dhcp*(8)
:  optional: gets addresses from DHCP servers
:  a user of its own
:  none
|  *netclaim-operatord*(8)
:  runs once for the cluster: creates the nodes' configurations, or publishes pods' addresses
:  a user of its own
:  none
|  *statctl*(1)
:  shows the state of the node
:  the user that runs it
:  none

*netclaim-run*(1) is not a daemon. It is a command for root, and keeps root's privileges.

Any daemon can be killed at any time. The other daemons wait for its restart and then continue.
No allocation is lost, and no device is given to two claims.

# SECURITY

A daemon that parses untrusted input has no capability. Each daemon may make only the system
calls that it needs, and Landlock restricts the files that it can open. The section *SECURITY*
of a daemon's own page has the details. _docs/threat-model.md_ lists all processes that run as
root, and what an attacker could do with each daemon.

Landlock needs Linux 5.13. If Landlock is missing, disabled or forbidden in a container, a
daemon can open whatever its user can open. A warning at startup and *statctl status* report
that.

Do not mount the container runtime's socket into the container of netnsd, ipam-cni or a device
manager. These daemons run as root, and before Linux 7.1 Landlock cannot keep them from
connecting to that socket.

# SOCKETS

statd creates its sockets in _/run/netclaim_, or in the directory that *--runtime-dir* names.
All processes must use the same directory. The protocol is MessagePack-RPC. *statctl --methods*
lists the methods and their callers.

_manager.sock_
	For the device managers, both netnsd processes and ipam-cni.

_front.sock_
	For draplugind, nrihookd, ipam-dhcp and netclaim-run.

_query.sock_
	For statctl and other readers.

# HOW A CLAIM BECOMES AN INTERFACE IN A POD

*Start.* statd reads the configuration, and then its records of the claims that it has prepared
before. On the first start after a boot there are no records, so it reads the status of the
claims instead. Then statd listens on its sockets, and the other daemons connect in any order.
statd is ready when every enabled device manager has reported its devices. statd then publishes
the devices, and nrihookd registers with the container runtime. draplugind registers with the
kubelet earlier, as soon as statd knows the driver's name.

*Prepare.* The kubelet asks draplugind to prepare a claim, and draplugind calls statd. statd
reads the claim and checks all of it before it touches a device. If the scheduler has allocated
the claim anew, statd releases the devices that the claim held before. statd then records what
it is about to do, and the device manager sets up each device. draplugind writes the metadata
file and the CDI specification. If a step fails, statd undoes the previous steps, and the
kubelet retries. statd writes the claim's status after it has answered the kubelet.

*Attach.* The container runtime starts the pod's sandbox and notifies nrihookd. nrihookd opens
the pod's network namespace and passes it to statd, and netnsd opens a netlink socket in that
namespace. The device manager checks that the interface names are free, moves each interface
into the namespace, and renames the interface. netnsd writes the sysctls. The device manager
then adds the addresses, brings the interface up, and adds the routes. The pod's containers wait
until the addresses can be used. If one device cannot be attached, no device is attached and the
pod does not start. Pods without a claim are not affected, and start even while statd is down.

*Detach.* When the sandbox ends, netclaim returns the devices to the host and restores their
settings. The runtime does not wait for that. If it does not report the end of the sandbox,
netclaim returns the devices when the claim is unprepared.

*Unprepare.* The kubelet asks draplugind to unprepare the claim. statd tells the device manager
to free each device, and deletes the allocation. If a device cannot be freed, it stays
allocated, statd reports the reason, and the kubelet retries. Unpreparing does not need the API
server, because statd removes its entries from the claim's status afterwards.

netclaim notes in three places what it has prepared:

- The claim's record on the node is authoritative, whatever happens to the ResourceClaim. See
  *FILES* in *netclaim-statd*(8).
- The claim's status informs users. statd also reads it on the first start after a boot, for the
  node's pods that have not ended.
- The alias of an interface contains the claim's UID. netclaim uses this _mark_ only to find
  devices that were left on the host.

# FEATURES OF DYNAMIC RESOURCE ALLOCATION

Some features of DRA need a feature gate of Kubernetes. *statctl status* shows which of these
gates the API server has enabled. netclaim uses these features:

*prioritized lists*, *matchAttribute*, *distinctAttribute*
	These work with all of netclaim's devices.

*extended resources*
	A container can ask for a network under _resources.limits_.

*consumable capacity*
	Several claims can share a device, such as the receive queues or the bandwidth of one
	adapter.

*partitionable devices*
	A node can offer both a PF and its VFs. The scheduler then gives pods either the whole PF
	or its VFs. See _offer_ in *netclaim*(5).

*device taints*, *device health*
	A faulty device gets a taint, and the pod's status reports the fault. See *FAULTS OF
	DEVICES*.

*admin access*
	A monitoring pod can see devices that other pods use. See *Monitors* in *netclaim*(5).

*device metadata*
	A container can read the attributes and addresses of its devices from a file. See
	*Metadata in containers* in *netclaim*(5).

netclaim does not use these features:

*counters for an adapter's VLANs or bandwidth*
	A counter subtracts the same amount for every claim of a device, but claims need
	different bandwidths and VLANs.

*binding conditions*
	They are for devices that become ready only after the scheduler has chosen them. netclaim
	offers a VF only when it exists and has its driver.

*compatibility groups*
	They are for parts of a device that cannot be used together. The VFs of an adapter can
	all be used together, whichever drivers they have, and netclaim never changes an
	adapter's mode (legacy or switchdev).

# PROBLEMS OF ALLOCATIONS

An allocation is a device that a claim holds. It can have the following problems, of which the gravest
is first. *statctl allocations -o json* lists them under _Problems_, and the metric _netclaim\_problems_
counts them by kind.

; begin list: problems
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_lost_
	The kernel has taken the device, or its settings, from the claim.

	See _docs/running-pods.md_.

_failed_
	The last attempt to attach, repair, detach or free the device has failed.

_name-taken_
	The attach or repair has failed because another interface of the pod has the name that the device needs.
	Create the pod again.

_not-restored_
	After a restart, the device's manager could not take control of the device again.

_not-clean_
	netclaim could not restore the device's settings after a pod used it. The device gets a taint, and no
	other pod gets it.

_restart-needed_
	The device has other VFIO or RDMA files than those with which the pod's containers may have started.
	Create the pod again.

_impaired_
	The pod has its device, but a feature that the device had is missing.

_no-carrier_
	The device has no carrier, for example because the cable is unplugged.

_router-silent_
	The router answers the node but not the pod, or STP blocks the pod's port.

_router-lost_
	A router or gateway has stopped answering the pod, or a silent one has replaced one that answered.

_address-conflict_
	Another host has one of the pod's addresses.

_altered_
	A program has removed the pod's address, its packet filter or a setting of its VF, and netclaim does not
	restore it at present.

_filter_
	The pod's packet filter is not that of the configuration.

	See *Changes of a packet filter* in *netclaim*(5).

_outdated_
	The pod's interface lacks a change that a new pod would have.

	See _docs/running-pods.md_.

_udp-answers_
	The pod lacks the nftables rules that correct the source address of its UDP answers.

	The node lacks the kernel module _nf\_tables_. Load the module, and then restart the pod or statd.

_not-renewed_
	The pod's DHCP lease still runs, but is not being renewed.

_no-lease_
	The pod has lost its DHCP lease, and with it the address.

_incomplete_
	The device's manager could not apply a setting when the pod started.

; end list

# FAILING NETWORKS

The network of a running pod fails if its device has one of the following problems. The first that applies is the cause.

[[ *Cause*
:[ *Reason*
:[ *NetworkReady*
:[ *Health of the network*
|  _lost_
:  DeviceLost
:  False
:  bad
|  _no-carrier_
:  NoCarrier
:  False
:  bad
|  _no-lease_
:  NoLease
:  False
:  bad
|  _router-silent_
:  RouterSilent
:  False
:  bad
|  _address-conflict_
:  AddressConflict
:  True
:  warning
|  _altered_
:  DeviceAltered
:  True
:  warning
|  _router-lost_
:  RouterLost
:  True
:  bad
|  _filter_
:  FilterOutdated
:  True
:  warning

_lost_ and _no-carrier_ do not count for a member of a bond while another member works. _no-lease_ counts only if the address
has been removed from the pod. With _altered_, _NetworkReady_ is _False_ if the pod lacks its address, or its VF's VLAN or MAC address.

The node alone judges this. Its cause appears in these places, until the problem is over:

- The claim's condition _NetworkHealthy_ is _False_, with the reason of the table.
- *statctl status* lists it under _Failing networks_.
- The metric _netclaim\_pod\_network\_failing_ has a sample, and the alert _NetclaimPodNetworkFails_ fires.
- The NodeConfig's condition _NetworksHealthy_ is _False_. From it, the operator writes the network's _health_, see
  *netclaim-operatord*(8). *helm test* and *kubectl netclaim* show that result.

Pods with the same network, parent and cause share one message. If a parent has several pods, and all of them have the same
cause that makes a network bad, the message names the parent instead of the pods.

# FAULTS OF DEVICES

The device managers listen to the kernel's events, and report when something is wrong with a
device. This is called a fault. *statctl devices -o wide* shows the faults, and *statctl
explain* _DEVICE_ shows the details.

[[ *Fault*
:[ *Meaning*
|  _no-carrier_
:  A port is up but has no carrier. The port is the PF of a VF, a whole NIC (also while it is in a pod), or the interface that has the receive queues. A VF also has this fault if its PF is down.
|  _no-driver_
:  A VF has lost its driver since it was prepared for a claim.
|  _pci-error_
:  The kernel has reported a PCI error of the device or its PF, and has not recovered from the error within seconds.
|  _not-clean_
:  netclaim could not restore the device's settings after its last use. The device stays held, so no other claim gets it.

It is not a fault if an adapter loses its carrier for a few seconds, for example during a reset.
A carrier that keeps going down and up counts as a single fault. That fault ends when the
carrier has been stable for a while, at most a minute. If the carrier is missing when a device
manager starts, the manager reports the fault at once, except in the first five minutes after a
boot.

PCI errors from which the kernel recovers are a fault only if they occur repeatedly. An error
that the hardware corrects is not a fault.

If the kernel has not recovered from a PCI error, remove the PF and let the kernel find it
again. *statctl explain* _DEVICE_ shows the PCI address of the PF. Removing the PF also removes
its VFs, even from pods. dmgr-sriov then creates new VFs, and the pods get them:

```
echo 1 > /sys/bus/pci/devices/ADDRESS/remove
echo 1 > /sys/bus/pci/rescan
```

While one VF of a port has no driver, the kernel cannot recover that port's PF or any of its
VFs.

# UNITS

_netclaim.target_ starts the daemons. Each daemon has its own unit, such as
_netclaim-statd.service_ or _netclaim-netnsd.service_. Set their options in
_/etc/default/netclaim_. statd starts only if _/etc/netclaim_ contains a file: _kubeconfig_ on a
node of a cluster, or the configuration on a host without a cluster.

A host is _standalone_ if _/etc/netclaim_ contains _config.yaml_ but no _kubeconfig_, and
_STATD\_OPTIONS_ is not set. statd then runs with *--config*, *--claims-dir* and *--standalone*.
draplugind and nrihookd do not start on such a host. ipam-dhcp and ipam-cni start if the
configuration uses them.

If both files exist, the node takes its configuration from the cluster. To read the
configuration from a file and the claims from a cluster, set *--config* and *--kubeconfig* in
_STATD\_OPTIONS_.

[[ *To*
:[ *Run*
|  set up after make install, without the package
:  systemd-sysusers; systemd-tmpfiles --create; systemctl daemon-reload
|  start now and at each boot
:  systemctl enable --now netclaim.target
|  apply a changed _config.yaml_
:  systemctl reload netclaim-statd
|  apply a changed option or _kubeconfig_
:  systemctl restart netclaim.target
|  use IPAM plugins on a host that is not standalone
:  systemctl enable --now netclaim-ipam-cni
|  use DHCP on a host that is not standalone, or if only claims ask for DHCP (also starts the second netnsd)
:  systemctl enable --now netclaim-ipam-dhcp
|  turn off one daemon
:  systemctl mask --now netclaim-dmgr-sriov

A reload fails if statd refuses the file, and _systemctl status netclaim-statd_ shows the mistake. A
reload of _netclaim.target_ does the same, and reports a failure as a canceled job. It does nothing
while statd is not running.

systemd restarts a daemon one second after it has exited. It also restarts a daemon that has not
responded for a minute. The other daemons keep running meanwhile. When you stop draplugind, the
unit waits for up to 20 seconds until all pods with prepared claims have their devices (*statctl
settle*).

The daemons start before the kubelet, but the kubelet does not wait for them. If the API server
runs as a pod, statd can read its configuration only after the kubelet has started.

Each unit can write only to its daemon's default directories. If an option names another
directory, permit that directory in a drop-in file. For example, for
*--kubelet-dir*=_/data/kubelet_, run *systemctl edit netclaim-draplugind* and enter:

```
[Service]
ReadWritePaths=/data/kubelet
```

statd's unit sees only _/usr_, _/etc_, _/run_, _/var/lib/kubelet_, the directory of the
configuration, and statd's own directories. For any other directory, also add _BindPaths=_. For
a file that statd only reads, add _BindReadOnlyPaths=_. The kubeconfig and the files that it
names must belong to root, and must not be in a home directory.

The template unit _netclaim@.service_ holds devices in a network namespace, so that another
service can use them. The namespace is named after the instance, which is the whole text after
the _@_. The other service joins it with _NetworkNamespacePath=/run/netns/INSTANCE_. The
instance has one of these forms:

_netclaim@NAME_
	Holds the devices of the claim in _/etc/netclaim/run/NAME.yaml_. That file must belong
	to root, or be readable by all users.

_netclaim@NETWORK_
	Holds a device of this network, if there is no such file. If there is no such network
	either, the unit fails, and leaves a namespace of that name alone.

_netclaim@NAME:NETWORK_
	Holds a device of this network under the name _NAME_, see *--name* in *netclaim-run*(1).
	Add further networks after further colons.

Services that join the same instance share its interfaces and addresses.

An instance waits without a limit for statd, a parent, a carrier, a free device or an address, and
shows the cause as its status. It fails for good if its claim is invalid or names an unknown network.
After any other failure, and if it is killed, it starts again after five seconds. The units that
need it by _BindsTo=_ or _Requires=_, directly or through others, then start with it if they were
running or about to start. *systemctl stop* of such a unit, or of the instance, prevents that.
An instance that starts again keeps its namespace if a process, such as a container, is still in it.

Once an instance is ready, _/run/netclaim/resolv/INSTANCE_ is a _resolv.conf_ for its namespace, see
*Routes and DNS* in *netclaim-run*(1). These units work with the instances:

_netclaim.owner@SERVICE.service_
	If _SERVICE.service_ wants this unit, its instances stop when it ends. They restart when it
	restarts, also by _Restart=_. An instance is left alone if another running unit needs it, or if a
	process is still in its namespace.

_netclaim.boot.service_
	Runs during a boot. If an instance has waited for four to eight seconds, it cancels the start
	jobs of the instance and of the units that need it, so that the boot continues. Those units
	start when the instance is ready. A unit that is only ordered after them does not wait.

_netclaim.resolvers.path_
	Rewrites each instance's _resolv.conf_ when the host's DNS servers change.

_netclaim.waiting@UNIT.target_
	Is active while _UNIT_ has no start job, and is to start when its instance is ready.

# UPDATES

Running pods keep their devices while the daemons are replaced. Three seconds before
draplugind stops, the node withdraws its devices from the scheduler; see *--drain* in
*netclaim-draplugind*(8). A pod whose claim was allocated before that can still reach the node.
Its first start fails, and the kubelet tries again after 60 to 90 seconds.

The old daemons wait up to 20 seconds until the pods that are already starting have their
devices. In the containers that start first, the metadata file may then lack some addresses and
numbers of receive queues.

A container that lists a claim waits for its devices even while netclaim is stopped, see *GATES* in
*netclaim-draplugind*(8). Any other container can start without its pod's devices in three cases:

- The runtime creates the pod's sandbox only after these 20 seconds.
- The runtime recreates the pod's sandbox during the update.
- netclaim has refused the pod before the update, and the kubelet's next attempt comes while
  netclaim is stopped.

The new daemons attach the devices if possible, and create the Event _AttachedLate_. The runtime's
default validator prevents all three cases, see *NOTES* in *netclaim-nrihookd*(8).

Keep _maxSurge: 0_ in the DaemonSet. Only one instance of netclaim can manage a node's devices. With
a higher value, the new pod would have to report Ready without having managed any device, and
Kubernetes would install a faulty version on every node.

A node can switch between the DaemonSet and the Debian package without a reboot. Remove the old
installation first, and then install the new one. Remove the package with *apt remove*, because
*apt purge* deletes the records and sockets in _/run/netclaim_, even if the DaemonSet's pod already
uses them.

# LOGS

Under systemd, the daemons log to the journal, with structured fields. Otherwise they log to
standard error, one line for each message. All daemons use the same fields: _claim_, _pod_,
_sandbox_, _device_, _pool_, _manager_, _peer_, _method_ and _err_. The values of _claim_ and
_pod_ are UIDs. In the journal the fields are named _NETCLAIM\_CLAIM_ and so on. The
message repeats them in parentheses, and ends with the cause, _err_. This command
shows the messages of all daemons about one claim:

```
journalctl NETCLAIM_CLAIM=5f1c1f6e-7d0c-4c5f-9c5b-3f1f0a5b8a11
```

The messages about attaching and detaching concern all claims of a pod. Find them by the pod's UID, with
*NETCLAIM\_POD*.

For more detail start a process with *--log-level* *debug*.

A healthy start logs no warning. A daemon that waits for statd, the kubelet or the container runtime
to start logs that at the level _info_, and so does a device manager that the configuration does not enable.

statd can refuse a daemon, for example a second instance. That daemon logs the reason once and keeps
running. It tries again after pauses that grow from 1 to 8 seconds.

# TROUBLESHOOTING

Start with *statctl status*: it shows whether pods can start, what is missing, and the
state of each process.

*statctl: cannot reach statd*
	statd is not running, or it listens in another directory (*--runtime-dir*), or you have
	no permission. Only root and the members of the group of *--query-group* may connect.

*not ready: a manager has not published its devices*
	The device manager is not running, cannot reach _manager.sock_, or refuses its section
	of the configuration. Its log has the reason. If the configuration enables a device
	manager that is not installed, netclaim never becomes ready.

*Not restricted by this kernel*
	Under this heading, *statctl status* lists what Landlock cannot block for each process,
	because the kernel is too old or a container forbids Landlock. See *SECURITY* above.

*draplugind is not registered*
	In the state _registering_, the kubelet has not answered yet. Check that DRA is enabled
	in the kubelet, and that *--kubelet-dir* is the kubelet's directory. In the state
	_failed_, *statctl status* shows the kubelet's error message.

*nrihookd is connecting*
	The runtime does not listen on *--nri-socket*, or NRI is disabled; see
	*netclaim-nrihookd*(8).

*a device is in no pool*
	The device matches the filter of no pool. *statctl pools* shows the filters, and
	*statctl devices* shows the devices.

*a pod does not start*
	The pod's Events and *statctl explain* _POD_ show the reason. Usually an interface name
	is already used in the pod, a sysctl does not exist, or nrihookd cannot open the pod's
	network namespace.

*a plain file and no network namespace: mount propagation missing*
	nrihookd runs in a container that does not see mounts made after its start. Mount
	the directory of namespaces with HostToContainer propagation.

*a device is still held*
	The kubelet has not unprepared the claim, or netclaim could not free the device.
	*statctl allocations* shows the claim and the reason. A device in the state _releasing_
	was left by an unfinished preparation, and statd frees it as soon as its device manager
	is able to. If the claim no longer lists the device and no pod uses it, statd frees the
	device when another claim needs it.

*a claim is held by a pod that has ended*
	The kubelet unprepares a claim only when the pod has terminated, which can take a while.
	If several pods use the claim, the kubelet waits for the last pod. If the pod no longer
	exists, the unprepare has probably failed, and the kubelet is retrying it. You find the
	reason in *statctl allocations* and in the kubelet's log.

*a device is in a pod (or is prepared for one), and can be in one pod at a time*
	Two pods use the same claim, and the first pod has the device. Use
	_resourceClaimTemplateName_ to give each pod its own claim. When the first pod's sandbox
	has ended, the second pod gets the device at the kubelet's next attempt.

	A claim does not pass to the second pod if netclaim has not attached all of its devices to
	the first pod. This is the case with a device on vfio-pci, with one that Multus attaches,
	and if the first pod never had a sandbox. The second pod stays refused. Delete all pods that
	use the claim, for example by scaling their Deployment to 0, and create the pod again when
	*statctl allocations* no longer shows the claim. A Deployment that names a claim needs one
	replica and the strategy _Recreate_.

	The admission policy in _k8s/one-pod.yaml_ keeps such a pod Pending. Without it, netclaim
	recognises the second pod only if one of its containers lists the claim under
	_resources.claims_, and any other starts without the device.

*a container of the pod has a claim of which nothing is prepared on this node*
	The kubelet considers the claim prepared, but statd has released it. Delete the pod,
	so that the claim is prepared again.

*status to be written*
	statd has not yet written the status of some claims, because the API server is
	unreachable or refuses the request. The notes of *statctl status* show the reason. The
	pods still have their devices. statd retries until it succeeds or the claim is deleted.

*the record of a claim cannot be read*
	statd reads the claim's status instead. It also keeps every device that has the claim's
	mark, so that no other claim gets such a device. *FILES* in *netclaim-statd*(8)
	describes what to do.

*an interface is left on the host*
	*ip -d link* shows the alias of the interface: _netclaim:_ followed by the UID of the
	claim for which it was prepared. You can delete a dummy interface if *statctl -o json
	allocations* does not list its claim. A VF whose name is _nc_ followed by 13 digits was
	being moved out of a pod. It gets its original name back when its claim is unprepared.
	Root in a pod can write any alias, so netclaim ignores the alias of a device that
	another claim holds.

*virtual functions are missing*
	The notes of *statctl status* explain why netclaim could not create the VFs, or does not
	offer them. See *netclaim-dmgr-sriov*(8).

# GLOSSARY

*claim*
	A ResourceClaim: a request for devices, with their settings.

*network*
	An entry of _networks_ in the configuration, which pods ask for by name. It sets the
	kind of interface, its parent and the source of its addresses. A network is a short form
	for a pool, an address pool and a device manager's settings.

*pool*
	A named group of a node's devices, which a _filter_ in the configuration selects. A
	DeviceClass refers to a pool by the attribute _pool_. Two other things have a similar
	name. The *DRA pool* in ResourceSlices and in a claim's status contains all devices of a
	node, and is named after the node. An *address pool* contains IP addresses.

*device name*, *interface name*
	The device name, such as _0000-03-01-0_, identifies a device in ResourceSlices, in
	claims and in *statctl*(1). The name of the device's interface on the host is the
	attribute _kernelIfName_. The interface can have another name in the pod, which the
	claim sets with _podIfName_. In a device manager's section of the configuration,
	_ifName_ is the interface of the adapter.

*allocated*, *prepared*, *attached*
	A device is allocated when the scheduler has chosen it for a claim. It is prepared when
	the node has reserved it and set it up. It is attached when it is in the pod's network
	namespace.

*held*
	A device is held when the node has reserved it for a claim, so that no other claim gets
	it.

*device manager*
	The daemon for one kind of device, also called just _manager_. The four managers are
	dmgr-sriov, dmgr-rxqueue, dmgr-macvlan and dmgr-dummy. Their sections in the
	configuration are _sriov_, _rxQueue_, _macvlan_ and _dummy_. In filters and attributes
	their types are _sr-iov_, _rxQueue_, _macvlan_ and _dummy_.

*physical function* (PF), *virtual function* (VF)
	A PF is a port of an SR-IOV adapter. A VF is one of the PCI devices that share this
	port.

*sandbox*
	A pod's sandbox is the set of namespaces that its containers share. A daemon's sandbox
	is the set of limits on its capabilities, system calls and files.

*DRA*, *NRI*, *CDI*
	Kubernetes gives devices to pods by Dynamic Resource Allocation (DRA). The container
	runtime reports pods to plugins through the Node Resource Interface (NRI). The files of
	the Container Device Interface (CDI) tell the runtime what to add to a container.

# SEE ALSO

*netclaim*(5), *netclaim-metrics*(7), *statctl*(1), *netclaim-run*(1),
*netclaim-statd*(8), *netclaim-draplugind*(8), *netclaim-nrihookd*(8),
*netclaim-netnsd*(8), *netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8),
*netclaim-dmgr-rxqueue*(8), *netclaim-dmgr-macvlan*(8), *netclaim-ipam-cni*(8), *netclaim-ipam-dhcp*(8),
*netclaim-operatord*(8)
