# SPDX-License-Identifier: Apache-2.0
"""The manual's commands on a fresh Debian 13. The source is a copy without .git, as an archive."""

import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import tarfile

import pytest

import doc_commands
import host_page
import lint
import local_cluster
import tools
from procs import ROOT, wait_for
from systemd_node import SystemdNode

pytestmark = [pytest.mark.debian_13, pytest.mark.needs_root]

SCRIPT = ROOT / "tests/builds/debian-13.sh"
SOURCE = "usr/src/netclaim"
GET_MAKE = "apt-get update && apt-get install --yes make"
VERSION = (ROOT / "VERSION").read_text().strip()


def output(*argv, **options):
    done = subprocess.run(argv, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, f"{argv}:\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}"
    return done.stdout


@pytest.fixture
def debian(tmp_path):
    """Its root directory."""
    output(SCRIPT, "make", tmp_path / "debian")
    yield tmp_path / "debian"
    shutil.rmtree(tmp_path)


@pytest.fixture
def with_source(debian):
    for path in lint.sources():
        copy = debian / SOURCE / path.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, copy)
    return debian


@pytest.fixture
def cluster_possible():
    if lacks := local_cluster.missing():
        pytest.skip(f"the cluster needs {', '.join(lacks)}")


def test_package_and_host_page(with_source, tmp_path):
    (tmp_path / "node/installed").mkdir(parents=True)
    node, printed = SystemdNode(tmp_path / "node", with_source), []

    def with_mirror(script):
        """In this machine's network namespace."""
        argv = node.command("bash", "-ec", f"cd /{SOURCE}\n{script}")
        argv.remove("-n")
        printed.append(output(*argv, env={"PATH": "/usr/sbin:/usr/bin", "HOME": "/root"}))
        return printed[-1]

    try:
        assert GET_MAKE in (ROOT / host_page.PAGE).read_text()
        with_mirror(GET_MAKE)
        doc_commands.run(doc_commands.read(host_page.PAGE, "Install"), with_mirror)
        assert len(re.findall(r"^CC +obj/statd/main.o$", printed[-1], re.MULTILINE)) == 1
        host_page.follow(node)
    finally:
        print(node.journal())
        node.close()


@pytest.mark.usefixtures("cluster_possible")
def test_image_and_demos(with_source):
    def shell(script):
        return output(SCRIPT, "run", with_source, script)

    shell(f"{GET_MAKE} && make image")
    (archive,) = (with_source / SOURCE).glob("build/release/netclaim-*.tar")
    labels = json.loads(output("skopeo", "inspect", f"oci-archive:{archive}"))["Labels"]
    assert labels["org.opencontainers.image.version"] == VERSION
    assert "bytes from" in shell("make demo")
    assert shell("make demo-cluster").count("\n64 bytes from") == 2
    # The servers came from the cache, but the Go that would have built them must work.
    assert "net/http" in shell("$NETCLAIM_CACHE/tools/bin/go list std")


def read_layout(directory):
    """The configuration of an OCI image layout, and its files: path -> (mode, first bytes)."""
    config = json.loads(output("skopeo", "inspect", "--config", f"oci:{directory}"))
    (layer,) = json.loads(output("skopeo", "inspect", f"oci:{directory}"))["Layers"]
    with tarfile.open(directory / "blobs" / layer.replace(":", "/")) as archive:
        return config, {
            entry.name: (entry.mode, archive.extractfile(entry).read(20) if entry.isfile() else b"")
            for entry in archive
        }


def own_files(files):
    """Without the libraries and their licences, which depend on the release of Debian."""
    own = re.compile(r"etc|var|run|usr/bin|usr/libexec|usr/share/doc/netclaim")
    return {path: mode & 0o7777 for path, (mode, _) in files.items() if own.match(path)}


