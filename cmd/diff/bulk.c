/* Pairs most rows of two sides that differ in many, without moving their exact columns.
 *
 * Rows are grouped by a 128-bit hash (e, e2) of all that rounding and the order in arrays leave unchanged. A group
 * holds only the values that may deviate, and those that identify an example. It is settled if both sides have the
 * same rows in it, or as many copies of one row each, and these two are within the tolerance. Only the rows of the
 * other groups are read again, in full, for the rounds. */
#include "private.h"

static bool may_deviate(const struct diff *d, uint32_t i) {
    return d->columns[i].shape.has_reals || d->columns[i].shape.has_arrays;
}

static bool is_identifying(const struct diff *d, uint32_t i) {
    for (uint32_t n = 0; n < d->result->n_identifying; n++)
        if (d->result->identifying[n] == i)
            return true;
    return false;
}

/* Without a key, the numbers may be all that tells rows apart. */
static const char *group_hash(struct diff *d, int seed) {
    return diff_row_hash(d, d->options->n_keys ? HASH_WITHOUT_REALS : HASH_COARSE, seed);
}

/* Of the values that may deviate. Its 63 bits can be negated. */
static const char *value_hash(struct diff *d, const char *prefix) {
    struct texts arguments = {0};
    diff_add(d, &arguments, "0");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        if (!may_deviate(d, i))
            continue;
        const char *x = diff_sql(d, "%sc%u", prefix, i);
        diff_add(d, &arguments,
                 diff_sql(d, "%s IS NULL, %s", x, diff_hash_arguments(d, &d->columns[i].shape, x, HASH_EXACT, 0)));
    }
    return diff_sql(d, "(xxhash64(%s) >> 1)", diff_join(d, &arguments));
}

/* Each side's number of rows and one of its values, and the sum of A's hashes minus that of B's. */
static const char *groups(struct diff *d, const char *rows) {
    struct texts values = {0};
    diff_add(d, &values, "e, e2, count(*) - sum(s) AS n, sum(s) AS n_b");
    diff_add(d, &values, diff_sql(d, "sum(CAST(%s * (1 - 2 * s) AS DECIMAL(20))) AS balance", value_hash(d, "")));
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const struct shape *t = &d->columns[i].shape;
        const bool is_atom = t->kind == SHAPE_REAL || t->kind == SHAPE_EXACT;
        const char *any = is_atom ? "max" : "first"; /* max has the smaller state */
        for (unsigned s = 0; s < 2 && may_deviate(d, i); s++)
            diff_add(d, &values, diff_sql(d, "%s(c%u) FILTER (WHERE s = %u) AS %c_c%u", any, i, s, "ab"[s], i));
        if (!may_deviate(d, i) && is_identifying(d, i))
            diff_add(d, &values, diff_sql(d, "%s(c%u) AS a_c%u", any, i, i));
    }
    return diff_sql(d, "(SELECT %s FROM (SELECT *, %s AS e, %s AS e2 FROM %s) GROUP BY e, e2)", diff_join(d, &values),
                    group_hash(d, 1), group_hash(d, 2), rows);
}

/* The groups whose sides differ, with the classes k<i> and k as in a round, and whether they are settled. */
static const char *judged(struct diff *d, const char *rows) {
    struct texts sorted = {0}, classes = {0}, names = {0};
    diff_add(d, &sorted, "*");
    diff_add(d, &classes, "* EXCEPT (balance)");
    diff_add(d, &classes,
             diff_sql(d, "n = n_b AND (n = 1 OR balance = n * CAST(%s - %s AS DECIMAL(20))) AS is_pair",
                      value_hash(d, "a_"), value_hash(d, "b_")));
    diff_add(d, &names, "0, 0");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const struct shape *t = &d->columns[i].shape;
        for (const char *s = "ab"; *s && t->has_arrays; s++)
            diff_add(d, &sorted, diff_sql(d, "%s AS %c_d%u", diff_sorted(d, t, diff_sql(d, "%c_c%u", *s, i)), *s, i));
        if (!may_deviate(d, i))
            continue;
        diff_add(d, &classes, diff_sql(d, "%s AS k%u", diff_class_of(d, i), i));
        diff_add(d, &names, diff_sql(d, "k%u", i));
    }
    return diff_sql(d,
                    "SELECT *, is_pair AND k < %d AS ok FROM (SELECT *, greatest(%s) AS k FROM (SELECT %s FROM "
                    "(SELECT %s FROM %s WHERE n != n_b OR balance != 0)))",
                    SC_DIFF_CHANGED, diff_join(d, &names), diff_join(d, &classes), diff_join(d, &sorted),
                    groups(d, rows));
}

/* Adds what diff_collect_cells expects of the columns that are equal in every pair. */
static const char *as_pairs(struct diff *d, const char *view) {
    struct texts values = {0};
    diff_add(d, &values, "*, e AS a_id");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        if (may_deviate(d, i))
            continue;
        diff_add(d, &values, diff_sql(d, "%d AS k%u, NULL AS b_c%u", SC_DIFF_EQUAL, i, i));
        if (!is_identifying(d, i))
            diff_add(d, &values, diff_sql(d, "NULL AS a_c%u", i));
    }
    return diff_sql(d, "(SELECT %s FROM %s)", diff_join(d, &values), view);
}

struct totals {
    uint64_t paired, left; /* pairs, and rows of both sides */
};

static struct sc_error *add_groups(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct totals *t = context;
    const uint64_t n = (uint64_t)diff_integer(&columns[2], row);
    if (!diff_integer(&columns[0], row)) {
        t->left += n + (uint64_t)diff_integer(&columns[3], row);
        return NULL;
    }
    if (n > d->result->pairs[SC_DIFF_EQUAL])
        return diff_inputs_changed();
    d->result->pairs[SC_DIFF_EQUAL] -= n;
    d->result->pairs[diff_integer(&columns[1], row) % SC_DIFF_CLASSES] += n;
    t->paired += n;
    return NULL;
}

struct sc_error *diff_pair_in_bulk(struct diff *d, const char *rows, const char **ret_rows) {
    const struct sc_diff_side_result *sides = d->result->sides;
    struct totals t = {0};
    const char *view;
    SC_TRY(diff_store(d, judged(d, rows), &view));
    SC_TRY(diff_query(d, diff_sql(d, "SELECT ok, k, sum(n), sum(n_b) FROM %s GROUP BY ok, k", view), add_groups, &t));
    if (!t.left && (!t.paired || sides[0].rows != sides[1].rows))
        return diff_inputs_changed();
    if (t.paired)
        SC_TRY(diff_collect_cells(d, as_pairs(d, view)));
    if (!t.left || t.left == sides[0].rows + sides[1].rows) {
        *ret_rows = t.left ? rows : NULL;
        diff_drop_views(d, d->n_views - 1);
        return NULL;
    }
    *ret_rows = diff_sql(d,
                         "(SELECT * EXCEPT (e, e2) FROM (SELECT *, %s AS e, %s AS e2 FROM %s) "
                         "LEFT SEMI JOIN (SELECT e, e2 FROM %s WHERE NOT ok) USING (e, e2))",
                         group_hash(d, 1), group_hash(d, 2), rows, view);
    return NULL;
}
