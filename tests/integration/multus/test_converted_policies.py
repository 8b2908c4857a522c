# SPDX-License-Identifier: Apache-2.0
"""statctl convert: the filters that come of MultiNetworkPolicies."""

import json
import resource

import pytest
import yaml

import netclaim as nc
from definitions import COMPLETE, FAILED, INCOMPLETE, definition, statctl
from filter_node import FilterNode, block
from lan_node import addresses_of
from procs import wait_for
from world import PEER

POLICY_FOR = "k8s.v1.cni.cncf.io/policy-for"
MACVLAN = {"type": "macvlan", "master": "eth0"}
LAN = definition(MACVLAN)
NET, DB = block("10.0.0.0/24"), {"matchLabels": {"app": "db"}}
BOTH = ["Ingress", "Egress"]


def policy(name="p", namespace="default", networks="lan", **spec):
    metadata = {"name": name, "namespace": namespace, "annotations": {POLICY_FOR: networks}}
    return {
        "apiVersion": "k8s.cni.cncf.io/v1beta1",
        "kind": "MultiNetworkPolicy",
        "metadata": metadata,
        "spec": {"podSelector": {}} | spec,
    }


def tcp(number):
    return {"ports": [{"protocol": "TCP", "port": number}]}


def filter_of(fields):
    return {k: v for k, v in fields.items() if k in ("ingress", "egress", "parameters")}


class Result:
    """Also asserts that `statctl check` accepts the output."""

    def __init__(self, *objects, options=()):
        done = statctl("convert", *options, "-", text=json.dumps({"items": objects}))
        self.status, self.errors = done.returncode, done.stderr
        self.spec, *templates = yaml.load_all(done.stdout, yaml.CSafeLoader)
        self.filters = {each["name"]: filter_of(each) for each in self.spec["networks"]}
        self.templates = {}
        for each in templates:
            (config,) = each["spec"]["spec"]["devices"]["config"]
            name = "{namespace}/{name}".format(**each["metadata"])
            self.templates[name] = config["opaque"]["parameters"]
        assert len(self.templates) == len(templates)
        items = [nc.config({}, []) | {"spec": self.spec}, *templates]
        checked = statctl("check", "-", text=json.dumps({"items": items}))
        assert checked.returncode == 0, checked.stdout + checked.stderr


# name -> a spec, the network's filter, the exit status, a part of a remark
SPECS = {
    "no types": ({}, {"ingress": []}, COMPLETE, "spec.policyTypes: is missing"),
    "no types, empty egress": ({"egress": [], "policyTypes": []}, {"ingress": []}, COMPLETE, ""),
    "no types, egress": ({"egress": [{}]}, {"ingress": [], "egress": [{}]}, COMPLETE, ""),
    "deny both": ({"policyTypes": BOTH}, {"ingress": [], "egress": []}, COMPLETE, ""),
    "rules without their type": (
        {"policyTypes": ["Egress"], "ingress": [tcp(1)]},
        {"egress": []},
        COMPLETE,
        "spec.ingress: has no effect",
    ),
    "unknown type": ({"policyTypes": ["Out"]}, {"ingress": [], "egress": []}, FAILED, "both"),
    "empty selector": ({"podSelector": {"matchLabels": {}}}, {"ingress": []}, COMPLETE, ""),
    "misspelt selector": (
        {"podSelector": None, "podselector": DB, "ingress": [{}]},
        {"ingress": []},
        FAILED,
        "spec.podSelector: is missing",
    ),
    "no selector": ({"podSelector": None, "ingress": [{}]}, {"ingress": [{}]}, COMPLETE, ""),
    "invalid selector": (
        {"podSelector": {"app": "db"}, "ingress": [{}]},
        {"ingress": []},
        FAILED,
        "spec.podSelector: is invalid",
    ),
    "wrong case": ({"Ingress": [{}]}, {"ingress": []}, INCOMPLETE, "spec.Ingress: is not known"),
}


@pytest.mark.parametrize("case", SPECS)
def test_directions(case):
    spec, expected, status, remark = SPECS[case]
    done = Result(policy(**spec), LAN)
    assert (done.filters["lan"], done.templates, done.status) == (expected, {}, status)
    assert remark in done.errors


