apiVersion: v1
kind: ConfigMap
metadata: {name: plugin}
data:
  config.json: |
    {"resourceList": [
      {"resourceName": "dpdk", "resourcePrefix": "example.com",
       "selectors": [{"pfNames": ["eno1#0,1-3"], "drivers": ["vfio-pci"], "needVhostNet": true}]},
      {"resourceName": "kernel", "selectors": {"pfNames": ["eno1#4-7"], "linkTypes": ["ether"]}}]}
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: dpdk
  annotations: {k8s.v1.cni.cncf.io/resourceName: example.com/dpdk}
spec:
  config: '{"type": "sriov", "vlan": 30}'
