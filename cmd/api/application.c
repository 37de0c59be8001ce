#include "application.h"

#include "roles/common/conf/deploy.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/time_zone.h"
#include "trial.h"

static const struct {
    const char *option, *value, *why, *help;
} ignored[] = {
#define SC_IGNORED(id, option, value, why) {option, value, why, "ignored: " why},
#include "ignored.def"
#undef SC_IGNORED
};

enum scope { PYTHON = 1, CLUSTER_MODE = 2, YARN = 4, STANDALONE_CLUSTER_MODE = 8, JVM = 16 };

/* Those that do act in some cases. */
static const struct {
    enum sc_ignored_option id;
    unsigned scopes;
    const char *key, *help;
} conditional[] = {
    {SC_IGNORED_PY_FILES, PYTHON, "spark.submit.pyFiles", "Python only: .py, .zip or .egg files to import from"},
    {SC_IGNORED_CLASS, JVM, SC_MAIN_CLASS, "the main class of a JAR (default: that of its manifest)"},
    {SC_IGNORED_DRIVER_LIBRARY_PATH, JVM, "spark.driver.extraLibraryPath",
     "Java and Scala only: directories of the driver's native libraries"},
    {SC_IGNORED_FILES, PYTHON | JVM | CLUSTER_MODE, "spark.files",
     "files for SparkFiles.get, and for the working directory of a driver in the cluster"},
    {SC_IGNORED_ARCHIVES, PYTHON | YARN, "spark.archives", "Python and YARN only: archives to unpack"},
    {SC_IGNORED_QUEUE, YARN, "spark.yarn.queue", "YARN only: the queue to submit to"},
    {SC_IGNORED_DRIVER_CORES, CLUSTER_MODE, "spark.driver.cores",
     "cluster deploy mode only: cores to reserve for the driver"},
    {SC_IGNORED_SUPERVISE, STANDALONE_CLUSTER_MODE, "spark.driver.supervise",
     "standalone cluster deploy mode only: restart the driver if it fails"},
};

void sc_app_all_options(struct sc_app_flags *f, const struct sc_opt *own, size_t n, struct sc_opt *ret) {
    memcpy(ret, own, n * sizeof *own);
    ret += n;
    ret[0] = (struct sc_opt){.help = "Accepted for compatibility with spark-submit:"};
    for (size_t i = 0; i < SC_IGNORED_COUNT; i++)
        ret[i + 1] = (struct sc_opt){ignored[i].option, NULL, ignored[i].value, NULL, ignored[i].help, &f->ignored[i]};
    for (size_t i = 0; i < SC_COUNTOF(conditional); i++)
        ret[conditional[i].id + 1].help = conditional[i].help;
    ret[SC_IGNORED_PROXY_USER + 1].help = "refused: impersonation is not supported";
}

/* Spark reads settings and its default time zone from the JVM's system properties, so these change results. */
static struct sc_error *java_option(struct sc_conf *c, struct sc_str word, const char *origin, bool warns) {
    const char *equals = word.n ? memchr(word.p, '=', word.n) : NULL;
    size_t n = equals ? (size_t)(equals - word.p) : 0;
    struct sc_str value = sc_str_sub(word, n + 1, word.n);
    if (equals && sc_str_starts(word, SC_STR("-Dspark.")))
        return sc_conf_set(c, sc_str_sub(word, 2, n), value, origin);
    if (!sc_str_starts(word, SC_STR("-Duser.timezone="))) {
        /* Without the value, which may be a password. */
        struct sc_str name = equals ? sc_str_sub(word, 0, n) : word;
        if (name.n && warns)
            fprintf(stderr, "WARN: " SC_STR_FMT " in %s is ignored except for JARs, packages and ${system:NAME}: the driver is not a JVM.\n", SC_STR_ARG(name),
                    origin);
        return NULL;
    }
    if (!sc_conf_get(c, SC_USER_TIME_ZONE))
        SC_TRY(sc_conf_set(c, SC_STR(SC_USER_TIME_ZONE), value, origin));
    if (sc_conf_str(c, SC_K_TIME_ZONE))
        return NULL;
    return sc_conf_set(c, sc_str_c(sc_conf_info(SC_K_TIME_ZONE)->key), value, origin);
}

