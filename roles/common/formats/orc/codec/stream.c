#include "stream.h"

#include <errno.h>

#include "roles/common/formats/parquet/meta/meta.h"

#define READ_AHEAD ((uint64_t)32 << 10)  /* at least, for streams of very small chunks */
#define CARRY_BYTES ((size_t)32 << 10)   /* room for what is left of one chunk, before the next */
#define METADATA_MAX ((size_t)512 << 20) /* decompressed bytes of a footer or an index */
#define ENDS_EARLY "a stream ends before its values do"

static const unsigned char no_bytes[SC_PQ_SLACK];

struct sc_error *sc_orc_stream_corrupt(const struct sc_orc_stream *s, const char *reason) {
    return sc_pq_corrupt(s->source->file->path, s->chunk_at, reason);
}

static void move_to(struct sc_orc_stream *s, uint64_t at) {
    s->next = s->chunk_at = at;
    s->p = s->end = no_bytes;
    s->chunk = NULL;
}

void sc_orc_stream_open(struct sc_orc_stream *s, struct sc_orc_source *source, struct sc_orc_range range) {
    s->source = source;
    s->start = range.at;
    s->stop = range.at + range.length;
    move_to(s, range.at);
}

void sc_orc_stream_release(struct sc_orc_stream *s) {
    s->is_lent = false;
    s->n_held = 0;
}

void sc_orc_stream_free(struct sc_orc_stream *s) {
    for (uint32_t i = 0; i < s->n_pool; i++)
        sc_pq_buf_free(&s->pool[i]);
    free(s->pool);
    sc_pq_buf_free(&s->plain);
    sc_pq_buf_free(&s->raw);
    *s = (struct sc_orc_stream){0};
}

struct sc_error *sc_orc_stream_raw(struct sc_orc_stream *s, struct sc_orc_range range, const unsigned char **ret) {
    struct sc_orc_range *held = &s->raw_range;
    if (range.length > s->stop - range.at)
        return sc_orc_stream_corrupt(s, "a compressed chunk extends past the end of its stream");
    if (!s->raw.p || range.at < held->at || range.at + range.length > held->at + held->length) {
        const uint64_t with_next_header = SC_MAX(range.length + SC_ORC_CHUNK_HEADER, READ_AHEAD);
        const uint64_t length = SC_MIN(with_next_header, s->stop - range.at);
        held->length = 0;
        if (!sc_pq_buf_reserve(&s->raw, length))
            return sc_error_no_memory();
        SC_TRY(sc_reader_env_read(s->source->env, s->source->file->file, range.at, s->raw.p, length));
        *held = (struct sc_orc_range){range.at, length};
    }
    *ret = s->raw.p + (range.at - held->at);
    return NULL;
}

/* Moves the unread bytes to the start of a buffer that is not lent and has room for `more` behind them. */
static struct sc_error *make_room(struct sc_orc_stream *s, size_t more) {
    const size_t left = (size_t)(s->end - s->p);
    struct sc_pq_buf *spare = NULL;
    struct sc_pq_buf fresh = {0};
    if (s->is_lent) {
        if (s->n_held == s->n_pool) {
            struct sc_pq_buf *pool = realloc(s->pool, (s->n_pool + 1) * sizeof *pool);
            SC_TRY_ALLOC(pool);
            s->pool = pool;
            pool[s->n_pool++] = fresh;
        }
        spare = &s->pool[s->n_held];
    } else if (s->plain.p && left + more <= s->plain.cap) {
        if (s->p != s->plain.p)
            memmove(s->plain.p, s->p, left);
        s->p = s->plain.p;
        s->end = s->p + left;
        return NULL;
    }
    struct sc_pq_buf *to = spare ? spare : &fresh;
    if (!sc_pq_buf_reserve(to, SC_MAX(left + left / 2, CARRY_BYTES) + more))
        return sc_error_no_memory();
    memcpy(to->p, s->p, left);
    const struct sc_pq_buf old = s->plain;
    s->plain = *to;
    *to = old;
    sc_pq_buf_free(&fresh);
    s->n_held += s->is_lent;
    s->is_lent = false;
    s->p = s->plain.p;
    s->end = s->p + left;
    return NULL;
}

