netclaim(5)

# NAME

netclaim - configuration of a node, and the directory of claims

# DESCRIPTION

*netclaim-statd*(8) reads the node's configuration from a file, and claims from a directory,
into which it also writes. On a node of a cluster, statd reads both from the API server instead.
The format is the same in both cases.

Most configurations need only the section *Networks*. *FILE FORMATS* at the end describes encodings,
spellings and size limits.

This page uses these words:

_device_
	Something that a claim can get: a macvlan, a virtual function (VF) of an SR-IOV adapter, a whole
	NIC, a receive queue. The adapter's own port is its physical function (PF).

_manager_
	The daemon that finds, creates and sets up the devices of one kind.

_pool_
	A named group of a node's devices, with common settings.

_address pool_
	A named source of IP addresses: ranges, a DHCP server or an IPAM plugin.

_network_
	A short form that defines devices, a pool and an address pool at once.

_claim_, _class_
	A ResourceClaim, a DeviceClass.

# CONFIGURATION

The configuration is a CiliumNetworkDriverNodeConfig. Its _metadata_ may have any field, but
only _name_ is read; _status_ is ignored. Elsewhere a field that is not listed here is an error, and so is an
invalid value. Errors name the file, the line and the field. If a file has the configurations of several
nodes, statd uses the configuration that *--node-name* names.

Some settings are valid but almost certainly mistakes: the settings of a manager without _enabled_, a
_filter_ with nothing below it, and a filter entry that no device can match. A node runs with such settings
and reports them in its log and in *statctl status*. *statctl check* warns of them.

```
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-node-1
spec:
  networks:
    - name: lan
      subnet: 192.168.1.0/24
      range: 192.168.1.200-192.168.1.239
```

*netclaim-statd*(8) describes under *CHANGES OF THE CONFIGURATION* how a change takes effect.

_metadata.name_
	The name of the node, which is also the name of its pool in ResourceSlices. If statd
	is started with *--node-name*, the names must be equal.

; begin list: fields spec spec.
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_spec.driverName_ (text)
	The name of the DRA driver and of the NRI plugin: a DNS name of at most 63 characters that begins with a
	letter. The default is _networkdriver.cilium.io_. If you change it, change the driver's RBAC rules and
	admission policies too.

_spec.draRegistrationRetryInterval_ (integer, 1 to 86400)
	The seconds between two attempts to register with the kubelet. The default is 1.

_spec.draRegistrationTimeout_ (integer, 1 to 86400)
	The seconds after which an attempt to register with the kubelet fails. The default is 5.

_spec.draRegistrationMaxAttempts_ (integer, 1 to 1000000)
	The attempts after which *netclaim-draplugind*(8) reports the registration as failed; it continues to
	try. The default is 10.

_spec.networks_ (list of up to 256)
	The networks for pods. Each is a short form of entries in _deviceManagerConfigs_, _pools_ and
	_addressPools_. See *Networks*.

_spec.sharedNetworks_ (boolean)
	The default of _shared_ for the networks that support it. The default is _false_.

_spec.multusAttributes_ (boolean)
	Whether the pool of each network gets _extendedResourceName: DRIVER/NAME_. A pod needs that if it also
	has a device from Multus after 4.3. By default only the networks with _definitions_ get the field, and
	only if _DRIVER/NAME_ has at most 64 bytes.

_spec.multusAnnotation_ (object)
	This field has no effect here: only the chart's value of this name enables the Multus annotation of
	pods.

	The field is accepted because *statctl convert* can print it beside _networks_. *statctl check* warns of
	it in a configuration.

_spec.multusAnnotation.enabled_ (boolean)
	Whether the networks expect addresses from the pods' annotation. The default is _false_.

_spec.multusAnnotation.besideMultus_ (boolean)
	Whether Multus is still installed. The default is _false_.

_spec.deviceManagerConfigs_ (object)
	One section for each device manager. A manager is used if its section has _enabled: true_. See *Device
	managers*.

	The driver is ready when all of these managers have sent their inventory.

_spec.pools_ (list of up to 1024)
	The logical pools in which devices are offered. A device belongs to the first pool whose filter matches
	it: preferred pools first, then in ASCII order of the names. A device in no pool is not offered. See
	*Pools*.

_spec.deviceAttributes_ (list of up to 1024)
	Further attributes of devices for selectors and constraints, such as a rail. The values of an entry
	replace those of the pool and of earlier entries. See *Attributes*.

_spec.addressPools_ (list of up to 1024)
	The sources of IP addresses for pods. A claim names an address pool in _interface.addressPool_, and gets
	an address of each of its families. See *Address pools*.

_spec.clusterSubnets_ (list of up to 32)
	The subnets of the cluster's pods and Services. A pod reaches these subnets through eth0, even if a
	route of a claim covers them.

	See *What stays on eth0*, also for what happens without the field.

_spec.nodesViaEth0_ (boolean)
	Whether pods reach all Nodes and the API server through eth0, even if a claimed interface's subnet or
	routes cover their addresses. It needs netclaim's operator. By default they do, except by an interface
	with RDMA.

	See *Other nodes on eth0*.

_spec.clusterID_ (text)
	A DNS name from which _interface.stableMAC_ derives MAC addresses. It must be the same on all nodes, and
	differ between clusters in one network. The default is the UID of the cluster's system namespace, or on
	a host the host's name.

	That namespace is _kube-system_. Its UID is read when the first claim needs it. If claims are read from
	files, the default is the node's name, and on a standalone host that name together with
	_/etc/machine-id_. To move a service between standalone hosts with its MAC address, give the hosts the
	same _clusterID_.

_spec.deviceTaints_ (object)
	The effects of the taints of devices with faults: _None_ for no taint, _NoSchedule_ for no further
	claims, or _NoExecute_ to evict pods too. See *Taints of devices*.

; end list

## Networks

A network stands for an entry in a manager's section, a preferred pool and an address pool. All three
have the network's name. *statctl check --expand* prints them, and _docs/networks.md_ has examples.
A field that a pool or an address pool has too follows the rules under *Pools* or *Address pools*.

; begin list: fields spec.networks[]
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_name_ (text, up to 40 bytes, required)
	The name by which pods ask for the network, in lowercase letters, digits and dashes. Its pool and its
	address pool have this name too.

	No other network or pool may have the same name. If the network has addresses of its own, no address
	pool may have the name either. In a ClusterConfig, several entries may have the same name if their
	_nodeSelector_ differs; a node gets the first entry that selects it.

_nodeSelector_ (object)
	In a ClusterConfig: the nodes that get this entry, by default all nodes. Write either labels with their
	values, as in a pod, or _matchLabels_ and _matchExpressions_.

	The operator applies the selector. A node refuses a NodeConfig that has this field.

_definitions_ (list of up to 64)
	NetworkAttachmentDefinitions, each as _NAMESPACE/NAME_, or as _NAME_ for that name in all namespaces. A
	pod that names one of them in the annotation of Multus gets this network.

	The chart uses the list if its value _multusAnnotation_ is enabled. The list also turns on
	_spec.multusAttributes_ for the network.

_replacesResource_ (text)
	The resource of a device plugin, such as _intel.com/sriov\_netdevice_, that the network's pods request
	beside their annotation of Multus. The chart's admission policy removes that request. By default none is
	removed.

_type_ (_macvlan_, _ipvlan_, _bridge_, _sriov_, _nic_ or _infiniband_)
	What a pod gets: _macvlan_, the default; _ipvlan_; _bridge_, a veth on an existing bridge of the node;
	_sriov_, a VF; _nic_, a whole NIC; or _infiniband_, an InfiniBand VF with its RDMA device.

	*netclaim-dmgr-macvlan*(8) describes bridges. The other fields treat _infiniband_ like _sriov_, but it
	has no _vlan_, _dhcp_, _antiSpoofing_ or MAC address.

_parent_ (text, up to 127 bytes)
	An interface of the node, given by its name, a pattern or its MAC address. For _macvlan_ and _ipvlan_
	the default is the interface of the default route. The other types have no default. For _sriov_,
	_infiniband_ and _nic_ it can be a PCI address. For the first two it can end in the numbers of the
	network's VFs, as in _ens2f0#4-7_.

	For _nic_ it can also be a PCI address or a pattern of PCI addresses. Such a pattern needs the domain
	or the dot before the function; otherwise it is taken for MAC addresses. For _macvlan_, _ipvlan_ and
	_bridge_ exactly one interface must match; _sriov_ and _nic_ use all interfaces that match.

_vlan_ (integer, 1 to 4094)
	The VLAN of the network's pods, by default none. Not for _nic_. For _bridge_ the bridge must filter
	VLANs.

_mtu_ (integer, 68 to 65535)
	The MTU of the pods' interfaces, at most the MTU of the parent. By default netclaim sets none.

	The field stands for _parameters.interface.mtu_. A network that has both must give them the same value.

_count_ (integer, 1 to 4096)
	The number of devices on a node, by default 64. For _sriov_ and _infiniband_ it is the number of VFs on
	each adapter, by default all that the adapter has, or 8. If _parent_ has a range of VFs, it counts all
	VFs of the adapter. Not for _nic_.

	If the networks would exceed the node's limit of 4096 devices with the default, they get equal shares of
	the devices that are left.

	In the mode _passthru_ the default is 1.

	For _sriov_: if several networks have the identical _parent_, the first network gets the first VFs, and
	the second network the next VFs; the default is 8 each. These VFs come after the last range that a
	_parent_ names on that adapter. Networks with one _vfPool_ count as one network. If only one network has
	that _parent_, it gets all VFs by default. On an adapter without VFs, netclaim creates the VFs that the networks need, by
	default 8 for each network, and brings the PF up.

_shared_ (boolean)
	With _true_, a node publishes one device in place of one for each pod, which costs the control plane far
	less. It needs Kubernetes 1.36. Not for _sriov_, _nic_ and the mode _passthru_. The default is the value
	of _sharedNetworks_.

	The device is _NAME-shared_, in place of _NAME-0_, _NAME-1_ and so on. Up to _count_ claims can use that
	device. Each resource limit or request can then get only one interface; a pod that asks for more in one
	limit or request stays Pending.

	Changing the field does not disturb pods that run or are scheduled, and these pods count against
	_count_. If the API server lacks the feature _DRAConsumableCapacity_, the node publishes the numbered
	devices, and *statctl status* reports that.

_subnet_ (text)
	The subnet from which pods get addresses, such as _192.168.1.0/24_. There is no default.

_range_ (text)
	The addresses for pods, written as _192.168.1.200-192.168.1.239_, as _192.168.1.200-239_, as a CIDR or
	as one address. By default pods can get any address of the subnet except the gateway, the first host
	address and, in IPv4, the last host address.

	Routers usually have those two addresses. In a /30 or /31 they are not left out.

_exclude_ (list of up to 256)
	Addresses that this network's pods do not get, each written like a _range_.

	The entries may split the network's ranges into at most 64 pieces. They do not apply to the range of a
	StatefulSet.

_address_ (text)
	Instead of _range_: one fixed address, such as _192.168.1.53/24_, which other networks leave out. There
	is no default.

	If _subnet_ is given, the prefix length can be omitted. If a network has only one address of a family,
	that address is a _fixed address_, even if it is written as a _range_. No other network of its address
	space gives a fixed address to a pod.

_gateway_ (text)
	The address of the router, for answers to other subnets and for routes that name no gateway. It applies
	to all interfaces in its subnet, whatever the source of their addresses. The network's ranges leave it
	out. There is no default.

	The gateway needs no _subnet_. It applies to addresses from a range, DHCP, an IPAM plugin, a claim or an
	annotation. An interface uses it only if the gateway is in the subnet of one of its addresses, or is
	link-local in IPv6. A _gateway_ in the address's own range comes first. With _dhcp_ or _ipam_, the network's
	gateway replaces the offered router, also in the default route. For IPv4 and IPv6 together, use _gateways_
	instead.

	A static address also gets the _gateway_ of the network's ranges for its subnet, but not the network's
	_routes_. *Routing* says which router is used without a gateway.

_ranges_ (list of up to 63)
	Further ranges, such as one of IPv6 or one for a StatefulSet. They are used before _subnet_. See
	*Ranges*.

_dhcp_ (boolean)
	With _true_, addresses come from a DHCP server, which receives the pod's name as the host name. The
	default is _false_.

_dhcpHostName_ (_pod_, _podAndNamespace_ or _none_)
	With _dhcp_: the host name that the server gets. It is the pod's name with _pod_, the default, and
	_POD-NAMESPACE_ with _podAndNamespace_.

_dhcpClientID_ (_duid_ or _mac_)
	With _dhcp_: the client identifier, by default _duid_. Use _mac_ for a server that otherwise ignores
	reservations by MAC address, such as that of Windows.

_routerAdvertisements_ (boolean)
	Whether the network's pods take IPv6 router advertisements. By default they do, unless they have only
	IPv4 addresses.

	_false_ stands for the sysctl _accept\_ra: "0"_, and _true_ for _"2"_, which also works in a pod that forwards.

_advertisedRoutes_ (boolean)
	With _true_, the network's pods take the routes to other IPv6 subnets, up to /64, from router
	advertisements (RFC 4191). Matter needs them to reach a Thread network. The default is _false_.

	_true_ stands for the sysctl _accept\_ra\_rt\_info\_max\_plen: "64"_.

_addressPool_ (text)
	The address pool, or the other network, from which the addresses come. There is no default.

	The operator uses the field too: it moves a network's ranges to _addressPools_ to divide them, and
	writes _addressPool_ in their place.

_ipam_ (object)
	Instead of ranges: the object _ipam_ of a CNI network configuration, with the _type_ of an IPAM plugin
	and the plugin's settings. The node must run *netclaim-ipam-cni*(8).

_routes_ (list of up to 64)
	The routes of pods whose claims have no _routes_ of their own. See *Routing*.

_discovery_ (boolean)
	With _true_, an interface with an IPv4 address also gets routes to 224.0.0.0/4 and 255.255.255.255, for
	mDNS, SSDP and Wake-on-LAN. The default is _false_.

_conflictDetection_ (boolean)
	Whether netclaim asks other hosts for an address before a pod gets it. By default it asks for each
	address. With _true_, the pod also waits for a carrier.

_nodeLocal_ (boolean)
	With _true_, each node has a network of its own: the operator does not divide the ranges, and an overlap
	is not reported. The default is _false_.

_addressesPerNode_ (integer, 1 to 65536)
	How many addresses of each family the operator gives each node from the ranges. By default a node's part
	grows with its use.

_reconcilerDisabled_ (boolean)
	Confirms that the reconciler of whereabouts does not run in the cluster. With _false_, the default, that
	plugin gives no address, because the reconciler would free the addresses of running pods.

_addressSpace_ (text, up to 253 bytes)
	A name for a separate network, which may give out the same addresses as networks with another name or
	with none. By default all are in one space.

_mode_ (text)
	For _macvlan_: _bridge_, the default, _private_, _vepa_, _source_ or _passthru_. For _ipvlan_: _l2_, the
	default, _l3_ or _l3s_. Not for the other types.

	See *CONFIGURATION* in *netclaim-dmgr-macvlan*(8).

_hostAccess_ (boolean)
	With _true_, the node can reach the network's macvlan pods at their addresses. The default is _false_.

	Not for _bridge_, _sriov_ and _nic_. See *HOST ACCESS* in *netclaim-dmgr-macvlan*(8).

