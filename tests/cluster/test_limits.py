# SPDX-License-Identifier: Apache-2.0
"""Limits for tenants: a node, statctl check and the real API server with the printed policy agree,
and a changed limit leaves a running pod alone."""

import collections
import json
import random
import re

import pytest
import yaml

import limit_cases as cases
import netclaim as nc
from cluster_netclaim import RESOURCE, ClusterNetclaim
from limit_cases import configuration, statctl_check, valid_pool
from procs import wait_for

pytestmark = pytest.mark.needs_root

POOLS = 12
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
LABEL = "app.kubernetes.io%2Fcomponent%3Dlimits"
MANAGERS = {"sriov": {"enabled": True}}


def refusal_of_server(cluster, claim):
    plural = f"namespaces/{claim['metadata']['namespace']}/{claim['kind'].lower()}s"
    status, answer = cluster.api("POST", f"{RESOURCE}/{plural}?dryRun=All", claim)
    assert status == 201 or "limits" in answer["message"].partition("denied request")[2], answer
    return None if status == 201 else answer["message"]


@pytest.fixture(name="apply_policy")
def policy_in_the_cluster(cluster, monkeypatch):
    """It is in force when it refuses a claim of a pool that only it has."""
    monkeypatch.setattr(cases, "NAMESPACES", [cluster.make_namespace() for _ in range(3)])
    marker = f"marker-{random.getrandbits(32)}"
    probe = cases.random_claim(random.Random(0), "probe", marker)[0]

    def apply(pools, classes):
        closed = {"name": marker, "filter": {}, "limits": [{"namespaces": ["nobody"]}]}
        done = statctl_check([configuration([*pools, closed]), *classes], "--policy")
        assert done.returncode == 0, done.stderr
        for found in yaml.load(done.stdout, yaml.CSafeLoader)["items"]:
            plural = "policies" if found["kind"].endswith("Policy") else "policybindings"
            copy = json.dumps(found, separators=(",", ":"))  # as kubectl apply keeps one
            found["metadata"]["annotations"] = {LAST_APPLIED: copy}
            cluster.ok("POST", f"{ADMISSION}/validatingadmission{plural}", found)
        wait_for(lambda: refusal_of_server(cluster, probe), 60, "the policy")

    yield apply
    for plural in "policybindings", "policies":
        cluster.ok("DELETE", f"{ADMISSION}/validatingadmission{plural}?labelSelector={LABEL}")
    wait_for(lambda: not refusal_of_server(cluster, probe), 60, "the end of the policy")


class Node(nc.Netclaim):
    """Each pool has one function, of the pool's name."""

    def __init__(self, procs, rundir, pools):
        super().__init__(procs, rundir, configuration(pools))
        self.start_statd()
        self.start_netnsd()  # for the namespace in which an address is probed
        self.wait_peer("netnsd", "connected")
        self.manager = nc.MockManager(self, "sr-iov", [nc.dedicated(p["name"]) for p in pools])
        self.start_draplugind()
        self.plugin = self.kubelet()
        self.plugin.register()

    def try_claim(self, namespace, device, request, config):
        """(refusal, the parameters that the manager got)"""
        claim = nc.Claim(self, "c", [nc.result(device, request)], config, namespace=namespace)
        del claim.object["spec"]
        claim.write()
        answer = self.plugin.prepare([claim.ref])[claim.uid]
        rows = self.rows()
        self.plugin.unprepare([claim.ref])
        claim.path.unlink()
        return answer.get("error"), rows[0]["Config"] if rows else None


