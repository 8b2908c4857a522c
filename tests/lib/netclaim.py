# SPDX-License-Identifier: Apache-2.0
"""netclaim under test: statd and whatever of its peers a test wants, in directories of their own,
with claims as files. MockManager stands in for a device manager where a test must decide what the
manager answers; everything else is the real program.

    netclaim = Netclaim(procs, rundir)
    netclaim.start_statd()
    manager = MockManager(netclaim, "dummy", [dedicated("dummy0")])
    netclaim.start_draplugind()
    with netclaim.kubelet() as kubelet:
        kubelet.register()
"""
import json
import os
import uuid

import mprpc
import procs as procs_module
from kubelet import Kubelet
from procs import STATD_USER

DRIVER = "networkdriver.cilium.io"
NODE = "worker-node-1"

STAND_IN = "tests/bench/dmgr-standin"  # dmgr-dummy with ifb links

DEVICES = "networkdriver-dra-devices"
ALLOCATIONS = "networkdriver-dra-allocations"


def config(managers, pools):
    return {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig",
            "metadata": {"name": NODE},
            "spec": {"draRegistrationRetryInterval": 1,
                     "deviceManagerConfigs": managers, "pools": pools}}


DUMMY_CONFIG = config({"dummy": {"enabled": True, "count": 3}},
                      [{"name": "fast-net", "filter": {"deviceManagers": ["dummy"]}}])


def result(device, request="net", driver=DRIVER, share=None, capacity=None):
    """One entry of a claim's allocation results."""
    entry = {"request": request, "driver": driver, "pool": NODE, "device": device}
    if share:
        entry["shareID"] = share
    if capacity:
        entry["consumedCapacity"] = capacity
    return entry


def opaque(parameters, requests=None, driver=DRIVER, source="FromClaim"):
    """One entry of a claim's allocation config."""
    entry = {"source": source, "opaque": {"driver": driver, "parameters": parameters}}
    if requests is not None:
        entry["requests"] = requests
    return entry


def note(row):
    """What the pod of an allocation lacks, as one text."""
    return "; ".join(p["message"] for p in row.get("Problems", ()) if p["kind"] in ("incomplete", "no-lease"))


def has_problem(row, kind):
    return any(problem["kind"] == kind for problem in row.get("Problems", ()))


def is_unfinished(row):
    return row["State"] in ("preparing", "releasing")


def read_record(path):
    """The version that counts of a record, the last."""
    return json.loads(path.read_text().splitlines()[-1])


class Claim:
    """A ResourceClaim, as the scheduler leaves it, in netclaim's directory of claims."""

    def __init__(self, netclaim, name, results, config=(), pod_uid="pod-1", namespace="default",
                 annotations=None, reserved=None, uid=None, suffix=".json"):
        self.netclaim = netclaim
        self.namespace, self.name = namespace, name
        self.uid = uid or str(uuid.uuid4())
        reserved = [pod_uid] if reserved is None else reserved
        self.object = {
            "apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim",
            "metadata": {"name": name, "namespace": namespace, "uid": self.uid, "generation": 1,
                         "annotations": annotations or {}},
            "spec": {"devices": {"requests": []}},
            "status": {"allocation": {"devices": {"results": list(results), "config": list(config)}},
                       "reservedFor": [{"resource": "pods", "name": f"name-of-{u}", "uid": u}
                                       for u in reserved]}}
        self.path = netclaim.claims_dir / f"{namespace}_{name}{suffix}"
        self.status_path = netclaim.claims_dir / f"{namespace}_{name}.status.json"
        self.write()

    def write(self):
        self.path.write_text(json.dumps(self.object))

    @property
    def ref(self):
        return {"namespace": self.namespace, "name": self.name, "uid": self.uid}

    @property
    def status(self):
        """What the driver wrote: the entries of status.devices; None: nothing was written. A statd that runs
        has written what it is to write."""
        self.netclaim.wait_status_written()
        if not self.status_path.exists():
            return None
        written = json.loads(self.status_path.read_text())
        assert written["metadata"]["uid"] == self.uid
        return written["status"]["devices"]


