/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests of a draplugind that was taken over, to the child that writes its files. The input is requests,
 * each behind its length in two bytes. Whatever they are, files are made, replaced and removed only where
 * the driver has its own, beside those of others.
 */
#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "draplugind/tree.h"
#include "draplugind/writer.h"
#include "tests/fuzz/fuzz.h"

#define DRIVER	     "networkdriver.cilium.io"
#define MAX_REQUESTS 8

static char plugins[] = "kubelet/plugins";

static const struct place {
	const char *dir, *others, *own; /* what others have there; how the driver's files begin */
} places[] = {
	{"kubelet", "file", "plugins"},
	{"kubelet/plugins", "other", DRIVER},
	{"kubelet/plugins/" DRIVER, "other", "dra"},
	{"kubelet/plugins_registry", "other-reg.sock", DRIVER "-reg.sock"},
	{"cdi", "other.json", DRIVER "_metadata_"},
	{"outside", "file", "\n"},
};

/* Where the places are. libFuzzer's own files are where the process was, in home. */
static int top = -1, home = -1;

static void make_places(void)
{
	const char *dirs[ARRAY_SIZE(places)];

	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		dirs[i] = places[i].dir;
	top = fuzz_tree(dirs, ARRAY_SIZE(dirs));
	home = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	assert(home >= 0 && fchdir(top) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		cleanup_free char *path = xasprintf("%s/%s", places[i].dir, places[i].others);

		assert(close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) == 0);
	}
}

/* Removes what was made, which may be nothing but the driver's. */
static void check_place(const struct place *place)
{
	cleanup_close int dir = open(place->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct strlist entries = {};
	struct stat st;
	struct err err;

	assert(dir >= 0 && fstatat(dir, place->others, &st, AT_SYMLINK_NOFOLLOW) == 0);
	assert(S_ISREG(st.st_mode) && st.st_size == 0);
	assert(file_list(dir, &entries, &err) == 0);
	for (size_t i = 0; i < entries.n; i++) {
		if (strcmp(entries.v[i], place->others) == 0)
			continue;
		assert(str_has_prefix(entries.v[i], place->own));
		if (fstatat(dir, entries.v[i], &st, AT_SYMLINK_NOFOLLOW) == 0 &&
			(!S_ISDIR(st.st_mode) || strcmp(entries.v[i], "dra-device-metadata") == 0))
			assert(tree_remove(dir, entries.v[i], &err) == 0);
	}
	strlist_fini(&entries);
}

static int ask(struct writer *w, const uint8_t *request, size_t len)
{
	cleanup_free char *copy = xmemdup0(request, len);
	cleanup_close int fd = -1;
	struct err err = ERR_INIT;
	const int r = writer_carry_out(w, copy, len, &fd, &err);

	assert(r == 0 || (err.kind != ERR_NONE && err.message[0]));
	assert(fd < 0 || copy[0] == LISTEN);
	return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct writer w = {.kubelet_dir = "kubelet", .plugins_dir = plugins, .cdi = {.dir = "cdi"}, .devinfo_dir = "devinfo",
		.sysfs_root = "sys"};
	struct input in = {data, size};

	if (top < 0)
		make_places();
	assert(fchdir(top) == 0);
	assert(ask(&w, (const uint8_t *)"d" DRIVER, sizeof("d" DRIVER) - 1) == 0);
	for (int i = 0; i < MAX_REQUESTS && in.size > 2; i++) {
		const size_t len = input_byte(&in) | (size_t)input_byte(&in) << 8;
		const struct input request = input_piece(&in, len);

		if (request.size > 0)
			(void)ask(&w, request.data, request.size);
	}
	writer_end(&w);
	assert(str_equal(w.cdi.driver, DRIVER));
	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		check_place(&places[i]);
	free((char *)(uintptr_t)w.cdi.driver);
	free((char *)(uintptr_t)w.metadata.dir);
	for (int i = 0; i < FILES_SOCKETS; i++)
		free(w.sockets[i].path);
	assert(fchdir(home) == 0);
	return 0;
}
