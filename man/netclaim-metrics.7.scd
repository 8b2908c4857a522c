netclaim-metrics(7)

# NAME

netclaim-metrics - the metrics of a netclaim node for Prometheus

# DESCRIPTION

*netclaim-statd*(8) serves metrics of the whole node in the text format of Prometheus if it is
started with *--metrics-address*. Without this option nothing listens. The other daemons
have no metrics of their own: statd sees every claim and every pod with a device.

All counters begin at 0 when statd starts. A label has a value from the lists below, from
the node's configuration, or, for requests to the API server, from the requests that statd
makes. So the number of time series is limited, and no pod can increase it. Names of claims,
pods and devices are in the log and in *statctl*(1) instead. The exception is
*Traffic of pods*, which is off by default.

# ENDPOINT

_/metrics_
	All metrics.

_/healthz_
	_ok_ while the process works, for a liveness probe. It does not depend on other
	processes: see _netclaim\_ready_ for that.

Only GET is supported. Every connection has one request and one answer.

# METRICS

## Claims and pods

*netclaim_operations_total*{operation,result} (counter)
	Calls of the kubelet and of the container runtime that were answered. _operation_ is
	_prepare_ or _unprepare_ for claims, _attach_ or _detach_ for the devices of a pod's
	sandbox. _result_ is _ok_ or the kind of the error: _not\_found_, _invalid_ (the
	claim or its parameters are wrong), _conflict_ (another claim or pod has the
	device), _busy_, _unavailable_ (a process or the API server is missing), _deadline_
	or _internal_. The kubelet and the runtime repeat a call that failed, so one pod can
	count several times.

*netclaim_operation_duration_seconds*{operation} (histogram)
	The time from such a call to its answer, including failed calls.

*netclaim_flows_in_flight* (gauge)
	Operations that are running, including those that statd started itself, such as a
	search for leftovers.

*netclaim_claim_statuses_due* (gauge)
	Claims whose status is not written yet. Their pods have their devices all the same.

## Devices

*netclaim_devices*{manager,pool} (gauge)
	Devices that the managers report. _manager_ is the type of the device manager.
	_pool_ is the pool from the configuration, or empty if the device is not offered.

*netclaim_allocations*{manager,pool} (gauge)
	Allocations of devices to claims on this node. Several claims can have shares of one
	device.

*netclaim_allocation_problems*{manager,pool} (gauge)
	Allocations that have a problem other than _incomplete_, or whose last step is not
	completed. *statctl allocations* shows the reason.

*netclaim_problems*{kind} (gauge)
	Allocations with a problem of this kind: _lost_ (the kernel has taken the device from its
	claim), _failed_, _not-restored_, _not-clean_, _impaired_, _no-carrier_, _router-silent_,
	_address-conflict_, _filter_, _outdated_, _udp-answers_, _not-renewed_, _no-lease_ or _incomplete_.

*netclaim_device_faults*{fault} (gauge)
	Devices with this fault, see *netclaim*(7).

*netclaim_slices* (gauge)
	ResourceSlices of this node.

*netclaim_slices_current* (gauge)
	1 if the ResourceSlices match the devices of the node, otherwise 0.

*netclaim_slice_publications_total*{result} (counter)
	Attempts to bring the ResourceSlices up to date. _result_ is _ok_ or _error_.

*netclaim_slices_last_success_timestamp_seconds* (gauge)
	When such an attempt last succeeded, in seconds since 1970. Devices that do not
	change need no new attempt. Missing before the first success.

## Traffic of pods

Only with statd's option *--metrics-traffic*. Each allocation that has counters adds up to nine
time series, and its filter up to four, which end with it. They are read from the kernel for each request, and are those of
*statctl traffic*, see *statctl*(1). They belong to the device, so they need not begin at 0.

_namespace_, _pod_ and _claim_ are names. _device_ is the name in the ResourceSlice, and for a
share its ID after a slash. _interface_ is the name that the claim gives the interface or the
member of a bond, also if the pod has renamed it. Prometheus keeps _namespace_ and _pod_ under
these names only with _honor\_labels_.

*netclaim_pod_receive_bytes_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_transmit_bytes_total*{namespace,pod,claim,device,interface} (counter)
	Bytes that the device has received and sent.

*netclaim_pod_receive_packets_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_transmit_packets_total*{namespace,pod,claim,device,interface} (counter)
	The same in packets.

*netclaim_pod_receive_drops_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_transmit_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets that were dropped.

*netclaim_pod_receive_errors_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_transmit_errors_total*{namespace,pod,claim,device,interface} (counter)
	Packets with errors. Missing for the counters of a port.

