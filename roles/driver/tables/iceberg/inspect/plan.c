/* A few rows become constants. A stage's plan must fit one message, so more become a dataset, which tasks carry. */
#include "private.h"
#include "roles/common/expr/eval/program.h"
#include "roles/driver/cache/dataset.h"

#define CONSTANT_BYTES_MAX ((size_t)4 << 20)
#define CONSTANT_ROWS_MAX ((size_t)4096) /* a plan limits rows without columns too */
#define BATCH_ROWS 256u                  /* a row may have metrics of thousands of columns */

/* ---- constants ---- */

static size_t value_bytes(const struct sc_type *type, const struct sc_value *v) {
    size_t bytes = sizeof *v + (!v->null && sc_phys_of(type) == SC_P_STR ? v->s.n : 0);
    for (uint32_t i = 0; i < v->n_items; i++)
        bytes += value_bytes(type->fields[i % type->n_fields].type, &v->items[i]);
    return bytes;
}

/* Gives the node as many of the rows as fit. */
static struct sc_error *fill_values(const struct sc_iceberg_inspection *in, const struct sc_iceberg_column *used,
                                    struct sc_logical *values) {
    const size_t n = SC_MIN(in->rows.n, CONSTANT_ROWS_MAX);
    SC_TRY_ALLOC(values->values.rows = SC_NEW_N(in->table.a, const struct sc_value *, n));
    for (size_t i = 0, bytes = 0; i < n && bytes < CONSTANT_BYTES_MAX; i++) {
        struct sc_value row = {0};
        SC_TRY(sc_iceberg_column_value(&in->table, used, in->rows.v[i], &row));
        values->values.rows[values->values.n_rows++] = row.items;
        for (uint32_t k = 0; k < row.n_items; k++)
            bytes += value_bytes(values->out[k].type, &row.items[k]);
    }
    return NULL;
}

/* ---- a dataset ---- */

static struct sc_error *add_batch(const struct sc_iceberg_table *t, const struct sc_iceberg_column *used,
                                  const void *const *rows, uint32_t n, struct sc_local_rows *to) {
    struct sc_batch b = {n, (uint32_t)used->children.n, SC_NEW_N(t->a, struct sc_vec, used->children.n)};
    const struct sc_value *values[BATCH_ROWS];
    SC_TRY_ALLOC(b.cols);
    SC_TRY(sc_cancel_check(t->x->r->cancel));
    for (uint32_t k = 0; k < b.n_cols; k++) {
        struct sc_value *cells = SC_NEW_N(t->a, struct sc_value, n);
        SC_TRY_ALLOC(cells);
        for (uint32_t i = 0; i < n; i++) {
            values[i] = &cells[i];
            SC_TRY(sc_iceberg_column_value(t, used->children.v[k], rows[i], &cells[i]));
        }
        SC_TRY(sc_literal_vec(t->a, used->children.v[k]->type, values, n, &b.cols[k]));
    }
    return sc_local_rows_add(to, &b);
}

static struct sc_error *make_dataset(const struct sc_iceberg_inspection *in, const struct sc_iceberg_column *used,
                                     const struct sc_schema *schema, struct sc_dataset **ret) {
    struct sc_iceberg_table t = in->table;
    struct sc_local_rows *rows;
    struct sc_arena scratch = {0};
    struct sc_error *e = NULL;
    SC_TRY(sc_local_rows_new(t.x->s, schema, &rows));
    t.a = &scratch;
    for (size_t at = 0; !e && at < in->rows.n; at += BATCH_ROWS) {
        sc_arena_reset(&scratch);
        e = add_batch(&t, used, in->rows.v + at, (uint32_t)SC_MIN(in->rows.n - at, (size_t)BATCH_ROWS), rows);
    }
    if (!e)
        e = sc_local_rows_end(rows, ret);
    sc_local_rows_free(rows);
    sc_arena_free(&scratch);
    return e;
}

struct sc_error *sc_iceberg_plan_rows(const struct sc_iceberg_inspection *in, const struct sc_iceberg_column *used,
                                      const struct sc_logical *node, const struct sc_logical **ret) {
    struct sc_run *x = in->table.x;
    struct sc_logical *plan = SC_NEW(x->a, struct sc_logical);
    const struct sc_schema schema = {node->n_out, SC_NEW_N(x->a, struct sc_field, node->n_out)};
    uint32_t *columns = SC_NEW_N(x->a, uint32_t, node->n_out);
    struct sc_dataset *dataset = NULL;
    if (!schema.fields || !columns || !(*ret = plan))
        return sc_error_no_memory();
    *plan = (struct sc_logical){SC_L_VALUES, node->n_out, node->out};
    SC_TRY(fill_values(in, used, plan));
    if (plan->values.n_rows == in->rows.n)
        return NULL;
    for (uint32_t i = 0; i < node->n_out; i++) {
        schema.fields[i] = (struct sc_field){node->out[i].name, node->out[i].type, node->out[i].nullable};
        columns[i] = i;
    }
    *plan = (struct sc_logical){SC_L_RELATION, node->n_out, node->out, .relation = {.columns = columns}};
    SC_TRY(make_dataset(in, used, &schema, &dataset));
    SC_TRY(sc_hold_add(&x->r->hold, dataset));
    return sc_dataset_read(x, dataset, NULL, SC_READ_FILL, &plan->relation.rel);
}
