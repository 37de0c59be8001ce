/* The response side of a call: headers, messages and the status. */
#include "net/grpc/connection.h"
#include "net/grpc/metadata.h"

enum {
    COPY_MAX_BYTES = 16 << 10,    /* a larger message is sent from the handler's memory */
    UNSENT_MAX_BYTES = 512 << 10, /* a write returns when no more is left, and copies that */
    STATUS_MAX_BYTES = 64 << 10,  /* of the message and of the details */
    FRAME_HEADER_BYTES = 9,
};

/* ---- headers and trailers ---- */

struct fields {
    nghttp2_nv v[6];
    size_t n;
};

static void add_field(struct fields *f, const char *name, struct sc_str value) {
    f->v[f->n++] = (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value.p, strlen(name), value.n,
                                NGHTTP2_NV_FLAG_NO_COPY_NAME};
}

static void add_headers(struct fields *f, const struct sc_grpc_response *r) {
    add_field(f, ":status", sc_str_c(r->http_status ? r->http_status : "200"));
    add_field(f, "content-type", SC_STR("application/grpc"));
    add_field(f, "grpc-accept-encoding", SC_STR("identity"));
}

static void add_encoded(struct fields *f, const char *name, const struct sc_buf *value) {
    if (value->n && !value->failed)
        add_field(f, name, (struct sc_str){(const char *)value->p, value->n});
}

/* Without headers before it, the status goes with them ("trailers-only"). Returns nghttp2's result. */
static int submit_status(struct sc_grpc_call *c) {
    const struct sc_grpc_response *r = &c->response;
    nghttp2_session *session = c->connection->session;
    struct fields f = {0};
    char code[12];
    if (!r->begun)
        add_headers(&f, r);
    add_field(&f, "grpc-status", sc_str_c(sc_fmt_into(code, sizeof code, "%d", (int)r->code)));
    add_encoded(&f, "grpc-message", &r->message);
    add_encoded(&f, "grpc-status-details-bin", &r->details);
    return r->begun ? nghttp2_submit_trailer(session, c->stream, f.v, f.n)
                    : nghttp2_submit_response(session, c->stream, f.v, f.n, NULL);
}

void sc_grpc_response_status(struct sc_grpc_response *r, enum sc_grpc_code code, const char *message,
                             struct sc_str details) {
    struct sc_str text = sc_str_c(message);
    sc_buf_free(&r->message);
    sc_buf_free(&r->details);
    r->code = code;
    sc_grpc_put_message(&r->message, sc_str_sub(text, 0, STATUS_MAX_BYTES));
    /* Clients reject details whose message differs from grpc-message. */
    if (details.n && details.n <= STATUS_MAX_BYTES && text.n <= STATUS_MAX_BYTES)
        sc_grpc_put_binary(&r->details, details);
}

void sc_grpc_set_status(struct sc_grpc_call *c, enum sc_grpc_code code, const char *message, struct sc_str details) {
    pthread_mutex_lock(&c->connection->lock);
    if (!c->response.finished)
        sc_grpc_response_status(&c->response, code, message, details);
    pthread_mutex_unlock(&c->connection->lock);
}

void sc_grpc_response_finish(struct sc_grpc_call *c) {
    nghttp2_session *session = c->connection->session;
    c->response.finished = true;
    if (c->response.begun)
        nghttp2_session_resume_data(session, c->stream); /* fails if it is not deferred, which is fine */
    else if (submit_status(c))
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, c->stream, NGHTTP2_INTERNAL_ERROR);
}

/* ---- DATA frames ---- */

