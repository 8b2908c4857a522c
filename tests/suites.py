# SPDX-License-Identifier: Apache-2.0
"""The suites that tests/run schedules: how each is started, and how its results are read.

A suite is a function of its name and of the build's directory that returns a list of Result.
"""

import concurrent.futures
import contextlib
import functools
import os
import platform
import re
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time
from dataclasses import dataclass
from xml.etree import ElementTree

import emulated
import lint
from cluster import servers
from lib import tools

ROOT = lint.ROOT
TESTS = ROOT / "tests"
BUILD = ROOT / os.environ.get("NETCLAIM_BUILD", "build/release")
ASAN = ROOT / "build/asan"
FUZZ = ROOT / "build/fuzz"
ARM64 = ROOT / "build/release-arm64"
NEWEST, OLDEST = servers.checked_versions()  # of Kubernetes
PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
# begins the reason of a test that has failed by a known defect; it counts as skipped
EXPECTED = "expected failure: "
STATUS_NO_TESTS = 5  # of pytest
STATUS_STILL = 123  # of the test VM: see vmrun.sh
STATUS_SKIP = 77  # of the project's scripts: this machine lacks what the test needs

PROCESSORS = os.cpu_count()
# of pytest, each with the daemons under test; they wait three quarters of their time
WORKERS = 2 * PROCESSORS
CONTROL_PLANES = 2  # of the cluster suite, each for a process of pytest

PYTEST = [sys.executable, "-m", "pytest"]
ARM64_PYTHON = tools.cache() / "tools/bin/python-arm64"
MAKE = ["make", "--no-print-directory", f"-j{PROCESSORS}", "WERROR=1"]

BUILD_SECONDS = (
    2400  # without a cache, and beside two suites, the build with sanitizers takes up to 25 minutes
)
# for one program, if it hangs outside its tests: each of those has a limit of its own
UNIT_SECONDS = 1200
PYTEST_SECONDS = 2400
VM_SECONDS = 4200
CLUSTER_BUILD_SECONDS = 3000  # of the servers, one version; 20 minutes beside the test VM
CLUSTER_SECONDS = 2400  # one version
E2E_SECONDS = 2400
E2E_LONG_SECONDS = 4 * 3600

# directories of the integration suite
DIRECTORIES = ("integration", "compat", "model", "attack", "crash")
SANITIZED = ("integration", "compat", "model", "attack")
# tests that can run only there, or that this machine's kernel may be unable to run
IN_VM = "in_vm or needs_dummy or needs_igb"

# Passed to the VM: tests/README.md. A pod takes most of a minute there, and the integration suite
# has all containerds.
VM_VARIABLES = {
    "NETCLAIM_CYCLES": None,
    "NETCLAIM_PODS": None,
    "NETCLAIM_SEED": None,
    "NETCLAIM_TEST_SECONDS": None,
    "NETCLAIM_CONTAINERDS": "21",
}

# what suites need in the cache -> the command that fetches or builds it
FETCHED = {
    "releases": [TESTS / "compat/releases.py"],
    "containerd": [TESTS / "containerd/lab.sh", "fetch"],
    "containerd-source": [TESTS / "containerd/lab.sh", "fetch", "23"],
    "vm": [TESTS / "vm/vmtest.sh"],
    "programs": [TESTS / "integration/programs/fetch.sh"],
    "kubernetes": [servers.__file__, "build", NEWEST],
    "clients": [TESTS / "cluster/clients.py", "dns", "kstatus"],
    "go-programs": [TESTS / "cluster/clients.py", "caller", "networks", "reader"],
}

ENVIRONMENT = {
    "PYTHONDONTWRITEBYTECODE": "",
    # the VM finds there what this machine has compiled
    "PYTHONPYCACHEPREFIX": str(ROOT / "build/pycache"),
    "PYTHONUNBUFFERED": "1",
    "ASAN_OPTIONS": "strict_string_checks=1:detect_stack_use_after_return=1:"
    "check_initialization_order=1:strict_init_order=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
}


@dataclass
class Result:
    suite: str
    name: str
    outcome: str
    detail: str = ""
    node: str = ""  # by which its suite finds it: the name of pytest, or the unit test's program
    alone: str = ""  # the outcome of a second run, if it has failed
    is_unavailable: bool = False  # skipped because something could not be fetched or installed


