# SPDX-License-Identifier: Apache-2.0
# The help, and the messages with which the plugin ends.

HELP='@help.txt'

# usage [COMMAND]
usage() {
	printf '%s' "$HELP" | TOPIC=${1:--overview} awk '@help.awk' || refuse "unknown command '${1:-}': 'kubectl netclaim --help' lists the commands"
}

# fail MESSAGE [STATUS]
fail() {
	printf 'kubectl-netclaim: %s\n' "$1" >&2
	exit "${2:-1}"
}

refuse() {
	fail "$1" 2
}
