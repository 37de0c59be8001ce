#include "dict_out.h"

#include <xxhash.h>

#define K UINT64_C(0x9e3779b97f4a7c15)
#define FIRST_CAP 1024u

static inline uint32_t hash4(uint32_t v) { return (uint32_t)((v * K) >> 32); }
static inline uint32_t hash8(uint64_t v) { return (uint32_t)(((v ^ v >> 32) * K) >> 32); }
static inline uint32_t hash16(sc_i128 v) { return hash8((uint64_t)v ^ (uint64_t)((unsigned __int128)v >> 64) * K); }
static inline uint32_t hash_str(const struct sc_strv *s) {
    uint64_t w[2];
    if (s->n > SC_STRV_INLINE) return (uint32_t)XXH3_64bits(s->ptr, s->n);
    memcpy(w, s, 16);
    return hash8(w[0] ^ (w[1] * K));
}

static uint32_t hash_of(const struct sc_pq_dict_out *d, const unsigned char *cell) {
    uint32_t a;
    uint64_t b;
    sc_i128 c;
    if (d->cell == SC_PQ_C_STR) return hash_str((const struct sc_strv *)(const void *)cell);
    switch (d->size) {
    case 4: memcpy(&a, cell, 4); return hash4(a);
    case 8: memcpy(&b, cell, 8); return hash8(b);
    default: memcpy(&c, cell, 16); return hash16(c);
    }
}

static void place(struct sc_pq_dict_out *d, uint32_t code) {
    uint32_t s = hash_of(d, d->cells + (size_t)code * d->size) & d->mask;
    while (d->slots[s]) s = (s + 1) & d->mask;
    d->slots[s] = code + 1;
}

/* Half of the slots stay free. */
static bool grow(struct sc_pq_dict_out *d) {
    uint32_t cap = d->cap ? d->cap * 2 : FIRST_CAP;
    unsigned char *cells = cap > d->cap ? realloc(d->cells, (size_t)cap * d->size) : NULL;
    if (cells) d->cells = cells;
    uint32_t *slots = cells ? calloc((size_t)cap * 2, sizeof *slots) : NULL;
    if (!slots) return false;
    free(d->slots);
    d->slots = slots;
    d->cap = cap;
    d->mask = cap * 2 - 1;
    for (uint32_t i = 0; i < d->n; i++) place(d, i);
    return true;
}

static bool add_string(struct sc_pq_dict_out *d, struct sc_arena *keep, struct sc_strv s) {
    if (s.n > SC_STRV_INLINE) {
        char *p = sc_arena_alloc(keep, s.n);
        if (!p) return false;
        memcpy(p, s.ptr, s.n);
        s.ptr = p;
    }
    memcpy(d->cells + (size_t)d->n++ * sizeof s, &s, sizeof s);
    d->bytes += 4 + s.n;
    return true;
}

/* One loop a width: looks each value up and adds it where its chain ends. */
#define CODES(T, HASH, SAME, ADD)                                                       \
    {                                                                                   \
        const T *x = cells;                                                             \
        for (uint32_t i = 0; i < n; i++) {                                              \
            if (d->n == d->cap && !grow(d)) return false;                               \
            const T *known = (const T *)(const void *)d->cells;                         \
            uint32_t s = HASH & d->mask;                                                \
            while (d->slots[s] && !(SAME)) s = (s + 1) & d->mask;                       \
            if (!d->slots[s]) {                                                         \
                ADD;                                                                    \
                d->slots[s] = d->n;                                                     \
            }                                                                           \
            codes[i] = d->slots[s] - 1;                                                 \
        }                                                                               \
        return true;                                                                    \
    }
#define ADD_PLAIN memcpy(d->cells + (size_t)d->n++ * sizeof x[i], &x[i], sizeof x[i]), d->bytes += sizeof x[i]
#define ADD_STRING if (!add_string(d, keep, x[i])) return false

bool sc_pq_dict_out_codes(struct sc_pq_dict_out *d, struct sc_arena *keep, const void *cells, uint32_t n, uint32_t *codes) {
    if (d->cell == SC_PQ_C_STR) CODES(struct sc_strv, hash_str(&x[i]), sc_strv_eq(&known[d->slots[s] - 1], &x[i]), ADD_STRING)
    switch (d->size) {
    case 4: CODES(uint32_t, hash4(x[i]), known[d->slots[s] - 1] == x[i], ADD_PLAIN)
    case 8: CODES(uint64_t, hash8(x[i]), known[d->slots[s] - 1] == x[i], ADD_PLAIN)
    default: CODES(sc_i128, hash16(x[i]), known[d->slots[s] - 1] == x[i], ADD_PLAIN)
    }
}

bool sc_pq_dict_out_translate(struct sc_pq_dict_out *d, struct sc_arena *keep, const struct sc_vec *v, const uint32_t *rows, uint32_t n, uint32_t *codes) {
    const struct sc_dict *from = v->dict;
    if (d->from != from->id || !d->map) {
        if (from->n > d->n_map || !d->map) {
            uint32_t *map = realloc(d->map, (size_t)SC_MAX(from->n, 1u) * sizeof *map);
            if (!map) return false;
            d->map = map;
            d->n_map = from->n;
        }
        d->from = from->id;
        memset(d->map, 0xff, (size_t)from->n * sizeof *d->map);
    }
    for (uint32_t i = 0; i < n; i++) {
        uint32_t entry = v->codes[rows[i]];
        if (d->map[entry] == UINT32_MAX && !sc_pq_dict_out_codes(d, keep, (const char *)from->data + (size_t)entry * d->size, 1, &d->map[entry])) return false;
        codes[i] = d->map[entry];
    }
    return true;
}

void sc_pq_dict_out_clear(struct sc_pq_dict_out *d) {
    if (d->slots) memset(d->slots, 0, ((size_t)d->mask + 1) * sizeof *d->slots);
    d->n = 0;
    d->bytes = 0;
    d->from = 0; /* identities begin at 1 */
}

void sc_pq_dict_out_free(struct sc_pq_dict_out *d) {
    free(d->cells);
    free(d->slots);
    free(d->map);
    *d = (struct sc_pq_dict_out){0};
}
