/* RunningAggregates: an aggregate over a join on an inequality, as for the previous row, a rank or a running total:
 *
 *   SELECT a.id, max(b.day) FROM a JOIN b ON a.k = b.k AND b.day < a.day GROUP BY a.id
 *
 *   Aggregate [a.id] max(b.day)              Aggregate [id] max(m)
 *   +- Join a.k = b.k, b.day < a.day   ->    +- Filter the rows of a
 *      :- a                                     +- Window max(b.day) OVER (PARTITION BY k ORDER BY day) AS m
 *      +- b                                        +- Union a, b
 *
 * The join's rows grow with the square of a key's. Instead the rows of both sides are sorted together, and each row of
 * `a` takes the running aggregates of the rows of `b` before it. An as-of search, which keeps the first pair in an
 * order of `b`, is such an aggregate too: min_by of each column. */
#include "partial.h"

enum side { ASKING, AGGREGATED };

struct running {
    struct sc_opt *o;
    const struct sc_logical *join;
    const struct sc_logical *project; /* computes columns between the join and the node above; NULL: none does */
    const struct sc_logical *inputs[2];
    struct sc_ids ids[2];
    struct sc_exprs keys[2];
    const struct sc_expr *bound[2];
    bool is_strict, descends;
    struct sc_column_list branches[2]; /* of the union */
    SC_VEC(struct sc_attr) out;        /* its columns */
};

static bool is_of_side(const struct running *r, const struct sc_expr *e, enum side side) {
    return sc_reads_only(r->o, e, &r->ids[side]) && sc_expr_is_safe(e);
}

/* Is the condition made of equalities and one inequality? `side` is the child to aggregate. */
static bool read_join(struct running *r, const struct sc_join_keys *j, int side) {
    const struct sc_logical *join = r->join;
    const struct sc_expr *e = j->rest.n == 1 ? j->rest.v[0] : NULL;
    if (!e || (join->join.type != SC_JOIN_INNER && join->join.type != (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT)))
        return false;
    const bool is_less = sc_expr_is_call(e, SC_F_LT) || sc_expr_is_call(e, SC_F_LE);
    if (!(is_less || sc_expr_is_call(e, SC_F_GT) || sc_expr_is_call(e, SC_F_GE)) ||
        !sc_type_eq(e->args[0]->type, e->args[1]->type) || e->args[0]->type->n_fields || e->args[0]->type->collation)
        return false;
    *r = (struct running){r->o,
                          join,
                          r->project,
                          {join->children[!side], join->children[side]},
                          {j->sides[!side], j->sides[side]},
                          {j->keys[!side], j->keys[side]}};
    const bool is_asking_first = is_of_side(r, e->args[0], ASKING);
    r->bound[ASKING] = e->args[!is_asking_first];
    r->bound[AGGREGATED] = e->args[is_asking_first];
    r->is_strict = e->fn == SC_F_LT || e->fn == SC_F_GT;
    r->descends = is_less == is_asking_first;
    bool fits = is_of_side(r, r->bound[ASKING], ASKING) && is_of_side(r, r->bound[AGGREGATED], AGGREGATED);
    for (size_t i = 0; fits && i < j->keys[0].n; i++)
        fits = !j->null_safe.v[i] && sc_opt_is_plain_key(j->keys[0].v[i]->type) && sc_expr_is_safe(j->keys[0].v[i]) &&
               sc_expr_is_safe(j->keys[1].v[i]);
    return fits;
}

/* ---- the union and its window ---- */

/* Its column with these values. Where one is NULL, that side's rows have a null. */
static const struct sc_expr *column(struct running *r, const struct sc_expr *asking, const struct sc_expr *aggregated) {
    const struct sc_expr *values[] = {asking, aggregated}, *given = asking ? asking : aggregated;
    struct sc_attr t = sc_make_attr(r->o, given);
    for (int side = ASKING; side <= AGGREGATED; side++) {
        const struct sc_expr *e = values[side] ? values[side] : sc_make_null(r->o, given->type);
        t.nullable |= sc_list_put(r->o, &r->branches[side], e, sc_make_attr(r->o, e))->nullable;
    }
    SC_APPEND(r->o, &r->out, t);
    return sc_make_column(r->o, &t);
}

