/* Any bytes as a snappy block: the own decoder gives what the library gives, with and without wide instructions. */
#include <snappy-c.h>
#include <stdlib.h>
#include <string.h>

#include "roles/common/formats/parquet/codec/snappy.h"
#include "roles/common/formats/parquet/codec/unpack.h"

#define MOST ((size_t)1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    size_t n, lib_n;
    if (snappy_uncompressed_length((const char *)data, size, &n) != SNAPPY_OK || n > MOST) return 0;
    unsigned char *in = malloc(size + SC_PQ_SLACK), *own = malloc(n + SC_PQ_SLACK), *lib = malloc(n + 1);
    if (!in || !own || !lib) abort();
    memcpy(in, data, size);
    memset(in + size, 0x55, SC_PQ_SLACK);
    lib_n = n;
    bool ok = snappy_uncompress((const char *)data, size, (char *)lib, &lib_n) == SNAPPY_OK;
    if (sc_snappy_decode(in, size, own, n) != ok || (ok && memcmp(own, lib, n) != 0)) abort();
    if (sc_snappy_decode_portable(in, size, own, n) != ok || (ok && memcmp(own, lib, n) != 0)) abort();
    free(in);
    free(own);
    free(lib);
    return 0;
}
