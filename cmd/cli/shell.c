/* sparkc shell: a REPL with a Spark session, Python's as `pyspark` starts it or Scala's as `spark-shell` does. */
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "cmd/jvm/launch.h"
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
    struct sc_app_flags f = {0};
    struct sc_python_launch l = {.default_name = "PySparkShell"};
    const char *ipython = NULL, *scala = !strcmp(argv[0], SC_SCALA_SHELL) ? "" : NULL;
    const struct sc_opt own[] = {
        {"--ipython", NULL, NULL, NULL, "use IPython", &ipython},
        {"--scala", NULL, NULL, NULL, "start Scala's shell, as spark-shell does", &scala},
        {"--remote", NULL, "URL", NULL, "use the Spark Connect server at sc://HOST:PORT", &l.remote},
        SC_TRIAL_OPTION(f),
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s' (`sparkc submit` runs programs)", argv[1]);
    if (scala && ipython)
        return sc_cmd_usage(argv[0], "expected only one of --scala and --ipython");
    l.ipython = ipython != NULL;
    f.takes_files = !scala;
    f.runs_jvm = scala != NULL;
    struct sc_conf conf = {0};
    struct sc_error *e = sc_app_flags_conf(&f, &conf);
    if (!e && !l.remote)
        e = prefer_metastore(&f, &conf);
    status = sc_cmd_fail(e ? e : scala ? sc_jvm_exec(&conf, l.remote, NULL) : sc_python_exec(&conf, &l));
    sc_conf_free(&conf);
    return status;
}
