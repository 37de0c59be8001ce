#include "tree.h"

#include "base/names/name.h"

void *sc_tree_fail(struct sc_df_planner *p, struct sc_error *e) {
    if (p->error)
        sc_error_free(e);
    else
        p->error = e;
    return NULL;
}

struct sc_error *sc_tree_error(struct sc_df_planner *p) {
    struct sc_error *e = p->error;
    p->error = NULL;
    return e;
}

void *sc_tree_alloc(struct sc_df_planner *p, size_t count, size_t each) {
    void *v = p->error ? NULL : sc_arena_zalloc(p->a, count, each);
    return v ? v : sc_tree_fail(p, sc_error_no_memory());
}

struct sc_str sc_tree_copy(struct sc_df_planner *p, struct sc_str s) {
    struct sc_str copy = sc_arena_str(p->a, s);
    if (copy.p)
        return copy;
    sc_tree_fail(p, sc_error_no_memory());
    return SC_STR("");
}

void sc_tree_add(struct sc_df_planner *p, struct sc_tree_list *list, sc_tree_expr x) {
    if (!p->error && !sc_vec_push(p->a, list, x)) {
        *list = (struct sc_tree_list){0};
        sc_tree_fail(p, sc_error_no_memory());
    }
}

static bool set_depth(struct sc_df_planner *p, uint32_t below, uint16_t *ret) {
    *ret = (uint16_t)(below + 1);
    if (below < SC_AST_DEPTH_MAX)
        return true;
    const char *feature = SC_F("an expression that is nested more than %u levels deep", SC_AST_DEPTH_MAX);
    sc_tree_fail(p, SC_ERR(UNSUPPORTED_FEATURE, {"feature", feature}));
    return false;
}

/* ---- expressions ---- */

struct sc_ast_expr *sc_tree_node(struct sc_df_planner *p, enum sc_ast_expr_kind kind, const sc_tree_expr *args,
                                 size_t n) {
    struct sc_ast_expr *x = SC_TREE_NEW(p, struct sc_ast_expr, 1);
    sc_tree_expr *copy = SC_TREE_NEW(p, sc_tree_expr, n);
    uint32_t below = 0;
    if (!x || !copy)
        return NULL;
    for (size_t i = 0; i < n; i++) {
        if (!args[i])
            return sc_tree_fail(p, SC_ERR(INTERNAL_ERROR, {"message", "An expression lacks an argument."}));
        copy[i] = args[i];
        below = SC_MAX(below, (uint32_t)args[i]->depth);
    }
    *x = (struct sc_ast_expr){.kind = (uint8_t)kind, .n_args = (uint32_t)n, .args = copy};
    return set_depth(p, below, &x->depth) ? x : NULL;
}

static struct sc_ast_expr *with_name(struct sc_df_planner *p, struct sc_ast_expr *x, struct sc_str name) {
    struct sc_str *part = SC_TREE_NEW(p, struct sc_str, 1);
    if (!x || !part)
        return NULL;
    *part = name;
    x->name = (struct sc_ast_name){.n = 1, .quoted = 1, .parts = part};
    return x;
}

static bool is_operator(const char *name) {
    static const char *const words[] = {"and", "or", "not", "isnull", "isnotnull", "like", "ilike"};
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (!strcmp(name, words[i]))
            return true;
    return *name && strchr("+-*/%&|^~<>=!", *name);
}

struct sc_ast_expr *sc_tree_call(struct sc_df_planner *p, const char *name, const sc_tree_expr *args, size_t n) {
    struct sc_ast_expr *x = with_name(p, sc_tree_node(p, SC_A_CALL, args, n), sc_tree_copy(p, sc_str_c(name)));
    if (x) {
        x->form = is_operator(name) ? SC_FORM_OPERATOR : SC_FORM_CALL;
        x->name.quoted = 0;
    }
    return x;
}

sc_tree_expr sc_tree_literal(struct sc_df_planner *p, const struct sc_type *t, struct sc_value v) {
    struct sc_ast_expr *x = sc_tree_node(p, SC_A_LITERAL, NULL, 0);
    if (x) {
        x->type = t;
        x->value = v;
    }
    return x;
}

