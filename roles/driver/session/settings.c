/* SET and RESET. */
#include "access/rights.h"
#include "run.h"
#include "roles/driver/app/redaction.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/column/collation.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/ignored.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/packages.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/conf/spark3.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/common/value/string/regex.h"
#include "sharing.h"

#define UNDEFINED "<undefined>"
#define OPTIONS_REGEX_KEY "spark.sql.redaction.options.regex"

/* The pattern is the application's, so that no session can remove it. If that is not valid, nothing is shown. */
static bool is_secret_setting(struct sc_arena *a, const struct sc_session *s, struct sc_str key, struct sc_str value) {
    struct sc_regex *pattern = NULL;
    struct sc_error *e = s->env.conf ? sc_redaction_pattern(s->env.conf, &pattern) : NULL;
    const bool is_secret = e || sc_is_secret_setting(a, pattern, key, value);
    sc_error_free(e);
    sc_regex_close(pattern);
    return is_secret;
}

static bool is_secret_key(struct sc_arena *a, const struct sc_session *s, struct sc_str key) {
    return is_secret_setting(a, s, key, key);
}

static struct sc_str shown(struct sc_run *x, struct sc_str key, struct sc_str value) {
    return is_secret_setting(x->a, x->s, key, value) ? SC_STR(SC_REDACTED) : sc_redact(x->a, key, value);
}

/* A pattern that is not valid matches. */
static bool matches(struct sc_arena *a, const char *setting, const char *text, struct sc_str key) {
    struct sc_regex *pattern = NULL;
    bool is_found = false;
    struct sc_error *e = sc_regex_open(sc_str_c(text), setting, &pattern);
    if (!e)
        e = sc_regex_find(pattern, a, &key, &is_found);
    sc_error_free(e);
    sc_regex_close(pattern);
    return e || is_found;
}

struct sc_str sc_run_redact_option(struct sc_run *x, struct sc_str key, struct sc_str value) {
    const char *pattern = sc_conf_explicit(&x->s->conf, OPTIONS_REGEX_KEY) ? sc_conf_get(&x->s->conf, OPTIONS_REGEX_KEY) : NULL;
    bool is_hidden = is_secret_key(x->a, x->s, key) || (pattern && matches(x->a, OPTIONS_REGEX_KEY, pattern, key));
    for (size_t i = 0; !pattern && i < key.n; i++) /* its default, without loading a library */
        is_hidden |= sc_str_ieqc(sc_str_sub(key, i, i + strlen("url")), "url");
    return is_hidden ? SC_STR(SC_REDACTED) : sc_redact(x->a, key, value);
}

static struct sc_error *row(struct sc_run *x, struct sc_str key, struct sc_str value) {
    return sc_run_row(x, (struct sc_str[]){key, shown(x, key, value)});
}

bool sc_run_setting(const struct sc_run *x, const char *key, bool otherwise) {
    return sc_conf_flag(&x->s->conf, key, otherwise);
}

typedef SC_VEC(struct sc_str) key_list;

/* Every key that some layer sets, sorted. */
static struct sc_error *set_keys(struct sc_run *x, key_list *ret) {
    key_list keys = {0};
    for (const struct sc_conf *c = &x->s->conf; c; c = c->below)
        for (uint32_t i = 0; i < c->values.n; i++)
            if (c->values.entries[i].value) SC_TRY_ALLOC(sc_vec_push(x->a, &keys, c->values.entries[i].key));
    if (keys.n) qsort(keys.v, keys.n, sizeof *keys.v, sc_str_order);
    for (size_t i = 0; i < keys.n; i++)
        if (!i || !sc_str_eq(keys.v[i], keys.v[i - 1])) SC_TRY_ALLOC(sc_vec_push(x->a, ret, keys.v[i]));
    return NULL;
}

