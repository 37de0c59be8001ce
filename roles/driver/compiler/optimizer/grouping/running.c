/* RunningAggregates: an aggregate over a join on an inequality, as for the previous row, a rank or a running total:
 *
 *   SELECT a.id, max(b.day) FROM a JOIN b ON a.k = b.k AND b.day < a.day GROUP BY a.id
 *
 * The join's rows grow with the square of a key's. Instead the rows of both sides are sorted together, by k and day,
 * and each row of `a` takes the running aggregates of the rows of `b` before it. */
#include "calls.h"
#include "roles/driver/compiler/optimizer/eager.h"

#define PAIRS_MIN 1e5         /* with equal keys */
#define PAIRS_PER_ROW_MIN 4.0 /* of both inputs */

enum side { ASKING, AGGREGATED };

struct running {
    struct sc_opt *o;
    struct sc_eager x; /* its side is the aggregated one */
    struct sc_ids asking;
    struct sc_exprs keys[2];
    const struct sc_expr *bound[2];
    bool is_strict, descends;
    struct sc_exprs columns[2]; /* of the union */
    SC_VEC(struct sc_attr) out;
};

/* ---- the pattern ---- */

static struct sc_error *reads_only(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *ids, bool *ret) {
    struct sc_ids refs = {0};
    SC_TRY(sc_opt_refs(o, e, &refs, NULL));
    *ret = sc_ids_within(&refs, ids) && sc_expr_is_safe(e);
    return NULL;
}

static struct sc_error *read_inequality(struct running *r, const struct sc_expr *e, bool *ret) {
    const bool is_less = e->fn == SC_F_LT || e->fn == SC_F_LE, is_greater = e->fn == SC_F_GT || e->fn == SC_F_GE;
    bool is_asking_first;
    *ret = e->kind == SC_X_CALL && (is_less || is_greater) && !r->bound[ASKING] &&
           sc_type_eq(e->args[0]->type, e->args[1]->type) && !e->args[0]->type->n_fields &&
           !e->args[0]->type->collation;
    if (!*ret)
        return NULL;
    SC_TRY(reads_only(r->o, e->args[0], &r->asking, &is_asking_first));
    r->bound[ASKING] = e->args[!is_asking_first];
    r->bound[AGGREGATED] = e->args[is_asking_first];
    r->is_strict = e->fn == SC_F_LT || e->fn == SC_F_GT;
    r->descends = is_less == is_asking_first;
    SC_TRY(reads_only(r->o, r->bound[ASKING], &r->asking, ret));
    return *ret ? reads_only(r->o, r->bound[AGGREGATED], &r->x.ids, ret) : NULL;
}

static struct sc_error *read_pattern(struct running *r, bool *ret) {
    struct sc_arena *a = r->o->a;
    const struct sc_logical *agg = r->x.agg, *join = r->x.join;
    struct sc_exprs on = {0};
    if (!sc_opt_split(a, join->join.condition, &on) || !sc_ids_add_out(a, &r->x.ids, join->children[r->x.side]) ||
        !sc_ids_add_out(a, &r->asking, join->children[1 - r->x.side]))
        return sc_error_no_memory();
    *ret = true;
    for (size_t i = 0; *ret && i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(r->o, on.v[i], &r->asking, &r->x.ids, &k));
        if (!k.left || k.null_safe || !sc_opt_is_plain_key(k.left->type) || !sc_expr_is_safe(on.v[i]))
            SC_TRY(read_inequality(r, on.v[i], ret));
        else if (!sc_vec_push(a, &r->keys[ASKING], k.left) || !sc_vec_push(a, &r->keys[AGGREGATED], k.right))
            return sc_error_no_memory();
    }
    *ret = *ret && r->bound[ASKING];
    for (uint32_t i = 0; *ret && i < agg->n_out; i++) {
        const struct sc_expr *e = agg->exprs.exprs[i];
        if (i < agg->exprs.n_groups)
            SC_TRY(reads_only(r->o, e, &r->asking, ret));
        else if ((*ret = !e->filter && e->n_args <= 1 && e->order == SC_ORDER_ARRIVAL))
            SC_TRY(sc_eager_has_parts(r->o, &r->x, e, ret));
    }
    return NULL;
}

/* ---- the union ---- */

