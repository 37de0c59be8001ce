#include "forms.h"

#include "base/calendar.h"
#include "detected.h"
#include "numbers.h"
#include "print.h"
#include "roles/common/value/datetime/pattern_locale.h"
#include "roles/common/value/other_digits.h"
#include "roles/common/value/text.h"
#include "roles/common/value/value_text.h"

#define ISO_SECONDS "yyyy-MM-dd'T'HH:mm:ss[.SSS]"

struct sc_error *sc_option_bad(const struct sc_option *o, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid option " SC_STR_FMT " = '" SC_STR_FMT "'", SC_STR_ARG(o->key), SC_STR_ARG(o->value))}, {"reason", reason});
}

struct sc_error *sc_option_bool(const struct sc_option *o, bool *ret) {
    *ret = sc_str_ieqc(o->value, "true");
    return *ret || sc_str_ieqc(o->value, "false") ? NULL : sc_option_bad(o, "it must be true or false");
}

struct sc_error *sc_option_number(const struct sc_option *o, int64_t min, int64_t max, int64_t *ret) {
    return sc_forms_int(o->value, ret) && *ret >= min && *ret <= max ? NULL : sc_option_bad(o, SC_F("it must be an integer from %" PRId64 " to %" PRId64, min, max));
}

const struct sc_option *sc_option_find(const struct sc_option *o, uint32_t n, const char *key) {
    while (n--)
        if (sc_str_ieqc(o[n].key, key)) return &o[n];
    return NULL;
}

/* Any other word means PERMISSIVE, as in Spark. */
static uint8_t mode(struct sc_str s) { return sc_str_ieqc(s, "DROPMALFORMED") ? SC_DROPMALFORMED : sc_str_ieqc(s, "FAILFAST") ? SC_FAILFAST : SC_PERMISSIVE; }

static enum sc_pattern_policy policy_of(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n) {
    enum sc_pattern_policy p = env->policy;
    const struct sc_option *x = sc_option_find(o, n, SC_FORMS_POLICY);
    return x && sc_pattern_policy_of(x->value, &p) ? p : env->policy;
}

static bool holds(const struct sc_type *t, enum sc_type_id id) {
    bool yes = !t || t->id == id;
    for (uint32_t i = 0; t && i < t->n_fields && !yes; i++) yes = holds(t->fields[i].type, id);
    return yes;
}

/* Patterns of types that do not occur may be wrong. */
static struct sc_error *pattern(const struct sc_forms_env *env, const struct sc_forms *f, enum sc_type_id of, const struct sc_option *o, const char *usual,
                                const struct sc_pattern **ret) {
    if ((!o && !env->writing) || !holds(env->type, of)) return NULL;
    const struct sc_pattern_env p = {.zone = f->zone, .policy = env->policy, .ntz = of == SC_T_TIMESTAMP_NTZ};
    enum sc_pattern_use use = env->writing ? SC_PATTERN_FORMAT : SC_PATTERN_PARSE;
    SC_TRY(sc_pattern_open(env->a, o ? o->value : sc_str_c(usual), use, &p, ret));
    return f->locale.n ? sc_pattern_localize(env->a, f->locale, ret) : NULL;
}

static struct sc_error *read_locale(const struct sc_forms_env *env, struct sc_str tag, struct sc_forms *f) {
    if (sc_locale_is_default(tag))
        return NULL;
    f->locale = tag;
    if (env->writing) /* numbers are written alike in every locale */
        return NULL;
    struct sc_number_symbols *symbols = SC_NEW(env->a, struct sc_number_symbols);
    SC_TRY_ALLOC(symbols);
    f->numbers = symbols;
    return sc_locale_numbers(env->a, tag, symbols);
}

static bool is_iso_date_pattern(struct sc_str p) {
    static const char *const all[] = {"yyyy-MM-dd", "yyyy-M-d", "yyyy-M-dd", "yyyy-MM-d", "yyyy-MM", "yyyy-M", "yyyy"};
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (sc_str_eqc(p, all[i])) return true;
    return false;
}