kept = threading.local()  # lines: the output of a suite that runs beside others, until it has ended


def show(line):
    """Prints a line, which is bytes, now or when the suite has ended."""
    if hasattr(kept, "lines"):
        kept.lines.append(line)
        return
    sys.stdout.buffer.write(line)
    sys.stdout.buffer.flush()


def say(text=""):
    show(f"{text}\n".encode())


def directory_of(suite):
    """An empty directory for the suite's files."""
    path = ROOT / "build/test" / suite
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)
    return path


running = set()  # the processes of run(), in all threads
interrupted = threading.Event()


def interrupt(*_):
    """Handles SIGINT and SIGTERM. The programs have sessions of their own, which the terminal's
    signal does not reach. They get the time to clean up; a second signal kills them."""
    number = signal.SIGKILL if interrupted.is_set() else signal.SIGINT
    interrupted.set()
    for process in list(running):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, number)


def stop_if_interrupted():
    if interrupted.is_set():
        raise KeyboardInterrupt


def run(argv, log, seconds, env=None, shown=True):
    """Runs a program; its output goes into the file log and, if shown, to the terminal. Returns its
    exit status, or None if it ran longer than these seconds: then its whole session is killed."""
    stop_if_interrupted()
    process = subprocess.Popen(
        [str(arg) for arg in argv],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env={**os.environ, **ENVIRONMENT, **(env or {})},
        start_new_session=True,
    )
    running.add(process)
    late = threading.Event()

    def kill():
        late.set()
        os.killpg(process.pid, signal.SIGKILL)

    timer = threading.Timer(seconds, kill)
    timer.start()
    try:
        with open(log, "wb", buffering=0) as f:
            for line in process.stdout:
                f.write(line)
                if shown:
                    show(line)
        status = process.wait()
    finally:
        timer.cancel()
        running.discard(process)
    stop_if_interrupted()
    return None if late.is_set() else status


def how_it_ended(status):
    if status is None:
        return "took too long and was killed"
    if status < 0:
        return f"was ended by signal {-status} ({signal.strsignal(-status)})"
    return f"ended with status {status}"


# --- suites ---------------------------------------------------------------------------------------


def build_with(*goals):
    """A suite that builds what those after it need."""

    def build_suite(suite, build):
        status = run(
            [*MAKE, f"BUILD={build.name.partition('-')[0]}", *goals],
            directory_of(suite) / "output.log",
            BUILD_SECONDS,
        )
        return [
            Result(
                suite,
                "make",
                PASSED if status == 0 else FAILED,
                how_it_ended(status) if status != 0 else "",
            )
        ]

    return build_suite


def read_tap(suite, program, tap, status):
    """The results of one Check program, from its log in the Test Anything Protocol and its
    status."""
    results = []
    planned = None
    for line in tap.read_text(errors="replace").splitlines() if tap.exists() else ():
        if line.startswith("1.."):
            planned = int(line[3:].split()[0])
        elif match := re.match(r"(not )?ok \d+ - [^:]*:(.*?): (.*)", line):
            outcome = FAILED if match[1] else PASSED
            results.append(Result(suite, f"{program}:{match[2]}", outcome, match[3]))
    failed = any(result.outcome == FAILED for result in results)
    if planned != len(results):
        results.append(
            Result(
                suite,
                program,
                FAILED,
                f"reported {len(results)} tests, not {planned}, and " + how_it_ended(status),
            )
        )
    elif (status != 0) != failed or not results:
        results.append(
            Result(
                suite, program, FAILED, f"reported {len(results)} tests and {how_it_ended(status)}"
            )
        )
    return results


