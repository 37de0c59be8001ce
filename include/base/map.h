/* Hash map from a byte string to a pointer; open addressing, keys copied into the arena given at each put.
 * Iterates in insertion order (entries[]), never by address, so that simulations replay alike.
 * For integer keys pass the integer's bytes: sc_map_key_u64. Not thread-safe. */
#ifndef SC_BASE_MAP_H
#define SC_BASE_MAP_H

#include "base/arena.h"

struct sc_map_entry {
    struct sc_str key;
    uint64_t hash;
    void *value; /* NULL: removed */
};

struct sc_map {
    struct sc_map_entry *entries; /* in insertion order; skip those whose value is NULL */
    uint32_t n, cap;              /* entries used, allocated */
    uint32_t live;
    uint32_t *slots; /* entry index + 1; 0 is empty; 2 * cap of them */
};

static inline uint64_t sc_mix64(uint64_t x) {
    x ^= x >> 32;
    x *= 0xd6e8feb86659fd93u;
    x ^= x >> 32;
    x *= 0xd6e8feb86659fd93u;
    return x ^ x >> 32;
}

/* A hash for tables in memory; not for disk, wire or Spark's own hash functions. */
static inline uint64_t sc_hash_bytes(const void *p, size_t n) {
    const unsigned char *b = p;
    uint64_t h = 0x9e3779b97f4a7c15u ^ n, w;
    for (; n >= 8; n -= 8, b += 8) {
        memcpy(&w, b, 8);
        h = sc_mix64(h ^ w);
    }
    w = 0;
    if (n) memcpy(&w, b, n);
    return sc_mix64(h ^ w);
}

void *sc_map_get(const struct sc_map *m, struct sc_str key);

/* Sets key to a non-NULL value; false when memory is exhausted. Storage outgrown stays with the arena until its end. */
SC_NODISCARD bool sc_map_put(struct sc_arena *a, struct sc_map *m, struct sc_str key, void *value);

/* Returns the value removed, or NULL. */
void *sc_map_remove(struct sc_map *m, struct sc_str key);

/* The bytes of *v as a key; v must outlive the call it is used in. */
static inline struct sc_str sc_map_key_u64(const uint64_t *v) { return (struct sc_str){(const char *)v, sizeof *v}; }

#endif
