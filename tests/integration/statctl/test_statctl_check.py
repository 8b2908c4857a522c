# SPDX-License-Identifier: Apache-2.0
"""statctl check: what it says of claims, templates, classes and configurations, without statd. The objects of other
drivers have the shapes of their examples."""
import json
import re
import subprocess

import pytest
import yaml

from manifest_cases import CASES, DRIVER, PUBLISHED, PUBLISHED_CLAIMS, node_config
from procs import ROOT

V1 = "resource.k8s.io/v1"


class Check:
    """Runs the command in a directory of its own."""

    def __init__(self, builddir, directory):
        self.program, self.directory = builddir / "statctl", directory

    def run(self, *args, text=None):
        """(status, lines of standard output, lines of standard error)"""
        done = subprocess.run([self.program, "check", *args], cwd=self.directory, input=text or "", capture_output=True,
                              text=True, check=False)
        return done.returncode, done.stdout.splitlines(), done.stderr.splitlines()

    def of(self, *objects, args=()):
        """Of these objects in one file a.yaml."""
        (self.directory / "a.yaml").write_text(yaml.safe_dump_all(objects, sort_keys=False))
        return self.run("a.yaml", *args)

    def requests(self, *objects):
        """What is said of the requests of objects that must be accepted."""
        status, out, err = self.of(*objects)
        assert (status, err) == (0, [])
        return [line.strip() for line in out if line.startswith("  ")]


@pytest.fixture
def check(builddir, tmp_path):
    return Check(builddir, tmp_path)


def config(parameters, *requests, driver=DRIVER):
    found = {"opaque": {"driver": driver, "parameters": parameters}}
    return {"requests": list(requests), **found} if requests else found


def claim(*configs, requests=("nic",), device_class="fast", kind="ResourceClaim"):
    devices = {"devices": {"requests": [{"name": name, "exactly": {"deviceClassName": device_class}} for name in requests],
                           "config": list(configs)}}
    return {"apiVersion": V1, "kind": kind, "metadata": {"name": "c"},
            "spec": devices if kind == "ResourceClaim" else {"spec": devices}}


def device_class(*configs, name="fast"):
    return {"apiVersion": V1, "kind": "DeviceClass", "metadata": {"name": name}, "spec": {"config": list(configs)}}


PARAMETERS = {
    "podIfName": "net1", "interface": {"mtu": 9000, "addresses": ["10.0.0.2/24"]},
    "routes": [{"destination": "default", "gateway": "10.0.0.1"}], "vlan": 100, "vf": {"qos": 3}}
OWN = "in the pod with the device's own name"
WORDS = "in the pod as net1, MTU 9000, 10.0.0.2/24, route default via 10.0.0.1, VLAN 100 priority 3"


@pytest.mark.parametrize("kind", ("ResourceClaim", "ResourceClaimTemplate"))
def test_words(check, kind):
    status, out, err = check.of(device_class(), claim(config(PARAMETERS, "nic"), kind=kind))
    assert (status, len(err)) == (0, kind == "ResourceClaimTemplate")  # a warning about the address
    assert out == ["a.yaml:1: DeviceClass fast: accepted", f"a.yaml:8: {kind} c: accepted", f"  request nic: {WORDS}"]


def test_class_and_claim(check):
    """The claim's parameters replace those of the class; a class that is in no file is mentioned."""
    fast = device_class(config({"interface": {"mtu": 9000}, "vlan": 5}))
    of_claim = claim(config({"vlan": 6}, "a"), requests=("a", "b"))
    assert check.requests(fast, of_claim) == [
        "each request: MTU 9000, VLAN 5",
        f"request a: {OWN}, MTU 9000, VLAN 6",
        f"request b: {OWN}, MTU 9000, VLAN 5"]
    [words] = check.requests(of_claim)
    assert words == f"request a: {OWN}, VLAN 6, and what DeviceClass fast sets, which is in none of the files"
    (check.directory / "class.json").write_text(json.dumps(fast))
    assert f"  request a: {OWN}, MTU 9000, VLAN 6" in check.run("a.yaml", "class.json")[1]