/* A key that is also a value of the asking side is sorted once. */
static const struct sc_expr *asking_column(struct running *r, const struct sc_expr *e) {
    for (size_t i = 0; i < r->out.n; i++)
        if (sc_expr_eq(r->branches[ASKING].exprs.v[i], e))
            return sc_make_column(r->o, &r->out.v[i]);
    return column(r, e, NULL);
}

/* Asking rows with a null need no filter: no aggregated row is in their partition, or before them. */
static const struct sc_logical *unite(struct running *r) {
    struct sc_opt *o = r->o;
    const struct sc_logical **sides = SC_MAKE_N(o, const struct sc_logical *, 2), *aggregated = r->inputs[AGGREGATED];
    struct sc_logical *both = SC_MAKE_N(o, struct sc_logical, 1);
    for (size_t i = 0; i <= r->keys[AGGREGATED].n; i++) {
        const struct sc_expr *e = i ? r->keys[AGGREGATED].v[i - 1] : r->bound[AGGREGATED];
        aggregated = sc_make_filter(o, aggregated, e->nullable ? sc_make_test(o, SC_F_IS_NOT_NULL, e, NULL) : NULL);
    }
    if (!both || !sides)
        return sc_made_plan(o, NULL);
    sides[ASKING] = sc_make_project(o, r->inputs[ASKING], &r->branches[ASKING]);
    sides[AGGREGATED] = sc_make_project(o, aggregated, &r->branches[AGGREGATED]);
    *both = (struct sc_logical){SC_L_UNION, (uint32_t)r->out.n, r->out.v, 2, sides};
    return both;
}

/* The asking rows that the join keeps. `values` are expressions over them, and `calls` aggregates of their matches; the
 * result has the attributes of both lists. */
static const struct sc_logical *run_over_matches(struct running *r, struct sc_column_list values,
                                                 const struct sc_column_list *calls) {
    struct sc_opt *o = r->o;
    struct sc_column_list fns = {0}, results = {0};
    struct sc_exprs partition = {0};
    for (size_t i = 0; i < r->keys[ASKING].n; i++)
        sc_exprs_add(o, &partition, column(r, r->keys[ASKING].v[i], r->keys[AGGREGATED].v[i]));
    const struct sc_expr *bound = column(r, r->bound[ASKING], r->bound[AGGREGATED]);
    const struct sc_expr *mark = column(r, NULL, sc_make_bool(o, true)),
                         *kept = sc_make_test(o, SC_F_IS_NULL, mark, NULL);
    const struct sc_sort_key order[] = {{bound, r->descends}, {mark, .nulls_last = !r->is_strict}};
    for (size_t i = 0; i < values.out.n; i++)
        sc_list_put(o, &results, asking_column(r, values.exprs.v[i]), values.out.v[i]);
    for (size_t i = 0; i < calls->out.n; i++) {
        const struct sc_expr *e = calls->exprs.v[i], *x = e->n_args ? column(r, NULL, e->args[0]) : mark;
        struct sc_expr call = *sc_make_call(o, e->fn, e->type, x, e->n_args > 1 ? column(r, NULL, e->args[1]) : NULL);
        call.mode = e->mode;
        sc_list_put(o, &results, sc_list_add(o, &fns, sc_make_running(o, &call, &partition, order, 2)),
                    calls->out.v[i]);
    }
    if (r->join->join.type == SC_JOIN_INNER) {
        const struct sc_expr *count = sc_make_call(o, SC_F_COUNT, sc_type_of(SC_T_LONG), mark, NULL);
        count = sc_list_add(o, &fns, sc_make_running(o, count, &partition, order, 2));
        kept = sc_make_test(o, SC_F_AND, kept, sc_make_is_positive(o, count));
    }
    return fns.out.n ? sc_make_project(o, sc_make_filter(o, sc_make_window(o, unite(r), &fns), kept), &results) : NULL;
}

/* ---- what stands above the join ---- */

static const struct sc_expr *over_join(const struct running *r, const struct sc_expr *e) {
    const struct sc_logical *p = r->project;
    return p ? sc_make_subst(r->o, e, p, &(struct sc_exprs){p->exprs.exprs, p->n_out}) : e;
}

