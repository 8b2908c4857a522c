# SPDX-License-Identifier: Apache-2.0
# Do not edit: "make manifests" writes this file from statd's tables and scripts/crds.yaml.
# It accepts objects that were written for Cilium's definition of the same name, with its defaults.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ciliumnetworkdriverclusterconfigs.cilium.io
  labels:
    app.kubernetes.io/version: 0.8.0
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
    - description: Nodes that the configuration applies to.
      type: integer
      name: Nodes
      jsonPath: .status.nodes.selected
    - description: Those of them whose CiliumNetworkDriverNodeConfig has it.
      type: integer
      name: Updated
      jsonPath: .status.nodes.updated
    - description: Those that report that they run it, even if they lack a network or addresses.
      type: integer
      name: Applied
      jsonPath: .status.nodes.running
    - description: Those that run it but lack a network or addresses.
      type: integer
      name: Lacking
      jsonPath: .status.nodes.lacking
    - description: Those that report that it is invalid on them.
      type: integer
      name: Refused
      jsonPath: .status.nodes.refused
    - name: Rolled-Out
      description: True if all nodes have it and none is still busy with it.
      type: string
      jsonPath: .status.conditions[?(@.type=="RolledOut")].status
    - name: Conflicting
      description: True if an older configuration already applies to one of the nodes; then this one applies to
        none.
      type: string
      jsonPath: .status.conditions[?(@.type=="cilium.io/ConflictingClusterConfiguration")].status
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: 'Configures netclaim on a group of nodes. The operator maintains a CiliumNetworkDriverNodeConfig
          with this spec for each node that the selector matches. A node belongs to one such configuration: the
          oldest that selects it, and among equally old ones the first by name. A configuration that selects a node
          of another one applies to no node at all.'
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
            default:
              observedGeneration: -1
            properties:
              observedGeneration:
                description: The metadata.generation that the status is about; -1 until an operator has seen the
                  object.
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
                  running:
                    description: Those that report that they run it, even if they lack a network or addresses.
                    type: integer
                  lacking:
                    description: Those that run it but lack a network or addresses.
                    type: integer
                  refused:
                    description: Those that report that it is invalid on them.
                    type: integer
                  notReady:
                    description: Selected nodes that are not Ready; absent if there never were any.
                    type: integer
              lastGood:
                description: A spec.spec with the last version of each network, and of the other fields, whose rollout
                  was complete. Nodes run that version while a later rollout of it is stopped.
                type: object
                properties:
                  generation:
                    description: The metadata.generation of that spec.
                    type: integer
                    format: int64
                  specJSON:
                    description: That spec, as JSON.
                    type: string
                  unchangedSince:
                    description: The generations of the versions that are older, by the network's name, and by "-"
                      for the other fields.
                    type: object
                    additionalProperties:
                      type: integer
                      format: int64
              alsoStopped:
                type: array
                x-kubernetes-list-type: atomic
                description: The further stopped rollouts, each as in stopped.
                items:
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
                      description: The number of the node's running pods that the change has cut off, if that is
                        the cause.
                      type: integer
                    undone:
                      description: True once that node has returned to the last good spec, or does not report.
                      type: boolean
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
              podsLeftByMultus:
                description: The pods of the cluster that have Multus's annotation but no claim for it, so that
                  a new sandbox would lack their networks. Absent if there are none, or while Multus is in use.
                type: object
                properties:
                  count:
                    description: The number of these pods.
                    type: integer
                  names:
                    type: array
                    x-kubernetes-list-type: atomic
                    description: The first 100 of them.
                    items:
                      description: The namespace and the name, with a slash between them.
                      type: string
              networks:
                type: array
                x-kubernetes-list-type: atomic
                description: One element for each name in spec.spec.networks, and for each network that is left
                  out and still has pods. Updated at most every five seconds.
                items:
                  description: One network.
                  type: object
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
                          description: bad if the network of running pods fails, or if no node offers it; warning
                            if it works but needs attention; in-progress while a rollout has brought it to no node;
                            not-checked if it selects no node; otherwise good.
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
                      description: For each family, the addresses of the ranges that the operator divides; absent
                        with DHCP, ipam or nodeLocal. Ranges of StatefulSets are not counted. No count exceeds 2^53
                        - 1.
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
              conditions:
                description: cilium.io/ConflictingClusterConfiguration has status True while an older configuration
                  applies to one of the nodes, and is absent otherwise. RolledOut has status True if all nodes have
                  the configuration and none is still busy with it; else its reason is InProgress, Stopped, InUse,
                  Conflict, InvalidNodeSelector, FieldsHidden or AddressesNotDivided, and its message names the
                  node or the mistake. AddressesExhausted has status True while an address pool has no address left
                  for a node that needs one, or no unused address at all; it is absent if there are no ranges to
                  divide. Ready, Stalled and Reconciling are for Flux and Helm. Stalled is True while the rollout
                  cannot go on without an administrator, and Reconciling while a change is on its way to nodes that
                  are Ready; otherwise they are absent, and Ready is True.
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
                          type: array
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                          description: For In and NotIn at least one value, for the other operators none.
                  matchLabels:
                    description: Labels that a node must have, with these values.
                    type: object
                    additionalProperties:
                      type: string
                      maxLength: 63
                      pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
              spec:
                description: The devices that are managed on each of the nodes, and the pools in which they are
                  offered.
                type: object
                properties:
                  addressPools:
                    description: The sources of IP addresses for pods. A claim names an address pool in `interface.addressPool`,
                      and gets an address of each of its families.
                    type: array
                    items:
                      type: object
                      required:
                      - name
                      properties:
                        addressSpace:
                          description: A name for a separate network, which may give out the same addresses as networks
                            with another name or with none. By default all are in one space.
                          type: string
                        addressesPerNode:
                          description: How many addresses of each family the operator gives each node from the ranges.
                            By default a node's part grows with its use.
                          type: integer
                          minimum: 1
                          maximum: 65536
                        conflictDetection:
                          description: Whether netclaim asks other hosts for an address before a pod gets it. By
                            default it asks for each address. With `true`, the pod also waits for a carrier.
                          type: boolean
                        dhcp:
                          description: 'Instead of `ranges`: addresses come from a DHCP server in the device''s
                            network. The object may be empty. The node must run netclaim-ipam-dhcp(8).'
                          type: object
                          properties:
                            clientID:
                              description: 'The client identifier: `duid` as in RFC 4361, the default, or `mac`
                                for the MAC address alone.'
                              type: string
                              enum:
                              - duid
                              - mac
                            hostName:
                              description: 'Instead of `sendHostName`: the host name that the server gets. It is
                                the pod''s name with `pod`, and `POD-NAMESPACE` with `podAndNamespace`. Leases are
                                kept as with `sendHostName`. By default no name is sent.'
                              type: string
                              enum:
                              - pod
                              - podAndNamespace
                              - none
                            sendHostName:
                              description: With `true`, the server gets the pod's name, and the lease of a StatefulSet's
                                pod with a fixed MAC address is kept for its successor. The default is `false`.
                              type: boolean
                        discovery:
                          description: With `true`, an interface with an IPv4 address also gets routes to 224.0.0.0/4
                            and 255.255.255.255, for mDNS, SSDP and Wake-on-LAN. The default is `false`.
                          type: boolean
                        ipam:
                          description: 'Instead of ranges: the object `ipam` of a CNI network configuration, with
                            the `type` of an IPAM plugin and the plugin''s settings. The node must run netclaim-ipam-cni(8).'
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
                          description: 'The unique name of the address pool: at most 64 characters, without a slash.'
                          type: string
                          pattern: ^[^/]+$
                        nodeLocal:
                          description: 'With `true`, each node has a network of its own: the operator does not divide
                            the ranges, and an overlap is not reported. The default is `false`.'
                          type: boolean
                        ranges:
                          description: The parts of subnets from which pods get addresses. A pod gets one address
                            of each family, from the first range with a free address.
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
                                description: Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node,
                                  pod `NAME-N` gets the first address plus N. By default the range is for all pods.
                                type: string
                              subnet:
                                description: The subnet, such as `10.20.0.0/24`.
                                type: string
                        reconcilerDisabled:
                          description: Confirms that the reconciler of whereabouts does not run in the cluster.
                            With `false`, the default, that plugin gives no address, because the reconciler would
                            free the addresses of running pods.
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
                                description: The size of TCP segments to announce. By default it follows from the
                                  MTU.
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
                                description: With `true`, the gateway is on the link, even if it is in no subnet
                                  of the interface. The default is `false`.
                                type: boolean
                              scope:
                                description: 'The scope of an IPv4 route, by its number: 0 global, 253 link, 254
                                  host. A route with a gateway has scope 0. For other routes the default is 253.'
                                type: integer
                              source:
                                description: The source address that is preferred for packets by this route. By
                                  default the kernel chooses it.
                                type: string
                              table:
                                description: The routing table. 0, the default, is the main table, or that of the
                                  interface's VRF.
                                type: integer
                              viaRouter:
                                description: With `true`, the next hop is the `gateway` of the interface's range
                                  or network, or else the router of its DHCP lease or IPAM plugin. The default is
                                  `false`.
                                type: boolean
                        subnets:
                          description: 'Set by the operator in a NodeConfig: the subnets and gateways of the whole
                            address pool. The node gives out no address from them.'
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
                                description: Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node,
                                  pod `NAME-N` gets the first address plus N. By default the range is for all pods.
                                type: string
                              subnet:
                                description: The subnet, such as `10.20.0.0/24`.
                                type: string
                        withoutPart:
                          description: 'Set by the operator in a NodeConfig: the subnets in which the operator has
                            no address left for the node.'
                          type: array
                          items:
                            type: string
                    x-kubernetes-list-type: atomic
                  clusterID:
                    description: A DNS name from which `interface.stableMAC` derives MAC addresses. It must be the
                      same on all nodes, and differ between clusters in one network. The default is the UID of the
                      cluster's system namespace, or on a host the host's name.
                    type: string
                  clusterSubnets:
                    description: The subnets of the cluster's pods and Services. A pod reaches these subnets through
                      eth0, even if a route of a claim covers them.
                    type: array
                    items:
                      type: string
                    x-kubernetes-list-type: atomic
                    maxItems: 32
                  deviceAttributes:
                    description: Further attributes of devices for selectors and constraints, such as a rail. The
                      values of an entry replace those of the pool and of earlier entries.
                    type: array
                    items:
                      type: object
                      required:
                      - attributes
                      - filter
                      properties:
                        attributes:
                          description: Up to 16 names, each with a text, a whole number or a boolean.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        filter:
                          description: The devices that get the attributes, selected as by the filter of a pool.
                          type: object
                          properties:
                            deviceIDs:
                              description: PCI device IDs, like `0x1018`. Dummy interfaces never match.
                              type: array
                              items:
                                type: string
                            deviceManagers:
                              description: 'Types of managers: `dummy`, `sr-iov`, `rxQueue` or `macvlan`.'
                              type: array
                              items:
                                type: string
                            drivers:
                              description: Kernel drivers, like `mlx5_core` or `vfio-pci`. Dummy interfaces never
                                match.
                              type: array
                              items:
                                type: string
                            groups:
                              description: Values of `group` in the entries of the manager macvlan. Other devices
                                never match.
                              type: array
                              items:
                                type: string
                            ifNames:
                              description: Names of interfaces on the host, or patterns. VFs also match by their
                                alternative names, and whole NICs by their MAC addresses.
                              type: array
                              items:
                                type: string
                            parentIfNames:
                              description: Names of the parents of macvlan, ipvlan and VLAN interfaces. The list
                                is ignored for VFs and whole NICs. Other devices never match.
                              type: array
                              items:
                                type: string
                            pciAddrs:
                              description: PCI addresses, like `0000:03:00.1`, or patterns. Dummy interfaces never
                                match.
                              type: array
                              items:
                                type: string
                            pfNames:
                              description: Names, alternative names, MAC addresses, PCI addresses or patterns of
                                PFs. `pf0#0-3,7` selects some of the VFs of pf0. The list is ignored for dummy interfaces.
                              type: array
                              items:
                                type: string
                            vendorIDs:
                              description: PCI vendor IDs, like `0x15b3`. Dummy interfaces never match.
                              type: array
                              items:
                                type: string
                    x-kubernetes-list-type: atomic
                  deviceManagerConfigs:
                    description: 'One section for each device manager. A manager is used if its section has `enabled:
                      true`.'
                    type: object
                    properties:
                      dummy:
                        description: Dummy interfaces, which are created on demand and need no hardware; see netclaim-dmgr-dummy(8).
                        type: object
                        properties:
                          count:
                            description: The number of interfaces to offer, named dummy0, dummy1 and so on. The
                              default is 0.
                            type: integer
                            minimum: 0
                            default: 0
                          enabled:
                            description: Whether the manager is used. The default is `false`.
                            type: boolean
                            default: false
                      macvlan:
                        description: The macvlan, ipvlan and VLAN interfaces on interfaces of the host, and the
                          ports of its bridges.
                        type: object
                        properties:
                          enabled:
                            description: Whether the manager is used. The default is `false`.
                            type: boolean
                            default: false
                          ifaces:
                            description: The parent interfaces, and the children that are offered on each.
                            type: array
                            items:
                              type: object
                              required:
                              - parentIfName
                              properties:
                                bandwidth:
                                  description: 'For a shared entry: the bits per second that claims can book in
                                    total, such as `10G`. The default is the link speed of the parent''s adapter.'
                                  type: string
                                count:
                                  description: How many children pods can have at the same time. The default is
                                    0.
                                  type: integer
                                  minimum: 0
                                  maximum: 4096
                                  default: 0
                                group:
                                  description: A DNS label of at most 40 characters. The entry's devices are named
                                    `GROUP-N`, and a pool's filter selects them with its list `groups`. By default
                                    the entry has no group.
                                  type: string
                                hostAccess:
                                  description: With `true`, the node can reach the macvlan children at their IP
                                    addresses. The default is `false`.
                                  type: boolean
                                mode:
                                  description: 'For macvlan: `bridge`, the default, `private`, `vepa`, `source`
                                    or `passthru`. For ipvlan: `l2`, the default, `l3` or `l3s`. See ip-link(8).'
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
                                  description: The name or an alternative name of the parent. If the entry has a
                                    `group`, the value can also be a pattern, a MAC address, or `@default` for the
                                    interface of the default route.
                                  type: string
                                shared:
                                  description: With `true`, the entry offers a single device, such as `eth0-shared`,
                                    that up to `count` claims can use at the same time. The default is `false`.
                                  type: boolean
                                sourceMACs:
                                  description: 'For the mode `source`: the MAC addresses of the only senders from
                                    which a child receives frames.'
                                  type: array
                                  items:
                                    type: string
                                  maxItems: 64
                                type:
                                  description: The kind of the children, where `bridge` is a veth on a parent that
                                    is a bridge. If the entry has neither `type` nor `mode`, each claim chooses
                                    `macvlan`, `ipvlan` or `vlan`, and the default is `macvlan`.
                                  type: string
                                  enum:
                                  - macvlan
                                  - ipvlan
                                  - vlan
                                  - bridge
                                vlan:
                                  description: The VLAN of the children, by default none. With the type `vlan` there
                                    is only one child.
                                  type: integer
                            x-kubernetes-list-type: atomic
                            maxItems: 256
                      rxQueue:
                        description: Receive queues of network adapters, each of which is leased to one pod; see
                          netclaim-dmgr-rxqueue(8).
                        type: object
                        properties:
                          enabled:
                            description: Whether the manager is used. The default is `false`.
                            type: boolean
                            default: false
                          ifaces:
                            description: The adapters whose queues are offered, with one device for each adapter.
                            type: array
                            items:
                              type: object
                              required:
                              - ifName
                              properties:
                                count:
                                  description: The number of receive queues to reserve for pods, the highest first.
                                    At least one more queue must be active. The default is 1.
                                  type: integer
                                  minimum: 1
                                  default: 1
                                headerSplit:
                                  description: Turns on the ethtool setting `tcp-data-split`, for zero-copy receive
                                    with io_uring. The default is `false`.
                                  type: boolean
                                headerSplitThreshold:
                                  description: Packets with fewer bytes are not split (`hds-thresh`). The default
                                    is 0, which io_uring needs.
                                  type: integer
                                  minimum: 0
                                  maximum: 65535
                                ifName:
                                  description: The name of the adapter's interface on the host.
                                  type: string
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                            - ifName
                            minItems: 1
                      sriov:
                        description: The VFs of SR-IOV adapters, and whole NICs.
                        type: object
                        properties:
                          enabled:
                            description: Whether the manager is used. The default is `false`.
                            type: boolean
                            default: false
                          ifaces:
                            description: The PFs on which the manager creates VFs. The existing VFs of other PFs
                              are offered too, unless `onlyIfaces` is set.
                            type: array
                            items:
                              type: object
                              required:
                              - ifName
                              properties:
                                anyCount:
                                  description: With `true`, a PF that already has another number of VFs is accepted
                                    and not reported. A PF that supports fewer than `vfCount` VFs gets as many as
                                    it supports. The default is `false`.
                                  type: boolean
                                bringUp:
                                  description: With `true`, the manager brings the PF up whenever it is down, unless
                                    a claim has the PF. With `false`, the default, the VFs of a PF that is down
                                    have the fault `no-carrier`.
                                  type: boolean
                                ifName:
                                  description: The name, an alternative name or the MAC address of the PF's interface,
                                    the PF's PCI address, or a pattern.
                                  type: string
                                vfCount:
                                  description: The number of VFs to create if the PF has none. Existing VFs are
                                    kept. The default is 0. In a cluster the field cannot be changed.
                                  type: integer
                                  default: 0
                                  x-kubernetes-validations:
                                  - rule: self == oldSelf
                                    message: VFCount is immutable
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                            - ifName
                          nics:
                            description: The NICs to offer whole, given by names, MAC addresses, PCI addresses or
                              patterns.
                            type: array
                            items:
                              type: string
                            maxItems: 1024
                          onlyIfaces:
                            description: With `true`, the manager offers only the devices of the NICs in `ifaces`
                              and `nics`. The default is `false`.
                            type: boolean
                          resetFunctions:
                            description: With `true`, the manager unbinds a VF from its driver and binds it again
                              after each claim, so that no setting of a pod remains. The default is `false`.
                            type: boolean
                          sysBusPCIDevPath:
                            description: The mount point of the host's sysfs, despite the name. The default is the
                              directory with which the manager was started.
                            type: string
                      eswitchSriov:
                        description: Exists in Cilium's definition only; netclaim has no such manager. The server
                          keeps the section unchanged, so that the node can refuse it by name instead of ignoring
                          it silently.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                  deviceTaints:
                    description: 'The effects of the taints of devices with faults: `None` for no taint, `NoSchedule`
                      for no further claims, or `NoExecute` to evict pods too.'
                    type: object
                    properties:
                      noCarrier:
                        description: The effect for a device whose port has no carrier. The default is `NoSchedule`.
                        type: string
                        enum:
                        - None
                        - NoSchedule
                        - NoExecute
                        default: NoSchedule
                      noDriver:
                        description: The effect for a device that has lost its driver. The default is `NoSchedule`.
                        type: string
                        enum:
                        - None
                        - NoSchedule
                        - NoExecute
                        default: NoSchedule
                      notClean:
                        description: The effect for a device that could not be restored after its last use. The
                          default is `NoSchedule`.
                        type: string
                        enum:
                        - None
                        - NoSchedule
                        - NoExecute
                        default: NoSchedule
                      pciError:
                        description: The effect for a device that has had a PCI error. The default is `NoSchedule`.
                        type: string
                        enum:
                        - None
                        - NoSchedule
                        - NoExecute
                        default: NoSchedule
                  draRegistrationMaxAttempts:
                    description: The attempts after which netclaim-draplugind(8) reports the registration as failed;
                      it continues to try. The default is 10.
                    type: integer
                    format: int64
                    default: 10
                  draRegistrationRetryInterval:
                    description: The seconds between two attempts to register with the kubelet. The default is 1.
                    type: integer
                    format: int64
                    default: 1
                  draRegistrationTimeout:
                    description: The seconds after which an attempt to register with the kubelet fails. The default
                      is 5.
                    type: integer
                    format: int64
                    default: 5
                  driverName:
                    description: 'The name of the DRA driver and of the NRI plugin: a DNS name of at most 63 characters
                      that begins with a letter. The default is `networkdriver.cilium.io`. If you change it, change
                      the driver''s RBAC rules and admission policies too.'
                    type: string
                    default: networkdriver.cilium.io
                  multusAnnotation:
                    description: 'This field has no effect here: only the chart''s value of this name enables the
                      Multus annotation of pods.'
                    type: object
                    properties:
                      besideMultus:
                        description: Whether Multus is still installed. The default is `false`.
                        type: boolean
                      enabled:
                        description: Whether the networks expect addresses from the pods' annotation. The default
                          is `false`.
                        type: boolean
                  multusAttributes:
                    description: 'Whether the pool of each network gets `extendedResourceName: DRIVER/NAME`. A pod
                      needs that if it also has a device from Multus after 4.3. By default only the networks with
                      `definitions` get the field, and only if `DRIVER/NAME` has at most 64 bytes.'
                    type: boolean
                  networks:
                    description: The networks for pods. Each is a short form of entries in `deviceManagerConfigs`,
                      `pools` and `addressPools`.
                    type: array
                    items:
                      type: object
                      required:
                      - name
                      properties:
                        address:
                          description: 'Instead of `range`: one fixed address, such as `192.168.1.53/24`, which
                            other networks leave out. There is no default.'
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
                          description: With `true`, the network's pods take the routes to other IPv6 subnets, up
                            to /64, from router advertisements (RFC 4191). Matter needs them to reach a Thread network.
                            The default is `false`.
                          type: boolean
                        antiSpoofing:
                          description: Whether a device sends only from its own MAC and IP addresses, and sends
                            no router advertisements or DHCP offers. By default that holds for each pod without
                            NET_ADMIN, where it is possible. With `true` it holds for all pods, and a device without
                            it is refused.
                          type: boolean
                        conflictDetection:
                          description: Whether netclaim asks other hosts for an address before a pod gets it. By
                            default it asks for each address. With `true`, the pod also waits for a carrier.
                          type: boolean
                        count:
                          description: The number of devices on a node, by default 64. For `sriov` and `infiniband`
                            it is the number of VFs on each adapter, by default all that the adapter has, or 8.
                            If `parent` has a range of VFs, it counts all VFs of the adapter. Not for `nic`.
                          type: integer
                          minimum: 1
                          maximum: 4096
                        definitions:
                          description: NetworkAttachmentDefinitions, each as `NAMESPACE/NAME`, or as `NAME` for
                            that name in all namespaces. A pod that names one of them in the annotation of Multus
                            gets this network.
                          type: array
                          items:
                            type: string
                        dhcp:
                          description: With `true`, addresses come from a DHCP server, which receives the pod's
                            name as the host name. The default is `false`.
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
                            Kubernetes. By default they use those of their DHCP lease, or else those of the host.
                            Pods do not use them.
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
                                description: The destination ports that the rule allows, by default all ports and
                                  protocols.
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
                                      description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery`
                                        take no port. `Discovery` is the UDP answers to a multicast or broadcast.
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
                          description: The address of the router, for answers to other subnets and for routes that
                            name no gateway. It applies to all interfaces in its subnet, whatever the source of
                            their addresses. The network's ranges leave it out. There is no default.
                          type: string
                        gateways:
                          description: The addresses of the routers, one of IPv4 and one of IPv6. Each is the router
                            of all interfaces in its subnet, whatever the source of their addresses, unless their
                            range has a gateway. A network with one router can have `gateway` instead. There is
                            no default.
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
                                description: The destination ports that the rule allows, by default all ports and
                                  protocols.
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
                                      description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery`
                                        take no port. `Discovery` is the UDP answers to a multicast or broadcast.
                                      type: string
                                      enum:
                                      - TCP
                                      - UDP
                                      - SCTP
                                      - ICMP
                                      - VRRP
                                      - Discovery
                        ipam:
                          description: 'Instead of ranges: the object `ipam` of a CNI network configuration, with
                            the `type` of an IPAM plugin and the plugin''s settings. The node must run netclaim-ipam-cni(8).'
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        limits:
                          description: What claims may do with the devices; by default everything. The entry that
                            names a claim's namespace applies, or else the entry without `namespaces`. If both are
                            missing, the claim is refused.
                          type: array
                          items:
                            type: object
                            properties:
                              addressPools:
                                description: 'The address pools that `interface.addressPool` may name: by default
                                  all, or none if the entry has `subnets`.'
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
                                description: The namespaces to which the entry applies. By default it applies to
                                  those that no other entry names.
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
                                description: 'The subnets in which static addresses, and the addresses of proxy
                                  neighbors, may be: by default all, or none if the entry has `addressPools`.'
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
                          description: With `true`, the frames that `antiSpoofing` does not check, such as those
                            of a virtual machine, must have the device's MAC address. The default is `false`.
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
                          description: The MTU of the pods' interfaces, at most the MTU of the parent. By default
                            netclaim sets none.
                          type: integer
                          minimum: 68
                          maximum: 65535
                        name:
                          description: The name by which pods ask for the network, in lowercase letters, digits
                            and dashes. Its pool and its address pool have this name too.
                          type: string
                          maxLength: 40
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        nodeLocal:
                          description: 'With `true`, each node has a network of its own: the operator does not divide
                            the ranges, and an overlap is not reported. The default is `false`.'
                          type: boolean
                        nodeSelector:
                          description: 'In a ClusterConfig: the nodes that get this entry, by default all nodes.
                            Write either labels with their values, as in a pod, or `matchLabels` and `matchExpressions`.'
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        parameters:
                          description: Defaults for the parameters of the devices. The parameters of a class or
                            claim override them.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        parent:
                          description: An interface of the node, given by its name, a pattern or its MAC address.
                            For `macvlan` and `ipvlan` the default is the interface of the default route. The other
                            types have no default. For `sriov`, `infiniband` and `nic` it can be a PCI address.
                            For the first two it can end in the numbers of the network's VFs, as in `ens2f0#4-7`.
                          type: string
                        range:
                          description: The addresses for pods, written as `192.168.1.200-192.168.1.239`, as `192.168.1.200-239`,
                            as a CIDR or as one address. By default pods can get any address of the subnet except
                            the gateway, the first host address and, in IPv4, the last host address.
                          type: string
                        ranges:
                          description: Further ranges, such as one of IPv6 or one for a StatefulSet. They are used
                            before `subnet`.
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
                                description: Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node,
                                  pod `NAME-N` gets the first address plus N. By default the range is for all pods.
                                type: string
                              subnet:
                                description: The subnet, such as `10.20.0.0/24`.
                                type: string
                        reconcilerDisabled:
                          description: Confirms that the reconciler of whereabouts does not run in the cluster.
                            With `false`, the default, that plugin gives no address, because the reconciler would
                            free the addresses of running pods.
                          type: boolean
                        replacesResource:
                          description: The resource of a device plugin, such as `intel.com/sriov_netdevice`, that
                            the network's pods request beside their annotation of Multus. The chart's admission
                            policy removes that request. By default none is removed.
                          type: string
                        resourceName:
                          description: 'A resource name, like `intel.com/sriov`, after which the PCIDEVICE variables
                            of containers are named. There is no default. It is required with `attach: multus`:
                            a NetworkAttachmentDefinition names it in its annotation `k8s.v1.cni.cncf.io/resourceName`.'
                          type: string
                        routerAdvertisements:
                          description: Whether the network's pods take IPv6 router advertisements. By default they
                            do, unless they have only IPv4 addresses.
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
                                description: The size of TCP segments to announce. By default it follows from the
                                  MTU.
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
                                description: With `true`, the gateway is on the link, even if it is in no subnet
                                  of the interface. The default is `false`.
                                type: boolean
                              scope:
                                description: 'The scope of an IPv4 route, by its number: 0 global, 253 link, 254
                                  host. A route with a gateway has scope 0. For other routes the default is 253.'
                                type: integer
                              source:
                                description: The source address that is preferred for packets by this route. By
                                  default the kernel chooses it.
                                type: string
                              table:
                                description: The routing table. 0, the default, is the main table, or that of the
                                  interface's VRF.
                                type: integer
                              viaRouter:
                                description: With `true`, the next hop is the `gateway` of the interface's range
                                  or network, or else the router of its DHCP lease or IPAM plugin. The default is
                                  `false`.
                                type: boolean
                        shared:
                          description: With `true`, a node publishes one device in place of one for each pod, which
                            costs the control plane far less. It needs Kubernetes 1.36. Not for `sriov`, `nic` and
                            the mode `passthru`. The default is the value of `sharedNetworks`.
                          type: boolean
                        subnet:
                          description: The subnet from which pods get addresses, such as `192.168.1.0/24`. There
                            is no default.
                          type: string
                        type:
                          description: 'What a pod gets: `macvlan`, the default; `ipvlan`; `bridge`, a veth on an
                            existing bridge of the node; `sriov`, a VF; `nic`, a whole NIC; or `infiniband`, an
                            InfiniBand VF with its RDMA device.'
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
                            VFs once, with this name as their attribute `pool`. A pod gets any free one, with the
                            settings of the network or pool that its class names in the parameter `pool`. By default
                            the VFs are not shared.
                          type: string
                        vlan:
                          description: The VLAN of the network's pods, by default none. Not for `nic`. For `bridge`
                            the bridge must filter VLANs.
                          type: integer
                          minimum: 1
                          maximum: 4094
                        watch:
                          description: With `false`, the node does not check running pods again and again. It then
                            notices no silent router, no address that another host takes later, and no removed address
                            or filter. The default is `true`.
                          type: boolean
                    maxItems: 256
                    x-kubernetes-list-type: atomic
                  nodesViaEth0:
                    description: Whether pods reach all Nodes and the API server through eth0, even if a claimed
                      interface's subnet or routes cover their addresses. It needs netclaim's operator. By default
                      they do, except by an interface with RDMA.
                    type: boolean
                  pools:
                    description: 'The logical pools in which devices are offered. A device belongs to the first
                      pool whose filter matches it: preferred pools first, then in ASCII order of the names. A device
                      in no pool is not offered.'
                    type: array
                    items:
                      type: object
                      required:
                      - name
                      properties:
                        addVhostMount:
                          description: Whether containers get /dev/vhost-net and /dev/net/tun, unless the parameter
                            of this name is set. The default is `false`.
                          type: boolean
                        allowNoIOMMU:
                          description: 'Whether a VF or NIC without an IOMMU may be bound to vfio-pci and given
                            to containers. Such a pod can write to all memory of the node. Only with `vfioInterface:
                            group`. The default is `false`.'
                          type: boolean
                        allowedDrivers:
                          description: If this list has `vfio-pci`, a claim may ask for that driver with its parameter
                            `driver`. By default the list is empty.
                          type: array
                          items:
                            type: string
                            enum:
                            - vfio-pci
                          maxItems: 1
                        antiSpoofing:
                          description: Whether a device sends only from its own MAC and IP addresses, and sends
                            no router advertisements or DHCP offers. By default that holds for each pod without
                            NET_ADMIN, where it is possible. With `true` it holds for all pods, and a device without
                            it is refused.
                          type: boolean
                        attach:
                          description: 'What moves the pool''s devices into the pod: `netclaim`, the default, or
                            `multus`, a CNI plugin that Multus calls.'
                          type: string
                          enum:
                          - netclaim
                          - multus
                        attributes:
                          description: 'Further attributes of the pool''s devices: up to 16 names, each with a text,
                            a whole number or a boolean.'
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        dnsServers:
                          description: The addresses of the DNS servers for commands and services on a host without
                            Kubernetes. By default they use those of their DHCP lease, or else those of the host.
                            Pods do not use them.
                          type: array
                          items:
                            type: string
                        driver:
                          description: With `vfio-pci`, each VF or whole NIC is bound to that driver while a claim
                            has it. By default it keeps its own driver.
                          type: string
                          enum:
                          - vfio-pci
                        egress:
                          description: The only connections that pods may open through these devices, as in a NetworkPolicy.
                            An empty list allows none. By default all are allowed. A claim can only narrow them.
                          type: array
                          items:
                            type: object
                            properties:
                              ports:
                                description: The destination ports that the rule allows, by default all ports and
                                  protocols.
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
                                      description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery`
                                        take no port. `Discovery` is the UDP answers to a multicast or broadcast.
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
                        extendedResourceName:
                          description: 'The extendedResourceName of the pool''s DeviceClass. With it, the devices
                            get the attributes that Multus after 4.3 demands of a pod''s extended resources. Not
                            with `attach: multus`. There is no default.'
                          type: string
                        filter:
                          description: 'The devices of the pool: a device matches if it is in every list that is
                            not empty. A pool without a filter matches no device, and an empty filter matches all
                            devices.'
                          type: object
                          properties:
                            deviceIDs:
                              description: PCI device IDs, like `0x1018`. Dummy interfaces never match.
                              type: array
                              items:
                                type: string
                            deviceManagers:
                              description: 'Types of managers: `dummy`, `sr-iov`, `rxQueue` or `macvlan`.'
                              type: array
                              items:
                                type: string
                            drivers:
                              description: Kernel drivers, like `mlx5_core` or `vfio-pci`. Dummy interfaces never
                                match.
                              type: array
                              items:
                                type: string
                            groups:
                              description: Values of `group` in the entries of the manager macvlan. Other devices
                                never match.
                              type: array
                              items:
                                type: string
                            ifNames:
                              description: Names of interfaces on the host, or patterns. VFs also match by their
                                alternative names, and whole NICs by their MAC addresses.
                              type: array
                              items:
                                type: string
                            parentIfNames:
                              description: Names of the parents of macvlan, ipvlan and VLAN interfaces. The list
                                is ignored for VFs and whole NICs. Other devices never match.
                              type: array
                              items:
                                type: string
                            pciAddrs:
                              description: PCI addresses, like `0000:03:00.1`, or patterns. Dummy interfaces never
                                match.
                              type: array
                              items:
                                type: string
                            pfNames:
                              description: Names, alternative names, MAC addresses, PCI addresses or patterns of
                                PFs. `pf0#0-3,7` selects some of the VFs of pf0. The list is ignored for dummy interfaces.
                              type: array
                              items:
                                type: string
                            vendorIDs:
                              description: PCI vendor IDs, like `0x15b3`. Dummy interfaces never match.
                              type: array
                              items:
                                type: string
                        gateways:
                          description: The addresses of the routers, one of IPv4 and one of IPv6. Each is the router
                            of all interfaces in its subnet, whatever the source of their addresses, unless their
                            range has a gateway. A network with one router can have `gateway` instead. There is
                            no default.
                          type: array
                          items:
                            type: string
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
                                description: The destination ports that the rule allows, by default all ports and
                                  protocols.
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
                                      description: The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery`
                                        take no port. `Discovery` is the UDP answers to a multicast or broadcast.
                                      type: string
                                      enum:
                                      - TCP
                                      - UDP
                                      - SCTP
                                      - ICMP
                                      - VRRP
                                      - Discovery
                        limits:
                          description: What claims may do with the devices; by default everything. The entry that
                            names a claim's namespace applies, or else the entry without `namespaces`. If both are
                            missing, the claim is refused.
                          type: array
                          items:
                            type: object
                            properties:
                              addressPools:
                                description: 'The address pools that `interface.addressPool` may name: by default
                                  all, or none if the entry has `subnets`.'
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
                                description: The namespaces to which the entry applies. By default it applies to
                                  those that no other entry names.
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
                                description: 'The subnets in which static addresses, and the addresses of proxy
                                  neighbors, may be: by default all, or none if the entry has `addressPools`.'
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
                          x-kubernetes-list-type: atomic
                        macSpoofCheck:
                          description: With `true`, the frames that `antiSpoofing` does not check, such as those
                            of a virtual machine, must have the device's MAC address. The default is `false`.
                          type: boolean
                        memlockLimit:
                          description: 'RLIMIT_MEMLOCK of the containers that have one of the devices: `unlimited`,
                            or a quantity of at least `8Mi`. By default the limit is not changed.'
                          type: string
                        multusContract:
                          description: 'Where Multus reads which device a pod has: in the `attributes` of the ResourceSlice,
                            the default, or for Multus 4.2.2 to 4.3 with `cdi` in the names of CDI devices.'
                          type: string
                          enum:
                          - attributes
                          - cdi
                        name:
                          description: 'The unique name of the pool: at most 64 characters, without a slash. DeviceClasses
                            select its devices by their attribute `pool`.'
                          type: string
                          pattern: ^[^/]+$
                        offer:
                          description: 'What the pool offers of SR-IOV adapters: a list of `virtualFunctions`, the
                            default, `physicalFunctions` and `infiniBandFunctions`. A pool whose list has only `nics`
                            takes no VF or PF. `physicalFunctions` needs the feature gate DRAPartitionableDevices.'
                          type: array
                          items:
                            type: string
                            enum:
                            - virtualFunctions
                            - physicalFunctions
                            - infiniBandFunctions
                            - nics
                        parameters:
                          description: Defaults for the parameters of the devices. The parameters of a class or
                            claim override them.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        preferred:
                          description: With `true`, the pool takes its devices before the other pools. The default
                            is `false`.
                          type: boolean
                        rdma:
                          description: Whether pods get the RDMA device of their VF or NIC, unless the parameter
                            of this name is set. Not with `driver`. The default is `false`.
                          type: boolean
                        resourceName:
                          description: 'A resource name, like `intel.com/sriov`, after which the PCIDEVICE variables
                            of containers are named. There is no default. It is required with `attach: multus`:
                            a NetworkAttachmentDefinition names it in its annotation `k8s.v1.cni.cncf.io/resourceName`.'
                          type: string
                          maxLength: 64
                        vfPool:
                          description: A name for VFs that several networks or pools share. The node publishes these
                            VFs once, with this name as their attribute `pool`. A pod gets any free one, with the
                            settings of the network or pool that its class names in the parameter `pool`. By default
                            the VFs are not shared.
                          type: string
                        vfioInterface:
                          description: 'Which VFIO device files containers get: those of the `group`, the default,
                            or with `cdev` those for iommufd.'
                          type: string
                          enum:
                          - group
                          - cdev
                        watch:
                          description: With `false`, the node does not check running pods again and again. It then
                            notices no silent router, no address that another host takes later, and no removed address
                            or filter. The default is `true`.
                          type: boolean
                    x-kubernetes-list-type: atomic
                  sharedNetworks:
                    description: The default of `shared` for the networks that support it. The default is `false`.
                    type: boolean
