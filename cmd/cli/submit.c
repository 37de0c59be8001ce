/* sparkc submit: runs an application with its driver in this process, or hands it to the cluster (deploy.h). */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "cmd/api/application.h"
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "cmd/api/statements.h"
#include "cmd/interrupt.h"
#include "cmd/jvm/launch.h"
#include "cmd/python/launch.h"
#include "deploy.h"
#include "roles/common/conf/deploy.h"
#include "roles/driver/catalog/transient.h"
#include "roles/common/conf/java.h"

static int run_sql(const char *path, struct sc_conf *conf) {
    struct sc_client c = {.conf = *conf};
    struct sc_buf text = {0};
    bool quit;
    const struct sc_print to = {.rows = stdout, .notes = stderr};
    *conf = (struct sc_conf){0};
    c.prefers_metastore = true;
    struct sc_error *e =
        sc_is_remote_path(path) ? sc_remote_fetch(&c.conf, path, &text) : sc_cmd_read(path, (size_t)256 << 20, &text);
    if (!e)
        e = sc_client_progress(&c);
    if (!e)
        e = sc_client_start(&c, path);
    if (!e)
        e = sc_statements_run(&c, path, (struct sc_str){(char *)text.p, text.n}, sc_interrupt_token(), &to, &quit);
    int status = e ? sc_client_fail(&c, e) : 0;
    sc_client_stop(&c, status != 0);
    sc_buf_free(&text);
    return status;
}

static int run_shared(int argc, char **argv, struct sc_conf *conf) {
    char path[4096];
    snprintf(path, sizeof path, "%s%s", strchr(argv[0], '/') ? "" : "./", argv[0]); /* dlopen would search elsewhere */
    void *lib = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    int (*application)(sparkc_session *, int, char **) = NULL;
    if (!lib)
        return sc_cmd_fail(SC_ERR(IO, {"action", "load"}, {"path", argv[0]}, {"reason", dlerror()}));
    void *symbol = dlsym(lib, "sparkc_application");
    memcpy(&application, &symbol, sizeof symbol);
    struct sc_error *e = NULL;
    if (!application)
        e = SC_ERR(IO, {"action", "run"}, {"path", argv[0]},
                   {"reason", "the shared object does not export sparkc_application (see sparkc.h)"});
    sparkc_session *s = e ? NULL : sc_api_session(conf, argv[0], sc_interrupt_token(), &e);
    int status = 1;
    if (s) {
        status = application(s, argc, argv);
        sparkc_close(s);
    }
    dlclose(lib);
    return e ? sc_cmd_fail(e) : status;
}

static int run_python(char **argv, struct sc_conf *conf, const char *remote) {
    const char *slash = strrchr(argv[0], '/');
    const struct sc_python_launch l = {.default_name = slash ? slash + 1 : argv[0], .remote = remote, .argv = argv};
    if (sc_is_remote_path(argv[0]) || access(argv[0], R_OK) == 0)
        return sc_cmd_fail(sc_python_exec(conf, &l));
    if (errno == ENOENT)
        return sc_cmd_fail(SC_ERR(PATH_NOT_FOUND, {"path", argv[0]}));
    return sc_cmd_fail(SC_ERR(IO, {"action", "read"}, {"path", argv[0]}, {"reason", strerror(errno)}));
}

static bool ends_with(const char *path, const char *suffix) {
    return sc_str_ends(sc_str_c(path), sc_str_c(suffix));
}

static int run_here(char **argv, struct sc_conf *conf, const char *remote) {
    int argc = 1;
    while (argv[argc])
        argc++;
    if (sc_str_starts(sc_str_c(argv[0]), SC_STR("local:/")) || sc_str_starts(sc_str_c(argv[0]), SC_STR("file:/")))
        argv[0] = strchr(argv[0], '/');
    if (ends_with(argv[0], ".py"))
        return run_python(argv, conf, remote);
    if (sc_is_jar(argv[0]))
        return sc_cmd_fail(sc_jvm_exec(conf, remote, argv));
    sc_interrupt_begin();
    return sc_interrupt_exit(ends_with(argv[0], ".sql") ? run_sql(argv[0], conf) : run_shared(argc, argv, conf));
}

