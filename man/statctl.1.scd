statctl(1)

# NAME

statctl - show the devices, allocations and state of a netclaim node

# SYNOPSIS

*statctl* [_OPTION_]... _COMMAND_ [_NAME_]...++
*statctl* [*-o* *json*] *--methods*

# DESCRIPTION

*statctl* queries *netclaim-statd*(8) on this node and prints the answer. It is read only.
*netclaim*(7) describes netclaim and its processes.

All commands but *multus*, *check*, *convert* and *schema* need access to statd's query socket, which root and the members of the group of statd's
option *--query-group* have. statctl tries to connect once, except with *--wait* or *--reconnect*.
Control characters in names do not reach the terminal.

# COMMANDS

*status*
	Whether pods with claims can start. _serving_: they can. _degraded_: statd works, but
	the kubelet has not registered the driver, the container runtime is not connected, a
	process is missing, or the devices are not published; the list _Missing_ has the
	reasons, and for a process that is not connected its unit and its value in the chart.
	_not ready_: statd is still starting. _not configured_: the cluster has no
	configuration for this node, so it offers no devices. The exit status shows the same.

	For each process its state and since when, process ID, user ID, number of unanswered
	calls, and details, with the reason if its last registration failed. The line _status_ shows for how many claims the status is not yet written to the API
	server, the line _to repeat_ how many steps, such as a detach, wait for a daemon that has
	not answered. The notes show other problems, such as that no device is in a pool, an adapter that does not support the
	configured number of virtual functions, a record that cannot be read, or why a
	claim's status could not be written; a note of a device manager begins with its
	name. With an API server it also counts the requests that statd has sent since its
	start, by verb and resource as in an audit log; with *-o json* they are in _calls_.
	The last table has the feature gates of the API server that netclaim uses, what for,
	and whether the server has them: _on_ or _off_; _unknown_ if it did not answer the
	question, and no device has needed the feature yet.

*devices* [_NAME_]...
	The inventory of the device managers: name of the device in the ResourceSlice, type
	of its manager, logical pool, interface on the host, and state: _free_, or that of its
	allocation, see *allocations*.
	*-o wide* adds physical function, PCI address, driver, NUMA node, health, claim and
	pod. Free devices in no pool are one line for each manager, with the reason; *-o wide*
	lists them, too. The health is _ok_, or what is wrong, see *netclaim*(7).

*allocations* [_DEVICE_]...
	The devices that claims hold: device (and share, after a slash), pool, claim, pod,
	state, the name of the interface in the pod, its addresses (before the attach those that
	it will get), and for how long it has had that state. *-o wide* adds that time as a date, the
	UIDs and what the claim asks for. A device is _preparing_ from when it is
	reserved for the claim until all devices of the claim are set up and _prepared_. It is
	_attaching_ while it moves into the pod, then _attached_, and _detaching_ while it
	returns to the host. _detached_: it is prepared, and the pod's sandbox has ended.
	_releasing_: its settings from before the claim are being restored; if it stays so, the
	device is freed as soon as its manager can do it. _held_: after a boot only the claim's
	status names it, and the next prepare sets it up again. The last failure of an
	allocation is shown below the table.

*traffic* [_DEVICE_]...
	For each device that a pod has: the name that its claim gives it there, whether its link
	is up, and the bytes, packets, drops and errors that it has received and sent, as
	*ip -s link* shows them in the pod. A bond has a row for each member. The counters belong
	to the device, and can include traffic from before the pod. *-o wide* adds the claim.
	If a device has a packet filter, _RX-FILTERED_ and _TX-FILTERED_ are the packets that it
	has dropped.

	_(port)_ marks the counters that the adapter has for a virtual function on _vfio-pci_
	or of Multus, see *netclaim-dmgr-sriov*(8). The cells are empty if there are no counters:
	for a receive queue, a whole NIC on _vfio-pci_, an interface that has left the pod, and
	while the device's manager does not answer.

*monitors* [_DEVICE_]...
	The devices that claims with _adminAccess_ see without holding them: device, claim, pod
	and request.

*pools* [_NAME_]...
	The configured pools: the number of devices, of those with an allocation and of free
	ones, and the filter. Below the table it says why a pool is empty, and lists the devices in no pool.

