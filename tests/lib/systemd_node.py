# SPDX-License-Identifier: Apache-2.0
"""A node under systemd: this machine's systemd as process 1 of namespaces of its own. Its root directory is this machine's
with a tmpfs on top, where netclaim is installed; nothing that runs there changes this machine.

    node = SystemdNode(directory, installed)  # installed: the DESTDIR of `make install`
    node.run("systemctl", "start", "netclaim.target")
    node.close()
"""
import contextlib
import json
import os
import subprocess

import netclaim as nc
import procs as procs_module
from procs import ROOT, wait_for

# A control group of its own, so that nothing is left of those that systemd creates.
OUTSIDE = r"""
mount --make-rprivate /
mount -t cgroup2 cgroup2 "$0/cgroup"
group=$0/cgroup/netclaim-test-$$
mkdir "$group"
echo $$ >"$group/cgroup.procs"
status=0
unshare --cgroup --pid --ipc --uts --mount --fork --kill-child sh -ec "$INSIDE" "$0" "$@" || status=$?
echo $$ >"$0/cgroup/cgroup.procs"
find "$group" -depth -type d -exec rmdir {} +
exit $status
"""

# Of this machine's services only the journal runs: others would configure its kernel.
INSIDE = r"""
root=$0/root
disk=$0/disk
[ -n "$KEEPS_DISK" ] || mount -t tmpfs -o mode=755 tmpfs "$disk"
first_boot=$([ -d "$disk/upper" ] || echo yes)
mkdir -p -m 755 "$disk/upper"
# volatile: or each boot's end would wait for all unwritten data of this machine
mount -t overlay -o "lowerdir=$SYSTEM,upperdir=$disk/upper,workdir=$(mktemp -d -p "$disk"),index=off,volatile" overlay "$root"
if [ -n "$first_boot" ]; then
	rm -rf "$root"/etc/systemd/system/* "$root/etc/fstab"
	rm -f "$root/usr/sbin/policy-rc.d" # may forbid starting services
	rm -f "$root/var/lib/man-db/auto-update" # or dpkg has all manual pages of this machine indexed
	find "$root"/usr/lib/systemd/system/*.wants ! -type d ! -name 'systemd-journald*' -delete
	cp -a "$0/installed/." "$root"
fi
for directory in run tmp dev; do mount -t tmpfs -o mode=755 tmpfs "$root/$directory"; done
for project; do
	mkdir -p "$root$project"
	mount --bind "$project" "$root$project"
done
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mkdir "$root/dev/pts" "$root/dev/shm" "$root/run/old"
ln -s pts/ptmx "$root/dev/ptmx"
for device in null zero full random urandom tty; do cp -a "/dev/$device" "$root/dev/"; done
ip link set lo up
cd "$root"
pivot_root . run/old
umount -l run/old
mount --make-rshared / # as on a node
exec env -i container=netclaim PATH=/usr/sbin:/usr/bin:/sbin:/bin \
	/usr/lib/systemd/systemd --unit="$TARGET" --log-target=journal >/dev/null 2>&1
"""


def configure(etc):
    """Without a cluster, by the options in /etc/default/netclaim, so that all daemons start."""
    # draplugind does not exit while there is no kubelet
    spec = {**nc.DUMMY_CONFIG["spec"], "draRegistrationMaxAttempts": 1000}
    (etc / "netclaim/config.yaml").write_text(json.dumps({**nc.DUMMY_CONFIG, "spec": spec}))
    options = etc / "default/netclaim"
    text = options.read_text()
    assert '#STATD_OPTIONS="--config' in text
    options.write_text(text.replace('#STATD_OPTIONS="--config', 'STATD_OPTIONS="--config'))


class SystemdNode:
    def __init__(self, directory, system="/", netns=None, keeps_disk=False):
        """directory/installed: the files of netclaim. system: the root directory of the operating system.
        netns: the node's network namespace, by default a new one.
        keeps_disk: the next node in this directory has this one's files. It starts its enabled units, and they are not waited for."""
        for name in ("cgroup", "disk", "root"):
            (directory / name).mkdir(exist_ok=True)
        argv = ["unshare", "--mount", *([] if netns else ["--net"]), "sh", "-ec", OUTSIDE, directory, ROOT, procs_module.BUILD]
        settings = {"SYSTEM": str(system), "KEEPS_DISK": "yes" if keeps_disk else "",
                    "TARGET": "multi-user.target" if keeps_disk else "basic.target"}
        self.outside = subprocess.Popen(  # pylint: disable=consider-using-with
            netns.inside(*argv) if netns else argv, env={**os.environ, "INSIDE": INSIDE, **settings}, start_new_session=True)
        self.pid = wait_for(self._first_process, 10, "systemd")
        question, answer = (["is-active", "basic.target"], "active\n") if keeps_disk else (["is-system-running"], "running\n")
        try:
            wait_for(lambda: self.run("systemctl", *question, check=False) == answer, 30, "the node's being up")
        except BaseException:
            self.close()
            raise

    def _first_process(self):
        assert self.outside.poll() is None, "the node ended"
        for child in procs_module.children_of(self.outside.pid):
            for first in procs_module.children_of(child):
                with contextlib.suppress(FileNotFoundError):  # a command that has ended
                    if os.readlink(f"/proc/{first}/exe").endswith("/systemd"):
                        return first
        return None

    def command(self, *argv):
        return ["nsenter", "-t", str(self.pid), "-m", "-u", "-i", "-n", "-p", "-C", "-r", "-w", "--", *map(str, argv)]

    def run(self, *argv, check=True, stdin=None):
        """Runs a program on the node and returns its output."""
        done = subprocess.run(self.command(*argv), input=stdin, capture_output=True, text=True, check=False)
        assert done.returncode == 0 or not check, f"{argv}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def show(self, unit, name):
        """A property of a unit."""
        return self.run("systemctl", "show", "--value", f"--property={name}", unit).strip()

    def status(self):
        return json.loads(self.run("statctl", "-o", "json", "status", check=False) or "{}")

    def journal(self):
        return self.run("journalctl", "--no-pager", "-o", "short-monotonic", check=False)

    def close(self):
        """As a power failure. Leaves nothing."""
        if self.outside.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, 9)
        self.outside.wait(30)
