#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Writes the seeds that are not texts, beside this file. Those named regression-* are left alone.

What a target makes of its input is said at the top of its source.
"""
import json
import pathlib
import struct

import msgpack

HERE = pathlib.Path(__file__).resolve().parent
GOLDEN = HERE.parent / "golden"
UID, POD_UID, SHARE = "5f1c1f6e-7d0c-4c5f-9c5b-3f1f0a5b8a11", "0c8b6e1a-5a39-4d5b-8d3f-0d8f3f6b2c44", "share-1"
DRIVER = "networkdriver.cilium.io"


def write(target, name, data):
    path = HERE / "seeds" / target / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)


# --- MessagePack ----------------------------------------------------------------------------------

CONFIG = {"podIfName": "net1", "vlan": 7, "interfaceSysctlIPv4": {"arp_filter": "1"},
          "interfaceSysctlIPv6": {"disable_ipv6": "0"}, "neighborSysctlIPv4": {"gc_stale_time": "61"},
          "interface": {"mtu": 9000, "addrGenMode": "eui64", "addresses": [{"address": "10.0.0.2/24", "noDAD": True}],
                        "vrf": {"name": "red", "table": 10}},
          "routes": [{"destination": "default", "gateway": "10.0.0.1"}], "rules": [{"source": "10.0.0.0/24", "table": 10}],
          "neighbors": [{"destination": "10.0.0.1", "hardwareAddr": "02:00:00:00:00:01"}],
          "ethtool": {"features": {"rx-gro": False}, "rings": {"rx": 512}, "fec": ["rs"]},
          "bond": {"mode": "balance-xor", "miimon": "100", "xmitHashPolicy": "layer3+4"},
          "vf": {"qos": 3, "trust": True, "linkState": "auto"}}
DEVICE = {"name": "dummy0", "ifName": "dummy0", "kernelIfName": "dummy0", "state": {"Name": "dummy0"},
          "attributes": {"kind": {"string": "dummy"}, "numa": {"int": 1}}, "capacity": {"mac": {"value": "1"}},
          "allowMultipleAllocations": True}
ALLOCATION = {"device": DEVICE, "claimUID": UID, "shareID": SHARE, "consumedCapacity": {"mac": "1"}, "config": CONFIG}
MULTUS = {"resourceName": "intel.com/sriov_net", "deviceID": "0000:03:00.1", "contract": "cdi"}
ATTACH = {"allocation": ALLOCATION, "ifName": "net1", "sandboxID": "0d1bc9a6", "mayBeThere": True}
CLAIM = {"namespace": "default", "name": "c1", "uid": UID}
DEVICE_ROW = {"Name": "dummy0", "Manager": "dummy", "Dev": {"Name": "dummy0"}, "Device": DEVICE, "Pool": "net",
              "Multus": MULTUS}
ALLOC_ROW = {"DeviceName": "dummy0", "Manager": "dummy", "PreparedDevice": {"Name": "dummy0"}, "LogicalPool": "net",
             "PodUID": POD_UID, "PodName": "app", "ClaimUID": UID, "Config": CONFIG, "ShareID": None, "ConsumedCapacity": {},
             "ClaimNamespace": "default", "ClaimName": "c1", "Request": "net/fast", "DRAPool": "worker-1",
             "SandboxID": "0d1bc9a6", "PodIfName": "net1", "Problem": "detach: no", "Prepared": DEVICE, "PodClaimName": "nic", "Note": "it is not leased",
             "Multus": MULTUS}
TABLES = {"revision": 3, "initialized": True, "devices": [DEVICE_ROW], "allocations": [ALLOC_ROW]}
PEER = {"role": "netnsd", "state": "connected", "detail": "", "sinceMs": 1, "pid": 2, "uid": 0, "pending": 0}

# method: request, result
RECORDS = {
    "manager.hello": ({"type": "dummy", "version": "0.1"}, {"config": {"enabled": True, "count": 3}}),
    "manager.configure": ({"config": {"enabled": True, "count": 3}}, {}),
    "manager.devices": ({"devices": [DEVICE]}, {}),
    "device.restore": ({"allocations": [ALLOCATION]},
                       {"verdicts": [{"device": DEVICE, "error": None}, {"device": None, "error": "gone"}]}),
    "device.observe": ({**ALLOCATION, "byCNI": True, "device": {**DEVICE, "observe": True}}, {"device": DEVICE}),
    "device.reclaim": (ALLOCATION, {"notFound": True}),
    "device.setup": (ALLOCATION, {"device": DEVICE}),
    "device.check": ({"names": ["net1", "net2"], "claimUIDs": [UID]}, {}),
    "device.attach": (ATTACH, {"ifName": "net1", "wasThere": False, "device": DEVICE, "note": "it is not leased"}),
    "device.rdma": ({"allocation": ALLOCATION, "ifName": "net1", "ips": ["10.0.0.2/24"]},
                    {"device": DEVICE | {"needs": {"rdma": "mlx5_2", "rdmaIndex": 2}}, "unfinished": "the record"}),
    "device.count": ({"devices": [{"name": "dummy0", "link": {"netnsID": 0, "ifIndex": 7, "identity": "dummy"}}, {"name": "vf"}]},
                     {"devices": [{"counters": {"rxBytes": 1 << 40, "txDrops": 0}, "carrier": True}, {"problem": "no link"}]}),
    "traffic": ({}, {"allocations": [{"device": "dummy0", "namespace": "default", "podName": "app", "ifName": "bond0_1",
                                      "bond": "bond0", "counters": {"rxBytes": 1}, "readMs": 1}]}),
    "netns.rdma": ({"index": 2}, {}),
    "device.audit": ({"claimUIDs": [UID]}, {"leftovers": [ALLOCATION]}),
    "netns.socket": ({"protocol": "route"}, {}),
    "netns.apply": ({"sysctls": {"ifName": "net1", "settings": [{"family": "ipv4", "leaf": "arp_filter", "value": "1"},
                                                                 {"family": "ipv6.neigh", "leaf": "gc_stale_time", "value": "61"}]},
                     "tables": [{"kind": "guard", "link": "net1", "guard": {"antiSpoofing": True}}, {"kind": "fence"}]},
                    {"tables": [{}, {"code": "invalid", "message": "no nftables"}]}),
    "address.take": ({"id": f"{UID}.dummy0", "pool": "storage", "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.9.0.0/24"}]]},
                      "podNamespace": "default", "podName": "app", "podUID": POD_UID},
                     {"addresses": ["10.9.0.2/24"], "routes": [{"destination": "10.0.0.0/8", "gateway": "10.9.0.1"}]}),
    "address.plugins": ({"types": ["host-local"]}, {"lacks": ["the plugin is no program"]}),
    "address.lease": ({"id": f"{UID}.eth1"}, {"addresses": ["10.9.0.2/24"]}),
    "address.renew": ({"id": f"{UID}.eth1", "address": "10.9.0.2/24"}, {}),
    "address.lost": ({"id": f"{UID}.eth1", "reason": "no DHCP server has answered"}, {}),
    "container.numa": ({"podUID": POD_UID, "name": "app", "requests": [{"claim": "default_c1", "request": "net"}],
                        "numaNodes": ["1"]}, {}),
    "address.keep": ({"ids": [f"{UID}.dummy0"], "claimUIDs": [POD_UID]}, {}),
    "front.hello": ({"role": "draplugind", "version": "0.1"},
                    {"driverName": DRIVER, "nodeName": "worker-1", "retryIntervalMs": 1000,
                     "registrationTimeoutMs": 5000, "maxAttempts": 10, "ready": True}),
    "front.state": ({"state": "registered", "detail": "1.31"}, {}),
    "claim.prepare": (CLAIM, {"podClaimName": "nic", "devices": [
        {"request": "net/fast", "pool": "worker-1", "device": "dummy0", "shareID": SHARE, "ifName": "net1",
         "hardwareAddress": "02:00:00:00:00:01", "ips": ["192.0.2.1/24"],
         "attributes": {"kind": {"string": "dummy"}}, "multus": MULTUS}]}),
    "claim.expected": ({"uid": UID, "prepared": {"podClaimName": "nic", "devices": [
        {"request": "net/fast", "pool": "worker-1", "device": "dummy0", "ifName": "net1"}]}}, {}),
    "claim.changed": ({"claim": CLAIM, "prepared": {"podClaimName": "nic", "devices": [
        {"request": "queue", "pool": "worker-1", "device": "ens3f0", "shareID": SHARE, "ifName": "eth0",
         "attributes": {"rxQueueID": {"int": 2}}}]}}, {}),
    "pod.attach": ({"podUID": POD_UID, "sandboxID": "0d1bc9a6", "podName": "app", "podNamespace": "default"},
                   {"devices": 1}),
    "pod.detach": ({"podUID": POD_UID, "sandboxID": "0d1bc9a6"}, {}),
    "pod.sync": ({"pods": [{"podUID": POD_UID, "sandboxID": "0d1bc9a6"}]}, {"sandboxIDs": ["0d1bc9a6"]}),
    "run.start": ({"name": "run-ip", "uid": POD_UID, "claims": [{"file": "nic.yaml", "text": "kind: ResourceClaim"}]},
                  {"devices": [{"request": "nic", "pool": "worker-1", "device": "dummy0", "ifName": "net1"}]}),
    "run.end": ({"uid": POD_UID}, {}),
    "table.list": ({"table": "networkdriver-dra-devices"}, TABLES),
    "table.event": ({"table": "networkdriver-dra-allocations", "revision": 4, "op": "update", "device": None,
                     "allocation": ALLOC_ROW}, {}),
    "status": ({}, {"version": "0.1", "nodeName": "worker-1", "driverName": DRIVER, "config": "/c", "store": "/d",
                    "startedMs": 1, "ready": False, "state": "not ready", "missing": ["netnsd"], "devices": 1, "allocations": 1,
                    "revision": 3, "peers": [PEER]}),
    "history": ({}, {"entries": [{"namespace": "default", "claimName": "c1", "claimUID": UID, "podName": "app",
                                  "podUID": POD_UID, "changedMs": 1, "error": "it said no", "errorMs": 2}]}),
    "monitors": ({}, {"monitors": [{"DeviceName": "dummy0", "Request": "all", "DRAPool": "worker-1", "ClaimUID": UID,
                                    "ClaimNamespace": "default", "ClaimName": "c1", "PodUID": POD_UID, "PodName": "app",
                                    "PodClaimName": "nic", "Attributes": {"kind": {"string": "dummy"}},
                                    "ClaimGeneration": 1, "Since": 1}]}),
    "config": ({}, {"spec": {"pools": [{"name": "net"}]}, "clusterID": UID}),
    "pools": ({}, {"pools": [{"name": "net", "filter": {"ifNames": ["dummy0"]}, "devices": ["dummy0"],
                              "allocated": []}], "unmatched": ["dummy1"]}),
}


def messagepack():
    pack = msgpack.packb
    write("mp", "scalars", pack([None, False, True, 0, 127, 128, 65536, 1 << 40, -1, -33, -129, -(1 << 40), 1.5]))
    write("mp", "float32", pack(0.25, use_single_float=True))
    write("mp", "texts", pack(["", "a" * 31, "b" * 40, "c" * 300, "\u00e4"]))
    write("mp", "map", pack({"a": {"b": [1, {}, []]}, "c": "d"}))
    write("mp", "deepest", b"\x91" * 16 + b"\xc0")
    write("mp", "too-deep", b"\x91" * 17 + b"\xc0")
    write("mp", "key-twice", b"\x82\xa1a\x01\xa1a\x02")
    write("mp", "greedy-array", b"\xdd\x10\x00\x00\x00")
    write("mp", "greedy-text", b"\xdb\x00\xff\xff\xff")
    write("mp", "binary", pack(b"x", use_bin_type=True))
    for method, (request, result) in RECORDS.items():
        for which, record in (("request", request), ("result", result)):
            if record:
                write("records", f"{method}-{which}", pack([method, which, record]))


def rpc():
    def stream(n_fds, flags, *messages):
        return bytes([n_fds, flags]) + b"".join(map(msgpack.packb, messages))

    def requests(*methods):
        return [[0, i, method, [RECORDS[method][0]]] for i, method in enumerate(methods)]
    write("rpc", "requests", stream(0, 0, *requests("manager.hello", "manager.devices", "claim.prepare", "status")))
    write("rpc", "held-requests", stream(0, 1, *requests("claim.prepare", "pod.detach", "device.setup")))
    write("rpc", "two-descriptors", stream(2, 0, *requests("device.attach", "status")))
    write("rpc", "descriptor-each", stream(2, 0, *requests("netns.socket", "netns.apply")))
    write("rpc", "stray-descriptor", stream(1, 0, *requests("status")))
    write("rpc", "descriptor-missing", stream(1, 0, *requests("device.attach")))
    write("rpc", "too-many-descriptors", stream(5, 0, *requests("device.attach")))
    write("rpc", "result", stream(0, 0, [1, 1, None, RECORDS["claim.prepare"][1]]))
    write("rpc", "result-with-descriptor", stream(1, 2, [1, 1, None, {}]))
    write("rpc", "cancelled", stream(1, 6, [1, 1, None, {}]))
    write("rpc", "error", stream(0, 0, [1, 1, {"code": "busy", "message": "not now"}, None]))
    write("rpc", "never-asked", stream(0, 0, [1, 99, None, {}]))
    write("rpc", "notifications", stream(0, 0, [2, "front.state", [RECORDS["front.state"][0]]], [2, "future", []]))
    write("rpc", "wrong-parameters", stream(0, 0, [0, 1, "claim.prepare", [{"uid": "/"}]], [0, 2, "none", []],
                                            [0, 3, "status", [{}, {}]]))
    write("rpc", "no-rpc", stream(0, 0, [7, 1, 2, 3]))
    for method, (request, _) in RECORDS.items():
        write("rpc", f"call-{method}", stream(0, 0, [0, 1, method, [request]]))
        write("rpc", f"notification-{method}", stream(0, 0, [2, method, [request]]))


def writer():
    claim, prepared = map(msgpack.packb, RECORDS["claim.prepare"])

    def requests(*texts):
        return b"".join(len(text).to_bytes(2, "little") + text for text in texts)
    write("writer", "claims-life", requests(b"l\1", b"f" + claim + prepared, b"w" + claim + prepared, b"r" + claim))
    write("writer", "sockets", requests(b"l\0", b"s\0", b"l\1", b"l\0", b"u\0", b"s\0", b"u\1"))
    write("writer", "another-driver", requests(b"dgpu.example.com", b"d../x"))
    write("writer", "expected", requests(b"l\1", b"e" + claim, b"f" + claim + prepared, b"r" + claim, b"e" + claim, b"c" + claim,
                                         b"e" + claim))
    write("writer", "written-twice", requests(b"f" + claim + prepared, b"f" + claim + prepared))


# --- NRI ------------------------------------------------------------------------------------------

def recorded(path):
    """What the runtime of a recorded conversation sent."""
    lines = path.read_text().splitlines()
    return b"".join(bytes.fromhex(line.split()[2]) for line in lines if line.startswith("<"))


def varint(n):
    out = b""
    while n > 0x7f:
        out += bytes([n & 0x7f | 0x80])
        n >>= 7
    return out + bytes([n])


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    value = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(value)) + value


def ttrpc(stream, method, payload):
    """A request of the runtime's, in one frame."""
    envelope = field(1, "nri.pkg.api.v1alpha1.Plugin") + field(2, method) + field(3, payload) + field(4, 2 * 10**9)
    message = struct.pack(">IIBB", len(envelope), stream, 1, 0) + envelope
    return struct.pack(">II", 1, len(message)) + message


