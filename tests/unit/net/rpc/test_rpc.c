/* Links between two ends: over one loop, over two threads, and to processes that are killed or stopped. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "net/loop/socket.h"
#include "net/rpc/rpc.h"
#include "tests/support/process.h"
#include "tests/support/skip.h"
#include "tests/support/wait.h"

struct end { /* what one side has seen */
    struct sc_loop *loop;
    struct sc_link *link;
    struct sc_rpc_hello peer;
    int opened, messages, closed, failed;
    size_t bytes;
    struct sc_error *why;
    bool refuse, echo, close_at_once;
    uint32_t last_type;
    int stop_at; /* messages */
};

static void on_message(struct sc_link *l, uint32_t type, const void *msg, size_t n) {
    struct end *e = l->user;
    assert_int_equal(e->closed, 0);
    e->messages++;
    e->bytes += n;
    e->last_type = type;
    for (size_t i = 0; i < n; i += 4093) assert_int_equal(((const unsigned char *)msg)[i], (unsigned char)(i * 7));
    if (e->echo) assert_true(l->send(l, type + 1, msg, n));
    if (e->messages == e->stop_at) sc_loop_stop(e->loop);
}
static void on_closed(struct sc_link *l, struct sc_error *why) {
    struct end *e = l->user;
    e->closed++;
    sc_error_free(e->why);
    e->why = why;
    e->link = NULL;
}
static const struct sc_link_events events = {on_message, on_closed};

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct end *e = arg;
    e->opened++;
    e->peer = *peer;
    e->link = l;
    l->user = e;
    if (e->close_at_once) l->close(l);
    return e->refuse ? NULL : &events;
}
static void on_failed(void *arg, struct sc_error *why) {
    struct end *e = arg;
    e->failed++;
    e->why = why;
}

static void forget(struct end *e) {
    sc_error_free(e->why);
    e->why = NULL;
}

static struct sc_keyring *ring(int i) {
    struct sc_keyring *k;
    assert_null(sc_keyring_of((const unsigned char[32]){(unsigned char)i}, &k));
    return k;
}

static unsigned char *pattern(size_t n) {
    unsigned char *p = malloc(n);
    for (size_t i = 0; i < n; i++) p[i] = (unsigned char)(i * 7);
    return p;
}

/* Runs the loop until *what reaches `want`; fails after WAIT_MS. */
struct until {
    struct sc_loop *l;
    const int *what;
    int want, ticks;
};
static void look(void *arg) {
    struct until *u = arg;
    if (*u->what >= u->want || ++u->ticks > WAIT_MS / 2) sc_loop_stop(u->l);
}
static void run_until(struct sc_loop *l, const int *what, int want) {
    struct until u = {l, what, want, 0};
    struct sc_timer *t = sc_timer_new(l, look, &u);
    sc_timer_start(t, 0, 2);
    sc_loop_run(l);
    sc_timer_free(t);
    assert_true(*what >= want);
}

static void stop(void *arg) { sc_loop_stop(arg); }
static void run_for(struct sc_loop *l, sc_ms ms) {
    struct sc_timer *t = sc_timer_new(l, stop, l);
    sc_timer_start(t, ms, 0);
    sc_loop_run(l);
    sc_timer_free(t);
}

/* Both ends on one loop. */
struct pair {
    struct sc_loop *l;
    struct sc_keyring *k;
    struct sc_rpc_options server_o, client_o;
    struct sc_rpc_server *server;
    uint16_t port;
    struct end s, c;
};

