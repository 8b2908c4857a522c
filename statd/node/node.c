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

void statd_wait_for(void *statd, const char *what)
{
	struct statd *s = statd;

	str_replace(&s->waiting, what);
	daemon_status("waiting for %s", what);
}
