#include "leaders.h"

#include "roles/executor/operators/aggregate/codes.h"
#include "roles/executor/operators/hash/groups.h"

#define MOST_MAX 128u                  /* words of a partition are kept in order by moving them */
#define CACHED_BYTES ((size_t)4 << 20) /* a larger table has to refuse some of the rows, */
#define LARGE_BYTES ((size_t)16 << 20) /* and one of this size half of them */
#define TRIAL_ROWS 65536u              /* over which that is measured */
#define RUNS_RETRY_BATCHES 32u

struct best { /* the tail of a partition's row */
    uint64_t n;
    uint64_t words[]; /* ascending */
};

struct sc_leaders {
    struct sc_sort *op;
    struct sc_sort_form order; /* of the first ORDER BY key alone */
    struct sc_groups table;    /* without a layout: dropped */
    struct sc_vec *keys;       /* fitted: the partition's, then the order's first */
    void **key_buffers;
    struct sc_arena *key_heap;
    uint64_t *words;
    int64_t *narrowed;
    unsigned char **rows;
    uint32_t *sel, *heads, *run;
    struct best *run_best;
    uint32_t no_runs;      /* batches for which it is not worth looking for runs */
    uint64_t seen, passed; /* rows of this trial */
};

static struct sc_error *allocate_scratch(struct sc_leaders *l, struct sc_arena *mem) {
    uint32_t cap = l->op->node.exec->cap_rows, n_keys = l->op->first.n_partition + 1;
    SC_TRY_ALLOC(l->keys = SC_NEW_N(mem, struct sc_vec, n_keys));
    SC_TRY_ALLOC(l->key_buffers = SC_NEW_N(mem, void *, n_keys));
    for (uint32_t k = 0; k < n_keys; k++)
        SC_TRY_ALLOC(l->key_buffers[k] = sc_arena_alloc(mem, (size_t)cap * sizeof(sc_i128)));
    SC_TRY_ALLOC(l->key_heap = sc_arena_child(mem));
    SC_TRY_ALLOC(l->words = SC_NEW_N(mem, uint64_t, cap));
    SC_TRY_ALLOC(l->narrowed = SC_NEW_N(mem, int64_t, cap));
    SC_TRY_ALLOC(l->rows = SC_NEW_N(mem, unsigned char *, cap));
    SC_TRY_ALLOC(l->sel = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(l->heads = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(l->run = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(l->run_best = sc_arena_alloc(mem, sizeof(struct best) + MOST_MAX * sizeof(uint64_t)));
    return NULL;
}

struct sc_error *sc_leaders_new(struct sc_sort *op, struct sc_arena *mem, struct sc_leaders **ret) {
    static const uint64_t no_words = 0;
    const bool has_null = true;
    const uint32_t n_partition = op->first.n_partition, any_length = UINT32_MAX;
    const struct sc_layout *layout;
    *ret = NULL;
    if (!op->first.most || op->first.most > MOST_MAX || op->n_keys == n_partition)
        return NULL;
    struct sc_leaders *l = *ret = SC_NEW(mem, struct sc_leaders);
    const struct sc_type **types = SC_NEW_N(mem, const struct sc_type *, n_partition + 1);
    SC_TRY_ALLOC(l);
    SC_TRY_ALLOC(types);
    l->op = op;
    for (uint32_t k = 0; k < n_partition; k++)
        types[k] = op->layout->cols[k].type;
    uint32_t tail = (uint32_t)(sizeof(struct best) + op->first.most * sizeof(uint64_t));
    SC_TRY(allocate_scratch(l, mem));
    SC_TRY(sc_sort_form_new(mem, op->layout, op->keys + n_partition, 1, &has_null, &any_length, &l->order));
    SC_TRY(sc_layout_new(mem, types, NULL, n_partition, sizeof(uint64_t), tail, &layout));
    return sc_groups_init(&l->table, layout, n_partition, &no_words, sizeof no_words, &op->node.mem);
}

void sc_leaders_free(struct sc_leaders *l) {
    if (l)
        sc_groups_free(&l->table);
}

/* False when the word is behind `most` others. With `dense`, equal ones count once. */
static inline bool admit(struct best *b, uint64_t word, uint64_t most, bool dense) {
    if (b->n == most && word >= b->words[most - 1])
        return word == b->words[most - 1];
    uint64_t at = b->n;
    while (at && b->words[at - 1] > word)
        at--;
    if (dense && at && b->words[at - 1] == word)
        return true;
    b->n += b->n < most;
    for (uint64_t i = b->n - 1; i > at; i--)
        b->words[i] = b->words[i - 1];
    b->words[at] = word;
    return true;
}

/* The first bytes of wide decimals are all alike, so their words are made of the values clamped to 64 bits. */
static void narrow(struct sc_leaders *l, struct sc_vec *key, const uint32_t *sel, uint32_t n) {
    const sc_i128 *values = sc_vec_values(key);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        sc_i128 x = sc_vec_is_null(key, row) ? 0 : values[sc_vec_index(key, row)];
        l->narrowed[key->form == SC_CONST ? 0 : row] = (int64_t)SC_MIN(SC_MAX(x, INT64_MIN), INT64_MAX);
    }
    key->form = key->form == SC_CONST ? SC_CONST : SC_FLAT;
    key->phys = SC_P_I64;
    key->data = l->narrowed;
}

/* Storing such a row costs many look-ups, so that refusing even a few pays. */
static bool has_nested_columns(const struct sc_layout *layout) {
    for (uint32_t c = 0; c < layout->n; c++)
        if (sc_rowcol_packed(&layout->cols[c]))
            return true;
    return false;
}

static bool still_pays(struct sc_leaders *l) {
    const struct sc_exec *x = l->op->node.exec;
    const size_t bytes = sc_rows_bytes(&l->table.rows), most_bytes = sc_mem_share(x->pool) / x->width / 8;
    if (bytes > most_bytes)
        return false;
    if (l->seen < TRIAL_ROWS)
        return true;
    const uint64_t wanted = bytes <= CACHED_BYTES ? 0 : l->seen * SC_MIN(bytes, LARGE_BYTES) / LARGE_BYTES / 2;
    const bool pays = has_nested_columns(l->op->layout) || l->seen - l->passed >= wanted;
    l->seen = l->passed = 0;
    return pays;
}

static struct sc_error *fit_keys(struct sc_leaders *l, const struct sc_vec *keys, const uint32_t *sel, uint32_t n) {
    uint32_t n_partition = l->op->first.n_partition;
    sc_arena_reset(l->key_heap);
    for (uint32_t k = 0; k <= n_partition; k++)
        SC_TRY(sc_vec_fit(&keys[k], sel, n, k < n_partition, l->key_buffers[k], l->key_heap, &l->keys[k]));
    if (l->op->layout->cols[n_partition].phys == SC_P_I128)
        narrow(l, &l->keys[n_partition], sel, n);
    sc_sort_first_words(&l->order, &l->keys[n_partition], sel, n, l->words);
    return NULL;
}

/* Where the rows of a partition follow each other, as in a table stored by its key, the best of each run need no table.
 * Returns how many rows are left in l->sel and l->words. */
static uint32_t filter_runs(struct sc_leaders *l, uint32_t n) {
    const struct sc_sort_first *first = &l->op->first;
    uint32_t passed = 0;
    if (l->no_runs) {
        l->no_runs--;
        return n;
    }
    if (sc_key_runs(l->keys, first->n_partition, l->sel, n, l->heads, l->run) > n / 4 * 3) {
        l->no_runs = RUNS_RETRY_BATCHES;
        return n;
    }
    for (uint32_t from = 0, end = 0; from < n; from = end) {
        for (l->run_best->n = 0; end < n && l->run[end] == l->run[from]; end++)
            admit(l->run_best, l->words[end], first->most, first->fn == SC_F_DENSE_RANK);
        uint64_t bound = l->run_best->words[l->run_best->n - 1];
        for (uint32_t i = from; i < end; i++) {
            uint64_t word = l->words[passed] = l->words[i];
            l->sel[passed] = l->sel[i];
            passed += word <= bound;
        }
    }
    return passed;
}

static struct sc_error *filter_by_table(struct sc_leaders *l, uint32_t *n) {
    const struct sc_sort_first *first = &l->op->first;
    const uint32_t count = *n, tail = l->table.rows.layout->tail;
    const uint64_t most = first->most;
    const bool dense = first->fn == SC_F_DENSE_RANK;
    uint32_t found, passed = 0;
    SC_TRY(sc_groups_find(&l->table, l->keys, NULL, l->sel, count, l->rows, &found));
    for (uint32_t i = 0; i < count; i++) {
        l->sel[passed] = l->sel[i];
        passed += i >= found || admit((void *)(l->rows[i] + tail), l->words[i], most, dense);
    }
    *n = passed;
    l->seen += count;
    l->passed += passed;
    if (found < count || !still_pays(l))
        sc_groups_free(&l->table);
    return NULL;
}

struct sc_error *sc_leaders_filter(struct sc_leaders *l, const struct sc_vec *keys, const uint32_t **sel, uint32_t *n) {
    if (!l->table.rows.layout && l->no_runs) {
        l->no_runs--;
        return NULL;
    }
    SC_TRY(fit_keys(l, keys, *sel, *n));
    for (uint32_t i = 0; i < *n; i++)
        l->sel[i] = *sel ? (*sel)[i] : i;
    *sel = l->sel;
    *n = filter_runs(l, *n);
    return l->table.rows.layout ? filter_by_table(l, n) : NULL;
}
