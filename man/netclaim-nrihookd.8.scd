netclaim-nrihookd(8)

# NAME

netclaim-nrihookd - attach devices to pod sandboxes when the container runtime starts them

# SYNOPSIS

*/usr/libexec/netclaim/nrihookd* [_OPTION_]...

# DESCRIPTION

*nrihookd* is the container runtime's endpoint of netclaim, a plugin of the runtime's Node
Resource Interface (NRI). When a pod sandbox starts, nrihookd opens its network namespace
and passes the descriptor to *netclaim-statd*(8), which has the pod's devices moved there.
When the sandbox stops or is removed, the devices return to the host. If a driver takes longer for
that than the runtime waits, the runtime goes on and the detach continues. A failed detach is
reported to the runtime for a stop, but not for a removal.

A runtime starts a pod without its devices when a plugin answers late or not at all.
nrihookd therefore answers every event in time, with an error if the devices could not be
attached: the sandbox does not start, the kubelet reports the reason in an event of the pod
and retries. Sandboxes that started while nrihookd was down are attached when the runtime
lists them, with a log line.

There is a second check. The runtime also notifies nrihookd before it creates a container.
If the sandbox lacks devices, nrihookd tries the attach once more and refuses the container
with the reason if that fails. As long as nrihookd runs, a pod with a prepared claim
therefore runs no container without its devices. For pods that are known to have all their
devices nrihookd answers from memory, even while *netclaim-statd*(8) is down.

At the same moment nrihookd raises the container's RLIMIT\_MEMLOCK to the _memlockLimit_ of its
devices' pools, and completes its _PCIDEVICE_ variables, see *netclaim*(5). The limit needs a
runtime with NRI 0.4 or later. nrihookd changes nothing else of a container.

An attach that takes longer than the runtime waits, 2 seconds by default, is no failure. The
sandbox starts, the attach goes on, and the second check refuses the containers until it has
ended. They start at the kubelet's next try after that.

A sandbox of gVisor or Kata Containers has a network stack of its own, which takes the
interfaces of the namespace only while the sandbox starts. containerd 2 and CRI-O ask NRI
plugins after that, so nrihookd refuses such a pod if it has a device that must be attached,
and the claim's condition _NetworkReady_ has the reason. containerd 1.7 asks before the start:
there the devices are attached, if that takes no longer than the runtime waits. See
*--sandboxed-handlers*.

Pods without a claim never wait for *netclaim-statd*(8). statd records the pods that have a
claim in its state directory, before the kubelet may start them, and nrihookd looks them up
there. If nrihookd cannot search the directory, or it is not the one that statd uses, the
log and *statctl status* show the reason; a pod that starts while statd is down then has to
wait for it, with or without a claim, except on the host's network. When statd has been down for
more than 5 seconds, a pod that needs it is refused at once, because the runtime serves one event
at a time and would delay all other pods.

A pod on the host's network (hostNetwork: true) with a prepared claim is refused, because a
device cannot be moved into it. It starts if its devices have no link, such as a function
bound to vfio-pci.

The kubelet ignores a network under _resources.limits_ for which the scheduler has made no claim.
A policy of the chart lists the containers with such a limit in the pod's annotation
_DRIVER/containers-with-limits_, and nrihookd refuses those that have no claim for it.

A claim that two pods use is prepared for the first pod only. nrihookd recognises a
container of the second pod by the claim's metadata file, which is mounted into it, and
refuses it with the reason, unless statd moves the devices to its pod. While statd is down
such a container is created only if statd has confirmed before that the claim's devices are
in the pod's sandbox.

Some releases of containerd do not remove a refused sandbox, and may be unable to restart
afterwards: 2.0, 2.1, 2.2.0 to 2.2.5 and 2.3.0 to 2.3.2. With these,
and with a runtime that does not report its version, nrihookd uses only the second check. A
log line says so when the runtime registers nrihookd.

