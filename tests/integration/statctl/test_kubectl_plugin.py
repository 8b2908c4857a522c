# SPDX-License-Identifier: Apache-2.0
"""k8s/kubectl-netclaim with a stub of kubectl: which pods it asks, in which cluster, and its exit status."""
import gzip
import ipaddress
import json
import os
import select
import subprocess
import time

import pytest
import yaml

import shells

DRIVER = "networkdriver.cilium.io"

# NODES: node -> the exit status of statctl in its pod. Like kubectl with a terminal, it consumes its input.
KUBECTL = r"""#!/usr/bin/python3 -S
import json, os, re, sys
words, nodes = sys.argv[1:], json.loads(os.environ["NODES"])
with open(sys.argv[0] + ".log", "a") as log:
    print(json.dumps(words), file=log)
if "clusterrolebindings" in words:
    sys.exit(print("netclaim ns"))
if "--raw" in words or "label" in words:  # no pod can make the summary of status
    sys.exit()
if "exec" in words:
    with open(sys.argv[0] + ".input", "w") as received:
        received.write(sys.stdin.read())
    if "ERROR" in os.environ:
        sys.exit(os.environ["ERROR"])
    pod = words[words.index("-n") + 2]
    print(os.environ.get("ANSWER", pod))
    if status := nodes[pod.removeprefix("pod-")]:
        print(f"command terminated with exit code {status}", file=sys.stderr)
    sys.exit(status)
if "pod" in words:
    node = os.environ.get("NODE", "b")
    print(f"ns/web {node}" if "jsonpath" in words[-1] else f"{node} .", end="")
    sys.exit()
if "FORBIDDEN" in os.environ and "go-template" in " ".join(words):
    sys.exit("forbidden")
if "RECORDS" in os.environ and "go-template" in " ".join(words):
    print(os.environ["RECORDS"] if "pods" in words else "")
    sys.exit()
if "node" in words:
    print(os.environ.get("READY", "True"), end="")
    sys.exit()
selected = [word.rpartition("=")[2] for word in words if word.startswith("--field-selector=") and "spec.nodeName=" in word]
for node in nodes:
    values = {".spec.nodeName": node, ".metadata.namespace": "ns", ".metadata.name": f"pod-{node}", '" "': " "}
    if selected in ([], [node]):
        print("".join(values.get(part, "") for part in re.findall("{(.*?)}", words[-1])))
"""


@pytest.fixture
def plugin(request, tmp_path):
    """Runs it; returns the exit status, the pods that were asked, and standard error. calls has the arguments of each kubectl."""
    (tmp_path / "kubectl").write_text(KUBECTL)
    (tmp_path / "kubectl").chmod(0o755)
    log = tmp_path / "kubectl.log"
    command, of_system = shells.plugin_on(getattr(request, "param", "debian"), tmp_path)

    def run(nodes, *words, **environment):
        log.write_text("")
        done = subprocess.run([*command, *words], input="", capture_output=True, text=True, check=False,
                              env={**of_system, "NODES": json.dumps(nodes), **environment})
        run.calls = [json.loads(line) for line in log.read_text().splitlines()]
        run.stdout = done.stdout
        return done.returncode, done.stdout.split(), done.stderr
    run.command, run.environment = command, of_system
    return run


@pytest.mark.parametrize("statuses", [(0, 0, 0), (1, 3, 0), (3, 0, 1)])
@shells.on_each_system
def test_all_nodes_and_the_highest_status(plugin, statuses):
    assert plugin(dict(zip("abc", statuses)), "status") == (max(statuses), ["pod-a", "pod-b", "pod-c"], "--- a\n--- b\n--- c\n")


@pytest.mark.parametrize("words", ["--node=b status", "--node b status", "explain default/on-b"])
def test_one_node(plugin, words):
    assert plugin({"a": 0, "b": 3}, *words.split()) == (3, ["pod-b"], "")


@pytest.mark.parametrize("option", [["--context=my lab"], ["--context", "my lab"]])
def test_context(plugin, option):
    for command in (["status"], ["explain", "default/on-b"]):
        plugin({"a": 0, "b": 0}, *option, *command)
        assert {call[0] for call in plugin.calls} == {"--context=my lab"}


