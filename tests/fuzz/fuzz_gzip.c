/* Gzip files are read by ISA-L, and those of the codec "deflate" by zlib alone. Whatever zlib reads, ISA-L must read
 * alike. The first byte is the size of the pieces. */
#include "roles/common/formats/io/pack.h"

#define PLAIN_BYTES_MAX ((size_t)4 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool unpack(enum sc_pack how, const uint8_t *in, size_t n, size_t piece, struct sc_buf *out) {
    struct sc_unpack u;
    bool ok = true;
    if (sc_unpack_open(how, &u))
        abort();
    while (ok && (n || u.is_open)) {
        size_t took = SC_MIN(piece, n), gave = piece * piece;
        unsigned char *to = sc_buf_reserve(out, gave);
        ok = to && sc_unpack_step(&u, in, &took, to, &gave) && (took || gave);
        in += ok ? took : 0;
        n -= ok ? took : 0;
        out->n += ok ? gave : 0;
    }
    sc_unpack_close(&u);
    return ok;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_buf by_zlib = {.limit = PLAIN_BYTES_MAX}, by_isal = {.limit = 2 * PLAIN_BYTES_MAX};
    if (!size)
        return 0;
    const bool is_valid = unpack(SC_PACK_DEFLATE, data + 1, size - 1, 256, &by_zlib);
    const bool is_read = unpack(SC_PACK_GZIP, data + 1, size - 1, (size_t)data[0] + 1, &by_isal);
    if (is_valid && (!is_read || !sc_str_eq(sc_buf_str(&by_zlib), sc_buf_str(&by_isal))))
        abort();
    sc_buf_free(&by_zlib);
    sc_buf_free(&by_isal);
    return 0;
}