nrihookd connects to the runtime when statd is ready, and again after each restart of the
runtime.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _front.sock_. The default is _/run/netclaim_.

*--state-dir*=_DIR_
	The state directory of statd, as nrihookd sees it; statd's option of the same name
	sets it there. nrihookd needs permission to search it and its subdirectory _pods_.
	The default is _state_ in the directory of *--runtime-dir*.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim-nri_. Has no effect
	unless nrihookd is started as root. If _netclaim-nri_ does not exist, nrihookd logs a
	warning and uses 802 as user and group ID, as in the container image.

*--statd-user*=_USER_[:_GROUP_]
	The user and group of *netclaim-statd*(8), by name or number; a statd of another user
	is not accepted. nrihookd joins the group, which may connect to _front.sock_ and
	search the state directory: if statd runs with *--front-group*, specify that group
	here. The default is _netclaim_.

*--kubelet-dir*=_DIR_
	The kubelet's root directory, the same as for *netclaim-draplugind*(8). nrihookd recognises
	containers with a claim by their mounts of files below it, and opens nothing in it.
	The default is _/var/lib/kubelet_.

*--nri-socket*=_PATH_
	The socket on which the container runtime accepts NRI plugins. The default is
	_/var/run/nri/nri.sock_.

*--nri-index*=_NN_
	Two digits that determine the order in which the runtime calls its plugins. The
	default is 00.

*--netns-dir*=_DIR_
	Look up the last component of the namespace path that the runtime reports in this
	directory. Use it in a container where the runtime's directory of namespaces is
	mounted elsewhere (the mount needs HostToContainer propagation), and for a runtime
	that does not use _/run/netns_. nrihookd can open namespaces in no other directory.

*--on-attach-failure*=_ACTION_
	What happens to a pod whose devices cannot be attached. *refuse*: its sandbox or its
	containers are refused as described above. *log*: the pod starts without its
	devices, and an error in the log has the pod, the sandbox and the reason. The
	default is _refuse_.

*--sandboxed-handlers*=_PATTERNS_
	The handlers of the runtime classes whose sandboxes have a network stack of their own,
	as patterns of the shell, separated by commas. An empty value matches no handler. The
	default is _runsc\*,gvisor\*,kata\*_.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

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
	Startup failed, the child has ended, or the directory of the NRI socket was replaced. The
	supervisor has to restart nrihookd.

*2*
	The command line is invalid.

# SECURITY

nrihookd parses ttrpc and protobuf from other programs. It therefore runs as a user of its
own without any capability, with no new privileges and a system call filter. It can open a
network namespace, but neither enter nor change it.

The socket of a runtime is in a directory of root. When nrihookd is started as root, a child
process stays root, without any capability. The child connects to that socket and to no
other, and reads nothing.

# NOTES

containerd 1.7 disables NRI unless its configuration has *disable = false* in the section of
the NRI plugin, and so does CRI-O before 1.30.

In a container mount the directory of the NRI socket, not the socket: the runtime creates a new one at
each start.

containerd 2.1.9 hangs for good if a sandbox that still has containers is removed while a plugin
registers. The kubelet removes containers first; do the same when you remove pods by hand.

While nrihookd does not run, or waits for *netclaim-statd*(8) for the first time, the
runtime starts pods without asking it. containerd from 2.2 on and CRI-O from 1.34 on can be
configured to create no container of certain pods then. Enable their default validator
(*enable = true* in the section *default_validator* of containerd's NRI plugin,
*nri_enable_default_validator* of CRI-O), and give each pod with a claim this annotation,
with the name of the driver:

```
required-plugins.noderesource.dev: '["networkdriver.cilium.io"]'
```

Do not add the name to the validator's *required_plugins*, which applies to all pods: neither
the pod of netclaim nor an API server that runs as a pod could start again.

# SEE ALSO

*netclaim*(7), *netclaim-statd*(8), *netclaim-draplugind*(8)
