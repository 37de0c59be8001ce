/* sparkc submit: runs an application with its driver in this process. */
#include <dlfcn.h>
#include <errno.h>
#include <unistd.h>

#include "cmd/api/application.h"
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "cmd/api/statements.h"
#include "cmd/interrupt.h"
#include "cmd/python/launch.h"

static int run_sql(const char *path, struct sc_conf *conf) {
    struct sc_client c = {.conf = *conf};
    struct sc_buf text = {0};
    bool quit;
    const struct sc_print to = {.rows = stdout, .notes = stderr};
    *conf = (struct sc_conf){0};
    struct sc_error *e = sc_is_remote_path(path) ? sc_remote_fetch(&c.conf, path, &text) : sc_cmd_read(path, (size_t)256 << 20, &text);
    if (!e) e = sc_client_progress(&c);
    if (!e) e = sc_client_start(&c, path);
    if (!e) e = sc_statements_run(&c, path, (struct sc_str){(char *)text.p, text.n}, sc_interrupt_token(), &to, &quit);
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
    if (!lib) return sc_cmd_fail(SC_ERR(IO, {"action", "load"}, {"path", argv[0]}, {"reason", dlerror()}));
    void *symbol = dlsym(lib, "sparkc_application");
    memcpy(&application, &symbol, sizeof symbol);
    struct sc_error *e = NULL;
    if (!application) e = SC_ERR(IO, {"action", "run"}, {"path", argv[0]}, {"reason", "the shared object does not export sparkc_application (see sparkc.h)"});
    sparkc_session *s = e ? NULL : sc_api_session(conf, argv[0], sc_interrupt_token(), &e);
    int status = 1;
    if (s) {
        status = application(s, argc, argv);
        sparkc_close(s);
    }
    dlclose(lib);
    return e ? sc_cmd_fail(e) : status;
}

static int run_python(char **argv, const struct sc_app_flags *f, const char *remote) {
    const char *slash = strrchr(argv[0], '/');
    const struct sc_python_launch l = {.default_name = slash ? slash + 1 : argv[0], .remote = remote, .argv = argv};
    if (sc_is_remote_path(argv[0]) || access(argv[0], R_OK) == 0) return sc_cmd_fail(sc_python_exec(f, &l));
    if (errno == ENOENT) return sc_cmd_fail(SC_ERR(PATH_NOT_FOUND, {"path", argv[0]}));
    return sc_cmd_fail(SC_ERR(IO, {"action", "read"}, {"path", argv[0]}, {"reason", strerror(errno)}));
}

static bool ends_with(const char *path, const char *suffix) { return sc_str_ends(sc_str_c(path), sc_str_c(suffix)); }

int sc_cmd_submit(int argc, char **argv) {
    struct sc_app_flags f = {0};
    const char *verbose = NULL, *remote = NULL;
    const struct sc_opt own[] = {
        {"--verbose", "-v", NULL, NULL, "ignored: there is no launcher to debug", &verbose},
        {"--remote", NULL, "URL", NULL, "Python only: use the Spark Connect server at sc://HOST:PORT", &remote},
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    sc_python_options(opts, SC_COUNTOF(opts));
    struct sc_conf conf = {0};
    int first, status = sc_cmd_options_front(argc, argv, "[OPTIONS] APP.py [ARGUMENTS] | APP.sql | APP.so [ARGUMENTS]", opts, SC_COUNTOF(opts), &first);
    if (status >= 0) return status;
    if (first == argc) return sc_cmd_usage(argv[0], "missing application (a .py file, a .sql file or a shared object)");
    const char *app = argv[first];
    bool python = ends_with(app, ".py");
    if (ends_with(app, ".jar"))
        return sc_cmd_usage(argv[0], "'%s' requires a JVM: start `sparkc connect` and run it with java and Spark's "
                                     "Connect client (spark-connect-client-jvm)", app);
    if (!python && !ends_with(app, ".sql") && !ends_with(app, ".so"))
        return sc_cmd_usage(argv[0], "'%s' is not a .py file, a .sql file or a shared object (.so)", app);
    if (ends_with(app, ".so") && sc_is_remote_path(app))
        return sc_cmd_usage(argv[0], "a shared object must be a local file; download '%s' first", app);
    if (remote && !python) return sc_cmd_usage(argv[0], "--remote applies to Python applications only");
    if (verbose) fputs("WARN: --verbose is ignored: there is no launcher to debug; SET lists the settings.\n", stderr);
    if (python) return run_python(argv + first, &f, remote);
    struct sc_error *e = sc_app_flags_conf(&f, &conf);
    sc_interrupt_begin();
    status = e ? sc_cmd_fail(e) : ends_with(app, ".sql") ? run_sql(app, &conf) : run_shared(argc - first, argv + first, &conf);
    sc_conf_free(&conf);
    return sc_interrupt_exit(status);
}
