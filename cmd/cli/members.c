/* sparkc members: asks a master whom gossip knows. */
#include "base/json.h"
#include "cmd/cmd.h"
#include "net/rpc/rpc.h"
#include "options.h"
#include "roles/common/proto/master_url.h"
#include "roles/common/proto/messages.h"

#define ANSWER_MS 10000

struct question {
    struct sc_loop *loop;
    struct sc_arena mem;
    Sc__ClusterAnswer *answer;
    struct sc_error *error;
    const char *peer;
};

/* ---- asking ---------------------------------------------------------------------------------------------------------------- */

/* The first word counts: what comes later is only the end of the link. */
static void end(struct question *q, struct sc_error *e) {
    if (q->answer || q->error)
        sc_error_free(e);
    else
        q->error = e ? e : SC_ERR(PEER_LOST, {"peer", q->peer}, {"reason", "the peer closed the connection without responding"});
    sc_loop_stop(q->loop);
}

static void on_message(struct sc_link *l, uint32_t type, const void *msg, size_t n) {
    struct question *q = l->user;
    ProtobufCMessage *m = NULL;
    if (q->answer || q->error || type != SC_MSG_ClusterAnswer) return;
    struct sc_error *e = sc_msg_decode(&q->mem, type, msg, n, q->peer, &m);
    q->answer = e ? NULL : (Sc__ClusterAnswer *)m;
    q->error = e;
    l->close(l); /* the loop stops when that is done */
}
static void on_closed(struct sc_link *l, struct sc_error *why) { end(l->user, why); }

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    static const struct sc_link_events events = {on_message, on_closed};
    struct question *q = arg;
    Sc__ClusterQuery query = SC__CLUSTER_QUERY__INIT;
    query.members = true;
    l->user = q;
    if (strcmp(peer->role, "master") != 0) {
        end(q, SC_ERR(PEER_REFUSED, {"peer", q->peer}, {"reason", SC_F("the peer's role is %s, not master", peer->role)}));
        return NULL;
    }
    if (!sc_msg_send(l, SC_MSG_ClusterQuery, &query.base)) end(q, sc_error_no_memory());
    return &events;
}
static void on_failed(void *arg, struct sc_error *why) { end(arg, why); }
static void on_late(void *arg) {
    struct question *q = arg;
    end(q, SC_ERR(DEADLINE, {"peer", q->peer}, {"timeout", SC_F("%d s", ANSWER_MS / 1000)}, {"what", "timed out listing the cluster's members"}));
}

static struct sc_error *ask(struct question *q, const struct sc_keyring *keys, const struct sc_master_address *m) {
    SC_TRY(sc_loop_new(&q->loop));
    struct sc_timer *late = sc_timer_new(q->loop, on_late, q);
    struct sc_rpc_options o = {.loop = q->loop, .keys = keys, .connect_ms = ANSWER_MS / 2, .hello = {.role = "client", .name = "members", .version = SC_PROTOCOL_VERSION}};
    struct sc_error *e = late ? sc_rpc_connect(&o, m->host, m->port, on_opened, on_failed, q) : sc_error_no_memory();
    if (!e) {
        sc_timer_start(late, ANSWER_MS, 0);
        sc_loop_run(q->loop);
    }
    sc_loop_free(q->loop);
    if (e) return e;
    e = q->error;
    q->error = NULL;
    return e;
}

/* ---- telling ---------------------------------------------------------------------------------------------------------------- */

static const char *address_of(const Sc__Member *m, char buf[300]) {
    const char *host = m->address ? m->address->host : "";
    return sc_fmt_into(buf, 300, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, m->address ? m->address->port : 0);
}

static void put_json(struct sc_buf *b, const Sc__ClusterAnswer *a) {
    char address[300];
    sc_put_fmt(b, "[");
    for (size_t i = 0; i < a->n_members; i++) {
        const Sc__Member *m = a->members[i];
        sc_put_fmt(b, "%s\n  { ", i ? "," : "");
        sc_put_json_field(b, "name", m->name);
        sc_put_json_field(b, "address", address_of(m, address));
        sc_put_json_field(b, "role", m->role);
        sc_put_json_field(b, "state", m->state);
        sc_put_json_field(b, "instance", m->instance);
        sc_put_fmt(b, "\"incarnation\" : %" PRIu64 ", \"cores\" : %" PRIu32 ", \"memory\" : %" PRIu64 " }", m->incarnation, m->resources ? m->resources->cores : 0,
                   m->resources ? m->resources->memory : 0);
    }
    sc_put_fmt(b, "\n]\n");
}

