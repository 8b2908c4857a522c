# SPDX-License-Identifier: Apache-2.0
"""How long `kubectl netclaim test`, `plan` and `status` take in the cluster of tests/local, beside
what kubectl alone needs there. For `status` the cluster also gets played nodes. The memory
of statctl is measured with copies of a real node's objects."""

import contextlib
import json
import signal
import subprocess
import sys
import time

import pod_measures  # isort: skip, it extends the path
import netclaim as nc
import releases
from children_measures import PARENT, ip
from lost_measures import DAMPER_SECONDS, cost
from node import Node, daemons_with
from played_plugin import CLUSTER_CONFIGS, NODE_CONFIGS, PlayedPlugin, for_each_node
from procs import wait_for
from report import median

RUNS = 5
GOAL_MIB = 48
NETWORKS = [
    {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.100-192.168.1.199"},
    {"name": "storage", "subnet": "10.8.0.0/16"},
    {"name": "iot", "subnet": "10.9.0.0/16"},
]
PLAYED = "played"  # the namespace of the played nodes' pods
SLICES = "/apis/resource.k8s.io/v1/resourceslices"
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/{}/resourceclaims"


def commands(report, chosen):
    """In a process of its own, because the cluster takes that into another network namespace."""
    argv = [sys.executable, "-B", __file__, str(chosen.many), str(1 if chosen.smoke else RUNS)]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True)
    times, memory = json.loads(done.stdout)
    rows = [
        [name, median(own), max(own), bare_name, median(bare), median(own) / median(bare), goal]
        for name, own, bare_name, bare, goal in times
    ]
    columns = ["s", "median", "max", "beside", "median", "ratio", "goal"]
    report.table("commands", "The commands of kubectl netclaim", columns, rows)
    columns = ["MiB", releases.LAST, "this build", "ratio", "goal"]
    report.table("command-memory", "Peak memory in statd's container", columns, memory)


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


def memory_rows(cluster, values, count):
    """Each of these nodes has the objects of the first real one, and ten claims."""
    from real_cluster import NODE

    def of_node(path):
        return [each for each in cluster.items(path) if NODE in json.dumps(each)]

    own = "?labelSelector=app.kubernetes.io/name=netclaim"
    models = {
        "nodes": of_node("/api/v1/nodes"),
        "pods": of_node(f"/api/v1/pods{own}"),
        NODE_CONFIGS: of_node(f"/apis/cilium.io/v2alpha1/{NODE_CONFIGS}"),
        "resourceslices": cluster.slices(spec_nodeName=NODE),
        "resourceclaims": of_node(CLAIMS.format("default"))[:1] * 10,
    }
    assert all(models.values())
    assert sum(len(each["spec"]["devices"]) for each in models["resourceslices"]) == 3 * 64
    lists = {kind: for_each_node(objects, NODE, count) for kind, objects in models.items()}
    configs = cluster.items(f"/apis/cilium.io/v2alpha1/{CLUSTER_CONFIGS}")
    lists[CLUSTER_CONFIGS] = [*map(json.dumps, configs)]
    plugin = PlayedPlugin(cluster.desk, lists, NETWORKS)
    for words in ["report"], ["summary"], ["plan", values], ["test"]:
        plugin.run(*words, build=releases.last().build)
        old = plugin.peak_mib
        assert plugin.run(*words).stat().st_size and plugin.status in (0, 4), plugin.errors
        yield [f"{words[0]}, {count} nodes", old, plugin.peak_mib, plugin.peak_mib / old, GOAL_MIB]


def add_played_nodes(cluster, count):
    """Each has ResourceSlices, and a pod with a claim. Returns when they run the networks."""
    from fleet import each
    from operator_netclaim import CONFIGS
    from real_cluster import NODE
    from scale_played_nodes import BackgroundNodes

    slices = [each["spec"] for each in cluster.slices(spec_nodeName=NODE)]
    model = cluster.items(CLAIMS.format("default"))[0]
    cluster.ok("POST", "/api/v1/namespaces", {"metadata": {"name": PLAYED}})
    account = {"metadata": {"name": "default"}}
    cluster.ok("POST", f"/api/v1/namespaces/{PLAYED}/serviceaccounts", account)
    played = BackgroundNodes(cluster)
    played.add(f"played-{number:04}" for number in range(count))
    played.start()

    def add(name):
        cluster.make_node(name)
        for number, spec in enumerate(slices):
            own = spec | {"nodeName": name, "pool": spec["pool"] | {"name": name}}
            metadata = {"name": f"{name}-{number}"}
            cluster.ok("POST", SLICES, {"metadata": metadata, "spec": own})
        pod = cluster.make_pod(PLAYED, name, {"lan": name}, node=name)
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
        memory = [r for n in (n_nodes // 10 or 1, n_nodes) for r in memory_rows(cluster, values, n)]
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
    json.dump([rows, memory], sys.stdout)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