def nri():
    for number, path in enumerate(sorted(GOLDEN.glob("*.frames"))):
        write("nri", path.stem, bytes([number * 7, number]) + recorded(path))
    namespace = field(1, "network") + field(2, "/run/netns/x")
    pod = (field(1, "0d1bc9a6") + field(2, "app") + field(3, POD_UID) + field(4, "default") +
           field(8, field(5, namespace)) + field(9, 108))
    write("nri", "sync-in-parts", b"\0\0" + ttrpc(1, "Synchronize", field(1, pod) * 2 + field(3, 1)) +
          ttrpc(3, "Synchronize", field(1, pod)) + ttrpc(5, "Shutdown", b""))
    write("nri", "events", b"\x03\x02" + b"".join(
        ttrpc(2 * i + 1, name, field(1, pod))
        for i, name in enumerate(("RunPodSandbox", "CreateContainer", "StopPodSandbox", "RemovePodSandbox"))))
    files = "/var/lib/kubelet/plugins/fuzz.example/dra-device-metadata"
    mounts = b"".join(field(9, field(1, "/m") + field(3, source)) for source in (
        "tmpfs", f"{files}/default_c1/req/metadata.json", f"{files}/{POD_UID}/req/metadata.json",
        f"{files}/default_c1/other/metadata.json", f"{files}/../req/metadata.json", f"{files}/default_c1/metadata.json"))
    write("nri", "container-with-claims", b"\x05\x01" + b"".join(
        ttrpc(2 * i + 1, "CreateContainer", request)
        for i, request in enumerate((field(1, pod) + field(2, mounts), field(2, field(1, "c") + mounts) + field(1, pod),
                                     field(1, pod) + field(2, field(9, "\x0a"))))))
    cpu = field(1, field(1, 3072)) + field(6, "2-3,8")
    for name, variables in (("cpuset", b""), ("claimed-cpus", field(8, f"DRA_CPUSET_{UID}=0,4-5"))):
        container = field(3, "app") + variables + mounts + field(11, field(3, field(2, cpu)))
        write("nri", f"container-with-{name}", b"\x05\x01" + ttrpc(1, "CreateContainer", field(1, pod) + field(2, container)))
    write("nri", "unknown-method", b"\0\0" + ttrpc(1, "UpdateContainer", pod))
    write("nri", "stream-twice", b"\0\0" + ttrpc(1, "Shutdown", b"") * 2)
    write("nri", "long-frame", b"\0\0" + struct.pack(">II", 1, 1 << 25))
    write("nri", "long-message", b"\0\0" + struct.pack(">IIIIBB", 1, 10, 1 << 24, 1, 1, 0))


