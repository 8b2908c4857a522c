#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tools.sh NAME...: puts programs that the tests need into tools/bin of the cache, unless they are there already. These are the
# programs that Debian lacks, or has only together with a server. No program of the machine is replaced.
#
#	ruff, universalmutator      from PyPI
#	promtool, docker-registry   from Debian's packages
#	prometheus                  the same
#	docker                      the same; the engine and its runtimes are beside it
#	actionlint, helm3, krew     from conda-forge if there is micromamba, or else built from their Go modules
#	go                          from Debian's backports, if the machine has no Go that can build Kubernetes
set -euo pipefail
# shellcheck source=debian.sh
. "$(dirname "$(realpath "$0")")/debian.sh"

# helm3 is the oldest version that the manual supports
declare -A versions=([ruff]=0.17.8 [actionlint]=1.7.12 [helm3]=3.14.4 [go]=1.27 [promtool]=$codename [docker-registry]=$codename
	[prometheus]=$codename [docker]=$codename [krew]=0.4.3 [universalmutator]=1.14.1)
tools=$cache/tools
PATH=$tools/bin:$PATH:/usr/local/go/bin

# from_debian SUITE PROGRAM PACKAGE...
from_debian() {
	apt_open "tools-$1" "$1" || cannot "cannot fetch $name: no package lists for Debian's $1"
	unpack_packages "$dir" "${@:3}"
	ln -s "$2" "$dir/program"
}

# from_conda_or_go PROGRAM PACKAGE MODULE
from_conda_or_go() {
	if ! micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$dir" "$2=$version" &>/dev/null; then
		provide go
		say "building $name, which takes a few minutes ..."
		GOBIN=$dir/bin CGO_ENABLED=0 go install "$3@v$version"
	fi
	ln -s "bin/$1" "$dir/program"
}

# Makes $dir/program, as its last step.
fetch() {
	case $name in
	ruff)
		/usr/bin/python3 -m venv "$dir"
		"$dir/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "ruff==$version"
		ln -s bin/ruff "$dir/program"
		;;
	universalmutator) # its rules need none of its dependencies
		/usr/bin/python3 -m venv "$dir"
		"$dir/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: --no-deps "universalmutator==$version"
		ln -s bin/mutate "$dir/program"
		;;
	promtool) # from Debian 13 on it has a package of its own
		from_debian "$codename" usr/bin/promtool "$([ "$codename" = bookworm ] && echo prometheus || echo promtool)" ;;
	prometheus) from_debian "$codename" usr/bin/prometheus prometheus ;;
	docker-registry) from_debian "$codename" usr/bin/docker-registry docker-registry ;;
	docker) # from Debian 13 on the client has a package of its own
		# shellcheck disable=SC2046 # no word, or one
		from_debian "$codename" usr/bin/docker docker.io containerd runc $([ "$codename" = bookworm ] || echo docker-cli) ;;
	krew) from_conda_or_go krew krew sigs.k8s.io/krew/cmd/krew ;;
	go) from_debian trixie-backports "usr/lib/go-$version/bin/go" "golang-$version-go" "golang-$version-src" ;;
	actionlint) from_conda_or_go actionlint actionlint github.com/rhysd/actionlint/cmd/actionlint ;;
	helm3) from_conda_or_go helm kubernetes-helm helm.sh/helm/v3/cmd/helm ;;
	esac
}

# Whether the program in PATH will do.
is_available() {
	case $name in
	ruff) [ "$(ruff --version 2>/dev/null)" = "ruff $version" ] ;;
	go) printf '%s\n' go1.21 "$(go env GOVERSION 2>/dev/null)" | sort --check=quiet --version-sort ;; # from 1.21 on, Go fetches the toolchain that go.mod names
	actionlint | helm3 | docker | krew | universalmutator) [ "$tools/bin/$name" -ef "$dir/program" ] ;;
	*) command -v "$name" >/dev/null ;;
	esac
}

provide() {
	local name=$1 version=${versions[$1]?is not a tool of the tests} lock
	local dir=$tools/$name-$version
	! is_available || return 0
	mkdir -p "$tools/bin"
	exec {lock}>"$tools/$name.lock"
	flock "$lock"
	if [ ! -x "$dir/program" ]; then
		say "fetching $name into $tools ..."
		rm -rf "$dir"
		fetch
	fi
	ln -sfn "../$name-$version/program" "$tools/bin/$name"
	hash -r
	exec {lock}>&-
}

for wanted; do
	provide "$wanted"
done
