netclaim-statd(8)

# NAME

netclaim-statd - manage the devices and allocations of a netclaim node

# SYNOPSIS

*/usr/libexec/netclaim/statd* *--node-name* _NAME_ [*--kubeconfig* _FILE_] [_OPTION_]...++
*/usr/libexec/netclaim/statd* *--config* _FILE_ *--claims-dir* _DIR_ [_OPTION_]...

# DESCRIPTION

*statd* is the central daemon of netclaim. It reads the node's configuration and the claims,
keeps the tables of devices and allocations, and decides what happens to each device. The other daemons carry
the decisions out. statd has no capability and touches no network interface. *netclaim*(7) is
the overview, and *netclaim*(5) describes the configuration and the claims.

In a cluster, statd reads the configuration and the claims from the API server. It also writes
the claims' status and the node's ResourceSlices there. On a host without a cluster, statd uses
files instead: *--config* names the configuration, and *--claims-dir* the directory of claims.
You can use either option without the other.

At startup, statd waits for the configuration. It then reads its records of prepared claims from
the state directory, and listens on its sockets. On the first start after a boot there are no
records, so statd reads the claims' status instead. *statctl status* shows at any time what
statd is waiting for, such as the API server, the Node or the configuration.

If the API server does not answer and the state directory is from the current boot, statd starts
from its records and its last configuration. It then attaches, detaches and frees devices as
usual. It prepares new claims only when the API server answers again.

If a request gets no answer, 401, 403 or a server error, statd asks for its configuration 15 seconds later. If that fails
too, the node is degraded, and statd asks every 5 seconds until it succeeds.

statd is ready when every device manager that the configuration enables has reported its
devices. Only then does nrihookd register with the container runtime. Only one
statd can run in a runtime directory.

# OPTIONS

; begin list: options statd
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--config*=_FILE_
	Read the node's CiliumNetworkDriverNodeConfig from this YAML or JSON file instead of the API server.

	After a change of the file, see *--reload*.

*--check*
	Report all mistakes in the files of *--config* and *--claims-dir*, and exit.

	statd prints every mistake to standard error, with file, line and field. The exit status is 0 if there
	is no mistake, and 1 otherwise. A problem that would not keep statd from running is printed as a
	warning. Mistakes that involve several fields, such as two pools with the same name, are found only when
	each field is valid by itself. The option changes nothing, so you can use it while statd runs, and as
	any user who can read the files.

*--reload*
	Make the running statd apply the file of *--config*, and exit.

	Run it as root, with the *--config*, *--runtime-dir* and *--user* of the running statd. _systemctl
	reload netclaim-statd_ does that. The exit status is 0 if statd has applied the whole file. Otherwise
	it is 1, and the reason is printed. Other options, _metadata.name_ and _spec.driverName_ change only
	with a restart. Without *--config* there is nothing to reload, and the exit status is 0.

*--node-name*=_NAME_
	The name of the Node; a configuration for another node is refused.

	This is also the name of the node's configuration in the cluster. With *--config* this option is
	optional, and the name in the file is used. If the option and the file have different names, statd
	refuses the file.

*--claims-dir*=_DIR_
	Read ResourceClaims from this directory instead of the API server.

	statd writes the status of a claim beside its file, and the offered devices to _resourceslices.json_.
	The user of *--user* must have write permission.

*--standalone*
	Serve netclaim-run on a host without a kubelet.

	*statctl status* then does not expect draplugind and nrihookd. This option needs *--config* and
	*--claims-dir*.

*--kubeconfig*=_FILE_
	How to connect to the API server; by default as a container of the cluster.

	The file is a kubeconfig, as for *kubectl*. It contains the server, the certificate authority, and a
	token, a token file or a client certificate. Without this option, statd connects as a pod does, with
	_KUBERNETES_SERVICE_HOST_ and the service account's directory.

	statd reads the kubeconfig once, before it changes its user. So restart statd after you
	change data in the kubeconfig itself, such as _token_ or _client-certificate-data_.

	You can replace the files that the kubeconfig names without a restart. statd reads a
	token file again when the file changes. It reads _client-certificate_, _client-key_ and
	_certificate-authority_ again for each new connection, and when the server answers 401.
	Often only root can read these files, so a child process opens them for statd. The child
	keeps the user that statd was started as, has no capability, and opens only these files.