struct sc_error *sc_forms_read(const struct sc_forms_env *given, const struct sc_option *o, uint32_t n, struct sc_forms *ret) {
    struct sc_forms_env with = *given;
    const struct sc_forms_env *env = &with;
    with.policy = policy_of(given, o, n);
    *ret = (struct sc_forms){.corrupt = SC_STR("_corrupt_record")};
    const struct sc_option *x = sc_option_find(o, n, "timeZone"), *stamp = sc_option_find(o, n, "timestampFormat"), *day = sc_option_find(o, n, "dateFormat");
    SC_TRY(sc_zone_load(env->a, x ? x->value : env->zone_name, &ret->zone));
    if ((x = sc_option_find(o, n, "mode"))) ret->mode = mode(x->value);
    if ((x = sc_option_find(o, n, "columnNameOfCorruptRecord"))) ret->corrupt = x->value;
    if ((x = sc_option_find(o, n, "locale")))
        SC_TRY(read_locale(env, x->value, ret));
    ret->keep_identifiers = env->detected.flags & SC_DETECTED_IDENTIFIERS;
    if ((x = sc_option_find(o, n, SC_PRINT_STYLE))) ret->binary = (uint8_t)sc_print_style(sc_arena_strndup(env->a, x->value.p, x->value.n));
    if ((x = sc_option_find(o, n, "singleVariantColumn"))) ret->variant = x->value;
    ret->infers_time = sc_option_is_on(o, n, SC_FORMS_TIME_TYPE);
    ret->infers_ntz = (x = sc_option_find(o, n, SC_FORMS_TIMESTAMP_TYPE)) && sc_str_ieqc(x->value, "TIMESTAMP_NTZ");
    ret->has_iso_dates = !day || is_iso_date_pattern(day->value);
    ret->fallback = ret->is_legacy = env->policy == SC_PATTERN_LEGACY;
    if ((x = sc_option_find(o, n, "enableDateTimeParsingFallback"))) SC_TRY(sc_option_bool(x, &ret->fallback));
    ret->refuses_fallback = x && !ret->fallback;
    SC_TRY(pattern(env, ret, SC_T_DATE, day, "yyyy-MM-dd", &ret->date));
    SC_TRY(pattern(env, ret, SC_T_TIMESTAMP, stamp, env->policy == SC_PATTERN_LEGACY ? ISO_SECONDS "[XX" "X]" : ISO_SECONDS "[XX" "XX" "X]", &ret->timestamp));
    SC_TRY(pattern(env, ret, SC_T_TIMESTAMP_NTZ, sc_option_find(o, n, "timestampNTZFormat"), ISO_SECONDS, &ret->ntz));
    x = sc_option_find(o, n, "timeFormat");
    return x ? pattern(env, ret, SC_T_TIME, x, NULL, &ret->time) : NULL;
}

struct sc_error *sc_forms_corrupt(struct sc_arena *a, const struct sc_forms *f, const struct sc_schema *s, uint32_t *ret) {
    *ret = UINT32_MAX;
    for (uint32_t i = 0; i < s->n; i++)
        if (sc_str_eq(s->fields[i].name, f->corrupt)) *ret = i;
    if (*ret == UINT32_MAX) return NULL;
    const struct sc_type *t = s->fields[*ret].type;
    if (t->id != SC_T_STRING)
        return SC_ERR(CORRUPT_RECORD_TYPE, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->corrupt))}, {"actualType", SC_F("\"%s\"", sc_type_sql(a, t))});
    return s->n == 1 ? SC_ERR(ONLY_CORRUPT_RECORDS, {NULL, NULL}) : NULL;
}

struct sc_error *sc_forms_variant_schema(struct sc_arena *a, const struct sc_forms *f, struct sc_schema *ret) {
    *ret = (struct sc_schema){1, SC_NEW(a, struct sc_field)};
    SC_TRY_ALLOC(ret->fields);
    *ret->fields = (struct sc_field){sc_arena_str(a, f->variant), sc_type_of(SC_T_VARIANT), true};
    return ret->fields->name.p ? NULL : sc_error_no_memory();
}

/* ---- from text ---- */

__attribute__((noinline)) static bool parse_other_digits(struct sc_str s, int64_t *ret) {
    char ascii[SC_ASCII_NUMBER_MAX];
    return sc_to_ascii_digits(&s, ascii) && sc_forms_int(s, ret);
}