static void pair_open(struct pair *p) {
    *p = (struct pair){.k = ring(1)};
    assert_null(sc_loop_new(&p->l));
    p->server_o = (struct sc_rpc_options){.loop = p->l, .keys = p->k, .hello = {.role = "master", .name = "m", .instance = "00ff", .gossip_port = 1234}};
    p->client_o = (struct sc_rpc_options){.loop = p->l, .keys = p->k, .hello = {.role = "worker", .name = "w-1"}};
    p->server_o.connect_ms = p->client_o.connect_ms = WAIT_MS;
    p->s.loop = p->c.loop = p->l;
}
static void pair_listen(struct pair *p) { assert_null(sc_rpc_listen(&p->server_o, NULL, 0, on_opened, &p->s, &p->server, &p->port)); }
static void pair_connect(struct pair *p) {
    assert_null(sc_rpc_connect(&p->client_o, "127.0.0.1", p->port, on_opened, on_failed, &p->c));
}
static void pair_close(struct pair *p) {
    sc_rpc_server_free(p->server);
    sc_loop_free(p->l);
    forget(&p->s);
    forget(&p->c);
    sc_keyring_unref(p->k);
}

static void both_say_hello_then_talk_then_part(void **state) {
    (void)state;
    SKIP_UNDER_QEMU("cannot encrypt 5 MB in the second that a closing link has");
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 1);
    assert_string_equal(p.c.peer.role, "master");
    assert_string_equal(p.c.peer.instance, "00ff");
    assert_int_equal(p.c.peer.gossip_port, 1234);
    assert_string_equal(p.s.peer.role, "worker");
    assert_string_equal(p.s.peer.name, "w-1");
    assert_int_equal(p.s.peer.version, SC_RPC_VERSION);
    assert_int_equal(strlen(p.s.peer.key_id), 16);
    p.s.echo = true;
    unsigned char *big = pattern(16 << 20);
    assert_true(p.c.link->send(p.c.link, 300, "", 0));
    assert_true(p.c.link->send(p.c.link, UINT32_MAX - 1, big, 16 << 20));
    assert_false(p.c.link->send(p.c.link, 0, "x", 1));
    run_until(p.l, &p.c.messages, 2);
    assert_int_equal(p.c.bytes, 16 << 20);
    assert_int_equal(p.c.last_type, UINT32_MAX);
    /* What was sent before close arrives, and both learn that all was in order. */
    p.s.echo = false;
    p.s.bytes = 0;
    for (int i = 0; i < 1000; i++) assert_true(p.c.link->send(p.c.link, 1, big, 5000));
    p.c.link->close(p.c.link);
    assert_false(p.c.link->send(p.c.link, 1, big, 1));
    run_until(p.l, &p.c.closed, 1);
    run_until(p.l, &p.s.closed, 1);
    assert_int_equal(p.s.bytes, 5000000);
    assert_null(p.c.why);
    assert_null(p.s.why);
    free(big);
    pair_close(&p);
}

static void a_server_that_ends_closes_its_links(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 1);
    assert_true(p.s.link->send(p.s.link, 5, "", 0));
    sc_rpc_server_free(p.server);
    p.server = NULL;
    assert_int_equal(p.s.closed, 1);
    run_until(p.l, &p.c.closed, 1);
    assert_int_equal(p.c.messages, 1);
    assert_null(p.c.why);
    pair_close(&p);
}

static void a_loop_that_ends_closes_what_is_left(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 1);
    struct end late = {0};
    assert_null(sc_rpc_connect(&p.client_o, "localhost", p.port, on_opened, on_failed, &late));
    pair_close(&p);
    assert_int_equal(p.c.closed, 1);
    assert_int_equal(late.failed, 1);
    assert_int_equal(late.why->cls, SC_E_CANCELLED);
    forget(&late);
}

static void assert_counted(struct pair *p, enum sc_rpc_refusal reason, uint64_t want) {
    for (int i = 0; i < WAIT_MS / 2 && sc_rpc_server_refused(p->server, reason) < want; i++) run_for(p->l, 2);
    assert_int_equal(sc_rpc_server_refused(p->server, reason), want);
}

static void assert_refused(struct pair *p, enum sc_error_class cls, enum sc_rpc_refusal reason) {
    pair_listen(p);
    pair_connect(p);
    run_until(p->l, &p->c.failed, 1);
    assert_int_equal(p->c.why->cls, cls);
    assert_int_equal(p->c.opened, 0);
    assert_counted(p, reason, 1);
    pair_close(p);
}

