/* The bytes, little-endian: 0 ints of the head (2, or 5), 1 version (1; 2 with a single item), 2 family 15, 3 flags, 4 k (16 bits), 6 the least
 * capacity of a level, 7 zero. An empty sketch ends here; a single item follows at once. Else 8 how many values there were (64 bits), 16 the
 * smallest k, 18 levels, 19 zero; for each level where its items begin in an array of the whole capacity, whose end they fill; the smallest
 * and the greatest item; the items. */
#include "kll.h"

#include <math.h>

#include "order.h"

#define LEAST 8u /* capacity of a level */
enum { EMPTY = 1, SORTED = 2, SINGLE = 4 };

static inline int compare(const struct sc_kll *s, union sc_kll_item a, union sc_kll_item b) { return s->kind == SC_KLL_LONG ? (a.i > b.i) - (a.i < b.i) : (a.d > b.d) - (a.d < b.d); }
static int by_double(const void *a, const void *b) { return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b); }

static void sort(const struct sc_kll *s, union sc_kll_item *v, uint32_t n) {
    if (n && s->kind == SC_KLL_LONG) sc_keys_sort(&v->i, n);
    else if (n) qsort(v, n, sizeof *v, by_double);
}

/* k for the highest level, two thirds of it for each one below. */
static uint32_t capacity(uint32_t k, uint32_t levels, uint32_t level) {
    double c = round(k * pow(2.0 / 3, levels - level - 1));
    return SC_MAX((uint32_t)c, LEAST);
}

static uint32_t total(uint32_t k, uint32_t levels) {
    uint32_t sum = 0;
    for (uint32_t i = 0; i < levels; i++) sum += capacity(k, levels, i);
    return sum;
}

static void place_levels(struct sc_kll *s) {
    for (uint32_t l = s->levels, at = 0; s->items && l--; at += s->level[l].n) s->level[l].v = s->items + at;
}

static struct sc_error *raise_levels(struct sc_kll *s, uint32_t levels, struct sc_agg_heap *heap) {
    if (levels <= s->levels) return NULL;
    if (levels > SC_KLL_LEVELS) return SC_ERR(INTERNAL_ERROR, {"message", "A KLL sketch has too many levels."});
    struct sc_kll_level *more = sc_agg_room(heap, levels * sizeof *more);
    SC_TRY_ALLOC(more);
    if (s->levels) memcpy(more, s->level, s->levels * sizeof *more);
    s->level = more;
    s->levels = levels;
    s->room = total(s->k, levels);
    place_levels(s);
    return NULL;
}

struct sc_error *sc_kll_init(struct sc_kll *s, enum sc_kll_kind kind, uint32_t k, struct sc_agg_heap *heap) {
    *s = (struct sc_kll){.kind = kind, .k = k, .random = UINT64_C(0x9e3779b97f4a7c15)};
    return raise_levels(s, 1, heap);
}

/* For n more items. Only a merge needs more than the capacities add up to. */
static struct sc_error *make_room(struct sc_kll *s, size_t n, struct sc_agg_heap *heap) {
    const size_t needed = s->retained + n, usual = 3 * (size_t)s->k + LEAST * SC_KLL_LEVELS;
    if (needed <= s->cap) return NULL;
    const size_t cap = SC_MAX(SC_MAX(SC_MIN((size_t)s->cap * 2, needed <= usual ? usual : SIZE_MAX), needed), 4u);
    union sc_kll_item *more = sc_agg_room(heap, cap * sizeof *more);
    SC_TRY_ALLOC(more);
    if (s->retained) memcpy(more, s->items, s->retained * sizeof *more);
    s->items = more;
    s->cap = (uint32_t)cap;
    place_levels(s);
    return NULL;
}

/* While there are too many items, the lowest full level gives every other one to the next, beginning with the first or the second by chance. */
static struct sc_error *compress(struct sc_kll *s, struct sc_agg_heap *heap) {
    while (s->retained > s->room) {
        uint32_t at = 0;
        while (at + 1 < s->levels && s->level[at].n < capacity(s->k, s->levels, at)) at++;
        if (at + 1 == s->levels) SC_TRY(raise_levels(s, s->levels + 1, heap));
        struct sc_kll_level *l = &s->level[at];
        sort(s, l->v, l->n);
        s->random ^= s->random << 13;
        s->random ^= s->random >> 7;
        s->random ^= s->random << 17;
        uint32_t odd = l->n & 1; /* one stays */
        const union sc_kll_item first = l->v[0], *lower = l->v + l->n;
        union sc_kll_item *to = l->v; /* the end of the next level */
        for (uint32_t i = odd + (s->random >> 40 & 1); i < l->n; i += 2) *to++ = l->v[i];
        if (odd) *to++ = first;
        memmove(to, lower, (size_t)(s->items + s->retained - lower) * sizeof *to);
        s->retained -= l->n / 2;
        l[1].n += l->n / 2;
        l->n = odd;
        place_levels(s);
    }
    return NULL;
}

