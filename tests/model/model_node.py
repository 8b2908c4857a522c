# SPDX-License-Identifier: Apache-2.0
"""The steps of machine.py, done to real daemons, and the view of what became of them.

    machine = Machine(directory, managers.dummy())
    answer = machine.apply({"do": "prepare", "uid": "c0.1"})
    machine.see()            # as machine.view() has it

The labels of a walk (UIDs, pods, sandboxes) are made into the real thing here and back again. Every
sandbox's namespace is kept open until it was looked at for the last time, as a process of the pod's that
takes its time to end would keep it: so a link that was left in it is seen.
"""
import contextlib
import errno
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import threading
import uuid

import msgpack

import address_pools
import netclaim as nc
import link_wishes
import mprpc
import multus
import nri_wire as wire
import procs as procs_module
import rpc_proxy
from adapter_kernel import Failure
from crash_node import Lost, Node, wait_for
from crash_runtime import FakePods, Refused, Sandbox
from machine import HOST, OK, REFUSED, SKIPPED, UNASKED
from netns import Netns
from status_check import SET_UP, StatusCheck

BEGIN_SECONDS = 0.15  # in which a call that meets no lock is done, on an idle machine
HELD_SECONDS = 1.0  # a message is held no longer, so that its deadline does not pass
SHORT_SECONDS = 0.4  # that the runtime waits for an attach that is held back
LONG_SECONDS = 10  # that it waits for one in which a request fails
OTHER_NODE = "another-node"
RETURNED_SECONDS = 60  # by then statd does not wait for a netclaim-run any more, and has tried often enough
REPAIR_SECONDS = 8  # by then a pod has a device again that has returned
WRITTEN_SECONDS = 10  # by then the status of claims is written, when statd has just started
MARK_TEXTS = {"foreign": "netclaim:{other}:{device}", "garbage": "netclaim:?", "empty": "", "plain": "uplink of rack 7"}
JAMMED = {"code": "internal", "message": "the adapter does not answer"}
LEFT_IN_POD = "what was set beside the link stays"  # no reason to keep a device in a sandbox: common/manager/link/link_setup.h
LATE, LATE_TRIES = re.compile(r"did not answer claim\.\w+ in time|Deadline Exceeded|within the runtime's time"), 10
BEING_FREED = "or released by it"  # the prepare has waited for that as long as it may
ODD_MAC = "02:00:5e:00:53:01"
ODD_ENTRY = {"driver": "other.example.com", "pool": "elsewhere", "device": "d0", "data": {"guid": 18446744073709551615}}


def limit_descriptors(pid, soft, hard):
    """Of statd: its user may do that without a capability."""
    uid, gid = map(int, nc.STATD_USER.split(":"))
    subprocess.run([*procs_module.as_user(uid, gid), "prlimit", f"--pid={pid}", f"--nofile={soft}:{hard}"], check=True, capture_output=True)


class NotHere(Exception):
    """What a step needs is not part of this build."""


class Plan:
    """What happens at the at-th message from now on: action is called, and if hold is set the message
    and all behind it on its way wait until let_go. method: only its requests count."""

    def __init__(self, at, action=None, hold=False, method=None):
        self.at, self.action, self.hold, self.method = at, action, hold, method
        self.came = threading.Event()
        self.acted = threading.Event()
        self.over = threading.Event()

    def let_go(self):
        self.over.set()

    def end(self):
        """Whether the message came; then what was to happen has happened."""
        if self.came.is_set():
            self.acted.wait()
        return self.came.is_set()


class HoldingProxy(rpc_proxy.Proxy):
    """A proxy that can keep one message back while the others pass."""

    def __init__(self, *args):
        self.plan = self.holding = None
        self.waiting = {}  # way -> [(connection, message, bytes)], until the plan that is holding lets go
        self.runs = {}  # name of a command -> UID that netclaim-run gave it
        self.jammed = set()  # devices that their manager cannot free
        super().__init__(*args)
        self.ticks = [self._tick]

    def follow(self, plan):
        self.plan = plan

    def _message(self, connection, way, message, raw):
        if message[0] == rpc_proxy.REQUEST and message[-2] == "run.start":
            connection.command = message[-1][0]["name"]
            self.runs[connection.command] = message[-1][0]["uid"]
        elif message[0] == rpc_proxy.RESPONSE and not message[2] and hasattr(connection, "command"):
            connection.link = connection.command
        plan = self.plan
        if way in self.waiting:
            self.waiting[way].append((connection, message, raw))
            return
        if plan and not plan.came.is_set() and plan.method in (None, message[-2]):
            plan.at -= 1
            if plan.at < 0:
                plan.came.set()
                if plan.action:
                    plan.action()
                if plan.hold:
                    self.waiting[way] = [(connection, message, raw)]
                    self.holding = plan
                plan.acted.set()
                if plan.hold:
                    return
        self._pass(connection, way, message, raw)

    def _pass(self, connection, way, message, raw):
        if message[0] == rpc_proxy.REQUEST and message[2] == "device.free" and message[3][0]["device"]["name"] in self.jammed:
            with contextlib.suppress(ConnectionError):  # statd was killed at this message
                way.source.sendall(msgpack.packb([rpc_proxy.RESPONSE, message[1], JAMMED, None]))
        else:
            super()._message(connection, way, message, raw)

    def _tick(self):
        if not self.waiting or not self.holding.over.is_set():
            return
        for way, messages in list(self.waiting.items()):
            del self.waiting[way]
            for connection, message, raw in messages:
                if connection in self._connections:
                    self._pass(connection, way, message, raw)


