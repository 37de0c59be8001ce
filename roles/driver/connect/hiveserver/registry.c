#include <sodium.h>

#include "private.h"

#define OPERATIONS_MAX 256u /* of a session */
#define LARGEST_SHARE 4     /* one result counts for at most this part of the limit, or it would evict all others */

void sc_hs_lock(struct sc_hiveserver *h) {
    pthread_mutex_lock(&h->mutex);
}

static void free_session(struct sc_hs_session *s) {
    if (!s->shares_core)
        sc_connect_end_fork(s->core, SC_FORK_UNUSED);
    sodium_memzero(&s->user, sizeof s->user);
    free(s);
}

static void unreference(struct sc_hiveserver *h, struct sc_hs_handle *handle) {
    if (!--handle->refs)
        LIST_INSERT_HEAD(&h->garbage, handle, link);
}

void sc_hs_unlock(struct sc_hiveserver *h) {
    for (struct sc_hs_handle *first; (first = LIST_FIRST(&h->garbage));) {
        struct sc_hs_session *parent = first->operation ? first->session : NULL;
        LIST_REMOVE(first, link);
        pthread_mutex_unlock(&h->mutex);
        if (parent)
            sc_hs_free_operation(first->operation);
        else
            free_session(first->session);
        pthread_mutex_lock(&h->mutex);
        if (parent)
            unreference(h, &parent->handle);
    }
    pthread_mutex_unlock(&h->mutex);
}

/* ---- handles ---- */

static size_t bucket_of(const char *id) {
    return sc_hash_bytes(id, SC_UUID_BYTES) % SC_HS_BUCKETS;
}

static void add_handle(struct sc_hs_call *c, struct sc_hs_handle *handle) {
    *handle = (struct sc_hs_handle){
        .session = c->session, .operation = c->operation, .refs = 2, .used_ms = sc_connect_now(c->server->connect)};
    randombytes_buf(handle->id, sizeof handle->id);
    randombytes_buf(handle->secret, sizeof handle->secret);
    LIST_INSERT_HEAD(&c->server->buckets[bucket_of(handle->id)], handle, link);
}

static void close_handle(struct sc_hiveserver *h, struct sc_hs_handle *handle) {
    handle->is_closed = true;
    LIST_REMOVE(handle, link);
    unreference(h, handle);
}

static struct sc_hs_handle *find_handle(const struct sc_hs_call *c) {
    const struct sc_thrift_value identifier = sc_thrift_get(sc_thrift_get(c->arguments, 1), 1);
    const struct sc_str id = sc_thrift_string(sc_thrift_get(identifier, 1));
    const struct sc_str secret = sc_thrift_string(sc_thrift_get(identifier, 2));
    if (id.n != SC_UUID_BYTES || secret.n != SC_UUID_BYTES)
        return NULL;
    struct sc_hs_handle *found = LIST_FIRST(&c->server->buckets[bucket_of(id.p)]);
    while (found && memcmp(found->id, id.p, id.n) != 0)
        found = LIST_NEXT(found, link);
    const bool is_own = found && !sodium_memcmp(found->secret, secret.p, secret.n) &&
                        sc_user_is_same(&found->session->user, &c->client->user);
    return is_own ? found : NULL;
}

struct sc_error *sc_hs_enter(struct sc_hs_call *c, bool wants_operation) {
    struct sc_hs_handle *found = find_handle(c);
    if (!found || wants_operation != (found->operation != NULL))
        return sc_error_new(wants_operation ? SC_E_THRIFT_OPERATION : SC_E_THRIFT_SESSION, NULL, 0);
    c->session = found->session;
    c->operation = found->operation;
    c->session->handle.refs++;
    found->refs += wants_operation;
    return NULL;
}

void sc_hs_release(struct sc_hiveserver *h, struct sc_hs_handle *handle) {
    handle->used_ms = handle->session->handle.used_ms = sc_connect_now(h->connect);
    unreference(h, handle);
}

/* ---- operations ---- */

static void set_bytes(struct sc_hs_operation *op, size_t bytes) {
    op->server->result_bytes += bytes - op->result_bytes;
    op->handle.session->result_bytes += bytes - op->result_bytes;
    op->result_bytes = bytes;
}

void sc_hs_close_operation(struct sc_hs_operation *op) {
    struct sc_hs_session *s = op->handle.session;
    if (op->handle.is_closed)
        return;
    sc_hs_cancel(op, SC_CANCEL_USER);
    sc_cancel_set(&op->cancel, SC_CANCEL_USER); /* also ends a fetch */
    set_bytes(op, 0);
    TAILQ_REMOVE(&s->operations, op, in_session);
    s->n_operations--;
    close_handle(op->server, &op->handle);
}

/* Many clients never close what they have read. After those results, the session that holds most loses its stalest. */
static bool is_evicted_before(const struct sc_hs_operation *a, const struct sc_hs_operation *b) {
    if (a->has_unread_rows != b->has_unread_rows)
        return b->has_unread_rows;
    if (a->handle.session->result_bytes != b->handle.session->result_bytes)
        return a->handle.session->result_bytes > b->handle.session->result_bytes;
    return a->handle.used_ms < b->handle.used_ms;
}

