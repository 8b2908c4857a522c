# SPDX-License-Identifier: Apache-2.0
# Refuses claims, claim templates and device classes whose parameters for netclaim have an unknown name or a value
# of another type, when they are created.
#
# Without this policy the node refuses such a claim when its pod starts, with the reason in an event of the claim.
# The node still checks everything else: the policy only compares the names and types of the outermost fields.
# 'statctl check' does all checks that are possible without a node.
#
# Do not apply it if other drivers use the same driver name, or if statd runs with --unknown-parameters=warn. Objects
# that exist when it is applied stay as they are, but no claim can be created from a template that it would refuse.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: netclaim-parameters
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
        resources:
          - deviceclasses
          - resourceclaims
          - resourceclaimtemplates
  matchConditions:
    # so that labels and finalizers of older objects can be changed
    - name: other-spec
      expression: request.operation == "CREATE" || object.spec != oldObject.spec
  variables:
    - name: drivers
      expression: >-
        ["networkdriver.cilium.io"]
    # dyn(): the three kinds have their configurations in different places
    - name: spec
      expression: dyn(object).spec
    - name: configs
      expression: >-
        variables.spec.?config.or(variables.spec.?devices.?config).or(variables.spec.?spec.?devices.?config).orValue([])
    # a VfConfig has other fields, which the node translates
    - name: parameters
      expression: >-
        variables.configs.filter(c, c.?opaque.?driver.orValue("") in variables.drivers)
        .map(c, c.opaque.?parameters.orValue({})).filter(p, p.?kind.orValue("") != "VfConfig")
    # The fields by type, in lower case: their names are not case-sensitive. "make manifests" writes these five lists.
    - name: texts
      expression: >-
        ["apiversion", "driver", "ipv4addr", "ipv6addr", "kind", "podifname", "pool"]
    - name: integers
      expression: >-
        ["vlan"]
    - name: booleans
      expression: >-
        ["addvhostmount", "rdma", "rdmaumad", "requirequeuelease"]
    - name: lists
      expression: >-
        ["egress", "ingress", "multusdefinitions", "neighbors", "routes", "rules"]
    - name: maps
      expression: >-
        ["bond", "ethtool", "interface", "interfacesysctlipv4", "interfacesysctlipv6", "neighborsysctlipv4",
        "neighborsysctlipv6", "rxqueue", "vf"]
    - name: known
      expression: variables.texts + variables.integers + variables.booleans + variables.lists + variables.maps
    - name: unknown
      expression: >-
        variables.parameters.map(p, p.filter(name, !(name.lowerAscii() in variables.known)).join(", "))
        .filter(names, names != "")
    - name: mistyped
      expression: >-
        variables.parameters.map(p, p.filter(name, p[name] != null && (
        name.lowerAscii() in variables.texts && type(p[name]) != string ||
        name.lowerAscii() in variables.integers && type(p[name]) != int ||
        name.lowerAscii() in variables.booleans && type(p[name]) != bool ||
        name.lowerAscii() in variables.lists && type(p[name]) != list ||
        name.lowerAscii() in variables.maps && type(p[name]) != map)).join(", "))
        .filter(names, names != "")
  validations:
    - expression: variables.unknown.size() == 0
      messageExpression: >-
        "netclaim has no parameter " + variables.unknown.join(", ") + ": 'statctl check' and netclaim(5) name those that exist"
    - expression: variables.mistyped.size() == 0
      messageExpression: >-
        "parameters for netclaim have a value of the wrong type: " + variables.mistyped.join(", ") +
        ": 'statctl check' and netclaim(5) say what they must be"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: netclaim-parameters
  labels:
    app.kubernetes.io/name: netclaim
spec:
  policyName: netclaim-parameters
  validationActions:
    - Deny
