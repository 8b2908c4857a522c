# SPDX-License-Identifier: Apache-2.0
# What the Pod Security Standard "restricted" requires of a container.
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
