#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/session/analyze.h"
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

sc_sql sc_sql_int(struct sc_arena *a, int64_t value) {
    return sc_sql_literal(a, SC_T_INT, (struct sc_value){.i = value});
}

sc_sql sc_sql_null(struct sc_arena *a, const struct sc_type *type) {
    return sc_sql_cast(a, sc_sql_literal(a, SC_T_VOID, (struct sc_value){.null = true}), type);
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

struct sc_error *sc_select_query(struct sc_run *x, struct sc_ast_rel from, struct sc_ast_select select,
                                 struct sc_ast_query query, const struct sc_logical **ret) {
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
    query.depth = 3;
    query.body = &body;
    struct sc_error *e = sc_run_analyze(x, &query, ret);
    x->env.used_ids = 0;
    return e;
}

struct sc_error *sc_select_from(struct sc_run *x, struct sc_ast_rel from, struct sc_ast_select select,
                                const struct sc_logical **ret) {
    return sc_select_query(x, from, select, (struct sc_ast_query){0}, ret);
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

struct sc_error *sc_select_renumber(struct sc_arena *a, uint32_t *next_id, const struct sc_logical **plan) {
    return sc_rewrite(&(struct sc_rewriter){a, .next_id = next_id}, *plan, plan);
}

struct sc_error *sc_select_union(struct sc_run *x, const struct sc_logical *more, const struct sc_logical **plan) {
    struct sc_opt ids;
    if (!*plan) {
        *plan = more;
        return NULL;
    }
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, *plan));
    SC_TRY(sc_select_renumber(x->a, &ids.next_id, &more));
    const struct sc_ast_rel *inputs[] = {&(struct sc_ast_rel){SC_R_PLAN, .plan = *plan},
                                         &(struct sc_ast_rel){SC_R_PLAN, .plan = more}};
    const struct sc_ast_rel body = {SC_R_SETOP, .depth = 2, .setop = {SC_SET_UNION, true, 2, inputs}};
    x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze(x, &(struct sc_ast_query){.depth = 3, .body = &body}, plan);
    x->env.used_ids = 0;
    return e;
}

bool sc_store_policy_is(const struct sc_run *x, const char *policy) {
    return sc_str_ieqc(sc_str_c(sc_conf_get(x->env.conf, "spark.sql.storeAssignmentPolicy")), policy);
}

struct sc_error *sc_select_for_storing(struct sc_run *x, struct sc_sql_list items, const struct sc_logical **plan) {
    struct sc_conf conf = {.below = x->env.conf};
    struct sc_error *e = sc_conf_set(&conf, SC_STR("spark.sql.ansi.enabled"),
                                     sc_str_c(sc_store_policy_is(x, "legacy") ? "false" : "true"), "a write");
    x->env.conf = &conf;
    if (!e)
        e = sc_select(x, items, plan);
    x->env.conf = conf.below;
    sc_conf_free(&conf);
    return e;
}

struct sc_error *sc_select_lengths(struct sc_run *x, const struct sc_type *sized, const struct sc_logical **plan) {
    const uint32_t n = (*plan)->n_out;
    if (!sc_type_has_length(sized))
        return NULL;
    const struct sc_expr **exprs = SC_NEW_N(x->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(x->a, struct sc_attr, n);
    struct sc_opt o;
    if (!exprs || !out)
        return sc_error_no_memory();
    SC_TRY(sc_opt_init(&o, x->a, &x->env, *plan));
    for (uint32_t i = 0; i < n; i++) {
        out[i] = (*plan)->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_opt_attr(x->a, &out[i]));
        if (i >= sized->n_fields || !sc_type_has_length(sized->fields[i].type))
            continue;
        SC_TRY_ALLOC(exprs[i] = sc_expr_cast(x->a, exprs[i], sized->fields[i].type, SC_ANSI));
        SC_TRY_ALLOC(exprs[i] = sc_expr_cast(x->a, exprs[i], out[i].type, SC_ANSI));
        out[i] = (struct sc_attr){o.next_id++, out[i].name, out[i].type, true, .declared = &sized->fields[i]};
    }
    SC_TRY_ALLOC(*plan = sc_opt_project(&o, *plan, exprs, out, n));
    return NULL;
}
