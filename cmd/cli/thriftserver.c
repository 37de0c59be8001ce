/* sparkc thriftserver: what Spark's start-thriftserver.sh starts, in the foreground. */
#include "base/heap.h"
#include "cmd/api/application.h"
#include "cmd/api/hadoop.h"
#include "cmd/api/scratch.h"
#include "cmd/api/server.h"
#include "cmd/api/statements.h"
#include "cmd/cmd.h"
#include "cmd/interrupt.h"
#include "net/daemon/systemd.h"
#include "net/loop/listeners.h"
#include "net/sasl/kerberos.h"
#include "roles/common/conf/kerberos.h"
#include "roles/common/conf/machine.h"
#include "roles/driver/connect/hiveserver/hiveserver.h"

struct options {
    struct sc_app_flags app;
    struct sc_opt_list hive_conf;
    const char *host, *port, *users_file;
    uint16_t port_number;
};

struct server {
    struct sc_client client;
    struct sc_conf own; /* above the client's: those of HiveServer2, which may include passwords */
    struct sc_scratch scratch;
    struct sc_systemd *systemd;
    struct sc_hiveserver_options options;
    struct sc_hiveserver *running;
};

static struct sc_error *set_default(struct sc_conf *conf, const char *key, const char *value) {
    return sc_conf_explicit(conf, key) ? NULL
                                       : sc_conf_set(conf, sc_str_c(key), sc_str_c(value), "sparkc thriftserver");
}

/* The engine would warn that they have no effect. */
static struct sc_error *take_own_settings(struct sc_conf *from, struct sc_conf *to) {
    for (uint32_t i = 0; i < from->values.n; i++) {
        const struct sc_map_entry entry = from->values.entries[i];
        if (!entry.value || !sc_hiveserver_key(entry.key).n)
            continue;
        SC_TRY(sc_conf_set(to, entry.key, sc_str_c(entry.value), "configuration"));
        sc_conf_unset(from, entry.key);
    }
    to->below = from;
    return sc_hadoop_add_prefixed(to, SC_HIVESERVER_PREFIX);
}

static struct sc_error *check_exposure(const struct sc_thrift_options *o, const struct sc_conf *conf) {
    const char *what = SC_F("Listening on %.100s", o->host);
    bool is_exposed;
    SC_TRY(sc_host_is_exposed(o->host, &is_exposed));
    if (is_exposed && !o->users && !o->keytab)
        return SC_ERR(INVALID_ARGUMENT, {"what", what},
                      {"reason", "clients on other machines must authenticate. Create users with `sparkc token --user` "
                                 "and give --users-file, or set hive.server2.authentication=KERBEROS"});
    if (is_exposed && (o->users || o->http_path) && !o->certificate && !sc_conf_bool(conf, SC_K_THRIFT_PLAINTEXT_TOKEN))
        return SC_ERR(
            INVALID_ARGUMENT, {"what", what},
            {"reason",
             "credentials would cross the network unencrypted. Set spark.sparkc.thriftServer.tls.certificateFile and "
             "spark.sparkc.thriftServer.tls.keyFile, or, behind a TLS proxy or on a trusted network, "
             "spark.sparkc.thriftServer.allowPlaintextToken=true"});
    return NULL;
}

/* As in Spark, the server's principal is also its identity towards HDFS and the metastore. */
static struct sc_error *log_in_as_server(const struct sc_thrift_options *o, struct sc_conf *conf) {
    struct sc_login login;
    SC_TRY(sc_conf_login(conf, &login));
    return o->keytab && !login.keytab ? sc_kerberos_log_in(o->principal, o->keytab) : NULL;
}

