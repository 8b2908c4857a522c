# SPDX-License-Identifier: Apache-2.0
"""Follows docs/host.md on a SystemdNode where netclaim is installed."""

import json
import re

import doc_commands
from procs import ROOT

PAGE = "docs/host.md"
OUTSIDE = "203.0.113.1"  # behind the router
# The LAN of the page. The node is a network namespace of its own, and the router is one in it.
LAN = f"""set -e
ip netns add router
ip link add uplink up type veth peer name wire netns router
ip -n router address add 192.168.1.1/24 dev wire
ip -n router address add {OUTSIDE} dev lo
ip -n router link set lo up
ip -n router link set wire up
ip address add 192.168.1.10/24 dev uplink
ip route add default via 192.168.1.1
"""


def follow(node, page=PAGE, bindir="/usr/bin"):
    """Runs the commands after the section Install, up to the ping, with the checkout hidden."""

    def shell(script):
        return node.run("bash", "-c", f"cd /\nPATH={bindir}:$PATH\nexec 2>&1\n{script}")

    node.run("mount", "-t", "tmpfs", "tmpfs", ROOT)
    shell(LAN)
    blocks = [block for block in doc_commands.read(page) if not block.where.endswith(", Install")]
    assert any(" ping " in block.script and "bytes from" in block.output for block in blocks)
    to_ping = [re.sub(r"(?s)<<'END'.*?\nEND", "", block.script) for block in blocks[:2]]
    assert " ping " in to_ping[-1] and len("".join(to_ping).splitlines()) <= 4, "and one to install"
    doc_commands.run(blocks, shell)
    shell("! ping -c 1 -W 1 $(statctl allocations | grep -o '192[0-9.]*')")
    shell(f"ip netns exec web:lan ping -c 1 {OUTSIDE}")
    shell(f"ip netns exec router ping -c 1 192.168.1.10 && ping -c 1 {OUTSIDE}")

    node.run("systemctl", "stop", "netclaim@web:lan")
    assert node.show("web", "ActiveState") == "inactive"
    assert json.loads(shell("statctl -o json allocations"))["allocations"] == []
