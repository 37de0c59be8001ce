#include "make.h"

#include "roles/common/expr/expr_index.h"
#include "roles/common/functions/misc/partition.h"

#define KEYS_PER_CALL 64u
#define NAME_BYTES_MAX 64u

bool sc_opt_note(struct sc_opt *o, struct sc_error *e) {
    if (o->error)
        sc_error_free(e);
    else
        o->error = e;
    return !o->error;
}

bool sc_opt_has_memory(struct sc_opt *o, bool is_allocated) {
    return sc_opt_note(o, is_allocated ? NULL : sc_error_no_memory());
}

struct sc_error *sc_opt_take_error(struct sc_opt *o) {
    struct sc_error *e = o->error;
    o->error = NULL;
    return e;
}

void *sc_make_array(struct sc_opt *o, size_t count, size_t each) {
    void *array = sc_arena_zalloc(o->a, count, each);
    return sc_opt_has_memory(o, array) ? array : NULL;
}

void sc_exprs_add(struct sc_opt *o, struct sc_exprs *list, const struct sc_expr *e) {
    SC_APPEND(o, list, e);
}

void sc_exprs_add_all(struct sc_opt *o, struct sc_exprs *list, const struct sc_exprs *more) {
    for (size_t i = 0; i < more->n; i++)
        SC_APPEND(o, list, more->v[i]);
}

struct sc_error *sc_opt_apply(struct sc_opt *o, sc_opt_rule rule, const struct sc_logical **plan) {
    *plan = rule(o, *plan);
    return sc_opt_take_error(o);
}

/* ---- expressions ---- */

const struct sc_expr *sc_made_expr(struct sc_opt *o, const struct sc_expr *e) {
    static const struct sc_type type = {.id = SC_T_VOID};
    static const struct sc_value null = {.null = true};
    static const struct sc_expr placeholder = {SC_X_LITERAL, .nullable = true, .type = &type, .value = &null};
    return sc_opt_has_memory(o, e) && e ? e : &placeholder;
}

const struct sc_expr *sc_make_expr(struct sc_opt *o, const struct sc_expr *like) {
    struct sc_expr *e = SC_NEW(o->a, struct sc_expr);
    return sc_made_expr(o, e ? memcpy(e, like, sizeof *e) : NULL);
}

const struct sc_expr *sc_make_column(struct sc_opt *o, const struct sc_attr *t) {
    return sc_made_expr(o, sc_opt_attr(o->a, t));
}

const struct sc_expr *sc_make_integer(struct sc_opt *o, const struct sc_type *t, int64_t value) {
    return sc_made_expr(o, sc_expr_literal(o->a, t, (struct sc_value){.i = value}));
}

const struct sc_expr *sc_make_bool(struct sc_opt *o, bool value) {
    return sc_made_expr(o, sc_expr_bool(o->a, value));
}

const struct sc_expr *sc_make_null(struct sc_opt *o, const struct sc_type *t) {
    return sc_made_expr(o, sc_opt_null(o->a, t));
}

const struct sc_expr *sc_make_call(struct sc_opt *o, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *x,
                                   const struct sc_expr *y) {
    const struct sc_expr *args[] = {x, y};
    return sc_made_expr(o, o->error ? NULL : sc_expr_call(o->a, fn, t, args, (uint32_t)(!!x + !!y)));
}

const struct sc_expr *sc_make_test(struct sc_opt *o, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    return sc_make_call(o, fn, sc_type_of(SC_T_BOOLEAN), x, y);
}

const struct sc_expr *sc_make_cast(struct sc_opt *o, const struct sc_expr *e, const struct sc_type *t) {
    return sc_type_eq(e->type, t) ? e : sc_made_expr(o, sc_expr_cast(o->a, e, t, SC_ANSI));
}

const struct sc_expr *sc_make_with_argument(struct sc_opt *o, const struct sc_expr *e, uint32_t i,
                                            const struct sc_expr *argument) {
    const struct sc_expr **args = SC_MAKE_N(o, const struct sc_expr *, e->n_args);
    struct sc_expr copy = *e;
    for (uint32_t k = 0; args && k < e->n_args; k++)
        args[k] = k == i ? argument : e->args[k];
    copy.args = args;
    return sc_make_expr(o, &copy);
}

