# SPDX-License-Identifier: Apache-2.0
"""How the drivers of SR-IOV adapters answer, one class a family; adapters.py runs them.

driver_answers.md is the specification, request by request.
Each behaviour names the function that it was read in, in Linux 7.3 unless another version is named.
Files are below drivers/net/ethernet. No hardware was measured: a duration is the source's own limit
where it has one, and otherwise only long enough for the next request to meet it.

Methods with `yield` are generators of syscall_trap.py: they yield the seconds for which the kernel
blocks, and return an errno or 0.
"""

import struct
import time
from errno import (
    EACCES,
    EADDRNOTAVAIL,
    EAGAIN,
    EBUSY,
    EINVAL,
    EIO,
    ENODEV,
    EOPNOTSUPP,
    EPERM,
    EPROTONOSUPPORT,
)

NO_MAC = bytes(6)
DOT1Q, DOT1AD = 0x8100, 0x88A8
AUTO, ENABLE, DISABLE = range(3)
GET_RSS, SET_RSS, GET_FEC = 0x46, 0x47, 0x50  # linux/ethtool.h
RSS = struct.Struct("=IIIIBB6x")  # command, context, entries, bytes of the key, hash, input_xfrm
RSS_ENTRIES, FEC_AUTO, FEC_NONE, FEC_RS = 8, 2, 1, 8


class Driver:
    """What most drivers do."""

    name = pf_driver = vf_driver = None
    speed = 25000
    pci_class = "0x020000"
    is_infiniband = False
    eswitch = None  # the mode that devlink reports; None: it reports none
    spoof_check_at_first = 1
    learns_mac = True  # the port shows the address that the function has chosen
    locked_errno = None  # of a function that sets an address against its port's
    has_ports = True  # False: no ndo_get_vf_config(), as idpf
    sets_mac = True  # False: its own link has no ndo_set_mac_address()
    has_dot1ad = False
    has_min_rate = True
    needs_port_up = False  # to create functions
    function_seconds = 0.0  # to create each, inside the write to sriov_numvfs
    link_seconds = 0.0  # until its link exists, after that

    def get(self, function):
        """ndo_get_vf_config(). Returns the settings as they are reported; None: it fails."""
        yield from ()
        return function.port.copy()

    def set(self, function, what, value):
        """ndo_set_vf_*(). what is a field of adapters.Port."""
        error = self.check(function, what, value) or (yield from self.wait(function, what))
        if error:
            return error
        changes = getattr(function.port, what) != value
        self.store(function, what, value)
        yield from self.after_set(function, what, changes)
        return 0

    def check(self, function, what, value):
        if what.endswith("guid") and not self.is_infiniband:  # handle_vf_guid(), rtnetlink.c
            return EOPNOTSUPP
        if what == "vlan" and value[2] != DOT1Q and not self.has_dot1ad:
            return EPROTONOSUPPORT
        if what == "rates" and (max(value) > self.speed or (value[0] and not self.has_min_rate)):
            return EINVAL
        return 0

    def wait(self, function, what):
        """For a reset to end."""
        yield from ()
        return 0

    def store(self, function, what, value):
        setattr(function.port, what, value)
        if what == "mac":
            function.port.is_locked = value != NO_MAC

    def after_set(self, function, what, changes):
        yield from ()

    def is_detached(self, function):
        """netif_device_present() is false: ENODEV to ethtool, up, MTU and MAC address."""
        return False

    def port_is_detached(self, adapter):
        return False

    def ethtool(self, link, head):
        """What is written over the request that begins with head, or an errno; None: the veth
        answers."""
        return None

    def open(self, function):
        return 0

    def close(self, function):
        yield from ()

    def set_own_mac(self, function, mac):
        """ndo_set_mac_address() of the function's driver."""
        port = function.port
        if self.locked_errno and port.is_locked and not port.trust and mac != port.mac:
            return self.locked_errno
        if self.learns_mac:
            port.mac = mac
        return 0

    def passes_frames(self, function):
        """Whether the adapter passes what the function sends."""
        port = function.port
        is_spoofed = port.spoof_check and function.mac != port.mac
        return port.link_state != DISABLE and not (is_spoofed and port.mac != NO_MAC)