/* Its column with these values. Where one is NULL, that side's rows have any value if `may_share`, and else a null. */
static struct sc_error *column(struct running *r, const struct sc_expr *asking, const struct sc_expr *aggregated,
                               bool may_share, const struct sc_expr **ret) {
    struct sc_arena *a = r->o->a;
    const struct sc_expr *given = asking ? asking : aggregated;
    size_t at = may_share ? 0 : r->out.n;
    while (at < r->out.n && !sc_expr_eq(r->columns[asking ? ASKING : AGGREGATED].v[at], given))
        at++;
    if (at == r->out.n) {
        const struct sc_expr *values[] = {asking, aggregated};
        struct sc_attr t = {r->o->next_id++, given->kind == SC_X_COLUMN ? given->name : SC_STR("value"), given->type};
        for (int side = ASKING; side <= AGGREGATED; side++) {
            const struct sc_expr *e = values[side] ? values[side] : sc_opt_null(a, given->type);
            SC_TRY_ALLOC(e ? sc_vec_push(a, &r->columns[side], e) : NULL);
            t.nullable |= e->nullable;
        }
        SC_TRY_ALLOC(sc_vec_push(a, &r->out, t));
    }
    SC_TRY_ALLOC(*ret = sc_opt_attr(a, &r->out.v[at]));
    return NULL;
}

static struct sc_error *drop_null(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical **plan) {
    if (!e->nullable)
        return NULL;
    SC_TRY_ALLOC(e = sc_expr_call(o->a, SC_F_IS_NOT_NULL, sc_type_of(SC_T_BOOLEAN), &e, 1));
    SC_TRY_ALLOC(*plan = sc_opt_filter(o, *plan, &e, 1));
    return NULL;
}

/* Asking rows with a null need no filter: no aggregated row is in their partition, or before them. */
static struct sc_error *unite(const struct running *r, const struct sc_logical **ret) {
    struct sc_opt *o = r->o;
    const uint32_t n = (uint32_t)r->out.n;
    struct sc_logical *both = SC_NEW(o->a, struct sc_logical);
    const struct sc_logical **sides = SC_NEW_N(o->a, const struct sc_logical *, 2);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    if (!both || !sides || !out)
        return sc_error_no_memory();
    sides[ASKING] = r->x.join->children[1 - r->x.side];
    sides[AGGREGATED] = r->x.join->children[r->x.side];
    SC_TRY(drop_null(o, r->bound[AGGREGATED], &sides[AGGREGATED]));
    for (size_t i = 0; i < r->keys[AGGREGATED].n; i++)
        SC_TRY(drop_null(o, r->keys[AGGREGATED].v[i], &sides[AGGREGATED]));
    for (int side = ASKING; side <= AGGREGATED; side++) {
        for (uint32_t i = 0; i < n; i++)
            out[i] =
                (struct sc_attr){o->next_id++, r->out.v[i].name, r->out.v[i].type, r->columns[side].v[i]->nullable};
        SC_TRY_ALLOC(sides[side] = sc_opt_project(o, sides[side], r->columns[side].v, out, n));
    }
    *both = (struct sc_logical){.op = SC_L_UNION, .n_out = n, .out = r->out.v, .n_children = 2, .children = sides};
    *ret = both;
    return NULL;
}

/* ---- the rewrite ---- */

/* results: of the aggregate's columns, over the union; then the count of the aggregated rows. */
static struct sc_error *make_calls(struct running *r, const struct sc_expr *mark, const struct sc_expr **results) {
    const struct sc_logical *agg = r->x.agg;
    for (uint32_t i = 0; i < agg->exprs.n_groups; i++)
        SC_TRY(column(r, agg->exprs.exprs[i], NULL, true, &results[i]));
    for (uint32_t i = agg->exprs.n_groups; i <= agg->n_out; i++) {
        const struct sc_expr *e = i < agg->n_out ? agg->exprs.exprs[i] : NULL, *arg = mark;
        if (e && e->n_args)
            SC_TRY(column(r, NULL, e->args[0], false, &arg));
        struct sc_expr *call =
            sc_expr_call(r->o->a, e ? e->fn : SC_F_COUNT, e ? e->type : sc_type_of(SC_T_LONG), &arg, 1);
        SC_TRY_ALLOC(results[i] = call);
        if (e)
            sc_expr_set_mode(call, (enum sc_expr_mode)e->mode);
    }
    return NULL;
}

static struct sc_error *keep_asking(const struct running *r, const struct sc_expr *mark, const struct sc_expr *count,
                                    const struct sc_logical **plan) {
    struct sc_arena *a = r->o->a;
    const struct sc_expr *zero = sc_expr_literal(a, count->type, (struct sc_value){0});
    const struct sc_expr *tests[] = {sc_expr_call(a, SC_F_IS_NULL, mark->type, &mark, 1),
                                     zero ? sc_expr_call2(a, SC_F_GT, mark->type, count, zero) : NULL};
    if (!tests[0] || !tests[1])
        return sc_error_no_memory();
    SC_TRY_ALLOC(*plan = sc_opt_filter(r->o, *plan, tests, r->x.join->join.type == SC_JOIN_INNER ? 2 : 1));
    return NULL;
}