# --- gRPC -----------------------------------------------------------------------------------------

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS = 1, 4
DRA = "/k8s.io.kubelet.pkg.apis.dra."
REGISTRATION = "/pluginregistration.Registration/"


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def header_block(path, **more):
    """Literals without Huffman coding or index, which a mutation can reach."""
    headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "localhost",
               "content-type": "application/grpc", "te": "trailers", **more}
    return b"".join(b"\0" + bytes([len(name)]) + name.encode() + varint_of_hpack(len(value)) + value.encode()
                    for name, value in headers.items())


def varint_of_hpack(n):
    return bytes([n]) if n < 127 else b"\x7f" + varint(n - 127)


def framed(message):
    return b"\0" + struct.pack(">I", len(message)) + message


def call(stream, path, message, **more):
    return (frame(HEADERS, END_HEADERS, stream, header_block(path, **more)) +
            frame(DATA, END_STREAM, stream, framed(message)))


def grpc():
    claim = field(1, "default") + field(2, UID) + field(3, "c1")
    claims = field(1, claim) + field(1, field(1, "default") + field(2, UID + "0") + field(3, "c2"))
    prepare, unprepare = DRA + "v1.DRAPlugin/NodePrepareResources", DRA + "v1.DRAPlugin/NodeUnprepareResources"
    timeout = {"grpc-timeout": "45S"}
    write("grpc", "prepare", b"\0\0" + call(1, prepare, claims, **timeout))
    write("grpc", "prepare-v1beta1", b"\0\0" + call(1, prepare.replace("v1.", "v1beta1."), claims))
    write("grpc", "unprepare", b"\x01\0" + call(1, unprepare, claims))
    write("grpc", "one-claim-twice", b"\0\x01" + call(1, prepare, field(1, claim) * 2) + call(3, unprepare, claims))
    write("grpc", "late-answers", b"\0\x01" + call(1, prepare, claims) + frame(RST_STREAM, 0, 1, b"\0\0\0\x08"))
    write("grpc", "bad-names", b"\0\0" + call(1, prepare, field(1, field(1, "..") + field(2, UID) + field(3, "/"))) +
          call(3, prepare, field(1, field(2, "../x"))))
    write("grpc", "get-info", b"\0\0" + call(1, REGISTRATION + "GetInfo", b""))
    write("grpc", "notify", b"\0\0" + call(1, REGISTRATION + "NotifyRegistrationStatus", field(1, 1)) +
          call(3, REGISTRATION + "NotifyRegistrationStatus", field(2, "no \u00e4 %\n")))
    write("grpc", "no-such-method", b"\0\0" + call(1, "/grpc.health.v1.Health/Check", b""))
    write("grpc", "bad-timeout", b"\0\0" + call(1, prepare, claims, **{"grpc-timeout": "soon"}))
    write("grpc", "in-pieces", b"\x09\0" + frame(HEADERS, 0, 1, header_block(prepare)[:40]) +
          frame(CONTINUATION, END_HEADERS, 1, header_block(prepare)[40:]) +
          frame(DATA, 0, 1, framed(claims)[:3]) + frame(DATA, 0, 1, framed(claims)[3:]) +
          frame(DATA, END_STREAM, 1))
    write("grpc", "compressed", b"\0\0" + frame(HEADERS, END_HEADERS, 1, header_block(prepare)) +
          frame(DATA, END_STREAM, 1, b"\1\0\0\0\0"))
    write("grpc", "too-long", b"\0\0" + frame(HEADERS, END_HEADERS, 1, header_block(prepare)) +
          frame(DATA, 0, 1, b"\0\0\x40\0\1"))
    write("grpc", "control", b"\0\0" + frame(PING, 0, 0, b"12345678") + frame(WINDOW_UPDATE, 0, 0, b"\0\0\xff\xff") +
          frame(SETTINGS, 0, 0, struct.pack(">HIHI", 4, 100, 5, 16384)) + call(1, REGISTRATION + "GetInfo", b"") +
          frame(GOAWAY, 0, 0, bytes(8)))


