# SPDX-License-Identifier: Apache-2.0
"""A service of docs/host.md waits for its network, and its interface begins and ends with it."""

import json
import re

import pytest

import booted_host
import debian_hosts
from booted_host import CLIENT, DHCP, FIXED, OUTSIDE, RANGE, ROUTER
from procs import wait_for

pytestmark = booted_host.MARKS
second_tier = pytest.mark.second_tier("Debian package")

ADDRESS = "192.168.1.53"
HOLDER = "netclaim@web:lan"
RELEASED_RECIPE = """[Unit]
BindsTo=netclaim@{0}.service
After=netclaim@{0}.service
[Service]
NetworkNamespacePath=/run/netns/{0}
ExecStart=/usr/bin/sleep infinity
"""


@pytest.fixture(params=["here", pytest.param("trixie", marks=second_tier)])
def host(request):
    """This machine's system after `make install`, and Debian 13 with the package."""
    if request.param != "here":
        with debian_hosts.booted(request.param) as made:
            yield made
        return
    with booted_host.Host() as made:
        made.install_files()
        made.boot()
        yield made


def add_unit(host, name, text):
    host.path(f"/etc/systemd/system/{name}.service").write_text(text)
    host.sh(f"systemctl add-wants multi-user.target {name}")


def add_released_service(host, name, instance="%N:lan"):
    add_unit(host, name, RELEASED_RECIPE.format(instance))


def state(host, unit):
    return host.node.show(unit, "ActiveState")


def status(host, unit):
    return host.sh(f"systemctl status --full {unit}", check=False)


def wait_state(host, unit, wanted):
    wait_for(lambda: state(host, unit) == wanted, 30, lambda: f"{wanted} in\n{status(host, unit)}")


def wait_shown(host, unit, text):
    wait_for(lambda: text in status(host, unit), 60, lambda: f"'{text}' in\n{status(host, unit)}")


def is_running(host):
    return host.sh("systemctl is-system-running", check=False) == "running\n"


def wait_idle(host):
    wait_for(lambda: not host.sh("systemctl list-jobs --no-legend"), 30, "the end of all jobs")


def test_services_wait_for_the_carrier_and_the_boot_does_not(host):
    host.write_configuration(RANGE)
    host.add_service("web")
    host.add_service("unwanted")
    add_released_service(host, "old")
    sleeps = "\n[Service]\nExecStart=sleep infinity\n"
    add_unit(host, "proxy", "[Unit]\nRequires=web.service\nAfter=web.service" + sleeps)
    add_unit(host, "last", "[Unit]\nAfter=multi-user.target" + sleeps)
    host.cut_power()
    host.boot(carrier=False)

    wait_for(lambda: is_running(host), 60, "the end of the boot")
    assert state(host, "last") == "active"
    for unit in HOLDER, "web", "old":
        wait_shown(host, unit, "carrier")
    assert {state(host, unit) for unit in ("web", "old", "proxy")} == {"inactive"}
    host.sh("systemctl stop unwanted")
    wait_state(host, "netclaim@unwanted:lan", "inactive")

    host.lan.set_carrier(True)
    assert host.wait_address("web") != host.wait_address("old")
    wait_state(host, "proxy", "active")
    assert state(host, "unwanted") == "inactive"
    assert "Dependency failed" not in host.node.journal()
    warnings = host.sh("journalctl -b -p warning -u netclaim-statd").splitlines()
    assert sum("does not get its devices" in line and "web" in line for line in warnings) == 1


@second_tier
def test_service_waits_for_one_cause_after_another(host):
    host.write_configuration(DHCP | {"parent": "uplink"})
    host.add_service()
    host.sh("systemctl mask netclaim-statd")
    host.cut_power()
    host.boot(uplink=False)
    wait_shown(host, "web", "statd is not running")
    host.sh("systemctl unmask netclaim-statd; systemctl start netclaim-statd")
    wait_shown(host, "web", "parent uplink")
    host.add_uplink()
    wait_shown(host, "web", "DHCP server")
    wait_shown(host, HOLDER, "no DHCP server")
    host.lan.serve()
    assert host.wait_address(timeout=60)


