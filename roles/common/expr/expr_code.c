/* Expressions as bytes. Each node: kind, phys, flags, type, then what its kind has, then its arguments in order. */
#include "base/buf.h"
#include "function.h"
#include "signature.h"

#define DEPTH_MAX 4000u /* beyond what a statement may have, with its casts: what is too deep is told by program.c */
#define ARGS_MAX (1u << 21) /* no fewer than the analyzer lets pass: programs write long IN lists */

enum { NULLABLE = 1, DISTINCT = 2, FILTER = 4, PLACE = 8, NAME = 16, MODE_SHIFT = 5, SETTINGS = 128 };

static const struct sc_type *item_type(const struct sc_type *t, size_t i) {
    return t->fields[t->id == SC_T_STRUCT ? i : i % t->n_fields].type;
}

/* ---- values ---- */

static void put_value(struct sc_buf *b, const struct sc_value *v, const struct sc_type *t, enum sc_phys phys) {
    sc_put_u8(b, v->null);
    if (v->null) return;
    switch (phys) {
    case SC_P_NONE: break;
    case SC_P_I128:
        sc_put_u64(b, (uint64_t)v->i128);
        sc_put_u64(b, (uint64_t)(v->i128 >> 64));
        break;
    case SC_P_F32:
    case SC_P_F64: sc_put_f64(b, v->f); break;
    case SC_P_STR: sc_put_str(b, v->s); break;
    case SC_P_INTERVAL:
        sc_put_svarint(b, v->interval.months);
        sc_put_svarint(b, v->interval.days);
        sc_put_svarint(b, v->interval.micros);
        break;
    case SC_P_LIST:
    case SC_P_STRUCT:
        sc_put_varint(b, v->n_items);
        for (uint32_t i = 0; i < v->n_items; i++) put_value(b, &v->items[i], item_type(t, i), sc_phys_of(item_type(t, i)));
        break;
    default: sc_put_svarint(b, v->i);
    }
}

static bool get_value(struct sc_arena *a, struct sc_reader *r, const struct sc_type *t, enum sc_phys phys, struct sc_value *v);

static bool get_items(struct sc_arena *a, struct sc_reader *r, const struct sc_type *t, struct sc_value *v) {
    size_t n = sc_get_count(r, 1);
    if (t->id == SC_T_STRUCT ? n != t->n_fields : n % t->n_fields != 0) return false;
    struct sc_value *items = SC_NEW_N(a, struct sc_value, n);
    if (!items) return false;
    for (size_t i = 0; i < n; i++)
        if (!get_value(a, r, item_type(t, i), sc_phys_of(item_type(t, i)), &items[i])) return false;
    v->items = items;
    v->n_items = (uint32_t)n;
    return true;
}

/* Depth is that of the type, which is bounded. */
static bool get_value(struct sc_arena *a, struct sc_reader *r, const struct sc_type *t, enum sc_phys phys, struct sc_value *v) {
    static const int64_t most[] = {[SC_P_BOOL] = 1, [SC_P_I8] = INT8_MAX, [SC_P_I16] = INT16_MAX, [SC_P_I32] = INT32_MAX, [SC_P_I64] = INT64_MAX};
    v->null = sc_get_u8(r) != 0;
    if (v->null) return !r->failed;
    uint64_t lo;
    switch (phys) {
    case SC_P_NONE: return false; /* void has nulls only */
    case SC_P_I128:
        lo = sc_get_u64(r);
        v->i128 = (sc_i128)((unsigned __int128)sc_get_u64(r) << 64 | lo);
        break;
    case SC_P_F32:
    case SC_P_F64: v->f = sc_get_f64(r); break;
    case SC_P_STR:
        v->s = sc_arena_str(a, sc_get_str(r));
        return v->s.p && !r->failed;
    case SC_P_INTERVAL:
        v->interval.months = (int32_t)sc_get_svarint(r);
        v->interval.days = (int32_t)sc_get_svarint(r);
        v->interval.micros = sc_get_svarint(r);
        break;
    case SC_P_LIST:
    case SC_P_STRUCT: return get_items(a, r, t, v) && !r->failed;
    default:
        v->i = sc_get_svarint(r);
        if (v->i > most[phys] || v->i < (phys == SC_P_BOOL ? 0 : -most[phys] - 1)) return false;
    }
    return !r->failed;
}

/* ---- nodes ---- */

static bool has_number(const struct sc_expr *e) { return e->kind == SC_X_COLUMN || e->kind == SC_X_VAR; }

