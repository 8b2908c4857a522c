/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/node/node.h"

#include "common/base/util.h"

void statd_job_begin(struct statd *s)
{
	s->n_jobs++;
}

void statd_job_end(struct statd *s)
{
	s->n_jobs--;
	if (s->stopping && s->n_jobs == 0)
		s->life->idle(s);
}

void statd_wait_for(struct statd *s, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	free(s->waiting);
	s->waiting = buf_take(&text);
	daemon_status("waiting for %s", s->waiting);
}
