/* A step at a time for some rows: the loops are vectorized, and no load has to wait for the stores before it. */
#include "vector_text.h"

#include "roles/common/column/loops.h"
#include "roles/common/column/short_string.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/text.h"

#define ROWS 64u
#define WORD_DIGITS 8u
#define WORD_LIMIT 100000000u
#define WORDS_MAX 3u
#define SCALE_MAX 18u
#define PLAIN_SCALE_MAX 6u /* beyond it, the scientific style may have an exponent */

struct texts {
    uint32_t n, bytes;
    uint32_t ends[ROWS], lengths[ROWS];
    union {
        char text[ROWS * SC_TEXT_MAX + SC_STRV_INLINE];
        uint16_t pairs[ROWS * WORDS_MAX * WORD_DIGITS / 2];
    };
};

/* Eight digits for each word, by halving them three times. Little-endian. */
SC_WIDE static void spell(const uint32_t *words, uint32_t n, uint16_t *restrict pairs) {
    union {
        uint32_t both[ROWS * WORDS_MAX];
        uint16_t each[ROWS * WORDS_MAX * 2];
    } fours;
    union {
        uint16_t both[ROWS * WORDS_MAX * 2];
        uint8_t each[ROWS * WORDS_MAX * 4];
    } twos;
    for (size_t i = 0; i < n; i++)
        fours.both[i] = words[i] / 10000 | words[i] % 10000 << 16;
    for (size_t i = 0; i < (size_t)2 * n; i++) {
        const uint16_t high = fours.each[i] / 100;
        twos.both[i] = (uint16_t)(high | (fours.each[i] - high * 100) << 8);
    }
    for (size_t i = 0; i < (size_t)4 * n; i++) {
        const uint16_t high = (uint16_t)(twos.each[i] * 103) >> 10; /* a tenth */
        pairs[i] = (uint16_t)(high | (twos.each[i] - high * 10) << 8 | 0x3030);
    }
}

static inline uint32_t count_digits(const char *slot, uint32_t n_words) {
    uint32_t zeros = 0;
    for (size_t w = 0; w < n_words; w++) {
        uint64_t word;
        memcpy(&word, slot + w * WORD_DIGITS, sizeof word);
        word ^= UINT64_C(0x3030303030303030);
        const uint32_t own = (uint32_t)__builtin_ctzll(word | UINT64_C(1) << 63) / 8 + !word;
        zeros += own & -(uint32_t)(zeros == w * WORD_DIGITS);
    }
    return n_words * WORD_DIGITS - zeros;
}

/* Each number ends a slot of words. `sizes` are the magnitudes. */
static inline __attribute__((always_inline)) void fill_slots(const uint64_t *sizes, uint32_t n_words, uint32_t least,
                                                             struct texts *t) {
    const uint32_t n = t->n, slot = n_words * WORD_DIGITS;
    uint32_t words[ROWS * WORDS_MAX];
    for (size_t k = 0; k < n; k++) {
        uint64_t rest = sizes[k];
        for (size_t w = n_words - 1; w > 0; w--, rest /= WORD_LIMIT)
            words[k * n_words + w] = (uint32_t)(rest % WORD_LIMIT);
        words[k * n_words] = (uint32_t)rest;
    }
    spell(words, n * n_words, t->pairs);
    for (uint32_t k = 0; k < n; k++) {
        t->lengths[k] = SC_MAX(count_digits(t->text + (size_t)k * slot, n_words), least);
        t->ends[k] = (k + 1) * slot;
    }
    t->bytes = n * slot;
}

