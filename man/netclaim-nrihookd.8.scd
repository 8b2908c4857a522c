netclaim-nrihookd(8)

# NAME

netclaim-nrihookd - attach devices to pod sandboxes when the container runtime starts them

# SYNOPSIS

*/usr/libexec/netclaim/nrihookd* [_OPTION_]...

# DESCRIPTION

*nrihookd* is the daemon of netclaim that talks to the container runtime. It is a plugin of the
runtime's Node Resource Interface (NRI). nrihookd connects to the runtime when
*netclaim-statd*(8) is ready, and again after each restart of the runtime.

When a pod's sandbox starts, nrihookd opens the pod's network namespace and passes it to statd.
statd then has the pod's devices moved into the namespace, which is called the attach. When the
sandbox stops or is removed, the devices return to the host, which is called the detach. The
runtime gets its answer as soon as statd has recorded the detach, and the devices return in the
background. The claim's unprepare and the pod's next sandbox wait for that. A detach that fails
shows in the claim's status and in *statctl status*. It is tried again when the sandbox is
removed, and when the claim is unprepared.

## No container starts without its devices

If a plugin answers late or not at all, a runtime without failure policies starts the pod without
its devices. nrihookd therefore answers every event in time, and checks each pod twice. It asks a
runtime that has failure policies, as containerd 2.3.8 and 2.4.3, to refuse the pod instead. Such a
runtime starts no pod while nrihookd hangs, until the liveness probe or systemd's watchdog ends it.

The first check is at the start of the sandbox. If the devices cannot be attached, nrihookd
answers with an error, and the sandbox does not start. The kubelet reports the reason in an
Event of the pod, and retries.

The second check is before the runtime creates a container. If the sandbox still lacks a device,
nrihookd tries the attach once more. If that fails, nrihookd refuses the container and gives the
reason. So while nrihookd runs, no container of a pod with a prepared claim starts without its
devices. If nrihookd already knows that a pod has all its devices, it answers without asking
statd, even while statd is down.

An attach may take longer than the runtime waits, which is 2 seconds by default. This is not a
failure. The sandbox starts and the attach continues, but the second check refuses the
containers until the attach has finished. The containers start at the kubelet's next attempt
after that.

If a sandbox has started while nrihookd was down, nrihookd attaches its devices as soon as the
runtime lists the sandbox, and logs that.

Some releases of containerd do not remove a refused sandbox, and may be unable to restart
afterwards. These are 2.0, 2.1, 2.2.0 to 2.2.5, and 2.3.0 to 2.3.2. With these releases, and
with a runtime that does not report its version, nrihookd uses only the second check. It logs
this when it registers with the runtime.

## Changes to containers

Before the runtime creates a container, nrihookd raises the container's RLIMIT\_MEMLOCK to the
_memlockLimit_ of its devices' pools. This needs a runtime with NRI 0.4 or later. nrihookd also
completes the container's _PCIDEVICE_ variables, see *netclaim*(5). It changes nothing else in a
container.

## CPUs on another NUMA node

When the runtime creates a container that has devices and exclusive CPUs, nrihookd reports the
NUMA nodes of these CPUs to statd. If one of the container's devices is on none of these nodes,
statd logs a warning, and the pod gets the Event _RemoteCPUs_. The container starts either way,
and does not wait for the comparison.

A container's devices are those of the claims and limits that the container itself names. Its
CPUs are exclusive in two cases:

- The pod has the QoS class Guaranteed, and the container's cpuset has exactly as many CPUs as
  the container requests. The kubelet's CPU manager policy _static_ gives such a cpuset.
- The container has a claim of dra-driver-cpu.

There is no Event for a device without the attribute _numaNode_, or for a container that is
created while statd or nrihookd is down. nrihookd reads the CPUs of the NUMA nodes when it
starts, so there is also none for a CPU that is added later.

## While statd is down

Pods without a claim do not wait for statd. Before the kubelet may start a pod that has a claim,
statd notes the pod in its state directory. nrihookd looks up each new pod there.

If nrihookd cannot search that directory, or statd uses another directory, the log and *statctl
status* show the reason. Every pod that starts while statd is down must then wait for statd,
even a pod without a claim. Only pods on the host's network do not wait.

When statd has been down for more than 5 seconds, nrihookd immediately refuses each pod that
needs statd. The runtime handles one event at a time, so a waiting pod would delay all other
pods.

## Pods that nrihookd refuses

A pod with _hostNetwork: true_
	A device cannot be moved into the host's network, so nrihookd refuses such a pod if it
	has a prepared claim. The pod does start if its devices have no network interface, such
	as a VF that is bound to vfio-pci.

A pod in gVisor or Kata Containers
	These sandboxes have their own network stack, which takes over the interfaces of the
	namespace only while the sandbox starts. containerd 2 and CRI-O call NRI plugins too
	late for that. So nrihookd refuses such a pod if it has a device that must be attached.
	The claim's condition _NetworkReady_ shows the reason. containerd 1.7 calls the plugins
	before the sandbox starts, so the pod gets its devices if the attach finishes while the
	runtime waits. See *--sandboxed-handlers*.

A container with a limit but no claim
	If the scheduler has made no claim for a network under _resources.limits_, the kubelet
	ignores that limit. An admission policy of the chart therefore lists the containers that
	have such limits, in the pod's annotation _DRIVER/containers-with-limits_. nrihookd
	refuses a listed container that has no claim for its limit.

A pod with fewer interfaces than its annotation of Multus names
	statd counts the interfaces of a pod that has the annotation _netclaim-networks_, or with
	*--without-multus* the annotation _k8s.v1.cni.cncf.io/networks_. Each entry needs a device
	of netclaim, or an interface from another program. So a sandbox that Multus has served
	passes. In a sandbox that is older than nrihookd, a network with a _driver_ needs no interface.