# --- rtnetlink: linux/netlink.h, linux/if_link.h; numbers are the machine's, little-endian here ------

NEWLINK, ERROR, DONE = 16, 2, 3
MULTI, DUMP_INTR, CAPPED, ACK_TLVS = 0x2, 0x10, 0x100, 0x200
IFLA_ADDRESS, IFLA_IFNAME, IFLA_MTU, IFLA_LINKINFO, IFLA_IFALIAS = 1, 3, 4, 18, 20
IFLA_PROP_LIST, IFLA_ALT_IFNAME, IFLA_PARENT_DEV_NAME = 52 | 0x8000, 53, 56


def attribute(kind, payload):
    payload = payload.encode() + b"\0" if isinstance(payload, str) else payload
    return struct.pack("<HH", 4 + len(payload), kind) + payload + bytes(-len(payload) % 4)


def message(kind, flags, body):
    return struct.pack("<IHHII", 16 + len(body), kind, flags, 0, 0) + body


def link(index, flags, *attributes, multi=0):
    return message(NEWLINK, multi, struct.pack("<BxHiII", 0, 1, index, flags, 0) + b"".join(attributes))


def netlink():
    ack = message(ERROR, CAPPED, struct.pack("<i", 0) + bytes(16))
    eth = [attribute(IFLA_IFNAME, "eth7"), attribute(IFLA_MTU, struct.pack("<I", 1500)),
           attribute(IFLA_ADDRESS, bytes.fromhex("02000a0b0c0f")), attribute(IFLA_IFALIAS, "netclaim:" + UID),
           attribute(IFLA_LINKINFO, attribute(1, "dummy") + attribute(2, b"")),
           attribute(IFLA_PROP_LIST, attribute(IFLA_ALT_IFNAME, "alt7") + attribute(IFLA_ALT_IFNAME, "x" * 120)),
           attribute(IFLA_PARENT_DEV_NAME, "0000:01:10.0")]
    write("netlink", "link", link(7, 1, *eth) + ack)
    write("netlink", "bare-link", link(1, 0) + ack)
    write("netlink", "dump", link(1, 0x49, attribute(IFLA_IFNAME, "lo"), multi=MULTI) +
          link(7, 0, *eth, multi=MULTI) + message(DONE, MULTI, bytes(4)))
    write("netlink", "dump-interrupted", link(7, 0, *eth, multi=MULTI | DUMP_INTR) + message(DONE, MULTI, bytes(4)))
    write("netlink", "refused", message(ERROR, CAPPED, struct.pack("<i", -19) + bytes(16)))
    write("netlink", "refused-with-reason", message(
        ERROR, CAPPED | ACK_TLVS, struct.pack("<i", -22) + bytes(16) + attribute(1, "Invalid \u00e4 name\n")))
    write("netlink", "late-answer", struct.pack("<IHHII", 36, ERROR, CAPPED, 1, 0) + bytes(20) + ack)
    write("netlink", "long-address", link(7, 0, attribute(IFLA_ADDRESS, bytes(range(64)))) + ack)
    write("netlink", "routing", routing() + message(DONE, MULTI, bytes(4)))


