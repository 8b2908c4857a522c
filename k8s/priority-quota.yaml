# SPDX-License-Identifier: Apache-2.0
# For a namespace other than the default one of these manifests. GKE admits pods of these two priority classes there only if a
# ResourceQuota covers them. The limit is too high to be reached, so in other clusters this quota changes nothing.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: netclaim-priority
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
spec:
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-node-critical, system-cluster-critical]
