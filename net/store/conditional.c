/* Put-if-absent. A refusal may answer the repetition of a request that has succeeded, and a request without an answer
 * may have succeeded too, so after any failure the file's content decides. */
#include "private.h"

/* PATH_NOT_FOUND if there is no file. A cancelled statement must learn its outcome too. */
static struct sc_error *read_back(const struct sc_remote_call *like, struct sc_str content, bool *ret_is_ours) {
    struct sc_remote_call c = sc_store_call_for_key(like, like->key);
    struct sc_file_info file = {c.path};
    struct sc_error *cancelled = sc_cancel_check(c.cancel);
    if (cancelled)
        sc_store_call_clean_up(&c);
    sc_error_free(cancelled);
    struct sc_error *e = c.client->backend->stat(&c, &file);
    *ret_is_ours = false;
    if (!e && content.n && file.size == content.n) { /* an empty file may be anybody's */
        char *bytes = sc_arena_alloc(&c.text.mem, content.n);
        e = bytes ? c.client->backend->read(&c, &file, (struct sc_byte_range){0, content.n}, bytes)
                  : sc_error_no_memory();
        *ret_is_ours = !e && sc_str_eq(content, (struct sc_str){bytes, content.n});
    }
    sc_store_call_free(&c);
    return e;
}

static struct sc_error *put(struct sc_remote_call *c, struct sc_str content, bool *ret_created) {
    struct sc_error *e = c->client->backend->put_new(c, sc_body_of(content));
    *ret_created = !e;
    if (!e)
        return NULL;
    struct sc_error *unread = read_back(c, content, ret_created);
    if (!unread) {
        sc_error_free(e);
        return NULL;
    }
    const bool is_refused = unread->cls == SC_E_PATH_NOT_FOUND && c->attempts <= 1 &&
                            (e->cls == SC_E_STORAGE_DENIED || e->cls == SC_E_STORAGE_SETTING);
    sc_error_free(unread);
    return is_refused ? e
                      : sc_error_because(SC_ERR(STORAGE_OUTCOME_UNKNOWN, {"path", sc_text_copy(&c->text, c->path)}), e);
}

static struct sc_error *put_twice(struct sc_remote_call *c) {
    bool is_created = false;
    struct sc_error *e = put(c, SC_STR("first"), &is_created);
    if (!e)
        e = put(c, SC_STR("second"), &is_created);
    if (e && e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN) { /* of a probe, that does not matter */
        struct sc_error *cause = e->cause;
        e->cause = NULL;
        sc_error_free(e);
        return cause;
    }
    if (e || !is_created)
        return e;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "the store ignores conditions, so concurrent commits would be lost; upgrade it, or let "
                              "its proxy pass If-None-Match on");
}

/* Some servers and proxies with S3's API accept the condition and replace the object all the same. */
static struct sc_error *check_store(struct sc_remote_call *c) {
    SC_TRY(sc_store_call_require_creatable(c));
    if (c->client->backend->kind != SC_STORAGE_OBJECTS || atomic_load(&c->client->honours_conditions))
        return NULL;
    struct sc_remote_call probe = sc_store_call_for_key(c, sc_store_call_temporary_key(c));
    if (c->text.failed)
        return sc_error_no_memory();
    struct sc_error *e = put_twice(&probe);
    atomic_store(&c->client->honours_conditions, !e);
    sc_store_call_clean_up(&probe);
    sc_error_free(c->client->backend->remove(&probe));
    sc_store_call_free(&probe);
    return e;
}

struct sc_error *sc_remote_check_put_if_absent(void *self, struct sc_str directory) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "make conditional writes in", directory, &c);
    if (!e)
        c.key = sc_str_c(sc_text_printf(&c.text, SC_STR_FMT "%sprobe", SC_STR_ARG(c.key), c.key.n ? "/" : ""));
    return sc_store_call_end(v->stores, &c, e ? e : check_store(&c));
}

struct sc_error *sc_remote_put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    struct sc_error *e = sc_store_call_begin(v, "make a conditional write of", path, &c);
    if (!e)
        e = check_store(&c);
    return sc_store_call_end(v->stores, &c, e ? e : put(&c, content, ret_created));
}
