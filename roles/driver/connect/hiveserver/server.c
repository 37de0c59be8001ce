#include "base/condition.h"
#include "base/heap.h"
#include "private.h"

#define EXPIRY_TICKS 5
#define TRIM_TICKS 100

static void collect(struct sc_server_metrics *metrics, struct sc_snapshot *s) {
    static const char *const states[SC_HS_STATES] = {
        [SC_HS_PENDING] = "pending", [SC_HS_RUNNING] = "running",   [SC_HS_FINISHED] = "finished",
        [SC_HS_ERROR] = "failed",    [SC_HS_CANCELED] = "canceled", [SC_HS_TIMED_OUT] = "timed_out"};
    const struct sc_hiveserver *h = SC_CONTAINER_OF(metrics, struct sc_hiveserver, metrics);
    sc_thrift_collect(h->listener, s);
    for (int i = 0; i < SC_HS_STATES; i++) {
        if (states[i])
            SC_SAMPLE(s, THRIFT_OPERATIONS, h->n_operations[i], states[i]);
        if (states[i] && i != SC_HS_PENDING && i != SC_HS_RUNNING)
            SC_SAMPLE(s, THRIFT_ENDED, sc_counter_get(&h->ended[i]), states[i]);
    }
    SC_SAMPLE(s, THRIFT_SESSIONS, h->n_sessions, NULL);
    SC_SAMPLE(s, THRIFT_ROWS, sc_counter_get(&h->rows), NULL);
    SC_SAMPLE(s, THRIFT_RESULT_MEMORY, h->result_bytes, NULL);
    SC_SAMPLE(s, THRIFT_EVICTED, sc_counter_get(&h->evicted), NULL);
    sc_snapshot_add_histogram(s, SC_M_THRIFT_DURATION, &h->duration_ms, 1e-3);
}

static void *reap(void *server) {
    struct sc_hiveserver *h = server;
    pthread_setname_np(pthread_self(), "thrift-reaper");
    for (unsigned tick = 1; !sc_cancelled(&h->connect->shutdown); tick++) {
        const bool expires = tick % EXPIRY_TICKS == 0;
        const uint64_t users_version =
            expires ? sc_users_refresh(h->options.listen.users, h->options.sessions.env.warner) : 0;
        sc_hs_lock(h);
        if (!sc_cancelled(&h->connect->shutdown))
            sc_cond_wait_for(&h->stopping, &h->mutex, SC_HS_TICK_MS);
        sc_hs_cancel_overdue(h);
        if (expires)
            sc_hs_expire(h, users_version);
        sc_hs_unlock(h);
        if (tick % TRIM_TICKS == 0) /* the heap of each thread keeps what its largest page took */
            sc_heap_trim();
    }
    return NULL;
}

/* Those that a connection has opened; NULL: all. */
static void close_sessions(struct sc_hiveserver *h, const struct sc_thrift_client *connection) {
    sc_hs_lock(h);
    for (struct sc_hs_session *s = LIST_FIRST(&h->sessions), *next; s; s = next) {
        next = LIST_NEXT(s, link);
        if (!connection || s->connection == connection)
            sc_hs_close_session(h, s);
    }
    sc_hs_unlock(h);
}

static void disconnected(void *server, const struct sc_thrift_client *client) {
    struct sc_hiveserver *h = server;
    if (h->options.closes_on_disconnect)
        close_sessions(h, client);
}

struct sc_error *sc_hiveserver_start(const struct sc_hiveserver_options *o, struct sc_hiveserver **ret) {
    struct sc_hiveserver *h = *ret = calloc(1, sizeof *h);
    struct sc_connect_options sessions = o->sessions;
    SC_TRY_ALLOC(h);
    h->options = *o;
    h->options.listen.answer = sc_hs_answer;
    h->options.listen.disconnected = disconnected;
    h->options.listen.arg = h;
    h->options.listen.warner = o->sessions.env.warner;
    h->warner = (struct sc_warner){sc_hs_warn, h};
    h->metrics.collect = collect;
    sessions.env.warner = &h->warner;
    pthread_mutex_init(&h->mutex, NULL);
    pthread_mutex_init(&h->single_lock, NULL);
    sc_cond_init(&h->stopping);
    TAILQ_INIT(&h->pending);
    TAILQ_INIT(&h->running);
    SC_TRY(sc_connect_new(&sessions, &h->connect));
    SC_TRY(sc_thread_pool_new("thrift-query", UINT32_MAX, &h->pool)); /* the queue limits them */
    const int code = pthread_create(&h->reaper, NULL, reap, h);
    if (code)
        return SC_ERR(IO, {"action", "start"}, {"path", "a thread of the server"}, {"reason", strerror(code)});
    h->has_reaper = true;
    SC_TRY(sc_thrift_listen(&h->options.listen, &h->listener));
    sc_app_publish_server(sessions.app, &h->metrics);
    return NULL;
}

uint16_t sc_hiveserver_port(const struct sc_hiveserver *h) {
    return sc_thrift_port(h->listener);
}

void sc_hiveserver_stop(struct sc_hiveserver *h) {
    if (!h)
        return;
    sc_app_publish_server(h->options.sessions.app, NULL);
    if (h->has_reaper) {
        sc_cancel_set(&h->connect->shutdown, SC_CANCEL_SHUTDOWN);
        sc_hs_lock(h);
        pthread_cond_signal(&h->stopping);
        sc_hs_unlock(h);
        pthread_join(h->reaper, NULL);
    }
    sc_thrift_stop(h->listener);
    close_sessions(h, NULL);
    sc_thread_pool_free(h->pool);
    sc_hs_close_single_sessions(h);
    sc_connect_stop(h->connect);
    pthread_cond_destroy(&h->stopping);
    pthread_mutex_destroy(&h->single_lock);
    pthread_mutex_destroy(&h->mutex);
    free(h);
}