@pytest.mark.parametrize("command", ["diagnose", "explain"])
def test_no_wait_for_a_dead_node(plugin, command):
    assert plugin({"b": 0}, command, "default/on-b", FORBIDDEN="1") == (0, ["pod-b"], "")
    status, asked, said = plugin({"b": 0}, command, "default/on-b", READY="Unknown")
    assert (status, asked) == (1, []) and "node b does not report" in said and "release b" in said


def test_node_that_does_not_answer_is_named(plugin, tmp_path):
    """The stub of kubectl hangs until its input is closed. A stub of sleep ends the 10 s at once."""
    if plugin.command[0].resolve().name == "busybox":
        pytest.skip("this shell has sleep built in")
    (tmp_path / "sleep").unlink()
    (tmp_path / "sleep").write_text('#!/bin/sh\n[ "$1" = 10 ] || exec /bin/sleep "$1"\n')
    (tmp_path / "sleep").chmod(0o755)
    environment = plugin.environment | {"NODES": json.dumps({"b": 0})}
    argv = ["/usr/bin/timeout", "20", *plugin.command, "diagnose", "default/on-b"]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(argv, env=environment, text=True, **pipes) as process:
        assert "Node b has not answered" in process.stderr.readline()
        assert process.communicate() == ("pod-b\n", "") and process.returncode == 0


