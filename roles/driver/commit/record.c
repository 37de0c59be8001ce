#include "record.h"

#include <xxhash.h>

#include "base/remote.h"
#include "net/store/store.h"
#include "net/store/trial/trial.h"
#include "roles/common/storage/storage.h"

static struct sc_error *write_record(const struct sc_storage *s, struct sc_str path, const char *mark,
                                     const struct sc_buf *body, enum sc_durable how,
                                     const struct sc_file_modes *restricted) {
    struct sc_buf head = {0};
    struct sc_sink *sink = NULL;
    sc_put_bytes(&head, mark, 4);
    sc_put_u32(&head, (uint32_t)body->n);
    sc_put_u64(&head, XXH3_64bits(body->p, body->n));
    bool failed = !path.p || head.failed || body->failed || body->n > UINT32_MAX;
    struct sc_error *e = failed ? sc_error_no_memory() : NULL;
    if (!e)
        e = restricted ? sc_storage_create_restricted(restricted, path, &sink) : s->create(s->self, path, &sink);
    if (!e)
        e = s->write(s->self, sink, head.p, head.n);
    if (!e)
        e = s->write(s->self, sink, body->p, body->n);
    sc_buf_free(&head);
    if (!e)
        return s->commit(s->self, sink, how);
    s->abort(s->self, sink);
    return e;
}

struct sc_error *sc_record_write(const struct sc_storage *s, struct sc_str path, const char *mark,
                                 const struct sc_buf *body, enum sc_durable how) {
    return write_record(s, path, mark, body, how, NULL);
}

struct sc_error *sc_record_write_secret(const struct sc_storage *s, struct sc_str path, const char *mark,
                                        const struct sc_buf *body, enum sc_durable how) {
    struct sc_arena a = {0};
    struct sc_error *e = path.p && sc_trial_directory(s) ? sc_trial_redirect(&a, s, &path) : NULL;
    const bool is_local = !e && sc_storage_kind(s, path) == SC_STORAGE_LOCAL;
    struct sc_file_modes modes;
    e = is_local ? sc_stores_file_modes(s, path, &modes) : e;
    e = e ? e : write_record(is_local ? sc_storage_local() : s, path, mark, body, how, is_local ? &modes : NULL);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_record_load(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                struct sc_str *ret) {
    struct sc_file *f;
    SC_TRY_ALLOC(path.p);
    SC_TRY(s->open(s->self, path, NULL, &f));
    uint64_t size = s->size(s->self, f);
    if (size > UINT32_MAX)
        size = 0; /* no record is that long, and an empty file is not valid either */
    char *p = sc_arena_alloc(a, (size_t)size + 1);
    struct sc_error *e = p ? s->read(s->self, f, 0, p, (size_t)size, NULL) : sc_error_no_memory();
    s->close(s->self, f);
    *ret = (struct sc_str){p, (size_t)size};
    return e;
}

bool sc_record_open(struct sc_str file, const char *mark, struct sc_reader *ret_body) {
    *ret_body = sc_reader(file.p, file.n);
    const unsigned char *found = sc_get_bytes(ret_body, 4);
    uint32_t n = sc_get_u32(ret_body);
    uint64_t checksum = sc_get_u64(ret_body);
    return found && !ret_body->failed && memcmp(found, mark, 4) == 0 && n == sc_get_left(ret_body) &&
           checksum == XXH3_64bits(ret_body->p, n);
}
