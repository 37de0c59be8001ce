#include "java.h"

#include "guards.h"
#include "roles/common/expr/parameters.h"
#include "roles/driver/compiler/python.h"

#define KEYS_MAX 250u /* a call has at most 255 arguments */

static bool is_java_call(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_PYTHON) && sc_is_java_record(e->args[0]->value->s);
}

/* A struct, or with `id` SC_T_ARRAY an array, of the types of these expressions. Its fields may be null. */
static const struct sc_type *nested(struct sc_opt *o, enum sc_type_id id, const struct sc_expr *const *like,
                                    uint32_t n) {
    struct sc_type *t = SC_MAKE_N(o, struct sc_type, 1);
    struct sc_field *fields = SC_MAKE_N(o, struct sc_field, n);
    for (uint32_t i = 0; fields && i < n; i++) {
        const char *name = id == SC_T_ARRAY ? "element" : sc_arena_printf(o->a, "_%" PRIu32, i);
        if (sc_opt_has_memory(o, name) && name)
            fields[i] = (struct sc_field){.name = sc_str_c(name), .type = like[i]->type, .nullable = true};
    }
    if (!t || o->error)
        return sc_type_of(SC_T_VOID);
    *t = (struct sc_type){.id = (uint8_t)id, .n_fields = n, .fields = fields};
    return t;
}

static const struct sc_expr *make_call(struct sc_opt *o, enum sc_fn fn, const struct sc_type *t,
                                       const struct sc_expr *const *args, size_t n) {
    return sc_made_expr(o, o->error ? NULL : sc_expr_call(o->a, fn, t, args, (uint32_t)n));
}

/* A call whose worker does `work` with the function of `call`, on these arguments. */
static struct sc_expr wrap(struct sc_opt *o, const struct sc_expr *call, const char *work, const struct sc_type *type,
                           struct sc_exprs args) {
    struct sc_exprs all = {0};
    struct sc_value record = {0};
    struct sc_buf fields = {0};
    sc_record_put(&fields, SC_JAVA_WORK, sc_str_c(work));
    sc_record_put(&fields, "inner", call->args[0]->value->s);
    sc_opt_note(o, sc_buf_finish(&fields, o->a, &record.s));
    sc_exprs_add(o, &all, sc_made_expr(o, sc_expr_literal(o->a, call->args[0]->type, record)));
    sc_exprs_add_all(o, &all, &args);
    struct sc_expr x = *make_call(o, SC_F_PYTHON, type, all.v, all.n);
    x.name = call->name;
    x.nullable = true;
    x.col = SC_PYTHON_ALONE;
    x.distinct = call->distinct;
    x.call_site = call->call_site;
    return x;
}

/* ---- calls in lambdas ---- */

struct lifting {
    const struct sc_expr *array;
    const struct sc_expr *parameters[2]; /* the element and its index */
    bool has_lifted;
};

static const struct sc_expr *renumber(struct sc_opt *o, const struct sc_expr *e, void *first) {
    const bool moves = e->kind == SC_X_VAR && e->col >= *(const uint32_t *)first;
    return moves ? sc_made_expr(o, sc_expr_var(o->a, e->col + 1, e->type, e->nullable, e->name)) : e;
}

static const struct sc_expr *make_lambda(struct sc_opt *o, const struct sc_expr *body,
                                         const struct sc_expr *const *parameters, uint32_t n) {
    return sc_made_expr(o, o->error ? NULL : sc_expr_lambda(o->a, body, parameters, n));
}

static const struct sc_expr *transform(struct sc_opt *o, const struct lifting *l, const struct sc_expr *body) {
    return sc_make_call(o, SC_F_TRANSFORM, nested(o, SC_T_ARRAY, &body, 1), l->array,
                        make_lambda(o, body, l->parameters, 2));
}

/* Does it use a parameter from `first` on that no lambda inside it binds? */
static bool uses_inner_parameter(const struct sc_expr *e, uint32_t first, uint32_t bound) {
    if (e->kind == SC_X_LAMBDA && e->n_args > 1)
        bound = SC_MIN(bound, e->args[1]->col);
    bool uses = e->kind == SC_X_VAR && e->col >= first && e->col < bound;
    for (uint32_t i = 0; i < e->n_args && !uses; i++)
        uses = uses_inner_parameter(e->args[i], first, bound);
    return uses;
}

