/* sparkc history */
#include "metrics/web/history/history.h"
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "daemons.h"
#include "metrics/prometheus/prometheus.h"
#include "net/daemon/daemon.h"
#include "net/store/store.h"
#include "options.h"
#include "roles/common/conf/storage.h"
#include "roles/common/conf/security/web.h"
#include "roles/common/storage/storage.h"

enum { UPDATE_INTERVAL_MS_MIN = 10 };

struct options {
    const char *directory, *host, *port, *properties, *key_file;
    struct sc_opt_list settings;
};

struct server {
    const char *command;
    struct sc_conf conf;
    struct sc_warner warner;
    struct sc_stores *stores;
    struct sc_daemon daemon;
    struct sc_site site;
    char public_host[256];
    struct sc_history *history;
    struct sc_registry metrics;
    struct sc_process process;
};

static void say(void *arg, const char *text) {
    sc_cmd_say((void *)(uintptr_t)((struct server *)arg)->command, text);
}

static void stop(void *arg) {
    sc_loop_stop(((struct server *)arg)->daemon.loop);
}

static void on_rekeyed(void *arg) {
    (void)arg; /* only the site uses the keys, and the daemon passes them to it */
}

static struct sc_error *set(struct sc_conf *conf, enum sc_conf_key key, const char *value, const char *option) {
    return value ? sc_conf_set(conf, sc_str_c(sc_conf_info(key)->key), sc_str_c(value), option) : NULL;
}

static struct sc_error *configure(struct server *s, const struct options *o) {
    SC_TRY(sc_cmd_conf(&s->conf, "--conf", &o->settings)); /* first for the warnings, then for its precedence */
    SC_TRY(sc_cmd_daemon_settings(s->command, o->properties, "SPARK_HISTORY_OPTS", &s->conf));
    SC_TRY(sc_cmd_conf(&s->conf, "--conf", &o->settings));
    SC_TRY(set(&s->conf, SC_K_HISTORY_LOG_DIRECTORY, o->directory, "--dir"));
    SC_TRY(set(&s->conf, SC_K_HISTORY_UI_PORT, o->port, "--port"));
    return sc_hadoop_configure(&s->conf, false);
}

static uint32_t count(const struct sc_conf *conf, enum sc_conf_key key) {
    int64_t value = sc_conf_int(conf, key);
    return value < 0 ? 0 : (uint32_t)SC_MIN(value, (int64_t)UINT32_MAX);
}

static struct sc_error *read_retention(const struct sc_conf *conf, struct sc_history_retention *ret) {
    if (!sc_conf_bool(conf, SC_K_HISTORY_CLEANER))
        return NULL;
    ret->age_max_ms = sc_conf_int(conf, SC_K_HISTORY_CLEANER_AGE);
    ret->interval_ms = sc_conf_int(conf, SC_K_HISTORY_CLEANER_INTERVAL);
    return sc_cmd_daemon_count(conf, sc_conf_info(SC_K_HISTORY_CLEANER_NUMBER)->key, &ret->logs_max);
}

static struct sc_error *open_history(struct server *s, const struct sc_web_access *access) {
    const struct sc_conf *conf = &s->conf;
    struct sc_history_options options = {
        .loop = s->daemon.loop,
        .directory = sc_conf_str(conf, SC_K_HISTORY_LOG_DIRECTORY),
        .limits = {count(conf, SC_K_UI_RETAINED_JOBS), count(conf, SC_K_UI_RETAINED_STAGES),
                   count(conf, SC_K_UI_RETAINED_TASKS), count(conf, SC_K_UI_RETAINED_EXECUTORS),
                   count(conf, SC_K_UI_RETAINED_EXECUTIONS)},
        .warner = &s->warner,
        .has_acls = access->acl_mode != SC_ACLS_OFF,
        .acls = access->acls,
    };
    SC_TRY(sc_cmd_daemon_count(conf, sc_conf_info(SC_K_HISTORY_RETAINED)->key, &options.retained_applications));
    SC_TRY(sc_cmd_daemon_duration(conf, sc_conf_info(SC_K_HISTORY_UPDATE_INTERVAL)->key, 1000, UPDATE_INTERVAL_MS_MIN,
                                  &options.update_interval_ms));
    SC_TRY(read_retention(conf, &options.retention));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), "/tmp"}, &s->stores));
    SC_TRY(sc_storage_with_conf(&s->conf.mem, sc_stores_root(s->stores), conf, NULL, &options.storage));
    return sc_history_new(&options, &s->history);
}

static struct sc_error *start(struct server *s, const struct options *o) {
    const char *host = o->host ? o->host : "127.0.0.1";
    struct sc_web_settings web;
    SC_TRY(configure(s, o));
    SC_TRY(sc_conf_history_web(&s->conf, &web));
    SC_TRY(sc_daemon_begin(&s->daemon, o->key_file ? o->key_file : sc_conf_str(&s->conf, SC_K_KEY_FILE)));
    SC_TRY(open_history(s, &web.access));
    s->site = (struct sc_site){.settings = web,
                               .host = host,
                               .public_host = sc_cmd_public_host(host, s->public_host),
                               .option = "--port",
                               .fixed_port = true};
    SC_TRY(sc_daemon_web(&s->daemon, &s->site, (uint16_t)sc_conf_int(&s->conf, SC_K_HISTORY_UI_PORT)));
    sc_registry_add(&s->metrics, sc_process_collect, &s->process);
    sc_registry_add(&s->metrics, sc_history_collect, s->history);
    SC_TRY(sc_prometheus_serve(s->site.server, &s->metrics));
    return sc_history_serve(s->history, s->site.server);
}

static int run(const char *command, const struct options *o) {
    struct server s = {.command = command, .process.role = "history"};
    s.warner = (struct sc_warner){say, &s};
    s.daemon = (struct sc_daemon){.stop = stop, .rekeyed = on_rekeyed, .say = say, .arg = &s, .role = "history"};
    sc_cmd_daemon_begin();
    struct sc_error *e = start(&s, o);
    if (!e) {
        sc_daemon_ready(&s.daemon, "listening at %s", s.site.url);
        sc_warn(&s.warner, "listening at %s, showing %s", s.site.url, sc_conf_str(&s.conf, SC_K_HISTORY_LOG_DIRECTORY));
        sc_loop_run(s.daemon.loop);
    }
    sc_history_stop(s.history);
    sc_site_close(&s.site);
    sc_daemon_end(&s.daemon);
    sc_history_free(s.history);
    sc_stores_free(s.stores);
    sc_conf_free(&s.conf);
    return sc_cmd_daemon_end(e);
}

int sc_cmd_history(int argc, char **argv) {
    struct options o = {0};
    const struct sc_opt options[] = {
        {"--dir", "-d", "DIR", NULL, "directory or URI of the event logs (default: /tmp/spark-events)", &o.directory},
        {"--host", "-h", "HOST", "SPARK_HISTORY_HOST", "address to listen on (default: 127.0.0.1)", &o.host},
        {"--port", "-p", "PORT", NULL, "port to listen on; 0 selects a free one (default: 18080)", &o.port},
        {"--conf", "-c", "KEY=VALUE", NULL, "configuration property; can be repeated", NULL, &o.settings},
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)",
         &o.properties},
        {"--key-file", NULL, "FILE", NULL, "key file of the access token (see sparkc token)", &o.key_file},
    };
    uint16_t port;
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", options, SC_COUNTOF(options), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    return sc_cmd_port(argv[0], "--port", o.port, &port) ? run(argv[0], &o) : 2;
}
