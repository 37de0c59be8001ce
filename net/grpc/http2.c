/* The HTTP/2 session: its settings, its limits, and nghttp2's callbacks, which pass frames on to calls. */
#include "net/grpc/connection.h"

enum {
    STREAMS_MAX = 256,
    HEADERS_MAX_BYTES = 32 << 10,
    CONTINUATIONS_MAX = 8,
    RESETS_MAX = 1000, /* of calls that are not yet answered, in RESETS_PERIOD_MS */
    RESETS_PERIOD_MS = 10000,
    STREAM_WINDOW_BYTES = 8 << 20,
    CONNECTION_WINDOW_BYTES = 64 << 20,
    FRAME_IN_BYTES = 1 << 20,
    FRAME_OUT_BYTES = 256 << 10,
};

/* Since nghttp2 1.57, and in distributions' patches of earlier versions. */
/* NOLINTNEXTLINE(readability-redundant-declaration) */
void nghttp2_option_set_stream_reset_rate_limit(nghttp2_option *option, uint64_t burst, uint64_t rate)
    __attribute__((weak));

void sc_grpc_terminate(struct sc_grpc_connection *c, uint32_t http2_error, const char *reason) {
    if (c->terminating)
        return;
    c->terminating = true;
    for (struct sc_grpc_call *call = LIST_FIRST(&c->calls); call; call = LIST_NEXT(call, link)) {
        sc_cancel_set(&call->cancel, SC_CANCEL_USER);
        pthread_cond_signal(&call->changed);
    }
    /* If there is no memory for it, the connection's timer closes the socket without it. */
    nghttp2_submit_goaway(c->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(c->session),
                          http2_error, (const uint8_t *)reason, strlen(reason));
}

static struct sc_grpc_call *call_of(nghttp2_session *session, int32_t stream) {
    return nghttp2_session_get_stream_user_data(session, stream);
}

static bool is_request(const nghttp2_frame *frame) {
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

/* For a callback to return: the rest of the input is not parsed. */
static int refuse_connection(struct sc_grpc_connection *c, const char *reason) {
    sc_grpc_terminate(c, NGHTTP2_ENHANCE_YOUR_CALM, reason);
    return NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int on_begin_frame(nghttp2_session *session, const nghttp2_frame_hd *header, void *arg) {
    (void)session;
    struct sc_grpc_connection *c = arg;
    c->continuations = header->type == NGHTTP2_CONTINUATION ? c->continuations + 1 : 0;
    return c->continuations > CONTINUATIONS_MAX ? refuse_connection(c, "too many CONTINUATION frames") : 0;
}

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    struct sc_grpc_connection *c = arg;
    if (!is_request(frame))
        return 0;
    struct sc_grpc_call *call = sc_grpc_call_new(c, frame->hd.stream_id);
    if (!call)
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    nghttp2_session_set_stream_user_data(session, call->stream, call);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_n,
                     const uint8_t *value, size_t value_n, uint8_t flags, void *arg) {
    (void)flags;
    struct sc_grpc_call *call = call_of(session, frame->hd.stream_id);
    if (!call)
        return 0;
    call->request.header_bytes += name_n + value_n + 32;            /* as SETTINGS_MAX_HEADER_LIST_SIZE counts */
    if (call->request.header_bytes > (size_t)4 * HEADERS_MAX_BYTES) /* HPACK expands a byte to kilobytes */
        return refuse_connection(arg, "the headers of a request are too large");
    if (is_request(frame))
        sc_grpc_request_header(call, (struct sc_str){(const char *)name, name_n},
                               (struct sc_str){(const char *)value, value_n});
    return 0;
}

/* Handlers of reset streams count until they return, or resets would evade SETTINGS_MAX_CONCURRENT_STREAMS. */
static void admit(struct sc_grpc_call *call) {
    if (call->request.header_bytes > HEADERS_MAX_BYTES)
        sc_grpc_call_abort(call, SC_GRPC_RESOURCE_EXHAUSTED,
                           SC_F("The headers of the request exceed the limit of %d bytes.", HEADERS_MAX_BYTES));
    else if (call->connection->n_calls > STREAMS_MAX)
        sc_grpc_call_abort(call, SC_GRPC_RESOURCE_EXHAUSTED,
                           SC_F("The connection has reached its limit of %d running calls.", STREAMS_MAX));
    else
        sc_grpc_request_admit(call);
}

/* Clients routinely reset a response stream of which they have read enough, so only unanswered calls count. */
static int count_reset(struct sc_grpc_connection *c, const struct sc_grpc_call *call) {
    if (call->response.begun)
        return 0;
    sc_ms now = sc_grpc_now();
    if (now - c->resets_since > RESETS_PERIOD_MS) {
        c->resets_since = now;
        c->resets = 0;
    }
    return ++c->resets > RESETS_MAX ? refuse_connection(c, "too many stream resets") : 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    struct sc_grpc_call *call = call_of(session, frame->hd.stream_id);
    if (!call)
        return 0;
    if (frame->hd.type == NGHTTP2_RST_STREAM)
        return count_reset(arg, call);
    if (is_request(frame))
        admit(call);
    bool carries_end = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;
    if (carries_end && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM))
        sc_grpc_request_end(call);
    return 0;
}

