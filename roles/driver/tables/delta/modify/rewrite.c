#include "modify.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/tables/delta/changes.h"
#include "roles/driver/tables/delta/write/replace.h"

/* Up to both, one task writes all rows in their old order, so that frequent small changes do not multiply files. */
#define SMALL_BYTES ((uint64_t)1 << 20)
#define SMALL_ROWS 20000u

static sc_sql action_between(struct sc_arena *a, enum sc_row_action first, enum sc_row_action last) {
    return SC_SQL_CALL(a, "between", sc_sql_column(a, SC_ROW_ACTION), sc_sql_int(a, first), sc_sql_int(a, last));
}

static uint64_t count_new_rows(const struct sc_delta_modify *m) {
    return sc_rows_updated(&m->change) + m->change.counts[SC_ROW_INSERT];
}

static struct sc_ast_rel change_set(const struct sc_delta_modify *m) {
    return (struct sc_ast_rel){SC_R_RELATION, .relation = m->change.rows};
}

/* The stored columns, `hidden`, and the two that write_rows orders by. */
static struct sc_error *select_rows(struct sc_delta_modify *m, struct sc_ast_rel from, sc_sql condition,
                                    struct sc_sql_list hidden, const struct sc_logical **ret) {
    SC_TRY(sc_sql_add(m->t.a, &hidden, sc_sql_column(m->t.a, SC_ROW_FILE)));
    SC_TRY(sc_sql_add(m->t.a, &hidden, sc_sql_column(m->t.a, SC_ROW_POSITION)));
    return sc_delta_select_stored(&m->t, from, condition, hidden, ret);
}

static struct sc_error *write_rows(struct sc_delta_modify *m, const struct sc_logical *plan, bool is_small,
                                   struct sc_delta_output to) {
    static const struct sc_ast_repartition single = {SC_PARTITIONING_COALESCE, 1};
    struct sc_delta_transaction *t = &m->t;
    const struct sc_ast_sort order[] = {{sc_sql_column(t->a, SC_ROW_FILE), .nulls_last = true},
                                        {sc_sql_column(t->a, SC_ROW_POSITION)}};
    struct sc_ast_rel from = {SC_R_PLAN, .plan = plan};
    struct sc_sql_list items = {0};
    if (!order[0].expr || !order[1].expr)
        return sc_error_no_memory();
    if (is_small) {
        SC_TRY(sc_select_from(t->x, from, (struct sc_ast_select){.repartition = &single}, &from.plan));
        SC_TRY(sc_select_query(
            t->x, from, (struct sc_ast_select){0},
            (struct sc_ast_query){.sort_scope = SC_SORT_PARTITION, .n_order = SC_COUNTOF(order), .order = order},
            &plan));
    }
    for (uint32_t i = 0; i < plan->n_out - SC_COUNTOF(order); i++)
        SC_TRY(sc_sql_add(t->a, &items, sc_sql_column(t->a, plan->out[i].name)));
    SC_TRY(sc_select(t->x, items, &plan));
    return sc_delta_write_files(t, plan, to);
}

/* ---- data files ---- */

static struct sc_error *select_copied(struct sc_delta_modify *m, const struct sc_logical **ret) {
    struct sc_ast_rel from = {SC_R_PLAN};
    struct sc_sql_list hidden;
    SC_TRY(sc_delta_row_tracking_columns(&m->t, &hidden));
    SC_TRY(sc_delta_scan_addressed(&m->t, m->copied, &from.plan));
    return select_rows(m, from, sc_sql_true(m->t.a), hidden, ret);
}

/* An updated row keeps its ID, and has the version of its new file. */
static struct sc_error *select_new(struct sc_delta_modify *m, const struct sc_logical **ret) {
    struct sc_arena *a = m->t.a;
    struct sc_sql_list hidden;
    SC_TRY(sc_delta_row_tracking_columns(&m->t, &hidden));
    for (size_t i = 0; i < hidden.n; i++)
        hidden.v[i] = SC_SQL(a, ALIAS, hidden.v[i]->name.parts[0],
                             i ? sc_sql_null(a, sc_type_of(SC_T_LONG)) : sc_sql_column(a, SC_ROW_ID));
    SC_TRY(select_rows(m, change_set(m), action_between(a, SC_ROW_UPDATE, SC_ROW_INSERT), hidden, ret));
    SC_TRY(sc_delta_apply_lengths(&m->t, ret));
    return sc_delta_check_rows(&m->t, NULL, ret, &m->checks);
}

