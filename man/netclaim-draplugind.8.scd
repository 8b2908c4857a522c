netclaim-draplugind(8)

# NAME

netclaim-draplugind - register netclaim with the kubelet and prepare claims for it

# SYNOPSIS

*/usr/libexec/netclaim/draplugind* [_OPTION_]...

# DESCRIPTION

*draplugind* is the daemon of netclaim that talks to the kubelet. When *netclaim-statd*(8) has
its configuration, draplugind registers netclaim with the kubelet as a plugin for dynamic resource
allocation (DRA). It serves the versions v1 and v1beta1 of the kubelet's DRA API, and calls
statd once for each claim that the kubelet names. A call waits up to 30 seconds until statd is ready.

For a prepared claim, draplugind writes a device metadata file for each request, and a CDI
specification. The specification tells the container runtime to mount the metadata file into the
containers that use the claim. It also gives these containers their device files and environment
variables, see *netclaim*(5). draplugind removes the files when the claim is unprepared.

draplugind has two sockets for the kubelet, see *FILES*. If the kubelet does not confirm the
registration, draplugind removes both sockets and creates them again. The fields
_draRegistrationMaxAttempts_, _draRegistrationTimeout_ and _draRegistrationRetryInterval_ of the
configuration set the number of attempts and their timing. After the last attempt, *statctl*(1)
shows the registration as failed, with the reason. draplugind still keeps trying until it
succeeds.

If somebody deletes one of the sockets, draplugind registers again. It does so at once when the
kubelet closes its connection, and otherwise within 10 seconds.

statd may restart at any time. A call from the kubelet then waits for statd for up to 30
seconds, but never beyond the kubelet's deadline. After that the call fails with the reason, and
the kubelet retries. If one claim of a call fails, the other claims of that call are not
affected. At most 2048 claims can be in progress at the same time.

# OPTIONS

; begin list: options draplugind
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim-dra_.

	The option has no effect unless draplugind is started as root. If _netclaim-dra_ does not exist, draplugind logs a
	warning and uses 801 as user and group ID, as in the container image.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _front.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	draplugind does not accept a statd that runs as another user. draplugind joins the group in order to
	connect to _front.sock_. If statd runs with *--front-group*, specify that group here.

*--kubelet-dir*=_DIR_
	The kubelet's root directory, by the path that the kubelet uses. The default is _/var/lib/kubelet_.

	The directory must exist. Use the same path as the kubelet does, because draplugind tells the kubelet
	and the container runtime the paths of sockets and files below it.

*--cdi-dir*=_DIR_
	Where the container runtime reads CDI specifications. The default is _/var/run/cdi_.

	The directory is created if it is missing.

*--devinfo-dir*=_DIR_
	Where Multus reads DeviceInfo files. The default is _/var/run/k8s.cni.cncf.io/devinfo/dp_.

	It must exist if a pool of the configuration has _attach: multus_.

*--sysfs-root*=_DIR_
	Where the files of devices are looked up. The default is _/sys_.

*--on-attach-failure*=_ACTION_
	What becomes of a container without its devices while nrihookd is away: refuse or log. The default is
	_refuse_.

*--drain*=_SECONDS_
	On SIGTERM, keep serving the kubelet for this long. The range is 0 to 15. The default is 0.

	Pods that are already scheduled to the node can start in this time. statd withdraws the node's devices
	from the scheduler at once. New pods then go to other nodes, or wait only until draplugind has
	registered again. Without this option, a pod can reach the node while the driver is missing, and the
	kubelet then retries only after 60 to 90 seconds.

	Meanwhile *statctl status* shows the state _draining_. If statd runs with
	*--withdraw-after=0*, the devices stay offered.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# GATES

The CDI specification of a claim has a _gate_ for each interface: a mount whose source is
_/proc/sys/net/ipv4/conf/INTERFACE/tag_. The runtime reads that path in the container's network
namespace, so no container starts there without the interface. Until netclaim has attached the
device, the source is a path that cannot exist.

*netclaim-nrihookd*(8) replaces the gates of each container that it admits by _/dev/null_. So they
decide only while nrihookd is away or late. These containers cannot restart meanwhile: those of a
pod that has renamed its interface, that has a sandboxed runtime, or that has a user namespace
under runc 1.1. A device on vfio-pci, and one that Multus attaches, has no gate.

With *--on-attach-failure=log*, draplugind writes no gates for new pods. The chart sets that option
if nrihookd has it.

# FILES

_DRIVER_ is the driver's name in the configuration, by default _networkdriver.cilium.io_.

_/var/lib/kubelet/plugins\_registry/DRIVER-reg.sock_
	The socket by which the kubelet finds the driver.

_/var/lib/kubelet/plugins/DRIVER/dra.sock_
	The socket for preparing and unpreparing claims.

_/var/lib/kubelet/plugins/DRIVER/dra-device-metadata/_
	Metadata of devices for the workloads, one file per request. Under SELinux the directory
	gets the type _container\_file\_t_.

_/var/run/cdi/DRIVER\_metadata\_CLAIM-UID\_REQUEST.json_
	The CDI specifications that mount the metadata files.

_/var/run/k8s.cni.cncf.io/devinfo/dp/RESOURCE-DEVICE-device.json_
	The PCI address and RDMA device of a VF or NIC that Multus attaches. The file exists
	while a claim has the device. With _multusContract: cdi_ there is a second file, with
	the claim's name as _RESOURCE_.

draplugind creates missing directories when it starts. After that it can write only to these
directories, not to new directories with the same paths. So draplugind exits with status 1 if
_/var/run/cdi_ or _/var/lib/kubelet/plugins_ is removed or replaced. It also exits with status 1
if its child process has ended. Its supervisor, such as systemd or the kubelet, must then
restart it.

In a container the metadata files are below _/var/run/kubernetes.io/dra-device-attributes/_.

# SIGNALS

*SIGTERM*, *SIGINT*
	Remove both sockets, complete the running calls, and exit with status 0. A second
	signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed, or the sockets for the kubelet cannot be created.

*2*
	The command line is invalid.

# SECURITY

draplugind parses HTTP/2 and protobuf from other programs. It therefore runs as its own user,
without any capability and with a system call filter. It cannot gain new privileges, and cannot
open any file except _/dev/null_.

The directories under *FILES* belong to root. When draplugind is started as root, a child
process therefore stays root, without any capability, and creates the sockets and files.
draplugind sends the child only the claims and their devices. The child itself determines the
names and contents of the files, and accepts no path and no environment variable. It looks up
device files in sysfs, and only for PCI network devices.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-nrihookd*(8)
