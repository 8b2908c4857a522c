# SPDX-License-Identifier: Apache-2.0
# Restricts netclaim's account to objects of its own node, which RBAC cannot express. The token identifies the
# node if the kubelet requested it for a pod, or if it was bound to the node when it was created. Without these
# policies a stolen token of one node could remove or invent the devices of all other nodes.
#
# The rules list only v1: because matchPolicy is Equivalent, the server converts requests in other versions of
# the API to it first.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-resourceslices
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - resource.k8s.io
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - resourceslices
  matchConditions:
    - name: by-netclaim
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim"
  variables:
    - name: drivers
      expression: >-
        ["networkdriver.cilium.io"]
    - name: node
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"][?0].orValue("")
    # the fields used below are immutable, so an update cannot change them
    - name: slice
      expression: >-
        request.operation == "DELETE" ? oldObject : object
    - name: sliceNode
      expression: >-
        variables.slice.spec.?nodeName.orValue("")
  validations:
    - expression: variables.node != ""
      message: >-
        the token of this account names no node: use the token that the kubelet gives a pod, or one that was created
        with --bound-object-kind=Node
      reason: Forbidden
    - expression: variables.sliceNode == variables.node
      messageExpression: >-
        variables.sliceNode == "" ?
        "netclaim on node '" + variables.node + "' may not write a slice that belongs to no node" :
        "netclaim on node '" + variables.node + "' may not write a slice of node '" + variables.sliceNode + "'"
      reason: Forbidden
    - expression: variables.slice.spec.driver in variables.drivers
      messageExpression: >-
        "netclaim may not write a slice of driver '" + variables.slice.spec.driver + "'"
      reason: Forbidden
    # The scheduler distinguishes devices of different nodes by the pool name. Any old slice may be deleted.
    - expression: >-
        request.operation == "DELETE" || variables.slice.spec.pool.name == variables.node
      messageExpression: >-
        "netclaim on node '" + variables.node + "' may not offer devices in pool '" +
        variables.slice.spec.pool.name + "': its pool has the node's name"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-resourceslices
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-resourceslices
  validationActions:
    - Deny
---
# Kubernetes 1.36 and later check each change of a claim's status with RBAC (resourceclaims/driver and
# resourceclaims/binding). Earlier versions allow an account that may patch the status to change all of it, in
# every claim. This policy enforces the same limits on all versions.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-resourceclaims
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - resource.k8s.io
        apiVersions:
          - v1
        operations:
          - UPDATE
        resources:
          - resourceclaims/status
  matchConditions:
    - name: by-netclaim
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim"
  variables:
    - name: drivers
      expression: >-
        ["networkdriver.cilium.io"]
    - name: node
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"][?0].orValue("")
    # A claim with a device of one node has exactly one term, with exactly one field: the node's name.
    - name: terms
      expression: >-
        oldObject.?status.?allocation.?nodeSelector.?nodeSelectorTerms.orValue([])
    - name: isOfNode
      expression: >-
        variables.terms.size() == 1 &&
        variables.terms[0].?matchExpressions.orValue([]).size() == 0 &&
        variables.terms[0].?matchFields.orValue([]).size() == 1 &&
        variables.terms[0].matchFields[0].key == "metadata.name" &&
        variables.terms[0].matchFields[0].operator == "In" &&
        variables.terms[0].matchFields[0].values.size() == 1 &&
        variables.terms[0].matchFields[0].values[0] == variables.node
    - name: othersBefore
      expression: >-
        oldObject.?status.?devices.orValue([]).filter(d, !(d.driver in variables.drivers))
    - name: othersAfter
      expression: >-
        object.?status.?devices.orValue([]).filter(d, !(d.driver in variables.drivers))
  validations:
    - expression: variables.node != ""
      message: >-
        the token of this account names no node: use the token that the kubelet gives a pod, or one that was created
        with --bound-object-kind=Node
      reason: Forbidden
    - expression: variables.isOfNode
      messageExpression: >-
        "netclaim on node '" + variables.node + "' may not write the status of a claim that is not allocated there"
      reason: Forbidden
    - expression: >-
        object.?status.?allocation == oldObject.?status.?allocation &&
        object.?status.?reservedFor == oldObject.?status.?reservedFor
      message: netclaim may not change what is allocated to a claim, nor whom it is reserved for
      reason: Forbidden
    # Compares field by field: whole entries are equal only if their data is equal byte by byte, and some kinds of
    # patch sort the keys in the data of all entries. These are the fields of an entry before Kubernetes 1.36.
    - expression: >-
        variables.othersAfter.size() == variables.othersBefore.size() &&
        variables.othersAfter.all(a, variables.othersBefore.exists(b,
        a.driver == b.driver && a.pool == b.pool && a.device == b.device && a.?shareID == b.?shareID &&
        a.?conditions == b.?conditions && a.?data == b.?data && a.?networkData == b.?networkData))
      message: netclaim may not change the entries of other drivers in a claim
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-resourceclaims
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-resourceclaims
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-nodeconfigs
  labels:
    app.kubernetes.io/name: netclaim
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups:
          - cilium.io
        apiVersions:
          - v2alpha1
        operations:
          - UPDATE
        resources:
          - ciliumnetworkdrivernodeconfigs/status
  matchConditions:
    - name: by-netclaim
      expression: request.userInfo.username == "system:serviceaccount:kube-system:netclaim"
  variables:
    - name: node
      expression: >-
        request.userInfo.?extra[?"authentication.kubernetes.io/node-name"][?0].orValue("")
  validations:
    - expression: variables.node != ""
      message: >-
        the token of this account names no node: use the token that the kubelet gives a pod, or one that was created
        with --bound-object-kind=Node
      reason: Forbidden
    # a configuration has the name of its node
    - expression: request.name == variables.node
      messageExpression: >-
        "netclaim on node '" + variables.node + "' may not write the status of the configuration of node '" +
        request.name + "'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-nodeconfigs
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-nodeconfigs
  validationActions:
    - Deny
---
# This policy is not about netclaim's account. Only the scheduler turns a limit such as networkdriver.cilium.io/lan
# into a claim. A pod with spec.nodeName bypasses it, and the kubelet would start that pod without the network.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-node-name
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
          - pods
  matchConditions:
    # Refusing the mirror of a static pod would only hide that pod.
    - name: bypasses-scheduler
      expression: >-
        object.spec.?nodeName.orValue("") != "" &&
        !("kubernetes.io/config.mirror" in object.metadata.?annotations.orValue({}))
  variables:
    - name: drivers
      expression: >-
        ["networkdriver.cilium.io"]
    - name: containers
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.containers).map(c, dyn(c))
  validations:
    - expression: >-
        !variables.containers.exists(c, c.?resources.?limits.orValue({}).exists(name,
        string(c.resources.limits[name]) != "0" && variables.drivers.exists(driver, name.startsWith(driver + "/") ||
        (name.startsWith("deviceclass.resource.kubernetes.io/") && name.endsWith("." + driver)))))
      messageExpression: >-
        "a pod with spec.nodeName bypasses the scheduler, and would not get the network that it asks for: " +
        "replace nodeName with nodeSelector: {kubernetes.io/hostname: " + object.spec.nodeName + "}"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-node-name
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-node-name
  validationActions:
    - Deny
