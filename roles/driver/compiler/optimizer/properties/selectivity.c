/* The share of rows that conditions let through. Columns are taken as independent, and all but their frequent
 * values as evenly spread. */
#include <math.h>

#include "properties.h"

/* Where nothing is known. */
#define SHARE_EQUAL 0.1
#define SHARE_RANGE (1.0 / 3)
#define SHARE_HAVING 0.05 /* who asks for sum(x) > y looks for few groups */
#define SHARE_TEXT 0.1
#define SHARE_OTHER 0.5
#define PAIRED_CONJUNCTS_MAX 16u /* more are not compared with each other */

static const struct sc_attr_stats *stats_of(const struct sc_plan_stats *in, const struct sc_expr *e) {
    return sc_stats_attr(e->kind == SC_X_COLUMN ? in : NULL, e->col);
}

static double distinct_of(const struct sc_plan_stats *in, const struct sc_expr *e) {
    if (e->kind == SC_X_CAST)
        return distinct_of(in, e->args[0]);
    return stats_of(in, e)->known ? stats_of(in, e)->distinct : sc_expr_is_call(e, SC_F_YEAR) ? 7 : 1 / SHARE_EQUAL;
}

static double equal_share(const struct sc_plan_stats *in, const struct sc_expr *x, const struct sc_expr *y) {
    const struct sc_frequent *f = stats_of(in, sc_stats_uncast(x))->frequent;
    sc_i128 stored;
    if (f && y->kind == SC_X_LITERAL && !y->value->null && sc_type_eq(x->type, y->type)) {
        const double share = sc_frequent_share(f, sc_value_as_stored(y->value, y->type, &stored)
                                                      ? sc_frequent_integer(stored)
                                                      : sc_hash_bytes(y->value->s.p, y->value->s.n));
        return share ? share : f->rest / fmax(distinct_of(in, x) - f->n, 1);
    }
    return 1 / (y->kind == SC_X_LITERAL ? distinct_of(in, x) : fmax(distinct_of(in, x), distinct_of(in, y)));
}

/* The share of a column's values that lie below the literal of a comparison; negative: unknown. */
static double share_below(const struct sc_plan_stats *in, const struct sc_expr *e) {
    const struct sc_expr *column = e->args[0], *bound = e->args[1];
    const struct sc_attr_stats *s = stats_of(in, column);
    double x;
    if (!s->has_range || s->max <= s->min || bound->kind != SC_X_LITERAL ||
        !sc_value_as_double(bound->value, bound->type, &x))
        return -1;
    const double step = !s->has_exact ? 0 : column->type->id == SC_T_DECIMAL ? pow(10, -column->type->scale) : 1;
    x += e->fn == SC_F_LE || e->fn == SC_F_GT ? step : 0;
    return fmin(fmax((x - s->min) / (s->max - s->min + step), 0), 1);
}

static bool is_lower_bound(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_GT) || sc_expr_is_call(e, SC_F_GE);
}

static bool is_upper_bound(const struct sc_expr *e) {
    return sc_expr_is_call(e, SC_F_LT) || sc_expr_is_call(e, SC_F_LE);
}

static double share_of(const struct sc_plan_stats *in, const struct sc_expr *e);

static double call_share(const struct sc_plan_stats *in, const struct sc_expr *e) {
    double share = 1;
    switch (e->fn) {
    case SC_F_EQ:
    case SC_F_EQ_NULL:
        return equal_share(in, e->args[0], e->args[1]);
    case SC_F_NE:
        return 1 - equal_share(in, e->args[0], e->args[1]);
    case SC_F_LT:
    case SC_F_LE:
    case SC_F_GT:
    case SC_F_GE:
        share = share_below(in, e);
        if (share < 0)
            return stats_of(in, e->args[0])->aggregate ? SHARE_HAVING : SHARE_RANGE;
        return is_lower_bound(e) ? 1 - share : share;
    case SC_F_NOT:
        return 1 - share_of(in, e->args[0]);
    case SC_F_OR:
        for (uint32_t i = 0; i < e->n_args; i++)
            share *= 1 - share_of(in, e->args[i]);
        return 1 - share;
    case SC_F_IS_NULL:
    case SC_F_IS_NOT_NULL:
        share = e->args[0]->kind == SC_X_COLUMN ? stats_of(in, e->args[0])->null_share : SHARE_EQUAL;
        return e->fn == SC_F_IS_NULL ? share : 1 - share;
    case SC_F_LIKE:
    case SC_F_ILIKE:
    case SC_F_RLIKE:
    case SC_F_STARTS_WITH:
    case SC_F_ENDS_WITH:
    case SC_F_CONTAINS:
        return SHARE_TEXT;
    default:
        return SHARE_OTHER;
    }
}

static double share_of(const struct sc_plan_stats *in, const struct sc_expr *e) {
    if (e->kind == SC_X_LITERAL)
        return !sc_opt_is_false(e);
    if (sc_expr_is_call(e, SC_F_AND))
        return sc_selectivity(in, e->args, e->n_args);
    double share = e->kind == SC_X_CALL ? call_share(in, e) : e->kind == SC_X_IN ? 0 : SHARE_OTHER;
    for (uint32_t i = 1; e->kind == SC_X_IN && i < e->n_args && share < 1; i++)
        share += equal_share(in, e->args[0], e->args[i]);
    return fmin(fmax(share, 1e-9), 1);
}

