# SPDX-License-Identifier: Apache-2.0
"""The objects of k8s/examples/af-xdp.yaml, and a packet for its receiver."""

import socket
import struct

import yaml

from procs import ROOT

PORT = 9000


def objects(node="worker-8"):
    """By kind. The claim steers nothing, because netdevsim takes no n-tuple rules: the sender
    chooses the queue."""
    text = (ROOT / "k8s/examples/af-xdp.yaml").read_text().replace("worker-8", node)
    found = {each["kind"]: each for each in yaml.safe_load_all(text)}
    assert parameters_of(found)["rxQueue"].pop("podEndpoint")["port"] == PORT
    return found


def parameters_of(found):
    (config,) = found["ResourceClaimTemplate"]["spec"]["spec"]["devices"]["config"]
    return config["opaque"]["parameters"]


def frame(text):
    """A UDP datagram, without checksums."""
    udp = struct.pack("!4H", 1024, PORT, 8 + len(text), 0) + text.encode()
    addresses = socket.inet_aton("198.51.100.1") + socket.inet_aton("198.51.100.2")
    ip = struct.pack("!BxH4xBB2x", 0x45, 20 + len(udp), 64, socket.IPPROTO_UDP) + addresses
    return bytes.fromhex("020000000002 020000000001 0800") + ip + udp
