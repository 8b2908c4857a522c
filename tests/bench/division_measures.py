# SPDX-License-Identifier: Apache-2.0
"""How operatord's own work grows with the nodes, beside the last release."""

import collections
import pathlib
import re
import subprocess
import tempfile

import procs
import releases

Line = collections.namedtuple(
    "Line", "nodes networks scattered install report division growth exchange size largest heap"
)
PACKAGES = "jansson", "libuv", "libcurl", "libcares", "yaml-0.1", "libcap-ng", "libseccomp"
PACKAGES += "libsodium", "libcrypto"


def build_for(release, directory):
    """Links division.c with a release, whose headers may be in other directories."""

    def moved(found):
        (header,) = release.source.glob(f"operatord/**/{found[1]}")
        return f'"{header}"'

    source, program = directory / "division.c", directory / "division"
    text = (procs.ROOT / "tests/bench/division.c").read_text()
    source.write_text(re.sub(r'"operatord/(?:\w+/)*(\w+\.h)"', moved, text))
    archives = [release.build / "operatord.a"]
    archives += [*release.build.glob("obj/operatord/*.a"), *release.build.glob("obj/common/**/*.a")]
    flags = releases.output_of("pkg-config", "--cflags", "--libs", *PACKAGES).split()
    options = "-O2", "-D_GNU_SOURCE", f"-I{release.source}", "-Wl,--gc-sections"
    group = "-Wl,--start-group", *archives, "-Wl,--end-group"
    releases.output_of("gcc", *options, "-o", program, source, *group, *flags, "-lunistring")
    return program


def lines_of(program, chosen):
    argv = [program, *["small"] * chosen.smoke]
    printed = subprocess.run(argv, check=True, capture_output=True, text=True).stdout
    return [Line(*map(int, line.split())) for line in printed.splitlines()]


def growth_row(line):
    nodes = f"{line.nodes} in the ranges" if line.scattered else str(line.nodes)
    install = line.install / 1e6, line.install // line.nodes // 1000
    later = line.report / 1e3, line.growth / 1e6, line.division / 1e6
    return [nodes, line.networks, *install, *later, line.size >> 10, line.largest >> 10, line.heap]


def division(report, chosen):
    with tempfile.TemporaryDirectory(prefix="nb-") as directory:
        released = build_for(releases.last(), pathlib.Path(directory))
        old = lines_of(released, chosen)[-1]
    lines = lines_of(procs.BUILD / "tests/bench/division", chosen)
    report.table(
        "division",
        "operatord's own code with dual-stack networks, without an API server",
        [
            "nodes",
            "networks",
            "install ms",
            "us/node",
            "report us",
            "larger part ms",
            "division ms",
            "ledger KiB",
            "largest KiB",
            "heap KiB",
        ],
        [growth_row(line) for line in lines],
    )
    new = lines[-1]
    compared = (
        ("a report that changes a part, ms", old.growth / 1e6, new.growth / 1e6),
        ("  until the node has the part, ms", old.exchange / 1e6, new.exchange / 1e6),
        ("a report that changes no part, ms", old.report / 1e6, new.report / 1e6),
        ("a division of all networks, ms", old.division / 1e6, new.division / 1e6),
        ("heap, KiB", old.heap, new.heap),
    )
    report.table(
        "division_beside_release",
        f"the same with {new.nodes} nodes and {new.networks} networks",
        ["", releases.LAST, "this build", "ratio"],
        [[name, before, now, now / before] for name, before, now in compared],
    )