_vfPool_ (text, up to 40 bytes)
	A name for VFs that several networks or pools share. The node publishes these VFs once, with this name
	as their attribute _pool_. A pod gets any free one, with the settings of the network or pool that its
	class names in the parameter _pool_. By default the VFs are not shared.

_resourceName_ (text)
	A resource name, like _intel.com/sriov_, after which the PCIDEVICE variables of containers are named.
	There is no default. It is required with _attach: multus_: a NetworkAttachmentDefinition names it in its
	annotation _k8s.v1.cni.cncf.io/resourceName_.

_memlockLimit_ (text)
	RLIMIT\_MEMLOCK of the containers that have one of the devices: _unlimited_, or a quantity of at least
	_8Mi_. By default the limit is not changed.

_parameters_ (object)
	Defaults for the parameters of the devices. The parameters of a class or claim override them. See
	*Parameters*.

	By default _parameters_ has _podIfName: net%d_ and the network's addresses and VLAN. It also has
	_interface.stableMAC_ by default for the types _sriov_ and _bridge_, for _macvlan_ except in mode
	_passthru_, and for _ipvlan_ with _dhcp_. For _infiniband_ it has _rdma: true_ by default. Writing
	_driver: vfio-pci_ into _parameters_ also allows that driver.

_gateways_ (list of up to 2)
	The addresses of the routers, one of IPv4 and one of IPv6. Each is the router of all interfaces in its
	subnet, whatever the source of their addresses, unless their range has a gateway. A network with one
	router can have _gateway_ instead. There is no default.

_dnsServers_ (list of up to 3)
	The addresses of the DNS servers for commands and services on a host without Kubernetes. By default they
	use those of their DHCP lease, or else those of the host. Pods do not use them.

_limits_ (list of up to 1024)
	What claims may do with the devices; by default everything. The entry that names a claim's namespace
	applies, or else the entry without _namespaces_. If both are missing, the claim is refused. See
	*Limits*.

_ingress_ (list of up to 256)
	The only connections that pods accept through these devices, as in a NetworkPolicy. An empty list allows
	none. By default all are allowed. A claim can only narrow them. See *Packet filters*.

_egress_ (list of up to 256)
	The only connections that pods may open through these devices, as in a NetworkPolicy. An empty list
	allows none. By default all are allowed. A claim can only narrow them. See *Packet filters*.

_antiSpoofing_ (boolean)
	Whether a device sends only from its own MAC and IP addresses, and sends no router advertisements or
	DHCP offers. By default that holds for each pod without NET\_ADMIN, where it is possible. With _true_ it
	holds for all pods, and a device without it is refused.

_macSpoofCheck_ (boolean)
	With _true_, the frames that _antiSpoofing_ does not check, such as those of a virtual machine, must
	have the device's MAC address. The default is _false_.

_watch_ (boolean)
	With _false_, the node does not check running pods again and again. It then notices no silent router, no
	address that another host takes later, and no removed address or filter. The default is _true_.

; end list

## Device managers

These are in _spec.deviceManagerConfigs_.

; begin list: fields spec.deviceManagerConfigs
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_dummy_ (object)
	Dummy interfaces, which are created on demand and need no hardware; see *netclaim-dmgr-dummy*(8).

_dummy.enabled_ (boolean)
	Whether the manager is used. The default is _false_.

_dummy.count_ (integer, 0 to 4096)
	The number of interfaces to offer, named dummy0, dummy1 and so on. The default is 0.

_sriov_ (object)
	The VFs of SR-IOV adapters, and whole NICs. See *CONFIGURATION* in *netclaim-dmgr-sriov*(8).

_rxQueue_ (object)
	Receive queues of network adapters, each of which is leased to one pod; see *netclaim-dmgr-rxqueue*(8).

_rxQueue.enabled_ (boolean)
	Whether the manager is used. The default is _false_.

_rxQueue.ifaces_ (list of up to 1024)
	The adapters whose queues are offered, with one device for each adapter.

_rxQueue.ifaces[].ifName_ (text, required)
	The name of the adapter's interface on the host.

_rxQueue.ifaces[].count_ (integer, 1 to 4095)
	The number of receive queues to reserve for pods, the highest first. At least one more queue must be
	active. The default is 1.

_rxQueue.ifaces[].headerSplit_ (boolean)
	Turns on the ethtool setting _tcp-data-split_, for zero-copy receive with io\_uring. The default is
	_false_.

_rxQueue.ifaces[].headerSplitThreshold_ (integer, 0 to 65535)
	Packets with fewer bytes are not split (_hds-thresh_). The default is 0, which io\_uring needs.

_macvlan_ (object)
	The macvlan, ipvlan and VLAN interfaces on interfaces of the host, and the ports of its bridges. See
	*CONFIGURATION* in *netclaim-dmgr-macvlan*(8).

; end list

## Pools

A device belongs to the first pool whose filter matches it. Pools with _preferred: true_ are tried first, then
the other pools, each group in ASCII order of the names. statd logs a device that matches several pools of the same
group. A device in no pool is not offered. While a claim has a device, the device stays in the pool from which it
was prepared, even if the filters change.

A filter can have any of the following lists. A device matches if it is in every list that is not empty.
A pool without a filter matches no device, and a pool with an empty filter (_{}_) matches
all devices. If a pool gets no device, *statctl pools*, the log and the status of the configuration say
which list refuses which value.

; begin list: fields spec.pools[].filter filter.
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_filter.deviceManagers_ (list of up to 4096)
	Types of managers: _dummy_, _sr-iov_, _rxQueue_ or _macvlan_.

_filter.ifNames_ (list of up to 4096)
	Names of interfaces on the host, or patterns. VFs also match by their alternative names, and whole NICs
	by their MAC addresses.

_filter.pfNames_ (list of up to 4096)
	Names, alternative names, MAC addresses, PCI addresses or patterns of PFs. _pf0#0-3,7_ selects some of
	the VFs of pf0. The list is ignored for dummy interfaces.

_filter.parentIfNames_ (list of up to 4096)
	Names of the parents of macvlan, ipvlan and VLAN interfaces. The list is ignored for VFs and whole NICs.
	Other devices never match.

_filter.pciAddrs_ (list of up to 4096)
	PCI addresses, like _0000:03:00.1_, or patterns. Dummy interfaces never match.

_filter.vendorIDs_ (list of up to 4096)
	PCI vendor IDs, like _0x15b3_. Dummy interfaces never match.

_filter.deviceIDs_ (list of up to 4096)
	PCI device IDs, like _0x1018_. Dummy interfaces never match.

_filter.drivers_ (list of up to 4096)
	Kernel drivers, like _mlx5\_core_ or _vfio-pci_. Dummy interfaces never match.

_filter.groups_ (list of up to 4096)
	Values of _group_ in the entries of the manager macvlan. Other devices never match.

; end list

An entry of _ifNames_, _pfNames_ or _pciAddrs_ can be a pattern as in *glob*(7), like _ens2f\*_,
_ens2f\*#0-3_ or _0000:3b:\*_. A pattern of addresses must contain a colon.

Whole NICs are compared in the same way as VFs. The devices of the manager _macvlan_ are compared with
_deviceManagers_, _ifNames_, _parentIfNames_ and _groups_, and match no other list.

A pool has these fields:

; begin list: fields spec.pools[]
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_name_ (text, required)
	The unique name of the pool: at most 64 characters, without a slash. DeviceClasses select its devices by
	their attribute _pool_.

_filter_ (object)
	The devices of the pool: a device matches if it is in every list that is not empty. A pool without a
	filter matches no device, and an empty filter matches all devices.

_attach_ (_netclaim_ or _multus_)
	What moves the pool's devices into the pod: _netclaim_, the default, or _multus_, a CNI plugin that
	Multus calls.

	With _multus_, netclaim sets up the port and the driver, publishes the attributes by which Multus finds
	the device, and restores the device after the pod has ended. A claim for such a device can have the
	parameters _vlan_, _vf_, _ethtool_, _driver_, _addVhostMount_, _rdma_ and _rdmaUmad_. All other settings
	belong in the NetworkAttachmentDefinition.

_multusContract_ (_attributes_ or _cdi_)
	Where Multus reads which device a pod has: in the _attributes_ of the ResourceSlice, the default, or for
	Multus 4.2.2 to 4.3 with _cdi_ in the names of CDI devices.

	A claim cannot mix devices of a _cdi_ pool with devices of another pool.

_extendedResourceName_ (text, up to 64 bytes)
	The extendedResourceName of the pool's DeviceClass. With it, the devices get the attributes that Multus
	after 4.3 demands of a pod's extended resources. Not with _attach: multus_. There is no default.

	The pool's devices get the attributes _k8s.cni.cncf.io/resourceName_ and _k8s.cni.cncf.io/deviceID_, and
	netclaim still attaches them. Multus after 4.3 needs these attributes if a pod has both this resource in
	its limits and a NetworkAttachmentDefinition with a _resourceName_; otherwise Multus refuses the pod.

_offer_ (list of up to 4)
	What the pool offers of SR-IOV adapters: a list of _virtualFunctions_, the default, _physicalFunctions_
	and _infiniBandFunctions_. A pool whose list has only _nics_ takes no VF or PF. _physicalFunctions_
	needs the feature gate DRAPartitionableDevices.

	A claim for a PF gets the whole port. It cannot get the PF while another claim has one of its VFs: see
	*PHYSICAL FUNCTIONS* in *netclaim-dmgr-sriov*(8). Every pool can take whole NICs.

_driver_ (text)
	With _vfio-pci_, each VF or whole NIC is bound to that driver while a claim has it. By default it keeps
	its own driver.

_allowedDrivers_ (list of up to 1)
	If this list has _vfio-pci_, a claim may ask for that driver with its parameter _driver_. By default the
	list is empty.

_vfioInterface_ (_group_ or _cdev_)
	Which VFIO device files containers get: those of the _group_, the default, or with _cdev_ those for
	iommufd.

_allowNoIOMMU_ (boolean)
	Whether a VF or NIC without an IOMMU may be bound to vfio-pci and given to containers. Such a pod can
	write to all memory of the node. Only with _vfioInterface: group_. The default is _false_.

_addVhostMount_ (boolean)
	Whether containers get /dev/vhost-net and /dev/net/tun, unless the parameter of this name is set. The
	default is _false_.

_rdma_ (boolean)
	Whether pods get the RDMA device of their VF or NIC, unless the parameter of this name is set. Not with
	_driver_. The default is _false_.

	This _rdma_ applies to VFs and NICs only; for a macvlan or ipvlan set _rdma_ in _parameters_.

_preferred_ (boolean)
	With _true_, the pool takes its devices before the other pools. The default is _false_.

_vfPool_ (text, up to 40 bytes)
	A name for VFs that several networks or pools share. The node publishes these VFs once, with this name
	as their attribute _pool_. A pod gets any free one, with the settings of the network or pool that its
	class names in the parameter _pool_. By default the VFs are not shared.

_resourceName_ (text)
	A resource name, like _intel.com/sriov_, after which the PCIDEVICE variables of containers are named.
	There is no default. It is required with _attach: multus_: a NetworkAttachmentDefinition names it in its
	annotation _k8s.v1.cni.cncf.io/resourceName_.

	See *Files and variables in containers*.

_memlockLimit_ (text)
	RLIMIT\_MEMLOCK of the containers that have one of the devices: _unlimited_, or a quantity of at least
	_8Mi_. By default the limit is not changed.

	If a container has several limits, including its own, the highest applies. *netclaim-nrihookd*(8) sets
	the limit.

_parameters_ (object)
	Defaults for the parameters of the devices. The parameters of a class or claim override them. See
	*Parameters*.

	Their names are case-sensitive here. If a class or claim chooses its own source of addresses, the pool's
	_addresses_, _addressPool_ and _addressing_ are all ignored. Setting _addresses_, _addressPool_, or an
	_addressing_ other than _Static_ counts as such a choice. _final: [interface.addressPool]_ in _limits_
	forbids the choice.

_gateways_ (list of up to 2)
	The addresses of the routers, one of IPv4 and one of IPv6. Each is the router of all interfaces in its
	subnet, whatever the source of their addresses, unless their range has a gateway. A network with one
	router can have _gateway_ instead. There is no default.

_dnsServers_ (list of up to 3)
	The addresses of the DNS servers for commands and services on a host without Kubernetes. By default they
	use those of their DHCP lease, or else those of the host. Pods do not use them.

_limits_ (list of up to 1024)
	What claims may do with the devices; by default everything. The entry that names a claim's namespace
	applies, or else the entry without _namespaces_. If both are missing, the claim is refused. See
	*Limits*.

_ingress_ (list of up to 256)
	The only connections that pods accept through these devices, as in a NetworkPolicy. An empty list allows
	none. By default all are allowed. A claim can only narrow them. See *Packet filters*.

_egress_ (list of up to 256)
	The only connections that pods may open through these devices, as in a NetworkPolicy. An empty list
	allows none. By default all are allowed. A claim can only narrow them. See *Packet filters*.

_antiSpoofing_ (boolean)
	Whether a device sends only from its own MAC and IP addresses, and sends no router advertisements or
	DHCP offers. By default that holds for each pod without NET\_ADMIN, where it is possible. With _true_ it
	holds for all pods, and a device without it is refused.

	See *Anti-spoofing*.

_macSpoofCheck_ (boolean)
	With _true_, the frames that _antiSpoofing_ does not check, such as those of a virtual machine, must
	have the device's MAC address. The default is _false_.

	Unlike _antiSpoofing: true_, which includes this check, it lets a virtual machine behind a bridge in the pod
	use that MAC address. It has the same requirements and limits.

_watch_ (boolean)
	With _false_, the node does not check running pods again and again. It then notices no silent router, no
	address that another host takes later, and no removed address or filter. The default is _true_.

_attributes_ (object)
	Further attributes of the pool's devices: up to 16 names, each with a text, a whole number or a boolean.

	See *Attributes*.

; end list

Two pools cannot have the same name, nor the same interface name or PCI address in their
filters.

## Limits

_limits_ of a pool or network is a list of entries. The entry whose _namespaces_ contains the claim's namespace
applies. If there is no such entry, the entry without _namespaces_ applies. If that is missing too, the claim is
refused. The commands of *netclaim-run*(1) have the namespace _netclaim-run_. _docs/limits.md_ has examples.

By default a claim cannot do the following, and neither can the pod's annotation of Multus. The list in brackets allows it, and so
does the empty entry _{}_. This list does not apply to a command, but the rules under *Address conflicts* do.

- Change _vlan_ or _vf.vlanProto_ in a network, or if its pool, class or device has a VLAN (_vlans_ or _parameters_).
- Change another field of _vf_ that its pool or class has (_parameters_).
- Name an address pool that another network or pool uses, and its own does not (_addressPools_).
- Set a MAC address that is not locally administered (_parameters_).
- Turn on the sysctls _forwarding_, _force\_forwarding_, _proxy\_arp_ or _proxy\_arp\_pvlan_ (_parameters_).
- Add a proxy neighbor (_subnets_ or _parameters_).

*Address conflicts* has the rules for static addresses. The admission policy checks none of these defaults.

An entry can have the following lists. An absent list restricts nothing further, and an empty list allows nothing. The
exception is _final_, which lists what is forbidden.

; begin list: fields spec.pools[].limits[]
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_namespaces_ (list of up to 1024)
	The namespaces to which the entry applies. By default it applies to those that no other entry names.

_vlans_ (list of up to 128)
	The VLANs in which a device may be, like _100_ and _200-299_; by default all. A device without a VLAN
	counts as VLAN 0, which must be listed too.

	The limit also applies to a VLAN that the configuration gives to a macvlan or ipvlan. If a claim has no
	VLAN, its VF is taken out of any VLAN that the VF had before.