/* Tells nghttp2 the size of the next frame; sc_grpc_response_send follows at once. */
/* NOLINTNEXTLINE(readability-non-const-parameter): the type is nghttp2's */
static ssize_t next_frame(nghttp2_session *session, int32_t stream, uint8_t *unused, size_t capacity, uint32_t *flags,
                          nghttp2_data_source *source, void *arg) {
    (void)session, (void)stream, (void)unused, (void)arg;
    struct sc_grpc_call *c = source->ptr;
    const struct sc_grpc_response *r = &c->response;
    size_t unsent = sc_grpc_unsent_bytes(r);
    if (r->truncated || (!unsent && !r->finished))
        return NGHTTP2_ERR_DEFERRED;
    if (unsent)
        *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (r->finished && unsent <= capacity) {
        *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (submit_status(c))
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    return (ssize_t)SC_MIN(unsent, capacity);
}

/* Removes up to n contiguous bytes from the front of the borrowed parts, which must not be exhausted. */
static struct iovec take_borrowed(struct sc_grpc_response *r, size_t n) {
    while (r->part_sent == r->parts->n) {
        r->parts++;
        r->part_sent = 0;
    }
    struct iovec piece = {(char *)(uintptr_t)r->parts->p + r->part_sent, SC_MIN(n, r->parts->n - r->part_sent)};
    r->part_sent += piece.iov_len;
    r->borrowed_bytes -= piece.iov_len;
    return piece;
}

static struct iovec take_unsent(struct sc_grpc_response *r, size_t n) {
    if (r->copied_sent == r->copied.n)
        return take_borrowed(r, n);
    struct iovec piece = {r->copied.p + r->copied_sent, SC_MIN(n, r->copied.n - r->copied_sent)};
    r->copied_sent += piece.iov_len;
    return piece;
}

void sc_grpc_response_send(struct sc_grpc_call *c, const uint8_t frame_header[9], size_t n) {
    struct iovec v[SC_GRPC_IOV_MAX];
    size_t count = 1, bytes = FRAME_HEADER_BYTES;
    v[0] = (struct iovec){(void *)(uintptr_t)frame_header, FRAME_HEADER_BYTES};
    while (n) {
        if (count == SC_COUNTOF(v)) {
            sc_grpc_output(c->connection, v, count, bytes);
            count = bytes = 0;
        }
        v[count] = take_unsent(&c->response, n);
        n -= v[count].iov_len;
        bytes += v[count++].iov_len;
    }
    sc_grpc_output(c->connection, v, count, bytes);
    c->progress_at = sc_grpc_now();
    if (sc_grpc_unsent_bytes(&c->response) <= UNSENT_MAX_BYTES)
        pthread_cond_signal(&c->changed);
}

void sc_grpc_response_discard(struct sc_grpc_response *r) {
    sc_buf_free(&r->copied);
    r->copied_sent = 0;
    r->borrowed_bytes = 0;
}

/* ---- messages ---- */

static void compact(struct sc_grpc_response *r) {
    size_t left = r->copied.n - r->copied_sent;
    if (r->copied_sent <= left) /* so each byte moves once on average */
        return;
    memmove(r->copied.p, r->copied.p + r->copied_sent, left);
    r->copied.n = left;
    r->copied_sent = 0;
}

static void copy_borrowed(struct sc_grpc_response *r) {
    if (!sc_buf_reserve(&r->copied, r->borrowed_bytes))
        return;
    while (r->borrowed_bytes) {
        struct iovec piece = take_borrowed(r, r->borrowed_bytes);
        sc_put_bytes(&r->copied, piece.iov_base, piece.iov_len);
    }
}

static struct sc_error *submit_message(struct sc_grpc_call *c, const struct sc_str *parts, size_t n) {
    struct sc_grpc_response *r = &c->response;
    nghttp2_session *session = c->connection->session;
    const unsigned char prefix[SC_GRPC_PREFIX_BYTES] = {0, (uint8_t)(n >> 24), (uint8_t)(n >> 16), (uint8_t)(n >> 8),
                                                        (uint8_t)n};
    if (!r->begun) {
        const nghttp2_data_provider body = {.source.ptr = c, .read_callback = next_frame};
        struct fields f = {0};
        add_headers(&f, r);
        if (nghttp2_submit_response(session, c->stream, f.v, f.n, &body))
            return sc_error_no_memory();
        r->begun = true;
    }
    compact(r);
    sc_put_bytes(&r->copied, prefix, sizeof prefix);
    r->parts = parts;
    r->part_sent = 0;
    r->borrowed_bytes = n;
    if (n <= COPY_MAX_BYTES)
        copy_borrowed(r);
    nghttp2_session_resume_data(session, c->stream);
    return r->copied.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *send_message(struct sc_grpc_call *c, const struct sc_str *parts, size_t n, bool more) {
    struct sc_grpc_response *r = &c->response;
    SC_TRY(sc_cancel_check(&c->cancel));
    SC_TRY(submit_message(c, parts, n));
    if (more && sc_grpc_unsent_bytes(r) <= COPY_MAX_BYTES)
        return NULL;
    sc_grpc_flush(c->connection);
    for (sc_ms since = sc_grpc_now(); sc_grpc_unsent_bytes(r) > UNSENT_MAX_BYTES;)
        SC_TRY(sc_grpc_call_wait(c, since, "the client does not read the response"));
    copy_borrowed(r);
    return r->copied.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *write_message(struct sc_grpc_call *c, const struct sc_str *parts, size_t n_parts, bool more) {
    size_t n = 0;
    for (size_t i = 0; i < n_parts; i++) {
        if (!sc_size_add(n, parts[i].n, &n) || n > INT32_MAX)
            return SC_ERR(INVALID_ARGUMENT, {"what", "The response"}, {"reason", "a gRPC message is limited to 2 GiB"});
    }
    pthread_mutex_lock(&c->connection->lock);
    struct sc_error *e = send_message(c, parts, n, more);
    if (e) /* the parts must not stay borrowed */
        sc_grpc_call_abort(c, SC_GRPC_INTERNAL, "The response could not be sent.");
    pthread_mutex_unlock(&c->connection->lock);
    return e;
}

struct sc_error *sc_grpc_write(struct sc_grpc_call *c, const struct sc_str *parts, size_t n_parts) {
    return write_message(c, parts, n_parts, false);
}

struct sc_error *sc_grpc_write_more(struct sc_grpc_call *c, const struct sc_str *parts, size_t n_parts) {
    return write_message(c, parts, n_parts, true);
}
