# SPDX-License-Identifier: Apache-2.0
"""The main job, once and in the open: starts the daemons, runs two commands that get an interface each and exchange
packets, and shows that nothing is left. demo.py BUILD, as root in a network namespace of its own."""
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

BUILD = sys.argv[1]
os.environ["NETCLAIM_BUILD"] = BUILD
os.environ["PATH"] = "/usr/sbin:/sbin:" + os.environ.get("PATH", "/usr/bin:/bin")
sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/lib"))
# pylint: disable=wrong-import-position
import netclaim as nc
import nsfd
import procs as procs_module

BOLD, PLAIN = ("\033[1m", "\033[0m") if sys.stdout.isatty() else ("", "")

CONFIG = """\
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-node-1
spec:
  networks:
    - name: lan
      subnet: 192.168.1.0/24
      range: 192.168.1.200-192.168.1.239
"""


def say(text):
    print(f"\n{BOLD}=== {text}{PLAIN}", flush=True)


def show(program, *arguments, options=(), start=subprocess.check_call, **how):
    """Runs a program of netclaim in the open. Its options are those of the demo's directory, and are not shown."""
    print(f"$ {shlex.join([program, *arguments])}", flush=True)
    return start([f"{BUILD}/{program}", *options, *arguments], **how)


def links():
    return sorted(link["ifname"] for link in json.loads(subprocess.check_output(["ip", "-j", "link"])))


def demo(procs, directory, router):
    netclaim = nc.Netclaim(procs, directory)
    netclaim.config_path.write_text(CONFIG)
    os.chdir(directory)
    at = ["--runtime-dir", str(netclaim.runtime_dir)]
    to_run = [*at, "--statd-user", procs_module.STATD_USER]
    subprocess.run(["ip", "-batch", "-"], check=True, text=True,
                   input=f"link add eth0 up type veth peer name wire netns {router.path}\naddress add 192.168.1.10/24 dev eth0\n")
    router.ip("address add 192.168.1.1/24 dev wire")
    router.ip("link set wire up")
    subprocess.run(["ip", "route", "add", "default", "via", "192.168.1.1"], check=True)
    before = links()

    say("1. A node with the interface eth0 in a simulated LAN, its configuration, and the daemons")
    print(CONFIG)
    netclaim.start_statd("--standalone", hook=False)
    netclaim.start_netnsd()
    netclaim.start_macvlan()
    subprocess.run([f"{BUILD}/statctl", *at, "status", "--wait=10"], check=True, stdout=subprocess.DEVNULL)
    show("statctl", "pools", options=at)

    say("2. A command gets an interface of that network in a network namespace of its own, and waits")
    server = show("netclaim-run", "--network", "lan", "--name", "server", "--", "sh", "-c",
                  "ip -brief -4 address show net1; cat", options=to_run,
                  start=subprocess.Popen, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    with server:
        shown = server.stdout.readline()
        assert shown, "the first command has not started"
        print(shown, end="")

        say("3. A second command gets another, and reaches the first; a third reaches the LAN's router")
        show("netclaim-run", "--network", "lan", "--name", "client", "--", "ping", "-c", "3", "-i", "0.2", "-W", "2",
             shown.split()[2].partition("/")[0], options=to_run)
        show("netclaim-run", "--network", "lan", "--name", "client", "--", "ping", "-c", "1", "-W", "2", "192.168.1.1",
             options=to_run)
        show("statctl", "allocations", options=at)

    say("4. All have ended: the interfaces and addresses are free again")
    show("statctl", "pools", options=at)
    left = {"links": sorted(set(links()) - set(before)), "rows": netclaim.rows()}
    procs.finish()
    print(f"left over: {left['links'] or 'no'} links, {left['rows'] or 'no'} allocations, no processes")
    if any(left.values()):
        raise SystemExit("something was left")
    say("In a cluster the kubelet and the container runtime ask for the same, for each pod in the network: see README.md.")


def main():
    directory = pathlib.Path(tempfile.mkdtemp(prefix="netclaim-demo-"))
    procs = procs_module.Processes(directory, pathlib.Path(BUILD))
    try:
        with nsfd.Netns() as router:
            demo(procs, directory, router)
    except (AssertionError, OSError, subprocess.CalledProcessError) as e:
        for name, log in procs.logs():
            print(f"--- log of {name}\n{log}", file=sys.stderr)
        raise SystemExit(f"the demo failed: {e}") from e
    finally:
        for process in procs.all:
            if process.running():
                process.kill()
        shutil.rmtree(directory)


main()
