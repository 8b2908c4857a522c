# SPDX-License-Identifier: Apache-2.0
"""statctl convert: the networks that it prints, its remarks and its exit status.

test_converted_networks.py compares the pods of those networks with what the plugins make.
"""

import copy
import json
import re
import resource

import pytest
import yaml

import netclaim as nc
from definitions import COMPLETE, FAILED, INCOMPLETE, USAGE, Converted, definition, statctl
from procs import ROOT

MACVLAN = {"type": "macvlan", "master": "eth0"}
BRIDGE = {"type": "bridge", "bridge": "br0"}
LAN = {"name": "lan", "definitions": ["lan"], "type": "macvlan", "parent": "eth0"}
SUBNET = "10.0.0.0/24"
MAC = "02:00:00:00:00:0a"
PREFERRED = {"interface": {"defaultRoute": "Preferred"}}
BY_SOURCE = {"interface": {"sourceRoutingOnly": True}, "interfaceSysctlIPv6": {"accept_ra": "1"}}
RESOURCE = {"k8s.v1.cni.cncf.io/resourceName": "intel.com/sriov"}


def with_ipam(plugin, **fields):
    return MACVLAN | {"ipam": {"type": plugin} | fields}


def chain(*plugins, first=MACVLAN):
    return {"cniVersion": "1.0.0", "name": "lan", "plugins": [first, *plugins]}


def part(first, last, **more):
    return {"subnet": SUBNET, "rangeStart": f"10.0.0.{first}", "rangeEnd": f"10.0.0.{last}"} | more


def check(networks):
    config = nc.config({}, []) | {"spec": {"networks": networks}}
    return statctl("check", "-", text=json.dumps(config))


