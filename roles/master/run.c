#include "run.h"

#include "discovery.h"
#include "election/runner.h"
#include "master.h"
#include "members.h"
#include "metrics/prometheus/servlets.h"
#include "metrics/web/ui/page.h"
#include "net/daemon/daemon.h"
#include "net/http/client/text.h"
#include "net/rpc/rpc.h"
#include "net/secure/driver_key.h"
#include "rest.h"
#include "roles/common/proto/master_url.h"
#include "roles/common/proto/submission.h"

/* Gossip tells sooner whether a worker is dead; this is for one that it does not know. */
#define LINK_LOST_MS 20000
/* ZooKeeper keeps all its data in memory. */
#define ZOOKEEPER_BUNDLES_MAX_BYTES ((size_t)64 << 20)

struct role {
    struct sc_master_run o;
    struct sc_daemon d;
    struct sc_election_runner *election; /* NULL: there is none */
    bool leads, is_ready; /* as last announced */
    struct sc_master *m;
    struct sc_peers peers;
    struct sc_rpc_server *server;
    struct sc_site web;
    struct sc_rest rest;
    struct sc_timer *timer;
    struct sc_registry metrics;
    struct sc_process process;
    struct sc_rpc_traffic traffic;
    struct sc_node *node;
    struct sc_hook flush;
    char url[300];
};

static struct sc_when now(const struct role *r) { return sc_when(sc_loop_clock(r->d.loop)); }

/* ---- events ------------------------------------------------------------------------------------------------------------- */

static void on_time(void *arg) {
    struct role *r = arg;
    sc_master_tick(r->m, now(r));
    sc_peers_flush(&r->peers);
}

static void on_settled(void *arg) {
    struct role *r = arg;
    if (r->election) sc_election_runner_poll(r->election);
    sc_ms at = sc_master_deadline(r->m), t = sc_now(sc_loop_clock(r->d.loop));
    if (at == SC_NEVER)
        sc_timer_stop(r->timer);
    else
        sc_timer_start(r->timer, SC_MAX(at - t, (sc_ms)0), 0);
}

/* All that the key of drivers in cluster deploy mode allows. */
static bool is_driver_message(uint32_t type) {
    return type == SC_MSG_RegisterApplication || type == SC_MSG_RequestExecutors || type == SC_MSG_ReleaseExecutors ||
           type == SC_MSG_UnregisterApplication;
}

static void on_message(void *arg, uint64_t peer, uint32_t type, const ProtobufCMessage *msg) {
    struct role *r = arg;
    if (!is_driver_message(type) && sc_peers_is_restricted(&r->peers, peer)) {
        sc_daemon_say(&r->d, "refusing %s from a peer that has only the key of drivers", sc_msg_name(type));
        sc_outbox_close(sc_master_outbox(r->m), peer);
        return;
    }
    if (type == SC_MSG_RegisterWorker) {
        const Sc__RegisterWorker *w = (const Sc__RegisterWorker *)msg;
        if (w->rpc && w->offered)
            sc_daemon_say(&r->d, "registering worker %s:%" PRIu32 " with %" PRIu32 " cores, %.1f GiB RAM", w->rpc->host, w->rpc->port, w->offered->cores,
                          (double)w->offered->memory / (1 << 30));
    } else if (type == SC_MSG_RegisterApplication) {
        const Sc__RegisterApplication *a = (const Sc__RegisterApplication *)msg;
        sc_daemon_say(&r->d, "registering application %s%s%s", a->name, a->app_id[0] ? " again as " : "", a->app_id);
    } else if (type == SC_MSG_SubmitDriver && ((const Sc__SubmitDriver *)msg)->driver) {
        sc_daemon_say(&r->d, "driver submitted: %s", ((const Sc__SubmitDriver *)msg)->driver->name);
    } else if (type == SC_MSG_DriverRequest && ((const Sc__DriverRequest *)msg)->kill) {
        sc_daemon_say(&r->d, "killing %.64s on a request of sparkc submit", ((const Sc__DriverRequest *)msg)->driver_id);
    }
    if (type == SC_MSG_ClusterQuery && ((const Sc__ClusterQuery *)msg)->members)
        sc_master_tell_members(r->node, sc_master_outbox(r->m), peer);
    else
        sc_master_message(r->m, now(r), peer, type, msg);
}

static void on_closed(void *arg, uint64_t peer, struct sc_error *why) {
    struct role *r = arg;
    const char *instance = sc_master_instance(r->m, peer);
    if (why) sc_daemon_say_error(&r->d, "connection closed", why);
    if (instance) sc_node_doubt(r->node, instance);
    sc_master_closed(r->m, now(r), peer);
}

