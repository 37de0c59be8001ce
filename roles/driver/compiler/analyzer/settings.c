/* Views and functions mean what they meant when they were created: the settings of that time come with their text. */
#include "analyzer.h"
#include "roles/common/column/collation.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/conf/spark3.h"

/* "key=value", separated as schemas are (sc_path_next). */
static struct sc_error *read(struct sc_an *an, struct sc_str text, struct sc_conf *ret) {
    struct sc_str one;
    while (sc_path_next(&text, &one)) {
        const char *eq = one.n ? memchr(one.p, '=', one.n) : NULL;
        size_t n = eq ? (size_t)(eq - one.p) : one.n;
        char *value = eq ? sc_arena_strndup(an->a, eq + 1, one.n - n - 1) : NULL;
        if (eq && (!value || !sc_map_put(an->a, &ret->values, sc_str_sub(one, 0, n), value))) return sc_error_no_memory();
    }
    return NULL;
}

struct sc_lattice sc_an_lattice(struct sc_arena *a, const struct sc_conf *conf) {
    bool keep_fraction = sc_conf_flag(conf, "spark.sql.legacy.decimal.retainFractionDigitsOnTruncate", false);
    bool dates_as_strings = sc_conf_flag(conf, "spark.sql.legacy.typeCoercion.datetimeToString.enabled", false);
    return (struct sc_lattice){.a = a,
                               .ansi = sc_conf_bool(conf, SC_K_ANSI_ENABLED),
                               .precision_loss = sc_conf_bool(conf, SC_K_DECIMAL_PRECISION_LOSS),
                               .keep_fraction = keep_fraction,
                               .dates_as_strings = dates_as_strings,
                               .case_sensitive = sc_conf_bool(conf, SC_K_CASE_SENSITIVE)};
}

struct sc_error *sc_an_enter_settings(struct sc_an *an, struct sc_str settings, struct sc_an_mode *was) {
    *was = (struct sc_an_mode){an->env, an->types, an->zone, an->has_zone, an->n_seeds};
    if (!settings.n) return NULL;
    an->session_env = sc_an_session_env(an);
    struct sc_conf *conf = SC_NEW(an->a, struct sc_conf);
    struct sc_compile_env *env = SC_NEW(an->a, struct sc_compile_env);
    if (!conf || !env) return sc_error_no_memory();
    SC_TRY(read(an, settings, conf));
    const char *zone = sc_conf_str(conf, SC_K_TIME_ZONE);
    *env = *an->env;
    env->conf = conf;
    if (zone) env->time_zone = zone;
    const char *collation = sc_conf_get(conf, SC_COLLATION_SETTING);
    if (!collation || !sc_collation_find(sc_str_c(collation), &env->collation)) env->collation = 0;
    const char *cached = sc_conf_get(conf, SC_CACHED_SETTING);
    if (cached) {
        char *seed;
        env->now_us = strtoll(cached, &seed, 10);
        env->seed = strtoull(seed, NULL, 10);
        an->n_seeds = 0;
    }
    an->env = env;
    an->types = sc_an_lattice(an->a, conf);
    an->has_zone = false;
    return NULL;
}

struct sc_error *sc_an_enter_view_settings(struct sc_an *an, struct sc_str settings, struct sc_an_mode *was) {
    SC_TRY(sc_an_enter_settings(an, settings, was));
    const struct sc_compile_env *session = sc_an_session_env(an);
    if (!settings.n || !sc_conf_flag(session->conf, "spark.sql.legacy.useCurrentConfigsForView", false)) return NULL;
    struct sc_compile_env *env = SC_NEW(an->a, struct sc_compile_env);
    SC_TRY_ALLOC(env);
    *env = *an->env; /* the default collation stays the view's */
    env->conf = session->conf;
    env->time_zone = session->time_zone;
    an->env = env;
    an->types = sc_an_lattice(an->a, env->conf);
    return NULL;
}