@pytest.mark.skipif(platform.machine() != "x86_64", reason="builds for arm64 on amd64")
@pytest.mark.usefixtures("cluster_possible")
def test_containerfile(debian, tmp_path):
    def buildah(*arguments, **options):
        storage = f"--root={tmp_path}/storage", f"--runroot={tmp_path}/run"
        environment = os.environ | {"BUILDAH_ISOLATION": "chroot"}
        argv = "unshare", "--mount", "buildah", *storage, *arguments
        return output(*argv, env=environment, cwd=ROOT, **options).strip()

    base = buildah("from", "scratch")
    buildah("add", base, debian, "/")
    buildah("commit", "--rm", base, "localhost/base")
    output("make", "-s", "image", cwd=ROOT)
    expected, expected_files = read_layout(ROOT / "build/release/image")
    for label in "created", "revision":
        del expected["config"]["Labels"][f"org.opencontainers.image.{label}"]

    options = "--layers", "--pull-never", "--build-arg=BASE=localhost/base"
    for name, e_machine in ("amd64", 62), ("arm64", 183):
        buildah("build", *options, f"--platform=linux/{name}", f"--tag=localhost/{name}", ".")
        buildah("push", f"localhost/{name}", f"oci:{tmp_path / name}")
        config, files = read_layout(tmp_path / name)
        config["config"]["Labels"].pop("io.buildah.version")
        assert (config["architecture"], config["config"]) == (name, expected["config"])
        assert own_files(files) == own_files(expected_files)
        assert {head[18] for _, head in files.values() if head[:4] == b"\x7fELF"} == {e_machine}

    statctl = "run", buildah("from", "--pull-never", "localhost/amd64"), "statctl"
    values = (ROOT / "k8s/lan/values.yaml").read_text()
    assert "kind: DeviceClass" in buildah(*statctl, "check", "--expand", "-", input=values)
    definition = {
        "apiVersion": "k8s.cni.cncf.io/v1",
        "kind": "NetworkAttachmentDefinition",
        "metadata": {"name": "lan"},
        "spec": {"config": '{"type": "macvlan", "master": "eth7", "ipam": {"type": "dhcp"}}'},
    }
    assert "parent: eth7" in buildah(*statctl, "convert", "-", input=json.dumps(definition))

    # Without a build, the demo could not make an image of its own.
    without_build = os.environ | {"NETCLAIM_BUILD": str(tmp_path / "none")}
    printed = output(ROOT / "tests/local/demo.py", f"--image={tmp_path}/amd64", env=without_build)
    assert printed.count("\n64 bytes from") == 2


@pytest.fixture
def docker(tmp_path):
    """Runs Debian's docker with an engine of its own, which changes no network setting."""
    programs = pathlib.Path(tools.program("docker")).resolve().parents[1]
    path = f"{programs}/bin:{programs}/sbin:{os.environ['PATH']}"
    environment = os.environ | {"PATH": path, "DOCKER_HOST": f"unix://{tmp_path}/sock"}
    environment["DOCKER_CONFIG"] = str(tmp_path)
    (tmp_path / "daemon.json").write_text("{}")
    engine = f"dockerd --config-file={tmp_path}/daemon.json --data-root={tmp_path}/data"
    engine += " --host=$DOCKER_HOST --bridge=none --iptables=false --ip-forward=false"
    argv = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c"]
    argv.append(f"mount -t tmpfs tmpfs /run && exec {engine}")

    def run(*arguments, **variables):
        return output("docker", *arguments, env=environment | variables, cwd=ROOT)

    with (
        open(tmp_path / "dockerd.log", "wb") as log,
        subprocess.Popen(argv, env=environment, stdout=log, stderr=log) as process,
    ):
        try:
            text = (tmp_path / "dockerd.log").read_text
            wait_for(lambda: "API listen on" in text(), 30, text)
            yield run
        finally:
            process.kill()


@pytest.mark.parametrize("buildkit", "01", ids=["legacy builder", "BuildKit"])
def test_docker_build(debian, docker, buildkit, tmp_path):
    """The base image has the name that the Containerfile asks for."""
    output("tar", "--create", "--file", tmp_path / "base.tar", "--directory", debian, ".")
    docker("import", tmp_path / "base.tar", "debian:13")
    docker("build", "--network=host", "--tag=netclaim", ".", DOCKER_BUILDKIT=buildkit)
    assert VERSION in docker("run", "--rm", "--network=none", "netclaim", "statctl", "--version")


@pytest.mark.first_test
def test_make_test(debian):
    """In a clone of the last commit, with an empty cache."""
    output("git", "clone", "--quiet", "--depth=1", f"file://{ROOT}", debian / SOURCE)
    cache = "/var/tmp/cache"  # the usual one has this machine's Kubernetes mounted in it
    script = f"{GET_MAKE} && export NETCLAIM_CACHE={cache} && time make test 2>&1; ls {cache}"
    printed = output(SCRIPT, "run", debian, f"exec 2>&1; {script}")
    print(printed[-2000:])
    assert re.search(r"^\d{4,} passed, 0 failed", printed, re.MULTILINE)
    assert not {"cluster", "releases", "vm"} & set(printed.rpartition("\nsys\t")[2].split())
    assert not (debian / cache[1:] / "tools/bin/go").exists()
