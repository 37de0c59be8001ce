#include "roaring_encode.h"

#define COOKIE 12346u
#define COOKIE_WITH_RUNS 12347u
#define CONTAINER_WORDS ((size_t)1024)
#define ARRAY_VALUES_MAX 4096u
#define OFFSETS_FROM 4u /* containers; a bitmap without runs always has offsets */

struct container {
    const uint64_t *words;
    uint32_t n_words, n_values, n_runs;
    uint32_t bytes;
    uint16_t key;
    bool has_runs;
};

static void put_u16(struct sc_buf *to, uint16_t value) {
    sc_put_bytes(to, (const unsigned char[]){(unsigned char)value, (unsigned char)(value >> 8)}, 2);
}

static uint64_t run_starts(const struct container *c, uint32_t i) {
    return c->words[i] & ~(c->words[i] << 1 | (i ? c->words[i - 1] >> 63 : 0));
}

static uint64_t run_ends(const struct container *c, uint32_t i) {
    return c->words[i] & ~(c->words[i] >> 1 | (i + 1 < c->n_words ? c->words[i + 1] << 63 : 0));
}

static struct container measure(const uint64_t *bits, size_t n_words, size_t key) {
    const size_t first = key * CONTAINER_WORDS;
    struct container c = {bits + first, (uint32_t)SC_MIN(CONTAINER_WORDS, n_words - first), .key = (uint16_t)key};
    for (uint32_t i = 0; i < c.n_words; i++) {
        c.n_values += (uint32_t)__builtin_popcountll(c.words[i]);
        c.n_runs += (uint32_t)__builtin_popcountll(run_starts(&c, i));
    }
    const uint32_t plain_bytes = 2 * SC_MIN(c.n_values, ARRAY_VALUES_MAX), run_bytes = 2 + 4 * c.n_runs;
    c.has_runs = run_bytes < plain_bytes;
    c.bytes = c.has_runs ? run_bytes : plain_bytes;
    return c;
}

static void put_runs(const struct container *c, struct sc_buf *to) {
    uint32_t start = 0;
    put_u16(to, (uint16_t)c->n_runs);
    for (uint32_t i = 0; i < c->n_words; i++) {
        const uint64_t starts = run_starts(c, i), ends = run_ends(c, i);
        for (uint64_t edges = starts | ends; edges; edges &= edges - 1) {
            const uint32_t bit = (uint32_t)__builtin_ctzll(edges);
            if (starts >> bit & 1)
                start = i * 64 + bit;
            if (ends >> bit & 1) {
                put_u16(to, (uint16_t)start);
                put_u16(to, (uint16_t)(i * 64 + bit - start));
            }
        }
    }
}

static void put_container(const struct container *c, struct sc_buf *to) {
    if (c->has_runs)
        put_runs(c, to);
    else if (c->n_values > ARRAY_VALUES_MAX)
        for (uint32_t i = 0; i < CONTAINER_WORDS; i++)
            sc_put_u64(to, i < c->n_words ? c->words[i] : 0);
    else
        for (uint32_t i = 0; i < c->n_words; i++)
            for (uint64_t word = c->words[i]; word; word &= word - 1)
                put_u16(to, (uint16_t)(i * 64 + (uint32_t)__builtin_ctzll(word)));
}

static void put_header(const struct container *all, uint32_t n, struct sc_buf *to) {
    const size_t start = to->n;
    bool has_runs = false;
    for (uint32_t i = 0; i < n; i++)
        has_runs |= all[i].has_runs;
    sc_put_u32(to, has_runs ? COOKIE_WITH_RUNS | (n - 1) << 16 : COOKIE);
    if (!has_runs)
        sc_put_u32(to, n);
    for (uint32_t first = 0; has_runs && first < n; first += 8) {
        uint32_t flags = 0;
        for (uint32_t i = first; i < SC_MIN(n, first + 8); i++)
            flags |= (uint32_t)all[i].has_runs << (i - first);
        sc_put_u8(to, (uint8_t)flags);
    }
    for (uint32_t i = 0; i < n; i++) {
        put_u16(to, all[i].key);
        put_u16(to, (uint16_t)(all[i].n_values - 1));
    }
    if (has_runs && n < OFFSETS_FROM)
        return;
    for (uint32_t i = 0, offset = (uint32_t)(to->n - start) + 4 * n; i < n; offset += all[i++].bytes)
        sc_put_u32(to, offset);
}

void sc_roaring_encode(const uint64_t *bits, size_t n_words, struct sc_buf *to) {
    const size_t n_keys = (n_words + CONTAINER_WORDS - 1) / CONTAINER_WORDS;
    struct container *all = calloc(n_keys + 1, sizeof *all);
    uint32_t n = 0;
    if (!all) {
        to->failed = true;
        return;
    }
    for (size_t key = 0; key < n_keys; key++) {
        all[n] = measure(bits, n_words, key);
        n += all[n].n_values > 0;
    }
    put_header(all, n, to);
    for (uint32_t i = 0; i < n; i++)
        put_container(&all[i], to);
    free(all);
}