class Netclaim:
    grants_net_admin = False  # to the pods of node_builder.Use, for tests that act as such a pod

    statd_program = "statd"

    def __init__(self, procs, directory, configuration=None):
        self.procs = procs
        self.directory = directory
        self.runtime_dir = directory / "run"
        self.kubelet_dir = directory / "kubelet"
        self.cdi_dir = directory / "cdi"
        self.devinfo_dir = directory / "devinfo"  # a test with Multus makes it
        self.claims_dir = directory / "claims"
        self.config_path = directory / "netclaim.yaml"
        for made in (self.kubelet_dir, self.kubelet_dir / "plugins_registry", self.claims_dir):
            made.mkdir()
        if os.geteuid() == 0:
            os.chmod(directory, 0o755)
            uid, gid = map(int, STATD_USER.split(":"))
            os.chown(self.claims_dir, uid, gid)
        self.configure(configuration or DUMMY_CONFIG)
        self.plugin_dir = self.kubelet_dir / "plugins" / DRIVER
        self.hook = None  # the test in the role of nrihookd

    def configure(self, configuration):
        self.config_path.write_text(json.dumps(configuration))  # JSON is YAML

    # --- programs

    def start_statd(self, *more, via=(), hook=True):
        """hook: without nrihookd statd prepares no links for pods, so the test takes that role if no
        nrihookd runs."""
        waits = () if "--prepare-wait" in more else ("--prepare-wait", "0")
        at_once = () if "--status-delay" in more else ("--status-delay", "20")
        statd = self.procs.start(self.statd_program, "--config", self.config_path, "--claims-dir", self.claims_dir,
                                 "--runtime-dir", self.runtime_dir, "--user", STATD_USER,
                                 "--log-level", "debug", *waits, *at_once, *more, via=via)
        statd.wait_log(": ready$")
        if hook and not any(p.name == "nrihookd" and p.running() for p in self.procs.all):
            self.as_nrihookd()
        return statd

    def as_nrihookd(self):
        """A connection to statd in the role of a nrihookd that is registered with its runtime."""
        self.leave_nrihookd()
        self.hook = mprpc.connect(self.runtime_dir / "front.sock")
        self.hook.call("front.hello", {"role": "nrihookd", "version": mprpc.VERSION})
        self.hook.notify("front.state", {"state": "registered"})
        self.wait_peer("nrihookd", "registered")
        return self.hook

    def leave_nrihookd(self):
        if self.hook:
            was_there = not self.hook.closed.is_set()
            self.hook.close()
            self.hook = None
            if was_there:
                self.wait_peer("nrihookd", "missing")

    def _start(self, program, *more, via=(), name=None):
        return self.procs.start(program, "--runtime-dir", self.runtime_dir, "--log-level", "debug",
                                *more, via=via, name=name)

    def start_draplugind(self, *more, via=()):
        return self._start("draplugind", "--kubelet-dir", self.kubelet_dir, "--cdi-dir", self.cdi_dir,
                           "--devinfo-dir", self.devinfo_dir, *more, via=via)

    def start_nrihookd(self, *more, via=()):
        self.leave_nrihookd()
        return self._start("nrihookd", *more, via=via)

    def start_netnsd(self, *more, via=()):
        return self._start("netnsd", *more, via=via)

    def start_dummy(self, *more, via=(), kind="dummy"):
        """kind ifb: where the kernel makes no dummy links."""
        if kind == "dummy":
            return self._start("dmgr-dummy", *more, via=via)
        return self.procs.start(STAND_IN, "--runtime-dir", self.runtime_dir, *more, via=via)

    def start_sriov(self, *more, via=()):
        return self._start("dmgr-sriov", *more, via=via)

    def start_rxqueue(self, *more, via=()):
        return self._start("dmgr-rxqueue", *more, via=via)

    def start_macvlan(self, *more, via=()):
        return self._start("dmgr-macvlan", *more, via=via)

    def start_ipam_cni(self, *more, via=()):
        """With its files in the directory of this node."""
        return self._start("ipam-cni", "--records-dir", self.directory / "ipam", "--plugin-data-dir", self.directory / "cni",
                           *more, via=via)

    def start_ipam_dhcp(self, *more, via=()):
        return self._start("ipam-dhcp", *more, via=via)

    def start_netnsd_dhcp(self, via=()):
        """The second one, which ipam-dhcp needs."""
        return self._start("netnsd", "--dhcp", via=via, name="netnsd-dhcp")

    def kubelet(self):
        return Kubelet(str(self.kubelet_dir), DRIVER)

    # --- what it knows

    def query(self, method, params=None):
        peer = mprpc.connect(self.runtime_dir / "query.sock")
        try:
            return peer.call(method, params)
        finally:
            peer.close()

    def rows(self, table=ALLOCATIONS):
        key = "devices" if table == DEVICES else "allocations"
        return self.query("table.list", {"table": table})[key]

    def status(self):
        return self.query("status")

    def wait_ready(self):
        procs_module.wait_for(lambda: self.status()["ready"], 5, "statd's being ready")

    def statd_is_away(self):
        """It was ended, and not only stopped for a while or started anew."""
        return not any(p.name == "statd" and p.running() for p in self.procs.all)

    def wait_status_written(self):
        """Claims' status is written in the background: waits for it, if there is a statd."""
        def written():
            try:
                return not self.status().get("statusDue")
            except (OSError, EOFError, TimeoutError, mprpc.Error):
                return self.statd_is_away()
        procs_module.wait_for(written, 10, "the claims' status being written")

    def wait_peer(self, role, state, timeout=5):
        """Waits until `status` says of this role that it is in this state."""
        def look():
            return any(p["role"] == role and p["state"] == state for p in self.status()["peers"])
        procs_module.wait_for(look, timeout, f"{role} being {state}")

    @property
    def state_dir(self):
        return self.runtime_dir / "state"

    def records(self):
        """The node's own record: UID -> what it says when no status is due any more."""
        self.wait_status_written()
        return {path.stem: read_record(path) for path in (self.state_dir / "claims").glob("*.json")}

    def marked_pods(self):
        """Pods that have a prepared claim, by the state directory."""
        return {path.name for path in (self.state_dir / "pods").iterdir()}

    def files_left(self):
        """Files of the driver's making, of claims that it has prepared, when no status is due any more."""
        self.wait_status_written()
        found = [p for p in self.cdi_dir.glob("*")] if self.cdi_dir.exists() else []
        found += [p for p in (self.plugin_dir / "dra-device-metadata").rglob("*")]
        return found + list(self.claims_dir.glob("*.status.json"))