def test_remarks_say_what_the_input_lacks():
    done = Result(LAN, policy(networks="storage"), policy("plain") | {"kind": "NetworkPolicy"})
    assert "default/storage is not among the converted definitions" in done.errors
    assert "add the definition to the input" in done.errors
    assert "passed over: only a NetworkAttachmentDefinition, MultiNetworkPolicy" in done.errors
    assert (done.filters, done.status) == ({"lan": {}}, INCOMPLETE)


def peers(*blocks):
    return {"from": list(blocks)}


def ports(**port):
    return {"ports": [port]}


RANGE = ports(protocol="UDP", port=5000, endPort=5010)
# name -> a rule, the same in the filter or None, the exit status, a part of a remark
RULES = {
    "empty lists": ({"from": [], "ports": []}, {}, COMPLETE, ""),
    "range": (RANGE | peers(NET), RANGE | peers(NET), COMPLETE, ""),
    "quoted number": (ports(port="80", protocol="tcp"), tcp(80), COMPLETE, ""),
    "empty port": (ports(), ports(protocol="TCP"), COMPLETE, ""),
    "host bits": (
        peers(block("10.0.0.9/24", "10.0.0.77/26"), block("FD00::1/64"), block("10.1.0.1")),
        peers(block("10.0.0.0/24", "10.0.0.64/26"), block("fd00::/64"), block("10.1.0.1/32")),
        COMPLETE,
        "10.0.0.9/24 stands for all of 10.0.0.0/24",
    ),
    "except all": (peers(block("10.0.0.0/24", "10.0.0.0/8")), None, COMPLETE, "covers all"),
    "except outside": (peers(block("10.0.0.0/24", "::/0")), peers(NET), INCOMPLETE, "except[0]"),
    "only selectors": (peers({"podSelector": {}}), None, INCOMPLETE, "from[0].podSelector"),
    "some selectors": (peers({"namespaceSelector": DB}, NET), peers(NET), INCOMPLETE, "from[0]"),
    "empty peer": (peers({}), None, COMPLETE, "names no peer"),
    "only names": (ports(port="http") | peers(NET), None, INCOMPLETE, '"http" is left out'),
    "some names": ({"ports": [{"port": "http"}, {"port": 80}]}, tcp(80), INCOMPLETE, "ports[0]"),
    "wrong direction": ({"to": [NET]}, None, INCOMPLETE, "ingress[0].to"),
    "misspelled port": (ports(prot=80), None, INCOMPLETE, "ports[0].prot"),
    "misspelled except": (
        peers({"ipBlock": {"cidr": "10.0.0.0/8", "exclude": ["10.0.0.0/9"]}}),
        None,
        INCOMPLETE,
        "exclude",
    ),
    "except is no list": (
        peers({"ipBlock": {"cidr": "10.0.0.0/8", "except": "10.0.0.0/9"}}),
        None,
        FAILED,
        "must be a list",
    ),
    "peers are no list": ({"from": NET}, None, FAILED, "must be a list"),
    "null peer": (peers(None), None, FAILED, "must be an object"),
    "bad cidr": (peers(block("10.0.0.0/33")), None, FAILED, "is not a subnet"),
    "bad except": (peers(block("10.0.0.0/8", "10.1")), None, FAILED, "is not a subnet"),
    "port 0": (ports(port=0), None, FAILED, "from 1 to 65535"),
    "empty text": (ports(port=""), None, FAILED, "from 1 to 65535"),
    "backwards": (ports(port=9, endPort=8), None, FAILED, "endPort"),
    "only an end": (ports(endPort=8), None, FAILED, "endPort"),
    "protocol": (ports(protocol="ICMP"), None, FAILED, "is not TCP"),
}


@pytest.mark.parametrize("case", RULES)
def test_rule(case):
    rule, expected, status, remark = RULES[case]
    done = Result(LAN, policy(ingress=[rule]))
    rules = [] if expected is None else [expected]
    assert (done.filters["lan"], done.status) == ({"ingress": rules}, status)
    assert remark in done.errors


