/* Prefetching from workers that the test plays: order, batches, the memory limit, files on this host, failures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <unistd.h>

#include "roles/common/column/block.h"
#include "roles/common/shuffle/files.h"
#include "roles/executor/shuffle/prefetch.h"

enum { MAPS = 2000, WORKERS = 10, FIRST = 3, COUNT = 4, LARGE_BLOCKS = 3000, NO_MAP = MAPS };

static char root[] = "/tmp/sparkc-test-prefetch-XXXXXX";
static const char *roots[] = {root, NULL};

struct world {
    struct sc_place v[MAPS];
    struct sc_places places;
    struct sc_shuffle_env env;
    struct sc_cancel cancel;
    struct sc_prefetch_spec spec;
    uint32_t large_every, missing; /* maps */
    bool hangs, is_even;
    atomic_uint requests, wrong, n_read, furthest_ahead;
};

/* A block with the number `value`. */
static void put_block(struct sc_buf *out, int32_t value) {
    struct sc_vec column = {.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .data = &value};
    sc_error_free(sc_block_write(out, &(struct sc_batch){.rows = 1, .n_cols = 1, .cols = &column}, SC_CODEC_NONE));
}

static uint32_t blocks_of(const struct world *w, uint32_t map) {
    return w->large_every && map % w->large_every == w->large_every - 1 ? LARGE_BLOCKS : w->is_even ? 1 : map % 3;
}

static struct sc_error *serve(struct world *w, uint32_t map, size_t i, sc_segment_piece piece, void *to) {
    struct sc_buf b = {0};
    if (map == w->missing)
        return SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", "p"}, {"reason", "gone"});
    for (uint32_t k = 0; k < blocks_of(w, map); k++)
        put_block(&b, (int32_t)map);
    struct sc_error *e = piece(to, i, b.n, b.p, b.n / 2);
    if (!e && b.n)
        e = piece(to, i, b.n, b.p + b.n / 2, b.n - b.n / 2);
    sc_buf_free(&b);
    return e;
}

static struct sc_error *fetch(void *arg, const char *host, uint16_t port, const struct sc_str *names, size_t n,
                              const struct sc_cancel *cancel, sc_segment_piece piece, void *to) {
    struct world *w = arg;
    (void)host;
    w->requests++;
    while (w->hangs && !sc_cancelled(cancel))
        usleep(1000);
    SC_TRY(sc_cancel_check(cancel));
    for (size_t i = 0; i < n; i++) {
        struct sc_shuffle_id id = {0};
        w->wrong += !sc_shuffle_id_parse(names[i], &id) || id.map % WORKERS != port;
        w->wrong += id.partition != FIRST || id.more != COUNT - 1;
        if (id.map - w->n_read > w->furthest_ahead)
            w->furthest_ahead = id.map - w->n_read;
        SC_TRY(serve(w, id.map, i, piece, to));
    }
    return NULL;
}

static struct world *new_world(uint64_t max_bytes) {
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    for (uint32_t i = 0; i < MAPS; i++)
        w->v[i] = (struct sc_place){.map = i, .storage_id = "far", .port = i % WORKERS, .storage = i % WORKERS};
    w->places = (struct sc_places){.partitions = 10, .n = MAPS, .n_storages = WORKERS, .v = w->v};
    w->env = (struct sc_shuffle_env){.app_id = "a", .storage_id = "own", .local_dirs = roots, .remote = {fetch, w}};
    w->spec = (struct sc_prefetch_spec){&w->env, &w->places, FIRST, COUNT, {.max_bytes = max_bytes}, &w->cancel};
    w->missing = NO_MAP;
    return w;
}

static void check_segment(struct sc_segment *segment, uint32_t map, uint32_t n_blocks) {
    struct sc_buf wanted = {0};
    const void *block = NULL;
    size_t n = 0;
    put_block(&wanted, (int32_t)map);
    for (uint32_t k = 0; k <= n_blocks; k++) {
        assert_null(sc_segment_next(segment, &block, &n));
        assert_int_equal(n, k < n_blocks ? wanted.n : 0);
        if (n)
            assert_memory_equal(block, wanted.p, n);
    }
    sc_buf_free(&wanted);
}

/* Reads up to the first error; *ret_at is its map. */
static struct sc_error *read_all(struct world *w, uint32_t *ret_at) {
    struct sc_shuffle_prefetch *p = NULL;
    struct sc_segment segment;
    struct sc_error *e = NULL;
    sc_segment_init(&segment, &w->env, &w->cancel);
    assert_null(sc_prefetch_new(&w->spec, &p));
    for (uint32_t map = 0; map < w->places.n; w->n_read = ++map) {
        e = sc_prefetch_next(p, &segment, ret_at);
        if (e)
            break;
        assert_int_equal(*ret_at, map);
        check_segment(&segment, map, blocks_of(w, map));
    }
    sc_segment_free(&segment);
    sc_prefetch_free(p);
    assert_int_equal(w->wrong, 0);
    return e;
}

