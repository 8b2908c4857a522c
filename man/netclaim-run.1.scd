netclaim-run(1)

# NAME

netclaim-run - run a command with network devices of its own

# SYNOPSIS

*netclaim-run* *--network* _NETWORK_ [_OPTION_]... *--* _COMMAND_ [_ARGUMENT_]...++
*netclaim-run* *--claim* _FILE_ [_OPTION_]... *--* _COMMAND_ [_ARGUMENT_]...++
*netclaim-run* {*--network* _NETWORK_ | *--claim* _FILE_} *--netns* _NAME_ [_OPTION_]...

# DESCRIPTION

*netclaim-run* gives a command some of this host's network devices, without Kubernetes. It runs
the command in a new network namespace, which has only these devices and a loopback interface. No
other command gets the devices while the command runs. When the command ends for any reason, the
devices return to the host with their earlier settings.

*--network* asks for one device of a network in the host's configuration, with the settings of
that network. To use other settings, write a claim and pass it with *--claim*.

If you give no command, the devices stay in the namespace of *--netns* until *netclaim-run* gets
SIGTERM. A service or container can use that namespace in the meantime.

The command also gets its own mount namespace, as with *ip netns exec*. There _/sys_ shows the
command's own interfaces. With *--netns* _NAME_, the files in _/etc/netns/NAME_ replace the files
of the same name in _/etc_. The host does not see the file systems that the command mounts.

*netclaim-statd*(8) must run with *--claims-dir*, and on a host without a kubelet also with
*--standalone*. *netclaim-netnsd*(8) and the device managers must run too. The systemd units take
care of this, see *netclaim*(7).

## Claims

A claim is a file with a ResourceClaim or a ResourceClaimTemplate, as in a cluster. netclaim checks
its structure as the API server would, but you may omit _apiVersion_ and _metadata_.

- _deviceClassName_ is the name of a network or pool, because a host has no DeviceClass objects.
  You may append the driver's name, as in _lan.networkdriver.cilium.io_.
- If the file also has a DeviceClass of that name, the parameters of the DeviceClass apply. Its
  selectors are ignored.
- _count_ is the number of devices.
- _capacity.requests_ reserves a part of a shared device, such as bandwidth.
- A request that needs the Kubernetes scheduler is refused. An example is a request with selectors.
- Parameters for another driver are ignored. They are refused, however, if the driver's name is
  _netclaim_ or looks like a misspelling of netclaim's driver name.

netclaim does not choose a device that has a fault, unless _spec.deviceTaints_ sets the effect
_None_ for that fault. See *netclaim*(5).

## The name of a command

netclaim identifies a command by the name that *--name* sets. Without that option, it uses the
command's base name if *--network* is given, and otherwise _metadata.name_ of the claim. The unit
_netclaim@.service_ takes *--name* from its instance name.

A command that runs again under the same name gets the following, also after a reboot or a power
cut:

- The same DHCP host name.
- The addresses that it last had from a range, if they are still in the range and no other host
  answers for them. A DHCP server is asked for the last address, and decides. The address of an
  IPAM plugin is not kept.
- The same MAC address with _interface.stableMAC_, which most networks set, see *netclaim*(5).
  Otherwise it gets the same device if that is free, so a whole NIC keeps its MAC address, too.

A _service_ is a netclaim-run that holds a namespace without a command, as in _netclaim@.service_,
or that is the main process of a systemd unit. If a range has no other free address, a name gets
the address of a command that is no service, or else that of the service that has been stopped the
longest. That service loses its address only to another service. Any other command only borrows it.

statd remembers 2048 addresses and devices, of which at most 256 belong to commands that are no
services. It forgets those first.

If a running command already has the name, netclaim appends _-2_, _-3_ and so on to the name of
the new command. So give each service a name of its own. If the earlier command has ended but its
devices are not free yet, a service waits for them instead.

## Routes and DNS

The namespace has no _eth0_, so an interface gets a default route through the gateway of its network
or lease, as with _interface.defaultRoute: Fallback_. Of several interfaces, the first one is used.
An interface gets no such route if it has _defaultRoute: None_ or _routes_ in its parameters, or if
another interface of the command may have a default route from its configuration or lease. Of several claims,
only the last one gets such routes; all *--network* options together are one claim, which comes last.

The command has its own _/etc/resolv.conf_, with the host's search list and options. The servers are
the first of these that exist:

- the _dnsServers_ of its networks, or for a network without that field those of the DHCP lease, at most three in all;
- the servers in the host's _/etc/resolv.conf_ that are not on a loopback address;
- the servers that systemd-resolved or NetworkManager asks.

They are chosen when the command starts; only the file of a _netclaim@_ unit follows later changes of
the host's servers. With *--netns* _NAME_, _/etc/netns/NAME/resolv.conf_ takes
precedence. If the host's _/etc/resolv.conf_ is no symbolic link and a program replaces it, the
command sees the host's file from then on. With libnss-resolve, the command asks the host's
systemd-resolved first. *netclaim-run* reads 256 lines of each file, of up to 2046 bytes.

