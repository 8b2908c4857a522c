netclaim(5)

# NAME

netclaim - configuration of a node, and the directory of claims

# DESCRIPTION

*netclaim-statd*(8) reads the node's configuration from a file, and claims from a directory,
into which it also writes. On a node of a cluster both come from the API server instead. The
form is the same.

Most configurations need only *Networks*. *FILE FORMATS* at the end has encodings, spellings and size limits.

# CONFIGURATION

The configuration is a CiliumNetworkDriverNodeConfig. Its _metadata_ may have any field, but
only _name_ is read; _status_ is ignored. Elsewhere a field that is not listed here is an error, and so is an
invalid value. Errors name file, line and field. Of a file with the configurations of several
nodes, statd takes the one that *--node-name* names.

Some things are valid but cannot be meant: the settings of a manager without _enabled_, a _filter_
with nothing below it, an entry of a filter that no device can have. A node runs with them and
reports them in its log and in *statctl status*; *statctl check* warns of them.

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

_spec.driverName_
	The name of the DRA driver and of the NRI plugin: a DNS name of at most 63
	characters that begins with a letter. The default is _networkdriver.cilium.io_.

_spec.draRegistrationRetryInterval_
	Seconds between two attempts to register with the kubelet. The default is 1.

_spec.draRegistrationTimeout_
	Seconds after which an attempt fails. The default is 5.

_spec.draRegistrationMaxAttempts_
	Attempts after which *netclaim-draplugind*(8) reports the registration as failed; it
	continues to try. The default is 10.

_spec.networks_
	Up to 256 networks for pods, a shorthand for the next three fields.

_spec.sharedNetworks_
	The default of _shared_ for the networks that support it. The default is _false_.

_spec.multusAttributes_
	Whether the pool of each network gets _extendedResourceName: DRIVER/NAME_, which a pod needs beside a
	device of Multus. By default the networks with _definitions_ get it, if it has at most 64 bytes.

_spec.multusAnnotation_
	Accepted with _enabled_ and _besideMultus_, because *statctl convert* can print it beside _networks_. Only the chart's value of this name
	makes the pods' annotation work, so *statctl check* warns of it in a configuration.

_spec.deviceManagerConfigs_
	One section per device manager. A manager is used if its section has _enabled:
	true_; the driver is ready when all of these managers have sent their inventory.

_spec.pools_
	The logical pools in which devices are offered.

_spec.addressPools_
	IP addresses for the interfaces of pods.

_spec.clusterSubnets_
	Up to 32 subnets of the cluster's pods and Services. A pod keeps reaching them by its own
	interface, although a route of a claim covers them; see *Routing*.

_spec.clusterID_
	A DNS name from which _interface.stableMAC_ derives addresses. It must be the same on all
	nodes, and differ between clusters in one network. The default is the UID of the namespace
	_kube-system_, which is read when the first claim needs it; where claims are files, it is the
	node's name, on a standalone host together with _/etc/machine-id_.

_spec.deviceTaints_
	The taints of devices with faults.

## Networks

A network stands for an entry of a manager's section, a preferred pool and an address pool, which
all have its name. *statctl check --expand* prints them, and _docs/networks.md_ has examples.

_name_
	Up to 40 small letters, digits and dashes. No other network or pool may have it, nor an address
	pool if the network has addresses of its own. In a ClusterConfig, entries with different
	_nodeSelector_ may have one name; a node gets the first that selects it.

_nodeSelector_
	In a ClusterConfig: the nodes that get this entry, by default all. It has labels with their
	values, as in a pod, or _matchLabels_ and _matchExpressions_. The operator applies it; a node
	refuses a NodeConfig that has it.

_definitions_
	The NetworkAttachmentDefinitions that the network stands for in the annotation of Multus, at most 64.
	Each is _NAMESPACE/NAME_, or _NAME_ for that name in all namespaces. The chart uses them with
	its value _multusAnnotation_. They also turn on _spec.multusAttributes_ for the network.

_type_
	What a pod gets: _macvlan_, the default; _ipvlan_; _bridge_, a veth on a bridge that the node
	has, see *netclaim-dmgr-macvlan*(8); _sriov_, a VF; or _nic_, a whole adapter.

_parent_
	An interface of the node by its name, a pattern or its MAC address; for _nic_ also a PCI
	address or a pattern of one. For _macvlan_ and _ipvlan_ exactly one must match, and the default
	is the interface of the default route. _bridge_ needs it, and exactly one must match. _sriov_ and
	_nic_ need it, and take all that match.

_vlan_
	The VLAN of its pods, from 1 to 4094. Not for _nic_. For _bridge_ the bridge must filter VLANs.

_count_
	The number of devices on a node. The default is 64, or an equal share of what a node has left of
	4096. For _sriov_ it is the number of VFs of each adapter; networks with the same _parent_ get
	them in their order, by default 8 each, and one that is alone gets all. An adapter without VFs
	gets so many, and is brought up. Not for _nic_.

_shared_
	With _true_ a node publishes one device, _NAME-shared_, in place of the devices _NAME-0_, _NAME-1_
	and so on. Up to _count_ claims can use it. A limit or a request then gets one interface;
	a pod that asks for more in one stays Pending. Not for _sriov_, _nic_ and the mode _passthru_.

	A change disturbs no pod that runs or is scheduled, and these pods count against _count_. If the
	API server lacks the feature _DRAConsumableCapacity_, the node publishes the numbered devices, and
	*statctl status* reports that.

_mode_, _hostAccess_
	As for the manager _macvlan_. Not for _bridge_, _sriov_ and _nic_.

_subnet_, _range_, _gateway_
	Addresses from this subnet; _range_ is _192.168.1.200-192.168.1.239_, _192.168.1.200-239_, a
	CIDR or one address. Without _range_ pods get any address of the subnet but the gateway's, the
	first one, and in IPv4 the last one. A /30 or /31 has no address to spare for that.

_exclude_
	Up to 256 entries, each written as a _range_, that this network's pods do not get. They may split
	its ranges into at most 64 pieces. They do not apply to the range of a StatefulSet.

