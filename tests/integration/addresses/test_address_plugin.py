# SPDX-License-Identifier: Apache-2.0
"""Addresses from IPAM plugins of CNI: from Debian's host-local, and from plugins that misbehave. Whatever is killed in
between, a plugin gets each address back that it has given."""
import concurrent.futures
import contextlib
import json
import random

import pytest

import netclaim as nc
import mprpc
from netclaim import opaque, result
from node_builder import Node
from procs import wait_for

DEVICES = 8
HOST_LOCAL = "/usr/lib/cni"
SUBNET = {"subnet": "10.9.0.0/28"}


class PluginNode(Node):
    def __init__(self, procs, rundir, plugins):
        super().__init__(procs, rundir)
        self.data, self.kept = rundir / "cni", rundir / "ipam"
        self.plugins = plugins
        self.count, self.n_devices = 0, DEVICES
        self.beside = concurrent.futures.ThreadPoolExecutor(1)
        self.ipam = None
        self.set_pools(self.host_local("storage", routes=[{"dst": "10.0.0.0/8"}]))

    def host_local(self, name, **more):
        return {"name": name, "ipam": {"type": "host-local", "dataDir": str(self.data), "ranges": [[SUBNET]], **more}}

    def script(self, text):
        """A plugin that is a shell script, and its pool."""
        path = self.plugins / "script"
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return {"name": "script", "ipam": {"type": "script"}}

    def set_pools(self, *pools):
        config = nc.config({"dummy": {"enabled": True, "count": self.n_devices}}, [{"name": "all", "filter": {}}])
        config["spec"]["addressPools"] = list(pools)
        self.configure(config)

    def start(self, *options):
        self.start_statd(*options)
        self.mock("dummy", [nc.dedicated(f"dummy{i}") for i in range(self.n_devices)])
        self.wait_ready()
        self.start_ipam()

    def start_ipam(self, wait=True):
        self.ipam = self.start_ipam_cni("--plugin-dir", self.plugins, "--plugin-dir", HOST_LOCAL)
        if wait:
            self.wait_peer("ipam-cni", "connected")

    def restart_statd(self, between=lambda: None):
        self.statd.kill()
        between()
        self.restart("statd")

    def claim(self, pool, *devices, **more):
        self.count += 1
        return nc.Claim(self, f"c{self.count}", [result(device, f"r{i}") for i, device in enumerate(devices)],
                       [opaque({"interface": {"addressPool": pool}, **more})])

    def prepare_beside(self, claim):
        """Returns the future."""
        hook = self.hook
        return self.beside.submit(lambda: hook.call("claim.prepare", claim.ref, timeout=60))

    def addresses(self, claim):
        return [a["address"] for row in self.rows() if row["ClaimUID"] == claim.uid
                for a in row["Config"]["interface"].get("addresses", [])]

    def given(self, pool="storage"):
        """Addresses in use, by host-local's own record."""
        directory = self.data / pool
        return {path.name for path in directory.iterdir() if path.name[0].isdigit()} if directory.exists() else set()

    def kept_files(self):
        return list(self.kept.iterdir())

    def wait_given(self, *addresses):
        wait_for(lambda: self.given() == set(addresses) and len(self.kept_files()) == len(addresses), 10,
                 lambda: f"{addresses} instead of {self.given()} in use")


@pytest.fixture
def node(procs, rundir, tmp_path):
    """Plugins are on a disk, because programs in /dev/shm may not run."""
    made = PluginNode(procs, rundir, tmp_path)
    yield made
    made.beside.shutdown()
    if made.manager:
        made.manager.close()


def test_host_local(node):
    node.start()
    first = node.prepare(node.claim("storage", "dummy0", "dummy1"))
    assert node.addresses(first) == ["10.9.0.2/28", "10.9.0.3/28"]
    setup = node.manager.asked("device.setup")[0]["config"]
    assert setup["interface"]["addresses"] == [{"address": "10.9.0.2/28"}]
    assert setup["routes"] == [{"destination": "10.0.0.0/8", "gateway": "10.9.0.1"}]
    # again, and with the daemons started anew
    node.prepare(first)
    node.ipam.kill()
    node.start_ipam()
    node.restart_statd()
    node.prepare(first)
    assert node.addresses(first) == ["10.9.0.2/28", "10.9.0.3/28"]
    node.wait_given("10.9.0.2", "10.9.0.3")
    own = node.prepare(node.claim("storage", "dummy2", routes=[{"destination": "192.0.2.0/24"}]))
    assert [row["Config"]["routes"] for row in node.rows() if row["ClaimUID"] == own.uid] == [[{"destination": "192.0.2.0/24"}]]
    # the claim's object does not matter
    first.path.unlink()
    node.unprepare(first)
    node.wait_given("10.9.0.4")
    node.unprepare(own)
    node.wait_given()