@pytest.mark.parametrize("words", ["--node=b devices", "summary"])
def test_wait_for_a_silent_node_ends(plugin, tmp_path, words):
    """A stub of sleep makes the time pass at once."""
    if plugin.command[0].resolve().name == "busybox":
        pytest.skip("this shell has sleep built in")
    (tmp_path / "sleep").unlink()
    (tmp_path / "sleep").symlink_to("/bin/true")
    (tmp_path / "kubectl").write_text(KUBECTL_OF_SILENT_NODE.replace("label)", 'get) [ "$2" != pods ] || echo pod-b b ;;\nlabel)'))
    os.mkfifo(tmp_path / "kubectl.fifo")
    done = subprocess.run([*plugin.command, *words.split()], env=plugin.environment, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1 and ("within 120 s" in done.stderr or "for 300 s" in done.stderr) and "Terminated" not in done.stderr


def test_kubectl_that_has_called_the_plugin_gets_its_options(plugin, tmp_path):
    (tmp_path / "my kubectl").write_text(f'#!/bin/sh\nexec {tmp_path}/kubectl --mine "$@"\n')
    (tmp_path / "my kubectl").chmod(0o755)
    options = ["--kuberc=rc", "--as-user-extra=a=b", "--disable-compression"]
    assert plugin({"a": 0}, *options, "devices", KUBECTL_PATH=str(tmp_path / "my kubectl"))[0] == 0
    assert [call[:4] for call in plugin.calls] == [["--mine", *options]] * 4
    assert plugin({"a": 0}, "devices", KUBECTL_PATH="/var/lib/rancher/k3s/data/bin/k3s")[:2] == (0, ["pod-a"])


@pytest.mark.parametrize(("content", "is_replaced"), [(b"networks: []\n", False), (gzip.compress(b"backup/"), False), (b"", True),
                                                      (gzip.compress(b"netclaim-report/summary.json\0"), True)],
                         ids=["values", "another archive", "empty", "a report"])
@shells.on_each_system
def test_report_replaces_only_a_report(plugin, tmp_path, content, is_replaced):
    (tmp_path / "kubectl").write_text(KUBECTL_OF_ONE_SILENT_NODE.replace(" a b ;;", " a ;;"))
    (tmp_path / "file").write_bytes(content)
    assert plugin({}, "report", str(tmp_path / "file"))[0] == (0 if is_replaced else 2)
    assert ((tmp_path / "file").read_bytes() != content) == is_replaced


def test_statd_that_does_not_run_is_named(plugin):
    error = 'error: unable to upgrade connection: container not found ("statd")'
    status, _, said = plugin({"b": 0}, "diagnose", "default/on-b", ERROR=error)
    assert status == 1 and "statd does not run on node b" in said


def test_statd_that_cannot_start_is_explained(plugin):
    def said(reason):
        error = 'error: unable to upgrade connection: container not found ("statd")'
        return plugin({"b": 0}, "status", ERROR=error, RECORDS=f"waiting\t{reason}\tdetails")[2]

    text = said("ImagePullBackOff")
    assert "on node b: ImagePullBackOff: details" in text and "read the log" not in text
    assert "kubectl describe pod --namespace=ns pod-b" in text
    assert "read the log" in said("CrashLoopBackOff")


def test_option_without_value(plugin):
    assert plugin({"a": 0}, "--context") == (2, [], "kubectl-netclaim: --context needs a value\n")


def test_driver_goes_only_to_commands_that_depend_on_it(plugin):
    for command in "devices", "pools", "status":
        plugin({"a": 0}, "--driver=x.example", "--node=a", command)
        assert plugin.calls[-1][-2:] == ["statctl", command]
    for command in "check", "schema":
        plugin({"a": 0}, command, "--driver", "x.example")
        assert plugin.calls[-1][-3:] == ["statctl", "--driver=x.example", command]


def test_options_of_pods(plugin):
    assert plugin({}, "pods", "web") == (2, [], "kubectl-netclaim: pods does not take web\n")
    plugin({"a": 0}, "-n", "shop", "multus", "pods")
    assert plugin.calls[-1][-5:] == ["statctl", "-n", "shop", "multus", "pods"]


def test_environment_sets_no_option(plugin):
    plugin({"a": 0}, "explain", "two words", context="other", terminal="xterm")
    assert plugin.calls[-1] == ["exec", "-n", "ns", "pod-a", "-c", "statd", "--", "statctl", "explain", "two words"]


def test_no_pod(plugin):
    assert plugin({}, "status") == (1, [], "kubectl-netclaim: no pod of netclaim runs\n")
    assert plugin({"a": 0}, "--node=b", "status") == (1, [], "kubectl-netclaim: no pod of netclaim runs on node b\n")


def test_pod_that_is_not_scheduled(plugin):
    assert plugin({"": 1, "a": 0}, "status") == (1, ["pod-", "pod-a"], "--- pod-, not scheduled\n--- a\n")


@shells.on_each_system
def test_local_files_are_sent_with_their_sizes(plugin, tmp_path):
    (tmp_path / "it's.yaml").write_text("networks: []\n")
    assert plugin({"a": 0}, "check", str(tmp_path / "it's.yaml"))[:2] == (0, ["pod-a"])
    assert plugin.calls[-1][-3:] == ["--from-stdin", "check", str(tmp_path / "it's.yaml")]
    assert (tmp_path / "kubectl.input").read_text() == "13\nnetworks: []\n"


@pytest.mark.parametrize("typed", ["FD00:1:0:0::0121", "fd00:0:0:1:0:0:0:1", "fd00::1:0:0:1:0", "1:0:2:3:4:5:6:7", "0:0::1", "fd00:0::"])
@shells.on_each_system
def test_address_is_found_in_any_spelling(plugin, typed):
    usual = ipaddress.ip_address(typed)
    records = ["claim\tns\tc\tuid", "result\tnetworkdriver.cilium.io\ta\td", "allocated",
               f"status\tnetworkdriver.cilium.io\ta\td\t\tlan\tnet1\t{usual}/64", "pod\tns\tweb\tuid\ta", "uses\tc\tc"]
    status, words, said = plugin({"a": 1}, "explain", typed, RECORDS="\n".join(records))
    assert (status, said) == (0, "") and f"{usual}/64" in words


def records(*lines):
    """The cluster has the networks lan and storage, with one interface of lan on each node."""
    classes = [f"class|{n}.{DRIVER}|{DRIVER}/{n}|netclaim-network={n},|{DRIVER}" for n in ("lan", "storage")]
    devices = [f"device|{node}|d|lan|||" for node in "ab"]
    known = [*classes, *devices, "served|cpu|intel.com/storage", "all claims"]
    return "\n".join([*known, *lines]).replace("|", "\t")


def claim_of(pod, node, mac="02:00:00:00:00:01|macvlan|macvlan|0", network="lan"):
    namespace, name = pod.split("/")
    return [
        f"claim|{namespace}|{name}|uid-{name}",
        f"result|{DRIVER}|{node}|d|",
        "allocated",
        f"user|{name}",
        f"status|{DRIVER}|{node}|d||{network}|net1",
        f"mac|{mac}",
    ]


RUNS = ["pod|ns|web|uid|b|", "uses|web|web"]
WAITS = "pod|ns|web|uid|||0/2 nodes are available: 2 cannot allocate all claims."
FULL = "network lan has no free IPv4 address. Give the network more addresses"
# the pod's node, the records, and a part of the answer
FIRST_QUESTIONS = {
    "no network": ("b", [RUNS[0]], f'has: lan, storage. Add "{DRIVER}/NAME: 1" under resources'),
    "a device plugin": ("b", [RUNS[0], "limit|intel.com/storage|1"], "asks for no network"),
    "annotation": ("b", [RUNS[0], "annotated"], "Set multusAnnotation.enabled"),
    "misspelt": ("", [WAITS, f"limit|{DRIVER}/lna|1"], f"lan, storage. Write {DRIVER}/lan, and"),
    "unknown": ("", [WAITS, f"limit|{DRIVER}/other|1"], "lan, storage. Correct the name"),
    "prefix": ("", [WAITS, "limit|netclaim.io/lan|1"], f"Write {DRIVER}/lan, and"),
    "class": ("", ["claim|ns|c|u", "request|lan|1", WAITS, "uses|c|c"], f"Write lan.{DRIVER},"),
    "full": (
        "",
        [*claim_of("x/a", "a"), *claim_of("x/b", "b"), WAITS, f"limit|{DRIVER}/lan|1"],
        "is in use: raise its count",
    ),
}


@pytest.mark.second_tier("kubectl netclaim")
@pytest.mark.parametrize("question", FIRST_QUESTIONS)
@shells.on_each_system
def test_first_question_is_answered(plugin, question):
    node, lines, answer = FIRST_QUESTIONS[question]
    for command, status in ("explain", 0), ("diagnose", 4):
        assert plugin({"b": 1}, command, "ns/web", NODE=node, RECORDS=records(*lines))[0] == status
        assert answer in plugin.stdout and not any("exec" in call for call in plugin.calls)


def test_fault_of_a_node_is_no_reason_for_a_higher_count(plugin):
    """The pod selects node a. The operator passes on that node's cause, or only a taint shows that there is one."""
    def problem(*lines):
        shown = records(*lines, WAITS, f"limit|{DRIVER}/lan|1").replace("device\ta\td\tlan\t\t\t\n", "")
        plugin({}, "explain", "ns/web", "-ojson", NODE="", RECORDS=shown)
        [row] = json.loads(plugin.stdout)
        assert "raise" not in row["problem"]
        return row["problem"]

    cause, tainted = "parent eth1 has no carrier", "device|a|d|lan|||tainted"
    lacks, b_is_full = ["network|lan", f"lacks|a|{cause}"], claim_of("x/b", "b")
    for lines in lacks, [*lacks, tainted], [*lacks, *b_is_full]:
        assert problem(*lines).startswith(f"not scheduled: Not offered by a: {cause}. ")
    assert "free interface of this network: b. Let the pod run there." in problem(*lacks)
    assert "--node=a explain d" in problem(tainted) and "--node=a explain d" in problem(tainted, *b_is_full)
    assert "Not offered by a: no NRI. " in problem("network|lan", "health|warning|NoNRI|a: no NRI|0")
    assert "Let the pod run there." in problem()  # node a has withdrawn its devices, and no operator runs
    assert problem(*lacks, f"lacks|c|{cause}").count(cause) == 1


def test_full_node_is_a_reason_for_a_higher_count(plugin):
    plugin({}, "explain", "ns/web", NODE="", RECORDS=records(*claim_of("x/a", "a"), WAITS, f"limit|{DRIVER}/lan|1"))
    assert "this network: b. Let the pod run there, or raise the count" in plugin.stdout


def test_verdicts_of_node_and_operator_are_passed_on(plugin):
    of_parent = "b: all 2 pods of the parent eth1 fail: the router does not answer"
    lines = ["network|lan", f"health|bad|RouterLost|{of_parent}|2"]
    for name in "web", "db":
        lines += [*claim_of(f"ns/{name}", "b", "|||0"), "problems|2", "condition|True|Impaired|slow||Ready",
                  "condition|True|Attached|||NetworkReady", "condition|False|RouterLost|no answer||NetworkHealthy"]
    shown = records(*lines, *RUNS, "pod|ns|db|u2|b|", "uses|db|db")
    said = plugin({}, "pods", RECORDS=shown)[2]
    assert plugin.stdout.count("RouterLost: no answer") == 2 and said == f"lan: {of_parent}\n"
    assert plugin({"b": 0}, "explain", "ns/web", RECORDS=shown) == (0, ["pod-b"], f"lan: {of_parent}\n")


def test_remedy_fits_what_the_scheduler_lacks(plugin):
    def problem(lacking, limit, *lines):
        pod = f"pod|ns|web|uid|||0/2 nodes are available: 2 Insufficient {lacking}."
        shown = records(*lines, pod, f"limit|{limit}|1")
        plugin({}, "explain", "ns/web", "-ojson", NODE="", RECORDS=shown)
        return json.loads(plugin.stdout)[0]["problem"]

    lan, old, served = f"{DRIVER}/lan", f"{DRIVER}/old", "intel.com/storage"
    selector = f'|device.driver == "{DRIVER}" && device.attributes["{DRIVER}"].pool == "lan" '
    assert "ResourceClaimTemplate" in problem(lan, lan)
    # An API server without the feature drops extendedResourceName from the class.
    assert "ResourceClaimTemplate" in problem(old, old, f"class|old.{DRIVER}||{selector}")
    assert problem("cpu", lan).endswith("scheduled: 0/2 nodes are available: 2 Insufficient cpu.")
    assert "Template" not in problem(served, served, f"class|vf|{served}|{selector}")


def test_wrong_prefix_has_a_row(plugin):
    others = ["pod|ns|plain|u2|b|", "pod|ns|gpu|u3|||x", "limit|nvidia.com/gpu|1"]
    plugin({}, "pods", "-ojson", RECORDS=records(WAITS, "limit|netclaim.io/lan|1", *others))
    assert [row["network"] for row in json.loads(plugin.stdout)] == ["netclaim.io/lan"]


@pytest.mark.parametrize("node", ["b", ""], ids=["on the node", "kept Pending by onePodPolicy"])
def test_second_pod_of_a_claim_has_the_problem(plugin, node):
    claim = [*claim_of("ns/web", "b"), *(["user|second"] if node else [])]
    second = [f"pod|ns|second|u2|{node}|", "uses|web|web"]
    plugin({}, "pods", "-ojson", RECORDS=records(*claim, *RUNS, *second))
    of_first, of_second = json.loads(plugin.stdout)
    assert (of_first["interface"], of_first["problem"]) == ("net1", None)
    assert of_second["interface"] is None and "the pod web uses its claim" in of_second["problem"]


def test_second_pod_of_an_unprepared_claim_is_not_blamed(plugin):
    claim = [line for line in claim_of("ns/web", "b") if not line.startswith(("status", "mac"))]
    lines = [*claim, "user|second", "pod|ns|second|u2|b|", "uses|web|web"]
    plugin({}, "pods", "-ojson", RECORDS=records(*lines))
    assert json.loads(plugin.stdout)[0]["problem"] == "not prepared yet"


def test_running_pod_that_never_got_its_claim_has_a_remedy(plugin):
    claim = [*claim_of("ns/web", "b"), "condition|False|NotAttached|ended"]
    named, of_template = "uses|web|web", "uses|template||web"
    for more, has_remedy in ([named], True), (["pending", named], False), ([of_template], False):
        lines = [*claim, RUNS[0], *more]
        plugin({}, "pods", "-ojson", RECORDS=records(*lines))
        assert ("create it again" in json.loads(plugin.stdout)[0]["problem"]) == has_remedy


def test_listed_problems_decide_and_not_the_message(plugin):
    for n_listed, message, expected in (0, "all is well", None), (1, "Device is ready", "Device is ready"):
        lines = [*claim_of("ns/web", "b"), f"problems|{n_listed}", f"condition|True|Ready|{message}", *RUNS]
        plugin({}, "pods", "-ojson", RECORDS=records(*lines))
        assert json.loads(plugin.stdout)[0]["problem"] == expected


def test_pod_that_only_starts_or_ends_has_a_minute(plugin):
    def results(age_s, *events):
        then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age_s))
        claims = [*claim_of("ns/web", "b"), f"condition|False|NotAttached|no sandbox|{then}", *claim_of("ns/db", "b")[:4]]
        pods = [RUNS[0], "pending", RUNS[1], "pod|ns|db|u2|b|", f"since|2020-01-01T00:00:00Z|{then}", "pending", "uses|db|db",
                "pod|ns|queued|u3||", f"since|{then}", f"limit|{DRIVER}/lan|1"]
        plugin({}, "pods", "-ojson", RECORDS=records(*events, *claims, *pods))
        return [row["result"] for row in json.loads(plugin.stdout)]

    assert results(0) == ["in-progress"] * 3
    assert results(61) == ["bad"] * 3
    assert results(0, "event|uid|2026|AttachWaiting|x", "event|uid-db|2026|PrepareFailed|x") == ["bad", "bad", "in-progress"]


