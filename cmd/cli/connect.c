/* sparkc connect: a Spark Connect server over one engine. */
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "base/heap.h"
#include "cmd/api/application.h"
#include "cmd/api/scratch.h"
#include "cmd/api/server.h"
#include "cmd/api/statements.h"
#include "cmd/cmd.h"
#include "roles/common/conf/machine.h"
#include "roles/common/conf/security/protections.h"
#include "cmd/interrupt.h"
#include "cmd/jvm/connectors.h"
#include "net/daemon/systemd.h"
#include "net/loop/listeners.h"
#include "roles/driver/connect/connect.h"

#define TOKEN_VARIABLE "SPARK_CONNECT_AUTHENTICATE_TOKEN"

struct options {
    struct sc_app_flags app;
    const char *host, *port, *users_file, *parent_fd;
};

struct server {
    struct sc_arena mem;
    struct sc_client client;
    struct sc_scratch scratch;
    struct sc_systemd *systemd;
    struct sc_connect_options options;
    struct sc_connect *connect;
    int parent_fd; /* -1: none */
};

/* Moves the token out of the settings, which sessions show, and out of the environment, which scripts inherit. */
static struct sc_error *take_token(struct server *s) {
    struct sc_conf *conf = &s->client.conf;
    const char *token = sc_conf_str(conf, SC_K_CONNECT_TOKEN);
    if (!token || !*token)
        token = getenv(TOKEN_VARIABLE);
    if (token && *token) {
        s->options.listen.token = sc_arena_strdup(&s->mem, token);
        SC_TRY_ALLOC(s->options.listen.token);
    }
    sc_conf_unset(conf, sc_str_c(sc_conf_info(SC_K_CONNECT_TOKEN)->key));
    unsetenv(TOKEN_VARIABLE);
    return NULL;
}

/* As in Spark, the driver's variable also chooses the executors' interpreter. */
static struct sc_error *choose_python(struct sc_conf *conf) {
    const char *python = getenv("PYSPARK_PYTHON");
    if (!python || !*python || sc_conf_get(conf, "spark.pyspark.python"))
        return NULL;
    return sc_conf_set(conf, SC_STR("spark.pyspark.python"), sc_str_c(python), "PYSPARK_PYTHON");
}

static struct sc_error *check_exposure(const struct sc_grpc_options *o, const struct sc_conf *conf) {
    if (!o->certificate != !o->key)
        return SC_ERR(INVALID_ARGUMENT, {"what", "TLS for Spark Connect"},
                      {"reason", "set both spark.sparkc.connect.tls.certificateFile and "
                                 "spark.sparkc.connect.tls.keyFile"});
    bool exposed;
    SC_TRY(sc_host_is_exposed(o->host, &exposed));
    if (exposed && !o->token && !o->users)
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Listening on %.100s", o->host)},
                      {"reason", "clients on other machines require a token. Set " TOKEN_VARIABLE
                                 " or spark.connect.authenticate.token, or give --users-file"});
    if (exposed && !o->certificate && !sc_conf_bool(conf, SC_K_CONNECT_PLAINTEXT_TOKEN))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Listening on %.100s", o->host)},
                      {"reason", "the token would cross the network unencrypted. Set "
                                 "spark.sparkc.connect.tls.certificateFile and spark.sparkc.connect.tls.keyFile, or, "
                                 "behind a TLS proxy or on a trusted network, "
                                 "spark.sparkc.connect.allowPlaintextToken=true"});
    return NULL;
}

static struct sc_error *configure(struct server *s, const struct options *o) {
    struct sc_conf *conf = &s->client.conf;
    struct sc_grpc_options *listen = &s->options.listen;
    SC_TRY(sc_app_flags_conf(&o->app, conf));
    SC_TRY(take_token(s));
    SC_TRY(choose_python(&s->client.conf));
    const char *idle = sc_conf_info(SC_K_CONNECT_SESSION_TIMEOUT)->key;
    if (s->parent_fd >= 0 && !sc_map_get(&conf->values, sc_str_c(idle))) /* a program's sessions end with it */
        SC_TRY(sc_conf_set(conf, sc_str_c(idle), SC_STR("0"), "--parent-fd"));
    listen->host = o->host ? o->host : sc_conf_str(conf, SC_K_CONNECT_ADDRESS);
    if (!o->port)
        listen->port = (uint16_t)sc_conf_int(conf, SC_K_CONNECT_PORT);
    if (s->parent_fd < 0) { /* a private server does not use the shared one's users and certificate from the defaults */
        SC_TRY(sc_protections_check_conf(SC_PROTECTS_CONNECT, conf));
        SC_TRY(sc_server_open_users(conf, o->users_file, &listen->users));
        listen->certificate = sc_conf_str(conf, SC_K_CONNECT_CERTIFICATE);
        listen->key = sc_conf_str(conf, SC_K_CONNECT_PRIVATE_KEY);
    }
    const char *version = sc_conf_str(conf, SC_K_CONNECT_TLS_VERSION);
    listen->allows_tls_1_2 = !strcmp(version, "TLSv1.2");
    if (!listen->allows_tls_1_2 && strcmp(version, "TLSv1.3") != 0)
        return SC_ERR(CONFIG_INVALID, {"confValue", version}, {"confName", sc_conf_info(SC_K_CONNECT_TLS_VERSION)->key},
                      {"source", "configuration"}, {"reason", "expected TLSv1.2 or TLSv1.3"});
    listen->trust_own_user = !listen->users;
    return check_exposure(listen, conf);
}

