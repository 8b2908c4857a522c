statctl(1)

# NAME

statctl - show the devices, allocations and state of a netclaim node

# SYNOPSIS

*statctl* [_OPTION_]... _COMMAND_ [_NAME_]...++
*statctl* [*-o* *json*] *--methods*

# DESCRIPTION

*statctl* queries *netclaim-statd*(8) on this node and prints the answer. It changes nothing,
except that the command *test* takes a device of each network for some seconds. *netclaim*(7) describes netclaim and its processes, and has a glossary.

The commands *multus*, *check*, *plan*, *convert* and *schema* work without statd. All other commands
need access to statd's query socket. Root has this access, and so do the members of the group
that statd's option *--query-group* names. statctl tries to connect only once, except with
*--wait* or *--reconnect*. It never prints control characters from names to the terminal.

# COMMANDS

*status*
	Shows whether pods with claims can start on this node. The exit status reports the same.
	The node is in one of these states:

	- _serving_: pods with claims can start. A node is also in this state if no network or
	  pool has a device; a note then says so.
	- _degraded_: statd works, but something else is missing. For example, the kubelet has
	  not registered the driver, the container runtime or a daemon is not connected, or the
	  devices are not published. The list _Missing_ gives the reasons. For a daemon that is
	  not connected, it names the systemd unit and the chart's value that start the daemon.
	- _not ready_: statd is still starting.
	- _not configured_: the cluster has no configuration for this node, so the node offers
	  no devices.

	If statd's last start has failed, the command shows that error instead, and exits with 1.

	A table shows each daemon with its state, the time of the last change, its process ID
	and user ID, the number of unanswered calls, and details. If the daemon's last
	registration failed, the details give the reason.

	The line _status_ counts the claims whose status statd has not yet written to the API
	server. The line _to repeat_ counts the steps, such as a detach, that wait for a daemon
	that has not answered.

	_Failing networks_ lists the running pods whose network fails, with the cause, see *FAILING NETWORKS* in *netclaim*(7).
	With *-o json* these sentences are in _failures_, and also in _notes_. They do not change the state. The exit status is 4,
	except with *--or-unconfigured*, which the readiness probe of netclaim's pod has.

	_Silent routers_, in JSON _silentRouters_, lists the routers and gateways of running pods that have never answered a pod of their network on this node. That is no
	fault, because a network need not have its router yet.

	The notes show other problems. For example, a service waits for its network, no device is in a pool, an adapter does not
	support the configured number of VFs, a record cannot be read, or a claim's status
	cannot be written. A note from a device manager begins with the manager's name.

	With an API server, the command also counts the requests that statd has sent since it
	started, by verb and resource as in an audit log. With *-o json* these counts are in
	_calls_. The last table lists the feature gates that netclaim uses, what each gate is
	needed for, and whether the API server has it _on_ or _off_. A gate is _unknown_ if the
	server did not answer statd's query, and no device has needed the feature yet.

*devices* [_NAME_]...
	Lists the devices that the device managers have found. The columns are the device's name
	in the ResourceSlice, the type of its manager, its pool, its interface on the host, and
	its state. The state is _free_, or one of the states under *allocations*. Free devices
	that are in no pool are summarized in one line for each manager, with the reason.

	*-o wide* lists those devices individually. It also adds the PF, PCI address, driver,
	NUMA node, health, claim and pod. The health is _ok_ or a fault, see *FAULTS OF DEVICES*
	in *netclaim*(7).

*allocations* [_DEVICE_]...
	Lists the devices that claims hold. The columns are the device, pool, claim, pod and
	state, the name of the interface in the pod, its addresses, and the time spent in this
	state. For a share of a device, the share's ID follows the device after a slash. Before
	the attach, the addresses are those that the interface will get. *-o wide* adds the date
	of the last change of state, the UIDs, and what the claim asks for. The last failure of
	each allocation is shown below the table. The states are:

	- _preparing_: the device is reserved, and the claim's devices are being set up.
	- _prepared_: all devices of the claim are set up.
	- _attaching_: the device is moving into the pod.
	- _attached_: the device is in the pod.
	- _detaching_: the device is returning to the host.
	- _detached_: the device is still prepared, but the pod's sandbox has ended.
	- _releasing_: the device's original settings are being restored. If this state lasts,
	  statd frees the device as soon as its manager is able to.
	- _held_: the device is reserved for the claim, but is not set up. After a boot, statd
	  knows the device only from the claim's status, and sets it up again at the next
	  prepare.

*traffic* [_DEVICE_]...
	Shows the traffic counters of each device that is in a pod, as *ip -s link* shows them
	there. A row has the interface name from the claim, whether the link is up, and the
	bytes, packets, drops and errors in both directions. A bond has a row for each member.
	The counters belong to the device, so they can include traffic from before the pod
	started. *-o wide* adds the claim. If a device has a packet filter, _RX-FILTERED_ and
	_TX-FILTERED_ count the packets that the filter has dropped.

	For a VF that is bound to _vfio-pci_ or attached by Multus, the counters come from the
	adapter's port for that VF, and are marked _(port)_. See *netclaim-dmgr-sriov*(8). The
	cells are empty for a receive queue, for a whole NIC on _vfio-pci_, and for an interface
	that has left the pod. They are also empty while the device's manager does not answer.

*monitors* [_DEVICE_]...
	Lists the devices that claims with _adminAccess_ can see without holding them. The
	columns are the device, claim, pod and request.

*pools* [_NAME_]...
	Lists the configured pools. For each pool it shows the filter, and how many devices the
	pool has in total, allocated and free. For a shared device, _FREE_ counts the interfaces
	or queues that it has left. Below the table the command explains why a pool is empty,
	says how many VFs each _vfPool_ has free, and lists the devices that are in no pool.

*topology* [_DEVICE_]...
	Shows the devices as a tree. The levels are the NUMA node, the PF or parent interface,
	the device with its interface on the host, and the claims and pods that use the device.
	A device that has no PF or parent appears under its manager.

*explain* [_NAME_]
	Explains the situation of a device, claim, pod, pool or _vfPool_. Name a claim or pod as for
	*--claim* and *--pod*. For a pod, the command also explains the pod's claims. For an IP
	address, it explains the claim that has this address.

	The output has the state (see *allocations*) and the time when it began, the addresses,
	and the packet filter and whether it is in force. It also says what statd is waiting
	for, what the last error was, and which command shows more. statd remembers the time and
	the last error for the last 128 claims and pods, until it exits.

	For a device, the command also shows its faults. If the device is in no pool, it shows
	why each pool does not take the device. For an empty pool, it shows why the pool is
	empty.

