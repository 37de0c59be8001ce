#include "ignored.h"

#include "java.h"
#include "catalogs.h"
#include "packages.h"
#include "security/protections.h"
#include "security/uses.h"
#include "storage.h"

#define KEY_BYTES_MAX 128u /* longer keys are not checked for misspellings */
#define EDITS_MAX 2u
#define FAR (EDITS_MAX + 1)

/* The keys that sc_conf_find does not know. A trailing * matches any suffix. */
static const struct sc_conf_info others[] = {
#define SC_UNREGISTERED(name, value, how, text) {.key = (name), .effect = SC_CONF_##how, .default_value = (value)},
#define SC_UNSUPPORTED(name, value, how, text) \
    {.key = (name), .effect = SC_CONF_##how, .default_value = (value), .doc = (text)},
#include "managers/kubernetes.def"
#include "managers/mesos.def"
#include "managers/standalone.def"
#include "managers/yarn.def"
#include "unregistered.def"
#include "unsupported.def"
#undef SC_UNREGISTERED
#undef SC_UNSUPPORTED
};

static bool is_pattern(const struct sc_conf_info *info) {
    return info->key[strlen(info->key) - 1] == '*';
}

static const struct sc_conf_info *find_other(struct sc_str key) {
    for (size_t i = 0; i < SC_COUNTOF(others); i++)
        if (sc_str_eqc(key, others[i].key))
            return &others[i];
    return NULL;
}

const struct sc_conf_info *sc_conf_find_documented(struct sc_str key) {
    const struct sc_conf_info *info = sc_conf_find(key);
    return info || !sc_str_starts(key, SC_STR("spark.sql.")) ? info : find_other(key);
}

/* The longest pattern that matches. */
static const struct sc_conf_info *find_pattern(struct sc_str key) {
    const struct sc_conf_info *best = NULL;
    for (size_t i = 0; i < SC_COUNTOF(others); i++) {
        struct sc_str prefix = {others[i].key, strlen(others[i].key) - 1};
        if (is_pattern(&others[i]) && sc_str_starts(key, prefix) && (!best || strlen(best->key) <= prefix.n))
            best = &others[i];
    }
    return best;
}

/* ---- Hadoop's keys ---- */

static bool matches_hadoop_key(struct sc_str key) {
    static const struct sc_conf_info known[] = {
#define SC_HADOOP(name, how) {.key = (name), .effect = SC_CONF_##how},
#include "hadoop.def"
#undef SC_HADOOP
    };
    for (const struct sc_conf_info *k = known; k < known + SC_COUNTOF(known); k++)
        if (is_pattern(k) ? sc_str_starts(key, (struct sc_str){k->key, strlen(k->key) - 1}) : sc_str_eqc(key, k->key))
            return true;
    return false;
}

/* A bucket's name may have dots, so each one may end it. */
static bool is_known_hadoop_key(struct sc_str key) {
    const struct sc_str per_bucket = SC_STR("fs.s3a.bucket.");
    for (size_t i = per_bucket.n; sc_str_starts(key, per_bucket) && i < SC_MIN(key.n, (size_t)KEY_BYTES_MAX); i++)
        if (key.p[i] == '.' &&
            matches_hadoop_key(sc_str_c(SC_F("fs.s3a" SC_STR_FMT, SC_STR_ARG(sc_str_sub(key, i, key.n))))))
            return true;
    return matches_hadoop_key(key);
}

/* ---- misspellings ---- */

/* Levenshtein distance, ignoring case; FAR or more for strings that are further apart than EDITS_MAX. */
static size_t edit_distance(struct sc_str a, struct sc_str b) {
    size_t row[KEY_BYTES_MAX + 1];
    if (b.n > KEY_BYTES_MAX || a.n > b.n + EDITS_MAX || b.n > a.n + EDITS_MAX)
        return FAR;
    for (size_t k = 0; k <= b.n; k++)
        row[k] = k;
    for (size_t i = 0; i < a.n; i++) {
        size_t diagonal = row[0]++;
        for (size_t k = 1; k <= b.n; k++) {
            size_t replaced = diagonal + (sc_lower(a.p[i]) != sc_lower(b.p[k - 1]));
            size_t shifted = SC_MIN(row[k], row[k - 1]) + 1;
            diagonal = row[k];
            row[k] = SC_MIN(replaced, shifted);
        }
    }
    return row[b.n];
}

/* Is `key` the known key without one of its inner parts or without ".enabled", as spark.sql.timeZone is? */
static bool lacks_one_part(struct sc_str key, struct sc_str known) {
    if (key.n >= known.n)
        return false;
    size_t missing = known.n - key.n;
    for (size_t at = 0; at <= key.n; at++) {
        if (known.p[at] != '.' || memchr(known.p + at + 1, '.', missing - 1))
            continue;
        struct sc_str rest = sc_str_sub(known, at + missing, known.n);
        bool is_part = rest.n ? rest.p[0] == '.' : sc_str_eqc(sc_str_sub(known, at, known.n), ".enabled");
        if (is_part && !memcmp(key.p, known.p, at) && sc_str_eq(sc_str_sub(key, at, key.n), rest))
            return true;
    }
    return false;
}

struct nearest {
    const char *key;
    size_t distance;
};

static void consider(struct nearest *best, struct sc_str key, const struct sc_conf_info *known) {
    struct sc_str name = sc_str_c(known->key);
    if (is_pattern(known))
        return;
    size_t distance = known->effect == SC_CONF_ACTS && lacks_one_part(key, name) ? EDITS_MAX : edit_distance(key, name);
    if (distance < best->distance)
        *best = (struct nearest){known->key, distance};
}

/* The known key that an unknown one was probably meant to be, or NULL. */
static const char *intended_key(struct sc_str key) {
    struct nearest best = {NULL, FAR};
    for (uint32_t i = 0; sc_conf_at(i); i++)
        consider(&best, key, sc_conf_at(i));
    for (size_t i = 0; i < SC_COUNTOF(others); i++)
        consider(&best, key, &others[i]);
    return best.key;
}

/* ---- defaults ---- */

static bool parse_quantity(uint8_t type, struct sc_str text, int64_t *ret) {
    switch (type) {
    case SC_CONF_BYTES:
        return sc_parse_bytes(text, 1, ret);
    case SC_CONF_MIB:
        return sc_parse_bytes(text, (int64_t)1 << 20, ret);
    case SC_CONF_MS:
        return sc_parse_ms(text, 1, ret);
    case SC_CONF_SEC:
        return sc_parse_ms(text, 1000, ret);
    default:
        return false;
    }
}

static bool is_default(const struct sc_conf_info *info, struct sc_str value) {
    struct sc_str usual = sc_str_c(info->default_value ? info->default_value : "");
    int64_t given = 0;
    int64_t expected = 0;
    if (parse_quantity(info->type, value, &given) && parse_quantity(info->type, usual, &expected))
        return given == expected;
    return sc_str_ieq(sc_str_trim(value), usual);
}

/* The error comes where the setting would act, which may be much later. */
static bool warn_of_protection(const struct sc_warner *w, struct sc_str key, struct sc_str value) {
    static const struct {
        enum sc_protection_scope scope;
        const char *prefix, *refused;
    } places[] = {{SC_PROTECTS_APPLICATION, "", "the application"},
                  {SC_PROTECTS_WEB_UI, "", "the web UI"},
                  {SC_PROTECTS_SUBMISSION_API, "", "a master's submission API"},
                  {SC_PROTECTS_KUBERNETES, "", "cluster deploy mode on Kubernetes"},
                  {SC_PROTECTS_CONNECT, "", "a shared Spark Connect server"},
                  {SC_PROTECTS_PARQUET, SC_HADOOP_PREFIX, "writing Parquet"},
                  {SC_PROTECTS_ORC, SC_HADOOP_PREFIX, "writing ORC"},
                  {SC_PROTECTS_ICEBERG, SC_CATALOG_PREFIX, "the catalog"}};
    if (sc_setting_decides(key, value)) {
        sc_warn(w, "The setting " SC_STR_FMT " is not implemented, so the statements that it would affect are refused.",
                SC_STR_ARG(key));
        return true;
    }
    for (size_t i = 0; i < SC_COUNTOF(places); i++) {
        const struct sc_str prefix = sc_str_c(places[i].prefix);
        struct sc_str name = sc_str_sub(key, sc_str_starts(key, prefix) ? prefix.n : 0, key.n);
        if (places[i].scope == SC_PROTECTS_ICEBERG) {
            const char *dot = name.n < key.n ? memchr(name.p, '.', name.n) : NULL;
            name = sc_str_sub(name, dot ? (size_t)(dot + 1 - name.p) : name.n, name.n);
        }
        const struct sc_protection *p = sc_protection_find(places[i].scope, name);
        if (p && sc_protection_is_asked(p, value)) {
            sc_warn(w, "The setting " SC_STR_FMT " asks for %s, which is not supported, so %s is refused.",
                    SC_STR_ARG(key), p->what, places[i].refused);
            return true;
        }
    }
    return false;
}

void sc_conf_warn_ignored(const struct sc_warner *w, struct sc_str key, struct sc_str value) {
    if (!w || warn_of_protection(w, key, value) || sc_conf_only_enables_built_in(key, value) ||
        sc_is_known_catalog_setting(key, value) || sc_is_metastore_key(key))
        return;
    size_t prefix = sc_str_starts(key, SC_STR(SC_HADOOP_PREFIX)) ? strlen(SC_HADOOP_PREFIX) : 0;
    if ((prefix || sc_is_file_system_key(key)) && is_known_hadoop_key(sc_str_sub(key, prefix, key.n)))
        return;
    const struct sc_conf_info *registered = sc_conf_find(key);
    const struct sc_conf_info *info = registered ? registered : find_other(key);
    const char *intended = info ? NULL : intended_key(key);
    if (intended) {
        sc_warn(w, "The setting " SC_STR_FMT " is unknown and has no effect. Did you mean %s?", SC_STR_ARG(key),
                intended);
        return;
    }
    if (!info)
        info = find_pattern(sc_is_file_system_key(key) ? SC_STR(SC_HADOOP_PREFIX) : key);
    if (!info || info->effect != SC_CONF_NOT_IMPLEMENTED || is_default(info, value))
        return;
    const char *consequence = registered ? NULL : info->doc;
    sc_warn(w, "The setting " SC_STR_FMT " is not implemented and has no effect. %s%sRemove it to avoid this warning.",
            SC_STR_ARG(key), consequence ? consequence : "", consequence ? " " : "");
}

void sc_conf_warn_all_ignored(const struct sc_warner *w, const struct sc_conf *c) {
    for (const struct sc_conf *layer = c; layer; layer = layer->below) {
        for (uint32_t i = 0; i < layer->values.n; i++) {
            struct sc_str key = layer->values.entries[i].key;
            const char *value = layer->values.entries[i].value;
            if (value && value == sc_conf_shown(c, key) && !sc_conf_acts_in_jvm(c, key))
                sc_conf_warn_ignored(w, key, sc_str_c(value));
        }
    }
}
