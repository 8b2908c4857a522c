/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Step "drop" of the table: identity, capabilities and limits.
 *
 * The order matters. Locking the secure bits and emptying the bounding set need CAP_SETPCAP,
 * changing identity needs CAP_SETUID and CAP_SETGID, so the capability sets are reduced after
 * both. SECBIT_NO_SETUID_FIXUP prevents the kernel from emptying the sets when the user
 * changes, so PR_SET_KEEPCAPS is not needed. The kernel resets "dumpable" whenever credentials
 * change, so it is set last. At the end privileges_drop() reads each value back and compares
 * it, with raw system calls instead of the library that has just set them.
 *
 * NOROOT in the secure bits, the bounding set, and no_new_privs each prevent a process that
 * stays root from regaining capabilities by an exec. The first two need CAP_SETPCAP, which a
 * container or a unit with User= may withhold. The last one always works and is sufficient
 * alone (security/commoncap.c: an exec under it never adds to the permitted set).
 */
#include "common/base/privileges.h"

#include <assert.h>
#include <cap-ng.h>
#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"

/* --- capabilities ------------------------------------------------------------------------- */

/* Bit n is capability n. */
struct cap_sets {
	uint64_t permitted, effective, inheritable, ambient, bounding;
};

static uint64_t cap_bit(int cap)
{
	return UINT64_C(1) << cap;
}

static uint64_t table_caps(const struct privileges *p)
{
	uint64_t set = 0;

	for (size_t i = 0; i < p->n_caps; i++) {
		assert(p->caps[i] >= 0 && p->caps[i] <= CAP_LAST_CAP);
		set |= cap_bit(p->caps[i]);
	}
	return set;
}

/* Returns "CAP_NET_ADMIN CAP_SYS_ADMIN", or "none", for the caller to free. */
static char *format_caps(uint64_t set)
{
	struct buf b = BUF_INIT;

	for (int cap = 0; cap < 64; cap++) {
		const char *name = capng_capability_to_name((unsigned)cap);

		if (!(set & cap_bit(cap)))
			continue;
		buf_puts(&b, b.len ? " " : "");
		if (name)
			for (buf_puts(&b, "CAP_"); *name; name++)
				buf_printf(&b, "%c",
					*name >= 'a' && *name <= 'z' ? *name - 'a' + 'A'
								     : *name);
		else
			buf_printf(&b, "%d", cap);
	}
	if (b.len == 0)
		buf_puts(&b, "none");
	return buf_take(&b);
}

[[nodiscard]] static int read_caps(struct cap_sets *ret, struct err *err)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct d[_LINUX_CAPABILITY_U32S_3] = {};

	if (syscall(SYS_capget, &header, d) < 0)
		return err_errno(err, errno, "capget");
	*ret = (struct cap_sets){
		.permitted = d[0].permitted | (uint64_t)d[1].permitted << 32,
		.effective = d[0].effective | (uint64_t)d[1].effective << 32,
		.inheritable = d[0].inheritable | (uint64_t)d[1].inheritable << 32,
	};
	/* the kernel returns an error for capabilities that it does not know: there the list
	 * ends */
	for (int cap = 0; cap < 64; cap++) {
		int bounding = prctl(PR_CAPBSET_READ, cap, 0, 0, 0);

		if (bounding < 0)
			break;
		if (bounding > 0)
			ret->bounding |= cap_bit(cap);
		if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, cap, 0, 0) == 1)
			ret->ambient |= cap_bit(cap);
	}
	return 0;
}

/* --- step "drop" -------------------------------------------------------------------------- */

#define SECUREBITS                                                                             \
	(SECBIT_NOROOT | SECBIT_NOROOT_LOCKED | SECBIT_NO_SETUID_FIXUP |                       \
		SECBIT_NO_SETUID_FIXUP_LOCKED | SECBIT_KEEP_CAPS_LOCKED |                      \
		SECBIT_NO_CAP_AMBIENT_RAISE | SECBIT_NO_CAP_AMBIENT_RAISE_LOCKED)

/* The intended result of a drop, computed before it begins. */
struct goal {
	uint64_t caps;
	bool as_root;  /* started as root: set identity and groups */
	bool may_lock; /* has CAP_SETPCAP: set secure bits and bounding set */
	struct identity id;
	rlim_t max_fds;
};

[[nodiscard]] static int set_goal(const struct privileges *p, const struct identity *who, struct goal *ret,
	struct err *err)
{
	struct cap_sets now;
	uint64_t missing;