/* A point is first spelled as one more digit. False: that would be too many. */
static bool write_numbers(const int64_t *numbers, uint32_t scale, struct texts *t) {
    const uint32_t n = t->n, least = scale ? scale + 2 : 1;
    const uint64_t unit = (uint64_t)sc_pow10[scale];
    uint64_t sizes[ROWS], bound = 0, has_sign = 0;
    for (uint32_t k = 0; k < n; k++) {
        const uint64_t is_negative = (uint64_t)numbers[k] >> 63;
        bound |= sizes[k] = ((uint64_t)numbers[k] ^ -is_negative) + is_negative;
        has_sign |= is_negative;
    }
    if (scale && bound > UINT64_MAX / 10)
        return false;
    for (uint32_t k = 0; scale && k < n; k++)
        sizes[k] += (scale == 2 ? sizes[k] / 100 : sizes[k] / unit) * 9 * unit; /* money needs no division */
    const uint32_t extra = (uint32_t)has_sign + (scale > 0);
    if (bound < sc_pow10[WORD_DIGITS - extra] && least + has_sign <= WORD_DIGITS)
        fill_slots(sizes, 1, least, t);
    else if (bound < sc_pow10[2 * WORD_DIGITS - extra] && least + has_sign <= (uint64_t)2 * WORD_DIGITS)
        fill_slots(sizes, 2, least, t);
    else
        fill_slots(sizes, WORDS_MAX, least, t);
    for (uint32_t k = 0; scale && k < n; k++)
        t->text[t->ends[k] - scale - 1] = '.';
    for (uint32_t k = 0; has_sign && k < n; k++) {
        t->text[t->ends[k] - t->lengths[k] - 1] = '-';
        t->lengths[k] += numbers[k] < 0;
    }
    return true;
}

static bool write_as_numbers(const struct sc_vec *v, const struct sc_type *type, const uint32_t *rows,
                             const struct sc_text_style *style, struct texts *t) {
    const bool is_decimal = type->id == SC_T_DECIMAL;
    const uint32_t scale = is_decimal ? type->scale : 0;
    int64_t numbers[ROWS];
    if (!(is_decimal || sc_type_is_integral(type)) || v->phys == SC_P_I128 ||
        scale > (style->scientific ? PLAIN_SCALE_MAX : SCALE_MAX))
        return false;
    if (v->phys == SC_P_I64) {
        sc_vec_gather(v, rows, t->n, numbers, true);
    } else {
        const struct sc_vec copy = *v; /* which the stores cannot alias */
        for (uint32_t k = 0; k < t->n; k++)
            numbers[k] = (int64_t)sc_int_at(sc_vec_values(&copy), copy.phys, sc_vec_index(&copy, rows[k]));
    }
    return write_numbers(numbers, scale, t);
}

static void write_each(const struct sc_vec *v, const struct sc_type *type, const uint32_t *rows,
                       const struct sc_text_style *style, struct texts *t) {
    const bool is_scientific = style->scientific && type->id == SC_T_DECIMAL;
    t->bytes = 0;
    for (uint32_t k = 0; k < t->n; k++) {
        t->lengths[k] = (uint32_t)(is_scientific ? sc_value_text_scientific : sc_value_text)(
            t->text + t->bytes, v, type, rows[k], style->zone, style->ansi);
        t->ends[k] = t->bytes += t->lengths[k];
    }
}

bool sc_vec_text(struct sc_arena *a, const struct sc_vec *v, const struct sc_type *type, struct sc_text_rows rows,
                 const struct sc_text_style *style, struct sc_strv *out) {
    struct texts t;
    for (uint32_t first = 0; first < rows.n; first += ROWS) {
        uint32_t in_turn[ROWS], longest = 0;
        for (uint32_t k = 0; k < ROWS; k++)
            in_turn[k] = first + k;
        const uint32_t *from = rows.from ? rows.from + first : in_turn, *to = rows.to ? rows.to + first : in_turn;
        t.n = SC_MIN(rows.n - first, ROWS);
        if (!write_as_numbers(v, type, from, style, &t))
            write_each(v, type, from, style, &t);
        memset(t.text + t.bytes, 0, SC_STRV_INLINE);
        for (uint32_t k = 0; k < t.n; k++)
            longest = SC_MAX(longest, t.lengths[k]);
        char *text = longest > SC_STRV_INLINE ? sc_arena_alloc(a, t.bytes + SC_STRV_INLINE) : t.text;
        if (!text)
            return false;
        if (text != t.text)
            memcpy(text, t.text, t.bytes + SC_STRV_INLINE);
        for (uint32_t k = 0; k < t.n; k++)
            sc_strv_store_padded(&out[to[k]], text + t.ends[k] - t.lengths[k], t.lengths[k]);
    }
    return true;
}
