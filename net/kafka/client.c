#include <pthread.h>
#include <unistd.h>

#include "base/lazy.h"
#include "metrics/account/wait.h"
#include "net/loop/loop.h"
#include "private.h"
#include "sonames.h"

#define SCRAM_FIXED_VERSION 0x020601ff /* earlier ones send a nonce that Kafka 4 rejects */
#define IDLE_LIMIT_VERSION 0x010700ff
#define DESTROY_WAIT_S 1
#define DEBIAN_BUNDLE "/usr/lib/ssl/cert.pem" /* a link to the system's, since Debian 12 */

/* What librdkafka's callbacks get. It lasts as long as the handle, which may outlive its client. */
struct sc_kafka_link {
    struct sc_kafka_client *client;
    struct sc_kafka_client retired; /* takes over the handle, and what belongs to it, to destroy them */
};

sc_ms sc_kafka_now_ms(void) {
    return sc_now(sc_system_clock());
}

static struct sc_error *load(struct sc_rdkafka *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/rdkafka.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_RDKAFKA, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Kafka without librdkafka; install it"}), e)
             : NULL;
}

static void on_log(const rd_kafka_t *handle, int level, const char *facility, const char *text) {
    (void)handle;
    (void)level;
    (void)facility;
    (void)text;
}

/* Called within rd_kafka_poll. "All brokers are down" would hide the report that has the cause. */
static void on_error(rd_kafka_t *handle, int code, const char *reason, void *link) {
    struct sc_kafka_client *c = ((struct sc_kafka_link *)link)->client;
    (void)handle;
    if (c->is_refused || code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN)
        return;
    bool may_be_old_scram = code == RD_KAFKA_RESP_ERR__AUTHENTICATION && strstr(reason, "SCRAM") &&
                            c->fn.rd_kafka_version() < SCRAM_FIXED_VERSION;
    (void)snprintf(c->last_error, sizeof c->last_error, "%s%s", reason,
                   may_be_old_scram ? "; note that SCRAM with Kafka 4 requires librdkafka 2.6.1 or later" : "");
    if (code == RD_KAFKA_RESP_ERR__FATAL)
        (void)c->fn.rd_kafka_fatal_error(c->handle, c->last_error, sizeof c->last_error);
    c->is_refused = code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__FATAL ||
                    (code == RD_KAFKA_RESP_ERR__SSL && strstr(reason, "certificate"));
}

static void on_delivery(rd_kafka_t *handle, const rd_kafka_message_t *message, void *opaque) {
    struct sc_kafka_link *link = opaque;
    (void)handle;
    if (link->client != &link->retired)
        sc_kafka_take_report(link->client, message);
}

static struct sc_error *set(struct sc_kafka_client *c, rd_kafka_conf_t *conf, const char *name, const char *value) {
    char unused[8]; /* librdkafka's message quotes the value */
    if (c->fn.rd_kafka_conf_set(conf, name, value, unused, sizeof unused) == RD_KAFKA_CONF_OK)
        return NULL;
    return SC_ERR(KAFKA, {"action", "be configured"},
                  {"reason", SC_F("librdkafka does not accept the value of its property %s", name)});
}

/* OpenSSL knows only the paths of the distribution that it was built for, and Debian's is shipped to others. There
 * librdkafka must search for the system's authorities, but it would then ignore OpenSSL's variables. */
static bool should_search_authorities(struct sc_str settings) {
    const char *file = getenv("SSL_CERT_FILE"), *directory = getenv("SSL_CERT_DIR");
    return !sc_kafka_find_setting(settings, "ssl.ca.location") && !sc_kafka_find_setting(settings, "ssl.ca.pem") &&
           !(file && *file) && !(directory && *directory) && access(DEBIAN_BUNDLE, R_OK) != 0;
}

