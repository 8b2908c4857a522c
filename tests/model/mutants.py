#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Makes small wrong changes in a copy of the planning code, and counts those that tests notice.

universalmutator proposes the changes. The seed draws a line and one of its changes. A change
that does not compile without warnings, or that leaves the machine code as it was, is drawn again.
"""

import argparse
import collections
import contextlib
import io
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lib"))

import tools  # noqa: E402

TESTS_OF = {
    "common/kube/objects/address_parts.c": ["address_parts"],
    "common/kube/objects/address_subnets.c": ["address_parts"],
    "common/manager/routing/answer_plan.c": ["cluster_plan"],
    "common/manager/routing/cluster_plan.c": ["cluster_plan"],
    "common/manager/routing/link_router.c": ["cluster_plan"],
    "statd/addresses/claim_addresses.c": ["claim_addresses", "claim_follow"],
    "statd/addresses/claim_routes.c": ["claim_routes", "claim_follow"],
    "statd/addresses/pool_subnets.c": ["claim_routes", "claim_addresses"],
    "statd/plan/claim_adopt.c": ["claim_follow"],
    "statd/plan/claim_follow.c": ["claim_follow"],
}
# A leak changes no result; the sanitizers of `make check` find it.
ONLY_FREES = r"^\s*(free|\w+_fini|json_decref)\("
BUILD = "build/release"
TEST_SECONDS = 60


def means_the_same(right, changed):
    """Three common changes that are not wrong. Others that are not wrong count as missed."""
    if "for (" in right and changed == right.replace(" < ", " != ", 1):
        return True
    if re.search(r"_(equal|common) \(", changed):  # swaps the arguments of a symmetric function
        return True
    return right.strip() == "return 0;" and changed.strip() in {"return 1;", "return (0+1);"}


def proposals():
    """(file, index of the line) -> what the line may become."""
    (packages,) = (
        (tools.cache() / "tools/bin/universalmutator")
        .resolve()
        .parents[1]
        .glob("lib/*/site-packages")
    )
    sys.path.append(str(packages))
    from universalmutator import mutator

    found = collections.defaultdict(list)
    for name in TESTS_OF:
        lines = (ROOT / name).read_text().splitlines(keepends=True)
        with contextlib.redirect_stdout(io.StringIO()):
            changes = mutator.mutants_regexp(
                lines, ["universal", "c_like"], ignorePatterns=[ONLY_FREES], ignoreStringOnly=True
            )
        for number, text, *_ in changes:
            if text.count("\n") == 1 and not means_the_same(lines[number - 1], text):
                found[name, number - 1].append(text)
    return found


def make(copy, *targets):
    argv = ["make", "-s", "-j2", "-C", copy, "WERROR=1", *targets]
    return subprocess.run(argv, capture_output=True, check=False).returncode == 0


def machine_code(copy, name):
    """None if the file does not compile."""
    target = f"{BUILD}/obj/{name[:-1]}o"
    (copy / target).unlink(missing_ok=True)
    if not make(copy, target):
        return None
    subprocess.run(["objcopy", "--strip-debug", copy / target, copy / "stripped.o"], check=True)
    return (copy / "stripped.o").read_bytes()


def passes(copy, name):
    programs = [f"{BUILD}/tests/unit/test_{test}" for test in TESTS_OF[name]]
    if not make(copy, *programs):
        sys.exit(f"cannot build the tests of {name}")
    runs = (
        subprocess.run(
            ["timeout", str(TEST_SECONDS), p], cwd=copy, capture_output=True, check=False
        )
        for p in programs
    )
    return all(run.returncode == 0 for run in runs)


@contextlib.contextmanager
def changed(copy, name, index, text):
    lines = (ROOT / name).read_text().splitlines(keepends=True)
    (copy / name).write_text("".join([*lines[:index], text, *lines[index + 1 :]]))
    try:
        yield lines[index]
    finally:
        shutil.copyfile(ROOT / name, copy / name)


def count_noticed(copy, seed, count):
    right = {name: machine_code(copy, name) for name in TESTS_OF}
    for name in TESTS_OF:
        if not passes(copy, name):
            sys.exit(f"the tests of {name} fail without any change")
    lines, draw, results = proposals(), random.Random(seed), []
    while len(results) < count:
        name, index = place = draw.choice(sorted(place for place in lines if lines[place]))
        text = lines[place].pop(draw.randrange(len(lines[place])))
        with changed(copy, name, index, text) as before:
            if machine_code(copy, name) in (None, right[name]):
                continue
            results.append(not passes(copy, name))
        verdict = "noticed" if results[-1] else f"MISSED\n  - {before.strip()}\n  + {text.strip()}"
        print(f"{len(results)}/{count} {name}:{index + 1}: {verdict}", flush=True)
    return sum(results)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="(a random one)")
    parser.add_argument("--count", type=int, default=40, help="of the changes (40)")
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    with tempfile.TemporaryDirectory(prefix="netclaim-mutants-") as directory:
        copy = pathlib.Path(directory) / "netclaim"
        shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns(".git", "build"), symlinks=True)
        shutil.copytree(ROOT / BUILD, copy / BUILD, symlinks=True)
        noticed = count_noticed(copy, options.seed, options.count)
    print(f"the tests notice {noticed} of {options.count} changes")
    return 0 if noticed >= 0.9 * options.count else 1


if __name__ == "__main__":
    sys.exit(main())
