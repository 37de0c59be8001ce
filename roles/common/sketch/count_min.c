#include "count_min.h"

#include <math.h>

#include "roles/common/value/murmur.h"

enum { TOTAL = 4, ROWS = 12, COLUMNS = 16, FACTORS = 20 };
#define BYTES_MAX (1u << 28)

static uint64_t long_at(const unsigned char *p) {
    uint64_t v;
    memcpy(&v, p, 8);
    return __builtin_bswap64(v);
}
static void put_long(unsigned char *p, uint64_t v) {
    v = __builtin_bswap64(v);
    memcpy(p, &v, 8);
}
static uint32_t int_at(const unsigned char *p) {
    uint32_t v;
    memcpy(&v, p, 4);
    return __builtin_bswap32(v);
}
static void put_int(unsigned char *p, uint32_t v) {
    v = __builtin_bswap32(v);
    memcpy(p, &v, 4);
}

static double rows_for(double confidence) { return SC_MAX(ceil(-log(1 - confidence) / M_LN2), 1); }
static double columns_for(double error) { return SC_MAX(ceil(2 / error), 1); }

uint32_t sc_count_min_size(double error, double confidence) {
    double n = FACTORS + 8 * rows_for(confidence) * (1 + columns_for(error));
    return n <= BYTES_MAX ? (uint32_t)n : 0;
}

struct sc_error *sc_count_min_init(struct sc_count_min *s, double error, double confidence, int64_t seed, struct sc_agg_heap *heap) {
    const uint64_t factor = UINT64_C(0x5deece66d), mask = (UINT64_C(1) << 48) - 1; /* those of java.util.Random */
    uint64_t random = ((uint64_t)seed ^ factor) & mask;
    uint32_t n = sc_count_min_size(error, confidence), rows = (uint32_t)rows_for(confidence);
    unsigned char *p = (unsigned char *)(uintptr_t)heap->keep(heap, NULL, n);
    SC_TRY_ALLOC(p);
    memset(p, 0, n);
    put_int(p, 1);
    put_int(p + ROWS, rows);
    put_int(p + COLUMNS, (uint32_t)columns_for(error));
    for (uint32_t i = 0; i < rows; i++) {
        uint64_t v;
        do {
            random = (random * factor + 11) & mask;
            v = random >> 17;
        } while (v == INT32_MAX);
        put_long(p + FACTORS + 8 * (size_t)i, v);
    }
    *s = (struct sc_count_min){p, n};
    return NULL;
}

static void count(unsigned char *p, uint32_t row, uint32_t column) {
    unsigned char *at = p + FACTORS + 8 * ((size_t)int_at(p + ROWS) + (size_t)row * int_at(p + COLUMNS) + column);
    put_long(at, long_at(at) + 1);
}

void sc_count_min_add(struct sc_count_min *s, int64_t v) {
    unsigned char *p = s->p;
    for (uint32_t i = 0; i < int_at(p + ROWS); i++) {
        uint64_t h = long_at(p + FACTORS + 8 * (size_t)i) * (uint64_t)v;
        h += (uint64_t)((int64_t)h >> 32);
        count(p, i, (uint32_t)(h & INT32_MAX) % int_at(p + COLUMNS));
    }
    put_long(p + TOTAL, long_at(p + TOTAL) + 1);
}

void sc_count_min_add_bytes(struct sc_count_min *s, struct sc_str v) {
    unsigned char *p = s->p;
    uint32_t first = sc_hash_murmur(v.p, v.n, 0), second = sc_hash_murmur(v.p, v.n, first);
    for (uint32_t i = 0; i < int_at(p + ROWS); i++) {
        int64_t at = (int32_t)(first + i * second) % (int64_t)int_at(p + COLUMNS);
        count(p, i, (uint32_t)(at < 0 ? -at : at));
    }
    put_long(p + TOTAL, long_at(p + TOTAL) + 1);
}

bool sc_count_min_merge(struct sc_count_min *s, struct sc_str other) {
    const unsigned char *from = (const unsigned char *)other.p;
    if (other.n != s->n || memcmp(from + ROWS, s->p + ROWS, 8 + 8 * (size_t)int_at(s->p + ROWS)) != 0) return false;
    put_long(s->p + TOTAL, long_at(s->p + TOTAL) + long_at(from + TOTAL));
    for (size_t at = FACTORS + 8 * (size_t)int_at(s->p + ROWS); at < s->n; at += 8) put_long(s->p + at, long_at(s->p + at) + long_at(from + at));
    return true;
}