*topology* [_DEVICE_]...
	The devices as a tree: NUMA node, physical function or parent interface (or the manager, for
	devices without one), device with its interface on the host, and the claims and pods that use
	it.

*explain* [_NAME_]
	Where a device, claim or pod stands: its state, as for *allocations*; its addresses;
	its packet filter, and whether that is in force; since when, what it waits for, the last error, and the
	command that shows more; of a device also what is wrong with it, and why each pool refuses one that is in
	none; of a pool why it is empty. A pod's claims are explained with it, and an IP address
	stands for the claim that has it. Claims and pods are
	named as in *--claim* and *--pod*. statd remembers the time and the last error of the
	last 128 claims and pods until it exits.

*diagnose* _POD_ [*to*|*from*] [_ADDRESS_[:_PORT_[/_PROTOCOL_]]]
	Why a running pod has no traffic. _POD_ may also be a command, a claim or a device. For each
	interface it checks the link and its carrier, the DHCP lease, the addresses, whether another host has one of
	them, and whether the router answers the pod and the node. With an address it also checks the route and
	netclaim's filter: *to*, the default, for a connection that the pod opens, and *from* for one to
	the pod's _PORT_. An IPv6 address with a port is written in brackets. _PROTOCOL_ is _tcp_, the default, _udp_ or
	_sctp_. No packet is sent to the address. The last lines name the likely cause and its cure.

*watch* [_TABLE_]
	The present rows, one per line that begins with the time and _present_, and then each
	change as it happens: _insert_, _update_ or _delete_ (with the row as it was). Runs
	until it is interrupted, or fails when statd exits.

*settle*
	Whether the daemons can stop without a pod missing its devices: draplugind has stopped, so
	that the kubelet prepares no more claims, and each pod whose claim is prepared has got its
	devices. It prints nothing then, nor if statd does not run; else it fails with the reason.
	The DaemonSet and the systemd units run it with *--wait* before they stop the other daemons.

*statedb* [_TABLE_]
	The tables as JSON in the form of *cilium-dbg statedb*: an object with the two
	tables, one row per line, and the columns of the Cilium Network Driver. Scripts for
	that output work with this one.

*multus* [_POD_]
	Which network of a pod gets which device from Multus, and what goes wrong, each with the
	reason and the way out. Multus gives each network of the pod's annotation
	_k8s.v1.cni.cncf.io/networks_ the next device of the resource that its
	NetworkAttachmentDefinition names: first those that the kubelet has assigned to the
	containers, sorted for each container, then those of the pod's ResourceClaims. *-o* *wide*
	also shows the configuration with which Multus calls each plugin; *json* and *yaml* have it,
	too.

	With the name of a pod the command reads the objects from the API server, and the devices
	from the kubelet of this node, so run it on the pod's node as root. It asks the kubelet's
	pod-resources API, as Multus does, or reads the kubelet's checkpoint if there is no such
	socket. Before that it drops all capabilities. With *--pod-resources* or *--checkpoint* it
	reads that file instead, and runs anywhere.

	With *--pod* it needs neither cluster nor kubelet: all objects are in files, as
	*kubectl get -o yaml* writes them. _POD_ is needed only if the file has several pods. The
	devices are in the file of *--pod-resources* or *--checkpoint*; without either, those of
	device plugins are unknown.

	An init container uses the devices of the containers that start after it, so it adds no
	device for a further network. Multus counts such a device twice if it is an extended
	resource of a DeviceClass, or if Multus reads the checkpoint. The pod-resources API reports
	only those init containers that are sidecars; with *--checkpoint* the command leaves out the
	others, too, and adds a note.

	The command checks the annotations and each _spec.config_ as Multus does: names, interfaces,
	_mac_, _infiniband-guid_, _ips_, _default-route_, and the types of the members that Multus
	reads. It does not check the settings of a plugin, or whether the plugin is installed, and it
	does not know whether Multus has _namespaceIsolation_. The configuration that it shows lacks
	what Multus adds from the annotation, such as _cni-args_.

	Networks that Multus adds to all pods (_clusterNetwork_ and _defaultNetworks_ of its
	configuration) are not considered. If they use the same resource, they take its first
	devices.

