# SPDX-License-Identifier: Apache-2.0
# The start of each pod of the plugin. The other files go on with the fields of the container, and then with those of the spec.
apiVersion: v1
kind: Pod
metadata:
  name: $1
  labels: {app.kubernetes.io/name: netclaim-$command, netclaim-run: $2}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: ${pull_secrets:-[]}
  containers:
    - name: statctl
      image: "$image"
      imagePullPolicy: ${pull_policy:-IfNotPresent}
      command: [statctl, agent, --wait=$3] # it ends by itself if the plugin is killed
      terminationMessagePolicy: FallbackToLogsOnError
      resources:
        requests: {cpu: 1m, memory: 4Mi}
        limits: {memory: 128Mi}
