/* Control messages: round trips, and that nothing malformed or outsized reaches the unpacker. */
#include "roles/common/proto/messages.h"

#include <setjmp.h>
#include <cmocka.h>

#include "base/rand.h"

static void fails_with(struct sc_error *e, const char *reason) {
    char text[512];
    assert_non_null(e);
    sc_error_message(e, text, sizeof text);
    if (!strstr(text, reason)) fail_msg("'%s' does not say '%s'", text, reason);
    sc_error_free(e);
}

static void a_message_survives_the_wire(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    Sc__Address rpc = SC__ADDRESS__INIT;
    rpc.host = (char *)"10.0.0.1", rpc.port = 7078;
    Sc__RegisterWorker w = SC__REGISTER_WORKER__INIT;
    w.worker_id = (char *)"worker-1", w.rpc = &rpc, w.highest_epoch = UINT64_MAX;
    assert_null(sc_msg_encode(&b, SC_MSG_RegisterWorker, &w.base));
    ProtobufCMessage *m;
    assert_null(sc_msg_decode(&a, SC_MSG_RegisterWorker, b.p, b.n, "test", &m));
    Sc__RegisterWorker *r = (Sc__RegisterWorker *)m;
    assert_string_equal(r->worker_id, "worker-1");
    assert_string_equal(r->rpc->host, "10.0.0.1");
    assert_true(r->highest_epoch == UINT64_MAX);
    assert_null(r->offered);
    for (size_t n = 0; n < b.n; n++) { /* cut off anywhere: an error or a shorter message, never a crash */
        unsigned char *copy = malloc(n + 1);
        memcpy(copy, b.p, n);
        sc_error_free(sc_msg_decode(&a, SC_MSG_RegisterWorker, copy, n, "test", &m));
        free(copy);
    }
    sc_buf_free(&b);
    sc_arena_free(&a);
}

static void bad_messages_are_refused(void **state) {
    (void)state;
    struct sc_arena a = {0};
    ProtobufCMessage *m;
    fails_with(sc_msg_decode(&a, 9999, "", 0, "test", &m), "unknown message type 9999");
    char *big = calloc(1, 5000);
    fails_with(sc_msg_decode(&a, SC_MSG_JobEnded, big, 5000, "test", &m), "too large");
    free(big);
    fails_with(sc_msg_decode(&a, SC_MSG_JobEnded, "\x00\x01", 2, "test", &m), "tag is malformed");
    fails_with(sc_msg_decode(&a, SC_MSG_JobEnded, "\x0a\x7f", 2, "test", &m), "truncated");
    fails_with(sc_msg_decode(&a, SC_MSG_ApplicationGone, "\x12\x03" "a\0b", 5, "test", &m), "NUL byte");
    fails_with(sc_msg_decode(&a, SC_MSG_RegisterWorker, "\x18\x01", 2, "test", &m), "numeric wire type");
    sc_arena_free(&a);
}

/* An Error in an Error, `depth` of them (field 8), within a TaskStatus (field 7) within a StatusUpdate (field 2). */
static size_t nested(unsigned char *buf, int depth) {
    size_t n = 0;
    unsigned char tmp[512];
    for (int i = 0; i < depth + 2; i++) {
        unsigned char tag = i < depth - 1 ? 8 << 3 | 2 : i == depth - 1 ? 7 << 3 | 2 : 2 << 3 | 2;
        if (i == depth + 1) break;
        memcpy(tmp, buf, n);
        buf[0] = tag;
        buf[1] = (unsigned char)n;
        memcpy(buf + 2, tmp, n);
        n += 2;
    }
    return n;
}

static void nesting_is_bounded(void **state) {
    (void)state;
    struct sc_arena a = {0};
    ProtobufCMessage *m;
    unsigned char buf[512];
    size_t n = nested(buf, 8);
    assert_null(sc_msg_decode(&a, SC_MSG_StatusUpdate, buf, n, "test", &m));
    n = nested(buf, 40);
    fails_with(sc_msg_decode(&a, SC_MSG_StatusUpdate, buf, n, "test", &m), "nested too deeply");
    sc_arena_free(&a);
}

