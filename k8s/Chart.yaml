# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: netclaim
description: Network devices for Kubernetes pods, by claim
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.34.0-0"
