/* Calls that one kernel can do together: get_json_object with several paths into one document, and the comparisons of
 * one nested value with many literals. */
#include "compile.h"

#define DOCUMENTS_MAX 64u
#define PATHS_MAX 64u
#define TUPLES_MIN 4u

static bool is_json_path(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && e->fn == SC_F_GET_JSON_OBJECT && e->type->id == SC_T_STRING && !e->type->collation &&
           e->args[1]->kind == SC_X_LITERAL && !e->args[1]->value->null && sc_expr_is_deterministic(e->args[0]);
}

static struct document *find_document(const struct compile *c, const struct sc_expr *text) {
    for (size_t i = 0; i < c->documents.n; i++)
        if (sc_expr_eq(c->documents.v[i].args.v[0], text))
            return &c->documents.v[i];
    return NULL;
}

/* Among the arguments; their number when it is not there. */
static uint32_t path_position(const struct document *d, const struct sc_expr *path) {
    uint32_t i = 1;
    while (i < d->args.n && !sc_expr_eq(d->args.v[i], path))
        i++;
    return i;
}

static bool note_path(const struct sc_expr *e, void *ctx) {
    struct compile *c = ctx;
    if (!is_json_path(e))
        return true;
    struct document *d = find_document(c, e->args[0]);
    if (!d && c->documents.n < DOCUMENTS_MAX) {
        if (!sc_vec_push(&c->scratch, &c->documents, (struct document){0}))
            return false;
        d = &c->documents.v[c->documents.n - 1];
        if (!sc_vec_push(&c->scratch, &d->args, e->args[0]))
            return false;
    }
    if (!d || d->args.n > PATHS_MAX || path_position(d, e->args[1]) < d->args.n)
        return true;
    return sc_vec_push(&c->scratch, &d->args, e->args[1]);
}

struct sc_error *sc_c_find_documents(struct compile *c, const struct sc_expr *const *exprs, uint32_t n) {
    c->documents.n = 0;
    for (uint32_t i = 0; i < n; i++)
        if (!sc_expr_walk(exprs[i], note_path, c))
            return sc_error_no_memory();
    return NULL;
}

/* get_json_object(text, path, path, …), which returns a struct with a field for each path. */
static const struct sc_expr *all_paths(struct sc_arena *a, const struct document *d) {
    uint32_t n = (uint32_t)d->args.n - 1;
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, n);
    struct sc_type *t = SC_NEW(a, struct sc_type);
    if (!fields || !t)
        return NULL;
    for (uint32_t i = 0; i < n; i++)
        fields[i] = (struct sc_field){d->args.v[i + 1]->value->s, sc_type_of(SC_T_STRING), true};
    *t = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n, .fields = fields};
    return sc_expr_call(a, SC_F_GET_JSON_OBJECT, t, d->args.v, n + 1);
}

static struct sc_error *share_document(struct compile *c, const struct sc_expr **e) {
    struct document *d = find_document(c, (*e)->args[0]);
    uint32_t at = d ? path_position(d, (*e)->args[1]) : 0;
    if (!d || d->args.n < 3 || at == d->args.n)
        return NULL;
    if (!d->call)
        SC_TRY_ALLOC(d->call = all_paths(c->a, d));
    SC_TRY_ALLOC(*e = sc_expr_field(c->a, d->call, at - 1));
    return NULL;
}

static bool compares_with_literal(const struct sc_expr *e, const struct sc_expr *value) {
    return e->kind == SC_X_CALL && e->fn == SC_F_EQ && e->args[1]->kind == SC_X_LITERAL &&
           sc_type_eq(e->args[1]->type, value->type) && sc_expr_eq(e->args[0], value);
}

static struct sc_error *share_comparisons(struct compile *c, const struct sc_expr **e) {
    const struct sc_expr *any = *e, *first = any->args[0];
    if (any->n_args < TUPLES_MIN || first->kind != SC_X_CALL || first->fn != SC_F_EQ)
        return NULL;
    const struct sc_expr *value = first->args[0];
    if ((value->type->id != SC_T_STRUCT && value->type->id != SC_T_ARRAY) || !sc_expr_is_deterministic(value))
        return NULL;
    const struct sc_expr **args = SC_NEW_N(&c->scratch, const struct sc_expr *, (size_t)any->n_args + 1);
    SC_TRY_ALLOC(args);
    uint32_t n = 1, n_others = 0;
    args[0] = value;
    for (; n <= any->n_args && compares_with_literal(any->args[n - 1], value); n++)
        args[n] = any->args[n - 1]->args[1];
    if (n <= TUPLES_MIN)
        return NULL;
    SC_TRY_ALLOC(*e = sc_expr_in(c->a, args, n));
    for (args[0] = *e; n <= any->n_args; n++) /* the branches behind them are evaluated as before */
        args[++n_others] = any->args[n - 1];
    if (n_others)
        SC_TRY_ALLOC(*e = sc_expr_call(c->a, SC_F_OR, any->type, args, n_others + 1));
    return NULL;
}

struct sc_error *sc_c_share(struct compile *c, const struct sc_expr **e) {
    if ((*e)->kind == SC_X_CALL && (*e)->fn == SC_F_OR)
        return share_comparisons(c, e);
    return is_json_path(*e) ? share_document(c, e) : NULL;
}
