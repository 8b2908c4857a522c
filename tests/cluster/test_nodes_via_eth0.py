# SPDX-License-Identifier: Apache-2.0
"""nodesViaEth0: the operator passes on the addresses of nodes and of the API server."""

import pytest

from datagrams import answer_source, udp_socket
from lan_node import NETWORK, RANGE6, addresses_of
from operator_netclaim import CONFIGS, NODES
from real_node import start
from world import HOST, NODE, ROUTER, SECOND_NODE, source_seen

ONE_VERSION = True
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
ROLE = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/netclaim-operator-endpoints"
DUAL = NETWORK | {"gateway": ROUTER[0], "ranges": [RANGE6 | {"rangeStart": "2001:db8:1::200"}]}


@pytest.fixture
def api_server(cluster):
    """The API server of the tests does not publish its address itself."""
    metadata = {"name": "kubernetes", "namespace": "default"}
    kind = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4"}
    cluster.create(kind | {"metadata": metadata, "endpoints": [{"addresses": [HOST[0]]}]})
    yield f"{SLICES}/kubernetes"
    cluster.api("DELETE", f"{SLICES}/kubernetes")


def set_addresses(played, name, *addresses):
    listed = [{"type": "InternalIP", "address": address} for address in addresses]
    played.operator.patch(f"/api/v1/nodes/{name}/status", {"status": {"addresses": listed}})


def keep_nodes(played, value=True):
    played.operator.patch(f"{CONFIGS}/all", {"spec": {"spec": {"nodesViaEth0": value}}})


def passed(played, node, annotation="netclaim-service-addresses"):
    metadata = (played.cluster.get(f"{NODES}/{node}") or {}).get("metadata", {})
    return metadata.get("annotations", {}).get(annotation)


@pytest.mark.needs_root
@pytest.mark.usefixtures("api_server")
@pytest.mark.parametrize(
    "more",
    [{"hostAccess": True}, {"parameters": {"interface": {"defaultRoute": "Preferred"}}}],
    ids=["hostAccess", "Preferred"],
)
def test_source_that_other_nodes_see(real_node, played, world, more):
    other, host = world.second_node, world.host
    start(real_node, played, world, DUAL | more)
    real_node.wait_peer("netnsd", "connected", 30)
    claim = real_node.pod_with_claim("web", "lan")
    real_node.hook.call("claim.prepare", real_node.ref(claim), timeout=60)
    pod = world.pod()
    sandbox = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "web"}
    real_node.hook.call("pod.attach", sandbox, [pod.fd], timeout=30)
    of_net1, of_eth0 = addresses_of(pod), list(pod.addresses)

    def seen():
        """By the other node in both families, and by the API server in both."""
        targets = [(other, to) for to in SECOND_NODE] + [(host, to) for to in HOST]
        return [source_seen(pod, server, to) for server, to in targets]

    played.wait(lambda: seen() == [*of_net1, of_eth0[0], of_net1[1]])

    played.join("second")
    set_addresses(played, "second", *SECOND_NODE)
    set_addresses(played, real_node.node, *NODE)
    played.wait(lambda: NODE[1] in passed(played, real_node.node, "netclaim-node-addresses"))
    played.wait(lambda: seen() == [*of_eth0, of_eth0[0], of_net1[1]])
    for family, own in enumerate(of_net1):
        assert source_seen(pod, other, SECOND_NODE[family], own) == own
        assert source_seen(pod, world.node, NODE[family]) == of_eth0[family]
        for node in [other, world.node] if "hostAccess" in more else [other]:
            assert source_seen(node, pod, own)
            with udp_socket(node, family) as caller, udp_socket(pod, family) as server:
                assert answer_source(caller, server, own) == own

    played.delete("second")
    played.wait(lambda: seen() == [*of_net1, of_eth0[0], of_net1[1]])
    keep_nodes(played, False)
    played.wait(lambda: seen() == of_net1 + of_net1)


def test_only_its_own_nodes_get_the_addresses(played, cluster, api_server):
    played.join("a", role="lan")
    played.join("b", role="other")
    set_addresses(played, "a", NODE[0])
    set_addresses(played, "b", SECOND_NODE[0])
    spec = {"networks": [NETWORK], "nodesViaEth0": True}
    played.operator.make_config("all", {"matchLabels": {"role": "lan"}}, spec)
    played.operator.make_config("other", {"matchLabels": {"role": "other"}}, {"networks": []})
    running = played.operator.start()
    played.wait_status("Complete", '"applied": 1')
    assert passed(played, "a") == f"{HOST[0]},{NODE[0]}-{SECOND_NODE[0]}"
    assert cluster.get(f"{NODES}/b") and passed(played, "b") is None

    running.stop()
    generation = cluster.get(f"{NODES}/a")["metadata"]["generation"]
    cluster.ok("DELETE", api_server)
    played.operator.start("second")
    played.wait(lambda: passed(played, "a") == f"{NODE[0]}-{SECOND_NODE[0]}")
    assert cluster.get(f"{NODES}/a")["metadata"]["generation"] == generation


def test_status_names_the_limit(played):
    for rack in range(5):
        played.join(f"n{rack}")
        set_addresses(played, f"n{rack}", *(f"10.0.{rack}.{2 * n}" for n in range(52)))
    played.configure(NETWORK)
    keep_nodes(played)
    played.operator.start()
    played.wait_status("Complete", "need more than 256 routes")
    assert passed(played, "n0").count(",") == 255
    set_addresses(played, "n4", "10.0.4.0")
    played.wait(lambda: "256 routes" not in str(played.operator.status("all")))