/* The connection's window is returned at once, so that one call with a slow handler does not hold up the others. */
static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *p, size_t n, void *arg) {
    (void)flags;
    (void)arg;
    struct sc_grpc_call *call = call_of(session, stream);
    if (call)
        sc_grpc_request_data(call, p, n);
    return nghttp2_session_consume_connection(session, n) ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_stream_close(nghttp2_session *session, int32_t stream, uint32_t http2_error, void *arg) {
    (void)http2_error;
    (void)arg;
    struct sc_grpc_call *call = call_of(session, stream);
    if (call) {
        nghttp2_session_set_stream_user_data(session, stream, NULL);
        sc_grpc_call_close(call);
    }
    return 0;
}

/* After the status, a client that is still sending is told to stop (RFC 9113, 8.1). */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *arg) {
    struct sc_grpc_connection *c = arg;
    int32_t stream = frame->hd.stream_id;
    int status = 0;
    if (frame->hd.type == NGHTTP2_GOAWAY && c->terminating)
        status = nghttp2_session_terminate_session(session, frame->goaway.error_code);
    bool is_status = frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
    if (is_status && nghttp2_session_get_stream_remote_close(session, stream) == 0)
        status = nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream, NGHTTP2_NO_ERROR);
    return status ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static ssize_t choose_frame_size(nghttp2_session *session, uint8_t type, int32_t stream, int32_t connection_window,
                                 int32_t stream_window, uint32_t peer_max, void *arg) {
    (void)session, (void)type, (void)stream, (void)connection_window, (void)stream_window, (void)arg;
    return SC_MIN(peer_max, (uint32_t)FRAME_OUT_BYTES); /* nghttp2 applies the windows */
}

static int send_data(nghttp2_session *session, nghttp2_frame *frame, const uint8_t *header, size_t n,
                     nghttp2_data_source *source, void *arg) {
    (void)session;
    (void)frame;
    struct sc_grpc_connection *c = arg;
    sc_grpc_response_send(source->ptr, header, n);
    c->data_sent = true;
    return NGHTTP2_ERR_PAUSE; /* the socket may be full now */
}

static void set_callbacks(nghttp2_session_callbacks *callbacks) {
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_data_source_read_length_callback(callbacks, choose_frame_size);
    nghttp2_session_callbacks_set_send_data_callback(callbacks, send_data);
}

static void set_options(nghttp2_option *options) {
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_max_send_header_block_length(options, 1 << 20);
    /* Its default of 33 resets a second would disconnect a client that runs short queries; see count_reset. */
    if (nghttp2_option_set_stream_reset_rate_limit)
        nghttp2_option_set_stream_reset_rate_limit(options, 100000, 10000);
}

bool sc_grpc_session_new(struct sc_grpc_connection *c) {
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW_BYTES},
        {NGHTTP2_SETTINGS_MAX_FRAME_SIZE, FRAME_IN_BYTES},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HEADERS_MAX_BYTES},
    };
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *options = NULL;
    bool made = !nghttp2_session_callbacks_new(&callbacks) && !nghttp2_option_new(&options);
    if (made) {
        set_callbacks(callbacks);
        set_options(options);
        made = !nghttp2_session_server_new2(&c->session, callbacks, c, options);
    }
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    if (!made) {
        c->session = NULL;
        return false;
    }
    return !nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, settings, SC_COUNTOF(settings)) &&
           !nghttp2_session_set_local_window_size(c->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW_BYTES);
}
