# SPDX-License-Identifier: Apache-2.0
# Lets a node that runs netclaim from its package renew its token: see docs/installation.md. Pods do not need this.
#
# RBAC can restrict a TokenRequest to one ServiceAccount, but not to one node. The policy does that, so it comes first:
# with the Role alone, every node could get a token for any other node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-token-renewal
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
        resources:
          - serviceaccounts/token
  matchConditions:
    - name: by-netclaim
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim"
  variables:
    - name: node
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"][?0].orValue("")
    - name: nodeUID
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-uid"][?0].orValue("")
    - name: pod
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/pod-name"][?0].orValue("")
  validations:
    # The token of a pod names its node too, but must end with the pod.
    - expression: variables.nodeUID != "" && variables.pod == ""
      message: only a token that was created with --bound-object-kind=Node can be renewed
      reason: Forbidden
    # The server accepts a revoked token for some seconds. Without the UID, that token could get one for a new Node
    # of the same name.
    - expression: >-
        object.spec.?boundObjectRef.?apiVersion.orValue("") == "v1" &&
        object.spec.?boundObjectRef.?kind.orValue("") == "Node" &&
        object.spec.?boundObjectRef.?name.orValue("") == variables.node &&
        object.spec.?boundObjectRef.?uid.orValue("") == variables.nodeUID
      messageExpression: >-
        "netclaim on node '" + variables.node + "' may only get a token that is bound to the name and UID of that Node"
      reason: Forbidden
    - expression: object.spec.?expirationSeconds.orValue(0) <= 365 * 24 * 3600
      message: netclaim may not get a token for more than 365 days
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-token-renewal
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-token-renewal
  validationActions:
    - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: netclaim-token-renewal
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
rules:
  - apiGroups:
      - ""
    resources:
      - serviceaccounts/token
    resourceNames:
      - netclaim
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: netclaim-token-renewal
  namespace: kube-system
  labels:
    app.kubernetes.io/name: netclaim
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: netclaim-token-renewal
subjects:
  - kind: ServiceAccount
    name: netclaim
    namespace: kube-system
