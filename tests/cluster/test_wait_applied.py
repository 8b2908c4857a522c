# SPDX-License-Identifier: Apache-2.0
"""operatord --wait-applied, which `helm test` runs. The tests play the nodes."""

import subprocess

import pytest

from operator_netclaim import CONFIGS, USER, OperatorNetclaim, spec_of
from procs import BUILD

OF_CHART = "--cluster-config=netclaim"


@pytest.fixture
def operator(procs, rundir, cluster):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()  # other tests leave NodeConfigs
    cluster.kubeconfig(rundir / "kubeconfig", token_file=made.token).chmod(0o644)
    yield made
    for process in procs.all:
        if process.running():
            process.stop()
    made.clean()


def start_waiting(operator, seconds, *options):
    access = f"--kubeconfig={operator.rundir}/kubeconfig", f"--user={USER}"
    argv = [BUILD / "operatord", *access, f"--wait-applied={seconds}", *options]
    return subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)


def check(waiting, status, *texts):
    printed, _ = waiting.communicate(timeout=60)
    assert waiting.returncode == status and all(text in printed for text in texts), printed


def test_node_configs(operator):
    check(start_waiting(operator, 90), 0, "no node has a configuration")
    for name in "n1", "n2":
        operator.make_node_config(name, spec_of("a"))
    operator.report("n1", accepted=False, message="bad\nrange")
    check(start_waiting(operator, 90), 1, "node n1 refuses its configuration: bad?range")
    operator.report("n1", applied=False, message="no eth1")
    waiting = start_waiting(operator, 90)
    check(start_waiting(operator, 3), 1, "node n1 has not applied its configuration: no eth1")
    operator.report("n1")
    check(waiting, 0, "node n2 has never reported", "applied on 1 of 2 nodes")


def test_cluster_config(operator):
    check(start_waiting(operator, 3, OF_CHART), 1, "netclaim does not exist")
    operator.make_config("netclaim")
    running = operator.start()
    check(start_waiting(operator, 90, OF_CHART), 1, "selects no node")
    operator.make_node("n1")
    operator.wait_rollout("netclaim", "Complete", selected=1)
    check(start_waiting(operator, 3, OF_CHART), 1, "node n1 has never reported")
    operator.report("n1")
    check(start_waiting(operator, 90, OF_CHART), 0, "applied on 1 of 1 node\n")

    running.stop()
    operator.patch(f"{CONFIGS}/netclaim", {"spec": {"spec": spec_of("next")}})
    waiting = start_waiting(operator, 90, OF_CHART)
    check(start_waiting(operator, 3, OF_CHART), 1, "has not been processed")
    operator.start("second")
    operator.wait_owners(n1="next")
    operator.report("n1", accepted=False, message="bad range")
    check(waiting, 1, "node n1 refuses", "bad range")


def test_without_access(operator):
    operator.token.write_text("expired")
    check(start_waiting(operator, 3), 1, "cannot read the configurations", "401")
