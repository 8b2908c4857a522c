# SPDX-License-Identifier: Apache-2.0
"""Servers that listen on all addresses of the pod: avahi, minidlna, dnsmasq and iperf3."""

import contextlib
import json
import re
import socket
import struct

import pytest

import workloads
from datagrams import udp_socket
from procs import patient, wait_for
from world import UPLINK

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.second_tier("programs in pods")]

FAMILIES = (socket.AF_INET, socket.AF_INET6)
RECORD_TYPES = (1, 28)  # A and AAAA
MDNS_GROUPS, MDNS_PORT = ("224.0.0.251", "ff02::fb"), 5353
SSDP = ("239.255.255.250", 1900)
SEARCH = (
    "M-SEARCH * HTTP/1.1\r\nHOST: 239.255.255.250:1900\r\n"
    'MAN: "ssdp:discover"\r\nMX: 1\r\nST: urn:schemas-upnp-org:device:MediaServer:1\r\n\r\n'
)
AVAHI = """
[server]
host-name=printer
enable-dbus=no
[publish]
publish-aaaa-on-ipv4=no
"""
MINIDLNA = """
friendly_name=Films
port=8200
media_dir=/run/media
db_dir=/run/database
log_dir=/run
inotify=no
"""
NAS, LEASED = "192.0.2.20", "192.0.2.120"


def dns_query(name, family=0):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    header = struct.pack("!6H", 1, 0x100, 1, 0, 0, 0)  # one question, recursion desired
    return header + labels + struct.pack("!BHH", 0, RECORD_TYPES[family], 1)


def has_record(answer, address):
    """Whether the DNS message has a record whose data is this address."""
    data = socket.inet_pton(FAMILIES[":" in address], address)
    return struct.pack("!H", len(data)) + data in answer


def ask_group(client, family, request, group):
    """Repeats the request, as multicast clients do. Returns the first answer and its source."""
    with udp_socket(client.namespace, family, client.addresses[family]) as caller:
        caller.settimeout(0.5)

        def ask():
            caller.sendto(request, group)
            with contextlib.suppress(TimeoutError):
                answer, (source, *_) = caller.recvfrom(2048)
                return answer, source

        return wait_for(ask, 5, f"an answer from {group}")


def connect(client, kind, address, port):
    family = int(":" in address)
    with client.namespace.entered():
        caller = socket.socket(FAMILIES[family], kind)
    caller.settimeout(patient(3))
    caller.bind((client.addresses[family], 0))
    caller.connect((address, port))
    return caller


def exchange_by_tcp(client, address, port, request):
    with connect(client, socket.SOCK_STREAM, address, port) as caller:
        caller.sendall(request)
        caller.shutdown(socket.SHUT_WR)
        with caller.makefile("rb") as stream:
            return stream.read()


def test_avahi_answers_for_its_name(site, routing):
    pod = site.pod(routing)
    container = site.container(pod)
    config = container.write("avahi.conf", AVAHI)
    avahi = container.start(
        f"avahi-daemon --no-drop-root --no-chroot --no-rlimits -f {config}", "startup complete"
    )

    def check():
        for family, own in enumerate(pod.lan):
            group = MDNS_GROUPS[family], MDNS_PORT
            answer, _ = ask_group(
                site.lan_client, family, dns_query("printer.local", family), group
            )
            assert has_record(answer, own)
            assert not has_record(answer, pod.addresses[family])
            assert f"Withdrawing address record for {own}" not in avahi.log

    site.verify(check)


def test_minidlna_is_found_by_ssdp(site, routing):
    pod = site.pod(routing)
    container = site.container(pod)
    (container.directory / "media").mkdir()
    config = container.write("minidlna.conf", MINIDLNA)
    container.start(f"minidlnad -S -f {config} -P /run/minidlna.pid")
    own = pod.lan[0]

    def check():
        answer, source = ask_group(site.lan_client, 0, SEARCH.encode(), SSDP)
        assert source == own
        assert f"LOCATION: http://{own}:8200/rootDesc.xml" in answer.decode()
        request = f"GET /rootDesc.xml HTTP/1.1\r\nHost: {own}:8200\r\n\r\n".encode()
        for client in site.clients:
            assert b"<friendlyName>Films<" in exchange_by_tcp(client, own, 8200, request)

    site.verify(check)


def test_dnsmasq_serves_names_and_leases(net_admin, site, routing):
    pod = site.pod(routing)
    site.container(pod).start(
        "dnsmasq --keep-in-foreground --log-facility=- --user=root --group=root --no-resolv"
        f" --no-hosts --host-record=nas.example,{NAS} --dhcp-range={LEASED},{LEASED} --no-ping"
        " --dhcp-leasefile=/run/leases",
        "started",
    )
    host = site.container(site.world.host)
    query = dns_query("nas.example")

    def check():
        for client in site.clients:
            for own in pod.lan:
                with connect(client, socket.SOCK_DGRAM, own, 53) as caller:
                    caller.send(query)
                    assert has_record(caller.recv(512), NAS)
                framed = struct.pack("!H", len(query)) + query
                assert has_record(exchange_by_tcp(client, own, 53, framed), NAS)
        output = host.run(f"busybox udhcpc -f -q -n -i {UPLINK} -s /bin/true")
        assert f"lease of {LEASED} obtained from {pod.lan[0]}" in output

    site.verify(check)


class Iperf:
    """A server in the pod, and a container for each client."""

    def __init__(self, site, pod, options=""):
        self.server = site.container(pod).start(f"iperf3 --server --forceflush {options}")
        self.containers = {c.namespace: site.container(c.namespace) for c in site.clients}
        self.runs = 0

    def measure(self, client, address, options=""):
        """Sends in both directions. The server closes its port between two runs."""
        source = client.addresses[":" in address]
        for direction in "", "--reverse":
            self.runs += 1
            self.server.wait_log(re.escape(f"(test #{self.runs})"))
            output = self.containers[client.namespace].run(
                f"iperf3 --json --client {address} --bind {source} --connect-timeout 5000"
                f" --bytes 1M --length 1000 --bitrate 100M {direction} {options}"
            )
            result = json.loads(output)
            assert "error" not in result
            assert result["end"]["sum_received"]["bytes"] > 0


def test_iperf3_by_tcp_and_udp(site, routing):
    pod = site.pod(routing)
    iperf = Iperf(site, pod)

    def check():
        for own in pod.lan:
            iperf.measure(site.lan_client, own, "--udp")
            for client in site.clients:
                iperf.measure(client, own)

    site.verify(check)


@pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])
def test_bound_iperf3_by_udp(site, routing, family):
    """The server connects its UDP socket, which fixes the source before it sends a packet."""
    pod = site.pod(routing)
    iperf = Iperf(site, pod, f"--bind {pod.lan[family]}")

    def check():
        for client in site.clients:
            iperf.measure(client, pod.lan[family], "--udp")

    site.verify(check)


@pytest.mark.in_vm
def test_iperf3_by_sctp(site, routing):
    """The server offers the addresses of both eth0 and net1 for each association."""
    workloads.load_module("sctp")
    pod = site.pod(routing)
    iperf = Iperf(site, pod)

    def check():
        for client in site.clients:
            iperf.measure(client, pod.lan[0], "--sctp")

    site.verify(check)
