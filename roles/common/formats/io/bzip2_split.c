/* A stream is "BZh", a digit, blocks, an end marker with the checksum of the blocks' checksums, and padding to a byte.
 * Blocks are not aligned, so each is shifted into a stream of its own for libbz2. Positions are in bits. */
#include "bzip2_split.h"

#include "pack.h"

#include <endian.h>

#define BLOCK_MAGIC UINT64_C(0x314159265359)
#define END_MAGIC UINT64_C(0x177245385090)
#define MAGIC_BITS 48u
#define CHECKSUM_BITS 32u
#define HEADER_BITS 32u
#define HEADER_PREFIX 0x425a68u /* BZh */

#define INPUT_BYTES ((size_t)256 << 10)
#define MARGIN_BYTES ((size_t)32) /* behind a position that is searched: a magic number, and the word that loads it */
#define FEED_BYTES 4096u
#define OUTPUT_STEP_BYTES ((size_t)256 << 10)

enum verdict { SOUND, DAMAGED, TRUNCATED };

struct sc_bzip2_split {
    const struct sc_reader_env *env;
    const struct sc_table_file *file;
    uint64_t end;  /* of the split */
    uint64_t next; /* the magic number or the header that follows the current block */
    bool is_between_streams;
    bool has_checksum; /* the stream has been read from its header on */
    uint32_t checksum;
    struct sc_unpack decoder;
    uint64_t fed;       /* what the decoder gets next */
    struct sc_buf text; /* of the current block: 46 MB at most, since 5 of its 900,000 bytes stand for up to 255 */
    size_t text_at;
    bool is_past_end;
    uint64_t input_off; /* in bytes */
    size_t input_n;
    unsigned char input[INPUT_BYTES + MARGIN_BYTES]; /* zeros follow the end of the file */
};

/* ---- bits ---- */

static uint64_t file_bits(const struct sc_bzip2_split *s) {
    return s->file->size * 8;
}

/* Where the input stops being fit to search. */
static uint64_t loaded_end(const struct sc_bzip2_split *s) {
    const uint64_t end = s->input_off + s->input_n;
    return (end == s->file->size ? end : end - SC_MIN(end, (uint64_t)MARGIN_BYTES)) * 8;
}

/* Makes the input reach from `from` to beyond `to`, which is near, or to the end of the file. */
static struct sc_error *load(struct sc_bzip2_split *s, uint64_t from, uint64_t to) {
    const uint64_t off = SC_MIN(from / 8, s->file->size);
    SC_TRY(sc_cancel_check(s->env->cancel));
    if (s->input_n && off >= s->input_off && (to < loaded_end(s) || loaded_end(s) == file_bits(s)))
        return NULL;
    s->input_off = off;
    s->input_n = (size_t)SC_MIN(s->file->size - off, (uint64_t)INPUT_BYTES);
    memset(s->input + s->input_n, 0, MARGIN_BYTES);
    return s->input_n ? sc_reader_env_read(s->env, s->file->file, off, s->input, s->input_n) : NULL;
}

/* 1 to 56 bits that are loaded. */
static uint64_t bits_at(const struct sc_bzip2_split *s, uint64_t at, unsigned n) {
    uint64_t word;
    memcpy(&word, s->input + (at / 8 - s->input_off), sizeof word);
    return be64toh(word) << at % 8 >> (64 - n);
}

/* The first magic number of either kind that begins in [from, to), or else `to`. */
static uint64_t find_magic(const struct sc_bzip2_split *s, uint64_t from, uint64_t to) {
    for (uint64_t byte = from / 8 * 8; byte < to; byte += 8) {
        const uint64_t word = bits_at(s, byte, MAGIC_BITS + 8);
        for (unsigned shift = 0; shift < 8; shift++) {
            const uint64_t bits = word >> (8 - shift) & ((UINT64_C(1) << MAGIC_BITS) - 1);
            if ((bits == BLOCK_MAGIC || bits == END_MAGIC) && byte + shift >= from)
                return SC_MIN(byte + shift, to);
        }
    }
    return to;
}