class Mlx5(Driver):
    """mellanox/mlx5/core, in legacy mode."""

    name, pf_driver, vf_driver, eswitch = "mlx5", "mlx5_core", "mlx5_core", "legacy"
    spoof_check_at_first = 0
    learns_mac = False  # mlx5_eswitch_get_vport_config(), eswitch.c
    # mlx5e_set_vf_vlan(), en_main.c, has 802.1Q only
    # pci_enable_sriov() probes each function; mlx5_core_sriov_configure(), sriov.c
    function_seconds = 0.02

    def get(self, function):
        yield from ()
        if function.adapter.is_resetting:  # mlx5e_get_vf_config(), en_main.c
            return None
        # mlx5_eswitch_get_vport_config() clears the protocol
        return function.port.copy(vlan=(*function.port.vlan[:2], 0))

    def is_detached(self, function):
        return function.adapter.is_resetting  # mlx5e_nic_disable(), en_main.c

    def port_is_detached(self, adapter):
        return adapter.is_resetting

    def ethtool(self, link, head):
        command, _, entries, _, _, transformation = RSS.unpack(head)
        if command == GET_RSS:  # mlx5e_get_rxfh(), en_ethtool.c; the table is always the same here
            return RSS.pack(command, 0, RSS_ENTRIES, 0, 1, link.rss_xfrm) + bytes(4 * entries)
        if command == SET_RSS:  # mlx5e_set_rxfh(): all but RXH_XFRM_NO_CHANGE is a new value
            link.rss_xfrm = link.rss_xfrm if transformation == 0xFF else transformation
            return b""
        if command == GET_FEC and link is link.adapter:  # mlx5e_get_fecparam(), en_ethtool.c
            return struct.pack("=III", command, FEC_RS if link.has_trained else FEC_NONE, FEC_AUTO)
        return None

    def passes_frames(self, function):
        # esw_acl_ingress_lgcy_setup(), esw/acl/ingress_lgcy.c: also if the port has all zeros
        port = function.port
        is_spoofed = port.spoof_check and function.mac != port.mac
        return port.link_state != DISABLE and not is_spoofed


class Mlx5Switchdev(Mlx5):
    """The same in switchdev mode. Its uplink cannot move: mlx5e_fix_features(), en_main.c."""

    name, eswitch = "mlx5-switchdev", "switchdev"

    def check(self, function, what, value):
        # mlx5_eswitch_set_vport_vlan(), _spoofchk() and _trust(), esw/legacy.c;
        # mlx5_eswitch_set_vport_state(), eswitch.c
        refused = what in ("spoof_check", "trust", "link_state") or (what == "vlan" and value[0])
        return super().check(function, what, value) or (EOPNOTSUPP if refused else 0)


class Mlx5InfiniBand(Mlx5):
    """The same with IPoIB links: ipoib_netdev_ops_pf, drivers/infiniband/ulp/ipoib/ipoib_main.c."""

    name, eswitch, pci_class, is_infiniband = "mlx5-infiniband", None, "0x020700", True

    def check(self, function, what, value):
        return 0 if what in ("link_state", "node_guid", "port_guid") else EOPNOTSUPP


class Iavf(Driver):
    """intel/iavf, the driver of the functions of ice and i40e."""

    vf_driver = "iavf"
    locked_errno = EACCES  # iavf_set_mac(), iavf_main.c; ice_can_vf_change_mac()
    link_seconds = 0.05  # iavf_finish_config(), iavf_main.c, registers it from a work queue
    reset_seconds = 0.15  # of iavf, after the physical function has reset it
    resets = ("vlan", "mac")

    def after_set(self, function, what, changes):
        if what in self.resets and (changes or what == "mac"):
            function.busy_until = time.monotonic() + self.reset_seconds
            if what == "mac" and function.port.mac != NO_MAC:
                function.take_mac(function.port.mac)  # iavf_virtchnl_completion(), iavf_virtchnl.c
        yield from ()

    def open(self, function):
        return EBUSY if function.is_busy else 0  # iavf_open(), iavf_main.c

    def close(self, function):
        # iavf_close(), iavf_main.c, may return before the physical function has confirmed it
        yield 0.02
        function.busy_until = max(function.busy_until, time.monotonic() + 0.05)

    def set_own_mac(self, function, mac):
        # iavf_set_mac(): no answer of the physical function
        return EAGAIN if function.is_busy else super().set_own_mac(function, mac)


class Ice(Iavf):
    """intel/ice. ice_set_vf_port_vlan() and __ice_set_vf_mac(), ice_sriov.c, reset the function."""

    name, pf_driver, eswitch = "ice", "ice", "legacy"
    has_dot1ad = True  # ice_is_supported_port_vlan_proto(), ice_sriov.c, in double VLAN mode

    def set(self, function, what, value):
        # __ice_set_vf_mac() returns before it sets pf_set_mac; ice_vfhw_mac_add() stores an address
        # that the function has chosen in the same fields
        if what == "mac" and value == function.port.mac:
            return 0
        return (yield from super().set(function, what, value))

    def wait(self, function, what):
        # ice_check_vf_ready_for_cfg(), ice_vf_lib.c: 40 tries of 20 ms
        if function.adapter.is_resetting:
            yield min(0.8, function.adapter.reset_until - time.monotonic())
        return EINVAL if function.adapter.is_resetting else 0

    def get(self, function):
        failed = yield from self.wait(function, None)  # ice_get_vf_cfg(), ice_sriov.c
        return None if failed else function.port.copy()


