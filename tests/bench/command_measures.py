# SPDX-License-Identifier: Apache-2.0
"""How long `kubectl netclaim test`, `plan` and `status` take in the cluster of tests/local, beside
what kubectl alone needs there. For `status` the cluster also gets played nodes."""

import contextlib
import json
import signal
import subprocess
import sys
import time

import pod_measures  # isort: skip, it extends the path
import netclaim as nc
from children_measures import PARENT, ip
from lost_measures import DAMPER_SECONDS, cost
from node import Node, daemons_with
from procs import wait_for
from report import median

RUNS = 5
NETWORKS = [
    {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.100-192.168.1.199"},
    {"name": "storage", "subnet": "10.8.0.0/16"},
    {"name": "iot", "subnet": "10.9.0.0/16"},
]
PLAYED = "played"  # the namespace of the played nodes' pods
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/{}/resourceclaims"


def commands(report, chosen):
    """In a process of its own, because the cluster takes that into another network namespace."""
    argv = [sys.executable, "-B", __file__, str(chosen.many), str(1 if chosen.smoke else RUNS)]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True)
    rows = [
        [name, median(own), max(own), bare_name, median(bare), median(own) / median(bare), goal]
        for name, own, bare_name, bare, goal in json.loads(done.stdout)
    ]
    columns = ["s", "median", "max", "beside", "median", "ratio", "goal"]
    report.table("commands", "The commands of kubectl netclaim", columns, rows)


def examples(report, chosen):
    """A node tries an example pod of each network, and of no pool in the long form."""
    ifaces = [{"parentIfName": PARENT, "count": 64 * len(NETWORKS)}]
    pools = [{"name": "lan", "filter": {"deviceManagers": ["macvlan"]}}]
    networks = [network | {"parent": PARENT} for network in NETWORKS]
    configurations = {
        "a pool of the long form": nc.config(
            {"macvlan": {"enabled": True, "ifaces": ifaces}}, pools
        ),
        "three networks": nc.config({}, []) | {"spec": {"networks": networks}},
    }
    ip(f"link add {PARENT} up type veth peer name wire")
    ip("link set wire up")
    rows = []
    for name, configuration in configurations.items():
        with Node(directory=chosen.dir) as node:
            node.configure(configuration)
            node.daemon_names = daemons_with("dmgr-macvlan")
            node.start()
            time.sleep(0 if chosen.smoke else 2 * DAMPER_SECONDS + 10)
            rows.append(cost(node, name, lambda: time.sleep(chosen.idle)))
    report.table(
        "examples", "All daemons of an idle node", ["", "wake-ups/s", "CPU %", "more KiB"], rows
    )


def seconds_of(cluster, *argv):
    begin = time.monotonic()
    cluster.run(*argv)
    return time.monotonic() - begin


def pods_and_their_end(cluster, count):
    begin = time.monotonic()
    pod_measures.seconds_to_run(cluster, pod_measures.CLAIM, count)
    return time.monotonic() - begin


def add_played_nodes(cluster, count):
    """Each has a pod with netclaim's label, and a claim. Returns when they run the networks."""
    from fleet import each
    from operator_netclaim import CONFIGS
    from scale_played_nodes import BackgroundNodes

    model = cluster.items(CLAIMS.format("default"))[0]
    cluster.ok("POST", "/api/v1/namespaces", {"metadata": {"name": PLAYED}})
    account = {"metadata": {"name": "default"}}
    cluster.ok("POST", f"/api/v1/namespaces/{PLAYED}/serviceaccounts", account)
    played = BackgroundNodes(cluster)
    played.add(f"played-{number:04}" for number in range(count))
    played.start()

    def add(name):
        cluster.make_node(name)
        pod = cluster.make_pod(PLAYED, name, node=name)
        pod["metadata"]["labels"] = {"app.kubernetes.io/name": "netclaim"}
        pod["status"]["phase"] = "Running"
        cluster.ok("PUT", f"/api/v1/namespaces/{PLAYED}/pods/{name}/status", pod)
        claim = {"metadata": {"name": name}, "spec": model["spec"]}
        claim = cluster.ok("POST", CLAIMS.format(PLAYED), claim)
        user = {"resource": "pods", "name": name, "uid": pod["metadata"]["uid"]}
        claim["status"] = model["status"] | {"reservedFor": [user]}
        cluster.ok("PUT", f"{CLAIMS.format(PLAYED)}/{name}/status", claim)

    def n_running():
        return cluster.get(f"{CONFIGS}/netclaim")["status"]["nodes"]["running"]

    each(add, played.machines)
    wait_for(lambda: n_running() >= count, 200, lambda: f"the rollout, at {n_running()} nodes")
    return played


def main(n_nodes, n_runs):
    import demo
    import lan_pods
    from local_cluster import LocalCluster
    from scale_control_plane import wait_idle

    with contextlib.redirect_stdout(sys.stderr):
        demo.fetch()
    with LocalCluster(lambda _: None) as cluster:

        def compare(name, words, bare_name, bare, goal):
            pairs = [
                (seconds_of(cluster, "k8s/kubectl-netclaim", *words), bare()) for _ in range(n_runs)
            ]
            own, other = zip(*pairs, strict=True)
            return name, own, bare_name, other, goal

        demo.show(cluster, lambda _: None)
        lan_pods.create_template(cluster)
        values = cluster.desk / "values.json"
        values.write_text(json.dumps({"networks": NETWORKS}))
        cluster.run("helm", "upgrade", "netclaim", "k8s", "-n=kube-system", f"--values={values}")
        cluster.run("helm", "test", "netclaim", "-n=kube-system")
        rows = [
            compare(
                f"{words[0]}, 3 networks on 2 nodes",
                words,
                f"starting and deleting {count} pods",
                lambda count=count: pods_and_their_end(cluster, count),
                goal,
            )
            for words, count, goal in ((["test"], 6, 20), (["plan", values], 2, None))
        ]
        # It would find that the played nodes send no heartbeat.
        cluster.processes["kube-controller-manager"].popen.send_signal(signal.SIGSTOP)
        with contextlib.closing(add_played_nodes(cluster, n_nodes)):
            wait_idle(*cluster.processes.values())
            printed = cluster.run("k8s/kubectl-netclaim", "status")
            assert f"{n_nodes + 2} with devices" in printed, printed
            rows.append(
                compare(
                    f"status, {n_nodes} played nodes",
                    ["status"],
                    "kubectl get nodes",
                    lambda: seconds_of(cluster, "kubectl", "get", "nodes"),
                    2,
                )
            )
    json.dump(rows, sys.stdout)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