class Box(Sandbox):
    """A sandbox. other: a namespace of the pod's own making."""

    def __init__(self, label, uid, manager):
        super().__init__(uid, manager)
        self.label = label
        self.fd = self.netns.open()
        self.other = None

    def check(self, *command):
        return subprocess.run(["nsenter", f"--net=/proc/self/fd/{self.fd}", *command], pass_fds=[self.fd], check=True,
                              capture_output=True, text=True).stdout

    def leave(self):
        """Nothing of ours keeps its namespace any more."""
        self.close()
        if self.fd >= 0:
            os.close(self.fd)
        self.fd = -1


class Pods(FakePods):
    """Answers of the plugin as a walk has them."""

    def ask(self, event, box, **more):
        """(answer, text)"""
        with self.lock:
            return self._ask_held(event, box, **more)

    def _ask_held(self, event, box, **more):
        def ask(plugin):
            stream = plugin.send_event(event, box.told, **more)
            return plugin.wait_event(stream, max(more.get("timeout", 0), plugin.timeout))
        for _ in range(LATE_TRIES):
            said = self._ask(ask)
            if not (self.manager.kernel and event != wire.RUN and said and LATE.search(said[1])):
                break
        if said is None:
            return UNASKED, "; ".join(self.drops[-1:])
        return (REFUSED if said[0] else OK), said[1]

    def start(self, box, **more):
        with self.lock:
            answer, text = self._ask_held(wire.RUN, box, **more)
            if answer == REFUSED:
                self._ask_held(wire.STOP, box)
                self._ask_held(wire.REMOVE, box)
            else:
                self.live[box.id] = box.told
            return answer, text

    def end(self, box, early):
        with self.lock:
            if early:
                box.close()
            answer, text = self._ask_held(wire.STOP, box)
            if answer != REFUSED:
                box.close()
                self.live.pop(box.id, None)
                self._ask_held(wire.REMOVE, box)
            return answer, text

    def forget(self, box):
        with self.lock:
            self.live.pop(box.id, None)


class ModelNode(Node):
    proxy_type = HoldingProxy
    statd_arguments = "--prepare-wait", "1"

    def __init__(self, directory, manager, pods_of):
        self.commands = {}  # label -> its netclaim-run
        self.address_pools = None
        if not manager.shared and not manager.by_cni:
            self.address_pools = address_pools.AddressPools(directory, len(manager.devices))
            self.more_daemons = ("ipam-cni",)
        super().__init__(directory, manager, pods_of)

    def configure(self, configuration):
        self.devinfo_dir.mkdir(exist_ok=True)
        if self.address_pools:
            configuration["spec"]["addressPools"] = self.address_pools.configuration
        super().configure(configuration)

    def processes_of_statd(self):
        return {**super().processes_of_statd(), **self.commands}

    def unlinked(self):
        """The netclaim-run of a device that is missing asks a new statd again and again."""
        asking = {process.pid for process in self.commands.values()} if self.lacks_devices else ()
        return [link for link in super().unlinked() if link[1] not in asking]


