/* sparkc master */
#include "cmd/cmd.h"
#include "daemons.h"
#include "options.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/security/web.h"
#include "roles/master/run.h"

static void ready(void *arg, const char *url, const char *web) { sc_cmd_say(arg, SC_F("listening at %s, status at %s", url, web)); }

static struct sc_error *recovery(const struct sc_conf *c, struct sc_master_run *o) {
    const char *mode = sc_conf_str(c, SC_K_DEPLOY_RECOVERY_MODE);
    if (!strcmp(mode, "NONE")) return NULL;
    if (!strcmp(mode, "ZOOKEEPER")) {
        const char *url = sc_conf_str(c, SC_K_DEPLOY_ZOOKEEPER_URL);
        o->zookeeper_url = url ? url : "";
        o->recovery_dir = sc_conf_str(c, SC_K_DEPLOY_ZOOKEEPER_DIR);
        return NULL;
    }
    if (strcmp(mode, "FILESYSTEM") != 0) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("spark.deploy.recoveryMode = %.60s (use NONE, FILESYSTEM or ZOOKEEPER)", mode)});
    o->recovery_dir = sc_conf_str(c, SC_K_DEPLOY_RECOVERY_DIRECTORY);
    if (!o->recovery_dir || !*o->recovery_dir)
        return SC_ERR(CONFIG_INVALID, {"confValue", ""}, {"confName", "spark.deploy.recoveryDirectory"}, {"source", "recovery mode FILESYSTEM"}, {"reason", "a directory is required"});
    return NULL;
}

static struct sc_error *driver_settings(const struct sc_conf *c, struct sc_master_run *o) {
    int64_t lease_ms = 0;
    SC_TRY(sc_cmd_daemon_duration(c, "spark.worker.timeout", 1000, 1000, &lease_ms));
    o->driver_lease_ms = (uint32_t)lease_ms;
    SC_TRY(sc_cmd_daemon_count(c, "spark.deploy.maxDrivers", &o->max_drivers));
    return sc_cmd_daemon_count(c, "spark.deploy.retainedDrivers", &o->retained_drivers);
}

static int run(const char *cmd, struct sc_conf *c, struct sc_master_run *o, const char *web_port, const char *gossip_port) {
    struct sc_error *e = recovery(c, o);
    if (!e) e = driver_settings(c, o);
    if (!gossip_port) o->gossip_port = (uint16_t)sc_conf_int(c, SC_K_GOSSIP_PORT);
    if (sc_cmd_setting_wins(c, SC_K_MASTER_UI_PORT, web_port, "SPARK_MASTER_WEBUI_PORT"))
        o->web_port = (uint16_t)sc_conf_int(c, SC_K_MASTER_UI_PORT);
    o->default_cores = (uint32_t)sc_conf_int(c, SC_K_DEPLOY_DEFAULT_CORES);
    o->pack = !sc_conf_bool(c, SC_K_DEPLOY_SPREAD_OUT);
    if (!o->key_file) o->key_file = sc_conf_str(c, SC_K_KEY_FILE);
    if (!e) e = sc_conf_web(c, &o->web);
    o->can_kill = sc_conf_bool(c, SC_K_UI_KILL_ENABLED);
    o->serves_rest = sc_conf_bool(c, SC_K_MASTER_REST_ENABLED);
    if (!e && o->serves_rest) e = sc_protections_check_conf(SC_PROTECTS_SUBMISSION_API, c);
    o->rest_port = (uint16_t)sc_conf_int(c, SC_K_MASTER_REST_PORT);
    o->ready = ready, o->say = sc_cmd_say, o->arg = (void *)(uintptr_t)cmd;
    sc_cmd_daemon_begin();
    if (!e) e = sc_master_run(o);
    return sc_cmd_daemon_end(e);
}

int sc_cmd_master(int argc, char **argv) {
    struct sc_master_run o = {.port = 7077};
    const char *port = NULL, *web_port = NULL, *gossip_port = NULL, *properties = NULL;
    const struct sc_opt opts[] = {
        {"--host", "-h", "HOST", "SPARK_MASTER_HOST", "address to listen on (default: 127.0.0.1)", &o.host},
        {"--port", "-p", "PORT", "SPARK_MASTER_PORT", "port to listen on (default: 7077)", &port},
        {"--webui-port", NULL, "PORT", "SPARK_MASTER_WEBUI_PORT", "web UI port (default: 8080)", &web_port},
        {"--gossip-port", NULL, "PORT", NULL, "gossip (cluster membership) port (default: 7946)", &gossip_port},
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)", &properties},
        {"--key-file", NULL, "FILE", NULL, "cluster key file (see sparkc keygen)", &o.key_file},
    };
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0) return status;
    if (n) return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    if (!sc_cmd_port(argv[0], "--port", port, &o.port) || !sc_cmd_port(argv[0], "--webui-port", web_port, &o.web_port) || !sc_cmd_port(argv[0], "--gossip-port", gossip_port, &o.gossip_port)) return 2;
    char name[256];
    o.public_host = sc_cmd_public_host(o.host, name);
    struct sc_conf c = {0};
    struct sc_error *e = sc_cmd_daemon_settings(argv[0], properties, "SPARK_MASTER_OPTS", &c);
    status = e ? sc_cmd_fail(e) : run(argv[0], &c, &o, web_port, gossip_port);
    sc_conf_free(&c);
    return status;
}
