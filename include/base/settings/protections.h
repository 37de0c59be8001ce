/* The table of protections.def. Pure; any thread. */
#ifndef SC_BASE_PROTECTIONS_H
#define SC_BASE_PROTECTIONS_H

#include "base/error.h"

/* What a refused setting stops. */
enum sc_protection_scope {
    SC_PROTECTS_NOTHING,
    SC_PROTECTS_APPLICATION, /* its start, and SET */
    SC_PROTECTS_PARQUET,     /* writing such files */
    SC_PROTECTS_ORC,
    SC_PROTECTS_DELTA,   /* changing a table on S3 */
    SC_PROTECTS_ICEBERG, /* using the catalog that has the option */
    SC_PROTECTS_METASTORE,
    SC_PROTECTS_S3A, /* using the store */
    SC_PROTECTS_EMRFS,
    SC_PROTECTS_AZURE,
    SC_PROTECTS_GCS,
    SC_PROTECTS_GCS_IDENTITY, /* the same, unless fs.gs.auth.type is set */
    SC_PROTECTS_POSTGRESQL,   /* connecting with the property */
    SC_PROTECTS_MYSQL,
    SC_PROTECTS_WEB_UI, /* the start of that server */
    SC_PROTECTS_SUBMISSION_API,
    SC_PROTECTS_CONNECT,
    SC_PROTECTS_KUBERNETES, /* submitting a driver */
};

struct sc_protection {
    enum sc_protection_scope scope;
    const char *key, *harmless, *words, *what;
};

/* The rows that are refused; the last has no key. */
static inline const struct sc_protection *sc_protections(void) {
    static const struct sc_protection rows[] = {
#define SC_REFUSED(scope, key, harmless, what) {SC_PROTECTS_##scope, key, harmless, NULL, what},
#define SC_REFUSED_IF(scope, key, words, what) {SC_PROTECTS_##scope, key, NULL, words, what},
#include "protections.def"
        {0}};
    return rows;
}

/* The row for this key; NULL if there is none. */
static inline const struct sc_protection *sc_protection_find(enum sc_protection_scope scope, struct sc_str key) {
    for (const struct sc_protection *p = sc_protections(); p->key; p++) {
        const size_t n = p->scope == scope ? strcspn(p->key, "*") : 0;
        if (n && sc_str_ieq(p->key[n] ? sc_str_sub(key, 0, n) : key, (struct sc_str){p->key, n}))
            return p;
    }
    return NULL;
}

static inline bool sc_protection_is_asked(const struct sc_protection *p, struct sc_str value) {
    value = sc_str_trim(value);
    for (const char *word = p->words; word && *word;) {
        const size_t n = strcspn(word, " ");
        for (size_t at = 0; at + n <= value.n; at++)
            if (sc_str_ieq(sc_str_sub(value, at, at + n), (struct sc_str){word, n}))
                return true;
        word += n + (word[n] == ' ');
    }
    const size_t n = p->harmless ? strlen(p->harmless) : SIZE_MAX;
    return !p->words && value.n && (value.n < n || !sc_str_ieqc(sc_str_sub(value, value.n - n, value.n), p->harmless));
}

/* UNSUPPORTED_FEATURE if it is refused. `kind` is what the key is to the user: "the table property". The value is not
 * shown, since it may be a key. */
static inline struct sc_error *sc_protection_check(enum sc_protection_scope scope, struct sc_str key,
                                                   struct sc_str value, const char *kind) {
    const struct sc_protection *p = sc_protection_find(scope, key);
    char text[512];
    if (!p || !sc_protection_is_asked(p, value))
        return NULL;
    sc_fmt_into(text, sizeof text, "%s, which %.*s asks for. To go on without that, remove %s, or make it empty",
                p->what, (int)SC_MIN(key.n, (size_t)150), key.p, kind);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", text});
}

#endif
