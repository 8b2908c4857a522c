#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deploy.sh REGISTRY LAYOUT 'ARCH...' [OPTION of skopeo copy]... -- [OPTION of helm upgrade]...
#	pushes the image index in LAYOUT as REGISTRY/netclaim:VERSION, and installs or updates the chart with it
#	and with the file that the variable VALUES names
# deploy.sh --check REGISTRY
#	reports what is missing for that, before minutes are spent on the build
set -euo pipefail

top=$(dirname "$0")/..

fail() {
	echo "deploy: $*" >&2
	exit 1
}

if [ "$1" = --check ]; then
	[[ $2 =~ ^[][[:alnum:].:-]+(/[a-z0-9._-]+)*/?$ ]] ||
		fail "name a registry that the nodes can read, without a scheme: make deploy REGISTRY=registry.example.com/team"
	command -v helm >/dev/null || fail "helm is not in PATH; version 3.14 or later is needed"
	[ -z "${VALUES:-}" ] || helm template "$top/k8s" --kube-version 1.34.0 --values "$VALUES" >/dev/null || fail "see $VALUES"
	exit
fi

repository=${1%/}/netclaim layout=$2
read -ra architectures <<<"$3"
shift 3
skopeo_options=()
while [ "$1" != -- ]; do
	skopeo_options+=("$1")
	shift
done
shift
version=$(cat "$top/VERSION")
digest=$(mktemp)
trap 'rm -f "$digest"' EXIT

# Helm would install a network that every node refuses.
if [ -n "${VALUES:-}" ] && grep -q '^networks:' "$VALUES" && "$layout/../statctl" --version &>/dev/null; then
	"$layout/../statctl" check "$VALUES"
fi
skopeo copy --all --digestfile "$digest" "${skopeo_options[@]}" "oci:$layout:$version" "docker://$repository:$version"
# With the digest, another build of the same version replaces the pods, and no node uses an older image that it has kept.
helm upgrade --install netclaim "$top/k8s" --reset-then-reuse-values ${VALUES:+--values "$VALUES"} --set-string "image.repository=$repository" \
	--set-string "image.tag=$version@$(cat "$digest")" --set "image.architectures={$(IFS=,; echo "${architectures[*]}")}" "$@"
