/* The steps of a comparison: checksums by bucket, then the rows that are not on both sides, then their pairing. */
#include "private.h"

#include "roles/common/value/datetime/zone.h"

#define BUCKETS 4096u
/* From one differing bucket in so many, reading the sides once more costs less than moving all their columns. */
#define BULK_SHARE 4u
#define COPIES_PER_ARRAY 4096u

/* Sums over A minus those over B. They wrap around. */
struct bucket {
    unsigned __int128 balance[3];
};

/* s and c<i> of both sides. */
static const char *both_sides(struct diff *d) {
    const char *selects[2];
    for (unsigned s = 0; s < 2; s++) {
        struct texts names = {0}, values = {0};
        for (uint32_t i = 0; i < d->schemas[s].n; i++)
            diff_add(d, &names, diff_sql(d, "x%u", i));
        diff_add(d, &values, s ? "1 AS s" : "0 AS s");
        for (uint32_t i = 0; i < d->n_columns; i++)
            diff_add(d, &values, diff_sql(d, "%s AS c%u", d->columns[i].of[s], i));
        selects[s] = diff_sql(d, "SELECT %s FROM %s %s", diff_join(d, &values), d->sources[s],
                              names.n ? diff_sql(d, "AS t(%s)", diff_join(d, &names)) : "");
    }
    return diff_sql(d, "(%s UNION ALL %s)", selects[0], selects[1]);
}

static const char *row_hash(struct diff *d, int seed) {
    return diff_row_hash(d, HASH_EXACT, seed);
}

static struct sc_error *add_bucket(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct bucket *buckets = context;
    const uint32_t group = (uint32_t)diff_integer(&columns[0], row), s = group % 2;
    d->result->sides[s].rows += (uint64_t)diff_integer(&columns[1], row);
    for (unsigned i = 0; i < 3; i++) {
        const unsigned __int128 sum = (unsigned __int128)diff_integer(&columns[1 + i], row);
        buckets[group / 2 % BUCKETS].balance[i] += s ? -sum : sum;
    }
    return NULL;
}

/* Counts the rows. *ret: the buckets whose rows differ. */
static struct sc_error *compare_checksums(struct diff *d, const char *rows, struct texts *ret) {
    struct bucket *buckets = SC_NEW_N(&d->scratch, struct bucket, BUCKETS);
    SC_TRY_ALLOC(buckets);
    SC_TRY(diff_query(d,
                      diff_sql(d,
                               "SELECT (h & %u) * 2 + s, count(*), sum(CAST(h AS DECIMAL(20))), "
                               "sum(CAST(h2 AS DECIMAL(20))) FROM (SELECT s, %s AS h, %s AS h2 FROM %s) "
                               "GROUP BY (h & %u) * 2 + s",
                               BUCKETS - 1, row_hash(d, 1), row_hash(d, 2), rows, BUCKETS - 1),
                      add_bucket, buckets));
    for (uint32_t i = 0; i < BUCKETS; i++)
        if (buckets[i].balance[0] || buckets[i].balance[1] || buckets[i].balance[2])
            diff_add(d, ret, diff_sql(d, "%u", i));
    return d->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *set_unpaired(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    (void)context;
    for (unsigned s = 0; s < 2; s++)
        d->result->sides[s].unpaired = (uint64_t)diff_integer(&columns[s], row);
    return NULL;
}

/* Equal rows cancel each other, and the surplus of a side stays with its number of copies, n. Two generators make the
 * copies, so that no array grows with the input. */
static struct sc_error *cancel_equal_rows(struct diff *d, const char *rows, const struct texts *buckets) {
    struct texts firsts = {0}, values = {0};
    const char *view;
    diff_add(d, &firsts, "h, sum(1 - 2 * s) AS n");
    diff_add(d, &values, "int(n < 0) AS s, h, abs(n) AS n");
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const char *name = diff_sql(d, "c%u", i);
        diff_add(d, &firsts, diff_sql(d, "first(%s) AS %s", name, name));
        diff_add(d, &values, name);
        if (d->columns[i].shape.has_arrays)
            diff_add(d, &values, diff_sql(d, "%s AS d%u", diff_sorted(d, &d->columns[i].shape, name), i));
    }
    rows = diff_sql(d, "(SELECT *, %s AS h FROM %s)", row_hash(d, 1), rows);
    if (buckets->n < BUCKETS)
        rows = diff_sql(d, "%s WHERE (h & %u) IN (%s)", rows, BUCKETS - 1, diff_join(d, buckets));
    const char *groups = diff_sql(d, "SELECT %s FROM (SELECT *, %s AS h2 FROM %s) GROUP BY h, h2",
                                  diff_join(d, &firsts), row_hash(d, 2), rows);
    SC_TRY(diff_store(d, diff_sql(d, "SELECT %s FROM (%s) WHERE n != 0", diff_join(d, &values), groups), &view));
    d->rest = diff_sql(d,
                       "(SELECT *, xxhash64(h, base + copy) AS id FROM %s "
                       "LATERAL VIEW explode(sequence(0L, n - 1, %uL)) AS base "
                       "LATERAL VIEW explode(sequence(1L, least(n - base, %uL))) AS copy)",
                       view, COPIES_PER_ARRAY, COPIES_PER_ARRAY);
    return diff_query(d, diff_sql(d, "SELECT sum(n * (1 - s)), sum(n * s) FROM %s", view), set_unpaired, NULL);
}

