/* Why a stage was slow, judged from the metrics of its tasks. Pure, and of constant size however many tasks there are;
 * one thread at a time. */
#ifndef SC_METRICS_DIAGNOSIS_H
#define SC_METRICS_DIAGNOSIS_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "metrics/events/details.h"

enum sc_cause {
    SC_CAUSE_NONE,
    SC_CAUSE_SKEW,
    SC_CAUSE_SPILL,
    SC_CAUSE_CPU_CONTENTION,
    SC_CAUSE_SLOW_DISK,
    SC_CAUSE_SLOW_LINK,
    SC_CAUSE_SMALL_FILES,
    SC_CAUSE_FEW_PARTITIONS,
    SC_CAUSE_PYTHON,
    SC_CAUSE_JVM,
    SC_CAUSE_COUNT
};

struct sc_finding {
    enum sc_cause cause;
    char text[512]; /* the cause and its remedy, in sentences; empty for SC_CAUSE_NONE. Contains names of hosts and
                       functions. */
};

struct sc_diagnosis;

struct sc_diagnosis *sc_diagnosis_new(void);              /* NULL: out of memory */
void sc_diagnosis_free(struct sc_diagnosis *d);           /* NULL is fine */
struct sc_diagnosis *sc_diagnosis_in(struct sc_arena *a); /* one that ends with the arena; NULL: out of memory */
struct sc_diagnosis *sc_diagnosis_copy(const struct sc_diagnosis *d); /* of NULL: a new one. NULL: out of memory */

/* A task attempt that has succeeded, or what is known of an unfinished one. One without metrics is left out. */
void sc_diagnosis_add(struct sc_diagnosis *d, const struct sc_task_info *task, sc_ms duration_ms);
const struct sc_task_metrics *sc_diagnosis_total(const struct sc_diagnosis *d); /* of those tasks */

/* The first cause that applies, in the order of docs/troubleshooting.md. `slots`: of the application; 0: unknown.
 * `operators`: their names in the stage's events, one on a line; may be NULL. */
void sc_diagnose(const struct sc_diagnosis *d, sc_ms stage_ms, uint32_t slots, const char *operators,
                 struct sc_finding *ret);

/* Appends indented lines that say where the tasks' time went, and what the kernel counted. */
void sc_diagnosis_put_times(const struct sc_diagnosis *d, struct sc_buf *b);

const char *sc_cause_name(enum sc_cause cause); /* "skew", "slow disk" */

#endif
