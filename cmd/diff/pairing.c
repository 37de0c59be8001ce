/* Chooses the rounds that pair the rows which have no equal one: first those that differ only by rounding or the order
 * in arrays, then those with the same key or, without one, those in which few columns have changed. */
#include "private.h"

#define TOLERANT_ROUNDS_MAX 16u
#define INFERRED_COLUMNS_MAX 8u
#define SAMPLED_CELLS (UINT64_C(1) << 21)

struct suspects {
    uint32_t v[INFERRED_COLUMNS_MAX], n;
};

static bool can_pair(const struct diff *d) {
    return d->result->sides[0].unpaired && d->result->sides[1].unpaired;
}

/* Many rows with several numbers crowd the line of a projection, and rounding scrambles their order on it. A grid keeps
 * them apart, but also separates some partners, so the two kinds of rounds alternate. */
static struct sc_error *pair_within_tolerance(struct diff *d) {
    struct texts provisional = {0};
    for (uint32_t i = 0, in_vain = 0; i < TOLERANT_ROUNDS_MAX && in_vain < 2 && can_pair(d); i++) {
        struct round r = {.variant = i, .has_grid = i % 2, .provisional = &provisional};
        SC_TRY(diff_run_round(d, &r));
        in_vain = r.paired ? 0 : in_vain + 1;
        if (!r.may_have_missed)
            break;
    }
    if (!provisional.n)
        return NULL;
    const char *pairs = diff_sql(d, "(%s)", diff_fold(d, &provisional, "UNION ALL", ""));
    if (can_pair(d))
        SC_TRY(diff_exchange_partners(d, &pairs));
    return diff_collect_cells(d, pairs);
}

static const char *column_hash(struct diff *d, uint32_t i) {
    const char *x = diff_sorted_name(d, i);
    return diff_sql(d, "xxhash64(%u, %s IS NULL, %s)", i, x,
                    diff_hash_arguments(d, &d->columns[i].shape, x, HASH_COARSE, 0));
}

static struct sc_error *add_suspect(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct suspects *s = context;
    const sc_i128 i = diff_integer(columns, row);
    if (s->n < INFERRED_COLUMNS_MAX && !d->result->columns[i].is_key)
        s->v[s->n++] = (uint32_t)i;
    return NULL;
}

/* The columns without which most rows have exactly one partner. The hash of a row without a column is that of the
 * whole row XOR the column's. A sample by that hash keeps both rows of a pair. */
static struct sc_error *find_suspects(struct diff *d, struct suspects *ret) {
    struct texts hashes = {0};
    for (uint32_t i = 0; i < d->n_columns; i++)
        diff_add(d, &hashes, column_hash(d, i));
    const uint64_t rows = d->result->sides[0].unpaired + d->result->sides[1].unpaired;
    const char *cells = diff_sql(d,
                                 "SELECT s, h, i, whole ^ own AS others FROM (SELECT s, h, hashes, aggregate(hashes, "
                                 "0L, (x, y) -> x ^ y) AS whole FROM (SELECT s, h, array(%s) AS hashes FROM %s)) "
                                 "LATERAL VIEW posexplode(hashes) AS i, own",
                                 diff_join(d, &hashes), d->rest);
    const char *matches = diff_sql(d,
                                   "SELECT i FROM (%s) WHERE others %% %" PRIu64 " = 0 GROUP BY i, others HAVING "
                                   "min(if(s = 0, h, NULL)) = max(if(s = 0, h, NULL)) AND "
                                   "min(if(s = 1, h, NULL)) = max(if(s = 1, h, NULL))",
                                   cells, rows / (SAMPLED_CELLS / d->n_columns + 1) + 1);
    return diff_query(d, diff_sql(d, "SELECT i FROM (%s) GROUP BY i ORDER BY count(*) DESC, i DESC", matches),
                      add_suspect, ret);
}