sc_tree_expr sc_tree_null(struct sc_df_planner *p, const struct sc_type *t) {
    return sc_tree_literal(p, t, (struct sc_value){.null = true});
}

sc_tree_expr sc_tree_bool(struct sc_df_planner *p, bool v) {
    return sc_tree_literal(p, sc_type_of(SC_T_BOOLEAN), (struct sc_value){.i = v});
}

sc_tree_expr sc_tree_int(struct sc_df_planner *p, int32_t v) {
    return sc_tree_literal(p, sc_type_of(SC_T_INT), (struct sc_value){.i = v});
}

sc_tree_expr sc_tree_long(struct sc_df_planner *p, int64_t v) {
    return sc_tree_literal(p, sc_type_of(SC_T_LONG), (struct sc_value){.i = v});
}

sc_tree_expr sc_tree_double(struct sc_df_planner *p, double v) {
    return sc_tree_literal(p, sc_type_of(SC_T_DOUBLE), (struct sc_value){.f = v});
}

sc_tree_expr sc_tree_string(struct sc_df_planner *p, struct sc_str v) {
    return sc_tree_literal(p, sc_type_of(SC_T_STRING), (struct sc_value){.s = sc_tree_copy(p, v)});
}

sc_tree_expr sc_tree_cast(struct sc_df_planner *p, sc_tree_expr x, const struct sc_type *t) {
    struct sc_ast_expr *cast = sc_tree_node(p, SC_A_CAST, &x, 1);
    if (cast)
        cast->type = t;
    return cast;
}

static struct sc_ast_expr *alias(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name) {
    return with_name(p, sc_tree_node(p, SC_A_ALIAS, &x, 1), sc_tree_copy(p, name));
}

sc_tree_expr sc_tree_alias(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name) {
    return alias(p, x, name);
}

sc_tree_expr sc_tree_alias_as(struct sc_df_planner *p, sc_tree_expr x, const struct sc_field *field) {
    struct sc_ast_expr *named = alias(p, x, field->name);
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!named || !more)
        return NULL;
    more->declared = field;
    named->more = more;
    return named;
}

sc_tree_expr sc_tree_field(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name) {
    return with_name(p, sc_tree_node(p, SC_A_FIELD, &x, 1), sc_tree_copy(p, name));
}

sc_tree_expr sc_tree_star(struct sc_df_planner *p) {
    return sc_tree_node(p, SC_A_STAR, NULL, 0);
}

sc_tree_expr sc_tree_named(struct sc_df_planner *p, struct sc_str name) {
    return with_name(p, sc_tree_node(p, SC_A_COLUMN, NULL, 0), sc_tree_copy(p, name));
}

sc_tree_expr sc_tree_column(struct sc_df_planner *p, const struct sc_plan_input *in, uint32_t i) {
    struct sc_ast_expr *x = sc_tree_node(p, SC_A_COLUMN, NULL, 0);
    if (x) {
        x->name = (struct sc_ast_name){.n = 1, .quoted = 1, .parts = &in->schema->fields[i].name};
        x->ordinal = i + 1;
    }
    return x;
}

bool sc_tree_same_name(const struct sc_df_planner *p, struct sc_str x, struct sc_str y) {
    if (!sc_name_eq(x, y))
        return false;
    return sc_str_eq(x, y) || !sc_conf_bool(sc_session_conf(p->session), SC_K_CASE_SENSITIVE);
}

/* ---- relations ---- */

static uint32_t depth_of(const struct sc_ast_rel *r) {
    return r ? r->depth : 0;
}

static uint32_t depth_below(const struct sc_ast_rel *r) {
    switch (r->kind) {
    case SC_R_SELECT:
        return depth_of(r->select->from);
    case SC_R_QUERY:
        return depth_of(r->query->body);
    case SC_R_JOIN:
        return SC_MAX(depth_of(r->join.left), depth_of(r->join.right));
    case SC_R_SETOP:
        return SC_MAX(depth_of(r->setop.inputs[0]), depth_of(r->setop.inputs[1]));
    default:
        return r->depth;
    }
}

