# SPDX-License-Identifier: Apache-2.0
"""Compares what statd's table and the claims' status say of each device with what the kernel has.

It does not use the model, so it holds in every world, also after a call that failed half way:

    prepared, attached, Ready   the device exists, and its port has the claim's settings
    attached, NetworkReady      the pod has the interface, with its name, addresses and options
    lost                        the device is missing, so one that has returned was repaired

netclaim does not notice what a pod does to its own link. Such a link is not compared.
"""

import json

SET_UP = ("prepared", "attached")


def conditions_of(entry):
    """The types of those that are true."""
    return {c["type"] for c in entry.get("conditions", ()) if c["status"] == "True"}


class StatusCheck:
    """For one walk. machine: model_node.Machine."""

    def __init__(self, machine):
        self.machine, self.manager = machine, machine.manager
        self.changed = set()  # (device, sandbox) of links that their pod has changed
        self.removed = set()  # and of those that it has deleted or moved
        self.may_lag = False  # a write of a status has failed, and waits for its next try

    def untruths(self):
        """Each as a sentence."""
        machine = self.machine
        if self.manager.shared or self.manager.bonds:
            return []
        if not machine.legible or any(getattr(c, "torn", False) for c in machine.claims.values()):
            self.may_lag = True
        elif self.may_lag:
            self.may_lag = bool(machine.node.status().get("statusDue"))
        return [
            f"{row['DeviceName']} {text}"
            for row in machine.node.rows()
            for text in self.untruths_of(row, self.entry_of(row))
        ]

    def entry_of(self, row):
        """Of the claim's status; None: there is none that must be current."""
        claims = self.machine.claims.values()
        claim = next((claim for claim in claims if claim.uid == row["ClaimUID"]), None)
        if self.may_lag or not claim or self.machine.is_elsewhere(claim):
            return None
        entries = self.machine.written_entries(claim)
        return next((entry for entry in entries if entry["device"] == row["DeviceName"]), None)

    def untruths_of(self, row, entry):
        device, state = row["DeviceName"], row["State"]
        true = conditions_of(entry or {})
        box = self.machine.running_box(row.get("SandboxID"))

        says = [state] * (state in SET_UP) + ["Ready"] * ("Ready" in true)
        if says and (lack := self.lack_of_device(row)):
            yield f"is {' and '.join(says)}, but {lack}"
        says = [state] * (state == "attached") + ["NetworkReady"] * ("NetworkReady" in true)
        if says and not row.get("SandboxID"):
            yield "is NetworkReady in no sandbox"
        elif says and box and (lack := self.lack_in_pod(row, box, entry)):
            yield f"is {' and '.join(says)}, but {lack}"

        if entry and state == "attached" and true != {"Ready", "NetworkReady"}:
            yield f"is attached, but its conditions are {entry['conditions']}"
        problems = {problem["kind"]: problem["message"] for problem in row.get("Problems", ())}
        is_due = (state == "attaching" and box) or state == "held"
        is_away = device in self.machine.missing or (self.manager.physical and box and box.other)
        if "lost" in problems and is_due and not is_away:
            yield f"has returned, but stays lost: {problems}"

    def lack_of_device(self, row):
        """A child is only a promise until it is attached."""
        device = row["DeviceName"]
        if not self.manager.physical:
            return None
        if device in self.machine.missing:
            return "it has no driver, or does not exist"
        return self.manager.lack_of_port(device, self.wishes_of(row))

    def wishes_of(self, row):
        owner = self.machine.label(row["ClaimUID"])
        if row["ClaimNamespace"] == "netclaim-run":
            owner = row["PodName"]
        return self.machine.wishes(row["DeviceName"], owner)

    def lack_in_pod(self, row, box, entry):
        device = row["DeviceName"]
        if (device, box.label) in self.removed:
            return None
        link = self.machine.devices_of(json.loads(box.check("ip", "-d", "-j", "addr"))).get(device)
        if not link:
            return f"sandbox {box.label} does not have its link"
        if (device, box.label) in self.changed:
            return None
        claimed = (entry or {}).get("networkData", {})
        addresses = {f"{a['local']}/{a['prefixlen']}" for a in link["addr_info"]}
        now = {
            "interfaceName": link["ifname"],
            "hardwareAddress": link["address"],
            "ips": [address for address in claimed.get("ips", ()) if address in addresses],
        }
        if any(now[key] != value for key, value in claimed.items()):
            return f"its link has {now}, not {claimed}"
        if "UP" not in link["flags"]:
            return "its link is down"
        return self.wishes_of(row).missing(box.check)
