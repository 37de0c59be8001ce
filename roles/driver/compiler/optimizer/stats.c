#include "stats.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/value/decimal.h"

#include <math.h>

/* Where nothing is known. */
#define SHARE_EQUAL 0.1
#define SHARE_RANGE (1.0 / 3)
#define SHARE_HAVING 0.05 /* who asks for sum(x) > y looks for few groups */
#define SHARE_TEXT 0.1
#define SHARE_OTHER 0.5
#define ROW_BYTES_ON_DISK 50.0
#define PAIRED_CONJUNCTS_MAX 16u /* more are not compared with each other */
#define SOURCES_MAX 16u          /* of the keys of one aggregate that are told apart */

struct sc_stats {
    struct sc_attr_stats *attrs; /* by id */
    uint32_t n_attrs;
    struct sc_map rows;          /* node's address -> double * */
};

const struct sc_attr_stats *sc_stats_attr(const struct sc_opt *o, uint32_t id) {
    static const struct sc_attr_stats unknown = {.distinct = 1, .of_rows = 1, .bytes = 8};
    return o->stats && id < o->stats->n_attrs && o->stats->attrs[id].known ? &o->stats->attrs[id] : &unknown;
}

static struct sc_error *room(struct sc_opt *o) {
    if (!o->stats) SC_TRY_ALLOC(o->stats = SC_NEW(o->a, struct sc_stats));
    if (o->stats->n_attrs >= o->next_id) return NULL;
    uint32_t n = SC_MAX(o->next_id, o->stats->n_attrs * 2);
    struct sc_attr_stats *v = SC_NEW_N(o->a, struct sc_attr_stats, n);
    SC_TRY_ALLOC(v);
    if (o->stats->n_attrs) memcpy(v, o->stats->attrs, o->stats->n_attrs * sizeof *v);
    o->stats->attrs = v;
    o->stats->n_attrs = n;
    return NULL;
}

static void set(struct sc_opt *o, uint32_t id, struct sc_attr_stats s) {
    s.known = true;
    s.distinct = SC_MAX(s.distinct, 1);
    o->stats->attrs[id] = s;
}

double sc_stats_width(const struct sc_type *t) {
    uint32_t n = sc_phys_size(sc_phys_of(t));
    return sc_phys_of(t) == SC_P_STR ? 16 + 12 : n ? n : 16;
}

/* ---- values ---- */

static double scaled(sc_i128 x, const struct sc_type *t) { return (double)x * pow(10, t->id == SC_T_DECIMAL ? -t->scale : 0); }

static bool number(const struct sc_value *v, const struct sc_type *t, double *ret) {
    sc_i128 x;
    if (sc_stats_exact(v, t, &x))
        *ret = scaled(x, t);
    else if (!v->null && (t->id == SC_T_DOUBLE || t->id == SC_T_FLOAT))
        *ret = v->f;
    else
        return false;
    return !isnan(*ret);
}

/* ---- relations ---- */

static double relation_rows(const struct sc_relation *r) {
    double n = 0;
    if (r->analyzed_rows) return (double)r->analyzed_rows;
    for (uint32_t i = 0; i < r->n_files; i++) {
        const struct sc_file_facts *f = &r->files[i];
        if (f->rows_known) n += (double)f->rows;
        for (uint32_t k = 0; k < f->n_splits && !f->rows_known; k++) n += (double)f->splits[k].len / ROW_BYTES_ON_DISK;
    }
    return n;
}

/* The column of a file by name: files may differ in order. */
static const struct sc_col_stats *column_of(const struct sc_file_facts *f, const struct sc_field *c, uint32_t hint) {
    if (!f->stats) return NULL;
    uint32_t at = sc_file_column(f, c->name, hint);
    return at < f->schema.n ? &f->stats[at] : NULL;
}