static struct sc_error *java_options(struct sc_conf *c, const char *options, const char *origin, bool warns) {
    struct sc_buf word = {0};
    struct sc_error *e = NULL;
    for (struct sc_str rest = sc_str_trim(sc_str_c(options)); rest.n && !e; word.n = 0) {
        sc_java_take_option(&rest, &word);
        e = word.failed ? sc_error_no_memory()
                        : java_option(c, (struct sc_str){(const char *)word.p, word.n}, origin, warns);
    }
    sc_buf_free(&word);
    return e;
}

/* The other places that the driver's JVM has its options from. They yield to what is set already. */
static struct sc_error *default_java_options(struct sc_conf *c, const char *options, const char *origin, bool warns) {
    struct sc_conf found = {0};
    struct sc_error *e = options ? java_options(&found, options, origin, warns) : NULL;
    for (uint32_t i = 0; i < found.values.n && !e; i++) {
        const struct sc_map_entry *entry = &found.values.entries[i];
        if (entry->value && !sc_map_get(&c->values, entry->key))
            e = sc_conf_set(c, entry->key, sc_str_c(entry->value), origin);
    }
    sc_conf_free(&found);
    return e;
}

static struct sc_error *other_java_options(struct sc_conf *c) {
    static const char *const keys[] = {"spark.driver.extraJavaOptions", "spark.driver.defaultJavaOptions"};
    static const char *const variables[] = {"SPARK_SUBMIT_OPTS", "JAVA_TOOL_OPTIONS"};
    const bool warns =
        !sc_conf_runs_jar(c) && !getenv("SPARKC_JAVA_OPTIONS_REPORTED"); /* by the sparkc submit above this server */
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        SC_TRY(default_java_options(c, sc_conf_get(c, keys[i]), keys[i], warns));
    for (size_t i = 0; i < SC_COUNTOF(variables); i++)
        SC_TRY(default_java_options(c, getenv(variables[i]), variables[i], false));
    return NULL;
}

/* For the JVMs of connectors and packages, which another process may start. */
static struct sc_error *keep_java_options(struct sc_conf *c, const char *options) {
    const char *key = "spark.driver.extraJavaOptions", *others = sc_conf_get(c, key);
    if (others)
        SC_TRY_ALLOC(options = sc_arena_printf(&c->mem, "%s %s", others, options));
    return sc_conf_set(c, sc_str_c(key), sc_str_c(options), "--driver-java-options");
}

/* Only SPARK_LOCAL_DIRS, which cluster managers set, overrides the settings files. */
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
        bool overrides = !strcmp(names[i][0], "SPARK_LOCAL_DIRS");
        if (!overrides && sc_map_get(&c->values, sc_str_c(names[i][1])))
            continue;
        if (v && *v)
            SC_TRY(sc_conf_set(c, sc_str_c(names[i][1]), sc_str_c(v), names[i][0]));
    }
    return NULL;
}

/* A default from a settings file must not stop the commands to which it cannot apply. */
static struct sc_error *check_deploy_mode(const struct sc_app_flags *f, struct sc_conf *c) {
    const char *mode = sc_conf_str(c, SC_K_DEPLOY_MODE);
    if (strcmp(mode, "cluster") != 0 && strcmp(mode, "client") != 0)
        return SC_ERR(CONFIG_INVALID, {"confValue", mode}, {"confName", "spark.submit.deployMode"},
                      {"source", f->deploy_mode ? "--deploy-mode" : "configuration"},
                      {"reason", "expected client or cluster"});
    const bool is_local = sc_str_starts(sc_str_c(sc_conf_str(c, SC_K_MASTER)), SC_STR("local"));
    if (!sc_conf_deploys(c) || (f->can_deploy && (!is_local || f->deploy_mode)))
        return NULL;
    if (f->deploy_mode)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "--deploy-mode cluster with this command (use sparkc submit)"});
    fputs("WARN: spark.submit.deployMode=cluster is ignored: it applies to sparkc submit with a cluster only.\n",
          stderr);
    sc_conf_unset(c, SC_STR("spark.submit.deployMode"));
    return NULL;
}

