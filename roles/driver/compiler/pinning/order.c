/* The order of an aggregate's input, as columns. Rows are numbered where they still have a fixed layout, and carry
 * these numbers and the keys of any sorts up to the aggregate. So the operators between may run as the optimizer likes.
 * docs/random.md specifies the order. */
#include "private.h"
#include "roles/common/functions/misc/partition.h"

#define SHARED_KEYS_MAX 32u /* in a chain of self-joins they would double with each subplan */

enum role { VALUE, ORDINAL, BRANCH };

struct key {
    uint32_t id;
    uint8_t order; /* enum sc_key_order */
    enum role role;
};

struct rows {
    const struct sc_logical *plan;
    SC_VEC(struct key) keys;
    size_t n_encoded; /* further keys that these contain */
    bool is_laid_out; /* their order is their layout, and they have no keys yet */
};

struct walk {
    struct sc_pinner *p;
    uint32_t n_branches; /* of all unions so far, from left to right */
};

/* `is_limited`: a limit above takes the first of these rows. */
static struct sc_error *order_of(struct walk *w, const struct sc_logical *n, bool is_limited, struct rows *ret);

/* ---- keys ---- */

static const struct sc_attr *attr_of(const struct rows *r, size_t key) {
    return &r->plan->out[sc_logical_position(r->plan, r->keys.v[key].id)];
}

static struct sc_attr new_attr(struct sc_pinner *p, const struct sc_type *type, bool nullable) {
    return (struct sc_attr){p->o.next_id++, SC_STR("position"), type, nullable};
}

static struct sc_error *append_key(struct sc_pinner *p, struct rows *r, struct key key) {
    for (size_t i = 0; i < r->keys.n; i++)
        if (r->keys.v[i].id == key.id)
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &r->keys, key));
    return NULL;
}

static struct sc_error *append_keys(struct sc_pinner *p, struct rows *r, const struct rows *more) {
    for (size_t i = 0; i < more->keys.n; i++)
        SC_TRY(append_key(p, r, more->keys.v[i]));
    r->n_encoded += more->n_encoded;
    return NULL;
}

/* Replaces *e by a column that has it. */
static struct sc_error *append_value(struct sc_pinner *p, struct rows *r, const struct sc_expr **e, uint8_t order) {
    if ((*e)->kind != SC_X_COLUMN)
        SC_TRY(sc_pin_add_column(p, *e, &r->plan, e));
    return append_key(p, r, (struct key){(*e)->col, order, VALUE});
}

/* The keys as a prefix and an ordinal, neither of which is ever null. `branch` goes before them unless it is NULL. */
static struct sc_error *to_position(struct sc_pinner *p, const struct rows *r, const struct sc_expr *branch,
                                    const struct sc_expr **ret) {
    struct sc_arena *a = p->o.a;
    size_t n_keys = r->keys.n, n = 0;
    const struct sc_expr **keys = SC_NEW_N(a, const struct sc_expr *, n_keys + 1);
    uint8_t *orders = SC_NEW_N(a, uint8_t, n_keys + 1);
    if (!keys || !orders)
        return sc_error_no_memory();
    if (n_keys && r->keys.v[n_keys - 1].role == ORDINAL)
        ret[1] = sc_opt_attr(a, attr_of(r, --n_keys));
    else
        ret[1] = sc_expr_literal(a, sc_type_of(SC_T_LONG), (struct sc_value){0});
    if (branch) {
        keys[n] = branch;
        orders[n++] = SC_KEY_REQUIRED;
    }
    for (size_t i = 0; i < n_keys; i++) {
        SC_TRY_ALLOC(keys[n] = sc_opt_attr(a, attr_of(r, i)));
        orders[n++] = r->keys.v[i].order;
    }
    if (!n)
        ret[0] = sc_expr_literal(a, sc_type_of(SC_T_BINARY), (struct sc_value){.s = SC_STR("")});
    else
        ret[0] =
            n == 1 && *orders == (SC_KEY_ENCODED | SC_KEY_REQUIRED) ? *keys : sc_make_sort_key(&p->o, keys, orders, n);
    sc_opt_has_memory(&p->o, ret[0] && ret[1]);
    return sc_opt_take_error(&p->o);
}

