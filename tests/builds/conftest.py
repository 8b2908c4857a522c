# SPDX-License-Identifier: Apache-2.0
"""A real registry."""

import json
import socket
import subprocess

import pytest

import controlplane
import tools
from procs import wait_for


@pytest.fixture
def registry(request, tmp_path):
    """Its address. With a user and a password as its parameter, it requires that login."""
    port = controlplane.free_port()
    storage = {"filesystem": {"rootdirectory": str(tmp_path / "storage")}}
    settings = {"version": "0.1", "storage": storage, "http": {"addr": f"127.0.0.1:{port}"}}
    if login := getattr(request, "param", None):
        subprocess.run(["htpasswd", "-Bbc", tmp_path / "users", *login], check=True)
        settings["auth"] = {"htpasswd": {"realm": "test", "path": str(tmp_path / "users")}}
    config = tmp_path / "registry.yaml"
    config.write_text(json.dumps(settings))

    def listens():
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", port)) == 0

    argv = [tools.program("docker-registry"), "serve", config]
    with (
        open(tmp_path / "registry.log", "wb") as log,
        subprocess.Popen(argv, stdout=log, stderr=log) as server,
    ):
        try:
            wait_for(listens, 30, "the registry")
            yield f"127.0.0.1:{port}"
        finally:
            server.kill()
