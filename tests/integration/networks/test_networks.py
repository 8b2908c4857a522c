# SPDX-License-Identifier: Apache-2.0
"""The shorthand `networks`: what pods get without any parameter, and the mistakes that it names."""

import concurrent.futures
import json
import re
import subprocess

import pytest
import yaml

import limit_cases
import mprpc
import netclaim as nc
from child_node import link_in
from lan_node import LanNode, addresses_of
from node_builder import Use
from procs import BUILD, ROOT
from world import LAN_SUBNETS, ROUTER, UPLINK, reaches

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.250"}
HEAD = "apiVersion: cilium.io/v2alpha1\nkind: CiliumNetworkDriverNodeConfig\nmetadata: {name: a}\n"
needs_root = pytest.mark.needs_root


def config_of(*networks, **spec):
    config = nc.config({}, [])
    return config | {"spec": {"networks": list(networks)} | spec}


def check(text, *options):
    argv = [BUILD / "statctl", "check", *options, "-"]
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


def expanded(config):
    done = check(json.dumps(config), "--expand", "--strict", "-o", "json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["items"]


def start(node, *networks, more=(), **spec):
    node.configure(config_of(*networks, **spec))
    node.start_daemons("netnsd", *(more or ["dmgr-macvlan"]))


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@needs_root
def test_macvlan_on_the_uplink(node):
    start(node, LAN)
    assert len(node.offered()) == 64 and node.notes() == ""
    with Use(node, "lan-0", None) as use, Use(node, "lan-1", None) as other:
        assert addresses_of(use.pod) == ["192.0.2.200"]
        assert link_in(use.pod)["linkinfo"]["info_kind"] == "macvlan"
        assert link_in(use.pod)["link_index"] == node.world.node.links()[UPLINK]["ifindex"]
        assert reaches(use.pod, ROUTER[0]) and reaches(other.pod, "192.0.2.200")


@needs_root
def test_dhcp(node):
    server = node.serve()
    start(node, {"name": "lan", "dhcp": True}, more=["dmgr-macvlan", "netnsd-dhcp", "ipam-dhcp"])
    with Use(node, "lan-0", None) as use:
        assert addresses_of(use.pod) == list(server.given().values())
        assert f"client provides name: name-of-{use.sandbox['podUID']}" in server.log()


@needs_root
def test_claim_replaces_the_defaults(node):
    start(node, LAN | {"parameters": {"interface": {"mtu": 1400, "txQueueLen": 7}}})
    own = {"podIfName": "net1", "ipv4Addr": "192.0.2.77/24", "interface": {"mtu": 1300}}
    with Use(node, "lan-0", own) as use:
        link = link_in(use.pod)
        assert (link["mtu"], link["txqlen"], addresses_of(use.pod)) == (1300, 7, ["192.0.2.77"])


@needs_root
def test_network_takes_its_devices_before_a_pool_that_takes_all(node):
    own = {"macvlan": {"enabled": True, "ifaces": [{"parentIfName": UPLINK, "count": 1}]}}
    pools = [{"name": "all", "filter": {}}]
    start(node, LAN | {"count": 1}, deviceManagerConfigs=own, pools=pools)
    pool_of = {name: d["attributes"]["pool"]["string"] for name, d in node.offered().items()}
    assert pool_of == {"lan-0": "lan", f"{UPLINK}-0": "all"}
    assert not any(row.get("Note") for row in node.devices().values())


@needs_root
def test_two_networks_of_vfs_on_one_adapter(adapter_node):
    node = adapter_node
    functions = node.simulation.add("ice", "port0", 3).functions
    vfs = {"type": "sriov", "parent": "port*"}
    a, b = vfs | {"name": "a", "vlan": 20, "count": 1}, vfs | {"name": "b", "vlan": 30, "count": 2}
    start(node, a, b | {"subnet": "10.9.0.0/24", "range": "10.9.0.2-10.9.0.9"}, more=["dmgr-sriov"])
    node.put_peer(30)
    pools = [node.offered()[f.device]["attributes"]["pool"]["string"] for f in functions]
    assert pools == ["a", "b", "b"]
    with Use(node, [functions[1].device, functions[0].device], None) as use:
        assert [f.port.vlan[0] for f in functions] == [20, 30, 0]
        assert reaches(use.pod, "10.9.0.1") and addresses_of(use.pod) == ["10.9.0.2"]
        assert link_in(use.pod, "net2")["address"] == functions[0].port.mac.hex(":")


@needs_root
def test_vf_that_moves_to_another_network_before_its_pod_starts(adapter_node):
    node = adapter_node
    function, _ = node.simulation.add("ice", "port0", 2).functions
    vfs = {"type": "sriov", "parent": "port0", "count": 1}
    a, b = vfs | {"name": "a", "vlan": 20}, vfs | {"name": "b", "vlan": 30}
    start(node, a, b, more=["dmgr-sriov"])
    (of_class,) = expanded(config_of(a))[1]["spec"]["config"]
    with Use(node, function.device, of_class["opaque"]["parameters"]):
        assert function.port.vlan[0] == 20 and "pool" not in node.rows()[0]["Config"]
    node.change_spec(networks=[b, a])
    with pytest.raises(mprpc.Error, match=f"is a, and device {function.device} is in network b"):
        Use(node, function.device, of_class["opaque"]["parameters"]).prepare()


@needs_root
def test_network_without_devices_blames_no_other(adapter_node):
    node = adapter_node
    node.simulation.add("ice", "port0", 1)
    gone = [{"name": "a", "parent": "eth9"}, {"name": "b", "type": "sriov", "parent": "ens9*"}]
    start(node, LAN, *gone, more=["dmgr-macvlan", "dmgr-sriov"])
    assert "network a: parent eth9: the node has no interface" in node.notes()
    said = node.statctl("pools")
    assert "the node offers no VF of ens9*" in said and "refuses device" not in said


@needs_root
def test_whole_nic(adapter_node):
    node = adapter_node
    node.simulation.add("ice", "lan0", 1)
    nic = node.simulation.add("ice", "lan1")
    node.simulation.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    start(node, {"name": "own", "type": "nic", "parent": "lan*"}, more=["dmgr-sriov"])
    assert list(node.offered()) == [nic.device]
    with Use(node, nic.device, None) as use:
        assert link_in(use.pod)["address"] == nic.mac.hex(":")


@needs_root
def test_interfaces_are_numbered_in_the_order_of_the_pods_claims(node):
    """The first claim waits for its device, and the second is not faster for that."""
    start(node, LAN | {"count": 1}, {"name": "other", "count": 2})
    node.statd.stop()
    node.start_statd("--prepare-wait", "30")
    node.wait_working()
    holder = Use(node, "lan-0", None)
    holder.prepare()
    first = nc.Claim(node, "first", [nc.result("lan-0")], pod_uid="pod")
    second = nc.Claim(node, "second", [nc.result("other-1"), nc.result("other-0")], pod_uid="pod")
    node.start_draplugind()
    with node.kubelet() as kubelet, concurrent.futures.ThreadPoolExecutor() as background:
        kubelet.register()
        answers = background.submit(kubelet.prepare, [first.ref, second.ref])
        node.statd.wait_log("cannot be prepared yet")
        Use(node, "other-0", None).unprepare()  # statd has served the call before this one
        holder.unprepare()
        assert not any("error" in answer for answer in answers.result().values())
    names = {row["DeviceName"]: row["Config"]["podIfName"] for row in node.rows()}
    assert names == {"lan-0": "net1", "other-1": "net2", "other-0": "net3"}


@needs_root
def test_interfaces_keep_their_order_if_the_first_claim_is_refused_once(node):
    start(node, LAN | {"range": "192.0.2.200-192.0.2.200"}, {"name": "other"})
    node.statd.stop()
    node.start_statd("--prepare-wait", "1")
    node.wait_working()
    holder = Use(node, "lan-0", None)  # has the only address
    holder.prepare()
    first = nc.Claim(node, "first", [nc.result("lan-1")], pod_uid="pod")
    second = nc.Claim(node, "second", [nc.result("other-0")], pod_uid="pod")
    fixed = [nc.opaque({"podIfName": "fixed0"})]
    third = nc.Claim(node, "third", [nc.result("other-1")], config=fixed, pod_uid="pod")
    refs = [first.ref, second.ref, third.ref]
    node.start_draplugind()
    with node.kubelet() as kubelet:
        kubelet.register()
        answers = kubelet.prepare(refs)
        holder.unprepare()
        assert not any("error" in answer for answer in kubelet.prepare(refs).values())
        names = {row["DeviceName"]: row["Config"]["podIfName"] for row in node.rows()}
        assert names == {"lan-1": "net1", "other-0": "net2", "other-1": "fixed0"}
        # the kubelet shows only one of the errors, so each has the cause
        errors = [answers[ref["uid"]].get("error", "") for ref in refs]
        assert all("no free IPv4 address" in error for error in errors[:2])
        assert "earlier claim default/first" in errors[1] and not errors[2]

        # a claim that has its names is not refused for an earlier one
        lost = nc.Claim(node, "lost", [nc.result("lan-0")], pod_uid="pod")
        answers = kubelet.prepare([lost.ref, second.ref])
        assert "error" in answers[lost.ref["uid"]] and "error" not in answers[second.ref["uid"]]


@needs_root
def test_limits_hold_for_the_defaults_and_the_claim(node):
    start(node, LAN | {"limits": [{"addressPools": ["lan"], "final": ["interface.mtu"]}]})
    Use(node, "lan-0", None).prepare()
    for parameters in {"ipv4Addr": "192.0.2.1/24"}, {"interface": {"mtu": 1400}}:
        with pytest.raises(mprpc.Error, match="is not allowed"):
            Use(node, "lan-1", parameters).prepare()


@needs_root
def test_final_address_pool(node):
    start(node, LAN | {"limits": [{"final": ["interface.addressPool"]}]})
    with Use(node, "lan-0", {"interface": {"dhcp": False}}) as use:
        assert addresses_of(use.pod) == ["192.0.2.200"]
    for parameters in {"ipv4Addr": "192.0.2.7/24"}, {"interface": {"addresses": []}}:
        with pytest.raises(mprpc.Error, match="replacing lan by other addresses is not allowed"):
            Use(node, "lan-1", parameters).prepare()


@needs_root
@pytest.mark.parametrize("also", [{}, {"parameters": {"interface": {"mtu": 1400}}}])
def test_mtu(node, also):
    start(node, LAN | {"mtu": 1400} | also)
    with Use(node, "lan-0", None) as use:
        assert link_in(use.pod)["mtu"] == 1400 and reaches(use.pod, ROUTER[0])


# --- files

NET = "spec:\n  networks:\n    - name: lan\n"
SUBNET = "      subnet: 10.0.0.0/24\n"
# the text after the head, and the beginning of its one mistake
BRIDGE = "      type: bridge\n      parent: br0\n"
MISTAKES = [
    (
        NET + SUBNET + "      range: 10.0.1.5-10.0.1.9\n",
        "6: spec.networks[0]: range: 10.0.1.5 is no address of a host in 10.0.0.0/24",
    ),
    (
        NET + SUBNET + "      range: 10.0.0.9-10.0.0.5\n",
        "6: spec.networks[0]: range: its last address is before",
    ),
    (
        NET + SUBNET + "      range: 10.0.0.5..9\n",
        "6: spec.networks[0]: range: must be a first and a last",
    ),
    (NET + "      range: 10.0.0.5-10.0.0.9\n", "6: spec.networks[0]: range: needs subnet"),
    (
        NET + SUBNET + "      gateway: 10.0.1.1\n",
        "6: spec.networks[0]: gateway: 10.0.1.1 is no address",
    ),
    (
        NET + SUBNET + "      dhcp: true\n",
        "6: spec.networks[0]: dhcp: the network has its addresses from subnet",
    ),
    (NET + "      routes: [{destination: default}]\n", "6: spec.networks[0]: routes: needs subnet"),
    (
        NET + "    - name: lan\n",
        "7: spec.networks[1].name: lan is also the name of spec.networks[0]",
    ),
    (
        NET + "  pools: [{name: lan}]\n",
        "6: spec.networks[0].name: lan is also the name of spec.pools[0]",
    ),
    (
        NET + SUBNET + "  addressPools: [{name: lan, dhcp: {}}]\n",
        "6: spec.networks[0].name: lan is also the name of spec.addressPools[0]",
    ),
    (NET + "      addressPool: lam\n", "7: spec.networks[0].addressPool: no address pool"),
    (
        NET + "      limits: [{addressPools: [lam]}]\n",
        "7: spec.networks[0].limits: no address pool",
    ),
    (NET + "      type: bridge\n", "6: spec.networks[0]: parent: is missing: the type bridge"),
    (NET + BRIDGE + "      mode: vepa\n", "6: spec.networks[0]: mode: is for macvlan and ipvlan,"),
    (NET + BRIDGE + "      hostAccess: true\n", "6: spec.networks[0]: hostAccess: is for macvlan,"),
    (NET + "      type: sriov\n", "6: spec.networks[0]: parent: is missing"),
    (
        NET + "      type: nic\n      parent: a\n      vlan: 3\n",
        "6: spec.networks[0]: vlan: is not for the type nic",
    ),
    (NET + "      parent: '@default'\n", "7: spec.networks[0].parent: must be one name"),
    (NET + "    - {name: b, type: ipvlan}\n", "7: spec.networks[1].type: network lan has the same"),
    (NET + "      mode: l3\n", "6: spec.networks[0]: mode: l3 is a mode of ipvlan"),
    (NET + "      mode: bridged\n", "7: spec.networks[0].mode: "),
    (NET + "      memlockLimit: 64m\n", "7: spec.networks[0].memlockLimit: must be unlimited"),
    (NET + "      mtu: 20\n", "7: spec.networks[0].mtu: "),
    (
        NET + "      mtu: 9000\n      parameters: {interface: {mtu: 1400}}\n",
        "6: spec.networks[0]: mtu: is 9000, but parameters.interface.mtu is 1400",
    ),
    (
        NET + "      type: nic\n      parent: a\n      mtu: 9000\n"
        "      parameters: {driver: vfio-pci}\n",
        "6: spec.networks[0]: mtu: a device on vfio-pci has no interface",
    ),
    (
        NET + "      parameters: {vf: {trust: true}}\n",
        "6: spec.networks[0]: parameters.vf: is for VFs",
    ),
    (
        NET + "      parameters: {podIfName: a, interface: {name: b}}\n",
        "6: spec.networks[0]: parameters.interface.name: is b",
    ),
    (
        NET + "  deviceManagerConfigs: {macvlan: {enabled: false}}\n",
        "6: spec.networks[0].type: needs the manager",
    ),
]


@pytest.mark.parametrize(
    "text, mistake", MISTAKES, ids=[m.partition("]")[2][1:30].strip() for _, m in MISTAKES]
)
def test_mistake_has_its_place(text, mistake):
    done = check(HEAD + text)
    (line,) = done.stderr.splitlines()
    assert done.returncode == 1 and mistake in line and re.match(r"standard input:\d+: ", line), (
        line
    )
    assert check(HEAD + text, "--expand").stdout == ""


def test_recipes_of_the_manual_and_their_expansions_are_the_same():
    blocks = re.findall(
        r"```yaml\n(networks:.*?)```", (ROOT / "docs/networks.md").read_text(), re.S
    )
    assert len(blocks) > 4
    for block in blocks:
        assert check(block, "--strict").returncode == 0
        if "nodeSelector" in block:  # it has no long form
            continue
        long_form, device_class, *_ = expanded(config_of(*yaml.safe_load(block)["networks"]))
        assert "networks" not in long_form["spec"] and expanded(long_form) == [long_form]
        assert device_class["spec"]["extendedResourceName"].startswith(f"{nc.DRIVER}/")


def test_bridge_is_an_entry_of_macvlan_beside_others_on_its_parent():
    ports = {"name": "vms", "type": "bridge", "parent": "br0", "vlan": 7, "shared": True}
    spec = expanded(config_of(ports, LAN | {"type": "ipvlan", "parent": "br0", "vlan": 7}))[0][
        "spec"
    ]
    assert spec["deviceManagerConfigs"]["macvlan"]["ifaces"][0] == {
        "group": "vms",
        "parentIfName": "br0",
        "type": "bridge",
        "count": 64,
        "vlan": 7,
        "shared": True,
    }


def test_values_of_the_chart():
    values = (ROOT / "k8s/lan/values.yaml").read_text()
    assert check(values, "--strict").stdout == "standard input:3: values: accepted\n"
    done = check(values.replace("1.199", "2.199"))
    assert done.returncode == 1 and "input:4: spec.networks[0]: range: 192.168.2.199" in done.stderr
    assert check("image: {tag: a}\n").returncode == 2


@pytest.mark.parametrize("limit", [{"subnets": [LAN_SUBNETS[0]]}, {"vlans": [6]}])
def test_limits_that_exclude_the_network_itself(limit):
    done = check(json.dumps(config_of(LAN | {"vlan": 5, "limits": [limit]})))
    assert "networks[0]: a pod that sets no parameters of its own would not start" in done.stderr
    allowing = {"namespaces": ["a"], "vlans": [5], "addressPools": ["lan"]}
    assert check(json.dumps(config_of(LAN | {"vlan": 5, "limits": [limit, allowing]}))).stderr == ""


def test_check_holds_a_claim_against_its_network():
    def said(parameters):
        request = {"name": "a", "exactly": {"deviceClassName": f"lan.{nc.DRIVER}", "count": 2}}
        devices = {"requests": [request], "config": [limit_cases.opaque(parameters)]}
        claim = {"apiVersion": limit_cases.V1, "kind": "ResourceClaim", "metadata": {"name": "c"}}
        done = check(
            json.dumps(config_of(LAN)) + json.dumps(claim | {"spec": {"devices": devices}})
        )
        return done.stderr or done.stdout

    assert re.search("request a: in the pod as net%d.*an address from lan", said({}), re.M)
    assert "the type macvlan" in said({"interface": {"type": "IPVLAN"}})


def test_many_networks_share_what_a_node_can_offer():
    networks = [{"name": f"n{n}", "vlan": n + 1, "subnet": f"10.{n}.0.0/24"} for n in range(200)]
    ifaces = expanded(config_of(*networks))[0]["spec"]["deviceManagerConfigs"]["macvlan"]["ifaces"]
    assert {iface["count"] for iface in ifaces} == {4096 // 200}
    assert "at most 256" in check(json.dumps(config_of(*networks, *networks))).stderr


@pytest.mark.parametrize(
    ("parent", "field"),
    [
        ("*:3b:00.*", "pciAddrs"),
        ("000[01]:3b:*", "pciAddrs"),
        ("0000:3b:*", "pciAddrs"),
        ("52:54:00:*", "ifNames"),
        ("eth0.*", "ifNames"),
    ],
)
def test_kind_of_a_pattern_for_whole_adapters(parent, field):
    config = expanded(config_of({"name": "own", "type": "nic", "parent": parent}))[0]
    assert config["spec"]["pools"][0]["filter"].get(field) == [parent]