static void small_segments_come_in_order_and_in_few_requests(void **state) {
    (void)state;
    struct world *w = new_world(48 << 20);
    uint32_t at;
    assert_null(read_all(w, &at));
    assert_in_range(w->requests, WORKERS, 2 * WORKERS + SC_PREFETCH_THREADS);
    free(w);
}

static void fetching_stays_within_the_limit_of_the_reader(void **state) {
    (void)state;
    struct world *w = new_world(4000); /* about a hundred segments */
    uint32_t at;
    w->is_even = true;
    assert_null(read_all(w, &at));
    assert_in_range(w->furthest_ahead, 1, MAPS / 2);
    free(w);
}

static void segments_above_the_limit_pass_through_a_file(void **state) {
    (void)state;
    const uint64_t limits[] = {1, 50000, 200000};
    for (size_t i = 0; i < SC_COUNTOF(limits); i++) {
        struct world *w = new_world(limits[i]);
        uint32_t at;
        w->large_every = 97;
        assert_null(read_all(w, &at));
        free(w);
    }
}

static void a_failure_names_its_map(void **state) {
    (void)state;
    struct world *w = new_world(48 << 20);
    uint32_t at;
    w->missing = 1234;
    struct sc_error *e = read_all(w, &at);
    assert_true(e && e->cls == SC_E_FETCH_FAILED);
    assert_int_equal(at, 1234);
    sc_error_free(e);
    free(w);
}

static void fetches_run_in_parallel_and_can_be_cancelled(void **state) {
    (void)state;
    struct world *w = new_world(48 << 20);
    struct sc_shuffle_prefetch *p = NULL;
    struct sc_segment segment;
    uint32_t at;
    w->hangs = true;
    sc_segment_init(&segment, &w->env, &w->cancel);
    assert_null(sc_prefetch_new(&w->spec, &p));
    for (int waited_ms = 0; w->requests < SC_PREFETCH_THREADS && waited_ms < 300000; waited_ms++)
        usleep(1000);
    assert_int_equal(w->requests, SC_PREFETCH_THREADS);
    sc_cancel_set(&w->cancel, SC_CANCEL_USER);
    struct sc_error *e = sc_prefetch_next(p, &segment, &at);
    assert_true(e && e->cls == SC_E_CANCELLED);
    sc_error_free(e);
    sc_prefetch_free(p);
    free(w);
}

/* The blocks of the map are the last partition of the range; those around it have others. */
static void write_map(const struct world *w, uint32_t map) {
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    uint64_t sizes[10] = {0};
    const char *path = NULL;
    put_block(&b, -1);
    sizes[FIRST - 1] = sizes[FIRST + COUNT] = b.n;
    for (uint32_t k = 0; k < blocks_of(w, map); k++)
        put_block(&b, (int32_t)map);
    sizes[FIRST + COUNT - 1] = b.n - sizes[FIRST - 1];
    put_block(&b, -1);
    assert_null(sc_shuffle_create(&a, roots, 1, &(struct sc_shuffle_id){.app = "a", .map = map}, &path));
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_null(sc_file_append(fd, path, b.p, b.n));
    close(fd);
    assert_null(sc_shuffle_commit(path, sizes, 10));
    sc_buf_free(&b);
    sc_arena_free(&a);
}

static void files_of_this_host_are_read_directly_where_they_can_be(void **state) {
    (void)state;
    struct world *w = new_world(48 << 20);
    uint32_t at;
    w->places.n = WORKERS;
    for (uint32_t i = 0; i < WORKERS; i++) {
        w->v[i].roots = roots;
        w->v[i].n_roots = 1;
        if (i >= 2)
            write_map(w, i);
    }
    assert_null(read_all(w, &at));
    assert_int_equal(w->requests, 2);
    w->spec.limits.no_host_local = true;
    assert_null(read_all(w, &at));
    assert_int_equal(w->requests, 2 + WORKERS);
    sc_shuffle_remove(roots, 1, "a", NULL);
    free(w);
}

static int setup(void **state) {
    (void)state;
    return !mkdtemp(root);
}

static int teardown(void **state) {
    (void)state;
    return rmdir(root);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_segments_come_in_order_and_in_few_requests),
        cmocka_unit_test(fetching_stays_within_the_limit_of_the_reader),
        cmocka_unit_test(segments_above_the_limit_pass_through_a_file),
        cmocka_unit_test(a_failure_names_its_map),
        cmocka_unit_test(fetches_run_in_parallel_and_can_be_cancelled),
        cmocka_unit_test(files_of_this_host_are_read_directly_where_they_can_be),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