@second_tier
def test_instance_of_a_network_waits_for_statd(host):
    host.write_configuration(FIXED)
    add_released_service(host, "web", "lan")
    host.sh("systemctl mask --now netclaim-statd")
    host.start("web")
    wait_shown(host, "netclaim@lan", "waiting for statd")
    host.sh("systemctl unmask netclaim-statd; systemctl start netclaim-statd")
    assert host.wait_address(timeout=60) == ADDRESS


@pytest.mark.parametrize(
    "signal", ["KILL", pytest.param("TERM", marks=second_tier)], ids=lambda name: name
)
def test_services_return_when_their_holder_was_killed(host, signal):
    host.configure(RANGE)
    host.add_service("web")
    for name in "old", "stopped":
        add_released_service(host, name, "shared:lan")
    host.sh("systemctl start web old stopped; systemctl stop stopped")
    before = {name: host.wait_address(name) for name in ("web", "old")}
    pids = {name: host.node.show(name, "MainPID") for name in before}

    host.sh(f"systemctl kill --kill-whom=main --signal={signal} {HOLDER} netclaim@shared:lan")
    for name, pid in pids.items():
        wait_for(lambda n=name, p=pid: host.node.show(n, "MainPID") not in (p, "0"), 30, name)
    assert {name: host.wait_address(name) for name in before} == before
    assert state(host, "stopped") == "inactive"

    host.sh(f"systemctl stop {HOLDER}")
    wait_idle(host)
    assert state(host, "web") == state(host, HOLDER) == "inactive"
    host.sh(f"systemctl start {HOLDER}")
    wait_idle(host)
    assert state(host, "web") == "inactive"


@second_tier
def test_holder_is_killed_while_it_waits(host):
    host.lan.set_carrier(False)
    host.configure(FIXED)
    host.add_service()
    host.start("web")
    wait_shown(host, HOLDER, "carrier")
    host.sh(f"systemctl kill --kill-whom=main --signal=KILL {HOLDER}")
    host.lan.set_carrier(True)
    assert host.wait_address(timeout=30) == ADDRESS


@second_tier
def test_service_restarts_while_statd_is_away(host):
    host.configure(RANGE)
    host.add_service()
    host.sh("systemctl start web")
    before = host.wait_address()
    host.sh("systemctl mask --now netclaim-statd; systemctl restart --no-block web")
    wait_shown(host, HOLDER, "statd is not running")
    host.sh("systemctl unmask netclaim-statd; systemctl start netclaim-statd")
    assert host.wait_address(timeout=40) == before


@second_tier
def test_service_starts_when_the_parent_allows_its_mtu(host):
    host.configure(FIXED | {"mtu": 9000})
    host.add_service()
    host.sh("if systemctl start web; then exit 1; fi")
    wait_shown(host, HOLDER, "9000")
    host.sh("ip link set uplink mtu 9000")
    assert host.wait_address() == ADDRESS


@second_tier
def test_shutdown_while_a_service_waits(host):
    host.write_configuration(FIXED)
    host.add_service()
    host.cut_power()
    host.boot(carrier=False)
    wait_for(lambda: is_running(host), 60, "the end of the boot")
    host.shut_down()


def test_mistakes_fail(host):
    host.configure(RANGE)
    host.sh("mkdir /etc/netclaim/run; echo 'spec: {devises: {}}' >/etc/netclaim/run/bad.yaml")
    claim = {
        "spec": {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "x"}}]}}
    }
    host.path("/etc/netclaim/run/odd.yaml").write_text(
        json.dumps(claim | {"kind": "ResourceClaim"})
    )
    host.sh("touch /etc/netclaim/run/dns.yml; ip netns add dns; ip -n dns link add own type bridge")
    for name, instance, cause in (
        ("zero", "dns", "there is no file /etc/netclaim/run/dns.yaml"),
        ("one", "bad", "bad.yaml"),
        ("two", "two:lna", 'no network "lna"'),
        ("three", "odd", 'no network "x"'),
    ):
        add_released_service(host, name, instance)
        host.sh(f"if systemctl start {name}; then exit 1; fi")
        wait_state(host, f"netclaim@{instance}", "failed")
        wait_shown(host, f"netclaim@{instance}", cause)
    host.sh("ip -n dns link show own")  # the namespace of that name is another program's


