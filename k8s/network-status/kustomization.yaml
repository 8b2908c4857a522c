# SPDX-License-Identifier: Apache-2.0
# Optional: Multus's annotation network-status, see docs/multus.md. kubectl apply -k k8s/network-status, after -k k8s
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - network-status.yaml
