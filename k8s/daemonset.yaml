# SPDX-License-Identifier: Apache-2.0
# The daemons of a node: one pod, with a container for each daemon. A container has only the capabilities and mounts
# of its daemon; the table "Privileges" of the daemon's README has the reason for each.
#
# All start as root, to reach directories and sockets of root. SETUID and SETGID are for the change to a user and
# group of their own, SETPCAP is to give up all other capabilities for good. A daemon does both before it serves
# anything. runAsUser is not set on purpose: if all containers had the same, the kubelet would make the token
# readable for that user only.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: netclaim
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: netclaim
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 0 # a second statd does not start beside the first one
  template:
    metadata:
      labels:
        app.kubernetes.io/name: netclaim
      annotations:
        kubectl.kubernetes.io/default-container: statd
    spec:
      # The device managers move links of the host, so they must be in its network namespace. All containers of a
      # pod share one.
      hostNetwork: true
      priorityClassName: system-node-critical
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values: # those of the image: remove one that yours lacks
                      - amd64
                      - arm64
      tolerations:
        - operator: Exists
      serviceAccountName: netclaim
      automountServiceAccountToken: false # only statd has the token
      enableServiceLinks: false
      securityContext:
        seccompProfile:
          type: RuntimeDefault
        seLinuxOptions:
          type: spc_t # other types may not use the sockets of the kubelet and of the container runtime
      containers:
        - name: statd
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - statd
          args:
            - --node-name=$(NODE_NAME)
            - --status-delay=5000 # when many pods start at once, a sandbox comes seconds after its prepare
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          # The pod is ready when the driver is, or when the node has no configuration and so needs none. The first probe
          # comes while the daemons start: it waits for them, because each failure is a Warning.
          readinessProbe:
            exec:
              command:
                - statctl
                - status
                - --wait=8
                - --or-unconfigured
            periodSeconds: 10
            timeoutSeconds: 10
          # Succeeds as soon as statd answers, whether the driver is ready or not. On an overloaded node a probe takes
          # long, and a restart does not help: five minutes without an answer are a failure.
          livenessProbe:
            exec:
              command:
                - statctl
                - allocations
            periodSeconds: 60
            timeoutSeconds: 60
            failureThreshold: 5
            terminationGracePeriodSeconds: 5 # it would not answer preStop either
          # draplugind stops first. The others here first attach the devices of claims that are prepared already: the runtime
          # would start these pods without them. The time is within the pod's 30 seconds to end.
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add: # the first three are to prepare the state directory, which belongs to statd's user
                - CHOWN
                - DAC_OVERRIDE
                - FOWNER
                - SETGID
                - SETPCAP
                - SETUID
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
            - name: token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        - name: draplugind
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - draplugind
          args:
            - --drain=3 # for pods that are on their way when the node withdraws its devices
            - --kubelet-dir=/var/lib/kubelet
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - SETGID
                - SETPCAP
                - SETUID
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: kubelet-plugins
              mountPath: /var/lib/kubelet/plugins/networkdriver.cilium.io
            - name: kubelet-registry
              mountPath: /var/lib/kubelet/plugins_registry
            - name: cdi
              mountPath: /var/run/cdi
            - name: devinfo
              mountPath: /var/run/k8s.cni.cncf.io/devinfo/dp
        - name: nrihookd
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - nrihookd
          args:
            - --kubelet-dir=/var/lib/kubelet
            - --liveness-socket=/dev/nrihookd.sock # the container's only writable directory
          # The runtime starts no container on the node while nrihookd hangs, so the kubelet must end it then.
          livenessProbe:
            exec:
              command:
                - nrihookd
                - --probe=/dev/nrihookd.sock
            periodSeconds: 20
            timeoutSeconds: 15
            failureThreshold: 2
            terminationGracePeriodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - SETGID
                - SETPCAP
                - SETUID
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: nri
              mountPath: /var/run/nri
              readOnly: true
            - name: netns
              mountPath: /run/netns
              mountPropagation: HostToContainer # namespaces of pods are mounted here after the start
              readOnly: true
        - name: netnsd
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - netnsd
          args:
            - --proc-sys-net-dir=/host/proc/sys/net
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - NET_ADMIN
                - NET_RAW # optional: for ARP probes from running pods
                - SETGID
                - SETPCAP
                - SYS_ADMIN
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: proc-sys-net # the container's own is read-only
              mountPath: /host/proc/sys/net
        - name: dmgr-dummy
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - dmgr-dummy
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - NET_ADMIN
                - SETGID
                - SETPCAP
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
        - name: dmgr-sriov
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - dmgr-sriov
          args:
            - --sysfs-root=/host/sys
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # It detaches BPF programs that a pod left on a link, and the default profile permits bpf(2) only with
            # CAP_BPF or CAP_SYS_ADMIN. The daemon's own filter permits nothing else of it.
            seccompProfile:
              type: Unconfined
            capabilities:
              drop:
                - ALL
              add:
                - NET_ADMIN
                - SETGID
                - SETPCAP
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: sys-bus
              mountPath: /host/sys/bus
            - name: sys-devices
              mountPath: /host/sys/devices
        - name: dmgr-rxqueue
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - dmgr-rxqueue
          args:
            - --sysfs-root=/host/sys
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - NET_ADMIN
                - SETGID
                - SETPCAP
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: sys-bus
              mountPath: /host/sys/bus
              readOnly: true
            - name: sys-devices
              mountPath: /host/sys/devices
              readOnly: true
        - name: dmgr-macvlan
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - dmgr-macvlan
          args:
            - --sysfs-root=/host/sys
          lifecycle:
            preStop:
              exec:
                command:
                  - statctl
                  - settle
                  - --wait=20
          resources:
            requests:
              cpu: 5m
              memory: 4Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - NET_ADMIN
                - SETGID
                - SETPCAP
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: sys-bus
              mountPath: /host/sys/bus
              readOnly: true
            - name: sys-devices
              mountPath: /host/sys/devices
              readOnly: true
      volumes:
        - name: netclaim # with the state directory, which must outlive the pod
          hostPath:
            path: /run/netclaim
            type: DirectoryOrCreate
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 3600 # statd reads it again when the kubelet replaces it
              - configMap:
                  name: kube-root-ca.crt
                  items:
                    - key: ca.crt
                      path: ca.crt
        - name: kubelet-plugins # only the driver's own: the others have the volumes of CSI drivers
          hostPath:
            path: /var/lib/kubelet/plugins/networkdriver.cilium.io
            type: DirectoryOrCreate
        - name: kubelet-registry
          hostPath:
            path: /var/lib/kubelet/plugins_registry
            type: Directory
        - name: cdi
          hostPath:
            path: /var/run/cdi
            type: DirectoryOrCreate
        - name: devinfo # for Multus
          hostPath:
            path: /var/run/k8s.cni.cncf.io/devinfo/dp
            type: DirectoryOrCreate
        - name: nri
          hostPath:
            path: /var/run/nri
            type: DirectoryOrCreate
        - name: netns
          hostPath:
            path: /run/netns
            type: DirectoryOrCreate
        - name: proc-sys-net
          hostPath:
            path: /proc/sys/net
            type: Directory
        - name: sys-bus
          hostPath:
            path: /sys/bus
            type: Directory
        - name: sys-devices
          hostPath:
            path: /sys/devices
            type: Directory
