# SPDX-License-Identifier: Apache-2.0
# Runs kubectl with the options of the user. The API server limits the time of most requests, but not that of "exec" and "logs".

# kubectl passes the path of its own file. That may be a program such as k3s, which acts as kubectl only under that name.
kubectl=${KUBECTL_PATH:-}
case ${kubectl##*/} in *kubectl* | oc) ;; *) kubectl=kubectl ;; esac
kubectl=$(quoted "$kubectl")$for_kubectl

# shellcheck disable=SC2034 # eval reads it
WATCHDOG='@watchdog.sh'
TERMINATED=143 # the exit status after SIGTERM
ANSWER_SECONDS=120

kube() {
	eval "$kubectl \"\$@\""
}

# Like kube, for at most $ANSWER_SECONDS.
kube_in_time() {
	eval "sh -c \"\$WATCHDOG\" watchdog $ANSWER_SECONDS '' $kubectl \"\$@\"" || {
		set -- $?
		[ "$1" -eq "$TERMINATED" ] || return "$1"
		echo "no answer within $ANSWER_SECONDS s: check that the node runs, and that its own adapter is up" >&2
		return 1
	}
}

# kube_delete KINDS OPTION... Fails unless the objects are gone. A kuberc can make kubectl ask first, and then succeed without an answer.
kube_delete() {
	kube delete --interactive=false --wait --ignore-not-found --timeout=2m "$@" </dev/null | grep -v '^No resources found' || true
	left=$(kube get --ignore-not-found -o name "$@") || exit
	[ -z "$left" ] || fail "cannot delete $(printf '%s\n' "$left" | sed 1q)"
}

# Prints the objects of "kubectl get ARGUMENT..." by a template, as lines of fields with tabs between them. The template "f" prints
# a field as a quoted string of printable ASCII, so that no text of the API can add a field, a line or a control character.
records() {
	template=$1
	shift
	kube get "$@" --chunk-size=0 -o 'go-template={{define "f"}}{{"\t"}}{{with .}}{{printf "%+q" .}}{{end}}{{end}}
		{{- define "item"}}'"$template"'{{"\n"}}{{end}}
		{{- if eq .kind "List"}}{{range .items}}{{template "item" .}}{{end}}{{else}}{{template "item" .}}{{end}}'
}

AWK_TABLE='@table.awk'
