#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Puts defects that netclaim once had back into a copy of it, one at a time, and lets the model walk look for each.

    defects.py [--build DIRECTORY] [--seconds 600] [NAME ...]

The defects that the twin walk finds are not put back: its saved walks run against the release that had them.

Prints how long each was looked for. Fails if one is not found.
"""
import argparse
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

ROOT = pathlib.Path(__file__).resolve().parents[2]
if __name__ == "__main__":  # pytest imports this file, and must keep its bytecode
    sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "tests/compat"))


NOT_COPIED = shutil.ignore_patterns(".git", "build", "__pycache__")


@dataclass(frozen=True)
class Defect:
    name: str
    what: str
    changes: tuple  # (file, a part of it that is there once, what was there before it was right)
    manager: str = "dummy"  # of the walk
    shown_by: str = ""  # a part of the difference, where any other would prove nothing
    without: tuple = ()  # kinds of steps that only delay it


DEFECTS = (
    Defect("reserved-for-two", "after a restart a claim that is not reserved for exactly one pod is forgotten", (
        ("statd/allocations/restore.c", "if (s->records.complete && s->broken.n == 0) {", "if (false) {"),
        ("statd/allocations/restore.c", "	if (is_of_ended_command(s, &claim)) {", """
	while (claim.status && claim.status->reserved_for.n != 1 &&
		table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim.metadata->uid)) {
		cleanup_free char *key = xstrdup(
			table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim.metadata->uid)->key);
		(void)table_delete(s->tables.allocations, key);
	}
	if (is_of_ended_command(s, &claim)) {"""))),
    Defect("out-of-turn", "a claim follows its new pod while its devices still leave the one before", (
        ("statd/state_machine/queue.c", "		g->n_behind += turn->claim->queue != NULL;\n", ""),
        ("statd/state_machine/queue.c", "		assert(claim->queue == turn);\n", ""))),
    Defect("allocated-anew", "a claim that is allocated anew keeps its earlier devices for ever", (
        ("statd/plan/claim_plan.c", "		strlist_add(&plan->stale, key.data);\n", ""),)),
    Defect("known-by-its-object", "after a restart the API's objects alone say what is prepared", (
        ("statd/store/record.c", "*ret_other = strncmp(id.data, r->boot_id, BOOT_ID_SIZE - 1) != 0;", "*ret_other = true;"),)),
    Defect("half-freed", "a device whose free has failed half way is prepared again, without its port's settings", (
        ("statd/steps/step_setup.c", "	if (a->can_stay && a->before == STATE_HELD)\n		row.state.v = STATE_HELD;\n",
         "	if (a->can_stay)\n		row.state.v = state_if_kept(a);\n"),
        ("statd/goals/unprepare.c", "if (a->can_stay && a->before == STATE_PREPARED) {", "if (false) {")),
        "mlx5", "is prepared and Ready, but its port has",
        ("lose", "during", "starved", "interrupted", "restart", "run", "slow", "command", "jam")),
    Defect("lost-with-its-parent", "a child that was deleted with its parent stays attached", (
        ("statd/upkeep/settle.c", "DUE_IF(is_suspected, STEP_VERIFY)", "DUE_IF(is_suspected && 0, STEP_VERIFY)"),),
        "macvlan", "does not have its link"),
)


def put_back(defect, root):
    for name, right, wrong in defect.changes:
        path = root / name
        text = path.read_text()
        assert text.count(right) == 1, f"{defect.name}: {name} has changed: what is this defect today?"
        path.write_text(text.replace(right, wrong))


def build(defect, build_dir, root):
    """A copy of the build whose statd has the defect."""
    shutil.copytree(ROOT, root, ignore=NOT_COPIED, symlinks=True)  # copies keep their times: make does what is needed
    shutil.copytree(build_dir, root / "build" / "release", symlinks=True)
    put_back(defect, root)
    subprocess.run(["make", "-C", root, "--no-print-directory", "build/release/statd"], check=True, stdout=subprocess.DEVNULL)
    return root / "build" / "release"


def find(defect, build_dir, arguments):
    """Prints what the walk finds of it; returns whether it finds anything."""
    with tempfile.TemporaryDirectory(prefix="netclaim-defect-") as directory:
        mutated = build(defect, build_dir, pathlib.Path(directory) / "netclaim")
        started = time.monotonic()
        done = subprocess.run([sys.executable, ROOT / "tests/model/model_walk.py", "--shorten", "0", "--manager", defect.manager,
                               *(f"--without={kind}" for kind in defect.without), *arguments],
                              env={**os.environ, "NETCLAIM_BUILD": str(mutated)}, stdout=subprocess.PIPE, text=True, check=False)
    seen = [line.strip() for line in done.stdout.splitlines() if not line.startswith("{")]
    is_found = done.returncode == 1 and defect.shown_by in done.stdout
    print(f"{defect.name} ({defect.what}): {'found' if is_found else 'NOT FOUND'} after "
          f"{time.monotonic() - started:.0f} s", *seen[:3], sep="\n    ", flush=True)
    return is_found


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", help="of the right program")
    parser.add_argument("--seconds", default="600", help="to look for each (600)")
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"{', '.join(d.name for d in DEFECTS)} (all)")
    options = parser.parse_args()
    chosen = [defect for defect in DEFECTS if not options.names or defect.name in options.names]
    found = [find(defect, options.build.resolve(), ["--seconds", options.seconds]) for defect in chosen]
    return 0 if found and all(found) else 1


if __name__ == "__main__":
    sys.exit(main())