def routing():
    """An address, a route, a rule and a neighbor of link 7; attributes are numbered as in linux/rtnetlink.h and its like."""
    v4, v6, index = bytes([10, 5, 0, 2]), bytes([0xfd] + [0] * 14 + [2]), attribute(4, struct.pack("<I", 7))
    return b"".join(message(kind, MULTI, body) for kind, body in (
        (20, struct.pack("<BBBBI", 2, 24, 0x80, 0, 7) + attribute(1, v4) + attribute(2, v4) + attribute(3, "net1")),
        (24, struct.pack("<8BI", 2, 16, 0, 0, 254, 4, 0, 1, 0) + attribute(1, v4) + index +
         attribute(18, struct.pack("<H", 10) + v6) + attribute(8, attribute(2, struct.pack("<I", 1400)))),
        (32, struct.pack("<8BI", 2, 0, 24, 0, 100, 0, 0, 1, 0) + attribute(2, v4) + attribute(3, "net1")),
        (28, struct.pack("<BxHiHBB", 10, 0, 7, 0x80, 0, 1) + attribute(1, v6) + attribute(2, bytes(6)))))


def queues():
    """The netdev family's answers, as Linux 7.3 gives them: a dump of two queues, the second leased; a new lease."""
    def about(command, *attributes):
        return message(22, 0, struct.pack("<BBH", command, 1, 0) + b"".join(attributes))

    def number(kind, value):
        return attribute(kind, struct.pack("<I", value))
    lease = attribute(8, number(1, 3) + attribute(2, number(1, 1) + number(3, 0)) + number(3, 0))
    done = message(DONE, MULTI, bytes(4))
    write("queues", "dump", about(10, number(1, 0), number(3, 0), number(2, 2)) +
          about(10, number(1, 1), number(3, 0), number(2, 2), lease) + done)
    write("queues", "created", about(16, number(1, 1)) + message(ERROR, CAPPED, struct.pack("<i", 0) + bytes(16)))
    write("queues", "no-interface", message(DONE, MULTI, struct.pack("<i", -19)))
    write("queues", "family", about(1, attribute(1, struct.pack("<H", 22)), attribute(6, attribute(1, number(1, 16)))) + done)