	assert(who || !p->own_user || geteuid() != 0);
	if (read_caps(&now, err) < 0)
		return -1;
	*ret = (struct goal){
		.caps = table_caps(p),
		.as_root = geteuid() == 0,
		.may_lock = now.effective & cap_bit(CAP_SETPCAP),
		.id = {.uid = geteuid(), .gid = getegid()},
		.max_fds = p->max_fds,
	};
	missing = ret->caps & ~now.permitted;
	if (missing) {
		cleanup_free char *names = format_caps(missing);

		return err_set(err, ERR_UNAVAILABLE,
			"needs %s: start it as root, or with AmbientCapabilities=%s", names,
			names);
	}
	if (!ret->as_root)
		return 0;
	ret->id = p->own_user ? *who : (struct identity){.gid = who ? who->gid : getegid()};
	if (p->own_user && ret->id.uid == 0)
		return err_set(err, ERR_INVALID,
			"would stay root: choose another user, or start it as one");
	return 0;
}

/* Keeps a lower limit that is already set; the table's limit is what the daemon may need under
 * full load. */
[[nodiscard]] static int limit_fds(struct goal *goal, struct err *err)
{
	struct rlimit now, limit;
	int probe;

	if (getrlimit(RLIMIT_NOFILE, &now) < 0)
		return err_errno(err, errno, "getrlimit");
	if (goal->max_fds == 0)
		goal->max_fds = now.rlim_max;
	if (now.rlim_max < goal->max_fds) {
		LOG(WARN, NO_FIELDS, "the limit of descriptors is %llu, but %llu may be needed",
			(unsigned long long)now.rlim_max, (unsigned long long)goal->max_fds);
		goal->max_fds = now.rlim_max;
	}
	limit = (struct rlimit){goal->max_fds, goal->max_fds};
	if (setrlimit(RLIMIT_NOFILE, &limit) < 0)
		return err_errno(err, errno, "limiting descriptors");
	/* descriptors above the limit stay open, but then no new one could be opened */
	probe = eventfd(0, EFD_CLOEXEC);
	if (probe < 0)
		return err_errno(err, errno, "opening a descriptor under the limit of %llu",
			(unsigned long long)goal->max_fds);
	close_fd(&probe);
	return 0;
}

[[nodiscard]] static int limit_resources(struct goal *goal, struct err *err)
{
	const struct rlimit none = {0, 0};

	if (limit_fds(goal, err) < 0)
		return -1;
	if (setrlimit(RLIMIT_CORE, &none) < 0)
		return err_errno(err, errno, "limiting core files");
	return 0;
}

