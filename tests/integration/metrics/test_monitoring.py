# SPDX-License-Identifier: Apache-2.0
"""k8s/monitoring: Prometheus itself checks and tries the alerts, and all that it asks for is a metric that
netclaim-metrics(7) has."""
import json
import re
import subprocess

import pytest
import yaml

import tools
from monitoring_files import ALERTS, DASHBOARD, MONITORING, RULES, TARGETS
from procs import ROOT

QUERIES = [target["expr"] for target in TARGETS]
AT = 'instance="worker-1",job="netclaim"'
LAN = {"config": "all", "network": "lan"}


def of_network(metric, state=None, network="lan"):
    more = (',family="ipv4"' if metric == "addresses" else "") + (f',state="{state}"' if state else "")
    return f'netclaim_operator_network_{metric}{{instance="replica",config="all",network="{network}"{more}}}'


def failing(pod, network="lan", parent="eth1", cause="router-lost"):
    return f'netclaim_pod_network_failing{{{AT},namespace="shop",pod="{pod}",network="{network}",parent="{parent}",cause="{cause}"}}'


# of a node without trouble, a sample each minute
HEALTHY = {
    f"up{{{AT}}}": "1x90",
    f"netclaim_ready{{{AT}}}": "1x90",
    f'netclaim_daemon_connected{{{AT},daemon="netnsd"}}': "1x90",
    f'netclaim_daemon_connections_total{{{AT},daemon="netnsd"}}': "1x90",
    f'netclaim_daemon_registered{{{AT},daemon="nrihookd"}}': "1x7 0x2 1x80",  # the runtime restarts
    f'netclaim_operations_total{{{AT},operation="prepare",result="ok"}}': "0+10x90",
    f'netclaim_operations_total{{{AT},operation="prepare",result="busy"}}': "0 1x90",
    f'netclaim_operations_total{{{AT},operation="detach",result="internal"}}': "0 1x90",
    f'netclaim_operation_duration_seconds_bucket{{{AT},operation="prepare",le="10"}}': "0+10x90",
    f'netclaim_operation_duration_seconds_bucket{{{AT},operation="prepare",le="+Inf"}}': "0+10x90",
    f'netclaim_allocation_problems{{{AT},manager="dummy",pool="net"}}': "0x90",
    f"netclaim_bad_records{{{AT}}}": "0x90",
    f"netclaim_credential_expiry_timestamp_seconds{{{AT}}}": "3600+60x90",  # the server allows one hour
    f"netclaim_credential_renewing{{{AT}}}": "1x20 0x5 1x65",
    f"netclaim_slices_current{{{AT}}}": "1x90",
    f"netclaim_claim_statuses_due{{{AT}}}": "3 0x90",
    of_network("nodes", "selected"): "3x90",
    of_network("nodes", "offering"): "3x90",
    of_network("addresses", "used"): "30x90",
    of_network("addresses", "free"): "10x90",
    of_network("addresses", "used", "fixed"): "1x90",
    of_network("addresses", "free", "fixed"): "0x90",
}
# alert: what differs then, the minute when it does not fire yet, when it does, its labels, and a summary that a template computes
TROUBLE = {
    "NetclaimDown": ({f"up{{{AT}}}": "0x90"}, 4, 6, {}),
    "NetclaimNotReady": ({f"netclaim_ready{{{AT}}}": "0x90"}, 4, 6, {}),
    "NetclaimNoAPIServer": ({f"netclaim_api_server_usable{{{AT}}}": "0x90", f"netclaim_ready{{{AT}}}": "1x90"}, 4, 6, {}),
    "NetclaimCredentialExpires": ({f"netclaim_credential_expiry_timestamp_seconds{{{AT}}}": f"{7 * 86400 + 1800}x90",
                                   f"netclaim_credential_renewing{{{AT}}}": "0x90"}, 44, 47, {}),
    "NetclaimNodeFieldsHidden": ({f"netclaim_config_fields_hidden{{{AT}}}": "1x90"}, 4, 6, {}),
    "NetclaimDaemonMissing": ({f'netclaim_daemon_connected{{{AT},daemon="netnsd"}}': "0x90"}, 4, 6,
                              {"daemon": "netnsd"}),
    "NetclaimNoNRI": ({f'netclaim_daemon_registered{{{AT},daemon="nrihookd"}}': "0x90"}, 4, 6, {"daemon": "nrihookd"}),
    "NetclaimNoKubelet": ({f'netclaim_daemon_registered{{{AT},daemon="draplugind"}}': "0x90"}, 4, 6, {"daemon": "draplugind"}),
    "NetclaimPodNetworkFails": ({failing("web"): "1x90"}, 0, 1, {"parent": "eth1", "cause": "router-lost"},
                                "router-lost on worker-1, parent eth1, for pod shop/web in network lan"),
    "NetclaimDaemonRestarts": ({f'netclaim_daemon_connections_total{{{AT},daemon="netnsd"}}': "1+1x90"}, 3, 60,
                               {"daemon": "netnsd"}),
    "NetclaimPodsDoNotStart": ({f'netclaim_operations_total{{{AT},operation="attach",result="internal"}}': "0+1x90"},
                               5, 20, {}),
    "NetclaimPodsDoNotEnd": ({f'netclaim_operations_total{{{AT},operation="unprepare",result="busy"}}': "0+1x90"},
                             5, 20, {}),
    "NetclaimSlow": ({f'netclaim_operation_duration_seconds_bucket{{{AT},operation="prepare",le="10"}}': "0+1x90",
                      f'netclaim_operation_duration_seconds_bucket{{{AT},operation="prepare",le="30"}}': "0+10x90"},
                     10, 40, {}),
    "NetclaimDeviceHeld": ({f'netclaim_allocation_problems{{{AT},manager="dummy",pool="net"}}': "1x90"}, 29, 31,
                           {"manager": "dummy", "pool": "net"}),
    "NetclaimBadRecord": ({f"netclaim_bad_records{{{AT}}}": "1x90"}, 4, 6, {}),
    "NetclaimSlicesOutdated": ({f"netclaim_slices_current{{{AT}}}": "0x90"}, 14, 16, {}),
    "NetclaimStatusNotWritten": ({f"netclaim_claim_statuses_due{{{AT}}}": "2x90"}, 14, 16, {}),
    "NetclaimRolloutStopped": ({'netclaim_operator_stopped{config="all"}': "1x90"}, 4, 6, {"config": "all"}),
    "NetclaimClusterFieldsHidden": ({'netclaim_operator_fields_hidden{config="all"}': "1x90"}, 4, 6, {"config": "all"}),
    "NetclaimNetworkNotOffered": ({of_network("nodes", "offering"): "2x90"}, 29, 31, LAN),
    "NetclaimAddressesLow": ({of_network("addresses", "free"): "3x90"}, 14, 16, LAN | {"family": "ipv4"}),
    "NetclaimAddressesHeld": ({of_network("addresses", "held"): "1x90"}, 29, 31, LAN),
    "NetclaimPodsWaitForAddresses": ({of_network("pods_waiting"): "1x90"}, 4, 6, LAN),
}