*--kube-context*=_NAME_
	Use this context of the kubeconfig instead of its current one.

*--token-dir*=_DIR_
	Where statd saves the token of the kubeconfig after it has renewed it. The default is
	_/var/lib/netclaim/token_.

	The directory must exist when statd starts, and belong to the user of *--user*. See *Credentials*.

*--service-account-dir*=_DIR_
	The directory of the container's token and certificate authority. The default is
	_/var/run/secrets/kubernetes.io/serviceaccount_.

*--unknown-parameters*=_ACTION_
	What to do with an unknown parameter of a claim: refuse or warn. The default is _refuse_.

	*netclaim*(5) lists the parameters. With *refuse* (the default), statd does not prepare the claim,
	because a misspelt _vlan_ would put the pod into the wrong network. With *warn*, statd ignores the
	parameter, logs a warning, and sends an Event for the claim.

*--runtime-dir*=_DIR_
	The directory of the sockets. The default is _/run/netclaim_.

	statd creates its sockets there. The directory is created if it is missing.

*--state-dir*=_DIR_
	Where statd records what is prepared, on a tmpfs; by default state in the runtime directory.

	See *FILES*. statd creates the directory if it is missing, but its parent directory must exist. Use a
	tmpfs of the host, so that the files survive a restart of statd. A disk is too slow when many pods start
	at once, because statd replaces a file several times for each claim and each sandbox. The default is
	_state_ in the directory of *--runtime-dir*. *netclaim-nrihookd*(8) has an option of the same name.

*--prepare-wait*=_SECONDS_
	How long a prepare waits for a temporary problem to end. The range is 0 to 35. The default is 30.

	After this time statd refuses the claim. Waiting helps because, after a refusal, the kubelet retries
	only after 60 to 90 seconds. statd waits in these cases:

	- An earlier claim is about to release the device.
	- A device manager is restarting.
	- The API server does not answer.
	- *netclaim-nrihookd*(8) is missing, so the pod would start without its device.

	The maximum is 35, because the kubelet waits 45 seconds for the
	answer. With 0, statd refuses at once.

*--status-delay*=_MILLISECONDS_
	How long a claim's status waits for the pod's sandbox, so that one write has both. The range is 0 to
	60000. The default is 1000.

	The pod usually gets its interface and addresses a moment after the prepare, and the delay lets statd
	report both in one write. statd waits just as long after a sandbox has ended, because the claim is
	usually unprepared a moment later. With 0, statd writes each change separately. The DaemonSet sets 5000.

*--withdraw-after*=_SECONDS_
	How long draplugind or nrihookd may be missing before statd withdraws devices from the scheduler. The
	range is 0 to 3600. The default is 30.

	This keeps the scheduler from sending pods that cannot start.

	If *netclaim-draplugind*(8) has not been registered with the kubelet for this time, or
	statd has not become ready in it, the node offers no devices. If draplugind announces that it will stop (*--drain*), statd
	withdraws the devices at once. If *netclaim-nrihookd*(8) has not been registered with
	the container runtime for this time, the node offers only the devices that need no
	attach. These are devices on vfio-pci, and devices that Multus attaches.

	After it starts, statd changes no ResourceSlice until both daemons are registered or
	this time has passed. The kubelet also waits 30 seconds before it
	deletes the ResourceSlices of a missing driver. With 0, the devices are always offered.
	The option has no effect with *--claims-dir*.

*--watch-interval*=_SECONDS_
	How often statd checks the network of each running pod; 0 is never. The range is 0 to 86400. The default
	is 90.

*--wait-for-status*
	Answer the kubelet only after the claim's status is written.

	A prepare then takes one call to the API server longer, and fails if that call fails. Use it if a
	program reads the addresses or names of a pod's interfaces from the claim's status as soon as the pod
	runs.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim_.

	statd changes its user after it has opened its files and sockets. The option has no effect unless statd
	is started as root. The other daemons accept only a statd that runs as this user. So if you change the
	user, pass the same user to their option *--statd-user*.