static void another_key_is_refused(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    struct sc_keyring *other = ring(2);
    p.client_o.keys = other;
    assert_refused(&p, SC_E_PEER_KEY, SC_RPC_REFUSED_KEY);
    sc_keyring_unref(other);
}

static void a_new_key_counts_for_new_links_only(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 1);
    struct sc_keyring *next = ring(2);
    sc_rpc_server_rekey(p.server, next);
    pair_connect(&p);
    run_until(p.l, &p.c.failed, 1);
    assert_int_equal(p.c.why->cls, SC_E_PEER_KEY);
    forget(&p.c);
    p.client_o.keys = next;
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 2);
    assert_int_equal(p.c.closed, 0);
    sc_keyring_unref(next);
    pair_close(&p);
}

static void an_unwelcome_role_is_refused(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    p.s.refuse = true;
    assert_refused(&p, SC_E_PEER_REFUSED, SC_RPC_REFUSED_ROLE);
}

static void another_version_is_refused(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    p.server_o.hello.version = SC_RPC_VERSION + 1;
    assert_refused(&p, SC_E_PEER_REFUSED, SC_RPC_REFUSED_VERSION);
}

static int dial(uint16_t port) {
    struct sc_addresses a;
    assert_null(sc_resolve("127.0.0.1", port, true, &a));
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&a.v[0].addr, a.v[0].n), 0);
    return fd;
}

static uint64_t refusals(const struct pair *p) {
    uint64_t n = 0;
    for (enum sc_rpc_refusal r = 0; r < SC_RPC_REFUSALS; r++) n += sc_rpc_server_refused(p->server, r);
    return n;
}

/* False when the machine was too busy for connect_ms: more than the silent connection timed out. */
static bool garbage_and_silence(sc_ms connect_ms) {
    struct pair p;
    pair_open(&p);
    p.server_o.connect_ms = connect_ms;
    pair_listen(&p);
    int silent = dial(p.port), garbage = dial(p.port), gone = dial(p.port);
    assert_int_equal(send(garbage, "GET / HTTP/1.1\r\n\r\n", 18, 0), 18);
    close(gone);
    pair_connect(&p);
    for (int i = 0; i < WAIT_MS / 2 && refusals(&p) < (p.c.opened ? 3u : 4u); i++) run_for(p.l, 2);
    bool in_time = sc_rpc_server_refused(p.server, SC_RPC_REFUSED_SLOW) <= 1;
    if (in_time) {
        assert_int_equal(p.c.opened, 1);
        assert_counted(&p, SC_RPC_REFUSED_SLOW, 1);
        assert_counted(&p, SC_RPC_REFUSED_PROTOCOL, 1);
        assert_counted(&p, SC_RPC_REFUSED_LOST, 1);
        assert_int_equal(p.c.closed, 0);
    }
    close(silent);
    close(garbage);
    pair_close(&p);
    return in_time;
}

static void garbage_and_silence_are_counted_and_harm_nobody(void **state) {
    (void)state;
    for (sc_ms connect_ms = 150; !garbage_and_silence(connect_ms); connect_ms *= 4) assert_true(connect_ms < WAIT_MS / 4);
    assert_string_equal(sc_rpc_refusal_label(SC_RPC_REFUSED_SLOW), "slow");
}

static void who_only_connects_keeps_nobody_out(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    int fds[300];
    for (int i = 0; i < 300; i++) fds[i] = dial(p.port);
    pair_connect(&p);
    run_until(p.l, &p.c.opened, 1);
    assert_int_equal(sc_rpc_server_refused(p.server, SC_RPC_REFUSED_BUSY), 301 - 256);
    for (int i = 0; i < 300; i++) close(fds[i]);
    pair_close(&p);
}

