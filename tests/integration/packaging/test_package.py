# SPDX-License-Identifier: Apache-2.0
"""The Debian package on a node under systemd: it starts netclaim, keeps the configuration when it is updated, and leaves nothing
when it is purged."""
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

import debian_hosts
import procs as procs_module
from procs import ROOT, wait_for
from systemd_node import SystemdNode, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.xdist_group("systemd"), pytest.mark.skipif(
    procs_module.BUILD.name != "release", reason="the package has the release build")]


@pytest.fixture(scope="module")
def package():
    return debian_hosts.package()  # which keeps other tests from running `make deb` at the same time


@pytest.fixture
def node():
    directory = Path(tempfile.mkdtemp(prefix="netclaim-package-"))
    (directory / "installed").mkdir()
    node = SystemdNode(directory)
    yield node
    print(node.journal())
    node.close()
    shutil.rmtree(directory)


def test_version():
    version = (ROOT / "VERSION").read_text().strip()
    assert re.match(r"netclaim \((.*?)\)", (ROOT / "debian/changelog").read_text())[1] == version


@pytest.mark.second_tier("Debian package")
def test_lintian(package):
    done = subprocess.run(["lintian", "--fail-on", "error,warning", package], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.second_tier("Debian package")
def test_examples(package):
    listed = subprocess.run(["dpkg-deb", "--contents", package], capture_output=True, text=True, check=True).stdout
    assert set(re.findall(r"/usr/share/doc/netclaim/examples/(.+)", listed)) == {path.name for path in ROOT.glob("k8s/examples/*")}


def files(node):
    """What may hold files of netclaim's."""
    return set(node.run("find", "/etc", "/usr/lib", "/usr/bin", "/usr/libexec", "/usr/share/man", "/usr/share/doc", "/run", "/var/lib",
                        "-name", "*netclaim*", "-o", "-name", "statctl*").splitlines())


@pytest.mark.second_tier("Debian package")
def test_install_update_purge(node, package):
    assert files(node) == set()
    node.run("dpkg", "--no-triggers", "--install", package)
    assert node.show("netclaim.target", "ActiveState") == "active" and node.show("netclaim.target", "UnitFileState") == "enabled"
    assert node.show("netclaim-netnsd", "ActiveState") == "active"
    assert node.show("netclaim-statd", "ActiveState") == "inactive", "it has no configuration yet"

    configure(Path(f"/proc/{node.pid}/root/etc"))
    node.run("systemctl", "restart", "netclaim.target")
    wait_for(lambda: node.status().get("config"), 10, "statd")
    before = node.show("netclaim-statd", "MainPID")

    node.run("dpkg", "--no-triggers", "--install", package)
    assert node.show("netclaim-statd", "MainPID") not in (before, "0"), "the new version runs"
    wait_for(lambda: "config.yaml" in node.status().get("config", ""), 10, "the same configuration")

    node.run("dpkg", "--remove", "netclaim")
    assert node.show("netclaim-statd", "ActiveState") == "inactive"
    assert {"/etc/netclaim", "/etc/default/netclaim"} <= files(node)
    node.run("systemctl", "mask", "netclaim-draplugind", "netclaim-nrihookd")
    node.run("dpkg", "--purge", "netclaim")
    assert files(node) == set()
