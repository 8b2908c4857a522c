/* SPDX-License-Identifier: Apache-2.0 */
/* The decisions of operatord --names: selectors as text, annotations, endpoints and plans by table,
 * and random changes after which the slices must have exactly the endpoints. JSON has ' for ". */
#include <check.h>

#include "common/record/json_member.h"
#include "operatord/names/world.h"
#include "operatord/names/selector_text.h"
#include "tests/unit/unit.h"

#define DRIVER "net.example.com"

__attribute__((format(printf, 1, 2))) static json_t *parse(const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	json_error_t error;
	json_t *value;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	for (char *at = text.data; (at = strchr(at, '\'')); at++)
		*at = '"';
	value = json_loads(text.data, JSON_ALLOW_NUL, &error);
	ck_assert_msg(value != NULL, "%s: %s", text.data, error.text);
	return value;
}

/* --- selectors ---------------------------------------------------------------------------- */

static const struct selector_case {
	const char *text;
	bool matches; /* app=db, example.com/tier=a, empty= */
	const char *mistake;
} selector_cases[] = {
	{"app=db", true, NULL},
	{" app == db ,\texample.com/tier=a\n", true, NULL},
	{"app=db,example.com/tier=b", false, NULL},
	{"app!=db", false, NULL},
	{"other!=db", true, NULL},
	{"app in (web, db)", true, NULL},
	{"app in(web)", false, NULL},
	{"app notin (web,db)", false, NULL},
	{"app notin (web),app", true, NULL},
	{"other", false, NULL},
	{"app ,!other", true, NULL},
	{"! app", false, NULL},
	{"empty=,app", true, NULL},
	{"empty in ()", true, NULL},
	{"app=", false, NULL},
	{"", false, "expected the name of a label at the end"},
	{"app=db,", false, "expected the name of a label at the end"},
	{"=db", false, "expected the name of a label at \"=db\""},
	{"app: db", false, "expected =, !=, in or notin at \"db\""},
	{"app>1", false, "expected =, !=, in or notin at \">1\""},
	{"app=db tier=a", false, "expected \",\" at \"tier=a\""},
	{"!app=db", false, "expected \",\" at \"=db\""},
	{"app in db", false, "expected \"(\" at \"db\""},
	{"app in (db", false, "expected \",\" or \")\" at the end"},
	{"{app=db}", false, "\"{app\" is not the name of a label"},
	{"app=d/b", false, "app: \"d/b\" is not the value of a label"},
};

START_TEST(test_selector_text)
{
	const struct selector_case *c = &selector_cases[_i];
	json_auto_t *object = parse("{'app': 'db', 'example.com/tier': 'a', 'empty': ''}");
	struct err err = ERR_INIT;
	struct selector selector;
	struct labels labels;

	labels_init(&labels, object);
	ck_assert_int_eq(selector_parse(c->text, &selector, &err), c->mistake ? -1 : 0);
	if (c->mistake)
		ck_assert_str_eq(err.message, c->mistake);
	else
		ck_assert_int_eq(selector_matches(&selector, &labels), c->matches);
	selector_fini(&selector);
	labels_fini(&labels);
}
END_TEST

START_TEST(test_selector_length)
{
	cleanup_free char *text = xasprintf("%*s", SELECTOR_TEXT_MAX + 1, "app");
	struct selector selector;
	struct err err;

	ck_assert_int_eq(selector_parse(text, &selector, &err), -1);
	ck_assert_int_eq(selector_parse(text + 1, &selector, &err), 0);
	selector_fini(&selector);
}
END_TEST

/* --- annotations -------------------------------------------------------------------------- */

#define PODS(text)    "'" DRIVER "/pods': '" text "'"
#define NETWORK(text) "'" DRIVER "/network': '" text "'"
#define BOTH          PODS("app=db") "," NETWORK("lan")
#define HEADLESS      "'clusterIP': 'None'"

