# SPDX-License-Identifier: Apache-2.0
# The parts of k8s/crds that no table of statd has. "make manifests" joins them with the tables: see manifests.py.

# What the API server does with fields of a configuration beyond their types, by their paths in the spec; "*" is any
# one name. A new field needs no entry. A released field may not refuse more than it did, and one of Cilium's keeps
# Cilium's default. "bounds" names those bounds of the table that the server checks; the node checks all of them.
fields:
  driverName: {default: networkdriver.cilium.io}
  draRegistrationRetryInterval: {format: int64, default: 1}
  draRegistrationTimeout: {format: int64, default: 5}
  draRegistrationMaxAttempts: {format: int64, default: 10}
  addressPools: &atomic {x-kubernetes-list-type: atomic}
  addressPools.addressesPerNode: {bounds: [minimum, maximum]}
  addressPools.name: {pattern: "^[^/]+$"}
  addressPools.ipam:
    required: [type]
    properties:
      type: {description: Name of the plugin's program., type: string, pattern: "^[A-Za-z0-9_-][A-Za-z0-9._-]*$"}
  clusterSubnets: {<<: *atomic, bounds: [maxItems]}
  deviceAttributes: *atomic
  deviceTaints.*: {default: NoSchedule}
  deviceManagerConfigs:
    properties:
      eswitchSriov:
        description: >-
          Exists in Cilium's definition only; netclaim has no such manager. The server keeps the section unchanged, so
          that the node can refuse it by name instead of ignoring it silently.
        type: object
        x-kubernetes-preserve-unknown-fields: true
  deviceManagerConfigs.*.enabled: {default: false}
  deviceManagerConfigs.dummy.count: {bounds: [minimum], default: 0}
  deviceManagerConfigs.sriov.nics: {bounds: [maxItems]}
  deviceManagerConfigs.sriov.ifaces: &by-name {x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [ifName]}
  deviceManagerConfigs.sriov.ifaces.vfCount:
    default: 0
    x-kubernetes-validations: [{rule: self == oldSelf, message: VFCount is immutable}]
  deviceManagerConfigs.rxQueue.ifaces: {<<: *by-name, minItems: 1}
  deviceManagerConfigs.rxQueue.ifaces.count: {bounds: [minimum], default: 1}
  deviceManagerConfigs.rxQueue.ifaces.headerSplitThreshold: {bounds: [minimum, maximum]}
  deviceManagerConfigs.macvlan.ifaces: {<<: *atomic, bounds: [maxItems]}
  deviceManagerConfigs.macvlan.ifaces.count: {bounds: [minimum, maximum], default: 0}
  deviceManagerConfigs.macvlan.ifaces.sourceMACs: {bounds: [maxItems]}
  networks: {bounds: [maxItems]}
  networks.exclude: {bounds: [maxItems]}
  networks.name: {bounds: [maxLength], pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"}
  networks.vlan: {bounds: [minimum, maximum]}
  networks.mtu: {bounds: [minimum, maximum]}
  networks.count: {bounds: [minimum, maximum]}
  networks.limits.vlans: {items: {description: A VLAN or a range., x-kubernetes-int-or-string: true}}
  # Some parameters have several forms, which a definition cannot describe. The node checks them.
  networks.parameters: {opaque: true}
  pools.parameters: {opaque: true}
  pools: *atomic
  pools.name: {pattern: "^[^/]+$"}
  pools.resourceName: {maxLength: 64}
  pools.offer: {items: {type: string, enum: [virtualFunctions, physicalFunctions, infiniBandFunctions, nics]}}
  pools.driver: {enum: [vfio-pci]}
  pools.allowedDrivers: {bounds: [maxItems], items: {type: string, enum: [vfio-pci]}}
  pools.limits: *atomic
  pools.limits.vlans: {items: {description: A VLAN or a range., x-kubernetes-int-or-string: true}}

# The innermost "spec" of each gets the fields of the configuration, and its list of networks what "networks" has.
definitions:
  - kind: CiliumNetworkDriverNodeConfig
    shortName: ndnc
    networks: {x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name]}
    description: >-
      Configures netclaim on one node: which network devices it manages, and in which pools it offers them. The object has
      the name of the node. The driver applies a change at once; devices that are in use stay as they are until they are
      free.
    columns:
      - name: Accepted
        description: Whether the configuration is valid; if not, the node continues with the last valid one.
        type: string
        jsonPath: .status.conditions[?(@.type=="Accepted")].status
      - name: State
        description: >-
          Applied if the node runs all of this configuration. With NetworkUnavailable and AddressesExhausted it runs the
          configuration, but lacks a network or addresses. Any other word says why it does not run it.
        type: string
        jsonPath: .status.conditions[?(@.type=="Applied")].reason
    spec:
      description: The devices that are managed on the node, and the pools in which they are offered.
    status:
      description: What the node makes of the configuration; written by the driver.
      type: object
      properties:
        observedGeneration: &generation
          description: The object's metadata.generation to which the conditions apply.
          type: integer
          format: int64
          minimum: 0
        addressesInUse:
          <<: &texts {type: array, x-kubernetes-list-type: atomic, items: {type: string}}
          description: >-
            The addresses that claims on the node have from address pools, each as one address or as FIRST-LAST, and with %NUMBER if it is in an addressSpace. The
            operator gives them to no other node. Absent if the operator has not made this object, or if the node does
            not know all of its claims yet. A freed address may stay in the list for 30 seconds.
        podsOfNetworks:
          description: >-
            The number of claims on the node for each network that has any. The operator removes no network that has some. Absent
            when addressesInUse is. A number other than 0 may be 30 seconds old.
          type: object
          additionalProperties: {type: integer}
        conditions: &conditions
          description: >-
            Accepted is True if the configuration is valid on the node; if not, the node continues with the last valid
            one. Applied is True if the node runs this configuration, all of it; if not, the message says what is missing,
            and what helps. AddressesUnique is False while the address ranges of an object that was made by hand overlap
            with those of another node, and is absent otherwise. PodsHaveAddresses is False while a pod waits for an
            address from ranges that the operator divides, and is absent if there are no such ranges. PoolsHaveDevices is
            False while a pool takes no device, and is absent otherwise. NetworksOffered is False while a network has no
            device on this node, and is absent without networks. NetworksHealthy is False while the networks of running pods
            fail, and is absent otherwise. Stalled is True while the configuration is invalid, has taken a
            network from the node or has cut running pods off, and is absent otherwise.
          type: array
          x-kubernetes-list-type: map
          x-kubernetes-list-map-keys: [type]
          items:
            description: One condition.
            type: object
            required: [lastTransitionTime, message, reason, status, type]
            properties:
              lastTransitionTime: {description: When status last changed., type: string, format: date-time}
              message: {description: A message for people; may be empty., type: string, maxLength: 32768}
              observedGeneration:
                <<: *generation
                description: The object's metadata.generation to which the condition applies.
              reason:
                description: The reason for status, as one word for programs.
                type: string
                minLength: 1
                maxLength: 1024
                pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
              status: {description: Whether the condition applies., type: string, enum: ["True", "False", Unknown]}
              subnets:
                <<: *texts
                description: >-
                  Only in the condition PodsHaveAddresses of a NodeConfig: the subnets in which pods wait for an address.
              fields:
                description: >-
                  Only in the conditions Accepted and RolledOut: the fields of the spec that Cilium's definition lacks.
                  By this list netclaim notices that another definition hides them.
                type: object
                additionalProperties: {type: boolean}
              lastGood:
                description: >-
                  Only in the condition Accepted of a NodeConfig: the last spec that the node has accepted. The node runs it, also
                  after a reboot, while the present spec is invalid.
                type: object
                properties: &saved
                  generation: {description: The metadata.generation of that spec., type: integer, format: int64}
                  specJSON: {description: "That spec, as JSON.", type: string}
              waiting:
                description: "Only in the condition PodsHaveAddresses: the number of waiting claims, by address pool."
                type: object
                additionalProperties: {type: integer}
              otherHosts:
                <<: *texts
                description: >-
                  Only in the condition PodsHaveAddresses: those of addressesInUse that belong to another host or to the node itself.
              knownRouters:
                type: array
                x-kubernetes-list-type: atomic
                description: >-
                  Only in the condition Accepted of a NodeConfig: the routers and gateways that have answered pods of the node, so
                  that the node reports their silence after a reboot, too. At most 256.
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
                      description: Set if it has never answered, and has taken the place of this address, which had.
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
                description: >-
                  Only in the condition NetworksHealthy of a NodeConfig: why running pods fail, the gravest cause first. At most 32.
                  A change of the pods alone is written after ten seconds.
                items:
                  description: The pods that have the same network, parent and cause.
                  type: object
                  properties:
                    network: {description: Name of the network or pool., type: string}
                    cause: {description: "The problem, such as no-carrier or router-lost.", type: string}
                    pods: {description: The number of these pods., type: integer}
                    pod: {description: "The first of them, as NAMESPACE/NAME.", type: string}
                    parent: {description: "The parent, if it has several pods and all of them fail for this cause.", type: string}
                    message: {description: "Which pods fail, and why.", type: string}
              lacks:
                type: array
                x-kubernetes-list-type: atomic
                description: "Only in the condition Applied of a NodeConfig: what its message says, for programs."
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
                <<: &list {type: array, x-kubernetes-list-type: atomic}
                description: "Only in the condition NetworksOffered of a NodeConfig: all networks of the node."
                items:
                  description: One network.
                  type: object
                  properties:
                    name: &network-name {description: Name of the network., type: string}
                    problem: {description: Why the node does not offer it; absent if it does., type: string}
                    routerLost: {description: A new pod would not reach the router that has answered earlier ones., type: boolean}
                    offeredWith:
                      description: >-
                        A hash of the settings with which the node last offered it. Beside a problem, it means
                        that a change of these settings took the network away.
                      type: string
              type:
                description: The kind of condition.
                type: string
                maxLength: 316
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$

  - kind: CiliumNetworkDriverClusterConfig
    shortName: ndcc
    networks: *atomic # several entries may have one name
    description: >-
      Configures netclaim on a group of nodes. The operator maintains a CiliumNetworkDriverNodeConfig with this spec for
      each node that the selector matches. A node belongs to one such configuration: the oldest that selects it, and among
      equally old ones the first by name. A configuration that selects a node of another one applies to no node at all.
    columns:
      - name: Nodes
        <<: &selected {description: Nodes that the configuration applies to., type: integer}
        jsonPath: .status.nodes.selected
      - name: Updated
        <<: &updated {description: Those of them whose CiliumNetworkDriverNodeConfig has it., type: integer}
        jsonPath: .status.nodes.updated
      - name: Applied
        <<: &running
          description: Those that report that they run it, even if they lack a network or addresses.
          type: integer
        jsonPath: .status.nodes.running
      - name: Lacking
        <<: &lacking {description: Those that run it but lack a network or addresses., type: integer}
        jsonPath: .status.nodes.lacking
      - name: Refused
        <<: &refused {description: Those that report that it is invalid on them., type: integer}
        jsonPath: .status.nodes.refused
      - name: Rolled-Out
        description: True if all nodes have it and none is still busy with it.
        type: string
        jsonPath: .status.conditions[?(@.type=="RolledOut")].status
      - name: Conflicting
        description: True if an older configuration already applies to one of the nodes; then this one applies to none.
        type: string
        jsonPath: .status.conditions[?(@.type=="cilium.io/ConflictingClusterConfiguration")].status
    spec:
      description: The nodes, and the devices that are managed on them.
      type: object
      required: [spec]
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
                required: [key, operator]
                properties:
                  key: {description: Name of the label., type: string}
                  operator:
                    description: How the label is compared with values.
                    type: string
                    enum: [In, NotIn, Exists, DoesNotExist]
                  values:
                    <<: *texts
                    description: For In and NotIn at least one value, for the other operators none.
            matchLabels:
              description: Labels that a node must have, with these values.
              type: object
              additionalProperties: {type: string, maxLength: 63, pattern: "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$"}
        spec:
          description: The devices that are managed on each of the nodes, and the pools in which they are offered.
    status:
      description: State of the configuration; written by the operator.
      type: object
      default: {observedGeneration: -1} # kstatus calls an object without a status healthy
      properties:
        observedGeneration: &observed {description: "The metadata.generation that the status is about; -1 until an operator has seen the object.", type: integer, format: int64}
        nodes:
          description: Numbers of nodes.
          type: object
          properties:
            selected: *selected
            updated: *updated
            applied: {description: Those that report that they run all of it., type: integer}
            running: *running
            lacking: *lacking
            refused: *refused
            notReady: {description: Selected nodes that are not Ready; absent if there never were any., type: integer}
        lastGood:
          description: >-
            A spec.spec with the last version of each network, and of the other fields, whose rollout was complete. Nodes run that
            version while a later rollout of it is stopped.
          type: object
          properties:
            <<: *saved
            unchangedSince:
              description: The generations of the versions that are older, by the network's name, and by "-" for the other fields.
              type: object
              additionalProperties: {type: integer, format: int64}
        alsoStopped:
          <<: *list
          description: The further stopped rollouts, each as in stopped.
          items: &stop
            description: The node that has stopped a rollout. The operator remembers it here, also while that node is off.
            type: object
            properties:
              network: {description: The network; absent for the other fields of a ClusterConfig., type: string}
              node: {description: Name of the node., type: string}
              message: {description: What the node has reported., type: string}
              attempt: {description: A hash of the change and of the annotation netclaim-retry., type: string}
              variant: {description: A hash of the entry that the node's labels select., type: string}
              podsCutOff: {description: "The number of the node's running pods that the change has cut off, if that is the cause.", type: integer}
              undone: {description: "True once that node has returned to the last good spec, or does not report.", type: boolean}
        stopped: *stop
        podsLeftByMultus:
          description: >-
            The pods of the cluster that have Multus's annotation but no claim for it, so that a new sandbox would lack their networks.
            Absent if there are none, or while Multus is in use.
          type: object
          properties:
            count: {description: The number of these pods., type: integer}
            names:
              <<: *list
              description: The first 100 of them.
              items: {description: "The namespace and the name, with a slash between them.", type: string}
        networks:
          <<: *list
          description: One element for each name in spec.spec.networks, and for each network that is left out and still has pods. Updated at most every five seconds.
          items:
            description: One network.
            type: object
            properties: &counts
              name: *network-name
              pods: {description: "The claims that have the network on any node, which is one for most pods.", type: integer}
              health:
                description: The one result for the network, which helm test and kubectl netclaim show.
                type: object
                properties:
                  result:
                    description: >-
                      bad if the network of running pods fails, or if no node offers it; warning if it works but needs attention;
                      in-progress while a rollout has brought it to no node; not-checked if it selects no node; otherwise good.
                    type: string
                  reason: {description: "The cause as one word, such as RouterLost, NoNRI or Healthy.", type: string}
                  message: {description: "The cause for people, after the name of the node that reports it.", type: string}
              podsFailing: {description: Running pods whose network fails; absent if there are none., type: integer}
              nodes:
                description: The nodes of the network.
                type: object
                properties:
                  selected: {description: "Nodes that an entry of this name selects, also if they are out of service.", type: integer}
                  offering: {description: Those of them that are Ready and have devices of it., type: integer}
                  notOffering:
                    <<: *list
                    description: The first five of the others, by name.
                    items:
                      description: One node.
                      type: object
                      properties:
                        node: {description: Name of the node., type: string}
                        reason: {description: Why it does not offer the network., type: string}
              addresses:
                <<: *list
                description: >-
                  For each family, the addresses of the ranges that the operator divides; absent with DHCP, ipam or
                  nodeLocal. Ranges of StatefulSets are not counted. No count exceeds 2^53 - 1.
                items:
                  description: One family.
                  type: object
                  properties:
                    family: {description: IPv4 or IPv6., type: string}
                    total: {description: The sum of the other four counts., type: integer}
                    used: {description: "Addresses of pods, and those for which another host has answered.", type: integer}
                    free: {description: Addresses that a new pod can get., type: integer}
                    held: {description: "Addresses of nodes that are not Ready, deleted or do not report.", type: integer}
                    reserved: {description: Addresses of Nodes and Services., type: integer}
              podsWaiting: {description: Pods that wait on their nodes for an address from a range that the operator divides., type: integer}
              problems: {<<: *texts, description: "What needs an administrator, each with its cure."}
        conditions:
          <<: *conditions
          description: >-
            cilium.io/ConflictingClusterConfiguration has status True while an older configuration applies to one of the
            nodes, and is absent otherwise. RolledOut has status True if all nodes have the configuration and none is
            still busy with it; else its reason is InProgress, Stopped, InUse, Conflict, InvalidNodeSelector, FieldsHidden or
            AddressesNotDivided, and its message names the node or the mistake. AddressesExhausted has status True while
            an address pool has no address left for a node that needs one, or no unused address at all; it is absent if
            there are no ranges to divide. Ready, Stalled and Reconciling are for Flux and Helm. Stalled is True while the rollout
            cannot go on without an administrator, and Reconciling while a change is on its way to nodes that are Ready; otherwise
            they are absent, and Ready is True.

  # Its spec has the fields of an entry of networks.
  - kind: Network
    apiVersion: netclaim.io/v1alpha1
    categories: [podnetworks]
    shortName: ncnet
    description: >-
      A network that pods ask for by this object's name. netclaim's operator brings it to the nodes, a few at a time, and makes its
      DeviceClass. A network that is deleted is served until its last pod has ended.
    columns:
      - {name: Nodes, description: Nodes that the network selects., type: integer, jsonPath: .status.nodes.selected}
      - {name: Offering, description: Those of them that are Ready and have devices of it., type: integer, jsonPath: .status.nodes.offering}
      - {name: Used, description: Addresses in use; of IPv4 if the network has both families., type: integer, jsonPath: ".status.addresses[0].used"}
      - {name: Free, description: Addresses that a new pod can get; of the same family., type: integer, jsonPath: ".status.addresses[0].free"}
      - {name: Pods, description: Pods that have the network., type: integer, jsonPath: .status.pods}
      - {name: Health, description: "good, warning, bad, in-progress or not-checked.", type: string, jsonPath: .status.health.result}
      - name: Rollout
        description: Complete if all nodes have this spec. The condition RolledOut explains any other word.
        type: string
        jsonPath: .status.conditions[?(@.type=="RolledOut")].reason
    nodeGroups:
      <<: *list
      maxItems: 256
      description: >-
        For nodes that differ: each element has a nodeSelector, and the fields that replace those of the spec on these nodes. A node gets the
        network only if an element selects it.
    validations:
      - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
        message: the name of a Network has at most 40 lowercase letters, digits and dashes
      - rule: >-
          !has(self.spec.definitions) && !has(self.spec.replacesResource) &&
          (!has(self.spec.nodeGroups) || self.spec.nodeGroups.all(g, !has(g.definitions) && !has(g.replacesResource)))
        message: >-
          definitions and replacesResource need the chart's admission policy for the annotation of Multus: put this network into the chart's
          value networks
    status:
      description: State of the network; written by the operator.
      type: object
      default: {observedGeneration: -1}
      properties:
        <<: *counts
        observedGeneration: *observed
        lastGood:
          description: The last version whose rollout was complete, as the spec of a node. Nodes run it while a later rollout is stopped.
          type: object
          properties: *saved
        stopped: *stop
        conditions:
          <<: *conditions
          description: >-
            RolledOut is True if all nodes have this spec and none is still busy with it; else its reason is InProgress, Stopped, InUse,
            Conflict, InvalidNodeSelector, FieldsHidden or AddressesNotDivided, and its message names the cause. AddressesExhausted is
            as in a ClusterConfig. Ready is True if no change is on its way or stopped, and a pod can ask for the network and get it on
            some node. While it is False, there is Stalled if an administrator must act, and otherwise Reconciling.
