netclaim-metrics(7)

# NAME

netclaim-metrics - the metrics of a netclaim node for Prometheus

# DESCRIPTION

If you start *netclaim-statd*(8) with *--metrics-address*, it serves the metrics of the whole
node in the text format of Prometheus. Without this option, statd does not listen for HTTP. The
other daemons on a node have no metrics, because statd sees every claim and every pod with a
device. *netclaim-operatord*(8) describes the metrics of the operator.

All counters begin at 0 when statd starts. The values of labels come from the lists below, from
the node's configuration, or from the kinds of requests that statd sends to the API server. So
the number of time series is limited, and pods cannot increase it. The labels contain no names
of claims, pods or devices. You find those names in the log and with *statctl*(1). There are two
exceptions. _netclaim\_pod\_network\_failing_ names a pod while its network fails. The metrics
under *Traffic of pods* name all pods with devices, and are off by default.

# ENDPOINT

_/metrics_
	All metrics.

_/healthz_
	Returns _ok_ while statd works. Use it for a liveness probe. The result does not depend
	on the other daemons. To monitor them too, use _netclaim\_ready_.

statd supports only GET, and answers one request for each connection.

# METRICS

A metric whose text begins with "Whether" is 1 or 0.

## The node

; begin list: metrics statd/status/scrape.c
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*netclaim_build_info*{version} (gauge)
	The version of statd; always 1.

*netclaim_ready* (gauge)
	Whether statd accepts claims and pods. Absent on a node without a configuration.

	*statctl status* shows what is missing. The metric is absent only if the node has no claims either.

*netclaim_api_server_usable* (gauge)
	Whether the API server accepts statd's requests. It becomes 0 about 15 seconds after they began to fail.
	Absent without a cluster.

*netclaim_credential_expiry_timestamp_seconds* (gauge)
	When the token or client certificate of statd's kubeconfig expires, in seconds since 1970. Absent if it
	states no end, and for the token of a pod.

*netclaim_credential_renewing* (gauge)
	Whether statd renews that credential. It is 0 if the last attempt failed, and for all but a token that
	is bound to a Node.

*netclaim_config_fields_hidden* (gauge)
	Whether the API server hides fields of the node's configuration.

	That happens when another CRD has replaced netclaim's. *statctl status* names the fields.

*netclaim_operations_total*{operation,result} (counter)
	Calls from the kubelet and the container runtime that statd has answered.

	_operation_ is _prepare_ or _unprepare_ for a claim, and _attach_ or _detach_ for the devices of a pod.
	The kubelet and the runtime repeat a call that failed, so one pod can count several times. _result_ is
	_ok_, or one of these kinds of error:

	- _invalid_: the claim or its parameters are wrong.
	- _conflict_: another claim or pod has the device.
	- _unavailable_: a daemon or the API server cannot be reached.
	- _not\_found_, _busy_, _deadline_ or _internal_.

*netclaim_operation_duration_seconds*{operation} (histogram)
	The time from a call of the kubelet or the runtime to its answer, including failed calls.

*netclaim_flows_in_flight* (gauge)
	Operations that are running, including those that statd started itself.

	An example is a search for devices that were left on the host.

*netclaim_devices*{manager,pool} (gauge)
	Devices that the managers report. VFs that networks share are counted once, under the name of their
	vfPool.

	_manager_ is the type of the device manager. _pool_ is the pool from the configuration, or empty if the
	device is not offered.

*netclaim_allocations*{manager,pool} (gauge)
	Allocations of devices to claims on this node.

	Several claims can have shares of one device.

*netclaim_allocation_problems*{manager,pool} (gauge)
	Allocations that have a problem other than incomplete, or whose last step has not finished.

	*statctl allocations* shows the reason.

*netclaim_problems*{kind} (gauge)
	Allocations with a problem of this kind.

	*PROBLEMS OF ALLOCATIONS* in *netclaim*(7) lists the kinds.