/* each(transform(array, (x, i) -> struct(arguments)))[i] */
static const struct sc_expr *lift_call(struct sc_opt *o, const struct sc_expr *call, const struct sc_expr *guarded,
                                       void *lifting) {
    struct lifting *l = lifting;
    const uint32_t n = guarded->n_args - 1;
    if (!is_java_call(call) || call->col == SC_PYTHON_OF_LISTS || !sc_expr_has_free_parameter(guarded, UINT32_MAX) ||
        uses_inner_parameter(guarded, l->parameters[1]->col + 1, UINT32_MAX))
        return call;
    const struct sc_type *row = nested(o, SC_T_STRUCT, guarded->args + 1, n);
    const struct sc_expr *rows = transform(o, l, make_call(o, SC_F_NAMED_STRUCT, row, guarded->args + 1, n));
    const struct sc_expr each = wrap(o, guarded, "each", nested(o, SC_T_ARRAY, &call, 1), (struct sc_exprs){&rows, 1});
    l->has_lifted = true;
    return sc_make_call(o, SC_F_ITEM, call->type, sc_make_expr(o, &each), l->parameters[1]);
}

bool sc_opt_is_tested_by_element(const struct sc_expr *call, const struct sc_expr *condition) {
    struct sc_str record = call->args[0]->value->s, work;
    return sc_record_find(&record, SC_JAVA_WORK, &work) && sc_str_eqc(work, "each") &&
           sc_expr_is_call(call->args[1], SC_F_TRANSFORM) &&
           uses_inner_parameter(condition, call->args[1]->args[1]->args[1]->col, UINT32_MAX);
}

/* exists and forall have no index, so they test what a transform has computed. */
static const struct sc_expr *with_body(struct sc_opt *o, const struct lifting *l, const struct sc_expr *e,
                                       const struct sc_expr *body) {
    if (e->fn == SC_F_TRANSFORM || e->fn == SC_F_FILTER)
        return sc_make_call(o, (enum sc_fn)e->fn, e->type, l->array, make_lambda(o, body, l->parameters, 2));
    const struct sc_expr *test =
        sc_made_expr(o, sc_expr_var(o->a, l->parameters[0]->col, body->type, true, SC_STR("test")));
    struct sc_expr x =
        *sc_make_call(o, (enum sc_fn)e->fn, e->type, transform(o, l, body), make_lambda(o, test, &test, 1));
    x.legacy = e->legacy;
    return sc_make_expr(o, &x);
}

const struct sc_expr *sc_opt_lift_java_calls(struct sc_opt *o, const struct sc_expr *e, void *unused) {
    (void)unused;
    const bool takes_elements =
        e->fn == SC_F_TRANSFORM || e->fn == SC_F_FILTER || e->fn == SC_F_EXISTS || e->fn == SC_F_FORALL;
    /* The array is computed again for each call. */
    if (e->kind != SC_X_CALL || !takes_elements || !sc_opt_calls_python(e->args[1]) ||
        !sc_expr_is_deterministic(e->args[0]))
        return e;
    const struct sc_expr *lambda = e->args[1], *body = lambda->args[0];
    struct lifting l = {e->args[0], {lambda->args[1], lambda->n_args > 2 ? lambda->args[2] : NULL}};
    if (!l.parameters[1]) {
        uint32_t index = l.parameters[0]->col + 1;
        l.parameters[1] = sc_made_expr(o, sc_expr_var(o->a, index, sc_type_of(SC_T_INT), false, SC_STR("index")));
        body = sc_make_transformed(o, body, renumber, &index);
    }
    body = sc_opt_map_calls(o, body, false, lift_call, &l);
    return l.has_lifted ? with_body(o, &l, e, body) : e;
}

/* ---- partial aggregation ---- */

struct combining {
    const struct sc_logical *aggregate;
    struct sc_column_list lists; /* its further aggregates */
};