/* librdkafka before 1.7 never closes an idle connection. There the default is left out; another limit is an error. */
static bool is_default_idle_limit_unknown(const struct sc_kafka_client *c, const char *name, const char *value) {
    return !strcmp(name, "connections.max.idle.ms") && c->fn.rd_kafka_version() < IDLE_LIMIT_VERSION &&
           (!strcmp(value, "180000") || !strcmp(value, "0"));
}

static struct sc_error *configure(struct sc_kafka_client *c, rd_kafka_conf_t *conf) {
    const char *end = c->settings.p + c->settings.n;
    for (const char *name = c->settings.p; name < end;) {
        const char *value = name + strlen(name) + 1;
        if (value >= end)
            return SC_ERR(INTERNAL_ERROR, {"message", "A setting of a Kafka client has no value."});
        if (!strcmp(name, SC_KAFKA_API_TIMEOUT))
            c->timeout_ms = strtol(value, NULL, 10);
        else if (!strcmp(name, SC_KAFKA_MAX_BLOCK))
            c->max_block_ms = strtol(value, NULL, 10);
        else if (!is_default_idle_limit_unknown(c, name, value))
            SC_TRY(set(c, conf, name, value));
        name = value + strlen(value) + 1;
    }
    if (sc_kafka_is_tls(sc_str_c(sc_kafka_find_setting(c->settings, "security.protocol"))) &&
        should_search_authorities(c->settings))
        SC_TRY(set(c, conf, "ssl.ca.location", "probe"));
    if (c->batches.bytes)
        SC_TRY(set(c, conf, "batch.size", SC_F("%" PRId64, c->batches.bytes)));
    if (c->fetch.bytes)
        SC_TRY(set(c, conf, "max.partition.fetch.bytes", SC_F("%" PRId64, c->fetch.bytes)));
    c->fn.rd_kafka_conf_set_opaque(conf, c->link);
    c->fn.rd_kafka_conf_set_log_cb(conf, on_log);
    c->fn.rd_kafka_conf_set_error_cb(conf, on_error);
    if (c->role == SC_KAFKA_PRODUCER)
        c->fn.rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    return NULL;
}

static struct sc_error *create_handle(struct sc_kafka_client *c) {
    char reason[512] = "";
    SC_TRY_ALLOC(c->link = calloc(1, sizeof *c->link));
    c->link->client = c;
    rd_kafka_conf_t *conf = c->fn.rd_kafka_conf_new();
    struct sc_error *e = configure(c, conf);
    rd_kafka_type_t type = c->role == SC_KAFKA_PRODUCER ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER;
    int chain_fd = -1;
    if (!e)
        e = sc_kafka_set_chain(c, conf, &chain_fd);
    if (!e && !(c->handle = c->fn.rd_kafka_new(type, conf, reason, sizeof reason)))
        e = SC_ERR(KAFKA, {"action", "be configured"}, {"reason", reason});
    if (e)
        c->fn.rd_kafka_conf_destroy(conf);
    if (chain_fd >= 0)
        close(chain_fd);
    return e;
}

static void *destroy_handle(void *link) {
    struct sc_kafka_client *c = ((struct sc_kafka_link *)link)->client;
    if (c->role == SC_KAFKA_PRODUCER) {
        (void)c->fn.rd_kafka_purge(c->handle, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
        (void)c->fn.rd_kafka_poll(c->handle, 0);
    }
    sc_kafka_cursor_close(c);
    sc_kafka_watch_stop(c);
    if (c->target)
        c->fn.rd_kafka_topic_destroy(c->target);
    c->fn.rd_kafka_destroy(c->handle);
    free(link);
    return NULL;
}

/* rd_kafka_destroy has no timeout. It waits for name look-ups, and may never return after a partition in use has
 * vanished from the metadata. So it runs on a thread that can be left behind; without a thread, the handle is. */
static void retire_handle(struct sc_kafka_client *c) {
    struct sc_kafka_link *link = c->link;
    const struct timespec until = {.tv_sec = (sc_kafka_now_ms() + 999) / 1000 + DESTROY_WAIT_S};
    pthread_t thread;
    if (c->handle) {
        link->retired = (struct sc_kafka_client){.fn = c->fn,
                                                 .handle = c->handle,
                                                 .role = c->role,
                                                 .cursor = c->cursor,
                                                 .watch = c->watch,
                                                 .target = c->target};
        link->client = &link->retired;
        if (!pthread_create(&thread, NULL, destroy_handle, link) &&
            pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &until))
            pthread_detach(thread);
    } else {
        free(link);
    }
    c->handle = NULL;
    c->link = NULL;
    c->cursor = (struct sc_kafka_cursor){.read = c->cursor.read};
    c->watch = (struct sc_kafka_watch){0};
    c->target = NULL;
}

