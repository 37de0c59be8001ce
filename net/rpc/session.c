#include "net/rpc/session.h"

#include <nghttp2/nghttp2.h>

#include "net/rpc/frame.h"

#define WINDOW_BYTES (16 << 20) /* what the peer may send ahead: enough for 10 Gbit/s at 12 ms */
#define FRAME_BYTES (16384 - 9)  /* of a DATA frame's payload: with its head it fills one TLS record */
#define PATH "/sparkc.Link/Talk"

struct message {
    struct message *next;
    size_t n, sent;
    unsigned char bytes[];
};

struct sc_rpc_session {
    nghttp2_session *h2;
    const struct sc_rpc_session_events *events;
    void *arg;
    const char *peer;
    bool server, answered, finishing;
    bool over, deaf; /* the peer has ended; no more messages are wanted */
    int32_t stream;                         /* 0: none yet */
    struct sc_rpc_reader reader;
    const char *bad; /* what receive() reports */
    bool path_ok, status_ok;
    int grpc_status; /* -1: none came */
    char grpc_message[200];
    struct message *first, **last;
    size_t queued, queue_max;
};

/* ---- receiving ---- */

static void over(struct sc_rpc_session *s, struct sc_error *why) {
    if (s->over) {
        sc_error_free(why);
        return;
    }
    s->over = true;
    s->events->ended(s->arg, why);
}

static int on_begin_headers(nghttp2_session *h2, const nghttp2_frame *f, void *arg) {
    (void)h2;
    struct sc_rpc_session *s = arg;
    if (s->server && s->stream && s->stream != f->hd.stream_id) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE; /* one call only */
    s->stream = f->hd.stream_id;
    return 0;
}

static int on_header(nghttp2_session *h2, const nghttp2_frame *f, const uint8_t *name, size_t name_n, const uint8_t *value,
                     size_t value_n, uint8_t flags, void *arg) {
    (void)h2, (void)f, (void)flags;
    struct sc_rpc_session *s = arg;
    struct sc_str k = {(const char *)name, name_n}, v = {(const char *)value, value_n};
    if (sc_str_eqc(k, ":path")) {
        s->path_ok = sc_str_eqc(v, PATH);
    } else if (sc_str_eqc(k, ":status")) {
        s->status_ok = sc_str_eqc(v, "200");
    } else if (sc_str_eqc(k, "grpc-status")) {
        s->grpc_status = v.n == 1 && v.p[0] >= '0' && v.p[0] <= '9' ? v.p[0] - '0' : 2; /* 2: UNKNOWN */
    } else if (sc_str_eqc(k, "grpc-message")) {
        size_t n = SC_MIN(v.n, sizeof s->grpc_message - 1);
        for (size_t i = 0; i < n; i++) s->grpc_message[i] = v.p[i] >= ' ' && v.p[i] <= '~' ? v.p[i] : '?';
        s->grpc_message[n] = 0;
    }
    return 0;
}

static bool on_message(void *arg, uint32_t type, const unsigned char *body, size_t n) {
    struct sc_rpc_session *s = arg;
    s->deaf = !s->events->message(s->arg, type, body, n);
    return !s->deaf;
}