def world():
    def event(source, kind, name, **more):
        meta = {"name": name, "uid": UID, "resourceVersion": "7", "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z",
                **more.pop("metadata", {})}
        return f"{source}{kind}{json.dumps({'metadata': meta, **more})}\n".encode()
    spec = {"pools": [{"name": "net", "filter": {}}]}
    conditions = [{"type": kind, "status": "True", "reason": "Valid", "message": ""} for kind in ("Accepted", "Applied")]
    node = event(0, 0, "n1", metadata={"labels": {"role": "gpu", "rack": "17"}})
    expressions = [{"key": "role", "operator": "In", "values": ["gpu", "cpu"]}, {"key": "old", "operator": "DoesNotExist"}]
    config = event(1, 0, "c1", spec={"nodeSelector": {"matchLabels": {"rack": "17"}, "matchExpressions": expressions}, "spec": spec})
    made = event(2, 0, "n1", spec=spec, status={"observedGeneration": 1, "conditions": conditions})
    write("world", "rolled-out", node + config + made)
    divided = spec | {"addressPools": [{"name": "storage", "ranges": [{"subnet": "10.30.0.0/28"}, {"subnet": "fd00:30::/64"}]}]}
    ledger = json.dumps({"version": 1, "nodes": {"n1": {"part": ["10.30.0.2-10.30.0.5"]}}})
    write("world", "divided", node + event(1, 0, "c1", spec={"spec": divided}) + event(4, 0, "netclaim-addresses", data={"parts.json": ledger})
          + event(2, 0, "n1", spec=divided, status={"observedGeneration": 1, "addressesInUse": ["10.30.0.2"]}) + event(0, 2, "n1"))
    write("ledger", "pages", json.dumps({"version": 2, "nodes": {"n1": {}}, "pages": {"0": 17, "127": 9}}).encode())
    write("world", "conflict", node + config + event(1, 0, "c2", spec={"spec": spec}) + event(1, 2, "c1"))
    write("world", "bad-selector", node + event(1, 0, "c1", spec={"nodeSelector": {"matchExpressions": [
        {"key": "-", "operator": "Near", "values": [1]}]}, "spec": spec}) + made + event(0, 2, "n1"))


