/* One round of pairing.
 *
 * Rows can be partners if they have the same hash `e` of all but their numbers. Those are projected on a line, `p`, on
 * which rows within the tolerance are at most 1 apart. Sorted by p, the rows of both sides fall into clusters `g` at
 * each wider gap, so no grid separates neighbors, and a missing row disturbs only its own cluster. There the n-th row
 * of A meets the n-th of B. Their values are then compared (k<i> is an enum sc_diff_class), and a pair that fails
 * returns to the rest. */
#include "private.h"

#define GAP 2.0
/* Beyond so many rows, the line is also cut into segments, lest one task sort all rows that have only numbers. The
 * cuts move from round to round. */
#define ROWS_IN_ONE_TASK 65536u
#define SEGMENT 65536.0
#define SAMPLE_SURPLUS 128u

static bool is_free(const struct round *r, uint32_t i) {
    return r->is_free && r->is_free[i];
}

static bool is_possible(const struct shape *t, unsigned class) {
    return class == SC_DIFF_CHANGED || (class == SC_DIFF_ROUNDING ? t->has_reals : t->has_arrays);
}

/* The rest with e, p and g. */
static const char *clustered(struct diff *d, struct round *r) {
    struct texts hashed = {0}, projected = {0};
    if (r->partners)
        return diff_sql(d, "(SELECT *, coalesce(try_element_at(%s, id), id) AS e, h AS p, 0 AS g FROM %s)", r->partners,
                        d->rest);
    diff_add(d, &hashed, "0");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const struct shape *t = &d->columns[i].shape;
        const char *x = diff_sorted_name(d, i);
        if (is_free(r, i))
            continue;
        const enum hash_mode mode = r->allows_one ? HASH_COARSE : r->has_grid ? HASH_FINE : HASH_WITHOUT_REALS;
        diff_add(d, &hashed, diff_sql(d, "%s IS NULL, %s", x, diff_hash_arguments(d, t, x, mode, (int)r->variant)));
        if (t->has_reals && !r->allows_one)
            diff_add(d, &projected, diff_projection(d, t, x, r->variant));
    }
    if (!projected.n)
        return diff_sql(d, "(SELECT *, xxhash64(%s) AS e, h AS p, 0 AS g FROM %s)", diff_join(d, &hashed), d->rest);
    r->may_have_missed = r->has_grid;
    if (d->result->sides[0].unpaired + d->result->sides[1].unpaired > ROWS_IN_ONE_TASK) {
        diff_add(d, &hashed, diff_sql(d, "rint(p / %.1fD + %uD / 7)", SEGMENT, r->variant));
        r->may_have_missed = true;
    }
    const char *rows = diff_sql(d, "(SELECT *, xxhash64(%s) AS e FROM (SELECT *, %s AS p FROM %s))",
                                diff_join(d, &hashed), diff_weighted_mean(d, &projected, r->variant), d->rest);
    return diff_sql(d,
                    "(SELECT *, max(opening) OVER (PARTITION BY e ORDER BY p) AS g FROM (SELECT *, "
                    "if(p - lag(p) OVER (PARTITION BY e ORDER BY p) <= %.1fD, NULL, p) AS opening FROM %s))",
                    GAP, rows);
}

/* The columns that a row takes from round to round. */
static struct texts carried(struct diff *d) {
    struct texts names = {0};
    diff_add(d, &names, "id");
    diff_add(d, &names, "h");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        diff_add(d, &names, diff_sql(d, "c%u", i));
        if (d->columns[i].shape.has_arrays)
            diff_add(d, &names, diff_sql(d, "d%u", i));
    }
    return names;
}

/* The rest with each row's place in its cluster and side. With the same order, the windows share one sort. */
static const char *ranked(struct diff *d, struct round *r) {
    const char *side = diff_sql(d, "PARTITION BY e, g, s ORDER BY p %s, id", r->variant / 2 % 2 ? "DESC" : "ASC");
    const char *all = diff_sql(d, "%s ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING", side);
    const char *is_unique = r->needs_unique ? diff_sql(d, "min(h) OVER (%s) = max(h) OVER (%s)", all, all) : "true";
    return diff_sql(d, "SELECT *, row_number() OVER (%s) AS place, %s AS is_unique FROM %s", side, is_unique,
                    clustered(d, r));
}

