netclaim-operatord(8)

# NAME

netclaim-operatord - make the configurations of nodes from those of groups of nodes, or names for claimed addresses

# SYNOPSIS

*/usr/libexec/netclaim/operatord* [*--kubeconfig* _FILE_] [_OPTION_]...

*/usr/libexec/netclaim/operatord* *--names* [_OPTION_]...

*/usr/libexec/netclaim/operatord* *--network-status* [_OPTION_]...

*/usr/libexec/netclaim/operatord* *--wait-applied* _SECONDS_ [*--cluster-config* _NAME_] [_OPTION_]...

# DESCRIPTION

*operatord* watches the CiliumNetworkDriverClusterConfigs of a cluster. Each selects nodes by
their labels, and operatord maintains a CiliumNetworkDriverNodeConfig with its _spec.spec_ for
each of these nodes. *netclaim-statd*(8) reads this object on the node. A ClusterConfig without
a selector, or with an empty one, selects every node. The labels are those of the Node. If there are
CiliumNodes when operatord starts, a node also has the labels of its CiliumNode whose keys the Node lacks.

operatord also watches the Networks (_networks.netclaim.io_). It adds each to the networks of the nodes that it selects, also on a node that no
ClusterConfig selects. They follow the ClusterConfig's own networks, in the order of their age. If a ClusterConfig and a Network have a network of one
name, the one that is already rolled out is served, and the other has the reason _Conflict_.

A node belongs to one ClusterConfig: the oldest that selects it, or among equally old ClusterConfigs the
first by name. If a ClusterConfig selects a node that belongs to another ClusterConfig, it applies to no node at all.
Its condition _cilium.io/ConflictingClusterConfiguration_ is _True_ until the conflict is resolved.

operatord deletes every NodeConfig that no ClusterConfig or Network selects, and overwrites changes by other
clients. *This includes NodeConfigs that were made by hand*: the log and the Event _Deleted_ or _Replaced_ report it. Do not
run operatord beside an operator of Cilium whose network driver is enabled. A NodeConfig that is restored from a backup gets the annotation
_netclaim-adopted_; by that write, the node knows that operatord manages the object. An unselected node that has addresses
from operatord keeps a NodeConfig without pools and networks, until it reports that no pod uses them.

operatord also compares all NodeConfigs with their ClusterConfigs every five minutes. While the selector of a ClusterConfig
is invalid, its nodes keep their configuration. If a node moves to a ClusterConfig with another _vfCount_, operatord
deletes the NodeConfig and creates it again, because the API server refuses to change that field. If the API server adds
defaults to a spec, as another version of the CRD may do, operatord accepts the result.

If the CRD of the NodeConfig lacks a field of the spec, no NodeConfig of that ClusterConfig is written, and
_RolledOut_ has the reason _FieldsHidden_. If the CRD of the ClusterConfig is replaced by a CRD that lacks fields in use,
operatord writes nothing at all until the fields are back. In both cases it sends the Event _FieldsHidden_.
After a restart, operatord knows which fields to expect only from the member _fields_ of the condition _RolledOut_. It
therefore may overlook hidden fields if the CRD was replaced before the status showed the last change.

operatord runs once for a cluster, not on each node. If several replicas run, they elect a leader with the Lease
_netclaim-operator_, and only the leader writes. Another replica takes over when the leader ends or cannot reach the API
server. _k8s/operator_ in the source has a Deployment with two replicas and the permissions.

# ROLLOUT

*kubectl get ndcc* shows for each ClusterConfig how many nodes it applies to, and how many of these nodes have
received it, run it and refuse it. It also shows whether the rollout is complete. If not, the message of the condition
_RolledOut_ says why. The column _APPLIED_ counts the nodes that run the configuration. _LACKING_ counts those of them that lack a network or
addresses. A node that has lost a network by the change is counted neither there nor under _REFUSED_.

Each network has a rollout of its own, whether it is a Network or in a ClusterConfig's list. The rest of a ClusterConfig's spec has one more. This section describes
one such rollout, and its _spec_ is that of the network. A NodeConfig combines what each rollout gives to that node. The condition of a ClusterConfig is about all its rollouts,
and joins the messages of the stopped ones. If a node refuses a NodeConfig, each rollout that this write has changed stops.

A node without a NodeConfig gets one at once. A change reaches *--max-unavailable* nodes at a
time, and further nodes follow as these nodes report that they run it.

