# SPDX-License-Identifier: Apache-2.0
"""Takes the place of the kubectl plugin and its cluster for statctl. The protocol is in
statctl/relay/relay.h."""

import contextlib
import json
import subprocess
import tarfile
import urllib.parse

from procs import BUILD

CLUSTER_CONFIGS = "ciliumnetworkdriverclusterconfigs"
NODE_CONFIGS = "ciliumnetworkdrivernodeconfigs"
TIMED_OUT = "Error from server (InternalError): etcdserver: request timed out"


class PlayedPlugin:
    """lists: the name of a resource -> the JSON texts of its items, or None if listing it fails.
    Each node offers these networks."""

    def __init__(self, directory, lists, networks=()):
        self.directory, self.lists, self.networks, self.own_pods = directory, lists, networks, []

    def page(self, path):
        url = urllib.parse.urlsplit(path)
        query = dict(urllib.parse.parse_qsl(url.query))
        items = self.lists.get(url.path.rpartition("/")[2], [])
        if items is None:
            return None
        if "name=netclaim-operator" in query.get("labelSelector", ""):
            items = []
        if "spec.nodeName" in query.get("fieldSelector", ""):
            items = items[:1]
        first = int(query.get("continue", 0))
        end = first + int(query.get("limit", len(items)))
        metadata = json.dumps({"continue": str(end)} if end < len(items) else {})
        return f'{{"items": [{",".join(items[first:end])}], "metadata": {metadata}}}'

    def reply_to(self, verb, first="", _rest=""):
        if verb == "get":
            return '{"gitVersion": "v1.36.0"}' if first == "/version" else self.page(first)
        if verb == "events":
            return self.page("/events")
        if verb.endswith("-pod"):
            self.own_pods += [{"metadata": {"name": f"p-{first}"}, "status": {"phase": "Running"}}]
        if verb == "clean":
            self.own_pods = []
        pools = [{"name": n["name"], "settings": n, "freeDevices": 9} for n in self.networks]
        good = {"isNetwork": True, "isPlanned": True, "verdict": {"result": "good"}}
        planned = [{"name": network["name"]} | good for network in self.networks]
        replies = {
            "pods": {"items": self.own_pods},
            "node": {"pools": pools},
            "ask": {"node": {"pools": planned, "hasStatd": True, "hasNRISocket": True}},
        }
        return json.dumps(replies.get(verb, {}))

    def run(self, *words, build=BUILD):
        """Sets status, errors and peak_mib. Returns the file with the output."""
        peak, output = self.directory / "peak", self.directory / "output"
        argv = ["/usr/bin/time", "-qf%M", "-o", peak, build / "statctl", "--cluster", *words]
        pipes = dict.fromkeys(("stdin", "stderr"), subprocess.PIPE)
        self.errors, batch = "", []
        with output.open("wb") as out:
            statctl = subprocess.Popen(argv, stdout=out, **pipes)
        with statctl.stderr:
            for line in map(bytes.decode, statctl.stderr):
                mark, *request = line.strip().split(" ", 3)
                if mark != "@netclaim":
                    self.errors += line
                elif request == ["go"]:
                    self.send_replies(statctl.stdin, batch)
                    batch = []
                elif request != ["hello"]:
                    batch.append(request)
        with contextlib.suppress(BrokenPipeError):
            statctl.stdin.close()
        self.status, self.peak_mib = statctl.wait(), int(peak.read_text()) / 1024
        return output

    def send_replies(self, pipe, batch):
        with contextlib.suppress(BrokenPipeError):
            for request in batch:
                reply = self.reply_to(*request)
                text = (reply or TIMED_OUT).encode()
                pipe.write(b"%d %d\n%s" % (reply is None, len(text), text))
            pipe.flush()

    def report(self):
        """The files of the archive, by their names."""
        output = self.run("report")
        assert self.status == 0, self.errors
        with tarfile.open(output) as archive:
            return {each.name: archive.extractfile(each).read() for each in archive}


def for_each_node(objects, name, count):
    """The texts of one node's objects, repeated for so many nodes with other names."""
    texts = [json.dumps(each, separators=(",", ":")) for each in objects]
    return [text.replace(name, f"played-{n:04}") for n in range(count) for text in texts]
