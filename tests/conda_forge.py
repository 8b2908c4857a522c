# SPDX-License-Identifier: Apache-2.0
"""conda_forge.py DIR MACHINE PACKAGE...: installs packages of conda-forge into DIR.

MACHINE is x86_64 or aarch64. tools.sh runs this with Debian's Python, to get a newer one.
"""

import asyncio
import os
import sys

import rattler
from rattler.package import BuildString

PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}
DEBIAN_12 = {"__unix": "0", "__linux": "6.1", "__glibc": "2.36"}


async def install(directory, machine, *packages):
    system = [
        rattler.GenericVirtualPackage(
            rattler.PackageName(name), rattler.Version(version), BuildString("0")
        )
        for name, version in DEBIAN_12.items()
    ]
    platforms = [PLATFORMS[machine], "noarch"]
    records = await rattler.solve(
        ["conda-forge"], packages, platforms=platforms, virtual_packages=system
    )
    await rattler.install(records, directory, show_progress=False)


asyncio.run(install(*sys.argv[1:]))
os._exit(0)  # the threads of rattler can abort a Python that ends in the usual way
