/* sparkc shell: Python's REPL with a Spark session, as `pyspark` starts it. */
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "cmd/python/launch.h"

/* As in Spark's shell, a metastore is used without enableHiveSupport(). The engine reads the site files again. */
static struct sc_error *prefer_metastore(struct sc_app_flags *f, struct sc_conf *conf) {
    const char *key = sc_conf_info(SC_K_CATALOG_IMPLEMENTATION)->key;
    struct sc_conf whole = {0};
    struct sc_error *e = sc_app_flags_conf(f, &whole);
    if (!e)
        e = sc_hadoop_configure(&whole, true);
    if (!e && sc_conf_explicit(&whole, key))
        e = sc_conf_set(conf, sc_str_c(key), sc_str_c(sc_conf_explicit(&whole, key)), "the metastore");
    sc_conf_free(&whole);
    return e;
}

int sc_cmd_shell(int argc, char **argv) {
    struct sc_app_flags f = {.takes_files = true};
    struct sc_python_launch l = {.default_name = "PySparkShell"};
    const char *ipython = NULL;
    const struct sc_opt own[] = {
        {"--ipython", NULL, NULL, NULL, "use IPython", &ipython},
        {"--remote", NULL, "URL", NULL, "use the Spark Connect server at sc://HOST:PORT", &l.remote},
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s' (`sparkc submit` runs programs)", argv[1]);
    l.ipython = ipython != NULL;
    struct sc_conf conf = {0};
    struct sc_error *e = sc_app_flags_conf(&f, &conf);
    if (!e && !l.remote)
        e = prefer_metastore(&f, &conf);
    status = sc_cmd_fail(e ? e : sc_python_exec(&conf, &l));
    sc_conf_free(&conf);
    return status;
}
