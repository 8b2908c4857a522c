# SPDX-License-Identifier: Apache-2.0
"""Lets a daemon meet a kernel that was built without an option.

A preloaded library misspells a name in the daemon's netlink requests, or changes an address family.
So the real kernel gives its own answer for a thing that it does not know.
"""

import subprocess

SHIM = r"""
#define _GNU_SOURCE
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static void misspell(const void *data, size_t len)
{
	char *found;

	while (*NAME && (found = memmem(data, len, NAME, sizeof(NAME))))
		*found = 'x';
}

ssize_t sendto(int fd, const void *data, size_t len, int flags, __CONST_SOCKADDR_ARG to,
	socklen_t n)
{
	misspell(data, len);
	return syscall(SYS_sendto, fd, data, len, flags, to.__sockaddr__, n);
}

ssize_t send(int fd, const void *data, size_t len, int flags)
{
	return sendto(fd, data, len, flags, NULL, 0);
}

ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
	if (m->msg_namelen > 0 && ((struct sockaddr *)m->msg_name)->sa_family == AF_NETLINK)
		misspell(m->msg_iov[0].iov_base, m->msg_iov[0].iov_len);
	return syscall(SYS_sendmsg, fd, m, flags);
}

int socket(int family, int type, int protocol)
{
	return syscall(SYS_socket, family == FAMILY ? AF_MAX + 1 : family, type, protocol);
}
"""


def without(directory, name="", family=-1):
    """The words before a command. name: of a kind of link, an expression of nftables or the like.
    family: of sockets."""
    shim = directory / "shim.so"
    settings = f'-DNAME="{name}"', f"-DFAMILY={int(family)}"
    argv = ["cc", "-shared", "-fPIC", "-xc", *settings, "-o", shim, "-"]
    subprocess.run(argv, input=SHIM.encode(), check=True)
    return "env", f"LD_PRELOAD={shim}", "ASAN_OPTIONS=verify_asan_link_order=0"


def restart_without(node, daemon, name):
    """Restarts this daemon of a node_builder.Node."""
    usual = node.via_of
    node.kill(daemon)
    node.wait_peer(daemon, "missing")
    node.via_of = lambda started: (*usual(started), *without(node.directory, name))
    node.start_daemon(daemon)
    node.via_of = usual
    node.wait_ready()