*netclaim_pod_network_failing*{namespace,pod,network,parent,cause} (gauge)
	Devices of a running pod whose network fails. Absent for all other pods.

	_cause_ is the problem that *FAILING NETWORKS* in *netclaim*(7) chooses. _network_ is the name of the network or pool.
	_parent_ is the link of the node, or the PF of a VF, and is empty for other devices. _pod_ is empty
	if several pods share the claim.

	The alert _NetclaimPodNetworkFails_ fires after a minute, once for each node, parent and cause. Its summary names one of the pods.

*netclaim_watch_looks_total* (counter)
	Looks of the watch at an attached device.

*netclaim_watch_probes_total* (counter)
	Packets of ARP and neighbor discovery that netclaim has sent to check running pods.

*netclaim_device_faults*{fault} (gauge)
	Devices with this fault.

	See *FAULTS OF DEVICES* in *netclaim*(7).

*netclaim_differences_total*{kind} (counter)
	Differences between the records of statd and the kernel, the managers or the runtime.

	statd resolves each difference if it can, and logs the details. Some differences are normal after a
	restart. _kind_ is one of:

	- _leftover_: a device was prepared for a claim that statd does not know. statd frees
	  the device.
	- _other\_mark_: the alias of a device names another claim than the claim that holds the
	  device. statd ignores the alias, because root in a pod can change it.
	- _not\_restored_: the device manager cannot find a prepared device.
	- _interrupted_: statd exited while it was preparing or unpreparing a claim. statd frees
	  the claim's devices.
	- _bad\_record_: the record of a claim cannot be read.
	- _held\_twice_: two claims have the same device. The first claim keeps it.
	- _ended\_sandbox_: a sandbox has ended, but the runtime did not report it.
	- _late\_sandbox_: a sandbox is running without its devices. statd attaches them late.
	- _lost\_device_: the kernel has removed a device that a claim holds. statd repairs the
	  claim when the device returns.

*netclaim_bad_records* (gauge)
	Claims whose record cannot be read; their devices stay held.

	*FILES* in *netclaim-statd*(8) describes what to do.

*netclaim_claim_statuses_due* (gauge)
	Claims whose status is not written yet.

	Their pods still have their devices.

*netclaim_slices* (gauge)
	ResourceSlices of this node.

*netclaim_slices_current* (gauge)
	Whether the ResourceSlices match the devices of the node.

*netclaim_slice_publications_total*{result} (counter)
	Attempts to bring the ResourceSlices up to date.

	_result_ is _ok_ or _error_.

*netclaim_slices_last_success_timestamp_seconds* (gauge)
	The time of the last successful attempt to update the ResourceSlices, in seconds since 1970.

	An old value is normal, because statd makes no new attempt while the devices do not change. The metric
	is missing until the first success.

*netclaim_daemon_connected*{daemon} (gauge)
	Whether the daemon is connected to statd.

	Only daemons that the configuration needs are listed.

*netclaim_daemon_registered*{daemon} (gauge)
	Whether draplugind is registered with the kubelet, and nrihookd with the container runtime. Absent while
	statd is not ready or the daemon is not connected.

	The value for nrihookd is 0 if NRI is turned off in the container runtime.

*netclaim_daemon_connections_total*{daemon} (counter)
	Connections of the daemon to statd; all but the first are reconnects.

	A daemon usually reconnects because it has restarted.

*netclaim_kube_requests_total*{verb,resource,code} (counter)
	Requests to the API server that have ended.

	_verb_ and _resource_ have the same values as in the server's audit log, such as _patch_ and
	_resourceclaims/status_. _code_ is the HTTP status, or _none_ if there was no answer. After five
	different codes, further codes are counted as _other_. A watch counts when it ends.

*netclaim_kube_requests_in_flight*{verb,resource} (gauge)
	Requests to the API server that are under way, including watches.

*process_cpu_seconds_total* (counter)
	Processor time of statd, of user and system.

*process_resident_memory_bytes* (gauge)
	Resident memory of statd.

*process_virtual_memory_bytes* (gauge)
	Virtual memory of statd.

*process_open_fds* (gauge)
	Open descriptors of statd.

*process_max_fds* (gauge)
	The limit of statd's open descriptors.

*process_start_time_seconds* (gauge)
	When statd started, in seconds since 1970.

; end list

## Traffic of pods