def unit(suite, build, directory, source, is_emulated=False):
    """Runs one Check program. Returns its output and its results."""
    program, started = source.stem, time.monotonic()
    tap, log, binary = (
        directory / f"{program}.tap",
        directory / f"{program}.log",
        build / "tests/unit" / program,
    )
    if not binary.exists():
        return "", [Result(suite, program, FAILED, f"{binary} is not built")]
    argv, env = [binary], {"CK_TAP_LOG_FILE_NAME": str(tap), "CK_VERBOSITY": "silent"}
    if build == ASAN:  # a fork and a search for leaks take longer than most tests
        env["CK_FORK"] = "no"
    if is_emulated:
        argv = [*emulated.COMMAND, binary]
        env["CK_TIMEOUT_MULTIPLIER"] = str(emulated.SLOWDOWN)
    status = run(argv, log, UNIT_SECONDS, env, shown=False)
    output = log.read_text(errors="replace")
    if status == STATUS_SKIP:
        return f"{program}: skipped, {output.strip()}", [
            Result(suite, program, SKIPPED, output.strip())
        ]
    results = read_tap(suite, program, tap, status)
    for result in results:
        if is_emulated and result.outcome == FAILED and (reason := emulated.why_not(result.name)):
            result.outcome, result.detail = SKIPPED, reason
    failed = [result for result in results if result.outcome == FAILED]
    for result in failed:
        result.node = program
    counts = f"{sum(result.outcome == PASSED for result in results)} passed, {len(failed)} failed"
    text = f"{program}: {counts} ({time.monotonic() - started:.1f} s)"
    return f"{text}\n{output}" if failed else text, results


def units(suite, build, nodes=(), is_emulated=False):
    directory, results = directory_of(suite), []
    sources = [
        path
        for path in sorted((TESTS / "unit").glob("test_*.c"))
        if not nodes or path.stem in nodes
    ]
    with concurrent.futures.ThreadPoolExecutor(PROCESSORS) as pool:
        one = functools.partial(unit, suite, build, directory, is_emulated=is_emulated)
        for text, of_program in pool.map(one, sources):
            say(text)
            results += of_program
    return results


def on_amd64(function):
    """The suite, which is skipped on a machine of another architecture."""

    def suite_on_amd64(suite, build, **options):
        if platform.machine() != "x86_64":
            return [Result(suite, suite, SKIPPED, "it cross-builds for arm64 on amd64")]
        return function(suite, build, **options)

    return suite_on_amd64


def arm64_build(suite, build, goals=("units",)):
    log = directory_of(f"{suite}-packages") / "output.log"
    status = run([*MAKE, "ARCH=arm64", "test-all-deps", "cross-deps", "-j1"], log, BUILD_SECONDS)
    if status != 0:
        return [Result(suite, "packages", FAILED, how_it_ended(status))]
    return build_with("ARCH=arm64", "all", *goals)(suite, build)


def builds(suite, build, nodes=(), select=()):
    """tests/builds, one test at a time: they run make in this checkout."""
    directory = directory_of(suite)
    if problem := missing(suite, directory, "packages", "make", "test-all-deps"):
        return problem
    junit = directory / "junit.xml"
    status = run(
        pytest_command(junit, *select, *(nodes or [TESTS / "builds"])),
        directory / "output.log",
        PYTEST_SECONDS,
        {"NETCLAIM_BUILD": str(build), "NETCLAIM_TEST_SECONDS": str(BUILD_SECONDS)},
    )
    return pytest_results(suite, junit, status)


def read_junit(suite, path):
    outcomes = {}
    for case in ElementTree.parse(path).iter("testcase"):
        place = case.get("classname")
        test = re.sub(r"@\w+$", "", case.get("name"))  # without the group of pytest-xdist
        name, node = f"{place}.{test}", f"{TESTS}/{place.replace('.', '/')}.py::{test}"
        result = Result(suite, name, PASSED)
        for child in case:
            if child.tag in ("failure", "error"):
                result = Result(suite, name, FAILED, child.get("message") or "failed", node)
            elif child.tag == "skipped":
                kind = EXPECTED if child.get("type") == "pytest.xfail" else ""
                result = Result(suite, name, SKIPPED, kind + (child.get("message") or ""))
        # the error of a teardown is an entry of its own, and often follows from the test's failure
        if name not in outcomes or (result.outcome == FAILED and outcomes[name].outcome != FAILED):
            outcomes[name] = result
    return list(outcomes.values())


def pytest_command(junit, *arguments, pytest=PYTEST):
    return [
        *pytest,
        "-v",
        "--tb=short",
        "--color=no",
        "--durations=5",
        f"--junit-xml={junit}",
        *arguments,
    ]


