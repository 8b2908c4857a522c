/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts that all daemons share.
 *
 * systemd's side consists of three small protocols, implemented here without its library:
 * datagrams of assignments to $NOTIFY_SOCKET (sd_notify(3)), descriptors from 3 on, with their
 * number in LISTEN_FDS and their names in LISTEN_FDNAMES (sd_listen_fds(3)), and a ping after
 * half of WATCHDOG_USEC (sd_watchdog_enabled(3)). daemon_begin() reads these variables once and
 * unsets them, so that no child uses them. They belong to the process, hence the one static
 * object.
 *
 * Signals: the first SIGTERM or SIGINT calls the daemon's stop(), which closes its handles.
 * From then on our own handles no longer keep the loop alive: uv_run() returns when the
 * daemon's handles are closed, and ours are closed last. Until then a second signal is still
 * handled, and the watchdog still pinged, because completing the running work may take longer
 * than its period.
 *
 * Memory that is freed between blocks in use stays with the process until malloc_trim(). A daemon calls it here only, when the
 * loop has done some work and then rests. Apart from that and the watchdog there is no timer: an idle daemon does not wake up.
 */
#include "common/base/daemon.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <malloc.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "common/base/log.h"
#include "common/base/util.h"

#define LISTEN_FDS_START 3
#define LISTEN_FDS_MAX   64 /* our units pass three */
#define STATUS_MAX       512
#define LARGE_BYTES      (128 << 10) /* an allocation */
#define TRIM_WORK_NS     1000000 /* of processor time: less work frees too little */
#define TRIM_REST_MS     250
#define TRIM_LATEST_MS   10000 /* after the work, if the loop never rests */

static struct {
	int notify_fd;
	uint64_t watchdog_ms; /* interval of our pings, 0: no watchdog */
	int n_listen_fds;
	char *listen_names; /* the value of LISTEN_FDNAMES */
} systemd = {.notify_fd = -1};

/* --- variables and sockets from systemd --------------------------------------------------- */

/* Removes a variable from the environment. Returns a copy of its value, or NULL if it was not
 * set. */
static char *take_env(const char *name)
{
	char *value = xstrdup_opt(getenv(name));

	(void)unsetenv(name);
	return value;
}

/* Whether text is our process ID; when_missing is the result if the variable was not set. */
static bool is_our_pid(const char *text, bool when_missing)
{
	int64_t pid;

	if (!text)
		return when_missing;
	return parse_i64(text, 1, INT32_MAX, &pid) == 0 && pid == getpid();
}

void daemon_find_systemd(void)
{
	cleanup_free char *path = take_env("NOTIFY_SOCKET");
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	size_t len = path ? strlen(path) : 0;
	const socklen_t to_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);

	if (len < 2 || (path[0] != '/' && path[0] != '@') || len >= sizeof(to.sun_path))
		return;
	memcpy(to.sun_path, path, len);
	if (path[0] == '@')
		to.sun_path[0] = '\0';
	systemd.notify_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	/* connect now: the confined process cannot reach sockets outside its directories.
	 * systemd keeps its end open as long as it runs. */
	if (systemd.notify_fd >= 0 &&
		connect(systemd.notify_fd, (const struct sockaddr *)&to, to_len) < 0)
		close_fd(&systemd.notify_fd);
}

static void adopt_watchdog(void)
{
	cleanup_free char *usec_text = take_env("WATCHDOG_USEC");
	cleanup_free char *pid_text = take_env("WATCHDOG_PID");
	int64_t usec;

	if (!usec_text || !is_our_pid(pid_text, true) ||
		parse_i64(usec_text, 1, INT64_MAX, &usec) < 0)
		return;
	systemd.watchdog_ms = MAX((uint64_t)usec / 2 / 1000, 1u);
}

