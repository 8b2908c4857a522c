# SPDX-License-Identifier: Apache-2.0
# Offers two dummy interfaces on each node that has the label netclaim.example/try-out=true.
# netclaim's operator creates a CiliumNetworkDriverNodeConfig for each of these nodes.
# Dummy interfaces can be configured only in the long form.
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverClusterConfig
metadata:
  name: try-out
spec:
  nodeSelector:
    matchLabels:
      netclaim.example/try-out: "true"
  spec:
    deviceManagerConfigs:
      dummy:
        enabled: true
        count: 2
    pools:
      - name: try-out
        filter:
          deviceManagers:
            - dummy
