/* The gRPC server against nghttp2's client: messages, statuses, flow control, cancellation and limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <sys/fsuid.h>

#include "base/buf.h"
#include "net/grpc/server.h"
#include "net/loop/socket.h"
#include "tests/support/skip.h"
#include "tests/support/wait.h"

/* ---- the server ---- */

static struct sc_grpc_server *server;
static atomic_int started, finished, last_error, last_reason;
static atomic_bool released;

/* In many parts, of which one is empty. */
static struct sc_error *write_in_parts(struct sc_grpc_call *call, struct sc_str message) {
    struct sc_str parts[200] = {0};
    size_t each = message.n / (SC_COUNTOF(parts) - 1) + 1;
    for (size_t i = 1; i < SC_COUNTOF(parts); i++)
        parts[i] = sc_str_sub(message, (i - 1) * each, i * each);
    return sc_grpc_write_more(call, parts, SC_COUNTOF(parts));
}

static struct sc_error *serve(struct sc_grpc_call *call, const char *method) {
    static const char zeros[1 << 20];
    if (!strcmp(method, "/hold"))
        WAIT_UNTIL(released || sc_cancelled(sc_grpc_cancel(call)));
    while (!strcmp(method, "/endless"))
        SC_TRY(sc_grpc_write(call, &(struct sc_str){zeros, sizeof zeros}, 1));
    for (;;) {
        struct sc_str message;
        SC_TRY(sc_grpc_read(call, &message));
        if (!message.p)
            return NULL;
        SC_TRY(write_in_parts(call, message));
    }
}

static void handle(void *arg, struct sc_grpc_call *call) {
    (void)arg;
    started++;
    struct sc_error *e = serve(call, sc_grpc_method(call));
    if (!strcmp(sc_grpc_method(call), "/fail"))
        sc_grpc_set_status(call, SC_GRPC_INTERNAL, "100%", SC_STR("abc"));
    last_error = e ? (int)e->cls : -1;
    last_reason = (int)sc_cancel_reason(sc_grpc_cancel(call));
    sc_error_free(e);
    finished++;
}

static void start(struct sc_grpc_options o) {
    started = finished = 0;
    released = false;
    o.handle = handle;
    o.trust_own_user |= !o.token;
    assert_null(sc_grpc_start(&o, &server));
}

/* ---- the client ---- */

struct call {
    int32_t stream;
    struct sc_buf request, response;
    size_t sent;
    bool keeps_open, closed;
    unsigned header_blocks;
    uint32_t reset_code;
    int status; /* -1: none */
    char message[256], details[64];
};

static struct client {
    int fd;
    nghttp2_session *session;
} clients[4];
static struct call calls[8];
static size_t n_clients, n_calls;

static ssize_t read_request(nghttp2_session *session, int32_t stream, uint8_t *to, size_t capacity, uint32_t *flags,
                            nghttp2_data_source *source, void *arg) {
    (void)session, (void)stream, (void)arg;
    struct call *c = source->ptr;
    size_t n = SC_MIN(capacity, c->request.n - c->sent);
    if (!n && c->keeps_open)
        return NGHTTP2_ERR_DEFERRED;
    if (n)
        memcpy(to, c->request.p + c->sent, n);
    else
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    c->sent += n;
    return (ssize_t)n;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_n,
                     const uint8_t *value, size_t value_n, uint8_t flags, void *arg) {
    (void)name_n, (void)value_n, (void)flags, (void)arg;
    struct call *c = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    const char *key = (const char *)name, *text = (const char *)value;
    c->header_blocks += !strcmp(key, ":status") || (!strcmp(key, "grpc-status") && c->response.n);
    if (!strcmp(key, "grpc-status"))
        c->status = (int)strtol(text, NULL, 10);
    if (!strcmp(key, "grpc-message"))
        snprintf(c->message, sizeof c->message, "%s", text);
    if (!strcmp(key, "grpc-status-details-bin"))
        snprintf(c->details, sizeof c->details, "%s", text);
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *p, size_t n, void *arg) {
    (void)flags, (void)arg;
    struct call *c = nghttp2_session_get_stream_user_data(session, stream);
    sc_put_bytes(&c->response, p, n);
    return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t code, void *arg) {
    (void)arg;
    struct call *c = nghttp2_session_get_stream_user_data(session, stream);
    c->closed = true;
    c->reset_code = code;
    return 0;
}

static ssize_t on_send(nghttp2_session *session, const uint8_t *p, size_t n, int flags, void *arg) {
    (void)session, (void)flags;
    ssize_t sent = send(((struct client *)arg)->fd, p, n, MSG_NOSIGNAL);
    return sent < 0 ? NGHTTP2_ERR_WOULDBLOCK : sent;
}

