netclaim-statd(8)

# NAME

netclaim-statd - manage the devices and allocations of a netclaim node

# SYNOPSIS

*/usr/libexec/netclaim/statd* *--node-name* _NAME_ [*--kubeconfig* _FILE_] [_OPTION_]...++
*/usr/libexec/netclaim/statd* *--config* _FILE_ *--claims-dir* _DIR_ [_OPTION_]...

# DESCRIPTION

*statd* is the central daemon of netclaim. It reads the node's configuration and the claims,
keeps the tables of devices and allocations, makes all decisions, and has the other
processes carry them out. It holds no capability and touches no network interface.
*netclaim*(7) is the overview, *netclaim*(5) describes the files.

In a cluster statd reads configuration and claims from the API server, and writes the
claims' status and the node's ResourceSlices there. On a host without a cluster they are
files: *--config* replaces the API server for the configuration, *--claims-dir* for the
claims, each independently.

At startup statd waits for the configuration, reads from its state directory what was
prepared before (on the first start after a boot from the claims' status), and then listens.
*statctl status* shows at any time what statd waits for, such as the API server, the Node or
the configuration. If the API server does not answer and the state directory is of this boot,
statd starts from its records and its last configuration: it attaches, detaches and frees
devices, and prepares new claims when the server is back. It is ready when every device manager that the configuration enables has
sent its inventory; only then does the driver register with the kubelet and the container
runtime. A second statd does not start in the same runtime directory while the first one
runs.

# OPTIONS

*--config*=_FILE_
	Read the node's configuration, a CiliumNetworkDriverNodeConfig in YAML or JSON, from
	this file instead of the API server. It is read once: restart statd after a change.

*--check*
	Read the file of *--config*, and with *--claims-dir* the claims, print every mistake to
	standard error with file, line and field, and exit: with status 0 if there is none,
	else 1. What statd runs with and only reports is printed as a warning. Mistakes of several fields together, such as a name that two pools have, are
	found when the single fields are right. Nothing is
	changed, so it can be used while statd runs, and as any user who can read the files.

*--node-name*=_NAME_
	The name of the Node, which is also the name of its configuration in the cluster.
	Optional with *--config*: then the file determines the name. If both are given and
	differ, the file is refused.

*--claims-dir*=_DIR_
	Read ResourceClaims from this directory instead of the API server. statd writes the
	status of a claim beside its file, and the offered devices to _resourceslices.json_.
	The user of *--user* must have write permission.

*--standalone*
	The host has no kubelet, and statd serves *netclaim-run*(1): *statctl status* does not wait for
	draplugind and nrihookd. Needs *--config* and *--claims-dir*.

*--kubeconfig*=_FILE_
	How to connect to the API server, as for *kubectl*: server, certificate authority,
	and a token, a token file or a client certificate. It is read once, before statd
	changes its user. Files that it names are read again: a token file when it changes,
	certificates and keys (_client-certificate_, _client-key_, _certificate-authority_)
	for each new connection and when the server answers 401, so replacing them needs no
	restart. Because often only root can read such files, a second process opens them
	for statd: it keeps the user that statd was started as, has no capability, and opens
	these files only. A change of data in the kubeconfig itself (_token_,
	_client-certificate-data_, ...) needs a restart. Without this option statd connects
	as a container of the cluster does, with _KUBERNETES_SERVICE_HOST_ and the service
	account's directory.

*--kube-context*=_NAME_
	Use this context of the kubeconfig instead of its current one.

*--service-account-dir*=_DIR_
	The directory of a container's token and certificate authority. The default is
	_/var/run/secrets/kubernetes.io/serviceaccount_.

*--unknown-parameters*=_ACTION_
	What to do with a claim that has an unknown parameter, see *netclaim*(5). *refuse*
	(the default) does not prepare it, because a misspelt _vlan_ would put the pod into
	the wrong network. *warn* prepares it without the parameter, with a warning in the
	log and an Event of the claim.

*--runtime-dir*=_DIR_
	The directory in which statd creates its sockets; it is created if it is missing.
	The default is _/run/netclaim_.

*--state-dir*=_DIR_
	The state directory, where statd records what is prepared on this node, see *FILES*.
	It is created if it is missing; its parent directory must exist. Use a tmpfs of the
	host that outlives statd: statd replaces a file several times for each claim and
	each sandbox, and on a disk each replacement may wait for a write, so that many pods
	at once would not start in time. The default is _state_ in the directory of
	*--runtime-dir*. *netclaim-nrihookd*(8) has an option of the same name.

*--prepare-wait*=_SECONDS_
	How long a prepare waits for something that is on its way before it is refused: a
	device that an earlier claim is about to release, a device manager that restarts, an
	API server that does not answer, or *netclaim-nrihookd*(8), without which a pod would
	start without its device. After a refusal the kubelet tries again only after 60 to 90
	seconds. The default is 30. The maximum is 35, because the kubelet waits 45. With 0
	a prepare is refused at once.

*--withdraw-after*=_SECONDS_
	When *netclaim-draplugind*(8) has not been registered with the kubelet for this time,
	the node offers no devices, so that the scheduler sends it no pod that cannot start.
	It does so at once when draplugind announces its end (*--drain*).
	When *netclaim-nrihookd*(8) has not been registered with the container runtime for
	this time, it offers only devices that need no attach: functions on vfio-pci, and
	those that Multus attaches. After a start statd changes no ResourceSlice until both
	are registered or this time has passed. The default is 30. The kubelet waits as
	long before it deletes a driver's slices. With 0 the devices are always offered. Has no effect with *--claims-dir*.

*--status-delay*=_MILLISECONDS_
	How long the status of a prepared claim is not written yet, so that one write also has
	what the pod's sandbox gets a moment later: the interface with its addresses. When the
	sandbox has ended the status waits as long, because mostly the claim is unprepared a
	moment later. The default is 1000. With 0 there is a write for each.

*--wait-for-status*
	Answer the kubelet only after the claim's status is written. A prepare then takes
	one call to the API server longer, and fails if that call fails. Use it if a program
	reads the addresses or names of a pod's interfaces from the claim's status as soon
	as the pod runs.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number, once everything is open. The default is
	_netclaim_. Has no effect unless statd is started as root. The other daemons accept
	only a statd of this user: if you change it, pass the same to their *--statd-user*.

*--draplugind-user*=_USER_[:_GROUP_], *--nrihookd-user*=_USER_[:_GROUP_]
	The users of *netclaim-draplugind*(8) and *netclaim-nrihookd*(8), by name or number,
	if they are not _netclaim-dra_ and _netclaim-nri_. Only these users, and root, can
	connect in the role of that daemon. If _netclaim-dra_ or _netclaim-nri_ does not exist,
	statd logs a warning and accepts the ID that the daemon then uses, 801 or 802.

*--ipam-dhcp-user*=_USER_[:_GROUP_]
	The same for *netclaim-ipam-dhcp*(8), if its user is not _netclaim-dhcp_.

*--manager-group*=_GROUP_, *--front-group*=_GROUP_, *--query-group*=_GROUP_
	The groups of _manager.sock_, _front.sock_ and _query.sock_, by name or number. Each
	socket belongs to the user that statd was started as and has mode 0660. Root needs no
	group. The default for _front.sock_ is the group of *--user*, which
	*netclaim-draplugind*(8) and *netclaim-nrihookd*(8) join. Members of the group of
	_query.sock_ can use *statctl*(1).

*--metrics-address*=_ADDRESS_
	Serve metrics for Prometheus at _ADDRESS:PORT_, _[ADDRESS]:PORT_ for IPv6, or
	_unix:PATH_, see *netclaim-metrics*(7). The address is a number. Without this option
	no metrics are served.

*--metrics-traffic*
	With *--metrics-address*: also serve the counters of each pod's devices, with the names
	of namespace, pod and claim as labels. Everyone who can read the metrics sees them.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

# CLUSTER

Kubernetes 1.34 or later is required. The manifests that come with netclaim permit exactly
the calls that statd makes.

Configuration
	statd waits for the CiliumNetworkDriverNodeConfig named after the node, and applies
	each later change at once, see *CHANGES OF THE CONFIGURATION*.

Claims
	statd reads a claim when the kubelet asks for its preparation. It writes what is
	prepared to _status.devices_ of the claim with a JSON patch; everything else in the
	claim, and the entries of other drivers and other nodes, stay unchanged to the byte and cannot make
	a claim unreadable. If the part for this driver is invalid, statd reports the place
	and the reason, and other claims are not affected. statd retries a call for some
	seconds if the server is busy or unreachable; then the kubelet gets the reason and
	retries. The status is written after the kubelet has its answer; neither a prepare
	nor an unprepare waits for it unless *--wait-for-status* is given. A status that
	could not be written is retried until it succeeds or the claim is deleted, also
	after a restart; *statctl status* shows the number of such claims and the reason.

ResourceSlices
	One pool named after the node, in slices of at most 64 devices, owned by the Node.
	Only slices that differ are written. If another client changes or deletes a slice,
	statd corrects it.

	The scheduler evaluates a class for each free device until one fits. So if a node has several
	slices and pools, the pools take turns in each slice, and the devices of one pool are in the order
	of their names. From Kubernetes 1.36 statd also moves the devices of a busy pool forward, when
	more than max(64, 9 × pools) free devices are ahead of its next free one. A move
	writes all slices of the node.

Events
	statd reports these as an Event of the claim or pod: a preparation or an attachment
	that failed, one that takes more than 2 seconds and what it waits for (_PrepareWaiting_,
	_AttachWaiting_), a parameter that was ignored, an address that another host has
	(_AddressSkipped_, _AddressConflict_), a link without traffic (_NoCarrier_, _RouterSilent_,
	_LeaseLost_) and its recovery (_NetworkRecovered_), a device that the kernel has taken (_DeviceLost_,
	_DeviceRepaired_, _DeviceImpaired_), a change that a running pod has got (_DeviceUpdated_) or lacks
	(_DeviceOutdated_, _FilterOutdated_), an attachment that came late, and a leftover that
	was freed. Each is sent at most once in five minutes, unless it reports another change of the configuration, and at most 20
	at once.

# CHANGES OF THE CONFIGURATION

In a cluster a changed configuration takes effect without a restart: pools, the devices of
each device manager, and the registration with the kubelet. A device that a pod has gets the
changed parameters of its pool, see *netclaim*(5). It stays with its pod even if the new configuration has
no such device or pool; then it is no longer offered. A file of *--config* is read at startup only: restart statd after a change.

A configuration with a mistake is refused as a whole, and the last accepted one stays in use,
also when statd is restarted before the next boot. The status of the object, the log and
*statctl status* report the mistake.

If another CRD replaces netclaim's, the API server hides the fields that it lacks. statd then keeps
the last complete configuration, also over a restart, and writes no status, which would erase them.
After a boot it has no such configuration, and is not ready until the fields are back. The log,
*statctl status* and the Event _FieldsHidden_ name the fields. statd knows them from the saved
configuration and from the member _fields_ of the condition *Accepted*.

The object's status has two conditions, which _kubectl get ndnc_ shows. *Accepted* is _False_
if the configuration is invalid, with the field and the mistake. *Applied* is _True_ if the
node runs this configuration, all of it. Otherwise its message has the details, and its reason
is one of these:

*NotAccepted*
	The configuration is invalid.

*Restarting*
	statd is starting, and waits for what the message names.

*Degraded*
	Something that a pod with a claim needs is missing, such as a device manager that the
	configuration enables and that does not run; a device manager refuses its section
	and continues with the earlier one; or a part of the configuration has no effect, such as
	an interface that does not exist, functions that could not be created, or an IPAM plugin
	that is not installed.

*NetworkUnavailable*
	In a NodeConfig that the operator has made: the node lacks only what some networks need, such
	as their parents.

*AddressesExhausted*
	The operator has no part of an address pool's ranges left for this node. For a network this
	is reported only while a pod waits.

*RestartNeeded*
	_driverName_ has changed. Restart netclaim on the node.

*DrainNeeded*
	_driverName_ has changed while devices are prepared under the old name, which the
	driver keeps until then, also after a restart. Drain the node, then restart netclaim.

While the ranges of an address pool overlap with those of another node, there is a third
condition, *AddressesUnique*, which is _False_ and names that node. statd looks when the ranges
change, and every 30 seconds as long as they overlap. Likewise *PoolsHaveDevices* is _False_ while a
pool takes no device of the node, and says why.

If the operator divides ranges for the node, *PodsHaveAddresses* is _False_ while a pod waits for an
address from them, and its _subnets_ and _waiting_ say where and how many. A pod counts until it gets an
address, is deleted, or has not asked for three minutes. A node that refuses its configuration still
takes its part of the ranges from it.

*NetworksOffered* lists the node's networks, and is _False_ while one has no device there.

_observedGeneration_ is the _metadata.generation_ that the conditions are about. With Cilium's
own definition of the object, which has no status, only the log and *statctl status* have
this.

# SOCKETS

The socket that a peer can open determines what it may do.

_manager.sock_
	For the device managers, *netclaim-netnsd*(8) and *netclaim-ipam-cni*(8): they register, managers send their
	inventory, and statd calls them.

_front.sock_
	For *netclaim-draplugind*(8) and *netclaim-nrihookd*(8): to prepare and unprepare
	claims, and to attach and detach devices. *netclaim-ipam-dhcp*(8) serves statd on it, and
	*netclaim-run*(1) asks for devices.

_query.sock_
	For *statctl*(1), monitoring and people: read only.

The first two also check the identity of the peer. On _front.sock_ each daemon must have its
user, see *--draplugind-user*, and netclaim-run must be root in the group root. On _manager.sock_ a
peer must be root and in the group _netclaim-dmgr-dummy_, _netclaim-netnsd_ and so on, named after its program.
A process of statd's own user can take any daemon's role, but none that a running process has.
Each program joins its group at startup. If the group does not exist, any process of root
can take the place of that program while it is down. Create the groups before you start the
daemons: a program that was started without its group is refused until it is restarted. The
protocol is MessagePack-RPC; *statctl --methods* lists the methods.

A message must be complete within 30 seconds. These limits bound the memory that clients can use:

[[ *Socket*
:[ *Message*
:[ *Connections*
|  _manager.sock_
:  16 MiB
:  16
|  _front.sock_
:  4 MiB
:  256 for netclaim-run and 8 more; of one user other than root 8
|  _query.sock_
:  64 KiB
:  64; of one user 16

With *--metrics-address*, statd also serves metrics by HTTP. Every client that can connect
can read them, see *netclaim-metrics*(7).

If systemd passes sockets of these names (_FileDescriptorName=_ in *systemd.socket*(5)),
statd uses them instead of creating its own.

# FILES

_/run/netclaim/state_
	The state directory (*--state-dir*): what this node has prepared, in which pods, and
	how to restore it. It survives a restart of any process of netclaim and changes to
	the claim objects. Like the kernel's state it ends with the boot: nothing in it is
	synced to disk, and leftovers of an earlier boot are removed. Mode 0750, owned by
	the user of *--user* and the group of _front.sock_.

_claims/UID.json_
	The record of one claim, one line per version, of which the last one is valid;
	written before and after each change. The directory has mode 0700, the files 0600.

_pods/UID_
	An empty file for each pod with a prepared claim. *netclaim-nrihookd*(8) finds here
	the pods that need statd; all others start without it. The directory has mode 0750.

_dmgr-rxqueue.json_
	RSS tables and header split of adapters as they were before *netclaim-dmgr-rxqueue*(8)
	changed them.

_filtered-offers.json_
	Until when each device was offered in a pool with a packet filter. statd refuses an
	older claim for a device that has left such a pool.

_boot_
	The kernel's boot ID; written when everything that was prepared in this boot is
	recorded.

_config.json_, _driver_
	The configuration that was accepted last, and the driver's name.

Do not delete the state directory, or files in it, while pods with devices run, and keep it
when you update netclaim. Without it statd knows only what is in the claims' status. It then
does not know a device whose claim was deleted or replaced, or whose status was not yet
written: it offers the device to other claims while the pod still has it, and does not
restore its settings when the pod ends. If the directory is deleted while statd runs, statd
prepares and attaches nothing until it is restarted. To start afresh, drain the node, stop
statd, and delete the directory; a reboot has the same effect.

While the directory cannot be written, statd refuses every operation that would change the kernel. If it
cannot list the records at startup, or lacks the memory or descriptors to open one, it exits with status
1: it could give out the devices of an unread record a second time.

After a restart, a sandbox that a record names counts as running until the container runtime reports its
end. If NRI was switched off meanwhile nothing reports it, and the claim cannot be unprepared before the
next boot.

If a record cannot be read, for example because it was edited or was written by a newer
release, an error in the log and a note of *statctl status* have the claim's UID. statd then
reads the claim's status instead, and keeps every device that has the claim's mark in the
kernel. After a downgrade, start the newer release again. Otherwise delete the claim's pod:
the kubelet has the claim unprepared, and its devices are freed and the record is removed.
If the claim has no pod any more, stop statd, delete the file, and start statd; it frees the
devices on the host that have the claim's mark.

# SIGNALS

*SIGTERM*, *SIGINT*
	Accept no new work, complete the running calls, and exit with status 0. A second
	signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed. The log has the reason, often a mistake in the configuration with
	file, line and field.

*2*
	The command line is invalid.

# ENVIRONMENT

*NOTIFY_SOCKET*, *WATCHDOG_USEC*, *WATCHDOG_PID*, *LISTEN_FDS*, *LISTEN_FDNAMES*,
*LISTEN_PID*, *JOURNAL_STREAM*
	As systemd sets them: *sd_notify*(3), *sd_watchdog_enabled*(3), *sd_listen_fds*(3),
	*systemd.exec*(5).

*KUBERNETES_SERVICE_HOST*, *KUBERNETES_SERVICE_PORT*
	The address of the API server, in a container of a cluster.

# SECURITY

statd parses YAML, JSON and MessagePack from other programs. It runs as a user of its own
without any capability, with no new privileges and a system call filter. The filter allows
it to read and write files in permitted directories, with an API server also to connect to
the network, and otherwise only what every event loop needs. statd connects to the API
server over TLS only, and always verifies its certificate.

# EXAMPLES

A node of a cluster, from outside of it:

```
/usr/libexec/netclaim/statd --kubeconfig /etc/netclaim/kubeconfig --node-name worker-1
```

A node with three dummy devices; see *netclaim*(5) for the file:

```
useradd --system netclaim
install -d -o netclaim /var/lib/netclaim/claims
/usr/libexec/netclaim/statd --config /etc/netclaim/config.yaml --claims-dir /var/lib/netclaim/claims
```

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-metrics*(7), *statctl*(1),
*netclaim-draplugind*(8), *netclaim-nrihookd*(8), *netclaim-netnsd*(8),
*netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8), *netclaim-ipam-cni*(8),
*netclaim-ipam-dhcp*(8)
