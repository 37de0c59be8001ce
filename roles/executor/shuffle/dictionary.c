#include "dictionary.h"

#include <xxhash.h>

#include "base/map.h"

#define ROWS_MIN 256U
#define ROWS_PER_ENTRY_MIN 4U
#define ENTRIES_MAX 1024U
#define SLOTS (4 * ENTRIES_MAX)
#define PAUSE_BLOCKS 16U /* after a block with too many values */

struct finder {
    struct sc_strv *entries;
    uint32_t n, most;
    uint16_t slots[SLOTS]; /* 1 + a code; 0: free */
};

static uint64_t hash_of(const struct sc_strv *s) {
    uint64_t words[2];
    if (s->n > SC_STRV_INLINE)
        return XXH3_64bits(s->ptr, s->n);
    memcpy(words, s, sizeof words);
    return sc_mix64(sc_mix64(words[0]) + words[1]);
}

/* false: the string is new, and there is no room for it. */
static bool find_code(struct finder *f, const struct sc_strv *s, uint32_t *ret) {
    uint32_t at = (uint32_t)(hash_of(s) % SLOTS);
    while (f->slots[at] && !sc_strv_eq(&f->entries[f->slots[at] - 1], s))
        at = (at + 1) % SLOTS;
    if (!f->slots[at]) {
        if (f->n == f->most)
            return false;
        f->entries[f->n++] = *s;
        f->slots[at] = (uint16_t)f->n;
    }
    *ret = f->slots[at] - 1U;
    return true;
}

/* false: there are too many values, or none. */
static bool find_codes(struct finder *f, const struct sc_vec *v, uint32_t n, uint32_t *codes, uint64_t *ret_bytes) {
    const struct sc_strv *strings = v->data;
    uint32_t code = 0;
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < n; i++) {
        codes[i] = 0;
        if (v->valid && !sc_bit(v->valid, i))
            continue;
        const bool is_repeated = f->n && sc_strv_eq(&f->entries[code], &strings[i]);
        if (!is_repeated && !find_code(f, &strings[i], &code))
            return false;
        codes[i] = code;
        bytes += strings[i].n;
    }
    *ret_bytes = bytes;
    return f->n > 0;
}

struct sc_error *sc_shuffle_try_dictionary(struct sc_arena *a, struct sc_vec *v, uint32_t n, uint32_t *pause,
                                           uint64_t *saved) {
    if (n < ROWS_MIN)
        return NULL;
    if (*pause) {
        --*pause;
        return NULL;
    }
    struct finder f = {.most = SC_MIN(n / ROWS_PER_ENTRY_MIN, ENTRIES_MAX)};
    struct sc_dict *dict = SC_NEW(a, struct sc_dict);
    uint32_t *codes = sc_arena_alloc(a, n * sizeof *codes);
    uint64_t bytes = 0;
    f.entries = sc_arena_alloc(a, f.most * sizeof *f.entries);
    if (!dict || !codes || !f.entries)
        return sc_error_no_memory();
    if (!find_codes(&f, v, n, codes, &bytes)) {
        *pause = PAUSE_BLOCKS;
        return NULL;
    }
    for (uint32_t i = 0; i < f.n; i++)
        bytes -= f.entries[i].n;
    *saved += bytes;
    dict->n = f.n;
    dict->phys = SC_P_STR;
    dict->data = f.entries;
    v->form = SC_DICT;
    v->codes = codes;
    v->dict = dict;
    return NULL;
}