class Machine:
    def __init__(self, directory, manager):
        self.manager = manager
        manager.clear()
        self.node = ModelNode(directory, manager, lambda node: Pods(node.directory / "nri.sock", manager))
        self.pods = self.node.pods
        self.state_dir = self.node.state_dir
        self.begin()
        self.node.settle()
        manager.remember()

    def begin(self):
        """A walk: all labels are new."""
        self.nonce = uuid.uuid4()
        self.labels = {}  # what the daemons know -> label
        self.claims = {}  # name -> nc.Claim
        self.boxes = {}  # label -> Box
        self.ended = []  # boxes that were stopped and not yet looked into
        self.indices = {}  # ifindex -> device
        self.told = []  # (step, answer, text)
        self.legible = True  # the API answers
        self.overlapping = False  # several steps are under way
        self.queues = {}  # share -> the queue that it must keep
        self.plugin = multus.Plugin(self)
        self.loss, self.missing = None, ()  # what the kernel has taken, and with it these devices
        self.littered = set()  # sandboxes in which the manager may have left rules, and has logged that
        self.unfinished = set()  # devices whose state, at the last look, promised none of their settings
        self.status_check = StatusCheck(self)
        self.manager.refresh()
        self.node.proxy.jammed.clear()

    def close(self, failed=False):
        for process in self.node.commands.values():
            process.kill()
            process.communicate()
        for box in [*self.boxes.values(), *self.ended]:
            box.leave()
            if box.other:
                box.other.__exit__()
        self.node.close(failed)

    def real(self, label):
        """The UID of this label."""
        uid = str(uuid.uuid5(self.nonce, label))
        self.labels[uid] = label
        return uid

    def label(self, real):
        return self.labels.get(real, real) if real else None

    # --- steps: each answers (answer, text)

    def apply(self, step):
        """One of OK, REFUSED, UNASKED, SKIPPED; for several things at a time a tuple of them."""
        arguments = {key: value for key, value in step.items() if key != "do"}
        self.queues = {}
        answer, text = getattr(self, "do_" + step["do"])(**arguments)
        self.told.append((step, answer, text))
        return answer

    def do_publish(self, uid, devices, pods, addresses=None):
        """addresses: the pool that each device gets one of"""
        name = uid.split(".")[0]
        results = [self.result(device, f"r{n}") for n, device in enumerate(devices)]
        wanted = {"interface": {"addressPool": addresses}} if addresses else {}
        config = [nc.opaque(link_wishes.merged(self.parameters(device, uid, devices), wanted), [f"r{n}"])
                  for n, device in enumerate(devices)]
        self.claims[name] = nc.Claim(self.node, name, results, config, uid=self.real(uid),
                                    reserved=[self.real(pod) for pod in pods])
        self.claims[name].addresses = addresses
        self.write(self.claims[name])
        return OK, ""

    def result(self, device, request):
        """Of a claim's allocation. Where devices are shared the label is that of a share."""
        if self.manager.shared:
            return self.manager.share(self.manager.devices[0], self.real(device), request)
        return nc.result(device, request)

    def device_labels(self, entries, device="device", share="shareID"):
        return [self.label(entry[share]) if self.manager.shared else entry[device] for entry in entries]

    def parameters(self, device, owner, devices):
        """With sysctls for some: they are set between two calls to the manager. owner: the label of the claim or command,
        which has these devices."""
        if self.manager.by_cni:
            return self.manager.parameters(self.number(device))
        sysctls = {"interfaceSysctlIPv4": {"arp_filter": "1"}}
        if self.manager.shared:
            return {**(sysctls if int(device[1:]) % 2 else {}), "requireQueueLease": self.manager.leases}
        device = devices[0] if self.manager.bonds else device
        number, wishes = self.number(device), self.wishes(device, owner)
        sysctls = sysctls if number % 2 == 0 else {}
        return link_wishes.merged({"podIfName": wishes.name, **sysctls, **self.manager.parameters(number)}, wishes.parameters)

    def wishes(self, device, owner):
        """None: a CNI plugin sets the link up."""
        if self.manager.by_cni:
            return None
        name = owner.replace(".", "-") if self.manager.bonds else self.pod_name(device)
        return link_wishes.Wishes(owner, self.number(device), name, with_port=self.manager.has_ports, is_bond=self.manager.bonds)

    def do_edit(self, name, devices=None, pods=None, legible=None, elsewhere=False):
        claim = self.claims.get(name)
        if not claim:
            return SKIPPED, ""
        status = claim.object["status"]
        label = self.label(claim.uid)
        elsewhere = elsewhere or self.is_elsewhere(claim)
        if devices is not None or pods is not None:
            old = status
            devices = devices or self.device_labels(status["allocation"]["devices"]["results"])
            pods = [self.label(p["uid"]) for p in status["reservedFor"]] if pods is None else pods
            torn = getattr(claim, "torn", False)
            self.do_publish(label, devices, pods, claim.addresses)
            claim = self.claims[name]
            claim.torn = torn
            if "devices" in old:
                claim.object["status"]["devices"] = old["devices"]
        if legible is not None:
            claim.torn = not legible
            self.status_check.may_lag = True
        for result in claim.object["status"]["allocation"]["devices"]["results"] if elsewhere else ():
            result["pool"] = OTHER_NODE
        self.write(claim)
        return OK, ""

    @staticmethod
    def is_elsewhere(claim):
        return claim.object["status"]["allocation"]["devices"]["results"][0]["pool"] == OTHER_NODE

    def do_entry(self, name):
        claim = self.claims.get(name)
        if not claim:
            return SKIPPED, ""
        claim.object["status"]["devices"] = [ODD_ENTRY]
        return self.do_edit(name)

    def do_delete(self, name):
        claim = self.claims.pop(name, None)
        if not claim:
            return SKIPPED, ""
        claim.path.unlink()
        return OK, ""

    def do_api(self, legible):
        """The files cannot be read; without its directory statd would not start."""
        self.legible = legible
        self.status_check.may_lag = True
        for claim in self.claims.values():
            self.write(claim)
        return OK, ""

    def do_written(self):
        if not self.legible or any(getattr(claim, "torn", False) for claim in self.claims.values()):
            return SKIPPED, ""
        self.node.settle()
        wait_for(lambda: not self.node.status().get("statusDue"), WRITTEN_SECONDS, "claims' status stays due")
        return OK, ""

    def write(self, claim):
        text = json.dumps(claim.object)
        if getattr(claim, "torn", False):
            text = text[:len(text) // 2]
        claim.path.write_text(text)
        claim.path.chmod(0o644 if self.legible else 0o600)

    def _claims(self, verb, uid):
        ref = {"namespace": "default", "name": uid.split(".")[0], "uid": self.real(uid)}
        for _ in range(LATE_TRIES):  # the work goes on after a deadline, which a slow adapter on a busy machine misses
            try:
                self.node.watcher.try_claims(verb, [ref])
                return OK, ""
            except Refused as e:
                text = str(e)
            is_freeing = BEING_FREED in text and not self.node.proxy.jammed and not self.missing
            if not (self.manager.kernel and (LATE.search(text) or is_freeing)):
                break
        return REFUSED, text

    def do_prepare(self, uid):
        answer, text = self._claims("prepare", uid)
        if answer == OK and not self.overlapping:
            self.assert_given(uid)
        return answer, text

    def do_unprepare(self, uid):
        answer, text = self._claims("unprepare", uid)
        if answer == OK and not self.overlapping:
            self.assert_nothing_of(uid)
        return answer, text

    def do_jam(self, device):
        self.node.proxy.jammed.add(device)  # before it is known whether a claim has it, which may end in the background
        if self.claim_of(device):
            return OK, ""
        self.node.proxy.jammed.remove(device)
        return SKIPPED, ""

    def claim_of(self, device):
        """UID of the claim that has it; None: it is free, or a command's."""
        return next((self.label(row["ClaimUID"]) for row in self.node.rows()
                     if row["DeviceName"] == device and row["ClaimNamespace"] != "netclaim-run"), None)

    def do_rescue(self, device):
        self.node.proxy.jammed.discard(device)
        uid = self.claim_of(device)
        if not uid:
            return SKIPPED, ""
        text = subprocess.run([procs_module.BUILD / "statctl", "--runtime-dir", self.node.statd_dir, "explain", device],
                              check=True, capture_output=True, text=True).stdout
        if "the kubelet has the device restored" in text:
            return self.do_unprepare(uid)
        if "'systemctl restart netclaim-" in text:
            return self.do_restart("manager")
        return OK, text

    def do_carrier(self, there):
        self.manager.set_carrier(self.pods.check, there)
        return OK, ""

    def do_reset(self, seconds):
        self.manager.adapter.reset(seconds)
        return OK, ""

    def do_offer(self, ports):
        self.manager.offers_ports = ports
        with self.node.changing:
            self.node.daemons["statd"].kill()
            self.node.configure(self.manager.configuration())
            self.node.start("statd")
        return OK, ""

    def do_functions(self, there):
        self.manager.set_functions(there)
        return self.do_restart("manager")

    @contextlib.contextmanager
    def absence(self, daemon):
        """The daemon is killed, and started anew afterwards. None: all stay."""
        with self.node.changing:
            if daemon:
                self.node.daemons[self.daemon(daemon)].kill()
            yield
            if daemon:
                self.node.start(self.daemon(daemon))

    def do_lose(self, what, devices, away=None, returns=False):
        if self.missing:
            return SKIPPED, ""
        with self.absence(away):
            self.manager.lose(what, devices)
            self.loss, self.missing = what, devices
            self.node.lacks_devices = True
            return self.do_regain() if returns else (OK, "")

    def do_regain(self, away=None):
        if not self.missing:
            return SKIPPED, ""
        with self.absence(away):
            self.manager.regain(self.loss, self.missing)
        self.loss, self.missing = None, ()
        self.node.lacks_devices = False
        return OK, ""

    def do_failing(self, step, at, error):
        """Only requests count that the manager makes while it serves a call."""
        self.node.settle()  # a late attach may still be under way, whose failure is not the step's
        failure = Failure(at, getattr(errno, error), lambda: self.node.proxy.pending(self.manager.name))
        warnings = self.node.daemons[self.manager.name].log.count(LEFT_IN_POD)
        self.manager.kernel.failure = failure
        # on a busy machine the runtime's own time would make it the step "slow", whose sandbox stands
        answer = self.apply(step | {"timeout": LONG_SECONDS} if step["do"] == "run" else step)
        if step["do"] == "regain":  # nobody waits for a repair
            wait_for(lambda: failure.request or not self.status_check.untruths(), REPAIR_SECONDS, self.status_check.untruths)
        self.node.settle()
        self.manager.kernel.failure = None
        if self.node.daemons[self.manager.name].log.count(LEFT_IN_POD) > warnings:
            self.littered |= {box.label for box in [*self.boxes.values(), *self.ended]}
        return (answer, bool(failure.request)), failure.request or ""

    def do_cni(self, command, device, sandbox):
        box = self.boxes.get(sandbox)
        if not box or box.id not in self.pods.live:
            return SKIPPED, ""
        return (OK if (self.plugin.add if command == "ADD" else self.plugin.delete)(device, box) else SKIPPED), ""

    def do_slow(self, pod, sandbox):
        plan = Plan(0, hold=True, method="device.attach")
        self.node.proxy.follow(plan)
        answer = self.do_run(pod, sandbox, timeout=SHORT_SECONDS)
        self.node.proxy.follow(None)
        plan.let_go()
        return answer

    def do_update(self):
        with self.pods.lock:
            for box in self.boxes.values():
                box.told["linux"] = {}
        return self.do_restart("nrihookd")

    def do_boot(self):
        """The other node has written the status of the claims that it has."""
        with self.node.changing:
            for name in reversed(self.node.names):
                self.node.daemons[name].kill()
            for box in self.boxes.values():
                self.pods.forget(box)
                box.leave()
            self.boxes = {label: box for label, box in self.boxes.items() if box.other}
            for link in self.devices_of(self.node.all_links(self.pods.check)).values():
                self.pods.check("ip", "link", "delete", link["ifname"])
            for claim in self.claims.values():
                if self.is_elsewhere(claim) and claim.status_path.exists():
                    claim.status_path.write_text(claim.status_path.read_text().replace(nc.NODE, OTHER_NODE))
            (self.state_dir / "boot").write_text(str(uuid.uuid4()))
            for name in self.node.names:
                self.node.start(name)
        return OK, ""

    def do_run(self, pod, sandbox, **more):
        if sandbox in self.boxes:
            return SKIPPED, ""
        box = Box(sandbox, self.real(pod), self.manager)
        self.labels[box.id] = sandbox
        answer, text = self.pods.start(box, **more)
        if answer == REFUSED:
            box.close()
            self.ended.append(box)
        else:
            self.boxes[sandbox] = box
        return answer, text

    def do_create(self, sandbox, claims=()):
        box = self.boxes.get(sandbox)
        if not box or box.id not in self.pods.live:
            return SKIPPED, ""
        return self.pods.ask(wire.CREATE, box, mounts=[mount for name in claims for mount in self.mounts(name)])

    def mounts(self, name):
        """Sources of the mounts that a container is given for this claim, whatever became of the claim since."""
        return [str(self.node.plugin_dir / "dra-device-metadata" / f"default_{name}" / "r0" /
                    ("devices.json" if self.manager.by_cni else "metadata.json"))]

    def do_stop(self, sandbox, early=False):
        box = self.boxes.get(sandbox)
        if not box or box.id not in self.pods.live:
            return SKIPPED, ""
        answer, text = self.pods.end(box, early)
        if answer == OK and not self.keeps_devices(box):
            self.ended.append(self.boxes.pop(sandbox))
        elif answer != REFUSED or early:
            box.leave()
        return answer, text

    def keeps_devices(self, box):
        """The devices return after the runtime has its answer. That work belongs to the step, so that a step
        around it can kill a daemon meanwhile. Returns whether it has failed."""
        def rows():
            return [row for row in self.node.rows() if row.get("SandboxID") == box.id]

        def is_over():
            with contextlib.suppress(mprpc.Error, EOFError, OSError):
                return all(row["State"] != "detaching" or row.get("Problem") for row in rows())
        with contextlib.suppress(Lost, mprpc.Error, EOFError, OSError):
            wait_for(is_over, 10, "the end of the detach")
            return bool(rows())
        return True

    def do_vanish(self, sandbox):
        box = self.boxes.get(sandbox)
        if not box or box.id not in self.pods.live:
            return SKIPPED, ""
        self.pods.forget(box)
        box.leave()
        return OK, ""

    def do_launch(self, command, devices):
        """netclaim-run holds them in a namespace until it ends."""
        if command in self.node.commands:
            return SKIPPED, ""
        box = Box(command, command, self.manager)
        requests = [{"name": f"r{n}", "exactly": {"deviceClassName": device}} for n, device in enumerate(devices)]
        config = [nc.opaque(self.parameters(device, command, devices), [f"r{n}"]) for n, device in enumerate(devices)]
        for entry in config:
            del entry["source"]
        claim = self.node.directory / "command.yaml"
        claim.write_text(json.dumps({"kind": "ResourceClaim", "spec": {"devices": {"requests": requests, "config": config}}}))
        process = subprocess.Popen([procs_module.BUILD / "netclaim-run", "--runtime-dir", self.node.runtime_dir,
                                    *procs_module.WHO_IS_STATD, "--name", command, "--netns", box.netns.path,
                                    "--claim", claim], stderr=subprocess.PIPE, text=True)
        text = process.stderr.readline()
        uid = self.node.proxy.runs.get(command)
        self.labels.update({uid: command, f"{uid}-0": f"{command}.0"})
        if " is " in text and " of pool " in text:
            self.node.commands[command] = process
            self.boxes[command] = box
            return OK, text
        process.communicate()
        box.close()
        self.ended.append(box)
        return REFUSED, text

    def do_finish(self, command, how):
        """It is ended, or killed and cannot say anything to statd."""
        process = self.node.commands.pop(command, None)
        if not process:
            return SKIPPED, ""
        process.send_signal(signal.SIGTERM if how == "stop" else signal.SIGKILL)
        _, text = process.communicate()
        box = self.boxes.pop(command)
        box.close()
        self.ended.append(box)
        return OK, text

    def do_returned(self):
        def held():
            return {row["PodName"] for row in self.node.rows() if row["ClaimNamespace"] == "netclaim-run"}
        wait_for(lambda: held() <= set(self.node.commands), RETURNED_SECONDS, "devices of ended commands are held")
        return OK, ""

    def do_spoil(self, device, how, text=None):
        box, link = self.find_in_pod(device)
        if not link:
            return SKIPPED, ""
        if how == "delete" and self.manager.physical:
            return SKIPPED, ""
        (self.status_check.removed if how in ("move", "delete") else self.status_check.changed).add((device, box.label))
        name = link["ifname"]
        if how == "rename":
            box.check("sh", "-c", f"ip link set {name} down && ip link set {name} name {self.renamed(device)} && "
                                  f"ip link set {self.renamed(device)} up")
        elif how == "mac":  # an ifb has no choice of one
            box.check("sh", "-c", f"ip link set {name} down; ip link set {name} address {ODD_MAC}; "
                                  f"ip link set {name} up")
        elif how == "mark":
            alias = link.get("ifalias", "")
            other = next((claim.uid for claim in self.claims.values() if claim.uid not in alias), "nobody")
            box.check("ip", "link", "set", "dev", name, "alias", MARK_TEXTS[text].format(other=other, device=device))
        elif how == "mtu":
            box.check("ip", "link", "set", name, "mtu", "1400")
        elif how == "move":
            box.other = box.other or Netns()
            box.check("ip", "link", "set", name, "netns", box.other.name)
        else:
            box.check("ip", "link", "del", name)
        return OK, ""

    def do_bury(self, sandbox):
        box = self.boxes.get(sandbox) or next((b for b in self.ended if b.label == sandbox), None)
        if not box or not box.other:
            return SKIPPED, ""
        box.other.__exit__()
        box.other = None
        return OK, ""

    def do_restart(self, daemon, how="kill"):
        self.queues = self.see_queues()
        name = self.daemon(daemon)
        if daemon == "manager" and self.manager.verifies:
            self.status_check.changed |= self.status_check.removed
            self.status_check.removed.clear()
        if how == "kill":
            self.node.restart(name)
        else:
            with self.node.changing:
                self.node.daemons[name].stop(30)
                self.node.start(name)
        return OK, ""

    def daemon(self, name):
        return self.manager.name if name == "manager" else name

    def do_without(self, step):
        with self.absence("statd"):
            return self.apply(step), ""

    def do_damage(self, uid, how):
        path = self.state_dir / "claims" / f"{self.real(uid)}.json"
        if not path.exists():
            raise NotHere
        with self.node.changing:
            self.node.daemons["statd"].kill()
            data = path.read_bytes()
            path.write_bytes({"cut": data[:-(len(data.splitlines()[-1]) // 2)], "empty": b"", "garbage": os.urandom(200)}[how])
            self.node.start("statd")
        return OK, ""

    def do_during(self, outer, inner, at):
        plan = Plan(at, hold=True)
        answers = [None] * (1 + len(inner))

        def go(number, step):
            answers[number] = self.apply(step)
        threads = [threading.Thread(target=go, args=(n, step), daemon=True) for n, step in enumerate([outer, *inner])]
        self.overlapping = True
        waiting = self.prepares_waiting()
        self.node.proxy.follow(plan)
        threads[0].start()
        with contextlib.suppress(Lost):
            wait_for(lambda: plan.came.is_set() or not threads[0].is_alive() or self.prepares_waiting() > waiting, 5,
                     "the message")
        for thread in threads[1:]:
            thread.start()
            thread.join(BEGIN_SECONDS * procs_module.STRETCH)
        plan.let_go()
        came = plan.end()
        for thread in threads:
            thread.join()
        self.overlapping = False
        self.node.proxy.follow(None)
        return tuple(answers), "" if came else "the message did not come"

    def prepares_waiting(self):
        """How many prepares have begun to wait for something since statd began."""
        return self.node.daemons["statd"].log.count("cannot be prepared yet; waiting")

    def do_interrupted(self, step, daemon, at):
        plan = Plan(at, action=lambda: self.node.restart(self.daemon(daemon)))
        self.node.proxy.follow(plan)
        answer = self.apply(step)
        self.node.proxy.follow(None)
        came = plan.end()
        if came and daemon == "statd" and step["do"] in ("stop", "launch", "finish"):  # nothing but its descriptor kept the namespace
            self.looked()
        return (answer, came), ""

    def do_starved(self, step, at, left):
        """From the at-th message of a step to its end statd can open so many descriptors more, and no others."""
        pid = self.node.daemons["statd"].pid
        limits = re.search(r"Max open files +(\d+) +(\d+)", pathlib.Path(f"/proc/{pid}/limits").read_text()).groups()

        def starve():
            used = set(map(int, os.listdir(f"/proc/{pid}/fd")))
            free = (number for number in itertools.count() if number not in used)
            limit_descriptors(pid, next(itertools.islice(free, left, None)), limits[1])
        plan = Plan(at, action=starve)
        self.node.proxy.follow(plan)
        answer = self.apply(step)
        self.node.proxy.follow(None)
        came = plan.end()
        with contextlib.suppress(subprocess.CalledProcessError):  # it has ended: settle() finds out
            limit_descriptors(pid, *limits)
        return answer, "" if came else "the message did not come"

    # --- what can be seen

    def number(self, device):
        return self.manager.devices.index(device)

    def pod_name(self, device):
        return f"net{self.number(device)}"

    def renamed(self, device):
        return f"odd{self.number(device)}"

    def devices_of(self, links):
        """device -> link. One that is none of them is called by its name."""
        found = {}
        for link in links:
            if self.manager.is_device(link):
                found.setdefault(self.device_of(link), link)
        return found

    def device_of(self, link):
        names = [self.pod_name(device) for device in self.manager.devices]
        device = self.manager.device_named(link, names) or self.indices.get(link["ifindex"])
        if device:
            self.indices[link["ifindex"]] = device
        return device or f"{link['ifname']}, which is not known"

    def find_in_pod(self, device):
        for box in self.boxes.values():
            if box.id in self.pods.live and box.fd >= 0:
                link = self.devices_of(self.node.all_links(box.check)).get(device)
                if link:
                    return box, link
        return None, None

    def running_box(self, sandbox_id):
        """None: the sandbox has ended."""
        label = self.label(sandbox_id)
        box = self.boxes.get(label)
        return box if box and box.open and (box.id in self.pods.live or label in self.node.commands) else None

    def state_on_host(self, device, link, row, links):
        if device in self.unfinished:
            return HOST
        if not row:
            return HOST + self.manager.unlike_free(device, link, links)
        marked = self.label(link.get("ifalias", "").partition(":")[2].partition(":")[0])
        mark = "" if marked == row[0] else f", marked for {marked}"
        return HOST + mark + self.manager.unlike_prepared(device, link, links)

    def see_queues(self):
        """share -> its queue on the host's interface"""
        rows = self.node.rows() if self.manager.shared else ()
        return {self.label(row["ShareID"]): row["PreparedDevice"].get("physicalQueueID") for row in rows}

    def see_leases(self):
        """Where the queue of each share is, by the kernel. No two shares have the same, and none changes by itself."""
        found, shares = {}, {}
        leased = self.manager.leased_to({box.label: box.fd for box in [*self.boxes.values(), *self.ended] if box.fd >= 0})
        for share, queue in self.see_queues().items():
            shares.setdefault(queue, []).append(share)
            found[share] = leased.pop(queue, HOST)
            if queue not in self.manager.reserved or self.queues.get(share, queue) != queue:
                found[share] += f", with queue {queue} after {self.queues.get(share)}"
        found.update({share: f"queue {queue}, as {held}" for queue, held in shares.items() if len(held) > 1 for share in held})
        return found | {f"queue {queue}": f"nobody's, but leased to {label}" for queue, label in leased.items()}

    def see_bound(self, rows):
        """A function has a link while no claim has it."""
        links = self.node.all_links(self.pods.check)
        free = self.devices_of(links)

        def place(device):
            if device in self.missing:
                return None
            if device in self.unfinished:
                return HOST
            if device in free:
                return self.state_on_host(device, free[device], None, links) + (", though it is held" if rows[device] else "")
            return HOST + (self.manager.unlike_bound(device) if rows[device] else ", without its link")
        return {device: place(device) for device in self.manager.devices}

    def see_places(self, rows):
        if self.manager.shared:
            return self.see_leases()
        if self.manager.binds:
            return self.see_bound(rows)
        if self.manager.by_cni:
            return self.plugin.places()
        places = {device: [] for device in self.manager.devices}
        on_host = self.node.all_links(self.pods.check)
        for device, link in self.devices_of(on_host).items():
            places.setdefault(device, []).append(self.state_on_host(device, link, rows.get(device), on_host))
        for box in [*self.boxes.values(), *self.ended]:
            for device in self.devices_of(self.node.all_links(box.check)) if box.fd >= 0 else ():
                unlike = "" if device in self.unfinished else self.manager.unlike_attached(device, on_host)
                places.setdefault(device, []).append(box.label + unlike)
        return {device: " and ".join(found) or None for device, found in places.items()} | self.see_left(rows)

    def see_left(self, rows):
        """What is beside a device is to leave a sandbox's namespace with it, and an address has one owner."""
        busy = {row[2] for row in rows.values() if row} | self.littered
        left = {box.label: link_wishes.look(box.check) for box in self.ended if box.fd >= 0 and box.label not in busy}
        before = {box.label: box.before for box in self.ended}
        problems = self.node.address_pools.problems(self.node.rows())
        changed = {label: sorted(set(text.splitlines()) ^ set(before[label].splitlines())) for label, text in left.items()}
        return {f"left in {label}": "\n".join(changed[label]) or "another order" for label in left if left[label] != before[label]} | problems

    def see_rows(self):
        rows = {} if self.manager.shared else dict.fromkeys(self.manager.devices)
        found = self.node.rows()
        self.unfinished = {row["DeviceName"] for row in found if self.manager.losses and row["State"] not in SET_UP}
        for device, row in zip(self.device_labels(found, "DeviceName", "ShareID"), found):
            rows[device] = tuple(self.label(row.get(key)) for key in ("ClaimUID", "PodUID", "SandboxID"))
        return rows

    @staticmethod
    def written_entries(claim):
        try:
            written = json.loads(claim.status_path.read_text())
        except FileNotFoundError:
            return []
        return written["status"]["devices"] if written["metadata"]["uid"] == claim.uid else []

    def see_status(self):
        return {self.label(claim.uid): sorted(self.device_labels(self.written_entries(claim))) for claim in self.claims.values()}

    def see_records(self):
        """The files of the state directory; None: this build has none."""
        if not self.state_dir.exists():
            return None
        claims = self.state_dir.glob("claims/*.json")
        return {"claims": sorted(self.label(path.name.removesuffix(".json")) for path in claims),
                "pods": sorted(self.label(path.name) for path in self.state_dir.glob("pods/*"))}

    def published(self, what):
        """Of all ResourceSlices."""
        path = self.node.claims_dir / "resourceslices.json"
        wait_for(path.exists, 10, "the first ResourceSlices")
        slices = json.loads(path.read_text())["items"]
        return [entry for s in slices for entry in s["spec"].get(what, ())]

    def see_offers(self):
        """What of its port's counters each device takes."""
        sets = {entry["name"]: entry["counters"]["parts"]["value"] for entry in self.published("sharedCounters")}

        def taken(use):
            value = use["counters"]["parts"]["value"]
            return f"{'all' if value == sets.get(use['counterSet']) else value} of {use['counterSet']}"
        return {device["name"]: " and ".join(map(taken, device.get("consumesCounters", ()))) or "alone"
                for device in self.published("devices")}

    def see_faults(self):
        """Each is in the table, and a taint of the device that is offered."""
        unclean = {row["DeviceName"] for row in self.node.rows() if nc.has_problem(row, "not-clean")}
        devices = self.node.rows(nc.DEVICES)
        faults = {f"{row['Name']} {fault['fault']}" for row in devices for fault in row.get("Faults", ())}
        due = {f"{row['Name']} not-clean": "not in the table yet" for row in devices if row["Name"] in unclean}
        taints = {f"{device['name']} {taint['key'].partition('/')[2]}" for device in self.published("devices")
                  for taint in device.get("taints", ())}
        if self.manager.losses:  # a device that has returned is offered again
            due |= {f"{device} offer": "missing" for device in {*self.manager.devices} - {row["Name"] for row in devices}}
        return due | {key: True if key in faults & taints else "no taint" if key in faults else "only a taint"
                      for key in faults | taints}

    def see(self):
        rows = self.see_rows()
        return {"rows": rows, "places": self.see_places(rows), "status": self.see_status(),
                "records": self.see_records(), "faults": self.see_faults(), "offers": self.see_offers()}

    def looked(self):
        """The sandboxes that have ended are not looked at any more."""
        for box in self.ended:
            box.leave()
            if box.other:
                self.boxes[box.label] = box
        self.ended = []

    def only_status_is_due(self, path):
        """A record without devices: the claim's entry in the status is still to be removed."""
        try:
            record = nc.read_record(path) if path.parent == self.state_dir / "claims" else {}
            return record.get("statusDue") and "devices" not in record
        except FileNotFoundError:
            return True
        except ValueError:  # it was damaged, and should have gone
            return False

    def assert_given(self, uid):
        """Success was answered for a prepare: containers are given what do_create() gives them."""
        paths = self.node.cdi_dir.glob(f"*_{self.real(uid)}_*.json")
        edits = [device["containerEdits"] for path in paths for device in json.loads(path.read_text())["devices"]]
        sources = [mount["hostPath"] for edit in edits for mount in edit["mounts"]]
        if self.mounts(uid.split(".")[0])[0] not in sources:
            raise Lost(f"a container of claim {uid} is given {sources}")

    def assert_nothing_of(self, uid):
        """Success was answered for an unprepare."""
        real = self.real(uid)
        files = [path for top in (self.node.cdi_dir, self.node.plugin_dir, self.state_dir) for path in top.rglob("*")
                 if real in path.name and not self.only_status_is_due(path)]
        if files:
            raise Lost(f"unprepare of {uid} has succeeded, and left {', '.join(map(str, files))}")
