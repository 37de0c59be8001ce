#include "conf.h"
#include "flag.h"

#define MIB ((int64_t)1 << 20)

static const struct sc_conf_info registry[] = {
#define SC_CONF(id, key, type, default_value, since, effect, doc) {key, SC_CONF_##type, SC_CONF_##effect, default_value, since, doc},
#include "keys.def"
#undef SC_CONF
};

enum row {
#define SC_CONF(id, ...) ROW_##id,
#include "keys.def"
#undef SC_CONF
    N_ROWS
};

#define DOC_ACTS(doc) doc
#define DOC_NO_MEANING(doc) "Has no meaning here: it tunes a part of Spark's engine that sparkc does not have."
#define DOC_NOT_IMPLEMENTED(doc) "Not implemented: sparkc ignores this setting, with a warning."
static const struct sc_conf_info sparks[] = {
#define SC_SPARKS(key, type, default_value, since, effect, doc) {key, SC_CONF_##type, SC_CONF_##effect, default_value, since, DOC_##effect(doc)},
#include "sparks.def"
#undef SC_SPARKS
};

static const struct limit {
    enum row key;
    int64_t least, most;
} limits[] = {
#define SC_LIMIT(id, least, most) {ROW_##id, least, most},
#include "limits.def"
#undef SC_LIMIT
};

const struct sc_conf_info *sc_conf_info(enum sc_conf_key k) {
    switch ((int)k) {
#define SC_CONF(id, ...) case SC_K_##id: return &registry[ROW_##id];
#include "keys.def"
#undef SC_CONF
    default: return NULL;
    }
}

const struct sc_conf_info *sc_conf_at(uint32_t i) {
    return i < N_ROWS ? &registry[i] : i - N_ROWS < SC_COUNTOF(sparks) ? &sparks[i - N_ROWS] : NULL;
}

const struct sc_conf_info *sc_conf_find(struct sc_str key) {
    const struct sc_conf_info *i = NULL;
    for (uint32_t k = 0; (i = sc_conf_at(k)) && !sc_str_eqc(key, i->key); k++) {}
    return i;
}

const struct sc_conf_info *sc_conf_find_registered(struct sc_str key) {
    for (size_t k = 0; k < N_ROWS; k++)
        if (sc_str_eqc(key, registry[k].key)) return &registry[k];
    return NULL;
}

static bool parse_bool(struct sc_str s, bool *ret) {
    s = sc_str_trim(s);
    *ret = sc_str_ieqc(s, "true");
    return *ret || sc_str_ieqc(s, "false");
}

bool sc_conf_flag(const struct sc_conf *c, const char *key, bool otherwise) {
    const char *value = c ? sc_conf_get(c, key) : NULL;
    bool on;
    return value && parse_bool(sc_str_c(value), &on) ? on : otherwise;
}

static bool parse_double(struct sc_str s, double *ret) {
    char text[64], *end;
    s = sc_str_trim(s);
    if (!s.n || s.n >= sizeof text) return false;
    memcpy(text, s.p, s.n);
    text[s.n] = 0;
    *ret = strtod(text, &end);
    return *end == 0;
}

/* A whole number in the key's unit; false when the text is none. */
static bool parse_int(uint8_t type, struct sc_str s, int64_t *ret) {
    switch (type) {
    case SC_CONF_BYTES: return sc_parse_bytes(s, 1, ret);
    case SC_CONF_MIB: return sc_parse_bytes(s, MIB, ret);
    case SC_CONF_MS: return sc_parse_ms(s, 1, ret);
    case SC_CONF_SEC: return sc_parse_ms(s, 1000, ret);
    default: break;
    }
    int64_t v = 0;
    s = sc_str_trim(s);
    bool minus = s.n && s.p[0] == '-';
    if (s.n == minus) return false;
    for (size_t i = minus; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '9') return false;
        v = v * 10 + (s.p[i] - '0');
        if (v > INT32_MAX) return false;
    }
    *ret = minus ? -v : v;
    return true;
}