/* In the handshake, so that no role sends anything before it tries the next master. */
static void refuse_as_standby(struct role *r, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct sc_election *election = sc_election_of(r->election);
    const char *leader = sc_election_status(election).leader;
    if (!strcmp(peer->role, "worker") && sc_is_cluster_key(r->d.keys, peer->key_id)) sc_election_worker_refused(election, now(r));
    sc_rpc_refuse(l, SC_F(SC_MASTER_STANDBY "%s%s", leader[0] ? "; the last known leader is " : ", and knows of no leader", leader));
}

static const struct sc_link_events *on_opened(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer) {
    struct role *r = arg;
    uint64_t id;
    static const char *const welcome[] = {"worker", "driver", "client"};
    if (!sc_master_is_leader(r->m)) {
        refuse_as_standby(r, l, peer);
        return NULL;
    }
    if (!sc_is_cluster_key(r->d.keys, peer->key_id)) {
        const struct sc_link_events *events = strcmp(peer->role, "driver") ? NULL : sc_peers_add(&r->peers, l, &id);
        if (events) ((struct sc_peer *)l->user)->restricted = true;
        return events;
    }
    for (size_t i = 0; i < SC_COUNTOF(welcome); i++)
        if (!strcmp(peer->role, welcome[i])) return sc_peers_add(&r->peers, l, &id);
    return NULL;
}

static void on_flush(void *arg) { sc_peers_flush(&((struct role *)arg)->peers); }

static void on_member(void *arg, const char *instance, const struct sc_swim_member *m) {
    struct role *r = arg;
    if (!sc_str_eqc(m->record.role, "worker")) return;
    if (m->state != SC_MEMBER_ALIVE)
        sc_daemon_say(&r->d, "%.*s %s", (int)m->record.name.n, m->record.name.p, m->state == SC_MEMBER_SUSPECT ? "is suspected to be down" : m->state == SC_MEMBER_DEAD ? "is dead" : "left the cluster");
    sc_master_member(r->m, now(r), instance, m->state);
    sc_loop_soon(r->d.loop, &r->flush); /* what is sent now could end a link, and that come back to gossip */
}

/* A standby is ready too: it serves its pages and can take over. */
static void announce(struct role *r) {
    const char *status = !r->election ? "" : r->leads ? "leader, " : "standby, ";
    if (r->is_ready) sc_daemon_ready(&r->d, "%slistening at %s, status at %s", status, r->url, r->web.url);
}

static void on_election_settled(void *arg) {
    struct role *r = arg;
    struct sc_swim_member m;
    char instance[2 * SC_GOSSIP_ID_BYTES + 1];
    if (r->leads != sc_master_is_leader(r->m)) {
        r->leads = !r->leads;
        announce(r);
        for (size_t at = 0; r->leads && sc_node_next(r->node, &at, &m);) { /* those from an earlier term */
            sc_node_instance(&m, instance);
            if (sc_str_eqc(m.record.role, "worker")) sc_master_member(r->m, now(r), instance, m.state);
        }
    }
    sc_peers_flush(&r->peers);
}

static void on_stop(void *arg) {
    struct role *r = arg;
    sc_node_leave(r->node);
    sc_loop_stop(r->d.loop);
}
static void on_rekeyed(void *arg) {
    struct role *r = arg;
    sc_rpc_server_rekey(r->server, r->d.keys);
    if (r->election) sc_election_runner_rekey(r->election, r->d.keys);
    sc_node_rekey(r->node, r->d.keys);
    if (r->rest.site.server) sc_http_rekey(r->rest.site.server, r->d.keys);
}
static void app_key(void *arg, const char *app_id, uint64_t epoch, unsigned char ret[32]) {
    sc_key_derive_app(((struct role *)arg)->d.keys, app_id, epoch, ret);
}
static bool find_driver_key(void *arg, const char *id, unsigned char ret[SC_KEY_BYTES]) {
    return sc_driver_key_find(((struct role *)arg)->d.keys, id, ret);
}
static void on_gossip_says(void *arg, const char *text) { sc_daemon_say(&((struct role *)arg)->d, "%s", text); }
static void say(void *arg, const char *text) {
    const struct role *r = arg;
    if (r->o.say) r->o.say(r->o.arg, text);
}

