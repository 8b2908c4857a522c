# SPDX-License-Identifier: Apache-2.0
"""The plugin's help agrees with what the plugin and statctl take, and pod/NAME names a pod."""

import functools
import re
import shlex
import subprocess

import pytest

import shells
from procs import BUILD, ROOT

DAILY = ["status", "pods", "explain", "diagnose", "plan", "test"]
ONLY_IN_PLUGIN = {"pods", "networks", "release", "uninstall"}
NOT_FOR_USERS = {"agent", "help"}
# The plugin reads these itself, and passes on some of them.
OF_PLUGIN = {
    "--node": "--node=b",
    "--namespace": "--namespace=shop",
    "--all-namespaces": "--all-namespaces",
    "--driver": "--driver=x.example",
    "--image": "--image=other",
    "--image-pull-secret": "--image-pull-secret=secret",
    "--all-nodes": "--all-nodes",
    "--crds": "--crds",
    "--force": "--force",
}
SET_BY_PLUGIN = {"--cluster", "--from-stdin", "--sysfs-root", "--runtime-dir"}
OF_NO_COMMAND = {"--help", "--version", "--methods", "--color", "--output"}
NEVER_REFUSED = {"--no-headers", "--no-trunc", "--kubelet-dir"}  # by statctl

# A cluster with eleven nodes, and with the pods of PODS. Its statctl makes one request.
KUBECTL = r"""#!/bin/sh
echo "$*" >>"$0.log"
case "$*" in
*"--cluster "*)
    printf '@netclaim %s\n' hello >&2
    case "$*" in
    *" plan "*) echo '@netclaim plan-pod 1 a' ;;
    *" test "*) echo '@netclaim test-pod 1 a lan' ;;
    *) echo '@netclaim judge-pods' ;;
    esac >&2
    echo '@netclaim go' >&2
    read -r _ ;;
create*) cat >>"$0.log" ;;
*clusterrolebindings*jsonpath* | *clusterrolebindings*template*) echo netclaim ns ;;
label*) for n in 1 2 3 4 5 6 7 8 9 10 11; do echo "True@n$n ns pod-$n image Always"; done ;;
"get pod "*" -o name") case " $PODS " in *" ${4#*=}/$3 "*) echo "pod/$3" ;; esac ;;
*"get pod "*jsonpath*)
    case $1 in --namespace=*) echo "${1#*=}/web a" ;; *) echo own/web a ;; esac ;;
*"get pod nope "*) ;;
*"get pod "*) printf 'a .' ;;
"get pods --namespace=ns --selector"*jsonpath*) echo pod-a a ;;
esac
"""


def run(*argv, **more):
    return subprocess.run(argv, input="", capture_output=True, text=True, check=False, **more)


@functools.cache
def help_of(*words):
    done = run(ROOT / "k8s/kubectl-netclaim", *words, "--help")
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


def options_in(text):
    return set(re.findall(r"^ +(?:-\w, )?(--[a-z-]+)", text, re.MULTILINE))


def commands_of_statctl():
    text = run(BUILD / "statctl", "--help").stdout.partition("Commands:")[2]
    return set(re.findall(r"^  ([a-z]+)", text, re.MULTILINE)) - NOT_FOR_USERS


def plugin_in(directory, system="debian"):
    """Returns a function that runs the plugin, and returns the result and the calls of kubectl."""
    (directory / "kubectl").write_text(KUBECTL)
    (directory / "kubectl").chmod(0o755)
    (directory / "values.yaml").write_text("")
    command, environment = shells.plugin_on(system, directory)
    log = directory / "kubectl.log"

    def plugin(*words, pods=""):
        log.write_text("")
        done = run(*command, *words, env=environment | {"PODS": pods}, cwd=directory, timeout=60)
        return done, re.sub(r"-\d{9,}-\d+|/tmp\.\w+", "", log.read_text()).splitlines()

    return plugin


@pytest.fixture
def plugin(request, tmp_path):
    return plugin_in(tmp_path, getattr(request, "param", "debian"))


def test_overview_begins_with_daily_use_and_has_all_commands():
    daily, others = help_of().split("\n\n")[1:3]
    assert re.findall(r"^  (\w+)", daily, re.MULTILINE) == DAILY
    listed = re.findall(r"\w+", " ".join(line[20:] for line in others.splitlines()))
    assert sorted(DAILY + listed) == sorted(commands_of_statctl() | ONLY_IN_PLUGIN)
    assert len(help_of().splitlines()) <= 24


@shells.on_each_system
def test_help_needs_no_cluster(plugin):
    for words in "devices --help", "-h devices", "help devices", "--node=a devices eth1 -h":
        done, calls = plugin(*words.split())
        assert (done.returncode, done.stdout, calls) == (0, help_of("devices"), [])
    assert plugin("help")[0].stdout == help_of()
    done, calls = plugin("help", "divices")
    assert (done.returncode, calls) == (2, []) and "unknown command 'divices'" in done.stderr
    assert plugin("--node=a", "help")[1][-1].endswith("statctl help")