/* ---- nodes ---- */

/* Makes a copy of n over r->plan the new r->plan, with room for `more` further columns. */
static struct sc_error *widen(struct sc_pinner *p, const struct sc_logical *n, size_t more, struct rows *r,
                              struct sc_logical **ret) {
    struct sc_logical *copy = *ret = SC_NEW(p->o.a, struct sc_logical);
    SC_TRY_ALLOC(copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(p->o.a, const struct sc_logical *, SC_MAX(n->n_children, 1u)));
    SC_TRY_ALLOC(copy->out = SC_NEW_N(p->o.a, struct sc_attr, n->n_out + more));
    copy->children[0] = r->plan;
    r->plan = copy;
    for (uint32_t i = 0; i < n->n_out; i++)
        copy->out[i] = n->out[i];
    if (n->op != SC_L_PROJECT && n->op != SC_L_AGGREGATE)
        return NULL;
    copy->exprs.n_recovered = 0;
    copy->exprs.pads_chars = false;
    SC_TRY_ALLOC(copy->exprs.exprs = SC_NEW_N(p->o.a, const struct sc_expr *, n->n_out + more));
    for (uint32_t i = 0; i < n->n_out; i++)
        copy->exprs.exprs[i] = n->exprs.exprs[i];
    return NULL;
}

/* A projection, as yet without a child, that returns the columns of n. */
static struct sc_error *columns_of(struct sc_pinner *p, const struct sc_logical *n, struct sc_logical *ret) {
    *ret = (struct sc_logical){SC_L_PROJECT, n->n_out, n->out, 1};
    SC_TRY_ALLOC(ret->exprs.exprs = SC_NEW_N(p->o.a, const struct sc_expr *, n->n_out));
    for (uint32_t i = 0; i < n->n_out; i++)
        SC_TRY_ALLOC(ret->exprs.exprs[i] = sc_opt_attr(p->o.a, &n->out[i]));
    return NULL;
}

static struct sc_error *put_above(struct sc_pinner *p, const struct sc_logical *n, struct rows *r) {
    SC_TRY_ALLOC(r->plan = sc_opt_with_children(&p->o, n, &r->plan));
    return NULL;
}

static struct sc_error *append_ordinal(struct sc_pinner *p, struct rows *r) {
    return append_key(p, r, (struct key){r->plan->out[r->plan->n_out - 1].id, SC_KEY_REQUIRED, ORDINAL});
}

static struct sc_error *number(struct sc_pinner *p, struct rows *r) {
    const bool needs_key = r->is_laid_out && !sc_is_one_row(r->plan);
    struct sc_logical *position;
    r->is_laid_out = false;
    if (!needs_key)
        return NULL;
    SC_TRY(widen(p, &(struct sc_logical){SC_L_POSITION, r->plan->n_out, r->plan->out, 1}, 1, r, &position));
    position->out[position->n_out++] = new_attr(p, sc_type_of(SC_T_LONG), false);
    return append_ordinal(p, r);
}

static struct sc_error *keys_of(struct walk *w, const struct sc_logical *n, bool is_limited, struct rows *ret) {
    SC_TRY(order_of(w, n, is_limited, ret));
    return number(w->p, ret);
}

/* For an operator that no column passes. What it makes of one partition or group stays in order. */
static struct sc_error *as_produced(struct sc_pinner *p, const struct sc_logical *n, struct rows *ret) {
    const struct sc_expr *id = sc_expr_call(p->o.a, SC_F_PHYSICAL_ROW_ID, sc_type_of(SC_T_LONG), NULL, 0);
    *ret = (struct rows){n};
    SC_TRY(sc_pin_add_column(p, id, &ret->plan, &id));
    return append_ordinal(p, ret);
}

/* ---- operators with one input, which r has ---- */

