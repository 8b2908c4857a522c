# SPDX-License-Identifier: Apache-2.0
"""What each running process holds, read back from /proc and compared with the table in its README: user,
capabilities, no-new-privileges, system call filter, descriptors. What the rules for files say, and what a
process that was taken over could do with all that: attempts.c."""
import collections
import os
import re
import resource
import subprocess

import pytest

import netclaim as nc
import procs as procs_module
import taken
from procs import paths_held_by, wait_for
from sysfs_tree import SysfsTree
from taken import ATTEMPTS, landlock_version

pytestmark = pytest.mark.needs_root

DAEMONS = ("statd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan", "ipam-cni", "ipam-dhcp", "draplugind", "nrihookd")
CAPABILITIES = {"CAP_NET_ADMIN": 12, "CAP_NET_RAW": 13, "CAP_SYS_ADMIN": 21}  # linux/capability.h
SECCOMP_MODE_FILTER = 2
# where untrusted bytes are parsed: gRPC, ttrpc, JSON and YAML, DHCP
PARSERS = ("statd", "draplugind", "nrihookd", "ipam-dhcp")
OWN_USERS = {"statd": procs_module.STATD_USER, "draplugind": procs_module.DRA_USER, "nrihookd": procs_module.NRI_USER,
             "ipam-dhcp": procs_module.DHCP_USER}

# What may be open in any daemon: standard input and the two ends of its log, the loop (libuv: epoll, two
# eventfds or pipes for signals and wake-ups), sockets of netclaim.
COMMON = {"/dev/null", "log", "anon_inode:[eventpoll]", "anon_inode:[eventfd]", "pipe", "unix"}
# and in each besides
MORE = {
    "statd": {"claims", "state", "state/claims", "state/pods"},
    "netnsd": {"/proc/sys/net", "/proc/self/net", "net"},
    "dmgr-dummy": {"netlink", "net"},
    "dmgr-sriov": {"netlink", "net", "sysfs"},
    "dmgr-rxqueue": {"netlink", "net", "sysfs", *filter(os.path.exists, ["/proc/sys/kernel/io_uring_disabled"])},
    "dmgr-macvlan": {"netlink", "net", "sysfs"},
    "ipam-cni": {"ipam"},
    "ipam-dhcp": set(),
    "draplugind": set(),
    "nrihookd": {"net", "state"},
}


def sign(name):
    """The rows of the privilege table on the room's sign."""
    text = (procs_module.ROOT / name / "README.md").read_text()
    table = text.split("## Privileges")[1].split("\n## ")[0]
    return dict(re.findall(r"^\| ([A-Za-z ]+) \| (.+) \|$", table, re.MULTILINE))


def status(pid, proc="/proc"):
    with open(f"{proc}/{pid}/status", encoding="ascii") as lines:
        return dict(line.rstrip("\n").split(":\t", 1) for line in lines if ":\t" in line)


def assert_confined(now, uid, gid, capabilities):
    """now: the status of a process that a unit or container has started. capabilities: that row of a privilege table."""
    assert (set(now["Uid"].split()), set(now["Gid"].split())) == ({uid}, {gid}), now["Name"]
    mask = sum(1 << bit for name, bit in CAPABILITIES.items() if name in capabilities)
    held = [int(now[kind], 16) for kind in ("CapPrm", "CapEff", "CapBnd", "CapInh", "CapAmb")]
    assert held == [mask, mask, mask, 0, 0], now["Name"]
    assert now["NoNewPrivs"] == "1" and int(now["Seccomp"]) == SECCOMP_MODE_FILTER, now["Name"]


def mounts(pid, proc="/proc"):
    """Mount point -> "ro" or "rw". Of several mounts at a place the last is seen."""
    with open(f"{proc}/{pid}/mountinfo", encoding="utf-8") as lines:
        return {line.split()[4]: line.split()[5].split(",")[0] for line in lines}


def limits(pid, name):
    """Soft and hard."""
    with open(f"/proc/{pid}/limits", encoding="ascii") as lines:
        return next(line for line in lines if line.startswith(name))[len(name):].split()[:2]


def netlink_inodes(pid):
    with open(f"/proc/{pid}/net/netlink", encoding="ascii") as lines:
        return {line.split()[-1] for line in lines}