_addressPools_ (list of up to 128)
	The address pools that _interface.addressPool_ may name: by default all, or none if the entry has
	_subnets_.

	To allow DHCP, list an address pool that has _dhcp_.

_subnets_ (list of up to 128)
	The subnets in which static addresses, and the addresses of proxy neighbors, may be: by default all, or
	none if the entry has _addressPools_.

_parameters_ (list of up to 128)
	The parameters that a claim may set, like _podIfName_, _interface.mtu_ or _ethtool_; by default all.

_final_ (list of up to 128)
	The parameters that a claim must omit, so that the value of the class, the value of the pool or the
	default applies. By default there are none.

; end list

_parameters_ and _final_ apply to the claim only. _vlans_, _addressPools_ and _subnets_ also apply to the values of
a DeviceClass, because a tenant can name any class.

An entry _limits addresses_ if it has _addressPools_ or _subnets_. If it has only one of these lists, the other list
counts as empty. Such an entry also has these effects:

- _addressing: DHCP_, _SLAAC_ and _Inherit_ are refused, and so are the sysctls _proxy\_arp_,
  _proxy\_arp\_pvlan_ and _autoconf_ unless they are 0.
- The interface takes no address from router advertisements.
- A claim cannot set _interface.hardwareAddr_, _interface.stableMAC_, _vf.mac_ or _vf.guid_, with which it could
  take another host's traffic. To allow such a parameter, list it in _parameters_.

If an entry limits addresses or has _vlans_, two more parameters are refused in a claim:

- _rdma_ for a macvlan or ipvlan, because the parent's RDMA device can send from any address of the parent. To allow
  it, list _rdma_ in the entry's _parameters_, or set it in the pool's _parameters_. Only the node checks this rule;
  the admission policy does not.
- _rxQueue.netkit_, because AF\_XDP can then send any frame. _parameters: [rxQueue]_ allows it, and
  _final: [rxQueue.netkit]_ always forbids it in a claim. A DeviceClass that sets it gives it to every tenant.

In _parameters_ and _final_, a parameter is written as one name or two: _vlan_, _vf_, _vf.trust_,
_interfaceSysctlIPv4.arp\_filter_. A parameter with several spellings counts as its main spelling:

- _vf.vlan_ counts as _vlan_. So _parameters: [vf]_ does not allow _vf.vlan_, but _final: [vf]_ forbids both
  _vf.vlan_ and _vlan_.
- _vf.mac_ and _interface.stableMAC_ count as _interface.hardwareAddr_.
- _interface.name_, and _ifName_ of a VfConfig, count as _podIfName_.
- _ipv4Addr_ and _ipv6Addr_ count as _interface.addresses_.
- _interface.forwarding_ counts as the sysctls that it sets.

The node applies the limits of the pool that has the device when the claim is prepared. A shared device stays in
its pool while any claim has it. If any pool has limits, the node refuses a device that is no longer in any pool.
If the DeviceClass has the parameter _pool_, the node also refuses a device that has moved to another pool.

*statctl check* and the admission policy of *statctl check --policy* find the pool of a request through its
DeviceClass. They use a selector that requires _pool == "NAME"_, or else the class name _NAME_ or _NAME.DRIVER_.
*statctl check* warns of a class that does not select exactly one pool; only the node checks the claims of such a
class. If two configurations have different limits for pools of the same name, both limits are applied.

A prepared claim keeps its device and settings when the limits change, also after a restart. If the claim would
now be refused, its pod gets the Event _OutsideLimits_, and the log and *statctl status* name it. This later check
is not complete. If a device has both static addresses and addresses from a pool or DHCP, it covers at most the first static
address. After a reboot of the node, the whole claim is checked again, and a pod outside the limits does not start.

## Attributes

The field _attributes_ of a pool gives all its devices further attributes, for the selectors and constraints of
claims. Each entry of the list _spec.deviceAttributes_ does the same for the devices that its _filter_
matches. The values of an entry replace the values of the pool and of earlier entries.

```
deviceAttributes:
  - filter: {pfNames: [ens1f0]}
    attributes: {rail: 0, example.com/switch: tor-7}
```