The second pod that uses a claim
	A claim that two pods use is prepared only for the first pod. nrihookd recognises a
	container of the second pod because the claim's metadata file is mounted into it.
	nrihookd refuses that container and gives the reason, unless statd moves the devices to
	the second pod. While statd is down, nrihookd allows such a container only if statd has
	confirmed earlier that the claim's devices are in this pod's sandbox.

# OPTIONS

; begin list: options nrihookd
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--state-dir*=_DIR_
	The state directory of statd, if not "state" in the runtime directory.

	This is the path under which nrihookd sees the directory of the same option of *netclaim-statd*(8).
	nrihookd needs permission to search this directory and its subdirectory _pods_. The default is _state_
	in the directory of *--runtime-dir*.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim-nri_.

	The option has no effect unless nrihookd is started as root. If _netclaim-nri_ does not exist, nrihookd logs a
	warning and uses 802 as user and group ID, as in the container image.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _front.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	nrihookd does not accept a statd that runs as another user. nrihookd joins the group in order to connect
	to _front.sock_ and to search the state directory. If statd runs with *--front-group*, specify that
	group here.

*--kubelet-dir*=_DIR_
	The kubelet's root directory, by the path that draplugind uses. The default is _/var/lib/kubelet_.

	nrihookd recognises a container with a claim because the container mounts files from below this
	directory. nrihookd itself opens nothing in it.

*--nri-socket*=_PATH_
	Where the container runtime listens for NRI plugins. The default is _/var/run/nri/nri.sock_.

*--nri-index*=_NN_
	Two digits that determine the order in which the runtime calls its plugins. The default is 00.

*--netns-dir*=_DIR_
	The runtime's directory of network namespaces, if not /run/netns.

	nrihookd takes the last component of the path that the runtime reports, and looks it up here. It cannot
	open namespaces in any other directory. Use this option if the runtime does not use _/run/netns_, or if
	nrihookd's container has the runtime's directory mounted at another path. That mount needs
	HostToContainer propagation.

*--sysfs-root*=_DIR_
	The sysfs from which the CPUs of the NUMA nodes are read. The default is _/sys_.

*--on-attach-failure*=_ACTION_
	What becomes of a pod whose devices cannot be attached: refuse or log. The default is _refuse_.

	With *refuse*, nrihookd refuses the pod's sandbox or containers as described above. With *log*, the pod
	starts without its devices, and nrihookd logs an error with the pod, the sandbox and the reason. Give
	*netclaim-draplugind*(8) the same option.

*--sandboxed-handlers*=_PATTERNS_
	The runtime handlers whose sandboxes have their own network stack. The default is
	_runsc\*,gvisor\*,kata\*_.

	These are the handlers of RuntimeClasses. Write shell patterns, separated by commas. An empty value
	matches no handler.

*--without-multus*
	Refuse a pod that lacks an interface of its annotation k8s.v1.cni.cncf.io/networks.

	Use it if Multus does not run on the node. The chart sets this option if _multusAnnotation_ is enabled
	without _besideMultus_.

*--liveness-socket*=_PATH_
	Answer liveness probes on this socket.

*--probe*=_PATH_
	Only wait for the answer of the nrihookd that has this liveness socket.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# SIGNALS

*SIGTERM*, *SIGINT*
	Accept no more events, answer the pending ones, and exit with status 0. A second
	signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed, the child process has ended, or the directory of the NRI socket was
	replaced. The supervisor, such as systemd or the kubelet, must restart nrihookd.

*2*
	The command line is invalid.

# SECURITY

nrihookd parses ttrpc and protobuf from other programs. It therefore runs as its own user,
without any capability and with a system call filter, and cannot gain new privileges. It can
open a network namespace, but can neither enter nor change the namespace.

The runtime's NRI socket is in a directory that belongs to root. When nrihookd is started as
root, a child process therefore stays root, without any capability. The child only connects to
that socket, and reads nothing from it.

An NRI plugin can change any container, so nrihookd is as powerful as root in spite of these
restrictions. See _docs/threat-model.md_.

# NOTES

In containerd 1.7, NRI is off unless the configuration has *disable = false* in the section of
the NRI plugin. CRI-O before 1.30 also has NRI off by default.

If nrihookd runs in a container, mount the directory of the NRI socket, not the socket itself.
The runtime creates a new socket at each start.

containerd 2.1.9 hangs permanently if a sandbox that still has containers is removed while a
plugin registers. The kubelet removes the containers first. Do the same when you remove pods by
hand.

The runtime starts pods without asking nrihookd while nrihookd is not running, or is waiting for
*netclaim-statd*(8) for the first time. Only containers that list a claim then wait for its devices,
see *GATES* in *netclaim-draplugind*(8). With containerd 2.2 or CRI-O 1.34 and later, you can
make all containers of pods with a claim wait. First enable the runtime's default validator. For
containerd, set *enable = true* in the section *default_validator* of the NRI plugin. For CRI-O,
set *nri_enable_default_validator*. Each pod with a claim also needs the annotation below, which
contains the name of the driver. From Kubernetes 1.36 on, the chart adds it to pods that ask for
a network by a limit, by Multus's annotation, or by a template of _templateNamespaces_.
*netclaim-operatord*(8) adds it to the pods that Multus has left.

```
required-plugins.noderesource.dev: '["networkdriver.cilium.io"]'
```

Do not add the name to the validator's *required_plugins*. That list applies to all pods, so
netclaim's own pod could not start again, and neither could an API server that runs as a pod.

# SEE ALSO

*netclaim*(7), *netclaim-statd*(8), *netclaim-draplugind*(8)
