# SPDX-License-Identifier: Apache-2.0
"""The pools of IP addresses that claims of walks ask for, and whether each address has exactly one owner.

    pools = AddressPools(directory, 3)
    pools.configuration                  spec.addressPools of the node
    pools.problems(rows)                 {an address, or a device without one: what is wrong}
"""
import collections

NETS = {"ranges": "10.20.0.", "plugin": "10.30.0."}


class AddressPools:
    def __init__(self, directory, count):
        """count: of the devices. There is no address more than that in ranges, so one that is lost is missed."""
        data = directory / "cni"
        self.given = data / "plugin"  # where host-local has a file for each address that it has given
        self.configuration = [
            {"name": "ranges", "ranges": [{"subnet": f"{NETS['ranges']}0/28", "rangeEnd": f"{NETS['ranges']}{count}"}]},
            {"name": "plugin", "ipam": {"type": "host-local", "dataDir": str(data),
                                        "ranges": [[{"subnet": f"{NETS['plugin']}0/28"}]]}}]

    def problems(self, rows):
        owners, found = collections.defaultdict(list), {}
        for row in rows:
            interface = row.get("Config", {}).get("interface", {})
            pool = interface.get("addressPool")
            addresses = [entry["address"].partition("/")[0] for entry in interface.get("addresses", ())]
            addresses = [address for address in addresses if pool and address.startswith(NETS[pool])]
            if pool and len(addresses) != 1 and not nc.is_unfinished(row):
                found[f"address of {row['DeviceName']}"] = f"{addresses} of pool {pool}"
            for address in addresses:
                owners[address].append(row["DeviceName"])
        found.update({address: f"of {' and '.join(devices)}" for address, devices in owners.items() if len(devices) > 1})
        given = {path.name for path in self.given.glob("10.*")}
        mine = {address for address in owners if address.startswith(NETS["plugin"])}
        found.update(dict.fromkeys(given - mine, "nobody's, and not given back"))
        found.update(dict.fromkeys(mine - given, "a claim's, and free for others"))
        return found