static struct sc_attr_stats relation_attr(const struct sc_relation *r, uint32_t column, double rows) {
    const struct sc_field *c = &r->schema.fields[column];
    struct sc_attr_stats s = {.has_range = true, .has_exact = true, .of_rows = rows, .bytes = sc_stats_width(c->type)};
    double most = 0, sum = 0, nulls = 0;
    bool counted = r->n_files > 0;
    for (uint32_t i = 0; i < r->n_files; i++) {
        const struct sc_file_facts *f = &r->files[i];
        const struct sc_col_stats *x = column_of(f, c, column);
        double lo, hi;
        sc_i128 a, b;
        if (f->rows_known && f->rows == 0) continue;
        bool typed = x && x->has_minmax && sc_type_eq(c->type, f->schema.fields[x - f->stats].type);
        s.has_range = s.has_range && typed && number(&x->min, c->type, &lo) && number(&x->max, c->type, &hi);
        s.has_exact = s.has_exact && typed && sc_stats_exact(&x->min, c->type, &a) && sc_stats_exact(&x->max, c->type, &b);
        if (s.has_range) s.min = most || sum ? fmin(s.min, lo) : lo, s.max = most || sum ? fmax(s.max, hi) : hi;
        if (s.has_exact) s.lo = most || sum ? SC_MIN(s.lo, a) : a, s.hi = most || sum ? SC_MAX(s.hi, b) : b;
        counted = counted && x && x->distinct;
        double d = x && x->distinct ? (double)x->distinct : (double)SC_MAX(f->rows, 1u);
        most = fmax(most, d);
        sum += d;
        if (x && x->has_nulls) nulls += (double)x->nulls;
    }
    s.has_range = s.has_range && sum > 0;
    s.has_exact = s.has_exact && sum > 0;
    s.null_share = rows > 0 ? fmin(nulls / rows, 1) : 0;
    s.distinct = !counted ? rows : most < 0.1 * rows / r->n_files ? most : sum; /* few values: the same ones in every file */
    if (r->distinct && r->distinct[column]) s.distinct = (double)r->distinct[column];
    if (s.distinct > rows && r->distinct && r->distinct[column] && sc_str_eqc(r->format, SC_DATASET_FORMAT)) {
        s.of_rows = s.distinct; /* as after a filter */
        s.filtered_rows = s.filtered_distinct = fmax(rows, 1);
    }
    s.distinct = fmin(s.distinct, s.of_rows);
    if (s.has_exact) s.distinct = fmin(s.distinct, (double)((sc_u128)s.hi - (sc_u128)s.lo) + 1);
    return s;
}

/* ---- conditions ---- */

static double distinct_of(const struct sc_opt *o, const struct sc_expr *e) {
    if (e->kind == SC_X_COLUMN) return sc_stats_attr(o, e->col)->known ? sc_stats_attr(o, e->col)->distinct : 1 / SHARE_EQUAL;
    if (e->kind == SC_X_CAST) return distinct_of(o, e->args[0]);
    if (e->kind == SC_X_CALL && e->fn == SC_F_YEAR) return 7;
    return 1 / SHARE_EQUAL;
}

/* Of the values of column e, the share below a literal, or with it. */
static double below(const struct sc_opt *o, const struct sc_expr *e, const struct sc_expr *lit, bool inclusive) {
    const struct sc_attr_stats *s = e->kind == SC_X_COLUMN ? sc_stats_attr(o, e->col) : NULL;
    double x;
    if (!s || !s->has_range || s->max <= s->min || lit->kind != SC_X_LITERAL || !number(lit->value, lit->type, &x)) return -1;
    double step = s->has_exact ? scaled(1, e->type) : 0;
    return fmin(fmax((x - s->min + (inclusive ? step : 0)) / (s->max - s->min + step), 0), 1);
}

static double range_share(const struct sc_opt *o, const struct sc_expr *e, bool upper) {
    const struct sc_expr *x = e->args[0];
    double s = below(o, x, e->args[1], e->fn == SC_F_LE || e->fn == SC_F_GT);
    if (s >= 0) return upper ? 1 - s : s;
    return x->kind == SC_X_COLUMN && sc_stats_attr(o, x->col)->aggregate ? SHARE_HAVING : SHARE_RANGE;
}