# --- a stand-in for a device manager

def dedicated(name, **more):
    return {"name": name, "ifName": name, "kernelIfName": name, "state": {"Name": name},
            "attributes": {"ifName": {"string": name}, "kernelIfName": {"string": name}}, **more}


def shareable(name, units=2):
    return {"name": name, "ifName": name, "kernelIfName": name, "state": {"physicalIfName": name},
            "attributes": {"ifName": {"string": name}},
            "capacity": {"rxQueues": {"value": str(units),
                                      "requestPolicy": {"default": "1", "validValues": ["1"]}}},
            "allowMultipleAllocations": True}


class MockManager:
    """Plays one type of manager. calls keeps what it was asked, as (method, params). What it should
    fail with is in failures[(method, device name)], or what is done before they are answered; what prepared devices get on top of the
    advertised one is in prepared, what attaching answers on top of the name in attached, and reclaiming in
    reclaimed; rebuild(name) makes the device that one is restored as."""

    def __init__(self, netclaim, manager_type, devices, prepared=None, leftovers=(), rebuild=dedicated):
        self.calls = []
        self.rebuild = rebuild
        self.leftovers = list(leftovers)
        self.failures = {}
        self.prepared = prepared or {}
        self.attached = {}
        self.reclaimed = {}
        self.on_host = set()
        self.devices = devices
        methods = {"manager.configure": self._configure, "device.restore": self._restore, "device.audit": self._audit, "device.setup": self._setup,
                   "device.observe": self._observe, "device.recover": self._setup, "device.free": self._empty,
                   "device.check": self._check, "device.attach": self._attach,
                   "device.detach": self._detach, "device.reclaim": self._reclaim}
        methods |= {f"device.{name}": self._empty for name in ("read", "watch", "ask", "solicit")}
        methods["device.survey"] = lambda _: {"hash": 1}
        methods["device.verify"] = self._verify
        self.peer = mprpc.connect(netclaim.runtime_dir / "manager.sock",
                                  {name: self._recorded(name, handler) for name, handler in methods.items()})
        hello = self.peer.call("manager.hello", {"type": manager_type, "version": mprpc.VERSION})
        self.config = hello["config"]
        procs_module.wait_for(lambda: self.asked("device.restore"), 5, "device.restore")
        self.publish(devices)

    def publish(self, devices, notes=()):
        self.devices = devices
        self.peer.call("manager.devices", {"devices": devices, "notes": list(notes)})

    def close(self):
        self.peer.close()

    def let_appear(self, name):
        """The device's link is on the host, until it is attached again."""
        self.on_host.add(name)
        self.peer.notify("manager.appeared", {"name": name})

    def _verify(self, params):
        return {"back": params["device"]["name"] in self.on_host}

    def fail_once(self, method, device, error):
        def fail():
            del self.failures[method, device]
            raise error
        self.failures[method, device] = fail

    def asked(self, method):
        return [params for name, params in self.calls if name == method]

    def _recorded(self, name, handler):
        def handle(_, params, fds):
            if params.get("trial") or params.get("stage") == "probe":  # neither attaches anything
                for fd in fds:
                    os.close(fd)
                return {"ifName": params["ifName"], "tried": {}, "probed": {"waitsFor": "nothing"}}
            self.calls.append((name, params))
            device = params.get("device") or params.get("allocation", {}).get("device") or {}
            failure = self.failures.get((name, device.get("name")))
            for fd in fds:
                os.close(fd)
            if callable(failure):
                failure()
            elif failure:
                raise failure
            return handler(params)
        return handle

    def _configure(self, params):
        self.config = params["config"]
        return {}

    def _restore(self, params):
        for allocation in params.get("allocations", []):
            assert allocation.get("shareID") != "" and allocation["claimUID"], "as a real manager checks"
        return {"verdicts": [{"device": {**self.rebuild(a["device"]["name"]), "state": a["device"]["state"]}}
                             for a in params.get("allocations", [])]}

    def _audit(self, params):
        known = params.get("claimUIDs", [])
        return {"leftovers": [left for left in self.leftovers if left["claimUID"] not in known]}

    def _observe(self, params):
        device = params["device"]
        return {"device": {**device, "state": {**device["state"], "Observed": True}}}

    def _setup(self, params):
        return {"device": {**params["device"], **self.prepared}}

    @staticmethod
    def _empty(_):
        return {}

    _check = _detach = _empty

    def _reclaim(self, _):
        return self.reclaimed

    def _attach(self, params):
        self.on_host.discard(params["allocation"]["device"]["name"])
        return {"ifName": params["ifName"], **self.attached}
