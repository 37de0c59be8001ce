/* Checks that the tasks of a stage, taken together, compute it exactly once. Private to the scheduler, and called on
 * its thread. A violation is a defect of sparkc, and is returned as INTERNAL_ERROR. A gang is one task, and is not
 * checked. */
#ifndef SC_SCHEDULER_AUDIT_H
#define SC_SCHEDULER_AUDIT_H

#include "roles/driver/scheduler/state.h"

/* Of a stage that has just been cut: every split, shuffle partition, map output of a divided partition and constant is
 * in exactly one task. Only what a join looks rows up in may be in several. Sets st->audit.passes. */
struct sc_error *sc_audit_shares(struct job *j, struct stage *st);

/* A task has finished, and its sizes and rows are set. Notes what it has read, and checks its broadcasts. */
struct sc_error *sc_audit_task(struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *status);
/* All tasks have finished: they have read as many rows as the stage's inputs have written. */
struct sc_error *sc_audit_rows(const struct job *j, const struct stage *st);

#endif