*--draplugind-user*=_USER_[:_GROUP_]
	The user of draplugind, if not netclaim-dra.

	The user is given by name or number. Only this user, and root, can connect in the role of
	*netclaim-draplugind*(8). If _netclaim-dra_ does not exist, statd logs a warning and accepts the ID that
	the daemon then uses, 801.

*--nrihookd-user*=_USER_[:_GROUP_]
	The user of nrihookd, if not netclaim-nri.

	The user is given by name or number. Only this user, and root, can connect in the role of
	*netclaim-nrihookd*(8). If _netclaim-nri_ does not exist, statd logs a warning and accepts the ID that
	the daemon then uses, 802.

*--ipam-dhcp-user*=_USER_[:_GROUP_]
	The user of ipam-dhcp, if not netclaim-dhcp.

*--manager-group*=_GROUP_
	The group of manager.sock.

	The group is given by name or number. Each of the three sockets belongs to the user that statd was
	started as and has mode 0660. Root needs no group.

*--front-group*=_GROUP_
	The group of front.sock, if not that of *--user*.

	*netclaim-draplugind*(8) and *netclaim-nrihookd*(8) join the group of *--user*. See also
	*--manager-group*.

*--query-group*=_GROUP_
	The group of query.sock, whose members can use statctl.

	See also *--manager-group*.

*--metrics-address*=_ADDRESS_
	Serve metrics for Prometheus at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH.

	See *netclaim-metrics*(7). Use an IP address, not a host name. _[::]:PORT_ accepts IPv4 and IPv6, and
	also works on a kernel without IPv6. Without this option no metrics are served.

*--metrics-traffic*
	Add the traffic of each allocation to the metrics, with namespace, pod and claim.

	The option needs *--metrics-address*. Everyone who can read the metrics sees them.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# CLUSTER

Kubernetes 1.34 or later is required. The manifests that come with netclaim permit exactly
the calls that statd makes.

Configuration
	statd waits for the CiliumNetworkDriverNodeConfig named after the node, and applies
	each later change at once, see *CHANGES OF THE CONFIGURATION*.

Claims
	statd reads a claim when the kubelet asks to prepare it. If the part of the claim for
	this driver is invalid, statd reports the field and the reason. Other claims are not
	affected. The entries of other drivers and other nodes cannot make a claim unreadable.
	If the API server is busy or unreachable, statd retries for some seconds. After that it
	reports the reason to the kubelet, which retries later.

	statd writes what it has prepared to _status.devices_ of the claim. It uses a JSON
	patch, so everything else in the claim stays exactly as it is, including the entries of
	other drivers and nodes. statd writes the status after it has answered the kubelet,
	unless *--wait-for-status* is given. If the write fails, statd retries until it succeeds
	or the claim is deleted, even after a restart. *statctl status* shows the number of such
	claims and the reason.

ResourceSlices
	statd publishes the node's devices as one DRA pool, which is named after the node. Each
	ResourceSlice has at most 64 devices, and is owned by the Node. statd writes only the
	slices that have changed. If another client changes or deletes a slice, statd corrects
	it.

	The scheduler tests one free device after another until a device fits the DeviceClass.
	So it needs longer for a pool whose devices come late in the slices. If a node has
	several slices and several of netclaim's pools, statd therefore interleaves the pools:
	a-0, b-0, a-1, b-1, and so on. The devices of one pool are in the order of their names.

	From Kubernetes 1.36, statd also moves the devices of a busy pool forward. It does so
	when more than max(64, 9 × the number of pools) free devices come before that pool's
	first free device. Such a move rewrites all slices of the node.

## Credentials

The kubelet renews the token of a pod. statd renews the token of *--kubeconfig* if it belongs to a
ServiceAccount and is bound to a Node. That needs the permission in _k8s/token-renewal.yaml_.

statd asks for a new token when it starts, when the installed token changes, and after a fifth of the
token's lifetime, at least once a day. It asks for the lifetime of the installed token, but for at most
365 days. After a failure it retries, with pauses that grow from a second to at most an hour.