void sc_expr_encode(struct sc_buf *b, const struct sc_expr *e) {
    if (e->kind >= SC_X_SUBQUERY) { /* only in logical plans */
        b->failed = true;
        return;
    }
    sc_put_u8(b, e->kind);
    sc_put_u8(b, e->phys);
    sc_put_u8(b, (uint8_t)((e->nullable ? NULLABLE : 0) | (e->distinct ? DISTINCT : 0) | (e->filter ? FILTER : 0) | (e->at.set ? PLACE : 0) |
                           (e->name.n ? NAME : 0) | e->mode << MODE_SHIFT | (e->legacy || e->order || e->zone ? SETTINGS : 0)));
    sc_type_encode(b, e->type);
    if (e->at.set) {
        sc_put_varint(b, e->at.start);
        sc_put_varint(b, e->at.stop);
        sc_put_varint(b, e->at.line);
        sc_put_varint(b, e->at.column);
    }
    if (e->name.n) sc_put_str(b, e->name);
    if (e->legacy || e->order || e->zone) {
        sc_put_u8(b, (uint8_t)(e->legacy | e->order << 1));
        sc_put_str(b, sc_str_c(e->zone ? e->zone : ""));
    }
    if (has_number(e)) sc_put_varint(b, e->col);
    if (e->kind == SC_X_LITERAL) put_value(b, e->value, e->type, (enum sc_phys)e->phys);
    if (e->kind == SC_X_CALL || e->kind == SC_X_AGG) {
        sc_put_varint(b, e->fn);
        if (e->fn == SC_F_FIELD) sc_put_varint(b, e->col);
        if (!sc_node_is_deterministic(e)) sc_put_varint(b, e->call_site);
        if (e->kind == SC_X_AGG) {
            sc_put_varint(b, e->window ? e->window->n_order : 0);
            if (e->window) sc_put_bytes(b, e->window->order, e->window->n_order);
        }
    }
    sc_put_varint(b, e->n_args);
    for (uint32_t i = 0; i < e->n_args; i++) sc_expr_encode(b, e->args[i]);
    if (e->filter) sc_expr_encode(b, e->filter);
}

/* May a value of this type lie so? Integers and decimals take any width that their range allows. */
static bool phys_fits(const struct sc_type *t, unsigned phys) {
    return phys == sc_phys_of(t) || (t->id == SC_T_DECIMAL && (phys == SC_P_I64 || phys == SC_P_I128));
}

static bool field_fits(const struct sc_expr *e) {
    const struct sc_type *t = e->n_args == 1 ? e->args[0]->type : NULL;
    if (t && t->id == SC_T_ARRAY) t = t->fields[0].type;
    return t && t->id == SC_T_STRUCT && e->col < t->n_fields;
}

/* A body, then parameters. */
static bool lambda_fits(const struct sc_expr *e) {
    for (uint32_t i = 1; i < e->n_args; i++)
        if (e->args[i]->kind != SC_X_VAR) return false;
    return e->n_args >= 1 && e->n_args <= 4;
}

static bool args_fit(const struct sc_expr *e) {
    if (e->order == SC_ORDER_BY_POSITION) {
        struct sc_expr own = *e;
        own.n_args = sc_expr_own_args(e);
        own.order = SC_ORDER_ARRIVAL;
        return e->n_args > SC_POSITION_ARGS && !e->window && e->args[own.n_args]->type->id == SC_T_BINARY &&
               e->args[own.n_args + 1]->type->id == SC_T_LONG && args_fit(&own);
    }
    if (e->kind == SC_X_CALL && e->fn == SC_F_FIELD) return field_fits(e);
    switch (e->kind) {
    case SC_X_CALL:
    case SC_X_AGG: {
        const struct sc_fn_info *f = sc_fn_info((enum sc_fn)e->fn);
        if (f->typing == SC_TY_SIG && !e->window && (f->cls == SC_FC_AGG) == (e->kind == SC_X_AGG)) return sc_sig_fits(f->sig, e); /* settings are arguments more */
        return (f->cls == SC_FC_AGG) == (e->kind == SC_X_AGG) && f->cls != SC_FC_REWRITE && (e->n_args >= f->args_min || f->typing == SC_TY_ORDERED) &&
               (f->args_max == 255 || f->typing == SC_TY_ORDERED || e->n_args <= f->args_max) && (!e->window || e->n_args >= e->window->n_order);
    }
    case SC_X_CAST: return e->n_args == 1;
    case SC_X_CASE: return e->n_args >= 2;
    case SC_X_IN: return e->n_args >= 1;
    case SC_X_LAMBDA: return lambda_fits(e);
    default: return e->n_args == 0;
    }
}