def test_monitors(check):
    """Parameters that only a request with adminAccess would have are a mistake, and those of its class are not."""
    given = claim(config({"vlan": 6}, "a"), requests=("a", "mon"))
    given["spec"]["devices"]["requests"][1]["exactly"]["adminAccess"] = True
    assert check.requests(device_class(config({"interface": {"mtu": 9000}})), given) == [
        "each request: MTU 9000", f"request a: {OWN}, MTU 9000, VLAN 6"]
    given["spec"]["devices"]["config"].append(config({"podIfName": "x"}, "mon"))
    status, _, [mistake] = check.of(given)
    assert status == 1 and "spec.devices.config[1].opaque.parameters: request mon has adminAccess" in mistake


def test_alternatives(check):
    given = claim(config({"vlan": 7}, "nic"), config({"podIfName": "slow"}, "nic/b"))
    given["spec"]["devices"]["requests"] = [{"name": "nic", "firstAvailable": [
        {"name": name, "deviceClassName": "x"} for name in "ab"]}]
    assert [line.split(", and what")[0] for line in check.requests(given)] == [
        f"request nic/a: {OWN}, VLAN 7", "request nic/b: in the pod as slow, VLAN 7"]


# --- mistakes


def test_all_mistakes(check):
    """Each with file, line and field; those of a later document, too."""
    text = f"""\
# a comment
apiVersion: {V1}
kind: ResourceClaim
metadata: {{name: wrong}}
spec:
  devices:
    requests: [{{name: nic, exactly: {{deviceClassName: a}}}}]
    config:
    - requests: [nic]
      opaque:
        driver: {DRIVER}
        parameters:
          podIfNam: net1
          vlan: 5000
          interface:
            mtu: "9000"
    - requests: [nix]
      opaque: {{driver: {DRIVER}, parameters: {{}}}}
---
apiVersion: {V1}
kind: DeviceClass
metadata: {{name: wrong}}
spec:
  config:
  - opaque:
      driver: {DRIVER}
      parameters: {{interface: {{acceptRA: 1}}}}
--- # no YAML
a: [
"""
    (check.directory / "a.yaml").write_text(text)
    for status, out, err in check.run("a.yaml"), check.run("-", text=text):
        assert status == 1
        err = [line.replace("standard input", "a.yaml") for line in err]
        root = "spec.devices.config[0].opaque.parameters"
        assert sorted(line.split(": ")[:2] for line in err[1:]) == sorted([
            ["a.yaml:13", f"{root}.podIfNam"], ["a.yaml:14", f"{root}.vlan"], ["a.yaml:16", f"{root}.interface.mtu"],
            ["a.yaml:17", "spec.devices.config[1].requests[0]"],
            ["a.yaml:27", "spec.config[0].opaque.parameters.interface.acceptRA"]])
        assert err[0].startswith("a.yaml:30:") or err[0].startswith("a.yaml:29:")
        assert "use interfaceSysctlIPv6" in err[-1]
        assert [line.split(": ", 1)[1] for line in out] == ["ResourceClaim wrong: refused", "DeviceClass wrong: refused"]


@pytest.mark.parametrize("configs,field,words", [
    ([config({"vlan": 1}), config({"vlan": 2})], "config[1].opaque.parameters.vlan", "config[0] and config[1] of spec.devices"),
    ([config({"interface": {"addresses": ["10.0.0.2/24"]}}), config({"routes": [{"destination": "default", "gateway": "10.1.0.1"}]})],
     "config[1].opaque.parameters.routes[0].gateway", "is in no subnet"),
    ([config({"podIfName": "a"})], "config[0].opaque.parameters.podIfName", "requests nic and other would both be a"),
])
def test_mistakes_between_fields(check, configs, field, words):
    """Also between entries, and between the devices of a pod."""
    status, _, [line] = check.of(claim(*configs, requests=("nic", "other")))
    assert status == 1 and f": spec.devices.{field}: " in line and words in line


def test_queues_may_share_their_netkit_device(check):
    netkit = {"rxQueue": {"netkit": True}}
    status, out, _ = check.of(claim(config(netkit), requests=("nic", "other")))
    assert status == 0 and "in the pod as rxq0, a netkit device that leases the queue" in "".join(out)
    both = claim(config(netkit), config({"podIfName": "rxq0"}), requests=("nic", "other"))
    both["spec"]["devices"]["config"][0]["requests"] = ["nic"]
    assert "would both be rxq0" in check.of(both)[2][0]


def test_one_name_for_two_devices(check):
    given = claim(config({"podIfName": "a"}))
    given["spec"]["devices"]["requests"][0]["exactly"]["count"] = 2
    status, _, [line] = check.of(given)
    assert status == 1 and "config[0].opaque.parameters.podIfName: the 2 devices of request nic would all be a" in line


