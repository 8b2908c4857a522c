/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kubeconfigs, and what the kubelet puts into a container.
 *
 * Of a kubeconfig only three entries count: the context, and the cluster and the user that it
 * names. So only those three are decoded: an error in another does not matter here.
 *
 * What we do not do is refused and not passed over, because each of it changes who we are, whom
 * we trust or by which way we go. Running a program for a token is not for a process that may
 * start none; a file with a token does the same.
 */
#include "common/kube/kube_access.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium/utils.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/landlock.h"
#include "common/base/util.h"
#include "common/kube/kube_reader.h"
#include "common/kube/documents/manifest.h"
#include "common/record/json_member.h"
#include "common/record/rec.h"

#define MAX_PEM    (1u << 20) /* a bundle of authorities; the system's has 220 KiB */
#define MAX_BASE64 (MAX_PEM / 3 * 4 + 4)
#define MAX_TOKEN  (16u << 10)

/* --- the file's records ------------------------------------------------------------------- */

struct context {
	char *cluster, *user;
};

struct cluster {
	char *server, *ca_file, *ca_data, *tls_server_name, *proxy_url;
	struct rec_bool insecure;
};

struct user {
	char *token, *token_file, *cert_file, *cert_data, *key_file, *key_data;
};

struct kubeconfig {
	char *kind, *current_context;
};

static RECORD(rec_context, struct context, "context", NULL, "which and who",
	REC_STR(struct context, cluster, "cluster", REC_REQUIRED, 0, NULL, "its name"),
	REC_STR(struct context, user, "user", REC_OPTIONAL, 0, NULL, "its name"));

static RECORD(rec_cluster, struct cluster, "cluster", NULL, "a server",
	REC_STR(struct cluster, server, "server", REC_REQUIRED, 0, NULL, "its URL"),
	REC_STR(struct cluster, ca_file, "certificate-authority", REC_OPTIONAL, 0, NULL,
		"file of PEM certificates"),
	REC_STR(struct cluster, ca_data, "certificate-authority-data", REC_OPTIONAL, MAX_BASE64,
		NULL, "the same, in base64"),
	REC_STR(struct cluster, tls_server_name, "tls-server-name", REC_OPTIONAL, 253, NULL,
		"what the server's certificate has to name"),
	REC_STR(struct cluster, proxy_url, "proxy-url", REC_OPTIONAL, 0, NULL, "refused"),
	REC_BOOL(struct cluster, insecure, "insecure-skip-tls-verify", REC_OPTIONAL, "refused"));

static RECORD(rec_user, struct user, "user", NULL, "who we are",
	REC_STR(struct user, token, "token", REC_OPTIONAL, MAX_TOKEN, NULL, "bearer token"),
	REC_STR(struct user, token_file, "tokenFile", REC_OPTIONAL, 0, NULL, "file of one"),
	REC_STR(struct user, cert_file, "client-certificate", REC_OPTIONAL, 0, NULL,
		"file of PEM certificates"),
	REC_STR(struct user, cert_data, "client-certificate-data", REC_OPTIONAL, MAX_BASE64,
		NULL, "the same, in base64"),
	REC_STR(struct user, key_file, "client-key", REC_OPTIONAL, 0, NULL, "its key, in PEM"),
	REC_STR(struct user, key_data, "client-key-data", REC_OPTIONAL, MAX_BASE64, NULL,
		"the same, in base64"));

static RECORD(rec_kubeconfig, struct kubeconfig, "kubeconfig", NULL,
	"clusters, users, and which go together",
	REC_STR(struct kubeconfig, kind, "kind", REC_OPTIONAL, 0, NULL, "Config"),
	REC_STR(struct kubeconfig, current_context, "current-context", REC_OPTIONAL, 0, NULL,
		"the context's name"));

/* --- places in the file ------------------------------------------------------------------- */

/* Where an entry is: "clusters[1].cluster" */
struct place {
	const struct doc *doc;
	const json_t *node;
	char path[64];
};

/* "FILE:LINE: clusters[1].cluster.server: what is wrong" */
[[nodiscard]] static int refuse(const struct place *at, const char *field, struct err *err, const char *fmt,
	...) __attribute__((format(printf, 4, 5), cold));