ONE, TWO = {"ingress": [tcp(1)]}, {"ingress": [tcp(2)]}
UNION = {"ingress": [tcp(1), tcp(2)]}
LAN_A, LAN_B = (definition(MACVLAN, namespace=name) for name in "ab")
# name -> objects, the networks' filters, the templates, the exit status, a part of a remark
PLACES = {
    "union": ([LAN, policy(**ONE), policy("q", **TWO)], {"lan": UNION}, {}, COMPLETE, "also in"),
    "twice": ([LAN, policy(**ONE), policy(**ONE)], {"lan": ONE}, {}, COMPLETE, ""),
    "two versions": ([LAN, policy(**ONE), policy(**TWO)], {"lan": ONE}, {}, FAILED, "differently"),
    "bad namespace": ([LAN, policy(namespace="A", **ONE)], {"lan": {}}, {}, FAILED, "left out"),
    "several networks": (
        [LAN, definition(MACVLAN, "b"), policy(networks=" lan ,default/b,,lan", **ONE)],
        {"lan": ONE, "b": ONE},
        {},
        COMPLETE,
        "policies: 1 complete",
    ),
    "bare name": ([LAN, policy(namespace="a")], {"lan": {}}, {}, INCOMPLETE, "a/lan is not among"),
    "no annotation": ([LAN, policy(networks=None)], {"lan": {}}, {}, INCOMPLETE, "names no def"),
    "l3s": (
        [definition(MACVLAN | {"type": "ipvlan", "mode": "l3s"}), policy()],
        {"lan": {}},
        {},
        INCOMPLETE,
        "allows all connections",
    ),
    "selector": (
        [LAN, policy(podSelector=DB, **ONE), policy("q", podSelector=DB, **TWO)],
        {"lan": {}},
        {"default/lan-p": UNION},
        INCOMPLETE,
        'the pods of default with the labels "app=db" must use the ResourceClaimTemplate lan-p',
    ),
    "two selectors": (
        [
            LAN,
            policy(podSelector=DB, **ONE),
            policy(
                "q",
                podSelector={"matchExpressions": [{"key": "x", "operator": "DoesNotExist"}]},
                policyTypes=["Egress"],
            ),
        ],
        {"lan": {}},
        {"default/lan-p": ONE, "default/lan-q": {"egress": []}},
        INCOMPLETE,
        "labels of another template",
    ),
    "more for some pods": (
        [LAN, policy(policyTypes=BOTH, **ONE), policy("db", podSelector=DB, **TWO)],
        {"lan": {"egress": [], "parameters": ONE}},
        {"default/lan-db": UNION},
        INCOMPLETE,
        "any claim can replace them",
    ),
    "nothing more for some pods": (
        [LAN, policy(**ONE), policy("db", podSelector=DB)],
        {"lan": ONE},
        {},
        COMPLETE,
        "",
    ),
    "another namespace": (
        [LAN, policy(namespace="a", networks="default/lan", **ONE)],
        {"lan": {}},
        {"a/default-lan-p": ONE},
        INCOMPLETE,
        "all pods of a must use",
    ),
    "namespaces agree": (
        [LAN_A, LAN_B, policy(namespace="a", **ONE), policy(namespace="b", **ONE)],
        {"lan": ONE},
        {},
        COMPLETE,
        "",
    ),
    "namespaces differ": (
        [LAN_A, LAN_B, policy(namespace="a", **ONE), policy(namespace="b", **TWO)],
        {"lan": {}},
        {"a/lan-p": ONE, "b/lan-p": TWO},
        INCOMPLETE,
        "",
    ),
    "one of two equal definitions": (
        [LAN_A, LAN_B, policy(namespace="a", **ONE)],
        {"lan": {}},
        {"a/lan-p": ONE},
        INCOMPLETE,
        "",
    ),
    "no union across definitions": (
        [LAN_A, LAN_B, policy(namespace="a", **ONE), policy("q", "a", "b/lan", **TWO)],
        {"lan": {}},
        {"a/lan-p": ONE, "a/b-lan-q": TWO},
        INCOMPLETE,
        "",
    ),
}


@pytest.mark.parametrize("case", PLACES)
def test_place(case):
    objects, filters, templates, status, remark = PLACES[case]
    done = Result(*objects)
    assert (done.filters, done.templates, done.status) == (filters, templates, status)
    assert remark in done.errors


