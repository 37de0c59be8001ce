/* Rows of a result that are final before its job has ended. Handing them out must not cost the job its recovery from
 * faults, so for many jobs there are none. */
#ifndef SC_SCHEDULER_EARLY_H
#define SC_SCHEDULER_EARLY_H

#include "scheduler.h"

/* Updates *ret, which starts zeroed, to the parts before the first unfinished one. They have no figures and are valid
 * until sc_sched_release. There are none if a fault could change their rows. */
void sc_sched_first_parts(struct sc_sched *s, uint32_t job, struct sc_job_result *ret);

/* Asks the first attempt of a job's only task for its blocks from number `first` on. True: its executor will reply with
 * ResultBlocks. Only with `fails_fast`, since another attempt may give the rows in another order. */
bool sc_sched_peek(struct sc_sched *s, uint32_t job, uint32_t first);

#endif
