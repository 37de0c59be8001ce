/* The functions of select.h that run a query. */
#include "roles/driver/query/query.h"
#include "select.h"

struct sc_error *sc_select_each(struct sc_run *x, const struct sc_logical *plan,
                                struct sc_error *(*take)(void *arg, const struct sc_batch *b, uint32_t row),
                                void *arg) {
    const struct sc_batch *b;
    struct sc_cursor *cursor;
    struct sc_error *e = NULL;
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    while (!e && !(e = cursor->next(cursor, &b)) && b)
        for (uint32_t i = 0; !e && i < sc_batch_count(b); i++)
            e = take(arg, b, sc_batch_row(b, i));
    cursor->close(cursor);
    return e;
}

struct text_list {
    struct sc_arena *a;
    struct sc_texts *texts;
};

static struct sc_error *add_text(void *arg, const struct sc_batch *b, uint32_t row) {
    const struct text_list *to = arg;
    if (sc_vec_is_null(b->cols, row))
        return NULL;
    const struct sc_strv *values = sc_vec_values(b->cols);
    const struct sc_str text = sc_arena_str(to->a, sc_strv_str(&values[sc_vec_index(b->cols, row)]));
    return text.p && sc_vec_push(to->a, to->texts, text) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_select_texts(struct sc_run *x, struct sc_ast_rel from, sc_sql item, sc_sql condition,
                                 struct sc_texts *ret) {
    const struct sc_logical *plan;
    *ret = (struct sc_texts){0};
    SC_TRY_ALLOC(condition);
    SC_TRY_ALLOC(item = sc_sql_cast(x->a, item, sc_type_of(SC_T_STRING)));
    SC_TRY(sc_select_from(
        x, from, (struct sc_ast_select){.distinct = true, .n_items = 1, .items = &item, .where = condition}, &plan));
    return sc_select_each(x, plan, add_text, &(struct text_list){x->a, ret});
}

struct sc_error *sc_select_counts(struct sc_run *x, const struct sc_named_count *counts, size_t n) {
    struct sc_field *fields = SC_NEW_N(x->a, struct sc_field, n);
    struct sc_value *row = SC_NEW_N(x->a, struct sc_value, n);
    const struct sc_value **rows = SC_NEW(x->a, const struct sc_value *);
    if (!fields || !row || !rows)
        return sc_error_no_memory();
    for (size_t i = 0; i < n; i++) {
        fields[i] = (struct sc_field){sc_str_c(counts[i].name), sc_type_of(SC_T_LONG), true};
        row[i].i = (int64_t)counts[i].value;
    }
    *rows = row;
    return sc_run_result(x, (struct sc_schema){(uint32_t)n, fields}, rows, 1);
}
