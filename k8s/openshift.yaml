# SPDX-License-Identifier: Apache-2.0
# For OpenShift and OKD: permits the pods of daemonset.yaml what they ask for, and nothing else. Apply it before them.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: netclaim
  labels:
    app.kubernetes.io/name: netclaim
users:
  - system:serviceaccount:kube-system:netclaim
groups: []
allowHostNetwork: true
allowHostDirVolumePlugin: true
allowHostIPC: false
allowHostPID: false
allowHostPorts: false
allowPrivilegedContainer: false
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
allowedCapabilities:
  - CHOWN
  - DAC_OVERRIDE
  - FOWNER
  - NET_ADMIN
  - NET_RAW
  - SETGID
  - SETPCAP
  - SETUID
  - SYS_ADMIN
defaultAddCapabilities: []
requiredDropCapabilities: []
runAsUser: # each daemon changes to a user of its own
  type: RunAsAny
fsGroup:
  type: RunAsAny
supplementalGroups:
  type: RunAsAny
seLinuxContext:
  type: RunAsAny
seccompProfiles:
  - runtime/default
  - unconfined # of dmgr-sriov, see there
volumes:
  - hostPath
  - projected
