# SPDX-License-Identifier: Apache-2.0
"""The very netnsd, asked by a statd on Python's msgpack, in namespaces of the test's own."""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import threading

import pytest

import mprpc
from fake_statd import FakeStatd
from procs import children_of, wait_for
from world import Pod

pytestmark = pytest.mark.needs_root

NETLINK_GENERIC = 16
SO_DETACH_FILTER = 27
CAP_NET_ADMIN, CAP_NET_RAW, CAP_SYS_ADMIN = 12, 13, 21


class NetnsdCaller(FakeStatd):
    def socket(self, fd, protocol="route"):
        _, fds = self.manager.wait_peer().call_fds("netns.socket", {"protocol": protocol}, [fd])
        assert len(fds) == 1
        return fds[0]

    def sysctl(self, fd, if_name, *settings):
        settings = [{"family": family, "leaf": leaf, "value": value} for family, leaf, value in settings]
        result = self.manager.wait_peer().call(
            "netns.apply", {"sysctls": {"ifName": if_name, "settings": settings}}, [fd])
        if "sysctls" in result:
            raise mprpc.Error(**result["sysctls"])
        return result


@pytest.fixture
def statd(rundir):
    s = NetnsdCaller(rundir)
    s.start()
    yield s
    s.stop()


@pytest.fixture
def netnsd(statd, procs, rundir):
    process = procs.start("netnsd", "--runtime-dir", rundir, "--log-level", "debug")
    assert statd.next_hello() == {"type": "netns", "version": process_version()}
    return process


@pytest.fixture
def pod():
    """A pod's namespace with a link net1, and one whose name has a dot."""
    with Pod() as netns:
        netns.ip("link add net1 type veth peer name peer")
        netns.ip("link add net1.100 type bridge")
        yield netns


def process_version():
    return (pathlib.Path(__file__).parents[3] / "VERSION").read_text().strip()


def status(pid):
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return dict(line.split(":\t", 1) for line in lines if ":\t" in line)


def open_fds(pid):
    return len(os.listdir(f"/proc/{pid}/fd"))


@pytest.mark.parametrize("protocol,number", [("route", socket.NETLINK_ROUTE), ("generic", NETLINK_GENERIC)])
def test_socket_is_inside_the_namespace(statd, netnsd, pod, protocol, number):
    with socket.socket(fileno=statd.socket(pod.fd, protocol)) as sock:
        assert sock.family == socket.AF_NETLINK and sock.type == socket.SOCK_RAW and sock.proto == number
        assert pod.has_socket(sock.fileno())
        assert sock.getsockname()[0] != 0, "it is bound"


FORGED_ANSWER = """
import errno, socket, struct, sys
with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, int(sys.argv[1])) as forger:
    try:
        forger.sendto(struct.pack("=IHHIIi", 20, 2, 0, 0, 0, -errno.ENOTNAM), (int(sys.argv[2]), 0))
    except ConnectionRefusedError:
        print("refused")
"""


@pytest.mark.parametrize("protocol,number", [("route", socket.NETLINK_ROUTE), ("generic", NETLINK_GENERIC)])
def test_root_in_the_pod_cannot_send_to_the_socket(statd, netnsd, pod, protocol, number):
    """Its port is in /proc/net/netlink: an answer in the place of the kernel's would be believed."""
    with socket.socket(fileno=statd.socket(pod.fd, protocol)) as sock:
        port = sock.getsockname()[0]
        assert pod.run("/usr/bin/python3", "-c", FORGED_ANSWER, number, port) == "refused\n"
        with pytest.raises(BlockingIOError):
            sock.recv(1, socket.MSG_DONTWAIT)


@pytest.fixture
def for_dhcp(statd, procs, rundir):
    process = procs.start("netnsd", "--dhcp", "--runtime-dir", rundir, "--log-level", "debug")
    assert statd.next_hello() == {"type": "netns-dhcp", "version": process_version()}
    return process


