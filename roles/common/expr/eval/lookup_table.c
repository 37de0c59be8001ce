/* The tables of look-ups, and their kernel. See lookup.h. */
#include "lookup.h"

#include "base/map.h"
#include "kernel.h"

#define BLOCK_ROWS 256u
#define ARRAY_SPAN_MAX ((uint64_t)1 << 16) /* of values that are looked up by position */
#define WORDS_BYTES_MAX ((size_t)32 << 20)

struct slot {
    uint64_t hash;
    uint32_t condition;
    const union sc_lookup_value *values; /* NULL: empty */
};

struct sc_lookup_search {
    enum sc_lookup_kind kind;
    /* Equalities. */
    struct slot *slots;
    unsigned shift;   /* from a hash to its slot */
    unsigned strings; /* a bit for each such key */
    uint32_t n_keys;
    /* Intervals: the i-th begins with starts[i]; or, without `starts`, has only the value base + i. The first and the
     * last reach to the ends. */
    int64_t *starts, base;
    uint32_t *conditions, n;
    /* Words, and `conditions` of each. */
    const struct sc_word_set *words;
};

/* ---- equalities ---- */

static uint64_t hash_number(uint64_t hash, int64_t number) {
    return ((hash ^ hash >> 29) + (uint64_t)number) * UINT64_C(0x9e3779b97f4a7c15);
}

static uint64_t hash_string(uint64_t hash, const struct sc_strv *s) {
    int64_t halves[2];
    memcpy(halves, s, sizeof halves);
    if (s->n > SC_STRV_INLINE)
        halves[1] = (int64_t)sc_hash_bytes(s->ptr, s->n);
    return hash_number(hash_number(hash, halves[0]), halves[1]);
}

static bool same_values(const struct sc_lookup_search *s, const union sc_lookup_value *a,
                        const union sc_lookup_value *b) {
    bool same = true;
    for (uint32_t k = 0; k < s->n_keys; k++)
        same &= s->strings >> k & 1 ? sc_strv_eq(&a[k].string, &b[k].string) : a[k].number == b[k].number;
    return same;
}

static uint64_t hash_values(const struct sc_lookup_search *s, const union sc_lookup_value *values) {
    uint64_t hash = 0;
    for (uint32_t k = 0; k < s->n_keys; k++)
        hash = s->strings >> k & 1 ? hash_string(hash, &values[k].string) : hash_number(hash, values[k].number);
    return hash;
}

/* The slot that has the values, or else the empty one where they belong. */
static struct slot *find_slot(const struct sc_lookup_search *s, const union sc_lookup_value *values, uint64_t hash) {
    for (uint64_t at = hash >> s->shift;; at = (at + 1) & UINT64_MAX >> s->shift) {
        struct slot *slot = &s->slots[at];
        if (!slot->values || (slot->hash == hash && same_values(s, slot->values, values)))
            return slot;
    }
}

static struct sc_error *build_slots(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_search *s,
                                    bool *overlaps) {
    const size_t slots_each = l->entries.n < 1024 ? 16 : 4; /* most rows that have no entry meet an empty slot */
    for (s->shift = 63; UINT64_MAX >> s->shift < slots_each * l->entries.n;)
        s->shift--;
    SC_TRY_ALLOC(s->slots = SC_NEW_N(a, struct slot, (UINT64_MAX >> s->shift) + 1));
    for (uint32_t k = 0; k < l->n_keys; k++)
        s->strings |= (unsigned)sc_type_is_string(l->keys[k]->type) << k;
    for (const struct sc_lookup_entry *x = l->entries.v; x < l->entries.v + l->entries.n; x++) {
        const uint64_t hash = hash_values(s, x->values);
        struct slot *slot = find_slot(s, x->values, hash);
        if (slot->values) {
            overlaps[x->condition] |= slot->condition != x->condition;
            continue;
        }
        union sc_lookup_value *copy = SC_NEW_N(a, union sc_lookup_value, l->n_keys);
        SC_TRY_ALLOC(copy);
        *slot = (struct slot){hash, x->condition, memcpy(copy, x->values, l->n_keys * sizeof *copy)};
    }
    return NULL;
}

/* ---- intervals ---- */

static uint32_t interval_of(const int64_t *starts, uint32_t n, int64_t number) {
    const int64_t *at = starts;
    for (; n > 1; n -= n / 2)
        at += at[n / 2] <= number ? n / 2 : 0;
    return (uint32_t)(at - starts);
}

