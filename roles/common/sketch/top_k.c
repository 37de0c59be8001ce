/* The bytes: how many nulls (8, big-endian), then little-endian 0 longs before the counts (1: no values, 4), 1 version 1, 2 family 10, 3 and 4 log2 of the
 * greatest and the present table, 5 flags; the number of values, all rows, by how much counts are lowered; the counts, then the values:
 * whole numbers of 8 bytes as they are, others behind a byte for their type, strings and decimals behind their length, booleans as bits. */
#include "top_k.h"

#include <math.h>
#include <stdlib.h>

#include "base/buf.h"
#include "roles/common/column/loops.h"
#include "roles/common/value/string/java_hash.h"

enum { EMPTY = 5, LG_MIN = 3, ROOM_LG_MIN = 5 };

static bool is_text(const struct sc_type *t) { return sc_phys_of(t) == SC_P_STR || t->id == SC_T_DECIMAL; }

/* What tells numbers apart in the bytes; 0: they stand alone. */
static uint8_t mark_of(const struct sc_type *t) {
    switch (sc_phys_of(t)) {
    case SC_P_I8: return 2;
    case SC_P_I16: return 3;
    case SC_P_I32: return 9;
    case SC_P_F32: return 6;
    case SC_P_F64: return 4;
    default: return 0;
    }
}

/* ---- values ---- */

/* Counts from outside may be of any size. */
static int64_t plus(int64_t a, int64_t b) {
    int64_t sum;
    return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

static int32_t fold(uint64_t v) { return (int32_t)(uint32_t)(v ^ v >> 32); }

static int32_t code_of(const struct sc_type *t, struct sc_str s) {
    uint64_t v = 0;
    enum sc_phys phys = sc_phys_of(t);
    if (phys == SC_P_STR) return sc_java_string_hash(s);
    memcpy(&v, s.p, SC_MIN(s.n, sizeof v));
    if (phys == SC_P_BOOL) return v ? 1231 : 1237;
    if (phys == SC_P_I8) return (int8_t)v;
    if (phys == SC_P_I16) return (int16_t)v;
    return s.n == 4 ? (int32_t)(uint32_t)v : fold(v);
}

/* The bytes of a value that is not null, whatever width its vector has; `room` has 16. */
static struct sc_str bytes_of(const struct sc_type *t, const struct sc_vec *v, uint32_t row, char *room) {
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row), size = t->id == SC_T_DECIMAL ? 16 : sc_phys_size(sc_phys_of(t));
    if (v->phys == SC_P_STR) return sc_strv_str(&((const struct sc_strv *)p)[at]);
    if (v->phys == SC_P_F32) {
        float x = ((const float *)p)[at];
        x = x == 0 ? 0 : isnan(x) ? NAN : x;
        memcpy(room, &x, 4);
    } else if (v->phys == SC_P_F64) {
        double x = ((const double *)p)[at];
        x = x == 0 ? 0 : isnan(x) ? (double)NAN : x;
        memcpy(room, &x, 8);
    } else {
        sc_i128 x = sc_int_at(p, v->phys, at);
        memcpy(room, &x, size);
    }
    return (struct sc_str){room, size};
}

static void put_value(const struct sc_type *t, struct sc_str s, struct sc_build *to) {
    if (to->phys == SC_P_STR) {
        sc_build_str(to, s);
        return;
    }
    void *slot = sc_build_slot(to);
    if (slot) memcpy(slot, s.p, sc_phys_size(sc_phys_of(t)));
}

/* ---- the table ---- */

static struct sc_error *places(struct sc_top *t, unsigned lg, struct sc_agg_heap *heap) {
    t->items = sc_agg_room(heap, sizeof *t->items << lg);
    SC_TRY_ALLOC(t->items);
    t->lg = (uint8_t)lg;
    t->n = 0;
    return NULL;
}

struct sc_error *sc_top_init(struct sc_top *t, const struct sc_type *type, uint32_t max, struct sc_agg_heap *heap) {
    *t = (struct sc_top){.type = type, .max = max, .lg_max = LG_MIN};
    while ((3u << t->lg_max) / 4 < max) t->lg_max++;
    return places(t, LG_MIN, heap);
}