*diagnose* _POD_ [*to*|*from*] [_ADDRESS_[:_PORT_[/_PROTOCOL_]]]
	Finds out why a running pod has no traffic. Instead of a pod you can name a claim, a
	device, or a command that *netclaim-run*(1) runs. The command reads the pod's network
	from the kernel, and changes no setting. Each check is good, bad, or not checked for a
	reason that it names. The last lines name the cause and the cure of each fault, or else
	the checks that could not be made.

	With an _ADDRESS_, the command also checks one connection. It sends no packet to that
	address. With *to*, the default, the pod opens the connection to the address. With
	*from*, the address opens a connection to the pod's _PORT_. Write an IPv6 address in
	brackets if a port follows. _PROTOCOL_ is _tcp_ (the default), _udp_ or _sctp_. The
	client's own port is taken to be 50000. These are the checks of each interface:

	_link_, _lease_, _address_, _mtu_
		The interface is up, and has a carrier, its DHCP lease, its addresses, and at
		least the MTU that netclaim has set. For a receive queue, and for a VF that is on
		vfio-pci or that Multus attaches, _link_ is bad if the port has had no carrier for
		5 seconds, unless _vf.linkState_ is _enable_. Otherwise, and for a whole adapter on
		vfio-pci, it is not checked.

	_gid_
		With _rdma_ on RoCE: each address that is not tentative has a RoCE v2 GID. The check
		is not made in the kernel's exclusive mode, which hides the device from the node.

	_conflict_, _router_
		No other host answers an ARP probe for the interface's addresses, and the router
		answers the pod. If the router does not, the node asks it too.

	_settings_, _routing_, _sysctls_, _nftables_
		The interface's other settings, and netclaim's routes, rules, neighbor entries,
		sysctls and nftables rules, are as netclaim would set them now. Each check names up to
		eight differences. What the pod has added is no difference. With _addressing: Inherit_,
		the routes from the host are not compared.

	_route_
		The kernel's routes for the connection's packets and for their answers, with source
		address, protocol and ports. A connection that leaves by _eth0_ or by a tunnel is not
		followed further, and neither is one to the ClusterIP of a Service.

	_filter_
		What all nftables rules of the pod do with the request, its answer, and ARP or
		neighbor discovery. These include the rules of *iptables-nft*. The check is not made
		if the result depends on NAT, a mark, or a property of the packet that is not known,
		such as its length. Rules of *iptables-legacy* and XDP programs are reported, but not
		evaluated.

	_server_
		With *from* and a port: a program in the pod listens there, on the interface's address.

	_problem_, _guests_, _bridge_
		Other problems of the claim's status. Virtual machines behind a bridge in the pod,
		and the node's firewall on a bridge of the node, are not checked.

	With *kubectl netclaim*, *diagnose* and *explain* first look for a cause in the cluster's
	objects. If *diagnose* finds one, it exits with 4, and *-o json* has the cause in the list
	_problemsInCluster_. Both commands exit with 1 if the pod's node is off. If _ADDRESS_ is the
	netclaim address of another pod, and the first pod has no fault, *diagnose* checks the other
	pod too, except with *-o json*.

	With *-o json* or *-o yaml*, the output has _result_, _connection_ and _devices_. Each
	device has _device_, _interface_, _result_, _hints_ and _checks_. Each check has _check_,
	_result_, _message_, and _dropsConnection_, which is true if the connection fails for
	certain. A bad check also has _cure_, unless it follows from another one. A result is
	_good_, _bad_ or _not-checked_.

*watch* [_TABLE_]
	Prints the current rows of the table, and then each change as it happens. Each line
	begins with the time and one of the words _present_, _insert_, _update_ or _delete_. A
	_delete_ line shows the row as it was. The command runs until you interrupt it, and
	fails if statd exits.

*settle*
	Checks whether the daemons can stop without leaving a pod without its devices. Two
	things must be true for that. draplugind must have stopped, so that the kubelet prepares
	no more claims. And each pod with a prepared claim must have its devices. In that case,
	or if statd is not running, the command succeeds and prints nothing. Otherwise it fails
	with the reason. The DaemonSet and the systemd units run it with *--wait* before they
	stop the other daemons.

*statedb* [_TABLE_]
	Prints the tables as JSON, in the format of *cilium-dbg statedb*. The output is an
	object with both tables, one row per line, and has the columns of the Cilium Network
	Driver. Scripts that were written for Cilium's output therefore work with it.