static const struct service_case {
	const char *annotations, *spec;
	enum { IGNORED, VALID, INVALID } outcome;
	const char *mistake;
} service_cases[] = {
	{BOTH, HEADLESS, VALID, NULL},
	{BOTH ", 'note': 'a\\u0000b'", HEADLESS ", 'selector': {}", VALID, NULL},
	{"", HEADLESS, IGNORED, NULL},
	{"'pods': 'a', 'k8s.example.org/network': 'b', 'net.example.co/c': ''", "", IGNORED,
		NULL},
	{BOTH ", '" DRIVER "/port': '1'", HEADLESS, VALID,
		"unknown annotation " DRIVER "/port:"},
	{"'" DRIVER "/pod': 'a'," NETWORK("lan"), HEADLESS, INVALID,
		"annotation " DRIVER "/pod:"},
	{"'net.example.cmo/pods': 'a'", HEADLESS, INVALID, "annotation net.example.cmo/pods:"},
	{PODS("app"), HEADLESS, INVALID, DRIVER "/network is missing"},
	{NETWORK("lan"), HEADLESS, INVALID, DRIVER "/pods is missing"},
	{PODS("") "," NETWORK("lan"), HEADLESS, INVALID, "such as app=db: is empty"},
	{PODS("a\\u0000=") "," NETWORK("lan"), HEADLESS, INVALID, "contains a NUL"},
	{PODS("a b\\u001b") "," NETWORK("lan"), HEADLESS, INVALID, "at \"b?\""},
	{PODS("app") "," NETWORK(""), HEADLESS, INVALID, "such as lan: is empty"},
	{PODS("app") "," NETWORK(DRIVER "/lan"), HEADLESS, INVALID, "contains a slash"},
	{BOTH, "'clusterIP': '10.96.0.7'", INVALID, "not headless"},
	{BOTH, "'type': 'ExternalName'", INVALID, "not headless"},
	{BOTH, HEADLESS ", 'selector': {'app': 'db'}", INVALID, "has spec.selector"},
};

START_TEST(test_annotations)
{
	const struct service_case *c = &service_cases[_i];
	json_auto_t *object = parse(
		"{'metadata': {'annotations': {%s}}, 'spec': {%s}}", c->annotations, c->spec);
	struct names_service *service = names_service_new(object, DRIVER);

	ck_assert_int_eq(service != NULL, c->outcome != IGNORED);
	if (!service)
		return;
	ck_assert_int_eq(service->is_valid, c->outcome == VALID);
	if (c->mistake)
		ck_assert_msg(service->mistake && strstr(service->mistake, c->mistake), "%s",
			service->mistake ? service->mistake : "no mistake");
	else
		ck_assert_pstr_eq(service->mistake, NULL);
	names_service_free(service);
}
END_TEST

/* --- a world with the Service db ---------------------------------------------------------- */

#define READY(type, status) "'conditions': [{'type': '" type "', 'status': '" status "'}]"
#define DEVICE_OF(driver, pool, ready, ips)                                                    \
	"{'driver': '" driver "', 'data': {'LogicalPool': '" pool                              \
	"'}, " READY("NetworkReady", ready) ", 'networkData': {'ips': [" ips "]}}"
#define DEVICE(pool, ready, ips) DEVICE_OF(DRIVER, pool, ready, ips)
#define DEVICES(list)            "{'status': {'devices': [" list "]}}"
#define ADDRESS                  "'10.1.0.1/24'"

/* Takes object. change: merged into it, or NULL. It passes the mask, as in a watch. */
static void put(
	struct names_world *w, enum names_source source, json_t *object, const char *change)
{
	const struct json_mask *const masks[] = {
		&names_service_mask, &names_pod_mask, &names_claim_mask, &names_slice_mask};
	json_auto_t *changes = parse("%s", change ? change : "{}"), *masked = NULL;
	cleanup_buf struct buf kept = BUF_INIT;
	cleanup_free char *text = NULL;
	struct err err;

	ck_assert_int_eq(json_object_update_recursive(object, changes), 0);
	(void)json_object_set_new(
		json_object_get(object, "metadata"), "namespace", json_string("ns"));
	text = json_dumps(object, 0);
	json_decref(object);
	ck_assert_int_eq(json_mask_text(masks[source], "", text, strlen(text), &kept, &err), 0);
	masked = json_loads(kept.data, 0, NULL);
	names_world_event(w, source, KUBE_MODIFIED, masked);
}

static void put_service(struct names_world *w, const char *change)
{
	put(w, NAMES_SERVICES,
		parse("{'metadata': {'name': 'db', 'uid': 's', 'annotations': {" BOTH
		      "}}, 'spec': {" HEADLESS "}}"),
		change);
}

