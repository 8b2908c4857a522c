# SPDX-License-Identifier: Apache-2.0
"""A model of one node: claims in the API, what is prepared, sandboxes, and where each device is.

It is a relation, not a program: `after(world, step)` lists every (answer, world) that is right after a
step, so that freedom which the design leaves ("refused as busy, or detached first") stands here as two
entries, and everything else is a defect. A world is never changed; a step makes new ones. `view(world)`
is what can be seen of a world from outside. A walk holds all worlds that explain what it has seen, and
has found a difference when none is left. There is no input or output here.

Claims are known by UID, as in "c0.2"; "c0" is the name of its object. A step whose subject does not
exist in a world changes nothing and has the answer SKIPPED, so any part of a list of steps is one, too.

Receive queues are shares of one device. A share has a label of its own, and each claim others; what claims
compete for is their number. Which queue a share has is not said here. Where the kernel leases queues, a row's
`at` is the sandbox whose interface has leased it, and the lease ends with that interface, not with a detach.

A port and its virtual functions are devices, too. A claim gets the whole port or functions of it, never both.

The kernel can take devices away, and give them back. A device that is missing stays with its claim and its sandbox.

Where claims make bonds, a claim has at least two devices, and is prepared and attached only with all of them.
"""
import functools
import itertools
from dataclasses import dataclass, field, replace

OK, REFUSED, UNASKED, SKIPPED = "ok", "refused", "unasked", "skipped"  # UNASKED: no plugin was connected
HOST, GONE = "host", "gone"  # where a device is, besides a sandbox's label; GONE: no link of it exists
UNSURE = "?"  # in a view: it is held, and that is all that can be said of it
BEYOND = "beyond "  # followed by a sandbox's label: in a namespace that only this pod can enter
RESTARTS = ("statd", "nrihookd")  # whose restart has statd and the runtime compare their sandboxes
HOLDS, FREES = "holds", "frees"


@dataclass(frozen=True)
class Claim:
    """A ResourceClaim's object; devices and pods are its allocation and reservedFor."""
    uid: str
    devices: tuple
    pods: tuple
    legible: bool = True
    elsewhere: bool = False  # its devices are another node's, which have the same names


@dataclass(frozen=True)
class Row:
    """An allocation: a prepared device."""
    uid: str
    pod: str
    at: str
    sandbox: str = None  # it is attached to
    spoilt: bool = False  # the pod has overwritten its mark
    fresh: bool = True  # it has been in no sandbox since the pod has it
    leaving: bool = False  # it could not be freed at once, and is in the background
    stuck: bool = False  # its manager cannot free it
    unclean: object = False  # it was to be freed and was not, which is a fault; UNSURE: it may have been
    held: bool = False  # since a boot, after which only the kubelet has called: its prepare must set it up again
    members: int = 0  # of its bond; 0: it is in none


@dataclass(frozen=True)
class Sandbox:
    pod: str
    listed: bool = True  # by the runtime; else it has ended without a word
    late: bool = False  # its pod was given devices, or another sandbox, when it was there already
    ending: bool = False  # its namespace has no name any more: only who has it open holds it
    bare: bool = False  # the runtime no longer says which namespaces it has


@dataclass(frozen=True)
class World:
    physical: bool  # devices exist without a claim and come back to the host; else they end where they are
    claims: dict = field(default_factory=dict)  # name -> Claim
    rows: dict = field(default_factory=dict)  # device -> Row
    sandboxes: dict = field(default_factory=dict)  # label -> Sandbox
    commands: frozenset = frozenset()  # of netclaim-run; each is a pod and a sandbox of the same label
    legible: bool = True  # the API answers
    vague: frozenset = frozenset()  # UIDs whose status may be of before: it changed while the API was away
    broken: frozenset = frozenset()  # UIDs whose record was damaged
    n_queues: int = 0  # that can be had at once; 0: devices are no queues
    leases: bool = False  # queues are leased to the pods' interfaces
    by_cni: bool = False  # Multus has a CNI plugin move the devices, and netclaim none
    carrier: object = True  # of the queues' port, or the children's parent; UNSURE: it has one again, and the fault may still be shown
    parts: dict = field(default_factory=dict)  # virtual function -> its port, if claims can have either
    absent: frozenset = frozenset()  # devices that no claim can be given: ports that no pool offers, functions that were removed
    resets: bool = False  # the adapter can be reset
    in_pod: bool = False  # links are made in the pod, so a device that is on the host has none
    bonds: bool = False  # the devices of a claim are one bond
    verifies: bool = False  # the manager notices a link that is not in its pod, and statd attaches it again
    loss: str = None  # what the kernel has taken: "parent", "functions" or "driver"
    missing: tuple = ()  # the devices that have gone with it

    def __hash__(self):
        return hash((*self.claims.values(), *self.rows.values(), *self.sandboxes.values(), self.vague))

    def put(self, table, key, value):
        """With one entry of a table changed, or without it if value is None."""
        entries = {k: v for k, v in getattr(self, table).items() if k != key}
        return replace(self, **{table: dict(sorted({**entries, key: value}.items())) if value else entries})

    def row(self, device, **changes):
        return self.put("rows", device, replace(self.rows[device], **changes))

    def rows_of(self, **wanted):
        return {d: r for d, r in self.rows.items() if all(getattr(r, k) == v for k, v in wanted.items())}

    def rows_of_name(self, name):
        return {d: r for d, r in self.rows.items() if name_of(r.uid) == name}

    @property
    def end(self):
        """Where a link is whose sandbox's namespace has ended, or which was detached."""
        return HOST if self.physical else GONE

    def written(self, uid):
        """The status of this claim changes now."""
        claim = self.claims.get(name_of(uid))
        seen = self.legible and claim is not None and claim.uid == uid and claim.legible
        return replace(self, vague=self.vague - {uid} if seen else self.vague | {uid})


class AnyOf(tuple):
    """In a view: each of these lists is right."""


