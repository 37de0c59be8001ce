/* The provider of Python data sources (pyspark.sql.datasource). Their objects are pickles that the engine passes from
 * one worker to another; contrib/python/sparkc_worker/data_sources.py is the other end of every record here. */
#ifndef SC_TABLES_PYTHON_H
#define SC_TABLES_PYTHON_H

#include "registry.h"
#include "roles/common/plan/record.h"
#include "roles/driver/tables/provider.h"

extern const struct sc_source_kind sc_source_python;
sc_sink_open sc_sink_open_python;

/* ---- the rest is private to the directory ---- */

/* The "type" of a record. */
enum sc_source_job {
    SC_SOURCE_CREATE = 1100,
    SC_SOURCE_PLAN_READ,
    SC_SOURCE_READ,
    SC_SOURCE_PLAN_WRITE,
    SC_SOURCE_WRITE,
    SC_SOURCE_COMMIT,
    SC_SOURCE_ABORT,
    SC_SOURCE_OFFER, /* from here on: of streaming queries */
    SC_SOURCE_PLAN_BATCH,
    SC_SOURCE_COMMIT_OFFSET,
    SC_SOURCE_PLAN_STREAM_WRITE,
};

/* python.c */

/* The fields from which a worker creates the source. DATA_SOURCE_NOT_FOUND if it is not registered. */
struct sc_error *sc_source_define(struct sc_run *x, struct sc_str name, const struct sc_option *options, uint32_t n,
                                  struct sc_str *ret);
/* A copy of the options in `a`, with the option "path" unless that is empty. */
struct sc_error *sc_source_options(struct sc_arena *a, const struct sc_option *options, uint32_t n, struct sc_str path,
                                   struct sc_option **ret, uint32_t *ret_n);
/* Calls a worker with `fields`, which it frees, and returns the record of its reply. An exception becomes
 * PYTHON_DATA_SOURCE. */
struct sc_error *sc_source_call(struct sc_run *x, enum sc_source_job job, struct sc_str name, struct sc_buf *fields,
                                struct sc_str *ret);
/* The first field with that key; PROTOCOL if there is none. */
struct sc_error *sc_source_field(struct sc_str record, const char *key, struct sc_str *ret);
/* A PYTHON_MAP over `input`, still without output. NULL: out of memory. */
struct sc_logical *sc_source_map(struct sc_arena *a, struct sc_str name, struct sc_str record,
                                 const struct sc_logical *input);

/* read.c */

struct sc_error *sc_source_open(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret);
struct sc_error *sc_source_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);
/* The same with a worker's `plan`: the reader and its partitions. */
struct sc_error *sc_source_scan_planned(struct sc_run *x, const struct sc_scan_request *request, struct sc_str plan,
                                        struct sc_scan_reply *reply);
/* Adds an option by which relations with the same provider_state are equal for the cache, and no others. */
struct sc_error *sc_source_identify(struct sc_arena *a, struct sc_relation *r);

/* filters.c */

/* Adds a field "filter" for each of the request's filters that PySpark has a class for. */
void sc_source_put_filters(struct sc_buf *record, const struct sc_scan_request *request);

/* write.c */

struct sc_error *sc_source_begin_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       struct sc_table_write **ret);
/* The same with the source's stream writer, unless batch_id is negative. */
struct sc_error *sc_source_begin_batch(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       int64_t batch_id, struct sc_table_write **ret);
struct sc_error *sc_source_add_results(struct sc_run *x, struct sc_table_write *write, const struct sc_batch *results);
struct sc_error *sc_source_commit(struct sc_run *x, struct sc_table_write *write);
struct sc_error *sc_source_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause);

#endif
