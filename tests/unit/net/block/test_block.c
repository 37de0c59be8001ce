/* Blocks over loopback: whole, in order, to whom they belong, and every way in which they may not come. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/block/block.h"
#include "net/block/pool.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "tests/support/skip.h"
#include "tests/support/wait.h"

enum { FILE_BYTES = 5000000 };

static struct world {
    char path[32];
    struct sc_keyring *cluster, *app;
    char app_id[SC_KEY_ID_CHARS];
    sem_t stuck;   /* resolving "stuck" waits for it */
    sem_t arrived; /* and posts this first */
} w;

static unsigned char byte_at(uint64_t i) { return (unsigned char)(i * 2654435761u >> 13); }

static struct sc_keyring *ring(int i) {
    struct sc_keyring *k;
    assert_null(sc_keyring_of((const unsigned char[32]){(unsigned char)i}, &k));
    return k;
}

static int set_up(void **state) {
    (void)state;
    strcpy(w.path, "/tmp/sparkc-block-XXXXXX");
    int fd = mkstemp(w.path);
    unsigned char *p = malloc(FILE_BYTES);
    for (size_t i = 0; i < FILE_BYTES; i++) p[i] = byte_at(i);
    ssize_t n = write(fd, p, FILE_BYTES);
    free(p);
    close(fd);
    w.cluster = ring(1);
    w.app = ring(2);
    sc_key_id(sc_keyring_key(w.app, 0), w.app_id);
    return n == FILE_BYTES ? sem_init(&w.stuck, 0, 0) | sem_init(&w.arrived, 0, 0) : -1;
}
static int tear_down(void **state) {
    (void)state;
    sc_keyring_unref(w.cluster);
    sc_keyring_unref(w.app);
    sem_destroy(&w.stuck);
    sem_destroy(&w.arrived);
    return unlink(w.path);
}

/* "OFFSET-LENGTH" of the file; "app:…" is the application's only; "beyond" says more than there is. */
static const char *resolve(void *arg, const char *key_id, struct sc_str id, struct sc_block_range *ret) {
    (void)arg;
    char text[SC_BLOCK_ID_MAX + 1];
    memcpy(text, id.p, id.n);
    text[id.n] = 0;
    char *p = text;
    if (!strcmp(text, "stuck")) {
        sem_post(&w.arrived);
        sem_wait(&w.stuck);
    }
    if (!strncmp(p, "app:", 4)) {
        if (strcmp(key_id, w.app_id) != 0) return "it belongs to another application";
        p += 4;
    }
    if (!strcmp(text, "beyond"))
        *ret = (struct sc_block_range){.off = FILE_BYTES - 300000, .len = 300001};
    else if (sscanf(p, "%" SCNu64 "-%" SCNu64, &ret->off, &ret->len) != 2)
        return "there is no such block";
    ret->fd = open(w.path, O_RDONLY | O_CLOEXEC);
    return ret->fd < 0 ? "it cannot be opened" : NULL;
}

static bool find_app(void *arg, const char *id, unsigned char ret[SC_KEY_BYTES]) { return sc_keyring_find(arg, id, ret); }

static struct sc_block_server *serve(uint16_t *port) {
    struct sc_block_server *s;
    struct sc_block_server_options o = {.keys = w.cluster, .find = find_app, .find_arg = w.app, .resolve = resolve, .threads = 2};
    assert_null(sc_block_server_new(&o, NULL, *port, &s, port));
    return s;
}
static struct sc_block_client *client(struct sc_keyring *k, unsigned connections_max) {
    struct sc_block_client *c;
    struct sc_block_client_options o = {.keys = k, .connections_max = connections_max, .connect_ms = WAIT_MS,
                                        .idle_ms = 86400000}; /* so that it never ends a wait that a test should end */
    assert_null(sc_block_client_new(&o, &c));
    return c;
}

struct check {
    uint64_t off[600], len[600], got;
    size_t next;
};
static struct sc_error *check_piece(void *arg, size_t i, uint64_t total, const void *p, size_t n) {
    struct check *c = arg;
    if (i != c->next || total != c->len[i] || n > total - c->got) return SC_ERR(INTERNAL_ERROR, {"message", "order"});
    for (size_t b = 0; b < n; b++)
        if (((const unsigned char *)p)[b] != byte_at(c->off[i] + c->got + b)) return SC_ERR(INTERNAL_ERROR, {"message", "content"});
    c->got += n;
    if (c->got == total) {
        c->next++;
        c->got = 0;
    }
    return NULL;
}

