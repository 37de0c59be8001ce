/* Table providers: where a table's schema and splits come from, and what becomes of the rows written to it.
 *
 * The compiler does no I/O, so a statement asks a provider between its steps: `open` when the analyzer requests a
 * table, `scan` after the optimizer has pushed down what it can, and the rest around the job of a write. Every method
 * runs on the statement's thread, may wait until the statement is cancelled, and allocates in the statement's arena.
 * A provider itself is static and has no state. */
#ifndef SC_TABLES_PROVIDER_H
#define SC_TABLES_PROVIDER_H

#include "roles/driver/catalog/catalog.h"

struct sc_opt;    /* compiler/optimizer/optimizer.h */
struct sc_output; /* commands/dml/write.h */
struct sc_run;    /* session/private.h */

#define SC_SCAN_NO_LIMIT UINT64_MAX

struct sc_scan_request {
    const struct sc_logical *relation;    /* a RELATION node, with only the columns that the query uses */
    const struct sc_expr *const *filters; /* conjuncts; their columns are positions in relation->out */
    uint32_t n_filters;
    uint64_t limit;     /* only the first so many rows are read; SC_SCAN_NO_LIMIT whenever there are filters */
    struct sc_opt *opt; /* for new nodes and attributes */
};

struct sc_scan_reply {
    /* Replaces the node and has its output: the node with its splits, or operators over such a node. It may return
     * more rows than were asked for. */
    const struct sc_logical *plan;
    bool *applied; /* by filter, all false at first; true: the plan returns no row that fails it */
};

/* The first member of a provider's state of a write. It describes the job, whose tasks stage the rows. */
struct sc_table_write {
    const struct sc_logical *plan;    /* analyzed */
    const struct sc_write *files;     /* the plan's rows go to these files; NULL: it does the writing itself */
    const struct sc_buckets *buckets; /* of those files */
};

struct sc_provider {
    /* The schema and the statistics, as of now. The relation lasts as long as the statement's arena and hold. */
    struct sc_error *(*open)(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret);
    /* The splits of one scan of a relation that `open` has returned, perhaps to an earlier statement. */
    struct sc_error *(*scan)(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);
    /* Prepares to write `rows`. After success, either `commit` or `abort` is called, once. */
    struct sc_error *(*begin_write)(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                    struct sc_table_write **ret);
    /* Takes a batch of the job's result: what the tasks report of their work. */
    struct sc_error *(*add_results)(struct sc_run *x, struct sc_table_write *w, const struct sc_batch *results);
    /* Publishes all rows or, if it fails, cleans up as `abort` does. */
    struct sc_error *(*commit)(struct sc_run *x, struct sc_table_write *w);
    /* Removes what the tasks have staged. Takes the error that has ended the write, and returns the one to report. */
    struct sc_error *(*abort)(struct sc_run *x, struct sc_table_write *w, struct sc_error *cause);
};

/* Never NULL: a format that nobody else provides is one of files, whose provider reports it if it is unknown. */
const struct sc_provider *sc_provider_of(const struct sc_run *x, struct sc_str format);
bool sc_format_is_files(const struct sc_run *x, struct sc_str format);
/* Is it a table of the catalog with another provider than files, whether or not this session has that provider? */
static inline bool sc_table_is_provided(const struct sc_table *t) {
    return !t->is_view && !t->temporary && t->name.n && !t->path.n;
}
/* For sc_scope.open; `run` is the statement. */
struct sc_error *sc_provider_open(void *run, const struct sc_table *t, const struct sc_relation **ret);
/* Runs the job of a write that has begun, and passes its results to `add_results`. The caller commits or aborts. */
struct sc_error *sc_provider_run_tasks(struct sc_run *x, const struct sc_provider *provider, struct sc_table_write *w);

/* Gives each relation of an optimized plan its splits (scan.c). */
struct sc_error *sc_run_plan_scans(struct sc_run *x, const struct sc_logical **plan);

#endif
