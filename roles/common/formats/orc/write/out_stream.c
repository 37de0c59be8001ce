#include "out_stream.h"

#include "roles/common/formats/orc/codec/encode.h"

void sc_orc_out_init(struct sc_orc_out_stream *s, enum sc_orc_content content) {
    const struct sc_buf unlimited = {.limit = SIZE_MAX / 2}; /* the writer ends a stripe that grows too large */
    *s = (struct sc_orc_out_stream){content, unlimited, 0, unlimited, unlimited};
}

void sc_orc_out_free(struct sc_orc_out_stream *s) {
    sc_buf_free(&s->waiting);
    sc_buf_free(&s->plain);
    sc_buf_free(&s->compressed);
}

int64_t *sc_orc_out_integers(struct sc_orc_out_stream *s, uint32_t n) {
    void *room = sc_buf_reserve(&s->waiting, n * sizeof(int64_t));
    if (room)
        s->waiting.n += n * sizeof(int64_t);
    return room;
}

void sc_orc_out_bits(struct sc_orc_out_stream *s, const uint8_t *flags, uint32_t n) {
    unsigned char *p = sc_buf_reserve(&s->waiting, n / 8 + 1);
    if (!p)
        return;
    for (uint32_t i = 0; i < n;) {
        if (!flags && !s->bit && n - i >= 8) {
            *p++ = 0xff;
            i += 8;
            continue;
        }
        if (!s->bit)
            *p++ = 0;
        p[-1] |= (unsigned char)((!flags || flags[i]) << (7 - s->bit));
        s->bit = (s->bit + 1) % 8;
        i++;
    }
    s->waiting.n = (size_t)(p - s->waiting.p);
}

static void drop_front(struct sc_buf *b, size_t n) {
    if (n)
        memmove(b->p, b->p + n, b->n - n);
    b->n -= n;
}

static struct sc_error *compress_front(struct sc_orc_out_stream *s, struct sc_orc_compressor *c, size_t n) {
    if (s->waiting.failed || s->plain.failed)
        return sc_error_no_memory();
    if (n)
        SC_TRY(sc_orc_compress(c, s->plain.p, n, &s->compressed));
    drop_front(&s->plain, n);
    return NULL;
}

struct sc_error *sc_orc_out_compress(struct sc_orc_out_stream *s, struct sc_orc_compressor *c) {
    return compress_front(s, c, s->plain.n - s->plain.n % c->chunk_bytes);
}

struct sc_error *sc_orc_out_flush(struct sc_orc_out_stream *s, struct sc_orc_compressor *c, bool is_last) {
    if (is_last)
        s->bit = 0;
    const size_t n = s->waiting.n - (s->bit != 0);
    if (n && s->content >= SC_ORC_SIGNED)
        sc_orc_encode_integers(&s->plain, (const void *)s->waiting.p, n / sizeof(int64_t), s->content == SC_ORC_SIGNED);
    else if (n)
        sc_orc_encode_bytes(&s->plain, s->waiting.p, n);
    drop_front(&s->waiting, n);
    return is_last ? compress_front(s, c, s->plain.n) : sc_orc_out_compress(s, c);
}

struct sc_orc_position sc_orc_out_position(const struct sc_orc_out_stream *s) {
    return (struct sc_orc_position){s->compressed.n, s->plain.n, s->bit};
}

size_t sc_orc_position_numbers(const struct sc_orc_out_stream *s, enum sc_orc_codec codec, struct sc_orc_position p,
                               uint64_t *to) {
    size_t n = 0;
    to[n++] = codec == SC_ORC_UNCOMPRESSED ? p.offset + p.within : p.offset;
    if (codec != SC_ORC_UNCOMPRESSED)
        to[n++] = p.within;
    if (s->content != SC_ORC_RAW)
        to[n++] = 0; /* a row group begins with a run */
    if (s->content == SC_ORC_BITS)
        to[n++] = p.bit;
    return n;
}