static const struct sc_expr *decode(struct sc_arena *a, struct sc_reader *r, unsigned depth);

static bool decode_args(struct sc_arena *a, struct sc_reader *r, struct sc_expr *e, unsigned depth) {
    size_t n = sc_get_count(r, 5); /* the least that a node takes */
    if (n > ARGS_MAX) return false;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, n);
    if (!args) return false;
    for (size_t i = 0; i < n; i++)
        if (!(args[i] = decode(a, r, depth - 1))) return false;
    e->args = args;
    e->n_args = (uint32_t)n;
    return args_fit(e);
}

/* The ORDER BY of WITHIN GROUP, if there is one. */
static bool get_within(struct sc_arena *a, struct sc_reader *r, struct sc_window_spec **ret) {
    size_t n = sc_get_count(r, 1);
    if (!n) return !r->failed;
    const void *order = sc_get_bytes(r, n);
    uint8_t *copy = SC_NEW_N(a, uint8_t, n);
    struct sc_window_spec *w = SC_NEW(a, struct sc_window_spec);
    if (!order || !copy || !w) return false;
    memcpy(copy, order, n);
    *w = (struct sc_window_spec){.n_order = (uint32_t)n, .order = copy};
    *ret = w;
    return true;
}

static bool decode_into(struct sc_arena *a, struct sc_reader *r, struct sc_expr *e, unsigned depth) {
    e->kind = sc_get_u8(r);
    e->phys = sc_get_u8(r);
    unsigned flags = sc_get_u8(r);
    e->mode = (uint8_t)(flags >> MODE_SHIFT & 3);
    e->type = sc_type_decode(a, r);
    if (!e->type || depth == 0 || e->kind >= SC_X_SUBQUERY || e->mode > SC_TRY || !phys_fits(e->type, e->phys)) return false;
    e->nullable = flags & NULLABLE;
    e->distinct = flags & DISTINCT;
    if (flags & PLACE) {
        uint32_t *part[] = {&e->at.start, &e->at.stop, &e->at.line, &e->at.column};
        for (size_t i = 0; i < 4; i++) *part[i] = (uint32_t)sc_get_varint(r);
        e->at.set = true;
    }
    if (flags & NAME && !(e->name = sc_arena_str(a, sc_get_str(r))).p) return false;
    if (flags & SETTINGS) {
        const uint8_t settings = sc_get_u8(r);
        e->legacy = settings & 1;
        e->order = settings >> 1;
        if (e->order >= SC_ORDER_COUNT || (e->order && e->kind != SC_X_AGG)) return false;
        struct sc_str zone = sc_get_str(r);
        if (zone.n && !(e->zone = sc_arena_strndup(a, zone.p, zone.n))) return false;
    }
    if (has_number(e)) {
        uint64_t col = sc_get_varint(r);
        if (col > UINT32_MAX) return false;
        e->col = (uint32_t)col;
    } else if (e->kind == SC_X_LITERAL) {
        struct sc_value *v = SC_NEW(a, struct sc_value);
        if (!v || !get_value(a, r, e->type, (enum sc_phys)e->phys, v)) return false;
        e->value = v;
    } else if (e->kind == SC_X_CALL || e->kind == SC_X_AGG) {
        uint64_t fn = sc_get_varint(r);
        if (fn >= SC_FN_TOTAL) return false;
        e->fn = (uint16_t)fn;
        uint64_t field = fn == SC_F_FIELD ? sc_get_varint(r) : 0;
        if (field > UINT32_MAX) return false;
        if (!sc_node_is_deterministic(e)) e->call_site = (uint32_t)sc_get_varint(r);
        e->col = (uint32_t)field;
    }
    struct sc_window_spec *within = NULL;
    if (e->kind == SC_X_AGG && !get_within(a, r, &within)) return false;
    e->window = within;
    if (!decode_args(a, r, e, depth)) return false;
    if (within) within->n_args = e->n_args - within->n_order;
    return !(flags & FILTER) || (e->kind == SC_X_AGG && (e->filter = decode(a, r, depth - 1)));
}

static const struct sc_expr *decode(struct sc_arena *a, struct sc_reader *r, unsigned depth) {
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    if (e && decode_into(a, r, e, depth) && !r->failed) return e;
    if (e) r->failed = true;
    return NULL;
}

const struct sc_expr *sc_expr_decode(struct sc_arena *a, struct sc_reader *r) { return decode(a, r, DEPTH_MAX); }
