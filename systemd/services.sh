#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What systemd's dependencies cannot express about a netclaim@ unit, here called a holder, and the
# services that need it. The units run this script as root.
#
# A service waits for its holder as a start job. That job is lost if the holder dies, and
# it must not stay during a boot. Such a service is parked: its netclaim.waiting@ target is active
# until the holder is ready. The target is part of the service, so `systemctl stop` ends the wait.
set -uf

RESOLVERS=/run/netclaim/resolv
UNDEFINED=/run/netclaim/undefined # the error of each holder that has nothing to hold
BOOT_LOOK_S=4 # a holder that waits at two looks in a row is taken out of the boot

show() {
	systemctl show --value --property="$1" -- "$2"
}

# The unit's job as "ID TYPE STATE", or nothing.
job_of() {
	id=$(show Job "$1")
	[ -z "$id" ] ||
		systemctl list-jobs --no-legend --full | awk -v id="$id" '$1 == id { print $1, $3, $4 }'
}

is_to_start() {
	case $(job_of "$1") in *start*) return 0 ;; esac
	return 1
}

# The units that need this one, directly or through others. The most indirect ones come first.
dependents() (
	for unit in $(show BoundBy,RequiredBy "$1"); do
		case " $* " in *" $unit "*) continue ;; esac # dependencies may form a cycle
		dependents "$unit" "$@"
		printf '%s\n' "$unit"
	done
)

holders_of() {
	show BindsTo,Requires "$1" | tr ' ' '\n' | grep '^netclaim@'
}

instance_of() {
	set -- "${1#*@}"
	printf '%s\n' "${1%.service}"
}

# Whether a process, such as a container, is in the holder's network namespace. The processes of
# netclaim's own units do not count: netnsd enters the namespace whenever it checks an interface.
is_inhabited() {
	for pid in $(ip netns pids "$(instance_of "$1")" 2>/dev/null); do
		groups=$(cat "/proc/$pid/cgroup" 2>/dev/null) || continue # the process has ended
		printf '%s\n' "$groups" | grep -q '/netclaim[-@][^/]*\.service' || return 0
	done
	return 1
}

delete_namespace() {
	ip netns delete "$(instance_of "$1")" 2>/dev/null
}

# --- parked services -----------------------------------------------------------------------------

is_parked() {
	systemctl --quiet is-active "netclaim.waiting@$1.target"
}

park() {
	systemctl start "netclaim.waiting@$1.target"
}

unpark() {
	systemctl stop "netclaim.waiting@$1.target"
}

resume_services() {
	for unit in $(dependents "$1"); do
		is_parked "$unit" || continue
		systemctl start --no-block -- "$unit"
		unpark "$unit"
	done
}

# Whether the unit ran until its holder died at this time, or was about to start.
was_wanted() {
	! is_to_start "$1" || return 0
	case $(show ActiveState "$1") in active | activating | reloading) return 0 ;; esac
	[ "$2" -gt 0 ] && [ "$(show ActiveExitTimestampMonotonic "$1")" -ge "$2" ]
}

# --- the resolver --------------------------------------------------------------------------------

# The host's resolv.conf, with the servers of the holder's status if it names any. Otherwise with
# the host's servers, but not those on its loopback interface. netclaim-run/resolver.c does the
# same for a command.
print_resolver() {
	own=/etc/netns/$(instance_of "$1")/resolv.conf
	if [ -e "$own" ]; then
		cat "$own"
		return
	fi
	grep -s '^\(search\|domain\|options\)[[:space:]]' /etc/resolv.conf
	servers=$(show StatusText "$1" | sed -n 's/^holding .*; DNS servers: //p')
	for file in /etc/resolv.conf /run/systemd/resolve/resolv.conf /run/NetworkManager/no-stub-resolv.conf; do
		[ -n "$servers" ] || [ ! -r "$file" ] ||
			servers=$(awk '/^nameserver[ \t]/ && $2 !~ /^(127\.|::1$|0\.0\.0\.0$)|%/ { print $2 }' "$file")
	done
	for server in $servers; do
		echo "nameserver $server"
	done
}

write_resolver() (
	umask 022
	mkdir -p "$RESOLVERS"
	path=$RESOLVERS/$(instance_of "$1")
	text=$(print_resolver "$1")
	# Services have mounted this very file, and must not find it empty meanwhile.
	printf '%s\n' "$text" 1<>"$path"
	truncate --size="$(printf '%s\n' "$text" | wc -c)" "$path"
)

host_resolvers() {
	cat /etc/resolv.conf /run/systemd/resolve/resolv.conf /run/NetworkManager/no-stub-resolv.conf 2>/dev/null
}

# systemd does not report a change that happens while this runs.
update_resolvers() {
	written=none
	while seen=$(host_resolvers); [ "$seen" != "$written" ]; do
		written=$seen
		for holder in $(systemctl list-units --plain --no-legend --state=running,start-post 'netclaim@*' | cut -d ' ' -f 1); do
			write_resolver "$holder"
		done
	done
}

# --- the commands of the units -------------------------------------------------------------------

