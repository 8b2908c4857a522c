#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures netclaim: what it costs to start, to prepare, attach, detach and unprepare, to hold
memory and to be idle, each beside what the bare kernel takes for the same. See README.md here."""
import argparse
import ctypes
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
if __name__ == "__main__":  # pytest imports this file, and must keep its bytecode
    sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent / "lib"))
sys.path.insert(0, str(HERE.parent / "compat"))
sys.path.insert(0, str(HERE))

import admission_measures  # noqa: E402
import answer_measures  # noqa: E402
import arp_measures  # noqa: E402
import calls_measures  # noqa: E402
import count_measures  # noqa: E402
import creation_measures  # noqa: E402
import filter_measures  # noqa: E402
import command_measures  # noqa: E402
import follow_measures  # noqa: E402
import lan_measures  # noqa: E402
import measures  # noqa: E402
import names_measures  # noqa: E402
import network_status_measures  # noqa: E402
import node as node_module  # noqa: E402
import packet_measures  # noqa: E402
import pod_measures  # noqa: E402
import reboot_measures  # noqa: E402
import release_measures  # noqa: E402
import scale_measures  # noqa: E402
import watch_measures  # noqa: E402
from node import MAX_DEVICES  # noqa: E402
from nsfd import CLONE_NEWNET  # noqa: E402
import procs as procs_module  # noqa: E402
from report import Report  # noqa: E402

ALL = {
    **measures.ALL,
    "follow": follow_measures.follow,
    "learnt": follow_measures.learnt,
    "watch": watch_measures.watch,
    "arp": arp_measures.arp,
    "calls": calls_measures.calls,
    "leaving": creation_measures.leaving,
    "counts": count_measures.counts,
    "release": release_measures.release,
    "reboot": reboot_measures.reboot,
    "running": pod_measures.running,
    "commands": command_measures.commands,
    "examples": command_measures.examples,
    "filters": filter_measures.filters,
    "answers": answer_measures.answers,
    "plugins": lan_measures.plugins,
    "packets": packet_measures.packets,
    "names": names_measures.names,
    "network-status": network_status_measures.network_status,
    "admission": admission_measures.admission,
    "scale": scale_measures.scale,
}
VM_SECONDS = 3600
IN_NAMESPACE = "NETCLAIM_BENCH"  # set in the network namespace that is the node's


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, prog="bench.py")
    parser.add_argument("--only", metavar="A,B", default=",".join(ALL),
                        help=f"of {','.join(ALL)}; without leak unless --cycles is given")
    parser.add_argument("--runs", type=int, default=20, metavar="N", help="cold starts (20)")
    parser.add_argument("--reps", type=int, default=500, metavar="N", help="calls of each kind (500)")
    parser.add_argument("--many", type=int, default=1000, metavar="N",
                        help="devices and allocations of a full node (1000)")
    parser.add_argument("--burst", type=int, default=500, metavar="N",
                        help="claims prepared at once (500)")
    parser.add_argument("--claims", type=int, default=200, metavar="N",
                        help="claims with an API server, one every 0.7 s and back to back (200)")
    parser.add_argument("--starts", type=int, default=30, metavar="N",
                        help="starts with 1100 functions, with and without an API server (30)")
    parser.add_argument("--idle", type=float, default=10, metavar="S", help="seconds of idling (10)")
    parser.add_argument("--restores", type=int, default=5, metavar="N",
                        help="restarts of statd with an API server (5)")
    parser.add_argument("--pods", type=int, default=30, metavar="N", help="pods created at once in a cluster, or with DHCP in arp (30)")
    parser.add_argument("--bursts", type=int, default=3, metavar="N", help="times that they are created (3)")
    parser.add_argument("--watch-interval", type=float, metavar="S",
                        help="of statd in the group watch, which measures for so long (statd's default), and in arp (10)")
    parser.add_argument("--cycles", type=int, metavar="N", const=1000, nargs="?",
                        help="also look for leaks over so many claims (1000)")
    parser.add_argument("--smoke", action="store_true", help="a few of each: does the bench work?")
    parser.add_argument("--dir", metavar="DIR", help="where claims, metadata and CDI files are")
    parser.add_argument("--json", metavar="FILE", help="write all figures there, too")
    parser.add_argument("--vm", action="store_true", help="in the test VM, whose kernel has dummy links")
    scale_measures.add_options(parser)
    chosen = parser.parse_args()
    if chosen.smoke:
        chosen.runs, chosen.reps, chosen.many, chosen.burst, chosen.idle, chosen.cycles = 2, 5, 20, 10, 0.5, 40
        chosen.restores, chosen.claims, chosen.starts = 1, 3, 2
        chosen.pods, chosen.bursts, chosen.watch_interval = 2, 1, 2
    chosen.only = chosen.only.split(",")
    for name in chosen.only:
        if name not in ALL:
            parser.error(f"--only: {name} is none of {','.join(ALL)}")
    if not 2 <= chosen.many < MAX_DEVICES or not 1 <= chosen.burst <= chosen.many:
        parser.error(f"--many is 2 to {MAX_DEVICES - 1}, and --burst no more than that")
    return chosen


def in_vm(chosen):
    """Runs the same there; returns the status."""
    passed = [word for word in sys.argv[1:] if word != "--vm"]
    with tempfile.TemporaryDirectory(prefix="netclaim-bench-") as job:
        if chosen.json:
            passed += ["--json", "/mnt/job/bench.json"]
        command = pathlib.Path(job) / "command"
        words = " ".join(f"'{word}'" for word in passed)
        command.write_text(f"cd '{procs_module.ROOT}' || exit\n"
                           f"exec env NETCLAIM_BUILD='{procs_module.BUILD}' tests/bench/bench.py {words}\n")
        status = subprocess.run([HERE.parent / "vm/vmtest.sh", command, "-j", job, "-t", str(VM_SECONDS)],
                                check=False).returncode
        if chosen.json and status == 0:
            shutil.copy(pathlib.Path(job) / "bench.json", chosen.json)
    return status


def enter_empty_network():
    """Each group starts without the links of earlier groups, as it does when it runs alone."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"bench.py: cannot create a network namespace: {os.strerror(ctypes.get_errno())}")


def main():
    chosen = arguments()
    if chosen.vm:
        return in_vm(chosen)
    if os.geteuid() != 0:
        sys.exit("bench.py: namespaces and links need root")
    if IN_NAMESPACE not in os.environ:
        # links of the node, mounts of namespaces: all of it ends with us
        os.execvpe("unshare", ["unshare", "--net", "--mount", "--", sys.executable, __file__, *sys.argv[1:]],
                   {**os.environ, IN_NAMESPACE: "1"})
    report = Report(node_module.machine(chosen.dir))
    for name in chosen.only:
        if name != "leak" or chosen.cycles:
            enter_empty_network()
            ALL[name](report, chosen)
    if chosen.json:
        pathlib.Path(chosen.json).write_text(json.dumps(report.figures, indent=2) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