/* NULL when the value is right, else why it is not: in `buf` when it has the right type and is too small or too large. */
static const char *check(const struct sc_conf_info *info, struct sc_str value, char *buf, size_t cap) {
    static const char *const wanted[] = {
        [SC_CONF_BOOL] = "it must be true or false",
        [SC_CONF_INT] = "it must be an integer",
        [SC_CONF_DOUBLE] = "it must be a number",
        [SC_CONF_BYTES] = "it must be a size such as 512m, 4g or 65536",
        [SC_CONF_MIB] = "it must be a size such as 512m or 4g",
        [SC_CONF_MS] = "it must be a duration such as 500ms, 30s or 5min",
        [SC_CONF_SEC] = "it must be a duration such as 500ms, 30s or 5min",
    };
    uint8_t type = info->type;
    bool b;
    double d;
    int64_t i;
    if (type == SC_CONF_STRING) return NULL;
    if (type == SC_CONF_BOOL) return parse_bool(value, &b) ? NULL : wanted[type];
    if (type == SC_CONF_DOUBLE) return parse_double(value, &d) ? NULL : wanted[type];
    if (!parse_int(type, value, &i)) return wanted[type];
    for (size_t l = 0; l < SC_COUNTOF(limits); l++) {
        if (&registry[limits[l].key] != info || (i >= limits[l].least && i <= limits[l].most)) continue;
        const char *unit = type == SC_CONF_INT ? "" : type == SC_CONF_BYTES || type == SC_CONF_MIB ? " bytes" : " ms";
        if (limits[l].most == INT64_MAX) return sc_fmt_into(buf, cap, "it must be at least %" PRId64 "%s", limits[l].least, unit);
        return sc_fmt_into(buf, cap, "it must be from %" PRId64 " to %" PRId64 "%s", limits[l].least, limits[l].most, unit);
    }
    return NULL;
}

void sc_conf_free(struct sc_conf *c) {
    sc_arena_free(&c->mem);
    *c = (struct sc_conf){0};
}

struct sc_error *sc_conf_set(struct sc_conf *c, struct sc_str key, struct sc_str value, const char *source) {
    char why[128];
    const struct sc_conf_info *info = sc_conf_find(key);
    const char *reason = !key.n ? "the key is empty" : !info ? NULL : check(info, value, why, sizeof why);
    if (reason) {
        const struct sc_param params[] = {{"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(value))}, {"confName", SC_F(SC_STR_FMT, SC_STR_ARG(key))}, {"source", source}, {"reason", reason}};
        return sc_error_new(!key.n ? SC_E_CONFIG_INVALID : reason == why ? SC_E_CONFIG_LIMIT : SC_E_CONFIG_TYPE, params, SC_COUNTOF(params));
    }
    char *copy = sc_arena_strndup(&c->mem, value.p, value.n);
    if (!copy || !sc_map_put(&c->mem, &c->values, key, copy)) return sc_error_no_memory();
    return NULL;
}

void sc_conf_unset(struct sc_conf *c, struct sc_str key) { sc_map_remove(&c->values, key); }

static const char *get(const struct sc_conf *c, struct sc_str key) {
    for (; c; c = c->below) {
        const char *v = sc_map_get(&c->values, key);
        if (v) return v;
    }
    return NULL;
}

const char *sc_conf_explicit(const struct sc_conf *c, const char *key) { return get(c, sc_str_c(key)); }

const char *sc_conf_get(const struct sc_conf *c, const char *key) {
    const char *v = get(c, sc_str_c(key));
    if (v) return v;
    const struct sc_conf_info *info = sc_conf_find_registered(sc_str_c(key));
    return info ? info->default_value : NULL;
}

int64_t sc_conf_size(const struct sc_conf *c, const char *key, int64_t otherwise) {
    const char *value = get(c, sc_str_c(key));
    int64_t n;
    return value && sc_parse_bytes(sc_str_c(value), 1, &n) ? n : otherwise;
}

double sc_conf_real(const struct sc_conf *c, const char *key, double otherwise) {
    const char *value = get(c, sc_str_c(key));
    double x;
    return value && parse_double(sc_str_c(value), &x) ? x : otherwise;
}

const char *sc_conf_shown(const struct sc_conf *c, struct sc_str key) {
    const char *v = get(c, key);
    const struct sc_conf_info *i = v ? NULL : sc_conf_find(key);
    return i ? i->default_value : v;
}

const char *sc_conf_str(const struct sc_conf *c, enum sc_conf_key k) {
    const struct sc_conf_info *info = sc_conf_info(k);
    const char *v = get(c, sc_str_c(info->key));
    return v ? v : info->default_value;
}

bool sc_conf_bool(const struct sc_conf *c, enum sc_conf_key k) {
    bool b = false;
    return parse_bool(sc_str_c(sc_conf_str(c, k)), &b) && b;
}

int64_t sc_conf_int(const struct sc_conf *c, enum sc_conf_key k) {
    int64_t i = 0;
    return parse_int(sc_conf_info(k)->type, sc_str_c(sc_conf_str(c, k)), &i) ? i : 0;
}

double sc_conf_double(const struct sc_conf *c, enum sc_conf_key k) {
    double d = 0;
    return parse_double(sc_str_c(sc_conf_str(c, k)), &d) ? d : 0;
}
