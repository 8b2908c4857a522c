# SPDX-License-Identifier: Apache-2.0
"""What runtimes say about sandboxes, and what they leave out: nrihookd, statd and netnsd as they
ship, with a simulated runtime and manager."""

import array
import contextlib
import os
import signal
import subprocess

import pytest

import mprpc
import netclaim as nc
from fake_runtime import Runtime, pod
from netns import Netns
from nri_wire import CREATE, RUN, STOP
from procs import BUILD, STRETCH, wait_for
from slow_hardware import Gate
from world import NamedPod

pytestmark = pytest.mark.needs_root

CRI_O = {"name": "cri-o", "version": "1.35.0"}
CONTAINERD_1, CONTAINERD_2 = {"version": "1.7.27"}, {"version": "2.3.4"}


class Node(nc.Netclaim):
    def __init__(self, procs, rundir):
        super().__init__(procs, rundir)
        self.runtime = Runtime(rundir / "nri.sock", "0.12", 2 * STRETCH).listen()
        self.devices = ["dummy0"]
        self.via = ()
        self.statd = self.manager = self.hookd = self.plugin = None
        self.start_netnsd()

    def restart_statd(self):
        if self.statd:
            self.statd.stop()
            self.manager.close()
        self.statd = self.start_statd(hook=False, via=self.via)
        self.manager = nc.MockManager(self, "dummy", [nc.dedicated(d) for d in self.devices])
        self.wait_peer("netnsd", "connected")

    def restart_hook(self, pods=(), **runtime):
        if self.hookd:
            self.hookd.stop()
            self.wait_peer("nrihookd", "missing")
        self.hookd = self.start_nrihookd("--nri-socket", self.runtime.path, via=self.via)
        self.plugin = self.runtime.accept(**runtime).synchronize(pods)
        self.wait_peer("nrihookd", "registered")

    def prepare(self, sandboxes, first=0):
        """One device for each, from this one on. Returns the claims."""
        front = mprpc.connect(self.runtime_dir / "front.sock")
        front.call("front.hello", {"role": "draplugind", "version": mprpc.VERSION})
        claims = [
            nc.Claim(self, device, [nc.result(device)], pod_uid=sandbox["uid"])
            for device, sandbox in zip(self.devices[first:], sandboxes[first:], strict=True)
        ]
        for claim in claims:
            front.call("claim.prepare", claim.ref)
        front.close()
        return claims


@pytest.fixture
def node(procs, rundir):
    made = Node(procs, rundir)
    yield made
    made.runtime.stop()
    made.manager.close()


@pytest.fixture
def sandbox():
    with NamedPod() as netns:
        yield pod("a", netns.path)


def start(node, sandbox, **runtime):
    node.restart_statd()
    node.restart_hook(**runtime)
    return node.prepare([sandbox])[0]


def network_ready(claim):
    return next(c for c in claim.status[0]["conditions"] if c["type"] == "NetworkReady")


@pytest.mark.parametrize("with_statd", [False, True], ids=["nrihookd", "all"])
def test_sandbox_without_namespaces_keeps_its_device(node, sandbox, with_statd):
    """containerd 2.3 lists the sandboxes of an older version so."""
    claim = start(node, sandbox)
    assert node.plugin.event(RUN, sandbox) == (0, "")
    bare = sandbox | {"linux": {}}
    if with_statd:
        node.hookd.stop()
        node.hookd = None
        node.restart_statd()
    node.restart_hook([bare])
    assert node.plugin.event(CREATE, bare) == (0, "")
    assert node.manager.asked("device.detach") + node.manager.asked("device.reclaim") == []
    assert network_ready(claim)["status"] == "True"
    assert node.plugin.event(STOP, bare) == (0, "")
    wait_for(lambda: len(node.manager.asked("device.detach")) == 1, 5, "the detach")


def test_new_sandbox_without_namespaces_is_not_taken_for_the_host(node, sandbox):
    start(node, sandbox)
    code, text = node.plugin.event(RUN, sandbox | {"linux": {}})
    assert code != 0 and "does not say which network namespace" in text