static void what_cannot_be_reached_fails_with_the_reason(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    int held; /* a port on which nobody listens, and nobody else can */
    assert_null(sc_reserve("127.0.0.1", &held, &p.port));
    pair_connect(&p);
    run_until(p.l, &p.c.failed, 1);
    close(held);
    assert_int_equal(p.c.why->cls, SC_E_UNREACHABLE);
    assert_string_equal(sc_error_param(p.c.why, SC_STR("reason")), "Connection refused");
    forget(&p.c);
    p.client_o.connect_ms = 0; /* the default: a lookup that times out fails in the same way */
    assert_null(sc_rpc_connect(&p.client_o, "no-such-host.invalid", 1, on_opened, on_failed, &p.c));
    run_until(p.l, &p.c.failed, 2);
    assert_int_equal(p.c.why->cls, SC_E_UNREACHABLE);
    forget(&p.c);
    int fd; /* somebody who accepts and says nothing */
    assert_null(sc_listen(NULL, 0, "", &fd, &p.port));
    p.client_o.connect_ms = 100;
    pair_connect(&p);
    run_until(p.l, &p.c.failed, 3);
    assert_int_equal(p.c.why->cls, SC_E_DEADLINE);
    close(fd);
    pair_close(&p);
}

static void a_name_is_looked_up(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    pair_listen(&p);
    assert_null(sc_rpc_connect(&p.client_o, "localhost", p.port, on_opened, on_failed, &p.c));
    run_until(p.l, &p.c.opened, 1);
    pair_close(&p);
}

static void a_link_may_be_closed_while_it_opens(void **state) {
    (void)state;
    struct pair p;
    pair_open(&p);
    p.s.close_at_once = true;
    pair_listen(&p);
    pair_connect(&p);
    run_until(p.l, &p.s.closed, 1);
    run_until(p.l, &p.c.closed, 1);
    assert_null(p.c.why);
    pair_close(&p);
}

/* ---- two threads ---- */

static void *run_loop(void *arg) {
    sc_loop_run(arg);
    return NULL;
}

static void two_threads_exchange_many_messages(void **state) {
    (void)state;
    struct sc_keyring *k = ring(1);
    struct sc_loop *sl, *cl;
    struct sc_rpc_server *server;
    uint16_t port;
    assert_null(sc_loop_new(&sl));
    assert_null(sc_loop_new(&cl));
    struct end s = {.loop = sl, .echo = true}, c = {.loop = cl, .stop_at = 20000};
    struct sc_rpc_options o = {.loop = sl, .keys = k, .hello.role = "driver"};
    assert_null(sc_rpc_listen(&o, NULL, 0, on_opened, &s, &server, &port));
    pthread_t t;
    pthread_create(&t, NULL, run_loop, sl);
    o.loop = cl;
    assert_null(sc_rpc_connect(&o, "127.0.0.1", port, on_opened, on_failed, &c));
    run_until(cl, &c.opened, 1);
    unsigned char *msg = pattern(300);
    for (int i = 0; i < 20000; i++) assert_true(c.link->send(c.link, 7, msg, 300));
    sc_loop_run(cl);
    assert_int_equal(c.bytes, 300 * 20000);
    sc_loop_stop(sl);
    pthread_join(t, NULL);
    free(msg);
    sc_rpc_server_free(server);
    sc_loop_free(sl);
    sc_loop_free(cl);
    forget(&s);
    forget(&c);
    sc_keyring_unref(k);
}

/* ---- another process ---- */

/* A child that connects to the port it reads from the pipe, and answers. */
static pid_t start_peer(int *ret_port_pipe) {
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    pid_t pid = checked_fork();
    if (pid) {
        close(fds[0]);
        *ret_port_pipe = fds[1];
        return pid;
    }
    uint16_t port;
    struct sc_loop *l;
    if (read(fds[0], &port, sizeof port) != sizeof port || sc_loop_new(&l)) _exit(1);
    struct end e = {.loop = l, .echo = true};
    struct sc_rpc_options o = {.loop = l, .keys = ring(1), .hello.role = "worker"};
    if (sc_rpc_connect(&o, "127.0.0.1", port, on_opened, on_failed, &e)) _exit(1);
    sc_loop_run(l);
    _exit(0);
}

