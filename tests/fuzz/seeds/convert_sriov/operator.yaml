apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata: {name: fast}
spec:
  resourceName: fast
  nodeSelector: {role: worker}
  numVfs: 8
  mtu: 9000
  isRdma: true
  nicSelector:
    vendor: "15b3"
    pfNames: ["ens1f0#0-3", "ens1f1#0-3"]
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata: {name: old}
spec:
  resourceName: fast
  nodeSelector: {role: old}
  priority: 10
  numVfs: 4
  deviceType: vfio-pci
  nicSelector:
    rootDevices: ["0000:3b:00.0"]
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetwork
metadata: {name: red, namespace: default}
spec:
  resourceName: fast
  vlan: 10
  linkState: enable
  maxTxRate: 100
  capabilities: '{"mac": true}'
  ipam: |
    {"type": "whereabouts", "range": "10.7.0.0/24", "routes": [{"dst": "10.8.0.0/16"}]}
  metaPlugins: |
    {"type": "tuning", "mtu": 1400}, {"type": "rdma"}
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetwork
metadata: {name: blue}
spec: {resourceName: fast, networkNamespace: default, vlan: 20}