static bool is_other_column(const struct sc_expr *e, void *id) {
    return e->kind != SC_X_COLUMN || e->col != *(uint32_t *)id;
}

static bool is_read_by(const struct sc_expr *e, void *other) {
    return e->kind != SC_X_COLUMN ||
           !sc_expr_walk(*(const struct sc_expr **)other, is_other_column, &(uint32_t){e->col});
}

/* Does y read every column that x does? */
static bool reads_subset(const struct sc_expr *x, const struct sc_expr *y) {
    return sc_expr_walk(x, is_read_by, (void *)&y);
}

/* Rules derive from an OR what it says of some of its columns. Such a conjunct removes no further rows. */
static bool looks_derived(const struct sc_expr *const *v, size_t n, size_t i) {
    const bool is_or = sc_expr_is_call(v[i], SC_F_OR);
    for (size_t k = 0; k < n && (is_or || v[i]->kind == SC_X_IN); k++)
        if (k != i && sc_expr_is_call(v[k], SC_F_OR) && reads_subset(v[i], v[k]) &&
            ((k < i && is_or) || !reads_subset(v[k], v[i])))
            return true;
    return false;
}

/* a >= x AND a < y on one column is one interval, not two independent conditions. */
double sc_selectivity(const struct sc_plan_stats *in, const struct sc_expr *const *v, size_t n) {
    double all = 1;
    for (size_t i = 0; i < n; i++) {
        double share = n <= PAIRED_CONJUNCTS_MAX && looks_derived(v, n, i) ? 1 : share_of(in, v[i]);
        for (size_t k = 0; k < n && is_lower_bound(v[i]) && share_below(in, v[i]) >= 0; k++) {
            if (is_upper_bound(v[k]) && sc_expr_eq(v[k]->args[0], v[i]->args[0])) {
                share = fmax(share + share_of(in, v[k]) - 1, 1e-4) / share_of(in, v[k]);
                break;
            }
        }
        all *= fmin(share, 1);
    }
    return all;
}

/* ---- joins ---- */

struct key_stats {
    double distinct, rows;      /* combinations of values; rows of where they come from */
    double filtered_rows, span; /* of a single key: as in sc_attr_stats, and the integers in its range; else 0 */
};

static struct key_stats of_keys(const struct sc_plan_stats *in, const struct sc_exprs *keys, double rows) {
    struct key_stats k = {1, 1};
    for (size_t i = 0; i < keys->n; i++) {
        const struct sc_attr_stats *s = stats_of(in, keys->v[i]);
        k.distinct *= s->known ? s->distinct : fmin(rows, 1 / SHARE_EQUAL);
        k.rows = fmax(k.rows, s->known ? s->of_rows : rows);
        k.filtered_rows = keys->n == 1 ? s->filtered_rows : 0;
        k.span = keys->n == 1 && s->has_exact ? (double)s->hi - (double)s->lo + 1 : 0;
    }
    k.distinct = fmin(k.distinct, k.rows);
    return k;
}

/* How many values of a unique key to reckon with. A foreign key may cover a small part of its range, as the dates of
 * sales do of a calendar. A filter that leaves even fewer rows is taken to choose in that part: queries ask for data
 * that exists. */
static double referenced(struct key_stats unique, struct key_stats foreign) {
    if (!unique.filtered_rows || !foreign.span || foreign.span >= unique.span / 2)
        return unique.distinct;
    const double covered = unique.distinct * foreign.span / unique.span;
    return unique.filtered_rows <= covered ? covered : unique.distinct;
}

/* The side whose keys are unique in its relation tells the number of values; if both look so, the smaller one does,
 * since a range of integers only bounds the number from above. */
double sc_key_selectivity(const struct sc_plan_stats *in, const struct sc_exprs keys[2], const double rows[2]) {
    const struct key_stats l = of_keys(in, &keys[0], rows[0]), r = of_keys(in, &keys[1], rows[1]);
    const struct sc_frequent *a = keys[0].n == 1 ? stats_of(in, sc_stats_uncast(keys[0].v[0]))->frequent : NULL;
    const struct sc_frequent *b = a ? stats_of(in, sc_stats_uncast(keys[1].v[0]))->frequent : NULL;
    if (b)
        return sc_frequent_join(a, distinct_of(in, keys[0].v[0]), b, distinct_of(in, keys[1].v[0]));
    const bool l_unique = l.distinct >= 0.9 * l.rows, r_unique = r.distinct >= 0.9 * r.rows;
    const double values = l_unique && r_unique ? fmin(l.distinct, r.distinct)
                          : l_unique           ? referenced(l, r)
                          : r_unique           ? referenced(r, l)
                                               : fmax(l.distinct, r.distinct);
    return 1 / fmax(values, 1);
}

double sc_match_selectivity(const struct sc_plan_stats *in, const struct sc_exprs keys[2], double rows) {
    const double values = fmin(of_keys(in, &keys[1], rows).distinct, rows);
    return fmin(values / fmax(of_keys(in, &keys[0], rows).distinct, 1), 1);
}
