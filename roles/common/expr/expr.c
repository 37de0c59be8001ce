#include "nullability.h"
#include "function.h"

/* ---- what follows from a node's children ---- */

static bool any_nullable(const struct sc_expr *e) {
    for (uint32_t i = 0; i < e->n_args; i++)
        if (e->args[i]->nullable) return true;
    return false;
}

static bool derive_nullable(const struct sc_expr *e) {
    switch (e->kind) {
    case SC_X_LITERAL: return e->value->null;
    case SC_X_CALL:
    case SC_X_AGG: return sc_call_is_nullable(e);
    case SC_X_CAST: return sc_cast_is_nullable(e);
    case SC_X_CASE:
        for (uint32_t i = 1; i < e->n_args; i += 2) {
            const struct sc_expr *when = e->args[i - 1];
            if (e->args[i]->nullable) return true;
            if (when->kind == SC_X_LITERAL && !when->value->null && when->value->i) return false;
        }
        return !(e->n_args & 1) || e->args[e->n_args - 1]->nullable;
    case SC_X_IN: return any_nullable(e);
    case SC_X_LAMBDA: return e->args[0]->nullable;
    default: return e->nullable;
    }
}

/* ---- constructors ---- */

static struct sc_expr *node(struct sc_arena *a, enum sc_expr_kind kind, const struct sc_type *t, const struct sc_expr *const *args, uint32_t n) {
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    if (!e) return NULL;
    const struct sc_expr **copy = SC_NEW_N(a, const struct sc_expr *, n);
    if (!copy) return NULL;
    if (n) memcpy(copy, args, n * sizeof *copy);
    *e = (struct sc_expr){.kind = (uint8_t)kind, .phys = (uint8_t)sc_phys_of(t), .type = t, .args = copy, .n_args = n};
    return e;
}

static struct sc_expr *derived(struct sc_expr *e) {
    if (e) e->nullable = derive_nullable(e);
    return e;
}

struct sc_expr *sc_expr_column(struct sc_arena *a, uint32_t col, const struct sc_type *t, bool nullable, struct sc_str name) {
    struct sc_expr *e = node(a, SC_X_COLUMN, t, NULL, 0);
    if (!e) return NULL;
    e->col = col;
    e->nullable = nullable;
    e->name = name;
    return e;
}

struct sc_expr *sc_expr_literal(struct sc_arena *a, const struct sc_type *t, struct sc_value v) {
    struct sc_expr *e = node(a, SC_X_LITERAL, t, NULL, 0);
    struct sc_value *copy = SC_NEW(a, struct sc_value);
    if (!e || !copy) return NULL;
    *copy = v;
    e->value = copy;
    return derived(e);
}

struct sc_expr *sc_expr_bool(struct sc_arena *a, bool v) {
    return sc_expr_literal(a, sc_type_of(SC_T_BOOLEAN), (struct sc_value){.i = v});
}

struct sc_expr *sc_expr_call(struct sc_arena *a, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *const *args, uint32_t n) {
    bool agg = sc_fn_info(fn)->cls == SC_FC_AGG;
    struct sc_expr *e = node(a, agg ? SC_X_AGG : SC_X_CALL, t, args, n);
    if (e) e->fn = (uint16_t)fn;
    return derived(e);
}

struct sc_expr *sc_expr_call2(struct sc_arena *a, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *l, const struct sc_expr *r) {
    return sc_expr_call(a, fn, t, (const struct sc_expr *[]){l, r}, 2);
}

struct sc_expr *sc_expr_cast(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *t, enum sc_expr_mode mode) {
    struct sc_expr *c = node(a, SC_X_CAST, t, &e, 1);
    if (c) c->mode = (uint8_t)mode;
    return derived(c);
}

struct sc_expr *sc_expr_case(struct sc_arena *a, const struct sc_type *t, const struct sc_expr *const *args, uint32_t n) {
    return derived(node(a, SC_X_CASE, t, args, n));
}

struct sc_expr *sc_expr_in(struct sc_arena *a, const struct sc_expr *const *args, uint32_t n) {
    return derived(node(a, SC_X_IN, sc_type_of(SC_T_BOOLEAN), args, n));
}

struct sc_expr *sc_expr_var(struct sc_arena *a, uint32_t number, const struct sc_type *t, bool nullable, struct sc_str name) {
    struct sc_expr *e = sc_expr_column(a, number, t, nullable, name);
    if (e) e->kind = SC_X_VAR;
    return e;
}

struct sc_expr *sc_expr_lambda(struct sc_arena *a, const struct sc_expr *body, const struct sc_expr *const *vars, uint32_t n) {
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, (size_t)n + 1);
    if (!args || !body) return NULL;
    args[0] = body;
    if (n) memcpy(args + 1, vars, n * sizeof *args);
    return derived(node(a, SC_X_LAMBDA, body->type, args, n + 1));
}

struct sc_expr *sc_expr_field(struct sc_arena *a, const struct sc_expr *e, uint32_t i) {
    const struct sc_type *s = e->type->id == SC_T_ARRAY ? e->type->fields[0].type : e->type, *t = s->fields[i].type;
    if (e->type->id == SC_T_ARRAY) {
        struct sc_type *array = SC_NEW(a, struct sc_type);
        struct sc_field *f = SC_NEW(a, struct sc_field);
        if (!array || !f) return NULL;
        *f = (struct sc_field){SC_STR("element"), t, e->type->fields[0].nullable || s->fields[i].nullable};
        *array = (struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = f};
        t = array;
    }
    struct sc_expr *x = node(a, SC_X_CALL, t, &e, 1);
    if (!x) return NULL;
    x->fn = SC_F_FIELD;
    x->col = i;
    x->name = s->fields[i].name;
    return derived(x);
}

