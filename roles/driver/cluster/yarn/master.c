/* The application master. An application ends with a final status when its driver does; the master ends without one,
 * which lets YARN make another attempt, when it is stopped or loses the ResourceManager. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "container.h"
#include "driver_process.h"
#include "heartbeat.h"
#include "link.h"
#include "net/http/client/text.h"
#include "run.h"

#define PROBE_INTERVAL_MS 2000
#define PROBE_MS 2000
#define DRIVER_STOP_MS 10000

struct master {
    struct sc_arena mem;
    Sc__Yarn__Orders *orders;
    struct sc_arena token_mem; /* of the tokens in the orders, once the driver has sent new ones */
    struct sc_loop *loop;
    struct sc_keyring *keys;
    struct sc_rpc_server *server;
    struct sc_link *link; /* of the driver's engine; NULL while there is none */
    Yarn__Resource maximum;
    bool refuses_executors; /* of this engine */

    struct sc_yarn_scheduler_client scheduler;
    struct sc_yarn_allocator *allocator;
    struct sc_yarn_launcher launcher;
    struct sc_yarn_heartbeat heartbeat;
    struct sc_cancel ending;

    pid_t child;                  /* cluster mode; 0: there is none */
    struct sc_timer *probe_timer; /* client mode */
    sc_ms started;
    int probe_result;

    Yarn__FinalStatus final_status;
    char diagnostics[SC_YARN_DIAGNOSTICS_CHARS];
    int exit_status;
    struct sc_error *failure;
};

/* ---- ending: the first reason counts ---- */

/* UNDEFINED leaves the application to YARN. */
static void end(struct master *m, Yarn__FinalStatus status, int exit_status, const char *diagnostics) {
    if (sc_cancelled(&m->ending))
        return;
    m->final_status = status;
    m->exit_status = exit_status;
    (void)snprintf(m->diagnostics, sizeof m->diagnostics, "%s", diagnostics);
    sc_cancel_set(&m->ending, SC_CANCEL_SHUTDOWN);
    sc_yarn_heartbeat_stop_loop(&m->heartbeat);
}

/* `why` may be NULL. A request that YARN refuses would be refused in another attempt too. */
static void fail(void *arg, struct sc_error *why) {
    struct master *m = arg;
    char text[SC_YARN_DIAGNOSTICS_CHARS];
    if (!why || sc_cancelled(&m->ending)) {
        sc_error_free(why);
        return;
    }
    bool is_final = sc_hadoop_threw(why, "InvalidResourceRequestException") ||
                    sc_hadoop_threw(why, "InvalidLabelResourceRequestException") ||
                    sc_hadoop_threw(why, "InvalidResourceBlacklistRequestException");
    sc_error_message(why, text, sizeof text);
    m->failure = why;
    end(m, is_final ? YARN__FINAL_STATUS__FAILED : YARN__FINAL_STATUS__UNDEFINED, 1, text);
}

static void on_terminate(void *arg, int signum) {
    end(arg, YARN__FINAL_STATUS__UNDEFINED, 128 + signum, "");
}

/* CONTAINER_ID ends with _ATTEMPT_NUMBER. */
static int64_t attempt_number(void) {
    struct sc_str rest = sc_str_c(getenv("CONTAINER_ID"));
    struct sc_str attempt = {0};
    uint64_t number = 0;
    for (struct sc_str part; sc_text_next(&rest, '_', &part) && rest.n;)
        attempt = part;
    return sc_text_number(attempt, &number) && number <= INT32_MAX ? (int64_t)number : INT32_MAX;
}

static void on_child_signal(void *arg, int signum) {
    struct master *m = arg;
    char diagnostics[SC_YARN_DIAGNOSTICS_CHARS];
    int wait_status = 0;
    (void)signum;
    if (m->child <= 0 || waitpid(m->child, &wait_status, WNOHANG) != m->child)
        return;
    m->child = 0;
    int code = sc_yarn_driver_outcome(wait_status, diagnostics);
    if (!code)
        end(m, YARN__FINAL_STATUS__SUCCEEDED, 0, "");
    else if (attempt_number() < m->orders->driver_attempts)
        end(m, YARN__FINAL_STATUS__UNDEFINED, code, "");
    else
        end(m, YARN__FINAL_STATUS__FAILED, code, diagnostics);
}

/* ---- executors ---- */

static struct sc_error *on_granted(void *arg, const Yarn__Container *container,
                                   const Sc__Yarn__ExecutorOrders *orders) {
    return sc_yarn_launcher_start(&((struct master *)arg)->launcher, container, orders);
}

