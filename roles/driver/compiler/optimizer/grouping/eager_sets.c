/* EagerGroupingSets: EagerAggregate for grouping sets over a join. It is tried on the grouping by the keys of all sets,
 * with averages as sums and counts; where it applies, the sets are computed from those groups. */
#include "roles/driver/compiler/optimizer/eager.h"
#include "sets.h"

struct list {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

static struct sc_error *append(struct sc_opt *o, struct list *l, const struct sc_expr *e, struct sc_str name) {
    SC_TRY_ALLOC(e);
    const struct sc_attr t = {o->next_id++, name, e->type, e->nullable};
    SC_TRY_ALLOC(sc_vec_push(o->a, &l->exprs, e));
    SC_TRY_ALLOC(sc_vec_push(o->a, &l->out, t));
    return NULL;
}

static bool is_average_of_doubles(const struct sc_expr *call) {
    return call->fn == SC_F_AVG && call->type->id == SC_T_DOUBLE;
}

static const struct sc_expr *part_of_average(struct sc_opt *o, const struct sc_expr *average, enum sc_fn fn) {
    const struct sc_expr *arg = average->args[0];
    if (fn == SC_F_SUM && arg->type->id != SC_T_DOUBLE)
        arg = sc_expr_cast(o->a, arg, average->type, SC_LEGACY);
    const struct sc_type *t = fn == SC_F_SUM ? average->type : sc_type_of(SC_T_LONG);
    struct sc_expr *part = arg ? sc_expr_call(o->a, fn, t, &arg, 1) : NULL;
    if (part)
        part->filter = average->filter;
    return part;
}

/* The keys, then each function, or the sum and the count of an average. */
static struct sc_error *list_parts(struct sc_opt *o, const struct sc_logical *finest, struct list *ret) {
    for (uint32_t i = 0; i < finest->n_out; i++) {
        const struct sc_expr *e = finest->exprs.exprs[i];
        bool splits = i >= finest->exprs.n_groups && is_average_of_doubles(e);
        SC_TRY(append(o, ret, splits ? part_of_average(o, e, SC_F_SUM) : e, finest->out[i].name));
        if (splits)
            SC_TRY(append(o, ret, part_of_average(o, e, SC_F_COUNT), finest->out[i].name));
    }
    return NULL;
}

/* Each group of `parts` once for each set: the set's keys, then the parts. */
static struct sc_error *expand_parts(struct sc_opt *o, const struct sc_grouping_sets *s, const struct sc_logical *parts,
                                     const struct sc_logical **ret) {
    uint32_t n_groups = s->aggregate->exprs.n_groups, n_sets = s->expand->expand.n_sets;
    uint32_t n = n_groups + parts->n_out - (uint32_t)s->keys.n;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, (size_t)n *n_sets);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n; i++) {
        out[i] = i < n_groups ? s->aggregate->out[i] : parts->out[sc_grouping_sets_column(s, 0, i)];
        out[i].id = o->next_id++;
        for (uint32_t set = 0; set < n_sets; set++) {
            uint32_t from = sc_grouping_sets_column(s, set, i);
            const struct sc_expr **e = &exprs[(size_t)set * n + i];
            *e = from == UINT32_MAX ? s->by_set[(size_t)set * n_groups + i] : sc_opt_attr(o->a, &parts->out[from]);
            SC_TRY_ALLOC(*e);
        }
    }
    SC_TRY_ALLOC(*ret = sc_opt_expand(o, parts, exprs, n_sets, out, n));
    return NULL;
}

/* Replaces the last two results, a sum and a count, by their quotient. */
static struct sc_error *divide(struct sc_opt *o, struct sc_exprs *results) {
    const struct sc_expr *sum = results->v[results->n - 2];
    const struct sc_expr *count = sc_expr_cast(o->a, results->v[--results->n], sum->type, SC_LEGACY);
    struct sc_expr *quotient = count ? sc_expr_call2(o->a, SC_F_DIV, sum->type, sum, count) : NULL;
    SC_TRY_ALLOC(quotient);
    sc_expr_set_mode(quotient, SC_LEGACY); /* of no rows: null */
    results->v[results->n - 1] = quotient;
    return NULL;
}

static struct sc_error *merge_parts(struct sc_opt *o, const struct sc_grouping_sets *s, const struct list *parts,
                                    const struct sc_logical *expand, const struct sc_logical **ret) {
    const struct sc_logical *n = s->aggregate;
    struct sc_eager_whole whole = {0};
    for (uint32_t i = 0, at = 0; i < n->n_out; i++) {
        if (i < n->exprs.n_groups) {
            const struct sc_expr *key = sc_opt_attr(o->a, &expand->out[at++]);
            SC_TRY_ALLOC(key);
            SC_TRY(sc_eager_group(o, key, &n->out[i], &whole));
            continue;
        }
        bool is_split = is_average_of_doubles(n->exprs.exprs[i]);
        for (uint32_t end = at + 1 + is_split; at < end; at++) {
            const struct sc_expr *part = parts->exprs.v[sc_grouping_sets_column(s, 0, at)];
            const struct sc_attr result = {o->next_id++, n->out[i].name, part->type, true};
            SC_TRY(sc_eager_merge(o, part, &expand->out[at], &result, &whole));
        }
        if (is_split)
            SC_TRY(divide(o, &whole.last));
    }
    return sc_eager_finish(o, &(struct sc_eager){.agg = n}, expand, &whole, ret);
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    struct sc_grouping_sets s;
    struct list parts = {0};
    const struct sc_logical *grouped, *expand;
    *ret = n;
    SC_TRY(sc_grouping_sets_find(o, n, &s));
    if (!s.finest || sc_logical_below_projections(s.finest->children[0])->op != SC_L_JOIN)
        return NULL;
    SC_TRY(list_parts(o, s.finest, &parts));
    SC_TRY_ALLOC(grouped = sc_opt_aggregate(o, s.finest->children[0], parts.exprs.v, parts.out.v, (uint32_t)parts.out.n,
                                            (uint32_t)s.keys.n));
    SC_TRY(sc_opt_eager_aggregate(o, grouped, &grouped));
    if (grouped->op == SC_L_AGGREGATE) /* what that rule rewrites ends in a projection */
        return NULL;
    SC_TRY(expand_parts(o, &s, grouped, &expand));
    return merge_parts(o, &s, &parts, expand, ret);
}

struct sc_error *sc_opt_eager_grouping_sets(struct sc_opt *o, const struct sc_logical *in,
                                            const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
