/* Merged outputs give a reader the same blocks in the same order as the outputs that they replace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <unistd.h>

#include "base/rand.h"
#include "roles/common/column/block.h"
#include "roles/common/shuffle/files.h"
#include "roles/common/shuffle/merge.h"
#include "roles/executor/shuffle/shuffle.h"

enum { MAPS = 60, PARTITIONS = 9, GROUPS = 5, HEAVY_PARTITION = 4, HEAVY_BLOCKS = 40 };

static char root[] = "/tmp/sparkc-test-merged-XXXXXX";
static const char *roots[] = {root, NULL};

struct world {
    struct sc_rand rand;
    struct sc_cipher cipher;
    struct sc_shuffle_env env;
    uint8_t blocks[MAPS][PARTITIONS]; /* how many */
    uint32_t group[MAPS];             /* GROUPS: it is not merged */
    struct sc_place v[MAPS];
    struct sc_places places;
    atomic_uint_fast64_t reads, read_bytes;
};

static uint32_t below(struct world *w, uint32_t n) {
    return (uint32_t)sc_rand_below(&w->rand, n);
}

static struct sc_shuffle_id id_of(uint32_t map) {
    return (struct sc_shuffle_id){.app = "a", .map = map, .attempt = map % 3};
}

static void put_block(struct sc_buf *out, uint32_t map, uint32_t partition, uint32_t number) {
    int32_t value = (int32_t)((map * PARTITIONS + partition) * HEAVY_BLOCKS + number);
    struct sc_vec column = {.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .data = &value};
    assert_null(sc_block_write(out, &(struct sc_batch){.rows = 1, .n_cols = 1, .cols = &column}, SC_CODEC_NONE));
}

static void write_map(struct world *w, uint32_t map) {
    const struct sc_shuffle_id id = id_of(map);
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    uint64_t sizes[PARTITIONS] = {0};
    const char *path = NULL;
    for (uint32_t p = 0; p < PARTITIONS; p++) {
        w->blocks[map][p] = (uint8_t)(p == 0 ? 0 : below(w, p == HEAVY_PARTITION ? HEAVY_BLOCKS : 3));
        for (uint32_t k = 0; k < w->blocks[map][p]; k++) {
            const size_t start = b.n;
            put_block(&b, map, p, k);
            if (w->env.cipher)
                assert_null(sc_cipher_encrypt_block(w->env.cipher, &id, &b, start));
            sizes[p] += b.n - start;
        }
    }
    assert_null(sc_shuffle_create(&a, roots, 1, &id, &path));
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_null(sc_file_append(fd, path, b.p, b.n));
    close(fd);
    assert_null(sc_shuffle_commit(path, sizes, PARTITIONS));
    sc_buf_free(&b);
    sc_arena_free(&a);
}

static struct sc_error *fetch(void *arg, const char *host, uint16_t port, const struct sc_str *names, size_t n,
                              const struct sc_cancel *cancel, sc_segment_piece piece, void *to) {
    struct world *w = arg;
    (void)host, (void)port, (void)cancel;
    for (size_t i = 0; i < n; i++) {
        struct sc_shuffle_id id;
        uint64_t offset, length;
        int fd;
        if (!sc_shuffle_id_parse(names[i], &id))
            return SC_ERR(INTERNAL_ERROR, {"message", "a name is not valid"});
        SC_TRY(sc_shuffle_open(roots, 1, &id, &fd, &offset, &length));
        unsigned char *bytes = malloc(length + 1);
        struct sc_error *e = bytes && !sc_file_read(fd, bytes, length, offset) ? piece(to, i, length, bytes, length)
                                                                               : sc_error_no_memory();
        w->reads++;
        w->read_bytes += length;
        free(bytes);
        close(fd);
        SC_TRY(e);
    }
    return NULL;
}

