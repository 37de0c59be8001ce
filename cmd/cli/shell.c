/* sparkc shell: Python's REPL with a Spark session, as `pyspark` starts it. */
#include "cmd/cmd.h"
#include "cmd/python/launch.h"

int sc_cmd_shell(int argc, char **argv) {
    struct sc_app_flags f = {0};
    struct sc_python_launch l = {.default_name = "PySparkShell"};
    const char *ipython = NULL;
    const struct sc_opt own[] = {
        {"--ipython", NULL, NULL, NULL, "use IPython", &ipython},
        {"--remote", NULL, "URL", NULL, "use the Spark Connect server at sc://HOST:PORT", &l.remote},
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    sc_python_options(opts, SC_COUNTOF(opts));
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s' (`sparkc submit` runs programs)", argv[1]);
    l.ipython = ipython != NULL;
    return sc_cmd_fail(sc_python_exec(&f, &l));
}
