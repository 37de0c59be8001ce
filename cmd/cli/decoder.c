#include "decoder.h"

struct sc_encoding {
    const char *name, *mark;
    size_t mark_bytes, unit_bytes;
    bool big_endian;
};

/* UTF-32LE precedes UTF-16LE, whose mark is a prefix of its own. The last row matches everything. */
static const struct sc_encoding encodings[] = {
    {"UTF-32LE", "\xff\xfe\0\0", 4, 4, false}, {"UTF-32BE", "\0\0\xfe\xff", 4, 4, true},
    {"UTF-16LE", "\xff\xfe", 2, 2, false},     {"UTF-16BE", "\xfe\xff", 2, 2, true},
    {"UTF-8", "\xef\xbb\xbf", 3, 1, false},    {"UTF-8", "", 0, 1, false},
};

static void consume(struct sc_decoder *d, size_t n) {
    d->n_pending -= n;
    d->offset += n;
    memmove(d->pending, d->pending + n, d->n_pending);
}

static void detect_encoding(struct sc_decoder *d, bool last) {
    for (const struct sc_encoding *candidate = encodings; !d->encoding; candidate++) {
        if (memcmp(d->pending, candidate->mark, SC_MIN(d->n_pending, candidate->mark_bytes)) != 0)
            continue;
        if (d->n_pending >= candidate->mark_bytes) {
            d->encoding = candidate;
            consume(d, candidate->mark_bytes);
        } else if (!last) {
            return;
        }
    }
}

static uint32_t code_unit(const struct sc_decoder *d, size_t index) {
    size_t n = d->encoding->unit_bytes;
    uint32_t unit = 0;
    for (size_t i = 0; i < n; i++)
        unit = unit << 8 | d->pending[index * n + (d->encoding->big_endian ? i : n - 1 - i)];
    return unit;
}

static void put_utf8(struct sc_buf *out, uint32_t code_point) {
    static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned more = (unsigned)(code_point >= 0x80) + (code_point >= 0x800) + (code_point >= 0x10000);
    sc_put_u8(out, (uint8_t)(lead[more] | code_point >> 6 * more));
    while (more--)
        sc_put_u8(out, (uint8_t)(0x80 | (code_point >> 6 * more & 0x3f)));
}

static struct sc_error *invalid(const struct sc_decoder *d) {
    return SC_ERR(IO, {"action", "read"}, {"path", d->name},
                  {"reason", SC_F("it starts with a %s byte-order mark, but has an invalid or incomplete character at "
                                  "byte %" PRIu64 "; save it as UTF-8",
                                  d->encoding->name, d->offset)});
}

/* Converts the pending bytes if they form a character. */
static struct sc_error *convert_pending(struct sc_decoder *d, struct sc_buf *out) {
    size_t n = d->encoding->unit_bytes;
    if (n == 1) {
        sc_put_bytes(out, d->pending, d->n_pending);
        consume(d, d->n_pending);
    }
    if (d->n_pending < n)
        return NULL;
    uint32_t code_point = code_unit(d, 0);
    if (n == 2 && code_point >= 0xd800 && code_point < 0xdc00) {
        if (d->n_pending < 4)
            return NULL;
        uint32_t low = code_unit(d, 1);
        if (low < 0xdc00 || low > 0xdfff)
            return invalid(d);
        code_point = 0x10000 + ((code_point - 0xd800) << 10) + (low - 0xdc00);
        n = 4;
    }
    if (code_point > 0x10ffff || (code_point >= 0xd800 && code_point <= 0xdfff))
        return invalid(d);
    put_utf8(out, code_point);
    consume(d, n);
    return NULL;
}

struct sc_error *sc_decoder_feed(struct sc_decoder *d, struct sc_str input, bool last, struct sc_buf *out) {
    for (size_t i = 0; i < input.n; i++) {
        if (d->encoding && d->encoding->unit_bytes == 1) {
            sc_put_bytes(out, input.p + i, input.n - i);
            break;
        }
        d->pending[d->n_pending++] = (unsigned char)input.p[i];
        detect_encoding(d, false);
        if (d->encoding)
            SC_TRY(convert_pending(d, out));
    }
    if (!last)
        return NULL;
    detect_encoding(d, true);
    SC_TRY(convert_pending(d, out));
    return d->n_pending ? invalid(d) : NULL;
}