/* Defaults of sizes and durations are shown in bytes and milliseconds; what was set, as it was set. */
static struct sc_error *value_of(struct sc_arena *a, const struct sc_conf *conf, struct sc_str key, const char **ret) {
    const struct sc_conf_info *i = sc_conf_find(key);
    const char *v = *ret = sc_conf_shown(conf, key);
    bool size = i && (i->type == SC_CONF_BYTES || i->type == SC_CONF_MIB), span = i && (i->type == SC_CONF_MS || i->type == SC_CONF_SEC);
    int64_t n;
    const struct sc_conf_info *unchecked = v || i ? NULL : sc_conf_find_documented(key);
    if (unchecked) *ret = unchecked->default_value;
    if (!v || !i || v != i->default_value) return NULL;
    if (size && sc_parse_bytes(sc_str_c(v), i->type == SC_CONF_MIB ? 1 << 20 : 1, &n)) SC_TRY_ALLOC(*ret = sc_arena_printf(a, "%" PRId64 "b", n));
    if (span && sc_parse_ms(sc_str_c(v), i->type == SC_CONF_SEC ? 1000 : 1, &n)) SC_TRY_ALLOC(*ret = sc_arena_printf(a, "%" PRId64 "ms", n));
    return NULL;
}

static struct sc_error *list(struct sc_run *x) {
    key_list keys = {0};
    SC_TRY(set_keys(x, &keys));
    for (size_t i = 0; i < keys.n; i++) {
        const char *v = sc_conf_get(&x->s->conf, keys.v[i].p); /* keys of a map end with a NUL */
        SC_TRY(row(x, keys.v[i], sc_str_c(v ? v : UNDEFINED)));
    }
    return NULL;
}

/* Does it say how a query runs rather than what it means? */
static bool is_technical(struct sc_str key) {
    static const char *const prefixes[] = {"spark.sql.optimizer.", "spark.sql.codegen.", "spark.sql.execution.", "spark.sql.shuffle.", "spark.sql.adaptive.",
                                           "spark.sql.hive.convert", "spark.sql.view.maxNestedViewDepth", "spark.sql.warehouse.dir"};
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (sc_str_starts(key, sc_str_c(prefixes[i]))) return true;
    return !sc_str_starts(key, SC_STR("spark.sql.")) && !sc_str_eqc(key, SC_SPARK_VERSION_KEY);
}

struct sc_error *sc_run_settings(struct sc_run *x, struct sc_str *ret) {
    key_list keys = {0};
    const char *text = sc_arena_printf(x->a, "spark.sql.ansi.enabled=%s", sc_conf_bool(&x->s->conf, SC_K_ANSI_ENABLED) ? "true" : "false");
    SC_TRY(set_keys(x, &keys));
    for (size_t i = 0; i < keys.n && text; i++) {
        const char *v = is_technical(keys.v[i]) || sc_str_eqc(keys.v[i], "spark.sql.ansi.enabled") ? NULL : sc_conf_get(&x->s->conf, keys.v[i].p);
        if (v && !strchr(v, SC_PATH_PART[0])) text = sc_arena_printf(x->a, "%s" SC_PATH_PART SC_STR_FMT "=%s", text, SC_STR_ARG(keys.v[i]), v);
    }
    if (text && x->env.collation) text = sc_arena_printf(x->a, "%s" SC_PATH_PART SC_COLLATION_SETTING "=%s", text, sc_collation_name(x->a, x->env.collation));
    if (text && x->caches) text = sc_arena_printf(x->a, "%s" SC_PATH_PART SC_CACHED_SETTING "=%" PRId64 " %" PRIu64, text, x->env.now_us, x->env.seed);
    SC_TRY_ALLOC(text);
    *ret = sc_str_c(text);
    return NULL;
}

static int by_info_key(const void *a, const void *b) {
    return strcmp((*(const struct sc_conf_info *const *)a)->key, (*(const struct sc_conf_info *const *)b)->key);
}

