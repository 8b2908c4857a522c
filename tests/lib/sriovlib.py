# SPDX-License-Identifier: Apache-2.0
"""Real adapters with SR-IOV: what sysfs and ip(8) say of them, and traffic between their virtual
functions."""
import contextlib
import functools
import json
import os
import pathlib
import re
import struct
import subprocess

import procs

PCI = pathlib.Path("/sys/bus/pci/devices")
ETHERNET = 0x0200


def ip(*args, netns=None):
    argv = ["ip"] + (["-n", netns] if netns else []) + [str(a) for a in args]
    result = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{' '.join(argv)}: {result.stderr}"
    return result.stdout


def pfs():
    """Their PCI addresses."""
    if not PCI.exists():
        return []
    return sorted(d.name for d in PCI.iterdir() if (d / "sriov_totalvfs").exists()
                  and int((d / "class").read_text(), 16) >> 8 == ETHERNET)


def link_of(addr):
    """The name of a function's link, None if it is not on the host."""
    try:
        names = os.listdir(PCI / addr / "net")
    except FileNotFoundError:
        return None
    return names[0] if names else None


def has_carrier(addr):
    return (PCI / addr / "net" / link_of(addr) / "carrier").read_text() == "1\n"


def vfs_of(pf):
    """Addresses of its virtual functions, by index."""
    found = {}
    for entry in (PCI / pf).glob("virtfn*"):
        found[int(entry.name.removeprefix("virtfn"))] = os.path.basename(os.readlink(entry))
    return [found[index] for index in sorted(found)]


def set_count(pf, count):
    path = PCI / pf / "sriov_numvfs"
    if int(path.read_text()) != count:
        if count:
            path.write_text("0")
        path.write_text(str(count))


def device_name(addr):
    return addr.replace(":", "-").replace(".", "-")


def vlan_of(pf, index):
    link, = json.loads(ip("-d", "-j", "link", "show", link_of(pf)))
    return link["vfinfo_list"][index].get("vlan_list", [{}])[0].get("vlan", 0)


def announce(addresses):
    """A function's driver reports the link's address to its physical function when it is reset. That message can be
    lost while the physical function is reset itself; the address is reported again when the link is opened. Only
    after that are the physical functions compared."""
    def missing():
        links = json.loads(ip("-d", "-j", "link"))
        return [addr for pf in pfs() for link in links if link.get("parentdev") == pf
                for addr, vf in zip(vfs_of(pf), link.get("vfinfo_list", []))
                if addr in addresses and link_of(addr) and not int(vf["address"].replace(":", ""), 16)]
    for addr in missing():
        ip("link", "set", link_of(addr), "up")
        ip("link", "set", link_of(addr), "down")
    procs.wait_for(lambda: not missing(), 20, "the physical functions' knowing their functions' addresses")


def settled(link):
    """Without what the wire decides, and without permaddr: igbvf calls the address permanent that it has
    when it is reset."""
    link = {key: value for key, value in link.items()
            if key not in ("operstate", "stats", "stats64", "qdisc", "permaddr")}
    link["flags"] = sorted(set(link["flags"]) - {"LOWER_UP", "NO-CARRIER"})
    link["altnames"] = sorted(link.get("altnames", []))
    return link


def _show(*command):
    return subprocess.run(command, capture_output=True, text=True, check=False)


def negotiation(link):
    """What the port offers to the other end of its wire."""
    shown = _show("ethtool", link).stdout
    return re.findall(r"Auto-negotiation: .*", shown), re.findall(r"Advertised link modes:[^:]*\n", shown)


@functools.cache
def _json_options():
    """Those for which this version of ethtool(8) prints JSON."""
    every = "-k", "-g", "-l", "-c", "-a", "-x", "--show-fec", "--show-priv-flags"
    return [option for option in every if "bad command line" not in _show("ethtool", "--json", option, "lo").stderr]


def adapters():
    """link -> what ethtool(8) and devlink(8) say of its driver and its port, in JSON."""
    found = {}
    for option in _json_options():
        for entry in json.loads(_show("ethtool", "--json", option, "*").stdout or "[]"):
            found.setdefault(entry.pop("ifname"), {})[option] = entry
    devices, ports = (json.loads(_show("devlink", "-j", what, "show").stdout or "{}").get(what, {}) for what in ("dev", "port"))
    for handle, port in ports.items():
        found.setdefault(port.get("netdev"), {})["devlink"] = port, devices.get(handle.rpartition("/")[0])
    return found


def snapshot():
    """All that `ip -d link`, `ip addr`, ethtool(8) and devlink(8) say of every device, but for what the wire decides."""
    of_adapters = adapters()
    links = {link["ifname"]: {**settled(link), "adapter": of_adapters.get(link["ifname"])}
             for link in json.loads(ip("-d", "-j", "link")) if not link["ifname"].startswith(("veth", "labbr"))}
    addresses = {}
    for link in json.loads(ip("-d", "-j", "addr")):
        if link["ifname"] in links:
            addresses[link["ifname"]] = [
                {key: value for key, value in a.items() if key not in ("tentative", "protocol")}
                for a in link["addr_info"] if a.get("scope") != "link"]
    return links, addresses


def bind(addr, driver):
    """Gives a function to another driver, or back to its own: driver is None then."""
    device = PCI / addr
    if (device / "driver").exists():
        (device / "driver/unbind").write_text(addr)
    (device / "driver_override").write_text(driver or "\n")
    pathlib.Path("/sys/bus/pci/drivers_probe").write_text(addr)
    bound = procs.wait_for(lambda: (device / "driver").exists() and os.path.basename(os.readlink(device / "driver")),
                           20, f"a driver of {addr}")
    assert driver in (None, bound), bound
    return bound


# Status bits, correctable and not, and what the kernel logs when it is done with the error.
PCI_ERRORS = {"correctable": (0, 0x40, b"severity=Correct"), "nonfatal": (0x4000, 0, b"device recovery ")}


def inject_error(addr, kind):
    """A PCI error of this function: struct aer_error_inj of the kernel's drivers/pci/pcie/aer_inject.c. Returns whether the
    kernel has recovered the function, which depends on its version."""
    domain, bus, device, function = (int(part, 16) for part in re.split("[:.]", addr))
    uncorrectable, correctable, end = PCI_ERRORS[kind]
    log = os.open("/dev/kmsg", os.O_RDONLY | os.O_NONBLOCK)
    last = b""

    def is_done():
        nonlocal last
        with contextlib.suppress(BlockingIOError):
            while end not in last:
                last = os.read(log, 8192)
        return end in last
    try:
        os.lseek(log, 0, os.SEEK_END)
        with open("/dev/aer_inject", "wb", buffering=0) as injector:
            injector.write(struct.pack("=3Bx7I", bus, device, function, uncorrectable, correctable, 0, 0, 0, 0, domain))
        procs.wait_for(is_done, 20, f"the end of the {kind} error of {addr}")
        return b"recovery failed" not in last
    finally:
        os.close(log)


def reaches(via, address, tries=1):
    """Whether a ping is answered; via: the command that enters the namespace."""
    return subprocess.run([*via, "/bin/busybox", "ping", "-c", str(tries), "-W", "1", address],
                          capture_output=True, check=False).returncode == 0
