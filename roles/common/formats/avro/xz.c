#include "xz.h"

#include <lzma.h>

#include "base/lazy.h"

#include "sonames.h"

#define DECODER_MEMORY_MAX_BYTES ((uint64_t)128 << 20) /* level 9 requires 65 MiB */
#define STEP_BYTES ((size_t)64 << 10)

struct lzma {
#define SC_FN(name) __typeof__(name) *(name);
#include "lzma.def"
#undef SC_FN
};

/* Once loaded, this only looks up six names, which is little beside a block of xz. */
static struct sc_error *load(struct lzma *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "lzma.def"
#undef SC_FN
    };
    return sc_lazy_load(SC_SONAME_LZMA, names, SC_COUNTOF(names), ret);
}

struct sc_error *sc_avro_xz_check(void) {
    struct lzma lib;
    return load(&lib);
}

struct sc_error *sc_avro_xz_compress(struct sc_str from, int level, struct sc_buf *to) {
    struct lzma lib;
    lzma_options_lzma options;
    SC_TRY(load(&lib));
    if (lib.lzma_lzma_preset(&options, (uint32_t)level))
        return SC_ERR(INTERNAL_ERROR, {"message", "liblzma refused a compression level."});
    /* A dictionary larger than the block gains nothing, and the encoder clears several times its size. */
    options.dict_size = (uint32_t)SC_MIN((size_t)options.dict_size, SC_MAX(from.n, (size_t)LZMA_DICT_SIZE_MIN));
    lzma_filter filters[] = {{LZMA_FILTER_LZMA2, &options}, {LZMA_VLI_UNKNOWN, NULL}};
    size_t capacity = lib.lzma_stream_buffer_bound(from.n);
    size_t written = 0;
    unsigned char *out = sc_buf_reserve(to, capacity);
    SC_TRY_ALLOC(out);
    if (lib.lzma_stream_buffer_encode(filters, LZMA_CHECK_CRC64, NULL, (const uint8_t *)from.p, from.n, out, &written,
                                      capacity) != LZMA_OK)
        return sc_error_no_memory();
    to->n += written;
    return NULL;
}

bool sc_avro_xz_decompress(struct sc_str from, struct sc_buf *to) {
    struct lzma lib;
    struct sc_error *e = load(&lib);
    if (e) {
        sc_error_free(e);
        return false;
    }
    lzma_stream stream = LZMA_STREAM_INIT;
    lzma_ret status = lib.lzma_stream_decoder(&stream, DECODER_MEMORY_MAX_BYTES, LZMA_CONCATENATED);
    stream.next_in = (const uint8_t *)from.p;
    stream.avail_in = from.n;
    while (status == LZMA_OK) {
        stream.next_out = sc_buf_reserve(to, STEP_BYTES);
        if (!stream.next_out)
            break;
        stream.avail_out = STEP_BYTES;
        status = lib.lzma_code(&stream, LZMA_FINISH);
        to->n += STEP_BYTES - stream.avail_out;
    }
    lib.lzma_end(&stream);
    return status == LZMA_STREAM_END;
}