def name_of(uid):
    return uid.split(".")[0]


def status_suffices(world, uid):
    """Whether what is prepared could be restored from the claim's status, if its record were lost."""
    claim, rows = world.claims.get(name_of(uid)), world.rows_of(uid=uid)
    return world.legible and all(c.legible for c in world.claims.values()) and claim and claim.uid == uid and \
        uid not in world.vague and set(claim.devices) == set(rows) and not claim.elsewhere and \
        all((row.pod,) == claim.pods and row.at in (HOST, row.sandbox) for row in rows.values())


def has_device(world, uid, device):
    """Whether the claim's object may still have the device on this node."""
    claim = world.claims.get(name_of(uid))
    return claim and (not claim.legible or claim.uid == uid and not claim.elsewhere and device in claim.devices)


def may_boot(world):
    """Whether it can be said what the claims' status has. Only links that end with the boot are simulated."""
    def is_plain(claim):
        rows = world.rows_of(uid=claim.uid)
        return claim.legible and claim.uid not in world.vague and (not rows or claim.elsewhere or status_suffices(world, claim.uid))
    return not (world.physical or world.n_queues or world.by_cni or world.commands or world.broken) and world.legible and \
        all(map(is_plain, world.claims.values())) and \
        not any(row.leaving or row.stuck or is_a_commands(row) or row.at.startswith(BEYOND) for row in world.rows.values())


def functions_of(world, port):
    return {part for part, whole in world.parts.items() if whole == port}


def are_free(world, devices):
    """Whether one claim can be given all of these."""
    taken = {*world.rows, *devices}
    return not any(device in world.rows or device in world.absent or device in world.missing or world.parts.get(device) in taken or
                   functions_of(world, device) & taken for device in devices)


def lacks_member(world, row):
    return row.members > len(world.rows_of(uid=row.uid))


def listed(world, sandbox):
    return sandbox in world.sandboxes and world.sandboxes[sandbox].listed


def lives(world, sandbox):
    return sandbox in world.commands or listed(world, sandbox) and not world.sandboxes[sandbox].ending


def is_a_commands(row):
    """Of which the runtime knows nothing."""
    return row.pod == name_of(row.uid)


def begun(world, step):
    """What has happened of a step before anybody is asked."""
    if step["do"] != "stop" or not step.get("early") or not listed(world, step["sandbox"]):
        return world
    return world.put("sandboxes", step["sandbox"], replace(world.sandboxes[step["sandbox"]], ending=True))


def chain(worlds, function):
    """Goes on from each world that a step before has ended in with OK; those refused stay so."""
    for answer, world in worlds:
        if answer == OK:
            yield from function(world)
        else:
            yield answer, world


def in_turn(world, items, function):
    """function(world, item) for one item after the other; what fails does not keep the others back, and
    then all of it is refused."""
    found = {(OK, world)}
    for item in items:
        found = {(REFUSED if REFUSED in (before, answer) else OK, w)
                 for before, v in found for answer, w in function(v, item)}
    return found


def between(before, after):
    """Every world in which some of the rows have changed, and others not yet, or are only in no sandbox any more."""
    devices = [d for d in {**before.rows, **after.rows} if before.rows.get(d) != after.rows.get(d)]
    for chosen in itertools.product(*(stages(before, after, device) for device in devices)):
        world = after
        for device, row in zip(devices, chosen):
            world = world.put("rows", device, row)
        yield world


def stages(before, after, device):
    old, new = before.rows.get(device), after.rows.get(device)
    if before.n_queues and old and new:
        return {replace(row, sandbox=sandbox, at=at) for row in (old, new) for sandbox in (old.sandbox, new.sandbox, None)
                for at in (old.at, new.at)}
    if old and old.sandbox and not old.at.startswith(BEYOND) and (not new or new.sandbox != old.sandbox):
        return old, new, replace(old, sandbox=None, at=HOST if old.at == HOST else before.end, spoilt=False, fresh=False)
    return old, new


# --- taking back and handing over -----------------------------------------------------------------------


def detach(world, device):
    """The device leaves its sandbox."""
    row = world.rows.get(device)
    if not row or not row.sandbox:
        yield OK, world
    elif world.n_queues:
        yield OK, world.row(device, sandbox=None)
    elif device in world.missing:
        yield OK, world.row(device, sandbox=None)
        if world.loss == "driver":  # its settings cannot be restored yet
            yield REFUSED, world.row(device, unclean=row.unclean or UNSURE)
    elif row.at.startswith(BEYOND):
        yield OK, world.row(device, sandbox=None)
        yield REFUSED, world.row(device, unclean=row.unclean or UNSURE)
    else:
        yield OK, world.row(device, sandbox=None, at=HOST if row.at == HOST else world.end, spoilt=False)
        if row.spoilt and not world.physical:  # such a link looks like one of the pod's own
            yield REFUSED, world


def late(world, pods):
    """What is known of the sandboxes of these pods may be of before."""
    for label, box in world.sandboxes.items():
        if box.pod in pods:
            world = world.put("sandboxes", label, replace(box, late=True))
    return world


def release(world, device, recovers=False):
    """The device is detached and freed, and its row is forgotten. Else it has a fault, unless that will pass by itself.
    recovers: a device that cannot be freed is set up again, as in an unprepare. Otherwise statd goes on freeing it."""
    if device in world.rows:
        world = late(world, {world.rows[device].pod})

    def free(w):
        row = w.rows.get(device)
        if row and row.stuck:
            is_away = device in w.missing or row.at.startswith(BEYOND)
            yield REFUSED, w.row(device, unclean=True, leaving=row.leaving or is_away or not recovers)
            return
        if row and is_leased(w, row):
            yield REFUSED, w.row(device, leaving=row.leaving or not recovers)
            return
        if row and (row.at.startswith(BEYOND) or device in w.missing and w.loss == "driver"):
            yield REFUSED, w.row(device, leaving=True)
        if row and recovers and row.at.startswith(BEYOND) and not w.physical:
            yield REFUSED, w.row(device, unclean=True, at=HOST)  # its link is made anew
        if not row or not row.at.startswith(BEYOND) or not w.physical:
            yield OK, w.put("rows", device, None)
    for answer, w in chain(detach(world, device), free):
        yield answer, w.row(device, unclean=w.rows[device].unclean or UNSURE) if answer == REFUSED else w