static void on_exited(void *arg, uint32_t executor, enum sc_executor_exit how, const char *reason) {
    Sc__Yarn__Executor message = SC__YARN__EXECUTOR__INIT;
    message.executor = executor;
    message.has_is_failure = message.is_failure = how == SC_EXIT_FAILED;
    message.reason = sc_hadoop_chars(reason);
    sc_yarn_send(((struct master *)arg)->link, SC__YARN__TYPE__EXITED, &message.base);
}

static void on_preempting(void *arg, uint32_t executor) {
    Sc__Yarn__Executor message = SC__YARN__EXECUTOR__INIT;
    message.executor = executor;
    sc_yarn_send(((struct master *)arg)->link, SC__YARN__TYPE__PREEMPTING, &message.base);
}

static void on_start_failed(void *arg, int64_t container, enum sc_executor_exit how, const char *reason) {
    struct master *m = arg;
    fail(m, sc_yarn_allocator_abandon(m->allocator, container, how, reason));
    sc_yarn_heartbeat_hurry(&m->heartbeat);
}

/* ---- the link ---- */

static void refuse(struct sc_link *l, const char *reason) {
    Sc__Yarn__Outcome message = SC__YARN__OUTCOME__INIT;
    message.reason = sc_hadoop_chars(reason);
    sc_yarn_send(l, SC__YARN__TYPE__REFUSED, &message.base);
}

static void attach(struct master *m, const Sc__Yarn__Attach *message) {
    struct sc_error *too_large = sc_yarn_check_size(SC_YARN_EXECUTOR, message->size, &m->maximum);
    m->refuses_executors = too_large != NULL;
    if (too_large)
        refuse(m->link, sc_error_param(too_large, SC_STR("reason")));
    sc_error_free(too_large);
    sc_yarn_heartbeat_track(&m->heartbeat, message->tracking_url);
    if (!m->refuses_executors)
        sc_yarn_allocator_set_size(m->allocator, message->size);
}

/* In cluster mode the program goes on, and may start another engine. */
static void detach(struct master *m, Yarn__FinalStatus status, const char *diagnostics) {
    m->link = NULL;
    if (m->orders->driver)
        end(m, status, 0, diagnostics);
    else
        fail(m, sc_yarn_allocator_clear(m->allocator));
}

/* For the containers to come, and for removing the staging directory. */
static struct sc_error *adopt_tokens(struct master *m, const Sc__Yarn__Tokens *tokens) {
    sc_arena_reset(&m->token_mem);
    SC_TRY_ALLOC(m->orders->tokens = sc_hadoop_copy(&m->token_mem, &tokens->base));
    return sc_yarn_install_tokens(tokens);
}

static void on_message(struct sc_link *l, uint32_t type, const void *bytes, size_t n) {
    struct master *m = l->user;
    struct sc_arena a = {0};
    if (l != m->link) {
        refuse(l, "another session of this driver has the application's executors; stop that one first");
        l->close(l);
        return;
    }
    const void *message = sc_yarn_receive(&a, type, bytes, n);
    if (!message) {
        l->close(l);
    } else if (type == SC__YARN__TYPE__ATTACH) {
        attach(m, message);
    } else if (type == SC__YARN__TYPE__LAUNCH && !m->refuses_executors) {
        fail(m, sc_yarn_allocator_add(m->allocator, message));
    } else if (type == SC__YARN__TYPE__REMOVE) {
        fail(m, sc_yarn_allocator_remove(m->allocator, ((const Sc__Yarn__Executor *)message)->executor));
    } else if (type == SC__YARN__TYPE__TOKENS) {
        fail(m, adopt_tokens(m, message));
    } else if (type == SC__YARN__TYPE__FINISH) {
        const char *reason = ((const Sc__Yarn__Outcome *)message)->reason;
        detach(m, reason ? YARN__FINAL_STATUS__FAILED : YARN__FINAL_STATUS__SUCCEEDED, reason ? reason : "");
        if (!m->orders->driver) /* else it stays open until YARN has the final status */
            l->close(l);
    }
    sc_arena_free(&a);
    sc_yarn_heartbeat_hurry(&m->heartbeat);
}

static void on_closed(struct sc_link *l, struct sc_error *why) {
    struct master *m = l->user;
    bool is_silent = why && why->cls == SC_E_DEADLINE;
    sc_error_free(why);
    if (l != m->link)
        return;
    detach(m, YARN__FINAL_STATUS__FAILED,
           is_silent ? "The driver has not answered within spark.network.timeout."
                     : "The driver has ended without stopping its session: it was killed, or has crashed.");
    sc_yarn_heartbeat_hurry(&m->heartbeat);
}

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    static const struct sc_link_events events = {on_message, on_closed};
    struct master *m = l->user = arg;
    (void)peer;
    if (!m->link)
        m->link = l;
    return &events;
}

