# SPDX-License-Identifier: Apache-2.0
"""Five web servers on a Host, set up as docs/host.md says, and the boots that they must survive.

After the setup the tests only read on the host, apart from editing config.yaml before a reboot.
"""

import dataclasses
import random
import socket
import time

from booted_host import DHCP, FIXED, PAGE, RANGE, configuration, service_recipe
from procs import wait_for

SERVICES = {"web": "lan", "wiki": "lan", "git": "lan", "cam": "dynamic", "dns": "fixed"}
WITHOUT_DHCP = [name for name, network in SERVICES.items() if network != "dynamic"]
DEFAULT_ROUTE = {"parameters": {"interface": {"defaultRoute": "Fallback"}}}
NETWORKS = RANGE, DHCP | {"name": "dynamic"}, FIXED | {"name": "fixed"}
CONFIGURATION = configuration(*(network | DEFAULT_ROUTE for network in NETWORKS))
TYPING_ERRORS = {
    "field": CONFIGURATION.replace('"range"', '"rangge"'),
    "value": CONFIGURATION.replace("192.168.1.53", "192.168.1.530"),
    "syntax": CONFIGURATION.replace("]", ""),
}
# A carrier or a server that is this many seconds late comes only after multi-user.target.
LATE = 10

# The kernel answers a ping even if the service has not started. So each serves its name.
WEB_SERVER = """mkdir -p /srv/{name} /etc/systemd/system/{name}.service.d
echo {name} >/srv/{name}/index.html
cat >/etc/systemd/system/{name}.service.d/program.conf <<END
[Service]
ExecStart=
ExecStart=/bin/busybox httpd -f -h /srv/{name}
END
"""


@dataclasses.dataclass
class Boot:
    """Times are seconds after the start of the host's services."""

    after_power_cut: bool = False  # or else after a shutdown
    typing_error: str | None = None
    carrier_at: float | None = None  # None: it is there from the start
    dhcp_at: float | None = None
    failed_attempt: float | None = None  # how long a boot before this one had power


def seeded_boots(seed, count):
    """Each kind of trouble occurs, in any combination. systemd's default timeout is 90 seconds."""
    chance = random.Random(seed)

    def spread(values):
        return chance.sample([*values, *[None] * (count - len(values))], count)

    def times(number, longest):
        return [round(chance.uniform(0, longest), 2) for _ in range(number)]

    columns = (
        map(bool, spread([True] * (count * 3 // 5))),
        spread([*TYPING_ERRORS] * 2),
        spread([100, LATE, *times(count // 4, LATE)]),
        spread([70, LATE, *times(count // 4, LATE)]),
        spread(times(count // 4, 1)),
    )
    return [Boot(*row) for row in zip(*columns, strict=True)]


class FiveServices:
    def __init__(self, host, page=PAGE):
        self.host, self.lan = host, host.lan
        self.lan.serve()
        self.write_configuration(CONFIGURATION)
        host.sh("systemctl restart netclaim.target")
        for name, network in SERVICES.items():
            host.sh(WEB_SERVER.format(name=name) + service_recipe(name, network, page))
        host.sh("systemctl daemon-reload")
        host.flush_disk()
        # One by one: a boot starts them in another order.
        self.first = {}
        for name in SERVICES:
            host.start(name)
            address = host.wait_address(name, host.SECONDS_TO_ANSWER)
            self.first[name] = address, wait_for(lambda at=address: self.lan.mac_at(at), 5, name)
        self.wait_for_answers()

    def write_configuration(self, text):
        file = "/etc/netclaim/config.yaml"
        self.host.sh(f"cat >{file} <<'END'\n{text}\nEND\nsync {file}")
        self.configuration = text

    def name_at(self, address):
        """The page that the client behind the router gets there, or None."""
        with self.lan.client.entered():
            connection = socket.socket()
        with connection, connection.makefile() as reply:
            connection.settimeout(2)
            try:
                connection.connect((address, 80))
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                return reply.read().rpartition("\n\n")[2].strip()
            except OSError:
                return None

    def wait_for_answers(self, names=SERVICES):
        """Each service answers at its first IP and MAC address, and never at another's."""
        deadline = self.host.SECONDS_TO_ANSWER
        for name in names:
            address, mac = self.first[name]
            what = f"an answer of {name} at {address}"
            page = wait_for(lambda at=address: self.name_at(at), deadline, what)
            assert page == name, f"{page} has {address}, the address of {name}"
            assert wait_for(lambda at=address: self.lan.mac_at(at), 5, what) == mac, name

    def check_status(self):
        """netclaim and systemd report what the LAN sees."""
        rows = self.host.sh("statctl allocations").splitlines()[1:]
        assert len(rows) == len(SERVICES), rows
        for name, (address, _) in self.first.items():
            wanted = f" netclaim-run/{name} ", f" {address}/", " attached "
            assert any(all(text in row for text in wanted) for row in rows), (name, rows)
        assert self.host.sh("systemctl --failed --no-legend") == ""

    def wait_for_boot(self):
        def is_reached():
            return self.host.sh("systemctl is-active multi-user.target", check=False) == "active\n"

        wait_for(is_reached, self.host.SECONDS_TO_ANSWER, "multi-user.target")

    def reboot(self, boot):
        print(boot, flush=True)
        text = TYPING_ERRORS.get(boot.typing_error, CONFIGURATION)
        if text != self.configuration:
            self.write_configuration(text)
        if boot.after_power_cut:
            self.host.cut_power()
        else:
            self.host.shut_down()
        if boot.failed_attempt is not None:
            self.host.boot()
            time.sleep(boot.failed_attempt)
            self.host.cut_power()
        if boot.dhcp_at is not None:
            self.lan.stop_serving()

        self.host.boot(carrier=boot.carrier_at is None)
        started = time.monotonic()

        def delay_until(seconds):
            if seconds >= LATE:
                self.wait_for_boot()
            time.sleep(max(0, started + seconds - time.monotonic()))

        if boot.carrier_at is not None:
            delay_until(boot.carrier_at)
            self.host.set_carrier(True)
        if boot.dhcp_at is not None:
            if boot.dhcp_at >= LATE:
                self.wait_for_answers(WITHOUT_DHCP)
            delay_until(boot.dhcp_at)
            self.lan.serve()
        complete = time.monotonic()
        self.wait_for_answers()
        print(f"all answer {time.monotonic() - complete:.1f} s after the LAN", flush=True)
        self.wait_for_boot()
        self.check_status()
