/* Exchanges partners. A round can pair two rows that are within the tolerance by chance, which leaves the true partners
 * of both without one. So a pair (a, b) is dissolved if a remaining row x of A is close to b, and a remaining row y of
 * B to a. In terms of bipartite matching, x, b, a, y is an augmenting path. */
#include "private.h"

/* At worst, each of them is compared with each pair. */
#define REMAINING_ROWS_MAX 256u

struct exchanges {
    int64_t taken[REMAINING_ROWS_MAX]; /* the ids of x and y */
    uint32_t n_taken;
    struct texts dissolved, partners;
};

static const char *cell_of(struct diff *d, const char *prefix) {
    struct texts arguments = {0};
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const char *x = diff_sql(d, "%s%s", prefix, diff_sorted_name(d, i));
        diff_add(d, &arguments, diff_hash_arguments(d, &d->columns[i].shape, x, HASH_COARSE, 0));
    }
    return diff_sql(d, "xxhash64(%s)", diff_join(d, &arguments));
}

static const char *is_close_to(struct diff *d, const char *prefix) {
    struct texts terms = {0};
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const char *x = diff_sorted_name(d, i);
        diff_add(d, &terms, diff_is_close(d, &d->columns[i].shape, x, diff_sql(d, "%s%s", prefix, x)));
    }
    return diff_fold(d, &terms, "AND", "true");
}

/* The ids of x, y, a and b, and the class of the pair. No pair comes twice. */
static const char *paths(struct diff *d, const char *pairs) {
    const char *by_pair =
        diff_sql(d,
                 "SELECT /*+ BROADCAST(r) */ a_id, b_id, k, min(if(s = 0, id, NULL)) AS x, min(if(s = 1, id, NULL)) AS "
                 "y FROM %s JOIN %s AS r ON %s = %s WHERE ok AND if(s = 0, %s, %s) GROUP BY a_id, b_id, k",
                 pairs, d->rest, cell_of(d, "a_"), cell_of(d, ""), is_close_to(d, "b_"), is_close_to(d, "a_"));
    return diff_sql(d,
                    "SELECT x, y, min(a_id), min_by(b_id, a_id), k FROM (%s) WHERE x IS NOT NULL AND y IS NOT NULL "
                    "GROUP BY x, y, k ORDER BY x, y, k",
                    by_pair);
}

static struct sc_error *add_path(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct exchanges *e = context;
    const int64_t x = (int64_t)diff_integer(&columns[0], row), y = (int64_t)diff_integer(&columns[1], row);
    const int64_t a = (int64_t)diff_integer(&columns[2], row), b = (int64_t)diff_integer(&columns[3], row);
    for (uint32_t i = 0; i < e->n_taken; i++)
        if (e->taken[i] == x || e->taken[i] == y)
            return NULL;
    if (e->n_taken == REMAINING_ROWS_MAX)
        return diff_inputs_changed();
    e->taken[e->n_taken++] = x;
    e->taken[e->n_taken++] = y;
    diff_add(d, &e->dissolved, diff_sql(d, "%" PRId64 "L", a));
    diff_add(d, &e->partners, diff_sql(d, "%" PRId64 "L, %" PRId64 "L, %" PRId64 "L, %" PRId64 "L", x, b, a, y));
    d->result->pairs[diff_integer(&columns[4], row) % SC_DIFF_CLASSES]--;
    d->result->sides[0].unpaired++;
    d->result->sides[1].unpaired++;
    return NULL;
}

struct sc_error *diff_exchange_partners(struct diff *d, const char **pairs) {
    struct exchanges e = {0};
    if (d->result->sides[0].unpaired + d->result->sides[1].unpaired > REMAINING_ROWS_MAX)
        return NULL;
    SC_TRY(diff_query(d, paths(d, *pairs), add_path, &e));
    if (!e.n_taken)
        return NULL;
    const char *is_dissolved = diff_sql(d, "a_id IN (%s)", diff_join(d, &e.dissolved));
    d->rest =
        diff_sql(d, "(%s UNION ALL %s)", d->rest, diff_rows_of(d, *pairs, diff_sql(d, "ok AND %s", is_dissolved)));
    *pairs = diff_sql(d, "(SELECT * FROM %s WHERE NOT %s)", *pairs, is_dissolved);
    return diff_run_round(d, &(struct round){.partners = diff_sql(d, "map(%s)", diff_join(d, &e.partners))});
}
