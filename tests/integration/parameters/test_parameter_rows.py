# SPDX-License-Identifier: Apache-2.0
"""A parameter is declared once: its row is all that statd, statctl and the managers know of it."""

import json
import shutil
import subprocess

import pytest

import limit_cases
import mprpc
import netclaim as nc
from child_node import PARENT
from fake_statd import FakeStatd
from node_builder import MANAGERS, Node, Use
from parameter_samples import needs_of, parameters_of
from procs import BUILD, ROOT
from queue_node import NIC, add_veth


def statctl(*argv, objects=(), program=BUILD / "statctl"):
    text = "\n".join(map(json.dumps, objects))
    return subprocess.run([program, *argv], input=text, capture_output=True, text=True, check=False)


def claim_of(parameters, count=1):
    request = {"name": "net", "exactly": {"deviceClassName": "lan", "count": count}}
    devices = {"requests": [request], "config": [limit_cases.opaque(parameters)]}
    metadata = {"name": "c"}
    return {"apiVersion": limit_cases.V1, "kind": "ResourceClaim", "metadata": metadata} | {
        "spec": {"devices": devices}
    }


def checked(all_parameters, *more):
    claims = [claim_of(each, 1 + ("bond" in each)) for each in all_parameters.values()]
    of_class = {"apiVersion": limit_cases.V1, "kind": "DeviceClass", "metadata": {"name": "lan"}}
    done = statctl("check", "-o", "json", "-", objects=[*more, of_class | {"spec": {}}, *claims])
    verdicts = json.loads(done.stdout)["objects"][-len(claims) :]
    return dict(zip(all_parameters, verdicts, strict=True))


def add_functions(node, driver, bound=None):
    functions = node.simulation.add(driver, f"port{len(node.simulation.adapters)}", 2).functions
    for function in functions if bound else ():
        function.bind(bound)
    return [function.device for function in functions]


def add_nics(node):
    nics = [node.simulation.add("ice", f"lan{n}") for n in range(2)]
    for nic in nics:
        node.simulation.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    return [nic.device for nic in nics]


def add_parent(node):
    node.world.cable(PARENT)
    node.world.node.ip(f"link set {PARENT} up")
    return [f"{PARENT}-0", f"{PARENT}-1"]


def add_queues(node):
    add_veth(node.world)
    return [NIC]


VFIO = {"allowedDrivers": ["vfio-pci"]}
# kind -> the manager's section, its fields, those of the pool, and what adds two devices
KINDS = {
    "link": ("dummy", {"count": 2}, {}, lambda node: ["dummy0", "dummy1"]),
    "child": ("macvlan", {"ifaces": [{"parentIfName": PARENT, "count": 2}]}, {}, add_parent),
    "queue": ("rxQueue", {"ifaces": [{"ifName": NIC, "count": 2}]}, {}, add_queues),
    "vf": ("sriov", {}, {}, lambda node: add_functions(node, "ice")),
    "vf-that-can-be-bound": ("sriov", {}, VFIO, lambda node: add_functions(node, "ice")),
    "vf-on-vfio": (
        "sriov",
        {},
        {"filter": {"drivers": ["vfio-pci"]}},
        lambda node: add_functions(node, "ice", "vfio-pci"),
    ),
    "infiniband": (
        "sriov",
        {},
        {"offer": ["infiniBandFunctions"]},
        lambda node: add_functions(node, "mlx5-infiniband"),
    ),
    "pf": (
        "sriov",
        {},
        {"offer": ["physicalFunctions"]},
        lambda node: [node.simulation.add("ice", f"port{n}").device for n in range(2)],
    ),
    "nic": ("sriov", {"nics": ["lan*"]}, VFIO | {"offer": ["physicalFunctions"]}, add_nics),
}


def refusal_of_node(node, devices, parameters):
    """None if statd has passed the parameters on. The adapter may still lack a feature."""
    use = Use(node, devices if "bond" in parameters else devices[:1], parameters)
    if devices[0] == NIC:
        use.book(rxQueues="1")
    try:
        use.prepare()
    except mprpc.Error as e:
        assert "is for" not in e.message or "parameters." in e.message, e.message
        return e.message[e.message.find("parameters.") :] if "parameters." in e.message else None
    finally:
        use.unprepare()
    return None


@pytest.mark.needs_root
@pytest.mark.parametrize("kind", KINDS)
def test_check_statd_and_manager_agree(adapter_node, kind):
    node, (section, fields, pool, add) = adapter_node, KINDS[kind]
    devices, fields = add(node), fields | {"enabled": True}
    config = nc.config({section: fields}, [{"name": "lan", "filter": {}} | pool])
    config["spec"]["addressPools"] = limit_cases.ADDRESS_POOLS
    node.tree = node.tree if section == "sriov" else None
    node.configure(config)
    node.start_daemons("netnsd", MANAGERS[section])
    every = parameters_of(statctl("schema").stdout)
    del every["multusDefinitions"]  # needs a pod, as in cluster/test_multus_annotation.py
    alone, in_pool = checked(every), checked(every, config)
    assert [path for path in every if not alone[path]["accepted"]] == []

    refusals = {path: refusal_of_node(node, devices, every[path]) for path in every}
    refused = {path for path in every if refusals[path]}
    reported = {
        path
        for path in every
        if in_pool[path]["mistakes"]
        # the node accepts what an untrusted VF ignores
        or any("without trust" not in str(each) for each in in_pool[path].get("warnings", ()))
    }
    assert {path: refusals[path] for path in refused ^ reported} == {}
    assert 0 < len(refused) < len(every)

    device = node.devices()[devices[0]]["Device"]
    node.statd.stop()
    node.running("netnsd").stop()
    for name in "front.sock", "manager.sock":
        (node.runtime_dir / name).unlink(missing_ok=True)
    statd = FakeStatd(node.runtime_dir, fields)
    offer = pool.get("offer", ())
    wanted = {  # as before, or the manager starts anew
        "offersPhysicalFunctions": "physicalFunctions" in offer,
        "bindsFunctions": "allowedDrivers" in pool or "infiniBandFunctions" in offer,
    }
    statd.more = {name: True for name in wanted if wanted[name]}
    statd.start()
    statd.next_hello()
    statd.restore()
    statd.next_inventory()
    for path in (path for path in refused if "is for" in refusals[path]):
        request = {"device": device, "claimUID": "11111111-2222-3333-4444-555555555555"}
        request["config"] = alone[path]["requests"][0]["parameters"]
        method = "device.observe" if section == "sriov" else "device.setup"
        assert refusals[path].split(", and ")[0] in statd.refused("invalid", method, request), path
    statd.stop()