static int refuse(
	const struct place *at, const char *field, struct err *err, const char *fmt, ...)
{
	const json_t *node = json_object_get(at->node, field);
	unsigned line = node ? doc_line(at->doc, node) : 0;
	va_list ap;

	if (line == 0)
		line = doc_line(at->doc, at->node);
	va_start(ap, fmt);
	(void)err_vset(err, ERR_INVALID, fmt, ap);
	va_end(ap);
	(void)err_wrap(err, "%s%s%s", at->path, *at->path ? "." : "", field);
	if (line == 0)
		return err_wrap(err, "%s", doc_name(at->doc));
	return err_wrap(err, "%s:%u", doc_name(at->doc), line);
}

/* --- texts -------------------------------------------------------------------------------- */

void kube_secret_free(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}

/* NULL if it is not base64, or has a NUL in it, which PEM has not. */
static char *base64_decode(const char *text)
{
	size_t len = 0;
	cleanup_free char *out = xcalloc(strlen(text) + 1, 1);
	const int rc = sodium_base642bin((unsigned char *)out, strlen(text), text, strlen(text), "\r\n", &len, NULL,
		sodium_base64_VARIANT_ORIGINAL);

	return rc == 0 && strlen(out) == len ? take_ptr(out) : NULL;
}

static bool is_pem(const char *text)
{
	return strstr(text, "-----BEGIN ") && strstr(text, "-----END ");
}

int kube_secret_read(int fd, size_t max_bytes, char **ret, struct err *err)
{
	cleanup_free char *text = NULL;
	struct stat st;
	size_t len = 0;
	ssize_t n = 0;

	*ret = NULL;
	if (fstat(fd, &st) < 0)
		return err_errno(err, errno, "fstat");
	if (!S_ISREG(st.st_mode))
		return err_set(err, ERR_INVALID, "is not a regular file");
	text = xcalloc(1, max_bytes + 2);
	while (len <= max_bytes && (n = read(fd, text + len, max_bytes + 1 - len)) > 0)
		len += (size_t)n;
	if (n < 0)
		(void)err_errno(err, errno, "reading it");
	else if (len > max_bytes)
		(void)err_set(err, ERR_INVALID, "is longer than %zu bytes", max_bytes);
	else if (strlen(text) < len)
		(void)err_set(err, ERR_INVALID, "is no text: it has a NUL byte");
	else
		*ret = xmemdup0(text, len);
	explicit_bzero(text, len);
	return *ret ? 0 : -1;
}

int kube_access_read_pem(int fd, char **ret, struct err *err)
{
	if (kube_secret_read(fd, MAX_PEM, ret, err) < 0)
		return -1;
	if (is_pem(*ret))
		return 0;
	kube_secret_free(take_ptr(*ret));
	return err_set(err, ERR_INVALID, "it contains no PEM data");
}

/* The caller wipes it. */
[[nodiscard]] static int read_file(const char *path, char **ret, struct err *err)
{
	cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);

	if (fd < 0)
		return err_errno(err, errno, "%s", path);
	if (kube_access_read_pem(fd, ret, err) < 0)
		return err_wrap(err, "%s", path);
	return 0;
}

/* Relative names are relative to the file that has them. */
static char *resolve(const struct doc *doc, const char *path)
{
	const char *slash = strrchr(doc_name(doc), '/');

	if (*path == '/' || !slash)
		return xstrdup(path);
	return xasprintf("%.*s/%s", (int)(slash - doc_name(doc)), doc_name(doc), path);
}

/* What the field "X" (a file) or "X-data" (base64, which wins) holds; NULL when there is
 * neither. An empty one counts as none. */
[[nodiscard]] static int load_pem(const struct place *at, const char *field, const char *file,
	const char *data, char **ret, char **ret_path, struct err *err)
{
	cleanup_free char *data_field = xasprintf("%s-data", field), *path = NULL;

	if (data && *data) {
		*ret = base64_decode(data);
		if (!*ret)
			return refuse(at, data_field, err, "is not base64");
		if (!is_pem(*ret))
			return refuse(at, data_field, err, "it contains no PEM data");
		return 0;
	}
	if (!file || !*file)
		return 0;
	path = resolve(at->doc, file);
	if (read_file(path, ret, err) < 0) {
		struct err why = *err;

		return refuse(at, field, err, "%s", why.message);
	}
	*ret_path = take_ptr(path);
	return 0;
}

/* --- the server --------------------------------------------------------------------------- */

/* Characters of a URL but for what has no place in this one: user, query, fragment. */
static bool is_url_text(const char *text)
{
	for (; *text; text++)
		if (*text <= ' ' || *text > '~' || strchr("@?#\"<>\\^`{|}", *text))
			return false;
	return true;
}

/* The address without its trailing slashes; NULL and what is wrong with it. One without a scheme
 * is https, as for kubectl with a certificate authority. */