static int by_number(const void *a, const void *b) {
    return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

static struct sc_error *cut_intervals(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_search *s) {
    size_t n = 1;
    SC_TRY_ALLOC(s->starts = SC_NEW_N(a, int64_t, 2 * l->entries.n + 1));
    s->starts[0] = INT64_MIN;
    for (const struct sc_lookup_entry *x = l->entries.v; x < l->entries.v + l->entries.n; x++) {
        s->starts[n++] = x->first;
        if (x->last < INT64_MAX)
            s->starts[n++] = x->last + 1;
    }
    qsort(s->starts, n, sizeof *s->starts, by_number);
    for (size_t i = 0; i < n; i++)
        if (!i || s->starts[i] != s->starts[i - 1])
            s->starts[s->n++] = s->starts[i];
    return NULL;
}

/* The first interval from `at` on that has no condition yet. skips[i]: so many from i on have one, at least. */
static uint32_t next_free(uint32_t *skips, uint32_t at) {
    while (skips[at]) {
        skips[at] += skips[at + skips[at]];
        at += skips[at];
    }
    return at;
}

static struct sc_error *spread_intervals(struct sc_arena *a, struct sc_lookup_search *s) {
    const uint64_t span = (uint64_t)s->starts[s->n - 1] - (uint64_t)s->starts[s->n > 1];
    if (s->n < 2 || span > ARRAY_SPAN_MAX)
        return NULL;
    uint32_t *conditions = SC_NEW_N(a, uint32_t, span + 2);
    SC_TRY_ALLOC(conditions);
    s->base = s->starts[1] - 1;
    for (uint32_t i = 0, at = 0; i < span + 2; i++) {
        at += s->base + i == s->starts[at + 1];
        conditions[i] = s->conditions[at];
    }
    s->conditions = conditions;
    s->n = (uint32_t)span + 2;
    s->starts = NULL;
    return NULL;
}

static struct sc_error *build_intervals(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_search *s,
                                        bool *overlaps) {
    SC_TRY(cut_intervals(a, l, s));
    uint32_t *skips = SC_NEW_N(a, uint32_t, (size_t)s->n + 1);
    SC_TRY_ALLOC(skips);
    SC_TRY_ALLOC(s->conditions = SC_NEW_N(a, uint32_t, s->n));
    memset(s->conditions, 0xff, s->n * sizeof *s->conditions);
    for (const struct sc_lookup_entry *x = l->entries.v; x < l->entries.v + l->entries.n; x++) {
        const uint32_t first = interval_of(s->starts, s->n, x->first), last = interval_of(s->starts, s->n, x->last);
        uint32_t taken = 0;
        for (uint32_t i = next_free(skips, first); i <= last; i = next_free(skips, i), taken++) {
            s->conditions[i] = x->condition;
            skips[i] = 1;
        }
        overlaps[x->condition] |= taken <= last - first;
    }
    return spread_intervals(a, s);
}

/* ---- words ---- */

static struct sc_error *build_words(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_search *s,
                                    bool *overlaps) {
    const uint32_t n = (uint32_t)l->entries.n;
    struct sc_word *words = SC_NEW_N(a, struct sc_word, n);
    SC_TRY_ALLOC(words);
    SC_TRY_ALLOC(s->conditions = SC_NEW_N(a, uint32_t, n));
    for (uint32_t i = 0; i < n; i++) {
        words[i] = l->entries.v[i].word;
        s->conditions[i] = l->entries.v[i].condition;
        overlaps[s->conditions[i]] = true;
    }
    const size_t bytes = sc_words_bytes(words, n, false);
    if (!bytes || bytes > WORDS_BYTES_MAX)
        return NULL;
    void *memory = sc_arena_zalloc(a, 1, bytes);
    SC_TRY_ALLOC(memory);
    s->words = sc_words_build(memory, words, n, false);
    return NULL;
}

struct sc_error *sc_lookup_build(struct sc_arena *a, const struct sc_lookup *l, struct sc_lookup_table *ret) {
    struct sc_lookup_search *s = SC_NEW(a, struct sc_lookup_search);
    SC_TRY_ALLOC(s);
    SC_TRY_ALLOC(ret->overlaps = SC_NEW_N(a, bool, l->n_conditions));
    *s = (struct sc_lookup_search){.kind = l->kind, .n_keys = l->n_keys};
    SC_TRY((l->kind == SC_LOOKUP_EQUAL       ? build_slots
            : l->kind == SC_LOOKUP_INTERVALS ? build_intervals
                                             : build_words)(a, l, s, ret->overlaps));
    ret->search = l->kind != SC_LOOKUP_WORDS || s->words ? s : NULL;
    return NULL;
}

/* ---- the kernel ---- */

#define LOAD(T, convert)             \
    for (uint32_t i = 0; i < n; i++) \
    to[i] = convert(SC_ARG(c, T, k, rows[i]))

static int64_t clamp(sc_i128 v) {
    return v > INT64_MAX ? INT64_MAX : v < INT64_MIN ? INT64_MIN : (int64_t)v;
}

static void load_numbers(const struct sc_call *c, uint32_t k, const uint32_t *rows, uint32_t n, int64_t *to) {
    switch (c->args[k].phys) {
    case SC_P_I16:
        LOAD(int16_t, (int64_t));
        break;
    case SC_P_I32:
        LOAD(int32_t, (int64_t));
        break;
    case SC_P_I64:
        LOAD(int64_t, (int64_t));
        break;
    case SC_P_I128:
        LOAD(sc_i128, clamp);
        break;
    case SC_P_F32:
        LOAD(float, sc_lookup_real);
        break;
    case SC_P_F64:
        LOAD(double, sc_lookup_real);
        break;
    default:
        LOAD(int8_t, (int64_t));
    }
}

static void find_equal(const struct sc_lookup_search *s, const struct sc_call *c, const uint32_t *rows, uint32_t n,
                       uint32_t *found) {
    int64_t numbers[SC_LOOKUP_KEYS][BLOCK_ROWS];
    uint64_t hashes[BLOCK_ROWS] = {0};
    for (uint32_t k = 0; k < s->n_keys; k++) {
        if (s->strings >> k & 1) {
            for (uint32_t i = 0; i < n; i++)
                hashes[i] = hash_string(hashes[i], &SC_ARG(c, struct sc_strv, k, rows[i]));
            continue;
        }
        load_numbers(c, k, rows, n, numbers[k]);
        for (uint32_t i = 0; i < n; i++)
            hashes[i] = hash_number(hashes[i], numbers[k][i]);
    }
    for (uint32_t i = 0; i < n; i++) {
        found[i] = SC_LOOKUP_NONE;
        if (!s->slots[hashes[i] >> s->shift].values)
            continue;
        union sc_lookup_value values[SC_LOOKUP_KEYS];
        for (uint32_t k = 0; k < s->n_keys; k++)
            values[k] = s->strings >> k & 1 ? (union sc_lookup_value){.string = SC_ARG(c, struct sc_strv, k, rows[i])}
                                            : (union sc_lookup_value){.number = numbers[k][i]};
        const struct slot *slot = find_slot(s, values, hashes[i]);
        if (slot->values)
            found[i] = slot->condition;
    }
}

static void find_intervals(const struct sc_lookup_search *s, const struct sc_call *c, const uint32_t *rows, uint32_t n,
                           uint32_t *found) {
    int64_t numbers[BLOCK_ROWS];
    load_numbers(c, 0, rows, n, numbers);
    if (!s->starts) {
        const int64_t first = s->base, last = s->base + (s->n - 1);
        for (uint32_t i = 0; i < n; i++)
            found[i] = s->conditions[SC_MIN(SC_MAX(numbers[i], first), last) - first];
        return;
    }
    memset(found, 0, n * sizeof *found);
    for (uint32_t left = s->n; left > 1; left -= left / 2) /* a step of all searches, so that their loads overlap */
        for (uint32_t i = 0; i < n; i++)
            found[i] += left / 2 & -(uint32_t)(s->starts[found[i] + left / 2] <= numbers[i]);
    for (uint32_t i = 0; i < n; i++)
        found[i] = s->conditions[found[i]];
}

static void find_words(const struct sc_lookup_search *s, const struct sc_call *c, const uint32_t *rows, uint32_t n,
                       uint32_t *found) {
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t word = sc_words_first(s->words, sc_arg_str(c, 0, rows[i]));
        found[i] = word == SC_WORDS_NONE ? SC_LOOKUP_NONE : s->conditions[word];
    }
}