static void adopt_listen_fds(void)
{
	cleanup_free char *n_text = take_env("LISTEN_FDS");
	cleanup_free char *pid_text = take_env("LISTEN_PID");
	cleanup_free char *names = take_env("LISTEN_FDNAMES");
	int64_t n;

	if (!n_text || !is_our_pid(pid_text, false) ||
		parse_i64(n_text, 1, LISTEN_FDS_MAX, &n) < 0)
		return;
	for (int fd = LISTEN_FDS_START; fd < LISTEN_FDS_START + n; fd++)
		(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	systemd.n_listen_fds = (int)n;
	free(systemd.listen_names);
	systemd.listen_names = take_ptr(names);
}

static int socket_option(int fd, int option)
{
	int value = -1;
	socklen_t len = sizeof(value);

	return getsockopt(fd, SOL_SOCKET, option, &value, &len) == 0 ? value : -1;
}

static bool is_listening_unix_stream(int fd)
{
	return socket_option(fd, SO_DOMAIN) == AF_UNIX &&
	       socket_option(fd, SO_TYPE) == SOCK_STREAM &&
	       socket_option(fd, SO_ACCEPTCONN) == 1;
}

/* The descriptor of this name; -1 if there is none. */
static int listen_fd_of_name(const char *name)
{
	const char *at = systemd.listen_names ? systemd.listen_names : "";
	size_t len = strlen(name);

	for (int i = 0; i < systemd.n_listen_fds; i++) {
		size_t n = strcspn(at, ":");

		if (n == len && memcmp(at, name, n) == 0)
			return LISTEN_FDS_START + i;
		at += n + (at[n] == ':');
	}
	return -1;
}

int daemon_inherited_fd(const char *name)
{
	int fd = listen_fd_of_name(name);

	if (fd < 0)
		return -1;
	if (!is_listening_unix_stream(fd)) {
		LOG(WARN, NO_FIELDS,
			"the descriptor \"%s\" from systemd is not a listening Unix stream socket and is ignored",
			name);
		return -1;
	}
	return fd;
}

/* --- notifications to systemd ------------------------------------------------------------- */

static void notify_with(const char *assignments, int flags)
{
	if (systemd.notify_fd < 0)
		return;
	if (send(systemd.notify_fd, assignments, strlen(assignments), MSG_NOSIGNAL | flags) < 0)
		LOG(DEBUG, NO_FIELDS, "cannot send %s to systemd: %s", assignments,
			strerror(errno));
}

void daemon_notify(const char *assignments)
{
	notify_with(assignments, 0);
}

void daemon_ready(struct daemon *d)
{
	if (d->ready)
		return;
	d->ready = true;
	/* may block: the one notification that must not be lost */
	notify_with("READY=1", 0);
	LOG(INFO, NO_FIELDS, "ready");
}

void daemon_status(const char *fmt, ...)
{
	char text[STATUS_MAX] = "STATUS=";
	size_t at = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	if (vsnprintf(text + at, sizeof(text) - at, fmt, ap) < 0)
		text[at] = '\0';
	va_end(ap);
	/* a newline would begin another assignment */
	str_sanitize(text);
	notify_with(text, MSG_DONTWAIT);
}

int daemon_cannot_start(const struct err *err)
{
	LOG(ERROR, NO_FIELDS, "cannot start: %s", err->message);
	daemon_status("cannot start: %s", err->message);
	return EXIT_FAILURE;
}

/* --- start -------------------------------------------------------------------------------- */

/* If one of descriptors 0, 1, 2 were closed, the next socket would get its number, and output
 * to stderr would go to a peer. */
static void open_standard_fds(void)
{
	int fd;

	do
		fd = open("/dev/null", O_RDWR);
	while (fd >= 0 && fd <= STDERR_FILENO);
	close_fd(&fd);
}

/* Returns the memory of a large message to the kernel when it is freed. By default the C
 * library raises its thresholds after the first such message and keeps as much for the next,
 * which may come hours later. The heap's end is left to on_rest(): the library adds LARGE_BYTES to
 * each growth, so with that threshold each message would grow and trim it. */
static void keep_little_memory(void)
{
	(void)mallopt(M_MMAP_THRESHOLD, LARGE_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD, 4 * LARGE_BYTES);
	(void)mallopt(M_ARENA_MAX, 1);
	/* without fast bins freed chunks are merged at once, not later in the middle of a
	 * request */
	(void)mallopt(M_MXFAST, 0);
}

void daemon_begin(const struct cli *cli, int argc, char **argv, void *options,
	const struct daemon_options *base)
{
	enum log_level level = LOG_INFO;
	int first, known;

	keep_little_memory();
	open_standard_fds();
	cli_parse(cli, argc, argv, options, &first);
	known = log_level_parse(base->log_level, &level);
	assert(known == 0);
	(void)known;
	log_init(cli->program, level);
	/* a default: code that writes files sets their modes explicitly */
	(void)umask(0027);
	daemon_find_systemd();
	adopt_watchdog();
	adopt_listen_fds();
	/* reads /dev/urandom, which the confined process cannot open */
	json_object_seed(0);
	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN); /* until daemon_init() */
}

/* --- the loop ----------------------------------------------------------------------------- */

