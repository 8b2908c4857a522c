# SPDX-License-Identifier: Apache-2.0
"""Many pods send through a router that limits ARP and neighbor discovery, while netclaim works.

Each pod's own kernel asks for the router about twice a minute in each family. With 250 pods that
is half of the router's limit, and netclaim must do with the rest.
"""

import os
import time

from procs import IN_VM, STRETCH
from steady_traffic import Traffic

PODS = int(os.environ.get("NETCLAIM_PODS", "250"))
ROUNDS = 10
# Of the watch, in seconds. With a shorter one, the watch leaves the first inspections no budget.
INTERVAL = round(max(0.5 * STRETCH, PODS / 20), 1)
PAUSE = 2 if IN_VM else 0.2  # between two datagrams of a flow
NEW_SENDERS_A_SECOND = 5  # their first requests alone would exceed the limit if they came together


def assert_no_packet_is_lost(node, watch):
    """During a change of `mtu`, a restart of all daemons, and ten rounds of the watch."""
    began = time.monotonic()

    def note(step):
        print(f"{time.monotonic() - began:4.0f} s: {step}; {traffic.missing} datagrams are missing")

    lan = node.add_lan("lan", watch=watch)
    lan.make_room(PODS)
    lan.use_ipv6()
    lan.route_outside()
    lan.keep_neighbors()
    lan.limit_arp()
    node.start(INTERVAL)
    for _ in range(PODS):
        node.run_pod(lan)

    with Traffic(lan.router, families=(0, 1), pause=PAUSE) as traffic:
        note(f"{PODS} pods run")
        for use in lan.uses:
            traffic.add(use)
            time.sleep(1 / NEW_SENDERS_A_SECOND)
        node.wait_inspected()
        note("all send, and are inspected")

        node.change_mtu(lan, 1400)
        note("the MTU has changed")

        node.restart(*node.daemons)
        for use in lan.uses:
            use.attach()  # as nrihookd does
        node.wait_inspected()
        note("the daemons have restarted")

        if watch:
            node.wait_rounds(ROUNDS)
        else:
            traffic.wait_turns(round(ROUNDS * INTERVAL / PAUSE))
        note(f"{ROUNDS} rounds are over")
        lost = traffic.finish()
    assert not lost, f"{len(lost)} flows have lost {sum(lost.values())} datagrams: {lost}"
    assert node.problems() == {}