def pytest_results(suite, junit, status):
    """A run of pytest that did not come to its end has failed, whatever its results say."""
    try:
        results = read_junit(suite, junit)
    except (FileNotFoundError, ElementTree.ParseError) as e:
        return [
            Result(suite, "pytest", FAILED, f"left no results ({e}) and {how_it_ended(status)}")
        ]
    failed = any(result.outcome == FAILED for result in results)
    if status not in (0, 1) or (status == 1) != failed:
        results.append(Result(suite, "pytest", FAILED, how_it_ended(status)))
    return results


def integration(
    suite, build, directories=DIRECTORIES, nodes=(), select=(), workers=WORKERS, more=None
):
    directory = directory_of(suite)
    junit = directory / "junit.xml"
    # -q: when it is verbose, pytest-xdist 3.1 may run tests in another thread than the first, which
    # gets the signals
    tests = (
        ["-n0", *nodes]
        if nodes
        else [f"-n{workers}", "--dist=loadgroup", *(TESTS / name for name in directories)]
    )
    status = run(
        pytest_command(junit, "-q", *select, *tests),
        directory / "output.log",
        PYTEST_SECONDS,
        {"NETCLAIM_BUILD": str(build)} | (more or {}),
    )
    return pytest_results(suite, junit, status)


def many_pods(suite, build, directories, nodes=()):
    """The first inspections of 250 pods alone take seven minutes of their parent's budget."""
    return integration(suite, build, directories, nodes, more={"NETCLAIM_TEST_SECONDS": "1500"})


def write_vm_script(path, build, selection, defaults, pytest):
    """A script for the VM that runs this selection of pytest's, and leaves junit.xml in the VM's
    job directory."""
    environment = " ".join(f"{name}='{value}'" for name, value in ENVIRONMENT.items())
    environment += "".join(
        f" {name}='{value}'"
        for name, default in (VM_VARIABLES | defaults).items()
        if (value := os.environ.get(name, default))
    )
    argv = pytest_command("/mnt/job/junit.xml", *selection, pytest=pytest)
    path.write_text(
        f"cd '{ROOT}' || exit\nexec env {environment} NETCLAIM_BUILD='{build}' {shlex.join(argv)}\n"
    )


def in_vm(suite, build, selection, parameters="", options=(), qemu="", test_seconds=None):
    """Runs this selection of pytest's in a VM whose kernel has these parameters; options are those
    of vmtest.sh, qemu those of the emulator."""
    directory = directory_of(suite)
    command = directory / "command"
    pytest = [str(ARM64_PYTHON.resolve()), *PYTEST[1:]] if "--arm64" in options else PYTEST
    write_vm_script(command, build, selection, {"NETCLAIM_TEST_SECONDS": test_seconds}, pytest)
    log = directory / "vmtest.log"
    for _ in range(2):
        status = run(
            [
                TESTS / "vm/vmtest.sh",
                *options,
                command,
                "-j",
                directory,
                "-t",
                VM_SECONDS,
                "-q",
                qemu,
            ],
            log,
            VM_SECONDS + 300,
            {"NETCLAIM_VM_PARAMETERS": parameters},
        )
        if status != STATUS_STILL:
            break
    if status == STATUS_SKIP:
        reason = log.read_text(errors="replace").strip().splitlines()[-1]
        return [Result(suite, "vmtest.sh", SKIPPED, reason, is_unavailable=True)]
    return pytest_results(suite, directory / "junit.xml", status)


def files_with(build, select, directories):
    """The files of these directories that have a test which these options of pytest select."""
    listed = subprocess.run(
        [*PYTEST, "--collect-only", "-qq", *select, *(TESTS / name for name in directories)],
        cwd=ROOT,
        env={**os.environ, **ENVIRONMENT, "NETCLAIM_BUILD": str(build)},
        capture_output=True,
        text=True,
        check=False,
    )
    if listed.returncode not in (0, STATUS_NO_TESTS):
        raise RuntimeError(f"the tests cannot be listed:\n{listed.stdout}{listed.stderr}")
    return [
        f"tests/{name}" for name in re.findall(r"^(\S+\.py): \d+$", listed.stdout, re.MULTILINE)
    ]


def files_for_vm(build, select):
    """The VM is given only these files: it would take minutes to read all of them."""
    return files_with(build, ["-m", IN_VM, *select], ("vm", *DIRECTORIES))


