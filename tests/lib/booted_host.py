# SPDX-License-Identifier: Apache-2.0
"""The host and the LAN of docs/host.md. The host's disk and the LAN outlast a boot.

    client 203.0.113.2 ── 203.0.113.1 router 192.168.1.1 ── uplink 192.168.1.10 host

    pytestmark = booted_host.MARKS

    def test_power_cut(host):  # the fixture is in conftest.py
        host.configure(FIXED)
        host.add_service("web")
        host.start("web")
        host.cut_power()
        host.boot()
        assert host.wait_address("web") == "192.168.1.53"

The host is a SystemdNode. So all its boots have this machine's boot ID, and a power cut loses no
data that a program has written.
"""

import contextlib
import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

import doc_commands
import real_lan
from nsfd import Netns
from procs import BUILD, ROOT, wait_for
from systemd_node import SystemdNode

MARKS = [
    pytest.mark.needs_root,
    pytest.mark.slow,
    pytest.mark.skipif("asan" in BUILD.name, reason="a sanitized build runs in no sandbox"),
]

PAGE = "docs/host.md"
ROUTER, HOST = "192.168.1.1", "192.168.1.10"
OUTSIDE, CLIENT = "203.0.113.1", "203.0.113.2"  # the router's other side
UPLINK_MAC = "52:54:00:00:01:10"

# networks, for Host.configure()
FIXED = {"address": "192.168.1.53/24", "gateway": ROUTER}
RANGE = {"subnet": "192.168.1.0/24", "range": "192.168.1.200-239", "gateway": ROUTER}
DHCP = {"dhcp": True}

# Debian's own units would also apply this machine's other files, and empty directories.
EARLY_BOOT = """[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=systemd-sysusers
ExecStart=-systemd-tmpfiles --create --boot netclaim.conf
"""


def configuration(*networks):
    """The text of config.yaml. A network without a name is `lan`."""
    config = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig"}
    config["metadata"] = {"name": "this-host"}
    config["spec"] = {"networks": [{"name": "lan"} | network for network in networks]}
    return json.dumps(config)


def service_recipe(name, network="lan", page=PAGE):
    """The page's commands that write the service `web`, for this name, and one that enables it."""
    script = doc_commands.read(page, "Put a service into the network")[0].script
    script = re.split(r"(?m)^systemctl (?:start|enable)", script)[0]
    script = re.sub(r"\blan\b", network, re.sub(r"\bweb\b", name, script))
    if "[Install]" in script:
        return f"{script}systemctl --no-reload enable {name}\n"
    return f"{script}systemctl --no-reload add-wants multi-user.target {name}\n"


class Lan:
    """The router, with the bridge `lan` and its port `wire` to the host, and a client behind it.
    It has what real_lan.py describes."""

    def __init__(self, directory):
        self.router, self.client = Netns(), Netns()
        self.leases, self.log = directory / "leases", directory / "dnsmasq.log"
        self.log.touch()
        self.dnsmasq = None
        for command in (
            "link add lan address 52:54:00:00:01:01 up type bridge",
            f"link add wan up type veth peer name eth0 netns {self.client.path}",
            f"address add {ROUTER}/24 dev lan",
            f"address add {OUTSIDE}/24 dev wan",
            "link set lo up",
        ):
            self.router.ip(command)
        self.router.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        self.client.ip("link set eth0 up")
        self.client.ip(f"address add {CLIENT}/24 dev eth0")
        self.client.ip(f"route add default via {OUTSIDE}")
        self.others = contextlib.ExitStack()
        self.router.ip("address add fe80::1/64 dev lan nodad")
        real_lan.add_second_server(self.others, self.router, {"lan": ROUTER})
        real_lan.furnish_router(self.others, self.router, "lan", ROUTER)

    def close(self):
        self.others.close()
        self.stop_serving()
        self.router.close()
        self.client.close()

    def set_carrier(self, is_on):
        self.router.ip(f"link set wire {'up' if is_on else 'down'}")

    def serve(self, *options):
        """Starts or restarts the router's DHCP and DNS server, with more options of dnsmasq."""
        self.stop_serving()
        argv = ["/usr/sbin/dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file="]
        argv += ["--user=root", "--no-resolv", "--no-hosts", "--no-ping", "--log-facility=-"]
        argv += ["--dhcp-authoritative", "--dhcp-range=192.168.1.100,192.168.1.150,2m"]
        argv += [f"--dhcp-leasefile={self.leases}", *options]
        starts = self.dhcp_log().count("DHCP, IP range")
        with open(self.log, "ab") as log:
            self.dnsmasq = subprocess.Popen(self.router.inside(*argv), stdout=log, stderr=log)
        wait_for(lambda: self.dhcp_log().count("DHCP, IP range") > starts, 10, self.dhcp_log)

    def stop_serving(self):
        if self.dnsmasq:
            self.dnsmasq.terminate()
            self.dnsmasq.wait()
            self.dnsmasq = None

    def dhcp_log(self):
        return self.log.read_text()

    def answers(self, address, sender=None):
        """Whether it answers a ping from the router, or from another sender such as self.client."""
        argv = (sender or self.router).inside("ping", "-n", "-c", "1", "-W", "0.5", address)
        return subprocess.run(argv, capture_output=True, check=False).returncode == 0

    def mac_at(self, address):
        """The MAC address that answers a new ARP request and a ping, or None."""
        self.router.ip(f"neighbour flush to {address}")
        if not self.answers(address):
            return None
        neighbours = json.loads(self.router.ip(f"-json neighbour show to {address}"))
        return neighbours[0].get("lladdr") if neighbours else None