static void put_pod(struct names_world *w, unsigned number, const char *change)
{
	put(w, NAMES_PODS,
		parse("{'metadata': {'name': 'p%u', 'uid': 'u%u', 'labels': {'app': 'db'}},"
		      "'spec': {'resourceClaims': [{'name': 'link', 'resourceClaimName': "
		      "'c%u'}]},"
		      "'status': {'phase': 'Running', 'podIP': '10.244.0.2', " READY(
			      "Ready", "True") "}}",
			number, number, number),
		change);
}

static void put_claim(struct names_world *w, unsigned number, const char *change)
{
	put(w, NAMES_CLAIMS,
		parse("{'metadata': {'name': 'c%u'}, 'status': {'reservedFor': [{'name': "
		      "'p%u', 'uid': 'u%u'}],"
		      "'allocation': {'devices': {'results': [{'driver': '" DRIVER "'}]}},"
		      "'devices': [" DEVICE("lan", "True", "'10.1.%u.%u/16'") "]}}",
			number, number, number, number / 256, number % 256),
		change);
}

static struct names_entry *entry_of(const struct names_world *w)
{
	struct names_entry *entry = HASH_GET(w->namespaces->entries, "db");

	ck_assert_ptr_nonnull(entry);
	return entry;
}

static void list_endpoints(const struct names_world *w, struct endpoints *ret)
{
	endpoints_init(ret, entry_of(w)->service, w->namespaces->pods, w->namespaces->claims);
}

/* --- endpoints ---------------------------------------------------------------------------- */

#define ON(name)     "{'metadata': {'annotations': {" NETWORK(name) "}}}"
#define SPEC(text)   "{'spec': {" text "}}"
#define STATUS(text) "{'status': {" text "}}"
#define DELETING     "{'metadata': {'deletionTimestamp': '2026-01-01T00:00:00Z'}}"
#define SQL(more)    "'ports': [{'name': 'sql', 'protocol': 'TCP', 'containerPort': 6432}]" more
#define TO_SQL(protocol)                                                                       \
	SPEC("'ports': [{'name': 'a', 'protocol': '" protocol                                  \
	     "', 'port': 1, 'targetPort': 'sql'}]")
#define GOOD "10.1.0.1 ready serving;"