/* A row for each pair or single row, with a_ and b_ before the names. */
static const char *candidates(struct diff *d, struct round *r) {
    const struct texts names = carried(d);
    struct texts values = {0};
    for (size_t i = 0; i < names.n; i++)
        diff_add(d, &values, diff_sql(d, "a.%s AS a_%s, b.%s AS b_%s", names.v[i], names.v[i], names.v[i], names.v[i]));
    return diff_sql(d,
                    "(WITH ranked AS (%s) SELECT 1 AS n, a.id IS NOT NULL AND b.id IS NOT NULL AS is_pair, "
                    "a.is_unique AND b.is_unique AS is_unique, %s FROM (SELECT * FROM ranked WHERE s = 0) AS a "
                    "FULL JOIN (SELECT * FROM ranked WHERE s = 1) AS b "
                    "ON a.e = b.e AND a.g = b.g AND a.place = b.place)",
                    ranked(d, r), diff_join(d, &values));
}

const char *diff_class_of(struct diff *d, uint32_t i) {
    const struct shape *t = &d->columns[i].shape;
    const char *a = diff_sql(d, "a_c%u", i), *b = diff_sql(d, "b_c%u", i), *cases = "";
    if (t->has_reals)
        cases = diff_sql(d, "WHEN %s THEN %d", diff_is_close(d, t, a, b), SC_DIFF_ROUNDING);
    if (t->has_arrays)
        cases = diff_sql(d, "%s WHEN %s THEN %d", cases,
                         diff_is_close(d, t, diff_sql(d, "a_d%u", i), diff_sql(d, "b_d%u", i)), SC_DIFF_ARRAY_ORDER);
    return diff_sql(d, "CASE WHEN %s <=> %s THEN %d %s ELSE %d END", a, b, SC_DIFF_EQUAL, cases, SC_DIFF_CHANGED);
}

/* The candidates with k<i>, their greatest as k, and whether they are accepted. */
static const char *judged(struct diff *d, struct round *r) {
    struct texts classes = {0}, names = {0}, changes = {0};
    for (uint32_t i = 0; i < d->n_columns; i++) {
        diff_add(d, &classes, diff_sql(d, "%s AS k%u", diff_class_of(d, i), i));
        diff_add(d, &names, diff_sql(d, "k%u", i));
        if (!is_free(r, i))
            diff_add(d, &changes, diff_sql(d, "int(k%u = %d)", i, SC_DIFF_CHANGED));
    }
    return diff_sql(
        d, "SELECT *, greatest(0, %s) AS k, is_pair AND is_unique AND %s <= %d AS ok FROM (SELECT *, %s FROM %s)",
        diff_join(d, &names), diff_fold(d, &changes, "+", "0"), r->allows_one, diff_join(d, &classes),
        candidates(d, r));
}

const char *diff_rows_of(struct diff *d, const char *view, const char *condition) {
    const struct texts names = carried(d);
    struct texts values = {0};
    for (size_t i = 0; i < names.n; i++)
        diff_add(d, &values, diff_sql(d, "if(s = 0, a_%s, b_%s) AS %s", names.v[i], names.v[i], names.v[i]));
    return diff_sql(d,
                    "(SELECT s, %s FROM %s LATERAL VIEW explode(array(0, 1)) AS s "
                    "WHERE %s AND if(s = 0, a_id, b_id) IS NOT NULL)",
                    diff_join(d, &values), view, condition);
}

/* ---- what was found ---- */

static struct sc_error *add_pairs(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct round *r = context;
    const uint64_t n = (uint64_t)diff_integer(&columns[2], row);
    if (diff_integer(&columns[0], row)) {
        d->result->pairs[diff_integer(&columns[1], row) % SC_DIFF_CLASSES] += n;
        r->paired += n;
    } else {
        r->may_have_missed = true;
    }
    return NULL;
}

