#include "words.h"

#define SIGN ((uint64_t)1 << 63)
#define WORD_CHARS 7u /* of a string. The last byte has 1 + how many are left, or GOES_ON */
#define GOES_ON 9u
#define FEW_ITEMS 24u  /* are sorted by insertion */
#define RADIX_BITS 11u /* at most */
#define CANCEL_ITEMS 65536u
#define ITEM_BYTES (2 * sizeof(struct sc_sort_item) + sizeof(uint32_t))

/* A number's first word is its value, clamped to 64 bits; null is 0 or UINT64_MAX. Rows with one of these two words go
 * on with the parts below. */
enum { VALUE, IS_NULL, HIGH_WORD, LOW_WORD };

static inline uint64_t load64(const void *p) {
    uint64_t word;
    memcpy(&word, p, sizeof word);
    return word;
}

/* ---- words ---- */

static inline uint64_t string_word(const struct sc_strv *s, uint32_t part) {
    const uint32_t at = SC_MIN(part, SC_MAX(s->n, SC_STRV_INLINE) - 8); /* short strings are padded with zeros */
    const uint64_t chars = __builtin_bswap64(load64(sc_strv_ptr(s) + at)) << 8 * (part - at);
    return (chars & ~(uint64_t)0xff) | SC_MIN(s->n - part + 1, GOES_ON);
}

static inline uint64_t wide_word(const unsigned char *value, uint32_t part) {
    sc_i128 x;
    memcpy(&x, value, sizeof x);
    if (part == VALUE)
        return (uint64_t)(int64_t)SC_MIN(SC_MAX(x, INT64_MIN), INT64_MAX) ^ SIGN;
    return part == HIGH_WORD ? (uint64_t)(x >> 64) ^ SIGN : (uint64_t)x;
}

static inline uint64_t interval_word(const struct sc_interval *x, uint32_t part) {
    if (part == VALUE)
        return 0;
    if (part == LOW_WORD)
        return (uint64_t)x->micros ^ SIGN;
    return ((uint64_t)(uint32_t)x->months << 32 | (uint32_t)x->days) ^ (SIGN | SIGN >> 32);
}

static inline __attribute__((always_inline)) uint64_t value_word(enum sc_phys phys, const void *value, uint32_t part) {
    switch (phys) {
    case SC_P_BOOL:
    case SC_P_I8:
        return (uint64_t) * (const int8_t *)value ^ SIGN;
    case SC_P_I16:
        return (uint64_t) * (const int16_t *)value ^ SIGN;
    case SC_P_I32:
        return (uint64_t) * (const int32_t *)value ^ SIGN;
    case SC_P_I64:
        return load64(value) ^ SIGN;
    case SC_P_I128:
        return wide_word(value, part);
    case SC_P_F32:
        return sc_sort_float_word(*(const float *)value);
    case SC_P_F64:
        return sc_sort_float_word(*(const double *)value);
    case SC_P_INTERVAL:
        return interval_word(value, part);
    case SC_P_STR:
        return string_word(value, part);
    default:
        return SIGN;
    }
}

static inline __attribute__((always_inline)) void load_key(enum sc_phys phys, const struct sc_sort_col *key,
                                                           const struct sc_rowcol c, uint32_t part,
                                                           struct sc_sort_item *items, size_t n) {
    const uint64_t flip = key->desc ? UINT64_MAX : 0, null = key->nulls_last ? UINT64_MAX : 0;
    for (size_t i = 0; i < n; i++) {
        const unsigned char *row = items[i].row;
        items[i].word = sc_row_null(&c, row) ? null : value_word(phys, row + c.off, part) ^ flip;
    }
}

void sc_sort_load_words(const struct sc_sort_form *f, struct sc_sort_step step, struct sc_sort_item *items, size_t n) {
    if (step.key == f->n_keys) {
        for (size_t i = 0; i < n; i++)
            items[i].word = sc_sort_position(items[i].row);
        return;
    }
    const struct sc_sort_col *key = &f->keys[step.key];
    const struct sc_rowcol *c = &f->layout->cols[key->row];
    if (c->phys != SC_P_STR && step.part == IS_NULL) {
        for (size_t i = 0; i < n; i++)
            items[i].word = sc_row_null(c, items[i].row) == key->nulls_last;
        return;
    }
    switch (c->phys) {
    case SC_P_I32:
        load_key(SC_P_I32, key, *c, step.part, items, n);
        break;
    case SC_P_I64:
        load_key(SC_P_I64, key, *c, step.part, items, n);
        break;
    case SC_P_F64:
        load_key(SC_P_F64, key, *c, step.part, items, n);
        break;
    case SC_P_STR:
        load_key(SC_P_STR, key, *c, step.part, items, n);
        break;
    default:
        load_key((enum sc_phys)c->phys, key, *c, step.part, items, n);
    }
}

