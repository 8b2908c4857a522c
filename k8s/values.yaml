# SPDX-License-Identifier: Apache-2.0
# With these values the chart is the same as k8s/kustomization.yaml.

# The networks for pods, see docs/networks.md and docs/reference/networks.md. With any, the chart configures all nodes. It then runs the
# operator, which replaces or deletes all NodeConfigs and makes a DeviceClass for each network, and whatever else the networks need.
networks: []
#  - name: lan
#    subnet: 192.168.1.0/24
#    range: 192.168.1.200-192.168.1.239

# With `true`, each macvlan and ipvlan network is one shared device on a node, unless it has `shared: false`. That costs the control
# plane far less, and needs Kubernetes 1.36; see docs/large-clusters.md.
# sharedNetworks: false

# The namespaces that get a ResourceClaimTemplate for each network, for clusters without extended resources.
templateNamespaces: []

# The groups that may read the DeviceClasses of the networks, so that `kubectl netclaim` shows them the networks' names; see
# docs/installation.md. With `[]`, no group may. The default is `[system:authenticated]`, which is every user. On GKE it is `[]`, because
# every Google account is in that group there.
networkReaders:

# Further fields of the nodes' configuration, such as `clusterSubnets`, or the long form: `deviceManagerConfigs` and `pools`. With
# pools, the chart configures all nodes and runs the operator, as it does with networks. See docs/reference/configuration.md.
nodeConfig: {}
#  # Lets pods reach the other nodes through their second interface, past NetworkPolicies; see docs/routes.md.
#  nodesViaEth0: false

# Lets one change go on although it cuts pods off from their router, or removes their network. The status of the rollout names the ID
# of that change; see docs/plan-and-test.md. Write commas between several IDs.
acceptChange: ""

# The container image with all of netclaim's programs.
image:
  # The name of the image, with its registry and without a tag. If it is empty, `helm upgrade` keeps the installed image and its
  # `imagePullSecrets`; the tag and the architectures only within one version of the chart. A first installation takes `localhost/netclaim`.
  repository: ""
  # The tag of the image. If it is empty, the tag is the version of the chart, without a suffix that begins with "+".
  tag: ""
  # When the kubelet pulls the image: `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
  # The architectures that the image has, as in the label `kubernetes.io/arch`. No pod runs on a node with another architecture.
  # With an empty list, the pods run on any node.
  architectures: [amd64, arm64]

# For a registry that needs a login: Secrets in the namespace of the pods, such as `[{name: registry-login}]`.
imagePullSecrets: []

# The namespace of netclaim's service account and pods.
namespace:
  # The name of the namespace. If it is empty, the namespace is that of the release.
  name: ""
  # Whether the chart creates the namespace, which must then not be that of the release.
  create: false

# The name of the driver, as `driverName` in the configurations of the nodes.
driverName: networkdriver.cilium.io

# The kubelet's root directory on the nodes.
kubeletDir: /var/lib/kubelet

# The device managers that run on each node. A manager also has to be enabled in the configuration of a node. Turn off those that no
# node uses, once no pod has their devices.
managers:
  # Runs the manager of dummy interfaces.
  dummy: true
  # Runs the manager of SR-IOV VFs and whole NICs.
  sriov: true
  # Runs the manager of receive queues.
  rxqueue: true
  # Runs the manager of macvlan, ipvlan and VLAN interfaces and of bridge ports.
  macvlan: true

# The daemon for address pools with an IPAM plugin of CNI; see k8s/ipam-cni.yaml.
ipamCni:
  # Runs the daemon even if no network needs it.
  enabled: false
  # The nodes' directory of CNI plugins; see docs/installation.md.
  binDir: /opt/cni/bin
  # The nodes' directory with the configuration of CNI plugins.
  confDir: /etc/cni/net.d

# The daemon for address pools with DHCP; see k8s/ipam-dhcp.yaml.
ipamDhcp:
  # Runs the daemon even if no network needs it.
  enabled: false

# The operator creates the configurations of nodes from Networks and ClusterConfigs, and deletes all others; see k8s/operator/operator.yaml.
operator:
  # Runs the operator even without networks or pools, as Network objects need. It is off by default, because Cilium's operator may do this work already.
  enabled: false