static struct sc_top_item *find(const struct sc_top *t, struct sc_str s, int32_t code) {
    uint64_t h = (uint64_t)(int64_t)code, mask = (UINT64_C(1) << t->lg) - 1;
    h = (h ^ h >> 33) * UINT64_C(0xff51afd7ed558ccd);
    h = (h ^ h >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
    h ^= h >> 33;
    while (t->items[h & mask].count && !sc_str_eq(t->items[h & mask].s, s)) h++;
    return &t->items[h & mask];
}

static unsigned room_lg(size_t n) {
    unsigned lg = ROOM_LG_MIN;
    while ((size_t)1 << lg < n) lg++;
    return lg;
}

static struct sc_error *keep(struct sc_top *t, struct sc_str *s, struct sc_agg_heap *heap) {
    unsigned lg = room_lg(s->n);
    char *p = lg < 32 ? t->spare[lg] : NULL;
    if (p)
        memcpy(&t->spare[lg], p, sizeof(void *));
    else
        p = lg < 31 ? sc_agg_room(heap, (size_t)1 << lg) : NULL;
    SC_TRY_ALLOC(p);
    if (s->n) memcpy(p, s->p, s->n);
    s->p = p;
    return NULL;
}

static void drop(struct sc_top *t, struct sc_str s) {
    char *p = (char *)(uintptr_t)s.p;
    unsigned lg = room_lg(s.n);
    memcpy(p, &t->spare[lg], sizeof(void *));
    t->spare[lg] = p;
}

/* The same values in a table of this size, in the order of their places. */
static struct sc_error *rebuild(struct sc_top *t, unsigned lg, struct sc_agg_heap *heap) {
    const struct sc_top old = *t;
    SC_TRY(places(t, lg, heap));
    for (size_t i = 0; i < (size_t)1 << old.lg; i++) {
        if (!old.items[i].count) continue;
        *find(t, old.items[i].s, old.items[i].code) = old.items[i];
        t->n++;
    }
    return NULL;
}

static int by_size(const void *a, const void *b) {
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Lowers all counts by their median; those that have none left go. */
static struct sc_error *purge(struct sc_top *t) {
    size_t size = (size_t)1 << t->lg;
    struct sc_top_item *all = malloc(size * sizeof *all);
    int64_t *counts = malloc((t->n + 1) * sizeof *counts);
    if (!all || !counts) {
        free(all);
        free(counts);
        return sc_error_no_memory();
    }
    uint32_t n = 0;
    for (size_t i = 0; i < size; i++)
        if (t->items[i].count) counts[n++] = t->items[i].count;
    qsort(counts, n, sizeof *counts, by_size);
    int64_t by = counts[n / 2];
    memcpy(all, t->items, size * sizeof *all);
    memset(t->items, 0, size * sizeof *all);
    t->n = 0;
    t->lowered = plus(t->lowered, by);
    for (size_t i = 0; i < size; i++) {
        if (!all[i].count) continue;
        all[i].count -= by;
        if (all[i].count <= 0) {
            drop(t, all[i].s);
            continue;
        }
        *find(t, all[i].s, all[i].code) = all[i];
        t->n++;
    }
    free(all);
    free(counts);
    return NULL;
}

static struct sc_error *count(struct sc_top *t, struct sc_str s, int64_t by, struct sc_agg_heap *heap) {
    int32_t code = code_of(t->type, s);
    struct sc_top_item *i = find(t, s, code);
    t->rows = plus(t->rows, by);
    if (i->count) {
        i->count = plus(i->count, by);
        return NULL;
    }
    SC_TRY(keep(t, &s, heap));
    *i = (struct sc_top_item){by, s, code};
    t->n++;
    if (t->n <= (3u << t->lg) / 4) return NULL;
    return t->lg < t->lg_max ? rebuild(t, t->lg + 1u, heap) : purge(t);
}

struct sc_error *sc_top_add(struct sc_top *t, const struct sc_vec *v, uint32_t row, struct sc_agg_heap *heap) {
    char room[16];
    if (!sc_vec_is_null(v, row)) return count(t, bytes_of(t->type, v, row, room), 1, heap);
    t->nulls++;
    return NULL;
}

/* ---- bytes ---- */

void sc_top_write(const struct sc_top *t, struct sc_buf *b) {
    const uint8_t head[8] = {t->n ? 4 : 1, 1, 10, t->lg_max, t->lg, t->n ? 0 : EMPTY, 0, 0};
    size_t size = (size_t)1 << t->lg;
    uint8_t bits = 0, at = 0, mark = mark_of(t->type);
    sc_put_u64(b, __builtin_bswap64((uint64_t)t->nulls));
    sc_put_bytes(b, head, sizeof head);
    if (!t->n) return;
    sc_put_u64(b, t->n);
    sc_put_u64(b, (uint64_t)t->rows);
    sc_put_u64(b, (uint64_t)t->lowered);
    for (size_t i = 0; i < size; i++)
        if (t->items[i].count) sc_put_u64(b, (uint64_t)t->items[i].count);
    for (size_t i = 0; i < size; i++) {
        struct sc_str s = t->items[i].s;
        if (!t->items[i].count) continue;
        if (t->type->id == SC_T_BOOLEAN) {
            bits = (uint8_t)(bits | (s.p[0] != 0) << at++);
            continue;
        }
        if (is_text(t->type)) sc_put_u32(b, (uint32_t)s.n);
        if (mark) sc_put_u8(b, mark);
        sc_put_bytes(b, s.p, s.n);
    }
    if (t->type->id == SC_T_BOOLEAN) sc_put_u8(b, bits);
}

/* Value number i of those that r has yet to give. */
static bool value_from(const struct sc_type *t, struct sc_reader *r, uint32_t i, char *room, struct sc_str *ret) {
    uint32_t n = t->id == SC_T_DECIMAL ? 16 : sc_phys_size(sc_phys_of(t));
    if (t->id == SC_T_BOOLEAN) {
        if (i > 7 || !sc_get_left(r)) return false;
        room[0] = (char)(r->p[0] >> i & 1);
        *ret = (struct sc_str){room, 1};
        return true;
    }
    if (is_text(t)) {
        uint32_t given = sc_get_u32(r);
        if (t->id == SC_T_DECIMAL && given != n) return false;
        n = given;
    }
    if (mark_of(t) && sc_get_u8(r) != mark_of(t)) return false;
    const unsigned char *p = sc_get_bytes(r, n);
    *ret = (struct sc_str){(const char *)p, n};
    return p != NULL;
}

struct sc_error *sc_top_merge(struct sc_top *t, struct sc_str other, struct sc_agg_heap *heap, bool *ret_known) {
    struct sc_reader r = sc_reader(other.p, other.n);
    int64_t nulls = (int64_t)__builtin_bswap64(sc_get_u64(&r)), rows = t->rows;
    const unsigned char *head = sc_get_bytes(&r, 8);
    *ret_known = false;
    if (!head || head[1] != 1 || head[2] != 10 || nulls < 0) return NULL;
    t->nulls = plus(t->nulls, nulls);
    *ret_known = head[5] & EMPTY;
    if (*ret_known) return NULL;
    uint64_t n = sc_get_u64(&r);
    int64_t their_rows = (int64_t)sc_get_u64(&r), lowered = (int64_t)sc_get_u64(&r);
    if (r.failed || n > sc_get_left(&r) / 8 || their_rows < 0 || lowered < 0) return NULL;
    struct sc_reader counts = sc_reader(sc_get_bytes(&r, (size_t)n * 8), (size_t)n * 8);
    for (uint32_t i = 0; i < n; i++) {
        char room[16];
        struct sc_str s;
        int64_t by = (int64_t)sc_get_u64(&counts);
        if (by <= 0 || !value_from(t->type, &r, i, room, &s)) return NULL;
        SC_TRY(count(t, s, by, heap));
    }
    t->rows = plus(rows, their_rows);
    t->lowered = plus(t->lowered, lowered);
    *ret_known = true;
    return NULL;
}

/* ---- the answer ---- */

struct ranked {
    const struct sc_top_item *item;
    uint32_t order;
};
static int by_rank(const void *a, const void *b) {
    const struct ranked *x = a, *y = b;
    if (x->item->count != y->item->count) return x->item->count > y->item->count ? -1 : 1;
    return (x->order > y->order) - (x->order < y->order);
}

static void put_pair(const struct sc_top *t, const struct sc_top_item *i, struct sc_build *to) {
    if (i)
        put_value(t->type, i->s, &to->child[0]);
    else
        sc_build_null(&to->child[0]);
    SC_BUILD_PUT(&to->child[1], int64_t, i ? plus(i->count, t->lowered) : t->nulls);
    sc_build_close(to);
}

struct sc_error *sc_top_put(const struct sc_top *t, int64_t k, struct sc_build *to) {
    struct ranked *all = malloc((t->n + 1) * sizeof *all);
    SC_TRY_ALLOC(all);
    uint32_t n = 0, size = 1u << t->lg, step = (uint32_t)(size * 0.6180339887498949) | 1;
    for (uint32_t i = 0, at = 0; i < size; i++, at = (at + step) & (size - 1))
        if (t->items[at].count > t->lowered) all[n] = (struct ranked){&t->items[at], n}, n++; /* others may be no more frequent than those that went */
    if (n) qsort(all, n, sizeof *all, by_rank);
    bool nulls = t->nulls > 0;
    for (uint32_t i = 0; k > 0 && (i < n || nulls); k--) {
        if (nulls && (i == n || t->nulls > plus(all[i].item->count, t->lowered))) {
            put_pair(t, NULL, to);
            nulls = false;
        } else {
            put_pair(t, all[i++].item, to);
        }
    }
    free(all);
    return NULL;
}
