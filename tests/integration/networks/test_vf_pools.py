# SPDX-License-Identifier: Apache-2.0
"""Networks that share the VFs of a port (vfPool), and parents with a PCI address or a range."""

import json
import re
import shutil
import subprocess

import pytest
import yaml

import mprpc
import netclaim as nc
from adapter_node import PEER
from lan_node import addresses_of
from node_builder import Use
from planning_node import PlanningNode
from procs import BUILD, wait_for
from world import reaches
from world_node import PORT

needs_root = pytest.mark.needs_root
SHARING = {"type": "sriov", "parent": "port0", "vfPool": "fast"}


def vlan(number, **more):
    addresses = {"subnet": "10.9.0.0/24", "range": f"10.9.0.{number}", "addressSpace": f"v{number}"}
    return SHARING | {"name": f"vlan{number}", "vlan": number} | addresses | more


def start(node, *networks):
    node.configure(nc.config({}, []) | {"spec": {"networks": list(networks)}})
    node.start_daemons("netnsd", "dmgr-sriov")


def use(node, function, network, parameters=None):
    """A claim of the network's DeviceClass, or of a class that names no network."""
    made = Use(node, function.device, parameters)
    if network:
        config = made.claim.object["status"]["allocation"]["devices"]["config"]
        config.insert(0, nc.opaque({"pool": network}, source="FromClass"))
        made.claim.write()
    return made


def pools_of(node):
    return {name: each["attributes"]["pool"]["string"] for name, each in node.offered().items()}


def check(*networks, options=(), **spec):
    config = nc.config({}, []) | {"spec": {"networks": list(networks)} | spec}
    argv = [BUILD / "statctl", "check", *options, "-"]
    text = yaml.safe_dump(config)
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


@needs_root
def test_any_vf_gets_the_vlan_address_and_filter_of_its_network(adapter_node):
    node = adapter_node
    port = node.simulation.add("ice", "port0")
    networks = [vlan(number) for number in range(10, 59)] + [vlan(59, egress=[])]
    start(node, *networks)
    wait_for(lambda: len(node.offered()) == 8, 15, node.notes)
    assert set(pools_of(node).values()) == {"fast"}
    for number in 20, 59:
        node.put_peer(number)
    first, second, third, fourth = port.functions[:4]
    with (
        use(node, first, "vlan20") as a,
        use(node, second, "vlan21") as b,
        use(node, third, "vlan59") as closed,
    ):
        assert [addresses_of(each.pod) for each in (a, b)] == [["10.9.0.20"], ["10.9.0.21"]]
        node.restart("statd", "dmgr-sriov")
        for each in a, b, closed:
            each.attach()  # as nrihookd does
        assert [f.port.vlan[0] for f in (first, second, third, fourth)] == [20, 21, 59, 0]
        assert reaches(a.pod, PEER) and not reaches(closed.pod, PEER)
        assert not reaches(b.pod, PEER) and not reaches(b.pod, "10.9.0.20")
        assert len(pools_of(node)) == 8 and set(pools_of(node).values()) == {"fast"}
        pools = {p["name"]: p for p in json.loads(node.statctl("pools", "-o", "json"))["pools"]}
        assert {(len(p["devices"]), p["freeDevices"]) for p in pools.values()} == {(8, 5)}
        assert [pools[name]["allocated"] for name in ("vlan20", "vlan22")] == [[first.device], []]
        assert re.search(r"VF pool:? +fast", node.statctl("explain", fourth.device))
        assert not any("whyUnavailable" in pool for pool in pools.values())
    with use(node, second, "vlan20") as later:
        assert second.port.vlan[0] == 20 and reaches(later.pod, PEER)


@needs_root
@pytest.mark.parametrize(
    "network, parameters, refusal",
    [
        ("vlan20", {"vlan": 21}, "parameters.vlan: a claim cannot change the VLAN"),
        ("vlan20", {"vlan": 0}, "parameters.vlan: a claim cannot change the VLAN"),
        ("vlan20", {"vf": {"vlan": 21}}, "parameters.vlan: a claim cannot change the VLAN"),
        ("vlan20", {"vf": {"vlanProto": "802.1ad"}}, "vf.vlanProto: a claim cannot change"),
        ("vlan20", {"pool": "vlan22"}, "parameters.pool: is vlan22"),
        ("vlan21", None, "vlan21 is not allowed in the namespace default"),
        (None, {"pool": "vlan21"}, "vlan21 is not allowed in the namespace default"),
        (None, {"vlan": 21}, "parameters.pool: is missing"),
        ("vlan30", None, "on this node no network vlan30 has that vfPool"),
        ("vlan22", {"vlan": 21}, "21 is not allowed in namespace default"),
    ],
)
def test_claim_does_not_reach_another_vlan(adapter_node, network, parameters, refusal):
    node = adapter_node
    (function,) = node.simulation.add("ice", "port0", 1).functions
    closed, wide = [{"namespaces": ["other"]}], [{"vlans": ["22-23"]}]
    start(node, vlan(20), vlan(21, limits=closed), vlan(22, limits=wide))
    with pytest.raises(mprpc.Error, match=refusal):
        use(node, function, network, parameters).prepare()
    assert function.port.vlan[0] == 0
    for name, allowed in ("vlan20", 20), ("vlan22", 23):
        with use(node, function, name, {"vlan": allowed}):
            assert function.port.vlan[0] == allowed


