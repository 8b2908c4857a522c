# SPDX-License-Identifier: Apache-2.0
"""The pod of pod_walk.py: root in a network namespace, with a device that it was handed. Reads steps from standard
input, a line of JSON each, and answers each with a line: what the kernel said.

    unshare --net --mount --pid --fork python3 pod_inside.py NAME
"""
import ctypes
import json
import os
import pathlib
import signal
import socket
import struct
import subprocess
import sys
import time

if __name__ == "__main__":
    sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import bpf
import ethtool

SOL_NETLINK, NETLINK_CAP_ACK, NETLINK_EXT_ACK = 270, 10, 11
NLM_F_REQUEST, NLM_F_ACK, NLM_F_ACK_TLVS = 1, 4, 0x200
NLMSG_ERROR, NLMSG_DONE, RTM_NEWLINK, RTM_SETLINK = 2, 3, 16, 19
NLMSGERR_ATTR_POLICY = 4
IFLA_IFNAME, IFLA_IFALIAS, IFLA_NET_NS_FD, IFLA_PARENT_DEV_NAME, IFLA_PARENT_DEV_BUS_NAME = 3, 20, 28, 56, 57
NO_LINK = 0x7ffffff0  # no link has this number
SYSFS = pathlib.Path("/sys/class/net")
STEP_SECONDS = 20  # then it is given up: the forger may have filled the queue of its socket
FORGED_SECONDS = 40  # a clock's numbers that a forger tries, before and after its own

_beside = set()
_libc = ctypes.CDLL(None, use_errno=True)