static inline void note(struct sc_kll *s, union sc_kll_item min, union sc_kll_item max) {
    if (!s->n || compare(s, min, s->min) < 0) s->min = min;
    if (!s->n || compare(s, max, s->max) > 0) s->max = max;
}

struct sc_error *sc_kll_add(struct sc_kll *s, union sc_kll_item v, struct sc_agg_heap *heap) {
    if (s->kind != SC_KLL_LONG && isnan(v.d)) return NULL;
    note(s, v, v);
    s->n++;
    if (s->retained == s->cap) SC_TRY(make_room(s, 1, heap));
    s->items[s->retained++] = v;
    s->level[0].n++;
    return s->retained > s->room ? compress(s, heap) : NULL;
}

struct sc_error *sc_kll_merge(struct sc_kll *s, const struct sc_kll *other, struct sc_agg_heap *heap) {
    if (!other->n) return NULL;
    note(s, other->min, other->max);
    s->n += other->n;
    SC_TRY(raise_levels(s, other->levels, heap));
    SC_TRY(make_room(s, other->retained, heap));
    s->retained += other->retained;
    union sc_kll_item *end = s->items + s->retained;
    for (uint32_t l = 0; l < other->levels; l++) {
        struct sc_kll_level *own = &s->level[l];
        end -= own->n + other->level[l].n;
        memcpy(end + own->n, other->level[l].v, other->level[l].n * sizeof *end);
        own->v = memmove(end, own->v, own->n * sizeof *end);
        own->n += other->level[l].n;
    }
    return compress(s, heap);
}

double sc_kll_rank(const struct sc_kll *s, union sc_kll_item v) {
    double below = 0;
    for (uint32_t l = 0; l < s->levels; l++)
        for (uint32_t i = 0; i < s->level[l].n; i++)
            if (compare(s, s->level[l].v[i], v) <= 0) below += (double)(UINT64_C(1) << l);
    return below / (double)s->n;
}

/* Selection among the levels' items, which lie one level after another: each round halves the level that has most left. */
static int64_t select_weighted(const struct sc_kll *s, int64_t *items, double rank) {
    int64_t *left[SC_KLL_LEVELS], best = s->max.i;
    uint32_t n[SC_KLL_LEVELS] = {0}, low[SC_KLL_LEVELS];
    double below = 0;
    for (uint32_t l = 0; l < s->levels; items += n[l++]) left[l] = items, n[l] = s->level[l].n;
    for (;;) {
        uint32_t most = 0;
        for (uint32_t l = 1; l < s->levels; l++) most = n[l] > n[most] ? l : most;
        if (!n[most]) return best;
        const int64_t pivot = sc_keys_select(left[most], n[most], n[most] / 2);
        double weight = below;
        for (uint32_t l = 0; l < s->levels; l++) {
            low[l] = (uint32_t)sc_keys_partition(left[l], n[l], pivot, true);
            weight += (double)low[l] * (double)(UINT64_C(1) << l);
        }
        const bool is_enough = weight / (double)s->n >= rank;
        if (is_enough) best = pivot;
        else below = weight;
        for (uint32_t l = 0; l < s->levels; l++) {
            n[l] = is_enough ? (uint32_t)sc_keys_partition(left[l], low[l], pivot, false) : n[l] - low[l];
            left[l] += is_enough ? 0 : low[l];
        }
    }
}

/* Of a sketch that still has all its values. */
static int64_t select_exact(int64_t *items, uint32_t n, double rank) {
    uint32_t k = (uint32_t)SC_MIN(SC_MAX(rank * n - 2, 0), n - 1);
    while (k + 1 < n && (double)(k + 1) / n < rank) k++;
    return sc_keys_select(items, n, k);
}

struct sc_error *sc_kll_quantile(const struct sc_kll *s, double rank, union sc_kll_item *ret) {
    uint32_t n = 0;
    union sc_kll_item *all = calloc(s->retained, sizeof *all);
    SC_TRY_ALLOC(all);
    for (uint32_t l = 0; l < s->levels; l++)
        for (uint32_t i = 0; i < s->level[l].n; i++) all[n++] = s->level[l].v[i];
    if (s->kind == SC_KLL_LONG) {
        ret->i = s->levels == 1 ? select_exact(&all->i, n, rank) : select_weighted(s, &all->i, rank);
        free(all);
        return NULL;
    }
    sort(s, all, n);
    uint32_t low = 0, high = n - 1; /* ranks rise */
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (sc_kll_rank(s, all[middle]) >= rank)
            high = middle;
        else
            low = middle + 1;
    }
    *ret = all[low];
    free(all);
    return NULL;
}

/* ---- bytes ---- */

