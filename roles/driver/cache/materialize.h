/* A plan's rows as a DataFrame that other statements read, while only its owner can run the plan.
 *
 * The owner is one statement, and calls all of these on its thread. A reader that finds rows missing, because the job
 * has failed or an executor was lost, waits until the owner has run the plan again, and gets that job's error. */
#ifndef SC_CACHE_MATERIALIZE_H
#define SC_CACHE_MATERIALIZE_H

#include "dataset.h"

struct sc_materialization {
    struct sc_dataframe *df; /* a reference, until the end; others may take their own and keep it longer */
    struct sc_dataset *dataset;
    const struct sc_logical *plan;
};

/* Runs the analyzed plan and keeps its rows on the executors. Its columns are `schema`, and may be followed by the
 * column of sc_logical_append_origin. A failure of the job is left to the first reader. After success,
 * sc_materialize_end must follow. */
struct sc_error *sc_materialize_begin(struct sc_run *x, const struct sc_logical *plan, const struct sc_schema *schema,
                                      struct sc_materialization *ret);
bool sc_materialize_is_wanted(const struct sc_materialization *m); /* does a reader wait for sc_materialize_run? */
void sc_materialize_run(struct sc_run *x, const struct sc_materialization *m);
/* Of the latest run, until the next one; NULL: it has succeeded. */
const struct sc_error *sc_materialize_failure(const struct sc_materialization *m);
/* Nothing is computed after this. Returns a failure of the job that no reader has got. */
struct sc_error *sc_materialize_end(struct sc_materialization *m);

struct sc_scratch_directory {
    const char *path;                /* that all executors can reach; the caller makes and removes it. NULL: none */
    const struct sc_option *options; /* among them those of its storage */
    uint32_t n_options;
};

/* Runs the analyzed plan, and keeps its rows for this statement alone, which `scratch` must last for. They are never
 * computed again. Without a directory executors hold them, and a job that reads *ret after a loss fails with
 * CHECKPOINT_LOST. `ret_rows` may be NULL. */
struct sc_error *sc_materialize_once(struct sc_run *x, struct sc_str name, const struct sc_logical *plan,
                                     const struct sc_scratch_directory *scratch, const struct sc_relation **ret,
                                     uint64_t *ret_rows);

#endif
