# SPDX-License-Identifier: Apache-2.0
"""A CNI plugin whose eth0 is a netkit pair with room for a lease. It has host-local's addresses."""

import json
import os
import subprocess

import netdev_queues


def ip(commands, *via):
    subprocess.run([*via, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def add(result, end):
    name, netns = os.environ["CNI_IFNAME"], os.environ["CNI_NETNS"]
    addresses = [entry["address"] for entry in result["ips"]]
    netdev_queues.make_netkit(name, netns, 2, end)
    ip([f"link set {end} up", *(f"route add {a.split('/')[0]} dev {end}" for a in addresses)])
    inside = [f"address add {address} dev {name}" for address in addresses]
    inside += [f"link set {name} up", f"route add default dev {name}"]
    ip(inside, "nsenter", f"--net={netns}")
    ips = [entry | {"interface": 0} for entry in result["ips"]]
    print(json.dumps(result | {"interfaces": [{"name": name, "sandbox": netns}], "ips": ips}))


def main():
    end = f"nk{os.environ['CNI_CONTAINERID'][:8]}"
    addresses = subprocess.check_output([f"{os.environ['CNI_PATH']}/host-local"])
    if os.environ["CNI_COMMAND"] == "ADD":
        add(json.loads(addresses), end)
    elif os.environ["CNI_COMMAND"] == "DEL" and os.path.exists(f"/sys/class/net/{end}"):
        ip([f"link delete {end}"])


if __name__ == "__main__":
    main()