def vm(suite, build, nodes=(), select=()):
    # the VM has no network
    log = directory_of(suite).with_suffix(".fetch.log")
    lacking = []
    for script, *arguments in ("containerd/lab.sh", "fetch"), ("vm/fetch-workloads.sh",):
        status = run([TESTS / script, *arguments], log, PYTEST_SECONDS)
        if status == STATUS_SKIP:
            reason = "the files for some tests cannot be fetched"
            lacking.append(Result(suite, script, SKIPPED, reason, is_unavailable=True))
        elif status != 0:
            return [Result(suite, script, FAILED, how_it_ended(status))]
    selection = nodes or ["-m", IN_VM, *select, *files_for_vm(build, select)]
    return lacking + in_vm(suite, build, selection)


def vm_without_landlock(suite, build, nodes=()):
    """The confinement of a daemon on a kernel without Landlock."""
    return in_vm(
        suite,
        build,
        nodes or ["-rP", "-k", "taken_over", "tests/integration/isolation/test_privileges.py"],
        "lsm=capability",
    )


def vm_without_ipv6(suite, build, nodes=()):
    return in_vm(suite, build, nodes or ["tests/vm/without_ipv6.py"], "ipv6.disable=1")


def vm_with_netdevsim(suite, build, nodes=()):
    """A physical function with more virtual functions than a current kernel simulates."""
    return in_vm(suite, build, nodes or ["tests/vm/many_functions.py"], options=["--netdevsim"])


def vm_with_many_pods(suite, build, nodes=()):
    """250 pods, with the kernel's default limit of neighbor entries."""
    return in_vm(suite, build, nodes or ["-s", "tests/vm/many_pods.py"], test_seconds=3000)


def vm_on_arm64(suite, build, nodes=()):
    """The daemons, with their system call filters, on an arm64 kernel."""
    tests = [
        f"integration/{file}::{test}" for file, names in emulated.IN_VM.items() for test in names
    ]
    tests = ["vm/on_arm64.py", *tests]
    directory = directory_of(suite)
    if problem := missing(suite, directory, "python", TESTS / "tools.sh", "python-arm64"):
        return problem
    # These compile the tests and their libraries, which would take minutes in the VM.
    files_with(build, (), tests)
    compileall = [
        sys.executable,
        "-m",
        "compileall",
        "-qq",
        ARM64_PYTHON.resolve().parents[1] / "lib",
    ]
    run(compileall, directory / "compileall.log", BUILD_SECONDS)
    return in_vm(suite, build, nodes or [f"tests/{test}" for test in tests], options=["--arm64"])


def vm_with_local_cluster(suite, build, nodes=()):
    """The demo of tests/local on cgroups of version 2, which this machine may lack."""
    return local_programs(suite, directory_of(suite)) or in_vm(
        suite, build, nodes or ["-s", "tests/vm/cgroups_v2.py"], qemu="-m 6G", test_seconds=2400
    )


def missing(suite, directory, name, *build):
    """Runs a script that builds what tests need, unless it is built already. Returns a result if it
    is not there: skipped if this machine cannot get the sources, else failed."""
    log = directory / f"build-{name}.log"
    status = run(build, log, CLUSTER_BUILD_SECONDS)
    if status == 0:
        return []
    reason = " ".join(log.read_text(errors="replace").strip().splitlines()[-1:])
    return [
        Result(
            suite,
            name,
            SKIPPED if status == STATUS_SKIP else FAILED,
            reason or how_it_ended(status),
            is_unavailable=status == STATUS_SKIP,
        )
    ]


def cluster_tests(suite, build, version, nodes=(), select=(), workers=CONTROL_PLANES):
    directory = ROOT / "build/test" / suite
    junit = directory / f"junit-{version}.xml"
    # by file: a module's fixture may be a further control plane
    tests = nodes or ["-q", f"-n{workers}", "--dist=loadfile", TESTS / "cluster"]
    status = run(
        pytest_command(junit, *select, *tests),
        directory / f"output-{version}.log",
        CLUSTER_SECONDS,
        {"NETCLAIM_BUILD": str(build), "NETCLAIM_CLUSTER_VERSIONS": version},
    )
    return pytest_results(suite, junit, status)


