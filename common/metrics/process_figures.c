/* SPDX-License-Identifier: Apache-2.0 */
#include "common/metrics/process_figures.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/util.h"

#define ENTRIES_SIZE 4096
#define UNKNOWN      (-1.0)

void process_files_open(struct process_files *files)
{
	files->memory = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
	files->descriptors = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

void process_files_close(struct process_files *files)
{
	close_fd(&files->memory);
	close_fd(&files->descriptors);
}

/* proc_pid_statm(5): size and resident set, in pages. */
static void read_memory(int fd, struct process_figures *ret)
{
	const double page_size = (double)sysconf(_SC_PAGESIZE);
	char text[128] = "", *end;
	const ssize_t n = fd < 0 ? -1 : pread(fd, text, sizeof(text) - 1, 0);

	ret->virtual_bytes = ret->resident_bytes = UNKNOWN;
	if (n <= 0)
		return;
	ret->virtual_bytes = (double)strtoull(text, &end, 10) * page_size;
	ret->resident_bytes = (double)strtoull(end, NULL, 10) * page_size;
}

/* readdir(3) would need a stream, which can only be made from a new descriptor. */
static double count_entries(int dir_fd)
{
	alignas(struct dirent64) char entries[ENTRIES_SIZE];
	size_t count = 0;
	ssize_t n;

	if (dir_fd < 0 || lseek(dir_fd, 0, SEEK_SET) < 0)
		return UNKNOWN;
	while ((n = getdents64(dir_fd, entries, sizeof(entries))) > 0)
		for (ssize_t at = 0; at < n;) {
			const struct dirent64 *entry = (const void *)(entries + at);

			count += entry->d_name[0] != '.';
			at += entry->d_reclen;
		}
	return n < 0 ? UNKNOWN : (double)count;
}

static double seconds_of(struct timeval t)
{
	return (double)t.tv_sec + (double)t.tv_usec / 1e6;
}

void process_figures_read(const struct process_files *files, struct process_figures *ret)
{
	struct rusage usage;
	struct rlimit limit;

	read_memory(files->memory, ret);
	ret->open_fds = count_entries(files->descriptors);
	ret->cpu_seconds = getrusage(RUSAGE_SELF, &usage) < 0
				   ? UNKNOWN
				   : seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime);
	ret->max_fds = getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur == RLIM_INFINITY
			       ? UNKNOWN
			       : (double)limit.rlim_cur;
}