static double call_share(const struct sc_opt *o, const struct sc_expr *e) {
    switch (e->fn) {
    case SC_F_EQ:
    case SC_F_EQ_NULL: return 1 / (e->args[1]->kind == SC_X_LITERAL ? distinct_of(o, e->args[0]) : fmax(distinct_of(o, e->args[0]), distinct_of(o, e->args[1])));
    case SC_F_NE: return 1 - 1 / distinct_of(o, e->args[0]);
    case SC_F_LT:
    case SC_F_LE: return range_share(o, e, false);
    case SC_F_GT:
    case SC_F_GE: return range_share(o, e, true);
    case SC_F_NOT: return 1 - sc_stats_share(o, e->args[0]);
    case SC_F_IS_NULL: return e->args[0]->kind == SC_X_COLUMN ? sc_stats_attr(o, e->args[0]->col)->null_share : SHARE_EQUAL;
    case SC_F_IS_NOT_NULL: return e->args[0]->kind == SC_X_COLUMN ? 1 - sc_stats_attr(o, e->args[0]->col)->null_share : 1 - SHARE_EQUAL;
    case SC_F_LIKE:
    case SC_F_ILIKE:
    case SC_F_RLIKE:
    case SC_F_STARTS_WITH:
    case SC_F_ENDS_WITH:
    case SC_F_CONTAINS: return SHARE_TEXT;
    default: return SHARE_OTHER;
    }
}

static bool mark_column(const struct sc_expr *e, void *mask) {
    *(uint64_t *)mask |= e->kind == SC_X_COLUMN ? (uint64_t)1 << e->col % 64 : 0;
    return true;
}

/* A bit for each column; ids that differ by 64 share one. */
static uint64_t columns_of(const struct sc_expr *e) {
    uint64_t mask = 0;
    sc_expr_walk(e, mark_column, &mask);
    return mask;
}

static bool is_disjunction(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && e->fn == SC_F_OR;
}

/* Rules derive from an OR what it says of some of its columns. Such a conjunct removes no further rows. */
static bool looks_derived(const struct sc_expr *const *v, size_t n, size_t i) {
    if (n > PAIRED_CONJUNCTS_MAX || !(is_disjunction(v[i]) || v[i]->kind == SC_X_IN))
        return false;
    uint64_t own = columns_of(v[i]);
    for (size_t k = 0; k < n; k++) {
        uint64_t other = is_disjunction(v[k]) ? columns_of(v[k]) : 0;
        if (other && !(own & ~other) && (own != other || (k < i && is_disjunction(v[i]))))
            return true;
    }
    return false;
}

/* a >= x AND a < y on one column is one interval, not two independent conditions. */
static double all_share(const struct sc_opt *o, const struct sc_expr *const *v, size_t n) {
    double share = 1;
    for (size_t i = 0; i < n; i++) {
        double s = looks_derived(v, n, i) ? 1 : sc_stats_share(o, v[i]);
        bool up = v[i]->kind == SC_X_CALL && (v[i]->fn == SC_F_GT || v[i]->fn == SC_F_GE);
        for (size_t k = 0; up && k < n; k++) {
            bool down = v[k]->kind == SC_X_CALL && (v[k]->fn == SC_F_LT || v[k]->fn == SC_F_LE) && sc_expr_eq(v[k]->args[0], v[i]->args[0]);
            double other = down ? sc_stats_share(o, v[k]) : 0;
            if (down && other > 0 && below(o, v[i]->args[0], v[i]->args[1], false) >= 0) {
                s = fmax(s + other - 1, 1e-4) / other;
                break;
            }
        }
        share *= fmin(s, 1);
    }
    return share;
}