/* Changes of the Service db, the pod p1 and its claim. */
static const struct endpoint_case {
	const char *service, *pod, *claim;
	const char *expected; /* the endpoints, or the reason and note */
} endpoint_cases[] = {
	{.expected = GOOD},
	/* conditions */
	{.pod = STATUS(READY("Ready", "False")), .expected = "10.1.0.1;"},
	{.pod = STATUS(READY("Initialized", "True")), .expected = "10.1.0.1;"},
	{.claim = DEVICES(DEVICE("lan", "False", ADDRESS)), .expected = "10.1.0.1;"},
	{.pod = DELETING, .expected = "10.1.0.1 serving terminating;"},
	{SPEC("'publishNotReadyAddresses': true"), STATUS(READY("Ready", "False")), NULL,
		"10.1.0.1 ready;"},
	{SPEC("'publishNotReadyAddresses': true"), DELETING, NULL,
		"10.1.0.1 ready serving terminating;"},
	/* a status that is not, or no longer, this pod's */
	{.pod = STATUS("'phase': 'Succeeded'"), .expected = ""},
	{.pod = STATUS("'phase': 'Failed'"), .expected = ""},
	{.pod = STATUS("'phase': 'Pending', 'podIP': ''"), .expected = ""},
	{.pod = "{'metadata': {'uid': 'successor'}}", .expected = ""},
	{.claim = STATUS("'reservedFor': []"), .expected = ""},
	/* which claims and devices */
	{.pod = "{'metadata': {'labels': {'app': 'web'}}}", .expected = ""},
	{.service = ON("link"), .expected = GOOD},
	{ON("link"),
		"{'spec': {'resourceClaims': [{'name': 'link'}]}, 'status': "
		"{'resourceClaimStatuses': [{'name': 'link', 'resourceClaimName': 'c1'}]}}",
		NULL, GOOD},
	{.pod = "{'spec': {'resourceClaims': []}, 'status': {'extendedResourceClaimStatus': "
		"{'resourceClaimName': 'c1'}}}",
		.expected = GOOD},
	{.claim = DEVICES(
		 DEVICE("san", "True", "'10.2.0.1/24'") "," DEVICE("lan", "True", ADDRESS)),
		.expected = GOOD},
	{ON("link"), NULL,
		DEVICES(DEVICE("san", "True", "'10.2.0.1/24'") "," DEVICE(
			"link", "True", ADDRESS)),
		GOOD},
	{.claim = DEVICES(DEVICE_OF("other", "lan", "True", "'10.2.0.1/24'") "," DEVICE(
		 "lan", "True", ADDRESS)),
		.expected = GOOD},
	/* bonds */
	{.claim = DEVICES(DEVICE("lan", "False", ADDRESS) "," DEVICE("lan", "True", ADDRESS)),
		.expected = GOOD},
	{.claim = DEVICES(DEVICE("lan", "True", ADDRESS) "," DEVICE("lan", "False", ADDRESS)),
		.expected = GOOD},
	/* addresses */
	{.claim = DEVICES(DEVICE("lan", "True", ADDRESS ", 'FD00:0::01/64', '10.1.0.2/24'")),
		.expected = GOOD "fd00::1 ready serving;10.1.0.2 ready serving;"},
	{SPEC("'ipFamilies': ['IPv4']"), NULL,
		DEVICES(DEVICE("lan", "True", "'fd00::1/64'," ADDRESS)), GOOD},
	{.claim = DEVICES(DEVICE("lan", "True",
		 "'127.0.0.2/8', '169.254.1.1/16', '0.0.0.0/8', '224.0.0.1/4', '::1/128', "
		 "'fe80::1/64', 'ff02::1/16', '::ffff:10.0.0.1/120', 'x', 7," ADDRESS)),
		.expected = GOOD},
	/* host names */
	{.pod = SPEC("'hostname': 'db-0', 'subdomain': 'db'"),
		.expected = "10.1.0.1 ready serving db-0;"},
	{.pod = SPEC("'hostname': 'db-0', 'subdomain': 'other'"), .expected = GOOD},
	{.pod = SPEC("'hostname': 'db-0'"), .expected = GOOD},
	{.pod = SPEC("'subdomain': 'db'"), .expected = GOOD},
	/* ports */
	{.service = SPEC("'ports': [{'protocol': 'UDP', 'port': 1, 'targetPort': 53}]"),
		.expected = "10.1.0.1 ready serving =53;"},
	{TO_SQL("TCP"), SPEC("'containers': [{}, {" SQL("") "}]"), NULL,
		"10.1.0.1 ready serving a=6432;"},
	{TO_SQL("TCP"), SPEC("'initContainers': [{" SQL(", 'restartPolicy': 'Always'") "}]"),
		NULL, "10.1.0.1 ready serving a=6432;"},
	{TO_SQL("TCP"), SPEC("'initContainers': [{" SQL("") "}]"), NULL, GOOD},
	{TO_SQL("UDP"), SPEC("'containers': [{" SQL("") "}]"), NULL, GOOD},
	/* why there are none, and when it is too early to say */
	{.service = ON("lna"),
		.expected = "NetworkNotFound: no selected pod has a network, pool or claim "
			    "named \"lna\": pod p1 has lan, link"},
	{.pod = SPEC("'resourceClaims': []"),
		.expected = "NetworkNotFound: no selected pod has a network, pool or claim "
			    "named \"lan\": pod p1 has no device of netclaim"},
	{.claim = DEVICES(DEVICE("lan", "True", "")),
		.expected = "NoAddresses: no selected pod has an address on \"lan\": the claim "
			    "of pod p1 reports none"},
	{.service = SPEC("'ipFamilies': ['IPv6']"),
		.expected = "NoAddresses: no selected pod has an IPv6 address on \"lan\": the "
			    "claim of pod p1 reports none"},
	{.claim = DEVICES(""), .expected = ""},
	{.claim = DEVICES(DEVICE("lan", "False", "")), .expected = ""},
	{.claim = "{'metadata': {'name': 'unseen'}}", .expected = ""},
	{ON("lna"), DELETING, NULL, ""},
	{.service = SPEC("'clusterIP': '10.96.0.7'"), .expected = ""},
};

