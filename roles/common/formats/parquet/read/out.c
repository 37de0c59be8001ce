#include "out.h"

#include "nulls.h"
#include "roles/common/formats/parquet/codec/bits.h"

struct sc_error *sc_pq_out_init(struct sc_pq_out *o, uint8_t size, bool codes, uint32_t cap) {
    size_t room = sc_round_up(cap, 64);
    *o = (struct sc_pq_out){.cap = cap, .size = size};
    o->data = aligned_alloc(64, sc_round_up(room * SC_MAX(size, 1), 64));
    o->valid = aligned_alloc(64, sc_round_up(room / 8 + 8, 64));
    o->codes = codes ? aligned_alloc(64, room * 4) : NULL;
    if (!o->data || !o->valid || (codes && !o->codes)) {
        sc_pq_out_free(o);
        return sc_error_no_memory();
    }
    memset(o->data, 0, room * size);
    if (codes) memset(o->codes, 0, room * 4);
    return NULL;
}

void sc_pq_out_free(struct sc_pq_out *o) {
    free(o->data);
    free(o->valid);
    free(o->codes);
    *o = (struct sc_pq_out){0};
}

#define EACH_SIZE(size, X) \
    switch (size) {        \
    case 1: X(uint8_t) break;   \
    case 2: X(uint16_t) break;  \
    case 4: X(uint32_t) break;  \
    case 8: X(uint64_t) break;  \
    default: X(sc_i128) break;  \
    }

void sc_pq_gather(void *to, const void *from, const uint32_t *at, uint32_t n, uint32_t size) {
#define GATHER(T)                                        \
    {                                                    \
        T *restrict t = to;                              \
        const T *restrict f = from;                      \
        uint32_t i = 0;                                  \
        for (; i + 4 <= n; i += 4) {                     \
            T a = f[at[i]], b = f[at[i + 1]];            \
            T c = f[at[i + 2]], d = f[at[i + 3]];        \
            t[i] = a;                                    \
            t[i + 1] = b;                                \
            t[i + 2] = c;                                \
            t[i + 3] = d;                                \
        }                                                \
        for (; i < n; i++) t[i] = f[at[i]];              \
    }
    EACH_SIZE(size, GATHER)
#undef GATHER
}

void sc_pq_out_flatten(struct sc_pq_out *o) {
    if (o->n && o->form == SC_DICT) sc_pq_gather(o->data, o->dict->data, o->codes, o->n, o->size);
    o->form = SC_FLAT;
    o->is_inner = false;
}

/* The values that codes stand for, of the rows sel[]. */
static void gather_values(struct sc_pq_out *o, const struct sc_pq_out *from, const uint32_t *sel, uint32_t n_sel) {
#define BY_CODE(T)                                                             \
    {                                                                          \
        T *restrict t = (T *)(void *)o->data + o->n;                           \
        const T *restrict f = from->dict->data;                                \
        for (uint32_t i = 0; i < n_sel; i++) t[i] = f[from->codes[sel[i]]];    \
    }
    EACH_SIZE(o->size, BY_CODE)
#undef BY_CODE
}

void sc_pq_out_need_nulls(struct sc_pq_out *o) {
    if (o->has_nulls) return;
    o->has_nulls = true;
    sc_bits_fill(o->valid, 0, o->n, true);
}

void sc_pq_out_spread(struct sc_pq_out *o, uint32_t at, uint32_t n, uint32_t ones) {
    if (o->form == SC_DICT)
        sc_pq_spread(o->codes + at, sizeof *o->codes, o->valid, at, n, ones);
    else
        sc_pq_spread(o->data + (size_t)at * o->size, o->size, o->valid, at, n, ones);
}

void sc_pq_out_scatter(struct sc_pq_out *o, const uint32_t *sel, uint32_t n_sel, uint32_t n) {
#define SCATTER(T) for (uint32_t i = n_sel; i-- > 0;) ((T *)(void *)o->data)[sel[i]] = ((T *)(void *)o->data)[i];
    if (o->form == SC_DICT) {
        for (uint32_t i = n_sel; i-- > 0;) o->codes[sel[i]] = o->codes[i];
    } else {
        EACH_SIZE(o->size, SCATTER)
    }
    for (uint32_t i = o->has_nulls ? n_sel : 0; i-- > 0;) {
        uint64_t *word = &o->valid[sel[i] / 64];
        *word = (*word & ~((uint64_t)1 << sel[i] % 64)) | (uint64_t)sc_bit(o->valid, i) << sel[i] % 64;
    }
    o->n = n;
}

void sc_pq_out_gather(struct sc_pq_out *o, const struct sc_pq_out *from, const uint32_t *sel, uint32_t n_sel) {
    if (!o->n) {
        o->form = from->is_inner ? SC_FLAT : from->form;
        o->dict = from->dict;
    }
    if (o->form != from->form || from->is_inner) sc_pq_out_flatten(o);
    const void *values = from->in_place ? from->in_place : from->data;
    if (o->form == SC_DICT) {
        sc_pq_gather(o->codes + o->n, from->codes, sel, n_sel, 4);
    } else if (from->form == SC_DICT) {
        gather_values(o, from, sel, n_sel);
    } else {
        sc_pq_gather(o->data + (size_t)o->n * o->size, values, sel, n_sel, o->size);
    }
    if (from->has_nulls) {
        sc_pq_out_need_nulls(o);
        sc_pq_gather_bits(o->valid, o->n, from->valid, sel, n_sel);
    } else if (o->has_nulls) {
        sc_bits_fill(o->valid, o->n, n_sel, true);
    }
    o->n += n_sel;
}