void sc_an_leave_settings(struct sc_an *an, const struct sc_an_mode *was) {
    bool no_memory = an->types.no_memory;
    an->env = was->env;
    an->types = was->types;
    an->types.no_memory |= no_memory;
    an->n_seeds = SC_MAX(an->n_seeds, was->n_seeds);
    an->zone = was->zone;
    an->has_zone = was->has_zone;
}

const struct sc_compile_env *sc_an_session_env(const struct sc_an *an) {
    return an->session_env ? an->session_env : an->env;
}

/* Any of these may be, contain or spell a timestamp. */
static bool may_need_zone(const struct sc_type *t) {
    return t->id == SC_T_TIMESTAMP || t->id == SC_T_VARIANT || sc_type_is_string(t) || t->n_fields;
}

bool sc_an_depends_on_zone(const struct sc_expr *e) {
    bool is_comparison = e->kind == SC_X_CALL && sc_fn_info((enum sc_fn)e->fn)->typing == SC_TY_COMPARE;
    if (e->kind == SC_X_AGG || is_comparison) return false;
    bool needed = may_need_zone(e->type);
    for (uint32_t i = 0; i < e->n_args; i++) needed |= may_need_zone(e->args[i]->type);
    return needed;
}

static const char *own_zone(const struct sc_an *an, const struct sc_expr *e) {
    const char *zone = an->env->time_zone;
    const char *session_zone = sc_an_session_env(an)->time_zone;
    if (!zone || zone == session_zone || (session_zone && !strcmp(zone, session_zone))) return NULL;
    return sc_an_depends_on_zone(e) ? zone : NULL;
}

/* Does a setting select the older behaviour of this function's kernel? */
static bool is_legacy_call(const struct sc_an *an, enum sc_fn fn) {
    switch (fn) {
    case SC_F_STDDEV_SAMP:
    case SC_F_VAR_SAMP:
    case SC_F_COVAR_SAMP:
    case SC_F_CORR:
    case SC_F_SKEWNESS:
    case SC_F_KURTOSIS: return sc_an_setting(an, "spark.sql.legacy.statisticalAggregate", false);
    case SC_F_HASH:
    case SC_F_XXHASH64: return sc_an_setting(an, "spark.sql.legacy.allowHashOnMapType", false);
    case SC_F_EXISTS: return !sc_an_setting(an, "spark.sql.legacy.followThreeValuedLogicInArrayExists", true);
    case SC_F_ARRAY_SORT: return sc_an_setting(an, "spark.sql.legacy.allowNullComparisonResultInArraySort", false);
    case SC_F_PERCENTILE_DISC: return sc_an_setting(an, "spark.sql.legacy.percentileDiscCalculation", false);
    case SC_F_SPLIT: return sc_an_setting(an, "spark.sql.legacy.truncateForEmptyRegexSplit", false);
    case SC_F_MAP:
    case SC_F_MAP_CONCAT:
    case SC_F_MAP_FROM_ARRAYS:
    case SC_F_MAP_FROM_ENTRIES:
    case SC_F_TRANSFORM_KEYS: return sc_an_setting(an, "spark.sql.legacy.disableMapKeyNormalization", false);
    case SC_F_COLLECT_SET: return sc_conf_is_spark3(an->env->conf);
    case SC_F_RAISE_ERROR: return sc_an_setting(an, "spark.sql.legacy.raiseErrorWithoutErrorClass", false);
    case SC_F_BASE64: return !sc_an_setting(an, "spark.sql.chunkBase64String.enabled", true);
    default: return false;
    }
}

void sc_an_bind_settings(const struct sc_an *an, struct sc_expr *e) {
    if (e->kind != SC_X_CAST) e->legacy = is_legacy_call(an, (enum sc_fn)e->fn);
    else if (e->args[0]->type->n_fields)
        e->legacy = sc_an_setting(an, "spark.sql.legacy.castComplexTypesToString.enabled", false);
    else if (e->args[0]->type->id == SC_T_TIMESTAMP && e->type->id >= SC_T_BYTE && e->type->id < SC_T_LONG)
        e->legacy = sc_conf_is_spark3(an->env->conf); /* there an overflow wraps around */
    e->zone = own_zone(an, e);
}
