# SPDX-License-Identifier: Apache-2.0
"""How the plugin finds netclaim's namespace, and when it asks. tests/local runs all its commands
beside a tenant's copy of the chart."""

import pytest

import controlplane
from plugin_desk import LABELS, RBAC, Desk
from procs import wait_for

ONE_VERSION = True
ASKS = "--netclaim-namespace=NAMESPACE"


@pytest.fixture(scope="module")
def own_cluster(control_plane):
    """The shared one has the ClusterRoleBindings of other tests, which uninstall would delete."""
    with controlplane.Cluster(control_plane.version) as running:
        yield running


@pytest.fixture
def desk(own_cluster, tmp_path):
    yield Desk(own_cluster, tmp_path, 'echo "$*"')
    own_cluster.delete_all(f"{RBAC}/clusterrolebindings?labelSelector=app.kubernetes.io/name")
    own_cluster.clean()


def bind(desk, name, namespace):
    binding = {
        "metadata": {"name": name, "labels": LABELS},
        "roleRef": {"kind": "ClusterRole", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
    }
    desk.cluster.ok("POST", f"{RBAC}/clusterrolebindings", binding)


def with_pod(desk, **options):
    namespace = desk.cluster.make_namespace()
    desk.add_daemon_pod(namespace, **options)
    return namespace


def entered(desk, *options):
    """The namespaces in which a command has run."""
    done = desk.run("devices", *options)
    assert done.returncode == 0 or ASKS in done.stderr, done.stderr
    return [line.partition(" -n ")[2].split()[0] for line in done.stdout.splitlines()]


def test_binding_names_the_namespace(desk):
    home, team = with_pod(desk), with_pod(desk)
    assert entered(desk) == []
    assert entered(desk, f"--netclaim-namespace={home}") == [home]
    bind(desk, "prod-netclaim", home)
    bind(desk, "prod-netclaim-metrics-reader", team)
    assert entered(desk) == [home]
    bind(desk, "second-netclaim", team)
    assert entered(desk) == []


def test_user_who_may_list_only_pods(desk):
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]
    rules.append({"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["create"]})
    binding = {"roleRef": {"kind": "ClusterRole", "name": "support"}}
    binding["subjects"] = [{"kind": "User", "name": "support"}]
    for kind, fields in ("clusterroles", {"rules": rules}), ("clusterrolebindings", binding):
        desk.cluster.ok("POST", f"{RBAC}/{kind}", {"metadata": {"name": "support"}, **fields})
    wait_for(lambda: "may not" not in desk.run("devices", "--as=support").stderr, 30, "the role")
    with_pod(desk, has_host_path=False)
    assert entered(desk, "--as=support") == []
    home = with_pod(desk)
    assert entered(desk, "--as=support") == [home]
    with_pod(desk)
    assert entered(desk, "--as=support") == []
    desk.add_daemon_pod("kube-system")
    assert entered(desk, "--as=support") == ["kube-system"]


def test_uninstall_from_another_namespace(desk):
    def add_ledger(namespace):
        ledger = {"metadata": {"name": "netclaim-addresses", "labels": LABELS}}
        desk.cluster.ok("POST", f"/api/v1/namespaces/{namespace}/configmaps", ledger)

    def left():
        maps = desk.cluster.items("/api/v1/configmaps?labelSelector=app.kubernetes.io/name")
        return {each["metadata"]["namespace"] for each in maps}

    home, team = desk.cluster.make_namespace(), desk.cluster.make_namespace()
    add_ledger(home)
    add_ledger(team)
    bind(desk, "netclaim", home)
    bind(desk, "netclaim-metrics-reader", team)
    assert f"not in {team}" in desk.run("uninstall", f"--netclaim-namespace={team}").stderr
    assert (desk.run("uninstall").returncode, left()) == (0, {team})

    add_ledger(home)  # as `helm uninstall` leaves it
    warning = desk.run("uninstall").stderr
    assert home in warning and ASKS in warning and left() == {home, team}
    assert (desk.run("uninstall", f"--netclaim-namespace={home}").returncode, left()) == (0, {team})
