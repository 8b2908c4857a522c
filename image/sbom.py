# SPDX-License-Identifier: Apache-2.0
"""The Debian packages that an image has parts of, and a list of them in SPDX 2.3.

root is the directory that has their files: / or a sysroot of scripts/sysroot.sh.
"""
import collections
import hashlib
import pathlib
import re
import subprocess
import time
import uuid

# Compiled into the programs, so the image has no file of theirs. msgpack's name depends on the release of Debian.
BUILT_IN = ("libmsgpack-c-dev", "libmsgpack-dev", "libnanopb-dev", "uthash-dev")

Package = collections.namedtuple("Package", "name version architecture licence is_built_in")


def below(root, path):
    return root / path.lstrip("/")


def dpkg_query(root, *arguments):
    return subprocess.run(["dpkg-query", f"--admindir={below(root, '/var/lib/dpkg')}", *arguments], check=False,
                          capture_output=True, text=True).stdout


def installed(names, root, is_built_in=False):
    """Those of these packages that are installed."""
    found = dpkg_query(root, "-W", "-f", "${db:Status-Status} ${Package} ${Version} ${Architecture}\\n", *names)
    described = [line.split()[1:] for line in found.splitlines() if line.startswith("installed ")]
    return [Package(name, version, architecture, f"/usr/share/doc/{name}/copyright", is_built_in)
            for name, version, architecture in described]


def built_in(root):
    return installed(BUILT_IN, root, True)


def owners(paths, root):
    """Path -> the package that installs the file. Its name there may lack the /usr that directories were merged into."""
    names = {name: path for path in paths for name in (path, path.removeprefix("/usr"), f"/usr{path}")}
    found = dpkg_query(root, "-S", *sorted(names))
    # Other lines report diversions, in the user's language: "diversion by libc6 from: PATH".
    packages = {names[name]: package for package, name in re.findall(r"^([a-z0-9.+:-]+)(?:, \S+)*: (/.*)$", found, re.MULTILINE)}
    for path in set(paths) - set(packages):
        raise SystemExit(f"mkimage.py: no package installs {path}: its licence is unknown")
    described = {package.name: package for package in installed(sorted(set(packages.values())), root)}
    return {path: described[package.split(":")[0]] for path, package in packages.items()}


def licences(packages, root):
    """The files with the licences of these packages, and the common ones that those refer to."""
    files = {package.licence for package in packages}
    for path in sorted(files):
        text = below(root, path).read_text(encoding="utf-8", errors="replace")
        files.update(re.findall(r"/usr/share/common-licenses/[A-Z][\w.-]*\w", text))
    return [path for path in sorted(files) if below(root, path).exists()]


def distribution():
    return re.search(r"^ID=(\S+)", pathlib.Path("/etc/os-release").read_text(encoding="utf-8"), re.MULTILINE)[1]


def describe(package):
    purl = f"pkg:deb/{distribution()}/{package.name}@{package.version}?arch={package.architecture}"
    return {"SPDXID": f"SPDXRef-{package.name.replace('+', '-')}", "name": package.name, "versionInfo": package.version,
            "downloadLocation": "NOASSERTION", "filesAnalyzed": False, "copyrightText": "NOASSERTION",
            "licenseConcluded": "NOASSERTION", "licenseDeclared": "NOASSERTION",
            "licenseComments": f"The licence is {package.licence} in the image.",
            "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": purl}]}


def document(version, epoch, files, packages):
    """files: path -> (mode, content), which identify the document."""
    digest = hashlib.sha256()
    for path in sorted(files):
        digest.update(path.encode() + hashlib.sha256(files[path][1]).digest())
    own = {"SPDXID": "SPDXRef-netclaim", "name": "netclaim", "versionInfo": version, "downloadLocation": "NOASSERTION",
           "filesAnalyzed": False, "copyrightText": "NOASSERTION", "licenseConcluded": "Apache-2.0",
           "licenseDeclared": "Apache-2.0"}
    described = [describe(package) for package in packages]
    relations = [{"spdxElementId": "SPDXRef-DOCUMENT", "relationshipType": "DESCRIBES", "relatedSpdxElement": own["SPDXID"]}]
    relations += [{"spdxElementId": own["SPDXID"], "relatedSpdxElement": part["SPDXID"],
                   "relationshipType": "STATIC_LINK" if package.is_built_in else "DYNAMIC_LINK"}
                  for package, part in zip(packages, described)]
    return {"spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT", "name": f"netclaim-{version}",
            "documentNamespace": f"urn:uuid:{uuid.uuid5(uuid.NAMESPACE_OID, digest.hexdigest())}",
            "creationInfo": {"created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch)),
                             "creators": [f"Tool: netclaim-mkimage-{version}"]},
            "packages": [own, *described], "relationships": relations}
