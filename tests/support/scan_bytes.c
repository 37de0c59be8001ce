#include "tests/support/scan_bytes.h"

#include "tests/support/memory_file.h"

#define MAX_ROWS 100000u /* a few bytes may stand for billions of rows */

/* The bytes of a value, and of those in it, summed up so that the sanitizers see them read. */
static uint64_t sum_of(const struct sc_vec *v, uint32_t row) {
    uint64_t sum = 0;
    if (sc_vec_is_null(v, row)) return 0;
    uint32_t at = sc_vec_index(v, row), size = sc_phys_size((enum sc_phys)v->phys);
    if (v->phys == SC_P_STRUCT) {
        for (uint32_t i = 0; i < v->n_child; i++) sum += sum_of(&v->child[i], at);
        return sum;
    }
    const unsigned char *p = (const unsigned char *)sc_vec_values(v) + (size_t)at * size;
    if (v->phys == SC_P_LIST) {
        const struct sc_listv *l = (const struct sc_listv *)(const void *)p;
        for (uint32_t i = 0; i < v->n_child; i++)
            for (uint32_t k = 0; k < l->n; k++) sum += sum_of(&v->child[i], l->off + k);
        return sum;
    }
    struct sc_str s = v->phys == SC_P_STR ? sc_strv_str((const struct sc_strv *)(const void *)p) : (struct sc_str){(const char *)p, size};
    for (size_t k = 0; k < s.n; k++) sum += (unsigned char)s.p[k];
    return sum;
}

static void touch(const struct sc_batch *b) {
    uint64_t sum = 0;
    for (uint32_t c = 0; c < b->n_cols; c++)
        for (uint32_t i = 0; i < sc_batch_count(b); i++) sum += sum_of(&b->cols[c], sc_batch_row(b, i));
    __asm__ volatile("" : : "r"(sum)); /* the compiler must not leave the reading out */
}

static uint64_t scan(const struct sc_format *f, const struct sc_scan *s, const struct sc_reader_env *env) {
    struct sc_scan_reader *r = NULL;
    struct sc_batch *b;
    struct sc_error *e = NULL;
    uint64_t rows = 0;
    for (uint32_t i = 0; i < s->n_splits && !e && rows < MAX_ROWS; i++) {
        e = r ? f->reopen(r, &s->splits[i]) : f->open(s, &s->splits[i], env, &r);
        while (!e && rows < MAX_ROWS && !(e = f->next(r, &b)) && b) {
            touch(b);
            rows += sc_batch_count(b);
        }
    }
    if (r) f->close(r);
    sc_error_free(e);
    return rows;
}

/* Most rows pass, then few do: the two ways in which readers gather what is left. */
static void scan_filtered(struct sc_arena *a, const struct sc_format *f, struct sc_scan *s, const struct sc_reader_env *env) {
    const struct sc_type *t = s->table.fields[0].type;
    const struct sc_expr *col = sc_expr_column(a, 0, t, true, SC_STR("")), *filter;
    s->filters = &filter;
    s->n_filters = 1;
    for (int i = 0; i < 2; i++) {
        filter = sc_expr_call(a, i ? SC_F_IS_NULL : SC_F_IS_NOT_NULL, sc_type_of(SC_T_BOOLEAN), &col, 1);
        if (filter) scan(f, s, env);
    }
}

uint64_t sc_scan_bytes(struct sc_str format, struct sc_str path, const void *bytes, size_t n, const struct sc_option *options, uint32_t n_options) {
    return sc_scan_bytes_detected(format, path, bytes, n, options, n_options, (struct sc_detected){0});
}

uint64_t sc_scan_bytes_detected(struct sc_str format, struct sc_str path, const void *bytes, size_t n,
                                const struct sc_option *options, uint32_t n_options, struct sc_detected detected) {
    struct sc_arena a = {0};
    struct sc_memory_file m;
    const struct sc_format *f = sc_format_find(format);
    struct sc_reader_env env = {.storage = sc_memory_file(&m, bytes, n), .batch_rows = 64, .detected = detected};
    struct sc_file_info file = {.path = path, .size = n};
    struct sc_file_facts facts;
    uint64_t rows = 0;
    struct sc_error *e = f->inspect(&a, &env, &file, options, n_options, &facts);
    if (!e) {
        struct sc_scan s = {.options = (struct sc_option *)(uintptr_t)options, .n_options = n_options, .table = facts.schema, .splits = facts.splits,
                            .n_splits = facts.n_splits, .hints.detected = detected};
        rows = scan(f, &s, &env);
        if (s.table.n) scan_filtered(&a, f, &s, &env);
        for (uint32_t i = 0; i < s.table.n && s.table.n > 1; i++) { /* columns by themselves: an error in one hides the others */
            struct sc_scan one = s;
            uint32_t at = i;
            one.table = (struct sc_schema){1, &s.table.fields[i]};
            one.columns = &at;
            one.n_filters = 0;
            scan(f, &one, &env);
        }
    }
    sc_error_free(e);
    sc_arena_free(&a);
    return rows;
}

uint64_t sc_scan_bytes_as(struct sc_str format, const struct sc_schema *schema, const void *bytes, size_t n,
                          struct sc_option *options, uint32_t n_options) {
    return sc_scan_bytes_as_detected(format, schema, bytes, n, options, n_options, (struct sc_detected){0});
}

uint64_t sc_scan_bytes_as_detected(struct sc_str format, const struct sc_schema *schema, const void *bytes, size_t n,
                                   struct sc_option *options, uint32_t n_options, struct sc_detected detected) {
    struct sc_memory_file m;
    struct sc_reader_env env = {.storage = sc_memory_file(&m, bytes, n), .batch_rows = 64};
    struct sc_split split = {.path = SC_STR("file"), .len = n, .file_size = n};
    struct sc_scan s = {.options = options, .n_options = n_options, .table = *schema, .splits = &split, .n_splits = 1,
                        .hints.detected = detected};
    return scan(sc_format_find(format), &s, &env);
}
