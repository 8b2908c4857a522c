# SPDX-License-Identifier: Apache-2.0
"""What all tests share: the directory of the build, a directory and processes of their own, and the markers of
pytest.ini."""
import gc
import os
import shutil
import signal
import subprocess
import tempfile
import zlib
from pathlib import Path

import pytest

import features
import procs as procs_module
import tiers
from real_lan import world_for


# for a test with its fixtures; the longest take a sixth of it on an idle machine
TEST_SECONDS = int(os.environ.get("NETCLAIM_TEST_SECONDS", "600"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """A test that waits for ever fails and shows the place where it waits; the next one begins."""
    def late(*_):
        raise TimeoutError(f"the test took more than {TEST_SECONDS} s")
    before = signal.signal(signal.SIGALRM, late)
    signal.alarm(TEST_SECONDS)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, before)


def pytest_addoption(parser):
    parser.addoption("--quick", action="store_true", help="skip tests that are marked as slow")
    parser.addoption("--tier", choices=(tiers.CHECK, tiers.REST), help="only the tests of this tier of tiers.toml")
    parser.addoption("--feature", choices=[*features.table()], help="only the tests of this feature of features.toml")
    parser.addoption("--shard", default="1/1", metavar="N/COUNT", help="divide the tests into COUNT sets by their names, and run set N")


def is_selected(config, item):
    test, mark = tiers.name_of(item.nodeid), item.get_closest_marker("second_tier")
    tier, feature = config.getoption("tier"), config.getoption("feature")
    number, count = map(int, config.getoption("shard").split("/"))
    return (zlib.crc32(test.encode()) % count == number - 1 and (not feature or features.has_test(feature, item.path, item.name)) and
            (not tier or tiers.tier_of(test, tiers.features(), mark and mark.args[0]) == tier))


def is_in_make_test(item):
    """Of the first tier, `make test` runs the quick tests that need no cluster and no VM."""
    needs_more = item.path.name in ("test_lint.py", "test_tools.py") or "containerd" in getattr(item, "fixturenames", ())
    return item.path.parents[1].name == "integration" and not needs_more and not item.get_closest_marker("slow")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """Selects the tests. Tests that share a containerd run in one process of pytest-xdist: each start takes seconds."""
    items[:] = [item for item in items if is_selected(config, item)]
    for item in items:
        if "containerd" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.xdist_group("containerd"))
        if is_in_make_test(item):
            item.add_marker("in_make_test")


@pytest.hookimpl(hookwrapper=True)
def pytest_collection():
    """The modules and the list of tests stay to the end, so the garbage collector need not walk them again and again."""
    gc.disable()
    yield
    gc.freeze()
    gc.enable()


def why_no_dummy():
    """None if this kernel can make dummy links, which is tried in a new network namespace."""
    if os.geteuid() != 0:
        return "making links needs root"
    result = subprocess.run(["unshare", "--net", "ip", "link", "add", "type", "dummy"],
                            capture_output=True, text=True, check=False)
    return None if result.returncode == 0 else f"this kernel makes no dummy links: {result.stderr.strip()}"


def pytest_configure(config):
    config.why_no_dummy = why_no_dummy()


def pytest_runtest_setup(item):
    if item.get_closest_marker("slow") and item.config.getoption("quick"):
        pytest.skip("slow: make check runs it")
    if item.get_closest_marker("in_vm") and not procs_module.IN_VM:
        pytest.skip("runs in the test VM only: make vmtest")
    if item.get_closest_marker("needs_root") and os.geteuid() != 0:
        pytest.skip("needs root")
    if item.get_closest_marker("needs_igb") and not procs_module.IN_VM:
        pytest.skip("needs adapters with SR-IOV, which the test VM has: make vmtest")
    if item.get_closest_marker("needs_dummy") and item.config.why_no_dummy:
        pytest.skip(item.config.why_no_dummy)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Shows the logs of all processes with a failure."""
    report = (yield).get_result()
    if report.failed and "procs" in item.funcargs:
        for name, log in item.funcargs["procs"].logs():
            report.sections.append((f"log of {name}", log))


@pytest.fixture
def builddir():
    """The directory with the programs under test."""
    assert procs_module.BUILD.is_dir(), f"{procs_module.BUILD} is not built"
    return procs_module.BUILD


@pytest.fixture
def rundir():
    """A directory for this test alone, with a path short enough for Unix sockets."""
    path = Path(tempfile.mkdtemp(prefix="netclaim-", dir=procs_module.MEMORY))
    os.chmod(path, 0o755)  # daemons have users of their own
    yield path
    shutil.rmtree(path)


@pytest.fixture
def procs(rundir, builddir):
    """Starts programs. At the end all of them must exit with 0 and leave no process behind."""
    processes = procs_module.Processes(rundir, builddir)
    yield processes
    processes.finish()


@pytest.fixture
def linear_strings(monkeypatch):
    """For tests of cost. With strict_string_checks each strspn() reads its string to the end."""
    options = os.environ.get("ASAN_OPTIONS", "")
    monkeypatch.setenv("ASAN_OPTIONS", f"{options}:strict_string_checks=0")


@pytest.fixture
def world(request):
    """A node with an uplink, a peer on its wire, and pods: lib/world.py and lib/real_lan.py."""
    with world_for(request.path)() as made:
        yield made


@pytest.fixture
def machine(procs, rundir, world):
    """netclaim on that node, with an adapter on the wire: lib/world_node.py. The test starts it."""
    from world_node import Machine  # most tests do without grpc
    return Machine(procs, rundir, world)


@pytest.fixture(scope="module", params=os.environ.get("NETCLAIM_CONTAINERDS", "17 21").split(),
                ids=lambda version: f"containerd-{version[0]}.{version[1:]}")
def containerd(request):
    """A real containerd with NRI, each version of lab.sh that is wanted in turn. Tests take `lab`."""
    import crilib  # most tests do without grpc
    with tempfile.TemporaryDirectory(prefix="netclaim-lab-") as directory:
        lab = crilib.Lab(request.param, directory)
        lab.up()
        yield lab
        lab.down()


@pytest.fixture
def lab(containerd):
    """That containerd without pods; what the test ran there is removed."""
    yield containerd
    containerd.remove_pods()


@pytest.fixture
def simulation(rundir, world):
    """Adapters of other drivers than igb for that node: lib/adapters.py."""
    from adapters import Simulation
    with Simulation(rundir, world.node, world.peer) as made:
        yield made


@pytest.fixture
def adapter_node(simulation, procs, rundir, world):
    """netclaim above them: lib/adapter_node.py. The test adds adapters and starts it."""
    from adapter_node import AdapterNode
    yield AdapterNode(procs, rundir, world, simulation)
    procs.finish()  # while their system calls are answered
    procs.all.clear()


@pytest.fixture
def host():
    """A booted host under systemd with netclaim installed, and its LAN: lib/booted_host.py."""
    from booted_host import Host
    with Host() as made:
        made.install_files()
        made.boot()
        yield made


@pytest.fixture
def net_admin(monkeypatch):
    """All pods of the test have NET_ADMIN, and so no guard against spoofing."""
    monkeypatch.setattr("netclaim.Netclaim.grants_net_admin", True)
