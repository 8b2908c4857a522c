# SPDX-License-Identifier: Apache-2.0
"""The tests' cache, and the programs that tests/tools.sh keeps there."""

import os
import pathlib


def cache():
    home = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(os.environ.get("NETCLAIM_CACHE") or pathlib.Path(home) / "netclaim")


def program(name):
    """Its path in the cache, or else its name, to be found in PATH."""
    path = cache() / "tools/bin" / name
    return str(path) if path.exists() else name
