#include "base/map.h"

static uint32_t map_slot(const struct sc_map *m, struct sc_str key, uint64_t hash) {
    uint32_t mask = 2 * m->cap - 1, i = (uint32_t)hash & mask;
    while (m->slots[i]) {
        const struct sc_map_entry *e = &m->entries[m->slots[i] - 1];
        if (e->hash == hash && sc_str_eq(e->key, key))
            break;
        i = (i + 1) & mask;
    }
    return i;
}

void *sc_map_get(const struct sc_map *m, struct sc_str key) {
    if (!m->cap)
        return NULL;
    uint32_t s = m->slots[map_slot(m, key, sc_hash_bytes(key.p, key.n))];
    return s ? m->entries[s - 1].value : NULL;
}

static bool map_grow(struct sc_arena *a, struct sc_map *m) {
    uint32_t cap = m->live * 2 >= m->cap ? SC_MAX(m->cap * 2, 8u) : m->cap;
    if (cap > (uint32_t)1 << 30)
        return false;
    struct sc_map next = {
        .entries = SC_NEW_N(a, struct sc_map_entry, cap), .cap = cap, .slots = SC_NEW_N(a, uint32_t, (size_t)cap * 2)};
    if (!next.entries || !next.slots)
        return false;
    for (uint32_t i = 0; i < m->n; i++) {
        if (!m->entries[i].value)
            continue;
        next.entries[next.n++] = m->entries[i];
        next.slots[map_slot(&next, m->entries[i].key, m->entries[i].hash)] = next.n;
    }
    next.live = next.n;
    *m = next;
    return true;
}

bool sc_map_put(struct sc_arena *a, struct sc_map *m, struct sc_str key, void *value) {
    uint64_t hash = sc_hash_bytes(key.p, key.n);
    if (m->cap) {
        uint32_t s = m->slots[map_slot(m, key, hash)];
        if (s) {
            m->live += !m->entries[s - 1].value;
            m->entries[s - 1].value = value;
            return true;
        }
    }
    if (m->n == m->cap && !map_grow(a, m))
        return false;
    struct sc_str copy = sc_arena_str(a, key);
    if (!copy.p)
        return false;
    m->entries[m->n++] = (struct sc_map_entry){copy, hash, value};
    m->slots[map_slot(m, copy, hash)] = m->n;
    m->live++;
    return true;
}

void *sc_map_remove(struct sc_map *m, struct sc_str key) {
    if (!m->cap)
        return NULL;
    uint32_t s = m->slots[map_slot(m, key, sc_hash_bytes(key.p, key.n))];
    if (!s)
        return NULL;
    void *v = m->entries[s - 1].value;
    m->live -= v != NULL;
    m->entries[s - 1].value = NULL;
    return v;
}
