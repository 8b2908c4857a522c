netclaim-draplugind(8)

# NAME

netclaim-draplugind - register netclaim with the kubelet and prepare claims for it

# SYNOPSIS

*/usr/libexec/netclaim/draplugind* [_OPTION_]...

# DESCRIPTION

*draplugind* is the kubelet's endpoint of netclaim. When *netclaim-statd*(8) is ready
draplugind registers the driver as a plugin for dynamic resource allocation and serves the
kubelet's DRA API, v1 and v1beta1: for each claim that the kubelet names it makes one call
to statd. For a prepared claim it writes a device metadata file for each request, and a CDI
specification with which the container runtime mounts that file into the containers that use
the claim, and gives them its device files and variables, see *netclaim*(5). It removes both when the claim is unprepared.

If the kubelet does not confirm the registration, draplugind removes both sockets and
creates them again. _draRegistrationMaxAttempts_, _draRegistrationTimeout_ and
_draRegistrationRetryInterval_ of the configuration set the number of attempts and their
timing. After the last attempt the registration counts as failed, and *statctl*(1) shows the
reason; draplugind continues to try until it succeeds.

If a socket is deleted, draplugind registers again: at once when the kubelet closes its connection,
and otherwise within 10 seconds.

statd may restart at any time. A call of the kubelet waits for it up to 30 seconds, and never beyond
the kubelet's deadline. Then it fails with the reason, and the kubelet retries. A claim that fails does
not affect the other claims of its call. At most 2048 claims can be in progress.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _front.sock_. The default is _/run/netclaim_.

*--user*=_USER_[:_GROUP_]
	Run as this user, by name or number. The default is _netclaim-dra_. Has no effect
	unless draplugind is started as root. If _netclaim-dra_ does not exist, draplugind logs a
	warning and uses 801 as user and group ID, as in the container image.

*--statd-user*=_USER_[:_GROUP_]
	The user and group of *netclaim-statd*(8), by name or number; a statd of another user
	is not accepted. draplugind joins the group, which may connect to _front.sock_: if
	statd runs with *--front-group*, specify that group here. The default is _netclaim_.

*--kubelet-dir*=_DIR_
	The kubelet's root directory, with the path that the kubelet itself uses for it: the
	kubelet connects to sockets below it, and the runtime mounts files from it. It must
	exist. The default is _/var/lib/kubelet_.

*--cdi-dir*=_DIR_
	The directory from which the container runtime reads CDI specifications; it is
	created if it is missing. The default is _/var/run/cdi_.

*--devinfo-dir*=_DIR_
	The directory in which Multus looks for DeviceInfo files. It must exist if a pool of the
	configuration has _attach: multus_. The default is
	_/var/run/k8s.cni.cncf.io/devinfo/dp_.

*--sysfs-root*=_DIR_
	The sysfs in which the device files of functions are looked up. The default is _/sys_.

*--drain*=_SECONDS_
	On SIGTERM, have statd withdraw the node's devices from the scheduler at once, and serve
	the kubelet so much longer, for the pods that are scheduled already. New pods then go to other
	nodes, or start as soon as a draplugind is registered again; a kubelet that finds no driver
	would keep them waiting for 60 to 90 seconds. *statctl status* shows the state _draining_.
	With *--withdraw-after=0* of statd the devices stay offered. The maximum is 15. The default
	is 0.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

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
	The CDI specifications that mount them.

_/var/run/k8s.cni.cncf.io/devinfo/dp/RESOURCE-DEVICE-device.json_
	The PCI address and RDMA device of a function that Multus attaches, while a claim has it.
	With _multusContract: cdi_ there is a second one, with the claim's name as _RESOURCE_.

Missing directories are created. draplugind can write only to the directories that exist at
its start: if _/var/run/cdi_ or _/var/lib/kubelet/plugins_ is removed or replaced, or its child has ended, it exits
with status 1, and its supervisor has to restart it.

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

draplugind parses HTTP/2 and protobuf from other programs. It therefore runs as a user of
its own without any capability, with no new privileges and a system call filter, and cannot
open any file but _/dev/null_.

The directories above belong to root. When draplugind is started as root, a child process
stays root, without any capability, and creates the sockets and files. draplugind sends it
the claims and their devices; the child itself determines the names and contents of the
files. It accepts no path and no variable: it looks device files up in sysfs, and only for
network functions.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-nrihookd*(8)
