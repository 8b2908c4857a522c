#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deploy.sh REGISTRY LAYOUT 'ARCH...' [OPTION of skopeo copy]... -- [OPTION of helm upgrade]...
#	pushes the image index in LAYOUT as REGISTRY/netclaim:VERSION, and installs or updates the chart with it
#	and with the file that the variable VALUES names. With the variable RESET_VALUES=1 the installed release's values are dropped.
# deploy.sh --build ARCH FILE [OPTION of helm upgrade]...
#	builds an image for each architecture of the cluster's nodes, and writes the names of those that it has built into FILE.
#	If it can build none of them, it writes ARCH into FILE.
# deploy.sh --check REGISTRY [OPTION of helm upgrade]...
#	reports what is missing for that, before minutes are spent on the build
set -euo pipefail

top=$(dirname "$(dirname "$0")")

fail() {
	echo "deploy: $*" >&2
	exit 1
}

# check_cluster [OPTION of helm upgrade]... A dry run of the chart without its templates reaches the same cluster as the installation
# will. Other errors are ignored, because an option may need the templates.
check_cluster() {
	local chart errors
	chart=$(mktemp -d)
	cp "$top/k8s/Chart.yaml" "$chart"
	errors=$(helm upgrade --install netclaim-check "$chart" "$@" --dry-run=server 2>&1 >/dev/null) || true
	rm -r "$chart"
	case $errors in
	*'cluster unreachable'*) fail "Helm cannot reach the cluster. Set KUBECONFIG, on k3s to /etc/rancher/k3s/k3s.yaml. Helm reports: $errors" ;;
	*'requires kubeVersion'*) fail "the cluster's Kubernetes is too old. Helm reports: $errors" ;;
	esac
}

if [ "$1" = --check ]; then
	[[ $2 =~ ^[][[:alnum:].:-]+(/[a-z0-9._-]+)*/?$ ]] ||
		fail "name a registry that the nodes can read, without a scheme: make deploy REGISTRY=registry.example.com/team"
	[[ ${RESET_VALUES:-0} = [01] ]] || fail "RESET_VALUES is 0 or 1, not '$RESET_VALUES'"
	command -v helm >/dev/null || fail "helm is not in PATH; version 3.14 or later is needed"
	[ -z "${VALUES:-}" ] || helm template "$top/k8s" --kube-version 1.34.0 --values "$VALUES" >/dev/null || fail "see $VALUES"
	check_cluster "${@:3}"
	exit
fi

if [ "$1" = --build ]; then
	built=()
	wanted=$("$top/scripts/node_architectures.py" "${@:4}") ||
		echo "deploy: warning: cannot list the cluster's nodes. If they are not $2, set ARCHS" >&2
	for architecture in $wanted; do
		if [[ $architecture =~ ^(amd64|arm64|$2)$ ]] && make -C "$top" --no-print-directory ARCHS="$architecture" image; then
			built+=("$architecture")
		else
			echo "deploy: warning: cannot build an image for $architecture, so netclaim will not run on those nodes" >&2
		fi
	done
	mkdir -p "$(dirname "$3")"
	echo "${built[*]:-$2}" >"$3"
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
if [ -n "${VALUES:-}" ] && helm template "$top/k8s" --kube-version 1.34.0 --values "$VALUES" | grep '^    networks:' >/dev/null &&
	"$layout/../statctl" --version &>/dev/null; then
	"$layout/../statctl" check "$VALUES"
fi
skopeo copy --all --digestfile "$digest" "${skopeo_options[@]}" "oci:$layout:$version" "docker://$repository:$version"
# With the digest, another build of the same version replaces the pods, and no node uses an older image that it has kept.
options=(${VALUES:+--values "$VALUES"} --set-string "image.repository=$repository" --set-string "image.tag=$version@$(cat "$digest")"
	--set "image.architectures={$(IFS=,; echo "${architectures[*]}")}" "$@")

# Helm updates no CRD, and Helm 4 fails to install over older ones. kubectl is used only if it is sure to reach the same cluster.
apply_crds=(kubectl apply --server-side --force-conflicts -f "$top/k8s/crds")
can_use_kubectl() {
	[[ ! " $*" =~ \ --(kube|dry-run|skip-crds) && -z ${HELM_KUBECONTEXT:-}${HELM_KUBEAPISERVER:-} ]] && command -v kubectl >/dev/null
}
if can_use_kubectl "$@" && [[ $(kubectl get crd --selector=io.cilium.k8s.crd.schema.version -o name) = *ciliumnetworkdriver* ]]; then
	options+=(--skip-crds)
	kubectl apply --server-side --force-conflicts -f "$top/k8s/crds/networks.yaml"
	echo "deploy: Cilium has installed the CRDs, so they stay as they are. To replace them, run: ${apply_crds[*]}" >&2
elif can_use_kubectl "$@" && "${apply_crds[@]}" && kubectl wait --for=condition=Established -f "$top/k8s/crds" >/dev/null; then
	options+=(--skip-crds)
else
	echo "deploy: the CRDs were not updated. If the cluster has older ones, run: ${apply_crds[*]}" >&2
fi

earlier=$("$top/scripts/kept_values.py" netclaim "${options[@]}") || echo "deploy: cannot read the installed release's values" >&2
if [ "${RESET_VALUES:-0}" = 1 ]; then
	options+=(--reset-values)
	[ -z "$earlier" ] || echo "deploy: dropping these values of the installed release: $earlier"
else
	options+=(--reset-then-reuse-values)
	[ -z "$earlier" ] || echo "deploy: keeping these values of the installed release (RESET_VALUES=1 drops them): $earlier"
fi
helm upgrade --install netclaim "$top/k8s" "${options[@]}"
