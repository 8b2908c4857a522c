# SPDX-License-Identifier: Apache-2.0
# Optional: DNS names for claimed addresses, see docs/names.md. kubectl apply -k k8s/names, after -k k8s
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - names.yaml