static void put_item(const struct sc_kll *s, struct sc_buf *b, union sc_kll_item v) {
    float f = s->kind == SC_KLL_FLOAT ? (float)v.d : 0;
    if (s->kind == SC_KLL_FLOAT)
        sc_put_bytes(b, &f, 4);
    else
        sc_put_bytes(b, &v, 8);
}

void sc_kll_write(const struct sc_kll *s, struct sc_buf *out) {
    const uint8_t head[8] = {s->n < 2 ? 2 : 5, s->n == 1 ? 2 : 1, 15, s->n == 0 ? EMPTY : s->n == 1 ? SINGLE : 0, (uint8_t)s->k, (uint8_t)(s->k >> 8), LEAST, 0};
    sc_put_bytes(out, head, sizeof head);
    if (!s->n) return;
    if (s->n == 1) {
        put_item(s, out, s->min);
        return;
    }
    sc_put_u64(out, s->n);
    const uint8_t more[4] = {(uint8_t)s->k, (uint8_t)(s->k >> 8), (uint8_t)s->levels, 0};
    sc_put_bytes(out, more, sizeof more);
    uint32_t at = total(s->k, s->levels) - s->retained;
    for (uint32_t l = 0; l < s->levels; at += s->level[l++].n) sc_put_u32(out, at);
    put_item(s, out, s->min);
    put_item(s, out, s->max);
    for (uint32_t l = 0; l < s->levels; l++)
        if (s->kind == SC_KLL_FLOAT)
            for (uint32_t i = 0; i < s->level[l].n; i++) put_item(s, out, s->level[l].v[i]);
        else
            sc_put_bytes(out, s->level[l].v, s->level[l].n * sizeof *s->level[l].v);
}

static union sc_kll_item get_item(enum sc_kll_kind kind, struct sc_reader *r) {
    union sc_kll_item v = {0};
    float f = 0;
    const unsigned char *p = sc_get_bytes(r, kind == SC_KLL_FLOAT ? 4 : 8);
    if (p && kind == SC_KLL_FLOAT)
        memcpy(&f, p, 4), v.d = (double)f;
    else if (p)
        memcpy(&v, p, 8);
    return v;
}

bool sc_kll_read(struct sc_arena *a, enum sc_kll_kind kind, struct sc_str s, struct sc_kll *ret, bool *ret_no_memory) {
    struct sc_reader r = sc_reader(s.p, s.n);
    const unsigned char *head = sc_get_bytes(&r, 8);
    *ret_no_memory = false;
    if (!head || head[2] != 15 || (head[0] != 2 && head[0] != 5) || head[1] < 1 || head[1] > 2) return false;
    uint32_t k = head[4] | (uint32_t)head[5] << 8, from[SC_KLL_LEVELS + 1];
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, a};
    if (k < SC_KLL_K_MIN || (*ret_no_memory = sc_kll_init(ret, kind, k, &heap.base) != NULL)) return false;
    if (head[3] & EMPTY) return true;
    if (head[3] & SINGLE) {
        union sc_kll_item v = get_item(kind, &r);
        struct sc_error *e = r.failed ? NULL : sc_kll_add(ret, v, &heap.base);
        *ret_no_memory = e != NULL;
        return !r.failed && !e;
    }
    uint64_t n = sc_get_u64(&r);
    const unsigned char *more = sc_get_bytes(&r, 4);
    if (!more || !more[2] || more[2] > SC_KLL_LEVELS || !n) return false;
    if ((*ret_no_memory = raise_levels(ret, more[2], &heap.base) != NULL)) return false;
    for (uint32_t l = 0; l < ret->levels; l++) from[l] = sc_get_u32(&r);
    from[ret->levels] = total(k, ret->levels);
    ret->min = get_item(kind, &r);
    ret->max = get_item(kind, &r);
    uint64_t items = 0;
    for (uint32_t l = 0; l < ret->levels; l++) {
        ret->level[l].n = from[l + 1] - from[l]; /* modulo 2^32: releases up to 0.3.0 stored overfull sketches, which begin below zero */
        items += ret->level[l].n;
    }
    if (items > sc_get_left(&r) / sizeof(float) || (*ret_no_memory = make_room(ret, items, &heap.base) != NULL)) return false;
    ret->retained = (uint32_t)items;
    for (uint32_t l = 0; l < ret->levels; l++)
        for (uint32_t i = 0; i < ret->level[l].n; i++) ret->level[l].v[i] = get_item(kind, &r);
    unsigned __int128 weight = 0; /* items stand for all values: without one there would be no answer */
    for (uint32_t l = 0; l < ret->levels; l++) weight += (unsigned __int128)ret->level[l].n << l;
    ret->n = n;
    if (r.failed || weight != n) return false;
    struct sc_error *e = compress(ret, &heap.base);
    const bool ok = !e;
    *ret_no_memory = e && e->cls == SC_E_OUT_OF_MEMORY;
    sc_error_free(e);
    return ok;
}
