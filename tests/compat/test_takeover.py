# SPDX-License-Identifier: Apache-2.0
"""This build takes over all that the last release has prepared, attached and stored."""

import pathlib
import shutil

import pytest

import interfaces
from nri_wire import CREATE, REMOVE, RUN, STOP
from procs import wait_for
from updated_node import FROM_POOL, SHARE, VF, Pod, make_pods

pytestmark = pytest.mark.needs_root

RECORDED_TIMES = (
    ".ReadySince",
    ".AttachedSince",
    ".StateSince",
    ".LeftSince",
)  # a status does not have them


@pytest.fixture
def node(updated_node):
    return updated_node


def check_nothing_is_handed_out_twice(node, running):
    for pod in running:
        if pod.device != "nic0":
            assert pod.device in node.prepare(Pod(node, pod.device, {})).get("error", "")
    others = [Pod(node, "dummy3", FROM_POOL)]
    others.append(Pod(node, "nic0", {}, **SHARE | {"share": SHARE["share"][:-1] + "b"}))
    for other in others:
        assert "error" not in node.prepare(other)
    rows = node.rows()
    addresses = [
        row["Config"]["interface"]["addresses"][0]["address"]
        for row in rows
        if row["Config"].get("interface", {}).get("addressPool")
    ]
    queues = [
        row["PreparedDevice"]["physicalQueueID"] for row in rows if row["Manager"] == "rxQueue"
    ]
    assert len(set(addresses)) == len(set(queues)) == 2
    for other in others:
        node.unprepare(other)


def end_pods(node, pods):
    for pod in pods:
        node.event(STOP, pod)
        node.event(REMOVE, pod)
        wait_for(lambda pod=pod: not pod.given_links(), what=f"the detach of {pod.device}")
    node.sysfs.add_netdev(VF, "vf0")
    for pod in pods:
        node.unprepare(pod)


@pytest.mark.parametrize("by_records", [True, False], ids=["records", "status of the claims"])
def test_claims_are_taken_over(node, old, new, by_records):
    """Each of the two stored formats is enough."""
    running, waiting = make_pods(node)
    pods = [*running, waiting]
    host = node.host_links()
    node.start(old)
    answers = {pod: node.prepare(pod) for pod in pods}
    assert [answer["error"] for answer in answers.values() if "error" in answer] == []
    for pod in running:
        node.event(RUN, pod)
        pod.check()
    node.sysfs.remove_netdev(VF, "vf0")  # as the kernel does when the link leaves
    if not by_records:
        node.stop()  # it shows what only its records have, so it must start without them, too
        shutil.rmtree(node.state_dir)
        node.start(old, running)
        linked = sum(bool(pod.given_links()) for pod in running)
        wait_for(lambda: sum(row["State"] == "attached" for row in node.rows()) >= linked)
    shown, links = node.shown(pods), {pod: pod.given_links() for pod in pods}
    # It has not recorded when a problem began. No manual shows the column Note of an allocation.
    shown = {k: v for k, v in shown.items() if not (".Problems[" in k and k.endswith(".since"))}
    shown = {fact: value for fact, value in shown.items() if not fact.endswith("].Note")}
    # A row has this field only until statd has inspected its device.
    shown = {fact: value for fact, value in shown.items() if not fact.endswith(".InspectionDue")}
    node.stop()
    if not by_records:
        shutil.rmtree(node.state_dir, ignore_errors=True)
        shown = {fact: value for fact, value in shown.items() if not fact.endswith(RECORDED_TIMES)}

    node.start(new, running)

    def changes():
        return interfaces.broken(shown, node.shown(pods))

    wait_for(lambda: not changes(), 5, lambda: "\n".join(changes()) + "\nthe output of before")
    for pod in pods:
        assert pod.given_links() == links[pod]
        before, again = (
            interfaces.leaves(a, pod.device) for a in (answers[pod], node.prepare(pod))
        )
        assert interfaces.broken(before, again) == []
    check_nothing_is_handed_out_twice(node, running)
    node.event(RUN, waiting)
    for pod in pods:
        pod.check()
        mounts = node.mounts(pod)
        assert mounts and all(pathlib.Path(mount).exists() for mount in mounts)
        node.event(CREATE, pod, mounts)
    assert running[0].netns.sysctl("ipv4/conf/net1/arp_filter") == "1"

    end_pods(node, pods)
    wait_for(lambda: node.rows() == [], what=node.rows)
    wait_for(lambda: node.host_links() == host, what=lambda: f"{host}, not {node.host_links()}")
    assert node.files_left() == [] and node.records() == {}


@pytest.mark.parametrize("taken", [False, True], ids=["free IDs", "ID of another user"])
def test_daemons_start_without_their_users(node, new, taken):
    """They take the IDs of the image, and statd accepts them."""
    for path in node.directory / "passwd", node.directory / "group":
        path.write_text("".join(path.read_text().splitlines(keepends=True)[:2]))
    if taken:
        with open(node.directory / "passwd", "a", encoding="utf-8") as passwd:
            passwd.write("backup:x:801:801::/:/bin/false\n")
    node.start(new)
    daemons = {process.name: process for process in node.daemons}
    for name, user, number in (
        ("draplugind", "netclaim-dra", 801),
        ("nrihookd", "netclaim-nri", 802),
    ):
        status = pathlib.Path(f"/proc/{daemons[name].pid}/status").read_text()
        assert all(f"{line}:" + f"\t{number}" * 4 + "\n" in status for line in ("Uid", "Gid"))
        owner = ", which also belongs to backup" if taken and number == 801 else ""
        warning = f'there is no user "{user}", so ID {number} is used{owner}: create it with'
        assert warning in daemons[name].log and warning in daemons["statd"].log