struct sc_error *sc_lookup_kernel(struct sc_call *c) {
    const struct sc_lookup_call *call = c->state;
    const struct sc_lookup_search *s = call->search;
    uint32_t rows[BLOCK_ROWS], found[BLOCK_ROWS];
    for (uint32_t from = 0; from < c->n; from += BLOCK_ROWS) {
        const uint32_t n = SC_MIN(c->n - from, BLOCK_ROWS);
        for (uint32_t i = 0; i < n; i++)
            rows[i] = c->rows ? c->rows[from + i] : from + i;
        (s->kind == SC_LOOKUP_EQUAL       ? find_equal
         : s->kind == SC_LOOKUP_INTERVALS ? find_intervals
                                          : find_words)(s, c, rows, n, found);
        for (uint32_t i = 0; !call->outcomes && i < n; i++)
            ((uint8_t *)c->out)[rows[i]] = found[i] != SC_LOOKUP_NONE;
        for (uint32_t i = 0; call->outcomes && i < n; i++) {
            const bool is_none = found[i] == SC_LOOKUP_NONE;
            ((uint32_t *)c->out)[rows[i]] = call->outcomes[is_none ? 0 : found[i]];
            c->valid[rows[i] / 64] &= ~((uint64_t)is_none << rows[i] % 64);
            c->made_null |= is_none;
        }
    }
    return NULL;
}
