# SPDX-License-Identifier: Apache-2.0
"""The credential of a node that runs the package: docs/installation.md, "Without a DaemonSet".

The server issues no token for less than ten minutes. So where a test needs one that ends sooner,
or that was issued earlier, it changes the times in a real token and signs it with the server's key.
"""

import base64
import contextlib
import json
import os
import subprocess
import threading
import time

import pytest

import booted_host
import doc_commands
import faults
import scrape
from clock import Clock
from cluster_netclaim import ACCOUNT, ClusterNetclaim, install
from controlplane import SERVICE, Cluster
from manifest_cases import documents
from procs import BUILD, ROOT, STATD_USER, wait_for

pytestmark = pytest.mark.needs_root

HOUR, DAY = 3600, 24 * 3600
LEEWAY = 60  # seconds for which the server accepts an expired token: DefaultLeeway of go-jose
EXPIRY, RENEWING = "netclaim_credential_expiry_timestamp_seconds", "netclaim_credential_renewing"
RENEWED = "the token for the API server is renewed"
NOT_OWN = "may only get a token that is bound to the name and UID of that Node"
NOT_OF_NODE = "only a token that was created with --bound-object-kind=Node"


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def with_times(cluster, token, issued, expires):
    """The token with other times, in seconds from now."""

    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

    now = int(time.time())
    claims = claims_of(token) | {"iat": now + issued, "nbf": now + issued, "exp": now + expires}
    text = f"{token.partition('.')[0]}.{encode(json.dumps(claims).encode())}"
    argv = ["openssl", "dgst", "-sha256", "-sign", cluster.directory / "service-account.key"]
    der = subprocess.run(argv, input=text.encode(), capture_output=True, check=True).stdout
    r, s = der[4 : 4 + der[3]], der[6 + der[3] :]  # SEQUENCE {INTEGER, INTEGER}
    return f"{text}.{encode(b''.join(n[-32:].rjust(32, bytes(1)) for n in (r, s)))}"


def is_accepted(cluster, token):
    return cluster.api("GET", "/apis", user=token)[0] == 200


def reference(node):
    meta = node["metadata"]
    return {"apiVersion": "v1", "kind": "Node", "name": meta["name"], "uid": meta["uid"]}


def request_token(cluster, token, bound, account=ACCOUNT, seconds=HOUR):
    """(status, the new token or the server's message)"""
    path = "/api/v1/namespaces/{}/serviceaccounts/{}/token".format(*account)
    spec = {"expirationSeconds": seconds, "boundObjectRef": bound}
    status, answer = cluster.api("POST", path, {"spec": spec}, user=token)
    return status, answer["status"]["token"] if status == 201 else answer["message"]


@contextlib.contextmanager
def renewal_allowed(cluster):
    """k8s/token-renewal.yaml is in force meanwhile, and not afterwards."""

    def answer():
        return request_token(cluster, token, None)[1]

    install(cluster)
    cluster.make_node("probe")
    token = cluster.service_account_token(*ACCOUNT, node="probe")
    cluster.apply(ROOT / "k8s/token-renewal.yaml")
    try:
        wait_for(lambda: NOT_OWN in answer(), 60, "the Role and the policy")
        yield
    finally:
        for found in reversed(documents("token-renewal.yaml")):
            cluster.ok("DELETE", f"{cluster._path_of(found)}/{found['metadata']['name']}")
        wait_for(lambda: "cannot create resource" in answer(), 60, "the end of the Role")


@pytest.fixture
def allowed(cluster):
    with renewal_allowed(cluster):
        yield


class PackageNode(ClusterNetclaim):
    """statd with the credential of the package, and a directory for the renewed token."""

    def __init__(self, procs, directory, cluster):
        super().__init__(procs, directory, cluster)
        self.token_dir = directory / "saved"
        self.token_dir.mkdir(mode=0o700)
        os.chown(self.token_dir, *map(int, STATD_USER.split(":")))
        self.saved = self.token_dir / "token"
        self.statd = None

    def new_token(self, seconds=30 * DAY):
        return self.cluster.service_account_token(*ACCOUNT, node=self.node, seconds=seconds)

    def token_with(self, issued, expires):
        return with_times(self.cluster, self.new_token(), issued, expires)

    def install_token(self, token):
        self.directory.joinpath("next").write_text(token + "\n")
        self.directory.joinpath("next").chmod(0o644)
        self.directory.joinpath("next").replace(self.token_file)
        return token

    def stop(self):
        if self.statd and self.statd.running():
            self.statd.kill()

    def start(self, environment=None):
        self.stop()
        options = ["--kubeconfig", self.kubeconfig, "--node-name", self.node, "--user", STATD_USER]
        options += ["--runtime-dir", self.runtime_dir, "--token-dir", self.token_dir]
        self.statd = self.procs.start("statd", *options, *scrape.ENDPOINT, env=environment)
        self.statd.wait_log(": ready$", 30)

    def note(self):
        return "".join(note for note in self.status()["notes"] if "for the API server" in note)

    def wait_note(self, text):
        return wait_for(lambda: text in (note := self.note()) and note, 30, f"a note with {text!r}")

    def wait_renewals(self, n):
        """Asking for the status also makes statd look at the token's file, and at its clock."""
        wait_for(lambda: self.status() and self.statd.log.count(RENEWED) >= n, 30, "a renewal")
        return self.saved.read_text()