static struct client *connect_to(const char *host) {
    struct client *c = &clients[n_clients++];
    struct sc_addresses address;
    nghttp2_session_callbacks *callbacks;
    assert_null(sc_resolve(host, sc_grpc_port(server), true, &address));
    c->fd = sc_connect_begin(&address.v[0]);
    assert_true(c->fd >= 0);
    assert_int_equal(nghttp2_session_callbacks_new(&callbacks), 0);
    nghttp2_session_callbacks_set_send_callback(callbacks, on_send);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    assert_int_equal(nghttp2_session_client_new(&c->session, callbacks, c), 0);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(c->session, 0, NULL, 0);
    return c;
}

static struct client *new_client(void) {
    return connect_to("127.0.0.1");
}

static void use_large_frames(struct client *c) {
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 1 << 30},
                                               {NGHTTP2_SETTINGS_MAX_FRAME_SIZE, 4 << 20}};
    nghttp2_submit_settings(c->session, 0, settings, SC_COUNTOF(settings));
    nghttp2_session_set_local_window_size(c->session, 0, 0, 1 << 30);
}

static nghttp2_nv field(const char *name, const char *value) {
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name), strlen(value), 0};
}

/* Nothing is sent before the next exchange. */
static struct call *begin_with(struct client *client, const char *method, const char *name, const char *value) {
    struct call *c = &calls[n_calls++];
    *c = (struct call){.status = -1};
    const nghttp2_nv fields[] = {field(":method", "POST"),
                                 field(":scheme", "http"),
                                 field(":authority", "localhost"),
                                 field(":path", method),
                                 field("content-type", "application/grpc"),
                                 field(name, value)};
    const nghttp2_data_provider body = {.source.ptr = c, .read_callback = read_request};
    c->stream = nghttp2_submit_request(client->session, NULL, fields, SC_COUNTOF(fields), &body, c);
    assert_true(c->stream > 0);
    return c;
}

static struct call *begin(struct client *client, const char *method) {
    return begin_with(client, method, "te", "trailers");
}

static struct call *add_message(struct call *c, size_t n) {
    const uint8_t prefix[] = {0, (uint8_t)(n >> 24), (uint8_t)(n >> 16), (uint8_t)(n >> 8), (uint8_t)n};
    sc_put_bytes(&c->request, prefix, sizeof prefix);
    uint8_t pattern[4093]; /* a prime, so that misplaced frames show */
    for (size_t i = 0; i < sizeof pattern; i++)
        pattern[i] = (uint8_t)((i + n) % 251);
    for (size_t at = 0; at < n; at += sizeof pattern)
        sc_put_bytes(&c->request, pattern, SC_MIN(sizeof pattern, n - at));
    return c;
}

/* Returns whether anything happened within the time. */
static bool exchange(struct client *c, int timeout_ms) {
    uint8_t input[1 << 16];
    assert_int_equal(nghttp2_session_send(c->session), 0);
    struct pollfd ready = {c->fd, (short)(POLLIN | (nghttp2_session_want_write(c->session) ? POLLOUT : 0)), 0};
    if (poll(&ready, 1, timeout_ms) <= 0)
        return false;
    ssize_t n = recv(c->fd, input, sizeof input, 0);
    assert_int_not_equal(n, 0);
    if (n > 0)
        assert_int_equal(nghttp2_session_mem_recv(c->session, input, (size_t)n), n);
    return true;
}

static int status_of(struct client *client, struct call *c) {
    while (!c->closed)
        assert_true(exchange(client, WAIT_MS));
    return c->status;
}

static void await_handlers(struct client *client, int n) {
    WAIT_UNTIL(started >= n || (exchange(client, 0) && false));
    assert_int_equal(started, n);
}

static void assert_echoed(struct client *client, struct call *c) {
    assert_int_equal(status_of(client, c), SC_GRPC_OK);
    assert_int_equal(c->response.n, c->request.n);
    assert_int_equal(memcmp(c->response.p, c->request.p, c->request.n), 0);
}

static void assert_serves(struct client *client) {
    assert_echoed(client, add_message(begin(client, "/echo"), 3));
}

static void assert_handler_ended(enum sc_error_class error) {
    WAIT_UNTIL(finished == 1);
    assert_int_equal(finished, 1);
    assert_int_equal(last_error, error);
}

static int teardown(void **state) {
    (void)state;
    sc_grpc_stop(server);
    server = NULL;
    for (; n_clients; n_clients--) {
        nghttp2_session_del(clients[n_clients - 1].session);
        close(clients[n_clients - 1].fd);
    }
    for (; n_calls; n_calls--) {
        sc_buf_free(&calls[n_calls - 1].request);
        sc_buf_free(&calls[n_calls - 1].response);
    }
    return started != finished;
}

