# SPDX-License-Identifier: Apache-2.0
"""The list of an image's packages, from a package database as Debian 13 has it."""

import runpy

import pytest

from procs import ROOT

LOADER = "/lib64/ld-linux-x86-64.so.2"
FIELDS = """Status: install ok installed
Version: 1
Architecture: amd64
Maintainer: -
Description: -
"""


@pytest.fixture
def sbom():
    return runpy.run_path(str(ROOT / "image/sbom.py"))


@pytest.fixture
def root(tmp_path):
    database = tmp_path / "var/lib/dpkg"
    (database / "info").mkdir(parents=True)
    (database / "status").write_text(
        f"Package: libc6\n{FIELDS}\n"
        f"Package: libmsgpack-c-dev\n{FIELDS}Breaks: libmsgpack-dev (<< 1)\n\n"
    )
    (database / "info/libc6.list").write_text(f"/usr{LOADER}\n")
    (database / "diversions").write_text(f"{LOADER}\n{LOADER}.usr-is-merged\nlibc6\n")
    return tmp_path


def test_loader_with_a_diversion(sbom, root):
    assert sbom["owners"]([LOADER], root)[LOADER].name == "libc6"


def test_package_that_is_known_and_not_installed(sbom, root):
    assert [package.name for package in sbom["built_in"](root)] == ["libmsgpack-c-dev"]
