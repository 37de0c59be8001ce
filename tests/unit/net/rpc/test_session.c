/* The bytes of RPC without a network: framing, limits, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/rpc/frame.h"
#include "net/rpc/session.h"

struct seen {
    struct sc_rpc_session *session;
    int messages, ended;
    size_t bytes;
    uint32_t type;
    bool answer;
    struct sc_error *why;
};

static bool on_message(void *arg, uint32_t type, const unsigned char *body, size_t n) {
    struct seen *s = arg;
    (void)body;
    if (s->answer && !s->messages) sc_rpc_session_answer(s->session);
    s->messages++;
    s->bytes += n;
    s->type = type;
    return true;
}
static void on_ended(void *arg, struct sc_error *why) {
    struct seen *s = arg;
    s->ended++;
    s->why = why;
}
static const struct sc_rpc_session_events events = {on_message, on_ended};

static struct sc_rpc_session *session(bool server, struct seen *s, size_t message_max) {
    assert_null(sc_rpc_session_new(server, "peer", message_max, 1 << 20, &events, s, &s->session));
    s->answer = server;
    return s->session;
}

/* Everything that waits on one side goes to the other, `piece` bytes at a time. */
static struct sc_error *carry(struct sc_rpc_session *from, struct sc_rpc_session *to, size_t piece) {
    const unsigned char *p;
    size_t n;
    while ((n = sc_rpc_session_next(from, &p)))
        for (size_t at = 0; at < n; at += piece) SC_TRY(sc_rpc_session_receive(to, p + at, SC_MIN(piece, n - at)));
    return NULL;
}

static void a_call_goes_both_ways_in_pieces_of_any_size(void **state) {
    (void)state;
    static unsigned char body[100000];
    for (size_t piece = 1; piece < 40000; piece = piece * 5 + 1) {
        struct seen c = {0}, s = {0};
        session(false, &c, 200000);
        session(true, &s, 200000);
        assert_true(sc_rpc_session_send(c.session, 1, "hi", 2));
        assert_true(sc_rpc_session_send(c.session, 1 << 20, body, sizeof body));
        assert_true(sc_rpc_session_send(s.session, 2, body, 77));
        for (int i = 0; i < 10; i++) {
            assert_null(carry(c.session, s.session, piece));
            assert_null(carry(s.session, c.session, piece));
        }
        assert_int_equal(s.bytes, 2 + sizeof body);
        assert_int_equal(s.type, 1 << 20);
        assert_int_equal(c.bytes, 77);
        sc_rpc_session_finish(s.session);
        assert_null(carry(s.session, c.session, piece));
        assert_int_equal(c.ended, 1);
        assert_null(c.why);
        sc_rpc_session_free(c.session);
        sc_rpc_session_free(s.session);
    }
}

static void a_message_beyond_the_limit_ends_the_call_on_both_sides(void **state) {
    (void)state;
    static unsigned char body[5000];
    struct seen c = {0}, s = {0};
    session(false, &c, 5000);
    session(true, &s, 5000);
    assert_true(sc_rpc_session_send(c.session, 1, body, 4999)); /* with its type it just fits */
    assert_true(sc_rpc_session_send(c.session, 1, body, 5000));
    struct sc_error *e = carry(c.session, s.session, 100000);
    assert_int_equal(e->cls, SC_E_PROTOCOL);
    assert_string_equal(sc_error_param(e, SC_STR("reason")), "the message exceeds the size limit");
    sc_error_free(e);
    assert_int_equal(s.messages, 1);
    assert_null(carry(s.session, c.session, 100000));
    assert_int_equal(c.why->cls, SC_E_PEER_LOST);
    assert_non_null(strstr(sc_error_param(c.why, SC_STR("reason")), "PROTOCOL_ERROR"));
    sc_error_free(c.why);
    sc_rpc_session_free(c.session);
    sc_rpc_session_free(s.session);
}

