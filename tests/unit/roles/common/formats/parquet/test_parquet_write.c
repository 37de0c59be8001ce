/* What the Parquet writer makes, its reader gives back: random types, options and batches; lists as old writers had them; parts by themselves.
 * Other programs read such files in tests/peers/test_parquet_write.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "roles/common/formats/parquet/meta/bloom.h"
#include "roles/common/formats/parquet/codec/encodings.h"
#include "roles/common/formats/parquet/write/footer.h"
#include "roles/common/formats/parquet/codec/pack.h"
#include "roles/common/formats/parquet/codec/runs.h"
#include "roles/common/formats/parquet/codec/snappy.h"
#include "tests/support/memory_file.h"
#include "tests/support/nested.h"
#include "tests/support/vectors.h"

/* ---- files in memory ---- */

static struct sc_error *put_bytes(void *self, struct sc_sink *s, const void *p, size_t n) {
    (void)self;
    sc_put_bytes((struct sc_buf *)(void *)s, p, n);
    return NULL;
}

static const struct sc_storage to_memory = {.write = put_bytes};

static void ok(struct sc_error *e) {
    char text[500] = "";
    if (e) sc_error_message(e, text, sizeof text);
    assert_string_equal(text, "");
}

/* All rows of the file, one batch. */
static struct sc_batch read_all(struct sc_arena *a, const struct sc_buf *file, const struct sc_schema *want, struct sc_reader_env *env) {
    const struct sc_format *f = sc_format_find(SC_STR("parquet"));
    struct sc_file_info info = {.path = SC_STR("x"), .size = file->n};
    struct sc_file_facts facts;
    struct sc_memory_file m;
    struct sc_scan_reader *r = NULL;
    env->storage = sc_memory_file(&m, file->p, file->n);
    ok(f->inspect(a, env, &info, NULL, 0, &facts));
    struct sc_scan scan = {.table = want ? *want : facts.schema, .splits = facts.splits, .n_splits = facts.n_splits};
    struct sc_batch out = {.n_cols = scan.table.n};
    struct sc_build *b = SC_NEW_N(a, struct sc_build, scan.table.n);
    for (uint32_t c = 0; c < scan.table.n; c++) ok(sc_build_init(&b[c], a, scan.table.fields[c].type));
    for (uint32_t i = 0; i < facts.n_splits; i++) {
        ok(r ? f->reopen(r, &facts.splits[i]) : f->open(&scan, &facts.splits[i], env, &r));
        for (struct sc_batch *part;;) {
            ok(f->next(r, &part));
            if (!part) break;
            struct sc_batch *copy = SC_NEW(a, struct sc_batch);
            ok(sc_batch_copy(a, part, copy));
            for (uint32_t k = 0; k < copy->rows; k++)
                for (uint32_t c = 0; c < scan.table.n; c++) sc_build_copy(&b[c], &copy->cols[c], k);
            out.rows += copy->rows;
        }
    }
    if (r) f->close(r);
    assert_int_equal(out.rows, facts.rows);
    out.cols = SC_NEW_N(a, struct sc_vec, scan.table.n);
    for (uint32_t c = 0; c < scan.table.n; c++) ok(sc_build_end(&b[c], &out.cols[c]));
    return out;
}

/* ---- round trips ---- */

/* The first four are those that sc_test_nested makes. */
static const struct sc_type *random_type(struct sc_arena *a, struct sc_rand *r, unsigned depth, bool inner) {
    static const uint8_t leaves[] = {SC_T_INT, SC_T_LONG, SC_T_DOUBLE, SC_T_STRING, SC_T_BOOLEAN, SC_T_BYTE, SC_T_SHORT, SC_T_FLOAT, SC_T_BINARY, SC_T_DATE, SC_T_TIMESTAMP_NTZ};
    unsigned kind = depth ? (unsigned)sc_rand_below(r, 5) : 4;
    if (kind >= 3) return sc_type_of((enum sc_type_id)leaves[sc_rand_below(r, inner ? 4 : SC_COUNTOF(leaves))]);
    struct sc_type *t = SC_NEW(a, struct sc_type);
    *t = (struct sc_type){.id = kind == 0 ? SC_T_ARRAY : kind == 1 ? SC_T_MAP : SC_T_STRUCT, .n_fields = kind == 2 ? 1 + (uint32_t)sc_rand_below(r, 3) : kind + 1};
    struct sc_field *f = SC_NEW_N(a, struct sc_field, t->n_fields);
    static const char *const names[] = {"x", "y", "z"};
    for (uint32_t i = 0; i < t->n_fields; i++) {
        f[i] = (struct sc_field){sc_str_c(kind == 0 ? "element" : kind == 1 ? i ? "value" : "key" : names[i]), NULL, !(kind == 1 && i == 0)};
        f[i].type = kind == 1 && !i ? sc_type_of(SC_T_STRING) : random_type(a, r, depth - 1, true);
    }
    t->fields = f;
    return t;
}