def made_anew(world, device):
    """A device that was not clean is, if its link had gone and is made again."""
    return {"unclean": world.rows[device].unclean and UNSURE}


def attach(world, label):
    """All devices of the sandbox's pod come into it, or none. They leave an older sandbox first."""
    box = world.sandboxes[label]
    rows = world.rows_of(pod=box.pod)
    older = [d for d, r in rows.items() if r.sandbox not in (None, label)]
    if world.by_cni:
        yield OK, world
        return
    if partial := [row for row in rows.values() if lacks_member(world, row)]:
        yield REFUSED, world
        if any(row.sandbox != label for row in partial):
            return

    def give(w):
        if w.n_queues:
            yield from lease(w, label)
            return
        missing = [d for d in rows if w.rows[d].sandbox != label or w.rows[d].at != label]
        done = w
        for device in missing:
            done = done.row(device, sandbox=label, at=label, spoilt=False, fresh=False, **made_anew(w, device))
        unreachable = [d for d in missing if w.rows[d].at.startswith(BEYOND)]
        odd = unreachable or any(w.rows[d].sandbox == label for d in missing) or w.rows_of(spoilt=True)
        lost = [d for d in missing if d in w.missing]
        if not lost and (not unreachable or not w.physical):
            yield OK, done
        if all(w.rows[d].sandbox == label for d in missing):
            yield OK, w  # all are in it, as far as anybody can know
        if odd or lost:
            back = w
            for device in missing:
                row = w.rows[device]
                if device in lost and row.sandbox == label:
                    continue
                back = back.row(device, at=row.at if row.at.startswith(BEYOND) else w.end, sandbox=None, fresh=False,
                                **made_anew(w, device))
            yield from ((REFUSED, v) for v in between(w, back))
    yield from chain(in_turn(world, older, detach), give)
    if any(row.leaving for row in rows.values()):
        yield REFUSED, world
    if box.bare and any(row.sandbox != label or row.unclean for row in rows.values()):
        yield REFUSED, world  # only the record of an attached device has the namespace's path
    if any(row.uid in world.broken for row in rows.values()):
        yield from ((answer, world) for answer in (OK, REFUSED))


def is_leased(world, row):
    return world.leases and lives(world, row.at)


def lease(world, label):
    """The interface of the sandbox leases the queues of its pod, one after the other, up to one that another
    interface has still."""
    rows = world.rows_of(pod=world.sandboxes[label].pod)
    missing = [d for d, r in rows.items() if (r.sandbox, r.at) != (label, label if world.leases else HOST)]
    taken = [d for d in missing if is_leased(world, rows[d]) and rows[d].at != label]
    if not taken:
        for device in missing:
            world = world.row(device, sandbox=label, at=label, fresh=False)
        yield OK, world
        return
    begun_with = [d for d in missing if d not in taken]
    for chosen in itertools.product((False, True), repeat=len(begun_with)):
        w = world
        for device in itertools.compress(begun_with, chosen):
            w = w.row(device, sandbox=None, at=label, fresh=False)
        yield REFUSED, w


def synchronize(world):
    """The runtime's list arrives at statd: sandboxes that are not in it are over, and those whose pods
    lack devices are given them late, unless another sandbox of the pod has them. Nobody waits for an answer."""
    ended = [d for d, r in world.rows.items()
             if r.sandbox and not listed(world, r.sandbox) and not is_a_commands(r)]
    lacking = [label for label, box in world.sandboxes.items() if box.listed and world.rows_of(pod=box.pod) and
               all(row.sandbox in (None, label) or not listed(world, row.sandbox)
                   for row in world.rows_of(pod=box.pod).values())]
    for label in lacking:
        box = world.sandboxes[label]
        if any(world.sandboxes[other].pod == box.pod for other in lacking if other != label):
            world = world.put("sandboxes", label, replace(box, late=True))
    for order in itertools.permutations(lacking):
        found = {w for _, w in in_turn(world, ended, detach)}
        for label in order:
            unreachable = set() if lives(world, label) else found
            found = {v for w in found for _, v in attach(w, label)} | unreachable
        yield from found


# --- steps of the API ------------------------------------------------------------------------------------


def publish(world, uid, devices, pods, **_addresses):
    """An object is made, or takes the place of another of its name."""
    yield OK, world.put("claims", name_of(uid), Claim(uid, tuple(devices), tuple(pods)))


def edit(world, name, **changes):
    """Reserved for other pods, allocated anew on this node or on another one, torn, or whole again."""
    claim = world.claims.get(name)
    if not claim:
        yield SKIPPED, world
        return
    for key in {"devices", "pods"} & set(changes):
        changes[key] = tuple(changes[key])
    yield OK, world.put("claims", name, replace(claim, **changes))


def entry(world, name):
    """Another driver writes an entry of its own into the claim's status: it is not ours to understand."""
    yield (OK if name in world.claims else SKIPPED), world


def delete(world, name):
    yield (OK if name in world.claims else SKIPPED), world.put("claims", name, None)


def api(world, legible):
    yield OK, replace(world, legible=legible)


def written(world):
    """No claim's status is due any more."""
    if world.legible and all(claim.legible for claim in world.claims.values()):
        yield OK, replace(world, vague=frozenset())
    else:
        yield SKIPPED, world


# --- steps of the kubelet --------------------------------------------------------------------------------


