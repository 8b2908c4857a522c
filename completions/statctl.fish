# SPDX-License-Identifier: Apache-2.0
# Fish completion for statctl(1). tests/integration/statctl/test_statctl.py compares it with --help.

# The program as it stands on the command line, with its --runtime-dir.
function __statctl_run
    set -l words (commandline -opc)
    set -l dir (string match -r -- '^--runtime-dir=.*' $words)
    $words[1] $dir $argv 2>/dev/null
end

function __statctl_users --argument-names column
    __statctl_run --no-headers allocations | string replace -ra ' +' ' ' | cut -d ' ' -f $column
end

set -l commands status devices allocations traffic monitors pools topology explain diagnose watch settle statedb multus check plan test summary report agent convert schema version help
complete -c statctl -f
complete -c statctl -n "not __fish_seen_subcommand_from $commands" -a "$commands"
complete -c statctl -n '__fish_seen_subcommand_from devices allocations traffic monitors topology explain' -a '(__statctl_run -o name devices)'
complete -c statctl -n '__fish_seen_subcommand_from pools test' -a '(__statctl_run -o name pools)'
complete -c statctl -n '__fish_seen_subcommand_from explain diagnose' -a '(__statctl_users 3; __statctl_users 4)'
complete -c statctl -n '__fish_seen_subcommand_from watch statedb' -a 'devices allocations'
complete -c statctl -n '__fish_seen_subcommand_from check convert plan' -F
complete -c statctl -n '__fish_seen_subcommand_from schema' -a config

complete -c statctl -s o -l output -x -a 'table wide json yaml name svg' -d 'output format'
complete -c statctl -l sort -x -d 'sort the rows by this column'
complete -c statctl -n 'not __fish_seen_subcommand_from multus' -l pod -x -a '(__statctl_users 4)' -d 'only rows of this pod'
complete -c statctl -n 'not __fish_seen_subcommand_from multus' -l claim -x -a '(__statctl_users 3)' -d 'only rows of this claim'
complete -c statctl -n '__fish_seen_subcommand_from multus' -l pod -r -F -d 'file with the pod'
complete -c statctl -n '__fish_seen_subcommand_from multus' -l claim -r -F -d 'file with ResourceClaims'
complete -c statctl -l nad -r -F -d 'file with NetworkAttachmentDefinitions'
complete -c statctl -l slice -r -F -d 'file with ResourceSlices'
complete -c statctl -l pod-resources -r -F -d 'answer of the pod-resources API, or its socket'
complete -c statctl -l namespace-isolation -d 'make convert limit each network to its namespace'
complete -c statctl -l network-objects -d 'make convert print Network objects'
complete -c statctl -l checkpoint -r -F -d 'checkpoint of the device manager'
complete -c statctl -s n -l namespace -x -d 'namespace of the pod'
complete -c statctl -l kubeconfig -r -F -d 'how to reach the API server'
complete -c statctl -l kubelet-dir -x -a '(__fish_complete_directories)' -d 'directory of the kubelet'
complete -c statctl -l generation -x -a '4.1 4.2 4.3 now' -d 'releases of Multus'
complete -c statctl -l pool -x -a '(__statctl_run -o name pools)' -d 'only rows of this logical pool'
complete -c statctl -l manager -x -d 'only rows of this type of manager'
complete -c statctl -l driver -x -d 'the driver whose parameters are meant'
complete -c statctl -l expand -d 'print the long form of networks, and their classes'
complete -c statctl -l from-stdin -d 'read the files from standard input'
complete -c statctl -l cluster -d 'work on a cluster, through the kubectl plugin'
complete -c statctl -l node -x -d 'the node to plan for, to test on, or to report on'
complete -c statctl -l sample -x -d 'on how many nodes test tries each network'
complete -c statctl -l last-device -d 'test may take the last free device of a network'
complete -c statctl -l sysfs-root -x -a '(__fish_complete_directories)' -d 'where plan finds the sysfs of the host'
complete -c statctl -l strict -d 'make check fail for a warning, too'
complete -c statctl -l policy -d 'print the limits as a ValidatingAdmissionPolicy'
complete -c statctl -s w -l watch -d 'show the rows, then each change'
complete -c statctl -l or-unconfigured -d 'a node without a configuration ends the wait, too'
complete -c statctl -l reconnect -d 'keep watching when statd restarts'
complete -c statctl -l wait -x -d 'wait until the node is serving, or has settled'
complete -c statctl -l no-headers -d 'print tables without headings'
complete -c statctl -l no-trunc -d 'do not shorten names for a narrow terminal'
complete -c statctl -l color -x -a 'auto always never' -d 'when to use colours'
complete -c statctl -l runtime-dir -x -a '(__fish_complete_directories)' -d 'directory of the sockets of statd'
complete -c statctl -l methods -d 'show the methods by which the daemons call each other'
complete -c statctl -s h -l help -d 'show the options and commands'
complete -c statctl -l version -d 'show the version'
