#include "watch.h"

#include "net/loop/loop.h"
#include "net/loop/blocking.h"

#define WATCH_S 60       /* the server ends a watch then, so that */
#define SILENCE_MS 75000 /* a connection that was dropped without a word is noticed */
#define PAUSE_MS_MIN 100
#define PAUSE_MS_MAX 10000
#define VERSION_CHARS 128u

struct watch {
    struct sc_k8s_client *client;
    const struct sc_k8s_observer *observer;
    const struct sc_cancel *cancel;
    char version[VERSION_CHARS]; /* empty: the pods must be listed */
    struct sc_buf line;          /* the start of an event */
    bool is_open, has_events;
};

static void note_version(struct watch *w, const json_t *object) {
    const char *version = sc_k8s_string_or(object, "metadata.resourceVersion", "");
    (void)snprintf(w->version, sizeof w->version, "%s", strlen(version) < sizeof w->version ? version : "");
}

static struct sc_k8s_request make_request(const struct watch *w, const char *action) {
    return (struct sc_k8s_request){"GET",
                                   "pods",
                                   .labels = w->observer->labels,
                                   .fields = w->observer->fields,
                                   .action = action,
                                   .cancel = w->cancel,
                                   .is_sent_once = true};
}

static struct sc_error *list(struct watch *w, struct sc_k8s_response *response) {
    const struct sc_k8s_observer *o = w->observer;
    const struct sc_k8s_request request = make_request(w, "list pods");
    if (o->list_began)
        o->list_began(o->arg);
    SC_TRY(sc_k8s_send(w->client, &request, response));
    const json_t *pods = sc_k8s_at(response->body, "items");
    for (size_t i = 0; i < json_array_size(pods); i++)
        o->changed(o->arg, json_array_get(pods, i), false);
    if (o->list_ended)
        o->list_ended(o->arg);
    note_version(w, response->body);
    json_decref(response->body);
    return NULL;
}

/* An ERROR event, or one that cannot be read, leaves a gap that only a list can close. */
static bool handle_event(struct watch *w) {
    json_t *event = json_loadb((const char *)w->line.p, w->line.n, JSON_ALLOW_NUL, NULL);
    const json_t *pod = sc_k8s_at(event, "object");
    note_version(w, sc_k8s_equals(event, "type", "ERROR") ? NULL : pod);
    if (w->version[0] && !sc_k8s_equals(event, "type", "BOOKMARK"))
        w->observer->changed(w->observer->arg, pod, sc_k8s_equals(event, "type", "DELETED"));
    json_decref(event);
    w->line.n = 0;
    w->has_events |= w->version[0] != 0;
    return w->version[0] != 0;
}

static bool read_events(void *arg, const struct sc_remote_response *response, struct sc_str piece) {
    struct watch *w = arg;
    (void)response;
    w->is_open = true;
    while (piece.n) {
        const char *end = memchr(piece.p, '\n', piece.n);
        size_t n = end ? (size_t)(end - piece.p) : piece.n;
        sc_put_bytes(&w->line, piece.p, n);
        piece = sc_str_sub(piece, n + 1, piece.n);
        if (w->line.failed)
            w->version[0] = 0;
        if (w->line.failed || (end && w->line.n && !handle_event(w)))
            return false;
    }
    return true;
}

static struct sc_error *follow(struct watch *w, struct sc_k8s_response *response) {
    struct sc_text text = {0};
    struct sc_k8s_request request = make_request(w, "watch pods");
    request.query = sc_text_printf(&text, "watch=true&allowWatchBookmarks=true&timeoutSeconds=%d&resourceVersion=%s",
                                   WATCH_S, sc_text_encode(&text, sc_str_c(w->version)));
    request.stream = (struct sc_stream_reader){read_events, w};
    request.silence_ms = SILENCE_MS;
    struct sc_error *e = text.failed ? sc_error_no_memory() : sc_k8s_send(w->client, &request, response);
    sc_buf_free(&w->line);
    sc_arena_free(&text.mem);
    if (e && response->failure == SC_K8S_EXPIRED)
        w->version[0] = 0;
    else if (e && !w->is_open)
        return e;
    sc_error_free(e); /* proxies drop idle connections all the time */
    return NULL;
}

void sc_k8s_watch(struct sc_k8s_client *c, const struct sc_k8s_observer *observer, const struct sc_cancel *cancel) {
    struct watch w = {c, observer, cancel, .line.limit = SC_K8S_DOCUMENT_BYTES_MAX};
    sc_ms pause_ms = PAUSE_MS_MIN;
    do {
        struct sc_k8s_response response = {0};
        sc_ms began = sc_now(sc_system_clock());
        w.is_open = false;
        w.has_events = false;
        struct sc_error *e = w.version[0] ? NULL : list(&w, &response);
        if (!e)
            e = follow(&w, &response);
        bool was_healthy = !e && (w.has_events || sc_now(sc_system_clock()) - began > PAUSE_MS_MAX);
        pause_ms = was_healthy ? PAUSE_MS_MIN : SC_MIN(pause_ms * 2, (sc_ms)PAUSE_MS_MAX);
        if (sc_cancelled(cancel))
            sc_error_free(e);
        else if (e && !observer->failed(observer->arg, e, response.failure == SC_K8S_TRANSIENT))
            return;
    } while (sc_sleep(pause_ms, cancel));
}