static struct sc_error *of_projection(struct sc_pinner *p, const struct sc_logical *n, struct rows *r) {
    const struct rows input = *r;
    struct sc_logical *wider;
    SC_TRY(widen(p, n, r->keys.n, r, &wider));
    for (size_t k = 0; k < r->keys.n; k++) {
        const struct sc_attr *key = attr_of(&input, k);
        uint32_t at = 0;
        while (at < n->n_out && (n->exprs.exprs[at]->kind != SC_X_COLUMN || n->exprs.exprs[at]->col != key->id))
            at++;
        if (at == n->n_out) {
            at = wider->n_out++;
            wider->out[at] = new_attr(p, key->type, key->nullable);
            SC_TRY_ALLOC(wider->exprs.exprs[at] = sc_opt_attr(p->o.a, key));
        }
        r->keys.v[k].id = wider->out[at].id;
    }
    return NULL;
}

static struct sc_error *of_expansion(struct sc_pinner *p, const struct sc_logical *n, struct rows *r) {
    const struct rows input = *r;
    const struct sc_type *bigint = sc_type_of(SC_T_LONG);
    const size_t width = n->n_out + r->keys.n + 1;
    struct sc_logical *wider;
    SC_TRY(widen(p, n, r->keys.n + 1, r, &wider));
    SC_TRY_ALLOC(wider->expand.exprs = SC_NEW_N(p->o.a, const struct sc_expr *, width * n->expand.n_sets));
    for (size_t set = 0; set < n->expand.n_sets; set++) {
        const struct sc_expr **to = wider->expand.exprs + set * width;
        for (uint32_t i = 0; i < n->n_out; i++)
            to[i] = n->expand.exprs[set * n->n_out + i];
        for (size_t k = 0; k < r->keys.n; k++)
            SC_TRY_ALLOC(to[n->n_out + k] = sc_opt_attr(p->o.a, attr_of(&input, k)));
        SC_TRY_ALLOC(to[width - 1] = sc_expr_literal(p->o.a, bigint, (struct sc_value){.i = (int64_t)set}));
    }
    for (size_t k = 0; k < r->keys.n; k++) {
        wider->out[wider->n_out] = new_attr(p, attr_of(&input, k)->type, attr_of(&input, k)->nullable);
        r->keys.v[k].id = wider->out[wider->n_out++].id;
    }
    wider->out[wider->n_out++] = new_attr(p, bigint, false);
    return append_ordinal(p, r);
}

/* The optimizer drops the sort, unless a limit needs it. */
static struct sc_error *of_sort(struct sc_pinner *p, const struct sc_logical *n, bool is_limited, struct rows *r) {
    const struct rows input = *r;
    struct sc_logical sort = *n;
    struct sc_keys keys = {0};
    *r = (struct rows){input.plan};
    for (uint32_t i = 0; i < n->sort.n_keys; i++) {
        struct sc_sort_key key = n->sort.keys[i];
        SC_TRY(append_value(p, r, &key.expr, (uint8_t)(sc_key_order_digit(key.desc, key.nulls_last) - '0')));
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &keys, key));
    }
    for (size_t k = 0; is_limited && k < input.keys.n; k++) {
        const uint8_t order = input.keys.v[k].order;
        const struct sc_sort_key key = {sc_opt_attr(p->o.a, attr_of(&input, k)), order & SC_KEY_DESCENDING,
                                        order & SC_KEY_NULLS_LAST};
        if (!key.expr || !sc_vec_push(p->o.a, &keys, key))
            return sc_error_no_memory();
    }
    sort.sort.keys = keys.v;
    sort.sort.n_keys = (uint32_t)keys.n;
    SC_TRY(append_keys(p, r, &input));
    return sc_opt_put_above(&p->o, sort, &r->plan);
}

static struct sc_error *of_window(struct sc_pinner *p, const struct sc_logical *n, struct rows *r) {
    const struct rows input = *r;
    const struct sc_expr *fn = n->window.fns[0];
    const struct sc_window_spec *w = fn->window;
    *r = (struct rows){input.plan};
    for (uint32_t i = 0; i < w->n_partition + w->n_order; i++) {
        const struct sc_expr *key = fn->args[w->n_args + i];
        if (!sc_opt_has_subquery(key) && sc_expr_is_deterministic(key))
            SC_TRY(append_value(p, r, &key, i < w->n_partition ? 0 : w->order[i - w->n_partition]));
    }
    SC_TRY(append_keys(p, r, &input));
    return put_above(p, n, r);
}

