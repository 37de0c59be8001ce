/* Map output from rows to files and back: every row once, equal keys together, from our own files and from another worker's; what is
 * damaged or gone is told apart from what has no rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ftw.h>
#include <stdlib.h>
#include <unistd.h>

#include "roles/common/column/block.h"
#include "roles/executor/shuffle/shuffle.h"

enum { MAPS = 3, PARTS = 5 };

static char root[] = "/tmp/sparkc-test-shuffle-XXXXXX";
static const char *roots[] = {root, NULL};
static struct sc_memory *memory;
static const struct sc_fetch_limits limits = {.max_bytes = 8 << 20};

/* ---- a stage of one column, spread by it ---- */

static struct sc_field field;
static struct sc_plan leaf;
static const struct sc_expr *key;
static struct sc_stage stage;

static void ok(struct sc_error *e) {
    char text[500] = "";
    if (e) sc_error_message(e, text, sizeof text);
    assert_string_equal(text, "");
}

/* Another worker: gives its files in pieces. */
static struct sc_error *fetch_one(struct sc_str name, size_t i, sc_segment_piece piece, void *to) {
    struct sc_shuffle_id id;
    int fd;
    uint64_t off, len;
    char buf[65536];
    assert_true(sc_shuffle_id_parse(name, &id));
    SC_TRY(sc_shuffle_open(roots, 1, &id, &fd, &off, &len));
    struct sc_error *e = len ? NULL : piece(to, i, 0, NULL, 0);
    for (uint64_t at = 0; at < len && !e;) {
        ssize_t n = pread(fd, buf, SC_MIN(len - at, sizeof buf), (off_t)(off + at));
        assert_true(n > 0);
        e = piece(to, i, len, buf, (size_t)n);
        at += (uint64_t)n;
    }
    close(fd);
    return e;
}

static struct sc_error *fetch(void *arg, const char *host, uint16_t port, const struct sc_str *names, size_t n,
                              const struct sc_cancel *cancel, sc_segment_piece piece, void *to) {
    (void)arg, (void)host, (void)port, (void)cancel;
    for (size_t i = 0; i < n; i++) SC_TRY(fetch_one(names[i], i, piece, to));
    return NULL;
}

static struct sc_shuffle_env env(bool far) {
    return (struct sc_shuffle_env){.app_id = "app-1", .storage_id = far ? "elsewhere" : "here", .roots = roots, .n_roots = 1, .local_dirs = roots, .remote = {fetch, NULL}};
}

/* Map task `map` writes the numbers map, map + MAPS, … below `rows`. */
static void write_map(const struct sc_shuffle_env *e, uint32_t map, int64_t rows) {
    static int64_t values[2048];
    struct sc_vec col = {.type = field.type, .phys = SC_P_I64, .form = SC_FLAT, .data = values};
    struct sc_shuffle_spec spec = {.env = e, .stage = &stage, .id = {.app = "app-1", .map = map}, .memory = memory, .local_dirs = roots, .width = 1, .batch_rows = 2048};
    struct sc_map_writer *w = NULL;
    uint64_t sizes[PARTS];
    ok(sc_map_writer_new(&spec, &w));
    for (int64_t at = map; at < rows;) {
        struct sc_batch b = {.n_cols = 1, .cols = &col};
        for (; b.rows < 2048 && at < rows; at += MAPS) values[b.rows++] = at;
        struct sc_task_output *o = sc_map_writer_output(w);
        ok(o->put(o, 0, 0, &b));
    }
    ok(sc_map_writer_commit(w, sizes));
    sc_map_writer_free(w);
}

static struct sc_places *places(void) {
    Sc__MapOutputs m = SC__MAP_OUTPUTS__INIT;
    Sc__MapStorage here = SC__MAP_STORAGE__INIT, *list = &here;
    Sc__Address address = SC__ADDRESS__INIT;
    uint8_t maps[MAPS] = {0};
    struct sc_places *p = NULL;
    here.id = (char *)"here", here.blocks = &address;
    m.partitions = stage.n_partitions, m.storages = &list, m.n_storages = 1;
    m.n_outputs = m.n_maps = MAPS, m.maps = (ProtobufCBinaryData){MAPS, maps};
    ok(sc_places_of(&m, &p));
    return p;
}

/* Reads a partition; adds up its rows. */
static struct sc_error *read_part(struct sc_shuffle_source *s, uint32_t part, uint64_t *ret_rows, int64_t *ret_sum) {
    const struct sc_cancel cancel = {0};
    struct sc_block_source *b = sc_shuffle_source_blocks(s);
    struct sc_block_reader *r = NULL;
    struct sc_arena a = {0};
    struct sc_error *e = b->open(b, 0, part, 1, &cancel, &r);
    for (const void *p; !e;) {
        size_t n = 0;
        struct sc_batch batch;
        e = b->next(r, &p, &n);
        if (e || !n) break;
        ok(sc_block_read(&a, &leaf.out, p, n, "a test", &batch));
        for (uint32_t i = 0; i < batch.rows; i++) *ret_sum += ((const int64_t *)sc_vec_values(&batch.cols[0]))[sc_vec_index(&batch.cols[0], i)];
        *ret_rows += batch.rows;
        sc_arena_reset(&a);
    }
    b->close(r);
    sc_arena_free(&a);
    return e;
}

