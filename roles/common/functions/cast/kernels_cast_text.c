/* Casts to and from strings. */
#include "cast_error.h"
#include "roles/common/value/decimal.h"
#include "roles/common/serde/numbers.h"
#include "roles/common/serde/print.h"
#include "roles/common/value/text.h"
#include "roles/common/serde/vector_text.h"
#include "roles/common/value/datetime/zone.h"

struct sc_error *sc_cast_invalid(const struct sc_call *c, struct sc_str text) {
    struct sc_arena a = {0};
    bool quoted = sc_type_is_string(c->e->args[0]->type);
    struct sc_error *e = SC_ERR(CAST_INVALID_INPUT, {"expression", SC_F(quoted ? "'" SC_STR_FMT "'" : SC_STR_FMT, SC_STR_ARG(text))},
                                {"sourceType", SC_F("\"%s\"", sc_type_sql(&a, c->e->args[0]->type))}, {"targetType", SC_F("\"%s\"", sc_type_sql(&a, c->e->type))}, {"ansiConfig", "\"spark.sql.ansi.enabled\""});
    sc_arena_free(&a);
    return e;
}

static bool has_moment(const struct sc_type *t) {
    bool yes = t->id == SC_T_TIMESTAMP;
    for (uint32_t i = 0; i < t->n_fields && !yes; i++) yes = has_moment(t->fields[i].type);
    return yes;
}

static struct sc_error *prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a;
    return sc_prepare_zone_if(e->type->id == SC_T_TIMESTAMP || has_moment(e->args[0]->type), env, ret);
}

/* ---- from strings ---- */

static bool parse_int(struct sc_str s, unsigned phys, bool fraction, void *out, uint32_t i) {
    int64_t v;
    if (!sc_parse_i64(s, fraction, &v)) return false;
    switch (phys) {
    case SC_P_I8: ((int8_t *)out)[i] = (int8_t)v; return v == (int8_t)v;
    case SC_P_I16: ((int16_t *)out)[i] = (int16_t)v; return v == (int16_t)v;
    case SC_P_I32: ((int32_t *)out)[i] = (int32_t)v; return v == (int32_t)v;
    default: ((int64_t *)out)[i] = v; return true;
    }
}

static bool parse_float(struct sc_str s, bool is_float, void *out, uint32_t i) {
    double v;
    if (!sc_parse_f64(s, &v)) return false;
    if (is_float)
        ((float *)out)[i] = (float)v;
    else
        ((double *)out)[i] = v;
    return true;
}

/* false: it is no such value, or *ret_overflow: it is one that does not fit. */
static bool parse_value(const struct sc_call *c, struct sc_str s, uint32_t i, bool *ret_overflow) {
    const struct sc_type *t = c->e->type;
    void *o = c->out;
    sc_i128 d;
    bool b;
    switch (t->id) {
    case SC_T_BOOLEAN:
        if (!sc_parse_bool(s, &b)) return false;
        ((uint8_t *)o)[i] = b;
        return true;
    case SC_T_FLOAT:
    case SC_T_DOUBLE: return parse_float(s, t->id == SC_T_FLOAT, o, i);
    case SC_T_DECIMAL:
        if (!sc_parse_decimal(s, t->precision, t->scale, &d, ret_overflow)) return false;
        if (c->e->phys == SC_P_I64)
            ((int64_t *)o)[i] = (int64_t)d;
        else
            ((sc_i128 *)o)[i] = d;
        return true;
    case SC_T_DATE: return sc_parse_date(s, &((int32_t *)o)[i]);
    case SC_T_TIMESTAMP: return sc_parse_timestamp(s, c->state, &((int64_t *)o)[i]);
    case SC_T_TIMESTAMP_NTZ: return sc_parse_timestamp_ntz(s, false, &((int64_t *)o)[i]);
    case SC_T_TIME: {
        int64_t *ns = &((int64_t *)o)[i], unit = 1;
        if (!sc_parse_time(s, ns)) return false;
        for (unsigned p = t->precision; p < 9; p++) unit *= 10;
        *ns -= *ns % unit;
        return true;
    }
    case SC_T_INTERVAL_YM: return sc_parse_interval_ym(s, t->from, t->to, &((int32_t *)o)[i]);
    case SC_T_INTERVAL_DT: return sc_parse_interval_dt(s, t->from, t->to, &((int64_t *)o)[i]);
    case SC_T_INTERVAL: return sc_parse_interval(s, &((struct sc_interval *)o)[i]);
    default: return parse_int(s, c->e->phys, c->e->mode == SC_LEGACY, o, i);
    }
}