def test_stop_ends_the_wait(host):
    host.configure(FIXED)
    host.add_service()
    host.lan.set_carrier(False)
    host.sh("systemctl start --no-block web")
    wait_shown(host, HOLDER, "carrier")
    first = host.node.show(HOLDER, "InvocationID")
    host.sh("systemctl stop web; systemctl start --no-block web")
    wait_state(host, "netclaim.owner@web", "active")

    def waits_again():
        """The journal still shows the first wait, and a stop during ExecStartPre fails a unit."""
        is_new = host.node.show(HOLDER, "InvocationID") not in (first, "")
        return is_new and "carrier" in host.node.show(HOLDER, "StatusText")

    wait_for(waits_again, 60, "the second wait")
    assert "web.service" in host.sh("systemctl list-jobs")
    host.sh("systemctl stop web")
    wait_state(host, HOLDER, "inactive")
    wait_idle(host)


def test_container_keeps_its_network(host):
    """Any process in the namespace is what a container is to the unit."""
    holder = "netclaim@lan"
    host.configure(FIXED)
    owner = "[Unit]\nWants=netclaim.owner@%N.service\n"
    add_unit(host, "web", RELEASED_RECIPE.format("lan") + owner)
    host.sh(f"systemctl enable --now {holder}")
    host.sh("systemd-run -u box -p Type=exec -p NetworkNamespacePath=/run/netns/lan sleep infinity")
    ping = f"nsenter -t {host.node.show('box', 'MainPID')} -n ping -c 1 {ROUTER}"

    host.sh("systemctl disable netclaim@lan; systemctl start web; systemctl stop web")
    wait_state(host, "netclaim.owner@web", "inactive")
    wait_idle(host)
    host.sh(ping)

    pid = host.node.show(holder, "MainPID")
    host.sh(f"kill -KILL {pid}")
    wait_for(lambda: host.node.show(holder, "MainPID") not in (pid, "0"), 30, "the restart")
    wait_state(host, holder, "active")
    host.sh(f"{ping}; systemctl restart {holder}; {ping}; systemctl stop {holder}")
    assert host.sh("ip netns") == "" and not host.lan.answers(ADDRESS)


RESTARTS = {
    "at once": "systemctl restart netclaim.target; systemctl restart netclaim@lan",
    "killed without statd": """systemctl stop netclaim-statd
        systemctl kill --kill-whom=main --signal=KILL netclaim@lan
        systemctl start netclaim-statd""",
}


