/* Options that every command with an application of its own takes, as spark-submit names them, and what they mean as
 * settings. */
#ifndef SC_CMD_APPLICATION_H
#define SC_CMD_APPLICATION_H

#include "base/cancel.h"
#include "cmd/cli/options.h"
#include "sparkc.h"

enum sc_ignored_option {
#define SC_IGNORED(id, option, value, why) SC_IGNORED_##id,
#include "ignored.def"
#undef SC_IGNORED
    SC_IGNORED_COUNT
};

struct sc_app_flags {
    const char *master, *deploy_mode, *name, *properties, *driver_memory, *executor_memory, *executor_cores,
        *total_cores, *num_executors, *key_file, *packages, *repositories, *excludes, *jars, *class_path;
    const char *java_options, *load_defaults, *principal, *keytab, *trial, *ignored[SC_IGNORED_COUNT];
    struct sc_opt_list conf;
    bool can_deploy;                 /* the command has cluster deploy mode */
    bool takes_files;                /* --py-files, --files and --archives act */
    bool runs_jvm;                   /* the driver is Java or Scala code */
    const struct sc_conf *submitted; /* in place of the defaults file; may be NULL */
};

#define SC_APP_OPTIONS(f)                                                                                              \
    {.help = "Application options:"},                                                                                  \
        {"--master",                                                                                                   \
         NULL,                                                                                                         \
         "URL",                                                                                                        \
         NULL,                                                                                                         \
         "local, local[N], local[*] (default), local-cluster[N,CORES,MIB], spark://HOST:PORT, k8s://HOST:PORT, yarn "  \
         "or mesos://HOST:PORT",                                                                                       \
         &(f).master},                                                                                                 \
        {"--deploy-mode", NULL, "MODE", NULL, "where the driver runs: client (default), or for sparkc submit cluster", \
         &(f).deploy_mode},                                                                                            \
        {"--name", NULL, "NAME", NULL, "application name", &(f).name},                                                 \
        {"--conf", "-c", "KEY=VALUE", NULL, "set a configuration property; repeatable", NULL, &(f).conf},              \
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)",   \
         &(f).properties},                                                                                             \
        {"--load-spark-defaults", NULL, NULL, NULL, "read spark-defaults.conf as well as --properties-file",           \
         &(f).load_defaults},                                                                                          \
        {"--driver-java-options",                                                                                      \
         NULL,                                                                                                         \
         "TEXT",                                                                                                       \
         NULL,                                                                                                         \
         "options of a JVM on the driver; the engine takes only -Dspark.KEY=VALUE and -Duser.timezone=ZONE",              \
         &(f).java_options},                                                                                           \
        {"--packages", NULL, "LIST", NULL, "Maven coordinates of packages; those that are not built in are downloaded",       \
         &(f).packages},                                                                                               \
        {"--repositories", NULL, "LIST", NULL, "URLs of more Maven repositories for --packages", &(f).repositories}, \
        {"--exclude-packages", NULL, "LIST", NULL, "dependencies of --packages to leave out, as GROUP:ARTIFACT", &(f).excludes}, \
        {"--jars", NULL, "LIST", NULL, "JARs of connectors, JDBC drivers and other Java and Scala code", &(f).jars},   \
        {"--driver-class-path", NULL, "PATH", NULL, "more of the class path of a JVM on the driver", &(f).class_path}, \
        {"--driver-memory", NULL, "SIZE", NULL, "driver memory (default: 1g; in local mode up to 1/4 of RAM)",         \
         &(f).driver_memory},                                                                                          \
        {"--executor-memory", NULL, "SIZE", NULL, "memory per executor (default: 1g)", &(f).executor_memory},          \
        {"--executor-cores", NULL, "N", NULL, "cores per executor (default: all available on a worker, else 1)",       \
         &(f).executor_cores},                                                                                         \
        {"--total-executor-cores", NULL, "N", NULL, "maximum total cores across all executors", &(f).total_cores},     \
        {"--num-executors", NULL, "N", NULL, "number of executors", &(f).num_executors},                               \
        {"--principal", NULL, "NAME", NULL, "Kerberos principal to log in as", &(f).principal},                        \
        {"--keytab", NULL, "FILE", NULL, "file with the key of that principal", &(f).keytab}, {                        \
        "--key-file", NULL, "FILE", NULL, "cluster key file (see sparkc keygen)", &(f).key_file                        \
    }

#define SC_TRIAL_OPTION(f) \
    { "--trial", NULL, "DIR", NULL, "read the real data, and keep all changes in this directory instead", &(f).trial }

/* Copies n options to `ret` and appends SC_IGNORED_ROWS more: those of ignored.def, with their title. */
#define SC_IGNORED_ROWS (SC_IGNORED_COUNT + 1)
void sc_app_all_options(struct sc_app_flags *f, const struct sc_opt *own, size_t n, struct sc_opt *ret);

/* Environment, Java options, defaults file, SPARK_LOCAL_DIRS, --conf, the other flags: the later one wins, as in Spark.
 * Prints a warning for each option that is ignored. */
struct sc_error *sc_app_flags_conf(const struct sc_app_flags *f, struct sc_conf *c);

/* A session of the C API with these settings, which it takes over. `cancel` ends all of its statements, now and later;
 * may be NULL. */
sparkc_session *sc_api_session(struct sc_conf *conf, const char *name, const struct sc_cancel *cancel,
                               struct sc_error **ret_error);

#endif