/* Is it a year-month interval but for the size of its numbers? */
static bool has_fields_of(const struct sc_type *t, struct sc_str s) {
    s = sc_str_trim(s);
    size_t at = s.n && (s.p[0] == '-' || s.p[0] == '+');
    for (unsigned field = t->from; field <= t->to; field++) {
        if (field > t->from && (at == s.n || s.p[at++] != '-')) return false;
        const size_t first = at;
        while (at < s.n && s.p[at] >= '0' && s.p[at] <= '9') at++;
        if (at == first) return false;
    }
    return at == s.n;
}

static struct sc_error *refuse(struct sc_call *c, uint32_t i, struct sc_str s, bool overflow) {
    const struct sc_type *t = c->e->type;
    if (overflow && sc_number_exceeds_decimals(s)) return SC_CALL_FAIL(c, i, SC_ERR(NUMERIC_UNSUPPORTED_RANGE, {"value", SC_F(SC_STR_FMT, SC_STR_ARG(s))}));
    if (overflow)
        return SC_CALL_FAIL(c, i, SC_ERR(NUMERIC_OUT_OF_RANGE, {"value", SC_F(SC_STR_FMT, SC_STR_ARG(s))}, {"precision", SC_F("%u", t->precision)},
                                         {"scale", SC_F("%u", t->scale)}, {"config", "\"spark.sql.ansi.enabled\""}));
    if (t->id != SC_T_INTERVAL_YM && t->id != SC_T_INTERVAL_DT) return SC_CALL_FAIL(c, i, sc_cast_invalid(c, s));
    struct sc_error *e = t->id == SC_T_INTERVAL_YM && has_fields_of(t, s) ? SC_ERR(INTERVAL_YM_RANGE, {"interval", "year-month"}, {"input", SC_F(SC_STR_FMT, SC_STR_ARG(s))})
        : t->id == SC_T_INTERVAL_YM
        ? SC_ERR(INTERVAL_YM_FORMAT, {"intervalStr", "year-month"}, {"input", SC_F(SC_STR_FMT, SC_STR_ARG(s))}, {"supportedFormat", "1-2 or INTERVAL '1-2' YEAR TO MONTH"})
        : SC_ERR(INTERVAL_DT_FORMAT, {"intervalStr", "day-time"}, {"input", SC_F(SC_STR_FMT, SC_STR_ARG(s))}, {"supportedFormat", "1 02:03:04 or INTERVAL '1 02:03:04' DAY TO SECOND"});
    return c->e->mode == SC_LEGACY ? e : sc_call_fail(c, i, e); /* no setting makes it null */
}

static struct sc_error *k_parse(struct sc_call *c) {
    const struct sc_type *t = c->e->type;
    SC_EACH(c, i) {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)c->v[0])[i & c->mask[0]]);
        bool overflow = false;
        if (parse_value(c, s, i, &overflow)) continue;
        if (t->id == SC_T_INTERVAL) { /* Spark raises no error here in any mode */
            sc_call_null(c, i);
            continue;
        }
        SC_TRY(refuse(c, i, s, overflow));
    }
    return NULL;
}

/* ---- to strings ---- */

static struct sc_error *k_print_booleans(struct sc_call *c) {
    const struct sc_strv words[] = {sc_strv_make("false", 5), sc_strv_make("true", 4)};
    SC_EACH(c, i) ((struct sc_strv *)c->out)[i] = words[SC_ARG(c, uint8_t, 0, i) != 0];
    return NULL;
}