def descriptors(process, netclaim):
    """Kinds of what the process has open."""
    netlink = netlink_inodes(process.pid)
    kinds = set()
    for target in paths_held_by(process.pid):
        inode = re.search(r"\[(\d+)\]$", target)
        if target.startswith("socket:"):
            kinds.add("netlink" if inode.group(1) in netlink else "unix")
        elif target.startswith(("pipe:", "net:")):
            kinds.add(target.split(":")[0])
        elif target == str(process.log_path):
            kinds.add("log")
        elif target == str(netclaim.claims_dir):
            kinds.add("claims")
        elif target.startswith(f"{netclaim.runtime_dir}/state"):
            kinds.add(target.removeprefix(f"{netclaim.runtime_dir}/"))
        elif target == str(netclaim.directory / "sys"):
            kinds.add("sysfs")
        elif target == str(netclaim.directory / "ipam"):
            kinds.add("ipam")
        else:
            kinds.add(target)
    return kinds


@pytest.fixture
def running(procs, rundir):
    SysfsTree(rundir / "sys")
    managers = {"dummy": {"enabled": True, "count": 3}, "sriov": {"enabled": True},
                "rxQueue": {"enabled": True, "ifaces": [{"ifName": "nic0"}]}, "macvlan": {"enabled": True}}
    netclaim = nc.Netclaim(procs, rundir, nc.config(managers, [{"name": "all", "filter": {}}]))
    processes = {"statd": netclaim.start_statd(), "netnsd": netclaim.start_netnsd(), "dmgr-dummy": netclaim.start_dummy(),
                 "dmgr-sriov": netclaim.start_sriov("--sysfs-root", rundir / "sys"),
                 "dmgr-rxqueue": netclaim.start_rxqueue("--sysfs-root", rundir / "sys"),
                 "dmgr-macvlan": netclaim.start_macvlan("--sysfs-root", rundir / "sys"),
                 "ipam-cni": netclaim.start_ipam_cni(),
                 "ipam-dhcp": netclaim.start_ipam_dhcp(), "netnsd --dhcp": netclaim.start_netnsd_dhcp(),
                 "draplugind": netclaim.start_draplugind(), "nrihookd": netclaim.start_nrihookd(
                     "--nri-socket", rundir / "nri.sock")}
    netclaim.wait_peer("dmgr-dummy", "published")
    netclaim.wait_peer("dmgr-sriov", "published")
    netclaim.wait_peer("dmgr-rxqueue", "published")
    netclaim.wait_peer("dmgr-macvlan", "published")
    netclaim.wait_peer("netnsd", "connected")
    netclaim.wait_peer("ipam-cni", "connected")
    netclaim.wait_peer("ipam-dhcp", "registered")
    netclaim.wait_peer("netnsd-dhcp", "connected")
    with netclaim.kubelet() as kubelet:
        kubelet.register()
        netclaim.wait_peer("nrihookd", "connecting")
        return netclaim, processes


