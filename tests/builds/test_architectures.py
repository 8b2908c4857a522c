# SPDX-License-Identifier: Apache-2.0
"""`make image ARCHS=...`: skopeo finds an image for each architecture, whose programs start."""

import json
import platform
import re
import subprocess
import tarfile

import pytest

from procs import ROOT

VERSION = (ROOT / "VERSION").read_text().strip()
ARCHIVE = f"oci-archive:{ROOT}/build/release/netclaim-{VERSION}.tar"
PROGRAMS = sorted(path.parent.name for path in ROOT.glob("*/main.c"))
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="builds for arm64 on amd64")


def output(*argv):
    return subprocess.run(argv, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


@pytest.fixture(scope="module")
def roots(tmp_path_factory):
    """Architecture -> the files of the image that skopeo selects for it."""
    output("make", "-s", "image", "ARCHS=amd64 arm64")
    found = {}
    for name in MACHINES:
        copy, found[name] = tmp_path_factory.mktemp("copy"), tmp_path_factory.mktemp(name)
        output("skopeo", "--override-arch", name, "copy", ARCHIVE, f"dir:{copy}")
        [layer] = json.loads((copy / "manifest.json").read_text())["layers"]
        with tarfile.open(copy / layer["digest"].removeprefix("sha256:")) as files:
            files.extraction_filter = lambda entry, _: entry  # keeps modes and absolute links
            files.extractall(found[name])
    return found


def test_index(roots):
    index = json.loads(output("skopeo", "inspect", "--raw", ARCHIVE))
    assert [entry["platform"] for entry in index["manifests"]] == [
        {"architecture": name, "os": "linux"} for name in roots
    ]
    for name in roots:
        image = json.loads(output("skopeo", "--override-arch", name, "inspect", ARCHIVE))
        assert image["Architecture"] == name


@pytest.mark.parametrize("name", MACHINES)
def test_nothing_is_of_the_other_architecture(roots, name):
    contents = [path.read_bytes() for path in roots[name].rglob("*") if path.is_file()]
    e_machine = {"amd64": 62, "arm64": 183}[name]  # elf.h
    assert {content[18] for content in contents if content.startswith(b"\x7fELF")} == {e_machine}
    listed = (roots[name] / "usr/share/doc/netclaim/netclaim.spdx.json").read_text()
    assert set(re.findall(r"\?arch=(\w+)", listed)) - {"all"} == {name}
    for package in json.loads(listed)["packages"][1:]:
        assert (roots[name] / f"usr/share/doc/{package['name']}/copyright").stat().st_size > 0


@pytest.mark.parametrize("program", PROGRAMS)
def test_arm64_program_starts(roots, program):
    """With the pages of 64 KiB that some arm64 kernels have."""
    [path] = roots["arm64"].glob(f"usr/[bl]*/**/{program}")
    started = output("qemu-aarch64", "-p", "65536", "-L", roots["arm64"], path, "--version")
    assert started == f"{program} {VERSION}\n"


def test_arm64_programs_sign_return_addresses(roots):
    """The counterpart of -fcf-protection."""
    code = output("llvm-objdump-22", "-d", roots["arm64"] / "usr/libexec/netclaim/netnsd")
    assert code.count("paciasp") > 100