double sc_stats_share(const struct sc_opt *o, const struct sc_expr *e) {
    double s = SHARE_OTHER;
    if (e->kind == SC_X_LITERAL) return sc_opt_is_false(e) ? 0 : 1;
    if (e->kind == SC_X_IN) s = (e->n_args - 1) / distinct_of(o, e->args[0]);
    if (e->kind == SC_X_CALL && e->fn == SC_F_AND) return all_share(o, e->args, e->n_args);
    if (e->kind == SC_X_CALL && e->fn == SC_F_OR) {
        double none = 1;
        for (uint32_t i = 0; i < e->n_args; i++) none *= 1 - sc_stats_share(o, e->args[i]);
        s = 1 - none;
    } else if (e->kind == SC_X_CALL) {
        s = call_share(o, e);
    }
    return fmin(fmax(s, 1e-9), 1);
}

double sc_stats_distinct_left(const struct sc_attr_stats *s) {
    return s->filtered_distinct ? fmin(s->filtered_distinct, s->distinct) : s->distinct;
}

/* Is e `column IS NULL`, for a column that the outer join n fills with nulls where it finds no match? */
static bool tests_for_match(const struct sc_logical *n, const struct sc_expr *e) {
    if (n->op != SC_L_JOIN || e->kind != SC_X_CALL || e->fn != SC_F_IS_NULL || e->args[0]->kind != SC_X_COLUMN)
        return false;
    bool is_left = false;
    for (uint32_t i = 0; i < n->children[0]->n_out; i++)
        is_left |= n->children[0]->out[i].id == e->args[0]->col;
    return n->join.type == SC_JOIN_FULL || n->join.type == (is_left ? SC_JOIN_RIGHT : SC_JOIN_LEFT);
}

/* Are its rows those of one relation, maybe with the values of scalar subqueries? */
static bool is_one_table(const struct sc_logical *n) {
    while (n->op == SC_L_FILTER || sc_opt_passes_on(n) || (n->op == SC_L_JOIN && n->join.type == SC_JOIN_SINGLE))
        n = n->children[0];
    return n->op == SC_L_RELATION;
}

/* The predicates over the same columns as predicate i remove combinations of their values as they do rows. */
static struct sc_error *narrow_distinct(struct sc_opt *o, const struct sc_logical *n, uint32_t i) {
    const struct sc_expr *alike[PAIRED_CONJUNCTS_MAX];
    uint64_t mask = columns_of(n->filter.preds[i]);
    size_t n_alike = 0;
    for (uint32_t k = 0; k < n->filter.n_preds; k++)
        if (columns_of(n->filter.preds[k]) == mask)
            alike[n_alike++] = n->filter.preds[k];
    double share = pow(all_share(o, alike, n_alike), 1.0 / SC_MAX(__builtin_popcountll(mask), 1));
    struct sc_ids refs = {0};
    SC_TRY(sc_opt_refs(o, n->filter.preds[i], &refs, NULL));
    for (uint32_t c = 0; c < n->n_out; c++) {
        struct sc_attr_stats *s = &o->stats->attrs[n->out[c].id];
        if (sc_ids_has(&refs, n->out[c].id))
            s->filtered_distinct = fmin(s->filtered_distinct, fmax(s->distinct * share, 1));
    }
    return NULL;
}

static struct sc_error *note_filtered(struct sc_opt *o, const struct sc_logical *n, double rows) {
    for (uint32_t i = 0; i < n->n_out; i++) {
        struct sc_attr_stats *s = &o->stats->attrs[n->out[i].id];
        s->filtered_rows = fmax(rows, 1);
        s->filtered_distinct = fmin(s->distinct, s->filtered_rows);
    }
    for (uint32_t i = 0; i < n->filter.n_preds && n->filter.n_preds <= PAIRED_CONJUNCTS_MAX; i++)
        SC_TRY(narrow_distinct(o, n, i));
    return NULL;
}

