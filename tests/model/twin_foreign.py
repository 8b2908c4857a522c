# SPDX-License-Identifier: Apache-2.0
"""What a program in a running pod has added. netclaim must neither change it nor depend on it.

The twin does not have it, so a view leaves out each line with one of MARKS.
"""

from world import configure

MARKS = ("203.0.113.", "2001:db8:113:", "foreign")
# 112 is the protocol of netclaim's own routes and rules, and 100 a table that claims use.
IN_POD = (
    "rule add priority 50 to 203.0.113.0/24 table 4242 protocol 112",
    "-6 rule add priority 50 to 2001:db8:113::/48 table 4242 protocol 112",
    "route add 203.0.113.128/26 dev eth0 table 100 protocol 112",
    "address add 203.0.113.78/32 dev lo scope host",
)
ON_LINK = (
    "link property add dev net1 altname foreign",  # shows that it is still the same link
    "address add 203.0.113.77/32 dev net1 scope link",
    "route add 203.0.113.0/26 dev net1 protocol 112",
    "route add default via 203.0.113.1 dev net1 onlink table 4242",
)
SHOW = "ip rule; ip -6 rule; ip route show table all; ip -o address; ip link; nft list tables"


def is_foreign(line):
    return any(mark in line for mark in MARKS)


class ForeignObjects:
    def __init__(self, pod):
        self.pod = pod
        for command in IN_POD:
            pod.ip(command)
        pod.run("nft", "add table inet foreign")
        self.of_pod = self._present()
        self.of_link = set()
        self._add_to_link()

    def _present(self):
        lines = self.pod.run("sh", "-c", SHOW).replace(" linkdown", "").splitlines()
        return {" ".join(line.split()) for line in lines if is_foreign(line)}

    def _add_to_link(self):
        """The link may be lost just now."""
        try:
            configure(self.pod, *ON_LINK)
        except AssertionError:
            self.of_link = set()
        else:
            self.of_link = self._present() - self.of_pod

    def missing(self):
        """A repair gives the pod a new link, which then gets the objects, too."""
        present = self._present()
        if "altname foreign" not in present:
            self._add_to_link()
            return sorted(self.of_pod - present)
        return sorted((self.of_pod | self.of_link) - present)