def test_each_help_has_an_example_with_its_own_options():
    for command in commands_of_statctl() | ONLY_IN_PLUGIN:
        text = help_of(command)
        assert text.startswith(f"Usage: kubectl netclaim {command} ")
        assert max(map(len, text.splitlines())) <= 80, command
        for example in re.split(r"\nExamples?:\n", text)[1].splitlines():
            words = shlex.split(example)
            assert words[:3] == ["kubectl", "netclaim", command]
            for option in (word.partition("=")[0] for word in words if word[0] == "-"):
                assert re.search(rf"^ +(-\w, )?{option}\b", text, re.MULTILINE), example


def test_options_are_those_that_statctl_takes():
    """statctl refuses an option of other commands by naming them."""
    usage = run(BUILD / "statctl", "--help").stdout
    values = {"SECONDS": "1", "NODES": "1", "VERSION": "now"}
    commands = commands_of_statctl()
    taken = {command: set() for command in commands}
    for option in options_in(usage) - SET_BY_PLUGIN - OF_NO_COMMAND - NEVER_REFUSED:
        value = re.search(rf"^ +(?:-\w, )?{option}(?:[= ]([A-Z]+))?\s", usage, re.MULTILINE)[1]
        word = f"{option}={values.get(value, '/x')}" if value else option
        refusal = run(BUILD / "statctl", "help", word).stderr
        for command in commands & set(re.findall(r"\w+", refusal.split("it is for ")[1])):
            taken[command].add(option)
    for command in commands:
        listed = options_in(help_of(command)) - NEVER_REFUSED - {"--output"}
        assert listed - set(OF_PLUGIN) == taken[command] - set(OF_PLUGIN), command
    for command in ONLY_IN_PLUGIN:
        assert options_in(help_of(command)) <= {*OF_PLUGIN, "--output"}, command


def test_formats_are_those_that_statctl_prints():
    """An option of another command ends statctl after it has checked the format."""
    for command in commands_of_statctl() - {"explain"}:  # the plugin prints its JSON
        other = "--policy" if command == "multus" else "--generation=now"
        formats = {
            name
            for name in ("wide", "name", "json", "yaml", "svg")
            if "has no option" in run(BUILD / "statctl", command, "-o", name, other).stderr
        }
        line = re.search(r"--output=FORMAT +(.*)", help_of(command))
        listed = set(re.findall(r"\w+", line[1])) - {"or"} if line else set()
        assert listed == formats or (formats == {"json"} and "JSON" in help_of(command)), command


OPERANDS = {
    "explain": ["web"],
    "diagnose": ["web"],
    "plan": ["values.yaml"],
    "check": ["values.yaml"],
    "convert": ["values.yaml"],
    "release": ["a"],
    "report": ["/dev/null"],
}


# Where the calls of kubectl in this cluster do not show whether an option has an effect.
EXCEPTIONS = {
    "convert --driver": "is passed on, so that statctl refuses it",
    "summary --node": "is passed on, and statctl ignores it",
    "explain --all-namespaces": "only for an address",
    "networks --driver": "only for a user of one namespace",
    "networks --namespace": "only for a user of one namespace",
    "release --driver": "only for a node that netclaim has left",
}


@pytest.mark.second_tier("kubectl netclaim")
def test_options_are_those_that_change_what_the_plugin_does(tmp_path):
    plugin, differences = plugin_in(tmp_path), set()
    for command in commands_of_statctl() | ONLY_IN_PLUGIN:
        words = [command, *OPERANDS.get(command, [])]
        usual = plugin(*words)[1]
        for option, word in OF_PLUGIN.items():
            done, calls = plugin(*words, word)
            has_effect = done.returncode != 2 and calls != usual
            if has_effect != (option in options_in(help_of(command))):
                differences.add(f"{command} {option}")
    assert differences == set(EXCEPTIONS), ", ".join(sorted(differences ^ set(EXCEPTIONS)))


@pytest.mark.parametrize(
    ("words", "pods", "asked"),
    [
        ("diagnose pod/web to 10.0.0.1", "", "diagnose own/web to 10.0.0.1"),
        ("diagnose pods/web -n shop", "", "diagnose shop/web"),
        ("-n shop explain po/web", "", "explain shop/web"),
        ("explain Pod/web", "", "explain web"),
        ("--node=a diagnose -n shop pod/web -ojson", "", "diagnose shop/web -o json"),
        ("multus pod/web -n shop", "pod/web", "-n shop multus web"),
        ("diagnose shop/web", "pod/web", "diagnose shop/web"),
        # a namespace that is called "pod"
        ("diagnose pod/web", "pod/web", "diagnose pod/web"),
        ("explain pods/web", "pods/web", "explain pods/web"),
        ("diagnose pod/web -n pod", "pod/web", "diagnose pod/web"),
        ("diagnose pod/web -n shop", "pod/web", "diagnose pod/web"),
        ("diagnose pod/web -n shop", "pod/web shop/web", "diagnose shop/web"),
        ("--node=a explain pod/w*", "", "explain pod/w*"),
    ],
)
def test_pod_as_in_kubectl(plugin, words, pods, asked):
    done, calls = plugin(*words.split(), pods=pods)
    assert done.returncode == 0, done.stderr
    assert [call.partition("-- statctl ")[2] for call in calls if "statctl" in call] == [asked]


@pytest.mark.parametrize("words", ["explain pod/nope", "explain pod/nope -n shop"])
def test_pod_that_does_not_exist(plugin, words):
    assert re.search("There is no pod (shop/)?nope", plugin(*words.split())[0].stderr)