static struct sc_error *add_unpaired(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct sc_diff_side_result *side = context;
    struct sc_str *values = SC_NEW_N(d->result_arena, struct sc_str, d->n_columns);
    SC_TRY_ALLOC(values);
    for (uint32_t i = 0; i < d->n_columns; i++)
        SC_TRY(diff_value(d, &columns[i], row, &values[i]));
    if (side->n_examples < d->options->examples)
        side->examples[side->n_examples++] = values;
    return NULL;
}

static struct sc_error *fetch_unpaired(struct diff *d, unsigned s) {
    struct sc_diff_side_result *side = &d->result->sides[s];
    struct texts names = {0};
    if (!side->unpaired || !d->options->examples || !d->n_columns)
        return NULL;
    SC_TRY_ALLOC(side->examples = SC_NEW_N(d->result_arena, struct sc_str *, d->options->examples));
    for (uint32_t i = 0; i < d->n_columns; i++)
        diff_add(d, &names, diff_sql(d, "c%u", i));
    return diff_query(d,
                      diff_sql(d, "SELECT %s FROM %s WHERE s = %u ORDER BY id LIMIT %u", diff_join(d, &names), d->rest,
                               s, d->options->examples),
                      add_unpaired, side);
}

static struct sc_error *compare_rows(struct diff *d) {
    const struct sc_diff_side_result *a = &d->result->sides[0], *b = &d->result->sides[1];
    struct texts buckets = {0};
    const char *rows = both_sides(d);
    SC_TRY(compare_checksums(d, rows, &buckets));
    d->result->pairs[SC_DIFF_EQUAL] = a->rows;
    if (!buckets.n)
        return NULL;
    if (a->rows && b->rows && buckets.n * BULK_SHARE >= SC_MIN(a->rows, BUCKETS))
        SC_TRY(diff_pair_in_bulk(d, rows, &rows));
    if (!rows)
        return NULL;
    SC_TRY(cancel_equal_rows(d, rows, &buckets));
    if ((!a->unpaired && !b->unpaired) || a->unpaired > d->result->pairs[SC_DIFF_EQUAL] ||
        a->rows - a->unpaired != b->rows - b->unpaired)
        return diff_inputs_changed();
    d->result->pairs[SC_DIFF_EQUAL] -= a->unpaired;
    SC_TRY(diff_pair_rows(d));
    SC_TRY(fetch_unpaired(d, 0));
    return fetch_unpaired(d, 1);
}

static bool differs(const struct sc_diff_result *r, const struct sc_diff_options *o) {
    bool any = r->sides[0].unpaired || r->sides[1].unpaired || r->pairs[SC_DIFF_CHANGED];
    any |= o->counts_array_order && r->pairs[SC_DIFF_ARRAY_ORDER];
    for (const struct sc_diff_column *c = r->columns; c < r->columns + r->n_columns; c++)
        any |= o->counts_rounding && (c->cells[SC_DIFF_ROUNDING].count || c->max_absolute > 0);
    for (uint32_t i = 0; i < r->n_schema; i++)
        any |= o->counts_layout || (r->schema[i].kind != SC_DIFF_CASE && r->schema[i].kind != SC_DIFF_POSITION);
    return any;
}

static struct sc_error *compare(struct diff *d, const struct sc_diff_side sides[2]) {
    char warning[SC_WARNING_MAX_BYTES];
    sc_losses_take(d->options->losses, warning); /* that of an earlier comparison, which has failed */
    SC_TRY(sc_zone_load(&d->scratch, sc_str_c(sc_conf_str(sc_session_conf(d->session), SC_K_TIME_ZONE)), &d->zone));
    for (unsigned s = 0; s < 2; s++)
        SC_TRY(diff_open_side(d, s, &sides[s]));
    SC_TRY(diff_match_columns(d));
    SC_TRY(compare_rows(d));
    d->result->differs = differs(d->result, d->options);
    sc_losses_take(d->options->losses, warning);
    if (d->result->differs || (!d->loss && !*warning))
        return NULL;
    if (sc_str_ends(sc_str_c(warning), SC_STR(".")))
        warning[strlen(warning) - 1] = 0;
    return SC_ERR(INVALID_ARGUMENT, {"what", "No difference shows, but not all data was read as it is stored"},
                  {"reason", d->loss ? d->loss : warning});
}

struct sc_error *sc_diff_run(struct sc_session *session, struct sc_arena *a, const struct sc_diff_side sides[2],
                             const struct sc_diff_options *options, const struct sc_cancel *cancel,
                             struct sc_diff_result *ret) {
    struct diff d = {.session = session, .cancel = cancel, .options = options, .result_arena = a, .result = ret};
    *ret = (struct sc_diff_result){0};
    struct sc_error *e = compare(&d, sides);
    diff_drop_views(&d, 0);
    sc_arena_free(&d.scratch);
    return e;
}
