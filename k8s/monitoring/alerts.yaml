# SPDX-License-Identifier: Apache-2.0
# Alerts for the metrics of netclaim-metrics(7). Each has a sentence about what it means (description) and what to do
# (runbook). Without the operator of Prometheus, use the content of "spec" as a file of rules.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: netclaim
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
spec:
  groups:
    - name: netclaim
      rules:
        - alert: NetclaimDown
          expr: up{job="netclaim"} == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: statd does not answer on {{ $labels.instance }}
            description: Running pods keep their devices, but no pod with a claim starts or ends on this node.
            runbook: Read the log of statd on the node and start it again. If it runs, check --metrics-address and the proxy in front of it.

        - alert: NetclaimNotReady
          expr: netclaim_ready == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: netclaim is not ready on {{ $labels.instance }}
            description: statd waits for something and refuses all claims, so no pod with a claim starts on this node.
            runbook: Run "statctl status" on the node. It shows what is missing, such as a device manager, the API server or the configuration.

        - alert: NetclaimNoAPIServer
          expr: netclaim_api_server_usable == 0 and on (instance) netclaim_ready == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: netclaim cannot use the API server on {{ $labels.instance }}
            description: Running pods keep their devices, but no new pod with a claim starts on this node.
            runbook: Run "statctl status" on the node. It shows the server's answer. After 401, renew the token or restart netclaim's pod; after 403, apply k8s/rbac.yaml.

        - alert: NetclaimCredentialExpires
          expr: netclaim_credential_expiry_timestamp_seconds - time() < 7 * 24 * 3600 and on (instance) netclaim_credential_renewing == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The credential of netclaim on {{ $labels.instance }} expires within a week
            description: Its token or client certificate is not being renewed. After its end, no new pod with a claim starts on this node.
            runbook: Run "statctl status" on the node. Its notes have the time and the cause. Apply k8s/token-renewal.yaml, or install a new credential.

        - alert: NetclaimNodeFieldsHidden
          expr: netclaim_config_fields_hidden > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The API server hides fields of the configuration of {{ $labels.instance }}
            description: Cilium has probably replaced netclaim's CRDs. The node keeps its last configuration, but after a reboot no pod with a claim starts on it.
            runbook: Run "kubectl apply --server-side --force-conflicts -f k8s/crds". If "statctl status" still names missing fields, apply the configuration again.

        - alert: NetclaimDaemonMissing
          expr: netclaim_daemon_connected == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.daemon }} is not connected on {{ $labels.instance }}"
            description: The daemon does not run or is refused. What it does for pods and claims fails until it is back.
            runbook: Read its log and start it again. The log of statd has the reason if it refuses the daemon.

        - alert: NetclaimNoNRI
          expr: netclaim_daemon_registered{daemon="nrihookd"} == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: netclaim cannot use NRI on {{ $labels.instance }}
            description: Running pods keep their devices, but no new pod gets an interface on this node.
            runbook: Run "statctl status" on the node for the cause. Turn on NRI in the configuration of the container runtime, and restart the runtime.

        - alert: NetclaimNoKubelet
          expr: netclaim_daemon_registered{daemon="draplugind"} == 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The kubelet has not registered netclaim on {{ $labels.instance }}
            description: Running pods keep their devices, but no pod with a claim starts or ends on this node.
            runbook: Run "statctl status" on the node for the cause. Check that the kubelet runs, and that netclaim has the kubelet's directory.

        - alert: NetclaimDaemonRestarts
          expr: increase(netclaim_daemon_connections_total[1h]) > 5
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.daemon }} restarts again and again on {{ $labels.instance }}"
            description: The daemon has connected more than five times in an hour. Pods may have to wait for it.
            runbook: Read the end of its log before each restart, and check the memory limit of its container or unit.

        - alert: NetclaimPodsDoNotStart
          expr: sum without (operation, result) (increase(netclaim_operations_total{operation=~"prepare|attach",result!="ok"}[15m])) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Pods with claims do not start on {{ $labels.instance }}
            description: Claims cannot be prepared, or devices cannot be attached. The kubelet repeats such calls.
            runbook: Read the events of the pods that do not start, or "statctl allocations" on the node. Both have the reason.

        - alert: NetclaimPodsDoNotEnd
          expr: sum without (operation, result) (increase(netclaim_operations_total{operation=~"unprepare|detach",result!="ok"}[15m])) > 5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Devices of ended pods are not released on {{ $labels.instance }}
            description: Devices cannot be detached from a pod or freed. The pods stay in Terminating, and other claims cannot get the devices.
            runbook: Run "statctl allocations" on the node. It shows the reason for each device.

        - alert: NetclaimSlow
          expr: histogram_quantile(0.9, sum without (operation) (rate(netclaim_operation_duration_seconds_bucket{operation=~"prepare|attach"}[15m]))) > 10
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Pods with claims start slowly on {{ $labels.instance }}
            description: One of ten calls to prepare a claim or to attach its devices takes longer than 10 seconds.
            runbook: Check whether the API server is slow (netclaim_kube_requests_in_flight) and whether the state directory is on a tmpfs, which "statctl status" notes.

        # One alert for all pods of a parent. As a label, the pod would start a new alert whenever pods come and go.
        - alert: NetclaimPodNetworkFails
          expr: sum by (job, instance, parent, cause) (netclaim_pod_network_failing)
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: >-
              {{ $labels.cause }} on {{ $labels.instance }}{{ with $labels.parent }}, parent {{ . }}{{ end }}
              {{- range printf "topk(1, netclaim_pod_network_failing{instance=%q,parent=%q,cause=%q})" $labels.instance $labels.parent $labels.cause | query }},
              for pod {{ .Labels.namespace }}/{{ .Labels.pod }} in network {{ .Labels.network }}{{ end }}
              {{- if gt $value 1.0 }} ({{ $value }} interfaces of pods fail){{ end }}
            description: The network of running pods fails. They may still be Ready.
            runbook: Run "kubectl netclaim networks" or "kubectl netclaim pods -A". Both show the node's finding, and what helps.

        # Devices that NetclaimPodNetworkFails reports do not count.
        - alert: NetclaimDeviceHeld
          expr: >-
            netclaim_allocation_problems > 0 unless on (instance, pool) (sum by (instance, pool) (netclaim_allocation_problems)
            <= sum by (instance, pool) (label_replace(netclaim_pod_network_failing, "pool", "$1", "network", "(.*)")))
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: A device of network {{ $labels.pool }} has a problem on {{ $labels.instance }}
            description: For half an hour, a device has been impaired or outdated, a bond has lacked a member, or the last step of a device has failed. No other claim can get the device.
            runbook: Run "statctl allocations" on the node. It shows the claim and the reason; statd retries by itself.

        - alert: NetclaimBadRecord
          expr: netclaim_bad_records > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The record of a claim cannot be read on {{ $labels.instance }}
            description: The devices of the claim stay held, because statd does not know how to restore them.
            runbook: Delete the pod of the claim that "statctl status" names; statd(8) describes under FILES what to do if there is none.

        - alert: NetclaimSlicesOutdated
          expr: netclaim_slices_current == 0 and on (instance) netclaim_ready == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The ResourceSlices of {{ $labels.instance }} are outdated
            description: The scheduler does not know the present devices of the node. It may assign devices that do not exist, or miss new ones.
            runbook: Run "statctl status" on the node. It shows the error of the API server, often a missing permission (k8s/rbac.yaml).

        - alert: NetclaimStatusNotWritten
          expr: netclaim_claim_statuses_due > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The status of claims is not written on {{ $labels.instance }}
            description: Pods have their devices, but users do not see the devices in the status of the claims.
            runbook: Run "statctl status" on the node. Its notes have the reason, such as an API server that refuses the call.

    # For the metrics of netclaim-operatord(8). Both replicas report the same figures, hence "max by".
    - name: netclaim-operator
      rules:
        - alert: NetclaimRolloutStopped
          expr: max by (config) (netclaim_operator_stopped) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The rollout of ClusterConfig {{ $labels.config }} has stopped
            description: A change broke something on a node, so the other nodes keep the previous configuration.
            runbook: Run "kubectl describe ndcc". The condition RolledOut names the node and the cause.

        - alert: NetclaimClusterFieldsHidden
          expr: max by (config) (netclaim_operator_fields_hidden) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The CRDs lack fields that ClusterConfig {{ $labels.config }} uses
            description: Cilium has probably replaced netclaim's CRDs. No node gets a change or more addresses, and a new node gets no configuration.
            runbook: Run "kubectl apply --server-side --force-conflicts -f k8s/crds". If the alert stays, apply the ClusterConfig again.

        - alert: NetclaimNetworkNotOffered
          expr: max by (config, network) (netclaim_operator_network_nodes{state="selected"} - ignoring (state) netclaim_operator_network_nodes{state="offering"}) > 0
          for: 30m
          labels:
            severity: info
          annotations:
            summary: Some nodes do not offer network {{ $labels.network }}
            description: Pods of this network run only on the other nodes, if there are any.
            runbook: Run "kubectl netclaim networks" for the nodes and the causes. If that is intended, give the network a nodeSelector.

        - alert: NetclaimAddressesLow
          expr: max by (config, network, family) (netclaim_operator_network_addresses{state="free"} / ignoring (state) (sum without (state) (netclaim_operator_network_addresses) > 1)) < 0.1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Less than a tenth of the addresses of network {{ $labels.network }} is free
            description: New pods and rolling updates will soon have to wait. A fixed address does not raise this alert.
            runbook: Run "kubectl netclaim networks". Enlarge the range, or release a node that is off.

        - alert: NetclaimAddressesHeld
          expr: max by (config, network) (netclaim_operator_network_addresses{state="held"}) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: A node that does not report holds addresses of network {{ $labels.network }}
            description: Its pods may still run, so no other node gets these addresses.
            runbook: Run "kubectl netclaim networks" for the name of the node. If the machine is off, run "kubectl netclaim release NODE".

        - alert: NetclaimPodsWaitForAddresses
          expr: max by (config, network) (netclaim_operator_network_pods_waiting) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Pods wait for an address of network {{ $labels.network }}
            description: These pods stay in ContainerCreating until an address is free.
            runbook: Run "kubectl netclaim networks". It says who has the addresses, and what helps.