def test_json(check):
    status, out, err = check.of(claim(config({"vlan": 5000})), claim(config(PARAMETERS), config({}, driver="gpu.example.com")),
                                args=("-o", "json"))
    found = json.loads("\n".join(out))
    wrong, right = found["objects"]
    assert (status, err, found["otherDrivers"]) == (1, [], ["gpu.example.com"])
    assert not wrong["accepted"] and wrong["mistakes"] == [{
        "file": "a.yaml", "line": 15, "field": "spec.devices.config[0].opaque.parameters.vlan",
        "message": "5000 is out of range 0..4094"}]
    assert right["accepted"] and right["requests"][0]["name"] == "nic" and right["requests"][0]["does"].startswith(WORDS)
    assert right["requests"][0]["parameters"]["interface"]["addresses"] == [{"address": "10.0.0.2/24"}]


def test_status_of_failures(check):
    assert check.run()[0] == 2
    status, _, [line] = check.run("none.yaml")
    assert status == 2 and "none.yaml: No such file" in line
    status, _, [line] = check.of({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}})
    assert status == 2 and "no object that netclaim reads" in line


# --- what is skipped


def pod(name):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {}}


def test_skipped_documents_are_named(check):
    status, out, err = check.of(pod("web"), {"netwroks": []}, claim(), args=["--strict"])
    assert (status, err, out[-1]) == (0, [], "Not checked: Pod web, a.yaml:7 (no kind, networks or nodeConfig.pools)")
    many = [claim(), {"apiVersion": "v1", "kind": "List", "items": [pod(f"p{i}") for i in range(40)]}]
    assert check.of(*many)[1][-1] == "Not checked: Pod p0, Pod p1, Pod p2, Pod p3, Pod p4 and 35 more, which -o json lists"
    skipped = json.loads("".join(check.of(pod("web"), *many, args=["-ojson"])[1]))["skippedDocuments"]
    assert len(skipped) == 41 and skipped[0] == {"file": "a.yaml", "line": 1, "kind": "Pod", "name": "web"}


@pytest.mark.parametrize("metadata", [None, 5, {"name": 5}, {"name": "a\x1b[2J\n" * 200}])
def test_skipped_document_may_have_any_name(check, metadata):
    status, out, err = check.of(claim(), pod("web") | {"metadata": metadata})
    assert (status, err) == (0, []) and out[-1].startswith("Not checked: Pod") and out[-1].isprintable() and len(out[-1]) < 300


def test_values_that_are_not_looked_at_are_named(check):
    values = {"networks": [{"name": "lan", "type": "macvlan", "parent": "eth1"}], "driverName": DRIVER, "sharedNetworks": False}
    assert check.of(values)[1] == ["a.yaml:1: values: accepted"]
    values |= {"opertor": {"enabled": True}, "image": {"tga": "1"}}
    status, out, _ = check.of(values, args=["--strict"])
    assert (status, out[-1]) == (0, "Not checked: values that only Helm checks: opertor, image")
    skipped = json.loads("".join(check.of(values, args=["-ojson"])[1]))["skippedValues"]
    assert skipped == [{"file": "a.yaml", "name": "opertor"}, {"file": "a.yaml", "name": "image"}]
    assert "Not checked" not in "".join(check.of(values, pod("web"), args=["--expand"])[1])


# --- other drivers


def test_other_drivers_are_mentioned_once(check):
    """Whatever is in their parameters."""
    (check.directory / "b.yaml").write_text(yaml.safe_dump(claim(config({"a": "@"}, driver="gpu.example.com"))).replace("'@'", "yes"))
    status, out, err = check.run("b.yaml", "b.yaml")
    assert (status, err) == (0, []) and out[-1] == "Not checked: parameters for gpu.example.com" and len(out) == 3
    assert check.run("b.yaml", "--driver", "gpu.example.com")[0] == 1