static void a_full_queue_takes_no_more(void **state) {
    (void)state;
    static unsigned char body[1 << 19];
    struct seen c = {0};
    session(false, &c, 100);
    assert_true(sc_rpc_session_send(c.session, 1, body, sizeof body));
    assert_false(sc_rpc_session_send(c.session, 1, body, sizeof body));
    assert_true(sc_rpc_session_send(c.session, 1, body, sizeof body - 100));
    assert_false(sc_rpc_session_send(c.session, 1, body, SC_RPC_MESSAGE_MAX + 1));
    sc_rpc_session_free(c.session);
}

static void what_is_not_http2_is_an_error(void **state) {
    (void)state;
    struct seen s = {0};
    session(true, &s, 100);
    struct sc_error *e = sc_rpc_session_receive(s.session, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", 35);
    assert_int_equal(e->cls, SC_E_PROTOCOL);
    sc_error_free(e);
    sc_rpc_session_free(s.session);
}

static bool add_up(void *arg, uint32_t type, const unsigned char *body, size_t n) {
    (void)body;
    *(size_t *)arg += type * 1000 + n;
    return true;
}

static void frames_with_impossible_heads_are_named(void **state) {
    (void)state;
    size_t sum = 0;
    static const struct {
        unsigned char b[8];
        size_t n;
        const char *bad;
    } cases[] = {
        {{1, 0, 0, 0, 2, 1, 1}, 7, "compressed messages are not supported"},
        {{0, 0, 0, 0, 0}, 5, "the message type is missing or invalid"},
        {{0, 0, 0, 0, 1, 0x80}, 6, "the message type is missing or invalid"},
        {{0, 0xff, 0xff, 0xff, 0xff}, 5, "the message exceeds the size limit"},
        {{0, 0, 0, 0, 2, 3, 9, 0}, 8, NULL}, /* and the beginning of another */
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        for (size_t cut = 0; cut <= cases[i].n; cut++) { /* in one piece and in two */
            struct sc_rpc_reader r = {.limit = 100};
            const char *bad = sc_rpc_read(&r, cases[i].b, cut, add_up, &sum);
            if (!bad) bad = sc_rpc_read(&r, cases[i].b + cut, cases[i].n - cut, add_up, &sum);
            if (cases[i].bad)
                assert_string_equal(bad, cases[i].bad);
            else
                assert_null(bad);
            sc_buf_free(&r.part);
        }
    }
    assert_int_equal(sum, 9 * 3001);
}

static void a_hello_is_read_back_and_later_additions_are_ignored(void **state) {
    (void)state;
    struct sc_rpc_hello h = {.role = "worker", .name = "w", .instance = "0123456789abcdef0123456789abcdef", .version = 3, .gossip_port = 65535}, got;
    struct sc_buf b = {0};
    sc_rpc_put_hello(&b, &h);
    size_t n = b.n;
    sc_put_str(&b, SC_STR("from the future"));
    assert_true(sc_rpc_get_hello(b.p, b.n, &got));
    assert_memory_equal(&h, &got, sizeof h);
    for (size_t i = 0; i < n; i++) assert_false(sc_rpc_get_hello(b.p, i, &got));
    b.n = 0;
    sc_put_varint(&b, 1);
    sc_put_str(&b, SC_STR("a role that is too long"));
    sc_put_bytes(&b, (char[3]){0}, 3);
    assert_false(sc_rpc_get_hello(b.p, b.n, &got));
    sc_buf_free(&b);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_goes_both_ways_in_pieces_of_any_size),
        cmocka_unit_test(a_message_beyond_the_limit_ends_the_call_on_both_sides),
        cmocka_unit_test(a_full_queue_takes_no_more),
        cmocka_unit_test(what_is_not_http2_is_an_error),
        cmocka_unit_test(frames_with_impossible_heads_are_named),
        cmocka_unit_test(a_hello_is_read_back_and_later_additions_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