@pytest.mark.parametrize("seed, count", [(1, 120), (2, 400), (3, 400), (4, 400)])
def test_all_agree(cluster, apply_policy, procs, rundir, seed, count):
    rng = random.Random(seed)
    pools = [valid_pool(rng, f"p{n}") for n in range(POOLS)]
    classes = [
        (cases.random_class(rng, f"c{n}", pools[n // 2]["name"]), pools[n // 2])
        for n in range(2 * POOLS)
    ]
    chosen = [rng.choice(classes) for _ in range(count)]
    claims = [
        cases.random_claim(rng, f"c{n}", c["metadata"]["name"]) for n, (c, _) in enumerate(chosen)
    ]
    objects = [*(c for c, _ in classes), *(claim for claim, *_ in claims)]
    checked = json.loads(statctl_check([configuration(pools), *objects], "-o", "json").stdout)
    apply_policy(pools, objects[: len(classes)])
    node = Node(procs, rundir, [*pools, {"name": "free", "filter": {"ifNames": ["free"]}}])
    seen = collections.Counter()
    verdicts = checked["objects"][-count:]
    for (claim, request, own), (device_class, pool), verdict in zip(
        claims, chosen, verdicts, strict=True
    ):
        namespace = claim["metadata"]["namespace"]
        of_class = [entry | {"source": "FromClass"} for entry in device_class["spec"]["config"]]
        entries = of_class + [entry | {"source": "FromClaim"} for entry in own]
        refusal, config = node.try_claim(namespace, pool["name"], request, entries)
        about = refusal, verdict["mistakes"], claim, device_class, pool
        if refusal and "limits" not in refusal:  # wrong whatever the limits are
            assert not verdict["accepted"], about
            seen["invalid"] += 1
            continue
        assert verdict["accepted"] == (not refusal), about
        if refusal and "have the administrator allow it" in refusal:  # no policy has the defaults
            continue
        assert bool(refusal_of_server(cluster, claim)) == bool(refusal), about
        if refusal:
            assert verdict["mistakes"][0]["message"].partition(": ")[2] in refusal, about
            seen[
                re.search(
                    r"limits\[\d+\]\.(\w+)|Add the namespace|which limits addresses", refusal
                )[1]
            ] += 1
        else:
            alone = node.try_claim(namespace, "free", request, of_class)[1]
            assert cases.outside(cases.entry_for(pool, namespace), config, alone) == [], about
            seen["accepted"] += 1
    node.plugin.close()
    node.manager.close()
    assert seen["accepted"] > count / 5 and seen["invalid"] < count / 10, seen
    assert {"vlans", "subnets", "addressPools", "parameters", "final"} <= set(seen), seen


@pytest.mark.parametrize("tenants", [60, 1024])
def test_policy_for_many_tenants(cluster, apply_policy, tenants):
    """The namespaces that exist are among those of the first, a middle and the last entry."""
    names = [f"team-{n}" for n in range(tenants)]
    for at, namespace in zip((0, tenants // 2, -1), cases.NAMESPACES, strict=True):
        names[at] = namespace
    limits = [
        {"namespaces": [name], "vlans": [100 + n], "final": ["vf.trust"]}
        | {"subnets": [f"10.{n // 250}.{n % 250}.0/24"]}
        for n, name in enumerate(names)
    ]
    apply_policy([{"name": "fast", "filter": {}, "limits": limits}], [])

    def refusal(namespace, vlan):
        request = {"name": "nic", "exactly": {"deviceClassName": "fast"}}
        spec = {"devices": {"requests": [request], "config": [cases.opaque({"vlan": vlan})]}}
        claim = {"apiVersion": cases.V1, "kind": "ResourceClaim", "spec": spec}
        return refusal_of_server(
            cluster, claim | {"metadata": {"name": "c", "namespace": namespace}}
        )

    for namespace in cases.NAMESPACES:
        wait_for(lambda namespace=namespace: refusal(namespace, 99), 60, "the policy")
        assert not refusal(namespace, 100 + names.index(namespace))


def test_limit_that_changes(cluster, procs, rundir):
    """With the attributes of the configuration, by which the scheduler chooses."""
    pool = {"name": "fast", "filter": {}, "attributes": {"fabric": "a"}}
    node = ClusterNetclaim(procs, rundir, cluster)
    node.create_config(MANAGERS, [pool | {"limits": [{"vlans": [100, "200-299"]}]}])
    rails = [{"filter": {"ifNames": [f"vf{n}"]}, "attributes": {"rail": n}} for n in range(3)]
    node.patch_config({"deviceAttributes": rails})
    node.start_statd()
    manager = nc.MockManager(node, "sr-iov", [nc.dedicated(f"vf{n}") for n in range(3)])
    node.wait_published("vf0", "vf1", "vf2")
    node.start_draplugind()
    selector = f'device.attributes["{nc.DRIVER}"]'
    expression = f'{selector}.rail == 2 && {selector}.fabric == "a"'
    spec = {"selectors": [{"cel": {"expression": expression}}]}
    node.classes["rail"] = f"rail.{node.node}"
    metadata = {"name": node.classes["rail"]}
    cluster.create(
        {"apiVersion": cases.V1, "kind": "DeviceClass", "metadata": metadata, "spec": spec}
    )
    node.template("good", "rail", {"vlan": 200, "vf": {"trust": True}})
    node.template("bad", "fast", {"vf": {"vlan": 5}})
    good, bad = node.pod_with_claim("good", "good"), node.pod_with_claim("bad", "bad")
    with node.kubelet() as kubelet:
        kubelet.register()

        def prepare(claim):
            return kubelet.prepare([node.ref(claim)])[claim["metadata"]["uid"]]

        answer = prepare(good)
        assert answer["devices"][0]["device_name"] == "vf2"
        assert "error" in prepare(bad)
        wanted = f"5 is not allowed in namespace {node.namespace} by limits[0].vlans of pool fast"
        assert f"{wanted} (100, 200-299)" in node.wait_event("PrepareFailed")["note"]

        node.patch_config({"pools": [pool | {"limits": [{"final": ["vf.trust"]}]}]})
        event = node.wait_event("OutsideLimits")
        assert event["regarding"]["name"] == "good" and "parameters.vf.trust" in event["note"]
        assert event["note"] in node.status()["notes"]
        assert prepare(good) == answer and not manager.asked("device.free")
        assert "error" not in prepare(bad)
    manager.close()