static bool stop_at_correlation(const struct sc_expr *e, void *unused) {
    (void)unused;
    return e->kind != SC_X_SUBQUERY && e->kind != SC_X_OUTER;
}

static bool becomes_join(const struct sc_expr *e) {
    return !sc_expr_walk(e, stop_at_correlation, NULL);
}

static struct sc_error *of_unary(struct walk *w, const struct sc_logical *n, bool is_limited, struct rows *ret) {
    SC_TRY(order_of(w, n->children[0], n->op == SC_L_LIMIT || (is_limited && n->op != SC_L_SORT), ret));
    /* A join must find its hint, and an Expand returns each batch set by set. */
    const bool streams = sc_logical_keeps_layout(n) && n->op != SC_L_SORT && n->op != SC_L_HINT && n->op != SC_L_EXPAND;
    if (ret->is_laid_out && streams && !sc_logical_any_expr(n, becomes_join)) {
        ret->plan = n;
        return NULL;
    }
    if (sc_logical_info(n)->input == SC_L_INPUT_BY_POSITION)
        return as_produced(w->p, n, ret);
    SC_TRY(number(w->p, ret));
    switch (n->op) {
    case SC_L_PROJECT:
        return of_projection(w->p, n, ret);
    case SC_L_EXPAND:
        return of_expansion(w->p, n, ret);
    case SC_L_SORT:
        return of_sort(w->p, n, is_limited, ret);
    case SC_L_WINDOW:
        return of_window(w->p, n, ret);
    case SC_L_GENERATE:
        SC_TRY(append_key(w->p, ret, (struct key){n->out[sc_logical_first_own(n)].id}));
        return put_above(w->p, n, ret);
    default:
        return put_above(w->p, n, ret);
    }
}

/* ---- the other operators ---- */

static struct sc_error *of_join(struct walk *w, const struct sc_logical *n, struct rows *ret) {
    const enum sc_join_type type = n->join.type;
    const bool is_outer[] = {type == SC_JOIN_RIGHT || type == SC_JOIN_FULL,
                             type == SC_JOIN_LEFT || type == SC_JOIN_FULL};
    struct rows sides[] = {{n->children[0]}, {n->children[1]}};
    const int streamed = sc_streamed_side(&w->p->o, n);
    for (int i = 0; i < (type == SC_JOIN_INNER || is_outer[0] || is_outer[1] ? 2 : 1); i++) {
        SC_TRY(keys_of(w, n->children[i], false, &sides[i]));
        for (size_t k = 0; is_outer[i] && k < sides[i].keys.n; k++) {
            struct key *key = &sides[i].keys.v[k];
            if (key->order & SC_KEY_REQUIRED)
                *key = (struct key){key->id, (uint8_t)((key->order & SC_KEY_ENCODED) | SC_KEY_NULLS_LAST), VALUE};
        }
    }
    const bool right_leads = streamed == 1 || type == SC_JOIN_RIGHT;
    const struct sc_logical *children[] = {sides[0].plan, sides[1].plan};
    *ret = sides[right_leads];
    SC_TRY_ALLOC(ret->plan = sc_opt_with_children(&w->p->o, n, children));
    return append_keys(w->p, ret, &sides[!right_leads]);
}

