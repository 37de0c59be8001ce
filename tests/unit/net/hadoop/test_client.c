/* Hadoop's credentials, and calls to a server that fails in the ways that a real one can. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include "net/hadoop/client.h"
#include "net/hadoop/credentials.h"
#include "net/loop/socket.h"
#include "net/loop/loop.h"
#include "tests/support/sasl_leaks.h"

static void secrets_of_every_length_round_trip(void **state) {
    static const char secret[70000] = "s";
    static const size_t lengths[] = {0, 127, 128, 255, 256, 65535, 65536};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(lengths); i++) {
        struct sc_arena a = {0};
        struct sc_buf file = {0};
        sc_hadoop_put_credentials(&file, NULL, 0, "alias", (struct sc_str){secret, lengths[i]});
        const Hadoop__Credentials *c = sc_hadoop_parse_credentials(&a, (struct sc_str){(char *)file.p, file.n});
        assert_non_null(c);
        assert_true(sc_str_eq(sc_hadoop_secret(c, "alias"), (struct sc_str){secret, lengths[i]}));
        assert_null(sc_hadoop_secret(c, "other").p);
        assert_null(sc_hadoop_parse_credentials(&a, (struct sc_str){(char *)file.p, file.n - 1}));
        sc_buf_free(&file);
        sc_arena_free(&a);
    }
}

static void tokens_are_read_in_both_formats(void **state) {
    const struct sc_str files[] = {SC_STR("HDTS\0\1\1a\2id\2pw\1K\1s\0"),
                                   SC_STR("HDTS\1\x15\n\x13\n\1a\x12\x0e\n\2id\x12\2pw\x1a\1K\"\1s")};
    struct sc_arena a = {0};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(files); i++) {
        struct sc_buf b = {0};
        const Hadoop__Credentials *c = sc_hadoop_parse_credentials(&a, files[i]);
        assert_non_null(c);
        assert_null(sc_hadoop_token_of_kind(c, "L"));
        sc_hadoop_put_token(&b, sc_hadoop_token_of_kind(c, "K"));
        assert_true(sc_str_eqc((struct sc_str){(char *)b.p, b.n}, "\2id\2pw\1K\1s"));
        sc_buf_free(&b);
    }
    assert_null(sc_hadoop_parse_credentials(&a, SC_STR("HDTS\2\0\0")));
    assert_null(sc_hadoop_parse_credentials(&a, SC_STR("HDTS\0\x8c\x7f\xff\xff\xff")));
    sc_arena_free(&a);
}

static void delegation_tokens_have_dates(void **state) {
    const struct sc_str identifier = SC_STR("\0\1o\1r\0\x8a\1\0\0\0\0\0\x8a\1\0\0\0\0\x09");
    Hadoop__Token token = HADOOP__TOKEN__INIT;
    int64_t issued_ms = 0;
    int64_t last_ms = 0;
    (void)state;
    token.identifier = sc_protobuf_bytes(identifier);
    assert_true(sc_hadoop_token_dates(&token, &issued_ms, &last_ms));
    assert_int_equal(issued_ms, INT64_C(1) << 40);
    assert_int_equal(last_ms - issued_ms, 9);
    while (token.identifier.len--)
        assert_false(sc_hadoop_token_dates(&token, &issued_ms, &last_ms));
}

/* Sends its script to one client, whatever that says, and waits for it to close. */
struct server {
    struct sc_buf script;
    Hadoop__Address address;
    int listener;
    pthread_t thread;
};

static void *serve(void *arg) {
    struct server *s = arg;
    struct sc_address peer;
    char ignored[4096];
    (void)sc_wait_fd(s->listener, POLLIN, sc_system_clock(), SC_NEVER, NULL);
    int fd = sc_accept(s->listener, &peer);
    bool is_open = send(fd, s->script.p, s->script.n, MSG_NOSIGNAL) >= 0;
    while (is_open && !sc_wait_fd(fd, POLLIN, sc_system_clock(), SC_NEVER, NULL))
        is_open = read(fd, ignored, sizeof ignored) > 0;
    close(fd);
    return NULL;
}

static void start(struct server *s) {
    uint16_t port = 0;
    assert_null(sc_listen("127.0.0.1", 0, "", &s->listener, &port));
    hadoop__address__init(&s->address);
    s->address.host = sc_hadoop_chars("127.0.0.1");
    s->address.port = port;
    assert_int_equal(pthread_create(&s->thread, NULL, serve, s), 0);
}

static void join(struct server *s) {
    pthread_join(s->thread, NULL);
    close(s->listener);
    sc_buf_free(&s->script);
}

static void answer(struct server *s, int32_t call_id, const ProtobufCMessage *body) {
    Hadoop__ResponseHeader header = HADOOP__RESPONSE_HEADER__INIT;
    header.call_id = (uint32_t)call_id;
    sc_hadoop_put_frame(&s->script, (const ProtobufCMessage *const[]){&header.base, body}, 2);
}

static void throw_exception(struct server *s, const char *name, const char *message) {
    Hadoop__ResponseHeader header = HADOOP__RESPONSE_HEADER__INIT;
    header.status = HADOOP__RESPONSE_HEADER__STATUS__ERROR;
    header.exception = sc_hadoop_chars(name);
    header.message = sc_hadoop_chars(message);
    sc_hadoop_put_frame(&s->script, (const ProtobufCMessage *const[]){&header.base}, 1);
}

