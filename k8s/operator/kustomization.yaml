# SPDX-License-Identifier: Apache-2.0
# Optional: makes the configurations of the nodes from Networks and ClusterConfigs. kubectl apply -k k8s/operator, after -k k8s
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - operator.yaml