/* ---- the tests ---- */

static void messages_of_every_size_return_intact(void **state) {
    (void)state;
    const size_t sizes[] = {0, 1, 16379, 16384, 16385, 0, 65535, 300000, 5, 600000, 9 << 20, 7};
    start((struct sc_grpc_options){0});
    for (int large = 0; large < 2; large++) {
        struct client *client = new_client();
        if (large)
            use_large_frames(client);
        struct call *both[] = {begin(client, "/echo"), begin(client, "/echo")};
        for (size_t i = 0; i < SC_COUNTOF(sizes); i++) {
            add_message(both[0], sizes[i]);
            add_message(both[1], sizes[SC_COUNTOF(sizes) - 1 - i]);
        }
        assert_echoed(client, both[0]);
        assert_echoed(client, both[1]);
    }
}

static void a_status_follows_messages_or_stands_alone(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    struct call *both[] = {begin(client, "/fail"), add_message(begin(client, "/fail"), 1)};
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(status_of(client, both[i]), SC_GRPC_INTERNAL);
        assert_int_equal(both[i]->header_blocks, i + 1);
        assert_string_equal(both[i]->message, "100%25");
        assert_string_equal(both[i]->details, "YWJj");
    }
}

static void localhost_includes_ipv6(void **state) {
    (void)state;
    int fd;
    struct sc_error *no_ipv6 = sc_listen("::1", 0, "", &fd, NULL);
    sc_error_free(no_ipv6);
    if (no_ipv6)
        skip();
    close(fd);
    start((struct sc_grpc_options){.host = "localhost"});
    assert_serves(connect_to("::1"));

    struct sc_grpc_options squatted = {.handle = handle};
    struct sc_grpc_server *second;
    assert_null(sc_listen("::1", 0, "", &fd, &squatted.port));
    struct sc_error *e = sc_grpc_start(&squatted, &second);
    assert_true(e && e->cls == SC_E_ADDRESS_IN_USE);
    sc_error_free(e);
    close(fd);
}

static void a_token_is_checked_before_the_body(void **state) {
    (void)state;
    start((struct sc_grpc_options){.token = "secret"});
    struct client *client = new_client();
    struct call *without = begin(client, "/echo");
    without->keeps_open = true;
    assert_int_equal(status_of(client, without), SC_GRPC_UNAUTHENTICATED);
    assert_int_equal(status_of(client, begin_with(client, "/echo", "authorization", "Bearer secre")),
                     SC_GRPC_UNAUTHENTICATED);
    assert_int_equal(started, 0);
    assert_echoed(client, add_message(begin_with(client, "/echo", "authorization", "Bearer secret"), 1));
}

static void another_user_requires_the_token(void **state) {
    (void)state;
    SKIP_IF(geteuid() != 0, "only root can become another user");
    start((struct sc_grpc_options){.token = "secret", .trust_own_user = true});
    setfsuid(12345); /* the owner of new sockets */
    struct client *other = new_client();
    setfsuid(0);
    assert_int_equal(status_of(other, begin(other, "/echo")), SC_GRPC_UNAUTHENTICATED);
    assert_echoed(other, add_message(begin_with(other, "/echo", "authorization", "Bearer secret"), 1));
    assert_serves(new_client());
}

static void malformed_requests_fail_alone(void **state) {
    (void)state;
    start((struct sc_grpc_options){.message_max_bytes = 1000});
    struct client *client = new_client();
    assert_int_equal(status_of(client, add_message(begin(client, "/echo"), 1001)), SC_GRPC_RESOURCE_EXHAUSTED);
    struct call *compressed = add_message(begin(client, "/echo"), 10);
    compressed->request.p[0] = 1;
    assert_int_equal(status_of(client, compressed), SC_GRPC_UNIMPLEMENTED);
    struct call *truncated = add_message(begin(client, "/echo"), 10);
    truncated->request.n--;
    assert_int_equal(status_of(client, truncated), SC_GRPC_INTERNAL);
    assert_int_equal(status_of(client, begin_with(client, "/echo", "grpc-timeout", "soon")), SC_GRPC_INTERNAL);
    assert_int_equal(started, 0);
    assert_echoed(client, add_message(begin(client, "/echo"), 1000));
}

static void a_deadline_cancels_the_handler(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    assert_int_equal(status_of(client, begin_with(client, "/hold", "grpc-timeout", "200m")), SC_GRPC_DEADLINE_EXCEEDED);
    WAIT_UNTIL(finished == started);
    assert_true(!started || last_reason == SC_CANCEL_DEADLINE); /* on a busy machine it passes before the start */
    assert_serves(client);
}

