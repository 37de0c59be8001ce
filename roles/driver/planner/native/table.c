/* Rows of the driver as a dataset. */
#include "job.h"
#include "roles/driver/cache/dataset.h"

struct table {
    struct sc_schema schema;
    uint64_t n_rows;
    sc_job_fill_fn *fill;
    void *arg;
    struct sc_arena mem;
};

static struct sc_error *add_rows(struct sc_df_planner *p, struct table *t, struct sc_local_rows *rows) {
    struct sc_build *columns = SC_NEW_N(&t->mem, struct sc_build, t->schema.n);
    struct sc_batch b = {.n_cols = t->schema.n, .cols = SC_NEW_N(&t->mem, struct sc_vec, t->schema.n)};
    if (!columns || !b.cols)
        return sc_error_no_memory();
    for (uint32_t c = 0; c < b.n_cols; c++)
        SC_TRY(sc_build_init(&columns[c], &t->mem, t->schema.fields[c].type));
    for (uint64_t from = 0; from < t->n_rows; from += b.rows) {
        b.rows = (uint32_t)SC_MIN(t->n_rows - from, (uint64_t)SC_BATCH_ROWS);
        SC_TRY(sc_cancel_check(p->cancel));
        SC_TRY(t->fill(t->arg, from, b.rows, columns));
        for (uint32_t c = 0; c < b.n_cols; c++) {
            SC_TRY(sc_build_end(&columns[c], &b.cols[c]));
            if (columns[c].n != b.rows)
                return SC_ERR(INTERNAL_ERROR, {"message", "The columns of a driver's table differ in length."});
        }
        SC_TRY(sc_local_rows_add(rows, &b));
        for (uint32_t c = 0; c < b.n_cols; c++)
            sc_build_reset(&columns[c]);
    }
    return NULL;
}

static struct sc_error *make_frame(struct sc_df_planner *p, struct table *t, struct sc_dataframe *df) {
    struct sc_local_rows *rows;
    struct sc_dataset *d = NULL;
    SC_TRY(sc_local_rows_new(p->session, &t->schema, &rows));
    struct sc_error *e = add_rows(p, t, rows);
    if (!e)
        e = sc_local_rows_end(rows, &d);
    sc_local_rows_free(rows);
    SC_TRY(e);
    SC_TRY(sc_hold_add(&df->hold, d));
    return sc_session_analyze_leaf(p->session, df, &d->leaf, p->cancel);
}

struct sc_error *sc_job_table(struct sc_df_planner *p, const char *columns_ddl, uint64_t n_rows, sc_job_fill_fn *fill,
                              void *arg, struct sc_plan_input *ret) {
    const struct sc_type *row = sc_job_type(p, columns_ddl);
    struct sc_dataframe *df;
    SC_TRY(sc_tree_error(p));
    struct table t = {sc_job_schema(row), n_rows, fill, arg};
    SC_TRY(sc_dataframe_new(&df));
    struct sc_error *e = make_frame(p, &t, df);
    if (!e)
        e = sc_plan_use(p, df, ret);
    sc_arena_free(&t.mem);
    sc_shared_unref(df);
    return e;
}
