# SPDX-License-Identifier: Apache-2.0
# Do not edit: "make manifests" writes this file from statd's tables and scripts/crds.yaml.
# It accepts objects that were written for Cilium's definition of the same name, with its defaults.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ciliumnetworkdrivernodeconfigs.cilium.io
spec:
  group: cilium.io
  scope: Cluster
  names:
    categories:
    - cilium
    kind: CiliumNetworkDriverNodeConfig
    listKind: CiliumNetworkDriverNodeConfigList
    plural: ciliumnetworkdrivernodeconfigs
    shortNames:
    - ndnc
    singular: ciliumnetworkdrivernodeconfig
  versions:
  - name: v2alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Accepted
      description: Whether the configuration is valid; if not, the node continues with the last valid one.
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
    - name: State
      description: Applied if the node runs all of this configuration. With NetworkUnavailable and AddressesExhausted
        it runs the configuration, but lacks a network or addresses. Any other word says why it does not run it.
      type: string
      jsonPath: .status.conditions[?(@.type=="Applied")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: 'Configures netclaim on one node: which network devices it manages, and in which pools it offers
          them. The object has the name of the node. The driver applies a change at once; devices that are in use
          stay as they are until they are free.'
        type: object
        required:
        - spec
        properties:
          apiVersion:
            description: API version, cilium.io/v2alpha1.
            type: string
          kind:
            description: Always CiliumNetworkDriverNodeConfig.
            type: string
          metadata:
            type: object
          status:
            description: What the node makes of the configuration; written by the driver.
            type: object
            properties:
              observedGeneration:
                description: The object's metadata.generation to which the conditions apply.
                type: integer
                format: int64
                minimum: 0
              addressesInUse:
                type: array
                x-kubernetes-list-type: atomic
                items:
                  type: string
                description: The addresses that claims on the node have from address pools, each as one address
                  or as FIRST-LAST, and with %NUMBER if it is in an addressSpace. The operator gives them to no
                  other node. Absent if the operator has not made this object, or if the node does not know all
                  of its claims yet. A freed address may stay in the list for 30 seconds.
              conditions:
                description: Accepted is True if the configuration is valid on the node; if not, the node continues
                  with the last valid one. Applied is True if the node runs this configuration, all of it; if not,
                  the message says what is missing, and what helps. AddressesUnique is False while the address ranges
                  of an object that was made by hand overlap with those of another node, and is absent otherwise.
                  PodsHaveAddresses is False while a pod waits for an address from ranges that the operator divides,
                  and is absent if there are no such ranges. PoolsHaveDevices is False while a pool takes no device,
                  and is absent otherwise. NetworksOffered is False while a network has no device on this node,
                  and is absent without networks.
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
                    waiting:
                      description: 'Only in the condition PodsHaveAddresses: the number of waiting claims, by address
                        pool.'
                      type: object
                      additionalProperties:
                        type: integer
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
            description: The devices that are managed on the node, and the pools in which they are offered.
            type: object
            properties:
              addressPools:
                description: IP addresses for pods. A claim names a pool in interface.addressPool, and gets an address
                  of each of its families.
                type: array
                items:
                  type: object
                  required:
                  - name
                  properties:
                    addressSpace:
                      description: 'A name for a separate network: it may use the same addresses as networks with
                        another name or with none.'
                      type: string
                    addressesPerNode:
                      description: 'Addresses of each family for a node when the operator divides the ranges; unset:
                        as many as it needs.'
                      type: integer
                      minimum: 1
                      maximum: 65536
                    conflictDetection:
                      description: 'Whether other hosts are asked for an address before a pod gets it; unset: with
                        DHCP, or if it is in a subnet of the node.'
                      type: boolean
                    dhcp:
                      description: 'Instead of ranges: {}, for a DHCP server in the device''s network. The node
                        must run ipam-dhcp.'
                      type: object
                      properties:
                        clientID:
                          description: 'The client identifier: by default duid, as in RFC 4361; mac: the MAC address
                            alone.'
                          type: string
                          enum:
                          - duid
                          - mac
                        hostName:
                          description: 'Instead of sendHostName: which host name is sent. Leases are kept as with
                            sendHostName.'
                          type: string
                          enum:
                          - pod
                          - podAndNamespace
                          - none
                        sendHostName:
                          description: Send the pod's name as its host name, and keep the lease of a StatefulSet's
                            pod with a fixed MAC address for its successor.
                          type: boolean
                    discovery:
                      description: Pods whose claims ask for no routes send IPv4 multicasts and broadcasts by this
                        interface, as for mDNS, SSDP and Wake-on-LAN; default false.
                      type: boolean
                    ipam:
                      description: 'Instead of ranges: the type and settings of an IPAM plugin, as in a network
                        of CNI. The node must run ipam-cni.'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      required:
                      - type
                      properties:
                        type:
                          description: Name of the plugin's program.
                          type: string
                          pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                    name:
                      description: Unique name, at most 64 characters without a slash.
                      type: string
                      pattern: ^[^/]+$
                    nodeLocal:
                      description: Each node has a network of its own, so the operator gives all nodes the same
                        ranges.
                      type: boolean
                    ranges:
                      description: Parts of subnets. A pod gets one address of each family, from the first range
                        with a free one.
                      type: array
                      items:
                        type: object
                        required:
                        - subnet
                        properties:
                          gateway:
                            description: Address of the router, which no pod gets; in IPv6 it may be link-local.
                            type: string
                          rangeEnd:
                            description: 'Last address for pods; unset: the subnet''s last.'
                            type: string
                          rangeStart:
                            description: 'First address for pods; unset: the subnet''s first.'
                            type: string
                          statefulSet:
                            description: 'NAMESPACE/NAME: pod NAME-N gets the first address plus N on any node,
                              and no other pod gets one.'
                            type: string
                          subnet:
                            description: The subnet, such as 10.20.0.0/24.
                            type: string
                    reconcilerDisabled:
                      description: 'Required for the plugin whereabouts: its reconciler, which would give away the
                        addresses of running pods, does not run.'
                      type: boolean
                    routes:
                      description: Routes for pods whose claims ask for no routes.
                      type: array
                      items:
                        type: object
                        required:
                        - destination
                        properties:
                          advMSS:
                            description: TCP segment size to announce.
                            type: integer
                          destination:
                            description: Subnet, or "default", whose family is that of the gateway.
                            type: string
                          gateway:
                            description: Next hop.
                            type: string
                          metric:
                            description: The route with the lowest metric is used.
                            type: integer
                          mtu:
                            description: MTU of the path.
                            type: integer
                          onLink:
                            description: The gateway is on the link even if no subnet has it.
                            type: boolean
                          scope:
                            description: 'Scope of an IPv4 route by its number: 0 global, 253 link, 254 host.'
                            type: integer
                          source:
                            description: Preferred source address.
                            type: string
                          table:
                            description: Routing table; 0 is the main table, or that of the interface's VRF.
                            type: integer
                          viaRouter:
                            description: The next hop is the router of the DHCP lease, range or IPAM plugin; gateway
                              is used only if there is none.
                            type: boolean
                    subnets:
                      description: 'Set by the operator: the subnets and their gateways, if the node''s part does
                        not show them all.'
                      type: array
                      items:
                        type: object
                        required:
                        - subnet
                        properties:
                          gateway:
                            description: Address of the router, which no pod gets; in IPv6 it may be link-local.
                            type: string
                          rangeEnd:
                            description: 'Last address for pods; unset: the subnet''s last.'
                            type: string
                          rangeStart:
                            description: 'First address for pods; unset: the subnet''s first.'
                            type: string
                          statefulSet:
                            description: 'NAMESPACE/NAME: pod NAME-N gets the first address plus N on any node,
                              and no other pod gets one.'
                            type: string
                          subnet:
                            description: The subnet, such as 10.20.0.0/24.
                            type: string
                    withoutPart:
                      description: 'Set by the operator: subnets of which it has no part for this node.'
                      type: array
                      items:
                        type: string
                x-kubernetes-list-type: atomic
              clusterID:
                description: 'Name from which interface.stableMAC derives addresses; default: the UID of the cluster''s
                  system namespace, or on a host its name.'
                type: string
              clusterSubnets:
                description: Subnets of the cluster's pods and Services, which pods keep reaching by their own interface.
                type: array
                items:
                  type: string
                x-kubernetes-list-type: atomic
                maxItems: 32
              deviceAttributes:
                description: Attributes for selectors and constraints, such as a rail. An entry overrides earlier
                  ones, and the pool.
                type: array
                items:
                  type: object
                  required:
                  - attributes
                  - filter
                  properties:
                    attributes:
                      description: At most 16 names, each with a text, a whole number or a boolean.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    filter:
                      description: Selects the devices, as the filter of a pool does.
                      type: object
                      properties:
                        deviceIDs:
                          description: PCI device IDs, like 0x1018.
                          type: array
                          items:
                            type: string
                        deviceManagers:
                          description: 'Kinds of devices: dummy, sr-iov, rxQueue, macvlan.'
                          type: array
                          items:
                            type: string
                        drivers:
                          description: Kernel drivers, like mlx5_core or vfio-pci.
                          type: array
                          items:
                            type: string
                        groups:
                          description: Groups of macvlan, ipvlan and VLAN interfaces; other devices never match.
                          type: array
                          items:
                            type: string
                        ifNames:
                          description: Names of interfaces on the host, or patterns; of functions also alternative
                            names, of whole adapters MAC addresses.
                          type: array
                          items:
                            type: string
                        parentIfNames:
                          description: Names of the parents of macvlan, ipvlan and VLAN interfaces. Ignored for
                            VFs; other devices never match.
                          type: array
                          items:
                            type: string
                        pciAddrs:
                          description: PCI addresses, like 0000:03:00.1, or patterns.
                          type: array
                          items:
                            type: string
                        pfNames:
                          description: Names, MAC addresses or patterns of physical functions, for all their VFs,
                            or as pf0#0-3,7 for some. Ignored for dummies.
                          type: array
                          items:
                            type: string
                        vendorIDs:
                          description: PCI vendor IDs, like 0x15b3.
                          type: array
                          items:
                            type: string
                x-kubernetes-list-type: atomic
              deviceManagerConfigs:
                description: A section for each kind of device, which is managed if its section is enabled.
                type: object
                properties:
                  dummy:
                    description: Dummy interfaces, which are created on demand and need no hardware.
                    type: object
                    properties:
                      count:
                        description: Number of interfaces to offer, named dummy0, dummy1 and so on; default 0.
                        type: integer
                        minimum: 0
                        default: 0
                      enabled:
                        description: Whether they are offered; default false.
                        type: boolean
                        default: false
                  macvlan:
                    description: Macvlan, ipvlan and VLAN children of interfaces of the host, and ports of its bridges.
                    type: object
                    properties:
                      enabled:
                        description: Whether children are offered; default false.
                        type: boolean
                        default: false
                      ifaces:
                        description: The parents of the children.
                        type: array
                        items:
                          type: object
                          required:
                          - parentIfName
                          properties:
                            bandwidth:
                              description: 'Bits per second that the shares may book, like 10G; default: the link''s
                                speed.'
                              type: string
                            count:
                              description: Number of children that pods can have at a time; default 0.
                              type: integer
                              minimum: 0
                              maximum: 4096
                              default: 0
                            group:
                              description: Names the devices GROUP-N, and a pool selects them by it; a DNS label
                                of at most 40 characters.
                              type: string
                            hostAccess:
                              description: The node reaches its macvlan children by their addresses; default false.
                              type: boolean
                            mode:
                              description: Mode of macvlan or ipvlan; default bridge or l2.
                              type: string
                              enum:
                              - private
                              - vepa
                              - bridge
                              - passthru
                              - source
                              - l2
                              - l3
                              - l3s
                            parentIfName:
                              description: Name of the parent on the host; with group also a pattern, a MAC address,
                                or @default for the interface of the default route.
                              type: string
                            shared:
                              description: Offer one device that count claims can share; default false.
                              type: boolean
                            sourceMACs:
                              description: Senders that a child in mode source receives from.
                              type: array
                              items:
                                type: string
                              maxItems: 64
                            type:
                              description: 'Kind of children, where bridge is a veth on a parent that is a bridge;
                                default: the claim''s, or macvlan.'
                              type: string
                              enum:
                              - macvlan
                              - ipvlan
                              - vlan
                              - bridge
                            vlan:
                              description: VLAN of the parent that the children are in; with the type vlan there
                                is one child.
                              type: integer
                        x-kubernetes-list-type: atomic
                        maxItems: 256
                  rxQueue:
                    description: Receive queues of network adapters, each of which is leased to one pod.
                    type: object
                    properties:
                      enabled:
                        description: Whether queues are offered; default false.
                        type: boolean
                        default: false
                      ifaces:
                        description: The adapters whose queues are offered, one device for each.
                        type: array
                        items:
                          type: object
                          required:
                          - ifName
                          properties:
                            count:
                              description: Receive queues to reserve for pods, the highest first; at least one more
                                must be active. Default 1.
                              type: integer
                              minimum: 1
                              default: 1
                            headerSplit:
                              description: Turn on tcp-data-split, for zero-copy receive of io_uring; default false.
                              type: boolean
                            headerSplitThreshold:
                              description: Smaller packets are not split (hds-thresh); default 0, which io_uring
                                needs.
                              type: integer
                              minimum: 0
                              maximum: 65535
                            ifName:
                              description: Name of the adapter's interface on the host.
                              type: string
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                        - ifName
                        minItems: 1
                  sriov:
                    description: Virtual functions of network adapters with SR-IOV, and whole adapters.
                    type: object
                    properties:
                      enabled:
                        description: Whether functions are offered; default false.
                        type: boolean
                        default: false
                      ifaces:
                        description: Physical functions that get virtual functions. Existing ones of others are
                          offered too, unless onlyIfaces is set.
                        type: array
                        items:
                          type: object
                          required:
                          - ifName
                          properties:
                            anyCount:
                              description: Accept another number of existing VFs than vfCount, and create fewer
                                if the adapter supports fewer; default false.
                              type: boolean
                            bringUp:
                              description: 'Bring its link up whenever it is down. Default false: its virtual functions
                                then have the fault no-carrier.'
                              type: boolean
                            ifName:
                              description: Name, alternative name or MAC address of the physical function's interface,
                                or a pattern for all that match.
                              type: string
                            vfCount:
                              description: Virtual functions to create if it has none; existing ones are kept. Default
                                0; in a cluster it cannot be changed.
                              type: integer
                              default: 0
                              x-kubernetes-validations:
                              - rule: self == oldSelf
                                message: VFCount is immutable
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                        - ifName
                      nics:
                        description: 'Adapters to offer whole: names, MAC or PCI addresses, or patterns of them.'
                        type: array
                        items:
                          type: string
                        maxItems: 1024
                      onlyIfaces:
                        description: Offer no function of an adapter that neither ifaces nor nics names; default
                          false.
                        type: boolean
                      resetFunctions:
                        description: Bind a function to its driver again after each claim, so that no setting of
                          a pod remains; default false.
                        type: boolean
                      sysBusPCIDevPath:
                        description: 'Mount point of the host''s sysfs, despite the name; empty or absent: as the
                          manager was started.'
                        type: string
                  eswitchSriov:
                    description: Exists in Cilium's definition only; netclaim has no such manager. The server keeps
                      the section unchanged, so that the node can refuse it by name instead of ignoring it silently.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
              deviceTaints:
                description: 'Effects of the taints of devices with faults: None for no taint, NoSchedule for no
                  further claims, NoExecute to evict pods too.'
                type: object
                properties:
                  noCarrier:
                    description: For a device whose port has no carrier.
                    type: string
                    enum:
                    - None
                    - NoSchedule
                    - NoExecute
                    default: NoSchedule
                  noDriver:
                    description: For a device that has lost its driver.
                    type: string
                    enum:
                    - None
                    - NoSchedule
                    - NoExecute
                    default: NoSchedule
                  notClean:
                    description: For a device that could not be restored after its last use.
                    type: string
                    enum:
                    - None
                    - NoSchedule
                    - NoExecute
                    default: NoSchedule
                  pciError:
                    description: For a device that has had a PCI error.
                    type: string
                    enum:
                    - None
                    - NoSchedule
                    - NoExecute
                    default: NoSchedule
              draRegistrationMaxAttempts:
                description: Attempts after which the registration is reported as failed, though it goes on; default
                  10.
                type: integer
                format: int64
                default: 10
              draRegistrationRetryInterval:
                description: Seconds between two attempts to register with the kubelet; default 1.
                type: integer
                format: int64
                default: 1
              draRegistrationTimeout:
                description: Seconds after which an attempt to register fails; default 5.
                type: integer
                format: int64
                default: 5
              driverName:
                description: DNS name under which the driver registers, and to which classes and claims refer. If
                  you change the default, change the driver's RBAC rules and admission policies too.
                type: string
                default: networkdriver.cilium.io
              multusAnnotation:
                description: Accepted because statctl convert prints it beside the networks; only the chart's value
                  of this name turns the annotation on.
                type: object
                properties:
                  besideMultus:
                    description: Whether Multus is still installed.
                    type: boolean
                  enabled:
                    description: Whether the networks expect addresses from the pods' annotation.
                    type: boolean
              multusAttributes:
                description: 'Whether the devices of networks get the attributes that Multus after 4.3 demands of
                  a pod''s extended resources; default: those of networks with definitions.'
                type: boolean
              networks:
                description: Networks for pods. Each is short for an entry of deviceManagerConfigs, a pool and an
                  address pool.
                type: array
                items:
                  type: object
                  required:
                  - name
                  properties:
                    address:
                      description: 'Instead of range: one fixed address, such as 192.168.1.53/24, which other networks
                        leave out.'
                      type: string
                    addressPool:
                      description: Addresses come from this entry of addressPools, or from this other network.
                      type: string
                    addressSpace:
                      description: 'A name for a separate network: it may use the same addresses as networks with
                        another name or with none.'
                      type: string
                    addressesPerNode:
                      description: 'Addresses of each family for a node when the operator divides the ranges; unset:
                        as many as it needs.'
                      type: integer
                    advertisedRoutes:
                      description: Its pods take the routes to other IPv6 subnets that routers advertise, as Matter
                        needs to reach a Thread network; default false.
                      type: boolean
                    antiSpoofing:
                      description: A device sends only from its own MAC and IP addresses, and no router advertisements
                        or DHCP offers; default false.
                      type: boolean
                    conflictDetection:
                      description: 'Whether other hosts are asked for an address before a pod gets it; unset: with
                        DHCP, or if it is in a subnet of the node.'
                      type: boolean
                    count:
                      description: Devices on a node, by default 64; with sriov and infiniband the VFs of each adapter,
                        by default those that it has, or 8.
                      type: integer
                      minimum: 1
                      maximum: 4096
                    definitions:
                      description: 'The NetworkAttachmentDefinitions that it stands for in the annotation of Multus:
                        NAMESPACE/NAME, or NAME for all namespaces.'
                      type: array
                      items:
                        type: string
                    dhcp:
                      description: Addresses come from the network's DHCP server, which learns the pod's name.
                      type: boolean
                    dhcpClientID:
                      description: 'The client identifier of DHCP: by default duid; mac for a server that ignores
                        reservations by MAC address, such as that of Windows.'
                      type: string
                      enum:
                      - duid
                      - mac
                    dhcpHostName:
                      description: 'The host name that the DHCP server gets: by default the pod''s name; with podAndNamespace
                        as in db-0-shop; or none.'
                      type: string
                      enum:
                      - pod
                      - podAndNamespace
                      - none
                    discovery:
                      description: Pods whose claims ask for no routes send IPv4 multicasts and broadcasts by this
                        interface, as for mDNS, SSDP and Wake-on-LAN; default false.
                      type: boolean
                    egress:
                      description: The same for the connections that pods may open.
                      type: array
                      items:
                        type: object
                        properties:
                          ports:
                            description: 'Destination ports; unset: all ports and protocols.'
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last of a range that begins at port.
                                  type: integer
                                port:
                                  description: 'A number; unset: all ports.'
                                  type: integer
                                protocol:
                                  description: 'Default TCP. Discovery: the UDP answers to a multicast or broadcast.'
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                          to:
                            description: 'Destinations; unset: all.'
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: Their addresses; required.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: Subnet, like 192.168.1.0/24.
                                      type: string
                                    except:
                                      description: Smaller subnets in it that are left out.
                                      type: array
                                      items:
                                        type: string
                    exclude:
                      description: Addresses that its pods do not get, each written as a range is.
                      type: array
                      items:
                        type: string
                      maxItems: 256
                    gateway:
                      description: Address of the router, for answers to other subnets and for routes that name
                        none.
                      type: string
                    hostAccess:
                      description: The node reaches its macvlan pods by their addresses; default false.
                      type: boolean
                    ingress:
                      description: 'The only connections that pods accept by these devices, as in a NetworkPolicy;
                        empty: none; unset: all. A claim can only narrow them.'
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            description: 'Sources; unset: all.'
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: Their addresses; required.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: Subnet, like 192.168.1.0/24.
                                      type: string
                                    except:
                                      description: Smaller subnets in it that are left out.
                                      type: array
                                      items:
                                        type: string
                          ports:
                            description: 'Destination ports; unset: all ports and protocols.'
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last of a range that begins at port.
                                  type: integer
                                port:
                                  description: 'A number; unset: all ports.'
                                  type: integer
                                protocol:
                                  description: 'Default TCP. Discovery: the UDP answers to a multicast or broadcast.'
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                    ipam:
                      description: 'Instead of ranges: the type and settings of an IPAM plugin, as in a network
                        of CNI. The node must run ipam-cni.'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    limits:
                      description: What claims may do with the devices. The entry that names a claim's namespace
                        applies, or else the one that names none; without either the claim gets no device. In an
                        entry an absent list allows everything.
                      type: array
                      items:
                        type: object
                        properties:
                          addressPools:
                            description: Pools that a device may use; none if only subnets is set.
                            type: array
                            items:
                              type: string
                          final:
                            description: Parameters that a claim must omit, so that the value of its class or of
                              the pool applies.
                            type: array
                            items:
                              type: string
                          namespaces:
                            description: 'Namespaces that the entry is for; absent: those that no other entry names.'
                            type: array
                            items:
                              type: string
                          parameters:
                            description: Parameters that a claim may set, like interface.mtu.
                            type: array
                            items:
                              type: string
                          subnets:
                            description: Subnets that static addresses may be in; none if only addressPools is set.
                            type: array
                            items:
                              type: string
                          vlans:
                            description: 'VLANs that a device may be in, like 100 or 200-299; 0: none.'
                            type: array
                            items:
                              description: A VLAN or a range.
                              x-kubernetes-int-or-string: true
                    macSpoofCheck:
                      description: A device sends only from its own MAC address, with any IP address, also for a
                        virtual machine behind it; default false.
                      type: boolean
                    memlockLimit:
                      description: 'RLIMIT_MEMLOCK of the containers that have one of the devices: unlimited, or
                        a quantity like 2Gi.'
                      type: string
                    mode:
                      description: Mode of macvlan or ipvlan; default bridge or l2.
                      type: string
                    mtu:
                      description: MTU of its pods' interfaces, short for parameters.interface.mtu; at most that
                        of the parent.
                      type: integer
                      minimum: 68
                      maximum: 65535
                    name:
                      description: Name by which pods ask for it, also of its pool and its address pool; unique
                        on a node.
                      type: string
                      maxLength: 40
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    nodeLocal:
                      description: Each node has a network of its own, so the operator gives all nodes the same
                        ranges.
                      type: boolean
                    nodeSelector:
                      description: 'In a ClusterConfig, the nodes that get this entry: labels with their values,
                        or matchLabels and matchExpressions; unset: all.'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    parameters:
                      description: Parameters as a claim has them, for the claims and classes that do not set them.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    parent:
                      description: 'The node''s interface: a name, a pattern or a MAC address. Default for macvlan
                        and ipvlan: that of the default route.'
                      type: string
                    range:
                      description: 'Addresses for pods: 192.168.1.200-192.168.1.239, 192.168.1.200-239, a CIDR,
                        or one address; unset: the subnet without its first and last host, where routers usually
                        are.'
                      type: string
                    ranges:
                      description: Further ranges, such as one of IPv6 or one for a StatefulSet.
                      type: array
                      items:
                        type: object
                        required:
                        - subnet
                        properties:
                          gateway:
                            description: Address of the router, which no pod gets; in IPv6 it may be link-local.
                            type: string
                          rangeEnd:
                            description: 'Last address for pods; unset: the subnet''s last.'
                            type: string
                          rangeStart:
                            description: 'First address for pods; unset: the subnet''s first.'
                            type: string
                          statefulSet:
                            description: 'NAMESPACE/NAME: pod NAME-N gets the first address plus N on any node,
                              and no other pod gets one.'
                            type: string
                          subnet:
                            description: The subnet, such as 10.20.0.0/24.
                            type: string
                    reconcilerDisabled:
                      description: 'Required for the plugin whereabouts: its reconciler, which would give away the
                        addresses of running pods, does not run.'
                      type: boolean
                    replacesResource:
                      description: The resource of a device plugin that its pods request beside their annotation;
                        the chart's admission policy removes that request.
                      type: string
                    resourceName:
                      description: 'A resource like vendor.com/name, for the PCIDEVICE variables of containers.
                        Required in a pool with "attach: multus": a NetworkAttachmentDefinition names it in its
                        annotation k8s.v1.cni.cncf.io/resourceName.'
                      type: string
                    routerAdvertisements:
                      description: 'False: its pods take no IPv6 address or route from a router''s advertisement;
                        default true.'
                      type: boolean
                    routes:
                      description: Routes for pods whose claims ask for no routes.
                      type: array
                      items:
                        type: object
                        required:
                        - destination
                        properties:
                          advMSS:
                            description: TCP segment size to announce.
                            type: integer
                          destination:
                            description: Subnet, or "default", whose family is that of the gateway.
                            type: string
                          gateway:
                            description: Next hop.
                            type: string
                          metric:
                            description: The route with the lowest metric is used.
                            type: integer
                          mtu:
                            description: MTU of the path.
                            type: integer
                          onLink:
                            description: The gateway is on the link even if no subnet has it.
                            type: boolean
                          scope:
                            description: 'Scope of an IPv4 route by its number: 0 global, 253 link, 254 host.'
                            type: integer
                          source:
                            description: Preferred source address.
                            type: string
                          table:
                            description: Routing table; 0 is the main table, or that of the interface's VRF.
                            type: integer
                          viaRouter:
                            description: The next hop is the router of the DHCP lease, range or IPAM plugin; gateway
                              is used only if there is none.
                            type: boolean
                    shared:
                      description: 'Publish one device in place of one for each pod, which costs the control plane
                        far less; for macvlan, ipvlan and bridge, from Kubernetes 1.36. Default: sharedNetworks.'
                      type: boolean
                    subnet:
                      description: Subnet of the pods' addresses, such as 192.168.1.0/24.
                      type: string
                    type:
                      description: 'What a pod gets: by default a macvlan; an ipvlan; with bridge a veth on a bridge
                        of the node; with sriov a VF; with nic a whole adapter; with infiniband a VF of InfiniBand
                        and its RDMA device.'
                      type: string
                      enum:
                      - macvlan
                      - ipvlan
                      - bridge
                      - sriov
                      - nic
                      - infiniband
                    vlan:
                      description: 'VLAN of all its pods; unset: none.'
                      type: integer
                      minimum: 1
                      maximum: 4094
                maxItems: 256
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
              nodesViaEth0:
                description: Pods reach all nodes and the API server through eth0, even if a network's subnet or
                  routes include these addresses. Needs netclaim's operator; default false.
                type: boolean
              pools:
                description: The pools in which devices are offered. A device is in the first one whose filter matches
                  it, preferred ones first and then alphabetically, or else not offered. No name, interface or PCI
                  address may be in two pools.
                type: array
                items:
                  type: object
                  required:
                  - name
                  properties:
                    addVhostMount:
                      description: Whether containers get /dev/vhost-net and /dev/net/tun, unless their claim says
                        otherwise.
                      type: boolean
                    allowNoIOMMU:
                      description: VFIO without an IOMMU, with which a pod can write all memory; default false.
                      type: boolean
                    allowedDrivers:
                      description: The drivers that a claim may ask for with its parameter driver.
                      type: array
                      items:
                        type: string
                        enum:
                        - vfio-pci
                      maxItems: 1
                    antiSpoofing:
                      description: A device sends only from its own MAC and IP addresses, and no router advertisements
                        or DHCP offers; default false.
                      type: boolean
                    attach:
                      description: 'Which program moves the devices into pods: netclaim, the default, or multus
                        by a CNI plugin.'
                      type: string
                      enum:
                      - netclaim
                      - multus
                    attributes:
                      description: 'Further attributes of the devices: at most 16 names, each with a text, a whole
                        number or a boolean.'
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    driver:
                      description: The driver that each function is bound to while a claim has it.
                      type: string
                      enum:
                      - vfio-pci
                    egress:
                      description: The same for the connections that pods may open.
                      type: array
                      items:
                        type: object
                        properties:
                          ports:
                            description: 'Destination ports; unset: all ports and protocols.'
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last of a range that begins at port.
                                  type: integer
                                port:
                                  description: 'A number; unset: all ports.'
                                  type: integer
                                protocol:
                                  description: 'Default TCP. Discovery: the UDP answers to a multicast or broadcast.'
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                          to:
                            description: 'Destinations; unset: all.'
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: Their addresses; required.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: Subnet, like 192.168.1.0/24.
                                      type: string
                                    except:
                                      description: Smaller subnets in it that are left out.
                                      type: array
                                      items:
                                        type: string
                    extendedResourceName:
                      description: That of the pool's DeviceClass. The devices get the attributes that Multus after
                        4.3 demands of all extended resources of a pod.
                      type: string
                    filter:
                      description: 'Selects the devices that every non-empty list matches; absent: none; empty:
                        all.'
                      type: object
                      properties:
                        deviceIDs:
                          description: PCI device IDs, like 0x1018.
                          type: array
                          items:
                            type: string
                        deviceManagers:
                          description: 'Kinds of devices: dummy, sr-iov, rxQueue, macvlan.'
                          type: array
                          items:
                            type: string
                        drivers:
                          description: Kernel drivers, like mlx5_core or vfio-pci.
                          type: array
                          items:
                            type: string
                        groups:
                          description: Groups of macvlan, ipvlan and VLAN interfaces; other devices never match.
                          type: array
                          items:
                            type: string
                        ifNames:
                          description: Names of interfaces on the host, or patterns; of functions also alternative
                            names, of whole adapters MAC addresses.
                          type: array
                          items:
                            type: string
                        parentIfNames:
                          description: Names of the parents of macvlan, ipvlan and VLAN interfaces. Ignored for
                            VFs; other devices never match.
                          type: array
                          items:
                            type: string
                        pciAddrs:
                          description: PCI addresses, like 0000:03:00.1, or patterns.
                          type: array
                          items:
                            type: string
                        pfNames:
                          description: Names, MAC addresses or patterns of physical functions, for all their VFs,
                            or as pf0#0-3,7 for some. Ignored for dummies.
                          type: array
                          items:
                            type: string
                        vendorIDs:
                          description: PCI vendor IDs, like 0x15b3.
                          type: array
                          items:
                            type: string
                    ingress:
                      description: 'The only connections that pods accept by these devices, as in a NetworkPolicy;
                        empty: none; unset: all. A claim can only narrow them.'
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            description: 'Sources; unset: all.'
                            type: array
                            items:
                              type: object
                              properties:
                                ipBlock:
                                  description: Their addresses; required.
                                  type: object
                                  required:
                                  - cidr
                                  properties:
                                    cidr:
                                      description: Subnet, like 192.168.1.0/24.
                                      type: string
                                    except:
                                      description: Smaller subnets in it that are left out.
                                      type: array
                                      items:
                                        type: string
                          ports:
                            description: 'Destination ports; unset: all ports and protocols.'
                            type: array
                            items:
                              type: object
                              properties:
                                endPort:
                                  description: The last of a range that begins at port.
                                  type: integer
                                port:
                                  description: 'A number; unset: all ports.'
                                  type: integer
                                protocol:
                                  description: 'Default TCP. Discovery: the UDP answers to a multicast or broadcast.'
                                  type: string
                                  enum:
                                  - TCP
                                  - UDP
                                  - SCTP
                                  - ICMP
                                  - VRRP
                                  - Discovery
                    limits:
                      description: What claims may do with the devices. The entry that names a claim's namespace
                        applies, or else the one that names none; without either the claim gets no device. In an
                        entry an absent list allows everything.
                      type: array
                      items:
                        type: object
                        properties:
                          addressPools:
                            description: Pools that a device may use; none if only subnets is set.
                            type: array
                            items:
                              type: string
                          final:
                            description: Parameters that a claim must omit, so that the value of its class or of
                              the pool applies.
                            type: array
                            items:
                              type: string
                          namespaces:
                            description: 'Namespaces that the entry is for; absent: those that no other entry names.'
                            type: array
                            items:
                              type: string
                          parameters:
                            description: Parameters that a claim may set, like interface.mtu.
                            type: array
                            items:
                              type: string
                          subnets:
                            description: Subnets that static addresses may be in; none if only addressPools is set.
                            type: array
                            items:
                              type: string
                          vlans:
                            description: 'VLANs that a device may be in, like 100 or 200-299; 0: none.'
                            type: array
                            items:
                              description: A VLAN or a range.
                              x-kubernetes-int-or-string: true
                      x-kubernetes-list-type: atomic
                    macSpoofCheck:
                      description: A device sends only from its own MAC address, with any IP address, also for a
                        virtual machine behind it; default false.
                      type: boolean
                    memlockLimit:
                      description: 'RLIMIT_MEMLOCK of the containers that have one of the devices: unlimited, or
                        a quantity like 2Gi.'
                      type: string
                    multusContract:
                      description: 'Where Multus reads a device''s ID: by default in attributes; with cdi, for 4.1
                        to 4.3, in CDI names.'
                      type: string
                      enum:
                      - attributes
                      - cdi
                    name:
                      description: Unique name, at most 64 characters without a slash. DeviceClasses select devices
                        by it, as their attribute pool.
                      type: string
                      pattern: ^[^/]+$
                    offer:
                      description: What the pool offers of SR-IOV adapters; default virtualFunctions. With physicalFunctions
                        a claim can get a whole port while none has a VF of it; that needs the feature gate DRAPartitionableDevices.
                        With nics alone it has only whole NICs.
                      type: array
                      items:
                        type: string
                        enum:
                        - virtualFunctions
                        - physicalFunctions
                        - infiniBandFunctions
                        - nics
                    parameters:
                      description: Parameters as a claim has them, for the claims and classes that do not set them.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    preferred:
                      description: It takes its devices before the pools without this; default false.
                      type: boolean
                    rdma:
                      description: Whether pods get the RDMA device of their function, unless their claim says otherwise.
                      type: boolean
                    resourceName:
                      description: 'A resource like vendor.com/name, for the PCIDEVICE variables of containers.
                        Required in a pool with "attach: multus": a NetworkAttachmentDefinition names it in its
                        annotation k8s.v1.cni.cncf.io/resourceName.'
                      type: string
                      maxLength: 64
                    vfioInterface:
                      description: 'Which files of VFIO containers get: by default the group''s; with cdev, /dev/iommu
                        and the function''s.'
                      type: string
                      enum:
                      - group
                      - cdev
                x-kubernetes-list-type: atomic
              sharedNetworks:
                description: The default of shared, for all networks that support it; default false.
                type: boolean