operatord first checks the spec with the code of *netclaim-statd*(8), for each combination of networks that a selected node would get.
If it has a mistake, the rollout stops before it reaches a node.

The rollout also stops if a node refuses the configuration, loses a network that it offered, or does not run the
configuration within *--deadline*. _status.stopped_ names that node, and _status.alsoStopped_ has the stops of further networks, so the rollout stays stopped while the node is off, and after it is deleted.
The rollout continues when that node runs the configuration, when its labels select other networks, when the spec changes, or when the
object's annotation _netclaim-retry_ gets a new value. _netclaim-retry-NAME_ does that for one network of a ClusterConfig. Nodes with such problems are the first to get the next change.

_status.lastGood_ has the last spec that all Ready nodes have run, if it has at most 512 KiB. While a rollout is stopped, these nodes get that spec,
as *Setting nodes back* describes:

- A new node.
- A node that has refused the change or lost a network by it, once it is not Ready or has rebooted. Until then it keeps the change, so that it can
  still show that the change works. The annotation _netclaim-boot-id_ of its NodeConfig records in which boot the node got the change.
- A node that is not Ready and has not reported on the change.
- A node that the rollout has not reached, if the change has taken addresses from one of its networks.
- A node whose NodeConfig is older than that spec, as after a restore. Its annotation _netclaim-source_ names the ClusterConfig and its generation.

A node on which the change works keeps it. A node that was off during a complete rollout gets the new spec, and has no fallback if it cannot run it.

For the library kstatus, which Flux and Helm use, a ClusterConfig or Network has the condition _Ready_. While _Ready_ is _False_, it also has one of these:
_Reconciling_ while a change has not reached all Ready nodes, or _Stalled_ while an administrator must act.

A node that cannot offer a new network does not stop the rollout. Neither does a node whose problems all existed
before the change; the operator notes these in the NodeConfig's annotations _netclaim-lacked-before_ and _netclaim-lacked-codes_.
While the _nodeSelector_ of a network is invalid, no node gets the change of that network.

A node that is not Ready does not count towards *--max-unavailable*, and stops a change only by its last report.
It gets the change when another node runs it.

Cilium's agent does not report whether it runs a configuration, and Cilium's CRD has no fields for such a report. If a node has
never sent a report, operatord waits for it no longer than *--silence*.

## A change that cuts pods off

A node reports a change as applied only after it has updated and inspected its running pods. Until then its condition _Applied_ may have the reason
_InspectingPods_. The reason is _PodsCutOff_, and the message names the network and the cause, in three cases:

- A next hop in the network's own configuration has replaced another one and is silent, while the replaced one answers.
- A running pod has an address from a range that is now the network's gateway.
- The network's router is silent by a new _parent_ or _vlan_; see *Trials of a parent or VLAN* in *netclaim*(5).

A gateway that a claim has chosen does not count, and neither does the outage of an unchanged router.
If the network's pods end before the verdict, the node waits up to a minute for a new one. A node without pods of the network cannot notice a wrong next hop.
Pods are not inspected for a change if their network has _watch: false_, or statd has *--watch-interval=0*.

operatord blames the change only if it gives that network other next hops or another link on that node than the last good spec does. These fields count:

- _gateway_, _gateways_, _routes_, the subnets, and the source of the addresses, also in an address pool that the network names.
  For a pool or network without addresses, all entries of _addressPools_ count.
- _routerAdvertisements_, _advertisedRoutes_, and the parameters for routing and addressing.
- _parent_, _vlan_, _type_, _mode_ and _hostAccess_. In the long form these are the pool's _filter_ and its entries of the manager macvlan.

A report about any other network stops nothing. So a change of _mtu_, of a range or of a packet filter is never undone for pods that are cut off.

If the change is blamed, all nodes are set back to the last good spec, whatever happens to the pods afterwards. _RolledOut_ has the reason _InProgress_ while the
reporting node returns, and then _Stopped_.

The message of the stopped rollout has an ID, which is a hash of the last good spec, its generation, and the present spec. If the object's annotation
_netclaim-accept-change_ has this ID, alone or in a list with commas, the change goes to all nodes although it cuts pods off. The annotation has no effect on another change,
nor on the same change when it is made again after a later rollout.
The chart sets it from the value _acceptChange_. A new value of _netclaim-retry_ instead tries the change again, with all checks.

