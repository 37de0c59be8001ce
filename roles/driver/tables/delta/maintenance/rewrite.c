/* A shuffle takes each row to the task of its new file. */
#include "rewrite.h"
#include "roles/driver/tables/delta/labels.h"
#include "roles/driver/tables/delta/write/replace.h"

static struct sc_error *label_files(struct sc_delta_rewrite *r, uint32_t number, struct sc_data_files *to) {
    const struct sc_delta_bin *bin = &r->o->bins.v[number];
    const uint32_t values[SC_REWRITE_LABELS] = {number, r->n_outputs, bin->n_outputs, sc_delta_sampling_of(r->o, bin)};
    if ((r->n_outputs += bin->n_outputs) > SC_REPARTITION_MAX)
        return SC_DELTA_ERR(
            r->t, NOT_ALLOWED,
            SC_F("writing more than %" PRIu32 " files at once; select fewer partitions", SC_REPARTITION_MAX));
    for (size_t i = 0; i < bin->files.n; i++) {
        const struct sc_data_file *file = bin->files.v[i];
        SC_TRY(sc_delta_label_file(r->t->a, r->names, values, SC_REWRITE_LABELS, &file));
        SC_TRY_ALLOC(sc_vec_push(r->t->a, to, file));
    }
    return NULL;
}

/* `written` gets the columns of the new files. */
static struct sc_error *scan(struct sc_delta_rewrite *r, struct sc_sql_list *written) {
    struct sc_arena *a = r->t->a;
    struct sc_delta_transaction reader = *r->t;
    struct sc_data_files files = {0};
    struct sc_sql_list hidden;
    struct sc_ast_rel from;
    SC_TRY(sc_delta_row_tracking_columns(r->t, &hidden));
    for (uint32_t i = 0; i < SC_REWRITE_LABELS; i++) {
        SC_TRY(sc_delta_add_label_column(a, r->names[i], &reader.metadata));
        SC_TRY(sc_sql_add(a, &hidden, sc_rewrite_column(r, i)));
    }
    for (uint32_t i = 0; i < r->o->bins.n; i++)
        SC_TRY(label_files(r, i, &files));
    SC_TRY(sc_delta_rows_of(&reader, files, &from));
    SC_TRY(sc_delta_select_stored(r->t, from, sc_sql_true(a), hidden, &r->plan));
    for (uint32_t i = 0; i + SC_REWRITE_LABELS < r->plan->n_out; i++)
        SC_TRY(sc_sql_add(a, written, sc_sql_column(a, r->plan->out[i].name)));
    return NULL;
}

/* Ordered files are sorted too, so that readers can skip row groups. */
static struct sc_error *distribute(struct sc_delta_rewrite *r) {
    const struct sc_ast_sort output = {
        sc_rewrite_column(r, r->o->order.n ? SC_REWRITE_OUTPUT : SC_REWRITE_FIRST_OUTPUT)};
    const struct sc_ast_sort place = {sc_rewrite_column(r, SC_REWRITE_PLACE)};
    const struct sc_ast_repartition by_output = {SC_PARTITIONING_BY_ID, r->n_outputs, 1, &output};
    struct sc_ast_rel rows = {SC_R_PLAN, .plan = r->plan};
    if (!output.expr || !place.expr)
        return sc_error_no_memory();
    SC_TRY(sc_select_from(r->t->x, rows, (struct sc_ast_select){.repartition = &by_output}, &rows.plan));
    return sc_select_query(
        r->t->x, rows, (struct sc_ast_select){0},
        (struct sc_ast_query){.sort_scope = SC_SORT_PARTITION, .n_order = r->o->order.n > 0, .order = &place},
        &r->plan);
}

struct sc_error *sc_delta_rewrite_bins(const struct sc_delta_optimization *o) {
    struct sc_delta_transaction *t = o->t;
    struct sc_delta_rewrite r = {o, t};
    struct sc_sql_list written = {0};
    for (size_t i = 0; i < SC_REWRITE_COLUMNS; i++)
        SC_TRY_ALLOC((r.names[i] = sc_str_c(sc_arena_printf(t->a, "%s-%zu", t->id.text, i))).p);
    SC_TRY(scan(&r, &written));
    if (o->order.n)
        SC_TRY(sc_delta_order_rows(&r));
    SC_TRY(distribute(&r));
    SC_TRY(sc_select(t->x, written, &r.plan));
    return sc_delta_write_files(t, r.plan, (struct sc_delta_output){t->table.options.v, (uint32_t)t->table.options.n});
}