enum { COLUMNS = 6 };

static void cells(const Sc__Member *m, char ret[COLUMNS][300]) {
    snprintf(ret[0], 300, "%s", m->name);
    (void)address_of(m, ret[1]);
    snprintf(ret[2], 300, "%s", m->role);
    snprintf(ret[3], 300, "%s", m->state);
    snprintf(ret[4], 300, "%" PRIu64, m->incarnation);
    ret[5][0] = 0;
    if (m->resources && m->resources->cores)
        snprintf(ret[5], 300, "%" PRIu32 " core%s, %.1f GiB", m->resources->cores, m->resources->cores == 1 ? "" : "s", (double)m->resources->memory / (1 << 30));
}

static void put_table(struct sc_buf *b, const Sc__ClusterAnswer *a) {
    static const char *const titles[COLUMNS] = {"NAME", "ADDRESS", "ROLE", "STATE", "INCARNATION", "RESOURCES"};
    char cell[COLUMNS][300];
    int width[COLUMNS];
    for (size_t c = 0; c < COLUMNS; c++) width[c] = (int)strlen(titles[c]);
    for (size_t i = 0; i < a->n_members; i++) {
        cells(a->members[i], cell);
        for (size_t c = 0; c < COLUMNS; c++) width[c] = SC_MAX(width[c], (int)strlen(cell[c]));
    }
    for (size_t c = 0; c < COLUMNS; c++) sc_put_fmt(b, "%-*s%s", c + 1 < COLUMNS ? width[c] : 0, titles[c], c + 1 < COLUMNS ? "  " : "\n");
    for (size_t i = 0; i < a->n_members; i++) {
        cells(a->members[i], cell);
        for (size_t c = 0; c < COLUMNS; c++) sc_put_fmt(b, "%-*s%s", c + 1 < COLUMNS ? width[c] : 0, cell[c], c + 1 < COLUMNS ? "  " : "\n");
    }
}

static struct sc_error *show(const char *url, const char *key_file, bool json) {
    struct sc_master_address masters[SC_MASTERS_MAX];
    struct sc_keyring *keys = NULL;
    struct sc_buf text = {0};
    char peer[300];
    uint32_t n = 0;
    SC_TRY(sc_master_url_parse(url, "--master", masters, &n));
    SC_TRY(sc_keyring_default(key_file, &keys));
    struct question q = {.peer = peer};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !q.answer; i++) { /* whoever answers first */
        sc_error_free(e);
        sc_fmt_into(peer, sizeof peer, "%s:%u", masters[i].host, masters[i].port);
        e = ask(&q, keys, &masters[i]);
    }
    if (!e) {
        (json ? put_json : put_table)(&text, q.answer);
        if (text.failed)
            e = sc_error_no_memory();
        else if (fwrite(text.p, 1, text.n, stdout) != text.n || fflush(stdout) != 0)
            e = SC_ERR(IO, {"action", "write to"}, {"path", "standard output"}, {"reason", "the stream is closed or the device is full"});
    }
    sc_buf_free(&text);
    sc_arena_free(&q.mem);
    sc_keyring_unref(keys);
    return e;
}

int sc_cmd_members(int argc, char **argv) {
    const char *master = NULL, *json = NULL, *properties = NULL, *key_file = NULL;
    const struct sc_opt opts[] = {
        {"--master", NULL, "URL", NULL, "master to query (default: spark.master, or spark://127.0.0.1:7077)", &master},
        {"--json", NULL, NULL, NULL, "print JSON instead of a table", &json},
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)", &properties},
        {"--key-file", NULL, "FILE", NULL, "cluster key file (see sparkc keygen)", &key_file},
    };
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0) return status;
    if (n) return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    struct sc_conf c = {0};
    struct sc_error *e = sc_cmd_defaults(&c, properties);
    if (!master && !e) {
        master = sc_conf_str(&c, SC_K_MASTER);
        if (!strncmp(master, "local", 5)) master = "spark://127.0.0.1:7077";
    }
    if (!key_file && !e) key_file = sc_conf_str(&c, SC_K_KEY_FILE);
    if (!e) e = show(master, key_file, json != NULL);
    sc_conf_free(&c);
    return e ? sc_cmd_fail(e) : 0;
}