# OPTIONS

; begin list: options netclaim-run
; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.

*--network*=_NETWORK_
	Get a device of this network or pool; may be given several times.

	All *--network* options together form one claim without parameters, which has one request for each
	option, in the order given. This claim comes after the claims of *--claim*. If the name is unknown, the
	error message lists the existing networks.

*-c*, *--claim*=_FILE_
	A ResourceClaim or ResourceClaimTemplate; may be given several times.

	The file is YAML or JSON. Give the option once for each claim, at most 16 times.

*-n*, *--netns*=_NAME_
	Attach the devices to this network namespace, a name of *ip-netns*(8) or a path, instead of a new one.

	The namespace must exist, and the command runs there. _NAME_ is a path if it contains a slash.

*--name*=_NAME_
	The name for statctl and for the identity in a network, by default the command's.

	The command appears under this name in messages and in *statctl*(1). The name may contain lower-case
	letters, digits and dashes. In a network, the MAC address and the DHCP host name are derived from this
	name.

	With *--network*, the default is the base name of the command, such as _ping_. If there is
	no command, it is the base name of *--netns*. Without *--network*, the default is _run-_
	followed by the base name of the command, such as _run-ping_.

*-q*, *--quiet*
	Do not print the devices.

	Without this option they are printed to standard error.

*--wait*=_SECONDS_
	How long to wait for statd and its managers. The range is 0 to 3600. The default is 30.

	The limit no longer applies once statd has begun to prepare the devices. Getting a DHCP lease, for
	example, can take 38 seconds.

*--keep-waiting*
	Wait without a limit for statd, a parent, a carrier, a free device or an address.

	*--wait* then has no effect. *netclaim-run* asks again at least every five seconds, and prints the
	cause whenever it changes. Under systemd the cause is also the unit's status, and appears in the journal of
	the service that has the name of *--name*. An invalid claim or an unknown network ends the wait with exit
	status 78. A setting that the network, the device or the kernel refuses ends it with 125. _netclaim@.service_ uses this option.

*--runtime-dir*=_DIR_
	The directory of statd's sockets. The default is _/run/netclaim_.

*--statd-user*=_USER_[:_GROUP_]
	The user that statd runs as, by name or number. The default is _netclaim_.

*-h*, *--help*
	Show this help and exit.

*--version*
	Show the version and exit.

; end list

# ENVIRONMENT

The variable _NETCLAIM_INTERFACES_ lists the names of the command's interfaces, separated by spaces.
_NETCLAIM_VFIO_ADDRESSES_ likewise lists the IP addresses of its devices on vfio-pci, if they have any.
Like a container, the command also gets the _PCIDEVICE_ variables and the _memlockLimit_ that the
pools of its devices define. See *netclaim*(5).

# EXIT STATUS

*netclaim-run* exits with the exit status of the command. If a signal ended the command, the status
is 128 plus the number of the signal.

*78*
	With *--keep-waiting*: the command was not started, because its claim or name has a mistake.
*125*
	The command was not started. Standard error shows the reason.
*126*
	The command cannot be executed.
*127*
	The command was not found.

# SIGNALS

SIGTERM and SIGHUP are passed on to the command.

# EXAMPLES

Start a shell that has _net1_ in the network _lan_ and _net2_ in the network _storage_:

	netclaim-run --network lan --network storage --name test -- bash

This file, _nic.yaml_, is a claim for one device of the pool _fast-net_:

```
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata:
  name: nic
spec:
  devices:
    requests:
      - name: nic
        exactly:
          deviceClassName: fast-net
    config:
      - opaque:
          driver: networkdriver.cilium.io
          parameters:
            podIfName: net1
```

Show the interfaces that a command gets with this claim:

	netclaim-run --claim nic.yaml -- ip address

Give the device to a Podman container:

```
ip netns add web
netclaim-run --claim nic.yaml --netns web &
podman run --network ns:/run/netns/web IMAGE
```

# NOTES

A device gets an IP address only if its network or its claim asks for an address. See *netclaim*(5).

If *netclaim-run* is killed, the command is killed too, and statd frees the devices.

If statd stops, the command keeps its devices. When statd starts again, it waits 20 seconds for
*netclaim-run* to reconnect. If *netclaim-run* does not reconnect, statd frees the devices.

With *--netns*, statd needs the namespace to take the devices out of it. So at its end, *netclaim-run* waits up to five seconds
for a statd that restarts. It then exits, and leaves a process in the background that goes on waiting; with *--keep-waiting* it
leaves none. If no such process is left when statd comes back, statd still deletes a virtual interface, but leaves its routing
rules and nftables tables. A VF or NIC then stays allocated until the namespace ends: stop the processes in it, and delete it.

While the command runs, statd stores the command's claim in the claims directory, under the
Kubernetes namespace _netclaim-run_. At most 256 commands can have devices at the same time.

The command runs as root. To run it as another user, start it through *setpriv*(1).

# SEE ALSO

*netclaim*(7), *netclaim*(5), *statctl*(1), *netclaim-statd*(8), *ip-netns*(8)