const struct sc_expr *sc_make_with_arguments(struct sc_opt *o, const struct sc_expr *e, const struct sc_exprs *args) {
    struct sc_expr copy = *e;
    copy.args = args->v;
    copy.n_args = (uint32_t)args->n;
    return sc_make_expr(o, &copy);
}

const struct sc_expr *sc_make_if(struct sc_opt *o, const struct sc_expr *when, const struct sc_expr *then,
                                 const struct sc_expr *otherwise) {
    return when ? sc_made_expr(o, sc_opt_case(o->a, when, then, otherwise ? otherwise : sc_make_null(o, then->type)))
                : then;
}

const struct sc_expr *sc_make_junction(struct sc_opt *o, enum sc_fn and_or, const struct sc_exprs *list) {
    return sc_made_expr(o, o->error ? NULL : sc_opt_join_bool(o->a, and_or, list->v, list->n));
}

const struct sc_expr *sc_make_condition(struct sc_opt *o, const struct sc_exprs *conjuncts) {
    return conjuncts->n ? sc_make_junction(o, SC_F_AND, conjuncts) : NULL;
}

const struct sc_expr *sc_make_filtered(struct sc_opt *o, const struct sc_expr *call, const struct sc_expr *filter) {
    struct sc_expr copy = *call;
    copy.filter = filter;
    copy.nullable |= filter && call->fn != SC_F_COUNT;
    return filter == call->filter ? call : sc_make_expr(o, &copy);
}

const struct sc_expr *sc_make_count(struct sc_opt *o, const struct sc_expr *filter) {
    return sc_make_filtered(o, sc_make_call(o, SC_F_COUNT, sc_type_of(SC_T_LONG), NULL, NULL), filter);
}

const struct sc_expr *sc_make_is_positive(struct sc_opt *o, const struct sc_expr *count) {
    return sc_make_test(o, SC_F_GT, count, sc_make_integer(o, count->type, 0));
}

const struct sc_expr *sc_make_running(struct sc_opt *o, const struct sc_expr *call, const struct sc_exprs *partition,
                                      const struct sc_sort_key *order, uint32_t n_order) {
    struct sc_window_spec *spec = SC_MAKE_N(o, struct sc_window_spec, 1);
    uint8_t *directions = SC_MAKE_N(o, uint8_t, n_order);
    struct sc_exprs args = {0};
    struct sc_expr fn = *call;
    if (!spec || !directions)
        return sc_made_expr(o, NULL);
    *spec = (struct sc_window_spec){call->n_args, (uint32_t)partition->n, n_order, directions,
                                    .frame = {true, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_CURRENT_ROW}};
    for (size_t i = 0; i < call->n_args + partition->n; i++)
        sc_exprs_add(o, &args, i < call->n_args ? call->args[i] : partition->v[i - call->n_args]);
    for (uint32_t i = 0; i < n_order; i++) {
        directions[i] = (uint8_t)(order[i].desc | order[i].nulls_last << 1);
        sc_exprs_add(o, &args, order[i].expr);
    }
    fn.kind = SC_X_WINDOW;
    fn.args = args.v;
    fn.n_args = (uint32_t)args.n;
    fn.window = spec;
    return sc_make_expr(o, &fn);
}

const struct sc_expr *sc_make_sort_key(struct sc_opt *o, const struct sc_expr *const *keys, const uint8_t *orders,
                                       size_t n) {
    const uint32_t count = (uint32_t)SC_MIN(n, (size_t)KEYS_PER_CALL);
    const struct sc_expr *args[KEYS_PER_CALL + 1];
    char *digits = SC_MAKE_N(o, char, count);
    for (uint32_t i = 0; digits && i < count; i++) {
        const bool takes_rest = i + 1 == count && n > count;
        digits[i] = (char)('0' + (takes_rest ? SC_KEY_ENCODED : orders[i]));
        args[i + 1] = takes_rest ? sc_make_sort_key(o, keys + i, orders + i, n - i) : keys[i];
    }
    args[0] = sc_made_expr(o, sc_expr_literal(o->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = {digits, count}}));
    return sc_made_expr(o,
                        o->error ? NULL : sc_expr_call(o->a, SC_F_SORT_KEY, sc_type_of(SC_T_BINARY), args, count + 1));
}

