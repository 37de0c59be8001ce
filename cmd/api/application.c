#include "application.h"

static struct sc_error *environment(struct sc_conf *c) {
    static const char *const names[][2] = {
        {"MASTER", "spark.master"},
        {"SPARK_LOCAL_DIRS", "spark.local.dir"},
        {"SPARK_DRIVER_MEMORY", "spark.driver.memory"},
        {"SPARK_EXECUTOR_MEMORY", "spark.executor.memory"},
        {"SPARK_EXECUTOR_CORES", "spark.executor.cores"},
    };
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        const char *v = getenv(names[i][0]);
        if (v && *v) SC_TRY(sc_conf_set(c, sc_str_c(names[i][1]), sc_str_c(v), names[i][0]));
    }
    return NULL;
}

struct sc_error *sc_app_flags_conf(const struct sc_app_flags *f, struct sc_conf *c) {
    const struct {
        const char *value, *key, *flag;
    } flags[] = {
        {f->master, "spark.master", "--master"},
        {f->name, "spark.app.name", "--name"},
        {f->driver_memory, "spark.driver.memory", "--driver-memory"},
        {f->executor_memory, "spark.executor.memory", "--executor-memory"},
        {f->executor_cores, "spark.executor.cores", "--executor-cores"},
        {f->total_cores, "spark.cores.max", "--total-executor-cores"},
        {f->num_executors, "spark.executor.instances", "--num-executors"},
        {f->packages, "spark.jars.packages", "--packages"},
        {f->jars, "spark.jars", "--jars"},
        {f->key_file, "spark.sparkc.keyFile", "--key-file"},
    };
    if (f->deploy_mode && strcmp(f->deploy_mode, "client") != 0)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("--deploy-mode %.60s (only client mode is supported)", f->deploy_mode)});
    SC_TRY(sc_cmd_defaults(c, f->properties));
    SC_TRY(environment(c));
    SC_TRY(sc_cmd_conf(c, "--conf", &f->conf));
    for (size_t i = 0; i < SC_COUNTOF(flags); i++)
        if (flags[i].value) SC_TRY(sc_conf_set(c, sc_str_c(flags[i].key), sc_str_c(flags[i].value), flags[i].flag));
    return NULL;
}
