# SPDX-License-Identifier: Apache-2.0
"""operatord --wait-applied, which `helm test` runs. The tests play the nodes."""

import subprocess

import pytest
import yaml

from helm_chart import helm_path
from operator_netclaim import CONFIGS, USER, OperatorNetclaim, spec_of
from procs import BUILD, ROOT

OF_CHART = "--cluster-config=netclaim"
WITH_NETWORK = "--set=networks[0].name=lan"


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


@pytest.fixture
def then_status(operator, namespace, tmp_path, monkeypatch):
    """Starts operatord --then-status, with a statctl that only prints its arguments."""
    (tmp_path / "statctl").symlink_to("/bin/echo")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    options = "--then-status", f"--lease-namespace={namespace}"
    return lambda seconds, *more: start_waiting(operator, seconds, *options, *more)


def chart_objects(namespace, *options):
    """Renders the chart. Returns its objects by kind and name."""
    argv = [helm_path("helm4"), "template", ROOT / "k8s", "--kube-version=1.36.0"]
    printed = subprocess.check_output([*argv, f"--namespace={namespace}", *options])
    objects = yaml.safe_load_all(printed)
    return {(each["kind"], each["metadata"]["name"]): each for each in objects if each}


@pytest.mark.parametrize("options", [[], [WITH_NETWORK]], ids=["no network", "a network"])
def test_role_is_bound_to_the_account_of_the_test_pod(options):
    made = chart_objects("mine", *options)
    account = made["Pod", "netclaim-test"]["spec"]["serviceAccountName"]
    assert ("ServiceAccount", account) in made
    assert made["RoleBinding", "netclaim-test"]["subjects"] == [
        {"kind": "ServiceAccount", "name": account, "namespace": "mine"}
    ]


@pytest.fixture
def report_pods(operator, cluster, namespace):
    """Creates the chart's Role and a DaemonSet for two nodes. Returns a writer of its status."""
    made = chart_objects(namespace, WITH_NETWORK)
    binding = made["RoleBinding", "netclaim-test"]
    binding["subjects"][0]["namespace"] = "kube-system"  # of the fixture's account
    rbac = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}"
    cluster.ok("POST", f"{rbac}/roles", made["Role", "netclaim-test"])
    cluster.ok("POST", f"{rbac}/rolebindings", binding)
    sets = f"/apis/apps/v1/namespaces/{namespace}/daemonsets"
    cluster.ok("POST", sets, made["DaemonSet", "netclaim"])

    def report(observed=1, updated=2, ready=2):
        status = {"observedGeneration": observed, "desiredNumberScheduled": 2}
        status |= {"updatedNumberScheduled": updated, "numberReady": ready}
        operator.patch(f"{sets}/netclaim/status", {"status": status})

    yield report
    cluster.ok("DELETE", f"{sets}/netclaim")
    cluster.ok("DELETE", f"{rbac}/roles/netclaim-test")
    cluster.ok("DELETE", f"{rbac}/rolebindings/netclaim-test")


def check_no_warning(waiting):
    printed, _ = waiting.communicate(timeout=60)
    assert waiting.returncode == 0 and "status --wait" in printed and "warning" not in printed


def test_status_comes_after_the_restart(then_status, report_pods):
    waiting = then_status(90)
    check(then_status(3), 0, "0 of 0 updated", "status --wait")  # a new DaemonSet has no status
    for change, text in (
        ({"observed": 0}, "0 of 2 updated"),
        ({"updated": 1}, "1 of 2 updated"),
        ({"ready": 1}, "2 of 2 updated, 1 ready"),
    ):
        report_pods(**change)
        check(then_status(3), 0, text, "status --wait")
    assert waiting.poll() is None
    report_pods()
    check_no_warning(waiting)


def test_pod_of_a_dead_node_is_not_awaited(operator, then_status, report_pods):
    operator.make_config("netclaim")
    operator.start()
    for name, is_ready in ("n1", "True"), ("n2", "False"):
        operator.make_node(name)
        status = {"conditions": [{"type": "Ready", "status": is_ready}]}
        operator.patch(f"/api/v1/nodes/{name}/status", {"status": status})
    operator.wait_rollout("netclaim", "Complete", selected=2, notReady=1)
    operator.report("n1")
    report_pods(ready=1)
    check_no_warning(then_status(90, OF_CHART))


def test_unreadable_daemon_set_is_no_failure(then_status):
    check(then_status(90), 0, "cannot check whether", "forbidden", "status --wait")


def test_without_access(operator):
    operator.token.write_text("expired")
    check(start_waiting(operator, 3), 1, "cannot read the configurations", "401")