static void describe(
	const struct endpoint *e, const struct names_service *service, struct buf *out)
{
	json_auto_t *object = endpoint_encode(e, service),
		    *ports = endpoint_encode_ports(e, service);

	buf_puts(out,
		json_string_value(json_array_get(json_object_get(object, "addresses"), 0)));
	JSON_FOR_EACH_MEMBER (name, value, json_object_get(object, "conditions"))
		if (json_is_true(value))
			buf_printf(out, " %s", name);
	if (json_object_get(object, "hostname"))
		buf_printf(out, " %s", text_at(object, "hostname"));
	JSON_FOR_EACH (port, ports)
		buf_printf(out, " %s=%lld", text_at(port, "name"),
			json_integer_value(json_object_get(port, "port")));
	buf_puts(out, ";");
}

START_TEST(test_endpoints)
{
	const struct endpoint_case *c = &endpoint_cases[_i];
	cleanup_buf struct buf found = BUF_INIT;
	struct names_world w = {.driver = DRIVER};
	struct endpoints endpoints;

	put_service(&w, c->service);
	put_pod(&w, 1, c->pod);
	put_claim(&w, 1, c->claim);
	list_endpoints(&w, &endpoints);
	LIST_FOR_EACH (const struct endpoint, e, &endpoints)
		describe(e, entry_of(&w)->service, &found);
	if (endpoints.reason)
		buf_printf(&found, "%s: %s", endpoints.reason, endpoints.note);
	ck_assert_str_eq(found.data ? found.data : "", c->expected);
	endpoints_fini(&endpoints);
	names_world_fini(&w);
	ck_assert_ptr_null(w.namespaces);
}
END_TEST

/* --- the queue ---------------------------------------------------------------------------- */

/* Whether the Service was queued. */
static bool take_queued(struct names_world *w)
{
	const bool is_queued = w->queue != NULL;

	entry_of(w)->is_dirty = false;
	names_world_dequeue(w, entry_of(w));
	return is_queued;
}

START_TEST(test_only_relevant_changes_queue_a_service)
{
	const char *const web = "{'metadata': {'labels': {'app': 'web'}}}";
	struct names_world w = {.driver = DRIVER};

	put_service(&w, NULL);
	ck_assert(take_queued(&w));
	put_pod(&w, 1, NULL);
	ck_assert(take_queued(&w));
	put_claim(&w, 1, NULL);
	ck_assert(take_queued(&w));
	put_pod(&w, 1,
		"{'metadata': {'resourceVersion': '9'}, 'status': {'qosClass': 'Burstable'}}");
	put_pod(&w, 2, web);
	put_claim(&w, 2, NULL);
	ck_assert(!take_queued(&w));
	put_claim(&w, 1, STATUS("'reservedFor': []"));
	ck_assert(take_queued(&w));
	put_pod(&w, 1, web);
	ck_assert(take_queued(&w));
	names_world_fini(&w);
}
END_TEST

/* --- plans -------------------------------------------------------------------------------- */

/* Does one step as the API server would. slices: all that exist, by name. */
static void store(
	const struct names_step *step, const struct names_service *service, json_t *slices)
{
	static unsigned n_created;
	cleanup_free char *name =
		step->slice ? xstrdup(step->slice->name) : xasprintf("s%u", n_created++);
	const json_t *old = json_object_get(slices, name);
	json_t *slice;

	if (step->n_members == 0) {
		ck_assert_int_eq(json_object_del(slices, name), 0);
		return;
	}
	slice = names_step_encode(step, service);
	if (old)
		ck_assert_str_eq(text_at(slice, "addressType"), text_at(old, "addressType"));
	(void)json_object_set_new(
		json_object_get(slice, "metadata"), "name", json_string(name));
	(void)json_object_set_new(slices, name, slice);
}

