/* The web server: who gets in, what is refused before a body is read, and that it lives on our loop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <sys/fsuid.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../../../support/http.h"
#include "net/http/http.h"
#include "tests/support/skip.h"

static struct {
    struct sc_loop *loop;
    struct sc_http_server *server;
    uint16_t port;
    pthread_t thread;
} w;

static struct sc_error *say(void *arg, const struct sc_http_request *r, struct sc_http_response *ret) {
    const char *q = sc_http_query(r, "q"), *accept = sc_http_header(r, "accept");
    sc_put_fmt(&ret->body, "%s %s|%s|%s|%s|%.*s", r->method, (const char *)arg, r->rest, q ? q : "-", accept ? accept : "-",
               (int)r->body.n, r->body.p ? r->body.p : "");
    return NULL;
}
static struct sc_error *fail_so(void *arg, const struct sc_http_request *r, struct sc_http_response *ret) {
    (void)arg;
    sc_put_fmt(&ret->body, "half an answer");
    if (!strcmp(r->rest, "missing")) return SC_ERR(PATH_NOT_FOUND, {"path", "x"});
    return SC_ERR(IO, {"action", "read"}, {"path", "y"}, {"reason", "z"});
}
static struct sc_error *big(void *arg, const struct sc_http_request *r, struct sc_http_response *ret) {
    (void)arg, (void)r;
    unsigned char *p = sc_buf_reserve(&ret->body, 3000000);
    SC_TRY_ALLOC(p);
    memset(p, 'x', 3000000);
    ret->body.n = 3000000;
    ret->content_type = "text/html";
    return NULL;
}

static const struct sc_http_route routes[] = {
    {"GET", "/metrics", say, .open = true}, {"GET", "/json", say},        {"POST", "/do", say, .body_max = 10},
    {"GET", "/app/*", say},                 {"GET", "/fail/*", fail_so}, {"GET", "/big", big},
};

static void *run(void *arg) {
    sc_loop_run(arg);
    return NULL;
}

static void open_server(const struct sc_http_options *more) {
    static const char *const hosts[] = {"master.example", NULL};
    struct sc_http_options o = *more;
    assert_null(sc_loop_new(&w.loop));
    o.loop = w.loop;
    o.token = "s3cret";
    o.hosts = hosts;
    assert_null(sc_http_listen(&o, NULL, 0, &w.server, &w.port));
    assert_null(sc_http_add(w.server, routes, SC_COUNTOF(routes), (void *)(uintptr_t)"arg"));
    pthread_create(&w.thread, NULL, run, w.loop);
}
static void close_server(void) {
    sc_loop_stop(w.loop);
    pthread_join(w.thread, NULL);
    sc_http_server_free(w.server);
    sc_loop_free(w.loop);
}
static int set_up(void **state) {
    (void)state;
    open_server(&(struct sc_http_options){0});
    return 0;
}
static int tear_down(void **state) {
    (void)state;
    close_server();
    return 0;
}

static void assert_answer(const char *line, const char *headers, const char *body, int status, const char *text) {
    struct http_reply r = http_ask(w.port, line, headers, body);
    if (r.status != status) fail_msg("%s with %s: %s", line, headers ? headers : "-", (char *)r.all.p);
    if (text && !strstr((char *)r.all.p, text)) fail_msg("%s: %s", line, (char *)r.all.p);
    http_reply_free(&r);
}

static void routes_answer(void **state) {
    (void)state;
    assert_answer("GET /metrics?q=a%20b", "Host: 127.0.0.1:1\r\nAccept: text/x\r\n", NULL, 200, "\r\n\r\nGET arg||a b|text/x|");
    assert_answer("GET /app/1/2", NULL, NULL, 200, "GET arg|1/2|-|-|");
    assert_answer("HEAD /json", NULL, NULL, 200, "Content-Length: 13\r\n");
    assert_answer("GET /", NULL, NULL, 404, NULL);
    assert_answer("DELETE /json", "Host: localhost\r\nAuthorization: Bearer s3cret\r\n", NULL, 405, "Allow: GET");
    assert_answer("GET /fail/missing", NULL, NULL, 404, "[PATH_NOT_FOUND] ");
    assert_answer("GET /fail/other", NULL, NULL, 500, "\r\n\r\n[IO_ERROR] Cannot read y: z.\n");
    struct http_reply r = http_ask(w.port, "GET /big", NULL, NULL);
    assert_int_equal(strlen(r.body), 3000000);
    http_reply_free(&r);
}

static void writing_needs_the_token_and_a_page_of_ours(void **state) {
    (void)state;
    assert_answer("POST /do", NULL, "hi", 401, "WWW-Authenticate: Basic"); /* our own user is not enough */
    assert_answer("POST /do", "Host: localhost\r\nAuthorization: Bearer wrong1\r\n", "hi", 401, NULL);
    assert_answer("POST /do", "Host: localhost\r\nAuthorization: bearer s3cret\r\n", "hi", 200, "POST arg||-|-|hi");
    assert_answer("POST /do", "Host: localhost\r\nAuthorization: Basic bWU6czNjcmV0\r\n", "hi", 200, NULL); /* me:s3cret */
    assert_answer("POST /do", "Host: localhost\r\nAuthorization: Basic bWU6czNjcmV\r\n", "hi", 401, NULL);
    assert_answer("POST /do", "Host: localhost:99\r\nOrigin: http://localhost:99\r\nAuthorization: Bearer s3cret\r\n", "hi", 200, NULL);
    assert_answer("POST /do", "Host: localhost:99\r\nOrigin: http://evil.example\r\nAuthorization: Bearer s3cret\r\n", "hi", 403, NULL);
    assert_answer("POST /do", "Host: evil.example\r\nAuthorization: Bearer s3cret\r\n", "hi", 403, NULL);
}

