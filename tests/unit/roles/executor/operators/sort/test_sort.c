/* Sort, top-N and limit: the order is the same whatever the width, batch size and memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/common/formats/format.h"
#include "roles/common/storage/storage.h"
#include "tests/support/run_plan.h"

struct key {
    uint32_t col;
    bool desc, nulls_last;
};

static const struct key *sort_keys;
static uint32_t sort_n, sort_width;

static int by_keys(const void *a, const void *b) {
    const int64_t *x = a, *y = b;
    for (uint32_t k = 0; k < sort_n; k++) {
        const struct key *key = &sort_keys[k];
        int64_t v = x[key->col], w = y[key->col];
        if (v == w) continue;
        if (v == NIL || w == NIL) return (v == NIL) == key->nulls_last ? 1 : -1;
        return (v > w) == key->desc ? -1 : 1;
    }
    return x[sort_width] < y[sort_width] ? -1 : 1; /* stable */
}

static struct xp_table naive(struct sc_arena *a, const struct xp_table *t, const struct key *keys, uint32_t n, uint64_t limit, uint64_t offset) {
    uint32_t w = t->n_cols;
    int64_t *v = SC_NEW_N(a, int64_t, t->n * (w + 1));
    for (uint64_t i = 0; i < t->n; i++) {
        memcpy(v + i * (w + 1), xp_cell(t, i, 0), w * sizeof *v);
        v[i * (w + 1) + w] = (int64_t)i;
    }
    sort_keys = keys;
    sort_n = n;
    sort_width = w;
    if (t->n && n) qsort(v, t->n, (w + 1) * sizeof *v, by_keys);
    struct xp_table out = xp_table_new(a, w, t->types, offset < t->n ? SC_MIN(limit, t->n - offset) : 0);
    for (uint64_t i = 0; i < out.n; i++) memcpy(xp_cell(&out, i, 0), v + (i + offset) * (w + 1), w * sizeof *v);
    return out;
}

static struct sc_plan *plan_sort(struct sc_arena *a, enum sc_op op, struct sc_plan *in, const struct key *keys, uint32_t n, uint64_t limit, uint64_t offset) {
    struct sc_plan *p = xp_plan_new(a, op, 1, &in);
    xp_plan_out_of(a, p, in, NULL);
    if (op == SC_OP_LIMIT) {
        p->limit.limit = limit;
        p->limit.offset = offset;
        return p;
    }
    p->sort.n_keys = n;
    p->sort.keys = SC_NEW_N(a, struct sc_sort_key, n);
    p->sort.limit = limit;
    p->sort.offset = offset;
    for (uint32_t k = 0; k < n; k++) p->sort.keys[k] = (struct sc_sort_key){xp_col(a, in, keys[k].col), keys[k].desc, keys[k].nulls_last};
    return p;
}

static void check(const struct xp_table *t, enum sc_op op, const struct key *keys, uint32_t n, uint64_t limit, uint64_t offset, uint32_t parts) {
    struct sc_arena a = {0};
    struct xp_table want = naive(&a, t, keys, n, limit, offset);
    for (uint32_t h = 0; h < xp_n_hows; h++) {
        struct xp_table got = xp_must_run(&a, plan_sort(&a, op, xp_plan_table(&a, t, parts), keys, n, limit, offset), &xp_hows[h]);
        char what[200];
        snprintf(what, sizeof what, "operator %d, %u keys, first column %u%s%s, limit %" PRIu64 " offset %" PRIu64 ", width %u, batches of %u, %zu bytes", (int)op,
                 n, n ? keys[0].col : 0, n && keys[0].desc ? " desc" : "", n && keys[0].nulls_last ? " nulls last" : "", limit, offset, xp_hows[h].width,
                 xp_hows[h].batch_rows, xp_hows[h].memory);
        xp_check_tables(&got, &want, true, what);
    }
    sc_arena_free(&a);
}

static const enum sc_type_id types[] = {SC_T_INT, SC_T_STRING, SC_T_DOUBLE, SC_T_LONG, SC_T_SHORT};

static void any_keys_in_any_direction_and_stable(void **s) {
    (void)s;
    struct sc_rand rand;
    sc_rand_seed(&rand, 1);
    for (uint32_t round = 0; round < 60; round++) {
        struct sc_arena a = {0};
        struct xp_table t = xp_table_random(&a, &rand, 5, types, sc_rand_below(&rand, 600), 3 + round * 4, round % 3 ? 7 : 0);
        for (uint64_t i = 0; i < t.n; i++)
            for (uint32_t c = 0; c < 5; c += 2) /* numbers of either sign; text stays as it sorts */
                if (*xp_cell(&t, i, c) != NIL) *xp_cell(&t, i, c) -= 5;
        struct key keys[3];
        uint32_t n = 1 + round % 3;
        for (uint32_t k = 0; k < n; k++) keys[k] = (struct key){(round / 3 + k * 2) % 5, sc_rand_below(&rand, 2), sc_rand_below(&rand, 2)};
        uint64_t limit = sc_rand_below(&rand, 100), offset = sc_rand_below(&rand, 3) ? 0 : sc_rand_below(&rand, 300);
        check(&t, SC_OP_SORT, keys, n, UINT64_MAX, 0, 1 + round % 7);
        check(&t, SC_OP_TOPN, keys, n, limit, offset, 1 + round % 7);
        check(&t, SC_OP_LIMIT, NULL, 0, limit, offset, 1 + round % 7);
        sc_arena_free(&a);
    }
}

