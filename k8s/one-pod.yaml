# SPDX-License-Identifier: Apache-2.0
# Reserves a claim with a network device of netclaim for one pod at a time.
#
# Kubernetes allows any number of pods to use one ResourceClaim, and reserves it for all of them. A network
# interface can be in one pod only, so the node refuses the containers of every pod but the first, again and
# again. With this policy the API server already refuses the scheduler's reservation: the second pod stays
# Pending, with the reason in its PodScheduled condition and in an event, until the first one has ended.
#
# A claim that only sees devices, by adminAccess, may be used by any number of pods.
#
# The policy is not needed if all pods have their claims from templates. Claims that are already shared when
# it is applied stay shared, but no further pod can use them.
#
# It applies to the scheduler and the controllers, not to netclaim's account, so it works with any namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-one-pod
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
    - name: several
      expression: object.?status.?reservedFor.orValue([]).size() > 1
  variables:
    - name: drivers
      expression: >-
        ["networkdriver.cilium.io"]
    - name: isOurs
      expression: >-
        object.?status.?allocation.?devices.?results.orValue([]).exists(r,
        r.driver in variables.drivers && !r.?adminAccess.orValue(false))
    - name: before
      expression: >-
        oldObject.?status.?reservedFor.orValue([])
  validations:
    - expression: >-
        !variables.isOurs ||
        object.status.reservedFor.all(c, variables.before.exists(b, b.uid == c.uid))
      messageExpression: >-
        "a network device cannot be in two pods at once, and claim '" + object.metadata.name + "' is in use by '" +
        object.status.reservedFor[0].name +
        "': give each pod a claim of its own, with a ResourceClaimTemplate and resourceClaimTemplateName"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-one-pod
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-one-pod
  validationActions:
    - Deny