def test_false_condition_comes_before_a_listed_problem(plugin):
    lines = [*claim_of("ns/web", "b"), "problems|2", "condition|True|Ready|slow", "condition|False|NoCarrier|cable", *RUNS]
    plugin({}, "pods", "-ojson", RECORDS=records(*lines))
    assert json.loads(plugin.stdout)[0]["problem"] == "NoCarrier: cable"


OF_POOL = f'device.driver == "{DRIVER}" && device.attributes["{DRIVER}"].pool == "lan"'


@shells.on_each_system
@pytest.mark.parametrize("labels, selector, network", [
    ("a=b,netclaim-network=lan,netclaim-vf-pool/fast=true,", DRIVER, "lan"),
    ("", OF_POOL, "lan"),
    ("", f"!({OF_POOL})", "own"),
    ("", f"{OF_POOL} && true", "own"),
])
def test_network_of_a_class(plugin, labels, selector, network):
    lines = [f"class|own|{DRIVER}/own|{labels}|{json.dumps(selector)}", WAITS, f"limit|{DRIVER}/own|1"]
    plugin({}, "pods", "-ojson", RECORDS=records(*lines))
    assert json.loads(plugin.stdout)[0]["network"] == network


def test_diagnose_of_a_pod_that_waits_for_an_address(plugin):
    event = f"event|uid-web|2026|PrepareWaiting|{FULL}"
    shown = records(event, *claim_of("ns/web", "b")[:4], RUNS[0], "pending", RUNS[1])
    assert plugin({"b": 0}, "diagnose", "ns/web", RECORDS=shown)[0] == 4
    assert plugin.stdout == f"pod-b\nLikely cause (lan): PrepareWaiting: {FULL}\n"
    assert plugin({"b": 0}, "diagnose", "ns/web", "-ojson", RECORDS=shown)[0] == 4
    assert FULL in json.loads(plugin.stdout)["problemsInCluster"][0]["problem"]


