# SPDX-License-Identifier: Apache-2.0
# The help, and the messages with which the plugin ends.

usage() {
	cat <<'EOF'
Usage: kubectl netclaim networks [-o json]
       kubectl netclaim pods [-A | -n NAMESPACE] [-o json] [--driver=NAME]
       kubectl netclaim release NODE
       kubectl netclaim plan FILE [--image=IMAGE] [--node=NODE] [-o json]
       kubectl netclaim test [NETWORK]... [-n NAMESPACE] [--node=NODE] [-o json]
       kubectl netclaim report [FILE] [--node=NODE]
       kubectl netclaim uninstall [--crds] [--force]
       kubectl netclaim [--node=NODE] COMMAND [ARGUMENT]...
Show the networks and their pods, or run a command of statctl in the driver's
pod of every node. Options, also kubectl's, may stand anywhere after "netclaim".

  kubectl netclaim status                    a summary of the cluster, then each
                                             node (of more than ten only with
                                             --all-nodes)
  kubectl netclaim summary                   only that summary
  kubectl netclaim plan values.yaml          what a change would do; before the
                                             installation add --image, and
                                             --image-pull-secret if it needs one
  kubectl netclaim test                      send packets through each network
  kubectl netclaim report                    write an archive for a bug report
  kubectl netclaim networks                  nodes, addresses and waiting pods
  kubectl netclaim pods -A                   network, address, problem of pods
  kubectl netclaim explain default/my-pod    what a pod waits for
  kubectl netclaim diagnose default/my-pod   why a pod has no traffic; add
                                             'to' or 'from' ADDRESS[:PORT];
                                             IPv6 with a port: [fd00::1]:80
  kubectl netclaim explain 192.168.1.53      which pod has an address
  kubectl netclaim release worker-1          free the addresses of a node that
                                             is off, or no longer runs netclaim
  kubectl netclaim check values.yaml         check, or convert, your own files
  kubectl netclaim uninstall                 remove netclaim from the cluster;
                                             with --crds also its CRDs, and so
                                             all configurations
  kubectl netclaim --node=worker-1 devices   the devices of one node

With statctl the names of the nodes go to standard error, and the exit status is
the highest one. 'kubectl netclaim --node=NODE help' lists its commands.

The plugin finds netclaim's namespace by itself. If it cannot, add
--netclaim-namespace=NAMESPACE, or set NETCLAIM_NAMESPACE.
EOF
}

# fail MESSAGE [STATUS]
fail() {
	printf 'kubectl-netclaim: %s\n' "$1" >&2
	exit "${2:-1}"
}

refuse() {
	fail "$1" 2
}