/* 600 blocks, empty, small and large. */
static struct sc_error *fetch_many(struct sc_block_client *c, uint16_t port, unsigned seed) {
    struct check k = {0};
    struct sc_str ids[600];
    char text[600][40];
    for (unsigned i = 0; i < 600; i++) {
        k.len[i] = i % 7 == 0 ? 0 : i % 97 == 0 ? 700000 + i : (i * 31 + seed) % 3000;
        k.off[i] = (i * 7919 + seed * 101) % (FILE_BYTES - 800000);
        ids[i] = sc_str_c(sc_fmt_into(text[i], sizeof text[i], "%" PRIu64 "-%" PRIu64, k.off[i], k.len[i]));
    }
    SC_TRY(sc_block_fetch_all(c, "127.0.0.1", port, ids, 600, NULL, WAIT_MS, check_piece, &k));
    return k.next == 600 ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "count"});
}

static void blocks_come_whole_and_in_order(void **state) {
    (void)state;
    uint16_t port = 0;
    struct sc_block_server *s = serve(&port);
    struct sc_block_client *c = client(w.cluster, 0);
    assert_null(fetch_many(c, port, 1));
    assert_null(fetch_many(c, port, 2));
    struct sc_buf b = {0};
    assert_null(sc_block_fetch(c, "localhost", port, SC_STR("0-5000000"), NULL, SC_NEVER, &b));
    assert_int_equal(b.n, FILE_BYTES);
    for (size_t i = 0; i < b.n; i++) assert_true(b.p[i] == byte_at(i));
    struct sc_block_figures f = sc_block_server_figures(s);
    assert_int_equal(f.connections, 2); /* one to each name */
    assert_int_equal(f.blocks, 1201);
    sc_buf_free(&b);
    sc_block_client_free(c);
    sc_block_server_free(s);
}

struct fetcher {
    struct sc_block_client *c;
    uint16_t port;
    unsigned seed;
    struct sc_error *e;
};
static void *fetch_thread(void *arg) {
    struct fetcher *f = arg;
    for (unsigned i = 0; i < 5 && !f->e; i++) f->e = fetch_many(f->c, f->port, f->seed + i);
    return NULL;
}

static void many_threads_share_few_connections(void **state) {
    (void)state;
    SKIP_UNDER_QEMU("encrypts too slowly for the fetches' timeout");
    uint16_t port = 0;
    struct sc_block_server *s = serve(&port);
    struct sc_block_client *c = client(w.cluster, 3);
    pthread_t t[8];
    struct fetcher f[8];
    for (unsigned i = 0; i < 8; i++) {
        f[i] = (struct fetcher){c, port, i * 1000, NULL};
        pthread_create(&t[i], NULL, fetch_thread, &f[i]);
    }
    for (unsigned i = 0; i < 8; i++) {
        pthread_join(t[i], NULL);
        assert_null(f[i].e);
    }
    assert_true(sc_block_server_figures(s).connections <= 3);
    sc_block_client_free(c);
    sc_block_server_free(s);
}

static void fetch_one(struct sc_block_client *c, uint16_t port) {
    struct sc_buf b = {0};
    assert_null(sc_block_fetch(c, "127.0.0.1", port, SC_STR("7-1000"), NULL, WAIT_MS, &b));
    assert_true(b.n == 1000 && b.p[0] == byte_at(7));
    sc_buf_free(&b);
}

static void a_client_keeps_a_connection_to_each_of_many_peers(void **state) {
    (void)state;
    enum { PEERS = 70 };
    const struct sc_block_server_options o = {.keys = w.cluster, .resolve = resolve, .threads = 1};
    struct sc_block_server *s[PEERS];
    uint16_t ports[PEERS];
    struct sc_block_client *c = client(w.cluster, 0);
    for (unsigned i = 0; i < PEERS; i++) assert_null(sc_block_server_new(&o, NULL, 0, &s[i], &ports[i]));
    for (unsigned i = 0; i < 3 * PEERS; i++) fetch_one(c, ports[i % PEERS]);
    sc_block_client_free(c);
    for (unsigned i = 0; i < PEERS; i++) {
        assert_int_equal(sc_block_server_figures(s[i]).accepted, 1);
        sc_block_server_free(s[i]);
    }
}