*netclaim_pod_ingress_drops_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_egress_drops_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_spoofing_drops_total*{namespace,pod,claim,device,interface} (counter)++
*netclaim_pod_bandwidth_drops_total*{namespace,pod,claim,device,interface} (counter)
	Packets that _ingress_, _egress_, _antiSpoofing_ and the booked bandwidth have dropped.
	Each is missing for a device without that setting.

*netclaim_pod_bridged_drops_total*{namespace,pod,claim,device,interface} (counter)
	Frames from or to a bridge in the pod that were dropped because the device has a filter. Only
	for a device of the type _bridge_ with a filter.

*netclaim_pod_carrier*{namespace,pod,claim,device,interface} (gauge)
	1 if the interface is up and has a carrier, otherwise 0.

## Differences

*netclaim_differences_total*{kind} (counter)
	Differences between the records of statd and what the kernel, the managers or the
	runtime have. statd resolves each if it can; the log has the details. Some are
	normal after a restart. _kind_ is one of:

	- _leftover_: a device was prepared for a claim that is unknown. statd frees it.
	- _other\_mark_: a device has the mark of another claim than it is allocated to.
	  The mark is ignored: root in a pod can write it.
	- _not\_restored_: the manager does not find a prepared device.
	- _interrupted_: statd ended while it prepared or unprepared a claim. It frees the
	  devices.
	- _bad\_record_: the record of a claim cannot be read.
	- _held\_twice_: two claims have the same device. The first one keeps it.
	- _ended\_sandbox_: a sandbox has ended, but the runtime did not report it.
	- _late\_sandbox_: a sandbox runs without its devices. They are attached late.
	- _lost\_device_: the kernel has taken a device from its claim. It is repaired when
	  it is back.

*netclaim_bad_records* (gauge)
	Claims whose record cannot be read at present. Their devices stay held; *netclaim-statd*(8)
	describes under *FILES* what to do.

## Processes

*netclaim_build_info*{version} (gauge)
	The version of statd. The value is always 1.

*netclaim_ready* (gauge)
	1 if statd accepts claims and pods, otherwise 0. *statctl status* shows what is
	missing. Absent on a node without a configuration and without claims.

*netclaim_config_fields_hidden* (gauge)
	1 while the API server hides fields of the node's configuration, because
	another CRD has replaced netclaim's. *statctl status* names the fields.

*netclaim_daemon_connected*{daemon} (gauge)
	1 if this daemon of netclaim is connected to statd, otherwise 0. Only daemons that
	the configuration needs are listed.

*netclaim_daemon_connections_total*{daemon} (counter)
	Connections of the daemon. All but the first are reconnects, mostly after a restart.

*process_cpu_seconds_total* (counter)
	Processor time of statd in seconds.

*process_resident_memory_bytes* (gauge), *process_virtual_memory_bytes* (gauge)
	Memory of statd.

*process_open_fds* (gauge), *process_max_fds* (gauge)
	Open descriptors of statd, and their limit.

*process_start_time_seconds* (gauge)
	When statd started, in seconds since 1970.

## API server

*netclaim_kube_requests_total*{verb,resource,code} (counter)
	Requests to the API server that have ended. _verb_ and _resource_ are those of the
	server's audit log, such as _patch_ and _resourceclaims/status_. _code_ is the HTTP
	status, _none_ if there was no answer, or _other_ after five different ones. A watch
	counts when it ends.

*netclaim_kube_requests_in_flight*{verb,resource} (gauge)
	Requests to the API server that are under way, including watches.

# SECURITY

The metrics have no secret, but show how many devices and claims the node has, and with
*--metrics-traffic* the names and the traffic of all namespaces' pods with a device. Every client
that can connect can read them, and nothing else: the endpoint accepts no data. It has at
most 16 connections of at most 10 seconds, and requests of at most 8 KiB.

A pod can usually connect to every address of its node. To permit only the monitoring
system, use an address that it alone can reach, for example:

- a loopback address, with a proxy in front that authenticates the client. In a cluster this
  can be kube-rbac-proxy in a pod on the host's network; the manifests in _k8s/monitoring_ are made for
  it. Other processes on the host's network can still read a loopback address.
- _unix:PATH_ for a collector on the node. The socket has mode 0660 and the group of
  *--query-group*.

# EXAMPLES

```
statd --node-name worker-1 --metrics-address 127.0.0.1:9109
curl http://127.0.0.1:9109/metrics
```

The share of prepare calls that failed in the last five minutes, in the language of
Prometheus:

```
sum(rate(netclaim_operations_total{operation="prepare",result!="ok"}[5m]))
  / sum(rate(netclaim_operations_total{operation="prepare"}[5m]))
```

# SEE ALSO

*netclaim-statd*(8), *statctl*(1), *netclaim*(7)
