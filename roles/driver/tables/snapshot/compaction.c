#include "compaction.h"

#include "base/uuid.h"
#include "roles/driver/compiler/logical.h"
#include "row_change.h"

struct sc_error *sc_data_files_group(struct sc_arena *a, struct sc_map *groups, struct sc_str key,
                                     const struct sc_data_file *file) {
    struct sc_data_files *files = sc_map_get(groups, key);
    if (!files && (!(files = SC_NEW(a, struct sc_data_files)) || !sc_map_put(a, groups, key, files)))
        return sc_error_no_memory();
    return sc_vec_push(a, files, file) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_data_file_label(struct sc_arena *a, size_t file_bytes, const struct sc_option *labels, uint32_t n,
                                    const struct sc_data_file **file) {
    const uint32_t n_own = (*file)->n_constants;
    struct sc_data_file *copy = sc_arena_alloc(a, file_bytes);
    struct sc_option *constants = SC_NEW_N(a, struct sc_option, (size_t)n_own + n);
    if (!copy || !constants)
        return sc_error_no_memory();
    memcpy(copy, *file, file_bytes);
    for (uint32_t i = 0; i < n_own; i++)
        constants[i] = copy->constants[i];
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC((constants[n_own + i] = labels[i]).value.p);
    copy->constants = constants;
    copy->n_constants += n;
    *file = copy;
    return NULL;
}

struct sc_error *sc_compaction_add(struct sc_compaction *c, struct sc_bin bin) {
    c->n_outputs += bin.n_outputs;
    return sc_vec_push(c->x->a, &c->bins, bin) ? NULL : sc_error_no_memory();
}

static struct sc_error *label_files(const struct sc_compaction *c, struct sc_data_files *to) {
    struct sc_arena *a = c->x->a;
    uint32_t first_output = 0;
    for (uint32_t number = 0; number < c->bins.n; number++) {
        const struct sc_bin *bin = &c->bins.v[number];
        const uint32_t stride = c->order.n ? sc_zorder_sampling_of(c, bin)
                                           : (uint32_t)SC_MIN(bin->rows / bin->n_outputs + 1, (uint64_t)INT32_MAX);
        const uint32_t values[SC_COMPACTION_LABELS] = {number, first_output, bin->n_outputs, stride};
        struct sc_option labels[SC_COMPACTION_LABELS];
        for (size_t i = 0; i < SC_COMPACTION_LABELS; i++)
            labels[i] = (struct sc_option){c->names[i], sc_str_c(sc_arena_printf(a, "%" PRIu32, values[i]))};
        for (size_t i = 0; i < bin->files.n; i++) {
            const struct sc_data_file *file = bin->files.v[i];
            SC_TRY(sc_data_file_label(a, c->file_bytes, labels, SC_COMPACTION_LABELS, &file));
            SC_TRY_ALLOC(sc_vec_push(a, to, file));
        }
        first_output += bin->n_outputs;
    }
    return NULL;
}

static sc_sql output_of(const struct sc_compaction *c, bool cuts_files) {
    struct sc_arena *a = c->x->a;
    if (!cuts_files)
        return sc_compaction_column(c, c->order.n ? SC_COMPACTION_OUTPUT : SC_COMPACTION_FIRST_OUTPUT);
    const sc_sql part =
        SC_SQL_CALL(a, "div", sc_sql_column(a, SC_ROW_POSITION), sc_compaction_column(c, SC_COMPACTION_STRIDE));
    const sc_sql last = SC_SQL_CALL(a, "-", sc_compaction_column(c, SC_COMPACTION_N_OUTPUTS), sc_sql_int(a, 1));
    return sc_sql_cast(
        a,
        SC_SQL_CALL(a, "+", sc_compaction_column(c, SC_COMPACTION_FIRST_OUTPUT), SC_SQL_CALL(a, "least", part, last)),
        sc_type_of(SC_T_INT));
}

/* Ordered files are sorted too, so that readers can skip row groups. */
static struct sc_error *distribute(struct sc_compaction *c, bool cuts_files) {
    const struct sc_ast_sort output = {output_of(c, cuts_files)};
    const struct sc_ast_sort place = {sc_compaction_column(c, SC_COMPACTION_PLACE)};
    const struct sc_ast_repartition by_output = {SC_PARTITIONING_BY_ID, (uint32_t)c->n_outputs, 1, &output};
    struct sc_ast_rel rows = {SC_R_PLAN, .plan = c->plan};
    if (!output.expr || !place.expr)
        return sc_error_no_memory();
    SC_TRY(sc_select_from(c->x, rows, (struct sc_ast_select){.repartition = &by_output}, &rows.plan));
    return sc_select_query(
        c->x, rows, (struct sc_ast_select){0},
        (struct sc_ast_query){.sort_scope = SC_SORT_PARTITION, .n_order = c->order.n > 0, .order = &place}, &c->plan);
}

struct sc_error *sc_compaction_plan(struct sc_compaction *c) {
    struct sc_arena *a = c->x->a;
    const bool cuts_files = !c->order.n && c->n_outputs > c->bins.n;
    struct sc_data_files files = {0};
    struct sc_sql_list written = {0};
    char id[SC_UUID_CHARS]; /* which no column of a table has in its name */
    SC_TRY(sc_uuid_new(id));
    for (size_t i = 0; i < SC_COMPACTION_COLUMNS; i++)
        SC_TRY_ALLOC((c->names[i] = sc_str_c(sc_arena_printf(a, "%s-%zu", id, i))).p);
    SC_TRY(label_files(c, &files));
    SC_TRY(c->scan(c, files, cuts_files, &c->plan));
    for (uint32_t i = 0; i + SC_COMPACTION_LABELS + cuts_files < c->plan->n_out; i++)
        SC_TRY(sc_sql_add(a, &written, sc_sql_column(a, c->plan->out[i].name)));
    if (c->order.n)
        SC_TRY(sc_zorder_rows(c));
    SC_TRY(distribute(c, cuts_files));
    return sc_select(c->x, written, &c->plan);
}