*multus* [_POD_]
	Shows which device Multus gives to each network of a pod, and why. If something goes
	wrong, the command gives the reason and the remedy. *-o* *wide* also shows the
	configuration with which Multus calls each plugin, and so do the formats *json* and
	*yaml*.

	Multus goes through the networks in the pod's annotation _k8s.v1.cni.cncf.io/networks_.
	The NetworkAttachmentDefinition of each network names a resource, and Multus gives the
	network the next device of that resource. It first uses the devices that the kubelet has
	assigned to the containers, sorted within each container. Then it uses the devices of
	the pod's ResourceClaims.

	If you name a pod, run the command as root on the pod's node. It reads the objects from
	the API server, and gets the devices from the kubelet's pod-resources API, as Multus
	does. If the kubelet has no socket for that API, the command reads the kubelet's
	checkpoint file. It drops all capabilities first. If you pass the devices in a file with
	*--pod-resources* or *--checkpoint*, you can run the command anywhere.

	With *--pod*, the command needs neither a cluster nor a kubelet. It reads all objects
	from files, in the format of *kubectl get -o yaml*. You need the operand _POD_ only if
	the file has several pods. The devices of device plugins are known only if you also give
	*--pod-resources* or *--checkpoint*.

	An init container reuses the devices of the containers that start after it, so it does
	not provide a device for a further network. Multus counts such a device twice if the
	device is an extended resource of a DeviceClass, or if Multus reads the checkpoint. The
	pod-resources API reports an init container only if it is a sidecar. With
	*--checkpoint*, the command likewise leaves out the other init containers, and adds a
	note.

	The command checks the annotations and each _spec.config_ as Multus does. This covers
	names, interfaces, _mac_, _infiniband-guid_, _ips_, _default-route_, and the types of
	the fields that Multus reads. The command does not check a plugin's own settings, or
	whether the plugin is installed. It does not know whether Multus runs with
	_namespaceIsolation_. The configuration that it shows lacks the values that Multus adds
	from the annotation, such as _cni-args_.

	The command ignores the networks that Multus adds to all pods (_clusterNetwork_ and
	_defaultNetworks_ in Multus's configuration). If these networks use the same resource,
	Multus gives them the first devices of that resource.

*check* [_FILE_]...
	Checks whether netclaim accepts the objects in these files, and shows what the
	parameters of claims do. The command needs neither statd nor a cluster. The file _-_ is
	the standard input. Files are read as kubectl reads them, see *netclaim*(5).

	The command checks ResourceClaims, ResourceClaimTemplates, DeviceClasses,
	CiliumNetworkDriverNodeConfigs, CiliumNetworkDriverClusterConfigs, and values of the
	chart that have _networks_ or _nodeConfig.pools_. It does not check the
	syntax of a ClusterConfig's node selector. It prints all mistakes to standard error, each with file,
	line and field.

	The command skips all other documents, such as Pods. Of the chart's values it checks _networks_,
	_nodeConfig_, _driverName_ and _sharedNetworks_, and leaves the others to Helm. Lines that begin with
	_Not checked_ name the first five skipped documents, and the other values. With *-o json* or
	*-o yaml*, _skippedDocuments_ has _file_, _line_, _kind_ and _name_ of each document, and
	_skippedValues_ has _file_ and _name_ of each value. Neither changes the exit status, even with *--strict*.

	The command checks the structure of claims, templates and DeviceClasses as the API
	server does. However, it does not compile CEL expressions, and it checks only the types
	of labels and annotations.

	If the files include a configuration, the command checks each request of a claim against
	its pool, as a node would. It considers the kinds of devices that the pool can have, the
	pool's _allowedDrivers_ and _limits_, and the address pools. The pool of a request is
	the pool that its DeviceClass selects with _pool == "NAME"_. Without such a selector,
	the command finds the pool by the name of the DeviceClass.

	For each request, the command shows the combined effect of the parameters of the
	DeviceClass and of the claim. The DeviceClass must be in one of the files for that. If
	the parameters are in another driver's format, such as a VfConfig, the command shows how
	netclaim interprets them. It refuses parameters that fit no kind of device, or that are
	too large for the claim's status. Only the node can tell whether a particular adapter
	supports a parameter.

	The command does not check parameters for other drivers, and mentions them once. It
	reports a mistake if the driver's name is _netclaim_, or looks like a misspelling of the
	name in *--driver*.

	If a configuration has four or more networks that could be shared, the command
	recommends _sharedNetworks_ on standard error. This is not a warning. To turn it off,
	set _sharedNetworks: false_. It also gives advice if two networks have one subnet in
	different address spaces, and their parents may be the same interface.

	An accepted object can still have warnings. They change the exit status only with
	*--strict*. Each warning names the file, the line and the remedy. Warnings go to
	standard error, or with *-o json* and *-o yaml* into the object's list _warnings_. With
	*--policy* but without *--strict*, the command prints no warnings. It warns in these
	cases:

	- A setting of a configuration has no effect, or a pool cannot contain any device.
	- A pod that sets no parameters of its own could not use a network, or a pool with
	  _parameters_. To find this, the command plans the setup of an example device as a node
	  would. It checks the routes and the MTU against the first address of the ranges.
	- A network has _mode: source_, so its pods receive nothing.
	- Two networks have the same parent and VLAN, and one has _mode: passthru_, or they have
	  different modes of ipvlan.
	- The fixed _address_ of a network is in the range of a StatefulSet.
	- A request asks for several devices of a shared network.
	- Two requests of a claim steer the same traffic to their receive queues.
	- Two NodeConfigs in the files have overlapping address ranges.
	- Values of the chart and another ClusterConfig have the same node selector, or one of
	  them selects all nodes. For two such ClusterConfigs the command only gives advice.
	- A DeviceClass selects a pool that no configuration in the files has.
	- Parameters work only for a device that is already bound to vfio-pci, but the pool does
	  not ask for such a device.
	- A ResourceClaimTemplate or a DeviceClass has a static address, so every pod gets the
	  same address.
	- A request for several devices has a static address, and the devices are not a bond.
	- Two ResourceClaims have the same static address, and the same _vlan_ or no _vlan_. The
	  command cannot know whether their devices are in separate networks.
	- A static address is the _gateway_ of a network or range in a configuration in the files.
	- A request has _defaultRoute: Preferred_ and static addresses, but neither an address
	  pool, a default route nor a network that may have a gateway.
	- A pool or network has _defaultRoute_, but no router for that route.
	- A route to another subnet gets no gateway, and does not have _scope: 253_.
	- A VF has _interface.allMulticast_ or _interface.promiscuous_, but not _vf.trust_.

*plan* _FILE_
	Shows what the networks and pools in _FILE_ would do, and changes nothing. _FILE_ has the values
	of the chart, a ClusterConfig or a NodeConfig. The command first checks the file as *check* does.
	For each network and each pool of the long form, it then says whether it is new, changed,
	unchanged or removed, which nodes can offer it, and why the others cannot. It lists the running
	pods that would get the change, keep an old setting, or not start again. Values that run the
	operator are also compared with the NodeConfigs that were made by hand, because the operator
	replaces or deletes them. If the present ClusterConfig or NodeConfig has the condition _Stalled_,
	as after a stopped rollout, the command compares with its last good configuration.

	Each node tries an example pod of each network and pool, see *EXAMPLE PODS* in
	*netclaim-statd*(8). It also plans its running pods together, as they would start after a reboot,
	and as they would if they were all created again on this node.
	An adapter then has only the configured number of VFs. For that, statctl starts its own netnsd
	and device managers, which do not change the node, and which need root.

	With *kubectl netclaim*, the command also checks the versions of Kubernetes, the runtime and
	Linux, the nodes' architectures, and that NRI is enabled. If netclaim runs on a node, it must be
	connected to the runtime. With *--node*, the command counts only the pods and addresses of that
	node.

	A plan has a problem in these cases:

	- A requirement is not met, or the change selects a node that another ClusterConfig selects.
	- No node can offer a network or pool, or a node would lose one. It is no problem that only some
	  nodes can offer a new network.
	- An adapter cannot have as many VFs as are configured.
	- A running pod would not start again: it gets no device or no address, the _limits_ refuse it, or
	  its annotation names a definition that was removed. Addresses are counted for all nodes
	  together, without those of the nodes themselves. If they are too few, the command names as many
	  pods as would get none; which pods these are depends on the order of their starts.
	- The ranges are too small to give each node its _addressesPerNode_, or nodes have all their
	  addresses.
	- The range of a StatefulSet gives a pod the address that another running pod has. The command
	  names an order in which the pods can be restarted.
	- The gateway is an address that a running pod has from a range.
	- A subnet overlaps the _podCIDRs_ of a Node. If nodes are in that subnet, this is a warning.

	What the command has not tried is _not checked_, and the last line of the output names it. That
	includes:

	- a new or changed field that neither an example pod nor a running pod's plan uses, such as
	  _dhcp_, _ipam_, _watch_ and the parameters _ethtool_, _vf_ and _bond_;
	- a running pod that would need a DHCP server or an IPAM plugin that it has not used yet, whose
	  device would leave its pool, or whose VF netclaim would no longer create;
	- a change of the section _dummy_;
	- a network for which netclaim would first have to create VFs or bring an adapter up;
	- _ethtool_, 802.1ad, rate limits and the link state of a VF, and in switchdev mode all settings
	  of its port, unless a running pod has the same setting on that adapter;
	- an MTU above that of the PF;
	- whether the change solves the problem of a configuration that is _Stalled_;
	- a node that does not answer;
	- whether containerd 1.7 has CDI.

	A warning does not change the result. The command warns of a VLAN or of IPv6 whose frames Cilium would
	drop, of a number of VFs that changes only at a reboot, and of _nodeLocal_ with _definitions_,
	because such a range does not skip the addresses of Multus's pods. It also warns that only pods
	will reach each other in a network on the uplink that has neither a VLAN nor a gateway, and
	whose addresses are outside the uplink's subnets, and of a macvlan or ipvlan whose gateway is
	the node's address on the parent.

	On a node that runs a release before 0.8.0, the command also names the pods that a new default
	may affect, with the values that keep them as they are. It cannot see whether a pod forwards packets,
	so it names each pod that could.

	With *-o json* or *-o yaml*, the output has _result_, _networks_, _pools_, _requirements_, and
	_findings_ about the rest of the configuration. Each network or pool has _name_, _change_,
	_result_, _fields_, _keptFields_, _problems_, _warnings_, _nodes_ (_selected_, _offering_,
	_losing_, _notOffering_, _notChecked_), _pods_ (_changing_, _keepingOldSettings_,
	_notStartingAgain_), _whyNotStarting_ and _newDefaults_. The last two have the reasons that concern single pods. A
	result is _good_, _bad_ or _not-checked_.

*test* [_NETWORK_]...
	Sends packets through these networks, by default through all. With *kubectl netclaim*, it
	starts an unprivileged pod of each network on up to four nodes. On a host without Kubernetes,
	it uses *netclaim-run*(1), and needs root. It checks four things:

	_address_
		The pod starts, and gets an address.

	_router_
		The pod's router answers a ping. The pod first waits up to 20 seconds for a carrier. Without
		a router, the result is _not-checked_; its reason says if the parent has another subnet.

		If the router answers only ARP or neighbor discovery, the result is _not-checked_, too. It is
		_bad_ if the node has an address in the router's subnet, and the router answers the node's
		ping. A node that allows no ping sockets (the sysctl _net.ipv4.ping\_group\_range_) sends UDP
		to the port 33434 instead, and the router's answer is compared with its answer to the pod.

	_otherNode_
		The test's pod on another node answers a ping. If it answers only ARP or neighbor discovery,
		the result is _bad_, or _not-checked_ in a network with _ingress_. This check is not made on a
		host, with _nodeLocal_, or with an ipvlan in the mode _l3_.

	_mtu_
		A ping of the full MTU reaches that pod, or else the router, without fragments. If it does
		not, the command finds the largest packet that does.

	The last line says whether a host outside the cluster has answered. Only a router counts, and
	not if it is the pod's own node. A check that was not made does not change the exit status,
	even if no check was made at all.

	The command takes no fixed address, and never the last free address. It takes a node's last free
	device only with *--last-device*. It reports such a network as not tested. That is also the result if the network's
	filter allows no ping, or if its devices are for DPDK. It does not test pools in the long form.

	The command tests what the nodes run. If a network's rollout is stopped, or a node refuses its
	NodeConfig, the command reports the latest change as not tested.

	A node that lacks a network is a problem if its pods use the network, if it has lost the network
	by a change, or if no node offers the network. So is a node whose pods use a network that no longer
	selects it. To find these pods, the command lists the ResourceClaims of all namespaces.

	A kubelet sometimes asks for a new pod's claim too early, and tries again a minute later. If
	you may patch pods, the command annotates that pod, so that the kubelet tries again at once.
	After a failed attach, the kubelet gets 20 seconds to make another sandbox.

	With *-o json* or *-o yaml*, the output has _result_ and _tests_. Each test has _network_,
	_node_, _outsideHostAnswered_ and the four checks, each with _result_, _summary_ and possibly
	_reason_ and _causes_. The causes name the cures that end the reason: _cable_, _stp_, _uplink_,
	_forward-chain_, _subnet_, _vlan_, _vlan-bypass_, _gateway_, _mac-filter_, _address-filter_,
	_parent_, _path-mtu_ and _network-mtu_.

*summary*
	Only with *kubectl netclaim*: shows the daemons, the rollouts, the networks and the pods with
	problems of the whole cluster, in at most 24 lines. What has a problem comes first. With
	*-o json* or *-o yaml*, the output has _version_, _daemons_, _rollouts_, _networks_ and _pods_.
	Without netclaim's operator, it judges the NodeConfigs, and reports a ClusterConfig that needs
	that operator as a problem.

	The command exits with 4 if daemons are not ready, a rollout has stopped, the API server hides
	fields of a configuration, or the health of a network is _bad_. That is the case if the network of running pods fails, or if
	none of the selected nodes offers it. The operator judges this, see *netclaim-operatord*(8). In JSON, each network has the
	operator's _health_, and a _result_ in which a warning counts as _good_.
	Daemons whose pod was created or deleted in the last minute, as in an update, do not change
	the exit status. Neither does a pod's own problem, such as an address conflict. A part whose objects cannot be listed is
	_not checked_. So are the daemons if no DaemonSet selects a node, and, without netclaim's operator, the rollout while a
	NodeConfig has no status. *kubectl netclaim status* begins with this summary.

	The pods with a problem are those whose result in *kubectl netclaim pods -A -o json* is _bad_.
	With more than 100 ResourceSlices, the summary does not read their devices, and so explains less. It then misses a
	pod whose node no longer offers its network, unless that node has reported it.

*report*
	Writes a tar archive for a bug report to standard output. On a host it has statd's status,
	pools, devices, allocations and recent errors. *kubectl netclaim report* [_FILE_] collects
	the state and the logs from up to ten nodes, adds netclaim's objects, claims and Events, and
	writes _FILE_, by default _netclaim-report.tar.gz_. It replaces only an earlier report.

	The archive has names, labels and addresses. It has no Secrets, no tokens and no
	specifications of your pods. The settings of IPAM plugins, the parameters of other drivers and
	the sysctl _stable\_secret_ are removed.

*agent*
	The part of *plan* and *test* that runs in their pods. It is not meant for users.

*convert* [_FILE_]...
	Converts the NetworkAttachmentDefinitions in these files into _networks_, see
	*netclaim*(5). Use the output as values of the chart, or in the _spec_ of a
	configuration. The objects of the SR-IOV Network Operator and the ConfigMap of the SR-IOV
	device plugin give the networks their VFs. MultiNetworkPolicies in the files become packet
	filters, and pods and workloads are checked against the result. The command
	prints YAML, or JSON with *-o json*, and needs neither statd nor a cluster. The file _-_
	is the standard input. See *CONVERSION*.

*schema* [*config*]
	Prints a JSON Schema for the parameters of a claim, which *netclaim*(5) describes. With
	this schema, an editor can complete and check the parameters in ResourceClaims,
	ResourceClaimTemplates and DeviceClasses. With *config*, the command prints the schema
	for the _spec_ of a CiliumNetworkDriverNodeConfig. It does not connect to statd.

*version*
	Shows the versions of statctl and of the running statd.

*help*
	The same as *--help*.

_NAME_ and _DEVICE_ may be patterns as in a shell, such as _'dummy\*'_.

_TABLE_ is *devices* (or in full *networkdriver-dra-devices*) or *allocations*
(*networkdriver-dra-allocations*); the default is both.

# OPTIONS

; begin list: options statctl
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-o*, *--output*=_FORMAT_
	The output format, by default a table: table, wide, json, yaml, name or svg.

	*table* is the normal output, *wide* has more columns, and *name* prints only the first column. *json*
	and *yaml* are for programs. They print statd's reply with the fields that *--methods* lists, but
	without the rows that a filter excludes. With *watch*, JSON output has one object per line. *statedb*
	always prints JSON. *svg* works only with *topology*, and prints an image of the tree.

*--sort*=_COLUMN_
	Sort the rows by this column.

	_COLUMN_ is the heading of a column. The order is natural (dummy2 before dummy10). Without the option,
	the rows are sorted by the first column.

*--pod*=_POD_
	Show only the rows of this pod; for multus, the file with the pod.

	It filters *devices*, *allocations*, *traffic* and *topology*. _POD_ is a name, namespace/name, a UID,
	or the first 8 characters of a UID. In this and the other filters, a name may be a pattern.

*--claim*=_CLAIM_
	Show only the rows of this claim; for multus, a file with claims.

	_CLAIM_ is written like the value of *--pod*. With *multus* you can repeat the option.

*--pool*=_POOL_
	Show only the rows of this pool.

*--manager*=_TYPE_
	Show only the rows of this type of device manager.

	Types are, for example, _dummy_ and _sr-iov_.

*--driver*=_NAME_
	The driver whose parameters are meant, by default networkdriver.cilium.io.

	For *check* and *schema*. The name identifies netclaim's parameters in a claim. Without the option,
	*check* uses the _driverName_ of the configurations in its files, if they all have the same one.

*--policy*
	Print the limits of the pools as a ValidatingAdmissionPolicy.

	For *check*, which then prints the policy and its binding instead of the report, in YAML or JSON. If
	there are many limits, the command prints several policies. It prints nothing if the files have a
	mistake.

*--expand*
	Print the long form of networks, and their classes.

	For *check*, which then prints the configurations and a DeviceClass for each network, in YAML or JSON.
	The command prints nothing if the files have a mistake. The long form cannot express a network's
	_nodeSelector_, so such networks are printed unchanged, in a ClusterConfig.

*--strict*
	Make check fail for a warning, too.

	The exit status is then 1.

*--from-stdin*
	Read each FILE from standard input, after a line with its size.

	For *check*, *plan* and *convert*. Each file is preceded by a line with its size in bytes, which is at
	most 1 MiB. The operands give only the files' names for the messages. *kubectl netclaim* uses this
	option.

*-w*, *--watch*
	Show the rows and then each change; for traffic, show rates.

	With *devices* and *allocations*: print changes as the command *watch* does, but only for the rows that
	the operands and filters select. With *traffic*: print the table every second, with rates per second
	instead of the counters.

*--reconnect*
	Keep watching when statd restarts, and show the rows again.

*--wait*=_SECONDS_
	Wait at most this long until the node is serving, or has settled. The range is 0 to 86400. The default
	is 0.

	With *status*: wait at most this long until the node is serving, even if statd is not running yet. On a
	terminal, standard error shows meanwhile what is missing. The output and the exit status describe the
	final state. With *settle*: wait at most this long until the daemons can stop.

*--or-unconfigured*
	A node without a configuration ends the wait, too.

	For *status --wait*, which then exits with status 0. The DaemonSet's readiness probe uses this option.

*--cluster*
	Work on a cluster, through the kubectl plugin that has started statctl.

	statctl then has the permissions of the user of *kubectl netclaim*. Only that plugin can use this
	option, because it answers statctl's requests on standard input.

*--node*=_NODE_
	With *--cluster*: the node to plan for, to test on, or to report on.

	With *kubectl netclaim*: *plan* and *report* look only at this node, and *test* includes it in its
	sample.

*--sample*=_NODES_
	On how many nodes test tries each network. The range is 1 to 24. The default is 4.

	For *kubectl netclaim test*.

*--last-device*
	Let test take a node's last free device of a network.

*--sysfs-root*=_DIR_
	Where plan finds the host's sysfs.

	As for *netclaim-dmgr-sriov*(8).

*--nad*=_FILE_
	A file with NetworkAttachmentDefinitions.

	For *multus*. You can repeat this option and *--slice*. These files and the file of *--pod* may contain
	objects of any kind. The file _-_ is the standard input.

*--slice*=_FILE_
	A file with ResourceSlices.

	For *multus*; see *--nad*.

*--pod-resources*=_FILE_
	The answer of the kubelet's pod-resources API, or its socket.

	For *multus*. The file has the reply to _List_ or _Get_, as protobuf or JSON.

*--checkpoint*=_FILE_
	The checkpoint of the kubelet's device manager.

	With *multus*: _/var/lib/kubelet/device-plugins/kubelet_internal_checkpoint_, or a copy of it.

*-n*, *--namespace*=_NAME_
	The namespace of the pod, or of objects that name none; without the option it is default.

	*multus* uses it for the pod. *check* and *convert* use it for objects that name no namespace.

*--namespace-isolation*
	Make convert limit each network to its definition's namespace.

	Only the namespaces of a network's NetworkAttachmentDefinitions may then use that network, as with
	_namespaceIsolation_ of Multus. The command adds _limits_ to each network for that. A
	NetworkAttachmentDefinition in the namespace _default_ stays open to all namespaces. If Multus has other
	_globalNamespaces_, remove the limits from their networks yourself. Without this option, all namespaces
	may use every network.

*--network-objects*
	Make convert print Network objects instead of the chart's values.

	Each network becomes one document for *kubectl apply*. The annotation of Multus cannot ask for a Network,
	so the objects have no _definitions_ and no _replacesResource_, and each pod needs the limit of its network.

*--kubeconfig*=_FILE_
	How to reach the API server, by default as kubectl.

	For *multus*. By default the command uses the files that the environment variable _KUBECONFIG_ names,
	and merges them as kubectl does. Without that variable it uses the service account if it runs in a pod,
	and otherwise _~/.kube/config_.

*--kubelet-dir*=_DIR_
	The kubelet's directory. The default is _/var/lib/kubelet_.

	For *multus*.

*--generation*=_VERSION_
	Which releases of Multus are meant, by default now: 4.1, 4.2, 4.3 or now.

	For *multus*. *now* stands for the releases since September 2026.

	*4.1*, *4.2* and *4.3* find the devices of claims by the names of their CDI devices. The
	resource in a NetworkAttachmentDefinition is then the name of the DeviceClass for *4.1*,
	and the name of the ResourceClaim for *4.2* and *4.3*. *4.3* sorts the devices of all
	containers together, whereas *4.1* and *4.2* do not sort them. Use *4.1* also for Multus
	4.2.0 and 4.2.1. The releases that *4.1* stands for find no claim on Kubernetes 1.31 and
	later, because the kubelet no longer reports the DeviceClass.

	With *4.1*, *4.2* and *4.3*, two networks can get the same device if two containers use
	the claim. This can also happen if an older *netclaim-draplugind*(8) has prepared a
	claim with several devices. In that case, delete the pod and create it again.

*--no-headers*
	Print tables without headings.

	An empty table then prints nothing.

*--no-trunc*
	Do not shorten names for a narrow terminal.

	Output to a pipe or file is never shortened. Without this option, statctl takes these steps until the
	table fits:

	- It shows 8 characters of each UID, and claims without their namespace. Of several
	  addresses it shows one, followed by the number of further addresses, as in
	  _10.0.0.2+1_.
	- It leaves out less important columns, beginning with columns that have only dashes and
	  zeros. *-o wide* keeps all columns.
	- It cuts out the middle of long names, and wraps the last column if that contains text.

	If the table is still too wide, its lines run over.

*--color*=_WHEN_
	When to use colours: auto, always or never. The default is _auto_.

	With *auto*, only a terminal gets colours.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

*--methods*
	Show the methods by which the daemons call each other and exit.

	For each method, the table has the caller, the callee, the deadline, the number of file descriptors in
	each direction, and the purpose. *-o* *json* adds the fields of the parameters and results. This option
	does not connect to statd.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# THE KUBECTL PLUGIN

*kubectl netclaim* runs most commands in netclaim's pod on each node, or with *--node* on one node.
*diagnose* and *explain* find a pod's node themselves. *check* and *convert* read files on your own
machine, of up to 1 MiB each.

*kubectl netclaim --help* lists the commands. *kubectl netclaim* _COMMAND_ *--help*, or *help* _COMMAND_, shows
the options of one command and an example. Neither needs a cluster.

*explain* and *diagnose* take a pod as _NAME_, as _NAMESPACE_/_NAME_, or as *pod/*_NAME_ like kubectl, also with
*pods/* or *po/*. If a namespace has one of these three names and a pod _NAME_, that pod is meant, unless *-n* names
another namespace that has such a pod. *multus* takes _NAME_ and *pod/*_NAME_.

Any tenant can copy netclaim's names and labels. So the plugin runs commands, takes images and deletes
objects only in netclaim's namespace, apart from the pods and claims that it has created itself. It takes the
first of these:

. The option *--netclaim-namespace*, or the variable *NETCLAIM_NAMESPACE*.
. The namespace of the account in the ClusterRoleBinding _netclaim_.
. If you may not list ClusterRoleBindings: _kube-system_ if it has a pod of netclaim, or else the
  namespace whose pods of netclaim mount the node's _/run/netclaim_. With several such namespaces,
  the plugin stops and asks for the option.
. _kube-system_.

A command gives up on a node that has not answered for two minutes, unless you have asked it to wait or
to watch. *plan*, *test*, *summary* and *report* give up after five minutes without progress. These four,
*check* and *convert* run in statd's container. They end with an error at 96 MiB of memory, so that
the kernel does not end statd.

*kubectl netclaim pods* needs permission to list pods and ResourceClaims. It also reads Events,
Nodes, ResourceSlices and DeviceClasses, and says so if it cannot. It reports two pods that have the
same MAC address in one network and VLAN, except in an ipvlan network. It compares them across
namespaces only if you may list the ResourceClaims of all namespaces. If you have changed the
chart's value _driverName_, add *--driver*. With *-o json*, each row has a _result_: _good_, _bad_,
_in-progress_ in the first minute of a start or an end without a failure, or _not-checked_ for a pod
that Multus serves.

For a pod whose network fails, *pods* and *explain* show the node's cause from the claim's condition
_NetworkHealthy_, and on standard error the operator's message about that network. For a Pending pod
they show why nodes do not offer its network. The last two come from the ClusterConfigs.

A user who may not list ClusterConfigs gets from *networks* only the networks of the DeviceClasses
that the user may read; with *-o json* each has _name_, _extendedResourceName_ and _deviceClassName_.
A user who may not run commands in netclaim's pods gets from *explain* and *diagnose* the pod's rows of
*pods*, the conditions of its claims, and netclaim's Events. *diagnose* then exits with 4 if a row has
a problem; otherwise its result is _not-checked_, and it exits with 0. The other commands fail with
one line that names the missing permission.

*kubectl netclaim uninstall* removes netclaim from the cluster, and can be repeated after an
interruption. It runs *helm uninstall* if Helm has installed the DaemonSet. It then deletes the objects that have
netclaim's labels _app.kubernetes.io/name_ and are in netclaim's namespace or in none, the operator's two
Roles in _default_, and the Leases, EndpointSlices and ResourceSlices of the
daemons. If you have run *helm uninstall* yourself, the ClusterRoleBinding is gone: name a namespace
other than _kube-system_ with *--netclaim-namespace*.
Without *--force*, it refuses while a pod has a device or a node offers receive queues.
*--crds* also deletes the CRDs, and is refused if the cluster runs Cilium. With an option of kubectl such as
*--context*, it asks you to run Helm yourself.

# CONVERSION

This section states what *convert* does with each field. _docs/multus.md_ is the guide for
moving from Multus. In this section, "definition" means a NetworkAttachmentDefinition.

*convert* reads _spec.config_ as the CNI plugins do. It accepts one plugin or a list of plugins,
and ignores the case of field names.

If *convert* cannot convert a field, it prints a remark on standard error, in the form
_FILE:LINE: LEVEL: NAMESPACE/NAME: FIELD: TEXT_. For a field inside _spec.config_, _LINE_ is the
line of _spec.config_ itself. _LEVEL_ is one of these:

_note_
	The field has no effect on the pod, or netclaim behaves differently in a way that you
	should know. A note does not change the exit status.

_incomplete_
	The network lacks something that the definition or a policy has, or a node would refuse
	the network until you edit it. Every unknown field has this level, and so does every
	chained plugin except tuning, sbr and rdma. The exit status is 3.

_error_
	The definition is invalid or has an unsupported main plugin, so no network is printed
	for it. An invalid part of a policy also has this level. The exit status is 1.

These fields get no remark: a field that is null, a known field that is empty or switched off,
_cniVersion_, _cniVersions_, and a _name_ that equals _metadata.name_. The fields that the API
server and kubectl add to _metadata_ get no remark either.

*convert* checks its output as a node checks its configuration. It therefore finds conflicts
between networks, such as a macvlan and an ipvlan on the same parent, or more than 256 networks.
It reports a conflict as _incomplete_, for the later definition.

Pods may get an IP or MAC address from their annotation. That is the case if a definition uses
_static_ without _addresses_, or has the capability _ips_ or _mac_. The output then includes the
chart's value _multusAnnotation: {enabled: true, besideMultus: true}_. The _spec_ of a
configuration also accepts this field, but the field has no effect there.

The chart automatically starts the operator, ipam-dhcp and ipam-cni if the converted networks
need them.

## What is carried over

_macvlan_, _ipvlan_, _vlan_
	_master_, _mode_, _mtu_ and _vlanId_, and for macvlan also _mac_. _linkInContainer_ is
	an _error_.

_bridge_, _cnv-bridge_
	_macspoofchk_ becomes _macSpoofCheck_, and _disableContainerInterface_ the parameter
	_interface.staysDown_. The others are _bridge_ (by default _cni0_), _vlan_ and _mtu_. The bridge must exist on the node. For a
	VLAN, it must have _vlan\_filtering_ turned on. _isGateway_, _isDefaultGateway_,
	_ipMasq_, _hairpinMode_, _portIsolation_ and _vlanTrunk_ are
	_incomplete_. _promiscMode_ gets a _note_.

_host-device_
	The network has the type _nic_. Its _parent_ is the first of _device_, _hwaddr_ and
	_pciBusID_ that is set. If the definition uses _kernelpath_ or a resource instead,
	_parent_ is a placeholder, as for _sriov_.

_sriov_
	_vlan_, _vlanQoS_, _vlanProto_, _mac_, _spoofchk_, _trust_, _link\_state_,
	_min\_tx\_rate_ and _max\_tx\_rate_. _isRDMA_ becomes the parameter _rdma_. The
	definition does not name the PF, so _parent_ comes from its resource, see *SR-IOV
	resources*. If the input does not describe that, _parent_ is a placeholder: an object
	with the field _fillIn_. netclaim refuses the configuration until you replace the
	placeholder.

_host-local_
	_subnet_, _rangeStart_, _rangeEnd_ and _gateway_. The default gateway is the first host
	address of the subnet. From _ranges_, the first set of each IP family is converted.

_whereabouts_
	_range_, _range\_start_, _range\_end_, _exclude_, _gateway_ and _addresses_. From
	_ipRanges_, the first entry of each IP family is converted. The network gets address
	ranges of netclaim, and does not use whereabouts. The command does not read
	_whereabouts.conf_ on the nodes. _network\_name_ becomes _addressSpace_.

_static_
	_addresses_. Their first _gateway_ of each IP family becomes the network's.
	If the definition has no addresses, each pod needs _ips_ in its annotation,
	or _interface.addresses_ in its claim. Such addresses replace the network's addresses,
	and the pod still gets the network's routes.

_dhcp_
	The network uses DHCP, and sends the pod's name as the host name. netclaim always
	requests the subnet mask, the router, the MTU and the routes of option 121. So _request_
	is _incomplete_ only if it has _skipDefault_ or option 33.

another IPAM plugin
	The plugin's configuration is copied into the network's field _ipam_.

_capabilities_
	_mac_ is supported. _ips_ is supported with the IPAM plugins _static_, _host-local_ and
	_whereabouts_.

the annotation _k8s.v1.cni.cncf.io/resourceName_
	Becomes _replacesResource_ for _sriov_, _host-device_ and a bridge of KubeVirt. For the
	first two it also becomes _resourceName_, so that containers get the same variables.

_routes_
	_dst_, _gw_, _priority_, _table_, _scope_, _mtu_ and _advmss_. The default for _gw_ is
	the gateway of the address. The last five fields take effect even if your version of the
	plugin ignores them.

_tuning_
	_mac_, _mtu_, _promisc_, _allmulti_ and _txQLen_. A _sysctl_ below _conf_ or _neigh_ is
	converted if it is for _IFNAME_ or for a name like _net1_. The same settings are also
	read from _args.cni_.

	These sysctls of _net.ipv4.conf.all_ are set on the network's interface:
	_accept\_local_, _arp\_accept_, _arp\_announce_, _arp\_filter_, _arp\_ignore_,
	_arp\_notify_, _log\_martians_, _proxy\_arp_, _route\_localnet_ and _rp\_filter_. They
	are _incomplete_, because _eth0_ does not get them.

_sbr_
	Becomes _interface.sourceRoutingOnly_. The network also gets the sysctl _accept\_ra:
	"1"_, because a pod with sbr accepts IPv6 router advertisements. _table_, _gateways_ and
	_addSourceHints_ are _incomplete_.

_rdma_
	Becomes the parameter _rdma_, if the plugin is chained after _sriov_ or _host-device_.

A macvlan, ipvlan or bridge network gets _count: 1_ if it has a fixed IP or MAC address that a
pod's annotation cannot replace. So only one pod on each node can use the network. A pod on
another node can still get the same address.

## SR-IOV resources

A definition with the plugin _sriov_ names a resource in its annotation
_k8s.v1.cni.cncf.io/resourceName_. *convert* looks for that resource in the input, in this order:

. an element of _resourceList_ with the same _resourcePrefix_ and _resourceName_, in a ConfigMap
  under a key that ends in _.json_;
. SriovNetworkNodePolicies with that _resourceName_, whatever the prefix;
. an element of _resourceList_ with that _resourceName_ and no _resourcePrefix_.

The resource's fields become fields of the network:

_pfNames_, _rootDevices_
	_parent_, with their range of VFs. If both are set, _pfNames_ is used. Several PFs become
	a pattern that matches exactly these, such as _ens1f[01]_. _parent_ stays a placeholder
	if there is no such pattern, if the PFs differ in their ranges or settings, or if the
	resource names no PF.

_numVfs_
	_count_. If the parent is one PF, it is the highest _numVfs_ of the policies that have this PF
	on the same nodes. The device plugin's configuration has no number, so its networks have
	none.

_nodeSelector_
	_nodeSelector_, which only the chart and a ClusterConfig accept. If the policies of a
	resource have different selectors, the network has an entry for each, in the order of
	their _priority_. A node gets only the first entry that selects it. The operator's
	_configDaemonNodeSelector_ is not read.

_deviceType: vfio-pci_, _drivers: [vfio-pci]_
	The parameter _driver: vfio-pci_. The network keeps its ranges and static addresses. It
	loses its routes and the settings of an interface, with a _note_. _dhcp_ is
	_incomplete_.

_mtu_, _isRdma_, _needVhostNet_
	The parameters _interface.mtu_, _rdma_ and _addVhostMount_. Unlike the operator,
	netclaim does not raise the MTU of the PF.

A network does not select VFs by _vendor_, _deviceID_, _vendors_, _devices_ or _drivers_, so these
get a _note_. _pciAddresses_, _acpiIndexes_, _ddpProfiles_ and _pKeys_ beside a PF are
_incomplete_. So are _netFilter_, _vdpaType_, _bridge_, _additionalInfo_, switchdev mode,
InfiniBand, uio drivers, and two resources that select the same VFs on the same nodes. The command
notices the last case only if both name the PF in the same way. A resource that no definition uses
gets only a _note_, unless it is invalid.

If several networks have one resource, they get the same _vfPool_, and so share its VFs.

A SriovNetwork is converted as the definition that the operator generates from it, with the
operator's default prefix _openshift.io_. If the input has that definition too, the SriovNetwork
is passed over. SriovIBNetworks and OVSNetworks are not converted.

## Names

A network is named after the definition's _metadata.name_. Definitions in several namespaces can
have the same name. If they convert to the same settings, they become one network. Otherwise
each becomes a network named _NAMESPACE-NAME_. Dots in a name become dashes. If a name is longer
than 40 characters or is already taken, the command ends it with a hash. A _note_ reports each
changed name.

The field _definitions_ of a network lists the network's definitions as _NAMESPACE/NAME_. A
_NAME_ without a namespace stands for all namespaces. The command writes this form if neither
the object nor *--namespace* names a namespace, or if the network has more than 64 definitions.

## Pods and workloads

*convert* reads Pods, Deployments, StatefulSets, DaemonSets, ReplicaSets, ReplicationControllers,
Jobs and CronJobs. It plans each entry of their annotation of Multus with the code of a node. A
remark is _incomplete_ if the pod would not start, and a _note_ if it would differ. A pod whose
controller is in the input gets no remark of its own. The command cannot know what a webhook
adds to a template, so give it the running pods too. It does not check a network's _limits_.

## Policies

*convert* reads MultiNetworkPolicies of _k8s.cni.cncf.io/v1beta1_ and _v1beta2_. A policy
applies to the definitions that its annotation _k8s.v1.cni.cncf.io/policy-for_ names, and these
definitions must be in the input. A name without a namespace refers to the policy's namespace.

A policy has the same meaning as a NetworkPolicy. Without _policyTypes_, it applies to ingress,
and also to egress if it has egress rules. A connection is allowed if any of the pod's policies
allows it. An empty _from_, _to_ or _ports_ matches everything.

_ipBlock_, _protocol_, _port_ and _endPort_ are converted. A port may be a number in quotes. A
_cidr_ may be a single address. Its host bits are cleared, so _10.0.0.5/24_ becomes
_10.0.0.0/24_. The rules for each direction go to one of three places:

_ingress_ or _egress_ of the network
	The rules go here if they are the same for all pods in the namespaces of the network's
	definitions and policies. Pods of other namespaces then get these rules too.

_parameters_ of the network
	The rules for all pods go here if a policy with a _podSelector_ adds further rules for
	some pods. Those pods get a template with both sets of rules. Any claim can replace the
	network's parameters.

a ResourceClaimTemplate
	In all other cases, the command prints one template for each definition, namespace and
	_podSelector_. The template includes the rules that apply to all pods of the namespace.
	A remark of the level _incomplete_ names the pods that must use the template, and so
	does the template's annotation _kubernetes.io/description_. If a pod matches several
	selectors, you must write a template that has the rules of all these selectors.

The templates follow the networks in the output, each as a separate YAML document or JSON value.
Apply them with kubectl. They name the driver _networkdriver.cilium.io_, so edit them if your
driver has another name.

The following parts of a policy are left out with a remark. The policy still isolates its pods,
so the connections that these parts allowed are denied:

- The _podSelector_ and _namespaceSelector_ of a peer, and a named port.
- A peer, port or rule that is invalid or has an unknown field.
- A rule whose peers, or whose ports, are all left out.
- Rules that exceed a limit. One direction can have 256 rules, with 16,384 subnets, exceptions
  and ports in total. Rules in _parameters_ can have 8 KiB of JSON.
- All rules of a policy whose _podSelector_ is invalid, or is missing while the policy has an
  unknown object. Such a policy isolates all pods of its namespace.

A whole policy is left out, and *isolates nothing*, if it cannot be read or its metadata is
invalid. The same holds for a policy for an ipvlan in mode _l3s_. netclaim refuses a pod that
has both a filter and VFIO or RDMA.

netclaim's filters differ from the daemons that enforce policies for Multus:

- In a filter, _except_ limits only its own _ipBlock_. multi-networkpolicy-nftables applies
  _except_ to the whole rule. multi-networkpolicy-iptables drops the excepted addresses even if
  a later rule allows them. A _note_ names each list of rules in which another peer allows an
  excepted address.
- multi-networkpolicy-iptables does not isolate ingress if a policy has neither _policyTypes_
  nor ingress rules. A filter does.
- *convert* does not read the options of these daemons, such as the options that accept ICMP, or
  their custom rules.

## What differs in the pod

- The MAC address of a macvlan or VF is derived from the pod's name, unless the definition has
  _mac_ or the mode _passthru_. Set _interface.stableMAC: false_ to turn that off.
- A pod with only IPv4 addresses ignores router advertisements, and no pod forwards packets. Set
  _routerAdvertisements_ or _interface.forwarding_ in the network if it must.
- Without _multusAnnotation_, the interface is named _netN_, where N is the lowest free number.
- The plugin vlan gives one pod on each node a VLAN interface with the parent's MAC address.
  netclaim gives each pod a macvlan in that VLAN.
- netclaim divides the range of host-local among the nodes, unless you add _nodeLocal: true_. No
  pod gets the address of the gateway or the node, or an address that another host answers for.
  netclaim may assign the addresses in another order.
- A pod with _ips_ in its annotation gets only those addresses. whereabouts adds one of its range.
- The plugins give their default route priority over the pod's own default route, also if it
  comes from DHCP. In IPv6 the two routes share the traffic. Without sbr, the network therefore
  gets _interface.defaultRoute: Preferred_.
- If the pod already has a route to any other destination, the network's route to that
  destination gets a higher metric. With static addresses, netclaim refuses the pod instead. The
  plugins give both routes the same metric.
- A route to the interface's own subnet does not replace the direct route to that subnet, even
  if it has a gateway.
- Routing rules keep the traffic to the node and the cluster on _eth0_, and send replies through
  the network's router. Some sysctls have other defaults. See _Routing_ and
  _interfaceSysctlIPv4_ in *netclaim*(5).
- A socket that is bound to the interface's address uses the network's gateway, even if the
  network has no default route. With the plugins, the socket's packets leave by _eth0_.
- With sbr, the routing table has another number, and _rp\_filter_ is 2. An IPv6 default route
  is also in that table, whereas sbr 1.1 leaves it in the main table if _eth0_ has an IPv6
  default route.
- A port of a bridge has the bridge's MTU, unless the definition has _mtu_. The plugin's default
  is 1500. With _vlan_, the port is only in that VLAN, whereas the plugin also leaves it in the
  bridge's default VLAN.
- A DHCP server sees another client identifier, and gets the pod's name. The pod uses the
  server's MTU and the routes of option 121.
- netclaim brings an SR-IOV adapter up, and creates VFs if the adapter has none.
- A whole NIC has another alias. netclaim does not offer a NIC that the node itself uses.

# EXIT STATUS

*0*
	Success.

*1*
	statd cannot be reached, refuses the request, or exits. Some commands also use this
	status for their result:

	- *check*: an object has a mistake, or with *--strict* a warning.
	- *plan*: the file has a mistake, or no node could make the plan.
	- *multus*: a network gets no device or the wrong device, or the pod cannot start.
	- *settle*: the daemons cannot stop yet.
	- *convert*: a file cannot be read, a definition cannot be converted, a policy is
	  invalid, or the input has no definition. The command still prints the other networks.

*2*
	The command line is invalid. From *check* also: a file cannot be read, or no file has an
	object that netclaim reads.

*3*
	From *status*: the node is not ready. The status is also 3 if the node has no
	configuration, and *--wait* was given without *--or-unconfigured*. From *convert*: every
	definition was converted, but a network or a policy is incomplete, or a pod cannot move yet.

*4*
	From *status*: the node is degraded. From *diagnose*, *plan*, *test* and *summary*: the command
	has found a problem. A check that could not be made is no problem.

# ENVIRONMENT

*NO_COLOR*, *TERM*
	With *--color*=_auto_, statctl uses no colours if NO_COLOR is set and not empty, or if
	TERM is _dumb_.

*COLUMNS*
	Overrides the width that the terminal reports.

# FILES

_/run/netclaim/query.sock_
	The socket of statd for queries. Any client of MessagePack-RPC can use it.

# EXAMPLES

Wait until pods with claims can start:

```
statctl status --wait=60 >/dev/null && echo serving
```

Show which pod has the interface dummy3, and which devices a pod has:

```
statctl -o wide devices dummy3
statctl allocations --pod default/web-7x2kp
```

List the claims that hold devices, and their pods:

```
statctl -o json allocations |
  jq -r '.allocations[] | [.DeviceName, .ClaimNamespace, .ClaimName, .PodName] | @tsv'
```

Print each allocation that fails, as it happens:

```
statctl -o json watch allocations | jq -c 'select(.allocation.Problem)'
```

Check claims before they are applied, also those that a tool generates:

```
statctl check claims.yaml classes.yaml
kustomize build . | statctl check -
```

Convert the definitions of a cluster, for the chart:

```
kubectl get net-attach-def -A -o yaml | statctl convert - > networks.yaml
```

Show which device each network of a pod gets, on its node and from files:

```
statctl multus -n prod web-0
kubectl get pod web-0 -o yaml > pod.yaml
kubectl get net-attach-def,resourceclaims,resourceslices -o yaml > others.yaml
statctl multus --pod pod.yaml --nad others.yaml --checkpoint kubelet_internal_checkpoint
```

Write the schema for editors that use the YAML language server. Then begin your file of claims
with the comment _# yaml-language-server: $schema=netclaim.schema.json_:

```
statctl schema > netclaim.schema.json
```

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8)