class Host:
    """It is off at first, and has no netclaim. system: the root directory of its Debian."""

    SECONDS_TO_ANSWER = 20

    def __init__(self, system="/"):
        self.directory = Path(tempfile.mkdtemp(prefix="netclaim-host-"))
        self.system, self.node, self.netns = system, None, None
        self.lan = Lan(self.directory)
        self.journals = []  # of the boots that have ended
        self.installed = self.directory / "installed"  # is copied to the disk at the first boot
        units = self.installed / "etc/systemd/system"
        (units / "sysinit.target.wants").mkdir(parents=True)
        (units / "early-boot.service").write_text(EARLY_BOOT)
        (units / "sysinit.target.wants/early-boot.service").symlink_to("../early-boot.service")
        (self.installed / "etc/machine-id").write_text("0123456789abcdef0123456789abcdef\n")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.is_on:
            self.cut_power()
        self.lan.close()
        print(*self.journals[-2:], self.lan.dhcp_log()[-4000:], sep="\n")
        shutil.rmtree(self.directory)

    @property
    def is_on(self):
        return self.node is not None

    def install_files(self):
        """Before the first boot: `make install`, with netclaim.target enabled."""
        argv = ["make", "-s", "install", f"DESTDIR={self.installed}", f"BUILD={BUILD.name}"]
        subprocess.run(argv, cwd=ROOT, check=True)
        wants = self.installed / "etc/systemd/system/multi-user.target.wants"
        wants.mkdir()
        (wants / "netclaim.target").symlink_to("/usr/lib/systemd/system/netclaim.target")

    def install_package(self, path):
        """Installs or updates a Debian package on the running host."""
        shutil.copy(path, self.path("/tmp/package.deb"))
        self.sh("dpkg --no-triggers --install /tmp/package.deb")

    def boot(self, carrier=True, uplink=True):
        """Returns at basic.target, while the enabled units start. For what is missing at first,
        call lan.set_carrier() or add_uplink() later."""
        self.netns = Netns()
        if uplink:
            self.add_uplink(carrier)
        self.node = SystemdNode(self.directory, self.system, self.netns, keeps_disk=True)

    def add_uplink(self, carrier=True):
        """With a static address, which does not wait for the carrier."""
        peer = f"name uplink address {UPLINK_MAC} netns {self.netns.path}"
        self.lan.router.ip(f"link add wire master lan type veth peer {peer}")
        self.lan.set_carrier(carrier)
        self.netns.ip("link set uplink up")
        self.netns.ip(f"address add {HOST}/24 dev uplink")
        self.netns.ip(f"route add default via {ROUTER}")

    def set_carrier(self, is_on):
        self.lan.set_carrier(is_on)

    def flush_disk(self):
        """Makes the files that the test has written outlast a power cut. Here they always do."""

    def journal(self):
        return self.node.journal()

    def cut_power(self):
        self.journals.append(self.journal())
        self._turn_off()

    def shut_down(self):
        self.journals.append(self.journal())
        self.sh("systemctl start --no-block poweroff.target", check=False)
        wait_for(lambda: self.node.outside.poll() is not None, 20, "the end of the shutdown")
        self._turn_off()

    def _turn_off(self):
        self.node.close()
        if "wire" in self.lan.router.links():
            self.lan.router.ip("link delete wire")
        self.netns.close()
        self.node = self.netns = None

    def sh(self, script, check=True):
        """Runs a script on the host and returns its standard output."""
        return self.node.run("bash", "-ec", script, check=check)

    def path(self, path):
        """A file of the running host, as this process can open it."""
        return Path(f"/proc/{self.node.pid}/root{path}")

    def write_configuration(self, *networks):
        self.path("/etc/netclaim/config.yaml").write_text(configuration(*networks))

    def configure(self, *networks):
        self.write_configuration(*networks)
        self.sh("systemctl restart netclaim.target")

    def add_service(self, name="web", network="lan", page=PAGE):
        """Writes and enables it as the page says, and does not start it."""
        self.sh(service_recipe(name, network, page) + "systemctl daemon-reload")

    def start(self, *names):
        """Without waiting, as a boot does."""
        self.sh(f"systemctl start --no-block {' '.join(names)}")

    def address(self, name="web"):
        """The address at which the router reaches the running service, or None."""
        pid = self.sh(f"systemctl show --value --property=MainPID {name}").strip()
        if pid == "0":
            return None
        words = self.sh(f"nsenter -t {pid} -n ip -br -4 address show net1", check=False).split()
        address = words[2].partition("/")[0] if len(words) > 2 else None
        return address if address and self.lan.mac_at(address) else None

    def wait_address(self, name="web", timeout=20):
        return wait_for(lambda: self.address(name), timeout, f"an answer of the service {name}")