static struct sc_error *write_data(struct sc_delta_modify *m) {
    const struct sc_logical *plan = NULL, *rows;
    if (m->copied.n)
        SC_TRY(select_copied(m, &plan));
    if (count_new_rows(m)) {
        SC_TRY(select_new(m, &rows));
        SC_TRY(sc_select_union(m->t.x, rows, &plan));
    }
    return plan ? write_rows(m, plan, sc_delta_bytes_of(m->copied) <= SMALL_BYTES && count_new_rows(m) <= SMALL_ROWS,
                             m->output)
                : NULL;
}

/* ---- change data files ---- */

static struct sc_error *select_changes(struct sc_delta_modify *m, struct sc_ast_rel from, sc_sql condition,
                                       const char *of_update, const char *otherwise, const struct sc_logical **ret) {
    struct sc_arena *a = m->t.a;
    struct sc_sql_list hidden = {0};
    const sc_sql type = SC_SQL(a, CASE, SC_STR(""), action_between(a, SC_ROW_UPDATE, SC_ROW_UPDATE_UNMATCHED),
                               sc_sql_string(a, sc_str_c(of_update)), sc_sql_string(a, sc_str_c(otherwise)));
    SC_TRY(sc_sql_add(a, &hidden, SC_SQL(a, ALIAS, SC_STR(SC_DELTA_CHANGE_TYPE), type)));
    return select_rows(m, from, condition, hidden, ret);
}

static struct sc_error *select_old(struct sc_delta_modify *m, const struct sc_logical **ret) {
    const struct sc_str passed[] = {SC_ROW_ACTION, SC_ROW_FILE, SC_ROW_POSITION};
    struct sc_arena *a = m->t.a;
    struct sc_ast_rel from = {SC_R_PLAN};
    struct sc_sql_list items = {0};
    for (uint32_t i = 0; i < m->change.row.n_fields; i++)
        SC_TRY(sc_sql_add(a, &items,
                          SC_SQL(a, ALIAS, m->change.row.fields[i].name,
                                 sc_sql_column(a, sc_str_c(sc_arena_printf(a, SC_ROW_OLD_FORMAT, i))))));
    for (size_t i = 0; i < SC_COUNTOF(passed); i++)
        SC_TRY(sc_sql_add(a, &items, sc_sql_column(a, passed[i])));
    SC_TRY(sc_select_from(m->t.x, change_set(m), (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v},
                          &from.plan));
    return select_changes(m, from, action_between(a, SC_ROW_DELETE, SC_ROW_UPDATE_UNMATCHED), "update_preimage",
                          "delete", ret);
}

static struct sc_error *write_changes(struct sc_delta_modify *m) {
    const struct sc_logical *plan, *rows;
    struct sc_delta_output to = m->output;
    to.is_change_data = true;
    SC_TRY(select_old(m, &plan));
    if (count_new_rows(m)) {
        SC_TRY(select_changes(m, change_set(m), action_between(m->t.a, SC_ROW_UPDATE, SC_ROW_INSERT),
                              "update_postimage", "insert", &rows));
        SC_TRY(sc_select_union(m->t.x, rows, &plan));
    }
    return write_rows(m, plan, count_new_rows(m) + sc_rows_deleted(&m->change) <= SMALL_ROWS, to);
}

/* Readers derive the changes of a commit that only inserts. */
struct sc_error *sc_delta_rewrite(struct sc_delta_modify *m) {
    SC_TRY(write_data(m));
    SC_TRY(sc_delta_check_row_count(&m->t, m->copied, count_new_rows(m)));
    return m->change.needs_old_values && m->t.removed.n ? write_changes(m) : NULL;
}
