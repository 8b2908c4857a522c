# SPDX-License-Identifier: Apache-2.0
# Adds ipam-cni to the pods of the DaemonSet, for address pools with an IPAM plugin of CNI:
#
#	kubectl -n kube-system patch daemonset netclaim --patch-file k8s/ipam-cni.yaml
#
# The plugins are those of the node. The image has no libraries for them, so they must be static programs, as CNI's own
# releases are.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: netclaim
  namespace: kube-system
spec:
  template:
    spec:
      containers:
        - name: ipam-cni
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - ipam-cni
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 512Mi # up to 16 plugins run at once
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - SETGID
                - SETPCAP
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
            - name: cni-plugins
              mountPath: /opt/cni/bin
              readOnly: true
            - name: cni-configuration # of whereabouts, for example
              mountPath: /etc/cni/net.d
              readOnly: true
            - name: cni-data
              mountPath: /var/lib/cni
            - name: ipam-cni
              mountPath: /var/lib/netclaim/ipam-cni
      volumes:
        - name: cni-plugins
          hostPath:
            path: /opt/cni/bin
            type: DirectoryOrCreate
        - name: cni-configuration
          hostPath:
            path: /etc/cni/net.d
            type: DirectoryOrCreate
        - name: cni-data
          hostPath:
            path: /var/lib/cni
            type: DirectoryOrCreate
        - name: ipam-cni # its records, which must outlive the pod and a reboot
          hostPath:
            path: /var/lib/netclaim/ipam-cni
            type: DirectoryOrCreate
