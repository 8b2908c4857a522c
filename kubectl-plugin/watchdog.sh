# SPDX-License-Identifier: Apache-2.0
# watchdog SECONDS FILE COMMAND...: becomes COMMAND, which gets SIGTERM after SECONDS. Creating FILE starts that time again.
# COMMAND stays in the foreground, so that it can use the terminal and gets Ctrl-C.

(
	exec </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&-
	left=$1
	while sleep 1 && kill -0 $$; do
		if [ -e "$2" ] && rm "$2"; then left=$1; fi
		[ $((left -= 1)) -gt 0 ] || { kill $$; exit; }
	done
) &
shift 2
exec "$@"
