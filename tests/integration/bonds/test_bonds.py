# SPDX-License-Identifier: Apache-2.0
"""What is accepted as a bond, and what a claim with one shows. test_bonds_vm.py has real ones."""

import json
import subprocess

import pytest

import mprpc
import netclaim as nc
from procs import BUILD, ROOT
from world import Pod

MAC = "02:00:00:00:0b:01"
FIXED, STABLE = {"interface": {"hardwareAddr": MAC}}, {"interface": {"stableMAC": True}}
NEIGHBORS = [{"destination": "10.0.0.1", "hardwareAddr": MAC}]
POOLS = [{"name": "all", "filter": {}, "offer": ["virtualFunctions", "physicalFunctions"]}]
FUNCTIONS, OF_ONE_PORT, WHOLE = ["a0", "b0"], ["a0", "a1"], ["nic0", "nic1"]


def bond(**options):
    return {"bond": {"mode": "active-backup"} | options}


# --- statctl check


def check(*parameters, counts=(2,)):
    """parameters: for all requests, or one for each."""
    requests = [
        {"name": f"r{n}", "exactly": {"deviceClassName": "lan", "count": count}}
        for n, count in enumerate(counts)
    ]
    config = [
        {"opaque": {"driver": nc.DRIVER, "parameters": each}}
        | ({"requests": [f"r{n}"]} if len(parameters) > 1 else {})
        for n, each in enumerate(parameters)
    ]
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
    claim |= {
        "metadata": {"name": "c"},
        "spec": {"devices": {"requests": requests, "config": config}},
    }
    done = subprocess.run(
        [BUILD / "statctl", "check", "-"],
        input=json.dumps(claim),
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout + done.stderr


def test_a_bond_needs_a_mode():
    status, text = check({"bond": {}})
    assert status == 1 and "parameters.bond.mode: is missing" in text


def test_check_describes_a_bond():
    status, text = check(bond(mode="802.3ad", miimon="50", xmitHashPolicy="layer3+4"))
    assert status == 0, text
    assert "in the pod as bond0, a bond of its devices in mode 802.3ad" in text
    assert "carrier checked every 50 ms, member chosen by layer3+4" in text
    assert check(bond(miimon=50), counts=(1, 1))[0] == 0
    assert check(bond() | {"vlan": 1}, bond() | {"vlan": 2}, counts=(1, 1))[0] == 0
    subprocess.run([BUILD / "statctl", "check", ROOT / "k8s/examples/bond.yaml"], check=True)


@pytest.mark.parametrize(
    "parameters, counts, reason",
    [
        ([bond()], [1], "bond bond0 has only one device"),
        ([bond(), bond() | {"podIfName": "b"}], [2, 1], "bond b has only one device"),
        ([bond(), bond(miimon=50)], [1, 1], "bond: belongs to bond bond0, and is another"),
        ([bond(), bond() | {"ipv4Addr": "10.0.0.2/24"}], [1, 1], "interface: belongs to bond"),
        ([bond(), {"podIfName": "bond0"}], [2, 1], "would both be bond0"),
        ([bond(mode="lacp")], [2], "bond.mode"),
        ([bond(miimon=0)], [2], "milliseconds from 10"),
        ([bond(miimon="0100")], [2], "milliseconds from 10"),
        ([bond(updelay=150)], [2], "updelay: must be a multiple of miimon, 100"),
        ([bond(xmitHashPolicy="layer2")], [2], "has no effect in mode active-backup"),
        ([bond(mode="balance-tlb", xmitHashPolicy="layer2")], [2], 'only with "tlbDynamicLb: 0"'),
        ([bond(mode="broadcast", failOverMac=1)], [2], "has no effect in mode broadcast"),
        ([bond(mode="balance-tlb") | FIXED], [2], "and interface.hardwareAddr gives all the same"),
        ([bond(mode="balance-alb") | STABLE], [2], "and interface.stableMAC gives all the same"),
        ([bond(mode="802.3ad") | {"vlan": 7}], [2], "one LACP partner on a port"),
        ([bond(failOverMac=1) | {"neighbors": NEIGHBORS}], [2], "loses them at each failover"),
        ([bond() | {"podIfName": "thirteen-long"}], [2], "at most 12 characters"),
        ([bond() | {"driver": "vfio-pci"}], [2], "driver: is for VFs and whole NICs on vfio-pci"),
        ([bond() | {"rdma": True}], [2], "would not have the addresses of its bond"),
        ([bond() | {"interface": {"addressing": "Inherit"}}], [2], "no addresses to inherit"),
    ],
)
def test_check_refuses(parameters, counts, reason):
    status, text = check(*parameters, counts=counts)
    assert status == 1 and reason in text, text


def test_check_only_warns_of_a_network_whose_bond_cannot_work():
    def said(parameters):
        network = {"name": "lan", "type": "nic", "parent": "eth[12]", "parameters": parameters}
        text, command = json.dumps({"networks": [network]}), [BUILD / "statctl", "check", "-"]
        done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stderr

    assert "different MAC addresses" in said(bond(mode="balance-alb") | STABLE)
    assert "different MAC addresses" not in said(bond(mode="balance-alb"))


# --- statd


@pytest.fixture
def node(procs, rundir, request):
    config = nc.config({"sriov": {"enabled": True}}, getattr(request, "param", POOLS))
    config["spec"]["addressPools"] = [{"name": "lan", "ranges": [{"subnet": "10.8.0.0/24"}]}]
    made = nc.Netclaim(procs, rundir, config)
    made.start_statd()
    devices = [nc.dedicated(name, partOf=name[0]) for name in ("a0", "a1", "b0")]
    made.manager = nc.MockManager(made, "sr-iov", [*devices, *map(nc.dedicated, WHOLE)])
    made.wait_ready()
    yield made
    made.manager.close()
    made.leave_nrihookd()


def claim_of(node, devices, parameters, **more):
    return nc.Claim(node, "c", map(nc.result, devices), [nc.opaque(parameters)], **more)


@pytest.mark.parametrize(
    "devices, parameters, reason",
    [
        (["a0"], bond(), "bond bond0 has only one device"),
        (FUNCTIONS, bond(mode="802.3ad"), "802.3ad cannot work over device a0, a virtual"),
        (["nic0", "b0"], bond(mode="balance-alb"), "cannot work over device b0, a virtual"),
        (WHOLE, bond(mode="balance-alb") | FIXED, "needs members with different MAC addresses"),
        (FUNCTIONS, bond(mode="balance-xor"), "set interface.hardwareAddr or vf.trust"),
        (FUNCTIONS, bond(failOverMac=0), "set interface.hardwareAddr or vf.trust"),
        (FUNCTIONS, bond() | {"neighbors": NEIGHBORS}, "loses them at each failover"),
        (OF_ONE_PORT, bond() | {"interface": {"hardwareAddr": MAC}}, "functions of the same port"),
    ],
)
def test_prepare_refuses(node, devices, parameters, reason):
    with pytest.raises(mprpc.Error, match=reason):
        node.hook.call("claim.prepare", claim_of(node, devices, parameters).ref)
    assert node.rows() == [] == node.manager.asked("device.setup")


@pytest.mark.parametrize(
    "devices, parameters, fail_over_mac",
    [
        (FUNCTIONS, bond(), 1),
        (OF_ONE_PORT, bond(), 1),
        (["nic0", "b0"], bond(), 1),
        (WHOLE, bond(), None),
        (WHOLE, bond(mode="802.3ad"), None),
        (FUNCTIONS, bond() | {"interface": {"hardwareAddr": MAC}}, None),
        (FUNCTIONS, bond(mode="balance-xor") | {"vf": {"trust": True}}, None),
    ],
)
def test_functions_keep_their_mac_addresses_by_default(node, devices, parameters, fail_over_mac):
    node.hook.call("claim.prepare", claim_of(node, devices, parameters).ref)
    assert [row["Config"]["bond"].get("failOverMac") for row in node.rows()] == [fail_over_mac] * 2


def start_netnsd(node):
    """For the namespace in which an address is probed."""
    node.start_netnsd()
    node.wait_peer("netnsd", "connected")


@pytest.mark.needs_root
def test_a_bond_has_one_address_which_all_members_show(node):
    start_netnsd(node)
    claim = claim_of(node, FUNCTIONS, bond() | {"interface": {"addressPool": "lan"}})
    devices = node.hook.call("claim.prepare", claim.ref)["devices"]
    assert [(d["ifName"], d["ips"]) for d in devices] == [("bond0", ["10.8.0.1/24"])] * 2
    assert [d["attributes"]["bondMember"]["string"] for d in devices] == ["bond0_0", "bond0_1"]
    assert ["addresses" in row["Config"]["interface"] for row in node.rows()] == [True, False]


def with_limit_of_b0(**limit):
    return [POOLS[0] | {"name": "a", "filter": {"ifNames": ["b0"]}, "limits": [limit]}, *POOLS]


@pytest.mark.parametrize(
    "node, reason",
    [
        (with_limit_of_b0(subnets=["10.9.0.0/24"]), "10.7.0.7/24 is not allowed"),
        (with_limit_of_b0(final=["bond"]), r"bond.* by limits\[0\].final of pool a"),
    ],
    indirect=["node"],
)
@pytest.mark.needs_root
def test_the_limits_of_any_member_apply_to_the_bond(node, reason):
    start_netnsd(node)
    parameters = bond() | {"ipv4Addr": "10.7.0.7/24"}
    with pytest.raises(mprpc.Error, match=reason):
        node.hook.call("claim.prepare", claim_of(node, FUNCTIONS, parameters).ref)
    assert node.rows() == []
    node.hook.call("claim.prepare", claim_of(node, OF_ONE_PORT, parameters).ref)


@pytest.mark.parametrize("after", [["a1", "b0"], ["a0", "b0", "nic0"]])
def test_a_bond_with_other_members_is_prepared_anew(node, after):
    claim = claim_of(node, FUNCTIONS, bond())
    node.hook.call("claim.prepare", claim.ref)
    node.hook.call("claim.prepare", claim.ref)
    assert node.manager.asked("device.free") == []
    node.hook.call("claim.prepare", claim_of(node, after, bond(), uid=claim.uid).ref)
    assert sorted(a["device"]["name"] for a in node.manager.asked("device.free")) == FUNCTIONS
    learnt = [row["Config"]["learnt"] for row in node.rows()]
    assert learnt == [
        {"member": n, "members": len(after), "netAdmin": False} for n in range(len(after))
    ]


def attach(node):
    node.start_netnsd()
    node.wait_peer("netnsd", "connected")
    with Pod() as pod:
        node.hook.call("pod.attach", {"podUID": "pod-1", "sandboxID": "s1"}, [pod.fd])


@pytest.mark.needs_root
def test_no_pod_starts_with_a_part_of_its_bond(node):
    claim = claim_of(node, FUNCTIONS, bond())
    node.hook.call("claim.prepare", claim.ref)
    node.manager.failures["device.free", "a0"] = mprpc.Error("internal", "it is stuck")
    with pytest.raises(mprpc.Error, match="it is stuck"):
        node.hook.call("claim.unprepare", claim.ref)
    with pytest.raises(mprpc.Error, match="bond bond0 of claim default/c lacks a member"):
        attach(node)


# --- the standby member


def with_stable_mac(**more):
    return [POOLS[0] | {"parameters": STABLE} | more]


STABLE_POOL = with_stable_mac()


@pytest.mark.parametrize(
    "node, devices, parameters, fail_over_mac, all_active, macs",
    [
        (STABLE_POOL, FUNCTIONS, bond(), 1, None, 1),
        (STABLE_POOL, FUNCTIONS, bond(failOverMac=1) | STABLE, 1, None, 1),
        (STABLE_POOL, FUNCTIONS, bond() | STABLE, None, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond() | FIXED, None, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond(failOverMac=1) | FIXED, 1, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond(failOverMac=0), 0, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond(allSlavesActive=1), None, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond(allSlavesActive=0) | FIXED, None, 0, 2),
        (STABLE_POOL, FUNCTIONS, bond() | {"neighbors": NEIGHBORS}, None, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond() | {"interface": {"addressing": "SLAAC"}}, None, 1, 2),
        (STABLE_POOL, FUNCTIONS, bond(mode="balance-xor"), None, None, 2),
        (STABLE_POOL, WHOLE, bond(), None, None, 2),
        (with_stable_mac(macSpoofCheck=True), FUNCTIONS, bond(), None, 1, 2),
        (POOLS, FUNCTIONS, bond(failOverMac=0) | {"vf": {"trust": True}}, 0, 1, 0),
    ],
    indirect=["node"],
)
def test_standby_vf_has_another_mac_or_delivers_its_frames(
    node, devices, parameters, fail_over_mac, all_active, macs
):
    """macs: how many members get the bond's address."""
    node.hook.call("claim.prepare", claim_of(node, devices, parameters).ref)
    configs = [row["Config"] for row in node.rows()]
    found = [(c["bond"].get("failOverMac"), c["bond"].get("allSlavesActive")) for c in configs]
    assert found == [(fail_over_mac, all_active)] * 2
    has_mac = ["hardwareAddr" in c.get("interface", {}) for c in configs]
    assert has_mac == [n < macs for n in range(2)]


@pytest.mark.needs_root
@pytest.mark.parametrize("parent, is_available", [("pf[01]", True), ("pf0", False)])
def test_network_of_bonds_is_available_with_two_ports(adapter_node, parent, is_available):
    node = adapter_node
    for name in "pf0", "pf1":
        node.simulation.add("mlx5", name, 2)
    network = {"name": "lan", "type": "sriov", "parent": parent, "parameters": bond()}
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-sriov")
    (pool,) = json.loads(node.statctl("pools", "-o", "json"))["pools"]
    why = pool.get("whyUnavailable")
    assert not why if is_available else "functions of the same port" in why


def test_check_accepts_a_network_of_bonds():
    network = {"name": "lan", "type": "sriov", "parent": "ens[12]f0", "parameters": bond()}
    command = [BUILD / "statctl", "check", "--strict", "-"]
    subprocess.run(command, input=json.dumps({"networks": [network]}), text=True, check=True)
