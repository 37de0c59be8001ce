/* Compressed streams that are long enough for the unpacker's thread, and gzip's members in any pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <zlib.h>

#include "roles/common/formats/io/unpacker.h"

#define LONG_BYTES ((size_t)6 << 20)

static struct sc_buf text_of(size_t bytes) {
    struct sc_buf text = {0};
    for (uint64_t i = 0; text.n < bytes; i++)
        sc_put_fmt(&text, "%" PRIu64 ",row\n", i * UINT64_C(0x9e3779b97f4a7c15) >> 50);
    text.n = bytes;
    return text;
}

/* With every optional field of the header. */
static void put_member(struct sc_buf *file, struct sc_str text) {
    unsigned char name[] = "rows.csv", extra[] = "BC\2\0ab";
    gz_header header = {.name = name, .comment = name, .extra = extra, .extra_len = 6, .hcrc = 1};
    z_stream z = {.next_in = (Bytef *)(uintptr_t)text.p, .avail_in = (uInt)text.n, .avail_out = (uInt)text.n + 200};
    z.next_out = sc_buf_reserve(file, z.avail_out);
    assert_int_equal(deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    assert_int_equal(deflateSetHeader(&z, &header), Z_OK);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    file->n += z.total_out;
    deflateEnd(&z);
}

static struct sc_error *read_from(void *self, void *buf, size_t n, size_t *got) {
    struct sc_str *rest = self;
    *got = SC_MIN(n, rest->n);
    memcpy(buf, rest->p, *got);
    *rest = sc_str_sub(*rest, *got, rest->n);
    return NULL;
}

/* Reads at most `most` bytes, which must begin the text. Returns their number, or SIZE_MAX after FILE_CORRUPT. */
static size_t read_all(enum sc_pack how, struct sc_str file, const struct sc_buf *text, size_t most) {
    static char part[300001];
    struct sc_unpacker *u;
    struct sc_error *e = NULL;
    struct sc_buf all = {0};
    assert_null(sc_unpacker_open(how, &u));
    for (size_t got = sizeof part; !e && got == sizeof part && all.n < most;) {
        e = sc_unpacker_read(u, (struct sc_unpacker_source){read_from, &file, SC_STR("f")}, part, sizeof part, &got);
        sc_put_bytes(&all, part, e ? 0 : got);
    }
    sc_unpacker_close(u);
    const size_t n = e ? SIZE_MAX : all.n;
    assert_true(e ? e->cls == SC_E_FILE_CORRUPT : n <= text->n && (!n || !memcmp(all.p, text->p, n)));
    sc_error_free(e);
    sc_buf_free(&all);
    return n;
}

static void long_streams_are_whole_or_fail(void **state) {
    (void)state;
    const enum sc_pack codecs[] = {SC_PACK_GZIP, SC_PACK_DEFLATE, SC_PACK_ZSTD, SC_PACK_SNAPPY, SC_PACK_LZ4};
    struct sc_buf text = text_of(LONG_BYTES);
    for (size_t i = 0; i < SC_COUNTOF(codecs); i++) {
        struct sc_buf file = {0};
        struct sc_packer packer;
        assert_null(sc_packer_open(codecs[i], &packer));
        assert_null(sc_packer_put(&packer, text.p, text.n, true, &file));
        sc_packer_close(&packer);
        const struct sc_str bytes = sc_buf_str(&file);
        assert_int_equal(read_all(codecs[i], bytes, &text, SIZE_MAX), text.n);
        assert_in_range(read_all(codecs[i], bytes, &text, text.n / 2), text.n / 2, text.n - 1);
        assert_int_equal(read_all(codecs[i], sc_str_sub(bytes, 0, bytes.n - 1), &text, SIZE_MAX), SIZE_MAX);
        file.p[file.n / 4 * 3] ^= 1;
        if (codecs[i] <= SC_PACK_DEFLATE) /* the others have no checksum */
            assert_int_equal(read_all(codecs[i], bytes, &text, SIZE_MAX), SIZE_MAX);
        sc_buf_free(&file);
    }
    sc_buf_free(&text);
}

static void gzip_members_come_in_any_pieces(void **state) {
    (void)state;
    struct sc_buf text = text_of(900), file = {0};
    put_member(&file, sc_str_sub(sc_buf_str(&text), 0, 500));
    const size_t first_end = file.n;
    put_member(&file, SC_STR(""));
    const size_t second_end = file.n;
    put_member(&file, sc_str_sub(sc_buf_str(&text), 500, text.n));
    for (size_t piece = 1; piece < 40; piece++) {
        unsigned char out[1000];
        struct sc_unpack u;
        size_t at = 0, n = 0;
        assert_null(sc_unpack_open(SC_PACK_GZIP, &u));
        for (size_t took, gave; at < file.n || u.is_open; at += took, n += gave) {
            took = SC_MIN(piece, file.n - at);
            gave = 40 - piece;
            assert_true(sc_unpack_step(&u, file.p + at, &took, out + n, &gave) && took + gave > 0);
        }
        sc_unpack_close(&u);
        assert_int_equal(n, text.n);
        assert_memory_equal(out, text.p, n);
    }
    for (size_t n = 1; n < file.n; n++)
        assert_int_equal(read_all(SC_PACK_GZIP, sc_str_sub(sc_buf_str(&file), 0, n), &text, SIZE_MAX),
                         n == first_end || n == second_end ? 500 : SIZE_MAX);
    sc_buf_free(&text);
    sc_buf_free(&file);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_streams_are_whole_or_fail),
        cmocka_unit_test(gzip_members_come_in_any_pieces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