*check* [_FILE_]...
	Whether this driver accepts the objects in these files, and what the parameters of claims do,
	without statd and without a cluster. _-_ is the standard input. Files are read as kubectl
	reads them, see *netclaim*(5). The command checks ResourceClaims,
	ResourceClaimTemplates, DeviceClasses, CiliumNetworkDriverNodeConfigs and
	CiliumNetworkDriverClusterConfigs (but not their node selectors), and values of the chart
	with _networks_. It passes over all others.

	The structure of claims, templates and classes is checked as the API server does, but
	expressions in CEL are not compiled, and of labels and annotations only the types are checked.

	With a configuration among the files, each request is held against its pool as a node would:
	against the kinds of devices that the pool can have, its _allowedDrivers_ and _limits_, and the
	address pools. The command finds a request's pool by its class: by a selector that requires
	_pool == "NAME"_, or else by the class's name. With *--policy* it prints the limits as
	ValidatingAdmissionPolicies instead of its report.

	For each request it shows what the parameters of its DeviceClass and of the claim do
	together; the class must be in one of the files. Parameters in the form of another
	driver, such as a VfConfig, are shown as they are understood. Parameters for other drivers are
	not checked, and mentioned once; a driver's name that is _netclaim_, or nearly that of *--driver*,
	is a mistake. Mistakes go to standard error, all at once, each with
	file, line and field. Parameters that fit no kind of device, or not into the claim's status, are
	refused; whether a certain adapter supports them is known on its node only.

	For a configuration with four or more networks that could be shared, the command advises
	_sharedNetworks_ on standard error. That is no warning, and _sharedNetworks: false_ ends it.

	An accepted object can have warnings, which change the exit status only with *--strict*. Each
	names the file, the line and the remedy. They go to standard error, or with *-o json* and
	*-o yaml* into the object's list _warnings_; *--policy* alone leaves them out. The command warns of:

	- a setting of a configuration that has no effect, and a pool that can take no device
	- a network, or a pool with _parameters_, that a pod without parameters cannot use. The command
	  makes the node's plan for an example device, and holds routes and MTU against the first
	  address of its ranges
	- a network with _mode: source_, whose pods receive nothing
	- a request for several devices of a shared network
	- address ranges that two NodeConfigs in the files share
	- a DeviceClass that selects a pool which no configuration in the files has
	- parameters that only a device bound to vfio-pci beforehand takes, if the pool does not ask for one
	- a static address in a ResourceClaimTemplate or a DeviceClass, which every pod gets
	- a static address for a request of several devices that are not a bond
	- the same static address in two ResourceClaims with the same _vlan_, or with none; the
	  command does not know whether their devices are in separate networks
	- a static address that is the _gateway_ of a range in a configuration in the files
	- _defaultRoute: Preferred_ for a request with static addresses, without an address pool and
	  without a default route
	- _defaultRoute_ in a pool or network that has no router for it
	- a route to another subnet that gets no gateway, unless it has _scope: 253_

*convert* [_FILE_]...
	The NetworkAttachmentDefinitions in these files as _networks_, see *netclaim*(5): for the
	values of the chart, or the _spec_ of a configuration. It prints YAML, or JSON with *-o json*,
	and needs neither statd nor a cluster. _-_ is the standard input. Each field that is not
	carried over is named on standard error. MultiNetworkPolicies become filters, some of them in
	ResourceClaimTemplates that follow the networks. See *CONVERSION*.

*schema* [*config*]
	What the parameters of a claim may have, *netclaim*(5), as JSON Schema. With it an editor
	completes and checks them in ResourceClaims, ResourceClaimTemplates and
	DeviceClasses. With *config*, the same for the _spec_ of a
	CiliumNetworkDriverNodeConfig. Does not connect to statd.

*version*
	The versions of statctl and of the running statd.

*help*
	The same as *--help*.

_NAME_ and _DEVICE_ may be patterns as in a shell, such as _'dummy\*'_.

_TABLE_ is *devices* (or in full *networkdriver-dra-devices*) or *allocations*
(*networkdriver-dra-allocations*); the default is both.

# OPTIONS

*-o*, *--output*=_FORMAT_
	*table* is for people, *wide* has more columns, *name* prints the first column only.
	*json* and *yaml* are for programs: the result of the call to statd, with the fields
	that *--methods* lists, without the rows that a filter excludes; with *watch* it is
	one JSON object per line. *statedb* always prints JSON. *svg* is for *topology*: an
	image of the tree.