def test_static_pod_is_told_to_become_a_daemonset(plugin):
    annotated = [RUNS[0], "annotated|lan|k8s.v1.cni.cncf.io/networks"]
    for start, lines in [
        ("served by Multus", ["beside|true", *annotated]),
        ("left by Multus", ["beside|false", *annotated]),
        ("it lacks an interface", ["beside|false", "event|uid|2026|AttachFailed|x", *annotated]),
        ("The pod asks for no network", annotated),
    ]:
        plugin({}, "explain", "ns/web", "-ojson", RECORDS=records(*lines, "static"))
        problem = json.loads(plugin.stdout)[0]["problem"]
        assert problem.startswith(start) and "DaemonSet" in problem and "delete" not in problem


def test_pod_with_the_renamed_annotation_and_no_claim_has_a_problem(plugin):
    limit = f"{DRIVER}/lan.multus"
    of_limit = f'class|lan.multus.{DRIVER}|{limit}|netclaim-network=lan,|{DRIVER}'
    pod = [of_limit, "beside|false", RUNS[0], "annotated|lan|netclaim-networks"]
    for start, lines in [
        ("left by Multus", pod),
        ("the claim is not allocated", [*pod, f"resource|{limit}", f"limit|{limit}|1"]),
    ]:
        plugin({}, "pods", "-ojson", RECORDS=records(*lines))
        [row] = json.loads(plugin.stdout)
        assert row["problem"].startswith(start)


