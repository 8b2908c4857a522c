# SPDX-License-Identifier: Apache-2.0
# Do not edit: "make manifests" writes this file from statd's tables and scripts/crds.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networks.netclaim.io
  labels:
    app.kubernetes.io/version: 0.8.0
spec:
  group: netclaim.io
  scope: Cluster
  names:
    categories:
    - podnetworks
    kind: Network
    listKind: NetworkList
    plural: networks
    shortNames:
    - ncnet
    singular: network
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Nodes
      description: Nodes that the network selects.
      type: integer
      jsonPath: .status.nodes.selected
    - name: Offering
      description: Those of them that are Ready and have devices of it.
      type: integer
      jsonPath: .status.nodes.offering
    - name: Used
      description: Addresses in use; of IPv4 if the network has both families.
      type: integer
      jsonPath: .status.addresses[0].used
    - name: Free
      description: Addresses that a new pod can get; of the same family.
      type: integer
      jsonPath: .status.addresses[0].free
    - name: Pods
      description: Pods that have the network.
      type: integer
      jsonPath: .status.pods
    - name: Health
      description: good, warning, bad, in-progress or not-checked.
      type: string
      jsonPath: .status.health.result
    - name: Rollout
      description: Complete if all nodes have this spec. The condition RolledOut explains any other word.
      type: string
      jsonPath: .status.conditions[?(@.type=="RolledOut")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: A network that pods ask for by this object's name. netclaim's operator brings it to the nodes,
          a few at a time, and makes its DeviceClass. A network that is deleted is served until its last pod has
          ended.
        type: object
        required:
        - spec
        properties:
          apiVersion:
            description: API version, netclaim.io/v1alpha1.
            type: string
          kind:
            description: Always Network.
            type: string
          metadata:
            type: object
          status:
            description: State of the network; written by the operator.
            type: object
            default:
              observedGeneration: -1
            properties:
              name:
                description: Name of the network.
                type: string
              pods:
                description: The claims that have the network on any node, which is one for most pods.
                type: integer
              health:
                description: The one result for the network, which helm test and kubectl netclaim show.
                type: object
                properties:
                  result:
                    description: bad if the network of running pods fails, or if no node offers it; warning if it
                      works but needs attention; in-progress while a rollout has brought it to no node; not-checked
                      if it selects no node; otherwise good.
                    type: string
                  reason:
                    description: The cause as one word, such as RouterLost, NoNRI or Healthy.
                    type: string
                  message:
                    description: The cause for people, after the name of the node that reports it.
                    type: string
              podsFailing:
                description: Running pods whose network fails; absent if there are none.
                type: integer
              nodes:
                description: The nodes of the network.
                type: object
                properties:
                  selected:
                    description: Nodes that an entry of this name selects, also if they are out of service.
                    type: integer
                  offering:
                    description: Those of them that are Ready and have devices of it.
                    type: integer
                  notOffering:
                    type: array
                    x-kubernetes-list-type: atomic
                    description: The first five of the others, by name.
                    items:
                      description: One node.
                      type: object
                      properties:
                        node:
                          description: Name of the node.
                          type: string
                        reason:
                          description: Why it does not offer the network.
                          type: string
              addresses:
                type: array
                x-kubernetes-list-type: atomic
                description: For each family, the addresses of the ranges that the operator divides; absent with
                  DHCP, ipam or nodeLocal. Ranges of StatefulSets are not counted. No count exceeds 2^53 - 1.
                items:
                  description: One family.
                  type: object
                  properties:
                    family:
                      description: IPv4 or IPv6.
                      type: string
                    total:
                      description: The sum of the other four counts.
                      type: integer
                    used:
                      description: Addresses of pods, and those for which another host has answered.
                      type: integer
                    free:
                      description: Addresses that a new pod can get.
                      type: integer
                    held:
                      description: Addresses of nodes that are not Ready, deleted or do not report.
                      type: integer
                    reserved:
                      description: Addresses of Nodes and Services.
                      type: integer
              podsWaiting:
                description: Pods that wait on their nodes for an address from a range that the operator divides.
                type: integer
              problems:
                type: array
                x-kubernetes-list-type: atomic
                items:
                  type: string
                description: What needs an administrator, each with its cure.
              observedGeneration:
                description: The metadata.generation that the status is about; -1 until an operator has seen the
                  object.
                type: integer
                format: int64
              lastGood:
                description: The last version whose rollout was complete, as the spec of a node. Nodes run it while
                  a later rollout is stopped.
                type: object
                properties:
                  generation:
                    description: The metadata.generation of that spec.
                    type: integer
                    format: int64
                  specJSON:
                    description: That spec, as JSON.
                    type: string
              stopped:
                description: The node that has stopped a rollout. The operator remembers it here, also while that
                  node is off.
                type: object
                properties:
                  network:
                    description: The network; absent for the other fields of a ClusterConfig.
                    type: string
                  node:
                    description: Name of the node.
                    type: string
                  message:
                    description: What the node has reported.
                    type: string
                  attempt:
                    description: A hash of the change and of the annotation netclaim-retry.
                    type: string
                  variant:
                    description: A hash of the entry that the node's labels select.
                    type: string
                  podsCutOff:
                    description: The number of the node's running pods that the change has cut off, if that is the
                      cause.
                    type: integer
                  undone:
                    description: True once that node has returned to the last good spec, or does not report.
                    type: boolean
              conditions:
                description: RolledOut is True if all nodes have this spec and none is still busy with it; else
                  its reason is InProgress, Stopped, InUse, Conflict, InvalidNodeSelector, FieldsHidden or AddressesNotDivided,
                  and its message names the cause. AddressesExhausted is as in a ClusterConfig. Ready is True if
                  no change is on its way or stopped, and a pod can ask for the network and get it on some node.
                  While it is False, there is Stalled if an administrator must act, and otherwise Reconciling.
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
                items:
                  description: One condition.
                  type: object
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  properties:
                    lastTransitionTime:
                      description: When status last changed.
                      type: string
                      format: date-time
                    message:
                      description: A message for people; may be empty.
                      type: string
                      maxLength: 32768
                    observedGeneration:
                      description: The object's metadata.generation to which the condition applies.
                      type: integer
                      format: int64
                      minimum: 0
                    reason:
                      description: The reason for status, as one word for programs.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                    status:
                      description: Whether the condition applies.
                      type: string
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                    subnets:
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                      description: 'Only in the condition PodsHaveAddresses of a NodeConfig: the subnets in which
                        pods wait for an address.'
                    fields:
                      description: 'Only in the conditions Accepted and RolledOut: the fields of the spec that Cilium''s
                        definition lacks. By this list netclaim notices that another definition hides them.'
                      type: object
                      additionalProperties:
                        type: boolean
                    lastGood:
                      description: 'Only in the condition Accepted of a NodeConfig: the last spec that the node
                        has accepted. The node runs it, also after a reboot, while the present spec is invalid.'
                      type: object
                      properties:
                        generation:
                          description: The metadata.generation of that spec.
                          type: integer
                          format: int64
                        specJSON:
                          description: That spec, as JSON.
                          type: string
                    waiting:
                      description: 'Only in the condition PodsHaveAddresses: the number of waiting claims, by address
                        pool.'
                      type: object
                      additionalProperties:
                        type: integer
                    otherHosts:
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                      description: 'Only in the condition PodsHaveAddresses: those of addressesInUse that belong
                        to another host or to the node itself.'
                    knownRouters:
                      type: array
                      x-kubernetes-list-type: atomic
                      description: 'Only in the condition Accepted of a NodeConfig: the routers and gateways that
                        have answered pods of the node, so that the node reports their silence after a reboot, too.
                        At most 256.'
                      items:
                        description: One router or gateway.
                        type: object
                        properties:
                          pool:
                            description: Name of the network or pool.
                            type: string
                          vlan:
                            description: The VLAN, if a claim has chosen it.
                            type: integer
                          address:
                            description: The IP address.
                            type: string
                          replaces:
                            description: Set if it has never answered, and has taken the place of this address,
                              which had.
                            type: string
                          router:
                            description: It is the last router of its subnet that has answered pods of the network.
                            type: boolean
                          heardBy:
                            description: The parent and VLAN by which it has last answered the node's own probe.
                            type: string
                          mistake:
                            description: It is silent, although the address that it replaces still answers.
                            type: boolean
                    failures:
                      type: array
                      x-kubernetes-list-type: atomic
                      description: 'Only in the condition NetworksHealthy of a NodeConfig: why running pods fail,
                        the gravest cause first. At most 32. A change of the pods alone is written after ten seconds.'
                      items:
                        description: The pods that have the same network, parent and cause.
                        type: object
                        properties:
                          network:
                            description: Name of the network or pool.
                            type: string
                          cause:
                            description: The problem, such as no-carrier or router-lost.
                            type: string
                          pods:
                            description: The number of these pods.
                            type: integer
                          pod:
                            description: The first of them, as NAMESPACE/NAME.
                            type: string
                          parent:
                            description: The parent, if it has several pods and all of them fail for this cause.
                            type: string
                          message:
                            description: Which pods fail, and why.
                            type: string
                    lacks:
                      type: array
                      x-kubernetes-list-type: atomic
                      description: 'Only in the condition Applied of a NodeConfig: what its message says, for programs.'
                      items:
                        description: One part of the configuration that is not in effect.
                        type: object
                        properties:
                          code:
                            description: What is wrong, such as no-parent or not-connected.
                            type: string
                          entry:
                            description: The entry of the configuration, by its group, interface name or pattern.
                            type: string
                          subject:
                            description: The link, plugin or daemon that it is about.
                            type: string
                    networks:
                      type: array
                      x-kubernetes-list-type: atomic
                      description: 'Only in the condition NetworksOffered of a NodeConfig: all networks of the node.'
                      items:
                        description: One network.
                        type: object
                        properties:
                          name:
                            description: Name of the network.
                            type: string
                          problem:
                            description: Why the node does not offer it; absent if it does.
                            type: string
                          routerLost:
                            description: A new pod would not reach the router that has answered earlier ones.
                            type: boolean
                          offeredWith:
                            description: A hash of the settings with which the node last offered it. Beside a problem,
                              it means that a change of these settings took the network away.
                            type: string
                    type:
                      description: The kind of condition.
                      type: string
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
          spec:
            description: What pods get.
            type: object
            properties:
              address:
                description: 'Instead of `range`: one fixed address, such as `192.168.1.53/24`, which other networks
                  leave out. There is no default.'
                type: string
              addressPool:
                description: The address pool, or the other network, from which the addresses come. There is no
                  default.
                type: string
              addressSpace:
                description: A name for a separate network, which may give out the same addresses as networks with
                  another name or with none. By default all are in one space.
                type: string
              addressesPerNode:
                description: How many addresses of each family the operator gives each node from the ranges. By
                  default a node's part grows with its use.
                type: integer
              advertisedRoutes:
                description: With `true`, the network's pods take the routes to other IPv6 subnets, up to /64, from
                  router advertisements (RFC 4191). Matter needs them to reach a Thread network. The default is
                  `false`.
                type: boolean
              antiSpoofing:
                description: Whether a device sends only from its own MAC and IP addresses, and sends no router
                  advertisements or DHCP offers. By default that holds for each pod without NET_ADMIN, where it
                  is possible. With `true` it holds for all pods, and a device without it is refused.
                type: boolean
              conflictDetection:
                description: Whether netclaim asks other hosts for an address before a pod gets it. By default it
                  asks for each address. With `true`, the pod also waits for a carrier.
                type: boolean
              count:
                description: The number of devices on a node, by default 64. For `sriov` and `infiniband` it is
                  the number of VFs on each adapter, by default all that the adapter has, or 8. If `parent` has
                  a range of VFs, it counts all VFs of the adapter. Not for `nic`.
                type: integer
                minimum: 1
                maximum: 4096
              definitions:
                description: NetworkAttachmentDefinitions, each as `NAMESPACE/NAME`, or as `NAME` for that name
                  in all namespaces. A pod that names one of them in the annotation of Multus gets this network.
                type: array
                items:
                  type: string
              dhcp:
                description: With `true`, addresses come from a DHCP server, which receives the pod's name as the
                  host name. The default is `false`.
                type: boolean
              dhcpClientID:
                description: 'With `dhcp`: the client identifier, by default `duid`. Use `mac` for a server that
                  otherwise ignores reservations by MAC address, such as that of Windows.'
                type: string
                enum:
                - duid
                - mac
              dhcpHostName:
                description: 'With `dhcp`: the host name that the server gets. It is the pod''s name with `pod`,
                  the default, and `POD-NAMESPACE` with `podAndNamespace`.'
                type: string
                enum:
                - pod
                - podAndNamespace
                - none
              discovery:
                description: With `true`, an interface with an IPv4 address also gets routes to 224.0.0.0/4 and
                  255.255.255.255, for mDNS, SSDP and Wake-on-LAN. The default is `false`.
                type: boolean
              dnsServers:
                description: The addresses of the DNS servers for commands and services on a host without Kubernetes.
                  By default they use those of their DHCP lease, or else those of the host. Pods do not use them.
                type: array
                items:
                  type: string
              egress:
                description: The only connections that pods may open through these devices, as in a NetworkPolicy.
                  An empty list allows none. By default all are allowed. A claim can only narrow them.
                type: array
                items:
                  type: object
                  properties:
                    ports:
                      description: The destination ports that the rule allows, by default all ports and protocols.
                      type: array
                      items:
                        type: object
                        properties:
                          endPort:
                            description: The last port of a range that begins at `port`. By default there is no
                              range.
                            type: integer
                          port:
                            description: The number of the port, by default any port.
                            type: integer
                          protocol:
                            description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery` take no
                              port. `Discovery` is the UDP answers to a multicast or broadcast.
                            type: string
                            enum:
                            - TCP
                            - UDP
                            - SCTP
                            - ICMP
                            - VRRP
                            - Discovery
                    to:
                      description: The destinations that the rule allows, by default all.
                      type: array
                      items:
                        type: object
                        properties:
                          ipBlock:
                            description: The addresses of the peer. Each peer must have this field.
                            type: object
                            required:
                            - cidr
                            properties:
                              cidr:
                                description: A subnet, like `192.168.1.0/24`.
                                type: string
                              except:
                                description: Smaller subnets in `cidr` that are left out.
                                type: array
                                items:
                                  type: string
              exclude:
                description: Addresses that this network's pods do not get, each written like a `range`.
                type: array
                items:
                  type: string
                maxItems: 256
              gateway:
                description: The address of the router, for answers to other subnets and for routes that name no
                  gateway. It applies to all interfaces in its subnet, whatever the source of their addresses. The
                  network's ranges leave it out. There is no default.
                type: string
              gateways:
                description: The addresses of the routers, one of IPv4 and one of IPv6. Each is the router of all
                  interfaces in its subnet, whatever the source of their addresses, unless their range has a gateway.
                  A network with one router can have `gateway` instead. There is no default.
                type: array
                items:
                  type: string
              hostAccess:
                description: With `true`, the node can reach the network's macvlan pods at their addresses. The
                  default is `false`.
                type: boolean
              ingress:
                description: The only connections that pods accept through these devices, as in a NetworkPolicy.
                  An empty list allows none. By default all are allowed. A claim can only narrow them.
                type: array
                items:
                  type: object
                  properties:
                    from:
                      description: The sources that the rule allows, by default all.
                      type: array
                      items:
                        type: object
                        properties:
                          ipBlock:
                            description: The addresses of the peer. Each peer must have this field.
                            type: object
                            required:
                            - cidr
                            properties:
                              cidr:
                                description: A subnet, like `192.168.1.0/24`.
                                type: string
                              except:
                                description: Smaller subnets in `cidr` that are left out.
                                type: array
                                items:
                                  type: string
                    ports:
                      description: The destination ports that the rule allows, by default all ports and protocols.
                      type: array
                      items:
                        type: object
                        properties:
                          endPort:
                            description: The last port of a range that begins at `port`. By default there is no
                              range.
                            type: integer
                          port:
                            description: The number of the port, by default any port.
                            type: integer
                          protocol:
                            description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery` take no
                              port. `Discovery` is the UDP answers to a multicast or broadcast.
                            type: string
                            enum:
                            - TCP
                            - UDP
                            - SCTP
                            - ICMP
                            - VRRP
                            - Discovery
              ipam:
                description: 'Instead of ranges: the object `ipam` of a CNI network configuration, with the `type`
                  of an IPAM plugin and the plugin''s settings. The node must run netclaim-ipam-cni(8).'
                type: object
                x-kubernetes-preserve-unknown-fields: true
              limits:
                description: What claims may do with the devices; by default everything. The entry that names a
                  claim's namespace applies, or else the entry without `namespaces`. If both are missing, the claim
                  is refused.
                type: array
                items:
                  type: object
                  properties:
                    addressPools:
                      description: 'The address pools that `interface.addressPool` may name: by default all, or
                        none if the entry has `subnets`.'
                      type: array
                      items:
                        type: string
                    final:
                      description: The parameters that a claim must omit, so that the value of the class, the value
                        of the pool or the default applies. By default there are none.
                      type: array
                      items:
                        type: string
                    namespaces:
                      description: The namespaces to which the entry applies. By default it applies to those that
                        no other entry names.
                      type: array
                      items:
                        type: string
                    parameters:
                      description: The parameters that a claim may set, like `podIfName`, `interface.mtu` or `ethtool`;
                        by default all.
                      type: array
                      items:
                        type: string
                    subnets:
                      description: 'The subnets in which static addresses, and the addresses of proxy neighbors,
                        may be: by default all, or none if the entry has `addressPools`.'
                      type: array
                      items:
                        type: string
                    vlans:
                      description: The VLANs in which a device may be, like `100` and `200-299`; by default all.
                        A device without a VLAN counts as VLAN 0, which must be listed too.
                      type: array
                      items:
                        description: A VLAN or a range.
                        x-kubernetes-int-or-string: true
              macSpoofCheck:
                description: With `true`, the frames that `antiSpoofing` does not check, such as those of a virtual
                  machine, must have the device's MAC address. The default is `false`.
                type: boolean
              memlockLimit:
                description: 'RLIMIT_MEMLOCK of the containers that have one of the devices: `unlimited`, or a quantity
                  of at least `8Mi`. By default the limit is not changed.'
                type: string
              mode:
                description: 'For `macvlan`: `bridge`, the default, `private`, `vepa`, `source` or `passthru`. For
                  `ipvlan`: `l2`, the default, `l3` or `l3s`. Not for the other types.'
                type: string
              mtu:
                description: The MTU of the pods' interfaces, at most the MTU of the parent. By default netclaim
                  sets none.
                type: integer
                minimum: 68
                maximum: 65535
              nodeGroups:
                type: array
                x-kubernetes-list-type: atomic
                maxItems: 256
                description: 'For nodes that differ: each element has a nodeSelector, and the fields that replace
                  those of the spec on these nodes. A node gets the network only if an element selects it.'
                items:
                  description: One group of nodes.
                  type: object
                  properties:
                    address:
                      description: 'Instead of `range`: one fixed address, such as `192.168.1.53/24`, which other
                        networks leave out. There is no default.'
                      type: string
                    addressPool:
                      description: The address pool, or the other network, from which the addresses come. There
                        is no default.
                      type: string
                    addressSpace:
                      description: A name for a separate network, which may give out the same addresses as networks
                        with another name or with none. By default all are in one space.
                      type: string
                    addressesPerNode:
                      description: How many addresses of each family the operator gives each node from the ranges.
                        By default a node's part grows with its use.
                      type: integer
                    advertisedRoutes:
                      description: With `true`, the network's pods take the routes to other IPv6 subnets, up to
                        /64, from router advertisements (RFC 4191). Matter needs them to reach a Thread network.
                        The default is `false`.
                      type: boolean
                    antiSpoofing:
                      description: Whether a device sends only from its own MAC and IP addresses, and sends no router
                        advertisements or DHCP offers. By default that holds for each pod without NET_ADMIN, where
                        it is possible. With `true` it holds for all pods, and a device without it is refused.
                      type: boolean
                    conflictDetection:
                      description: Whether netclaim asks other hosts for an address before a pod gets it. By default
                        it asks for each address. With `true`, the pod also waits for a carrier.
                      type: boolean
                    count:
                      description: The number of devices on a node, by default 64. For `sriov` and `infiniband`
                        it is the number of VFs on each adapter, by default all that the adapter has, or 8. If `parent`
                        has a range of VFs, it counts all VFs of the adapter. Not for `nic`.
                      type: integer
                      minimum: 1
                      maximum: 4096
                    definitions:
                      description: NetworkAttachmentDefinitions, each as `NAMESPACE/NAME`, or as `NAME` for that
                        name in all namespaces. A pod that names one of them in the annotation of Multus gets this
                        network.
                      type: array
                      items:
                        type: string
                    dhcp:
                      description: With `true`, addresses come from a DHCP server, which receives the pod's name
                        as the host name. The default is `false`.
                      type: boolean
                    dhcpClientID:
                      description: 'With `dhcp`: the client identifier, by default `duid`. Use `mac` for a server
                        that otherwise ignores reservations by MAC address, such as that of Windows.'
                      type: string
                      enum:
                      - duid
                      - mac
                    dhcpHostName:
                      description: 'With `dhcp`: the host name that the server gets. It is the pod''s name with
                        `pod`, the default, and `POD-NAMESPACE` with `podAndNamespace`.'
                      type: string
                      enum:
                      - pod
                      - podAndNamespace
                      - none
                    discovery:
                      description: With `true`, an interface with an IPv4 address also gets routes to 224.0.0.0/4
                        and 255.255.255.255, for mDNS, SSDP and Wake-on-LAN. The default is `false`.
                      type: boolean
                    dnsServers:
                      description: The addresses of the DNS servers for commands and services on a host without
                        Kubernetes. By default they use those of their DHCP lease, or else those of the host. Pods
                        do not use them.
                      type: array
                      items:
                        type: string
                    egress:
                      description: The only connections that pods may open through these devices, as in a NetworkPolicy.
                        An empty list allows none. By default all are allowed. A claim can only narrow them.
                      type: array
                      items:
                        type: object
                        properties:
                          ports:
                            description: The destination ports that the rule allows, by default all ports and protocols.
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last port of a range that begins at `port`. By default there
                                    is no range.
                                  type: integer
                                port:
                                  description: The number of the port, by default any port.
                                  type: integer
                                protocol:
                                  description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery` take
                                    no port. `Discovery` is the UDP answers to a multicast or broadcast.
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                          to:
                            description: The destinations that the rule allows, by default all.
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: The addresses of the peer. Each peer must have this field.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: A subnet, like `192.168.1.0/24`.
                                      type: string
                                    except:
                                      description: Smaller subnets in `cidr` that are left out.
                                      type: array
                                      items:
                                        type: string
                    exclude:
                      description: Addresses that this network's pods do not get, each written like a `range`.
                      type: array
                      items:
                        type: string
                      maxItems: 256
                    gateway:
                      description: The address of the router, for answers to other subnets and for routes that name
                        no gateway. It applies to all interfaces in its subnet, whatever the source of their addresses.
                        The network's ranges leave it out. There is no default.
                      type: string
                    gateways:
                      description: The addresses of the routers, one of IPv4 and one of IPv6. Each is the router
                        of all interfaces in its subnet, whatever the source of their addresses, unless their range
                        has a gateway. A network with one router can have `gateway` instead. There is no default.
                      type: array
                      items:
                        type: string
                    hostAccess:
                      description: With `true`, the node can reach the network's macvlan pods at their addresses.
                        The default is `false`.
                      type: boolean
                    ingress:
                      description: The only connections that pods accept through these devices, as in a NetworkPolicy.
                        An empty list allows none. By default all are allowed. A claim can only narrow them.
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            description: The sources that the rule allows, by default all.
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: The addresses of the peer. Each peer must have this field.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: A subnet, like `192.168.1.0/24`.
                                      type: string
                                    except:
                                      description: Smaller subnets in `cidr` that are left out.
                                      type: array
                                      items:
                                        type: string
                          ports:
                            description: The destination ports that the rule allows, by default all ports and protocols.
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last port of a range that begins at `port`. By default there
                                    is no range.
                                  type: integer
                                port:
                                  description: The number of the port, by default any port.
                                  type: integer
                                protocol:
                                  description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery` take
                                    no port. `Discovery` is the UDP answers to a multicast or broadcast.
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                    ipam:
                      description: 'Instead of ranges: the object `ipam` of a CNI network configuration, with the
                        `type` of an IPAM plugin and the plugin''s settings. The node must run netclaim-ipam-cni(8).'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    limits:
                      description: What claims may do with the devices; by default everything. The entry that names
                        a claim's namespace applies, or else the entry without `namespaces`. If both are missing,
                        the claim is refused.
                      type: array
                      items:
                        type: object
                        properties:
                          addressPools:
                            description: 'The address pools that `interface.addressPool` may name: by default all,
                              or none if the entry has `subnets`.'
                            type: array
                            items:
                              type: string
                          final:
                            description: The parameters that a claim must omit, so that the value of the class,
                              the value of the pool or the default applies. By default there are none.
                            type: array
                            items:
                              type: string
                          namespaces:
                            description: The namespaces to which the entry applies. By default it applies to those
                              that no other entry names.
                            type: array
                            items:
                              type: string
                          parameters:
                            description: The parameters that a claim may set, like `podIfName`, `interface.mtu`
                              or `ethtool`; by default all.
                            type: array
                            items:
                              type: string
                          subnets:
                            description: 'The subnets in which static addresses, and the addresses of proxy neighbors,
                              may be: by default all, or none if the entry has `addressPools`.'
                            type: array
                            items:
                              type: string
                          vlans:
                            description: The VLANs in which a device may be, like `100` and `200-299`; by default
                              all. A device without a VLAN counts as VLAN 0, which must be listed too.
                            type: array
                            items:
                              description: A VLAN or a range.
                              x-kubernetes-int-or-string: true
                    macSpoofCheck:
                      description: With `true`, the frames that `antiSpoofing` does not check, such as those of
                        a virtual machine, must have the device's MAC address. The default is `false`.
                      type: boolean
                    memlockLimit:
                      description: 'RLIMIT_MEMLOCK of the containers that have one of the devices: `unlimited`,
                        or a quantity of at least `8Mi`. By default the limit is not changed.'
                      type: string
                    mode:
                      description: 'For `macvlan`: `bridge`, the default, `private`, `vepa`, `source` or `passthru`.
                        For `ipvlan`: `l2`, the default, `l3` or `l3s`. Not for the other types.'
                      type: string
                    mtu:
                      description: The MTU of the pods' interfaces, at most the MTU of the parent. By default netclaim
                        sets none.
                      type: integer
                      minimum: 68
                      maximum: 65535
                    nodeLocal:
                      description: 'With `true`, each node has a network of its own: the operator does not divide
                        the ranges, and an overlap is not reported. The default is `false`.'
                      type: boolean
                    nodeSelector:
                      description: 'In a ClusterConfig: the nodes that get this entry, by default all nodes. Write
                        either labels with their values, as in a pod, or `matchLabels` and `matchExpressions`.'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    parameters:
                      description: Defaults for the parameters of the devices. The parameters of a class or claim
                        override them.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    parent:
                      description: An interface of the node, given by its name, a pattern or its MAC address. For
                        `macvlan` and `ipvlan` the default is the interface of the default route. The other types
                        have no default. For `sriov`, `infiniband` and `nic` it can be a PCI address. For the first
                        two it can end in the numbers of the network's VFs, as in `ens2f0#4-7`.
                      type: string
                    range:
                      description: The addresses for pods, written as `192.168.1.200-192.168.1.239`, as `192.168.1.200-239`,
                        as a CIDR or as one address. By default pods can get any address of the subnet except the
                        gateway, the first host address and, in IPv4, the last host address.
                      type: string
                    ranges:
                      description: Further ranges, such as one of IPv6 or one for a StatefulSet. They are used before
                        `subnet`.
                      type: array
                      items:
                        type: object
                        required:
                        - subnet
                        properties:
                          gateway:
                            description: The address of the router, which no pod gets. In IPv6 it may be link-local.
                              The default is the gateway of another range of the subnet.
                            type: string
                          rangeEnd:
                            description: The last address for pods. By default the range ends with the subnet.
                            type: string
                          rangeStart:
                            description: The first address for pods. By default the range begins with the subnet.
                            type: string
                          statefulSet:
                            description: Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node, pod
                              `NAME-N` gets the first address plus N. By default the range is for all pods.
                            type: string
                          subnet:
                            description: The subnet, such as `10.20.0.0/24`.
                            type: string
                    reconcilerDisabled:
                      description: Confirms that the reconciler of whereabouts does not run in the cluster. With
                        `false`, the default, that plugin gives no address, because the reconciler would free the
                        addresses of running pods.
                      type: boolean
                    replacesResource:
                      description: The resource of a device plugin, such as `intel.com/sriov_netdevice`, that the
                        network's pods request beside their annotation of Multus. The chart's admission policy removes
                        that request. By default none is removed.
                      type: string
                    resourceName:
                      description: 'A resource name, like `intel.com/sriov`, after which the PCIDEVICE variables
                        of containers are named. There is no default. It is required with `attach: multus`: a NetworkAttachmentDefinition
                        names it in its annotation `k8s.v1.cni.cncf.io/resourceName`.'
                      type: string
                    routerAdvertisements:
                      description: Whether the network's pods take IPv6 router advertisements. By default they do,
                        unless they have only IPv4 addresses.
                      type: boolean
                    routes:
                      description: The routes of pods whose claims have no `routes` of their own.
                      type: array
                      items:
                        type: object
                        required:
                        - destination
                        properties:
                          advMSS:
                            description: The size of TCP segments to announce. By default it follows from the MTU.
                            type: integer
                          destination:
                            description: A subnet, or `default`, which has the family of the gateway.
                            type: string
                          gateway:
                            description: The address of the next hop. By default the destination is on the link,
                              but the route of a network or address pool uses the gateway of its range.
                            type: string
                          metric:
                            description: 'Of several routes to one destination, the route with the lowest metric
                              is used. The default is the kernel''s: 0, or 1024 in IPv6.'
                            type: integer
                          mtu:
                            description: The MTU of the path, by default that of the interface.
                            type: integer
                          onLink:
                            description: With `true`, the gateway is on the link, even if it is in no subnet of
                              the interface. The default is `false`.
                            type: boolean
                          scope:
                            description: 'The scope of an IPv4 route, by its number: 0 global, 253 link, 254 host.
                              A route with a gateway has scope 0. For other routes the default is 253.'
                            type: integer
                          source:
                            description: The source address that is preferred for packets by this route. By default
                              the kernel chooses it.
                            type: string
                          table:
                            description: The routing table. 0, the default, is the main table, or that of the interface's
                              VRF.
                            type: integer
                          viaRouter:
                            description: With `true`, the next hop is the `gateway` of the interface's range or
                              network, or else the router of its DHCP lease or IPAM plugin. The default is `false`.
                            type: boolean
                    shared:
                      description: With `true`, a node publishes one device in place of one for each pod, which
                        costs the control plane far less. It needs Kubernetes 1.36. Not for `sriov`, `nic` and the
                        mode `passthru`. The default is the value of `sharedNetworks`.
                      type: boolean
                    subnet:
                      description: The subnet from which pods get addresses, such as `192.168.1.0/24`. There is
                        no default.
                      type: string
                    type:
                      description: 'What a pod gets: `macvlan`, the default; `ipvlan`; `bridge`, a veth on an existing
                        bridge of the node; `sriov`, a VF; `nic`, a whole NIC; or `infiniband`, an InfiniBand VF
                        with its RDMA device.'
                      type: string
                      enum:
                      - macvlan
                      - ipvlan
                      - bridge
                      - sriov
                      - nic
                      - infiniband
                    vfPool:
                      description: A name for VFs that several networks or pools share. The node publishes these
                        VFs once, with this name as their attribute `pool`. A pod gets any free one, with the settings
                        of the network or pool that its class names in the parameter `pool`. By default the VFs
                        are not shared.
                      type: string
                    vlan:
                      description: The VLAN of the network's pods, by default none. Not for `nic`. For `bridge`
                        the bridge must filter VLANs.
                      type: integer
                      minimum: 1
                      maximum: 4094
                    watch:
                      description: With `false`, the node does not check running pods again and again. It then notices
                        no silent router, no address that another host takes later, and no removed address or filter.
                        The default is `true`.
                      type: boolean
              nodeLocal:
                description: 'With `true`, each node has a network of its own: the operator does not divide the
                  ranges, and an overlap is not reported. The default is `false`.'
                type: boolean
              nodeSelector:
                description: 'In a ClusterConfig: the nodes that get this entry, by default all nodes. Write either
                  labels with their values, as in a pod, or `matchLabels` and `matchExpressions`.'
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parameters:
                description: Defaults for the parameters of the devices. The parameters of a class or claim override
                  them.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parent:
                description: An interface of the node, given by its name, a pattern or its MAC address. For `macvlan`
                  and `ipvlan` the default is the interface of the default route. The other types have no default.
                  For `sriov`, `infiniband` and `nic` it can be a PCI address. For the first two it can end in the
                  numbers of the network's VFs, as in `ens2f0#4-7`.
                type: string
              range:
                description: The addresses for pods, written as `192.168.1.200-192.168.1.239`, as `192.168.1.200-239`,
                  as a CIDR or as one address. By default pods can get any address of the subnet except the gateway,
                  the first host address and, in IPv4, the last host address.
                type: string
              ranges:
                description: Further ranges, such as one of IPv6 or one for a StatefulSet. They are used before
                  `subnet`.
                type: array
                items:
                  type: object
                  required:
                  - subnet
                  properties:
                    gateway:
                      description: The address of the router, which no pod gets. In IPv6 it may be link-local. The
                        default is the gateway of another range of the subnet.
                      type: string
                    rangeEnd:
                      description: The last address for pods. By default the range ends with the subnet.
                      type: string
                    rangeStart:
                      description: The first address for pods. By default the range begins with the subnet.
                      type: string
                    statefulSet:
                      description: Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node, pod `NAME-N`
                        gets the first address plus N. By default the range is for all pods.
                      type: string
                    subnet:
                      description: The subnet, such as `10.20.0.0/24`.
                      type: string
              reconcilerDisabled:
                description: Confirms that the reconciler of whereabouts does not run in the cluster. With `false`,
                  the default, that plugin gives no address, because the reconciler would free the addresses of
                  running pods.
                type: boolean
              replacesResource:
                description: The resource of a device plugin, such as `intel.com/sriov_netdevice`, that the network's
                  pods request beside their annotation of Multus. The chart's admission policy removes that request.
                  By default none is removed.
                type: string
              resourceName:
                description: 'A resource name, like `intel.com/sriov`, after which the PCIDEVICE variables of containers
                  are named. There is no default. It is required with `attach: multus`: a NetworkAttachmentDefinition
                  names it in its annotation `k8s.v1.cni.cncf.io/resourceName`.'
                type: string
              routerAdvertisements:
                description: Whether the network's pods take IPv6 router advertisements. By default they do, unless
                  they have only IPv4 addresses.
                type: boolean
              routes:
                description: The routes of pods whose claims have no `routes` of their own.
                type: array
                items:
                  type: object
                  required:
                  - destination
                  properties:
                    advMSS:
                      description: The size of TCP segments to announce. By default it follows from the MTU.
                      type: integer
                    destination:
                      description: A subnet, or `default`, which has the family of the gateway.
                      type: string
                    gateway:
                      description: The address of the next hop. By default the destination is on the link, but the
                        route of a network or address pool uses the gateway of its range.
                      type: string
                    metric:
                      description: 'Of several routes to one destination, the route with the lowest metric is used.
                        The default is the kernel''s: 0, or 1024 in IPv6.'
                      type: integer
                    mtu:
                      description: The MTU of the path, by default that of the interface.
                      type: integer
                    onLink:
                      description: With `true`, the gateway is on the link, even if it is in no subnet of the interface.
                        The default is `false`.
                      type: boolean
                    scope:
                      description: 'The scope of an IPv4 route, by its number: 0 global, 253 link, 254 host. A route
                        with a gateway has scope 0. For other routes the default is 253.'
                      type: integer
                    source:
                      description: The source address that is preferred for packets by this route. By default the
                        kernel chooses it.
                      type: string
                    table:
                      description: The routing table. 0, the default, is the main table, or that of the interface's
                        VRF.
                      type: integer
                    viaRouter:
                      description: With `true`, the next hop is the `gateway` of the interface's range or network,
                        or else the router of its DHCP lease or IPAM plugin. The default is `false`.
                      type: boolean
              shared:
                description: With `true`, a node publishes one device in place of one for each pod, which costs
                  the control plane far less. It needs Kubernetes 1.36. Not for `sriov`, `nic` and the mode `passthru`.
                  The default is the value of `sharedNetworks`.
                type: boolean
              subnet:
                description: The subnet from which pods get addresses, such as `192.168.1.0/24`. There is no default.
                type: string
              type:
                description: 'What a pod gets: `macvlan`, the default; `ipvlan`; `bridge`, a veth on an existing
                  bridge of the node; `sriov`, a VF; `nic`, a whole NIC; or `infiniband`, an InfiniBand VF with
                  its RDMA device.'
                type: string
                enum:
                - macvlan
                - ipvlan
                - bridge
                - sriov
                - nic
                - infiniband
              vfPool:
                description: A name for VFs that several networks or pools share. The node publishes these VFs once,
                  with this name as their attribute `pool`. A pod gets any free one, with the settings of the network
                  or pool that its class names in the parameter `pool`. By default the VFs are not shared.
                type: string
              vlan:
                description: The VLAN of the network's pods, by default none. Not for `nic`. For `bridge` the bridge
                  must filter VLANs.
                type: integer
                minimum: 1
                maximum: 4094
              watch:
                description: With `false`, the node does not check running pods again and again. It then notices
                  no silent router, no address that another host takes later, and no removed address or filter.
                  The default is `true`.
                type: boolean
        x-kubernetes-validations:
        - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
          message: the name of a Network has at most 40 lowercase letters, digits and dashes
        - rule: '!has(self.spec.definitions) && !has(self.spec.replacesResource) && (!has(self.spec.nodeGroups)
            || self.spec.nodeGroups.all(g, !has(g.definitions) && !has(g.replacesResource)))'
          message: 'definitions and replacesResource need the chart''s admission policy for the annotation of Multus:
            put this network into the chart''s value networks'