*--sort*=_COLUMN_
	Sort the rows by the column with this heading, in natural order (dummy2 before
	dummy10). Otherwise they are sorted by the first column.

*--pod*=_POD_
	With *devices*, *allocations*, *traffic* and *topology*: only the rows of this pod: name, namespace/name,
	UID, or the first 8 characters of the UID. The name may be a pattern, as in the other
	filters. With *multus*: the file with the pod.

*--claim*=_CLAIM_
	The same for a ResourceClaim. With *multus*: a file with ResourceClaims; the option may
	be repeated.

*--pool*=_POOL_
	Only rows of this logical pool.

*--manager*=_TYPE_
	Only rows of this type of device manager, such as _dummy_ or _sr-iov_.

*--driver*=_NAME_
	With *check* and *schema*: the driver whose parameters are meant. The default is
	_networkdriver.cilium.io_.

*--nad*=_FILE_, *--slice*=_FILE_
	With *multus*: a file with NetworkAttachmentDefinitions, and one with ResourceSlices. They
	may be repeated. Each file may have objects of any kind, also that of *--pod*, and _-_ is
	the standard input.

*--pod-resources*=_FILE_
	With *multus*: what the kubelet's pod-resources API answers to _List_ or _Get_, as
	protobuf or JSON, or the socket of the API.

*--checkpoint*=_FILE_
	With *multus*: _/var/lib/kubelet/device-plugins/kubelet_internal_checkpoint_, or a copy of it.

*-n*, *--namespace*=_NAME_
	With *multus*: the namespace of the pod. With *check* and *convert*: that of objects which name none. The default is _default_.

*--namespace-isolation*
	With *convert*: give each network _limits_ that admit only the namespaces of its definitions, as
	_namespaceIsolation_ of Multus does. A definition in _default_ stays open to all; remove the
	limits of those in other _globalNamespaces_. Without the option all namespaces may use a network.

*--kubeconfig*=_FILE_
	With *multus*: how to reach the API server. By default the command uses the files that the
	environment variable _KUBECONFIG_ names, merged as by kubectl, in a container of the cluster its service
	account, or else _~/.kube/config_.

*--kubelet-dir*=_DIR_
	With *multus*: the directory of the kubelet. The default is _/var/lib/kubelet_.

*--generation*=_VERSION_
	With *multus*: which releases of Multus are meant. *now* is for those since September
	2026. *4.1*, *4.2* and *4.3* find the devices of claims by the names of their CDI devices;
	a NetworkAttachmentDefinition then names the DeviceClass (4.1) or the ResourceClaim as its
	resource. *4.3* sorts the devices of all containers together, *4.1* and *4.2* do not sort
	them. Use *4.1* also for Multus 4.2.0 and 4.2.1; these versions find no claim since
	Kubernetes 1.31, whose kubelet does not report the DeviceClass.

	With *4.1*, *4.2* and *4.3* two networks can get the same device if two containers use the
	claim, or if an older *netclaim-draplugind*(8) prepared a claim with several devices. In the
	second case, delete the pod and create it again.

*--policy*
	With *check*: print the limits of the pools as a ValidatingAdmissionPolicy and its binding, in
	YAML or JSON; many limits make several. Nothing is printed if the files have a mistake.

*--expand*
	With *check*: print the configurations with their _networks_ in the long form, and a DeviceClass
	for each network, in YAML or JSON. Nothing is printed if the files have a mistake. The long form
	has no _nodeSelector_, so networks that use one are printed as they are, in a ClusterConfig.

*--from-stdin*
	With *check* and *convert*: read the files from standard input, each after a line with its size in
	bytes, at most 1 MiB. The operands only name them. *kubectl netclaim* uses this.

*--strict*
	With *check*: a warning makes the exit status 1, too.

*-w*, *--watch*
	With *devices* and *allocations*: print lines like the command *watch*, for the rows
	that operands and filters name. With *traffic*: print the table each second, with
	the rates per second instead of the counters.

*--reconnect*
	When watching: wait for statd to start again when it exits, and show the present rows
	again.