struct sc_ast_rel *sc_tree_rel(struct sc_df_planner *p, struct sc_ast_rel rel) {
    struct sc_ast_rel *r = SC_TREE_NEW(p, struct sc_ast_rel, 1);
    if (!r)
        return NULL;
    *r = rel;
    return set_depth(p, depth_below(r), &r->depth) ? r : NULL;
}

struct sc_ast_rel *sc_tree_select(struct sc_df_planner *p, struct sc_ast_select s) {
    struct sc_ast_select *copy = SC_TREE_NEW(p, struct sc_ast_select, 1);
    if (!copy)
        return NULL;
    *copy = s;
    copy->dataframe = true;
    return sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_SELECT, .select = copy});
}

struct sc_ast_rel *sc_tree_query(struct sc_df_planner *p, struct sc_ast_query q) {
    struct sc_ast_query *copy = SC_TREE_NEW(p, struct sc_ast_query, 1);
    if (!copy)
        return NULL;
    *copy = q;
    return sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_QUERY, .see_through = true, .query = copy});
}

static const sc_tree_expr *copy_list(struct sc_df_planner *p, const sc_tree_expr *v, size_t n) {
    const struct sc_ast_expr *holder = sc_tree_node(p, SC_A_ROW, v, n);
    return holder ? holder->args : NULL;
}

struct sc_ast_rel *sc_tree_project(struct sc_df_planner *p, const struct sc_ast_rel *from, const sc_tree_expr *items,
                                   size_t n) {
    items = copy_list(p, items, n);
    return sc_tree_select(p, (struct sc_ast_select){.from = from, .items = items, .n_items = (uint32_t)n});
}

struct sc_ast_rel *sc_tree_filter(struct sc_df_planner *p, const struct sc_ast_rel *from, sc_tree_expr condition) {
    const sc_tree_expr *star = copy_list(p, SC_TREE_ARGS(sc_tree_star(p)));
    return sc_tree_select(p, (struct sc_ast_select){.from = from, .items = star, .n_items = 1, .where = condition});
}

struct sc_ast_rel *sc_tree_group(struct sc_df_planner *p, const struct sc_ast_rel *from, const sc_tree_expr *keys,
                                 size_t n_keys, const sc_tree_expr *items, size_t n_items) {
    struct sc_ast_group *groups = SC_TREE_NEW(p, struct sc_ast_group, n_keys);
    for (size_t i = 0; groups && i < n_keys; i++)
        groups[i] = (struct sc_ast_group){.kind = SC_G_EXPR, .expr = keys[i]};
    return sc_tree_select(p, (struct sc_ast_select){.from = from,
                                                    .items = copy_list(p, items, n_items),
                                                    .n_items = (uint32_t)n_items,
                                                    .has_group = true,
                                                    .groups = groups,
                                                    .n_groups = (uint32_t)n_keys});
}

struct sc_ast_rel *sc_tree_sort(struct sc_df_planner *p, const struct sc_ast_rel *from, const struct sc_ast_sort *keys,
                                size_t n) {
    struct sc_ast_sort *order = SC_TREE_NEW(p, struct sc_ast_sort, n);
    for (size_t i = 0; order && i < n; i++)
        order[i] = keys[i];
    const struct sc_ast_rel *all = sc_tree_filter(p, from, NULL);
    return sc_tree_query(p, (struct sc_ast_query){.body = all, .order = order, .n_order = (uint32_t)n});
}

struct sc_ast_rel *sc_tree_limit(struct sc_df_planner *p, const struct sc_ast_rel *from, int32_t rows) {
    return sc_tree_query(p, (struct sc_ast_query){.body = from, .limit = sc_tree_int(p, rows)});
}

struct sc_ast_rel *sc_tree_rows(struct sc_df_planner *p, const struct sc_plan_rows *rows) {
    return sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_LOCAL, .local = {rows->schema, rows->n, rows->v}});
}