/* Rows that begin with the number of a branch keep it, so the prefix does not grow in a union of unions. */
static struct sc_error *of_branch(struct walk *w, const struct sc_logical *n, struct rows *ret) {
    struct sc_pinner *p = w->p;
    const struct sc_expr *position[SC_POSITION_ARGS], *branch = NULL;
    struct sc_logical columns, *project;
    SC_TRY(keys_of(w, n, false, ret));
    if (!ret->keys.n || ret->keys.v->role != BRANCH)
        SC_TRY_ALLOC(branch = sc_expr_literal(p->o.a, sc_type_of(SC_T_INT), (struct sc_value){.i = w->n_branches++}));
    SC_TRY(to_position(p, ret, branch, position));
    if (n->op == SC_L_UNION)
        return NULL;
    SC_TRY(columns_of(p, n, &columns));
    SC_TRY(widen(p, &columns, SC_POSITION_ARGS, ret, &project));
    for (uint32_t i = 0; i < SC_POSITION_ARGS; i++) {
        project->exprs.exprs[project->n_out] = position[i];
        project->out[project->n_out++] = new_attr(p, position[i]->type, position[i]->nullable);
    }
    return NULL;
}

static struct sc_error *of_union(struct walk *w, const struct sc_logical *n, struct rows *ret) {
    struct sc_logical *wider;
    SC_TRY(widen(w->p, n, SC_POSITION_ARGS, ret, &wider));
    for (uint32_t i = 0; i < n->n_children; i++) {
        struct rows branch;
        SC_TRY(of_branch(w, n->children[i], &branch));
        wider->children[i] = branch.plan;
        ret->n_encoded = SC_MAX(ret->n_encoded, branch.n_encoded + SC_MAX(branch.keys.n, (size_t)2) - 2);
    }
    wider->out[wider->n_out++] = new_attr(w->p, sc_type_of(SC_T_BINARY), true);
    wider->out[wider->n_out++] = new_attr(w->p, sc_type_of(SC_T_LONG), true);
    SC_TRY(append_key(w->p, ret, (struct key){wider->out[n->n_out].id, SC_KEY_ENCODED | SC_KEY_REQUIRED, BRANCH}));
    return append_ordinal(w->p, ret);
}

static bool joins_or_groups(const struct sc_logical *n) {
    bool does = n->op == SC_L_JOIN || n->op == SC_L_AGGREGATE || n->op == SC_L_EXPAND || sc_subplan_of(n);
    for (uint32_t i = 0; i < n->n_children && !does; i++)
        does = joins_or_groups(n->children[i]);
    return does;
}

/* Groups are in the order of their first rows, or by their keys where the other would cost much. */
static struct sc_error *of_aggregate(struct walk *w, const struct sc_logical *n, struct rows *ret) {
    const struct sc_expr *position[SC_POSITION_ARGS];
    struct sc_logical *wider;
    struct rows input;
    if (!n->exprs.n_groups || joins_or_groups(n->children[0])) {
        for (uint32_t i = 0; i < n->exprs.n_groups; i++)
            SC_TRY(append_key(w->p, ret, (struct key){n->out[i].id}));
        return NULL;
    }
    SC_TRY(keys_of(w, n->children[0], false, &input));
    SC_TRY(to_position(w->p, &input, NULL, position));
    *ret = (struct rows){input.plan, .n_encoded = input.n_encoded + input.keys.n};
    SC_TRY(widen(w->p, n, SC_POSITION_ARGS, ret, &wider));
    for (uint32_t i = 0; i < SC_POSITION_ARGS; i++) {
        if (position[i]->kind == SC_X_LITERAL)
            continue;
        const struct sc_attr first = new_attr(w->p, position[i]->type, true);
        SC_TRY_ALLOC(wider->exprs.exprs[wider->n_out] = sc_opt_first_by_position(w->p->o.a, position[i], position));
        wider->out[wider->n_out++] = first;
        SC_TRY(i ? append_ordinal(w->p, ret)
                 : append_key(w->p, ret, (struct key){first.id, SC_KEY_ENCODED | SC_KEY_REQUIRED}));
    }
    return NULL;
}