# name -> a configuration, and the fields of its network that differ from LAN
COMPLETE_CASES = {
    "no ipam": (MACVLAN | {"ipam": {}, "dns": {}, "mtu": 0, "mode": None}, {}),
    "capitals": ({"Type": "macvlan", "MASTER": "eth0", "Mode": "vepa"}, {"mode": "vepa"}),
    "default parent": ({"type": "macvlan", "master": ""}, {"parent": None}),
    "ipvlan": (MACVLAN | {"type": "ipvlan", "mode": "l3s"}, {"type": "ipvlan", "mode": "l3s"}),
    "vlan": (MACVLAN | {"type": "vlan", "vlanId": 20}, {"vlan": 20}),
    "passthru": (
        MACVLAN | {"mode": "passthru"},
        {"mode": "passthru", "parameters": {"interface": {"stableMAC": False}}},
    ),
    "mac": (
        MACVLAN | {"mac": "02:00:00:00:00:01", "runtimeConfig": {"mac": "02-00-00-00-00-0A"}},
        {"count": 1, "parameters": {"interface": {"hardwareAddr": MAC}}},
    ),
    "device by name": (
        {"type": "host-device", "device": "eth0", "pciBusID": "0000:03:00.1"},
        {"type": "nic"},
    ),
    "device by MAC": ({"type": "host-device", "hwaddr": MAC}, {"type": "nic", "parent": MAC}),
    "device by PCI": (
        {"type": "host-device", "pciBusID": "0000:03:00.1"},
        {"type": "nic", "parent": "0000:03:00.1"},
    ),
    "host-local": (
        with_ipam(
            "host-local",
            subnet=SUBNET,
            rangeStart="10.0.0.200",
            rangeEnd="10.0.0.255",
            routes=[{"dst": "0.0.0.0/0"}, {"dst": "10.9.0.0/16", "gw": "10.0.0.9", "priority": 7}],
        ),
        {
            "subnet": SUBNET,
            "range": "10.0.0.200-10.0.0.254",
            "gateway": "10.0.0.1",
            "routes": [
                {"destination": "0.0.0.0/0", "gateway": "10.0.0.1"},
                {"destination": "10.9.0.0/16", "gateway": "10.0.0.9", "metric": 7},
            ],
            "parameters": PREFERRED,
        },
    ),
    "a gateway for each range": (
        with_ipam(
            "host-local",
            ranges=[[part(5, 9), {"subnet": "10.0.1.0/24"}]],
            routes=[{"dst": "0.0.0.0/0"}],
        ),
        {
            "ranges": [
                part(5, 9, gateway="10.0.0.1"),
                {"subnet": "10.0.1.0/24", "gateway": "10.0.1.1"},
            ],
            "routes": [{"destination": "0.0.0.0/0"}],
            "parameters": PREFERRED,
        },
    ),
    "whereabouts has no default gateway": (
        with_ipam("whereabouts", range="10.0.0.225/28", routes=[{"dst": "10.9.0.0/16"}]),
        {"subnet": "10.0.0.224/28", "routes": [{"destination": "10.9.0.0/16"}]},
    ),
    "whereabouts excludes": (
        with_ipam(
            "whereabouts", range="10.0.0.5-10.0.0.99/24", exclude=["10.0.0.9/30", "10.0.0.99/32"]
        ),
        {"ranges": [part(5, 7), part(12, 98)]},
    ),
    "whereabouts ignores an end outside": (
        with_ipam("whereabouts", range=SUBNET, range_start="10.0.0.50", range_end="10.0.1.9"),
        {"subnet": SUBNET, "range": "10.0.0.50-10.0.0.254"},
    ),
    "whereabouts with two families": (
        with_ipam(
            "whereabouts", gateway="10.0.0.1", ipRanges=[{"range": SUBNET}, {"range": "fd00::/64"}]
        ),
        {"ranges": [{"subnet": SUBNET, "gateway": "10.0.0.1"}, {"subnet": "fd00::/64"}]},
    ),
    "dhcp": (
        with_ipam("dhcp", provide=[{"option": "host-name", "fromArg": "K8S_POD_NAME"}]),
        {"dhcp": True, "parameters": PREFERRED},
    ),
    "dhcp asks for routes": (
        with_ipam("dhcp", request=[{"option": "121"}, {"option": "routers"}]),
        {"dhcp": True, "parameters": PREFERRED},
    ),
    "addresses from the annotation": (with_ipam("static"), {}),
    "sbr with addresses from the annotation": (
        chain(
            {"type": "sbr"},
            first=with_ipam("static", routes=[{"dst": "0.0.0.0/0", "gw": "10.0.0.1"}]),
        ),
        {
            "parameters": BY_SOURCE
            | {"routes": [{"destination": "0.0.0.0/0", "gateway": "10.0.0.1"}]}
        },
    ),
    "sbr without room for IPv6": (
        chain({"type": "sbr"}, {"type": "tuning", "mtu": 1200}, first=with_ipam("dhcp")),
        {"dhcp": True, "parameters": {"interface": {"sourceRoutingOnly": True, "mtu": 1200}}},
    ),
    "the annotation can replace the address": (
        with_ipam("static", addresses=[{"address": "10.0.0.7/24"}])
        | {"capabilities": {"ips": True}},
        {"parameters": {"interface": {"addresses": ["10.0.0.7/24"]}}},
    ),
    "MAC address from the annotation": (
        chain({"type": "tuning", "capabilities": {"mac": True}}) | {"logLevel": "debug"},
        {},
    ),
    "rdma": (
        chain({"type": "rdma"}, first={"type": "host-device", "device": "eth0"}),
        {"type": "nic", "parameters": {"rdma": True}},
    ),
    "bridge": (
        BRIDGE | {"vlan": 20, "mtu": 9000, "promiscMode": True, "isGateway": False, "ipam": {}},
        {"type": "bridge", "parent": "br0", "vlan": 20, "parameters": {"interface": {"mtu": 9000}}},
    ),
    "default bridge": ({"type": "bridge", "vlan": 0}, {"type": "bridge", "parent": "cni0"}),
    "tuning": (
        chain(
            {
                "type": "tuning",
                "mtu": 1400,
                "txQLen": 0,
                "sysctl": {"net/ipv6/neigh/IFNAME/retrans_time_ms": "010"},
                "args": {"cni": {"mtu": 1300}},
            },
            first=MACVLAN | {"mtu": 1450},
        ),
        {
            "parameters": {
                "interface": {"mtu": 1300, "txQueueLen": 0},
                "neighborSysctlIPv6": {"retrans_time_ms": "010"},
            }
        },
    ),
}