static int on_data(nghttp2_session *h2, uint8_t flags, int32_t stream, const uint8_t *p, size_t n, void *arg) {
    (void)h2, (void)flags;
    struct sc_rpc_session *s = arg;
    if (s->over || s->deaf || stream != s->stream) return 0;
    s->bad = sc_rpc_read(&s->reader, p, n, on_message, s);
    return s->bad ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static void given_up(struct sc_rpc_session *s, uint32_t code) {
    over(s, SC_ERR(PEER_LOST, {"peer", s->peer}, {"reason", SC_F("the peer aborted the call: %s", nghttp2_http2_strerror(code))}));
}

static int on_frame(nghttp2_session *h2, const nghttp2_frame *f, void *arg) {
    (void)h2;
    struct sc_rpc_session *s = arg;
    if (f->hd.type == NGHTTP2_GOAWAY && f->goaway.error_code) given_up(s, f->goaway.error_code);
    bool headers = f->hd.type == NGHTTP2_HEADERS;
    if ((!headers && f->hd.type != NGHTTP2_DATA) || f->hd.stream_id != s->stream) return 0;
    if (headers && !(s->server ? s->path_ok : s->status_ok)) {
        s->bad = s->server ? "the request path is not " PATH : "the response is not a gRPC response";
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (!(f->hd.flags & NGHTTP2_FLAG_END_STREAM)) return 0;
    over(s, s->grpc_status > 0 ? SC_ERR(PEER_REFUSED, {"peer", s->peer}, {"reason", s->grpc_message}) : NULL);
    return 0;
}

static int on_stream_close(nghttp2_session *h2, int32_t stream, uint32_t code, void *arg) {
    (void)h2;
    struct sc_rpc_session *s = arg;
    if (stream == s->stream && code != NGHTTP2_NO_ERROR) given_up(s, code);
    return 0;
}

struct sc_error *sc_rpc_session_receive(struct sc_rpc_session *s, const void *p, size_t n) {
    ssize_t r = nghttp2_session_mem_recv(s->h2, p, n);
    if (r >= 0) return NULL;
    if (r == NGHTTP2_ERR_NOMEM) return sc_error_no_memory();
    nghttp2_session_terminate_session(s->h2, NGHTTP2_PROTOCOL_ERROR);
    s->over = true;
    return SC_ERR(PROTOCOL, {"peer", s->peer}, {"reason", s->bad ? s->bad : nghttp2_strerror((int)r)});
}

void sc_rpc_session_allow(struct sc_rpc_session *s, size_t message_max) { s->reader.limit = message_max; }

/* ---- sending ---- */

/* The body of our side of the call: what is queued, several messages to a frame. */
static ssize_t read_queue(nghttp2_session *h2, int32_t stream, uint8_t *to, size_t cap, uint32_t *flags, nghttp2_data_source *source,
                          void *arg) {
    (void)source;
    struct sc_rpc_session *s = arg;
    size_t n = 0;
    cap = SC_MIN(cap, FRAME_BYTES);
    while (s->first && n < cap) {
        struct message *m = s->first;
        size_t take = SC_MIN(cap - n, m->n - m->sent);
        memcpy(to + n, m->bytes + m->sent, take);
        n += take;
        m->sent += take;
        if (m->sent < m->n) break;
        s->first = m->next;
        if (!s->first) s->last = &s->first;
        free(m);
    }
    s->queued -= n;
    if (n || !s->finishing) return n ? (ssize_t)n : NGHTTP2_ERR_DEFERRED;
    *flags = NGHTTP2_DATA_FLAG_EOF;
    if (s->server) {
        static const nghttp2_nv ok = {(uint8_t *)(uintptr_t)"grpc-status", (uint8_t *)(uintptr_t)"0", 11, 1, NGHTTP2_NV_FLAG_NONE};
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (nghttp2_submit_trailer(h2, stream, &ok, 1)) return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return 0;
}

bool sc_rpc_session_send(struct sc_rpc_session *s, uint32_t type, const void *body, size_t n) {
    unsigned char head[SC_RPC_HEAD_MAX];
    if (n > SC_RPC_MESSAGE_MAX || s->finishing || s->over) return false;
    size_t head_n = sc_rpc_head(head, type, n), all = head_n + n;
    struct message *m = all <= s->queue_max - s->queued ? malloc(sizeof *m + all) : NULL;
    if (!m) return false;
    *m = (struct message){.n = all};
    memcpy(m->bytes, head, head_n);
    if (n) memcpy(m->bytes + head_n, body, n);
    *s->last = m;
    s->last = &m->next;
    s->queued += all;
    if (s->answered) nghttp2_session_resume_data(s->h2, s->stream); /* fails harmlessly when it is not waiting */
    return true;
}

void sc_rpc_session_finish(struct sc_rpc_session *s) {
    if (s->finishing) return;
    s->finishing = true;
    if (s->answered) nghttp2_session_resume_data(s->h2, s->stream);
}

void sc_rpc_session_ping(struct sc_rpc_session *s) { nghttp2_submit_ping(s->h2, NGHTTP2_FLAG_NONE, NULL); }

#define NV(name, value) \
    { (uint8_t *)(uintptr_t)(name), (uint8_t *)(uintptr_t)(value), sizeof(name) - 1, sizeof(value) - 1, NGHTTP2_NV_FLAG_NONE }

void sc_rpc_session_answer(struct sc_rpc_session *s) {
    static const nghttp2_nv head[] = {NV(":status", "200"), NV("content-type", "application/grpc")};
    nghttp2_data_provider body = {.read_callback = read_queue};
    s->answered = nghttp2_submit_response(s->h2, s->stream, head, SC_COUNTOF(head), &body) == 0;
}

void sc_rpc_session_refuse(struct sc_rpc_session *s, const char *reason) {
    const nghttp2_nv head[] = {NV(":status", "200"), NV("content-type", "application/grpc"), NV("grpc-status", "7"),
                               {(uint8_t *)(uintptr_t)"grpc-message", (uint8_t *)(uintptr_t)reason, 12, strlen(reason),
                                NGHTTP2_NV_FLAG_NONE}};
    nghttp2_submit_response(s->h2, s->stream, head, SC_COUNTOF(head), NULL);
    s->finishing = s->over = true;
}

static int call(struct sc_rpc_session *s) {
    static const nghttp2_nv head[] = {NV(":method", "POST"), NV(":scheme", "https"),  NV(":path", PATH),
                                      NV(":authority", "sparkc"), NV("te", "trailers"), NV("content-type", "application/grpc")};
    nghttp2_data_provider body = {.read_callback = read_queue};
    s->stream = nghttp2_submit_request(s->h2, NULL, head, SC_COUNTOF(head), &body, NULL);
    s->answered = s->stream > 0;
    return s->stream > 0 ? 0 : s->stream;
}

size_t sc_rpc_session_next(struct sc_rpc_session *s, const unsigned char **ret) {
    ssize_t n = nghttp2_session_mem_send(s->h2, ret);
    return n > 0 ? (size_t)n : 0;
}

/* ---- the session ---- */

static int begin(struct sc_rpc_session *s) {
    nghttp2_session_callbacks *c;
    int status = nghttp2_session_callbacks_new(&c);
    if (status) return status;
    nghttp2_session_callbacks_set_on_begin_headers_callback(c, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(c, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(c, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(c, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(c, on_stream_close);
    status = s->server ? nghttp2_session_server_new(&s->h2, c, s) : nghttp2_session_client_new(&s->h2, c, s);
    nghttp2_session_callbacks_del(c);
    static const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, 1},
                                                      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES},
                                                      {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}};
    if (!status) status = nghttp2_submit_settings(s->h2, NGHTTP2_FLAG_NONE, settings, s->server ? 2 : 3);
    if (!status) status = nghttp2_session_set_local_window_size(s->h2, NGHTTP2_FLAG_NONE, 0, WINDOW_BYTES);
    return !status && !s->server ? call(s) : status;
}

struct sc_error *sc_rpc_session_new(bool server, const char *peer, size_t message_max, size_t queue_max,
                                    const struct sc_rpc_session_events *events, void *arg, struct sc_rpc_session **ret) {
    struct sc_rpc_session *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct sc_rpc_session){.events = events, .arg = arg, .peer = peer, .server = server, .grpc_status = -1,
                                 .reader.limit = message_max, .queue_max = queue_max};
    s->last = &s->first;
    if (begin(s)) { /* only for want of memory */
        sc_rpc_session_free(s);
        return sc_error_no_memory();
    }
    *ret = s;
    return NULL;
}

void sc_rpc_session_free(struct sc_rpc_session *s) {
    if (!s) return;
    nghttp2_session_del(s->h2);
    for (struct message *m = s->first, *next; m; m = next) {
        next = m->next;
        free(m);
    }
    sc_buf_free(&s->reader.part);
    free(s);
}
