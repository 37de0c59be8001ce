#include "stream.h"

#include "recode.h"

#define IN_BYTES ((size_t)128 << 10)

struct sc_error *sc_stream_open(const struct sc_reader_env *env, struct sc_file_info file, struct sc_str encoding, uint64_t off,
                                struct sc_stream *ret) {
    *ret = (struct sc_stream){.env = env, .off = off};
    enum sc_pack how = sc_pack_of(file.path);
    struct sc_error *e = sc_table_file_get(env, file, NULL, &ret->file);
    if (!e && how) e = sc_unpack_open(how, &ret->unpack);
    if (!e && how && !(ret->in = malloc(IN_BYTES))) e = sc_error_no_memory();
    if (!e && encoding.n) e = sc_recode_open(encoding, &ret->recode);
    if (e) sc_stream_close(ret);
    return e;
}

void sc_stream_close(struct sc_stream *s) {
    sc_unpack_close(&s->unpack);
    sc_recode_close(s->recode);
    free(s->in);
    sc_table_file_put(s->file);
    *s = (struct sc_stream){0};
}

static struct sc_error *read_file(struct sc_stream *s, void *buf, size_t n, size_t *got) {
    *got = (size_t)SC_MIN((uint64_t)n, s->file->size - SC_MIN(s->off, s->file->size));
    if (*got) SC_TRY(sc_reader_env_read(s->env, s->file->file, s->off, buf, *got));
    s->off += *got;
    return NULL;
}

static struct sc_error *read_plain(struct sc_stream *s, void *buf, size_t n, size_t *got) {
    unsigned char *to = buf;
    *got = 0;
    if (!s->unpack.how) return read_file(s, buf, n, got);
    while (*got < n) {
        if (s->in_at == s->in_n) {
            s->in_at = 0;
            SC_TRY(read_file(s, s->in, IN_BYTES, &s->in_n));
        }
        bool at_end = !s->in_n;
        if (at_end && !s->unpack.is_open) return NULL;
        size_t took = s->in_n - s->in_at, k = n - *got;
        bool ok = sc_unpack_step(&s->unpack, s->in + s->in_at, &took, to + *got, &k);
        if (!ok || (at_end && !k))
            return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(s->file->path))}, {"offset", SC_F("%" PRIu64, s->off - (s->in_n - s->in_at))},
                          {"reason", ok ? "its compressed data is truncated" : "it cannot be decompressed"});
        s->in_at += took;
        *got += k;
    }
    return NULL;
}

struct sc_error *sc_stream_read(struct sc_stream *s, void *buf, size_t n, size_t *got) {
    if (!s->recode) return read_plain(s, buf, n, got);
    for (*got = 0; *got < n;) {
        size_t room, more, k = 0;
        char *in = sc_recode_room(s->recode, &room);
        SC_TRY(read_plain(s, in, room, &more));
        SC_TRY(sc_recode_step(s->recode, more, more < room, (char *)buf + *got, n - *got, &k));
        *got += k;
        if (!k && !more) break;
    }
    return NULL;
}