/* ---- a driver in client mode that has not attached: it may have died while the application was queued ---- */

static void probe_driver(void *arg) {
    struct master *m = arg;
    struct sc_addresses all;
    struct sc_error *e = sc_resolve(m->orders->driver->host, (uint16_t)m->orders->driver->port, false, &all);
    m->probe_result = EHOSTUNREACH;
    for (size_t i = 0; !e && i < all.n && (i == 0 || m->probe_result); i++) {
        int fd = sc_connect_begin(&all.v[i]);
        sc_ms deadline = sc_now(sc_system_clock()) + PROBE_MS;
        int code = fd < 0 ? errno : sc_wait_fd(fd, POLLOUT, sc_system_clock(), deadline, &m->ending);
        m->probe_result = code ? code : sc_connect_result(fd);
        if (fd >= 0)
            close(fd);
    }
    sc_error_free(e);
}

static void on_probed(void *arg) {
    struct master *m = arg;
    char name[SC_PEER_CHARS];
    char text[SC_YARN_DIAGNOSTICS_CHARS];
    if (m->link || sc_cancelled(&m->ending))
        return;
    if (m->probe_result != ECONNREFUSED && sc_now(sc_system_clock()) - m->started < m->orders->driver_wait_ms) {
        sc_timer_start(m->probe_timer, PROBE_INTERVAL_MS, 0);
        return;
    }
    (void)snprintf(text, sizeof text, "The driver at %s %s.",
                   sc_peer_name(name, m->orders->driver->host, (uint16_t)m->orders->driver->port),
                   m->probe_result ? "has ended, or the nodes cannot reach it there (spark.driver.host)"
                                   : "has not connected to its application master within spark.yarn.am.waitTime");
    end(m, YARN__FINAL_STATUS__FAILED, 1, text);
}

static void on_probe_due(void *arg) {
    struct master *m = arg;
    if (!m->link && !sc_loop_work(m->loop, probe_driver, on_probed, m))
        fail(m, sc_error_no_memory());
}

/* ---- starting ---- */

/* For a driver elsewhere, the address from which this node reaches it, or else a ResourceManager: the node's name may
 * resolve to loopback here. */
static const char *listening_address(const struct master *m, char buf[SC_HOST_CHARS]) {
    bool is_found = false;
    for (size_t i = 0; m->orders->driver && i <= m->orders->n_scheduler_addresses && !is_found; i++) {
        const Hadoop__Address *peer = i ? m->orders->scheduler_addresses[i - 1] : m->orders->driver;
        struct sc_addresses all;
        struct sc_error *e = sc_resolve(peer->host, (uint16_t)peer->port, false, &all);
        for (size_t k = 0; !e && k < all.n && !is_found; k++)
            is_found = sc_route_source(&all.v[k], buf);
        sc_error_free(e);
    }
    return is_found ? buf : "127.0.0.1";
}

static struct sc_error *listen_and_register(struct master *m, uint16_t *ret_port) {
    Yarn__RegisterRequest *r = &m->scheduler.registration;
    struct sc_rpc_options options;
    char buf[SC_HOST_CHARS];
    const char *address = listening_address(m, buf);
    SC_TRY(sc_yarn_link_options(m->orders, m->loop, "master", &m->keys, &options));
    SC_TRY(sc_rpc_listen(&options, address, 0, on_opened, m, &m->server, ret_port));
    const char *node = m->orders->driver ? NULL : getenv("NM_HOST");
    SC_TRY_ALLOC(r->host = sc_arena_strdup(&m->mem, node ? node : address));
    r->port = m->orders->driver ? *ret_port : -1;
    r->tracking_url = sc_hadoop_chars("");
    SC_TRY(sc_yarn_register(&m->scheduler));
    m->maximum = m->scheduler.maximum;
    return NULL;
}