/* Lists the slices, and does all steps of a plan. Returns them as "+100 ~99 -": created, changed, deleted. */
static char *reconcile(struct names_world *w, json_t *slices)
{
	cleanup_strlist struct strlist steps = {};
	struct endpoints endpoints;
	struct names_plan plan;

	names_world_begin(w, NAMES_SLICES);
	JSON_FOR_EACH_MEMBER (name, slice, slices)
		put(w, NAMES_SLICES, json_deep_copy(slice), NULL);
	names_world_synced(w, NAMES_SLICES, "1");
	list_endpoints(w, &endpoints);
	names_plan_init(&plan, entry_of(w)->service, &endpoints, entry_of(w)->slices);
	LIST_FOR_EACH (const struct names_step, step, &plan) {
		if (step->n_members > 0)
			strlist_printf(
				&steps, "%c%zu", step->slice ? '~' : '+', step->n_members);
		else
			strlist_add(&steps, "-");
		store(step, entry_of(w)->service, slices);
	}
	names_plan_fini(&plan);
	endpoints_fini(&endpoints);
	return strlist_join(&steps, " ");
}

static void check_steps(struct names_world *w, json_t *slices, const char *expected)
{
	cleanup_free char *steps = reconcile(w, slices);

	ck_assert_str_eq(steps, expected);
}

static void put_pods(struct names_world *w, unsigned first, unsigned n, const char *change)
{
	for (unsigned i = first; i < first + n; i++) {
		put_pod(w, i, change);
		put_claim(w, i, NULL);
	}
}

#define ENDED STATUS("'phase': 'Failed'")

/* The pods 0 to 99 are in one slice and 100 to 149 in a second. Then the Service and some pods change. */
static const struct plan_case {
	const char *service;
	unsigned first, n;
	const char *pod, *steps;
} plan_cases[] = {
	{NULL, 0, 150, NULL, ""},
	{NULL, 0, 1, STATUS(READY("Ready", "False")), "~100"},
	{NULL, 0, 1, ENDED, "~99"},
	{NULL, 100, 50, ENDED, "-"},
	{NULL, 150, 50, NULL, "~100"},
	{NULL, 150, 160, NULL, "~100 +100 +10"},
	{"{'metadata': {'labels': {'team': 'a'}}}", 0, 0, NULL, "~100 ~50"},
	{"{'metadata': {'uid': 'successor'}}", 0, 0, NULL, "~100 ~50"},
	{SPEC("'ports': [{'protocol': 'TCP', 'targetPort': 80}]"), 0, 0, NULL, "~100 ~50"},
	{TO_SQL("TCP"), 149, 1, SPEC("'containers': [{" SQL("") "}]"), "~49 +1"},
	{SPEC("'selector': {'app': 'db'}"), 0, 0, NULL, "- -"},
	{DELETING, 0, 0, NULL, "- -"},
};

/* Also if it is the first in its slice, whose order differs from run to run. */
START_TEST(test_a_pod_with_other_ports_moves_alone)
{
	struct names_world w = {.driver = DRIVER};
	json_auto_t *slices = json_object();

	put_service(&w, TO_SQL("TCP"));
	put_pods(&w, 0, 3, NULL);
	check_steps(&w, slices, "+3");
	for (unsigned i = 0; i < 3; i++) {
		json_auto_t *copy = json_deep_copy(slices);

		put_pod(&w, i, SPEC("'containers': [{" SQL("") "}]"));
		check_steps(&w, copy, "~2 +1");
		put_pod(&w, i, NULL);
	}
	names_world_fini(&w);
}
END_TEST

START_TEST(test_plan)
{
	const struct plan_case *c = &plan_cases[_i];
	struct names_world w = {.driver = DRIVER};
	json_auto_t *slices = json_object();

	put_service(&w, NULL);
	put_pods(&w, 0, 100, NULL);
	check_steps(&w, slices, "+100");
	put_pods(&w, 100, 50, NULL);
	check_steps(&w, slices, "+50");
	put_service(&w, c->service);
	put_pods(&w, c->first, c->n, c->pod);
	check_steps(&w, slices, c->steps);
	names_world_fini(&w);
}
END_TEST

/* --- random changes ----------------------------------------------------------------------- */

static void add_line(
	struct strlist *to, const char *type, const json_t *ports, const json_t *endpoint)
{
	json_auto_t *all = json_pack("[s O O]", type, ports, endpoint);
	cleanup_free char *text = json_dumps(all, JSON_SORT_KEYS);

	strlist_add(to, text);
}