statd never changes the installed token. It saves the new one as the file _token_ in *--token-dir*, with mode
0600. After a power cut, that file has the old or the new token. statd uses the installed token instead if that
was issued later, is for another ServiceAccount or Node, or is still valid while the saved one has expired.
An expired token cannot be renewed.

*statctl status* has a note while the renewal fails. It also has one in the last seven days of a client
certificate, or of a token that statd cannot renew, even if another program would replace the file in time.
*netclaim-metrics*(7) has the time of the end. The end of a token that is no JSON Web Token is unknown.

## Writes to the API server

When a pod starts, statd writes the status of its claim. If the pod gets an address from a range, statd also writes the
node's list of used addresses, _status.addressesInUse_ of the NodeConfig. Pods that start together share one write of that list.

When a pod ends, statd writes the list within 30 seconds. One write covers all pods that have ended or started meanwhile.
statd writes at once if no address is in use any more, or if the node was using at least three quarters of its part of the range.

When a network is added or removed, the operator writes each node's NodeConfig, and statd writes the status of the
NodeConfig and the ResourceSlices.

# EVENTS

In a cluster, statd sends these Events. The pod gets the Event, unless the entry names the claim. statd sends
the same Event at most once in five minutes, unless the Event reports a further change of the
configuration. A problem that returns after _DeviceRepaired_ or _NetworkRecovered_ gets its Event again,
and the next recovery is reported too. After a restart, statd may repeat an Event.

statd sends at most 20 Events in a burst, and then one every ten seconds. Repeated recoveries cannot use the
last five Events of a burst, so that a flapping link leaves room for other Events. statd drops the Events
above these limits.

While the API server is unreachable or overloaded, statd keeps up to 128 Events in memory. It sends them
later, in order and with their original times. If there are more, new Events replace old ones. statd also drops
an Event after about an hour of retries.

; begin list: events
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_AddressChanged_ (Warning)
	The running pod has lost its DHCP lease, and has taken another address from the server. The Event names
	both addresses.

_AddressConflict_ (Warning)
	Another host or device has the pod's address. The pod keeps the address.

	See *Address conflicts* in *netclaim*(5).

_AddressSkipped_ (Warning)
	Another host has an address of the address pool, so the pod got the next address.

	See *Address conflicts* in *netclaim*(5).

_AttachFailed_ (Warning)
	netclaim cannot move a device into the pod. The Event has the cause.

_AttachIncomplete_ (Warning)
	The pod has started, but its device lacks something, such as a carrier or a setting.

_AttachWaiting_ (Normal)
	An attach takes more than 2 seconds. The Event says what statd is waiting for.

_AttachedLate_ (Warning)
	The pod has got its device only after its sandbox was created, so containers may have run without the
	device for a while.

_DeviceAltered_ (Warning)
	A program has removed the pod's address, its packet filter or a setting of its VF, and netclaim does not
	restore it at present. The Event says why.

_DeviceImpaired_ (Warning)
	The pod has its device, but a feature that the device had is missing.

_DeviceLost_ (Warning)
	The kernel has removed the pod's device.

	See _docs/running-pods.md_.

_DeviceOutdated_ (Warning)
	A change of the configuration has not reached the running pod.

	See _docs/running-pods.md_.

_DeviceRepaired_ (Normal)
	The pod has its lost device again, or netclaim has restored its address, its packet filter or a setting
	of its VF.

_DeviceUpdated_ (Normal)
	A change of the configuration has reached the running pod.

_FilterOutdated_ (Warning)
	The pod runs without the current packet filter of its network or pool.

	See *Changes of a packet filter* in *netclaim*(5).

_LeaseLost_ (Warning)
	The pod's DHCP lease is not being renewed, or has ended.

	See *netclaim-ipam-dhcp*(8).

_LeftoverFreed_ (Warning)
	statd frees a device that an interrupted prepare has left on the host. The claim gets the Event.

_NetworkRecovered_ (Normal)
	The pod has a carrier, a router or a lease again, or an address conflict or impairment is over.

