/*     frame = magic, header, blocks
 *     block = 3 bytes (is it the last, its kind, its size), then plain bytes, one byte to repeat, or
 *             the literals, the number of sequences, and those
 *
 * A frame of the same blocks without their sequences decompresses to all the literals. libzstd puts them at the end of
 * the output, where they are read before the output reaches them. */
#include "zstd_page.h"

#include <stdlib.h>
#include <string.h>

#include "zstd_sequences.h"

#define BLOCK_HEADER 3u
#define BLOCK_MAX ((size_t)128 << 10)
/* With more plain bytes to a sequence, too many are not short. */
#define SEQUENCE_BYTES_MAX 12u
/* Below it, the tables take the time. */
#define SEQUENCES_MIN 64u

enum block_kind { PLAIN_BLOCK, RUN_BLOCK, COMPRESSED_BLOCK };
enum literals_kind { PLAIN_LITERALS, RUN_LITERALS };

/* No sizes, and a window of BLOCK_MAX. */
static const unsigned char frame_header[] = {0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x38};

struct block {
    const unsigned char *body, *literals_end, *sequences, *end;
    size_t n_literals;
    uint32_t n_sequences;
    enum block_kind kind;
    bool last;
};

static uint64_t little_endian(const unsigned char *p, size_t n) {
    uint64_t w = 0;
    memcpy(&w, p, n);
    return w;
}

/* NULL unless it is a frame of `plain` bytes without a dictionary or a checksum. */
static const unsigned char *first_block(const unsigned char *p, size_t n, size_t plain) {
    if (n < sizeof frame_header || memcmp(p, frame_header, 4) != 0 || p[4] & 0x1f)
        return NULL;
    const bool has_window = !(p[4] & 0x20);
    const size_t at = 5u + has_window, size_bytes = p[4] >> 6 ? (size_t)1 << (p[4] >> 6) : !has_window;
    if (at + size_bytes > n || (has_window && p[5] >> 3 > 20))
        return NULL;
    if (size_bytes && little_endian(p + at, size_bytes) + (size_bytes == 2 ? 256 : 0) != plain)
        return NULL;
    return p + at + size_bytes;
}

static bool split_compressed(struct block *b) {
    const uint64_t w = little_endian(b->body, 5), kind = w & 3, format = w >> 2 & 3;
    size_t size;
    if (kind == PLAIN_LITERALS || kind == RUN_LITERALS) {
        const size_t header = format == 3 ? 3 : format == 1 ? 2 : 1;
        b->n_literals = little_endian(b->body, header) >> (header == 1 ? 3 : 4);
        size = header + (kind == RUN_LITERALS ? 1 : b->n_literals);
    } else {
        const size_t header = format < 2 ? 3 : format + 2, width = header * 4 - 2, mask = ((size_t)1 << width) - 1;
        b->n_literals = w >> 4 & mask;
        size = header + (w >> (4 + width) & mask);
    }
    if (size >= (size_t)(b->end - b->body))
        return false;
    const unsigned char *p = b->literals_end = b->body + size;
    b->n_sequences = *p < 128 ? *p : *p < 255 ? (*p - 128u) << 8 | p[1] : 0x7f00 + (uint32_t)little_endian(p + 1, 2);
    b->sequences = p + (*p < 128 ? 1 : *p < 255 ? 2 : 3);
    return b->n_sequences ? b->sequences < b->end : p + 1 == b->end && !*p;
}

/* Reads the block that follows `b`. */
static bool next_block(struct block *b, const unsigned char *end) {
    if ((size_t)(end - b->end) < BLOCK_HEADER)
        return false;
    const size_t w = little_endian(b->end, BLOCK_HEADER), kind = w >> 1 & 3, size = kind == RUN_BLOCK ? 1 : w >> 3;
    *b = (struct block){
        .body = b->end + BLOCK_HEADER, .n_literals = w >> 3, .kind = (enum block_kind)kind, .last = w & 1};
    if (kind > COMPRESSED_BLOCK || w >> 3 > BLOCK_MAX || size > (size_t)(end - b->body))
        return false;
    b->end = b->literals_end = b->body + size;
    return kind != COMPRESSED_BLOCK || split_compressed(b);
}

static unsigned char *put_block_header(unsigned char *p, enum block_kind kind, size_t size, bool last) {
    const uint32_t w = (uint32_t)size << 3 | (uint32_t)kind << 1 | last;
    memcpy(p, &w, BLOCK_HEADER);
    return p + BLOCK_HEADER;
}

/* `stored`: the bytes of all blocks without their sequences. */
static bool decode_literals(ZSTD_DCtx *library, const unsigned char *first, const unsigned char *end, size_t stored,
                            unsigned char *to, size_t n) {
    unsigned char *frame = malloc(sizeof frame_header + stored + BLOCK_HEADER);
    if (!frame)
        return false;
    unsigned char *p = mempcpy(frame, frame_header, sizeof frame_header);
    for (struct block b = {.end = first}; !b.last && next_block(&b, end);) {
        const size_t size = (size_t)(b.literals_end - b.body);
        const bool compressed = b.kind == COMPRESSED_BLOCK;
        if (size == 1 && compressed) /* no literals: too short for older libraries */
            continue;
        p = mempcpy(put_block_header(p, b.kind, compressed ? size + 1 : b.n_literals, false), b.body, size);
        if (compressed)
            *p++ = 0;
    }
    p = put_block_header(p, PLAIN_BLOCK, 0, true);
    const bool ok = ZSTD_decompressDCtx(library, to, n, frame, (size_t)(p - frame)) == n;
    free(frame);
    return ok;
}

bool sc_zstd_page_is_supported(void) {
#ifdef __x86_64__
    return __builtin_cpu_supports("bmi2");
#else
    return true;
#endif
}

bool sc_zstd_page_decode(ZSTD_DCtx *library, const unsigned char *from, size_t n, unsigned char *to, size_t plain) {
    const unsigned char *first = first_block(from, n, plain), *end = from + n;
    if (!first || !sc_zstd_page_is_supported())
        return false;
    size_t literals = 0, sequences = 0, stored = 0;
    struct block b = {.end = first};
    while (!b.last) {
        if (!next_block(&b, end))
            return false;
        literals += b.n_literals;
        sequences += b.n_sequences;
        stored += BLOCK_HEADER + (size_t)(b.literals_end - b.body) + 1;
    }
    if (b.end != end || literals > plain || sequences < SC_MAX(plain / SEQUENCE_BYTES_MAX, SEQUENCES_MIN))
        return false;
    unsigned char *tail = to + plain - literals;
    if (!decode_literals(library, first, end, stored, tail, literals))
        return false;
    struct sc_zstd_frame f;
    sc_zstd_frame_init(&f, to, tail);
    for (b = (struct block){.end = first}; !b.last;)
        if (!next_block(&b, end) || !sc_zstd_frame_block(&f, b.n_literals, b.n_sequences, b.sequences, b.end))
            return false;
    return f.at == to + plain;
}