static void a_name_that_is_not_ours_gets_nothing(void **state) {
    (void)state;
    assert_answer("GET /metrics", "Host: evil.example\r\n", NULL, 403, NULL);
    assert_answer("GET /metrics", "Host: evil.example\r\nAuthorization: Bearer s3cret\r\n", NULL, 200, NULL);
    assert_answer("GET /metrics", "Host: Master.example:8080\r\n", NULL, 200, NULL);
    assert_answer("GET /metrics", "Host: [::1]:8080\r\n", NULL, 200, NULL);
    assert_answer("GET /metrics", "Host: [::1\r\n", NULL, 403, NULL);
    assert_answer("GET /metrics", "Host: \r\n", NULL, 403, NULL);
}

static void another_user_of_this_machine_reads_only_what_is_open(void **state) {
    (void)state;
    SKIP_IF(geteuid() != 0, "only root can become another user");
    setfsuid(65534); /* this thread's new sockets belong to nobody */
    struct http_reply open = http_ask(w.port, "GET /metrics", NULL, NULL), closed = http_ask(w.port, "GET /json", NULL, NULL),
                      token = http_ask(w.port, "GET /json", "Host: localhost\r\nAuthorization: Bearer s3cret\r\n", NULL);
    setfsuid(0);
    assert_int_equal(open.status, 200);
    assert_int_equal(closed.status, 401);
    assert_int_equal(token.status, 200);
    http_reply_free(&open);
    http_reply_free(&closed);
    http_reply_free(&token);
    assert_answer("GET /json", NULL, NULL, 200, NULL);
}

static void too_much_is_refused(void **state) {
    (void)state;
    const char *auth = "Host: localhost\r\nAuthorization: Bearer s3cret\r\n";
    assert_answer("POST /do", auth, "0123456789", 200, "|0123456789");
    assert_answer("POST /do", auth, "0123456789a", 413, NULL);
    char *line = malloc(100001);
    memset(line, 'a', 100000);
    memcpy(line, "GET /", 5);
    line[100000] = 0;
    struct http_reply r = http_ask(w.port, line, NULL, NULL);
    assert_true(r.status == 0 || r.status >= 400);
    http_reply_free(&r);
    free(line);
    r = http_ask(w.port, "POST /do", "Host: localhost\r\nAuthorization: Bearer s3cret\r\nTransfer-Encoding: chunked\r\n\r\n"
                                     "14\r\n01234567890123456789\r\n0\r\n\r\n", NULL);
    assert_true(r.status == 0);
    http_reply_free(&r);
    assert_answer("GET /json", NULL, NULL, 200, NULL);
}

static void an_invalid_certificate_is_an_error(void **state) {
    (void)state;
    struct sc_loop *l;
    struct sc_http_server *s = NULL;
    assert_null(sc_loop_new(&l));
    struct sc_error *e = sc_http_listen(&(struct sc_http_options){.loop = l, .certificate = "no", .key = "no"}, NULL, 0, &s, NULL);
    assert_int_equal(e->cls, SC_E_INVALID_ARGUMENT);
    sc_error_free(e);
    sc_loop_free(l);
}

/* ---- HTTPS ---- */

static char *pem_of(BIO *b) {
    char *p, *copy;
    long n = BIO_get_mem_data(b, &p);
    copy = calloc(1, (size_t)n + 1);
    memcpy(copy, p, (size_t)n);
    BIO_free(b);
    return copy;
}

static void make_certificate(char **ret_cert, char **ret_key) {
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *x = X509_new();
    X509_NAME *name = X509_get_subject_name(x);
    X509_set_version(x, 2);
    ASN1_INTEGER_set(X509_get_serialNumber(x), 1);
    X509_gmtime_adj(X509_getm_notBefore(x), -3600);
    X509_gmtime_adj(X509_getm_notAfter(x), 3600);
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)"localhost", -1, -1, 0);
    X509_set_issuer_name(x, name);
    X509_set_pubkey(x, key);
    assert_true(X509_sign(x, key, EVP_sha256()) > 0);
    BIO *b = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(b, x);
    *ret_cert = pem_of(b);
    b = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(b, key, NULL, NULL, 0, NULL, NULL);
    *ret_key = pem_of(b);
    X509_free(x);
    EVP_PKEY_free(key);
}

static void it_speaks_https(void **state) {
    (void)state;
    char *cert, *key, answer[1000] = "";
    make_certificate(&cert, &key);
    open_server(&(struct sc_http_options){.certificate = cert, .key = key});
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *ssl = SSL_new(ctx);
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(w.port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0), n = 0, got;
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    SSL_set_fd(ssl, fd);
    assert_int_equal(SSL_connect(ssl), 1);
    static const char ask[] = "GET /json HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    assert_int_equal(SSL_write(ssl, ask, sizeof ask - 1), sizeof ask - 1);
    while ((got = SSL_read(ssl, answer + n, (int)sizeof answer - 1 - n)) > 0) n += got;
    assert_int_equal(strncmp(answer, "HTTP/1.1 200 ", 13), 0);
    SSL_free(ssl);
    SSL_CTX_free(ctx);
    close(fd);
    close_server();
    free(cert);
    free(key);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(routes_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(writing_needs_the_token_and_a_page_of_ours, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_name_that_is_not_ours_gets_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_user_of_this_machine_reads_only_what_is_open, set_up, tear_down),
        cmocka_unit_test_setup_teardown(too_much_is_refused, set_up, tear_down),
        cmocka_unit_test(an_invalid_certificate_is_an_error),
        cmocka_unit_test(it_speaks_https),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