static uint32_t write_random(struct sc_arena *a, struct sc_rand *r, const struct sc_schema *s, struct sc_buf *file, struct sc_batch *parts, uint32_t n_parts) {
    static const char *const codecs[] = {"none", "snappy", "zstd", "lz4_raw", "lz4", "gzip"};
    const struct sc_option o[] = {{SC_STR("compression"), sc_str_c(codecs[sc_rand_below(r, SC_COUNTOF(codecs))])},
                                  {SC_STR("parquet.writer.version"), sc_rand_below(r, 2) ? SC_STR("v1") : SC_STR("v2")},
                                  {SC_STR("parquet.enable.dictionary"), sc_rand_below(r, 3) ? SC_STR("true") : SC_STR("false")},
                                  {SC_STR("parquet.page.row.count.limit"), sc_rand_below(r, 2) ? SC_STR("20000") : SC_STR("90")},
                                  {SC_STR("parquet.block.size"), sc_rand_below(r, 2) ? SC_STR("128m") : SC_STR("9000")},
                                  {SC_STR("parquet.bloom.filter.enabled"), sc_rand_below(r, 2) ? SC_STR("true") : SC_STR("false")}};
    const struct sc_format *f = sc_format_find(SC_STR("parquet"));
    struct sc_writer_env env = {.storage = &to_memory};
    struct sc_file_writer *w;
    struct sc_written done;
    uint32_t rows = 0;
    ok(f->create(&env, s, o, SC_COUNTOF(o), (struct sc_sink *)(void *)file, &w));
    for (uint32_t i = 0; i < n_parts; i++) {
        struct sc_batch *b = &parts[i];
        *b = (struct sc_batch){.rows = 1 + (uint32_t)sc_rand_below(r, 700), .n_cols = s->n, .cols = SC_NEW_N(a, struct sc_vec, s->n)};
        unsigned nulls = (unsigned)sc_rand_below(r, 3) * 20;
        for (uint32_t c = 0; c < s->n; c++)
            b->cols[c] = s->fields[c].type->n_fields ? sc_test_nested(a, r, s->fields[c].type, b->rows, nulls)
                                                     : sc_test_vec(a, r, s->fields[c].type, b->rows, (enum sc_form)sc_rand_below(r, 3), nulls);
        if (sc_rand_below(r, 2)) b->sel = sc_test_sel(a, r, b->rows, 60, &b->n_sel);
        ok(f->put(w, b));
        rows += sc_batch_count(b);
    }
    ok(f->finish(w, &done));
    assert_int_equal(done.rows, rows);
    assert_int_equal(done.bytes, file->n);
    return rows;
}

static void what_is_written_is_read(void **state) {
    (void)state;
    struct sc_rand r = {0};
    sc_rand_seed(&r, 17);
    for (int round = 0; round < 60; round++) {
        struct sc_arena a = {0};
        struct sc_buf file = {0};
        struct sc_field f[3];
        struct sc_schema s = {3, f};
        struct sc_batch parts[6];
        struct sc_reader_env env = {.batch_rows = sc_rand_below(&r, 2) ? 2048 : 37};
        for (uint32_t i = 0; i < s.n; i++) f[i] = (struct sc_field){sc_str_c(i == 0 ? "a" : i == 1 ? "b" : "c"), random_type(&a, &r, (unsigned)sc_rand_below(&r, 4), false), true};
        uint32_t n_parts = (uint32_t)sc_rand_below(&r, 6), at = 0, rows = write_random(&a, &r, &s, &file, parts, n_parts);
        struct sc_batch got = read_all(&a, &file, NULL, &env);
        assert_int_equal(got.rows, rows);
        for (uint32_t p = 0; p < n_parts; p++)
            for (uint32_t k = 0; k < sc_batch_count(&parts[p]); k++, at++)
                for (uint32_t c = 0; c < s.n; c++)
                    if (!sc_test_same(&parts[p].cols[c], sc_batch_row(&parts[p], k), &got.cols[c], at))
                        fail_msg("round %d, column %u (%s), row %u", round, c, sc_type_name(&a, f[c].type), at);
        sc_buf_free(&file);
        sc_arena_free(&a);
    }
}

/* ---- lists of old writers ---- */