def links():
    eth = [attribute(IFLA_MTU, struct.pack("<I", 1500)),
           attribute(IFLA_PROP_LIST, attribute(IFLA_ALT_IFNAME, "alt7") + attribute(IFLA_ALT_IFNAME, "x" * 127))]
    write("links", "link", link(7, 1, *eth))
    write("links", "bare-link", link(1, 0))
    write("links", "short-mtu", link(7, 1, attribute(IFLA_MTU, b"")))
    write("links", "long-name", link(7, 1, attribute(IFLA_PROP_LIST, attribute(IFLA_ALT_IFNAME, "x" * 200))))
    write("links", "no-link", message(17, 0, bytes(16)))
    write("links", "short", link(7, 1, *eth)[:20])
    write("links", "no-body", message(NEWLINK, 0, bytes(8)))


# --- sysfs ----------------------------------------------------------------------------------------

def pci():
    def pieces(addr="0000:01:10.0", **changed):
        content = {"class": "0x020000\n", "physfn": "../0000:01:00.0", "driver": "../../drivers/igbvf",
                   "vendor": "0x8086\n", "device": "0x10ca\n", "numa_node": "-1\n", "vf_net": "eth2", "pf_net": "",
                   "phys_port_name": "p0\n", "dev_port": "0\n", "speed": "1000\n", "virtfn0": "../0000:01:10.0",
                   "sriov_totalvfs": "7\n", "sriov_numvfs": "3\n", "vf_virtio": "", **changed}
        return b"".join(bytes([len(text)]) + text.encode("latin-1") for text in content.values()) + addr.encode()
    write("pci", "igb", pieces())
    write("pci", "virtio", pieces(vf_net="", vf_virtio="eth2", driver="../../drivers/virtio-pci"))
    write("pci", "in-a-pod", pieces(vf_net="", driver="vfio-pci"))
    write("pci", "representor", pieces(phys_port_name="c1pf0vf1\n", pf_net="aaa"))
    write("pci", "only-a-representor", pieces(phys_port_name="pf0sf12\n"))
    write("pci", "two-links", pieces(dev_port="1\n", pf_net="aaa"))
    write("pci", "long-name", pieces(vf_net="v" * 16, pf_net="p" * 16))
    write("pci", "no-driver", pieces(driver=""))
    write("pci", "no-index", pieces(virtfn0="../0000:01:10.2"))
    write("pci", "another-class", pieces(**{"class": "0x000200\n"}))
    write("pci", "its-own-parent", pieces(physfn=".."))
    write("pci", "binary", pieces(vendor="\x7f\0\xff\n1", device="x" * 255, numa_node="0x1"))
    write("pci", "speed-unknown", pieces(speed="4294967295\n", sriov_totalvfs="0x10", sriov_numvfs="-1"))
    write("pci", "vmd", pieces(addr="10000:e1:00.0"))


# --- statctl multus -------------------------------------------------------------------------------

def multus():
    """The first byte says what it is, see fuzz_multus.c."""
    def pod(*devices):
        inner = field(1, b"c") + b"".join(field(2, field(1, b"x/vf") + field(2, one)) for one in devices)
        return field(1, b"p") + field(2, b"n") + field(3, inner + field(5, field(1, b"vf") + field(2, b"nic") + field(
            4, field(1, field(1, b"v/c=0000:01:00.1")) + field(2, b"driver")))) + field(4, 7)
    answer = field(1, pod(b"0000:03:02.3", b"0000:03:02.0")) + field(1, pod())
    write("multus", "answer", b"3" + answer)
    write("multus", "answer-framed", b"3" + struct.pack(">BI", 0, len(answer)) + answer)
    write("multus", "answer-of-4.2", bytes([2 * 4 + 3]) + answer)


# --- DHCP -----------------------------------------------------------------------------------------

