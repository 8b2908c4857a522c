# SPDX-License-Identifier: Apache-2.0
"""What the kubelet knows of the devices of pods: the answers of its pod-resources API, a server of it, and its checkpoint.

Pods are written as {"namespace/name": {container: [(resource, [IDs of a NUMA node]), ...]}}."""
import json
from concurrent import futures

import grpc

import pbmini

DEVICES = {1: ("resource_name", "str"), 2: ("device_ids", ("rep", "str"))}
CONTAINER = {1: ("name", "str"), 2: ("devices", ("rep", ("msg", DEVICES)))}
POD = {1: ("name", "str"), 2: ("namespace", "str"), 3: ("containers", ("rep", ("msg", CONTAINER)))}
LIST = {1: ("pod_resources", ("rep", ("msg", POD)))}
GET = {1: ("pod_resources", ("msg", POD))}
GET_REQUEST = {1: ("pod_name", "str"), 2: ("pod_namespace", "str")}


def pod_of(pod, containers):
    namespace, name = pod.split("/")
    return {"name": name, "namespace": namespace, "containers": [
        {"name": container, "devices": [{"resource_name": resource, "device_ids": ids} for resource, ids in entries]}
        for container, entries in containers.items()]}


def answer(pods):
    return pbmini.encode(LIST, {"pod_resources": [pod_of(*pod) for pod in pods.items()]})


def answer_json(pods):
    """As grpcurl prints it."""
    def camel(value):
        if isinstance(value, list):
            return [camel(item) for item in value]
        names = {"resource_name": "resourceName", "device_ids": "deviceIds"}
        return {names.get(key, key): camel(item) for key, item in value.items()} if isinstance(value, dict) else value
    return json.dumps({"podResources": [camel(pod_of(*pod)) for pod in pods.items()]})


def checkpoint(uid, containers):
    entries = []
    for container, devices in containers.items():
        of_resource = {}
        for resource, ids in devices:
            nodes = of_resource.setdefault(resource, {})
            nodes[str(len(nodes))] = ids
        entries += [{"PodUID": uid, "ContainerName": container, "ResourceName": resource, "DeviceIDs": nodes, "AllocResp": "CgA="}
                    for resource, nodes in of_resource.items()]
    return json.dumps({"Data": {"PodDeviceEntries": entries, "RegisteredDevices": {}}, "Checksum": 7})


class Server:
    """The API on a socket. calls has the names of the methods that were called."""

    def __init__(self, socket, pods):
        self.pods, self.calls, self.refuse, self.on_call = pods, [], None, lambda: None
        handlers = {name: grpc.unary_unary_rpc_method_handler(getattr(self, name.lower())) for name in ("List", "Get")}
        # without a limit for what is sent
        self.server = grpc.server(futures.ThreadPoolExecutor(2), options=[("grpc.max_send_message_length", -1)])
        self.server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("v1.PodResourcesLister", handlers),))
        self.server.add_insecure_port(f"unix:{socket}")
        self.server.start()

    def list(self, _request, context):
        self.calls.append("List")
        self.on_call()
        if self.refuse:
            context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, self.refuse)
        return answer(self.pods)

    def get(self, request, _context):
        self.calls.append("Get")
        wanted = pbmini.decode(GET_REQUEST, request)
        name = f"{wanted['pod_namespace']}/{wanted['pod_name']}"
        return pbmini.encode(GET, {"pod_resources": pod_of(name, self.pods[name])})

    def stop(self):
        self.server.stop(None).wait()
