# SPDX-License-Identifier: Apache-2.0
"""statd --check: all mistakes at once, by file, line and field, and nothing changes."""
import subprocess

import pytest

CONFIG = """\
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-1
spec:
  deviceManagerConfigs:
    dummy:
      enabled: true
      count: 3
  pools:
    - name: fast-net
      filter:
        deviceManagers: [dummy]
"""
CLAIM = """\
kind: ResourceClaim
metadata: {name: a, namespace: default, uid: uid-1}
status:
  allocation:
    devices:
      results: [{request: net, driver: networkdriver.cilium.io, pool: worker-1, device: dummy0}]
      config: [{source: FromClaim, opaque: {driver: networkdriver.cilium.io, parameters: {podIfName: net1}}}]
"""


@pytest.fixture
def check(builddir, rundir):
    """Writes the files and returns what statd says of them, without the directory."""
    claims = rundir / "claims"
    claims.mkdir()

    def run(config=CONFIG, *more, **files):
        (rundir / "c.yaml").write_text(config)
        for name, text in files.items():
            (claims / f"{name}.yaml").write_text(text)
        before = sorted(rundir.rglob("*"))
        done = subprocess.run([builddir / "statd", "--check", "--config", rundir / "c.yaml", "--claims-dir", claims,
                               "--runtime-dir", rundir / "run", *more], capture_output=True, text=True, check=False)
        assert sorted(rundir.rglob("*")) == before and done.stdout == ""
        lines = [line.removeprefix(f"{rundir}/") for line in done.stderr.replace(f" {rundir}/", " ").splitlines()]
        assert done.returncode == (1 if lines else 0)
        return lines
    return run


def test_no_mistake(check):
    assert check(a=CLAIM, pod="kind: Pod\n", free="kind: ResourceClaim\nmetadata: {name: b, namespace: c, uid: d}\n") == []


def test_all_mistakes_of_fields(check):
    """Also behind a broken element of a list, and in every level."""
    lines = check(CONFIG.replace("enabled:", "enabeld:").replace("count: 3", "count: x").replace("worker-1", "Worker").replace(
        "[dummy]", "[dumy, 1, dummy, x]") + "    - name: a/b\n    - filter: {ifName: []}\n")
    places = [line.split(": ")[:2] for line in lines]
    assert places == [[f"c.yaml:{line}", field] for line, field in (
        (8, "spec.deviceManagerConfigs.dummy.enabeld"), (9, "spec.deviceManagerConfigs.dummy.count"),
        (13, "spec.pools[0].filter.deviceManagers[0]"), (13, "spec.pools[0].filter.deviceManagers[1]"),
        (13, "spec.pools[0].filter.deviceManagers[3]"), (14, "spec.pools[1].name"),
        (15, "spec.pools[2].name"), (15, "spec.pools[2].filter.ifName"), (4, "metadata.name"))]


def test_mistakes_between_fields(check):
    """They are looked for when the single fields are right."""
    lines = check(CONFIG + "    - {name: fast-net, filter: {ifNames: [a]}}\n    - {name: b, filter: {ifNames: [a]}}\n",
                  "--node-name=worker-2")
    assert [line.split(": ")[:3] for line in lines] == [
        ["c.yaml:4", "metadata.name", "this is the configuration of node worker-1, and here is node worker-2"],
        ["c.yaml:14", "spec.pools[1].name", "duplicated pool name"],
        ["c.yaml:15", "spec.pools[2].filter.ifNames[0]", "ifname contained in multiple pools"]]


def test_mistakes_of_claims(check):
    """Also if the configuration has some."""
    lines = check(CONFIG.replace("count", "cuont"), a=CLAIM, b=CLAIM,
                  c=CLAIM.replace("name: a", "name: c").replace("worker-1", "other").replace("podIfName", "podIfNam"),
                  d="kind: List\n", e="a: [\n")
    assert lines[0].startswith("c.yaml:9: spec.deviceManagerConfigs.dummy.cuont: ")
    assert lines[1] == "claims/b.yaml: claim default/a is also in claims/a.yaml: remove one of them"
    assert lines[2].startswith(
        "claims/c.yaml:7: status.allocation.devices.config[0].opaque.parameters.podIfNam: is not a field")
    assert lines[3].startswith("claims/c.yaml:6: status.allocation.devices.results[0].pool: the device is in pool other")
    assert lines[4] == "claims/d.yaml: kind: must be ResourceClaim or Pod"
    assert lines[5].startswith("claims/e.yaml:2:1: ") and len(lines) == 6


def test_what_cannot_be_read(check, builddir, rundir):
    assert [line.split(": ")[0] for line in check("a: [\n")] == [
        "c.yaml:2:1", "the claims are not checked, because the node's name is unknown"]
    for args, words in (["--check"], "--check needs --config=FILE"), \
            (["--check", "--config", rundir / "none"], f"{rundir}/none: No such file or directory"):
        done = subprocess.run([builddir / "statd", *args], capture_output=True, text=True, check=False)
        assert done.returncode == 1 and words in done.stderr