statd serves these metrics only with the option *--metrics-traffic*. Each allocation that has
counters adds up to nine time series, and its packet filter adds up to four more. The series end
with the allocation. statd reads the counters from the kernel for each scrape, and *statctl
traffic* shows the same counters. The counters belong to the device, so they may not begin at 0.

The labels _namespace_, _pod_ and _claim_ contain names, not UIDs. _device_ is the device's name
in the ResourceSlice. For a share of a device, a slash and the share's ID follow. _interface_ is
the name that the claim gives the interface or the member of a bond, even if the pod has renamed
it. Set _honor\_labels_ in Prometheus, or Prometheus renames the labels _namespace_ and _pod_.

; begin list: metrics statd/status/scrape_traffic.c
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*netclaim_pod_receive_bytes_total*{namespace,pod,claim,device,interface} (counter)
	Bytes that the device has received.

*netclaim_pod_receive_packets_total*{namespace,pod,claim,device,interface} (counter)
	Packets that the device has received.

*netclaim_pod_receive_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets that the device has received and dropped.

*netclaim_pod_receive_errors_total*{namespace,pod,claim,device,interface} (counter)
	Bad packets that the device has received.

	The metric is missing for a VF whose counters come from the adapter's port, see *traffic* in
	*statctl*(1).

*netclaim_pod_transmit_bytes_total*{namespace,pod,claim,device,interface} (counter)
	Bytes that the device has sent.

*netclaim_pod_transmit_packets_total*{namespace,pod,claim,device,interface} (counter)
	Packets that the device has sent.

*netclaim_pod_transmit_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets that the device has dropped instead of sending them.

*netclaim_pod_transmit_errors_total*{namespace,pod,claim,device,interface} (counter)
	Packets that the device could not send.

	The metric is missing for a VF whose counters come from the adapter's port, see *traffic* in
	*statctl*(1).

*netclaim_pod_carrier*{namespace,pod,claim,device,interface} (gauge)
	Whether the link of the device is up and has a carrier.

*netclaim_pod_ingress_drops_total*{namespace,pod,claim,device,interface} (counter)
	Received packets that the rules of ingress have dropped.

	The metric is missing for a device without that setting.

*netclaim_pod_egress_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets to send that the rules of egress have dropped.

	The metric is missing for a device without that setting.

*netclaim_pod_spoofing_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets to send that antiSpoofing has dropped.

	The metric is missing for a device without that setting.

*netclaim_pod_bandwidth_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets to send that were dropped beyond the booked bandwidth, before the qdisc.

	The metric is missing for a device without that setting.

*netclaim_pod_bridged_drops_total*{namespace,pod,claim,device,interface} (counter)
	Frames from or to a bridge in the pod that were dropped because the device has a filter.

	The metric exists only for a device of the type _bridge_ that has a filter.

; end list

# SECURITY

The metrics contain no secrets, but they show how many devices and claims the node has, and name the pods
whose network fails. With *--metrics-traffic* they also show the name and the traffic of every pod with a device, in all
namespaces. Every client that can connect can read the metrics. A client cannot read anything
else, and cannot change anything. statd accepts at most 16 connections at a time, closes each
after 10 seconds, and accepts requests of at most 8 KiB.

A pod can usually connect to every address of its node. To admit only your monitoring system,
use an address that pods cannot reach, for example:

- A loopback address, behind a proxy that authenticates the client. In a cluster the proxy can
  be kube-rbac-proxy in a pod on the host's network. The manifests in _k8s/monitoring_ are made
  for that. Other processes on the host's network can still connect to a loopback address.
- _unix:PATH_, for a collector on the node. The socket has mode 0660 and belongs to the group of
  *--query-group*.

# EXAMPLES

```
statd --node-name worker-1 --metrics-address 127.0.0.1:9109
curl http://127.0.0.1:9109/metrics
```

This PromQL query gives the fraction of prepare calls that failed in the last five minutes:

```
sum(rate(netclaim_operations_total{operation="prepare",result!="ok"}[5m]))
  / sum(rate(netclaim_operations_total{operation="prepare"}[5m]))
```

# SEE ALSO

*netclaim-statd*(8), *statctl*(1), *netclaim*(7)
