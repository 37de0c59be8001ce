/* The own decoder of Zstandard's sequences against the library. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/rand.h"
#include "roles/common/formats/parquet/codec/codec.h"
#include "roles/common/formats/parquet/codec/unpack.h"
#include "roles/common/formats/parquet/codec/zstd_page.h"

#define ZSTD_CODEC 6
#define BLOCK ((size_t)128 << 10)

enum kind { SCATTERED, GROWING, FEW, WITH_RUNS, WITH_OTHER_BLOCKS, KINDS };

struct page {
    unsigned char *plain, *packed, *own;
    size_t n, size;
};

static void fill(struct sc_rand *r, enum kind kind, unsigned char *p, size_t n) {
    for (size_t at = 0; at < n; at += 8) {
        uint64_t v = kind == GROWING ? at * 3 : sc_rand_below(r, kind == FEW ? 3000 : 6000000);
        if (kind == WITH_OTHER_BLOCKS && at / BLOCK == 1)
            v = n % 2 ? sc_rand_u64(r) : 0;
        memcpy(p + at, &v, SC_MIN(n - at, sizeof v));
    }
    for (size_t at = 0, len; kind == WITH_RUNS && at + 700 < n; at += 3000) {
        len = (size_t)sc_rand_below(r, 700);
        for (size_t i = 0; i < len; i++)
            p[at + i] = (unsigned char)(len % 2 ? sc_rand_u64(r) : i % (len % 7 + 1));
    }
}

/* The buffers are exact, so that a sanitizer sees what goes too far. */
static struct page new_page(struct sc_rand *r, enum kind kind, size_t n, ZSTD_CCtx *compressor) {
    struct page p = {.plain = malloc(n), .own = malloc(n + SC_PQ_SLACK), .n = n};
    unsigned char *room = malloc(ZSTD_compressBound(n));
    fill(r, kind, p.plain, n);
    p.size = ZSTD_compress2(compressor, room, ZSTD_compressBound(n), p.plain, n);
    assert_false(ZSTD_isError(p.size));
    p.packed = memcpy(calloc(1, p.size + SC_PQ_SLACK), room, p.size);
    free(room);
    return p;
}

static void free_page(struct page *p) {
    free(p->plain);
    free(p->packed);
    free(p->own);
}

static void numbers_come_back_at_every_level(void **state) {
    (void)state;
    if (!sc_zstd_page_is_supported())
        skip();
    ZSTD_CCtx *compressor = ZSTD_createCCtx();
    ZSTD_DCtx *library = ZSTD_createDCtx();
    struct sc_rand r = {0};
    unsigned taken[KINDS] = {0};
    sc_rand_seed(&r, 3);
    for (int round = 0; round < 20 * KINDS; round++) {
        const enum kind kind = (enum kind)(round % KINDS);
        const size_t n = kind == WITH_OTHER_BLOCKS ? 7 * BLOCK : round % 3 ? 2000 : 2 * BLOCK;
        ZSTD_CCtx_setParameter(compressor, ZSTD_c_compressionLevel, round / KINDS - 3);
        ZSTD_CCtx_setParameter(compressor, ZSTD_c_contentSizeFlag, round % 2);
        struct page p = new_page(&r, kind, n + (size_t)sc_rand_below(&r, 9000), compressor);
        if (sc_zstd_page_decode(library, p.packed, p.size, p.own, p.n)) {
            assert_memory_equal(p.own, p.plain, p.n);
            taken[kind]++;
        }
        assert_false(sc_zstd_page_decode(library, p.packed, p.size, p.own, p.n - 1));
        assert_false(sc_zstd_page_decode(library, p.packed, p.size, p.own, p.n + 1));
        assert_false(sc_zstd_page_decode(library, p.packed, p.size - 1, p.own, p.n));
        free_page(&p);
    }
    for (int kind = 0; kind < KINDS; kind++)
        assert_in_range(taken[kind], 10, 20);
    ZSTD_freeCCtx(compressor);
    ZSTD_freeDCtx(library);
}

static void a_damaged_page_is_refused_or_as_the_library_reads_it(void **state) {
    (void)state;
    ZSTD_CCtx *compressor = ZSTD_createCCtx();
    struct sc_pq_codecs codecs = {0};
    struct sc_rand r = {0};
    sc_rand_seed(&r, 4);
    for (int round = 0; round < 40; round++) {
        ZSTD_CCtx_setParameter(compressor, ZSTD_c_checksumFlag, round % 3 == 0);
        struct page p = new_page(&r, (enum kind)(round % WITH_OTHER_BLOCKS), 6000, compressor);
        for (int k = 0; k < 200; k++) {
            unsigned char *byte = &p.packed[sc_rand_below(&r, p.size)], bit = (unsigned char)(1u << k % 8);
            *byte ^= bit;
            const bool valid = ZSTD_decompress(p.plain, p.n, p.packed, p.size) == p.n;
            assert_int_equal(sc_pq_decompress(&codecs, ZSTD_CODEC, p.packed, p.size, p.own, p.n), valid);
            if (valid)
                assert_memory_equal(p.own, p.plain, p.n);
            *byte ^= bit;
        }
        free_page(&p);
    }
    sc_pq_codecs_free(&codecs);
    ZSTD_freeCCtx(compressor);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_come_back_at_every_level),
        cmocka_unit_test(a_damaged_page_is_refused_or_as_the_library_reads_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
