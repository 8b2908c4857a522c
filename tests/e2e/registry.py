# SPDX-License-Identifier: Apache-2.0
"""An image registry for manifests as they stand: netclaim's image under every tag that has no other, and busybox under every other
name. A container of busybox without a command sleeps until it is to end. netclaim's image is
replaced by one that is copied to it.
"""
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import pathlib
import re
import socket
import subprocess
import tarfile
import threading

BUSYBOX = pathlib.Path("/bin/busybox")
PING = pathlib.Path("/bin/ping")
START = b"""#!/bin/sh
trap 'exit 0' TERM INT # the first process of a namespace gets only the signals that it handles
while :; do sleep 3600 & wait $!; done
"""
MEDIA = "application/vnd.oci.image"


def digest_of(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def busybox_layer(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        def add(name, content=b"", **more):
            info = tarfile.TarInfo(name)
            info.mode, info.size = 0o755, len(content)
            for key, value in more.items():
                setattr(info, key, value)
            archive.addfile(info, io.BytesIO(content))
        add("bin", type=tarfile.DIRTYPE)
        add("bin/busybox", BUSYBOX.read_bytes())
        add("bin/start", START)
        for name in subprocess.run([BUSYBOX, "--list"], check=True, capture_output=True, text=True).stdout.split():
            if name != "busybox" and f"bin/{name}" not in files:
                add(f"bin/{name}", type=tarfile.SYMTYPE, linkname="busybox")
        for name, path in files.items():
            add(name, path.read_bytes())
    return out.getvalue()


def busybox(files=None, settings=None):
    """Digest of the manifest, and {digest: content}. files: more of them, by their path; settings: of its containers."""
    blobs = {}

    def add(kind, content):
        blobs[digest_of(content)] = content
        return {"mediaType": f"{MEDIA}.{kind}", "digest": digest_of(content), "size": len(content)}
    layer = busybox_layer(files or {})
    config = {"architecture": "amd64", "os": "linux", "config": {"Cmd": ["/bin/start"], "Env": ["PATH=/bin"], **(settings or {})},
              "rootfs": {"type": "layers", "diff_ids": [digest_of(layer)]}}
    manifest = {"schemaVersion": 2, "mediaType": f"{MEDIA}.manifest.v1+json",
                "config": add("config.v1+json", json.dumps(config).encode()),
                "layers": [add("layer.v1.tar+gzip", gzip.compress(layer, 1))]}
    return add("manifest.v1+json", json.dumps(manifest).encode())["digest"], blobs


def like_alpine():
    """Alpine's busybox can ping without NET_RAW, through an ICMP socket. Debian's cannot, so this image has the ping of iputils."""
    libraries = re.findall(r"/\S+", subprocess.run(["ldd", PING], check=True, capture_output=True, text=True).stdout)
    return busybox({"bin/ping": PING} | {path[1:]: pathlib.Path(path) for path in libraries})


def layout(directory):
    """The same, of an OCI image layout."""
    [manifest] = json.loads((directory / "index.json").read_text())["manifests"]
    return manifest["digest"], {f"sha256:{path.name}": path.read_bytes() for path in (directory / "blobs/sha256").iterdir()}


class Registry(http.server.ThreadingHTTPServer):
    """Serves at once, in a thread. netclaim: its image, as `make image` leaves it."""

    def __init__(self, address, netclaim):
        self.netclaim, blobs = layout(netclaim)
        self.busybox, self.blobs = busybox()
        self.blobs.update(blobs)
        self.tags = {}
        self.images = {}  # by name, in place of busybox
        self.images["alpine"], blobs = like_alpine()
        self.blobs.update(blobs)
        self.address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        super().__init__(address, Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def add(self, tag, netclaim):
        self.tags[tag], blobs = layout(netclaim)
        self.blobs.update(blobs)

    @contextlib.contextmanager
    def serving(self, name, files, settings):
        """Under this name, busybox with more: see busybox()."""
        self.images[name], blobs = busybox(files, settings)
        self.blobs.update(blobs)
        yield
        del self.images[name]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        """A manifest by tag, or anything by its digest."""
        name, _, wanted = re.match(r"/v2/(?:(.+)/(manifests|blobs)/([^/?]+))?", self.path).groups()
        if wanted and not wanted.startswith("sha256:"):
            other = self.server.images.get(name.rpartition("/")[2], self.server.busybox)
            wanted = self.server.tags.get(wanted, self.server.netclaim) if name.endswith("netclaim") else other
        content = self.server.blobs.get(wanted, b"")
        self.send_response(200 if content or not wanted else 404)
        kind = "index" if "/manifests/" in self.path and b'"manifests"' in content else "manifest"
        self.send_header("Content-Type",
                         f"{MEDIA}.{kind}.v1+json" if "/manifests/" in self.path else "application/octet-stream")
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", wanted or "")
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    do_HEAD = do_GET

    def store(self):
        """A part of an image, then its manifest, which is netclaim's new one. What is stored has its digest as its name, so it does
        not matter how the client calls it."""
        if "Content-Length" in self.headers:
            content = self.rfile.read(int(self.headers["Content-Length"]))
        else:
            content = b""
            while size := int(self.rfile.readline(), 16):
                content += self.rfile.read(size)
                self.rfile.readline()
            self.rfile.readline()
        digest = digest_of(content)
        self.server.blobs[digest] = content
        if "/manifests/" in self.path:
            self.server.netclaim = digest
        self.send_response(201 if self.command == "PUT" else 202)
        self.send_header("Location", self.path.partition("?")[0])
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_PATCH = do_PUT = store

    def log_message(self, *_):
        """Not to the terminal."""