static void round_trip(bool far, int64_t rows) {
    const struct sc_shuffle_env e = env(far);
    struct sc_places *p = places();
    struct sc_shuffle_source *s = NULL;
    uint64_t n = 0;
    int64_t sum = 0;
    for (uint32_t i = 0; i < MAPS; i++) write_map(&e, i, rows);
    ok(sc_shuffle_source_new(&e, &p, 1, limits, &s));
    for (uint32_t i = 0; i < stage.n_partitions; i++) ok(read_part(s, i, &n, &sum));
    assert_int_equal(n, rows);
    assert_int_equal(sum, rows * (rows - 1) / 2);
    sc_shuffle_source_free(s);
    sc_places_unref(p);
}

static void every_row_comes_back_once(void **state) {
    (void)state;
    round_trip(false, 0);
    round_trip(false, 100000);
    round_trip(true, 1);
    round_trip(true, 100000);
}

/* Partition after partition the values rise, or fall. */
static void ranges_follow_each_other(void **state) {
    (void)state;
    const struct sc_expr *bounds[PARTS - 1];
    struct sc_arena a = {0};
    struct sc_sort_key sort = {.expr = key};
    const struct sc_shuffle_env e = env(false);
    for (uint32_t i = 0; i < PARTS - 1; i++) bounds[i] = sc_expr_literal(&a, sc_type_of(SC_T_DOUBLE), (struct sc_value){.f = 200.0 * (i + 1) - 0.5});
    stage.output = SC_OUT_RANGE, stage.keys = bounds, stage.n_keys = PARTS - 1, stage.sort = &sort, stage.n_sort = 1;
    for (int desc = 0; desc < 2; desc++) {
        struct sc_places *p = places();
        struct sc_shuffle_source *s = NULL;
        sort.desc = desc;
        for (uint32_t i = 0; i < MAPS; i++) write_map(&e, i, 1000);
        ok(sc_shuffle_source_new(&e, &p, 1, limits, &s));
        for (uint32_t i = 0; i < PARTS; i++) {
            uint64_t n = 0, at = desc ? PARTS - 1 - i : i;
            int64_t sum = 0;
            ok(read_part(s, i, &n, &sum));
            assert_int_equal(n, 200);
            assert_int_equal(sum, 200 * 200 * at + 199 * 100);
        }
        sc_shuffle_source_free(s);
        sc_places_unref(p);
    }
    sc_arena_free(&a);
    stage.output = SC_OUT_HASH, stage.keys = &key, stage.n_keys = 1, stage.sort = NULL, stage.n_sort = 0;
}

static void much_output_waits_on_disk(void **state) {
    (void)state;
    stage.output = SC_OUT_SINGLE, stage.n_keys = 0, stage.n_partitions = 1;
    round_trip(true, 8000000); /* 10 MB a map and more: beyond the limit, and runs are merged */
    stage.output = SC_OUT_HASH, stage.n_keys = 1, stage.n_partitions = PARTS;
}

static void a_damaged_or_missing_file_names_the_map_to_make_again(void **state) {
    (void)state;
    const struct sc_shuffle_env e = env(false);
    struct sc_places *p = places();
    char path[300];
    for (uint32_t i = 0; i < MAPS; i++) write_map(&e, i, 100000);
    snprintf(path, sizeof path, "%s/app-1/0-0/1-0.data", root);
    for (int missing = 0; missing < 2; missing++) {
        struct sc_shuffle_source *s = NULL;
        uint64_t n = 0;
        int64_t sum = 0;
        FILE *f = fopen(path, "r+");
        assert_non_null(f);
        assert_int_equal(fseek(f, 500, SEEK_SET), 0);
        int c = fgetc(f);
        assert_int_equal(fseek(f, 500, SEEK_SET), 0);
        fputc(c ^ 1, f);
        fclose(f);
        if (missing) unlink(path);
        ok(sc_shuffle_source_new(&e, &p, 1, limits, &s));
        struct sc_error *err = read_part(s, 0, &n, &sum);
        assert_non_null(err);
        assert_int_equal(err->cls, SC_E_FETCH_FAILED);
        const struct sc_lost *lost = sc_shuffle_source_lost(s);
        assert_true(lost->set && lost->map == 1 && !lost->unreachable);
        sc_error_free(err);
        sc_shuffle_source_free(s);
    }
    sc_places_unref(p);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at) {
    (void)st, (void)type, (void)at;
    return remove(path);
}
static int setup(void **state) {
    (void)state;
    static struct sc_arena a;
    field = (struct sc_field){SC_STR("id"), sc_type_of(SC_T_LONG), false};
    leaf = (struct sc_plan){.op = SC_OP_RANGE, .out = {1, &field}, .range = {0, 1, 1}};
    key = sc_expr_column(&a, 0, field.type, false, field.name);
    stage = (struct sc_stage){.root = &leaf, .output = SC_OUT_HASH, .n_partitions = PARTS, .keys = &key, .n_keys = 1, .determinate = true};
    ok(sc_memory_new((size_t)256 << 20, &memory));
    return !mkdtemp(root) || !key;
}
static int teardown(void **state) {
    (void)state;
    sc_memory_free(memory);
    return nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_row_comes_back_once),
        cmocka_unit_test(ranges_follow_each_other),
        cmocka_unit_test(much_output_waits_on_disk),
        cmocka_unit_test(a_damaged_or_missing_file_names_the_map_to_make_again),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
