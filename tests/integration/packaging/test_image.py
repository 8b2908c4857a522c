# SPDX-License-Identifier: Apache-2.0
"""image/: the image is the same each time, is what the specification of OCI images describes, and its programs start
with the files that are in it."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import tarfile

import pytest

from procs import BUILD, ROOT

PROGRAMS = sorted(path.parent.name for path in ROOT.glob("*/main.c"))
MAX_MIB = 12
KIND = "application/vnd.oci.image"

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("image"),  # one process makes the image that they share
              pytest.mark.skipif("asan" in BUILD.name, reason="the image is made of the release build")]


def make_image(out, programs, **environment):
    return subprocess.run([ROOT / "image/mkimage.py", "--out", out, *programs], check=True, text=True, cwd=out,
                          stdout=subprocess.PIPE, env={**os.environ, **environment}).stdout


@pytest.fixture(scope="module")
def image(tmp_path_factory):
    """The directory with all results, and what was printed."""
    out = tmp_path_factory.mktemp("image")
    return out, make_image(out, [BUILD / program for program in PROGRAMS])


def blob(directory, descriptor):
    """The content, which is what its descriptor says."""
    algorithm, digest = descriptor["digest"].split(":")
    content = (directory / "blobs" / algorithm / digest).read_bytes()
    assert hashlib.new(algorithm, content).hexdigest() == digest and len(content) == descriptor["size"]
    return content


def read_layout(directory):
    """The manifest, the configuration, and the path of the layer."""
    assert json.loads((directory / "oci-layout").read_text()) == {"imageLayoutVersion": "1.0.0"}
    index = json.loads((directory / "index.json").read_text())
    assert index["schemaVersion"] == 2 and index["mediaType"] == f"{KIND}.index.v1+json"
    [found] = index["manifests"]
    assert found["mediaType"] == f"{KIND}.manifest.v1+json"
    manifest = json.loads(blob(directory, found))
    assert manifest["schemaVersion"] == 2 and manifest["mediaType"] == found["mediaType"]
    assert manifest["config"]["mediaType"] == f"{KIND}.config.v1+json"
    config = json.loads(blob(directory, manifest["config"]))
    assert found["platform"] == {key: config[key] for key in ("architecture", "os")}
    [layer] = manifest["layers"]
    assert layer["mediaType"] == f"{KIND}.layer.v1.tar+gzip"
    blob(directory, layer)
    return manifest, config, directory / "blobs/sha256" / layer["digest"].split(":")[1]


def files_below(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@pytest.mark.second_tier("image")
def test_same_each_time(image, tmp_path):
    """Also of other copies of the programs, in another time zone and with another umask."""
    copies, out = tmp_path / "copies", tmp_path / "out"
    copies.mkdir()
    out.mkdir()
    again = [shutil.copyfile(BUILD / program, copies / program) for program in PROGRAMS]
    for path in again:
        path.chmod(0o700)
    before = os.umask(0o077)
    try:
        make_image(out, again, TZ="Asia/Tokyo", LC_ALL="C", PYTHONHASHSEED="1")
    finally:
        os.umask(before)
    assert files_below(out) == files_below(image[0])


def test_layout(image):
    directory, printed = image
    manifest, config, layer = read_layout(directory / "image")
    unpacked = subprocess.run(["gzip", "-dc", layer], check=True, stdout=subprocess.PIPE).stdout
    assert config["rootfs"] == {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(unpacked).hexdigest()}"]}
    version = (ROOT / "VERSION").read_text().strip()
    for labels in (manifest["annotations"], config["config"]["Labels"]):
        assert labels["org.opencontainers.image.version"] == version
    [archive] = directory.glob("netclaim-*.tar")
    assert archive.name == f"netclaim-{version}-{config['architecture']}.tar"
    with tarfile.open(archive) as tar:
        assert {name.name: tar.extractfile(name).read() for name in tar if name.isfile()} == files_below(directory / "image")
    assert archive.stat().st_size < MAX_MIB << 20
    assert f"{archive}: {archive.stat().st_size / 2**20:.1f} MiB, unpacked {len(unpacked) / 2**20:.1f} MiB" in printed


@pytest.fixture(scope="module")
def unpacked_root(image, tmp_path_factory):
    """The files of the layer."""
    root = tmp_path_factory.mktemp("root")
    with tarfile.open(read_layout(image[0] / "image")[2]) as layer:
        assert all(entry.uid == entry.gid == 0 and not entry.mode & 0o6022 or entry.issym() for entry in layer)
        layer.extraction_filter = lambda entry, _: entry  # keeps modes and absolute links
        layer.extractall(root)
    return root


def test_files(image, unpacked_root):
    """Nothing but the programs, their libraries and texts."""
    programs = {path.name for path in unpacked_root.rglob("*")
                if path.is_file() and os.access(path, os.X_OK) and ".so" not in path.name}
    assert programs == set(PROGRAMS)
    listed = json.loads((image[0] / "netclaim.spdx.json").read_text())
    assert listed == json.loads((unpacked_root / "usr/share/doc/netclaim/netclaim.spdx.json").read_text())
    assert listed["spdxVersion"] == "SPDX-2.3"
    names = {package["name"] for package in listed["packages"]}
    assert {"netclaim", "libc6", "libnanopb-dev"} < names
    for name in names - {"netclaim"}:
        assert (unpacked_root / f"usr/share/doc/{name}/copyright").stat().st_size > 0
    assert len({package["SPDXID"] for package in listed["packages"]}) == len(listed["packages"])


def test_libraries_are_listed(image, unpacked_root):
    """All of the layer and no others, each with what needs it."""
    listed = {name: set(users.split()) for name, users in re.findall(r"^(\S+) .*\n +needed directly by: (.*)$", image[1], re.MULTILINE)}
    assert listed.keys() == {path.name for path in unpacked_root.rglob("*.so*")}
    assert all(users and users <= {*listed, *PROGRAMS} for users in listed.values()), listed
    assert "statd" in listed["libcurl.so.4"]
    assert "libcurl.so.4" in listed["libz.so.1"] and "statd" not in listed["libz.so.1"]


def test_users(unpacked_root):
    users = {line.split(":")[0]: line.split(":")[2:4] for line in (unpacked_root / "etc/passwd").read_text().splitlines()}
    groups = {line.split(":")[0]: line.split(":")[2] for line in (unpacked_root / "etc/group").read_text().splitlines()}
    own = {"netclaim", "netclaim-dra", "netclaim-nri", "netclaim-operator", "netclaim-dhcp"}
    assert users.keys() == {"root"} | own
    assert all(uid == gid == groups[name] for name, (uid, gid) in users.items())
    managers = {f"netclaim-{program}" for program in PROGRAMS if program.startswith("dmgr-")}
    assert groups.keys() == users.keys() | managers | {"netclaim-netnsd", "netclaim-netnsd-dhcp", "netclaim-ipam-cni"}
    assert len(set(groups.values())) == len(groups)


@pytest.mark.needs_root
@pytest.mark.parametrize("program", PROGRAMS)
def test_starts(image, unpacked_root, program):
    path = read_layout(image[0] / "image")[1]["config"]["Env"][0]
    started = subprocess.run(["chroot", unpacked_root, program, "--version"], check=True, capture_output=True, text=True,
                             env={"PATH": f"{path.removeprefix('PATH=')}:/usr/sbin"})
    assert started.stdout == f"{program} {(ROOT / 'VERSION').read_text()}"
