/* The server's list of queries. It is one list because a query's ID may be active only once, in whichever session. */
#include "roles/common/proto/messages.h"
#include "streaming.h"

#define ACTIVE_MAX 256u /* of a session; each has a thread */
#define ENDED_MAX 100u  /* of a session: these still answer for their status, progress and exception */

/* ---- with the mutex ---- */

static bool belongs(const struct sc_session_query *q, const struct sc_connect_session *s) {
    return q->context->session == s;
}

static bool is_visible(const struct sc_session_query *q, const struct sc_connect_session *s) {
    return belongs(q, s) || q->context->batch_session == s;
}

static void note_end(struct sc_session_query *q) {
    struct sc_session_streams *streams = &q->context->session->streams;
    const struct sc_error *failure = sc_stream_failure(q->query);
    q->has_ended = true;
    streams->n_active--;
    streams->has_terminated = true;
    if (failure) {
        sc_error_free(streams->failure);
        streams->failure = sc_error_copy(failure);
    }
}

/* Moves the session's queries to a list of their own, except for the active ones and the newest `kept` others. */
static struct sc_session_query *take(struct sc_connect_session *s, size_t kept) {
    struct sc_session_query *taken = NULL;
    size_t n = 0;
    for (struct sc_session_query **link = &s->server->queries, *q; (q = *link) != NULL;) {
        if (belongs(q, s) && q->has_ended && ++n > kept) {
            *link = q->next;
            q->next = taken;
            taken = q;
        } else {
            link = &q->next;
        }
    }
    return taken;
}

static struct sc_error *check_new(const struct sc_connect_session *s, struct sc_str name) {
    if (s->closed)
        return SC_ERR(SESSION_CLOSED, {"handle", s->id.text});
    if (s->streams.n_active >= ACTIVE_MAX)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u active streaming queries in a session", ACTIVE_MAX)},
                      {"remedy", "stop some of them"});
    for (const struct sc_session_query *q = s->server->queries; q; q = q->next)
        if (belongs(q, s) && !q->has_ended && q->name && sc_str_eqc(name, q->name))
            return SC_ERR(STREAM_QUERY_ACTIVE,
                          {"reason", SC_F("a query with the name %s is already active in this session", q->name)});
    return NULL;
}

struct sc_error *sc_streams_interrupt(struct sc_request *r, const char *tag, Connect__InterruptResponse *to) {
    for (struct sc_session_query *q = r->server->queries; q; q = q->next) {
        const struct sc_map *tags = &q->context->tags;
        if (!belongs(q, r->session) || q->has_ended || sc_map_get(tags, SC_STR(SC_CLASSIC_TAG)) ||
            (tag && !sc_map_get(tags, sc_str_c(tag))))
            continue;
        sc_stream_stop(q->query);
        SC_TRY_ALLOC(to->interrupted_ids[to->n_interrupted_ids++] = sc_arena_strdup(&r->mem, q->run_id));
    }
    return NULL;
}

void sc_streams_cancel(struct sc_connect_session *s) {
    for (struct sc_session_query *q = s->server->queries; q; q = q->next)
        if (belongs(q, s) && !q->has_ended)
            sc_stream_stop(q->query);
}

/* ---- without it ---- */

static void unref_all(struct sc_session_query *q) {
    for (struct sc_session_query *next; q; q = next) {
        next = q->next;
        sc_shared_unref(q);
    }
}

void sc_streams_on_event(void *context, enum sc_stream_event event, struct sc_str json) {
    struct sc_connect_session *s = ((struct sc_stream_context *)context)->session;
    sc_updates_hand_over(context, event == SC_STREAM_TERMINATED);
    pthread_mutex_lock(&s->server->mutex);
    for (struct sc_session_query *q = s->server->queries; q && event == SC_STREAM_TERMINATED; q = q->next)
        if (q->context == context && !q->has_ended)
            note_end(q);
    sc_listeners_post(s, event, json);
    pthread_cond_broadcast(&s->streams.changed);
    pthread_mutex_unlock(&s->server->mutex);
}