def test_failed_prepare_gives_back(node):
    node.start()
    node.manager.failures["device.setup", "dummy1"] = mprpc.Error("internal", "it is broken")
    with pytest.raises(Exception, match="it is broken"):
        node.prepare(node.claim("storage", "dummy0", "dummy1"))
    node.wait_given()


def test_unreadable_record(node):
    """Its claim keeps its addresses, and others do not."""
    node.start()
    claims = [node.prepare(node.claim("storage", device)) for device in ("dummy0", "dummy1")]
    node.wait_status_written()

    def damage():
        (node.state_dir / f"claims/{claims[0].uid}.json").write_text("{")
        claims[0].status_path.unlink()
    node.restart_statd(damage)
    node.unprepare(claims[1])
    node.wait_given("10.9.0.2")
    node.unprepare(claims[0])
    node.wait_given()


def test_without_ipam_cni(node):
    """A claim waits for it, and one can end without it."""
    node.start()
    claim = node.prepare(node.claim("storage", "dummy0"))
    node.ipam.kill()
    node.wait_peer("ipam-cni", "missing")
    assert "ipam-cni is not connected" in str(node.status()["missing"])
    with pytest.raises(Exception, match="address pool storage needs ipam-cni, which is not connected; .*netclaim-ipam-cni.service.*ipamCni.enabled"):
        node.prepare(node.claim("storage", "dummy1"))
    node.unprepare(claim)
    assert node.rows() == [] and node.given() == {"10.9.0.2"}
    node.start_ipam()
    node.wait_given()


BAD = {
    "echo nonsense": "its answer is no JSON",
    "exit 0": "it has printed nothing",
    "exit 3": "it has ended with status 3 and no reason",
    """echo '{"ips": [{"address": "192.0.2.7/24"}]}'; exit 3""": "it has ended with status 3, although it has printed a result",
    "kill -9 $$": "it was ended by signal 9",
    r"head -c 99999 /dev/zero | tr '\0' x": "it has printed more than 65536 bytes",
    """echo '{"code": 7, "msg": "no such range"}'; exit 1""": "no such range",
    "kill -STOP $$": "it did not end within 15 s and was killed",
}


@pytest.mark.parametrize("text", [pytest.param(text, marks=pytest.mark.slow) if "STOP" in text else text for text in BAD])
def test_bad_plugin(node, text):
    """The claim's error names the plugin, which gets the address back that it may have given."""
    called = node.data / "called"
    node.set_pools(node.script(f"echo $CNI_COMMAND >>{called}; [ $CNI_COMMAND = DEL ] && exit; {text}"))
    node.start()
    with pytest.raises(Exception, match=f"address pool script: plugin script: {BAD[text]}"):
        node.prepare(node.claim("script", "dummy0"))
    wait_for(lambda: called.read_text().split() == ["ADD", "DEL"] and not node.kept_files(), 10, "DEL")


def test_each_device_has_its_own_interface_name(node):
    """A plugin may know an address by the pod's name and CNI_IFNAME, as whereabouts does."""
    called = node.data / "called"
    node.set_pools(node.script(f"""echo $CNI_COMMAND $CNI_IFNAME >>{called}
        [ $CNI_COMMAND = DEL ] || echo '{{"ips": [{{"address": "192.0.2.1'${{CNI_IFNAME##*[a-z]}}'/24"}}]}}'"""))
    node.start()
    claim = node.prepare(node.claim("script", "dummy0", "dummy1"))
    assert node.addresses(claim) == ["192.0.2.10/24", "192.0.2.11/24"]
    node.unprepare(claim)
    wait_for(lambda: not node.kept_files(), 10, "DEL")
    assert sorted(called.read_text().splitlines()) == ["ADD dummy0", "ADD dummy1", "DEL dummy0", "DEL dummy1"]


def test_record_without_an_interface_name(node):
    """Release 0.2.0 has called every plugin with net1, so DEL does."""
    called = node.data / "called"
    node.set_pools(pool := node.script(f"echo $CNI_COMMAND $CNI_IFNAME >>{called}"))
    node.kept.mkdir()
    (node.kept / "old.dummy0.json").write_text(json.dumps({
        "request": {"id": "old.dummy0", "pool": "script", "ipam": pool["ipam"]}, "result": {"addresses": ["192.0.2.7/24"]}}))
    node.start()
    wait_for(lambda: not node.kept_files(), 10, "DEL")
    assert called.read_text() == "DEL net1\n"


@pytest.mark.parametrize("pods", [1, 2])
def test_address_that_another_device_has(node, pods):
    node.set_pools({"name": "static", "ipam": {"type": "static", "addresses": [{"address": "192.0.2.7/24"}]}})
    node.start()
    first = node.prepare(node.claim("static", "dummy0"))
    second = nc.Claim(node, "second", [result("dummy1")], [opaque({"interface": {"addressPool": "static"}})], pod_uid=f"pod-{pods}")
    with pytest.raises(Exception, match="address pool static has given 192.0.2.7/24, which device dummy0 has already"):
        node.prepare(second)
    wait_for(lambda: len(node.kept_files()) == 1, 10, "DEL")
    assert node.addresses(first) == ["192.0.2.7/24"]