static struct sc_error *set_up(struct master *m) {
    const Hadoop__Credentials *credentials = NULL;
    uint16_t port = 0;
    SC_TRY(sc_yarn_read_orders(&m->mem, &sc__yarn__orders__descriptor, &m->orders, &credentials));
    const Hadoop__Token *token = sc_hadoop_token_of_kind(credentials, "YARN_AM_RM_TOKEN");
    if (!token || !m->orders->n_scheduler_addresses || !m->orders->n_client_addresses)
        return SC_ERR(PROTOCOL, {"peer", "the container's credentials"}, {"reason", "they are not a master's"});
    sc_yarn_scheduler_init(&m->scheduler, m->orders, token, &m->ending);
    SC_TRY(sc_loop_new(&m->loop));
    SC_TRY_ALLOC(m->allocator = sc_yarn_allocator_new(
                     m->orders, (struct sc_yarn_allocator_events){on_granted, on_exited, on_preempting, m}));
    m->launcher = (struct sc_yarn_launcher){m->loop, m->orders, &m->ending, on_start_failed, m};
    m->heartbeat =
        (struct sc_yarn_heartbeat){m->orders, &m->scheduler, m->allocator, &m->launcher, &m->ending, fail, m};
    SC_TRY(listen_and_register(m, &port));
    SC_TRY(sc_loop_signal(m->loop, SIGTERM, on_terminate, m));
    SC_TRY(sc_loop_signal(m->loop, SIGCHLD, on_child_signal, m));
    SC_TRY(sc_yarn_heartbeat_start(&m->heartbeat, m->loop));
    if (!m->orders->driver)
        return sc_yarn_driver_start(m->orders, port, &m->child);
    m->started = sc_now(sc_system_clock());
    SC_TRY_ALLOC(m->probe_timer = sc_timer_new(m->loop, on_probe_due, m));
    sc_timer_start(m->probe_timer, PROBE_INTERVAL_MS, 0);
    return NULL;
}

/* ---- after the loop ---- */

static struct sc_error *remove_staging_directory(struct master *m) {
    const Sc__Yarn__Orders *o = m->orders;
    const struct sc_storage *storage = NULL;
    struct sc_stores *stores = NULL;
    struct sc_error *e = sc_yarn_open_storage(&m->mem, o->storage_settings, o->n_storage_settings, &stores, &storage);
    e = e ? e : storage->remove(storage->self, sc_str_c(o->staging_directory));
    sc_stores_free(stores);
    return e;
}

/* As after `yarn application -kill`. Another attempt would need the staging directory. With Kerberos a master can
 * neither ask nor act: it has no ticket, and YARN cancels the tokens of an application that has ended. */
static bool has_application_ended(struct master *m) {
    struct sc_hadoop_client client = sc_yarn_client(m->orders, NULL, NULL);
    Yarn__Report *report = NULL;
    if (m->orders->principal)
        return false;
    client.retry_ms = 0;
    sc_error_free(sc_yarn_report(&client, m->orders->application, &m->mem, &report));
    sc_hadoop_disconnect(&client);
    return report && sc_yarn_has_ended(report);
}

/* It learns of the end from the link, or from the signal. */
static void stop_child(struct master *m) {
    sc_ms deadline = sc_now(sc_system_clock()) + DRIVER_STOP_MS;
    if (m->child <= 0 || kill(m->child, SIGTERM))
        return;
    while (waitpid(m->child, NULL, WNOHANG) == 0 && sc_now(sc_system_clock()) < deadline)
        (void)poll(NULL, 0, 20);
}

/* The staging directory goes last: if unregistering fails there may be another attempt. */
static struct sc_error *conclude(struct master *m) {
    bool is_final = m->final_status != YARN__FINAL_STATUS__UNDEFINED;
    m->scheduler.client.cancel = NULL;
    if (is_final)
        SC_TRY(sc_yarn_unregister(&m->scheduler, m->final_status, m->diagnostics));
    return m->orders->staging_directory && (is_final || has_application_ended(m)) ? remove_staging_directory(m) : NULL;
}

struct sc_error *sc_yarn_master_run(int *ret_status) {
    struct master m = {0};
    (void)signal(SIGPIPE, SIG_IGN);
    sc_sasl_use_own_modules();
    struct sc_error *e = set_up(&m);
    if (!e) {
        sc_loop_run(m.loop);
        e = conclude(&m); /* the link closes after it, which tells the driver that YARN has the final status */
    }
    sc_cancel_set(&m.ending, SC_CANCEL_SHUTDOWN);
    sc_rpc_server_free(m.server);
    sc_loop_free(m.loop);
    stop_child(&m);
    sc_yarn_heartbeat_destroy(&m.heartbeat);
    sc_yarn_launcher_destroy(&m.launcher);
    sc_yarn_allocator_free(m.allocator);
    sc_yarn_scheduler_destroy(&m.scheduler);
    sc_keyring_unref(m.keys);
    sc_arena_free(&m.token_mem);
    sc_arena_free(&m.mem);
    *ret_status = m.exit_status;
    return m.failure ? sc_error_because(m.failure, e) : e;
}