def cluster(suite, build, nodes=(), select=(), version=NEWEST, workers=CONTROL_PLANES):
    """Runs the tests with the servers of one version of Kubernetes."""
    directory = directory_of(suite)
    if problem := missing(suite, directory, version, servers.__file__, "build", version):
        return problem
    return missing(suite, directory, "clients", TESTS / "cluster/clients.py") + cluster_tests(
        suite, build, version, nodes=nodes, select=select, workers=workers
    )


def local_programs(suite, directory):
    """As missing(), for all that the cluster of tests/local runs."""
    for name, *command in (
        (NEWEST, servers.__file__, "build", NEWEST),
        ("clients", TESTS / "cluster/clients.py"),
        ("containerd", TESTS / "containerd/lab.sh", "fetch", "21"),
    ):
        if problem := missing(suite, directory, name, *command):
            return problem
    return []


def local(suite, build, nodes=(), select=()):
    """Pods in a cluster of two nodes on this machine."""
    directory = directory_of(suite)
    if problem := local_programs(suite, directory):
        return problem
    junit = directory / "junit.xml"
    status = run(
        pytest_command(junit, *select, *(nodes or [TESTS / "local"])),
        directory / "output.log",
        PYTEST_SECONDS,
        {"NETCLAIM_BUILD": str(build)},
    )
    return pytest_results(suite, junit, status)


def e2e(
    suite,
    build,
    tests=TESTS / "e2e/test_pods.py",
    seconds=E2E_SECONDS,
    nodes=(),
    version=None,
    select=(),
):
    """Pods on a node with a kubelet and emulated adapters."""
    directory, version = directory_of(suite), version or NEWEST
    if problem := missing(suite, directory, version, servers.__file__, "build", version):
        return problem
    junit = directory / "junit.xml"
    status = run(
        pytest_command(junit, "-rP", *select, *(nodes or [tests])),
        directory / "output.log",
        seconds,
        {
            "NETCLAIM_BUILD": str(build),
            "NETCLAIM_TEST_SECONDS": str(E2E_SECONDS),
            "NETCLAIM_E2E_VERSION": version,
            "NETCLAIM_E2E_JOB": str(directory / "job"),
        },
    )
    return pytest_results(suite, junit, status)


def e2e_long(suite, build):
    """All of these tests: hours on a busy machine."""
    results = missing(suite, directory_of(suite), "clients", TESTS / "cluster/clients.py")
    return results + e2e(suite, build, TESTS / "e2e", E2E_LONG_SECONDS)


def linters(suite, _build, base=None):
    """Checks all files, or those that differ from the revision base."""
    results = []
    files = lint.sources() if base is None else lint.changed(base)
    for name, check in lint.CHECKS:
        stop_if_interrupted()
        started = time.monotonic()
        try:
            problems = check(files)
        except (OSError, subprocess.SubprocessError) as e:
            problems = [str(e)]
        say(f"{name}: {'FAILED' if problems else 'ok'} ({time.monotonic() - started:.1f} s)")
        for problem in problems:
            say(problem)
        results.append(
            Result(suite, name, FAILED if problems else PASSED, "; ".join(problems)[:200])
        )
    return results


def seeds(suite, build):
    """Runs each fuzz target over its seeds, once: a defect that was found before is found again."""
    directory = directory_of(suite)
    results = []
    for source in sorted((TESTS / "fuzz").glob("fuzz_*.c")):
        program, log = source.stem, directory / f"{source.stem}.log"
        binary = build / "tests/fuzz" / program
        files = sorted((TESTS / "fuzz/seeds" / program.removeprefix("fuzz_")).glob("*"))
        if not binary.exists() or not files:
            results.append(
                Result(
                    suite, program, FAILED, f"{binary} is not built" if files else "has no seeds"
                )
            )
            continue
        status = run(
            [binary, f"-artifact_prefix={directory}/", *files], log, UNIT_SECONDS, shown=False
        )
        output = log.read_text(errors="replace")
        done = output.count("\nExecuted ")
        say(f"{program}: {done} of {len(files)} seeds")
        if status == 0 and done == len(files):
            results.append(Result(suite, program, PASSED))
        else:
            say(output)
            results.append(
                Result(suite, program, FAILED, f"{how_it_ended(status)} after {done} seeds")
            )
    return results