_NoCarrier_ (Warning)
	The pod's device has no carrier.

	See *Checks of a new interface* in *netclaim*(5).

_OutsideLimits_ (Warning)
	The pod keeps a device that the present _limits_ of its pool would refuse.

	Delete the pod to enforce the limits. See *Limits* in *netclaim*(5).

_ParameterIgnored_ (Warning)
	The claim is prepared without a parameter that netclaim does not know. The claim gets the Event.

	That happens with *--unknown-parameters*=_warn_, and for an unknown key in a pod's annotation of Multus.

_PlannedAnew_ (Warning)
	After a reboot of the node, the pod's address or another setting that a running pod keeps no longer fits
	the configuration. The device is set up as for a new pod.

_PrepareFailed_ (Warning)
	The node could not prepare the claim, or has refused it. The claim gets the Event, which has the cause.

	*Refused* in *netclaim*(5) lists what statd refuses, and _docs/troubleshooting.md_ has remedies.

_PrepareWaiting_ (Normal)
	A prepare takes more than 2 seconds. The claim and its pod get the Event, which says what statd is
	waiting for.

_RemoteCPUs_ (Warning)
	A container's exclusive CPUs are all on other NUMA nodes than one of its devices. The container runs,
	and its packets cross between the nodes.

_RestartNeeded_ (Warning)
	The pod's device has new VFIO or RDMA files, which its running containers lack. Create the pod again.

_RouterLost_ (Warning)
	A router or gateway has stopped answering the pod, or a silent one has replaced one that answered.

_RouterSilent_ (Warning)
	The network's router answers the node, but not the pod.

	See *Checks of a new interface* in *netclaim*(5).

; end list

The node's configuration gets the Event _FieldsHidden_ if the API server hides some of its fields, because
another CRD has replaced netclaim's. *netclaim-operatord*(8) describes the Events of the operator.

# CHANGES OF THE CONFIGURATION

In a cluster, a changed configuration takes effect without a restart. This covers the pools, the
devices of each device manager, and the registration with the kubelet. A device in a running pod
gets the changed parameters of its pool, see *netclaim*(5). If the new configuration no longer
has that device or pool, the pod keeps the device, but statd no longer offers it. A change
of the file of *--config* takes effect in the same way with *--reload*.

statd refuses a configuration with a mistake as a whole, and keeps using the last configuration
that it accepted. It keeps that configuration in its state directory for a restart, and in the member _lastGood_ of the
condition *Accepted* for a reboot, if it has at most 512 KiB. Only the ranges come from the refused configuration, where they are valid
and in the same subnets, because another node may have got the former addresses. The
status of the NodeConfig, the log and *statctl status* report the mistake, and the generation that is in force.

A reload refuses a file with a mistake as a whole, too. With *--standalone*, statd keeps a copy of
the last file that it accepted, and starts with that copy if the file is invalid, empty or
unreadable. The log, _systemctl status netclaim-statd_ and *statctl status* then report the mistake
until a reload or restart accepts the file. statd does not start if the file was deleted, or if
there is no copy.

If somebody replaces netclaim's CRD with another CRD, the API server hides the fields that the
other CRD does not define. statd then keeps the last complete configuration, also across a
restart. It writes no status, because that would erase the hidden fields. After a reboot statd
has no saved configuration, and is not ready until the fields are visible again. The log,
*statctl status* and the Event _FieldsHidden_ name the hidden fields. statd knows which fields
to expect from its saved configuration, and from the member _fields_ of the condition
*Accepted*.

The status of the NodeConfig has two main conditions, which _kubectl get ndnc_ shows. *Accepted*
is _False_ if the configuration is invalid, and its message names the field and the mistake.
*Applied* is _True_ if the node runs all of this configuration. Otherwise its message names the
problems. For programs, its list _lacks_ has an element for each problem, with a _code_ such as _no-adapter_ or
_not-connected_, and with the _entry_ of the configuration or the _subject_ that it is about. The reason is one of these:

*NotAccepted*
	The configuration is invalid.

