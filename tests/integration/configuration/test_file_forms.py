# SPDX-License-Identifier: Apache-2.0
"""Files as people write them: every program makes of each form what it makes of the clean file,
and names each slip."""

import copy
import json
import subprocess

import pytest
import yaml

import netclaim as nc
import test_run
from file_forms import FORMS, plain, written
from procs import BUILD, ROOT

CLAIM, host = test_run.CLAIM, test_run.host  # a fixture
EXAMPLES = sorted((ROOT / "k8s/examples").glob("*.yaml"))
POD = [
    {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "app", "annotations": {"k8s.v1.cni.cncf.io/networks": "a"}},
        "spec": {"containers": [{"name": "app"}]},
    },
    {
        "apiVersion": "k8s.cni.cncf.io/v1",
        "kind": "NetworkAttachmentDefinition",
        "metadata": {"name": "a"},
        "spec": {"config": '{"cniVersion": "1.0.0", "type": "macvlan"}'},
    },
]


def run(program, *arguments, **more):
    argv = [BUILD / program, *arguments]
    return subprocess.run(argv, capture_output=True, text=True, check=False, **more)


def checked(path):
    """What statctl check makes of the objects, without their places."""
    done = run("statctl", "check", "-o", "json", path)
    assert (done.returncode, done.stderr) == (0, ""), done.stdout
    return [found | {"file": "", "line": 0} for found in json.loads(done.stdout)["objects"]]


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda path: path.stem)
def test_examples(tmp_path, example):
    objects, clean = list(yaml.safe_load_all(example.read_text())), checked(example)
    has_node = any(found["kind"] == "CiliumNetworkDriverNodeConfig" for found in objects)
    assert clean
    for form in FORMS:
        (path := tmp_path / form).write_bytes(written(form, objects))
        assert checked(path) == clean, form
        done = run("statd", "--check", "--config", path)
        assert (done.returncode == 0, done.stderr == "") == (has_node, has_node), form


@pytest.mark.needs_root
def test_configuration_of_statd(procs, rundir):
    node = nc.Netclaim(procs, rundir)
    other = nc.config({}, []) | {"metadata": {"name": "another"}}
    for form in FORMS:
        node.config_path.write_bytes(written(form, [other, nc.DUMMY_CONFIG]))
        statd = node.start_statd("--node-name", nc.NODE, hook=False)
        manager = nc.MockManager(node, "dummy", [nc.dedicated("dummy0")])
        assert manager.config == {"enabled": True, "count": 3}, form
        assert node.query("pools")["pools"][0]["devices"] == ["dummy0"], form
        manager.close()
        statd.stop()
    refused = run("statd", "--check", "--config", node.config_path)
    assert refused.returncode == 1 and "only one can be used" in refused.stderr


def with_parameters(parameters):
    claim = copy.deepcopy(CLAIM)
    claim["spec"]["devices"]["config"][0]["opaque"]["parameters"] = parameters
    return claim


@pytest.mark.needs_root
def test_claim_of_a_command(host):
    """The parameters of a class in the file apply, too."""
    parameters = {
        "podIfName": "net1",
        "interface": {"promiscuous": True},
        "neighbors": [{"destination": "10.0.0.9", "hardwareAddr": "02-00-00-00-00-0A"}],
        "interfaceSysctlIPv4": {"arp_filter": 1},
    }
    claim = with_parameters(parameters)
    of_class = {"driver": nc.DRIVER, "parameters": {"interface": {"mtu": 1400}}}
    device_class = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "DeviceClass",
        "metadata": {"name": f"try-out.{nc.DRIVER}"},
        "spec": {"config": [{"opaque": of_class}]},
    }
    script = "ip -j link show net1; ip -j neigh; cat /proc/sys/net/ipv4/conf/net1/arp_filter"
    for form in FORMS:
        (path := host.directory / form).write_bytes(written(form, [device_class, claim]))
        done = host.run("--claim", path, "--", "sh", "-c", script)
        assert done.returncode == 0, (form, done.stderr)
        shown, neighbors, arp_filter = done.stdout.splitlines()
        [link] = json.loads(shown)
        found = (
            link["mtu"],
            json.loads(neighbors)[0]["lladdr"],
            "PROMISC" in link["flags"],
            arp_filter,
        )
        assert found == (1400, "02:00:00:00:00:0a", True, "1"), form
    host.wait_clean()


@pytest.mark.needs_root
def test_claims_directory(procs, rundir):
    """Two claims in one file, each with its own status, which a new statd finds."""
    node = nc.Netclaim(procs, rundir)
    statd = node.start_statd()
    manager = nc.MockManager(node, "dummy", [nc.dedicated("dummy0"), nc.dedicated("dummy1")])
    node.start_draplugind()
    with node.kubelet() as kubelet:
        kubelet.register()
        for form in FORMS:
            claims = [
                nc.Claim(node, f"c{n}", [nc.result(f"dummy{n}")], pod_uid=f"pod-{n}")
                for n in range(2)
            ]
            for claim in claims:
                claim.path.unlink()
            objects = [claim.object for claim in claims]
            (node.claims_dir / "both.yaml").write_bytes(written(form, objects))
            refs = [claim.ref for claim in claims]
            answers = kubelet.prepare(refs)
            assert not any("error" in answer for answer in answers.values()), (form, answers)
            assert [claim.status[0]["device"] for claim in claims] == ["dummy0", "dummy1"]
            if form != list(FORMS)[-1]:
                kubelet.unprepare(refs)
                assert node.files_left() == []
    manager.close()
    statd.stop()
    for record in (node.state_dir / "claims").iterdir():
        record.unlink()
    (node.state_dir / "boot").write_text("another")
    node.start_statd()
    manager = nc.MockManager(node, "dummy", [nc.dedicated("dummy0"), nc.dedicated("dummy1")])
    node.wait_ready()
    assert sorted(row["ClaimUID"] for row in node.rows()) == sorted(c.uid for c in claims)
    manager.close()


