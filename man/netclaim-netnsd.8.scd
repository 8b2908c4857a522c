netclaim-netnsd(8)

# NAME

netclaim-netnsd - enter the network namespaces of pods for netclaim

# SYNOPSIS

*/usr/libexec/netclaim/netnsd* [_OPTION_]...

# DESCRIPTION

*netnsd* is the only daemon of netclaim that enters pods' network namespaces. It does four
things for *netclaim-statd*(8), each inside a namespace that it receives as a file
descriptor: it opens a netlink socket there and returns it, it writes sysctls of an
interface, it sets rules of nftables for packet filters and UDP answers and reads their counters, and it moves an RDMA device back to the host. It also creates the empty namespace
in which a link asks other hosts for its address (_conflictDetection_ in *netclaim*(5)).

To open a socket netnsd enters the namespace and returns at once; if the kernel does not let
it return, it exits. A child process does the other three: it enters the namespace and exits,
after at most 1.2 seconds, or 10 seconds for a packet filter. netnsd serves one request at a time, and refuses the host's own namespace.

With such a socket a device manager can configure an interface in a pod with CAP_NET_ADMIN
only. No other daemon of netclaim therefore needs CAP_SYS_ADMIN.

# OPTIONS

*--runtime-dir*=_DIR_
	The directory of statd's _manager.sock_. The default is _/run/netclaim_.

*--statd-user*=_USER_[:_GROUP_]
	The user that *netclaim-statd*(8) runs as, by name or number; a statd of another user
	is not accepted. The default is _netclaim_.

*--proc-sys-net-dir*=_DIR_
	The directory _sys/net_ of a writable procfs. In an unprivileged container the
	container's own is read-only; mount the host's there. It shows the network namespace
	of the process that opens it. The default is _/proc/sys/net_.

*--dhcp*
	Serve only *netclaim-ipam-dhcp*(8): open packet sockets, and create the namespaces in
	which it asks for addresses. It is a second process beside a netnsd without this option,
	so that the first needs no privilege for that. _netclaim-netnsd-dhcp.service_ runs it.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: *error*, *warn*, *info* (the default) or *debug*.

*-h*, *--help*
	Show the options and exit.

*--version*
	Show the version and exit.

# SIGNALS

*SIGTERM*, *SIGINT*
	Exit with status 0. A second signal ends the process at once.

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

netnsd runs as root with CAP_SYS_ADMIN, which *setns*(2) requires, and CAP_NET_ADMIN, which
the kernel requires of the process that opens a socket for configuration. It has CAP_NET_RAW
only with *--dhcp*. It has no new
privileges and a system call filter. It opens no path that another process names: it
receives namespaces as descriptors and verifies their type, and it validates the names of
interface and sysctl and looks them up below one directory.

# SEE ALSO

*netclaim*(7), *netclaim-statd*(8), *netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8),
*network_namespaces*(7)