static struct sc_error *answer_json(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    (void)q;
    ret->content_type = "application/json";
    return sc_master_json(r->m, now(r), &ret->body);
}
static struct sc_error *answer_page(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    (void)q;
    ret->content_type = "text/html; charset=utf-8";
    sc_master_page(r->m, now(r), &ret->body);
    return NULL;
}
static struct sc_error *answer_app(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const char *id = sc_http_query(q, "appId");
    ret->content_type = "text/html; charset=utf-8";
    return sc_master_app_page(((const struct role *)arg)->m, id ? id : "", &ret->body);
}
static struct sc_error *answer_targets(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    (void)q;
    ret->content_type = "application/json";
    sc_master_put_targets(r->m, r->node, r->web.tls, &ret->body);
    return NULL;
}

static struct sc_error *answer_spark_metrics(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct role *r = arg;
    const struct sc_master_counts c = sc_master_count(r->m);
    const struct sc_spark_gauge gauges[] = {{"master_workers", c.workers_alive + c.workers_suspect + c.workers_dead},
                                            {"master_aliveWorkers", c.workers_alive},
                                            {"master_apps", c.apps_running + c.apps_waiting},
                                            {"master_waitingApps", c.apps_waiting}};
    (void)q;
    sc_prometheus_answer_as_spark(gauges, SC_COUNTOF(gauges), &r->metrics, ret);
    return NULL;
}

/* Spark's forms have the ID in the body. */
static struct sc_error *answer_kill(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    struct role *r = arg;
    char id[SC_SUBMISSION_ID_CHARS];
    struct sc_str named = sc_str_c(sc_http_query(q, "id")), body = q->body;
    for (struct sc_str field; !named.n && sc_text_next(&body, '&', &field);)
        if (sc_str_starts(field, SC_STR("id="))) named = sc_str_sub(field, 3, field.n);
    snprintf(id, sizeof id, SC_STR_FMT, SC_STR_ARG(named));
    if (!r->o.can_kill) return sc_http_refuse(ret, 403, "spark.ui.killEnabled is false.");
    if (!(sc_str_starts(sc_str_c(q->path), SC_STR("/app")) ? sc_is_standalone_app_id : sc_submission_id_ok)(id))
        return sc_http_refuse(ret, 400, "Expected /app/kill/?id=app-… or /driver/kill/?id=driver-….");
    struct sc_error *e = sc_master_kill(r->m, now(r), id, "on the master's page");
    if (e) {
        char text[1024];
        const unsigned status = e->cls == SC_E_SUBMISSION_NOT_FOUND ? 404 : 503;
        sc_error_message(e, text, sizeof text);
        sc_error_free(e);
        return sc_http_refuse(ret, status, text);
    }
    sc_daemon_say(&r->d, "killing %s on a request to the status page", id);
    sc_peers_flush(&r->peers);
    ret->status = 303;
    return NULL;
}

static const struct sc_http_route routes[] = {{"GET", "/", answer_page, false, 0}, {"GET", "/json", answer_json, false, 0}, {"GET", "/json/", answer_json, false, 0},
                                              {"POST", "/app/kill*", answer_kill, .body_max = 1024}, {"POST", "/driver/kill*", answer_kill, .body_max = 1024},
                                              {"GET", SC_PAGE_KILL_SCRIPT, sc_page_answer_kill_script}, {"GET", "/metrics/master/prometheus*", answer_spark_metrics, .open = true},
                                              {"GET", "/app", answer_app}, {"GET", "/app/", answer_app}, {"GET", "/metrics/targets", answer_targets, .open = true}};

static struct sc_error *serve(struct role *r) {
    r->process.role = "master";
    sc_registry_add(&r->metrics, sc_process_collect, &r->process);
    sc_registry_add(&r->metrics, sc_master_collect, r->m);
    sc_registry_add(&r->metrics, sc_rpc_collect, r->server);
    sc_registry_add(&r->metrics, sc_node_collect, r->node);
    SC_TRY(sc_http_add(r->web.server, routes, SC_COUNTOF(routes), r));
    r->rest = (struct sc_rest){.daemon = &r->d, .master = r->m, .tick = on_time, .arg = r};
    if (r->o.serves_rest) SC_TRY(sc_rest_listen(&r->rest, &r->web, r->o.rest_port));
    return sc_prometheus_serve(r->web.server, &r->metrics);
}

/* ---- life --------------------------------------------------------------------------------------------------------------- */

static struct sc_error *join(struct role *r, const char *host, uint16_t port, uint16_t web_port) {
    struct sc_gossip_record self = {.name = sc_str_c(SC_F("master-%.200s-%u", host, port)), .role = SC_STR("master"), .rpc_host = sc_str_c(host), .rpc_port = port,
                                    .web_host = sc_str_c(host), .web_port = web_port};
    return sc_node_begin(r->node, &self);
}