_address_
	Instead of _range_: one address, such as _192.168.1.53/24_, or without the length beside _subnet_.
	A network's only address of a family is fixed, however it is written: other networks leave it out.

_ranges_, _ipam_, _routes_, _conflictDetection_, _nodeLocal_, _addressesPerNode_, _reconcilerDisabled_
	As in an address pool. _ranges_ can stand beside _subnet_, and are used first.

_routerAdvertisements_
	With _false_ its pods take no IPv6 address or route from a router's advertisement. It stands for the
	sysctl _accept_ra: "0"_.

_dhcpHostName_, _dhcpClientID_
	With _dhcp_: as _dhcp.hostName_ and _dhcp.clientID_ of an address pool. The defaults are _pod_ and _duid_.

_dhcp_
	With _true_, addresses come from a DHCP server, which learns the pod's name.

_addressPool_
	Addresses come from this address pool, or from this other network. The operator writes it
	instead of ranges, which it moves to _addressPools_ to divide them.

_parameters_, _limits_, _memlockLimit_, _resourceName_, _ingress_, _egress_, _antiSpoofing_
	As in a pool. Unless _parameters_ says otherwise, it has _podIfName: net%d_, the network's
	addresses and VLAN, and _interface.stableMAC_ for _sriov_ and _bridge_, for _macvlan_ but in mode _passthru_, and for _ipvlan_ with _dhcp_. _driver: vfio-pci_ there
	also allows that driver.

## Device managers

_dummy_
	Dummy interfaces, *netclaim-dmgr-dummy*(8). _enabled_; _count_, the number to offer, 0 to
	4096, by default 0.

_sriov_
	SR-IOV virtual functions, *netclaim-dmgr-sriov*(8). _enabled_; _ifaces_, a list of
	_ifName_, the interface of a physical function by a name, its MAC address or a pattern,
	_vfCount_, the number of virtual functions to create if it has none, by default 0,
	_anyCount_, whether any other number of them is accepted, by default false, and
	_bringUp_, whether the interface is brought up whenever it is down, by default false;
	_onlyIfaces_, whether the functions of other adapters are left alone, by default false;
	_sysBusPCIDevPath_, the path of sysfs, which must be the one that the manager was
	started with; _resetFunctions_, whether a function is reset after each claim, by
	default false; _nics_, the adapters without virtual functions that are offered whole.

_macvlan_
	Children of interfaces of the host, *netclaim-dmgr-macvlan*(8). _enabled_; _ifaces_, a list of
	_parentIfName_, _group_, _vlan_, _count_, _type_, _mode_, _sourceMACs_, _shared_, _bandwidth_ and _hostAccess_.

_rxQueue_
	Receive queues, *netclaim-dmgr-rxqueue*(8). _enabled_; _ifaces_, a list of _ifName_, an
	interface of the host, _count_, the number of queues to reserve, by default 1, and _headerSplit_
	with _headerSplitThreshold_.

## Pools

A pool has a _name_ of at most 64 characters, without a slash, and a _filter_. A device
belongs to the first pool whose filter matches it: first come those with _preferred: true_, then
the others, each in alphabetical order. A device that several of one rank match is logged. A device in no pool is not offered. While a device has an
allocation it stays in the pool from which it was prepared, whatever the filters say.

A filter has any of these lists. A device matches if each list that is not empty contains
it. A pool without a filter matches no device, a pool with an empty filter (_{}_) matches
all. If a pool takes no device, *statctl pools*, the log and the status of the configuration say
which list refuses which value.

