#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# publish.sh REGISTRY BUILD 'ARCH...' [OPTION of skopeo copy]... -- [OPTION of helm push]...
#	pushes the image index of BUILD as REGISTRY/netclaim:VERSION, and a chart that uses it as REGISTRY/charts/netclaim:VERSION.
#	Collects the files of the release in build/publish. Logs in with REGISTRY_USER and REGISTRY_PASSWORD, if they are set.
#	The variable RELEASE_URL is the address from which users will download these files; on GitHub it has a default.
# publish.sh --check REGISTRY TAG
#	refuses a tag that is not the version of this source, before minutes are spent on the build
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(cat VERSION)

fail() {
	echo "publish: $*" >&2
	exit 1
}

if [ "$1" = --check ]; then
	[[ -n $2 && $2 != *://* ]] || fail "name a registry, without a scheme: make publish REGISTRY=registry.example.com/team TAG=v$version"
	[ "$3" = "v$version" ] || fail "TAG is '$3', but the file VERSION calls for v$version"
	grep -qxF "## $version" NEWS.md || fail "NEWS.md has no heading '## $version'; remove '(not released)' from it"
	exit
fi

# The name of a Git repository may have capital letters; that of an image may not.
registry=${1,,} build=$2 out=build/publish
registry=${registry%/}
read -ra architectures <<<"$3"
shift 3
skopeo_options=()
while [ "$1" != -- ]; do
	skopeo_options+=("$1")
	shift
done
shift
if ! command -v helm >/dev/null; then
	tests/tools.sh helm3
	helm() { "${NETCLAIM_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/netclaim}/tools/bin/helm3" "$@"; }
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ -n "${REGISTRY_PASSWORD:-}" ]; then
	export REGISTRY_AUTH_FILE=$work/config.json HELM_REGISTRY_CONFIG=$work/config.json
	printf '{"auths": {"%s": {"auth": "%s"}}}' "${registry%%/*}" \
		"$(printf %s "$REGISTRY_USER:$REGISTRY_PASSWORD" | base64 -w0)" >"$work/config.json"
fi

# Makes the archive of the kubectl plugin, and a manifest that krew installs it from.
write_krew_plugin() {
	local archive=kubectl-netclaim-$version.tar.gz url=${RELEASE_URL:-} sum
	[ -n "$url" ] || [ -z "${GITHUB_REPOSITORY:-}" ] || url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/v$version
	[ -n "$url" ] || echo "publish: RELEASE_URL is not set, so krew needs --archive=$archive to install the plugin" >&2
	tar --create --gzip --dereference --owner=0 --group=0 --file "$out/files/$archive" LICENSE -C k8s kubectl-netclaim
	read -r sum _ < <(sha256sum "$out/files/$archive")
	cat >"$out/files/krew-netclaim.yaml" <<-END
		apiVersion: krew.googlecontainertools.github.com/v1alpha2
		kind: Plugin
		metadata:
		  name: netclaim
		spec:
		  version: v$version
		  shortDescription: Show and diagnose the networks of netclaim
		  description: |
		    Shows the networks that netclaim offers and the pods that use them, explains
		    why a pod waits or has no traffic, and runs statctl on the nodes.
		  platforms:
		    - selector:
		        matchExpressions:
		          - {key: os, operator: In, values: [darwin, linux]}
		      uri: "${url:+${url%/}/}$archive"
		      sha256: "$sum"
		      bin: kubectl-netclaim
	END
}

rm -rf "$out"
mkdir -p "$out/files"
cp -rL k8s "$work/chart"
sed -i -e "s|^  repository: .*|  repository: \"$registry/netclaim\"|" \
	-e "s|^  architectures: .*|  architectures: [$(IFS=,; echo "${architectures[*]}")]|" "$work/chart/values.yaml"
helm package "$work/chart" --destination "$out/files"
cp build/deb/netclaim_*.deb k8s/kubectl-netclaim "$out/files"
write_krew_plugin
for definition in k8s/crds/*; do
	echo ---
	cat "$definition"
done >"$out/files/crds.yaml"
(cd "$out/files" && sha256sum -- * >"$work/sums" && mv "$work/sums" SHA256SUMS)
awk -v heading="## $version" '/^## / { is_inside = $0 == heading; next } is_inside' NEWS.md >"$out/notes.md"

# The image goes first, so that no published chart names an image that does not exist.
skopeo copy --all "${skopeo_options[@]}" "oci:$build/image-index:$version" "docker://$registry/netclaim:$version"
helm push "$out/files/netclaim-$version.tgz" "oci://$registry/charts" "$@"
echo "publish: the release's files are in $out, and the web site is in build/site"
