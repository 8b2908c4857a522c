# SPDX-License-Identifier: Apache-2.0
"""With a real containerd: no container starts with fewer interfaces than its annotation names."""

import pytest

import cri
import netclaim as nc

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

KEY = "k8s.v1.cni.cncf.io/networks"
REFUSAL = "names .*/lan.*delete the pod"


@pytest.fixture
def start(procs, rundir, lab):
    node = nc.Netclaim(procs, rundir)

    def run(*options):
        node.start_statd()
        node.start_netnsd()
        manager = nc.MockManager(node, "dummy", [nc.dedicated("dummy0")])
        managers.append(manager)
        node.wait_peer("netnsd", "connected")
        node.start_nrihookd("--nri-socket", lab.nri_socket, *options, via=lab.via)
        node.wait_peer("nrihookd", "registered", 20)

    managers = []
    yield run
    lab.remove_pods()
    for manager in managers:
        manager.close()


def starts(lab, name, annotations):
    try:
        lab.pod(name, annotations=annotations).start_container()
    except cri.RpcError as refusal:
        assert KEY in str(refusal)
        return False
    return True


def test_without_multus(lab, start):
    text = '[\n  {"name": "lan"},\n  {"name": "san"}\n]'
    served, half = (lab.pod(name, annotations={KEY: text}) for name in ("served", "half"))
    for pod, name in (served, "net1"), (served, "renamed"), (half, "net1"):
        pod.ip("link", "add", name, "type", "bridge")
    start("--without-multus")
    served.start_container()
    with pytest.raises(cri.RpcError, match=REFUSAL):
        half.start_container()
    for number, refused in enumerate(["lan", "[", "lan@" + "x" * 100000]):
        assert not starts(lab, f"refused-{number}", {KEY: refused})
    for number, annotations in enumerate([{}, {KEY: " "}, {KEY: "[]"}]):
        assert starts(lab, f"plain-{number}", annotations)


def test_beside_multus_only_a_renamed_annotation_counts(lab, start):
    start()
    assert starts(lab, "of-multus", {KEY: "lan"})
    assert not starts(lab, "of-netclaim", {"netclaim-networks": "lan"})