static struct sc_error *filter_rows(struct sc_opt *o, const struct sc_logical *n, double in, double *ret) {
    struct sc_exprs others = {0};
    *ret = in;
    for (uint32_t i = 0; i < n->filter.n_preds; i++) {
        if (tests_for_match(sc_logical_below_projections(n->children[0]), n->filter.preds[i]))
            *ret *= SHARE_OTHER;
        else
            SC_TRY_ALLOC(sc_vec_push(o->a, &others, n->filter.preds[i]));
    }
    *ret *= all_share(o, others.v, others.n);
    return is_one_table(n->children[0]) ? note_filtered(o, n, *ret) : NULL;
}

/* ---- joins ---- */

struct keys {
    double distinct, rows; /* combinations of values; rows of where they come from */
    double filtered_rows, span; /* of a single key: as in sc_attr_stats, and the integers in its range; else 0 */
};

static struct keys keys_of(const struct sc_opt *o, const struct sc_expr *const *v, size_t n, double rows) {
    struct keys k = {1, 1};
    for (size_t i = 0; i < n; i++) {
        const struct sc_attr_stats *s = v[i]->kind == SC_X_COLUMN ? sc_stats_attr(o, v[i]->col) : NULL;
        k.distinct *= s && s->known ? s->distinct : fmin(rows, 1 / SHARE_EQUAL);
        k.rows = fmax(k.rows, s && s->known ? s->of_rows : rows);
        k.filtered_rows = s && n == 1 ? s->filtered_rows : 0;
        k.span = s && n == 1 && s->has_exact ? (double)s->hi - (double)s->lo + 1 : 0;
    }
    k.distinct = fmin(k.distinct, k.rows);
    return k;
}

/* How many values of a unique key to reckon with. A foreign key may cover a small part of its range, as the dates of
 * sales do of a calendar. A filter that leaves even fewer rows is taken to choose in that part: queries ask for data
 * that exists. */
static double referenced(struct keys unique, struct keys foreign) {
    if (!unique.filtered_rows || !foreign.span || foreign.span >= unique.span / 2)
        return unique.distinct;
    double covered = unique.distinct * foreign.span / unique.span;
    return unique.filtered_rows <= covered ? covered : unique.distinct;
}

/* The side whose keys are unique in its relation tells the number of values; if both look so, the smaller one does, since a
 * range of integers only bounds the number from above. */
double sc_stats_equal_share(const struct sc_opt *o, const struct sc_expr *const *left, const struct sc_expr *const *right, size_t n, double left_rows,
                            double right_rows) {
    struct keys l = keys_of(o, left, n, left_rows), r = keys_of(o, right, n, right_rows);
    bool l_unique = l.distinct >= 0.9 * l.rows, r_unique = r.distinct >= 0.9 * r.rows;
    double d = l_unique && r_unique ? fmin(l.distinct, r.distinct) : l_unique ? referenced(l, r) : r_unique ? referenced(r, l) : fmax(l.distinct, r.distinct);
    return 1 / fmax(d, 1);
}

double sc_stats_match_share(const struct sc_opt *o, const struct sc_expr *const *left, const struct sc_expr *const *right, size_t n, double right_rows) {
    struct keys l = keys_of(o, left, n, right_rows), r = keys_of(o, right, n, right_rows);
    return fmin(fmin(r.distinct, right_rows) / fmax(l.distinct, 1), 1);
}