static char *parse_server(const char *text, const char **ret_wrong)
{
	size_t len;

	if (strncasecmp(text, "https://", strlen("https://")) == 0) {
		text += strlen("https://");
	} else if (strstr(text, "://")) {
		*ret_wrong = "must begin with https://: anyone on the network path could read the "
			     "token and change every answer";
		return NULL;
	}
	len = strlen(text);
	while (len > 0 && text[len - 1] == '/')
		len--;
	if (len == 0 || *text == '/' || !is_url_text(text)) {
		*ret_wrong = "is not the address of a server: https://HOST:PORT";
		return NULL;
	}
	return xasprintf("https://%.*s", (int)len, text);
}

[[nodiscard]] static int take_cluster(const struct place *at, const struct cluster *c,
	struct kube_access *ret, struct err *err)
{
	const char *wrong = NULL;

	if (c->insecure.set && c->insecure.v)
		return refuse(at, "insecure-skip-tls-verify", err,
			"is not accepted, because any program could then act as the server: set certificate-authority");
	if (c->proxy_url && *c->proxy_url)
		return refuse(
			at, "proxy-url", err, "is not accepted: proxies are not supported");
	ret->server = parse_server(c->server, &wrong);
	if (!ret->server)
		return refuse(at, "server", err, "\"%.200s\" %s", c->server, wrong);
	if (c->tls_server_name && *c->tls_server_name) {
		if (!is_url_text(c->tls_server_name) || strpbrk(c->tls_server_name, "/:[]"))
			return refuse(at, "tls-server-name", err, "is no host name");
		ret->tls_server_name = xstrdup(c->tls_server_name);
	}
	return load_pem(at, "certificate-authority", c->ca_file, c->ca_data, &ret->ca,
		&ret->files[KUBE_FILE_CA], err);
}

/* --- the user ----------------------------------------------------------------------------- */

#define USE_FILE                                                                               \
	"use tokenFile, which is read again whenever it changes, or a client-certificate"
#define BE_THE_USER "is not accepted: be the user that is meant"

/* What would have us do or be something else, unless it is empty. */
static const struct {
	const char *field, *why;
} foreign[] = {
	{"exec", "is not accepted: no program is run to get a token; " USE_FILE},
	{"auth-provider", "is not accepted; " USE_FILE},
	{"username", "is not accepted: API servers take no passwords; " USE_FILE},
	{"password", "is not accepted: API servers take no passwords; " USE_FILE},
	{"as", BE_THE_USER},
	{"as-uid", BE_THE_USER},
	{"as-groups", BE_THE_USER},
	{"as-user-extra", BE_THE_USER},
};

static bool is_set(const json_t *node)
{
	if (json_is_string(node) || json_is_array(node) || json_is_object(node))
		return json_string_length(node) + json_array_size(node) + json_object_size(node) > 0;
	return node && !json_is_null(node);
}

[[nodiscard]] static int take_user(
	const struct place *at, const struct user *u, struct kube_access *ret, struct err *err)
{
	for (size_t i = 0; i < ARRAY_SIZE(foreign); i++)
		if (is_set(json_object_get(at->node, foreign[i].field)))
			return refuse(at, foreign[i].field, err, "%s", foreign[i].why);
	for (const char *c = u->token; c && *c; c++)
		if (*c <= ' ' || *c > '~')
			return refuse(at, "token", err,
				"has a character that no token has: a space or a line break");
	if (u->token && *u->token)
		ret->token = xstrdup(u->token);
	if (u->token_file && *u->token_file)
		ret->token_file = resolve(at->doc, u->token_file);
	if (load_pem(at, "client-certificate", u->cert_file, u->cert_data, &ret->cert,
		    &ret->files[KUBE_FILE_CERT], err) < 0 ||
		load_pem(at, "client-key", u->key_file, u->key_data, &ret->key,
			&ret->files[KUBE_FILE_KEY], err) < 0)
		return -1;
	if (ret->cert && !ret->key)
		return refuse(at, "client-certificate", err, "client-key is missing");
	if (ret->key && !ret->cert)
		return refuse(at, "client-key", err, "client-certificate is missing");
	return 0;
}

/* --- the files ---------------------------------------------------------------------------- */

struct files {
	const char *name; /* of all, for messages */
	const struct doc *const *docs;
	size_t n;
};

