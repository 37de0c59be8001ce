#include "cells.h"

#include <math.h>

#include "roles/common/column/loops.h"

#define JULIAN_1970 2440588
#define DAY_US INT64_C(86400000000)

enum sc_pq_cell sc_pq_cell_of(const struct sc_pq_node *leaf) {
    static const uint8_t cells[SC_PQ_TYPE_COUNT] = {SC_PQ_C_BOOL, SC_PQ_C_I32, SC_PQ_C_I64, SC_PQ_C_MOMENT, SC_PQ_C_F32, SC_PQ_C_F64, SC_PQ_C_STR, SC_PQ_C_I128};
    return sc_pq_is_fixed_binary(leaf) ? SC_PQ_C_STR : (enum sc_pq_cell)cells[leaf->type];
}

uint32_t sc_pq_cell_size(enum sc_pq_cell c) {
    static const uint8_t sizes[] = {1, 4, 8, 16, 4, 8, 16, 8};
    return sizes[c];
}

/* ---- from vectors ---- */

#define WIDEN(S, T)                                                \
    {                                                              \
        const S *f = from;                                         \
        T *t = to;                                                 \
        for (uint32_t i = 0; i < n; i++) t[i] = (T)f[i];           \
        break;                                                     \
    }
#define TO(T)                                \
    switch (phys) {                          \
    case SC_P_I8: WIDEN(int8_t, T)           \
    case SC_P_I16: WIDEN(int16_t, T)         \
    case SC_P_I32: WIDEN(int32_t, T)         \
    case SC_P_I64: WIDEN(int64_t, T)         \
    case SC_P_I128: WIDEN(sc_i128, T)        \
    default: break;                          \
    }

static void convert_ints(uint8_t phys, const void *from, uint32_t size, void *to, uint32_t n) {
    if (size == 4) TO(int32_t)
    else if (size == 8) TO(int64_t)
    else TO(sc_i128)
}

void sc_pq_cells_get(enum sc_pq_cell c, const struct sc_vec *v, const uint32_t *rows, uint32_t n, void *tmp, void *to) {
    uint32_t size = sc_pq_cell_size(c);
    if (sc_phys_size((enum sc_phys)v->phys) == size) {
        sc_vec_gather(v, rows, n, to, true);
    } else {
        sc_vec_gather(v, rows, n, tmp, true);
        convert_ints(v->phys, tmp, size, to, n);
    }
}

/* ---- to bytes ---- */

static void put_big_endian(unsigned char *to, sc_i128 v, uint32_t width) {
    for (uint32_t i = width; i-- > 0; v >>= 8) to[i] = (unsigned char)v;
}

static void put_moment(unsigned char *to, int64_t us) {
    int64_t day = us / DAY_US - (us % DAY_US < 0), nanos = (us - day * DAY_US) * 1000;
    int32_t julian = (int32_t)(day + JULIAN_1970);
    memcpy(to, &nanos, 8);
    memcpy(to + 8, &julian, 4);
}

static void put_strings(struct sc_buf *b, const struct sc_strv *s, uint32_t n) {
    size_t size = (size_t)n * 4;
    for (uint32_t i = 0; i < n; i++) size += s[i].n;
    unsigned char *to = sc_buf_reserve(b, size);
    if (!to) return;
    b->n += size;
    for (uint32_t i = 0; i < n; i++) {
        memcpy(to, &s[i].n, 4);
        memcpy(to + 4, sc_strv_ptr(&s[i]), s[i].n);
        to += 4 + s[i].n;
    }
}

void sc_pq_cells_put(struct sc_buf *b, enum sc_pq_cell c, uint32_t width, const void *cells, uint32_t n) {
    if (c == SC_PQ_C_STR) {
        if (!width) put_strings(b, cells, n);
        for (uint32_t i = 0; width && i < n; i++) sc_put_bytes(b, sc_strv_ptr((const struct sc_strv *)cells + i), width);
        return;
    }
    if (c != SC_PQ_C_I128 && c != SC_PQ_C_MOMENT) {
        sc_put_bytes(b, cells, (size_t)n * sc_pq_cell_size(c));
        return;
    }
    if (c == SC_PQ_C_MOMENT) width = 12;
    unsigned char *to = sc_buf_reserve(b, (size_t)n * width);
    if (!to) return;
    for (uint32_t i = 0; i < n; i++, to += width) {
        if (c == SC_PQ_C_MOMENT) put_moment(to, ((const int64_t *)cells)[i]);
        else put_big_endian(to, ((const sc_i128 *)cells)[i], width);
    }
    b->n += (size_t)n * width;
}

/* ---- bounds ---- */

#define RANGE(T, member)                                       \
    {                                                          \
        const T *x = cells;                                    \
        T lo = r->set ? r->min.member : x[0], hi = r->set ? r->max.member : x[0]; \
        for (uint32_t i = 0; i < n; i++) {                     \
            lo = x[i] < lo ? x[i] : lo;                        \
            hi = x[i] > hi ? x[i] : hi;                        \
        }                                                      \
        r->min.member = lo;                                    \
        r->max.member = hi;                                    \
        r->set = true;                                         \
        return true;                                           \
    }