# of dranet's NetworkConfig: what it does here, or the field that is refused
DRANET = (
    ({"interface": {"name": "dranet0", "addresses": ["169.254.169.13/32"], "mtu": 4321, "hardwareAddr": "00:11:22:33:44:55"},
      "routes": [{"destination": "169.254.169.1/32", "scope": 253},
                 {"destination": "169.254.169.0/24", "gateway": "169.254.169.1", "scope": 0}]},
     "in the pod as dranet0, MAC address 00:11:22:33:44:55, MTU 4321, 169.254.169.13/32, route 169.254.169.1/32 with scope 253, "
     "route 169.254.169.0/24 via 169.254.169.1 with scope 0"),
    ({"interface": {"name": "eth1", "gsoMaxSize": 65536, "groMaxSize": 65536, "disableEbpfPrograms": True}},
     "in the pod as eth1, GSO up to 65536 bytes, GRO up to 65536 bytes, without BPF programs of the host"),
    ({"interface": {"name": "eth1", "addresses": ["10.0.0.2/24"], "vrf": {"name": "vrf0", "table": 100}},
      "routes": [{"destination": "0.0.0.0/0", "gateway": "10.0.0.1"}]},
     "in the pod as eth1, in VRF vrf0 with table 100, 10.0.0.2/24, route 0.0.0.0/0 via 10.0.0.1"),
    ({"rules": [{"priority": 100, "source": "10.0.0.0/24", "table": 100}],
      "neighbors": [{"destination": "10.0.0.9", "hardwareAddr": "00:11:22:33:44:66"}]},
     f"{OWN}, rule 100 from 10.0.0.0/24 uses table 100, neighbor 10.0.0.9 at 00:11:22:33:44:66"),
    ({"interface": {"arpIgnore": 1}, "ethtool": {"features": {"tcp-segmentation-offload": False}, "privateFlags": {"x": True}}},
     f"{OWN}, IPv4 sysctl arp_ignore=1, feature tcp-segmentation-offload off, private flag x on"),
    ({"profile": "cloud"}, "profile"),
    ({"interface": {"dhcp": True}}, "in the pod with the device's own name, addressing DHCP"),
    ({"interface": {"type": "IPVLAN"}}, f"{OWN}, type IPVLAN"),
    ({"interface": {"type": "ipvlan", "ipvlan": {"mode": "l2", "flag": "bridge"}}},
     f"{OWN}, type IPVLAN, ipvlan mode L2, ipvlan flag Bridge"),
)
SRIOV = {"apiVersion": "sriovnetwork.k8snetworkplumbingwg.io/v1alpha1", "kind": "VfConfig"}
VF_CONFIGS = (
    ({"ifName": "net1"}, "in the pod as net1"),
    ({"ifName": "net1", "vf": {"vlan": 100, "qos": 2, "vlanProto": "802.1ad", "spoofChk": False, "trust": True,
                               "linkState": "enable", "minTxRate": 10, "maxTxRate": 1000}},
     "in the pod as net1, VLAN 100 by 802.1ad priority 2, spoof check off, trust on, link state enable, at least 10 Mbit/s, "
     "at most 1000 Mbit/s"),
    ({"driver": "vfio-pci", "addVhostMount": True}, "without an interface, for a program in user space, driver vfio-pci, with vhost-net and tun"),
    ({"ifName": "net1", "netAttachDefName": "vf-test1"}, "netAttachDefName"),
)


@pytest.mark.parametrize("parameters,outcome", [*DRANET, *(({**SRIOV, **given}, outcome) for given, outcome in VF_CONFIGS)])
def test_objects_of_other_drivers(check, parameters, outcome):
    status, out, err = check.of(device_class(), claim(config(parameters, "nic"), kind="ResourceClaimTemplate"))
    if status:
        [line] = err
        assert line.startswith("a.yaml:") and ".parameters" in line and f"{outcome}: " in line
    else:
        assert out[-1] == f"  request nic: {outcome}"


# --- configurations, and what is published

# a node runs with these, and warns
DOUBTFUL = "no interface, and not enabled", "sections that are not enabled", "null filter"


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_configurations(check, case):
    """As statd reads them; for a group of nodes with the same mistakes further inside."""
    given = node_config(case.spec)
    group = {**given, "kind": "CiliumNetworkDriverClusterConfig", "spec": {"nodeSelector": {}, "spec": given["spec"]}}
    is_refused = case.of_text
    status, _, err = check.of(given)
    assert case.name not in DOUBTFUL or err[0].startswith("warning: ")
    assert status == (1 if is_refused else 0), err
    assert not case.of_text or any(f": {case.of_text}" in line for line in err)
    status, _, of_group = check.of(group)
    assert status == (1 if is_refused else 0) and len(of_group) == len(err)
    assert not case.of_text or any(f": spec.{case.of_text}" in line for line in of_group)


