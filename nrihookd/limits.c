/* SPDX-License-Identifier: Apache-2.0 */
#include "nrihookd/limits.h"

#include <string.h>

#include "common/wire/claim_files.h"

#define ANNOTATION_SUFFIX "/containers-with-limits"
#define STORE             "/" CLAIM_FILES_STORE "/"
#define REQUEST_PREFIX    "/container-" /* the scheduler names requests container-N-request-M */
#define MAX_DRIVERS       64

void limit_check_annotation(struct limit_check *c, const char *key, const char *value)
{
	if (c->driver || !str_has_suffix(key, ANNOTATION_SUFFIX))
		return;
	c->driver = xmemdup0(key, strlen(key) - strlen(ANNOTATION_SUFFIX));
	c->containers = xstrdup(value);
}

/* Ignores the kubelet's directory, so that a wrong --kubelet-dir refuses no container that has its device. */
void limit_check_mount(struct limit_check *c, const char *source)
{
	const char *store = strstr(source, STORE);
	const char *request = store ? strchr(store + strlen(STORE), '/') : NULL;
	cleanup_free char *directory = NULL;

	if (!request || !str_has_prefix(request, REQUEST_PREFIX) || c->served.n >= MAX_DRIVERS)
		return;
	directory = xmemdup0(source, (size_t)(store - source));
	strlist_add_once(&c->served, basename(directory));
}

int limit_check_result(const struct limit_check *c, const char *container, struct err *err)
{
	cleanup_free char *list = NULL, *item = NULL;

	if (!c->driver || !*container || strlist_has(&c->served, c->driver))
		return 0;
	list = xasprintf(",%s,", c->containers);
	item = xasprintf(",%s,", container);
	if (!strstr(list, item))
		return 0;
	return err_set(err, ERR_INVALID,
		"container %.63s asks for a network under resources.limits, but has no claim for it: let kube-scheduler place the pod on a node with Kubernetes 1.36 or later, or use a ResourceClaimTemplate",
		container);
}

void limit_check_fini(struct limit_check *c)
{
	free(c->driver);
	free(c->containers);
	strlist_fini(&c->served);
}