#define RANGE_REAL(T, member)                                  \
    {                                                          \
        const T *x = cells;                                                                      \
        T lo = r->set ? r->min.member : (T)INFINITY, hi = r->set ? r->max.member : (T)-INFINITY; \
        uint32_t nans = 0;                                                                       \
        for (uint32_t i = 0; i < n; i++) {                                                       \
            nans += x[i] != x[i];                                                                \
            lo = x[i] < lo ? x[i] : lo;                                                          \
            hi = x[i] > hi ? x[i] : hi;                                                          \
        }                                                                                        \
        r->has_nan |= nans != 0;                                                                 \
        if (nans == n)                                                                           \
            return true;                                                                         \
        r->min.member = lo;                                                                      \
        r->max.member = hi;                                                                      \
        r->set = true;                                                                           \
        return true;                                           \
    }

static size_t cut(char *p, size_t most, bool is_max, bool text);

static bool can_shorten_maximum(const struct sc_strv *s) {
    char head[SC_PQ_BOUND_BYTES + 1];
    return cut(memcpy(head, s->ptr, sizeof head), SC_PQ_BOUND_BYTES, true, true) > 0;
}

static bool keep_string(struct sc_arena *a, struct sc_strv *s, bool is_max) {
    if (!a || s->n <= SC_STRV_INLINE) return true;
    if (s->n > SC_PQ_BOUND_BYTES && (!is_max || can_shorten_maximum(s))) s->n = SC_PQ_BOUND_BYTES + 1;
    char *p = sc_arena_alloc(a, s->n);
    if (!p) return false;
    memcpy(p, s->ptr, s->n);
    s->ptr = p;
    return true;
}

static bool range_strings(struct sc_pq_range *r, const struct sc_strv *x, uint32_t n, struct sc_arena *keep) {
    const struct sc_strv *lo = r->set ? &r->min.s : x, *hi = r->set ? &r->max.s : x;
    for (uint32_t i = 0; i < n; i++) {
        if (sc_strv_less(&x[i], lo)) lo = &x[i];
        if (sc_strv_less(hi, &x[i])) hi = &x[i];
    }
    bool new_lo = lo != &r->min.s, new_hi = hi != &r->max.s;
    r->set = true;
    if (new_lo) r->min.s = *lo;
    if (new_hi) r->max.s = *hi;
    return (!new_lo || keep_string(keep, &r->min.s, false)) && (!new_hi || keep_string(keep, &r->max.s, true));
}

bool sc_pq_range_add(struct sc_pq_range *r, enum sc_pq_cell c, const void *cells, uint32_t n, struct sc_arena *keep) {
    if (!n) return true;
    switch (c) {
    case SC_PQ_C_BOOL: RANGE(uint8_t, b)
    case SC_PQ_C_I32: RANGE(int32_t, i)
    case SC_PQ_C_I64: RANGE(int64_t, l)
    case SC_PQ_C_I128: RANGE(sc_i128, w)
    case SC_PQ_C_F32: RANGE_REAL(float, f)
    case SC_PQ_C_F64: RANGE_REAL(double, d)
    case SC_PQ_C_STR: return range_strings(r, cells, n, keep);
    case SC_PQ_C_MOMENT: return true; /* has no order that readers agree on */
    }
    return true;
}

int sc_pq_value_compare(enum sc_pq_cell c, const union sc_pq_value *a, const union sc_pq_value *b) {
#define CMP(m) (a->m > b->m) - (a->m < b->m)
    switch (c) {
    case SC_PQ_C_BOOL: return CMP(b);
    case SC_PQ_C_I32: return CMP(i);
    case SC_PQ_C_I128: return CMP(w);
    case SC_PQ_C_F32: return CMP(f);
    case SC_PQ_C_F64: return CMP(d);
    case SC_PQ_C_STR: return sc_str_cmp(sc_strv_str(&a->s), sc_strv_str(&b->s));
    default: return CMP(l);
    }
#undef CMP
}

/* The first `most` bytes or fewer; a greatest value is raised where it is cut. Text stays text: cut between characters and raised by a
 * character. Length 0 when nothing is left to raise. */
static size_t cut(char *p, size_t most, bool is_max, bool text) {
    size_t n = most;
    if (text)
        while (n && ((unsigned char)p[n] & 0xc0) == 0x80) n--;
    while (is_max && n) {
        unsigned char last = (unsigned char)p[n - 1];
        if (last < (text ? 0x7f : 0xff)) {
            p[n - 1] = (char)(last + 1);
            return n;
        }
        n--; /* of text only plain letters are raised: others are left out */
    }
    return n;
}

struct sc_str sc_pq_bound_bytes(struct sc_arena *a, enum sc_pq_cell c, const struct sc_pq_node *leaf, const union sc_pq_value *v, bool is_max, size_t most, bool *exact) {
    union sc_pq_value x = *v;
    struct sc_buf b = {0};
    *exact = true;
    if (c == SC_PQ_C_STR) {
        size_t n = v->s.n > most && !leaf->length ? most + 1 : v->s.n;
        char *p = sc_arena_strndup(a, sc_strv_ptr(&v->s), n);
        if (!p) return (struct sc_str){0};
        if (n > most && !leaf->length) {
            *exact = false;
            n = cut(p, most, is_max, leaf->logical == SC_PQ_STRING);
            if (!n && is_max) return (struct sc_str){0};
        }
        return (struct sc_str){p, n};
    }
    /* both zeros are equal to SQL: the bounds include either */
    if (c == SC_PQ_C_F32 && x.f == 0) x.f = is_max ? 0.0f : -0.0f;
    if (c == SC_PQ_C_F64 && x.d == 0) x.d = is_max ? 0.0 : -0.0;
    sc_pq_cells_put(&b, c, (uint32_t)leaf->length, &x, 1);
    return sc_buf_detach(&b, a);
}