struct sc_error *sc_streams_check_new(struct sc_connect_session *s, struct sc_str name) {
    pthread_mutex_lock(&s->server->mutex);
    struct sc_error *e = check_new(s, name);
    pthread_mutex_unlock(&s->server->mutex);
    return e;
}

struct sc_error *sc_streams_add(struct sc_session_query *q, struct sc_session_query **ret_rival) {
    struct sc_connect_session *s = q->context->session;
    struct sc_connect *c = s->server;
    pthread_mutex_lock(&c->mutex);
    struct sc_error *e = check_new(s, q->context->spec.name);
    struct sc_session_query *rival = e ? NULL : c->queries;
    while (rival && (rival->has_ended || strcmp(rival->id, q->id) != 0))
        rival = rival->next;
    *ret_rival = rival ? sc_shared_ref(rival) : NULL;
    if (!e && !rival) {
        q->next = c->queries;
        c->queries = sc_shared_ref(q);
        s->streams.n_active++;
    }
    struct sc_session_query *old = take(s, ENDED_MAX);
    pthread_mutex_unlock(&c->mutex);
    for (struct sc_session_query *o = old; o; o = o->next)
        sc_error_free(sc_streams_stop(o, NULL));
    unref_all(old);
    return e;
}

struct sc_session_query *sc_streams_find_rival(const struct sc_stream_context *c) {
    struct sc_connect *server = c->session->server;
    pthread_mutex_lock(&server->mutex);
    struct sc_session_query *q = c->checkpoint.n ? server->queries : NULL;
    while (q && (q->has_ended || !sc_str_eq(q->context->checkpoint, c->checkpoint)))
        q = q->next;
    if (q)
        sc_shared_ref(q);
    pthread_mutex_unlock(&server->mutex);
    return q;
}

void sc_streams_remove(struct sc_session_query *q) {
    struct sc_connect_session *s = q->context->session;
    sc_updates_hand_over(q->context, true);
    pthread_mutex_lock(&s->server->mutex);
    struct sc_session_query **link = &s->server->queries;
    while (*link && *link != q)
        link = &(*link)->next;
    struct sc_session_query *removed = *link;
    if (removed)
        *link = q->next;
    s->streams.n_active -= !q->has_ended;
    q->has_ended = true;
    pthread_mutex_unlock(&s->server->mutex);
    sc_shared_unref(removed);
}

struct sc_error *sc_streams_find(struct sc_request *r, const char *id, const char *run_id,
                                 struct sc_session_query **ret) {
    pthread_mutex_lock(&r->server->mutex);
    struct sc_session_query *q = r->server->queries;
    while (q &&
           !(is_visible(q, r->session) && sc_str_eqc(sc_str_c(id), q->id) && sc_str_eqc(sc_str_c(run_id), q->run_id)))
        q = q->next;
    *ret = q ? sc_shared_ref(q) : NULL;
    pthread_mutex_unlock(&r->server->mutex);
    if (q)
        return NULL;
    return SC_ERR(STREAM_QUERY_NOT_FOUND, {"id", SC_F("%s", id ? id : "")},
                  {"reason", SC_F(" with the run ID %s. Only its latest %u ended queries are kept",
                                  run_id ? run_id : "", ENDED_MAX)});
}

struct sc_error *sc_streams_stop(struct sc_session_query *q, const struct sc_cancel *cancel) {
    bool has_ended;
    sc_stream_stop(q->query);
    return sc_stream_wait(q->query, -1, cancel, &has_ended);
}

void sc_streams_free(struct sc_connect_session *s) {
    pthread_mutex_lock(&s->server->mutex);
    sc_streams_cancel(s);
    while (s->streams.n_active)
        sc_connect_wait(s->server, &s->streams.changed);
    struct sc_session_query *all = take(s, 0);
    pthread_mutex_unlock(&s->server->mutex);
    for (struct sc_session_query *q = all; q; q = q->next)
        sc_error_free(sc_streams_stop(q, NULL));
    unref_all(all);
    sc_error_free(s->streams.failure);
    sc_buf_free(&s->streams.updates);
    pthread_cond_destroy(&s->streams.changed);
}
