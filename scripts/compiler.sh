#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# compiler.sh: prints the compiler that make uses by default: gcc if it is new enough, otherwise clang-22.
# compiler.sh COMMAND...: fails with advice unless this compiler is new enough.

is_new_enough() {
	printf '#if __clang_major__ < 22 && (__clang__ || __GNUC__ < 16)\n#error\n#endif\n' | "$@" -E - >/dev/null 2>&1
}

if [ $# = 0 ]; then
	if is_new_enough gcc; then echo gcc; else echo clang-22; fi
elif ! is_new_enough "$@"; then
	echo "netclaim needs GCC 16 or clang 22, and $* is missing or older. On Debian, 'make deps' installs clang 22." >&2
	exit 1
fi