*--wait*=_SECONDS_
	With *status*: wait until the node is serving, at most so long, also for statd to
	start. On a terminal, standard error shows meanwhile what is missing. The output and
	the exit status are those of the last state. With *settle*: wait until the daemons can stop,
	at most so long. The default is 0.

*--or-unconfigured*
	With *status --wait*: a node without a configuration also ends the wait, with the exit
	status 0. The DaemonSet's readiness probe has it.

*--no-headers*
	Print tables without headings, and nothing for an empty table.

*--no-trunc*
	Shorten nothing. Otherwise a table that is too wide for the terminal is fitted: UIDs have 8
	characters, a claim has no namespace, and of several addresses one is shown with the number of
	the others, as in _10.0.0.2+1_. Then less important columns are left out, first those with only
	dashes and zeros; *-o wide* keeps them. Then names lose their middle, and a last column of
	text is folded. If that does not suffice lines run over. In a pipe or file nothing is ever
	shortened.

*--color*=_WHEN_
	*always*, *never*, or *auto* (the default): only on a terminal.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

*--methods*
	Show the methods by which the processes call each other: caller, callee, deadline,
	number of file descriptors in each direction, and purpose; with *-o* *json* also the
	fields of parameters and results. Does not connect to statd.

*-h*, *--help*
	Show the options and commands, and exit.

*--version*
	Show the version and exit.

# CONVERSION

*convert* reads _spec.config_ as the plugins do: one plugin or a list, with names in any case.
_docs/multus.md_ is the guide. A remark has the form _FILE:LINE: LEVEL: NAMESPACE/NAME: FIELD: TEXT_;
for a field in _spec.config_ the line is that of _spec.config_. The levels are

_note_
	The field does nothing for the pod, or there is a difference to know.

_incomplete_
	The network lacks something that the definition has. This includes every unknown field, and
	every other chained plugin than tuning, sbr and rdma. Or it lacks something of a policy, or a node
	would refuse it until you edit the output.

_error_
	The definition is invalid or has another main plugin, and gives no network. Or a part of a policy
	is invalid.

There is no remark for a field that is null, for a known one that is empty or switched off, for
_cniVersion_ and _cniVersions_, for a _name_ that equals _metadata.name_, or for the records of the
API server and kubectl in _metadata_.

The output is checked as a node checks its configuration. A conflict between networks, such as a macvlan
and an ipvlan on one parent or more than 256 networks, is _incomplete_ at the later definition.

The output has _multusAnnotation: {enabled: true, besideMultus: true}_ if pods get an IP or MAC address from their annotation:
with _static_ without _addresses_, or the capability _ips_ or _mac_. That is a value of the chart. The _spec_
of a configuration accepts it, but there it has no effect. The chart starts the operator, the DHCP client
and the caller of IPAM plugins for the networks that need them.

## What is carried over

_macvlan_, _ipvlan_, _vlan_
	_master_, _mode_, _mtu_, _vlanId_, and _mac_ of macvlan. _linkInContainer_ is an error.

_bridge_
	_bridge_ (by default _cni0_), _vlan_ and _mtu_. The bridge must exist on the node, for a VLAN with
	_vlan\_filtering_. _isGateway_, _isDefaultGateway_, _ipMasq_, _hairpinMode_, _macspoofchk_,
	_portIsolation_ and _vlanTrunk_ are _incomplete_; _promiscMode_ is a note.

_host-device_
	The first of _device_, _hwaddr_ and _pciBusID_, as the parent of the type _nic_.

_sriov_
	_vlan_, _vlanQoS_, _vlanProto_, _mac_, _spoofchk_, _trust_, _link\_state_, _min\_tx\_rate_ and
	_max\_tx\_rate_; _isRDMA_ as _rdma_. The definition does not name the physical function, so _parent_ is an object
	with _fillIn_, for which the configuration is refused until you replace it. So it is for
	host-device with _kernelpath_ or a resource.