/* One column of the numbers 1 to 4 as [1, 2], null or [], [], [3], [4]; nodes[1] is the column and the last one its leaf. */
static void write_lists(struct sc_arena *a, struct sc_pq_node *nodes, uint32_t n_nodes, struct sc_buf *file) {
    struct sc_pq_write_options o;
    uint32_t leaf = n_nodes - 1, top = nodes[leaf].max_def;
    const struct sc_type *types[4] = {0};
    types[leaf] = sc_type_of(SC_T_INT);
    struct sc_pq_tree t = {n_nodes, 1, nodes, &leaf, types, (uint32_t[]){0, 0, 1, 2}};
    int32_t v[] = {1, 2, 3, 4};
    struct sc_vec vec = {.type = types[leaf], .phys = SC_P_I32, .data = v};
    struct sc_pq_slots s = {6, (uint32_t[]){0, 1, SC_PQ_NO_ROW, SC_PQ_NO_ROW, 2, 3}, (uint8_t[]){(uint8_t)top, (uint8_t)top, 0, (uint8_t)(top - 1), (uint8_t)top, (uint8_t)top},
                            (uint8_t[]){0, 1, 0, 0, 0, 0}};
    ok(sc_pq_write_options_read(NULL, 0, &o));
    struct sc_pq_scratch scratch = {0};
    struct sc_pq_chunk_out c = {.leaf = &nodes[leaf], .type = types[leaf], .o = &o, .packer = &o.packer, .scratch = &scratch};
    struct sc_pq_page_out dict;
    struct sc_pq_done done;
    struct sc_field f = {nodes[1].name, sc_type_of(SC_T_INT), true};
    ok(sc_pq_chunk_init(&c));
    ok(sc_pq_chunk_put(&c, &vec, &s));
    ok(sc_pq_chunk_end(&c, &dict));
    sc_put_bytes(file, "PAR1", 4);
    ok(sc_pq_done_make(a, &c, &dict, 4, &done));
    for (size_t i = 0; i < c.pages.n; i++) sc_put_bytes(file, c.pages.v[i].p, c.pages.v[i].n);
    done.offset_index = done.column_index = (struct sc_str){0};
    size_t at = file->n;
    sc_pq_footer_put(file, &t, &(struct sc_schema){1, &f}, &(struct sc_pq_done_group){5, 4, &done}, 1, o.packer.codec, &(struct sc_pq_calendar){0});
    sc_put_u32(file, (uint32_t)(file->n - at));
    sc_put_bytes(file, "PAR1", 4);
    sc_pq_chunk_free(&c);
    sc_pq_scratch_free(&scratch);
}

static void check_lists(struct sc_pq_node *nodes, uint32_t n_nodes, bool has_null) {
    struct sc_arena a = {0};
    struct sc_buf file = {0};
    struct sc_reader_env env = {0};
    write_lists(&a, nodes, n_nodes, &file);
    struct sc_batch b = read_all(&a, &file, NULL, &env);
    const struct sc_vec *v = &b.cols[0];
    static const uint32_t lengths[] = {2, 0, 0, 1, 1};
    assert_string_equal(sc_type_name(&a, v->type), "array<int>");
    assert_int_equal(b.rows, 5);
    for (uint32_t i = 0, next = 1; i < 5; i++) {
        assert_int_equal(sc_vec_is_null(v, i), has_null && i == 1);
        if (sc_vec_is_null(v, i)) continue;
        struct sc_listv l = ((const struct sc_listv *)v->data)[i];
        assert_int_equal(l.n, lengths[i]);
        for (uint32_t k = 0; k < l.n; k++) assert_int_equal(((const int32_t *)v->child->data)[l.off + k], next++);
    }
    sc_buf_free(&file);
    sc_arena_free(&a);
}

static void lists_of_two_levels_are_read(void **state) {
    (void)state;
    struct sc_pq_node root = {.name = SC_STR("schema"), .n_children = 1, .next = 3};
    struct sc_pq_node two[] = {root, {.name = SC_STR("l"), .repetition = SC_PQ_OPTIONAL, .logical = SC_PQ_LIST, .max_def = 1, .n_children = 1, .next = 3},
                               {.name = SC_STR("array"), .repetition = SC_PQ_REPEATED, .type = SC_PQ_INT32, .is_leaf = true, .max_def = 2, .max_rep = 1, .next = 3}};
    check_lists(two, 3, true);
}

static void a_repeated_field_is_a_list(void **state) {
    (void)state;
    struct sc_pq_node one[] = {{.name = SC_STR("schema"), .n_children = 1, .next = 2},
                               {.name = SC_STR("l"), .repetition = SC_PQ_REPEATED, .type = SC_PQ_INT32, .is_leaf = true, .max_def = 1, .max_rep = 1, .next = 2}};
    check_lists(one, 2, false);
}

/* ---- parts ---- */