def test_plugins_that_hang_delay_no_other_pool(node):
    """More of them than one pool may run."""
    called = node.data / "called"
    node.n_devices = 20
    node.set_pools(node.host_local("storage"), node.script(f"[ $CNI_COMMAND = DEL ] && exit; echo >>{called}; kill -STOP $$"))
    node.start()
    for i in range(1, node.n_devices):
        node.hook.send_call("claim.prepare", node.claim("script", f"dummy{i}").ref)
    wait_for(lambda: called.exists() and called.read_text().count("\n") == 16, 10, "the plugins' start")
    assert node.addresses(node.prepare(node.claim("storage", "dummy0"))) == ["10.9.0.2/28"]
    assert len(node.rows()) == node.n_devices  # none has been given up yet
    node.ipam.kill()


@pytest.mark.parametrize("disabled", [False, True])
def test_whereabouts_needs_its_reconciler_off(node, disabled):
    node.script("""[ $CNI_COMMAND = DEL ] || echo '{"ips": [{"address": "192.0.2.7/24"}]}'""")
    (node.plugins / "script").rename(node.plugins / "whereabouts")
    node.set_pools({"name": "wide", "ipam": {"type": "whereabouts"}, "reconcilerDisabled": disabled})
    node.start()
    with contextlib.nullcontext() if disabled else pytest.raises(Exception, match="the reconciler of whereabouts would give"):
        node.prepare(node.claim("wide", "dummy0"))
    assert len(node.rows()) == disabled


def test_missing_plugin(node):
    node.set_pools({"name": "none", "ipam": {"type": "none"}})
    node.start()
    with pytest.raises(Exception, match="address pool none: plugin none: it is in no directory of plugins"):
        node.prepare(node.claim("none", "dummy0"))


def test_plugin_does_not_take_back(node):
    """It is asked again until it does."""
    blocked = node.data / "blocked"
    node.set_pools(node.script(f"""[ $CNI_COMMAND = ADD ] && echo '{{"ips": [{{"address": "192.0.2.7/24"}}]}}' && exit
        [ -e {blocked} ] && echo '{{"code": 11, "msg": "later"}}'; exit 0"""))
    node.start()
    claim = node.prepare(node.claim("script", "dummy0"))
    blocked.touch()  # ipam-cni has created the directory by now
    assert node.addresses(claim) == ["192.0.2.7/24"]
    node.unprepare(claim)
    node.ipam.wait_log("are not given back yet; trying again.*plugin script: giving addresses back: later")
    blocked.unlink()
    wait_for(lambda: not node.kept_files(), 10, "the next try")


def test_plugin_that_runs_ends_with_ipam_cni(node):
    """With its children, and is called with DEL by the next one."""
    called = node.data / "called"
    node.set_pools(node.script(f"if [ $CNI_COMMAND = ADD ]; then yes >/dev/null & fi; echo $CNI_COMMAND >>{called}; wait"))
    node.start()
    claim = node.claim("script", "dummy0")
    waiting = node.prepare_beside(claim)
    # the shell creates the file before it writes the line
    wait_for(lambda: called.exists() and called.read_text() == "ADD\n", 10, "the plugin's start")
    node.ipam.kill()
    with pytest.raises(Exception, match="."):
        waiting.result(10)
    node.start_ipam()
    wait_for(lambda: not node.kept_files(), 10, "the end of the record")
    assert called.read_text().split() == ["ADD", "DEL"]


def test_killed_at_random(node):
    """Nothing that host-local has given is lost."""
    seed = random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}")
    random.seed(seed)
    node.start("--prepare-wait", "20")
    held = {}
    for _ in range(40):
        device = f"dummy{random.randrange(DEVICES)}"
        if device in held:
            node.unprepare(held.pop(device))
        else:
            held[device] = node.claim("storage", device)
            if random.random() < 0.5:
                before = node.given()
                call = node.prepare_beside(held[device])
                moment = random.choice((lambda: True, node.kept_files, lambda: node.given() - before))
                # the plugin may give an address of `before` again, which it was just taking back
                wait_for(lambda: call.done() or moment(), 10)
                node.ipam.kill()
                node.start_ipam(wait=False)
                call.result(60)
            else:
                node.prepare(held[device])
        if random.random() < 0.1:
            node.restart_statd()
    in_use = [address for claim in held.values() for address in node.addresses(claim)]
    assert len(in_use) == len(held) == len(set(in_use))
    node.wait_given(*(address.split("/")[0] for address in in_use))
    for claim in held.values():
        node.unprepare(claim)
    node.wait_given()
    assert node.records() == {}
