# SPDX-License-Identifier: Apache-2.0
"""The tests for arm64: unit tests run under qemu-user, and a selection of the others in a VM."""

import fnmatch

import lint

# pauth-impdef signs return addresses with an algorithm that is cheaper to emulate
COMMAND = [
    "qemu-aarch64",
    "-cpu",
    "max,pauth-impdef=on",
    "-L",
    lint.cache().parent / "sysroot/arm64",
]
SLOWDOWN = 10  # for Check's time limits

# What qemu-user 7.2 lacks, and the tests that need it, as program:case:test. These tests run all
# the same, so that they count where a newer emulator passes them.
LACKS = {
    "seccomp filters, without which no confined process starts": [
        "test_files:*",
        "test_kube_reader:reader:answers_come_in_order",
        "test_kube_reader:reader:it_ends_and_keeps_nothing",
        "test_kube_reader:reader:no_descriptor_is_left",
        "test_kube_reader:reader:what_is_*",
        "test_landlock:landlock:nothing_is_confined_without_landlock",
        "test_privileges:privileges:abort_works",
        "test_privileges:privileges:clone3_is_unknown",
        "test_privileges:privileges:*confined",
        "test_privileges:privileges:deadly_call_kills",
        "test_privileges:privileges:lie_is_found_out",
        "test_privileges:privileges:reader_reads_and_changes_nothing",
        "test_privileges:privileges:table_widens",
        "test_provision:*",
    ],
    "generic netlink": ["test_devlink:*", "test_ethtool:*", "test_queues:kernel:*"],
    "rtnetlink messages for alternative names, neighbors and namespace IDs": [
        "test_link_move:*",
        "test_link_setup:*",
        "test_nl:a namespace:*alternative_name*",
        "test_nl:a namespace:list_that_is_given_up_is_not_in_the_way",
        "test_nl:a namespace:socket_looks_into_another_namespace",
    ],
    "ioctls for namespaces": ["test_netns:descriptors:*"],
}

# What runs in the VM, as file of integration/ -> tests. Each daemon does its work at least once,
# because a system call that its filter lacks fails only when it is made.
IN_VM = {
    "isolation/test_privileges.py": ["test_a_process_that_was_taken_over"],
    "networks/test_networks.py": ["test_macvlan_on_the_uplink", "test_dhcp"],
    "networks/test_network_test.py": ["test_healthy_networks"],
    "networks/test_plan.py": ["test_plan_and_statd_name_the_same_cause[sysctl]"],
    "macvlan/test_children.py": ["test_dhcp", "test_command_sees_its_own_network"],
    "filters/test_filters.py": [
        "test_connection_must_pass_pool_and_claim",
        "test_dhcp_and_slaac_under_deny_all[macvlan]",
    ],
    "addresses/test_address_plugin.py": ["test_host_local"],
    "dummy/test_dmgr_dummy.py": ["test_dummy_links"],
    "sriov/test_adapters.py": ["test_the_seeds_claim[mlx5]"],
    "dpdk/test_binding.py": ["test_bound_and_restored[mlx5]"],
    "queues/test_dedicated_queues.py": ["test_port_of_a_container"],
    "kubelet/test_draplugind.py": ["test_prepares_and_unprepares_a_claim"],
    "runtime/test_nrihookd.py": ["test_pod", "test_pod_that_the_record_names"],
    "metrics/test_metrics.py": ["test_requests_to_the_api_server"],
    "chart/test_probes_over_ipv6.py": ["test_operator_answers_the_kubelet_in_both_families"],
    "api-server/test_kube.py": ["test_http2", "test_a_name_of_a_name_server"],
}
# the programs of the build that these tests need besides netclaim's
TOOLS = ("tests/lib/attempts", "tests/cluster/kubetool")


def why_not(test):
    """The reason why this test cannot pass under the emulator, or None."""
    for feature, patterns in LACKS.items():
        if any(fnmatch.fnmatchcase(test, pattern) for pattern in patterns):
            return f"qemu-user has no {feature}"
    return None