/* Enough rows for several ranges of the order, for runs on disk, and for TOPN to throw rows away. */
static void many_rows(void **s) {
    (void)s;
    static const struct xp_how how[] = {{1, 2048, 0, NULL}, {4, 2048, 0, NULL}, {1, 2048, 2 << 20, NULL}, {3, 1000, 2 << 20, NULL}};
    static const struct key keys[] = {{3, false, false}, {1, true, true}};
    struct sc_arena a = {0};
    struct sc_rand rand;
    sc_rand_seed(&rand, 2);
    struct xp_table t = xp_table_random(&a, &rand, 5, types, 300000, 30000, 50);
    struct sc_plan *in = xp_plan_table(&a, &t, 5);
    for (uint32_t h = 0; h < SC_COUNTOF(how); h++) {
        static const struct { enum sc_op op; uint64_t limit, offset; } all[] = {{SC_OP_SORT, UINT64_MAX, 0}, {SC_OP_TOPN, 10, 3}, {SC_OP_TOPN, 5000, 0}, {SC_OP_TOPN, 100000, 777}};
        for (uint32_t i = 0; i < SC_COUNTOF(all); i++) {
            struct xp_table want = naive(&a, &t, keys, 2, all[i].limit, all[i].offset);
            struct xp_table got = xp_must_run(&a, plan_sort(&a, all[i].op, in, keys, 2, all[i].limit, all[i].offset), &how[h]);
            xp_check_tables(&got, &want, true, "many rows");
        }
    }
    sc_arena_free(&a);
}

/* The numbers from 0 in a file, the first or last few of them wanted: once enough are seen, the scan gives no others that cannot be
 * among them. */
static void scans_leave_out_what_cannot_be_among_the_first(void **s) {
    (void)s;
    enum { ROWS = 60000 };
    static const enum sc_type_id one[] = {SC_T_LONG};
    char path[] = "/tmp/sparkc-test-XXXXXX";
    struct sc_arena a = {0};
    FILE *f = fdopen(mkstemp(path), "w");
    assert_non_null(f);
    struct xp_table all = xp_table_new(&a, 1, one, ROWS);
    for (int64_t i = 0; i < ROWS; i++) {
        all.v[i] = i;
        fprintf(f, "%" PRId64 "\n", i);
    }
    fclose(f);
    const struct sc_storage *st = sc_storage_local();
    struct sc_file_info *file;
    size_t n_files;
    struct sc_file_facts facts;
    xp_check_ok(st->list(st->self, &a, sc_str_c(path), &file, &n_files));
    xp_check_ok(sc_format_find(SC_STR("csv"))->inspect(&a, &(struct sc_reader_env){.storage = st, .time_zone = "UTC"}, file, NULL, 0, &facts));
    struct sc_plan *scan = xp_plan_new(&a, SC_OP_SCAN, 0, NULL);
    const struct sc_type *type = sc_type_of(SC_T_LONG);
    xp_plan_out(&a, scan, 1, &type);
    scan->id = 1;
    static uint32_t ordinal = 0;
    scan->scan = (struct sc_scan){.format = SC_STR("csv"), .table = scan->out, .columns = &ordinal, .splits = facts.splits, .n_splits = facts.n_splits};
    scan->out.fields[0].name = facts.schema.fields[0].name;
    for (int desc = 0; desc < 2; desc++) {
        struct key key = {0, desc, false};
        struct sc_op_metrics figures[XP_FIGURES] = {0};
        struct xp_table got = xp_must_run(&a, plan_sort(&a, SC_OP_TOPN, scan, &key, 1, 5, 2), &(struct xp_how){1, 2048, 0, figures});
        struct xp_table want = naive(&a, &all, &key, 1, 5, 2);
        xp_check_tables(&got, &want, true, desc ? "last" : "first");
        if (desc) assert_int_equal(figures[1].rows, ROWS); /* each is better than those before */
        else assert_in_range(figures[1].rows, 7, 12000);
    }
    assert_int_equal(remove(path), 0);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_keys_in_any_direction_and_stable),
        cmocka_unit_test(many_rows),
        cmocka_unit_test(scans_leave_out_what_cannot_be_among_the_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