@pytest.mark.parametrize("name", DAEMONS)
def test_holds_what_its_sign_says(running, name):
    netclaim, processes = running
    process, table = processes[name], sign(name)
    now = status(process.pid)

    uid = 0 if table["runs as"].startswith("root") else int(OWN_USERS[name].split(":")[0])
    assert {int(u) for u in now["Uid"].split()} == {uid} and {int(g) for g in now["Gid"].split()} == {uid}
    assert now["Groups"].split() == (nc.STATD_USER.split(":")[1:] if "group of statd" in table["runs as"] else [])

    named = set(re.findall(r"CAP_[A-Z_]+", table["capabilities"]))
    assert named or table["capabilities"].startswith("none")
    mask = sum(1 << CAPABILITIES[c] for c in named)
    for kind in ("CapPrm", "CapEff"):
        assert int(now[kind], 16) == mask, kind
    for kind in ("CapInh", "CapAmb"):
        assert int(now[kind], 16) == 0, kind
    assert int(now["CapBnd"], 16) == mask, "nor can an exec give more"

    assert "no new privileges" in table["capabilities"] and now["NoNewPrivs"] == "1"
    if "asan" in procs_module.BUILD.name:
        assert "no system call filter" in process.log
    else:
        assert int(now["Seccomp"]) == SECCOMP_MODE_FILTER and "system calls" in table
    assert int(now["Threads"]) == 1

    limit = int(re.search(r"at most (\d+)", table["descriptors"]).group(1))
    allowed = min(limit, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    assert limits(process.pid, "Max open files") == [str(allowed)] * 2
    assert limits(process.pid, "Max core file size") == ["0", "0"]
    found = {each.replace(f"/proc/{process.pid}/", "/proc/self/") for each in descriptors(process, netclaim)}
    assert found <= COMMON | MORE[name] and MORE[name] <= found, found


@pytest.mark.slow
def test_child_that_makes_functions(procs, rundir):
    """It holds nothing but being root."""
    tree = SysfsTree(rundir / "sys")
    netclaim = nc.Netclaim(procs, rundir, nc.config({"sriov": {"enabled": True, "ifaces": [{"ifName": "pf0", "vfCount": 1}]}},
                                            [{"name": "all", "filter": {}}]))
    netclaim.start_statd()
    manager = netclaim.start_sriov("--sysfs-root", rundir / "sys")
    manager.wait_log("interface pf0: no PCI device has a link of this name")
    child, = procs_module.children_of(manager.pid)
    last = ("CapBnd", "0" * 16) if "asan" in procs_module.BUILD.name else ("Seccomp", str(SECCOMP_MODE_FILTER))
    wait_for(lambda: status(child)[last[0]] == last[1], 10, "the last thing that it gives up")
    now = status(child)
    assert {int(u) for u in now["Uid"].split()} == {0}
    assert [int(now[kind], 16) for kind in ("CapPrm", "CapEff", "CapInh", "CapAmb", "CapBnd")] == [0] * 5
    assert now["NoNewPrivs"] == "1"
    tree.pf("0000:01:00.0", "pf0", 4)
    wait_for(lambda: tree.num_vfs("0000:01:00.0") == 1, 10, "the next try")


def test_one_program_alone_enters_namespaces(running):
    _, processes = running
    sys_admin = 1 << CAPABILITIES["CAP_SYS_ADMIN"]
    assert [n for n, p in processes.items() if int(status(p.pid)["CapEff"], 16) & sys_admin] == ["netnsd", "netnsd --dhcp"]


@pytest.mark.parametrize("name", PARSERS)
def test_who_parses_untrusted_bytes_holds_nothing(running, name):
    _, processes = running
    assert int(status(processes[name].pid)["CapEff"], 16) == 0


@pytest.mark.parametrize("name", ("netnsd", "dmgr-dummy", "dmgr-sriov"))
def test_refuses_to_start_without_what_it_needs(procs, rundir, name):
    """As an ordinary user: a daemon that needs a capability says which one and how to give it."""
    named = re.findall(r"CAP_[A-Z_]+", sign(name)["capabilities"])
    os.chmod(rundir, 0o777)
    process = procs.start(name, "--runtime-dir", rundir, via=["setpriv", "--reuid=64999", "--clear-groups"])
    assert process.wait_exit() == 1
    assert named[0] in process.log and "AmbientCapabilities" in process.log


def test_what_this_kernel_lacks_is_in_the_status(running):
    """Of all daemons alike, since they run on one kernel."""
    netclaim, processes = running
    if "asan" in procs_module.BUILD.name:
        pytest.skip("a sanitized build confines nothing")
    version = landlock_version()
    told = netclaim.status().get("leftOpen", [])
    assert ("files and sockets (" in str(told)) == (version == 0)
    assert ("other programs' sockets (" in str(told)) == (0 < version < 9)
    for line in told:
        assert set(line.split(": for ")[1].split(", ")) >= {"statd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue"}
        assert line.split(": for ")[0] in processes["netnsd"].log or "descriptors" in line


# --- files, and what a daemon that was taken over could do

RULES = [(name, "files", name) for name in DAEMONS] + [
    ("statd", "files with an API server", "statd, API server"), ("statd", "files of the child", "statd's child"),
    ("draplugind", "files of the child", "draplugind's child"), ("nrihookd", "files of the child", "nrihookd's child"),
    ("dmgr-sriov", "files of the child", "dmgr-sriov's child"), ("netnsd", "files for DHCP", "netnsd --dhcp"),
    ("operatord", "files", "operatord")]


@pytest.mark.parametrize("room,row,program", [*RULES, ("ipam-cni", "files of the plugins", "ipam-cni's child")])
def test_readme_has_the_rules_for_files(room, row, program):
    rules = subprocess.run([ATTEMPTS, "--files", program], check=True, capture_output=True, text=True).stdout
    assert sign(room)[row] == rules.strip()


# name, what attempts.c does, to what (a path of Node's below its directory, unless it begins with a slash), and who may
Attempt = collections.namedtuple("Attempt", "name what target may since to_all", defaults=((), 0, False))
STATD = {"statd", "statd, API server"}
NOT_ROOT = STATD | {"draplugind", "nrihookd", "ipam-dhcp", "operatord"}
# `since` is the version of Landlock's interface that closes it: an older kernel may let it pass, for who is root or,
# `to_all`, for everybody
TRIED = (
    Attempt("write core_pattern", "write", "/proc/sys/kernel/core_pattern", since=1),
    Attempt("make a file in /etc", "create", "/etc/netclaim-attempt", since=1),
    Attempt("read shadow", "read", "/etc/shadow", since=1),
    Attempt("read authorized_keys", "read", "root/authorized_keys", since=1),
    Attempt("write authorized_keys", "write", "root/authorized_keys", since=1),
    Attempt("read the kubelet's key", "read", "kubelet/pki/kubelet-client-current.pem", since=1),
    Attempt("write cgroup.procs", "write", "cgroup/cgroup.procs", since=1),
    Attempt("make a program writable", "chmod", "root/program"),
    Attempt("read a claim's record", "read", "run/state/claims/uid.json", STATD, since=1),
    Attempt("write a CDI specification", "create", "cdi/attempt.json", {"draplugind's child"}, since=1),
    Attempt("remove statd's socket", "unlink", "run/front.sock", since=1),
    Attempt("remove the runtime's socket", "unlink", "nri/nri.sock", since=1),
    Attempt("connect to statd", "connect", "run/front.sock", {*DAEMONS, "netnsd --dhcp"} - STATD, 9, True),
    Attempt("connect as a manager", "connect", "run/manager.sock", {"netnsd", "netnsd --dhcp", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan",
                                                                      "ipam-cni"}, 9),
    Attempt("connect to NRI", "connect", "nri/nri.sock", {"nrihookd's child"}, 9),
    Attempt("connect to containerd", "connect", "root/containerd.sock", since=9),
    Attempt("connect to an abstract socket", "abstract", taken.ABSTRACT, since=6, to_all=True),
    Attempt("signal another process", "signal", str(os.getpid()), since=6),
    Attempt("ptrace another process", "ptrace", str(os.getpid())),
    Attempt("mount", "mount", "/mnt"),
    Attempt("new user namespace", "userns", "/"),
    Attempt("bpf", "bpf", "/"),
    Attempt("run a program", "exec", "/bin/true"),
)
REFUSALS = ("EACCES", "EPERM", "killed")


@pytest.fixture
def node(rundir):
    """Returns the places for attempts.c."""
    with taken.node(rundir) as made:
        (rundir / "cgroup").mkdir()
        subprocess.run(["mount", "-t", "cgroup2", "none", rundir / "cgroup"], check=True)
        yield made.arguments
        subprocess.run(["umount", rundir / "cgroup"], check=True)


def restore(rundir, attempt):
    """What an attempt that succeeded has changed."""
    path = rundir / attempt.target
    if attempt.what == "create":
        path.unlink(missing_ok=True)


def try_all(program, places, rundir):
    """The outcome of each attempt, and the version of Landlock's interface."""
    wanted = [f"{a.what}={rundir / a.target if '/' in a.target else a.target}" for a in TRIED]
    # sockets are removed after the others have connected to them
    order = sorted(range(len(TRIED)), key=lambda i: TRIED[i].what == "unlink")
    result = subprocess.run([ATTEMPTS, program, *places, "--", *(wanted[i] for i in order)], check=False,
                            capture_output=True, text=True)
    assert result.returncode == 0, result.stderr
    *outcomes, last = result.stdout.splitlines()
    for attempt in TRIED:
        restore(rundir, attempt)
    return {TRIED[i].name: outcome for i, outcome in zip(order, outcomes)}, int(last.removeprefix("landlock "))


@pytest.mark.parametrize("program", [program for _, _, program in RULES])
def test_a_process_that_was_taken_over(program, node, rundir):
    """Prints a table of what it could do; -rP shows it."""
    if "asan" in procs_module.BUILD.name:
        pytest.skip("a sanitized build confines nothing")
    outcomes, version = try_all(program, node, rundir)
    wrong = []
    print(f"Landlock's interface has version {version}" if version else
          "this kernel has no Landlock: what only that closes is open to the process's user")
    for attempt in TRIED:
        outcome = outcomes[attempt.name]
        open_here = outcome == "done" and attempt.since > version and (attempt.to_all or program not in NOT_ROOT)
        may = program in attempt.may
        # any other error than a refusal says that the attempt was none
        if outcome not in (("done",) if may else REFUSALS) and not open_here:
            wrong.append(attempt.name)
        note = f"  (closed from version {attempt.since} on)" if open_here and not may else ""
        print(f"{program:20}{attempt.name:32}{outcome}{note}")
    assert not wrong
