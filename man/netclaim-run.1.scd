netclaim-run(1)

# NAME

netclaim-run - run a command with network devices of its own

# SYNOPSIS

*netclaim-run* *--network* _NETWORK_ [_OPTION_]... *--* _COMMAND_ [_ARGUMENT_]...++
*netclaim-run* *--claim* _FILE_ [_OPTION_]... *--* _COMMAND_ [_ARGUMENT_]...++
*netclaim-run* {*--network* _NETWORK_ | *--claim* _FILE_} *--netns* _NAME_ [_OPTION_]...

# DESCRIPTION

*netclaim-run* gives a command network devices of this host, without Kubernetes. It runs the
command in a new network namespace, in which it finds the devices that the claims ask for, with
the names and settings of the claims, and a loopback interface. When the command ends, however
it ends, the devices return to the host as they were. As long as it runs, no other command gets
them.

*--network* asks for one device of a network of the configuration, with that network's settings.
For other settings write a claim.

A claim is a file with a ResourceClaim or a ResourceClaimTemplate, as in a cluster. Its structure is
checked as the API server would, but _apiVersion_ and _metadata_ may be missing. Parameters
for another driver are ignored, unless its name is _netclaim_ or a misspelling of this driver's. There are no
device classes on a host, so _deviceClassName_ is the name of a pool, with or without a dot and
the name of the driver behind it. If the file has a DeviceClass of that name, its parameters apply,
but not its selectors. _count_ is the number of devices, and _capacity.requests_
what the claim books of a shared device. Requests that only a
scheduler can serve, such as those with selectors, are refused. A device with a fault is not
chosen, unless _spec.deviceTaints_ has the effect _None_ for this fault, see *netclaim*(5).

A command is known by the name of *--name*, which _netclaim@.service_ sets to its instance, or else
by _metadata.name_ of its claim. With the same name it gets the same MAC address by
_interface.stableMAC_, the same DHCP host name, and its last address of a range; see *netclaim*(5).
While another command has the name, it is followed by _-2_, _-3_ and so on.

*netclaim-statd*(8) must run with *--claims-dir*, together with *netclaim-netnsd*(8) and the device
managers. On a host without a kubelet give it *--standalone* too. The systemd units do that by
themselves, see *netclaim*(7).

As under *ip netns exec*, the command has a mount namespace of its own, in which _/sys_ shows its
own interfaces. With *--netns* _NAME_ the files in _/etc/netns/NAME_ replace those in _/etc_. What
the command mounts is not seen on the host.

Without a command the devices stay in the namespace of *--netns* until *netclaim-run* gets
SIGTERM. A service or container that uses this namespace has them meanwhile.

# OPTIONS

*--network*=_NETWORK_
	Get one device of this network, or of any pool that a claim can name. It stands for a
	claim without parameters, with a request for each such option, in their order; that claim
	follows those of *--claim*. For an unknown name the error lists the networks.

*-c*, *--claim*=_FILE_
	A ResourceClaim or ResourceClaimTemplate, YAML or JSON. Give the option once for each
	claim, at most 16 times.

*-n*, *--netns*=_NAME_
	Attach the devices to this network namespace, instead of a new one: a name of
	*ip-netns*(8), or a path if it has a slash. The command runs in it.

*--name*=_NAME_
	Name for messages and for *statctl*(1): lower-case letters, digits and dashes. A network
	derives the MAC address and the host name for DHCP from it. By default it is the base name of
	the command, or without one that of *--netns*; without *--network* it is _run-_ and the name
	of the command.

*-q*, *--quiet*
	Do not print the devices to standard error.

*--wait*=_SECONDS_
	How long to wait for statd and its managers when they are not ready yet. The default
	is 30. Once statd is at work on the devices, its answer is awaited: a DHCP lease can take
	38 seconds.

*--runtime-dir*=_DIR_
	Where statd's sockets are. The default is _/run/netclaim_.

*--statd-user*=_USER[:GROUP]_
	User that statd runs as, by name or number. The default is _netclaim_.

*-h*, *--help*
	Show a summary of the options and exit.

*--version*
	Show the version and exit.

# ENVIRONMENT

The command finds the names of its interfaces in _NETCLAIM_INTERFACES_, separated by spaces.
It gets the _PCIDEVICE_ variables and the _memlockLimit_ of its devices' pools as a container does,
see *netclaim*(5).

# EXIT STATUS

That of the command, or 128 and the number of the signal that ended it.

*125*
	The command was not started: the reason is on standard error.
*126*, *127*
	The command cannot be executed, or there is none.

# SIGNALS

SIGTERM and SIGHUP are passed on to the command.

# EXAMPLES

A shell with the interfaces _net1_ and _net2_ in two networks:

	netclaim-run --network lan --network storage --name test -- bash

A claim for one device of the pool _fast-net_, _nic.yaml_:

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

Show what a command sees:

	netclaim-run --claim nic.yaml -- ip address

Give a container of podman the device:

```
ip netns add web
netclaim-run --claim nic.yaml --netns web &
podman run --network ns:/run/netns/web IMAGE
```

# NOTES

A device has an IP address only if its network or its claim asks for one, see *netclaim*(5).

If netclaim-run is killed, the command is killed too, and statd frees the devices. If statd ends, the
command keeps them; the next statd waits 20 seconds for netclaim-run to connect again, and then frees
them. While the command runs, statd keeps its claim in the claims directory, in the namespace
_netclaim-run_. At most 256 commands can have devices at a time.

The command runs as root. *setpriv*(1) in front of it changes that.

# SEE ALSO

*netclaim*(7), *netclaim*(5), *statctl*(1), *netclaim-statd*(8), *ip-netns*(8)