@pytest.fixture
def node(procs, rundir, cluster):
    return PackageNode(procs, rundir, cluster)


def metrics():
    samples = scrape.Metrics().samples
    return tuple(samples.get((name, frozenset())) for name in (EXPIRY, RENEWING))


# --- the package


@pytest.fixture
def routed_server(host, tunnel):
    """The host reaches the API server through its router."""
    host.lan.router.ip(f"address add {SERVICE}/32 dev lo")
    with host.lan.router.entered():
        listener = faults.Listener((SERVICE, 443), tunnel.handler())
    threading.Thread(target=listener.serve_forever, args=(0.05,), daemon=True).start()
    yield f"{SERVICE}:443"
    listener.shutdown()
    listener.server_close()


@pytest.mark.slow
@pytest.mark.skipif("asan" in BUILD.name, reason="a sanitized build runs in no sandbox")
@pytest.mark.usefixtures("allowed")
def test_package_outlives_its_first_token(cluster, node, host, routed_server):
    def prepare(name):
        """The test plays nrihookd, and the kubelet's call."""
        host.sh("systemctl stop netclaim-nrihookd")
        node.hook = None
        node.as_nrihookd()
        wait_for(node.published, 30, "the slices")
        claim = node.pod_with_claim(name, "lan")
        (device,) = node.hook.call("claim.prepare", node.ref(claim), timeout=60)["devices"]
        assert device["ips"] and node.entries(claim)
        node.hook.close()

    def wait_ready():
        wait_for(lambda: host.node.status().get("ready"), 60, "netclaim's being ready")
        node.runtime_dir = host.path("/run/netclaim")

    cluster.create(node.config() | {"spec": {"networks": [{"name": "lan"} | booted_host.RANGE]}})
    node.template("lan", "lan")
    options = f"--kubeconfig /etc/netclaim/kubeconfig --node-name {node.node} --withdraw-after 0"
    host.path("/etc/default/netclaim").write_text(f'STATD_OPTIONS="{options}"\n')
    host.path("/tmp/ca.crt").write_text(cluster.ca.read_text())
    host.path("/tmp/token").write_text(node.token_with(-31 * DAY, -DAY))
    changes = {
        "API-SERVER:6443": routed_server,
        "apt-get install --yes ./netclaim_*.deb": "cd /tmp",
    }
    (recipe,) = doc_commands.read("docs/installation.md", "On the node")
    doc_commands.run([recipe], host.sh, changes)

    # as a node that was off for too long
    wait_for(lambda: "has expired at" in host.sh("statctl status", check=False), 30, "the note")
    first = node.token_with(-30 * DAY, 10 - LEEWAY)
    host.path("/tmp/token").write_text(first)
    host.sh("cd /tmp; " + next(line for line in recipe.script.splitlines() if " token /" in line))
    wait_ready()
    wait_for(lambda: not is_accepted(cluster, first), 60, "the end of the first token")
    prepare("before")
    assert node.note() == ""
    modes = host.sh("stat -c '%a %U' /var/lib/netclaim/token /var/lib/netclaim/token/*")
    assert modes == "700 netclaim\n600 netclaim\n"

    host.cut_power()
    host.boot()
    wait_ready()
    wait_for(lambda: RENEWED in host.sh("journalctl -u netclaim-statd"), 30, "a renewal")
    warnings = host.sh("journalctl --sync; journalctl -q -p warning -u 'netclaim-*'").splitlines()
    # an older API server lacks that feature, and statd says so
    assert [line for line in warnings if "DRADeviceTaints" not in line] == []
    prepare("after")
    assert host.path("/etc/netclaim/token").read_text() == first


# --- what a token may ask for


def test_nobody_gets_a_token_by_default(cluster, node):
    own = reference(node.node_object)
    for token in node.token, node.new_token():
        status, message = request_token(cluster, token, own)
        assert status == 403 and "cannot create resource" in message


