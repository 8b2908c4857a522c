# SPDX-License-Identifier: Apache-2.0
# The network of values.yaml as an object of its own. It needs netclaim's operator; see docs/network-objects.md.
apiVersion: netclaim.io/v1alpha1
kind: Network
metadata:
  name: lan
spec:
  subnet: 192.168.1.0/24
  range: 192.168.1.200-192.168.1.239
