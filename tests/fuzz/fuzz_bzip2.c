/* The splits of a sound bzip2 file must have the lines of the whole. The first byte adds to the size of a
 * split. The second is the size of a block if the rest is a text to compress, or 0 if it is the file. */
#include "tests/support/bzip2_file.h"

#define PIECES_MAX 8u /* blocks of a text, and splits: each takes megabytes of buffers */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_buf packed = {0}, whole = {0}, parts = {0};
    if (size < 3)
        return 0;
    struct sc_str file = {(const char *)data + 2, size - 2};
    if (data[1]) {
        sc_bzip2_file_append(&packed, sc_str_sub(file, 0, (size_t)data[1] * PIECES_MAX), data[1]);
        file = (struct sc_str){(const char *)packed.p, packed.n};
    }
    const struct sc_str sep = data[0] & 1 ? SC_STR("<>") : (struct sc_str){0};
    struct sc_error *of_whole = sc_bzip2_file_lines(file, sep, file.n, &whole);
    struct sc_error *of_parts = sc_bzip2_file_lines(file, sep, file.n / PIECES_MAX + data[0] + 1, &parts);
    if (!of_whole && (of_parts || whole.n != parts.n || (whole.n && memcmp(whole.p, parts.p, whole.n) != 0)))
        abort();
    sc_error_free(of_whole);
    sc_error_free(of_parts);
    sc_buf_free(&packed);
    sc_buf_free(&whole);
    sc_buf_free(&parts);
    return 0;
}