const struct sc_expr *sc_make_subst(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *n,
                                    const struct sc_exprs *values) {
    return sc_make_replaced(o, e, (struct sc_subst){n->out, values->v, (uint32_t)values->n});
}

const struct sc_expr *sc_make_replaced(struct sc_opt *o, const struct sc_expr *e, struct sc_subst s) {
    if (!e)
        return NULL;
    if (!o->error)
        sc_opt_note(o, sc_opt_subst(o, e, &s, &e));
    return sc_made_expr(o, e);
}

struct mapping {
    struct sc_opt *o;
    sc_expr_rule rule;
    void *ctx;
    sc_opt_rule of_plan;
};

static const struct sc_expr *map_node(struct sc_arena *a, const struct sc_expr *e, void *mapping) {
    const struct mapping *m = mapping;
    (void)a;
    e = m->o->error ? NULL : m->rule(m->o, e, m->ctx);
    return m->o->error ? NULL : e;
}

const struct sc_expr *sc_make_transformed(struct sc_opt *o, const struct sc_expr *e, sc_expr_rule rule, void *ctx) {
    return sc_made_expr(o, sc_expr_map(o->a, e, map_node, &(struct mapping){o, rule, ctx}));
}

static struct sc_error *map_expr(struct sc_opt *o, const struct sc_expr *e, void *mapping, const struct sc_expr **ret) {
    *ret = sc_made_expr(o, map_node(o->a, e, mapping));
    return NULL;
}

static struct sc_error *map_plan(struct sc_opt *o, const struct sc_logical *n, void *mapping,
                                 const struct sc_logical **ret) {
    *ret = n;
    return o->error ? sc_opt_take_error(o) : sc_opt_apply(o, ((const struct mapping *)mapping)->of_plan, ret);
}

const struct sc_expr *sc_make_subquery(struct sc_opt *o, const struct sc_expr *e, sc_expr_rule left, void *ctx,
                                       sc_opt_rule plan) {
    sc_opt_note(o, sc_opt_map_subquery(o, e, map_expr, map_plan, &(struct mapping){o, left, ctx, plan}, &e));
    return sc_made_expr(o, e);
}

/* ---- taking apart ---- */

struct sc_exprs sc_columns_of(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_exprs columns = {0};
    for (uint32_t i = 0; i < n->n_out; i++)
        sc_exprs_add(o, &columns, sc_make_column(o, &n->out[i]));
    return o->error ? (struct sc_exprs){0} : columns;
}

struct sc_exprs sc_conjuncts_of(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_exprs conjuncts = {0};
    return sc_opt_has_memory(o, !e || sc_opt_split(o->a, e, &conjuncts)) ? conjuncts : (struct sc_exprs){0};
}

struct sc_exprs sc_disjuncts_of(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_exprs disjuncts = {0};
    return sc_opt_has_memory(o, sc_opt_split_or(o->a, e, &disjuncts)) ? disjuncts : (struct sc_exprs){0};
}

struct sc_exprs sc_predicates_of(struct sc_opt *o, const struct sc_logical *filter) {
    struct sc_exprs conjuncts = {0};
    for (uint32_t i = 0; i < filter->filter.n_preds && !o->error; i++)
        sc_opt_has_memory(o, sc_opt_split(o->a, filter->filter.preds[i], &conjuncts));
    return o->error ? (struct sc_exprs){0} : conjuncts;
}

struct sc_equi sc_equi_of(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *left,
                          const struct sc_ids *right) {
    struct sc_equi sides;
    return sc_opt_note(o, sc_opt_equi(o, e, left, right, &sides)) ? sides : (struct sc_equi){0};
}

struct sc_ids sc_refs_of(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_ids ids = {0};
    sc_ids_insert_refs(o, &ids, e);
    return ids;
}

struct sc_ids sc_outer_refs_of(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_ids ids = {0};
    sc_opt_note(o, sc_opt_refs(o, e, &(struct sc_ids){0}, &ids));
    return ids;
}

struct sc_ids sc_all_refs_of(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_ids ids = {0};
    sc_opt_note(o, sc_opt_refs(o, e, &ids, &ids));
    return ids;
}