static uv_handle_t *as_handle(void *handle)
{
	return handle;
}

static void begin_stop(struct daemon *d)
{
	d->stopping = true;
	uv_unref(as_handle(&d->sigterm));
	uv_unref(as_handle(&d->sigint));
	uv_unref(as_handle(&d->sighup));
	if (systemd.watchdog_ms)
		uv_unref(as_handle(&d->watchdog));
	notify_with("STOPPING=1", MSG_DONTWAIT);
	d->stop(d->ctx);
}

static void on_signal(uv_signal_t *handle, int signum)
{
	struct daemon *d = handle->data;

	LOG(INFO, NO_FIELDS, "%s: %s", strsignal(signum),
		d->stopping ? "ends at once" : "stopping");
	if (d->stopping)
		_exit(EXIT_FAILURE);
	begin_stop(d);
}

/* Sent when a terminal is closed, or by an administrator who expects a daemon to reload its
 * files. */
static void on_hangup(uv_signal_t *handle UNUSED, int signum)
{
	LOG(INFO, NO_FIELDS, "%s ignored: changed options and files take effect at the next start",
		strsignal(signum));
}

static void on_watchdog(uv_timer_t *handle UNUSED)
{
	notify_with("WATCHDOG=1", MSG_DONTWAIT);
}

static uint64_t processor_ns(void)
{
	struct timespec time;

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
	return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

static void on_rest(uv_timer_t *handle)
{
	struct daemon *d = handle->data;

	(void)malloc_trim(0);
	d->trimmed_ns = processor_ns();
}

/* Before the loop waits. */
static void on_iteration(uv_prepare_t *handle)
{
	struct daemon *d = handle->data;
	const uint64_t now = uv_now(d->loop);

	if (!uv_is_active(as_handle(&d->rest))) {
		if (processor_ns() - d->trimmed_ns < TRIM_WORK_NS)
			return;
		d->worked_ms = now;
	}
	if (now - d->worked_ms < TRIM_LATEST_MS)
		(void)uv_timer_start(&d->rest, on_rest, TRIM_REST_MS, 0);
}

static void watch_work(struct daemon *d)
{
	(void)uv_timer_init(d->loop, &d->rest);
	(void)uv_prepare_init(d->loop, &d->iteration);
	d->rest.data = d->iteration.data = d;
	(void)uv_prepare_start(&d->iteration, on_iteration);
	uv_unref(as_handle(&d->rest));
	uv_unref(as_handle(&d->iteration));
}

static void watch_signal(struct daemon *d, uv_signal_t *handle, uv_signal_cb on, int signum)
{
	int r = uv_signal_init(d->loop, handle);

	handle->data = d;
	if (r == 0)
		r = uv_signal_start(handle, on, signum);
	/* fails only if the limit of descriptors or the system call filter is wrong */
	assert(r == 0);
	(void)r;
}

void daemon_init(struct daemon *d, uv_loop_t *loop, void (*stop)(void *ctx), void *ctx)
{
	*d = (struct daemon){.loop = loop, .stop = stop, .ctx = ctx};
	watch_signal(d, &d->sigterm, on_signal, SIGTERM);
	watch_signal(d, &d->sigint, on_signal, SIGINT);
	watch_signal(d, &d->sighup, on_hangup, SIGHUP);
	watch_work(d);
	if (!systemd.watchdog_ms)
		return;
	(void)uv_timer_init(loop, &d->watchdog);
	(void)uv_timer_start(
		&d->watchdog, on_watchdog, systemd.watchdog_ms, systemd.watchdog_ms);
}

void daemon_stop(struct daemon *d)
{
	if (!d->stopping)
		begin_stop(d);
}

void daemon_fail(struct daemon *d)
{
	d->status = EXIT_FAILURE;
	daemon_stop(d);
}

int daemon_run(struct daemon *d)
{
	(void)uv_run(d->loop, UV_RUN_DEFAULT);
	uv_close(as_handle(&d->sigterm), NULL);
	uv_close(as_handle(&d->sigint), NULL);
	uv_close(as_handle(&d->sighup), NULL);
	uv_close(as_handle(&d->iteration), NULL);
	uv_close(as_handle(&d->rest), NULL);
	if (systemd.watchdog_ms)
		uv_close(as_handle(&d->watchdog), NULL);
	(void)uv_run(d->loop, UV_RUN_DEFAULT);
	LOG(INFO, NO_FIELDS, "stopped");
	return d->status;
}
