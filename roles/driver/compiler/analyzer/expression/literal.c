/* Literals that need the session: DATE '…' and kin, and functions with one value for a statement. */
#include "expression.h"

#include "roles/common/conf/spark3.h"
#include "base/calendar.h"
#include "roles/common/value/text.h"
#include "roles/common/value/datetime/zone.h"

struct sc_error *sc_an_zone(struct sc_an *an) {
    if (!an->has_zone) SC_TRY(sc_zone_load(an->types.a, sc_str_c(an->env->time_zone), &an->zone)); /* outlives a cell of VALUES */
    an->has_zone = true;
    return NULL;
}

static int64_t local_now(const struct sc_an *an) { return sc_zone_to_local(an->zone, an->env->now_us); }

/* Spark accepts a time zone after 'today' and its kin, and does not apply it. */
static struct sc_str without_zone(const struct sc_an *an, struct sc_str s) {
    size_t n = 0;
    while (n < s.n && sc_lower(s.p[n]) >= 'a' && sc_lower(s.p[n]) <= 'z') n++;
    if (!n || n == s.n) return s;
    const struct sc_zone *zone;
    struct sc_error *e = sc_zone_load(an->a, sc_str_trim(sc_str_sub(s, n, s.n)), &zone);
    if (!e) s.n = n;
    sc_error_free(e);
    return s;
}

/* 'now', 'today' … : the wall clock that they mean, in microseconds. */
static bool special_time(const struct sc_an *an, struct sc_str s, int64_t *ret_local_us) {
    static const struct {
        const char *name;
        int8_t days;
    } days[] = {{"today", 0}, {"tomorrow", 1}, {"yesterday", -1}};
    int64_t now = local_now(an);
    s = sc_str_trim(s);
    if (sc_str_ieqc(s, "now")) {
        *ret_local_us = now;
        return true;
    }
    s = without_zone(an, s);
    if (sc_str_ieqc(s, "epoch")) {
        *ret_local_us = 0;
        return true;
    }
    for (size_t i = 0; i < SC_COUNTOF(days); i++)
        if (sc_str_ieqc(s, days[i].name)) {
            *ret_local_us = (sc_floor_div(now, SC_DAY_US) + days[i].days) * SC_DAY_US;
            return true;
        }
    return false;
}

static bool read_special(const struct sc_an *an, const struct sc_type *t, struct sc_str s, struct sc_value *ret) {
    int64_t us;
    if ((t->id != SC_T_DATE && t->id != SC_T_TIMESTAMP && t->id != SC_T_TIMESTAMP_NTZ) || !special_time(an, s, &us)) return false;
    ret->i = t->id == SC_T_DATE ? sc_floor_div(us, SC_DAY_US) : t->id == SC_T_TIMESTAMP && us ? sc_zone_to_utc(an->zone, us) : us; /* the epoch is a moment */
    return true;
}

struct sc_error *sc_an_special_time(struct sc_an *an, const struct sc_expr *e, const struct sc_type *t, const struct sc_expr **ret) {
    struct sc_value v = {0};
    if (e->kind != SC_X_LITERAL || !sc_type_is_string(e->type) || e->value->null || e->value->s.n < 3 || (e->value->s.p[0] >= '0' && e->value->s.p[0] <= '9')) return NULL;
    SC_TRY(sc_an_zone(an));
    if (read_special(an, t, e->value->s, &v)) SC_TRY_ALLOC(*ret = sc_expr_literal(an->a, t, v));
    return NULL;
}

static bool read_text(const struct sc_an *an, const struct sc_type *t, struct sc_str s, struct sc_value *ret) {
    int32_t days;
    if (read_special(an, t, s, ret)) return true;
    switch (t->id) {
    case SC_T_DATE:
        if (!sc_parse_date(s, &days)) return false;
        ret->i = days;
        return true;
    case SC_T_TIMESTAMP: return sc_parse_timestamp(s, an->zone, &ret->i);
    case SC_T_TIMESTAMP_NTZ: return sc_parse_timestamp_ntz(s, false, &ret->i);
    case SC_T_TIME:
        if (!sc_parse_time(s, &ret->i)) return false;
        ret->i -= ret->i % 1000; /* time(6): microseconds */
        return true;
    default: return false;
    }
}

