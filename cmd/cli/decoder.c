#include "decoder.h"

#include "base/charset.h"

struct sc_encoding {
    const char *name; /* NULL: UTF-8 */
    struct sc_str mark;
};

/* UTF-32LE precedes UTF-16LE, whose mark is a prefix of its own. The last row matches everything. */
static const struct sc_encoding encodings[] = {
    {"UTF-32LE", {"\xff\xfe\0\0", 4}}, {"UTF-32BE", {"\0\0\xfe\xff", 4}}, {"UTF-16LE", {"\xff\xfe", 2}},
    {"UTF-16BE", {"\xfe\xff", 2}},     {NULL, {"\xef\xbb\xbf", 3}},       {NULL, {"", 0}},
};

static void detect_encoding(struct sc_decoder *d, struct sc_str *text, bool last) {
    for (const struct sc_encoding *candidate = encodings; !d->encoding; candidate++) {
        if (sc_str_starts(*text, candidate->mark)) {
            d->encoding = candidate;
            d->offset = candidate->mark.n;
            *text = sc_str_sub(*text, candidate->mark.n, text->n);
        } else if (!last && sc_str_starts(candidate->mark, *text)) {
            return;
        }
    }
}

static struct sc_error *invalid(const struct sc_decoder *d) {
    return SC_ERR(IO, {"action", "read"}, {"path", d->name},
                  {"reason", SC_F("it starts with a %s byte-order mark, but has an invalid or incomplete character at "
                                  "byte %" PRIu64 "; save it as UTF-8",
                                  d->encoding->name, d->offset)});
}

/* Leaves an incomplete mark or character in *text. */
static struct sc_error *decode(struct sc_decoder *d, struct sc_str *text, bool last, struct sc_buf *out) {
    struct sc_charset charset = {0};
    detect_encoding(d, text, last);
    if (!d->encoding)
        return NULL;
    const size_t length = text->n;
    if (!d->encoding->name) {
        sc_put_bytes(out, text->p, length);
        text->n = 0;
        return NULL;
    }
    if (!sc_charset_open(&charset, sc_str_c(d->encoding->name), SC_CHARSET_DECODE))
        return SC_ERR(IO, {"action", "read"}, {"path", d->name},
                      {"reason", SC_F("iconv cannot convert %s here; save it as UTF-8", d->encoding->name)});
    const bool is_valid = sc_charset_convert(&charset, text, SC_CHARSET_STRICT | (last ? 0 : SC_CHARSET_MORE), out);
    sc_charset_close(&charset);
    d->offset += length - text->n;
    return is_valid ? NULL : invalid(d);
}

struct sc_error *sc_decoder_feed(struct sc_decoder *d, struct sc_str input, bool last, struct sc_buf *out) {
    struct sc_buf joined = {0};
    sc_put_bytes(&joined, d->pending, d->n_pending);
    sc_put_bytes(&joined, input.p, input.n);
    struct sc_str text = {joined.n ? (const char *)joined.p : "", joined.n};
    struct sc_error *e = joined.failed ? sc_error_no_memory() : decode(d, &text, last, out);
    d->n_pending = SC_MIN(text.n, sizeof d->pending);
    memcpy(d->pending, text.p, d->n_pending);
    sc_buf_free(&joined);
    return e;
}
