# SPDX-License-Identifier: Apache-2.0
# With these values the chart is the same as k8s/kustomization.yaml.

# Networks for pods, see docs/networks.md. With any, the chart configures all nodes and makes a DeviceClass for each. It then
# runs the operator, which replaces or deletes all NodeConfigs, and whatever else the networks need.
networks: []
#  - name: lan
#    subnet: 192.168.1.0/24
#    range: 192.168.1.200-192.168.1.239

# true: each macvlan and ipvlan network is one shared device on a node, unless it has "shared: false". That costs the control plane
# far less, and needs Kubernetes 1.36; see docs/large-clusters.md.
# sharedNetworks: false

# Namespaces that get a ResourceClaimTemplate for each network, for clusters without extended resources.
templateNamespaces: []

# Further fields of the nodes' configuration, such as clusterSubnets, or the long form: deviceManagerConfigs and pools. With pools,
# the chart configures all nodes and runs the operator, as it does with networks.
nodeConfig: {}
#  # Pods reach all nodes and the API server through eth0, where NetworkPolicies apply; see docs/cluster.md.
#  nodesViaEth0: true

image:
  repository: localhost/netclaim
  tag: "" # empty: the version of the chart
  pullPolicy: IfNotPresent
  # Those that the image has, as in the label kubernetes.io/arch. No pod runs on a node with another one. Empty: on any node.
  architectures: [amd64, arm64]

# For a registry that needs a login: Secrets in the namespace of the pods, such as [{name: registry-login}].
imagePullSecrets: []

namespace:
  name: "" # of the account and the pods; empty: that of the release
  create: false # makes that namespace, which must then not be that of the release

# the name of the driver in the configurations of the nodes (driverName)
driverName: networkdriver.cilium.io

# the kubelet's root directory on the nodes
kubeletDir: /var/lib/kubelet

# A manager also has to be enabled in the configuration of a node. Turn off those that no node uses, once no pod has their devices.
managers:
  dummy: true
  sriov: true
  rxqueue: true
  macvlan: true

# For address pools with an IPAM plugin of CNI; see ipam-cni.yaml.
ipamCni:
  enabled: false
  # The nodes' directories of CNI plugins and of their configuration; see docs/distributions.md.
  binDir: /opt/cni/bin
  confDir: /etc/cni/net.d

# For address pools with DHCP; see ipam-dhcp.yaml.
ipamDhcp:
  enabled: false

# Creates the configurations of nodes from ClusterConfigs, and deletes all others; see operator/operator.yaml. Off by default,
# because Cilium's operator may do it already.
operator:
  enabled: false

# DNS names for the addresses of claimed devices; see docs/names.md and names/names.yaml.
names:
  enabled: false

# Pods ask for networks by Multus's annotation k8s.v1.cni.cncf.io/networks; see docs/multus.md.
multusAnnotation:
  enabled: false
  besideMultus: false # true while Multus is still installed: it then serves the pods that name a network that netclaim does not have
  schedulers: [] # with besideMultus: Multus keeps the pods of all other schedulers, as in [default-scheduler]; empty: netclaim takes all
  refuseDefaultNetwork: false # without besideMultus: true refuses a pod with v1.multus-cni.io/default-network, false warns of it
  networkStatus: true # with enabled: they get the annotation k8s.v1.cni.cncf.io/network-status; see docs/network-status.md

# For the Prometheus Operator and Grafana; see docs/installation.md. The labels are for the selectors of your Prometheus, such as
# {release: kube-prometheus-stack}, and for Grafana's sidecar.
monitoring:
  # Collects the metrics of the nodes and of the operator. On each node, kube-rbac-proxy admits only Prometheus.
  podMonitor:
    enabled: false
    labels: {}
    interval: "" # such as 30s; empty: that of Prometheus
    proxyImage: "" # empty: the image in monitoring/podmonitor.yaml
    proxyPort: 9110 # on the nodes
  # a PrometheusRule
  alerts:
    enabled: false
    labels: {}
  # a ConfigMap with the label grafana_dashboard: "1"
  dashboard:
    enabled: false
    labels: {}
    annotations: {}
    namespace: "" # empty: that of the pods

# Gives netnsd the capability NET_RAW, with which a running pod's interface asks whether another host has its address. The default
# is true. On OpenShift it is false, because the SCC must first allow that capability, as openshift.yaml does.
probesFromPods:

# keeps a second pod that uses a claim Pending, see one-pod.yaml
onePodPolicy: false

# refuses claims with misspelt parameters when they are created, see parameters.yaml
parametersPolicy: false

# By container (operatord, statd, draplugind, nrihookd, netnsd, dmgr-dummy, dmgr-sriov, dmgr-rxqueue, dmgr-macvlan, ipam-cni, ipam-dhcp, netnsd-dhcp).
# resources replaces those of the manifest, extraArgs are added to the options.
resources: {}
extraArgs: {}

# For netclaim's own pods; a network has its own nodeSelector. Without these two, the pods run on all nodes with Linux and an architecture of the image, whatever their taints.
# nodeSelector: {}
# tolerations: []