class I40e(Iavf):
    """intel/i40e; all functions that are named are in i40e_virtchnl_pf.c."""

    name, pf_driver = "i40e", "i40e"
    has_min_rate = False  # i40e_ndo_set_vf_bw()

    def wait(self, function, what):
        if not function.adapter.is_resetting or what in ("trust", "link_state"):
            return 0
        if function.adapter.reset_until - time.monotonic() > 0.5:
            return EINVAL  # i40e_validate_vf(): its VSI is not rebuilt yet
        yield min(0.3, function.adapter.reset_until - time.monotonic())
        return EAGAIN if function.adapter.is_resetting else 0  # i40e_check_vf_init_timeout()

    def get(self, function):
        yield from ()  # i40e_ndo_get_vf_config() calls i40e_validate_vf()
        return None if function.adapter.is_resetting else function.port.copy()

    def after_set(self, function, what, changes):
        if what == "vlan" and changes:
            yield 0.09  # i40e_ndo_set_vf_port_vlan() calls i40e_vc_reset_vf()
        # i40e_ndo_set_vf_link_state() resets for auto and enable
        resets = what == "link_state" and function.port.link_state != DISABLE
        yield from super().after_set(function, "vlan" if resets else what, changes)


class Iavf61(Ice):
    """ice with the iavf of Linux 6.1, whose iavf_reset_task(), iavf_main.c, detaches the link."""

    name = "iavf-6.1"
    resets = ("vlan", "mac", "trust")  # ice_set_vf_trust(), ice_sriov.c of 6.1

    def is_detached(self, function):
        return function.is_busy

    def close(self, function):
        yield 0.02


class Ixgbe(Driver):
    """intel/ixgbe and intel/ixgbevf."""

    name, pf_driver, vf_driver, speed = "ixgbe", "ixgbe", "ixgbevf", 10000
    has_min_rate = False  # ixgbe_ndo_set_vf_bw(), ixgbe_sriov.c
    locked_errno = EPERM  # ixgbe_set_vf_mac_addr(), ixgbe_sriov.c; ixgbevf_set_mac()

    def check(self, function, what, value):
        if what == "rates" and (not function.adapter.is_up or 0 < value[1] <= 10):
            return EINVAL  # ixgbe_ndo_set_vf_bw()
        return super().check(function, what, value)

    def store(self, function, what, value):
        if (what, value) != ("link_state", ENABLE):  # ixgbe_ndo_set_vf_link_state() only logs
            super().store(function, what, value)

    def open(self, function):
        # ixgbevf_open(), ixgbevf_main.c: IXGBE_ERR_MBX is -5
        return 0 if function.adapter.is_up else EIO


class Bnxt(Driver):
    """broadcom/bnxt; the functions that are named are in bnxt_sriov.c."""

    name, pf_driver, vf_driver, eswitch = "bnxt", "bnxt_en", "bnxt_en", "legacy"
    spoof_check_at_first = 0
    locked_errno = EADDRNOTAVAIL  # bnxt_vf_configure_mac(), bnxt_approve_mac()
    has_dot1ad = True  # bnxt_set_vf_vlan(), with BNXT_FW_CAP_DFLT_VLAN_TPID_PCP
    needs_port_up = True  # bnxt_sriov_configure() returns 0 otherwise

    def get(self, function):
        yield from ()  # bnxt_get_vf_config() leaves the protocol as the kernel has preset it
        port = function.port
        mac = function.mac if port.mac == NO_MAC else port.mac
        return port.copy(vlan=(*port.vlan[:2], DOT1Q), mac=mac)

    def wait(self, function, what):
        yield from ()  # __hwrm_send(), bnxt_hwrm.c, without firmware
        return EBUSY if function.adapter.is_resetting and what != "trust" else 0

    def check(self, function, what, value):
        if what == "vlan" and value[1] and not value[0]:  # bnxt_set_vf_vlan()
            return EINVAL
        return super().check(function, what, value)

    def store(self, function, what, value):
        if what == "vlan" and value[:2] == function.port.vlan[:2]:
            return  # bnxt_set_vf_vlan() does not compare the protocol
        # bnxt_set_vf_trust() ignores the firmware's error, and bnxt_is_trusted_vf() asks it
        if not (what == "trust" and function.adapter.is_resetting):
            super().store(function, what, value)


class Gve(Driver):
    """google/gve, as a machine of the cloud has it: gve_netdev_ops, gve_main.c."""

    name, pf_driver, has_ports, sets_mac = "gve", "gve", False, False


class Ena(Gve):
    """amazon/ena, likewise: ena_netdev_ops, ena_netdev.c."""

    name, pf_driver = "ena", "ena"


DETACHED = ENODEV
DRIVERS = {kind.name: kind for kind in (Mlx5, Mlx5Switchdev, Ice, I40e, Iavf61, Ixgbe, Bnxt)}
OTHER_DRIVERS = {Mlx5InfiniBand.name: Mlx5InfiniBand}  # whose functions are not of Ethernet
CLOUD_DRIVERS = {kind.name: kind for kind in (Gve, Ena)}  # without SR-IOV