struct sc_ids sc_plan_outer_of(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_ids ids = {0};
    sc_opt_note(o, sc_opt_plan_outer(o, n, &ids));
    return ids;
}

struct sc_ids sc_ids_copy(struct sc_opt *o, const struct sc_ids *ids) {
    struct sc_ids copy = {0};
    sc_ids_insert_all(o, &copy, *ids);
    return copy;
}

void sc_ids_insert_all(struct sc_opt *o, struct sc_ids *ids, struct sc_ids more) {
    sc_opt_has_memory(o, sc_ids_add_all(o->a, ids, &more));
}

struct sc_ids sc_output_ids(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_ids ids = {0};
    sc_opt_has_memory(o, sc_ids_add_out(o->a, &ids, n));
    return ids;
}

void sc_ids_insert(struct sc_opt *o, struct sc_ids *ids, uint32_t id) {
    sc_opt_has_memory(o, sc_ids_add(o->a, ids, id));
}

void sc_ids_insert_refs(struct sc_opt *o, struct sc_ids *ids, const struct sc_expr *e) {
    sc_opt_note(o, sc_opt_refs(o, e, ids, NULL));
}

bool sc_reads_only(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *ids) {
    const struct sc_ids refs = sc_refs_of(o, e);
    return sc_ids_within(&refs, ids);
}

/* ---- lists of columns ---- */

/* Names are only for EXPLAIN, and so are short: sum(x), or sum for a longer argument. */
struct sc_attr sc_make_attr(struct sc_opt *o, const struct sc_expr *e) {
    const bool is_call = e->kind == SC_X_AGG || e->kind == SC_X_CALL || e->kind == SC_X_WINDOW;
    const char *name = is_call ? sc_fn_info((enum sc_fn)e->fn)->name : "value";
    if (is_call && (e->window ? e->window->n_args : e->n_args) && e->args[0]->kind == SC_X_COLUMN &&
        e->args[0]->name.n < NAME_BYTES_MAX)
        name = sc_arena_printf(o->a, "%s(" SC_STR_FMT ")", name, SC_STR_ARG(e->args[0]->name));
    return (struct sc_attr){o->next_id++, e->kind == SC_X_COLUMN || !name ? e->name : sc_str_c(name), e->type,
                            e->nullable};
}

void sc_list_keep(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e, struct sc_attr t) {
    SC_APPEND(o, &l->exprs, e);
    SC_APPEND(o, &l->out, t);
    if (o->error)
        l->exprs.n = l->out.n = 0;
}

const struct sc_expr *sc_list_put(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e,
                                  struct sc_attr t) {
    t.nullable |= e->nullable;
    sc_list_keep(o, l, e, t);
    return sc_make_column(o, &t);
}

const struct sc_expr *sc_list_pass(struct sc_opt *o, struct sc_column_list *l, const struct sc_attr *t) {
    return sc_list_put(o, l, sc_make_column(o, t), *t);
}

const struct sc_expr *sc_list_add(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e) {
    const bool may_share = !o->error && sc_expr_is_deterministic(e);
    const size_t at = may_share ? sc_expr_find(o->a, &l->index, l->exprs.v, l->exprs.n, e) : l->exprs.n;
    return at < l->exprs.n ? sc_make_column(o, &l->out.v[at]) : sc_list_put(o, l, e, sc_make_attr(o, e));
}

const struct sc_expr *sc_list_add_key(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e) {
    e = sc_list_add(o, l, e);
    l->n_groups = (uint32_t)l->exprs.n;
    return e;
}

/* ---- plans ---- */

const struct sc_logical *sc_made_plan(struct sc_opt *o, const struct sc_logical *n) {
    static const struct sc_logical placeholder = {SC_L_VALUES};
    return sc_opt_has_memory(o, n) && n ? n : &placeholder;
}

/* After an error, the arguments of a constructor may be incomplete. */
#define MAKE(o, constructor) sc_made_plan((o), (o)->error ? NULL : (constructor))

const struct sc_logical *sc_make_node(struct sc_opt *o, const struct sc_logical *like) {
    struct sc_logical *n = SC_NEW(o->a, struct sc_logical);
    return sc_made_plan(o, n ? memcpy(n, like, sizeof *n) : NULL);
}