@needs_root
def test_networks_begin_to_share_under_a_running_pod(adapter_node):
    node = adapter_node
    first, second = node.simulation.add("ice", "port0", 2).functions
    apart = [vlan(number, count=1) for number in (20, 21)]
    start(node, *({key: each[key] for key in each if key != "vfPool"} for each in apart))
    node.put_peer(20)
    with use(node, first, "vlan20") as running:
        node.change_spec(networks=[vlan(21), vlan(20)])
        running.attach()  # as nrihookd does for a new statd
        wait_for(lambda: set(pools_of(node).values()) == {"fast"}, 15, lambda: pools_of(node))
        assert reaches(running.pod, PEER) and not node.rows()[0].get("Problems")
    with use(node, second, "vlan20") as later:
        assert reaches(later.pod, PEER)


@needs_root
def test_pod_is_marked_while_its_network_has_another_vlan(adapter_node):
    node = adapter_node
    first, second = node.simulation.add("ice", "port0", 2).functions
    network = vlan(20, range="10.9.0.20-29")
    start(node, network)
    by_class = Use(node, second.device, None)
    config = by_class.claim.object["status"]["allocation"]["devices"]["config"]
    config.append(nc.opaque({"pool": "vlan20", "vlan": 77}, source="FromClass"))
    by_class.claim.write()

    def marks():
        return ["its VLAN is 20, but a new pod would get 21" in str(row) for row in node.rows()]

    with use(node, first, "vlan20") as pod, by_class:
        for number, wanted in (21, [True, False]), (20, [False, False]):
            node.change_spec(networks=[network | {"vlan": number}])
            pod.attach()  # as nrihookd does for a new statd
            by_class.attach()
            wait_for(lambda wanted=wanted: marks() == wanted, 10, node.rows)
        assert not any(row.get("Problems") for row in node.rows())


@needs_root
def test_bond_of_a_command_gets_vfs_of_two_ports(adapter_node):
    node = adapter_node
    for name in "port0", "port1":
        node.simulation.add("ice", name, 2)
    node.configure(nc.config({}, []) | {"spec": {"networks": [vlan(20, parent="port?")]}})
    node.start_daemons("netnsd", "dmgr-sriov", statd=["--standalone"])
    run = [BUILD / "netclaim-run", "--runtime-dir", node.runtime_dir, "--statd-user", nc.STATD_USER]

    def refusal_of_bond(count):
        request = {"name": "net", "exactly": {"deviceClassName": "vlan20", "count": count}}
        config = {"opaque": {"driver": nc.DRIVER, "parameters": {"bond": {}, "podIfName": "net1"}}}
        claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
        claim["spec"] = {"devices": {"requests": [request], "config": [config]}}
        path = node.directory / "claim.json"
        path.write_text(json.dumps(claim))
        argv = node.host.inside(*run, "--claim", path, "--", "true")
        return subprocess.run(argv, capture_output=True, text=True, check=False).stderr

    assert "same port" not in refusal_of_bond(2)
    assert '3 devices on different ports, but network "vlan20" has 2' in refusal_of_bond(3)


@needs_root
def test_pod_keeps_its_network_over_a_boot(adapter_node):
    """The first network of the VF pool is another one."""
    node = adapter_node
    (function,) = node.simulation.add("ice", "port0", 1).functions
    start(node, vlan(20), vlan(21))
    node.put_peer(21)
    with use(node, function, "vlan21") as pod:
        pod.detach()
        node.wait_status_written()
        for name in node.daemons:
            node.kill(name)
        shutil.rmtree(node.state_dir)
        node.restart(*node.daemons)
        node.hook.call("pod.sync", {"pods": []})
        pod.prepare()
        pod.attach()
        assert addresses_of(pod.pod) == ["10.9.0.21"] and reaches(pod.pod, PEER)


@needs_root
def test_full_vf_pool_is_shown(adapter_node):
    node = adapter_node
    first, second = node.simulation.add("ice", "port0", 2).functions
    start(node, {"name": "other", "type": "sriov", "parent": "port1"}, vlan(20), vlan(21))
    with use(node, first, "vlan20"), use(node, second, "vlan21"):
        for command in ["pools"], ["explain", "vlan20"], ["explain", "fast"]:
            shown = " ".join(node.statctl(*command).split())
            assert "2 VFs for 2 networks, and 0 are free" in shown
        assert "free none" in " ".join(node.statctl("explain", "vlan20").split())


@needs_root
def test_forgotten_vf_pool_is_named(adapter_node):
    node = adapter_node
    node.simulation.add("ice", "port0", 2)
    apart = {name: value for name, value in vlan(21).items() if name != "vfPool"}
    start(node, vlan(20), apart)
    wait_for(lambda: "vlan21 has no count, so it takes 8" in str(node.notes()), 15, node.notes)


