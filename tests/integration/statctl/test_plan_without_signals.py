# SPDX-License-Identifier: Apache-2.0
"""On Ubuntu 26.04, a process of `kubectl exec` has the label PROFILE//&unconfined. The runtime's
default AppArmor profile lets it send no signal, not even to itself (containerd issue 12886).
A seccomp filter gives the same EACCES here."""

import ctypes
import errno
import json
import os
import signal
import subprocess

import pytest

from lan_node import NETWORK
from planning_node import config_of
from procs import BUILD, patient

pytestmark = pytest.mark.needs_root

ALLOW, ERRNO = 0x7FFF0000, 0x00050000
SENDING = b"kill", b"tkill", b"tgkill", b"pidfd_send_signal", b"rt_sigqueueinfo"


def refuse_signals():
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
    for name in SENDING:
        number = seccomp.seccomp_syscall_resolve_name(name)
        assert seccomp.seccomp_rule_add(rules, ERRNO | errno.EACCES, number, 0) == 0
    assert seccomp.seccomp_load(rules) == 0


@pytest.mark.parametrize("confine", [None, refuse_signals], ids=["with signals", "without"])
def test_pod_of_plan_answers(rundir, world, confine):
    command = world.node.inside(BUILD / "statctl", "agent", "--runtime-dir", rundir / "run")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    pipes["stderr"] = subprocess.PIPE  # it stays open until the last child has ended
    pipes["preexec_fn"] = confine
    with subprocess.Popen(command, start_new_session=True, **pipes) as agent:
        try:
            answer, _ = agent.communicate(json.dumps({"plan": config_of([NETWORK])}), patient(15))
        except subprocess.TimeoutExpired:
            os.killpg(agent.pid, signal.SIGKILL)
            raise
    (pool,) = json.loads(answer)["node"]["pools"]
    assert (pool["name"], pool["verdict"]["result"]) == ("lan", "good")