def promtool(directory, *command, **files):
    for name, content in files.items():
        (directory / f"{name}.yaml").write_text(json.dumps(content))
    done = subprocess.run([tools.program("promtool"), *command], cwd=directory, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def expected(alert, labels, summary=None):
    """The alert as it fires, for promtool."""
    labels = labels if "config" in labels else {"instance": "worker-1", "job": "netclaim", **labels}
    annotations = {key: re.sub(r"\{\{ \$labels\.(\w+) \}\}", lambda m: labels[m[1]], text)
                   for key, text in (ALERTS[alert]["annotations"] | ({"summary": summary} if summary else {})).items()}
    return {"exp_labels": {**labels, **ALERTS[alert]["labels"]}, "exp_annotations": annotations}


def case(series, checks):
    return {"interval": "1m", "input_series": [{"series": name, "values": values} for name, values in series.items()],
            "alert_rule_test": [{"alertname": alert, "eval_time": f"{minute}m", "exp_alerts": fired}
                                for alert, minute, fired in checks]}


def test_rules_are_valid(tmp_path):
    assert f"{len(ALERTS)} rules found" in promtool(tmp_path, "check", "rules", "rules.yaml", rules=RULES)
    for alert, rule in ALERTS.items():
        assert set(rule["annotations"]) == {"summary", "description", "runbook"}, alert
        assert rule["annotations"]["runbook"].endswith("."), alert


def test_a_healthy_node_is_quiet(tmp_path):
    checks = [(alert, minute, []) for alert in ALERTS for minute in (10, 40, 80)]
    promtool(tmp_path, "test", "rules", "test.yaml", rules=RULES,
             test={"rule_files": ["rules.yaml"], "tests": [case(HEALTHY, checks)]})


@pytest.mark.parametrize("alert", ALERTS)
def test_alert(tmp_path, alert):
    changed, quiet, fires, *labels_and_summary = TROUBLE[alert]
    checks = [(alert, quiet, []), (alert, fires, [expected(alert, *labels_and_summary)])]
    promtool(tmp_path, "test", "rules", "test.yaml", rules=RULES,
             test={"rule_files": ["rules.yaml"], "tests": [case({**HEALTHY, **changed}, checks)]})


def test_one_alert_for_all_pods_of_a_parent(tmp_path):
    """The pods fail one after the other, in two networks. topk() takes the pod with two devices."""
    fails, held = "NetclaimPodNetworkFails", "NetclaimDeviceHeld"
    series = {failing(f"web-{i}", ("lan", "iot")[i % 2]): "_ " * (i % 3) + "1x60 stale" for i in range(1, 100)}
    series[failing("web-0")] = "2x60 stale"
    series[failing("nic", "fast", "", "no-carrier")] = "1x60 stale"
    for pool, n in ("lan", 51), ("iot", 50), ("fast", 2):  # one more device of "fast" has another problem
        series[f'netclaim_allocation_problems{{{AT},manager="m",pool="{pool}"}}'] = f"{n}x60"
    alerts = [
        expected(fails, {"parent": "eth1", "cause": "router-lost"},
                 "router-lost on worker-1, parent eth1, for pod shop/web-0 in network lan (101 interfaces of pods fail)"),
        expected(fails, {"cause": "no-carrier"}, "no-carrier on worker-1, for pod shop/nic in network fast"),
    ]
    checks = [(fails, 2, alerts), (fails, 40, alerts), (fails, 64, []),
              (held, 40, [expected(held, {"manager": "m", "pool": "fast"})])]
    promtool(tmp_path, "test", "rules", "test.yaml", rules=RULES,
             test={"rule_files": ["rules.yaml"], "tests": [case(series, checks)]})


def test_queries_of_the_dashboard(tmp_path):
    """As rules, so that Prometheus parses them."""
    rules = [{"record": f"query{i}", "expr": query.replace("$__rate_interval", "5m")} for i, query in enumerate(QUERIES)]
    promtool(tmp_path, "check", "rules", "rules.yaml", rules={"groups": [{"name": "dashboard", "rules": rules}]})
    places = [panel["gridPos"] for panel in DASHBOARD["panels"]]
    taken = [(x, y) for p in places for x in range(p["x"], p["x"] + p["w"]) for y in range(p["y"], p["y"] + p["h"])]
    assert len(taken) == len(set(taken)) and max(x for x, _ in taken) < 24, "panels overlap"


def test_figures_of_the_networks(tmp_path):
    """Two replicas of the operator report the same figures, which count once."""
    series = {of_network("addresses", "free"): 7, of_network("addresses", "used"): 30, of_network("pods_waiting"): 2,
              of_network("nodes", "selected"): 5, of_network("nodes", "offering"): 4}
    ranks = {"Complete": 0, "InProgress": 1, "Stopped": 2, "Conflict": 2}  # they choose the colour
    series |= {f'netclaim_operator_rollout{{instance="replica",config="{r}",reason="{r}"}}': 1 for r in ranks}
    lan = 'config="all",network="lan"'
    shown = {
        "Free addresses": {f'{lan},family="ipv4"': 7},
        "Pods that wait for an address": {lan: 2},
        "Nodes that do not offer a network": {lan: 1},
        "Nodes that offer each network": {lan: 4},
        "Rollout": {f'config="{r}",reason="{r}"': rank for r, rank in ranks.items()},
    }
    panels = {panel["title"]: panel for panel in DASHBOARD["panels"]}
    checks = [{"expr": panels[title]["targets"][0]["expr"], "eval_time": "1m",
               "exp_samples": [{"labels": f"{{{labels}}}", "value": value} for labels, value in samples.items()]}
              for title, samples in shown.items()]
    both = {name.replace("replica", replica): f"{value}x2" for name, value in series.items() for replica in "ab"}
    promtool(tmp_path, "test", "rules", "test.yaml", test={"tests": [case(both, []) | {"promql_expr_test": checks}]})


def test_metrics_exist():
    pages = "".join((ROOT / f"man/netclaim-{page}.scd").read_text() for page in ("metrics.7", "operatord.8"))
    documented = set(re.findall(r"\*(\w+)\*(?:\{.*?\})? \(", pages))
    asked = " ".join([*QUERIES, *(rule["expr"] for rule in ALERTS.values())])
    used = {name.removesuffix("_bucket") for name in re.findall(r"\b(?:netclaim|process)_\w+", asked)}
    assert len(used) > 10 and used <= documented


def test_who_may_read():
    """The parts of podmonitor.yaml fit together."""
    objects = list(yaml.safe_load_all((MONITORING / "podmonitor.yaml").read_text()))
    proxy, = (o for o in objects if o["kind"] == "DaemonSet")
    monitor, _of_operator = (o for o in objects if o["kind"] == "PodMonitor")
    secret, = (o for o in objects if o["kind"] == "Secret")
    reader = secret["metadata"]["annotations"]["kubernetes.io/service-account.name"]
    pod = proxy["spec"]["template"]
    assert monitor["spec"]["selector"]["matchLabels"].items() <= pod["metadata"]["labels"].items()
    endpoint, = monitor["spec"]["podMetricsEndpoints"]
    assert endpoint["port"] in [port["name"] for port in pod["spec"]["containers"][0]["ports"]]
    assert endpoint["authorization"]["credentials"]["name"] == secret["metadata"]["name"]
    rules = {}
    for binding in (o for o in objects if o["kind"] == "ClusterRoleBinding"):
        role, = (o for o in objects if o["kind"] == "ClusterRole" and o["metadata"]["name"] == binding["roleRef"]["name"])
        rules[binding["subjects"][0]["name"]] = role["rules"]
    assert rules[reader] == [{"nonResourceURLs": ["/metrics"], "verbs": ["get"]}]
    assert {rule["resources"][0] for rule in rules[pod["spec"]["serviceAccountName"]]} == {
        "tokenreviews", "subjectaccessreviews"}
