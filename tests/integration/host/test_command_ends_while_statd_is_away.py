# SPDX-License-Identifier: Apache-2.0
"""A command with --netns ends while statd is down. The namespace stays, as a container's does."""

import subprocess

import pytest

from procs import wait_for

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]


def test_vf_and_rules_leave_the_namespace(machine):
    machine.start()
    pod = machine.world.pod()
    rules = pod.ip("rule")
    parameters = {"podIfName": "net1", "interface": {"addresses": ["10.8.0.5/24"]}}
    parameters["routes"] = [{"destination": "10.50.0.0/16", "gateway": "10.8.0.1"}]
    argv = machine.command(pod, parameters, "sh", "-c", "echo started; read line")
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as command:
        assert command.stdout.readline() and "net1" in pod.links()
        machine.kill("statd")
        command.stdin.close()
        command.wait(30)
    machine.restart("statd")
    wait_for(lambda: "net1" not in pod.links(), 35, lambda: machine.statctl("allocations"))
    assert pod.ip("rule") == rules