static struct sc_error *pair_by_all_but_one(struct diff *d, bool *is_free) {
    struct suspects suspects = {0};
    memset(is_free, 0, d->n_columns * sizeof *is_free);
    SC_TRY(find_suspects(d, &suspects));
    for (uint32_t i = 0; i < suspects.n && can_pair(d); i++) {
        is_free[suspects.v[i]] = true;
        SC_TRY(diff_run_round(d, &(struct round){.is_free = is_free, .needs_unique = true}));
        is_free[suspects.v[i]] = false;
    }
    return NULL;
}

static struct sc_error *mark_unbalanced(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    bool *is_free = context;
    for (uint32_t i = 0; i < d->n_columns; i++)
        is_free[i] = diff_integer(&columns[i], row) != 0;
    return NULL;
}

/* If no row is missing, the columns that have the same values on both sides serve as a key. They must be at least
 * half of all, or unrelated rows would pair up. */
static struct sc_error *pair_by_unchanged_columns(struct diff *d, bool *is_free) {
    struct texts sums = {0};
    uint32_t n_free = 0;
    if (!can_pair(d) || d->result->sides[0].unpaired != d->result->sides[1].unpaired)
        return NULL;
    for (uint32_t i = 0; i < d->n_columns; i++)
        diff_add(d, &sums, diff_sql(d, "sum(CAST((%s >> 1) * (1 - 2 * s) AS DECIMAL(20)))", column_hash(d, i)));
    SC_TRY(diff_query(d, diff_sql(d, "SELECT %s FROM %s", diff_join(d, &sums), d->rest), mark_unbalanced, is_free));
    for (uint32_t i = 0; i < d->n_columns; i++)
        n_free += is_free[i];
    if (!n_free || n_free > d->n_columns / 2)
        return NULL;
    return diff_run_round(d, &(struct round){.is_free = is_free, .needs_unique = true});
}

static struct sc_error *pair_without_key(struct diff *d, bool *is_free, bool has_reals) {
    if (d->n_columns < 2)
        return NULL;
    if (has_reals) /* a change too small for the coarse hash has no suspect */
        SC_TRY(diff_run_round(d, &(struct round){.allows_one = true, .needs_unique = true}));
    if (can_pair(d))
        SC_TRY(pair_by_all_but_one(d, is_free));
    return pair_by_unchanged_columns(d, is_free);
}

static struct sc_error *pair_by_key(struct diff *d, struct round *r, bool *is_free) {
    for (uint32_t i = 0; i < d->n_columns; i++)
        is_free[i] = !d->result->columns[i].is_key;
    r->is_free = is_free;
    return can_pair(d) ? diff_run_round(d, r) : NULL;
}

/* Rows that share their key with others go through the rounds for tables without one first. */
static struct sc_error *pair_with_key(struct diff *d, bool *is_free, bool is_tolerant) {
    struct round unique = {.needs_unique = true}, any = {0};
    SC_TRY(pair_by_key(d, &unique, is_free));
    if (!unique.may_have_missed)
        return NULL;
    if (is_tolerant)
        SC_TRY(pair_within_tolerance(d));
    if (can_pair(d))
        SC_TRY(pair_by_all_but_one(d, is_free));
    SC_TRY(pair_by_key(d, &unique, is_free));
    SC_TRY(pair_by_key(d, &any, is_free));
    d->result->ambiguous = any.paired;
    return NULL;
}

struct sc_error *diff_pair_rows(struct diff *d) {
    bool has_reals = false, has_arrays = false, *is_free = SC_NEW_N(&d->scratch, bool, d->n_columns);
    SC_TRY_ALLOC(is_free);
    for (uint32_t i = 0; i < d->n_columns; i++) {
        has_reals |= d->columns[i].shape.has_reals;
        has_arrays |= d->columns[i].shape.has_arrays;
    }
    if (d->options->n_keys)
        return pair_with_key(d, is_free, has_reals || has_arrays);
    if (has_reals || has_arrays)
        SC_TRY(pair_within_tolerance(d));
    return can_pair(d) ? pair_without_key(d, is_free, has_reals) : NULL;
}