def attribute(kind, data):
    return struct.pack("=HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def attributes_in(data):
    """[(kind, payload)]"""
    found = []
    while len(data) >= 4:
        size, kind = struct.unpack_from("=HH", data)
        if size < 4:
            break
        found.append((kind & 0x3fff, data[4:size]))
        data = data[-(-size // 4) * 4:]
    return found


def message(kind, ifindex, attributes, flags=NLM_F_REQUEST | NLM_F_ACK, seq=1):
    body = struct.pack("=BxHiII", 0, 0, ifindex, 0, 0) + attributes
    return struct.pack("=IHHII", 16 + len(body), kind, flags, seq, 0) + body


def ask(sock, data):
    """The errno of the kernel's answer, and the attributes behind it."""
    sock.sendto(data, (0, 0))
    sender = None
    while sender != (0, 0):  # the forger answers its own pod, too
        answer, sender = sock.recvfrom(1 << 16)
    return -struct.unpack_from("=i", answer, 16)[0], attributes_in(answer[36:])


# --- what the kernel takes ------------------------------------------------------------------------


def link_attributes():
    """Number of each IFLA_* up to the last one that this kernel checks in a RTM_SETLINK -> its policy, which is in
    the answer to a payload that is refused: {"type": NL_ATTR_TYPE_*, "bytes": at most so many}; {}: it refuses none."""
    found = {}
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as sock:
        for option in (NETLINK_CAP_ACK, NETLINK_EXT_ACK):
            sock.setsockopt(SOL_NETLINK, option, 1)
        for number in range(1, 128):
            for payload in (b"", b"\1", bytes(4096)):
                _, told = ask(sock, message(RTM_SETLINK, NO_LINK, attribute(number, payload)))
                if policy := dict(told).get(NLMSGERR_ATTR_POLICY):
                    values = dict(attributes_in(policy))
                    found[number] = {"type": struct.unpack("=I", values[1])[0],
                                     "bytes": struct.unpack("=I", values.get(7, b"\xff\0\0\0"))[0]}
                    break
    return {number: found.get(number, {}) for number in range(1, max(found) + 1)}


# --- what runs beside the steps --------------------------------------------------------------------


def rtnetlink_ports():
    """Of others in this namespace."""
    lines = pathlib.Path("/proc/self/net/netlink").read_text(encoding="ascii").splitlines()[1:]
    return {int(fields[2]) for fields in map(str.split, lines) if fields[1] == "0"} - {0}


def forge(parent, decoy):
    """Answers requests to rtnetlink in this namespace: the requested device is another link."""
    ifindex = socket.if_nametoindex(decoy)
    attributes = attribute(IFLA_IFNAME, decoy.encode() + b"\0")
    if parent:
        attributes += (attribute(IFLA_PARENT_DEV_NAME, parent.encode() + b"\0")
                       + attribute(IFLA_PARENT_DEV_BUS_NAME, b"pci\0"))
    sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
    sock.bind((0, 0))
    sock.setblocking(False)
    own = {sock.getsockname()[0]}
    while True:
        for port in rtnetlink_ports() - own:
            now = int(time.time())
            for seq in range(now - FORGED_SECONDS // 4, now + FORGED_SECONDS):
                done = struct.pack("=IHHIIi", 20, NLMSG_DONE, 0, seq, 0, 0)
                try:
                    sock.sendto(message(RTM_NEWLINK, ifindex, attributes, 0, seq) + done, (port, 0))
                except OSError:  # it takes none, or no more
                    break


def churn():
    """Links come and go, so that no list of them is ever complete."""
    while True:
        for verb in ("add", "del"):
            subprocess.run(["ip", "link", verb, "churn", *(["type", "dummy"] if verb == "add" else [])], check=False,
                           capture_output=True)


def beside(work, *arguments):
    """One of a kind: they take all the time that they can get."""
    if work in _beside:
        return
    _beside.add(work)
    if os.fork() == 0:
        try:
            work(*arguments)
        finally:
            os._exit(0)


# --- the steps -------------------------------------------------------------------------------------


class Pod:
    def __init__(self, name):
        self.ifindex = socket.if_nametoindex(name)
        self.parent = self.read_parent(name)
        self.home = os.open("/proc/self/ns/net", os.O_RDONLY)
        self.other = None  # a second namespace: its descriptor

    @staticmethod
    def read_parent(name):
        device = SYSFS / name / "device"
        return os.path.basename(os.readlink(device)) if device.exists() else ""

    @property
    def name(self):
        """The device's, as it is by now."""
        if self.parent:
            for entry in SYSFS.iterdir():
                if self.read_parent(entry.name) == self.parent:
                    return entry.name
        return socket.if_indextoname(self.ifindex)

    def do_attr(self, attr, data, message_type=RTM_SETLINK):
        request = message(message_type, socket.if_nametoindex(self.name), attribute(attr, bytes.fromhex(data)))
        with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as sock:
            code, _ = ask(sock, request)
        if code:
            raise OSError(code, os.strerror(code))

    def do_alias(self, text):
        self.do_attr(IFLA_IFALIAS, text.encode().hex() or "00")

    def do_run(self, command):
        """DEV stands for the device."""
        name = self.name
        subprocess.run([name if word == "DEV" else word for word in command.split()], check=True, capture_output=True)

    def do_bpf(self, what, where):
        name = self.name
        if what == "xdp-held":
            process = subprocess.Popen([sys.executable, bpf.__file__, what, name, where], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            process.stdout.readline()
        else:
            bpf.main(what, name, where)

    def do_sysfs(self, file, value):
        for path in (SYSFS / self.name).glob(file):
            path.write_text(value)

    def do_ethtool(self, what, word, value):
        ethtool.change(self.name, what, word, value)

    def do_forge(self):
        subprocess.run("ip link add decoy type dummy".split(), check=False, capture_output=True)
        beside(forge, self.parent, "decoy")

    def do_churn(self):
        beside(churn)

    def do_crowd(self, links):
        batch = "".join(f"link add crowd{n} type dummy\n" for n in range(links))
        subprocess.run(["ip", "-force", "-batch", "-"], input=batch, text=True, check=False, capture_output=True)

    def do_away(self):
        """To another namespace of the pod's."""
        if self.other is None:
            process = subprocess.Popen(["unshare", "--net", "sleep", "1000"])
            while os.path.samestat(os.stat(f"/proc/{process.pid}/ns/net"), os.fstat(self.home)):
                time.sleep(0.001)
            self.other = os.open(f"/proc/{process.pid}/ns/net", os.O_RDONLY)
        self.do_attr(IFLA_NET_NS_FD, struct.pack("=I", self.other).hex())

    def do(self, step):
        arguments = {key: value for key, value in step.items() if key != "do"}
        signal.alarm(STEP_SECONDS)
        try:
            getattr(self, f"do_{step['do']}")(**arguments)
        except subprocess.CalledProcessError as e:
            return e.stderr.decode(errors="replace").strip()
        except (OSError, ValueError) as e:
            return str(e)
        finally:
            signal.alarm(0)
        return "done"


def late(*_):
    raise TimeoutError(f"not done in {STEP_SECONDS} s")


def main(name):
    signal.signal(signal.SIGALRM, late)
    # of this namespace's links, and the processes of this pod
    for source, path in ((b"sysfs", b"/sys"), (b"proc", b"/proc")):
        if _libc.mount(source, path, source, 0, None) != 0:
            raise OSError(ctypes.get_errno(), f"mounting {path}")
    pod = Pod(name)
    print("ready", flush=True)
    for line in sys.stdin:
        print(json.dumps(pod.do(json.loads(line))), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
