apiVersion: k8s.cni.cncf.io/v1beta1
kind: MultiNetworkPolicy
metadata:
  name: base
  annotations:
    k8s.v1.cni.cncf.io/policy-for: lan, other/lan
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - ipBlock: {cidr: 10.8.0.9/24, except: [10.8.0.128/25]}
        - ipBlock: {cidr: "fd00:8::/64"}
      ports:
        - {protocol: UDP, port: 5000, endPort: 5010}
---
apiVersion: k8s.cni.cncf.io/v1beta1
kind: MultiNetworkPolicy
metadata:
  name: db
  annotations:
    k8s.v1.cni.cncf.io/policy-for: default/lan
spec:
  podSelector:
    matchLabels: {app: db}
    matchExpressions:
      - {key: tier, operator: In, values: [a, b]}
  ingress:
    - from:
        - podSelector: {}
        - ipBlock: {cidr: 10.8.0.1}
      ports:
        - port: "5432"
        - port: http