def neighbor():
    mac, address = bytes([2, 0, 0, 0, 0, 1]), bytes([0xfd] + [0] * 14 + [1])
    write("neighbor", "arp-reply", struct.pack("!HHBBH", 1, 0x800, 6, 4, 2) + mac + bytes([10, 0, 0, 1]) + bytes(10))
    write("neighbor", "advertisement", struct.pack("!IHBB", 6 << 28, 32, 58, 255) + address * 2 +
          struct.pack("!BBHI", 136, 0, 0, 1 << 30) + address + bytes([2, 1]) + mac)


def dhcp():
    """Messages, and one in its packet."""
    def option(code, *value):
        return bytes([code, len(value), *value])

    def answer(kind, *options, file=b""):
        head = struct.pack(">4BI2H4s4s8x", 2, 1, 6, 0, 7, 0, 0, bytes(4), bytes([10, 9, 0, 2]))
        return (head + bytes([2, 0, 0, 0, 0, 1]).ljust(16 + 64, b"\0") + file.ljust(128, b"\0") + b"\x63\x82\x53\x63" +
                option(53, kind) + option(54, 10, 9, 0, 1) + b"".join(options) + b"\xff")
    mask, lease, router = option(1, 255, 255, 255, 0), option(51, 0, 0, 14, 16), option(3, 10, 9, 0, 1)
    ack = answer(5, mask, lease, router)
    write("dhcp", "ack", ack)
    write("dhcp", "routes-in-parts", answer(2, mask, lease, option(121, 8, 10, 10, 9), option(121, 0, 3, 0, 10, 9, 0, 1)))
    write("dhcp", "options-in-the-file", answer(5, option(52, 1), mask, file=lease + router + b"\xff"))
    write("dhcp", "refused", answer(6, option(56, *b"address in use")))
    write("dhcp", "times", answer(5, mask, lease, option(58, 0, 0, 0, 9), option(59, 0, 0, 0, 20)))
    udp = struct.pack(">4H", 67, 68, 8 + len(ack), 0) + ack
    ip = struct.pack(">BxH4xBB2x4s4s", 0x45, 20 + len(udp), 64, 17, bytes([10, 9, 0, 1]), bytes([10, 9, 0, 2]))
    total = sum(struct.unpack(">10H", ip))
    total = (total & 0xffff) + (total >> 16)
    write("dhcp", "packet", ip[:10] + struct.pack(">H", 0xffff - total) + ip[12:] + udp)


def ruleset():
    """The numbers are those of linux/netfilter/nf_tables.h."""
    def attr(kind, value):
        data = value.encode() + b"\0" if isinstance(value, str) else struct.pack(">I", value) if isinstance(value, int) else value
        return struct.pack("=HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)

    def message(kind, *attrs):
        body = bytes([1, 0, 0, 0]) + attr(1, "t") + b"".join(attrs)
        return struct.pack("=IHHII", 16 + len(body), 10 << 8 | kind, 0, 0, 0) + body

    def rule(chain, *expressions):
        listed = (attr(1, attr(1, name) + attr(2, b"".join(attr(*each) for each in attrs.items()))) for name, attrs in expressions)
        return message(6, attr(2, chain), attr(4, b"".join(listed)))

    def verdict(code, *chain):
        return "immediate", {1: 0, 2: attr(2, attr(1, code & 0xffffffff) + b"".join(attr(2, name) for name in chain))}

    port, two = ("payload", {1: 1, 2: 2, 3: 2, 4: 2}), attr(1, b"\0P")
    head = message(0) + message(9, attr(2, "s"), attr(5, 2)) + message(3, attr(3, "other"))
    head += b"".join(message(3, attr(3, name), attr(4, attr(1, hook) + attr(2, 0)), attr(5, 0)) for name, hook in (("in", 1), ("out", 3)))
    write("ruleset", "ports", head + rule("out", port, ("range", {1: 1, 2: 0, 3: two, 4: two}), verdict(-3, "other")) +
          rule("other", port, ("lookup", {1: "s", 2: 1}), verdict(1)) + rule("in", port, ("lookup", {1: "s", 2: 1, 3: 0})))
    state = ("ct", {1: 1, 2: 0}), ("bitwise", {1: 1, 2: 1, 3: 2, 4: two, 5: two}), ("cmp", {1: 1, 2: 1, 3: two})
    matches = [("match", {1: name, 2: revision, 3: bytes(48)}) for name, revision in (("tcp", 0), ("multiport", 1), ("conntrack", 3))]
    write("ruleset", "iptables", head + rule("in", *state, verdict(1)) + b"".join(rule("out", match, ("target", {1: "REJECT"})) for match in matches) +
          rule("out", ("meta", {1: 1, 2: 7}), ("fib", {1: 2, 2: 3, 3: 1}), verdict(-4, "other")))


if __name__ == "__main__":
    for make in (messagepack, rpc, writer, nri, grpc, netlink, queues, links, pci, world, multus, dhcp, neighbor, ruleset):
        make()