/* Decompresses the chunk at s->next to `to`, which has room for the largest. */
static struct sc_error *read_chunk(struct sc_orc_stream *s, unsigned char *to, size_t *ret_n) {
    struct sc_orc_source *source = s->source;
    const unsigned char *raw = NULL;
    if (source->codec == SC_ORC_UNCOMPRESSED) {
        *ret_n = SC_MIN(s->stop - s->next, (uint64_t)source->chunk_bytes);
        s->next += *ret_n;
        return sc_reader_env_read(source->env, source->file->file, s->chunk_at, to, *ret_n);
    }
    SC_TRY(sc_orc_stream_raw(s, (struct sc_orc_range){s->next, SC_ORC_CHUNK_HEADER}, &raw));
    const uint32_t header = raw[0] | (uint32_t)raw[1] << 8 | (uint32_t)raw[2] << 16;
    const uint32_t size = header >> 1;
    SC_TRY(sc_orc_stream_raw(s, (struct sc_orc_range){s->next + SC_ORC_CHUNK_HEADER, size}, &raw));
    s->next += SC_ORC_CHUNK_HEADER + size;
    *ret_n = size;
    if (!(header & 1))
        *ret_n = sc_orc_decompress(&source->decompressor, source->codec, raw, size, to, source->chunk_bytes);
    else if (size <= source->chunk_bytes)
        memcpy(to, raw, size);
    if (*ret_n == SIZE_MAX && errno == ENOMEM)
        return sc_error_no_memory();
    return *ret_n <= source->chunk_bytes ? NULL : sc_orc_stream_corrupt(s, "a chunk cannot be decompressed");
}

struct sc_error *sc_orc_stream_load_(struct sc_orc_stream *s, size_t n) {
    while ((size_t)(s->end - s->p) < n && s->next < s->stop) {
        size_t size = 0;
        SC_TRY(sc_cancel_check(s->source->env->cancel));
        s->chunk = NULL;
        s->chunk_at = s->next;
        SC_TRY(make_room(s, s->source->chunk_bytes));
        SC_TRY(read_chunk(s, s->plain.p + (s->end - s->p), &size));
        s->chunk = s->end;
        s->end += size;
    }
    return NULL;
}

struct sc_error *sc_orc_stream_take(struct sc_orc_stream *s, size_t n, const unsigned char **ret) {
    SC_TRY(sc_orc_stream_want(s, n));
    *ret = s->p;
    if ((size_t)(s->end - s->p) < n)
        return sc_orc_stream_corrupt(s, ENDS_EARLY);
    s->p += n;
    return NULL;
}

struct sc_error *sc_orc_stream_skip(struct sc_orc_stream *s, uint64_t n) {
    while (n > (uint64_t)(s->end - s->p)) {
        n -= (uint64_t)(s->end - s->p);
        s->p = s->end;
        if (s->source->codec == SC_ORC_UNCOMPRESSED && n <= s->stop - s->next) {
            move_to(s, s->next + n);
            return NULL;
        }
        if (s->next == s->stop)
            return sc_orc_stream_corrupt(s, ENDS_EARLY);
        SC_TRY(sc_orc_stream_load_(s, 1));
    }
    s->p += n;
    return NULL;
}

struct sc_error *sc_orc_stream_unpack(struct sc_orc_stream *s, struct sc_orc_source *source, struct sc_orc_range range,
                                      struct sc_arena *a, const ProtobufCMessageDescriptor *type, void *ret) {
    sc_orc_stream_open(s, source, range);
    SC_TRY(sc_orc_stream_want(s, METADATA_MAX));
    if (s->next < s->stop)
        return sc_orc_stream_corrupt(s, "a footer or index is larger than 512 MiB");
    const struct sc_str bytes = {(const char *)s->p, (size_t)(s->end - s->p)};
    size_t budget = sc_orc_budget(bytes);
    const void *message = sc_protobuf_unpack(a, type, bytes, &budget);
    memcpy(ret, (const void *)&message, sizeof message);
    return budget ? NULL : sc_orc_stream_corrupt(s, "a footer or index takes too much memory to decode");
}

struct sc_error *sc_orc_stream_seek(struct sc_orc_stream *s, const uint64_t **positions) {
    const bool has_chunks = s->source->codec != SC_ORC_UNCOMPRESSED;
    const uint64_t offset = *(*positions)++;
    const uint64_t within = has_chunks ? *(*positions)++ : 0;
    if (offset > s->stop - s->start)
        return sc_orc_stream_corrupt(s, "the row index points past the end of a stream");
    const uint64_t at = s->start + offset;
    if (s->chunk && (at == s->chunk_at || (!has_chunks && at > s->chunk_at && at <= s->next)))
        s->p = s->chunk + (at - s->chunk_at);
    else
        move_to(s, at);
    return sc_orc_stream_skip(s, within);
}
