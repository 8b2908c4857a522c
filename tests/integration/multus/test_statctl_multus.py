# SPDX-License-Identifier: Apache-2.0
"""statctl multus from files, and with a pod-resources API: the example of Multus' documentation, and a few hundred random pods
whose devices a model hands out, too. The model is written from the same documentation, not from our code. The unit test
has the single rules."""
import json
import pathlib
import queue
import random
import subprocess

import pytest

import pbmini
import podresources

UID = "970a395d-bb3b-11e8-89df-408d5c537d23"
NETWORKS = "k8s.v1.cni.cncf.io/networks"
RESOURCE = "k8s.v1.cni.cncf.io/resourceName"
ATTRIBUTES = "k8s.cni.cncf.io/deviceID", "k8s.cni.cncf.io/resourceName"


class Multus:
    """Runs the command in a directory of its own."""

    def __init__(self, builddir, directory):
        self.program, self.directory = builddir / "statctl", directory

    def run(self, *args):
        """(status, standard output, standard error)"""
        done = subprocess.run([self.program, "multus", *args], cwd=self.directory, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    def json(self, *args):
        status, out, err = self.run("-o", "json", *args)
        assert status in (0, 1) and err == ""
        return json.loads(out)

    def write(self, name, *objects):
        (self.directory / name).write_text(json.dumps({"kind": "List", "items": objects}))
        return name

    def write_kubelet(self, name, data):
        (self.directory / name).write_bytes(data if isinstance(data, bytes) else data.encode())
        return name


@pytest.fixture
def multus(builddir, tmp_path):
    return Multus(builddir, tmp_path)


def pod(networks, **more):
    return {"kind": "Pod", "metadata": {"name": "app", "namespace": "default", "uid": UID, "annotations": {NETWORKS: networks}},
            "spec": {"nodeName": "n1"}, **more}


def definition(name, resource=None, config=None):
    return {"kind": "NetworkAttachmentDefinition", "spec": {"config": config or '{"cniVersion":"1.0.0","type":"host-device"}'},
            "metadata": {"name": name, "namespace": "default", "annotations": {RESOURCE: resource} if resource else {}}}


VF = "intel.com/sriov_net_A"
EXAMPLE = {"default/app": {"appcntr1": [(VF, ["0000:03:02.3", "0000:03:02.0"])],
                           "appcntr2": [(VF, ["0000:03:02.5", "0000:03:02.1"])]}}
ORDER = ["0000:03:02.0", "0000:03:02.3", "0000:03:02.1", "0000:03:02.5"]


@pytest.fixture
def example(multus):
    """The pod of the documentation, with four networks, as options."""
    names = ["a", "b", "c", "d"]
    return ["--pod", multus.write("pod", pod(",".join(names))),
            "--nad", multus.write("nads", *(definition(name, VF) for name in names))]


@pytest.mark.parametrize("option, data", [
    ("--pod-resources", podresources.answer(EXAMPLE)),
    ("--pod-resources", b"\0" + len(podresources.answer(EXAMPLE)).to_bytes(4, "big") + podresources.answer(EXAMPLE)),
    ("--pod-resources", podresources.answer_json(EXAMPLE)),
    ("--checkpoint", podresources.checkpoint(UID, EXAMPLE["default/app"]))])
def test_example(multus, example, option, data):
    status, out, err = multus.run(*example, option, multus.write_kubelet("kubelet", data))
    assert (status, err) == (0, "")
    assert [line.split() for line in out.splitlines()] == [
        ["NETWORK", "INTERFACE", "RESOURCE", "DEVICE", "FROM"],
        *([f"default/{name}", f"net{at + 1}", VF, ORDER[at], "container", f"appcntr{at // 2 + 1}"]
          for at, name in enumerate("abcd"))]


def test_configuration(multus, example):
    """-o wide shows it as it stands."""
    config = '{\n  "type": "sriov",\n  "vlan": 1e2\n}'
    multus.write("nads", *(definition(name, VF, config) for name in "abcd"))
    _, out, _ = multus.run(*example, "-o", "wide", "--checkpoint",
                           multus.write_kubelet("c", podresources.checkpoint(UID, EXAMPLE["default/app"])))
    assert f"""default/b, net2:
{{
  "type": "sriov",
  "vlan": 1e2,
  "name": "b",
  "deviceID": "{ORDER[1]}",
  "pciBusID": "{ORDER[1]}"
}}
""" in out


def test_problems(multus):
    """The reason, and the way out below it; the status says that something is wrong."""
    status, out, _ = multus.run("--pod", multus.write("pod", pod("a,b"), definition("a", VF), definition("b", VF)), "--pod-resources",
                                multus.write_kubelet("k", podresources.answer({"default/app": {"c": [(VF, ["1"])]}})))
    assert status == 1
    assert out.splitlines()[-2:] == [
        f"default/b: gets no device, and its plugin is called without one: the pod has 1 of {VF}, and the networks before it take all",
        "    ask for one device more in the pod, or for one network less"]


def test_unknown_kubelet(multus, example):
    """Without its devices a network may seem to have none."""
    assert multus.run(*example)[1].splitlines()[-2:] == [
        "pod: the devices that the kubelet has assigned are unknown", "    add --pod-resources or --checkpoint"]


def test_unknown_kubelet_stops_no_pod(multus):
    """A device plugin may have assigned the device that the plugin needs."""
    result = multus.json("--pod", multus.write("all", pod("a"), definition("a", VF, '{"type": "sriov"}')))
    assert [found["level"] for found in result["findings"]] == ["problem", "note"]


def test_long_name_in_a_finding(multus):
    """The message has only the first bytes of the name, which end inside a character."""
    result = multus.json("--pod", multus.write("all", pod("a" + "\u00e4" * 40)))
    assert [found["level"] for found in result["findings"]] == ["fatal", "note"]


def test_broken_files(multus, example):
    def of(option, data):
        status, out, err = multus.run(*example, option, multus.write_kubelet("kubelet", data))
        assert (status, out) == (1, "")
        return err
    whole = podresources.checkpoint(UID, EXAMPLE["default/app"])
    assert of("--checkpoint", whole[:100]) == "statctl: kubelet: ends at byte 100 in the middle: it is truncated\n"
    assert "kubelet: is broken JSON at line 1, column 9" in of("--checkpoint", '{"Data":}')
    assert "kubelet: is no answer of the pod-resources API" in of("--pod-resources", podresources.answer(EXAMPLE)[:-3])
    assert "kubelet: is larger than 16 MiB. Multus accepts no larger answer" in of("--pod-resources", b"\n" * (17 << 20))
    (multus.directory / "pod").write_text('{"kind": "Pod", ')
    assert multus.run(*example)[2].startswith("statctl: pod:1:")
    assert multus.run("--pod", "missing")[2] == "statctl: missing: No such file or directory\n"


def test_which_pod(multus):
    other = pod("b")
    other["metadata"]["name"] = "other"
    multus.write("pods", pod("a"), other, definition("a"), definition("b"))
    assert "has 2 pods; name one of them" in multus.run("--pod", "pods")[2]
    assert multus.json("--pod", "pods", "other")["networks"][0]["name"] == "b"
    assert "has no pod x in namespace default" in multus.run("--pod", "pods", "x")[2]
    assert "nads: has no pod" in multus.run("--pod", multus.write("nads", definition("a")))[2]


def devices_of(result):
    return [network.get("deviceID") for network in result["networks"]]


def findings_of(result):
    return [(found["level"], found["message"], found.get("remedy")) for found in result["findings"]]


# --- init containers


@pytest.fixture
def with_init(multus):
    """Runs the command for a pod with an init container and the containers c1 and c2, and the first `count` networks."""
    def run(count, *options, status=None, objects=(), **init):
        spec = {"nodeName": "n1", "initContainers": [{"name": "init", **init}], "containers": [{"name": "c1"}, {"name": "c2"}]}
        app = pod(",".join("abcd"[:count]), spec=spec, status=status or {})
        return multus.json("--pod", multus.write("all", app, *(definition(name, VF) for name in "abcd"), *objects), *options)
    return run


@pytest.fixture
def extended(multus, with_init):
    """The same with extended resources. The scheduler maps c1 to device A and c2 to B, and then the init container to the
    requests for `of_init`."""
    def run(count, of_init):
        mappings = [("c1", "A"), ("c2", "B"), *(("init", device) for device in of_init)]
        devices = sorted({device for _, device in mappings})
        claim = {"kind": "ResourceClaim", "metadata": {"name": "x"}, "status": {"allocation": {"devices": {"results": [
            {"request": device, "driver": "d", "pool": "p", "device": device} for device in devices]}}}}
        published = {"kind": "ResourceSlice", "spec": {"nodeName": "n1", "driver": "d", "pool": {"name": "p"}, "devices": [
            {"name": device, "attributes": {ATTRIBUTES[0]: {"string": device}, ATTRIBUTES[1]: {"string": VF}}} for device in devices]}}
        status = {"extendedResourceClaimStatus": {"resourceClaimName": "x", "requestMappings": [
            {"containerName": container, "requestName": device, "resourceName": VF} for container, device in mappings]}}
        return with_init(count, "--pod-resources", multus.write_kubelet("k", podresources.answer({"default/app": {}})),
                         status=status, objects=(claim, published))
    return run


SHARED = "init container init shares device A with container c1, and Multus counts it twice"
ASK = "ask for one device more in a container that is not an init container, or for one network less"


def test_init_container_has_no_spare_device(extended):
    result = extended(2, "A")
    assert devices_of(result) == ["A", "B"] and findings_of(result) == []


def test_init_container_and_a_network_too_many(extended):
    result = extended(3, "A")
    assert devices_of(result) == ["A", "B", "A"]
    assert findings_of(result) == [("problem", f"gets device A, as default/a does: {SHARED}", ASK)]
    assert f"the pod has 2 of {VF}," in findings_of(extended(4, "A"))[-1][1]


def test_init_container_and_a_spare_device(extended):
    assert findings_of(extended(1, "A")) == [
        ("note", f"device B of {VF} is in no network", "ask for one device less, or for one network more")]


def test_init_container_with_more_devices(extended):
    """Multus lists A, B, A, B, C: a third network would get A, not C."""
    assert findings_of(extended(2, "ABC")) == [("note", f"device C of {VF} is in no network", "ask for one device less")]
    assert findings_of(extended(3, "ABC")) == [("problem", f"gets device A, as default/a does: {SHARED}", ASK)]


def test_init_container_in_the_checkpoint(multus, with_init):
    """The pod-resources API leaves an init container out, unless it is a sidecar."""
    def checkpoint(of_init):
        containers = {"init": [(VF, [of_init])], "c1": [(VF, ["A"])], "c2": [(VF, ["B"])]}
        return "--checkpoint", multus.write_kubelet("k", podresources.checkpoint(UID, containers))
    result = with_init(2, *checkpoint("A"))
    assert devices_of(result) == ["A", "B"]
    assert [(level, "the devices of init container init" in message) for level, message, _ in findings_of(result)] == [("note", True)]
    result = with_init(3, *checkpoint("S"), restartPolicy="Always")
    assert devices_of(result) == ["S", "A", "B"] and findings_of(result) == []


# --- claims with Multus 4.1 to 4.3


@pytest.fixture
def with_cdi(multus):
    """Runs the command for a claim nic whose devices have these CDI devices. The kubelet lists each device with its own CDI
    devices and those of the devices before it, for each container that uses the claim."""
    def run(generation, count, cdi_devices, containers=("c1",)):
        resources = [{"cdi_devices": [{"name": f"example.com/net={device}"} for device in "".join(cdi_devices[:at + 1])]}
                     for at in range(len(cdi_devices))]
        claim = {2: ("claim_name", "str"), 4: ("claim_resources", ("rep", ("msg", {
            1: ("cdi_devices", ("rep", ("msg", {1: ("name", "str")})))})))}
        container = {**podresources.CONTAINER, 5: ("dynamic_resources", ("rep", ("msg", claim)))}
        answer = pbmini.encode({1: ("pod", ("msg", {**podresources.POD, 3: ("containers", ("rep", ("msg", container)))}))}, {
            "pod": {"name": "app", "namespace": "default", "containers": [
                {"name": name, "dynamic_resources": [{"claim_name": "nic", "claim_resources": resources}]} for name in containers]}})
        objects = pod(",".join("abcd"[:count])), *(definition(name, "nic") for name in "abcd")
        return multus.json("--pod", multus.write("all", *objects), "--generation", generation,
                           "--pod-resources", multus.write_kubelet("k", answer))
    return run


@pytest.mark.parametrize("generation, order", [("4.2", "BCA"), ("4.3", "ABC")])
def test_cdi_devices_with_the_last_device(with_cdi, generation, order):
    result = with_cdi(generation, 3, ["", "", "BCA"])
    assert devices_of(result) == list(order) and findings_of(result) == []


@pytest.mark.parametrize("generation", ["4.2", "4.3"])
def test_cdi_device_with_each_device(with_cdi, generation):
    result = with_cdi(generation, 2, ["A", "B"])
    assert devices_of(result) == ["A", "A"]
    [(level, message, remedy)] = findings_of(result)
    assert level == "problem" and "claim nic was prepared with a CDI device for each device" in message
    assert remedy.startswith("delete the pod and create it again")
    assert findings_of(with_cdi(generation, 1, ["A", "B"])) == [("note", "device B of nic is in no network", "ask for one device less")]


def test_claim_of_two_containers(with_cdi):
    assert findings_of(with_cdi("4.2", 2, ["", "AB"], ("c1", "c2"))) == []
    assert findings_of(with_cdi("4.3", 2, ["", "AB"], ("c1", "c2"))) == [(
        "problem", "gets device A, as default/a does: containers c1 and c2 both use claim nic, and Multus counts its devices for each",
        "use the claim in one container only: all containers have the pod's networks")]


def test_claim_without_a_class(with_cdi):
    """Multus 4.1 looks for the name of the DeviceClass, which only old kubelets report."""
    result = with_cdi("4.1", 1, ["", "AB"])
    assert devices_of(result) == [None]
    assert [remedy for _, message, remedy in findings_of(result) if "DeviceClass" in message] == ["use Multus 4.2.2 or later"]


# --- the kubelet's socket


@pytest.fixture
def kubelet(tmp_path):
    server = podresources.Server(tmp_path / "kubelet.sock", dict(EXAMPLE))
    yield server
    server.stop()


def test_socket(multus, example, kubelet):
    assert devices_of(multus.json(*example, "--pod-resources", "kubelet.sock")) == ORDER
    assert kubelet.calls == ["List"]
    kubelet.refuse = "rejected by rate limit"
    assert multus.run(*example, "--pod-resources", "kubelet.sock")[2] == (
        "statctl: pod-resources API at kubelet.sock: gRPC status 8: rejected by rate limit\n")


def test_large_answer(multus, example, kubelet):
    """Multus fails; Get has the pod's devices all the same."""
    kubelet.pods["default/large"] = {"c": [("x/y", ["x" * (1 << 20)] * 17)]}
    result = multus.json(*example, "--pod-resources", "kubelet.sock")
    assert devices_of(result) == ORDER and kubelet.calls == ["List", "Get"]
    assert [(found["level"], found["message"]) for found in result["findings"]] == [
        ("fatal", "answers with more than 16 MiB, which Multus does not accept")]


@pytest.mark.needs_root
def test_no_capabilities(multus, example, kubelet):
    """Who asks the kubelet has none."""
    started, seen = queue.Queue(), []

    def look():
        status = pathlib.Path(f"/proc/{started.get()}/status").read_text()
        seen.extend(line.split()[1] for line in status.splitlines() if line.startswith("Cap"))
    kubelet.on_call = look
    with subprocess.Popen([multus.program, "multus", *example, "--pod-resources", "kubelet.sock"], cwd=multus.directory,
                          stdout=subprocess.DEVNULL) as process:
        started.put(process.pid)
    assert process.returncode == 0 and set(seen) == {"0" * 16}


# --- random pods, and a model


class Case:
    """A random pod with its definitions, claims and slices, and what the kubelet has assigned to it."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.resources = [f"example.com/{name}" for name in "xyz"]
        self.numbers = self.random.sample(range(1000, 10000), 200)
        self.definitions = [definition(f"net-{at}", self.random.choice([*self.resources, None]), self.config()) for at in range(5)]
        self.containers = {f"c{at}": self.devices() for at in self.random.sample(range(4), self.random.randint(0, 3))}
        self.claims, self.slices, self.status = [], [], {}
        for at in range(self.random.choice((0, 0, 1, 2))):
            self.add_claim(f"app-claim-{at}")
        self.names = [self.random.choice(self.definitions)["metadata"]["name"] for _ in range(self.random.randint(1, 7))]

    def identifier(self):
        return f"0000:{self.numbers.pop()}"

    def config(self):
        plugin = {"type": "host-device", "mtu": self.random.randint(1, 9000), **self.random.choice(({}, {"deviceID": "old"}))}
        return json.dumps(self.random.choice((
            {"name": "n", **plugin}, plugin, {"cniVersion": "1.0.0", "plugins": [plugin, {"type": "tuning", "x": [1, {}]}]})),
            indent=self.random.choice((None, 2)))

    def devices(self):
        """One entry a NUMA node."""
        return [(self.random.choice(self.resources), [self.identifier() for _ in range(self.random.randint(1, 3))])
                for _ in range(self.random.randint(0, 4))]

    def add_claim(self, name):
        results = []
        for at in range(self.random.randint(1, 3)):
            device, node = f"{name}-{at}", self.random.choice(("n1", "n1", "n1", "n2"))
            attributes = {key: {"string": value} for key, value in zip(
                ATTRIBUTES, (self.identifier(), self.random.choice(self.resources))) if self.random.random() < 0.9}
            self.slices.append({"kind": "ResourceSlice", "metadata": {"name": device}, "spec": {
                "nodeName": node, "driver": "d", "pool": {"name": node}, "devices": [{"name": device, "attributes": attributes}]}})
            results.append({"request": "r", "driver": "d", "pool": node, "device": device})
        self.claims.append({"kind": "ResourceClaim", "metadata": {"name": name, "namespace": "default"}, "status": {
            "allocation": {"devices": {"results": results}}}})
        self.status.setdefault("resourceClaimStatuses", []).append({"name": name, "resourceClaimName": name})

    def pod(self):
        as_json = json.dumps([{"name": name} for name in self.names])
        return pod(self.random.choice((", ".join(self.names), as_json)), status=self.status)

    # --- the model

    def device_lists(self):
        """The devices of each resource."""
        lists = {resource: [] for resource in self.resources}
        for devices in self.containers.values():
            for resource in self.resources:
                lists[resource] += sorted(device for name, ids in devices if name == resource for device in ids)
        published = {(entry["spec"]["pool"]["name"], device["name"]): device["attributes"]
                     for entry in self.slices if entry["spec"]["nodeName"] == "n1" for device in entry["spec"]["devices"]}
        for claim in self.claims:
            for result in claim["status"]["allocation"]["devices"]["results"]:
                attributes = published.get((result["pool"], result["device"]), {})
                if all(name in attributes for name in ATTRIBUTES):
                    lists[attributes[ATTRIBUTES[1]]["string"]].append(attributes[ATTRIBUTES[0]]["string"])
        return lists

    def expected(self):
        """(device, configuration) of each network."""
        lists, by_name = self.device_lists(), {entry["metadata"]["name"]: entry for entry in self.definitions}
        for name in self.names:
            left = lists.get(by_name[name]["metadata"]["annotations"].get(RESOURCE), [])
            device = left.pop(0) if left else None
            config = {"name": name, **json.loads(by_name[name]["spec"]["config"])}
            for plugin in config.get("plugins", [config]) if device else []:
                plugin.update(deviceID=device, pciBusID=device)
            yield device, config


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(50), range(50, 300)], ids=["few", "many"])
def test_random_pods(multus, seeds):
    for seed in seeds:
        case = Case(seed)
        files = ["--pod", multus.write("all", case.pod(), *case.definitions, *case.claims, *case.slices)]
        option, data = case.random.choice((
            ("--pod-resources", podresources.answer({"default/other": {"c": [("example.com/x", ["7"])]}, "default/app": case.containers})),
            ("--checkpoint", podresources.checkpoint(UID, case.containers))))
        result = multus.json(*files, option, multus.write_kubelet("kubelet", data))
        found = [(network.get("deviceID"), json.loads(network["config"])) for network in result["networks"]]
        assert found == list(case.expected()), f"seed {seed}"