/* Programs ask for their deploy mode. Spark's driver on Kubernetes says client. */
static struct sc_error *note_arrival(struct sc_conf *conf) {
    char directory[PATH_MAX];
    if (!getcwd(directory, sizeof directory) || setenv(SC_DRIVER_DIRECTORY_VARIABLE, directory, 1) != 0)
        return SC_ERR(IO, {"action", "record"}, {"path", "the driver's working directory"}, {"reason", strerror(errno)});
    if (sc_str_starts(sc_str_c(sc_conf_str(conf, SC_K_MASTER)), SC_STR("k8s://")))
        return NULL;
    SC_TRY(sc_conf_set(conf, SC_STR(SC_IS_IN_CLUSTER), SC_STR("true"), "the submission"));
    return sc_conf_set(conf, SC_STR("spark.submit.deployMode"), SC_STR("cluster"), "the submission");
}

int sc_submit_run(char **argv, struct sc_app_flags *flags, const char *remote) {
    struct sc_conf conf = {0};
    flags->takes_files = ends_with(argv[0], ".py");
    flags->runs_jvm = sc_is_jar(argv[0]);
    struct sc_error *e = sc_app_flags_conf(flags, &conf);
    if (!e && flags->submitted)
        e = note_arrival(&conf);
    if (!e && remote && sc_conf_deploys(&conf))
        e = SC_ERR(INVALID_ARGUMENT, {"what", "--remote"},
                   {"reason", "it cannot be combined with cluster deploy mode"});
    int status = e                        ? sc_cmd_fail(e)
                 : sc_conf_deploys(&conf) ? sc_deploy_submit(&conf, argv)
                                          : run_here(argv, &conf, remote);
    sc_conf_free(&conf);
    return status;
}

static int run_request(const struct sc_app_flags *flags, const char *status_of, const char *kill) {
    struct sc_conf conf = {0};
    struct sc_error *e = sc_app_flags_conf(flags, &conf);
    int status = e ? sc_cmd_fail(e) : kill ? sc_deploy_kill(&conf, kill) : sc_deploy_status(&conf, status_of);
    sc_conf_free(&conf);
    return status;
}

int sc_cmd_submit(int argc, char **argv) {
    struct sc_app_flags f = {.can_deploy = true};
    const char *verbose = NULL, *remote = NULL, *status_of = NULL, *kill = NULL;
    const struct sc_opt own[] = {
        {"--verbose", "-v", NULL, NULL, "ignored: there is no launcher to debug", &verbose},
        {"--remote", NULL, "URL", NULL, "Python, Java and Scala only: use the Spark Connect server at sc://HOST:PORT",
         &remote},
        {"--status", NULL, "ID", NULL, "print the state of an application submitted in cluster deploy mode",
         &status_of},
        {"--kill", NULL, "ID", NULL, "stop such an application, or any on a standalone cluster (app-…) or on YARN",
         &kill},
        SC_TRIAL_OPTION(f),
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    int first, status = sc_cmd_options_front(
                   argc, argv, "[OPTIONS] APP.py [ARGUMENTS] | APP.jar [ARGUMENTS] | APP.sql | APP.so [ARGUMENTS]",
                   opts, SC_COUNTOF(opts), &first);
    if (status >= 0)
        return status;
    if ((status_of && kill) || ((status_of || kill) && first < argc))
        return sc_cmd_usage(argv[0], "expected one of --status ID, --kill ID and an application");
    if (status_of || kill)
        return run_request(&f, status_of, kill);
    if (first == argc)
        return sc_cmd_usage(argv[0], "missing application (a .py file, a JAR, a .sql file or a shared object)");
    const char *app = argv[first];
    const bool is_client = ends_with(app, ".py") || sc_is_jar(app); /* of Spark Connect */
    if (!is_client && !ends_with(app, ".sql") && !ends_with(app, ".so"))
        return sc_cmd_usage(argv[0], "'%s' is not a .py file, a JAR, a .sql file or a shared object (.so)", app);
    if (ends_with(app, ".so") && sc_is_remote_path(app))
        return sc_cmd_usage(argv[0], "a shared object must be a local file; download '%s' first", app);
    if (remote && !is_client)
        return sc_cmd_usage(argv[0], "--remote applies to Python, Java and Scala applications only");
    if (verbose)
        fputs("WARN: --verbose is ignored: there is no launcher to debug; SET lists the settings.\n", stderr);
    return sc_submit_run(argv + first, &f, remote);
}