struct sc_sort_step sc_sort_next_step(const struct sc_sort_form *f, struct sc_sort_step step, uint64_t word) {
    const struct sc_sort_step next_key = {step.key + 1, 0};
    if (step.key == f->n_keys)
        return next_key;
    const struct sc_sort_col *key = &f->keys[step.key];
    const enum sc_phys phys = (enum sc_phys)f->layout->cols[key->row].phys;
    if (phys == SC_P_STR) {
        const bool goes_on = (uint8_t)(key->desc ? ~word : word) == GOES_ON;
        return goes_on ? (struct sc_sort_step){step.key, step.part + WORD_CHARS} : next_key;
    }
    const uint32_t last = phys == SC_P_I128 || phys == SC_P_INTERVAL ? LOW_WORD : phys == SC_P_I64 ? IS_NULL : VALUE;
    if (step.part == last || (step.part == VALUE && word != 0 && word != UINT64_MAX))
        return next_key;
    return (struct sc_sort_step){step.key, step.part + 1};
}

/* The first byte from `from` on in which two strings differ, or `end`. */
static inline uint32_t mismatch(const char *a, const char *b, uint32_t from, uint32_t end) {
    while (from < end && end >= 8) {
        const uint32_t at = SC_MIN(from, end - 8);
        const uint64_t differ = load64(a + at) ^ load64(b + at);
        if (differ)
            return at + (uint32_t)__builtin_ctzll(differ) / 8;
        from = at + 8;
    }
    return from;
}

/* Passes over what the long strings of a tie share, which is all of them if the key has duplicates. */
static struct sc_sort_step skip_common_prefix(const struct sc_sort_form *f, struct sc_sort_step step,
                                              const struct sc_sort_item *items, size_t n) {
    const struct sc_rowcol *c = step.key < f->n_keys ? &f->layout->cols[f->keys[step.key].row] : NULL;
    if (!c || c->phys != SC_P_STR || sc_row_null(c, items[0].row))
        return step;
    const struct sc_strv *first = (const void *)(items[0].row + c->off);
    if (first->n <= WORD_CHARS)
        return step;
    uint32_t shared = first->n, longest = first->n;
    for (size_t i = 1; i < n && shared > step.part; i++) {
        const struct sc_strv *s = (const void *)(items[i].row + c->off);
        if (sc_row_null(c, items[i].row))
            return step;
        longest = SC_MAX(longest, s->n);
        shared = mismatch(sc_strv_ptr(first), sc_strv_ptr(s), step.part, SC_MIN(shared, s->n));
    }
    if (shared == longest)
        return (struct sc_sort_step){step.key + 1, 0};
    return (struct sc_sort_step){step.key,
                                 SC_MAX(step.part + 1, shared) - 1}; /* each string keeps a byte for its word */
}

/* ---- sorting by one word; stable ---- */

static inline void insertion_sort(struct sc_sort_item *items, size_t n) {
    for (size_t i = 1; i < n; i++) {
        const struct sc_sort_item item = items[i];
        size_t at = i;
        for (; at && items[at - 1].word > item.word; at--)
            items[at] = items[at - 1];
        items[at] = item;
    }
}