def test_isolated_namespaces():
    objects = LAN_A, policy(namespace="a", **ONE), policy("q", "b", "a/lan", **TWO)
    done = Result(*objects, options=["--namespace-isolation"])
    assert (done.filters, done.templates, done.status) == ({"lan": ONE}, {}, COMPLETE)
    assert "cannot use a/lan" in done.errors
    assert "also in namespaces" not in done.errors
    done = Result(
        *objects, policy("db", "a", podSelector=DB, **TWO), options=["--namespace-isolation"]
    )
    assert done.templates == {"a/lan-db": UNION}


@pytest.mark.parametrize(("other", "warns"), [("10.0.0.0/16", True), ("::/0", False)])
def test_exception_that_another_peer_allows(other, warns):
    done = Result(LAN, policy(ingress=[peers(block("10.0.0.0/8", "10.0.0.0/24"), block(other))]))
    assert ("another peer allows" in done.errors) == warns


def test_limits():
    rules = [tcp(n) for n in range(1, 301)]
    done = Result(LAN, policy(ingress=rules))
    assert (done.filters["lan"], done.status) == ({"ingress": rules[:256]}, INCOMPLETE)
    assert "44 rules at its end" in done.errors
    done = Result(LAN, policy(ingress=[{"ports": [{}] * 16385}]))
    assert (done.filters["lan"], done.status) == ({"ingress": []}, INCOMPLETE)
    done = Result(LAN, policy(podSelector=DB, ingress=rules[:256], egress=rules[:1]))
    kept = done.templates["default/lan-p"]
    assert 100 < len(kept["ingress"]) < 256
    assert "egress" in kept
    assert "have no room" in done.errors


def test_remark_has_file_and_line(tmp_path):
    path = tmp_path / "policy.yaml"
    text = yaml.safe_dump(
        policy(ingress=[ports(port="http")], egress=[{"to": [block("::/0", "x")]}])
    )
    path.write_text(text)
    done = statctl("convert", path, "-", text=json.dumps(LAN))
    lines = [line.strip(" -") for line in text.splitlines()]
    port, subnet = lines.index("port: http") + 1, lines.index("x") + 1
    assert f"{path}:{port}: incomplete: default/p: spec.ingress[0].ports[0].port: " in done.stderr
    assert (
        f"{path}:{subnet}: error: default/p: spec.egress[0].to[0].ipBlock.except[0]" in done.stderr
    )
    done = statctl("convert", path)
    assert (done.returncode, done.stdout) == (FAILED, "")


@pytest.mark.usefixtures("linear_strings")
def test_cost_is_linear():
    def seconds(n):
        for_all = [policy(f"a{i}") for i in range(n)]
        for_some = [
            policy(f"s{i}", podSelector={"matchLabels": {"a": f"{i}"}}, **ONE) for i in range(n)
        ]
        text = json.dumps({"items": [LAN, *for_all, *for_some]})
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        assert statctl("convert", "-", text=text).stdout.count("---") == n
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    assert seconds(2_000) < 30 * seconds(200)


@pytest.mark.needs_root
def test_converted_network_filters(procs, rundir, world):
    ipam = {"type": "whereabouts", "range": "10.8.0.50-10.8.0.59/24"}
    to_peer = {"to": [block(PEER[0])]} | tcp(53)
    done = Result(
        definition(MACVLAN | {"master": "lan", "ipam": ipam}),
        policy(ingress=[tcp(80), peers({"podSelector": {}})], egress=[to_peer]),
        policy("db", podSelector=DB, ingress=[peers(block("10.8.0.9/24")) | ports(port="5432")]),
    )
    node = FilterNode(procs, rundir, world)
    node.configure(nc.config({}, []) | {"spec": done.spec})
    node.start_daemons("netnsd", "dmgr-macvlan")
    devices = sorted(wait_for(node.offered, 10, "a device"))
    with (
        node.use(devices[0]) as other,
        node.use(devices[1], done.templates["default/lan-db"]) as db,
    ):
        for use, expected in (other, [True, False, False]), (db, [True, True, False]):
            (address,) = addresses_of(use.pod)
            assert [node.accepts(use, address, port) for port in (80, 5432, 81)] == expected
            assert [node.opens(use, port) for port in (53, 54)] == [True, False]
