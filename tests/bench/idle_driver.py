# SPDX-License-Identifier: Apache-2.0
"""A DRA driver that does nothing: no pod with a claim can be Running sooner than with this one.

As a program it serves the kubelets whose root directories are its arguments, until its input ends.
"""

import contextlib
import pathlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
import kubelet
import pbmini

DRIVER, TEMPLATE = "idle.example.com", "idle"
DEVICES = 64  # on each node, as a network of netclaim has
SERVICE = f"/var/lib/kubelet/plugins/{DRIVER}.sock"
REGISTRY = f"/var/lib/kubelet/plugins_registry/{DRIVER}.sock"


class Handler(grpc.GenericRpcHandler):
    def service(self, handler_call_details):
        method = getattr(self, handler_call_details.method.rpartition("/")[2], None)
        return method and grpc.unary_unary_rpc_method_handler(lambda request, _: method(request))

    def GetInfo(self, _):  # noqa: N802 (the method's name in the protocol)
        info = {"type": "DRAPlugin", "name": DRIVER, "endpoint": SERVICE}
        return pbmini.encode(kubelet.PLUGIN_INFO, info | {"supported_versions": ["v1.DRAPlugin"]})

    def NotifyRegistrationStatus(self, _):  # noqa: N802
        print("registered", flush=True)
        return b""

    def NodePrepareResources(self, request):  # noqa: N802
        claims = pbmini.decode(kubelet.CLAIMS_REQUEST, request)["claims"]
        entries = {claim["uid"]: {} for claim in claims}
        return pbmini.encode(kubelet.UNPREPARE_RESPONSE, {"claims": entries})

    NodeUnprepareResources = NodePrepareResources  # both answers are only the claims' UIDs


def publish(cluster):
    def create(kind, name, spec, **metadata):
        named = {"metadata": {"name": name, **metadata}, "spec": spec}
        cluster.create({"apiVersion": "resource.k8s.io/v1", "kind": kind} | named)

    for node in cluster.nodes:
        pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
        devices = [{"name": f"idle-{number}"} for number in range(DEVICES)]
        spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": devices}
        create("ResourceSlice", f"{node}-idle", spec)
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}"'}}
    create("DeviceClass", DRIVER, {"selectors": [selector]})
    request = {"name": "link", "exactly": {"deviceClassName": DRIVER}}
    spec = {"spec": {"devices": {"requests": [request]}}}
    create("ResourceClaimTemplate", TEMPLATE, spec, namespace="default")


@contextlib.contextmanager
def installed(cluster):
    roots = [f"/proc/{cluster.init_of(node)}/root" for node in cluster.nodes]
    argv = [sys.executable, "-B", __file__, *roots]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as driver:
        for _ in roots:
            assert driver.stdout.readline(), "the driver that does nothing has ended"
        publish(cluster)
        yield


def serve(roots):
    server = grpc.server(ThreadPoolExecutor(4), [Handler()])
    for root in roots:
        for path in SERVICE, REGISTRY:
            server.add_insecure_port(f"unix:{root}{path}")
    server.start()
    sys.stdin.read()
    server.stop(0)


if __name__ == "__main__":
    serve(sys.argv[1:])
