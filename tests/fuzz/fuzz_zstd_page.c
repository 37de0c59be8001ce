/* Any bytes as a Zstandard frame: what the own decoder accepts, the library accepts with the same result. The bytes are
 * also compressed, at a level that they choose, and must come back. */
#include <stdlib.h>
#include <string.h>

#include "roles/common/formats/parquet/codec/unpack.h"
#include "roles/common/formats/parquet/codec/zstd_page.h"

#define MOST ((size_t)1 << 19)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare(ZSTD_DCtx *library, const void *frame, size_t size) {
    const unsigned long long n = ZSTD_getFrameContentSize(frame, size);
    if (n > MOST)
        return;
    unsigned char *in = calloc(1, size + SC_PQ_SLACK), *own = malloc(n + SC_PQ_SLACK), *expected = malloc(n + 1);
    if (!in || !own || !expected)
        abort();
    memcpy(in, frame, size);
    if (sc_zstd_page_decode(library, in, size, own, n) &&
        (ZSTD_decompressDCtx(library, expected, n, frame, size) != n || memcmp(own, expected, n) != 0))
        abort();
    free(in);
    free(own);
    free(expected);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    ZSTD_DCtx *library = ZSTD_createDCtx();
    const size_t room = ZSTD_compressBound(size);
    void *frame = malloc(room);
    if (!library || !frame)
        abort();
    compare(library, data, size);
    compare(library, frame, ZSTD_compress(frame, room, data, size, (int)(size % 12) - 2));
    free(frame);
    ZSTD_freeDCtx(library);
    return 0;
}