void sc_expr_set_mode(struct sc_expr *e, enum sc_expr_mode mode) {
    e->mode = (uint8_t)mode;
    e->nullable = derive_nullable(e);
}

/* ---- equality ---- */

/* Of the i-th item of a list, map or struct. */
static const struct sc_type *item_type(const struct sc_type *t, uint32_t i) {
    return t->fields[t->id == SC_T_STRUCT ? i : i % t->n_fields].type;
}

static bool value_eq(const struct sc_value *a, const struct sc_value *b, const struct sc_type *t, enum sc_phys phys) {
    if (a->null || b->null) return a->null == b->null;
    if (a->n_items != b->n_items) return false;
    for (uint32_t i = 0; i < a->n_items; i++)
        if (!value_eq(&a->items[i], &b->items[i], item_type(t, i), sc_phys_of(item_type(t, i)))) return false;
    switch (phys) {
    case SC_P_NONE:
    case SC_P_LIST:
    case SC_P_STRUCT: return true;
    case SC_P_I128: return a->i128 == b->i128;
    case SC_P_F32:
    case SC_P_F64: return memcmp(&a->f, &b->f, sizeof a->f) == 0;
    case SC_P_STR: return sc_str_eq(a->s, b->s);
    case SC_P_INTERVAL: return memcmp(&a->interval, &b->interval, sizeof a->interval) == 0;
    default: return a->i == b->i;
    }
}

static bool window_eq(const struct sc_window_spec *a, const struct sc_window_spec *b) {
    if (!a || !b) return a == b;
    return window_eq(a->within, b->within) && a->n_args == b->n_args && a->n_partition == b->n_partition && a->n_order == b->n_order && a->ignore_nulls == b->ignore_nulls &&
           a->frame.rows == b->frame.rows && a->frame.start == b->frame.start && a->frame.end == b->frame.end &&
           a->frame.start_rows == b->frame.start_rows && a->frame.end_rows == b->frame.end_rows &&
           (a->n_order == 0 || memcmp(a->order, b->order, a->n_order) == 0);
}

bool sc_expr_same_settings(const struct sc_expr *a, const struct sc_expr *b) {
    return a->legacy == b->legacy && a->order == b->order && (a->zone && b->zone ? !strcmp(a->zone, b->zone) : a->zone == b->zone);
}

bool sc_expr_eq(const struct sc_expr *a, const struct sc_expr *b) {
    if (a == b) return true;
    if (!a || !b || a->kind != b->kind || a->phys != b->phys || a->n_args != b->n_args || !sc_type_eq(a->type, b->type)) return false;
    if (a->fn != b->fn || a->mode != b->mode || a->col != b->col || a->distinct != b->distinct || a->sub != b->sub) return false;
    if (a->kind == SC_X_LITERAL && !value_eq(a->value, b->value, a->type, (enum sc_phys)a->phys)) return false;
    if (!window_eq(a->window, b->window) || !sc_expr_same_settings(a, b)) return false;
    if ((a->filter || b->filter) && !sc_expr_eq(a->filter, b->filter)) return false;
    for (uint32_t i = 0; i < a->n_args; i++)
        if (!sc_expr_eq(a->args[i], b->args[i])) return false;
    return true;
}

/* ---- traversal ---- */

bool sc_expr_walk(const struct sc_expr *e, bool (*visit)(const struct sc_expr *e, void *ctx), void *ctx) {
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!sc_expr_walk(e->args[i], visit, ctx)) return false;
    if (e->filter && !sc_expr_walk(e->filter, visit, ctx)) return false;
    return visit(e, ctx);
}

const struct sc_expr *sc_expr_map(struct sc_arena *a, const struct sc_expr *e,
                                  const struct sc_expr *(*map)(struct sc_arena *a, const struct sc_expr *e, void *ctx), void *ctx) {
    const struct sc_expr **args = NULL, *filter = e->filter;
    for (uint32_t i = 0; i < e->n_args; i++) {
        const struct sc_expr *m = sc_expr_map(a, e->args[i], map, ctx);
        if (!m) return NULL;
        if (m == e->args[i]) continue;
        if (!args) {
            args = SC_NEW_N(a, const struct sc_expr *, e->n_args);
            if (!args) return NULL;
            memcpy(args, e->args, e->n_args * sizeof *args);
        }
        args[i] = m;
    }
    if (filter && !(filter = sc_expr_map(a, filter, map, ctx))) return NULL;
    if (args || filter != e->filter) {
        struct sc_expr *copy = SC_NEW(a, struct sc_expr);
        if (!copy) return NULL;
        *copy = *e;
        if (args) copy->args = args;
        copy->filter = filter;
        e = derived(copy);
    }
    return map(a, e, ctx);
}

bool sc_value_copy(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, struct sc_value *ret) {
    enum sc_phys phys = sc_phys_of(t);
    *ret = *v;
    if (v->null) return true;
    if (phys == SC_P_STR) return (ret->s = sc_arena_str(a, v->s)).p != NULL;
    if (phys != SC_P_LIST && phys != SC_P_STRUCT) return true;
    struct sc_value *items = SC_NEW_N(a, struct sc_value, v->n_items);
    ret->items = items;
    for (uint32_t i = 0; i < v->n_items && items; i++)
        if (!sc_value_copy(a, t->fields[i % t->n_fields].type, &v->items[i], &items[i])) return false;
    return items || !v->n_items;
}
