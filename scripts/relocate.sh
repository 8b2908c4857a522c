#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# relocate.sh BINDIR LIBEXECDIR SYSCONFDIR DOCDIR [FILE...]: units and pages name the directories of the Debian package. This
# replaces those in installed copies. Without files it only checks the directories.
set -euo pipefail

bindir=$1 libexecdir=$2 sysconfdir=$3 docdir=$4
for directory in "${@:1:4}"; do
	# any other character needs a different quoting in units, shell commands and manual pages
	if ! [[ $directory =~ ^/[[:alnum:]/._+@~-]*$ ]]; then
		echo "cannot install into '$directory': use an absolute path of letters, digits and / . _ + @ ~ -" >&2
		exit 1
	fi
done
shift 4
[ $# -gt 0 ] || exit 0

# expose UNIT DIRECTORY...: makes these directories visible in the unit's sandbox, which hides /home and /tmp, and from statd
# nearly all but /usr and /etc.
expose() {
	local unit=$1 directory
	shift
	for directory; do
		case $(realpath -ms "$directory") in
		/usr/* | /etc/*) continue ;;
		/home/* | /root/*) sed -i 's/^ProtectHome=yes$/ProtectHome=tmpfs/' "$unit" ;; # with yes, nothing can be mounted there
		esac
		printf '%s\n' '[Service]' "BindReadOnlyPaths=-$directory" >>"$unit" # the unit's last section may be another
	done
}

# in two steps, because a new path may contain an old one
sed -i -E -e 's,/usr/libexec/netclaim,\x01L,g; s,/usr/bin/(netclaim|statctl),\x01B/\1,g' \
	-e 's,/etc/((default/)?netclaim),\x01S/\1,g; s,/usr/share/doc/netclaim,\x01D,g' \
	-e "s,\x01L,$libexecdir,g; s,\x01B,$bindir,g; s,\x01S,$sysconfdir,g; s,\x01D,$docdir,g" "$@"
for file; do
	case $file in
	*/10-common.conf) expose "$file" "$libexecdir" "$bindir/statctl" ;;
	*/netclaim-statd.service) expose "$file" "$sysconfdir/netclaim" "$bindir/statctl" ;;
	*/netclaim@.service) expose "$file" "$bindir/netclaim-run" "$bindir/statctl" "$sysconfdir/netclaim/run" ;;
	esac
done
