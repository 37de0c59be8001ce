/* Options that every command with an application of its own takes, as spark-submit names them, and what they mean as settings. */
#ifndef SC_CMD_APPLICATION_H
#define SC_CMD_APPLICATION_H

#include "base/cancel.h"
#include "cmd/cli/options.h"
#include "sparkc.h"

struct sc_app_flags {
    const char *master, *deploy_mode, *name, *properties, *driver_memory, *executor_memory, *executor_cores, *total_cores, *num_executors, *key_file, *packages, *jars;
    struct sc_opt_list conf;
};

#define SC_APP_OPTIONS(f)                                                                                                        \
    {.help = "Where it runs, and with what:"},                                                                                    \
    {"--master", NULL, "URL", NULL, "local, local[N], local[*] (the default) or spark://HOST:PORT", &(f).master},              \
    {"--deploy-mode", NULL, "MODE", NULL, "client: the driver runs here", &(f).deploy_mode},                                       \
    {"--name", NULL, "NAME", NULL, "name of the application", &(f).name},                                                          \
    {"--conf", "-c", "KEY=VALUE", NULL, "a setting; any number of times", NULL, &(f).conf},                                        \
    {"--properties-file", NULL, "FILE", NULL, "settings (conf/spark-defaults.conf)", &(f).properties},                             \
    {"--packages", NULL, "LIST", NULL, "Spark's packages, by coordinates: spark-avro, spark-protobuf", &(f).packages},             \
    {"--jars", NULL, "LIST", NULL, "the same, by files", &(f).jars},                                                               \
    {"--driver-memory", NULL, "SIZE", NULL, "memory of this process (1g)", &(f).driver_memory},                                    \
    {"--executor-memory", NULL, "SIZE", NULL, "memory of each executor (1g)", &(f).executor_memory},                               \
    {"--executor-cores", NULL, "N", NULL, "cores of each executor (all that its worker has)", &(f).executor_cores},                \
    {"--total-executor-cores", NULL, "N", NULL, "most cores of all executors together", &(f).total_cores},                         \
    {"--num-executors", NULL, "N", NULL, "most executors", &(f).num_executors},                                 \
    {"--key-file", NULL, "FILE", NULL, "the cluster's key (see sparkc keygen)", &(f).key_file}

/* Defaults file, environment, --conf, the other flags: the later one wins. */
struct sc_error *sc_app_flags_conf(const struct sc_app_flags *f, struct sc_conf *c);

/* A session of the C API with these settings, which it takes over. `cancel` ends all of its statements, now and later; may be NULL. */
sparkc_session *sc_api_session(struct sc_conf *conf, const char *name, const struct sc_cancel *cancel, struct sc_error **ret_error);

#endif
