# SPDX-License-Identifier: Apache-2.0
"""The alerts and the dashboard of k8s/monitoring."""

import json

import yaml

from procs import ROOT

MONITORING = ROOT / "k8s/monitoring"
RULES = yaml.safe_load((MONITORING / "alerts.yaml").read_text())["spec"]
ALERTS = {rule["alert"]: rule for group in RULES["groups"] for rule in group["rules"]}
DASHBOARD = json.loads((MONITORING / "dashboard.json").read_text())
TARGETS = [target for panel in DASHBOARD["panels"] for target in panel.get("targets", ())]