def test_every_parameter_has_words():
    every = parameters_of(statctl("schema").stdout)
    without = {path: needs_of(path) for path in every}
    said = [{p: v["requests"][0]["does"] for p, v in checked(c).items()} for c in (every, without)]
    assert [path for path in every if said[0][path] == said[1][path]] == []


ROW = """REC_INT(struct device_config, vlan, "name", REC_OPTIONAL, 0, 9, "text")"""
WHOLE = ["KIND_LINK", "SCOPE_PORT", "LIMIT_NAME_ONLY", "NULL", ROW]


def compiles(row):
    text = f'#include "common/parameters/parameter.h"\nPARAMETERS_OF(rows){{{row}}};\n'
    text += "const void *used = rows;"
    compiler = subprocess.check_output(ROOT / "scripts/compiler.sh", text=True).strip()
    argv = [compiler, "-std=c23", "-D_GNU_SOURCE", "-Wall", "-Werror", f"-I{ROOT}", "-fsyntax-only"]
    done = subprocess.run(
        [*argv, "-xc", "-"], input=text.encode(), capture_output=True, check=False
    )
    return done.returncode == 0


def test_row_without_kinds_scope_or_limit_does_not_compile():
    assert compiles(f"PARAMETER({', '.join(WHOLE)})")
    for lacks in range(3):
        assert not compiles(f"PARAMETER({', '.join(WHOLE[:lacks] + WHOLE[lacks + 1 :])})")
    assert not compiles(ROW)


# file -> a text of it, and what is put before that
NEW_PARAMETER = {
    "common/parameters/link_options.h": ("\tstruct learnt *learnt;", "\tstruct rec_int group;\n"),
    "common/parameters/device_config.c": (
        "\t/* the last one, which",
        """PARAMETER(KIND_LINK, SCOPE_PORT, LIMIT_NAME_ONLY, "in link group $", REC_INT(
        struct device_config, group, "linkGroup", REC_OPTIONAL, 1, 99, "of the link")),\n""",
    ),
    "tests/dmgr-ifb/main.c": (
        "\t\tnl_link_set_alias(host",
        """(d->alloc->config->group.set && nl_link_set_alias_and_group(host, link.ifindex,
        d->mark, (uint32_t)d->alloc->config->group.v, err) < 0) ||\n""",
    ),
}


@pytest.mark.slow
@pytest.mark.needs_root
def test_new_parameter_needs_no_change_of_statd_or_statctl(procs, rundir, world, tmp_path):
    tree = tmp_path / "tree"
    shutil.copytree(ROOT, tree, ignore=shutil.ignore_patterns("build", ".git"))
    for name, (at, text) in NEW_PARAMETER.items():
        old = (tree / name).read_text()
        assert old.count(at) == 1, name
        (tree / name).write_text(old.replace(at, text + at))
    names = ("statctl", "tests/dmgr-ifb/statd", "tests/dmgr-ifb/dmgr-ifb")
    program, statd, manager = (tree / "build/release" / name for name in names)
    make = ["make", "-s", "-j2", "CFLAGS_release=-O0", *(f"build/release/{name}" for name in names)]
    subprocess.run(make, cwd=tree, env={"PATH": "/usr/bin:/bin", "HOME": tmp_path}, check=True)

    def check(parameters, *options, pool=None):
        config = nc.config(
            {"dummy": {"enabled": True, "count": 1}}, [{"name": "lan", "filter": {}} | (pool or {})]
        )
        done = statctl(
            "check", *options, "-", objects=[config, claim_of(parameters)], program=program
        )
        return done.stdout + done.stderr

    final = {"limits": [{"final": ["linkGroup"]}]}
    assert "linkGroup" in parameters_of(statctl("schema", program=program).stdout)
    assert "in link group 7" in check({"linkGroup": 7})
    assert "out of range 1..99" in check({"linkGroup": 100})
    assert "is for virtual interfaces of the host" in check({"linkGroup": 7, "vlan": 1})
    assert "by limits[0].final" in check({"linkGroup": 7}, pool=final)
    assert "linkgroup" in check({}, "--policy", pool=final).lower()

    config = nc.config({"ifb": {"enabled": True, "count": 1}}, [{"name": "lan", "filter": {}}])
    node = Node(procs, rundir, world, config)
    node.statd_program = statd
    node.start_statd()
    node.start_daemon("netnsd")
    procs.start(manager, "--runtime-dir", node.runtime_dir, via=world.node.inside())
    node.wait_ready()
    node.use("nifb0", {"linkGroup": 7}).prepare()
    assert world.node.links()["nifb0"]["group"] == "7"
    assert node.rows()[0]["Config"] == {"linkGroup": 7}
