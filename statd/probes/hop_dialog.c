/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/probes/hop_dialog.h"

#define TRIES             3
#define TRIES_WITHOUT_MAC 2

bool hop_dialog_broadcasts(const struct hop_dialog *d)
{
	return !d->mac || (d->n_sent == 0 ? d->is_greeting : !d->has_broadcast);
}

enum hop_result hop_dialog_take(struct hop_dialog *d, const char *mac)
{
	const bool was_broadcast = hop_dialog_broadcasts(d);

	d->has_broadcast |= was_broadcast;
	d->n_sent++;
	if (mac) {
		str_replace(&d->mac, mac);
		return !was_broadcast || d->is_greeting ? HOP_RESULT_ANSWERS : HOP_RESULT_OPEN;
	}
	return d->n_sent >= (d->mac ? TRIES : TRIES_WITHOUT_MAC) ? HOP_RESULT_SILENT
								 : HOP_RESULT_OPEN;
}

void hop_news_fini(struct hop_news *news)
{
	free(news->mac);
	free(news->witness);
	strlist_fini(&news->silent);
}

void hop_news_add(struct hop_news *news, const char *key, const char *mac, uint64_t now)
{
	if (mac) {
		str_replace(&news->mac, mac);
		str_replace(&news->witness, key);
		strlist_fini(&news->silent);
		news->answered_ms = now;
		return;
	}
	news->silent_ms = now;
	if (strlist_has(&news->silent, key))
		return;
	strlist_add(&news->silent, key);
	news->widened_ms = now;
}

bool hop_news_awaits(const struct hop_news *news, const char *key)
{
	return news->silent.n > 0 && str_equal(news->witness, key) &&
	       !strlist_has(&news->silent, key);
}

/* A link that has not asked yet believes only a link that is new among the silent ones. So a few links that are cut off, or whose
 * pods drop the answers, cannot speak for the others. */
enum hop_result hop_news_for(const struct hop_news *news, const struct hop_listener *listener)
{
	if (news->answered_ms > 0 && news->answered_ms >= listener->since_ms)
		return listener->is_suspect ? HOP_RESULT_OPEN : HOP_RESULT_ANSWERS;
	if (news->silent.n < listener->n_links || news->silent_ms < listener->since_ms ||
		hop_news_awaits(news, listener->key))
		return HOP_RESULT_OPEN;
	return news->widened_ms >= listener->since_ms ||
			       strlist_has(&news->silent, listener->key)
		       ? HOP_RESULT_SILENT
		       : HOP_RESULT_OPEN;
}