const struct sc_logical *sc_make_project(struct sc_opt *o, const struct sc_logical *child,
                                         const struct sc_column_list *l) {
    return MAKE(o, sc_opt_project(o, child, l->exprs.v, l->out.v, (uint32_t)l->out.n));
}

const struct sc_logical *sc_make_results(struct sc_opt *o, const struct sc_logical *child,
                                         const struct sc_exprs *results, const struct sc_logical *like) {
    return MAKE(o, sc_opt_project(o, child, results->v, like->out, like->n_out));
}

const struct sc_logical *sc_make_shape(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *like) {
    return MAKE(o, sc_opt_shape(o, n, like));
}

const struct sc_logical *sc_make_extended(struct sc_opt *o, const struct sc_logical *n,
                                          const struct sc_column_list *l) {
    sc_opt_note(o, sc_opt_extend(o, n, l->exprs.v, l->out.v, l->out.n, &n));
    return sc_made_plan(o, n);
}

const struct sc_expr *sc_make_extension(struct sc_opt *o, const struct sc_logical **plan, const struct sc_expr *e) {
    const struct sc_attr t = sc_make_attr(o, e);
    sc_opt_note(o, sc_opt_extend(o, *plan, &e, &t, 1, plan));
    *plan = sc_made_plan(o, *plan);
    return sc_make_column(o, &t);
}

const struct sc_logical *sc_make_aggregate(struct sc_opt *o, const struct sc_logical *child,
                                           const struct sc_column_list *l) {
    return MAKE(o, sc_opt_aggregate(o, child, l->exprs.v, l->out.v, (uint32_t)l->out.n, l->n_groups));
}

const struct sc_logical *sc_make_distinct(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *reader) {
    struct sc_column_list keys = {0};
    struct sc_ids read = {0};
    sc_ids_insert_refs(o, &read, reader);
    for (const struct sc_attr *t = n->out; t < n->out + n->n_out; t++) {
        if (!sc_ids_has(&read, t->id))
            continue;
        if (!sc_opt_is_plain_key(t->type))
            return n;
        sc_list_pass(o, &keys, t);
        keys.n_groups++;
    }
    return keys.n_groups ? sc_make_aggregate(o, n, &keys) : sc_make_limit(o, n, 1, 0);
}

const struct sc_logical *sc_make_filter(struct sc_opt *o, const struct sc_logical *child,
                                        const struct sc_expr *condition) {
    const struct sc_exprs conjuncts = sc_conjuncts_of(o, condition);
    return sc_make_filter_all(o, child, &conjuncts);
}

const struct sc_logical *sc_make_filter_all(struct sc_opt *o, const struct sc_logical *child,
                                            const struct sc_exprs *conjuncts) {
    return MAKE(o, sc_opt_filter(o, child, conjuncts->v, conjuncts->n));
}

const struct sc_logical *sc_make_limit(struct sc_opt *o, const struct sc_logical *child, uint64_t limit,
                                       uint64_t offset) {
    return MAKE(o, sc_opt_limit(o, child, limit, offset));
}

const struct sc_logical *sc_make_join(struct sc_opt *o, enum sc_join_type type, const struct sc_logical *left,
                                      const struct sc_logical *right, const struct sc_expr *condition) {
    return MAKE(o, sc_opt_join(o, type, left, right, condition));
}

const struct sc_logical *sc_make_rejoined(struct sc_opt *o, const struct sc_logical *n,
                                          const struct sc_logical *const *inputs, const struct sc_expr *condition) {
    struct sc_logical x = *sc_make_with_children(o, n, inputs);
    x.join.condition = condition;
    return sc_make_node(o, &x);
}

const struct sc_expr *sc_make_missing(struct sc_opt *o, const struct sc_logical **plan) {
    struct sc_attr found = {o->next_id++, SC_STR("found"), sc_type_of(SC_T_BOOLEAN)};
    struct sc_column_list column = {0};
    sc_list_keep(o, &column, sc_make_bool(o, true), found);
    *plan = sc_make_extended(o, *plan, &column);
    found.nullable = true;
    return sc_make_test(o, SC_F_IS_NULL, sc_make_column(o, &found), NULL);
}