bool sc_forms_int(struct sc_str s, int64_t *ret) {
    size_t i = s.n && (s.p[0] == '-' || s.p[0] == '+');
    uint64_t v = 0;
    if (s.n - i > 19)
        while (i + 1 < s.n && s.p[i] == '0') i++; /* zeros in front */
    if (i == s.n || s.n - i > 19) return i < s.n && s.p[s.n - 1] & 0x80 && parse_other_digits(s, ret);
    for (; i < s.n; i++) {
        unsigned d = (unsigned char)s.p[i] - (unsigned)'0';
        if (d > 9) return s.p[i] & 0x80 && parse_other_digits(s, ret);
        v = v * 10 + d;
    }
    bool minus = s.p[0] == '-';
    if (v > (uint64_t)INT64_MAX + minus) return false;
    *ret = minus ? (int64_t)(0 - v) : (int64_t)v;
    return true;
}

bool sc_forms_store_int(const struct sc_type *t, int64_t v, void *to) {
    switch (t->id) {
    case SC_T_BYTE: return !__builtin_add_overflow(v, 0, (int8_t *)to);
    case SC_T_SHORT: return !__builtin_add_overflow(v, 0, (int16_t *)to);
    case SC_T_INT: return !__builtin_add_overflow(v, 0, (int32_t *)to);
    default: *(int64_t *)to = v; return true;
    }
}

bool sc_forms_decimal(const struct sc_type *t, struct sc_str s, void *to) {
    sc_i128 v;
    bool over;
    char plain[128];
    if (s.n && s.n < sizeof plain && memchr(s.p, ',', s.n)) { /* thousands */
        size_t n = 0;
        for (size_t i = 0; i < s.n; i++)
            if (s.p[i] != ',') plain[n++] = s.p[i];
        s = (struct sc_str){plain, n};
    }
    if (!sc_parse_decimal(s, t->precision, t->scale, &v, &over)) return false;
    if (sc_phys_of(t) == SC_P_I128) *(sc_i128 *)to = v;
    else *(int64_t *)to = (int64_t)v;
    return true;
}

bool sc_forms_local_decimal(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, void *to) {
    char plain[SC_NUMBER_TEXT_MAX];
    int64_t whole; /* such as +3, which inference has counted among the column's decimals */
    if (!sc_forms_bare(s) || (f->numbers && !sc_forms_int(s, &whole) && !sc_number_delocalize(f->numbers, s, plain, &s)))
        return false;
    return sc_forms_decimal(t, s, to);
}

static inline bool digits2(const char *p, unsigned *ret) {
    unsigned a = (unsigned char)p[0] - (unsigned)'0', b = (unsigned char)p[1] - (unsigned)'0';
    *ret = a * 10 + b;
    return a <= 9 && b <= 9;
}

bool sc_forms_plain_date(struct sc_str s, int32_t *ret) {
    unsigned c, y, m, d;
    if (s.n != 10 || s.p[4] != '-' || s.p[7] != '-' || !digits2(s.p, &c) || !digits2(s.p + 2, &y) || !digits2(s.p + 5, &m) || !digits2(s.p + 8, &d)) return false;
    y += c * 100;
    if (m < 1 || m > 12 || d < 1 || (d > 28 && d > sc_month_days(y, m))) return false;
    *ret = (int32_t)sc_days_of(y, m, d);
    return true;
}

/* By the pattern when there is one; *ret false then means that the usual forms may still do. */
static bool by_pattern(const struct sc_forms *f, const struct sc_pattern *p, struct sc_str s, enum sc_pattern_as as, struct sc_zone_cache *zones, int64_t *v, bool *done) {
    bool ok = p && sc_pattern_parse(p, s, as, zones, v, NULL);
    *done = ok || (p && !f->fallback);
    return ok;
}