# a configuration, and the fields that make it incomplete
INCOMPLETE_CASES = [
    (MACVLAN | {"bcqueuelen": 2000, "vlanId": 5}, ["bcqueuelen", "vlanId"]),
    (MACVLAN | {"MTU": 1300, "mtu": 1400}, ["MTU"]),
    (
        MACVLAN | {"capabilities": {"mac": True, "ips": False, "portMappings": True}},
        ["capabilities.portMappings"],
    ),
    (
        with_ipam("dhcp") | {"capabilities": {"ips": True}},
        ["capabilities.ips"],
    ),
    (BRIDGE | {"isGateway": True, "ipMasq": True}, ["isGateway", "ipMasq"]),
    (BRIDGE | {"hairpinMode": True, "macspoofchk": True}, ["hairpinMode"]),
    (BRIDGE | {"vlanTrunk": [{"id": 5}]}, ["vlanTrunk"]),
    (chain({"type": "rdma"}), ["plugins[1]"]),
    (
        chain({"type": "sbr", "table": 5}, first=with_ipam("dhcp")),
        ["plugins[1].table"],
    ),
    (with_ipam("dhcp", request=[{"option": "33"}]), ["ipam.request[0].option"]),
    (MACVLAN | {"runtimeConfig": {"ips": ["10.0.0.2/24"]}}, ["runtimeConfig.ips"]),
    (MACVLAN | {"args": {"cni": {"ips": ["10.0.0.2"]}}}, ["args"]),
    (MACVLAN | {"ipam": {"subnet": SUBNET}}, ["ipam.subnet"]),
    (with_ipam("nv-ipam", poolName="a"), ["ipam.type"]),
    (with_ipam("dhcp", request=[{"skipDefault": True}]), ["ipam.request[0].skipDefault"]),
    (with_ipam("dhcp", provide=[{"option": "user-class", "value": "a"}]), ["ipam.provide[0]"]),
    (with_ipam("host-local", subnet=SUBNET, gateway="10.0.1.1"), ["ipam.gateway"]),
    (with_ipam("host-local", ranges=[[part(2, 5)], [part(6, 9)]]), ["ipam.ranges[1][0]"]),
    (with_ipam("whereabouts", range=SUBNET, configuration_path="/a"), ["ipam.configuration_path"]),
    (chain({"type": "bandwidth", "egressRate": 1}), ["plugins[1].type"]),
    (chain({"type": "sbr"}), ["plugins[1]"]),
    (
        with_ipam(
            "host-local",
            subnet=SUBNET,
            ranges=[[{"subnet": "fd00::/64"}]],
            routes=[{"dst": "::/0"}],
        ),
        ["spec.config"],
    ),
    (
        chain({"type": "tuning", "sysctl": {"net.core.somaxconn": "500"}}),
        ["plugins[1].sysctl.net.core.somaxconn"],
    ),
]

# a configuration, and the field that is wrong
FAILED_CASES = [
    ("", "spec.config"),
    ("[]", "spec.config"),
    ('{"type": "macvlan",}', "spec.config"),
    ('{"type": "macvlan", "mtu": 1400, "mtu": 1500}', "spec.config"),
    ({"type": "ovs", "bridge": "br0"}, "type"),
    ({"type": "ib-sriov"}, "type"),
    ({"plugins": []}, "plugins"),
    ({"plugins": [None]}, "plugins[0]"),
    ({"type": "host-device"}, "device"),
    ({"type": "vlan", "vlanId": 5}, "master"),
    (MACVLAN | {"type": "vlan"}, "vlanId"),
    (MACVLAN | {"master": "eth*"}, "master"),
    (MACVLAN | {"master": "a#1"}, "spec.config"),
    (MACVLAN | {"mode": "l2"}, "mode"),
    (MACVLAN | {"mtu": "1400"}, "mtu"),
    (MACVLAN | {"mtu": 5}, "spec.config"),
    (MACVLAN | {"linkInContainer": True}, "linkInContainer"),
    (with_ipam("host-local"), "ipam"),
    (with_ipam("host-local", subnet="10.0.0.5/24"), "ipam.subnet"),
    (with_ipam("host-local", **part(9, 5)), "ipam.rangeEnd"),
    (with_ipam("host-local", subnet=SUBNET, rangeStart="10.0.1.5"), "ipam.rangeStart"),
    (with_ipam("whereabouts", range="10.0.0.0"), "ipam.range"),
    (with_ipam("whereabouts", range=SUBNET, exclude=["10.0.0.0/8"]), "ipam.exclude"),
    (with_ipam("whereabouts", range=SUBNET, routes=[{"gw": "10.0.0.1"}]), "ipam.routes[0].dst"),
]


