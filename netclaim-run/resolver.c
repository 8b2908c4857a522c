/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/resolver.h"

#include <string.h>

#define HOST_FILE "/etc/resolv.conf"
#define MAX_LINES 256 /* of a file; the rest is ignored, as is a longer line */
#define MAX_LINE  2048

/* Where local resolvers list the servers that they ask. */
static const char *const upstream_files[] = {
	"/run/systemd/resolve/resolv.conf", "/run/NetworkManager/no-stub-resolv.conf"};

static bool has_keyword(const char *line, const char *keyword)
{
	const size_t len = strlen(keyword);

	return strncmp(line, keyword, len) == 0 && (line[len] == ' ' || line[len] == '\t');
}

/* After % comes the name of one of the host's interfaces. */
static bool is_local(const char *server)
{
	return str_has_prefix(server, "127.") || str_equal(server, "::1") ||
	       str_equal(server, "0.0.0.0") || strchr(server, '%');
}

static void read_line(const char *line, struct resolver_file *to)
{
	char server[64];

	if (has_keyword(line, "search") || has_keyword(line, "domain") ||
		has_keyword(line, "options"))
		strlist_add(&to->settings, line);
	if (!has_keyword(line, "nameserver") || sscanf(line, "nameserver %63s", server) != 1)
		return;
	if (is_local(server))
		to->has_local_server = true;
	else
		strlist_add(&to->servers, server);
}

struct resolver_file resolver_file_read(FILE *stream)
{
	struct resolver_file file = {};
	bool is_continued = false;
	char line[MAX_LINE];

	for (int n = 0; n < MAX_LINES && fgets(line, sizeof(line), stream); n++) {
		const bool is_ended = strchr(line, '\n') || feof(stream);

		line[strcspn(line, "\n")] = '\0';
		if (is_ended && !is_continued)
			read_line(line, &file);
		is_continued = !is_ended;
	}
	return file;
}

static struct resolver_file read_resolver_file(const char *path)
{
	FILE *stream = fopen(path, "re");
	struct resolver_file file = {};

	if (stream) {
		file = resolver_file_read(stream);
		(void)fclose(stream);
	}
	return file;
}

void resolver_file_fini(struct resolver_file *file)
{
	strlist_fini(&file->servers);
	strlist_fini(&file->settings);
}

void resolver_compose(const struct strlist *servers, struct buf *to)
{
	struct resolver_file host = read_resolver_file(HOST_FILE);
	cleanup_strlist struct strlist chosen = {};

	strlist_add_all(&chosen, servers);
	if (chosen.n == 0 && host.has_local_server)
		strlist_add_all(&chosen, &host.servers);
	for (size_t i = 0; i < ARRAY_SIZE(upstream_files) && chosen.n + host.servers.n == 0;
		i++) {
		struct resolver_file upstream = read_resolver_file(upstream_files[i]);

		strlist_add_all(&chosen, &upstream.servers);
		resolver_file_fini(&upstream);
	}
	for (size_t i = 0; chosen.n > 0 && i < host.settings.n; i++)
		buf_printf(to, "%s\n", host.settings.v[i]);
	for (size_t i = 0; i < chosen.n; i++)
		buf_printf(to, "nameserver %s\n", chosen.v[i]);
	resolver_file_fini(&host);
}