/* Finds the first entry of that name in the list of that name. */
[[nodiscard]] static int find_entry(const struct files *files, const char *list, const char *name,
	struct place *ret, struct err *err)
{
	for (size_t file = 0; file < files->n; file++) {
		JSON_FOR_EACH_AT (i, entry, json_object_get(doc_root(files->docs[file]), list)) {
			if (!str_equal(json_string_value(json_object_get(entry, "name")), name))
				continue;
			*ret = (struct place){.doc = files->docs[file], .node = entry};
			(void)snprintf(ret->path, sizeof(ret->path), "%s[%zu]", list, i);
			return 0;
		}
	}
	return err_set(err, ERR_INVALID, "%s: %s: there is none with the name \"%.100s\"",
		files->name, list, name);
}

/* Decodes the entry's field that has the record's name: "context", ... Only a user can be empty. */
[[nodiscard]] static int read_entry(const struct files *files, const struct rec_desc *desc, const char *name,
	struct place *ret_at, void *rec, struct err *err)
{
	cleanup_free char *list = xasprintf("%ss", desc->name);
	const json_t *node;
	size_t len;

	if (find_entry(files, list, name, ret_at, err) < 0)
		return -1;
	node = json_object_get(ret_at->node, desc->name);
	if (!node || json_is_null(node))
		return desc == &rec_user ? 0 : refuse(ret_at, desc->name, err, "is required");
	ret_at->node = node;
	len = strlen(ret_at->path);
	(void)snprintf(ret_at->path + len, sizeof(ret_at->path) - len, ".%s", desc->name);
	return rec_decode(desc, node, REC_LENIENT, ret_at->path, doc_source(ret_at->doc), rec, err);
}

[[nodiscard]] static int use_context(
	const struct files *files, const char *name, struct kube_access *ret, struct err *err)
{
	struct context context = {};
	struct cluster cluster = {};
	struct user user = {};
	struct place at = {};
	int r;

	r = read_entry(files, &rec_context, name, &at, &context, err);
	if (r == 0)
		r = read_entry(files, &rec_cluster, context.cluster, &at, &cluster, err);
	if (r == 0)
		r = take_cluster(&at, &cluster, ret, err);
	if (r == 0 && context.user && *context.user) {
		r = read_entry(files, &rec_user, context.user, &at, &user, err);
		if (r == 0)
			r = take_user(&at, &user, ret, err);
	}
	rec_fini(&rec_context, &context);
	rec_fini(&rec_cluster, &cluster);
	rec_fini(&rec_user, &user);
	return r;
}

/* Sets *context to the file's current-context, unless it is set already. */
[[nodiscard]] static int read_top(const struct doc *doc, char **context, struct err *err)
{
	const struct place top = {.doc = doc, .node = doc_root(doc)};
	struct kubeconfig config = {};
	int r = rec_decode(&rec_kubeconfig, top.node, REC_LENIENT, "", doc_source(doc), &config, err);

	if (r == 0 && config.kind && *config.kind && strcmp(config.kind, "Config") != 0)
		r = refuse(&top, "kind", err, "\"%.100s\" is not Config: is it a kubeconfig?", config.kind);
	if (!*context && config.current_context && *config.current_context)
		*context = take_ptr(config.current_context);
	rec_fini(&rec_kubeconfig, &config);
	return r;
}

[[nodiscard]] static int decode_files(
	const struct files *files, const char *wanted, struct kube_access *ret, struct err *err)
{
	const struct place top = {.doc = files->docs[0], .node = doc_root(files->docs[0])};
	cleanup_free char *context = xstrdup_opt(wanted);

	for (size_t i = 0; i < files->n; i++)
		if (read_top(files->docs[i], &context, err) < 0)
			return -1;
	if (!context || !*context)
		return refuse(&top, "current-context", err, "is not set, so the cluster is unknown");
	if (use_context(files, context, ret, err) < 0) {
		kube_access_fini(ret);
		return -1;
	}
	ret->description = xasprintf("%s (kubeconfig %s)", ret->server, files->name);
	return 0;
}

int kube_access_decode(
	const struct doc *doc, const char *context, struct kube_access *ret, struct err *err)
{
	const struct files files = {doc_name(doc), &doc, 1};

	*ret = (struct kube_access){};
	return decode_files(&files, context, ret, err);
}

/* Returns 1 and fills err if the file is empty. */
[[nodiscard]] static int read_kubeconfig(const char *path, struct doc **ret, struct err *err)
{
	static const char *const kinds[] = {"Config", NULL};
	cleanup_manifest struct manifest m = {};
	const struct manifest_object *object;

	if (manifest_read(path, &m, err) < 0)
		return -1;
	object = manifest_find(&m, kinds, err);
	if (!object)
		return m.n_objects + m.mistakes.n == 0 ? 1 : -1;
	return manifest_open(&m, object, NULL, NULL, ret, err);
}