@pytest.mark.parametrize("case", COMPLETE_CASES)
def test_complete(case):
    config, fields = COMPLETE_CASES[case]
    done = Converted(definition(config))
    assert done.status == COMPLETE, done.errors
    assert done.networks == [{k: v for k, v in (LAN | fields).items() if v is not None}]


@pytest.mark.parametrize(("config", "fields"), INCOMPLETE_CASES)
def test_incomplete(config, fields):
    done = Converted(definition(config))
    assert (done.status, done.fields("incomplete")) == (INCOMPLETE, fields), done.errors
    assert len(done.networks) == 1


@pytest.mark.parametrize(("config", "field"), FAILED_CASES)
def test_failure_leaves_the_other_definitions(config, field):
    done = Converted(definition(config, "bad"), definition(MACVLAN))
    assert (done.status, done.fields("error"), done.networks) == (FAILED, [field], [LAN])


@pytest.mark.slow
def test_a_node_accepts_the_networks():
    configs = [config for config, _ in [*COMPLETE_CASES.values(), *INCOMPLETE_CASES]]
    for config in configs:
        done = check(Converted(definition(config)).networks)
        assert done.returncode == 0, (config, done.stderr)


def test_sbr_never_takes_the_default_route():
    for ipam in with_ipam("dhcp"), with_ipam("static", routes=[{"dst": "0.0.0.0/0"}]):
        for sbr in {}, {"table": 5}, {"gateways": ["10.0.0.1"]}:
            (network,) = Converted(definition(chain({"type": "sbr"} | sbr, first=ipam))).networks
            assert network["parameters"]["interface"] == BY_SOURCE["interface"]


def test_sysctls_of_all_interfaces_apply_to_this_one():
    """The kernel takes the greater of the two values."""
    values = {"all.arp_ignore": "1", "all.rp_filter": "1", "net2.rp_filter": "2"}
    values |= {"all.accept_local": "1", "IFNAME.accept_local": "0", "all.send_redirects": "0"}
    values |= {"eth0.arp_filter": "1"}
    sysctls = {f"net.ipv4.conf.{name}": value for name, value in values.items()}
    done = Converted(definition(chain({"type": "tuning", "sysctl": sysctls})))
    expected = {"arp_ignore": "1", "rp_filter": "2", "accept_local": "1"}
    assert done.networks[0]["parameters"] == {"interfaceSysctlIPv4": expected}
    assert len(done.fields("incomplete")) == 5
    assert "allowedUnsafeSysctls" in done.errors


def test_annotation_is_turned_on_where_addresses_come_from_it():
    needing = {
        case
        for case, (config, _) in COMPLETE_CASES.items()
        if Converted(definition(config)).values.get("multusAnnotation")
        == {"enabled": True, "besideMultus": True}
    }
    assert needing == {case for case in COMPLETE_CASES if "annotation" in case}


def test_output_is_values_and_spec():
    config, _ = COMPLETE_CASES["sbr with addresses from the annotation"]
    values = Converted(definition(config)).values
    done = statctl("check", "--strict", "-", text=json.dumps(values))
    assert done.returncode == 0, done.stderr
    done = statctl("check", "--strict", "-", text=json.dumps({"networks": values["networks"]}))
    assert "the interface has no address" in done.stderr
    cluster = nc.config({}, []) | {"kind": "CiliumNetworkDriverClusterConfig"}
    done = statctl("check", "-", text=json.dumps(cluster | {"spec": {"spec": values}}))
    assert done.returncode == 0, done.stderr
    assert "spec.spec.multusAnnotation: has no effect here" in done.stderr


def test_networks_that_exclude_each_other():
    others = [definition(MACVLAN | {"type": "ipvlan"}, name) for name in "ab"]
    done = Converted(definition({"type": "sriov"}, "vf"), definition(MACVLAN), *others)
    named = re.findall(r"incomplete: default/(\w+): .*both macvlan and ipvlan", done.errors)
    assert named == ["a", "b"]
    assert Converted(definition(MACVLAN), others[0]).status == INCOMPLETE


