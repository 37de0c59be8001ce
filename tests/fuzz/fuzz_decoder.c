/* Any bytes as a script: decoding them whole and byte by byte has the same outcome. */
#include "cmd/cli/decoder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool decode(struct sc_str input, size_t piece_bytes, struct sc_buf *out) {
    struct sc_decoder decoder = {.name = "input"};
    struct sc_error *e = NULL;
    for (size_t at = 0; at < input.n && !e; at += piece_bytes)
        e = sc_decoder_feed(&decoder, sc_str_sub(input, at, at + piece_bytes), false, out);
    if (!e)
        e = sc_decoder_feed(&decoder, SC_STR(""), true, out);
    bool valid = !e;
    sc_error_free(e);
    return valid;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sc_str input = {(const char *)data, size};
    struct sc_buf whole = {0}, pieces = {0};
    if (decode(input, size, &whole) != decode(input, 1, &pieces))
        abort();
    if (whole.n != pieces.n || (whole.n && memcmp(whole.p, pieces.p, whole.n) != 0))
        abort();
    sc_buf_free(&whole);
    sc_buf_free(&pieces);
    return 0;
}