@shells.on_each_system
def test_diagnose_as_json_asks_the_node_of_the_pod(plugin):
    answer = plugin({"a": 0, "b": 0}, "diagnose", "-o", "json", "ns/web", "to", "10.0.0.1")
    assert answer == (0, ["pod-b"], "")
    assert plugin.calls[-1][-6:] == ["diagnose", "ns/web", "to", "10.0.0.1", "-o", "json"]


@pytest.mark.second_tier("kubectl netclaim")
@shells.on_each_system
def test_two_pods_with_one_mac_address(plugin):
    shown = records(*claim_of("x/twin", "a"), *claim_of("ns/web", "b"), *RUNS)
    cause = "the pod x/twin has the same MAC address, 02:00:00:00:00:01. Give one"

    def run(*words, answer="link ok\nNo fault was found."):
        status = plugin({"b": 0}, *words, RECORDS=shown, ANSWER=answer)[0]
        assert cause in plugin.stdout
        return status

    assert run("pods") == run("pods", "-ojson") == run("explain", "ns/web") == 0
    assert "link ok" in plugin.stdout
    assert run("diagnose", "ns/web") == 4
    assert plugin.stdout.startswith(f"link ok\nLikely cause (lan): {cause}")
    assert run("diagnose", "ns/web", "-ojson", answer='{\n  "result": "good"\n}') == 4
    report = json.loads(plugin.stdout)
    assert report["problemsInCluster"] and report["result"] == "bad"


