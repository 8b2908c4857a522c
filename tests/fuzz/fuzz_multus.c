/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What `statctl multus` reads. The first byte chooses: a pod's annotation, a plugin's configuration, the kubelet's
 * checkpoint, or an answer of its pod-resources API.
 */
#include <assert.h>
#include <string.h>

#include "common/base/util.h"
#include "statctl/multus/answer.h"
#include "statctl/multus/delegate.h"
#include "statctl/multus/grants.h"
#include "common/kube/objects/multus_selection.h"
#include "tests/fuzz/fuzz.h"

/* A network has a name and a namespace, and a failure adds none. */
static void annotation(const char *text)
{
	struct selections found = {};
	struct err err = ERR_INIT;

	if (selections_parse(text, "default", &found, &err) < 0)
		assert(err.kind == ERR_INVALID && found.n == 0);
	for (size_t i = 0; i < found.n; i++)
		assert(*found.v[i].name && *found.v[i].namespace);
	selections_fini(&found);
}

/* The result is a configuration with the device in it, and does not change when the same device is set again. */
static void config(const char *text)
{
	cleanup_buf struct buf once = BUF_INIT, again = BUF_INIT;
	struct err err = ERR_INIT;
	bool has_device;

	if (delegate_config(text, "net", "0000:01:00.1", &once, &err) < 0) {
		assert(err.kind == ERR_INVALID);
		return;
	}
	assert(delegate_config(once.data, "net", "0000:01:00.1", &again, &err) == 0);
	assert(strcmp(once.data, again.data) == 0);
	free(delegate_type(once.data, &has_device));
	assert(has_device);
}

/* The devices of a container and resource are together, and sorted. */
static void check_order(const struct grants *g)
{
	for (size_t i = 1; i < g->n; i++) {
		const struct grant *before = &g->v[i - 1], *now = &g->v[i];

		assert(before->group < now->group ||
			(before->group == now->group && strcmp(before->id, now->id) <= 0 &&
				strcmp(before->container, now->container) == 0 && strcmp(before->resource, now->resource) == 0));
	}
}

static void checkpoint(const char *text, size_t len, enum multus_release release)
{
	struct grants found = {};
	struct err err = ERR_INIT;

	if (grants_of_checkpoint(text, len, "u", release, &found, &err) < 0)
		assert(err.kind == ERR_INVALID);
	else if (release == MULTUS_NOW)
		check_order(&found);
	grants_fini(&found);
}

static void answer(const void *bytes, size_t len, enum multus_release release)
{
	struct grants found = {};
	struct err err = ERR_INIT;
	json_t *pods = answer_decode(bytes, len, &err);

	assert(pods || err.kind == ERR_INVALID);
	if (pods && grants_of_answer(pods, "n", "p", release, &found, &err) == 0 && release == MULTUS_NOW)
		check_order(&found);
	grants_fini(&found);
	json_decref(pods);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input in = {data, size};
	const uint8_t choice = input_byte(&in);
	const enum multus_release release = choice / 4 % (MULTUS_4_3 + 1);
	cleanup_free char *text = xmemdup0(in.data, in.size);

	switch (choice % 4) {
	case 0: annotation(text); break;
	case 1: config(text); break;
	case 2: checkpoint(text, in.size, release); break;
	default: answer(text, in.size, release);
	}
	return 0;
}