def prepare(world, uid):
    claim = world.claims.get(name_of(uid))
    held = world.rows_of(uid=uid)
    if not world.legible or claim and not claim.legible:
        yield REFUSED, world
        if held:
            yield OK, world
        return
    pods = claim.pods if claim and claim.uid == uid and not claim.elsewhere else ()
    if len(pods) > 1:  # the others wait for the pod that has its devices
        pods = [pod for pod in pods if any(row.pod == pod for row in held.values())]
    if len(pods) != 1 or uid in world.broken:
        yield REFUSED, world
    for pod in pods:
        yield from prepare_for(world, claim, pod)


def evict(world, uid, devices):
    """Frees what the claims in the way of these devices have lost, and no pod uses."""
    def is_unused(row):
        return row.uid != uid and not (row.sandbox or world.by_cni or is_a_commands(row))
    near = {*devices, *map(world.parts.get, devices), *(part for d in devices for part in functions_of(world, d))}
    holders = {row.uid for d, row in world.rows.items() if is_unused(row) and (world.n_queues or d in near)}
    lost = [d for d, row in world.rows.items() if row.uid in holders and is_unused(row) and not has_device(world, row.uid, d)]
    for _, w in in_turn(world, lost, release):
        for device in lost:
            w = w.written(world.rows[device].uid)
        yield w


def prepare_for(world, claim, pod):
    held = world.rows_of(uid=claim.uid)
    surplus = [d for d in held if d not in claim.devices]
    members = len(claim.devices) if world.bonds else 0
    if world.bonds and (set(held) != set(claim.devices) or any(r.members != members for r in held.values())):
        # a member that is being freed may be set up again without that, as any other device
        others = [d for d, r in held.items() if d in surplus or not r.leaving]
        if len(others) < len(held):
            yield from prepare_without(world, claim, pod, others)
        surplus = list(held)
    yield from prepare_without(world, claim, pod, surplus)


def prepare_without(world, claim, pod, surplus):
    """surplus: the devices that are freed first."""
    uid, held = claim.uid, world.rows_of(uid=claim.uid)
    members = len(claim.devices) if world.bonds else 0
    moving = [d for d, r in held.items() if d not in surplus and r.pod != pod]

    def follow(w):
        if any(w.rows[d].sandbox for d in moving):
            yield REFUSED, w
        for answer, v in in_turn(w, moving, detach):
            for device in moving if answer == OK else ():
                v = v.row(device, pod=pod, fresh=True)
            yield answer, late(v, {held[d].pod for d in moving})

    def set_up(w, may_evict=True):
        fresh = [d for d in claim.devices if d not in w.rows_of(uid=uid)]
        if len(claim.pods) > 1 and not w.rows_of(uid=uid):  # it was allocated anew, so no pod is the first
            yield REFUSED, w
            return
        if not are_free(w, fresh) or w.n_queues and len(w.rows) + len(fresh) > w.n_queues:
            may_refuse = not may_evict or w.broken or w.rows_of(leaving=True)
            if may_refuse:
                yield REFUSED, w
            for v in evict(w, uid, claim.devices) if may_evict else ():
                if may_refuse:
                    yield REFUSED, v
                yield from set_up(v, False)
            return
        if members == 1:
            yield REFUSED, w
            return
        if w.absent.union(w.missing).intersection(w.rows_of(uid=uid)):  # refused if it is only held
            yield REFUSED, w
        for device in w.rows_of(uid=uid, held=True):
            w = w.row(device, at=HOST, held=False)
        if fresh or moving:
            w = late(w, {pod})
        again = w.rows_of(uid=uid, leaving=True)  # unless it was not being freed
        for device in again:
            w = w.row(device, leaving=False, unclean=UNSURE, members=members)
        for device in fresh:
            w = w.put("rows", device, Row(uid, pod, HOST, members=members))
        w = w.written(uid) if fresh or surplus else w
        yield OK, w
        for device in again if w.by_cni else ():
            w = w.row(device, at=HOST)  # a new link, and the pod keeps the other
            yield OK, w
    found = list(chain(chain(in_turn(world, surplus, release), follow), set_up))
    yield from found
    # what it may let go of before it is refused is not said
    yield from ((REFUSED, v) for answer, w in found if answer == REFUSED for v in between(world, w))


def unprepare(world, uid):
    held = world.rows_of(uid=uid)
    for answer, w in in_turn(world, held, functools.partial(release, recovers=True)):
        yield answer, replace(w.written(uid) if held else w, broken=w.broken - {uid})
    if uid in world.broken:
        yield REFUSED, world


def rescue(world, device):
    """What kept the device from being freed is corrected, and then what statctl advises is done."""
    row = world.rows.get(device)
    if not row or is_a_commands(row):
        yield SKIPPED, world
        return
    world = world.row(device, stuck=False)
    if row.unclean is not True:
        yield OK, world
    if row.unclean:
        yield from unprepare(world, row.uid)
    if row.leaving:  # it is freed when its manager is restarted
        yield OK, world.put("rows", device, None)


# --- steps of the runtime --------------------------------------------------------------------------------


def run(world, pod, sandbox):
    """RunPodSandbox. A sandbox that is refused ends at once."""
    if sandbox in world.sandboxes:
        yield SKIPPED, world
        return
    there = late(world, {pod}).put("sandboxes", sandbox, Sandbox(pod))
    for answer, w in attach(there, sandbox):
        yield answer, w if answer == OK else w.put("sandboxes", sandbox, None)
    yield from ((UNASKED, w) for w in synchronize(there))


def slow(world, pod, sandbox):
    """RunPodSandbox, with a manager that takes longer than the runtime waits. The sandbox stands, whatever becomes of
    the attach."""
    for answer, w in run(world, pod, sandbox):
        yield answer, w
        if answer == REFUSED:
            yield from ((OK, v) for _, v in attach(late(world, {pod}).put("sandboxes", sandbox, Sandbox(pod, late=True)), sandbox))


def update(world):
    """The runtime is updated, and omits the namespaces of the sandboxes that exist."""
    for label, box in world.sandboxes.items():
        world = world.put("sandboxes", label, replace(box, bare=True))
    yield from restart(world, "nrihookd")


