/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads parameters, whose form apiVersion and kind name.
 *
 * An object without both is ours. The Cilium Network Driver and dranet have neither, and our fields have the names of
 * theirs; those that we do not have are in the table below with what to do instead.
 */
#include "statd/claims/parameters.h"

#include <string.h>
#include <strings.h>

#include "common/record/check.h"
#include "common/record/json_member.h"

const json_t *member_of(const json_t *object, const char *name, size_t len)
{
	JSON_FOR_EACH_MEMBER (key, value, object)
		if (strlen(key) == len && strncasecmp(key, name, len) == 0)
			return value;
	return NULL;
}

/* --- fields of other drivers that we do not have ------------------------------------------------------------------ */

static const struct foreign_field {
	const char *path, *advice;
} foreign_fields[] = {
	/* dranet */
	{"profile", "there are no profiles: write the settings themselves into the parameters"},
	{"interface.acceptRA", "use interfaceSysctlIPv6 with accept_ra"},
	{"interface.disableIPv6", "use interfaceSysctlIPv6 with disable_ipv6"},
	{"interface.dadTransmits", "use interfaceSysctlIPv6 with dad_transmits"},
	{"neighbors.ipAddress", "the address of a neighbor is in destination"},
	/* NetworkPolicy */
	{"policyTypes", "is not needed: a direction is filtered if it has a list, and \"ingress: []\" denies all"},
	/* versions of the Cilium Network Driver */
	{"ipPool", "use interface.addressPool, with a pool of the node's configuration"},
	{"ip-pool", "use interface.addressPool, with a pool of the node's configuration"},
	{"networkConfig", "is not read: use interface.addresses and routes"},
	{"sysctl", "only sysctls of the interface can be set: use interfaceSysctlIPv4 and interfaceSysctlIPv6"},
};

/* Whether there is something at a path of names in any case; a list has what one of its elements has. */
static bool has_path(const json_t *tree, const char *path)
{
	const size_t len = strcspn(path, ".");
	const json_t *member = member_of(tree, path, len);

	JSON_FOR_EACH (value, tree)
		if (json_is_object(value) && has_path(value, path))
			return true;
	return member && (path[len] == '\0' || has_path(member, path + len + 1));
}

/* Replaces the message about an unknown field if there is a better one. */
static void advise(const json_t *object, struct err *err)
{
	for (size_t i = 0; i < ARRAY_SIZE(foreign_fields); i++)
		if (has_path(object, foreign_fields[i].path)) {
			(void)err_field(err, "parameters.%s: %s", foreign_fields[i].path,
				foreign_fields[i].advice);
			return;
		}
}

/* --- forms -------------------------------------------------------------------------------------------------------- */

/* Returns 1 if the record has unknown fields, and decodes the others. */
[[nodiscard]] static int decode(const struct rec_desc *desc, const json_t *object, void *ret, struct err *err)
{
	struct err unknown;

	if (rec_decode(desc, object, REC_STRICT_CASE, "parameters", NULL, ret, &unknown) == 0)
		return 0;
	if (rec_decode(desc, object, REC_LENIENT_CASE, "parameters", NULL, ret, err) < 0)
		return -1;
	*err = unknown;
	return 1;
}

[[nodiscard]] static int read_link_config(const json_t *object, struct device_config *ret, struct err *err)
{
	const int r = decode(&rec_parameters, object, ret, err);

	if (r > 0)
		advise(object, err);
	return r;
}

/* What dra-driver-sriov reads. Its `vf` has the fields of ours. */
struct vf_config {
	char *if_name, *driver, *net_attach_def, *net_attach_namespace;
	struct rec_bool add_vhost_mount;
	struct vf_options *vf;
};

static const struct rec_field vf_config_fields[] = {
	REC_STR(struct vf_config, if_name, "ifName", REC_OPTIONAL, 0, check_if_name,
		"name of the interface in the pod"),
	REC_STR(struct vf_config, driver, "driver", REC_DRIVER, 0, check_claim_driver, "to bind the function to"),
	REC_STR(struct vf_config, net_attach_def, "netAttachDefName", REC_OPTIONAL, 0, NULL,
		"NetworkAttachmentDefinition with the settings of a CNI plugin"),
	REC_STR(struct vf_config, net_attach_namespace, "netAttachDefNamespace", REC_OPTIONAL, 0, NULL, "its namespace"),
	REC_BOOL(struct vf_config, add_vhost_mount, "addVhostMount", REC_OPTIONAL, "add the nodes of vhost"),
	REC_SUB(struct vf_config, vf, "vf", REC_OPTIONAL, struct vf_options, &rec_vf_options,
		"the port of the virtual function"),
};

[[nodiscard]] static int check_vf_config(const void *rec, struct err *err)
{
	const struct vf_config *c = rec;

	if ((c->net_attach_def && *c->net_attach_def) || (c->net_attach_namespace && *c->net_attach_namespace))
		return err_set(err, ERR_INVALID,
			"netAttachDefName: no CNI plugin is called: write the settings into a " PARAMETERS_KIND " of " PARAMETERS_API_VERSION);
	return 0;
}
static REC_DESC(rec_vf_config, struct vf_config, "VfConfig", vf_config_fields, check_vf_config,
	"parameters for dra-driver-sriov");