/* The digits divide the range between the least and the greatest word, so that most of them get an item or two. */
static void radix_sort(struct sc_sort_item *items, struct sc_sort_item *spare, size_t n,
                       const struct sc_cancel *cancel) {
    uint64_t least = items[0].word, most = least;
    bool falls = false;
    for (size_t i = 1; i < n; i++) {
        falls |= items[i].word < most;
        least = SC_MIN(least, items[i].word);
        most = SC_MAX(most, items[i].word);
    }
    if (!falls || (n > CANCEL_ITEMS && sc_cancelled(cancel)))
        return;
    const uint32_t range_bits = 64 - (uint32_t)__builtin_clzll(most - least);
    const uint32_t shift = range_bits - SC_MIN(range_bits, SC_MIN(65 - (uint32_t)__builtin_clzll(n), RADIX_BITS));
    const uint32_t digits = (uint32_t)((most - least) >> shift) + 1;
    uint32_t ends[1u << RADIX_BITS];
    memset(ends, 0, digits * sizeof *ends);
    for (size_t i = 0; i < n; i++)
        ends[(items[i].word - least) >> shift]++;
    uint32_t largest = 0;
    for (uint32_t d = 0, sum = 0; d < digits; d++) {
        const uint32_t count = ends[d];
        largest = SC_MAX(largest, count);
        ends[d] = sum;
        sum += count;
    }
    for (size_t i = 0; i < n; i++)
        spare[ends[(items[i].word - least) >> shift]++] = items[i];
    for (uint32_t d = 0, from = 0; shift && largest > FEW_ITEMS && d < digits; from = ends[d++])
        if (ends[d] - from > FEW_ITEMS)
            radix_sort(spare + from, items + from, ends[d] - from, cancel);
    memcpy(items, spare, n * sizeof *items);
    if (shift && !sc_cancelled(cancel))
        insertion_sort(items, n);
}

void sc_sort_items(struct sc_sort_item *items, struct sc_sort_item *spare, size_t n, const struct sc_cancel *cancel) {
    if (n <= FEW_ITEMS)
        insertion_sort(items, n);
    else
        radix_sort(items, spare, n, cancel);
}

/* ---- sorting by all ---- */

/* Sorts items [from, end). The stack stays low, since a tie of most of them is left for the loop. */
static void refine(const struct sc_sorter *s, const struct sc_sort_form *f, struct sc_sort_step step, size_t from,
                   size_t end) {
    while (from < end) {
        struct sc_sort_item *items = s->items + from;
        uint32_t *common = s->common + from;
        const size_t n = end - from;
        for (uint32_t key = UINT32_MAX; key != step.key; step = skip_common_prefix(f, step, items, n))
            key = step.key;
        sc_sort_load_words(f, step, items, n);
        sc_sort_items(items, s->spare + from, n, f->cancel);
        if (n > FEW_ITEMS && sc_cancelled(f->cancel))
            return;
        const struct sc_sort_step done = step;
        const size_t base = end = from;
        for (size_t i = 1, tie = 0; i <= n; i++) {
            if (i < n)
                common[i] = done.key;
            if (i < n && items[i].word == items[tie].word)
                continue;
            const size_t first = tie;
            tie = i;
            if (i - first == 1 || done.key == f->n_keys)
                continue;
            const struct sc_sort_step next = sc_sort_next_step(f, done, items[first].word);
            if (i - first <= n / 2) {
                refine(s, f, next, base + first, base + i);
                continue;
            }
            step = next;
            from = base + first;
            end = base + i;
        }
    }
}

void sc_sorter_free(struct sc_sorter *s) {
    if (s->items)
        sc_mem_free(s->mem, s->items, s->cap * ITEM_BYTES);
    *s = (struct sc_sorter){.mem = s->mem};
}

static struct sc_error *reserve(struct sc_sorter *s, size_t n) {
    if (n <= s->cap)
        return NULL;
    if (n > UINT32_MAX)
        return sc_pool_limit_error(s->mem->pool, n * ITEM_BYTES);
    const size_t cap = n + SC_MIN(n, (size_t)CANCEL_ITEMS);
    void *p;
    sc_sorter_free(s);
    SC_TRY(sc_mem_alloc_uncleared(s->mem, cap * ITEM_BYTES, &p));
    s->items = p;
    s->spare = s->items + cap;
    s->common = (uint32_t *)(void *)(s->spare + cap);
    s->cap = cap;
    return NULL;
}

struct sc_error *sc_sorter_sort(struct sc_sorter *s, const struct sc_sort_form *f, struct sc_sort_step step,
                                unsigned char **rows, size_t n) {
    SC_TRY(reserve(s, n));
    for (size_t i = 0; i < n; i++)
        s->items[i].row = rows[i];
    if (n <= CANCEL_ITEMS)
        sc_rows_fetch(f->layout, f->layout->n, rows, (uint32_t)n);
    if (n > 1)
        refine(s, f, step, 0, n);
    for (size_t i = 0; i < n; i++)
        rows[i] = s->items[i].row;
    return sc_cancel_check(f->cancel);
}