static void memory_is_bounded_before_it_is_taken(void **state) {
    (void)state;
    struct sc_arena a = {0};
    ProtobufCMessage *m;
    size_t n = (size_t)4 << 20; /* two million empty TaskStatus of 2 bytes each would unpack to hundreds of megabytes */
    unsigned char *p = malloc(n);
    for (size_t i = 0; i < n; i += 2) p[i] = 2 << 3 | 2, p[i + 1] = 0;
    struct sc_error *e = sc_msg_decode(&a, SC_MSG_StatusUpdate, p, n, "test", &m);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_PROTOCOL);
    assert_true(a.total < (1 << 20));
    sc_error_free(e);
    free(p);
    sc_arena_free(&a);
}

static void random_bytes_do_no_harm(void **state) {
    (void)state;
    struct sc_rand r;
    sc_rand_seed(&r, 7);
    static const uint32_t types[] = {SC_MSG_RegisterWorker, SC_MSG_StatusUpdate, SC_MSG_LaunchTasks, SC_MSG_RegisterApplication};
    for (int i = 0; i < 200000; i++) {
        struct sc_arena a = {0};
        ProtobufCMessage *m;
        unsigned char p[40];
        size_t n = sc_rand_below(&r, sizeof p);
        for (size_t k = 0; k < n; k++) p[k] = (unsigned char)(sc_rand_below(&r, 3) ? sc_rand_below(&r, 24) : sc_rand_u64(&r));
        sc_error_free(sc_msg_decode(&a, types[i % 4], p, n, "test", &m));
        sc_arena_free(&a);
    }
}

static void errors_keep_their_type_place_and_causes(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_error *cause = SC_ERR(PATH_NOT_FOUND, {"path", "/data/x"});
    struct sc_error *e = sc_error_because(SC_ERR(TASK_FAILED, {"task", "3"}, {"stage", "1"}, {"failures", "4"}), cause);
    e = sc_error_at(e, (struct sc_error_place){.start = 5, .stop = 9, .line = 1, .column = 5});
    struct sc_error *back = sc_error_from_proto(sc_error_to_proto(&a, e));
    assert_int_equal(back->cls, SC_E_TASK_FAILED);
    assert_true(back->at.set && back->at.start == 5 && back->at.column == 5);
    assert_string_equal(sc_error_param(back, SC_STR("failures")), "4");
    assert_int_equal(back->cause->cls, SC_E_PATH_NOT_FOUND);
    assert_string_equal(sc_error_param(back->cause, SC_STR("path")), "/data/x");
    sc_error_free(back);
    sc_error_free(e);

    char *text = malloc(9001); /* two-byte characters: the cut must fall between two of them */
    for (int i = 0; i < 9000; i += 2) memcpy(text + i, "\xc3\xa9", 2);
    text[9000] = 0;
    for (e = NULL; a.total < 100000;) { /* a chain far too long */
        e = sc_error_because(SC_ERR(INTERNAL_ERROR, {"message", text + 2}), e);
        (void)!sc_arena_alloc(&a, 5000);
    }
    back = sc_error_from_proto(sc_error_to_proto(&a, e));
    int depth = 0;
    for (const struct sc_error *c = back; c; c = c->cause) depth++;
    assert_int_equal(depth, 8);
    assert_int_equal(strlen(sc_error_param(back, SC_STR("message"))), 2048);
    sc_error_free(back);
    sc_error_free(e);
    free(text);

    Sc__Error newer = SC__ERROR__INIT;
    newer.error_class = (char *)"NOT_INVENTED_YET";
    fails_with(sc_error_from_proto(&newer), "NOT_INVENTED_YET");
    fails_with(sc_error_from_proto(NULL), "without an error class");
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_survives_the_wire), cmocka_unit_test(bad_messages_are_refused),
        cmocka_unit_test(nesting_is_bounded),          cmocka_unit_test(memory_is_bounded_before_it_is_taken),
        cmocka_unit_test(random_bytes_do_no_harm),     cmocka_unit_test(errors_keep_their_type_place_and_causes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