[[ *Field*
:[ *Values*
:[ *Dummy interfaces*
:[ *SR-IOV functions*
|  _deviceManagers_
:  types of managers: dummy, sr-iov, rxQueue, macvlan
:  compared
:  compared
|  _ifNames_
:  interface names on the host; of functions, alternative ones included; MAC addresses of whole adapters
:  compared
:  compared
|  _pfNames_
:  names of physical functions, alternative ones included, or MAC addresses; pf0#0-3,7 for some of the virtual functions of pf0
:  ignored
:  compared
|  _parentIfNames_
:  names of parent interfaces
:  never matches
:  ignored
|  _pciAddrs_
:  PCI addresses, like 0000:03:00.1
:  never matches
:  compared
|  _vendorIDs_
:  PCI vendor IDs, like 0x15b3
:  never matches
:  compared
|  _deviceIDs_
:  PCI device IDs, like 0x1018
:  never matches
:  compared
|  _drivers_
:  kernel drivers, like mlx5_core
:  never matches
:  compared
|  _groups_
:  groups of children
:  never matches
:  never matches

An entry of _ifNames_, _pfNames_ or _pciAddrs_ can be a pattern as in *glob*(7), like _ens2f\*_,
_ens2f\*#0-3_ or _0000:3b:\*_. A pattern of addresses must contain a colon.

Whole NICs are compared as SR-IOV functions are. Children are compared with _deviceManagers_,
_ifNames_, _parentIfNames_ and _groups_, and match no other list.

A CNI plugin that Multus calls attaches the devices of a pool with _attach: multus_; the
default is _attach: netclaim_. netclaim then sets up port and driver, publishes the attributes
by which Multus finds the device, and restores it after the pod. A claim for such a device can
have the parameters _vlan_, _vf_, _ethtool_, _driver_, _addVhostMount_, _rdma_ and _rdmaUmad_; all
others belong into the NetworkAttachmentDefinition. A pool can also have

_resourceName_
	A resource, like _intel.com/sriov_, by which the variables of containers are named, see
	*Files and variables in containers*. Required with _attach: multus_: a
	NetworkAttachmentDefinition names it in its annotation _k8s.v1.cni.cncf.io/resourceName_.

_extendedResourceName_
	The extendedResourceName of the pool's DeviceClass. Only for a pool without _attach: multus_. Its devices get the attributes
	_k8s.cni.cncf.io/resourceName_ and _k8s.cni.cncf.io/deviceID_, and netclaim still attaches them. Without
	these, Multus after 4.3 refuses a pod that has this resource in its limits and a
	NetworkAttachmentDefinition with a _resourceName_.

_multusContract_
	Where Multus reads which device a pod has: _attributes_ of the ResourceSlice, the default,
	or for Multus 4.2.2 to 4.3 _cdi_, the names of CDI devices. A claim cannot have a device of
	such a pool and one of another.

_driver_
	_vfio-pci_: each virtual function or whole NIC is bound to it while a claim has it.

_allowedDrivers_
	A list with _vfio-pci_: a claim may ask for that with its parameter _driver_.

_vfioInterface_
	Which files of VFIO containers get: _group_, the default, or _cdev_, for iommufd.

_allowNoIOMMU_
	Whether a function that no IOMMU confines is bound and gets files. Its pod can write all
	memory of the node. Only with _vfioInterface: group_.

_addVhostMount_, _rdma_
	The defaults of the parameters of these names. _rdma_ and _driver_ exclude each other.
	_rdma_ applies to PCI functions only; for children set it in _parameters_.

_memlockLimit_
	RLIMIT\_MEMLOCK of the containers that have a device of the pool: _unlimited_, or a quantity
	from _8Mi_ on. Of several limits, also the container's own, the highest applies.
	*netclaim-nrihookd*(8) sets it.

_parameters_
	Defaults for the *Parameters* of its devices, below those of class and claim. Their names are
	case-sensitive here. A class or claim that sets addresses, an address pool or another _addressing_ than
	_Static_ gets none of these three from the pool; _final: [interface.addressPool]_ forbids that.

_limits_
	What claims may do with the pool's devices, see *Limits*.

_ingress_, _egress_
	The connections that its devices allow, see *Packet filters*. They apply beside those of a
	claim, and a change reaches running pods.

_antiSpoofing_
	With _true_, a device sends only from its own MAC and IP addresses, also in ARP and neighbor
	discovery, and sends no router advertisements, answers of a DHCP server or tagged frames. It
	needs Linux 5.16 and Ethernet, and is refused where _ingress_ is. A pod can bypass it with
	NET\_ADMIN, or with NET\_RAW and an AF\_XDP socket.

_attributes_
	Further attributes of its devices, see *Attributes*.

A pool offers of SR-IOV adapters what its list _offer_ has: _virtualFunctions_, the default,
_physicalFunctions_ and _infiniBandFunctions_. A claim for a physical function gets the whole port, and none while
another claim has a virtual function of it: see *PHYSICAL FUNCTIONS* in
*netclaim-dmgr-sriov*(8). Every pool can take whole NICs; one that offers only _nics_ takes no other
function.

Two pools cannot have the same name, nor the same interface name or PCI address in their
filters.

## Limits

The entry of a pool's _limits_ whose _namespaces_ has that of the claim applies, or else the one
without _namespaces_. Without either the claim is refused. In an entry a list that is absent allows
everything, and an empty one nothing. _docs/limits.md_ has an example and the details.

_vlans_
	VLANs and ranges, like _100_ and _200-299_, in which a device may be. 0 allows one without a VLAN.
	A child whose entry has a _vlan_ is in that one.

_addressPools_, _subnets_
	The address pools that a device may use, and the subnets of its static addresses. If only one of
	them is given, the other counts as empty. With either, the device takes no address from a
	router, and a claim can set its MAC address or GUID only if _parameters_ lists that.
	The same holds for _rdma_ on a child and for _rxQueue.netkit_, also under _vlans_.

_parameters_
	The parameters that a claim may set, like _podIfName_, _interface.mtu_ or _ethtool_.

_final_
	Those that it may not set, so that the value of its DeviceClass or of the pool applies.

## Attributes

_attributes_ of a pool gives all its devices further attributes, for the selectors and constraints of
claims. So does each entry of the list _spec.deviceAttributes_ for the devices that its _filter_
matches; it replaces values of the pool and of earlier entries.

```
deviceAttributes:
  - filter: {pfNames: [ens1f0]}
    attributes: {rail: 0, example.com/switch: tor-7}
```

A map has at most 16 attributes. A name has up to 32 letters, digits and underscores, and may have a
domain; a value is a text of up to 64 bytes, a whole number or a boolean. They do not replace
an attribute that netclaim publishes. A device has room for 32 attributes and capacities: beyond that,
the last ones of its manager are left out of the ResourceSlice, and *statctl devices* names them.
The metadata file of a claim has all.

## Address pools

A claim gets an address from a pool that its parameter _interface.addressPool_ names, and
keeps it as long as its device. A pool has a unique _name_, one of _ranges_, _ipam_ and _dhcp_, and
_routes_ in the form of the parameter of that name, for claims without _routes_ of their own. A
route without a _gateway_ has that of the range or the plugin. It stays on the
link in a pool with _dhcp_, or if it has _scope: 253_ or _onLink_, or leads to multicast groups, into the interface's subnet
or to another route's gateway.

No pool gives an address that the node has. A next hop of the node, in any routing table, is given
only if no host answers for it, and only by a DHCP server or by a source that has no other address for the pod.

_ranges_ is a list of up to 64. A range
has a _subnet_, the first and last address for pods (_rangeStart_ and _rangeEnd_, by default
all of the subnet), and a _gateway_, which no pod gets and which may be link-local in IPv6. Of each family that the ranges have,
a pod gets one address, from the first range with a free one. Addresses that claims name
themselves are not given to others. A pod that is created again under its name, or uses the same
claim, gets its last address on that node if that is free and statd has not restarted since.

```
  addressPools:
    - name: storage
      ranges:
        - subnet: 10.20.0.0/24
          rangeStart: 10.20.0.100
          gateway: 10.20.0.1
      routes:
        - destination: 10.0.0.0/8
```

A range with _statefulSet: NAMESPACE/NAME_ is reserved for that StatefulSet. On any node, pod
_NAME-N_ gets the first address plus _N_, not counting the range's gateway; beyond _rangeEnd_ it is
refused. No other pod gets one of these addresses from any range. A pool has at most one such
range for each StatefulSet and family, and no two may overlap. Without a _gateway_ it has that of a
range around it. It is not divided, and all nodes may have it. If the address is taken, the pod
waits.

_conflictDetection_ says whether other hosts are asked for an address, by ARP or neighbor
solicitation, before a pod gets it. If one answers before the pod's sandbox is made, the pod gets another
address; the hosts have at least 32 ms.
Without the field the node asks for those addresses of ranges that are in one of its subnets. With
_true_ all are asked for, also those of a plugin, and outside the node's subnets the device itself
asks. With _false_ none is asked for. A claim is refused after 256 addresses that are taken.

Each node gives addresses for itself, so the ranges of two NodeConfigs must not overlap.
*netclaim-operatord*(8) divides the ranges of a ClusterConfig among its nodes. A pool with
ranges can also have

_addressesPerNode_
	How many addresses of each family the operator gives each node, 1 to 65536. By default a
	node's part grows with its use.

_nodeLocal_
	If _true_, each node has a network of its own: the ranges are not divided, and an
	overlap is not reported.

_withoutPart_
	Set by the operator in a NodeConfig: the subnets of which it has no address left for
	the node.

Instead of _ranges_ a pool can have _ipam_, which is the object of that name in a network
configuration of CNI: the _type_ of an IPAM plugin and the plugin's settings. The node must run
*netclaim-ipam-cni*(8), which calls the plugin. A pod gets all addresses that the plugin returns. It
gets the plugin's routes if neither its claim nor the pool has routes.

```
  addressPools:
    - name: lab
      ipam:
        type: host-local
        subnet: 10.30.0.0/24
```

With _ipam_, the name of the pool consists of letters, digits, '.', '\_' and '-'.

A pool with the plugin whereabouts gives no address unless it has _reconcilerDisabled: true_. Set
that only if the reconciler of whereabouts does not run in the cluster: it frees all addresses
that Multus has not reported, and so gives those of running pods to other pods.

Or a pool has _dhcp_, an object that may be empty. Then a pod gets its address from a DHCP server in the
network of its device, and the routes that the server sends if neither its claim nor the pool
has routes. The node must run *netclaim-ipam-dhcp*(8), which also renews the lease. With
_dhcp.sendHostName: true_ servers get the pod's name, and the lease of a pod that is expected
back is not released. Instead of that field, _dhcp.hostName_ chooses the name: _pod_, _podAndNamespace_
for "POD-NAMESPACE", or _none_. _dhcp.clientID_ is _duid_, the default, or _mac_ for the MAC address alone.

```
  addressPools:
    - name: lan
      dhcp: {}
```

## Taints of devices

A device with a fault, see *netclaim*(7), gets a taint in its ResourceSlice, whose key is the
driver's name and that of the fault, like _networkdriver.cilium.io/no-carrier_. Each fault has
an effect: _noCarrier_, _noDriver_, _pciError_ and _notClean_ are _None_ for no taint,
_NoSchedule_, the default, or _NoExecute_. With _NoSchedule_ the scheduler gives the device to
no further claim; with _NoExecute_ Kubernetes also evicts the pods that use it. A request of a
claim can tolerate the taint (_tolerations_). To keep its pod from being evicted, the toleration
must have _effect: NoExecute_: without an effect the pod is placed, and evicted at once.

```
  deviceTaints:
    noCarrier: NoExecute
```

Taints need the feature gate _DRADeviceTaints_, which Kubernetes enables by default from 1.36 on.

# CLAIMS

## Files

A file of the directory whose name ends in _.json_, _.yaml_ or _.yml_ holds ResourceClaims
and Pods; a file with neither is logged and skipped. Names that begin
with a dot are ignored. The file of a claim can have any name, but _NAMESPACE\_NAME.yaml_
(or another of the endings) is found fastest. statd reads the directory at each call, so a
new file takes effect at once: move a complete file there with *mv*(1). A claim that is in
two files is refused. (If a claim has a file with a name of that form, statd searches only
the files without an underscore in their name for a second one.)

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
	still has the _resourceVersion_ that was read. One of the _annotations_ is read,
	_resource.kubernetes.io/pod-claim-name_: the pod's name for the claim. After a boot,
	_creationTimestamp_ shows whether the claim is older than the NodeConfig; then it keeps an
	address of a divided range only if the node's part still has it.

_spec.devices.requests_
	The _name_ of each request, and of each alternative in its _firstAvailable_. May be
	omitted; then the results determine the requests.

_status.allocation.devices.results_
	The allocated devices. Only those with the name of this driver in _driver_ are used:
	_request_, _pool_ (the node), _device_, and for a shared device _shareID_ and
	_consumedCapacity_. _tolerations_, _bindingConditions_,
	_bindingFailureConditions_ and _consumedCounters_ belong to the scheduler and are allowed. A device with
	_adminAccess_ is only seen, see *Monitors*. _skipNodeOperations_ is for the kubelet; it must not leave out the
	unprepare alone.

_status.allocation.devices.config_
	Parameters. Only entries with the name of this driver in _opaque.driver_ are used.
	An entry applies to the _requests_ that it lists by name, or to all if it lists
	none; if several apply to a request, they are merged, see *Parameters*. Messages use
	_source_ to say where an entry comes from.

_status.reservedFor_
	Exactly one pod, unless the claim only sees devices. If several pods need devices, each needs its own claim, which it
	gets from a ResourceClaimTemplate (_resourceClaimTemplateName_ in the pod).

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

The parameters of a device, in _opaque.parameters_, say what the interface in the pod is to
be. All of them are optional, and what is not set is left as it is. Their names are not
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

_apiVersion_, _kind_
	The form of the object: _netclaim/v1_ and _LinkConfig_. If both are missing, it is the
	same.

_podIfName_
	The name of the interface in the pod: 1 to 15 letters, digits, dots, dashes and
	underscores; not _lo_, _all_ or _default_, and not beginning with _cilium\__. The
	default is the device's own name. One _%d_ in it stands for the lowest number from 1 with which
	no other device of the pod's claims has the name, so _net%d_ gives _net1_ and _net2_. Devices are
	numbered in the order of the pod's claims and of their requests; a bond gets one number. If the pod
	already has an interface of that name, as from Multus, the device gets the next free number.

_pool_
	The device is refused unless it is in this pool when the claim is prepared. The DeviceClass of a
	network has it, because a changed configuration can move a device that the scheduler has chosen.

_multusDefinitions_
	NetworkAttachmentDefinitions, each as _NAMESPACE/NAME_ or _NAME_. The device stands for an entry of the
	pod's annotation _k8s.v1.cni.cncf.io/networks_ that names one of them, and gets its _interface_, _ips_,
	_mac_ and _default-route_ as parameters of the claim. The claim is refused unless it has exactly one such
	device for each entry. The chart's value _multusAnnotation_ sets this in a DeviceClass.

_ipv4Addr_, _ipv6Addr_
	One more entry of _interface.addresses_ each, like _10.0.0.2/24_.

_vlan_
	The 802.1Q VLAN of an SR-IOV virtual function, 0 to 4094; 0 means none. Without it
	the function's VLAN is not changed. A child of an interface becomes a VLAN interface with this
	ID, unless the configuration gives it a VLAN: then it must be that one. Refused for any other device.

_interfaceSysctlIPv4_, _interfaceSysctlIPv6_
	Maps from a sysctl below _net.ipv4.conf.INTERFACE_, or _net.ipv6.conf.INTERFACE_, to
	a string or a whole number. They are written in the pod before the interface is brought up. Use only
	the part after the interface name: _arp\_filter_, not
	_net.ipv4.conf.net1.arp\_filter_.

	For an interface with addresses netclaim sets these, unless they are given here:
	_arp\_notify_ and _ra\_defrtr\_metric_, or _accept\_ra\_defrtr_ if it is to have no
	default route; with IPv6 _disable\_ipv6_, _ndisc\_notify_, _router\_solicitation\_delay_ and
	_accept\_dad_; with SLAAC _accept\_ra_, _autoconf_ and _router\_solicitation\_interval_;
	with _sourceRouting_ _arp\_ignore_ and _arp\_announce_.

_neighborSysctlIPv4_, _neighborSysctlIPv6_
	The same for _net.ipv4.neigh.INTERFACE_ and _net.ipv6.neigh.INTERFACE_, such as
	_base\_reachable\_time\_ms_.

_requireQueueLease_
	If _true_, the pod starts only if the kernel leases the receive queue to it,
	*netclaim-dmgr-rxqueue*(8). Refused for any other device.

_interface_
	The interface in the pod, as *ip-link*(8) and *ip-address*(8) set it; see *Interface*.

_routes_
	Up to 64 routes by the interface; see *Routing*. Without the field the interface has the
	routes that come with its addresses; _[]_ means none.

_rules_
	Up to 32 rules of the pod's policy routing; see *Routing*.

_neighbors_
	Up to 64 permanent entries of the neighbor table; see *Routing*.

_ethtool_
	Settings of the adapter; see *Adapter*.

_vf_
	The port of an SR-IOV virtual function; see *Virtual functions*.

_rxQueue_
	What a receive queue gets, *netclaim-dmgr-rxqueue*(8). Refused for any other device.
	_podEndpoint_ steers the packets to one port of the pod's addresses to it: _port_ is a number
	or the name of a container's port, and _protocol_ is _TCP_ or _UDP_, by default that of the
	container's port, or TCP. _allTraffic_ steers all packets to these addresses instead. With
	_requireZeroCopy_ the pod starts only if the node has all that zero-copy receive of io_uring
	needs. With _netkit: true_ the pod gets a netkit device that leases the queue, named _rxq0_ or
	_podIfName_, and does not start without the lease.

_bond_
	Makes the device a member of a bond in the pod; see *Bonds*.

_driver_
	_vfio-pci_: the virtual function or whole NIC is bound to it for the claim, if its pool allows that, and
	has no interface. _default_, or empty: it has the driver that its pool says, or else its own.

_addVhostMount_
	Whether containers get _/dev/vhost-net_ and _/dev/net/tun_.

_rdma_
	Whether the pod gets the function's RDMA device: its files, and where the kernel's mode is
	exclusive the device itself. Refused for a function that has none. A child of an interface gets
	the files of its parent's device, in shared mode only.

_rdmaUmad_
	With _rdma_: whether containers also get the file for management datagrams.

_ingress_, _egress_
	The connections that the interface allows, see *Packet filters*.

## Interface

These are in _interface_.

_name_
	The same as _podIfName_. Use one of them.

_type_
	What a child of an interface is, *netclaim-dmgr-macvlan*(8): _MACVLAN_, _IPVLAN_, or _VLAN_,
	which needs _vlan_. All other devices are _Passthrough_.

_ipvlan_
	Settings of the type _IPVLAN_. _ipvlan.mode_ is _L2_, the default, _L3_ or _L3S_. _ipvlan.flag_
	says how children of one parent reach each other: directly with _Bridge_, the default, not at
	all with _Private_, or by the switch with _VEPA_.

_hardwareAddr_
	The MAC address, like _02:00:00:00:00:01_. It cannot be a multicast address. A virtual
	function gets it at its port, too, also one that has no interface.

_stableMAC_
	If _true_, and neither _hardwareAddr_ nor _vf.mac_ is set, _hardwareAddr_ is derived from
	names, and so is the same on any node and in every release. It is a locally administered
	address that depends on _spec.clusterID_, the namespace, the owner, the name of the pool, and
	the position among the claim's devices of that pool. The owner of a claim from a template is
	the pod's name with its name for the claim; that of a claim for extended resources is the
	pod's name; any other claim has its own name. For commands see *netclaim-run*(1).

	The members of a bond have the address of the first. A claim waits while another one on the
	node has its address. An ipvlan interface has the address only in its DHCP messages, and is
	refused without DHCP. Limits count this parameter as _hardwareAddr_.

_mtu_
	The MTU in bytes, 68 to 65535. The adapter may allow less. IPv6 needs at least 1280.

_txQueueLen_
	The length of the transmit queue in packets, 0 to 32767.

_gsoMaxSize_, _groMaxSize_
	The largest packet, in bytes, that the adapter divides when it sends, and that is put
	together from received ones.

_gsoIPv4MaxSize_, _groIPv4MaxSize_
	The same for IPv4.

_promiscuous_
	Whether the interface receives every packet.

_allMulticast_
	Whether it receives every multicast packet.

_addrGenMode_
	How its link-local IPv6 address is made: _eui64_, _none_, _stable-privacy_, which needs a
	secret in the form of an IPv6 address as _stable\_secret_ in _interfaceSysctlIPv6_, or
	_random_.

_addressing_
	Where the addresses come from. _Static_, the default: from _addresses_ and _addressPool_.
	_DHCP_: also from a server, *netclaim-ipam-dhcp*(8), instead of a pool. _SLAAC_: also from a
	router's advertisement, for which the pod's containers wait up to 20 seconds. _Inherit_: the
	interface has the addresses, routes and neighbors that it had on the host. A route of another
	table than main keeps its table; the host's rules are not copied, so select it with _rules_. _Unnumbered_: it has
	none, and ignores routers. The last two exclude _addresses_ and _addressPool_.

_addresses_
	Up to 16 IP addresses. Each is a text like _10.0.0.2/24_, or a map with the following
	fields. One that the node has in the device's network is refused. Another conflict gives the
	Event _AddressConflict_.

_addresses[].address_
	The address with the length of its subnet. Required.

_addresses[].peer_
	The address of the other end of a point-to-point link.

_addresses[].broadcast_
	The broadcast address, for IPv4 only. By default it is the last address of the subnet. A /31, a /32 and
	an address with a _peer_ have none. _0.0.0.0_ means none.

_addresses[].metric_
	The metric of the route to the address's subnet.

_addresses[].noDAD_
	For IPv6: use the address at once, without looking for another host that has it. Otherwise
	the pod's containers wait a second for that, and do not start if there is one.

_addresses[].noPrefixRoute_
	Add no route to the address's subnet.

_addresses[].validLifetime_, _addresses[].preferredLifetime_
	Seconds for which the address exists, and for which new connections use it. By
	default both are unlimited. The second cannot be longer than the first.

_addressPool_
	The address pool of the node's configuration from which the interface gets an address
	of each family, beside those of _addresses_.

_dhcp_
	_true_ is short for _addressing: DHCP_.

_defaultRoute_
	What the interface's default route is to the pod's own. _Fallback_: it has a higher
	metric. _Preferred_: it is used instead. _None_: it is left out. With the first two, the
	_gateway_ of a pool or plugin is the default route if no other is given.

_sourceRouting_
	Whether packets from the interface's addresses leave by it, whatever the main table says:
	for several interfaces in one subnet. The interface gets the table 10000 plus its index,
	with its subnets and routes, and a rule for each address. Not with _vrf_, _SLAAC_ or
	_Unnumbered_.

_sourceRoutingOnly_
	As _sourceRouting_, and the main table gets no route of the interface. Only answers, and sockets
	that are bound to the interface or its address, use it. The interface ignores router
	advertisements, and its _rp\_filter_ is 2. Not with _defaultRoute: Preferred_.

_vrf_
	The VRF (virtual routing and forwarding) that the interface belongs to.

_vrf.name_
	The name of the VRF's own interface, which is made if the pod does not have it.
	Required.

_vrf.table_
	The routing table of the VRF, by default the first free one; not 253 to 255. If the
	pod has the VRF with another table, the pod is refused.

_disableEbpfPrograms_
	Whether the BPF programs that the host has put on the interface are detached: XDP programs
	and those of tc. The claim's status and *statctl explain* have their IDs. They are not
	attached again after the claim. A program that is pinned stays loaded: netclaim has no
	privilege to see or remove pins (*bpftool*(8) shows them: _bpftool -f prog show id ID_). A
	program that a BPF link holds, pinned or of a running process, can be detached by its
	owner only, and the pod is refused.

_forwarding_
	Short for the sysctl _forwarding_ of IPv4 and IPv6.

_arpIgnore_, _arpAnnounce_
	Short for the sysctls _arp\_ignore_, 0 to 8, and _arp\_announce_, 0 to 2. A shorthand
	and its sysctl in _interfaceSysctlIPv4_ exclude each other.

## Routing

Routes, rules and neighbors are in the pod's network namespace. They are set when the
interface is up and has its addresses, as *ip-route*(8), *ip-rule*(8) and *ip-neighbour*(8) do it.

No route of the pod is changed. A route from a pool, a plugin, a DHCP server or the host gets a higher
metric than the pod's other routes to its destination. So does a route of the claim whose metric is
taken, if it is a default route or the other route is another device's; any other conflict refuses
the pod.

If the interface is in a subnet of the node, or has routes or a router, netclaim keeps on the pod's own interface

- the packets from the pod's own address, and those of unbound sockets to up to 200 addresses of
  the node in each family that the interface may not reach, by rules for the table 2110000000;
- the subnets of _spec.clusterSubnets_ and of the cluster's ServiceCIDR objects, for unbound
  sockets. A table to which a rule of the claim sends them among others gets routes with the metric 65535;
- the addresses and ranges in the configuration's annotation _netclaim-service-addresses_, which
  *netclaim-operatord*(8) writes, for unbound sockets, by the table 2110000001. The interface's routers and
  the claimed addresses of the node's pods are left out;
- without _spec.clusterSubnets_, the /16 or /48 around the pod's own address, but only against
  a default route;
- with _defaultRoute: Preferred_, the _destination_ of each rule that has no other selector and no table.

A route of the interface to the very same destination, or a more specific one, has priority. These
rules and routes have the protocol 112, and are deleted with the pod's last device. They know the
interface by its group, 1852007023.

An interface with a router gets the table 2120000000 plus its index, with a default route by that router.
A packet from the interface's address uses this table if the main table would send it by a default route,
or by another claimed interface that has a router. Packets to ClusterIPs keep using the main table. An
interface in a VRF or with _routes: []_ gets no such table.

If a UDP server listens on all addresses, its answer gets the address that the client has called as its source.
A source that the server sets by IP\_PKTINFO stays. For each of up to 48 addresses, the pod remembers 65535
clients, until 60 seconds after their last packet. A further client gets the source that the kernel chooses.
A pod without any default route, as under *netclaim-run*(1), needs _defaultRoute: Fallback_ for such answers
to other subnets.

_routes[].destination_
	A subnet, or _default_, which has the family of the gateway. Required.

_routes[].gateway_
	The address of the next hop. Without it the destination is on the link; a route of an address
	pool has the gateway of its range or plugin.

_routes[].viaRouter_
	The next hop is the _gateway_ of the interface's range, or the router of its DHCP lease or IPAM
	plugin. If there is none, the route's own _gateway_ is used, and without that the claim is refused.

_routes[].source_
	The source address that is preferred for packets by this route.

_routes[].scope_
	The scope of an IPv4 route, by its number: 0 global, 253 link, 254 host. A route with a
	gateway has scope 0.

_routes[].table_
	The routing table. 0, the default, is the main table, or that of the interface's VRF.

_routes[].metric_
	Of several routes to one destination the one with the lowest metric is used.

_routes[].mtu_
	The MTU of the path, 68 to 65535.

_routes[].advMSS_
	The size of TCP segments to announce, 1 to 65535.

_routes[].onLink_
	The gateway is on the link, even if it is in no subnet of the interface.

_rules[].priority_
	1 to 32765; lower ones are first. Without it, or with 0, the rule has the next free
	priority before the rule of the main table.

_rules[].source_, _rules[].destination_
	The subnets for whose packets the rule is. Both must be of one family.

_rules[].mark_, _rules[].mask_
	The firewall mark of the packets, and which of its bits are compared.

_rules[].incoming_
	The rule is only for packets that come in by the interface.

_rules[].table_
	The routing table to use. 0, the default, is the main table.

_neighbors[].destination_
	The IP address of the neighbor. Required.

_neighbors[].hardwareAddr_
	Its MAC address.

_neighbors[].proxy_
	Instead of a MAC address: the interface answers for this address.

## Packet filters

_ingress_, _egress_
	The only connections that the pod accepts, and may open, by the interface: at most 256 rules
	each, with 16384 subnets, exceptions and ports. An empty list allows none, and without the
	list all are allowed. A connection must pass the lists of its pool, too. Answers, ICMP errors,
	neighbor discovery, multicast reports and a DHCP client's messages always pass. Refused with
	VFIO, RDMA and ipvlan in mode _l3s_. A pod can bypass them with NET\_ADMIN or a packet socket.
	With these or _antiSpoofing_, a device of the type _bridge_ carries no frames of a bridge in the pod.

_ingress[].from_, _egress[].to_
	The peers that the rule allows; without any, all. Each has an _ipBlock_ with the subnet _cidr_,
	and with the smaller subnets _except_ that are left out of it.

_ingress[].ports_, _egress[].ports_
	The destination ports that the rule allows; without any, all ports and protocols. Each has a
	_protocol_: _TCP_ (the default), _UDP_ or _SCTP_; a _port_, which is a number, by default any;
	and for a range its last port, _endPort_. These protocols take no port: _ICMP_, of both families; _VRRP_;
	and _Discovery_, which is UDP to an address and port that has sent a multicast or broadcast in the last
	10 seconds. If a filter has no _egress_, hosts in the interface's subnets may answer such a request without a
	rule, provided that the pod has sent it from port 32768 or above.

## Adapter

These are in _ethtool_. They are set while the device is prepared, and restored after the claim. A
setting that the adapter does not support is refused.

_features_
	A map from features to _true_ or _false_, with the names of *ethtool -k*.

_privateFlags_
	The same for the flags of the driver, with the names of *ethtool --show-priv-flags*.

_rings_
	The sizes of the adapter's rings: _rings.rx_, _rings.rxMini_, _rings.rxJumbo_ and
	_rings.tx_.

_channels_
	The numbers of queues: _channels.rx_, _channels.tx_, _channels.other_ and
	_channels.combined_.

_coalesce_
	After how many microseconds or packets the adapter interrupts: _coalesce.rxUsecs_,
	_coalesce.rxFrames_, _coalesce.txUsecs_ and _coalesce.txFrames_. With
	_coalesce.adaptiveRx_ or _coalesce.adaptiveTx_ the driver chooses them; it cannot be
	combined with the fixed values of its direction.

_pause_
	Flow control of Ethernet: _pause.autoneg_ negotiates it with the other end, _pause.rx_
	obeys pause frames, _pause.tx_ sends them.

_fec_
	A list of modes of forward error correction: _auto_, _off_, _rs_, _baser_, _llrs_.

_rss_
	How received packets are spread over the queues: _rss.equal_ is the number of queues,
	counted from the first, that share them evenly, _rss.key_ the key of the hash, like
	_6d:5a:…_.

## Virtual functions

These are in _vf_. The physical function sets them, as *ip link set DEVICE vf* does it, and restores
them after the claim. They are refused for any device but an SR-IOV virtual function.

_vlan_
	The same as _vlan_ beside _vf_. Use one of them.

_qos_
	The priority of the function's frames in the VLAN, 0 to 7.

_vlanProto_
	The protocol of the VLAN's tag: _802.1q_, the default, or _802.1ad_.

_mac_
	The MAC address of the function, at its port and on its interface. It has the effect of
	_interface.hardwareAddr_, and can also be used in a pool that Multus attaches.

_guid_
	The node and port GUID of an InfiniBand function, like _02:00:00:00:00:00:00:01_. Such a
	function has no _vlan_ and no _mac_. Without _guid_ it keeps its own, or gets one if that is 0.

_spoofChk_
	Whether frames are dropped whose source is not the function's own address.

_trust_
	Whether the function may change its MAC address and receive everything.

_linkState_
	_auto_: the function has the link state of the physical one. _enable_, _disable_: it
	is always up, or down.

_minTxRate_, _maxTxRate_
	The rate in Mbit/s that the function is guaranteed, and that it cannot exceed. 0: none.

## Bonds

The devices of a claim that have _bond_ and the same _podIfName_ are the members of one bond,
at least two. The bond has that name, by default _bond0_, of at most 12 characters; the members
are _NAME\_0_, _NAME\_1_ and so on. They are virtual functions or whole NICs of Ethernet, with
an interface and without _rdma_. _vlan_, _vf_ and _ethtool_ are set on each member and may
differ. All other parameters belong to the bond, and must be the same for all. _bond_ has:

_mode_
	Required: _active-backup_, _balance-rr_, _balance-xor_, _broadcast_, _802.3ad_,
	_balance-tlb_ or _balance-alb_. The last three are refused for virtual functions. A
	bond that changes a function's MAC address needs _interface.hardwareAddr_ or _vf.trust_.

_miimon_
	Milliseconds between two checks of the members' links, 10 to 10000. The default is 100.

_updelay_, _downdelay_
	Milliseconds before a change of a link counts, a multiple of _miimon_. The default is 0.

_failOverMac_
	For _active-backup_. 0: all members get the bond's MAC address. 1: the bond takes that of
	the active member; _neighbors_ are refused. 2: the active member gets the bond's. The
	default is 1 with a virtual function and without _interface.hardwareAddr_, otherwise 0.

_xmitHashPolicy_
	For _balance-xor_, _802.3ad_, and _balance-tlb_ with _tlbDynamicLb: 0_: _layer2_ (the
	default), _layer2+3_, _layer3+4_, _encap2+3_, _encap3+4_ or _vlan+srcmac_.

_lacpRate_
	For _802.3ad_: _slow_ (the default) or _fast_.

_allSlavesActive_
	1: frames that arrive on inactive members are delivered, too. The default is 0.

_tlbDynamicLb_
	For _balance-tlb_. 1, the default: flows are distributed by load. 0: by their hash.

## Changes under a running pod

A running pod gets each changed parameter of its pool that neither its claim nor its class sets,
and the changed routes of its address pool. It keeps its addresses, the settings of *Adapter*, *Virtual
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
- _interfaceSysctlIPv6.disable\_ipv6_
- _interfaceSysctlIPv6.stable\_secret_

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
|  a function on vfio-pci
:  /dev/vfio/vfio, /dev/vfio/GROUP
|  the same with _vfioInterface: cdev_
:  /dev/iommu, /dev/vfio/devices/vfioN
|  _addVhostMount_
:  /dev/vhost-net, /dev/net/tun
|  _rdma_
:  /dev/infiniband/uverbsN, /dev/infiniband/rdma\_cm
|  _rdmaUmad_
:  /dev/infiniband/umadN

For functions of a pool with a _resourceName_ it also gets the variables of the SR-IOV device
plugin. _RESOURCE_ is that name in capitals, with underscores for dots and the slash.

_PCIDEVICE\_RESOURCE_
	The PCI addresses of the container's functions of this resource, separated by commas.

_PCIDEVICE\_RESOURCE\_INFO_
	A JSON object with the files of each.

_NETCLAIM\_DEVICE\_ADDRESS_
	One for each function. From these *netclaim-nrihookd*(8) completes the other two for a
	container with several requests; without it they have the functions of the last one.

## Monitors

A request with _adminAccess: true_ is for a program that watches devices. Its pod gets what
containers can read of a device, the metadata file with its attributes, and nothing else: the
device is not moved, marked or changed, and the claim does not hold it. So any number of
claims can see a device at the same time, also while another claim has it. *statctl monitors*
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
preparation (or before the kubelet has its answer, with *--wait-for-status*, see
*netclaim-statd*(8)), updates it when something changes, and removes it after the unprepare. In the API server a claim that was made
from a template keeps its status, because it is deleted with its pod. An entry has

_driver_, _pool_, _device_, _shareID_
	The device.

_conditions_
	_Ready_ is _True_ while the device is set up. Its message says what the device lacks, as a
	receive queue that could not be leased; its reason is _Impaired_ if it has lost that since,
	_AddressConflict_ while another host has its address, _LeaseLost_ while it has no DHCP lease that is renewed,
	_FilterOutdated_ while the pod lacks the present filter of its pool, and _DeviceOutdated_
	while it lacks another change.
	The reason is _Monitored_ if the claim only sees the device; then the entry has no _data_.
	_NetworkReady_ is _True_ while the pod has the interface; otherwise its message says why
	not. Both are _False_, with the reason _DeviceLost_, from when the kernel takes the device
	until the pod has it again. _NetworkReady_ is also _False_ while the interface has no carrier
	(_NoCarrier_), is without its DHCP address (_NoLease_), or gets no answer from a router that answers
	the node (_RouterSilent_). What a pod does to its own interface is not noticed.

_data_
	_Manager_, _Dev_ (the device's state, in the form of its manager), _Config_ (the
	parameters), _LogicalPool_ and _ConsumedCapacity_: what is needed to restore and
	free the device, also after a boot. At most 10 KiB.

_networkData_
	_interfaceName_, _hardwareAddress_ and _ips_ of the interface in the pod, without
	link-local addresses.
	Each member of a bond has those of the bond, without _hardwareAddress_ if
	_failOverMac_ is 1.

# FILE FORMATS

All programs read files as kubectl does: UTF-8 or UTF-16; YAML with anchors, aliases, merge keys,
tags, and _yes_ or _off_ as booleans; JSON, also several values in a row; several documents, empty
ones, and lists. Objects of other kinds are passed over. In the objects that netclaim reads, three
things are refused that kubectl takes, because they do not mean what they seem to: a key that occurs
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