static struct sc_error *conditional_options(const struct sc_app_flags *f, struct sc_conf *c) {
    const struct sc_str master = sc_str_c(sc_conf_str(c, SC_K_MASTER));
    unsigned scopes = (f->takes_files ? PYTHON : 0) | (f->runs_jvm ? JVM : 0) | (sc_str_eqc(master, "yarn") ? YARN : 0);
    bool acts[SC_IGNORED_COUNT] = {0};
    if (sc_conf_deploys(c))
        scopes |= CLUSTER_MODE | (sc_str_starts(master, SC_STR("spark://")) ? STANDALONE_CLUSTER_MODE : 0);
    for (size_t i = 0; i < SC_COUNTOF(conditional); i++) {
        const enum sc_ignored_option id = conditional[i].id;
        acts[id] = f->ignored[id] && (scopes & conditional[i].scopes);
        if (acts[id])
            SC_TRY(sc_conf_set(c, sc_str_c(conditional[i].key), sc_str_c(ignored[id].value ? f->ignored[id] : "true"),
                               ignored[id].option));
    }
    for (size_t i = 0; i < SC_IGNORED_COUNT; i++)
        if (f->ignored[i] && !acts[i])
            fprintf(stderr, "WARN: %s is ignored: %s.\n", ignored[i].option, ignored[i].why);
    if (sc_conf_runs_jar(c) && !f->runs_jvm && !(scopes & YARN) &&
        sc_conf_get(c, "spark.archives")) /* in its server, which has the builder's too */
        fprintf(stderr, "WARN: spark.archives is ignored: %s.\n", ignored[SC_IGNORED_ARCHIVES].why);
    return NULL;
}

static struct sc_error *settings_files(const struct sc_app_flags *f, struct sc_conf *c) {
    for (uint32_t i = 0; f->submitted && i < f->submitted->values.n; i++) {
        const struct sc_map_entry *entry = &f->submitted->values.entries[i];
        if (entry->value)
            SC_TRY(sc_conf_set(c, entry->key, sc_str_c(entry->value), "the submission"));
    }
    if (f->properties && f->load_defaults)
        SC_TRY(sc_cmd_defaults(c, NULL));
    return f->submitted ? NULL : sc_cmd_defaults(c, f->properties);
}

struct sc_error *sc_app_flags_conf(const struct sc_app_flags *f, struct sc_conf *c) {
    const struct {
        const char *value, *key, *flag;
    } flags[] = {
        {f->master, "spark.master", "--master"},
        {f->deploy_mode, "spark.submit.deployMode", "--deploy-mode"},
        {f->name, "spark.app.name", "--name"},
        {f->driver_memory, "spark.driver.memory", "--driver-memory"},
        {f->executor_memory, "spark.executor.memory", "--executor-memory"},
        {f->executor_cores, "spark.executor.cores", "--executor-cores"},
        {f->total_cores, "spark.cores.max", "--total-executor-cores"},
        {f->num_executors, "spark.executor.instances", "--num-executors"},
        {f->packages, "spark.jars.packages", "--packages"},
        {f->repositories, "spark.jars.repositories", "--repositories"},
        {f->excludes, "spark.jars.excludes", "--exclude-packages"},
        {f->jars, "spark.jars", "--jars"},
        {f->class_path, "spark.driver.extraClassPath", "--driver-class-path"},
        {f->runs_jvm ? f->java_options : NULL, "spark.driver.extraJavaOptions", "--driver-java-options"},
        {f->principal, "spark.kerberos.principal", "--principal"},
        {f->keytab, "spark.kerberos.keytab", "--keytab"},
        {f->key_file, "spark.sparkc.keyFile", "--key-file"},
    };
    if (f->ignored[SC_IGNORED_PROXY_USER]) /* the job would run with the rights of whoever submits it */
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "impersonation, which --proxy-user asks for. Run the command as that user, or remove the option to act as yourself"});
    if (f->java_options)
        SC_TRY(java_options(c, f->java_options, "--driver-java-options", !f->runs_jvm));
    SC_TRY(settings_files(f, c));
    SC_TRY(environment(c));
    SC_TRY(sc_cmd_conf(c, "--conf", &f->conf));
    for (size_t i = 0; i < SC_COUNTOF(flags); i++)
        if (flags[i].value)
            SC_TRY(sc_conf_set(c, sc_str_c(flags[i].key), sc_str_c(flags[i].value), flags[i].flag));
    if (f->runs_jvm && !sc_conf_runs_jar(c))
        SC_TRY(sc_conf_set(c, SC_STR(SC_MAIN_CLASS), SC_STR(""), "the application"));
    SC_TRY(other_java_options(c));
    if (f->java_options && !f->runs_jvm)
        SC_TRY(keep_java_options(c, f->java_options));
    SC_TRY(sc_trial_announce(c, f->trial));
    SC_TRY(check_deploy_mode(f, c));
    return conditional_options(f, c);
}