[[nodiscard]] static int read_vf_config(const json_t *object, struct device_config *ret, struct err *err)
{
	struct vf_config c = {};
	const int r = decode(&rec_vf_config, object, &c, err);

	if (r < 0)
		return -1;
	ret->pod_if_name = take_ptr(c.if_name);
	ret->vf = take_ptr(c.vf);
	if (str_equal(c.driver, DRIVER_VFIO))
		ret->driver = take_ptr(c.driver);
	ret->add_vhost_mount = c.add_vhost_mount;
	rec_fini(&rec_vf_config, &c);
	return r;
}

static const struct form {
	const char *api_version, *kind;
	const struct rec_desc *desc;
	int (*read)(const json_t *object, struct device_config *ret, struct err *err);
} forms[] = {
	{PARAMETERS_API_VERSION, PARAMETERS_KIND, &rec_parameters, read_link_config},
	{"sriovnetwork.k8snetworkplumbingwg.io/v1alpha1", "VfConfig", &rec_vf_config, read_vf_config},
};

static const struct form *find_form(const json_t *api_version, const json_t *kind, struct err *err)
{
	const char *v = json_string_value(api_version), *k = json_string_value(kind);

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++)
		if (str_equal(v, forms[i].api_version) && str_equal(k, forms[i].kind))
			return &forms[i];
	(void)err_set(err, ERR_INVALID,
		"parameters: apiVersion %.64s with kind %.64s is unknown: use " PARAMETERS_API_VERSION
		" with " PARAMETERS_KIND ", or remove both",
		v ? v : "(none)", k ? k : "(none)");
	str_sanitize(err->message); /* what is cut may have been in a character */
	return NULL;
}

static json_t *without_form(const json_t *object)
{
	json_t *rest = json_object();

	JSON_FOR_EACH_MEMBER (key, value, object)
		if (strcasecmp(key, "apiVersion") != 0 && strcasecmp(key, "kind") != 0)
			(void)json_object_set_new(rest, key, json_shared(value));
	return rest;
}

[[nodiscard]] static int read_fields(
	const struct form *form, const json_t *fields, struct device_config *ret, struct err *err)
{
	const int r = form->read(fields, ret, err);

	if (r < 0 || device_config_normalize(ret, err) == 0)
		return r;
	rec_fini(&rec_device_config, ret);
	return -1;
}

int parameters_read(const json_t *object, struct device_config *ret, struct err *err)
{
	const json_t *api_version = member_of(object, "apiVersion", strlen("apiVersion")), *kind = member_of(object, "kind", strlen("kind"));
	const struct form *form;
	json_auto_t *fields = NULL;

	*ret = (struct device_config){};
	if (!api_version && !kind)
		return read_fields(&forms[0], object, ret, err);
	form = find_form(api_version, kind, err);
	if (!form)
		return -1;
	fields = without_form(object);
	return read_fields(form, fields, ret, err);
}

/* --- all mistakes ------------------------------------------------------------------------------------------------- */

/* Whether a mistake is about this foreign field: what is left of it has positions in lists, and a colon at the end. */
static bool is_about(const char *mistake, const char *field)
{
	for (; *field; field++, mistake++) {
		if (*mistake == '[')
			mistake += strcspn(mistake, "]");
		mistake += *mistake == ']';
		if (strncasecmp(mistake, field, 1) != 0)
			return false;
	}
	return *mistake == ':';
}

/* Replaces what is said about a foreign field. path: that of the object. */
static void improve(char **mistake, const char *path)
{
	const char *field = strstr(*mistake, path);

	for (size_t i = 0; field && i < ARRAY_SIZE(foreign_fields); i++)
		if (field[strlen(path)] == '.' && is_about(field + strlen(path) + 1, foreign_fields[i].path)) {
			const int len = (int)(field - *mistake) + (int)strcspn(field, ":");
			char *better = xasprintf("%.*s: %s", len, *mistake, foreign_fields[i].advice);

			free(*mistake);
			*mistake = better;
			return;
		}
}

/* The source of an object without apiVersion and kind, which is a copy. */
struct copy_source {
	struct rec_source source;
	const struct rec_source *real;
	const json_t *copy, *object;
};

static unsigned copy_line(const struct rec_source *source, const json_t *node)
{
	const struct copy_source *s = (const struct copy_source *)(const void *)source;

	return s->real->line(s->real, node == s->copy ? s->object : node);
}

void parameters_mistakes(const json_t *object, const char *path, const struct rec_source *source)
{
	const json_t *api_version = member_of(object, "apiVersion", strlen("apiVersion")), *kind = member_of(object, "kind", strlen("kind"));
	const size_t n = source->mistakes->n;
	struct err err;
	const struct form *form = api_version || kind ? find_form(api_version, kind, &err) : &forms[0];
	json_auto_t *fields = json_is_object(object) ? without_form(object) : NULL;
	const struct copy_source copy = {
		{source->name, copy_line, source->mistakes, source->by_path}, source, fields, object};
	cleanup_free void *rec = form && fields ? xcalloc(1, form->desc->size) : NULL;

	if (rec && rec_decode(form->desc, fields, REC_STRICT_CASE, path, &copy.source, rec, &err) == 0)
		rec_fini(form->desc, rec);
	for (size_t i = n; i < source->mistakes->n; i++)
		improve(&source->mistakes->v[i], path);
}