static struct sc_error *start(struct server *s) {
    SC_TRY(sc_systemd_open(&s->systemd));
    s->options.serves_one_program = getenv("SPARKC_SERVES_ITS_PARENT") != NULL;
    if (!s->options.serves_one_program)
        sc_heap_share(sc_machine_cores(NULL));
    s->client.is_shared = true;
    SC_TRY(sc_client_start_engine(&s->client, "Spark Connect server", &s->options.env));
    SC_TRY(sc_scratch_make(&s->mem, sc_engine_local_dir(s->client.engine), &s->scratch));
    SC_TRY(sc_server_share(s->options.listen.users, &s->options.env));
    s->options.scratch_dir = s->scratch.path;
    s->options.app = sc_engine_app(s->client.engine);
    SC_TRY(sc_connect_start(&s->options, &s->connect));
    if (s->options.serves_one_program)
        sc_connectors_offer_server(s->client.connectors, s->connect);

    char address[SC_PEER_CHARS];
    sc_peer_name(address, s->options.listen.host, sc_connect_port(s->connect));
    printf("sc://%s\n", address);
    fflush(stdout);
    sc_systemd_notify(s->systemd, SC_F("READY=1\nSTATUS=sc://%.200s", address));
    return NULL;
}

static int serve(struct server *s, const struct options *o) {
    if (s->parent_fd >= 0) /* Ctrl-C reaches the whole process group, and is the parent's to handle */
        signal(SIGINT, SIG_IGN);
    sc_interrupt_begin();
    struct sc_error *e = configure(s, o);
    if (!e)
        e = start(s);
    const bool has_failed = e || !sc_server_wait_for_stop(s->parent_fd, NULL);
    int status = e ? sc_cmd_fail(e) : 0;
    sc_systemd_notify(s->systemd, "STOPPING=1");
    sc_connect_stop(s->connect);
    sc_users_free(s->options.listen.users);
    sc_scratch_remove(&s->scratch, false);
    sc_client_stop(&s->client, has_failed);
    sc_systemd_close(s->systemd);
    sc_arena_free(&s->mem);
    return status;
}

static bool parse_parent_fd(const char *text, int *ret) {
    char *end = NULL;
    long fd = strtol(text, &end, 10);
    if (end == text || *end || fd < 0 || fd > INT32_MAX)
        return false;
    *ret = (int)fd;
    return fcntl(*ret, F_SETFD, *ret > STDERR_FILENO ? FD_CLOEXEC : 0) == 0;
}

int sc_cmd_connect(int argc, char **argv) {
    struct options o = {0};
    const struct sc_opt own[] = {
        {"--host", NULL, "HOST", NULL, "address to listen on (default: localhost)", &o.host},
        {"--port", "-p", "PORT", NULL, "port to listen on; 0 selects a free one (default: 15002)", &o.port},
        SC_USERS_OPTION(o.users_file),
        /* Hidden, for a program with a private server: it stops at the end of this file. */
        {"--parent-fd", NULL, "FD", NULL, NULL, &o.parent_fd},
        SC_TRIAL_OPTION(o.app),
        SC_APP_OPTIONS(o.app),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&o.app, own, SC_COUNTOF(own), opts);
    struct server s = {.client.uses_python = true, .scratch.lock = -1, .parent_fd = -1};
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    if (!sc_cmd_port(argv[0], "--port", o.port, &s.options.listen.port))
        return 2;
    if (o.parent_fd && !parse_parent_fd(o.parent_fd, &s.parent_fd))
        return sc_cmd_usage(argv[0], "--parent-fd: '%s' is not an open file descriptor", o.parent_fd);
    return serve(&s, &o);
}