def test_packet_socket(statd, for_dhcp, pod):
    """It gets what is for a DHCP client, and this filter stays."""
    pod.ip("address add 10.0.0.1/24 dev peer")
    for link in ("net1", "peer"):
        pod.ip(f"link set {link} up")
    _, fds = statd.manager.wait_peer().call_fds("netns.socket", {"protocol": "dhcp", "ifName": "net1"}, [pod.fd])
    with socket.socket(fileno=fds[0]) as sock:
        assert sock.family == socket.AF_PACKET and pod.has_socket(sock.fileno())
        with pytest.raises(PermissionError):
            sock.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)
        sock.settimeout(10)
        for port in (67, 53, 68):
            pod.run("/usr/bin/python3", "-c", f"""if True:
                import socket
                s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
                s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
                s.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"peer")
                s.sendto(b"{port}", ("255.255.255.255", {port}))""")
        assert sock.recv(1500)[28:] == b"68"
    with pytest.raises(mprpc.Error, match="interface none: No such device"):
        statd.manager.wait_peer().call("netns.socket", {"protocol": "dhcp", "ifName": "none"}, [pod.fd])


def test_no_packet_socket_without_dhcp(statd, netnsd, pod):
    with pytest.raises(mprpc.Error, match="this netnsd runs without --dhcp"):
        statd.manager.wait_peer().call("netns.socket", {"protocol": "dhcp", "ifName": "net1"}, [pod.fd])


def test_new_namespace(statd, for_dhcp):
    _, fds = statd.manager.wait_peer().call_fds("netns.create")
    assert os.readlink(f"/proc/self/fd/{fds[0]}") != os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{for_dhcp.pid}/ns/net")
    with socket.socket(fileno=statd.socket(fds[0])) as sock:
        assert sock.family == socket.AF_NETLINK
    os.close(fds[0])


def test_sysctls_are_written(statd, netnsd, pod):
    assert pod.sysctl("ipv4/conf/net1/arp_filter") == "0"
    # forwarding is one for which the kernel wants CAP_NET_ADMIN, even of root
    statd.sysctl(pod.fd, "net1", ("ipv4", "arp_filter", "1"), ("ipv6", "accept_ra", "0"), ("ipv4", "forwarding", "1"))
    assert pod.sysctl("ipv4/conf/net1/arp_filter") == "1"
    assert pod.sysctl("ipv6/conf/net1/accept_ra") == "0"
    assert pod.sysctl("ipv4/conf/net1/forwarding") == "1"
    assert pod.sysctl("ipv4/conf/peer/arp_filter") == "0"
    statd.sysctl(pod.fd, "net1", ("ipv4.neigh", "gc_stale_time", "61"), ("ipv6.neigh", "gc_stale_time", "62"))
    assert pod.sysctl("ipv4/neigh/net1/gc_stale_time") == "61"
    assert pod.sysctl("ipv6/neigh/net1/gc_stale_time") == "62"


def test_dots_of_an_interface_are_part_of_its_name(statd, netnsd, pod):
    statd.sysctl(pod.fd, "net1.100", ("ipv4", "arp_filter", "1"))
    assert pod.sysctl("ipv4/conf/net1.100/arp_filter") == "1"


def test_equal_value_is_not_written(statd, netnsd, pod):
    # nobody can write this one, so success shows that it was only read
    assert pod.sysctl("ipv4/conf/net1/mc_forwarding") == "0"
    statd.sysctl(pod.fd, "net1", ("ipv4", "mc_forwarding", " 0\n"))
    with pytest.raises(mprpc.Error) as e:
        statd.sysctl(pod.fd, "net1", ("ipv4", "mc_forwarding", "1"))
    assert "Permission denied" in e.value.message


@pytest.mark.parametrize("if_name,setting,code,why", [
    ("net1", ("ipv4", "no_such_leaf", "1"), "not_found", "No such file or directory"),
    ("net7", ("ipv4", "arp_filter", "1"), "not_found", "No such file or directory"),
    ("net1", ("ipv4", "arp_filter", "many"), "invalid", "Invalid argument"),
])
def test_failure_names_the_setting_and_stops(statd, netnsd, pod, if_name, setting, code, why):
    first, last = ("ipv4", "rp_filter", "2"), ("ipv4", "arp_ignore", "2")
    with pytest.raises(mprpc.Error) as e:
        statd.sysctl(pod.fd, if_name, *([first] if if_name == "net1" else []), setting, last)
    assert e.value.code == code
    assert f'net.{setting[0]}.conf.{if_name}.{setting[1]} = "{setting[2]}"' in e.value.message
    assert why in e.value.message
    assert pod.sysctl("ipv4/conf/net1/rp_filter") == ("2" if if_name == "net1" else "0")
    assert pod.sysctl("ipv4/conf/net1/arp_ignore") == "0"