static void a_reset_cancels_the_handler(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    struct call *c = begin(client, "/endless");
    await_handlers(client, 1);
    nghttp2_submit_rst_stream(client->session, 0, c->stream, NGHTTP2_CANCEL);
    exchange(client, 0);
    assert_handler_ended(SC_E_CANCELLED);
    assert_serves(client);
}

static void a_closed_connection_cancels_the_handler(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    use_large_frames(client);
    begin(client, "/endless");
    await_handlers(client, 1);
    shutdown(client->fd, SHUT_RDWR);
    assert_handler_ended(SC_E_CANCELLED);
}

static void a_stalled_reader_is_reset(void **state) {
    (void)state;
    start((struct sc_grpc_options){.stall_ms = 1500});
    struct client *client = new_client();
    struct call *c = begin(client, "/endless");
    await_handlers(client, 1);
    assert_handler_ended(SC_E_DEADLINE);
    assert_int_equal(status_of(client, c), -1);
    assert_int_equal(c->reset_code, NGHTTP2_CANCEL);
    assert_serves(client);
}

static void a_stalled_writer_is_refused(void **state) {
    (void)state;
    start((struct sc_grpc_options){.stall_ms = 1500});
    struct client *client = new_client();
    struct call *both[] = {begin(client, "/echo"), add_message(begin(client, "/echo"), 1)};
    both[0]->keeps_open = both[1]->keeps_open = true;
    assert_int_equal(status_of(client, both[0]), SC_GRPC_DEADLINE_EXCEEDED);
    assert_int_equal(status_of(client, both[1]), SC_GRPC_DEADLINE_EXCEEDED);
    assert_handler_ended(SC_E_DEADLINE);
}

static void a_slow_handler_slows_only_its_own_request(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    struct call *c = begin(client, "/hold");
    for (int i = 0; i < 24; i++)
        add_message(c, 1 << 20);
    await_handlers(client, 1);
    while (exchange(client, 100))
        continue;
    assert_in_range(c->sent, 1 << 20, 14 << 20);
    assert_serves(client);
    released = true;
    assert_echoed(client, c);
}

static void buffered_requests_are_bounded(void **state) {
    (void)state;
    start((struct sc_grpc_options){.buffered_max_bytes = 15000});
    struct client *client = new_client();
    struct call *held = add_message(begin(client, "/hold"), 10000);
    await_handlers(client, 1);
    assert_int_equal(status_of(client, add_message(begin(client, "/echo"), 10000)), SC_GRPC_RESOURCE_EXHAUSTED);
    released = true;
    assert_echoed(client, held);
    assert_echoed(client, add_message(begin(client, "/echo"), 10000));
}

static void handlers_are_bounded(void **state) {
    (void)state;
    start((struct sc_grpc_options){.handlers_max = 1});
    struct client *client = new_client();
    struct call *held = add_message(begin(client, "/hold"), 1);
    await_handlers(client, 1);
    assert_int_equal(status_of(client, begin(client, "/echo")), SC_GRPC_RESOURCE_EXHAUSTED);
    released = true;
    assert_echoed(client, held);
}

static void connections_are_bounded(void **state) {
    (void)state;
    start((struct sc_grpc_options){.connections_max = 1});
    struct client *first = new_client();
    assert_serves(first);
    struct client *second = new_client();
    struct call *refused = begin(second, "/echo");
    assert_int_equal(status_of(second, refused), SC_GRPC_RESOURCE_EXHAUSTED);
    assert_non_null(strstr(refused->message, "limit of 1 connections"));
    assert_serves(first);
}

static void stopping_cancels_and_tells_the_client(void **state) {
    (void)state;
    start((struct sc_grpc_options){0});
    struct client *client = new_client();
    struct call *c = begin(client, "/hold");
    await_handlers(client, 1);
    sc_grpc_stop(server);
    server = NULL;
    assert_int_equal(finished, 1);
    assert_int_equal(last_reason, SC_CANCEL_SHUTDOWN);
    assert_int_equal(status_of(client, c), SC_GRPC_UNAVAILABLE);
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(messages_of_every_size_return_intact),
        TEST(a_status_follows_messages_or_stands_alone),
        TEST(localhost_includes_ipv6),
        TEST(a_token_is_checked_before_the_body),
        TEST(another_user_requires_the_token),
        TEST(malformed_requests_fail_alone),
        TEST(a_deadline_cancels_the_handler),
        TEST(a_reset_cancels_the_handler),
        TEST(a_closed_connection_cancels_the_handler),
        TEST(a_stalled_reader_is_reset),
        TEST(a_stalled_writer_is_refused),
        TEST(a_slow_handler_slows_only_its_own_request),
        TEST(buffered_requests_are_bounded),
        TEST(handlers_are_bounded),
        TEST(connections_are_bounded),
        TEST(stopping_cancels_and_tells_the_client),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