/* The aggregate that collects an Aggregator's rows; NULL for another call, or if its rows must stay whole. */
static const struct sc_expr *rows_of(const struct sc_logical *aggregate, const struct sc_expr *call) {
    if (!is_java_call(call) || call->col != SC_PYTHON_OF_LISTS || call->args[1]->kind != SC_X_COLUMN)
        return NULL;
    const uint32_t at = sc_logical_position(aggregate, call->args[1]->col);
    const struct sc_expr *e = at < aggregate->n_out ? aggregate->exprs.exprs[at] : call;
    const bool collects = e->kind == SC_X_AGG && e->fn == SC_F_COLLECT_LIST && !e->distinct && !e->window;
    return collects && (!e->filter || sc_expr_is_deterministic(e->filter)) ? e : NULL;
}

/* merge(collect_list(combine(row, keys))): an item is a buffer or a row, and rows that a buffer has taken are null. */
static const struct sc_expr *merge_buffers(struct sc_opt *o, const struct sc_expr *call, void *combining) {
    struct combining *c = combining;
    const struct sc_expr *rows = rows_of(c->aggregate, call);
    struct sc_exprs args = {0};
    if (!rows)
        return call;
    sc_exprs_add(o, &args, rows->args[0]);
    sc_exprs_add_all(o, &args, &(struct sc_exprs){c->aggregate->exprs.exprs, c->aggregate->exprs.n_groups});
    const struct sc_expr *fields[] = {sc_make_null(o, sc_type_of(SC_T_BINARY)), rows->args[0]};
    struct sc_expr x = wrap(o, call, "combine", nested(o, SC_T_STRUCT, fields, SC_COUNTOF(fields)), args);
    const struct sc_expr *item = sc_make_expr(o, &x);
    x = *sc_make_with_argument(o, rows, 0, item);
    x.type = nested(o, SC_T_ARRAY, &item, 1);
    const struct sc_expr *list =
        sc_list_put(o, &c->lists, sc_make_expr(o, &x), (struct sc_attr){o->next_id++, call->name, x.type});
    x = wrap(o, call, "merge", call->type, (struct sc_exprs){&list, 1});
    x.col = SC_PYTHON_OF_LISTS;
    x.nullable = call->nullable;
    return sc_make_expr(o, &x);
}

const struct sc_logical *sc_opt_combine_java_rows(struct sc_opt *o, const struct sc_logical *n) {
    if (n->op != SC_L_PROJECT || !sc_logical_any_expr(n, sc_opt_calls_python))
        return n;
    const struct sc_logical *having = n->children[0]->op == SC_L_FILTER ? n->children[0] : NULL;
    const struct sc_logical *old = having ? having->children[0] : n->children[0];
    bool combines = old->op == SC_L_AGGREGATE && old->exprs.n_groups <= KEYS_MAX;
    for (uint32_t i = 0; combines && i < old->exprs.n_groups; i++)
        combines = sc_expr_is_deterministic(old->exprs.exprs[i]);
    struct combining c = {old};
    const struct sc_logical *project = combines ? sc_make_mapped(o, n, merge_buffers, &c) : n;
    if (!c.lists.out.n)
        return n;
    const struct sc_exprs conjuncts =
        having ? sc_predicates_of(o, sc_make_mapped(o, having, merge_buffers, &c)) : (struct sc_exprs){0};
    struct sc_ids used = sc_refs_of(o, sc_make_condition(o, &conjuncts));
    struct sc_column_list kept = {.n_groups = old->exprs.n_groups};
    sc_opt_note(o, sc_opt_node_refs(o, project, &used));
    for (uint32_t i = 0; i < old->n_out; i++)
        if (i < kept.n_groups || sc_ids_has(&used, old->out[i].id))
            sc_list_keep(o, &kept, old->exprs.exprs[i], old->out[i]);
    for (size_t i = 0; i < c.lists.out.n; i++)
        sc_list_keep(o, &kept, c.lists.exprs.v[i], c.lists.out.v[i]);
    return sc_make_with_child(o, project, 0,
                              sc_make_filter_all(o, sc_make_aggregate(o, old->children[0], &kept), &conjuncts));
}