*Restarting*
	statd is starting, and waits for what the message names.

*Degraded*
	One of these is the case:

	- Something that pods with claims need is missing. For example, an enabled device
	  manager is not running.
	- A device manager refuses its section of the configuration, and continues with the
	  previous section.
	- A part of the configuration has no effect. For example, an interface does not exist,
	  VFs could not be created, or an IPAM plugin is not installed.

*NetworkUnavailable*
	The node lacks something that only some networks need, such as their parent interface, or
	no pod of a network could start, see *EXAMPLE PODS*. This reason appears only in a NodeConfig that the operator has created.

*InspectingPods*
	statd has been updating and inspecting running pods for a change for more than ten seconds.

*PodsCutOff*
	Running pods had reached their router before a change, and no longer do. The message names
	the network and the cause. The operator undoes such a change, see *netclaim-operatord*(8).

*AddressesExhausted*
	The operator divides the ranges of an address pool among the nodes, and has no addresses
	left for this node. For a network, statd reports this reason only while a pod waits for
	an address.

*RestartNeeded*
	_driverName_ has changed. Restart netclaim on the node.

*DrainNeeded*
	_driverName_ has changed while devices are prepared under the old name. netclaim keeps
	using the old name while such devices exist, even after a restart. Drain the node, and
	then restart netclaim.

The status can have these further conditions:

*AddressesUnique*
	_False_ while the ranges of an address pool overlap with the ranges of another node. The
	message names that node. statd checks this when the ranges change, and every 30 seconds
	while they overlap.

*PoolsHaveDevices*
	_False_ while a pool contains no device of the node. The message says why.

*PodsHaveAddresses*
	_False_ while a pod waits for an address from a range that the operator divides among
	the nodes. The member _subnets_ names the affected subnets, and _waiting_ counts the
	pods. A pod counts as waiting until it gets an address, is deleted, or has not asked for
	three minutes. _otherHosts_ lists the addresses that the node skips because another host has them.

*NetworksOffered*
	Lists the node's networks. It is _False_ while one of these networks has no device on
	the node, or only devices with faults, or while its example pod fails.

*NetworksHealthy*
	_False_ while the network of a running pod fails, and absent otherwise. The member _failures_ has the
	cause and the number of pods for each network. statd writes a new or ended cause at once, and any other change
	after ten seconds. The condition does not change _Applied_.

*Stalled*
	_True_ while the configuration is invalid, has taken a network from the node, or has a part that needs a restart or a
	correction. Flux and Helm read it.

_observedGeneration_ is the _metadata.generation_ that the conditions refer to. Cilium's own CRD
for the NodeConfig has no status. With that CRD, only the log and *statctl status* report these
conditions.

# AFTER A BOOT

When the kubelet prepares a claim whose pod ran before the boot, statd plans the claim's parameters from the present configuration. If a new
pod would be refused, so is this one, and its devices stay held. The number of devices and their capacity are not checked again.

A device is freed and set up as for a new pod, with the Event _PlannedAnew_, in these cases:

- An address is no longer in the ranges of its network, or is not that of the pod's ordinal, or the network has another source of addresses. An
  address from an IPAM plugin is compared with the plugin's fields _subnet_ and _range_, if it has them.
- An address is neither in the node's part nor in _status.addressesInUse_ of its NodeConfig, so the operator may have given it to another node.
- The ranges have another prefix length or a further family.
- The VLAN, the type, the mode of a macvlan, or a parameter that a running pod keeps has changed, see *netclaim*(5).

The device then gets its old address again if the node may still give it out. Any other device keeps its MAC address and its addresses,
which are probed as those of a new pod are. It follows a changed parent; its DHCP lease then counts only if a server confirms it.

If the device's pool no longer exists, the device keeps its parameters. If it would have to be set up anew and has left its pool, the claim is refused.

# EXAMPLE PODS

