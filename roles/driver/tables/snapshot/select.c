#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/query/query.h"
#include "select.h"

static struct sc_ast_expr *new_node(struct sc_arena *a, enum sc_ast_expr_kind kind, struct sc_str name,
                                    const sc_sql *args, size_t n) {
    struct sc_ast_expr *e = SC_NEW(a, struct sc_ast_expr);
    struct sc_str *part = SC_NEW(a, struct sc_str);
    sc_sql *copies = SC_NEW_N(a, sc_sql, n);
    if (!e || !part || !copies || !name.p)
        return NULL;
    *part = name;
    *e = (struct sc_ast_expr){.kind = (uint8_t)kind,
                              .depth = 1,
                              .n_args = (uint32_t)n,
                              .args = copies,
                              .name = {kind != SC_A_STAR, kind == SC_A_COLUMN, part}};
    for (size_t i = 0; i < n; i++) {
        if (!(copies[i] = args[i]))
            return NULL;
        e->depth = SC_MAX(e->depth, (uint16_t)(args[i]->depth + 1));
    }
    return e;
}

sc_sql sc_sql_node(struct sc_arena *a, enum sc_ast_expr_kind kind, struct sc_str name, const sc_sql *args, size_t n) {
    return new_node(a, kind, name, args, n);
}

sc_sql sc_sql_column(struct sc_arena *a, struct sc_str name) {
    return new_node(a, SC_A_COLUMN, name, NULL, 0);
}

sc_sql sc_sql_literal(struct sc_arena *a, enum sc_type_id type, struct sc_value value) {
    struct sc_ast_expr *e = SC_NEW(a, struct sc_ast_expr);
    if (e)
        *e = (struct sc_ast_expr){.kind = SC_A_LITERAL, .depth = 1, .type = sc_type_of(type), .value = value};
    return e;
}

sc_sql sc_sql_true(struct sc_arena *a) {
    return sc_sql_literal(a, SC_T_BOOLEAN, (struct sc_value){.i = true});
}

sc_sql sc_sql_string(struct sc_arena *a, struct sc_str text) {
    return text.p ? sc_sql_literal(a, SC_T_STRING, (struct sc_value){.s = text}) : NULL;
}

sc_sql sc_sql_cast(struct sc_arena *a, sc_sql value, const struct sc_type *type) {
    struct sc_ast_expr *e = type ? new_node(a, SC_A_CAST, SC_STR(""), &value, 1) : NULL;
    if (e)
        e->type = type;
    return e;
}

sc_sql sc_sql_is_not_true(struct sc_arena *a, sc_sql condition) {
    const sc_sql is_true = SC_SQL_CALL(a, "<=>", condition, sc_sql_true(a));
    return SC_SQL_CALL(a, "not", is_true);
}

struct sc_error *sc_sql_add(struct sc_arena *a, struct sc_sql_list *list, sc_sql item) {
    return item && sc_vec_push(a, list, item) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_select_from(struct sc_run *x, struct sc_ast_rel from, struct sc_ast_select select,
                                const struct sc_logical **ret) {
    static const struct sc_ast_expr star = {.kind = SC_A_STAR, .depth = 1};
    static const sc_sql all[] = {&star};
    const struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = 2, .select = &select};
    struct sc_opt ids = {0};
    if (from.kind == SC_R_PLAN)
        SC_TRY(sc_opt_init(&ids, x->a, &x->env, from.plan));
    select.from = &from;
    if (!select.n_items) {
        select.items = all;
        select.n_items = 1;
    }
    x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze(x, &(struct sc_ast_query){.depth = 3, .body = &body}, ret);
    x->env.used_ids = 0;
    return e;
}

struct sc_error *sc_select(struct sc_run *x, struct sc_sql_list items, const struct sc_logical **plan) {
    return sc_select_from(x, (struct sc_ast_rel){SC_R_PLAN, .plan = *plan},
                          (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v}, plan);
}

struct sc_error *sc_select_where(struct sc_run *x, sc_sql condition, const struct sc_logical **plan) {
    SC_TRY_ALLOC(condition);
    return sc_select_from(x, (struct sc_ast_rel){SC_R_PLAN, .plan = *plan}, (struct sc_ast_select){.where = condition},
                          plan);
}

static struct sc_error *add_texts(struct sc_arena *a, const struct sc_batch *b, struct sc_texts *to) {
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        const uint32_t row = sc_batch_row(b, i);
        if (sc_vec_is_null(b->cols, row))
            continue;
        const struct sc_strv *values = sc_vec_values(b->cols);
        const struct sc_str text = sc_arena_str(a, sc_strv_str(&values[sc_vec_index(b->cols, row)]));
        SC_TRY_ALLOC(text.p ? sc_vec_push(a, to, text) : NULL);
    }
    return NULL;
}

struct sc_error *sc_select_texts(struct sc_run *x, struct sc_ast_rel from, sc_sql item, sc_sql condition,
                                 struct sc_texts *ret) {
    const struct sc_logical *plan;
    const struct sc_batch *b;
    struct sc_cursor *cursor;
    struct sc_error *e = NULL;
    *ret = (struct sc_texts){0};
    SC_TRY_ALLOC(condition);
    SC_TRY_ALLOC(item = sc_sql_cast(x->a, item, sc_type_of(SC_T_STRING)));
    SC_TRY(sc_select_from(
        x, from, (struct sc_ast_select){.distinct = true, .n_items = 1, .items = &item, .where = condition}, &plan));
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    while (!e && !(e = cursor->next(cursor, &b)) && b)
        e = add_texts(x->a, b, ret);
    cursor->close(cursor);
    return e;
}