static void runs_are_read_as_written(void **state) {
    (void)state;
    struct sc_rand r = {0};
    sc_rand_seed(&r, 3);
    static uint32_t v[3000], got[3000];
    for (unsigned width = 0; width <= 32; width++) {
        uint32_t n = 1 + (uint32_t)sc_rand_below(&r, SC_COUNTOF(v) - 1), most = 0;
        for (uint32_t i = 0; i < n;) {
            uint32_t run = sc_rand_below(&r, 2) ? 1 : (uint32_t)sc_rand_below(&r, 60), x = (uint32_t)(sc_rand_u64(&r) & (((uint64_t)1 << width) - 1));
            while (run-- && i < n) v[i++] = x;
        }
        struct sc_buf b = {0};
        struct sc_pq_runs runs;
        sc_pq_put_runs(&b, v, n, width);
        size_t size = b.n;
        assert_non_null(sc_buf_reserve(&b, SC_PQ_SLACK));
        memset(b.p + size, 0, SC_PQ_SLACK);
        sc_pq_runs_init(&runs, b.p, size, width, sc_pq_unpack_best());
        assert_true(sc_pq_runs_read(&runs, n, got, &most));
        assert_memory_equal(got, v, n * 4);
        sc_buf_free(&b);
    }
}

static void differences_are_read_as_written(void **state) {
    (void)state;
    struct sc_rand r = {0};
    sc_rand_seed(&r, 4);
    static int64_t v[700];
    for (uint32_t n = 0; n < SC_COUNTOF(v); n += 1 + n / 3) {
        for (uint32_t width = 4; width <= 8; width += 4) {
            for (uint32_t i = 0; i < n; i++) v[i] = sc_rand_below(&r, 9) ? (int64_t)i * 1000 : (int64_t)sc_rand_u64(&r);
            struct sc_buf b = {0};
            struct sc_pq_buf to = {0};
            size_t size;
            sc_pq_put_delta_ints(&b, v, n, width);
            size_t used = b.n;
            assert_non_null(sc_buf_reserve(&b, SC_PQ_SLACK));
            assert_int_equal(sc_pq_rewrite(SC_PQ_DELTA_BINARY, b.p, used, width, true, n, &to, &size), SC_PQ_REWRITTEN);
            assert_int_equal(size, (size_t)n * width);
            if (n) assert_memory_equal(to.p, v, size);
            sc_pq_buf_free(&to);
            sc_buf_free(&b);
        }
    }
}

static void snappy_is_decoded_as_encoded(void **state) {
    (void)state;
    struct sc_rand r = {0};
    sc_rand_seed(&r, 5);
    for (size_t n = 0; n < 300000; n = n * 2 + 7) {
        for (uint32_t kind = 0; kind < 3; kind++) {
            unsigned char *plain = calloc(1, n + SC_PQ_SLACK), *back = calloc(1, n + SC_PQ_SLACK), *packed = calloc(1, sc_snappy_bound(n) + SC_PQ_SLACK);
            assert_true(plain && back && packed);
            for (size_t i = 0; i < n; i++) plain[i] = (unsigned char)(kind == 0 ? sc_rand_u64(&r) : kind == 1 ? i / 100 : i % 8 ? 0 : sc_rand_below(&r, 5));
            size_t size = sc_snappy_encode(plain, n, packed);
            assert_true(size <= sc_snappy_bound(n));
            assert_true(sc_snappy_decode(packed, size, back, n));
            assert_memory_equal(back, plain, n);
            if (kind && n > 1000) assert_true(size < n / 2);
            free(plain);
            free(back);
            free(packed);
        }
    }
}

static void bloom_filters_shrink_and_keep_what_they_have(void **state) {
    (void)state;
    static uint32_t words[4096 * 8];
    memset(words, 0, sizeof words);
    for (uint64_t i = 0; i < 5000; i++) sc_pq_bloom_put(words, 4096, sc_pq_bloom_hash(&i, 8));
    uint32_t n = sc_pq_bloom_shrink(words, 4096, 0.01), wrong = 0;
    assert_in_range(n, 128, 512);
    for (uint64_t i = 0; i < 105000; i++) {
        uint64_t h = sc_pq_bloom_hash(&i, 8);
        bool has = sc_pq_bloom_may_have(words + (size_t)sc_pq_bloom_at(h, n) * 8, h);
        if (i < 5000) assert_true(has);
        else wrong += has;
    }
    assert_in_range(wrong, 0, 2000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_are_read_as_written),
        cmocka_unit_test(differences_are_read_as_written),
        cmocka_unit_test(snappy_is_decoded_as_encoded),
        cmocka_unit_test(bloom_filters_shrink_and_keep_what_they_have),
        cmocka_unit_test(what_is_written_is_read),
        cmocka_unit_test(lists_of_two_levels_are_read),
        cmocka_unit_test(a_repeated_field_is_a_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