@pytest.mark.parametrize("if_name,family,leaf", [
    ("..", "ipv4", "arp_filter"),
    ("all", "ipv4", "arp_filter"),
    ("a/b", "ipv4", "arp_filter"),
    ("net1", "ipv4/..", "arp_filter"),
    ("net1", "ipv4", "../net1/arp_filter"),
    ("net1", "ipv4", "..arp_filter"),
    ("net1", "core", "somaxconn"),
])
def test_names_that_lead_elsewhere_are_refused(statd, netnsd, pod, if_name, family, leaf):
    with pytest.raises(mprpc.Error) as e:
        statd.sysctl(pod.fd, if_name, (family, leaf, "1"))
    assert e.value.code == "invalid"


@pytest.mark.parametrize("path,why", [
    ("/proc/self/ns/net", "host's own"),
    ("/proc/self/ns/mnt", "another kind"),
    ("/dev/null", "not a namespace"),
])
def test_other_descriptors_are_refused(statd, netnsd, path, why):
    fd = os.open(path, os.O_RDONLY)
    try:
        for call in (lambda: statd.socket(fd), lambda: statd.sysctl(fd, "net1", ("ipv4", "arp_filter", "1"))):
            with pytest.raises(mprpc.Error) as e:
                call()
            assert e.value.code == "invalid" and why in e.value.message
    finally:
        os.close(fd)


def test_namespace_of_a_user_namespace_is_served(statd, netnsd):
    with Pod(of_user=True) as pod:
        pod.ip("link add net1 type bridge")
        statd.sysctl(pod.fd, "net1", ("ipv4", "arp_filter", "1"))
        assert pod.sysctl("ipv4/conf/net1/arp_filter") == "1"
        with socket.socket(fileno=statd.socket(pod.fd)) as sock:
            assert pod.has_socket(sock.fileno())


