#include "zstd_fse.h"

#define SYMBOLS_MAX 53u
#define LOG_MIN 5

enum mode { PREDEFINED, ONE_SYMBOL, DESCRIBED, REPEATED };

/* How many states each symbol has; -1 is one state for a symbol that is rarer than that. */
struct distribution {
    int log;
    uint32_t n;
    int16_t counts[SYMBOLS_MAX];
};

/* The values of a symbol follow those of the one before. */
static const struct field {
    uint32_t symbols, first_value;
    int log_max;
    uint8_t value_bits[SYMBOLS_MAX];
    struct distribution predefined;
} fields[SC_FSE_FIELDS] = {
    // clang-format off
    [SC_FSE_LITERALS] = {36, 0, 9,
        {[16] = 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
        {6, 36, {4, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 3, 2, 1, 1, 1, 1, 1,
                 -1, -1, -1, -1}}},
    [SC_FSE_OFFSET] = {32, 1, 8,
        {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28,
         29, 30, 31},
        {5, 29, {1, 1, 1, 1, 1, 1, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1}}},
    [SC_FSE_MATCH] = {53, 3, 9,
        {[32] = 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
        {6, 53, {1, 4, 3, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
                 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1, -1, -1}}},
    // clang-format on
};

static inline uint32_t top_bit(uint32_t x) {
    return 31u - (uint32_t)__builtin_clz(x);
}

/* Returns what follows the description, or NULL. The counts add up to the table's size. */
static const unsigned char *read_distribution(const struct field *f, const unsigned char *p, const unsigned char *end,
                                              struct distribution *d) {
    const size_t size = (size_t)(end - p) * 8;
    size_t at = 4;
    *d = (struct distribution){.log = LOG_MIN + (*p & 15)};
    if (d->log > f->log_max)
        return NULL;
    for (uint32_t unshared = 1u << d->log; unshared;) {
        if (at >= size || d->n >= f->symbols)
            return NULL;
        /* A number from 0 to unshared + 1, of which the smallest take a bit less. */
        const uint32_t width = top_bit(unshared + 1), short_ones = (2u << width) - 2 - unshared;
        uint32_t v = sc_fse_bits(p, at, width);
        if (v >= short_ones && sc_fse_bits(p, at++ + width, 1))
            v += (1u << width) - short_ones;
        at += width;
        d->counts[d->n++] = (int16_t)((int)v - 1);
        unshared -= v ? v - 1 : 1;
        for (uint32_t zeros = v == 1 ? 3 : 0; zeros == 3; at += 2) {
            if (at >= size)
                return NULL;
            zeros = sc_fse_bits(p, at, 2);
            d->n += zeros;
        }
    }
    return at <= size ? p + (at + 7) / 8 : NULL;
}

static void build_table(const struct field *f, const struct distribution *d, struct sc_fse_table *t) {
    const uint32_t size = 1u << d->log, stride = size / 2 + size / 8 + 3;
    uint8_t symbols[SC_FSE_STATES_MAX] = {0};
    uint32_t values[SYMBOLS_MAX] = {0}, numbers[SYMBOLS_MAX] = {0}, common = size;
    for (uint32_t i = 0, value = f->first_value; i < d->n; value += 1u << f->value_bits[i++]) {
        values[i] = value;
        numbers[i] = d->counts[i] < 0 ? 1 : (uint32_t)d->counts[i];
        if (d->counts[i] < 0)
            symbols[--common] = (uint8_t)i;
    }
    for (uint32_t i = 0, at = 0; i < d->n; i++) {
        for (int k = 0; k < d->counts[i]; k++) {
            symbols[at] = (uint8_t)i;
            do
                at = (at + stride) & (size - 1);
            while (at >= common);
        }
    }
    for (uint32_t at = 0; at < size; at++) {
        const uint32_t symbol = symbols[at], number = numbers[symbol]++, bits = (uint32_t)d->log - top_bit(number);
        const bool is_long =
            f != &fields[SC_FSE_OFFSET] && (f->value_bits[symbol] || values[symbol] > SC_FSE_SHORT_BYTES);
        t->value[at] = values[symbol];
        t->value_bits[at] = f->value_bits[symbol];
        t->next[at] = (number << bits) - size;
        t->next_bits[at] = (uint8_t)bits;
        t->short_bits[at] = is_long ? SC_FSE_SHORT_BITS + 1 : bits + f->value_bits[symbol];
    }
    t->log = (uint8_t)d->log;
}

const unsigned char *sc_fse_read_tables(struct sc_fse_table tables[SC_FSE_FIELDS], bool first, const unsigned char *p,
                                        const unsigned char *end) {
    if (p == end || *p & 3)
        return NULL;
    const uint32_t modes = *p++;
    for (uint32_t i = 0; i < SC_FSE_FIELDS; i++) {
        const enum mode mode = (enum mode)(modes >> (6 - 2 * i) & 3);
        struct distribution d = fields[i].predefined;
        if (p == end || (mode == REPEATED && first) || (mode == ONE_SYMBOL && *p >= fields[i].symbols))
            return NULL;
        if (mode == ONE_SYMBOL) {
            d = (struct distribution){.n = *p + 1u};
            d.counts[*p++] = 1;
        }
        if (mode == DESCRIBED && !(p = read_distribution(&fields[i], p, end, &d)))
            return NULL;
        if (mode != REPEATED)
            build_table(&fields[i], &d, &tables[i]);
    }
    return p < end ? p : NULL;
}
