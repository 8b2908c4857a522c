# SPDX-License-Identifier: Apache-2.0
# The configuration of a group of nodes, from which the operator creates the configuration of each node. This
# definition accepts objects that were written for Cilium's definition of the same name, with the same
# defaults. spec.spec is the spec of ciliumnetworkdrivernodeconfigs.yaml; a test compares them.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ciliumnetworkdriverclusterconfigs.cilium.io
spec:
  group: cilium.io
  scope: Cluster
  names:
    categories:
      - cilium
    kind: CiliumNetworkDriverClusterConfig
    listKind: CiliumNetworkDriverClusterConfigList
    plural: ciliumnetworkdriverclusterconfigs
    shortNames:
      - ndcc
    singular: ciliumnetworkdriverclusterconfig
  versions:
    - name: v2alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Nodes
          description: Nodes that the configuration applies to.
          type: integer
          jsonPath: .status.nodes.selected
        - name: Updated
          description: Those of them whose CiliumNetworkDriverNodeConfig has it.
          type: integer
          jsonPath: .status.nodes.updated
        - name: Applied
          description: Those that report that they run all of it.
          type: integer
          jsonPath: .status.nodes.applied
        - name: Refused
          description: Those that report that it is invalid on them.
          type: integer
          jsonPath: .status.nodes.refused
        - name: Everywhere
          description: True if all nodes have it and none is still busy with it.
          type: string
          jsonPath: .status.conditions[?(@.type=="RolledOut")].status
        - name: Conflicting
          description: >-
            True if an older configuration already applies to one of the nodes; then this one applies to none.
          type: string
          jsonPath: .status.conditions[?(@.type=="cilium.io/ConflictingClusterConfiguration")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            Configures netclaim on a group of nodes. The operator maintains a CiliumNetworkDriverNodeConfig with this
            spec for each node that the selector matches. A node belongs to one such configuration: the oldest that
            selects it, and among equally old ones the first by name. A configuration that selects a node of another
            one applies to no node at all.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              description: API version, cilium.io/v2alpha1.
              type: string
            kind:
              description: Always CiliumNetworkDriverClusterConfig.
              type: string
            metadata:
              type: object
            status:
              description: State of the configuration; written by the operator.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that the status is about.
                  type: integer
                  format: int64
                nodes:
                  description: Numbers of nodes.
                  type: object
                  properties:
                    selected:
                      description: Nodes that the configuration applies to.
                      type: integer
                    updated:
                      description: Those of them whose CiliumNetworkDriverNodeConfig has it.
                      type: integer
                    applied:
                      description: Those that report that they run all of it.
                      type: integer
                    refused:
                      description: Those that report that it is invalid on them.
                      type: integer
                conditions:
                  description: >-
                    cilium.io/ConflictingClusterConfiguration has status True while an older configuration applies to
                    one of the nodes, and is absent otherwise. RolledOut has status True if all nodes have the
                    configuration and none is still busy with it; else its reason is InProgress, Stopped, Conflict,
                    InvalidNodeSelector or AddressesNotDivided, and its message names the node or the mistake.
                    AddressesExhausted has status True while an address pool has no address left for a node that
                    needs one, or no unused address at all; it is absent if there are no ranges to divide.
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
                          - "True"
                          - "False"
                          - Unknown
                      subnets:
                        description: >-
                          Only in the condition PodsHaveAddresses of a NodeConfig: the subnets in which pods wait for an
                          address.
                        type: array
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                      type:
                        description: The kind of condition.
                        type: string
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
            spec:
              description: The nodes, and the devices that are managed on them.
              type: object
              required:
                - spec
              properties:
                nodeSelector:
                  description: Selects nodes by their labels. Absent or empty, it selects every node.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchExpressions:
                      description: Conditions on labels; all of them must apply.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: A condition on one label.
                        type: object
                        required:
                          - key
                          - operator
                        properties:
                          key:
                            description: Name of the label.
                            type: string
                          operator:
                            description: How the label is compared with values.
                            type: string
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            description: For In and NotIn at least one value, for the other operators none.
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                    matchLabels:
                      description: Labels that a node must have, with these values.
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                spec:
                  description: >-
                    The devices that are managed on each of the nodes, and the pools in which they are offered.
                  type: object
                  properties:
                    driverName:
                      description: >-
                        Name under which the driver registers with the kubelet and with the container runtime: a DNS
                        name. DeviceClasses and claims refer to it. If you change the default, change the driver's
                        RBAC rules and admission policies too.
                      type: string
                      default: networkdriver.cilium.io
                    draRegistrationRetryInterval:
                      description: Seconds between two attempts to register with the kubelet.
                      type: integer
                      format: int64
                      default: 1
                    draRegistrationTimeout:
                      description: Seconds after which an attempt to register fails.
                      type: integer
                      format: int64
                      default: 5
                    draRegistrationMaxAttempts:
                      description: Number of attempts after which the registration is reported as failed; the driver continues to try.
                      type: integer
                      format: int64
                      default: 10
                    addressPools:
                      description: >-
                        Pools of IP addresses for the interfaces of pods. A claim names one in the parameter interface.addressPool; the
                        pod then gets an address of each family that the pool has, and keeps it as long as its device.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: A pool of IP addresses.
                        type: object
                        required:
                          - name
                        properties:
                          addressesPerNode:
                            description: >-
                              How many addresses of each family a node gets when the operator divides the ranges. By default a
                              node's part grows with the addresses that it uses.
                            type: integer
                            minimum: 1
                            maximum: 65536
                          conflictDetection:
                            description: >-
                              Whether other hosts are asked for an address before a pod gets it. If it is not set, they are asked
                              if the address is in a subnet of the node.
                            type: boolean
                          nodeLocal:
                            description: >-
                              Each node has a network of its own, so all nodes may have the same ranges. The operator then does
                              not divide them.
                            type: boolean
                          reconcilerDisabled:
                            description: >-
                              For the plugin whereabouts, which is refused without it: its reconciler does not run in this cluster.
                              It would give the addresses of running pods to other pods.
                            type: boolean
                          withoutPart:
                            description: Set by the operator. Subnets of the ranges of which it has no part left for this node.
                            type: array
                            items:
                              type: string
                          dhcp:
                            description: >-
                              Instead of ranges: a DHCP server in the network of the device. The node must run ipam-dhcp.
                            type: object
                          ipam:
                            description: >-
                              An IPAM plugin of CNI instead of ranges: its type and its settings, as in a network configuration of CNI. The
                              node must run ipam-cni.
                            type: object
                            required:
                              - type
                            properties:
                              type:
                                description: Name of the plugin's program.
                                type: string
                                pattern: ^[A-Za-z0-9_-][A-Za-z0-9._-]*$
                            x-kubernetes-preserve-unknown-fields: true
                          name:
                            description: Unique name of the pool, at most 64 characters without a slash.
                            type: string
                            pattern: ^[^/]+$
                          ranges:
                            description: Parts of subnets. Of each family, the address is from the first range that has a free one.
                            type: array
                            items:
                              description: A part of a subnet.
                              type: object
                              required:
                                - subnet
                              properties:
                                gateway:
                                  description: Address of the router, which no pod gets.
                                  type: string
                                rangeEnd:
                                  description: Last address for pods; by default the last of the subnet.
                                  type: string
                                rangeStart:
                                  description: First address for pods; by default the first of the subnet.
                                  type: string
                                subnet:
                                  description: The subnet, such as 10.20.0.0/24.
                                  type: string
                          routes:
                            description: Routes for pods whose claims ask for no routes.
                            type: array
                            items:
                              description: A route by the interface.
                              type: object
                              required:
                                - destination
                              properties:
                                advMSS:
                                  description: TCP segment size to announce.
                                  type: integer
                                destination:
                                  description: Subnet, or 'default', whose family is that of the gateway.
                                  type: string
                                gateway:
                                  description: Next hop.
                                  type: string
                                metric:
                                  description: The route with the lowest one is used.
                                  type: integer
                                mtu:
                                  description: MTU of the path.
                                  type: integer
                                onLink:
                                  description: The gateway is on the link even if no subnet has it.
                                  type: boolean
                                scope:
                                  description: Scope of an IPv4 route by its number, 0 for global, 253 for link, 254 for host.
                                  type: integer
                                source:
                                  description: Preferred source address.
                                  type: string
                                table:
                                  description: Routing table; 0 is the main table, or that of the interface's VRF.
                                  type: integer
                    clusterSubnets:
                      description: Subnets of the cluster's pods and Services, which pods keep reaching by their own interface.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                    deviceAttributes:
                      description: >-
                        Attributes for selectors and constraints, such as a rail or a switch. A later entry
                        replaces the value of an earlier one, and of the pool.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: Attributes for the devices that a filter matches.
                        type: object
                        required:
                          - attributes
                          - filter
                        properties:
                          attributes:
                            description: >-
                              The attributes: at most 16 names, each with a text,
                              a whole number or a boolean.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          filter:
                            description: Selects the devices, as the filter of a pool does.
                            type: object
                            properties:
                              deviceIDs:
                                description: PCI device IDs, such as 0x1018.
                                type: array
                                items:
                                  type: string
                              deviceManagers:
                                description: Kinds of devices, any of dummy, sr-iov and rxQueue.
                                type: array
                                items:
                                  type: string
                              drivers:
                                description: Kernel drivers that devices are bound to, such as mlx5_core or vfio-pci.
                                type: array
                                items:
                                  type: string
                              ifNames:
                                description: >-
                                  Names of interfaces on the host; for virtual functions also alternative names.
                                type: array
                                items:
                                  type: string
                              parentIfNames:
                                description: >-
                                  Names of parent interfaces. Ignored for virtual functions; other devices have no
                                  parent and never match.
                                type: array
                                items:
                                  type: string
                              pciAddrs:
                                description: PCI addresses in the form of sysfs, such as 0000:03:00.1.
                                type: array
                                items:
                                  type: string
                              pfNames:
                                description: >-
                                  Names or alternative names of physical functions; matches their virtual functions.
                                  Ignored for dummy interfaces.
                                type: array
                                items:
                                  type: string
                              vendorIDs:
                                description: PCI vendor IDs, such as 0x15b3.
                                type: array
                                items:
                                  type: string
                    deviceTaints:
                      description: >-
                        Effects of the taints that devices with faults get. With None a device has no taint; with NoSchedule it is not
                        allocated to further claims; with NoExecute pods that use it are evicted as well.
                      type: object
                      properties:
                        noCarrier:
                          description: Of a device whose port has no carrier.
                          type: string
                          default: NoSchedule
                          enum:
                            - None
                            - NoSchedule
                            - NoExecute
                        noDriver:
                          description: Of a device that has lost its driver.
                          type: string
                          default: NoSchedule
                          enum:
                            - None
                            - NoSchedule
                            - NoExecute
                        notClean:
                          description: Of a device that could not be restored after its last use.
                          type: string
                          default: NoSchedule
                          enum:
                            - None
                            - NoSchedule
                            - NoExecute
                        pciError:
                          description: Of a device that has had a PCI error.
                          type: string
                          default: NoSchedule
                          enum:
                            - None
                            - NoSchedule
                            - NoExecute
                    deviceManagerConfigs:
                      description: >-
                        One section for each kind of device. A kind is managed if its section exists and is enabled.
                      type: object
                      properties:
                        dummy:
                          description: Dummy interfaces, which are created on demand and need no hardware.
                          type: object
                          properties:
                            enabled:
                              description: Whether dummy interfaces are offered.
                              type: boolean
                              default: false
                            count:
                              description: Number of interfaces to offer, named dummy0, dummy1 and so on.
                              type: integer
                              minimum: 0
                              default: 0
                        sriov:
                          description: Virtual functions of network adapters with SR-IOV.
                          type: object
                          properties:
                            enabled:
                              description: Whether virtual functions are offered.
                              type: boolean
                              default: false
                            sysBusPCIDevPath:
                              description: >-
                                Mount point of the host's sysfs, despite the field's name: the PCI devices are in
                                bus/pci/devices below it. If it is empty or absent the manager uses the path that it
                                was started with, by default /host/sys.
                              type: string
                            nics:
                              description: >-
                                Adapters without virtual functions that are offered whole: names, alternative names, MAC addresses,
                                PCI addresses, or patterns of them.
                              type: array
                              maxItems: 1024
                              items:
                                type: string
                            resetFunctions:
                              description: >-
                                Whether a virtual function is unbound from its driver and bound again after each
                                claim, so that no setting of a pod remains. Default false.
                              type: boolean
                            ifaces:
                              description: >-
                                Physical functions for which virtual functions are created. Existing virtual functions
                                are offered even if their physical function is not listed.
                              type: array
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - ifName
                              items:
                                description: A physical function.
                                type: object
                                required:
                                  - ifName
                                properties:
                                  ifName:
                                    description: Name of its interface on the host, or an alternative name of it.
                                    type: string
                                  bringUp:
                                    description: >-
                                      Whether its interface is brought up whenever it is down. Default false: its virtual
                                      functions then have the fault no-carrier.
                                    type: boolean
                                  vfCount:
                                    description: >-
                                      Number of virtual functions to create if it has none. Existing ones are kept,
                                      whatever their number. Cannot be changed.
                                    type: integer
                                    default: 0
                                    x-kubernetes-validations:
                                      - rule: self == oldSelf
                                        message: VFCount is immutable
                        rxQueue:
                          description: Receive queues of network adapters, each of which is leased to one pod.
                          type: object
                          properties:
                            enabled:
                              description: Whether receive queues are offered.
                              type: boolean
                              default: false
                            ifaces:
                              description: The adapters whose receive queues are offered, one device for each.
                              type: array
                              minItems: 1
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - ifName
                              items:
                                description: A network adapter.
                                type: object
                                required:
                                  - ifName
                                properties:
                                  ifName:
                                    description: Name of its interface on the host.
                                    type: string
                                  count:
                                    description: >-
                                      Number of receive queues that are reserved for pods, the highest first. At least
                                      one more must be active.
                                    type: integer
                                    minimum: 1
                                    default: 1
                                  headerSplit:
                                    description: Turns on header split of the adapter, for zero-copy receive of io_uring.
                                    type: boolean
                                  headerSplitThreshold:
                                    description: Smaller packets are not split. The default is 0, which io_uring needs.
                                    type: integer
                                    minimum: 0
                                    maximum: 65535
                        macvlan:
                          description: Children of interfaces of the host, which are macvlan, ipvlan or VLAN interfaces.
                          type: object
                          properties:
                            enabled:
                              description: Whether children are offered.
                              type: boolean
                              default: false
                            ifaces:
                              description: The parents.
                              type: array
                              maxItems: 256
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - parentIfName
                              items:
                                description: An interface whose children are offered.
                                type: object
                                required:
                                  - parentIfName
                                properties:
                                  parentIfName:
                                    description: Its name on the host.
                                    type: string
                                  hostAccess:
                                    description: Whether the node reaches the macvlan children of this parent. By default it does not.
                                    type: boolean
                                  count:
                                    description: Number of children that pods can have at a time.
                                    type: integer
                                    minimum: 0
                                    maximum: 4096
                                    default: 0
                                  type:
                                    description: What the children are. Without type and mode each claim chooses.
                                    type: string
                                    enum:
                                      - macvlan
                                      - ipvlan
                                      - vlan
                                  mode:
                                    description: The mode of macvlan, by default bridge, or of ipvlan, by default l2.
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
                                  sourceMACs:
                                    description: In mode source, the senders that a child receives from.
                                    type: array
                                    maxItems: 64
                                    items:
                                      type: string
                                  shared:
                                    description: Whether the parent is one device that count claims can share.
                                    type: boolean
                                  bandwidth:
                                    description: Bits per second that the shares may book, such as 10G; by default the link's speed.
                                    type: string
                        eswitchSriov:
                          description: >-
                            Exists in Cilium's definition only; netclaim has no such manager. The server keeps the
                            section unchanged, so that the node can refuse it by name instead of ignoring it silently.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                    pools:
                      description: >-
                        The pools in which devices are offered. A device belongs to the first pool, in alphabetical
                        order, whose filter matches it; a device that no filter matches is not offered. Pool names
                        must be unique, and so must interfaces and PCI addresses in the filters of all pools; the node
                        checks this.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        description: A pool of devices for one purpose.
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: >-
                              Name of the pool, at most 64 characters without a slash. DeviceClasses can select
                              devices by it: it is their attribute 'pool'.
                            type: string
                            pattern: ^[^/]+$
                          attach:
                            description: >-
                              Which program moves the devices of the pool into pods: netclaim, the default, or multus,
                              which calls a CNI plugin for it. netclaim then prepares the devices, and restores them
                              after the pod.
                            type: string
                            enum:
                              - netclaim
                              - multus
                          resourceName:
                            description: >-
                              A resource such as vendor.com/name, from which the names of the containers' PCIDEVICE
                              variables are made. Required with "attach: multus": NetworkAttachmentDefinitions name it
                              in their annotation k8s.v1.cni.cncf.io/resourceName.
                            type: string
                            maxLength: 64
                          multusContract:
                            description: >-
                              For "attach: multus": where Multus reads which device a pod has. By default in
                              attributes of the ResourceSlice; with cdi, for Multus 4.1 to 4.3, in the names of CDI
                              devices.
                            type: string
                            enum:
                              - attributes
                              - cdi
                          offer:
                            description: >-
                              What the pool offers of SR-IOV adapters; by default virtual functions. With physicalFunctions a claim can get a
                              whole port, while no claim has a virtual function of it, and only if the API server has the feature gate
                              DRAPartitionableDevices.
                            type: array
                            items:
                              type: string
                              enum:
                                - virtualFunctions
                                - physicalFunctions
                                - infiniBandFunctions
                          driver:
                            description: >-
                              The driver that each function of the pool is bound to while a claim has it.
                            type: string
                            enum:
                              - vfio-pci
                          allowedDrivers:
                            description: >-
                              The drivers that a claim may ask for with its parameter driver.
                            type: array
                            maxItems: 1
                            items:
                              type: string
                              enum:
                                - vfio-pci
                          vfioInterface:
                            description: >-
                              Which files of VFIO containers get: by default those of the IOMMU group; with cdev,
                              /dev/iommu and the function's own.
                            type: string
                            enum:
                              - group
                              - cdev
                          allowNoIOMMU:
                            description: >-
                              Whether VFIO may be used without an IOMMU. A pod can then write all memory of the node.
                            type: boolean
                          addVhostMount:
                            description: >-
                              Whether containers get /dev/vhost-net and /dev/net/tun, unless their claim says otherwise.
                            type: boolean
                          rdma:
                            description: >-
                              Whether pods get the RDMA device of their function, unless their claim says otherwise.
                            type: boolean
                          limits:
                            description: >-
                              What claims may do with the devices of the pool. The entry that names a claim's
                              namespace applies, or else the one that names none; without either the claim
                              gets no device. In an entry an absent list allows everything.
                            type: array
                            x-kubernetes-list-type: atomic
                            items:
                              description: The limits for some namespaces.
                              type: object
                              properties:
                                namespaces:
                                  description: >-
                                    Namespaces whose claims the entry is for.
                                  type: array
                                  items:
                                    type: string
                                vlans:
                                  description: >-
                                    VLANs in which a device may be, such as 100 or 200-299. 0 allows a device
                                    without a VLAN.
                                  type: array
                                  items:
                                    description: A VLAN or a range.
                                    x-kubernetes-int-or-string: true
                                addressPools:
                                  description: >-
                                    Address pools that a device may use. If only subnets is set, none.
                                  type: array
                                  items:
                                    type: string
                                subnets:
                                  description: >-
                                    Subnets in which static addresses may be. If only addressPools is set, none.
                                  type: array
                                  items:
                                    type: string
                                parameters:
                                  description: >-
                                    Parameters that a claim may set, such as podIfName or interface.mtu.
                                  type: array
                                  items:
                                    type: string
                                final:
                                  description: >-
                                    Parameters that a claim may not set, so that the value of its class or of the
                                    pool applies.
                                  type: array
                                  items:
                                    type: string
                          attributes:
                            description: >-
                              Further attributes of the devices of the pool: at most 16 names, each with a text,
                              a whole number or a boolean.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          memlockLimit:
                            description: >-
                              RLIMIT_MEMLOCK of the containers that have a device of the pool: unlimited, or a quantity
                              such as 2Gi.
                            type: string
                          filter:
                            description: >-
                              Selects the devices of the pool: those that every non-empty list matches. An empty
                              filter matches all devices, a pool without a filter none.
                            type: object
                            properties:
                              deviceIDs:
                                description: PCI device IDs, such as 0x1018.
                                type: array
                                items:
                                  type: string
                              deviceManagers:
                                description: Kinds of devices, any of dummy, sr-iov and rxQueue.
                                type: array
                                items:
                                  type: string
                              drivers:
                                description: Kernel drivers that devices are bound to, such as mlx5_core or vfio-pci.
                                type: array
                                items:
                                  type: string
                              ifNames:
                                description: >-
                                  Names of interfaces on the host; for virtual functions also alternative names.
                                type: array
                                items:
                                  type: string
                              parentIfNames:
                                description: >-
                                  Names of parent interfaces. Ignored for virtual functions; other devices have no
                                  parent and never match.
                                type: array
                                items:
                                  type: string
                              pciAddrs:
                                description: PCI addresses in the form of sysfs, such as 0000:03:00.1.
                                type: array
                                items:
                                  type: string
                              pfNames:
                                description: >-
                                  Names or alternative names of physical functions; matches their virtual functions.
                                  Ignored for dummy interfaces.
                                type: array
                                items:
                                  type: string
                              vendorIDs:
                                description: PCI vendor IDs, such as 0x15b3.
                                type: array
                                items:
                                  type: string