@pytest.mark.parametrize("runtime", [CRI_O, CONTAINERD_2], ids=["cri-o", "containerd"])
def test_slow_attach_holds_the_containers(node, sandbox, runtime):
    start(node, sandbox, **runtime)
    gate = Gate(node.manager, "device.attach", "dummy0")
    assert node.plugin.wait_event(node.plugin.send_event(RUN, sandbox, timeout=0.4)) == (0, "")
    code, _ = node.plugin.wait_event(node.plugin.send_event(CREATE, sandbox, timeout=0.4))
    assert code != 0
    gate.open()
    assert node.plugin.event(CREATE, sandbox) == (0, "")
    assert len(node.manager.asked("device.attach")) == 1


@pytest.mark.parametrize(
    "handler, runtime, is_attached",
    [
        ("runsc", CONTAINERD_2, False),
        ("kata-qemu", CRI_O, False),
        ("runsc", CONTAINERD_1, True),  # asks before the sandbox's process starts
        ("crun", CRI_O, True),
    ],
    ids=["gVisor", "Kata", "gVisor on containerd 1", "crun"],
)
def test_sandbox_with_its_own_network_stack(node, sandbox, handler, runtime, is_attached):
    sandbox["runtime_handler"] = handler
    claim = start(node, sandbox, **runtime)
    for event in RUN, CREATE:
        code, text = node.plugin.event(event, sandbox)
        assert code == 0 if is_attached else "runtime class" in text
    assert len(node.manager.asked("device.attach")) == is_attached
    assert network_ready(claim)["status"] == str(is_attached)


COUNTER = r"""
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
static long *count;
__attribute__((constructor)) static void begin(void)
{
	count = mmap(NULL, sizeof(*count), PROT_WRITE, MAP_SHARED, open(getenv("COUNT"), O_RDWR), 0);
}
int strcmp(const char *a, const char *b)
{
	if (count)
		__atomic_add_fetch(count, 1, __ATOMIC_RELAXED);
	while (*a && *a == *b)
		a++, b++;
	return (unsigned char)*a - (unsigned char)*b;
}
"""


@pytest.mark.slow
@pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer has its own strcmp()")
@pytest.mark.second_tier("many pods at once")
def test_restart_is_linear_in_pods(node, rundir):
    """Counts the comparisons of texts in statd and nrihookd."""
    library, count = rundir / "counter.so", rundir / "count"
    compiler = ["cc", "-O2", "-fno-builtin", "-shared", "-fPIC", "-o", library, "-xc", "-"]
    subprocess.run(compiler, input=COUNTER, text=True, check=True)
    count.write_bytes(bytes(8))
    node.via = ["env", f"LD_PRELOAD={library}", f"COUNT={count}"]

    node.restart_statd()
    node.restart_hook()

    def so_far():
        return array.array("q", count.read_bytes())[0]

    def restart_with(sandboxes):
        known = len(node.rows())
        node.devices = [f"dummy{i}" for i in range(len(sandboxes))]
        node.manager.publish([nc.dedicated(name) for name in node.devices])
        node.prepare(sandboxes, known)
        for sandbox in sandboxes[known:]:
            assert node.plugin.event(RUN, sandbox) == (0, "")
        node.wait_status_written()
        before = so_far()
        # if it were back before netnsd and the manager, each attach would be tried twice
        os.kill(node.hookd.pid, signal.SIGSTOP)
        node.restart_statd()
        node.wait_ready()
        os.kill(node.hookd.pid, signal.SIGCONT)
        wait_for(lambda: len(node.manager.asked("device.attach")) == len(sandboxes), 30)
        assert node.plugin.event(CREATE, sandboxes[-1]) == (0, "")
        return so_far() - before

    with contextlib.ExitStack() as stack:
        paths = [stack.enter_context(Netns()).path for _ in range(400)]
        sandboxes = [pod(f"{i}x", path) for i, path in enumerate(paths)]
        few, many = restart_with(sandboxes[:100]), restart_with(sandboxes)
    print(f"comparisons: {few} with 100 pods, {many} with 400")
    assert 0 < many < 6 * few  # with binary searches 5.2 times; a square would be 16
