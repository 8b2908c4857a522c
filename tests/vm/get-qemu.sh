#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# get-qemu.sh [arm64]: installs a QEMU for x86, or for arm64, that emulates SR-IOV (igb: 8.0 and later). Debian 12's own is
# older, but its backports have one. Both emulators share a package, so they must have the same version.
set -euo pipefail
# shellcheck source=../debian.sh
. "$(dirname "$(realpath "$0")")/../debian.sh"

qemu=qemu-system-x86_64 package=qemu-system-x86
[ "${1:-}" != arm64 ] || qemu=qemu-system-aarch64 package=qemu-system-arm

new_enough() { "$qemu" -M none -device help 2>/dev/null | grep -q '"igb"'; }

new_enough && exit 0
[ "$(id -u)" = 0 ] || cannot "QEMU 8.0 or later is missing, and installing it needs root"
say "installing QEMU (about 30 s) ..."
suites=("$codename" "$codename-updates" "$codename-security")
target=$codename
if [ "$codename" = bookworm ]; then
	target=bookworm-backports
	suites+=("$target")
fi
apt_open qemu "${suites[@]}" || cannot "QEMU cannot be had: no package lists for ${suites[*]}"
DEBIAN_FRONTEND=noninteractive "${apt[@]}" -y --no-install-recommends -t "$target" \
	install "$package" >/dev/null || cannot "QEMU cannot be installed from $target"
new_enough || cannot "the QEMU that $target has is older than 8.0"
say "$("$qemu" --version | head -1)"