[[nodiscard]] static int lock_capabilities(const struct goal *goal, struct err *err)
{
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return err_errno(err, errno, "PR_SET_NO_NEW_PRIVS");
	if (!goal->may_lock)
		return 0;
	if (prctl(PR_SET_SECUREBITS, SECUREBITS, 0, 0, 0) < 0)
		return err_errno(err, errno, "PR_SET_SECUREBITS");
	for (int cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
		if (!(goal->caps & cap_bit(cap)) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			return err_errno(err, errno,
				"dropping capability %d from the bounding set", cap);
	return 0;
}

[[nodiscard]] static int take_identity(const struct goal *goal, struct err *err)
{
	if (!goal->as_root)
		return 0;
	if ((goal->id.joined || getgroups(0, NULL) != 0) &&
		setgroups(goal->id.joined != 0, &goal->id.joined) < 0)
		return err_errno(err, errno, "setting supplementary groups");
	if (setresgid(goal->id.gid, goal->id.gid, goal->id.gid) < 0)
		return err_errno(err, errno, "becoming group %u", goal->id.gid);
	if (setresuid(goal->id.uid, goal->id.uid, goal->id.uid) < 0)
		return err_errno(err, errno, "becoming user %u", goal->id.uid);
	return 0;
}

/* An empty inheritable set also empties the ambient set (capabilities(7)). */
[[nodiscard]] static int take_caps(const struct privileges *p, struct err *err)
{
	capng_clear(CAPNG_SELECT_CAPS);
	for (size_t i = 0; i < p->n_caps; i++)
		if (capng_update(CAPNG_ADD, (capng_type_t)(CAPNG_EFFECTIVE | CAPNG_PERMITTED),
			    (unsigned)p->caps[i]) < 0)
			return err_set(
				err, ERR_INTERNAL, "capability %d is unknown", p->caps[i]);
	if (capng_apply(CAPNG_SELECT_CAPS) != 0)
		return err_errno(err, errno, "setting capabilities");
	return 0;
}

[[nodiscard]] static int forbid_dump(struct err *err)
{
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
		return err_errno(err, errno, "PR_SET_DUMPABLE");
	return 0;
}

/* --- verification ------------------------------------------------------------------------- */

[[nodiscard]] static int differs(struct err *err, const char *what, uint64_t is, uint64_t should)
{
	return err_set(err, ERR_INTERNAL, "%s is %llu after it was set to %llu", what,
		(unsigned long long)is, (unsigned long long)should);
}

[[nodiscard]] static int verify_set(const char *what, uint64_t is, uint64_t should, struct err *err)
{
	cleanup_free char *is_names = format_caps(is);
	cleanup_free char *should_names = format_caps(should);

	if (is == should)
		return 0;
	return err_set(err, ERR_INTERNAL, "%s capabilities are %s and should be %s", what,
		is_names, should_names);
}

[[nodiscard]] static int verify_caps(const struct goal *goal, struct err *err)
{
	struct cap_sets now;

	if (read_caps(&now, err) < 0 ||
		verify_set("permitted", now.permitted, goal->caps, err) < 0 ||
		verify_set("effective", now.effective, goal->caps, err) < 0 ||
		verify_set("inheritable", now.inheritable, 0, err) < 0 ||
		verify_set("ambient", now.ambient, 0, err) < 0)
		return -1;
	/* a container may have reduced it below the table */
	if (goal->may_lock)
		return verify_set("bounding", now.bounding & ~goal->caps, 0, err);
	return 0;
}

[[nodiscard]] static int verify_joined(gid_t joined, struct err *err)
{
	gid_t group = 0;
	const int n = getgroups(1, &group); /* more than one is an error */

	if (n != (joined != 0) || group != joined)
		return err_set(err, ERR_INTERNAL, "the process still has supplementary groups");
	return 0;
}

[[nodiscard]] static int verify_identity(const struct goal *goal, struct err *err)
{
	uid_t r, e, s;
	gid_t rg, eg, sg;

	if (getresuid(&r, &e, &s) < 0 || getresgid(&rg, &eg, &sg) < 0)
		return err_errno(err, errno, "reading the identity");
	if (r != goal->id.uid || e != goal->id.uid || s != goal->id.uid)
		return err_set(err, ERR_INTERNAL, "users are %u, %u, %u and should be %u", r, e,
			s, goal->id.uid);
	if (rg != goal->id.gid || eg != goal->id.gid || sg != goal->id.gid)
		return err_set(err, ERR_INTERNAL, "groups are %u, %u, %u and should be %u", rg,
			eg, sg, goal->id.gid);
	return goal->as_root ? verify_joined(goal->id.joined, err) : 0;
}

[[nodiscard]] static int verify_prctl(int option, const char *what, int should, struct err *err)
{
	int is = prctl(option, 0, 0, 0, 0);

	if (is < 0)
		return err_errno(err, errno, "%s", what);
	return is == should ? 0 : differs(err, what, (uint64_t)is, (uint64_t)should);
}

[[nodiscard]] static int verify_limit(int resource, const char *what, rlim_t should, struct err *err)
{
	struct rlimit now;

	if (getrlimit((__rlimit_resource_t)resource, &now) < 0)
		return err_errno(err, errno, "%s", what);
	if (now.rlim_cur != should)
		return differs(err, what, now.rlim_cur, should);
	return now.rlim_max == should ? 0 : differs(err, what, now.rlim_max, should);
}

[[nodiscard]] static int verify(const struct goal *goal, struct err *err)
{
	if (verify_identity(goal, err) < 0 || verify_caps(goal, err) < 0 ||
		verify_prctl(PR_GET_NO_NEW_PRIVS, "no_new_privs", 1, err) < 0 ||
		verify_prctl(PR_GET_DUMPABLE, "dumpable", 0, err) < 0 ||
		verify_limit(RLIMIT_NOFILE, "RLIMIT_NOFILE", goal->max_fds, err) < 0 ||
		verify_limit(RLIMIT_CORE, "RLIMIT_CORE", 0, err) < 0)
		return -1;
	if (goal->may_lock)
		return verify_prctl(PR_GET_SECUREBITS, "secure bits", SECUREBITS, err);
	return 0;
}

static void log_kept(const struct goal *goal)
{
	cleanup_free char *caps = format_caps(goal->caps);
	char uid[16], gid[16];

	(void)snprintf(uid, sizeof(uid), "%u", goal->id.uid);
	(void)snprintf(gid, sizeof(gid), "%u", goal->id.gid);
	LOG(INFO, FIELDS(F("caps", caps), F("uid", uid), F("gid", gid)), "privileges dropped");
}

int privileges_drop(const struct privileges *p, const struct identity *who, struct err *err)
{
	struct goal goal;

	if (set_goal(p, who, &goal, err) < 0 || limit_resources(&goal, err) < 0 ||
		lock_capabilities(&goal, err) < 0 || take_identity(&goal, err) < 0 ||
		take_caps(p, err) < 0 || forbid_dump(err) < 0 || verify(&goal, err) < 0)
		return err_wrap(err, "taking on the privileges of %s", p->program);
	log_kept(&goal);
	return 0;
}
