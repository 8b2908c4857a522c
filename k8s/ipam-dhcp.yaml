# SPDX-License-Identifier: Apache-2.0
# Adds ipam-dhcp to the pods of the DaemonSet, for address pools with DHCP, and a second netnsd that opens its sockets:
#
#	kubectl -n kube-system patch daemonset netclaim --patch-file k8s/ipam-dhcp.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: netclaim
  namespace: kube-system
spec:
  template:
    spec:
      containers:
        - name: ipam-dhcp
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - ipam-dhcp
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
        - name: netnsd-dhcp
          image: localhost/netclaim:0.8.0
          imagePullPolicy: IfNotPresent
          command:
            - netnsd
          args:
            - --dhcp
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
                - NET_RAW
                - SETGID
                - SETPCAP
                - SYS_ADMIN
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: netclaim
              mountPath: /run/netclaim
              readOnly: true