static struct sc_error *join_rows(struct sc_opt *o, const struct sc_logical *n, double l, double r, double *ret) {
    struct sc_exprs on = {0}, keys[2] = {{0}, {0}};
    struct sc_ids ids[2] = {{0}, {0}};
    double rest = 1;
    for (int i = 0; i < 2; i++) SC_TRY_ALLOC(sc_ids_add_out(o->a, &ids[i], n->children[i]) ? n : NULL);
    if (n->join.condition) SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &on) ? n : NULL);
    for (size_t i = 0; i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(o, on.v[i], &ids[0], &ids[1], &k));
        if (k.left) {
            SC_TRY_ALLOC(sc_vec_push(o->a, &keys[0], k.left));
            SC_TRY_ALLOC(sc_vec_push(o->a, &keys[1], k.right));
        } else {
            rest *= sc_stats_share(o, on.v[i]);
        }
    }
    double inner = l * r * rest, match = rest;
    if (keys[0].n) {
        inner *= sc_stats_equal_share(o, keys[0].v, keys[1].v, keys[0].n, l, r);
        match = sc_stats_match_share(o, keys[0].v, keys[1].v, keys[0].n, r) * sqrt(rest);
    }
    switch (n->join.type) {
    case SC_JOIN_INNER: *ret = inner; break;
    case SC_JOIN_LEFT: *ret = fmax(inner, l); break;
    case SC_JOIN_RIGHT: *ret = fmax(inner, r); break;
    case SC_JOIN_FULL: *ret = fmax(inner, l + r); break;
    case SC_JOIN_SEMI: *ret = l * match; break;
    case SC_JOIN_ANTI:
    case SC_JOIN_ANTI_NULL: *ret = l * fmax(1 - match, SHARE_OTHER); break;
    case SC_JOIN_RIGHT_SEMI: *ret = r * fmin(l / fmax(r, 1), 1); break;
    case SC_JOIN_RIGHT_ANTI: *ret = r * 0.5; break;
    default: *ret = l; break;
    }
    return NULL;
}

/* ---- nodes ---- */

/* At most: a function has no more values than its arguments have combinations. */
static double distinct_results(const struct sc_opt *o, const struct sc_expr *e, double rows) {
    if (e->kind == SC_X_COLUMN) return sc_stats_attr(o, e->col)->known ? sc_stats_attr(o, e->col)->distinct : rows;
    if (e->kind == SC_X_CALL && e->fn == SC_F_YEAR) return 7;
    if ((e->kind != SC_X_CALL && e->kind != SC_X_CAST && e->kind != SC_X_LITERAL) || !sc_node_is_deterministic(e)) return rows;
    double combinations = 1;
    for (uint32_t i = 0; i < e->n_args && combinations < rows; i++) combinations *= distinct_results(o, e->args[i], rows);
    return fmin(combinations, rows);
}

static struct sc_attr_stats of_expr(const struct sc_opt *o, const struct sc_expr *e, double rows) {
    if (e->kind == SC_X_COLUMN && sc_stats_attr(o, e->col)->known) return *sc_stats_attr(o, e->col);
    struct sc_attr_stats s = {.distinct = distinct_results(o, e, rows), .of_rows = rows, .bytes = sc_stats_width(e->type)};
    s.has_exact = sc_stats_range(o, e, &s.lo, &s.hi);
    s.has_range = s.has_exact || (e->kind == SC_X_LITERAL && number(e->value, e->type, &s.min));
    if (s.has_exact) s.min = scaled(s.lo, e->type), s.max = scaled(s.hi, e->type);
    else s.max = s.min;
    return s;
}

/* The keys that come from one relation have no more combinations than it has rows. Its strings mostly depend on each
 * other, as a city does on its state, so all but the most varied one count less. Relations are told apart by size. */
static double combinations(const struct sc_opt *o, const struct sc_logical *n, double in) {
    struct source {
        double rows, rows_left, numbers, strings, most_varied;
    } sources[SOURCES_MAX];
    uint32_t n_sources = 0;
    double all = 1;
    for (uint32_t i = 0; i < n->exprs.n_groups; i++) {
        const struct sc_attr_stats key = of_expr(o, n->exprs.exprs[i], in);
        double distinct = sc_stats_distinct_left(&key);
        struct source *s = sources;
        while (s < sources + n_sources && s->rows != key.of_rows)
            s++;
        if (s == sources + SOURCES_MAX)
            return in;
        if (s == sources + n_sources)
            sources[n_sources++] = (struct source){key.of_rows, 1, 1, 1, 1};
        s->rows_left = fmax(s->rows_left, key.filtered_rows ? key.filtered_rows : key.of_rows);
        bool is_string = sc_type_is_string(n->exprs.exprs[i]->type);
        *(is_string ? &s->strings : &s->numbers) *= distinct;
        s->most_varied = fmax(s->most_varied, is_string ? distinct : 1);
    }
    for (const struct source *s = sources; s < sources + n_sources; s++)
        all *= fmin(s->numbers * sqrt(s->strings * s->most_varied), s->rows_left);
    return all;
}