/* ---- one block ---- */

/* Also takes all the text that the decoder can give then. */
static struct sc_error *feed(struct sc_bzip2_split *s, const unsigned char *in, size_t n, enum verdict *verdict) {
    for (size_t made = 0; *verdict == SOUND && (n || made == OUTPUT_STEP_BYTES);) {
        unsigned char *out = sc_buf_reserve(&s->text, OUTPUT_STEP_BYTES);
        size_t taken = n;
        SC_TRY_ALLOC(out);
        made = OUTPUT_STEP_BYTES;
        if (!sc_unpack_step(&s->decoder, in, &taken, out, &made)) {
            *verdict = DAMAGED;
            return s->decoder.lacks_memory ? sc_error_no_memory() : NULL;
        }
        s->text.n += made;
        in += taken;
        n -= taken;
    }
    return NULL;
}

/* Whole bytes, so up to 7 bits more. */
static struct sc_error *feed_until(struct sc_bzip2_split *s, uint64_t to, enum verdict *verdict) {
    unsigned char shifted[FEED_BYTES];
    while (s->fed < to && *verdict == SOUND) {
        size_t n = 0;
        for (; n < sizeof shifted && s->fed < to; s->fed += 8)
            shifted[n++] = (unsigned char)bits_at(s, s->fed, 8);
        SC_TRY(feed(s, shifted, n, verdict));
    }
    return NULL;
}

static struct sc_error *restart_decoder(struct sc_bzip2_split *s, uint64_t start, enum verdict *verdict) {
    static const unsigned char header[] = {'B', 'Z', 'h', '9'}; /* admits blocks of any size */
    struct sc_unpack fresh;
    SC_TRY(sc_unpack_open(SC_PACK_BZIP2, &fresh)); /* first, so that the library stays loaded */
    sc_unpack_close(&s->decoder);
    s->decoder = fresh;
    s->fed = start;
    s->text.n = s->text_at = 0;
    *verdict = SOUND;
    return feed(s, header, sizeof header, verdict);
}

/* Decodes the block at `start`, and sets s->next if it is sound. The decoder gives no text until it has a whole block,
 * so a magic number before that lies inside the block. The next one is fed too: the decoder accepts it only right
 * behind the block, and so nothing can lie between them. */
static struct sc_error *decode_block(struct sc_bzip2_split *s, uint64_t start, enum verdict *ret) {
    SC_TRY(restart_decoder(s, start, ret));
    for (uint64_t from = start + MAGIC_BITS; *ret == SOUND;) {
        if (from >= file_bits(s)) {
            *ret = TRUNCATED;
            break;
        }
        SC_TRY(load(s, SC_MIN(s->fed, from), from));
        const uint64_t limit = loaded_end(s), magic = find_magic(s, from, limit);
        SC_TRY(feed_until(s, magic, ret));
        if (magic < limit && s->text.n) {
            s->next = magic;
            return feed_until(s, magic + MAGIC_BITS, ret);
        }
        from = magic + (magic < limit);
    }
    return NULL;
}

/* ---- from block to block ---- */

static struct sc_error *refuse(const struct sc_bzip2_split *s, uint64_t at, enum verdict verdict) {
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(s->file->path))},
                  {"offset", SC_F("%" PRIu64, at / 8)},
                  {"reason", verdict == TRUNCATED ? "its compressed data is truncated" : "it cannot be decompressed"});
}

/* Reads the bits at s->next, and moves it on. */
static struct sc_error *take(struct sc_bzip2_split *s, unsigned n, uint64_t *ret) {
    if (s->next + n > file_bits(s))
        return refuse(s, s->next, TRUNCATED);
    SC_TRY(load(s, s->next, s->next));
    *ret = bits_at(s, s->next, n);
    s->next += n;
    return NULL;
}