def create(world, sandbox, claims=()):
    """CreateContainer: only where all devices of the pod are, or have been when its sandbox started.
    claims: names of those that the container is given, of which another pod may be the user now."""
    if not listed(world, sandbox):
        yield SKIPPED, world
        return
    if world.by_cni:
        yield from ((answer, world) for answer in (OK, UNASKED))
        return
    box = world.sandboxes[sandbox]
    given = {name: world.rows_of_name(name) for name in claims}
    # beside a claim of the pod, another of that name is one that was deleted and is still held
    others = {d: r for rows in given.values() if all(r.pod != box.pod for r in rows.values()) for d, r in rows.items()}
    if not all(given.values()):  # unless the container of before has been given it
        yield OK, world
        yield REFUSED, world
    elif any(row.sandbox or row.fresh for row in others.values()):
        yield REFUSED, world
    else:
        taken = world
        for device in others:
            taken = taken.row(device, pod=box.pod)
        yield from attach(taken, sandbox)
        if others:  # whether it has left its sandbox is not known of each that is in none
            yield REFUSED, world
    yield from ((UNASKED, w) for w in synchronize(world))
    if box.late:  # a kubelet would not ask
        yield OK, world
        yield REFUSED, world


def stop(world, sandbox, early=False):
    """StopPodSandbox and RemovePodSandbox. early: its namespace loses its name before."""
    if not listed(world, sandbox):
        yield SKIPPED, world
        return
    world = begun(world, {"do": "stop", "sandbox": sandbox, "early": early})
    box = world.sandboxes[sandbox]
    for answer, w in in_turn(world, world.rows_of(sandbox=sandbox), detach):
        yield answer, w.put("sandboxes", sandbox, None if answer == OK else replace(box, late=True))
        if answer != OK:  # the answer came before the failure
            yield OK, w.put("sandboxes", sandbox, replace(box, listed=False))
    # found in the list, without a notification
    gone = world.put("sandboxes", sandbox, replace(box, listed=False))
    for answer, w in in_turn(gone, gone.rows_of(sandbox=sandbox), detach):
        yield UNASKED, w
    yield UNASKED, gone


def vanish(world, sandbox):
    """It is over, and the runtime does not say so. What holds its namespace open is statd alone."""
    if not listed(world, sandbox):
        yield SKIPPED, world
        return
    box = world.sandboxes[sandbox]
    yield OK, world.put("sandboxes", sandbox, replace(box, listed=False))


# --- steps of netclaim-run -------------------------------------------------------------------------------


def launch(world, command, devices):
    """It asks for these devices, for a command."""
    if command in world.commands:
        yield SKIPPED, world
    elif world.by_cni or not are_free(world, devices) or world.bonds and len(devices) == 1:
        yield REFUSED, world
    else:
        world = replace(world, commands=world.commands | {command})
        for device in devices:
            world = world.put("rows", device, Row(f"{command}.0", command, command, command, fresh=False))
        yield OK, world


def finish(world, command, **_how):
    """It ends, and its devices are free."""
    if command not in world.commands:
        yield SKIPPED, world
        return
    world = replace(world, commands=world.commands - {command})
    for answer, w in in_turn(world, world.rows_of(pod=command), detach):
        if answer == REFUSED:  # statd goes on trying
            yield OK, leave(w, f"{command}.0")
    for device in world.rows_of(pod=command):
        world = world.put("rows", device, None)
    yield OK, world


def returned(world):
    """No device is left of commands that have ended."""
    for device, row in world.rows.items():
        if is_a_commands(row) and row.pod not in world.commands:
            world = world.put("rows", device, None)
    yield OK, world


# --- steps of the pod: root in its own namespace ---------------------------------------------------------


def spoil(world, device, how, **_more):
    """It renames its link, changes its MAC address, MTU or mark, or moves or deletes it."""
    row = world.rows.get(device)
    if not row or is_a_commands(row) or row.at != row.sandbox or not lives(world, row.sandbox):
        yield SKIPPED, world
    elif how == "move":
        yield OK, world.row(device, at=BEYOND + row.sandbox)
    elif how == "delete":
        yield (SKIPPED, world) if world.physical else (OK, world.row(device, at=GONE))
    else:
        yield OK, world.row(device, spoilt=row.spoilt or how == "mark")


def bury(world, sandbox):
    """The namespace of the pod's own making ends."""
    found = {world}
    for device in world.rows_of(at=BEYOND + sandbox):
        found = {w.row(device, at=world.end, **left) for w in found for left in ({}, {"sandbox": None})}
        if world.physical and world.verifies:  # its link appears on the host, which ends no sandbox
            found = {repaired(w, device) for w in found if w.rows[device].sandbox == world.rows[device].sandbox}
    yield from (((SKIPPED if w is world else OK), w) for w in found)


# --- devices ---------------------------------------------------------------------------------------------


def is_due_in_sandbox(world, row):
    """Whether its sandbox runs, and no detach may have begun."""
    return row.sandbox and lives(world, row.sandbox) and not row.unclean


def repaired(world, device):
    """The device can be attached again. If it need not be, with_repairs() has the outcomes."""
    row = world.rows[device]
    return world.row(device, at=row.sandbox, spoilt=False) if is_due_in_sandbox(world, row) else world


def lose(world, what, devices, away=None, returns=False):
    """The kernel takes these devices, with their parent or driver, or as functions that are removed.
    away: a daemon that is killed before, and started afterwards. returns: they are back by then."""
    if world.missing:
        yield SKIPPED, world
        return
    world = without_missing(replace(world, loss=what, missing=tuple(devices)))
    if returns:
        yield from regain(world, away)
    else:
        yield from restart(world, away)


def regain(world, away=None):
    """The devices are back, and each pod that runs has its own again."""
    if not world.missing:
        yield SKIPPED, world
        return
    devices = [d for d in world.missing if d in world.rows]
    world = replace(world, loss=None, missing=(), carrier=UNSURE if world.loss == "parent" else world.carrier)  # it is new, and down
    for device in devices:
        at = world.end if world.rows[device].sandbox else HOST
        world = repaired(world.row(device, at=at, **made_anew(world, device)), device)
    yield from restart(world, away)


