/* SPDX-License-Identifier: Apache-2.0 */
/* The table of rows, the queue of those that the division must look at, and what all files of the world use. */
#include <assert.h>
#include <string.h>
#include <utlist.h>

#include "common/record/json_member.h"
#include "operatord/world/world.h"
#include "statd/config/networks.h"

struct row *world_row(struct world *w, const char *name)
{
	struct row *row = HASH_GET(w->rows, name);

	if (row)
		return row;
	row = NEW(struct row, .name = xstrdup(name), .page = ledger_page_of(name));
	HASH_ADD_KEYPTR(hh, w->rows, row->name, strlen(row->name), row);
	return row;
}

void world_touch(struct world *w, struct row *row)
{
	w->n_changes++;
	if (!row->prev_touched)
		DL_APPEND2(w->touched, row, prev_touched, next_touched);
}

static void untouch(struct world *w, struct row *row)
{
	if (row->prev_touched)
		DL_DELETE2(w->touched, row, prev_touched, next_touched);
	row->prev_touched = NULL;
}

struct row *world_next_touched(struct world *w)
{
	struct row *row = w->touched;

	if (row)
		untouch(w, row);
	return row;
}

void row_free(struct row *row)
{
	labels_fini(&row->labels);
	labels_fini(&row->node_labels);
	labels_fini(&row->cilium_labels);
	free(row->boot_id);
	free(row->name);
	free(row->uid);
	free(row->message);
	json_decref(row->lost);
	json_decref(row->cut_off);
	ip_set_fini(&row->node_addresses);
	ip_set_fini(&row->ranges);
	node_status_fini(&row->status);
	free(row->text);
	free(row->items.v);
	free(row->whole_ranges);
	free(row->last_change);
	free(row->cells);
	free(row->shortages);
	free(row->silent);
	free(row->wanted_silent);
	free(row->wanted_shortages);
	holding_fini(&row->holding);
	holding_fini(&row->draft);
	ip_set_fini(&row->strays);
	ip_set_fini(&row->draft_strays);
	free(row);
}

void row_drop_if_unused(struct world *w, struct row *row)
{
	if (row->is_node || row->cilium_labels.n > 0 || row->exists || row->write.call ||
		!holding_is_empty(&row->holding) || row->is_in_head)
		return;
	untouch(w, row);
	w->divided.is_current = false;
	assert(w->rows);
	HASH_DELETE(hh, w->rows, row);
	row_free(row);
}

bool row_is_current(const struct row *row)
{
	return row->owner && row->has_spec && !row->lacks_part;
}

const char *world_driver(const struct world *w)
{
	return w->driver ? w->driver : CONFIG_DEFAULT_DRIVER;
}

const struct row *row_first_by_name(const struct row *so_far, const struct row *row)
{
	return so_far && strcmp(so_far->name, row->name) < 0 ? so_far : row;
}

void world_cancel(struct world *w, struct write *write)
{
	if (!write->call)
		return;
	kube_cancel(take_ptr(write->call));
	w->n_writes--;
}

uint64_t version_of(const json_t *object)
{
	return strtoull(
		text_at(json_object_get(object, "metadata"), "resourceVersion"), NULL, 10);
}