static const char *largest_deviation(struct diff *d, uint32_t i, bool is_relative) {
    const struct shape *t = &d->columns[i].shape;
    const char *x = diff_sorted_name(d, i);
    const char *in_place = diff_deviation(d, t, diff_sql(d, "a_c%u", i), diff_sql(d, "b_c%u", i), is_relative);
    const char *sorted = diff_deviation(d, t, diff_sql(d, "a_%s", x), diff_sql(d, "b_%s", x), is_relative);
    return diff_sql(d, "max(CASE k%u WHEN %d THEN %s WHEN %d THEN %s END)", i, SC_DIFF_ROUNDING, in_place,
                    SC_DIFF_ARRAY_ORDER, t->has_arrays ? sorted : "NULL");
}

struct findings {
    SC_VEC(uint32_t) columns; /* those with a difference */
    struct texts samples;     /* aggregates that choose examples */
    struct texts example_ids;
};

static struct sc_error *add_columns(struct diff *d, const struct sc_vec *classes, uint32_t row, void *context) {
    struct findings *f = context;
    for (uint32_t i = 0; i < d->n_columns; i++)
        if (diff_integer(&classes[i], row) != SC_DIFF_EQUAL)
            SC_TRY_ALLOC(sc_vec_push(&d->scratch, &f->columns, i));
    return NULL;
}

/* In the order in which add_cells reads them. */
static const char *cell_aggregates(struct diff *d, const struct findings *f) {
    struct texts list = {0};
    for (size_t n = 0; n < f->columns.n; n++) {
        const uint32_t i = f->columns.v[n];
        const struct shape *t = &d->columns[i].shape;
        for (unsigned k = SC_DIFF_ROUNDING; k < SC_DIFF_CLASSES; k++)
            if (is_possible(t, k))
                diff_add(d, &list, diff_sql(d, "sum(n * int(k%u = %u)), count_if(k%u = %u)", i, k, i, k));
        if (t->has_reals)
            diff_add(d, &list, diff_sql(d, "%s, %s", largest_deviation(d, i, false), largest_deviation(d, i, true)));
    }
    return diff_join(d, &list);
}

static void raise_to(double *largest, const struct sc_vec *v, uint32_t row) {
    if (!sc_vec_is_null(v, row))
        *largest = SC_MAX(*largest, ((const double *)sc_vec_values(v))[sc_vec_index(v, row)]);
}

/* min_by holds all its input, so it gets a sample, which is practically never too small. */
static const char *sample(struct diff *d, uint32_t i, unsigned k, uint64_t pairs) {
    const uint32_t n = d->options->examples;
    return diff_sql(d, "min_by(a_id, a_id, %u) FILTER (WHERE k%u = %u AND a_id %% %" PRIu64 " = 0)", n, i, k,
                    pairs / (2 * n + SAMPLE_SURPLUS) + 1);
}

static struct sc_error *add_ids(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct findings *f = context;
    for (const struct sc_vec *v = columns; v < columns + f->samples.n; v++) {
        if (sc_vec_is_null(v, row))
            continue;
        const struct sc_listv list = ((const struct sc_listv *)sc_vec_values(v))[sc_vec_index(v, row)];
        for (uint32_t i = 0; i < list.n; i++)
            diff_add(d, &f->example_ids, diff_sql(d, "%" PRId64 "L", (int64_t)diff_integer(v->child, list.off + i)));
    }
    return NULL;
}

static struct sc_error *add_cells(struct diff *d, const struct sc_vec *v, uint32_t row, void *context) {
    struct findings *f = context;
    for (size_t n = 0; n < f->columns.n; n++) {
        const uint32_t i = f->columns.v[n];
        struct sc_diff_column *c = &d->result->columns[i];
        for (unsigned k = SC_DIFF_ROUNDING; k < SC_DIFF_CLASSES; k++) {
            if (!is_possible(&d->columns[i].shape, k))
                continue;
            c->cells[k].count += (uint64_t)diff_integer(v, row);
            const uint64_t pairs = (uint64_t)diff_integer(v + 1, row);
            if (pairs && c->cells[k].n_examples < d->options->examples)
                diff_add(d, &f->samples, sample(d, i, k, pairs));
            v += 2;
        }
        if (d->columns[i].shape.has_reals) {
            raise_to(&c->max_absolute, v++, row);
            raise_to(&c->max_relative, v++, row);
        }
    }
    return NULL;
}