static pid_t open_to_process(struct pair *p, sc_ms idle_ms) {
    int fd;
    pid_t pid = start_peer(&fd);
    pair_open(p);
    p->server_o.idle_ms = idle_ms;
    pair_listen(p);
    assert_int_equal(write(fd, &p->port, sizeof p->port), sizeof p->port);
    close(fd);
    run_until(p->l, &p->s.opened, 1);
    return pid;
}

static void end_process(pid_t pid) {
    checked_kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

static void a_killed_peer_is_lost_at_once(void **state) {
    (void)state;
    struct pair p;
    pid_t pid = open_to_process(&p, 0);
    end_process(pid);
    run_until(p.l, &p.s.closed, 1);
    assert_int_equal(p.s.why->cls, SC_E_PEER_LOST);
    pair_close(&p);
}

/* False when the machine was too busy for idle_ms: the peer did not get to answer. */
static bool silent_peer(sc_ms idle_ms) {
    struct pair p;
    pid_t pid = open_to_process(&p, idle_ms);
    run_for(p.l, idle_ms * 7 / 3);                /* it answers pings: nothing happens */
    usleep((useconds_t)(idle_ms * 7 / 3) * 1000); /* we ourselves were stopped: that is not the peer's fault */
    run_for(p.l, idle_ms / 6);
    bool in_time = !p.s.closed;
    checked_kill(pid, SIGSTOP);
    run_until(p.l, &p.s.closed, 1);
    assert_int_equal(p.s.why->cls, SC_E_DEADLINE);
    end_process(pid);
    pair_close(&p);
    return in_time;
}

static void a_silent_peer_is_given_up_after_idle_ms(void **state) {
    (void)state;
    for (sc_ms idle_ms = 300; !silent_peer(idle_ms); idle_ms *= 4) assert_true(idle_ms < WAIT_MS / 20);
}

static void a_peer_that_does_not_read_fills_the_queue_and_no_more(void **state) {
    (void)state;
    struct pair p;
    int fd;
    pid_t pid = start_peer(&fd);
    pair_open(&p);
    p.server_o.queue_bytes = 8 << 20;
    pair_listen(&p);
    assert_int_equal(write(fd, &p.port, sizeof p.port), sizeof p.port);
    close(fd);
    run_until(p.l, &p.s.opened, 1);
    checked_kill(pid, SIGSTOP);
    unsigned char *msg = pattern(1 << 20);
    int sent = 0, one = 1;
    while (sent < 1000 && p.s.link->send(p.s.link, 1, msg, 1 << 20)) {
        sent++;
        run_until(p.l, &one, 1);
    }
    assert_true(sent >= 7 && sent < 60); /* the queue, the peer's window and the kernel's buffers */
    checked_kill(pid, SIGCONT);
    run_until(p.l, &p.s.messages, sent); /* nothing was lost */
    free(msg);
    end_process(pid);
    pair_close(&p);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_peer_is_lost_at_once),
        cmocka_unit_test(a_silent_peer_is_given_up_after_idle_ms),
        cmocka_unit_test(a_peer_that_does_not_read_fills_the_queue_and_no_more),
        cmocka_unit_test(both_say_hello_then_talk_then_part),
        cmocka_unit_test(a_server_that_ends_closes_its_links),
        cmocka_unit_test(a_loop_that_ends_closes_what_is_left),
        cmocka_unit_test(another_key_is_refused),
        cmocka_unit_test(a_new_key_counts_for_new_links_only),
        cmocka_unit_test(an_unwelcome_role_is_refused),
        cmocka_unit_test(another_version_is_refused),
        cmocka_unit_test(garbage_and_silence_are_counted_and_harm_nobody),
        cmocka_unit_test(who_only_connects_keeps_nobody_out),
        cmocka_unit_test(what_cannot_be_reached_fails_with_the_reason),
        cmocka_unit_test(a_name_is_looked_up),
        cmocka_unit_test(a_link_may_be_closed_while_it_opens),
        cmocka_unit_test(two_threads_exchange_many_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
