# SPDX-License-Identifier: Apache-2.0
"""A mutating webhook that changes each pod as its annotation `webhook` asks."""

import base64
import contextlib
import http.server
import json
import ssl
import threading

from annotated_pods import KEY

ORDER = "webhook"  # JSON: {"networks": TEXT, "sidecar": true, "scheduler": NAME, "turn": 1 or 2}


def patch_of(pod):
    """The server gives a second turn if a policy has changed the pod after the first."""
    order = json.loads(pod["metadata"].get("annotations", {}).get(ORDER, "{}"))
    if not order:
        return []
    if order.pop("turn", 1) == 2:
        value = json.dumps(order)
        return [{"op": "add", "path": f"/metadata/annotations/{ORDER}", "value": value}]
    changes = {
        f"/metadata/annotations/{KEY.replace('/', '~1')}": order.get("networks"),
        "/spec/containers/0": order.get("sidecar") and {"name": "proxy", "image": "none"},
        "/spec/schedulerName": order.get("scheduler"),
    }
    patch = [
        {"op": "add", "path": path, "value": value} for path, value in changes.items() if value
    ]
    return [*patch, {"op": "remove", "path": f"/metadata/annotations/{ORDER}"}]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        response = {"uid": request["uid"], "allowed": True}
        if patch := patch_of(request["object"]):
            text = base64.b64encode(json.dumps(patch).encode()).decode()
            response |= {"patchType": "JSONPatch", "patch": text}
        review = {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview"}
        body = json.dumps(review | {"response": response}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving(cluster):
    """Yields the object that registers it."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*cluster.authority.server("webhook"))
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    authority = base64.b64encode(cluster.authority.certificate.read_bytes()).decode()
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}
    hook = {
        "name": "changes.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Ignore",
        "reinvocationPolicy": "IfNeeded",
        "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}/", "caBundle": authority},
        "rules": [rule | {"operations": ["CREATE"]}],
    }
    manifest = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "changes"}}
    try:
        yield manifest | {"kind": "MutatingWebhookConfiguration", "webhooks": [hook]}
    finally:
        server.shutdown()
        server.server_close()