/* Appends the keys to the columns of the subplan, which is the rewriter's own copy. Its other readers ignore them. */
static struct sc_error *number_subplan(struct sc_pinner *p, struct sc_subplan *subplan, struct rows *ret) {
    const struct sc_logical *body = subplan->body;
    struct sc_logical columns;
    SC_TRY(keys_of(&(struct walk){p}, body, false, ret));
    if (ret->keys.n + ret->n_encoded > SHARED_KEYS_MAX)
        SC_TRY(as_produced(p, body, ret));
    SC_TRY(columns_of(p, body, &columns));
    SC_TRY(of_projection(p, &columns, ret));
    const struct sc_subplan *wider = sc_subplan_new(p->o.a, subplan->leaf.name, ret->plan);
    SC_TRY_ALLOC(wider);
    subplan->leaf.schema = wider->leaf.schema;
    subplan->body = wider->body;
    return NULL;
}

static struct sc_error *of_reference(struct sc_pinner *p, const struct sc_logical *n, struct rows *ret) {
    struct sc_subplan *subplan = (struct sc_subplan *)(uintptr_t)sc_subplan_of(n);
    struct rows *shared = sc_map_get(&p->numbered, SC_ADDRESS_KEY(subplan));
    struct sc_logical *wider;
    if (!shared) {
        SC_TRY_ALLOC(shared = SC_NEW(p->o.a, struct rows));
        SC_TRY(number_subplan(p, subplan, shared));
        if (!sc_map_put(p->o.a, &p->numbered, SC_ADDRESS_KEY(subplan), shared))
            return sc_error_no_memory();
    }
    SC_TRY(widen(p, n, shared->keys.n, ret, &wider));
    SC_TRY_ALLOC(wider->relation.columns = SC_NEW_N(p->o.a, uint32_t, n->n_out + shared->keys.n));
    for (uint32_t i = 0; i < n->n_out; i++)
        wider->relation.columns[i] = n->relation.columns[i];
    ret->n_encoded = shared->n_encoded;
    for (size_t k = 0; k < shared->keys.n; k++) {
        const struct key key = shared->keys.v[k];
        uint32_t at = sc_logical_position(shared->plan, key.id);
        if (at >= n->n_out) {
            wider->relation.columns[wider->n_out] = at;
            at = wider->n_out++;
            wider->out[at] = new_attr(p, attr_of(shared, k)->type, attr_of(shared, k)->nullable);
        }
        SC_TRY(append_key(p, ret, (struct key){wider->out[at].id, key.order, key.role == ORDINAL ? ORDINAL : VALUE}));
    }
    return NULL;
}

static struct sc_error *order_of(struct walk *w, const struct sc_logical *n, bool is_limited, struct rows *ret) {
    *ret = (struct rows){n};
    if (sc_subplan_of(n))
        return of_reference(w->p, n, ret);
    switch (n->op) {
    case SC_L_RELATION:
    case SC_L_VALUES:
    case SC_L_RANGE:
    case SC_L_PIN:
        ret->is_laid_out = true;
        return NULL;
    case SC_L_POSITION:
        return append_ordinal(w->p, ret);
    case SC_L_JOIN:
        return of_join(w, n, ret);
    case SC_L_UNION:
        return of_union(w, n, ret);
    case SC_L_AGGREGATE:
        return of_aggregate(w, n, ret);
    default:
        return n->n_children == 1 ? of_unary(w, n, is_limited, ret) : as_produced(w->p, n, ret);
    }
}

struct sc_error *sc_pin_positions(struct sc_pinner *p, const struct sc_logical *aggregate,
                                  const struct sc_logical **input, const struct sc_expr **ret) {
    struct sc_ids constant = {0}; /* within a group */
    struct rows rows;
    size_t kept = 0;
    SC_TRY(keys_of(&(struct walk){p}, *input, false, &rows));
    for (uint32_t i = 0; i < aggregate->exprs.n_groups; i++) {
        const struct sc_expr *e = aggregate->exprs.exprs[i];
        if (e->kind == SC_X_COLUMN && !sc_ids_add(p->o.a, &constant, e->col))
            return sc_error_no_memory();
    }
    for (size_t k = 0; k < rows.keys.n; k++)
        if (!sc_ids_has(&constant, rows.keys.v[k].id))
            rows.keys.v[kept++] = rows.keys.v[k];
    rows.keys.n = kept;
    *input = rows.plan;
    return to_position(p, &rows, NULL, ret);
}
