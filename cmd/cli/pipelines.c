/* sparkc pipelines: PySpark's own command line for declarative pipelines, on an engine that the other options describe.
 */
#include "cmd/api/hadoop.h"
#include "cmd/cmd.h"
#include "cmd/python/launch.h"

#define USAGE "init --name NAME | run [OPTIONS] | dry-run [OPTIONS]"

struct arguments {
    const char *spec, *refreshes_all, *remote;
    struct sc_opt_list refresh, full_refresh;
};

static char *word(const char *text) {
    return (char *)(uintptr_t)text; /* exec only reads it */
}

static char **put_option(char **to, const char *name, const char *const *values, size_t n) {
    for (size_t i = 0; i < n && values[i]; i++) {
        *to++ = word(name);
        *to++ = word(values[i]);
    }
    return to;
}

/* Tables must outlast a run, so the catalog is the one that enableHiveSupport() gives unless the user names another. */
static struct sc_error *launch(struct sc_app_flags *f, const struct arguments *a, const char *command) {
    const char *key = sc_conf_info(SC_K_CATALOG_IMPLEMENTATION)->key;
    char *argv[4 * SC_COUNTOF(a->refresh.v) + 10] = {word("-m"), word("sparkc.pipelines"), word(command)};
    char **end = put_option(argv + 3, "--spec", &a->spec, 1);
    if (!strcmp(command, "init"))
        end = put_option(end, "--name", &f->name, 1);
    end = put_option(end, "--refresh", a->refresh.v, a->refresh.n);
    end = put_option(end, "--full-refresh", a->full_refresh.v, a->full_refresh.n);
    *end = a->refreshes_all ? word("--full-refresh-all") : NULL;
    struct sc_conf conf = {0};
    struct sc_error *e = sc_app_flags_conf(f, &conf);
    if (!e && !a->remote && !sc_conf_explicit(&conf, key))
        e = sc_conf_set(&conf, sc_str_c(key), SC_STR("hive"), "sparkc pipelines");
    if (!e)
        e = sc_python_exec(&conf, &(struct sc_python_launch){"pipeline", a->remote, .argv = argv});
    sc_conf_free(&conf);
    return e;
}

int sc_cmd_pipelines(int argc, char **argv) {
    struct sc_app_flags f = {.takes_files = true};
    struct arguments a = {0};
    const struct sc_opt own[] = {
        {"--spec", NULL, "FILE", NULL, "the specification; by default spark-pipeline.yml, here or above", &a.spec},
        {"--refresh", NULL, "NAMES", NULL, "update only these datasets, separated by commas", .all = &a.refresh},
        {"--full-refresh", NULL, "NAMES", NULL, "empty these datasets and compute them again", .all = &a.full_refresh},
        {"--full-refresh-all", NULL, NULL, NULL, "do that for all datasets", &a.refreshes_all},
        {"--remote", NULL, "URL", NULL, "use the Spark Connect server at sc://HOST:PORT", &a.remote},
        SC_TRIAL_OPTION(f),
        SC_APP_OPTIONS(f),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f, own, SC_COUNTOF(own), opts);
    int n;
    const int status = sc_cmd_options(argc, argv, USAGE, opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n != 1 || (strcmp(argv[1], "init") != 0 && strcmp(argv[1], "run") != 0 && strcmp(argv[1], "dry-run") != 0))
        return sc_cmd_usage(argv[0], "expected one of init, run and dry-run");
    return sc_cmd_fail(launch(&f, &a, argv[1]));
}