/* SET -v: the registry. */
static struct sc_error *verbose(struct sc_run *x) {
    SC_VEC(const struct sc_conf_info *) known = {0};
    const struct sc_conf_info *i;
    for (uint32_t k = 0; (i = sc_conf_at(k)); k++)
        if (sc_str_starts(sc_str_c(i->key), SC_STR("spark.sql."))) SC_TRY_ALLOC(sc_vec_push(x->a, &known, i));
    qsort(known.v, known.n, sizeof *known.v, by_info_key);
    SC_TRY(sc_run_columns(x, (const char *const[]){"key", "value", "meaning", "Since version", NULL}));
    for (size_t k = 0; k < known.n; k++) {
        i = known.v[k];
        const char *v = sc_conf_shown(&x->s->conf, sc_str_c(i->key));
        SC_TRY(sc_run_row(x, (struct sc_str[]){sc_str_c(i->key), shown(x, sc_str_c(i->key), sc_str_c(v ? v : UNDEFINED)), sc_str_c(i->doc), sc_str_c(i->since)}));
    }
    return NULL;
}

/* What the cluster was started with cannot change under a running session. */
static struct sc_error *check_changeable(struct sc_str key, bool rejects_core) {
    static const char *const fixed[] = {"spark.sql.warehouse.dir", "spark.sql.catalogImplementation", "spark.sql.extensions", "spark.sql.queryExecutionListeners",
                                        "spark.sql.cache.serializer", "spark.sql.ui.retainedExecutions", SC_SPARK_VERSION_KEY,
                                        "spark.sparkc.trial.dir", "fs.sparkc.trial", "spark.hadoop.fs.sparkc.trial"};
    const char *name = SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(key));
    if (sc_str_eqc(key, "spark.master") || sc_str_eqc(key, "spark.app.name")) return NULL; /* Spark lets them be said: nothing changes */
    for (size_t i = 0; i < SC_COUNTOF(fixed); i++)
        if (sc_str_eqc(key, fixed[i])) return SC_ERR(STATIC_CONFIG, {"key", name});
    if (sc_str_starts(key, SC_STR("spark.sql.")) || sc_str_starts(key, SC_STR("spark.sparkc.")) || sc_str_starts(key, SC_STR("hive."))) return NULL;
    if (sc_str_eqc(key, sc_conf_info(SC_K_CONNECT_PROGRESS_INTERVAL)->key) || sc_str_eqc(key, sc_conf_info(SC_K_SCHEDULER_POOL)->key))
        return NULL;
    if (rejects_core && sc_conf_find_registered(key)) return SC_ERR(CORE_CONFIG, {"key", name}, {"docroot", "https://spark.apache.org/docs/latest"});
    return NULL;
}

static bool rejects_core_keys(const struct sc_run *x) {
    return sc_run_setting(x, "spark.sql.legacy.setCommandRejectsSparkCoreConfs", true);
}

/* SET hivevar:x = 1 is the variable x. */
static struct sc_str own_key(struct sc_str key) { return sc_str_starts(key, SC_STR("hivevar:")) ? sc_str_sub(key, strlen("hivevar:"), key.n) : key; }

/* SET v = 1 for a variable v is a mistake that would go unseen. */
static bool is_variable(struct sc_run *x, struct sc_str key) {
    struct sc_ast_name n;
    uint32_t parts;
    if (!x->env.vars || memchr(key.p, ':', key.n)) return false;
    struct sc_error *e = sc_parse_name(x->a, NULL, key, &n);
    sc_error_free(e);
    return !e && sc_var_find(x->env.vars, &n, &parts) && parts == n.n;
}