/* Merges the group that begins with this place, and removes its inputs unless that fails. */
static struct sc_error *merge_group(struct world *w, struct sc_place *first, uint64_t buffer_bytes) {
    struct sc_shuffle_id inputs[MAPS];
    struct sc_arena a = {0};
    struct sc_merge_spec spec = {roots, 1, id_of(first->map), inputs, 0, PARTITIONS, buffer_bytes, NULL};
    for (uint32_t map = first->map; map < MAPS; map++)
        if (w->group[map] == w->group[first->map])
            inputs[spec.n_inputs++] = id_of(first->last_map = map);
    first->attempt = spec.output.attempt = SC_MERGED_ATTEMPT + w->group[first->map];
    struct sc_error *e = sc_shuffle_merge(&a, &spec);
    for (uint32_t i = 0; i < spec.n_inputs && !e; i++)
        sc_shuffle_remove_output(roots, 1, &inputs[i]);
    sc_arena_free(&a);
    return e;
}

static struct world *new_world(uint64_t seed, const char *storage) {
    struct world *w = calloc(1, sizeof *w);
    bool is_merged[GROUPS + 1] = {0};
    assert_non_null(w);
    sc_rand_seed(&w->rand, seed);
    w->env = (struct sc_shuffle_env){"a", "own", roots, 1, roots, {fetch, w}, seed % 2 ? &w->cipher : NULL};
    assert_null(sc_cipher_init(&w->cipher, NULL));
    w->places = (struct sc_places){.partitions = PARTITIONS, .n_storages = 2, .n_maps = MAPS, .v = w->v};
    for (uint32_t map = 0; map < MAPS; map++) {
        write_map(w, map);
        w->group[map] = map ? below(w, GROUPS + 1) : 0;
    }
    for (uint32_t map = 0; map < MAPS; map++) {
        if (is_merged[w->group[map]])
            continue;
        struct sc_place *place = &w->v[w->places.n++];
        *place = (struct sc_place){map, id_of(map).attempt, map, .host = "h", .storage = w->group[map] % 2};
        place->storage_id = place->storage ? storage : "far";
        is_merged[w->group[map]] = w->group[map] < GROUPS;
        if (w->group[map] < GROUPS)
            assert_null(merge_group(w, place, (uint64_t)1 << below(w, 18)));
    }
    return w;
}

static void free_world(struct world *w) {
    sc_shuffle_remove(roots, 1, "a", NULL);
    free(w);
}

/* Appends all blocks that a reader gets. */
static struct sc_error *read_all(struct world *w, struct sc_places *places, uint32_t first, uint32_t count,
                                 uint64_t max_bytes, struct sc_buf *ret, struct sc_lost *ret_lost) {
    struct sc_shuffle_source *source = NULL;
    struct sc_block_reader *reader = NULL;
    struct sc_error *e = NULL;
    assert_null(sc_shuffle_source_new(&w->env, &places, 1, (struct sc_fetch_limits){max_bytes}, &source));
    struct sc_block_source *blocks = sc_shuffle_source_blocks(source);
    assert_null(blocks->open(blocks, 0, first, count, NULL, &reader));
    for (size_t n = 1; n && !e;) {
        const void *block = NULL;
        e = blocks->next(reader, &block, &n);
        if (!e && n)
            sc_put_bytes(ret, block, n);
    }
    blocks->close(reader);
    *ret_lost = *sc_shuffle_source_lost(source);
    sc_shuffle_source_free(source);
    return e;
}

static void check_reading(struct world *w, uint32_t from, uint32_t to, uint32_t first, uint32_t count) {
    struct sc_arena a = {0};
    struct sc_buf wanted = {0}, got = {0};
    struct sc_lost lost;
    struct sc_places *places = to - from < MAPS ? sc_places_slice(&a, &w->places, from, to) : &w->places;
    for (uint32_t map = from; map < to; map++)
        for (uint32_t p = first; p < first + count; p++)
            for (uint32_t k = 0; k < w->blocks[map][p]; k++)
                put_block(&wanted, map, p, k);
    assert_null(read_all(w, places, first, count, (uint64_t)1 << below(w, 20), &got, &lost));
    assert_int_equal(got.n, wanted.n);
    assert_memory_equal(got.p, wanted.p, got.n);
    sc_buf_free(&wanted);
    sc_buf_free(&got);
    sc_arena_free(&a);
}