static struct sc_error *k_print(struct sc_call *c) {
    const struct sc_type *t = c->e->args[0]->type;
    const struct sc_text_style style = {c->state, .ansi = true, .scientific = c->e->mode == SC_LEGACY};
    if (t->id == SC_T_BOOLEAN) return k_print_booleans(c);
    return sc_vec_text(c->heap, &c->args[0], t, (struct sc_text_rows){c->rows, c->rows, c->n}, &style, c->out) ? NULL : sc_error_no_memory();
}

static struct sc_error *k_print_nested(struct sc_call *c) {
    struct sc_buf text = {0};
    const struct sc_cast_style style = {.scientific = c->e->mode == SC_LEGACY, .spark2 = c->e->legacy};
    SC_EACH(c, i) {
        text.n = 0;
        struct sc_error *e = sc_value_cast_to_string(&text, &c->args[0], i, c->state, style);
        if (!e && !sc_call_text(c, i, (const char *)text.p, text.n)) e = sc_error_no_memory();
        if (!e) continue;
        sc_buf_free(&text);
        return e;
    }
    sc_buf_free(&text);
    return NULL;
}

/* Integers as bytes, the highest first. */
static struct sc_error *k_bytes(struct sc_call *c) {
    uint32_t size = sc_phys_size((enum sc_phys)c->args[0].phys);
    SC_EACH(c, i) {
        const char *from = (const char *)c->v[0] + (size_t)(i & c->mask[0]) * size;
        char bytes[8];
        for (uint32_t k = 0; k < size; k++) bytes[k] = from[size - 1 - k];
        ((struct sc_strv *)c->out)[i] = sc_strv_make(bytes, size);
    }
    return NULL;
}

/* char(n) and varchar(n), as a table takes them: at most n characters, but for blanks behind them; char is padded with blanks. Without
 * ANSI the rest is cut off. */
static struct sc_error *k_length(struct sc_call *c) {
    const struct sc_type *t = c->e->type;
    SC_EACH(c, i) {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)c->v[0])[i & c->mask[0]]);
        size_t at = 0, chars = 0;
        if (t->id == SC_T_VARCHAR && s.n <= t->length) {
            ((struct sc_strv *)c->out)[i] = SC_ARG(c, struct sc_strv, 0, i);
            continue;
        }
        for (; at < s.n; at++) {
            if (((unsigned char)s.p[at] & 0xc0) == 0x80) continue;
            if (chars == t->length) break;
            chars++;
        }
        size_t blank = at;
        while (blank < s.n && s.p[blank] == ' ') blank++;
        if (blank < s.n && c->e->mode != SC_LEGACY) {
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(EXCEED_LIMIT_LENGTH, {"limit", SC_F("%u", t->length)})));
            continue;
        }
        size_t pad = t->id == SC_T_CHAR ? t->length - chars : 0;
        char *to = sc_arena_alloc(c->heap, at + pad);
        SC_TRY_ALLOC(to);
        memcpy(to, s.p, at);
        memset(to + at, ' ', pad);
        ((struct sc_strv *)c->out)[i] = sc_strv_make(to, (uint32_t)(at + pad));
    }
    return NULL;
}

#define PRINTED (SC_M(BOOLEAN) | SC_M_INT | SC_M_REAL | SC_M(DECIMAL) | SC_M(DATE) | SC_M(TIMESTAMP) | SC_M(TIMESTAMP_NTZ) | SC_M(TIME) | SC_M(INTERVAL_YM) | \
                 SC_M(INTERVAL_DT) | SC_M(INTERVAL))
static const struct sc_kernel sc_kernels_cast_text_table[] = {
    {SC_K_CAST, 0, {SC_M_STR}, PRINTED, k_parse, .prepare = prepare_zone},
    {SC_K_CAST, 0, {PRINTED}, SC_M(STRING), k_print, .prepare = prepare_zone},
    {SC_K_CAST, 0, {SC_M(ARRAY) | SC_M(MAP) | SC_M(STRUCT)}, SC_M(STRING), k_print_nested, .prepare = prepare_zone},
    {SC_K_CAST, 0, {SC_M_INT}, SC_M(BINARY), k_bytes},
    {SC_K_CAST, 0, {SC_M_STR}, SC_M(CHAR) | SC_M(VARCHAR), k_length},
};
SC_KERNELS(sc_kernels_cast_text);