const struct sc_logical *sc_make_expand(struct sc_opt *o, const struct sc_logical *child, const struct sc_exprs *exprs,
                                        uint32_t n_sets) {
    const uint32_t n = (uint32_t)(exprs->n / n_sets);
    struct sc_attr *out = SC_MAKE_N(o, struct sc_attr, n);
    for (size_t i = 0; out && n && i < exprs->n; i++) {
        if (i < n)
            out[i] = sc_make_attr(o, exprs->v[i]);
        out[i % n].nullable |= exprs->v[i]->nullable;
    }
    return MAKE(o, sc_opt_expand(o, child, exprs->v, n_sets, out, n));
}

const struct sc_logical *sc_make_union(struct sc_opt *o, const struct sc_logical *const *branches, size_t n) {
    struct sc_logical *x = SC_MAKE_N(o, struct sc_logical, 1);
    const struct sc_logical **children = SC_MAKE_N(o, const struct sc_logical *, n);
    struct sc_attr *out = children ? SC_MAKE_N(o, struct sc_attr, branches[0]->n_out) : NULL;
    if (!x || !out)
        return sc_made_plan(o, NULL);
    *x = (struct sc_logical){SC_L_UNION, branches[0]->n_out, out, (uint32_t)n, children};
    for (size_t c = 0; c < n; c++) {
        children[c] = branches[c];
        for (uint32_t i = 0; i < x->n_out; i++) {
            const struct sc_attr *t = &branches[c]->out[i];
            out[i] = c ? out[i] : (struct sc_attr){o->next_id++, t->name, t->type};
            out[i].nullable |= t->nullable;
        }
    }
    return x;
}

const struct sc_logical *sc_make_window(struct sc_opt *o, const struct sc_logical *child,
                                        const struct sc_column_list *fns) {
    return MAKE(o, sc_opt_window(o, child, fns->exprs.v, fns->out.v, (uint32_t)fns->out.n));
}

const struct sc_logical *sc_make_above(struct sc_opt *o, const struct sc_logical *child, struct sc_logical node) {
    sc_opt_note(o, sc_opt_put_above(o, node, &child));
    return sc_made_plan(o, child);
}

const struct sc_logical *sc_make_with_children(struct sc_opt *o, const struct sc_logical *n,
                                               const struct sc_logical *const *children) {
    return MAKE(o, sc_opt_with_children(o, n, children));
}

const struct sc_logical *sc_make_with_child(struct sc_opt *o, const struct sc_logical *n, uint32_t i,
                                            const struct sc_logical *child) {
    const struct sc_logical **children = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t c = 0; children && c < n->n_children; c++)
        children[c] = c == i ? child : n->children[c];
    return sc_make_with_children(o, n, children);
}

const struct sc_logical *sc_make_over_children(struct sc_opt *o, const struct sc_logical *n, sc_opt_rule rule) {
    const struct sc_logical **children = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; children && i < n->n_children; i++)
        children[i] = rule(o, n->children[i]);
    return sc_make_with_children(o, n, children);
}

const struct sc_logical *sc_make_bottom_up(struct sc_opt *o, const struct sc_logical *n, sc_opt_rule rule) {
    sc_opt_note(o, sc_opt_map_plan(o, n, map_plan, &(struct mapping){.of_plan = rule}, &n));
    return sc_made_plan(o, n);
}

const struct sc_logical *sc_make_with_exprs(struct sc_opt *o, const struct sc_logical *n, sc_expr_rule rule,
                                            void *ctx) {
    sc_opt_note(o, sc_opt_map_exprs(o, n, map_expr, &(struct mapping){o, rule, ctx}, &n));
    return sc_made_plan(o, n);
}

static const struct sc_expr *transform(struct sc_opt *o, const struct sc_expr *e, void *mapping) {
    return sc_made_expr(o, sc_expr_map(o->a, e, map_node, mapping));
}

const struct sc_logical *sc_make_mapped(struct sc_opt *o, const struct sc_logical *n, sc_expr_rule rule, void *ctx) {
    return sc_make_with_exprs(o, n, transform, &(struct mapping){o, rule, ctx});
}

const struct sc_logical *sc_make_fresh(struct sc_opt *o, const struct sc_logical *n) {
    if (!o->error)
        sc_opt_note(o, sc_opt_fresh(o, n, &n));
    return sc_made_plan(o, n);
}
