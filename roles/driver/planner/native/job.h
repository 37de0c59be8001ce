/* What an algorithm's loop on the driver is made of: native functions in plans, constant SQL over DataFrames, cached
 * inputs, and tables of the driver's own.
 *
 * Everything takes the planner of the request, and follows planner/tree.h: a constructor that fails returns
 * NULL and notes its error, which the next function that returns an error reports. */
#ifndef SC_PLANNER_NATIVE_JOB_H
#define SC_PLANNER_NATIVE_JOB_H

#include "roles/common/native/native.h"
#include "roles/driver/planner/step.h"

/* Whoever calls an algorithm calls this first, so that the DataFrames that it analyzes can be kept (keep.h). */
struct sc_error *sc_job_begin(struct sc_df_planner *p);

/* ---- plans ---- */

/* DDL in which VECTOR and MATRIX, in upper case, are types too: "id INT, center VECTOR", "ARRAY<VECTOR>". */
const struct sc_type *sc_job_type(struct sc_df_planner *p, const char *ddl);
static inline struct sc_schema sc_job_schema(const struct sc_type *row) {
    return (struct sc_schema){row->n_fields, (struct sc_field *)(uintptr_t)row->fields};
}

/* These free `model`, which may be NULL, and report if it has failed. The input's columns are the arguments. */
sc_tree_expr sc_job_scalar(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                           const struct sc_type *returns, const sc_tree_expr *args, size_t n);
const struct sc_ast_rel *sc_job_map(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                                    const struct sc_ast_rel *input, const char *columns_ddl);

/* A constant query over the tables t0, t1, ..., with the literals args[0], args[1], ... for :a, :b, .... Users' names
 * and values never go into the text: project their columns to fixed names first. */
const struct sc_ast_rel *sc_job_query(struct sc_df_planner *p, const char *sql, const struct sc_ast_rel *const *tables,
                                      size_t n_tables, const sc_tree_expr *args, size_t n_args);
#define SC_TABLES(...)                          \
    (const struct sc_ast_rel *[]){__VA_ARGS__}, \
        sizeof((const struct sc_ast_rel *[]){__VA_ARGS__}) / sizeof(const struct sc_ast_rel *)
#define SC_QUERY(p, sql, ...) sc_job_query((p), (sql), SC_TABLES(__VA_ARGS__), NULL, 0)

/* ---- running ---- */

/* Computes the rows now and keeps them on the executors, in memory or on disk, for as long as the DataFrame or anything
 * made of it is held. Lost partitions are computed again from `rel`, which is therefore kept too. Unless `rel` ends
 * with a repartitioning, partitions have up to 32 MiB, and 65,536 rows or a 4,096th of a larger task's. */
struct sc_error *sc_job_cache(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_input *ret);
/* The same without keeping `rel`, so that a loop's plans do not grow. Reading lost rows fails with CHECKPOINT_LOST. */
struct sc_error *sc_job_checkpoint(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_input *ret);

/* Runs a fold and writes its n doubles, or zeros if there are no rows. Frees `model`. These two leave nothing in the
 * planner, so loops may call them freely. */
struct sc_error *sc_job_fold(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                             const struct sc_ast_rel *input, double *out, size_t n);
/* Runs a query and passes its rows, in order, to `each`. Columns of vectors are viewed, and nulls are allowed. */
typedef struct sc_error *sc_job_rows_fn(void *arg, const struct sc_native_batch *rows);
struct sc_error *sc_job_scan(struct sc_df_planner *p, const struct sc_ast_rel *rel, sc_job_rows_fn *each, void *arg);

/* Makes *inner a planner for one iteration; sc_planner_end(inner) frees its trees and lets go of its DataFrames. It may
 * use the trees of `outer`. To keep a DataFrame longer, take a reference, and later pass it to sc_plan_use. */
void sc_job_scope(const struct sc_df_planner *outer, struct sc_df_planner *inner);

/* How many tasks can run at once; at least 1. */
struct sc_error *sc_job_parallelism(struct sc_df_planner *p, uint32_t *ret);
SC_PRINTF(2, 3) void sc_job_warn(struct sc_df_planner *p, const char *format, ...);

/* ---- the driver's rows ---- */

/* Appends rows `from` to `from + n - 1` to the builders, one for each column. Long strings are not copied. */
typedef struct sc_error *sc_job_fill_fn(void *arg, uint64_t from, uint32_t n, struct sc_build *columns);
/* A DataFrame of any size, which is stored compactly. For a few rows, sc_tree_rows is simpler. */
struct sc_error *sc_job_table(struct sc_df_planner *p, const char *columns_ddl, uint64_t n_rows, sc_job_fill_fn *fill,
                              void *arg, struct sc_plan_input *ret);

#endif