def test_more_networks_than_a_node_takes():
    many = [definition(MACVLAN, f"n{i}") for i in range(257)]
    assert Converted(*many[:256]).status == COMPLETE
    done = Converted(*many)
    assert (done.status, len(done.networks)) == (INCOMPLETE, 257)
    assert "a node would refuse" in done.errors


def test_definitions_of_a_network():
    def listed(*namespaces, options=()):
        given = [definition(MACVLAN, namespace=each) for each in namespaces]
        done = Converted(*given, options=options)
        assert done.status == COMPLETE, done.errors
        return done.networks[0]["definitions"]

    assert listed("a", "default", "a") == ["a/lan", "default/lan"]
    assert listed(None, "a") == ["lan", "a/lan"]
    assert listed(None, options=["-n", "b"]) == ["b/lan"]
    assert listed(*(f"n{i}" for i in range(65))) == ["lan"]


def objects_in(value):
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    for each in value if isinstance(value, list) else ():
        yield from objects_in(each)


def test_a_further_field_is_named_wherever_it_is():
    definitions = []
    for config, _ in COMPLETE_CASES.values():
        for place in objects_in(changed := copy.deepcopy(config)):
            place["surprise"] = "1"
            definitions.append(definition(changed, f"n{len(definitions)}"))
            del place["surprise"]
    done = Converted(*definitions)
    named = re.findall(r"default/(n\d+): spec.config.(?:\S*surprise|dns): ", done.errors)
    assert named == [each["metadata"]["name"] for each in definitions]


def test_sriov_is_refused_until_it_has_a_parent():
    config = {"type": "sriov", "vlan": 20, "vlanQoS": 3, "vlanProto": "802.1AD", "trust": "on"}
    config |= {"spoofchk": "off", "link_state": "enable", "min_tx_rate": 0, "max_tx_rate": 100}
    done = Converted(definition(config, annotations=RESOURCE))
    (network,) = done.networks
    port = {"qos": 3, "vlanProto": "802.1ad", "trust": True, "spoofChk": False}
    port |= {"linkState": "enable", "minTxRate": 0, "maxTxRate": 100}
    filled_in = network | {"parent": "eth0"}
    resource = dict.fromkeys(("replacesResource", "resourceName"), "intel.com/sriov")
    assert filled_in == LAN | resource | {"type": "sriov", "vlan": 20, "parameters": {"vf": port}}
    assert done.status == INCOMPLETE
    assert "the physical function of intel.com/sriov" in done.errors
    assert "networks[0].parent" in check([network]).stderr
    assert (check([network]).returncode, check([filled_in]).returncode) == (1, 0)


def test_sriov_for_rdma_or_dpdk():
    ipam = {"ipam": {"type": "dhcp"}}
    done = Converted(definition({"type": "sriov", "isRDMA": True} | ipam))
    assert done.networks[0]["parameters"]["rdma"] is True
    assert "vfio-pci" not in done.errors
    assert "driver: vfio-pci" in Converted(definition({"type": "sriov"})).errors


def test_the_resource_of_a_bridge():
    def status(name):
        annotations = dict.fromkeys(RESOURCE, f"bridge.network.kubevirt.io/{name}")
        return Converted(definition(BRIDGE, annotations=annotations)).status

    assert (status("br0"), status("br1")) == (COMPLETE, INCOMPLETE)


def test_the_resource_replaces_the_pci_address():
    config = {"type": "host-device", "pciBusID": "0000:03:00.1"}
    done = Converted(definition(config, annotations=RESOURCE))
    assert (done.status, list(done.networks[0]["parent"])) == (INCOMPLETE, ["fillIn"])
    assert done.fields("note") == ["pciBusID"]


def test_names():
    other = MACVLAN | {"master": "eth1"}
    definitions = [
        definition(MACVLAN, "same", namespace="a"),
        definition(MACVLAN, "same", namespace="b"),
        definition(MACVLAN, "lan", namespace="a"),
        definition(other, "lan", namespace="b"),
        definition(MACVLAN, "vlan.20"),
        definition(MACVLAN, "x" * 50 + "1"),
        definition(MACVLAN, "x" * 50 + "2"),
        definition(MACVLAN, "b-lan"),
    ]
    done = Converted(*definitions)
    names = [network["name"] for network in done.networks]
    expected = r"same a-lan b-lan-\w{8} vlan-20 x{31}-\w{8} x{31}-\w{8} b-lan"
    assert re.fullmatch(expected, " ".join(names))
    assert (done.status, len(set(names))) == (COMPLETE, 7)
    assert re.findall(r"ask for the network (\S+)", done.errors) == names[1:6]
    assert {n["name"] for n in Converted(*reversed(definitions)).networks} == set(names)