/* Settings that are one word of a few. */
static struct sc_error *check_word(struct sc_str key, struct sc_str value) {
    static const struct {
        const char *key, *words;
    } known[] = {{"spark.sql.legacy.timeParserPolicy", "CORRECTED, EXCEPTION, LEGACY"}, {"spark.sql.mapKeyDedupPolicy", "EXCEPTION, LAST_WIN"},
                 {"spark.sql.sources.partitionOverwriteMode", "DYNAMIC, STATIC"},       {"spark.sql.storeAssignmentPolicy", "ANSI, LEGACY, STRICT"},
                 {"spark.sql.timestampType", "TIMESTAMP_LTZ, TIMESTAMP_NTZ"},
                 {"spark.sql.binaryOutputStyle", "BASE64, BASIC, HEX, HEX_DISCRETE, UTF-8"},
                 {"spark.sql.error.messageFormat", "MINIMAL, PRETTY, STANDARD"},
                 {"spark.sql.legacy.ctePrecedencePolicy", "CORRECTED, EXCEPTION, LEGACY"},
                 {"spark.sql.parquet.compression.codec", "none, uncompressed, snappy, gzip, lzo, lz4, brotli, zstd, lz4_raw, lz4raw"},
                 {"spark.sql.parquet.outputTimestampType", "INT96, TIMESTAMP_MICROS, TIMESTAMP_MILLIS"},
                 {"spark.sql.orc.compression.codec", "none, uncompressed, snappy, zlib, lzo, zstd, lz4, brotli"},
                 {"spark.sql.avro.compression.codec", "uncompressed, deflate, snappy, bzip2, xz, zstandard"}};
    for (size_t i = 0; i < SC_COUNTOF(known); i++) {
        if (!sc_str_eqc(key, known[i].key)) continue;
        for (const char *w = known[i].words; *w; w += strcspn(w, ", "), w += strspn(w, ", "))
            if (sc_str_ieq(value, (struct sc_str){w, strcspn(w, ", ")})) return NULL;
        return SC_ERR(CONFIG_OPTIONS, {"confName", known[i].key}, {"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(value))}, {"confOptions", known[i].words});
    }
    return NULL;
}

static struct sc_error *put(struct sc_run *x, struct sc_str name, struct sc_str value) {
    if (sc_str_eqc(name, "mapred.reduce.tasks") || sc_str_eqc(name, "mapreduce.job.reduces")) name = SC_STR("spark.sql.shuffle.partitions"); /* Hadoop's words for it */
    struct sc_str key = sc_conf_current_key(&x->s->conf, own_key(name));
    bool zone = sc_str_eqc(key, "spark.sql.session.timeZone");
    if (is_variable(x, name)) return SC_ERR(SET_OF_VARIABLE, {"variableName", SC_F(SC_STR_FMT, SC_STR_ARG(name))});
    SC_TRY(sc_run_check_keys(x, SC_KEY_SETTING, &(struct sc_option){key, value}, 1));
    SC_TRY(sc_protections_check_setting(SC_PROTECTS_APPLICATION, key, value));
    if (!sc_conf_only_enables_built_in(key, value)) /* a client's builder sends these to a session that is already running */
        SC_TRY(check_changeable(key, rejects_core_keys(x)));
    else if (sc_str_starts(key, SC_STR("spark.jars"))) /* storing it would hide the application's packages */
        return row(x, name, value);
    SC_TRY(check_word(key, value));
    SC_TRY(sc_string_pattern_check(key, value));
    if (sc_str_eqc(key, "spark.sql.defaultPath")) SC_TRY(sc_run_check_path(x, value));
    if (zone && !value.n) { /* SET TIME ZONE LOCAL */
        sc_conf_unset(&x->s->conf, key);
        value = sc_str_c(sc_conf_get(&x->s->conf, "spark.sql.session.timeZone"));
    } else {
        const struct sc_zone *z;
        struct sc_error *e = zone ? sc_zone_load(x->a, value, &z) : NULL;
        if (e && e->cls == SC_E_INVALID_ARGUMENT) {
            sc_error_free(e);
            return SC_ERR(CONFIG_ZONE, {"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(value))}, {"confName", "spark.sql.session.timeZone"});
        }
        SC_TRY(e);
        if (sc_is_metastore_key(key) && !sc_str_eq(value, sc_str_c(sc_conf_get(&x->s->conf, SC_F(SC_STR_FMT, SC_STR_ARG(key))))))
            sc_warn(x->env.warner, "The setting " SC_STR_FMT " does not act on " SC_CATALOG_NAME " in a running application; give it at the start.", SC_STR_ARG(key));
        SC_TRY(sc_conf_set(&x->s->conf, key, value, "SET"));
        if (!sc_conf_acts_in_jvm(&x->s->conf, key))
            sc_conf_warn_ignored(x->env.warner, key, value);
    }
    return row(x, name, value);
}

struct sc_error *sc_run_set(struct sc_run *x, const struct sc_ast_statement *s) {
    if (s->set.mode == SC_SET_VERBOSE) return verbose(x);
    if (s->set.mode == SC_SET_PUT && sc_str_ieqc(s->set.key, "path")) return sc_run_set_path(x, s->set.value);
    SC_TRY(sc_run_columns(x, (const char *const[]){"key", "value", NULL}));
    if (s->set.mode == SC_SET_LIST) return list(x);
    if (s->set.mode == SC_SET_PUT) return put(x, s->set.key, s->set.value);
    const char *v;
    SC_TRY(value_of(x->a, &x->s->conf, sc_conf_current_key(&x->s->conf, own_key(s->set.key)), &v));
    return row(x, s->set.key, sc_str_c(v ? v : UNDEFINED));
}

struct sc_error *sc_run_reset(struct sc_run *x, const struct sc_ast_statement *s) {
    if (s->reset.key.n)
        return sc_session_unset(x->s, s->reset.key);
    /* The values are not freed: a statement of another thread may still use them (sharing.h). */
    for (uint32_t i = 0; i < x->s->conf.values.n; i++)
        sc_conf_unset(&x->s->conf, x->s->conf.values.entries[i].key);
    return NULL;
}

/* ---- by key, for sharing.h ---- */

struct sc_error *sc_session_set(struct sc_session *s, struct sc_str key, struct sc_str value) {
    struct sc_run x;
    struct sc_result *r = sc_result_new(s, NULL);
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, SC_STR(""), &x);
    if (!e) {
        x.env.vars = NULL;
        e = put(&x, key, value);
        sc_run_end(&x, e);
    }
    sc_result_free(r);
    return e;
}

struct sc_error *sc_session_unset(struct sc_session *s, struct sc_str key) {
    SC_TRY(check_changeable(key, rejects_core_keys(&(struct sc_run){.s = s})));
    sc_conf_unset(&s->conf, sc_conf_current_key(&s->conf, key));
    return NULL;
}

bool sc_setting_is_modifiable(struct sc_str key) {
    struct sc_error *e = check_changeable(key, true);
    bool modifiable = !e && sc_conf_find_documented(key) && !sc_str_eqc(key, "spark.master") && !sc_str_eqc(key, "spark.app.name");
    sc_error_free(e);
    return modifiable;
}

/* All of it, since a client cannot use a value with asterisks in it. */
static bool is_withheld(const struct sc_session *s, struct sc_str key, const char *value) {
    struct sc_arena a = {0};
    const bool is_secret = *value && (is_secret_key(&a, s, key) || sc_has_secret(key, sc_str_c(value)));
    sc_arena_free(&a);
    return is_secret;
}

const char *sc_session_explicit_setting(const struct sc_session *s, struct sc_str key, bool is_shared) {
    key = sc_conf_current_key(&s->conf, key);
    for (const struct sc_conf *c = &s->conf; c; c = c->below) {
        const char *value = sc_map_get(&c->values, key);
        if (value)
            return is_shared && c != &s->conf && is_withheld(s, key, value) ? SC_REDACTED : value;
    }
    return NULL;
}

struct sc_error *sc_session_setting_keys(struct sc_session *s, struct sc_arena *a, const struct sc_str **ret,
                                         size_t *ret_n) {
    key_list keys = {0};
    SC_TRY(set_keys(&(struct sc_run){.s = s, .a = a}, &keys));
    *ret = keys.v;
    *ret_n = keys.n;
    return NULL;
}

struct sc_error *sc_session_default_setting(struct sc_arena *a, struct sc_str key, const char **ret) {
    return value_of(a, NULL, key, ret);
}