static struct sc_error *merge_groups(const struct running *r, const struct sc_expr *const *results,
                                     const struct sc_logical **plan) {
    struct sc_opt *o = r->o;
    const struct sc_logical *agg = r->x.agg;
    struct sc_eager_whole whole = {0};
    struct sc_ids groups = {0};
    bool is_unique = false;
    for (uint32_t i = 0; i < agg->exprs.n_groups; i++)
        if (agg->exprs.exprs[i]->kind == SC_X_COLUMN && !sc_ids_add(o->a, &groups, agg->exprs.exprs[i]->col))
            return sc_error_no_memory();
    if (agg->exprs.n_groups)
        SC_TRY(sc_opt_is_unique(o, r->x.join->children[1 - r->x.side], &groups, &is_unique));
    if (is_unique) {
        SC_TRY_ALLOC(*plan = sc_opt_project(o, *plan, results, agg->out, agg->n_out));
        return NULL;
    }
    for (uint32_t i = 0; i < agg->n_out; i++) {
        const struct sc_attr part = {results[i]->col, results[i]->name, results[i]->type, results[i]->nullable};
        SC_TRY(i < agg->exprs.n_groups ? sc_eager_group(o, results[i], &agg->out[i], &whole)
                                       : sc_eager_merge(o, agg->exprs.exprs[i], &part, &agg->out[i], &whole));
    }
    return sc_eager_finish(o, &r->x, *plan, &whole, plan);
}

static struct sc_error *rewrite(struct running *r, const struct sc_logical **ret) {
    struct sc_arena *a = r->o->a;
    const uint32_t n_keys = (uint32_t)r->keys[ASKING].n, n_groups = r->x.agg->exprs.n_groups, n = r->x.agg->n_out;
    const struct sc_expr **partition = SC_NEW_N(a, const struct sc_expr *, n_keys);
    const struct sc_expr **results = SC_NEW_N(a, const struct sc_expr *, (size_t)n + 1), *mark = sc_expr_bool(a, true);
    struct sc_sort_key order[] = {{.desc = r->descends}, {.nulls_last = !r->is_strict}};
    if (!partition || !results || !mark)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n_keys; i++)
        SC_TRY(column(r, r->keys[ASKING].v[i], r->keys[AGGREGATED].v[i], false, &partition[i]));
    SC_TRY(column(r, r->bound[ASKING], r->bound[AGGREGATED], false, &order[0].expr));
    SC_TRY(column(r, NULL, mark, false, &mark));
    order[1].expr = mark;
    SC_TRY(make_calls(r, mark, results));
    SC_TRY(unite(r, ret));
    const struct sc_window_keys keys = {partition, n_keys, order, SC_COUNTOF(order)};
    SC_TRY(sc_calls_running(r->o, &keys, results + n_groups, n + 1 - n_groups, ret));
    SC_TRY(keep_asking(r, mark, results[n], ret));
    return merge_groups(r, results, ret);
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_AGGREGATE)
        return NULL;
    const struct sc_logical *join = n->children[0];
    double rows[2];
    while (sc_opt_passes_on(join))
        join = join->children[0];
    if (join->op != SC_L_JOIN || !join->join.condition)
        return NULL;
    for (int side = 0; side < 2; side++) {
        struct running r = {o, {.agg = n, .join = join, .side = side}};
        bool fits = join->join.type == SC_JOIN_INNER || join->join.type == (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT);
        if (!fits)
            continue;
        SC_TRY(sc_stats_rows(o, join->children[0], &rows[0]));
        SC_TRY(sc_stats_rows(o, join->children[1], &rows[1]));
        SC_TRY(read_pattern(&r, &fits));
        double pairs = rows[0] * rows[1];
        if (fits && r.keys[ASKING].n)
            pairs *= sc_stats_equal_share(o, r.keys[ASKING].v, r.keys[AGGREGATED].v, r.keys[ASKING].n, rows[1 - side],
                                          rows[side]);
        if (fits && pairs >= PAIRS_MIN && pairs >= PAIRS_PER_ROW_MIN * (rows[0] + rows[1]))
            return rewrite(&r, ret);
    }
    return NULL;
}

struct sc_error *sc_opt_running_aggregates(struct sc_opt *o, const struct sc_logical *in,
                                           const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
