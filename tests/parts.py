# SPDX-License-Identifier: Apache-2.0
"""The parts of the second tier. Each can run alone, in half an hour or less on two processors.

A part is a list of lanes, as tests/run schedules them. If a part outgrows its time, give its suite
one more shard.
"""

import dataclasses
import functools

import emulated
import suites
from lib import tiers
from suites import ARM64, ASAN, BUILD, FUZZ, OLDEST

REST = [f"--tier={tiers.REST}"]
WITH_POLICIES = next(version for version in suites.servers.versions() if ".36." in version)
OF_ANNOTATION = "test_multus_annotation or test_annotation_in_any_order"
CONNECTIONS = "test_connections.py"
ON_DEBIAN_13 = "-m", "debian_13 and not first_test"
BOOTS = "test_booted_debian.py"
WITH_BUILDAH, WITH_DOCKER = "test_containerfile", "test_docker_build"
PROGRAMS = "integration/programs"
NO_PROGRAMS = f"--ignore={suites.TESTS / PROGRAMS}"  # they have a part of their own
WATCH = "integration/watch"
NO_WATCH = f"--ignore={suites.TESTS / WATCH}"  # so have its long tests
SENDERS = f"{WATCH}/test_many_senders.py"
NO_SENDERS = f"--ignore={suites.TESTS / SENDERS}"
WALKS = ("model", "attack", "crash")
TOOLS = [ARM64.relative_to(suites.ROOT) / name for name in emulated.TOOLS]
PLANS = "integration/networks/test_plan_of_every_field.py"
NO_PLANS = f"--ignore={suites.TESTS / PLANS}"
NO_WALKS = tuple(name for name in suites.DIRECTORIES if name not in WALKS)


@dataclasses.dataclass
class Part:
    summary: str
    lanes: list[list[tuple]]
    needs: tuple[str, ...] = ()  # keys of suites.FETCHED


def suite(name, function, build=BUILD, **options):
    return name, functools.partial(function, **options), build


def shards(name, count):
    """The name of each shard, and the option of pytest that selects it."""
    return [(f"{name}-{n}", f"--shard={n}/{count}") for n in range(1, count + 1)]


def integration(name, directories):
    select = [*REST, NO_PROGRAMS, NO_WATCH, NO_PLANS]
    return [suite(name, suites.integration, select=select, directories=directories)]


def sanitized(name, shard):
    select = [shard, NO_PROGRAMS]
    return [
        suite("asan-build", suites.build_with("all", "units"), ASAN),
        suite(name, suites.integration, ASAN, select=select, directories=suites.SANITIZED),
    ]


def builds(name, *select):
    return [suite(name, suites.builds, select=select)]


NODE = ("releases", "containerd", "containerd-source")
CLUSTER = ("releases", "containerd", "kubernetes", "clients", "go-programs")