# DNS names for the addresses of claimed devices; see docs/names.md and k8s/names/names.yaml.
names:
  # Runs the part of the operator that provides the names.
  enabled: false

# Pods can ask for networks by Multus's annotation `k8s.v1.cni.cncf.io/networks`; see docs/multus.md.
multusAnnotation:
  # Whether netclaim serves that annotation.
  enabled: false
  # Set this to `true` while Multus is still installed. Multus then serves the pods that name a network that netclaim does not have.
  besideMultus: false
  # With `besideMultus`: the schedulers whose pods netclaim takes, such as `[default-scheduler]`. Multus keeps the pods of all other
  # schedulers. With an empty list, netclaim takes the pods of all schedulers.
  schedulers: []
  # Without `besideMultus`: `true` refuses a pod with the annotation `v1.multus-cni.io/default-network`, and `false` warns of it.
  refuseDefaultNetwork: false
  # With `enabled`: whether the pods get the annotation `k8s.v1.cni.cncf.io/network-status`; see docs/multus.md.
  networkStatus: true

# Objects for the Prometheus Operator and Grafana; see docs/installation.md.
monitoring:
  # Collects the metrics of the nodes and of the operator. On each node, kube-rbac-proxy admits only Prometheus.
  podMonitor:
    # Whether the chart installs the monitors and the proxy.
    enabled: false
    # Labels for the selectors of your Prometheus, such as `{release: kube-prometheus-stack}`.
    labels: {}
    # The time between two scrapes, such as `30s`. If it is empty, the interval of Prometheus applies.
    interval: ""
    # The image of kube-rbac-proxy. If it is empty, the image is the one in k8s/monitoring/podmonitor.yaml.
    proxyImage: ""
    # The port of the proxy on the nodes.
    proxyPort: 9110
  # A PrometheusRule with netclaim's alerts.
  alerts:
    # Whether the chart installs the PrometheusRule.
    enabled: false
    # Labels for the selectors of your Prometheus.
    labels: {}
  # A ConfigMap with a dashboard for Grafana. It has the label `grafana_dashboard: "1"`.
  dashboard:
    # Whether the chart installs the ConfigMap.
    enabled: false
    # Further labels of the ConfigMap, for Grafana's sidecar.
    labels: {}
    # Annotations of the ConfigMap.
    annotations: {}
    # The namespace of the ConfigMap. If it is empty, the namespace is that of the pods.
    namespace: ""

# Gives netnsd the capability NET_RAW, with which it asks a running pod's router, and whether another host has the pod's address. The default
# is `true`. On OpenShift it is `false`, because the SCC must first allow that capability, as k8s/openshift.yaml does.
probesFromPods:

# Lets statd list the pods of all nodes; see k8s/all-pods.yaml. The default is `false` if the API server can restrict statd to the pods of
# its own node, as from Kubernetes 1.36 on. It is `true` for one upgrade from a release whose statd needs that permission.
listAllPods:

# The seconds between two looks of a node at each device of a running pod; see docs/running-pods.md. `0` turns this watch off. If it
# is empty, the default of statd's `--watch-interval` applies.
watchInterval:

# Installs an admission policy that keeps a second pod that uses a claim Pending; see k8s/one-pod.yaml.
onePodPolicy: true

# Installs an admission policy that refuses claims with misspelt parameters when they are created; see k8s/parameters.yaml.
parametersPolicy: false

# Requests and limits that replace those of the manifests.
# By container (operatord, statd, draplugind, nrihookd, netnsd, dmgr-dummy, dmgr-sriov, dmgr-rxqueue, dmgr-macvlan, ipam-cni, ipam-dhcp, netnsd-dhcp).
resources: {}

# Lists of options that are added to the command lines, by container as in `resources`. See docs/reference/options.md.
extraArgs: {}

# The labels of the nodes on which netclaim's DaemonSet runs. They do not restrict the operator.
# A network has its own `nodeSelector`. By default the pods run on all
# nodes with Linux and an architecture of the image.
# nodeSelector: {}

# The tolerations of netclaim's own pods. By default the pods run on a node whatever its taints are.
# tolerations: []
