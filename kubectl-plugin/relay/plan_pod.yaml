# SPDX-License-Identifier: Apache-2.0
# A pod of "plan". It has the privileges of netnsd and the device managers, whose code it runs. It asks statd, and
# looks for the socket of NRI. Either directory may be missing before the installation.
$(begin_pod "$1" "$run" 600)
      volumeMounts:
        - {name: statd, mountPath: /host/run/netclaim, readOnly: true}
        - {name: nri, mountPath: /host/run/nri, readOnly: true}
        - {name: sysctls, mountPath: /host/proc/sys/net}
        - {name: tmp, mountPath: /tmp}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        seLinuxOptions: {type: spc_t}
        seccompProfile: {type: RuntimeDefault}
        capabilities: {drop: [ALL], add: [NET_ADMIN, SETGID, SETPCAP, SYS_ADMIN]}
  nodeName: "$2"
  hostNetwork: true
  tolerations: [{operator: Exists}]
  volumes:
    - {name: statd, hostPath: {path: /run/netclaim, type: DirectoryOrCreate}}
    - {name: nri, hostPath: {path: /run/nri, type: DirectoryOrCreate}}
    - {name: sysctls, hostPath: {path: /proc/sys/net}}
    - {name: tmp, emptyDir: {medium: Memory}}