def test_nothing_is_left_of_many_operations(statd, netnsd, pod):
    before = open_fds(netnsd.pid)
    threads = [threading.Thread(target=lambda: os.close(statd.socket(pod.fd))) for _ in range(50)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    # the last answer comes before the last descriptor is closed
    wait_for(lambda: open_fds(netnsd.pid) == before, what="the end of the last request")
    wait_for(lambda: children_of(netnsd.pid) == [], what="the end of the last child")


@pytest.mark.parametrize("which", ["netnsd", "for_dhcp"])
def test_privileges_are_those_of_the_table(request, which):
    s = status(request.getfixturevalue(which).pid)
    assert int(s["CapEff"], 16) == int(s["CapPrm"], 16) == 1 << CAP_NET_ADMIN | 1 << CAP_SYS_ADMIN | 1 << CAP_NET_RAW
    assert int(s["CapInh"], 16) == int(s["CapAmb"], 16) == 0
    assert s["NoNewPrivs"] == "1"


def test_statd_may_come_back(statd, netnsd, pod):
    statd.stop()
    statd.start()
    statd.next_hello()
    os.close(statd.socket(pod.fd))


def test_refusal_is_told_and_tried_again(statd, procs, rundir):
    statd.refusal = mprpc.Error("conflict", "there is a netnsd already")
    process = procs.start("netnsd", "--runtime-dir", rundir, "--log-level", "debug")
    process.wait_log("statd refuses us.*there is a netnsd already")
    statd.next_hello()
    statd.refusal = None
    statd.next_hello()
    process.wait_log("serving statd")


def test_what_is_not_procfs_is_refused(procs, rundir):
    process = procs.start("netnsd", "--runtime-dir", rundir, "--proc-sys-net-dir", rundir)
    assert process.wait_exit() == 1
    assert f"{rundir}: is not in procfs" in process.log


def start_tampered(procs, rundir, what):
    """A netnsd to which, or to whose children, this happens when they enter a namespace: strace(1), "inject"."""
    strace = shutil.which("strace")
    assert strace, "strace is missing"
    # -D: the process that is started becomes netnsd; the leak sanitizer cannot work under a tracer
    return procs.start(strace, "-D", "-f", "-qq", "-o", rundir / "strace", "-e", "trace=setns",
                       "-e", f"inject=setns:{what}",
                       procs.build / "netnsd", "--runtime-dir", rundir, name="netnsd",
                       env={"ASAN_OPTIONS": "detect_leaks=0"})


def write_a_sysctl(statd, pod):
    statd.sysctl(pod.fd, "lo", ("ipv4", "forwarding", "1"))


FILTER = {"kind": "filter", "link": "net1"}
JOBS_OF_CHILDREN = {
    "sysctls": ("netns.apply", {"sysctls": {"ifName": "net1", "settings": [{"family": "ipv4", "leaf": "forwarding", "value": "1"}]}}),
    "tables": ("netns.apply", {"tables": [FILTER | {"filter": {"links": ["net1"]}}, {"kind": "fence", "fence": {}}]}),
    "missing tables": ("netns.read", {"tables": [FILTER]}),
    "drops": ("netns.read", {"tables": [FILTER], "drops": True}),
    "diagnosis": ("netns.read", {"tables": [FILTER], "diagnosis": {}}),
    "links": ("netns.read", {"links": True}),
    "probe": ("netns.ask", {"ifName": "net1", "packets": [{"kind": "probe", "address": "10.0.0.1"}]}),
}


@pytest.mark.parametrize("job", JOBS_OF_CHILDREN)
def test_child_reads_nothing_with_sys_admin(statd, procs, rundir, pod, job):
    """Nor beside the descriptors of its parent, such as the connection to statd."""
    reads = ("read", "recvmsg", "recvfrom")
    process = procs.start(shutil.which("strace"), "-D", "-ff", "-qq", "-o", rundir / "strace",
                          "-e", f"trace=capset,close_range,exit_group,{','.join(reads)}",
                          procs.build / "netnsd", "--runtime-dir", rundir, name="netnsd",
                          env={"ASAN_OPTIONS": "detect_leaks=0"})
    statd.next_hello()
    with contextlib.suppress(mprpc.Error):  # the link is missing
        for fd in statd.manager.wait_peer().call_fds(*JOBS_OF_CHILDREN[job], [pod.fd])[1]:
            os.close(fd)

    def traces():
        texts = (path.read_text() for path in rundir.glob("strace.*") if path.suffix != f".{process.pid}")
        return [text.splitlines() for text in texts if "exit_group" in text]

    wait_for(traces, what="the end of the child")
    (calls,) = traces()
    first_read = next(n for n, call in enumerate(calls) if call.startswith(reads))
    drops = [call for call in calls[:first_read] if call.startswith("capset")]
    assert drops and not any("SYS_ADMIN" in call or "NET_RAW" in call for call in drops), calls
    assert any(call.startswith("close_range") for call in calls[:first_read]), calls


def test_namespace_that_cannot_be_entered(statd, procs, rundir, pod):
    start_tampered(procs, rundir, "error=ENOMEM:when=1")
    statd.next_hello()
    with pytest.raises(mprpc.Error, match="entering the namespace"):
        statd.socket(pod.fd)
    os.close(statd.socket(pod.fd))


def test_namespace_that_cannot_be_left(statd, procs, rundir, pod):
    """Nothing more is done there, and the caller does not get the socket."""
    process = start_tampered(procs, rundir, "error=ENOMEM:when=2")
    statd.next_hello()
    with pytest.raises((mprpc.Error, OSError, EOFError)):
        statd.socket(pod.fd)
    assert process.wait_exit() == 1
    assert "cannot leave a pod's namespace" in process.log


def start_hanging(procs, rundir):
    return start_tampered(procs, rundir, "signal=STOP")


def test_child_that_hangs_is_given_up(statd, procs, rundir, pod):
    process = start_hanging(procs, rundir)
    statd.next_hello()
    with pytest.raises(mprpc.Error) as e:
        write_a_sysctl(statd, pod)
    assert e.value.code == "deadline"
    wait_for(lambda: not any(map(is_running, children_of(process.pid))), what="the child's end")


def is_running(pid):
    try:
        return status(pid)["State"][0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def test_child_dies_with_its_parent(statd, procs, rundir, pod):
    process = start_hanging(procs, rundir)
    statd.next_hello()
    asked = threading.Thread(target=lambda: pytest.raises(mprpc.Error, write_a_sysctl, statd, pod))
    asked.start()
    child = wait_for(lambda: children_of(process.pid), what="a child")[0]
    process.signal(signal.SIGKILL)
    wait_for(lambda: not is_running(child), what="the child's end")
    asked.join()
    process.wait_exit()


def test_stop_that_reaches_the_child_too_is_one_stop(statd, procs, rundir, pod):
    """systemd signals all processes of a unit at once."""
    process = start_tampered(procs, rundir, "delay_enter=500ms")
    statd.next_hello()
    asked = threading.Thread(target=lambda: pytest.raises(mprpc.Error, write_a_sysctl, statd, pod))
    asked.start()
    child = wait_for(lambda: children_of(process.pid), what="a child")[0]
    os.kill(child, signal.SIGTERM)
    process.stop()
    asked.join()