/* Each column comes as its class and both values. */
static struct sc_error *add_examples(struct diff *d, const struct sc_vec *v, uint32_t row, void *context) {
    const struct sc_diff_result *r = d->result;
    (void)context;
    for (size_t i = 0; i < d->n_columns; i++) {
        const unsigned k = (unsigned)diff_integer(&v[3 * i], row) % SC_DIFF_CLASSES;
        struct sc_diff_cells *cells = &r->columns[i].cells[k];
        if (k == SC_DIFF_EQUAL || cells->n_examples == d->options->examples)
            continue;
        if (!cells->examples)
            SC_TRY_ALLOC(cells->examples = SC_NEW_N(d->result_arena, struct sc_diff_example, d->options->examples));
        struct sc_diff_example *x = &cells->examples[cells->n_examples++];
        SC_TRY_ALLOC(x->row = SC_NEW_N(d->result_arena, struct sc_str, r->n_identifying));
        for (unsigned s = 0; s < 2; s++)
            SC_TRY(diff_value(d, &v[3 * i + 1 + s], row, &x->values[s]));
        for (uint32_t n = 0; n < r->n_identifying; n++)
            SC_TRY(diff_value(d, &v[3 * (size_t)r->identifying[n] + 1], row, &x->row[n]));
    }
    return NULL;
}

struct sc_error *diff_collect_cells(struct diff *d, const char *view) {
    struct findings f = {0};
    struct texts classes = {0}, values = {0};
    for (uint32_t i = 0; i < d->n_columns; i++)
        diff_add(d, &classes, diff_sql(d, "max(k%u)", i));
    SC_TRY(diff_query(d, diff_sql(d, "SELECT %s FROM %s WHERE ok", diff_join(d, &classes), view), add_columns, &f));
    if (f.columns.n)
        SC_TRY(diff_query(d, diff_sql(d, "SELECT %s FROM %s WHERE ok", cell_aggregates(d, &f), view), add_cells, &f));
    if (f.samples.n)
        SC_TRY(diff_query(d, diff_sql(d, "SELECT %s FROM %s WHERE ok", diff_join(d, &f.samples), view), add_ids, &f));
    if (!f.example_ids.n)
        return NULL;
    for (uint32_t i = 0; i < d->n_columns; i++)
        diff_add(d, &values, diff_sql(d, "k%u, a_c%u, b_c%u", i, i, i));
    return diff_query(d,
                      diff_sql(d, "SELECT %s FROM %s WHERE ok AND a_id IN (%s) ORDER BY a_id", diff_join(d, &values),
                               view, diff_join(d, &f.example_ids)),
                      add_examples, NULL);
}

struct sc_error *diff_run_round(struct diff *d, struct round *r) {
    const char *view;
    r->paired = 0;
    r->may_have_missed = false;
    SC_TRY(diff_store(d, judged(d, r), &view));
    SC_TRY(
        diff_query(d, diff_sql(d, "SELECT ok, k, count(*) FROM %s WHERE is_pair GROUP BY ok, k", view), add_pairs, r));
    if (!r->paired) {
        diff_drop_views(d, d->n_views - 1);
        return NULL;
    }
    for (unsigned s = 0; s < 2; s++) {
        if (r->paired > d->result->sides[s].unpaired)
            return diff_inputs_changed();
        d->result->sides[s].unpaired -= r->paired;
    }
    d->rest = diff_rows_of(d, view, "NOT ok");
    if (!r->provisional)
        return diff_collect_cells(d, view);
    diff_add(d, r->provisional, diff_sql(d, "SELECT * FROM %s WHERE ok", view));
    return NULL;
}
