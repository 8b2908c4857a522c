# SPDX-License-Identifier: Apache-2.0
"""Makes the clocks of a daemon jump, by a library that stands before the C library."""

import mmap
import struct
import subprocess

LIBRARY = r"""
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static const long *jump; /* of the wall clock, and of the others */
__attribute__((constructor)) static void begin(void)
{
	int fd = open(getenv("CLOCK_JUMP"), O_RDONLY);
	jump = mmap(NULL, 2 * sizeof(*jump), PROT_READ, MAP_SHARED, fd, 0);
}
int clock_gettime(clockid_t id, struct timespec *now)
{
	int r = (int)syscall(SYS_clock_gettime, id, now);
	now->tv_sec += jump[id != CLOCK_REALTIME && id != CLOCK_REALTIME_COARSE];
	return r;
}
time_t time(time_t *ret)
{
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	if (ret)
		*ret = now.tv_sec;
	return now.tv_sec;
}
"""


class Clock:
    """Of each process that is started with its environment."""

    def __init__(self, directory):
        source, library, jump = (directory / name for name in ("clock.c", "clock.so", "clock.jump"))
        source.write_text(LIBRARY)
        subprocess.run(
            ["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, source], check=True
        )
        jump.write_bytes(bytes(16))
        self.environment = {"LD_PRELOAD": str(library), "CLOCK_JUMP": str(jump)}
        with open(jump, "r+b") as file:
            self.memory = mmap.mmap(file.fileno(), 16)

    def jump(self, seconds):
        """From the time that it is."""
        self.memory[:8] = struct.pack("q", seconds)

    def let_pass(self, seconds):
        """Since the start, by all clocks but that."""
        self.memory[8:] = struct.pack("q", seconds)
