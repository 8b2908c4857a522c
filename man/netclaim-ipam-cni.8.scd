netclaim-ipam-cni(8)

# NAME

netclaim-ipam-cni - get IP addresses for netclaim from the IPAM plugins of CNI

# SYNOPSIS

*/usr/libexec/netclaim/ipam-cni* [_OPTION_]...

# DESCRIPTION

*ipam-cni* gets addresses for the networks and address pools that name a plugin in their field _ipam_, see
*netclaim*(5). It calls the plugin with ADD when a claim is
prepared, and with DEL when the claim's device is free. Nodes without such a network or address pool do not need
ipam-cni.

While ipam-cni is not running, claims that need it wait. Pods end as usual, and their addresses are
freed when ipam-cni runs again. If a DEL fails, ipam-cni repeats it until it succeeds, with pauses of up to a
minute. A DEL always uses the settings that the address pool had at the ADD.

A plugin can be any program that follows the CNI specification 1.0.0 and needs no network
namespace. *host-local*, *static* and *whereabouts* work, but *dhcp* does not. The plugin must remember
its addresses over a reboot, so do not set _dataDir_ of host-local to a directory in _/run_. The
reconciler of whereabouts must not run in the cluster: see _reconcilerDisabled_ in *netclaim*(5).

_CNI\_IFNAME_ is the name of the interface in the pod, and _CNI\_CONTAINERID_ consists of the claim's UID
and the device. _CNI\_NETNS_ is the host's network namespace, because the pod has no namespace yet. ipam-cni logs what a plugin
writes to standard error. Up to 48 plugins run at once: at most 16 for one address pool, and one for each device.

A call fails if the plugin exits with a status other than 0, prints no valid result, or needs more than 15 seconds. The
claim is then refused with a message that has the cause, and the plugin is called with DEL to free whatever it has reserved.

If the plugin returns an address that another device of the node has in the same VLAN, ipam-cni frees that address. The claim
waits, and the plugin is called again.

# OPTIONS

; begin list: options ipam-cni
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _manager.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	A statd of another user is not accepted.

*--plugin-dir*=_DIR_
	A directory of plugins; may be given several times.

	The first directory that has the plugin is used. By default the directories are _/opt/cni/bin_ and
	_/usr/lib/cni_.

*--plugin-data-dir*=_DIR_
	A directory in which plugins may write; may be given several times.

	By default it is _/var/lib/cni_. A directory that does not exist is created.

*--records-dir*=_DIR_
	The directory of the records of addresses in use, which must survive a reboot. The default is
	_/var/lib/netclaim/ipam-cni_.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once.

*SIGHUP*
	Log that changed options and files take effect at the next start, and continue.

# EXIT STATUS

*0*
	The daemon was stopped by a signal.

*1*
	Startup failed, or the process that starts plugins has ended.

*2*
	The command line is invalid.

# FILES

_/var/lib/netclaim/ipam-cni/ID.json_
	The record of a device that has addresses, with the settings of its address pool. If the file is lost, the
	device's addresses stay in use until you call the plugin by hand.

# SECURITY

ipam-cni and the plugins run as root without a capability and with no new privileges. ipam-cni
has a system call filter and can use only its own directories. A plugin has no such filter,
can read all files of root, and can write only in the directories of *--plugin-data-dir*. Only
the configuration of the node names plugins, never a claim.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *netclaim-statd*(8)