struct crowd {
    struct sc_block_client **clients;
    unsigned n;
    uint16_t port;
    pthread_barrier_t all_there;
};
static struct sc_error *hold_connection(void *arg, size_t i, uint64_t total, const void *p, size_t n) {
    (void)i, (void)total, (void)p, (void)n;
    pthread_barrier_wait(arg);
    return NULL;
}
static void *crowd_thread(void *arg) {
    struct crowd *c = arg;
    for (unsigned i = 0; i < 2 * c->n; i++) {
        struct sc_error *e = sc_block_fetch_all(c->clients[i % c->n], "127.0.0.1", c->port, &SC_STR("0-1"), 1, NULL, WAIT_MS, hold_connection, &c->all_there);
        if (e) abort(); /* the others would wait for this thread */
    }
    return NULL;
}

/* A thousand of them under `make scale`, each with as many connections as the descriptors of one process allow. */
static void a_server_keeps_all_connections_that_many_executors_can_open(void **state) {
    (void)state;
    const unsigned most = sc_block_descriptor_limit() / 4;
    struct crowd c = {.n = most >= 1000 ? 1000 : most / 16};
    const unsigned each = SC_MIN(most / c.n, SC_BLOCK_PEER_CONNECTIONS);
    struct sc_block_server *s = serve(&c.port);
    pthread_t t[SC_BLOCK_PEER_CONNECTIONS];
    assert_non_null(c.clients = calloc(c.n, sizeof *c.clients));
    pthread_barrier_init(&c.all_there, NULL, each);
    for (unsigned i = 0; i < c.n; i++) c.clients[i] = client(w.cluster, 0);
    for (unsigned i = 0; i < each; i++) pthread_create(&t[i], NULL, crowd_thread, &c);
    for (unsigned i = 0; i < each; i++) pthread_join(t[i], NULL);
    const struct sc_block_figures f = sc_block_server_figures(s);
    print_message("%u clients have %" PRIu64 " connections\n", c.n, f.connections);
    assert_true(f.refused == 0 && f.accepted == c.n * each && f.connections == f.accepted);
    for (unsigned i = 0; i < c.n; i++) sc_block_client_free(c.clients[i]);
    pthread_barrier_destroy(&c.all_there);
    free(c.clients);
    sc_block_server_free(s);
}

static void near_its_limit_a_server_closes_idle_connections_and_refuses_none(void **state) {
    (void)state;
    const struct sc_block_server_options o = {.keys = w.cluster, .resolve = resolve, .threads = 1, .connections_max = 4};
    struct sc_block_server *s;
    struct sc_block_client *c[5];
    uint16_t port;
    assert_null(sc_block_server_new(&o, NULL, 0, &s, &port));
    for (unsigned i = 0; i < 5; i++) {
        if (i == 3) usleep(1100000); /* until the first count as idle */
        fetch_one(c[i] = client(w.cluster, 0), port);
    }
    fetch_one(c[0], port);
    assert_true(sc_block_server_figures(s).refused == 0 && sc_block_server_figures(s).accepted == 6);
    for (unsigned i = 0; i < 5; i++) sc_block_client_free(c[i]);
    sc_block_server_free(s);
}

static void assert_fails(struct sc_block_client *c, uint16_t port, const char *id, enum sc_error_class cls, const char *reason) {
    struct sc_buf b = {0};
    struct sc_error *e = sc_block_fetch(c, "127.0.0.1", port, sc_str_c(id), NULL, WAIT_MS, &b);
    assert_non_null(e);
    assert_int_equal(e->cls, cls);
    if (reason) assert_string_equal(sc_error_param(e, SC_STR("reason")), reason);
    sc_error_free(e);
    sc_buf_free(&b);
}

static void assert_refused_one(struct sc_block_server *s) { /* the client may know before it is counted */
    WAIT_UNTIL(sc_block_server_figures(s).refused);
    assert_int_equal(sc_block_server_figures(s).refused, 1);
}