static struct sc_hs_operation *choose_victim(struct sc_hs_session *s, struct sc_hs_operation *best) {
    for (struct sc_hs_operation *op = TAILQ_FIRST(&s->operations); op; op = TAILQ_NEXT(op, in_session))
        if (op->handle.refs == 1 && (!best || is_evicted_before(op, best)))
            best = op;
    return best;
}

static bool evict(struct sc_hs_operation *victim) {
    if (!victim)
        return false;
    sc_counter_add(&victim->server->evicted, victim->has_unread_rows);
    sc_hs_close_operation(victim);
    return true;
}

void sc_hs_account(struct sc_hs_operation *op, size_t result_bytes) {
    struct sc_hiveserver *h = op->server;
    const size_t most = (size_t)sc_connect_setting(h->connect, SC_K_THRIFT_RESULT_BYTES);
    if (!op->handle.is_closed)
        set_bytes(op, SC_MIN(sizeof *op + op->request.mem.total + op->log.cap + result_bytes, most / LARGEST_SHARE));
    while (h->result_bytes > most) {
        struct sc_hs_operation *victim = NULL;
        for (struct sc_hs_session *s = LIST_FIRST(&h->sessions); s; s = LIST_NEXT(s, link))
            victim = choose_victim(s, victim);
        if (!evict(victim))
            break;
    }
}

struct sc_error *sc_hs_add_operation(struct sc_hs_call *c, struct sc_hs_operation *op) {
    struct sc_hs_session *s = c->session;
    if (s->handle.is_closed)
        return sc_error_new(SC_E_THRIFT_SESSION, NULL, 0);
    if (s->n_operations == OPERATIONS_MAX && !evict(choose_victim(s, NULL)))
        return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%u unfinished statements in a session", OPERATIONS_MAX)},
                      {"remedy", "wait for some, or cancel them"});
    c->operation = op;
    add_handle(c, &op->handle);
    TAILQ_INSERT_TAIL(&s->operations, op, in_session);
    s->n_operations++;
    s->handle.refs++;
    return NULL;
}

/* ---- sessions ---- */

struct sc_error *sc_hs_add_session(struct sc_hs_call *c, struct sc_hs_session *s) {
    struct sc_hiveserver *h = c->server;
    const int64_t most = sc_connect_setting(h->connect, SC_K_THRIFT_SESSIONS);
    int64_t n = 0;
    for (struct sc_hs_session *other = LIST_FIRST(&h->sessions); other && h->n_sessions >= most;
         other = LIST_NEXT(other, link))
        n += !strcmp(other->user.name, s->user.name);
    if (n >= most)
        return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%" PRId64 " sessions for each user", most)},
                      {"remedy", "close some, or increase spark.sparkc.thriftServer.maxSessionsPerUser"});
    c->session = s;
    add_handle(c, &s->handle);
    TAILQ_INIT(&s->operations);
    LIST_INSERT_HEAD(&h->sessions, s, link);
    h->n_sessions++;
    return NULL;
}

void sc_hs_close_session(struct sc_hiveserver *h, struct sc_hs_session *s) {
    if (s->handle.is_closed)
        return;
    while (s->n_operations)
        sc_hs_close_operation(TAILQ_FIRST(&s->operations));
    LIST_REMOVE(s, link);
    h->n_sessions--;
    close_handle(h, &s->handle);
}

/* Returns whether an operation of the session runs or is in use. */
static bool expire_operations(struct sc_hs_session *s, sc_ms now, sc_ms idle_ms) {
    bool is_busy = false;
    for (struct sc_hs_operation *op = TAILQ_FIRST(&s->operations), *next; op; op = next) {
        const uint32_t idle_refs = idle_ms < 0 && !sc_hs_has_ended(op) ? 2 : 1;
        next = TAILQ_NEXT(op, in_session);
        is_busy |= op->handle.refs > 1;
        if (idle_ms && op->handle.refs == idle_refs && now - op->handle.used_ms > llabs(idle_ms))
            sc_hs_close_operation(op);
    }
    return is_busy;
}

void sc_hs_expire(struct sc_hiveserver *h, uint64_t users_version) {
    const struct sc_hiveserver_options *o = &h->options;
    const sc_ms now = sc_connect_now(h->connect);
    for (struct sc_hs_session *s = LIST_FIRST(&h->sessions), *next; s; s = next) {
        const bool is_busy = expire_operations(s, now, o->operation_idle_ms);
        const bool is_idle = !is_busy && o->session_idle_ms > 0 && now - s->handle.used_ms > o->session_idle_ms;
        next = LIST_NEXT(s, link);
        if (is_idle || (s->users_version != users_version && sc_users_is_revoked(o->listen.users, &s->user)))
            sc_hs_close_session(h, s);
        s->users_version = users_version;
    }
}