/* Each of the servers must get a connection. `expected` is in the error's message; NULL: the answer is "answer". */
static void check_call(struct server *servers, size_t n, const Hadoop__Token *token, const char *expected) {
    const Hadoop__Empty request = HADOOP__EMPTY__INIT;
    Hadoop__Address *addresses[4];
    Hadoop__User *response = NULL;
    struct sc_arena a = {0};
    char text[1024] = "";
    for (size_t i = 0; i < n; i++) {
        start(&servers[i]);
        addresses[i] = &servers[i].address;
    }
    struct sc_hadoop_client client = {{"the server", "protocol", token, "user"}, addresses, n, .remedy = "check it"};
    struct sc_error *e = sc_hadoop_call(
        &client, &(struct sc_hadoop_call){"method", "act", &request.base, &hadoop__user__descriptor, &response, &a});
    if (e)
        sc_error_message(e, text, sizeof text);
    if (expected ? !strstr(text, expected) : e || !response || strcmp(response->name, "answer") != 0)
        fail_msg("expected %s, got: %s", expected ? expected : "the answer", text);
    sc_hadoop_disconnect(&client);
    for (size_t i = 0; i < n; i++)
        join(&servers[i]);
    sc_error_free(e);
    sc_arena_free(&a);
}

static void a_standby_is_passed_over(void **state) {
    Hadoop__User user = HADOOP__USER__INIT;
    struct server servers[2] = {0};
    (void)state;
    user.name = sc_hadoop_chars("answer");
    throw_exception(&servers[0], "org.apache.hadoop.ipc.StandbyException", "standby");
    answer(&servers[1], 0, &user.base);
    check_call(servers, 2, NULL, NULL);
    throw_exception(&servers[0], "org.apache.hadoop.ipc.StandbyException", "standby");
    check_call(servers, 1, NULL, "Cannot reach the server: check it.");
}

static void exceptions_become_errors(void **state) {
    static const char *const cases[][3] = {
        {"a.YarnException", "No such queue.\n\tat a.B.c(B.java:1)", "YARN cannot act: No such queue (YarnException)."},
        {"a.AccessControlException", "Not yours", "YARN refuses to act: Not yours"},
        {"a.AccessControlException", "SIMPLE authentication is not enabled.  Available:[TOKEN]", "with Kerberos"},
        {"a.SecretManager$InvalidToken", "the token's bytes", "YARN cannot act: InvalidToken."},
    };
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct server s = {0};
        throw_exception(&s, cases[i][0], cases[i][1]);
        check_call(&s, 1, NULL, cases[i][2]);
    }
}

static void other_protocols_are_refused(void **state) {
    const Hadoop__Empty empty = HADOOP__EMPTY__INIT;
    struct server s = {0};
    (void)state;
    sc_put_fmt(&s.script, "HTTP/1.1 400 Bad Request\r\n\r\n");
    check_call(&s, 1, NULL, "check the port");
    answer(&s, 5, &empty.base);
    check_call(&s, 1, NULL, "another call");
    answer(&s, 0, &empty.base);
    check_call(&s, 1, NULL, "cannot be decoded");
}

static void a_server_must_prove_that_it_knows_the_token(void **state) {
    static const char *const proofs[] = {"rspauth=00000000000000000000000000000000", ""};
    Hadoop__Token token = HADOOP__TOKEN__INIT;
    Hadoop__SaslMethod method = HADOOP__SASL_METHOD__INIT;
    Hadoop__Sasl offer = HADOOP__SASL__INIT;
    Hadoop__Sasl success = HADOOP__SASL__INIT;
    struct server s = {0};
    (void)state;
    token.identifier = token.password = sc_protobuf_bytes(SC_STR("token"));
    method.method = sc_hadoop_chars("TOKEN");
    method.mechanism = sc_hadoop_chars("DIGEST-MD5");
    method.has_challenge = success.has_token = true;
    method.challenge =
        sc_protobuf_bytes(SC_STR("realm=\"default\",nonce=\"abc\",qop=\"auth\",charset=utf-8,algorithm=md5-sess"));
    offer.state = HADOOP__SASL__STATE__NEGOTIATE;
    offer.methods = (Hadoop__SaslMethod *[]){&method};
    offer.n_methods = 1;
    for (size_t i = 0; i < SC_COUNTOF(proofs); i++) {
        success.token = sc_protobuf_bytes(sc_str_c(proofs[i]));
        answer(&s, -33, &offer.base);
        answer(&s, -33, &success.base);
        check_call(&s, 1, &token, "DIGEST-MD5 has failed");
    }
    answer(&s, -33, &success.base);
    check_call(&s, 1, &token, "does not offer authentication");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(secrets_of_every_length_round_trip),
        cmocka_unit_test(tokens_are_read_in_both_formats),
        cmocka_unit_test(delegation_tokens_have_dates),
        cmocka_unit_test(a_standby_is_passed_over),
        cmocka_unit_test(exceptions_become_errors),
        cmocka_unit_test(other_protocols_are_refused),
        cmocka_unit_test(a_server_must_prove_that_it_knows_the_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
