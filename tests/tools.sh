#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tools.sh NAME...: puts programs that the tests need into tools/bin of the cache, unless they are there already. These are the
# programs that Debian lacks, or has only together with a server. No program of the machine is replaced.
#
#	ruff, universalmutator      from PyPI
#	rattler                     the same: a Python that can install from conda-forge
#	promtool, docker-registry   from Debian's packages
#	prometheus                  the same
#	docker                      the same; the engine and its runtimes are beside it
#	krew                        built from its Go module
#	actionlint, helm3           from conda-forge
#	python                      the same, for tests/python
#	python-arm64                the same, with the libraries of the tests, for the arm64 VM
#	go                          from Debian's backports, if the machine's Go is older
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=debian.sh
. "$here/debian.sh"
python=$(<"$here/../.python-version")

# helm3 is the oldest version that the manual supports
declare -A versions=([ruff]=0.17.8 [actionlint]=1.7.12 [helm3]=3.14.4 [go]=1.27 [promtool]=$codename [docker-registry]=$codename
	[prometheus]=$codename [docker]=$codename [krew]=0.4.3 [universalmutator]=1.14.1 [rattler]=0.30.2
	[python]=$python [python-arm64]=$python-$(cksum <"$here/requirements.txt" | cut -d' ' -f1))
tools=$cache/tools
PATH=$tools/bin:$PATH:/usr/local/go/bin

# from_debian SUITE PROGRAM PACKAGE...
from_debian() {
	apt_open "tools-$1" "$1" || cannot "cannot fetch $name: no package lists for Debian's $1"
	unpack_packages "$dir" "${@:3}"
	ln -s "$2" "$dir/program"
}

# from_pypi PROGRAM ARGUMENT...
from_pypi() {
	/usr/bin/python3 -m venv "$dir"
	pip_install "$dir/bin/python" "${@:2}"
	ln -s "bin/$1" "$dir/program"
}

# conda_install MACHINE PACKAGE
conda_install() {
	provide rattler
	RATTLER_CACHE_DIR=$tools/conda "$tools/rattler-${versions[rattler]}/bin/python" -B "$here/conda_forge.py" "$dir" "$@"
}

# from_conda PROGRAM PACKAGE
from_conda() {
	conda_install "$(uname -m)" "$2=$version"
	ln -s "bin/$1" "$dir/program"
}

# Makes $dir/program, as its last step.
fetch() {
	case $name in
	ruff) from_pypi ruff "ruff==$version" ;;
	rattler) from_pypi python "py-rattler==$version" ;;
	universalmutator) from_pypi mutate --no-deps "universalmutator==$version" ;; # its rules need none of its dependencies
	python) from_conda python3 python ;;
	python-arm64)
		conda_install aarch64 "python=$python"
		pip_install "$here/python" --platform manylinux_2_28_aarch64 --platform manylinux2014_aarch64 \
			--target "$dir/lib/python$python/site-packages" --requirement "$here/requirements.txt"
		ln -s bin/python3 "$dir/program"
		;;
	promtool) # from Debian 13 on it has a package of its own
		from_debian "$codename" usr/bin/promtool "$([ "$codename" = bookworm ] && echo prometheus || echo promtool)" ;;
	prometheus) from_debian "$codename" usr/bin/prometheus prometheus ;;
	docker-registry) from_debian "$codename" usr/bin/docker-registry docker-registry ;;
	docker) # from Debian 13 on the client has a package of its own
		# shellcheck disable=SC2046 # no word, or one
		from_debian "$codename" usr/bin/docker docker.io containerd runc $([ "$codename" = bookworm ] || echo docker-cli) ;;
	krew)
		provide go
		GOBIN=$dir/bin CGO_ENABLED=0 go install "sigs.k8s.io/krew/cmd/krew@v$version"
		ln -s bin/krew "$dir/program"
		;;
	go) from_debian trixie-backports "usr/lib/go-$version/bin/go" "golang-$version-go" "golang-$version-src" ;;
	actionlint) from_conda actionlint actionlint ;;
	helm3) from_conda helm kubernetes-helm ;;
	esac
}

# Whether the program in PATH will do.
is_available() {
	case $name in
	ruff) [ "$(ruff --version 2>/dev/null)" = "ruff $version" ] ;;
	go) printf '%s\n' "go$version" "$(go env GOVERSION 2>/dev/null)" | sort --check=quiet --version-sort ;;
	promtool | prometheus | docker-registry) command -v "$name" >/dev/null ;;
	*) [ "$tools/bin/$name" -ef "$dir/program" ] ;;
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