def test_objects_of_multus(tmp_path):
    def networks(text):
        (tmp_path / "pod").write_bytes(text)
        done = run("statctl", "multus", "-o", "json", "--pod", "pod", "app", cwd=tmp_path)
        return done.returncode, json.loads(done.stdout)

    clean = networks(plain(POD).encode())
    assert [network["interface"] for network in clean[1]["networks"]] == ["net1"]
    for form in set(FORMS) - {"beside"}:  # whose pod has a key twice, which multus reads
        assert networks(written(form, POD)) == clean, form


CLEAN = plain([with_parameters({"podIfName": "net1"})])
SLIPS = {
    "config[0].opaque.podIfName: is not a field": ("          podIfName", "        podIfName"),
    "opaque.parameter: is not a field": ("parameters:", "parameter:"),
    "opaque.parameters: is required": ("\n          podIfName: net1", ""),
    "spec.config: is not a field": ("    config:", "  config:"),
    'parameters for "netclaim" would be ignored': (f"driver: {nc.DRIVER}", "driver: netclaim"),
    "this driver's name is": (f"driver: {nc.DRIVER}", "driver: network-driver.cilium.io"),
    "spec.devices: is not a field of a template's": ("ResourceClaim", "ResourceClaimTemplate"),
    "requests[0].deviceClassName: is not a field": ("exactly:\n        ", ""),
    '"lnk" is not a request': ("      - link", "      - lnk"),
    "apiVersion: must be resource.k8s.io/v1": ("k8s.io/v1", "k8s.io/v2"),
    "ResourceClam": ("ResourceClaim", "ResourceClam"),
    "capital letter|not resourceclaim": ("ResourceClaim", "resourceclaim"),
    "no-break space": ("kind: ", "kind:\u00a0"),
    "indented with a tab": ("  name: nic", "\tname: nic"),
    'put a line "---"': ("kind: R", "kind: Namespace\nkind: R"),
    "podIfName: must be a text, not a boolean: put it in quotes": ("net1", "on"),
    "is the octal number 8": ("podIfName: net1", "vlan: 010"),
    "is more than a sysctl": ("podIfName: net1", "interfaceSysctlIPv4: {net.ipv4.x: 1}"),
    "is for receive queues": (
        "podIfName: net1",
        "{rxQueue: {allTraffic: true}, interface: {mtu: 1400}}",
    ),
}


@pytest.mark.needs_root
def test_slips(host):
    for words, (right, wrong) in SLIPS.items():
        assert right in CLEAN
        (path := host.directory / "slip.yaml").write_text(CLEAN.replace(right, wrong))
        check, command = run("statctl", "check", path), host.run("--claim", path, "--", "true")
        assert (check.returncode, command.returncode) == (1, 125), words
        for done in check, command:
            assert any(one in done.stderr for one in words.split("|")), (words, done.stderr)
    host.wait_clean()


def test_parameters_too_large_for_the_status():
    """Each list is within its own limit."""
    parameters = {
        "interface": {"addresses": [f"2001:db8:{n}::2/64" for n in range(1, 17)]},
        "routes": [{"destination": f"2001:db8:ffff:{n}::/64"} for n in range(1, 65)],
        "neighbors": [
            {"destination": f"2001:db8:1::1:{n}", "hardwareAddr": "02:00:00:00:00:01"}
            for n in range(1, 65)
        ],
        "rules": [
            {"priority": n, "source": f"2001:db8:ffff:{n}::/64", "table": 100} for n in range(1, 33)
        ],
    }
    done = run("statctl", "check", "-", input=plain([with_parameters(parameters)]))
    assert done.returncode == 1 and "bytes of the claim's status" in done.stderr


def test_nothing_is_read_in_part(tmp_path):
    filler = plain([{"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "x" * 500000}}])
    text = "---\n".join([CLEAN, *[filler] * 10, CLEAN.replace("podIfName", "podIfNam")])
    done = run("statctl", "check", "-", input=text)
    assert done.returncode == 1 and "podIfNam: is not a field" in done.stderr
    with open(tmp_path / "huge", "w", encoding="utf-8") as huge:
        huge.write(CLEAN)
        huge.truncate((64 << 20) + 1)
    for command in ("check",), ("multus", "--pod"):
        done = run("statctl", *command, huge.name)
        assert done.returncode != 0 and done.stdout == ""
        assert "is longer than the limit of 64 MiB" in done.stderr
