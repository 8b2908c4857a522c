/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A name that is missing lets a pod start without a call to statd, so nothing else may look like
 * a missing name:
 *   - statd reports device and inode of its state directory, and only a directory that has these
 *     is used: not an empty one at the same path, as where a mount is missing.
 *   - The directory stays open, so that its inode number is not used again, and at each lookup
 *     the path must still lead to it.
 *   - It is trusted from when statd was ready with it: one that is new is filled until then.
 *   - Names that cannot be looked up, and a record without its directory of pods, are a problem
 *     and no answer.
 *
 * What was trusted once stays so while statd is away.
 */
#include "nrihookd/record.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "common/base/log.h"
#include "common/base/util.h"

#define PODS    "pods/"
#define UID_MAX 63 /* check_uid() */

void record_init(struct record *r, const char *path, void (*changed)(void *ctx), void *ctx)
{
	*r = (struct record){.changed = changed, .ctx = ctx, .path = path, .dir = -1};
}

void record_fini(struct record *r)
{
	close_fd(&r->dir);
}

static void set_problem(struct record *r, const char *problem)
{
	if (str_equal(r->problem, problem))
		return;
	if (*problem)
		LOG(WARN, FIELDS(F("err", problem)),
			"no use of the node's record: while statd is away, new pods wait for it");
	else
		LOG(INFO, FIELDS(F("directory", r->path)), "the node's record can be read");
	(void)snprintf(r->problem, sizeof(r->problem), "%s", problem);
	r->changed(r->ctx);
}

/* The path leads to the directory that statd reported, which is open from then on. */
[[nodiscard]] static int check_dir(struct record *r, struct err *err)
{
	cleanup_close int dir = open(r->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	if (dir < 0 || fstat(dir, &st) < 0)
		return err_errno(err, errno, "statd's state directory %s", r->path);
	if ((int64_t)st.st_dev != r->dev || (int64_t)st.st_ino != r->ino)
		return err_set(err, ERR_CONFLICT,
			"%s is not the state directory of statd: give both the same --state-dir, and the same mount of it",
			r->path);
	if (r->dir < 0)
		r->dir = take_fd(&dir);
	return 0;
}

/* Names in it can be looked up. */
[[nodiscard]] static int check_pods(const struct record *r, struct err *err)
{
	struct stat st;

	if (fstatat(r->dir, PODS ".", &st, 0) < 0)
		return err_errno(err, errno, "%s/" PODS, r->path);
	return 0;
}

/* Positive if it exists, 0 if not. */
[[nodiscard]] static int look_up(const struct record *r, const char *pod_uid, struct err *err)
{
	char name[sizeof(PODS) + UID_MAX];
	struct stat st;

	(void)snprintf(name, sizeof(name), PODS "%s", pod_uid);
	if (fstatat(r->dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
		return 1;
	if (errno != ENOENT)
		return err_errno(err, errno, "%s/" PODS, r->path);
	return check_pods(r, err);
}

void record_hello(struct record *r, const struct front_hello_result *settings)
{
	const struct rec_int *dev = &settings->state_dev, *ino = &settings->state_ino;
	struct err err = ERR_INIT;

	if (!r->reported || r->dev != dev->v || r->ino != ino->v) {
		close_fd(&r->dir);
		r->trusted = false;
	}
	r->reported = dev->set && ino->set;
	r->dev = dev->v;
	r->ino = ino->v;
	if (!r->reported)
		set_problem(r, "this statd does not report a state directory: update it");
	else if (check_dir(r, &err) < 0 || check_pods(r, &err) < 0)
		set_problem(r, err.message);
	else
		set_problem(r, "");
}

void record_ready(struct record *r)
{
	r->trusted = r->reported;
}

enum record_answer record_find(struct record *r, const char *pod_uid)
{
	struct err err = ERR_INIT;
	int found;

	if (!r->trusted)
		return RECORD_UNKNOWN;
	found = check_dir(r, &err);
	if (found == 0)
		found = look_up(r, pod_uid, &err);
	set_problem(r, found < 0 ? err.message : "");
	if (found < 0)
		return RECORD_UNKNOWN;
	return found > 0 ? RECORD_HAS : RECORD_HAS_NOT;
}