static struct sc_error *start(struct sc_kafka_client *c, struct sc_str settings) {
    SC_TRY(load(&c->fn));
    SC_TRY_ALLOC((c->settings = sc_arena_str(&c->mem, settings)).p);
    if (c->role == SC_KAFKA_PRODUCER && !sc_kafka_find_setting(c->settings, "batch.size"))
        c->batches.bytes = SC_KAFKA_BATCH_BYTES_MAX;
    if (c->role == SC_KAFKA_CONSUMER && !sc_kafka_find_setting(c->settings, "max.partition.fetch.bytes")) {
        c->fetch.bytes = SC_KAFKA_FETCH_BYTES;
        c->fetch.bytes_max = SC_KAFKA_FETCH_BYTES_MAX;
    }
    return create_handle(c);
}

struct sc_error *sc_kafka_open(enum sc_kafka_role role, struct sc_str settings, struct sc_kafka_client **ret) {
    struct sc_kafka_client *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->role = role;
    struct sc_error *e = start(c, settings);
    if (e)
        sc_kafka_close(c);
    *ret = e ? NULL : c;
    return e;
}

struct sc_error *sc_kafka_reconnect(struct sc_kafka_client *c, sc_ms pause_ms, const struct sc_cancel *cancel) {
    const sc_ms until_ms = sc_kafka_now_ms() + pause_ms;
    for (sc_ms left_ms = pause_ms; left_ms > 0; left_ms = until_ms - sc_kafka_now_ms())
        SC_TRY(sc_kafka_poll(c, "connect", (int)SC_MIN(left_ms, (sc_ms)SC_KAFKA_POLL_MS), cancel));
    SC_TRY(sc_cancel_check(cancel));
    retire_handle(c);
    return create_handle(c);
}

void sc_kafka_close(struct sc_kafka_client *c) {
    if (!c)
        return;
    retire_handle(c);
    sc_arena_free(&c->returned.mem);
    sc_error_free(c->undelivered);
    sc_arena_free(&c->header_mem);
    sc_arena_free(&c->mem);
    free(c);
}

struct sc_error *sc_kafka_failure(const struct sc_kafka_client *c, const char *action, const char *reason) {
    char text[1024];
    if (*c->last_error)
        reason = sc_fmt_into(text, sizeof text, "%s (%s)", reason, c->last_error);
    return SC_ERR(KAFKA, {"action", action}, {"reason", reason});
}

struct sc_error *sc_kafka_poll(struct sc_kafka_client *c, const char *action, int wait_ms,
                               const struct sc_cancel *cancel) {
    SC_TRY(sc_cancel_check(cancel));
    (void)SC_WAIT(NETWORK, c->fn.rd_kafka_poll(c->handle, wait_ms));
    return c->is_refused ? SC_ERR(KAFKA, {"action", action}, {"reason", c->last_error}) : NULL;
}

void sc_kafka_forget_errors(struct sc_kafka_client *c) {
    (void)c->fn.rd_kafka_poll(c->handle, 0);
    if (!c->is_refused)
        *c->last_error = 0;
}
