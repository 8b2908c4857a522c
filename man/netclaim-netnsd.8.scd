netclaim-netnsd(8)

# NAME

netclaim-netnsd - enter the network namespaces of pods for netclaim

# SYNOPSIS

*/usr/libexec/netclaim/netnsd* [_OPTION_]...

# DESCRIPTION

*netnsd* is the only daemon of netclaim that enters the network namespaces of pods.
*netclaim-statd*(8) passes it a namespace as a file descriptor, and asks it to do one of these
things there:

- Open a netlink socket, and return the socket.
- Write the sysctls of an interface.
- Set the nftables rules for packet filters and for UDP replies, or read their counters.
- Move an RDMA device back to the host.
- Send packets of ARP and neighbor discovery from an interface, and read the answers.
- For *statctl diagnose*, read the sysctls, the nftables rules and the listening sockets.

With the netlink socket, a device manager can configure an interface in the pod with only
CAP_NET_ADMIN. So no other daemon of netclaim needs CAP_SYS_ADMIN.

netnsd also creates the empty namespace from which a device sends ARP probes for its address,
see _conflictDetection_ in *netclaim*(5).

To open a socket, netnsd itself enters the namespace and leaves it again at once. If the kernel
does not let it leave, netnsd exits. For the other tasks, netnsd starts a child process
that enters the namespace. The child may run for at most 1.2 seconds, or 10 seconds for a packet
filter. netnsd makes one change at a time. It serves other requests while a child probes or reads,
so these tasks delay no pod. In the host's own namespace, netnsd only sends packets of ARP and neighbor discovery.

# OPTIONS

; begin list: options netnsd
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*-l*, *--log-level*=_LEVEL_
	The least severe level to log: error, warn, info or debug. The default is _info_.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

	The daemon connects to _manager.sock_ there.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

	netnsd does not accept a statd that runs as another user.

*--proc-sys-net-dir*=_DIR_
	The directory sys/net of a writable procfs. The default is _/proc/sys/net_.

	In an unprivileged container _/proc/sys_ is read-only, so mount the host's directory into the container
	and name it here. The directory always shows the sysctls of the network namespace of the process that
	opens it.

*--dhcp*
	Serve only ipam-dhcp: open packet sockets, beside a netnsd without this option.

	netnsd then also creates the namespaces in which *netclaim-ipam-dhcp*(8) requests leases. Run this as a
	second process, in addition to a netnsd without the option. The first netnsd passes no packet socket to
	another process. _netclaim-netnsd-dhcp.service_ runs the second process.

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
	Startup failed.

*2*
	The command line is invalid.

# SECURITY

netnsd runs as root with three capabilities. *setns*(2) requires CAP_SYS_ADMIN. The kernel
requires CAP_NET_ADMIN of the process that opens a netlink socket for configuration. CAP_NET_RAW
is for the packets of ARP and neighbor discovery, and for *--dhcp*. Without *--dhcp* it is optional; *Packets that netclaim sends* in
*netclaim*(5) lists what is then not noticed. netnsd cannot gain new privileges, and has a system call filter.

Before a child reads anything, it closes the descriptors that it does not need, and drops all capabilities but CAP_NET_ADMIN. So it cannot
leave the pod's namespace, or talk to statd. It also drops CAP_NET_ADMIN before it reads a packet. A child reads
at most 16 MiB of rules.

netnsd opens no path that another process names. It receives namespaces as file descriptors, and
verifies their type. It validates the names of interfaces and sysctls, and looks them up only
below one directory.

# SEE ALSO

*netclaim*(7), *netclaim-statd*(8), *netclaim-dmgr-dummy*(8), *netclaim-dmgr-sriov*(8),
*network_namespaces*(7)