int kube_access_file(
	const char *path, const char *context, struct kube_access *ret, struct err *err)
{
	struct doc *doc = NULL;
	int r;

	*ret = (struct kube_access){};
	if (read_kubeconfig(path, &doc, err) != 0)
		return -1;
	r = kube_access_decode(doc, context, ret, err);
	doc_free(doc);
	return r;
}

int kube_access_merged(const char *paths, struct kube_access *ret, struct err *err)
{
	cleanup_free struct doc **docs = xcalloc(strlen(paths), sizeof(struct doc *));
	struct files files = {paths, (const struct doc *const *)docs, 0};
	cleanup_free char *copy = xstrdup(paths);
	char *rest = NULL;
	int r = 0;

	*ret = (struct kube_access){};
	for (char *path = strtok_r(copy, ":", &rest); r == 0 && path; path = strtok_r(NULL, ":", &rest)) {
		const int outcome = read_kubeconfig(path, &docs[files.n], err);

		if (outcome == 0)
			files.n++;
		else if (outcome < 0 && err->kind != ERR_NOT_FOUND)
			r = -1;
	}
	if (r == 0 && files.n == 0)
		r = err_set(err, ERR_NOT_FOUND, "KUBECONFIG: none of the files in %s exists and has a configuration", paths);
	else if (r == 0)
		r = decode_files(&files, NULL, ret, err);
	for (size_t i = 0; i < files.n; i++)
		doc_free(docs[i]);
	return r;
}

/* --- in a container ----------------------------------------------------------------------- */

int kube_access_in_cluster(const char *directory, struct kube_access *ret, struct err *err)
{
	const char *host = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");
	cleanup_free char *ca_file = NULL, *server = NULL;
	const char *wrong = NULL;
	struct kube_access access = {};

	*ret = access;
	if (!host || !*host || !port || !*port)
		return err_set(err, ERR_NOT_FOUND,
			"this is not a container of a cluster: KUBERNETES_SERVICE_HOST and "
			"KUBERNETES_SERVICE_PORT are not set");
	if (!directory)
		directory = KUBE_SERVICE_ACCOUNT_DIR;
	ca_file = xasprintf("%s/ca.crt", directory);
	server = xasprintf(strchr(host, ':') ? "https://[%s]:%s" : "https://%s:%s", host, port);
	access.server = parse_server(server, &wrong);
	if (!access.server)
		return err_set(err, ERR_INVALID,
			"KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT: \"%.200s\" %s",
			server, wrong);
	access.token_file = xasprintf("%s/token", directory);
	access.description = xasprintf("%s (in-cluster)", access.server);
	if (read_file(ca_file, &access.ca, err) < 0) {
		kube_access_fini(&access);
		return err_wrap(err, "the service account");
	}
	access.files[KUBE_FILE_CA] = take_ptr(ca_file);
	access.in_cluster = true;
	*ret = access;
	return 0;
}

int kube_access_start_reader(struct kube_access *access, struct err *err)
{
	const char *const paths[KUBE_FILES] = {access->files[KUBE_FILE_CA],
		access->files[KUBE_FILE_CERT], access->files[KUBE_FILE_KEY]};
	bool any = false;

	for (size_t i = 0; i < KUBE_FILES; i++)
		any |= paths[i] != NULL;
	if (!any || access->in_cluster || geteuid() != 0)
		return 0;
	access->reader = kube_reader_start(paths, KUBE_FILES, err);
	return access->reader ? 0 : err_wrap(err, "reading certificates again");
}

void kube_access_dirs(const struct kube_access *access, struct strlist *dirs)
{
	if (access->token_file)
		landlock_add_dirs_of(dirs, access->token_file);
	for (size_t i = 0; i < KUBE_FILES && !access->reader; i++)
		if (access->files[i])
			landlock_add_dirs_of(dirs, access->files[i]);
	landlock_add_dirs_of(dirs, "/etc/resolv.conf");
}

void kube_access_fini(struct kube_access *access)
{
	for (size_t i = 0; i < KUBE_FILES; i++)
		free(access->files[i]);
	kube_reader_free(access->reader);
	free(access->server);
	free(access->description);
	free(access->ca);
	free(access->cert);
	kube_secret_free(access->key);
	free(access->tls_server_name);
	kube_secret_free(access->token);
	free(access->token_file);
	*access = (struct kube_access){};
}