def test_a_name_that_kubernetes_refuses():
    done = Converted(definition(MACVLAN, "My LAN"))
    assert (done.status, done.networks, done.fields("error")) == (FAILED, [], ["metadata.name"])


def test_one_object_with_two_contents():
    done = Converted(definition(MACVLAN), definition(MACVLAN), definition({"type": "ipvlan"}))
    assert (done.status, done.networks, done.fields("error")) == (FAILED, [LAN], ["metadata.name"])


def test_namespace_isolation():
    isolation = ["--namespace-isolation"]
    definitions = [definition(MACVLAN, namespace=name) for name in ("a", "b")]
    both = LAN | {"definitions": ["a/lan", "b/lan"]}
    limited = both | {"limits": [{"namespaces": ["a", "b"]}]}
    assert Converted(*definitions, options=isolation).networks == [limited]
    assert check([limited]).returncode == 0
    assert Converted(*definitions).networks == [both]
    assert "metadata.namespace" in Converted(*definitions).fields("note")
    done = Converted(definition(MACVLAN, namespace="default"), options=isolation)
    assert done.networks == [LAN | {"definitions": ["default/lan"]}]
    assert Converted(definition(MACVLAN), options=isolation).status == INCOMPLETE
    done = Converted(definition(MACVLAN), definitions[1], options=[*isolation, "-n", "a"])
    assert (done.status, done.networks) == (COMPLETE, [limited])


@pytest.mark.parametrize("text", ["no", "1e3", "010", "12:30", "a: b #c", "\x1b[2J\u2028", "~"])
def test_text_stays_text(text):
    config = with_ipam("other", **{text: text})
    done = Converted(definition(config | {text: 1}, "123"))
    assert done.networks == [LAN | {"name": "123", "definitions": ["123"], "ipam": config["ipam"]}]
    assert len(done.errors.splitlines()) == 3
    assert "\x1b" not in done.errors


def test_files(tmp_path):
    path = tmp_path / "lan.yaml"
    path.write_text(
        "kind: Secret\n---\napiVersion: k8s.cni.cncf.io/v1\nkind: NetworkAttachmentDefinition\n"
        "metadata:\n  name: lan\n  uid: x\n  labels: {a: b}\n"
        'spec:\n  config: |\n    {"type": "macvlan", "master": "eth0",\n     "hairpin": true}\n'
    )
    done = statctl("convert", "-o", "json", path)
    assert (done.returncode, json.loads(done.stdout)) == (INCOMPLETE, {"networks": [LAN]})
    assert f'{path}:1: note: the kind "Secret"' in done.stderr
    assert f"{path}:8: note: default/lan: metadata.labels: " in done.stderr
    assert f"{path}:10: incomplete: default/lan: spec.config.hairpin: " in done.stderr
    assert statctl("convert", path, tmp_path / "missing").returncode == FAILED
    assert statctl("convert").returncode == USAGE
    done = statctl("convert", "-", text="kind: List\nitems: []\n")
    assert (done.returncode, done.stdout) == (FAILED, "")


@pytest.mark.usefixtures("linear_strings")
def test_cost_is_linear():
    def seconds(n):
        unknown = MACVLAN | {f"field{i}": 1 for i in range(n)}
        many = [definition(MACVLAN | {"master": f"e{i}"}, namespace=f"n{i}") for i in range(n)]
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        text = json.dumps({"items": [definition(unknown), *many]})
        assert statctl("convert", "-", text=text).returncode == INCOMPLETE
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    assert seconds(10_000) < 30 * seconds(1_000)


def test_example_of_the_guide():
    guide = (ROOT / "docs/multus.md").read_text()
    given, expected = re.findall(r"```yaml\n(.*?)```", guide, re.DOTALL)[:2]
    done = statctl("convert", "-", text=given)
    assert (done.returncode, done.stdout) == (COMPLETE, expected)
    assert check(yaml.safe_load(expected)["networks"]).returncode == 0
