# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/names.md, with CoreDNS as the cluster's DNS server."""

import pytest

import clients
import doc_commands
import lan_pods
import servers
from lan_pods import SECONDS
from local_cluster import DNS, NODES, ROUTER
from procs import Process, wait_for
from real_cluster import ENDS_WITH_US

PAGE = "docs/names.md"


@pytest.fixture(scope="session")
def coredns():
    """Comes before the cluster, whose network namespace has no way to a module proxy."""
    try:
        return clients.program("dns")
    except servers.Unavailable as e:
        pytest.skip(str(e))


@pytest.fixture
def dns(coredns, cluster, workloads):
    """CoreDNS on the switch, behind a Service. Afterwards what the page creates is deleted."""
    ports = [{"port": 53, "protocol": "UDP"}]
    lan_pods.create(cluster, "v1", "Service", "dns", {"clusterIP": DNS, "ports": ports})
    labels = {"kubernetes.io/service-name": "dns", **lan_pods.LABEL}
    cluster.create(
        {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {"name": "dns", "namespace": "default", "labels": labels},
            "addressType": "IPv4",
            "endpoints": [{"addresses": [ROUTER]}],
            "ports": ports,
        }
    )
    corefile = cluster.directory / "Corefile"
    corefile.write_text(
        f"cluster.local {{\n bind {ROUTER}\n kubernetes {{\n"
        f"  kubeconfig {cluster.directory}/admin.kubeconfig\n }}\n}}\n"
    )
    argv = [*ENDS_WITH_US, str(coredns), "-conf", str(corefile)]
    server = Process("coredns", argv, cluster.job / "coredns.log")
    yield
    server.kill()
    cluster.kubectl("uncordon", *NODES)
    cluster.kubectl("delete", "--ignore-not-found", "statefulset/db", "service/db")
    cluster.kubectl("delete", "--ignore-not-found", "--cascade=foreground", "-k", "k8s/names")
    cluster.kubectl("-n", "kube-system", "delete", "--ignore-not-found", "lease/netclaim-names")


def wait_name(cluster, name, *pods):
    """Until a client in db-1 gets exactly the claimed addresses of these pods."""
    wanted = {cluster.address_of(pod) for pod in pods}

    def look():
        printed = cluster.in_pod(
            "db-1", f"nslookup -type=a {name}.default.svc.cluster.local || true"
        )
        lines = printed.splitlines()
        return {line.split()[1] for line in lines if line.startswith("Address: ")}

    wait_for(lambda: look() == wanted, SECONDS, lambda: f"{wanted} for {name}, not {look()}")


def check_connection(cluster):
    """db-1 reaches db-0 by its name, and the packets arrive at net1."""
    wait_name(cluster, "db-0.db", "db-0")
    wait_name(cluster, "db", "db-0", "db-1")
    doc_commands.run(doc_commands.read(PAGE, "Use the names"), cluster.shell_of_reader)
    assert " dev net1 " in cluster.in_pod("db-1", f"ip route get {cluster.address_of('db-0')}")
    # whichever end has closed the connection first still has it in TIME_WAIT
    ends = f"{cluster.address_of('db-0')}:8080", f"{cluster.address_of('db-1')}:"
    printed = "\n".join(cluster.in_pod(pod, "ss -Htan", "-n") for pod in ("db-0", "db-1"))
    connections = printed.replace("]", "").splitlines()
    assert any(all(end in line for end in ends) for line in connections), connections


@pytest.mark.usefixtures("dns")
def test_name_of_a_pod_before_and_after_a_drain(cluster):
    commands = doc_commands.read(PAGE, "Turn it on", "Name the pods")
    doc_commands.run(commands, cluster.shell_of_reader)
    check_connection(cluster)

    node, address = cluster.pod("default", "db-0")["spec"]["nodeName"], cluster.address_of("db-0")
    cluster.kubectl("drain", node, "--pod-selector=app in (db)", "--timeout=2m")

    def has_moved(name):
        pod = cluster.pod("default", name)
        return pod and pod["status"]["phase"] == "Running" and pod["spec"]["nodeName"] != node

    wait_for(lambda: has_moved("db-0") and has_moved("db-1"), SECONDS, "pods on the other node")
    assert cluster.address_of("db-0") != address
    check_connection(cluster)