_host-local_
	_subnet_, _rangeStart_, _rangeEnd_, _gateway_ (by default the subnet's first host), and the
	first set of each family in _ranges_.

_whereabouts_
	_range_, _range\_start_, _range\_end_, _exclude_, _gateway_, _addresses_, and the first of each
	family in _ipRanges_. The network has ranges, and does not use whereabouts. Settings in
	_whereabouts.conf_ on the nodes are not read.

_static_
	_addresses_. Without them a pod needs _ips_ in its annotation, or _interface.addresses_ in its claim.
	Either replaces the network's addresses, and keeps its routes.

_dhcp_
	The pod's name as host name. netclaim always asks for the mask, the router, the MTU and the routes of
	option 121, so _request_ is _incomplete_ only with _skipDefault_ or option 33.

another IPAM plugin
	It is kept as _ipam_.

_capabilities_
	_mac_, and _ips_ with _static_.

_routes_
	_dst_, _gw_ (by default the gateway of the address), _priority_, _table_, _scope_, _mtu_ and
	_advmss_. The last five take effect even where the plugin's version ignored them.

_tuning_
	_mac_, _mtu_, _promisc_, _allmulti_, _txQLen_, and each _sysctl_ of _conf_ or _neigh_ with
	_IFNAME_ or a name like _net1_; also from _args.cni_. Of _net.ipv4.conf.all_, the network's interface
	gets _accept\_local_, _arp\_accept_, _arp\_announce_, _arp\_filter_, _arp\_ignore_, _arp\_notify_,
	_log\_martians_, _proxy\_arp_, _route\_localnet_ and _rp\_filter_. These are _incomplete_, because _eth0_
	does not get them.

_sbr_
	As _interface.sourceRoutingOnly_, with the sysctl _accept\_ra: "1"_, since sbr lets a pod follow IPv6
	routers. _table_, _gateways_ and _addSourceHints_ are _incomplete_.

_rdma_
	As the parameter _rdma_, after _sriov_ or _host-device_.

A macvlan, ipvlan or bridge network gets _count: 1_ if it has an IP or MAC address that no annotation can
replace. Nothing stops a second pod on another node from using the same address.

## Names

A network is named after _metadata.name_. Definitions of one name with the same result become one
network; with different results each becomes _NAMESPACE-NAME_. Dots become dashes. A name that is
longer than 40 characters or taken ends in a hash. A note has each changed name.

_definitions_ of a network lists its definitions as _NAMESPACE/NAME_. It has _NAME_ alone, which stands for all
namespaces, if neither the object nor *--namespace* names one, or if there are more than 64.

## Policies

A MultiNetworkPolicy of _k8s.cni.cncf.io/v1beta1_ or _v1beta2_ is for the definitions in its annotation
_k8s.v1.cni.cncf.io/policy-for_, which must be in the input. A name without a namespace is in that of the policy.
The policy is read as a NetworkPolicy: without _policyTypes_ it is for ingress, and for egress if it has such
rules; a pod is allowed what any of its policies allows; an empty _from_, _to_ or _ports_ stands for all.

_ipBlock_, _protocol_, _port_ and _endPort_ are carried over. A port may be a number in quotes. A _cidr_ may be
an address, and its bits behind the length are cleared. The rules of each direction go to one place:

_ingress_ or _egress_ of the network
	If all pods have the same rules, in the namespaces of the network's definitions and of its policies.
	Pods of other namespaces get them too.

_parameters_ of the network
	If these rules are for all pods, and a policy with a _podSelector_ adds to them. The selected pods get a
	template with both. Any claim can replace the network's parameters.

a ResourceClaimTemplate
	Otherwise, one for each definition, namespace and _podSelector_. It includes the namespace's rules for all
	pods. A remark of the level _incomplete_ and the template's annotation _kubernetes.io/description_ name the
	pods that must use it. A pod that matches several selectors needs a template with the rules of all.

Each template is a further YAML document or JSON value after the networks, to be applied with kubectl. It is
for the driver _networkdriver.cilium.io_; edit it if yours has another name.

These parts are left out with a remark. The policy still isolates its pods, so their connections are denied:

- a peer's _podSelector_ and _namespaceSelector_, and a named port;
- a peer, port or rule that is invalid or has an unknown field;
- a rule that loses all its peers or all its ports;
- the rules beyond 256 or beyond 16,384 subnets, exceptions and ports in one direction, and those beyond
  8 KiB of JSON in _parameters_;
- all rules of a policy whose _podSelector_ is invalid, or missing beside an unknown object; it isolates all
  pods of its namespace.

A policy is left out as a whole, and *isolates nothing*, if it cannot be read, if its metadata is invalid, and for
an ipvlan in mode _l3s_. A pod with a filter is refused if it has VFIO or RDMA.

The daemons that enforce policies for Multus differ from a filter:

- An _except_ of a filter limits only its own _ipBlock_. multi-networkpolicy-nftables applies it to the whole rule,
  and multi-networkpolicy-iptables drops its addresses even if a later rule allows them. A note names the
  lists in which another peer allows such addresses.
- multi-networkpolicy-iptables does not isolate ingress for a policy without _policyTypes_ and ingress rules.
- Their options, such as those that accept ICMP, and their custom rules are not read.

## What differs in the pod

- A macvlan or virtual function has a MAC address that is derived from the pod's name, unless the
  definition has _mac_ or the mode _passthru_. Set _interface.stableMAC: false_ to turn that off.
- Without _multusAnnotation_, the interface is _netN_ with the lowest free number.
- The plugin vlan gives a VLAN interface with the parent's MAC address, to one pod on a node. The
  network gives each pod a macvlan in that VLAN.
- The range of host-local is divided among the nodes, unless you add _nodeLocal: true_. No pod gets the
  gateway's or the node's address, or one for which another host answers. Addresses are not always
  given in the same order, and those of Multus's pods are not known.
- The plugins put a default route, also one from DHCP, in front of the pod's own; in IPv6 both share the
  traffic. Without sbr the network gets _interface.defaultRoute: Preferred_, which adds the route as two halves, too.
- Another route to a destination that the pod has already gets a higher metric; with static addresses
  it refuses the pod. With the plugins it has the same metric. A route to the interface's own subnet
  does not replace the direct one, even if it has a gateway.
- Rules keep the node and the cluster on _eth0_ and send answers by the router, and some sysctls have other defaults: see _Routing_ and
  _interfaceSysctlIPv4_ in *netclaim*(5).
- A socket that is bound to the interface's address uses the network's gateway, also without a default
  route. With the plugins its packets leave by _eth0_.
- With sbr the table has another number, and _rp\_filter_ is 2. An IPv6 default route is in that table,
  too; sbr 1.1 leaves it in the main table if _eth0_ has one.
- A port of a bridge has the bridge's MTU unless the definition has _mtu_, and with _vlan_ it is in no
  other VLAN. The plugin's defaults are 1500, and the bridge's default VLAN beside _vlan_.
- A DHCP server sees another client identifier and the pod's name, and its MTU and option 121 are used.
- Networks of the type _sriov_ on one adapter get separate functions, _count_ each; definitions with one
  resource shared all of them. The adapter is brought up, and gets functions if it has none.
- A whole NIC has another alias, and one that the node uses is not offered.

# EXIT STATUS

*0*
	Success.

*1*
	Failure: statd cannot be reached, refuses the request, or exits. From *check*: an object has
	a mistake, or with *--strict* a warning. From *multus*: a network has no device or the wrong one, or the pod does not start.
	From *settle*: the daemons cannot stop yet. From *convert*: a file cannot be read, a definition
	gives no network, a policy is invalid, or there is no definition; the other networks are printed.

*2*
	The command line is invalid. From *check* also: a file cannot be read, or no file has an
	object that netclaim reads.

*3*
	From *status*: the node is not ready, or has no configuration and *--wait* was given without *--or-unconfigured*.
	From *convert*: all definitions give networks, but one of them or a policy is incomplete.

*4*
	From *status*: the node is degraded. From *diagnose*: it has found a fault.

# ENVIRONMENT

*NO_COLOR*, *TERM*
	With *--color*=_auto_ there are no colours if NO_COLOR is set to any value but an
	empty one, or TERM is _dumb_.

*COLUMNS*
	The width of the terminal, instead of what it reports.

# FILES

_/run/netclaim/query.sock_
	The socket of statd for queries. Any client of MessagePack-RPC can use it.

# EXAMPLES

Wait until pods with claims can start:

```
statctl status --wait=60 >/dev/null && echo serving
```

Show which pod has the interface dummy3, and what a pod has:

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

Let editors that use the YAML language server know the parameters. The file with the claims begins
with the comment _# yaml-language-server: $schema=netclaim.schema.json_:

```
statctl schema > netclaim.schema.json
```

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8)