/* The slices have each endpoint once, with its family and ports, and nothing else. */
static void check_slices(const struct names_world *w, const json_t *slices)
{
	cleanup_strlist struct strlist found = {}, wanted = {};
	struct endpoints endpoints;

	JSON_FOR_EACH_MEMBER (name, slice, slices) {
		const json_t *members = json_object_get(slice, "endpoints");

		ck_assert(json_array_size(members) > 0 &&
			  json_array_size(members) <= SLICE_MAX_ENDPOINTS);
		JSON_FOR_EACH (member, members)
			add_line(&found, text_at(slice, "addressType"),
				json_object_get(slice, "ports"), member);
	}
	list_endpoints(w, &endpoints);
	LIST_FOR_EACH (const struct endpoint, e, &endpoints) {
		json_auto_t *object = endpoint_encode(e, entry_of(w)->service);
		json_auto_t *ports = endpoint_encode_ports(e, entry_of(w)->service);

		add_line(&wanted, e->ip.bits == 32 ? "IPv4" : "IPv6", ports, object);
	}
	endpoints_fini(&endpoints);
	ck_assert_uint_eq(found.n, wanted.n);
	for (size_t i = 0; i < wanted.n; i++)
		ck_assert_msg(strlist_has(&found, wanted.v[i]), "no %s", wanted.v[i]);
}

/* As a lost answer or a user would. */
static void damage(json_t *slices, unsigned *seed, unsigned round)
{
	json_t *slice = json_object_iter_value(json_object_iter(slices));
	json_t *endpoints = json_object_get(slice, "endpoints");
	cleanup_free char *name = xasprintf("copy%u", round);

	if (!slice)
		return;
	switch (rand_r(seed) % 5) {
	case 0:
		slice = json_deep_copy(slice);
		(void)json_object_set_new(
			json_object_get(slice, "metadata"), "name", json_string(name));
		(void)json_object_set_new(slices, name, slice);
		break;
	case 1: (void)json_array_clear(endpoints); break;
	case 2: (void)json_array_append(endpoints, json_array_get(endpoints, 0)); break;
	case 3: (void)json_object_set_new(slice, "ports", parse("[{'port': 1}]")); break;
	default:
		(void)json_object_set_new(
			json_array_get(endpoints, 0), "zone", json_string("z"));
	}
}

START_TEST(test_one_plan_repairs_any_change)
{
	static const char *const pods[] = {
		NULL, NULL, NULL, ENDED, DELETING, SPEC("'containers': [{" SQL("") "}]")};
	static const char *const claims[] = {NULL, NULL, NULL, DEVICES(""),
		DEVICES(DEVICE("lan", "True", ADDRESS ", 'fd00::1/64'"))};
	struct names_world w = {.driver = DRIVER};
	json_auto_t *slices = json_object();
	unsigned seed = 1;

	for (unsigned round = 0; round < 25; round++) {
		put_service(&w, rand_r(&seed) % 3 ? TO_SQL("TCP") : NULL);
		for (int i = 0; i < 60; i++) {
			const unsigned number = (unsigned)rand_r(&seed) % 250;

			put_pod(&w, number, pods[(size_t)rand_r(&seed) % ARRAY_SIZE(pods)]);
			put_claim(
				&w, number, claims[(size_t)rand_r(&seed) % ARRAY_SIZE(claims)]);
		}
		damage(slices, &seed, round);
		free(reconcile(&w, slices));
		check_slices(&w, slices);
		check_steps(&w, slices, "");
	}
	names_world_fini(&w);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("names");
	TCase *tests = tcase_create("names");

	tcase_add_loop_test(tests, test_selector_text, 0, ARRAY_SIZE(selector_cases));
	tcase_add_test(tests, test_selector_length);
	tcase_add_loop_test(tests, test_annotations, 0, ARRAY_SIZE(service_cases));
	tcase_add_loop_test(tests, test_endpoints, 0, ARRAY_SIZE(endpoint_cases));
	tcase_add_test(tests, test_only_relevant_changes_queue_a_service);
	tcase_add_loop_test(tests, test_plan, 0, ARRAY_SIZE(plan_cases));
	tcase_add_test(tests, test_a_pod_with_other_ports_moves_alone);
	tcase_add_test(tests, test_one_plan_repairs_any_change);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