def test_published(check):
    for given in (*PUBLISHED_CLAIMS, *PUBLISHED.values()):
        if given["kind"] != "Pod":
            assert check.of(given)[0] == 0
    status, out, err = check.run(*sorted((ROOT / "k8s/examples").glob("*.yaml")))
    assert status == 0 and len(out) > 10
    assert all(line.startswith("advice: ") and "select the same nodes" in line for line in err)


def test_list(check):
    """As kubectl get prints it."""
    status, _, [line] = check.of({"apiVersion": "v1", "kind": "List", "items": [
        device_class(), claim(config({"vlan": 5000})), node_config({})]})
    assert status == 1 and ": items[1].spec.devices.config[0].opaque.parameters.vlan: " in line


def with_pool(node, **pool):
    return node_config({"addressPools": [{"name": "storage", **pool}]}, node)


@pytest.mark.parametrize("first, more, overlap", [(21, {}, False), (20, {}, True), (20, {"nodeLocal": True}, False)])
def test_ranges_of_two_nodes(check, first, more, overlap):
    subnet = {"subnet": "10.9.0.0/24"}
    status, _, err = check.of(with_pool("n1", ranges=[subnet | {"rangeEnd": "10.9.0.20"}], **more),
                              with_pool("n2", ranges=[subnet | {"rangeStart": f"10.9.0.{first}"}], **more))
    assert (status, "overlap with those of node n1 at 10.9.0.20," in "".join(err)) == (0, overlap)


def test_ranges_of_many_nodes(check):
    """Each later node overlaps with one of the first eleven."""
    nodes = [with_pool(f"n{n}", ranges=[{"subnet": f"10.9.{n % 11}.0/24"}]) for n in range(22)]
    assert [line.split("those of node ")[1].split()[0] for line in check.of(*nodes)[2]] == [f"n{n}" for n in range(11)]


def test_whereabouts(check):
    ipam = {"type": "whereabouts", "range": "10.9.0.0/24"}
    status, _, err = check.of(with_pool("n1", ipam=ipam))
    assert status == 0 and "spec.addressPools[0].ipam: address pool storage: the reconciler of whereabouts" in err[0]
    assert check.of(with_pool("n1", ipam=ipam, reconcilerDisabled=True))[::2] == (0, [])


# --- warnings about static addresses ---

def static(*addresses, **more):
    return {"interface": {"addresses": list(addresses), **more}}


def named(name, *configs, **how):
    return claim(*configs, **how) | {"metadata": {"name": name}}


def warnings_of(check, *objects):
    """(the text of the line that it names, message) of each warning."""
    status, _, err = check.of(*objects)
    assert status == 0, err
    lines = (check.directory / "a.yaml").read_text().splitlines()
    found = [re.fullmatch(r"warning: a\.yaml:(\d+): (.*)", line).groups() for line in err]
    return [(lines[int(number) - 1].strip(), message) for number, message in found]


def every_pod(kind, address="10.0.0.2"):
    return f"every pod that uses this {kind} gets the static address {address}: use interface.addressPool, or a ResourceClaim for each pod"


def test_static_address_in_a_template(check):
    """Each address once for all requests."""
    kind = "ResourceClaimTemplate"
    assert warnings_of(check, claim(config(static("10.0.0.2/24", "fd00::2/64")), config({"vlan": 5}), kind=kind)) == [
        ("- 10.0.0.2/24", every_pod(kind)), ("- fd00::2/64", every_pod(kind, "fd00::2"))]
    bond = {"podIfName": "net1", "bond": {"mode": "active-backup"}, **static("10.0.0.2/24")}
    assert len(warnings_of(check, claim(config(bond), requests=("a", "b"), kind=kind))) == 1
    assert warnings_of(check, claim(config({"vlan": 5, "ipv4Addr": "10.0.0.2/24"}), kind=kind)) == [("ipv4Addr: 10.0.0.2/24", every_pod(kind))]
    assert warnings_of(check, claim(config({"interface": {"addressPool": "lan"}}), kind=kind)) == []


def test_static_address_in_a_class(check):
    """Not again in its claims."""
    assert warnings_of(check, device_class(config(static("10.0.0.2/24"))), named("a"), named("b")) == [
        ("- 10.0.0.2/24", every_pod("DeviceClass"))]