static void what_cannot_be_had_is_a_failed_fetch_with_the_reason(void **state) {
    (void)state;
    uint16_t port = 0;
    struct sc_block_server *s = serve(&port);
    struct sc_block_client *c = client(w.cluster, 0);
    assert_fails(c, port, "nothing", SC_E_FETCH_FAILED, "there is no such block");
    assert_fails(c, port, "beyond", SC_E_FETCH_FAILED, "the peer closed the connection");
    assert_fails(c, port, "app:0-1", SC_E_FETCH_FAILED, "it belongs to another application");
    assert_null(fetch_many(c, port, 3)); /* none of that has harmed the next */
    struct sc_block_client *app = client(w.app, 0);
    struct sc_buf b = {0};
    assert_null(sc_block_fetch(app, "127.0.0.1", port, SC_STR("app:5-1"), NULL, SC_NEVER, &b));
    assert_int_equal(b.p[0], byte_at(5));
    b.limit = 10;
    struct sc_error *e = sc_block_fetch(app, "127.0.0.1", port, SC_STR("0-10"), NULL, SC_NEVER, &b);
    assert_int_equal(e->cls, SC_E_OUT_OF_MEMORY);
    sc_buf_free(&b);
    struct sc_keyring *other = ring(3);
    struct sc_block_client *stranger = client(other, 0);
    assert_fails(stranger, port, "0-1", SC_E_PEER_KEY, NULL);
    assert_refused_one(s);
    sc_block_server_rekey(s, other);
    assert_null(fetch_many(stranger, port, 4));
    sc_keyring_unref(other);
    sc_block_client_free(stranger);
    sc_block_client_free(app);
    sc_block_client_free(c);
    sc_block_server_free(s);
}

static void a_server_that_is_back_answers_and_one_that_is_gone_is_unreachable(void **state) {
    (void)state;
    uint16_t port = 0;
    int held; /* so that no other process takes the port while the server is gone */
    assert_null(sc_reserve("127.0.0.1", &held, &port));
    struct sc_block_server *s = serve(&port);
    struct sc_block_client *c = client(w.cluster, 0);
    assert_null(fetch_many(c, port, 5));
    sc_block_server_free(s);
    s = serve(&port);
    assert_null(fetch_many(c, port, 6)); /* over a new connection */
    sc_block_server_free(s);
    assert_fails(c, port, "0-1", SC_E_UNREACHABLE, "Connection refused");
    close(held);
    sc_block_client_free(c);
}

static void *cancel_soon(void *arg) {
    sem_wait(&w.arrived);
    sc_cancel_set(arg, SC_CANCEL_USER);
    return NULL;
}

static void waiting_ends_when_cancelled_and_at_the_deadline(void **state) {
    (void)state;
    uint16_t port = 0;
    struct sc_block_server *s = serve(&port);
    struct sc_block_client *c = client(w.cluster, 0);
    struct sc_buf b = {0};
    struct sc_cancel cancel = {0};
    pthread_t t;
    pthread_create(&t, NULL, cancel_soon, &cancel);
    struct sc_error *e = sc_block_fetch(c, "127.0.0.1", port, SC_STR("stuck"), &cancel, SC_NEVER, &b);
    assert_int_equal(e->cls, SC_E_CANCELLED);
    sc_error_free(e);
    pthread_join(t, NULL);
    sem_post(&w.stuck);
    e = sc_block_fetch(c, "127.0.0.1", port, SC_STR("stuck"), NULL, 50, &b);
    assert_int_equal(e->cls, SC_E_DEADLINE);
    sc_error_free(e);
    sem_post(&w.stuck);
    sc_block_client_free(c);
    sc_block_server_free(s);
}

static void a_stranger_who_talks_nonsense_is_counted(void **state) {
    (void)state;
    uint16_t port = 0;
    struct sc_block_server *s = serve(&port);
    struct sc_addresses a;
    assert_null(sc_resolve("127.0.0.1", port, true, &a));
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&a.v[0].addr, a.v[0].n), 0);
    assert_int_equal(send(fd, "SCB\x01\x03" "0-1 and so on", 18, 0), 18); /* without TLS */
    char c;
    while (recv(fd, &c, 1, 0) > 0) {}
    close(fd);
    assert_refused_one(s);
    sc_block_server_free(s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_come_whole_and_in_order),
        cmocka_unit_test(many_threads_share_few_connections),
        cmocka_unit_test(a_client_keeps_a_connection_to_each_of_many_peers),
        cmocka_unit_test(a_server_keeps_all_connections_that_many_executors_can_open),
        cmocka_unit_test(near_its_limit_a_server_closes_idle_connections_and_refuses_none),
        cmocka_unit_test(what_cannot_be_had_is_a_failed_fetch_with_the_reason),
        cmocka_unit_test(a_server_that_is_back_answers_and_one_that_is_gone_is_unreachable),
        cmocka_unit_test(waiting_ends_when_cancelled_and_at_the_deadline),
        cmocka_unit_test(a_stranger_who_talks_nonsense_is_counted),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