@pytest.mark.parametrize("how", RESTARTS)
def test_container_gets_a_changed_address(host, how):
    """A new statd does not have the namespace until netclaim-run passes it again."""
    closed = {"antiSpoofing": True, "ingress": [{"from": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]}
    host.configure(FIXED | closed)
    host.sh("systemctl start netclaim@lan")
    host.sh("systemd-run -u box -p Type=exec -p NetworkNamespacePath=/run/netns/lan sleep infinity")
    host.write_configuration(FIXED | closed | {"address": "192.168.1.54/24"})
    host.sh(RESTARTS[how])
    wait_for(lambda: host.address("box") == "192.168.1.54", 60, host.journal)
    wait_state(host, "netclaim@lan", "active")
    wait_for(lambda: host.lan.answers("192.168.1.54", host.lan.client), 5, "the client's answer")
    assert not host.lan.answers(ADDRESS)


def test_interface_ends_and_restarts_with_its_service(host):
    host.configure(FIXED)
    host.add_service()
    host.sh("systemctl start web")
    assert host.wait_address() == ADDRESS

    host.configure(FIXED | {"address": "192.168.1.54/24"})
    host.sh("systemctl restart web")
    assert host.wait_address() == "192.168.1.54"

    host.sh("systemctl stop web")
    wait_state(host, HOLDER, "inactive")
    assert not host.lan.answers("192.168.1.54")
    assert json.loads(host.sh("statctl -o json allocations"))["allocations"] == []

    host.sh("systemctl start web; systemctl kill --signal=KILL web")
    wait_state(host, HOLDER, "inactive")

    host.sh("systemctl start netclaim@lan")  # for a container
    wait_idle(host)
    assert host.lan.answers("192.168.1.54")
    assert "unset environment variable" not in host.node.journal()


def begin_endless_check(host, namespace):
    """netnsd checks an interface with a child that is in the namespace for a quarter of a second.
    This child of netnsd's control group stays there."""
    group = host.node.show("netclaim-netnsd", "ControlGroup")
    host.sh(f"""echo $$ >/sys/fs/cgroup{group}/cgroup.procs
        exec nsenter --net=/run/netns/{namespace} setsid --fork sleep infinity &>/dev/null""")


def test_check_of_an_interface_is_not_taken_for_a_container(host):
    host.configure(FIXED)
    host.add_service()
    host.sh("systemctl start web")

    host.configure(FIXED | {"address": "192.168.1.54/24"})
    begin_endless_check(host, "web:lan")
    first = host.path("/run/netns/web:lan").stat().st_ino
    host.sh("systemctl restart web")
    assert host.wait_address() == "192.168.1.54"
    assert host.path("/run/netns/web:lan").stat().st_ino != first

    begin_endless_check(host, "web:lan")
    host.sh("systemctl stop web")
    wait_state(host, HOLDER, "inactive")
    assert not host.lan.answers("192.168.1.54")


@second_tier
def test_service_that_crashes_is_restarted(host):
    host.configure(FIXED)
    host.add_service()
    host.sh("mkdir /etc/systemd/system/web.service.d")
    host.path("/etc/systemd/system/web.service.d/r.conf").write_text("[Service]\nRestart=always\n")
    host.sh("systemctl daemon-reload; systemctl start web")
    for _ in range(2):
        pid = host.node.show("web", "MainPID")
        host.sh("systemctl kill --signal=KILL web")
        wait_for(lambda p=pid: host.node.show("web", "MainPID") not in (p, "0"), 30, "the restart")
        assert host.wait_address() == ADDRESS


@second_tier
def test_shared_interface_ends_with_its_last_service(host):
    host.configure(FIXED)
    for name in "one", "two":
        owner = "[Unit]\nWants=netclaim.owner@%N.service\n"
        add_unit(host, name, RELEASED_RECIPE.format("shop:lan") + owner)
    host.sh("systemctl start one two")
    pid = host.node.show("two", "MainPID")
    host.sh("systemctl restart one; systemctl stop one")
    wait_idle(host)
    assert host.node.show("two", "MainPID") == pid and host.lan.answers(ADDRESS)
    host.sh("systemctl stop two")
    wait_state(host, "netclaim@shop:lan", "inactive")
    assert not host.lan.answers(ADDRESS)


# --- routes and names ----------------------------------------------------------------------------

NAMES = ("--host-record=nas.example,192.168.1.1", "--local=/example/")


def use_stub_resolver(host, upstream):
    """Writes the files of systemd-resolved, and replaces earlier ones as it does."""
    host.sh(f"""mkdir -p /run/systemd/resolve; cd /run/systemd/resolve
        echo nameserver {upstream} >new; mv new resolv.conf
        printf 'nameserver 127.0.0.53\\nsearch example\\n' >new; mv new stub-resolv.conf
        [ -L /etc/resolv.conf ] || ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
        """)


@pytest.mark.parametrize(
    "network, upstream",
    [
        pytest.param(DHCP, "192.168.1.99", id="lease"),
        pytest.param(RANGE, ROUTER, id="host", marks=second_tier),
        pytest.param(
            RANGE | {"dnsServers": [OUTSIDE]}, "192.168.1.99", id="network", marks=second_tier
        ),
    ],
)
def test_other_subnets_and_names_beside_a_stub_resolver(host, network, upstream):
    host.lan.serve(*NAMES)
    use_stub_resolver(host, upstream)
    host.configure(network)
    host.add_service()
    host.sh("systemctl start web")
    user = "setpriv --reuid=65534"
    command = f"getent hosts nas && ping -c 1 {CLIENT}"
    host.sh("""systemd-run --unit=command -p Type=notify netclaim-run --network lan -- \
        sh -c 'touch /run/begun; sleep infinity'""")
    wait_for(host.path("/run/begun").exists, 10, "the command")

    use_stub_resolver(host, upstream)
    child = f"$(pgrep -P {host.node.show('command', 'MainPID')})"
    host.sh(f"nsenter -t {child} -m -n sh -c '{user} {command}'")
    host.sh(f"nsenter -t {host.node.show('web', 'MainPID')} -m -n sh -c '{user} {command}'")
    assert "127.0.0.53" in host.sh("cat /etc/resolv.conf")


@pytest.mark.parametrize("has_stub", [True, pytest.param(False, marks=second_tier)])
def test_service_gets_the_servers_that_the_host_learns_later(host, has_stub):
    host.lan.serve(*NAMES)
    if has_stub:
        use_stub_resolver(host, "127.0.0.1")
    else:
        host.sh("rm -f /etc/resolv.conf; touch /etc/resolv.conf")
    host.configure(RANGE)
    host.add_service()
    host.sh("systemctl start web")
    ask = f"nsenter -t {host.node.show('web', 'MainPID')} -m -n getent hosts nas.example"
    assert host.sh(ask, check=False) == ""
    if has_stub:
        use_stub_resolver(host, ROUTER)
    else:
        host.sh(f"echo nameserver {ROUTER} >/etc/resolv.conf")
    wait_for(lambda: ROUTER in host.sh(ask, check=False), 10, "the name's address")


@second_tier
def test_configured_default_route_wins(host):
    other = {"name": "first", "address": "192.168.1.60/24", "gateway": "192.168.1.2"}
    fallback, none = ({"interface": {"defaultRoute": mode}} for mode in ("Fallback", "None"))
    run = "netclaim-run --network first --network lan --"
    host.configure(FIXED | {"parameters": fallback}, other)
    assert "via 192.168.1.1 dev net2" in host.sh(f"{run} ip route get {CLIENT}")
    for name in "first", "lan":
        request = {"name": "nic", "exactly": {"deviceClassName": name}}
        claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
        claim |= {"metadata": {"name": name}, "spec": {"devices": {"requests": [request]}}}
        host.path(f"/root/{name}.json").write_text(json.dumps(claim))
    for names in ("first", "lan"), ("lan", "first"):
        claims = " ".join(f"--claim /root/{name}.json" for name in names)
        assert "via 192.168.1.1 " in host.sh(f"netclaim-run {claims} -- ip route get {CLIENT}")
    host.configure(FIXED, other | {"parameters": none})
    assert "net1" not in host.sh(f"{run} ip route show default")
    host.sh(f"{run} ping -c 1 {CLIENT}")


@second_tier
def test_statd_starts_in_systemd_nspawn(host):
    """There the file exists that systemd creates for a unit with its own root directory."""
    host.sh("mkdir -p /run/host; cp /etc/os-release /run/host/os-release")
    host.configure(FIXED)
    host.sh(f"netclaim-run --wait=5 --network lan -- ping -c 1 {ROUTER}")


# --- the package ---------------------------------------------------------------------------------


@second_tier
def test_purge_leaves_nothing_on_the_lan():
    with debian_hosts.booted() as host:
        host.configure(RANGE | {"hostAccess": True})
        host.add_service("web")
        add_released_service(host, "old")
        host.sh("""systemctl start web old netclaim@lan
            systemd-run -p NetworkNamespacePath=/run/netns/lan sleep infinity
            systemd-run -p Type=notify netclaim-run --network lan -- sleep infinity""")
        addresses = re.findall(r"192\.168\.1\.\d+", host.sh("statctl allocations"))
        host.sh("dpkg --no-triggers --remove netclaim")
        assert [host.lan.answers(address) for address in addresses] == [True] * 4
        host.sh("systemctl stop netclaim@old:lan; dpkg --no-triggers --purge netclaim")
        assert not any(host.lan.answers(address) for address in addresses)
        assert host.sh("ip netns") == "" and "nchost" not in host.sh("ip link")
        assert state(host, "web") == "inactive"