bool sc_forms_parse(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, struct sc_zone_cache *zones, void *to) {
    int64_t v;
    bool done, ok;
    switch (t->id) {
    case SC_T_DATE:
        if (!f->date) return sc_forms_plain_date(s, to) || sc_parse_date(s, to);
        ok = by_pattern(f, f->date, s, SC_PATTERN_DATE, zones, &v, &done);
        if (!done) return sc_parse_date(s, to);
        if (ok) *(int32_t *)to = (int32_t)v;
        return ok;
    case SC_T_TIMESTAMP:
        ok = by_pattern(f, f->timestamp, s, SC_PATTERN_TIMESTAMP, zones, to, &done);
        return done ? ok : sc_parse_timestamp(s, f->zone, to);
    case SC_T_TIMESTAMP_NTZ:
        ok = by_pattern(f, f->ntz, s, SC_PATTERN_NTZ_STRICT, zones, to, &done);
        return done ? ok : sc_parse_timestamp_ntz(s, true, to);
    case SC_T_TIME:
        ok = by_pattern(f, f->time, s, SC_PATTERN_TIME, zones, to, &done);
        return f->time ? ok : sc_parse_time(s, to);
    case SC_T_INTERVAL_YM: return sc_parse_interval_ym(s, t->from, t->to, to);
    case SC_T_INTERVAL_DT: return sc_parse_interval_dt(s, t->from, t->to, to);
    case SC_T_INTERVAL: return sc_parse_interval(s, to);
    default: return false;
    }
}

bool sc_forms_value(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, struct sc_zone_cache *zones, void *to) {
    int64_t i;
    double d;
    switch (t->id) {
    case SC_T_BOOLEAN: *(uint8_t *)to = sc_str_ieqc(s, "true"); return *(uint8_t *)to || sc_str_ieqc(s, "false");
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT:
    case SC_T_LONG: return sc_forms_int(s, &i) && sc_forms_store_int(t, i, to);
    case SC_T_FLOAT:
        if (!sc_parse_f64(s, &d)) return false;
        *(float *)to = (float)d;
        return true;
    case SC_T_DOUBLE: return sc_parse_f64(s, to);
    case SC_T_DECIMAL: return sc_forms_local_decimal(f, t, s, to);
    case SC_T_STRING:
    case SC_T_CHAR:
    case SC_T_VARCHAR:
    case SC_T_BINARY: *(struct sc_strv *)to = sc_strv_make(s.p, (uint32_t)s.n); return true;
    default: return sc_forms_parse(f, t, s, zones, to);
    }
}

/* ---- to text ---- */

static void put_pattern(struct sc_buf *out, const struct sc_pattern *p, int64_t us, bool local) {
    unsigned char *to = sc_buf_reserve(out, sc_pattern_room(p));
    if (to) out->n += local ? sc_pattern_format_local(p, us, (char *)to) : sc_pattern_format(p, us, (char *)to);
}

void sc_forms_put(const struct sc_forms *f, struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    int64_t us;
    uint32_t i = sc_vec_index(v, row);
    if (v->phys == SC_P_STR) {
        sc_print_bytes(out, sc_strv_str(&((const struct sc_strv *)p)[i]), v->type->id == SC_T_BINARY ? (enum sc_print_as)f->binary : SC_PRINT_ROW);
    } else if (v->type->id == SC_T_DATE && f->date && !__builtin_mul_overflow((int64_t)((const int32_t *)p)[i], SC_DAY_US, &us)) {
        put_pattern(out, f->date, us, true);
    } else if (v->type->id == SC_T_TIMESTAMP && f->timestamp) {
        put_pattern(out, f->timestamp, ((const int64_t *)p)[i], false);
    } else if (v->type->id == SC_T_TIMESTAMP_NTZ && f->ntz) {
        put_pattern(out, f->ntz, ((const int64_t *)p)[i], true);
    } else if (v->type->id == SC_T_TIME && f->time) {
        put_pattern(out, f->time, ((const int64_t *)p)[i] / 1000, true);
    } else {
        unsigned char *to = sc_buf_reserve(out, SC_TEXT_MAX);
        if (to) out->n += sc_value_text_scientific((char *)to, v, v->type, row, f->zone, true);
    }
}

bool sc_option_is_on(const struct sc_option *o, uint32_t n, const char *key) {
    const struct sc_option *found = sc_option_find(o, n, key);
    return found && sc_str_ieqc(found->value, "true");
}
