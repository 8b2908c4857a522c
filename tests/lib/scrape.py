# SPDX-License-Identifier: Apache-2.0
"""Reads the metrics of a statd that was started with the options ENDPOINT."""

import contextlib
import http.client
import os
import socket

from prometheus_client.parser import text_string_to_metric_families

PID = os.getpid()
# of this process alone: others may test at the same time
HOST = f"127.{PID >> 16 & 63}.{PID >> 8 & 255}.{PID & 255}"
PORT = 9109
ENDPOINT = "--metrics-address", f"{HOST}:{PORT}"


class UnixConnection(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.host)


def get(path="/metrics", connection=None):
    """(status, content type, text)"""
    connection = connection or http.client.HTTPConnection(HOST, PORT)
    with contextlib.closing(connection):
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.getheader("Content-Type"), answer.read().decode()


class Metrics:
    """One scrape: value("name", label="...")."""

    def __init__(self):
        status, kind, self.text = get()
        assert (status, kind) == (200, "text/plain; version=0.0.4; charset=utf-8")
        self.families = list(text_string_to_metric_families(self.text))
        self.samples = {
            (s.name, frozenset(s.labels.items())): s.value for f in self.families for s in f.samples
        }
        assert len(self.samples) == sum(len(f.samples) for f in self.families), (
            "a sample is there twice"
        )

    def value(self, name, **labels):
        return self.samples[name, frozenset(labels.items())]

    def labelled(self, name):
        """Of a metric: {values of the labels: value}, without zeros."""
        return {
            tuple(value for _, value in sorted(labels)): number
            for (sample, labels), number in self.samples.items()
            if sample == name and number
        }
