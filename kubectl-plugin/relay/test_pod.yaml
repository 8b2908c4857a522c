# SPDX-License-Identifier: Apache-2.0
# A pod of "test", and its claim.
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: $1, labels: {app.kubernetes.io/name: netclaim-test, netclaim-run: $run}}
spec: {devices: {requests: [{name: network, exactly: {deviceClassName: "$3"}}]}}
---
$(begin_pod "$1" "$run" 600)
        claims: [{name: network}]
# include relay/unprivileged.yaml
  resourceClaims: [{name: network, resourceClaimName: $1}]
  tolerations: [{operator: Exists}]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchFields: [{key: metadata.name, operator: In, values: ["$2"]}]
  securityContext:
    runAsUser: 65534
    runAsGroup: 65534
    sysctls: [{name: net.ipv4.ping_group_range, value: 65534 65534}]
