#include "bzip2_file.h"

#include "memory_file.h"
#include "roles/common/formats/io/window.h"

#define END_MAGIC UINT64_C(0x177245385090)
#define HEADER_BITS 32u
#define MAGIC_BITS 48u
#define CHECKSUM_BITS 32u

struct bit_writer {
    struct sc_buf *out;
    uint64_t n_bits;
};

static uint64_t get_bits(const struct sc_buf *b, uint64_t at, unsigned n) {
    uint64_t bits = 0;
    for (; n; n--, at++)
        bits = bits << 1 | (b->p[at / 8] >> (7 - at % 8) & 1);
    return bits;
}

static void put_bits(struct bit_writer *w, uint64_t bits, unsigned n) {
    for (; n; n--, w->n_bits++) {
        if (w->n_bits % 8 == 0)
            sc_put_u8(w->out, 0);
        if (w->out->failed)
            abort();
        w->out->p[w->out->n - 1] |= (unsigned char)((bits >> (n - 1) & 1) << (7 - w->n_bits % 8));
    }
}

/* Takes the block out of a stream of its own, and returns its checksum. */
static uint32_t put_block(struct bit_writer *w, struct sc_str text) {
    struct sc_packer packer;
    struct sc_buf stream = {0};
    if (sc_packer_open(SC_PACK_BZIP2, &packer) || sc_packer_put(&packer, text.p, text.n, true, &stream))
        abort();
    sc_packer_close(&packer);
    uint64_t end = stream.n * 8 - MAGIC_BITS - CHECKSUM_BITS;
    while (get_bits(&stream, end, MAGIC_BITS) != END_MAGIC)
        end--;
    for (uint64_t at = HEADER_BITS; at < end; at++)
        put_bits(w, get_bits(&stream, at, 1), 1);
    const uint32_t checksum = (uint32_t)get_bits(&stream, HEADER_BITS + MAGIC_BITS, CHECKSUM_BITS);
    sc_buf_free(&stream);
    return checksum;
}

void sc_bzip2_file_append(struct sc_buf *file, struct sc_str text, size_t block_bytes) {
    struct bit_writer w = {file};
    uint32_t checksum = 0;
    sc_put_bytes(file, "BZh9", 4);
    for (size_t at = 0; at < text.n; at += block_bytes) {
        const struct sc_str block = {text.p + at, SC_MIN(block_bytes, text.n - at)};
        checksum = (checksum << 1 | checksum >> 31) ^ put_block(&w, block);
    }
    put_bits(&w, END_MAGIC, MAGIC_BITS);
    put_bits(&w, checksum, CHECKSUM_BITS);
}

static struct sc_error *put_lines(struct sc_window *w, struct sc_buf *lines) {
    while (!sc_window_done(w)) {
        struct sc_str line;
        if (!sc_window_line(w, &line)) {
            SC_TRY(sc_window_fill(w));
            continue;
        }
        sc_put_bytes(lines, line.p, line.n);
        sc_put_u8(lines, '\n');
    }
    return NULL;
}

struct sc_error *sc_bzip2_file_lines(struct sc_str file, struct sc_str sep, uint64_t split_bytes,
                                     struct sc_buf *lines) {
    struct sc_memory_file m;
    const struct sc_reader_env env = {.storage = sc_memory_file(&m, file.p, file.n)};
    const struct sc_file_info info = {.path = SC_STR("lines.bz2"), .size = file.n};
    struct sc_error *e = NULL;
    for (uint64_t off = 0; off < file.n && !e; off += split_bytes) {
        struct sc_window w = {0};
        e = sc_window_open(&w, &env, info, (struct sc_str){0}, sep, off, SC_MIN(split_bytes, file.n - off));
        if (!e)
            e = put_lines(&w, lines);
        sc_window_close(&w);
    }
    if (lines->failed)
        abort();
    return e;
}
