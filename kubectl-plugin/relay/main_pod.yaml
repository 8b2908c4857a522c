# SPDX-License-Identifier: Apache-2.0
# The pod in which statctl runs for "plan --image".
$(begin_pod "$1" "$run.main" 3600)
# include relay/unprivileged.yaml
  hostNetwork: true
  nodeSelector: {kubernetes.io/os: linux}
  tolerations:
    - {operator: Exists, effect: NoSchedule}
    - {key: node.kubernetes.io/unreachable, value: never, effect: NoExecute} # see k8s/templates/test.yaml
