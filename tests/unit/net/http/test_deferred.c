/* Answers that a block thread finishes, and routes that stay behind the token when pages are public. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "../../../support/http.h"
#include "net/http/http.h"
#include "tests/support/skip.h"

#define NOBODY 65534

static struct {
    struct sc_loop *loop;
    struct sc_http_server *server;
    uint16_t port;
    pthread_t thread;
    sem_t started, may_finish;
} w;

static struct sc_error *finish(void *job, struct sc_http_response *ret) {
    sem_post(&w.started);
    sem_wait(&w.may_finish);
    sc_put_fmt(&ret->body, "%s", (const char *)job);
    return strcmp(job, "missing") ? NULL : SC_ERR(PATH_NOT_FOUND, {"path", "x"});
}

static struct sc_error *defer(void *arg, const struct sc_http_request *r, struct sc_http_response *ret) {
    (void)arg;
    ret->finish = finish;
    ret->job = strdup(r->rest);
    return NULL;
}

static struct sc_error *answer(void *arg, const struct sc_http_request *r, struct sc_http_response *ret) {
    (void)arg;
    sc_put_fmt(&ret->body, "%s", r->path);
    return NULL;
}

static void *run(void *loop) {
    sc_loop_run(loop);
    return NULL;
}

static int set_up(void **state) {
    static const struct sc_http_route routes[] = {
        {"GET", "/slow/*", defer}, {"GET", "/page", answer}, {"GET", "/log", answer, .confidential = true}};
    (void)state;
    assert_null(sc_loop_new(&w.loop));
    const struct sc_http_options o = {.loop = w.loop, .token = "s3cret", .access.public_pages = true};
    assert_null(sc_http_listen(&o, NULL, 0, &w.server, &w.port));
    assert_null(sc_http_add(w.server, routes, SC_COUNTOF(routes), NULL));
    sem_init(&w.started, 0, 0);
    sem_init(&w.may_finish, 0, 0);
    return pthread_create(&w.thread, NULL, run, w.loop);
}

static void stop_server(void) {
    sc_loop_stop(w.loop);
    pthread_join(w.thread, NULL);
    sc_http_server_free(w.server);
    w.server = NULL;
}

static int tear_down(void **state) {
    (void)state;
    if (w.server)
        stop_server();
    sc_loop_free(w.loop);
    return 0;
}

static int status_of(const char *line, const char *headers) {
    struct http_reply reply = http_ask(w.port, line, headers, NULL);
    const int status = reply.status;
    http_reply_free(&reply);
    return status;
}

static void *ask_slowly(void *ret) {
    *(struct http_reply *)ret = http_ask(w.port, "GET /slow/text", NULL, NULL);
    return NULL;
}

static void the_loop_answers_while_a_block_thread_works(void **state) {
    struct http_reply reply;
    pthread_t client;
    (void)state;
    pthread_create(&client, NULL, ask_slowly, &reply);
    sem_wait(&w.started);
    assert_int_equal(status_of("GET /page", NULL), 200);
    sem_post(&w.may_finish);
    pthread_join(client, NULL);
    assert_string_equal(reply.body, "text");
    http_reply_free(&reply);
    sem_post(&w.may_finish);
    assert_int_equal(status_of("GET /slow/missing", NULL), 404);
}

static void the_server_may_stop_before_the_answer(void **state) {
    struct http_reply reply;
    pthread_t client;
    (void)state;
    pthread_create(&client, NULL, ask_slowly, &reply);
    sem_wait(&w.started);
    stop_server();
    sem_post(&w.may_finish);
    pthread_join(client, NULL);
    assert_int_equal(reply.status, 0);
    http_reply_free(&reply);
}

static void public_pages_do_not_open_a_confidential_route(void **state) {
    (void)state;
    SKIP_IF(geteuid() != 0, "only root can become another user");
    setfsuid(NOBODY); /* the owner of this thread's new sockets */
    const int page = status_of("GET /page", NULL), log = status_of("GET /log", NULL);
    const int with_token = status_of("GET /log", "Host: localhost\r\nAuthorization: Bearer s3cret\r\n");
    setfsuid(0);
    assert_int_equal(page, 200);
    assert_int_equal(log, 401);
    assert_int_equal(with_token, 200);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_loop_answers_while_a_block_thread_works, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_server_may_stop_before_the_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(public_pages_do_not_open_a_confidential_route, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
