#include "metastore.h"

#include "glue/glue.h"
#include "hive/hive.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/table_names.h"
#include "trial.h"

#define GLUE_FACTORY "com.amazonaws.glue.catalog.metastore.AWSGlueDataCatalogHiveClientFactory"
#define DATABASE_URL "javax.jdo.option.ConnectionURL"
#define REASON_BYTES 600u

/* ---- settings ---- */

const char *sc_metastore_setting(const struct sc_conf *conf, const char *key) {
    const char *value = sc_conf_explicit(conf, key);
    if (!value)
        value = sc_conf_explicit(conf, SC_F("spark.%s", key));
    if (!value)
        value = sc_conf_explicit(conf, SC_F(SC_HADOOP_PREFIX "%s", key));
    return sc_str_trim(sc_str_c(value)).n ? value : NULL;
}

static const char *option_of(const struct sc_metastore_env *env, const char *key) {
    for (uint32_t i = 0; key && i < env->n_options; i++)
        if (sc_str_eqc(env->options[i].key, key) && env->options[i].value.n)
            return env->options[i].value.p; /* those of settings are NUL-terminated */
    return NULL;
}

const char *sc_metastore_option(const struct sc_metastore *m, const char *option, const char *key) {
    const char *value = option_of(&m->env, option);
    if (!value && key)
        value = option_of(&m->env, SC_F("hadoop.%s", key));
    return value || !key ? value : sc_metastore_setting(m->env.conf, key);
}

/* An embedded Derby database is Spark's own local catalog, for which the warehouse's stands. */
struct sc_error *sc_metastore_kind_of(const struct sc_conf *conf, enum sc_metastore_kind *ret) {
    const struct sc_str factory = sc_str_trim(sc_str_c(sc_metastore_setting(conf, SC_METASTORE_FACTORY)));
    const struct sc_str database = sc_str_trim(sc_str_c(sc_metastore_setting(conf, DATABASE_URL)));
    const bool is_embedded =
        sc_str_starts(database, SC_STR("jdbc:derby:")) && !sc_str_starts(database, SC_STR("jdbc:derby://"));
    *ret = sc_str_eqc(factory, GLUE_FACTORY)               ? SC_METASTORE_GLUE
           : sc_metastore_setting(conf, SC_METASTORE_URIS) ? SC_METASTORE_HIVE
                                                           : SC_METASTORE_NONE;
    if (factory.n && *ret != SC_METASTORE_GLUE && !sc_str_ends(factory, SC_STR(".SessionHiveMetaStoreClientFactory")))
        return SC_ERR(
            UNSUPPORTED_FEATURE,
            {"feature", SC_F("the metastore client " SC_STR_FMT " (" SC_METASTORE_FACTORY ")", SC_STR_ARG(factory))});
    if (*ret == SC_METASTORE_NONE && database.n && !is_embedded)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a metastore's database without its server (" DATABASE_URL
                                                       "); start the server, and set " SC_METASTORE_URIS});
    return NULL;
}

struct sc_error *sc_metastore_open(enum sc_metastore_kind kind, const struct sc_metastore_env *env,
                                   struct sc_metastore *ret) {
    *ret = (struct sc_metastore){.kind = kind, .env = *env};
    SC_TRY(kind == SC_METASTORE_GLUE ? sc_glue_open(ret) : sc_hive_open(ret));
    return sc_trial_directory(env->storage) ? sc_metastore_wrap_in_trial(ret) : NULL;
}

/* ---- errors ---- */

const char *sc_metastore_table_name(const struct sc_metastore *m, struct sc_str database, struct sc_str table) {
    const struct sc_str parts[] = {m->env.catalog, database, table};
    return sc_name_join(m->env.a, (struct sc_name_parts){parts, table.n ? 3 : 2}, true).p;
}

const char *sc_metastore_action(const struct sc_metastore *m, const char *verb, struct sc_str database,
                                struct sc_str table) {
    const char *name = sc_metastore_table_name(m, database, table);
    return name ? sc_arena_printf(m->env.a, "%s %s", verb, name) : NULL;
}

struct sc_error *sc_metastore_error(const struct sc_metastore *m, enum sc_error_class cls, struct sc_str database,
                                    struct sc_str table) {
    const struct sc_param name = {table.n ? "relationName" : "schemaName", sc_metastore_table_name(m, database, table)};
    return sc_error_new(cls, &name, 1);
}

struct sc_error *sc_metastore_conflict(const struct sc_metastore *m, const struct sc_metastore_table *t) {
    return SC_ERR(WRITE_CONFLICT, {"table", sc_metastore_table_name(m, t->database, t->name)},
                  {"reason", "its definition was changed in the metastore"});
}

static void drop_period(char *text) {
    size_t n = strlen(text);
    while (n && (text[n - 1] == '.' || text[n - 1] == ' '))
        text[--n] = 0;
}

struct sc_error *sc_metastore_refused(const struct sc_metastore *m, const char *action, struct sc_str reason) {
    const char *line_end = reason.n ? memchr(reason.p, '\n', reason.n) : NULL; /* a stack trace follows */
    char *text = sc_redact_copy(m->env.a, line_end ? sc_str_sub(reason, 0, (size_t)(line_end - reason.p)) : reason,
                                REASON_BYTES);
    SC_TRY_ALLOC(text);
    drop_period(text);
    return SC_ERR(METASTORE_REFUSED, {"action", action}, {"metastore", m->name},
                  {"reason", *text ? text : "it gives no reason; see its log"});
}

struct sc_error *sc_metastore_failed(const struct sc_metastore *m, const char *action, bool is_uncertain,
                                     struct sc_error *cause) {
    char message[REASON_BYTES];
    if (cause->fixed && !is_uncertain)
        return cause;
    if (is_uncertain)
        return sc_error_because(
            SC_ERR(STORAGE_OUTCOME_UNKNOWN, {"path", SC_F("the change (%s) to %s", action, m->name)}), cause);
    if (sc_cancelled(m->env.cancel))
        return cause;
    const char *reason = sc_error_param(cause, SC_STR("reason"));
    if (reason)
        (void)snprintf(message, sizeof message, "%s", reason);
    else
        sc_error_message(cause, message, sizeof message);
    drop_period(message);
    sc_error_free(cause);
    return SC_ERR(METASTORE_UNAVAILABLE, {"action", action}, {"metastore", m->name}, {"reason", message});
}