static struct sc_error *begin_stream(struct sc_bzip2_split *s) {
    uint64_t header = 0;
    SC_TRY(take(s, HEADER_BITS, &header));
    if (header >> 8 != HEADER_PREFIX || (header & 0xff) < '1' || (header & 0xff) > '9')
        return refuse(s, s->next - HEADER_BITS, DAMAGED);
    s->is_between_streams = false;
    s->has_checksum = true;
    s->checksum = 0;
    return NULL;
}

static struct sc_error *end_stream(struct sc_bzip2_split *s, uint64_t checksum) {
    if (s->has_checksum && checksum != s->checksum)
        return refuse(s, s->next - CHECKSUM_BITS, DAMAGED);
    s->next = (s->next + 7) / 8 * 8;
    s->is_between_streams = true;
    return NULL;
}

static bool is_at_end(const struct sc_bzip2_split *s) {
    return s->is_between_streams && s->next == file_bits(s);
}

/* Passes the block or the end marker at s->next. */
static struct sc_error *advance(struct sc_bzip2_split *s) {
    uint64_t magic = 0, checksum = 0;
    enum verdict verdict = DAMAGED;
    if (s->is_between_streams)
        SC_TRY(begin_stream(s));
    const uint64_t start = s->next;
    SC_TRY(take(s, MAGIC_BITS, &magic));
    SC_TRY(take(s, CHECKSUM_BITS, &checksum));
    if (magic == END_MAGIC)
        return end_stream(s, checksum);
    if (magic == BLOCK_MAGIC)
        SC_TRY(decode_block(s, start, &verdict));
    if (verdict != SOUND)
        return refuse(s, start, verdict);
    s->checksum = (s->checksum << 1 | s->checksum >> 31) ^ (uint32_t)checksum;
    s->is_past_end = start >= s->end;
    return NULL;
}

static struct sc_error *find_first_block(struct sc_bzip2_split *s, uint64_t from) {
    while (from < s->end) {
        enum verdict verdict = DAMAGED;
        SC_TRY(load(s, from, from));
        const uint64_t limit = SC_MIN(loaded_end(s), s->end), magic = find_magic(s, from, limit);
        if (magic < limit && bits_at(s, magic, MAGIC_BITS) == BLOCK_MAGIC)
            SC_TRY(decode_block(s, magic, &verdict));
        if (verdict == SOUND) {
            s->is_between_streams = false;
            return NULL;
        }
        from = magic + (magic < limit);
    }
    s->text.n = 0;
    s->next = file_bits(s);
    return NULL;
}

struct sc_error *sc_bzip2_split_open(const struct sc_reader_env *env, const struct sc_table_file *file, uint64_t off,
                                     uint64_t len, struct sc_bzip2_split **ret) {
    if (file->size > UINT64_MAX / 16)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a bzip2 file of more than 1 EiB"});
    off = SC_MIN(off, file->size);
    struct sc_bzip2_split *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->env = env;
    s->file = file;
    s->end = (off + SC_MIN(len, file->size - off)) * 8;
    s->is_between_streams = true;
    struct sc_error *e = off ? find_first_block(s, off * 8) : NULL;
    if (e)
        sc_bzip2_split_close(s);
    else
        *ret = s;
    return e;
}

struct sc_error *sc_bzip2_split_read(struct sc_bzip2_split *s, void *buf, size_t n, size_t *ret_n) {
    while (s->text_at == s->text.n && !is_at_end(s))
        SC_TRY(advance(s));
    *ret_n = SC_MIN(n, s->text.n - s->text_at);
    if (*ret_n)
        memcpy(buf, s->text.p + s->text_at, *ret_n);
    s->text_at += *ret_n;
    return NULL;
}

bool sc_bzip2_split_is_past_end(const struct sc_bzip2_split *s) {
    return s->is_past_end;
}

void sc_bzip2_split_close(struct sc_bzip2_split *s) {
    if (!s)
        return;
    sc_unpack_close(&s->decoder);
    sc_buf_free(&s->text);
    free(s);
}