static const struct sc_logical *of_aggregate(struct running *r, const struct sc_logical *n) {
    struct sc_opt *o = r->o;
    struct sc_two_steps s = {0};
    struct sc_column_list keys = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = over_join(r, n->exprs.exprs[i]);
        const bool is_key = i < n->exprs.n_groups;
        const bool ignores_nulls =
            r->join->join.type == SC_JOIN_INNER || (e->n_args == 1 && e->args[0]->kind == SC_X_COLUMN);
        if (is_key ? !is_of_side(r, e, ASKING)
                   : e->filter || e->n_args > 1 || !ignores_nulls || !sc_reads_only(o, e, &r->ids[AGGREGATED]) ||
                         !sc_partial_is_safe(o, r->inputs[AGGREGATED], e))
            return n;
        is_key ? sc_partial_add_key(o, &s, sc_list_add(o, &keys, e)) : sc_partial_add_call(o, &s, e, NULL);
    }
    const struct sc_logical *parts = run_over_matches(r, keys, &s.below);
    if (!parts || !keys.exprs.n || !sc_is_unique(o, r->inputs[ASKING], keys.exprs.v, keys.exprs.n))
        return parts ? sc_partial_finish(o, &s, parts, n) : n;
    for (size_t i = s.above.n_groups; i < s.above.exprs.n && !o->error; i++) /* each group has one part */
        s.above.exprs.v[i] = s.above.exprs.v[i]->args[0];
    return sc_make_results(o, sc_make_project(o, parts, &s.above), &s.results, n);
}

/* Only a row's best match can be the first of its partition. The window stays, to choose among those. */
static const struct sc_logical *of_first_rows(struct running *r, const struct sc_logical *n) {
    struct sc_opt *o = r->o;
    const struct sc_expr *rank = over_join(r, n->window.fns[0]);
    const struct sc_window_spec *w = rank->window;
    struct sc_column_list values = {0}, calls = {0};
    bool fits = rank->fn == SC_F_ROW_NUMBER && n->window.n == 1 && n->window.most == 1 && w->n_order;
    for (uint32_t i = 0; fits && i < rank->n_args; i++)
        fits =
            is_of_side(r, rank->args[i], i < w->n_partition ? ASKING : AGGREGATED) &&
            (i < w->n_partition || sc_opt_is_plain_key(rank->args[i]->type) || sc_type_is_numeric(rank->args[i]->type));
    if (!fits)
        return n;
    const struct sc_expr *order = sc_make_sort_key(o, rank->args + w->n_partition, w->order, w->n_order);
    for (const struct sc_attr *t = r->join->out; t < r->join->out + r->join->n_out; t++) {
        if (sc_ids_has(&r->ids[ASKING], t->id))
            sc_list_pass(o, &values, t);
        else
            sc_list_put(o, &calls, sc_make_call(o, SC_F_MIN_BY, t->type, sc_make_column(o, t), order), *t);
    }
    const struct sc_logical *best = run_over_matches(r, values, &calls);
    best = best && r->project ? sc_make_with_child(o, r->project, 0, best) : best;
    return best ? sc_make_with_child(o, n, 0, sc_make_shape(o, best, n->children[0])) : n;
}

const struct sc_logical *sc_opt_running_aggregates(struct sc_opt *o, const struct sc_logical *n) {
    const bool may_fit = n->op == SC_L_AGGREGATE || n->op == SC_L_WINDOW;
    struct running r = {o, may_fit ? sc_opt_below_passing(n->children[0]) : n};
    if (may_fit && r.join->op == SC_L_PROJECT && sc_logical_is_deterministic(r.join))
        r = (struct running){o, sc_opt_below_passing(r.join->children[0]), r.join};
    if (!may_fit || r.join->op != SC_L_JOIN)
        return n;
    const struct sc_join_keys j = sc_join_keys_of(o, r.join);
    const struct sc_logical *best = n;
    for (int side = 0; side < 2 && best == n; side++)
        if (read_join(&r, &j, side))
            best = sc_cheaper(o, (n->op == SC_L_WINDOW ? of_first_rows : of_aggregate)(&r, n), n);
    return best;
}
