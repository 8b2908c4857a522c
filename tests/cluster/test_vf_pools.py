# SPDX-License-Identifier: Apache-2.0
"""Networks with a vfPool from the chart's values: the real scheduler, operator and daemons."""

import json
import re
import subprocess

import pytest
import yaml

import netclaim as nc
from adapter_node import PEER
from annotated_pods import KEY, TAKEN, Annotated, has_limits
from helm_chart import classes_of, helm_path
from network_status_netclaim import NetworkStatus
from operator_netclaim import CLASSES
from plugin_desk import REAL_STATCTL, Desk
from procs import BUILD, ROOT, wait_for
from world import configure, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root


def vlan(number, **more):
    sharing = {"name": f"vlan{number}", "type": "sriov", "parent": "port0", "vfPool": "fast"}
    return sharing | {"vlan": number, "address": f"10.9.0.{number}/24"} | more


def render(**values):
    """Returns the policies of the chart's networks, and their DeviceClasses for Multus."""
    argv = [helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--values=-"]
    argv += ["--show-only=templates/networks.yaml", "--show-only=templates/multus.yaml"]
    text = subprocess.check_output(argv, input=json.dumps(values), text=True)
    return [found for found in yaml.safe_load_all(text) if found and "Config" not in found["kind"]]


@pytest.fixture
def node(simulation, real_node, played, world):
    """Has one port, and the networks vlan10 to vlan59, of which 11 and 12 are for DPDK."""
    cluster, node = played.cluster, real_node
    if cluster.minor < 36:
        pytest.skip("limits and the annotation need Kubernetes 1.36")
    networks = [vlan(number, definitions=[f"old-{number}"]) for number in range(10, 60)]
    for network in networks[1:3]:
        network["parameters"] = {"driver": "vfio-pci"}
    multus = {"enabled": True}
    installed = render(networks=networks, multusAnnotation=multus)
    cluster.apply(*installed)
    node.port = simulation.add("ice", "port0")
    played.configure(*networks)
    played.operator.start("operatord")
    node.statd = node.start_statd("--prepare-wait", "30")
    node.start_netnsd(via=world.node.inside())
    via = world.node.inside(*simulation.via)
    node.start_sriov("--sysfs-root", simulation.tree.path, via=via)
    played.wait(lambda: len(node.published()) == 8)
    played.wait(lambda: all(cluster.get(f"{CLASSES}/{n['name']}.{nc.DRIVER}") for n in networks))
    node.annotated = annotated = Annotated(node, played, world, beside=False)
    annotated.installed = installed
    wait_for(lambda: has_limits(annotated.admit("old-10", dry=True)), 30, "the policy")
    yield node
    annotated.remove()
    wait_for(lambda: not has_limits(annotated.admit("old-10", dry=True)), 30, "the policy's end")


def ask(node, number, way):
    """Creates a pod that asks for the VLAN's network, and returns the pod."""
    cluster, name = node.cluster, f"vlan{number}"
    if way == "template":
        node.classes[name] = f"{name}.{nc.DRIVER}"
        node.template(name, name)
        return node.make_pod(name, name)
    if way == "limit":
        limits = {"limits": {f"{nc.DRIVER}/{name}": "1"}}
        main = {"name": "main", "image": "none", "resources": limits}
        return cluster.make_pod(node.namespace, name, spec={"containers": [main]})
    pod = {"metadata": {"name": name, "annotations": {KEY: f"old-{number}"}}}
    pod["spec"] = {"containers": [{"name": "main", "image": "none"}]}
    return cluster.ok("POST", f"/api/v1/namespaces/{node.namespace}/pods", pod)


def test_eight_pods_of_any_networks_get_eight_vfs(node, played, simulation, world, plugin):
    cluster, ways = played.cluster, ("limit", "template", "annotation")
    assert len([each for s in node.slices() for each in s["spec"]["devices"]]) == 8
    by_device = {function.device: function for function in node.port.functions}
    for at, number in enumerate((10, 17, 23, 24, 38, 41, 58, 59)):
        made = ask(node, number, ways[at % len(ways)])["metadata"]
        (claim,) = cluster.claims_of(cluster.wait_bound(node.namespace, made["name"])).values()
        node.hook.call("claim.prepare", node.ref(claim), timeout=60)
        pod, sandbox = world.pod(), {"podUID": made["uid"], "sandboxID": made["name"]}
        if TAKEN in made.get("annotations", ()):
            sandbox["networks"] = made["annotations"][TAKEN]
        node.hook.call("pod.attach", sandbox, [pod.fd])
        (result,) = claim["status"]["allocation"]["devices"]["results"]
        assert by_device.pop(result["device"]).port.vlan[0] == number
        peer = f"{PEER}/24 dev {simulation.bridge(number)}"
        configure(world.peer, f"address add {peer}")
        assert reaches(pod, PEER)
        configure(world.peer, f"address delete {peer}")
    ask(node, 30, "limit")
    cluster.wait_pending(node.namespace, "vlan30")
    shown = plugin(f"explain {node.namespace}/vlan30")
    assert "every VF of the VF pool fast" in shown and " vlan30 " in shown, shown


def test_network_status_of_a_pod_with_two_vfs_for_dpdk(node, procs, rundir):
    part = NetworkStatus(procs, rundir, node.cluster)
    part.namespace = node.namespace
    annotation = [{"name": "old-12"}, {"name": "old-11", "ips": ["10.9.0.99/24"]}]
    pod = node.annotated.admit(annotation)
    node.annotated.prepare(pod)
    part.start()
    part.wait_addresses(pod["metadata"]["name"], eth0=[], net1=["10.9.0.12"], net2=["10.9.0.99"])
    by_address = {function.address: function.port for function in node.port.functions}
    entries = json.loads(part.text(pod["metadata"]["name"]))[1:]
    ports = [by_address[entry["device-info"]["pci"]["pci-address"]] for entry in entries]
    assert [port.vlan[0] for port in ports] == [12, 11]
    assert [port.mac.hex(":") for port in ports] == [entry["mac"] for entry in entries]


def test_operator_and_statctl_make_the_same_classes(played):
    networks = [vlan(20), vlan(21)]
    played.configure(*networks)
    played.operator.start("operatord")
    for printed in classes_of(networks):
        path = f"{CLASSES}/{printed['metadata']['name']}"
        made = played.wait(lambda path=path: played.cluster.get(path))
        assert made["spec"] == printed["spec"]
        assert printed["metadata"]["labels"].items() <= made["metadata"]["labels"].items()


def test_networks_of_one_vf_pool_need_the_same_nodes(played):
    rack = {"nodeSelector": {"rack": "a"}}
    apart = [vlan(20), vlan(21, **rack)]
    by_rack = [vlan(20, **rack), vlan(21, **rack), vlan(20, vfPool="b", nodeSelector={"rack": "b"})]
    for networks, status in (apart, 1), (by_rack, 0):
        values = yaml.safe_dump({"networks": networks})
        done = subprocess.run(
            [BUILD / "statctl", "check", "-"],
            input=values,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == status, done.stderr
        assert ("has the same vfPool on other nodes" in done.stderr) == bool(status)
    played.join("a", rack="a")
    played.configure(*apart)
    played.operator.start("operatord")
    played.wait_status("network vlan21 has the same vfPool on other nodes")
    played.configure(*by_rack)
    played.wait(lambda: len(played["a"].networks()) == 2)


def test_networks_of_one_vf_pool_are_tested_in_turns(played, cluster, tmp_path):
    """Otherwise the test's pods would take all VFs, and most of them would not start."""
    played.join("worker", links=("eth0", "port0"))
    played.configure(vlan(20), {"name": "lan"}, vlan(21), vlan(22, vfPool="b", parent="eth0"))
    played.operator.start("operatord")
    played.wait_status("Complete")
    desk, namespace = Desk(cluster, tmp_path, REAL_STATCTL), cluster.make_namespace()
    desk.add_daemon_pod(namespace)
    done = desk.run("test", NETCLAIM_NAMESPACE=namespace)
    turns = re.findall(r"testing (.*) on 1 node", done.stdout + done.stderr)
    assert turns == ["vlan20, lan", "vlan21, vlan22"], done.stdout + done.stderr