static struct sc_error *begin(struct role *r) {
    const char *host = r->o.host ? r->o.host : "127.0.0.1", *public_host = r->o.public_host ? r->o.public_host : host;
    bool ipv6 = strchr(public_host, ':') != NULL;
    uint16_t port, gossip_port;
    SC_TRY(sc_daemon_begin(&r->d, r->o.key_file));
    const struct sc_node_options node = {.loop = r->d.loop, .keys = r->d.keys, .instance = r->d.instance, .host = host, .public_host = public_host,
                                         .port = r->o.gossip_port, .changed = on_member, .say = on_gossip_says, .arg = r};
    SC_TRY(sc_node_new(&node, &r->node, &gossip_port));
    struct sc_rpc_options rpc = {.loop = r->d.loop, .keys = r->d.keys, .traffic = &r->traffic, .find = find_driver_key, .find_arg = r,
                                 .hello = {.role = "master", .version = SC_PROTOCOL_VERSION, .gossip_port = gossip_port}};
    snprintf(rpc.hello.name, sizeof rpc.hello.name, "%s", public_host);
    snprintf(rpc.hello.instance, sizeof rpc.hello.instance, "%s", r->d.instance);
    if (r->o.recovery_dir) rpc.idle_ms = SC_MASTER_FAILOVER_IDLE_MS; /* to notice that it is cut off from its workers */
    rpc.listener = sc_daemon_take_socket(&r->d, "rpc");
    SC_TRY(sc_rpc_listen(&rpc, host, r->o.port, on_opened, r, &r->server, &port));
    snprintf(r->url, sizeof r->url, "spark://%s%s%s:%u", ipv6 ? "[" : "", public_host, ipv6 ? "]" : "", port);
    struct sc_master_options m = {.url = r->url, .master_id = r->d.instance, .is_elected = r->o.recovery_dir != NULL, .default_cores = r->o.default_cores, .pack = r->o.pack, .worker_lost_ms = LINK_LOST_MS,
                                  .driver_lease_ms = r->o.driver_lease_ms, .max_drivers = r->o.max_drivers, .retained_drivers = r->o.retained_drivers,
                                  .bundles_max_bytes = r->o.zookeeper_url ? ZOOKEEPER_BUNDLES_MAX_BYTES : 0,
                                  .can_kill = r->o.can_kill, .app_key = app_key, .arg = r};
    SC_TRY(sc_master_new(&m, now(r), &r->m));
    SC_TRY_ALLOC(r->timer = sc_timer_new(r->d.loop, on_time, r));
    r->peers = (struct sc_peers){.message = on_message, .closed = on_closed, .settled = on_settled, .arg = r, .outbox = sc_master_outbox(r->m)};
    r->web = (struct sc_site){.settings = r->o.web, .host = host, .public_host = public_host, .forms = r->o.can_kill};
    SC_TRY(sc_daemon_web(&r->d, &r->web, r->o.web_port));
    r->flush = (struct sc_hook){.fn = on_flush, .arg = r};
    SC_TRY(join(r, public_host, port, r->web.port));
    return serve(r);
}

static struct sc_error *join_election(struct role *r) {
    const struct sc_election_runner_options o = {.loop = r->d.loop, .master = r->m, .keys = r->d.keys, .address = r->url + strlen("spark://"),
                                                 .directory = r->o.recovery_dir, .zookeeper_url = r->o.zookeeper_url,
                                                 .say = on_gossip_says, .settled = on_election_settled, .arg = r};
    SC_TRY(sc_election_runner_start(&o, &r->election));
    on_election_settled(r);
    return NULL;
}

struct sc_error *sc_master_run(const struct sc_master_run *o) {
    struct role r = {.o = *o};
    r.d = (struct sc_daemon){.stop = on_stop, .rekeyed = on_rekeyed, .say = say, .arg = &r, .role = "master"};
    struct sc_error *e = begin(&r);
    if (!e && o->recovery_dir) e = join_election(&r);
    if (!e) {
        r.is_ready = true;
        announce(&r);
        if (o->ready) o->ready(o->arg, r.url, r.web.url);
        sc_loop_run(r.d.loop);
    }
    r.peers.settled = NULL;
    if (!e) e = sc_election_runner_stop(r.election);
    r.election = NULL;
    sc_hook_remove(&r.flush);
    sc_rest_close(&r.rest);
    sc_site_close(&r.web);
    sc_rpc_server_free(r.server);
    sc_peers_free(&r.peers);
    sc_node_free(r.node);
    if (r.d.loop) sc_timer_free(r.timer);
    sc_master_free(r.m);
    sc_daemon_end(&r.d);
    return e;
}
