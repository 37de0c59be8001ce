/* A task whose input was lost waits for it to be computed again, and then reads on where it was. The driver decides
 * whether it may (roles/driver/scheduler/suspension.c), and meanwhile runs those maps in its slot. */
#ifndef SC_EXECUTOR_SUSPENSION_H
#define SC_EXECUTOR_SUSPENSION_H

#include "base/vec.h"
#include "roles/executor/shuffle/shuffle.h"

struct task;
struct sc_executor;

enum sc_suspension_phase { SC_SUSPENSION_NONE, SC_SUSPENSION_WANTED, SC_SUSPENSION_SENT, SC_SUSPENSION_RESUMED };

struct sc_suspension { /* under x->lock */
    enum sc_suspension_phase phase;
    const Sc__TaskStatus *report;
    SC_VEC(struct sc_places *) superseded; /* that readers may still use; with references */
};

/* On the task's only thread. `lost` is not set if the driver has stopped its fetches. True: t->places and t->skewed are
 * new. False: the task is to end with its error. */
bool sc_executor_suspend(struct task *t, const struct sc_lost *lost, const struct sc_error *why);
/* Copies `lost` to a status of the task. */
void sc_executor_describe_loss(struct task *t, const struct sc_lost *lost, Sc__TaskStatus *to);

void sc_executor_take_resume(struct sc_executor *x, const Sc__ResumeTask *m); /* on the loop's thread */

#endif