@needs_root
def test_commands_of_a_host(procs, rundir, world):
    node = PlanningNode(procs, rundir, world)
    untagged = {"type": "sriov", "parent": PORT, "vfPool": "fast", "subnet": "10.8.0.0/24"}
    networks = [untagged | {"name": f"n{n}", "range": f"10.8.0.{n}0-{n}9"} for n in (2, 3, 4)]
    node.start(*networks)
    shown = node.on_host(
        "netclaim-run", "--statd-user", nc.STATD_USER, "--network", "n3", "--", "ip", "address"
    )
    assert "inet 10.8.0.30/24" in shown.stdout, shown.stderr
    rows = json.loads(node.on_host("statctl", "test", "-o", "json").stdout)["tests"]
    assert ["10.8.0.2" in str(rows[0]), "10.8.0.4" in str(rows[2])] == [True, True], rows
    done = node.plan(*networks, networks[0] | {"name": "n5", "range": "10.8.0.50-59"})
    assert done.returncode == 0 and "n5" in done.stdout, done.stdout + done.stderr
    done = node.plan(*(each | {"vfPool": each["name"] + "-own"} for each in networks))
    assert "n4 has no count, so it takes 8" in " ".join(done.stdout.split()), done.stdout


@needs_root
def test_parent_by_pci_address_and_range(adapter_node):
    node = adapter_node
    port, other = node.simulation.add("ice", "port0"), node.simulation.add("ice", "port1")
    short = port.address.removeprefix("0000:").upper()
    vfs = {"type": "sriov", "vlan": 20}
    start(
        node,
        vfs | {"name": "rest", "parent": port.address, "count": 1},
        vlan(20, parent=f"{short}#1-2"),
        vfs | {"name": "one", "parent": "port1#1", "count": 3},
    )
    wait_for(lambda: len(node.offered()) == 4, 15, node.notes)
    assert [len(port.functions), len(other.functions)] == [4, 3]
    wanted = zip(
        [*port.functions[1:], other.functions[1]], ["fast", "fast", "rest", "one"], strict=True
    )
    assert pools_of(node) == {function.device: pool for function, pool in wanted}
    node.put_peer(20)
    with use(node, port.functions[2], "vlan20") as pod:
        assert reaches(pod.pod, PEER)


APART = {"type": "sriov", "name": "b"}


@pytest.mark.parametrize(
    "second, mistake",
    [
        (vlan(21, parent="port1"), "[1].parent: differs from that of network vlan20"),
        (vlan(21, count=4), "[1].count: differs from that of network vlan20"),
        (vlan(21, vfPool="vlan20", parent="port1"), ".vfPool: is also the name of network"),
        ({"name": "b", "vfPool": "fast"}, "vfPool: is for the type sriov"),
        (APART | {"parent": "port0#3-9"}, "[1].parent: has some of the VFs of network vlan20"),
        (APART | {"parent": "port0#4-9", "count": 9}, "count: must be at least 10"),
        ({"name": "b", "parent": "eth0#1"}, "parent: has a range of VFs, and the type is macvlan"),
        *(
            (APART | {"parent": f"port0#{numbers}"}, "must end in one VF or one range")
            for numbers in ("", "5-4", "4,6", "4-", "4096", "-1", "9" * 30)
        ),
    ],
)
def test_mistake_names_its_field(second, mistake):
    shared = {"parent": "port0#0-3"} if second.get("parent", "").startswith("port0#") else {}
    done = check(vlan(20, **shared), second)
    assert done.returncode == 1 and mistake in done.stderr, done.stderr


def test_network_without_a_vlan_gets_a_warning():
    done = check(vlan(20), SHARING | {"name": "open"})
    assert done.returncode == 0 and "can tag its own frames and reach network vlan20" in done.stderr
    assert "tag" not in check(vlan(20), vlan(21)).stderr


def test_pools_of_the_long_form_need_the_same_filter():
    pools = [{"name": n, "vfPool": "fast", "filter": {"pciAddrs": ["0000:03:*"]}} for n in "ab"]
    sriov = {"deviceManagerConfigs": {"sriov": {"enabled": True}}}
    assert check(pools=pools, **sriov).returncode == 0
    pools[1]["filter"] = {}
    assert "so both need the same value of filter" in check(pools=pools, **sriov).stderr


def test_networks_without_the_setting_keep_their_division():
    apart = [{"type": "sriov", "parent": "port0", "name": name} for name in "abc"]
    apart[1]["count"] = 2
    spec = json.loads(check(*apart, options=["--expand", "-o", "json"]).stdout)["items"][0]["spec"]
    shares = [pool["filter"]["pfNames"] for pool in spec["pools"]]
    assert shares == [["port0#0-7"], ["port0#8-9"], ["port0#10-17"]]
    (iface,) = spec["deviceManagerConfigs"]["sriov"]["ifaces"]
    assert iface == {"ifName": "port0", "vfCount": 18, "bringUp": True}
