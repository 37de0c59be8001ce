/* sparkc worker */
#include "cmd/cmd.h"
#include "daemons.h"
#include "options.h"
#include "roles/common/conf/security/web.h"
#include "roles/worker/run.h"

enum { LOCAL_DIRS_MAX = 64 };

static void ready(void *arg, const char *address, const char *web) { sc_cmd_say(arg, SC_F("listening at %s, status at %s", address, web)); }

/* $SPARK_HOME/work as Spark has it, else the state folder's. */
static const char *default_work_dir(struct sc_arena *a) {
    const char *home = getenv("SPARK_HOME");
    return home && *home ? sc_arena_printf(a, "%s/work", home) : sc_cmd_state_path(a, "work");
}

/* SPARK_LOCAL_DIRS, else spark.local.dir where it was set: parted by commas. None: below the work folder. */
static size_t local_dirs(struct sc_arena *a, const struct sc_conf *c, const char *ret[LOCAL_DIRS_MAX]) {
    const char *text = getenv("SPARK_LOCAL_DIRS");
    if (!text || !*text) text = sc_map_get(&c->values, sc_str_c(sc_conf_info(SC_K_LOCAL_DIR)->key));
    size_t n = 0;
    for (struct sc_str s = sc_str_c(text); s.n && n < LOCAL_DIRS_MAX;) {
        const char *comma = memchr(s.p, ',', s.n);
        struct sc_str one = {s.p, comma ? (size_t)(comma - s.p) : s.n};
        s = sc_str_sub(s, one.n + 1, s.n);
        one = sc_str_trim(one);
        if (one.n && (ret[n] = sc_arena_strndup(a, one.p, one.n))) n++;
    }
    return n;
}

static int run(const char *cmd, const struct sc_conf *c, struct sc_worker_run *o, const char *web_port, const char *gossip_port) {
    struct sc_arena a = {0};
    const char *dirs[LOCAL_DIRS_MAX];
    o->n_local_dirs = local_dirs(&a, c, dirs);
    o->local_dirs = dirs;
    if (!gossip_port) o->gossip_port = (uint16_t)sc_conf_int(c, SC_K_GOSSIP_PORT);
    if (sc_cmd_setting_wins(c, SC_K_WORKER_UI_PORT, web_port, "SPARK_WORKER_WEBUI_PORT"))
        o->web_port = (uint16_t)sc_conf_int(c, SC_K_WORKER_UI_PORT);
    if (!o->work_dir) o->work_dir = default_work_dir(&a);
    if (!o->key_file) o->key_file = sc_conf_str(c, SC_K_KEY_FILE);
    if (sc_conf_bool(c, SC_K_WORKER_CLEANUP)) o->cleanup_interval_ms = sc_conf_int(c, SC_K_WORKER_CLEANUP_INTERVAL);
    o->cleanup_ttl_ms = sc_conf_int(c, SC_K_WORKER_CLEANUP_TTL);
    if (sc_conf_bool(c, SC_K_DECOMMISSION_ENABLED)) o->decommission_ms = sc_conf_int(c, SC_K_DECOMMISSION_TIMEOUT);
    o->ready = ready, o->say = sc_cmd_say, o->arg = (void *)(uintptr_t)cmd;
    sc_cmd_daemon_begin();
    struct sc_error *e = sc_cmd_daemon_duration(c, "spark.worker.driverTerminateTimeout", 1, 1, &o->driver_stop_ms);
    if (!e) e = sc_conf_web(c, &o->web);
    if (!e) e = o->work_dir ? sc_worker_run(o) : sc_error_no_memory();
    sc_arena_free(&a);
    return sc_cmd_daemon_end(e);
}

int sc_cmd_worker(int argc, char **argv) {
    struct sc_worker_run o = {0};
    const char *port = NULL, *web_port = NULL, *gossip_port = NULL, *cores = NULL, *memory = NULL, *properties = NULL;
    const struct sc_opt opts[] = {
        {"--host", "-h", "HOST", "SPARK_LOCAL_IP", "address to listen on (default: 127.0.0.1)", &o.host},
        {"--port", "-p", "PORT", "SPARK_WORKER_PORT", "port to listen on (default: any free port)", &port},
        {"--webui-port", NULL, "PORT", "SPARK_WORKER_WEBUI_PORT", "web UI port (default: 8081)", &web_port},
        {"--gossip-port", NULL, "PORT", NULL, "gossip (cluster membership) port (default: 7946)", &gossip_port},
        {"--cores", "-c", "N", "SPARK_WORKER_CORES", "cores to offer to applications (default: all available)", &cores},
        {"--memory", "-m", "SIZE", "SPARK_WORKER_MEMORY", "memory to offer to applications (default: total memory minus 1g)", &memory},
        {"--work-dir", "-d", "DIR", "SPARK_WORKER_DIR", "directory for executor logs and scratch files", &o.work_dir},
        {"--launcher", NULL, "SOCKET", "SPARKC_LAUNCHER", "socket of the launcher service (default: the worker launches executors itself)", &o.launcher},
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)", &properties},
        {"--key-file", NULL, "FILE", NULL, "cluster key file (see sparkc keygen)", &o.key_file},
    };
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS] spark://HOST:PORT[,HOST:PORT]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0) return status;
    if (n != 1) return sc_cmd_usage(argv[0], n ? "unexpected argument '%s' (expected one master URL)" : "missing master URL (spark://HOST:PORT)", argv[2]);
    if (!sc_cmd_port(argv[0], "--port", port, &o.port) || !sc_cmd_port(argv[0], "--webui-port", web_port, &o.web_port) || !sc_cmd_port(argv[0], "--gossip-port", gossip_port, &o.gossip_port) ||
        !sc_cmd_count(argv[0], "--cores", cores, &o.cores) || !sc_cmd_size(argv[0], "--memory", memory, &o.memory))
        return 2;
    o.masters = argv[1];
    char name[256];
    o.public_host = sc_cmd_public_host(o.host, name);
    struct sc_conf c = {0};
    struct sc_error *e = sc_cmd_daemon_settings(argv[0], properties, "SPARK_WORKER_OPTS", &c);
    status = e ? sc_cmd_fail(e) : run(argv[0], &c, &o, web_port, gossip_port);
    sc_conf_free(&c);
    return status;
}
