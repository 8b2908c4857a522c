# SPDX-License-Identifier: Apache-2.0
# All that a cluster needs: kubectl apply -k k8s
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - crds/ciliumnetworkdrivernodeconfigs.yaml
  - crds/ciliumnetworkdriverclusterconfigs.yaml
  - crds/networks.yaml
  - rbac.yaml
  - admission.yaml
  - one-pod.yaml
  - daemonset.yaml