def without_missing(world):
    for device in world.missing:
        world = world.row(device, at=GONE, spoilt=False) if device in world.rows else world
    return world


def jam(world, device):
    """From now on its manager cannot free the device of a claim."""
    if device not in world.rows or is_a_commands(world.rows[device]):
        yield SKIPPED, world
    else:
        yield OK, world.row(device, stuck=True)


def carrier(world, there):
    """The port of the queues loses its carrier, or has it again."""
    yield OK, replace(world, carrier=there and (world.carrier or UNSURE))


def reset(world, seconds):
    """The adapter begins a short reset, which the next steps meet. It changes no outcome."""
    yield OK, world


def offer(world, ports):
    """From now on pools offer ports, too, or no longer: statd reads its configuration when it starts."""
    yield from restart(lacking(world, world.parts.values(), ports), "statd")


def functions(world, there):
    """All virtual functions are removed, or made anew, and the manager is restarted."""
    yield from restart(lacking(world, world.parts, there), "manager")


def lacking(world, devices, there):
    return replace(world, absent=world.absent - {*devices} if there else world.absent | {*devices})


def cni(world, command, device, sandbox):
    """Multus has a plugin move a prepared device into a sandbox (ADD) or out of it (DEL)."""
    row = world.rows.get(device)
    source, target = (HOST, sandbox) if command == "ADD" else (sandbox, HOST)
    moves = row and row.at == source and lives(world, sandbox)
    if moves:
        yield OK, world.row(device, at=target)
    if not moves or row.leaving:
        yield SKIPPED, world


# --- daemons ---------------------------------------------------------------------------------------------


def restart(world, daemon, **_how):
    """Ended by SIGTERM or SIGKILL, and started anew."""
    if daemon == "manager" and world.carrier:
        world = replace(world, carrier=True)
    if daemon not in RESTARTS:
        yield OK, world
        return
    found = {world}
    for device, row in world.rows.items() if daemon == "statd" else ():
        if row.sandbox and not lives(world, row.sandbox):
            # the last descriptor of its namespace is closed
            end = row.at if row.at.startswith(BEYOND) or row.at == HOST else world.end
            found = {w.row(device, at=end, sandbox=None) for w in found} | {w.row(device, at=end) for w in found}
        elif row.sandbox and not world.n_queues and device not in world.missing and (row.spoilt or row.at != row.sandbox):
            found |= {w.row(device, sandbox=None) for w in found}
    for w in found:
        yield from ((OK, v) for v in synchronize(w))
        if w is not world:
            yield OK, w


def boot(world):
    """The node starts again. Its sandboxes and links have ended, and it holds what the claims' status says of it."""
    rows = {device: Row(row.uid, row.pod, GONE, held=True) for device, row in world.rows.items()
            if has_device(world, row.uid, device)}
    yield OK, replace(world, rows=rows, sandboxes={})


def without(world, step):
    """A sandbox or a container starts while statd is away, which comes back afterwards. Pods without a device
    are not kept waiting for it."""
    pod = step["pod"] if "pod" in step else world.sandboxes.get(step["sandbox"], Sandbox("")).pod
    rows = {} if world.by_cni else world.rows_of(pod=pod)
    found = {(answer, w) for answer, w in after(world, step) if answer in (SKIPPED, UNASKED) or not rows}
    if (rows or step.get("claims")) and {SKIPPED} != {answer for answer, _ in found}:
        found.add((REFUSED, world))
        unsure_of = world.sandboxes.get(step["sandbox"], Sandbox(pod)).late
        given = [world.rows_of_name(name) for name in step.get("claims", ())]
        known = all(named and set(named) <= set(rows) for named in given)
        if unsure_of or known and all(row.sandbox == step["sandbox"] for row in rows.values()):
            found.add((OK, world))
    for answer, w in found:
        yield from ((answer, v) for _, v in restart(w, "statd"))


def damage(world, uid, **_how):
    """The record of a claim is cut or overwritten while statd is away."""
    if not world.rows_of(uid=uid):
        yield SKIPPED, world
        return
    hurt = doubtful(replace(world, broken=world.broken | {uid}))
    yield from restart(hurt, "statd")


def starved(world, step, at, left):
    """A step in which statd comes to where it can open no descriptor. It may lose a peer, which comes back."""
    whole = set(after(world, step))
    skipped = {SKIPPED} == {answer for answer, _ in whole}
    for answer, w in whole if skipped else whole | set(in_vain(world, step)):
        yield answer, w
        yield from ((answer, v) for v in synchronize(w))


def failing(world, step, at, error):
    """The at-th request that the manager makes to the kernel during a step fails. The answer is the step's, and whether
    there were so many requests. A repair is tried again until it succeeds."""
    whole = set(after(world, step))
    yield from (((answer, came), w) for answer, w in whole for came in (False, True))
    if {SKIPPED} == {answer for answer, _ in whole}:
        return
    for answer, w in set(in_vain(doubtful(world), step)):
        yield from (((answer, True), v) for v in half_done(doubtful(w), step))


def half_done(world, step):
    """As it is, and with one device whose detach has failed after its link has left, or whose free has failed."""
    yield world
    for device, row in world.rows.items():
        if row.sandbox and row.at == row.sandbox:
            yield world.row(device, at=world.end, spoilt=False)
        elif not row.sandbox and step["do"] in ("prepare", "unprepare"):
            yield world.row(device, leaving=True)


# --- several things at a time ----------------------------------------------------------------------------


def during(world, outer, inner, at):
    """While a message of the outer step is held back, the inner ones begin. As if they had come one after
    the other, in whatever order; any of them may be refused as busy."""
    steps = [outer, *inner]
    for order in itertools.permutations(range(len(steps))):
        found = {((None,) * len(steps), world)}
        for number in order:
            found = {(answers[:number] + (answer,) + answers[number + 1:], v)
                     for answers, w in found
                     for answer, v in {*after(w, steps[number]), *in_vain(w, steps[number])}}
        yield from found


