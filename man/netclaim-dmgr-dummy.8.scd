netclaim-dmgr-dummy(8)

# NAME

netclaim-dmgr-dummy - device manager of netclaim for Linux dummy interfaces

# SYNOPSIS

*/usr/libexec/netclaim/dmgr-dummy* [_OPTION_]...

# DESCRIPTION

*dmgr-dummy* offers dummy interfaces named _dummy0_, _dummy1_ and so on. The field
_deviceManagerConfigs.dummy.count_ of the configuration sets their number. Dummy interfaces need no
hardware, so they are useful for tests and for trying netclaim out.

dmgr-dummy creates an interface on the node when a claim for the device is prepared. It moves the
interface into the pod when the pod's sandbox starts, and deletes the interface when the sandbox ends.
In the pod, the interface is up and has the name, addresses and settings that the claim specifies. A
device has the same MAC address for every claim.

Each interface has the alias _netclaim:CLAIM-UID:DEVICE_, by which dmgr-dummy recognizes the interface
after a crash. If the claim of an interface no longer exists, dmgr-dummy deletes that interface at the
next start of dmgr-dummy or statd.

The node may already have an interface with the name of the device. If that is a dummy interface
that belongs to no claim, dmgr-dummy uses the interface as it is. If the interface is of another
kind, such as a bridge, or belongs to another claim, dmgr-dummy leaves it unchanged and refuses the
new claim with the reason.

A pod with CAP_NET_ADMIN can overwrite the alias. dmgr-dummy then recognizes the interface by its kind and
its interface index, and still deletes it when the sandbox ends. If the interface got a new index in the pod
and the pod has also renamed it, dmgr-dummy cannot find the interface. The kernel then deletes the interface
together with the pod's network namespace.

*netclaim-statd*(8) provides the configuration, which must enable the manager (_enabled: true_).
While statd is down or the manager is not enabled, dmgr-dummy keeps trying to register with statd.

# OPTIONS

; begin list: options dmgr-dummy
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _manager.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	The manager does not accept a statd that runs as another user.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# CLAIM PARAMETERS

The parameters of an interface apply as *netclaim*(5) describes them. _vlan_
and _vf_ are refused, because a dummy interface has no physical port. Within _ethtool_, the kernel
accepts only _features_.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once. Interfaces are not
	changed.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed.

*2*
	The command line is invalid.

# SECURITY

dmgr-dummy runs as root with CAP_NET_ADMIN only, no new privileges and a system call filter.
It receives the pod's network namespace, and a socket inside it, as descriptors.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8), *netclaim-netnsd*(8), *ip-link*(8)