@pytest.mark.second_tier("kubectl netclaim")
def test_mac_address_that_may_be_shared(plugin):
    ipvlan = "02:00:00:00:00:01|macvlan|ipvlan|0"
    own = claim_of("ns/web", "b")
    for lines in [
        [*claim_of("x/twin", "b", ipvlan), *claim_of("ns/web", "b", ipvlan)],
        [*claim_of("x/twin", "a", "02:00:00:00:00:01|macvlan|macvlan|7"), *own],
        [*claim_of("x/twin", "a", network="storage"), *own],
        ["down|a", *claim_of("x/twin", "a"), *own],
        [*own, f"status|{DRIVER}|b|member||lan|net1", own[-1]],  # a bond
    ]:
        plugin({}, "pods", "-ojson", RECORDS=records(*lines, *RUNS))
        assert [row["problem"] for row in json.loads(plugin.stdout)] == [None]


# Its statctl asks for one pod, whose manifest it saves.
KUBECTL_OF_PLAN = r"""#!/usr/bin/python3 -S
import sys
if "label" in sys.argv:
    print("True- ns netclaim-a image IfNotPresent")
elif "create" in sys.argv:
    with open(sys.argv[0] + ".input", "w") as received:
        received.write(sys.stdin.read())
elif "exec" in sys.argv:
    print("@netclaim hello", "@netclaim plan-pod 1 a", "@netclaim go", sep="\n", file=sys.stderr)
    next(line for line in sys.stdin if line == "0 0\n")
"""


@shells.on_each_system
def test_pod_of_plan_mounts_only_what_it_reads(plugin, tmp_path):
    (tmp_path / "kubectl").write_text(KUBECTL_OF_PLAN)
    assert plugin({}, "plan", "-")[0] == 0
    spec = yaml.safe_load((tmp_path / "kubectl.input").read_text())["spec"]
    places = {each["name"]: each["mountPath"] for each in spec["containers"][0]["volumeMounts"]}
    mounts = {v["hostPath"]["path"]: places[v["name"]] for v in spec["volumes"] if "hostPath" in v}
    assert mounts == {p: f"/host{p}" for p in ("/run/netclaim", "/run/nri", "/proc/sys/net")}


# Its "exec" is silent until the test opens a FIFO.
KUBECTL_OF_SILENT_NODE = """#!/bin/sh
case $1 in
label) echo "True-@a ns netclaim-a image IfNotPresent" ;;
exec) read -r _ <"$0.fifo"; exit 1 ;;
esac
"""


@pytest.mark.slow
@pytest.mark.second_tier("unequal nodes")
def test_summary_says_that_it_waits_for_a_node(plugin, tmp_path):
    (tmp_path / "kubectl").write_text(KUBECTL_OF_SILENT_NODE)
    os.mkfifo(tmp_path / "kubectl.fifo")
    with subprocess.Popen([*plugin.command, "summary"], env=plugin.environment, stderr=subprocess.PIPE, text=True) as running:
        has_spoken = select.select([running.stderr], [], [], 30)[0]
        (tmp_path / "kubectl.fifo").write_text("\n")
        assert has_spoken and "Node a has not answered" in running.stderr.read()


KUBECTL_OF_ONE_SILENT_NODE = """#!/bin/sh
case $* in
label*) printf 'True- ns netclaim-%s image IfNotPresent\\n' a b ;;
exec*netclaim-b*) exec sleep 60 ;;
exec*) echo "@netclaim hello" >&2; echo "the summary" ;;
esac
"""


@pytest.mark.slow
@pytest.mark.second_tier("unequal nodes")
@shells.on_each_system
def test_summary_asks_another_node_if_one_is_silent(plugin, tmp_path):
    (tmp_path / "kubectl").write_text(KUBECTL_OF_ONE_SILENT_NODE)
    done = subprocess.run([*plugin.command, "summary"], env=plugin.environment, capture_output=True, text=True, timeout=40, check=True)
    assert done.stdout == "the summary\n" and done.stderr.endswith("Asking another node.\n")