static struct sc_error *configure(struct server *s, const struct options *o) {
    struct sc_conf *conf = &s->client.conf;
    SC_TRY(sc_app_flags_conf(&o->app, conf));
    SC_TRY(sc_cmd_conf(conf, "--hiveconf", &o->hive_conf));
    SC_TRY(set_default(conf, sc_conf_info(SC_K_CATALOG_IMPLEMENTATION)->key, "hive"));
    SC_TRY(set_default(conf, "spark.sql.hive.version", "2.3.10"));
    /* Many results are open at once, and for long. */
    SC_TRY(set_default(conf, sc_conf_info(SC_K_INLINE_RESULT_BYTES)->key, "2m"));
    SC_TRY(take_own_settings(conf, &s->own));
    SC_TRY(sc_hiveserver_configure(&s->own.mem, &s->own, o->host, o->port ? &o->port_number : NULL, &s->options));
    SC_TRY(sc_server_open_users(conf, o->users_file, &s->options.listen.users));
    SC_TRY(check_exposure(&s->options.listen, conf));
    return log_in_as_server(&s->options.listen, conf);
}

static void announce(const struct server *s) {
    const struct sc_thrift_options *o = &s->options.listen;
    char address[SC_PEER_CHARS];
    printf("jdbc:hive2://%s/", sc_peer_name(address, o->host, sc_hiveserver_port(s->running)));
    if (o->http_path)
        printf(";transportMode=http;httpPath=%s", o->http_path);
    if (o->keytab)
        printf(";principal=%s", o->principal);
    puts(o->certificate ? ";ssl=true" : "");
    fflush(stdout);
    sc_systemd_notify(s->systemd, SC_F("READY=1\nSTATUS=jdbc:hive2://%.200s", address));
}

static struct sc_error *start(struct server *s) {
    struct sc_connect_options *sessions = &s->options.sessions;
    SC_TRY(sc_systemd_open(&s->systemd));
    sc_heap_share(sc_machine_cores(NULL));
    s->client.is_shared = true;
    SC_TRY(sc_client_start_engine(&s->client, "Thrift JDBC/ODBC Server", &sessions->env));
    sc_hiveserver_warn_ignored(sessions->env.warner, &s->own);
    SC_TRY(sc_scratch_make(&s->own.mem, sc_engine_local_dir(s->client.engine), &s->scratch));
    SC_TRY(sc_server_share(s->options.listen.users, &sessions->env));
    sessions->scratch_dir = s->scratch.path;
    sessions->app = sc_engine_app(s->client.engine);
    SC_TRY(sc_hiveserver_start(&s->options, &s->running));
    announce(s);
    return NULL;
}

/* The protocol has no health check, so a server that can run nothing any more ends, for systemd to start it again. */
static struct sc_error *wait_for_stop(const struct server *s) {
    if (sc_server_wait_for_stop(-1, s->options.sessions.app))
        return NULL;
    return SC_ERR(PEER_LOST, {"peer", "the cluster"},
                  {"reason", "it has ended the server's application; start the server again"});
}

static int serve(const struct options *o) {
    struct server s = {.client.prefers_metastore = true, .scratch.lock = -1};
    sc_interrupt_begin();
    struct sc_error *e = configure(&s, o);
    if (!e)
        e = start(&s);
    if (!e)
        e = wait_for_stop(&s);
    const int status = e ? sc_cmd_fail(e) : 0;
    sc_systemd_notify(s.systemd, "STOPPING=1");
    sc_hiveserver_stop(s.running);
    sc_users_free(s.options.listen.users);
    sc_scratch_remove(&s.scratch, false);
    sc_client_stop(&s.client, status != 0);
    sc_systemd_close(s.systemd);
    sc_conf_free(&s.own);
    return status;
}

int sc_cmd_thriftserver(int argc, char **argv) {
    struct options o = {0};
    const struct sc_opt own[] = {
        {"--hiveconf", NULL, "KEY=VALUE", NULL, "set a property of Hive, such as hive.server2.transport.mode=http",
         NULL, &o.hive_conf},
        {"--host", NULL, "HOST", NULL, "address to listen on (default: localhost)", &o.host},
        {"--port", "-p", "PORT", NULL, "port to listen on; 0 selects a free one (default: 10000, or 10001 for HTTP)",
         &o.port},
        SC_USERS_OPTION(o.users_file),
        SC_TRIAL_OPTION(o.app),
        SC_APP_OPTIONS(o.app),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&o.app, own, SC_COUNTOF(own), opts);
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    return sc_cmd_port(argv[0], "--port", o.port, &o.port_number) ? serve(&o) : 2;
}