struct sc_error *sc_an_typed_text(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    struct sc_value v = {0};
    SC_TRY(sc_an_zone(an));
    if (!read_text(an, x->type, x->value.s, &v)) {
        const char *text = sc_arena_printf(an->a, "'" SC_STR_FMT "'", SC_STR_ARG(x->value.s));
        return sc_error_at(SC_ERR(INVALID_TYPED_LITERAL, {"valueType", sc_an_type(an, x->type)}, {"value", text}), x->at);
    }
    ret->e = sc_expr_literal(an->a, x->type, v);
    SC_TRY_ALLOC(ret->e);
    ret->label = sc_an_literal_label(an, ret->e);
    return NULL;
}

/* As Java's BigDecimal: with an exponent when the first digit stands more than six places behind the point. */
static const char *small_decimal(struct sc_an *an, const struct sc_expr *e) {
    char text[SC_TEXT_MAX];
    sc_i128 v = e->phys == SC_P_I128 ? e->value->i128 : e->value->i;
    size_t n = sc_text_decimal(text, v, 0), digits = n - (v < 0);
    int exponent = (int)digits - 1 - e->type->scale;
    if (exponent >= -6) return NULL;
    const char *first = text + (v < 0);
    return sc_arena_printf(an->a, "%s%c%s%.*sE%d", v < 0 ? "-" : "", *first, digits > 1 ? "." : "", (int)digits - 1, first + 1, exponent);
}

const struct sc_label *sc_an_literal_label(struct sc_an *an, const struct sc_expr *e) {
    if (e->type->id != SC_T_TIMESTAMP || e->value->null) {
        const char *s = e->type->id == SC_T_DECIMAL && !e->value->null ? small_decimal(an, e) : NULL;
        if (!s) s = sc_expr_sql(an->a, e);
        return s ? sc_label_text(an->a, sc_str_c(s)) : NULL;
    }
    char text[SC_TEXT_MAX]; /* moments are shown in the session's zone, which reading one has loaded */
    size_t n = sc_text_timestamp(text, e->value->i, an->zone);
    char *s = sc_arena_printf(an->a, "TIMESTAMP '%.*s'", (int)n, text);
    return s ? sc_label_text(an->a, sc_str_c(s)) : NULL;
}

struct sc_error *sc_an_stable(struct sc_frame *f, enum sc_fn fn, const struct sc_expr **ret) {
    struct sc_an *an = f->an;
    struct sc_value v = {0};
    const struct sc_type *t = sc_type_of(SC_T_STRING);
    switch (fn) {
    case SC_F_CURRENT_DATE:
        SC_TRY(sc_an_zone(an));
        t = sc_type_of(SC_T_DATE);
        v.i = sc_floor_div(local_now(an), SC_DAY_US);
        break;
    case SC_F_CURRENT_TIMESTAMP:
        t = sc_type_of(SC_T_TIMESTAMP);
        v.i = an->env->now_us;
        break;
    case SC_F_LOCALTIMESTAMP:
        SC_TRY(sc_an_zone(an));
        t = sc_type_of(SC_T_TIMESTAMP_NTZ);
        v.i = local_now(an);
        break;
    case SC_F_CURRENT_TIME:
        SC_TRY(sc_an_zone(an));
        t = sc_type_of(SC_T_TIME);
        v.i = sc_floor_mod(local_now(an), SC_DAY_US) * 1000;
        break;
    case SC_F_CURRENT_TIMEZONE: { /* the session's, even in a view */
        const char *zone = sc_an_session_env(an)->time_zone;
        v.s = sc_str_c(zone ? zone : "UTC");
        break;
    }
    case SC_F_CURRENT_CATALOG: SC_TRY(sc_schema_show(an->a, an->env->schema, &v.s, &(struct sc_str){0})); break;
    case SC_F_CURRENT_USER: v.s = an->env->user; break;
    case SC_F_CURRENT_DATABASE: SC_TRY(sc_schema_show(an->a, an->env->schema, &(struct sc_str){0}, &v.s)); break;
    case SC_F_CURRENT_PATH: v.s = an->env->path_text; break;
    case SC_F_VERSION:
        v.s = sc_str_c(sc_arena_printf(an->a, "%s sparkc-" SC_VERSION, sc_conf_spark_version(sc_an_session_env(an)->conf)));
        SC_TRY_ALLOC(v.s.p);
        break;
    default: return SC_ERR(INTERNAL_ERROR, {"message", sc_fn_info(fn)->name});
    }
    struct sc_expr *e = sc_expr_literal(an->a, t, v);
    SC_TRY_ALLOC(*ret = e);
    if (!sc_type_is_string(t)) { /* resolved.c computes it again for each statement, and cached plans match whatever it is */
        e->fn = (uint16_t)fn;
        an->reads_clock |= an->keeps;
    }
    return NULL;
}