static double aggregate(struct sc_opt *o, const struct sc_logical *n, double in) {
    double groups = n->exprs.n_groups ? fmin(combinations(o, n, in), in) : 1;
    for (uint32_t i = 0; i < n->n_out; i++) {
        struct sc_attr_stats s = i < n->exprs.n_groups ? of_expr(o, n->exprs.exprs[i], in) : (struct sc_attr_stats){.aggregate = true, .distinct = groups, .bytes = sc_stats_width(n->out[i].type)};
        s.distinct = fmin(sc_stats_distinct_left(&s), groups);
        s.filtered_rows = s.filtered_distinct = 0;
        s.of_rows = groups;
        set(o, n->out[i].id, s);
    }
    return groups;
}

static double unite(struct sc_opt *o, const struct sc_logical *n, double rows) {
    for (uint32_t i = 0; i < n->n_out; i++) {
        struct sc_attr_stats s = *sc_stats_attr(o, n->children[0]->out[i].id);
        s.distinct = sc_stats_distinct_left(&s);
        s.filtered_rows = s.filtered_distinct = 0;
        for (uint32_t c = 1; c < n->n_children; c++) {
            const struct sc_attr_stats *x = sc_stats_attr(o, n->children[c]->out[i].id);
            s.has_range = s.has_range && x->has_range;
            s.has_exact = s.has_exact && x->has_exact;
            s.min = fmin(s.min, x->min), s.max = fmax(s.max, x->max);
            s.lo = SC_MIN(s.lo, x->lo), s.hi = SC_MAX(s.hi, x->hi);
            s.distinct += sc_stats_distinct_left(x);
        }
        if (s.has_exact) s.distinct = fmin(s.distinct, (double)s.hi - (double)s.lo + 1);
        s.of_rows = rows;
        set(o, n->out[i].id, s);
    }
    return rows;
}

static void values(struct sc_opt *o, const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_out; i++) {
        struct sc_attr_stats s = {.distinct = (double)n->values.n_rows, .of_rows = (double)n->values.n_rows, .bytes = sc_stats_width(n->out[i].type)};
        for (uint64_t r = 0; r < n->values.n_rows; r++) {
            sc_i128 x;
            if (n->values.rows[r][i].null) continue;
            if (!sc_stats_exact(&n->values.rows[r][i], n->out[i].type, &x)) break;
            s.lo = s.has_exact ? SC_MIN(s.lo, x) : x, s.hi = s.has_exact ? SC_MAX(s.hi, x) : x;
            s.has_exact = true;
        }
        set(o, n->out[i].id, s);
    }
}

double sc_stats_list_length(const struct sc_expr *list, double if_unknown) {
    if (list->kind == SC_X_LITERAL) return list->value->null ? 1 : SC_MAX(list->value->n_items, 1u);
    return list->kind == SC_X_CALL && (list->fn == SC_F_ARRAY || list->fn == SC_F_MAP) ? SC_MAX(list->n_args, 1u) : if_unknown;
}