@pytest.mark.usefixtures("allowed")
def test_only_for_its_own_node_and_account(cluster, node):
    def refusal(bound, token=None, **options):
        status, message = request_token(cluster, token or own_token, bound, **options)
        assert status == 403, message
        return message

    own_token, own = node.new_token(), reference(node.node_object)
    other = reference(cluster.make_node("other"))
    status, renewed = request_token(cluster, own_token, own, seconds=365 * DAY)
    assert status == 201 and request_token(cluster, renewed, own)[0] == 201

    pod = {"apiVersion": "v1", "kind": "Pod", "name": f"netclaim-{node.node}"}
    for bound in (
        other,
        other | {"uid": own["uid"]},
        own | {"uid": ""},
        own | {"kind": "Secret"},
        pod,
        None,
    ):
        assert NOT_OWN in refusal(bound)
    assert "more than 365 days" in refusal(own, seconds=366 * DAY)
    cluster.make_service_account(node.namespace, "netclaim")
    for account in ("kube-system", "default"), (node.namespace, "netclaim"):
        assert "cannot create resource" in refusal(own, account=account)
    # the token of the DaemonSet's pod, and one that names no node
    for token in node.token, cluster.service_account_token(*ACCOUNT):
        assert NOT_OF_NODE in refusal(own, token)
        assert NOT_OF_NODE in refusal(None, token)


@pytest.mark.slow
@pytest.mark.usefixtures("allowed")
def test_deleting_the_node_revokes_its_tokens(cluster, node):
    """docs/threat-model.md. The server remembers a token for ten seconds."""
    first = node.install_token(node.new_token())
    node.start()
    copied = node.wait_renewals(1)
    old = reference(node.node_object)
    status, descendant = request_token(cluster, copied, old)
    assert status == 201

    cluster.ok("DELETE", f"/api/v1/nodes/{node.node}")
    new = reference(cluster.make_node(node.node))
    for bound in old, new, new | {"uid": ""}:
        assert request_token(cluster, copied, bound)[0] in (401, 403, 409)
    tokens = first, copied, descendant
    wait_for(lambda: not any(is_accepted(cluster, token) for token in tokens), 60, "the revocation")

    # It wins although the saved token was issued later.
    node.install_token(node.token_with(-HOUR, DAY))
    node.start()
    assert claims_of(node.wait_renewals(1))["kubernetes.io"]["node"]["uid"] == new["uid"]
    assert node.note() == ""


# --- statd


@pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer must be the first library")
@pytest.mark.usefixtures("allowed")
@pytest.mark.parametrize("lifetime, interval", [(30 * DAY, DAY), (HOUR, HOUR // 5)])
def test_renews_again_and_again(node, tmp_path, lifetime, interval):
    clock = Clock(tmp_path)
    tokens = {node.install_token(node.new_token(lifetime))}
    node.start(clock.environment)
    for n in 1, 2, 3:
        tokens.add(token := node.wait_renewals(n))
        claims = claims_of(token)
        assert claims["exp"] - claims["iat"] == lifetime
        assert metrics() == (claims["exp"], 1) and node.note() == ""
        clock.let_pass(n * interval - 100)
        assert node.status() and node.status() and node.statd.log.count(RENEWED) == n
        clock.let_pass(n * interval)
    assert len(tokens) == 4


@pytest.mark.usefixtures("allowed")
def test_newer_token_wins(cluster, node):
    """The server rejects the token that must lose."""
    expired = node.token_with(-31 * DAY, -DAY)
    valid = node.token_with(-DAY, 29 * DAY)
    badly_signed = node.token_with(-2 * DAY, 300 * DAY)[:-8] + "AAAAAAAA"
    for installed, saved in (expired, valid), (valid, badly_signed):
        node.stop()
        node.install_token(installed)
        node.saved.write_text(saved)
        node.saved.chmod(0o644)
        node.start()
        assert is_accepted(cluster, node.wait_renewals(1)) and "Unauthorized" not in node.statd.log

    node.install_token(node.new_token(2 * HOUR))  # while statd runs
    claims = claims_of(node.wait_renewals(2))
    assert claims["exp"] - claims["iat"] == 2 * HOUR


@pytest.mark.usefixtures("allowed")
def test_power_cut_during_the_write(node):
    """At each step of the write, the directory has the old token or the new one."""
    node.install_token(node.token_with(-31 * DAY, -DAY))
    node.saved.write_text(old := node.token_with(-DAY, 29 * DAY))
    node.saved.chmod(0o644)
    (node.token_dir / ".token.0123abcd.tmp").write_text(old[:100])
    with node.saved.open() as before:
        node.start()
        assert node.wait_renewals(1) != old
        assert before.read() == old, "it is replaced, not overwritten"
    assert list(node.token_dir.iterdir()) == [node.saved]


@pytest.mark.usefixtures("allowed")
@pytest.mark.parametrize("damage", ["e30.eyJhdW", "\0" * 900], ids=["truncated", "zeros"])
def test_damaged_saved_token_is_replaced(node, damage):
    node.install_token(node.new_token())
    node.saved.write_text(damage)
    node.saved.chmod(0o644)
    node.start()
    assert claims_of(node.wait_renewals(1)) and "the saved token is ignored" in node.statd.log


@pytest.mark.usefixtures("allowed")
def test_token_that_cannot_be_saved_is_announced(node):
    """With the end of the token that a reboot would find."""
    installed = node.install_token(node.token_with(-28 * DAY, 2 * DAY))
    node.token_dir.chmod(0o500)
    node.start()
    node.wait_note("cannot be saved for a reboot")
    assert metrics() == (claims_of(installed)["exp"], 0)
    node.token_dir.chmod(0o700)
    assert claims_of(node.wait_renewals(1))["exp"] == metrics()[0]
    assert node.note() == ""


@pytest.mark.parametrize("days, level", [(8, "info"), (6, "warn")])
def test_cluster_without_the_role(cluster, node, days, level):
    """As it was installed for 0.6.0. The renewal begins when the administrator allows it."""
    installed = node.install_token(node.token_with((days - 30) * DAY, days * DAY))
    end = claims_of(installed)["exp"]
    node.start()
    note = node.wait_note("Apply k8s/token-renewal.yaml")
    assert time.strftime("expires at %Y-%m-%dT%H:%M:%SZ", time.gmtime(end)) in note
    assert metrics() == (end, 0)
    node.statd.wait_log(f" {level} +statd: cannot renew the token")
    node.statd.wait_log("connected to the API server", 30)
    if level == "warn":
        with renewal_allowed(cluster):
            node.wait_renewals(1)
            assert node.note() == "" and metrics()[1] == 1


def test_other_tokens_are_announced_a_week_before(cluster, node):
    unbound = cluster.service_account_token(*ACCOUNT)
    node.start()
    assert node.note() == "" and metrics() == (None, None), "the kubelet renews a pod's token"
    for left, is_announced in (7 * DAY + HOUR, False), (7 * DAY - HOUR, True), (30 * DAY, False):
        token = node.install_token(with_times(cluster, unbound, -DAY, left))
        assert ("statd cannot renew it" in node.note()) == is_announced
        assert metrics() == (claims_of(token)["exp"], 0)
    assert "renew" not in node.statd.log


def test_certificate_is_announced_a_week_before(cluster, node):
    def issue(seconds):
        files = cluster.authority.brief_client("renewal", "system:masters", seconds)
        return files, pytest.approx(time.time() + seconds, abs=60)

    files, end = issue(7 * DAY - HOUR)
    cluster.kubeconfig(node.kubeconfig, certificate=files)
    node.start()
    assert "the client certificate for the API server expires at" in node.note()
    assert metrics() == (end, 0)
    for seconds in 7 * DAY + HOUR, 40 * 365 * DAY:  # from 2050 on, the time has another form
        _, end = issue(seconds)
        if seconds > 365 * DAY:
            node.start()
        assert node.note() == "" and metrics() == (end, 0)


def test_stop_while_the_server_does_not_answer(cluster, node, tunnel):
    """The first request and the renewal are both under way."""
    node.install_token(node.new_token())
    cluster.kubeconfig(node.kubeconfig, token_file=node.token_file, server=tunnel.url)
    tunnel.freeze()
    node.start()
    wait_for(lambda: tunnel.connections, 30, "a connection")
    node.statd.stop()
    assert " warn " not in node.statd.log


@pytest.mark.slow
@pytest.mark.second_tier("renewed credentials")
@pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer must be the first library")
def test_server_that_shortens_tokens(cluster, procs, rundir, tmp_path):
    flags = ["--service-account-max-token-expiration=1h"]
    with Cluster(cluster.version, flags=flags) as capped, renewal_allowed(capped):
        node, clock = PackageNode(procs, rundir, capped), Clock(tmp_path)
        node.install_token(node.token_with(-DAY, 29 * DAY))
        node.start(clock.environment)
        claims = claims_of(node.wait_renewals(1))
        assert claims["exp"] - claims["iat"] == HOUR
        assert metrics() == (claims["exp"], 1) and node.note() == ""
        clock.let_pass(HOUR // 5)
        node.wait_renewals(2)
        node.statd.kill()