def in_vain(world, step):
    """Refused, and nothing or some of it has happened."""
    world = begun(world, step)
    if step["do"] in ("prepare", "unprepare", "create", "stop"):
        yield REFUSED, world
    if step["do"] == "run":
        yield from ((REFUSED, v) for v in not_undone(world, step))
    if step["do"] in ("launch", "finish"):
        yield from not_returned(world, step)
    for answer, w in after(world, step) if step["do"] == "prepare" else ():
        if answer == OK:  # what it has set up is undone, what it has let go of is not
            held = replace(w, rows={d: row for d, row in w.rows.items() if d in world.rows_of(uid=row.uid)})
            yield from ((REFUSED, v) for v in between(world, held))
    for device, row in world.rows_of(sandbox=None).items() if step["do"] == "prepare" else ():
        if not is_a_commands(row) and not has_device(world, row.uid, device):  # its free has begun, and goes on
            yield REFUSED, world.row(device, leaving=True)
    for answer, w in after(world, step) if step["do"] == "stop" else ():
        if answer == OK:
            there = late(replace(w, sandboxes=world.sandboxes), {world.sandboxes[step["sandbox"]].pod})
            yield from ((REFUSED, v) for v in between(world, there))
    for answer, w in after(world, step) if step["do"] in ("run", "create", "unprepare") else ():
        if answer != SKIPPED:
            sandboxes = {label: box for label, box in w.sandboxes.items() if label in world.sandboxes}
            for v in between(world, replace(w, sandboxes=sandboxes)):
                yield REFUSED, settle_attached(world, v)
                if step["do"] == "unprepare":
                    yield REFUSED, leave(settle_attached(world, v), step["uid"])
                yield REFUSED, replace(settle_attached(world, v), broken=world.broken)


def not_returned(world, step):
    """A command has ended or got nothing, and statd goes on freeing devices."""
    for answer, w in after(world, step):
        if answer == OK:
            held = w if step["do"] == "launch" else world
            held = leave(replace(held, commands=world.commands - {step["command"]}), f"{step['command']}.0")
            yield (REFUSED if step["do"] == "launch" else OK), held


def not_undone(world, step):
    """Worlds in which some of the devices of a sandbox that was refused are still said to be in it: it has
    ended, and they could not be taken back, or whether they ever were in it is not known."""
    label = step["sandbox"]
    for answer, w in after(world, step):
        devices = [d for d, row in w.rows.items() if row.sandbox == label and answer == OK]
        ended = w.put("sandboxes", label, replace(w.sandboxes[label], listed=False)) if devices else w
        for ways in itertools.product((None, world.end, label), repeat=len(devices)):
            v = ended
            for device, at in zip(devices, ways):
                before = world.rows[device]
                v = v.row(device, at=at or before.at, sandbox=label if at else before.sandbox)
                if at == world.end and before.at == HOST:
                    v = v.row(device, at=HOST)
            if any(ways):
                yield v


def leave(world, uid):
    for device in world.rows_of(uid=uid):
        world = world.row(device, leaving=True)
    return world


def settle_attached(world, v):
    """A sandbox that was not there and is not there has no devices."""
    for device, row in v.rows.items():
        if row.sandbox and row.sandbox not in world.sandboxes and not is_a_commands(row):
            v = v.row(device, sandbox=None, at=world.end)
    return v


def interrupted(world, step, daemon, at):
    """A daemon is killed at the at-th message of a step, and started anew. The answer is the step's, and
    whether the message came."""
    whole = set(after(world, step))
    yield from (((answer, False), w) for answer, w in whole)
    world = begun(world, step)
    outcomes = whole if {SKIPPED} == {answer for answer, _ in whole} else whole | set(in_vain(world, step))
    for answer, w in set(outcomes):
        if answer == OK:  # the answer was lost; the work was done, or some of it
            if step["do"] != "run":
                there = w.sandboxes if step["do"] in ("prepare", "unprepare") else world.sandboxes
                outcomes |= {(REFUSED, v) for v in between(world, replace(w, sandboxes=there))}
            if step["do"] in ("create", "stop"):
                outcomes.add((UNASKED, w))
            if step["do"] == "run":  # the sandbox lives, and what was asked for it goes on
                outcomes |= {(UNASKED, v) for v in between(world, w)}
            if step["do"] == "stop":  # the sandbox ends with its devices in it
                outcomes.add((OK, replace(w, rows=world.rows)))
    for answer, w in outcomes:
        yield from (((answer, True), v) for _, v in restart(w, daemon))
    for _, w in restart(world, daemon):  # the caller's message waited until the daemon was back
        yield from (((answer, True), v) for answer, v in after(w, step))


STEPS = {f.__name__: f for f in (publish, edit, entry, delete, api, written, prepare, unprepare, rescue, run, create, stop,
                                 vanish, launch, finish, returned, spoil, bury, jam, carrier, reset, offer, functions, cni,
                                 lose, regain, slow, update, boot, restart, without, damage, starved, failing, during, interrupted)}
HINDERED = {"starved", "during", "interrupted"}  # steps that something gets in the way of


def is_orphan(world, row):
    """Whether its sandbox has ended, and a write of its status would find the claim deleted."""
    claim = world.claims.get(name_of(row.uid))
    is_gone = not claim or claim.uid != row.uid or claim.elsewhere
    return is_gone and not row.sandbox and (not row.fresh or row.at == GONE) and not is_a_commands(row)