; begin list: fields spec.deviceAttributes[] deviceAttributes[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_deviceAttributes[].filter_ (object, required)
	The devices that get the attributes, selected as by the filter of a pool. See *Pools*.

_deviceAttributes[].attributes_ (object, required)
	Up to 16 names, each with a text, a whole number or a boolean.

; end list

A map has at most 16 attributes. A name has up to 32 letters, digits and underscores, and may have a
domain; a value is a text of up to 64 bytes, a whole number or a boolean. These attributes do not replace
an attribute that netclaim publishes. A device has room for 32 attributes and capacities. If there are more,
the manager's last attributes are left out of the ResourceSlice, and *statctl devices* names them.
The metadata file of a claim has all attributes.

## Address pools

A claim gets its addresses from the address pool that its parameter _interface.addressPool_ names, and
keeps them as long as it has its device. An address pool has exactly one of _ranges_, _ipam_ and _dhcp_.

; begin list: fields spec.addressPools[]
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_name_ (text, required)
	The unique name of the address pool: at most 64 characters, without a slash.

_ranges_ (list of up to 576)
	The parts of subnets from which pods get addresses. A pod gets one address of each family, from the
	first range with a free address. See *Ranges*.

_dhcp_ (object)
	Instead of _ranges_: addresses come from a DHCP server in the device's network. The object may be empty.
	The node must run *netclaim-ipam-dhcp*(8).

	That daemon also renews the lease. A pod gets the server's routes if neither its claim nor the address
	pool has routes, and the server's MTU if its claim sets none and the device allows that MTU.

_dhcp.sendHostName_ (boolean)
	With _true_, the server gets the pod's name, and the lease of a StatefulSet's pod with a fixed MAC
	address is kept for its successor. The default is _false_.

	*netclaim-ipam-dhcp*(8) has the conditions.

_dhcp.hostName_ (_pod_, _podAndNamespace_ or _none_)
	Instead of _sendHostName_: the host name that the server gets. It is the pod's name with _pod_, and
	_POD-NAMESPACE_ with _podAndNamespace_. Leases are kept as with _sendHostName_. By default no name is
	sent.

_dhcp.clientID_ (_duid_ or _mac_)
	The client identifier: _duid_ as in RFC 4361, the default, or _mac_ for the MAC address alone.

_ipam_ (object)
	Instead of ranges: the object _ipam_ of a CNI network configuration, with the _type_ of an IPAM plugin
	and the plugin's settings. The node must run *netclaim-ipam-cni*(8).

	A pod gets all addresses that the plugin returns. It gets the plugin's routes if neither its claim nor
	the pool has routes. With _ipam_, the name of the pool consists of letters, digits, '.', '\_' and '-'.

_routes_ (list of up to 64)
	The routes of pods whose claims have no _routes_ of their own. See *Routing*.

_discovery_ (boolean)
	With _true_, an interface with an IPv4 address also gets routes to 224.0.0.0/4 and 255.255.255.255, for
	mDNS, SSDP and Wake-on-LAN. The default is _false_.

	Programs that choose no interface then use this one for these protocols. The two routes are added to
	those of the address pool, the plugin or the DHCP server, also with _routes: []_ in the address pool.
	The parameter _routes_ replaces them.

_conflictDetection_ (boolean)
	Whether netclaim asks other hosts for an address before a pod gets it. By default it asks for each
	address. With _true_, the pod also waits for a carrier.

	See *Address conflicts*.

_nodeLocal_ (boolean)
	With _true_, each node has a network of its own: the operator does not divide the ranges, and an overlap
	is not reported. The default is _false_.

_addressesPerNode_ (integer, 1 to 65536)
	How many addresses of each family the operator gives each node from the ranges. By default a node's part
	grows with its use.

_reconcilerDisabled_ (boolean)
	Confirms that the reconciler of whereabouts does not run in the cluster. With _false_, the default, that
	plugin gives no address, because the reconciler would free the addresses of running pods.

	The reconciler frees every address that is missing from the pod's annotation
	_k8s.v1.cni.cncf.io/network-status_, so other pods get the addresses of running pods. The nodes do not
	write that annotation, because each node would need the permission to change every pod.

_addressSpace_ (text, up to 253 bytes)
	A name for a separate network, which may give out the same addresses as networks with another name or
	with none. By default all are in one space.

	The value is a name of up to 253 letters, digits, '.', '\_' and '-'. With _dhcp_ or _ipam_, the field
	only lets two devices of a node have the same address. Two networks with a common subnet in different
	spaces must differ in _parent_ or _vlan_, and only one of them can have _hostAccess_. If an address of a
	named space is probed, see *Address conflicts*, the pod's device sends the probe, because the node's
	link may lead to another network. Running pods keep their addresses when the field changes.

_withoutPart_ (list of up to 576)
	Set by the operator in a NodeConfig: the subnets in which the operator has no address left for the node.

_subnets_ (list of up to 1152)
	Set by the operator in a NodeConfig: the subnets and gateways of the whole address pool. The node gives
	out no address from them. See *Ranges*.

	The field is left out if the node's _ranges_ have them all.

; end list

A route of an address pool without a _gateway_ uses the gateway of the range, the network or the plugin. In these cases
such a route uses no gateway, and its destination is on the link:

- The address pool has _dhcp_, and the network has no _gateway_. Use _viaRouter_ for the router of the lease.
- The route has _scope: 253_ or _onLink_.
- The destination is a multicast group, lies in the interface's subnet, or is the gateway of another route.

Each node gives out addresses by itself, so the ranges of two NodeConfigs must not overlap, except those of
StatefulSets. If they do, the
node that was configured last gets the condition _AddressesUnique_ with the value _False_, which names the other
node, and *statctl status* has a note. *statctl check* finds overlaps among the files that it is given.
*netclaim-operatord*(8) divides the ranges of a ClusterConfig among its nodes.

A static address of a claim is not given to another pod of the same node.

A pod that is created again under its name, or uses the same claim, gets its last address on that node if the
address is free. This is not guaranteed: statd remembers only the last 2048 freed addresses, forgets them when it
restarts, and the operator may move a free address to another node. Other pods first get addresses that have never
been used, and then the address that has been free the longest. On a host without Kubernetes, a name keeps its
address also over a reboot, see *netclaim-run*(1).

```
  addressPools:
    - name: storage
      ranges:
        - subnet: 10.20.0.0/24
          rangeStart: 10.20.0.100
          gateway: 10.20.0.1
      routes:
        - destination: 10.0.0.0/8
    - name: lab
      ipam:
        type: host-local
        subnet: 10.30.0.0/24
    - name: lan
      dhcp: {}
```

## Ranges

The list _ranges_ of a network or address pool has these fields.

; begin list: fields spec.addressPools[].ranges[] ranges[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_ranges[].subnet_ (text, up to 43 bytes, required)
	The subnet, such as _10.20.0.0/24_.

_ranges[].rangeStart_ (text, up to 43 bytes)
	The first address for pods. By default the range begins with the subnet.

_ranges[].rangeEnd_ (text, up to 43 bytes)
	The last address for pods. By default the range ends with the subnet.

_ranges[].gateway_ (text, up to 43 bytes)
	The address of the router, which no pod gets. In IPv6 it may be link-local. The default is the gateway
	of another range of the subnet.

	An address that comes from a pod's annotation and lies in no range also has the gateway of a range of
	its subnet.

_ranges[].statefulSet_ (text)
	Reserves the range for the StatefulSet _NAMESPACE/NAME_. On any node, pod _NAME-N_ gets the first
	address plus N. By default the range is for all pods.

	The range's gateway is not counted. A pod whose address would lie beyond _rangeEnd_ is refused. If the
	address is in use, the pod waits. No other pod gets one of these addresses from any range. An address
	pool has at most one such range for each StatefulSet and family, and no two such ranges may overlap. The
	operator does not divide the range, and all nodes may have it.

; end list

## Address conflicts

An address pool never gives a pod the following addresses:

- An address of the pod's node. statd checks this for each claim, whether the address comes from a range, a plugin
  or a DHCP server.
- The _gateway_ of the range or of the pod's network, or of a route of the address pool or claim. This applies to ranges.
- An address of another Node, or a load balancer or external address of a Service. This applies to the ranges that
  *netclaim-operatord*(8) divides.
- A next hop of the node's routes, in any routing table. A range leaves it out, and a plugin is called again. There is
  one exception, for a pod that is itself the router. That pod gets the address if no host answers for it, and if a
  DHCP server offers it or no other address is available.

To find other hosts, netclaim sends a _probe_ for the address before a pod gets it: an ARP probe, or in IPv6 a
neighbor solicitation. _conflictDetection: false_ turns that off, also for the static addresses of the network's claims.

The node sends the probe for an address in one of its subnets. These are the subnets of the node's addresses; for a /32 or
/128 address, the subnet of a route on the same link. Elsewhere the pod's device sends the probe itself, in its VLAN. Its
link then goes up and down once before the pod gets it, and other pods wait while the kernel does that. An ipvlan in mode
_l3_ or _l3s_ has no ARP, so the interface below it sends the probe, from an address of the node. A device on vfio-pci cannot
send one.

The probe is sent twice when the claim is prepared. netclaim listens for answers while the runtime creates the pod's
sandbox, and for at least 32 ms. A probe needs a carrier, so the pod waits until the link has one. It starts without
a probe only if its address is static, or if its own device has had no carrier for 5 seconds; not so with
_conflictDetection: true_, or with the address of a StatefulSet. If a host answers, the
pod gets the next address and the Event _AddressSkipped_. For ten minutes the skipped address is tried only if no other
address is free, and *statctl status* names it. A claim is refused after 256 addresses that are in use.

A probe does not find a host that is switched off. It does not reach the macvlans and ipvlans that another program, such as
Multus, has created on the same parent, so the node reads their addresses from the kernel, for up to 20 ms.
If a VF or NIC sends the probe itself, it cannot detect an old pod that uses the same MAC address.

Some network equipment answers for hosts that do not exist. If such an answer would leave a pod without an address,
netclaim examines the answer for up to a second. In two cases the pod then gets the address, with the Event
_AddressConflict_:

- No host answers a unicast to the MAC address of the answer. The answer came from a switch with ARP suppression, as
  in EVPN, that still has an earlier pod in its table.
- The same MAC address also answers for the addresses around the range. The answer came from a proxy, or from a cloud
  that answers for every address. That MAC address is then ignored for ten minutes, so a real conflict may be missed.
  The watch ignores it for as long as the pods of these ten minutes run.

A static address is always refused if the node has it in the device's network: on the parent or PF, or on a bond, bridge or
VLAN interface that leads to the same network. It is also refused if a host answers for it, or if another pod of the node has it in
the same network or on the same parent. For ten minutes after a host has answered, each further try waits almost a second for it.

An address that a claim or the pod's annotation chooses is refused in more cases, so that a host that is off keeps it too:

- The node has it on any link, or uses it as a next hop.
- It is a gateway of any network in the same address space.
- It is reserved for another StatefulSet, or, unless the claim is a command's, in the range of another network.
- The operator lists it as the address of a Node or Service.

The limits can grant an address, by an entry of _subnets_ with only that address or by the empty entry _{}_. The pod then starts,
with the Event _AddressConflict_. So does a pod with a dummy device.

A MAC address that a claim or annotation chooses is refused if a link of the node has it, or an entry of the node's neighbor table
for another IP address. The kernel then verifies that entry, so that of a host that is gone lasts only some seconds.

A static IPv6 address must also pass the kernel's duplicate address detection; see _addresses[].noDAD_ under
*Interface*. Duplicate address detection does not run for addresses from an address pool.

## Taints of devices

A device with a fault, see *netclaim*(7), gets a taint in its ResourceSlice. The taint's key consists of the
driver's name and the fault's name, like _networkdriver.cilium.io/no-carrier_. The fields of
_spec.deviceTaints_ set the effect of each fault, where _None_ means no taint. With _NoSchedule_ the scheduler gives the device to
no further claim; with _NoExecute_ Kubernetes also evicts the pods that use it. A request of a
claim can tolerate the taint (_tolerations_). To keep its pod from being evicted, the toleration
must have _effect: NoExecute_: without an effect the pod is placed, and evicted at once.

```
  deviceTaints:
    noCarrier: NoExecute
```

; begin list: fields spec.deviceTaints
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_noCarrier_ (_None_, _NoSchedule_ or _NoExecute_)
	The effect for a device whose port has no carrier. The default is _NoSchedule_.

_noDriver_ (_None_, _NoSchedule_ or _NoExecute_)
	The effect for a device that has lost its driver. The default is _NoSchedule_.

_pciError_ (_None_, _NoSchedule_ or _NoExecute_)
	The effect for a device that has had a PCI error. The default is _NoSchedule_.

_notClean_ (_None_, _NoSchedule_ or _NoExecute_)
	The effect for a device that could not be restored after its last use. The default is _NoSchedule_.

; end list

Taints need the feature gate _DRADeviceTaints_, which Kubernetes enables by default from 1.36 on.

# CLAIMS

## Files

A file of the directory whose name ends in _.json_, _.yaml_ or _.yml_ holds ResourceClaims
and Pods; a file with neither is logged and skipped. Names that begin
with a dot are ignored. The file of a claim can have any name, but _NAMESPACE\_NAME.yaml_
(or another of the endings) is found fastest. statd reads the directory at each call, so a
new file takes effect at once: move a complete file there with *mv*(1). A claim that is in
two files is refused. If a claim has a file named _NAMESPACE\_NAME_, statd looks for a duplicate only in
the files that have no underscore in their name.

statd itself writes these files, and replaces them atomically:

_FILE.status.json_
	Beside _FILE.yaml_: what is prepared for the claim. Its _metadata.uid_ identifies
	the claim. It is removed when the claim is unprepared. If _FILE.yaml_ has several claims,
	each has a _NAMESPACE\_NAME.status.json_ instead, so do not add a second claim to
	the file of one that is in use.

_resourceslices.json_
	The devices that the node offers: a List of ResourceSlices.

statd never changes the files of claims. After a restart it reads from its state directory
what is prepared, see *netclaim-statd*(8); after a boot it reads the files of claims and
their status files, so keep both while a claim is in use.

## A claim

A claim is a ResourceClaim of resource.k8s.io/v1 in the form in which the scheduler leaves
it; other versions are refused. Fields that are not listed here are ignored, unless
*Refused* below says otherwise.

```
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata:
  name: c1
  namespace: default
  uid: 5f1c1f6e-7d0c-4c5f-9c5b-3f1f0a5b8a11
status:
  allocation:
    devices:
      results:
        - request: net
          driver: networkdriver.cilium.io
          pool: worker-node-1
          device: dummy0
      config:
        - source: FromClaim
          requests: [net]
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              podIfName: net1
              interfaceSysctlIPv4:
                arp_filter: "1"
  reservedFor:
    - resource: pods
      name: app
      uid: 0c8b6e1a-5a39-4d5b-8d3f-0d8f3f6b2c44
```

_metadata_
	_name_, _namespace_ and _uid_ identify the claim; the UID is decisive. _generation_
	is copied to the status. With an API server the status is written only if the claim
	still has the _resourceVersion_ that was read. Of the _annotations_, statd reads only
	_resource.kubernetes.io/pod-claim-name_: the pod's name for the claim. After a boot,
	_creationTimestamp_ shows whether the claim is older than the NodeConfig. Such a claim keeps an
	address of a divided range only if the address is still in the node's part.

_spec.devices.requests_
	The _name_ of each request, and of each alternative in its _firstAvailable_. May be
	omitted; then the results determine the requests.

_status.allocation.devices.results_
	The allocated devices. Only those with the name of this driver in _driver_ are used:
	_request_, _pool_ (the node), _device_, and for a shared device _shareID_ and
	_consumedCapacity_. _tolerations_, _bindingConditions_,
	_bindingFailureConditions_ and _consumedCounters_ belong to the scheduler and are allowed. A claim with
	_adminAccess_ only observes its device, see *Monitors*. _skipNodeOperations_ is for the kubelet. It must not skip
	the unprepare unless it also skips the prepare.

_status.allocation.devices.config_
	Parameters. Only entries with the name of this driver in _opaque.driver_ are used.
	An entry applies to the _requests_ that it lists by name, or to all if it lists
	none; if several apply to a request, they are merged, see *Parameters*. Messages use
	_source_ to say where an entry comes from.

_status.reservedFor_
	Exactly one pod, unless the claim only observes devices. If several pods need devices, each pod needs its own
	claim, which it gets from a ResourceClaimTemplate (_resourceClaimTemplateName_ in the pod).

## Refused

statd checks a whole claim before it touches a device. The kubelet, the log and an Event of
the claim report the request, the device and the field of an error. statd refuses

- a claim that is reserved for no consumer, for several pods if it has a device, or for
  one that is not a pod; a
  claim that is not allocated, or was replaced by another one of the same name;
- a claim that is in two files of the directory;
- a result from another node's pool, or with a field that is not listed above, because it
  may change the meaning of the others;
- parameters of the claim that apply to requests with _adminAccess_ only;
- an entry of _config_ whose _requests_ name a request that the claim does not have. Every
  alternative of a request counts, whichever the scheduler has chosen;
- a parameter that is not listed below, a parameter that occurs twice in different case, a
  value out of range, a parameter that the device does not support, and a sysctl with more
  than the part after the interface name. This covers all entries for this driver, also
  those that the claim replaces;
- two entries of the claim, or two of its DeviceClass, that apply to a request and have
  different values for one field;
- parameters that exclude each other: _qos_ or _802.1ad_ without a VLAN, IPv6 with an MTU
  below 1280, a route whose source is not an address of the interface, or whose gateway is in
  none of its subnets without _onLink_, _sourceRouting_ without an address;
- an address that two devices of a pod would have, or one VRF with two tables;
- an interface name that two devices would have in the pod, in this claim or in all claims
  of the pod; a device without _podIfName_ has its own name;
- a device that is not in the inventory, that another claim holds, or that occurs twice; a
  share of a device that is not shared, and a whole device that is;
- a request, or an annotation _resource.kubernetes.io/pod-claim-name_, that is not a valid
  name.

Results and configurations of other drivers are not checked. A claim that is already
prepared keeps the parameters with which it was prepared.

## Parameters

The parameters of a device, in _opaque.parameters_, describe the interface in the pod.
All of them are optional, and each entry below says what happens without it. Their names are not
case-sensitive, nor are values from a fixed list. A name that is not listed here is refused; if statd runs with
*--unknown-parameters*=_warn_ it is ignored, with a warning in the log and an Event.

*statctl check* _FILE_ says without a node whether the parameters are accepted, and what
they do; *statctl schema* prints them as JSON Schema for editors. See *statctl*(1).

```
parameters:
  podIfName: net1
  vlan: 100
  interface:
    mtu: 9000
    addresses:
      - 10.0.0.2/24
      - address: fd00::2/64
        noDAD: true
  routes:
    - destination: default
      gateway: 10.0.0.1
    - destination: 10.8.0.0/16
      gateway: 10.0.0.254
      metric: 50
```

If several entries of _config_ apply to a request, they are merged field by field, also in
_interface_, _ethtool_ and _vf_, and the maps of sysctls and features name by name. What the
claim sets replaces what its DeviceClass sets, also with _false_ and 0. A list replaces the whole
list, also with an empty one: _addresses: []_ means none. Two entries of the claim, or two of the
class, with different values for a field are an error.

Objects for dranet (NetworkConfig) have the same fields and can be used as they are; fields
that do not exist here are refused, with what to use instead. A VfConfig of dra-driver-sriov
can be used, too, with its _apiVersion_, _kind_, _driver_ and _addVhostMount_: its _ifName_ is
_podIfName_.

; begin list: fields parameters
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_apiVersion_ (_netclaim/v1_)
	The version of this form, only together with _kind_. It is also the default.

_kind_ (_LinkConfig_)
	The name of this form, only together with _apiVersion_. It is also the default.

_podIfName_ (text)
	The name of the interface in the pod. One _%d_ in it stands for the lowest free number from 1. The
	default is the device's own name.

	The name has 1 to 15 letters, digits, dots, dashes and underscores. It cannot be _lo_, _all_ or
	_default_, or begin with _cilium\__. A number is free if it gives a name which no other device of the
	pod's claims has. So _net%d_ gives _net1_ and _net2_. Devices are numbered in the order of the pod's
	claims and of their requests; a bond gets one number. If the pod already has an interface of that name,
	for example from Multus, the device gets the next free number. If a claim is refused while a later one
	of the pod waits for its numbers, that one is refused too, and the kubelet tries both again.

_bond_ (object)
	Makes the device a member of a bond in the pod, together with the claim's other devices that have _bond_
	and the same _podIfName_. See *Bonds*.

_interface_ (object)
	The settings of the interface in the pod, as *ip-link*(8) and *ip-address*(8) set them. See *Interface*.

_routes_ (list of up to 64)
	The routes through the interface. An empty list means none. By default the interface has the routes that
	come with its addresses. See *Routing*.

_rules_ (list of up to 32)
	The rules of the pod's policy routing. See *Routing*.

_neighbors_ (list of up to 64)
	Permanent entries of the pod's neighbor table. See *Routing*.

_ingress_ (list of up to 256)
	The only connections that the pod accepts through the interface, as in a NetworkPolicy. An empty list
	allows none. By default all are allowed. See *Packet filters*.

_egress_ (list of up to 256)
	The only connections that the pod may open through the interface, as in a NetworkPolicy. An empty list
	allows none. By default all are allowed. See *Packet filters*.

_interfaceSysctlIPv4_ (map of up to 128)
	Sysctls below _net.ipv4.conf.INTERFACE_, such as _arp\_filter_, each with a text or a whole number.

	They are written in the pod before the interface is brought up. Use only the part after the interface
	name: _arp\_filter_, not _net.ipv4.conf.net1.arp\_filter_.

	netclaim sets the following sysctls unless they are given here. It turns off _forwarding_ and _route\_localnet_,
	see *Forwarding*. It sets _use\_tempaddr_ and _addr\_gen\_mode_ to 0, so that a pod inherits no random addresses from its node.
	For an interface with addresses, it always sets _arp\_notify_. It turns off _accept\_ra_ if all
	addresses are of IPv4, and _autoconf_ if one is of IPv6. It sets _ra\_defrtr\_metric_, or _accept\_ra\_defrtr_ if the interface must
	have no default route. With IPv6 it sets _disable\_ipv6_, _ndisc\_notify_, _router\_solicitation\_delay_
	and _accept\_dad_. With SLAAC it sets _accept\_ra_, _autoconf_ and _router\_solicitation\_interval_.
	With _sourceRouting_ it sets _arp\_ignore_ and _arp\_announce_. If the pod has another interface on the same LAN, it sets
	those two and _rp\_filter_.

_interfaceSysctlIPv6_ (map of up to 128)
	Sysctls below _net.ipv6.conf.INTERFACE_, such as _accept\_ra_, each with a text or a whole number.

	The rules of _interfaceSysctlIPv4_ apply.

_neighborSysctlIPv4_ (map of up to 128)
	Sysctls below _net.ipv4.neigh.INTERFACE_, such as _base\_reachable\_time\_ms_.

	They are given and written like _interfaceSysctlIPv4_.

_neighborSysctlIPv6_ (map of up to 128)
	Sysctls below _net.ipv6.neigh.INTERFACE_, such as _base\_reachable\_time\_ms_.

	They are given and written like _interfaceSysctlIPv6_.

_vlan_ (integer, 0 to 4094)
	The 802.1Q VLAN of an SR-IOV VF; 0 means none. By default the VF's VLAN is not changed.

	A device of the manager macvlan becomes a VLAN interface with this ID. If the configuration already
	gives that device a VLAN, the parameter must name the same VLAN. Refused for any other device.

_vf_ (object)
	The settings of the port of an SR-IOV VF. See *Virtual functions*.

_ethtool_ (object)
	The settings of the adapter, as *ethtool*(8) sets them. See *Adapter*.

_requireQueueLease_ (boolean)
	With _true_, the pod starts only if the kernel leases the receive queue to it. The default is _false_.

	Refused for any other device. See *netclaim-dmgr-rxqueue*(8).

_rxQueue_ (object)
	What a receive queue gets.

	Refused for any other device. See *netclaim-dmgr-rxqueue*(8).

_rxQueue.netkit_ (boolean)
	With _true_, the pod gets a netkit device that leases the queue, named _rxq0_ or _podIfName_, and does
	not start without the lease. The default is _false_.

_rxQueue.podEndpoint_ (object)
	Steers the packets for one port of the pod's addresses to the queue.

_rxQueue.podEndpoint.port_ (text or integer, required)
	A number, or the name of a container's port.

_rxQueue.podEndpoint.protocol_ (_TCP_ or _UDP_)
	The protocol of the port. The default is that of the container's port, or _TCP_.

_rxQueue.allTraffic_ (boolean)
	With _true_, all packets to the pod's addresses are steered to the queue, instead of those for
	_podEndpoint_. The driver ice steers no TCP and UDP packets that way. The default is _false_.

_rxQueue.requireZeroCopy_ (boolean)
	With _true_, the pod starts only if the NIC is ready for zero-copy receive with io\_uring: the queue is
	leased, headers are split, and there is no XDP program. The claim's status reports a pod network or a
	kernel that prevents it. The default is _false_.

_driver_ (text)
	With _vfio-pci_, the VF or whole NIC is bound to that driver for the claim, if its pool allows that. By
	default the device has the driver that its pool names, or else its own driver.

	On vfio-pci the pod gets no interface. It can get addresses from _interface.addresses_ and from the ranges
	of an address pool, which its program reads from the claim's status or the metadata file. The pool's routes do
	not apply. _default_ and an empty value select the default.

_addVhostMount_ (boolean)
	Whether containers get /dev/vhost-net and /dev/net/tun. The default is the pool's field of this name.

_rdma_ (boolean)
	Whether the pod gets the RDMA device of its VF or NIC, or of the parent of its macvlan or ipvlan. The
	default is _false_, or for a VF or NIC the pool's field of this name.

	Containers get the device files. If the kernel's RDMA mode is exclusive, the RDMA device also moves into
	the pod. Refused for a VF or NIC without an RDMA device. A macvlan or ipvlan gets the files of its
	parent's RDMA device, in shared mode only.

_rdmaUmad_ (boolean)
	With _rdma_: whether containers also get the file for management datagrams. The default is _false_.

_pool_ (text)
	The device is refused unless it is in this pool when the claim is prepared. By default it may be in any
	pool.

	The DeviceClass of a network has it, because a changed configuration can move a device that the
	scheduler has chosen.

_multusDefinitions_ (list of up to 64)
	NetworkAttachmentDefinitions, each as _NAMESPACE/NAME_ or _NAME_. The device gets the settings of an
	entry in the pod's annotation of Multus that names one of them.

	The annotation is _k8s.v1.cni.cncf.io/networks_. The device gets the entry's _interface_, _ips_, _mac_
	and _default-route_ as parameters of the claim. The claim is refused unless it has exactly one such
	device for each entry. The chart's value _multusAnnotation_ sets this in a DeviceClass.

_ipv4Addr_ (text, up to 43 bytes)
	One more entry of _interface.addresses_, like _10.0.0.2/24_. There is no default.

_ipv6Addr_ (text, up to 43 bytes)
	One more entry of _interface.addresses_, like _fd00::2/64_. There is no default.

; end list

## Interface

These are in _interface_.

; begin list: fields parameters.interface
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_hardwareAddr_ (text)
	The MAC address, like _02:00:00:00:00:01_. By default netclaim does not choose one.

	It cannot be a multicast address. For a VF the address is also set at the VF's port, even if the VF has
	no interface.

	A pod does not start while another pod has this address on the same parent or port, and in the
	same VLAN. That also applies to _vf.mac_, and between a VF and an interface whose parent is its PF.
	Two VFs without _vlan_ count as in the same VLAN only if they have the same pool or _vfPool_.

_stableMAC_ (boolean)
	With _true_, netclaim derives the MAC address from the names of pod and claim, so that it is the same on
	any node. The default is _false_, but most networks turn it on.

	It has no effect if _hardwareAddr_ or _vf.mac_ is set. The address is also the same in every release. It
	is a locally administered address that depends on _spec.clusterID_, the namespace, the claim's owner,
	the name of the pool, and the device's position among the claim's devices of that pool. Renaming any of
	these changes the address.

	For a claim from a template, the owner is the pod's name together with the pod's name for the claim. So
	one template gives each replica its own address. For a claim for extended resources, the owner is the
	pod's name. For any other claim, the owner is the claim's own name, whichever pod uses it. For commands
	and services on a host, see *netclaim-run*(1).

	A bond has one such address, that of its first member. A claim waits while another claim on the
	node has its MAC address. An ipvlan interface keeps the MAC address of its parent, and uses the derived
	address only in its DHCP messages; without DHCP the parameter is refused for an ipvlan.

_mtu_ (integer, 68 to 65535)
	The MTU in bytes. The adapter may allow less, and IPv6 needs at least 1280. By default it is not
	changed, unless a DHCP server sends an MTU.

_txQueueLen_ (integer, 0 to 32767)
	The length of the transmit queue in packets. By default it is not changed.

_gsoMaxSize_ (integer, 1 to 4294967295)
	The largest packet, in bytes, for segmentation offload when sending (GSO). By default it is not changed.

_groMaxSize_ (integer, 1 to 4294967295)
	The largest packet, in bytes, for merging received packets (GRO). By default it is not changed.

_gsoIPv4MaxSize_ (integer, 1 to 4294967295)
	The largest IPv4 packet, in bytes, for GSO. By default it is not changed.

_groIPv4MaxSize_ (integer, 1 to 4294967295)
	The largest IPv4 packet, in bytes, for GRO. By default it is not changed.

_type_ (_Passthrough_, _MACVLAN_, _IPVLAN_ or _VLAN_)
	The kind of interface that the manager macvlan creates; _VLAN_ needs _vlan_. The default is the
	configured type, or _MACVLAN_. All other devices are _Passthrough_.

	See *netclaim-dmgr-macvlan*(8).

_ipvlan_ (object)
	The settings of the type _IPVLAN_.

_ipvlan.mode_ (_L2_, _L3_ or _L3S_)
	With _L2_, the default, the interface takes part in the link layer. With _L3_ and _L3S_ the host routes
	for it.

_ipvlan.flag_ (_Bridge_, _Private_ or _VEPA_)
	How the ipvlans of one parent reach each other: directly with _Bridge_, the default, not at all with
	_Private_, or through the switch with _VEPA_.

_promiscuous_ (boolean)
	Whether the interface receives every packet. By default that is not changed.

_allMulticast_ (boolean)
	Whether the interface receives every multicast packet. By default that is not changed.

_staysDown_ (boolean)
	With _true_, the interface is down until a program in the pod sets it up, as KubeVirt does. The default
	is _false_.

	It cannot have addresses, routes, rules, neighbors or a VRF. Only for a macvlan, ipvlan, VLAN interface
	or port of a bridge.

_addrGenMode_ (_eui64_, _none_, _stable-privacy_ or _random_)
	How the link-local IPv6 address is made. By default the mode is not changed.

	_stable-privacy_ needs a secret in the form of an IPv6 address as _stable\_secret_ in
	_interfaceSysctlIPv6_.

_vrf_ (object)
	The VRF (virtual routing and forwarding) that the interface belongs to.

_vrf.name_ (text, required)
	The name of the VRF's own interface, which is made if the pod does not have it.

_vrf.table_ (integer, 1 to 4294967295)
	The routing table of the VRF, by default the first free one; not 253 to 255.

	If the pod has the VRF with another table, the pod is refused.

_disableEbpfPrograms_ (boolean)
	Whether the XDP and tc programs that the host has put on the interface are detached. The default is
	_false_.

	The log of the device's manager has their IDs. They are not attached again after the claim. A
	program that is pinned stays loaded: netclaim has no privilege to see or remove pins (*bpftool*(8) shows
	them: _bpftool -f prog show id ID_). If a BPF link holds a program, only the owner of that link can
	detach it, and the pod is refused. That applies both to pinned links and to the links of a running
	process.

_addressing_ (_Static_, _Inherit_, _DHCP_, _SLAAC_ or _Unnumbered_)
	Where the addresses come from: with _Static_, the default, from _addresses_ and _addressPool_; with
	_DHCP_ from a server; with _SLAAC_ from a router; with _Inherit_ from the interface on the host. With
	_Unnumbered_ there are none.

	With _DHCP_, a DHCP server takes the place of the address pool, see *netclaim-ipam-dhcp*(8).

	With _SLAAC_, the interface also gets an address from a router advertisement. The pod's containers wait
	up to 20 seconds for that address. After that time the sandbox fails, and the kubelet tries again.

	With _Inherit_, the interface has the permanent addresses, the routes and the neighbors that it had on the
	host. An address with a lifetime, such as a DHCP lease, is not copied, and the pod starts without it; use
	_DHCP_ instead. A pod that inherits no address gets the Event _AttachIncomplete_. A route that was not in
	the main table keeps its table. The host's rules are not copied, so select that table with _rules_.

	With _Unnumbered_, the interface has no address and ignores router advertisements. _Inherit_ and
	_Unnumbered_ exclude _addresses_ and _addressPool_. An interface for which no address is requested at
	all has the kernel's defaults, and so follows router advertisements.

_addresses_ (list of up to 16)
	Static IP addresses. Each is a text like _10.0.0.2/24_, or an object with that text as _address_.

	*Address conflicts* says what happens if an address is already in use.

_addresses[].address_ (text, up to 43 bytes, required)
	The address with the length of its subnet, like _10.0.0.2/24_.

_addresses[].peer_ (text, up to 43 bytes)
	The address of the other end of a point-to-point link, by default none.

_addresses[].broadcast_ (text, up to 43 bytes)
	The broadcast address, for IPv4 only; _0.0.0.0_ means none. By default it is the last address of the
	subnet.

	A /31, a /32 and an address with a _peer_ have none.

_addresses[].metric_ (integer, 0 to 4294967295)
	The metric of the route to the address's subnet. The default is the kernel's.

_addresses[].noDAD_ (boolean)
	For IPv6: with _true_, the address is used at once, without duplicate address detection. The default is
	_false_.

	Otherwise the pod's containers wait a second for the detection, and do not start if another host has the
	address.

_addresses[].noPrefixRoute_ (boolean)
	With _true_, no route to the address's subnet is added. The default is _false_.

_addresses[].validLifetime_ (integer, 1 to 4294967295)
	The seconds for which the address exists, by default unlimited.

_addresses[].preferredLifetime_ (integer, 0 to 4294967295)
	The seconds for which new connections use the address. The default and the maximum is _validLifetime_.

_addressPool_ (text)
	The address pool from which the interface gets an address of each family, beside those of _addresses_.
	By default there is none.

_defaultRoute_ (_Fallback_, _Preferred_ or _None_)
	Whether the interface's default route is used after the pod's own (_Fallback_), instead of it
	(_Preferred_), or left out (_None_). By default the interface has a default route only if its routes
	include one.

	With _Fallback_ the route has a higher metric, but sockets that are bound to the interface use it. With
	_Preferred_ it comes first; see *Routing*. With _None_ the pod still answers clients through the router. With
	_Fallback_ and _Preferred_, the _gateway_ of the network, range or plugin, or the default router of a DHCP
	lease, becomes the default route if no other default route is given. A lease with classless routes has a
	default router only if one of them is a default route (RFC 3442). Of several preferred routes, the pod uses that of the interface that is
	attached first. For the annotation of Multus that is the last entry.

_sourceRouting_ (boolean)
	Whether packets from the interface's addresses always leave through this interface, whatever the main
	table says. The default is _false_.

	This is for several interfaces in one subnet. The interface gets the routing table 10000 plus its index,
	with its subnets and routes, and a rule for each address. Not with _vrf_, _SLAAC_ or _Unnumbered_.

_sourceRoutingOnly_ (boolean)
	With _true_, _sourceRouting_ applies and the main table gets no route of the interface. The default is
	_false_.

	Only answers, and sockets that are bound to the interface or its address, use it. So does IPv6 if _eth0_ has no IPv6 address. The interface ignores
	router advertisements, and its _rp\_filter_ is 2. Not with _defaultRoute: Preferred_.

_plain_ (boolean)
	With _true_, the interface gets its addresses and routes, but netclaim adds none of its own routing
	rules, routing tables or nftables tables for it. The default is _false_.

	The interface gets none of the rules and tables that *Routing* and *What stays on eth0* describe, as with the CNI plugins. So an
	answer follows the main table, a UDP server that listens on all addresses answers from the address that the
	kernel chooses, and the interface's routes also take the node's and the cluster's addresses that they cover.
	If two plain interfaces have one subnet on different parents, the default guard drops the answers from an address that a claim has chosen for the second.
	If the pod sets the interface down, netclaim does not restore its routes. The claim's own _rules_, routes with a
	_table_, and packet filters still apply. Not with _sourceRouting_, _sourceRoutingOnly_, _vrf_ or _defaultRoute: Preferred_.

	Once a network namespace has had a routing rule, the kernel looks up its routes in a slower way until it ends.
	So a pod is only as fast as one of the CNI plugins if all its interfaces have been plain from its start. A running
	pod follows a change of _plain_; connections that have needed the rules then break. Beside an ordinary interface,
	the rules for that interface also keep the answers from the address of eth0 off the plain one.

_name_ (text)
	Another spelling of _podIfName_, with the same default. Use one of them.

_dhcp_ (boolean)
	With _true_, this is short for _addressing: DHCP_. The default is _false_.

_forwarding_ (boolean)
	With _true_, the pod may route packets to and from the interface. It is short for the sysctl
	_forwarding_ of IPv4 and IPv6. The default is _false_.

_arpIgnore_ (integer, 0 to 8)
	Short for the sysctl _arp\_ignore_. By default only _sourceRouting_ and a second interface on the same
	LAN change it.

_arpAnnounce_ (integer, 0 to 2)
	Short for the sysctl _arp\_announce_. By default only _sourceRouting_ and a second interface on the same
	LAN change it.

; end list

A shorthand and its sysctl in _interfaceSysctlIPv4_ exclude each other.

## Checks of a new interface

Before the pod's containers start, netclaim makes sure of the following for an interface with addresses. A pod that
waits for one of these steps delays no other pod.

- The interface has a carrier. Without a carrier the pod starts after 5 seconds, with the Event _AttachIncomplete_,
  because a cable can be plugged in later. A pod whose address must be probed keeps waiting for the carrier.
- IPv6 is enabled if the interface has an IPv6 address, even if the pod's namespace disables IPv6 for new interfaces.
- No address is still tentative.
- The interface has announced its addresses by ARP and by neighbor advertisement, so that its neighbors forget
  the pod that had the addresses before.

netclaim sets sysctls of the interface for this. A value in _interfaceSysctlIPv4_ or _interfaceSysctlIPv6_ has priority.

## Inspection and watch

netclaim inspects the interface two seconds after the attach, when a lost carrier returns, after a change of its gateway or routes, and
for the watch. The inspection delays no pod. After the attach or a lost carrier, if it finds no problem, the interface
announces its IPv4 address once more.

The path to the LAN may begin to work only later. The interface then announces its addresses of both families:

- when its carrier comes or returns;
- when its router first answers, as behind a switch port with STP. A new interface asks a silent router again for a minute, then at each of eight turns of the watch, and later at every fourth. Without a router, netclaim cannot notice this;
- when a bond below the node's bridge changes its active member, unless the bond has _resend\_igmp_ 0.

An inspection can find these problems:

_address-conflict_
	Another host has the pod's address. The pod keeps the address, and gets the Event _AddressConflict_. While that lasts, netclaim's checks send
	nothing from the address. The pod's own traffic still takes the address from that host. The pod's own interface sends the probe, so this works in every subnet. There is no probe for a bond, or
	with _conflictDetection: false_.

_router-silent_
	The router answers the node but not the pod. The pod gets the Event _RouterSilent_.

_router-lost_
	A router or gateway has answered the pod, and is silent now. Or it has never answered, and has replaced one that had, as
	after a mistyped _gateway_. The pod gets the Event _RouterLost_. A new pod has this problem, too, if the router has answered
	earlier pods of its network on the node, also before a reboot or a change of the network's _vlan_, or has replaced such a router. Any other router that has never answered is no problem; *statctl status* lists it under _Silent routers_.

_no-carrier_
	The device has had no carrier for 5 seconds. This is noticed at any time. The pod gets the Event _NoCarrier_.
	For a member of a bond, the condition _NetworkReady_ becomes _False_ only if no member has a carrier. A VF on vfio-pci, or one that
	Multus attaches, has this problem while its PF has no carrier, unless it has _vf.linkState: enable_. The node cannot see
	the carrier of a whole NIC on vfio-pci.

The inspection asks the router of each IP family and the gateways of the interface's routes, four hosts in all. It uses ARP or neighbor
discovery, so a router need not answer pings. A host is alive if the pod's kernel has heard from it in the last 5 seconds, or if it
answers a unicast request. A broadcast only finds its MAC address, because a switch with ARP suppression answers broadcasts for a dead host.
The first inspection of a new interface accepts that answer. A host that had answered is reported after four inspections in a row and
at least ten seconds; that usually takes about 15 seconds. *statctl diagnose* does not change that verdict. No router is judged if it is the pod itself, or has a permanent neighbor entry. A router that is the pod's node counts as
the gateway of a route. Silence is no problem if the
interface is a port of a bridge or bond that the pod has created, or has an XDP program or a tc filter other than BPF, because these
may take the answers.

*statctl status* and the claim's conditions show the problem, see *Status*. The inspection is then repeated at growing
intervals of up to a minute. When the router answers again, or no host answers a probe, the pod gets the Event _NetworkRecovered_.
While the interface cannot ask, as without a carrier, the problem stays. It goes without an Event if the pod takes the interface over,
or if the router or the check is removed from the network.

The watch looks at each interface once in *--watch-interval* of *netclaim-statd*(8), by default 90 seconds. It spreads the pods over that time, in 16 groups.
A look reads the interface, its addresses, its neighbor entries for the routers, and netclaim's nftables tables. It then sends one probe for each
address that netclaim has assigned. On a node with more than 25 pods, the parent of a macvlan sends some of its ARP probes, because the kernel would copy each to all
its other macvlans. With 100 pods, one probe in four therefore reaches the other pods of that node, and each reaches all other hosts.

Once in the interval, one pod of each network asks its routers and gateways. The pods take turns. A host that has never answered is asked at every
fourth turn. If a host is silent for three pods, that counts for all pods of the network on that parent. A pod also asks by itself when it
is new, or when its kernel has asked a router in vain.

With _interface.plain_, a look sends nothing. With _watch: false_ in the network or pool there is no look, and no
problem _router-lost_. netclaim does not watch a receive queue, or a device that Multus has attached.

## Trials of a parent or VLAN

A node whose NodeConfig is the operator's also asks a network's routers without a pod, by an ARP probe or its IPv6 equivalent. The parent sends it for an untagged
network. For a macvlan or ipvlan in a VLAN, a temporary interface sends it; a macvlan always has the same MAC address. A trial ends at the first answer, or
after five probes in five seconds. The node makes one:

- when its pods have first heard the network's router. Some switches drop such probes, so later trials count only if this one has succeeded.
- when the network gets another _parent_ or _vlan_. If the routers are silent, the condition _Applied_ has the reason _PodsCutOff_, and the operator undoes the change.
  New pods of the network wait on that node until a router has answered, or the change is undone or accepted. Routers outside the network's present subnets are not asked.
- when a pod has lost its router. If the routers are silent, the network has _routerLost_ in the condition _NetworksOffered_.

If the routers are silent, the node sends one probe every 15 seconds, until a router answers. While a network has _routerLost_ and the pods of another node hear their
router, the node publishes no device of it. The operator requests that in the NodeConfig's annotation _netclaim-silent-routers_, which also reports an accepted change to the node.

There is no trial without CAP_NET_RAW, for the types _nic_ and _infiniband_, or in a VLAN for the types _bridge_ and _sriov_ and the modes _passthru_, _source_, _l3_
and _l3s_. Without a successful trial, a network has _routerLost_ while it has pods on the node and all of them have lost their router. With _watch: false_ neither applies.

## Packets that netclaim sends

Switches with ARP inspection turn a port off above 15 ARP packets a second, and many routers drop the excess. So each parent, PF or whole NIC
has these budgets for ARP and neighbor discovery. A parent with a name like _eth0.10_ shares those of _eth0_.

[[ *for*
:[ *packets in any second*
|  the watch, the inspections, the trials, and the announcements of running pods
:  5
|  *statctl diagnose*
:  5 more
|  the starts of pods, on a port without a DHCP network
:  no limit
|  all of these together, on a port with a DHCP network
:  14

A pod's start sends four ARP packets for its address: two probes, an announcement, and a request for the router. An address
that another host has, or a silent router, adds more. The repair of a lost device counts as a start. On a port with a DHCP network, three pods start in two
seconds, and further pods wait. The budgets do not cover what the kernels of the node and the pods send for their own traffic, or their answers to other hosts.

Questions for a whole network go first, then those for single pods. The watch's probes of addresses get at most three packets a second.
If a port has more than 270 addresses, each is therefore probed less often than every 90 seconds.

No check deletes or changes a neighbor entry that has a MAC address, in a pod or on the node. netnsd sends its packets by packet sockets, which need CAP_NET_RAW and an
Ethernet interface. Without them, as with the chart's _probesFromPods: false_ or on InfiniBand, only the kernel can ask, with these limits:

- No address of a running pod is probed, and a restored IPv6 address is not announced.
- A router is asked only while the pod has no valid neighbor entry for it, and only by broadcast. So a dead router is reported when a pod has tried to use it.
- Before a pod's start, an address for which the node has a valid neighbor entry counts as taken. The kernel then verifies that entry. A pod with a fixed
  address can wait for up to a minute for that.

## Restoring

If a look misses one of netclaim's nftables tables, or finds it dormant or with a flushed chain, statd sets the device's tables again. It also does
that at a restart, and after each update of the interface. A VF's port is restored as *netclaim-dmgr-sriov*(8) describes.

If a look misses an assigned address, statd waits for 10 seconds, or for half the interval if that is less. Unless the network has
_conflictDetection: false_, the interface then asks whether another host has the address, also with _interface.plain_. If no host answers, the
interface gets its missing addresses and all its routes again. An inherited address, an address with a lifetime and an address whose lease has
ended are not restored. Nothing is restored or reported if the pod shows one of these signs:

- The interface is down, has another name or MAC address, or is a port of a bridge, bond, switch or VRF that netclaim has not made.
- It has another address of the same IP family, which is neither link-local nor from a router.
- It is promiscuous or has ARP off against its parameters, or has an XDP program or a tc filter other than BPF.
- A packet socket receives all its frames, as that of gVisor, VPP or *tcpdump*(8) does.
- Another interface has the address or the same MAC address, is on top of the interface, or is a child of the same parent.
- The pod has a host route to the address.

The addresses, the tables and the port of a device are each restored three times in a row, and then once in 20 intervals: 30 minutes by default, and
also without the watch. A restart of statd resets that count. While something stays missing, the device has the problem _altered_. It also has that
problem if another host has the address, or if the adapter refuses a setting.

## Routing

Routes, rules and neighbors are in the pod's network namespace. They are set when the
interface is up and has its addresses, as *ip-route*(8), *ip-rule*(8) and *ip-neighbour*(8) would set them.

An interface gets one list of routes: the list of its claim, or else of its network or address pool, or else of the
DHCP server or plugin.

Except for _defaultRoute: Preferred_, netclaim never changes or deletes a route that the pod already has. A route from an address pool, a plugin, a DHCP
server or the host gets a higher metric than the pod's other routes to the same destination. If a route of the claim
has the destination and metric of an existing route, it also gets a higher metric in two cases: it is a default route, or
the existing route belongs to another claimed device. In any other such conflict the pod is refused.

An interface with routes, neighbors or IPv6 addresses also gets a route to _0.0.0.0_ in the table 2110000002, which no
packet uses. The kernel deletes it with the others when the interface goes down. If that route is missing, netclaim restores
them all, unless the pod has removed an IPv4 address of the interface or has put the interface into a bridge.

With _defaultRoute: Preferred_, the interface's default route takes the place of eth0's. It has the ordinary metric, 0 or in
IPv6 1024, so the pod can replace it, or delete it and add its own. netclaim marks it with _scope site_, or in IPv6 with
_pref high_. Of several preferred interfaces, the pod uses the one that got its route first, and then the next one.

The default route of eth0 stays as the last resort: the pod uses it if it deletes the preferred route, or sets the interface
down. netclaim adds 61000 to its metric, and to those of other claimed interfaces' default routes. They get their metrics
back when no interface is preferred any more, unless the pod uses a default route of its own. Do not give a default route
a metric from 61000 to 64999.

- If the pod uses a default route that it has set itself, a change of the network adds the preferred route behind it.
- A default route of eth0 keeps its metric if that is 4000 or more, if a router has advertised it, or if it has several
  next hops or a nexthop object. In IPv6 the preferred route may then need the metric 2.
- If the interface gets its IPv6 default route only from router advertisements, that route has the metric 1. The pod must
  then set _accept\_ra\_defrtr_ to 0 and delete the route, before one of its own takes effect.

To answer clients in other subnets, an interface needs a _router_. netclaim uses the first of these:

. The gateway of a default route that the claim or network gives the interface.
. The _gateway_ of the range or network, or else the router of the DHCP lease or IPAM plugin. If a lease has
  classless routes, its router is the gateway of their default route, or else of their first route with a gateway.
. In IPv6, the router that advertises itself.
. The node's own default router, if the node has an address in the interface's subnet.

A running pod follows a change of _gateway_, of the advertised router and of the node's router. netclaim does not
take the router from a route to a single subnet, or from a route that the pod has added itself. *statctl diagnose*
asks the same router.

An interface with a router gets the routing table 2120000000 plus its index, with a default route through that router.
A packet from the interface's address uses this table only if the main table has no route for it, or would send it by
a default route of eth0, by the preferred route of another claimed interface, or to the network of another claimed
interface that has a router. So a default route that the pod sets, to another gateway of the LAN or into a tunnel, keeps
its effect. For these rules netclaim puts eth0 into the interface group 1852010359, unless it has a group already.
Packets to ClusterIPs keep using the main table. An
interface in a VRF or with _routes: []_ gets no such default route. With _hostAccess_, the table also sends answers
to the node's other addresses and other pods through the node. In this table and in netclaim's other tables, the metric of a default
route is raised by 1000000, so that a program which reads all tables finds the main table's default route.

If two claimed interfaces have a common subnet, each gets that table also without a router. A packet from the address of one
to its subnet then leaves by that interface.

If the pod's default route leads through another interface, such as a tunnel, answers still use the table. VPNs write a
default route in parts, such as _0.0.0.0/1_, so a route up to the length /3, in IPv6 /7, counts as one. These packets
from the interface's address are answers:

- UDP, if the flow's first packet has arrived on a claimed interface, until it is idle for 180 seconds.
- TCP, if the connection's SYN has arrived on a claimed interface, until it ends or the pod sends no data for five days.
- Replies to ping.

The nftables table _netclaim_ recognizes them. It sets the firewall mark 0x40000000 on an answer that is about to leave by
another interface, has the kernel route it again, and removes the mark before the pod's own firewall sees the packet.
All other packets follow the pod's routes. That includes packets with a mark of the pod, all packets in a pod without that
table, and new flows while the pod remembers 65535 flows of a family. So a tunnel's data does not move to the LAN.
Beside such a tunnel, _rp\_filter: 1_ drops the requests of clients behind the router.

An address that the pod adds to the interface, such as a virtual address of keepalived, uses this table too. If the
address is in the interface's subnet, that works at once. For any other address, and for the UDP answers of the next
paragraph, netclaim must first update the pod. It does so when the address appears, but not within the first three
seconds after the pod has got the interface. The claim's status does not list such an address.

If a UDP server listens on all addresses, netclaim sets the source of its answer to the address to which the client
sent its last request. The nftables table _netclaim_ in the pod does that. It leaves out the loopback, and the clients for
which the kernel chooses the right address by the routes of netclaim and of the cluster's network. If a route that the pod
has added leads such a client to another interface, the answer gets that interface's address. A source that the server sets by IP\_PKTINFO is not
changed, except if a client sends its first requests to two addresses at once from one port.
For each of up to 48 addresses, the pod remembers 65535 clients, until 180 seconds after their last packet.
Answers to further clients get the source that the kernel chooses, and *statctl diagnose* reports that.
A pod without any default route, as under *netclaim-run*(1), needs _defaultRoute: Fallback_ for such answers
to other subnets.
A server that calls *connect*(2) on its wildcard socket, as iperf3 and nc do, cannot be corrected: the kernel binds
the socket to the address of eth0, and it then receives nothing more from the client. Bind such a server to the
interface's address.

; begin list: fields parameters.routes[] routes[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_routes[].destination_ (text, up to 43 bytes, required)
	A subnet, or _default_, which has the family of the gateway.

_routes[].gateway_ (text, up to 43 bytes)
	The address of the next hop. By default the destination is on the link, but the route of a network or
	address pool uses the gateway of its range.

	*statctl check* warns of a claim's route without a gateway unless the route has _scope: 253_. *Address
	pools* has the rules for the routes of a network or address pool.

_routes[].viaRouter_ (boolean)
	With _true_, the next hop is the _gateway_ of the interface's range or network, or else the router of
	its DHCP lease or IPAM plugin. The default is _false_.

	If there is none, the route's own _gateway_ is used, and without that the claim is refused.

_routes[].source_ (text, up to 43 bytes)
	The source address that is preferred for packets by this route. By default the kernel chooses it.

_routes[].scope_ (integer, 0 to 254)
	The scope of an IPv4 route, by its number: 0 global, 253 link, 254 host. A route with a gateway has
	scope 0. For other routes the default is 253.

_routes[].table_ (integer, 0 to 4294967295)
	The routing table. 0, the default, is the main table, or that of the interface's VRF.

_routes[].metric_ (integer, 0 to 4294967295)
	Of several routes to one destination, the route with the lowest metric is used. The default is the
	kernel's: 0, or 1024 in IPv6.

_routes[].mtu_ (integer, 68 to 65535)
	The MTU of the path, by default that of the interface.

_routes[].advMSS_ (integer, 1 to 65535)
	The size of TCP segments to announce. By default it follows from the MTU.

_routes[].onLink_ (boolean)
	With _true_, the gateway is on the link, even if it is in no subnet of the interface. The default is
	_false_.

; end list

; begin list: fields parameters.rules[] rules[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_rules[].priority_ (integer, 0 to 32765)
	Rules with a lower number come first. With 0, the default, the rule has the priority 32765, and the
	rules apply in the order of their list.

_rules[].source_ (text, up to 43 bytes)
	The rule applies only to packets from this subnet, by default from any.

_rules[].destination_ (text, up to 43 bytes)
	The rule applies only to packets to this subnet, by default to any. It must have the family of _source_.

_rules[].mark_ (integer, 0 to 4294967295)
	The rule applies only to packets with this firewall mark, by default with any.

_rules[].mask_ (integer, 0 to 4294967295)
	The bits of the mark that are compared, by default all.

_rules[].incoming_ (boolean)
	With _true_, the rule applies only to packets that come in by the interface. The default is _false_.

_rules[].table_ (integer, 0 to 4294967295)
	The routing table to use. 0, the default, is the main table.

; end list

; begin list: fields parameters.neighbors[] neighbors[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_neighbors[].destination_ (text, up to 43 bytes, required)
	The IP address of the neighbor.

_neighbors[].hardwareAddr_ (text)
	The MAC address of the neighbor. There is no default.

_neighbors[].proxy_ (boolean)
	Instead of a MAC address: with _true_, the interface answers for this IP address. The default is
	_false_.

; end list

## Forwarding

A sandbox inherits the IPv4 sysctls of its node, and with k3s also those of IPv6. So it would forward packets, and with
kube-proxy it would accept packets for 127.0.0.1 from the network. Unless the parameters turn _forwarding_ on, netclaim does this:

- It sets _forwarding_ of the interface to 0, in both families.
- It sets _net.ipv4.conf.all.route\_localnet_ to 0, and gives its value to eth0. It does so also with _forwarding_.
- The nftables table _netclaim-pod-is-no-router_ drops what no sysctl stops: forwarded IPv6 packets from the interface, packets that
  are forwarded from eth0 to it, and packets that arrive on it for an address of eth0. The last rule is left out if a route of the
  interface has no address of its own family to send from.

With _interface.plain_ there is no table. netclaim then sets _net.ipv6.conf.all.forwarding_ to 0, unless another interface of the pod
forwards. The network can still reach the address of eth0. A dummy device, and one that Multus attaches, gets none of this.

## What stays on eth0

In this section, eth0 means the interface to which the cluster's network has given the default route, whatever its name is. If a claimed interface
is in a subnet of the node (with the operator, of any node), or has routes or a router, netclaim adds routing
rules that keep the following packets on eth0.
An _unbound_ socket is a socket that is bound neither to the claimed interface nor to its address.

- Packets from the address of eth0, unless a route of the pod leads them into a tunnel.
- Packets of unbound sockets to the node, as described below, for up to 200 node addresses in each family. These
  packets and the packets of the first item use the table 2110000000.
- Packets of unbound sockets to _spec.clusterSubnets_ and to the subnets of the cluster's ServiceCIDR objects. If a rule
  of the claim sends these subnets, among others, to another table, that table gets routes for them with the metric 65535.
- Packets of unbound sockets to the load balancer and external addresses of Services, by the table 2110000001.
  *netclaim-operatord*(8) writes these addresses into the configuration's annotation _netclaim-service-addresses_. The
  interface's routers and the claimed addresses of the node's pods are left out.
- In the same way, packets of unbound sockets to the addresses of all Nodes, including the pod's own, and of the API
  server; see *Other nodes on eth0*.
- If _spec.clusterSubnets_ is not set: packets to the /16 or /48 around the address of eth0.
- With _defaultRoute: Preferred_: packets to the _destination_ of each entry of _rules_ that has no other selector and
  no table, such as _rules: [{destination: 172.16.0.0/12}]_.

A route of the claimed interface has priority if it has exactly the same destination, or a more specific one.

Which packets to the node stay on eth0 depends on where the node has the address. In these examples the claimed
interface is net1, with the address 192.168.1.200/24:

- The node's address is in another subnet, such as 10.0.0.11. All packets use eth0.
- The node has 192.168.1.11 on the parent, and net1 is a macvlan or ipvlan, which cannot reach its parent. All packets
  use eth0.
- The node has 192.168.1.11 on the parent, and net1 is a macvlan with _hostAccess_. TCP, ping, and UDP to ports up to
  32767 use eth0. All other packets, such as RDMA, use net1.
- The node has 192.168.1.11 on a link with a default route, and net1 is a VF or NIC. TCP, ping, and UDP to the NodePorts
  30000 to 32767 use eth0. All other packets use net1.
- The node has 192.168.1.11 on another link that has no default route, as in a storage network. All packets use net1.

*ip rule* in the pod shows the rules. They come after the rules of a service mesh or VPN. The copies of eth0's routes get a
changed MTU at the watch's next look. The rules and their routes have
the protocol 112, and are deleted with the pod's last device. They recognize a claimed interface by its group,
1852007023. A claim with neither addresses nor routes gets no rules, so use _addressing: SLAAC_ for an interface that
gets its addresses from an IPv6 router.

## Other nodes on eth0

A pod would reach other nodes through a claimed interface if its subnet or routes cover their addresses. No NetworkPolicy
applies to such connections. So netclaim keeps them on eth0, in IPv4 and IPv6, also with _defaultRoute: Preferred_.
_spec.nodesViaEth0: false_ turns that off, and _true_ extends it to interfaces with RDMA. The field also applies to running pods. Other nodes can still connect to the claimed interface's address.

The field covers the _InternalIP_ and _ExternalIP_ addresses of all Nodes, the pod's own included, and the endpoints of
the API server. *netclaim-operatord*(8) passes these addresses on together with those of load balancers, and pods treat
them alike; see *What stays on eth0*. Without the operator the field has no effect, and *statctl status* says so.

- Pods follow nodes that join or leave: at once in a small cluster, and within 50 seconds with 1,000 nodes.
- A pod gets at most 256 routes for nodes and load balancers. Consecutive addresses share routes. If the cluster needs
  more, *kubectl netclaim networks* reports it; then list the nodes' address blocks in _spec.clusterSubnets_.
- If a node, the API server or a Service has the address of the interface's router, connections to that address use
  eth0. The pod still sends other traffic through that router on the claimed interface.
- In a pod with *wg-quick*(8), the nodes in the interface's subnet stay on that interface, because the rules of wg-quick
  come first.
- A socket that is bound to the claimed interface or to its address still reaches the nodes through that interface.

## Packet filters

A network, a pool, and the parameters of a class or claim can have the lists _ingress_ and _egress_. They have the only
connections that the pod accepts, and may open, through the interface. An empty list allows no connection.
Without the list, or with a key that has no value, all connections are allowed. A connection is allowed if one rule
matches both its peer and its port.

; begin list: fields parameters.ingress[] ingress[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_ingress[].from_ (list of up to 16384)
	The sources that the rule allows, by default all.

_ingress[].from[].ipBlock_ (object)
	The addresses of the peer. Each peer must have this field.

_ingress[].from[].ipBlock.cidr_ (text, required)
	A subnet, like _192.168.1.0/24_.

_ingress[].from[].ipBlock.except_ (list of up to 16384)
	Smaller subnets in _cidr_ that are left out.

_ingress[].ports_ (list of up to 16384)
	The destination ports that the rule allows, by default all ports and protocols.

_ingress[].ports[].protocol_ (_TCP_, _UDP_, _SCTP_, _ICMP_, _VRRP_ or _Discovery_)
	The protocol, by default _TCP_. _ICMP_, _VRRP_ and _Discovery_ take no port. _Discovery_ is the UDP
	answers to a multicast or broadcast.

	_ICMP_ stands for ICMP and ICMPv6. _VRRP_ is the protocol of keepalived. _Discovery_ is UDP to an
	address and port that has sent a multicast or broadcast in the last 10 seconds. If a filter has no
	_egress_, hosts in the interface's subnets may answer such a request without a rule, provided that the
	pod has sent the request from port 32768 or above.

_ingress[].ports[].port_ (integer, 1 to 65535)
	The number of the port, by default any port.

_ingress[].ports[].endPort_ (integer, 1 to 65535)
	The last port of a range that begins at _port_. By default there is no range.

; end list

; begin list: fields parameters.egress[] egress[].
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_egress[].to_ (list of up to 16384)
	The destinations that the rule allows, by default all.

_egress[].to[].ipBlock_ (object)
	The addresses of the peer. Each peer must have this field.

_egress[].to[].ipBlock.cidr_ (text, required)
	A subnet, like _192.168.1.0/24_.

_egress[].to[].ipBlock.except_ (list of up to 16384)
	Smaller subnets in _cidr_ that are left out.

_egress[].ports_ (list of up to 16384)
	The destination ports that the rule allows, by default all ports and protocols.

_egress[].ports[].protocol_ (_TCP_, _UDP_, _SCTP_, _ICMP_, _VRRP_ or _Discovery_)
	The protocol, by default _TCP_. _ICMP_, _VRRP_ and _Discovery_ take no port. _Discovery_ is the UDP
	answers to a multicast or broadcast.

_egress[].ports[].port_ (integer, 1 to 65535)
	The number of the port, by default any port.

_egress[].ports[].endPort_ (integer, 1 to 65535)
	The last port of a range that begins at _port_. By default there is no range.

; end list

A connection must pass both the lists of the pool or network and the lists of the parameters. Within the parameters, a
list of the claim replaces the list of its class, or of the _parameters_ of the pool or network.

A list has at most 256 rules, with 16384 subnets, exceptions and ports. The lists of the parameters are also stored in
the claim's status, which has room for about a hundred subnets.

These packets always pass: the answers and ICMP errors of an allowed connection, ARP, neighbor discovery, IGMP, MLD,
and the messages of a DHCP client.

The list _ingress_ also applies to packets for the device's addresses that arrive on another interface of the pod,
because Linux accepts such packets. A SLAAC address that the device gets after the pod's start is filtered only on the
device itself.

The filter consists of nftables tables in the pod, named _netclaim-INTERFACE_ and _netclaim-packet-sockets-INTERFACE_; *nft list ruleset* in the pod's namespace
shows them. The chain _digest-..._ identifies a table's rules, and sees no packet. The tables are set before the interface comes up. If they cannot be set, the pod does not start. The node needs the
modules _nf\_tables_ and _nft\_ct_, which the kernel loads by itself. A filter turns on connection tracking in the pod.
The connections of eth0 are then tracked too, but not filtered, and the node's _nf\_conntrack\_max_ limits their number.

A filter is refused with VFIO, RDMA, a receive queue, an ipvlan in mode _l3s_, and _attach: multus_. A pod can bypass
a filter with NET\_ADMIN or an AF\_XDP socket. *statctl traffic* reports a pod that has removed its filter or renamed
its interface. netclaim sets a removed filter again, see *Restoring*.
*statctl traffic -o json* and the metrics count the drops of
ingress, egress, anti-spoofing and the bandwidth limit separately. The drops of a bond are the sum over its members.

_egress_ also holds for the frames of a packet socket, which belong to no connection. Such a frame passes if it is ARP, neighbor discovery,
a multicast report or a DHCP request, or an IP packet that a rule allows. Frames of other protocols are dropped. That needs Linux 5.16 and
Ethernet. Without them the pod starts, and *statctl explain* says what it lacks.

A filter does not see the frames that a bridge in the pod forwards. If a device of the type _bridge_ has _ingress_,
_egress_ or _antiSpoofing: true_, netclaim therefore drops all such frames, even after the pod has renamed the interface.
*statctl diagnose* and *statctl traffic* report that, and the counter _bridged_ counts the frames. The node's kernel needs
_CONFIG\_NF\_TABLES\_BRIDGE_ for this. With other types, such frames bypass _ingress_, and _egress_ treats them like those of a packet socket.

## Changes of a packet filter

A changed filter of a network or pool reaches each running pod in one nftables transaction. Open connections stay open.
When a pod gets its first filter, an open connection counts as opened by the side that sends the next packet.

If the change fails, the pod keeps its earlier rules, and statd tries again. Meanwhile the pod has the Event
_FilterOutdated_, the claim's condition _Ready_ has that reason, and the allocation has the problem _filter_. The same
happens to a pod with VFIO or RDMA when its pool gets a filter.

If a network is removed or renamed, its running pods keep their last rules, and a pod that was about to start is refused.

A device can also leave a pool after the scheduler has chosen the device. If the claim or its class has the parameter
_pool_, the node only compares that name with the device's present pool. The class of a network has this parameter.

Without the parameter _pool_, the node cannot tell for which pool the claim got the device. If the earlier pool had a
filter, also in its _parameters_, the node refuses each claim for the device that was created before the ResourceSlices
changed. Either of these steps ends the refusal:

- Delete the pod, and also its claim unless the claim is from a template. On a host, write the claim's file again.
- Put the device back into the earlier pool, or configure the earlier pool without a filter.

Give your own classes the parameter _pool_, because the check without it is less reliable: it compares the clocks of the
node and the API server, and the node forgets earlier pools at a reboot. A device in no pool is refused while any pool has
a filter.

## Anti-spoofing

With _antiSpoofing_, a device may send only from these addresses:

- its own MAC address, or the MAC address of a member of its bond;
- the IP addresses that netclaim has given to the device, or to the pod's other devices of the same network or parent and the same VLAN;
- those of the pod's other devices in the same subnet, unless a claim has chosen them;
- the destinations of its _neighbors_ that have _proxy: true_;
- its link-local address and its SLAAC addresses.

The same check applies to the addresses inside ARP and neighbor discovery. The pod therefore cannot be a router, and cannot
use addresses that it adds itself. It also cannot use IPv6 addresses that appear later and are temporary or made by
_addrGenMode: random_.

The following packets are dropped, whatever their source is:

- router advertisements, redirects, and the answers of a DHCP server;
- frames with a VLAN tag, LLC, MPLS, RARP, pause frames and 802.1X, and LACP unless a bond sends it;
- UDP with IPv4 options, and IPv6 with routing headers, destination options or AH.

Anti-spoofing needs Linux 5.16 and Ethernet. _antiSpoofing: true_ is refused for the same devices as a packet filter. A pod can bypass it with
NET\_ADMIN, or with NET\_RAW and an AF\_XDP socket.

If a network or pool does not set _antiSpoofing_, its devices have the _default guard_. That also passes the addresses of _eth0_, and the frames
that a bridge in the pod forwards. Where it is not possible, the pod starts without it, and *statctl explain* says why. These are exempt from it:

- a pod with a container or init container that is privileged or has NET\_ADMIN. statd reads the pod when it prepares the claim. With
  *--claims-dir*, the Pod is in the claim's file _NAMESPACE\_CLAIM.yaml_, in _NAMESPACE\_POD.yaml_, or in a file without an underscore in its name.
  A pod that is not found has no capability;
- the commands of *netclaim-run*(1);
- an interface that forwards packets or has proxy ARP;
- an interface to which its network, pool or class gives _plain_ or random IPv6 addresses: _use\_tempaddr_, _stable\_secret_ or _addrGenMode: random_, while
  it forms addresses from router advertisements. If its claim asks for such addresses, a pod with the guard does not start.

A bond has _antiSpoofing: true_ if the network of any member has it. Its first member decides whether it has the default guard. When a member is repaired, it is up for a moment before the
check covers it.

## Adapter

These are in _ethtool_. They are set while the device is prepared, and restored after the claim. A
setting that the adapter does not support is refused.

; begin list: fields parameters.ethtool
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_features_ (map of up to 64)
	A map from features to _true_ or _false_, with the names of _ethtool -k_.

_privateFlags_ (map of up to 64)
	A map from flags of the driver to _true_ or _false_, with the names of _ethtool --show-priv-flags_.

_rings_ (object)
	The sizes of the adapter's rings, as in _ethtool -G_.

_rings.rx_ (integer, 0 to 4294967295)
	The entries of the receive ring, by default unchanged.

_rings.rxMini_ (integer, 0 to 4294967295)
	The entries of the receive ring for small frames, by default unchanged.

_rings.rxJumbo_ (integer, 0 to 4294967295)
	The entries of the receive ring for jumbo frames, by default unchanged.

_rings.tx_ (integer, 0 to 4294967295)
	The entries of the transmit ring, by default unchanged.

_channels_ (object)
	The numbers of queues, as in _ethtool -L_.

_channels.rx_ (integer, 0 to 4294967295)
	The queues that only receive, by default unchanged.

_channels.tx_ (integer, 0 to 4294967295)
	The queues that only send, by default unchanged.

_channels.other_ (integer, 0 to 4294967295)
	The queues for other purposes, by default unchanged.

_channels.combined_ (integer, 0 to 4294967295)
	The queues that receive and send, by default unchanged.

_coalesce_ (object)
	When the adapter interrupts, as in _ethtool -C_.

_coalesce.rxUsecs_ (integer, 0 to 4294967295)
	The microseconds from a received packet to the interrupt, by default unchanged.

_coalesce.rxFrames_ (integer, 0 to 4294967295)
	The received packets that cause an interrupt, by default unchanged.

_coalesce.txUsecs_ (integer, 0 to 4294967295)
	The microseconds from a sent packet to the interrupt, by default unchanged.

_coalesce.txFrames_ (integer, 0 to 4294967295)
	The sent packets that cause an interrupt, by default unchanged.

_coalesce.adaptiveRx_ (boolean)
	Whether the driver chooses _rxUsecs_ and _rxFrames_, by default unchanged. _true_ excludes those fields.

_coalesce.adaptiveTx_ (boolean)
	Whether the driver chooses _txUsecs_ and _txFrames_, by default unchanged. _true_ excludes those fields.

_pause_ (object)
	The flow control of Ethernet, as in _ethtool -A_.

_pause.autoneg_ (boolean)
	Whether flow control is negotiated with the other end, by default unchanged.

_pause.rx_ (boolean)
	Whether the adapter obeys pause frames, by default unchanged.

_pause.tx_ (boolean)
	Whether the adapter sends pause frames, by default unchanged.

_fec_ (list of up to 5)
	Modes of forward error correction, as in _ethtool --set-fec_: _auto_, _off_, _rs_, _baser_ or _llrs_.

_rss_ (object)
	How received packets are spread over the queues, as in _ethtool -X_.

_rss.equal_ (integer, 1 to 65536)
	The number of queues, counted from the first, that share the packets evenly. By default the spreading is
	not changed.

_rss.key_ (text, up to 156 bytes)
	The key of the hash in hexadecimal bytes, like _6d:5a:…_, by default unchanged.

; end list

## Virtual functions

These are in _vf_. They are set through the PF, as by *ip link set DEVICE vf*, and restored
after the claim. They are refused for any device that is not an SR-IOV VF.

; begin list: fields parameters.vf
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_vlanProto_ (_802.1q_ or _802.1ad_)
	The protocol of the VLAN's tag. The default is _802.1q_.

_qos_ (integer, 0 to 7)
	The priority of the VF's frames in the VLAN. The default is 0.

_mac_ (text)
	The MAC address of the VF, at its port and on its interface. By default it is not changed.

	It has the effect of _interface.hardwareAddr_, and can also be used in a pool that Multus attaches.

_guid_ (text)
	The node and port GUID of an InfiniBand VF, like _02:00:00:00:00:00:00:01_. By default the VF keeps its
	own GUID; if that is 0, netclaim gives it a GUID.

	Such a VF has no _vlan_ and no _mac_.

_spoofChk_ (boolean)
	Whether the adapter drops frames whose source is not the VF's own MAC address. By default that is not
	changed.

_trust_ (boolean)
	Whether the VF may change its MAC address and receive all frames. By default that is not changed.

_linkState_ (_auto_, _enable_ or _disable_)
	With _auto_ the VF has the link state of its PF. With _enable_ its link is always up, and with _disable_
	always down. By default the setting is not changed.

_minTxRate_ (integer, 0 to 4294967295)
	The rate in Mbit/s that the VF is guaranteed; 0 means none. By default it is not changed.

_maxTxRate_ (integer, 0 to 4294967295)
	The rate in Mbit/s that the VF cannot exceed; 0 means no limit. By default it is not changed.

_vlan_ (integer, 0 to 4094)
	Another spelling of the parameter _vlan_ outside _vf_, with the same default. Use one of them.

; end list

## Bonds

The devices of a claim that have _bond_ and the same _podIfName_ are the members of one bond,
at least two. The bond has that name, by default _bond0_, of at most 12 characters; the members
are _NAME\_0_, _NAME\_1_ and so on. They are Ethernet VFs or whole NICs, with
an interface and without _rdma_. _vlan_, _vf_ and _ethtool_ are set on each member and may
differ. All other parameters belong to the bond, and must be the same for all. _bond_ has:

; begin list: fields parameters.bond
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

_mode_ (_balance-rr_, _active-backup_, _balance-xor_, _broadcast_, _802.3ad_, _balance-tlb_ or _balance-alb_)
	How the members share the traffic. There is no default: the class or the claim must set it.

	_802.3ad_, _balance-tlb_ and _balance-alb_ are refused for VFs, and the last two also with
	_interface.hardwareAddr_ or _interface.stableMAC_. A bond that changes a VF's MAC address
	needs _interface.hardwareAddr_, _interface.stableMAC_ or _vf.trust_.

_miimon_ (text or integer)
	The milliseconds between two checks of the members' links, 10 to 10000. The default is 100.

_updelay_ (integer, 0 to 600000)
	The milliseconds until a member that has a carrier again is used, a multiple of _miimon_. The default is
	0.

_downdelay_ (integer, 0 to 600000)
	The milliseconds until a member without a carrier is no longer used, a multiple of _miimon_. The default
	is 0.

_failOverMac_ (integer, 0 to 2)
	For _active-backup_. With 0, all members get the bond's MAC address. With 1, the bond takes that of the
	active member. With 2, the active member gets the bond's. The default is 1 if a member is a VF and the
	bond needs no fixed MAC address, otherwise 0.

	A bond needs a fixed MAC address if it has _interface.hardwareAddr_, or _interface.stableMAC_ from
	the claim. It also does with _interface.stableMAC_ from its class alone. With _interface.stableMAC_
	from its network or pool, it needs one only for DHCP, SLAAC, _neighbors_, _macSpoofCheck_ or
	_allSlavesActive: 1_.

	With 1, only the first member gets the address of _interface.stableMAC_, and _neighbors_ are
	refused.

_xmitHashPolicy_ (_layer2_, _layer3+4_, _layer2+3_, _encap2+3_, _encap3+4_ or _vlan+srcmac_)
	The headers that choose the member. The default is _layer2_.

	Only for _balance-xor_, _802.3ad_, and _balance-tlb_ with _tlbDynamicLb: 0_.

_lacpRate_ (_slow_ or _fast_)
	For _802.3ad_: how often the switch is asked to send LACP. The default is _slow_.

_allSlavesActive_ (integer, 0 to 1)
	With 1, frames that arrive on inactive members are delivered, too. The default is 1 for _active-backup_
	if a member is a VF and the members have one MAC address, otherwise 0.

_tlbDynamicLb_ (integer, 0 to 1)
	For _balance-tlb_. With 1, the default, flows are distributed by load, and with 0 by their hash.

; end list

## Changes under a running pod

A running pod gets each changed parameter of its pool that neither its claim nor its class sets,
and the changed routes of its address pool. It keeps its addresses (unless its DHCP server changes one), the settings of *Adapter*, *Virtual
functions* (such as the VLAN) and *Bonds*, and these parameters:

- _podIfName_
- _interface.hardwareAddr_
- _interface.addresses_
- _interface.addressPool_
- _interface.addressing_
- _interface.addrGenMode_
- _interface.type_
- _interface.vrf_
- _interface.sourceRoutingOnly_
- _interface.disableEbpfPrograms_
- _interface.staysDown_
- _interfaceSysctlIPv6.disable\_ipv6_
- _interfaceSysctlIPv6.stable\_secret_

A parameter that is removed gets the value that a new pod would have. A pod has the problem _outdated_ while its address, or the
parent, VLAN, type or mode of its interface, is not what its network gives now. See also *AFTER A BOOT* in *netclaim-statd*(8).

A route that is added later, also by the repair of a lost device, gets a higher metric than the route of another
interface to the same destination. A new rule without a _priority_ may come before the rules of the pod's other
interfaces.

If the pod deletes an entry of _routes_ or _neighbors_, the entry stays deleted until that list changes. A dummy interface
that the pod sets down and up gets its routes back only when netclaim restarts or next updates it.

## Metadata in containers

A container with a claim finds a file for each request that it has, below
_/var/run/kubernetes.io/dra-device-attributes_:

- _resourceclaims/CLAIM/REQUEST/DRIVER-metadata.json_;
- _resourceclaimtemplates/NAME/REQUEST/DRIVER-metadata.json_ if a template made the claim;
  _NAME_ is the pod's name for it.

It has the format _DeviceMetadata_ of Kubernetes, for which there is a Go package
(_k8s.io/dynamic-resource-allocation/devicemetadata_): each device with the attributes of its
ResourceSlice, and in _networkData_ the name, the IP addresses and the MAC address of its
interface in the pod; for a receive queue, those of the interface that leases it.
When the first container starts the file is complete. After a change it is replaced, and its
_generation_ increases; a running container keeps the file that it was started with. Devices of
other drivers for the same request have files of their own.

With _rdma_ the attribute _rdmaDevice_ is the name of the pod's RDMA device. For RoCE
_rdmaGIDIndex_ is the index of the RoCE v2 GID of the interface's address, if netclaim has set one.

A member of a bond has the bond's _networkData_, and its own name in the pod as the attribute
_bondMember_.

## Files and variables in containers

A container that names the claim gets these device files, which belong to its user:

[[ *For*
:[ *Files*
|  a VF or NIC on vfio-pci
:  /dev/vfio/vfio, /dev/vfio/GROUP
|  the same with _vfioInterface: cdev_
:  /dev/iommu, /dev/vfio/devices/vfioN
|  _addVhostMount_
:  /dev/vhost-net, /dev/net/tun
|  _rdma_
:  /dev/infiniband/uverbsN, /dev/infiniband/rdma\_cm
|  _rdmaUmad_
:  /dev/infiniband/umadN

For the VFs and NICs of a pool with a _resourceName_, the container also gets the environment variables of the SR-IOV
device plugin. _RESOURCE_ is that name in capitals, with underscores for dots and the slash.

_PCIDEVICE\_RESOURCE_
	The PCI addresses of the container's devices of this resource, separated by commas.

_PCIDEVICE\_RESOURCE\_INFO_
	A JSON object with the device files of each of these devices.

_NETCLAIM\_DEVICE\_ADDRESS_
	One variable for each device. If a container has several requests, *netclaim-nrihookd*(8) uses these variables
	to complete the two variables above. Without nrihookd, those two list only the devices of the last request.

## The annotation of Multus

With the chart's value _multusAnnotation_, a pod can ask for networks in the annotation
_k8s.v1.cni.cncf.io/networks_. The annotation can have 32 entries and 8,192 bytes, and can name a
shared network only once. The _limits_ of a network also apply to its values.

An address in _ips_ needs no prefix length if it is in a subnet of the network. The pod then also
gets the network's routes. The network's gateway applies to any address in the gateway's subnet.
If another host has the address, the pod still starts, and
an Event reports the conflict. If several networks have a default route, the pod uses that of the
entry with _default-route_, or else that of the last entry. A gateway in _default-route_ is ignored,
with the Event _ParameterIgnored_, if netclaim gives the interface no address or only inherited ones.
With _addressing: SLAAC_, an IPv6 gateway is used, and an IPv4 gateway is ignored.

statd refuses the pod in these cases:

- An entry has an invalid value, or the key _cni-args_, _portMappings_, _bandwidth_,
  _infiniband-guid_, _deviceID_ or _ipam-claim-reference_. Any other unknown key is ignored, with
  the Event _ParameterIgnored_.
- An entry has _name_ or _namespace_ twice, or uses JSON escapes in them.
- The _default-route_ keys together name more than one gateway of an IP family.
- The pod has no claim, because it is static or another scheduler has bound it. This does not
  affect a pod that Multus serves.

When the pod is created, an admission policy adds the limit _DRIVER/NETWORK.multus_ to its first
container. That also works if a webhook adds the annotation. The limit belongs to the DeviceClass
_NETWORK.multus.DRIVER_, which a ResourceQuota can name. *kubectl debug --copy-to* needs the option
*--keep-annotations* for such a pod.

If the network has _replacesResource_, the policy removes the pod's request for that resource. The
container that had the request gets the limit, and with it the device files. If the pod requests
more devices than it has entries, the policy keeps the request, and the pod stays Pending.

The policy replaces _spec.nodeName_ with an affinity to that node, and lets such a pod tolerate all
_NoSchedule_ taints. The pod stays Pending if the node has no room for it.

## Monitors

A request with _adminAccess: true_ is for a program that observes devices. Its pod gets only the
metadata file with the device's attributes. The
device is not moved, marked or changed, and the claim does not hold it. So any number of
claims can observe a device at the same time, also while another claim has it. *statctl monitors*
lists them.

Kubernetes allows _adminAccess_ only in a namespace with the label
_resource.kubernetes.io/admin-access: "true"_. Parameters of the claim for such a request are
refused, because they would have no effect; those of its DeviceClass are ignored.

```
requests:
  - name: all
    exactly:
      deviceClassName: data-plane.networkdriver.cilium.io
      allocationMode: All
      adminAccess: true
```

## Status

statd writes what is prepared for a claim to its _status.devices_, in the API server or in
the status file. It does so when the pod's sandbox has the devices, or a second after the
preparation. With *--wait-for-status* it does so before it answers the kubelet, see
*netclaim-statd*(8). statd updates the status when something changes, and removes it after the unprepare. In the API
server a claim that was made from a template keeps its status, because that claim is deleted with its pod. An entry has

_driver_, _pool_, _device_, _shareID_
	The device.

_conditions_
	_Ready_ is _True_ while the device is set up. Its message says what the device lacks, for example a
	receive queue that could not be leased. Its reason is _Impaired_ if the device has lost such a feature since the pod
	started. The reason is _AddressConflict_ while another host has the device's address, and _LeaseLost_ while its DHCP
	lease is missing or is not renewed. The reason is _FilterOutdated_ while the pod lacks the present filter of its pool,
	and _DeviceOutdated_ while the pod lacks another change.
	The reason is _Monitored_ if the claim only observes the device; then the entry has no _data_.

	_NetworkReady_ is _True_ while the pod has the interface; otherwise its message says why
	not. It is also _False_ while the interface has no carrier
	(_NoCarrier_), is without its DHCP address (_NoLease_), or gets no answer from a router that answers
	the node (_RouterSilent_).

	_NetworkHealthy_ exists only while the network of a running pod fails, and is then _False_. Its reason and
	message give the cause, see *FAILING NETWORKS* in *netclaim*(7). After a router has stopped answering, or a program has altered
	the device, _Ready_ and _NetworkReady_ stay _True_, and _Ready_ has the reason _RouterLost_ or _DeviceAltered_.
	_NetworkReady_ is _False_ with _DeviceAltered_ if the interface lacks its address, or if its VF has lost its VLAN or MAC address
	or is disabled, and is no member of a bond.

	If the kernel removes the device, all conditions are _False_, with the reason _DeviceLost_,
	until the pod has the device again. netclaim may not notice what a pod does to its own interface.
	Meanwhile _networkData_ has no _ips_, unless the device belongs to a bond that still works. If a repair fails, the
	message has the error. After a restart of netclaim, a repair waits until the container runtime has reported the pod again.

	If the device returns with other VFIO or RDMA files, _Ready_ stays _False_, with the reason _RestartNeeded_.

_data_
	_Manager_, _Dev_ (the device's state, in the form of its manager), _Config_ (the
	parameters), _LogicalPool_ and _ConsumedCapacity_: what is needed to restore and
	free the device, also after a boot. _Problems_ lists the kinds of the problems that the message of a
	true condition _Ready_ describes, such as _udp-answers_; a receive queue without a lease has none, unless
	it is meant for zero-copy receive. At most 10 KiB.

_networkData_
	_interfaceName_, _hardwareAddress_ and _ips_ of the interface in the pod, without
	link-local addresses. _ips_ includes an address from a router advertisement as long as the pod has it.
	Each member of a bond has the values of the bond, without _hardwareAddress_ if
	_failOverMac_ is 1.

# FILE FORMATS

All programs read files as kubectl does: UTF-8 or UTF-16; YAML with anchors, aliases, merge keys,
tags, and _yes_ or _off_ as booleans; JSON, also several values in a row; several documents, empty
documents, and lists. Objects of other kinds are skipped. In the objects that netclaim reads, three
things are refused that kubectl accepts, because they do not mean what they seem to: a key that occurs
twice; a number like _010_, which is octal; a merge key that would override an earlier key.

A file that exceeds one of these limits is refused:

[[ *What*
:[ *Limit*
|  a file
:  64 MiB for statctl, 4 MiB for the daemons, 64 KiB for netclaim-run
|  objects in a file
:  100,000
|  an object that netclaim reads
:  4 MiB and 64 levels
|  any YAML
:  256 levels
|  what anchors and aliases stand for
:  4 MiB more than the file's size

A MAC address can be written as _02:00:00:00:00:01_, _02-00-00-00-00-01_ or _0200.0000.0001_, a PCI
address with capitals and without the domain 0000, a PCI ID with capitals and without _0x_, and a
driver's name with dashes or underscores. Put a PCI ID in quotes: YAML reads _0x15b3_ and _8086_ as
numbers.

# SEE ALSO

*netclaim*(7), *netclaim-statd*(8), *netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8),
*netclaim-dmgr-macvlan*(8)
