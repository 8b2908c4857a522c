# SPDX-License-Identifier: Apache-2.0
"""The targets that the workflow of a release calls, with a real registry."""

import functools
import json
import os
import platform
import subprocess
import threading
from http.server import HTTPServer, SimpleHTTPRequestHandler

import pytest

import tools
from helm_chart import helm_path
from procs import ROOT

VERSION = (ROOT / "VERSION").read_text().strip()
USER, PASSWORD = "publisher", "a 'pass' word"


@pytest.fixture
def source(tmp_path):
    """This checkout, with a NEWS.md in which its version is released."""
    copy = tmp_path / "source"
    copy.mkdir()
    for path in ROOT.iterdir():
        if path.name == "NEWS.md":
            (copy / path.name).write_text(path.read_text().replace(" (not released)", ""))
        else:
            (copy / path.name).symlink_to(path)
    return copy


@pytest.fixture
def downloads():
    """The URL of a web server for the release's files."""
    files = functools.partial(SimpleHTTPRequestHandler, directory=ROOT / "build/publish/files")
    with HTTPServer(("127.0.0.1", 0), files) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def make(source, *arguments, **environment):
    argv, env = ["make", "-s", *arguments], os.environ | environment
    return subprocess.run(argv, cwd=source, env=env, capture_output=True, text=True, check=False)


@pytest.mark.skipif(platform.machine() != "x86_64", reason="builds for arm64 on amd64")
@pytest.mark.parametrize("registry", [(USER, PASSWORD)], indirect=True)
def test_publish(source, registry, downloads, tmp_path):
    plain = "SKOPEO_ARGS=--dest-tls-verify=false", "HELM_ARGS=--plain-http"
    wanted = f"REGISTRY={registry}/Team/Fork", f"TAG=v{VERSION}"
    wanted += (f"RELEASE_URL={downloads}",)
    done = make(source, "publish", *wanted, *plain, REGISTRY_USER=USER, REGISTRY_PASSWORD=PASSWORD)
    assert done.returncode == 0, done.stderr
    assert "localhost/netclaim" in (ROOT / "k8s/values.yaml").read_text()

    image = f"{registry}/team/fork/netclaim:{VERSION}"
    inspect = "skopeo", "inspect", "--raw", "--tls-verify=false", f"--creds={USER}:{PASSWORD}"
    index = json.loads(subprocess.check_output([*inspect, f"docker://{image}"]))
    assert [entry["platform"]["architecture"] for entry in index["manifests"]] == ["amd64", "arm64"]
    chart = f"oci://{registry}/team/fork/charts/netclaim", f"--version={VERSION}", "--plain-http"
    login = f"--username={USER}", f"--password={PASSWORD}"
    manifests = subprocess.check_output([helm_path("helm4"), "template", *chart, *login], text=True)
    assert f"image: {image}" in manifests and "localhost/" not in manifests

    out = ROOT / "build/publish"
    subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=out / "files", check=True)
    notes = (out / "notes.md").read_text()
    assert "\n### " in notes and "\n## " not in notes
    assert (ROOT / "build/site/index.html").exists()

    krew = tmp_path / "krew"
    subprocess.run(["git", "init", "--quiet", krew / "index/default"], check=True)
    argv = [tools.program("krew"), "install", f"--manifest={out}/files/krew-netclaim.yaml"]
    subprocess.run(
        argv, env=os.environ | {"KREW_ROOT": str(krew), "KREW_NO_UPGRADE_CHECK": "1"}, check=True
    )
    assert b"Usage: kubectl netclaim" in subprocess.check_output(
        [krew / "bin/kubectl-netclaim", "-h"]
    )

    # No GitHub can be had, so this gh prints its arguments.
    (tmp_path / "gh").symlink_to("/bin/echo")
    words = make(source, "github-release", PATH=f"{tmp_path}:{os.environ['PATH']}").stdout.split()
    assert words[:3] == ["release", "create", f"v{VERSION}"]
    assert f"build/publish/files/netclaim_{VERSION}_amd64.deb" in words


def test_tag_must_be_a_release(source):
    done = make(source, "publish", "REGISTRY=127.0.0.1:1", "TAG=v0.0.1")
    assert done.returncode != 0 and f"calls for v{VERSION}" in done.stderr
    (source / "NEWS.md").write_text(f"## {VERSION} (not released)\n")
    done = make(source, "publish", "REGISTRY=127.0.0.1:1", f"TAG=v{VERSION}")
    assert done.returncode != 0 and "not released" in done.stderr
