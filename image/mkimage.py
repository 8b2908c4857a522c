#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Makes a container image of programs that are built: an OCI image layout, and the same as an archive.

The image has one layer: the programs, the libraries that they load, the licences of both, and the
users that the daemons change to. It has no shell and no package manager. The same programs, libraries and
SOURCE_DATE_EPOCH give the same bytes.
"""
import argparse
import collections
import email.utils
import hashlib
import io
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import tarfile
import tempfile
import time
import zlib

import sbom

ROOT = pathlib.Path(__file__).resolve().parents[1]
LIBEXEC = "usr/libexec/netclaim"
PLACES = {"statctl": "usr/bin"}  # all others are in LIBEXEC
DOC = "usr/share/doc"
SBOM = f"{DOC}/netclaim/netclaim.spdx.json"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}

# Fixed numbers, the same in every release: files on the node belong to them. They are between those that the
# tools of distributions give to system users, which count up from 100 or down from 999.
USERS = {"root": 0, "netclaim": 800, "netclaim-dra": 801, "netclaim-nri": 802, "netclaim-operator": 807,
         "netclaim-dhcp": 809}
GROUPS = {**USERS, "netclaim-netnsd": 803, "netclaim-dmgr-dummy": 804, "netclaim-dmgr-sriov": 805,
          "netclaim-dmgr-rxqueue": 806, "netclaim-ipam-cni": 808, "netclaim-netnsd-dhcp": 810,
          "netclaim-dmgr-macvlan": 811}


def output(*argv):
    return subprocess.run(argv, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def libraries_of(program):
    """The paths of all libraries that it loads, and of the loader."""
    found = []
    for line in output("ldd", str(program)).splitlines():
        if "not found" in line:
            raise SystemExit(f"mkimage.py: {program}: {line.strip()}")
        path = re.search(r"(/\S+) \(0x", line)  # the kernel's own has no path
        if path:
            found.append(path[1])
    return found


def libraries_in(sysroot, program):
    """The same for a program of another architecture, which ldd cannot run. The paths are those inside the sysroot."""
    loader = re.search(r"interpreter: (.+)\]", output("readelf", "--program-headers", str(program)))[1]
    found, due = {pathlib.Path(loader).name: loader}, [program]
    while due:
        for name in needed_by([due.pop()]).keys() - found.keys():
            path = next((path for directory in ("lib", "usr/lib") for path in sysroot.glob(f"{directory}/*-linux-*/{name}")), None)
            if not path:
                raise SystemExit(f"mkimage.py: {program}: {name} is not in {sysroot}")
            found[name] = f"/{path.relative_to(sysroot)}"
            due.append(path)
    return sorted(found.values())


# --- the layer -------------------------------------------------------------------------------------


def gzipped(data: bytes) -> bytes:
    """Without a timestamp. This memLevel gives shorter blocks than the default, which compress
    machine code better. Level 9 saves 0.3 % more, and takes 2.5 times as long."""
    compressor = zlib.compressobj(7, wbits=16 + zlib.MAX_WBITS, memLevel=6)
    return compressor.compress(data) + compressor.flush()


def stripped(program):
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run([os.environ.get("STRIP", "strip"), "--strip-all", "-o", out.name, program], check=True)
        return pathlib.Path(out.name).read_bytes()


def files_of(programs, packages, libraries, root):
    """Path in the image -> (mode, content)."""
    users = "".join(f"{name}:x:{number}:{number}::/:/usr/sbin/nologin\n" for name, number in USERS.items())
    groups = "".join(f"{name}:x:{number}:\n" for name, number in GROUPS.items())
    files = {"etc/passwd": (0o644, users.encode()), "etc/group": (0o644, groups.encode()),
             f"{DOC}/netclaim/LICENSE": (0o644, (ROOT / "LICENSE").read_bytes())}
    for program in programs:
        files[f"{PLACES.get(program.name, LIBEXEC)}/{program.name}"] = (0o755, stripped(program))
    for path in libraries:
        files[path.lstrip("/")] = (0o755, sbom.below(root, path).read_bytes())
    for path in sbom.licences(packages, root):
        files[path.lstrip("/")] = (0o644, sbom.below(root, path).read_bytes())
    return files


def tar(files, epoch, links=None):
    """Directories first, everything sorted, owned by root, from one point in time. links: path -> absolute target, which is
    made as a directory."""
    out, links = io.BytesIO(), links or {}
    directories = {str(parent) for path in (*files, *links) for parent in pathlib.PurePath(path).parents} - {"."}
    directories |= {target.lstrip("/") for target in links.values()}
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as archive:
        for path in sorted(directories) + sorted(links) + sorted(files):
            info = tarfile.TarInfo(path)
            info.mtime, info.mode, content = epoch, 0o755, b""
            if path in links:
                info.type, info.linkname, info.mode = tarfile.SYMTYPE, links[path], 0o777
            elif path in files:
                info.mode, content = files[path]
                info.size = len(content)
            else:
                info.type = tarfile.DIRTYPE
            archive.addfile(info, io.BytesIO(content))
    return out.getvalue()


# --- the layout ------------------------------------------------------------------------------------


def as_json(value):
    return json.dumps(value, indent=1, sort_keys=True).encode()


def index_of(descriptors: list[object]) -> bytes:
    return as_json({"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": descriptors})


class Layout:
    """The files of an OCI image layout (github.com/opencontainers/image-spec, image-layout.md)."""

    def __init__(self) -> None:
        self.files = {"oci-layout": as_json({"imageLayoutVersion": "1.0.0"})}

    def add(self, kind: str, content: bytes) -> dict[str, object]:
        """Returns the descriptor of the new blob."""
        number = hashlib.sha256(content).hexdigest()
        self.files[f"blobs/sha256/{number}"] = content
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{number}", "size": len(content)}

    def name(self, descriptor: dict[str, object], version: str) -> None:
        """Makes this manifest or index the image of the layout."""
        # the first is the name for skopeo, the second the whole name for containerd
        names = {"org.opencontainers.image.ref.name": version, "io.containerd.image.name": f"localhost/netclaim:{version}"}
        self.files["index.json"] = index_of([{**descriptor, "annotations": names}])

    def write(self, directory: pathlib.Path, archive: pathlib.Path, epoch: int) -> None:
        shutil.rmtree(directory, ignore_errors=True)
        for path, content in self.files.items():
            (directory / path).parent.mkdir(parents=True, exist_ok=True)
            (directory / path).write_bytes(content)
        archive.write_bytes(tar({path: (0o644, content) for path, content in self.files.items()}, epoch))


def layout_of(layer, architecture, version, epoch):
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch))
    labels = {f"org.opencontainers.image.{key}": value for key, value in {
        "title": "netclaim", "description": "Network devices for Kubernetes pods, by claim",
        "version": version, "revision": revision(), "created": created, "licenses": "Apache-2.0"}.items() if value}
    layout = Layout()
    config = layout.add("config.v1+json", as_json({
        "architecture": architecture, "os": "linux", "created": created,
        "config": {"Env": [f"PATH=/{LIBEXEC}:/usr/bin"], "Cmd": ["statctl", "status"], "WorkingDir": "/", "Labels": labels},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
        "history": [{"created": created, "created_by": "image/mkimage.py"}]}))
    manifest = layout.add("manifest.v1+json", as_json({
        "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "annotations": labels,
        "config": config, "layers": [layout.add("layer.v1.tar+gzip", gzipped(layer))]}))
    manifest["platform"] = {"architecture": architecture, "os": "linux"}
    layout.name(manifest, version)
    return layout


def git(*arguments):
    """Its output, or "" if the source is not a checkout or git is not installed."""
    if not (ROOT / ".git").exists() or not shutil.which("git"):
        return ""
    return subprocess.run(["git", *arguments], cwd=ROOT, check=False, capture_output=True, text=True).stdout.strip()


def revision():
    return git("describe", "--always", "--dirty", "--abbrev=40", "--exclude=*")


def source_date() -> int:
    """SOURCE_DATE_EPOCH, or the time of the last commit, or that of the last entry in debian/changelog."""
    if known := os.environ.get("SOURCE_DATE_EPOCH") or git("log", "-1", "--format=%ct"):
        return int(known)
    date = re.search(r"^ -- .*>  (.*)", (ROOT / "debian/changelog").read_text(), re.MULTILINE)[1]
    return int(email.utils.parsedate_to_datetime(date).timestamp())


# --- the report ------------------------------------------------------------------------------------


def needed_by(paths):
    """Name of a library -> the names of those of these files that need it directly (DT_NEEDED)."""
    found = collections.defaultdict(list)
    for path in paths:
        for name in re.findall(r"\(NEEDED\).*\[(.+)\]", output("readelf", "--dynamic", str(path))):
            found[name].append(pathlib.Path(path).name)
    return found


def show_libraries(users, owners, direct_users, root):
    print(f"{'LIBRARY':<26}{'KIB':>6}  {'PACKAGE':<24}PROGRAMS")
    for path, programs in sorted(users.items(), key=lambda item: (-len(item[1]), item[0])):
        size = sbom.below(root, path).stat().st_size // 1024
        print(f"{pathlib.Path(path).name:<26}{size:>6}  {owners[path].name:<24}{' '.join(programs)}")
        print(f"{'':<34}needed directly by: {' '.join(direct_users[pathlib.Path(path).name])}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--out", type=pathlib.Path, required=True, help="directory for image/, the archive and the SBOM")
    parser.add_argument("--architecture", default=ARCHITECTURES.get(platform.machine(), platform.machine()),
                        help="of the programs (that of this machine)")
    parser.add_argument("--sysroot", type=pathlib.Path, help="the libraries of another architecture, from scripts/sysroot.sh")
    parser.add_argument("--unpack", type=pathlib.Path, help="a new directory into which the image's files are unpacked as well")
    parser.add_argument("programs", nargs="+", type=pathlib.Path)
    arguments = parser.parse_args()
    version, epoch = (ROOT / "VERSION").read_text().strip(), source_date()
    architecture, root = arguments.architecture, arguments.sysroot or pathlib.Path("/")

    users = collections.defaultdict(list)  # library -> programs
    for program in arguments.programs:
        for library in libraries_in(root, program) if arguments.sysroot else libraries_of(program):
            users[library].append(program.name)
    owners = sbom.owners(users, root)
    packages = sorted({*owners.values(), *sbom.built_in(root)})
    files = files_of(arguments.programs, packages, users, root)
    listed = as_json(sbom.document(version, epoch, files, packages))
    files[SBOM] = (0o644, listed)
    layer = tar(files, epoch, {"var/run": "/run"})
    layout = layout_of(layer, architecture, version, epoch)

    out = arguments.out
    archive = out / f"netclaim-{version}-{architecture}.tar"
    layout.write(out / "image", archive, epoch)
    (out / "netclaim.spdx.json").write_bytes(listed)
    if arguments.unpack:
        arguments.unpack.mkdir(parents=True)
        subprocess.run(["tar", "--extract", "--directory", arguments.unpack], input=layer, check=True)

    show_libraries(users, owners, needed_by([*arguments.programs, *(sbom.below(root, path) for path in users)]), root)
    print(f"\n{archive}: {archive.stat().st_size / 2**20:.1f} MiB, unpacked {len(layer) / 2**20:.1f} MiB")


if __name__ == "__main__":
    main()