statd finds out whether a pod of each network could start, without giving it a device. It plans a
claim without parameters, and has netnsd create an empty network namespace. The device manager
checks the real parent, and creates a veth in that namespace in the place of the interface. The
veth then gets the network's MTU, addresses, routes, rules, sysctls and packet filter, by the code
that a real pod takes. No packet leaves the node. For a network with _driver: vfio-pci_, the device
manager only checks that module and the IOMMU group of one device, and binds nothing. With
_rdma: true_, it also looks for the RDMA device of the parent or of one free function, and for the
device files of _ib_uverbs_, _rdma_ucm_ and, with _rdmaUmad_, _ib_umad_.

If a step fails, the network is unavailable on this node, and *statctl status* has a note with the
cause. The node still offers the network's devices, because a claim may override the setting.

statd tries a network again when its settings or its devices change. After a failure it also
tries again after 5 seconds, and then at growing intervals of up to 10 minutes, because a kernel
module may have been loaded meanwhile.

The veth cannot show whether an adapter supports the settings of ethtool, of a VF's port or of a
bond. Routes are not tried if the address comes from DHCP, from an IPAM plugin or from the claim.
For a pool in the long form, only *statctl plan* tries an example pod.

# SOCKETS

What a client may do depends on the socket to which it can connect.

_manager.sock_
	For the device managers, *netclaim-netnsd*(8) and *netclaim-ipam-cni*(8). These daemons
	register here, and statd then calls them. The device managers also report their devices
	here.

_front.sock_
	For *netclaim-draplugind*(8), which asks statd to prepare and unprepare claims, and for
	*netclaim-nrihookd*(8), which asks statd to attach and detach devices.
	*netclaim-ipam-dhcp*(8) and *netclaim-run*(1) also connect here.

_query.sock_
	For *statctl*(1) and monitoring tools. Clients can only read.

On _manager.sock_ and _front.sock_, statd also checks the identity of each client. On
_front.sock_, each daemon must run as its own user, see *--draplugind-user*. netclaim-run must
run as root, in the group root. On _manager.sock_, a client must run as root, in the group that
is named after its program, such as _netclaim-dmgr-dummy_ or _netclaim-netnsd_. A process that
runs as statd's own user can take the role of any daemon that is not connected.

Each program joins its group at startup. If the group does not exist, any root process can take
the place of that program while the program is down. Create the groups before you start the
daemons. If a program was started before its group existed, statd refuses it until you restart
the program.

The protocol is MessagePack-RPC, and *statctl --methods* lists the methods.

A message must be complete within 30 seconds. These limits bound the memory that clients can use:

