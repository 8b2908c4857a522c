# SPDX-License-Identifier: Apache-2.0
# Creates and deletes the pods of "plan" and "test". Their label netclaim-run names this run.

create_own() {
	kube create --validate=false --namespace="$own_namespace" -f -
}

# begin_pod NAME LABEL SECONDS
begin_pod() {
	cat <<EOF
# include relay/pod.yaml
EOF
}

# create_test_pod NAME NODE CLASS
create_test_pod() {
	create_own <<EOF
# include relay/test_pod.yaml
EOF
}

# create_plan_pod NAME NODE
create_plan_pod() {
	create_own <<EOF
# include relay/plan_pod.yaml
EOF
}

# create_main_pod NAME
create_main_pod() {
	create_own <<EOF
# include relay/main_pod.yaml
EOF
}

# delete_own_pods LABELS
delete_own_pods() {
	if [ "$command" = test ]; then kinds=pods,resourceclaims.resource.k8s.io; else kinds=pods; fi
	kube_delete "$kinds" --namespace="$own_namespace" --selector="netclaim-run in ($1)"
}
