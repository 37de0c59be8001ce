#include "stream.h"

#include "recode.h"

struct sc_error *sc_stream_open(const struct sc_reader_env *env, struct sc_file_info file, struct sc_str encoding, uint64_t off,
                                struct sc_stream *ret) {
    *ret = (struct sc_stream){.env = env, .off = off};
    enum sc_pack how = sc_pack_of(file.path);
    struct sc_error *e = sc_table_file_get(env, file, NULL, &ret->file);
    if (!e && how) e = sc_unpacker_open(how, &ret->unpacker);
    if (!e && encoding.n) e = sc_recode_open(encoding, &ret->recode);
    if (e) sc_stream_close(ret);
    return e;
}

void sc_stream_close(struct sc_stream *s) {
    sc_unpacker_close(s->unpacker);
    sc_recode_close(s->recode);
    sc_table_file_put(s->file);
    *s = (struct sc_stream){0};
}

static struct sc_error *read_file(void *self, void *buf, size_t n, size_t *got) {
    struct sc_stream *s = self;
    *got = (size_t)SC_MIN((uint64_t)n, s->file->size - SC_MIN(s->off, s->file->size));
    if (*got) SC_TRY(sc_reader_env_read(s->env, s->file->file, s->off, buf, *got));
    s->off += *got;
    return NULL;
}

static struct sc_error *read_plain(struct sc_stream *s, void *buf, size_t n, size_t *got) {
    return s->unpacker ? sc_unpacker_read(s->unpacker, (struct sc_unpacker_source){read_file, s, s->file->path}, buf, n, got) : read_file(s, buf, n, got);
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