[[ *Socket*
:[ *Message*
:[ *Connections*
|  _manager.sock_
:  16 MiB
:  16
|  _front.sock_
:  4 MiB
:  256 for netclaim-run, and 8 more; at most 8 for each user other than root
|  _query.sock_
:  64 KiB
:  64; at most 16 for each user

With *--metrics-address*, statd also serves metrics by HTTP. Every client that can connect
can read them, see *netclaim-metrics*(7).

If systemd passes sockets of these names (_FileDescriptorName=_ in *systemd.socket*(5)),
statd uses them instead of creating its own.

# FILES

_/run/netclaim/start-failure_
	The error that ended statd's last start, such as a mistake in the configuration. *statctl*(1) and
	*netclaim-run*(1) show it until statd starts or the configuration file changes. The file has mode 0640
	and the group of _query.sock_.

_.accepted.yaml_ in the claims directory
	With *--standalone*, the copy of the last accepted configuration file. It has mode 0600.

_.names.json_ in the claims directory
	The addresses and devices that each name of *netclaim-run*(1) had last, in at most 2048 entries and
	2 MiB. statd syncs the file before a command starts. To forget all names, stop statd and delete the
	file. If statd cannot read it, statd logs a warning and begins a new one.

_.routers.json_ in the claims directory
	The routers and gateways that have answered, so that statd reports their silence after a reboot, too. It has at most 16 entries
	for each network or pool and 256 in all, and loses those of a network that is removed. A node with a NodeConfig keeps this list in the member _knownRouters_ of the condition *Accepted*.

_/run/netclaim/state_
	The state directory (*--state-dir*). It records which devices this node has prepared,
	which pods have them, and how to restore their settings. It survives a restart of any
	daemon of netclaim, and any change to the ResourceClaims. Like the kernel's own state,
	it does not survive a reboot: statd syncs nothing to disk, and removes files from an
	earlier boot. The directory has mode 0750, and belongs to the user of *--user* and the
	group of _front.sock_. The following files are in this directory.

_claims/UID.json_
	The record of one claim. statd writes it before and after each change. Each line is one
	version of the record, and the last line is the valid version. The directory has mode
	0700, and the files have mode 0600.

_pods/UID_
	An empty file for each pod with a prepared claim. *netclaim-nrihookd*(8) looks here to
	see whether a pod needs statd. All other pods start without statd. The directory has
	mode 0750.

_dmgr-rxqueue.json_
	RSS tables and header split of adapters as they were before *netclaim-dmgr-rxqueue*(8)
	changed them.

_filtered-offers.json_
	For each device, the time until which it was offered in a pool with a packet filter. If
	a device has left such a pool, statd refuses a claim for the device that is older than
	this time.

_boot_
	The kernel's boot ID. statd writes this file once its records contain everything that
	was prepared since the boot.

_config.json_, _driver_
	The configuration that was accepted last, and the driver's name.

Do not delete the state directory, or files in it, while pods with devices run. Keep it when you
update netclaim. Without the directory, statd knows only what the claims' status says. It then
overlooks a device whose claim was deleted or replaced, or whose status was not yet written.
statd would offer that device to other claims while a pod still has it, and would not restore
its settings when the pod ends.

While the directory is full or read-only, statd prepares no claim, and attaches no device to a new sandbox. Running pods still
lose a DHCP address whose lease has ended, and get each change of _ingress_, _egress_, _antiSpoofing_ and _macSpoofCheck_. A new DHCP
address, and other changes of an interface, wait until statd can record them; the pod has the problem _outdated_ meanwhile. Only
new routes may reach it earlier, at a restart or when it loses its address. statd tries to write the missing records every two seconds.

A record can therefore be out of date when statd starts. So statd compares the filter of each running pod with the configuration,
and sets it again if it differs. If a pod lacks its DHCP address and the recorded lease is due for renewal, statd takes the lease
as ended, and asks for a new one.

If the directory is deleted while statd runs, statd prepares and attaches nothing until you
restart it. To start afresh, drain the node, stop statd, and delete the directory. A reboot has
the same effect.

At startup, statd exits with status 1 if it cannot list the records, or lacks
the memory or file descriptors to open a record. Otherwise it could give the devices of an
unread record to a second claim.

After a restart, statd assumes that each sandbox in its records is still running, until the
container runtime reports the end of the sandbox. If NRI was switched off in the meantime, that
report never comes. The claim then cannot be unprepared until the node reboots.

statd may be unable to read a record, for example because somebody edited it or a newer release
wrote it. An error in the log and a note in *statctl status* then show the claim's UID. statd
reads the claim's status instead, and keeps every device whose alias has the claim's UID. To
resolve this:

- If you have downgraded netclaim, start the newer release again.
- Otherwise, delete the claim's pod. The kubelet then unprepares the claim, and statd frees the
  devices and removes the record.
- If the claim has no pod any more, stop statd, delete the record's file, and start statd. statd
  then frees the devices on the host whose alias has the claim's UID.

# SIGNALS

*SIGTERM*, *SIGINT*
	Accept no new work, complete the running calls, and exit with status 0. A second
	signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue. To apply the
	configuration file, use *--reload*.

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

statd parses YAML, JSON and MessagePack from other programs. It therefore runs as its own user,
without any capability and with a system call filter, and cannot gain new privileges. The filter
allows the calls of an event loop, and reading and writing files in the permitted directories.
If statd uses an API server, the filter also allows network connections. statd connects to the
API server only over TLS, and always verifies the server's certificate.

# EXAMPLES

Run statd on a node of a cluster, as a process of the host instead of a pod:

```
/usr/libexec/netclaim/statd --kubeconfig /etc/netclaim/kubeconfig --node-name worker-1
```

Run statd on a host without a cluster. *netclaim*(5) describes the configuration file:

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