Without a last good spec, the rollout stops and the node keeps the change. That is so during the first rollout, and after a restart of operatord if
the CRD is Cilium's. A node of release 0.7.0 also reports an outage during a change of the next hops; use _netclaim-retry_ then.
A NodeConfig that was made by hand has no rollout: it has the reason _PodsCutOff_ and the condition _Stalled_ until the pods recover.

## Setting nodes back

A node that is set back, for whatever cause, gets the last good spec with its present part of the addresses. It does not get a looser
_ingress_, _egress_, _antiSpoofing_, _macSpoofCheck_ or _limits_ than the present spec has for that node. The same holds for _ingress_ and _egress_ in _parameters_.
Networks and pools are matched by name, and each of these fields is decided by itself:

[[ *The present spec*
:[ *The node gets*
|  lacks the field or the network, or turns the field off
:  the last good value
|  only adds rules, or entries of _limits_ for namespaces that were refused
:  the last good value
|  has any other value
:  the present value

The message of _RolledOut_ lists the present values that are kept. Kept _limits_ lose the names of address pools that only the present spec has.
They can refuse new pods, for example if they allow only the new _vlan_. A network that only the present spec has is removed, and its running pods keep their rules.

If a present value is invalid, or does not fit the last good spec, the message names it. A node that runs a later spec than the last good one is then not set back.
A new node gets the last good value of that field. A node that refuses a valid value still gets it, so correct the values for that node.

Nodes are set back *--max-unavailable* at a time: first those whose pods are cut off, then those with other problems, then the others that have the change.
After a change that cuts pods off, the nodes that it has not reached get the kept values last, unless a node fails with these values.
operatord waits for each node's report until *--deadline*, or for a minute if the node does not answer at all. A node that is not Ready is set back at once.

## Removing a network

The last good spec of a network that is deleted or left out stays on all its nodes while any of them reports a pod of it in _status.podsOfNetworks_, or does not report that
number. _RolledOut_ then has the reason _InUse_, and its message has an ID for _netclaim-accept-change_. A node that is declared off does not count.
Afterwards the removal is rolled out like a change. A Network has the finalizer _netclaim.io/pods_ until no node has it.
The networks of a ClusterConfig that is itself deleted go at once.

## DeviceClasses

operatord keeps the DeviceClass _NAME.DRIVER_ for each network that nodes may run, also for the last good version of a stopped one. The class has the label
_app.kubernetes.io/name=netclaim-operator_, and operatord writes no class without it. If another client changes the selectors or the configuration
of a class, operatord removes that label. It makes no class while another one has the network's extended resource.

# ADDRESSES

operatord divides the _ranges_ of each network and address pool, *netclaim*(5), among the nodes, so that no
two pods get the same address. The addresses that a node receives are its _part_. operatord writes the part into the
node's NodeConfig, and the node gives out these addresses by itself.

All address pools of all ClusterConfigs share one address space, unless they name another in _addressSpace_. A part
therefore survives a restart or failover of the operator, a new name of the address pool, and a node's move to another
ClusterConfig with the same range. When an address pool gets another space, each node holds its addresses in both spaces
until it runs the new configuration and has reported which of them are in use.

## The size of a part

A node's first part is a quarter of the free addresses divided by the number of nodes, with at least 1 and at most 64
addresses of each family. For example, 240 free addresses and 3 nodes give each node 20 addresses. The part
doubles when three quarters of it are in use, as far as the free addresses allow. Addresses that the node has skipped
because other hosts use them count as in use. A node gets no further addresses while it is not Ready, or lacks the network.

There are these exceptions:

- With _addressesPerNode_, each node has exactly that many addresses.
- A range with _nodeLocal_ is not divided.
- A range with _statefulSet_ goes to all nodes as it is, and its addresses are in no node's part.
- A fixed address goes to the node whose pod waits for it, and leaves that node when no pod has it.
- A node whose condition _Ready_ is _False_, as during a graceful shutdown, gives up its part, except with
  _addressesPerNode_. If _Ready_ is _Unknown_, the node cannot report, and keeps its part.
- A node that is cordoned, or has the taint _ToBeDeletedByClusterAutoscaler_ or _karpenter.sh/disrupted_, also gives up its part, except
  with _addressesPerNode_. It gets a part again while one of its pods waits for an address.

No part has an _InternalIP_ or _ExternalIP_ from the status of any Node, selected or not. If a Node
gets an address that is in a part, the address leaves that part; a pod that has it keeps it. Only the first 64 addresses
of each Node count, because a node writes its own status. In the same way, no part has the
_externalIPs_, _loadBalancerIP_ or load balancer addresses of any Service. This applies in every address space.

A part has at most 8 spans of consecutive addresses for each family of an address pool, or 24 if
_addressesPerNode_ or waiting pods need more. Where the addresses of Nodes cut a range into small spans, a node
gets the largest spans.

A changed part is written at once, even to a node that a rollout has not reached yet.
So a changed range within the same subnet applies to all nodes at once. If the new spec lacks the
subnet, or its range is invalid, a node with the older spec keeps the part that it has.

## Moving an address to another node

An address that leaves a node's part is _retired_ first. A pod that has a retired address keeps it. It also keeps it over a reboot, if the address
is among the network's whole ranges, which the annotation _netclaim-ranges_ of each NodeConfig lists. The address becomes
free for other nodes in these cases:

- The node runs a configuration without the address, and reports in _status.addressesInUse_ of its NodeConfig that no pod
  has it. A node that is switched off does not report, so it keeps its addresses.
- The node is declared off, as described below.
- The Node was deleted. Its addresses become free after a minute, or after *--address-hold* if pods may still have
  addresses, because the machine may still run. A node that returns under its name within that time gets its
  addresses again.

A node is _declared off_ while it is not Ready and has the taint _node.kubernetes.io/out-of-service_.
operatord then deletes its NodeConfig, frees its addresses, and counts it only as a node that does not offer its networks. If a pod tolerates the taint and starts
again after the node's boot, it gets a new address. For a Node that was deleted or has never reported, write its name into
the annotation _netclaim-release-node_ of the ConfigMap _netclaim-addresses_; that has the same effect once.
*kubectl netclaim release* sets the taint or the annotation.

The annotation also works for an unselected node that has not confirmed the removal of its networks. That happens when the
chart's value _nodeSelector_ removes netclaim from the node. *kubectl netclaim release* first checks that the node has no pod
of netclaim, and that no claim has one of its devices.

## Too few addresses

When no address is free, the nodes with the most unused addresses give up half of them. A node reports in
its condition _PodsHaveAddresses_ how many of its pods wait, and gets addresses for up to 256 of these pods in
one round. A node gives up its last unused address only for a waiting pod. No node gives up addresses
that its own waiting pods need. A node whose version of netclaim lacks this condition always keeps one unused address.

A range may have fewer addresses than the cluster has nodes. A node without a part then gets an address when a pod
waits there.

A shortage is reported in these places:

- The condition _AddressesExhausted_ of the ClusterConfig is _True_, and names the address pool and the node.
- The metric _netclaim\_operator\_addresses\_exhausted\_nodes_ is above 0. For an earlier warning, use the alert
  _NetclaimAddressesLow_, or for the long form the metric _netclaim\_operator\_addresses\_free_.
- On a node whose pod waits, the NodeConfig's condition _PodsHaveAddresses_ is _False_, and names the subnet.
- On a node without a part, the NodeConfig's condition _Applied_ is _False_, with the reason _AddressesExhausted_. For a
  network this happens only while a pod waits on that node.
- A waiting pod has an Event that names the address pool and says who has its addresses. The node takes this
  explanation from the annotation _netclaim-address-shortages_ of its NodeConfig.

The condition _AddressesExhausted_ is _True_ while no address is free and a node needs an address. A node needs an address if it
has fewer than _addressesPerNode_, or fewer unused addresses than waiting pods. A node without an unused address also
counts if no other node can give up an address, or if it does not report
the condition _PodsHaveAddresses_. For a fixed address only a waiting pod counts.

## The ledger

The parts are recorded in the _ledger_: the ConfigMap _netclaim-addresses_, in the namespace of the Lease. An address is
written there before any node gets it. While the ledger cannot be read or written, no part changes, and _RolledOut_ has the reason
_AddressesNotDivided_. If a ConfigMap of the ledger is deleted or restored from a backup, operatord rebuilds it from the
NodeConfigs. Only the addresses of deleted nodes are forgotten then.

From about 2,000 spans of addresses on, operatord moves entries from that ConfigMap to
_netclaim-addresses-0_ to _netclaim-addresses-127_. The ledger then has version 2. A hash assigns each node to one of
these 128 ConfigMaps, so with 5,000 nodes each node has room for about 500 spans. If operatord lacks the
permission for these ConfigMaps, all entries stay in _netclaim-addresses_, which holds 1 MiB.

## Addresses of Services, and counts

The annotation _netclaim-service-addresses_ of each NodeConfig has the load balancer addresses and
_externalIPs_ of all Services, without the addresses of Nodes; see *What stays on eth0* in *netclaim*(5). It has
up to 256 ranges, with the load balancer addresses first; beyond that the operator logs a warning. A change
costs one write for each node, and does not wait for a rollout.

Unless a ClusterConfig sets _nodesViaEth0_, the annotation _netclaim-node-addresses_ of its nodes has the addresses of all Nodes,
and the endpoints in the EndpointSlice _default/kubernetes_. With _true_, the annotation of the Services has them. After a change of these addresses, operatord waits before it passes on the next
one: for 5 seconds with 100 nodes, and for 50 seconds with 1,000. It therefore writes at most 20 NodeConfigs a second on
average. The annotations have room for 256 entries together, and a block of consecutive addresses counts once for each CIDR that it needs. If they do not fit,
Services come first, then the API server, then the nodes with the lowest addresses. operatord then logs a warning, and
reports a problem of each network in the ClusterConfig's status. It does the same if it may not read the EndpointSlice.

The field _status.networks_ of a ClusterConfig counts the nodes, addresses and waiting pods of each network; *kubectl explain
ndcc.status.networks* describes it. A pod counts as waiting only if it waits for an address from a range that the
operator divides, not if it waits for a device, a DHCP server or an IPAM plugin. These counts cause
at most one write in five seconds.

Each network there has a _health_, with a _result_, a _reason_ and a _message_. A node's cause is passed on after the node's name.
The failing pods of a node that is not Ready do not count. The first row that applies decides:

[[ *Result*
:[ *Reason*
:[ *When*
|  bad
:  DeviceLost, NoCarrier, NoLease, RouterSilent, RouterLost
:  The network of running pods fails on a node.
|  in-progress
:  RollingOut
:  No node offers the network yet.
|  not-checked
:  NoNodes
:  The network selects no node.
|  bad
:  NoPodCanStart, NotOffered
:  No node offers it. With the first reason, a node's example pod has failed.
|  warning
:  AddressConflict, DeviceAltered, FilterOutdated
:  Single pods fail.
|  warning
:  NoNRI
:  The container runtime of a node has not registered netclaim.
|  warning
:  PodsWaiting
:  Pods wait for an address.
|  warning
:  PartlyOffered
:  Some nodes do not offer it.
|  warning
:  NeedsAttention
:  The list _problems_ has an entry.
|  good
:  Healthy
:  None of these.

# NAMES

With *--names* operatord writes EndpointSlices instead of NodeConfigs, and the cluster's DNS answers from these slices.
It serves each headless Service that has no selector and has both of the following annotations. Its
Lease is _netclaim-names_. _k8s/names_ in the source has the Deployment, the account and its policies.

_networkdriver.cilium.io/pods_
	Selects pods of the Service's namespace, by requirements with commas between them: _KEY=VALUE_,
	_KEY!=VALUE_, _KEY in (A,B)_, _KEY notin (A,B)_, _KEY_ and _!KEY_. Not empty, and at most 4096 bytes.

_networkdriver.cilium.io/network_
	The name of a network or pool. If a pod has no device of that pool, the value is taken as the name of an
	entry of the pod's _spec.resourceClaims_; then all devices of that claim count.

Each address in _networkData.ips_ of these devices is an endpoint, if its family is among the Service's
_ipFamilies_, by default both. Loopback, link-local and multicast addresses are left out. A pod counts
from when it has a _podIP_ until it has finished or is deleted, and only with claims that are reserved
for it, including the claim for its extended resources.

An endpoint is _serving_ if the pod is _Ready_ and the device is _NetworkReady_; for a bond, any member.
It is _terminating_ while the pod is being deleted, and _ready_ if it is serving and not terminating. With
_publishNotReadyAddresses_ it is always ready. It has the pod's _hostname_ if the pod's _subdomain_ is the
Service's name. A _targetPort_ that is a name is looked up in each pod's containers and sidecars.

A slice has up to 100 endpoints of one family with the same ports, the Service as its owner, the Service's
labels, and the label _endpointslice.kubernetes.io/managed-by=netclaim-names_. operatord undoes changes
by other clients, except to annotations and finalizers, and leaves a slice alone that has lost this label.
A Service has no slices if it has no endpoints, loses its annotations or becomes
invalid. While no operator runs, the slices stay as they are.

A Warning Event on the Service reports a problem once, and again every 50 minutes and after a change of the leader. The
Event _Published_ reports that the problem is over.

_InvalidService_
	The Service is not headless, has a selector, or lacks one of the two annotations or a valid value for it.

_UnknownAnnotation_
	The Service has another annotation with the driver's prefix. The Service still works.

_NetworkNotFound_
	Selected pods run, but none of them has the network. The message lists the networks of one pod.

_NoAddresses_
	The pods have the network, but no address there of the Service's _ipFamilies_.

_EndpointSliceRefused_
	The API server refuses the slices, for example because of a quota or an admission policy.

# NETWORK STATUS

With *--network-status* operatord only writes the annotation _k8s.v1.cni.cncf.io/network-status_, in Multus's
format. Its Lease is _netclaim-network-status_. _k8s/network-status_ in the source has the Deployment, the
account and its policy.

It writes to a pod that is on a node, has not finished, and has a limit _networkdriver.cilium.io/NETWORK.multus_.
The networks are those of the annotation _netclaim-networks_ if the pod has it, otherwise those of
_k8s.v1.cni.cncf.io/networks_. Their data is from the status of the pod's claim for extended resources.

The annotation is written when that status shows that the pod has all its devices. It always has an entry for
_eth0_ and for each network. The addresses of _eth0_ are added when the pod's status has them. While a device is
lost or the pod has no sandbox, the annotation stays as it is.

The first entry describes _eth0_. It has the name _pod\_network_ and no _mac_, whereas Multus names it after the
cluster's CNI configuration. The other entries follow in the order of the pod's annotation. Interfaces that the pod
gets by another limit or by a template are not listed. An entry has these fields:

_name_, _interface_, _mac_
	The NetworkAttachmentDefinition as _NAMESPACE/NAME_, and the name and MAC address of the interface.

_ips_
	The addresses, without prefix lengths. operatord updates them, for example when a DHCP server gives
	another address.

_gateway_
	The value of _default-route_ in the pod's annotation. Multus lists the gateways of the default routes that
	the CNI plugin returns.

_device-info_
	_pci-address_ and _pf-pci-address_ of a VF or a whole NIC. Unlike Multus, operatord writes no _rdma-device_,
	_vhost-net_ or _representor-device_. If a pod has several devices on vfio-pci from before release 0.7.0,
	their entries have neither _device-info_ nor _mac_.

_dns_ is always empty, and there is no _mtu_. If Multus is installed too, it first writes a value that lists only
_eth0_, and operatord replaces that value. Nothing is written while the pod's node cannot reach the API server.

operatord restores the annotation if another client changes or deletes it. If that happens again within a minute,
or if the API server refuses the write, it pauses for that pod, from half a second to 30 seconds. It logs the first
refusal.

# OPTIONS

; begin list: options operatord
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--kubeconfig*=_FILE_
	How to connect to the API server; by default as a container of the cluster.

	The file is as for *netclaim-statd*(8). Without it operatord uses the service account of its container.

*--kube-context*=_NAME_
	Use this context of the kubeconfig instead of its current one.

*--service-account-dir*=_DIR_
	The directory of the container's token and certificate authority. The default is
	_/var/run/secrets/kubernetes.io/serviceaccount_.

*--driver*=_NAME_
	The driver in the DeviceClasses of Networks, and on nodes that no ClusterConfig selects. The default is
	_networkdriver.cilium.io_.

*--max-unavailable*=_NUMBER_
	How many nodes get the change of one network or configuration at the same time, or a percentage. The
	default is _10%_.

	A percentage is of the ClusterConfig's nodes, and is rounded up. The limit also applies when nodes are set back.

*--deadline*=_SECONDS_
	How long a node may take to run a changed configuration before the others have to wait. The range is 1
	to 86400. The default is 600.

	After this time the change stops, until the node runs it.

*--silence*=_SECONDS_
	How long to wait for a node that never reports whether it runs its configuration. The range is 0 to
	86400. The default is 60.

*--address-hold*=_SECONDS_
	How long a deleted node keeps its addresses if pods may still have them. The range is 0 to 31536000. The
	default is 86400.

*--lease-namespace*=_NAME_
	The namespace of the Lease that elects the leader, and of the ConfigMap of addresses. The default is
	_kube-system_.

*--lease-duration*=_SECONDS_
	How long another operator waits before it takes over. The range is 3 to 3600. The default is 15.

	The time counts from the last sign of the leader. All operators of a cluster must use the same value.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim_.

	The option has no effect unless operatord is started as root.

*--metrics-address*=_ADDRESS_
	Serve metrics and /healthz at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH.

	Prometheus reads _/metrics_, and _/healthz_ returns _ok_ while the process works. _ADDRESS_ is a numeric
	address with a port, _[ADDRESS]:PORT_ for IPv6, or _unix:PATH_. _[::]:PORT_ accepts IPv4 and IPv6, and
	also works on a kernel without IPv6.

*--multus-pods*
	Give no node an address that the annotation network-status of a pod of Multus lists.

	The annotation is _k8s.v1.cni.cncf.io/network-status_, and only running pods count. The option needs the
	permissions in _k8s/operator/multus-pods.yaml_. The chart adds both while a network has _definitions_. A
	range with _nodeLocal_ is not divided, so this option does not protect it.

*--names*
	Write the EndpointSlices of annotated Services, instead of the configurations of nodes.

	See *NAMES*. The options for rollouts and addresses then have no effect.

*--names-driver*=_NAME_
	With *--names*: the driver whose devices are listed, and the prefix of the annotations. The default is
	_networkdriver.cilium.io_.

	This is the _driverName_ of the nodes.

*--network-status*
	Write Multus's annotation network-status on pods, instead of the configurations of nodes.

	The annotation is _k8s.v1.cni.cncf.io/network-status_; see *NETWORK STATUS*. The options for rollouts
	and addresses then have no effect. Not with *--names*.

*--network-status-driver*=_NAME_
	With *--network-status*: the driver that attaches the networks. The default is
	_networkdriver.cilium.io_.

	This is the _driverName_ of the nodes.

*--without-multus*
	With *--multus-pods*: report the pods that Multus has left; with *--network-status*: make them require
	nrihookd.

	With *--multus-pods*, operatord lists these pods in _status.podsLeftByMultus_ of each ClusterConfig, where
	*kubectl netclaim status* finds them.

	With *--network-status*, operatord adds the driver to the annotation _required-plugins.noderesource.dev_ of each pod that has
	Multus's annotation but no networks from netclaim. A runtime whose default validator is on then starts
	such a pod only while *netclaim-nrihookd*(8) can check it. A static pod does not get the
	annotation. The chart sets this option with
	_besideMultus: false_.

*--wait-applied*=_SECONDS_
	Write nothing: wait until the nodes run their configurations, print the result and exit. The range is 1
	to 86400.

	operatord waits at most this long until each node runs its NodeConfig, and prints the nodes that do not
	and why. A refusal ends the wait at once. Nodes that have never reported, or that only lack addresses or
	a network, are printed but cause no failure. The same holds for a node that is no longer selected and has not confirmed that.
	*helm test* runs this.

*--cluster-config*=_NAME_
	With *--wait-applied*: also wait until this ClusterConfig is rolled out.

	The ClusterConfig must exist and run on at least one node, and the health of each network must be _good_ or _warning_.
	operatord waits for a bad network to recover, unless the reason is _NoPodCanStart_.
	Nodes that are not Ready cause no failure.

*--then-status*
	With *--wait-applied*: after a success, run statctl status for this node.

	Once the configuration is applied, operatord waits until the pods of the DaemonSet
	_netclaim_, in the namespace of *--lease-namespace*, are updated and ready. If the timeout expires first, as in a
	large cluster, it prints a warning and continues.

	Then operatord runs *statctl status* from _PATH_, and exits with its status. statctl waits up to a minute for
	this node to serve claims, and runs as the user who started operatord.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# METRICS

; begin list: metrics operatord/scrape.c
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*netclaim_operator_leader* (gauge)
	Whether this operator is the one that writes.

	The sum of all operators is 1.

*netclaim_operator_synced* (gauge)
	Whether all nodes and configurations are known.

*netclaim_operator_nodes*{config,state} (gauge)
	Nodes of a ClusterConfig.

	_state_ is _selected_, and of these _updated_, _applied_, _refused_, _silent_ or _not\_ready_.

*netclaim_operator_conflicting*{config} (gauge)
	Whether a ClusterConfig applies to no node, because an older one has one of its nodes.

*netclaim_operator_stopped*{config} (gauge)
	Whether no further node gets a change of a ClusterConfig or Network, because it has a mistake or a node
	does not run it.

*netclaim_operator_rollout*{config,reason} (gauge)
	The reason of the condition RolledOut of a ClusterConfig or Network; always 1.

	_reason_ is, for example, _Complete_, _InProgress_ or _Stopped_.

*netclaim_operator_fields_hidden*{config} (gauge)
	Whether the CRDs lack fields that a ClusterConfig uses.

*netclaim_operator_addresses_free*{config,pool,family} (gauge)
	Addresses of an address pool that no node has.

	_family_ is _ipv4_ or _ipv6_.

*netclaim_operator_addresses_retired*{config,pool,family} (gauge)
	Addresses of an address pool that are in no node's part, and that pods may still have.

*netclaim_operator_addresses_exhausted_nodes*{config,pool,family} (gauge)
	Nodes that lack addresses of an address pool, which has none left.

	These are the nodes that count for _AddressesExhausted_.

*netclaim_operator_network_nodes*{config,network,state} (gauge)
	Nodes that a network selects, and those of them that offer it.

	_state_ is _selected_ or _offering_.

*netclaim_operator_network_addresses*{config,network,family,state} (gauge)
	Addresses in the ranges of a network.

	Each is _used_, _free_, _held_ by a node that does not report, or _reserved_ for a Node or Service.

*netclaim_operator_network_pods_waiting*{config,network} (gauge)
	Pods that wait on their nodes for an address of a network, from a range that the operator divides.

*netclaim_operator_writes_total*{object,result} (counter)
	Writes to the API server that have ended.

	_object_ is _nodeconfig_, _clusterconfig\_status_, _network_, _deviceclass_ or _addresses_, _result_ is _ok_ or _error_.

*process_cpu_seconds_total* (counter)
	Processor time of operatord, of user and system.

*process_resident_memory_bytes* (gauge)
	Resident memory of operatord.

; end list

With *--names* operatord has the two process metrics and the following. Only the leader counts Services and endpoints.

; begin list: metrics operatord/names/scrape.c
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*netclaim_names_services*{state} (gauge)
	Services with annotations of the driver.

	_state_ is _ok_, or _problem_ for a problem that an Event reports.

*netclaim_names_services_waiting* (gauge)
	Services whose EndpointSlices are being compared or written.

*netclaim_names_endpoints* (gauge)
	Addresses that the Services list, ready or not.

*netclaim_names_writes_total*{object,result} (counter)
	Writes to the API server that have ended.

	_object_ is _endpointslice_ or _event_, _result_ is _ok_ or _error_.

*netclaim_names_leader* (gauge)
	Whether this operator is the one that writes.

*netclaim_names_synced* (gauge)
	Whether all Services, pods, claims and EndpointSlices are known.

; end list

With *--network-status* operatord has the two process metrics, and the following. Only the leader counts pods.

; begin list: metrics operatord/annotation/annotation.c
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*netclaim_network_status_writes_total*{result} (counter)
	Completed writes of the annotation.

	_result_ is _ok_, _error_, or _conflict_ if the pod was changed or deleted meanwhile.

*netclaim_network_status_leader* (gauge)
	Whether this operator is the one that writes.

*netclaim_network_status_synced* (gauge)
	Whether all pods and claims are known.

*netclaim_network_status_pods* (gauge)
	Pods whose networks netclaim attaches by their annotation.

*netclaim_network_status_pods_waiting* (gauge)
	Pods whose network-status is being compared or written.

	Pods that wait for another attempt count too.

; end list

# SIGNALS

*SIGTERM*, *SIGINT*
	Complete the writes that are under way, give the Lease back, and exit with status 0. A
	second signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal. With *--wait-applied*: the configuration is applied.

*1*
	Startup failed. With *--wait-applied*: the
	configuration is not applied.

*2*
	The command line is invalid.

# SECURITY

operatord runs as a user of its own without any capability, with no new privileges and a system
call filter. A client that has its account can change the configuration of every node. The account
of *--names* reads all Services, pods, claims and EndpointSlices, and decides the addresses of the annotated Services.
The account of *--network-status* reads all pods and claims, and decides that annotation of the pods that netclaim
attaches by Multus's annotation. It can also make a pod with Multus's annotation require nrihookd.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8)