def with_repairs(world):
    """As it is, and with devices that are not in their sandbox attached again, or their detach completed."""
    found = {world}
    for device, row in world.rows.items() if world.verifies else ():
        if not row.sandbox or row.at == row.sandbox or device in world.missing or world.physical and row.at.startswith(BEYOND):
            continue
        ways = [{}, {"at": row.sandbox, "spoilt": False}]
        if world.physical and not is_due_in_sandbox(world, row):
            ways.append({"at": HOST, "sandbox": None, "spoilt": False, "fresh": False})
        found = {w.row(device, **way) for w in found for way in ways}
    return found


def without_orphans(world):
    """As it is, and without the orphans of some claims."""
    found = {world}
    for uid in {row.uid for row in world.rows.values() if is_orphan(world, row)}:
        for w in list(found):
            orphans = [d for d, row in w.rows_of(uid=uid).items() if is_orphan(w, row)]
            found |= {v for _, v in in_turn(w, orphans, release)}
    return found


@functools.lru_cache(maxsize=4096)
def with_background(world):
    """As it is, and as it is after what statd does by itself."""
    return frozenset(u for w in with_repairs(world) for v in without_orphans(w) for u in without_leaving(v))


def without_leaving(world):
    """As it is, and as it is when what is freed in the background is free."""
    uids = sorted({row.uid for row in world.rows_of(leaving=True).values()})
    for chosen in itertools.product((False, True), repeat=len(uids)):
        w = world
        for uid in itertools.compress(uids, chosen):
            w = late(w, {row.pod for row in w.rows_of(uid=uid).values()})
            for device in w.rows_of(uid=uid, stuck=False, leaving=True):
                w = w.put("rows", device, None)
        yield w


def doubtful(world):
    """Any device may have been let go of in vain."""
    for device in world.rows_of(unclean=False):
        world = world.row(device, unclean=UNSURE)
    return world


def without_ended(world):
    """A lease ends with its interface, and a link that a CNI plugin has moved with its namespace."""
    for device, row in world.rows.items() if world.n_queues or world.by_cni else ():
        if row.at not in (HOST, GONE) and not (lives(world, row.at) and (world.leases or world.by_cni)):
            world = world.row(device, at=world.end)
    for device in world.rows_of(at=GONE, sandbox=None, fresh=False) if world.in_pod else ():  # as before its first pod
        world = world.row(device, at=HOST)
    return world


def resynchronized(world):
    """Every world that is right when nrihookd has sent its list again by itself, between two steps."""
    return (without_missing(without_ended(w)) for w in synchronize(world))


def after(world, step):
    """Every (answer, world) that is right."""
    arguments = {key: value for key, value in step.items() if key != "do"}
    hindered, found = step["do"] in HINDERED, set()
    if step["do"] not in ("publish", "edit", "entry", "delete", "api", "prepare", "unprepare"):
        world = replace(world, rows={device: replace(row, held=False) for device, row in world.rows.items()})
    for before in with_background(doubtful(world) if hindered else world):  # all at once: each would double the worlds
        found.update(STEPS[step["do"]](before, **arguments))
    found = {(answer, v) for answer, w in found for v in with_background(doubtful(w) if hindered else w)}
    return {(answer, without_missing(without_ended(w))) for answer, w in found}


# --- what can be seen --------------------------------------------------------------------------------------


def faults(world, devices):
    """Those of devices, which are taints in the ResourceSlices, too."""
    found = {} if world.carrier is True else {f"{device} no-carrier": world.carrier or True for device in devices}
    for device in world.missing:
        found |= {f"{device} {what}": UNSURE for what in ("offer", "no-driver", "not-clean")}
    for device, row in world.rows.items():
        if row.unclean and device not in world.absent and device not in world.missing:
            found[f"{devices[0] if world.n_queues else device} not-clean"] = UNSURE if row.uid in world.broken else row.unclean
    return found


def offers(world, devices):
    """What the scheduler is to know of each device: that it takes all of a port's counters, or one, or that it has none
    to share. Neither a port nor its functions are offered if it could not know that a claim has the other."""
    found = {device: "alone" for device in devices if device not in world.absent}
    for port in {*world.parts.values()}:
        parts = functions_of(world, port) & set(found)
        if functions_of(world, port) & world.absent & set(world.rows):
            found.pop(port, None)
        if port in found:
            found |= {port: f"all of {port}"} | {part: f"1 of {port}" for part in parts}
        elif port in world.rows:
            found = {device: how for device, how in found.items() if device not in parts}
    return found


def view(world, devices):
    """The tables, the places of links, what the claims' status says, and what is offered."""
    rows, places = {}, {}
    for device in world.rows if world.n_queues else devices:
        row = world.rows.get(device)
        rows[device] = row and (row.uid, row.pod, row.sandbox)
        if row and row.uid in world.broken:
            rows[device], places[device] = (row.uid, UNSURE, UNSURE), UNSURE
        elif device in world.missing:
            places[device] = None
        elif not row:
            places[device] = HOST if world.physical else None
        elif row.at == HOST and world.in_pod:
            places[device] = None
        elif row.at == HOST or lives(world, row.at):
            places[device] = row.at
        elif row.at == GONE and not lives(world, row.sandbox):  # or made again for an attach that came to nothing
            places[device] = frozenset({None, HOST})
        else:  # it may be looked into for the last time
            places[device] = frozenset({None, row.at})
    status = {}
    for claim in world.claims.values():
        if world.legible and claim.legible and not claim.elsewhere and claim.uid not in world.vague | world.broken:
            status[claim.uid] = sorted(world.rows_of(uid=claim.uid))
            if leaving := world.rows_of(uid=claim.uid, leaving=True):  # a device that is being freed has no entry
                status[claim.uid] = AnyOf([d for d in status[claim.uid] if d not in gone]
                                          for n in range(len(leaving) + 1) for gone in itertools.combinations(leaving, n))
    held = world.rows.values()
    records = {"claims": sorted({row.uid for row in held}), "pods": [] if world.by_cni else sorted({row.pod for row in held})}
    return {"rows": rows, "places": places, "status": status, "records": None if world.broken else records,
            "faults": faults(world, devices), "offers": None if world.broken or not world.parts else offers(world, devices)}