is_network() {
	"$statctl" -o name pools 2>/dev/null | grep -qxF -- "$1"
}

# Whether the instance has a claim file, or names networks. Only statd knows the networks.
is_defined() {
	case $1 in *:*) return 0 ;; esac
	if [ -e "$claim_file" ] || is_network "$1"; then
		return 0
	fi
	"$statctl" pools >/dev/null 2>&1 || echo "waiting for statd, which knows whether $1 is a network"
	until
		"$statctl" status --wait=30 --or-unconfigured >/dev/null 2>&1
		"$statctl" pools >/dev/null 2>&1
	do sleep 1; done
	is_network "$1"
}

# A container cannot change its namespace, so it gets its interfaces back in the one that it has. An undefined holder leaves
# the namespace of its name alone. It must fail in ExecStart, or else systemd would start it again and again.
holder_begins() {
	name=$(instance_of "$1")
	claim_file=$3/$name.yaml statctl=$2
	mkdir -p "$UNDEFINED"
	echo "there is no file $claim_file, and statctl pools lists no network $name" >"$UNDEFINED/$name"
	is_defined "$name" || return 0
	rm "$UNDEFINED/$name"
	if ! is_inhabited "$1"; then
		delete_namespace "$1"
		ip netns add "$(instance_of "$1")" || exit
	fi
	ip -n "$(instance_of "$1")" link set lo up || exit
}

holder_ready() {
	write_resolver "$1"
	resume_services "$1"
}

# A holder that nobody has stopped is restarted, unless its claim has a mistake.
holder_ended() {
	returns=yes
	case "$(job_of "$1") $SERVICE_RESULT ${EXIT_STATUS-}" in
	*restart*) ;;
	*stop* | *" 78")
		returns=
		for unit in $(dependents "$1"); do
			unpark "$unit"
		done
		;;
	*)
		died=$(show ExecMainExitTimestampMonotonic "$1")
		for unit in $(dependents "$1"); do
			! was_wanted "$unit" "$died" || park "$unit"
		done
		;;
	esac
	! rm "$UNDEFINED/$(instance_of "$1")" 2>/dev/null || return 0 # the namespace of this name is another's
	[ -z "$returns" ] || ! is_inhabited "$1" || return 0
	rm -f "$RESOLVERS/$(instance_of "$1")"
	delete_namespace "$1"
}

has_other_user() {
	for unit in $(show BoundBy,RequiredBy,WantedBy "$1"); do
		[ "$unit" != "$2" ] || continue
		case $(show ActiveState "$unit") in
		inactive | failed) is_to_start "$unit" || is_parked "$unit" || continue ;;
		esac
		return 0
	done
	return 1
}

service_ended() {
	show Wants,Requires,BindsTo "$1" | grep -qFw "netclaim.owner@$1" || return 0
	for holder in $(holders_of "$1"); do
		# A holder that has died parks its services while it is deactivating, so ask for that first.
		[ "$(show ActiveState "$holder")" != deactivating ] || continue
		! is_parked "$1" || continue
		! has_other_user "$holder" "$1" || continue
		! is_inhabited "$holder" || continue
		# In this job mode, systemd does not stop or restart the service along with its holder.
		if is_to_start "$1"; then
			systemctl try-restart --no-block --job-mode=ignore-requirements "$holder"
			continue
		fi
		systemctl stop --no-block --job-mode=ignore-requirements "$holder"
		! is_to_start "$1" || systemctl start --no-block "$holder" # it was started meanwhile
	done
}

cancel_start() {
	job=$(job_of "$1")
	case $job in *start*) systemctl cancel "${job%% *}" ;; esac
}

# Cancels the start jobs that hold up the boot. The holder's process keeps waiting for the network.
leave_boot() {
	parked=
	for unit in $(dependents "$1"); do
		is_to_start "$unit" || continue
		echo "the boot continues without $unit, which starts when $1 is ready"
		park "$unit" && cancel_start "$unit"
		parked="$parked $unit"
	done
	cancel_start "$1"
	case $(show SubState "$1") in
	start-post | running) # holder_ready may have come too early
		for unit in $parked; do
			systemctl start --no-block -- "$unit"
			unpark "$unit"
		done
		;;
	esac
}

watch_boot() {
	earlier=
	while [ "$(systemctl show --value --property=FinishTimestampMonotonic)" = 0 ]; do
		now=$(systemctl list-jobs --no-legend --full |
			awk '$2 ~ /^netclaim@/ && $3 == "start" && $4 == "running" { printf " %s ", $2 }')
		for holder in $now; do
			case $earlier in *" $holder "*) leave_boot "$holder" ;; esac
		done
		earlier=$now
		sleep $BOOT_LOOK_S
	done
}

case ${1-} in
holder-begins) holder_begins "$2" "$3" "$4" ;;
holder-ready) holder_ready "$2" ;;
holder-ended) holder_ended "$2" ;;
service-ended) service_ended "$2" ;;
update-resolvers) update_resolvers ;;
watch-boot) watch_boot ;;
*)
	echo "$0 is run by netclaim's units: see netclaim(7)" >&2
	exit 2
	;;
esac
exit 0
