#include "spark3.h"

#include "base/compat/spark_version.h"

#include <stdio.h>

static const struct {
    const char *key, *value;
} defaults[] = {
#define SC_SPARK3(key, value) {key, value},
#include "spark3.def"
#undef SC_SPARK3
};

#define PREFIX "spark.sql."
#define LEGACY_PREFIX PREFIX "legacy."

/* Spark 3.5 also takes these with LEGACY_PREFIX. */
static const char *const renamed[] = {
    "spark.sql.avro.datetimeRebaseModeInRead",    "spark.sql.avro.datetimeRebaseModeInWrite",
    "spark.sql.parquet.datetimeRebaseModeInRead", "spark.sql.parquet.datetimeRebaseModeInWrite",
    "spark.sql.parquet.int96RebaseModeInRead",    "spark.sql.parquet.int96RebaseModeInWrite",
};

bool sc_conf_is_spark3(const struct sc_conf *c) {
    const char *version = sc_conf_explicit(c, SC_SPARK_VERSION_KEY);
    return version && !strncmp(version, "3.5", 3) && (!version[3] || version[3] == '.');
}

const char *sc_conf_spark_version(const struct sc_conf *c) {
    if (!sc_conf_is_spark3(c))
        return SC_SPARK_VERSION;
    const char *version = sc_conf_explicit(c, SC_SPARK_VERSION_KEY);
    return version[3] ? version : "3.5.0";
}

struct sc_str sc_conf_current_key(const struct sc_conf *c, struct sc_str key) {
    if (!sc_str_starts(key, SC_STR(LEGACY_PREFIX)) || !sc_conf_is_spark3(c))
        return key;
    const struct sc_str name = sc_str_sub(key, strlen(LEGACY_PREFIX), key.n);
    for (size_t i = 0; i < SC_COUNTOF(renamed); i++)
        if (sc_str_eqc(name, renamed[i] + strlen(PREFIX)))
            return sc_str_c(renamed[i]);
    return key;
}

static struct sc_error *set_if_missing(struct sc_conf *c, const char *key, const char *value) {
    if (!value || sc_conf_explicit(c, key))
        return NULL;
    return sc_conf_set(c, sc_str_c(key), sc_str_c(value), SC_SPARK_VERSION_KEY);
}

struct sc_error *sc_conf_apply_spark_version(struct sc_conf *c) {
    const char *version = sc_conf_explicit(c, SC_SPARK_VERSION_KEY);
    if (!version || !strcmp(version, "4"))
        return NULL;
    if (!sc_conf_is_spark3(c))
        return SC_ERR(CONFIG_INVALID, {"confValue", version}, {"confName", SC_SPARK_VERSION_KEY},
                      {"source", "configuration"}, {"reason", "expected 4, 3.5 or a release such as 3.5.6"});
    for (size_t i = 0; i < SC_COUNTOF(renamed); i++) {
        char older[128];
        snprintf(older, sizeof older, LEGACY_PREFIX "%s", renamed[i] + strlen(PREFIX));
        SC_TRY(set_if_missing(c, renamed[i], sc_conf_explicit(c, older)));
        sc_conf_unset(c, sc_str_c(older));
    }
    for (size_t i = 0; i < SC_COUNTOF(defaults); i++)
        SC_TRY(set_if_missing(c, defaults[i].key, defaults[i].value));
    return NULL;
}