static struct sc_error *estimate(struct sc_opt *o, const struct sc_logical *n, double *ret) {
    double in = 0, total = 0, right = 0;
    for (uint32_t i = 0; i < n->n_children; i++) {
        SC_TRY(sc_stats_rows(o, n->children[i], i == 1 ? &right : &in));
        total += i == 1 ? right : in;
    }
    *ret = in;
    switch (n->op) {
    case SC_L_RELATION:
        *ret = relation_rows(n->relation.rel);
        for (uint32_t i = 0; i < n->n_out; i++) set(o, n->out[i].id, relation_attr(n->relation.rel, n->relation.columns[i], *ret));
        return NULL;
    case SC_L_VALUES: values(o, n); *ret = (double)n->values.n_rows; return NULL;
    case SC_L_RANGE:
        *ret = n->range.step ? fmax(((double)n->range.end - (double)n->range.start) / (double)n->range.step, 0) : 0;
        set(o, n->out[0].id, (struct sc_attr_stats){.distinct = *ret, .of_rows = *ret, .bytes = 8});
        return NULL;
    case SC_L_FILTER: return filter_rows(o, n, in, ret);
    case SC_L_PROJECT:
        for (uint32_t i = 0; i < n->n_out; i++) set(o, n->out[i].id, of_expr(o, n->exprs.exprs[i], in));
        return NULL;
    case SC_L_JOIN:
        if (n->join.type == SC_JOIN_MARK) set(o, n->out[n->n_out - 1].id, (struct sc_attr_stats){.distinct = 2, .of_rows = in, .bytes = 1});
        return join_rows(o, n, in, right, ret);
    case SC_L_AGGREGATE: *ret = aggregate(o, n, in); return NULL;
    case SC_L_LIMIT: *ret = fmin(in, (double)n->limit.limit); return NULL;
    case SC_L_UNION: *ret = unite(o, n, total); return NULL;
    case SC_L_RECURSE: *ret = total * 10; break;
    case SC_L_ROUND: *ret = 100; break;
    case SC_L_EXPAND:
        *ret = in * n->expand.n_sets;
        for (uint32_t i = 0; i < n->n_out; i++) {
            uint32_t s = 0; /* as where it is no literal */
            while (s + 1 < n->expand.n_sets && n->expand.exprs[(size_t)s * n->n_out + i]->kind == SC_X_LITERAL) s++;
            struct sc_attr_stats a = of_expr(o, n->expand.exprs[(size_t)s * n->n_out + i], in);
            a.has_exact = a.has_range = false;
            if (n->expand.exprs[(size_t)s * n->n_out + i]->kind == SC_X_LITERAL) a.distinct = n->expand.n_sets;
            set(o, n->out[i].id, a);
        }
        return NULL;
    case SC_L_GENERATE: *ret = in * sc_stats_list_length(n->generate.list, 4); break;
    default: break;
    }
    for (uint32_t i = sc_logical_first_own(n); i < n->n_out; i++)
        set(o, n->out[i].id, (struct sc_attr_stats){.distinct = *ret, .of_rows = *ret, .bytes = sc_stats_width(n->out[i].type)});
    return NULL;
}

struct sc_error *sc_stats_rows(struct sc_opt *o, const struct sc_logical *n, double *ret) {
    SC_TRY(room(o));
    const uint64_t address = (uint64_t)(uintptr_t)n;
    const double *had = sc_map_get(&o->stats->rows, sc_map_key_u64(&address));
    if (had) {
        *ret = *had;
        return NULL;
    }
    double *rows = SC_NEW(o->a, double);
    SC_TRY_ALLOC(rows);
    SC_TRY(estimate(o, n, rows));
    *rows = fmax(*rows, 1);
    SC_TRY_ALLOC(sc_map_put(o->a, &o->stats->rows, sc_map_key_u64(&address), rows) ? n : NULL);
    *ret = *rows;
    return NULL;
}

void sc_stats_count_distinct(const struct sc_opt *o, const struct sc_logical *n, double rows, uint64_t *ret) {
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_attr_stats *s = sc_stats_attr(o, n->out[i].id);
        double distinct = sc_stats_distinct_left(s);
        if (distinct >= rows)
            distinct = s->distinct > rows ? s->distinct : 0;
        ret[i] = s->known && distinct < (double)INT64_MAX ? (uint64_t)distinct : 0;
    }
}

struct sc_error *sc_stats_bytes(struct sc_opt *o, const struct sc_logical *n, double *ret) {
    double w = 0;
    SC_TRY(sc_stats_rows(o, n, ret));
    for (uint32_t i = 0; i < n->n_out; i++) w += sc_stats_attr(o, n->out[i].id)->bytes;
    *ret *= fmax(w, 1);
    return NULL;
}