@pytest.mark.parametrize("several", [{"count": 2}, {"allocationMode": "All"}])
def test_static_address_for_several_devices(check, several):
    def of(parameters):
        made = claim(config(parameters))
        made["spec"]["devices"]["requests"][0]["exactly"] |= several
        return warnings_of(check, made)

    assert of(static("10.0.0.2/24")) == [
        ("- 10.0.0.2/24", "all devices of request nic get the static address 10.0.0.2: use interface.addressPool, or a request for each device")]
    assert of({"podIfName": "net1", "bond": {"mode": "active-backup"}, **static("10.0.0.2/24")}) == []


def test_static_address_in_two_claims(check):
    first = named("a", config(static("fd00::2/64")))
    [(line, message)] = warnings_of(check, first, named("b", config({"vlan": 0, **static("fd00:0::02/80")})))
    assert line == "- fd00:0::02/80"
    assert message == ("ResourceClaim default/a (a.yaml:17) also has the static address fd00::2 in the same VLAN: "
                       "give each claim its own address, or use interface.addressPool")
    assert warnings_of(check, first, named("b", config({"vlan": 7, **static("fd00::2/64")}))) == []
    assert warnings_of(check, first, first) == []
    assert len(warnings_of(check, first, first | {"metadata": {"name": "a", "namespace": "other"}})) == 1
    assert len(warnings_of(check, *[first | {"metadata": {"generateName": "a-"}}] * 2)) == 1


def test_static_address_of_a_gateway(check):
    """The configuration may come later."""
    node = with_pool("node", ranges=[{"subnet": "10.0.0.0/24", "gateway": "10.0.0.1"}])
    assert warnings_of(check, claim(config(static("10.0.0.1/24", "10.0.0.2/24"))), node) == [
        ("- 10.0.0.1/24", "the static address 10.0.0.1 is the gateway of address pool storage: choose another address, unless this pod is the router")]


def test_preferred_route_that_does_not_exist(check):
    preferred = static("10.0.0.2/24", defaultRoute="Preferred")
    default = {"routes": [{"destination": "0.0.0.0/0", "gateway": "10.0.0.1"}]}
    assert warnings_of(check, device_class(), claim(config(preferred))) == [
        ("defaultRoute: Preferred", "defaultRoute: Preferred has no effect, because request nic has static addresses and no default route: "
                                    "add {destination: default, gateway: ROUTER} to routes")]
    assert "unless DeviceClass fast sets one" in warnings_of(check, claim(config(preferred)))[0][1]
    assert "unless an IPv6 router" in warnings_of(check, claim(config(static("fd00::2/64", defaultRoute="Preferred"))))[0][1]
    assert len(warnings_of(check, device_class(config({"interface": {"defaultRoute": "Preferred"}})), claim(config(static("10.0.0.2/24"))))) == 1
    assert warnings_of(check, claim(config(preferred | default))) == []
    assert warnings_of(check, device_class(config(default)), claim(config(preferred))) == []
    assert warnings_of(check, claim(config(static("10.0.0.2/24", defaultRoute="Preferred", addressPool="lan")))) == []


def test_warnings_as_json(check):
    status, out, err = check.of(device_class(config(static("10.0.0.2/24"))), args=("-o", "json"))
    [found] = json.loads("\n".join(out))["objects"]
    assert (status, err, found["accepted"]) == (0, [], True)
    assert found["warnings"] == [{"file": "a.yaml", "line": 12, "message": every_pod("DeviceClass")}]


def test_driver_name_of_the_configuration(check):
    """The class comes before the configuration that names its driver."""
    driver = "net.example.com"
    values = {"driverName": driver, "networks": [{"name": "lan", "limits": [{"namespaces": ["a"]}]}]}
    policy = check.of(values, args=("--policy",))
    assert policy[0] == 0 and policy == check.of(values, args=("--policy", "--driver", driver))
    assert check.of(values, claim(device_class=f"lan.{driver}"))[0] == 1
    of_class = device_class(config({"podIfName": "net7"}, driver=driver))
    assert check.requests(of_class, claim(), values)[-1] == "request nic: in the pod as net7"
    for objects, args in ([values], ("--driver", DRIVER)), ([values, node_config({})], ()):
        status, _, [warning] = check.of(*objects, args=("--policy", *args))
        assert status == 0 and f"the driver {driver} are not checked" in warning
