#include "application.h"

static const struct {
    const char *option, *value, *why, *help;
} ignored[] = {
#define SC_IGNORED(id, option, value, why) {option, value, why, "ignored: " why},
#include "ignored.def"
#undef SC_IGNORED
};

void sc_app_all_options(struct sc_app_flags *f, const struct sc_opt *own, size_t n, struct sc_opt *ret) {
    memcpy(ret, own, n * sizeof *own);
    ret += n;
    ret[0] = (struct sc_opt){.help = "Accepted for compatibility with spark-submit:"};
    for (size_t i = 0; i < SC_IGNORED_COUNT; i++)
        ret[i + 1] = (struct sc_opt){ignored[i].option, NULL, ignored[i].value, NULL, ignored[i].help, &f->ignored[i]};
}

/* Removes the next word from *text, with a shell's quoting, and puts it into `word`. */
static void take_word(struct sc_str *text, struct sc_buf *word) {
    char quote = 0;
    size_t i = 0;
    for (; i < text->n && (quote || (unsigned char)text->p[i] > ' '); i++) {
        char c = text->p[i];
        if (c == '\\' && quote != '\'' && i + 1 < text->n) sc_put_u8(word, (uint8_t)text->p[++i]);
        else if (quote ? c == quote : c == '"' || c == '\'') quote = quote ? 0 : c;
        else sc_put_u8(word, (uint8_t)c);
    }
    *text = sc_str_trim(sc_str_sub(*text, i, text->n));
}

/* Spark reads settings and its default time zone from the JVM's system properties, so these change results. */
static struct sc_error *java_option(struct sc_conf *c, struct sc_str word) {
    const char *equals = word.n ? memchr(word.p, '=', word.n) : NULL;
    size_t n = equals ? (size_t)(equals - word.p) : 0;
    struct sc_str value = sc_str_sub(word, n + 1, word.n);
    if (equals && sc_str_starts(word, SC_STR("-Dspark.")))
        return sc_conf_set(c, sc_str_sub(word, 2, n), value, "--driver-java-options");
    if (!sc_str_starts(word, SC_STR("-Duser.timezone="))) {
        /* Without the value, which may be a password. */
        struct sc_str name = equals ? sc_str_sub(word, 0, n) : word;
        if (name.n)
            fprintf(stderr, "WARN: " SC_STR_FMT " in --driver-java-options is ignored: there is no JVM.\n", SC_STR_ARG(name));
        return NULL;
    }
    if (sc_conf_str(c, SC_K_TIME_ZONE)) return NULL;
    return sc_conf_set(c, sc_str_c(sc_conf_info(SC_K_TIME_ZONE)->key), value, "--driver-java-options");
}

static struct sc_error *java_options(struct sc_conf *c, const char *options) {
    struct sc_buf word = {0};
    struct sc_error *e = NULL;
    for (struct sc_str rest = sc_str_trim(sc_str_c(options)); rest.n && !e; word.n = 0) {
        take_word(&rest, &word);
        e = word.failed ? sc_error_no_memory() : java_option(c, (struct sc_str){(const char *)word.p, word.n});
    }
    sc_buf_free(&word);
    return e;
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
        if (!overrides && sc_map_get(&c->values, sc_str_c(names[i][1]))) continue;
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
    for (size_t i = 0; i < SC_IGNORED_COUNT; i++)
        if (f->ignored[i]) fprintf(stderr, "WARN: %s is ignored: %s.\n", ignored[i].option, ignored[i].why);
    if (f->java_options) SC_TRY(java_options(c, f->java_options));
    if (f->properties && f->load_defaults) SC_TRY(sc_cmd_defaults(c, NULL));
    SC_TRY(sc_cmd_defaults(c, f->properties));
    SC_TRY(environment(c));
    SC_TRY(sc_cmd_conf(c, "--conf", &f->conf));
    for (size_t i = 0; i < SC_COUNTOF(flags); i++)
        if (flags[i].value) SC_TRY(sc_conf_set(c, sc_str_c(flags[i].key), sc_str_c(flags[i].value), flags[i].flag));
    return NULL;
}