PARTS = {
    "integration": Part(
        "containerd 1.7, further variants, long tests",
        [integration("integration-rest", NO_WALKS)],
        NODE,
    ),
    "walks": Part("random events, attacks and crashes", [integration("walks", WALKS)], NODE),
    "programs": Part(
        "real programs in pods of the CNI plugins and of netclaim, also in the VM",
        [
            [
                suite("programs", suites.integration, directories=[PROGRAMS]),
                suite("vm-programs", suites.vm, select=["--feature=programs"]),
            ]
        ],
        ("programs", "vm"),
    ),
    "watch": Part(
        "breakages with default settings, a real Prometheus, 1,000 rounds of healthy networks",
        [[suite("watch", suites.integration, select=[*REST, NO_SENDERS], directories=[WATCH])]],
        ("programs",),
    ),
    "many-pods": Part(
        "250 pods behind a router that limits ARP, with and without the watch",
        [[suite("many-pods", suites.many_pods, directories=[SENDERS])]],
    ),
    "vm-many-pods": Part(
        "the same pods in the VM, with the kernel's default limit of neighbor entries",
        [[suite("vm-many-pods", suites.vm_with_many_pods)]],
        ("vm",),
    ),
    "plans": Part(
        "a change of each field: planned, applied, and followed by a reboot",
        [[suite("plans", suites.integration, select=REST, directories=[PLANS])]],
    ),
    **{
        name: Part(
            f"further tests with an API server ({shard[2:]})",
            [[suite(name, suites.cluster, select=[*REST, shard])]],
            CLUSTER,
        )
        for name, shard in shards("cluster", 2)
    },
    **{
        name: Part(
            f"the manual, the plugin, kills and waiting pods under real kubelets ({shard[2:]})",
            [[suite(name, suites.local, select=[*REST, shard, "-k", f"not {CONNECTIONS}"])]],
            CLUSTER,
        )
        for name, shard in shards("local", 3)
    },
    "connections": Part(
        "the table of connections: both modes of kube-proxy, rp_filter, other networks, IPv6",
        [[suite("connections", suites.local, select=[*REST, "-k", CONNECTIONS])]],
        CLUSTER,
    ),
    "annotation": Part(
        "Multus's annotation with the first Kubernetes that has mutating policies",
        [
            [
                suite(
                    "annotation",
                    suites.cluster,
                    version=WITH_POLICIES,
                    select=["-k", OF_ANNOTATION],
                )
            ]
        ],
        CLUSTER,
    ),
    "cluster-oldest": Part(
        "all tests of tests/cluster with the oldest Kubernetes",
        [[suite("cluster-oldest", suites.cluster, version=OLDEST, workers=suites.WORKERS)]],
        CLUSTER,
    ),
    **{
        name: Part(f"the daemons with sanitizers ({shard[2:]})", [sanitized(name, shard)], NODE)
        for name, shard in shards("asan", 2)
    },
    **{
        name: Part(
            f"real VFs, bonds, ipvlan, DPDK and RDMA in the VM ({shard[2:]})",
            [[suite(name, suites.vm, select=[*REST, shard, NO_PROGRAMS])]],
        )
        for name, shard in shards("vm", 4)
    },
    "kernels": Part(
        "no Landlock, no IPv6, an older kernel with many VFs, cgroups v2",
        [
            [
                suite("vm-no-landlock", suites.vm_without_landlock),
                suite("vm-no-ipv6", suites.vm_without_ipv6),
                suite("vm-netdevsim", suites.vm_with_netdevsim),
                suite("vm-local", suites.vm_with_local_cluster),
            ]
        ],
    ),
    "arm64": Part(
        "every daemon and real packets on an arm64 kernel with 16 KiB pages",
        [
            [
                suite("arm64-vm-build", suites.on_amd64(suites.arm64_build), ARM64, goals=TOOLS),
                suite("arm64-vm", suites.on_amd64(suites.vm_on_arm64), ARM64),
            ]
        ],
    ),
    "e2e-short": Part(
        "emulated adapters under a real kubelet",
        [[suite("e2e-short", suites.e2e)]],
        ("containerd", "vm", "clients"),
    ),
    "e2e-queues": Part(
        "leased receive queues under a real kubelet",
        [[suite("e2e-queues", suites.e2e, tests=suites.TESTS / "e2e/test_leased_queues.py")]],
        ("containerd", "vm", "clients"),
    ),
    "compilers": Part(
        "unit tests of the release build and of arm64; fuzz seeds with clang",
        [
            [
                suite("unit", suites.units),
                suite("fuzz-build", suites.build_with("CC=clang-22", "fuzzers"), FUZZ),
                suite("fuzz", suites.seeds, FUZZ),
            ],
            [
                suite("arm64-build", suites.on_amd64(suites.arm64_build), ARM64),
                suite("arm64-unit", suites.on_amd64(suites.units), ARM64, is_emulated=True),
            ],
        ],
    ),
    "builds": Part(
        "make install, image, deploy and publish",
        [builds("builds", "-m", "not debian_13", "-k", f"not {BOOTS}")],
        ("kubernetes", "clients"),
    ),
    "debian-13": Part(
        "the README's commands on a fresh Debian 13",
        [builds("debian-13", *ON_DEBIAN_13, "-k", f"not {WITH_BUILDAH} and not {WITH_DOCKER}")],
        ("containerd", "kubernetes", "clients"),
    ),
    "boots": Part(
        "services on Debian 12 and 13 through boots and an update, also on a real kernel",
        [builds("boots", "-k", BOOTS)],
        ("releases", "vm"),
    ),
    "containerfile": Part(
        "the Containerfile with buildah, for amd64 and arm64",
        [builds("containerfile", *ON_DEBIAN_13, "-k", WITH_BUILDAH)],
        ("containerd", "kubernetes", "clients"),
    ),
    "docker": Part(
        "the Containerfile with both builders of Docker",
        [builds("docker", *ON_DEBIAN_13, "-k", WITH_DOCKER)],
    ),
    "first-test": Part(
        "make test on a fresh Debian 13", [builds("first-test", "-rP", "-m", "first_test")]
    ),
}
