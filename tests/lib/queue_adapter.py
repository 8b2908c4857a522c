# SPDX-License-Identifier: Apache-2.0
"""Gives a link RSS tables and n-tuple rules, for the programs that are started by `via`.

The link is real, and so are its queues. Only these requests of ioctl(SIOCETHTOOL) are answered
here, as net/ethtool/ioctl.c and the drivers named below do.
"""

import struct
from errno import EINVAL, ENOENT, ENOSPC, EOPNOTSUPP

from syscall_trap import Trap

SIOCETHTOOL = 0x8946
GFLAGS, GRXRINGS, GRSSH, SRSSH = 0x25, 0x2D, 0x46, 0x47
RULE_COUNT, RULE_GET, RULE_ALL, RULE_DELETE, RULE_INSERT = range(0x2E, 0x33)
FLAG_NTUPLE, LOC_SPECIAL, LOC_ANY = 1 << 27, 0x80000000, 0xFFFFFFFF
# offsets in struct ethtool_rxnfc, and in its struct ethtool_rx_flow_spec
DATA, SPEC, COUNT, LOCATIONS = 8, 16, 184, 188
SPEC_SIZE, VALUES, MASKS, COOKIE, LOCATION = 168, 4, 76, 152, 160
IPV4_USER_FLOW, FLOW_EXT, IP_VERSION, PROTOCOL = 0x0D, 0x80000000, 13, 14
FLOW_RSS, RXFH_SIZE = 0x20000000, 24


def as_it_was_given(spec):
    """mlx5e_ethtool_get_flow()"""
    return spec


def with_more_bits(spec):
    """Of ixgbe_get_ethtool_fdir_entry(), ice_get_ethtool_fdir_entry() and bnxt_grxclsrule()."""
    spec = bytearray(spec)
    (kind,) = struct.unpack_from("=I", spec)
    struct.pack_into("=I", spec, 0, kind | FLOW_EXT)
    if kind == IPV4_USER_FLOW:
        spec[MASKS + IP_VERSION] = spec[VALUES + PROTOCOL] = 0xFF
    return bytes(spec)


class QueueAdapter:
    def __init__(self, directory, name, queues):
        self.name, self.queues = name, queues
        self.table = self.default_table()
        self.is_default = True  # not IFF_RXFH_CONFIGURED
        self.contexts = {}  # RSS context -> its table, as after `ethtool -X context new`
        self.context_of = {}  # location of a rule -> its RSS context
        self.rules = {}  # location -> struct ethtool_rx_flow_spec
        self.inserted = []  # the same, as they were asked for
        self.has_ntuple, self.size = True, 16
        self.places = False  # the driver chooses locations: bnxt_srxclsrlins()
        self.shown = as_it_was_given
        self.requests = 0
        self.refusals = {}  # command -> errno
        self.before = {}  # command -> what is called first
        self.trap = Trap(directory, self._handle)
        self.via = self.trap.via

    def default_table(self):
        return [entry % self.queues for entry in range(128)]

    def reset(self):
        """gve_teardown_device_resources(), and the start of any driver."""
        self.rules.clear()
        self.table, self.is_default = self.default_table(), True

    def targets(self):
        """{location: queue}"""
        return {at: struct.unpack_from("=Q", spec, COOKIE)[0] for at, spec in self.rules.items()}

    def _handle(self, call):
        yield from ()
        if call.name != "ioctl" or call.arguments[1] & 0xFFFFFFFF != SIOCETHTOOL:
            return None
        if call.text(call.arguments[2]) != self.name:
            return None
        (at,) = struct.unpack("P", call.read(call.arguments[2] + 16, struct.calcsize("P")))

        def get(offset, form):
            return struct.unpack(form, call.read(at + offset, struct.calcsize(form)))

        def put(offset, form, *values):
            call.write(at + offset, struct.pack(form, *values))

        (command,) = get(0, "=I")
        self.requests += 1
        self.before.get(command, lambda: None)()
        if command in self.refusals:
            return -self.refusals[command]
        if command == GFLAGS:
            put(4, "=I", FLAG_NTUPLE * self.has_ntuple)
        elif command == GRXRINGS:
            put(DATA, "=Q", self.queues)
        elif command in (GRSSH, SRSSH):
            return self._rss(command, get, put)
        elif RULE_COUNT <= command <= RULE_INSERT:
            return self._rules(command, get, put) if self.has_ntuple else -EOPNOTSUPP
        else:
            return None
        return 0

    def _rss(self, command, get, put):
        context, size = get(4, "=II")
        if context and (command == SRSSH or context not in self.contexts):
            return -ENOENT
        if command == GRSSH:
            table = self.contexts[context] if context else self.table
            put(8, "=II", len(table), 0)
            if size:
                put(RXFH_SIZE, f"={size}I", *table)
            return 0
        table = list(get(RXFH_SIZE, f"={size}I")) if size else self.default_table()
        if max(table) >= self.queues:
            return -EINVAL
        self.table, self.is_default = table, not size
        return 0

    def _rules(self, command, get, put):
        if command == RULE_COUNT:
            put(DATA, "=Q", self.size | LOC_SPECIAL if self.places else 0)
            put(COUNT, "=I", len(self.rules))
            return 0
        if command == RULE_ALL:
            put(DATA, "=Q", len(self.rules) if self.places else self.size)
            put(COUNT, f"=I{len(self.rules)}I", len(self.rules), *self.rules)
            return 0
        (spec,), (location,) = get(SPEC, f"{SPEC_SIZE}s"), get(SPEC + LOCATION, "=I")
        if command == RULE_INSERT:
            return self._insert(spec, location, get(COUNT, "=I")[0], put)
        if location not in self.rules:
            return -ENOENT
        if command == RULE_GET:
            put(SPEC, f"{LOCATION}s", self.shown(self.rules[location]))
            if get(SPEC, "=I")[0] & FLOW_RSS:
                put(COUNT, "=I", self.context_of[location])  # rss_context is in a union with it
        else:
            del self.rules[location]
        return 0

    def _insert(self, spec, location, context, put):
        self.inserted.append(spec)
        if (location == LOC_ANY) != self.places or (not self.places and location >= self.size):
            return -EINVAL
        if self.places:
            location = next((at for at in range(self.size) if at not in self.rules), None)
            if location is None:
                return -ENOSPC
        self.rules[location], self.context_of[location] = spec, context
        put(SPEC + LOCATION, "=I", location)
        return 0