static void any_partitions_of_any_maps_come_in_the_order_of_the_maps(void **state) {
    (void)state;
    for (uint64_t seed = 0; seed < 12; seed++) {
        struct world *w = new_world(seed, "own");
        for (uint32_t first = 0; first < PARTITIONS; first++) {
            const uint32_t from = below(w, MAPS);
            const uint32_t to = from + 1 + below(w, MAPS - from);
            check_reading(w, 0, MAPS, first, 1 + below(w, PARTITIONS - first));
            check_reading(w, from, to, first, 1);
            check_reading(w, from, to, first, PARTITIONS - first);
        }
        free_world(w);
    }
}

static void pieces_of_a_skewed_partition_fetch_each_byte_once(void **state) {
    (void)state;
    struct world *w = new_world(2, "far");
    check_reading(w, 0, MAPS, HEAVY_PARTITION, 1);
    assert_int_equal(w->reads, w->places.n);
    const uint64_t whole = atomic_exchange(&w->read_bytes, 0);
    for (uint32_t from = 0; from < MAPS; from += 6)
        check_reading(w, from, from + 6, HEAVY_PARTITION, 1);
    assert_int_equal(w->read_bytes, whole);
    free_world(w);
}

static void any_changed_byte_loses_the_merged_output(void **state) {
    (void)state;
    struct world *w = new_world(4, "own");
    const struct sc_shuffle_id id = {.app = "a", .attempt = SC_MERGED_ATTEMPT};
    struct sc_arena a = {0};
    const char *path = NULL;
    assert_null(sc_shuffle_create(&a, roots, 1, &id, &path));
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    for (off_t at = 0; at < 200; at++) {
        struct sc_buf got = {0};
        struct sc_lost lost;
        unsigned char byte = 0;
        assert_int_equal(pread(fd, &byte, 1, at), 1);
        assert_int_equal(pwrite(fd, &(unsigned char){(unsigned char)(byte ^ 1U << at % 8)}, 1, at), 1);
        struct sc_error *e = read_all(w, &w->places, 0, PARTITIONS, at % 2 ? 1 : 1 << 20, &got, &lost);
        assert_true(e && e->cls == SC_E_FETCH_FAILED && lost.set && lost.map == 0 && lost.attempt == id.attempt);
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        sc_error_free(e);
        sc_buf_free(&got);
    }
    close(fd);
    sc_arena_free(&a);
    free_world(w);
}

static void a_merge_that_fails_leaves_nothing(void **state) {
    (void)state;
    struct world *w = calloc(1, sizeof *w);
    struct sc_place first = {0};
    assert_non_null(w);
    sc_rand_seed(&w->rand, 1);
    for (uint32_t map = 0; map < MAPS; map++)
        write_map(w, map);
    assert_int_equal(truncate(SC_F("%s/a/0-0/30-0.data", root), 1), 0);
    struct sc_error *e = merge_group(w, &first, 1000);
    assert_true(e && e->cls == SC_E_IO);
    assert_int_equal(access(SC_F("%s/a/0-0/0-%u.data", root, SC_MERGED_ATTEMPT), F_OK), -1);
    assert_int_equal(access(SC_F("%s/a/0-0/0-%u.index", root, SC_MERGED_ATTEMPT), F_OK), -1);
    sc_error_free(e);
    free_world(w);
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
        cmocka_unit_test(any_partitions_of_any_maps_come_in_the_order_of_the_maps),
        cmocka_unit_test(pieces_of_a_skewed_partition_fetch_each_byte_once),
        cmocka_unit_test(any_changed_byte_loses_the_merged_output),
        cmocka_unit_test(a_merge_that_fails_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
